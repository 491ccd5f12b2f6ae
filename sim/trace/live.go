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

// Live describes a real node. It is the Document of a section that records one incarnation
// of the node, and holds what is needed to recreate it.
type Live struct {
	Cluster    string             `json:"cluster"`
	Protocol   string             `json:"protocol"`
	Self       protocols.NodeID   `json:"self"`
	Nodes      []protocols.NodeID `json:"nodes"`
	Members    []protocols.NodeID `json:"members,omitempty"`
	Machine    string             `json:"machine"`
	Tick       time.Duration      `json:"tick"`
	Parameters map[string]string  `json:"parameters,omitempty"`
	// Started is the wall-clock time when the incarnation began; times count from it. Host
	// names the machine whose clock that was.
	Started time.Time `json:"started"`
	Host    string    `json:"host,omitempty"`
}

// liveDocument distinguishes a Live from a scenario.
type liveDocument struct {
	Live *Live `json:"live"`
}

// Header returns the header of a section. Mutant and code are as in Header.
func (l *Live) Header(mutant, code string) (Header, error) {
	document, err := json.Marshal(liveDocument{l})
	if err != nil {
		return Header{}, fmt.Errorf("trace: %w", err)
	}
	h := Header{
		Scenario: "live", Run: fmt.Sprintf("node %d of %s", l.Self, l.Cluster), Mutant: mutant,
		Clients: []string{}, Document: document, Code: code,
	}
	for _, node := range l.Nodes {
		h.Nodes = append(h.Nodes, fmt.Sprint(node))
	}
	return h, nil
}

// Live returns the real node that ran in this section, nil if the section is from a
// simulated run.
func (h *Header) Live() *Live {
	var document liveDocument
	if h.Scenario != "live" || json.Unmarshal(h.Document, &document) != nil {
		return nil
	}
	return document.Live
}

// Record writes a step of a real node, with the bytes of its event, by which it
// can be executed again. It sets the step's number and choice.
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

// LiveChoice expresses an event at a real node as the choice that a scheduler would have
// made.
func LiveChoice(step *sim.Step) sim.Choice {
	switch e := step.Event.(type) {
	case protocols.Recovered:
		return sim.Choice{Kind: sim.Restart, Node: step.Node}
	case protocols.Received:
		return sim.Choice{Kind: sim.Deliver, Node: e.From, Peer: step.Node}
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

// Player re-executes one incarnation of a real node, step by step, and compares.
type Player struct {
	Live *Live
	Node protocols.Node
	// Cut: the section has no end. The node was killed, or is still running.
	Cut bool
	// Step is the step that was executed last.
	Step sim.Step

	reader   *Reader
	recorder *Recorder
	codec    *codec.Codec
	want     bytes.Buffer
	// line is the record of the next step, if it was peeked at.
	line []byte
	next sim.Step
	over bool // the end was found
}

// NewPlayer returns a player for the section whose header was read last. The node must
// match the header's Live and not yet have received Recovered.
func NewPlayer(reader *Reader, header Header, codec *codec.Codec, node protocols.Node) (*Player, error) {
	p := &Player{Live: header.Live(), Node: node, reader: reader, codec: codec}
	var err error
	p.recorder, err = NewRecorder(&p.want, codec, header)
	return p, err
}

// liveLine is the part of a record from which the step is executed again.
type liveLine struct {
	Time  time.Duration    `json:"t"`
	Node  protocols.NodeID `json:"node"`
	Clock time.Duration    `json:"clock"`
	Bytes []byte           `json:"bytes"`
	End   json.RawMessage  `json:"end"`
}

// Peek returns the next step's cause without its effects: it has not been executed yet.
// Errors are as for Next.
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
		p.Cut = true
		return nil, io.EOF
	case err != nil:
		if p.reader.torn {
			p.Cut = true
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

// end compares the last line of a section; if it is right the error is io.EOF.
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

// Next executes the next step. It returns io.EOF when the section is over, and a *Problem
// if a line is damaged or the node behaves differently than before.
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

// execute has the node handle an event, and records what it does.
func (p *Player) execute() (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = p.reader.problem(0, fmt.Sprintf("the node panics: %v", r), "it had not when the line was written")
			err.(*Problem).Diverged = true
		}
	}()
	p.Node.Step(p.Step.Clock, p.Step.Event, &p.Step.Effects)
	return p.recorder.Record(&p.Step)
}

// compare compares a line with the newly written one.
func (p *Player) compare(line []byte) error {
	return p.reader.compare(line, bytes.TrimSuffix(p.want.Bytes(), []byte("\n")))
}

// Steps returns how many steps were executed, and Hash the rolling hash.
func (p *Player) Steps() uint64 { return p.recorder.steps }

// Hash returns the rolling hash of what was executed.
func (p *Player) Hash() string { return p.recorder.Hash() }
