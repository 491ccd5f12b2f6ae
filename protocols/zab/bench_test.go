package zab

import (
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/kv"
)

// ensemble is a cluster of three serving nodes whose links and disks take no time.
type ensemble struct {
	nodes [4]*Node
	queue []queuedEvent
	out   protocols.Effects
	steps int
}

// queuedEvent is an event that waits to be passed to the node to.
type queuedEvent struct {
	to    protocols.NodeID
	event protocols.Event
}

func newEnsemble(b testing.TB) *ensemble {
	b.Helper()
	e := &ensemble{}
	config := testConfig(nil)
	for id := protocols.NodeID(1); id <= 3; id++ {
		config.Self, config.Machine = id, kv.NewKV()
		node, err := Protocol().New(config)
		if err != nil {
			b.Fatal(err)
		}
		e.nodes[id] = node.(*Node)
	}
	for id := protocols.NodeID(1); id <= 3; id++ {
		e.step(id, protocols.Recovered{})
	}
	e.drain()
	for id := protocols.NodeID(1); id <= 3; id++ {
		if !e.nodes[id].isServing() {
			b.Fatal("no epoch was established")
		}
	}
	return e
}

func (e *ensemble) step(id protocols.NodeID, event protocols.Event) {
	e.steps++
	e.out = e.out[:0]
	e.nodes[id].Step(0, event, &e.out)
	for _, effect := range e.out {
		switch x := effect.(type) {
		case protocols.Send:
			e.queue = append(e.queue, queuedEvent{x.To, protocols.Received{From: id, Message: x.Message}})
		case protocols.Persist:
			e.queue = append(e.queue, queuedEvent{id, protocols.Persisted{Mark: x.Mark}})
		}
	}
}

func (e *ensemble) drain() {
	for at := 0; at < len(e.queue); at++ {
		e.step(e.queue[at].to, e.queue[at].event)
	}
	e.queue = e.queue[:0]
}

// BenchmarkWrite measures one write sent to a follower of three nodes: every step from the request
// to the last delivery, including the test's driver.
func BenchmarkWrite(b *testing.B) {
	e := newEnsemble(b)
	var command protocols.Command = kv.Command{Op: kv.Put, Key: "x", Value: "1"}
	b.ReportAllocs()
	e.steps = 0
	for i := 0; b.Loop(); i++ {
		if i%10_000 == 9_999 { // the log is as long as in a long run
			steps := e.steps
			e = newEnsemble(b)
			e.steps = steps
		}
		e.step(1, protocols.Requested{Client: 1, Request: uint64(i + 1), Command: command})
		e.drain()
	}
	perStep(b, e)
}

// BenchmarkRead measures one linearizable read sent to a follower.
func BenchmarkRead(b *testing.B) {
	e := newEnsemble(b)
	var command protocols.Command = kv.Command{Op: kv.Get, Key: "x"}
	b.ReportAllocs()
	e.steps = 0
	for i := 0; b.Loop(); i++ {
		e.step(1, protocols.Requested{Client: 1, Request: uint64(i + 1), Command: command})
		e.drain()
	}
	perStep(b, e)
}

func perStep(b *testing.B, e *ensemble) {
	b.Helper()
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(e.steps), "ns/step")
	b.ReportMetric(float64(e.steps)/float64(b.N), "steps/op")
}

// nodeState holds the data that the model checker copies and encodes for each step of a node.
type nodeState struct {
	Node   protocols.Node
	Disk   protocols.Disk
	Timers []protocols.Timer
}

// newNodeState returns a codec, and the state of a leader after a few writes.
func newNodeState(b *testing.B) (*codec.Codec, nodeState) {
	b.Helper()
	codec, err := codec.NewCodec(Protocol().Types, codec.ByGoName(nodeState{}))
	if err != nil {
		b.Fatal(err)
	}
	e := newEnsemble(b)
	for i := range 3 {
		command := kv.Command{Op: kv.Put, Key: "x", Value: "1"}
		e.step(1, protocols.Requested{Client: 1, Request: uint64(i + 1), Command: command})
		e.drain()
	}
	c := nodeState{Node: e.nodes[3], Timers: []protocols.Timer{{Name: timerTick}}}
	c.Disk = protocols.Disk{Meta: Meta{AcceptedEpoch: 1, CurrentEpoch: 1, Incarnation: 1}, First: 1}
	for _, entry := range e.nodes[3].History.Entries {
		c.Disk.Log = append(c.Disk.Log, entry.Transaction)
	}
	return codec, c
}

// BenchmarkClone measures copying a node's state.
func BenchmarkClone(b *testing.B) {
	codec, c := newNodeState(b)
	b.ReportAllocs()
	for b.Loop() {
		codec.Clone(c)
	}
}

// BenchmarkCanonical measures encoding a node's state.
func BenchmarkCanonical(b *testing.B) {
	codec, c := newNodeState(b)
	b.ReportAllocs()
	for b.Loop() {
		b.SetBytes(int64(len(codec.Canonical(c))))
	}
}
