package main

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// Solo has only what a protocol must have. Its first node serves everybody, from a log on its disk.
var Solo = protocols.Protocol{
	Name: "solo", Links: protocols.Datagram, Types: protocols.Types{"solo.Node": (*Node)(nil)},
	New: func(c protocols.Config) (protocols.Node, error) {
		return &Node{Serves: c.Self == c.Nodes[0], Sessions: *kv.NewSessions(c.Machine)}, nil
	},
	Lab: protocols.Lab{CanProgress: func(_ map[string]string, members, healthy []protocols.NodeID) bool { return healthy[0] == members[0] }},
}

// Node executes a request when it is on the disk.
type Node struct {
	Serves   bool
	Sessions kv.Sessions
	Waiting  []protocols.Requested
	Done     uint64 // the mark of the last request executed
}

// Step implements protocols.Node.
func (n *Node) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Recovered:
		for _, record := range e.Disk.Log {
			r := record.(protocols.Requested)
			n.Sessions.Apply(r.Client, r.Request, r.Command)
		}
	case protocols.Requested:
		if !n.Serves {
			out.Refuse(e.Client, e.Request, protocols.NotLeader)
			return
		}
		n.Waiting = append(n.Waiting, e)
		out.Persist(n.Done+uint64(len(n.Waiting)), protocols.Append{Record: e})
	case protocols.Persisted:
		for ; n.Done < e.Mark; n.Done++ {
			r := n.Waiting[0]
			n.Waiting = n.Waiting[1:]
			if result, _ := n.Sessions.Apply(r.Client, r.Request, r.Command); result != nil {
				out.Reply(r.Client, r.Request, result)
			}
		}
	}
}
