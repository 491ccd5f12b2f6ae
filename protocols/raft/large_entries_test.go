package raft

import (
	"testing"
	"time"

	"quorumlab/protocols/internal/catchup"
)

// The link to this follower carries heartbeats, but not the next entry.
func TestLogIsNotKeptForAStalledFollower(t *testing.T) {
	n := &Node{Options: Options{ElectionTicks: 5, Tick: 50 * time.Millisecond}, CommitIndex: 1}
	n.Log.Entries = []Entry{{At: Position{1, 1}}}
	p := &Progress{CatchUp: catchup.Begin(0, false)}
	for tick := range 40 {
		if n.trackCatchUp(p); tick < 10 && !p.CatchUp.IsHeld || tick > 30 && p.CatchUp.IsHeld {
			t.Fatalf("after %d ticks, the leader has %+v", tick, p.CatchUp)
		}
	}
}
