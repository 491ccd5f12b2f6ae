package runner

import (
	"fmt"
	"slices"
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
	"quorumlab/sim"
)

// An expiry may take expiryTicks to be noticed and expiryCommitTime to be replicated.
const (
	expiryTicks      = 3
	expiryCommitTime = 3 * time.Second
)

// expiryChecker checks the property SessionExpiry. A new leader gives every session its whole
// timeout again, so the check ends with the first fault that is not the crash of a client.
type expiryChecker struct {
	phases *phases
	// sessions holds the current session of each client that is up.
	sessions map[protocols.NodeID]clientSession
	// orphans are the sessions of crashed clients that have not been checked yet.
	orphans []orphanSession
	// expired counts the sessions that ended in time.
	expired uint64
	// violation describes the first session that did not, and step is when that was noticed.
	violation string
	step      uint64
}

// clientSession is a session of the coordination service.
type clientSession struct {
	id      int64
	timeout time.Duration
}

// orphanSession is a session whose client has crashed.
type orphanSession struct {
	clientSession
	client    protocols.NodeID
	crashedAt time.Duration
	// deadline is when the session must have ended at every server.
	deadline time.Duration
}

// Heard implements listener.
func (c *expiryChecker) Heard(_ *sim.World, step *sim.Step, note *protocols.Note) {
	if note.Kind == zookeeper.Connected {
		c.sessions[step.Node] = clientSession{id: int64(note.Term), timeout: time.Duration(note.Slot) * time.Millisecond}
	}
}

// Observe implements sim.Observer.
func (c *expiryChecker) Observe(w *sim.World, step *sim.Step) {
	if session, connected := c.sessions[step.Stopped]; connected {
		delete(c.sessions, step.Stopped)
		deadline := step.Time + session.timeout*4/3 + expiryTicks*w.Setup().Tick + expiryCommitTime
		c.orphans = append(c.orphans, orphanSession{clientSession: session, client: step.Stopped, crashedAt: step.Time, deadline: deadline})
	}
	c.orphans = slices.DeleteFunc(c.orphans, func(orphan orphanSession) bool {
		if step.Time < orphan.deadline {
			return false
		}
		c.check(w, step, orphan)
		return true
	})
}

// check looks for a session whose deadline has come.
func (c *expiryChecker) check(w *sim.World, step *sim.Step, orphan orphanSession) {
	servers := w.Setup().Servers()
	affectsServers := func(s span) bool { return s.place.fault != sim.CrashNode || int(s.place.node) <= servers }
	if c.violation != "" || slices.ContainsFunc(c.phases.spans, affectsServers) {
		return
	}
	for _, cell := range w.Nodes[:servers] {
		server, _ := protocols.As[*zookeeper.Server](cell.Node)
		if _, open := server.StateMachine().(*tree.Tree).Sessions[orphan.id]; open {
			c.violation = fmt.Sprintf("%s crashed at %v, but %s still had its session of %v at %v",
				w.Setup().Name(orphan.client), rounded(orphan.crashedAt), w.Setup().Name(cell.ID), orphan.timeout, rounded(step.Time))
			c.step = step.Number
			return
		}
	}
	c.expired++
}

func (c *expiryChecker) verdict() verdict.Verdict {
	v := verdict.Verdict{Property: SessionExpiry, Status: verdict.Holds, Exercised: c.expired}
	switch {
	case c.violation != "":
		v.Status, v.Detail, v.Step, v.Exercised = verdict.Violated, i18n.Plain(c.violation), c.step, c.expired+1
	case c.expired == 0:
		v.Status, v.Detail = verdict.Unknown, i18n.Plain("no session of a crashed client was due to expire while the servers were healthy")
	}
	return v
}
