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
// redundant.
//
// A client can make the next snapshot due long before the previous one is complete. If the log waited then, the node
// would count as failed. So only the next snapshot waits, and a later one takes its place.

const (
	// snapshotPieceBytes is how much of an encoded snapshot is in memory at a time.
	snapshotPieceBytes = 256 << 10
	// snapshotSyncBytes is how much of a snapshot is written between two fsyncs. The fsyncs of the log
	// wait behind at most that much data.
	snapshotSyncBytes = 1 << 20
	// awaitedSyncBytes takes its place while the log or the next snapshot waits for this one. That wait
	// must depend on the disk's bandwidth, not on its latency.
	awaitedSyncBytes = 64 << 20
)

// snapshotJob is a snapshot that is being written to its file.
type snapshotJob struct {
	protocols.SaveSnapshot
	// pointer holds the number of the snapshot's file, and the size and checksum of what has been
	// written so far.
	pointer snapshotPointer
	// awaited is closed when the log or the next snapshot begins to wait for this one, which is then
	// written without pauses.
	awaited chan struct{}
	err     error
}

// hurry ends the pauses of the snapshot. Only the writer of the log calls it.
func (j *snapshotJob) hurry() {
	if !j.isAwaited() {
		close(j.awaited)
	}
}

// isAwaited reports whether hurry has been called.
func (j *snapshotJob) isAwaited() bool {
	select {
	case <-j.awaited:
		return true
	default:
		return false
	}
}

// errStopping aborts a snapshot because the store was closed or has failed.
var errStopping = errors.New("the store is closed")

// snapshotPath returns the path of the snapshot file with the given number.
func (s *Store) snapshotPath(number uint64) string { return s.path(fmt.Sprintf(snapshotName, number)) }

// saveSnapshot starts to write a snapshot in the background. If the snapshot only serves to compact
// the log, saveSnapshot returns at once. Otherwise it waits for the file and makes it the current
// snapshot.
func (s *Store) saveSnapshot(write protocols.SaveSnapshot) error {
	if s.nextSnapshot != nil {
		write.Before = max(write.Before, s.nextSnapshot.Before)
		s.nextSnapshot = nil
	}
	if write.Redundant && s.snapshotJob != nil {
		s.nextSnapshot = &write
		s.snapshotJob.hurry()
		return nil
	}
	if err := s.installSnapshot(); err != nil {
		return err
	}
	s.snapshotJob = &snapshotJob{SaveSnapshot: write, pointer: snapshotPointer{file: s.sequence + 1}, awaited: make(chan struct{})}
	go func(v *snapshotJob) {
		started := time.Now()
		if v.err = s.writeSnapshot(v); v.err == nil && s.options.OnSnapshot != nil {
			s.options.OnSnapshot(time.Since(started))
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		s.snapshotDone = true
		s.wake.Signal()
	}(s.snapshotJob)
	if write.Redundant {
		return nil
	}
	return s.installSnapshot()
}

// awaitSnapshot waits until the background write of a snapshot has finished or failed, and returns
// the record of that job.
func (s *Store) awaitSnapshot() *snapshotJob {
	v := s.snapshotJob
	v.hurry()
	s.mu.Lock()
	defer s.mu.Unlock()
	for !s.snapshotDone {
		s.wake.Wait()
	}
	s.snapshotJob, s.snapshotDone = nil, false
	return v
}

// installSnapshot waits until the snapshot that is being written in the background, if any, is on
// disk. It then appends an entry to the write-ahead log that makes it the current snapshot and
// discards the log records that it replaces.
func (s *Store) installSnapshot() error {
	if s.snapshotJob == nil {
		return nil
	}
	v := s.awaitSnapshot()
	if v.err != nil {
		return v.err
	} else if err := s.claimFiles(); err != nil { // A linked copy of the segment may lack the snapshot.
		return err
	}
	if !v.Redundant {
		s.countWrite()
	}
	s.bounds.apply(v.SaveSnapshot)
	s.snapshots = append(s.snapshots, v.pointer.file)
	s.snapshot, s.snapshotDamaged = v.pointer.encode(), false
	return s.appendFrame(kindSnapshot, s.snapshot)
}

// writeSnapshot encodes a snapshot into its file and makes the file durable.
func (s *Store) writeSnapshot(job *snapshotJob) error {
	p := &job.pointer
	file, err := s.create(s.snapshotPath(p.file))
	if err != nil {
		return err
	}
	start := time.Now()
	err = s.options.Codec.AppendPieces(job.Snapshot, snapshotPieceBytes, func(piece []byte) error {
		if err := s.retryIfFull(file.Claim); err != nil {
			return err
		}
		err := s.writeAt(file, piece, int64(p.bytes))
		p.bytes += uint64(len(piece))
		p.sum = crc32.Update(p.sum, castagnoli, piece)
		if err != nil || p.bytes%snapshotSyncBytes != 0 {
			return err
		}
		if !job.isAwaited() || p.bytes%awaitedSyncBytes == 0 {
			err = file.Sync()
		}
		err = errors.Join(err, s.throttleSnapshot(job, time.Since(start)))
		start = time.Now()
		return err
	})
	if err = errors.Join(err, s.syncNewFile(file, s.dir), file.Claim(), file.Close()); IsDiskFull(err) {
		s.fs.Remove(s.snapshotPath(p.file)) // The next start needs the room, and cannot see that a quota is used up.
	}
	return err
}

// throttleSnapshot sleeps for pause between two pieces of a snapshot that is being written in the
// background, so that the snapshot does not slow down the write-ahead log. It returns early if the
// snapshot is awaited. It returns errStopping if the store is closed or has
// failed.
func (s *Store) throttleSnapshot(job *snapshotJob, pause time.Duration) error {
	select {
	case <-time.After(pause):
	case <-job.awaited:
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isStopping() {
		return errStopping
	}
	return nil
}
