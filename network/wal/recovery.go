package wal

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"math"
	"slices"

	"quorumlab/protocols"
)

// Recovery gives the node exactly what was written, and reports which parts are no longer readable.
// It never silently returns less, and it never guesses. Bytes with a valid checksum do not count as
// damage, because another version of the program may have written them: unknown fields are ignored,
// and anything else that this version does not understand makes Recover fail.

// replayState is the node's stored data as recovery has rebuilt it so far, by replaying the entries
// (frames) of the write-ahead log.
type replayState struct {
	// sequence is the number of the last replayed frame, and writes is the total number of disk
	// writes that the node had made up to that frame.
	sequence, writes uint64
	bounds
	// log holds the encoded log records, beginning with the one at the log's first index. A damaged
	// record is nil.
	log [][]byte
	// meta is the latest encoded metadata, such as the term and vote, and snapshot is the encoded
	// pointer to the latest snapshot file. Each is nil if there is none.
	meta, snapshot []byte
	// label is the last readable label in the log.
	label numberedLabel
	// metaDamaged and snapshotDamaged are true if the latest metadata or snapshot is unreadable.
	metaDamaged, snapshotDamaged bool
	// ownerKnown is true if the files have confirmed that the log belongs to this cluster and node.
	ownerKnown bool
	// isMetaOlder and isSnapshotOlder are true if the last segment does not repeat the metadata or the
	// snapshot, because a crash cut its first write short.
	isMetaOlder, isSnapshotOlder bool
	// lastKind is the kind of the last replayed frame.
	lastKind frameKind
	// torn is true if the last segment is empty, or ends with bytes that are not a complete frame.
	torn bool
	// endUnknown is true if the sync marker is lost, and those bytes or a later snapshot show that the log
	// may have had more synced frames.
	endUnknown bool
	// hasNewDamage is true if recovery has found unreadable data that the log does not yet record
	// as damaged. The store then continues in a new segment, as it does after a torn write.
	hasNewDamage bool
	// damagedSegments holds the numbers of the log's segment files from which frames are missing
	// although they had been synced.
	damagedSegments []uint64
}

// load recovers the node's data from the folder and prepares the store for writing.
func (s *Store) load() (protocols.Disk, error) {
	if err := s.removeAbandonedFiles(); err != nil {
		return protocols.Disk{}, err
	}
	if _, err := s.loadLabel(); err != nil {
		return protocols.Disk{}, err
	}
	if err := s.checkSegmentFormat(); err != nil {
		return protocols.Disk{}, err
	}
	if err := errors.Join(s.freeSpace(), s.listFiles()); err != nil {
		return protocols.Disk{}, err
	}
	marker, markerValid, err := s.openSyncMarker()
	if err != nil {
		return protocols.Disk{}, err
	}
	state, err := s.replaySegments(marker, markerValid)
	if err != nil {
		return protocols.Disk{}, err
	}
	disk, err := s.decodeDisk(state, "")
	if err != nil {
		return disk, err
	}
	disk.Writes = state.writes
	// A damaged segment stays until the log is compacted. Once the segment is closed and the node
	// has repaired its data, the damage is not worth a warning at every start.
	for _, first := range state.damagedSegments {
		if disk.DescribeDamage() != "" || len(s.segments) == 0 || first >= s.openSegment().first {
			s.reportDamage(fmt.Sprintf(segmentName, first), "is damaged")
		}
	}
	if disk.SnapshotDamaged || state.endUnknown {
		if err := s.setSnapshotsAside(state.snapshot); err != nil {
			return disk, err
		}
	}
	s.sequence, s.syncedSequence, s.bounds = state.sequence, state.sequence, state.bounds
	s.writes = state.writes
	s.meta, s.snapshot, s.metaDamaged, s.snapshotDamaged = state.meta, state.snapshot, disk.MetaDamaged, disk.SnapshotDamaged
	if err := s.removeUnfinishedSnapshots(); err != nil {
		return disk, err
	}
	if len(s.segments) == 0 {
		s.firstKeyedSegment = 1
	}
	if disk.Label, err = s.recoverLabel(state.label); err != nil {
		return disk, err
	}
	err = s.resumeWriting(state, markerValid, disk.Damaged)
	s.removeMu.Lock() // Wait for the removal: a leftover snapshot file may have the name of the next one.
	defer s.removeMu.Unlock()
	return disk, errors.Join(err, s.currentFailure())
}

// setSnapshotsAside renames to *.damaged all snapshots but the one to which pointer refers, if there is one.
// They would otherwise be removed as obsolete, but a lost part of the log may have pointed to one of them.
func (s *Store) setSnapshotsAside(pointer []byte) error {
	var kept []uint64
	for _, snapshot := range s.snapshots {
		if bytes.HasPrefix(pointer, encodeUint64s(snapshot)) {
			kept = append(kept, snapshot)
		} else if err := s.markFileDamaged(fmt.Sprintf(snapshotName, snapshot)); err != nil {
			return err
		}
	}
	if len(kept) == len(s.snapshots) {
		return nil
	}
	s.snapshots = kept
	return s.fs.SyncFolder(s.dir)
}

// resumeWriting opens the segment for the next frames, and syncs the log. It starts a new segment unless
// the last one ends cleanly. damagedIndices lists the damaged records.
func (s *Store) resumeWriting(state *replayState, markerValid bool, damagedIndices []uint64) (err error) {
	if !markerValid && len(s.segments) > 0 && !state.endUnknown {
		// Without a marker, a crash that tears the next write would count as damage.
		if err := errors.Join(s.writeSyncMarker(), s.markerFile.Sync()); err != nil {
			return err
		}
	}
	if err := s.removeAbandonedFrames(); err != nil {
		return err
	}
	// Behind the end of a reused segment there may be frames of a write that a crash interrupted. If the
	// segment were continued, they could later be mistaken for new frames with the same numbers.
	if !state.endsCleanly() || len(s.segments) == 0 || s.openSegment().isReused || s.openSegment().key == nil {
		err = s.startSegment(damagedIndices...)
	} else {
		s.segmentFile, err = s.fs.Open(s.segmentPath(s.openSegment().first))
	}
	if err != nil {
		return err
	}
	if err := s.sync(); err != nil {
		return err
	}
	return s.markerFile.Sync() // This start or an interrupted one may have created it anew.
}

// removeAbandonedFrames cuts off the frames of torn writes. Other frames get their numbers, and if the file
// of those were lost, the abandoned ones would pass for them.
func (s *Store) removeAbandonedFrames() error {
	for i := range s.segments {
		if segment := &s.segments[i]; segment.abandonedAt > 0 {
			if err := s.shortenSegment(segment.first, segment.abandonedAt); err != nil {
				return err
			}
			segment.usedBytes, segment.fileBytes = segment.abandonedAt, segment.abandonedAt
		}
	}
	return nil
}

// endsCleanly reports whether the last segment ends with a whole write, and makes the older ones unnecessary
// except for their records.
func (r *replayState) endsCleanly() bool {
	return !r.torn && !r.endUnknown && !r.hasNewDamage && r.lastKind != kindMeta && !r.isMetaOlder && !r.isSnapshotOlder
}

// listFiles scans the store's folders, and records the segment files of the log and the snapshot
// files that it finds. It removes spare files.
func (s *Store) listFiles() error {
	names, err := s.listFolders()
	if err != nil {
		return err
	}
	s.segments = segmentsAmong(names, "")
	s.snapshots = numbersAmong(names, snapshotName)
	return errors.Join(s.listArchive(names), s.removeSpares(names))
}

// listFolders returns the names of the store's files, including those in the folder of the log.
func (s *Store) listFolders() ([]string, error) {
	names, err := s.fs.List(s.dir)
	if err != nil || s.options.LogDir == "" {
		return names, err
	}
	segments, err := s.fs.List(s.options.LogDir)
	return append(names, slices.DeleteFunc(segments, func(name string) bool { return !isSegmentName(name) })...), err
}

// segmentsAmong returns, in order, the segments whose files are among names and have the given suffix.
func segmentsAmong(names []string, suffix string) (segments []segment) {
	for _, first := range numbersAmong(names, segmentName+suffix) {
		segments = append(segments, segment{first: first})
	}
	return segments
}

// numbersAmong returns, in increasing order, the numbers for which format yields one of the names.
func numbersAmong(names []string, format string) (numbers []uint64) {
	for _, name := range names {
		var number uint64
		if n, _ := fmt.Sscanf(name, format, &number); n == 1 && name == fmt.Sprintf(format, number) {
			numbers = append(numbers, number)
		}
	}
	slices.Sort(numbers)
	return numbers
}

// openSyncMarker opens or creates the file that records how far the log was synced, and returns its
// content and whether that is valid. The file is durable before the first segment is created, so
// its absence beside existing segments is reported as damage.
func (s *Store) openSyncMarker() (marker syncMarker, intact bool, err error) {
	problem := "is damaged"
	if s.markerFile, err = s.fs.Open(s.path(syncMarkerName)); errors.Is(err, fs.ErrNotExist) {
		problem = "is missing"
		if s.markerFile, err = s.create(s.path(syncMarkerName)); err == nil {
			err = s.fs.SyncFolder(s.dir)
		}
	}
	if err != nil {
		return marker, false, err
	}
	b, err := io.ReadAll(io.NewSectionReader(s.markerFile, 0, syncMarkerBytes))
	switch marker, intact = decodeSyncMarker(b); {
	case intact || err != nil:
	case len(s.segments) > 0:
		s.reportDamage(syncMarkerName, problem)
	default:
		_, err = s.markerFile.WriteAt(marker.encode(), 0)
		// An earlier process may have created the file, and died before it synced the folder.
		return marker, true, errors.Join(err, s.markerFile.Sync(), s.fs.SyncFolder(s.dir))
	}
	return marker, intact, err
}

// reportDamage tells the callback Options.OnDamage, if there is one, that the named file is damaged
// or missing.
func (s *Store) reportDamage(name, problem string) {
	if s.options.OnDamage != nil {
		s.options.OnDamage(s.path(name), problem)
	}
}

// replaySegments replays all files of the write-ahead log and returns the node's data.
//
// marker says up to which entry the log had been synced. An unreadable entry up to that point
// counts as damage. A later one is only a write that a crash interrupted, and ends the log. If
// markerValid is false, the two cases cannot be told apart, so everything unreadable counts as damage.
// The intact frames before it are kept in either case.
func (s *Store) replaySegments(marker syncMarker, markerValid bool) (*replayState, error) {
	all, err := s.readSegments(s.segments, "")
	if err != nil {
		return nil, err
	}
	state := &replayState{}
	syncedSequence := lastSyncedSequence(all, marker, markerValid)
	hasTornEnd := false
	for i, content := range all {
		if err := s.replaySegment(state, i, content.frames, syncedSequence); err != nil {
			return nil, err
		}
		state.torn = content.torn // Only the last segment matters, because only it is appended to.
		// A segment that ends with its first frame does not yet say what the end of the previous one held.
		hasTornEnd = content.endsUnreadably() || hasTornEnd && state.lastKind == kindSegmentStart
	}
	// The label file names the owner too, so a damaged first frame does not cost the whole log.
	state.ownerKnown = state.ownerKnown || state.first != 0
	state.endUnknown = hasTornEnd && !markerValid
	if !state.endUnknown && (!markerValid || len(s.segments) == 0) {
		if state.endUnknown, err = s.hasSnapshotAfter(state.snapshot); err != nil {
			return nil, err
		}
	}
	switch {
	case !state.ownerKnown && (syncedSequence > 0 || state.endUnknown):
		return s.discardLog(syncedSequence)
	case state.endUnknown:
		// The unreadable end may have held a promise.
		state.meta, state.metaDamaged = nil, true
		state.damagedSegments = append(state.damagedSegments, s.openSegment().first)
	case state.sequence < syncedSequence: // Only the marker knows of the last frames.
		state.skipMissingFrames(&frame{sequence: syncedSequence + 1, bounds: marker.bounds}, false)
		state.sequence, state.writes = syncedSequence, marker.writes
	case !state.ownerKnown: // The log is new.
		state = &replayState{bounds: bounds{1, 1}}
		if !s.hasLabel() {
			// Counting starts at 1, so that a label that has lost its log is ahead of the new log.
			state.writes = 1
		}
	}
	if markerValid && state.ownerKnown && state.hasNewDamage && state.sequence > marker.sequence {
		// The frames of a torn write are about to be removed, and may be the only proof that damaged ones were synced.
		_, err := s.markerFile.WriteAt(syncMarker{state.sequence, state.writes, state.bounds}.encode(), 0)
		if err := errors.Join(err, s.markerFile.Sync()); err != nil {
			return nil, err
		}
	}
	return state, s.removeEmptySegments(state)
}

// hasSnapshotAfter reports whether the folder has a snapshot, even one that an interrupted start has set aside,
// that is newer than the one to which pointer refers. pointer is nil if the log names none.
func (s *Store) hasSnapshotAfter(pointer []byte) (bool, error) {
	names, err := s.fs.List(s.dir)
	current, _ := decodePointer(pointer)
	numbers := slices.Concat(numbersAmong(names, snapshotName), numbersAmong(names, snapshotName+damagedSuffix))
	return slices.ContainsFunc(numbers, func(number uint64) bool { return number > current.file }), err
}

// lastSyncedSequence returns the number of the last frame whose loss counts as damage. That is the
// marker's number, or at most that of the last frame in the segments.
func lastSyncedSequence(segments []segmentContent, marker syncMarker, markerValid bool) uint64 {
	synced, previous := marker.sequence, uint64(0)
	for _, content := range segments {
		for _, f := range content.frames {
			synced = max(synced, f.syncedSequence)
			// If synced frames are missing of which the marker knows nothing, only f can tell what they held.
			if !markerValid || f.syncedSequence > max(previous, marker.sequence) {
				synced = max(synced, f.sequence)
			}
			previous = f.sequence
		}
	}
	return synced
}

// removeEmptySegments removes the log files that begin after the last recovered frame. A crash leaves
// such a file behind if it happens right after the file was created. If the file may be damaged instead,
// it stays, because nothing else tells the next start of that damage until the log has recorded it.
func (s *Store) removeEmptySegments(state *replayState) error {
	if state.endUnknown {
		state.sequence = max(state.sequence, s.openSegment().first) // The next segment needs another name.
		return nil
	}
	for len(s.segments) > 0 && s.openSegment().first > state.sequence {
		if err := s.fs.Remove(s.segmentPath(s.openSegment().first)); err != nil {
			return err
		}
		s.segments = s.segments[:len(s.segments)-1]
	}
	return nil
}

// replaySegment applies frames, the entries of the log file s.segments[index], to the state that
// recovery is rebuilding. syncedSequence is the sequence number of the last frame that is known to
// have been durable.
func (s *Store) replaySegment(state *replayState, index int, frames []frame, syncedSequence uint64) error {
	current, intact := &s.segments[index], true
	defer func() {
		if !intact {
			state.damagedSegments = append(state.damagedSegments, current.first)
		}
	}()
	if index == 0 {
		state.sequence = current.first - 1
	}
	if state.sequence+1 == current.first && current.first <= syncedSequence && (len(frames) == 0 || frames[0].sequence != current.first) {
		state.sequence, state.hasNewDamage, intact = current.first, true, false // Only the segment's first frame is lost, which holds no data.
	}
	for i := range frames {
		f := &frames[i]
		if f.sequence <= state.sequence {
			continue
		}
		missing := f.sequence != state.sequence+1
		if missing && f.sequence-1 > syncedSequence || f.damaged && f.sequence > syncedSequence {
			state.hasNewDamage = true
			current.abandonedAt = f.offset
			return nil
		}
		if missing && f.sequence == current.first {
			s.reportDamage(fmt.Sprintf(segmentName, s.segments[index-1].first), "is damaged at its end, or the next segment is missing")
		}
		if intact = intact && (!missing || f.sequence == current.first) && !f.damaged; missing {
			state.skipMissingFrames(f, i > 0)
		}
		if f.kind == kindSegmentStart && !f.damaged {
			if err := checkSegmentStart(f.payload, s.options.Identity); err != nil {
				return err
			}
			state.ownerKnown = true
		}
		if f.next < state.next {
			s.truncateSegments(f.next)
		}
		state.applyFrame(f)
		if f.kind == kindRecord || f.kind == kindRecordsDamaged {
			current.end = f.next
		}
	}
	return nil
}

// applyFrame applies one entry of the write-ahead log to the state that recovery is rebuilding.
func (r *replayState) applyFrame(f *frame) {
	r.sequence, r.writes, r.hasNewDamage, r.lastKind = f.sequence, f.writes, r.hasNewDamage || f.damaged, f.kind
	r.resizeLog(f.bounds)
	switch f.kind {
	case kindSegmentStart:
		r.isMetaOlder = r.meta != nil || r.metaDamaged
		r.isSnapshotOlder = r.snapshot != nil || r.snapshotDamaged
	case kindMeta, kindMetaDamaged:
		r.isMetaOlder = false
	case kindSnapshot, kindSnapshotDamaged:
		r.isSnapshotOlder = false
	}
	switch f.kind {
	case kindRecord:
		r.log[len(r.log)-1] = f.payload
	case kindMeta:
		r.meta, r.metaDamaged = f.payload, f.damaged
	case kindLabel:
		if !f.damaged {
			r.label = labelIn(f)
		}
	case kindMetaCopy:
		if !f.damaged {
			r.meta, r.metaDamaged = f.payload, false
		}
	case kindSnapshot:
		r.snapshot, r.snapshotDamaged = f.payload, f.damaged
	case kindMetaDamaged:
		r.meta, r.metaDamaged = nil, true
	case kindSnapshotDamaged:
		r.snapshot, r.snapshotDamaged = nil, true
	case kindRecordsDamaged:
		for indices := f.payload; len(indices) >= 8; indices = indices[8:] {
			r.log[binary.BigEndian.Uint64(indices)-r.first] = nil
		}
	}
}

// resizeLog trims or extends the log that recovery is rebuilding, so that it covers the range of
// indices b. New positions hold nil, which marks a record as damaged until recovery reads its
// content.
func (r *replayState) resizeLog(b bounds) {
	if r.first == 0 || b.first < r.first || b.first > r.next {
		r.log, r.bounds = nil, bounds{b.first, b.first}
	}
	r.log = r.log[b.first-r.first:]
	r.log = r.log[:min(uint64(len(r.log)), b.next-b.first)]
	r.log = append(r.log, make([][]byte, b.next-b.first-uint64(len(r.log)))...)
	r.bounds = b
}

// skipMissingFrames handles a gap in the write-ahead log during recovery. It marks as damaged
// whatever the missing entries (frames) may have held. f is the first readable frame after the gap.
// isWithinSegment is true if the frame before the gap is in the same segment.
//
// Each frame records the length of the consensus log. If that length grew by one record for each
// missing frame other than a label, of which the files have a copy, the frames held just those records. Otherwise they may have held anything, so the
// node's metadata (such as its term and vote), its snapshot and the end of its log all count as
// damaged.
func (r *replayState) skipMissingFrames(f *frame, isWithinSegment bool) {
	r.hasNewDamage = true
	missing, next := f.sequence-r.sequence-1, f.next
	if missing == 1 && (r.lastKind == kindMeta || f.kind == kindMetaCopy) {
		return // Only one of the two copies of the metadata is missing.
	}
	if f.kind == kindRecord {
		next--
	}
	// The first frames of a segment, and those that compact the log, do not count as writes either.
	isAmongRecords := isWithinSegment && (r.lastKind == kindRecord || r.lastKind == kindLabel)
	if isAmongRecords && f.first == r.first && next == r.next+r.countMissingWrites(f) {
		missing = next - r.next
	}
	if r.first == 0 {
		r.resizeLog(bounds{f.first, next})
	}
	if next != r.next+missing {
		r.metaDamaged, r.snapshotDamaged, r.meta, r.snapshot = true, true, nil, nil
		r.resizeLog(bounds{r.first, max(r.first, min(r.next, next-min(next, missing)))})
	}
	r.resizeLog(bounds{r.first, max(r.first, next)})
}

// countMissingWrites returns how many of the frames that are missing before f can be writes that protocols.Disk.Writes counts.
func (r *replayState) countMissingWrites(f *frame) uint64 {
	missing := f.sequence - r.sequence - 1
	if isCounting := r.writes > 1 && f.writes >= r.writes; !isCounting {
		return missing
	}
	writes := f.writes - r.writes
	if f.kind == kindRecord {
		writes--
	}
	return min(missing, writes)
}

// discardLog gives up on a log of which no frame could be replayed. It renames
// all segment files to *.damaged, and returns a recovered state with an empty log, in which the
// metadata and the snapshot are marked as damaged. syncedSequence is the number of the last log
// frame that is known to have been durable.
func (s *Store) discardLog(syncedSequence uint64) (*replayState, error) {
	if len(s.segments) == 0 {
		s.reportDamage("log-*", "is missing")
	}
	for _, segment := range s.segments {
		s.reportDamage(fmt.Sprintf(segmentName, segment.first), "is damaged")
		if err := s.markFileDamaged(fmt.Sprintf(segmentName, segment.first)); err != nil {
			return nil, err
		}
		syncedSequence = max(syncedSequence, segment.first) // No later segment may get the same name.
	}
	s.segments = nil
	return &replayState{sequence: syncedSequence, bounds: bounds{1, 1}, metaDamaged: true, snapshotDamaged: true}, nil
}

// markFileDamaged renames a file that recovery cannot use to NAME.damaged, which keeps it for
// Salvage.
func (s *Store) markFileDamaged(name string) error {
	return s.fs.Rename(s.path(name), s.path(name+damagedSuffix))
}

// newDecodeError returns the error for stored data that has a valid checksum but cannot be decoded.
// what names the data, such as "the metadata".
func newDecodeError(what string, err error) error {
	return fmt.Errorf("%s cannot be decoded: %w\n  hint: another version of quorumlab wrote it; run that version or a newer one", what, err)
}

// decodeDisk turns the result of replaying the write-ahead log into the disk content that the node
// starts with. It decodes the records and reads the current snapshot file, whose name ends with
// snapshotSuffix.
func (s *Store) decodeDisk(state *replayState, snapshotSuffix string) (disk protocols.Disk, err error) {
	disk = protocols.Disk{First: state.first, MetaDamaged: state.metaDamaged, SnapshotDamaged: state.snapshotDamaged}
	if state.meta != nil {
		if disk.Meta, err = s.options.Codec.DecodeCompatible(state.meta); err != nil {
			return disk, newDecodeError("the metadata", err)
		}
	}
	disk.Log = make([]protocols.Record, len(state.log))
	for i, b := range state.log {
		index := state.first + uint64(i)
		if b == nil {
			disk.Damaged = append(disk.Damaged, index)
		} else if disk.Log[i], err = s.options.Codec.DecodeCompatible(b); err != nil {
			return disk, newDecodeError(fmt.Sprintf("record %d of the log", index), err)
		}
		state.log[i] = nil // A long log must not be in memory twice.
	}
	if state.snapshot == nil {
		return disk, nil
	}
	p, err := decodePointer(state.snapshot)
	if err != nil {
		return disk, newDecodeError("the pointer to the snapshot", err)
	}
	disk.Snapshot, err = s.readSnapshot(s.snapshotPath(p.file)+snapshotSuffix, &p)
	if errors.Is(err, errSnapshotDamaged) {
		s.reportDamage(fmt.Sprintf(snapshotName, p.file), "is damaged or missing")
		state.snapshot, state.hasNewDamage, disk.SnapshotDamaged, err = nil, true, true, nil
	}
	return disk, err
}

// errSnapshotDamaged means that a snapshot file is missing, or lacks the size or checksum that the
// log records for it.
var errSnapshotDamaged = errors.New("the snapshot does not match its checksum")

// readSnapshot reads and decodes a snapshot file. The file may be large, so it is read twice, piece
// by piece: first to verify its checksum, and then to decode it. If p is nil, nothing is verified.
func (s *Store) readSnapshot(path string, p *snapshotPointer) (protocols.Record, error) {
	file, err := s.fs.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, errSnapshotDamaged
	} else if err != nil {
		return nil, err
	}
	defer file.Close()
	sum := crc32.New(castagnoli)
	size, err := io.Copy(sum, io.NewSectionReader(file, 0, math.MaxInt64))
	if err != nil {
		return nil, err
	} else if p != nil && (uint64(size) != p.bytes || sum.Sum32() != p.sum) {
		return nil, errSnapshotDamaged
	}
	all, piece := io.NewSectionReader(file, 0, size), make([]byte, snapshotPieceBytes)
	value, err := s.options.Codec.DecodePieces(uint64(size), func() ([]byte, error) {
		n, err := io.ReadFull(all, piece)
		if errors.Is(err, io.ErrUnexpectedEOF) {
			err = nil // The last piece is shorter.
		}
		return piece[:n], err
	})
	if err != nil {
		return nil, newDecodeError("the snapshot", err)
	}
	return value, nil
}
