package primarybackup

import (
	"fmt"
	"strings"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// TestSnapshotIsShippedInParts checks that a large snapshot is shipped in messages of bounded size,
// and that the transfer survives a broken link.
func TestSnapshotIsShippedInParts(t *testing.T) {
	c := newCluster(t, 2, set{"replication": "async", "reads": "local", "snapshot_every": "20"})
	c.drain()
	c.crash(2, 0)
	for i := range uint64(40) {
		c.request(1, 1, i+1, kv.Command{
			Op: kv.Put, Key: fmt.Sprint("key ", i), Value: strings.Repeat("x", 10_000),
		})
		c.drain()
	}
	c.drain()
	c.start(2)
	for len(c.links[link{2, 1}]) > 0 {
		c.deliver(link{2, 1})
	}
	parts := 0
	for _, event := range c.links[link{1, 2}] {
		if received, ok := event.(protocols.Received); ok {
			if part, ok := received.Message.(SnapshotPart); ok {
				parts++
				if size := len(c.codec.Canonical(part)); size > 2*maxChunkBytes {
					t.Errorf("a part of %d bytes", size)
				}
			}
		}
	}
	if parts < 5 {
		t.Fatalf("%d parts", parts)
	}
	c.breakLink(link{1, 2}, parts/2)
	c.breakLink(link{2, 1}, 0)
	c.healAndRestart()
	c.wantNote(2, protocols.Synchronized, "SNAP")
	c.wantConverged()
}

func TestLogIsShippedInParts(t *testing.T) {
	c := newCluster(t, 2, set{"replication": "async", "snapshot_every": "0"})
	c.crash(2, 0)
	for i := range uint64(10) {
		c.request(1, 1, i+1, put(strings.Repeat("x", maxChunkBytes/3)))
		c.drain()
	}
	c.start(2)
	for len(c.links[link{2, 1}]) > 0 {
		c.deliver(link{2, 1})
	}
	for _, event := range c.links[link{1, 2}] {
		if received, ok := event.(protocols.Received); ok && len(c.codec.Canonical(received.Message)) > maxChunkBytes {
			t.Errorf("a %T is too large", received.Message)
		}
	}
	c.drain()
	c.wantConverged()
}
