package reference

import (
	"fmt"

	"quorumlab/checker/explore"
)

// This file attributes steps to processes, for drawing a run with one lane per process, and
// for walks that give processes turns.

// Processes implements explore.StateDescriber: the transaction manager and the resource
// managers.
func (m *TwoPhase) Processes() []string { return append([]string{"tm"}, numbered("r", m.managers)...) }

// Actor implements explore.Model.
func (m *TwoPhase) Actor(label explore.Label) int {
	switch label.Kind() {
	case tmCommit, tmAbort, tmRcvPrepared:
		return 0
	}
	return 1 + int(label>>8)
}

// Processes implements explore.StateDescriber: the resource managers.
func (m *TCommit) Processes() []string { return numbered("r", m.managers) }

// Actor implements explore.Model.
func (m *TCommit) Actor(label explore.Label) int { return int(label >> 8) }

// Processes implements explore.StateDescriber: the leaders, taken as one, and the acceptors.
func (m *PaxosSpec) Processes() []string {
	return append([]string{"leaders"}, numbered("a", m.acceptors)...)
}

// Actor implements explore.Model.
func (m *PaxosSpec) Actor(label explore.Label) int {
	switch label.Kind() {
	case pxPhase1a, pxPhase2a:
		return 0
	}
	return 1 + int(label>>24)
}

// Processes implements explore.StateDescriber: the leaders, taken as one, the acceptors and
// the resource managers.
func (m *PaxosCommit) Processes() []string {
	return append(append([]string{"leaders"}, numbered("a", m.acceptors)...), numbered("r", m.managers)...)
}

// Actor implements explore.Model.
func (m *PaxosCommit) Actor(label explore.Label) int {
	switch label.Kind() {
	case pxPhase1a, pxPhase2a, pcDecideCommit, pcDecideAbort:
		return 0
	case pxPhase1b, pxPhase2b:
		return 1 + int(label>>24)
	}
	return 1 + m.acceptors + int(label>>8&0xff)
}

// Processes implements explore.StateDescriber: the servers.
func (m *ZabSpec) Processes() []string { return numbered("s", m.n) }

// Actor implements explore.Model.
func (m *ZabSpec) Actor(label explore.Label) int { return int(label >> 8 & 0xff) }

// Processes implements explore.StateDescriber: the servers and the clients.
func (m *Register) Processes() []string {
	var names []string
	for actor := range m.servers + m.clients {
		names = append(names, m.actor(actor))
	}
	return names
}

// Actor implements explore.Model: the actor is the receiver.
func (m *Register) Actor(label explore.Label) int {
	return m.envelopes.At(uint32(label >> 8)).to()
}

func numbered(prefix string, n int) []string {
	var names []string
	for i := range n {
		names = append(names, fmt.Sprintf("%s%d", prefix, i+1))
	}
	return names
}
