package record

import (
	"slices"
	"time"

	"quorumlab/checker/faultlog"
	"quorumlab/checker/history"
	"quorumlab/checker/history/workloads"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// The clients of a foreign server may reach its data by a way that no fault touches, such as a shared file or Unix socket.
// They then see what is impossible under the faults.

// injectionDelay is the time that a fault may take to reach real processes.
const injectionDelay = time.Second

// PlannedFault is a fault of the timeline of a real cluster.
type PlannedFault struct {
	// Notation is the fault as a scenario writes it.
	Notation string
	// At is when it was due.
	At time.Duration
	// WasPlayed is false if it was left out.
	WasPlayed bool
	// LeaderAwaitedUntil is until when it has waited in vain for a leader to aim at, or 0.
	LeaderAwaitedUntil time.Duration
}

// WhyFaultsAreMissing says that a real cluster has not had the faults that it was to get, or returns the zero Message.
// Of drawn faults a few may be left out, if real processes cannot have them or there is no leader, but none because
// the lab has failed to find the leader.
func (r *Recording) WhyFaultsAreMissing() i18n.Message {
	missed := slices.DeleteFunc(slices.Clone(r.PlannedFaults), func(f PlannedFault) bool { return f.WasPlayed })
	for _, f := range missed {
		if r.hasUpdatedWithin(f.At, f.LeaderAwaitedUntil-injectionDelay) {
			return i18n.New("check.work.not-aimed", "Fault", f.Notation, "From", RoundTime(f.At))
		}
	}
	if total := len(r.PlannedFaults); 2*len(missed) > total || len(missed) > 0 && !r.Episodic {
		return i18n.New("check.work.missed-faults", "Missed", len(missed), "Total", total, "Fault", missed[0].Notation, "From", RoundTime(missed[0].At))
	}
	return i18n.Message{}
}

// hasUpdatedWithin reports whether an update has succeeded between two planned times, which shows that there was a leader.
func (r *Recording) hasUpdatedWithin(from, to time.Duration) bool {
	isWithin := func(at time.Duration) bool { return from+injectionDelay <= at && at < to }
	return slices.ContainsFunc(r.servedWithin(from, to), workloads.IsUpdate) ||
		slices.ContainsFunc(r.FuzzerWrites, isWithin) || slices.ContainsFunc(r.lockAcquiredAt, isWithin)
}

// WhyFaultsProveNothing says that the faults of a real cluster have evidently not reached it, or returns the zero Message.
func (r *Recording) WhyFaultsProveNothing() i18n.Message {
	if late := len(r.DescribeLateFaults()); late > 0 {
		total := len(slices.DeleteFunc(slices.Clone(r.Faults), func(f faultlog.FaultSpan) bool { return !f.NeedsTime() }))
		if 2*late >= total {
			return i18n.New("check.work.late-faults", "Late", late, "Total", total)
		}
	}
	if !r.IsForeign {
		return i18n.Message{}
	}
	if r.Episodic && len(r.Faults) == 0 {
		return i18n.New("check.work.no-fault")
	}
	for i := range r.Faults {
		f := &r.Faults[i]
		if f.Kind == sim.FaultPartition && len(f.Groups) > 1 && r.isCrossedBothWays(f) {
			return i18n.New("check.work.crossed", "Groups", f.FormatGroups(), "From", RoundTime(f.From))
		}
		if served := r.servedWithin(f.From, r.allStoppedUntil(f.From)); len(served) > 0 {
			return i18n.New("check.work.served-while-down", "Number", len(served), "From", RoundTime(f.From))
		}
	}
	if r.DrawsCrashes && !slices.ContainsFunc(r.Faults, func(f faultlog.FaultSpan) bool { return f.Kind == sim.FaultCrash }) {
		return i18n.New("check.work.no-kill")
	}
	return i18n.Message{}
}

// DescribeLateFaults returns a message for each fault of a real cluster that was over by the time of its injection.
func (r *Recording) DescribeLateFaults() (late []i18n.Message) {
	for i := range r.Faults {
		if f := &r.Faults[i]; f.NeedsTime() && r.InjectedAt[f.From] >= f.To {
			late = append(late, i18n.New("cluster.skipped.late", "Fault", string(f.Kind), "From", RoundTime(f.From)))
		}
	}
	return late
}

// servedWithin returns the successful operations that lie within a fault with the given planned times. On a busy
// machine it may have begun much later.
func (r *Recording) servedWithin(from, to time.Duration) (served []*history.Operation) {
	from = max(from+injectionDelay, r.InjectedAt[from])
	for i := range r.History {
		if op := &r.History[i]; op.Outcome == history.OK && op.Invoke >= int64(from) && op.Return < int64(to) {
			served = append(served, op)
		}
	}
	return served
}

// NeverDoneWithout returns the servers in whose absence no update has succeeded: while they were down, paused or cut off from
// the largest group. Faults may end before a slow server fails over, so that is no violation. The result is nil if the
// run has no update, or too few servers to do without one.
func (r *Recording) NeverDoneWithout() (names []string) {
	setup := r.World.Setup()
	if setup.Servers() < 3 || !slices.ContainsFunc(r.History, func(op history.Operation) bool { return workloads.IsUpdate(&op) }) {
		return nil
	}
	for _, name := range setup.Names[:setup.Servers()] {
		if !slices.ContainsFunc(r.Faults, func(f faultlog.FaultSpan) bool { return f.TakesOut(name) && r.isUpdatedDuring(&f) }) {
			names = append(names, name)
		}
	}
	return names
}

// isUpdatedDuring reports whether an update has succeeded during a fault. In a partition its client must be confined to the
// largest group, because a primary that is cut off may go on serving its own clients.
func (r *Recording) isUpdatedDuring(f *faultlog.FaultSpan) bool {
	return slices.ContainsFunc(r.servedWithin(f.From, f.To), func(op *history.Operation) bool {
		isCutOff := f.Kind == sim.FaultPartition && (r.Clients[op.Session-1].Place == 0 || !slices.Contains(f.Groups[0], op.Node))
		hasWritten := workloads.IsUpdate(op) && (op.Kind != history.CAS || op.Swapped)
		return hasWritten && !isCutOff
	})
}

// allStoppedUntil returns until when all servers stay down or paused, or the given time if one runs then.
func (r *Recording) allStoppedUntil(at time.Duration) time.Duration {
	setup, until := r.World.Setup(), r.Duration
	for _, name := range setup.Names[:setup.Servers()] {
		i := slices.IndexFunc(r.Faults, func(f faultlog.FaultSpan) bool {
			return (f.Kind == sim.FaultCrash || f.Kind == sim.FaultPause) && f.Node == name && f.From <= at && at < f.To
		})
		if i < 0 {
			return at
		}
		until = min(until, r.Faults[i].To)
	}
	return until
}

// isCrossedBothWays reports whether the largest group of a partition and the other nodes have each read what the other side
// Has written during it. One way would not do, since a partition may cut only one direction.
func (r *Recording) isCrossedBothWays(partition *faultlog.FaultSpan) bool {
	type write struct{ key, value string }
	writers := map[write]int{}
	for i := range r.History {
		for _, access := range workloads.Accesses(&r.History[i]) {
			if !access.Read {
				writers[write{access.Key, access.In}]++
			}
		}
	}
	isFromLargest, hasReadOther := map[write]bool{}, map[bool]bool{}
	sides := map[int]bool{}
	for _, op := range r.servedWithin(partition.From, partition.To) {
		if r.Clients[op.Session-1].Place == 0 { // No partition cuts this client off.
			continue
		}
		isInLargest := slices.Contains(partition.Groups[0], op.Node)
		sides[op.ID] = isInLargest
		for _, access := range workloads.Accesses(op) {
			if w := (write{access.Key, access.In}); !access.Read && writers[w] == 1 {
				isFromLargest[w] = isInLargest
			}
			for _, value := range access.Out {
				if origin, isNew := isFromLargest[write{access.Key, value}]; isNew && origin != isInLargest {
					hasReadOther[isInLargest] = true
				}
			}
		}
	}
	return len(hasReadOther) == 2 || workloads.CountsAcrossPartition(r.History, sides)
}
