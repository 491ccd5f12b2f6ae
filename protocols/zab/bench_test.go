package zab

import (
	"testing"

	"quorumlab/checker/clustertest"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/kv"
)

// ensemble is a cluster of three serving nodes whose links and disks take no time.
type ensemble = clustertest.Instant[*Node]

func newEnsemble(b testing.TB) *ensemble {
	b.Helper()
	e := &ensemble{}
	e.Boot(b, Protocol(), testConfig(nil))
	e.Drain()
	for id := protocols.NodeID(1); id <= 3; id++ {
		if !e.Nodes[id].isServing() {
			b.Fatal("no epoch was established")
		}
	}
	return e
}

// BenchmarkWrite measures one write sent to a follower of three nodes: every step from the request
// to the last delivery, including the test's driver.
func BenchmarkWrite(b *testing.B) {
	e := newEnsemble(b)
	var command protocols.Command = kv.Command{Op: kv.Put, Key: "x", Value: "1"}
	e.Benchmark(b, func(request uint64) {
		if request%10_000 == 0 { // the log is as long as in a long run
			steps := e.Steps
			*e = *newEnsemble(b)
			e.Steps = steps
		}
		e.Step(1, protocols.Requested{Client: 1, Request: request, Command: command})
	})
}

// BenchmarkRead measures one linearizable read sent to a follower.
func BenchmarkRead(b *testing.B) {
	e := newEnsemble(b)
	var command protocols.Command = kv.Command{Op: kv.Get, Key: "x"}
	e.Benchmark(b, func(request uint64) {
		e.Step(1, protocols.Requested{Client: 1, Request: request, Command: command})
	})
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
		e.Step(1, protocols.Requested{Client: 1, Request: uint64(i + 1), Command: command})
		e.Drain()
	}
	c := nodeState{Node: e.Nodes[3], Timers: []protocols.Timer{{Name: timerTick}}}
	c.Disk = protocols.Disk{Meta: Meta{AcceptedEpoch: 1, CurrentEpoch: 1, Incarnation: 1}, First: 1}
	for _, entry := range e.Nodes[3].History.Entries {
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
