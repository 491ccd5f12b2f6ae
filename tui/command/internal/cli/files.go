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

// openFile opens a file to read. A folder is an error.
func OpenFile(name string) (*os.File, error) {
	if info, err := os.Stat(name); err == nil && info.IsDir() {
		return nil, FileError(name, errors.New("is a folder, not a file"))
	}
	file, err := os.Open(name)
	return file, FileError(name, err)
}

// fileError is an error that begins with the file's name, once; nil if err is.
func FileError(name string, err error) error {
	if path, ok := errors.AsType[*fs.PathError](err); ok {
		err = path.Err
	}
	return WithFileName(name, err)
}

// CreateFile writes a file using a function; on failure the file is removed, unless it is a device.
func CreateFile(name string, write func(io.Writer) error) error {
	file, err := os.Create(name)
	if err != nil {
		return FileError(name, err)
	}
	if err = cmp.Or(write(file), file.Close()); err != nil && IsRegularFile(name) {
		os.Remove(name)
	}
	return WithFileName(name, err)
}

// ReplaceFile writes a file atomically: the old contents stay until the new ones are complete and on
// disk, and the permissions are kept. A link is followed. A device is written to directly.
func ReplaceFile(name string, write func(io.Writer) error) error {
	if !IsRegularFile(name) {
		return CreateFile(name, write)
	}
	if err := CheckWritable(name); err != nil {
		return err
	}
	if behind, err := filepath.EvalSymlinks(name); err == nil {
		name = behind
	}
	before, missing := os.Stat(name)
	err := CreateFile(name+".new", func(w io.Writer) error {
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

// IsRegularFile reports whether a file can be removed or replaced, or does not exist yet: it is
// not a device or a pipe.
func IsRegularFile(name string) bool {
	info, err := os.Stat(name)
	return err != nil || info.Mode().IsRegular()
}

// CheckWritable checks, before a long search, that a file can be written afterwards. It changes
// nothing.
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

// InsertBeforeExtension returns a file's name with a word put before its extension.
func InsertBeforeExtension(name, word string) string {
	extension := filepath.Ext(name)
	if strings.HasSuffix(name, TraceExtension) {
		extension = TraceExtension
	}
	return strings.TrimSuffix(name, extension) + word + extension
}

// WithFileName prefixes an error about a file's contents, if there is one, with its name.
func WithFileName(name string, err error) error {
	if problem, ok := errors.AsType[*trace.Problem](err); ok {
		err = problem // without what it went through on its way
	} else if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", name, err)
}

// ReadFile reads a file using a function. Errors begin with the file's name.
func ReadFile[T any](name string, decode func(io.Reader) (T, error)) (value T, err error) {
	file, err := OpenFile(name)
	if err != nil {
		return value, err
	}
	defer file.Close()
	value, err = decode(file)
	return value, WithFileName(name, err)
}

// readHistory reads a history in any of the formats that linearize takes.
func ReadHistory(name string, how historyfile.DecodeOptions) (ops history.History, report historyfile.Report, err error) {
	ops, err = ReadFile(name, func(r io.Reader) (ops history.History, err error) {
		ops, report, err = historyfile.Decode(r, how)
		return ops, err
	})
	return ops, report, err
}

// writeFiles writes files, by their names below a folder, and makes the folders that they need.
func WriteFiles(folder string, files map[string][]byte) error {
	for name, data := range files {
		name = filepath.Join(folder, name)
		if err := cmp.Or(os.MkdirAll(filepath.Dir(name), 0o777), os.WriteFile(name, data, 0o666)); err != nil {
			return FileError(name, err)
		}
	}
	return nil
}

// traceExtension is the suffix of trace file names.
const TraceExtension = ".trace.jsonl"
