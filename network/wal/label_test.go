package wal_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"quorumlab/network/wal"
	"quorumlab/protocols"
)

// writeAndClose recovers the store in dir, makes the writes durable, and closes the store. It
// returns
// the content that the store had before the writes.
func writeAndClose(t *testing.T, dir string, writes ...protocols.Write) protocols.Disk {
	t.Helper()
	store, l, disk := recoverStore(t, dir, wal.Options{Codec: recordCodec(t), Identity: "a"})
	store.Persist(protocols.Persist{Mark: 1, Writes: writes})
	if err := errors.Join(l.await(1), store.Close()); err != nil {
		t.Fatal(err)
	}
	return disk
}

// TestLabel checks that a label survives any damage to one of its two files, and that a log is
// refused if its label files are unusable or name another owner.
func TestLabel(t *testing.T) {
	const label = "second\nlabel"
	dir := t.TempDir()
	recoverAs := func(identity string) (protocols.Disk, error) {
		store := wal.New(dir, wal.Options{Codec: recordCodec(t), Identity: identity})
		defer store.Close()
		return store.Recover(nil)
	}
	if disk := writeAndClose(t, dir, protocols.SetLabel{Label: "first"}, protocols.SetLabel{Label: label}); disk.Label != nil {
		t.Fatalf("a new folder has the label %q", disk.Label)
	}
	_, err := recoverAs("b")
	checkError(t, err, `belongs to "a"`)
	name := filepath.Join(dir, "label")
	intact, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	for at := range intact {
		damaged := bytes.Clone(intact)
		damaged[at] ^= 4
		for _, content := range [][]byte{damaged, intact[:at]} {
			if err := os.WriteFile(name, content, 0o600); err != nil {
				t.Fatal(err)
			}
			if disk, err := recoverAs("a"); disk.Label != label || err != nil {
				t.Errorf("damaged at byte %d, of %d: %q, %v", at, len(content), disk.Label, err)
			}
		}
	}
	for _, name := range []string{"label-copy", "label"} {
		os.Remove(filepath.Join(dir, name))
		_, err := recoverAs("a")
		checkError(t, err, "move the folder away")
	}
}

// TestWritesAreCountedAsInTheSimulator checks that Disk.Writes grows by exactly what
// protocols.Disk.Apply adds, and falls back if the log is lost while the label stays.
func TestWritesAreCountedAsInTheSimulator(t *testing.T) {
	dir := t.TempDir()
	writes := []protocols.Write{
		appendRecord(1),
		protocols.SetLabel{Label: "label"},
		appendRecord(2),
		protocols.SetMeta{Meta: Entry{}},
		protocols.Truncate{From: 2},
		protocols.SaveSnapshot{Snapshot: Entry{}, Redundant: true},
		compactBefore(2),
		protocols.SetLabel{Label: "again"},
		appendRecord(3),
	}
	var simulated protocols.Disk
	for _, write := range writes {
		simulated.Apply(write)
	}
	before, after := writeAndClose(t, dir, writes...), writeAndClose(t, dir)
	if got := after.Writes - before.Writes; got != simulated.Writes || got != 5 {
		t.Errorf("the store counted %d writes and the simulator %d, want 5", got, simulated.Writes)
	}
	for _, name := range []string{"sync-marker", "log-0000000000000001"} {
		if err := os.Remove(filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	if disk := writeAndClose(t, dir); disk.Label != "again" || disk.Writes >= before.Writes {
		t.Errorf("without its log the disk has the label %q and %d writes", disk.Label, disk.Writes)
	}
}
