package liveness

import (
	"slices"
	"time"

	"quorumlab/checker/record"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// duty is something that a node of the core must do. Its value is the ID of the message that says that it has not.
type duty string

// These duties are to serve requests. They take different paths through a node, so one says nothing about another.
const (
	serveRead        duty = "check.liveness.no-read"
	serveWrite       duty = "check.liveness.no-write"
	serveSwap        duty = "check.liveness.no-swap"
	serveLargeWrite  duty = "check.liveness.no-large-write"
	serveTransaction duty = "check.liveness.no-transaction"
	serveConnection  duty = "check.liveness.no-connection"
	serveChange      duty = "check.liveness.no-change"
	serveRetry       duty = "check.liveness.starved"
)

// These duties need no further request.
const (
	findLeader   duty = "check.liveness.no-leader"
	catchUp      duty = "check.liveness.behind"
	repairDisk   duty = "check.liveness.not-repaired"
	adoptVoters  duty = "check.liveness.wrong-voters"
	becomeVoter  duty = "check.liveness.no-vote"
	learnOutcome duty = "check.liveness.in-doubt"
	stopFlooding duty = "check.liveness.busy"
	fallSilent   duty = "check.liveness.not-silent"
	// answerInTime is about one request, whose client has waited beyond the time for recovery.
	answerInTime duty = "check.liveness.late"
	// explainFailure follows a request that has failed without a known cause. The network may yet show one, such as
	// a connection that was half open.
	explainFailure duty = "check.liveness.no-cause"
)

// anyNode stands for the core as a whole: an obligation of it is met by any of its nodes.
const anyNode protocols.NodeID = 0

// obligation is a duty of one node.
type obligation struct {
	duty duty
	node protocols.NodeID
	// subject is the transaction of learnOutcome, or else a client, or 0.
	subject uint64
	// isReferral is true if the node may leave the duty to the leader.
	isReferral bool
	// isPlain is true if only a plain read or write meets it.
	isPlain bool
}

// debt is an obligation that has not been met yet.
type debt struct {
	obligation
	since time.Duration
	// failures counts the requests that have failed. It is 0 for a duty that needs none.
	failures int
	// lastSeen is the last time at which the obligation was seen to be unmet.
	lastSeen time.Duration
	// excuse names the row that has last kept the debt from being a violation, or is "".
	excuse string
}

// ledger holds debts in the order in which they arose.
type ledger struct {
	debts []debt
	// limit is the time within which an obligation must be met.
	limit time.Duration
	// failuresMin is the number of failed requests that rules out chance.
	failuresMin int
}

func (l *ledger) index(o obligation) int {
	for i := range l.debts {
		if l.debts[i].obligation == o {
			return i
		}
	}
	return -1
}

// owe records that an obligation is unmet now. since is when it arose, unless it is known already.
func (l *ledger) owe(o obligation, since, now time.Duration) *debt {
	i := l.index(o)
	if i < 0 {
		i = len(l.debts)
		l.debts = append(l.debts, debt{obligation: o, since: since})
	}
	l.debts[i].lastSeen = now
	return &l.debts[i]
}

// settle records that an obligation is met.
func (l *ledger) settle(o obligation) {
	if i := l.index(o); i >= 0 {
		l.debts = slices.Delete(l.debts, i, i+1)
	}
}

// update records whether an obligation is met now. since is as for owe.
func (l *ledger) update(o obligation, isMet bool, since, now time.Duration) {
	if isMet {
		l.settle(o)
	} else {
		l.owe(o, since, now)
	}
}

// cancel forgets the debts that satisfy a condition.
func (l *ledger) cancel(condition func(debt) bool) { l.debts = slices.DeleteFunc(l.debts, condition) }

// isOverdue reports whether a debt has outlasted the limit. Only a request shows whether a node serves, so one must have
// failed after the limit. If no further request will come (isFinal), one in its second half is enough.
func (l *ledger) isOverdue(d debt, now time.Duration, isFinal bool) bool {
	if now-d.since < l.limit {
		return false
	}
	observed := d.lastSeen - d.since
	if d.failures == 0 {
		return observed >= l.limit || d.duty == explainFailure // An idle node is not sampled.
	}
	return d.failures >= l.failuresMin && (observed >= l.limit || isFinal && observed >= l.limit/2)
}

// findBinding returns the oldest debt that satisfies a condition and counts against the core c. Of a quorum only one
// node must serve, so the debt of a node that is merely in it counts if all its nodes have such a one. So does a referral.
func (l *ledger) findBinding(c *record.Core, condition func(debt) bool) (debt, bool) {
	for _, d := range l.debts {
		isFree := func(id protocols.NodeID) bool {
			return !slices.ContainsFunc(l.debts, func(other debt) bool {
				return other.node == id && condition(other) && (other.duty == d.duty || !d.isReferral && !other.isReferral)
			})
		}
		isShared := d.isReferral || slices.Contains(c.Quorum, d.node) && !slices.Contains(c.Nodes, d.node)
		if condition(d) && (!isShared || len(c.Quorum) > 0 && !slices.ContainsFunc(c.Quorum, isFree)) {
			return d, true
		}
	}
	return debt{}, false
}

// describe says what has not been done. debtor names the node.
func (d debt) describe(debtor i18n.Message, now time.Duration) i18n.Message {
	return i18n.New(string(d.duty), "Node", debtor, "Failures", d.failures, "For", record.RoundTime(now-d.since))
}
