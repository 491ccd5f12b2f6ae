package simplepaxos

import (
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// Protocol returns the description of the protocol that the simulator and the model checker run.
func Protocol() protocols.Protocol {
	return protocols.Protocol{
		Name:  "simplepaxos",
		Links: protocols.Datagram,
		Types: protocols.Types{
			"simplepaxos.Node":     (*Node)(nil),
			"simplepaxos.Meta":     Meta{},
			"simplepaxos.Request":  Request{},
			"simplepaxos.Acceptor": Acceptor{},
			"simplepaxos.Prepare":  Prepare{},
			"simplepaxos.Promise":  Promise{},
			"simplepaxos.Accept":   Accept{},
			"simplepaxos.Accepted": Accepted{},
			"simplepaxos.Reject":   Reject{},
			"simplepaxos.Chosen":   Chosen{},
			"simplepaxos.Status":   Status{},
		},
		New: func(c protocols.Config) (protocols.Node, error) {
			read := c.ReadParameters(nil)
			return read.Result(&Node{
				Self: c.Self, Nodes: c.Nodes, Tick: c.Tick,
				Acceptors: map[int]Acceptor{}, Learned: map[int][]Request{}, Sessions: kv.SessionsFromConfig(read),
			})
		},
		Lab: protocols.Lab{
			SummaryFields: []string{"round=Round", "waiting=Waiting", "applied=Applied"},
			Milestones:    protocols.Milestones(protocols.Delivered),
			OtherNotes:    []protocols.NoteKind{protocols.Halted},
			Guarantees: func(protocols.Config) protocols.Guarantees {
				return protocols.Guarantees{Extra: []string{"convergence"}}
			},
		},
	}
}
