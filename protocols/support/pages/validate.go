package pages

import (
	"encoding/binary"
	"errors"
	"slices"
)

// errMalformed is the error for a map that no sequence of changes produces.
var errMalformed = errors.New("pages: the map is malformed")

// Validate returns an error unless the map, which may come from a peer, is safe to use, and isValid accepts
// each entry. The key is valid only during that call. The other methods do not check their pages, for speed.
func (p *Map) Validate(isValid func(key []byte, value string) bool) error {
	var key []byte
	isFirst := true
	for _, group := range p.Groups {
		if len(group) == 0 || slices.ContainsFunc(group, func(page string) bool { return page == "" || page[0] != 0 }) {
			return errMalformed
		}
		for _, page := range group {
			for scanner := (Scanner{Rest: page}); scanner.Rest != ""; isFirst = false {
				shared := scanner.Number()
				rest := scanner.Text()
				value := scanner.Text()
				if scanner.Failed || shared > uint64(len(key)) || !isFirst && rest <= string(key[shared:]) {
					return errMalformed
				}
				key = append(key[:shared], rest...)
				if !isValid(key, value) {
					return errMalformed
				}
			}
		}
	}
	return nil
}

// Scanner reads varints and length-prefixed strings from bytes that may be malformed.
type Scanner struct {
	// Rest holds what has not been read.
	Rest string
	// Failed is true once a read has found no whole value. Such a read returns zero.
	Failed bool
}

// Number reads an unsigned varint.
func (s *Scanner) Number() (number uint64) {
	for at := range min(len(s.Rest), binary.MaxVarintLen64) {
		b := s.Rest[at]
		number |= uint64(b&0x7f) << (7 * at)
		if b < 0x80 {
			s.Rest = s.Rest[at+1:]
			return number
		}
	}
	s.Failed = true
	return 0
}

// Text reads a string that is preceded by its length.
func (s *Scanner) Text() (text string) {
	length := s.Number()
	if length > uint64(len(s.Rest)) {
		s.Failed = true
		return ""
	}
	text, s.Rest = s.Rest[:length], s.Rest[length:]
	return text
}
