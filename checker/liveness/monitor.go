// Package liveness checks that the healthy part of a cluster keeps working. The rule is stated in ../verified.md.
//
// A period is a time in which no fault begins or ends. In each, the monitor writes into a ledger what the core
// ([record.Core]) has yet to do for its clients (requests.go) and by itself (nodes.go). A debt that outlasts the
// ledger's limit is a violation, unless a row of the table in excuses.go waives it.
package liveness

import (
	"cmp"
	"slices"
	"time"

	"quorumlab/checker/boundedcost"
	"quorumlab/checker/expect"
	"quorumlab/checker/invariant"
	"quorumlab/checker/property"
	"quorumlab/checker/record"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// These constants are times in failure timeouts.
const (
	// RecoveryTimeouts is the time within which a core must recover, unless the scenario sets another. It is
	// long because elections are random and snapshots take many round trips.
	RecoveryTimeouts = 120
	// steadyTimeouts is the limit once the core has recovered.
	steadyTimeouts = 16
	// trafficTimeouts is the time for which nodes may keep sending what serves nobody.
	trafficTimeouts = 40
	// aftermathTimeouts is the time for which a fault or a lost message explains an election or a failed request.
	aftermathTimeouts = 8
	// usualTimeouts is the age up to which a debt at the end of a run is ordinary work in progress.
	usualTimeouts = 4
)

// These are the numbers of failed requests in a row that rule out chance, within the two limits.
const recoveryFailures, steadyFailures = 3, 6

// A degraded link is merely slow if delaysPerTimeout of its longest delays fit into the shortest timeout.
const delaysPerTimeout = 8

// period is what the monitor knows of the time since a fault last began or ended.
type period struct {
	start time.Duration
	// state and core describe the cluster at the last sample. state is nil until they are needed.
	state *record.Recording
	core  record.Core
	// hasServed is true once the core has served a request. servedAt is when it first did, and servedSlot the last slot
	// that a node had applied then.
	hasServed  bool
	servedAt   time.Duration
	servedSlot uint64
	// isRequested is true if a client has sent the core a request.
	isRequested bool
	// steadySince is the time since which the core has followed one leader and kept up with it, or sim.Forever.
	steadySince time.Duration
	// lossAt is the last time at which the network has lost a message within the core. It is start at first.
	lossAt time.Duration
}

// monitor checks property.Liveness.
type monitor struct {
	period
	requestTracker
	nodeTracker
	run        record.MonitoredRun
	guarantees protocols.Guarantees
	can        protocols.Capabilities
	timing     timing
	// excuses is the table of that name. Its rows call the monitor, which therefore cannot refer to the variable.
	excuses []excuse
	// recovery holds all debts of the period. steady holds those that have arisen since steadySince.
	recovery, steady ledger
	// traffic holds the debts of nodes that flood their peers, or do not fall silent.
	traffic ledger
	// unserved holds the failed requests with or without a cause, of nodes that have not left the core. No
	// cause is evidence of service, so liveness is unknown if one of these debts outlasts the limit or the run.
	unserved ledger
	// unservedCore holds the nodes of the core when that was last checked.
	unservedCore []protocols.NodeID
	// sampledAt is the time of the last sample of the nodes.
	sampledAt time.Duration
	// past holds the periods of a real run, from the one that is being checked on.
	past []pastPeriod
	// doubt describes a debt that looked like a violation, and says why that is not certain.
	doubt  i18n.Message
	result verdict.Verdict
}

// Monitor defines the monitor of property.Liveness. It watches the runs that expect that property or limit the time for
// recovery.
func Monitor() record.MonitorDefinition {
	return record.MonitorDefinition{Property: property.Liveness, Rank: record.RankTiming, Needs: []invariant.Evidence{invariant.Time, invariant.Faults}, New: newMonitor}
}

func newMonitor(run record.MonitoredRun) record.Monitor {
	if run.Expect.Liveness == 0 && !run.Expect.Names(property.Liveness) {
		return nil
	}
	m := &monitor{
		steadySince: sim.Forever, requestTracker: newRequestTracker(run.Setup), nodeTracker: newNodeTracker(run.Setup),
		run: run, guarantees: boundedcost.GuaranteesOf(run.Setup, nil), can: run.Setup.Capabilities(), timing: timingOf(&run), excuses: excuses,
		result: verdict.Verdict{Property: property.Liveness, Status: verdict.Holds},
	}
	m.recovery = ledger{limit: cmp.Or(run.Expect.Liveness, RecoveryTimeouts*m.timing.timeout), failuresMin: recoveryFailures}
	m.steady = ledger{limit: max(steadyTimeouts*m.timing.timeout, m.timing.settling, steadyFailures*m.timing.usualResponse), failuresMin: steadyFailures}
	m.unserved = ledger{limit: max(m.recovery.limit, m.steady.limit), failuresMin: steadyFailures}
	m.traffic = ledger{limit: max(trafficTimeouts*m.timing.timeout, 2*m.timing.settling)}
	return m
}

func (m *monitor) ledgers() [3]*ledger {
	return [...]*ledger{&m.recovery, &m.steady, &m.traffic}
}

// CheckStep implements record.Monitor.
func (m *monitor) CheckStep(view invariant.View, step *sim.Step) {
	if m.result.Status == verdict.Violated {
		return
	}
	if m.run.Real {
		m.checkRealStep(step)
		return
	}
	if changedAt := m.run.Faults.ChangedAt(); changedAt > m.start {
		m.beginPeriod(step, changedAt)
	} else if changedAt == step.Time { // Several faults may share an instant.
		m.state = nil
	}
	if step.Client.Client != 0 {
		m.observeClient(&step.Client, step.Time)
		m.violate(step, m.describeOverdueDebt(step.Time, false))
	}
	if step.Stopped != 0 && int(step.Stopped) <= len(m.nodes) {
		m.forgetNode(step.Stopped)
	}
	m.observeNetwork(step)
	if step.Node != 0 {
		m.observeNode(view, step)
	}
	if step.Time-m.sampledAt >= m.timing.timeout {
		m.sample(step.Time)
		m.violate(step, m.describeOverdueDebt(step.Time, false))
	}
}

// beginPeriod closes the ledgers when a fault begins or ends.
func (m *monitor) beginPeriod(step *sim.Step, now time.Duration) {
	m.violate(step, m.describeOverdueDebt(now, true))
	if d, ok := m.recovery.findBinding(&m.core, func(d debt) bool { return d.failures > 0 && m.isSuspicious(d, now) && now-d.since >= m.recovery.limit }); ok {
		m.doubt = m.describeExcused(d, now)
	}
	if d, ok := m.steady.findBinding(&m.core, func(d debt) bool { return d.failures >= recoveryFailures && m.isSuspicious(d, now) }); ok {
		m.doubt = m.describeExcused(d, now)
	}
	m.period = period{start: now, steadySince: sim.Forever, lossAt: now}
	for _, l := range m.ledgers() {
		l.debts = nil
	}
	m.sampledAt = now
	m.blockKeys(now)
}

// currentCore returns the core. While links lose or hold messages, or are very slow, there is none.
func (m *monitor) currentCore() *record.Core {
	if m.state == nil {
		m.state = m.stateOfPeriod()
		m.core = m.state.HealthyCore(m.start)
		isUnusable := m.state.Health.LinksDegraded && m.state.Health.DelayMax > m.timing.shortest/delaysPerTimeout
		if isUnusable || m.core.LacksShards && m.guarantees.Owner == nil {
			m.core = record.Core{}
		}
		if !slices.Equal(m.unservedCore, m.core.Nodes) {
			m.unservedCore = m.core.Nodes
			m.unserved.cancel(func(d debt) bool { return !slices.Contains(m.core.Nodes, d.node) })
		}
	}
	return &m.core
}

// isWatched reports whether a server can run into debt.
func (m *monitor) isWatched(id protocols.NodeID) bool {
	c := m.currentCore()
	return slices.Contains(c.Nodes, id) || slices.Contains(c.Quorum, id)
}

// observeNetwork notices what the scenario's own links lose, and connections that turn out to be broken.
func (m *monitor) observeNetwork(step *sim.Step) {
	if step.Choice.Kind == sim.Duplicate {
		m.observeDuplicate(step.Choice.Node, step.Choice.Peer)
	}
	from, to := step.Choice.Node, step.Choice.Peer
	if e, ok := step.Event.(protocols.Disconnected); ok && m.run.Faults.HasAny() { // Otherwise its peer had not started yet.
		from, to = e.Peer, step.Node
	} else if step.Choice.Kind == sim.Lose && step.Done {
		m.observeLostCall(step.Choice.ID)
		return
	} else if step.Choice.Kind != sim.Drop && step.Choice.Kind != sim.Corrupt {
		return
	}
	if m.isWatched(from) && m.isWatched(to) {
		m.lossAt = step.Time
		m.steady.cancel(func(d debt) bool { return d.duty == explainFailure })
	}
}

// isUndisturbed reports whether at the given time the core had been steady, and had lost no message, for long.
func (m *monitor) isUndisturbed(at time.Duration) bool {
	return m.steadySince != sim.Forever && at >= max(m.steadySince, m.lossAt)+aftermathTimeouts*m.timing.timeout
}

// violate records the first violation. It does nothing if detail is the zero Message.
func (m *monitor) violate(step *sim.Step, detail i18n.Message) {
	if !detail.IsZero() && m.result.Status != verdict.Violated {
		m.result = m.violation(detail)
		m.result.Step = step.Number
	}
}

// violation returns the verdict on a violation. Unless the scenario is about one, it says what each node waits for.
func (m *monitor) violation(detail i18n.Message) verdict.Verdict {
	if cmp.Or(m.run.Expect.Properties[property.Liveness], expect.Holds) == expect.Holds && !m.run.Expect.Waived {
		detail = i18n.Sentences(detail, describeNodes(m.run.State()))
	}
	return verdict.Verdict{Property: property.Liveness, Status: verdict.Violated, Detail: detail, Exercised: 1}
}

// describeOverdueDebt describes a debt that has outlasted its limit, or returns the zero Message. isFinal is true at the
// end of a period.
func (m *monitor) describeOverdueDebt(now time.Duration, isFinal bool) i18n.Message {
	for _, l := range m.ledgers() {
		if d, ok := l.findBinding(&m.core, func(d debt) bool { return l.isOverdue(d, now, isFinal && l == &m.recovery && d.lastSeen > m.servedAt) }); ok {
			return i18n.Sentences(m.describe(d, now), i18n.New("check.liveness.calm", "Now", record.RoundTime(now), "Since", record.RoundTime(m.start)))
		}
	}
	return i18n.Message{}
}

func (m *monitor) describe(d debt, now time.Duration) i18n.Message {
	if d.node == anyNode {
		return d.describe(i18n.New("check.liveness.core"), now)
	}
	return d.describe(i18n.Plain(m.run.Setup.Name(d.node)), now)
}

// isSuspicious reports whether a debt is more than work in progress, chance, or a failure before the core's recovery.
func (m *monitor) isSuspicious(d debt, now time.Duration) bool {
	if d.duty == fallSilent { // Backoffs make the last retries rare.
		return now-d.since >= m.steady.limit
	}
	if d.failures == 0 {
		return now-d.since >= usualTimeouts*m.timing.timeout
	}
	observed := d.lastSeen - d.since
	return (d.failures > 1 && observed >= 2*m.timing.timeout || observed >= m.recovery.limit) && d.lastSeen > m.servedAt
}

// hasRecovered reports whether the period has shown that the core works: it has served a request, which all its nodes
// have applied. Without requests it must have kept one leader for a while.
func (m *monitor) hasRecovered(now time.Duration) bool {
	return len(m.currentCore().Quorum) > 0 && (m.hasServed || !m.hasClients && m.run.Setup.Protocol.HasLeader()) &&
		!slices.ContainsFunc(m.core.Nodes, func(id protocols.NodeID) bool {
			n := &m.nodes[id-1]
			if m.hasServed {
				return n.applied < m.servedSlot && !m.run.Real && !m.isNodeExcused(lag, id, now)
			}
			return !m.hasKeptLeader(n, now)
		})
}

// Verdicts implements record.Monitor.
func (m *monitor) Verdicts() []verdict.Verdict {
	if m.result.Status == verdict.Violated {
		return []verdict.Verdict{m.result}
	}
	// The last sample must leave no trace, because the run may go on.
	final := *m
	final.nodes = slices.Clone(m.nodes)
	final.keys = map[string]*keyUse{}
	for key, use := range m.keys {
		final.keys[key] = new(*use)
	}
	final.sent = slices.Clone(m.sent)
	final.unserved.debts = slices.Clone(m.unserved.debts)
	for _, l := range final.ledgers() {
		l.debts = slices.Clone(l.debts)
	}
	now := m.run.State().Duration
	final.advanceTo(&sim.Step{Time: now})
	if final.result.Status == verdict.Violated {
		return []verdict.Verdict{final.result}
	}
	final.sample(now)
	if detail := final.describeOverdueDebt(now, true); !detail.IsZero() {
		return []verdict.Verdict{m.violation(detail)}
	}
	if why := final.whyUnknown(now); !why.IsZero() {
		return []verdict.Verdict{{Property: property.Liveness, Status: verdict.Unknown, Detail: why}}
	}
	return []verdict.Verdict{{Property: property.Liveness, Status: verdict.Holds, Exercised: 1}}
}

// unfinishedID is the ID of the message that says that a longer run would decide liveness.
const unfinishedID = "check.liveness.unfinished"

// IsUnfinished reports whether v is unknown because the run has ended while the core still owed something.
func IsUnfinished(v verdict.Verdict) bool {
	return v.Status == verdict.Unknown && v.Detail.Has(unfinishedID)
}

// whyUnknown says why a run without a violation does not show liveness, or returns the zero Message if it does.
func (m *monitor) whyUnknown(now time.Duration) i18n.Message {
	for _, l := range m.ledgers() {
		if d, ok := l.findBinding(&m.core, func(d debt) bool { return m.isSuspicious(d, now) }); ok {
			return i18n.Sentences(m.describe(d, now), i18n.New(unfinishedID))
		}
	}
	oldest, isUnserved := m.unserved.findBinding(&m.core, func(d debt) bool { return d.failures >= steadyFailures && m.isSuspicious(d, now) })
	referred := slices.IndexFunc(m.recovery.debts, func(d debt) bool {
		return d.isReferral && d.failures >= steadyFailures && now-d.since >= min(m.steady.limit, m.recovery.limit)
	})
	switch {
	case !m.doubt.IsZero():
		return m.doubt
	case m.state.Health.LinksDegraded:
		return i18n.New("check.liveness.links-degraded")
	case m.state.Membership.IsUnknown:
		return i18n.New("capability.members")
	case len(m.core.Quorum) == 0:
		return i18n.New("check.liveness.no-quorum", "From", m.start)
	case isUnserved:
		return i18n.Sentences(m.describeExcused(oldest, now), i18n.New(unfinishedID))
	case referred >= 0:
		return i18n.Sentences(m.describe(m.recovery.debts[referred], now), i18n.New("check.liveness.only-referred"))
	case len(m.neverServed.debts) > 0:
		return i18n.Sentences(m.describe(m.neverServed.debts[0], now), i18n.New(unfinishedID))
	case m.hasRecovered(now):
		return i18n.Message{}
	case m.hasClients && !m.isRequested:
		return i18n.New("check.liveness.no-request", "From", m.start)
	}
	return i18n.Sentences(i18n.New("check.liveness.not-recovered", "From", m.start), i18n.New(unfinishedID))
}

// HasRecovered implements record.RecoveryReporter.
func (m *monitor) HasRecovered(now time.Duration) bool {
	return m.hasRecovered(now) && m.Verdicts()[0].Status == verdict.Holds
}
