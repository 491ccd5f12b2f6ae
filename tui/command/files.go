package command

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
	"quorumlab/sim/trace"
)

// openFile opens a file to read. A folder is an error.
func openFile(name string) (*os.File, error) {
	if info, err := os.Stat(name); err == nil && info.IsDir() {
		return nil, fileError(name, errors.New("is a folder, not a file"))
	}
	file, err := os.Open(name)
	return file, fileError(name, err)
}

// fileError is an error that begins with the file's name, once; nil if err is.
func fileError(name string, err error) error {
	if path, ok := errors.AsType[*fs.PathError](err); ok {
		err = path.Err
	}
	return inFile(name, err)
}

// create writes a file using a function; on failure the file is removed, unless it is a device.
func create(name string, write func(io.Writer) error) error {
	file, err := os.Create(name)
	if err != nil {
		return fileError(name, err)
	}
	if err = cmp.Or(write(file), file.Close()); err != nil && regular(name) {
		os.Remove(name)
	}
	return inFile(name, err)
}

// replace writes a file atomically: the old contents stay until the new ones are complete and on
// disk, and the permissions are kept. A link is followed. A device is written to directly.
func replace(name string, write func(io.Writer) error) error {
	if !regular(name) {
		return create(name, write)
	}
	if err := writes(name); err != nil {
		return err
	}
	if behind, err := filepath.EvalSymlinks(name); err == nil {
		name = behind
	}
	before, missing := os.Stat(name)
	err := create(name+".new", func(w io.Writer) error {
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

// regular reports whether a file can be removed or replaced, or does not exist yet: it is
// not a device or a pipe.
func regular(name string) bool {
	info, err := os.Stat(name)
	return err != nil || info.Mode().IsRegular()
}

// writes checks, before a long search, that a file can be written afterwards. It changes
// nothing.
func writes(name string) error {
	if name == "" {
		return nil
	}
	if file, err := os.OpenFile(name, os.O_WRONLY, 0); err == nil {
		return file.Close()
	} else if !errors.Is(err, os.ErrNotExist) {
		return fileError(name, err)
	}
	file, err := os.CreateTemp(filepath.Dir(name), filepath.Base(name)+".*")
	if err != nil {
		return fileError(name, err)
	}
	return errors.Join(file.Close(), os.Remove(file.Name()))
}

// beside returns a file's name with a word put before its extension.
func beside(name, word string) string {
	extension := filepath.Ext(name)
	if strings.HasSuffix(name, traceExtension) {
		extension = traceExtension
	}
	return strings.TrimSuffix(name, extension) + word + extension
}

// inFile prefixes an error about a file's contents, if there is one, with its name.
func inFile(name string, err error) error {
	if problem, ok := errors.AsType[*trace.Problem](err); ok {
		err = problem // without what it went through on its way
	} else if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", name, err)
}

// read reads a file using a function. Errors begin with the file's name.
func read[T any](name string, decode func(io.Reader) (T, error)) (value T, err error) {
	file, err := openFile(name)
	if err != nil {
		return value, err
	}
	defer file.Close()
	value, err = decode(file)
	return value, inFile(name, err)
}

// readHistory reads a history in any of the formats that linearize takes.
func readHistory(name string, how history.DecodeOptions) (ops history.History, report history.Report, err error) {
	ops, err = read(name, func(r io.Reader) (ops history.History, err error) {
		ops, report, err = history.Decode(r, how)
		return ops, err
	})
	return ops, report, err
}

// writeFiles writes files, by their names below a folder, and makes the folders that they need.
func writeFiles(folder string, files map[string][]byte) error {
	for name, data := range files {
		name = filepath.Join(folder, name)
		if err := cmp.Or(os.MkdirAll(filepath.Dir(name), 0o777), os.WriteFile(name, data, 0o666)); err != nil {
			return fileError(name, err)
		}
	}
	return nil
}
