package wal

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
)

// FormatVersion is the version of all files that this package writes, including the records in
// them.
const FormatVersion = 6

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
)

// frame is one checksummed entry in a file of the write-ahead log, such as a log record or the
// node's term and vote. Its header has its own checksum, so that a frame with a damaged payload can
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
	// damaged is true if the payload fails its checksum. The payload is then nil.
	damaged bool
}

// bounds describe the indices of a log: first is that of its first record, and next is the index
// that the next appended record will get.
type bounds struct{ first, next uint64 }

// headerBytes is the size of the header of a frame, one entry in a file of the write-ahead log. The
// header is big-endian. It holds its own checksum (4 bytes), the frame's kind (1), the payload's
// length (4) and the payload's checksum (4). Then come five fields of the struct frame, with 8
// bytes each: `sequence`, `syncedSequence`, `first`, `next` and `writes`.
const headerBytes = 4 + 1 + 4 + 4 + 5*8

// castagnoli is the table for the CRC-32C checksums of the write-ahead log.
var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// putHeader encodes the frame's header into the first headerBytes of header. segment is the number
// of the log file that will hold the frame. The header's checksum covers that number, so leftovers
// of another file are not taken for frames of this one.
func (f *frame) putHeader(header []byte, segment uint64) {
	dst := append(header[:0], 0, 0, 0, 0, byte(f.kind))
	dst = binary.BigEndian.AppendUint32(dst, uint32(len(f.payload)))
	dst = binary.BigEndian.AppendUint32(dst, crc32.Checksum(f.payload, castagnoli))
	for _, number := range []uint64{f.sequence, f.syncedSequence, f.first, f.next, f.writes} {
		dst = binary.BigEndian.AppendUint64(dst, number)
	}
	binary.BigEndian.PutUint32(dst, headerChecksum(dst, segment))
}

// headerChecksum returns the CRC-32C of a segment's number and of a frame header without its
// checksum field.
func headerChecksum(header []byte, segment uint64) uint32 {
	seed := binary.BigEndian.AppendUint64(nil, segment)
	return crc32.Update(crc32.Checksum(seed, castagnoli), castagnoli, header[4:headerBytes])
}

// mayBeInSegment reports whether a segment could hold the frame with the given sequence number. Recovery
// may try millions of offsets, at one of which a checksum alone could match by chance.
func mayBeInSegment(sequence, segment uint64) bool {
	const maxFrames = 1 << 32 // Their headers alone would take 200 GB.
	return sequence >= segment && sequence-segment < maxFrames
}

// parseFrame returns the frame at the beginning of b and its size in bytes. The size is 0 if b does
// not begin with a complete frame of the given segment.
func parseFrame(b []byte, segment uint64) (f frame, size int) {
	if len(b) < headerBytes {
		return f, 0
	}
	number := func(i int) uint64 { return binary.BigEndian.Uint64(b[13+8*i:]) }
	if !mayBeInSegment(number(0), segment) || binary.BigEndian.Uint32(b) != headerChecksum(b, segment) {
		return f, 0
	}
	length := uint64(binary.BigEndian.Uint32(b[5:]))
	if length > uint64(len(b)-headerBytes) {
		return f, 0
	}
	size = headerBytes + int(length)
	f = frame{
		kind: frameKind(b[4]), sequence: number(0), syncedSequence: number(1), bounds: bounds{number(2), number(3)}, writes: number(4),
		payload: b[headerBytes:size:size],
	}
	if crc32.Checksum(f.payload, castagnoli) != binary.BigEndian.Uint32(b[9:]) {
		f.payload, f.damaged = nil, true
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

// checkIdentity checks the payload of the first frame of a log file. It returns an error unless the
// payload holds this program's format version and wantIdentity, the text that names the log's
// cluster and node.
func checkIdentity(payload []byte, wantIdentity string) error {
	if len(payload) < 8 {
		return errors.New("the folder was written by another program")
	}
	if version := binary.BigEndian.Uint64(payload); version != FormatVersion {
		return fmt.Errorf("the folder has format %d, but this program reads format %d\n  hint: run the version of quorumlab that wrote it; to change to this version, take a backup with that one and restore it into a new cluster", version, FormatVersion)
	}
	if identity := string(payload[8:]); identity != wantIdentity {
		return fmt.Errorf("the folder belongs to %q, and not to %q\n  hint: move each folder to the node that it belongs to, or correct the cluster, id, protocol or data in the configuration."+
			"\n        The settings named here are fixed when a cluster first starts; to change one, restore a backup into a new cluster", identity, wantIdentity)
	}
	return nil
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
