package wal

import (
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"strings"
)

// The file of an obsolete segment is kept as a spare, and a later segment overwrites it, as in
// PostgreSQL (wal_recycle) and RocksDB (recycle_log_file_num). The file system then neither frees nor
// allocates blocks, and an fsync has no metadata to write. Large writes gain the most.
//
// A reused file still holds the rest of its earlier content, which includes clients' data. Each write to
// it therefore ends with an end mark (end_mark.go).
//
// Likewise, the file of the last obsolete snapshot is kept for the next one, which truncates it.

const (
	// spareSuffix ends the name of a spare file, which begins with the name that the file had before.
	spareSuffix = ".spare"
	// maxSpareBytes limits the total size of the spare segments. It is more than a server's log grows between
	// two compactions, so that all the segments which one compaction frees can be used again. It also
	// limits the size of the spare snapshot.
	maxSpareBytes = 128 << 20
	// minSpareSnapshotBytes is the size below which a new file costs too little to matter.
	minSpareSnapshotBytes = 1 << 20
)

// segmentPath returns the path of the segment whose first frame has the given sequence number.
func (s *Store) segmentPath(first uint64) string { return s.path(fmt.Sprintf(segmentName, first)) }

// snapshotPath returns the path of the snapshot file with the given number.
func (s *Store) snapshotPath(number uint64) string { return s.path(fmt.Sprintf(snapshotName, number)) }

// retireSegment turns the file of an obsolete segment into a spare, or removes it if there are enough
// spares. It syncs the folder, so that a crash cannot leave a gap between the remaining segments.
// Recovery would mistake such a gap for damage.
func (s *Store) retireSegment(obsolete segment) error {
	path := s.segmentPath(obsolete.first)
	if !s.wantsSpare(obsolete.fileBytes) {
		return errors.Join(s.fs.Remove(path), s.fs.SyncFolder(s.logDir()))
	}
	if err := errors.Join(s.fs.Rename(path, path+spareSuffix), s.fs.SyncFolder(s.logDir())); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.spares = append(s.spares, obsolete)
	return nil
}

// wantsSpare reports whether a file of the given size should become a spare. A short file, such as one
// that a restart has closed, would soon have to grow.
func (s *Store) wantsSpare(fileBytes int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	total := fileBytes
	for _, spare := range s.spares {
		total += spare.fileBytes
	}
	return fileBytes >= s.options.SegmentBytes && total <= maxSpareBytes
}

// takeSpare removes the newest spare from the list and returns it. The newest is the most likely to be
// in the operating system's cache. ok is false if there is none.
func (s *Store) takeSpare() (spare segment, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.spares) == 0 {
		return segment{}, false
	}
	spare, s.spares = s.spares[len(s.spares)-1], s.spares[:len(s.spares)-1]
	return spare, true
}

// openNewSegment opens the file for the segment that begins with the next frame. That is a spare if there
// is one, and otherwise a new file. The caller syncs the folder.
func (s *Store) openNewSegment() (next segment, file File, err error) {
	next.first = s.sequence + 1
	if spare, ok := s.takeSpare(); ok {
		if file, err = s.openSpare(s.segmentPath(spare.first), s.segmentPath(next.first)); !errors.Is(err, fs.ErrNotExist) {
			next.fileBytes, next.isReused, next.secret = spare.fileBytes, true, rand.Uint64()
			return next, file, err
		}
	}
	file, err = s.fs.Create(s.segmentPath(next.first))
	return next, file, err
}

// openSpare moves the spare that was made of the file at formerPath to newPath, and opens it. The error
// is fs.ErrNotExist if an operator has deleted the spare, which does no harm.
func (s *Store) openSpare(formerPath, newPath string) (File, error) {
	if err := s.fs.Rename(formerPath+spareSuffix, newPath); err != nil {
		return nil, err
	}
	return s.fs.Open(newPath)
}

// retireSnapshot turns the file of an obsolete snapshot into the spare, or removes it if there is one already
// or its size is unsuitable.
func (s *Store) retireSnapshot(obsolete snapshotPointer) error {
	path := s.snapshotPath(obsolete.file)
	s.mu.Lock()
	hasSpare := s.spareSnapshot.bytes > 0
	s.mu.Unlock()
	if hasSpare || obsolete.bytes < minSpareSnapshotBytes || obsolete.bytes > maxSpareBytes {
		return s.fs.RemoveGradually(path)
	}
	if err := s.fs.Rename(path, path+spareSuffix); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.spareSnapshot = obsolete
	return nil
}

// openNewSnapshot opens the file for the snapshot with the given number, and returns its present size. It
// is the spare if there is one, and otherwise a new file. The caller syncs the folder.
func (s *Store) openNewSnapshot(number uint64) (file File, bytes uint64, err error) {
	s.mu.Lock()
	spare := s.spareSnapshot
	s.spareSnapshot = snapshotPointer{}
	s.mu.Unlock()
	if spare.bytes > 0 {
		if file, err = s.openSpare(s.snapshotPath(spare.file), s.snapshotPath(number)); !errors.Is(err, fs.ErrNotExist) {
			return file, spare.bytes, err
		}
	}
	file, err = s.fs.Create(s.snapshotPath(number))
	return file, 0, err
}

// removeSpares removes the spare files among the given names, which an earlier process has left. They
// are not reused, because they might come from another copy of the log, with the same segment numbers.
func (s *Store) removeSpares(names []string) error {
	for _, name := range names {
		if (isSegmentName(name) || strings.HasPrefix(name, "snapshot-")) && strings.HasSuffix(name, spareSuffix) {
			if err := s.fs.Remove(s.path(name)); err != nil {
				return err
			}
		}
	}
	return nil
}
