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
	for records, logDir := range []string{"", first, second, first, "", second} {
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
		if _, err := wal.New(dir, options).Check(); err != nil {
			t.Fatal(err)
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

// Both folders are moved by copying, so that outdated ones stay behind.
func TestFoldersThatDoNotBelongTogetherAreRefused(t *testing.T) {
	root := t.TempDir() + "/"
	options := func(logDir string) wal.Options {
		return wal.Options{Codec: recordCodec(t), Identity: "1", LogDir: root + logDir}
	}
	extend := func(dir, logDir string, records int) { extendLog(t, root+dir, options(logDir), records) }
	extend("other-data", "other-log", 0)
	if err := errors.Join(os.Remove(root+"other-data/token-of-data"), os.Remove(root+"other-log/token-of-log")); err != nil {
		t.Fatal(err) // Folders of format 7 need not have tokens.
	}
	extend("old-data", "old-log", 0)
	for _, name := range []string{"data", "log"} {
		if err := os.CopyFS(root+name, os.DirFS(root+"old-"+name)); err != nil {
			t.Fatal(err)
		}
	}
	extend("old-data", "old-log", 1)
	extend("old-data", "old-log", 2) // The copies are now like a restored backup.
	extend("data", "log", 1)
	for _, pair := range [][2]string{{"data", "old-log"}, {"old-data", "log"}, {"data", "other-log"}, {"other-data", "log"}, {"new", "data"}} {
		if _, err := wal.New(root+pair[0], options(pair[1])).Check(); !errors.Is(err, wal.ErrLogMisplaced) {
			t.Errorf("with the folders %q, Check says %v", pair, err)
		}
		if _, err := wal.Salvage(root+pair[0], options(pair[1])); err == nil {
			t.Errorf("the folders %q are salvaged together", pair)
		}
	}
	extend("data", "log", 2)
	extend("other-data", "other-log", 1)
}

// extendLog appends a record to an intact log, which must have the given number of them.
func extendLog(t *testing.T, dir string, options wal.Options, records int) {
	t.Helper()
	store, listener, disk := recoverStore(t, dir, options)
	store.Persist(protocols.Persist{Mark: 1, Writes: []protocols.Write{appendRecord(1)}})
	if err := errors.Join(listener.await(1), store.Close()); err != nil || len(disk.Log) != records || disk.DescribeDamage() != "" {
		t.Fatalf("%s with %s has %+v, want %d records: %v", dir, options.LogDir, disk, records, err)
	}
}

func TestOutdatedFolderIsRefusedWhileTheRightOneIsNotMounted(t *testing.T) {
	must := func(err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	for _, folder := range []string{"data", "log"} {
		root := t.TempDir() + "/"
		paths := map[string]string{"data": root + "data", "log": root + "log"}
		options := func() wal.Options { return wal.Options{Codec: recordCodec(t), Identity: "1", LogDir: paths["log"]} }
		extendLog(t, paths["data"], options(), 0)
		store, listener, _ := recoverStore(t, paths["data"], options())
		must(os.CopyFS(root+"outdated", os.DirFS(paths[folder]))) // It has the latest token.
		store.Persist(protocols.Persist{Mark: 1, Writes: []protocols.Write{compactBefore(2)}})
		must(errors.Join(listener.await(1), store.Close(), os.Rename(paths[folder], root+"right")))
		must(os.CopyFS(paths[folder], os.DirFS(root+"outdated")))
		// The other copy has met a file that was being written.
		files, _ := filepath.Glob(root + "right/" + map[string]string{"data": "snapshot-*", "log": "log-*"}[folder])
		must(os.WriteFile(root+"outdated/"+filepath.Base(files[0]), []byte("the beginning"), 0o600))
		for _, paths[folder] = range []string{root + "outdated", root + folder} {
			_, err := wal.New(paths["data"], options()).Check()
			checkError(t, err, "outdated copy", "mount its disk")
		}
		must(os.RemoveAll(root + folder))
		paths[folder] = root + "right"
		_, err := wal.New(paths["data"], options()).Check()
		must(err)
		extendLog(t, paths["data"], options(), 0)
	}
}
