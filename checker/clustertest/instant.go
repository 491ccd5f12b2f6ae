package clustertest

import (
	"maps"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// Config returns the configuration of the first of size nodes of a key-value store. Parameters that set lacks have their defaults.
func Config(protocol protocols.Protocol, size int, tick time.Duration, set map[string]string) protocols.Config {
	config := protocols.Config{Self: 1, Tick: tick, Machine: kv.NewKV(), Parameters: protocol.DefaultConfig().Parameters}
	for id := range protocols.NodeID(size) {
		config.Nodes = append(config.Nodes, id+1)
	}
	maps.Copy(config.Parameters, set)
	return config
}

// Envelope is an event on its way to a node.
type Envelope struct {
	To    protocols.NodeID
	Event protocols.Event
}

// Instant is a cluster whose links and disks take no time. Unlike Cluster it checks nothing and keeps no timers, so
// a benchmark measures only the nodes.
type Instant[N protocols.Node] struct {
	// Nodes is indexed by ID.
	Nodes []N
	// Queue holds the messages and the ends of fsyncs, oldest first.
	Queue []Envelope
	// Out holds the effects of the last step.
	Out   protocols.Effects
	Steps int
	Now   time.Duration
	// Unreachable is a node to which all messages are lost, or 0.
	Unreachable protocols.NodeID
}

// Boot starts the nodes of config on empty disks. Each gets one of machines, or a key-value store if there are none.
func (c *Instant[N]) Boot(t TB, protocol protocols.Protocol, config protocols.Config, machines ...protocols.StateMachine) {
	t.Helper()
	c.Nodes = make([]N, 1+len(config.Nodes))
	for i, id := range config.Nodes {
		config.Self, config.Machine = id, kv.NewKV()
		if machines != nil {
			config.Machine = machines[i]
		}
		node, err := protocol.New(config)
		if err != nil {
			t.Fatalf("%v", err)
		}
		c.Nodes[id] = node.(N)
		c.Step(id, protocols.Recovered{})
	}
}

// Step gives a node an event, and queues what follows from it.
func (c *Instant[N]) Step(id protocols.NodeID, event protocols.Event) {
	c.Steps++
	c.Out = c.Out[:0]
	c.Nodes[id].Step(c.Now, event, &c.Out)
	for _, effect := range c.Out {
		switch e := effect.(type) {
		case protocols.Send:
			if e.To != c.Unreachable {
				c.Queue = append(c.Queue, Envelope{e.To, protocols.Received{From: id, Message: e.Message}})
			}
		case protocols.Persist:
			c.Queue = append(c.Queue, Envelope{id, protocols.Persisted{Mark: e.Mark}})
		}
	}
}

// Drain steps the nodes until the queue is empty.
func (c *Instant[N]) Drain() {
	for at := 0; at < len(c.Queue); at++ {
		c.Step(c.Queue[at].To, c.Queue[at].Event)
	}
	c.Queue = c.Queue[:0]
}

// Benchmark measures submit, which gets request numbers from 1, and all the steps that follow from it.
func (c *Instant[N]) Benchmark(b *testing.B, submit func(request uint64)) {
	b.ReportAllocs()
	c.Steps = 0
	for request := uint64(1); b.Loop(); request++ {
		submit(request)
		c.Drain()
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(c.Steps), "ns/step")
	b.ReportMetric(float64(c.Steps)/float64(b.N), "steps/op")
}
