package wal_test

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/network/internal/virtualtime"
	"quorumlab/network/wal"
	"quorumlab/protocols"
)

// reusedSegmentBytes is the size of the segments in this file's tests.
const reusedSegmentBytes = 32 << 10

// recordOf returns the write of a record with about the given size.
func recordOf(bytes int) protocols.Write {
	return protocols.Append{Record: Entry{Text: strings.Repeat("x", bytes)}}
}

// segmentPaths returns the sorted paths of the log's segments, without the spare files.
func (f *fixture) segmentPaths() []string {
	return slices.DeleteFunc(paths(f.memory, "log-"), func(path string) bool { return strings.HasSuffix(path, ".spare") })
}

// openOnReusedFile opens a new store and writes until its only segment is a reused file, whose path it
// returns. The log is then empty, and its next index is 3.
func (f *fixture) openOnReusedFile() string {
	f.t.Helper()
	f.options.SegmentBytes = reusedSegmentBytes
	f.open()
	f.persist(recordOf(reusedSegmentBytes))
	f.persist(compactBefore(2), recordOf(reusedSegmentBytes))
	f.files.hook = func(call fileCall) error {
		if call.is("Create", "log-") {
			f.t.Errorf("%s is created although there is a spare file", call.path)
		}
		return nil
	}
	f.persist(compactBefore(3))
	f.files.hook = nil
	return f.segmentPaths()[0]
}

func (f *fixture) readFile(path string) []byte {
	file, err := f.files.Open(path)
	f.must(err)
	content, err := io.ReadAll(io.NewSectionReader(file, 0, 1<<30))
	f.must(errors.Join(err, file.Close()))
	return content
}

func (f *fixture) overwrite(path string, offset int, content []byte) {
	file, err := f.files.Open(path)
	f.must(err)
	_, err = file.WriteAt(content, int64(offset))
	f.must(errors.Join(err, file.Sync(), file.Close()))
}

// The rest of a reused file is no torn write, so the loss of the sync marker does not make the log count as
// damaged.
func TestRecoveryIgnoresTheRestOfAReusedFile(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.openOnReusedFile()
		f.persist(appendRecord(3))
		f.close()
		f.must(f.files.Remove("/node/sync-marker"))
		if disk := f.open(); disk.DescribeDamage() != "" || disk.First != 3 || len(disk.Log) != 1 {
			f.t.Errorf("the disk holds %+v, want one intact record", disk)
		}
	})
}

// A disk that loses an acknowledged write of a page brings back an earlier end of the log. The records
// behind it must be found, and the lost one must be reported, even if the sync marker is as old.
func TestLostPageOfAReusedFileIsDamage(t *testing.T) {
	for name, c := range map[string]struct {
		recordBytes, laterBatches int
		losesMarker               bool
	}{
		"the last batch":                    {recordBytes: 10_000},
		"an earlier batch and the marker":   {recordBytes: 10_000, laterBatches: 1, losesMarker: true},
		"a closed segment, with the marker": {recordBytes: reusedSegmentBytes, laterBatches: 1, losesMarker: true},
	} {
		withFixture(t, func(f *fixture) {
			path := f.openOnReusedFile()
			earlierPage, earlierMarker := f.readFile(path)[:2*wal.PageBytes], f.readFile("/node/sync-marker")
			f.persist(recordOf(c.recordBytes), appendRecord(4))
			for range c.laterBatches {
				f.persist(appendRecord(5))
			}
			f.close()
			if f.overwrite(path, 0, earlierPage); c.losesMarker {
				f.overwrite("/node/sync-marker", 0, earlierMarker)
			}
			if disk := f.open(); !slices.Equal(disk.Damaged, []uint64{3}) || len(disk.Log) != 2+c.laterBatches {
				f.t.Errorf("%s: the log has %d records, of which %v are damaged; want damage only at index 3", name, len(disk.Log), disk.Damaged)
			}
		})
	}
}

// A power failure may keep only the later pages of a write. Their frames are behind the end of the log,
// and must not come back if the next write is torn as well.
func TestInterruptedWriteDoesNotReturn(t *testing.T) {
	withFixture(t, func(f *fixture) {
		path := f.openOnReusedFile()
		earlierPage, earlierMarker := f.readFile(path)[:2*wal.PageBytes], f.readFile("/node/sync-marker")
		f.persist(recordOf(10_000), appendRecord(4))
		f.close()
		f.overwrite(path, 0, earlierPage)
		f.overwrite("/node/sync-marker", 0, earlierMarker)
		if disk := f.open(); len(disk.Log) != 0 || disk.DescribeDamage() != "" {
			f.t.Fatalf("the disk holds %+v, want an intact, empty log", disk)
		}
		f.persist(protocols.Append{Record: Entry{Text: "new record"}})
		f.close()
		last := slices.Max(f.segmentPaths())
		// Without the bytes behind the new record, nothing says that the log ends there.
		f.overwrite(last, bytes.Index(f.readFile(last), []byte("new record"))+len("new record"), make([]byte, 100))
		if disk := f.open(); len(disk.Log) != 1 {
			f.t.Errorf("the log is %v, want only the new record", disk.Log)
		}
	})
}

// Data that a compaction has removed leaves the spare and the reused files, even if nothing more is written.
func TestStaleDataIsPurged(t *testing.T) {
	for name, interlude := range map[string]func(*fixture){
		"nothing":   func(*fixture) {},
		"a restart": func(f *fixture) { f.close(); f.open() },
	} {
		withFixture(t, func(f *fixture) {
			hasStaleData := func(path string) bool { return bytes.Contains(f.readFile(path), []byte("xxxxxxxx")) }
			f.openOnReusedFile()
			f.persist(appendRecord(3))
			if interlude(f); !slices.ContainsFunc(f.segmentPaths(), hasStaleData) {
				f.t.Fatalf("%s: there is nothing to purge", name)
			}
			virtualtime.Sleep(wal.PurgeInterval + time.Second)
			synctest.Wait()
			if files := paths(f.memory, "log-"); slices.ContainsFunc(files, hasStaleData) {
				f.t.Errorf("%s: one of %q still has stale data", name, files)
			}
			f.persist(appendRecord(4))
			if disk := f.afterPowerFailure(); len(disk.Log) != 2 || disk.DescribeDamage() != "" {
				f.t.Errorf("%s: the disk holds %+v, want two intact records", name, disk)
			}
		})
	}
}

func TestPurgeCanFailAtEveryCall(t *testing.T) {
	forEachCall(t, func(f *fixture, n int64) bool {
		f.openOnReusedFile()
		f.persist(appendRecord(3))
		call := f.injectAt(n, failWithEIO)
		f.store.Synchronize()
		virtualtime.Sleep(wal.PurgeInterval)
		synctest.Wait()
		f.files.hook = nil
		if err := f.listener.await(0); call.method != "" && !errors.Is(err, syscall.EIO) {
			f.t.Errorf("%v failed, but the store reported %v", call, err)
		}
		if disk := f.afterPowerFailure(); len(disk.Log) != 1 || disk.DescribeDamage() != "" {
			f.t.Errorf("after %v failed the disk holds %+v, want one intact record", call, disk)
		}
		return call.method != ""
	})
}

// An operator who needs room on the disk may delete the spare files of a running server.
func TestSpareFilesMayBeDeleted(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.open()
		hasDeleted := false
		for next := uint64(2); next <= 4; next++ {
			if next == 4 && !hasDeleted {
				f.t.Fatal("no spare file was deleted before the last write")
			}
			f.persist(appendRecord(next), compactBefore(next))
			for _, path := range paths(f.memory, "") {
				if strings.HasSuffix(path, ".spare") {
					f.must(f.memory.Remove(path))
					hasDeleted = true
				}
			}
		}
		f.must(f.listener.await(f.mark))
		if disk := f.afterPowerFailure(); disk.First != 4 || disk.DescribeDamage() != "" {
			f.t.Errorf("the log begins at %d, with the damage %q", disk.First, disk.DescribeDamage())
		}
	})
}

func TestRestartRemovesSpareFiles(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.openOnReusedFile()
		f.close()
		if len(paths(f.memory, "log-")) != 2 {
			f.t.Fatalf("the files are %q, want a segment and a spare", paths(f.memory, "log-"))
		}
		spare := slices.Min(paths(f.memory, "log-"))
		f.open()
		if files := paths(f.memory, ""); slices.Contains(files, spare) {
			f.t.Errorf("there is still a spare among %q", files)
		}
	})
}
