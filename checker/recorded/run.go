package recorded

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"

	"quorumlab/checker/invariant"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zookeeper"
	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// Source is the output of one or more Recordings of one node.
type Source struct {
	Name string // of the file, for errors
	io.Reader
}

// Run is what a cluster did: the lives of its nodes, merged into one sequence of steps. A
// checker.Set sees the nodes through it.
type Run struct {
	known catalog.Catalog
	setup *sim.Setup
	first *trace.Live // that was read
	codec *codec.Codec
	// nodes holds node i+1 at index i, nil if it has no Source.
	nodes []*node
	// sent counts the messages that were sent, and can still be received.
	sent map[message]int
	// asked is the last request of each client; told is what clients learned in the latest
	// step.
	asked map[protocols.ClientID]protocols.Requested
	told  []sim.Step
	// audience knows what the coordination service's clients see.
	audience zookeeper.Audience

	// restarts counts the restarts at which a disk was checked.
	restarts uint64
	// losses are those restarts at which it lacked acknowledged writes.
	losses []diskLoss

	step   sim.Step
	began  time.Time
	lives  []Incarnation // that are over
	places []Location    // of steps, from 1
	lacks  invariant.MissingEvidence
	buffer []byte
}

// node is one node of the cluster, at the current point of the run.
type node struct {
	name   string // of the file
	id     protocols.NodeID
	reader *trace.Reader
	life   int           // from 1
	player *trace.Player // of the life under way, or to come; nil after the last
	mutant string
	up     bool
	disk   sim.Disk
	// former are the disks that it had before, as it left them, by serial.
	former map[uint64]sim.Disk
	// starts are the disks it has started with; older is the one its disk is a copy of,
	// counting from 1, or 0 if none.
	starts []outline
	older  int
	// history holds all states that its disks are known to have had.
	history diskHistory
	// next is the upcoming step and at is its time; needs is what it receives.
	next  *sim.Step
	at    time.Time
	needs message
	// why the run cannot go on with next, "" if it can.
	why string
}

// message names a message by its bytes.
type message struct {
	from, to protocols.NodeID
	hash     uint64
}

// Location locates a step: a life of a node, and the step's number in it. What a client
// learned is placed where it was told. Step 0 is not a step of any node.
type Location struct {
	File        string
	Incarnation int
	Step        uint64
	// Time is the time since the first node started.
	Time time.Duration
}

// NewRun starts a run from the lives of a cluster's nodes, one Source per node.
func NewRun(known catalog.Catalog, sources []Source) (*Run, error) {
	codec, err := NewCodec(known)
	if err != nil {
		return nil, err
	}
	r := &Run{known: known, codec: codec, sent: map[message]int{}, asked: map[protocols.ClientID]protocols.Requested{}}
	r.lacks = MissingEvidence()
	for _, source := range sources {
		n := &node{name: source.Name, reader: trace.NewReader(source), former: map[uint64]sim.Disk{}}
		err := r.begin(n)
		if err == nil {
			err = r.grow(n.player.Live)
		}
		if err == nil && r.nodes[n.id-1] != nil {
			err = fmt.Errorf("node %d is in %s already", n.id, r.nodes[n.id-1].name)
		}
		if err != nil {
			return nil, inFile(n.name, err)
		}
		r.nodes[n.id-1] = n
	}
	for _, n := range r.nodes {
		if n != nil {
			if err := r.look(n); err != nil {
				return nil, err
			}
		}
	}
	return r, nil
}

// grow adds the nodes that a node was told about when it first started. Nodes join a
// growing cluster one by one, and the last to join is told about all of them.
func (r *Run) grow(l *trace.Live) error {
	if slices.Min(l.Nodes) < 1 || slices.Max(l.Nodes) > protocols.MaxNodeID {
		return fmt.Errorf("the nodes of the cluster are %v, not of 1 to %d", l.Nodes, protocols.MaxNodeID)
	}
	for id := len(r.nodes) + 1; id <= int(slices.Max(l.Nodes)); id++ {
		r.nodes = append(r.nodes, nil)
		r.setup.Names = append(r.setup.Names, fmt.Sprintf("n%d", id))
	}
	return nil
}

// HasSource reports whether a node has a Source.
func (r *Run) HasSource(id protocols.NodeID) bool { return r.nodes[id-1] != nil }

// NewInitialNode returns a node in the initial state of one that started in the latest step.
func (r *Run) NewInitialNode(id protocols.NodeID) protocols.Node {
	n := r.nodes[id-1]
	fresh, err := NewNode(r.known, n.player.Live, n.mutant)
	if err != nil {
		panic("live: a node that was made cannot be made again: " + err.Error())
	}
	return fresh
}

func inFile(name string, err error) error { return fmt.Errorf("%s: %w", name, err) }

// begin goes to the next life of a node; the error is io.EOF if there is none.
func (r *Run) begin(n *node) error {
	if n.player != nil {
		r.lives = append(r.lives, Incarnation{
			Live: n.player.Live, Mutant: n.mutant, Steps: n.player.Steps(), Hash: n.player.Hash(),
			Time: n.player.Step.Time, Unfinished: n.player.Cut,
		})
	}
	n.player = nil
	header, err := n.reader.Next()
	if err != nil {
		return err
	}
	if header.Live() == nil {
		return n.reader.Damaged(errors.New("it is not that of a real node, as those before are"))
	}
	fresh, err := NewNode(r.known, header.Live(), header.Mutant)
	if err != nil {
		return n.reader.Damaged(err)
	}
	player, err := trace.NewPlayer(n.reader, header, r.codec, fresh)
	if err != nil {
		return err
	}
	l := player.Live
	if r.first == nil {
		if r.setup, err = setup(r.known, l, header.Mutant); err != nil {
			return err
		}
		r.setup.Codec, r.setup.Names, r.first = r.codec, nil, l
	}
	switch {
	case l.Cluster != r.first.Cluster || l.Protocol != r.first.Protocol || !slices.Equal(l.Members, r.first.Members):
		return fmt.Errorf("this is node %d of the cluster %q (%s), and another one is of %q (%s)",
			l.Self, l.Cluster, l.Protocol, r.first.Cluster, r.first.Protocol)
	case !slices.Contains(l.Nodes, l.Self) || n.id != 0 && n.id != l.Self:
		return errors.New("not every node has a file of its own")
	case n.id != 0 && int(slices.Max(l.Nodes)) > len(r.nodes):
		return fmt.Errorf("node %d was added later, and there is no file of it", slices.Max(l.Nodes))
	case l.Host != r.first.Host:
		r.lacks[invariant.Time] = i18n.Plain("the nodes ran on several machines, whose clocks may differ")
	}
	if n.id == 0 && (r.began.IsZero() || l.Started.Before(r.began)) {
		r.began = l.Started
	}
	n.id, n.player, n.mutant, n.life = l.Self, player, header.Mutant, n.life+1
	return nil
}

// look finds the next step of a node, perhaps in its next life.
func (r *Run) look(n *node) error {
	n.next, n.why = nil, ""
	for n.player != nil {
		next, err := n.player.Peek()
		if errors.Is(err, io.EOF) {
			if n.up { // the step in which it stopped comes first
				return nil
			}
			if err = r.begin(n); errors.Is(err, io.EOF) {
				return nil
			}
			if err == nil {
				continue
			}
		}
		if err != nil {
			return inFile(n.name, err)
		}
		n.next, n.at = next, n.player.Live.Started.Add(next.Time)
		switch e := next.Event.(type) {
		case protocols.Received:
			n.needs = r.message(e.From, n.id, e.Message)
		case protocols.Recovered:
			if r.checkRestart(n, &e.Disk); n.older > 0 {
				if err := n.pass(); err != nil {
					return inFile(n.name, err)
				}
				continue
			}
		}
		return nil
	}
	return nil
}

func (r *Run) message(from, to protocols.NodeID, content protocols.Message) message {
	var err error
	if r.buffer, err = r.codec.AppendCanonical(r.buffer[:0], content); err != nil {
		panic("live: a message that was recorded cannot be encoded: " + err.Error())
	}
	return message{from, to, xxhash.Sum64(r.buffer)}
}

// Next takes the next step. The error is io.EOF if there is none, or none that can be known (see
// Missing); any other error means that a record is damaged, or that its node behaves differently
// than recorded. The step must not be modified, and is valid until the next one.
func (r *Run) Next() (*sim.Step, error) {
	if len(r.told) > 0 {
		r.step = r.told[0]
		r.told = r.told[1:]
		return r.number(r.places[len(r.places)-1]), nil
	}
	var first *node
	for _, n := range r.nodes {
		switch {
		case n == nil:
		case n.up && n.next == nil:
			return r.stop(n)
		case n.next != nil && r.ready(n) && (first == nil || n.at.Before(first.at)):
			first = n
		}
	}
	if first == nil {
		return nil, io.EOF
	}
	return r.make(first)
}

// number gives the step its number.
func (r *Run) number(at Location) *sim.Step {
	at.Time = r.step.Time
	r.places = append(r.places, at)
	r.step.Number = uint64(len(r.places))
	return &r.step
}

// stop makes the step in which a node went down. The exact time is unknown, but the node
// did nothing further.
func (r *Run) stop(n *node) (*sim.Step, error) {
	n.up = false
	r.step = sim.Step{Time: r.step.Time, Choice: sim.Choice{Kind: sim.Crash, Node: n.id}, Done: true, Stopped: n.id}
	return r.number(Location{}), r.look(n)
}

// make makes the next step of a node.
func (r *Run) make(n *node) (*sim.Step, error) {
	switch e := n.next.Event.(type) {
	case protocols.Recovered:
		n.former[n.disk.Durable.Serial] = n.disk
		n.up, n.disk = true, sim.Disk{Durable: (&sim.Disk{Durable: e.Disk}).Image()}
		n.starts = append(n.starts, outlineOf(e.Disk))
		n.history.addDisk(&e.Disk)
	case protocols.Persisted:
		n.persisted(e.Mark)
	case protocols.Received:
		if r.setup.Protocol.Links == protocols.Datagram {
			break // it may come twice
		}
		if r.sent[n.needs]--; r.sent[n.needs] <= 0 {
			delete(r.sent, n.needs)
		}
	case protocols.Requested:
		if e.Client != 0 && e.Request > r.asked[e.Client].Request {
			r.asked[e.Client] = e
		}
	}
	if err := n.player.Next(); err != nil {
		return nil, inFile(n.name, err)
	}
	at := Location{File: n.name, Incarnation: n.life, Step: n.player.Steps()}
	time := max(r.step.Time, n.at.Sub(r.began))
	r.step = n.player.Step
	r.step.Time = time
	r.carryOut(n)
	return r.number(at), r.look(n)
}

// carryOut applies what the node did.
func (r *Run) carryOut(n *node) {
	r.told = r.told[:0]
	if e, ok := r.step.Event.(protocols.Received); ok && e.From > protocols.MaxNodeID {
		r.tell(n, e.From, e.Message)
	}
	for _, effect := range r.step.Effects {
		switch e := effect.(type) {
		case protocols.Send:
			if e.To > protocols.MaxNodeID {
				r.tell(n, e.To, e.Message)
			} else {
				r.sent[r.message(n.id, e.To, e.Message)]++
			}
		case protocols.Persist:
			n.disk.Pending = append(n.disk.Pending, e)
			n.history.addWrites(e.Writes)
		case protocols.Reply:
			if asked := r.asked[e.Client]; e.Client != 0 && e.Refusal == "" && e.Request == asked.Request {
				r.told = append(r.told, sim.Step{
					Time: r.step.Time, Choice: sim.Choice{Kind: sim.Arrive, Client: e.Client}, Done: true,
					Client: sim.ClientStep{
						Client: e.Client, Node: n.id, Returned: true, Command: asked.Command, Outcome: sim.OK, Result: e.Result,
					},
				})
			}
		}
	}
}

// tell records what a client of the service, a peer of the node, learns from a message.
func (r *Run) tell(n *node, client protocols.NodeID, message protocols.Message) {
	var seen protocols.Effects
	for _, note := range r.audience.Notes(n.id, client, message) {
		seen.Note(note)
	}
	if len(seen) > 0 {
		r.told = append(r.told, sim.Step{Time: r.step.Time, Node: client, Effects: seen, Done: true})
	}
}
