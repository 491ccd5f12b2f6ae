package plan

import (
	"fmt"
	"time"

	"quorumlab/checker/property"
	"quorumlab/scenarios/spec"
)

// The outline of a protocol's run has these periods:
//
//	faults and dense load | probes | quiet | sparse probes | quiet
//	                      └ the faults end ┘
//
// Most runs are short, because a bug that needs a few faults in the right order is found sooner by
// many short runs with different configurations than by one long run. All times are multiples of
// the protocol's failure timeout. What is drawn and expected comes from protocols.Lab and protocols.Capabilities.

// protocolDraft holds the choices that have been made so far for the outline of a protocol's run.
type protocolDraft struct {
	*Draft
	// specialty is the rare situation that the run is about, if any.
	specialty specialty
	configuration
	schedule
}

// drawOutline returns an error if the outline contradicts an override, or if the protocol accepts no configuration.
func (d *protocolDraft) drawOutline() (*Outline, error) {
	d.drawSpecialty()
	configErr := d.drawConfiguration()
	d.drawSchedule()
	d.writeCluster()
	d.writeWorkload()
	d.writeLength()
	d.writeSwarm()
	o, err := d.Build()
	if err != nil {
		return nil, err // This error has a position and a hint, so it comes first.
	}
	if configErr != nil {
		return nil, fmt.Errorf("cannot generate a run of %s: %w", d.Protocol.Name, configErr)
	}
	if service := d.Protocol.Lab.Service; service != nil && !d.IsFixed("workload", "clients") {
		o.MaxLoad = service.MaxLoad
	}
	d.expect(&o.Run)
	o.IsSlow = d.drawIsSlow(&o.Run)
	if o.IsSlow {
		o.Run.Until = d.quietEnd                              // A slow run lasts at least twice as long as this.
		delete(o.Run.Expect.Properties, property.BoundedCost) // Its sessions outlive the periods in which growth is measured.
		return o, nil
	}
	d.outlineFaults(o)
	o.HasFinalReads, o.FinalReadsAt = d.probesEnd < o.Run.Until, d.probesEnd
	if !d.IsFixed("until", "liveness", "swarm.until", "workload", "deadline", "expect") {
		o.EarlyLiveness, o.EarlyEnd = d.usualRecovery()
	}
	return o, nil
}

// One run in slowRuns is slow, if it can be.
const slowRuns = 64

// drawIsSlow decides Outline.IsSlow. A snapshot of many keys takes more round trips than a slow run lasts.
func (d *protocolDraft) drawIsSlow(run *spec.Run) bool {
	isUsual := !d.isRestricted && !d.hasOwnFaults() && !d.hasManyKeys() && !d.isLong() && d.specialty != rollout
	return d.OneIn(slowRuns) && isUsual && len(d.Overrides) == 0 && run.Liveness > 0 && minimumTimeouts(d.combined, run.Parameters) != nil
}

// usualRecovery returns Sweep.EarlyLiveness and Sweep.EarlyEnd.
func (d *protocolDraft) usualRecovery() (liveness, end time.Duration) {
	liveness, end = d.probesEnd-d.faultsEnd, d.quietEnd
	if d.hasGrayFailures || d.ownFaults == distantNode || d.hasAddedLoad {
		return grayLivenessTimeouts * d.timeout, end + grayLivenessTimeouts*d.timeout
	} else if tick := d.config.Tick; d.specialty == rollout {
		return max(liveness, rolloutRecoveryTicks*tick), max(end, d.faultsEnd+rolloutSettleTicks*tick)
	}
	return liveness, end
}
