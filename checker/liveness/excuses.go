package liveness

import (
	"slices"
	"time"

	"quorumlab/checker/expect"
	"quorumlab/checker/measure"
	"quorumlab/checker/property"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// charge is a set of things that the monitor can hold against a cluster.
type charge uint32

// These charges are about a request. Of unanswered, failure, nodeFailure and singleFailure, each presupposes those before it.
const (
	// owed is that the request had to be served.
	owed charge = 1 << iota
	// unanswered is that it has ended without an answer.
	unanswered
	// failure is that this was the cluster's doing.
	failure
	// coreFailure and nodeFailure count it in a series of failures of the whole core, and of its node.
	coreFailure
	nodeFailure
	// steadyFailure counts it against the short limit, too.
	steadyFailure
	// singleFailure makes it a violation by itself.
	singleFailure
	// unserved counts it in a series that keeps liveness from holding, whatever else excuses it.
	unserved
	// lateAnswer and lateConnection are that a client has waited beyond the long limit.
	lateAnswer
	lateConnection
)

// These charges are about a node. The attempt that a row gets for them has only that node and a start.
const (
	halt charge = lateConnection << (1 + iota)
	lostLeader
	lostSession
	// slowRecovery is that a node has not answered, repaired its disk or got its vote within the long limit.
	slowRecovery
	// lag is that it has not followed the leader, which includes its repair and its vote.
	lag
	// unsettled is that it has not accepted connections, adopted its voters, learned an outcome or fallen silent.
	unsettled
	flood
	// noWrites is that the core has served no write, although the node applies some.
	noWrites
)

// disturbance holds the charges that only a cluster without any trouble can incur.
const disturbance = singleFailure | lostLeader | lostSession

// excuse is a circumstance in which a correct protocol may fail to do something.
type excuse struct {
	// name is that of its scenario in testdata/excuses.yaml, and ends the ID of its message.
	name    string
	waives  charge
	applies func(m *monitor, a *attempt, now time.Duration) bool
}

// excuses gets no further row. If a generated run raises a false alarm, ask whether it can show liveness at all, and if
// not, let the generator waive it. Of several rows that apply, a verdict names the first.
var excuses = []excuse{
	// The request.
	{"unsupported", unanswered | unserved, (*monitor).isUnsupported},
	{"declined", unanswered, (*monitor).isDeclined},
	{"expired-retry", unanswered | unserved, (*monitor).isExpiredRetry},
	{"retry", unserved, (*monitor).isRetry},
	{"real-retry", nodeFailure | unserved, (*monitor).isRealRetry},
	{"no-true-answer", nodeFailure | unserved, (*monitor).mayHaveNoTrueAnswer},
	{"change-of-members", nodeFailure | unserved, (*monitor).isChangeOfMembers},
	// The faults.
	{"degraded-links", failure | slowRecovery | unsettled, (*monitor).areLinksDegraded},
	{"outside-core", failure, (*monitor).isOutsideCore},
	{"large-messages-lost", nodeFailure | lag | unsettled | flood, (*monitor).areLargeMessagesLost},
	{"damaged-node", halt, (*monitor).isDamaged},
	{"locked-by-loss", steadyFailure, (*monitor).mayMeetLockOfLoss},
	{"duplicate-vote", singleFailure, (*monitor).mayBeVotedTwice},
	// The clients and their load.
	{"client-starting", failure, (*monitor).isUnsent},
	{"timeout-below-settings", owed, (*monitor).isTimeoutBelowSettings},
	{"write-conflict", nodeFailure | lateAnswer, (*monitor).mayHaveStartedOver},
	{"gave-up-early", nodeFailure, (*monitor).hasGivenUpEarly},
	{"gave-up-at-once", coreFailure, (*monitor).hasGivenUpAtOnce},
	{"lock-conflict", nodeFailure, (*monitor).isRefusedOverLock},
	{"lock-wait", singleFailure, (*monitor).mayWaitForLock},
	{"overload", nodeFailure, (*monitor).isRefusedUnderLoad},
	{"late-for-all", noWrites, (*monitor).isOverloaded},
	{"busy-server", lateConnection, (*monitor).isServerBusy},
	// The settings.
	{"tight-timeouts", disturbance, (*monitor).areTimeoutsTight},
	{"wrong-clock", disturbance, (*monitor).hasWrongClock},
	{"faulty-peer", disturbance, (*monitor).hasFaultyPeer},
	{"planned-election", lostLeader, (*monitor).electsWithoutFault},
	{"no-replication", lag, (*monitor).waivesConvergence},
}

// findExcuse returns the name of the first row that frees an attempt of one of the charges, or "".
func (m *monitor) findExcuse(c charge, a *attempt, now time.Duration) string {
	for i := range m.excuses {
		if e := &m.excuses[i]; e.waives&c != 0 && e.applies(m, a, now) {
			return e.name
		}
	}
	return ""
}

func (m *monitor) isExcused(c charge, a *attempt, now time.Duration) bool {
	return m.findExcuse(c, a, now) != ""
}

func (m *monitor) isNodeExcused(c charge, id protocols.NodeID, now time.Duration) bool {
	return m.isExcused(c, &attempt{node: id, start: now}, now)
}

// describeExcused describes a debt that is no violation, and names its excuse. Without one, faults have kept
// the debt from outlasting a period.
func (m *monitor) describeExcused(d debt, now time.Duration) i18n.Message {
	why := i18n.New("check.liveness.interrupted")
	if d.excuse != "" {
		why = i18n.New("check.liveness.excused", "Excuse", i18n.New("check.liveness.excuse."+d.excuse))
	}
	return i18n.Sentences(m.describe(d, now), why)
}

func (*monitor) isUnsupported(a *attempt, _ time.Duration) bool {
	return a.refusal == protocols.Unsupported && !isPlain(a.command)
}

// A store may decline plain requests, as it does above a quota.
func (*monitor) isDeclined(a *attempt, _ time.Duration) bool {
	return isPlain(a.command) && (a.refusal == protocols.Declined || a.refusal == protocols.Unsupported)
}

func (*monitor) isExpiredRetry(a *attempt, _ time.Duration) bool {
	return a.isRetry && a.refusal == protocols.SessionExpired
}

// A node that gets only retries may never get the request that would settle their debt.
func (*monitor) isRetry(a *attempt, _ time.Duration) bool { return a.isRetry }

// A real client returns to its first node, so it could not settle the debt of another.
func (m *monitor) isRealRetry(a *attempt, _ time.Duration) bool { return a.isRetry && m.run.Real }

// If the first attempt has both committed and aborted, no answer to a retry is true.
func (m *monitor) mayHaveNoTrueAnswer(a *attempt, _ time.Duration) bool {
	return a.isRetry && m.run.Expect.Properties["ac1"] == expect.Any
}

// Only the leader need accept a change.
func (*monitor) isChangeOfMembers(a *attempt, _ time.Duration) bool {
	_, isChange := a.command.(protocols.Reconfigure)
	return isChange
}

func (m *monitor) areLinksDegraded(*attempt, time.Duration) bool {
	m.currentCore()
	return m.state.Health.LinksDegraded
}

func (m *monitor) isOutsideCore(a *attempt, now time.Duration) bool {
	return !a.isOwed || !m.isOwed(a, now)
}

// A faulty leader may then stay until a client sends a large message, and a transfer of the log starts again and again.
func (m *monitor) areLargeMessagesLost(*attempt, time.Duration) bool {
	m.currentCore()
	return len(m.state.Health.FaultyMTUs) > 0
}

func (m *monitor) isDamaged(a *attempt, now time.Duration) bool {
	return m.run.Faults.ExplainsHalt(a.node, now, &m.run.Setup.Protocol)
}

// A lost message makes a transaction keep its locks. That may be an earlier attempt at the same request.
func (m *monitor) mayMeetLockOfLoss(a *attempt, _ time.Duration) bool {
	return len(a.keys) > 0 && (a.isContended || a.isRetry) && a.start < m.lossAt+m.timing.timeout
}

// Only a participant's first NO says that a condition has failed, and its answer to a duplicate may arrive before that.
func (*monitor) mayBeVotedTwice(a *attempt, _ time.Duration) bool {
	return a.refusal == protocols.Aborted && a.mayBeVotedTwice
}

// A client's program may wait for its node, but also for a busy machine.
func (m *monitor) isUnsent(a *attempt, _ time.Duration) bool {
	return m.run.Real && a.refusal == measure.ClientStarting
}

func (m *monitor) isTimeoutBelowSettings(a *attempt, _ time.Duration) bool {
	return m.run.Setup.Clients[a.client-1].Timeout < time.Duration(m.guarantees.ServingTicks)*m.run.Setup.Tick
}

func (m *monitor) mayHaveStartedOver(a *attempt, _ time.Duration) bool {
	return a.isContended && m.isOptimisticWrite(a)
}

// hasGivenUpEarly reports whether a client has timed out sooner than the load and the links can take.
func (m *monitor) hasGivenUpEarly(a *attempt, now time.Duration) bool {
	backlog := max(a.backlog, m.backlog(now))
	return a.refusal == "" && now-a.start < backlog+m.timing.clientRoundTrip+latenciesPerRequest*m.timing.latencyOf(a.bytes)
}

// hasGivenUpAtOnce reports whether a client has timed out before even a typical answer. A slow server may lead for as
// long as it answers within the failure timeout.
func (m *monitor) hasGivenUpAtOnce(a *attempt, now time.Duration) bool {
	wait := m.timing.usualResponse
	for id := protocols.NodeID(1); int(id) <= len(m.nodes); id++ {
		if m.state.IsRunning(id) && m.state.IsImpaired(id) && !slices.Contains(m.state.Health.HungDisks, id) {
			wait = m.timing.usualResponse + m.timing.timeout
		}
	}
	return a.refusal == "" && now-a.start < wait
}

func (*monitor) isRefusedOverLock(a *attempt, _ time.Duration) bool {
	return a.refusal != "" && a.isContended
}

func (*monitor) mayWaitForLock(a *attempt, _ time.Duration) bool { return a.isContended }

func (m *monitor) isRefusedUnderLoad(a *attempt, now time.Duration) bool {
	return a.refusal != "" && (a.backlog > m.timing.timeout || m.isOverloaded(a, now))
}

func (m *monitor) isOverloaded(_ *attempt, now time.Duration) bool {
	return m.backlog(now) > m.timing.timeout
}

// A request for a connection may wait behind the applications' load, which is not known.
func (m *monitor) isServerBusy(a *attempt, now time.Duration) bool {
	return now-m.nodes[a.node-1].deliveredAt < m.recovery.limit/2
}

func (m *monitor) areTimeoutsTight(*attempt, time.Duration) bool {
	return !m.timing.areTimeoutsSufficient(m.largestRequest)
}

func (m *monitor) hasWrongClock(*attempt, time.Duration) bool {
	return slices.ContainsFunc(m.currentCore().Nodes, func(id protocols.NodeID) bool {
		return m.state.World.Nodes[id-1].Clock.Drift != 0 || m.run.Faults.EditOf(id).Tick != 0
	})
}

// hasFaultyPeer reports whether a server outside the core can disturb it with messages.
func (m *monitor) hasFaultyPeer(*attempt, time.Duration) bool {
	nodes := m.currentCore().Nodes
	for id := protocols.NodeID(1); int(id) <= len(m.nodes); id++ {
		isReached := func(peer protocols.NodeID) bool { return m.state.World.Network.Reachable(id, peer) }
		if !slices.Contains(nodes, id) && m.state.IsRunning(id) && slices.ContainsFunc(nodes, isReached) {
			return true
		}
	}
	return false
}

func (m *monitor) electsWithoutFault(*attempt, time.Duration) bool {
	return m.guarantees.ElectsWithoutFault
}

func (m *monitor) waivesConvergence(*attempt, time.Duration) bool {
	return slices.Contains(m.guarantees.Waived, property.Convergence)
}
