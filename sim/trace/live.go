package trace

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/sim"
)

// Live is the configuration of a node on a real server, as opposed to a simulated one. It is stored
// in the header of the node's trace, so that the node can be created again for a replay.
type Live struct {
	// Cluster is the name of the cluster.
	Cluster string `json:"cluster"`
	// Protocol is the name of the protocol.
	Protocol string `json:"protocol"`
	// Self is the ID of the node.
	Self protocols.NodeID `json:"self"`
	// Nodes holds the IDs of all nodes.
	Nodes []protocols.NodeID `json:"nodes"`
	// Members holds the initial voters, or is nil if all nodes vote.
	Members []protocols.NodeID `json:"members,omitempty"`
	// Machine names the kind of state machine.
	Machine string `json:"machine"`
	// Tick is the unit of the protocol's timeouts.
	Tick time.Duration `json:"tick"`
	// Parameters holds the protocol's parameters.
	Parameters map[string]string `json:"parameters,omitempty"`
	// Started is the wall-clock time at which the node started. The times in its trace count from
	// it.
	Started time.Time `json:"started"`
	// Host names the machine whose clock Started was read from.
	Host string `json:"host,omitempty"`
}

// liveDocument is the JSON form of a real node's configuration in a trace header. Its key "live"
// distinguishes it from the scenario of a simulated run.
type liveDocument struct {
	Live *Live `json:"live"`
}

// Header returns the trace header for a real node that starts with this configuration. mutant names
// the bug that was planted for mutation testing, if any, and version is the program's version.
func (l *Live) Header(mutant, version string) (Header, error) {
	document, err := json.Marshal(liveDocument{l})
	if err != nil {
		return Header{}, fmt.Errorf("trace: %w", err)
	}
	h := Header{
		Scenario: "live", Run: fmt.Sprintf("node %d of %s", l.Self, l.Cluster), Mutant: mutant,
		Clients: []string{}, Document: document, Code: version,
	}
	for _, node := range l.Nodes {
		h.Nodes = append(h.Nodes, fmt.Sprint(node))
	}
	return h, nil
}

// Live returns the configuration of the real node whose trace begins with this header, or nil if
// the trace is from a simulation.
func (h *Header) Live() *Live {
	var document liveDocument
	if h.Scenario != "live" || json.Unmarshal(h.Document, &document) != nil {
		return nil
	}
	return document.Live
}

// Record writes to the trace one step of a real server's node: an event that it handled and its
// response. It includes the binary encoding of the event, so that a replay can repeat the step. It
// sets the step's Number and Choice.
func (r *Recorder) Record(step *sim.Step) error {
	event, err := r.codec.AppendCanonical(r.raw[:0], step.Event)
	if err != nil {
		return fmt.Errorf("trace: %w", err)
	}
	r.raw = event
	step.Number, step.Choice = r.steps+1, LiveChoice(step)
	r.observe(step, event)
	return r.err
}

// LiveChoice returns the simulator's equivalent of the event that a real node handled in a step,
// such as a packet's delivery for a received message. Real and simulated steps can thus be recorded
// in the same format.
func LiveChoice(step *sim.Step) sim.Choice {
	switch e := step.Event.(type) {
	case protocols.Recovered:
		return sim.Choice{Kind: sim.Restart, Node: step.Node}
	case protocols.Received:
		return sim.Choice{Kind: sim.Deliver, Node: e.From, Peer: step.Node}
	case protocols.Receiving:
		return sim.Choice{Kind: sim.Trickle, Node: e.From, Peer: step.Node}
	case protocols.TimerFired:
		return sim.Choice{Kind: sim.Fire, Node: step.Node}
	case protocols.Requested:
		return sim.Choice{Kind: sim.Arrive, Client: e.Client}
	case protocols.Persisted:
		return sim.Choice{Kind: sim.Sync, Node: step.Node}
	case protocols.Disconnected:
		return sim.Choice{Kind: sim.Break, Node: step.Node, Peer: e.Peer}
	}
	return sim.Choice{}
}

// Player replays the trace that a real server's node recorded between one start and the following
// stop. It passes each recorded event to a new node, and checks that the node produces the recorded
// outputs.
type Player struct {
	// Live is the recorded configuration of the node.
	Live *Live
	// Node is the node that is being replayed.
	Node protocols.Node
	// Incomplete is true if the recording has no end line, because the node was killed or is still
	// running.
	Incomplete bool
	// Step is the step that was executed last.
	Step sim.Step

	reader   *Reader
	recorder *Recorder
	codec    *codec.Codec
	// want receives the trace line that the replay of the current step produces.
	want bytes.Buffer
	// line is the trace line of the next step after Peek has read it, and otherwise nil.
	line []byte
	// next is the step that Peek has decoded and that has not been replayed yet.
	next sim.Step
	over bool // over is true after the end line has been read.
}

// NewPlayer returns a Player, which replays the recorded events of a real server's node. header
// must be the last thing that reader has read. node must have been created with the configuration
// in header, and must not have handled any event yet.
func NewPlayer(reader *Reader, header Header, codec *codec.Codec, node protocols.Node) (*Player, error) {
	p := &Player{Live: header.Live(), Node: node, reader: reader, codec: codec}
	var err error
	p.recorder, err = NewRecorder(&p.want, codec, header)
	return p, err
}

// liveLine holds those fields of a line in a real server's trace that are needed to pass the
// recorded event to the node again.
type liveLine struct {
	Time  time.Duration    `json:"t"`
	Node  protocols.NodeID `json:"node"`
	Clock time.Duration    `json:"clock"`
	Bytes []byte           `json:"bytes"`
	End   json.RawMessage  `json:"end"`
}

// Peek returns the next recorded step without executing it. The step has the event, but not the
// node's response. Peek returns io.EOF after the last step, and a *Problem if the line is damaged.
func (p *Player) Peek() (*sim.Step, error) {
	switch {
	case p.over:
		return nil, io.EOF
	case p.line != nil:
		return &p.next, nil
	}
	line, err := p.reader.line()
	switch {
	case errors.Is(err, io.EOF) || err == nil && bytes.HasPrefix(line, []byte(`{"trace":`)):
		p.reader.again = line
		p.Incomplete = true
		return nil, io.EOF
	case err != nil:
		if p.reader.torn {
			p.Incomplete = true
			return nil, io.EOF
		}
		return nil, err
	}
	var found liveLine
	if err := json.Unmarshal(line, &found); err != nil {
		return nil, p.reader.problem(0, "the line is damaged: "+err.Error(), "")
	}
	if found.End != nil {
		return nil, p.end(line)
	}
	event, err := p.codec.Decode(found.Bytes)
	if err != nil {
		return nil, p.reader.problem(0, "the event's bytes are damaged: "+err.Error(), "or an older version of quorumlab wrote them")
	}
	handled, ok := event.(protocols.Event)
	if !ok {
		return nil, p.reader.problem(0, fmt.Sprintf("found a %T, expected an event", event), "")
	}
	p.line, p.next = line, sim.Step{Time: found.Time, Node: found.Node, Clock: found.Clock, Event: handled, Done: true}
	return &p.next, nil
}

// end checks line, the last line of a recorded run, which holds the run's number of steps and its
// hash. It returns io.EOF if the replay has the same values, and otherwise an error.
func (p *Player) end(line []byte) error {
	p.want.Reset()
	if err := p.recorder.Close(); err != nil {
		return err
	}
	if err := p.compare(line); err != nil {
		return err
	}
	p.over = true
	return io.EOF
}

// Next replays the next recorded step. It returns io.EOF when the recorded run is over, and a
// *Problem if a line is damaged or the node behaves differently than recorded.
func (p *Player) Next() error {
	if _, err := p.Peek(); err != nil {
		return err
	}
	line := p.line
	p.line, p.Step = nil, p.next
	p.want.Reset()
	if err := p.execute(); err != nil {
		return err
	}
	return p.compare(line)
}

// execute passes the recorded event that is being replayed to the node, and keeps the node's
// outputs for comparison with the trace.
func (p *Player) execute() (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = p.reader.problem(0, fmt.Sprintf("the node panics: %v", r), "it did not panic when the trace was written")
			err.(*Problem).Diverged = true
		}
	}()
	p.Node.Step(p.Step.Clock, p.Step.Event, &p.Step.Effects)
	return p.recorder.Record(&p.Step)
}

// compare returns a *Problem if line, which was read from the recorded trace, differs from the line
// that replaying the same step has just produced.
func (p *Player) compare(line []byte) error {
	return p.reader.compare(line, bytes.TrimSuffix(p.want.Bytes(), []byte("\n")))
}

// Steps returns the number of recorded events that have been replayed so far.
func (p *Player) Steps() uint64 { return p.recorder.steps }

// Hash returns the trace's rolling hash over the events that have been replayed so far.
func (p *Player) Hash() string { return p.recorder.Hash() }
