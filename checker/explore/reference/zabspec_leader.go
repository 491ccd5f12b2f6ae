package reference

import (
	"cmp"
	"slices"
)

// onCEPOCH implements the TLA+ action LeaderProcessCEPOCH, in which leader i receives the message m
// with the last epoch that follower j has accepted. Once a quorum has sent such a message, the
// leader chooses a new epoch.
func (x *zabExpander) onCEPOCH(i, j int, m zabMessage) {
	if x.maxEpoch > 0 && x.now.epoch >= x.maxEpoch {
		return
	}
	s := x.begin()
	leader := &s.servers[i]
	hadQuorum := x.isQuorum(sids(&leader.cepochRecv))
	leader.cepochRecv[j] = peerRecord{isPresent: true, connected: true, epoch: m.epoch}
	switch {
	case hadQuorum:
		x.reply(i, j, zabMessage{kind: zabNEWEPOCH, epoch: leader.acceptedEpoch})
	case x.isQuorum(sids(&leader.cepochRecv)):
		x.expectPhase(i, zabDiscovery)
		var highest uint8
		for _, r := range leader.cepochRecv {
			if r.isPresent {
				highest = max(highest, r.epoch)
			}
		}
		leader.acceptedEpoch = highest + 1
		x.discard(i, j)
		x.sendAll(i, connectedSids(&leader.cepochRecv), zabMessage{kind: zabNEWEPOCH, epoch: leader.acceptedEpoch})
	default:
		x.expectPhase(i, zabDiscovery)
		x.discard(i, j)
	}
	x.finishStep(zabLeaderCEPOCH, i, j)
}

// expectPhase checks that server i is in the given Zab phase. If it is not, it flags the successor
// state that is being built as inconsistent, which violates an invariant.
func (x *zabExpander) expectPhase(i int, phase uint8) {
	if x.now.servers[i].phase != phase {
		x.next.violatedInvariants |= zabStateInconsistent
	}
}

// onACKEPOCH implements the TLA+ action LeaderProcessACKEPOCH. Once a quorum has reported its
// histories, leader i adopts the most recent one and sends it in NEWLEADER.
func (x *zabExpander) onACKEPOCH(i, j int, m zabMessage) {
	s := x.begin()
	leader := &s.servers[i]
	hadQuorum := x.isQuorum(sids(&leader.ackeRecv))
	leader.ackeRecv[j] = peerRecord{isPresent: true, connected: true, epoch: m.epoch, history: m.history}
	if hadQuorum {
		x.recordProposals(i, leader.history)
		x.reply(i, j, zabMessage{kind: zabNEWLEADER, epoch: leader.acceptedEpoch, history: leader.history})
		x.finishStep(zabLeaderACKEPOCH, i, j)
		return
	}
	x.expectPhase(i, zabDiscovery)
	x.discard(i, j)
	if x.isQuorum(sids(&leader.ackeRecv)) {
		leader.currentEpoch = leader.acceptedEpoch
		s.epochLeader[leader.acceptedEpoch] |= 1 << i
		initial := slices.Clone(x.histories.At(x.mostRecentHistory(i)))
		for k := range initial {
			initial[k].ackSid = 1 << i
		}
		leader.history = x.internHistory(initial)
		leader.phase = zabSynchronization
		x.recordProposals(i, leader.history)
		x.sendAll(i, connectedSids(&leader.ackeRecv), zabMessage{kind: zabNEWLEADER, epoch: leader.acceptedEpoch, history: leader.history})
	}
	x.finishStep(zabLeaderACKEPOCH, i, j)
}

// mostRecentHistory returns the most recent of the histories that leader i has received in ACKEPOCH
// messages, including its own: the one with the highest epoch and, within that, the highest last
// zxid. The result is the history's ID.
func (x *zabExpander) mostRecentHistory(i int) uint32 {
	best := -1
	acke := &x.next.servers[i].ackeRecv
	for sid, r := range acke {
		if !r.isPresent {
			continue
		}
		if best < 0 || r.epoch > acke[best].epoch ||
			r.epoch == acke[best].epoch && x.lastZxid(r.history).after(x.lastZxid(acke[best].history)) {
			best = sid
		}
	}
	return acke[best].history
}

// lastZxid returns the zxid of the last transaction in the transaction history with the given ID,
// or the zero zxid if the history is empty.
func (m *ZabSpec) lastZxid(history uint32) zxid {
	h := m.histories.At(history)
	if len(h) == 0 {
		return zxid{}
	}
	return h[len(h)-1].zxid
}

// recordProposals adds the transactions that leader i is sending to its followers to the set of all
// proposals ever made (proposalMsgsLog in Zab.tla). Only the invariants read that set. historyID is
// the number under which the model stores that list of transactions.
func (x *zabExpander) recordProposals(i int, historyID uint32) {
	for _, t := range x.histories.At(historyID) {
		x.recordProposal(zabProposal{uint8(i), x.next.servers[i].acceptedEpoch, t.zxid, t.value})
	}
}

// recordProposal adds p to the global set of all proposals ever made, in the successor state that
// is being built.
func (x *zabExpander) recordProposal(p zabProposal) {
	known := x.proposals.At(x.next.zabGlobal.proposals)
	if slices.Contains(known, p) {
		return
	}
	set := append(slices.Clone(known), p)
	slices.SortFunc(set, compareProposals)
	x.next.zabGlobal.proposals = x.internProposals(set)
}

// compareProposals orders proposals by leader, epoch, zxid and data, so that equal sets of them
// have the same encoding.
func compareProposals(a, b zabProposal) int {
	key := func(p zabProposal) uint64 {
		return uint64(p.source)<<32 | uint64(p.epoch)<<24 | uint64(p.zxid.epoch)<<16 | uint64(p.zxid.counter)<<8 | uint64(p.data)
	}
	return cmp.Compare(key(a), key(b))
}

// onACKLD implements the TLA+ action LeaderProcessACKLD: leader i receives m, in which follower j
// acknowledges the leader's history. Once a quorum has done so, the leader commits that history and
// enters the broadcast phase.
func (x *zabExpander) onACKLD(i, j int, m zabMessage) {
	s := x.begin()
	leader := &s.servers[i]
	hadQuorum := x.isQuorum(sids(&leader.ackldRecv))
	leader.ackldRecv[j] = peerRecord{isPresent: true, connected: true}
	history := slices.Clone(x.histories.At(leader.history))
	for k := range history {
		if history[k].zxid.after(m.zxid) {
			break
		}
		history[k].ackSid |= 1 << j
	}
	leader.history = x.internHistory(history)
	last := x.lastZxid(leader.history)
	switch {
	case hadQuorum:
		x.expectPhase(i, zabBroadcast)
		x.reply(i, j, zabMessage{kind: zabCOMMITLD, zxid: leader.committed})
	case x.isQuorum(sids(&leader.ackldRecv)):
		x.expectPhase(i, zabSynchronization)
		leader.committedIndex, leader.committed, leader.phase = uint8(len(history)), last, zabBroadcast
		x.discard(i, j)
		x.sendAll(i, connectedSids(&leader.ackldRecv), zabMessage{kind: zabCOMMITLD, zxid: last})
	default:
		x.expectPhase(i, zabSynchronization)
		x.discard(i, j)
	}
	x.finishStep(zabLeaderACKLD, i, j)
}

// processRequest implements the TLA+ action LeaderProcessRequest, in which leader i appends a new
// transaction to its history.
func (x *zabExpander) processRequest(i int) {
	now := &x.now.servers[i]
	if x.now.txns >= x.maxTransactionNum || now.state != zabLeading || now.phase != zabBroadcast {
		return
	}
	s := x.begin()
	next := zxid{now.currentEpoch, 1}
	if last := x.lastZxid(now.history); last.epoch == now.currentEpoch {
		next.counter = last.counter + 1
	}
	history := slices.Clone(x.histories.At(now.history))
	s.servers[i].history = x.internHistory(append(history, txn{next, x.now.requests, 1 << i, now.currentEpoch}))
	x.finishStep(zabLeaderRequest, i, -1)
}

// broadcast implements the TLA+ action LeaderBroadcastPROPOSE, in which leader i proposes the next
// transaction of its epoch.
func (x *zabExpander) broadcast(i int) {
	now := &x.now.servers[i]
	if now.state != zabLeading || now.phase != zabBroadcast {
		return
	}
	last := x.lastZxid(now.history)
	if last.epoch != now.currentEpoch || now.sendCounter >= last.counter {
		return
	}
	s := x.begin()
	history := x.histories.At(now.history)
	t := history[x.indexOf(now.history, zxid{now.currentEpoch, now.sendCounter + 1})-1]
	s.servers[i].sendCounter++
	x.recordProposal(zabProposal{uint8(i), now.currentEpoch, t.zxid, t.value})
	x.sendAll(i, connectedSids(&now.ackeRecv), zabMessage{kind: zabPROPOSE, zxid: t.zxid, value: t.value})
	x.finishStep(zabLeaderPROPOSE, i, -1)
}

// indexOf returns the position, counted from 1, of a zxid in the transaction history with the given
// ID. It returns 0 for the zero zxid, the history's length plus 1 if the zxid is absent, and -1 if
// it occurs twice.
func (m *ZabSpec) indexOf(history uint32, z zxid) int {
	if z == (zxid{}) {
		return 0
	}
	h := m.histories.At(history)
	found := len(h) + 1
	for k := len(h) - 1; k >= 0; k-- {
		if h[k].zxid == z {
			if found <= len(h) {
				return -1
			}
			found = k + 1
		}
	}
	return found
}

// onACK implements the TLA+ action LeaderProcessACK. Leader i records the acknowledgement from
// follower j, and commits the transaction once a quorum has acknowledged it. To match the counts of
// the TLC model checker, a step that does not commit is generated once for each reason not to
// commit.
func (x *zabExpander) onACK(i, j int, m zabMessage) {
	now := &x.now.servers[i]
	history := x.histories.At(now.history)
	index := x.indexOf(now.history, m.zxid)
	exists := index >= 1 && index <= len(history)
	acked := -1
	for k, t := range history {
		if t.ackSid>>j&1 != 0 {
			acked = k + 1
		}
	}
	monotonic := acked == -1 || acked+1 == index
	if !exists || !monotonic {
		for range countTrue(!exists, !monotonic) {
			x.begin().violatedInvariants |= zabAckInconsistent
			x.discard(i, j)
			x.finishStep(zabLeaderACK, i, j)
		}
		return
	}
	changed := slices.Clone(history)
	changed[index-1].ackSid |= 1 << j
	added := x.internHistory(changed)
	outstanding := int(now.committedIndex) < len(history)
	committed := !m.zxid.after(now.committed)
	before := int(now.committedIndex) >= index-1
	agreed := x.isQuorum(changed[index-1].ackSid)
	ways := countTrue(!outstanding, committed)
	if ways == 0 {
		ways = countTrue(!before, !agreed)
	}
	for range ways {
		x.begin().servers[i].history = added
		x.discard(i, j)
		x.finishStep(zabLeaderACK, i, j)
	}
	if ways > 0 {
		return
	}
	s := x.begin()
	leader := &s.servers[i]
	leader.history = added
	if int(now.committedIndex)+1 != index {
		s.violatedInvariants |= zabCommitInconsistent
	}
	leader.committedIndex, leader.committed = uint8(index), m.zxid
	x.discard(i, j)
	x.sendAll(i, connectedSids(&now.ackldRecv), zabMessage{kind: zabCOMMIT, zxid: m.zxid})
	x.finishStep(zabLeaderACK, i, j)
}

// countTrue returns how many of the conditions are true. The model needs this to match the TLC
// model checker, which generates one successor for each true disjunct of an action.
func countTrue(facts ...bool) int {
	n := 0
	for _, fact := range facts {
		if fact {
			n++
		}
	}
	return n
}
