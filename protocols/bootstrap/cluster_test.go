package bootstrap

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	"quorumlab/checker/clustertest"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// recorder is a wrapped node that records its events, and emits the effects that it gets as commands.
type recorder struct {
	serial uint64
	events []string
	// checked is the number of events before the current step.
	checked int
}

// Step implements protocols.Node.
func (r *recorder) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Recovered:
		r.serial = e.Disk.Serial
	case protocols.Requested:
		*out = append(*out, e.Command.(protocols.Effects)...)
	case protocols.Received:
		r.events = append(r.events, fmt.Sprintf("%v from %d", e.Message, e.From))
	case protocols.Persisted:
		r.events = append(r.events, fmt.Sprint("persisted ", e.Mark))
	case protocols.Disconnected:
		r.events = append(r.events, fmt.Sprint("disconnected ", e.Peer))
	}
}

// testCluster runs bootstrap nodes around recorders. It checks the package's invariants after every step.
type testCluster struct {
	*clustertest.Cluster[*Node]
	// files holds the nodes and members in a node's configuration. Without an entry, all nodes are members.
	files    map[protocols.NodeID]protocols.Config
	watchers []protocols.Watcher
	// keptIncarnations, if not 0, is the nodes' KeptIncarnations.
	keptIncarnations int
	hasFixedNodes    bool
	mayHaveGrown     bool
}

// outsider is the highest ID. The nodes that are not among a cluster's IDs are always down.
const outsider = 5

// newTestCluster returns a cluster of the given size with empty disks. All its nodes are down.
func newTestCluster(t testing.TB, size protocols.NodeID) *testCluster {
	c := &testCluster{}
	protocol := protocols.Protocol{Links: protocols.Stream, New: c.newNode}
	c.Cluster = clustertest.New[*Node](t, sim.Setup{Protocol: protocol}, outsider, 1)
	c.IDs = c.IDs[:size]
	for _, invariant := range invariants(false) {
		c.watchers = append(c.watchers, invariant.NewWatcher())
	}
	c.AfterStep(c.checkStep)
	return c
}

func (c *testCluster) newNode(config protocols.Config) (protocols.Node, error) {
	file, ok := c.files[config.Self]
	if file.Self = config.Self; !ok && c.Cluster != nil { // The simulator tries the constructor before it exists itself.
		file.Nodes = c.IDs
	}
	n := New(file, &recorder{})
	n.KeptIncarnations = cmp.Or(c.keptIncarnations, defaultKeptIncarnations)
	n.HasFixedNodes, n.MayHaveGrown = c.hasFixedNodes, c.mayHaveGrown
	return n, nil
}

// checkStep checks the invariants, and that a promise which has left its sender reaches the wrapped node. The stream would
// otherwise have a gap.
func (c *testCluster) checkStep(step *sim.Step) {
	for _, effect := range step.Effects {
		note, isNote := effect.(protocols.Note)
		if !isNote {
			continue
		}
		for _, watcher := range c.watchers {
			if _, violation := watcher.Observe(protocols.NoteEvent{Note: note, Node: step.Node, Name: fmt.Sprint(step.Node)}); !violation.IsZero() {
				c.T.Fatalf("%v", violation)
			}
		}
	}
	if step.Node == 0 {
		return
	}
	inner := c.inner(step.Node)
	received, _ := step.Event.(protocols.Received)
	if received.Message == "promise" && c.Node(step.Node).Phase == Running && len(inner.events) == inner.checked {
		c.T.Fatalf("node %d has dropped a message of node %d", step.Node, received.From)
	}
	inner.checked = len(inner.events)
}

// newRunningCluster returns a cluster of the given size that has been bootstrapped.
func newRunningCluster(t testing.TB, size protocols.NodeID) *testCluster {
	c := newTestCluster(t, size)
	c.Boot(c.IDs...)
	c.Settle()
	return c
}

// crash stops the given nodes. They lose their unsynced writes and all messages in flight.
func (c *testCluster) crash(ids ...protocols.NodeID) {
	for _, id := range ids {
		c.Crash(id, 0)
	}
}

// disk returns the durable content of a node's disk.
func (c *testCluster) disk(id protocols.NodeID) *protocols.Disk { return &c.Machine(id).Disk.Durable }

func (c *testCluster) copyDisk(id protocols.NodeID) protocols.Disk { return c.Machine(id).Disk.Copy() }

func (c *testCluster) hasNoted(id protocols.NodeID, kind protocols.NoteKind) bool {
	return slices.ContainsFunc(c.Notes[id], func(note protocols.Note) bool { return note.Kind == kind })
}

// emit makes the wrapped node of a running node emit the given effects.
func (c *testCluster) emit(id protocols.NodeID, effects ...protocols.Effect) {
	c.Step(id, protocols.Requested{Command: protocols.Effects(effects)})
}

// promise makes a wrapped node write a record, and send a message to a peer once that is durable.
func (c *testCluster) promise(from, to protocols.NodeID) {
	c.emit(from, protocols.Persist{Mark: 1, Writes: []protocols.Write{protocols.Append{Record: "promise"}}})
	for c.Sync(from) {
	}
	c.emit(from, protocols.Send{To: to, Message: "promise"})
}

// inner returns the wrapped node of a node that is up.
func (c *testCluster) inner(id protocols.NodeID) *recorder { return c.Node(id).Inner.(*recorder) }

// expect checks the phase of a node, and whether its wrapped node was started on an initial disk.
func (c *testCluster) expect(id protocols.NodeID, phase Phase, isInitial bool) {
	c.T.Helper()
	if n := c.Node(id); n.Phase != phase || phase != Starting && (c.inner(id).serial == 0) != isInitial {
		c.T.Fatalf("node %d is %s with serial %d, want %s and initial=%v", id, n.Phase, c.inner(id).serial, phase, isInitial)
	}
}
