package wal

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// An open file can be written and synced after it has been deleted, but no restart would find those writes. So the
// store looks its files up by their names before it writes to them, and regularly while it is idle.

const (
	// busyLookupInterval is the least time between two such lookups. One for each write would cost a tenth of the throughput.
	// A deletion or a link thus counts as if it had been made up to this much later.
	busyLookupInterval = 5 * time.Millisecond
	// lookupInterval is the time between two such lookups of an idle store.
	lookupInterval = 5 * time.Second
	// lossDelay passes before a loss is recorded. A new file would make the rm -r that caused the loss fail.
	lossDelay = 250 * time.Millisecond
	// lossSuffix ends the name of the file that records the loss of a folder.
	lossSuffix = ".lost"
)

// ErrVanished means that a store's folder or its open segment was deleted, moved, replaced or unmounted while it was open.
var ErrVanished = errors.New("was deleted, moved, replaced or unmounted while the node was running")

// claimFiles returns an error unless a restart would find the open segment, and the folder to which it belongs. It claims
// the marker at the same time, so that the two agree in a copy made by `cp -al`.
func (s *Store) claimFiles() error {
	return s.retryIfFull(func() error { return cmp.Or(s.segmentFile.Claim(), s.markerFile.Claim()) })
}

// claimFilesAfter calls claimFiles, unless it has done so within the given time.
func (s *Store) claimFilesAfter(interval time.Duration) error {
	if time.Since(s.claimedAt) < interval {
		return nil
	}
	s.claimedAt = time.Now()
	return s.claimFiles()
}

// requestLookup makes the writer goroutine call lookUpIfDue.
func (s *Store) requestLookup() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lookupDue = true
	s.wake.Signal()
}

// lookUpIfDue calls claimFiles if that was requested, and then sets the timer for the next time.
func (s *Store) lookUpIfDue(timer *time.Timer) error {
	s.mu.Lock()
	isDue := s.lookupDue
	s.lookupDue = false
	s.mu.Unlock()
	if !isDue {
		return nil
	}
	timer.Reset(lookupInterval)
	return s.claimFiles()
}

// lossPaths returns the places for the record of a loss. The first is beside the folder, which must not be created
// again if it is to be moved back. The second serves if the folder above is read-only. The others serve if that is gone
// too. They are ever higher up, and have the rest of the path in their names, since other nodes may share those folders.
func (s *Store) lossPaths() []string {
	dir := absolutePath(s.dir)
	paths, name := []string{dir + lossSuffix, s.path("data" + lossSuffix)}, filepath.Base(dir)+lossSuffix
	for dir = filepath.Dir(dir); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		name = filepath.Base(dir) + "-" + name
		paths = append(paths, filepath.Join(filepath.Dir(dir), name))
	}
	return paths
}

// recordLoss leaves the number of durable writes where the next start looks for it, if the only copy of the data has
// vanished. A service manager would otherwise restart the node at once, and it would serve as a new cluster.
func (s *Store) recordLoss() {
	if !s.options.IsOnlyCopy || s.syncedWrites == 0 || !errors.Is(s.markerFile.Claim(), ErrVanished) {
		return
	}
	time.Sleep(lossDelay)
	if lock, err := s.fs.Lock(filepath.Join(s.dir, lockName)); err == nil {
		defer lock.Close()
	} else if errors.Is(err, syscall.EAGAIN) { // Somebody has begun anew.
		return
	}
	for _, path := range s.lossPaths() {
		err := WriteFileAtomically(s.fs, path, func(w io.Writer) error {
			_, err := fmt.Fprintln(w, s.syncedWrites)
			return err
		})
		if err == nil {
			return
		}
	}
}

// checkLoss returns an error if a loss is recorded that a folder with the given number of writes does not make good.
// Otherwise it removes the record.
func (s *Store) checkLoss(writes uint64) error {
	if !s.options.IsOnlyCopy {
		return nil
	}
	for _, path := range s.lossPaths() {
		text, err := s.inFolder(filepath.Dir(path)).readFile(filepath.Base(path))
		if err != nil {
			continue
		}
		if lost, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 64); err != nil || writes < lost {
			return fmt.Errorf("the folder %w, and no other node has its data\n  hint: mount its disk, or put it back. "+
				"To go on without that data, or with an older copy, delete %s; then restore a backup", ErrVanished, path)
		}
		if err := s.fs.Remove(path); err != nil {
			return err
		}
	}
	return nil
}

// checkLossOfLog is checkLoss for a folder that has no log, and in which nothing must be created. It accepts any other.
func (s *Store) checkLossOfLog() error {
	if !s.options.IsOnlyCopy {
		return nil
	}
	if names, _ := s.fs.List(s.dir); slices.Contains(names, syncMarkerName) || slices.ContainsFunc(names, isSegmentName) {
		return nil
	}
	return s.checkLoss(0)
}
