package nodes

import (
	"cmp"
	"fmt"
	"slices"

	"quorumlab/checker/explore"
	"quorumlab/protocols"
)

// Start selects the cluster state from which the model checker searches, such as just after boot or
// with an elected leader. It is ignored if the search continues from the end of a simulated run.
type Start int

// The states in which a search can start. StartAtRest and StartWithLeader are reached by a single
// run from boot without faults.
const (
	// StartAtBoot starts right after all nodes have booted, before any message has arrived.
	StartAtBoot Start = iota
	// StartAtRest starts after all messages and fsyncs of the boot have completed, in one fixed order.
	StartAtRest
	// StartWithLeader is like StartAtRest, but also fires timers until a leader is elected.
	StartWithLeader
)

// maxWarmUpSteps limits the fault-free run from boot to the start of the search, in case the nodes
// never stop sending messages.
const maxWarmUpSteps = 20000

// maxElectionTimers is how many timers may fire before the model gives up on electing a leader for
// the start of the search. Failed elections may lengthen the logs, so the cost grows with the square of this.
const maxElectionTimers = 200

// computeStart computes the state where the search starts. That is the final state of a given
// simulated run, or of a fault-free run from boot.
func (m *Model) computeStart() error {
	if m.config.Prefix != nil {
		return m.importPrefix()
	}
	m.internHistory(nil)
	m.internMonitor(m.emptySet, &monitor{})
	if m.config.Start == StartAtBoot {
		return nil
	}
	// The warm-up has no faults, allows every order of events, and lets any number of timers fire.
	stepper := explore.NewStepper(modelWithExpander{m, &expander{Model: m, properties: m.checkedProperties(), inWarmUp: true}})
	m.warmUp = &explore.Path{States: stepper.Initial()}
	err := m.completeInFlight(stepper)
	if err == nil && m.config.Start == StartWithLeader {
		err = m.electLeader(stepper)
	}
	m.startsAfterFault = slices.ContainsFunc(m.warmUp.Steps, func(l explore.Label) bool { return l.Kind() == kindFire })
	return err
}

// hasLeader reports whether a node has announced itself as leader on the way from boot to the start
// of the search, and is still up.
func (m *Model) hasLeader() bool {
	words := m.startState()
	leader := m.monitors.At(words[len(words)-2]).leader
	return leader != 0 && m.nodeOf(words[leader-1]).Up
}

// electLeader runs the modeled cluster until it has a leader, so that model checking can start from
// there. It fires one timer of each node in turn, and completes the messages and fsyncs that
// result. If no leader is elected, the start state stays as it was, or a node's panic is returned.
func (m *Model) electLeader(stepper *explore.Stepper) error {
	lastNode, before := 0, *m.warmUp
	for i := 0; i < maxElectionTimers && !m.hasLeader(); i++ {
		next, labels := stepper.Successors(m.startState())
		at := nextTimer(labels, lastNode)
		if at < 0 {
			break
		}
		lastNode, _, _ = operands(labels[at])
		m.warmUp.Extend(labels[at], next[at])
		if err := m.completeInFlight(stepper); err != nil {
			return err
		}
	}
	if failure := m.nodeFailure.Load(); failure != nil && !m.hasLeader() && !m.hasPanicked(before.States[len(before.Steps)]) {
		// The search would start before the election, and might never reach the panic.
		return cmp.Or(m.checkDeterminism(), fmt.Errorf("node %s panics before a leader is elected: %s", failure.Node, failure.WithLocation()))
	}
	if !m.hasLeader() {
		*m.warmUp = before
	}
	return nil
}

// nextTimer chooses which timer fires next, taking the nodes in round-robin order. afterNode is the
// node whose timer fired last. The result is the index of the chosen step in enabledSteps, or -1 if
// none of them fires a timer.
func nextTimer(enabledSteps []explore.Label, afterNode int) int {
	firstFrom := func(minNode int) int {
		return slices.IndexFunc(enabledSteps, func(l explore.Label) bool {
			node, _, _ := operands(l)
			return l.Kind() == kindFire && node >= minNode
		})
	}
	if at := firstFrom(afterNode + 1); at >= 0 {
		return at
	}
	return firstFrom(0)
}

// completeInFlight brings the cluster to rest before the model checker's search starts. It keeps
// taking the first possible step, until no message or fsync is in flight. It returns an error if
// that takes too many steps.
func (m *Model) completeInFlight(stepper *explore.Stepper) error {
	for len(m.warmUp.Steps) < maxWarmUpSteps {
		next, labels := stepper.Successors(m.startState())
		at := slices.IndexFunc(labels, completesInFlight)
		if at < 0 {
			return nil
		}
		m.warmUp.Extend(labels[at], next[at])
	}
	return fmt.Errorf("the nodes still exchange messages %d steps after they booted; try start=boot", maxWarmUpSteps)
}

// startState returns the state where the search starts.
func (m *Model) startState() []uint32 { return m.warmUp.States[len(m.warmUp.Steps)] }

// writeBootState fills s with the state in which all nodes have booted at the same instant.
func (x *expander) writeBootState(s *mutableState) {
	for i, id := range x.ids {
		s.words[i] = x.Model.internNode(&nodeState{ID: id, Up: true, Node: x.newNode(&nodeState{ID: id})})
		for j := range i {
			s.words[x.linkIndex(protocols.NodeID(j+1), id)] = x.internLink(&linkState{})
		}
	}
	for client := range x.config.Clients {
		c := clientState{}
		if client == x.operator {
			c.members.current = x.memberBits(x.config.Members)
		}
		s.setClient(client, x.clients.Intern(c))
	}
	s.upNodes = 1<<x.nodeCount - 1
	for _, id := range x.ids {
		s.apply(id, s.transitionOf(id, inputEvent{Kind: inputRestart}))
	}
}

// Initial adds the model's only initial state, the cluster state where the search starts, to the
// buffer b.
func (x *expander) Initial(b *explore.Batch) {
	x.batch = b
	words := b.Reserve()
	if x.warmUp != nil && !x.inWarmUp {
		copy(words, x.startState())
	} else {
		clear(words) // Zero stands for the empty history, the initial monitor and unused budgets.
		x.current = words
		x.writeBootState(&mutableState{m: x.Model, words: words, instantFsync: x.fsyncsAreInstant()})
	}
	b.Add(0)
}
