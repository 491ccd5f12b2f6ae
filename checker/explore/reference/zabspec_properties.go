package reference

import (
	"math/bits"
	"slices"

	"quorumlab/checker/explore"
	"quorumlab/protocols/i18n"
)

// Properties implements explore.Model: those of the specification. Its local primary order
// says that some two transactions of a primary are in order, which is nearly always true;
// ours requires it of all pairs.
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

// Matches implements explore.Expander.
func (x *zbExpander) Matches(words []uint32) (hits uint64) {
	s := &x.now
	x.decode(words, s)
	v := zbView{servers: s.servers[:x.n], proposals: x.proposals.At(s.zbGlobal.proposals)}
	for i := range v.servers {
		history, count := x.histories.At(s.servers[i].history), s.servers[i].committedIndex
		if int(count) > len(history) {
			return 1 // what is committed is not in the history: nothing more can be told
		}
		v.delivered[i] = history[:count]
	}
	// The places in Properties.
	const triggered, leaders, prefixes, integrity, agreement, total, local, global, primary, commits = 0, 1, 2, 3, 4, 5, 6, 7, 8, 9
	demand := func(property int, holds bool) {
		if !holds {
			hits |= 1 << property
		}
	}
	demand(triggered, s.violated == 0)
	demand(leaders, !slices.ContainsFunc(s.epochLeader[:], func(set uint8) bool { return bits.OnesCount8(set) > 1 }))
	for i := range v.servers {
		for j := range i {
			demand(leaders, v.leadership(i, j))
		}
		if len(v.delivered[i]) == 0 {
			continue // all else is about what it has delivered
		}
		demand(integrity, v.integrity(i))
		demand(local, v.localOrder(i))
		demand(global, v.globalOrder(i))
		demand(commits, !v.follows(i) || s.servers[i].committedIndex <= x.settled)
		for j := range v.servers {
			demand(prefixes, v.prefixes(i, j))
			demand(agreement, v.agreement(i, j))
			demand(total, v.totalOrder(i, j))
			demand(primary, v.primaryIntegrity(j, i))
		}
	}
	return hits
}

// zbView is what the properties look at. Each is a statement about one server, or two.
type zbView struct {
	servers   []zbServer
	delivered [zbServersMax][]txn // the committed part of each history
	proposals []zbProposal
}

func (v *zbView) follows(i int) bool { return v.servers[i].state == zbFollowing }

func (v *zbView) leads(i int, from uint8) bool {
	return v.servers[i].state == zbLeading && v.servers[i].phase >= from
}

// place returns a transaction's position among those a server has delivered, -1 if absent.
func (v *zbView) place(i int, t txn) int { return slices.IndexFunc(v.delivered[i], t.equal) }

// inOrder reports whether a server that has delivered b has delivered a before.
func (v *zbView) inOrder(i int, a, b txn) bool {
	first, second := v.place(i, a), v.place(i, b)
	return second < 0 || first >= 0 && first < second
}

func (v *zbView) leadership(i, j int) bool {
	return !v.leads(i, zbSynchronization) || !v.leads(j, zbSynchronization) || v.servers[i].current != v.servers[j].current
}

func (v *zbView) prefixes(i, j int) bool {
	shared := min(len(v.delivered[i]), len(v.delivered[j]))
	return slices.EqualFunc(v.delivered[i][:shared], v.delivered[j][:shared], txn.equal)
}

func (v *zbView) integrity(i int) bool {
	return !v.follows(i) || !slices.ContainsFunc(v.delivered[i], func(t txn) bool {
		return !slices.ContainsFunc(v.proposals, func(p zbProposal) bool { return t.equal(p.txn()) })
	})
}

func (v *zbView) agreement(i, j int) bool {
	lacks := func(i, j int) bool {
		return v.follows(i) && slices.ContainsFunc(v.delivered[j], func(t txn) bool { return v.place(i, t) < 0 })
	}
	return !lacks(i, j) || !lacks(j, i)
}

// totalOrder asks nothing of a server with less than two transactions, as published.
func (v *zbView) totalOrder(i, j int) bool {
	for at, b := range v.delivered[i] {
		if len(v.delivered[j]) >= 2 && slices.ContainsFunc(v.delivered[i][:at], func(a txn) bool { return !v.inOrder(j, a, b) }) {
			return false
		}
	}
	return true
}

func (v *zbView) localOrder(i int) bool {
	for _, a := range v.proposals {
		for _, b := range v.proposals {
			if a.source == b.source && a.epoch == b.epoch && b.zxid.after(a.zxid) && !v.inOrder(i, a.txn(), b.txn()) {
				return false
			}
		}
	}
	return true
}

func (v *zbView) globalOrder(i int) bool {
	return slices.IsSortedFunc(v.delivered[i], func(a, b txn) int { return int(a.zxid.epoch) - int(b.zxid.epoch) })
}

func (v *zbView) primaryIntegrity(i, j int) bool {
	leader, follower := &v.servers[i], &v.servers[j]
	if !v.leads(i, zbBroadcast) || leader.learners>>j&1 == 0 || !v.follows(j) || int(follower.leader) != 1+i || follower.phase != zbBroadcast {
		return true
	}
	return !slices.ContainsFunc(v.delivered[j], func(t txn) bool { return t.zxid.epoch < leader.current && v.place(i, t) < 0 })
}
