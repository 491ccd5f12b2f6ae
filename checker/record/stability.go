package record

import (
	"time"

	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zookeeper"
	"quorumlab/sim"
)

// stabilityChecker checks that, without faults, the leader does not change and no ZooKeeper client
// is disconnected. Candidates may compete while a cluster starts, so the check begins once all
// servers follow the same leader. It ends with the first fault or planned change of leader.
type stabilityChecker struct {
	faults *FaultTracker
	// until is the time at which the check for a stable leader ends: that of the first planned
	// fault, leadership transfer or membership change.
	until time.Duration
	// leader is the node that all servers follow, or 0 while the cluster starts.
	leader protocols.NodeID
	// agreedAt is the time at which all servers began to follow leader.
	agreedAt time.Duration
	// steps counts the simulator steps in which the leader's stability was checked.
	steps uint64
	// violation describes the first loss of the leader or of a client's connection, or is empty.
	violation i18n.Message
	// step is the number of the simulator step in which the leader or a client's connection was
	// first lost.
	step uint64
}

// shouldCheck reports whether the property that the leader does not change still applies at the
// given simulator step. The property stops applying after a fault, a leadership transfer or its
// first violation.
func (c *stabilityChecker) shouldCheck(step *sim.Step) bool {
	return c.violation.IsZero() && step.Time < c.until && len(c.faults.spans) == 0
}

// observe checks that the leader does not change in a run without faults. The server that acted in
// the given simulator step must still follow the leader on which all servers first agreed.
func (c *stabilityChecker) observe(w *sim.World, step *sim.Step) {
	if !c.shouldCheck(step) || step.Node == 0 || int(step.Node) > w.Setup().Servers() {
		return
	}
	if c.leader == 0 {
		c.leader, c.agreedAt = commonLeader(w), step.Time
		return
	}
	c.steps++
	switch {
	case leaderOf(w, step.Node) == c.leader:
	case step.Node == c.leader:
		c.recordViolation(step, i18n.New("check.stability.stopped-leading", "Node", w.Setup().Name(step.Node), "At", step.Time))
	case c.mayHearElection(w, step):
	default:
		c.recordViolation(step, i18n.New("check.stability.stopped-following", "Node", w.Setup().Name(step.Node), "Leader", w.Setup().Name(c.leader), "At", step.Time))
	}
}

// mayHearElection reports whether the server that acts in step may still receive a message that was
// sent before all servers agreed on the leader. The last heartbeat of a rival, or the leader's own
// request for votes, can make a follower doubt its leader until the next heartbeat. That takes at
// most a tick.
func (c *stabilityChecker) mayHearElection(w *sim.World, step *sim.Step) bool {
	delay := c.faults.normal(c.leader, step.Node).Delay
	return step.Time <= c.agreedAt+max(delay.Min, delay.Max)+w.Setup().Tick
}

// observeNote records a violation if a node reports that a ZooKeeper client was disconnected or
// lost its session, although there has been no fault.
func (c *stabilityChecker) observeNote(w *sim.World, step *sim.Step, note *protocols.Note) {
	switch {
	// A change of the members, which a ZooKeeper client can request, may remove the leader. Zab and
	// Paxos report their initial members with Term 0.
	case note.Kind == protocols.TransferringLeadership, note.Kind == protocols.MembershipChanged && note.Term != 0:
		c.until = min(c.until, step.Time)
	case c.leader == 0 || !c.shouldCheck(step):
	case note.Kind == zookeeper.Suspended:
		c.recordViolation(step, i18n.New("check.stability.disconnected", "Node", w.Setup().Name(step.Node), "At", step.Time))
	case note.Kind == zookeeper.ExpiryLearned:
		c.recordViolation(step, i18n.New("check.stability.session-lost", "Node", w.Setup().Name(step.Node), "At", step.Time))
	}
}

// recordViolation records that a cluster which should have stayed stable did not: in the given
// simulator step, a server lost its leader or a client lost its connection. No later steps are
// checked.
func (c *stabilityChecker) recordViolation(step *sim.Step, detail i18n.Message) {
	c.violation, c.step = detail, step.Number
}

// verdict returns the result of the stability check: while there were no faults, the leader must
// not have changed and clients must not have lost their connections. The result is unknown if no
// simulator step was checked.
func (c *stabilityChecker) verdict() verdict.Verdict {
	v := verdict.Verdict{Property: property.Stability, Status: verdict.Holds, Exercised: c.steps}
	switch {
	case !c.violation.IsZero():
		v.Status, v.Detail, v.Step = verdict.Violated, c.violation, c.step
	case c.steps == 0:
		v.Status, v.Detail = verdict.Unknown, i18n.New("check.stability.no-leader")
	}
	return v
}

// leaderOf returns the leader that a server follows, which may be itself, or 0 if it has none.
func leaderOf(w *sim.World, server protocols.NodeID) protocols.NodeID {
	if replicator, ok := protocols.As[protocols.Replicator](w.Nodes[server-1].Node); ok {
		return replicator.CurrentLeader()
	}
	return 0
}

// commonLeader returns the leader that all servers follow, or 0 if they do not agree on one.
func commonLeader(w *sim.World) protocols.NodeID {
	leader := leaderOf(w, 1)
	for id := 2; id <= w.Setup().Servers(); id++ {
		if leaderOf(w, protocols.NodeID(id)) != leader {
			return 0
		}
	}
	return leader
}
