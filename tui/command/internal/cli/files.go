package cli

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"syscall"
	"time"

	"quorumlab/network/privatefile"
)

// OpenFile opens a file for reading. It returns an error that begins with the name if the file
// cannot be opened or is a folder.
func OpenFile(name string) (*os.File, error) {
	if info, err := os.Stat(name); err == nil && info.IsDir() {
		return nil, FileError(name, errors.New("is a folder, not a file"))
	}
	file, err := os.Open(name)
	return file, FileError(name, err)
}

// FileError prefixes the error of a file operation with the file's name, and drops the path that an
// fs.PathError would repeat. It returns nil if err is nil.
func FileError(name string, err error) error {
	if path, ok := errors.AsType[*fs.PathError](err); ok {
		err = path.Err
	}
	return WithFileName(name, err)
}

// CreateFile creates the named file, and calls write to fill it. If writing fails, it removes the
// file unless the file is a device or a pipe.
func CreateFile(name string, write func(io.Writer) error) error {
	file, err := os.Create(name)
	if err != nil {
		return FileError(name, err)
	}
	return fillFile(file, name, write)
}

// fillFile is CreateFile for a file that has just been opened. Errors call it name, since its own may be a temporary one.
func fillFile(file *os.File, name string, write func(io.Writer) error) error {
	err := cmp.Or(write(file), file.Close())
	if err != nil && IsRegularFile(file.Name()) {
		os.Remove(file.Name())
	}
	if path, ok := errors.AsType[*fs.PathError](err); ok && path.Path == file.Name() {
		err = path.Err
	}
	return WithFileName(name, err)
}

// ReplaceFile writes a file atomically: the old contents stay until the new ones are complete and
// synced. It keeps the permissions and follows a symbolic link. A device is written to directly.
func ReplaceFile(name string, write func(io.Writer) error) error {
	if !IsRegularFile(name) {
		return CreateFile(name, write)
	}
	if target, err := filepath.EvalSymlinks(name); err == nil {
		name = target
	}
	before, missing := os.Stat(name)
	return replaceRegularFile(name, 0o666, func(w io.Writer) error {
		if missing == nil {
			if err := w.(*os.File).Chmod(before.Mode().Perm()); err != nil {
				return err
			}
		}
		return write(w)
	})
}

// ReplacePrivateFile is like ReplaceFile, but only its owner can read the file. It is for backups, and
// refuses a name that another user has taken in a shared folder.
func ReplacePrivateFile(name string, write func(io.Writer) error) error {
	if !IsRegularFile(name) {
		file, err := privatefile.Open(name, os.O_WRONLY)
		if err != nil {
			return FileError(name, err)
		}
		return fillFile(file, name, write)
	}
	target, err := privatefile.Resolve(name)
	if err != nil {
		return FileError(name, err)
	}
	return replaceRegularFile(target, 0o600, write)
}

// replaceRegularFile fills a new file with the given permissions, before the umask, and renames it to name.
func replaceRegularFile(name string, mode fs.FileMode, write func(io.Writer) error) error {
	if err := CheckWritable(name); err != nil {
		return err
	}
	removeAbandonedFiles(name)
	temporary := name + "." + rand.Text()[:8] + ".new" // Another process may be replacing the same file.
	file, err := os.OpenFile(temporary, os.O_RDWR|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return FileError(temporary, err)
	}
	if err := fillFile(file, name, func(w io.Writer) error { return errors.Join(write(w), file.Sync()) }); err != nil {
		return err
	}
	if err := os.Rename(temporary, name); err != nil {
		return errors.Join(err, os.Remove(temporary))
	}
	// A user may be allowed to add files to a folder, but not to open it, and some file systems cannot sync one.
	if folder, err := os.Open(filepath.Dir(name)); err == nil {
		defer folder.Close()
		if err := folder.Sync(); err != nil && runtime.GOOS != "windows" && !errors.Is(err, syscall.EINVAL) && !errors.Is(err, errors.ErrUnsupported) {
			return err
		}
	}
	return nil
}

// removeAbandonedFiles removes the temporary files that killed processes have left beside name. One that
// has changed in the last ten minutes may still be in use.
func removeAbandonedFiles(name string) {
	temporary := regexp.MustCompile(`^\.[A-Z2-7]{8}\.new$`)
	entries, _ := os.ReadDir(filepath.Dir(name))
	for _, entry := range entries {
		if suffix, isRelated := strings.CutPrefix(entry.Name(), filepath.Base(name)); isRelated && temporary.MatchString(suffix) {
			if info, err := entry.Info(); err == nil && time.Since(info.ModTime()) > 10*time.Minute {
				os.Remove(name + suffix)
			}
		}
	}
}

// IsRegularFile reports whether name is a regular file or does not exist yet, so that it can safely
// be replaced or removed.
func IsRegularFile(name string) bool {
	info, err := os.Stat(name)
	return err != nil || info.Mode().IsRegular()
}

// CheckWritable returns an error if the named file could not be written, without changing it.
// Commands call it before a long search. An empty name is accepted.
func CheckWritable(name string) error {
	if name == "" {
		return nil
	}
	if file, err := os.OpenFile(name, os.O_WRONLY, 0); err == nil {
		return file.Close()
	} else if !errors.Is(err, os.ErrNotExist) {
		return FileError(name, err)
	}
	file, err := os.CreateTemp(filepath.Dir(name), filepath.Base(name)+".*")
	if err != nil {
		return FileError(name, err)
	}
	return errors.Join(file.Close(), os.Remove(file.Name()))
}

// A positionedError says where in a file something is wrong.
type positionedError interface {
	error
	Position() (line, column int)
}

// WithFileName prefixes an error about a file's contents with the file's name. It returns nil if
// err is nil.
func WithFileName(name string, err error) error {
	if problem, ok := errors.AsType[positionedError](err); ok {
		err = problem // The wrapping errors add nothing to the problem's line and column.
	} else if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", name, err)
}

// ReadFile opens the named file, and returns the result of calling decode on it. Errors begin with
// the file's name.
func ReadFile[T any](name string, decode func(io.Reader) (T, error)) (value T, err error) {
	file, err := OpenFile(name)
	if err != nil {
		return value, err
	}
	defer file.Close()
	value, err = decode(file)
	return value, WithFileName(name, err)
}

// WriteFiles writes files below a folder and creates the subfolders that they need. The map holds
// the contents by relative path.
func WriteFiles(folder string, files map[string][]byte) error {
	for name, data := range files {
		name = filepath.Join(folder, name)
		if err := cmp.Or(os.MkdirAll(filepath.Dir(name), 0o777), os.WriteFile(name, data, 0o666)); err != nil {
			return FileError(name, err)
		}
	}
	return nil
}

// CopyFrom returns a function that fills a file from r, for CreateFile and the like.
func CopyFrom(r io.Reader) func(io.Writer) error {
	return func(w io.Writer) error {
		_, err := io.Copy(w, r)
		return err
	}
}
