package wal

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
)

// FormatVersion is the version of all files that this package writes, including the records in
// them.
const FormatVersion = 8

// oldestFormatVersion is the oldest version that this package reads. Format 7 has the same files, but its programs
// would misread later records.
const oldestFormatVersion = 7

func isReadable(version uint64) bool {
	return oldestFormatVersion <= version && version <= FormatVersion
}

// frameKind says what the payload of a frame is. A frame is one checksummed entry in a file of the
// write-ahead log. The values are part of the format on disk.
type frameKind byte

const (
	// kindSegmentStart marks the first frame of a segment, one file of the write-ahead log. It
	// holds the format version and names the cluster and node that own the log. The next frames
	// repeat the node's metadata (such as its term and vote) and the reference to its snapshot, so
	// older segments are needed only for their log records.
	kindSegmentStart frameKind = 1
	// kindTruncate marks a frame that removes records from the end of the log. It has no payload,
	// because its header holds the log's new range of indices.
	kindTruncate frameKind = 2
	// kindRecord marks a frame that holds one record of the consensus log.
	kindRecord frameKind = 3
	// kindMeta marks a frame that holds the node's metadata, such as its term and vote.
	kindMeta frameKind = 4
	// kindSnapshot marks a frame that names the current snapshot file, with its size and checksum.
	kindSnapshot frameKind = 5
	// kindMetaDamaged marks a frame which records that the node's metadata, such as its term and
	// vote, was found damaged and has not been replaced.
	kindMetaDamaged frameKind = 6
	// kindSnapshotDamaged records that the snapshot was found damaged and has not been replaced.
	kindSnapshotDamaged frameKind = 7
	// kindRecordsDamaged marks a frame that lists the indices, of 8 bytes each, of log records that
	// were found damaged.
	kindRecordsDamaged frameKind = 8
	// kindMetaCopy marks a second copy of the node's metadata, such as its term and vote. No peer
	// can restore those promises, so one damaged frame must not lose them (Alagappan et al.,
	// Protocol-Aware Recovery, FAST 2018).
	kindMetaCopy frameKind = 9
	// kindLabel marks a frame that holds a numberedLabel.
	kindLabel frameKind = 10
)

// frame is one checksummed entry in a file of the write-ahead log, such as a log record or the
// node's term and vote. Its header has its own tag, so that a frame with a damaged payload can
// still be identified.
type frame struct {
	kind frameKind
	// sequence is the frame's position among all frames ever written to the store, starting at 1.
	sequence uint64
	// syncedSequence is the number of the last frame that was durable when this frame was written.
	syncedSequence uint64
	// writes is the total number of disk writes that the node has made up to and including this
	// frame. Peers remember this count. If it ever decreases, they know that the disk was rolled
	// back (see protocols.Disk.Writes).
	writes uint64
	// bounds is the range of record indices that the log has after this frame.
	bounds
	payload []byte
	// damaged is true if the payload does not match its tag. The payload is then nil.
	damaged bool
	// suspect is set if damaged is true.
	suspect *suspect
	// offset is where recovery has found the frame in its segment's file.
	offset int
}

// bounds describe the indices of a log: first is that of its first record, and next is the index
// that the next appended record will get.
type bounds struct{ first, next uint64 }

// The header of a frame is big-endian. It holds its own tag, the frame's kind (1 byte), the payload's
// length (4), the numbers `sequence`, `syncedSequence`, `first`, `next` and `writes` (8 each), and the
// payload's tag.
const (
	kindOffset       = tagBytes
	lengthOffset     = kindOffset + 1
	numbersOffset    = lengthOffset + 4
	payloadTagOffset = numbersOffset + 5*8
	headerBytes      = payloadTagOffset + tagBytes
)

// castagnoli is the table for the CRC-32C checksums of the write-ahead log.
var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// putHeader encodes the frame's header into the first headerBytes of header. key is that of the segment
// that will hold the frame.
func (f *frame) putHeader(header []byte, key *segmentKey) {
	header[kindOffset] = byte(f.kind)
	binary.BigEndian.PutUint32(header[lengthOffset:], uint32(len(f.payload)))
	for i, number := range []uint64{f.sequence, f.syncedSequence, f.first, f.next, f.writes} {
		binary.BigEndian.PutUint64(header[numbersOffset+8*i:], number)
	}
	copy(header[payloadTagOffset:], key.tag(partPayload, f.sequence, f.payload))
	copy(header, key.tag(partHeader, f.sequence, header[tagBytes:headerBytes]))
}

// decodeNumbers returns a frame that has only the five numbers at the beginning of b.
func decodeNumbers(b []byte) frame {
	number := func(i int) uint64 { return binary.BigEndian.Uint64(b[8*i:]) }
	return frame{sequence: number(0), syncedSequence: number(1), bounds: bounds{number(2), number(3)}, writes: number(4)}
}

// mayBeInSegment reports whether a segment could hold the frame with the given sequence number. Recovery
// may try millions of offsets, and this test is much cheaper than a tag.
func mayBeInSegment(sequence, segment uint64) bool {
	const maxFrames = 1 << 32 // Their headers alone would take 300 GB.
	return sequence >= segment && sequence-segment < maxFrames
}

// parseFrame returns the frame at the beginning of b and its size in bytes. The size is 0 if b does
// not begin with a complete frame of the given segment.
func parseFrame(b []byte, segment uint64, key *segmentKey) (f frame, size int) {
	if len(b) < headerBytes {
		return frame{}, 0
	}
	sequence := binary.BigEndian.Uint64(b[numbersOffset:])
	if !mayBeInSegment(sequence, segment) || !bytes.HasPrefix(b, key.tag(partHeader, sequence, b[tagBytes:headerBytes])) {
		return frame{}, 0
	}
	length := uint64(binary.BigEndian.Uint32(b[lengthOffset:]))
	if length > uint64(len(b)-headerBytes) {
		return frame{}, 0
	}
	size = headerBytes + int(length)
	f = decodeNumbers(b[numbersOffset:])
	f.kind = frameKind(b[kindOffset])
	f.payload = b[headerBytes:size:size]
	if s := (suspect{f.payload, b[payloadTagOffset:], sequence, key}); !s.matchesTag() {
		f.payload, f.suspect, f.damaged = nil, new(s), true
	}
	return f, size
}

// snapshotPointer identifies a snapshot file and lets recovery verify its content.
type snapshotPointer struct {
	// file is the number in the name of the snapshot file. It is taken from the write-ahead log's
	// sequence numbers at the time when the snapshot was requested.
	file uint64
	// bytes is the size of the file.
	bytes uint64
	// sum is the CRC-32C of the file.
	sum uint32
}

// encode returns p in binary form, as the payload of the write-ahead log entry that says which
// snapshot file is current.
func (p snapshotPointer) encode() []byte {
	return binary.BigEndian.AppendUint32(encodeUint64s(p.file, p.bytes), p.sum)
}

// decodePointer decodes b, the payload of a log entry that refers to a snapshot file. It returns
// that file's number, size and checksum.
func decodePointer(b []byte) (snapshotPointer, error) {
	if len(b) != 8+8+4 {
		return snapshotPointer{}, fmt.Errorf("found %d bytes, expected 20", len(b))
	}
	return snapshotPointer{binary.BigEndian.Uint64(b), binary.BigEndian.Uint64(b[8:]), binary.BigEndian.Uint32(b[16:])}, nil
}

// encodeUint64s returns the big-endian bytes of the numbers, one after the other.
func encodeUint64s(all ...uint64) (b []byte) {
	for _, n := range all {
		b = binary.BigEndian.AppendUint64(b, n)
	}
	return b
}

// encodeIdentity returns the payload of the first entry (frame) of a log file. It consists of the
// format version and the argument `identity`, a text that names the cluster and node that own the
// log.
func encodeIdentity(identity string) []byte { return append(encodeUint64s(FormatVersion), identity...) }

// checkSegmentStart calls checkIdentity for the payload of a segment's first frame.
func checkSegmentStart(payload []byte, wantIdentity string) error {
	if len(payload) < 8 {
		return errors.New("the folder was written by another program")
	}
	return checkIdentity(binary.BigEndian.Uint64(payload), string(payload[8:]), wantIdentity)
}

// newFormatError returns the error for files of another version of the format.
func newFormatError(version uint64) error {
	return fmt.Errorf("the folder has format %d, but this program reads formats %d to %d\n  hint: run the version of quorumlab that wrote it; "+
		"to change to this version, take a backup with that one and restore it into a new cluster", version, oldestFormatVersion, FormatVersion)
}

// checkIdentity returns an error unless this program reads the given version of the format, and identity,
// the text that names a file's cluster and node, is wantIdentity.
func checkIdentity(version uint64, identity, wantIdentity string) error {
	if !isReadable(version) {
		return newFormatError(version)
	}
	if identity != wantIdentity {
		return fmt.Errorf("the folder belongs to %q, and not to %q\n  hint: move each folder to the node that it belongs to, or correct the cluster, id, protocol or data in the configuration."+
			"\n        The settings named here are fixed when a cluster first starts; to change one, restore a backup into a new cluster%s",
			identity, wantIdentity, adviseSettings(identity, wantIdentity))
	}
	return nil
}

// adviseSettings names the settings with which a folder was created and which differ now. The operator may never
// have written them down, because a default may have changed since.
func adviseSettings(identity, wantIdentity string) (advice string) {
	wanted := strings.Fields(wantIdentity)
	for term := range strings.FieldsSeq(identity) {
		name, value, isSetting := strings.Cut(term, "=")
		isChanged := func(other string) bool { return other != term && strings.HasPrefix(other, name+"=") }
		if isSetting && slices.ContainsFunc(wanted, isChanged) {
			advice += fmt.Sprintf("\n        To keep this folder, set %s: %q in the configuration, or give `cluster up` --set %s", name, value, term)
		}
	}
	return advice
}

// syncMarker is the content of a small file that records how far the write-ahead log was synced.
// Recovery needs it to tell a synced entry that was damaged later from a write that a crash
// interrupted. The file is written after each fsync of the log, but is not synced itself. After a
// power failure it may therefore lag behind the log, but it is never ahead.
type syncMarker struct {
	// sequence is the sequence number of the last durable entry (frame) of the log. The field
	// `writes` is how many disk writes the node had made up to that entry, and `bounds` is the
	// range of record indices that the log then held.
	sequence, writes uint64
	bounds
}

// syncMarkerBytes is the size of the file that records how far the write-ahead log was fsynced. The
// file holds the four 8-byte numbers of a syncMarker, and a 4-byte checksum.
const syncMarkerBytes = 4*8 + 4

// encode returns the content of the file that records how far the log was synced.
func (m syncMarker) encode() []byte {
	b := encodeUint64s(m.sequence, m.writes, m.first, m.next)
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

// decodeSyncMarker decodes the file that records how far the log was synced. ok is false if b is
// damaged.
func decodeSyncMarker(b []byte) (marker syncMarker, ok bool) {
	if len(b) != syncMarkerBytes || binary.BigEndian.Uint32(b[32:]) != crc32.Checksum(b[:32], castagnoli) {
		return syncMarker{}, false
	}
	number := func(i int) uint64 { return binary.BigEndian.Uint64(b[8*i:]) }
	return syncMarker{number(0), number(1), bounds{number(2), number(3)}}, true
}
