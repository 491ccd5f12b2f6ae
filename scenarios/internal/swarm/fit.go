package swarm

import (
	"time"

	"quorumlab/scenarios/internal/nemesis"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// Limits holds what a run's faults must respect beyond its section `swarm` and its subject's capabilities.
type Limits struct {
	// KeepsData is true if no disk may lose data.
	KeepsData bool
	// KeepsParameters is true if those that the run does not set are settled too.
	KeepsParameters bool
	// KeepsConfiguration is true if no edit may accompany a restart, because it would undo those of the run's own timeline.
	KeepsConfiguration bool
	// VariesSuccessors lets some handovers leave the choice to the leader, or name the node that already leads.
	VariesSuccessors bool
	// WaitingEnd, unless it is 0, is the time until which a fault that outlasts the others may wait for a leader.
	WaitingEnd time.Duration
}

// add schedules an action for the given time.
func (s *swarm) add(at time.Duration, action spec.Action) {
	s.addEntry(spec.Entry{At: at, Action: action})
}

// addEntry schedules a fault in the form that the run takes, unless the run cannot have it. Every fault passes here.
func (s *swarm) addEntry(entry spec.Entry) {
	switch fault := entry.Action.(type) {
	case spec.Crash:
		if s.can.HasFiles { // Other crashes could not hurt them.
			fault.Power = fault.Power || s.forms.OneIn(3)
			fault.Torn = fault.Power && (fault.Torn || s.forms.OneIn(2))
			entry.Action = fault
		}
	case spec.DiskFault:
		if fault.LosesData() && s.KeepsData {
			return
		}
		// At most one node loses data regardless of the others. If a write has several copies, one must remain even then.
		fault.IfRecoverable = fault.IfRecoverable || fault.LosesData() && GuaranteesOf(s.run, s.protocol, s.run.Parameters).CopiesMin > 1
		entry.Action = fault
	case spec.Handover:
		if s.VariesSuccessors && s.forms.OneIn(4) {
			entry.Action = spec.Handover{To: spec.Target{Role: s.forms.Pick(spec.AnyNode, spec.AnyNode, spec.AnyNode, spec.Leader)}}
		}
	}
	if entry.Action = s.run.Fit(entry.Action); entry.Action == nil || s.run.Episodic && isSimulatorOnly(entry) {
		return
	}
	if s.WaitingEnd > 0 && entry.Within == 0 && nemesis.NeedsLeader(entry.Action) {
		entry.Within = max(s.latestStart(entry)-entry.At, time.Microsecond)
	}
	s.entries = append(s.entries, entry)
}

// latestStart returns until when a fault may wait for a leader, if it is to be over when the faults end. Otherwise it would hit
// the first leader after the repairs, and a change of members could then take away the quorum that those have left.
//
// A gray failure that stays, and a handover to a node that stays down, are meant for the time after the repairs. If they came
// later than WaitingEnd, the time for recovery would begin anew, which could hide that the cluster has exceeded it.
func (s *swarm) latestStart(entry spec.Entry) time.Duration {
	kind, length := entry.Action.Kind(), spec.LengthOf(entry.Action)
	if entry.At >= s.run.Swarm.Until || length == 0 && (kind == sim.FaultDisk || kind == sim.FaultLinks) {
		return s.WaitingEnd
	}
	return s.run.Swarm.Until - length
}

// isSimulatorOnly reports whether real processes cannot have a fault: an edit of a configuration file, one that depends on a single
// message, timer or fsync, or a swap of two disks. Real nodes do not reliably detect such a swap, because a node writes its
// identity to its disk only when it first meets a peer.
func isSimulatorOnly(entry spec.Entry) bool {
	disk, _ := entry.Action.(spec.DiskFault)
	return disk.Exchanged != spec.Target{} || nemesis.NeedsSimulator(entry) || entry.On != nil || entry.Action.Kind() == sim.FaultEdit
}
