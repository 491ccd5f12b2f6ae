package pages

import (
	"encoding/binary"
	"iter"
)

// Append adds entries whose keys increase, and are greater than all in the map. It is many times faster than Set. It
// returns an error at the first key that is out of order, and the map then has only some of the entries before that.
func (p *Map) Append(entries iter.Seq2[string, string]) error {
	previous, hasPrevious := p.lastKey()
	page, count := make([]byte, 0, maxPageSize), 0
	for key, value := range entries {
		if hasPrevious && key <= previous {
			return errMalformed
		}
		const lengthsBytes = 6
		shared := commonPrefix(previous, key)
		if len(page)+lengthsBytes+len(key)-shared+len(value) > maxPageSize {
			p.appendPage(string(page), count)
			page, count = page[:0], 0
		}
		if count == 0 {
			shared = 0
		}
		page = appendKey(page, shared, key[shared:])
		page = append(binary.AppendUvarint(page, uint64(len(value))), value...)
		previous, hasPrevious = key, true
		count++
	}
	p.appendPage(string(page), count)
	return nil
}

// lastPage locates the last page. The map must not be empty.
func (p *Map) lastPage() pageRef {
	group := len(p.Groups) - 1
	return pageRef{group, len(p.Groups[group]) - 1}
}

// lastKey returns the greatest key, and reports whether there is one.
func (p *Map) lastKey() (last string, exists bool) {
	if len(p.Groups) == 0 {
		return "", false
	}
	first, _ := textAt(p.at(p.lastPage()), 1)
	for key := range p.From(first) {
		last = key
	}
	return last, true
}

// appendPage adds a page with the given number of entries after all others, unless it is empty.
func (p *Map) appendPage(page string, count int) {
	switch {
	case count == 0:
	case len(p.Groups) == 0:
		p.Groups = [][]string{{page}}
	default:
		last := p.lastPage()
		p.replace(last, p.at(last), page)
	}
	p.Count += count
}
