package wal

import (
	"errors"
	"fmt"
	"hash/crc32"
	"time"

	"quorumlab/protocols"
)

// A snapshot can be a thousand times as large as all other writes. A separate goroutine therefore
// writes it to a file of its own while the log continues, and a frame that points to the file is
// appended once the file is complete. The log waits for a snapshot only if the snapshot is not
// redundant, or if the next snapshot is requested.

const (
	// snapshotPieceBytes is how much of an encoded snapshot is in memory at a time.
	pieceBytes = 256 << 10
	// snapshotSyncBytes is how much of a snapshot is written between two fsyncs. The fsyncs of the log
	// wait behind at most that much data.
	forceBytes = 1 << 20
)

// snapshotJob is a snapshot that is being written to its file.
type saving struct {
	protocols.SaveSnapshot
	// pointer describes the part of the file that has been written so far.
	pointer pointer
	// logIsWaiting is closed when the writer goroutine waits for this snapshot.
	hurry chan struct{}
	err   error
}

// errStopping aborts a snapshot because the store was closed or has failed.
var errEnds = errors.New("the store is closed")

// saveSnapshot starts to write a snapshot. Unless the snapshot is redundant, it also waits for the
// file and installs it.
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

// awaitSnapshot waits until the snapshot in flight is written or has failed, and returns it.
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

// installSnapshot waits for the snapshot in flight, if there is one, and appends the frame that
// makes it the current snapshot and compacts the log.
func (s *Store) settle() error {
	if s.saving == nil {
		return nil
	}
	v := s.await()
	if v.err != nil {
		return v.err
	}
	if !v.Redundant {
		s.countWrite()
	}
	s.bounds.take(v.SaveSnapshot)
	s.snapshots = append(s.snapshots, v.pointer.file)
	s.snapshot, s.snapshotLost = v.pointer.encode(), false
	return s.put(snapshot, s.snapshot)
}

// writeSnapshot encodes a snapshot into its file and makes the file durable.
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

// throttleSnapshot pauses a snapshot for the given time, which leaves the disk and the CPU to the
// log. The pause ends early if the log is waiting for the snapshot. It returns errStopping if the
// snapshot should be abandoned.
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
