package refine

import (
	"fmt"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zab"
)

// A Server is derived from a node's inputs and outputs alone, and a wrong value in the node's memory
// may reach an output only much later, or never. Where the memory can be seen, as in the simulator,
// it is therefore compared with the Server as the run proceeds.

// comparison finds the first variable whose value in a node's memory the specification does not allow.
type comparison struct {
	// difference describes that variable. It is zero if there is none.
	difference i18n.Message
}

// require records a difference unless ok is true. field names the variable, actual is its value in
// the node's memory, and expected its value in the specification.
func require[T any](c *comparison, ok bool, field string, actual, expected T) {
	if !ok && c.difference.IsZero() {
		c.difference = i18n.New("refine.memory", "Field", field, "Actual", fmt.Sprint(actual), "Expected", fmt.Sprint(expected))
	}
}

// requireEqual records a difference unless the variable has the same value in the node's memory,
// actual, as in the specification, expected.
func requireEqual[T comparable](c *comparison, field string, actual, expected T) {
	if actual != expected {
		require(c, false, field, actual, expected)
	}
}

// compareMemory describes how the node n differs from s after both have handled the event. The
// result is zero if they agree.
func (s *Server) compareMemory(n *zab.Node, event protocols.Event, options Options) i18n.Message {
	if s.State == Halted {
		return i18n.Message{}
	}
	var c comparison
	if n.AcceptedEpoch < s.AcceptedEpoch || n.AcceptedEpoch > s.ChoosableEpoch {
		requireEqual(&c, "AcceptedEpoch", n.AcceptedEpoch, s.AcceptedEpoch)
	}
	requireEqual(&c, "CurrentEpoch", n.CurrentEpoch, s.CurrentEpoch)
	h := &n.History
	requireEqual(&c, "History.Last()", h.Last(), s.lastZxid())
	next := h.First + uint64(len(h.Entries))
	if h.Applied < next {
		requireEqual(&c, "History.Committed()", h.Committed(), s.LastCommitted)
	}
	requireEqual(&c, "ActiveConfig.Configuration.Version", n.ActiveConfig.Configuration.Version, s.ActiveConfig.Zxid)
	requireEqual(&c, "PendingConfig.Configuration.Version", n.PendingConfig.Configuration.Version, s.PendingConfig.Zxid)
	requireEqual(&c, "LastZxidBeforeDamage", n.LastZxidBeforeDamage, s.Damage.LastZxid)
	requireEqual(&c, "len(DamagedTail.Records)", len(n.DamagedTail.Records), len(s.Damage.Tail))
	requireEqual(&c, "Diverged", n.Diverged, s.Diverged)
	if changesDurableLog(event) {
		durable := next - 1 - s.unsyncedAppends()
		require(&c, n.Storage.DurableIndex <= durable, "Storage.DurableIndex", n.Storage.DurableIndex, durable)
	}
	switch s.State {
	case Following:
		s.compareFollower(&c, n)
	case Leading:
		s.compareLearners(&c, n, options)
	}
	return c.difference
}

// changesDurableLog reports whether the event can change how much of a history is durable.
func changesDurableLog(event protocols.Event) bool {
	switch e := event.(type) {
	case protocols.Persisted, protocols.Recovered:
		return true
	case protocols.Received:
		switch e.Message.(type) {
		case zab.Trunc, zab.SnapPart, zab.NewLeader:
			return true
		}
	}
	return false
}

// unsyncedAppends returns how many transactions have been appended to the history since it was last
// truncated, and are not durable yet.
func (s *Server) unsyncedAppends() (count uint64) {
	for i := range s.PendingOps {
		switch s.PendingOps[i].Kind {
		case OpAppend:
			count++
		case OpTruncate, OpClearLog:
			count = 0
		}
	}
	return count
}

// followerStages maps each stage of a node's attempt to join a leader to the earliest stage in which
// the specification's server can then be.
var followerStages = [...]FollowerStage{
	zab.AwaitingLeaderInfo: SentCEPOCH, zab.PersistingAcceptedEpoch: ReceivedNEWEPOCH, zab.AwaitingSyncMode: SentACKEPOCH,
	zab.ReceivingSnapshot: LoadingSnapshot, zab.ReceivingHistory: ReceivingHistory, zab.PersistingHistory: ReceivedNEWLEADER,
	zab.PersistingCurrentEpoch: ReceivedNEWLEADER, zab.NewLeaderAcked: SentACKLD,
}

// compareFollower requires that the follower n has got exactly as far with its leader as s.
func (s *Server) compareFollower(c *comparison, n *zab.Node) {
	f := &s.Follower
	requireEqual(c, "Following.Epoch", n.Following.Epoch, f.Epoch)
	stage := followerStages[n.Following.Stage]
	if n.Phase == zab.Broadcast {
		stage = ReceivedCOMMITLD
	}
	if stage != f.Stage && stage != 0 && c.difference.IsZero() {
		c.difference = i18n.New("refine.memory", "Field", "Following.Stage", "Actual", i18n.New(stageIDs[stage]), "Expected", i18n.New(stageIDs[f.Stage]))
	}
}

// compareLearners requires that the leader n credits no other server with more than that server has
// acknowledged.
func (s *Server) compareLearners(c *comparison, n *zab.Node, options Options) {
	for at := range min(len(s.Leader.Peers), len(n.Leading.Learners)) {
		l, p := &n.Leading.Learners[at], &s.Leader.Peers[at]
		if s.Nodes[at] == s.Self || !c.difference.IsZero() {
			continue
		}
		require(c, l.Acked <= p.LastAcked, "Learner.Acked", l.Acked, p.LastAcked)
		require(c, !l.ReportedEpoch || p.InCepochRecv, "Learner.ReportedEpoch", true, false)
		require(c, !l.AckedEpoch || p.InAckeRecv, "Learner.AckedEpoch", true, false)
		require(c, !l.AckedNewLeader || p.InAckldRecv, "Learner.AckedNewLeader", true, false)
		require(c, l.Stage < zab.AckEpochReceived || p.Stage > SentNEWEPOCH, "Learner.Stage >= AckEpochReceived", true, false)
		requireEqual(c, "Learner.Stage == Serving", l.Stage == zab.Serving, p.Stage == ReceivedACKLD)
		if !c.difference.IsZero() {
			c.difference = i18n.New("refine.memory.learner", "Node", options.nodeName(s.Nodes[at]), "Difference", c.difference)
		}
	}
}
