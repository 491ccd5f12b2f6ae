package stepper

import (
	"slices"
	"strings"
	"time"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/explain"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// This file presents a run of an abstract model (explore.StateDescriber), such as the translation of a
// TLA+ specification, as a run in a simulated world.

// abstractState is the state of an abstract model, disguised as a node. It is stored as the
// first node of the world, where it represents all of the model's processes.
type abstractState struct {
	// State maps the name of each variable or process to its value, formatted by the model.
	State map[string]string
}

// Step implements protocols.Node. It does nothing, because the model computes the next state.
func (*abstractState) Step(time.Duration, protocols.Event, *protocols.Effects) {}

// initialWorld returns a new world in the first state of the run.
func (c *ModelRun) initialWorld() (*sim.World, error) {
	if c.nodes != nil {
		return c.nodes.StartWorld()
	}
	codec, err := codec.NewCodec(sim.Types(), codec.ByGoName((*abstractState)(nil)))
	if err != nil {
		return nil, err
	}
	w, err := sim.NewWorld(&sim.Setup{Names: c.model.(explain.StateDescriber).Processes(), Codec: codec, Protocol: protocols.Protocol{
		Name: c.trace.Model, Links: protocols.Datagram,
		New: func(protocols.Config) (protocols.Node, error) { return &abstractState{}, nil },
	}})
	if err != nil {
		return nil, err
	}
	for i := range w.Nodes {
		w.Nodes[i].Up = true
	}
	c.setAbstractState(w, c.path.States[0])
	return w, nil
}

// setAbstractState stores the model's description of a state as the first node of w.
func (c *ModelRun) setAbstractState(w *sim.World, words []uint32) {
	all := map[string]string{}
	for _, line := range c.model.(explain.StateDescriber).DescribeState(words) {
		place, value, _ := strings.Cut(line, ": ")
		all[place] = value
	}
	w.Nodes[0].Node = &abstractState{all}
}

// abstractReplayer returns the function that replays the steps of path, for Branch.customReplay.
func (c *ModelRun) abstractReplayer(path *explore.Path) func(*sim.World, int, *sim.Step) {
	return func(w *sim.World, number int, result *sim.Step) {
		label := path.Steps[number-1]
		node := protocols.NodeID(1 + c.model.Actor(label))
		*result = sim.Step{
			Number: uint64(number), Choice: sim.Choice{Kind: sim.Deliver, Peer: node}, Done: true, Node: node, Words: c.model.DescribeStep(label).String(),
		}
		c.setAbstractState(w, path.States[number])
	}
}

// abstractChoice returns the choice that represents the i-th of the steps that are enabled in a
// state of an abstract model.
func abstractChoice(i int) sim.Choice { return sim.Choice{Kind: sim.Deliver, ID: uint64(i + 1)} }

// abstractInbox returns an inbox item for each step that the model enables after the given step of
// b.
func (c *ModelRun) abstractInbox(b *Branch, at int) (items []InboxItem) {
	states, labels := explore.NewStepper(c.model).Successors(b.path.States[at])
	for i, label := range labels {
		item := InboxItem{Kind: ItemModelStep, Label: c.model.DescribeStep(label), choice: abstractChoice(i)}
		item.refuse(i18n.New("stepper.refusal.model-step"), Drop, Duplicate, Delay)
		if at < b.Len() && label == b.path.Steps[at] && slices.Equal(states[i], b.path.States[at+1]) {
			item.NextStep = at + 1
		}
		items = append(items, item)
	}
	return items
}
