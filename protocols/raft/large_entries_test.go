package raft

import (
	"strings"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/catchup"
	"quorumlab/protocols/kv"
)

// Such a follower once waited for 60 election timeouts, while a leader that could not send won term after term.
func TestOwnLargeEntryDelaysOnlyACandidate(t *testing.T) {
	n := &Node{Self: Server{Node: 1}, Options: Options{ElectionTicks: 5, Tick: 50 * time.Millisecond}}
	large := Command{Command: kv.Command{Op: kv.Put, Value: strings.Repeat("x", 100_000)}}
	n.Log.Entries = []Entry{{At: Position{1, 1}, Value: large}}
	for i, candidate := range []Server{{}, {}, n.Self} {
		n.saveVote(uint64(2+i), candidate, new(protocols.Effects))
		if isDelayed := n.gracePeriod() > 0; isDelayed != (candidate == n.Self) {
			t.Errorf("after a vote for %v the timeouts are longer by %v", candidate, n.gracePeriod())
		}
	}
}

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
