package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"quorumlab/checker/history"
	"quorumlab/checker/history/historyfile"
	"quorumlab/sim/trace"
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
	return createFile(name, 0o666, write)
}

// createFile is CreateFile with the permissions of a new file, before the umask.
func createFile(name string, mode fs.FileMode, write func(io.Writer) error) error {
	file, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_TRUNC, mode)
	if err != nil {
		return FileError(name, err)
	}
	if err = cmp.Or(write(file), file.Close()); err != nil && IsRegularFile(name) {
		os.Remove(name)
	}
	return WithFileName(name, err)
}

// ReplaceFile writes a file atomically: the old contents stay until the new ones are complete and
// synced. It keeps the permissions and follows a symbolic link. A device is written to directly.
func ReplaceFile(name string, write func(io.Writer) error) error {
	return replaceFile(name, 0o666, write)
}

// ReplacePrivateFile is like ReplaceFile, but only its owner can read a file that is new. It is for backups.
func ReplacePrivateFile(name string, write func(io.Writer) error) error {
	return replaceFile(name, 0o600, write)
}

// replaceFile is ReplaceFile with the permissions of a new file, before the umask.
func replaceFile(name string, mode fs.FileMode, write func(io.Writer) error) error {
	if !IsRegularFile(name) {
		return CreateFile(name, write)
	}
	if err := CheckWritable(name); err != nil {
		return err
	}
	if target, err := filepath.EvalSymlinks(name); err == nil {
		name = target
	}
	before, missing := os.Stat(name)
	err := createFile(name+".new", mode, func(w io.Writer) error {
		file := w.(*os.File)
		if missing == nil {
			if err := file.Chmod(before.Mode().Perm()); err != nil {
				return err
			}
		}
		return errors.Join(write(w), file.Sync())
	})
	if err != nil {
		return err
	}
	return os.Rename(name+".new", name)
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

// InsertBeforeExtension returns the file name with text inserted before its extension. The suffix
// ".trace.jsonl" counts as one extension.
func InsertBeforeExtension(name, text string) string {
	extension := filepath.Ext(name)
	if strings.HasSuffix(name, trace.Extension) {
		extension = trace.Extension
	}
	return strings.TrimSuffix(name, extension) + text + extension
}

// WithFileName prefixes an error about a file's contents with the file's name. It returns nil if
// err is nil.
func WithFileName(name string, err error) error {
	if problem, ok := errors.AsType[*trace.Problem](err); ok {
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

// ReadHistory reads a history of client operations from the named file, in quorumlab's or one of
// Jepsen's formats. The report describes the file: its format, recorded faults and irregularities.
func ReadHistory(name string, options historyfile.DecodeOptions) (ops history.History, report historyfile.Report, err error) {
	ops, err = ReadFile(name, func(r io.Reader) (ops history.History, err error) {
		ops, report, err = historyfile.Decode(r, options)
		return ops, err
	})
	return ops, report, err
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
