// Package stats measures a recorded run: its latencies, its throughput, and the figures that Maelstrom reports.
package stats

import (
	"iter"
	"math"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/checker/record"
)

func AvailabilityOf(r *record.Recording, ops iter.Seq[measure.Operation], windows []measure.Window) []measure.SideShare {
	return measure.Availability(ops, windows, int64(r.Deadline), int64(r.Duration))
}

// Throughput is the work that a real cluster has completed in a period.
type Throughput struct {
	// Seconds is the length of the period.
	Seconds float64 `json:"seconds"`
	// Acknowledged counts the operations that succeeded in it.
	Acknowledged int `json:"acknowledged"`
	// Sent counts the requests that clients sent in it, and those that were answered within the deadline from then on.
	Sent measure.Share `json:"sent"`
}

// PerSecond returns the operations that succeeded in each second, rounded to a tenth.
func (t Throughput) PerSecond() float64 {
	if t.Seconds <= 0 {
		return 0
	}
	return math.Round(10*float64(t.Acknowledged)/t.Seconds) / 10
}

// Work counts the operations that the clients of a real cluster completed.
type Work struct {
	// Run is the name of the scenario's run in which the operations were counted.
	Run string `json:"run"`
	// Throughput is that from the start of the first fault to the end of the last, including the
	// gaps between faults.
	Throughput
	// Overall is the throughput of the whole run, without its final reads.
	Overall Throughput `json:"overall"`
	// Due counts the operations that were scheduled to start between the start of the first fault
	// and the end of the last.
	Due int `json:"due"`
	// Needed is how many operations must have succeeded for the run to be conclusive.
	Needed int `json:"needed"`
	// Skipped counts the operations of the entire run that clients left out because they were overdue.
	Skipped int `json:"skipped"`
}

// These constants say how many client operations must succeed in a test on real processes. With
// fewer, the test is inconclusive, because a cluster that does nothing passes every safety check.
const (
	// randomWorkDivisor applies to runs on real processes with random faults. At least one in this
	// many scheduled operations must succeed, or the run is inconclusive.
	randomWorkDivisor = 5
	// scriptedWorkDivisor applies to runs on real processes with scripted faults. At least one in
	// this many scheduled operations must succeed, or the run is inconclusive. It is lenient
	// because scripted faults need not leave time to recover.
	scriptedWorkDivisor = 50
	// maxRequiredRate caps the number of successful operations per second that a run on real
	// processes must reach to be conclusive. The cap exists because a workload may schedule more
	// than any cluster can complete.
	maxRequiredRate = 40
)

// MeasureWork counts how many client operations were scheduled, and how many succeeded, between the
// first and the last fault. It also computes how many must succeed for the run to count as a test,
// because a cluster that does nothing passes every safety check.
func MeasureWork(r *record.Recording, boundsAvailability bool) *Work {
	from, to := r.FaultInterval()
	if r.Episodic { // A random fault that is never repaired does not extend the period of faults.
		to = r.LastFaultChange()
	}
	to = min(to, r.Duration)
	work := &Work{Run: r.Name, Throughput: measureThroughput(r, from, to), Overall: measureThroughput(r, 0, r.Duration), Skipped: r.SkippedOperations}
	for op := range r.ScheduledOperations() {
		if int64(from) <= op.Intended && op.Intended <= int64(to) {
			work.Due++
		}
	}
	switch {
	case r.Episodic:
		work.Needed = min((work.Due+randomWorkDivisor-1)/randomWorkDivisor, int(maxRequiredRate*work.Seconds))
	case r.IsForeign && r.FinalReadsAt > 0: // Their verdict requires a write before the faults end.
	case !boundsAvailability: // A scenario that bounds availability may well expect none.
		work.Needed = min(work.Due/scriptedWorkDivisor, int(maxRequiredRate*work.Seconds))
	}
	return work
}

// measureThroughput counts the operations that succeeded between two times, and the requests that were sent then.
func measureThroughput(r *record.Recording, from, to time.Duration) Throughput {
	t, sent := Throughput{Seconds: (to - from).Seconds()}, measure.Sent(r.ScheduledOperations())
	for op := range sent {
		if op.Outcome == history.OK && int64(from) <= op.Return && op.Return <= int64(to) {
			t.Acknowledged++
		}
	}
	for _, side := range AvailabilityOf(r, sent, []measure.Window{{From: int64(from), To: int64(to)}}) {
		t.Sent.Add(side.Share)
	}
	return t
}
