package zkmodel

import (
	"maps"
	"slices"
	"time"

	"quorumlab/checker/faultlog"
	"quorumlab/checker/invariant"
	"quorumlab/checker/property"
	"quorumlab/checker/record"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
	"quorumlab/sim"
)

// The slack that the check of session expiry allows. The leader may take expiryTicks timer ticks to
// notice that a ZooKeeper session has timed out, and expiryCommitTime to replicate its expiry.
const (
	expiryTicks      = 3
	expiryCommitTime = 3 * time.Second
)

// expiryChecker checks that ZooKeeper expires the session of a crashed client in time. It stops
// checking at the first fault other than a client's crash, because such a fault may cause an
// election, and a new leader restarts the timeouts of all sessions.
//
// A session ends when the leader commits its expiry. Another server may learn of that much later, for
// example if it is receiving a snapshot.
type expiryChecker struct {
	faults *faultlog.FaultTracker
	// leader is the server that has most recently become the leader, or 0.
	leader protocols.NodeID
	// lastCommit is when a leader last applied a log entry.
	lastCommit time.Duration
	// sessions holds the current session of each client that is up.
	sessions map[protocols.NodeID]clientSession
	// orphans are the sessions of crashed clients that have not been checked yet.
	orphans []orphanSession
	// expired counts the sessions of crashed clients that expired in time.
	expired uint64
	// violation describes the first session that expired too late, or is empty.
	violation i18n.Message
	// step is the number of the simulator step at which a session was found to have expired too
	// late.
	step uint64
}

// expiryMonitor defines the monitor of property.SessionExpiry, which watches the runs that expect that property.
func expiryMonitor() record.MonitorDefinition {
	return record.MonitorDefinition{
		Property: property.SessionExpiry, Rank: record.RankTiming, Needs: simulatorEvidence(),
		New: func(run record.MonitoredRun) record.Monitor {
			if !run.Expect.Names(property.SessionExpiry) {
				return nil
			}
			return &expiryChecker{faults: run.Faults, sessions: map[protocols.NodeID]clientSession{}}
		},
	}
}

// CheckStep implements record.Monitor.
func (c *expiryChecker) CheckStep(view invariant.View, step *sim.Step) {
	for _, effect := range step.Effects {
		if note, ok := effect.(protocols.Note); ok {
			c.observeNote(view, step, &note)
		}
	}
	c.observe(view, step)
}

// clientSession is a ZooKeeper session.
type clientSession struct {
	id      int64
	timeout time.Duration
}

// orphanSession is a session whose client has crashed.
type orphanSession struct {
	clientSession
	client    protocols.NodeID
	crashedAt time.Duration
	// attachment is the number of the session's latest connection that any server has known of.
	attachment uint64
	// deadline is when the session must have ended, unless the leader has a backlog.
	deadline time.Duration
}

// restartTimeout sets the deadline of a session that has last been renewed at the given time.
func (o *orphanSession) restartTimeout(view invariant.View, now time.Duration) {
	o.deadline = now + o.timeout*4/3 + expiryTicks*view.Setup().Tick + expiryCommitTime
}

// followReopening restarts the timeout if the given server is the first to have moved the session to
// a new connection. A request to do so that the client sent before its crash may wait in a server's
// queue for a long time, and renews the session when it is committed.
func (o *orphanSession) followReopening(view invariant.View, server protocols.NodeID, now time.Duration) {
	if session, open := sessionAt(view, server, o.id); open && session.Attachment > o.attachment {
		o.attachment, o.timeout = session.Attachment, time.Duration(session.Timeout)*time.Millisecond
		o.restartTimeout(view, now)
	}
}

// sessionAt returns the session with the given ID at a node, and reports whether the node is a
// running server that has this session.
func sessionAt(view invariant.View, node protocols.NodeID, id int64) (session tree.Session, open bool) {
	if server, is := protocols.As[*zookeeper.Server](view.Node(node)); is {
		session, open = server.StateMachine().(*tree.Tree).Sessions[id]
	}
	return session, open
}

// observeNote records the ID and the timeout of a session when its client connects. It also follows
// the leader and its commits. The leader can change without a fault, as when Zab runs out of zxids.
func (c *expiryChecker) observeNote(view invariant.View, step *sim.Step, note *protocols.Note) {
	switch {
	case note.Kind == protocols.Leading && int(step.Node) <= view.Setup().Servers():
		c.leader = step.Node
		for i := range c.orphans {
			c.orphans[i].restartTimeout(view, step.Time)
		}
	case note.Kind == protocols.Delivered && step.Node == c.leader:
		c.lastCommit = step.Time
	case note.Kind == zookeeper.Connected:
		c.sessions[step.Node] = clientSession{id: int64(note.Term), timeout: time.Duration(note.Slot) * time.Millisecond}
	}
}

// observe checks that the ZooKeeper sessions of crashed clients expire in time. If a client crashes
// in this simulator step, it sets a deadline for that client's session. It then checks the sessions
// whose deadlines have passed.
func (c *expiryChecker) observe(view invariant.View, step *sim.Step) {
	if step.Stopped == 0 && len(c.orphans) == 0 {
		return
	}
	if session, connected := c.sessions[step.Stopped]; connected {
		delete(c.sessions, step.Stopped)
		orphan := orphanSession{clientSession: session, client: step.Stopped, crashedAt: step.Time}
		orphan.restartTimeout(view, step.Time)
		for server := range protocols.NodeID(view.Setup().Servers()) {
			orphan.followReopening(view, server+1, step.Time)
		}
		c.orphans = append(c.orphans, orphan)
	}
	for i := 0; i < len(c.orphans) && step.Node != 0; i++ {
		c.orphans[i].followReopening(view, step.Node, step.Time)
	}
	waiting := c.orphans[:0]
	for _, orphan := range c.orphans {
		if step.Time < orphan.deadline || !c.check(view, step, &orphan) {
			waiting = append(waiting, orphan)
		}
	}
	c.orphans = waiting
}

// check is called once the deadline of a crashed client's session has passed. It records a violation
// if the leader still has the session. It returns false if the session must be checked again later,
// because there is no leader or the expiry may be waiting behind other operations.
func (c *expiryChecker) check(view invariant.View, step *sim.Step, orphan *orphanSession) (isDone bool) {
	if !c.violation.IsZero() || c.faults.HasAffectedServers(view.Setup().Servers()) {
		return true
	}
	if c.leader == 0 || record.LeaderOf(view, c.leader) != c.leader {
		return false
	}
	if _, open := sessionAt(view, c.leader, orphan.id); !open {
		c.expired++
		return true
	}
	if c.hasBacklog(view, step.Time, orphan) {
		return false
	}
	c.violation = i18n.New("check.session-expiry.late", "Client", view.Setup().Name(orphan.client), "CrashedAt", orphan.crashedAt,
		"Server", view.Setup().Name(c.leader), "Timeout", orphan.timeout, "At", step.Time)
	c.step = step.Number
	return true
}

// hasBacklog reports whether the leader is still committing operations that it proposed before the
// orphan's deadline, or the expiries that precede the orphan's. The log is a queue, so an expiry cannot overtake them.
func (c *expiryChecker) hasBacklog(view invariant.View, now time.Duration, orphan *orphanSession) bool {
	server, _ := protocols.As[*zookeeper.Server](view.Node(c.leader))
	if server.Expiring[orphan.id] && slices.Sorted(maps.Keys(server.Expiring))[0] < orphan.id {
		orphan.deadline = now + expiryCommitTime
	}
	proposedAt := time.Duration(server.StateMachine().(*tree.Tree).Time) * time.Millisecond // This is a reading of the leader's clock.
	return now-c.lastCommit < expiryCommitTime && proposedAt <= view.Clock(c.leader, orphan.deadline)
}

// Verdicts says whether the ZooKeeper sessions of crashed clients expired in time. It is unknown if
// no session was due to expire.
func (c *expiryChecker) Verdicts() []verdict.Verdict {
	v := verdict.Verdict{Property: property.SessionExpiry, Status: verdict.Holds, Exercised: c.expired}
	switch {
	case !c.violation.IsZero():
		v.Status, v.Detail, v.Step, v.Exercised = verdict.Violated, c.violation, c.step, c.expired+1
	case c.expired == 0:
		v.Status, v.Detail = verdict.Unknown, i18n.New("check.session-expiry.none-due")
	}
	return []verdict.Verdict{v}
}
