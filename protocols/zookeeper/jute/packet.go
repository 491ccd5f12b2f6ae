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
func PeekLength(r *bufio.Reader) (int32, error) {
	header, err := r.Peek(lengthBytes)
	if err != nil {
		return 0, err
	}
	return int32(binary.BigEndian.Uint32(header)), nil
}

// ReadPacket reads one packet of ZooKeeper's wire protocol from r, and returns it without its
// length prefix. A packet longer than maxBytes is an error. The result may alias r's buffer, and is
// valid until the next read. Memory is allocated only for bytes that have arrived.
func ReadPacket(r *bufio.Reader, maxBytes int32) ([]byte, error) {
	return ReadPacketInto(r, new([]byte), maxBytes)
}

// ReadPacketInto is like ReadPacket, but reads a packet that does not fit into r's buffer into
// *buffer, which it grows if necessary.
func ReadPacketInto(r *bufio.Reader, buffer *[]byte, maxBytes int32) ([]byte, error) {
	length, err := PeekLength(r)
	if err != nil {
		return nil, err
	}
	if length < 0 || length > maxBytes {
		return nil, fmt.Errorf("a packet of %d bytes, and at most %d are read (jute.maxbuffer)", length, maxBytes)
	}
	if total := lengthBytes + int(length); total <= r.Size() {
		packet, err := r.Peek(total)
		if err != nil {
			return nil, err
		}
		r.Discard(total) // This cannot fail after Peek.
		return packet[lengthBytes:], nil
	}
	r.Discard(lengthBytes)
	packet := bytes.NewBuffer((*buffer)[:0])
	_, err = io.CopyN(packet, r, int64(length))
	*buffer = packet.Bytes()
	return *buffer, err
}

// HasPacket reports whether the next packet is entirely in r's buffer, so that reading it will not
// block.
func HasPacket(r *bufio.Reader) bool {
	if r.Buffered() < lengthBytes {
		return false
	}
	header, _ := r.Peek(lengthBytes)
	return uint64(r.Buffered()-lengthBytes) >= uint64(binary.BigEndian.Uint32(header))
}
