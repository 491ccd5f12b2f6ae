package pages

import (
	"encoding/binary"
	"iter"
	"slices"
	"sort"
	"strings"
)

// Map is a compact map from strings to strings that is sorted by key and cheap to copy. It packs
// consecutive entries into small immutable strings called pages, which copies of the map share.
type Map struct {
	// Groups holds the pages in order. No page or group is empty. Copies of the map share pages and
	// groups; a group may be modified in place only if it has spare capacity, which marks it as not
	// shared.
	//
	// A page is a sequence of entries in increasing order of keys. An entry consists of the length
	// of the prefix that its key shares with the previous key, the rest of the key, and the value.
	// Numbers are varints, and each string is preceded by its length. The first entry of a page has
	// a shared length of 0.
	Groups [][]string
	// Count is the number of keys.
	Count int
}

// maxPageSize is the maximum size in bytes of a page, a string into which several consecutive map
// entries are packed. Two adjacent pages that together have less than half of it are merged.
const maxPageSize = 512

// pageRef locates a page, a string of packed map entries, in the map's two-level slice: by the
// index of its group of pages, and its index in that group.
type pageRef struct{ group, index int }

// keyAt decodes the prefix-compressed key of the map entry at byte offset in page, a string of
// packed entries. It returns the number of leading bytes shared with the previous key, the rest of
// the key, and the byte offset of the entry's value.
func keyAt(page string, offset int) (shared int, rest string, valueOffset int) {
	shared, offset = numberAt(page, offset)
	rest, valueOffset = textAt(page, offset)
	return shared, rest, valueOffset
}

// appendKey appends the prefix-compressed key of a map entry to dst. shared is the number of
// leading bytes that the key shares with the previous key, and rest is the remainder of the key.
func appendKey(dst []byte, shared int, rest string) []byte {
	dst = binary.AppendUvarint(dst, uint64(shared))
	dst = binary.AppendUvarint(dst, uint64(len(rest)))
	return append(dst, rest...)
}

// commonPrefix returns the length of the longest common prefix of two strings.
func commonPrefix(a, b string) int {
	n := 0
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}

// numberAt decodes the varint that starts at page[start], where page is a string of packed map
// entries. It returns the number and the byte offset of its end.
func numberAt(page string, start int) (number, end int) {
	shift := 0
	for {
		b := page[start]
		start++
		number |= int(b&0x7f) << shift
		if b < 0x80 {
			return number, start
		}
		shift += 7
	}
}

// textAt decodes the length-prefixed string that starts at page[start], where page is a string of
// packed map entries. It returns the string and the byte offset of its end.
func textAt(page string, start int) (text string, end int) {
	length, start := numberAt(page, start)
	end = start + length
	return page[start:end], end
}

// Copy returns a map with the same content. Later changes to either map do not affect the other.
func (p *Map) Copy() Map {
	for i, group := range p.Groups {
		if cap(group) > len(group) { // Other groups are already shared, and another goroutine may be reading them.
			p.Groups[i] = slices.Clip(group)
		}
	}
	return Map{Groups: slices.Clone(p.Groups), Count: p.Count}
}

// Size returns the total size in bytes of the map's keys and values in their packed form.
func (p *Map) Size() int {
	bytes := 0
	for _, group := range p.Groups {
		for _, page := range group {
			bytes += len(page)
		}
	}
	return bytes
}

// All returns an iterator over the keys and values in order. The map must not be changed while it
// is in use.
func (p *Map) All() iter.Seq2[string, string] { return p.From("") }

// From returns an iterator over the entries whose key is at least start, in order. The values are
// substrings of the map's packed storage, so retaining a value also retains its neighbors' memory.
func (p *Map) From(start string) iter.Seq2[string, string] {
	return func(yield func(key, value string) bool) {
		if len(p.Groups) == 0 {
			return
		}
		for at, more := p.findPage(start), true; more; at, more = p.next(at) {
			page := p.at(at)
			var key []byte
			for at := 0; at < len(page); {
				shared, rest, body := keyAt(page, at)
				value, next := textAt(page, body)
				key, at = append(key[:shared], rest...), next
				if string(key) >= start && !yield(string(key), value) {
					return
				}
			}
		}
	}
}

// entry is a map entry as a page holds it. Its key consists of the first shared bytes of the previous
// key, and rest.
type entry struct {
	shared      int
	rest, value string
}

// scan calls visit for the entries whose keys begin with prefix, in order, until it returns false. The
// key before the first counts as prefix itself. scan copies nothing, however long the keys are.
func (p *Map) scan(prefix string, visit func(entry) bool) {
	if len(p.Groups) == 0 {
		return
	}
	ref := p.findPage(prefix)
	offset := find(p.at(ref), prefix).from
	// A page begins with a whole key. Comparing each with a long prefix would cost much more than visit does.
	last := ref
	if len(prefix) > maxComparedPrefix {
		last = p.searchPages(func(page string) bool { return beginsAfter(page, prefix) && !beginsWith(page, prefix) })
	}
	isInside := ref != last
	for more := true; more; ref, more = p.next(ref) {
		isInside = isInside && ref != last
		for page := p.at(ref); offset < len(page); {
			var e entry
			e.shared, e.rest, offset = keyAt(page, offset)
			e.value, offset = textAt(page, offset)
			if !isInside && e.shared < len(prefix) && !strings.HasPrefix(e.rest, prefix[e.shared:]) || !visit(e) {
				return
			}
		}
		offset = 0
	}
}

// maxComparedPrefix is the length of a prefix above which scan first searches for its last page.
const maxComparedPrefix = 256

// searchPages returns the last page for which isBeyond is false, or else the first page. isBeyond must be
// true for all pages after one for which it is.
func (p *Map) searchPages(isBeyond func(page string) bool) pageRef {
	group := sort.Search(len(p.Groups)-1, func(i int) bool { return isBeyond(p.Groups[i+1][0]) })
	pages := p.Groups[group][1:]
	return pageRef{group, sort.Search(len(pages), func(i int) bool { return isBeyond(pages[i]) })}
}

// beginsWith reports whether the first key of a page has the prefix.
func beginsWith(page, prefix string) bool {
	first, _ := textAt(page, 1)
	return strings.HasPrefix(first, prefix)
}

// Suffixes returns an iterator over the keys that begin with prefix, in order and with the prefix
// removed. It reuses one buffer, so each suffix is valid only until the next.
func (p *Map) Suffixes(prefix string) iter.Seq[[]byte] {
	return func(yield func(suffix []byte) bool) {
		suffix := make([]byte, 0, 128)
		p.scan(prefix, func(e entry) bool {
			if kept := e.shared - len(prefix); kept >= 0 {
				suffix = append(suffix[:kept], e.rest...)
			} else {
				suffix = append(suffix[:0], e.rest[-kept:]...)
			}
			return yield(suffix)
		})
	}
}

// Values returns an iterator over the values of the keys that begin with prefix, in order.
func (p *Map) Values(prefix string) iter.Seq[string] {
	return func(yield func(value string) bool) {
		p.scan(prefix, func(e entry) bool { return yield(e.value) })
	}
}

// findPage locates the page (a string of packed entries) that holds a key, or into which the key
// would be inserted. The map must not be empty.
func (p *Map) findPage(key string) pageRef {
	return p.searchPages(func(page string) bool { return beginsAfter(page, key) })
}

// beginsAfter reports whether the first key of a page is greater than key.
func beginsAfter(page, key string) bool {
	first, _ := textAt(page, 1) // Byte 0 is the shared length, which is 0.
	return first > key
}

// Hint is the place at which a key was looked up. It spares the search for that key or a slightly greater
// one, which in a large map consists of cache misses. A stale or zero Hint never changes a result.
type Hint struct {
	group int32
	index uint16
	isSet bool
}

// hint returns the Hint for a page.
func (ref pageRef) hint() Hint {
	return Hint{group: int32(ref.group), index: uint16(ref.index), isSet: true}
}

// findPageNear is like findPage, but first tries the page of the hint and the one after it.
func (p *Map) findPageNear(hint Hint, key string) pageRef {
	ref := pageRef{int(hint.group), int(hint.index)}
	if !hint.isSet || ref.group >= len(p.Groups) || ref.index >= len(p.Groups[ref.group]) || beginsAfter(p.at(ref), key) {
		return p.findPage(key)
	}
	for range 2 {
		next, more := p.next(ref)
		if !more || beginsAfter(p.at(next), key) {
			return ref
		}
		ref = next
	}
	return p.findPage(key)
}

// at returns the page, a string of packed map entries, that ref locates.
func (p *Map) at(ref pageRef) string { return p.Groups[ref.group][ref.index] }

// next returns the location of the page of map entries that follows ref in key order, and reports
// whether there is one.
func (p *Map) next(ref pageRef) (pageRef, bool) {
	ref.index++
	if ref.index == len(p.Groups[ref.group]) {
		ref = pageRef{ref.group + 1, 0}
	}
	return ref, ref.group < len(p.Groups)
}

// previous returns the location of the page of map entries that precedes ref in key order, and
// reports whether there is one.
func (p *Map) previous(ref pageRef) (pageRef, bool) {
	if ref.index > 0 {
		return pageRef{ref.group, ref.index - 1}, true
	} else if ref.group == 0 {
		return ref, false
	}
	return pageRef{ref.group - 1, len(p.Groups[ref.group-1]) - 1}, true
}

// entryPosition is the result of searching for a key in a page, a string of packed map entries. The
// entry occupies the bytes [from:to]. If the key is not found, both are the offset at which it
// would be inserted.
type entryPosition struct {
	found    bool
	value    string
	from, to int
	// shared is the length of the prefix that the key shares with the previous entry's key.
	shared int
}

// find searches for key in page, a string of sorted map entries in which each key omits the prefix
// that it shares with the key before it. It returns the position and value of the entry, or else
// the position at which it would be inserted.
func find(page, key string) entryPosition {
	var p entryPosition
	for p.from < len(page) {
		shared, rest, body := keyAt(page, p.from)
		value, next := textAt(page, body)
		if shared < p.shared {
			break
		}
		if shared == p.shared {
			wanted := key[shared:]
			n := commonPrefix(rest, wanted)
			if n == len(rest) && n == len(wanted) {
				p.found = true
				p.value = value
				p.to = next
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

// Get returns the value of a key, and reports whether the key exists. The value is a substring of
// the map's packed storage, so retaining it also retains its neighbors' memory.
func (p *Map) Get(key string) (value string, found bool) { return p.GetNear(&Hint{}, key) }

// GetNear is like Get, but begins at a hint, and moves that to the key.
func (p *Map) GetNear(hint *Hint, key string) (value string, found bool) {
	if len(p.Groups) == 0 {
		return "", false
	}
	where := p.findPageNear(*hint, key)
	*hint = where.hint()
	at := find(p.at(where), key)
	return at.value, at.found
}

// Set inserts a key or replaces its value.
func (p *Map) Set(key, value string) { p.SetJoined(Hint{}, key, nil, "", value) }

// SetJoined is like Set with the value string(head)+middle+tail, but begins at a hint, and copies a long
// middle or tail only once.
func (p *Map) SetJoined(hint Hint, key string, head []byte, middle, tail string) {
	valueSize := uint64(len(head) + len(middle) + len(tail))
	if len(p.Groups) == 0 {
		p.Groups = append(p.Groups, []string{""})
		hint = Hint{} // The empty page has no first key to compare.
	}
	where := p.findPageNear(hint, key)
	page := p.at(where)
	at := find(page, key)
	if !at.found {
		p.Count++
	}
	if valueSize > maxPageSize || !at.found && len(page) > maxPageSize { // A large entry is not worth copying again.
		own := string(binary.AppendUvarint(appendKey(nil, 0, key), valueSize)) + string(head) + middle + tail
		pages := []string{page[:at.from], own, restOfPage(page, at.to, key)}
		p.replace(where, slices.DeleteFunc(pages, func(page string) bool { return page == "" })...)
		return
	}
	// Buffers of 64 bytes hold most keys, and stay on the stack.
	entry := binary.AppendUvarint(appendKey(make([]byte, 0, 64), at.shared, key[at.shared:]), valueSize)
	var after []byte
	if !at.found && at.to < len(page) {
		if shared, rest, body := keyAt(page, at.to); shared == at.shared { // The next key may share more with the new one.
			n := commonPrefix(rest, key[shared:])
			after, at.to = appendKey(make([]byte, 0, 64), shared+n, rest[n:]), body
		}
	}
	page = page[:at.from] + string(entry) + string(head) + middle + tail + string(after) + page[at.to:]
	if _, more := p.next(where); len(page) > maxPageSize {
		p.replace(where, splitPage(page, !more)...)
	} else {
		p.replace(where, page)
	}
}

// restOfPage returns the entries from offset on as a page of their own. key is at least the key before them,
// and less than their first.
func restOfPage(page string, offset int, key string) string {
	if offset == 0 || offset == len(page) {
		return page[offset:]
	}
	shared, rest, body := keyAt(page, offset)
	return string(appendKey(nil, 0, key[:shared]+rest)) + page[body:]
}

// splitPage divides page, a string of packed map entries that has grown too large, into smaller
// pages. It normally cuts in the middle. If isLastPage is true it cuts near the end, which leaves
// full pages when keys are inserted in order.
func splitPage(page string, isLastPage bool) []string {
	middle := len(page) / 2
	if isLastPage {
		middle = maxPageSize * 7 / 8
	}
	var key []byte
	for at := 0; len(page) > maxPageSize; {
		shared, rest, body := keyAt(page, at)
		_, next := textAt(page, body)
		key = append(key[:shared], rest...)
		switch {
		case at > 0 && (at >= middle || next == len(page)):
			after := string(appendKey(nil, 0, string(key))) + page[body:]
			return append(splitPage(strings.Clone(page[:at]), false), splitPage(after, isLastPage)...)
		case next == len(page):
			return []string{page}
		}
		at = next
	}
	return []string{page}
}

// Remove deletes a key, and reports whether it existed.
func (p *Map) Remove(key string) bool {
	if len(p.Groups) == 0 {
		return false
	}
	where := p.findPage(key)
	page := p.at(where)
	at := find(page, key)
	if !at.found {
		return false
	}
	p.Count--
	var after []byte
	if at.to < len(page) {
		if shared, rest, body := keyAt(page, at.to); shared > at.shared { // The next key depends on the removed one.
			after, at.to = appendKey(nil, at.shared, key[at.shared:shared]+rest), body
		}
	}
	p.shrink(where, page[:at.from]+string(after)+page[at.to:])
	return true
}

// RemoveSorted deletes the given keys, which exist and are in increasing order. It rewrites each page
// once, however many of the keys it has.
func (p *Map) RemoveSorted(keys []string) {
	p.Count -= len(keys)
	key, kept := make([]byte, 0, 64), make([]byte, 0, maxPageSize) // These stay on the stack.
	var hint Hint
	for len(keys) > 0 {
		where := p.findPageNear(hint, keys[0])
		hint = where.hint()
		page, before := p.at(where), len(keys)
		kept = kept[:0]
		common := 0 // The key shares this many bytes with the last one that was kept.
		for at := 0; at < len(page); {
			shared, rest, body := keyAt(page, at)
			_, at = textAt(page, body)
			key = append(key[:shared], rest...)
			common = min(common, shared)
			if len(keys) > 0 && string(key) == keys[0] {
				keys = keys[1:]
				continue
			}
			kept = appendKey(kept, common, string(key[common:]))
			kept = append(kept, page[body:at]...)
			common = len(key)
		}
		if len(keys) == before {
			panic("pages: a key to remove is missing or out of order")
		}
		p.shrink(where, string(kept))
	}
}

// shrink replaces a page with one that has fewer entries or none, and merges that with a neighbor if
// both are small.
func (p *Map) shrink(where pageRef, page string) {
	if page == "" {
		p.replace(where)
		return
	}
	p.replace(where, page)
	if before, ok := p.previous(where); !ok || !p.mergePages(before, where) {
		if next, ok := p.next(where); ok {
			p.mergePages(where, next)
		}
	}
}

// mergePages merges the adjacent pages (strings of packed map entries) at left and right if
// together they are small, and reports whether it did.
func (p *Map) mergePages(left, right pageRef) bool {
	one, two := p.at(left), p.at(right)
	if len(one)+len(two) >= maxPageSize/2 {
		return false
	}
	_, first, body := keyAt(two, 0)
	shared := find(one, first).shared
	p.replace(left, one+string(appendKey(nil, shared, first[shared:]))+two[body:])
	p.replace(right)
	return true
}
