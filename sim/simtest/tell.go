package simtest

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
	"quorumlab/sim/render"
)

// Observe implements sim.Observer: it narrates a step and keeps what expectations need.
func (p *player) Observe(_ *sim.World, step *sim.Step) {
	p.remember(step)
	if step.Node != 0 {
		if !p.brief {
			p.say("  %s", render.English(p.narrator.Event(step)))
		}
		p.effects(step)
	}
	if step.Stopped != 0 {
		p.say("  %s", render.English(p.narrator.Disruption(step)))
	}
	if step.Lost > 0 && step.Choice.Kind != sim.Arrive && p.moved.kind != "" && !p.brief {
		p.say("  %s %s is lost", p.moved.kind, p.way(p.moved))
	}
	if c := &step.Client; c.Client != 0 && !c.Invoked {
		if c.Returned {
			p.answers[c.Client] = render.English(p.narrator.Outcome(c))
		}
		p.say("  %s", render.English(p.narrator.Client(c)))
	}
}

// remember keeps what expectations and summaries count.
func (p *player) remember(step *sim.Step) {
	switch step.Event.(type) {
	case protocols.Received:
		p.count.delivered++
	case protocols.Persisted:
		p.count.forces++
	}
	p.count.lost += step.Lost
	for _, effect := range step.Effects {
		switch e := effect.(type) {
		case protocols.Note:
			p.notes = append(p.notes, noted{step.Node, e})
		case protocols.Send:
			p.sent = append(p.sent, packet{from: step.Node, to: e.To, kind: narrate.TypeName(e.Message)})
		}
	}
}

// effects narrates what a node did. Its answer is narrated when the client receives it.
func (p *player) effects(step *sim.Step) {
	told := slices.DeleteFunc(slices.Clone(step.Effects), func(effect protocols.Effect) bool {
		_, answers := effect.(protocols.Reply)
		_, notes := effect.(protocols.Note)
		return answers || p.brief && !notes
	})
	lead := "    "
	if p.brief {
		lead = "  " + p.name(step.Node) + " "
	}
	for _, effect := range p.narrator.Effects(told) {
		line := render.English(effect)
		p.say("%s%s", lead, line)
	}
}
