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

// This file is the one goroutine that writes. It must guarantee that the disk gets every write in
// the order requested, and that a mark is reported only after the fsync that covers it.

const (
	// segmentBytes is how large a segment grows: what is cut off the log's head is freed by
	// whole segments.
	segmentBytes = 4 << 20
	// bufferBytes is how much is gathered before it is given to the file system.
	bufferBytes = 512 << 10
	// aheadBytes is the most zeros that are written ahead of the frames. To force a write that
	// makes a file longer, the file system must force its own records, too: that takes half as
	// long again, and waits for whoever else writes, such as a snapshot.
	aheadBytes = 256 << 10
)

// segment is a file of frames, named by the sequence number of the first.
type segment struct {
	first uint64
	// end is the index after the last record for which the segment is still needed.
	end uint64
}

// write takes what is queued, batch by batch, until the store is closed or has failed.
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
	s.removing.Lock()
}

// take waits for work and returns everything queued, and whether a snapshot being written
// is now complete; nothing if writing has ended.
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

// ends reports, with the lock held, whether writing has ended.
func (s *Store) ends() bool { return s.closing || s.failure != nil }

// told reports that everything up to a mark is stable, unless the store has since failed.
func (s *Store) told(mark uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failure == nil && !s.closing {
		s.tell(mark, nil)
	}
}

// persist writes a batch and waits until it is stable.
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
	s.forced.Store(s.stable)
	if s.options.Forced != nil {
		s.options.Forced(time.Since(started))
	}
	return nil
}

// add puts a write into the segment.
func (s *Store) add(write protocols.Write) (err error) {
	if save, saves := write.(protocols.SaveSnapshot); saves {
		return s.save(save)
	}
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

// rewritten notes that the log's records from an index on are gone.
func (s *Store) rewritten(from uint64) {
	for i := range s.segments {
		s.segments[i].end = min(s.segments[i].end, from)
	}
}

// putMeta gathers the frames of the metadata.
func (s *Store) putMeta() error { return errors.Join(s.put(meta, s.meta), s.put(metaAgain, s.meta)) }

// put gathers a frame.
func (s *Store) put(k kind, payload []byte) error {
	s.sequence++
	f := frame{kind: k, sequence: s.sequence, stable: s.stable, bounds: s.bounds, payload: payload}
	s.buffer = f.append(s.buffer, s.segments[len(s.segments)-1].first)
	if len(s.buffer) < bufferBytes {
		return nil
	}
	return s.flush()
}

// flush gives what was gathered to the file system.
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

// begin starts a segment with all known state except the records; it only notes which of
// those are damaged.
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

// force returns when everything is stable. Obsolete files can then be removed.
func (s *Store) force() error {
	if err := errors.Join(s.flush(), s.segment.Sync()); err != nil {
		return err
	}
	s.stable = s.sequence
	if _, err := s.witness.WriteAt(witness{s.stable, s.bounds}.encode(), 0); err != nil {
		return err
	}
	s.sweep()
	return nil
}

// sweep removes the segments that hold nothing of the log any more, and all snapshots but the one
// that counts. The log goes on meanwhile.
func (s *Store) sweep() {
	if !s.removing.TryLock() {
		return // the next force has the rest go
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

// remove removes segments in order, each durably: a gap between them counts as damage.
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
