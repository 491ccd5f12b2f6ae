package wal

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
)

// FormatVersion is the version of all that this package writes, the nodes' records included.
const FormatVersion = 5

// kind says what a frame is of.
type kind byte

const (
	// begins is the first frame of a segment: format version and identity. The current
	// metadata and snapshot follow it, so that older segments are needed only for their
	// records.
	begins kind = iota + 1
	cut         // the log has other bounds now
	record
	meta
	snapshot // a pointer
	// What is known to be damaged, and has not been replaced since.
	lostMeta
	lostSnapshot
	lostRecords // their indices, of 8 bytes each
	// metaAgain is a copy that follows each meta: no peer has a node's promises, so one damaged
	// frame must not lose them (Alagappan et al., Protocol-aware recovery, FAST 2018).
	metaAgain
)

// frame is one write in a segment. Its header has its own checksum, so that a damaged
// payload can still be identified.
type frame struct {
	kind kind
	// sequence numbers all frames of a store, from 1; all frames up to stable had been
	// forced when this one was written.
	sequence, stable uint64
	bounds           // of the log, after it
	payload          []byte
	damaged          bool // the payload cannot be read
}

// bounds are the index of the first record of the log, and that of the next to come.
type bounds struct{ first, next uint64 }

// headerBytes: checksum of the header, kind, length and checksum of the payload, sequence,
// stable, first, next; big-endian.
const headerBytes = 4 + 1 + 4 + 4 + 4*8

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// append appends the frame's bytes to dst. The header's checksum also covers its segment's
// number, so leftovers of another file are not taken for frames of this one.
func (f *frame) append(dst []byte, segment uint64) []byte {
	at := len(dst)
	dst = append(dst, 0, 0, 0, 0, byte(f.kind))
	dst = binary.BigEndian.AppendUint32(dst, uint32(len(f.payload)))
	dst = binary.BigEndian.AppendUint32(dst, crc32.Checksum(f.payload, castagnoli))
	for _, number := range []uint64{f.sequence, f.stable, f.first, f.next} {
		dst = binary.BigEndian.AppendUint64(dst, number)
	}
	binary.BigEndian.PutUint32(dst[at:], headerSum(dst[at:], segment))
	return append(dst, f.payload...)
}

func headerSum(header []byte, segment uint64) uint32 {
	seed := binary.BigEndian.AppendUint64(nil, segment)
	return crc32.Update(crc32.Checksum(seed, castagnoli), castagnoli, header[4:headerBytes])
}

// parse returns the frame at the beginning of b and its length; 0 if there is no complete
// frame.
func parse(b []byte, segment uint64) (f frame, size int) {
	if len(b) < headerBytes || binary.BigEndian.Uint32(b) != headerSum(b, segment) {
		return f, 0
	}
	length := uint64(binary.BigEndian.Uint32(b[5:]))
	if length > uint64(len(b)-headerBytes) {
		return f, 0
	}
	size = headerBytes + int(length)
	number := func(i int) uint64 { return binary.BigEndian.Uint64(b[13+8*i:]) }
	f = frame{kind: kind(b[4]), sequence: number(0), stable: number(1), bounds: bounds{number(2), number(3)}, payload: b[headerBytes:size:size]}
	if crc32.Checksum(f.payload, castagnoli) != binary.BigEndian.Uint32(b[9:]) {
		f.payload, f.damaged = nil, true
	}
	return f, size
}

// pointer says where a snapshot is and what it must match.
type pointer struct {
	file  uint64 // the sequence number of its frame, by which the file is named
	bytes uint64
	sum   uint32
}

func (p pointer) encode() []byte {
	return binary.BigEndian.AppendUint32(numbers(p.file, p.bytes), p.sum)
}

func decodePointer(b []byte) (pointer, error) {
	if len(b) != 8+8+4 {
		return pointer{}, fmt.Errorf("found %d bytes, expected 20", len(b))
	}
	return pointer{binary.BigEndian.Uint64(b), binary.BigEndian.Uint64(b[8:]), binary.BigEndian.Uint32(b[16:])}, nil
}

func numbers(all ...uint64) (b []byte) {
	for _, n := range all {
		b = binary.BigEndian.AppendUint64(b, n)
	}
	return b
}

// identify returns the payload that a segment begins with.
func identify(identity string) []byte { return append(numbers(FormatVersion), identity...) }

// judgeIdentity refuses what another program or node wrote.
func judgeIdentity(payload []byte, want string) error {
	if len(payload) < 8 {
		return errors.New("it was written by another program")
	}
	if version := binary.BigEndian.Uint64(payload); version != FormatVersion {
		return fmt.Errorf("it has format %d, and this program knows %d\n  hint: run the version of quorumlab that wrote it; to change to this one, take a backup there and restore it into a new cluster", version, FormatVersion)
	}
	if identity := string(payload[8:]); identity != want {
		return fmt.Errorf("it belongs to %q, and not to %q\n  hint: move each folder to the node that it belongs to, or correct what the configuration says: cluster, id, protocol or data."+
			"\n        Settings named here are fixed when a cluster begins; to change one, restore a backup into a new cluster", identity, want)
	}
	return nil
}

// witness is a file beside the segments that says how far they were forced. Their end alone
// cannot distinguish rot from a write torn by a crash. It is written after each force and
// is not forced itself: after a power loss it may understate, but never overstates.
type witness struct {
	sequence uint64
	bounds
}

const witnessBytes = 3*8 + 4

func (w witness) encode() []byte {
	b := numbers(w.sequence, w.first, w.next)
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

// decodeWitness returns what a witness says, and whether it can be read.
func decodeWitness(b []byte) (said witness, whole bool) {
	if len(b) != witnessBytes || binary.BigEndian.Uint32(b[24:]) != crc32.Checksum(b[:24], castagnoli) {
		return witness{}, false
	}
	return witness{binary.BigEndian.Uint64(b), bounds{binary.BigEndian.Uint64(b[8:]), binary.BigEndian.Uint64(b[16:])}}, true
}
