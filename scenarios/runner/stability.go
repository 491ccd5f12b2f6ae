package runner

import (
	"fmt"
	"slices"
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zookeeper"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// watchTiming adds the checkers of Stability and SessionExpiry, if the run expects them.
func (x *Execution) watchTiming(heard *noteWatcher) {
	if _, expected := x.run.Expect.Properties[Stability]; expected {
		x.stability = &stabilityChecker{phases: &x.phases, until: firstFault(x.run)}
		heard.listeners = append(heard.listeners, x.stability)
		x.sim.Watch(x.stability)
	}
	if _, expected := x.run.Expect.Properties[SessionExpiry]; expected {
		x.expiry = &expiryChecker{phases: &x.phases, sessions: map[protocols.NodeID]clientSession{}}
		heard.listeners = append(heard.listeners, x.expiry)
		x.sim.Watch(x.expiry)
	}
}

// firstFault returns the time of the first entry of a timeline that is not narration, or
// sim.Forever if there is none.
func firstFault(run *spec.Run) time.Duration {
	at := slices.IndexFunc(run.Timeline, func(entry spec.Entry) bool { return !entry.Narrates() })
	if at < 0 {
		return sim.Forever
	}
	return run.Timeline[at].At
}

// stabilityChecker checks the property Stability. Candidates may compete while a cluster starts,
// so the check begins once all servers follow the same leader. It ends with the first fault or
// planned change of leader.
type stabilityChecker struct {
	phases *phases
	until  time.Duration
	// leader is the node that all servers follow, or 0 while the cluster starts.
	leader protocols.NodeID
	// steps counts the steps that were checked.
	steps uint64
	// violation describes the first disruption, and step is its number.
	violation string
	step      uint64
}

// active reports whether a step is still to be checked.
func (c *stabilityChecker) active(step *sim.Step) bool {
	return c.violation == "" && step.Time < c.until && len(c.phases.spans) == 0
}

// Observe implements sim.Observer.
func (c *stabilityChecker) Observe(w *sim.World, step *sim.Step) {
	if !c.active(step) || step.Node == 0 || int(step.Node) > w.Setup().Servers() {
		return
	}
	if c.leader == 0 {
		c.leader = commonLeader(w)
		return
	}
	c.steps++
	switch {
	case leaderOf(w, step.Node) == c.leader:
	case step.Node == c.leader:
		c.violate(w, step, "stopped leading")
	default:
		c.violate(w, step, "stopped following "+w.Setup().Name(c.leader))
	}
}

// Heard implements listener.
func (c *stabilityChecker) Heard(w *sim.World, step *sim.Step, note *protocols.Note) {
	switch {
	case note.Kind == protocols.TransferringLeadership:
		c.until = min(c.until, step.Time)
	case c.leader == 0 || !c.active(step):
	case note.Kind == zookeeper.Suspended:
		c.violate(w, step, "was disconnected")
	case note.Kind == zookeeper.Ended:
		c.violate(w, step, "lost its session")
	}
}

func (c *stabilityChecker) violate(w *sim.World, step *sim.Step, what string) {
	c.violation = fmt.Sprintf("%s %s at %v, although nothing had failed", w.Setup().Name(step.Node), what, rounded(step.Time))
	c.step = step.Number
}

func (c *stabilityChecker) verdict() verdict.Verdict {
	v := verdict.Verdict{Property: Stability, Status: verdict.Holds, Exercised: c.steps}
	switch {
	case c.violation != "":
		v.Status, v.Detail, v.Step = verdict.Violated, i18n.Plain(c.violation), c.step
	case c.steps == 0:
		v.Status, v.Detail = verdict.Unknown, i18n.Plain("the servers did not agree on a leader before the first fault or the end of the run")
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
