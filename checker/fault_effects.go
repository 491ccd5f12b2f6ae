package checker

import (
	"slices"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/history/workloads"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// The clients of a foreign server may reach its data by a way that no fault touches, such as a shared file or Unix socket.
// They then see what is impossible under the faults.

// injectionDelay is the time that a fault may take to reach real processes.
const injectionDelay = time.Second

// whyFaultsProveNothing says that the faults of a foreign server have evidently not reached it, or returns the zero Message.
func (r *Recording) whyFaultsProveNothing() i18n.Message {
	if !r.IsForeign {
		return i18n.Message{}
	}
	if r.Episodic && len(r.Faults) == 0 {
		return i18n.New("check.work.no-fault")
	}
	for i := range r.Faults {
		f := &r.Faults[i]
		if f.Kind == sim.FaultPartition && len(f.Groups) > 1 && r.isCrossedBothWays(f) {
			return i18n.New("check.work.crossed", "Groups", f.FormatGroups(), "From", roundTime(f.From))
		}
		if served := r.servedWithin(f.From, r.allStoppedUntil(f.From)); len(served) > 0 {
			return i18n.New("check.work.served-while-down", "Number", len(served), "From", roundTime(f.From))
		}
	}
	if r.DrawsCrashes && !slices.ContainsFunc(r.Faults, func(f FaultSpan) bool { return f.Kind == sim.FaultCrash }) {
		return i18n.New("check.work.no-kill")
	}
	return i18n.Message{}
}

// servedWithin returns the successful operations that lie within a fault with the given times.
func (r *Recording) servedWithin(from, to time.Duration) (served []*history.Operation) {
	for i := range r.History {
		if op := &r.History[i]; op.Outcome == history.OK && op.Invoke >= int64(from+injectionDelay) && op.Return < int64(to) {
			served = append(served, op)
		}
	}
	return served
}

// allStoppedUntil returns until when all servers stay down or paused, or the given time if one runs then.
func (r *Recording) allStoppedUntil(at time.Duration) time.Duration {
	setup, until := r.World.Setup(), r.Duration
	for _, name := range setup.Names[:setup.Servers()] {
		i := slices.IndexFunc(r.Faults, func(f FaultSpan) bool {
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
// has written during it. One way would not do, since a partition may cut only one direction.
func (r *Recording) isCrossedBothWays(partition *FaultSpan) bool {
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
