package wal

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"slices"
	"sort"
	"time"
)

// Obsolete files are kept for a while under other names, so that an operator can go back to an earlier state
// (history.go). Recovery never reads them, and no guarantee of the store depends on them.

// archivedSuffix ends the name of an obsolete segment or snapshot that is kept.
const archivedSuffix = ".old"

// Retention says how many obsolete files a store keeps. It follows ZooKeeper's settings autopurge.*.
type Retention struct {
	// Snapshots is how many snapshots are kept, including the current one, with the log since the oldest. If it is 0,
	// nothing obsolete is kept.
	Snapshots int
	// Bytes keeps further snapshots as long as all obsolete files together are no larger.
	Bytes int64
	// Records keeps further snapshots until about that many records follow the oldest, as long as all obsolete files
	// together have at most RecordsBytesMax.
	Records uint64
	// RecordsBytesMax limits what is kept for Records.
	RecordsBytesMax int64
	// Interval is the least time between two purges, during which everything is kept. A purge happens only when the log is compacted.
	Interval time.Duration
	// IsDiskShort, if not nil, reports whether space is running out, given the sizes of a recent snapshot and of all old
	// files. The oldest are then removed until it is not, whatever the other fields say. It is called from several goroutines.
	// historyBytes is math.MaxInt64 if only files without any use would be removed.
	IsDiskShort func(snapshotBytes, historyBytes int64) bool
}

// archive lists the obsolete files that are kept, the oldest first.
type archive struct {
	obsoleteFiles
	// snapshotBytes holds the size of each snapshot, by its number.
	snapshotBytes map[uint64]int64
	purgedAt      time.Time
}

// listArchive sets s.archive to the archived files among names.
func (s *Store) listArchive(names []string) error {
	a := s.archiveAmong(names)
	if s.options.Retention.Snapshots == 0 {
		return s.discardFiles(a.obsoleteFiles, archivedSuffix)
	}
	s.archive = a
	return nil
}

func (s *Store) archiveAmong(names []string) archive {
	a := archive{snapshotBytes: map[uint64]int64{}}
	a.segments, a.snapshots = segmentsAmong(names, archivedSuffix), numbersAmong(names, snapshotName+archivedSuffix)
	for i := range a.segments {
		a.segments[i].fileBytes = int(sizeOf(s.segmentPath(a.segments[i].first) + archivedSuffix))
	}
	for _, number := range a.snapshots {
		a.snapshotBytes[number] = sizeOf(s.snapshotPath(number) + archivedSuffix)
	}
	return a
}

// sizeOf returns the size of a file of the operating system, or 0 if that is unknown.
func sizeOf(path string) int64 {
	if info, err := os.Stat(path); err == nil {
		return info.Size()
	}
	return 0
}

// archiveFiles renames obsolete files, and adds them to the archive. As retireSegment does, it syncs the folder after each segment.
func (s *Store) archiveFiles(obsolete obsoleteFiles) error {
	a := &s.archive
	for _, old := range obsolete.segments {
		path := s.segmentPath(old.first)
		if err := errors.Join(s.fs.Rename(path, path+archivedSuffix), s.fs.SyncFolder(s.logDir())); err != nil {
			return err
		}
		// The files of a log that was lost or put back may have the same numbers, or higher ones.
		at, isKnown := slices.BinarySearchFunc(a.segments, old.first, func(other segment, first uint64) int { return cmp.Compare(other.first, first) })
		if !isKnown {
			a.segments = slices.Insert(a.segments, at, old)
		}
	}
	for _, number := range obsolete.snapshots {
		path := s.snapshotPath(number)
		if err := s.fs.Rename(path, path+archivedSuffix); errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return err
		}
		if at, isKnown := slices.BinarySearch(a.snapshots, number); !isKnown {
			a.snapshots = slices.Insert(a.snapshots, at, number)
		}
		a.snapshotBytes[number] = sizeOf(path + archivedSuffix)
	}
	return nil
}

// collectExpiredFiles takes the files that are no longer retained off the archive's lists, and returns them.
func (s *Store) collectExpiredFiles(now time.Time) (expired obsoleteFiles) {
	a, r := &s.archive, &s.options.Retention
	if !a.purgedAt.IsZero() && now.Sub(a.purgedAt) < r.Interval {
		return expired
	}
	a.purgedAt = now
	for len(a.snapshots) >= r.Snapshots && a.bytes() > r.Bytes && (a.framesAfterDrop() >= r.Records || a.bytes() > r.RecordsBytesMax) {
		a.dropOldest(&expired)
	}
	return expired
}

// framesAfterDrop returns a lower bound on the frames that follow the second oldest snapshot.
func (a *archive) framesAfterDrop() uint64 {
	if len(a.snapshots) < 2 {
		return 0
	}
	return a.snapshots[len(a.snapshots)-1] - a.snapshots[1]
}

func (a *archive) bytes() (bytes int64) {
	for _, segment := range a.segments {
		bytes += int64(segment.fileBytes)
	}
	for _, number := range a.snapshots {
		bytes += a.snapshotBytes[number]
	}
	return bytes
}

// dropOldest moves the oldest snapshot to expired, with the segments that no later one needs.
func (a *archive) dropOldest(expired *obsoleteFiles) {
	if len(a.snapshots) > 0 {
		expired.snapshots = append(expired.snapshots, a.snapshots[0])
		delete(a.snapshotBytes, a.snapshots[0])
		a.snapshots = a.snapshots[1:]
	}
	count := len(a.segments)
	if len(a.snapshots) > 0 {
		// A snapshot is named after the frame at which it was begun. The records that were not committed
		// then are in that frame's segment, or in the one before.
		begun := sort.Search(count, func(i int) bool { return a.segments[i].first > a.snapshots[0] })
		count = max(0, begun-2)
	}
	expired.segments = append(expired.segments, a.segments[:count]...)
	a.segments = a.segments[count:]
}
