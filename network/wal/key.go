package wal

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"hash/crc32"
)

// Each segment has a random key, and each frame carries two tags that only this key produces. A checksum
// would not do, even with a salt. CRCs are linear, so a client could choose a value whose torn form, which
// ends in zeros or in older data, has the same checksum as the whole, whatever the salt is.

const (
	secretBytes = 16
	tagBytes    = 16
	// pageBytes is the size of a page of the operating system's cache on most machines.
	pageBytes = 4 << 10
	// keyRecordBytes is the size of a stored key: the segment's number (8 bytes), the secret, whether
	// the file is reused (1), and a checksum (4).
	keyRecordBytes = 8 + secretBytes + 1 + 4
	// preambleBytes is the offset of a segment's first frame. The key is stored at the start of the
	// first page and of the second, so that the loss of one page does not lose it.
	preambleBytes = pageBytes + keyRecordBytes
)

// segmentKey computes the tags of one segment's frames, with AES-GMAC. It is not safe for concurrent use.
type segmentKey struct {
	secret [secretBytes]byte
	mac    cipher.AEAD
	// nonce and lastTag are fields so that computing a tag allocates nothing.
	nonce   [12]byte
	lastTag [tagBytes]byte
}

// framePart tells a frame's two tags apart.
type framePart byte

const (
	partHeader framePart = iota
	partPayload
)

// drawKey returns a new random key.
func drawKey() (*segmentKey, error) {
	var secret [secretBytes]byte
	rand.Read(secret[:]) // It never fails.
	return newKey(secret)
}

func newKey(secret [secretBytes]byte) (*segmentKey, error) {
	block, err := aes.NewCipher(secret[:])
	if err != nil {
		return nil, err
	}
	mac, err := cipher.NewGCM(block)
	if err != nil {
		return nil, err
	}
	return &segmentKey{secret: secret, mac: mac}, nil
}

// tag returns the tag of a part of the frame with the given sequence number. The result is valid until
// the next call.
func (k *segmentKey) tag(part framePart, sequence uint64, content []byte) []byte {
	k.nonce[0] = byte(part)
	binary.BigEndian.PutUint64(k.nonce[4:], sequence)
	return k.mac.Seal(k.lastTag[:0], k.nonce[:], nil, content)
}

// keyRecord is the form in which a segment stores its key.
type keyRecord struct {
	segment  uint64
	secret   [secretBytes]byte
	isReused bool
}

func (r keyRecord) encode() []byte {
	b := append(encodeUint64s(r.segment), r.secret[:]...)
	if r.isReused {
		b = append(b, 1)
	} else {
		b = append(b, 0)
	}
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

// appendPreamble appends the first preambleBytes of a segment to b.
func (r keyRecord) appendPreamble(b []byte) []byte {
	b = append(b, r.encode()...)
	b = append(b, make([]byte, pageBytes-keyRecordBytes)...)
	return append(b, r.encode()...)
}

// parseKeyRecord returns the record at the given offset of a segment's file. ok is false if it is
// damaged, or remains of an earlier segment.
func parseKeyRecord(file []byte, offset int, segment uint64) (r keyRecord, ok bool) {
	if len(file) < offset+keyRecordBytes {
		return keyRecord{}, false
	}
	b := file[offset:]
	r = keyRecord{segment: segment, secret: [secretBytes]byte(b[8:]), isReused: b[8+secretBytes] == 1}
	return r, bytes.HasPrefix(b, r.encode())
}
