package paxos

import (
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

func TestLateRequestDoesNotDisplaceTheNextOne(t *testing.T) {
	c := newCluster(t, nil)
	for _, request := range []uint64{2, 1} {
		c.step(2, protocols.Requested{Client: 1, Request: request, Command: kv.Command{Op: kv.Put, Key: "k"}})
	}
	if writes := c.nodes[2].Writes; len(writes) != 1 || writes[0].Request != 2 {
		t.Errorf("the client waits for request 2, but the node has %+v", writes)
	}
}
