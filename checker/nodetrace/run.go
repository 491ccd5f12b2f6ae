package nodetrace

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"

	"quorumlab/checker/invariant"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/registry"
	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// Source is the trace file of one real node. It may cover several lifetimes of the node's process.
type Source struct {
	// Name is the name of the trace file, for use in messages.
	Name string
	// Reader provides the contents of the file.
	io.Reader
}

// Run replays the trace files of a cluster's real nodes, merging the events that they handled into
// one sequence of steps. It also gives the invariant checks access to the replayed nodes and their
// disks.
type Run struct {
	// catalog provides the protocols, and the deliberately buggy variants of them, from which the
	// recorded nodes are recreated.
	catalog registry.Catalog
	setup   *sim.Setup
	// firstConfig is the first node configuration that was read from a trace. All others must
	// belong to the same cluster.
	firstConfig *trace.Live
	codec       *codec.Codec
	// nodes[i] is the replay state of node i+1, or nil if no trace was given for that node.
	nodes []*node
	// inFlight counts the copies of each message that have been sent and can still be received.
	inFlight map[messageKey]int
	// lastRequest holds the latest request of each client.
	lastRequest map[protocols.ClientID]protocols.Requested
	// clientSteps queues the events in which clients receive the replies that a node has just sent.
	// They are made up during the replay, because clients write no traces.
	clientSteps []sim.Step
	// observeClients is nil until a node has exchanged a message with a client.
	observeClients func(server, client protocols.NodeID, message protocols.Message) []protocols.Note

	// restarts counts the restarts at which a node's disk was checked for lost writes.
	restarts uint64
	// losses holds the restarts at which a disk lacked synced writes.
	losses []diskLoss

	// step is the most recently replayed step: an event that a node handled, with its outputs.
	step sim.Step
	// startTime is the wall-clock time at which the first node started.
	startTime time.Time
	// incarnations summarizes each lifetime of a node's process, from start to stop, that has been
	// replayed to its end.
	incarnations []Incarnation
	// stepTimes holds the time of each step so far.
	stepTimes []time.Duration
	// missingEvidence says which kinds of information that invariants may need, such as a common
	// real time, these traces do not provide.
	missingEvidence invariant.MissingEvidence
	// buffer is scratch space for encoding messages.
	buffer []byte
}

// node holds the state of replaying one node's trace.
type node struct {
	// file is the name of the trace file.
	file   string
	id     protocols.NodeID
	reader *trace.Reader
	// player replays the current lifetime of the node's process, or the next one if the node is
	// down. It is nil at the end of the trace.
	player *trace.Player
	mutant string
	// up is true while the node is running at the current point of the replay.
	up bool
	// disk models the node's disk, according to the writes in the trace.
	disk diskModel
	// formerDisks holds the last state of each disk that the node had before, by the disk's ID.
	formerDisks map[uint64]diskModel
	// startDisks holds a summary of the disk's contents at each start of the node.
	startDisks []diskOutline
	// rolledBackTo is 0 unless the node restarted from an outdated backup of its disk. It then
	// numbers the earlier start of the node, counted from 1, at which the disk had the contents of
	// that backup.
	rolledBackTo int
	// history holds all states that the node's disks have had according to the trace.
	history diskHistory
	// next is the next event in the node's trace, or nil if the node's process stops here or its
	// trace has ended.
	next *sim.Step
	// nextTime is the wall-clock time of the next event in the node's trace.
	nextTime time.Time
	// nextMessage identifies the message that the node receives in its next step, if it receives
	// one.
	nextMessage messageKey
	// hasUnexplainedDisk is true if the node's next step is a restart with data on disk that its
	// trace never wrote.
	hasUnexplainedDisk bool
}

// messageKey identifies a message by its sender, its receiver and the hash of its canonical bytes.
type messageKey struct {
	from, to protocols.NodeID
	hash     uint64
}

// NewRun prepares to replay the given trace files, at most one for each node. The catalog supplies
// the implementation of the recorded protocol. NewRun returns an error if a trace is damaged, or if
// the traces do not belong to the same cluster.
func NewRun(protocolCatalog registry.Catalog, sources []Source) (*Run, error) {
	codec, err := NewCodec(protocolCatalog)
	if err != nil {
		return nil, err
	}
	r := &Run{catalog: protocolCatalog, codec: codec, inFlight: map[messageKey]int{}, lastRequest: map[protocols.ClientID]protocols.Requested{}}
	r.missingEvidence = MissingEvidence()
	for _, source := range sources {
		n := &node{file: source.Name, reader: trace.NewReader(source), disk: newDiskModel(protocols.Disk{}), formerDisks: map[uint64]diskModel{}}
		err := r.nextIncarnation(n)
		if err == nil {
			err = r.addNodes(n.player.Live)
		}
		if err == nil && r.nodes[n.id-1] != nil {
			err = fmt.Errorf("node %d already has a trace in %s", n.id, r.nodes[n.id-1].file)
		}
		if err != nil {
			return nil, inFile(n.file, err)
		}
		r.nodes[n.id-1] = n
	}
	for _, n := range r.nodes {
		if n != nil {
			if err := r.peekStep(n); err != nil {
				return nil, err
			}
		}
	}
	return r, nil
}

// addNodes adds the nodes that config lists to the cluster being replayed, unless they are known
// already. It is called once for each trace file, because a node that joined later lists nodes that
// the earlier ones do not.
func (r *Run) addNodes(config *trace.Live) error {
	if slices.Min(config.Nodes) < 1 || slices.Max(config.Nodes) > protocols.MaxNodeID {
		return fmt.Errorf("the cluster has the node IDs %v, but IDs must be between 1 and %d", config.Nodes, protocols.MaxNodeID)
	}
	for id := len(r.nodes) + 1; id <= int(slices.Max(config.Nodes)); id++ {
		r.nodes = append(r.nodes, nil)
		r.setup.Names = append(r.setup.Names, fmt.Sprintf("n%d", id))
	}
	return nil
}

// HasSource reports whether the replay has a recorded trace of the node with the given ID.
func (r *Run) HasSource(id protocols.NodeID) bool { return r.nodes[id-1] != nil }

// NewInitialNode returns a new instance of a node, configured as at its latest start and before it
// has taken any step.
func (r *Run) NewInitialNode(id protocols.NodeID) protocols.Node {
	n := r.nodes[id-1]
	fresh, err := NewNode(r.catalog, n.player.Live, n.mutant)
	if err != nil {
		panic("recorded: cannot create a node that was created before: " + err.Error())
	}
	return fresh
}

// inFile prefixes an error with the name of the trace file in which it occurred.
func inFile(name string, err error) error { return fmt.Errorf("%s: %w", name, err) }

// nextIncarnation finishes the part of a node's trace that ends with the node stopping, and
// prepares to replay the part after its next start. It returns io.EOF if there is none.
func (r *Run) nextIncarnation(n *node) error {
	if n.player != nil {
		r.incarnations = append(r.incarnations, Incarnation{
			Live: n.player.Live, Mutant: n.mutant, Steps: n.player.Steps(), Hash: n.player.Hash(),
			Time: n.player.Step.Time, Unfinished: n.player.Incomplete,
		})
	}
	n.player = nil
	header, err := n.reader.Next()
	if err != nil {
		return err
	}
	if header.Live() == nil {
		return n.reader.BadHeader(errors.New("this section was not recorded by a real node"))
	}
	fresh, err := NewNode(r.catalog, header.Live(), header.Mutant)
	if err != nil {
		return n.reader.BadHeader(err)
	}
	player, err := trace.NewPlayer(n.reader, header, r.codec, fresh)
	if err != nil {
		return err
	}
	l := player.Live
	if r.firstConfig == nil {
		if r.setup, err = newSetup(r.catalog, l, header.Mutant); err != nil {
			return err
		}
		r.setup.Codec, r.setup.Names, r.firstConfig = r.codec, nil, l
	}
	switch {
	case l.Cluster != r.firstConfig.Cluster || l.Protocol != r.firstConfig.Protocol || !slices.Equal(l.Members, r.firstConfig.Members):
		return fmt.Errorf("node %d belongs to cluster %q (%s), but another trace belongs to %q (%s) or has other initial members",
			l.Self, l.Cluster, l.Protocol, r.firstConfig.Cluster, r.firstConfig.Protocol)
	case !slices.Contains(l.Nodes, l.Self) || n.id != 0 && n.id != l.Self:
		return errors.New("the file must hold the trace of exactly one node of the cluster; give each node its own file")
	case n.id != 0 && int(slices.Max(l.Nodes)) > len(r.nodes):
		return fmt.Errorf("node %d joined the cluster later, but its trace file was not given", slices.Max(l.Nodes))
	case l.Host != r.firstConfig.Host:
		r.missingEvidence[invariant.Time] = i18n.New("recorded.several-machines")
	}
	if n.id == 0 && (r.startTime.IsZero() || l.Started.Before(r.startTime)) {
		r.startTime = l.Started
	}
	n.id, n.player, n.mutant = l.Self, player, header.Mutant
	return nil
}

// peekStep reads the next event of a node's trace into n.next without executing it, continuing
// after a restart if necessary. It leaves n.next nil if the node's process stops before that event,
// or if the trace has ended.
func (r *Run) peekStep(n *node) error {
	n.next, n.hasUnexplainedDisk = nil, false
	for n.player != nil {
		next, err := n.player.Peek()
		if errors.Is(err, io.EOF) {
			if n.up { // Next must first return the step in which the node stops.
				return nil
			}
			if err = r.nextIncarnation(n); errors.Is(err, io.EOF) {
				return nil
			}
			if err == nil {
				continue
			}
		}
		if err != nil {
			return inFile(n.file, err)
		}
		n.next, n.nextTime = next, n.player.Live.Started.Add(next.Time)
		switch e := next.Event.(type) {
		case protocols.Received:
			n.nextMessage = r.keyOf(e.From, n.id, e.Message)
		case protocols.Recovered:
			if r.checkRestart(n, &e.Disk); n.rolledBackTo > 0 {
				if err := n.skipIncarnation(); err != nil {
					return inFile(n.file, err)
				}
				continue
			}
		}
		return nil
	}
	return nil
}

// keyOf returns a map key that identifies a message by its sender, receiver and content. It is used
// to match each receipt of a message with its sending.
func (r *Run) keyOf(from, to protocols.NodeID, content protocols.Message) messageKey {
	var err error
	if r.buffer, err = r.codec.AppendCanonical(r.buffer[:0], content); err != nil {
		panic("recorded: cannot encode a recorded message: " + err.Error())
	}
	return messageKey{from, to, xxhash.Sum64(r.buffer)}
}

// Next replays the next event in the merged traces of all nodes, and returns it with the outputs of
// the node that handled it. The result must not be modified, and is valid until the next call. Next
// returns io.EOF at the end of the traces, or when no node can continue because records are missing
// from them (see MissingRecords). Any other error means that a record is damaged, or that a node
// behaves differently than recorded.
func (r *Run) Next() (*sim.Step, error) {
	if len(r.clientSteps) > 0 {
		r.step = r.clientSteps[0]
		r.clientSteps = r.clientSteps[1:]
		return r.numberStep(), nil
	}
	var first *node
	for _, n := range r.nodes {
		switch {
		case n == nil:
		case n.up && n.next == nil:
			return r.stopNode(n)
		case n.next != nil && r.canStep(n) && (first == nil || n.nextTime.Before(first.nextTime)):
			first = n
		}
	}
	if first == nil {
		return nil, io.EOF
	}
	return r.replayStep(first)
}

// numberStep gives the current step the next number, records its time, and returns it.
func (r *Run) numberStep() *sim.Step {
	r.stepTimes = append(r.stepTimes, r.step.Time)
	r.step.Number = uint64(len(r.stepTimes))
	return &r.step
}

// stopNode ends one lifetime of a node's process in the replay, and returns a made-up step in which
// the node crashes. The trace does not show when the node stopped, so the crash immediately follows
// its last recorded event.
func (r *Run) stopNode(n *node) (*sim.Step, error) {
	n.up = false
	r.step = sim.Step{Time: r.step.Time, Choice: sim.Choice{Kind: sim.Crash, Node: n.id}, Done: true, Stopped: n.id}
	return r.numberStep(), r.peekStep(n)
}

// replayStep makes the node handle the next event in its trace, and updates the models of its disk
// and of the network.
func (r *Run) replayStep(n *node) (*sim.Step, error) {
	switch e := n.next.Event.(type) {
	case protocols.Recovered:
		n.formerDisks[n.disk.Durable.Serial] = n.disk
		n.up, n.disk = true, newDiskModel(e.Disk)
		n.startDisks = append(n.startDisks, outlineOf(e.Disk))
		n.history.addDisk(&e.Disk)
	case protocols.Persisted:
		n.disk.completeWrites(e.Mark)
	case protocols.Received:
		if r.setup.Protocol.Links == protocols.Datagram {
			break // A datagram may be delivered more than once.
		}
		if r.inFlight[n.nextMessage]--; r.inFlight[n.nextMessage] <= 0 {
			delete(r.inFlight, n.nextMessage)
		}
	case protocols.Requested:
		if e.Client != 0 && e.Request > r.lastRequest[e.Client].Request {
			r.lastRequest[e.Client] = e
		}
	}
	if err := n.player.Next(); err != nil {
		return nil, inFile(n.file, err)
	}
	time := max(r.step.Time, n.nextTime.Sub(r.startTime))
	r.step = n.player.Step
	r.step.Time = time
	r.applyEffects(n)
	return r.numberStep(), r.peekStep(n)
}

// applyEffects records the messages, disk writes and replies that the node produced for the event
// that was just replayed.
func (r *Run) applyEffects(n *node) {
	r.clientSteps = r.clientSteps[:0]
	if e, ok := r.step.Event.(protocols.Received); ok && e.From > protocols.MaxNodeID {
		r.queueClientNotes(n, e.From, e.Message)
	}
	for _, effect := range r.step.Effects {
		switch e := effect.(type) {
		case protocols.Send:
			if e.To > protocols.MaxNodeID {
				r.queueClientNotes(n, e.To, e.Message)
			} else {
				r.inFlight[r.keyOf(n.id, e.To, e.Message)]++
			}
		case protocols.Persist:
			n.disk.Pending = append(n.disk.Pending, e)
			n.history.addWrites(e.Writes)
		case protocols.Reply:
			if request := r.lastRequest[e.Client]; e.Client != 0 && e.Refusal == "" && e.Request == request.Request {
				r.clientSteps = append(r.clientSteps, sim.Step{
					Time: r.step.Time, Choice: sim.Choice{Kind: sim.Arrive, Client: e.Client}, Done: true,
					Client: sim.ClientStep{
						Client: e.Client, Node: n.id, Returned: true, Command: request.Command, Outcome: sim.OK, Result: e.Result,
					},
				})
			}
		}
	}
}

// A clientServer has clients that exchange messages with it, and write no traces.
type clientServer interface {
	protocols.Node
	// NewClientObserver returns a function that infers the notes of such a client from each message in either direction.
	NewClientObserver() func(server, client protocols.NodeID, message protocols.Message) []protocols.Note
}

// queueClientNotes queues a step in which a client reports what it has observed by a message, such as a watch event.
func (r *Run) queueClientNotes(n *node, client protocols.NodeID, message protocols.Message) {
	if r.observeClients == nil {
		server, hasClients := protocols.As[clientServer](n.player.Node)
		if !hasClients {
			return
		}
		r.observeClients = server.NewClientObserver()
	}
	var clientNotes protocols.Effects
	for _, note := range r.observeClients(n.id, client, message) {
		clientNotes.Note(note)
	}
	if len(clientNotes) > 0 {
		r.clientSteps = append(r.clientSteps, sim.Step{Time: r.step.Time, Node: client, Effects: clientNotes, Done: true})
	}
}
