package nodes

import (
	"math"

	"quorumlab/checker/invariant"
	"quorumlab/protocols"
	"quorumlab/protocols/commit"
)

// Two invariants of commit protocols are checked on the nodes themselves, in every state. A
// participant that has voted YES and not decided must hold its locks. The sum of all balances,
// including amounts that are committed but not yet applied, must stay as it was at the start of the
// search.

// preservesBalances reports whether the workload only moves money between accounts: there are
// clients, and all of their unfinished and future commands leave the sum of the balances unchanged.
func (m *Model) preservesBalances(state []uint32) bool {
	s := &mutableState{m: m, words: state}
	for client := range m.clientCount() {
		c := m.clients.At(s.client(client))
		first := int(c.invoked)
		if c.isOpen {
			first--
		}
		for _, command := range m.config.Clients[client].Commands[first:] {
			if query, ok := command.(commit.BalancePreserving); !ok || !query.PreservesBalance() {
				return false
			}
		}
	}
	return m.clientCount() > 0
}

// resourceOf returns the account balances and locks of a node that is a participant in a commit
// protocol. nodeStateID is the number under which the model checker has stored the node's state.
// The result is nil if the node is down or is not a participant.
func (m *Model) resourceOf(nodeStateID uint32) commit.Resource {
	return invariant.ResourceOf(m.nodeOf(nodeStateID).Node)
}

// queryResource returns a number that is derived from the account balances and locks of a
// participant in a commit protocol, and caches it. The function `compute` derives the number if it
// is not cached yet. The other arguments form the cache key. nodeStateID is the number under which
// the participant's state is stored. queryKind says what is computed, such as queryLocks. The
// transaction's ID is 0 if the query concerns no transaction.
func (m *Model) queryResource(nodeStateID uint32, queryKind uint32, transaction uint64, compute func(commit.Resource) int64) int64 {
	return int64(int32(m.resourceCache.GetOrCompute(nodeStateID, m.transactions.Intern(transaction)<<2|queryKind, func() uint32 {
		value := compute(m.resourceOf(nodeStateID))
		if value != int64(int32(value)) {
			panic("nodes: a balance does not fit into 32 bits")
		}
		return uint32(value)
	})))
}

// These constants identify the queries whose results the model checker caches for a participant in
// an atomic commit protocol. The test workload transfers money between accounts. The queries ask
// for the sum of the participant's accounts, the amount that a transaction has yet to apply to
// them, and the number of locks that a transaction holds.
const (
	queryBalance uint32 = iota
	queryPending
	queryLocks
)

// lockCountOf returns how many locks a transaction holds at a node, given the ID of the node's
// state. For a node that manages no data it returns a huge number, so that any check for enough
// locks passes.
func (m *Model) lockCountOf(nodeStateID uint32, transaction uint64) int {
	return int(m.queryResource(nodeStateID, queryLocks, transaction, func(r commit.Resource) int64 {
		if r == nil {
			return math.MaxInt32
		}
		return int64(r.Locked(transaction))
	}))
}

// totalBalance returns the sum of the account balances at all participants, including amounts that
// are committed but not yet applied. The sum is known only while all nodes are up.
func (m *Model) totalBalance(state []uint32) (sum int64, known bool) {
	committed := m.monitors.At(state[len(state)-2]).committed
	for _, cell := range state[:m.nodeCount] {
		c := m.nodeOf(cell)
		if _, owns := protocols.As[commit.Participant](c.Node); c.Up && !owns {
			continue
		}
		if m.resourceOf(cell) == nil {
			return 0, false
		}
		sum += m.queryResource(cell, queryBalance, 0, commit.Resource.Balance)
		for _, t := range committed {
			sum += m.queryResource(cell, queryPending, t, func(r commit.Resource) int64 { return r.Pending(t) })
		}
	}
	return sum, true
}

// resourceHits checks two invariants of commit protocols in a state: that the total of the account
// balances is unchanged, and that participants in doubt still hold their locks. It returns a bit
// set with one bit for each violated invariant.
func (m *Model) resourceHits(state []uint32) (hits uint64) {
	if m.checksBalances {
		if sum, known := m.totalBalance(state); known && sum != m.initialBalance {
			hits |= bitConservation
		}
	}
	if !m.checksLocks {
		return hits
	}
	for _, p := range m.monitors.At(state[len(state)-2]).yesVotes {
		cell := state[p.Node-1]
		if !p.Decided && m.nodeOf(cell).Up && !p.HoldsEnoughLocks(m.lockCountOf(cell, p.Transaction)) {
			hits |= bitLocks
		}
	}
	return hits
}
