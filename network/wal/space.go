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

// freeSpace removes the spare files, and then the oldest archived ones, until the disk is no longer short. It acts as an
// operator may: it reads the folders, and not the store's lists. So it needs no lock.
func (s *Store) freeSpace() error {
	if !s.isDiskShort(math.MaxInt64) {
		return nil
	}
	names, err := s.listFolders()
	if err = errors.Join(err, s.removeSpares(names)); err != nil {
		return err
	}
	for a := s.archiveAmong(names); len(a.segments)+len(a.snapshots) > 0 && s.isDiskShort(a.bytes()); {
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

// writeAt writes b to a file. If the disk is full, it frees space and tries once more. Unlike a failed fsync, such a write
// leaves no doubt about what the file holds.
func (s *Store) writeAt(file File, b []byte, offset int64) error {
	_, err := file.WriteAt(b, offset)
	if s.freeSpaceAfter(err) {
		_, err = file.WriteAt(b, offset)
	}
	return err
}

// create creates a file. XFS refuses even that on a full disk, so it too is tried once more.
func (s *Store) create(path string) (File, error) {
	file, err := s.fs.Create(path)
	if s.freeSpaceAfter(err) {
		return s.fs.Create(path)
	}
	return file, err
}

// freeSpaceAfter frees space if err says that the disk is full, and reports whether another attempt may succeed.
func (s *Store) freeSpaceAfter(err error) bool {
	return errors.Is(err, syscall.ENOSPC) && s.options.Retention.IsDiskShort != nil && s.freeSpace() == nil
}
