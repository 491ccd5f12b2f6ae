package pages

import (
	"encoding/binary"
	"iter"
	"slices"
	"sort"
	"strings"
)

// Map maps keys to values, in the order of keys.
type Map struct {
	// Shelves hold the pages, in order. Neither a page nor a shelf is empty. Copies share
	// both: only a shelf with spare capacity is this map's own, and may be written to.
	//
	// A page holds entries one after the other, by growing key. An entry is how many
	// bytes its key shares with that of the entry before, the rest of the key, and
	// the value; texts have their length before them, and numbers are varints. The
	// first entry of a page shares nothing.
	Shelves [][]string
	// Count is the number of keys.
	Count int
}

const (
	// pageFull is the maximum size in bytes of a page with several entries; two neighbours
	// that total less than half of it are merged.
	pageFull = 512
	// shelfFull is the maximum number of pages on a shelf.
	shelfFull = 32
)

// spot is where a page is: on which shelf, and its place there.
type spot struct{ shelf, place int }

// keyAt returns how many bytes the key of the entry at an offset shares with the one
// before, the rest of it, and where the value begins, its length included.
func keyAt(page string, at int) (shared int, rest string, body int) {
	shared, at = numberAt(page, at)
	rest, body = textAt(page, at)
	return shared, rest, body
}

// appendHead appends what is before the value of an entry: how many bytes its key shares
// with that of the entry before, and the rest of it.
func appendHead(dst []byte, shared int, rest string) []byte {
	dst = binary.AppendUvarint(dst, uint64(shared))
	dst = binary.AppendUvarint(dst, uint64(len(rest)))
	return append(dst, rest...)
}

// common returns how many bytes two texts share at their beginning.
func common(a, b string) int {
	n := 0
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}

// numberAt returns the number that begins at an offset, and where it ends.
func numberAt(page string, from int) (number, to int) {
	shift := 0
	for {
		b := page[from]
		from++
		number |= int(b&0x7f) << shift
		if b < 0x80 {
			return number, from
		}
		shift += 7
	}
}

// textAt returns the text that begins, with its length, at an offset, and where it ends.
func textAt(page string, from int) (text string, to int) {
	length, from := numberAt(page, from)
	to = from + length
	return page[from:to], to
}

// Copy returns a map that holds the same. Later changes of either do not touch the other.
func (p *Map) Copy() Map {
	for i, shelf := range p.Shelves {
		if cap(shelf) > len(shelf) { // the others are shared already, and may be being read
			p.Shelves[i] = slices.Clip(shelf)
		}
	}
	return Map{Shelves: slices.Clone(p.Shelves), Count: p.Count}
}

// Size returns how many bytes the pages have.
func (p *Map) Size() int {
	bytes := 0
	for _, shelf := range p.Shelves {
		for _, page := range shelf {
			bytes += len(page)
		}
	}
	return bytes
}

// All returns the keys and their values, in order. It is valid until the next change.
func (p *Map) All() iter.Seq2[string, string] { return p.From("") }

// From is like All but starts at the given key. The values are substrings of pages:
// retaining a value retains its page.
func (p *Map) From(from string) iter.Seq2[string, string] {
	return func(yield func(key, value string) bool) {
		if len(p.Shelves) == 0 {
			return
		}
		for at, more := p.page(from), true; more; at, more = p.next(at) {
			page := p.at(at)
			var key []byte
			for at := 0; at < len(page); {
				shared, rest, body := keyAt(page, at)
				value, next := textAt(page, body)
				key, at = append(key[:shared], rest...), next
				if string(key) >= from && !yield(string(key), value) {
					return
				}
			}
		}
	}
}

// Suffixes returns, in order, what follows the prefix in each key that begins with it. It allocates
// nothing per key, so each suffix is valid only until the next one.
func (p *Map) Suffixes(prefix string) iter.Seq[[]byte] {
	return func(yield func(suffix []byte) bool) {
		if len(p.Shelves) == 0 {
			return
		}
		key := make([]byte, 0, 128)
		found := false
		for at, more := p.page(prefix), true; more; at, more = p.next(at) {
			page := p.at(at)
			for at := 0; at < len(page); {
				shared, rest, body := keyAt(page, at)
				_, at = textAt(page, body)
				key = append(key[:shared], rest...)
				// A key that shares the prefix with the previous match is a match too.
				if !found || shared < len(prefix) {
					if string(key) < prefix {
						continue
					}
					if found = len(key) >= len(prefix) && string(key[:len(prefix)]) == prefix; !found {
						return
					}
				}
				if !yield(key[len(prefix):]) {
					return
				}
			}
		}
	}
}

// page returns the location of the page where a key is or would be; a page must exist.
func (p *Map) page(key string) spot {
	behind := func(page string) bool {
		first, _ := textAt(page, 1) // behind the number of bytes that it shares, which is 0
		return first > key
	}
	shelf := sort.Search(len(p.Shelves)-1, func(i int) bool { return behind(p.Shelves[i+1][0]) })
	pages := p.Shelves[shelf][1:]
	return spot{shelf, sort.Search(len(pages), func(i int) bool { return behind(pages[i]) })}
}

// at returns the page at a spot.
func (p *Map) at(s spot) string { return p.Shelves[s.shelf][s.place] }

// next returns the location of the following page, if there is one.
func (p *Map) next(s spot) (spot, bool) {
	if s.place++; s.place == len(p.Shelves[s.shelf]) {
		s = spot{s.shelf + 1, 0}
	}
	return s, s.shelf < len(p.Shelves)
}

// before returns the location of the preceding page, if there is one.
func (p *Map) before(s spot) (spot, bool) {
	if s.place > 0 {
		return spot{s.shelf, s.place - 1}, true
	} else if s.shelf == 0 {
		return s, false
	}
	return spot{s.shelf - 1, len(p.Shelves[s.shelf-1]) - 1}, true
}

// place is where the entry of a key is in a page, or would be: from one offset to another,
// where the next one begins.
type place struct {
	found    bool
	value    string
	from, to int
	// shared is how many bytes the key shares with that of the entry before.
	shared int
}

// find needs only the key it is looking for: an entry that shares more with its predecessor
// than the predecessor shares with the key is on the same side of the key, and one that
// shares less comes after the key.
func find(page, key string) place {
	var p place
	for p.from < len(page) {
		shared, rest, body := keyAt(page, p.from)
		value, next := textAt(page, body)
		if shared < p.shared {
			break
		}
		if shared == p.shared {
			wanted := key[shared:]
			n := common(rest, wanted)
			if n == len(rest) && n == len(wanted) {
				p.found, p.value, p.to = true, value, next
				return p
			}
			if n == len(wanted) || n < len(rest) && rest[n] > wanted[n] {
				break
			}
			p.shared += n
		}
		p.from = next
	}
	p.to = p.from
	return p
}

// Get returns the value of a key, and whether it has one. It is a part of its page, as with From.
func (p *Map) Get(key string) (value string, found bool) {
	if len(p.Shelves) == 0 {
		return "", false
	}
	at := find(p.at(p.page(key)), key)
	return at.value, at.found
}

// Set gives a key a value.
func (p *Map) Set(key, value string) {
	if len(p.Shelves) == 0 {
		p.Shelves = append(p.Shelves, []string{""})
	}
	where := p.page(key)
	page := p.at(where)
	at := find(page, key)
	if !at.found {
		p.Count++
	}
	if !at.found && len(page) > pageFull { // one large entry, which need not be copied
		own := string(binary.AppendUvarint(appendHead(nil, 0, key), uint64(len(value)))) + value
		if at.from == 0 {
			p.replace(where, own, page)
		} else {
			p.replace(where, page, own)
		}
		return
	}
	// These have room for most keys, so they need no allocation.
	entry := binary.AppendUvarint(appendHead(make([]byte, 0, 64), at.shared, key[at.shared:]), uint64(len(value)))
	var behind []byte
	if !at.found && at.to < len(page) {
		if shared, rest, body := keyAt(page, at.to); shared == at.shared { // it shares more with the new one
			n := common(rest, key[shared:])
			behind, at.to = appendHead(make([]byte, 0, 64), shared+n, rest[n:]), body
		}
	}
	page = page[:at.from] + string(entry) + value + string(behind) + page[at.to:]
	if _, more := p.next(where); len(page) > pageFull {
		p.replace(where, split(page, !more)...)
	} else {
		p.replace(where, page)
	}
}

// replace replaces one page with zero or more pages. An overfull shelf is split in two, and
// an empty one is removed.
func (p *Map) replace(at spot, pages ...string) {
	shelf := p.Shelves[at.shelf]
	if cap(shelf) == len(shelf) {
		shelf = append(make([]string, 0, len(shelf)+2), shelf...)
	}
	shelf = slices.Replace(shelf, at.place, at.place+1, pages...)
	p.Shelves[at.shelf] = shelf
	if half := len(shelf) / 2; len(shelf) > shelfFull {
		p.Shelves = slices.Insert(p.Shelves, at.shelf+1, shelf[half:])
		p.Shelves[at.shelf] = shelf[:half:half]
	} else if len(shelf) == 0 {
		p.Shelves = slices.Delete(p.Shelves, at.shelf, at.shelf+1)
	}
}

// split divides an overlong page with several entries: it cuts at half its bytes or, for
// the last page, at the end, which suits keys that arrive in order.
func split(page string, last bool) []string {
	middle := len(page) / 2
	if last {
		middle = pageFull * 7 / 8
	}
	var key []byte
	for at := 0; len(page) > pageFull; {
		shared, rest, body := keyAt(page, at)
		_, next := textAt(page, body)
		key = append(key[:shared], rest...)
		switch {
		case at > 0 && (at >= middle || next == len(page)):
			behind := string(appendHead(nil, 0, string(key))) + page[body:]
			return append(split(strings.Clone(page[:at]), false), split(behind, last)...)
		case next == len(page):
			return []string{page}
		}
		at = next
	}
	return []string{page}
}

// Remove takes a key's value away, and reports whether it had one.
func (p *Map) Remove(key string) bool {
	if len(p.Shelves) == 0 {
		return false
	}
	where := p.page(key)
	page := p.at(where)
	at := find(page, key)
	if !at.found {
		return false
	}
	p.Count--
	var behind []byte
	if at.to < len(page) {
		if shared, rest, body := keyAt(page, at.to); shared > at.shared { // with the one that goes
			behind, at.to = appendHead(nil, at.shared, key[at.shared:shared]+rest), body
		}
	}
	page = page[:at.from] + string(behind) + page[at.to:]
	if page == "" {
		p.replace(where)
		return true
	}
	p.replace(where, page)
	if before, ok := p.before(where); !ok || !p.join(before, where) {
		if next, ok := p.next(where); ok {
			p.join(where, next)
		}
	}
	return true
}

// join makes one page of two neighbours, if both are small.
func (p *Map) join(at, next spot) bool {
	one, two := p.at(at), p.at(next)
	if len(one)+len(two) >= pageFull/2 {
		return false
	}
	_, first, body := keyAt(two, 0)
	shared := find(one, first).shared
	p.replace(at, one+string(appendHead(nil, shared, first[shared:]))+two[body:])
	p.replace(next)
	return true
}
