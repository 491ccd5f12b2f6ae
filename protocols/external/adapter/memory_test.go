package adapter

import "testing"

// graphServer is a Server with arbitrary memory.
type graphServer struct {
	Server
	root any
}

// vertex is a part of a data structure with several paths to each part.
type vertex struct {
	value int
	list  []*vertex
	byID  map[int]*vertex
	set   map[*vertex]bool
}

// newClique returns 30 vertices, each of which refers to all others in the way that link says.
func newClique(lastValue int, link func(from, to *vertex)) any {
	all := make([]*vertex, 30)
	for i := range all {
		all[i] = &vertex{value: i, byID: map[int]*vertex{}, set: map[*vertex]bool{}}
	}
	all[len(all)-1].value = lastValue
	for _, from := range all {
		for _, to := range all {
			link(from, to)
		}
	}
	return all[0]
}

// Each structure has a cycle, or far too many paths to follow them all.
func TestHashOfSharedMemory(t *testing.T) {
	for name, build := range map[string]func(value int) any{
		"slice that contains itself": func(value int) any {
			s := []any{nil, value}
			s[0] = s
			return s
		},
		"skip list": func(value int) any {
			first, second := &vertex{value: value}, &vertex{}
			for range 100 {
				first, second = &vertex{list: []*vertex{first, second}}, first
			}
			return first
		},
		"clique of slices": func(value int) any {
			return newClique(value, func(from, to *vertex) { from.list = append(from.list, to) })
		},
		"clique of maps": func(value int) any {
			return newClique(value, func(from, to *vertex) { from.byID[to.value] = to })
		},
		"clique of sets": func(value int) any {
			return newClique(value, func(from, to *vertex) { from.set[to] = true })
		},
	} {
		var h memoryHasher
		original, equal, other := graphServer{root: build(100)}, graphServer{root: build(100)}, graphServer{root: build(101)}
		if h.hashOf(original) != h.hashOf(equal) || h.firstDifference(original, equal) != "" {
			t.Errorf("%s: equal structures differ", name)
		}
		if h.hashOf(original) == h.hashOf(other) || h.firstDifference(original, other) == "" {
			t.Errorf("%s: different structures are equal", name)
		}
	}
}
