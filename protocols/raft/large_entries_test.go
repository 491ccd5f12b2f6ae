package raft

import (
	"strings"
	"testing"
	"time"

	"quorumlab/protocols"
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
	n := &Node{Options: Options{ElectionTicks: 5, Tick: 50 * time.Millisecond}}
	n.Log.Entries = []Entry{{At: Position{1, 1}}}
	p := &Progress{LagMax: 1000}
	for tick := range 40 {
		if n.releaseLogIfStalled(p); tick < 10 && p.LagMax == 0 || tick > 30 && p.LagMax > 0 {
			t.Fatalf("after %d ticks, the leader keeps %d entries", tick, p.LagMax)
		}
	}
}

func TestIdleLeaderReleasesTheLogThatAFollowerHasFetched(t *testing.T) {
	n := &Node{Options: Options{ElectionTicks: 5, Tick: 50 * time.Millisecond, RetainEntries: 2}, CommitIndex: 9}
	n.Peers = []Progress{{Match: 9, Next: 10, LagMax: 20}}
	n.Meta.LastSnapshot = Position{1, 8}
	for index := range uint64(9) {
		n.Log.Entries = append(n.Log.Entries, Entry{At: Position{1, index + 1}})
	}
	n.releaseFetchedLog()
	if n.Log.Base.Index != 6 {
		t.Errorf("the log begins after %d, and not two entries before the snapshot", n.Log.Base.Index)
	}
}
