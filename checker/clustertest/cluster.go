// Package clustertest drives a simulated cluster from a protocol's own tests, and checks the protocol's invariants. It is for
// what a script of package simtest cannot say: the test reads and changes the nodes' fields, and makes up their events.
package clustertest

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"time"

	"quorumlab/checker/invariant"
	"quorumlab/checker/verdict"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// TB is what *testing.T, *testing.B and *rapid.T have in common.
type TB interface {
	Helper()
	Cleanup(func())
	Fatalf(format string, args ...any)
}

// Cluster is a simulator whose nodes have the type N. Nothing happens unless the test causes it.
type Cluster[N protocols.Node] struct {
	*sim.Simulator
	T   TB
	IDs []protocols.NodeID
	// Replies and Notes hold all that the nodes have emitted.
	Replies []protocols.Reply
	Notes   map[protocols.NodeID][]protocols.Note
	// inFlight holds the encoding that each packet had when it was sent.
	inFlight map[uint64][]byte
}

// New returns a cluster whose nodes are all down. It fills in the names of the nodes, and the parameters that setup
// lacks. If setup has a Codec, each step must have the same result on a clone of the node, and no message may change in flight.
func New[N protocols.Node](t TB, setup sim.Setup, size int, seed uint64) *Cluster[N] {
	c := &Cluster[N]{T: t, Notes: map[protocols.NodeID][]protocols.Note{}, inFlight: map[uint64][]byte{}}
	for id := range protocols.NodeID(size) {
		c.IDs = append(c.IDs, id+1)
		setup.Names = append(setup.Names, fmt.Sprint("n", id+1))
	}
	setup.Parameters = Config(setup.Protocol, size, setup.Tick, setup.Parameters).Parameters
	world, err := sim.NewWorld(&setup)
	c.must(err)
	links := network.Conditions{Delay: network.UniformDelay(time.Millisecond, 8*time.Millisecond)}
	fsync := network.UniformDelay(time.Millisecond/2, 10*time.Millisecond)
	config := sim.Config{
		Seed:          seed,
		Conditions:    func(_, _ protocols.NodeID) network.Conditions { return links },
		DiskLatency:   func(protocols.NodeID) network.Distribution { return fsync },
		ClientDelay:   network.ConstantDelay(0),
		StreamTimeout: 15 * time.Second, DialTimeout: 5 * time.Millisecond,
	}
	if setup.Codec != nil {
		config.AuditFirst = math.MaxUint64
	}
	c.Simulator = sim.NewSimulator(world, config)
	c.AfterStep(c.record)
	c.checkAtEnd(setup.Protocol.Lab.Invariants)
	return c
}

// checkAtEnd fails the test when it ends, if any step has violated one of the invariants.
func (c *Cluster[N]) checkAtEnd(invariants []protocols.Invariant) {
	set, err := invariant.NewSet(invariants...)
	c.must(err)
	c.Watch(set)
	c.T.Cleanup(func() {
		for _, v := range set.Verdicts() {
			if v.Status != verdict.Holds {
				c.T.Fatalf("%s is %s: %v", v.Property, v.Status, v.Detail)
			}
		}
	})
}

func (c *Cluster[N]) must(err error) {
	if err != nil {
		c.T.Fatalf("%v", err)
	}
}

// AfterStep calls observe after every step. It must not cause a step itself.
func (c *Cluster[N]) AfterStep(observe func(*sim.Step)) {
	c.Watch(sim.ObserverFunc(func(_ *sim.World, step *sim.Step) { observe(step) }))
}

func (c *Cluster[N]) record(step *sim.Step) {
	for _, effect := range step.Effects {
		switch e := effect.(type) {
		case protocols.Reply:
			c.Replies = append(c.Replies, e)
		case protocols.Note:
			c.Notes[step.Node] = append(c.Notes[step.Node], e)
		}
	}
	codec := c.World.Setup().Codec
	if codec == nil {
		return
	}
	if e, ok := step.Event.(protocols.Received); ok && step.Choice.Kind == sim.Deliver && !bytes.Equal(c.inFlight[step.Choice.ID], codec.Canonical(e.Message)) {
		c.T.Fatalf("node %d has changed %#v after sending it", e.From, e.Message)
	}
	for _, sent := range step.Sent {
		link := c.World.Network.Link(sent.From, sent.To)
		if at, ok := link.Index(sent.ID); ok && !sent.Marker {
			c.inFlight[sent.ID] = codec.Canonical(link.Queue[at].Message)
		}
	}
}

// Machine returns the disk and the timers of a node.
func (c *Cluster[N]) Machine(id protocols.NodeID) *sim.Machine { return &c.World.Nodes[id-1] }

// Node returns a node, or nil if it is down.
func (c *Cluster[N]) Node(id protocols.NodeID) N {
	node, _ := protocols.As[N](c.Machine(id).Node)
	return node
}

// InFlight returns the packets from one node to another, oldest first.
func (c *Cluster[N]) InFlight(from, to protocols.NodeID) []network.Packet {
	return c.World.Network.Link(from, to).Queue
}

// Do makes an event happen now, and reports whether that was possible.
func (c *Cluster[N]) Do(choice sim.Choice) bool {
	done, err := c.Choose(choice)
	c.must(err)
	return done
}

// Inject starts or ends a fault.
func (c *Cluster[N]) Inject(f sim.Fault) { c.must(c.InjectFault(f)) }

// Step gives a node any event, unless it is down.
func (c *Cluster[N]) Step(id protocols.NodeID, event protocols.Event) {
	if c.Machine(id).Up {
		c.must(c.Handle(id, event))
	}
}

// Boot starts those of the nodes that are down.
func (c *Cluster[N]) Boot(ids ...protocols.NodeID) {
	for _, id := range ids {
		c.Inject(sim.Fault{Kind: sim.RestartNode, Node: id})
	}
}

// Crash stops a node, and loses its messages in flight. Up to keep of its unsynced writes survive.
func (c *Cluster[N]) Crash(id protocols.NodeID, keep int) {
	c.Inject(sim.Fault{Kind: sim.BreakStream, Pairs: network.Isolate(len(c.World.Nodes), id)})
	c.Do(sim.Choice{Kind: sim.Crash, Node: id, Keep: uint32(min(keep, c.Machine(id).Disk.Unsynced()))})
}

// ReplaceDisk gives a node that is down a disk with a new serial number and the given content.
func (c *Cluster[N]) ReplaceDisk(id protocols.NodeID, disk protocols.Disk) {
	c.Inject(sim.Fault{Kind: sim.LoseDisk, Node: id, Disk: disk})
}

// Break breaks the stream between two nodes, and loses its messages.
func (c *Cluster[N]) Break(a, b protocols.NodeID) {
	c.Do(sim.Choice{Kind: sim.Break, Node: a, Peer: b})
}

// Sync completes a node's fsync, and reports whether it had one in progress.
func (c *Cluster[N]) Sync(id protocols.NodeID) bool {
	return c.Do(sim.Choice{Kind: sim.Sync, Node: id})
}

// Deliver delivers the oldest packet from one node to another, and reports whether that was possible.
func (c *Cluster[N]) Deliver(from, to protocols.NodeID) bool {
	return from != to && len(c.InFlight(from, to)) > 0 &&
		c.Do(sim.Choice{Kind: sim.Deliver, Node: from, Peer: to, ID: c.InFlight(from, to)[0].ID})
}

// Timer returns a node's timer, or the zero value if that is not set.
func (c *Cluster[N]) Timer(id protocols.NodeID, timer protocols.Timer) sim.PendingTimer {
	for _, pending := range c.Machine(id).Timers {
		if pending.Timer == timer {
			return pending
		}
	}
	return sim.PendingTimer{}
}

// Fire fires a node's timer if it is set.
func (c *Cluster[N]) Fire(id protocols.NodeID, timer protocols.Timer) {
	c.Do(sim.Choice{Kind: sim.Fire, Node: id, ID: c.Timer(id, timer).ID})
}

// Settle completes fsyncs and delivers packets until none is left, but fires no timer. The frozen nodes do nothing.
func (c *Cluster[N]) Settle(frozen ...protocols.NodeID) {
	const roundsMax = 10_000
	for range roundsMax {
		before := c.Steps
		for _, id := range c.IDs {
			if slices.Contains(frozen, id) {
				continue
			}
			c.Sync(id)
			for _, from := range c.IDs {
				c.Deliver(from, id)
			}
		}
		if c.Steps == before {
			return
		}
	}
	c.T.Fatalf("the cluster does not come to rest")
}
