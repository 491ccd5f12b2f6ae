package wal

import (
	"errors"
	"io/fs"
	"math"
	"slices"
	"syscall"
)

// History never costs service. The store frees space before recovery writes anything, after each segment and each
// compaction, once in every purgeInterval, and whenever a write finds the disk full.

// IsDiskFull reports whether err says that a disk, or the user's quota on it, has no more room.
func IsDiskFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}

// freeSpace removes old files until the disk is no longer short.
func (s *Store) freeSpace() error { return s.freeSpaceWhile(s.isDiskShort) }

// freeSpaceWhile removes the spare files, and then the oldest archived ones, as long as isShort returns true. It acts as an
// operator may: it reads the folders, and not the store's lists. So it needs no lock.
func (s *Store) freeSpaceWhile(isShort func(historyBytes int64) bool) error {
	if !isShort(math.MaxInt64) {
		return nil
	}
	names, err := s.listFolders()
	if err = errors.Join(err, s.removeSpares(names)); err != nil {
		return err
	}
	for a := s.archiveAmong(names); len(a.segments)+len(a.snapshots) > 0 && isShort(a.bytes()); {
		var oldest obsoleteFiles
		a.dropOldest(&oldest)
		for _, number := range oldest.snapshots {
			err = errors.Join(err, s.removeIfPresent(s.snapshotPath(number)+archivedSuffix))
		}
		for _, old := range oldest.segments {
			err = errors.Join(err, s.removeIfPresent(s.segmentPath(old.first)+archivedSuffix))
		}
	}
	return err
}

func (s *Store) removeIfPresent(path string) error {
	if err := s.fs.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// isDiskShort calls Retention.IsDiskShort, if that is set, with the size of the largest snapshot that is not obsolete.
func (s *Store) isDiskShort(historyBytes int64) bool {
	if s.options.Retention.IsDiskShort == nil {
		return false
	}
	var bytes int64
	names, _ := s.fs.List(s.dir) // Writes will fail too if this does.
	for _, number := range numbersAmong(names, snapshotName) {
		bytes = max(bytes, sizeOf(s.snapshotPath(number)))
	}
	return s.options.Retention.IsDiskShort(bytes, historyBytes)
}

// removeUnfinishedSnapshots removes the snapshots that are newer than the log's, if the disk is short. One of them may
// have filled it.
func (s *Store) removeUnfinishedSnapshots() (err error) {
	if !s.isDiskShort(math.MaxInt64) {
		return nil
	}
	current, _ := decodePointer(s.snapshot)
	finished, _ := slices.BinarySearch(s.snapshots, current.file+1)
	for _, number := range s.snapshots[finished:] {
		err = errors.Join(err, s.fs.Remove(s.snapshotPath(number)))
	}
	s.snapshots = s.snapshots[:finished]
	return err
}

// retryIfFull calls write, and while the disk is full, frees space and calls it again. Unlike a failed fsync, such a write
// leaves no doubt about what the file holds. Only the write can tell when there is room, because statfs does not show a user's quota.
func (s *Store) retryIfFull(write func() error) error {
	err := write()
	if !IsDiskFull(err) || s.options.Retention.IsDiskShort == nil {
		return err
	}
	failsAgain := func(int64) bool {
		if IsDiskFull(err) {
			err = write()
		}
		return IsDiskFull(err)
	}
	if errFreeing := errors.Join(s.freeSpace(), s.freeSpaceWhile(failsAgain)); failsAgain(0) {
		return errors.Join(err, errFreeing)
	}
	return err
}

func (s *Store) writeAt(file File, b []byte, offset int64) error {
	return s.retryIfFull(func() error {
		_, err := file.WriteAt(b, offset)
		return err
	})
}

// create creates a file. XFS refuses even that on a full disk.
func (s *Store) create(path string) (file File, err error) {
	err = s.retryIfFull(func() error {
		file, err = s.fs.Create(path)
		return err
	})
	return file, err
}

// shortenSegment cuts off the end of the file of a segment. That needs room if the file has another link.
func (s *Store) shortenSegment(first uint64, size int) error {
	return s.retryIfFull(func() error { return s.fs.Truncate(s.segmentPath(first), int64(size)) })
}
