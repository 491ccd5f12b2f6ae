package wal_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/sim"
)

var _ tcp.Disk = (*wal.Store)(nil)

// diskUnderTest is the interface through which the conformance cases use the simulated and the real
// disk.
type diskUnderTest interface {
	// persist performs writes and waits until they are durable.
	persist(writes ...protocols.Write)
	// restart ends the process and returns the content that the next process recovers.
	restart() protocols.Disk
}

// simulatedDisk is the diskUnderTest of the simulator.
type simulatedDisk struct{ disk sim.Disk }

func (d *simulatedDisk) persist(writes ...protocols.Write) {
	d.disk.Pending = append(d.disk.Pending, protocols.Persist{Mark: 1, Writes: writes})
	d.disk.StartSync()
	d.disk.CompleteSync()
}

func (d *simulatedDisk) restart() protocols.Disk {
	d.disk.Crash(0, false)
	return d.disk.Image()
}

// storeDisk is the diskUnderTest that a wal.Store keeps in a folder.
type storeDisk struct {
	t        *testing.T
	dir      string
	store    *wal.Store
	listener *syncListener
	mark     uint64
}

func (d *storeDisk) persist(writes ...protocols.Write) {
	d.mark++
	d.store.Persist(protocols.Persist{Mark: d.mark, Writes: writes})
	if err := d.listener.await(d.mark); err != nil {
		d.t.Fatal(err)
	}
}

func (d *storeDisk) restart() protocols.Disk {
	if d.store != nil {
		if err := d.store.Close(); err != nil {
			d.t.Fatal(err)
		}
	}
	var disk protocols.Disk
	d.store, d.listener, disk = recoverStore(d.t, d.dir, wal.Options{Codec: recordCodec(d.t), Identity: "1"})
	d.mark = 0
	return disk
}

// appendRecord returns a write that appends the Entry with the given number.
func appendRecord(n uint64) protocols.Write { return protocols.Append{Record: Entry{Number: n}} }

// compactBefore returns a write that saves a snapshot and removes the records before the given
// index.
func compactBefore(before uint64) protocols.Write {
	return protocols.SaveSnapshot{Snapshot: Entry{Number: before}, Before: before}
}

// conformance holds the cases that both disks must pass. Each is a list of Persist effects, and the
// disk is restarted after each effect.
var conformance = []struct {
	name     string
	persists [][]protocols.Write
}{
	{"nothing", nil},
	{"records", [][]protocols.Write{{appendRecord(1), appendRecord(2)}, {appendRecord(3)}}},
	{"a meta that is replaced", [][]protocols.Write{{protocols.SetMeta{Meta: Entry{Number: 1}}}, {protocols.SetMeta{Meta: Entry{Number: 2}}}}},
	{"a meta that is nothing", [][]protocols.Write{{protocols.SetMeta{Meta: Entry{Number: 1}}}, {protocols.SetMeta{}}}},
	{"a tail that is cut and grows anew", [][]protocols.Write{
		{appendRecord(1), appendRecord(2), appendRecord(3)}, {protocols.Truncate{From: 2}, appendRecord(4)}, {protocols.Truncate{From: 1}}, {appendRecord(5)},
	}},
	{"a head that is cut", [][]protocols.Write{
		{appendRecord(1), appendRecord(2), appendRecord(3)}, {compactBefore(3)}, {appendRecord(4)}, {compactBefore(3)},
	}},
	{"all that is cut from either end", [][]protocols.Write{
		{appendRecord(1), appendRecord(2)}, {compactBefore(3)}, {appendRecord(3)}, {protocols.Truncate{From: 3}}, {appendRecord(4)},
	}},
	{"cuts and records in one", [][]protocols.Write{{
		appendRecord(1), appendRecord(2),
		protocols.Truncate{From: 2},
		appendRecord(3),
		compactBefore(2),
		appendRecord(4),
		protocols.Truncate{From: 3},
		appendRecord(5), appendRecord(6),
		compactBefore(4),
	}}},
	{"snapshots of all lengths", [][]protocols.Write{
		{protocols.SaveSnapshot{Snapshot: Entry{Text: ""}}},
		{protocols.SaveSnapshot{Snapshot: Entry{Text: pseudorandomText(256<<10, 1)}}, appendRecord(1)},
		{appendRecord(2), protocols.SaveSnapshot{Snapshot: Entry{Text: pseudorandomText(5<<20, 2)}, Before: 3}},
		{protocols.SaveSnapshot{Snapshot: Entry{Text: "short"}}, protocols.SaveSnapshot{Snapshot: Entry{Text: "shorter"}}},
	}},
	{"long records", [][]protocols.Write{{
		protocols.Append{Record: Entry{Text: pseudorandomText(3<<20, 1)}}, protocols.Append{Record: Entry{Text: pseudorandomText(3<<20, 2)}},
	}}},
}

func TestConformance(t *testing.T) {
	for _, c := range conformance {
		t.Run(c.name, func(t *testing.T) {
			disk := &storeDisk{t: t, dir: filepath.Join(t.TempDir(), "deep", "node")}
			var left, right diskUnderTest = &simulatedDisk{}, disk
			want, got := left.restart(), right.restart()
			for i, writes := range c.persists {
				left.persist(writes...)
				right.persist(writes...)
				want, got = left.restart(), right.restart()
				if !equalDisks(want, got) {
					t.Fatalf("after Persist %d: %s", i+1, difference(want, got))
				}
			}
			if !equalDisks(want, got) {
				t.Fatal(difference(want, got))
			}
			if err := disk.store.Close(); err != nil {
				t.Fatal(err)
			}
		})
	}
}

func TestIndicesOutsideTheLogPanic(t *testing.T) {
	for _, write := range []protocols.Write{
		protocols.Truncate{From: 0}, protocols.Truncate{From: 3}, compactBefore(3), nil,
	} {
		store, l, _ := recoverStore(t, "/node", wal.Options{Codec: recordCodec(t), Identity: "1", FS: newMemoryFS()})
		store.Persist(protocols.Persist{Mark: 1, Writes: []protocols.Write{appendRecord(1)}})
		if err := l.await(1); err != nil {
			t.Fatal(err)
		}
		func() {
			defer func() {
				if recover() == nil {
					t.Errorf("%#v was taken", write)
				}
			}()
			store.Persist(protocols.Persist{Mark: 2, Writes: []protocols.Write{write}})
		}()
		if err := store.Close(); err != nil {
			t.Error(err)
		}
	}
}

func TestAFolderHasOneOwner(t *testing.T) {
	dir := t.TempDir()
	options := wal.Options{Codec: recordCodec(t), Identity: "cluster a, node 1"}
	first, _, _ := recoverStore(t, dir, options)
	_, err := wal.New(dir, options).Recover(nil)
	checkError(t, err, "in use", filepath.Join(dir, "LOCK"), "hint")
	notes := filepath.Join(dir, "notes")
	if err := os.WriteFile(notes, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	_, err = wal.New(notes, options).Recover(nil)
	checkError(t, err, notes, "is not a folder", "hint")
	if err := errors.Join(first.Close(), first.Close()); err != nil {
		t.Fatal(err)
	}
	options.Identity = "cluster a, node 2"
	_, err = wal.New(dir, options).Recover(nil)
	checkError(t, err, `"cluster a, node 1"`, `"cluster a, node 2"`, "hint")
	file := filepath.Join(dir, "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	_, err = wal.New(file, options).Recover(nil)
	checkError(t, err, file)
}

func checkError(t *testing.T, err error, words ...string) {
	t.Helper()
	for _, word := range words {
		if err == nil || !strings.Contains(err.Error(), word) {
			t.Errorf("found error %v, expected one with %q", err, word)
		}
	}
}

// TestGroupCommit checks that all writes that are queued during one fsync share the next.
func TestGroupCommit(t *testing.T) {
	var forces atomic.Int64
	hold, release := newSyncGate()
	options := wal.Options{
		Codec: recordCodec(t), Identity: "1", FS: newMemoryFS(), BeforeSync: hold,
		OnSync: func(time.Duration) { forces.Add(1) },
	}
	store, l, _ := recoverStore(t, "/node", options)
	for mark := uint64(1); mark <= 1000; mark++ {
		store.Persist(protocols.Persist{Mark: mark, Writes: []protocols.Write{appendRecord(mark)}})
	}
	release()
	if err := l.await(1000); err != nil {
		t.Fatal(err)
	}
	if n := forces.Load(); n > 100 {
		t.Errorf("1000 Persists took %d forces", n)
	}
	if err := store.Close(); err != nil {
		t.Fatal(err)
	}
}

// failingFS injects one kind of error into the selected file operations once it is switched on.
type failingFS struct {
	err   error
	fails func(fileCall) bool
	on    atomic.Bool
}

func (f *failingFS) hook(call fileCall) error {
	if f.on.Load() && f.fails(call) {
		return f.err
	}
	return nil
}

// TestDiskErrorsStopTheNode checks that a disk error is reported once, that nothing is reported
// after it, and that all writes that were reported as durable survive.
func TestDiskErrorsStopTheNode(t *testing.T) {
	calls := func(method string) func(fileCall) bool {
		return func(call fileCall) bool { return call.method == method }
	}
	for _, c := range []struct {
		name  string
		err   error
		fails func(fileCall) bool
	}{
		{"EIO on fsync", syscall.EIO, func(call fileCall) bool { return call.method == "Sync" || call.method == "SyncFolder" }},
		{"EIO on write", syscall.EIO, calls("WriteAt")},
		{"no space left on write", syscall.ENOSPC, calls("WriteAt")},
		{"no space left on create", syscall.ENOSPC, calls("Create")},
	} {
		t.Run(c.name, func(t *testing.T) {
			memory := newMemoryFS()
			fault := &failingFS{err: c.err, fails: c.fails}
			options := wal.Options{Codec: recordCodec(t), Identity: "1", FS: &hookedFS{FS: memory, hook: fault.hook}, SegmentBytes: 64 << 10}
			store, l, _ := recoverStore(t, "/node", options)
			m := &diskModel{upTo: map[uint64]int{}}
			for m.mark < 1000 && l.await(m.mark) == nil {
				m.mark++
				write := protocols.Append{Record: Entry{Number: m.mark, Text: pseudorandomText(1000, m.mark)}}
				m.writes = append(m.writes, write)
				m.upTo[m.mark] = len(m.writes)
				fault.on.Store(m.mark > 50)
				store.Persist(protocols.Persist{Mark: m.mark, Writes: []protocols.Write{write}})
			}
			err := l.failure(t)
			checkError(t, err, "/node", c.err.Error())
			if c.err == syscall.ENOSPC {
				checkError(t, err, "hint: make room")
			}
			if l.reached() < 50 {
				t.Errorf("it failed after mark %d, before the disk did", l.reached())
			}
			store.Persist(protocols.Persist{Mark: m.mark + 1}) // does nothing
			if err := store.Close(); err != nil {
				t.Error(err)
			}
			options.FS = memory.crash()
			store, _, disk := recoverStore(t, "/node", options)
			if m.prefix(disk, m.upTo[l.reached()]) < 0 {
				t.Errorf("of %d writes reported as durable there are %d", l.reached(), len(disk.Log))
			}
			if err := store.Close(); err != nil {
				t.Error(err)
			}
		})
	}
}

// TestNoDiskErrorIsIgnored fails each file operation of a series of writes in turn, and checks that
// the store reports the error. All other operations succeed, so that a later error cannot hide one
// that was ignored.
func TestNoDiskErrorIsIgnored(t *testing.T) { synctest.Test(t, failEachOperation) }

func failEachOperation(t *testing.T) {
	writes := []protocols.Write{appendRecord(1), protocols.SetLabel{Label: "label"}, protocols.SetMeta{Meta: Entry{}}, compactBefore(1)}
	const segmentBytes = 200 // The first batch fills the first segment, so the second one starts another.
	c := recordCodec(t)
	for failing := int64(1); ; failing++ {
		var operations atomic.Int64
		fault := &failingFS{err: syscall.EIO, fails: func(fileCall) bool { return operations.Add(1) == failing }}
		store, l, _ := recoverStore(t, "/node", wal.Options{Codec: c, FS: &hookedFS{FS: newMemoryFS(), hook: fault.hook}, SegmentBytes: segmentBytes})
		fault.on.Store(true)
		store.Persist(protocols.Persist{Mark: 1, Writes: writes})
		err := l.await(1)
		if err == nil {
			store.Persist(protocols.Persist{Mark: 2, Writes: []protocols.Write{appendRecord(2)}})
			err = l.await(2)
		}
		synctest.Wait()
		fault.on.Store(false)
		if err == nil { // An error in the background comes after those reports.
			store.Persist(protocols.Persist{Mark: 3})
			err = l.await(3)
		}
		if err := store.Close(); err != nil {
			t.Fatal(err)
		}
		if operations.Load() < failing && failing > 1 {
			return
		}
		if !errors.Is(err, syscall.EIO) {
			t.Fatalf("file operation %d failed, but the store reported %v", failing, err)
		}
	}
}

// newSyncGate returns a function for Options.BeforeSync that blocks until release is called.
func newSyncGate() (hold func() error, release func()) {
	gate := make(chan struct{})
	return func() error { <-gate; return nil }, func() { close(gate) }
}

// TestHeldWritesAreLostInAKill checks that a batch does not reach the file system before
// Options.BeforeSync returns.
func TestHeldWritesAreLostInAKill(t *testing.T) {
	memory := newMemoryFS()
	options := wal.Options{Codec: recordCodec(t), Identity: "1", FS: memory}
	store, l, _ := recoverStore(t, "/node", options)
	store.Persist(protocols.Persist{Mark: 1, Writes: []protocols.Write{appendRecord(1)}})
	if err := l.await(1); err != nil {
		t.Fatal(err)
	}
	if err := store.Close(); err != nil {
		t.Fatal(err)
	}
	hold, release := newSyncGate()
	options.BeforeSync = hold
	store, _, _ = recoverStore(t, "/node", options)
	store.Persist(protocols.Persist{Mark: 1, Writes: []protocols.Write{appendRecord(2)}})
	options.FS, options.BeforeSync = memory.crash(), nil
	killed, _, disk := recoverStore(t, "/node", options)
	if len(disk.Log) != 1 {
		t.Errorf("after a kill the log has %d records", len(disk.Log))
	}
	release()
	if err := errors.Join(store.Close(), killed.Close()); err != nil {
		t.Error(err)
	}
}

// TestMissingSyncMarkerIsReported checks that Recover reports a removed sync marker as damage.
func TestMissingSyncMarkerIsReported(t *testing.T) {
	dir, reported := t.TempDir(), []string{}
	options := wal.Options{Codec: recordCodec(t), Identity: "1", OnDamage: func(file, problem string) {
		reported = append(reported, filepath.Base(file)+" "+problem)
	}}
	for range 3 {
		store, _, _ := recoverStore(t, dir, options)
		if err := store.Close(); err != nil {
			t.Fatal(err)
		}
	}
	if len(reported) > 0 {
		t.Fatalf("without damage %q is reported", reported)
	}
	if err := os.Remove(filepath.Join(dir, "sync-marker")); err != nil {
		t.Fatal(err)
	}
	store, _, _ := recoverStore(t, dir, options)
	if !slices.Equal(reported, []string{"sync-marker is missing"}) {
		t.Errorf("reported is %q", reported)
	}
	if err := store.Close(); err != nil {
		t.Fatal(err)
	}
}

// TestCompactionFreesSpace checks that the folder of a log that is compacted regularly does not
// grow.
func TestCompactionFreesSpace(t *testing.T) {
	dir := t.TempDir()
	store, l, _ := recoverStore(t, dir, wal.Options{Codec: recordCodec(t), Identity: "1"})
	const rounds, records, bytesEach = 60, 1000, 1000 // 60 MB in all
	most, mark := int64(0), uint64(0)
	for round := range uint64(rounds) {
		mark++
		p := protocols.Persist{Mark: mark}
		for n := range uint64(records) {
			p.Writes = append(p.Writes, protocols.Append{Record: Entry{Number: n, Text: pseudorandomText(bytesEach, n)}})
		}
		if round > 0 {
			p.Writes = append(p.Writes, protocols.SaveSnapshot{Snapshot: Entry{Text: pseudorandomText(1<<20, round)}, Before: round*records + 1, Redundant: round%2 == 0})
		}
		store.Persist(p)
		if err := l.await(mark); err != nil {
			t.Fatal(err)
		}
		if round >= 10 {
			most = max(most, folderBytes(t, dir))
		}
	}
	t.Logf("at most %d MB on the disk, of 120 MB written", most>>20)
	if most > 40<<20 {
		t.Errorf("a log of 1 to 2 MB and a snapshot of 1 MB take %d bytes", most)
	}
	if err := store.Close(); err != nil {
		t.Fatal(err)
	}
}

func folderBytes(t *testing.T, dir string) int64 {
	total := int64(0)
	err := filepath.WalkDir(dir, func(path string, entry os.DirEntry, err error) error {
		if err != nil {
			return ignoreGone(err)
		}
		info, err := entry.Info()
		if err != nil {
			return ignoreGone(err)
		}
		total += info.Size()
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return total
}

func ignoreGone(err error) error {
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	return err
}

// TestDamagedSnapshotIsKept checks that an unreadable snapshot is reported as damaged at every
// start, and that its file is kept for inspection.
func TestDamagedSnapshotIsKept(t *testing.T) {
	disk := &storeDisk{t: t, dir: t.TempDir()}
	disk.restart()
	disk.persist(appendRecord(1), protocols.SaveSnapshot{Snapshot: Entry{Text: "state"}})
	if err := disk.store.Close(); err != nil {
		t.Fatal(err)
	}
	disk.store = nil
	names, err := filepath.Glob(filepath.Join(disk.dir, "snapshot-*"))
	if err != nil || len(names) != 1 {
		t.Fatalf("snapshots %v, %v", names, err)
	}
	if err := os.WriteFile(names[0], []byte("rot"), 0o600); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if state := disk.restart(); !state.SnapshotDamaged || state.Snapshot != nil || len(state.Log) != 1 {
			t.Errorf("found %+v", state)
		}
	}
	if kept, err := os.ReadFile(names[0] + ".damaged"); err != nil || string(kept) != "rot" {
		t.Errorf("kept %q, %v", kept, err)
	}
	if err := disk.store.Close(); err != nil {
		t.Fatal(err)
	}
}
