package primarybackup

import (
	"testing"

	"quorumlab/protocols"
)

// TestPrimaryWithoutItsDiskDoesNotLead checks that a primary whose disk was lost neither reuses its
// old term nor leads before it has recovered the log, even if it crashes again.
func TestPrimaryWithoutItsDiskDoesNotLead(t *testing.T) {
	for keep := range 4 {
		c := newCluster(t, 3, set{"replication": "async", "takeover": "timeout"})
		c.Settle()
		c.request(1, 1, 1, put("old"))
		c.Settle()
		c.loseDisk(1)
		c.request(1, 2, 1, put("new"))
		c.Crash(1, keep)
		c.Boot(1)
		c.Settle()
		c.wantRole(1, RoleBackup, 1)
		c.healAndRestart()
		c.request(1, 3, 1, get())
		c.Settle()
		c.wantRead(3, 1, "old")
		c.wantConverged()
		if n := c.Node(1); n.LostUpTo != 0 {
			t.Errorf("after %d writes it still lacks what it had", keep)
		}
	}
}

// TestPrimaryWithoutItsDiskStopsIfNobodyTakesOver checks that with takeover=off a primary whose
// disk was lost halts, because no node can give it the log.
func TestPrimaryWithoutItsDiskStopsIfNobodyTakesOver(t *testing.T) {
	c := newCluster(t, 3, set{})
	c.Settle()
	c.request(1, 1, 1, put("old"))
	c.Settle()
	c.loseDisk(1)
	c.healAndRestart()
	c.wantRole(1, RoleHalted, 1)
	if last := c.Node(2).lastEntry().Index; last != 1 {
		t.Errorf("node 2 has %d entries", last)
	}
}

// TestTermOfALostDiskIsNotLedAgain checks that a backup which lost its disk does not reuse a term
// that it once led, even if the only node that knows of that term is unreachable.
func TestTermOfALostDiskIsNotLedAgain(t *testing.T) {
	c := newCluster(t, 3, set{"replication": "async", "takeover": "timeout", "reads": "local"})
	c.Settle()
	c.cut(1, 2)
	c.cut(1, 3)
	c.Settle()
	c.Fire(2, protocols.Timer{Name: timerTakeover})
	c.Settle()
	c.wantRole(2, RolePrimary, 2)
	c.request(2, 1, 1, put("of term 2"))
	c.Settle()
	c.heal()
	c.cut(3, 1)
	c.cut(3, 2)
	c.loseDisk(2)
	for range 3 {
		c.Settle()
		c.fireAll(timerRetry)
	}
	c.Crash(1, 99)
	c.Fire(2, protocols.Timer{Name: timerTakeover})
	c.Settle()
	if n := c.Node(2); n.Role != RolePrimary || n.Term <= termsPerBlock {
		t.Fatalf("node 2 is a %s of term %d", n.Role, n.Term)
	}
	c.healAndRestart()
	c.healAndRestart()
	c.wantConverged()
}

// TestNewClusterStartsWithMissingNodes checks that the first primary of a new cluster does not wait
// for all nodes to start.
func TestNewClusterStartsWithMissingNodes(t *testing.T) {
	c := newCluster(t, 3, set{"wait": "alive"})
	c.Crash(3, 0)
	c.Settle()
	c.wantRole(1, RolePrimary, 1)
}

// TestMostDisksAreLost checks that two nodes with lost disks wait for the intact third node, and
// that after the loss of all disks the cluster starts again and reports the loss.
func TestMostDisksAreLost(t *testing.T) {
	for lost := protocols.NodeID(2); lost <= 3; lost++ {
		c := newCluster(t, 3, set{"takeover": "timeout"})
		c.Settle()
		c.request(1, 1, 1, put("kept"))
		c.Settle()
		c.Crash(3, 99)
		for id := range lost {
			c.loseDisk(id + 1)
		}
		if lost == 2 {
			for range 3 {
				c.fireAll(timerTakeover)
				c.Settle()
			}
			c.wantRole(1, RoleBackup, 1)
			c.wantRole(2, RoleBackup, 1)
		}
		c.healAndRestart()
		c.request(1, 2, 1, get())
		c.healAndRestart()
		if lost == 2 {
			c.wantRead(2, 1, "kept")
		} else {
			c.wantRead(2, 1, "")
			c.wantNote(1, protocols.VotesLost, "every log is incomplete: entries that were only on lost disks are gone")
		}
		c.wantConverged()
	}
}

// TestTermsAfterLostDisksAreFarApart checks that each replacement disk of each node leads to a higher
// term in another block, whatever term the node remembers.
func TestTermsAfterLostDisksAreFarApart(t *testing.T) {
	c := newCluster(t, 3, set{})
	owners := map[uint64][2]uint64{}
	for id := protocols.NodeID(1); id <= 3; id++ {
		for _, disk := range []uint64{1, 2, 3, 1001} {
			n := Node{Settings: c.Node(id).Settings, Disk: disk, TermsLost: true}
			for _, known := range []uint64{1, 5, termsPerBlock + 6, 7 * termsPerBlock} {
				term, self := n.nextUnusedTerm(known), [2]uint64{uint64(id), disk}
				if owner, isUsed := owners[term/termsPerBlock]; isUsed && owner != self || term <= known || n.Settings.primaryOf(term) != id {
					t.Errorf("node %d with disk %d goes from term %d to %d", id, disk, known, term)
				}
				owners[term/termsPerBlock] = self
			}
		}
	}
}
