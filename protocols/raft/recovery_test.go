package raft

import (
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// A salvage tries each snapshot file with the log that it has found, even if that log is older.
func TestSalvageOfSnapshotWithOlderLog(t *testing.T) {
	values := map[string]string{}
	for _, p := range parameters() {
		values[p.Name] = p.Default
	}
	for _, test := range []struct {
		snapshot Position
		want     int // The number of readable entries that follow the snapshot.
	}{{Position{1, 1000}, 0}, {Position{1, 3}, 2}, {Position{2, 3}, 0}} {
		node, err := newNode(protocols.Config{Self: 1, Nodes: []protocols.NodeID{1, 2, 3}, Machine: kv.NewJournal(), Tick: time.Second, Parameters: values})
		if err != nil {
			t.Fatal(err)
		}
		n := node.(*Node)
		snapshot := n.takeSnapshot()
		snapshot.Last = test.snapshot
		disk := protocols.Disk{Salvaged: true, Snapshot: snapshot, First: 1}
		for index := range uint64(5) {
			disk.Log = append(disk.Log, Entry{At: Position{1, index + 1}, PrevTerm: min(index, 1), Value: Command{}})
		}
		disk.Log[1] = nil // Each snapshot covers this damaged record.
		n.Step(0, protocols.Recovered{Disk: disk}, new(protocols.Effects))
		if got := len(n.Log.Entries); got != test.want {
			t.Errorf("%d entries follow the snapshot at %v, want %d", got, test.snapshot, test.want)
		}
	}
}
