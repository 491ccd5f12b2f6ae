package refine

import (
	"slices"

	"quorumlab/checker/invariant"
	"quorumlab/checker/record"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zab"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// Property is the name under which verdicts report whether the Zab implementation conforms to the
// TLA+ specification Zab.tla.
const Property = "refines-zab-spec"

// Description returns the name, definition and source of the property that the Zab implementation
// conforms to Zab.tla, for listing among the invariants.
func Description() invariant.Description {
	return invariant.Description{
		Name:      Property,
		Statement: "Every step of a node is a step of the specification Zab.tla, or changes nothing that the specification describes.",
		Source:    "Apache ZooKeeper, zookeeper-specifications/protocol-spec/Zab.tla",
	}
}

// Protocols names those that implement the specification. A ZooKeeper server passes the events and effects of its Zab node through unchanged.
func Protocols() []string { return []string{"zab", "zookeeper"} }

// Specification defines the monitor of Property, which watches the runs of Zab that ask for refinement.
func Specification() record.MonitorDefinition {
	return record.MonitorDefinition{
		Property: Property, Rank: record.RankSpecification,
		New: func(run record.MonitoredRun) record.Monitor {
			if !run.Refine || !slices.Contains(Protocols(), run.Setup.Protocol.Name) {
				return nil
			}
			return NewChecker()
		},
	}
}

// Checker checks that everything the Zab nodes do in a run, simulated or recorded, is allowed by
// the TLA+ specification Zab.tla. It implements record.MilestoneReporter.
type Checker struct {
	// options holds the names of the nodes, and a callback that counts the Zab.tla actions that
	// they perform.
	options Options
	// servers[i] holds the variables of the Zab.tla server that models node i+1. It is replaced
	// when the node restarts.
	servers []*Server
	// result says whether the run has conformed to Zab.tla so far.
	result verdict.Verdict
	// counts holds how often the nodes have performed each action of Zab.tla.
	counts [actionCount]uint64
	// seesMemory is true if the run shows the state of a node after each step.
	seesMemory bool
	// isOutsideSpec is true once a node has forgotten something without knowing it. The specification does not
	// describe that, so there is no verdict, unless there was an earlier deviation.
	isOutsideSpec bool
}

// NewChecker returns a checker for conformance to the specification Zab.tla, ready for the start of
// a run.
func NewChecker() *Checker {
	return &Checker{result: verdict.Verdict{Property: Property, Status: verdict.Holds}}
}

// Verdicts says whether the run has conformed to the specification Zab.tla so far. The field Exercised
// counts the actions of the specification that the nodes have performed.
func (c *Checker) Verdicts() []verdict.Verdict {
	if c.isOutsideSpec {
		return nil
	}
	return []verdict.Verdict{c.result}
}

// Milestones says for each action of the specification whether a node has performed it.
func (c *Checker) Milestones() map[string]bool {
	if c.isOutsideSpec {
		return nil
	}
	reached := map[string]bool{}
	for _, action := range Actions() {
		reached["zab-spec's "+action.String()] = c.counts[action] > 0
	}
	return reached
}

// CheckStep checks the next step of a run against Zab.tla. If view shows the node's state after that step, it
// also compares the node's memory with the specification's variables. It ignores the steps after a deviation.
func (c *Checker) CheckStep(view invariant.View, s *sim.Step) {
	if s.Fault != nil && s.Fault.Unnoticed && c.result.Status != verdict.Violated {
		c.isOutsideSpec = true
	}
	setup := view.Setup()
	if !c.isChecked(setup, s) {
		return
	}
	if c.servers == nil {
		c.seesMemory = view.MissingEvidence()[invariant.History].IsZero()
	}
	c.checkEvent(setup, s)
	if !c.seesMemory || !c.isChecked(setup, s) || isHeartbeatOrRead(s.Event) {
		return
	}
	if node, ok := protocols.As[*zab.Node](view.Node(s.Node)); ok {
		c.record(setup, s, c.servers[s.Node-1].compareMemory(node, s.Event, c.options))
	}
}

// isHeartbeatOrRead reports whether the event is a message about heartbeats or reads. Such messages
// are frequent and concern no variable of the specification, so the memory is compared at the next
// other step.
func isHeartbeatOrRead(event protocols.Event) bool {
	received, _ := event.(protocols.Received)
	switch received.Message.(type) {
	case zab.Ping, zab.Pong, zab.ReadIndex, zab.ReadIndexReply:
		return true
	}
	return false
}

// isChecked reports whether s is the step of a server, and no deviation has been found so far.
func (c *Checker) isChecked(setup *sim.Setup, s *sim.Step) bool {
	return s.Node != 0 && int(s.Node) <= setup.Servers() && c.result.Status != verdict.Violated && !c.isOutsideSpec
}

// checkEvent checks that Zab.tla allows the event that a node has handled, with its outputs.
func (c *Checker) checkEvent(setup *sim.Setup, s *sim.Step) {
	if c.servers == nil {
		c.servers = make([]*Server, setup.Servers())
		c.options = Options{Names: setup.Names, OnAction: c.countAction}
	}
	server := c.servers[s.Node-1]
	if _, boots := s.Event.(protocols.Recovered); boots {
		server = NewServer(s.Node, setup.Servers(), setup.Members)
		c.servers[s.Node-1] = server
	}
	c.record(setup, s, server.CheckStep(s.Event, s.Effects, c.options))
}

// record makes a deviation in step s the verdict, unless deviation is zero.
func (c *Checker) record(setup *sim.Setup, s *sim.Step, deviation i18n.Message) {
	if deviation.IsZero() {
		return
	}
	c.result.Status, c.result.Step = verdict.Violated, s.Number
	c.result.Detail = i18n.New("refine.violated", "Node", c.options.nodeName(s.Node), "Step", i18n.Step(s.Number),
		"Event", narrate.Of(setup).Event(s), "Deviation", deviation)
}

// countAction counts an action of Zab.tla that a node has performed.
func (c *Checker) countAction(t TakenAction) {
	c.counts[t.Action]++
	c.result.Exercised++
}
