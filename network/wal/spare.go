package wal

import (
	"errors"
	"io/fs"
	"strings"
	"time"
)

// The file of an obsolete segment is kept as a spare, and a later segment overwrites it, as in
// PostgreSQL (wal_recycle) and RocksDB (recycle_log_file_num). The file system then neither frees nor
// allocates blocks, and an fsync has no metadata to write. Large writes gain the most.
//
// A reused file still holds the rest of its earlier content. That cannot pass for frames, because the new
// segment has a new key. But it includes data that clients have deleted, so it is purged regularly.

const (
	// spareSuffix ends the name of a spare file, which begins with the name that the file had before.
	spareSuffix = ".spare"
	// maxSpareBytes limits the total size of the spare segments. It is more than a server's log grows between
	// two compactions, so that all the segments which one compaction frees can be used again.
	maxSpareBytes = 128 << 20
	// endMarkBytes is how many zeros at least follow the frames in a reused file. They tell its stale rest
	// from a damaged frame.
	endMarkBytes = headerBytes
	// purgeInterval is the time between two purges. purgeRetryInterval replaces it if a purge finds that
	// files are being removed.
	purgeInterval      = time.Minute
	purgeRetryInterval = 100 * time.Millisecond
)

// retireSegment turns the file of an obsolete segment into a spare, or removes it if there are enough
// spares. It syncs the folder, so that a crash cannot leave a gap between the remaining segments.
// Recovery would mistake such a gap for damage. suffix follows the file's name.
func (s *Store) retireSegment(obsolete segment, suffix string) error {
	path := s.segmentPath(obsolete.first)
	// A file that this process has not read may come from another copy of the log.
	if obsolete.key == nil || !s.wantsSpare(obsolete.fileBytes) {
		return errors.Join(s.fs.Remove(path+suffix), s.fs.SyncFolder(s.logDir()))
	}
	if err := errors.Join(s.fs.Rename(path+suffix, path+spareSuffix), s.fs.SyncFolder(s.logDir())); err != nil {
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
			next.fileBytes, next.isReused = spare.fileBytes, true
			return next, file, err
		}
	}
	file, err = s.create(s.segmentPath(next.first))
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

// appendEndMark adds zeros to the buffer, which is about to be written at the given offset of a reused
// file. They fill the last page, because the operating system would first read a page that is written
// only in part.
func (s *Store) appendEndMark(offset int) {
	end := offset + len(s.buffer) + endMarkBytes
	padding := (pageBytes - end%pageBytes) % pageBytes
	s.buffer = append(s.buffer, make([]byte, endMarkBytes+padding)...)
}

// requestPurge makes the writer goroutine call purgeIfDue.
func (s *Store) requestPurge() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.purgeDue = true
	s.wake.Signal()
}

// purgeIfDue starts a purge if one was requested, and then sets the timer for the next.
func (s *Store) purgeIfDue(timer *time.Timer) error {
	s.mu.Lock()
	isDue := s.purgeDue
	s.purgeDue = false
	s.mu.Unlock()
	if !isDue {
		return nil
	}
	if !s.removeMu.TryLock() {
		timer.Reset(purgeRetryInterval)
		return nil
	}
	timer.Reset(purgeInterval)
	stale, err := s.collectStaleFiles()
	if err != nil {
		s.removeMu.Unlock()
		return err
	}
	go func() {
		defer s.removeMu.Unlock()
		if err := s.purge(stale); err != nil {
			s.fail(err)
		}
	}()
	return nil
}

// staleFiles lists the files that hold data from before a compaction.
type staleFiles struct {
	// unneeded holds the obsolete files that the last sync could not remove.
	unneeded obsoleteFiles
	spares   []segment
	// reused holds closed segments that end with the rest of an earlier one.
	reused []segment
}

// collectStaleFiles returns all files with stale data, which the writer then no longer uses. If the open
// segment is among them, the log continues in a new file.
func (s *Store) collectStaleFiles() (stale staleFiles, err error) {
	s.mu.Lock()
	stale.spares = s.spares
	s.spares = nil
	s.mu.Unlock()
	if s.openSegment().isReused {
		if err := s.startSegment(); err != nil {
			return stale, err
		}
		if err := s.sync(); err != nil {
			return stale, err
		}
	}
	stale.unneeded = s.collectObsoleteFiles()
	for i := range s.segments {
		if segment := &s.segments[i]; segment.isReused {
			segment.isReused = false
			segment.fileBytes = segment.usedBytes
			stale.reused = append(stale.reused, *segment)
		}
	}
	return stale, nil
}

// purge removes the spare and the obsolete files, and cuts off the rest of the reused ones.
func (s *Store) purge(stale staleFiles) error {
	for _, spare := range stale.spares {
		if err := s.fs.RemoveGradually(s.segmentPath(spare.first) + spareSuffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	for _, segment := range stale.reused {
		if err := s.shortenSegment(segment.first, segment.usedBytes); err != nil {
			return err
		}
	}
	return s.removeFiles(stale.unneeded)
}

// removeSpares removes the spare files among the given names. Those of an earlier process
// are not reused, because they might come from another copy of the log, with the same segment numbers.
func (s *Store) removeSpares(names []string) error {
	for _, name := range names {
		if isSegmentName(name) && strings.HasSuffix(name, spareSuffix) {
			if err := s.removeIfPresent(s.path(name)); err != nil {
				return err
			}
		}
	}
	return nil
}
