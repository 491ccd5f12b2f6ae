package nodes

import (
	"math"

	"quorumlab/protocols"
	"quorumlab/protocols/commit"
)

// Participants' balances and locks are checked on the nodes themselves, in every state: a
// node that has voted YES and not decided must hold locks, and the sum of all balances,
// including amounts committed but not yet applied, must stay as it was when exploration
// began. Once a sum is wrong it stays wrong, whatever order of steps led to it.

// conserves reports whether the clients' remaining requests leave the sum of all balances
// unchanged.
func (m *Model) conserves(words []uint32) bool {
	s := &situation{m: m, words: words}
	for client := range m.clientCount() {
		c := m.clients.At(s.client(client))
		for _, command := range m.config.Clients[client].Commands[c.next:] {
			if asked, ok := command.(commit.BalancePreserving); !ok || !asked.PreservesBalance() {
				return false
			}
		}
	}
	return m.clientCount() > 0
}

// owned returns what a node owns, nil if it is down or owns nothing.
func (m *Model) owned(cell uint32) commit.Resource {
	if participant, ok := protocols.As[commit.Participant](m.cellOf(cell).Node); ok {
		return participant.Resource()
	}
	return nil
}

// held returns what a node's resource reports about a transaction, or about itself if that
// is 0, cached or by asking.
func (m *Model) held(cell uint32, question uint32, transaction uint64, ask func(commit.Resource) int64) int64 {
	return int64(int32(m.holding.Of(cell, m.transactions.Number(transaction)<<2|question, func() uint32 {
		value := ask(m.owned(cell))
		if value != int64(int32(value)) {
			panic("world: a balance beyond what a world can count")
		}
		return uint32(value)
	})))
}

// The questions of held.
const (
	balanceOf uint32 = iota
	pendingOf
	locksOf
)

// locks returns how many locks of a transaction a node holds; one that owns nothing is
// free to promise anything.
func (m *Model) locks(cell uint32, transaction uint64) int {
	return int(m.held(cell, locksOf, transaction, func(r commit.Resource) int64 {
		if r == nil {
			return math.MaxInt32
		}
		return int64(r.Locked(transaction))
	}))
}

// sum returns the sum of all balances, including amounts committed but not applied. It is
// known only while all nodes are up.
func (m *Model) sum(words []uint32) (sum int64, known bool) {
	committed := m.monitors.At(words[len(words)-2]).committed
	for _, cell := range words[:m.nodes] {
		c := m.cellOf(cell)
		if _, owns := protocols.As[commit.Participant](c.Node); c.Up && !owns {
			continue
		}
		if m.owned(cell) == nil {
			return 0, false
		}
		sum += m.held(cell, balanceOf, 0, commit.Resource.Balance)
		for _, t := range committed {
			sum += m.held(cell, pendingOf, t, func(r commit.Resource) int64 { return r.Pending(t) })
		}
	}
	return sum, true
}

// resourceHits returns which of these properties a state hits.
func (m *Model) resourceHits(words []uint32) (hits uint64) {
	if m.conserving {
		if sum, known := m.sum(words); known && sum != m.total {
			hits |= hitsConserved
		}
	}
	if !m.locking {
		return hits
	}
	for _, p := range m.monitors.At(words[len(words)-2]).promises {
		cell := words[p.Node-1]
		if !p.Decided && m.cellOf(cell).Up && !p.HoldsEnoughLocks(m.locks(cell, p.Transaction)) {
			hits |= hitsLocks
		}
	}
	return hits
}
