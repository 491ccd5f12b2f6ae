package checker

import (
	"cmp"
	"slices"
	"time"

	"quorumlab/checker/invariant"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/display"
	"quorumlab/protocols/external"
	"quorumlab/protocols/external/maelstrom"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// Progress needs the whole time limit to pass before it holds, and needs every node to serve clients. Catch-up asks only
// that the cluster comes back together once, so a program's run can end as soon as it has.

// idleLeadership is for how long a leader that gets no request must stay in office.
const idleLeadership = 2 * time.Second

// reportedNode is what a node has said of itself since it started.
type reportedNode struct {
	role          string
	term, applied uint64
}

// catchUpMonitor checks property.CatchUp.
type catchUpMonitor struct {
	run   MonitoredRun
	nodes []reportedNode
	// healthy lists the voters that must catch up.
	healthy []protocols.NodeID
	// calmSince is the last time at which a fault began or ended, and now the time of the last step.
	calmSince, now time.Duration
	// leader is the only leader, whose term all healthy nodes have had since the time ledSince. It is 0 if there is none.
	leader   protocols.NodeID
	ledSince time.Duration
	// leaders counts the nodes that have become the leader since calmSince.
	leaders int
	// isRequested is true if the leader has had a request since ledSince. target is the index that it had applied when it
	// first answered a client with success after that, or 0. A no-op thus counts for nothing.
	isRequested bool
	target      uint64
	// hasCaughtUp is true if the property has been met since calmSince.
	hasCaughtUp bool
	result      Verdict
}

// CatchUp defines the monitor of property.CatchUp, which watches the runs that expect that property. The nodes must
// report their roles with their terms, as those do that have the invariant "election-safety".
func CatchUp() MonitorDefinition {
	return MonitorDefinition{
		Property: property.CatchUp, Rank: RankTiming, Needs: []invariant.Evidence{invariant.Time, invariant.Faults, invariant.History},
		New: func(run MonitoredRun) Monitor {
			if !run.Expect.Names(property.CatchUp) || !run.Setup.Protocol.HasInvariant("election-safety") {
				return nil
			}
			return &catchUpMonitor{run: run, nodes: make([]reportedNode, run.Setup.Servers()), calmSince: -1, result: Verdict{Property: property.CatchUp}}
		},
	}
}

// CheckStep implements Monitor.
func (m *catchUpMonitor) CheckStep(_ invariant.View, step *sim.Step) {
	limit := m.run.Expect.Liveness
	if limit == 0 || m.result.Status == verdict.Violated {
		return
	}
	if m.now = step.Time; m.run.Faults.changedAt > m.calmSince || m.now == m.calmSince { // Several faults may share an instant.
		m.calmSince, m.hasCaughtUp, m.leaders = m.run.Faults.changedAt, false, 0
		m.healthy = m.run.State().requiredNodes(m.calmSince)
		m.findLeader()
	}
	if step.Stopped != 0 && int(step.Stopped) <= len(m.nodes) {
		m.nodes[step.Stopped-1] = reportedNode{}
	}
	if step.Node != 0 && int(step.Node) <= len(m.nodes) {
		m.observe(step)
	}
	if m.hasCaughtUp || len(m.healthy) == 0 {
		return
	}
	if m.isRequested {
		m.hasCaughtUp = m.target > 0 && !slices.ContainsFunc(m.healthy, m.isBehind)
	} else {
		m.hasCaughtUp = m.leader != 0 && m.now-m.ledSince >= min(idleLeadership, limit/2)
	}
	if !m.hasCaughtUp && m.now-m.calmSince >= limit && !m.run.State().Health.LinksDegraded {
		m.result.Status, m.result.Step, m.result.Exercised = verdict.Violated, step.Number, 1
		m.result.Detail = i18n.Sentences(i18n.New("check.catch-up.calm", "For", limit), m.describeDebt(), m.describeNodes())
	}
}

func (m *catchUpMonitor) isBehind(id protocols.NodeID) bool { return m.nodes[id-1].applied < m.target }

// observe records what a node has received and reported in a step.
func (m *catchUpMonitor) observe(step *sim.Step) {
	n := &m.nodes[step.Node-1]
	if _, ok := step.Event.(protocols.Requested); ok && step.Node == m.leader {
		m.isRequested = true
	}
	for _, effect := range step.Effects {
		switch note, _ := effect.(protocols.Note); note.Kind {
		case protocols.Role:
			n.role, n.term = note.Text, note.Term
			if note.Text == "leader" {
				m.leaders++
			}
			if slices.Contains(m.healthy, step.Node) {
				m.findLeader()
			}
		case protocols.Delivered, protocols.Restored:
			n.applied = note.Slot
		}
	}
	if step.Node == m.leader && m.isRequested && m.target == 0 && slices.ContainsFunc(step.Effects, isSuccess) {
		m.target = n.applied
	}
}

// isSuccess reports whether an effect answers a request with success, even if its client no longer waits.
func isSuccess(effect protocols.Effect) bool {
	switch e := effect.(type) {
	case protocols.Reply:
		answer, _ := e.Result.(external.Answer)
		return e.Refusal == "" && maelstrom.ParseHeader(answer.Body).Type != "error"
	case protocols.Note:
		late, isLate := e.Value.(maelstrom.IgnoredReply)
		return isLate && maelstrom.ParseHeader(late.Message.Body).Type != "error"
	}
	return false
}

// findLeader begins to watch the node that all others follow, if there is one.
func (m *catchUpMonitor) findLeader() {
	m.leader, m.ledSince, m.isRequested, m.target = 0, m.now, false, 0
	var leader protocols.NodeID
	for _, id := range m.healthy {
		n := &m.nodes[id-1]
		if n.term != m.nodes[m.healthy[0]-1].term || n.role == "leader" && leader != 0 {
			return
		}
		if n.role == "leader" {
			leader = id
		}
	}
	m.leader = leader
}

// describeDebt says what the cluster has failed to do.
func (m *catchUpMonitor) describeDebt() i18n.Message {
	switch leader := m.run.Setup.Name(m.leader); {
	case m.leaders > 2 && (m.leader == 0 || m.now-m.ledSince < idleLeadership):
		return i18n.New("check.catch-up.unstable", "Count", m.leaders)
	case m.leader == 0:
		return i18n.New("check.catch-up.no-leader")
	case !m.isRequested:
		return i18n.New("check.catch-up.late-leader", "Node", leader, "For", roundTime(m.now-m.ledSince))
	case m.target == 0:
		return i18n.New("check.catch-up.no-commit", "Node", leader, "For", roundTime(m.now-m.ledSince))
	default:
		behind := m.healthy[slices.IndexFunc(m.healthy, m.isBehind)]
		return i18n.New("check.catch-up.behind", "Node", m.run.Setup.Name(behind), "Index", m.target, "Leader", leader)
	}
}

// describeNodes lists the role, the term and the last applied index of each healthy node.
func (m *catchUpMonitor) describeNodes() i18n.Message {
	var nodes []i18n.Message
	for _, id := range m.healthy {
		n := &m.nodes[id-1]
		nodes = append(nodes, i18n.New("check.catch-up.node", "Node", m.run.Setup.Name(id), "Role", display.Word(cmp.Or(n.role, "unknown")), "Term", n.term, "Index", n.applied))
	}
	return i18n.New("check.catch-up.nodes", "Nodes", i18n.Clauses(nodes...))
}

// Verdicts implements Monitor.
func (m *catchUpMonitor) Verdicts() []Verdict {
	v := m.result
	switch {
	case v.Status == verdict.Violated:
	case m.run.Expect.Liveness == 0:
		v.Status, v.Detail = verdict.Unknown, i18n.New("check.termination.no-limit")
	case m.hasCaughtUp:
		v.Status, v.Exercised = verdict.Holds, 1
	default:
		v.Status, v.Detail = verdict.Unknown, i18n.New("check.progress.never-calm", "For", m.run.Expect.Liveness)
	}
	return []Verdict{v}
}

// HasCaughtUp reports whether the run expects property.CatchUp, and has met it since the last fault.
func (r *Recorder) HasCaughtUp() bool {
	return slices.ContainsFunc(r.monitors[RankTiming], func(m Monitor) bool {
		catchUp, ok := m.(*catchUpMonitor)
		return ok && catchUp.hasCaughtUp
	})
}
