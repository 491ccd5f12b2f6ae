package wasidisk_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"quorumlab/network/wasi/wasidisk"
)

func TestSyncWorksOutsideTheSimulator(t *testing.T) {
	file, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(wasidisk.Sync(file), file.Close()); err != nil {
		t.Error(err)
	}
	if err := wasidisk.Sync(file); !errors.Is(err, os.ErrClosed) {
		t.Errorf("a closed file gives %v", err)
	}
}
