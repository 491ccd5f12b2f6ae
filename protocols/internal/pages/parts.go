package pages

import (
	"errors"
	"slices"
)

// Part is a part of a Map's shelves, as Cut makes them.
type Part struct {
	Shelves [][]string
	// ShelfGoesOn says that the last shelf continues in the first shelf of the next part,
	// PageGoesOn that its last page does too.
	ShelfGoesOn, PageGoesOn bool
}

// partHead and pageHead are the maximum overhead in the canonical bytes of a Part, and of
// each of its pages with its shelf, beyond the page contents.
const (
	partHead = 16
	pageHead = 20
)

// Cut returns at least one part, always the same for equal shelves. The canonical bytes of
// each are at most size, if that is not tiny; pages that are too long are cut. The parts share
// shelves with the map, which must not be changed afterwards.
func (p *Map) Cut(size int) []Part {
	most := max(size-partHead-pageHead, 1)
	var parts []Part
	var part Part
	room := most
	end := func(shelf, page bool) {
		part.ShelfGoesOn, part.PageGoesOn = shelf, page
		parts = append(parts, part)
		part, room = Part{}, most
		if shelf {
			part.Shelves = [][]string{nil}
		}
	}
	for _, shelf := range p.Shelves {
		bytes := 0
		for _, page := range shelf {
			bytes += len(page) + pageHead
		}
		if bytes < room { // shared, for the same reason as in Copy
			part.Shelves, room = append(part.Shelves, slices.Clip(shelf)), room-bytes
			continue
		}
		part.Shelves = append(part.Shelves, nil)
		for i, page := range shelf {
			for {
				piece := page[:min(len(page), max(room, 1))]
				last := len(part.Shelves) - 1
				part.Shelves[last] = append(part.Shelves[last], piece)
				room -= len(piece) + pageHead
				if page = page[len(piece):]; page == "" {
					break
				}
				end(true, true)
			}
			if room <= 0 {
				end(i+1 < len(shelf), false)
			}
		}
	}
	end(false, false)
	return parts
}

// Join reassembles the shelves from their parts, given in order.
func Join(parts []Part) ([][]string, error) {
	var shelves [][]string
	var piece []byte // of a page that goes on
	shelfGoesOn := false
	for _, part := range parts {
		for i, pages := range part.Shelves {
			if i > 0 || !shelfGoesOn {
				shelves = append(shelves, nil)
			}
			shelf := &shelves[len(shelves)-1]
			for j, page := range pages {
				if part.PageGoesOn && i == len(part.Shelves)-1 && j == len(pages)-1 {
					piece = append(piece, page...)
					continue
				}
				if len(piece) > 0 {
					page = string(append(piece, page...))
					piece = piece[:0]
				}
				*shelf = append(*shelf, page)
			}
		}
		shelfGoesOn = part.ShelfGoesOn && len(shelves) > 0
	}
	if len(piece) > 0 || shelfGoesOn {
		return nil, errors.New("pages: the parts end within a page or a shelf")
	}
	for i, shelf := range shelves {
		shelves[i] = slices.Clip(shelf) // as those of a copy
	}
	return shelves, nil
}
