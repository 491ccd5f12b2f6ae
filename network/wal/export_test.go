package wal

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"runtime"
)

// These sizes let tests find their way in a segment.
const (
	PageBytes     = pageBytes
	PreambleBytes = preambleBytes
	HeaderBytes   = headerBytes
	PurgeInterval = purgeInterval
)

// AwaitClosing returns once another goroutine has called Close.
func (s *Store) AwaitClosing() {
	for closing := false; !closing; runtime.Gosched() {
		s.mu.Lock()
		closing = s.closing
		s.mu.Unlock()
	}
}

func encodeFrame(f frame, key *segmentKey) []byte {
	header := make([]byte, headerBytes)
	f.putHeader(header, key)
	return append(header, f.payload...)
}

func encodeFormat6Frame(f frame, segment uint64) []byte {
	header := binary.BigEndian.AppendUint32([]byte{byte(f.kind)}, uint32(len(f.payload)))
	header = binary.BigEndian.AppendUint32(header, crc32.Checksum(f.payload, castagnoli))
	header = append(header, encodeUint64s(f.sequence, f.syncedSequence, f.first, f.next, f.writes)...)
	b := binary.BigEndian.AppendUint32(nil, format6Checksum(header, segment))
	return append(append(b, header...), f.payload...)
}

// recordFrame returns the frame that appends a record at the given index of a log that begins at first.
func recordFrame(sequence, synced, first, index uint64, record []byte) frame {
	return frame{kind: kindRecord, sequence: sequence, syncedSequence: synced, bounds: bounds{first, index + 1}, payload: record}
}

// Imitations returns frames for a segment of which a client knows all but the secret. They have the given
// number, and append record at index, or claim that a billion frames were synced. Each comes in format 6,
// with the key of zeros, and with the key of the segment whose file holds other.
func Imitations(segment, sequence, first, index uint64, record, other []byte) (b []byte) {
	next := recordFrame(sequence, sequence-1, first, index, record)
	farAhead := frame{kind: kindTruncate, sequence: sequence + 1, syncedSequence: 1e9, bounds: bounds{1, 1}}
	zeros, _ := newKey([secretBytes]byte{})
	stolen, _ := newKey([secretBytes]byte(other[8:]))
	for _, f := range []frame{next, farAhead} {
		b = append(b, encodeFormat6Frame(f, segment)...)
		b = append(b, encodeFrame(f, zeros)...)
		b = append(b, encodeFrame(f, stolen)...)
	}
	return b
}

// ImitatedSegment returns the file of a segment that begins with the frame first, from the copy of its
// key on. It appends record at index.
func ImitatedSegment(first, index uint64, record []byte) []byte {
	key, _ := newKey([secretBytes]byte{})
	b := keyRecord{segment: first}.encode()
	return append(b, encodeFrame(recordFrame(first, first-1, 1, index, record), key)...)
}

// Format6Segment returns a segment of format 6 that begins with the frame first, and holds records from
// index on. Each record is a batch.
func Format6Segment(first, index uint64, records ...[]byte) []byte {
	start := frame{kind: kindSegmentStart, sequence: first, syncedSequence: first - 1, bounds: bounds{1, index}, payload: encodeUint64s(keylessFormat)}
	b := encodeFormat6Frame(start, first)
	for i, record := range records {
		synced := first + uint64(i)
		b = append(b, encodeFormat6Frame(recordFrame(synced+1, synced, 1, index+uint64(i), record), first)...)
	}
	return b
}

// ImpossibleFormat6Frames returns frames that could follow the record before index next, except that no store
// writes them. Each has the given number in the given segment.
func ImpossibleFormat6Frames(segment, sequence, next uint64) (all [][]byte) {
	for _, kind := range []frameKind{kindMeta, kindMetaCopy, kindSnapshot, kindMetaDamaged, kindSnapshotDamaged, kindRecordsDamaged, 99} {
		f := frame{kind: kind, sequence: sequence, bounds: bounds{1, next}, payload: encodeUint64s(1e9)}
		all = append(all, encodeFormat6Frame(f, segment))
	}
	return append(all, encodeFormat6Frame(frame{kind: kindTruncate, sequence: sequence, bounds: bounds{1, 1}, writes: 1 << 63}, segment))
}

// Format6EndMark returns what follows the frames of the given segment in a reused file.
func Format6EndMark(segment uint64) []byte {
	b := encodeUint64s(1, segment, segment)
	return binary.BigEndian.AppendUint32(b, format6Checksum(b, segment))
}

// Format6Promise returns a frame with metadata that follows the record before index next.
func Format6Promise(segment, sequence, next uint64, meta []byte) []byte {
	return encodeFormat6Frame(frame{kind: kindMeta, sequence: sequence, bounds: bounds{1, next}, payload: meta}, segment)
}

// Format6Label returns the label file of a store of format 6 without an identity or a label.
func Format6Label() []byte { return fmt.Appendf(nil, "%d \n%s", keylessFormat, labelTrailer(nil)) }

// SyncMarker returns the marker of a log that begins at index 1.
func SyncMarker(sequence, next uint64) []byte {
	return syncMarker{sequence: sequence, bounds: bounds{1, next}}.encode()
}

// Synchronize makes all that the caller has done happen before the store's next purge, which a timer starts.
func (s *Store) Synchronize() {
	s.mu.Lock()
	defer s.mu.Unlock()
}
