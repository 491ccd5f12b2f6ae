package reference

import "slices"

// onNEWEPOCH implements the TLA+ action FollowerProcessNEWEPOCH. Follower i accepts the epoch and
// replies with its history, or returns to the election if it has accepted a later epoch.
func (x *zabExpander) onNEWEPOCH(i, j int, m zabMessage) {
	s := x.begin()
	follower := &s.servers[i]
	switch {
	case m.epoch < follower.acceptedEpoch:
		x.removeLearner(j, i)
	case follower.phase == zabDiscovery:
		follower.acceptedEpoch, follower.phase = m.epoch, zabSynchronization
		x.reply(i, j, zabMessage{kind: zabACKEPOCH, epoch: follower.currentEpoch, history: follower.history})
	default:
		s.violatedInvariants |= zabStateInconsistent
		x.discard(i, j)
	}
	x.finishStep(zabFollowerNEWEPOCH, i, j)
}

// onNEWLEADER implements the TLA+ action FollowerProcessNEWLEADER, in which follower i adopts the
// history of leader j.
func (x *zabExpander) onNEWLEADER(i, j int, m zabMessage) {
	s := x.begin()
	follower := &s.servers[i]
	if follower.acceptedEpoch != m.epoch {
		x.removeLearner(j, i)
		x.finishStep(zabFollowerNEWLEADER, i, j)
		return
	}
	x.expectPhase(i, zabSynchronization)
	follower.currentEpoch, follower.history = follower.acceptedEpoch, m.history
	x.reply(i, j, zabMessage{kind: zabACKLD, zxid: x.lastZxid(m.history)})
	x.finishStep(zabFollowerNEWLEADER, i, j)
}

// onCOMMITLD implements the TLA+ action FollowerProcessCOMMITLD, in which follower i commits its
// history up to the message's zxid and enters the broadcast phase.
func (x *zabExpander) onCOMMITLD(i, j int, m zabMessage) {
	s := x.begin()
	follower := &s.servers[i]
	index := x.indexOf(follower.history, m.zxid)
	if index < 0 || index > len(x.histories.At(follower.history)) {
		s.violatedInvariants |= zabProposalInconsistent
	}
	follower.committedIndex, follower.committed, follower.phase = uint8(index), m.zxid, zabBroadcast
	x.discard(i, j)
	x.finishStep(zabFollowerCOMMITLD, i, j)
}

// onPROPOSE implements the TLA+ action FollowerProcessPROPOSE. Follower i receives the proposal m
// from server j. If the proposed transaction is the next one for the follower's history, the
// follower appends and acknowledges it.
func (x *zabExpander) onPROPOSE(i, j int, m zabMessage) {
	s := x.begin()
	follower := &s.servers[i]
	last := x.lastZxid(follower.history)
	first := m.zxid.counter == 1 && last.epoch < m.zxid.epoch
	if first || m.zxid.counter > 1 && last.epoch == m.zxid.epoch && last.counter+1 == m.zxid.counter {
		history := slices.Clone(x.histories.At(follower.history))
		follower.history = x.internHistory(append(history, txn{m.zxid, m.value, 0, follower.currentEpoch}))
		x.reply(i, j, zabMessage{kind: zabACK, zxid: m.zxid})
	} else {
		index := x.indexOf(follower.history, m.zxid)
		if index <= 0 || index > len(x.histories.At(follower.history)) {
			s.violatedInvariants |= zabProposalInconsistent
		}
		x.discard(i, j)
	}
	x.finishStep(zabFollowerPROPOSE, i, j)
}

// onCOMMIT implements the TLA+ action FollowerProcessCOMMIT, in which follower i commits its next
// transaction on receiving the message m from leader j.
func (x *zabExpander) onCOMMIT(i, j int, m zabMessage) {
	s := x.begin()
	follower := &s.servers[i]
	history := x.histories.At(follower.history)
	if at := int(follower.committedIndex); at < len(history) {
		if history[at].zxid == m.zxid {
			follower.committedIndex, follower.committed = uint8(at+1), m.zxid
		} else {
			s.violatedInvariants |= zabCommitInconsistent
		}
	}
	x.discard(i, j)
	x.finishStep(zabFollowerCOMMIT, i, j)
}
