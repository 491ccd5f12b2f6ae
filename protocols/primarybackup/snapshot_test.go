package primarybackup

import (
	"fmt"
	"strings"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/sim"
)

// TestSnapshotIsShippedInParts checks that a large snapshot is shipped in messages of bounded size,
// and that the transfer survives a broken link.
func TestSnapshotIsShippedInParts(t *testing.T) {
	c := newCluster(t, 2, set{"replication": "async", "reads": "local", "snapshot_every": "20"})
	c.Settle()
	c.Crash(2, 0)
	for i := range uint64(40) {
		c.request(1, 1, i+1, kv.Command{
			Op: kv.Put, Key: fmt.Sprint("key ", i), Value: strings.Repeat("x", 10_000),
		})
		c.Settle()
	}
	c.Settle()
	c.Boot(2)
	for c.Deliver(2, 1) {
	}
	parts := 0
	for _, packet := range c.InFlight(1, 2) {
		if part, ok := packet.Message.(SnapshotPart); ok {
			parts++
			if size := len(c.World.Setup().Codec.Canonical(part)); size > 2*maxChunkBytes {
				t.Errorf("a part of %d bytes", size)
			}
		}
	}
	if parts < 5 {
		t.Fatalf("%d parts", parts)
	}
	c.Do(sim.Choice{Kind: sim.Break, Node: 1, Peer: 2, Keep: uint32(parts / 2)})
	c.healAndRestart()
	c.wantNote(2, protocols.Synchronized, "SNAP")
	c.wantConverged()
}

func TestLogIsShippedInParts(t *testing.T) {
	c := newCluster(t, 2, set{"replication": "async", "snapshot_every": "0"})
	c.Crash(2, 0)
	for i := range uint64(10) {
		c.request(1, 1, i+1, put(strings.Repeat("x", maxChunkBytes/3)))
		c.Settle()
	}
	c.Boot(2)
	for c.Deliver(2, 1) {
	}
	for _, packet := range c.InFlight(1, 2) {
		if !packet.Break && len(c.World.Setup().Codec.Canonical(packet.Message)) > maxChunkBytes {
			t.Errorf("a %T is too large", packet.Message)
		}
	}
	c.Settle()
	c.wantConverged()
}
