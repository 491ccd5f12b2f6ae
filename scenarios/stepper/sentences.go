package stepper

import (
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// describeInSentence returns a sentence on the step being viewed, if it is a fault or a client's step after an
// intervention. No narration explains such a step, and its label in the diagram is too terse for a caption.
func (t *Tree) describeInSentence() i18n.Message {
	if !t.IsSimulated() || !t.Branch().isAfterIntervention(t.Step()) {
		return i18n.Message{}
	}
	step, narrator := t.LastStep(), narrate.Of(t.World().Setup())
	const maxListedLinks = 8
	fault := step.Fault
	switch {
	case step.Client.Invoked || step.Client.Returned:
		return describeClientStep(narrator, &step.Client)
	case step.Choice.Kind == sim.Arrive && step.Node == 0 && step.Client.Client == 0 && len(step.Calls) > 0:
		return i18n.New("stepper.sentence.reaches-down-node")
	case fault == nil:
	case fault.Kind == sim.HealLinks && len(t.World().Network.Partitions) == 0:
		return i18n.New("stepper.sentence.healed")
	case fault.Kind == sim.CutLinks && len(t.NodeNames()) <= maxPlaygroundNodes && t.isSplit(fault.Pairs):
		return i18n.New("stepper.sentence.partition", "Sides", NameSides(t.NodeNames(), numberSides(len(t.NodeNames()), fault.Pairs)))
	case fault.Kind == sim.CutLinks && len(fault.Pairs) <= maxListedLinks:
		return i18n.New("stepper.sentence.cut", "Links", i18n.And(t.linkNames(fault.Pairs)...))
	case fault.Kind == sim.CutLinks:
		return i18n.New("stepper.sentence.cut-many", "Number", len(fault.Pairs))
	case fault.Kind == sim.HealLinks:
		return i18n.New("stepper.sentence.partly-healed")
	}
	return i18n.Message{}
}

func describeClientStep(narrator *narrate.Narrator, c *sim.ClientStep) i18n.Message {
	client, node, request := narrator.ClientName(c.Client), narrator.NodeName(c.Node), narrator.ShortCommand(c.Command)
	switch {
	case c.Invoked:
		return i18n.New("stepper.sentence.sends", "Client", client, "Node", node, "Request", request)
	case c.Outcome == sim.OK:
		return i18n.New("stepper.sentence.answers", "Client", client, "Node", node, "Request", request, "Result", narrator.Outcome(c))
	case c.Outcome == sim.Info:
		return i18n.New("stepper.sentence.gives-up", "Client", client, "Node", node, "Request", request)
	case c.Reason == sim.Crashed:
		return i18n.New("stepper.sentence.down", "Client", client, "Node", node, "Request", request)
	}
	return i18n.New("stepper.sentence.refuses", "Client", client, "Node", node, "Request", request, "Reason", narrate.Reason(c.Reason))
}
