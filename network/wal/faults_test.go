package wal_test

import (
	"bytes"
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

	"quorumlab/network/internal/virtualtime"
	"quorumlab/network/wal"
	"quorumlab/protocols"
)

func failWithEIO() error { return syscall.EIO }

func backgroundSnapshot(before uint64, bytes int) protocols.Write {
	return protocols.SaveSnapshot{Snapshot: Entry{Text: strings.Repeat("x", bytes)}, Before: before, Redundant: true}
}

// persistAllKinds makes every kind of write, so that segments and snapshots become obsolete. Each
// Persist makes the log end one record later.
func (f *fixture) persistAllKinds() {
	f.persist(appendRecord(1), protocols.SetLabel{Label: "label"}, protocols.SetMeta{Meta: Entry{}})
	f.persist(appendRecord(2), backgroundSnapshot(2, 0), compactBefore(2))
	f.persist(appendRecord(3), backgroundSnapshot(3, 0))
	f.persist(appendRecord(4), appendRecord(5), protocols.Truncate{From: 5})
}

// usedFolder returns a function that fills a store, closes it and then calls change.
func usedFolder(change func(*fixture)) func(*fixture) {
	return func(f *fixture) {
		f.open()
		f.persistAllKinds()
		f.close()
		change(f)
	}
}

func (f *fixture) createEmpty(paths ...string) {
	for _, path := range paths {
		f.must(wal.CreateEmptyFile(f.files, path))
	}
}

func (f *fixture) removeSyncMarker() {
	f.must(errors.Join(f.files.Remove("/node/sync-marker"), f.files.SyncFolder("/node")))
}

// damageBeforeTornWrite returns a function that makes two writes of which the sync marker knows nothing. It
// damages the first, and loses the beginning of the second, whose other frames say that the first was synced.
func damageBeforeTornWrite(segmentBytes int) func(*fixture) {
	return func(f *fixture) {
		f.options.SegmentBytes = segmentBytes
		f.open()
		f.persist(protocols.SetLabel{Label: "label"}, protocols.SetMeta{Meta: Entry{}})
		marker := f.readFile("/node/sync-marker")
		damaged, lost := Entry{Text: "damaged"}, Entry{Text: "lost"}
		f.persist(protocols.Append{Record: damaged}, recordOf(wal.PageBytes))
		f.persist(protocols.Append{Record: lost}, appendRecord(1))
		f.close()
		files := f.readFiles().with("/node/sync-marker", marker)
		first, last := files[slices.Min(f.segmentPaths())], files[slices.Max(f.segmentPaths())]
		first[bytes.Index(first, f.encode(damaged))] ^= 1
		from, to := bytes.Index(last, f.encode(lost))-wal.HeaderBytes, bytes.Index(last, f.encode(lost))
		if segmentBytes > 0 {
			from = wal.PreambleBytes
		}
		clear(last[from:to])
		f.writeFiles(files)
	}
}

// folderStates holds functions that prepare the folders for each path through recovery.
var folderStates = map[string]func(*fixture){
	"new":                func(*fixture) {},
	"intact":             usedFolder(func(*fixture) {}),
	"leftovers":          usedFolder(func(f *fixture) { f.createEmpty("/node/snapshot-00000000000000ff", "/log/log-00000000000000ff") }),
	"a damaged snapshot": usedFolder(func(f *fixture) { f.createEmpty(paths(f.memory, "snapshot-")...) }),
	"a damaged log":      usedFolder(func(f *fixture) { f.createEmpty(paths(f.memory, "log-")...) }),
	"no sync marker":     usedFolder((*fixture).removeSyncMarker),
	"no sync marker, and an unreadable last segment": usedFolder(func(f *fixture) {
		f.removeSyncMarker()
		f.createEmpty(slices.Max(f.segmentPaths()))
	}),
	"damage that only a torn write proves":   damageBeforeTornWrite(0),
	"damage that only a torn segment proves": damageBeforeTornWrite(wal.PageBytes),
	"a moved log": usedFolder(func(f *fixture) {
		for _, path := range paths(f.memory, "log-") {
			f.must(f.files.Rename(path, "/node/"+filepath.Base(path)))
		}
		f.must(errors.Join(f.files.SyncFolder("/node"), f.files.SyncFolder("/log")))
		f.options.LogDir = ""
	}),
}

// An I/O error during recovery is neither ignored nor mistaken for damage, and the next attempt succeeds.
func TestRecoveryCanFailAtEveryCall(t *testing.T) {
	for name, prepare := range folderStates {
		var want protocols.Disk
		withFixture(t, func(f *fixture) {
			prepare(f)
			want = f.open()
		})
		forEachCall(t, func(f *fixture, n int64) bool {
			prepare(f)
			call, store := f.injectAt(n, failWithEIO), wal.New("/node", f.options)
			got, err := store.Recover(nil)
			if f.files.hook = nil; err == nil {
				f.store = store
			} else {
				f.close()
				got = f.open()
			}
			// The label has a copy, a folder that cannot be listed is created, and a snapshot is only read.
			isLabel := call.method != "Rename" && (call.path == "/node/label" || call.path == "/node/label-copy")
			isHarmless := call.method == "" || isLabel || call.method == "List" || call.is("Close", "snapshot-")
			if !isHarmless && !errors.Is(err, syscall.EIO) {
				f.t.Errorf("%s: %v failed, but Recover returned %v", name, call, err)
			}
			if !equalDisks(want, got) {
				f.t.Errorf("%s: after %v failed: %s", name, call, difference(want, got))
			}
			return call.method != ""
		})
	}
}

func TestRecoveryIsDurable(t *testing.T) {
	for name, prepare := range folderStates {
		withFixture(t, func(f *fixture) {
			prepare(f)
			if want, got := f.open(), f.afterPowerFailure(); !equalDisks(want, got) || want.Writes != got.Writes {
				f.t.Errorf("%s: %s", name, difference(want, got))
			}
			for _, prefix := range []string{"label", "location-of-log", "log-", "sync-marker"} {
				if want, got := paths(f.memory, prefix), paths(f.memory.crash(), prefix); !slices.Equal(want, got) {
					f.t.Errorf("%s: a power failure leaves %q, want %q", name, got, want)
				}
			}
		})
	}
}

// A failed call stops the store, like a killed process, with data that may be only in the page cache.
// Acknowledged records must survive a power failure, and so must those that the next process recovers.
func TestWritingCanFailAtEveryCall(t *testing.T) {
	forEachCall(t, func(f *fixture, n int64) bool {
		f.open()
		call := f.injectAt(n, failWithEIO)
		f.persistAllKinds()
		f.files.hook = nil
		if err := f.listener.await(0); call.method != "" && !errors.Is(err, syscall.EIO) {
			f.t.Errorf("%v failed, but the store reported %v", call, err)
		}
		f.close()
		checkDurable := func(next uint64) {
			if disk := f.afterPowerFailure(); disk.NextIndex() < next || disk.DescribeDamage() != "" {
				f.t.Errorf("after %v failed the disk holds %+v, want the records before %d", call, disk, next)
			}
		}
		checkDurable(f.listener.reached() + 1)
		recovered := f.open()
		checkDurable(recovered.NextIndex())
		return call.method != ""
	})
}

// Large data is written in pieces, and a later piece must not hide the error of an earlier one.
func TestLargeWritesCanFailAtEveryCall(t *testing.T) {
	large := Entry{Text: strings.Repeat("x", 512<<10)}
	for _, write := range []protocols.Write{protocols.Append{Record: large}, protocols.SetMeta{Meta: large}, backgroundSnapshot(1, 1<<20)} {
		forEachCall(t, func(f *fixture, n int64) bool {
			f.options.SegmentBytes = 0
			f.open()
			call := f.injectAt(n, failWithEIO)
			f.persist(write)
			f.files.hook = nil
			if err := f.listener.await(0); call.method != "" && !errors.Is(err, syscall.EIO) {
				f.t.Errorf("%v failed, but the store reported %v", call, err)
			}
			return call.method != ""
		})
	}
}

func TestCloseCanFailAtEveryCall(t *testing.T) {
	forEachCall(t, func(f *fixture, n int64) bool {
		f.open()
		call := f.injectAt(n, failWithEIO)
		if err := f.store.Close(); call.method != "" && !errors.Is(err, syscall.EIO) {
			f.t.Errorf("%v failed, but Close returned %v", call, err)
		}
		return call.method != ""
	})
}

func TestCreateEmptyFileCanFailAtEveryCall(t *testing.T) {
	forEachCall(t, func(f *fixture, n int64) bool {
		call := f.injectAt(n, failWithEIO)
		if err := wal.CreateEmptyFile(f.files, "/data/node/file"); err == nil && call.method != "" && call.method != "List" {
			f.t.Errorf("the error of %v was ignored", call)
		}
		return call.method != ""
	})
}

// Whichever call hangs, the monitor notices it. Close keeps the folder locked until the call has
// returned, and its outcome is no longer reported.
func TestCloseWaitsForEveryCall(t *testing.T) {
	for _, outcome := range []error{nil, syscall.EIO} {
		forEachCall(t, func(f *fixture, n int64) bool {
			f.open()
			gate, closed := make(chan error), make(chan error)
			call := f.injectAt(n, func() error { return <-gate })
			if f.persistAllKinds(); call.method == "" {
				f.files.hook = nil
				return false
			}
			mark, isRemoval := f.listener.reached(), strings.HasPrefix(call.method, "Remove")
			if stats := f.options.Monitor.Stats(); !isRemoval && call.method != "Close" && (!stats.Stalled || stats.File != call.path) {
				f.t.Errorf("%v hangs, but the monitor reports %+v", call, stats)
			}
			if isRemoval && mark != f.mark {
				f.t.Errorf("%v holds up the log", call)
			}
			go func() { closed <- f.store.Close() }()
			f.store.AwaitClosing()
			yield() // Close may wait for a mutex, and synctest.Wait would then never return.
			for _, path := range []string{"/node/LOCK", "/log/LOCK"} {
				if _, err := f.memory.Lock(path); err == nil {
					f.t.Errorf("%s was released during %v", path, call)
				}
			}
			gate <- outcome
			if err := errors.Join(<-closed, f.listener.await(0)); err != nil || f.listener.reached() != mark {
				f.t.Errorf("after %v, the closed store reported the mark %d and %v", call, f.listener.reached(), err)
			}
			return true
		})
	}
}

// slowDownSnapshots makes each fsync of a snapshot take a minute, and counts them.
func (f *fixture) slowDownSnapshots() *atomic.Int64 {
	syncs := new(atomic.Int64)
	f.files.hook = func(call fileCall) error {
		if call.is("Sync", "snapshot-") {
			syncs.Add(1)
			virtualtime.Sleep(time.Minute)
		}
		return nil
	}
	return syncs
}

func TestBackgroundSnapshotNeitherDelaysNorNeedsLaterWrites(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.open()
		f.slowDownSnapshots()
		f.persist(appendRecord(1), backgroundSnapshot(2, 2<<20))
		if f.persist(appendRecord(2)); f.listener.reached() != 2 {
			f.t.Error("the log waits for the snapshot")
		}
		// The snapshot takes five minutes: three fsyncs, with equally long pauses between them.
		virtualtime.Sleep(3 * time.Minute)
		for _, wantFirst := range []uint64{1, 2} {
			virtualtime.Sleep(time.Minute)
			if disk := f.afterPowerFailure(); disk.First != wantFirst || disk.DescribeDamage() != "" {
				f.t.Errorf("the log begins at %d, want %d; damage: %q", disk.First, wantFirst, disk.DescribeDamage())
			}
		}
	})
}

func TestAwaitedSnapshotIsWrittenWithoutPauses(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.open()
		syncs, start := f.slowDownSnapshots(), time.Now()
		f.persist(backgroundSnapshot(1, 1<<20), compactBefore(1))
		f.must(f.listener.await(1))
		if took := time.Since(start); took != time.Duration(syncs.Load())*time.Minute {
			f.t.Errorf("%d fsyncs of a minute took %v", syncs.Load(), took)
		}
	})
}

func TestAwaitedSnapshotNeedsFewFsyncs(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.open()
		syncs := f.slowDownSnapshots()
		f.persist(backgroundSnapshot(1, 8<<20), compactBefore(1))
		f.must(f.listener.await(1))
		if syncs.Load() > 3 { // One may precede the wait, and each file ends with one.
			f.t.Errorf("the log has waited for %d fsyncs", syncs.Load())
		}
	})
}

// A client can make snapshots due in quick succession, even with few and small records. A node that waited for
// them would count its disk as stalled.
func TestLogDoesNotWaitForThePreviousSnapshot(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.open()
		syncs := f.slowDownSnapshots()
		f.persist(appendRecord(1), backgroundSnapshot(2, 8<<20))
		f.persist(appendRecord(2), backgroundSnapshot(3, 1))
		f.persist(appendRecord(3), backgroundSnapshot(1, 2))
		if f.listener.reached() != 3 {
			f.t.Error("the log waits for a snapshot")
		}
		if disk := f.afterPowerFailure(); len(disk.Log) != 3 || disk.DescribeDamage() != "" {
			f.t.Errorf("without a snapshot the log has %d records; damage: %q", len(disk.Log), disk.DescribeDamage())
		}
		virtualtime.Sleep(time.Hour)
		if disk := f.afterPowerFailure(); disk.First != 3 || disk.Snapshot != (Entry{Text: "xx"}) || syncs.Load() > 3 {
			f.t.Errorf("after %d fsyncs the log begins at %d, or the last snapshot is missing", syncs.Load(), disk.First)
		}
	})
}

// A fast disk writes snapshots faster than they are removed gradually.
func TestObsoleteSnapshotsDoNotPileUp(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.open()
		f.files.hook = func(call fileCall) error {
			if call.is("RemoveGradually", "snapshot-") {
				virtualtime.Sleep(1500 * time.Millisecond)
			}
			return nil
		}
		most := 0
		for range 40 {
			f.persist(compactBefore(1)) // This takes a second.
			most = max(most, len(paths(f.memory, "snapshot-")))
		}
		virtualtime.Sleep(time.Minute) // Close waits for the last removal.
		if most > 4 {
			f.t.Errorf("the disk held %d snapshots", most)
		}
	})
}

func TestCloseAbortsASnapshot(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.open()
		syncs := f.slowDownSnapshots()
		f.persist(appendRecord(1), backgroundSnapshot(2, 3<<20))
		f.close()
		if disk := f.open(); syncs.Load() > 2 || len(disk.Log) != 1 || paths(f.memory, "snapshot-") != nil {
			f.t.Errorf("after %d fsyncs there are %d records and the files %q", syncs.Load(), len(disk.Log), paths(f.memory, ""))
		}
	})
}

func TestAllObsoleteFilesAreRemoved(t *testing.T) {
	for name, interlude := range map[string]func(*fixture){
		"nothing":               func(*fixture) {},
		"a restart":             func(f *fixture) { f.close(); f.open() },
		"a snapshot is deleted": func(f *fixture) { f.must(f.memory.Remove(paths(f.memory, "snapshot-")[0])) },
	} {
		withFixture(t, func(f *fixture) {
			f.open()
			f.persistAllKinds()
			interlude(f)
			var calls []string
			f.files.hook = func(call fileCall) error {
				if call.is("Remove", "log-") || call.is("Rename", "log-") || call.is("SyncFolder", "log") {
					calls = append(calls, call.method)
				}
				return nil
			}
			f.persist(compactBefore(5))
			f.must(f.listener.await(f.mark))
			if len(f.segmentPaths()) != 1 || len(paths(f.memory, "snapshot-")) != 1 {
				f.t.Errorf("%s: the files are %q, want one segment and one snapshot", name, paths(f.memory, ""))
			}
			f.files.hook = func(call fileCall) error {
				if call.is("RemoveGradually", "") {
					f.t.Errorf("%s: %s is removed again", name, call.path)
				}
				return nil
			}
			f.persist()
			if len(slices.Compact(slices.Clone(calls))) != len(calls) {
				f.t.Errorf("%s: a crash could leave a gap between segments, because the calls are %q", name, calls)
			}
		})
	}
}

func TestUnencodableWriteStopsTheStore(t *testing.T) {
	type unknown struct{}
	for _, write := range []protocols.Write{
		protocols.Append{Record: unknown{}}, protocols.SetMeta{Meta: unknown{}}, protocols.SetLabel{Label: unknown{}}, protocols.SaveSnapshot{Snapshot: unknown{}},
	} {
		withFixture(t, func(f *fixture) {
			f.open()
			if f.persist(write); f.listener.await(1) == nil {
				f.t.Errorf("%T was acknowledged", write)
			}
		})
	}
}

func TestUndecodableDataIsRefusedAndKept(t *testing.T) {
	for _, write := range []protocols.Write{protocols.SetMeta{Meta: Entry{}}, protocols.SetLabel{Label: Entry{}}, compactBefore(1)} {
		withFixture(t, func(f *fixture) {
			f.open()
			f.persist(write)
			f.close()
			want, older := f.afterPowerFailure(), f.options
			older.Codec = otherCodec(t)
			_, err := wal.New("/node", older).Recover(nil)
			checkError(f.t, err, "cannot be decoded")
			if got := f.open(); !equalDisks(want, got) {
				f.t.Error(difference(want, got))
			}
		})
	}
}

func TestQueuedWritesAreDroppedAfterAFailure(t *testing.T) {
	withFixture(t, func(f *fixture) {
		gate := make(chan error, 1)
		f.options.BeforeSync = func() error { return <-gate }
		f.open()
		f.persist(appendRecord(1))
		f.persist(appendRecord(2))
		gate <- syscall.EROFS
		close(gate)
		synctest.Wait()
		f.persist(appendRecord(3))
		checkError(f.t, f.listener.await(1), "must be able to write")
		if disk := f.afterPowerFailure(); len(disk.Log) > 0 {
			f.t.Errorf("the log holds %v, although its first write failed", disk.Log)
		}
	})
}

func TestLogFolderMayBeTheStoresFolder(t *testing.T) {
	withFixture(t, func(f *fixture) {
		for _, f.options.LogDir = range []string{"", "/node/"} {
			f.open()
			f.close()
		}
	})
}

func TestOSCreatesPrivateEmptyFilesAndRemovesLargeOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		files, path := wal.OS{}, filepath.Join(t.TempDir(), "node", "file")
		if err := errors.Join(wal.CreateEmptyFile(files, path), os.Truncate(path, 1), wal.CreateEmptyFile(files, path)); err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{path, filepath.Dir(path)} {
			if info, err := os.Stat(name); err != nil || info.Mode()&0o077 != 0 || !info.IsDir() && info.Size() > 0 {
				t.Errorf("%s is not private and empty: %+v, %v", name, info, err)
			}
		}
		if err := errors.Join(os.Truncate(path, 3<<20+1), files.RemoveGradually(path), os.Remove(filepath.Dir(path))); err != nil {
			t.Error(err)
		}
	})
}
