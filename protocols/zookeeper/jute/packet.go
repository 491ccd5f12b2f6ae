package jute

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
)

// DefaultMaxPacketBytes is the default size limit, in bytes, of a packet that a server reads:
// ZooKeeper's jute.maxbuffer.
const DefaultMaxPacketBytes = 0xfffff

// lengthBytes is the size of the length prefix of a packet or a buffer.
const lengthBytes = 4

// PeekLength waits until the next packet begins, and returns its length without consuming anything.
func PeekLength(from *bufio.Reader) (int32, error) {
	header, err := from.Peek(lengthBytes)
	if err != nil {
		return 0, err
	}
	return int32(binary.BigEndian.Uint32(header)), nil
}

// ReadPacket reads one packet of ZooKeeper's wire protocol, which must not exceed the given limit
// in bytes, and returns it without its length prefix. The result may alias the reader's buffer, and
// is valid until the next read. Memory is allocated only for bytes that have arrived.
func ReadPacket(from *bufio.Reader, limit int32) ([]byte, error) {
	length, err := PeekLength(from)
	if err != nil {
		return nil, err
	}
	if length < 0 || length > limit {
		return nil, fmt.Errorf("a packet of %d bytes, and at most %d are read (jute.maxbuffer)", length, limit)
	}
	if total := lengthBytes + int(length); total <= from.Size() {
		packet, err := from.Peek(total)
		if err != nil {
			return nil, err
		}
		from.Discard(total) // This cannot fail after Peek.
		return packet[lengthBytes:], nil
	}
	from.Discard(lengthBytes)
	var packet bytes.Buffer
	_, err = io.CopyN(&packet, from, int64(length))
	return packet.Bytes(), err
}

// HasPacket reports whether the next packet has fully arrived and needs no read.
func HasPacket(from *bufio.Reader) bool {
	if from.Buffered() < lengthBytes {
		return false
	}
	header, _ := from.Peek(lengthBytes)
	return uint64(from.Buffered()-lengthBytes) >= uint64(binary.BigEndian.Uint32(header))
}
