package simtest

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
	"quorumlab/sim/render"
)

// Observe is called by the simulator after each event. It describes what happened in the test
// script's output, and records it for the script's later assertions.
func (p *player) Observe(_ *sim.World, step *sim.Step) {
	p.recordStep(step)
	if step.Node != 0 {
		if !p.brief {
			p.printLine("  %s", render.English(p.narrator.Event(step)))
		}
		p.printEffects(step)
	}
	if step.Stopped != 0 {
		p.printLine("  %s", render.English(p.narrator.Disruption(step)))
	}
	if step.Lost > 0 && step.Choice.Kind != sim.Arrive && p.currentPacket.kind != "" && !p.brief {
		p.printLine("  %s %s is lost", p.currentPacket.kind, p.linkName(p.currentPacket))
	}
	if c := &step.Client; c.Client != 0 && !c.Invoked {
		if c.Returned {
			p.answers[c.Client] = formatReply(p.narrator.Outcome(c))
		}
		p.printLine("  %s", render.English(p.narrator.Client(c)))
	}
}

// recordStep counts the deliveries, losses and fsyncs of one simulation step. It also remembers the
// messages sent and the milestones that the node reported. The test script's assertions and
// summaries use them.
func (p *player) recordStep(step *sim.Step) {
	switch step.Event.(type) {
	case protocols.Received:
		p.count.delivered++
	case protocols.Persisted:
		p.count.fsyncs++
	}
	p.count.lost += step.Lost
	for _, effect := range step.Effects {
		switch e := effect.(type) {
		case protocols.Note:
			p.notes = append(p.notes, nodeNote{step.Node, e})
		case protocols.Send:
			p.sent = append(p.sent, packet{from: step.Node, to: e.To, kind: narrate.TypeName(e.Message)})
		}
	}
}

// printEffects adds to the test script's output what a node did in one simulation step, such as
// sending messages. Replies to clients are left out, because they are shown when the client
// receives them.
func (p *player) printEffects(step *sim.Step) {
	shown := slices.DeleteFunc(slices.Clone(step.Effects), func(effect protocols.Effect) bool {
		_, answers := effect.(protocols.Reply)
		_, notes := effect.(protocols.Note)
		return answers || p.brief && !notes
	})
	lead := "    "
	if p.brief {
		lead = "  " + p.name(step.Node) + " "
	}
	for _, effect := range p.narrator.Effects(shown) {
		line := render.English(effect)
		p.printLine("%s%s", lead, line)
	}
}
