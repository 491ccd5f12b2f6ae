package reports

import (
	"slices"
	"time"

	"quorumlab/checker"
	"quorumlab/checker/expect"
	"quorumlab/protocols"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// This file places the leader before a failure, and tells such set-up from the failure.

// leadersToTry returns the nodes at which a report places the leader of a run, one after another. It returns only 0,
// which places none, if the scenario or the protocol decides who leads, or if the run is a story that is told as it stands.
func leadersToTry(run *spec.Run, protocol protocols.Protocol) []protocols.NodeID {
	failure := failureStart(run)
	isFixed := slices.ContainsFunc(run.Timeline, func(e spec.Entry) bool { return e.Action.Kind() == sim.FaultHandover && e.At < failure })
	isStory := len(run.Random) == 0 && run.Targets == spec.ServiceTargets{}
	if isFixed || isStory || !protocol.HasLeader() || !protocol.SupportsReconfigure || run.Program != nil {
		return []protocols.NodeID{0}
	}
	return run.Cluster.Voters()
}

// handoverTicks lists when a handover is requested, because a new leader may refuse the first request. The later ones do
// nothing if it has succeeded.
var handoverTicks = []time.Duration{1, 10, 15, 20, 25, 30, 40}

// withLeader returns a copy of a run in which the given node becomes the leader before the failure, unless it is 0.
func withLeader(run spec.Run, leader protocols.NodeID) spec.Run {
	if leader == 0 {
		return run
	}
	failure := failureStart(&run)
	var handovers []spec.Entry
	for _, ticks := range handoverTicks {
		if at := ticks * run.Cluster.Tick; at < failure {
			handovers = append(handovers, spec.Entry{At: at, Within: failure - at, Action: spec.Handover{To: spec.Target{Node: leader}}})
		}
	}
	atStart := 0
	for atStart < len(run.Timeline) && run.Timeline[atStart].At == 0 && !run.Timeline[atStart].FollowsPrevious {
		atStart++
	}
	run.Timeline = slices.Concat(run.Timeline[:atStart], handovers, run.Timeline[atStart:])
	return run
}

// failureStart returns the earliest time of an entry of the timeline that is not set-up, or the end of the run. Set-up
// comes before the scenario's failure. It changes the leader or the members, or makes links, disks or clocks differ for good.
func failureStart(run *spec.Run) time.Duration {
	for _, e := range run.Timeline {
		if e.Action.Kind() != "" && !isSetUp(run, &e) {
			return e.At
		}
	}
	return run.Until
}

func isSetUp(run *spec.Run, e *spec.Entry) bool {
	if run.Failure != "" && e.At >= run.FailureAt {
		return false
	}
	if disk, isDisk := e.Action.(spec.DiskFault); isDisk && disk != (spec.DiskFault{Node: disk.Node, Slow: disk.Slow}) {
		return false
	}
	switch e.Action.Kind() {
	case sim.FaultHandover, sim.FaultMembership:
		return true
	case sim.FaultLinks, sim.FaultSlow, sim.FaultDisk, sim.FaultClock:
		return run.Failure != "" && runner.LengthOf(e.Action) == 0
	}
	return false
}

// splitFaults divides the faults that have taken effect in a run into its set-up and its failure.
func splitFaults(result *runner.Result) (setUp, failure []checker.FaultSpan) {
	start := failureStart(&result.Run)
	for _, f := range result.Faults {
		if f.From < start {
			setUp = append(setUp, f)
		} else {
			failure = append(failure, f)
		}
	}
	return setUp, failure
}

// joiningTicks is the time that followers get to join a new leader.
const joiningTicks = 3

// readyTime returns when a cluster has completed its set-up and its first election. failure is when its failure began.
func readyTime(result *runner.Result, setUp []checker.FaultSpan, failure time.Duration) time.Duration {
	var ready time.Duration
	for _, f := range setUp {
		ready = max(ready, f.From)
	}
	elected := find(result.Notes, func(n *checker.Note) bool { return n.Kind == protocols.Leading && n.At >= ready })
	if elected != nil && (elected.At < failure || leaderAt(result, failure).Node == "") {
		ready = elected.At + joiningTicks*result.Run.Cluster.Tick
	}
	return min(ready, failure)
}

// keepingNotes returns a copy of a run whose result will say who has led and who has voted.
func keepingNotes(run spec.Run) *spec.Run {
	for _, kind := range []protocols.NoteKind{protocols.Leading, protocols.MembershipChanged} {
		run.Sometimes = append(slices.Clip(run.Sometimes), expect.Condition{Note: kind, Count: expect.Bound{Relation: expect.AtLeast}})
	}
	return &run
}

// leaderAt returns the announcement of the leader in the highest term up to the given time. Its Node is "" if there is none.
func leaderAt(result *runner.Result, at time.Duration) (leader checker.Note) {
	for _, note := range result.Notes {
		if note.Kind == protocols.Leading && note.At <= at && note.Term >= leader.Term {
			leader = note
		}
	}
	return leader
}
