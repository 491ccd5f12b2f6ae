package faultlog

import (
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/support/steprule"
	"quorumlab/sim"
)

// FaultTracker records when each fault was active in a run. It observes what the simulator actually
// did, which may differ from what the scenario planned.
type FaultTracker struct {
	// normal returns the delay, loss rate and other settings that a network link had before any
	// fault.
	normal func(from, to protocols.NodeID) network.Conditions
	// spans holds the interval of each fault so far, ordered by start.
	spans []span
	// degraded lists the links that are now slower or less reliable than normal.
	degraded []degradedLink
	// draining lists the links whose messages an ended fault may still delay.
	draining []drainingLink
	// health holds the fields that are kept up to date: FaultyMTUs, MTUsChangedAt, DiskLosses, DrainedAt and
	// SlowFsyncs. The last is replaced, not changed in place.
	health Health
	// currentMTUs holds the MTU, or 0 for none, of each link whose settings a fault has changed.
	currentMTUs map[network.Pair]uint64
	// earlierLosses holds the losses that a later loss of the same disk has superseded.
	earlierLosses []DiskLoss
	// cuts holds the links that each partition cut, by the partition's name.
	cuts map[string][]network.Pair
	// heldLinks counts the links on which each hold is still in effect, by the hold's name.
	heldLinks map[string]int
	// hasHeldMessage is nil on a real cluster.
	hasHeldMessage func(name string) bool
	// savedEdits holds the latest edit of each node's configuration, and edits the one that it has read at its start.
	savedEdits, edits map[protocols.NodeID]sim.Edit
	// hasUnnoticedRollback is true once a disk has been replaced without its node's knowledge.
	hasUnnoticedRollback bool
	// changedAt is the last time at which a fault began or ended.
	changedAt time.Duration
}

// NewFaultTracker takes the conditions of each link before any fault, and whether the named hold has kept back a message.
// If normal is nil, links have no delay or loss.
func NewFaultTracker(normal func(from, to protocols.NodeID) network.Conditions, hasHeldMessage func(name string) bool) FaultTracker {
	if normal == nil {
		normal = func(_, _ protocols.NodeID) network.Conditions { return network.Conditions{} }
	}
	return FaultTracker{normal: normal, hasHeldMessage: hasHeldMessage, savedEdits: map[protocols.NodeID]sim.Edit{}, edits: map[protocols.NodeID]sim.Edit{}}
}

// degradedLink is a link that a fault has made slower or less reliable.
type degradedLink struct {
	pair network.Pair
	// delayMax is as in Health.DelayMax.
	delayMax time.Duration
}

// span is an interval in which a fault was active. Its end is sim.Forever while the fault lasts.
type span struct {
	kind     sim.FaultClass
	target   target
	from, to time.Duration
}

// target identifies a lasting fault by its kind and the node or named partition that it affects.
// A fault that begins while another with the same target is active extends that one.
type target struct {
	fault sim.FaultKind
	node  protocols.NodeID
	cut   string
}

// HasAny reports whether there has been any fault.
func (t *FaultTracker) HasAny() bool { return len(t.spans) > 0 }

// ChangedAt returns the last time at which a fault began or ended.
func (t *FaultTracker) ChangedAt() time.Duration { return t.changedAt }

// EditOf returns the edit of its configuration that a node has read at its start.
func (t *FaultTracker) EditOf(node protocols.NodeID) sim.Edit { return t.edits[node] }

// NormalLink returns the settings that a link had before any fault.
func (t *FaultTracker) NormalLink(from, to protocols.NodeID) network.Conditions {
	return t.normal(from, to)
}

// FaultyMTUs returns what Health.FaultyMTUs holds. The caller must not change it.
func (t *FaultTracker) FaultyMTUs() map[network.Pair]uint64 { return t.health.FaultyMTUs }

// HasAffectedServers reports whether there has been any fault but crashes of applications, which have the
// IDs above the given number of servers.
func (t *FaultTracker) HasAffectedServers(servers int) bool {
	return slices.ContainsFunc(t.spans, func(s span) bool { return s.target.fault != sim.CrashNode || int(s.target.node) <= servers })
}

// AffectsServers reports whether a fault of a link or of one of the given number of servers is in effect now.
// That includes a loss of data that has not been repaired, and an fsync or a message that has outlasted its fault.
func (t *FaultTracker) AffectsServers(servers int, now time.Duration) bool {
	isInEffect := func(s span) bool { return s.to == sim.Forever && int(s.target.node) <= servers }
	isUnrepaired := func(loss DiskLoss) bool { return t.NeedsRepair(loss.Node, now) }
	isServer := func(id protocols.NodeID) bool { return int(id) <= servers }
	return slices.ContainsFunc(t.spans, isInEffect) || slices.ContainsFunc(t.health.DiskLosses, isUnrepaired) ||
		slices.ContainsFunc(t.health.SlowFsyncs, isServer) || slices.ContainsFunc(t.draining, func(l drainingLink) bool { return now > l.lateAt })
}

// IsDown reports whether a node has crashed or halted, and has not been restarted.
func (t *FaultTracker) IsDown(node protocols.NodeID) bool {
	return t.activeSpan(target{fault: sim.CrashNode, node: node}) >= 0
}

// NeedsRepair reports whether, at the given time, a node had yet to recover data that its disk lost.
func (t *FaultTracker) NeedsRepair(node protocols.NodeID, at time.Duration) bool {
	return t.health.NeedsRepair(node, at)
}

// RecordInstant records a fault that has no duration and does not appear in the simulator's steps,
// such as an operator's request.
func (t *FaultTracker) RecordInstant(kind sim.FaultClass, at time.Duration) {
	t.addInstant(kind, target{}, at)
}

// Observe records the start or end of a fault in a simulator step, and notices when nodes have
// recovered lost disk data.
func (t *FaultTracker) Observe(w *sim.World, step *sim.Step) {
	now := step.Time
	if _, starts := step.Event.(protocols.Recovered); starts {
		t.edits[step.Node] = t.savedEdits[step.Node]
	}
	switch {
	case step.Fault != nil:
		t.observeFault(w, step.Fault, now)
		t.changedAt = now
	case step.Stopped != 0:
		t.end(target{fault: sim.PauseNode, node: step.Stopped}, now) // A crash ends a pause.
		t.begin(sim.FaultCrash, target{fault: sim.CrashNode, node: step.Stopped}, now)
	case step.Choice.Kind == sim.Restart:
		t.end(target{fault: sim.CrashNode, node: step.Choice.Node}, now)
	case step.Choice.Kind == sim.Pause:
		t.begin(sim.FaultPause, target{fault: sim.PauseNode, node: step.Choice.Node}, now)
	case step.Choice.Kind == sim.Resume:
		t.end(target{fault: sim.PauseNode, node: step.Choice.Node}, now)
	}
	for i := range t.health.DiskLosses {
		if loss := &t.health.DiskLosses[i]; loss.Node == step.Node || step.Fault != nil { // Nothing else changes the node.
			loss.update(w, step)
		}
	}
	for i := range t.earlierLosses { // The traces of a real cluster are read after all its faults.
		if loss := &t.earlierLosses[i]; loss.Node == step.Node && now < loss.supersededAt {
			loss.update(w, step)
		}
	}
	if len(t.health.SlowFsyncs) > 0 {
		t.observeSlowFsyncs(step)
	}
	if len(t.draining) > 0 {
		t.observeDraining(w, now)
	}
}

// observeSlowFsyncs notices the end of an fsync that has outlasted the fault of its disk.
func (t *FaultTracker) observeSlowFsyncs(step *sim.Step) {
	node := step.Stopped
	if step.Choice.Kind == sim.Sync {
		node = step.Choice.Node
	}
	if slices.Contains(t.health.SlowFsyncs, node) {
		t.health.SlowFsyncs = SelectNodes(t.health.SlowFsyncs, func(id protocols.NodeID) bool { return id != node })
		t.changedAt = step.Time
	}
}

// update checks whether the node whose disk was lost or damaged has recovered its data, and if so
// sets l.RepairedAt. A node reads its disk only when it starts. If it keeps running after the
// damage, it still has its data in memory, and so counts as repaired until it restarts.
func (l *DiskLoss) update(w *sim.World, step *sim.Step) {
	node := w.Nodes[l.Node-1].Node
	if node == nil || step.Time < l.at {
		return
	}
	l.isRead = l.isRead || step.Choice.Kind == sim.Restart && step.Node == l.Node
	if filter, ok := protocols.As[steprule.Filter](node); ok && filter.Withholds(protocols.TimerFired{}) {
		if l.isRead && !l.isNoticed {
			l.RepairedAt = sim.Forever
		}
		return // The wrapped node is not running, so it has repaired nothing.
	}
	if r, ok := protocols.As[protocols.Repairable](node); ok && !r.Repaired() {
		l.RepairedAt = sim.Forever
		l.isNoticed = l.isRead
	} else if l.RepairedAt == sim.Forever {
		l.RepairedAt = step.Time
	}
}

// isOvercome reports whether the node had found and repaired the loss before the given time.
func (l *DiskLoss) isOvercome(at time.Duration) bool { return l.isNoticed && l.RepairedAt < at }

// ObserveNote handles a node's report that it has halted itself. The node counts as crashed until
// it is restarted, because a real process would have exited. That is no excuse: a halt violates
// liveness unless ExplainsHalt finds a cause.
func (t *FaultTracker) ObserveNote(step *sim.Step, note *protocols.Note) {
	if note.Kind == protocols.Halted {
		t.begin(sim.FaultCrash, target{fault: sim.CrashNode, node: step.Node}, step.Time)
	}
}

// ExplainsHalt reports whether an injected fault may force a node to halt: its disk still lacks data, its configuration
// may contradict that of the cluster, or a rollback has made the logs diverge.
func (t *FaultTracker) ExplainsHalt(node protocols.NodeID, at time.Duration, protocol *protocols.Protocol) bool {
	edit := t.edits[node]
	mayBeWrong := func(p protocols.Parameter) bool {
		return edit.Parameters[p.Name] != "" && (p.Fixed || p.WrongValues != nil)
	}
	isEdited := edit.Tick != 0 || edit.Peers != nil || slices.ContainsFunc(protocol.Parameters, mayBeWrong)
	lacksData := slices.ContainsFunc(t.DiskLossesAt(at), func(l DiskLoss) bool { return l.Node == node && !l.isOvercome(at) })
	return isEdited || lacksData || t.hasUnnoticedRollback
}

// MayHaveChangedMembers reports whether an operator has asked for other members, or has edited a configuration.
func (t *FaultTracker) MayHaveChangedMembers() bool {
	return t.Has(sim.FaultMembership) || t.Has(sim.FaultEdit)
}

// Has reports whether a fault of the given kind has occurred.
func (t *FaultTracker) Has(kind sim.FaultClass) bool {
	return slices.ContainsFunc(t.spans, func(s span) bool { return s.kind == kind })
}

// observeFault records an injected fault other than a crash, restart, pause or resumption.
func (t *FaultTracker) observeFault(w *sim.World, f *sim.Fault, now time.Duration) {
	affected := target{fault: f.Kind, node: f.Node}
	switch f.Kind {
	case sim.CutLinks:
		if t.cuts == nil {
			t.cuts = map[string][]network.Pair{}
		}
		t.cuts[f.Cut] = slices.Clone(f.Pairs)
		t.begin(sim.FaultPartition, target{fault: sim.CutLinks, cut: f.Cut}, now)
	case sim.HealLinks:
		t.endHealedPartitions(&w.Network, now)
	case sim.SetLinks:
		t.updateDegraded(f, now)
		t.updateMTUs(f, now)
		t.setActive(len(t.degraded)+len(t.health.FaultyMTUs) > 0, sim.FaultLinks, affected, now)
	case sim.HoldLinks:
		if t.heldLinks == nil {
			t.heldLinks = map[string]int{}
		}
		t.heldLinks[f.Cut] += len(f.Pairs)
		t.begin(sim.FaultHold, target{fault: sim.HoldLinks, cut: f.Cut}, now)
	case sim.ReleaseLinks:
		if remaining := t.heldLinks[f.Cut] - len(f.Pairs); remaining > 0 {
			t.heldLinks[f.Cut] = remaining
		} else {
			delete(t.heldLinks, f.Cut)
			t.end(target{fault: sim.HoldLinks, cut: f.Cut}, now)
		}
	case sim.CrashAtSync: // The crash is recorded when it happens.
	default:
		if f.Kind == sim.EditConfig {
			t.savedEdits[f.Node] = f.Edit
		}
		if f.Kind == sim.SlowDisk && !f.Starts() && t.activeSpan(affected) >= 0 && w.Nodes[f.Node-1].Disk.Syncing > 0 {
			t.health.SlowFsyncs = append(slices.Clip(t.health.SlowFsyncs), f.Node)
		}
		t.hasUnnoticedRollback = t.hasUnnoticedRollback || f.Unnoticed
		traits := f.Kind.Traits()
		if traits.LosesData {
			t.addDiskLoss(f.Node, now)
		}
		if traits.IsInterval {
			t.setActive(f.Starts(), traits.Class, affected, now)
		} else {
			t.addInstant(traits.Class, affected, now)
		}
	}
}

// addDiskLoss records that a node's disk has lost data now.
func (t *FaultTracker) addDiskLoss(node protocols.NodeID, now time.Duration) {
	if i := slices.IndexFunc(t.health.DiskLosses, func(l DiskLoss) bool { return l.Node == node }); i >= 0 {
		t.health.DiskLosses[i].supersededAt = now
		t.earlierLosses = append(t.earlierLosses, t.health.DiskLosses[i])
		t.health.DiskLosses = slices.Delete(t.health.DiskLosses, i, i+1)
	}
	t.health.DiskLosses = append(t.health.DiskLosses, DiskLoss{Node: node, RepairedAt: sim.Forever, at: now, supersededAt: sim.Forever})
}

// DiskLossesAt returns the latest loss of each disk at the given time.
func (t *FaultTracker) DiskLossesAt(at time.Duration) []DiskLoss {
	return slices.DeleteFunc(slices.Concat(t.earlierLosses, t.health.DiskLosses), func(l DiskLoss) bool { return at < l.at || at >= l.supersededAt })
}

// addInstant records a fault that has no duration, such as a jump of a clock.
func (t *FaultTracker) addInstant(kind sim.FaultClass, affected target, now time.Duration) {
	t.spans = append(t.spans, span{kind: kind, target: affected, from: now, to: now})
	t.changedAt = now
}

// setActive records that a fault of the given kind starts now if active is true, and that it ends
// now otherwise. The argument `affected` identifies the fault by what it acts on, such as a node.
func (t *FaultTracker) setActive(active bool, kind sim.FaultClass, affected target, now time.Duration) {
	if active {
		t.begin(kind, affected, now)
	} else {
		t.end(affected, now)
	}
}

// begin records that a fault starts now, unless the same fault is already active. The argument
// `affected` identifies what the fault hits, such as a node.
func (t *FaultTracker) begin(kind sim.FaultClass, affected target, now time.Duration) {
	if t.activeSpan(affected) < 0 {
		t.spans = append(t.spans, span{kind: kind, target: affected, from: now, to: sim.Forever})
		t.changedAt = now
	}
}

// end records that a fault ends now. The argument `affected` identifies the fault by what it hits,
// such as a node. Nothing happens if no such fault is active.
func (t *FaultTracker) end(affected target, now time.Duration) {
	if i := t.activeSpan(affected); i >= 0 {
		t.spans[i].to = now
		t.changedAt = now
	}
}

// activeSpan returns the index in t.spans of the still open interval of the fault identified by
// affected, or -1 if that fault is not active.
func (t *FaultTracker) activeSpan(affected target) int {
	return slices.IndexFunc(t.spans, func(s span) bool { return s.to == sim.Forever && s.target == affected })
}

// endHealedPartitions records the end of each active partition that no longer cuts any link.
func (t *FaultTracker) endHealedPartitions(n *network.Network, now time.Duration) {
	for i := range t.spans {
		s := &t.spans[i]
		isSame := func(p network.Partition) bool { return p.Name == s.target.cut }
		if s.to == sim.Forever && s.target.fault == sim.CutLinks && !slices.ContainsFunc(n.Partitions, isSame) {
			s.to = now
		}
	}
}

// updateDegraded updates the list of links that are slower or less reliable than normal, after a
// fault has changed the settings of some links.
func (t *FaultTracker) updateDegraded(f *sim.Fault, now time.Duration) {
	for _, pair := range f.Pairs {
		if at := slices.IndexFunc(t.degraded, func(l degradedLink) bool { return l.pair == pair }); at >= 0 {
			t.draining = append(t.draining, drainingLink{degradedLink: t.degraded[at], endedAt: now, lateAt: sim.Forever})
			t.degraded = slices.Delete(t.degraded, at, at+1)
		}
		if normal := t.normal(pair.From, pair.To); isDegraded(f.Conditions, normal) {
			t.degraded = append(t.degraded, degradedLink{pair, longestDelay(f.Conditions, normal)})
		}
	}
}

// longestDelay returns the longest delay on a link that differs from normal only in its delay. It returns
// sim.Forever for any other link, and if the delay has no limit.
func longestDelay(current, normal network.Conditions) time.Duration {
	delay := current.Delay
	current.Delay = normal.Delay
	if isDegraded(current, normal) || delay.Kind == network.Exponential || delay.Kind == network.LogNormal {
		return sim.Forever
	}
	return max(delay.Min, delay.Max) + delay.Spike.Max
}

// isDegraded reports whether a link's current conditions are slower or less reliable than its
// Normal ones. A changed MTU does not count.
func isDegraded(current, normal network.Conditions) bool {
	if !isSlower(current.Delay, normal.Delay) {
		current.Delay = normal.Delay
	}
	current.Loss, current.Duplicate = max(current.Loss, normal.Loss), max(current.Duplicate, normal.Duplicate)
	current.Reorder, current.Corrupt = max(current.Reorder, normal.Reorder), max(current.Corrupt, normal.Corrupt)
	current.MTU = normal.MTU
	return current != normal
}

// isSlower reports whether a link's current delay is worse than its normal one. It is not if it
// stays below the typical normal delay, or if both are log-normal and no parameter has grown.
func isSlower(current, normal network.Distribution) bool {
	hasNoNewSpike := current.Spike == normal.Spike || current.Spike.Chance == 0
	areLogNormal := current.Kind == network.LogNormal && normal.Kind == network.LogNormal
	if current == normal || areLogNormal && current.Median <= normal.Median && current.Sigma <= normal.Sigma && hasNoNewSpike {
		return false
	}
	return current.Longest() > normal.Typical()
}

// updateMTUs records the limits on message size (MTUs) that the fault f sets on links. They are
// kept apart from delay and loss, because the liveness check treats them differently. While any
// link is slow or lossy, that check excuses the cluster from making progress. A link with an MTU is
// no excuse: it counts as cut, and the nodes must work around it.
func (t *FaultTracker) updateMTUs(f *sim.Fault, now time.Duration) {
	if t.currentMTUs == nil {
		t.currentMTUs, t.health.FaultyMTUs = map[network.Pair]uint64{}, map[network.Pair]uint64{}
	}
	before := len(t.health.FaultyMTUs)
	for _, pair := range f.Pairs {
		t.currentMTUs[pair] = f.Conditions.MTU
		delete(t.health.FaultyMTUs, pair)
		if mtu := f.Conditions.MTU; mtu > 0 && mtu != t.normal(pair.From, pair.To).MTU {
			t.health.FaultyMTUs[pair] = mtu
		}
	}
	if before+len(t.health.FaultyMTUs) > 0 {
		t.health.MTUsChangedAt = now
	}
}

// Health summarizes which links are degraded, and which disks hang or have lost data, in a cluster
// of nodeCount nodes at the time now.
func (t *FaultTracker) Health(nodeCount int, now time.Duration) Health {
	h := t.health
	degraded := slices.Clip(t.degraded)
	for _, link := range t.draining {
		if now > link.lateAt {
			degraded = append(degraded, link.degradedLink)
		}
	}
	for _, link := range degraded {
		h.LinksDegraded, h.DelayMax = true, max(h.DelayMax, link.delayMax)
	}
	for i := range t.spans {
		switch s := &t.spans[i]; {
		case s.to != sim.Forever:
		case s.target.fault == sim.HoldLinks:
			h.LinksDegraded, h.DelayMax = true, sim.Forever
		case s.target.fault == sim.HangDisk:
			h.HungDisks = append(h.HungDisks, s.target.node)
		}
	}
	for from := protocols.NodeID(1); int(from) <= nodeCount; from++ {
		for to := protocols.NodeID(1); int(to) <= nodeCount; to++ {
			pair := network.Pair{From: from, To: to}
			mtu, changed := t.currentMTUs[pair]
			if !changed && from != to {
				mtu = t.normal(from, to).MTU
			}
			if mtu > 0 {
				h.LinksWithMTU = append(h.LinksWithMTU, pair)
			}
		}
	}
	return h
}

// ActiveFaults returns the faults of single nodes that have begun and not ended.
func (t *FaultTracker) ActiveFaults(w *sim.World) (faults []FaultSpan) {
	for i := range t.spans {
		if s := &t.spans[i]; s.to == sim.Forever && s.target.node != 0 {
			faults = append(faults, FaultSpan{Kind: s.kind, Node: w.Setup().Name(s.target.node), From: s.from, To: w.Now, Open: true})
		}
	}
	return faults
}

// FaultSpans returns the faults of a finished run with their start and end times, given the final
// state w of the cluster.
func (t *FaultTracker) FaultSpans(w *sim.World) []FaultSpan {
	var faults []FaultSpan
	for _, s := range t.spans {
		fault := FaultSpan{Kind: s.kind, From: s.from, To: s.to}
		if s.to == sim.Forever {
			fault.Open, fault.To = true, w.Now
		}
		switch {
		case s.target.node != 0:
			fault.Node = w.Setup().Name(s.target.node)
		case s.target.fault == sim.CutLinks && s.target.cut != "":
			fault.Groups = connectedGroups(w.Setup(), t.cuts[s.target.cut])
		case s.target.fault == sim.HoldLinks && t.hasHeldMessage != nil:
			fault.IsIdle = !t.hasHeldMessage(s.target.cut)
		}
		faults = append(faults, fault)
	}
	return faults
}

// connectedGroups returns the names of the nodes in each connected component that remains when the
// given links are cut, the largest group first. A link connects two nodes only if it works both ways.
func connectedGroups(setup *sim.Setup, cut []network.Pair) (groups [][]string) {
	visited := map[protocols.NodeID]bool{}
	var visit func(from protocols.NodeID) []string
	visit = func(from protocols.NodeID) []string {
		names := []string{setup.Name(from)}
		visited[from] = true
		for to := protocols.NodeID(1); int(to) <= len(setup.Names); to++ {
			if !visited[to] && !slices.Contains(cut, network.Pair{From: from, To: to}) && !slices.Contains(cut, network.Pair{From: to, To: from}) {
				names = append(names, visit(to)...)
			}
		}
		return names
	}
	for id := protocols.NodeID(1); int(id) <= len(setup.Names); id++ {
		if !visited[id] {
			groups = append(groups, slices.Sorted(slices.Values(visit(id))))
		}
	}
	slices.SortStableFunc(groups, func(a, b []string) int { return len(b) - len(a) })
	return groups
}

// SelectNodes returns the nodes that satisfy a condition.
func SelectNodes(nodes []protocols.NodeID, condition func(protocols.NodeID) bool) (selected []protocols.NodeID) {
	for _, id := range nodes {
		if condition(id) {
			selected = append(selected, id)
		}
	}
	return selected
}
