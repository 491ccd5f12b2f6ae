package zkmodel

import (
	"cmp"
	"slices"
	"sort"

	"quorumlab/protocols/zookeeper/tree"
)

// A znode's versions count its changes. So the next response that shows them says how many changes the answered writes leave
// to unseen operations. This file compares a guess with that number, which only saves the search the way to the response.

// incarnation is a znode from its creation to its deletion.
type incarnation struct {
	path  string
	czxid int64
}

// versions holds what the responses say about the versions of znodes. All its slices are sorted by the zxids of the responses.
type versions struct {
	sightings map[incarnation][]sighting
	// dataChanges and childChanges hold, by path, a zxid for each answered increase of Version and of Cversion.
	// The end of a session is left out, since its response does not say what it has deleted.
	dataChanges, childChanges map[string][]int64
}

func newVersions(answered []*exchange) versions {
	v := versions{map[incarnation][]sighting{}, map[string][]int64{}, map[string][]int64{}}
	byZxid := func(a, b *exchange) int { return cmp.Compare(a.response.Zxid, b.response.Zxid) }
	for _, x := range slices.SortedStableFunc(slices.Values(answered), byZxid) {
		result := &x.response.Result
		if x.isWrite() && hasFailed(*result) {
			continue
		}
		v.add(x, &x.Operation, result)
		for i := range min(len(result.Parts), len(x.Operation.Parts)) {
			v.add(x, &x.Operation.Parts[i], &result.Parts[i])
		}
	}
	return v
}

// add adds an operation of a request with its result.
func (v *versions) add(x *exchange, o *tree.Operation, result *tree.Result) {
	path := cmp.Or(result.Path, o.Path, "/")
	if result.Stat != (tree.Stat{}) {
		key := incarnation{path, result.Stat.Czxid}
		v.sightings[key] = append(v.sightings[key], sighting{path, &result.Stat, x})
	}
	switch o.Op {
	case tree.SetData:
		v.dataChanges[path] = append(v.dataChanges[path], x.response.Zxid)
	case tree.Delete, tree.Create, tree.CreateStat, tree.CreateContainer, tree.CreateTTL:
		parent := cmp.Or(parentOf(path), "/")
		v.childChanges[parent] = append(v.childChanges[parent], x.response.Zxid)
	}
}

// lookAhead compares the changes of an unseen operation with the next sighting of each changed znode. isPossible is false if one
// of those refutes the operation. isAwaited is true if one shows a change that no answered write explains.
func (v *versions) lookAhead(before *state, t *transaction) (isPossible, isAwaited bool) {
	for _, change := range t.changes {
		old, now := before.get(change.Path), t.get(change.Path)
		if old == nil {
			continue
		}
		all := v.sightings[incarnation{old.path, old.stat.Czxid}]
		next := sort.Search(len(all), func(i int) bool { return all[i].in.response.Zxid >= t.zxid })
		if next == len(all) {
			continue
		}
		if now == nil || now.stat.Czxid != old.stat.Czxid {
			return false, false
		}
		later, zxid := all[next].stat, all[next].in.response.Zxid
		// The write at zxid itself is not counted, because a sighting may be from the middle of a multi.
		between := func(zxids []int64) int32 {
			first, _ := slices.BinarySearch(zxids, t.zxid+1)
			end, _ := slices.BinarySearch(zxids, zxid)
			return int32(max(0, end-first))
		}
		if now.stat.Mzxid == t.zxid && (later.Mzxid < t.zxid || later.Version < now.stat.Version+between(v.dataChanges[old.path])) ||
			now.stat.Pzxid == t.zxid && (later.Pzxid < t.zxid || later.Cversion < now.stat.Cversion+between(v.childChanges[old.path])) {
			return false, false
		}
		isAwaited = true
	}
	return true, isAwaited
}
