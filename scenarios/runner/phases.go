package runner

import (
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// phases is an observer that records when each kind of fault was active, based on what took
// effect, not on what the timeline planned.
type phases struct {
	normal func(from, to protocols.NodeID) network.Conditions // of the links before all changes
	spans  []span
	bent   []network.Pair // links whose conditions are worse than normal
	// mtus holds the MTU of each link that has one now.
	mtus map[network.Pair]uint64
	// linksChanged is when links last changed while some had an MTU.
	linksChanged time.Duration
	losses       []loss
	cuts         map[string][]network.Pair // what each partition cut, by its name
}

// loss describes a disk that was lost or partly damaged.
type loss struct {
	node protocols.NodeID
	// repaired is when the node was fully repaired, sim.Forever if not yet.
	repaired time.Duration
}

// span is an interval in which a fault was active; to is sim.Forever while it still is. Its
// place is what it struck: a node, a named cut, or all links.
type span struct {
	kind     spec.FaultKind
	place    place
	from, to time.Duration
}

// place is where a lasting fault strikes. A fault that begins where one of its kind is
// still active extends that one: the two count as one.
type place struct {
	fault sim.FaultKind
	node  protocols.NodeID
	cut   string
}

// Observe implements sim.Observer.
func (p *phases) Observe(w *sim.World, step *sim.Step) {
	now := step.Time
	switch {
	case step.Fault != nil:
		p.fault(w, step.Fault, now)
	case step.Stopped != 0:
		p.end(place{fault: sim.PauseNode, node: step.Stopped}, now) // who is down stands still no more
		p.begin(spec.FaultCrash, place{fault: sim.CrashNode, node: step.Stopped}, now)
	case step.Choice.Kind == sim.Restart:
		p.end(place{fault: sim.CrashNode, node: step.Choice.Node}, now)
	case step.Choice.Kind == sim.Pause:
		p.begin(spec.FaultPause, place{fault: sim.PauseNode, node: step.Choice.Node}, now)
	case step.Choice.Kind == sim.Resume:
		p.end(place{fault: sim.PauseNode, node: step.Choice.Node}, now)
	}
	for i := range p.losses {
		p.losses[i].observe(w, now)
	}
}

// observe asks a node whether it has recovered what its disk lost. A node whose disk is damaged
// while it runs lacks nothing until it restarts; if it recovers nothing, it then halts.
func (l *loss) observe(w *sim.World, now time.Duration) {
	node := w.Nodes[l.node-1].Node
	if node == nil {
		return
	}
	switch r, is := protocols.As[protocols.Repairable](node); {
	case is && !r.Repaired():
		l.repaired = sim.Forever
	case l.repaired == sim.Forever:
		l.repaired = now
	}
}

// Heard implements listener. A node that halts is down until it is restarted, as its
// process would be: its disk may have lost data that no other node has.
func (p *phases) Heard(_ *sim.World, step *sim.Step, note *protocols.Note) {
	if note.Kind == protocols.Halted {
		p.begin(spec.FaultCrash, place{fault: sim.CrashNode, node: step.Node}, step.Time)
	}
}

func (p *phases) fault(w *sim.World, f *sim.Fault, now time.Duration) {
	at := place{fault: f.Kind, node: f.Node}
	switch f.Kind {
	case sim.CutLinks:
		if p.cuts == nil {
			p.cuts = map[string][]network.Pair{}
		}
		p.cuts[f.Cut] = slices.Clone(f.Pairs)
		p.begin(spec.FaultPartition, place{fault: sim.CutLinks, cut: f.Cut}, now)
	case sim.HealLinks:
		p.healed(&w.Network, now)
	case sim.SetLinks:
		p.bend(f)
		p.recordMTUs(f, now)
		p.turn(len(p.bent)+len(p.mtus) > 0, spec.FaultLinks, at, now)
	case sim.SlowNode:
		p.turn(f.By > 0, spec.FaultSlow, at, now)
	case sim.SlowDisk:
		p.turn(f.By > 0, spec.FaultDisk, at, now)
	case sim.FillDisk, sim.HangDisk:
		p.turn(f.On, spec.FaultDisk, at, now)
	case sim.RotRecord, sim.RotMeta, sim.RotSnapshot, sim.LoseDisk:
		p.losses = slices.DeleteFunc(p.losses, func(l loss) bool { return l.node == f.Node })
		p.losses = append(p.losses, loss{node: f.Node, repaired: sim.Forever})
		p.strike(spec.FaultDisk, at, now)
	case sim.FailForce, sim.ExchangeDisks:
		p.strike(spec.FaultDisk, at, now)
	case sim.JumpClock, sim.DriftClock:
		p.strike(spec.FaultClock, at, now)
	case sim.EditConfig:
		p.strike(spec.FaultEdit, at, now)
	}
}

// strike records an instantaneous fault.
func (p *phases) strike(kind spec.FaultKind, at place, now time.Duration) {
	p.spans = append(p.spans, span{kind: kind, place: at, from: now, to: now})
}

func (p *phases) turn(on bool, kind spec.FaultKind, at place, now time.Duration) {
	if on {
		p.begin(kind, at, now)
	} else {
		p.end(at, now)
	}
}

func (p *phases) begin(kind spec.FaultKind, at place, now time.Duration) {
	if p.open(at) < 0 {
		p.spans = append(p.spans, span{kind: kind, place: at, from: now, to: sim.Forever})
	}
}

func (p *phases) end(at place, now time.Duration) {
	if i := p.open(at); i >= 0 {
		p.spans[i].to = now
	}
}

// open returns the index of the fault still active at a place, or -1.
func (p *phases) open(at place) int {
	return slices.IndexFunc(p.spans, func(s span) bool { return s.to == sim.Forever && s.place == at })
}

// down reports whether a node has crashed or halted, and was not restarted.
func (p *phases) down(node protocols.NodeID) bool {
	return p.open(place{fault: sim.CrashNode, node: node}) >= 0
}

// healed ends the partitions that have no cut link left.
func (p *phases) healed(n *network.Network, now time.Duration) {
	for i := range p.spans {
		s := &p.spans[i]
		if s.to == sim.Forever && s.place.fault == sim.CutLinks && !cutBy(n, s.place.cut) {
			s.to = now
		}
	}
}

// cutBy reports whether the named partition is in force.
func cutBy(n *network.Network, name string) bool {
	return slices.ContainsFunc(n.Partitions, func(p network.Partition) bool { return p.Name == name })
}

// bend records which links are worse than normal, and which no longer are.
func (p *phases) bend(f *sim.Fault) {
	for _, pair := range f.Pairs {
		at := slices.Index(p.bent, pair)
		switch bent := worse(f.Conditions, p.normal(pair.From, pair.To)); {
		case bent && at < 0:
			p.bent = append(p.bent, pair)
		case !bent && at >= 0:
			p.bent = slices.Delete(p.bent, at, at+1)
		}
	}
}

// worse reports whether a link is in some respect worse than normal. A delay that is never
// longer than the typical one is not.
func worse(now, normal network.Conditions) bool {
	d := &now.Delay
	if d.Kind != network.LogNormal && max(d.Min, d.Max)+d.Spike.Max <= normal.Delay.Typical() {
		now.Delay = normal.Delay
	}
	now.Loss, now.Duplicate = max(now.Loss, normal.Loss), max(now.Duplicate, normal.Duplicate)
	now.Reorder, now.Corrupt = max(now.Reorder, normal.Reorder), max(now.Corrupt, normal.Corrupt)
	now.MTU = normal.MTU // See recordMTUs.
	return now != normal
}

// faults returns the start of the first fault and the end of the last, which is
// sim.Forever if one still lasts; ok is false if there was none.
func (p *phases) faults() (from, to time.Duration, ok bool) {
	if len(p.spans) == 0 {
		return 0, 0, false
	}
	from = p.spans[0].from
	for _, s := range p.spans {
		from, to = min(from, s.from), max(to, s.to)
	}
	return from, to, true
}

// settled returns the last time a fault began or ended; 0 if there was none. From then on
// nothing changes, though things may stay broken.
func (p *phases) settled() time.Duration {
	last := p.linksChanged
	for _, s := range p.spans {
		last = max(last, s.from)
		if s.to != sim.Forever {
			last = max(last, s.to)
		}
	}
	return last
}

// impaired reports whether a fault in the node itself is still active.
func (p *phases) impaired(node protocols.NodeID) bool {
	return slices.ContainsFunc(p.spans, func(s span) bool { return s.to == sim.Forever && s.place.node == node })
}

// lacks reports whether, at a given time, a node had yet to recover what its disk lost.
func (p *phases) lacks(node protocols.NodeID, at time.Duration) bool {
	return slices.ContainsFunc(p.losses, func(l loss) bool { return l.node == node && l.repaired > at })
}

// in reports whether an instant lies in a phase.
func (p *phases) in(phase spec.Phase, at time.Duration) bool {
	from, to, faulty := p.faults()
	switch phase {
	case spec.Always:
		return true
	case spec.BeforeFaults:
		return !faulty || at < from
	case spec.DuringFaults:
		return faulty && at >= from && at <= to
	case spec.AfterFaults:
		return faulty && at > to
	}
	return slices.ContainsFunc(p.spans, func(s span) bool { return s.kind == spec.FaultKind(phase) && at >= s.from && at <= s.to })
}

// came reports whether such a phase occurred.
func (p *phases) came(phase spec.Phase) bool {
	from, to, faulty := p.faults()
	switch phase {
	case spec.BeforeFaults:
		return !faulty || from > 0
	case spec.DuringFaults:
		return faulty
	case spec.AfterFaults:
		return faulty && to != sim.Forever
	}
	return phase == spec.Always || p.count(spec.FaultKind(phase)) > 0
}

// count returns how many faults of a kind took effect.
func (p *phases) count(kind spec.FaultKind) int64 {
	n := int64(0)
	for _, s := range p.spans {
		if s.kind == kind {
			n++
		}
	}
	return n
}
