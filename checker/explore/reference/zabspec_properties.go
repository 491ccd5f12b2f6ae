package reference

import (
	"math/bits"
	"slices"

	"quorumlab/checker/explore"
	"quorumlab/protocols/i18n"
)

// Properties returns the invariants of the TLA+ specification of Zab, and the goal that a follower
// commits a transaction. One invariant is stronger than in the specification: its LocalPrimaryOrder
// requires only some pair of a primary's transactions to be delivered in order, while this model
// requires that of all pairs.
func (m *ZabSpec) Properties() []explore.Property {
	return []explore.Property{
		{Name: "should not be triggered", Statement: i18n.New("explore.zab.not-triggered")},
		{Name: "leadership", Statement: i18n.New("explore.zab.leadership")},
		{Name: "prefix consistency", Statement: i18n.New("explore.zab.prefix")},
		{Name: "integrity", Statement: i18n.New("explore.zab.integrity")},
		{Name: "agreement", Statement: i18n.New("explore.zab.agreement")},
		{Name: "total order", Statement: i18n.New("explore.zab.total-order")},
		{Name: "local primary order", Statement: i18n.New("explore.zab.local-order")},
		{Name: "global primary order", Statement: i18n.New("explore.zab.global-order")},
		{Name: "primary integrity", Statement: i18n.New("explore.zab.primary-integrity")},
		{Name: "committed", Statement: i18n.New("explore.zab.committed"), Expectation: explore.Sometimes},
	}
}

// Matches evaluates the model's properties in a state. Bit i of the result is set if property i is
// an invariant that the state violates, or a reachability goal that it satisfies.
func (x *zabExpander) Matches(words []uint32) (matches uint64) {
	s := &x.now
	x.decode(words, s)
	v := zabView{servers: s.servers[:x.n], proposals: x.proposals.At(s.zabGlobal.proposals)}
	for i := range v.servers {
		history, count := x.histories.At(s.servers[i].history), s.servers[i].committedIndex
		if int(count) > len(history) {
			return 1 // The commit index is beyond the history, so the other properties are undefined.
		}
		v.delivered[i] = history[:count]
	}
	// These are the indexes of the properties in Properties.
	const triggered, leaders, prefixes, integrity, agreement, total, local, global, primary, commits = 0, 1, 2, 3, 4, 5, 6, 7, 8, 9
	demand := func(property int, holds bool) {
		if !holds {
			matches |= 1 << property
		}
	}
	demand(triggered, s.violatedInvariants == 0)
	demand(leaders, !slices.ContainsFunc(s.epochLeader[:], func(set uint8) bool { return bits.OnesCount8(set) > 1 }))
	for i := range v.servers {
		for j := range i {
			demand(leaders, v.leadership(i, j))
		}
		if len(v.delivered[i]) == 0 {
			continue // The remaining properties concern delivered transactions.
		}
		demand(integrity, v.integrity(i))
		demand(local, v.localOrder(i))
		demand(global, v.globalOrder(i))
		demand(commits, !v.follows(i) || s.servers[i].committedIndex <= x.initialTxns)
		for j := range v.servers {
			demand(prefixes, v.prefixes(i, j))
			demand(agreement, v.agreement(i, j))
			demand(total, v.totalOrder(i, j))
			demand(primary, v.primaryIntegrity(j, i))
		}
	}
	return matches
}

// zabView holds the parts of a state of the Zab specification's model (ZabSpec) that the invariants
// read. Each of its methods checks one invariant, for one server or one pair of servers.
type zabView struct {
	servers   []zabServer
	delivered [maxZabServers][]txn // the committed part of each history
	proposals []zabProposal
}

// follows reports whether server i is a follower.
func (v *zabView) follows(i int) bool { return v.servers[i].state == zabFollowing }

// leads reports whether server i is a leader whose Zab phase is minPhase or a later one.
func (v *zabView) leads(i int, minPhase uint8) bool {
	return v.servers[i].state == zabLeading && v.servers[i].phase >= minPhase
}

// deliveryIndex returns the index of a transaction among those that server i has delivered, or -1.
func (v *zabView) deliveryIndex(i int, t txn) int { return slices.IndexFunc(v.delivered[i], t.equal) }

// inOrder reports whether server i has delivered transaction a before transaction b, or has not
// delivered b.
func (v *zabView) inOrder(i int, a, b txn) bool {
	first, second := v.deliveryIndex(i, a), v.deliveryIndex(i, b)
	return second < 0 || first >= 0 && first < second
}

// leadership reports whether servers i and j respect the invariant that an epoch has at most one
// leader past the discovery phase.
func (v *zabView) leadership(i, j int) bool {
	return !v.leads(i, zabSynchronization) || !v.leads(j, zabSynchronization) || v.servers[i].currentEpoch != v.servers[j].currentEpoch
}

// prefixes reports whether, of the transaction sequences that servers i and j have delivered, one
// is a prefix of the other.
func (v *zabView) prefixes(i, j int) bool {
	shared := min(len(v.delivered[i]), len(v.delivered[j]))
	return slices.EqualFunc(v.delivered[i][:shared], v.delivered[j][:shared], txn.equal)
}

// integrity reports whether every transaction that server i has delivered was proposed by some
// leader. It is true if i is not a follower.
func (v *zabView) integrity(i int) bool {
	return !v.follows(i) || !slices.ContainsFunc(v.delivered[i], func(t txn) bool {
		return !slices.ContainsFunc(v.proposals, func(p zabProposal) bool { return t.equal(p.txn()) })
	})
}

// agreement reports whether servers i and j respect Zab's agreement property: if both are
// followers, they must not each have delivered a transaction that the other lacks.
func (v *zabView) agreement(i, j int) bool {
	lacks := func(i, j int) bool {
		return v.follows(i) && slices.ContainsFunc(v.delivered[j], func(t txn) bool { return v.deliveryIndex(i, t) < 0 })
	}
	return !lacks(i, j) || !lacks(j, i)
}

// totalOrder reports whether server j delivers transactions in the same order as server i. As in
// Zab's TLA+ specification, the result is true if j has delivered fewer than two transactions.
func (v *zabView) totalOrder(i, j int) bool {
	for at, b := range v.delivered[i] {
		if len(v.delivered[j]) >= 2 && slices.ContainsFunc(v.delivered[i][:at], func(a txn) bool { return !v.inOrder(j, a, b) }) {
			return false
		}
	}
	return true
}

// localOrder reports whether server i respects Zab's local primary order: if it has delivered a
// transaction, it has first delivered all those that the same leader proposed earlier in that
// epoch.
func (v *zabView) localOrder(i int) bool {
	for _, a := range v.proposals {
		for _, b := range v.proposals {
			if a.source == b.source && a.epoch == b.epoch && b.zxid.after(a.zxid) && !v.inOrder(i, a.txn(), b.txn()) {
				return false
			}
		}
	}
	return true
}

// globalOrder reports whether server i respects Zab's global primary order: it has delivered
// transactions in the order of their epochs.
func (v *zabView) globalOrder(i int) bool {
	return slices.IsSortedFunc(v.delivered[i], func(a, b txn) int { return int(a.zxid.epoch) - int(b.zxid.epoch) })
}

// primaryIntegrity reports whether leader i has delivered every transaction of an earlier epoch
// that its follower j has delivered. It is true unless the two are connected and both in the
// broadcast phase.
func (v *zabView) primaryIntegrity(i, j int) bool {
	leader, follower := &v.servers[i], &v.servers[j]
	if !v.leads(i, zabBroadcast) || leader.learners>>j&1 == 0 || !v.follows(j) || int(follower.connectInfo) != 1+i || follower.phase != zabBroadcast {
		return true
	}
	return !slices.ContainsFunc(v.delivered[j], func(t txn) bool { return t.zxid.epoch < leader.currentEpoch && v.deliveryIndex(i, t) < 0 })
}
