package wal

import (
	"bytes"
	"errors"
	"io/fs"
	"runtime"
	"time"

	"quorumlab/protocols"
)

// This file holds the writer goroutine. It hands the writes to the disk in the order in which they
// were requested, and reports a mark only after the fsync that covers it.

const (
	// defaultSegmentBytes is the default size at which the log continues in a new segment file.
	// Compaction frees space only in whole segments.
	defaultSegmentBytes = 4 << 20
	// maxBufferBytes is how many bytes of frames are collected before they are written to the file.
	maxBufferBytes = 512 << 10
	// maxPreallocateBytes limits how many zero bytes are written past the end of the log's data, so
	// that most appends do not extend the file. An fsync after a write that extends the file must
	// also sync the file system's own metadata, which takes about 50% longer and waits for other
	// writers, such as a snapshot.
	maxPreallocateBytes = 256 << 10
	// maxSmallWriteBytes is the size of the largest write that is followed by such zeros. Larger
	// writes would use them up at once, so the zeros would only add to what the disk has to write.
	maxSmallWriteBytes = maxPreallocateBytes / 4
)

// openSegment returns the last segment, to which frames are appended.
func (s *Store) openSegment() *segment { return &s.segments[len(s.segments)-1] }

// runWriter writes the queued requests to disk, with one fsync for each batch, until the store is
// closed or has failed.
func (s *Store) runWriter() {
	defer close(s.stopped)
	purgeTimer := time.AfterFunc(purgeInterval, s.requestPurge)
	defer purgeTimer.Stop()
	lookupTimer := time.AfterFunc(lookupInterval, s.requestLookup)
	defer lookupTimer.Stop()
	for s.awaitWork() {
		if err := s.lookUpIfDue(lookupTimer); err != nil {
			s.fail(err)
			break
		}
		if err := s.purgeIfDue(purgeTimer); err != nil {
			s.fail(err)
		}
		batch, snapshotDone := s.nextBatch()
		if batch == nil && !snapshotDone {
			continue
		}
		runtime.Gosched() // The proposals go out first, so that the followers sync while the leader does.
		if err := s.writeBatch(batch, snapshotDone); err != nil {
			s.fail(err)
		} else if batch != nil {
			s.reportDurable(batch[len(batch)-1].Mark)
		}
	}
	if s.snapshotJob != nil {
		s.awaitSnapshot()
	}
	s.labelCopies.Wait()
	s.removeMu.Lock() // This waits for a removal in flight, and prevents further ones.
	s.recordLoss()
}

// awaitWork waits until the writer has something to do. It returns false when the store is closed or has failed.
func (s *Store) awaitWork() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for len(s.queue) == 0 && !s.snapshotDone && !s.purgeDue && !s.lookupDue && !s.isStopping() {
		s.wake.Wait()
	}
	return !s.isStopping()
}

// nextBatch returns all queued write requests, and whether the snapshot that was
// being written in the background has ended. It returns nil and false when the store is closed or
// has failed.
func (s *Store) nextBatch() (batch []protocols.Persist, snapshotDone bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isStopping() {
		return nil, false
	}
	batch = s.queue
	s.queue = nil
	return batch, s.snapshotDone
}

// isStopping reports whether the store is closed or has failed. The caller holds s.mu.
func (s *Store) isStopping() bool { return s.closing || s.failure != nil }

// reportDurable tells the node that its write requests up to the sequence number mark are durable,
// unless the store has been closed or has failed meanwhile.
func (s *Store) reportDurable(mark uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failure == nil && !s.closing {
		s.report(mark, nil)
	}
}

// writeBatch applies a batch of the node's disk writes to the write-ahead log, and fsyncs it. If
// snapshotDone is true, a snapshot has just been written in the background, and writeBatch first
// makes it the current snapshot, and starts the next if one waits.
func (s *Store) writeBatch(batch []protocols.Persist, snapshotDone bool) error {
	if s.options.BeforeSync != nil {
		if err := s.options.Monitor.measure(s.dir, s.options.BeforeSync); err != nil {
			return err
		}
	}
	started := time.Now()
	if s.openSegment().usedBytes-preambleBytes >= s.options.SegmentBytes {
		s.hasGrown = s.options.Retention.IsDiskShort != nil
		if err := s.startSegment(); err != nil {
			return err
		}
	}
	if snapshotDone {
		if err := s.installSnapshot(); err != nil {
			return err
		}
	}
	if snapshotDone && s.nextSnapshot != nil {
		if err := s.saveSnapshot(*s.nextSnapshot); err != nil {
			return err
		}
	}
	for _, persist := range batch {
		for _, write := range persist.Writes {
			if err := s.applyWrite(write); err != nil {
				return err
			}
		}
	}
	if err := s.sync(); err != nil {
		return err
	}
	if s.options.OnSync != nil {
		s.options.OnSync(time.Since(started))
	}
	return nil
}

// applyWrite adds one write of the node, such as appended log records or a new term and vote, to
// the store. The write becomes durable with the next fsync.
func (s *Store) applyWrite(write protocols.Write) (err error) {
	switch w := write.(type) {
	case protocols.SaveSnapshot:
		return s.saveSnapshot(w)
	case protocols.SetLabel:
		return s.appendLabel(w.Label)
	}
	s.countWrite()
	s.bounds.apply(write)
	switch w := write.(type) {
	case protocols.Append:
		s.openSegment().end = s.bounds.next
		start := s.beginFrame()
		if s.buffer, err = s.options.Codec.AppendCanonical(s.buffer, w.Record); err != nil {
			return err
		}
		return s.endFrame(kindRecord, start)
	case protocols.Truncate:
		s.truncateSegments(w.From)
	case protocols.SetMeta:
		s.metaDamaged = false
		if s.meta, err = s.options.Codec.AppendCanonical(s.meta[:0], w.Meta); err != nil {
			return err
		}
		return s.appendMetaFrames()
	}
	return s.appendFrame(kindTruncate, nil)
}

// truncateSegments updates the in-memory list of segment files after the log was truncated at
// fromIndex. A segment file can be deleted only when it holds no live record, and the records from
// fromIndex on no longer count as live.
func (s *Store) truncateSegments(fromIndex uint64) {
	for i := range s.segments {
		s.segments[i].end = min(s.segments[i].end, fromIndex)
	}
}

// appendMetaFrames appends two copies of the node's metadata, such as its term and vote, to the
// write-ahead log, so that damage to one cannot lose it.
func (s *Store) appendMetaFrames() error {
	return errors.Join(s.appendFrame(kindMeta, s.meta), s.appendFrame(kindMetaCopy, s.meta))
}

// appendFrame adds a frame to the buffer, and writes the buffer to the file if it is full.
func (s *Store) appendFrame(k frameKind, payload []byte) error {
	start := s.beginFrame()
	s.buffer = append(s.buffer, payload...)
	return s.endFrame(k, start)
}

// beginFrame adds room for a frame's header to the buffer, and returns its offset. The caller appends
// the payload, so that a large record is encoded in its place and need not be copied.
func (s *Store) beginFrame() (start int) {
	s.buffer = append(s.buffer, make([]byte, headerBytes)...)
	return len(s.buffer) - headerBytes
}

// endFrame completes the frame at offset start, and writes the buffer to the file if it is full.
func (s *Store) endFrame(k frameKind, start int) error {
	s.sequence++
	f := frame{kind: k, sequence: s.sequence, syncedSequence: s.syncedSequence, writes: s.writes, bounds: s.bounds, payload: s.buffer[start+headerBytes:]}
	f.putHeader(s.buffer[start:], s.openSegment().key)
	if len(s.buffer) < maxBufferBytes {
		return nil
	}
	return s.flush()
}

// flush writes the buffered frames to the open segment, without syncing it.
func (s *Store) flush() error {
	if err := s.claimFilesAfter(busyLookupInterval); err != nil {
		return err
	}
	open := s.openSegment()
	at := open.usedBytes
	open.usedBytes += len(s.buffer)
	switch {
	case open.isReused:
		s.appendEndMark(at)
	case open.usedBytes > open.fileBytes && len(s.buffer) <= maxSmallWriteBytes:
		s.buffer = append(s.buffer, make([]byte, min(at, maxPreallocateBytes))...)
	}
	open.fileBytes = max(open.fileBytes, at+len(s.buffer))
	err := s.writeAt(s.segmentFile, s.buffer, int64(at))
	s.buffer = s.buffer[:0]
	return err
}

// startSegment closes the open file of the write-ahead log and starts a new one. The new file
// repeats which cluster and node own the log, the node's metadata (such as its term and vote), and
// the reference to its snapshot. It also lists damagedIndices, the indices of damaged log records.
func (s *Store) startSegment(damagedIndices ...uint64) error {
	if s.segmentFile != nil {
		// The new segment would be in its place even in a folder that lacks the others.
		if err := s.claimFiles(); err != nil {
			return err
		}
		if err := s.segmentFile.Close(); err != nil {
			return err
		}
	}
	next, file, err := s.openNewSegment()
	if s.segmentFile = file; err != nil {
		return err
	}
	s.isSegmentNew = true
	if next.key, err = drawKey(); err != nil {
		return err
	}
	s.segments = append(s.segments, next)
	s.buffer = keyRecord{next.first, next.key.secret, next.isReused}.appendPreamble(s.buffer)
	err = s.appendFrame(kindSegmentStart, encodeIdentity(s.options.Identity))
	switch {
	case s.metaDamaged:
		err = errors.Join(err, s.appendFrame(kindMetaDamaged, nil))
	case s.meta != nil:
		err = errors.Join(err, s.appendMetaFrames())
	}
	switch {
	case s.snapshotDamaged:
		err = errors.Join(err, s.appendFrame(kindSnapshotDamaged, nil))
	case s.snapshot != nil:
		err = errors.Join(err, s.appendFrame(kindSnapshot, s.snapshot))
	}
	if len(damagedIndices) > 0 {
		s.openSegment().end = s.bounds.next
		err = errors.Join(err, s.appendFrame(kindRecordsDamaged, encodeUint64s(damagedIndices...)))
	}
	return err
}

// sync fsyncs everything that has been appended to the write-ahead log. It then updates the file
// that records how far the log is synced, and starts to copy the label and to remove obsolete files.
// It takes the time of one fsync, as in a simulation.
func (s *Store) sync() error {
	err := s.flush()
	if s.isSegmentNew {
		err = errors.Join(err, s.syncNewFile(s.segmentFile, s.logDir()))
	} else {
		err = errors.Join(err, s.segmentFile.Sync())
	}
	if err != nil {
		return err
	}
	interval := busyLookupInterval
	if s.options.IsOnlyCopy { // No other node would have this batch.
		interval = 0
	}
	if err := s.claimFilesAfter(interval); err != nil {
		return err
	}
	s.syncedSequence, s.syncedWrites, s.isSegmentNew = s.sequence, s.writes, false
	if err := s.writeSyncMarker(); err != nil {
		return err
	}
	s.startLabelCopy()
	s.removeObsoleteFiles()
	return nil
}

// syncNewFile makes a file and its entry in a folder durable, both at the same time.
func (s *Store) syncNewFile(file File, folder string) error {
	folderErr := make(chan error)
	go func() { folderErr <- s.fs.SyncFolder(folder) }()
	return errors.Join(file.Sync(), <-folderErr)
}

// writeSyncMarker records that the log is durable up to its last frame. It does not sync that record.
func (s *Store) writeSyncMarker() error {
	return s.writeAt(s.markerFile, syncMarker{s.syncedSequence, s.writes, s.bounds}.encode(), 0)
}

// removeObsoleteFiles starts a goroutine that removes the log files (segments) whose records are no
// longer needed, and all snapshot files except the current one.
func (s *Store) removeObsoleteFiles() {
	if !s.removeMu.TryLock() {
		return // A removal is in flight. The next sync removes the rest.
	}
	obsolete := s.collectObsoleteFiles()
	if len(obsolete.segments)+len(obsolete.snapshots) == 0 && !obsolete.hasNewSnapshot && !s.hasGrown {
		s.removeMu.Unlock()
		return
	}
	s.hasGrown = false
	go func() {
		defer s.removeMu.Unlock()
		if err := s.removeFiles(obsolete); err != nil {
			s.fail(err)
		}
	}()
}

// obsoleteFiles lists segments, the oldest first, and the numbers of snapshots.
type obsoleteFiles struct {
	segments  []segment
	snapshots []uint64
	// hasNewSnapshot is true if the marker has not been synced since the current snapshot was installed.
	hasNewSnapshot bool
}

// collectObsoleteFiles takes the files that are no longer needed off the store's lists, and returns them.
// All frames must be durable.
func (s *Store) collectObsoleteFiles() (obsolete obsoleteFiles) {
	needed := 0
	for needed < len(s.segments)-1 && s.segments[needed].end <= s.bounds.first {
		needed++
	}
	obsolete.segments = s.segments[:needed:needed]
	s.segments = s.segments[needed:]
	var kept []uint64
	for _, snapshot := range s.snapshots {
		if bytes.HasPrefix(s.snapshot, encodeUint64s(snapshot)) {
			kept = append(kept, snapshot)
		} else {
			obsolete.snapshots = append(obsolete.snapshots, snapshot)
		}
	}
	s.snapshots = kept
	obsolete.hasNewSnapshot = !bytes.Equal(s.snapshot, s.markedSnapshot)
	s.markedSnapshot = s.snapshot
	return obsolete
}

// removeFiles moves obsolete files to the archive if there is one, and discards those that are not retained.
func (s *Store) removeFiles(obsolete obsoleteFiles) error {
	// After a power failure, an older marker would let a log that has lost the pointer pass for whole,
	// and the snapshot for an unfinished one.
	if obsolete.hasNewSnapshot {
		if err := s.markerFile.Sync(); err != nil {
			return err
		}
	}
	if err := s.copyLabel(); err != nil { // One of the segments may hold it.
		return err
	}
	if s.options.Retention.Snapshots == 0 {
		return s.discardFiles(obsolete, "")
	}
	if err := s.archiveFiles(obsolete); err != nil {
		return err
	}
	return errors.Join(s.discardFiles(s.collectExpiredFiles(time.Now()), archivedSuffix), s.freeSpace())
}

// discardFiles retires the given segments, and removes the given snapshots. suffix follows the name of each file.
func (s *Store) discardFiles(obsolete obsoleteFiles, suffix string) error {
	for _, segment := range obsolete.segments {
		if err := s.retireSegment(segment, suffix); err != nil && (suffix == "" || !errors.Is(err, fs.ErrNotExist)) {
			return err
		}
	}
	remove := s.fs.RemoveGradually
	if len(obsolete.snapshots) > 1 { // They may be written faster than that removes them, and would fill the disk.
		remove = s.fs.Remove
	}
	for _, snapshot := range obsolete.snapshots {
		if err := remove(s.snapshotPath(snapshot) + suffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}
