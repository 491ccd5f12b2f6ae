package liveness

import (
	"quorumlab/checker/record"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// describeNodes explains a failure of liveness. It has a sentence for each server, with its role, its
// voters and what it waits for. It returns the zero Message if the nodes cannot be inspected.
func describeNodes(r *record.Recording) i18n.Message {
	if r.Real {
		return i18n.Message{}
	}
	setup := r.World.Setup()
	narrator := narrate.Of(setup)
	var sentences []i18n.Message
	for i := range setup.Servers() {
		machine := &r.World.Nodes[i]
		facts := []i18n.Message{i18n.New("check.node.down")}
		if machine.Up {
			picture := narrator.DescribeNode(r.World, machine.ID)
			facts = append([]i18n.Message{display.Word(picture.Role), picture.State}, describeFaultsOf(r, machine.ID)...)
			facts = append(facts, describeStatus(setup, machine.Node)...)
		}
		if text := i18n.Clauses(facts...); !text.IsZero() {
			sentences = append(sentences, i18n.New("check.node.status", "Node", setup.Name(machine.ID), "Facts", text))
		}
	}
	return i18n.Sentences(sentences...)
}

// describeFaultsOf describes the faults that affect a running server.
func describeFaultsOf(r *record.Recording, id protocols.NodeID) (facts []i18n.Message) {
	setup := r.World.Setup()
	for _, f := range r.Faults {
		if f.Open && f.Node == setup.Name(id) {
			facts = append(facts, i18n.New("check.node.fault", "Kind", f.Kind))
		}
	}
	unreachable := r.SelectServers(func(peer protocols.NodeID) bool { return !record.ReachEachOther(r.World, id, peer) })
	if unreachable != nil {
		facts = append(facts, i18n.New("check.node.cut-off", "Nodes", nameNodes(setup, unreachable)))
	}
	return facts
}

// describeStatus describes the voters of a node and what it waits for, if its protocol reports them.
func describeStatus(setup *sim.Setup, node protocols.Node) (facts []i18n.Message) {
	reporter, ok := protocols.As[display.StatusReporter](node)
	if !ok {
		return nil
	}
	status := reporter.ReportStatus()
	if status.NextVoters != nil {
		facts = append(facts, i18n.New("check.node.changing-voters", "Voters", nameNodes(setup, status.Voters), "Next", nameNodes(setup, status.NextVoters)))
	} else if status.Voters != nil {
		facts = append(facts, i18n.New("check.node.voters", "Voters", nameNodes(setup, status.Voters)))
	}
	var waits []i18n.Message
	for _, wait := range status.Waits {
		waits = append(waits, i18n.New("check.node.wait."+string(wait.For), "Nodes", nameNodes(setup, wait.From)))
	}
	if waits != nil {
		facts = append(facts, i18n.New("check.node.waits", "Waits", i18n.And(waits...)))
	}
	return facts
}

// nameNodes lists the names of nodes.
func nameNodes(setup *sim.Setup, ids []protocols.NodeID) i18n.Message {
	return i18n.And(record.NodeNames(setup, ids)...)
}
