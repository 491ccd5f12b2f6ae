package pages

import "slices"

// Adding or removing a page moves the rest of its group, and adding or removing a group moves the rest of
// the map's list. Both lengths are therefore kept near the square root of the number of pages, whatever
// keys a client chooses. With groups of a fixed size, one request could move the list thousands of times.
const (
	// A group is split when it grows beyond minSplitPages, and beyond the number of groups divided by
	// groupsPerPage.
	minSplitPages = 32
	groupsPerPage = 8
	// All groups are formed anew if their number exceeds maxSparseness times their average size. Insertions
	// alone reach half of that.
	maxSparseness = 8 * groupsPerPage
)

// replace replaces the page at ref with zero or more pages. Other references stay valid only if that is one page.
func (p *Map) replace(ref pageRef, pages ...string) {
	group := p.Groups[ref.group]
	if cap(group) == len(group) {
		group = ownCopy(group)
	}
	group = slices.Replace(group, ref.index, ref.index+1, pages...)
	p.Groups[ref.group] = group
	switch {
	case len(pages) > 1 && len(group) > max(minSplitPages, len(p.Groups)/groupsPerPage):
		half := len(group) / 2
		p.Groups[ref.group] = ownCopy(group[:half])
		p.Groups = slices.Insert(p.Groups, ref.group+1, ownCopy(group[half:]))
		p.regroupIfSparse()
	case len(group) == 0:
		p.Groups = slices.Delete(p.Groups, ref.group, ref.group+1)
		p.regroupIfSparse()
	}
}

// ownCopy returns a group with the given pages that may be changed in place. A group that shared an array
// with another would keep that one's pages in memory after they were deleted.
func ownCopy(pages []string) []string {
	return append(make([]string, 0, len(pages)+len(pages)/16+2), pages...)
}

// regroupIfSparse gives all groups half of their largest size if there are too many for their pages. Deletions
// can bring that about, and the snapshots of earlier versions have small groups.
func (p *Map) regroupIfSparse() {
	count := 0
	for _, group := range p.Groups {
		count += len(group)
	}
	if len(p.Groups) <= maxSparseness || len(p.Groups)/maxSparseness <= count/len(p.Groups) {
		return
	}
	size := minSplitPages / 2
	for size < count/size/groupsPerPage/2 {
		size++
	}
	groups := make([][]string, 0, count/size+1)
	buffer := make([]string, 0, size)
	for _, group := range p.Groups {
		for _, page := range group {
			if len(buffer) == size {
				groups = append(groups, ownCopy(buffer))
				buffer = buffer[:0]
			}
			buffer = append(buffer, page)
		}
	}
	p.Groups = append(groups, ownCopy(buffer))
}
