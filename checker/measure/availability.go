package measure

import (
	"cmp"
	"fmt"
	"iter"
	"math"
	"slices"
	"time"

	"quorumlab/checker/history"
)

// Share is how many of how many.
type Share struct {
	Answered int `json:"answered"`
	Total    int `json:"of"`
}

// Two refusals do not count as unavailability: Unsupported is a protocol's answer to an operation
// it does not offer, and Declined its answer to a transaction with a failed condition.
const (
	Unsupported = "unsupported"
	Declined    = "declined"
)

// Add adds another share.
func (s *Share) Add(other Share) {
	s.Answered += other.Answered
	s.Total += other.Total
}

// Ratio returns the share as a number from 0 to 1; ok is false if the total is 0.
func (s Share) Ratio() (ratio float64, ok bool) {
	if s.Total == 0 {
		return 0, false
	}
	return float64(s.Answered) / float64(s.Total), true
}

// AllAnswered reports whether the total is positive and all were answered.
func (s Share) AllAnswered() bool { return s.Total > 0 && s.Answered == s.Total }

// String shows the share in numbers and in percent, rounded down to a tenth so
// that 100% is all.
func (s Share) String() string {
	if s.Total == 0 {
		return "none asked"
	}
	tenths := s.Answered * 1000 / s.Total
	return fmt.Sprintf("%d of %d (%v%%)", s.Answered, s.Total, float64(tenths)/10)
}

// SideShare is the answered share of one kind of operation on one side.
type SideShare struct {
	Side string       `json:"side"`
	Kind history.Kind `json:"kind"`
	Share
}

// FaultWindows returns the windows in which availability is measured: while a fault
// lasted. Faults that overlap, or lie less than a deadline apart, share a window:
// a client that waits out the pause between two cuts sees one. If no fault has a
// duration (a clock jumps, a record rots), the window is all that follows the
// first; if there is no fault, it is the whole run.
func FaultWindows(faults []Window, deadline, end int64) []Window {
	if len(faults) == 0 {
		return []Window{{math.MinInt64, end}}
	}
	sorted := slices.Clone(faults)
	slices.SortFunc(sorted, func(a, b Window) int { return cmp.Compare(a.From, b.From) })
	var windows []Window
	for _, f := range sorted {
		last := len(windows) - 1
		switch {
		case f.From == f.To:
		case last >= 0 && f.From-windows[last].To < deadline:
			windows[last].To = max(windows[last].To, f.To)
		default:
			windows = append(windows, f)
		}
	}
	if windows == nil {
		return []Window{{sorted[0].From, end}}
	}
	return windows
}

// Availability returns, by side and kind, how many of the operations due in one of the
// fault windows were answered ok within the deadline. The total includes those that their
// client never started because it was still waiting for an earlier one. Two kinds of
// operation say nothing about the fault and are left out: those answered in time but only
// after it was over, and those that the end of the run left no time to answer.
func Availability(ops iter.Seq[Operation], during []Window, deadline, end int64) []SideShare {
	var shares []SideShare
	for op := range ops {
		window := slices.IndexFunc(during, func(w Window) bool { return w.Contains(op.Intended) })
		answered := op.answered(deadline)
		if window < 0 || op.Error == Unsupported || answered && op.Return > during[window].To || op.unsettled(deadline, end) {
			continue
		}
		at := slices.IndexFunc(shares, func(s SideShare) bool { return s.Side == op.Side && s.Kind == op.Kind })
		if at < 0 {
			at = len(shares)
			shares = append(shares, SideShare{Side: op.Side, Kind: op.Kind})
		}
		shares[at].count(answered)
	}
	slices.SortFunc(shares, func(a, b SideShare) int {
		return cmp.Or(cmp.Compare(a.Side, b.Side), cmp.Compare(a.Kind, b.Kind))
	})
	return shares
}

// count adds one operation.
func (s *Share) count(answered bool) {
	s.Total++
	if answered {
		s.Answered++
	}
}

// SideTimeline is the answered share on one side, by intended start time.
type SideTimeline struct {
	Side   string
	Shares []Share // of one span after the other, from 0 on
}

// AvailabilityOverTime returns the share of operations answered within the deadline, by side and by the
// span of time in which they were due, regardless of the faults at the time.
func AvailabilityOverTime(ops []Operation, span, deadline, end int64) []SideTimeline {
	var sides []SideTimeline
	for i := range ops {
		op := &ops[i]
		if op.Intended < 0 || op.unsettled(deadline, end) {
			continue
		}
		at := slices.IndexFunc(sides, func(s SideTimeline) bool { return s.Side == op.Side })
		if at < 0 {
			at = len(sides)
			sides = append(sides, SideTimeline{Side: op.Side, Shares: make([]Share, ops[len(ops)-1].Intended/span+1)})
		}
		sides[at].Shares[op.Intended/span].count(op.answered(deadline))
	}
	return sides
}

// CAPAvailability returns the share of requests that ever got a non-error answer, among those
// that in the window reached a node that did not crash while handling them: the
// availability of the CAP theorem (Gilbert and Lynch, 2002). Unanswered requests that
// arrived less than patience before the end are not counted.
func CAPAvailability(requests []Request, during Window, patience, end int64) Share {
	var share Share
	for _, r := range requests {
		late := end-r.At < patience && !r.Answered
		if !during.Contains(r.At) || r.Crashed || late || r.Refusal == Unsupported {
			continue
		}
		share.count(r.Answered)
	}
	return share
}

// Goodput returns how many operations per second returned ok in the window; ok is false if
// the window is empty.
func Goodput(ops []Operation, during Window) (perSecond float64, ok bool) {
	if during.To <= during.From {
		return 0, false
	}
	answered := 0
	for i := range ops {
		if ops[i].Started && ops[i].Outcome == history.OK && during.Contains(ops[i].Return) {
			answered++
		}
	}
	return float64(answered) / during.Seconds(), true
}

// ErrorCount is how often operations ended in one kind of error.
type ErrorCount struct {
	Error string `json:"error"`
	// Fail definitely did not happen; the outcome of Info is unknown.
	Fail int `json:"fail"`
	Info int `json:"info"`
}

// CountErrors counts the operations invoked in the window that did not end ok, by kind of error,
// most frequent first.
func CountErrors(ops []Operation, during Window) []ErrorCount {
	var counts []ErrorCount
	for i := range ops {
		op := &ops[i]
		if !op.Started || op.Outcome == history.OK || !during.Contains(op.Invoke) {
			continue
		}
		name := cmp.Or(op.Error, "unknown")
		at := slices.IndexFunc(counts, func(c ErrorCount) bool { return c.Error == name })
		if at < 0 {
			at = len(counts)
			counts = append(counts, ErrorCount{Error: name})
		}
		if op.Outcome == history.Fail {
			counts[at].Fail++
		} else {
			counts[at].Info++
		}
	}
	SortErrors(counts)
	return counts
}

// SortErrors puts the most frequent first.
func SortErrors(counts []ErrorCount) {
	slices.SortFunc(counts, func(a, b ErrorCount) int {
		return cmp.Or(cmp.Compare(b.Fail+b.Info, a.Fail+a.Info), cmp.Compare(a.Error, b.Error))
	})
}

// FailoverTime returns the time from the start of the fault until an operation invoked after
// that, and selected by counts, returned ok; ok is false if none did while the fault
// lasted.
func FailoverTime(ops []Operation, fault Window, counts func(*Operation) bool) (after int64, ok bool) {
	for i := range ops {
		op := &ops[i]
		if !op.Started || op.Outcome != history.OK || op.Invoke < fault.From || !fault.Contains(op.Return) || !counts(op) {
			continue
		}
		if took := op.Return - fault.From; !ok || took < after {
			after, ok = took, true
		}
	}
	return after, ok
}

// The windows over which the rate of answers is taken for Recovery.
const (
	rateOver  = int64(2 * time.Second)
	rateEvery = int64(100 * time.Millisecond)
)

// RecoveryTime returns how long after the end of the fault the share of operations
// that are answered within the deadline is, and stays until the work ends, at 95 %
// of what it was before the fault. ok is false if that never happens, or there is
// nothing to compare with.
func RecoveryTime(ops []Operation, before, fault Window, workEnds, deadline int64) (after int64, ok bool) {
	baseline, known := answeredIn(ops, before, deadline).Ratio()
	if !known || baseline == 0 {
		return 0, false
	}
	const enough = 0.95
	seen := false
	for from := fault.To; from+rateOver <= workEnds; from += rateEvery {
		ratio, some := answeredIn(ops, Window{from, from + rateOver - 1}, deadline).Ratio()
		seen = seen || some
		switch {
		case some && ratio < enough*baseline:
			ok = false
		case !ok:
			after, ok = from-fault.To, true
		}
	}
	return after, ok && seen
}

func answeredIn(ops []Operation, during Window, deadline int64) Share {
	var share Share
	for i := range ops {
		if !during.Contains(ops[i].Intended) {
			continue
		}
		share.count(ops[i].answered(deadline))
	}
	return share
}
