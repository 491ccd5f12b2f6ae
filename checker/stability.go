package checker

import (
	"time"

	"quorumlab/checker/invariant"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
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

// Stability defines the monitor of property.Stability, which watches the runs that expect that property.
func Stability() MonitorDefinition {
	return MonitorDefinition{
		Property: property.Stability, Rank: RankTiming, Needs: []invariant.Evidence{invariant.Time, invariant.Faults, invariant.History},
		New: func(run MonitoredRun) Monitor {
			if !run.Expect.Names(property.Stability) {
				return nil
			}
			return &stabilityChecker{faults: run.Faults, until: run.FirstFault}
		},
	}
}

// CheckStep implements Monitor.
func (c *stabilityChecker) CheckStep(view invariant.View, step *sim.Step) {
	for _, effect := range step.Effects {
		if note, ok := effect.(protocols.Note); ok {
			c.observeNote(view, step, &note)
		}
	}
	c.observe(view, step)
}

// shouldCheck reports whether the property that the leader does not change still applies at the
// given simulator step. The property stops applying after a fault, a leadership transfer or its
// first violation.
func (c *stabilityChecker) shouldCheck(step *sim.Step) bool {
	return c.violation.IsZero() && step.Time < c.until && len(c.faults.spans) == 0
}

// observe checks that the leader does not change in a run without faults. The server that acted in
// the given simulator step must still follow the leader on which all servers first agreed.
func (c *stabilityChecker) observe(view invariant.View, step *sim.Step) {
	if !c.shouldCheck(step) || step.Node == 0 || int(step.Node) > view.Setup().Servers() {
		return
	}
	if c.leader == 0 {
		c.leader, c.agreedAt = commonLeader(view), step.Time
		return
	}
	c.steps++
	switch {
	case LeaderOf(view, step.Node) == c.leader:
	case step.Node == c.leader:
		c.recordViolation(step, i18n.New("check.stability.stopped-leading", "Node", view.Setup().Name(step.Node), "At", step.Time))
	case c.mayHearElection(view, step):
	default:
		c.recordViolation(step, i18n.New("check.stability.stopped-following", "Node", view.Setup().Name(step.Node), "Leader", view.Setup().Name(c.leader), "At", step.Time))
	}
}

// mayHearElection reports whether the server that acts in step may still receive a message that was
// sent before all servers agreed on the leader. The last heartbeat of a rival, or the leader's own
// request for votes, can make a follower doubt its leader until the next heartbeat. That takes at
// most a tick.
func (c *stabilityChecker) mayHearElection(view invariant.View, step *sim.Step) bool {
	delay := c.faults.normal(c.leader, step.Node).Delay
	return step.Time <= c.agreedAt+max(delay.Min, delay.Max)+view.Setup().Tick
}

// observeNote records a violation if a node reports that a ZooKeeper client was disconnected or
// lost its session, although there has been no fault.
func (c *stabilityChecker) observeNote(view invariant.View, step *sim.Step, note *protocols.Note) {
	switch {
	// A change of the members, which a ZooKeeper client can request, may remove the leader. Zab and
	// Paxos report their initial members with Term 0.
	case note.Kind == protocols.TransferringLeadership, note.Kind == protocols.MembershipChanged && note.Term != 0:
		c.until = min(c.until, step.Time)
	case c.leader == 0 || !c.shouldCheck(step):
	case note.Kind == protocols.Suspended:
		c.recordViolation(step, i18n.New("check.stability.disconnected", "Node", view.Setup().Name(step.Node), "At", step.Time))
	case note.Kind == protocols.ExpiryLearned:
		c.recordViolation(step, i18n.New("check.stability.session-lost", "Node", view.Setup().Name(step.Node), "At", step.Time))
	}
}

// recordViolation records that a cluster which should have stayed stable did not: in the given
// simulator step, a server lost its leader or a client lost its connection. No later steps are
// checked.
func (c *stabilityChecker) recordViolation(step *sim.Step, detail i18n.Message) {
	c.violation, c.step = detail, step.Number
}

// Verdicts returns the result of the stability check: while there were no faults, the leader must
// not have changed and clients must not have lost their connections. The result is unknown if no
// simulator step was checked.
func (c *stabilityChecker) Verdicts() []verdict.Verdict {
	v := verdict.Verdict{Property: property.Stability, Status: verdict.Holds, Exercised: c.steps}
	switch {
	case !c.violation.IsZero():
		v.Status, v.Detail, v.Step = verdict.Violated, c.violation, c.step
	case c.steps == 0:
		v.Status, v.Detail = verdict.Unknown, i18n.New("check.stability.no-leader")
	}
	return []verdict.Verdict{v}
}

// LeaderOf returns the leader that a server follows, which may be itself, or 0 if it has none.
func LeaderOf(view invariant.View, server protocols.NodeID) protocols.NodeID {
	if replicator, ok := protocols.As[protocols.Replicator](view.Node(server)); ok {
		return replicator.CurrentLeader()
	}
	return 0
}

// commonLeader returns the leader that all servers follow, or 0 if they do not agree on one.
func commonLeader(view invariant.View) protocols.NodeID {
	leader := LeaderOf(view, 1)
	for id := 2; id <= view.Setup().Servers(); id++ {
		if LeaderOf(view, protocols.NodeID(id)) != leader {
			return 0
		}
	}
	return leader
}
