package nodes

import (
	"slices"

	"quorumlab/checker/history"
	"quorumlab/checker/invariant"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// Bounds describes which runs a search of the model explores. A verdict holds only within these bounds.
func (m *Model) Bounds() []i18n.Message {
	bounds := slices.Concat(m.describeCluster(), m.describeFaultBudgets(), m.describeTime(), m.describeStart(), m.describeLimits())
	if names := m.UncheckedStepRules(); names != nil {
		bounds = append(bounds, i18n.New("model.bound.no-step-rules", "Names", i18n.List(names...)))
	}
	for _, i := range m.config.Protocol.Lab.Invariants {
		if why, _ := invariant.WhyUnknown(i, MissingEvidence()); !why.IsZero() && !i.IsStepRule && !m.config.CheckLiveness && !m.isCheckedOnSuffixes(i.Name) {
			descriptions := invariant.All(m.config.Protocol)
			at := slices.IndexFunc(descriptions, func(d invariant.Description) bool { return d.Name == i.Name })
			bounds = append(bounds, i18n.New("model.bound.not-checked", "Invariant", i.Name, "Statement", descriptions[at].Describe(), "Reason", why))
		}
	}
	return bounds
}

// describeCluster tells the user which cluster the model checker explores: its nodes, initial
// voters and clients.
func (m *Model) describeCluster() []i18n.Message {
	bounds := []i18n.Message{i18n.New("model.bound.nodes", "Count", m.nodeCount)}
	if m.config.Members != nil {
		bounds = append(bounds, i18n.New("model.bound.members", "Members", m.listNames(m.config.Members)))
	}
	commands := 0
	var kinds []i18n.Message
	for _, client := range m.config.Clients[:m.clientCount()] {
		commands = max(commands, len(client.Commands))
		for _, command := range client.Commands {
			kind := m.newOperation(0, client.id, command, 0).Kind
			if name := i18n.Lookup("model.bound.kind."+string(kind), string(kind)); kind != history.Request && !slices.ContainsFunc(kinds, name.Equal) {
				kinds = append(kinds, name)
			}
		}
	}
	if commands == 0 {
		return append(bounds, i18n.New("model.bound.no-clients"))
	}
	bounds = append(bounds, i18n.New("model.bound.clients", "Count", m.clientCount(), "Commands", i18n.New("model.bound.commands", "Count", commands)))
	if kinds == nil {
		return bounds
	}
	return append(bounds, i18n.New("model.bound.kinds", "Kinds", i18n.List(kinds...)))
}

// describeFaultBudgets describes each kind of fault that the search injects, and how often it may
// occur in one run.
func (m *Model) describeFaultBudgets() (bounds []i18n.Message) {
	b, limits := &m.config.Budgets, &m.config.Limits
	add := func(budget int, id string) {
		if budget > 0 {
			bounds = append(bounds, i18n.New(id, "Count", budget))
		}
	}
	if limits.PowerLoss && m.config.Protocol.Links == protocols.Stream {
		add(b.Crashes, "model.bound.power-losses")
		if b.Crashes > 0 && m.nodeCount > maxLossyPeer {
			bounds = append(bounds, i18n.New("model.bound.lossy-peers", "Nodes", maxLossyPeer))
		}
	} else {
		add(b.Crashes, "model.bound.crashes")
	}
	switch {
	case !m.canCrashOrStartDown():
	case limits.NoRestarts:
		bounds = append(bounds, i18n.New("model.bound.no-restarts"))
	default:
		bounds = append(bounds, i18n.New("model.bound.restarts"))
		add(b.DiskLosses, "model.bound.disk-losses")
		add(b.DamagedRecords, "model.bound.damaged-records")
		add(b.Edits, "model.bound.edits")
	}
	add(b.Breaks, "model.bound.breaks")
	add(b.Drops, "model.bound.drops")
	add(b.Duplicates, "model.bound.duplicates")
	add(b.Partitions, "model.bound.partitions")
	add(b.MembershipChanges, "model.bound.membership-changes")
	add(b.ClientTimeouts, "model.bound.client-timeouts")
	return bounds
}

// canCrashOrStartDown reports whether a node can be down in some state of the search.
func (m *Model) canCrashOrStartDown() bool {
	return m.config.Budgets.Crashes > 0 || len(m.nodesDownAtStart()) > 0
}

// nodesDownAtStart returns the nodes that are down in the state where the search starts.
func (m *Model) nodesDownAtStart() []protocols.NodeID {
	return slices.DeleteFunc(slices.Clone(m.ids), func(id protocols.NodeID) bool {
		return m.warmUp == nil || m.nodeOf(m.startState()[id-1]).Up
	})
}

// describeTime tells the user how the model checker treats time: when timers may fire, and how the
// nodes' clocks advance.
func (m *Model) describeTime() (bounds []i18n.Message) {
	config, b := &m.config, &m.config.Budgets
	addIf := func(applies bool, bound i18n.Message) {
		if applies {
			bounds = append(bounds, bound)
		}
	}
	addIf(b.Timers > 0, i18n.New("model.bound.timers", "Count", b.Timers))
	addIf(b.IdleTimers > 0 && !config.CheckLiveness, i18n.New("model.bound.idle-timers", "Count", b.IdleTimers))
	addIf(config.CheckLiveness, i18n.New("model.bound.endless-timers"))
	addIf(config.RoundRobinClocks, i18n.New("model.bound.round-robin"))
	addIf(config.RoundRobinClocks && len(m.predicates) > 0, i18n.New("state.bound.whole-ticks"))
	addIf(m.checksService, i18n.New("model.bound.endless-retries"))
	addIf(len(config.Limits.TimerNames) > 0 && b.Timers+b.IdleTimers > 0, i18n.New("model.bound.timer-names", "Names", i18n.List(config.Limits.TimerNames...)))
	addIf(b.Ticks > 0, i18n.New("model.bound.ticks", "Count", b.Ticks))
	addIf(b.Ticks > 0 && config.Skew > 0, i18n.New("model.bound.skew", "Percent", float64(config.Skew)*100/million))
	return bounds
}

// describeStart tells the user in which state of the cluster the model checker's search starts.
func (m *Model) describeStart() []i18n.Message {
	switch {
	case m.warmUp == nil:
		return []i18n.Message{i18n.New("model.start.boot")}
	case m.config.Prefix == nil && m.config.Start == StartWithLeader && m.hasLeader():
		return []i18n.Message{i18n.New("model.start.leader", "Count", len(m.warmUp.Steps))}
	case m.config.Prefix == nil:
		return []i18n.Message{i18n.New("model.start.rest", "Count", len(m.warmUp.Steps))}
	}
	bounds := []i18n.Message{i18n.New("model.start.prefix", "Time", m.prefixEnd.String(), "Count", m.prefixSteps)}
	start := &mutableState{m: m, words: m.startState()}
	if leader := m.monitors.At(*start.monitor()).leader; leader != 0 {
		bounds = append(bounds, i18n.New("model.start.last-leader", "Node", m.name(leader)))
	}
	addNodes := func(nodes []protocols.NodeID, id string) {
		if len(nodes) > 0 {
			bounds = append(bounds, i18n.New(id, "Count", len(nodes), "Nodes", m.listNames(nodes)))
		}
	}
	addNodes(m.nodesDownAtStart(), "model.start.down")
	addNodes(m.pausedNodes, "model.start.paused")
	addNodes(m.slowNodes, "model.start.slow-nodes")
	addNodes(m.slowDisks, "model.start.slow-disks")
	if node := protocols.NodeID(*start.budgets() >> isolatedField); node != 0 {
		bounds = append(bounds, i18n.New("model.start.isolated", "Node", m.name(node)))
	}
	return bounds
}

// describeLimits describes the orders in which the search lets messages arrive and fsyncs complete.
func (m *Model) describeLimits() []i18n.Message {
	limits, bounds := &m.config.Limits, []i18n.Message{i18n.New("model.bound.datagrams")}
	if m.config.Protocol.Links == protocols.Stream {
		bounds[0] = i18n.New("model.bound.streams")
	} else if m.dropsAreRedundant() {
		bounds[0] = i18n.New("model.bound.datagrams-or-never")
	}
	if limits.BlockOnFsync {
		bounds = append(bounds, i18n.New("model.bound.block-on-fsync"))
	}
	if limits.FixedDeliveryOrder {
		bounds = append(bounds, i18n.New("model.bound.fixed-order"))
	} else if limits.AdvisoryFirst {
		bounds = append(bounds, i18n.New("model.bound.advisory-first"))
	}
	return bounds
}
