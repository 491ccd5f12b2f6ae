package wasi

import (
	"cmp"
	"encoding/binary"
	"slices"
)

// maxDataGap is the longest run of zeros that joinDataSegments adds between two segments.
const maxDataGap = 4096

// dataSegment is a part of a module's initial memory.
type dataSegment struct {
	// header is the segment's encoding up to its length.
	header []byte
	offset uint64
	bytes  []byte
}

// end returns the address after the segment's last byte.
func (s *dataSegment) end() uint64 { return s.offset + uint64(len(s.bytes)) }

// joinDataSegments returns a module's data section with neighbouring segments joined. Go's linker
// leaves out runs of zeros and so writes up to 100,000 segments, which take as long to load at each
// start as the program takes to initialize. The section is returned unchanged unless all its
// segments have constant offsets and none overlap.
func joinDataSegments(section []byte) []byte {
	segments, ok := readDataSegments(section)
	if !ok {
		return section
	}
	slices.SortStableFunc(segments, func(a, b dataSegment) int { return cmp.Compare(a.offset, b.offset) })
	var joined []*dataSegment
	for _, s := range segments {
		if len(joined) == 0 || s.offset > joined[len(joined)-1].end()+maxDataGap {
			joined = append(joined, &dataSegment{header: s.header, offset: s.offset})
		}
		last := joined[len(joined)-1]
		if s.offset < last.end() {
			return section
		}
		last.bytes = append(append(last.bytes, make([]byte, s.offset-last.end())...), s.bytes...)
	}
	encoded := binary.AppendUvarint(nil, uint64(len(joined)))
	for _, s := range joined {
		encoded = appendSized(append(encoded, s.header...), s.bytes)
	}
	return encoded
}

// readDataSegments decodes a data section. It reports false if the section is damaged, or if a
// segment's offset is not a constant.
func readDataSegments(section []byte) (segments []dataSegment, ok bool) {
	const active, constant, end, signBit = 0, 0x41, 0x0b, 0x40
	c := &cursor{rest: section}
	for count := c.number(); count > 0; count-- {
		from := c.rest
		if c.number() != active || c.bytes(1)[0] != constant {
			return nil, false
		}
		offset, last := c.number(), c.bytes(1)[0]
		header := from[:len(from)-len(c.rest)]
		if last != end || header[len(header)-2]&signBit != 0 {
			return nil, false
		}
		segments = append(segments, dataSegment{header, offset, c.bytes(c.number())})
	}
	return segments, c.err == nil && len(c.rest) == 0
}
