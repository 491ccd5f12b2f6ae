package nodes

import (
	"errors"
	"sync"

	"quorumlab/checker/explore"
	"quorumlab/protocols"
)

// With Config.CheckLiveness the model has infinite runs. For commit protocols the property is that
// every participant in doubt decides, and for other protocols that all clients are served. Faults
// have budgets, so an infinite run has a last fault. Everything else is weakly fair:
//
//   - A packet in flight arrives, an fsync completes, a client continues, a partition heals, and a
//     crashed node restarts (unless Limits.NoRestarts is set).
//   - A timer fires if it stays set and is not reset.
//
// No protocol is live without a bound on message delay (Fischer, Lynch, Paterson: Impossibility of
// distributed consensus with one faulty process, JACM 1985). So timers fire without a budget only
// when nothing but a fault or a restart can happen, which means that messages are eventually faster
// than timers (Dwork, Lynch, Stockmeyer: Consensus in the presence of partial synchrony, JACM
// 1988). In addition they fire at any time, as often as Budgets.Timers allows.
//
// Even then two nodes can preempt each other forever. Their ballots grow, no state repeats, and the
// search gives no verdict. Config.RoundRobinClocks rules this out by respecting timer durations.
//
// Clients of replication protocols retry until they get a result. A client that all contacts have
// refused retries when a timer fires, and a waiting client times out when nothing else can happen.
// The search stops once all clients are served, because elections could go on forever afterwards.
//
// Datagrams to a crashed node are lost, and no-op datagrams are delivered.

// prepareLiveness sets up the model checker's liveness check. It chooses the condition that must
// eventually hold, which depends on whether the protocol is one for atomic commit. It also prepares
// to treat each timer as a fairness constraint. It returns an error if the model has no clients,
// or if they would have to repeat requests and may not.
func (m *Model) prepareLiveness() error {
	if len(m.config.Clients) == 0 {
		return errors.New("eventually needs at least one client, because it checks what becomes of the clients' requests")
	}
	m.checksService = !m.isCommitProtocol
	if m.checksService && !m.setup.Capabilities().Sessions {
		return errors.New("eventually must be off, because its clients repeat requests, and the protocol declares no sessions")
	}
	m.timerFairness.first = m.nodeCount*m.nodeCount + len(m.config.Clients) + 1
	m.timerFairness.known = map[nodeTimer]int{}
	m.timerFairness.counts = make([]int, m.nodeCount)
	return nil
}

// A fairness class is a bit that stands for events of which one must eventually happen if it stays
// enabled. There is a class for each directed link, for each node (its fsync or restart), for each
// client, for healing the partition, and for each timer.

// linkClass returns a mask with one bit, which stands for a fairness constraint of the liveness
// check. For two different nodes, the constraint is that messages on the link between them, in the
// given direction, are eventually delivered. If both arguments are the same node, it is that this
// node eventually completes its fsync or restarts.
func (m *Model) linkClass(from, to protocols.NodeID) uint64 {
	return 1 << (int(from-1)*m.nodeCount + int(to-1))
}

// clientClass returns the bit that stands for the fairness constraint "this client eventually takes
// its next step" in the liveness check.
func (m *Model) clientClass(client int) uint64 { return 1 << (m.nodeCount*m.nodeCount + client) }

// healClass returns the bit that stands for the fairness constraint "a partition eventually heals"
// in the liveness check.
func (m *Model) healClass() uint64 { return 1 << (m.nodeCount*m.nodeCount + len(m.config.Clients)) }

// timerClasses assigns each timer of each node a bit in the fairness constraints of the liveness
// check, in order of first appearance. If a node has more timers than bits, the remaining timers
// share its last bit.
type timerClasses struct {
	sync.Mutex
	first  int               // the lowest bit that is available for timers
	known  map[nodeTimer]int // the bit of each timer that has appeared
	counts []int             // the number of timers that have appeared at each node
}

// nodeTimer identifies one timer of one node.
type nodeTimer struct {
	node  protocols.NodeID
	timer protocols.Timer
}

// timerClass returns the bit that stands for a node's timer in fairness constraints: a fair run
// cannot leave the timer pending forever. It returns 0 if liveness is not checked.
func (m *Model) timerClass(node protocols.NodeID, timer protocols.Timer) uint64 {
	if !m.config.CheckLiveness {
		return 0
	}
	t := &m.timerFairness
	t.Lock()
	defer t.Unlock()
	key := nodeTimer{node, timer}
	number, known := t.known[key]
	if !known {
		const classes = 64
		buffer := (classes - t.first) / m.nodeCount
		number = t.first + int(node-1)*buffer + min(t.counts[node-1], buffer-1)
		t.counts[node-1]++
		t.known[key] = number
	}
	return 1 << number
}

// classOf returns the bit of the fairness constraint that a step of the model fulfills, for the
// liveness check. kind is the step's kind, such as kindDeliver. The parameters a and b identify the
// nodes or the client involved. The result is 0 for timers, which are tracked separately, and for
// faults, which fairness does not require to happen.
func (m *Model) classOf(kind, a, b int) uint64 {
	switch kind {
	case kindDeliver, kindDisconnect, kindLostToPartition, kindLostToCrash, kindDrop:
		return m.linkClass(protocols.NodeID(a), protocols.NodeID(b))
	case kindSync, kindRestart:
		return m.linkClass(protocols.NodeID(a), protocols.NodeID(a))
	case kindInvoke, kindRequest, kindReply, kindTimeout, kindRetry:
		return m.clientClass(a)
	case kindHeal:
		return m.healClass()
	}
	return 0
}

// Obligations returns, as a bit set, what a fair run cannot put off forever in the given state:
// pending deliveries, fsyncs, restarts, timers, client steps and the healing of a partition. It
// returns 0 if liveness is not checked.
func (x *expander) Obligations(state []uint32) (owed uint64) {
	if !x.config.CheckLiveness {
		return 0
	}
	for i, id := range x.ids {
		c := x.nodeOf(state[i])
		if !c.Up && !x.config.Limits.NoRestarts || c.Up && c.Disk.Syncing > 0 {
			owed |= x.linkClass(id, id)
		}
		for _, timer := range c.Timers {
			owed |= x.timerClass(id, timer)
		}
		for j := range i {
			other := protocols.NodeID(j + 1)
			queues := &x.linkOf(state[x.linkIndex(other, id)]).queues
			if len(queues[0]) > 0 {
				owed |= x.linkClass(other, id)
			}
			if len(queues[1]) > 0 {
				owed |= x.linkClass(id, other)
			}
		}
	}
	for client := range x.config.Clients {
		if c := x.clients.At(state[x.clientWordIndex(client)]); c.isOpen || int(c.invoked) < len(x.config.Clients[client].Commands) {
			owed |= x.clientClass(client)
		}
	}
	if state[len(state)-1]>>isolatedField != 0 {
		owed |= x.healClass()
	}
	return owed
}

// dropsForCrashedNodes reports whether, in this model, a datagram that is addressed to a crashed
// node is lost. If not, the datagram stays in flight until the node restarts.
func (x *expander) dropsForCrashedNodes() bool {
	return (x.config.CheckLiveness || x.config.Limits.Uncounted) && x.config.Protocol.Links == protocols.Datagram && !x.inWarmUp
}

// expandIdle adds the steps by which time passes in a liveness check when nothing else can happen:
// a timer fires, or a client times out or retries.
func (x *expander) expandIdle() {
	switch {
	case !x.config.RoundRobinClocks:
		for _, id := range x.ids {
			x.expandIdleTimers(id)
		}
	case x.expandClientTimeouts() || x.expandClockTick():
		return
	}
	for client := range x.config.Clients {
		c := x.clients.At(x.current[x.clientWordIndex(client)])
		switch {
		case !x.checksService:
		case c.phase == phaseAwaitingReply:
			x.timeOut(x.beginStep(), client)
			x.finishStep(kindTimeout, client, int(x.contact(client, &c)), 0)
		case c.phase == phaseBackingOff:
			x.restartAttempts(x.beginStep(), client)
			x.finishStep(kindRetry, client, 0, 0)
		}
	}
}

// expandIdleTimers adds one successor state for each pending timer of node id, in which that timer
// has fired. It is used when the cluster is idle during a liveness check. These firings do not
// count against the model checker's limit on fired timers.
func (x *expander) expandIdleTimers(id protocols.NodeID) {
	for at, timer := range x.node(id).Timers {
		s, number := x.beginStep(), x.timers.Intern(timer)
		x.wakeClients(s)
		s.apply(id, s.transitionOf(id, inputEvent{Kind: inputTimer, Timer: number}))
		x.setIdleField(1) // The state records only that some timer has fired, so that cycles can close.
		x.finishStep(kindFire, int(id), at, number)
	}
}

// setIdleField records, in the successor state being built, what the liveness check must remember
// about timers. If the nodes' clocks tick in turn (Config.RoundRobinClocks), value is the node that
// ticks next. Otherwise value is 1, meaning that some timer has fired. The value goes into the bits
// of the state at offset usedIdle, which hold a counter in other searches but are free in a
// liveness check.
func (x *expander) setIdleField(value int) {
	budgets := x.next.budgets()
	*budgets = *budgets&^((1<<budgetBits-1)<<usedIdle) | uint32(value)<<usedIdle
}

// wakeClients makes all clients that are backing off retry.
func (x *expander) wakeClients(s *mutableState) {
	for client := range x.config.Clients {
		if x.clients.At(s.client(client)).phase == phaseBackingOff {
			x.restartAttempts(s, client)
		}
	}
}

// restartAttempts makes a client that is backing off send its request again, starting over with the
// first node in its list.
func (x *expander) restartAttempts(s *mutableState, client int) {
	c := x.clients.At(s.client(client))
	s.setClient(client, x.clients.Intern(clientState{
		invoked: c.invoked, isOpen: true, attempt: 1, mayHaveExecuted: c.mayHaveExecuted, phase: phaseRequestInFlight, late: c.late,
	}))
}

// livenessHits checks whether the given state satisfies the condition that the liveness check
// requires to hold eventually. Depending on the check, the condition is that all clients have been
// served, or that no participant of a commit protocol is in doubt. The result is a bit mask of the
// satisfied properties: bitServed, bitNoneInDoubt, or 0 for neither.
func (x *expander) livenessHits(state []uint32) (hits uint64) {
	switch {
	case !x.checksService && x.noneInDoubt(state):
		return bitNoneInDoubt
	case x.checksService && x.allClientsServed(state):
		return bitServed
	}
	return 0
}

// allClientsServed reports whether all commands of all clients have returned.
func (x *expander) allClientsServed(state []uint32) bool {
	for client := range x.config.Clients {
		c := x.clients.At(state[x.clientWordIndex(client)])
		if c.isOpen || int(c.invoked) < len(x.config.Clients[client].Commands) {
			return false
		}
	}
	return true
}

// noneInDoubt reports whether every participant in an atomic commit that voted YES has decided and
// released its locks. If the search never restarts crashed nodes (Limits.NoRestarts), crashed
// participants are exempt.
func (x *expander) noneInDoubt(state []uint32) bool {
	for _, p := range x.monitors.At(state[len(state)-2]).yesVotes {
		cell := state[p.Node-1]
		switch {
		case !x.nodeOf(cell).Up:
			if !p.Decided && !x.config.Limits.NoRestarts {
				return false
			}
		case !p.Decided:
			return false
		case x.resourceOf(cell) != nil && x.lockCountOf(cell, p.Transaction) > 0:
			return false
		}
	}
	return true
}

var _ explore.Fair = (*expander)(nil)
