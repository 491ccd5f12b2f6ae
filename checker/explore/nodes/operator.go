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

// If Budgets.MembershipChanges is positive, the model has an extra client, the operator. Each of
// its requests adds or removes one member. It tries all servers in turn, never times out, and does
// not appear in the client history.
//
// If Budgets.Edits is positive, a crashed node may restart with a newer version and an edited
// configuration.

// configEdit returns the configuration change that the model checker applies when it simulates an
// upgrade of the given node. The node gets a newer software version. It also gets new values for
// those parameters that may differ between nodes and are still at their defaults.
//
// Other changes are not explored: they would only keep the node down or cut it off, which crashes
// and partitions already cover. The exception is the node's list of peers, which is changed if
// Config.SkipConfigCheck lets the node boot with a wrong list.
func (m *Model) configEdit(id protocols.NodeID) sim.Edit {
	edit := sim.Edit{Newer: true, Parameters: map[string]string{}}
	for _, p := range m.config.Protocol.Parameters {
		if len(p.SwarmValues) > 0 && !p.Fixed && m.config.Parameters[p.Name] == p.Default && m.config.Protocol.Lab.Applications == 0 {
			edit.Parameters[p.Name] = p.SwarmValues[len(p.SwarmValues)-1]
		}
	}
	if m.config.SkipConfigCheck {
		edit.Peers = []protocols.NodeID{id}
	}
	return edit
}

// operatorName is the name, in counterexamples, of the client that requests membership changes.
const operatorName = "operator"

// maxNodesWithOperator is the largest cluster in which membership changes can be explored, because
// a membership is stored as a bit set in one byte.
const maxNodesWithOperator = 8

// addOperator adds the operator, an extra client that requests membership changes, if the search is
// to explore such changes. It returns an error if the protocol or the other settings rule them out.
func (m *Model) addOperator(id protocols.ClientID) error {
	m.operator = -1
	changes := m.config.Budgets.MembershipChanges
	switch {
	case changes == 0:
		return nil
	case !m.config.Protocol.SupportsReconfigure:
		return fmt.Errorf("%s does not support membership changes", m.config.Protocol.Name)
	case m.config.CheckLiveness:
		return errors.New("liveness cannot be checked together with membership changes; set changes=0 or eventually=off")
	case m.nodeCount > maxNodesWithOperator:
		return fmt.Errorf("membership changes can be explored with at most %d nodes", maxNodesWithOperator)
	}
	// The commands are placeholders, because expandOperator chooses each membership.
	operator := Client{Name: operatorName, Contacts: m.setup.NodeIDs()[:m.setup.Servers()], Commands: make([]protocols.Command, changes), id: id}
	m.operator = len(m.config.Clients)
	m.config.Clients = append(slices.Clip(m.config.Clients), operator)
	return nil
}

// clientCount returns the number of ordinary clients in the model. It excludes the special client
// that acts as an administrator and requests membership changes.
func (m *Model) clientCount() int {
	if m.operator >= 0 {
		return m.operator
	}
	return len(m.config.Clients)
}

// operatorView is the state of the client that requests membership changes: the membership that it
// believes to be in effect and, during a request, the membership that it wants. Both are bit sets
// in which node i+1 is bit i.
type operatorView struct{ current, wanted uint8 }

// withoutRequest returns e as it is after a request for a membership change has ended: the current
// members are kept, and the requested ones are cleared. e is the state of the special client that
// requests such changes in the model.
func (e operatorView) withoutRequest() operatorView { return operatorView{current: e.current} }

// memberBits returns a list of voting members as a bit set with one bit for each node. An empty
// list stands for all servers.
func (m *Model) memberBits(members []protocols.NodeID) (all uint8) {
	for _, id := range members {
		all |= 1 << (id - 1)
	}
	if all == 0 {
		all = 1<<m.setup.Servers() - 1
	}
	return all
}

// membersOf returns the nodes in a bit set, in ascending order.
func membersOf(set uint8) (ids []protocols.NodeID) {
	for ; set != 0; set &= set - 1 {
		ids = append(ids, protocols.NodeID(bits.TrailingZeros8(set)+1))
	}
	return ids
}

// command returns the command that a client's request carries. The argument is that request, as it
// is about to reach a node in the model. The result is one of the commands configured for that
// client, or a membership change.
func (m *Model) command(a inputEvent) protocols.Command {
	if int(a.Client)-1 == m.operator {
		return protocols.Reconfigure{Members: membersOf(a.Members)}
	}
	return m.config.Clients[a.Client-1].Commands[a.Request-1]
}

// expandOperator adds the successor states in which a membership change is requested, one for each
// server that could be added or removed. c is the state of the operator, the client that makes
// these requests.
func (x *expander) expandOperator(c clientState) {
	for i := range x.setup.Servers() {
		wanted := c.members.current ^ 1<<i
		if wanted == 0 {
			continue
		}
		s := x.beginStep()
		x.invoke(s, x.operator)
		asks := x.clients.At(s.client(x.operator))
		asks.members.wanted = wanted
		s.setClient(x.operator, x.clients.Intern(asks))
		if x.requestsArriveAtOnce(x.current[len(x.current)-1]) {
			x.deliverRequest(s, x.operator)
		}
		x.finishStep(kindInvoke, x.operator, int(c.invoked), uint32(wanted))
	}
}

// OperatorRequest returns the membership change that is requested in the model transition that
// label identifies, or nil if there is none. To repeat that transition in the simulator, the caller
// must first submit this request there.
func (m *Model) OperatorRequest(label explore.Label) *sim.Submission {
	client, next, wanted := operands(label)
	if label.Kind() != kindInvoke || client != m.operator {
		return nil
	}
	operator := &m.config.Clients[client]
	return &sim.Submission{
		Client: operator.id, Contacts: operator.Contacts,
		Operation: sim.Operation{
			Number: 1 + client*256 + next, Command: protocols.Reconfigure{Members: membersOf(uint8(wanted))},
		},
	}
}
