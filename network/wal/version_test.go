package wal_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/sim"
)

// TestUndecodableRecordIsRefused checks that a record of an unknown type with a valid checksum
// makes Recover fail, and is not treated as damage.
func TestUndecodableRecordIsRefused(t *testing.T) {
	dir := t.TempDir()
	store, l, _ := recoverStore(t, dir, wal.Options{Codec: recordCodec(t), Identity: "1"})
	store.Persist(protocols.Persist{Mark: 1, Writes: []protocols.Write{protocols.Append{Record: []byte("plain")}, appendRecord(2)}})
	if err := l.await(1); err != nil {
		t.Fatal(err)
	}
	if err := store.Close(); err != nil {
		t.Fatal(err)
	}
	_, err := wal.New(dir, wal.Options{Codec: otherCodec(t), Identity: "1"}).Recover(nil)
	checkError(t, err, "record 2 of the log", "another version", dir)
	if left := fmt.Sprint(os.ReadDir(dir)); bytes.Contains([]byte(left), []byte("damaged")) {
		t.Error("it was put aside")
	}
}

// TestOtherVersions checks that versions whose records differ by an added field can read each
// other's folders.
func TestOtherVersions(t *testing.T) {
	dir, this := t.TempDir(), recordCodec(t)
	known := Entry{Number: 1, Text: "known"}
	type Entry struct { // It has the same stable name as the outer type.
		Number uint64
		Text   string
		Added  map[string]any
	}
	later, err := codec.NewCodec(sim.Types(), codec.ByGoName(Entry{}))
	if err != nil {
		t.Fatal(err)
	}
	added := Entry{Number: 1, Text: "known", Added: map[string]any{"type": Entry{}}}
	for _, test := range []struct {
		name           string
		writes, reads  *codec.Codec
		written, found protocols.Record
	}{
		{"later", later, this, added, known},
		{"earlier", this, later, known, Entry{Number: 1, Text: "known", Added: map[string]any{}}},
	} {
		folder := filepath.Join(dir, test.name)
		store, l, _ := recoverStore(t, folder, wal.Options{Codec: test.writes, Identity: "1"})
		store.Persist(protocols.Persist{Mark: 1, Writes: []protocols.Write{
			protocols.Append{Record: test.written}, protocols.SetMeta{Meta: test.written}, protocols.SaveSnapshot{Snapshot: test.written},
		}})
		if err := l.await(1); err != nil {
			t.Fatal(err)
		}
		if err := store.Close(); err != nil {
			t.Fatal(err)
		}
		store, _, disk := recoverStore(t, folder, wal.Options{Codec: test.reads, Identity: "1"})
		for _, state := range []protocols.Record{disk.Log[0], disk.Meta, disk.Snapshot} {
			if !reflect.DeepEqual(state, test.found) {
				t.Errorf("%s: found %#v, want %#v", test.name, state, test.found)
			}
		}
		if err := store.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// The first build with format 7 wrote this folder. It is never regenerated.
func TestKeptFolderIsRead(t *testing.T) {
	d := &storeDisk{t: t, dir: t.TempDir()}
	if err := os.CopyFS(d.dir, os.DirFS("testdata/format-7")); err != nil {
		t.Fatal(err)
	}
	got := d.restart()
	defer d.store.Close()
	want := protocols.Disk{First: 2, Log: []protocols.Record{Entry{Number: 2}}, Meta: Entry{Text: "meta"}, Snapshot: Entry{Number: 2}, Label: "label"}
	if !equalDisks(want, got) || got.Label != want.Label {
		t.Error(difference(want, got))
	}
}

// An earlier program uses either label file that it can read, so both must have the new format before anything else is written.
func TestKeptFolderIsMarkedByTheFirstStart(t *testing.T) {
	d := &storeDisk{t: t, dir: t.TempDir()}
	if err := os.CopyFS(d.dir, os.DirFS("testdata/format-7")); err != nil {
		t.Fatal(err)
	}
	d.restart()
	defer d.store.Close()
	for _, name := range []string{"label", "label-copy"} {
		if content, err := os.ReadFile(filepath.Join(d.dir, name)); !bytes.HasPrefix(content, fmt.Appendf(nil, "%d/", wal.FormatVersion)) {
			t.Errorf("%s is %q (error: %v)", name, content, err)
		}
	}
}

// An earlier build has converted the second folder, which has a new label and still its first segment.
func TestFormat6IsRefused(t *testing.T) {
	for _, kept := range []string{"testdata/format-6", "testdata/format-6-converted"} {
		dir := t.TempDir()
		if err := os.CopyFS(dir, os.DirFS(kept)); err != nil {
			t.Fatal(err)
		}
		_, err := wal.New(dir, wal.Options{Codec: recordCodec(t), Identity: "local node 1, raft"}).Check()
		checkError(t, err, "has format 6", "take a backup")
	}
}
