package wal

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
)

// endMark follows the last frame in a reused file, and the next write replaces it. Recovery stops reading
// there. It is no frame, so a version that does not know it takes the rest of the file for a torn write.
type endMark struct {
	// secret is a random number that is the same in all end marks of a segment. Clients cannot know it,
	// so their old data in the rest of the file cannot imitate a later mark.
	secret uint64
	// sequence is the number of the last frame before the mark.
	sequence uint64
	// syncedSequence is the number of the last frame that was durable when the mark was written.
	syncedSequence uint64
}

const (
	// endMarkBytes is the size of an end mark: its three numbers, and a checksum of 4 bytes.
	endMarkBytes = 3*8 + 4
	// pageBytes is the size of a page of the operating system's cache on most machines.
	pageBytes = 4 << 10
)

// encode returns the bytes of the mark. Its checksum also covers the number of the segment.
func (m endMark) encode(segment uint64) []byte {
	b := encodeUint64s(segment, m.secret, m.sequence, m.syncedSequence)
	return binary.BigEndian.AppendUint32(b[8:], crc32.Checksum(b, castagnoli))
}

// parseEndMark returns the end mark of the given segment at the beginning of b, if there is one.
func parseEndMark(b []byte, segment uint64) (m endMark, ok bool) {
	if len(b) < endMarkBytes {
		return endMark{}, false
	}
	m = endMark{binary.BigEndian.Uint64(b), binary.BigEndian.Uint64(b[8:]), binary.BigEndian.Uint64(b[16:])}
	return m, mayBeInSegment(m.sequence, segment) && bytes.HasPrefix(b, m.encode(segment))
}

// isOutdated reports whether rest, the bytes that follow m in its segment, hold a later mark which says that
// frames after m were durable. Then m remains of a page whose later version the disk has lost.
func (m endMark) isOutdated(rest []byte, segment uint64) bool {
	for secret := encodeUint64s(m.secret); ; rest = rest[1:] {
		at := bytes.Index(rest, secret)
		if at < 0 {
			return false
		}
		rest = rest[at:]
		if later, ok := parseEndMark(rest, segment); ok && later.syncedSequence > m.sequence {
			return true
		}
	}
}

// appendEndMark adds an end mark to the buffer, which is about to be written at the given offset of a reused
// file. Zeros fill the rest of the page, because the operating system would first read a page that is
// written only in part.
func (s *Store) appendEndMark(offset int) {
	open := s.openSegment()
	s.buffer = append(s.buffer, endMark{open.secret, s.sequence, s.syncedSequence}.encode(open.first)...)
	if used := (offset + len(s.buffer)) % pageBytes; used > 0 {
		s.buffer = append(s.buffer, make([]byte, pageBytes-used)...)
	}
}
