// Package boundedcost is the monitor that finds leaks of memory or disk space, and needless traffic.
package boundedcost

import (
	"reflect"
	"slices"
	"strconv"
	"time"

	"quorumlab/checker"
	"quorumlab/checker/faultlog"
	"quorumlab/checker/invariant"
	"quorumlab/checker/property"
	"quorumlab/checker/record"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/grayfailure"
	"quorumlab/sim"
)

// A queue may be long for a while, and a log grows until it is compacted. A leak differs from both in that
// it never shrinks. The monitor of bounded cost therefore measures each list and map of each node, and the
// node's rate of messages, once in every failure timeout. It keeps the least value in each period, and
// reports a value for which that rises from period to period.

// These constants set the limits of the property bounded-cost.
const (
	// samplesPerPeriod is the length of a period, in failure timeouts.
	samplesPerPeriod = 16
	// risesMin is the number of periods in which a value must rise, without a fall in between.
	risesMin = 4
	// growthMin is the least amount by which it must grow after the first of them.
	growthMin = 8
	// periodsAfterTransfer is the time for the receiver of a snapshot to catch up, and for the sender's log to shrink.
	periodsAfterTransfer = 2
	// lengthPerPeer is the number of elements that a list may have for each node and each client.
	lengthPerPeer = 2
	// lengthPerShard is the further number that it may have for each node of a sharded protocol. Such a node goes on
	// with a few transactions for each of those that it cannot reach.
	lengthPerShard = 6
)

// These name the two values that are no field of a node. The first is a key of Guarantees.LengthsMax.
const (
	diskLogGauge  = "Disk.Log"
	messagesGauge = "messages"
)

// trend describes how a value has risen since it last fell.
type trend struct {
	// rises counts the periods in which it has risen. first is the value after the first of them, at the time firstAt.
	rises, first int
	firstAt      time.Duration
}

// update records the change of the value from one period to the next, which ends now.
func (t *trend) update(before, after int, now time.Duration) {
	switch {
	case after < before:
		t.rises = 0
	case after > before:
		if t.rises++; t.rises == 1 {
			t.first, t.firstAt = after, now
		}
	}
}

// isGrowing reports whether the value has grown steadily to the given one.
func (t *trend) isGrowing(value int) bool { return t.rises >= risesMin && value >= t.first+growthMin }

// gauge follows one value of one node.
type gauge struct {
	name string
	// sample is the value in the current sample, and floor the least in the current period.
	sample, floor int
	// previous is the floor of the previous period.
	previous int
	// overall is the trend of the floor. unexcused is its trend since a fault last excused its growth.
	overall, unexcused trend
	// excusedLength is the length that a log had reached with an excuse. It keeps that until it is next compacted.
	excusedLength int
	// isLevel is true if the floor was the same in the last two periods.
	isLevel bool
	// isAboveLimit is true if the last floor was more than the cluster's size and settings explain.
	isAboveLimit bool
}

// endPeriod compares the floor of the period that ends now with that of the one before. A value that stays
// the same without any work has not shown that it has reached its limit.
func (g *gauge) endPeriod(now time.Duration, hadWork bool) {
	g.overall.update(g.previous, g.floor, now)
	g.unexcused.update(g.previous, g.floor, now)
	if g.floor < g.previous {
		g.excusedLength = 0
	}
	g.isLevel = g.floor == g.previous && (hadWork || g.isLevel)
	g.previous = g.floor
}

// nodeCost holds the gauges of one incarnation of a server.
type nodeCost struct {
	gauges []gauge
	// indexes maps the name of a gauge to its index in gauges.
	indexes map[string]int
	samples int
	// events is the sum of costMonitor.events over the current period.
	events int
	// periodsChecked counts the periods with work since the last at whose end a gauge was excused.
	periodsChecked int
	// periodsOfGrace counts down the periods in which the log may grow for the receiver of a snapshot.
	periodsOfGrace int
	// newestAtPeriodEnd is the last slot that a healthy node had applied at the end of the previous period.
	newestAtPeriodEnd uint64
	// stalledSamples counts the samples in the current period since whose predecessor the node has applied nothing.
	stalledSamples int
	// sent counts the messages to other servers since the last sample.
	sent int
	// firstKept is the first record of the log on disk that the node's latest snapshot does not replace. The disk
	// holds earlier ones until that snapshot has been written in the background.
	firstKept uint64
	// snapshot is that snapshot, or nil.
	snapshot protocols.Record
	// grownBefore names a list that was still growing when the node restarted, until this incarnation has been checked.
	grownBefore string
	// applied is the last slot that the node has delivered or restored, and appliedAt is when it did so.
	applied   uint64
	appliedAt time.Duration
	// isJoining is true from a change of the node's role until it leads, is synchronized or delivers.
	isJoining bool
}

// restart forgets the gauges of a node that starts with the given disk.
func (n *nodeCost) restart(disk protocols.Disk, now time.Duration) {
	*n = nodeCost{appliedAt: now, indexes: map[string]int{}, firstKept: min(n.firstKept, disk.NextIndex()), snapshot: disk.Snapshot, grownBefore: n.growingGauge()}
}

// growingGauge returns the name of a list that is still growing, or that was when the node restarted, or "".
func (n *nodeCost) growingGauge() string {
	for _, g := range n.gauges {
		if g.name != messagesGauge && (g.overall.isGrowing(g.previous) || g.isAboveLimit && g.overall.rises > 1) && !g.isLevel {
			return g.name
		}
	}
	return n.grownBefore
}

// observeEffect records an applied entry, a snapshot, or a message to one of the given number of servers.
func (n *nodeCost) observeEffect(effect protocols.Effect, servers int, now time.Duration) {
	switch e := effect.(type) {
	case protocols.Note:
		switch e.Kind {
		case protocols.Delivered, protocols.Restored:
			n.applied, n.appliedAt = e.Slot, now
			n.isJoining = n.isJoining && e.Kind == protocols.Restored
		case protocols.Role, protocols.Synchronized, protocols.Leading:
			n.isJoining = e.Kind == protocols.Role
		}
	case protocols.Send:
		if int(e.To) <= servers {
			n.sent++
		}
	case protocols.Persist:
		for _, write := range e.Writes {
			if save, ok := write.(protocols.SaveSnapshot); ok {
				n.firstKept, n.snapshot = save.Before, save.Snapshot
			}
		}
	}
}

// record raises the current sample of the named gauge to value.
func (n *nodeCost) record(name string, value int) {
	i, ok := n.indexes[name]
	if !ok {
		i = len(n.gauges)
		n.indexes[name] = i
		n.gauges = append(n.gauges, gauge{name: name})
	}
	n.gauges[i].sample = max(n.gauges[i].sample, value)
}

// costMonitor checks property.BoundedCost.
type costMonitor struct {
	// doubt describes a log whose growth a fault has excused, although no reachable node lagged behind.
	doubt   i18n.Message
	setup   *sim.Setup
	state   func() *record.Recording
	faults  *faultlog.FaultTracker
	timeout time.Duration
	// isTooShort is true if the run ends before any verdict is possible.
	isTooShort bool
	// toleratesHungDisks is true if a node must notice that its disk hangs, and stop taking on work.
	toleratesHungDisks bool
	sampledAt          time.Duration
	// events counts the requests and the applied entries since then.
	events int
	// applicationStarts counts how often the nodes that are no servers have started.
	applicationStarts int
	// nodes holds server i at index i-1.
	nodes []nodeCost
	// lengthsMax holds the Guarantees.LengthsMax and Capacities of server i at index i-1.
	lengthsMax []map[string]int
	// logs holds the keys of LengthsMax.
	logs map[string]bool
	// fields caches the result of fieldsOf.
	fields map[reflect.Type][]measuredField
	result checker.Verdict
}

// Monitor defines the monitor of property.BoundedCost, which watches the runs that expect that property.
func Monitor() record.MonitorDefinition {
	return record.MonitorDefinition{
		Property: property.BoundedCost, Rank: record.RankTiming, Needs: []invariant.Evidence{invariant.Time, invariant.Disks, invariant.History},
		New: func(run record.MonitoredRun) record.Monitor {
			if !run.Expect.Names(property.BoundedCost) {
				return nil
			}
			setup := run.Setup
			m := &costMonitor{
				setup: setup, state: run.State, faults: run.Faults, timeout: run.FailureTimeout(), nodes: make([]nodeCost, setup.Servers()),
				fields: map[reflect.Type][]measuredField{}, result: checker.Verdict{Property: property.BoundedCost, Status: verdict.Holds},
			}
			m.isTooShort = run.Until < m.timeNeeded()
			m.toleratesHungDisks = GuaranteesOf(setup, nil).ToleratesGrayFailures
			m.lengthsMax, m.logs = make([]map[string]int, len(m.nodes)), map[string]bool{}
			for i := range m.nodes {
				m.allowLengths(protocols.NodeID(i+1), nil)
			}
			return m
		},
	}
}

// timeNeeded returns how long a node must run before a leak can show.
func (m *costMonitor) timeNeeded() time.Duration {
	return (risesMin + 1) * samplesPerPeriod * m.timeout
}

// allowLengths raises a server's limits on lengths to those that follow from the given parameters of its own.
func (m *costMonitor) allowLengths(id protocols.NodeID, own map[string]string) {
	lengths, guarantees := map[string]int{}, GuaranteesOf(m.setup, own)
	for name := range guarantees.LengthsMax {
		m.logs[name] = true
	}
	for _, limits := range []map[string]int{m.lengthsMax[id-1], guarantees.LengthsMax, guarantees.Capacities} {
		for name, length := range limits {
			lengths[name] = max(lengths[name], length)
		}
	}
	m.lengthsMax[id-1] = lengths
}

// GuaranteesOf returns what the protocol promises of a server that has the given parameters of its own.
func GuaranteesOf(setup *sim.Setup, own map[string]string) protocols.Guarantees {
	if setup.Protocol.Lab.Guarantees == nil {
		return protocols.Guarantees{}
	}
	return setup.Protocol.Lab.Guarantees(setup.ServerConfig(own))
}

// CheckStep implements Monitor.
func (m *costMonitor) CheckStep(view invariant.View, step *sim.Step) {
	if m.isTooShort || m.result.Status == verdict.Violated {
		return
	}
	if step.Fault != nil && step.Fault.Kind == sim.EditConfig && int(step.Fault.Node) <= len(m.nodes) {
		m.allowLengths(step.Fault.Node, step.Fault.Edit.Parameters)
	}
	if step.Node != 0 && int(step.Node) <= len(m.nodes) {
		n := &m.nodes[step.Node-1]
		m.events += CountWork(step, len(m.nodes))
		if boot, starts := step.Event.(protocols.Recovered); starts {
			n.restart(boot.Disk, step.Time)
		}
		for _, effect := range step.Effects {
			n.observeEffect(effect, len(m.nodes), step.Time)
		}
	} else if _, starts := step.Event.(protocols.Recovered); starts {
		m.applicationStarts++
	}
	if step.Time-m.sampledAt < m.timeout {
		return
	}
	m.sampledAt = step.Time
	for i := range m.nodes {
		if id := protocols.NodeID(i + 1); view.Node(id) != nil {
			m.sample(view, id, step)
		}
	}
	m.events = 0
}

// sample measures a running server, and checks it if that ends a period.
func (m *costMonitor) sample(view invariant.View, id protocols.NodeID, step *sim.Step) {
	n := &m.nodes[id-1]
	m.measure(n, reflect.ValueOf(view.Node(id)))
	disk := view.Durable(id)
	n.record(diskLogGauge, min(len(disk.Log), int(disk.NextIndex()-min(n.firstKept, disk.NextIndex()))))
	n.record(messagesGauge, n.sent-MessagesPerEvent*m.events*(len(m.nodes)-1))
	n.sent = 0
	if step.Time-n.appliedAt > m.timeout {
		n.stalledSamples++
	}
	if n.samples%samplesPerPeriod == 0 {
		n.events = 0
	}
	n.events += m.events
	for i := range n.gauges {
		g := &n.gauges[i]
		if n.samples%samplesPerPeriod == 0 || g.sample < g.floor {
			g.floor = g.sample
		}
		g.sample = 0
	}
	if n.samples++; n.samples%samplesPerPeriod != 0 {
		return
	}
	state := m.state()
	canCompactLog, awaitsJoiner := m.canCompactLog(state, id, step.Time), m.isAnyJoinerAwaited(state)
	isNeeded := step.Time-n.appliedAt >= samplesPerPeriod*m.timeout || m.mayAnyNeedLog(state, id) || awaitsJoiner // Without a quorum, it applies nothing.
	// Faults that come and go may have kept the node from learning what was committed, although none lasts now.
	wasDisturbed := n.stalledSamples > samplesPerPeriod/2 && m.faults.ChangedAt() > step.Time-samplesPerPeriod*m.timeout
	n.stalledSamples = 0
	// A node behind a degraded link is not healthy, but may be fetching a snapshot too.
	if n.periodsOfGrace = max(n.periodsOfGrace-1, 0); m.isAnyCatchingUp(state, n, step.Time) || awaitsJoiner || state.Health.LinksDegraded && !canCompactLog {
		n.periodsOfGrace = periodsAfterTransfer + 1
	}
	isExcused := state.IsImpaired(id) && !m.mustHaveNoticedHungDisk(state, id) // Work may pile up at a node that is slow.
	if isExcused || !canCompactLog {
		n.periodsChecked = 0
	} else if n.events > 0 {
		if n.periodsChecked++; n.periodsChecked > risesMin {
			m.result.Exercised++
			n.grownBefore = ""
		}
	}
	for i := range n.gauges {
		g := &n.gauges[i]
		isLog := m.logs[g.name]
		if isLog && !canCompactLog || isExcused {
			g.unexcused = trend{}
		}
		g.endPeriod(step.Time, n.events > 0)
		g.isAboveLimit = g.floor-m.spareLength() > m.lengthsMax[id-1][g.name]
		if isLog && g.isAboveLimit && !isNeeded && g.overall.isGrowing(g.floor) {
			m.doubt = i18n.New("check.bounded-cost.unneeded", "Node", m.setup.Name(id), "Field", g.name, "Time", record.RoundTime(step.Time))
		}
		if isLog && (n.periodsOfGrace > 0 || !canCompactLog || wasDisturbed || g.isAboveLimit && m.isCheaperThanSnapshot(n, g.floor)) {
			g.excusedLength = g.floor
			continue
		}
		if m.leaks(id, g, isLog && len(state.Health.FaultyMTUs) > 0) && m.result.Status != verdict.Violated {
			messageID := "check.bounded-cost.length"
			if g.name == messagesGauge {
				messageID = "check.bounded-cost.messages"
			}
			m.result.Status, m.result.Step = verdict.Violated, step.Number
			m.result.Exercised++
			m.result.Detail = i18n.New(messageID, "Node", m.setup.Name(id), "Field", g.name, "Timeout", m.timeout,
				"Before", g.unexcused.first, "From", record.RoundTime(g.unexcused.firstAt), "After", g.floor, "To", record.RoundTime(step.Time))
		}
	}
}

// canCompactLog reports whether a node can keep its log short. A log holds what the node has voted for, and only a
// quorum can tell it what has become of that. It also holds what follows a snapshot, for as long as degraded
// links take to transfer that. A shard's log is its own.
func (m *costMonitor) canCompactLog(state *record.Recording, id protocols.NodeID, now time.Duration) bool {
	return m.setup.Protocol.Sharded || !state.Health.LinksDegraded && slices.Contains(state.HealthyCore(now).Nodes, id)
}

// mayAnyNeedLog reports whether the given node, or a running one that it reaches, has not got beyond the end of its previous period.
func (m *costMonitor) mayAnyNeedLog(state *record.Recording, id protocols.NodeID) bool {
	for i := range m.nodes {
		other := protocols.NodeID(i + 1)
		isReached := other == id || state.IsRunning(other) && state.AreConnected(id, other)
		if isReached && m.nodes[i].applied <= m.nodes[id-1].newestAtPeriodEnd {
			return true
		}
	}
	return false
}

// isAnyCatchingUp is called at the end of a period of the node n. It reports whether a healthy node lags behind another by
// a whole period, or has applied nothing in it. It may be fetching a large snapshot, after which it needs the log.
func (m *costMonitor) isAnyCatchingUp(state *record.Recording, n *nodeCost, now time.Duration) bool {
	var newest uint64
	healthy := state.HealthyCore(now).Nodes
	for _, id := range healthy {
		newest = max(newest, m.nodes[id-1].applied)
	}
	periodAgo := n.newestAtPeriodEnd
	n.newestAtPeriodEnd = newest
	return !m.setup.Protocol.Sharded && slices.ContainsFunc(healthy, func(id protocols.NodeID) bool {
		other := &m.nodes[id-1]
		return other.applied < min(periodAgo, newest) || other.applied < newest && now-other.appliedAt >= samplesPerPeriod*m.timeout
	})
}

// isAnyJoinerAwaited reports whether a node was paused while it joined its leader, and the protocol's timeout for
// joining has not passed since. The settings then tell the leader to keep the log that follows the node's snapshot.
func (m *costMonitor) isAnyJoinerAwaited(state *record.Recording) bool {
	timeouts := m.setup.Protocol.Timeouts
	if timeouts.Join == "" {
		return false
	}
	_, join := timeouts.Durations(m.setup.Parameters, m.setup.Tick)
	for i := range m.nodes {
		isRecentPause := func(f faultlog.FaultSpan) bool {
			return f.Open && f.Kind == sim.FaultPause && f.Node == m.setup.Names[i] && f.To-f.From <= join+m.timeout
		}
		if m.nodes[i].isJoining && slices.ContainsFunc(state.Faults, isRecentPause) {
			return true
		}
	}
	return false
}

// mustHaveNoticedHungDisk reports whether a node's disk has hung for so long that it must have stopped taking on work.
func (m *costMonitor) mustHaveNoticedHungDisk(state *record.Recording, id protocols.NodeID) bool {
	limit := grayfailure.StallTimeout(m.timeout)
	if timeouts := m.setup.Protocol.Timeouts; timeouts.Join != "" && m.nodes[id-1].isJoining { // It may be writing a snapshot.
		_, join := timeouts.Durations(m.setup.Parameters, m.setup.Tick)
		limit = max(limit, join+m.timeout)
	}
	isRecent := func(f faultlog.FaultSpan) bool {
		return f.Open && f.Node == m.setup.Name(id) && f.To-f.From <= limit
	}
	return m.toleratesHungDisks && slices.Contains(state.Health.HungDisks, id) && !slices.ContainsFunc(state.Faults, isRecent)
}

// isCheaperThanSnapshot reports whether a log of the given length may be smaller than the node's large snapshot. The node
// may put off the next one until then, or each small write would pay for all the data.
func (m *costMonitor) isCheaperThanSnapshot(n *nodeCost, records int) bool {
	const largeBytes, minRecordBytes = 1 << 20, 32
	return n.snapshot != nil && len(m.setup.Codec.Canonical(n.snapshot)) >= max(largeBytes, records*minRecordBytes)
}

// leaks reports whether a gauge has grown steadily, and beyond what the cluster's size and settings explain.
// isHeldForRetries says that it is a log, and that transfers of a snapshot may be failing and starting again.
func (m *costMonitor) leaks(id protocols.NodeID, g *gauge, isHeldForRetries bool) bool {
	if !g.unexcused.isGrowing(g.floor) {
		return false
	}
	if g.name == messagesGauge { // The load varies, so a small rise may be chance.
		return g.floor > 2*g.unexcused.first && g.floor > IdleMessagesMax(m.setup, m.timeout)*(len(m.nodes)-1)
	}
	spare := m.spareLength()
	if isHeldForRetries { // Each attempt holds the entries of less than one period.
		spare += m.nodes[id-1].events / len(m.nodes)
	}
	return g.floor-g.excusedLength-spare > m.lengthsMax[id-1][g.name]
}

// spareLength returns the length that any list may have because of the number of nodes and clients.
func (m *costMonitor) spareLength() int {
	spare := lengthPerPeer * (len(m.setup.Names) + len(m.setup.Clients))
	if m.setup.Protocol.Sharded {
		spare += lengthPerShard * len(m.nodes)
	}
	return spare
}

// measuredField is a field of a struct that is or may contain a list or a map.
type measuredField struct {
	index int
	// name has the form Type.Field.
	name string
	// capacity is the length up to which the field is not measured, if a constant limits it. It comes from a
	// tag such as `cost:"256"`.
	capacity int
	// isPerClient is true if the field has one element for each client that there has been, and the tag
	// `cost:"client"`. An application is a new client each time it starts. No more than kv.SessionLimit are excused.
	isPerClient bool
}

// fieldsOf returns the measured fields of a struct type.
func (m *costMonitor) fieldsOf(t reflect.Type) []measuredField {
	fields, ok := m.fields[t]
	if ok {
		return fields
	}
	for i := range t.NumField() {
		switch f := t.Field(i); {
		case !f.IsExported(), f.Tag.Get("cost") == "data":
		case f.Type.Kind() == reflect.Slice, f.Type.Kind() == reflect.Map, f.Type.Kind() == reflect.Struct && m.fieldsOf(f.Type) != nil,
			f.Type.Kind() == reflect.Interface && f.Type.Implements(reflect.TypeFor[protocols.Node]()):
			capacity, _ := strconv.Atoi(f.Tag.Get("cost")) // Without a tag it is 0.
			fields = append(fields, measuredField{i, t.Name() + "." + f.Name, capacity, f.Tag.Get("cost") == "client"})
		}
	}
	m.fields[t] = fields
	return fields
}

// measure records the length of each list and map in v, a node or a part of one. Where a field occurs many
// times, such as once for each peer, the longest counts. It leaves out the commands and messages, which
// never change, and what the clients decide the size of: the state machine, and fields with the tag `cost:"data"`.
func (m *costMonitor) measure(n *nodeCost, v reflect.Value) {
	for v.Kind() == reflect.Interface || v.Kind() == reflect.Pointer {
		v = v.Elem()
	}
	if v.Kind() != reflect.Struct {
		return
	}
	for _, f := range m.fieldsOf(v.Type()) {
		field := v.Field(f.index)
		if field.Kind() != reflect.Slice && field.Kind() != reflect.Map {
			m.measure(n, field)
			continue
		}
		if f.isPerClient {
			f.capacity = min(m.applicationStarts, kv.SessionLimit)
		}
		n.record(f.name, field.Len()-f.capacity)
		switch element := field.Type().Elem(); {
		case field.Kind() == reflect.Map && (element.Kind() == reflect.Slice || element.Kind() == reflect.Map):
			for iterator := field.MapRange(); iterator.Next(); {
				n.record(f.name, iterator.Value().Len())
			}
		case element.Kind() == reflect.Struct && m.fieldsOf(element) != nil:
			for _, value := range field.Seq2() {
				m.measure(n, value)
			}
		}
	}
}

// Verdicts implements Monitor. The verdict is unknown unless some node has run for long enough. So it is if a
// list is still growing, because a fault excuses that, or because it has not reached the length at which the
// settings make a node shorten it.
func (m *costMonitor) Verdicts() []checker.Verdict {
	v := m.result
	if v.Status == verdict.Holds && v.Exercised == 0 {
		v.Status, v.Detail = verdict.Unknown, i18n.New("check.bounded-cost.too-short", "For", m.timeNeeded())
	}
	for i := range m.nodes {
		if name := m.nodes[i].growingGauge(); v.Status == verdict.Holds && name != "" {
			v.Status, v.Exercised = verdict.Unknown, 0
			v.Detail = i18n.New("check.bounded-cost.still-growing", "Node", m.setup.Name(protocols.NodeID(i+1)), "Field", name)
		}
	}
	if v.Status == verdict.Holds && !m.doubt.IsZero() {
		v.Status, v.Exercised = verdict.Unknown, 0
		v.Detail = m.doubt
	}
	return []checker.Verdict{v}
}
