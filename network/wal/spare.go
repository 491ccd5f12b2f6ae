package wal

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
)

// The file of an obsolete segment is kept as a spare, and a later segment overwrites it, as in
// PostgreSQL (wal_recycle) and RocksDB (recycle_log_file_num). The file system then neither frees nor
// allocates blocks, and an fsync has no metadata to write. That doubles the rate of large writes.
//
// A reused file still holds the rest of its earlier content, which includes clients' data. Each write to
// it therefore ends with an end mark (end_mark.go).

const (
	// spareSuffix ends the name of a spare file, which begins with the name that it had as a segment.
	spareSuffix = ".spare"
	// maxSpareBytes limits the total size of the spare files. It is more than a server's log grows between
	// two compactions, so that all the segments which one compaction frees can be used again.
	maxSpareBytes = 128 << 20
)

// segmentPath returns the path of the segment whose first frame has the given sequence number.
func (s *Store) segmentPath(first uint64) string { return s.path(fmt.Sprintf(segmentName, first)) }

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
	path := s.segmentPath(next.first)
	spare, ok := s.takeSpare()
	if !ok {
		file, err = s.fs.Create(path)
		return next, file, err
	}
	if err := s.fs.Rename(s.segmentPath(spare.first)+spareSuffix, path); err != nil {
		return next, nil, err
	}
	next.fileBytes, next.isReused, next.secret = spare.fileBytes, true, rand.Uint64()
	file, err = s.fs.Open(path)
	return next, file, err
}

// removeSpares removes the spare files among the given names, which an earlier process has left. They
// are not reused, because they might come from another copy of the log, with the same segment numbers.
func (s *Store) removeSpares(names []string) error {
	for _, name := range names {
		if isSegmentName(name) && strings.HasSuffix(name, spareSuffix) {
			if err := s.fs.Remove(s.path(name)); err != nil {
				return err
			}
		}
	}
	return nil
}
