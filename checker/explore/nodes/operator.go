package nodes

import (
	"errors"
	"fmt"
	"math/bits"
	"slices"

	"quorumlab/checker/explore"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// With Budgets.Changes there is an operator besides the clients, who requests membership
// changes: each adds any one member to, or removes any one from, the current membership as
// the operator knows it. It tries all nodes in turn, waits as long as it takes, and is not
// judged as clients are.
//
// With Budgets.Edits an operator upgrades nodes while they are down, and edits their configurations.

// edit returns all that may differ at one node, at once: a newer version, and another value for each
// parameter that has its default, unless the cluster or its applications rely on it. A node whose fixed
// settings differ does not boot, and a peer that a node's list omits is as if cut off: both are explored
// anyway. Only a mutant's driver reads more into that list.
func (m *Model) edit(id protocols.NodeID) sim.Edit {
	edit := sim.Edit{Newer: true, Parameters: map[string]string{}}
	for _, p := range m.config.Protocol.Parameters {
		if len(p.SwarmValues) > 0 && !p.Fixed && m.config.Parameters[p.Name] == p.Default && m.config.Protocol.Lab.Applications == 0 {
			edit.Parameters[p.Name] = p.SwarmValues[len(p.SwarmValues)-1]
		}
	}
	if m.config.Trusting {
		edit.Peers = []protocols.NodeID{id}
	}
	return edit
}

// operatorName is what the operator is called, in scripts too.
const operatorName = "operator"

// operatorNodesMax is the most nodes for which a member set fits into an act.
const operatorNodesMax = 8

// addOperator makes the operator the last of the clients.
func (m *Model) addOperator() error {
	m.operator = -1
	changes := m.config.Budgets.Changes
	switch {
	case changes == 0:
		return nil
	case !m.config.Protocol.SupportsReconfigure:
		return fmt.Errorf("the members of %s do not change", m.config.Protocol.Name)
	case m.config.AtLast:
		return errors.New("what comes at last is not asked while members change: eventually goes with changes=0")
	case m.nodes > operatorNodesMax:
		return fmt.Errorf("members change among %d nodes at most", operatorNodesMax)
	}
	operator := Client{Name: operatorName, Commands: make([]protocols.Command, changes)} // which it chooses as it asks
	for i := range m.servers() {
		operator.Contacts = append(operator.Contacts, protocols.NodeID(i+1))
	}
	m.operator = len(m.config.Clients)
	m.config.Clients = append(slices.Clip(m.config.Clients), operator)
	return nil
}

// clientCount is the number of clients, excluding the operator.
func (m *Model) clientCount() int {
	if m.operator >= 0 {
		return m.operator
	}
	return len(m.config.Clients)
}

// electorate is what the operator knows of the members, as bits: those in force and,
// while it asks, those that it wants.
type electorate struct{ current, wanted uint8 }

// done is what it knows when it wants nothing more.
func (e electorate) done() electorate { return electorate{current: e.current} }

// firstMembers returns the members at the start, as bits.
func (m *Model) firstMembers() (all uint8) {
	for _, id := range m.config.Members {
		all |= 1 << (id - 1)
	}
	if all == 0 {
		all = 1<<m.servers() - 1
	}
	return all
}

// servers is how many of the nodes, the first ones, can be members.
func (m *Model) servers() int { return m.nodes - m.config.Protocol.Lab.Applications }

// membersOf returns the nodes in a bit set.
func membersOf(set uint8) (ids []protocols.NodeID) {
	for ; set != 0; set &= set - 1 {
		ids = append(ids, protocols.NodeID(bits.TrailingZeros8(set)+1))
	}
	return ids
}

// command returns what a request asks.
func (m *Model) command(a act) protocols.Command {
	if int(a.client)-1 == m.operator {
		return protocols.Reconfigure{Members: membersOf(a.members)}
	}
	return m.config.Clients[a.client-1].Commands[a.request-1]
}

// expandOperator adds the operator's requests to add or remove one member.
func (x *expander) expandOperator(c clientState) {
	for i := range x.servers() {
		wanted := c.electorate.current ^ 1<<i
		if wanted == 0 {
			continue
		}
		s := x.begin()
		x.invoke(s, x.operator)
		asks := x.clients.At(s.client(x.operator))
		asks.electorate.wanted = wanted
		s.setClient(x.operator, x.clients.Number(asks))
		if x.meets(x.now[len(x.now)-1]) {
			x.arriveRequest(s, x.operator)
		}
		x.done(kindInvoke, x.operator, int(c.next), uint32(wanted))
	}
}

// Asked returns the request that the simulator's operator must be given before a step, or
// nil if none: the operator has no script, it chooses.
func (m *Model) Asked(label explore.Label) *sim.Submission {
	client, next, wanted := int(label>>8&0xff), int(label>>16&0xff), uint8(label>>24)
	if label.Kind() != kindInvoke || client != m.operator {
		return nil
	}
	return &sim.Submission{
		Client: protocols.ClientID(client + 1), Contacts: m.config.Clients[client].Contacts,
		Operation: sim.Operation{
			Number: 1 + client*256 + next, Command: protocols.Reconfigure{Members: membersOf(wanted)},
		},
	}
}
