package nodes

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/sim"
)

// With Config.RoundRobinClocks the nodes' clocks tick in turn, and a timer fires after its
// duration, counted in ticks. Each node takes a different point of a timer's random range, so that
// the nodes do not time out together.

// setTimer sets or resets a timer in a node state.
func (m *Model) setTimer(c *nodeState, e *protocols.SetTimer) {
	at, set := slices.BinarySearchFunc(c.Timers, e.Timer, compareTimers)
	if !set {
		c.Timers = slices.Insert(c.Timers, at, e.Timer)
	}
	if !m.config.RoundRobinClocks {
		return
	}
	if !set {
		c.TimerTicks = slices.Insert(c.TimerTicks, at, 0)
	}
	after := e.Min + (e.Max-e.Min)*time.Duration(c.ID-1)/time.Duration(m.nodeCount)
	c.TimerTicks[at] = uint32(max(1, (after+m.config.Tick-1)/m.config.Tick))
}

// cancelTimer removes a timer from the node's pending timers, if it is among them.
func (c *nodeState) cancelTimer(timer protocols.Timer) {
	if at, set := slices.BinarySearchFunc(c.Timers, timer, compareTimers); set {
		c.Timers = slices.Delete(c.Timers, at, at+1)
		if c.TimerTicks != nil {
			c.TimerTicks = slices.Delete(c.TimerTicks, at, at+1)
		}
	}
}

// dueTimers returns the node's timers that have one tick left, and so fire the next time that the
// model checker advances the node's clock.
func (c *nodeState) dueTimers() (due []protocols.Timer) {
	for i, timer := range c.Timers {
		if c.TimerTicks[i] == 1 {
			due = append(due, timer)
		}
	}
	return due
}

// tickClock advances the clock of node c by one tick, fires the timers that are due, and records
// the node's output in o. It returns the notes with which the node reported milestones to the
// invariant checkers, such as winning an election.
func (m *Model) tickClock(c *nodeState, o *transition) (notes []protocols.Note) {
	due := c.dueTimers()
	for i := range c.TimerTicks {
		c.TimerTicks[i]--
	}
	for _, timer := range due {
		at, set := slices.BinarySearchFunc(c.Timers, timer, compareTimers)
		if !set || c.TimerTicks[at] != 0 {
			continue // The handler of an earlier timer has canceled or reset this one.
		}
		c.cancelTimer(timer)
		o.timers |= m.timerClass(c.ID, timer)
		notes = m.stepNode(c, protocols.TimerFired{Timer: timer}, o, notes)
	}
	return notes
}

// clientTimeoutTicks is how many ticks of each node's clock a client waits for a reply. It applies
// in liveness checks in which the nodes' clocks tick in turn.
const clientTimeoutTicks = 10

// expandClientTimeouts adds a successor state for each client that has waited long enough for a
// reply to time out. It reports whether it added any.
func (x *expander) expandClientTimeouts() (added bool) {
	for client := range x.config.Clients {
		c := x.clients.At(x.current[x.clientWordIndex(client)])
		if x.checksService && c.phase == phaseAwaitingReply && int(c.ticksWaited) >= clientTimeoutTicks*x.nodeCount {
			x.timeOut(x.beginStep(), client)
			x.finishStep(kindTimeout, client, int(x.contact(client, &c)), 0)
			added = true
		}
	}
	return added
}

// expandClockTick adds the successor state in which one node's clock ticks. The nodes take turns,
// and those without a pending timer are skipped. It reports false if no node has a pending timer.
func (x *expander) expandClockTick() bool {
	first := max(1, budgetUsed(x.current[len(x.current)-1], usedIdle)) // With round-robin clocks, this field holds the node whose turn it is.
	for i := range x.nodeCount {
		id := protocols.NodeID((first-1+i)%x.nodeCount + 1)
		if len(x.node(id).Timers) == 0 {
			continue
		}
		s := x.beginStep()
		for client := range x.config.Clients {
			if c := x.clients.At(s.client(client)); x.checksService && c.phase == phaseAwaitingReply {
				c.ticksWaited++
				s.setClient(client, x.clients.Intern(c))
			}
		}
		if len(x.node(id).dueTimers()) > 0 {
			x.wakeClients(s)
		}
		s.apply(id, s.transitionOf(id, inputEvent{Kind: inputTick}))
		x.setIdleField(int(id)%x.nodeCount + 1)
		x.finishStep(kindClockTick, int(id), 0, 0)
		return true
	}
	return false
}

// replayClockTick repeats, in the simulated cluster w, a step of the model checker in which the
// given node's clock ticked. It fires the same timers, by passing each to the callback `apply`.
// stateBefore is the model's state before the tick. A timer is skipped if the handler of an earlier
// one has canceled or reset it.
func (m *Model) replayClockTick(w *sim.World, node protocols.NodeID, stateBefore []uint32, apply func(sim.Choice, *sim.Fault)) {
	var due []uint64
	for _, timer := range m.nodeOf(stateBefore[node-1]).dueTimers() {
		for _, armed := range w.Nodes[node-1].Timers {
			if armed.Timer == timer {
				due = append(due, armed.ID)
			}
		}
	}
	for _, id := range due {
		for _, armed := range w.Nodes[node-1].Timers {
			if armed.ID == id {
				apply(sim.Choice{Kind: sim.Fire, Node: node, ID: id}, nil)
				break
			}
		}
	}
}

// If Budgets.Ticks is positive, a step may advance all clocks by one tick, during which at most one
// clock runs slow. Clocks stand still in all other steps. Timers ignore the clocks and fire
// whenever their own budgets allow.
//
// Config.Skew is the largest rate error of a clock. While the fastest clock, of rate 1+skew,
// advances by a tick, the slowest advances by (1-skew)/(1+skew) of a tick. The model treats one
// clock as the slowest and all others as the fastest. A lease is therefore violated exactly when
// the skew exceeds the drift that the lease allows for.

// million is 100% in parts per million.
const million = 1_000_000

// slowTick returns how far the slowest clock that the model's bound on clock drift allows advances
// in one tick. A tick is the fixed amount by which the model checker advances the fastest clock.
func (c *Config) slowTick() time.Duration {
	rate := time.Duration(million + c.Skew)
	return (c.Tick*time.Duration(million-c.Skew) + rate - 1) / rate
}

// clock returns the time that a node's local clock shows when the node is in state c.
func (m *Model) clock(c *nodeState) time.Duration {
	return m.origins[c.ID-1].clock + time.Duration(c.Ticks)*m.config.Tick - time.Duration(c.SlowTicks)*(m.config.Tick-m.config.slowTick())
}

// afterTick takes the ID of an interned node state, and returns the ID of that node's state one
// clock tick later. ranSlow says whether the node's clock ran slow during the tick.
func (m *Model) afterTick(nodeStateID uint32, ranSlow bool) uint32 {
	how := uint32(0)
	if ranSlow {
		how = 1
	}
	return m.tickCache.GetOrCompute(nodeStateID, how, func() uint32 {
		older := *m.nodeOf(nodeStateID)
		older.Ticks++
		older.SlowTicks += how
		return m.internNode(&older)
	})
}

// timeCanPass reports whether the nodes' clocks may advance by another tick in the given model
// state. It is false once they have reached Budgets.Ticks, the model checker's limit on elapsed
// time.
func (x *expander) timeCanPass(state []uint32) bool {
	return x.budgets.Ticks > 0 && int(x.nodeOf(state[0]).Ticks) < x.budgets.Ticks
}

// expandTimePassing adds the successor state in which all clocks advance by one tick. If clocks can
// be skewed, it also adds one successor for each node, in which that node's clock runs slow.
func (x *expander) expandTimePassing() {
	if !x.timeCanPass(x.current) || x.advisoryFirst && x.config.Limits.FixedDeliveryOrder {
		return
	}
	for late := range x.nodeCount + 1 {
		if late > 0 && x.config.Skew == 0 {
			break
		}
		s := x.beginStep()
		for i := range x.nodeCount {
			s.words[i] = x.afterTick(s.words[i], i+1 == late)
		}
		x.finishStep(kindTimePasses, late, 0, 0)
	}
}

// replayTimePassing advances the nodes' clocks in the simulator w by one tick, to repeat a
// transition of the model checker. The clock of slowNode advances by less, unless slowNode is 0. It
// calls apply to carry out each clock jump in w.
func (m *Model) replayTimePassing(w *sim.World, slowNode protocols.NodeID, apply func(sim.Choice, *sim.Fault)) {
	for i := range w.Nodes {
		id, by := w.Nodes[i].ID, m.config.Tick
		if id == slowNode {
			by = m.config.slowTick()
		}
		if by > 0 {
			apply(sim.Choice{}, &sim.Fault{Kind: sim.JumpClock, Node: id, By: by})
		}
	}
}
