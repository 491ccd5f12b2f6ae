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
	// Stamp identifies the write that created the version.
	Stamp Stamp
	// Value is the written value. It is empty in a tombstone.
	Value string
	// Deleted is true if the version is a tombstone.
	Deleted bool
	// DeletedAt is the coordinator's clock reading at the delete. It decides when a tombstone expires.
	DeletedAt time.Duration
	// Context is the version vector of the writes that this version supersedes, sorted by client.
	// It is used only if concurrent versions are kept (conflicts=siblings).
	Context []VectorEntry
}

// Stamp identifies one version of a key's value by the write that created it; two different writes
// never have the same stamp. A key's initial version has the zero Stamp.
//
// If the store resolves conflicts by timestamps, it compares stamps field by field and keeps only
// the highest version. If it instead keeps all concurrent versions, the fields Time and Node are 0.
type Stamp struct {
	// Time is the timestamp that orders writes to a key. With logical timestamps, it is one more
	// than the highest that the coordinator read for the key. With last-writer-wins, it is the
	// coordinator's clock in nanoseconds.
	Time int64
	// Node is the coordinator of the write.
	Node protocols.NodeID
	// Client is the client that sent the write.
	Client protocols.ClientID
	// Request is the client's number for the write.
	Request uint64
}

// VectorEntry is one entry of a key's version vector. It stands for all of one client's writes to
// the key, up to the sequence number in the field Request. A client writes sequentially, so each of
// its writes supersedes its earlier ones.
type VectorEntry struct {
	// Client is the client whose writes the entry covers.
	Client protocols.ClientID
	// Request is the sequence number of the client's last write that this version vector entry
	// covers.
	Request uint64
}

// compare orders the stamps that identify two writes, field by field, and returns -1, 0 or +1 like
// cmp.Compare.
func (s Stamp) compare(other Stamp) int {
	return cmp.Or(
		cmp.Compare(s.Time, other.Time), cmp.Compare(s.Node, other.Node),
		cmp.Compare(s.Client, other.Client), cmp.Compare(s.Request, other.Request),
	)
}

// isInitial reports whether s, which normally identifies a client's write, instead stands for a
// key's initial value, which no client wrote.
func (s Stamp) isInitial() bool { return s == Stamp{} }

// vectorCovers reports whether the version vector includes the write that stamp identifies.
func vectorCovers(vector []VectorEntry, stamp Stamp) bool {
	at, found := slices.BinarySearchFunc(vector, stamp.Client, func(s VectorEntry, client protocols.ClientID) int {
		return cmp.Compare(s.Client, client)
	})
	return found && vector[at].Request >= stamp.Request
}

// supersedes reports whether v makes other, a version of the same key, obsolete. v and other must
// come from different writes.
func (v *Version) supersedes(other *Version) bool {
	switch {
	case other.Stamp.isInitial():
		return true
	case v.Stamp.Node != 0: // With conflicts=logical or lww, stamps are totally ordered.
		return v.Stamp.compare(other.Stamp) > 0
	case vectorCovers(v.Context, other.Stamp) && vectorCovers(other.Context, v.Stamp):
		// A write may be executed after its client has timed out and written again. It can then read
		// a version whose vector comes to cover it. One of the two must survive, or the key would vanish.
		return v.Stamp.compare(other.Stamp) > 0
	}
	return vectorCovers(v.Context, other.Stamp)
}

// covers reports whether merging the given version into held, a replica's versions of the same key,
// would change nothing. Two things must be true for that. First, held contains that version or one
// that supersedes it. Second, each such element of held has a version vector that includes the
// given version's vector (its field Context).
func covers(held []Version, version *Version) bool {
	covered := false
	for i := range held {
		if held[i].Stamp != version.Stamp && !held[i].supersedes(version) {
			continue
		}
		if !vectorIncludes(held[i].Context, version.Context) {
			return false
		}
		covered = true
	}
	return covered
}

// vectorIncludes reports whether the version vector a covers every write that b covers.
func vectorIncludes(a, b []VectorEntry) bool {
	return !slices.ContainsFunc(b, func(s VectorEntry) bool { return !vectorCovers(a, Stamp{Client: s.Client, Request: s.Request}) })
}

// coversAll reports whether held, a replica's versions of a key, would stay unchanged if all the
// versions in the second argument were merged into it.
func coversAll(held, others []Version) bool {
	return !slices.ContainsFunc(others, func(v Version) bool { return !covers(held, &v) })
}

// mergeVersions returns the versions in a or b that no other version supersedes. It modifies
// neither slice, and the result may share memory with them.
func mergeVersions(a, b []Version) []Version {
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
			all[at].Context = joinVectors(all[at].Context, b[i].Context)
		}
	}
	propagateContexts(all)
	kept := make([]Version, 0, len(all))
	for i := range all {
		if !slices.ContainsFunc(all, func(v Version) bool { return v.Stamp != all[i].Stamp && v.supersedes(&all[i]) }) {
			kept = append(kept, all[i])
		}
	}
	slices.SortFunc(kept, func(a, b Version) int { return a.Stamp.compare(b.Stamp) })
	return kept
}

// propagateContexts makes superseding transitive among versions: if C supersedes B and B supersedes
// A, it extends C's version vector to cover A. Otherwise, once B is discarded, a stale copy of A
// would look concurrent with C and reappear.
func propagateContexts(versions []Version) {
	for again := true; again; {
		again = false
		for i := range versions {
			for k := range versions {
				if versions[i].Stamp != versions[k].Stamp && vectorCovers(versions[i].Context, versions[k].Stamp) && !vectorIncludes(versions[i].Context, versions[k].Context) {
					versions[i].Context = joinVectors(versions[i].Context, versions[k].Context)
					again = true
				}
			}
		}
	}
}

// joinVectors returns the smallest version vector that covers both a and b.
func joinVectors(a, b []VectorEntry) []VectorEntry {
	all := append(append([]VectorEntry{}, a...), b...)
	slices.SortFunc(all, func(x, y VectorEntry) int {
		return cmp.Or(cmp.Compare(x.Client, y.Client), cmp.Compare(y.Request, x.Request))
	})
	return slices.CompactFunc(all, func(x, y VectorEntry) bool { return x.Client == y.Client }) // the latest request is first
}

// contextOf returns the version vector that covers the given versions and all that they supersede.
func contextOf(versions []Version) []VectorEntry {
	var all []VectorEntry
	for i := range versions {
		all = joinVectors(all, versions[i].Context)
		if s := versions[i].Stamp; !s.isInitial() {
			all = joinVectors(all, []VectorEntry{{s.Client, s.Request}})
		}
	}
	return all
}

// maxTimestamp returns the greatest timestamp among the given versions of a key, or 0 if there are
// none.
func maxTimestamp(versions []Version) int64 {
	top := int64(0)
	for i := range versions {
		top = max(top, versions[i].Stamp.Time)
	}
	return top
}

// readResult returns the result of reading a key that has the given versions, and the number of
// values in that result. Concurrent values are joined with kv.SiblingSeparator, because picking one
// would hide that the others were accepted.
func readResult(versions []Version) (kv.Result, int) {
	var values []string
	for i := range versions {
		if !versions[i].Deleted {
			values = append(values, versions[i].Value)
		}
	}
	return kv.Result{Value: strings.Join(values, kv.SiblingSeparator), Found: len(values) > 0}, len(values)
}

// isExpired reports whether all of a key's versions are tombstones that are at least maxAge old at
// time now.
func isExpired(versions []Version, now, maxAge time.Duration) bool {
	return !slices.ContainsFunc(versions, func(v Version) bool { return !v.Deleted || now-v.DeletedAt < maxAge })
}
