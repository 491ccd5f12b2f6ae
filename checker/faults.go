package checker

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"quorumlab/checker/expect"
	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// FaultSpan is a fault that took effect, with the interval in which it was active.
type FaultSpan struct {
	// Kind is the class of the fault.
	Kind sim.FaultClass
	// Node is the name of the affected node, or "" if the fault is not in one node.
	Node string
	// Groups lists the groups of nodes that a partition leaves connected, the largest first.
	Groups [][]string
	// From is the time since the start of the run at which the fault began.
	From time.Duration
	// To is the time since the start of the run at which the fault ended. It equals From for an
	// instantaneous fault.
	To time.Duration
	// Open is true if the fault was still active when the run ended. To is then the end of the run.
	Open bool

	// isIdle is true for a hold that has kept back no message.
	isIdle bool
}

// FormatGroups returns the groups of a partition in the form "n1 n2 | n3".
func (f *FaultSpan) FormatGroups() string {
	groups := make([]string, len(f.Groups))
	for i, group := range f.Groups {
		groups[i] = strings.Join(group, " ")
	}
	return strings.Join(groups, " | ")
}

// Health describes the links and disks at the end of a run.
type Health struct {
	// LinksDegraded is true if some link is still slower or less reliable than at the start, or
	// still holds messages.
	LinksDegraded bool
	// DelayMax is the longest delay on a degraded link. It is sim.Forever if such a link does more than delay
	// messages, if its delay has no limit, or if any link holds messages.
	DelayMax time.Duration
	// DrainedAt is the last time at which a message arrived that a fault had delayed for over a tick beyond its own end.
	DrainedAt time.Duration
	// LinksWithMTU lists the links that drop large messages, whether normally or because of a fault.
	LinksWithMTU []network.Pair
	// FaultyMTUs holds the MTU, in bytes, of each link that has one because of a fault.
	FaultyMTUs map[network.Pair]uint64
	// MTUsChangedAt is the last time at which a fault set or removed an MTU, or changed any link
	// while such an MTU was in force.
	MTUsChangedAt time.Duration
	// HungDisks lists the nodes whose disks still hang.
	HungDisks []protocols.NodeID
	// DiskLosses lists the nodes whose disks were lost or damaged during the run.
	DiskLosses []DiskLoss

	// slowFsyncs lists the nodes that still wait for an fsync that began while their disks were slow.
	slowFsyncs []protocols.NodeID
}

// DiskLoss records that a node's disk was lost or damaged.
type DiskLoss struct {
	// Node is the node whose disk was affected.
	Node protocols.NodeID
	// RepairedAt is when the node had recovered all lost data, or sim.Forever if it has not.
	RepairedAt time.Duration

	// at is the time of the fault, and supersededAt that of the next loss of the same disk, or sim.Forever.
	at, supersededAt time.Duration
	// isRead is true if the node has started since, and isNoticed if it has then known that it lacks data.
	isRead, isNoticed bool
}

// NeedsRepair reports whether, at the given time, a node had yet to recover data that its disk lost.
func (h *Health) NeedsRepair(node protocols.NodeID, at time.Duration) bool {
	return needsRepair(h.DiskLosses, node, at)
}

// needsRepair reports whether the node has a disk loss in the given list that was still unrepaired
// at the given time.
func needsRepair(losses []DiskLoss, node protocols.NodeID, at time.Duration) bool {
	return slices.ContainsFunc(losses, func(l DiskLoss) bool { return l.Node == node && l.RepairedAt > at })
}

// FaultInterval returns the start of the first fault and the end of the last. The end is
// sim.Forever if a fault was still active when the run ended. Both are 0 if there was no fault.
func (r *Recording) FaultInterval() (from, to time.Duration) {
	for i := range r.Faults {
		f := &r.Faults[i]
		if i == 0 || f.From < from {
			from = f.From
		}
		if to = max(to, f.To); f.Open {
			to = sim.Forever
		}
	}
	return from, to
}

// FaultsEnd returns the time, in nanoseconds, at which the last fault ended. A fault that never
// ended counts as lasting to the end of the run.
func (r *Recording) FaultsEnd() (end int64) {
	for i := range r.Faults {
		end = max(end, int64(r.Faults[i].To))
	}
	return end
}

// LastFaultChange returns the last time at which a fault began or ended, or 0 if there was none.
// From then on the set of active faults is constant, but it need not be empty.
func (r *Recording) LastFaultChange() time.Duration {
	last := max(r.Health.MTUsChangedAt, r.Health.DrainedAt)
	for i := range r.Faults {
		f := &r.Faults[i]
		if last = max(last, f.From); !f.Open {
			last = max(last, f.To)
		}
	}
	return last
}

// HasLastingFault reports whether any fault had a positive duration.
func (r *Recording) HasLastingFault() bool {
	return slices.ContainsFunc(r.Faults, func(f FaultSpan) bool { return f.To > f.From })
}

// FaultWindows returns the time intervals in which availability is measured. These are the periods
// in which faults were active. If all faults were instantaneous, such as clock jumps, there is one
// interval from the first fault to the end of the run.
func (r *Recording) FaultWindows() []measure.Window {
	faults := make([]measure.Window, len(r.Faults))
	for i, f := range r.Faults {
		faults[i] = measure.Window{From: int64(f.From), To: int64(f.To)}
	}
	return measure.FaultWindows(faults, int64(r.Deadline), int64(r.Duration))
}

// HistoryFaults returns the faults in the form that history files and plots use.
func (r *Recording) HistoryFaults() []history.Fault {
	var faults []history.Fault
	for _, f := range r.Faults {
		faults = append(faults, history.Fault{From: int64(f.From), To: int64(f.To), Name: string(f.Kind), Details: cmp.Or(f.Node, f.FormatGroups())})
	}
	return faults
}

// IsImpaired reports whether a fault in the node itself, such as a crash, a pause or a slow disk,
// was still active at the end of the run.
func (r *Recording) IsImpaired(node protocols.NodeID) bool {
	name := r.World.Setup().Name(node)
	return slices.Contains(r.Health.slowFsyncs, node) || slices.ContainsFunc(r.Faults, func(f FaultSpan) bool { return f.Open && f.Node == name })
}

// CountFaults returns how many faults of a kind took effect. A hold does so by keeping back a message.
func (r *Recording) CountFaults(kind sim.FaultClass) (count int64) {
	for i := range r.Faults {
		if r.Faults[i].Kind == kind && !r.Faults[i].isIdle {
			count++
		}
	}
	return count
}

// InPhase reports whether a simulated time lies in the given phase of the run, such as before the
// faults or during a partition.
func (r *Recording) InPhase(phase expect.Phase, at time.Duration) bool {
	if phase == expect.Always {
		return true
	}
	from, to := r.FaultInterval()
	switch hasFaults := len(r.Faults) > 0; phase {
	case expect.BeforeFaults:
		return !hasFaults || at < from
	case expect.DuringFaults:
		return hasFaults && from <= at && at <= to
	case expect.AfterFaults:
		return hasFaults && at > to
	}
	return slices.ContainsFunc(r.Faults, func(f FaultSpan) bool {
		return f.Kind == sim.FaultClass(phase) && f.From <= at && (f.Open || at <= f.To)
	})
}

// HadPhase reports whether the run had the given period, such as the time during the faults or
// after them. For example, a run whose last fault never ends has no period after the faults.
func (r *Recording) HadPhase(phase expect.Phase) bool {
	from, to := r.FaultInterval()
	switch hasFaults := len(r.Faults) > 0; phase {
	case expect.BeforeFaults:
		return !hasFaults || from > 0
	case expect.DuringFaults:
		return hasFaults
	case expect.AfterFaults:
		return hasFaults && to != sim.Forever
	}
	return phase == expect.Always || slices.ContainsFunc(r.Faults, func(f FaultSpan) bool { return f.Kind == sim.FaultClass(phase) })
}
