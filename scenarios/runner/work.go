package runner

import (
	"fmt"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
)

// EnoughWork is the property of a run on real processes that its clients were served between the
// faults. Without it the other verdicts say little, so the run is inconclusive.
const EnoughWork = "enough-work"

// Work counts what the clients of a run on real processes got done.
type Work struct {
	Run string `json:"run"`
	// Seconds is the time from the start of the first fault to the end of the last, including the pauses between them.
	Seconds float64 `json:"seconds"`
	// Due counts the operations that were to start in that time.
	Due int `json:"due"`
	// Acknowledged counts the operations that succeeded in that time.
	Acknowledged int `json:"acknowledged"`
	// Needed is how many must have succeeded for the run to be conclusive.
	Needed int `json:"needed"`
	// Skipped counts the operations of the whole run that clients left out because they were overdue.
	Skipped int `json:"skipped"`
}

const (
	// Under drawn faults one operation in drawnWorkShare must succeed, or else drawnWorkRate a second,
	// since a workload may ask for more than any cluster can do.
	drawnWorkShare = 5
	drawnWorkRate  = 40
	// A script need not leave time to recover, so one operation in scriptedWorkShare is enough.
	scriptedWorkShare = 50
)

// measureWork counts the operations between two instants.
func measureWork(result *Result, from, to time.Duration) Work {
	work := Work{Run: result.Run.Name, Seconds: (to - from).Seconds()}
	within := func(at int64) bool { return int64(from) <= at && at <= int64(to) }
	for op := range result.ScheduledOperations() {
		if within(op.Intended) {
			work.Due++
		}
		if op.Outcome == history.OK && within(op.Return) {
			work.Acknowledged++
		}
	}
	switch {
	case result.Run.Episodic:
		work.Needed = min((work.Due+drawnWorkShare-1)/drawnWorkShare, int(drawnWorkRate*work.Seconds))
	case len(result.Run.Expect.Availability) == 0: // A script that bounds availability may well expect none.
		work.Needed = min(work.Due/scriptedWorkShare, int(drawnWorkRate*work.Seconds))
	}
	return work
}

// checkWork measures the work of a run on real processes, and adds the verdict on it.
func (j *judgement) checkWork() {
	from, to, _ := j.x.phases.faults()
	if j.x.run.Episodic { // What a swarm leaves broken for good is no part of its phase of faults.
		to = j.x.phases.settled()
	}
	to = min(to, j.result.Duration)
	work := measureWork(j.result, from, to)
	work.Skipped = j.x.conclusion.Skipped
	j.result.Work = &work
	if work.Needed == 0 {
		return
	}
	fact := fmt.Sprintf("%d of %d operations were acknowledged in the %.0f s of faults", work.Acknowledged, work.Due, work.Seconds)
	v := verdict.Verdict{Status: verdict.Holds, AsExpected: true, Measured: i18n.Plain(fact), Exercised: 1}
	if work.Acknowledged < work.Needed {
		v = verdict.Verdict{Status: verdict.Unknown, Detail: i18n.Plain(fmt.Sprintf(
			"only %s, and at least %d are needed for the faults to have something to lose; leave more time between the faults, or use a less busy machine", fact, work.Needed))}
	}
	j.figure(EnoughWork, "", v)
}

// demandsWork reports whether a condition only says that enough must get done, whatever the faults are.
func demandsWork(c spec.Condition) bool {
	lowerBound := c.Count.Relation == spec.AtLeast || c.Count.Relation == spec.Above
	return lowerBound && c.During == spec.Always && (c.Note != "" || c.Operation != "" && c.Outcome == string(history.OK))
}
