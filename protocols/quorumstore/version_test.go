package quorumstore

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// drawOrderedVersions draws a replica's versions of a key for the modes in which stamps are totally
// ordered.
func drawOrderedVersions(t *rapid.T) []Version {
	if rapid.IntRange(0, 4).Draw(t, "absent") == 0 {
		return nil
	}
	s := Stamp{
		Time: int64(rapid.IntRange(-1, 2).Draw(t, "time")), Node: protocols.NodeID(rapid.IntRange(1, 2).Draw(t, "node")),
		Client: protocols.ClientID(rapid.IntRange(1, 2).Draw(t, "client")), Request: uint64(rapid.IntRange(1, 2).Draw(t, "request")),
	}
	return []Version{{Stamp: s, Value: "v"}}
}

// siblingReplicas draws a short history of writes with conflicts=siblings, and returns each
// replica's versions. Each writer has merged the versions of some earlier replicas.
func siblingReplicas(t *rapid.T) [][]Version {
	replicas := [][]Version{{{Value: "given"}}, nil, nil}
	requests := map[protocols.ClientID]uint64{}
	for range rapid.IntRange(1, 8).Draw(t, "steps") {
		a, b := rapid.IntRange(0, 2).Draw(t, "a"), rapid.IntRange(0, 2).Draw(t, "b")
		if rapid.Bool().Draw(t, "merge") {
			replicas[a] = mergeVersions(replicas[a], replicas[b])
			continue
		}
		client := protocols.ClientID(rapid.IntRange(1, 3).Draw(t, "client"))
		requests[client]++
		v := Version{Stamp: Stamp{Client: client, Request: requests[client]}, Value: "w"}
		v.Context = contextOf(replicas[a])
		if v.Stamp.Request > 1 {
			v.Context = joinVectors(v.Context, []VectorEntry{{client, v.Stamp.Request - 1}})
		}
		replicas[b] = mergeVersions(replicas[b], []Version{v})
	}
	return replicas
}

func sameStamp(a, b Version) bool { return a.Stamp == b.Stamp }

// TestMergeIsAJoin checks that mergeVersions is the join of a semilattice, which makes replicas
// converge. Only the version vectors of surviving siblings may depend on the order of merges.
func TestMergeIsAJoin(t *testing.T) {
	for name, draw := range map[string]func(*rapid.T) [][]Version{
		"ordered": func(t *rapid.T) [][]Version {
			return [][]Version{drawOrderedVersions(t), drawOrderedVersions(t), drawOrderedVersions(t)}
		},
		"siblings": siblingReplicas,
	} {
		t.Run(name, rapid.MakeCheck(func(t *rapid.T) {
			r := draw(t)
			a, b, c := r[0], r[1], r[2]
			ab := mergeVersions(a, b)
			if !sameVersions(ab, mergeVersions(b, a)) {
				t.Fatalf("%v and %v: %v, the other way %v", a, b, ab, mergeVersions(b, a))
			}
			left, right, third := mergeVersions(ab, c), mergeVersions(a, mergeVersions(b, c)), mergeVersions(mergeVersions(a, c), b)
			if !slices.EqualFunc(left, right, sameStamp) || !slices.EqualFunc(left, third, sameStamp) {
				t.Fatalf("%v, %v, %v: %v or %v or %v", a, b, c, left, right, third)
			}
			if met := mergeVersions(left, right); !sameVersions(met, mergeVersions(right, left)) || !slices.EqualFunc(left, met, sameStamp) {
				t.Fatalf("%v meets %v: %v", left, right, met)
			}
			if !sameVersions(mergeVersions(a, a), a) || !sameVersions(mergeVersions(ab, a), ab) || !coversAll(ab, a) || !coversAll(ab, b) {
				t.Fatalf("%v and %v give %v", a, b, ab)
			}
		}))
	}
}

// TestSiblingsAreNotLost checks that a merge drops a version only if a surviving version has seen
// it, or is a later write of the same client.
func TestSiblingsAreNotLost(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := siblingReplicas(t)
		merged := mergeVersions(mergeVersions(r[0], r[1]), r[2])
		for _, replica := range r {
			for _, v := range replica {
				if v.Stamp.isInitial() {
					continue
				}
				stays := slices.ContainsFunc(merged, func(m Version) bool { return m.Stamp == v.Stamp })
				known := slices.ContainsFunc(merged, func(m Version) bool { return vectorCovers(m.Context, v.Stamp) })
				if !stays && !known {
					t.Fatalf("%v is gone from %v", v, merged)
				}
				if stays && known {
					t.Fatalf("%v is replaced, and stays: %v", v, merged)
				}
			}
		}
	})
}

func TestResultShowsSiblings(t *testing.T) {
	held := []Version{{Value: "a"}, {Deleted: true}, {Value: "b"}}
	if got, values := readResult(held); values != 2 || got != (kv.Result{Value: "a" + kv.SiblingSeparator + "b", Found: true}) {
		t.Error(got, values)
	}
	if got, values := readResult(held[1:2]); values != 0 || got.Found {
		t.Error(got, values)
	}
}

func TestTombstonesExpire(t *testing.T) {
	tombstone := []Version{{Deleted: true, DeletedAt: time.Second}}
	if isExpired(tombstone, 2*time.Second, 2*time.Second) || !isExpired(tombstone, 3*time.Second, 2*time.Second) {
		t.Error("the age of a tombstone is not what was given")
	}
	if isExpired(append(tombstone, Version{Value: "x"}), time.Hour, time.Second) {
		t.Error("a value expires")
	}
}

// sameVersions reports whether two replicas have equivalent versions of a key.
func sameVersions(a, b []Version) bool { return coversAll(a, b) && coversAll(b, a) }

// Writes that are delayed beyond their clients' next ones can cover each other in a cycle. Merging
// them must keep one, and the same one in either order.
func TestVersionsThatCoverEachOtherLeaveOne(t *testing.T) {
	version := func(client, seen protocols.ClientID) Version {
		return Version{Stamp: Stamp{Client: client, Request: 1}, Context: []VectorEntry{{Client: seen, Request: 2}}}
	}
	for _, cycle := range [][]Version{{version(1, 2), version(2, 1)}, {version(1, 2), version(2, 3), version(3, 1)}} {
		first, rest := cycle[:1], mergeVersions(cycle[1:2], cycle[2:])
		ab, ba := mergeVersions(first, rest), mergeVersions(rest, first)
		if len(ab) != 1 || len(ba) != 1 || ab[0].Stamp != ba[0].Stamp || !coversAll(ab, first) || !coversAll(ab, rest) {
			t.Errorf("merging %v gives %v, and in the other order %v", cycle, ab, ba)
		}
	}
}
