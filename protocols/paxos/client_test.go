package paxos

import (
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

func TestLateRequestDoesNotDisplaceTheNextOne(t *testing.T) {
	c := newCluster(t, nil)
	for _, request := range []uint64{2, 1} {
		c.Step(2, protocols.Requested{Client: 1, Request: request, Command: kv.Command{Op: kv.Put, Key: "k"}})
	}
	if writes := c.Nodes[2].Writes.Sent; len(writes) != 1 || writes[0].Request != 2 {
		t.Errorf("the client waits for request 2, but the node has %+v", writes)
	}
}

func TestReadBehindAnotherWaitsForNoTick(t *testing.T) {
	for _, id := range []protocols.NodeID{1, 2} {
		c := newCluster(t, nil)
		for _, client := range []protocols.ClientID{1, 2} {
			c.Step(id, protocols.Requested{Client: client, Request: 1, Command: kv.Command{Op: kv.Get, Key: "k"}})
		}
		c.Drain()
		if reads := c.Nodes[id].Reads.List; len(reads) > 0 {
			t.Errorf("node %d has not answered %+v", id, reads)
		}
	}
}
