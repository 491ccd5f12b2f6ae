package tree

import (
	"cmp"
	"fmt"
	"iter"
	"math"
	"slices"
	"strconv"
	"strings"
)

// A queue that has been deleted and created again numbers its entries from 0, so new ones may have the names of old
// ones. The old ones then get new names, among the staged znodes. They keep their czxids, by which a later undo knows them.

// sequenceDigits is the length of the number with which the name of a sequential znode ends.
const sequenceDigits = 10

// splitSequence splits the path of a sequential znode. number is -1 if the path has none.
func splitSequence(path string) (prefix string, number int64) {
	at := len(path) - sequenceDigits
	if at < 0 || path[at] < '0' || path[at] > '2' { // An error of ParseUint allocates.
		return path, -1
	}
	parsed, err := strconv.ParseUint(path[at:], 10, 31)
	if err != nil {
		return path, -1
	}
	return path[:at], int64(parsed)
}

// MayBeRenumbered reports whether a path is at or below a name that ends with a sequence number.
func MayBeRenumbered(path string) bool {
	return slices.ContainsFunc(strings.Split(path, "/"), func(name string) bool {
		_, number := splitSequence(name)
		return number >= 0
	})
}

// isQueueEntry reports whether the staged znode at a path has a sequence number that its parent can have given it.
// A client may also have chosen such a name. If classifyNames cannot tell, the operator says so by a choice for that very path.
func (s *StagedGraft) isQueueEntry(path string) bool {
	_, number := splitSequence(path)
	if number < 0 || isWithin(path, "/zookeeper") || slices.Contains(s.Choices.Overwrite, path) || slices.Contains(s.Choices.Keep, path) {
		return false
	}
	queue, _, _ := splitPath(path)
	parent, _ := s.znode(queue)
	return number < int64(parent.Creates) && parent.Children != namesAreChosen
}

// A staged znode does not count its children. That field holds the result of classifyNames, which must outlast the undo's own changes.
const (
	namesAreUnclassified = iota
	namesMayBeSequential
	namesAreChosen
)

// classifyNames records whether clients have chosen the numbers of a znode's children, in the backup or in the tree, where it
// has the given counter. It reports whether the znode may be a queue.
func (t *Tree) classifyNames(queue string, counter int32) bool {
	s := &t.Staged
	parent, _ := s.znode(queue)
	if parent.Children == namesAreUnclassified {
		var former, present []arrival
		for path := range s.children(queue, "") {
			n, _ := s.znode(path)
			former = append(former, arrivalOf(path, n))
		}
		for name := range t.Nodes.Suffixes(childPrefix(queue)) {
			path := strings.TrimSuffix(queue, "/") + "/" + string(name)
			n, _ := t.node(path)
			present = append(present, arrivalOf(path, n))
		}
		parent.Children = namesAreChosen
		if fitCounter(former, parent.Creates, parent.Creates) && fitCounter(present, counter, parent.Creates) {
			parent.Children = namesMayBeSequential
		}
		s.Nodes.Set(undoKey(queue), parent.pack())
	}
	return parent.Children == namesMayBeSequential
}

// An arrival has the number of a child, or -1, and the zxids between which it has entered its parent.
type arrival struct{ number, earliest, latest int64 }

// arrivalOf allows for an earlier undo, which has kept the znode's Czxid, but set its Mzxid and Pzxid.
func arrivalOf(path string, n node) arrival {
	_, number := splitSequence(path)
	return arrival{number, n.Czxid, max(n.Czxid, min(n.Mzxid, n.Pzxid))}
}

// fitCounter reports whether a parent's counter can have given its children their numbers, as far as those are below limit.
// It counts every create. So the numbers grow with time, and each leaves room for all siblings before and after it.
func fitCounter(children []arrival, counter, limit int32) bool {
	children = slices.DeleteFunc(children, func(a arrival) bool { return a.earliest == 0 }) // Nobody has created /zookeeper.
	slices.SortFunc(children, func(a, b arrival) int { return cmp.Compare(a.number, b.number) })
	var earliest, latest []int64
	for _, a := range children {
		earliest, latest = append(earliest, a.earliest), append(latest, a.latest)
	}
	slices.Sort(earliest)
	slices.Sort(latest)
	fits, previous := true, int64(0)
	for _, a := range children {
		if a.number >= 0 && a.number < int64(limit) {
			before, _ := slices.BinarySearch(latest, a.earliest)
			notAfter, _ := slices.BinarySearch(earliest, a.latest+1)
			fits = fits && previous <= a.latest && int64(before) <= a.number && a.number+int64(len(children)-notAfter) < int64(counter)
			previous = max(previous, a.earliest)
		}
	}
	return fits
}

// children returns an iterator over the paths of a znode's staged children whose keys are at least from. The loop may
// change the staged znodes below its child.
func (s *StagedGraft) children(path, from string) iter.Seq[string] {
	prefix := undoKey(path) + "\x00"
	return func(yield func(string) bool) {
		for next := max(from, prefix); ; {
			key, _ := s.seek(next)
			rest, isBelow := strings.CutPrefix(key, prefix)
			name, _, isDeeper := strings.Cut(rest, "\x00")
			if !isBelow || !isDeeper && !yield(undoPath(key)) {
				return
			}
			next = subtreeEnd(prefix + name)
		}
	}
}

// A queueEntry is a staged entry of a queue.
type queueEntry struct {
	path, prefix string
	number       int64
	// newPath is where it is to return, or "" for its own path.
	newPath string
}

// missingEntries returns the staged entries of a queue, from a key on, that the tree does not have under their names. They are
// in the order of their numbers.
func (t *Tree) missingEntries(queue, from string) (entries []queueEntry) {
	s := &t.Staged
	for path := range s.children(queue, from) {
		if !s.isQueueEntry(path) {
			continue
		}
		former, _ := s.znode(path)
		if present, exists := t.node(path); !exists || !s.isSame(path, former, present) {
			prefix, number := splitSequence(path)
			entries = append(entries, queueEntry{path: path, prefix: prefix, number: number})
		}
	}
	slices.SortStableFunc(entries, func(a, b queueEntry) int { return cmp.Compare(a.number, b.number) })
	return entries
}

// findRenumbered sets newPath in those of a queue's missing entries that the tree has under other numbers.
func (t *Tree) findRenumbered(queue string, missing []queueEntry) {
	s := &t.Staged
	type identity struct {
		prefix, data string
		czxid, ctime int64
	}
	isFound := map[string]bool{}
	for _, comparesData := range []bool{true, false} { // The entries of one multi differ only in their data, unless that has been written since.
		identify := func(prefix string, n node) identity {
			if !comparesData {
				n.Data = ""
			}
			return identity{prefix, n.Data, n.Czxid, n.Ctime}
		}
		candidates := map[identity][]string{}
		for name := range t.Nodes.Suffixes(childPrefix(queue)) {
			path := strings.TrimSuffix(queue, "/") + "/" + string(name)
			present, _ := t.node(path)
			if prefix, number := splitSequence(path); number >= 0 && present.Czxid <= s.CzxidMax && !isFound[path] {
				if former, isStaged := s.znode(path); !isStaged || !s.isSame(path, former, present) {
					id := identify(prefix, present)
					candidates[id] = append(candidates[id], path)
				}
			}
		}
		for i := 0; i < len(missing) && len(candidates) > 0; i++ {
			e := &missing[i]
			former, _ := s.znode(e.path)
			id := identify(e.prefix, former)
			if e.newPath != "" || len(candidates[id]) == 0 {
				continue
			}
			if present, _ := t.node(candidates[id][0]); s.isSame(e.path, former, present) {
				e.newPath, candidates[id] = candidates[id][0], candidates[id][1:]
				isFound[e.newPath] = true
			}
		}
	}
}

// followRenumbered moves the staged entries of a queue that an earlier undo has renumbered to the names that they have now. If
// one of those has the number of another missing entry, it renumbers the others, and returns that as changes.
func (t *Tree) followRenumbered(queue string, counter int32) (changes []GraftChange) {
	missing := t.missingEntries(queue, "")
	if len(missing) == 0 || !t.classifyNames(queue, counter) {
		return nil
	}
	t.findRenumbered(queue, missing)
	isTaken := map[int64]bool{}
	for _, e := range missing {
		_, number := splitSequence(e.newPath)
		isTaken[number] = true
	}
	if slices.ContainsFunc(missing, func(e queueEntry) bool { return e.newPath == "" && isTaken[e.number] }) {
		parent, _ := t.Staged.znode(queue)
		if changes = t.assignNumbers(missing, max(counter, parent.Creates)); changes == nil {
			return nil
		}
	}
	t.Staged.move(queue, missing)
	return changes
}

// renumber gives all entries of a queue that have yet to return new numbers, if that of any is taken. It advances the
// queue's counter beyond them, so no producer gets one of those. counter is from before the undo has raised it.
func (u *undoTxn) renumber(queue string, counter int32) {
	s := &u.Staged
	missing := u.missingEntries(queue, s.Next)
	if len(missing) == 0 || !u.classifyNames(queue, counter) || !u.hasTakenNumber(queue, missing) {
		return
	}
	parent, _ := u.node(queue)
	if changes := u.assignNumbers(missing, parent.Creates); changes != nil {
		parent.Creates = s.move(queue, missing)
		u.put(queue, parent)
		u.listed = append(u.listed, changes...)
	}
}

// assignNumbers gives free numbers, from first on and in their order, to the entries that have no newPath. It returns nil if
// the queue's counter would overflow. The entries whose names are taken then become conflicts.
func (t *Tree) assignNumbers(entries []queueEntry, first int32) (changes []GraftChange) {
	next := int64(first)
	for i := range entries {
		for e := &entries[i]; e.newPath == ""; next++ {
			path := fmt.Sprintf("%s%010d", e.prefix, next)
			_, isStaged := t.Staged.znode(path)
			if _, exists := t.metadata(path); !exists && !isStaged {
				e.newPath = path
				changes = append(changes, GraftChange{Path: e.path, Action: GraftRenumbers, NewPath: path})
			}
		}
	}
	if next+int64(len(entries)) > math.MaxInt32 { // Each return counts too.
		return nil
	}
	return changes
}

// hasTakenNumber reports whether a child of a queue that is not from the backup has the number of a missing entry. Their names
// may still differ, since Curator begins each with a UUID.
func (t *Tree) hasTakenNumber(queue string, missing []queueEntry) bool {
	for name := range t.Nodes.Suffixes(childPrefix(queue)) {
		path := strings.TrimSuffix(queue, "/") + "/" + string(name)
		_, number := splitSequence(path)
		if _, isMissing := slices.BinarySearchFunc(missing, number, func(e queueEntry, n int64) int { return cmp.Compare(e.number, n) }); isMissing {
			present, _ := t.node(path)
			if former, isStaged := t.Staged.znode(path); !isStaged || !t.Staged.isSame(path, former, present) {
				return true
			}
		}
	}
	return false
}

// move gives the staged entries of a queue, with their descendants, their new paths. It returns the queue's new counter.
func (s *StagedGraft) move(queue string, entries []queueEntry) int32 {
	var oldKeys []string
	var moved [][2]string
	parent, _ := s.znode(queue)
	root := s.Root
	for _, e := range entries {
		if e.newPath == "" {
			continue
		}
		top := undoKey(e.path)
		for key, packed := range s.Nodes.From(top) {
			if key >= subtreeEnd(top) {
				break
			}
			oldKeys = append(oldKeys, key)
			moved = append(moved, [2]string{undoKey(e.newPath) + key[len(top):], packed})
		}
		if isWithin(root, e.path) {
			s.Root = e.newPath + root[len(e.path):]
		}
		_, number := splitSequence(e.newPath)
		parent.Creates = max(parent.Creates, int32(number+1))
	}
	slices.Sort(oldKeys)
	s.Nodes.RemoveSorted(oldKeys)
	for _, pair := range moved {
		s.Nodes.Set(pair[0], pair[1])
	}
	s.Nodes.Set(undoKey(queue), parent.pack())
	return parent.Creates
}
