package sweep

import (
	"reflect"
	"slices"
	"time"

	"quorumlab/checker/property"
	"quorumlab/protocols"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// round tries each way of making the run smaller once, from large changes to small ones. allowance
// is roughly the work for all changes of one kind and size. round reports whether that was enough
// to get down to single faults and operations.
func (s *shrinker) round(allowance uint64) (isComplete bool) {
	s.endEarlier()
	s.beginLater(allowance)
	s.removeKinds(allowance)
	for parts := 2; !isComplete && uint64(parts)*s.cost() <= 2*allowance && !s.isExhausted(); parts *= 2 {
		isComplete = parts >= max(len(s.run.Timeline), len(s.run.Script))
		// A fault's repair stays for now. Without the fault it does nothing.
		s.removeEntries(parts, s.seedsFor(allowance, parts), func(e spec.Entry) bool { return !spec.IsRepair(e) })
		s.removeIdleRepairs()
		s.removeOperations(parts, s.seedsFor(allowance, parts))
		if parts <= 8 {
			s.removePeriods(parts, s.seedsFor(allowance, parts))
		}
	}
	if isComplete {
		s.removeEntries(s.size(), 1, spec.IsRepair)
		s.closeGaps(s.seedsFor(allowance, s.size()))
	}
	s.simplifyCluster(s.seedsFor(allowance, 8))
	return isComplete
}

// endEarlier ends the run soon after the violation, which it finds by bisection. A property such as
// convergence would fail in any run that is cut short, so it keeps its quiet time instead.
func (s *shrinker) endEarlier() {
	if property.NeedsEnd(s.failure.Property) && s.failure.Property != property.Liveness {
		if end := lastActivity(&s.run) + s.quietTime; end < s.run.Until {
			s.try(endingAt(s.run, end), 1)
		}
		return
	}
	precision := func() time.Duration { return max(s.run.Until/32, time.Millisecond) }
	if s.run.Until <= 2*precision() || !s.try(endingAt(s.run, (s.run.Until-precision()).Truncate(time.Millisecond)), 1) {
		return
	}
	for passes := time.Duration(0); s.run.Until-passes > 2*precision(); {
		if end := ((passes + s.run.Until) / 2).Truncate(time.Millisecond); !s.try(endingAt(s.run, end), 1) {
			passes = end
		}
	}
}

// stepClock finds the time of one step.
type stepClock struct {
	step uint64
	at   time.Duration
}

// Observe implements sim.Observer.
func (c *stepClock) Observe(_ *sim.World, step *sim.Step) {
	if step.Number == c.step {
		c.at = step.Time
	}
}

// endAtViolation ends the run with the step that violates a safety property, even if no work is left.
func (s *shrinker) endAtViolation() {
	clock := stepClock{step: s.violationIn(s.result).Step}
	if clock.step == 0 || property.NeedsEnd(s.failure.Property) || s.isMeasurement() {
		return
	}
	execution, err := s.runner.Prepare(s.failure.Document, &s.run, s.options(s.seed, s.failure.Mutant))
	if err != nil {
		return
	}
	execution.Watch(&clock)
	if execution.Execute(s.ctx) != nil {
		return
	}
	if end := clock.at.Truncate(time.Millisecond) + time.Millisecond; end < s.run.Until {
		s.stepLimit = max(s.stepLimit, s.steps+1)
		s.try(endingAt(s.run, end), 1)
	}
}

// beginLater keeps only the last part of the run, because a failure is mostly caused by what comes
// shortly before it. A short part is cheap, and gets more seeds.
func (s *shrinker) beginLater(allowance uint64) {
	for share := 16; share > 1 && !s.isMeasurement(); share /= 2 {
		last := lastStart(&s.run)
		from, to := min(warmUpTicks*s.run.Cluster.Tick, last/4), last-last/time.Duration(share)
		if candidate := withoutPeriod(s.run, from, to); s.isSmaller(&candidate) && s.try(candidate, s.seedsFor(allowance*uint64(min(share, 4)), 4)) {
			s.endEarlier()
			return
		}
	}
}

// warmUpTicks is the time, in ticks, that a cluster usually needs for its first election.
const warmUpTicks = 15

// isSmaller reports whether a candidate has fewer faults and operations than the run.
func (s *shrinker) isSmaller(candidate *spec.Run) bool {
	return len(candidate.Timeline)+len(candidate.Script) < s.size()
}

// removePeriods divides the run into periods of equal length, and tries to remove each with all
// that begins in it.
func (s *shrinker) removePeriods(parts, seeds int) {
	length := lastStart(&s.run) / time.Duration(parts)
	for i := time.Duration(parts) - 1; i >= 0 && !s.isMeasurement(); i-- {
		if candidate := withoutPeriod(s.run, i*length, (i+1)*length); s.isSmaller(&candidate) {
			s.try(candidate, seeds)
		}
	}
}

// closeGaps tries to halve each long period in which no fault or operation begins.
func (s *shrinker) closeGaps(seeds int) {
	starts := startTimes(&s.run)
	slices.Sort(starts)
	for i := len(starts) - 1; i > 0 && !s.isMeasurement(); i-- {
		if gap := starts[i] - starts[i-1]; gap > max(s.run.Until/8, 5*s.run.Cluster.Tick) {
			s.try(withoutPeriod(s.run, starts[i]-gap/2, starts[i]), seeds)
		}
	}
}

// removeKinds tries to remove all faults of one kind, all operations of one kind, and all
// operations of one client or on one key.
func (s *shrinker) removeKinds(allowance uint64) {
	const usualCandidates = 8
	for _, kind := range sim.FaultClasses() {
		candidate := withoutEntries(s.run, func(i int) bool { return s.run.Timeline[i].Action.Kind() == kind })
		if len(candidate.Timeline) < len(s.run.Timeline)-1 {
			s.try(candidate, s.seedsFor(allowance, usualCandidates))
		}
	}
	removeOperationsBy(s, func(o spec.Operation) spec.OperationKind { return o.Kind }, s.seedsFor(allowance, usualCandidates))
	removeOperationsBy(s, func(o spec.Operation) protocols.ClientID { return o.Client }, s.seedsFor(allowance, usualCandidates))
	removeOperationsBy(s, func(o spec.Operation) string { return o.Key }, s.seedsFor(allowance, usualCandidates))
}

// removeOperationsBy tries to remove each large group of operations for which key has one value.
func removeOperationsBy[K comparable](s *shrinker, key func(spec.Operation) K, seeds int) {
	tried := map[K]bool{}
	for _, first := range s.run.Script {
		value := key(first)
		if tried[value] {
			continue
		}
		tried[value] = true
		candidate := s.run
		candidate.Script = slices.DeleteFunc(slices.Clone(s.run.Script), func(o spec.Operation) bool { return key(o) == value })
		if len(s.run.Script)-len(candidate.Script) > max(1, len(s.run.Script)/10) {
			s.try(candidate, seeds)
		}
	}
}

// removeEntries divides the entries of the timeline for which isRemovable is true into parts, and
// tries to remove each part.
func (s *shrinker) removeEntries(parts, seeds int, isRemovable func(spec.Entry) bool) {
	var indexes []int
	for i, entry := range s.run.Timeline {
		if isRemovable(entry) {
			indexes = append(indexes, i)
		}
	}
	forEachPart(len(indexes), parts, func(from, to int) {
		s.try(withoutEntries(s.run, func(i int) bool { return slices.Contains(indexes[from:to], i) }), seeds)
	})
}

// removeOperations divides the operations into parts, and tries to remove each part.
func (s *shrinker) removeOperations(parts, seeds int) {
	forEachPart(len(s.run.Script), parts, func(from, to int) {
		candidate := s.run
		candidate.Script = slices.Concat(s.run.Script[:from], s.run.Script[to:])
		s.try(candidate, seeds)
	})
}

// countActions returns how many actions the applications of the current run have chosen themselves.
func (s *shrinker) countActions() int {
	count, _ := s.runner.ApplicationActions(s.result)
	return count
}

// removeActions removes ever smaller parts of those actions, down to single ones.
func (s *shrinker) removeActions() {
	count, selecting := s.runner.ApplicationActions(s.result)
	actions := make([]int, count)
	for i := range actions {
		actions[i] = i
	}
	for length := len(actions); length > 0 && !s.isExhausted(); length /= 2 {
		forEachPart(len(actions), len(actions)/length, func(from, to int) {
			rest, candidate := slices.Concat(actions[:from], actions[to:]), s.run
			candidate.Parameters = spec.Overlay(s.run.Parameters, selecting(rest))
			if s.try(candidate, 1) {
				actions = rest
			}
		})
		length = min(length, 2*len(actions))
	}
}

// forEachPart divides the indexes below n into at most the given number of ranges. It visits the
// last range first, so that removing one does not move those that are still to come.
func forEachPart(n, parts int, visit func(from, to int)) {
	parts = min(parts, n)
	for i := parts - 1; i >= 0; i-- {
		visit(n*i/parts, n*(i+1)/parts)
	}
}

// removeIdleRepairs tries to remove all restarts of nodes that no remaining fault has stopped.
func (s *shrinker) removeIdleRepairs() {
	candidate := withoutEntries(s.run, func(i int) bool {
		entry := s.run.Timeline[i]
		restart, isRestart := entry.Action.(spec.Restart)
		if !isRestart || entry.At > s.run.Until {
			return false
		}
		name := s.run.Cluster.Nodes[restart.Node.Node-1].Name
		for _, f := range s.result.Faults {
			if f.Node == name && f.From <= entry.At && entry.At <= f.To {
				return false
			}
		}
		return true
	})
	if s.isSmaller(&candidate) {
		s.try(candidate, 1)
	}
}

// withoutNarration returns a copy of the run without its narration and its claims. Narration stays
// only if a later fault may depend on the event or the time that it waits for.
func withoutNarration(run spec.Run) spec.Run {
	original := run.Timeline
	run = withoutEntries(run, func(i int) bool {
		isAwaited := false
		for next := i + 1; !isAwaited && next < len(original) && original[next].FollowsPrevious; next++ {
			isAwaited = !original[next].IsNarration()
		}
		return original[i].IsNarration() && !isAwaited
	})
	for i := range run.Timeline {
		run.Timeline[i].Claims = spec.Claims{}
	}
	return run
}

// withoutEntries returns a copy of the run whose timeline lacks the entries at the indexes for
// which isRemoved is true.
func withoutEntries(run spec.Run, isRemoved func(i int) bool) spec.Run {
	var kept []spec.Entry
	for i, entry := range run.Timeline {
		if isRemoved(i) {
			continue
		}
		if last := len(kept) - 1; entry.On == nil && (last < 0 || kept[last].At < entry.At) {
			entry.FollowsPrevious = false // The entry that gave it its time has been removed.
		}
		kept = append(kept, entry)
	}
	run.Timeline = kept
	return run
}

// endingAt returns a copy of the run that ends at the given time, without what would begin later.
func endingAt(run spec.Run, end time.Duration) spec.Run {
	shorter := withoutEntries(run, func(i int) bool { return run.Timeline[i].At > end })
	shorter.Script = slices.DeleteFunc(slices.Clone(run.Script), func(o spec.Operation) bool { return o.At >= end })
	shorter.Until = end
	return shorter
}

// withoutPeriod returns a copy of the run in which the given period does not exist. The faults and
// operations that begin in it are removed, and all later times move up. Repairs in the period
// take place at its beginning, because their faults may have begun earlier.
func withoutPeriod(run spec.Run, from, to time.Duration) spec.Run {
	from = to - (to - from).Truncate(time.Millisecond) // Round times stay round.
	isInside := func(t time.Duration) bool { return from <= t && t < to }
	move := func(t time.Duration) time.Duration { return max(min(t, from), t-(to-from)) }
	shorter := withoutEntries(run, func(i int) bool { return isInside(run.Timeline[i].At) && !spec.IsRepair(run.Timeline[i]) })
	for i := range shorter.Timeline {
		entry := &shorter.Timeline[i]
		if length := spec.LengthOf(entry.Action); length > 0 {
			entry.Action = withLength(entry.Action, max(move(entry.At+length)-move(entry.At), time.Millisecond))
		}
		entry.At = move(entry.At)
	}
	shorter.Script = slices.DeleteFunc(slices.Clone(run.Script), func(o spec.Operation) bool { return isInside(o.At) })
	for i := range shorter.Script {
		shorter.Script[i].At = move(shorter.Script[i].At)
	}
	shorter.Until = move(run.Until)
	return shorter
}

// startTimes returns 0, and the times at which the run's faults, repairs and operations begin.
func startTimes(run *spec.Run) []time.Duration {
	starts := []time.Duration{0}
	for _, entry := range run.Timeline {
		starts = append(starts, entry.At)
	}
	for i := range run.Script {
		starts = append(starts, run.Script[i].At)
	}
	return starts
}

// lastStart returns the time at which the run's last fault, repair or operation begins.
func lastStart(run *spec.Run) time.Duration { return slices.Max(startTimes(run)) }

// lastActivity returns the time after which no operation of the run begins, and no fault begins or
// ends.
func lastActivity(run *spec.Run) time.Duration { return max(lastStart(run), runner.LastFaultEnd(run)) }

// withLength returns a copy of an action that has the key `for`, with another value for it.
func withLength(action spec.Action, length time.Duration) spec.Action {
	changed := reflect.New(reflect.TypeOf(action)).Elem()
	changed.Set(reflect.ValueOf(action))
	changed.FieldByName("For").SetInt(int64(length))
	return changed.Interface().(spec.Action)
}
