package protocols_test

import (
	"fmt"
	"time"

	"quorumlab/protocols"
)

// Counter is a complete one-node protocol. It counts requests, and answers each one only after
// the new count is durable.
type Counter struct {
	Count   uint64
	Waiting []protocols.Reply
}

// Saved is the record in which a Counter stores its count.
type Saved struct{ Count uint64 }

func (c *Counter) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Recovered:
		saved, _ := e.Disk.Meta.(Saved)
		c.Count = saved.Count
	case protocols.Requested:
		c.Count++
		c.Waiting = append(c.Waiting, protocols.Reply{Client: e.Client, Request: e.Request, Result: c.Count})
		out.Persist(c.Count, protocols.SetMeta{Meta: Saved{c.Count}})
	case protocols.Persisted:
		for len(c.Waiting) > 0 && c.Waiting[0].Result.(uint64) <= e.Mark {
			*out, c.Waiting = append(*out, c.Waiting[0]), c.Waiting[1:]
		}
	}
}

func Example() {
	counter := protocols.Protocol{
		Name:  "counter",
		Links: protocols.Datagram,
		Types: protocols.Types{"counter.Counter": (*Counter)(nil), "counter.Saved": Saved{}},
		New:   func(protocols.Config) (protocols.Node, error) { return &Counter{}, nil },
	}

	// This loop stands in for a driver.
	node, _ := counter.New(protocols.Config{Self: 1, Nodes: []protocols.NodeID{1}})
	for _, event := range []protocols.Event{
		protocols.Recovered{Disk: protocols.Disk{Meta: Saved{Count: 41}}},
		protocols.Requested{Client: 7, Request: 1},
		protocols.Persisted{Mark: 42},
	} {
		var effects protocols.Effects
		node.Step(0, event, &effects)
		fmt.Printf("%T: %+v\n", event, effects)
	}
	// Output:
	// protocols.Recovered: []
	// protocols.Requested: [{Mark:42 Writes:[{Meta:{Count:42}}]}]
	// protocols.Persisted: [{Client:7 Request:1 Result:42 Refusal:}]
}
