package quorumstore

import (
	"fmt"
	"strings"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// TestOnlyWhatDiffersIsShipped checks that two replicas which differ in two of a thousand keys
// exchange four levels of hashes, and only the keys in the differing leaves.
func TestOnlyWhatDiffersIsShipped(t *testing.T) {
	c := newCluster(t, nil)
	hold := func(node protocols.NodeID, key string, request uint64) {
		stamp := Stamp{Time: int64(request), Node: 1, Client: 1, Request: request}
		c.Nodes[node].Cells[key] = Cell{Versions: []Version{{Stamp: stamp, Value: key}}}
	}
	for i := range uint64(1000) {
		for node := range protocols.NodeID(3) {
			hold(node+1, fmt.Sprint("key ", i), i+1)
		}
	}
	hold(1, "key 7", 5000) // newer at 1
	hold(2, "only at 2", 6000)
	c.Nodes[1].LastPeer = 1 // the next is 2
	c.Step(1, protocols.TimerFired{Timer: protocols.Timer{Name: timerAntiEntropy}})
	var messages, ranges, entries int
	for at := 0; at < len(c.Queue); at++ {
		if received, is := c.Queue[at].Event.(protocols.Received); is {
			messages++
			switch m := received.Message.(type) {
			case Digest:
				ranges += len(m.Ranges)
			case LeafContents:
				entries += len(m.Entries)
			}
		}
		c.Step(c.Queue[at].To, c.Queue[at].Event)
	}
	c.Queue = c.Queue[:0]
	for _, node := range []protocols.NodeID{1, 2} {
		n := c.Nodes[node]
		if got := n.Cells["key 7"].Versions[0].Stamp.Time; got != 5000 {
			t.Errorf("node %d holds key 7 of %d", node, got)
		}
		if len(n.Cells["only at 2"].Versions) == 0 {
			t.Errorf("node %d lacks a key", node)
		}
	}
	// The root, and for each of two keys eight ranges on each of three levels.
	if messages > 6 || ranges > 1+2*3*treeFan || entries > 20 {
		t.Errorf("%d messages, %d hashes, %d entries", messages, ranges, entries)
	}
	if len(c.Nodes[3].Cells) != 1000 {
		t.Error("a third node took part")
	}
}

// TestEqualReplicasAgreeAtTheRoot checks that comparing equal replicas costs one message in each
// direction.
func TestEqualReplicasAgreeAtTheRoot(t *testing.T) {
	c := newCluster(t, nil)
	c.Step(1, protocols.Requested{Client: 1, Request: 1, Command: kv.Command{Op: kv.Put, Key: "x", Value: "1"}})
	c.Drain()
	c.Steps = 0
	c.Step(1, protocols.TimerFired{Timer: protocols.Timer{Name: timerAntiEntropy}})
	c.Drain()
	if c.Steps != 3 { // the timer, Digest, Agreed
		t.Errorf("%d steps", c.Steps)
	}
}

// TestManyDifferencesAreShippedInRounds checks that replicas converge over several rounds when
// their differences exceed one message.
func TestManyDifferencesAreShippedInRounds(t *testing.T) {
	c := newCluster(t, nil)
	for i := range uint64(3000) {
		stamp := Stamp{Time: 1, Node: 1, Client: 1, Request: i + 1}
		c.Nodes[1].Cells[fmt.Sprint("key ", i)] = Cell{Versions: []Version{{Stamp: stamp}}}
	}
	rounds := 0
	for len(c.Nodes[2].Cells) < 3000 && rounds < 100 {
		c.Nodes[1].LastPeer = 1
		c.Step(1, protocols.TimerFired{Timer: protocols.Timer{Name: timerAntiEntropy}})
		before := len(c.Nodes[2].Cells)
		c.Drain()
		if got := len(c.Nodes[2].Cells) - before; got > 2*maxShippedEntries {
			t.Fatalf("%d keys in one round", got)
		}
		rounds++
	}
	if rounds < 10 || rounds >= 100 {
		t.Errorf("%d rounds", rounds)
	}
}

func TestRepairCopiesAllLeaves(t *testing.T) {
	const keys = 3 * maxShippedEntries
	c := newCluster(t, nil)
	for i := range keys {
		c.Nodes[2].Cells[fmt.Sprint("key ", i)] = Cell{Versions: []Version{{Stamp: Stamp{Time: 1, Node: 1}}}}
	}
	c.Nodes[2].DroppedTime = 7
	n := c.Nodes[1]
	n.Damaged = true
	for range 2 { // Each pass takes one tick.
		c.Step(1, protocols.TimerFired{Timer: protocols.Timer{Name: timerAntiEntropy}})
		c.Drain()
	}
	if n.Damaged || len(n.Cells) != keys || n.DroppedTime != 7 {
		t.Errorf("damaged: %t, with %d keys and the dropped time %d", n.Damaged, len(n.Cells), n.DroppedTime)
	}
}

func TestLargeValuesAreShippedAFewAtATime(t *testing.T) {
	c := newCluster(t, nil)
	version := Version{Stamp: Stamp{Time: 1, Node: 1}, Value: strings.Repeat("x", maxShippedBytes/4)}
	for i := range 20 {
		c.Nodes[1].Cells[fmt.Sprint("key ", i)] = Cell{Versions: []Version{version}}
	}
	c.Step(1, protocols.TimerFired{Timer: protocols.Timer{Name: timerAntiEntropy}})
	c.Drain()
	if got := len(c.Nodes[2].Cells); got == 0 || got > 4 {
		t.Errorf("%d keys in one message", got)
	}
}

func TestExpiredTombstoneReachesAReplicaWithTheValue(t *testing.T) {
	c := newCluster(t, map[string]string{"tombstone_age": "0"})
	c.Nodes[1].Cells["x"] = Cell{Versions: []Version{{Stamp: Stamp{Time: 1, Node: 1}, Value: "deleted"}}}
	c.Nodes[2].Cells["x"] = Cell{Versions: []Version{{Stamp: Stamp{Time: 2, Node: 1}, Deleted: true}}}
	c.Step(1, protocols.TimerFired{Timer: protocols.Timer{Name: timerAntiEntropy}})
	c.Drain()
	if result, _ := readResult(c.Nodes[1].Cells["x"].Versions); result.Found {
		t.Error("the replicas still differ")
	}
}
