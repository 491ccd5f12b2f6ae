package refine

import (
	"cmp"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zab"
)

// Zab.tla leaves elections to an oracle, and fetches the most recent history from a follower if the
// leader lacks it. The implementation fetches nothing, so its elections must prefer the most recent
// history. This file checks that.

// checkVote checks a vote that the node sends during an election. A voter supports no candidate whose
// history is less recent than its own, and its first vote for itself describes its history exactly.
func (x *stepChecker) checkVote(to protocols.NodeID, m *zab.Notification) {
	vote, own := m.Vote, max(x.lastZxid(), x.Damage.LastZxid)
	if m.State != zab.Looking || vote.Leader == 0 || !x.isVoter() {
		return
	}
	did := func() i18n.Message {
		return x.describeSend(to, "VOTE(%s, %d, %v)", x.nodeName(vote.Leader), vote.PeerEpoch, vote.Zxid)
	}
	switch order := cmp.Or(cmp.Compare(vote.PeerEpoch, x.CurrentEpoch), cmp.Compare(vote.Zxid, own)); {
	case order != 0 && vote.Leader == x.Self && x.leftRole:
		x.deviate(UpdateLeader, did, i18n.New("refine.why.wrong-own-vote", "Epoch", x.CurrentEpoch, "Zxid", own))
	case order < 0:
		x.deviate(UpdateLeader, did, i18n.New("refine.why.vote-below-history", "Epoch", x.CurrentEpoch, "Zxid", own))
	}
}
