package pages

import (
	"errors"
	"slices"

	"quorumlab/protocols"
)

// Part is one piece of a Map that Split has divided for transfer.
type Part struct {
	// Groups holds a consecutive range of the map's pages (strings of packed entries), grouped as
	// in Map.Groups.
	Groups [][]string
	// GroupContinues is true if the last slice in Groups is incomplete, and continues in the next
	// Part.
	GroupContinues bool
	// PageContinues is true if the last string in Groups is incomplete, and continues in the next
	// Part.
	PageContinues bool
}

// These constants bound the encoding overhead, in bytes, when a map is split for transfer: that of
// each chunk, and that of each page of packed entries in a chunk.
const (
	partOverhead = 16
	pageOverhead = 20
)

// Split divides the map into one or more parts for transfer over the network. Equal maps give equal
// parts. No encoded part exceeds maxBytes, provided that maxBytes exceeds the encoding overhead; a
// long entry is spread over several parts. The parts share memory with the map, which must not be
// changed afterwards.
func (p *Map) Split(maxBytes int) []Part {
	most := max(maxBytes-partOverhead-pageOverhead, 1)
	var parts []Part
	var part Part
	room := most
	end := func(group, page bool) {
		part.GroupContinues, part.PageContinues = group, page
		parts = append(parts, part)
		part, room = Part{}, most
		if group {
			part.Groups = [][]string{nil}
		}
	}
	for _, group := range p.Groups {
		bytes := 0
		for _, page := range group {
			bytes += len(page) + pageOverhead
		}
		if bytes < room { // The whole group fits, and is shared as in Copy.
			part.Groups, room = append(part.Groups, slices.Clip(group)), room-bytes
			continue
		}
		part.Groups = append(part.Groups, nil)
		for i, page := range group {
			for {
				piece := page[:min(len(page), max(room, 1))]
				last := len(part.Groups) - 1
				part.Groups[last] = append(part.Groups[last], piece)
				room -= len(piece) + pageOverhead
				page = page[len(piece):]
				if page == "" {
					break
				}
				end(true, true)
			}
			if room <= 0 {
				end(i+1 < len(group), false)
			}
		}
	}
	end(false, false)
	return parts
}

// Join reverses Split, which cuts a Map's content into parts for sending. Given those parts in
// order, it returns the content in the form that Map.Groups holds. It returns an error if the last
// part is missing.
func Join(parts []Part) ([][]string, error) {
	var groups [][]string
	var piece []byte // piece collects a page that spans several parts.
	groupContinues := false
	for _, part := range parts {
		for i, pages := range part.Groups {
			if i > 0 || !groupContinues {
				groups = append(groups, nil)
			}
			group := &groups[len(groups)-1]
			for j, page := range pages {
				if part.PageContinues && i == len(part.Groups)-1 && j == len(pages)-1 {
					piece = append(piece, page...)
					continue
				}
				if len(piece) > 0 {
					page = string(append(piece, page...))
					piece = piece[:0]
				}
				*group = append(*group, page)
			}
		}
		groupContinues = part.GroupContinues && len(groups) > 0
	}
	if len(piece) > 0 || groupContinues {
		return nil, errors.New("pages: the parts end in the middle of a page or a group")
	}
	for i, group := range groups {
		groups[i] = slices.Clip(group) // Without spare capacity, the group counts as shared.
	}
	return groups, nil
}

// SplitOff moves the entries of p into parts of up to maxBytes, and returns the record that wrap makes of each. The map
// keeps its Count. An empty map has no parts.
func SplitOff(p *Map, maxBytes int, wrap func(Part) protocols.Record) (records []protocols.Record) {
	if p.Count == 0 {
		return nil
	}
	for _, part := range p.Split(maxBytes) {
		records = append(records, wrap(part))
	}
	p.Groups = nil
	return records
}

// Rejoin is the inverse of SplitOff, for records of the type R. It returns the other records.
func Rejoin[R any](p *Map, records []protocols.Record, unwrap func(R) Part) (others []protocols.Record, err error) {
	var own []Part
	for _, record := range records {
		if wrapped, isOwn := record.(R); isOwn {
			own = append(own, unwrap(wrapped))
		} else {
			others = append(others, record)
		}
	}
	if len(own) > 0 {
		p.Groups, err = Join(own)
	}
	return others, err
}
