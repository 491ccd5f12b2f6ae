package wal

import (
	"bytes"
	"cmp"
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

// replayState is the content of a store after some of its frames have been replayed.
type image struct {
	// sequence and writes are those of the last replayed frame.
	sequence, writes uint64
	bounds
	// log holds the canonical bytes of the records from index first on. A damaged record is nil.
	log [][]byte
	// meta and snapshot are the payloads of the latest frames of these kinds, or nil.
	meta, snapshot []byte
	// metaDamaged and snapshotDamaged are true if the latest metadata or snapshot is unreadable.
	metaLost, snapshotLost bool
	// ownerKnown is true if a segment or the label file has confirmed whose log this is.
	identified bool
	// lastKind is the kind of the last replayed frame.
	last kind
	// torn is true if the last segment is empty or holds bytes that are not complete frames.
	torn bool
	// hasNewDamage is true if something is unreadable that no frame lists as damaged yet. After this or
	// torn, the store continues in a new segment.
	rotten bool
	// damagedSegments holds the numbers of the segments that lack synced frames.
	damaged []uint64
}

// load reads the folder and prepares it for writing. It starts a new segment unless the last one
// ends cleanly.
func (s *Store) load() (protocols.Disk, error) {
	label, err := s.loadLabel()
	if err != nil {
		return protocols.Disk{}, err
	}
	if err := s.list(); err != nil {
		return protocols.Disk{}, err
	}
	said, witnessed, err := s.openWitness()
	if err != nil {
		return protocols.Disk{}, err
	}
	found, err := s.read(said, witnessed)
	if err != nil {
		return protocols.Disk{}, err
	}
	disk, err := s.decode(found)
	if err != nil {
		return disk, err
	}
	disk.Label, disk.Writes = label, found.writes
	// A damaged segment stays until the log is compacted. Once the segment is closed and the node
	// has repaired its data, the damage is not worth a warning at every start.
	for _, first := range found.damaged {
		if disk.DescribeDamage() != "" || len(s.segments) == 0 || first >= s.segments[len(s.segments)-1].first {
			s.damaged(fmt.Sprintf(segmentName, first), "is damaged")
		}
	}
	if disk.SnapshotDamaged {
		for _, number := range s.snapshots {
			if err := s.putAside(fmt.Sprintf(snapshotName, number)); err != nil {
				return disk, err
			}
		}
		s.snapshots = nil
	}
	s.sequence, s.stable, s.bounds = found.sequence, found.sequence, found.bounds
	s.writes = found.writes
	s.meta, s.snapshot, s.metaLost, s.snapshotLost = found.meta, found.snapshot, disk.MetaDamaged, disk.SnapshotDamaged
	if found.torn || found.rotten || found.last == meta || len(s.segments) == 0 {
		err = s.begin(disk.Damaged...)
	} else {
		s.segment, err = s.fs.Open(s.path(fmt.Sprintf(segmentName, s.segments[len(s.segments)-1].first)))
	}
	if err == nil {
		err = s.force()
	}
	s.removing.Lock() // Wait for the removal: a leftover snapshot file may have the name of the next one.
	defer s.removing.Unlock()
	return disk, errors.Join(err, s.failed())
}

// listFiles fills s.segments and s.snapshots with the files that are in the folders.
func (s *Store) list() error {
	names, err := s.fs.List(s.dir)
	if err == nil && s.options.LogDir != "" {
		var segments []string
		segments, err = s.fs.List(s.options.LogDir)
		names = append(names, slices.DeleteFunc(segments, func(name string) bool { return !isSegmentName(name) })...)
	}
	if err != nil {
		return err
	}
	for _, name := range names {
		var number uint64
		if n, _ := fmt.Sscanf(name, segmentName, &number); n == 1 && name == fmt.Sprintf(segmentName, number) {
			s.segments = append(s.segments, segment{first: number})
		}
		if n, _ := fmt.Sscanf(name, snapshotName, &number); n == 1 && name == fmt.Sprintf(snapshotName, number) {
			s.snapshots = append(s.snapshots, number)
		}
	}
	slices.SortFunc(s.segments, func(a, b segment) int { return cmp.Compare(a.first, b.first) })
	return nil
}

// openSyncMarker opens or creates the sync marker's file, and returns its content and whether that
// is valid. The file is durable before the first segment is created, so segments without a marker
// are reported as damage.
func (s *Store) openWitness() (said witness, whole bool, err error) {
	what := "is damaged"
	if s.witness, err = s.fs.Open(s.path(witnessName)); errors.Is(err, fs.ErrNotExist) {
		what = "is missing"
		if s.witness, err = s.fs.Create(s.path(witnessName)); err == nil {
			err = s.fs.SyncFolder(s.dir)
		}
	}
	if err != nil {
		return said, false, err
	}
	b, err := io.ReadAll(io.NewSectionReader(s.witness, 0, witnessBytes))
	switch said, whole = decodeWitness(b); {
	case whole || err != nil:
	case len(s.segments) > 0:
		s.damaged(witnessName, what)
	default:
		_, err = s.witness.WriteAt(said.encode(), 0)
		// An earlier process may have created the file, and died before it synced the folder.
		return said, true, errors.Join(err, s.witness.Sync(), s.fs.SyncFolder(s.dir))
	}
	return said, whole, err
}

// reportDamage passes a file that differs from what was written to Options.OnDamage.
func (s *Store) damaged(name, what string) {
	if s.options.Damaged != nil {
		s.options.Damaged(s.path(name), what)
	}
}

// readFrames returns all frames of a segment, skipping any other bytes between them. torn is true
// if there are such bytes before the final zeros, or if there is no frame.
func (s *Store) frames(segment uint64) (all []frame, torn bool, err error) {
	file, err := s.fs.Open(s.path(fmt.Sprintf(segmentName, segment)))
	if err != nil {
		return nil, false, err
	}
	b, err := io.ReadAll(io.NewSectionReader(file, 0, math.MaxInt64))
	// The writes of a killed process may be only in the page cache. They must be durable before the
	// node is told that it has them.
	if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
		return nil, false, err
	}
	s.size, s.length = 0, len(b)
	for written := len(bytes.TrimRight(b, "\x00")); s.size < written; {
		f, size := parse(b[s.size:], segment)
		if size == 0 {
			torn = true
			s.size++
			continue
		}
		all = append(all, f)
		s.size += size
	}
	return all, torn || len(all) == 0, nil
}

// replaySegments returns the state that all segments add up to. A synced frame that is missing
// counts as damage. Of the unsynced frames, those before the first torn one are kept. Without a
// valid sync marker a torn end cannot be told from damage, so the whole disk then counts as
// damaged.
func (s *Store) read(said witness, witnessed bool) (*image, error) {
	found, stable, last := &image{}, said.sequence, uint64(0)
	all := make([][]frame, len(s.segments))
	for i, segment := range s.segments {
		var torn bool
		var err error
		if all[i], torn, err = s.frames(segment.first); err != nil {
			return nil, err
		}
		found.torn = torn // Only the last segment matters, because only it is appended to.
		for _, f := range all[i] {
			stable, last = max(stable, f.stable), f.sequence
		}
	}
	for i, frames := range all {
		if err := s.fold(found, i, frames, stable); err != nil {
			return nil, err
		}
	}
	// The label file names the owner too, so a damaged first frame does not cost the whole log.
	found.identified = found.identified || found.first != 0
	switch {
	case !witnessed && (found.torn || found.sequence < last):
		return s.lost(max(stable, found.sequence))
	case found.sequence < stable && found.identified && said.sequence == stable:
		found.skip(&frame{sequence: stable + 1, bounds: said.bounds})
		found.sequence, found.writes = stable, said.writes
	case found.sequence < stable || !found.identified && stable > 0:
		return s.lost(stable)
	case !found.identified: // The log is new.
		found = &image{bounds: bounds{1, 1}}
		if !s.hasLabel {
			// Counting starts at 1, so that a label that has lost its log is ahead of the new log.
			found.writes = 1
		}
	}
	return found, s.drop(found.sequence)
}

// removeEmptySegments removes the segments that begin after the given frame. A crash leaves such a
// segment if it happens right after the segment was created.
func (s *Store) drop(after uint64) error {
	for len(s.segments) > 0 && s.segments[len(s.segments)-1].first > after {
		last := s.segments[len(s.segments)-1].first
		if err := s.fs.Remove(s.path(fmt.Sprintf(segmentName, last))); err != nil {
			return err
		}
		s.segments = s.segments[:len(s.segments)-1]
	}
	return nil
}

// replaySegment applies the frames of the segment s.segments[index] to state. syncedSequence is the
// number of the last frame that is known to have been durable.
func (s *Store) fold(found *image, number int, frames []frame, stable uint64) error {
	current, end, whole := &s.segments[number], uint64(math.MaxUint64), true
	defer func() {
		if !whole {
			found.damaged = append(found.damaged, current.first)
		}
	}()
	if number+1 < len(s.segments) {
		end = s.segments[number+1].first // Frames from this number on are leftovers of a crash.
	}
	if number == 0 {
		found.sequence = current.first - 1
	}
	if found.sequence+1 == current.first && current.first <= stable && (len(frames) == 0 || frames[0].sequence != current.first) {
		found.sequence, found.rotten, whole = current.first, true, false // Only the segment's first frame is lost, which holds no data.
	}
	for i := range frames {
		f := &frames[i]
		if f.sequence <= found.sequence || f.sequence >= end {
			continue
		}
		missing := f.sequence != found.sequence+1
		if missing && f.sequence-1 > stable || f.damaged && f.sequence > stable {
			found.rotten = true
			return nil
		}
		if missing && f.sequence == current.first {
			s.damaged(fmt.Sprintf(segmentName, s.segments[number-1].first), "is damaged at its end, or the next segment is missing")
		}
		if whole = whole && (!missing || f.sequence == current.first) && !f.damaged; missing {
			found.skip(f)
		}
		if f.kind == begins && !f.damaged {
			if err := judgeIdentity(f.payload, s.options.Identity); err != nil {
				return err
			}
			found.identified = true
		}
		if f.next < found.next {
			s.rewritten(f.next)
		}
		found.take(f)
		if f.kind == record || f.kind == lostRecords {
			current.end = f.next
		}
	}
	return nil
}

// applyFrame replays one frame.
func (im *image) take(f *frame) {
	im.sequence, im.writes, im.rotten, im.last = f.sequence, f.writes, im.rotten || f.damaged, f.kind
	im.reach(f.bounds)
	switch f.kind {
	case record:
		im.log[len(im.log)-1] = f.payload
	case meta:
		im.meta, im.metaLost = f.payload, f.damaged
	case metaAgain:
		if !f.damaged {
			im.meta, im.metaLost = f.payload, false
		}
	case snapshot:
		im.snapshot, im.snapshotLost = f.payload, f.damaged
	case lostMeta:
		im.meta, im.metaLost = nil, true
	case lostSnapshot:
		im.snapshot, im.snapshotLost = nil, true
	case lostRecords:
		for indices := f.payload; len(indices) >= 8; indices = indices[8:] {
			im.log[binary.BigEndian.Uint64(indices)-im.first] = nil
		}
	}
}

// resizeLog gives the log new bounds. Records that it adds are nil, and so count as damaged unless
// a frame supplies them.
func (im *image) reach(b bounds) {
	if im.first == 0 || b.first < im.first || b.first > im.next {
		im.log, im.bounds = nil, bounds{b.first, b.first}
	}
	im.log = im.log[b.first-im.first:]
	im.log = im.log[:min(uint64(len(im.log)), b.next-b.first)]
	im.log = append(im.log, make([][]byte, b.next-b.first-uint64(len(im.log)))...)
	im.bounds = b
}

// skipMissingFrames accounts for the frames that are missing before f. If the log has grown by one
// record for each of them, they were just those records. Otherwise they may have changed the
// metadata and the snapshot, or truncated and rewritten the end of the log, so all of these count
// as damaged.
func (im *image) skip(f *frame) {
	im.rotten = true
	missing, next := f.sequence-im.sequence-1, f.next
	if missing == 1 && (im.last == meta || f.kind == metaAgain) {
		return // Only one of the two copies of the metadata is missing.
	}
	if f.kind == record {
		next--
	}
	if im.first == 0 {
		im.reach(bounds{f.first, next})
	}
	if next != im.next+missing {
		im.metaLost, im.snapshotLost, im.meta, im.snapshot = true, true, nil, nil
		im.reach(bounds{im.first, max(im.first, min(im.next, next-min(next, missing)))})
	}
	im.reach(bounds{im.first, max(im.first, next)})
}

// discardLog renames all segments to *.damaged, and returns the state of a disk whose metadata and
// snapshot are damaged and whose log is empty. It is used when any part of the log could be
// missing.
func (s *Store) lost(stable uint64) (*image, error) {
	if len(s.segments) == 0 {
		s.damaged("log-*", "is missing")
	}
	for _, segment := range s.segments {
		s.damaged(fmt.Sprintf(segmentName, segment.first), "is damaged")
		if err := s.putAside(fmt.Sprintf(segmentName, segment.first)); err != nil {
			return nil, err
		}
	}
	s.segments = nil
	return &image{sequence: stable, bounds: bounds{1, 1}, metaLost: true, snapshotLost: true}, nil
}

// markFileDamaged renames a file that cannot be interpreted to NAME.damaged, which keeps it for
// inspection.
func (s *Store) putAside(name string) error {
	return s.fs.Rename(s.path(name), s.path(name+".damaged"))
}

// newDecodeError returns the error for data that has a valid checksum but cannot be decoded. part
// names the data, such as "the metadata".
func foreign(part string, err error) error {
	return fmt.Errorf("%s cannot be decoded: %w\n  hint: another version of quorumlab wrote it; run that version or a newer one", part, err)
}

// decodeDisk decodes the replayed records, and reads the snapshot that state points to.
func (s *Store) decode(found *image) (disk protocols.Disk, err error) {
	disk = protocols.Disk{First: found.first, MetaDamaged: found.metaLost, SnapshotDamaged: found.snapshotLost}
	if found.meta != nil {
		if disk.Meta, err = s.options.Codec.DecodeCompatible(found.meta); err != nil {
			return disk, foreign("the metadata", err)
		}
	}
	disk.Log = make([]protocols.Record, len(found.log))
	for i, b := range found.log {
		index := found.first + uint64(i)
		if b == nil {
			disk.Damaged = append(disk.Damaged, index)
		} else if disk.Log[i], err = s.options.Codec.DecodeCompatible(b); err != nil {
			return disk, foreign(fmt.Sprintf("record %d of the log", index), err)
		}
	}
	if found.snapshot == nil {
		return disk, nil
	}
	p, err := decodePointer(found.snapshot)
	if err != nil {
		return disk, foreign("the pointer to the snapshot", err)
	}
	disk.Snapshot, err = s.readSnapshot(p)
	if errors.Is(err, errDamaged) {
		s.damaged(fmt.Sprintf(snapshotName, p.file), "is damaged or missing")
		found.snapshot, found.rotten, disk.SnapshotDamaged, err = nil, true, true, nil
	}
	return disk, err
}

// errSnapshotDamaged means that a snapshot file is missing or does not match its pointer.
var errDamaged = errors.New("the snapshot does not match its checksum")

// readSnapshot reads and decodes a snapshot file. The file may be large, so it is read twice, piece
// by piece: first to verify its checksum, and then to decode it.
func (s *Store) readSnapshot(p pointer) (protocols.Record, error) {
	file, err := s.fs.Open(s.path(fmt.Sprintf(snapshotName, p.file)))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, errDamaged
	} else if err != nil {
		return nil, err
	}
	defer file.Close()
	sum := crc32.New(castagnoli)
	if n, err := io.Copy(sum, io.NewSectionReader(file, 0, math.MaxInt64)); err != nil {
		return nil, err
	} else if uint64(n) != p.bytes || sum.Sum32() != p.sum {
		return nil, errDamaged
	}
	all, piece := io.NewSectionReader(file, 0, int64(p.bytes)), make([]byte, pieceBytes)
	value, err := s.options.Codec.DecodePieces(p.bytes, func() ([]byte, error) {
		n, err := io.ReadFull(all, piece)
		if errors.Is(err, io.ErrUnexpectedEOF) {
			err = nil // The last piece is shorter.
		}
		return piece[:n], err
	})
	if err != nil {
		return nil, foreign("the snapshot", err)
	}
	return value, nil
}
