package pages

import (
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"
	"testing"
	"unsafe"
	"weak"
)

// ownPage is a value that gets a page of its own.
var ownPage = strings.Repeat("v", maxPageSize+1)

func numberedKey(i int) string { return fmt.Sprintf("%06d", i) }

// wantBalanced checks that neither the list of groups nor any group is much longer than the square root of
// the number of pages, which is given for the time at which it was highest.
func wantBalanced(t *testing.T, p *Map, maxPages int) {
	t.Helper()
	pages := len(slices.Concat(p.Groups...))
	if groups := len(p.Groups); groups > 2*maxSparseness && groups*groups > 2*maxSparseness*pages {
		t.Fatalf("%d pages are in %d groups", pages, groups)
	}
	longest := len(slices.MaxFunc(p.Groups, func(a, b []string) int { return len(a) - len(b) }))
	if longest > minSplitPages && longest*longest > maxPages {
		t.Fatalf("a group has %d of %d pages", longest, maxPages)
	}
}

// A client fills the map in order, and deletes all but one key of each group.
func TestChosenKeysCannotLengthenTheListOfGroups(t *testing.T) {
	const keysPerRound = 20_000
	var p Map
	want := map[string]string{}
	for round := range 4 {
		start := len(p.Groups)
		for i := range keysPerRound {
			p.Set(numberedKey(round*keysPerRound+i), ownPage)
		}
		wantBalanced(t, &p, p.Count)
		var removed []string
		for _, group := range p.Groups[min(start, len(p.Groups)):] {
			for _, page := range group[1:] {
				_, key, _ := keyAt(page, 0)
				removed = append(removed, key)
			}
		}
		before := p.Copy()
		maps.Insert(want, p.All())
		p.RemoveSorted(removed)
		for _, key := range removed {
			delete(want, key)
		}
		_, first, _ := keyAt(p.Groups[len(p.Groups)-1][0], 0)
		p.Remove(first) // This empties a group.
		delete(want, first)
		wantBalanced(t, &p, before.Count)
		if !maps.Equal(maps.Collect(p.All()), want) || len(maps.Collect(before.All())) != before.Count {
			t.Fatalf("round %d has changed other keys, or a copy", round)
		}
	}
}

func TestSmallGroupsOfAnEarlierVersionAreMerged(t *testing.T) {
	const keys = 100_000
	var p Map
	for i := range keys {
		p.Set(numberedKey(i), ownPage)
	}
	p.Groups = slices.Collect(slices.Chunk(slices.Concat(p.Groups...), 16))
	for i := range 16 {
		p.Remove(numberedKey(i))
	}
	wantBalanced(t, &p, keys)
	for i := 16; i < keys; i++ {
		if _, found := p.Get(numberedKey(i)); !found {
			t.Fatalf("key %d is lost", i)
		}
	}
}

func TestDeletedPagesAreNotKeptByTheOtherHalfOfTheirGroup(t *testing.T) {
	var p Map
	for i := range minSplitPages + 1 {
		p.Set(numberedKey(i), ownPage)
	}
	var pages []weak.Pointer[byte]
	for _, page := range p.Groups[0] {
		pages = append(pages, weak.Make(unsafe.StringData(page)))
	}
	for i := range pages {
		p.Remove(numberedKey(i))
	}
	runtime.GC()
	if at := slices.IndexFunc(pages, func(page weak.Pointer[byte]) bool { return page.Value() != nil }); at >= 0 {
		t.Errorf("page %d is still in memory", at)
	}
	runtime.KeepAlive(p)
}
