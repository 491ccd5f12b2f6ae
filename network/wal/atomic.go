package wal

import (
	"errors"
	"io"
	"path/filepath"
)

// WriteFileAtomically creates the named file, and calls write to fill it. The file appears only
// once it is complete and synced.
func WriteFileAtomically(files FS, name string, write func(io.Writer) error) error {
	file, err := files.Create(name + ".new")
	if err != nil {
		return err
	}
	if err := errors.Join(write(io.NewOffsetWriter(file, 0)), file.Sync(), file.Close()); err != nil {
		files.Remove(name + ".new")
		return err
	}
	return errors.Join(files.Rename(name+".new", name), files.SyncFolder(filepath.Dir(name)))
}

// WriteTextAtomically is WriteFileAtomically for a content that is at hand.
func WriteTextAtomically(files FS, name, text string) error {
	return WriteFileAtomically(files, name, func(w io.Writer) error {
		_, err := io.WriteString(w, text)
		return err
	})
}
