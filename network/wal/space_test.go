package wal_test

import (
	"math"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"quorumlab/network/wal"
	"quorumlab/protocols"
)

// crowdedFS refuses every write while a folder has more than a number of snapshots.
type crowdedFS struct {
	wal.OS
	dir          string
	snapshotsMax int
	// refusesFiles makes it refuse to create files, too, as XFS does.
	refusesFiles bool
	refusal      syscall.Errno
}

func (c *crowdedFS) countSnapshots() int {
	names, _ := filepath.Glob(filepath.Join(c.dir, "snapshot-*"))
	return len(names)
}

func (c *crowdedFS) isFull(_, _ int64) bool { return c.countSnapshots() > c.snapshotsMax }

func (c *crowdedFS) Open(name string) (wal.File, error) { return c.wrap(c.OS.Open(name)) }

func (c *crowdedFS) Create(name string) (wal.File, error) {
	if c.refusesFiles && c.isFull(0, 0) {
		return nil, c.refusal
	}
	return c.wrap(c.OS.Create(name))
}

func (c *crowdedFS) wrap(file wal.File, err error) (wal.File, error) {
	return crowdedFile{file, c}, err
}

type crowdedFile struct {
	wal.File
	disk *crowdedFS
}

func (f crowdedFile) WriteAt(b []byte, offset int64) (int, error) {
	if f.disk.isFull(0, 0) {
		return 0, f.disk.refusal
	}
	return f.File.WriteAt(b, offset)
}

func TestFullDiskCostsOnlyHistory(t *testing.T) {
	for name, test := range map[string]struct {
		atStart, later        int
		hasUnfinishedSnapshot bool
		isQuota               bool
	}{
		"at the start":              {atStart: 2, later: 2},
		"while the store is open":   {atStart: 5, later: 2},
		"a quota at the start":      {atStart: 2, later: 2, isQuota: true},
		"a quota later":             {atStart: 5, later: 2, isQuota: true},
		"by an unfinished snapshot": {atStart: 1, later: 1, hasUnfinishedSnapshot: true},
	} {
		t.Run(name, func(t *testing.T) {
			retention := wal.Retention{Snapshots: math.MaxInt}
			files := &crowdedFS{dir: writeGenerations(t, retention), snapshotsMax: test.atStart, refusal: syscall.ENOSPC}
			if test.hasUnfinishedSnapshot {
				if err := wal.CreateEmptyFile(files, filepath.Join(files.dir, "snapshot-000000000000ffff")); err != nil {
					t.Fatal(err)
				}
			}
			if retention.IsDiskShort = files.isFull; test.isQuota {
				files.refusal, retention.IsDiskShort = syscall.EDQUOT, func(_, _ int64) bool { return false }
			}
			store, listener, disk := recoverStore(t, files.dir, wal.Options{Codec: recordCodec(t), FS: files, Retention: retention})
			defer store.Close()
			files.snapshotsMax = test.later
			store.Persist(protocols.Persist{Mark: 1, Writes: []protocols.Write{appendRecord(61)}})
			if err := listener.await(1); err != nil || disk.DescribeDamage() != "" || files.countSnapshots() != test.later {
				t.Errorf("%d snapshots are left, the damage is %q, and a write gives %v", files.countSnapshots(), disk.DescribeDamage(), err)
			}
		})
	}
}

func TestFullDiskThatRefusesFilesCostsOnlyHistory(t *testing.T) {
	retention := wal.Retention{Snapshots: math.MaxInt}
	files := &crowdedFS{dir: writeGenerations(t, retention), snapshotsMax: math.MaxInt, refusesFiles: true, refusal: syscall.ENOSPC}
	retention.IsDiskShort = files.isFull
	store, listener, _ := recoverStore(t, files.dir, wal.Options{Codec: recordCodec(t), FS: files, Retention: retention})
	defer store.Close()
	files.snapshotsMax = 3
	store.Persist(protocols.Persist{Mark: 1, Writes: []protocols.Write{compactBefore(59)}})
	if err := listener.await(1); err != nil {
		t.Error(err)
	}
}

func TestOldestHistoryNeedsItsLog(t *testing.T) {
	dir := writeGenerations(t, wal.Retention{Snapshots: 3})
	files, _ := filepath.Glob(filepath.Join(dir, "*"))
	for i, name := range files { // The three snapshots precede only the sync marker.
		if err := os.Chtimes(name, time.Time{}, time.Unix(int64(1000+i-len(files)), 0)); err != nil {
			t.Fatal(err)
		}
	}
	withLogs := wal.OldestHistory(dir, "").Unix()
	for _, name := range files {
		if strings.HasPrefix(filepath.Base(name), "log-") && strings.HasSuffix(name, ".old") {
			os.Remove(name)
		}
	}
	if withoutLogs := wal.OldestHistory(dir, "").Unix(); withLogs != 996 || withoutLogs != 998 {
		t.Errorf("the history begins at %d, and without the old logs at %d", withLogs, withoutLogs)
	}
}
