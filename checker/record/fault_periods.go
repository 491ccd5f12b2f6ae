package record

import (
	"cmp"
	"slices"
	"time"

	"quorumlab/checker/expect"
	"quorumlab/checker/faultlog"
	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/protocols"
	"quorumlab/sim"
)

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
	return slices.ContainsFunc(r.Faults, func(f faultlog.FaultSpan) bool { return f.To > f.From })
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
	return slices.Contains(r.Health.SlowFsyncs, node) || slices.ContainsFunc(r.Faults, func(f faultlog.FaultSpan) bool { return f.Open && f.Node == name })
}

// CountFaults returns how many faults of a kind took effect. A hold does so by keeping back a message.
func (r *Recording) CountFaults(kind sim.FaultClass) (count int64) {
	for i := range r.Faults {
		if r.Faults[i].Kind == kind && !r.Faults[i].IsIdle {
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
	return slices.ContainsFunc(r.Faults, func(f faultlog.FaultSpan) bool {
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
	return phase == expect.Always || slices.ContainsFunc(r.Faults, func(f faultlog.FaultSpan) bool { return f.Kind == sim.FaultClass(phase) })
}
