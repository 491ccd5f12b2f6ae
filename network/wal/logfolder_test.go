package wal_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"quorumlab/network/wal"
	"quorumlab/protocols"
)

// Adding, changing or removing the folder of the log is refused until the command in the hint has
// moved the log. No record is lost on the way.
func TestLogFolderChanges(t *testing.T) {
	root := t.TempDir()
	dir, first, second := filepath.Join(root, "data"), filepath.Join(root, "first"), filepath.Join(root, "second")
	options := wal.Options{Codec: recordCodec(t), Identity: "1"}
	for records, logDir := range []string{"", first, second, ""} {
		if options.LogDir = logDir; records > 0 {
			_, err := wal.New(dir, options).Recover(nil)
			if _, checked := wal.New(dir, options).Check(); !errors.Is(err, wal.ErrLogMisplaced) || !errors.Is(checked, wal.ErrLogMisplaced) {
				t.Fatalf("with the log in %q, Recover says %v and Check says %v", logDir, err, checked)
			}
			_, command, _ := strings.Cut(err.Error(), "is stopped: ")
			if output, err := exec.Command("sh", "-c", command).CombinedOutput(); err != nil {
				t.Fatalf("%s: %v: %s", command, err, output)
			}
		}
		store, listener, disk := recoverStore(t, dir, options)
		if len(disk.Log) != records || disk.DescribeDamage() != "" {
			t.Fatalf("with the log in %q, the disk has %+v, want %d records", logDir, disk, records)
		}
		store.Persist(protocols.Persist{Mark: 1, Writes: []protocols.Write{appendRecord(1)}})
		if err := errors.Join(listener.await(1), store.Close()); err != nil {
			t.Fatal(err)
		}
		if segments, _ := filepath.Glob(filepath.Join(dir, "log-*")); (len(segments) == 0) != (logDir != "") {
			t.Errorf("with the log in %q, the store's own folder has %q", logDir, segments)
		}
	}
}

func TestMissingFolderIsNotAnEmptyDisk(t *testing.T) {
	for _, missing := range []string{"data", "log"} {
		root := t.TempDir()
		dir, options := filepath.Join(root, "data"), wal.Options{Codec: recordCodec(t), Identity: "1", LogDir: filepath.Join(root, "log")}
		store, _, _ := recoverStore(t, dir, options)
		if _, err := wal.New(filepath.Join(root, "other"), options).Recover(nil); err == nil {
			t.Error("two stores share the folder of the log")
		}
		if err := errors.Join(store.Close(), os.RemoveAll(filepath.Join(root, missing))); err != nil {
			t.Fatal(err)
		}
		if _, err := wal.New(dir, options).Check(); err == nil || !strings.Contains(err.Error(), "mount the disk") {
			t.Errorf("without the folder %s, Check says %v", missing, err)
		}
		if _, err := os.Stat(filepath.Join(root, missing)); err == nil {
			t.Errorf("Check has created the folder %s", missing)
		}
		store = wal.New(dir, options)
		if _, err := store.Recover(nil); err == nil {
			t.Errorf("without the folder %s, the store is taken for a new one", missing)
		}
		store.Close()
	}
}
