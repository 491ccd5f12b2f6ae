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

// Recovery must give the node exactly what was written, and must say so where that is no
// longer readable: it never silently returns less, and never guesses. Bytes with a valid
// checksum are not damage. Another version of the program may have written them: unknown
// fields are ignored, and anything else that this version does not know is refused.

// image is what frames come to.
type image struct {
	sequence uint64 // of the last
	bounds
	log [][]byte // canonical bytes of the records from first on; nil: damaged
	// meta and snapshot are the payloads of the latest frames of that kind, nil: none.
	meta, snapshot         []byte
	metaLost, snapshotLost bool
	// identified: a segment or the label said whose disk it is.
	identified bool
	last       kind // of frame
	// torn: the last segment holds something besides whole frames. rotten: something not
	// known to be damaged is unreadable. Such a segment is no longer written to.
	torn, rotten bool
	// damaged holds the numbers of the segments that lack forced frames.
	damaged []uint64
}

// load reads the folder, and begins a new segment unless the last can be written on.
func (s *Store) load() (protocols.Disk, error) {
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
	// A damaged segment stays until its log is cut. Once it is closed and the node has everything
	// again, it is not worth a warning at every start.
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
	s.forced.Store(found.sequence)
	s.meta, s.snapshot, s.metaLost, s.snapshotLost = found.meta, found.snapshot, disk.MetaDamaged, disk.SnapshotDamaged
	if found.torn || found.rotten || found.last == meta || len(s.segments) == 0 {
		err = s.begin(disk.Damaged...)
	} else {
		s.segment, err = s.fs.Open(s.path(fmt.Sprintf(segmentName, s.segments[len(s.segments)-1].first)))
	}
	if err == nil {
		err = s.force()
	}
	s.removing.Lock() // what is left of a snapshot may have the name of the next
	defer s.removing.Unlock()
	return disk, errors.Join(err, s.failed())
}

// list finds the segments and snapshots in the folder.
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

// openWitness opens the file, and returns what it says and whether it can be read. It is on stable
// storage before the first segment is, so no crash explains a folder with segments and without it.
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

// damaged reports a file that differs from what was written.
func (s *Store) damaged(name, what string) {
	if s.options.Damaged != nil {
		s.options.Damaged(s.path(name), what)
	}
}

// frames returns all frames in a segment, whatever lies between them, and whether it is
// torn: it holds anything else before the zeros at its end, or is empty.
func (s *Store) frames(segment uint64) (all []frame, torn bool, err error) {
	file, err := s.fs.Open(s.path(fmt.Sprintf(segmentName, segment)))
	if err != nil {
		return nil, false, err
	}
	b, err := io.ReadAll(io.NewSectionReader(file, 0, math.MaxInt64))
	// A killed process's writes may be only in the machine's memory, yet are reported as stored.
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

// read returns the state that the segments add up to. All forced frames must be present. Of
// the later ones, the disk keeps those before the first frame torn by a crash. Without a
// witness, a torn end cannot be told from damage, so the whole disk counts as lost.
func (s *Store) read(said witness, witnessed bool) (*image, error) {
	found, stable, last := &image{}, said.sequence, uint64(0)
	all := make([][]frame, len(s.segments))
	for i, segment := range s.segments {
		var torn bool
		var err error
		if all[i], torn, err = s.frames(segment.first); err != nil {
			return nil, err
		}
		found.torn = torn // only the last is written on
		for _, f := range all[i] {
			stable, last = max(stable, f.stable), f.sequence
		}
	}
	for i, frames := range all {
		if err := s.fold(found, i, frames, stable); err != nil {
			return nil, err
		}
	}
	// The label names the disk, too: a log is not lost with the one frame that begins it.
	found.identified = found.identified || s.labeled && found.first != 0
	switch {
	case !witnessed && (found.torn || found.sequence < last):
		return s.lost(max(stable, found.sequence))
	case found.sequence < stable && found.identified && said.sequence == stable:
		found.skip(&frame{sequence: stable + 1, bounds: said.bounds})
		found.sequence = stable
	case found.sequence < stable || !found.identified && stable > 0:
		return s.lost(stable)
	case !found.identified: // nothing was ever forced
		found = &image{bounds: bounds{1, 1}}
	}
	return found, s.drop(found.sequence)
}

// drop removes segments that had just been started, and were still empty, at a crash.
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

// fold applies the frames of a segment.
func (s *Store) fold(found *image, number int, frames []frame, stable uint64) error {
	current, end, whole := &s.segments[number], uint64(math.MaxUint64), true
	defer func() {
		if !whole {
			found.damaged = append(found.damaged, current.first)
		}
	}()
	if number+1 < len(s.segments) {
		end = s.segments[number+1].first // what is behind that is left of a crash
	}
	if number == 0 {
		found.sequence = current.first - 1
	}
	if found.sequence+1 == current.first && current.first <= stable && (len(frames) == 0 || frames[0].sequence != current.first) {
		found.sequence, found.rotten, whole = current.first, true, false // how it began changed nothing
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
			s.damaged(fmt.Sprintf(segmentName, s.segments[number-1].first), "is damaged at its end, or the next one is missing")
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

// take takes up one frame.
func (im *image) take(f *frame) {
	im.sequence, im.rotten, im.last = f.sequence, im.rotten || f.damaged, f.kind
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

// reach changes the log's bounds. Any added records were written elsewhere: they are
// damaged unless a frame supplies them or they are cut.
func (im *image) reach(b bounds) {
	if im.first == 0 || b.first < im.first || b.first > im.next {
		im.log, im.bounds = nil, bounds{b.first, b.first}
	}
	im.log = im.log[b.first-im.first:]
	im.log = im.log[:min(uint64(len(im.log)), b.next-b.first)]
	im.log = append(im.log, make([][]byte, b.next-b.first-uint64(len(im.log)))...)
	im.bounds = b
}

// skip handles frames missing before f. If the log has grown by as many records, the frames
// were just those records. Otherwise metadata and snapshot may have changed, and as many
// records may have been cut off the log's tail and rewritten.
func (im *image) skip(f *frame) {
	im.rotten = true
	missing, next := f.sequence-im.sequence-1, f.next
	if missing == 1 && (im.last == meta || f.kind == metaAgain) {
		return // one of two that are the same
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

// lost returns the image of a disk about which only the number of forced frames is known:
// any part of it may be missing.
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

// putAside keeps a file that the node cannot interpret, for later inspection.
func (s *Store) putAside(name string) error {
	return s.fs.Rename(s.path(name), s.path(name+".damaged"))
}

func foreign(what string, err error) error {
	return fmt.Errorf("%s cannot be understood: %w\n  hint: another version of quorumlab wrote it: run that one, or a newer one", what, err)
}

// decode converts an image to the form given to the node.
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

var errDamaged = errors.New("the checksum does not fit")

// readSnapshot reads a snapshot twice, since it may be large: first its checksum, then its
// value, with one piece in memory at a time.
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
			err = nil // the last is shorter
		}
		return piece[:n], err
	})
	if err != nil {
		return nil, foreign("the snapshot", err)
	}
	return value, nil
}
