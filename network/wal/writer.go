package wal

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"quorumlab/protocols"
)

// This file holds the writer goroutine. It hands the writes to the disk in the order in which they
// were requested, and reports a mark only after the fsync that covers it.

const (
	// defaultSegmentBytes is the default of Options.SegmentBytes. Compaction frees space only in
	// whole segments.
	segmentBytes = 4 << 20
	// maxBufferBytes is how many bytes of frames are collected before they are written to the file.
	bufferBytes = 512 << 10
	// maxPreallocateBytes is the most zeros that are written ahead of the frames. An fsync after a
	// write that extends the file must also sync the file system's own metadata, which takes about
	// 50% longer and waits for other writers, such as a snapshot.
	aheadBytes = 256 << 10
)

// segment describes one file of the log.
type segment struct {
	// first is the sequence number of the segment's first frame, which is also part of the file's
	// name.
	first uint64
	// end is the index after the last log record that is stored in this segment and still valid.
	end uint64
}

// runWriter writes the queued Persist effects batch by batch, until the store is closed or has
// failed.
func (s *Store) write() {
	defer close(s.stopped)
	for batch, saved := s.take(); batch != nil || saved; batch, saved = s.take() {
		if err := s.persist(batch, saved); err != nil {
			s.fail(err)
		} else if batch != nil {
			s.told(batch[len(batch)-1].Mark)
		}
	}
	if s.saving != nil {
		s.await()
	}
	s.removing.Lock() // This waits for a removal in flight, and prevents further ones.
}

// nextBatch waits for work. It returns all queued Persist effects, and whether the snapshot in
// flight has ended. It returns nil and false when the store is closed or has failed.
func (s *Store) take() (batch []protocols.Persist, saved bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for len(s.queue) == 0 && !s.saved && !s.ends() {
		s.wake.Wait()
	}
	if s.ends() {
		return nil, false
	}
	batch = s.queue
	s.queue = nil
	return batch, s.saved
}

// isStopping reports whether the store is closed or has failed. The caller holds s.mu.
func (s *Store) ends() bool { return s.closing || s.failure != nil }

// reportDurable tells the node that all writes up to mark are durable, unless the store has been
// closed or has failed meanwhile.
func (s *Store) told(mark uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failure == nil && !s.closing {
		s.tell(mark, nil)
	}
}

// writeBatch writes a batch and waits until it is durable. If saved is true, it first installs the
// snapshot that has just been completed.
func (s *Store) persist(batch []protocols.Persist, saved bool) error {
	if s.options.BeforeForce != nil {
		if err := s.options.Monitor.measure(s.dir, s.options.BeforeForce); err != nil {
			return err
		}
	}
	started := time.Now()
	if s.size >= cmp.Or(s.options.SegmentBytes, segmentBytes) {
		if err := s.begin(); err != nil {
			return err
		}
	}
	if saved {
		if err := s.settle(); err != nil {
			return err
		}
	}
	for _, persist := range batch {
		for _, write := range persist.Writes {
			if err := s.add(write); err != nil {
				return err
			}
		}
	}
	if err := s.force(); err != nil {
		return err
	}
	if s.options.Forced != nil {
		s.options.Forced(time.Since(started))
	}
	return nil
}

// applyWrite carries out one write of the node. Its frames become durable with the next sync.
func (s *Store) add(write protocols.Write) (err error) {
	switch w := write.(type) {
	case protocols.SaveSnapshot:
		return s.save(w)
	case protocols.SetLabel:
		return s.setLabel(w.Label)
	}
	s.countWrite()
	s.bounds.take(write)
	switch w := write.(type) {
	case protocols.Append:
		s.segments[len(s.segments)-1].end = s.bounds.next
		if s.payload, err = s.options.Codec.AppendCanonical(s.payload[:0], w.Record); err != nil {
			return err
		}
		return s.put(record, s.payload)
	case protocols.Truncate:
		s.rewritten(w.From)
	case protocols.SetMeta:
		s.metaLost = false
		if s.meta, err = s.options.Codec.AppendCanonical(s.meta[:0], w.Meta); err != nil {
			return err
		}
		return s.putMeta()
	}
	return s.put(cut, nil)
}

// truncateSegments records that no segment holds a valid log record at index from or later.
func (s *Store) rewritten(from uint64) {
	for i := range s.segments {
		s.segments[i].end = min(s.segments[i].end, from)
	}
}

// appendMetaFrames appends the current metadata twice, so that one damaged frame cannot lose it.
func (s *Store) putMeta() error { return errors.Join(s.put(meta, s.meta), s.put(metaAgain, s.meta)) }

// appendFrame adds a frame to the buffer, and writes the buffer to the file if it is full.
func (s *Store) put(k kind, payload []byte) error {
	s.sequence++
	f := frame{kind: k, sequence: s.sequence, stable: s.stable, writes: s.writes, bounds: s.bounds, payload: payload}
	s.buffer = f.append(s.buffer, s.segments[len(s.segments)-1].first)
	if len(s.buffer) < bufferBytes {
		return nil
	}
	return s.flush()
}

// flush writes the buffered frames to the open segment, without syncing it.
func (s *Store) flush() error {
	at := s.size
	if s.size += len(s.buffer); s.size > s.length {
		s.buffer = append(s.buffer, make([]byte, min(at, aheadBytes))...)
		s.length = at + len(s.buffer)
	}
	_, err := s.segment.WriteAt(s.buffer, int64(at))
	s.buffer = s.buffer[:0]
	return err
}

// startSegment closes the open segment and starts a new one. The new segment repeats the identity,
// the metadata and the snapshot pointer, and lists the indices of the damaged records.
func (s *Store) begin(damaged ...uint64) error {
	if s.segment != nil {
		if err := s.segment.Close(); err != nil {
			return err
		}
	}
	next := segment{first: s.sequence + 1}
	var err error
	if s.segment, err = s.fs.Create(s.path(fmt.Sprintf(segmentName, next.first))); err != nil {
		return err
	}
	if err := s.fs.SyncFolder(s.logDir()); err != nil {
		return err
	}
	s.segments, s.size, s.length = append(s.segments, next), 0, 0
	err = s.put(begins, identify(s.options.Identity))
	switch {
	case s.metaLost:
		err = errors.Join(err, s.put(lostMeta, nil))
	case s.meta != nil:
		err = errors.Join(err, s.putMeta())
	}
	switch {
	case s.snapshotLost:
		err = errors.Join(err, s.put(lostSnapshot, nil))
	case s.snapshot != nil:
		err = errors.Join(err, s.put(snapshot, s.snapshot))
	}
	if len(damaged) > 0 {
		s.segments[len(s.segments)-1].end = s.bounds.next
		err = errors.Join(err, s.put(lostRecords, numbers(damaged...)))
	}
	return err
}

// sync makes all frames durable, updates the sync marker, and starts to remove obsolete files.
func (s *Store) force() error {
	if err := errors.Join(s.flush(), s.segment.Sync()); err != nil {
		return err
	}
	s.stable = s.sequence
	if _, err := s.witness.WriteAt(witness{s.stable, s.writes, s.bounds}.encode(), 0); err != nil {
		return err
	}
	s.sweep()
	return nil
}

// removeObsoleteFiles starts a goroutine that removes the segments without valid records and all
// snapshots except the current one.
func (s *Store) sweep() {
	if !s.removing.TryLock() {
		return // A removal is in flight. The next sync removes the rest.
	}
	needed := 0
	for needed < len(s.segments)-1 && s.segments[needed].end <= s.bounds.first {
		needed++
	}
	segments := s.segments[:needed:needed]
	s.segments = s.segments[needed:]
	var snapshots, kept []uint64
	for _, number := range s.snapshots {
		if bytes.HasPrefix(s.snapshot, numbers(number)) {
			kept = append(kept, number)
		} else {
			snapshots = append(snapshots, number)
		}
	}
	s.snapshots = kept
	if len(segments)+len(snapshots) == 0 {
		s.removing.Unlock()
		return
	}
	go func() {
		defer s.removing.Unlock()
		if err := s.remove(segments, snapshots); err != nil {
			s.fail(err)
		}
	}()
}

// removeFiles removes the given segments and snapshots. It syncs the folder after each segment,
// because recovery would take a gap between segments for damage.
func (s *Store) remove(segments []segment, snapshots []uint64) error {
	for _, segment := range segments {
		if err := errors.Join(s.fs.Remove(s.path(fmt.Sprintf(segmentName, segment.first))), s.fs.SyncFolder(s.logDir())); err != nil {
			return err
		}
	}
	for _, number := range snapshots {
		if err := s.fs.Free(s.path(fmt.Sprintf(snapshotName, number))); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}
