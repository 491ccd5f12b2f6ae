package bootstrap

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	"quorumlab/protocols"
)

// recorder is a wrapped node that records its events, and emits the effects that it gets as commands.
type recorder struct {
	serial uint64
	events []string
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

// direction names the events that travel from one node to another.
type direction struct{ from, to protocols.NodeID }

// testCluster runs bootstrap nodes on stream links and disks that the test steps by hand. It checks the
// package's invariants after every step.
type testCluster struct {
	t   testing.TB
	ids []protocols.NodeID
	// files holds the nodes and members in a node's configuration. Without an entry, all nodes are members.
	files map[protocols.NodeID]protocols.Config
	// nodes holds the nodes that are up.
	nodes    map[protocols.NodeID]*Node
	disks    map[protocols.NodeID]*protocols.Disk
	unsynced map[protocols.NodeID][]protocols.Persist
	timers   map[protocols.NodeID]map[protocols.Timer]time.Duration
	// inFlight holds the messages and the Disconnected events of each direction, in order.
	inFlight map[direction][]protocols.Event
	notes    map[protocols.NodeID][]protocols.NoteKind
	watchers []protocols.Watcher
	now      time.Duration
	// keptIncarnations, if not 0, is the nodes' KeptIncarnations.
	keptIncarnations int
	hasFixedNodes    bool
}

// newTestCluster returns a cluster of the given size with empty disks. All its nodes are down.
func newTestCluster(t testing.TB, size protocols.NodeID) *testCluster {
	c := &testCluster{
		t: t, nodes: map[protocols.NodeID]*Node{}, disks: map[protocols.NodeID]*protocols.Disk{},
		unsynced: map[protocols.NodeID][]protocols.Persist{}, timers: map[protocols.NodeID]map[protocols.Timer]time.Duration{},
		inFlight: map[direction][]protocols.Event{}, notes: map[protocols.NodeID][]protocols.NoteKind{},
	}
	for id := protocols.NodeID(1); id <= size; id++ {
		c.ids, c.disks[id] = append(c.ids, id), &protocols.Disk{}
	}
	for _, invariant := range invariants(false) {
		c.watchers = append(c.watchers, invariant.NewWatcher())
	}
	return c
}

// newRunningCluster returns a cluster of the given size that has been bootstrapped.
func newRunningCluster(t testing.TB, size protocols.NodeID) *testCluster {
	c := newTestCluster(t, size)
	c.boot(c.ids...)
	c.settle()
	return c
}

// step passes an event to a node and carries out its effects.
func (c *testCluster) step(id protocols.NodeID, event protocols.Event) {
	var effects protocols.Effects
	c.nodes[id].Step(c.now, event, &effects)
	for _, effect := range effects {
		switch e := effect.(type) {
		case protocols.Send:
			back := direction{e.To, id}
			switch {
			case slices.Contains(c.inFlight[back], protocols.Event(protocols.Disconnected{Peer: e.To})):
			case c.nodes[e.To] == nil:
				c.inFlight[back] = append(c.inFlight[back], protocols.Disconnected{Peer: e.To})
			default:
				c.inFlight[direction{id, e.To}] = append(c.inFlight[direction{id, e.To}], protocols.Received{From: id, Message: e.Message})
			}
		case protocols.Persist:
			c.unsynced[id] = append(c.unsynced[id], e)
		case protocols.SetTimer:
			c.timers[id][e.Timer] = e.Min
		case protocols.CancelTimer:
			delete(c.timers[id], e.Timer)
		case protocols.Note:
			c.notes[id] = append(c.notes[id], e.Kind)
			for _, watcher := range c.watchers {
				if _, violation := watcher.Observe(protocols.NoteEvent{Note: e, Node: id, Name: fmt.Sprint(id)}); !violation.IsZero() {
					c.t.Fatal(violation)
				}
			}
		}
	}
}

// boot starts the given nodes from their disks.
func (c *testCluster) boot(ids ...protocols.NodeID) {
	for _, id := range ids {
		file, ok := c.files[id]
		if file.Self = id; !ok {
			file.Nodes = c.ids
		}
		c.nodes[id], c.timers[id] = New(file, &recorder{}), map[protocols.Timer]time.Duration{}
		c.nodes[id].KeptIncarnations = cmp.Or(c.keptIncarnations, defaultKeptIncarnations)
		c.nodes[id].HasFixedNodes = c.hasFixedNodes
		c.step(id, protocols.Recovered{Disk: c.copyDisk(id)})
	}
}

// crash stops the given nodes. They lose their unsynced writes and all messages in flight.
func (c *testCluster) crash(ids ...protocols.NodeID) {
	for _, id := range ids {
		delete(c.nodes, id)
		c.unsynced[id] = nil
		for _, peer := range c.ids {
			c.disconnect(id, peer)
		}
	}
}

// disconnect breaks the connection between two nodes, and drops the messages in flight.
func (c *testCluster) disconnect(a, b protocols.NodeID) {
	for _, d := range []direction{{a, b}, {b, a}} {
		if c.inFlight[d] = nil; a != b && c.nodes[d.to] != nil {
			c.inFlight[d] = []protocols.Event{protocols.Disconnected{Peer: d.from}}
		}
	}
}

// copyDisk returns a copy of the durable content of a node's disk.
func (c *testCluster) copyDisk(id protocols.NodeID) protocols.Disk {
	disk := *c.disks[id]
	disk.Log = slices.Clone(disk.Log)
	return disk
}

// replaceDisk gives a node that is down a disk with the given content, and new entropy.
func (c *testCluster) replaceDisk(id protocols.NodeID, disk protocols.Disk) {
	disk.Serial, disk.Log = c.disks[id].Serial+1, slices.Clone(disk.Log)
	c.disks[id] = &disk
}

// sync completes a node's oldest unsynced Persist, and reports whether there was one.
func (c *testCluster) sync(id protocols.NodeID) bool {
	if len(c.unsynced[id]) == 0 {
		return false
	}
	persist := c.unsynced[id][0]
	c.unsynced[id] = c.unsynced[id][1:]
	for _, write := range persist.Writes {
		c.disks[id].Apply(write)
	}
	c.step(id, protocols.Persisted{Mark: persist.Mark})
	return true
}

// deliver delivers the oldest event in flight between two nodes, and reports whether there was one.
// A promise that has left its sender must reach the wrapped node, or the stream would have a gap.
func (c *testCluster) deliver(from, to protocols.NodeID) bool {
	queue := c.inFlight[direction{from, to}]
	if len(queue) == 0 {
		return false
	}
	c.inFlight[direction{from, to}] = queue[1:]
	seen := len(c.inner(to).events)
	c.step(to, queue[0])
	received, _ := queue[0].(protocols.Received)
	if received.Message == "promise" && c.nodes[to].Phase == Running && len(c.inner(to).events) == seen {
		c.t.Errorf("node %d has dropped a message of node %d", to, from)
	}
	return true
}

// fire fires one of a node's timers if it is set.
func (c *testCluster) fire(id protocols.NodeID, timer protocols.Timer) {
	if _, set := c.timers[id][timer]; set && c.nodes[id] != nil {
		delete(c.timers[id], timer)
		c.step(id, protocols.TimerFired{Timer: timer})
	}
}

// settle completes fsyncs and delivers events until none are left. The frozen nodes do nothing.
func (c *testCluster) settle(frozen ...protocols.NodeID) {
	for busy := true; busy; {
		busy = false
		for _, id := range c.ids {
			if slices.Contains(frozen, id) {
				continue
			}
			busy = c.sync(id) || busy
			for _, from := range c.ids {
				busy = c.deliver(from, id) || busy
			}
		}
	}
}

// emit makes the wrapped node of a running node emit the given effects.
func (c *testCluster) emit(id protocols.NodeID, effects ...protocols.Effect) {
	c.step(id, protocols.Requested{Command: protocols.Effects(effects)})
}

// promise makes a wrapped node write a record, and send a message to a peer once that is durable.
func (c *testCluster) promise(from, to protocols.NodeID) {
	c.emit(from, protocols.Persist{Mark: 1, Writes: []protocols.Write{protocols.Append{Record: "promise"}}})
	for c.sync(from) {
	}
	c.emit(from, protocols.Send{To: to, Message: "promise"})
}

// inner returns the wrapped node of a node that is up.
func (c *testCluster) inner(id protocols.NodeID) *recorder { return c.nodes[id].Inner.(*recorder) }

// expect checks the phase of a node, and whether its wrapped node was started on an initial disk.
func (c *testCluster) expect(id protocols.NodeID, phase Phase, isInitial bool) {
	c.t.Helper()
	if n := c.nodes[id]; n.Phase != phase || phase != Starting && (c.inner(id).serial == 0) != isInitial {
		c.t.Fatalf("node %d is %s with serial %d, want %s and initial=%v", id, n.Phase, c.inner(id).serial, phase, isInitial)
	}
}
