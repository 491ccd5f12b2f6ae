package scheduler

import (
	"errors"
	"io"
	"testing"
)

func TestAResultAppearsOnlyWhenItIsComplete(t *testing.T) {
	folder := t.TempDir()
	for _, failure := range []error{io.ErrShortWrite, nil} {
		err := WriteResult(folder, 1, func(io.Writer) error {
			if files, _ := ResultFiles([]string{folder}); files != nil {
				t.Errorf("found %v while the result is being written", files)
			}
			return failure
		})
		files, _ := ResultFiles([]string{folder})
		if !errors.Is(err, failure) || (len(files) == 1) != (failure == nil) {
			t.Errorf("after the error %v: found %v and the error %v", failure, files, err)
		}
	}
}
