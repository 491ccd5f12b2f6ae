package wal

import (
	"cmp"
	"encoding/binary"
	"hash/crc32"
)

// Format 6 has checksums in place of tags, so any client can imitate its frames. Its segments are never
// searched, continued or reused. They are read as they are, until compaction removes them.

const (
	// keylessFormat is the only earlier version that this package reads.
	keylessFormat = 6
	// format6HeaderBytes is the size of a frame's header: its own checksum (4 bytes), the kind (1), the
	// payload's length (4) and checksum (4), and the five numbers that a header still has.
	format6HeaderBytes = 4 + 1 + 4 + 4 + 5*8
	// format6EndMarkBytes is the size of what follows the frames in a reused file: three numbers and a checksum.
	format6EndMarkBytes = 3*8 + 4
)

// convertFolder puts the current format into the label, before the log gets its first segment with a key.
// From then on earlier programs refuse the folder. Nothing else changes, so a crash at any instant leaves
// a folder that the next start converts.
func (s *Store) convertFolder(label []byte, state *replayState) error {
	hasNewConsent := state.lastProvenKeyless >= s.firstKeyedSegment
	if len(s.segments) > 0 && s.openSegment().key != nil && s.openSegment().first >= s.firstKeyedSegment && !hasNewConsent {
		return nil
	}
	// An empty segment of format 6 that recovery has removed must not return, and pass for one with a key.
	if err := s.fs.SyncFolder(s.logDir()); err != nil {
		return err
	}
	s.firstKeyedSegment = min(s.firstKeyedSegment, cmp.Or(state.firstUnprovenSequence, s.sequence+1))
	s.firstKeyedSegment = max(s.firstKeyedSegment, state.lastProvenKeyless+1)
	return s.writeLabelFiles(label)
}

// followFormat6Frames returns the unbroken chain of frames at the start of b, the file of a segment. Each
// header says where the next one is, so no payload is ever taken for a header. The frames up to
// syncedSequence were written completely. A later one may be torn, and then ends the chain.
func (s *Store) followFormat6Frames(segment *segment, b []byte, syncedSequence uint64) (content segmentContent) {
	previous := frame{sequence: segment.first - 1}
	if _, size := parseFormat6Frame(b, segment.first); size == 0 && segment.first < syncedSequence {
		// The size of the first frame is known without its header.
		segment.usedBytes = min(len(b), format6HeaderBytes+len(encodeIdentity(s.options.Identity)))
		previous.sequence++
	}
	for {
		f, size := parseFormat6Frame(b[segment.usedBytes:], segment.first)
		if size == 0 || f.sequence != previous.sequence+1 {
			break
		}
		if f.sequence > syncedSequence && !s.isPlausible(f, previous) {
			break
		}
		f.offset = segment.usedBytes
		content.frames = append(content.frames, f)
		segment.usedBytes += size
		previous = f
	}
	rest := b[segment.usedBytes:]
	segment.isReused = hasFormat6EndMark(rest, segment.first)
	content.keylessFile = b
	content.torn = len(content.frames) == 0 || !segment.isReused && !isZero(rest)
	return content
}

// isPlausible reports whether the store can have written all of f after previous. A payload must decode,
// because a client can give its torn form the checksum of the whole, or imitate the whole frame.
func (s *Store) isPlausible(f, previous frame) bool {
	if f.damaged || f.syncedSequence >= f.sequence || f.first > f.next {
		return false
	}
	if previous.kind != 0 && f.writes-previous.writes > maxQueuedPersists { // Peers take a lower count for an older disk.
		return false
	}
	addsNoRecord := f.first >= previous.first && f.next <= previous.next
	switch f.kind {
	case kindSegmentStart:
		return previous.kind == 0
	case kindRecord:
		_, err := s.options.Codec.DecodeCompatible(f.payload)
		return err == nil && f.bounds == bounds{previous.first, previous.next + 1}
	case kindMeta, kindMetaCopy:
		_, err := s.options.Codec.DecodeCompatible(f.payload)
		return err == nil && f.bounds == previous.bounds
	case kindSnapshot:
		_, err := decodePointer(f.payload)
		return err == nil && addsNoRecord
	case kindTruncate:
		return len(f.payload) == 0 && addsNoRecord
	case kindMetaDamaged, kindSnapshotDamaged, kindRecordsDamaged: // These precede a segment's records.
		return previous.kind != kindRecord && f.bounds == previous.bounds && listsOnly(f.payload, f.bounds)
	}
	return false
}

// listsOnly reports whether all indices in the payload of a frame of kindRecordsDamaged are within b.
func listsOnly(indices []byte, b bounds) bool {
	for ; len(indices) >= 8; indices = indices[8:] {
		if index := binary.BigEndian.Uint64(indices); index < b.first || index >= b.next {
			return false
		}
	}
	return true
}

// parseFormat6Frame is parseFrame for format 6.
func parseFormat6Frame(b []byte, segment uint64) (f frame, size int) {
	if len(b) < format6HeaderBytes || binary.BigEndian.Uint32(b) != format6Checksum(b[4:format6HeaderBytes], segment) {
		return frame{}, 0
	}
	length := uint64(binary.BigEndian.Uint32(b[5:]))
	if length > uint64(len(b)-format6HeaderBytes) {
		return frame{}, 0
	}
	size = format6HeaderBytes + int(length)
	f = decodeNumbers(b[13:])
	f.kind = frameKind(b[4])
	f.payload = b[format6HeaderBytes:size:size]
	if crc32.Checksum(f.payload, castagnoli) != binary.BigEndian.Uint32(b[9:]) {
		f.payload, f.damaged = nil, true
	}
	return f, size
}

// hasFormat6EndMark reports whether b begins with the mark that ends the frames in a reused file.
func hasFormat6EndMark(b []byte, segment uint64) bool {
	const checksumOffset = format6EndMarkBytes - 4
	return len(b) >= format6EndMarkBytes && binary.BigEndian.Uint32(b[checksumOffset:]) == format6Checksum(b[:checksumOffset], segment)
}

// format6Checksum returns the CRC-32C of a segment's number followed by b.
func format6Checksum(b []byte, segment uint64) uint32 {
	return crc32.Update(crc32.Checksum(encodeUint64s(segment), castagnoli), castagnoli, b)
}
