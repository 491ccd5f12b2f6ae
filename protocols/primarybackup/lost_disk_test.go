package primarybackup

import (
	"testing"

	"quorumlab/protocols"
)

// The disk of the primary is lost. It neither fills its old term anew nor leads before it
// has the others' log, wherever it crashes once more.
func TestPrimaryWithoutItsDiskDoesNotLead(t *testing.T) {
	for keep := range 4 {
		c := newCluster(t, 3, set{"replication": "async", "takeover": "timeout"})
		c.drain()
		c.request(1, 1, 1, put("old"))
		c.drain()
		c.replaceDisk(1)
		c.request(1, 2, 1, put("new"))
		c.crash(1, keep)
		c.start(1)
		c.drain()
		c.wantRole(1, RoleBackup, 1)
		c.healAndRestart()
		c.request(1, 3, 1, get())
		c.drain()
		c.wantRead(3, 1, "old")
		c.wantConverged()
		if n := c.nodes[1]; n.LostUpTo != 0 {
			t.Errorf("after %d writes it still lacks what it had", keep)
		}
	}
}

// Without a takeover nobody can give it its log back: it stops.
func TestPrimaryWithoutItsDiskStopsIfNobodyTakesOver(t *testing.T) {
	c := newCluster(t, 3, set{})
	c.drain()
	c.request(1, 1, 1, put("old"))
	c.drain()
	c.replaceDisk(1)
	c.healAndRestart()
	c.wantRole(1, RoleHalted, 1)
	if last := c.nodes[2].lastEntry().Index; last != 1 {
		t.Errorf("node 2 has %d entries", last)
	}
}

// A backup's disk is lost while another is away that knows of a term which it led once. The
// primary, which leads on in an earlier one, gives it its log. When it takes over it must not
// fill that term a second time.
func TestTermOfALostDiskIsNotLedAgain(t *testing.T) {
	c := newCluster(t, 3, set{"replication": "async", "takeover": "timeout", "reads": "local"})
	c.drain()
	c.cut(1, 2)
	c.cut(1, 3)
	c.drain()
	c.fireAt(2, protocols.Timer{Name: timerTakeover})
	c.drain()
	c.wantRole(2, RolePrimary, 2)
	c.request(2, 1, 1, put("of term 2"))
	c.drain()
	c.heal()
	c.cut(3, 1)
	c.cut(3, 2)
	c.replaceDisk(2)
	for range 3 {
		c.drain()
		c.fire(timerRetry)
	}
	c.crash(1, 99)
	c.fireAt(2, protocols.Timer{Name: timerTakeover})
	c.drain()
	if n := c.nodes[2]; n.Role != RolePrimary || n.Term <= skippedTerms {
		t.Fatalf("node 2 is a %s of term %d", n.Role, n.Term)
	}
	c.healAndRestart()
	c.healAndRestart()
	c.wantConverged()
}

// A new cluster begins without those that are not there yet.
func TestNewClusterStartsWithMissingNodes(t *testing.T) {
	c := newCluster(t, 3, set{"wait": "alive"})
	c.crash(3, 0)
	c.drain()
	c.wantRole(1, RolePrimary, 1)
}

// Two disks of three are lost at once: both nodes wait for the third, which has everything.
// If all are lost there is nobody to wait for: the cluster begins again, and says so.
func TestMostDisksAreLost(t *testing.T) {
	for lost := protocols.NodeID(2); lost <= 3; lost++ {
		c := newCluster(t, 3, set{"takeover": "timeout"})
		c.drain()
		c.request(1, 1, 1, put("kept"))
		c.drain()
		c.crash(3, 99)
		for id := range lost {
			c.replaceDisk(id + 1)
		}
		if lost == 2 {
			for range 3 {
				c.fire(timerTakeover)
				c.drain()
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
