package nemesis

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// countOperatorSessions returns how many extra client sessions a run needs for administrative
// requests. The first session requests membership changes. The second requests leadership
// transfers, so that a transfer can overlap with a change.
func countOperatorSessions(run *spec.Run) (sessions int) {
	for _, entry := range run.Timeline {
		switch entry.Action.(type) {
		case spec.Reconfigure:
			sessions = 1
		case spec.Handover:
			return 2
		}
	}
	return sessions
}

// OperatorTicks is how long the operator waits for a node's reply before it asks the next.
const OperatorTicks = 10

// OperatorClients returns the client sessions through which the fault injector requests membership
// changes and leadership transfers. Their IDs follow those of the run's own clients. They are not
// located at a node, so no partition cuts them off.
func OperatorClients(run *spec.Run) []sim.Client {
	var clients []sim.Client
	for i := range countOperatorSessions(run) {
		clients = append(clients, sim.Client{
			ID: protocols.ClientID(len(run.Clients) + 1 + i), Name: spec.Operator, Side: spec.Operator,
			Contacts: []protocols.NodeID{1}, Timeout: OperatorTicks * run.Cluster.Tick,
		})
	}
	return clients
}

// operator requests the membership changes and leadership transfers that a scenario schedules (in
// its timeline), as a human operator would. It retries a membership change until the change
// succeeds or the next one is due. Its requests are not part of the history that is checked for
// consistency.
type operator struct {
	nemesis *Nemesis
	// client is the session for membership changes. Leadership transfers use the next ID.
	client protocols.ClientID
	// wanted is the membership that the timeline last called for. It is nil once that is confirmed.
	wanted []protocols.NodeID
	// inFlight is the membership of the request that awaits a reply, or nil if there is none.
	inFlight []protocols.NodeID
	// hasWork is true if continueWork must send or schedule a request.
	hasWork bool
	// lastAttemptFailed is true if the latest membership request was refused or timed out. The
	// operator then waits for a tick before it tries again.
	lastAttemptFailed bool
	// failureLogged is true once a failure of the current membership change has been logged, so
	// that its retries do not fill the event log.
	failureLogged bool
	// transferInFlight is true while a request for a leadership transfer awaits its reply.
	transferInFlight bool
	// requestCount is the number of requests sent so far.
	requestCount int
}

// transferLeadership asks the leader to hand over to the successor, unless the previous such
// request is still in flight. If the successor is any node, the request names none. A successor that
// happens to lead already is requested only if the scenario calls it `leader`.
func (o *operator) transferLeadership(successor spec.Target) {
	n := o.nemesis
	leader, to := n.backend.Leader(), n.resolve(successor)
	isPointless := to == leader && successor.Role != spec.AnyNode && successor.Role != spec.Leader
	if to == 0 || leader == 0 || isPointless || o.transferInFlight {
		return
	}
	text := i18n.New("nemesis.transfer.requested", "Leader", n.world.Setup().Name(leader), "Node", n.world.Setup().Name(to))
	if successor.Role == spec.AnyNode {
		to, text = 0, i18n.New("nemesis.transfer.requested-any", "Leader", n.world.Setup().Name(leader))
	}
	o.transferInFlight = true
	n.config.Faults.RecordInstant(sim.FaultHandover, n.world.Now)
	o.logRequest(text)
	n.backend.SendAdminRequest(o.client+1, []protocols.NodeID{leader}, o.nextOperationNumber(), protocols.TransferLeadership{To: to})
}

// nextOperationNumber returns a unique number for the next request to change the membership or to
// transfer leadership. These requests are numbered together with the run's client operations.
func (o *operator) nextOperationNumber() int {
	o.requestCount++
	return len(o.nemesis.run.Script) + o.requestCount
}

// changeMembers makes the simulated administrator request the given set of voters, as soon as no
// other membership change is in flight.
func (o *operator) changeMembers(members []protocols.NodeID) {
	o.wanted, o.hasWork, o.lastAttemptFailed, o.failureLogged = members, true, false, false
	o.logRequest(i18n.New("nemesis.members.requested", "Members", o.listNames(members)))
}

// continueWork sends the simulated administrator's pending request for a membership change, if
// there is one. If the previous attempt failed, the request is instead scheduled for one clock tick
// later.
func (o *operator) continueWork() {
	if !o.hasWork {
		return
	}
	o.hasWork = false
	if !o.lastAttemptFailed {
		o.sendReconfigure()
		return
	}
	n := o.nemesis
	n.schedule(task{at: n.world.Now + n.run.Cluster.Tick, do: func() error {
		o.sendReconfigure()
		return nil
	}})
}

// sendReconfigure requests the membership change that the scenario last called for, unless another
// such request is in flight.
func (o *operator) sendReconfigure() {
	if o.wanted == nil || o.inFlight != nil {
		return
	}
	o.inFlight = o.wanted
	membership := o.nemesis.config.Membership
	membership.unconfirmed = appendIfNew(membership.unconfirmed, o.inFlight)
	number := o.nextOperationNumber()
	o.nemesis.backend.SendAdminRequest(o.client, o.contactOrder(), number, protocols.Reconfigure{Members: o.inFlight})
}

// contactOrder returns all servers in the order in which an administrative request tries them,
// starting with the leader. Without a leader, each request starts with a different server. Without sessions, a request
// goes to one server only.
func (o *operator) contactOrder() []protocols.NodeID {
	servers := len(o.nemesis.run.Servers())
	first := int(o.nemesis.backend.Leader())
	if first == 0 {
		first = o.requestCount%servers + 1
	}
	if can := o.nemesis.run.Capabilities(); !can.IsOpaque && !can.IsRemote && !o.nemesis.world.Setup().Capabilities().Sessions {
		return []protocols.NodeID{protocols.NodeID(first)}
	}
	nodes := make([]protocols.NodeID, servers)
	for i := range servers {
		nodes[i] = protocols.NodeID((first-1+i)%servers + 1)
	}
	return nodes
}

// Observe watches the steps of the run for the replies to membership changes and leadership
// transfers, and handles them.
func (o *operator) Observe(_ *sim.World, step *sim.Step) {
	switch reply := &step.Client; {
	case !reply.Returned:
	case reply.Client == o.client:
		o.onReconfigureReply(step)
	case reply.Client == o.client+1:
		o.transferInFlight = false
		if reply.Outcome != sim.OK {
			o.logReply(step, i18n.New("nemesis.transfer.unconfirmed", "Reason", reply.Reason))
		}
	}
}

// onReconfigureReply handles the success, refusal or timeout of a membership change that the
// simulated administrator has requested.
func (o *operator) onReconfigureReply(step *sim.Step) {
	config := &o.nemesis.config
	isStillWanted := slices.Equal(o.wanted, o.inFlight)
	o.lastAttemptFailed = step.Client.Outcome != sim.OK
	switch {
	case !o.lastAttemptFailed:
		o.logReply(step, i18n.New("nemesis.members.confirmed", "Members", o.listNames(o.inFlight)))
		config.Membership.confirmed = o.inFlight
		config.Membership.unconfirmed = nil // Earlier requests of the session can no longer take effect.
		if config.Simulator == nil {        // The notes of real nodes arrive only after the run.
			config.Membership.setForAllNodes(o.inFlight)
		}
		if isStillWanted {
			o.wanted = nil
		}
	case !isStillWanted:
		o.lastAttemptFailed = false // The newer request need not wait.
	case !o.failureLogged:
		o.logReply(step, i18n.New("nemesis.members.retried", "Reason", step.Client.Reason))
		o.failureLogged = true
	}
	o.inFlight = nil
	o.hasWork = o.wanted != nil
}

// logRequest adds a line about a requested membership change or leadership transfer to the run's
// event log.
func (o *operator) logRequest(text i18n.Message) {
	o.nemesis.config.Log(&sim.Step{Time: o.nemesis.world.Now}, true, text)
}

// logReply adds the outcome of a membership change or a leadership transfer to the
// run's event log.
func (o *operator) logReply(step *sim.Step, text i18n.Message) {
	o.nemesis.config.Log(step, false, text)
}

// listNames returns the names of the given nodes, separated by commas.
func (o *operator) listNames(nodes []protocols.NodeID) i18n.Message {
	names := make([]string, len(nodes))
	for i, id := range nodes {
		names[i] = o.nemesis.world.Setup().Name(id)
	}
	return i18n.List(names...)
}
