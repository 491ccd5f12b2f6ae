package paxos

import (
	"fmt"
	"reflect"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// TestDivergedLog checks that a node whose log has the same ballots and slots but other values
// adopts the leader's log, whether its own is longer, equal or shorter.
func TestDivergedLog(t *testing.T) {
	for _, c := range []struct{ here, there int }{{2, 5}, {3, 3}, {5, 2}, {1, 20}} {
		t.Run(fmt.Sprintf("%d to %d", c.here, c.there), func(t *testing.T) {
			sets := map[string]string{"snapshot": "3", "retain": "9"}
			here, there := newClusterAt(t, 7, sets), newClusterAt(t, 8, sets)
			write := func(c *cluster, to int, value string) {
				for request := 1; request <= to; request++ {
					c.Step(1, protocols.Requested{Client: 1, Request: uint64(request), Command: kv.Command{Op: kv.Put, Key: fmt.Sprint(request), Value: value}})
					c.Drain()
				}
				c.tick(1) // the last slot is announced as chosen
				c.Drain()
			}
			write(here, c.here, "here")
			write(there, c.there, "there")
			here.Nodes[3] = there.Nodes[3]
			wait := func() {
				for range 3 {
					here.tick(1)
					here.tick(3)
					here.Drain()
				}
			}
			wait()
			write(here, c.here+20, "here")
			wait() // A large reply is repeated only after a heartbeat.
			one, three := here.Nodes[1], here.Nodes[3]
			if three.DivergedFrom != 0 || three.Chosen != one.Chosen || three.Lineage != one.Lineage || !reflect.DeepEqual(three.Sessions.Snapshot(), one.Sessions.Snapshot()) {
				t.Errorf("node 3 is apart from node %d, with %d slots chosen of %d", three.DivergedFrom, three.Chosen, one.Chosen)
			}
		})
	}
}
