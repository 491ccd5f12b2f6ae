package reports

import (
	"cmp"
	"slices"

	"quorumlab/checker/faultlog"
	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/runner"
)

// This file measures what has become of the transfers of one run.

// transferFigures holds the worst of a run's transactions with several participants. Times are in nanoseconds.
type transferFigures struct {
	// hasTransactions is true if there was any such transaction.
	hasTransactions bool
	// half is the longest period in which half of one was visible, and locked the longest for which lockedNode kept keys
	// locked for one. Both end with the run at the latest.
	half, locked measure.Window
	lockedNode   string
	// isLockedForEver is true if that lock has outlasted the run, long after the last fault had begun or ended.
	isLockedForEver bool
	// brokenAt is when one was split, or else when half of one became visible that never settled, or 0.
	brokenAt int64
	isSplit  bool
	// undoneAt is when a change that clients could read was first undone, or 0.
	undoneAt int64
	// outcome is that of the only one, if there is only one and a fault has met it.
	outcome string
	// metFault is the period of the fault that has met that one.
	metFault measure.Window
}

// measureTransfers returns the figures of a run with a ground truth.
func (s *sample) measureTransfers(result *runner.Result) (f transferFigures) {
	transactions := result.GroundTruth.Transactions
	var lastChange int64
	for _, fault := range s.faults {
		if lastChange = max(lastChange, int64(fault.From)); !fault.Open {
			lastChange = max(lastChange, int64(fault.To))
		}
	}
	isLasting := func(w measure.Window) bool {
		return w.To == history.Never && s.hasPlayedAllFaults && s.end-max(w.From, lastChange) >= int64(s.settling)
	}
	for _, t := range transactions {
		for _, w := range t.Half {
			if isLasting(w) && f.brokenAt == 0 {
				f.brokenAt = w.From
			}
			if w.To = min(w.To, s.end); w.Seconds() > f.half.Seconds() {
				f.half = w
			}
		}
		for _, lock := range t.Locks {
			if w := (measure.Window{From: lock.From, To: min(lock.To, s.end)}); w.Seconds() > f.locked.Seconds() {
				f.locked, f.lockedNode, f.isLockedForEver = w, result.Run.Cluster.Nodes[lock.Node-1].Name, isLasting(lock.Window)
			}
		}
		if t.SplitAt > 0 && !f.isSplit {
			f.brokenAt, f.isSplit = t.SplitAt, true
		}
		f.undoneAt = cmp.Or(f.undoneAt, t.UndoneAt)
	}
	if f.hasTransactions = len(transactions) > 0; len(transactions) != 1 {
		return f
	}
	if met := find(s.faults, func(f *faultlog.FaultSpan) bool { return int64(f.From) >= transactions[0].StartedAt }); met != nil {
		f.metFault = windowOf(*met)
		f.outcome = s.outcomeOf(&transactions[0], &f, result.Run.Cluster.Names())
	}
	return f
}

// isAcross reports whether an operation is a transaction that spans several databases, unless it was declined for lack of funds.
// Every transaction of a design that has only one database counts.
func (s *sample) isAcross(op *measure.Operation) bool {
	keys := mapOf(op.MicroOps, func(m history.MicroOp) string { return m.Key })
	if op.Kind == history.Transfer && (op.Swapped || op.Wait() == history.Never) {
		keys = []string{op.Key, op.To}
	}
	owner := s.promise.Owner
	return len(keys) > 0 && (owner == nil || slices.ContainsFunc(keys, func(key string) bool { return owner(key) != owner(keys[0]) }))
}

// hasTransferredAcross reports whether a transaction of the kind has changed several databases before the faults. Without
// funds or with all accounts in one database, none does.
func (s *sample) hasTransferredAcross(kind history.Kind) bool {
	return slices.ContainsFunc(s.places, func(p place) bool {
		return slices.ContainsFunc(p.waits[waitKey{beforeFault, kind, true}], func(wait int64) bool { return wait != history.Never })
	})
}

// transferKind returns the kind of request that the question on transfers is about: transfers, or else transactions on lists.
func (r *Row) transferKind() history.Kind {
	if r.hasKind(history.Txn) && !r.hasKind(history.Transfer) {
		return history.Txn
	}
	return history.Transfer
}

// family returns RowReport.Family. A design without transactions has none, and neither has a store that only replicates them loosely.
func (r *Row) family() string {
	family := r.Phases[0].samples[0].promise.family()
	if !r.hasKind(r.transferKind()) || family == familyBASE && !r.IsCommitProtocol {
		return ""
	}
	return family
}

func (r *Row) hasKind(kind history.Kind) bool {
	return slices.ContainsFunc(samplesOf(r.Phases), func(s sample) bool {
		return slices.ContainsFunc(s.places, func(p place) bool { return slices.Contains(p.kinds, kind) })
	})
}

// transferCell returns a cell of the question on transfers. measure is called for each run that could show a harm.
func (r *Row) transferCell(name string, limit *float64, measure func(c *Cell, phase *Phase, s *sample)) Cell {
	c := newCell(name, limit)
	if r.question != questionTransfers && limit == nil {
		return c
	}
	r.eachRun(func(phase *Phase, s *sample) {
		// One database changes both accounts in one step.
		if s.hasTransactions || !s.isSharded && r.hasKind(r.transferKind()) {
			measure(&c, phase, s)
			c.doubt(phase.isUnaimed, "unaimed")
		}
	})
	c.doubt(c.Value == nil, "transfers")
	return c
}

// allOrNothingCell returns 1 if a transfer has ended neither whole nor undone, and otherwise 0.
func (r *Row) allOrNothingCell(isTarget bool) Cell {
	return r.transferCell(measureAllOrNothing, optional(0, isTarget), func(c *Cell, phase *Phase, s *sample) {
		cause, at := "", s.brokenAt
		switch {
		case s.isSplit:
			cause = "split"
		case s.brokenAt > 0:
			cause = "half-for-ever"
		case !s.isSharded && s.lostIDs != nil && (!s.isCopyGone || s.electedAt > 0):
			cause, at = "unsettled", max(s.lostAt, s.during.From)
		case slices.Contains(s.expectedViolations, "booked-once"), slices.Contains(s.expectedViolations, "settled"):
			cause, at = "unsettled", s.end
		}
		c.offerHarm(cause, moment{phase, s, at})
		c.requirePromise(s, s.isSharded && s.promise.coversAllOrNothing() || !s.isSharded && s.promise.keepsWrites)
	})
}

// halfVisibleCell returns the longest time for which half a transfer was visible.
func (r *Row) halfVisibleCell(limit *float64) Cell {
	return r.transferCell(measureHalfVisible, limit, func(c *Cell, phase *Phase, s *sample) {
		f := figure{value: toMillis(s.half.To - s.half.From), moment: moment{phase, s, (s.half.From + s.half.To) / 2}, cause: i18n.New("report.cause.half")}
		if f.isLowerBound = s.half.To == s.end; f.isLowerBound && s.brokenAt > 0 {
			f.isForEver, f.at = true, s.brokenAt
		}
		if s.isSplit {
			f.cause = i18n.New("report.cause.split")
		}
		c.offer(f)
		// A design that shows halves promises no time for them, but one that settles bounds it by its failures.
		isBounded := limit == nil || *limit > 0 && s.promise.coversAllOrNothing()
		c.requirePromise(s, isBounded || s.promise.covers(history.StrictSerializable) || !s.isSharded)
	})
}

// lockedCell returns the longest time for which a running participant has kept keys locked for one transaction.
func (r *Row) lockedCell(limit *float64) Cell {
	return r.transferCell(measureLocked, limit, func(c *Cell, phase *Phase, s *sample) {
		c.offer(figure{
			value: toMillis(s.locked.To - s.locked.From), isLowerBound: s.locked.To == s.end, isForEver: s.isLockedForEver,
			moment: moment{phase, s, s.locked.To - 1}, cause: i18n.New("report.cause.locked", "Node", s.lockedNode),
		})
	})
}

// isolationCell returns 1 if a run has refuted a level of isolation, and otherwise 0. level is "" if there is no such target.
func (r *Row) isolationCell(report *RowReport, level string) Cell {
	if level == "" {
		return newCell(measureIsolation, nil)
	}
	c := r.transferCell(measureIsolation, new(0.0), func(c *Cell, phase *Phase, s *sample) {
		switch {
		case s.half.To > s.half.From && !isImplied(level, readCommitted):
			c.offerHarm("sees-half", moment{phase, s, s.half.From})
		case s.undoneAt > 0 && isImplied(readCommitted, level):
			c.offerHarm("sees-undone", moment{phase, s, s.undoneAt})
		default:
			c.offerHarm("", moment{phase, s, 0})
		}
		c.requirePromise(s, s.promise.coversIsolation(level))
	})
	c.heading = modelName(level)
	verdicts := []*VerdictReport{report.findVerdict(level)}
	if level == history.StrictSerializable {
		verdicts = append(verdicts, report.linearizability())
	}
	for _, v := range verdicts {
		if v != nil {
			c.offerCounterexample(v.Counterexample)
			c.doubt(v.Unknown > 0, "undecided")
		}
	}
	return c
}
