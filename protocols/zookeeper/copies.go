package zookeeper

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Sound copies of Apache ZooKeeper's data need not end at the same zxid: a follower may lag, and a deposed
// leader may have logged transactions that nobody else has. So each copy lists digests of its latest states,
// and two copies are compared at the highest zxid that both list. They agree only if the one that lags has
// changed nothing since.

// TakeoverOffer is the message in which a server says what it has of ZooKeeper's data.
type TakeoverOffer struct {
	// HasData is true if the server has a copy.
	HasData bool
	// Zxid is the zxid of the last transaction in that copy, or the one that begins a later epoch that it has joined.
	Zxid int64
	// States holds some of the states through which the copy has passed, in order, ending with the one at
	// Zxid. It skips the last state of no epoch.
	States []CopyState
	// AwaitsCopy is true if the server has no copy, but its ensemble was formed to load one. Its host must
	// reject clients until the tree has data, also after a restart.
	AwaitsCopy bool
}

// wantsTakeover reports whether the server has a copy or awaits one.
func (o TakeoverOffer) wantsTakeover() bool { return o.HasData || o.AwaitsCopy }

// CopyState identifies the znodes and sessions of a copy after one transaction.
type CopyState struct {
	// Zxid is the zxid of that transaction, or the zxid with the counter 0 that begins an epoch.
	Zxid int64
	// Digest is a hash of the znodes and sessions.
	Digest uint64
}

// epochStart returns the zxid with which ZooKeeper begins the epoch of zxid. No transaction has it.
func epochStart(zxid int64) int64 { return zxid >> 32 << 32 }

// copyStateFormat is the format of one item of the parameter copyStates.
const copyStateFormat = "%x:%x"

// Parameters returns the parameters with which a server makes this offer.
func (o TakeoverOffer) Parameters() map[string]string {
	var states []string
	for _, state := range o.States {
		states = append(states, fmt.Sprintf(copyStateFormat, state.Zxid, state.Digest))
	}
	return map[string]string{"copyZxid": strconv.FormatInt(o.Zxid, 10), "copyStates": strings.Join(states, " ")}
}

// parseCopyStates parses the parameter copyStates, and reports whether it is valid.
func parseCopyStates(text string) (states []CopyState, ok bool) {
	for item := range strings.FieldsSeq(text) {
		var state CopyState
		if _, err := fmt.Sscanf(item, copyStateFormat, &state.Zxid, &state.Digest); err != nil {
			return nil, false
		}
		states = append(states, state)
	}
	return states, true
}

// stateUpTo returns the last listed state whose zxid is at most the given one, and whether there is one.
func (o TakeoverOffer) stateUpTo(zxid int64) (CopyState, bool) {
	at, isListed := slices.BinarySearchFunc(o.States, zxid, func(s CopyState, zxid int64) int { return cmp.Compare(s.Zxid, zxid) })
	switch {
	case isListed:
		return o.States[at], true
	case at > 0:
		return o.States[at-1], true
	}
	return CopyState{}, false
}

// skipsChangesOf reports whether this copy has gone on to a later epoch without changes that the other has
// made before that epoch. It also returns the start of the first such epoch.
func (o TakeoverOffer) skipsChangesOf(other TakeoverOffer) (start int64, skips bool) {
	for i := 1; i < len(o.States); i++ {
		before := o.States[i-1]
		start = epochStart(o.States[i].Zxid)
		if start <= before.Zxid {
			continue
		}
		theirs, isListed := other.stateUpTo(start - 1)
		if isListed && theirs.Zxid > before.Zxid && theirs.Digest != before.Digest {
			return start, true
		}
	}
	return 0, false
}

// lacksCommittedChangesOf reports whether the other copy shows a hole in this one: it has changes that this
// one skips, and has kept them in a later epoch, whose leader must therefore have committed them.
func (o TakeoverOffer) lacksCommittedChangesOf(other TakeoverOffer) bool {
	start, skips := o.skipsChangesOf(other)
	return skips && other.Zxid >= start
}

// copyRelation is the result of comparing two copies. Its text fits between their names.
type copyRelation string

const (
	// copiesAgree means that the copies are equal, or that one is an earlier state of the other.
	copiesAgree copyRelation = "agrees with"
	// copiesDiffer means that the copies have different contents at the same zxid.
	copiesDiffer copyRelation = "differs from"
	// copiesFork means that one copy ends with changes that the other has skipped. Either those were never
	// committed, or the other has a hole.
	copiesFork copyRelation = "ends with other transactions than"
	// copiesApart means that the copies list no zxid in common, or none after the last change of the earlier.
	copiesApart copyRelation = "is too far apart to be compared with"
)

// compareCopies returns the relation of two copies, which is the same in both directions.
func compareCopies(a, b TakeoverOffer) copyRelation {
	if len(a.States) == 0 || len(b.States) == 0 {
		return copiesApart
	}
	if a.Zxid > b.Zxid {
		a, b = b, a
	}
	earlierEnd := a.States[len(a.States)-1]
	if earlierEnd.Digest == b.States[len(b.States)-1].Digest {
		return copiesAgree
	}
	_, aSkips := a.skipsChangesOf(b)
	_, bSkips := b.skipsChangesOf(a)
	for _, own := range slices.Backward(a.States) {
		theirs, isListed := b.stateUpTo(own.Zxid)
		switch {
		case !isListed || theirs.Zxid != own.Zxid:
		case theirs.Digest != own.Digest:
			return copiesDiffer
		case aSkips || bSkips:
			return copiesFork
		case own.Digest != earlierEnd.Digest:
			return copiesApart
		default:
			return copiesAgree
		}
	}
	return copiesApart
}
