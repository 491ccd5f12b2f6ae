package zab

import (
	"testing"
	"time"

	"quorumlab/protocols"
)

// TestMostDisksMissing checks that no node makes progress when most disks are gone, although all
// members are up. Each node reports once whose disks are missing. When one of the disks returns,
// the cluster works again.
func TestMostDisksMissing(t *testing.T) {
	w := newServingCluster(t, 3, nil)
	w.mustIncrement(t, 2, 1, 1)
	w.crash(1, 0)
	w.mustIncrement(t, 2, 2, 2)
	w.runUntil(time.Second, func() bool { return len(w.Machine(2).Disk.Pending)+len(w.Machine(3).Disk.Pending) == 0 })
	kept := w.Machine(2).Disk.Copy()
	for _, id := range []protocols.NodeID{2, 3} {
		w.crash(id, 0)
		w.ReplaceDisk(id, protocols.Disk{})
	}
	w.Boot(w.IDs...)
	if w.runUntil(20*time.Second, func() bool { return w.leader() != 0 }) {
		t.Fatal("a node leads without what only the missing disks had")
	}
	missing := protocols.QuorumLostNote(nil)
	if message := w.notes[string(missing.Kind)+" "+missing.Text]; message != 3 {
		t.Errorf("three nodes said %d times that they wait", message)
	}
	w.crash(2, 0)
	w.Machine(2).Disk.Durable = kept
	w.Boot(2)
	if !w.runUntil(10*time.Second, w.allServe) {
		t.Fatal("no epoch with a majority of the disks")
	}
	w.mustIncrement(t, 1, 3, 3)
}

// An operator who is told that most disks are missing may restore a backup over sound data.
func TestSilentNewMembersHaveNotLostTheirDisks(t *testing.T) {
	n := newNodeDriver(t, 1, diskWithLargeSnapshot(1), nil).node
	n.PendingConfig = n.newQuorumVerifier(Configuration{Version: makeZxid(2, 41), Members: []protocols.NodeID{1, 4, 5}})
	for _, id := range []protocols.NodeID{4, 5} {
		if n.reportQuorumLoss(new(protocols.Effects)); n.QuorumLossReported {
			t.Fatalf("the loss is reported before node %d has answered", id)
		}
		n.Disks[n.addNode(id)] = 1
	}
	if n.reportQuorumLoss(new(protocols.Effects)); !n.QuorumLossReported {
		t.Error("two of three new members have other disks, and nothing is reported")
	}
}
