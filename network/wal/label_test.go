package wal_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/network/internal/virtualtime"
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
	if err := os.WriteFile(name, intact[:1], 0o600); err != nil { // Each start has repaired it.
		t.Fatal(err)
	}
	for _, name := range []string{"label-copy", "label"} {
		os.Remove(filepath.Join(dir, name))
		_, err := recoverAs("a")
		checkError(t, err, "keep the folder")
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

// A node takes a write that needs several fsyncs in a row for a stalled disk, and no simulation would show that.
func TestEveryBatchTakesOneFsync(t *testing.T) {
	const fsyncTime = 3 * time.Second
	withFixture(t, func(f *fixture) {
		f.open()
		f.files.hook = func(call fileCall) error {
			if strings.HasPrefix(call.method, "Sync") {
				virtualtime.Sleep(fsyncTime)
			}
			return nil
		}
		others := []protocols.Write{protocols.SetLabel{Label: "label"}, protocols.SetMeta{Meta: Entry{}}, protocols.SaveSnapshot{Snapshot: Entry{}, Redundant: true}}
		for mark := range uint64(12) { // Each batch also starts a segment.
			start := time.Now()
			f.store.Persist(protocols.Persist{Mark: mark + 1, Writes: []protocols.Write{appendRecord(1), others[mark%3], appendRecord(2)}})
			f.must(f.listener.await(mark + 1))
			// The pointer to a finished snapshot may be ahead of the batch.
			if took, isAfterSnapshot := time.Since(start), mark > 2; took > 2*fsyncTime || took > fsyncTime && !isAfterSnapshot {
				t.Errorf("batch %d, with a %T, took %v", mark+1, others[mark%3], took)
			}
		}
	})
}

func TestLabelIsDurableBeforeItsFilesAreWritten(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.open()
		resume := make(chan struct{})
		f.files.hook = func(call fileCall) error {
			if call.is("Create", "label") {
				<-resume
			}
			return nil
		}
		f.persist(protocols.SetLabel{Label: "label"}, appendRecord(1))
		f.persist(compactBefore(2)) // The segment with the label is now obsolete.
		crashed := f.memory.crash()
		close(resume)
		f.must(f.listener.await(2))
		options := f.options
		options.FS = crashed
		store, _, disk := recoverStore(t, "/node", options)
		if f.must(store.Close()); disk.Label != "label" {
			t.Errorf("the label is %v", disk.Label)
		}
	})
}

// The loss of a label's frame must not cost the metadata, and with it the node's vote.
func TestLabelInALostPartOfTheLog(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.options.SegmentBytes = 0
		f.open()
		text := func(s string) protocols.Write { return protocols.Append{Record: Entry{Text: s}} }
		f.persist(protocols.SetLabel{Label: "first"}, protocols.SetMeta{Meta: Entry{}}, appendRecord(1))
		f.persist(text("from here"), protocols.SetLabel{Label: "second"}, text("to here"), appendRecord(4))
		f.close()
		path := paths(f.memory, "log-")[0]
		content := f.memory.content(t, path)
		clear(content[bytes.Index(content, []byte("from here")):bytes.Index(content, []byte("to here"))])
		f.memory.replace(path, content)
		if disk := f.open(); disk.Label != "second" || disk.MetaDamaged || !slices.Equal(disk.Damaged, []uint64{2, 3}) {
			t.Errorf("the disk is %+v", disk)
		}
	})
}
