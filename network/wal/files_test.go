package wal_test

import (
	"errors"
	"io/fs"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"

	"quorumlab/network/wal"
	"quorumlab/protocols"
)

// A snapshot that cannot be written in the background stops the store, and the log keeps the
// records that the snapshot was to replace.
func TestFailedBackgroundSnapshotKeepsTheLog(t *testing.T) {
	for _, method := range []string{"Create", "WriteAt", "Sync"} {
		synctest.Test(t, func(t *testing.T) {
			fault := &failingFS{err: syscall.EIO, fails: func(call fileCall) bool { return call.is(method, "snapshot-") }}
			fault.on.Store(true)
			options := wal.Options{Codec: recordCodec(t), FS: &hookedFS{FS: newMemoryFS(), hook: fault.hook}}
			store, l, _ := recoverStore(t, "/node", options)
			snapshot := protocols.SaveSnapshot{Snapshot: Entry{}, Before: 2, Redundant: true}
			store.Persist(protocols.Persist{Mark: 1, Writes: []protocols.Write{appendRecord(1), snapshot}})
			checkError(t, l.failure(t), syscall.EIO.Error())
			store.Close()
			store, _, disk := recoverStore(t, "/node", options)
			defer store.Close()
			if len(disk.Log) != 1 || disk.Snapshot != nil || disk.SnapshotDamaged {
				t.Errorf("after an error in operation %v the disk holds %+v, want only the record", method, disk)
			}
		})
	}
}

func TestSnapshotThatFillsAQuotaIsRemoved(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.open()
		f.files.hook = func(call fileCall) error {
			if call.is("WriteAt", "snapshot-") {
				return syscall.EDQUOT
			}
			return nil
		}
		f.persist(appendRecord(1), compactBefore(2))
		checkError(f.t, f.listener.failure(f.t), "make room")
		if left := paths(f.memory, "snapshot-"); len(left) > 0 {
			f.t.Errorf("%s still takes room", left)
		}
	})
}

// A file that stays open takes a descriptor, and keeps its disk space after it is removed.
func TestEveryFileIsClosed(t *testing.T) {
	files := &hookedFS{FS: newMemoryFS()}
	for start := range 2 { // The second start reads the files that the first has written.
		store, l, _ := recoverStore(t, "/node", wal.Options{Codec: recordCodec(t), FS: files, LogDir: "/log", SegmentBytes: 1})
		for mark := uint64(1); mark <= 3; mark++ {
			store.Persist(protocols.Persist{Mark: mark, Writes: []protocols.Write{appendRecord(mark), protocols.SetLabel{Label: "label"}, compactBefore(mark)}})
			if err := l.await(mark); err != nil {
				t.Fatal(err)
			}
		}
		if err := store.Close(); err != nil || files.open.Load() != 0 {
			t.Fatalf("start %d: Close returned %v and left %d files open", start, err, files.open.Load())
		}
	}
}

// yield lets other goroutines run.
func yield() {
	for range 1000 {
		runtime.Gosched()
	}
}

// yieldingFS lets other goroutines run before it removes a snapshot.
type yieldingFS struct{ wal.FS }

func (y yieldingFS) RemoveGradually(name string) error {
	yield()
	return y.FS.RemoveGradually(name)
}

// A snapshot that a crash has interrupted may have the name of the next one, so a removal that
// outlasted Recover could delete the new snapshot.
func TestRecoverWaitsForTheRemovalOfLeftovers(t *testing.T) {
	const leftover = "/node/snapshot-0000000000000002"
	memory := newMemoryFS()
	if err := wal.CreateEmptyFile(memory, leftover); err != nil {
		t.Fatal(err)
	}
	store, _, _ := recoverStore(t, "/node", wal.Options{Codec: recordCodec(t), FS: yieldingFS{memory}})
	defer store.Close()
	if _, err := memory.Open(leftover); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("Recover returned before %s was removed", leftover)
	}
}

// A small write that extends the segment is followed by zeros for the next ones, and a large one is not.
func TestOnlySmallWritesPreallocate(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.options.SegmentBytes = 0
		f.open()
		growth := func(recordBytes int) int {
			segment := paths(f.memory, "log-")[0]
			before := len(f.memory.content(f.t, segment))
			f.persist(protocols.Append{Record: Entry{Text: strings.Repeat("x", recordBytes)}})
			return len(f.memory.content(f.t, segment)) - before
		}
		growth(300_000)
		if grown := growth(300_000); grown > 301_000 {
			f.t.Errorf("a record of 300,000 bytes has extended the segment by %d", grown)
		}
		if first, second := growth(100), growth(100); first < 100_000 || second != 0 {
			f.t.Errorf("two small records have extended the segment by %d and %d bytes", first, second)
		}
	})
}
