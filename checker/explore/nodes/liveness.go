package nodes

import (
	"errors"
	gosync "sync"

	"quorumlab/checker/explore"
	"quorumlab/protocols"
)

// Liveness is checked on infinite runs (Config.AtLast): for commit protocols, that every
// participant in doubt decides; for others, that clients are served. Faults have budgets,
// so an infinite run has a last fault. Any other event eventually happens if it is owed
// forever:
//
//   - what is under way on a link arrives, a disk completes, a client goes on, a cut
//     heals, and a node that is down restarts, unless it stays down (Deathly);
//   - a timer runs out if it stays set and is not set anew.
//
// Without bounds on message delay no such guarantee is possible (Fischer, Lynch, Paterson:
// Impossibility of distributed consensus with one faulty process, JACM 1985). So here
// timers fire without a budget, but only when nothing else can happen except faults and
// restarts: from some point on, messages are faster than timers (Dwork, Lynch, Stockmeyer:
// Consensus in the presence of partial synchrony, JACM 1988). Before that they fire at any
// time, as often as the timer budget allows.
//
// Even so, an adversary can have two nodes depose each other forever, each time before the
// other's attempt completes: then ballots grow, no state repeats, and there is no verdict.
// With Turns the nodes' clocks tick in turn, and timer durations count (clock.go).
//
// Clients of replication protocols retry until they are answered: a client refused by all
// contacts retries when time passes, that is, when a timer fires, and times out when
// nothing else can happen. Nothing is explored after all clients are answered: elections
// could go on forever, each with a new number. If they go on forever before that, no bound
// is high enough, and there is no verdict.
//
// Messages to a node that is down are lost; effectless datagrams arrive.

// prepareLiveness prepares a model for liveness checking.
func (m *Model) prepareLiveness() error {
	if len(m.config.Clients) == 0 {
		return errors.New("eventually goes with a client or more: what is to come at last is asked of them")
	}
	m.serving = !m.voting
	m.owed.nodes = m.nodes
	m.owed.first = m.nodes*m.nodes + len(m.config.Clients) + 1
	m.owed.known = map[ownedTimer]int{}
	m.owed.counts = make([]int, m.nodes)
	return nil
}

// The classes of owed events, as bits: for each pair of nodes, the messages in flight from
// one to the other; for a node paired with itself, its disk completing or its restart; then
// the clients; the end of a cut; and timers.

// linkClass is the class of messages in flight to a node, or of the node itself.
func (m *Model) linkClass(from, to protocols.NodeID) uint64 {
	return 1 << (int(from-1)*m.nodes + int(to-1))
}

func (m *Model) clientClass(client int) uint64 { return 1 << (m.nodes*m.nodes + client) }

func (m *Model) healClass() uint64 { return 1 << (m.nodes*m.nodes + len(m.config.Clients)) }

// timerClasses gives each timer of each node a class, in order of appearance. If a node has
// too many timers, the extra ones share the last class.
type timerClasses struct {
	gosync.Mutex
	nodes, first int
	known        map[ownedTimer]int
	counts       []int
}

type ownedTimer struct {
	node  protocols.NodeID
	timer protocols.Timer
}

// timerClass returns the class of a timer, none if liveness is not checked.
func (m *Model) timerClass(node protocols.NodeID, timer protocols.Timer) uint64 {
	if !m.config.AtLast {
		return 0
	}
	t := &m.owed
	t.Lock()
	defer t.Unlock()
	key := ownedTimer{node, timer}
	number, known := t.known[key]
	if !known {
		const classes = 64
		room := (classes - t.first) / t.nodes
		number = t.first + int(node-1)*room + min(t.counts[node-1], room-1)
		t.counts[node-1]++
		t.known[key] = number
	}
	return 1 << number
}

// classOf returns the class of a step that is owed by itself.
func (m *Model) classOf(kind, a, b int) uint64 {
	switch kind {
	case kindDeliver, kindLearn, kindLost, kindMiss, kindDrop:
		return m.linkClass(protocols.NodeID(a), protocols.NodeID(b))
	case kindSync, kindRestart:
		return m.linkClass(protocols.NodeID(a), protocols.NodeID(a))
	case kindInvoke, kindRequest, kindAnswer, kindExpire, kindAnew:
		return m.clientClass(a)
	case kindHeal:
		return m.healClass()
	}
	return 0
}

// Owes implements explore.Owing.
func (x *expander) Owes(words []uint32) (owed uint64) {
	if !x.config.AtLast {
		return 0
	}
	for i, id := range x.ids {
		c := x.cellOf(words[i])
		if !c.Up && !x.config.Limits.Deathly || c.Up && c.Disk.Syncing > 0 {
			owed |= x.linkClass(id, id)
		}
		for _, timer := range c.Timers {
			owed |= x.timerClass(id, timer)
		}
		for j := range i {
			other := protocols.NodeID(j + 1)
			queues := &x.pairOf(words[x.pairAt(other, id)]).queues
			if len(queues[0]) > 0 {
				owed |= x.linkClass(other, id)
			}
			if len(queues[1]) > 0 {
				owed |= x.linkClass(id, other)
			}
		}
	}
	for client := range x.config.Clients {
		if c := x.clients.At(words[x.clientAt(client)]); c.open || int(c.next) < len(x.config.Clients[client].Commands) {
			owed |= x.clientClass(client)
		}
	}
	if words[len(words)-1]>>isolated != 0 {
		owed |= x.healClass()
	}
	return owed
}

// missing reports whether messages to a node that is down are lost.
func (x *expander) missing() bool {
	return x.config.AtLast && x.config.Protocol.Links == protocols.Datagram && !x.starting
}

// expandIdle lets time pass when nothing else can happen: a timer fires, or a client times
// out or retries.
func (x *expander) expandIdle() {
	switch {
	case !x.config.Turns:
		for _, id := range x.ids {
			if id != x.without {
				x.expandFree(id)
			}
		}
	case x.expandWeary() || x.expandTurn():
		return
	}
	for client := range x.config.Clients {
		c := x.clients.At(x.now[x.clientAt(client)])
		switch {
		case !x.serving:
		case c.phase == waiting:
			x.expire(x.begin(), client)
			x.done(kindExpire, client, int(x.contact(client, &c)), 0)
		case c.phase == resting:
			x.ask(x.begin(), client)
			x.done(kindAnew, client, 0, 0)
		}
	}
}

// expandFree adds the firing of a node's timer.
func (x *expander) expandFree(id protocols.NodeID) {
	for at, timer := range x.content(id).Timers {
		s, number := x.begin(), x.timers.Number(timer)
		x.wake(s)
		s.apply(id, s.react(id, act{kind: fire, timer: number}))
		x.pass(1) // that one ran out is remembered, no more
		x.done(kindFire, int(id), at, number)
	}
}

// pass writes down that time has passed.
func (x *expander) pass(mark int) {
	budgets := x.next.budgets()
	*budgets = *budgets&^((1<<budgetBits-1)<<usedIdle) | uint32(mark)<<usedIdle
}

// wake has the resting clients retry.
func (x *expander) wake(s *situation) {
	for client := range x.config.Clients {
		if x.clients.At(s.client(client)).phase == resting {
			x.ask(s, client)
		}
	}
}

// ask has a client that rests ask its first contact.
func (x *expander) ask(s *situation, client int) {
	c := x.clients.At(s.client(client))
	s.setClient(client, x.clients.Number(clientState{
		next: c.next, open: true, attempt: 1, unknown: c.unknown, phase: asking, late: c.late,
	}))
}

// atLast returns the liveness properties that a state hits.
func (x *expander) atLast(words []uint32) (hits uint64) {
	switch {
	case !x.serving && x.resolved(words):
		return hitsResolved
	case x.serving && x.served(words):
		return hitsServed
	}
	return 0
}

// served reports whether all requests of all clients have been answered.
func (x *expander) served(words []uint32) bool {
	for client := range x.config.Clients {
		c := x.clients.At(words[x.clientAt(client)])
		if c.open || int(c.next) < len(x.config.Clients[client].Commands) {
			return false
		}
	}
	return true
}

// resolved reports whether no participant is in doubt.
func (x *expander) resolved(words []uint32) bool {
	for _, p := range x.monitors.At(words[len(words)-2]).promises {
		cell := words[p.Node-1]
		switch {
		case !x.cellOf(cell).Up:
			if !p.Decided && !x.config.Limits.Deathly {
				return false
			}
		case !p.Decided:
			return false
		case x.owned(cell) != nil && x.locks(cell, p.Transaction) > 0:
			return false
		}
	}
	return true
}

var _ explore.Owing = (*expander)(nil)
