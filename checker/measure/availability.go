package measure

import (
	"cmp"
	"fmt"
	"iter"
	"math"
	"slices"

	"quorumlab/checker/history"
	"quorumlab/protocols"
)

// Share measures availability: it counts a set of client operations, and how many of them the
// system served.
type Share struct {
	// Answered is the number of operations that got a result, within the latency limit if the
	// measurement has one.
	Answered int `json:"answered"`
	// Total is the number of all operations, with or without a result.
	Total int `json:"total"`
	// Refused is the number of operations that got no result, but a refusal. Only Availability counts them.
	Refused int `json:"-"`
}

// ClientStarting is the error of an operation that was never sent, because its client's program was still starting.
const ClientStarting = "client-starting"

// Add adds the counts of other to s.
func (s *Share) Add(other Share) {
	s.Answered += other.Answered
	s.Total += other.Total
	s.Refused += other.Refused
}

// Ratio returns the fraction of the client operations that got an answer, from 0 to 1. ok is false
// if there were no operations.
func (s Share) Ratio() (ratio float64, ok bool) {
	if s.Total == 0 {
		return 0, false
	}
	return float64(s.Answered) / float64(s.Total), true
}

// AllAnswered reports whether s counts at least one client operation, and every one of them got an
// answer.
func (s Share) AllAnswered() bool { return s.Total > 0 && s.Answered == s.Total }

// String formats the share without words, as in "9999/10000 (99.9%)". The percentage is rounded
// down to a tenth, so that 100% means that every operation was answered.
func (s Share) String() string {
	if s.Total == 0 {
		return "0/0"
	}
	tenths := s.Answered * 1000 / s.Total
	return fmt.Sprintf("%d/%d (%v%%)", s.Answered, s.Total, float64(tenths)/10)
}

// SideShare counts how many operations of one kind were answered for one group of clients, such as
// those on one side of a network partition.
type SideShare struct {
	// Side is the name of the group of clients, such as those on one side of a network partition.
	Side string `json:"side"`
	// Kind is the kind of the operations, such as read or write.
	Kind history.Kind `json:"kind"`
	// Share holds the number of the group's operations of this kind, and how many of them were
	// answered.
	Share
}

// FaultWindows returns the intervals in which availability is measured, given the interval of each
// fault. Faults that overlap or are less than maxLatency apart are merged, because a client that
// waits that long cannot distinguish them. All times are in nanoseconds.
//
// If all faults are instantaneous, such as a clock jump, it returns one interval from the first
// fault to runEnd. Without faults it returns the whole run.
func FaultWindows(faults []Window, maxLatency, runEnd int64) []Window {
	if len(faults) == 0 {
		return []Window{{math.MinInt64, runEnd}}
	}
	sorted := slices.Clone(faults)
	slices.SortFunc(sorted, func(a, b Window) int { return cmp.Compare(a.From, b.From) })
	var windows []Window
	for _, f := range sorted {
		last := len(windows) - 1
		switch {
		case f.From == f.To:
		case last >= 0 && f.From-windows[last].To < maxLatency:
			windows[last].To = max(windows[last].To, f.To)
		default:
			windows = append(windows, f)
		}
	}
	if windows == nil {
		return []Window{{sorted[0].From, runEnd}}
	}
	return windows
}

// Availability counts how many operations were answered within maxLatency, for each group of
// clients and kind of operation. It considers the operations that were scheduled to start in one of
// the given time windows. If a client was still blocked and never started an operation, that
// operation counts as unanswered. All times are in nanoseconds.
//
// Three kinds of operation are left out: those that the protocol does not support, those that were
// answered in time but after their window had ended, and those that were neither answered nor
// overdue when the run ended at runEnd.
func Availability(ops iter.Seq[Operation], windows []Window, maxLatency, runEnd int64) []SideShare {
	var shares []SideShare
	for op := range ops {
		window := slices.IndexFunc(windows, func(w Window) bool { return w.Contains(op.Intended) })
		answered := op.Wait() <= maxLatency
		if window < 0 || op.Error == protocols.Unsupported || answered && op.Return > windows[window].To || op.IsCutOff(maxLatency, runEnd) {
			continue
		}
		at := slices.IndexFunc(shares, func(s SideShare) bool { return s.Side == op.Side && s.Kind == op.Kind })
		if at < 0 {
			at = len(shares)
			shares = append(shares, SideShare{Side: op.Side, Kind: op.Kind})
		}
		shares[at].count(answered)
		if op.Started && op.Outcome == history.Fail && !IsServed(&op.Operation) && isRefusal(op.Error) {
			shares[at].Refused++
		}
	}
	slices.SortFunc(shares, func(a, b SideShare) int {
		return cmp.Or(cmp.Compare(a.Side, b.Side), cmp.Compare(a.Kind, b.Kind))
	})
	return shares
}

// isRefusal reports whether the error of a failed operation is a node's answer, and not the lack of one.
func isRefusal(reason string) bool {
	return reason == protocols.Conflict || reason == protocols.NotLeader || reason == protocols.NoQuorum || reason == protocols.Busy
}

// count adds one operation to s.Total, and also to s.Answered if answered is true.
func (s *Share) count(answered bool) {
	s.Total++
	if answered {
		s.Answered++
	}
}

// SideTimeline is the availability on one side of a network partition over time.
type SideTimeline struct {
	// Side is the name of the group of clients, such as those on one side of a network partition.
	Side string
	// Shares holds the number of scheduled and of answered operations for each consecutive interval
	// of time, starting at time 0.
	Shares []Share
}

// AvailabilityOverTime divides a run into intervals of length intervalLength. For each group of
// clients and each interval, it counts how many of the operations scheduled then were answered
// within maxLatency. Operations that the end of the run cut short at runEnd are omitted. ops must
// be sorted by scheduled start. All times are in nanoseconds.
func AvailabilityOverTime(ops []Operation, intervalLength, maxLatency, runEnd int64) []SideTimeline {
	var sides []SideTimeline
	for i := range ops {
		op := &ops[i]
		if op.Intended < 0 || op.IsCutOff(maxLatency, runEnd) {
			continue
		}
		at := slices.IndexFunc(sides, func(s SideTimeline) bool { return s.Side == op.Side })
		if at < 0 {
			at = len(sides)
			sides = append(sides, SideTimeline{Side: op.Side, Shares: make([]Share, ops[len(ops)-1].Intended/intervalLength+1)})
		}
		sides[at].Shares[op.Intended/intervalLength].count(op.Wait() <= maxLatency)
	}
	return sides
}

// Goodput returns the number of operations per second that returned successfully during the window.
// ok is false if the window has no length.
func Goodput(ops []Operation, window Window) (perSecond float64, ok bool) {
	if window.To <= window.From {
		return 0, false
	}
	answered := 0
	for i := range ops {
		if ops[i].Started && ops[i].Outcome == history.OK && window.Contains(ops[i].Return) {
			answered++
		}
	}
	return float64(answered) / window.Seconds(), true
}

// FailoverTime returns the nanoseconds from the start of a fault until the first success of an
// operation that was invoked during the fault. Only operations for which include returns true
// count. ok is false if none succeeded before the fault ended.
func FailoverTime(ops []Operation, fault Window, include func(*Operation) bool) (after int64, ok bool) {
	for i := range ops {
		op := &ops[i]
		if !op.Started || op.Outcome != history.OK || op.Invoke < fault.From || !fault.Contains(op.Return) || !include(op) {
			continue
		}
		if took := op.Return - fault.From; !ok || took < after {
			after, ok = took, true
		}
	}
	return after, ok
}
