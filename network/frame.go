package network

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
)

// FrameHeader is the length in bytes of the header of a frame. The header holds three big-endian
// 32-bit numbers: the length of the payload, the checksum of the payload, and the checksum of these
// first eight bytes. The last one detects a corrupt length at once, which would otherwise make the
// reader wait for bytes that never come.
const FrameHeader = 12

// ReadFrame returns these errors. After either of them, the rest of the stream is unusable.
var (
	// ErrFrameCorrupt means that a checksum is wrong.
	ErrFrameCorrupt = errors.New("frame is corrupt: checksum mismatch")
	// ErrFrameLimit means that the payload is longer than the reader allows.
	ErrFrameLimit = errors.New("frame is longer than the limit")
)

// Checksum returns the CRC-32C of data (Castagnoli, RFC 3720). It detects any three flipped bits in
// up to 256 MiB, and any five in the header of a frame.
func Checksum(data []byte) uint32 {
	return crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli))
}

// AppendFrame appends a frame with the given payload to dst. The payload must be shorter than 4
// GiB.
func AppendFrame(dst, payload []byte) []byte {
	start := len(dst)
	dst = append(dst, make([]byte, FrameHeader)...)
	dst = append(dst, payload...)
	SealFrame(dst[start:])
	return dst
}

// SealFrame writes the header (length and checksums) into the first FrameHeader bytes of frame. The
// rest of frame is the payload. SealFrame panics if the payload has 4 GiB or more.
func SealFrame(frame []byte) {
	payload := frame[FrameHeader:]
	if uint64(len(payload)) > uint64(^uint32(0)) {
		panic(fmt.Sprintf("network: a frame cannot hold %d bytes", len(payload)))
	}
	binary.BigEndian.PutUint32(frame, uint32(len(payload)))
	binary.BigEndian.PutUint32(frame[4:], Checksum(payload))
	binary.BigEndian.PutUint32(frame[8:], Checksum(frame[:8]))
}

// ReadFrame reads one checksummed frame from r and returns its payload, reusing buffer if it is
// large enough. It returns io.EOF if the stream ends before the frame, io.ErrUnexpectedEOF if it
// ends within the frame, ErrFrameCorrupt for a wrong checksum, and ErrFrameLimit if the payload has
// more than limit bytes. Other errors come from r.
func ReadFrame(r io.Reader, buffer []byte, limit uint32) ([]byte, error) {
	if cap(buffer) < FrameHeader {
		buffer = make([]byte, FrameHeader)
	}
	header := buffer[:FrameHeader]
	if _, err := io.ReadFull(r, header); err != nil {
		return nil, err
	}
	length := binary.BigEndian.Uint32(header)
	sum := binary.BigEndian.Uint32(header[4:])
	if binary.BigEndian.Uint32(header[8:]) != Checksum(header[:8]) {
		return nil, fmt.Errorf("header: %w", ErrFrameCorrupt)
	}
	if length > limit {
		return nil, fmt.Errorf("%w: %d > %d bytes", ErrFrameLimit, length, limit)
	}
	payload, err := readPayload(r, buffer, int(length))
	if err != nil {
		return nil, err
	}
	if Checksum(payload) != sum {
		return nil, fmt.Errorf("payload: %w", ErrFrameCorrupt)
	}
	return payload, nil
}

// initialPayloadBuffer is the number of bytes that are allocated for a payload before any of it has
// arrived.
const initialPayloadBuffer = 64 << 10

// readPayload reads length bytes from r into buffer, and returns them. It grows buffer only as the
// bytes arrive, so that a peer cannot exhaust memory by merely announcing a long payload.
func readPayload(r io.Reader, buffer []byte, length int) ([]byte, error) {
	payload := buffer[:0]
	for len(payload) < length {
		have := len(payload)
		want := min(length, max(cap(payload), initialPayloadBuffer, 2*have))
		payload = slices.Grow(payload, want-have)[:want]
		if _, err := io.ReadFull(r, payload[have:]); err != nil {
			if errors.Is(err, io.EOF) {
				err = io.ErrUnexpectedEOF
			}
			return nil, err
		}
	}
	return payload, nil
}
