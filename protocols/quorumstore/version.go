package quorumstore

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// A key has versions. Merging two replicas' versions must give the same result regardless
// of order or repetition, and must never lose a version that no other replaces: this is
// what makes replicas converge. The versions themselves determine which replaces which.

// Version is one value that was written to a key.
type Version struct {
	Stamp Stamp
	Value string
	// Deleted: the key was deleted. Such a tombstone is removed when it is old; At is the
	// coordinator's clock at deletion.
	Deleted   bool
	DeletedAt time.Duration
	// Context holds, with conflicts=siblings, what the writer had seen: a version vector,
	// sorted by client.
	Context []VectorEntry
}

// Stamp names a version. Client and Request are those of the write, so two
// different writes never have the same.
//
// With conflicts=logical and lww, versions of one key are ordered by Stamp, field by field,
// and only the highest is kept. With conflicts=siblings Time and Node are 0. A key's
// initial version has the zero Stamp.
type Stamp struct {
	// Time is a counter one above all that the coordinator has seen of the
	// key (logical), or its clock (lww).
	Time    int64
	Node    protocols.NodeID // the coordinator
	Client  protocols.ClientID
	Request uint64
}

// VectorEntry says that all writes of a client to the key, up to a request, were seen.
// Clients write one after another, so a client's next write replaces what it
// wrote before, whether it has read that or not.
type VectorEntry struct {
	Client  protocols.ClientID
	Request uint64
}

func (s Stamp) compare(other Stamp) int {
	return cmp.Or(
		cmp.Compare(s.Time, other.Time), cmp.Compare(s.Node, other.Node),
		cmp.Compare(s.Client, other.Client), cmp.Compare(s.Request, other.Request),
	)
}

// initial reports whether it is the stamp of a key's initial version.
func (s Stamp) initial() bool { return s == Stamp{} }

// seen reports whether a version vector covers a write.
func seen(context []VectorEntry, stamp Stamp) bool {
	at, found := slices.BinarySearchFunc(context, stamp.Client, func(s VectorEntry, client protocols.ClientID) int {
		return cmp.Compare(s.Client, client)
	})
	return found && context[at].Request >= stamp.Request
}

// replaces reports whether a version supersedes that of another write.
func (v *Version) replaces(other *Version) bool {
	switch {
	case other.Stamp.initial():
		return true
	case v.Stamp.Node != 0: // ordered
		return v.Stamp.compare(other.Stamp) > 0
	}
	return seen(v.Context, other.Stamp)
}

// covers reports whether merging a version into those held changes nothing: it is present
// or replaced, and what it had seen is known too.
func covers(held []Version, version *Version) bool {
	covered := false
	for i := range held {
		if held[i].Stamp != version.Stamp && !held[i].replaces(version) {
			continue
		}
		if !includes(held[i].Context, version.Context) {
			return false
		}
		covered = true
	}
	return covered
}

// includes reports whether a version vector covers all that another one does.
func includes(a, b []VectorEntry) bool {
	return !slices.ContainsFunc(b, func(s VectorEntry) bool { return !seen(a, Stamp{Client: s.Client, Request: s.Request}) })
}

// coversAll reports whether merging versions into those held changes nothing.
func coversAll(held, versions []Version) bool {
	return !slices.ContainsFunc(versions, func(v Version) bool { return !covers(held, &v) })
}

// merge returns what remains of two replicas' versions of a key. It changes
// neither, and what it returns may share their arrays.
func merge(a, b []Version) []Version {
	switch {
	case len(b) == 0 || len(a) > 0 && coversAll(a, b):
		return a
	case len(a) == 0 || coversAll(b, a):
		return b
	}
	all := slices.Clone(a)
	for i := range b {
		at := slices.IndexFunc(all, func(v Version) bool { return v.Stamp == b[i].Stamp })
		if at < 0 {
			all = append(all, b[i])
		} else {
			all[at].Context = join(all[at].Context, b[i].Context)
		}
	}
	absorb(all)
	kept := make([]Version, 0, len(all))
	for i := range all {
		if !slices.ContainsFunc(all, func(v Version) bool { return v.Stamp != all[i].Stamp && v.replaces(&all[i]) }) {
			kept = append(kept, all[i])
		}
	}
	slices.SortFunc(kept, func(a, b Version) int { return a.Stamp.compare(b.Stamp) })
	return kept
}

// absorb makes versions inherit what the versions they replace had seen. Otherwise a
// version could come back after its replacement was itself replaced: a client's write
// replaces its previous one even if its coordinator had not read that.
func absorb(all []Version) {
	for again := true; again; {
		again = false
		for i := range all {
			for k := range all {
				if all[i].Stamp != all[k].Stamp && all[i].replaces(&all[k]) && !includes(all[i].Context, all[k].Context) {
					all[i].Context = join(all[i].Context, all[k].Context)
					again = true
				}
			}
		}
	}
}

// join returns the version vector that covers both given ones.
func join(a, b []VectorEntry) []VectorEntry {
	all := append(append([]VectorEntry{}, a...), b...)
	slices.SortFunc(all, func(x, y VectorEntry) int {
		return cmp.Or(cmp.Compare(x.Client, y.Client), cmp.Compare(y.Request, x.Request))
	})
	return slices.CompactFunc(all, func(x, y VectorEntry) bool { return x.Client == y.Client }) // the latest request is first
}

// context returns the version vector that covers all versions held.
func context(held []Version) []VectorEntry {
	var all []VectorEntry
	for i := range held {
		all = join(all, held[i].Context)
		if s := held[i].Stamp; !s.initial() {
			all = join(all, []VectorEntry{{s.Client, s.Request}})
		}
	}
	return all
}

// highest returns the greatest Time of the versions held.
func highest(held []Version) int64 {
	top := int64(0)
	for i := range held {
		top = max(top, held[i].Stamp.Time)
	}
	return top
}

// result returns the answer to a read of these versions, and how many values it has. All
// siblings are returned, side by side: a register cannot show two values, and picking one
// would hide that the other was accepted.
func result(held []Version) (kv.Result, int) {
	var values []string
	for i := range held {
		if !held[i].Deleted {
			values = append(values, held[i].Value)
		}
	}
	return kv.Result{Value: strings.Join(values, kv.SiblingSeparator), Found: len(values) > 0}, len(values)
}

// expired reports whether all that is left of a key is a tombstone older than an age, by
// the caller's clock.
func expired(held []Version, now, age time.Duration) bool {
	return !slices.ContainsFunc(held, func(v Version) bool { return !v.Deleted || now-v.DeletedAt < age })
}
