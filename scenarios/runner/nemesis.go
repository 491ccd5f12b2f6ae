package runner

import (
	"errors"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/internal/nemesis"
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

// startNemesis creates the nemesis, which injects the faults of the run, and registers its
// observers.
func (x *Execution) startNemesis(options Options) (err error) {
	config := nemesis.Config{
		Run: x.run, Seed: options.Seed, Backend: x.backend, World: x.World(), Simulator: x.sim, Membership: x.members,
		Faults: &x.recorder.Faults, Interventions: options.Interventions, Log: x.logNemesisEvent,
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
func (x *Execution) logNemesisEvent(step *sim.Step, isRequest bool, text i18n.Message) {
	if x.log == nil {
		return
	}
	kind := NoteEvent
	if isRequest {
		kind = FaultEvent
	}
	x.log.add(step, kind, text)
}

// LastFaultEnd returns the time after which no fault of the run begins or ends.
func LastFaultEnd(run *spec.Run) (last time.Duration) {
	for _, entry := range run.Timeline {
		last = max(last, entry.At+entry.Within+spec.LengthOf(entry.Action))
	}
	return last
}

// HasPlayedAllFaults reports whether each fault of the timeline has begun, and has lasted as long as the timeline says.
// A handover is only a request, and does not count.
func (r *Result) HasPlayedAllFaults() bool {
	for i, entry := range r.Run.Timeline {
		firing := r.Playback.Firings[i]
		if kind := entry.Action.Kind(); kind != "" && kind != sim.FaultHandover && (!firing.HasFired || firing.Time+spec.LengthOf(entry.Action) > r.Duration) {
			return false
		}
	}
	return true
}
