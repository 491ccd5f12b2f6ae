package runner

import (
	"slices"
	"strings"

	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// operatorSessions returns how many sessions a run's operator needs. The first changes the members.
// The second asks for handovers, so that one can come while a change is under way.
func operatorSessions(run *spec.Run) (sessions int) {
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

// operatorClient is a session of a run's operator. It has no location, so no partition
// cuts it off: the operator walks over to the machines.
func operatorClient(run *spec.Run, id protocols.ClientID) sim.Client {
	return sim.Client{
		ID: id, Name: spec.Operator, Side: spec.Operator, Contacts: []protocols.NodeID{1}, Timeout: 10 * run.Cluster.Tick,
	}
}

// operator requests membership changes and handovers. For a change it asks the nodes in turn,
// leader first, until it gets an answer or has a newer request. Unlike client operations,
// its requests are neither judged nor counted.
type operator struct {
	agenda *agenda
	tally  *tally
	client protocols.ClientID
	// wanted is the change to be made, nil if none; asked is the request that awaits an
	// answer, nil if none.
	wanted, asked []protocols.NodeID
	// open holds what was asked for and may come into force some day.
	open [][]protocols.NodeID
	// news: it has work to do. failed: the last attempt failed, so it waits before the
	// next. told: the failure was reported.
	news, failed, told bool
	count              int
	// handing: the request for a handover awaits its answer.
	handing bool
}

// handOver asks the leader to hand over to a node, unless the last such request is still unanswered.
func (o *operator) handOver(to protocols.NodeID) {
	a := o.agenda
	leader := a.stage.Leader()
	if to == 0 || leader == 0 || to == leader || o.handing {
		return
	}
	o.handing = true
	a.phases.strike(spec.FaultHandover, place{}, a.sim.World.Now)
	o.tally.tell(&sim.Step{Time: a.sim.World.Now}, FaultEvent, "the operator asks %s to hand over to %s", a.sim.World.Setup().Name(leader), a.sim.World.Setup().Name(to))
	a.stage.Operate(o.client+1, []protocols.NodeID{leader}, o.number(), protocols.TransferLeadership{To: to})
}

// number returns an operation number that neither a client nor the operator has used.
func (o *operator) number() int {
	o.count++
	return len(o.agenda.run.Script) + o.count
}

// want makes the operator request members as soon as no request is pending.
func (o *operator) want(who []protocols.NodeID) {
	o.wanted, o.news, o.failed, o.told = who, true, false, false
	o.tally.tell(&sim.Step{Time: o.agenda.sim.World.Now}, FaultEvent, "the operator asks for the members %s", o.names(who))
}

func (o *operator) names(who []protocols.NodeID) string {
	names := make([]string, len(who))
	for i, id := range who {
		names[i] = o.agenda.sim.World.Setup().Name(id)
	}
	return strings.Join(names, " ")
}

// goOn does what is to be done next.
func (o *operator) goOn() {
	if !o.news {
		return
	}
	o.news = false
	if !o.failed {
		o.ask()
		return
	}
	a := o.agenda
	a.add(item{at: a.sim.World.Now + a.run.Cluster.Tick, do: func() error {
		o.ask()
		return nil
	}})
}

func (o *operator) ask() {
	if o.wanted == nil || o.asked != nil {
		return
	}
	o.asked = o.wanted
	if !slices.ContainsFunc(o.open, func(who []protocols.NodeID) bool { return slices.Equal(who, o.asked) }) {
		o.open = append(o.open, o.asked)
	}
	number := o.number()
	o.agenda.stage.Operate(o.client, o.contacts(), number, protocols.Reconfigure{Members: o.asked})
}

// contacts returns all nodes that can be members: the leader first, then the others in turn.
func (o *operator) contacts() []protocols.NodeID {
	n := o.agenda.sim.World.Setup().Servers()
	first := int(o.agenda.stage.Leader())
	if first == 0 {
		first = o.count%n + 1
	}
	nodes := make([]protocols.NodeID, n)
	for i := range n {
		nodes[i] = protocols.NodeID((first-1+i)%n + 1)
	}
	return nodes
}

// Observe implements sim.Observer.
func (o *operator) Observe(_ *sim.World, step *sim.Step) {
	c := &step.Client
	if c.Client == o.client+1 && c.Returned {
		if o.handing = false; c.Outcome != sim.OK {
			o.tally.tell(step, NoteEvent, "the handover is not confirmed (%s)", c.Reason)
		}
	}
	if c.Client != o.client || !c.Returned {
		return
	}
	same := slices.Equal(o.wanted, o.asked)
	switch o.failed = c.Outcome != sim.OK; {
	case !o.failed:
		o.tally.tell(step, NoteEvent, "the operator gets the answer: the members are %s", o.names(o.asked))
		o.open = nil // what this session asked before comes too late
		// Real nodes report only after the run is over.
		if _, tells := o.agenda.stage.(simulated); !tells {
			o.agenda.members.agreed(o.asked)
		}
		if same {
			o.wanted = nil
		}
	case same && !o.told:
		o.tally.tell(step, NoteEvent, "the operator gets no answer (%s), and asks again", c.Reason)
		o.told = true
	case !same: // there is something newer: at once
		o.failed = false
	}
	o.asked = nil
	o.news = o.wanted != nil
}
