package runner

import (
	"errors"
	"time"

	"quorumlab/checker/expect"
	"quorumlab/checker/faultlog"
	"quorumlab/checker/property"
	"quorumlab/protocols"
	"quorumlab/scenarios/internal/nemesis"
	"quorumlab/scenarios/internal/swarm"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// ErrSwarmless is the error for running a scenario with random faults although it has no `swarm`
// section, which says what faults to generate.
var ErrSwarmless = errors.New("nothing ran: the scenario has no `swarm`")

// ProtocolOf returns the protocol of a run, including the code of its applications. It reports false
// if the run names an unknown protocol.
func (r *Runner) ProtocolOf(run *spec.Run) (protocols.Protocol, bool) {
	return r.vocabulary.Protocol(run)
}

// Swarm returns a copy of the given run in which random faults, generated from seed, replace the
// faults that the scenario schedules. Only some of the run's expected results still apply:
// liveness, the properties that were expected to hold, and those given on the command line
// (run.Required). The others depend on the scheduled faults, so the copy lists them in its field
// Unchecked.
func (r *Runner) Swarm(run spec.Run, seed uint64) spec.Run {
	drawn := r.DrawFaults(run, seed)
	if len(run.Random) > 0 {
		r.endWithFinalReads(&drawn)
	}
	return drawn
}

// DrawFaults is Swarm without the final reads, for a caller that chooses their time.
func (r *Runner) DrawFaults(run spec.Run, seed uint64) spec.Run {
	protocol, _ := r.vocabulary.Protocol(&run)
	waiveUnderDrawnFaults(&run, nemesis.HasFaults(&run))
	drawn := swarm.Draw(run, protocol, seed)
	waiveUnderDrawnParameters(&drawn, protocol, run.Parameters)
	r.FitDataLoss(&drawn, protocol, swarm.GuaranteesOf(&drawn, protocol, drawn.Parameters))
	return drawn
}

// SwarmInEpisodes returns a copy of the run with random faults, for execution on real processes.
// The faults come in episodes of a few seconds. After each episode all faults are repaired, and the
// cluster gets as long to recover as the scenario's `liveness` limit allows, but at most 5 s.
func (r *Runner) SwarmInEpisodes(run spec.Run, seed uint64) spec.Run {
	run.Episodic = true
	return r.DrawFaults(run, seed)
}

// SlowSwarm returns a variant of the given run in which links and disks have high, random
// latencies. Only some seeds get such a variant; for the others the second result is false. If the
// protocol has a leader, the variant expects the leader not to change despite the slowness. Its
// clients are busy until the end, so it drops the expectations that can be checked only on an idle
// cluster.
func (r *Runner) SlowSwarm(run spec.Run, seed uint64) (spec.Run, bool) {
	protocol, _ := r.vocabulary.Protocol(&run)
	hadFaults := nemesis.HasFaults(&run)
	run, ok := swarm.DrawSlow(run, protocol, seed)
	if !ok {
		return run, false
	}
	// The seed's ordinary swarm already checks or reports each expectation.
	run.Required = nil
	waiveUnderDrawnFaults(&run, hadFaults)
	run.Unchecked = nil
	properties := map[string]string{}
	for name, expected := range run.Expect.Properties {
		if !property.NeedsEnd(name) && name != property.SessionExpiry {
			properties[name] = expected
		}
	}
	if protocol.HasLeader() {
		properties[property.Liveness] = expect.Holds
	}
	if swarm.CrashesApplications(&run) {
		properties[property.SessionExpiry] = expect.Holds
	}
	run.Expect.Properties = properties
	return run, true
}

// startNemesis creates the nemesis, which injects the faults of the run, and registers its
// observers.
func (x *Execution) startNemesis(options Options) (err error) {
	config := nemesis.Config{
		Run: x.run, Seed: options.Seed, Backend: x.backend, World: x.World(), Simulator: x.sim, Membership: x.members,
		Faults: faultLog{&x.recorder.Faults}, Interventions: options.Interventions, Log: x.logNemesisEvent,
	}
	if x.nemesis, err = nemesis.New(config); err != nil {
		return err
	}
	for _, observer := range x.nemesis.Observers() {
		x.Watch(observer)
	}
	return nil
}

// logNemesisEvent adds a line from the fault injector, such as a requested membership change or its
// outcome, to the event log of the run.
func (x *Execution) logNemesisEvent(e nemesis.Event) {
	if x.log == nil {
		return
	}
	kind := NoteEvent
	if e.IsRequest {
		kind = FaultEvent
	}
	x.log.add(&sim.Step{Time: e.Time, Number: e.Step}, kind, e.Text)
}

// faultLog gives the fault injector access to the checker's record of the faults that took effect.
// It implements nemesis.FaultLog.
type faultLog struct{ *faultlog.FaultTracker }

// RecordAdminRequest adds a membership change or a leadership transfer to the run's record of
// faults. It appears there as a fault that happens at the given time and has no duration.
func (f faultLog) RecordAdminRequest(kind sim.FaultClass, at time.Duration) {
	f.RecordInstant(kind, at)
}

// HasFaults reports whether a run has any scheduled fault.
func HasFaults(run *spec.Run) bool { return nemesis.HasFaults(run) }

// LastFaultEnd returns the time after which no fault of the run begins or ends.
func LastFaultEnd(run *spec.Run) (last time.Duration) {
	for _, entry := range run.Timeline {
		last = max(last, entry.At+entry.Within+nemesis.LengthOf(entry.Action))
	}
	return last
}

// LengthOf returns for how long a fault lasts, or 0 if it does not say.
func LengthOf(action spec.Action) time.Duration { return nemesis.LengthOf(action) }

// HasPlayedAllFaults reports whether each fault of the timeline has begun, and has lasted as long as the timeline says.
// A handover is only a request, and does not count.
func (r *Result) HasPlayedAllFaults() bool {
	for i, entry := range r.Run.Timeline {
		firing := r.Playback.Firings[i]
		if kind := entry.Action.Kind(); kind != "" && kind != sim.FaultHandover && (!firing.HasFired || firing.Time+nemesis.LengthOf(entry.Action) > r.Duration) {
			return false
		}
	}
	return true
}
