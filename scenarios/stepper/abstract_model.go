package stepper

import (
	"slices"
	"strings"
	"time"

	"quorumlab/checker/explore"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/sim"
)

// This file handles runs of models that have processes instead of nodes.

// Processes is a model's description of its state, by place. In the run's world it is the
// first process and stands for all of them.
type Processes struct{ State map[string]string }

// Step implements protocols.Node. The model makes the steps.
func (*Processes) Step(time.Duration, protocols.Event, *protocols.Effects) {}

// boot returns the world in which the run begins.
func (c *ModelRun) boot() (*sim.World, error) {
	if c.nodes != nil {
		return c.nodes.Boot()
	}
	codec, err := codec.NewCodec(sim.Types(), codec.ByGoName((*Processes)(nil)))
	if err != nil {
		return nil, err
	}
	w, err := sim.NewWorld(&sim.Setup{Names: c.model.(explore.Abstract).Processes(), Codec: codec, Protocol: protocols.Protocol{
		Name: c.trace.Model, Links: protocols.Datagram,
		New: func(protocols.Config) (protocols.Node, error) { return &Processes{}, nil },
	}})
	if err != nil {
		return nil, err
	}
	for i := range w.Nodes {
		w.Nodes[i].Up = true
	}
	c.show(w, c.path.States[0])
	return w, nil
}

// show makes a world show a state of the model.
func (c *ModelRun) show(w *sim.World, words []uint32) {
	all := map[string]string{}
	for _, line := range c.model.(explore.Abstract).Describe(words) {
		place, value, _ := strings.Cut(line, ": ")
		all[place] = value
	}
	w.Nodes[0].Node = &Processes{all}
}

// again returns a function that replays a run's steps in its world.
func (c *ModelRun) again(path *explore.Path) func(*sim.World, int, *sim.Step) {
	return func(w *sim.World, number int, made *sim.Step) {
		label := path.Steps[number-1]
		node := protocols.NodeID(1 + c.model.Actor(label))
		*made = sim.Step{
			Number: uint64(number), Choice: sim.Choice{Kind: sim.Deliver, Peer: node}, Done: true, Node: node, Words: c.model.Explain(label),
		}
		c.show(w, path.States[number])
	}
}

// stepChoice stands for one of the steps that are possible in a state of the model.
func stepChoice(i int) sim.Choice { return sim.Choice{Kind: sim.Deliver, ID: uint64(i + 1)} }

// next returns the steps that are possible after a step of a line.
func (c *ModelRun) next(l *Branch, at int) (items []InboxItem) {
	states, labels := explore.NewStepper(c.model).Next(l.path.States[at])
	no := "a model has only its own steps"
	for i, label := range labels {
		item := InboxItem{Kind: ItemModelStep, Label: c.model.Explain(label), choice: stepChoice(i), why: refusals{Drop: no, Duplicate: no, Delay: no}}
		if at < l.Len() && label == l.path.Steps[at] && slices.Equal(states[i], l.path.States[at+1]) {
			item.NextStep = at + 1
		}
		items = append(items, item)
	}
	return items
}
