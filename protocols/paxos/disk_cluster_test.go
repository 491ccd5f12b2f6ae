package paxos

import (
	"math/rand/v2"
	"testing"

	"quorumlab/checker/clustertest"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/sim"
)

// diskCluster is a cluster whose disks and messages the test handles. Nodes are given by their positions, from 0.
type diskCluster struct {
	t      *testing.T
	seed   uint64
	random *rand.Rand
	config protocols.Config
	nodes  []*Node // nil: down
	disks  []sim.Disk
	flying []clustertest.Envelope
	out    protocols.Effects
	// check is called with each effect of a node.
	check func(*Node, protocols.Effect)
}

func (c *diskCluster) configure(size int, set map[string]string) {
	c.config = clustertest.Config(Protocol(), size, 100, set)
	c.nodes, c.disks = make([]*Node, size), make([]sim.Disk, size)
}

func (c *diskCluster) newNode(p int) *Node {
	c.config.Self, c.config.Machine = c.config.Nodes[p], kv.NewKV()
	node, err := Protocol().New(c.config)
	if err != nil {
		c.t.Fatal(err)
	}
	return node.(*Node)
}

func (c *diskCluster) boot(p int) {
	c.nodes[p], c.disks[p].Pending = c.newNode(p), nil
	c.step(p, protocols.Recovered{Disk: c.disks[p].Image()})
}

func (c *diskCluster) step(p int, event protocols.Event) {
	n := c.nodes[p]
	if n == nil {
		return
	}
	c.out = c.out[:0]
	n.Step(0, event, &c.out)
	for _, effect := range c.out {
		c.check(n, effect)
		switch x := effect.(type) {
		case protocols.Send:
			if claim, ok := x.Message.(protocols.DurableClaim); ok {
				if missing := claim.CheckDurable(c.disks[p].Durable); !missing.IsZero() {
					c.t.Fatalf("seed %d: node %d says %T: %s", c.seed, n.Self, x.Message, missing)
				}
			}
			c.flying = append(c.flying, clustertest.Envelope{To: x.To, Event: protocols.Received{From: n.Self, Message: x.Message}})
		case protocols.Persist:
			c.disks[p].Pending = append(c.disks[p].Pending, x)
		}
	}
}
