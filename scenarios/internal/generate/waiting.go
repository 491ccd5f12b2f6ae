package generate

import (
	"time"

	"quorumlab/scenarios/internal/nemesis"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// limitWaiting limits how long each fault of run waits for a leader, so that it is over when the
// faults end. Otherwise it would hit the first leader after the repairs, and a membership change could
// then take away the quorum that the repairs have left.
//
// Two faults are meant for the time after the repairs: a gray failure that stays, and a handover to a
// node that stays down. These may wait as long as the first probes last. If they came later, the time
// for recovery would begin anew, which could hide that the cluster has exceeded it.
func (d *draft) limitWaiting(run *spec.Run) {
	for i := range run.Timeline {
		entry := &run.Timeline[i]
		if entry.Within > 0 || !nemesis.NeedsLeader(entry.Action) {
			continue
		}
		kind, length := entry.Action.Kind(), nemesis.LengthOf(entry.Action)
		latest := d.faultsEnd - length
		if entry.At >= d.faultsEnd || length == 0 && (kind == sim.FaultDisk || kind == sim.FaultLinks) {
			latest = d.probesEnd
		}
		entry.Within = max(latest-entry.At, time.Microsecond)
	}
}
