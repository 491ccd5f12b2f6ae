package reports

import (
	"slices"
	"time"

	"quorumlab/checker/expect"
	"quorumlab/checker/faultlog"
	"quorumlab/checker/record"
	"quorumlab/protocols"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// This file places the leader before a failure, and tells such set-up from the failure.

// leadersToTry returns the nodes at which a report places the leader of a run, one after another. It returns only 0,
// which places none, if the protocol decides who leads, or if the run is a story that is told as it stands.
func leadersToTry(run *spec.Run, protocol protocols.Protocol) []protocols.NodeID {
	switch fixed := fixedLeaders(run); {
	case isStory(run) || !protocol.HasLeader() || !protocol.SupportsReconfigure || run.Capabilities().IsOpaque:
		return []protocols.NodeID{0}
	case fixed != nil:
		return fixed[:1]
	case slices.ContainsFunc(setUpOf(run), func(e spec.Entry) bool { return e.Action.Kind() == sim.FaultMembership }):
		return run.Cluster.IDs()[:len(run.Servers())] // Any of them may have become a voter.
	}
	return run.Cluster.Voters()
}

func isStory(run *spec.Run) bool { return len(run.Random) == 0 && run.Targets == spec.ServiceTargets{} }

// fixedLeaders returns the nodes that the last handover of a run's set-up names. There are several if it names a region.
func fixedLeaders(run *spec.Run) (nodes []protocols.NodeID) {
	var last time.Duration
	for _, e := range setUpOf(run) {
		if handover, ok := e.Action.(spec.Handover); ok && handover.To.Node != 0 {
			if e.At > last {
				nodes, last = nil, e.At
			}
			nodes = append(nodes, handover.To.Node)
		}
	}
	return nodes
}

// isLeaderMisplaced reports whether a run has met its failure with another leader than its design fixes, or than the
// voter that the report has asked for.
func isLeaderMisplaced(result *runner.Result, design *spec.Run, wanted protocols.NodeID, at time.Duration) bool {
	leader := protocols.NodeID(slices.Index(result.Run.Cluster.Names(), leaderAt(result, at).Node) + 1)
	if leader == 0 || wanted == 0 {
		return false
	}
	if fixed := fixedLeaders(design); fixed != nil {
		return !slices.Contains(fixed, leader)
	}
	return leader != wanted && slices.Contains(votersAt(result, at), wanted)
}

// handoverTicks lists when a handover is requested, because a new leader may refuse the first request. The later ones do
// nothing if it has succeeded.
var handoverTicks = []time.Duration{2, 10, 15, 20, 25, 30, 40}

// withLeader returns a copy of a run in which the given node becomes the leader after the scenario's own changes of leaders
// and members, and before the failure. It changes nothing if the node is 0.
func withLeader(run spec.Run, leader protocols.NodeID) spec.Run {
	if leader == 0 {
		return run
	}
	var from time.Duration
	for _, e := range setUpOf(&run) {
		if e.Action.Kind() == sim.FaultHandover || e.Action.Kind() == sim.FaultMembership {
			from = max(from, e.At)
		}
	}
	failure := failureStart(&run)
	var handovers []spec.Entry
	for _, ticks := range handoverTicks {
		if at := from + ticks*run.Cluster.Tick; at < failure {
			handovers = append(handovers, spec.Entry{At: at, Within: failure - at, Action: spec.Handover{To: spec.Target{Node: leader}}})
		}
	}
	earlier := 0
	for earlier < len(run.Timeline) && run.Timeline[earlier].At <= from && !run.Timeline[earlier].FollowsPrevious {
		earlier++
	}
	run.Timeline = slices.Concat(run.Timeline[:earlier], handovers, run.Timeline[earlier:])
	return run
}

// failureStart returns the earliest time of a fault that is not set-up, or the end of the run.
func failureStart(run *spec.Run) time.Duration {
	start := run.Until
	for _, e := range run.Timeline {
		if e.Action.Kind() != "" && !isSetUp(run, &e) {
			start = min(start, e.At)
		}
	}
	return start
}

// setUpOf returns the entries of a run's timeline that make its set-up.
func setUpOf(run *spec.Run) []spec.Entry {
	failure := failureStart(run)
	return slices.DeleteFunc(slices.Clone(run.Timeline), func(e spec.Entry) bool { return e.Action.Kind() == "" || e.At >= failure })
}

// isSetUp reports whether an entry may belong to a design, and not to what it is to survive. It must precede the
// scenario's failure. It changes the leader or the members, or it makes links, disks or clocks differ for good.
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
		isHealed := slices.ContainsFunc(run.Timeline, func(e spec.Entry) bool {
			_, isHeal := e.Action.(spec.Heal)
			return isHeal && (run.Failure == "" || e.At < run.FailureAt)
		})
		length := spec.LengthOf(e.Action)
		return (length == 0 || e.At+length >= run.Until) && !isHealed && e.On == nil && (run.Failure != "" || e.At == 0)
	}
	return false
}

// withoutFailure returns a copy of a run that has its workload and its set-up, and no other fault.
func withoutFailure(run spec.Run) *spec.Run {
	failure, isPreviousKept := failureStart(&run), true
	var timeline []spec.Entry
	for _, e := range run.Timeline {
		if e.Action.Kind() == "" {
			continue
		}
		isPreviousKept = isSetUp(&run, &e) && (run.Failure != "" || e.At < failure) && (isPreviousKept || !e.FollowsPrevious)
		if isPreviousKept {
			timeline = append(timeline, e)
		}
	}
	run.Timeline = timeline
	run.Expect, run.Sometimes, run.Beside = spec.Expectation{}, nil, ""
	return &run
}

// splitFaults divides the faults that have taken effect in a run into its set-up and its failure.
func splitFaults(result *runner.Result) (setUp, failure []faultlog.FaultSpan) {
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
func readyTime(result *runner.Result, setUp []faultlog.FaultSpan, failure time.Duration) time.Duration {
	var ready time.Duration
	for _, f := range setUp {
		ready = max(ready, f.From)
	}
	elected := find(result.Notes, func(n *record.Note) bool { return n.Kind == protocols.Leading && n.At >= ready })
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
func leaderAt(result *runner.Result, at time.Duration) (leader record.Note) {
	for _, note := range result.Notes {
		if note.Kind == protocols.Leading && note.At <= at && note.Term >= leader.Term {
			leader = note
		}
	}
	return leader
}
