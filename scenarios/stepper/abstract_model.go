package stepper

import (
	"slices"
	"strings"
	"time"

	"quorumlab/checker/explore"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// This file presents a run of an abstract model (explore.StateDescriber), such as the translation of a
// TLA+ specification, as a run in a simulated world.

// abstractState holds the state of an abstract model, which is a specification without real
// protocol nodes. It poses as the first node of a simulated cluster, so that the interactive
// debugger can show it like any other run.
type abstractState struct {
	// State maps the name of each variable or process to its value, formatted by the model.
	State map[string]string
}

// Step does nothing. An abstractState only poses as a protocols.Node in order to be displayed, and
// the model checker computes its next state.
func (*abstractState) Step(time.Duration, protocols.Event, *protocols.Effects) {}

// initialWorld returns a new simulated cluster in the first state of c, which is a path that the
// model checker found.
func (c *ModelRun) initialWorld() (*sim.World, error) {
	if c.nodes != nil {
		return c.nodes.StartWorld()
	}
	codec, err := codec.NewCodec(sim.Types(), codec.ByGoName((*abstractState)(nil)))
	if err != nil {
		return nil, err
	}
	w, err := sim.NewWorld(&sim.Setup{Names: c.model.(explore.StateDescriber).Processes(), Codec: codec, Protocol: protocols.Protocol{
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

// setAbstractState stores a readable form of encodedState, a state of the model checker, as the
// first node of the simulated cluster w. It serves to display models that have no real protocol
// nodes.
func (c *ModelRun) setAbstractState(w *sim.World, encodedState []uint32) {
	all := map[string]string{}
	for _, line := range c.model.(explore.StateDescriber).DescribeState(encodedState) {
		place, value, _ := strings.Cut(line, ": ")
		all[place] = value
	}
	w.Nodes[0].Node = &abstractState{all}
}

// abstractReplayer returns a function that moves a cluster to its state after a given step of path,
// a sequence that the model checker found. The debugger uses it in place of the simulator for
// models that have no real protocol nodes.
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

// abstractChoice returns a dummy simulator event that stands for the i-th enabled step of a model
// without real protocol nodes, so that the user can select that step like a pending message.
func abstractChoice(i int) sim.Choice { return sim.Choice{Kind: sim.Deliver, ID: uint64(i + 1)} }

// abstractInbox lists the transitions that are enabled after the first stepCount steps of run b,
// for the debugger's user to choose from. It is used for models that transcribe a specification,
// such as one in TLA+, instead of running a protocol's Go code.
func (c *ModelRun) abstractInbox(b *Branch, stepCount int) (items []InboxItem) {
	states, labels := explore.NewStepper(c.model).Successors(b.path.States[stepCount])
	for i, label := range labels {
		item := InboxItem{Kind: ItemModelStep, Label: c.model.DescribeStep(label), choice: abstractChoice(i)}
		item.refuse(i18n.New("stepper.refusal.model-step"), Drop, Duplicate, Delay)
		if stepCount < b.Len() && label == b.path.Steps[stepCount] && slices.Equal(states[i], b.path.States[stepCount+1]) {
			item.NextStep = stepCount + 1
		}
		items = append(items, item)
	}
	return items
}
