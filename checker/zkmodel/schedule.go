package zkmodel

import (
	"cmp"
	"container/heap"
	"slices"
	"strings"

	"quorumlab/protocols/zookeeper/tree"
)

// This file orders the choices of the search, which affects only how soon it ends. It goes forward with as few guesses as it can.
// If it is stuck, it jumps back to a choice that concerns the znodes at which it has failed.

// schedule holds the choices that have not been taken.
type schedule struct {
	open  choiceHeap
	added int
	// attempt counts the jumps. reached is the furthest position since the last, and idle the number of steps since that was reached.
	attempt, reached, idle int
	// blamed holds the paths that the furthest mismatch concerns, until suspects has been filled with the choices to jump to.
	blamed   []string
	suspects []choice
}

// idleStepsMax is the number of steps without progress after which the search jumps back.
const idleStepsMax = 500

// guessPenalty is the number of positions by which the search rather goes back than guesses one more unseen operation. A wrong
// guess may show only after a change of leader, where a depth-first search would first try every order of all lost writes.
const guessPenalty = 8

// awaitedPenalty takes the place of guessPenalty for an operation that has changed a znode as a later response demands.
const awaitedPenalty = 2

// unlikelyPenalty is the same for an operation at the zxid of an invalid write, which ZooKeeper gives to no other.
const unlikelyPenalty = 1000

// choiceHeap holds the choices that have not been taken, the next one first.
type choiceHeap []choice

func (a choiceHeap) Len() int      { return len(a) }
func (a choiceHeap) Swap(i, j int) { a[i], a[j] = a[j], a[i] }
func (a *choiceHeap) Push(c any)   { *a = append(*a, c.(choice)) }

func (a choiceHeap) Less(i, j int) bool {
	return cmp.Or(a[i].attempt-a[j].attempt, a[i].rank-a[j].rank, a[i].number-a[j].number) > 0
}

func (a *choiceHeap) Pop() (last any) {
	last, *a = (*a)[len(*a)-1], (*a)[:len(*a)-1]
	return last
}

// expand adds the choices of a world.
func (s *search) expand(w *world) {
	if w.next > s.reached {
		s.reached, s.idle = w.next, 0
	}
	for _, c := range s.choices(w) {
		s.added++
		if c.attempt, c.rank, c.number = w.attempt, w.next-w.penalty, s.added; c.unseen != (unseen{}) {
			c.rank -= guessPenalty
		}
		if c.isUnlikely = c.unseen != (unseen{}) && !c.isInGap && slices.ContainsFunc(s.positions[w.next].reads, (*exchange).isWrite); c.isUnlikely {
			c.rank -= unlikelyPenalty
		}
		heap.Push(&s.open, c)
	}
}

// nextChoice returns the choice to take now. The schedule must have one.
func (s *search) nextChoice() choice {
	if s.idle++; s.idle <= idleStepsMax && s.open[0].attempt >= s.attempt {
		return heap.Pop(&s.open).(choice)
	}
	if s.blamed != nil {
		s.suspects, s.blamed = s.findSuspects(), nil
	}
	if len(s.suspects) > 0 {
		c := s.suspects[0]
		s.suspects, s.attempt, s.reached, s.idle = s.suspects[1:], s.attempt+1, 0, 0
		c.attempt = s.attempt
		return c
	}
	if s.attempt > 0 { // Only the whole search is left.
		for i := range s.open {
			s.open[i].attempt = 0
		}
		heap.Init(&s.open)
		s.attempt = 0
	}
	return heap.Pop(&s.open).(choice)
}

// findSuspects returns the open choices that may affect a blamed znode, or whose alternatives have. The latest come first, and each
// operation occurs once for each position.
func (s *search) findSuspects() (suspects []choice) {
	isBlamed := func(path string) bool {
		return path != "" && slices.ContainsFunc(s.blamed, func(blamed string) bool { return strings.HasPrefix(path, blamed) || strings.HasPrefix(blamed, path) })
	}
	for _, c := range s.open {
		isOwned := func(n *znode) bool { return n.stat.EphemeralOwner == c.expired && isBlamed(n.path) }
		if c.isUnlikely {
			continue
		} else if isBlamed(c.due) || c.write != nil && slices.ContainsFunc(pathsOf(&c.write.Operation), isBlamed) ||
			c.expired != 0 && slices.ContainsFunc(c.from.znodes, isOwned) || slices.ContainsFunc(c.from.touched, isBlamed) {
			suspects = append(suspects, c)
		}
	}
	slices.SortFunc(suspects, func(a, b choice) int {
		return cmp.Or(b.from.next-a.from.next, b.attempt-a.attempt, b.rank-a.rank, b.number-a.number)
	})
	seen := map[choice]bool{}
	return slices.DeleteFunc(suspects, func(c choice) bool {
		key := choice{rank: c.from.next, unseen: c.unseen, isInGap: c.isInGap}
		defer func() { seen[key] = true }()
		return seen[key]
	})
}

// pathsOf returns the paths of an operation and its parts.
func pathsOf(o *tree.Operation) []string {
	paths := []string{o.Path}
	for i := range o.Parts {
		paths = append(paths, o.Parts[i].Path)
	}
	return slices.DeleteFunc(paths, func(path string) bool { return path == "" })
}

// differentChildren returns the paths of the children that only one of two results of an operation lists.
func differentChildren(o *tree.Operation, a, b tree.Result) (paths []string) {
	for _, child := range slices.Concat(a.Children, b.Children) {
		if slices.Contains(a.Children, child) != slices.Contains(b.Children, child) {
			paths = append(paths, strings.TrimSuffix(o.Path, "/")+"/"+child)
		}
	}
	for i := range min(len(o.Parts), len(a.Parts), len(b.Parts)) {
		paths = append(paths, differentChildren(&o.Parts[i], a.Parts[i], b.Parts[i])...)
	}
	return paths
}

// blame returns the paths that a mismatch at a position may concern. x is the request that was compared last, or nil.
func (w *world) blame(p *position, x *exchange) (paths []string) {
	if x != nil && x != p.write {
		t := transaction{state: w.state, client: &x.conn.client}
		paths = differentChildren(&x.Operation, x.response.Result, t.execute(&x.Operation))
	}
	if paths != nil {
		return paths
	} else if x != nil {
		paths = slices.Concat(pathsOf(&x.Operation), x.WatchRequest.Data, x.WatchRequest.Exist, x.WatchRequest.Children)
	}
	for _, event := range p.events {
		paths = append(paths, event.change.Path)
	}
	for _, seen := range p.changed {
		paths = append(paths, seen.path)
	}
	return paths
}
