package datadir

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

// snappyStream reads what Java's SnappyOutputStream wrote: a header of 16 bytes, then blocks with
// their lengths before them, 32 bits with the most significant byte first.
type snappyStream struct {
	from  io.Reader
	begun bool
	block []byte // what is left of it
}

const (
	snappyMagic = "\x82SNAPPY\x00"
	// snappyMost is the maximum size of a block in bytes; the default size is 32 KiB.
	snappyMost = 1 << 26
)

// Read implements io.Reader.
func (s *snappyStream) Read(b []byte) (int, error) {
	if !s.begun {
		var header [16]byte
		if _, err := io.ReadFull(s.from, header[:]); err != nil || string(header[:8]) != snappyMagic {
			return 0, errors.New("it does not begin as a stream of Snappy")
		}
		s.begun = true
	}
	for len(s.block) == 0 {
		var length [4]byte
		if _, err := io.ReadFull(s.from, length[:]); err != nil {
			return 0, err
		}
		n := int64(binary.BigEndian.Uint32(length[:]))
		packed, err := io.ReadAll(io.LimitReader(s.from, min(n, snappyMost)))
		if err != nil {
			return 0, err
		}
		if int64(len(packed)) < n {
			return 0, io.ErrUnexpectedEOF
		}
		if s.block, err = unsnap(packed); err != nil {
			return 0, err
		}
	}
	n := copy(b, s.block)
	s.block = s.block[n:]
	return n, nil
}

// unsnap decompresses a block: its length as a varint, then literals and copies of what was before.
// See github.com/google/snappy, format_description.txt.
func unsnap(packed []byte) ([]byte, error) {
	wrong := errors.New("it has a block that Snappy did not write")
	length, n := binary.Uvarint(packed)
	if n <= 0 || length > snappyMost {
		return nil, wrong
	}
	packed = packed[n:]
	var out []byte
	for len(packed) > 0 {
		tag := packed[0]
		size := int(tag>>2) + 1
		extra := [...]int{0, 1, 2, 4}[tag&3] // bytes of the offset of a copy
		if literal := tag&3 == 0; literal && size > 60 {
			extra = size - 60
		}
		if len(packed) < 1+extra {
			return nil, wrong
		}
		number := 0
		for i := extra; i > 0; i-- {
			number = number<<8 | int(packed[i])
		}
		packed = packed[1+extra:]
		switch tag & 3 {
		case 0:
			if size > 60 {
				size = number + 1
			}
			if uint(size) > uint(len(packed)) {
				return nil, wrong
			}
			out = append(out, packed[:size]...)
			packed = packed[size:]
		case 1:
			size, number = int(tag>>2&7)+4, int(tag>>5)<<8|number
			fallthrough
		default:
			if number == 0 || number > len(out) || len(out)+size > int(length) {
				return nil, wrong
			}
			for range size { // a copy may overlap itself
				out = append(out, out[len(out)-number])
			}
		}
	}
	if len(out) != int(length) {
		return nil, fmt.Errorf("it has a block of %d bytes that should have %d", len(out), length)
	}
	return out, nil
}
