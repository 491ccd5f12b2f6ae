package wal

import (
	"errors"
	"fmt"
	"hash/crc32"
	"time"

	"quorumlab/protocols"
)

// Snapshots may be a thousand times as large as all other writes. So a separate goroutine
// writes each into its own file, one at a time, while the log goes on: the frame that
// points to the file follows once the file is complete. The log waits only for a snapshot
// that is not redundant, or when the next one comes.

const (
	// pieceBytes is how much of a snapshot is in memory at a time, forceBytes how much of it the
	// file system has to force at once: other writers to that disk wait for at most that much.
	pieceBytes = 256 << 10
	forceBytes = 1 << 20
)

// saving is a snapshot that is being written.
type saving struct {
	protocols.SaveSnapshot
	pointer pointer
	hurry   chan struct{} // closed when the log waits for it
	err     error
}

var errEnds = errors.New("the store is closed")

// save starts writing a snapshot, and finishes it unless it is redundant.
func (s *Store) save(write protocols.SaveSnapshot) error {
	if err := s.settle(); err != nil {
		return err
	}
	s.saving = &saving{SaveSnapshot: write, pointer: pointer{file: s.sequence + 1}, hurry: make(chan struct{})}
	go func(v *saving) {
		v.err = s.writeSnapshot(v)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.saved = true
		s.wake.Signal()
	}(s.saving)
	if write.Redundant {
		return nil
	}
	return s.settle()
}

// await waits until the snapshot is written, or cannot be.
func (s *Store) await() *saving {
	v := s.saving
	close(v.hurry)
	s.mu.Lock()
	defer s.mu.Unlock()
	for !s.saved {
		s.wake.Wait()
	}
	s.saving, s.saved = nil, false
	return v
}

// settle makes the snapshot being written, if any, replace the previous one and the log's
// head.
func (s *Store) settle() error {
	if s.saving == nil {
		return nil
	}
	v := s.await()
	if v.err != nil {
		return v.err
	}
	s.bounds.take(v.SaveSnapshot)
	s.snapshots = append(s.snapshots, v.pointer.file)
	s.snapshot, s.snapshotLost = v.pointer.encode(), false
	return s.put(snapshot, s.snapshot)
}

// writeSnapshot writes a snapshot into its file.
func (s *Store) writeSnapshot(v *saving) error {
	p := &v.pointer
	file, err := s.fs.Create(s.path(fmt.Sprintf(snapshotName, p.file)))
	if err != nil {
		return err
	}
	begun := time.Now()
	err = s.options.Codec.AppendPieces(v.Snapshot, pieceBytes, func(piece []byte) error {
		_, err := file.WriteAt(piece, int64(p.bytes))
		p.bytes += uint64(len(piece))
		p.sum = crc32.Update(p.sum, castagnoli, piece)
		if err != nil || p.bytes%forceBytes != 0 {
			return err
		}
		err = errors.Join(file.Sync(), s.rest(v, time.Since(begun)))
		begun = time.Now()
		return err
	})
	return errors.Join(err, file.Sync(), file.Close(), s.fs.SyncFolder(s.dir))
}

// rest yields the disk and the processor to the log for a while, unless the log is waiting.
func (s *Store) rest(v *saving, long time.Duration) error {
	select {
	case <-time.After(long):
	case <-v.hurry:
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ends() {
		return errEnds
	}
	return nil
}
