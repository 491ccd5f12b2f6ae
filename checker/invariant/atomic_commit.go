package invariant

import (
	"fmt"
	"strings"
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/commit"
	"quorumlab/protocols/display"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/notes"
	"quorumlab/sim"
	"quorumlab/sim/render"
)

// sameFate (ac1): no two nodes decide differently. What a node decided before
// it crashed counts.
type sameFate struct{ rule }

func (r *sameFate) decided(s *Set, t *undertaking, d fate, first bool) {
	if !first || !r.open() || len(t.fates) == 0 {
		return
	}
	if other := t.fates[0]; other.text != d.text {
		r.violate(s, fmt.Sprintf("%s decided to %s transaction %s, which %s had decided to %s at step %d",
			s.name(d.node), d.text, transactionName(t), s.name(other.node), other.text, other.step))
	}
}

// oneFate (ac2): no node decides in two ways.
type oneFate struct{ rule }

func (r *oneFate) decided(s *Set, t *undertaking, d fate, first bool) {
	if !first || !r.open() {
		return
	}
	for _, other := range t.fates {
		if other.node == d.node {
			r.violate(s, fmt.Sprintf("%s decided to %s transaction %s, which it had decided to %s at step %d",
				s.name(d.node), d.text, transactionName(t), other.text, other.step))
			return
		}
	}
}

// unanimous (ac3): a commit requires a prior YES vote from all.
type unanimous struct{ rule }

func (r *unanimous) decided(s *Set, t *undertaking, d fate, first bool) {
	if !first || d.text != notes.Commit || !r.open() {
		return
	}
	if !t.begun {
		r.violate(s, fmt.Sprintf("%s decided to commit transaction %s, which nobody had begun", s.name(d.node), transactionName(t)))
		return
	}
	for _, node := range t.participants {
		b := t.vote(node)
		if b != nil && b.text != notes.VoteNo {
			continue
		}
		had := "had not voted"
		if b != nil {
			had = fmt.Sprintf("had voted NO at step %d", b.step)
		}
		r.violate(s, fmt.Sprintf("%s decided to commit transaction %s, for which %s %s",
			s.name(d.node), transactionName(t), s.name(node), had))
		return
	}
}

// nontrivial (ac4): no abort without a reason. Only the first decision is judged: it is the
// real one, and the others follow it.
type nontrivial struct{ rule }

func (r *nontrivial) decided(s *Set, t *undertaking, d fate, first bool) {
	if !first || len(t.fates) > 0 || !t.begun || t.timedOut || s.commitment.faulty {
		return
	}
	for _, node := range t.participants {
		if b := t.vote(node); b == nil || b.text == notes.VoteNo {
			return
		}
	}
	if r.open() && d.text == notes.Abort {
		r.violate(s, fmt.Sprintf("%s decided to abort transaction %s although all participants (%s) had voted YES, and nothing was wrong",
			s.name(d.node), transactionName(t), strings.Join(s.names(t.participants), ", ")))
	}
}

// settleTicks is the minimum number of ticks, after the last fault ended and the
// transaction began, before ac5 demands a decision.
const settleTicks = 50

// settle is the time a protocol is allowed, given its parameters.
func settle(setup *sim.Setup) time.Duration {
	ticks := settleTicks
	if setup.Protocol.Lab.SettleTicks != nil {
		ticks = max(ticks, setup.Protocol.Lab.SettleTicks(setup.Parameters))
	}
	return time.Duration(ticks) * setup.Tick
}

// resolved (ac5): once all faults are over, every node that voted YES decides, and every
// node that has not voted abandons the transaction: it no longer holds locks for it.
type resolved struct{ rule }

func (r *resolved) closed(s *Set) verdict.Verdict {
	f, c := r.finding, s.commitment
	settle := settle(s.view.Setup())
	well, now := c.well(s)
	undecided := func(what string) {
		f.Exercised++
		if f.Status == verdict.Violated {
			return
		}
		f.Status, f.Step = verdict.Violated, s.step.Number
		f.Detail = i18n.Plain(fmt.Sprintf("%s by %v, though the last fault was over at %v",
			what, now.Round(time.Millisecond), c.trouble.Round(time.Millisecond)))
	}
	for _, t := range c.transactions {
		settled := well && now >= t.at+settle
		for i := range t.votes {
			b := &t.votes[i]
			switch {
			case b.text != notes.VoteYes:
			case b.over:
				f.Exercised++
			case settled:
				undecided(fmt.Sprintf("%s voted YES to transaction %s at step %d and has not decided",
					s.name(b.node), transactionName(t), b.step))
			}
		}
		for _, node := range t.participants {
			if !settled || t.vote(node) != nil {
				continue
			}
			if p := participant(s.view, node); p != nil && p.Locked(t.number) > 0 {
				undecided(fmt.Sprintf("%s has executed transaction %s, has not voted, and still holds %d locks of it",
					s.name(node), transactionName(t), p.Locked(t.number)))
			}
		}
	}
	return f
}

// doubtfulLocks (in-doubt-locks): between its YES and its decision a participant
// holds as many locks as when it voted.
type doubtfulLocks struct{ rule }

func (r *doubtfulLocks) lived(s *Set, node protocols.NodeID) {
	p := participant(s.view, node)
	if p == nil {
		return
	}
	for _, t := range s.commitment.open {
		b := t.vote(node)
		if b == nil || !b.doubtful() || !r.open() {
			continue
		}
		if !b.promise(t).HoldsEnoughLocks(p.Locked(t.number)) {
			r.violate(s, fmt.Sprintf("%s holds %d of the %d locks of transaction %s, to which it voted YES at step %d and has not decided",
				s.name(node), p.Locked(t.number), max(b.locks, 1), transactionName(t), b.step))
		}
	}
}

// conservation: the sum of all balances stays the same. A node's holdings are read when it
// has decided or booted; while it is down, its last value counts. Not every node needs to
// hold accounts.
type conservation struct {
	rule
	// over: checking stopped, as a request does not conserve the sum.
	over     bool
	balances []int64
	known    []bool // whose balance is
	total    int64
	set      bool
}

func (r *conservation) begins(command protocols.Command) {
	c, ok := command.(commit.BalancePreserving)
	r.over = r.over || !ok || !c.PreservesBalance()
}

func (r *conservation) lived(s *Set, node protocols.NodeID) {
	c := s.commitment
	p := participant(s.view, node)
	if p == nil || r.over {
		return
	}
	if r.balances == nil {
		r.balances, r.known = make([]int64, len(s.view.Setup().Names)), make([]bool, len(s.view.Setup().Names))
	}
	r.set = r.set && r.known[node-1] // who comes with accounts brings an amount
	r.balances[node-1], r.known[node-1] = p.Balance(), true
	sum, flying := r.sum(c)
	if !r.set {
		r.total, r.set = sum, true
		return
	}
	if r.open() && sum != r.total {
		included := ""
		if flying != 0 {
			included = fmt.Sprintf(", including %d that is committed but not yet booked", flying)
		}
		r.violate(s, fmt.Sprintf("the balances add up to %d%s, but they added up to %d at the start", sum, included, r.total))
	}
}

// sum returns what the balances add up to, and how much of that is committed but not yet booked.
func (r *conservation) sum(c *commitment) (sum, flying int64) {
	for _, t := range c.open {
		if !t.committed() {
			continue
		}
		for i := range t.votes {
			flying += t.votes[i].pending
		}
	}
	sum = flying
	for _, balance := range r.balances {
		sum += balance
	}
	return sum, flying
}

// closed: what a node lost with its disk cannot be counted, so the invariant was not tested
// to the end. A violation that has passed says so.
func (r *conservation) closed(s *Set) verdict.Verdict {
	f := r.finding
	if sum, _ := r.sum(s.commitment); f.Status == verdict.Violated && !r.over && sum == r.total {
		f.Detail = i18n.Plain("temporarily, " + render.English(f.Detail))
	}
	for i, name := range s.view.Setup().Names {
		if f.Status == verdict.Holds && s.commitment.halted[protocols.NodeID(i+1)] {
			f.Exercised, f.Detail = 0, i18n.Plain(name+" has lost what it owned, and nobody else knows how much that was")
		}
	}
	return f
}

// transactionName formats a transaction number: its coordinator and its sequence number
// there.
func transactionName(t *undertaking) string {
	return display.Slot(t.number)
}

// names returns the names of nodes.
func (s *Set) names(nodes []protocols.NodeID) []string {
	var names []string
	for _, node := range nodes {
		names = append(names, s.name(node))
	}
	return names
}
