package zkmodel

import (
	"testing"
	"time"

	"quorumlab/sim"
)

// A TTL znode that has expired on one leader's clock may have long to live on the next leader's. The
// time allowed for its deletion begins when it expires there.
func TestDeletionIsDueOnTheCurrentLeadersClock(t *testing.T) {
	c, leader := newThreeVoters()
	c.step, c.dueSince = &sim.Step{}, map[*znode]time.Duration{}
	leader.node.Options.Tick = 100 * time.Millisecond
	c.stateAt(c.lastZxid()).put(znode{path: "/a", ttl: 15_000})
	for i, check := range []struct {
		clock  time.Duration
		isLate bool
	}{{clock: time.Minute}, {clock: 10 * time.Second}, {clock: 20 * time.Second}, {clock: 30 * time.Second, isLate: true}} {
		c.calmTime, leader.clock = time.Duration(i)*10*time.Second, check.clock
		if c.checkDeletionsAreTimely(leader); c.stopped != check.isLate {
			t.Fatalf("at %v on the leader's clock, the deletion counts as late: %v", check.clock, c.stopped)
		}
	}
}
