package reports

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"time"

	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
)

// A commit protocol goes wrong only within a few milliseconds, which a failure at a fixed time hits by luck. So each
// failure is also played on a single transfer, once right after each of its steps, and with each part that the failed
// nodes can have in it.

// aim says at which step of which transfer a failure is played.
type aim struct {
	// failure is the name of the row's phase.
	failure string
	placement
	step
}

// failure returns the name of the failure that the phase plays.
func (p *Phase) failure() string {
	if p.aim != nil {
		return p.aim.failure
	}
	return p.Name
}

// aimedSamples returns those of the runs in which the named failure is aimed at a transfer.
func (r *Row) aimedSamples(failure string) []sample {
	return samplesOf(slices.DeleteFunc(slices.Clone(r.aimed), func(p Phase) bool { return p.aim.failure != failure }))
}

// playAimedFailures fills in Row.aimed, with its samples.
func (m *Measurements) playAimedFailures(ctx context.Context, lab *scenarios.Lab, seed uint64) error {
	var jobs []job
	for i := range m.rows {
		row := &m.rows[i]
		if row.aimed = nil; row.question != questionTransfers || !row.IsCommitProtocol {
			continue
		}
		for p := range row.Phases {
			if err := row.aimFailure(ctx, lab, &row.Phases[p], seed); err != nil {
				return fmt.Errorf("%s, seed %d: %w", row.ID, seed, err)
			}
		}
		for p := range row.aimed {
			jobs = append(jobs, job{row: row, phase: &row.aimed[p]})
		}
	}
	return runner.Parallel(ctx, runtime.GOMAXPROCS(0), uint64(len(jobs)), func(ctx context.Context, i uint64) error {
		s, err := jobs[i].measure(ctx, lab, seed, m.models)
		if err != nil {
			return fmt.Errorf("%s, %s: %w", jobs[i].row.ID, jobs[i].phase.Name, err)
		}
		jobs[i].phase.samples = []sample{*s}
		return nil
	})
}

// aimFailure adds the runs in which each fault of a phase meets each step of a transfer.
func (r *Row) aimFailure(ctx context.Context, lab *scenarios.Lab, phase *Phase, seed uint64) error {
	design := withFixedTimes(*phase.Run)
	starts, hasTriggers := faultStarts(design)
	if phase.isUnaimed = hasTriggers; starts == nil {
		return nil
	}
	placements, err := findPlacements(ctx, lab, design, seed)
	for _, start := range starts {
		for _, p := range placements {
			probe := newProbe(*design, p, start)
			steps, err := findSteps(ctx, lab, withoutFailure(probe), start, seed)
			if err != nil {
				return err
			}
			for _, s := range steps {
				for _, keep := range keepsToTry(&probe, start, s) {
					name := fmt.Sprintf("%s-step%d", phase.Name, len(r.aimed)+1)
					r.aimed = append(r.aimed, Phase{Name: name, Run: aimAt(probe, start, s, keep), aim: &aim{phase.Name, p, s}})
				}
			}
		}
	}
	return err
}

// withFixedTimes returns a copy of a run without narration, in which an entry that directly follows one with a time has that time.
func withFixedTimes(run spec.Run) *spec.Run {
	run.Timeline = slices.Clone(run.Timeline)
	previous := &spec.Entry{}
	for _, e := range pointersTo(run.Timeline) {
		if e.FollowsPrevious && e.On == nil && !previous.FollowsPrevious && previous.On == nil {
			e.At, e.FollowsPrevious = max(e.At, previous.At), false
		}
		previous = e
	}
	run.Timeline = slices.DeleteFunc(run.Timeline, func(e spec.Entry) bool { return e.IsNarration() })
	return &run
}

// faultStarts returns the times at which faults begin that can be aimed. hasTriggers is true if others wait for events of their own.
func faultStarts(run *spec.Run) (starts []time.Duration, hasTriggers bool) {
	if run.IsAnchored() {
		return nil, true
	}
	for _, e := range run.Timeline {
		if crash, _ := e.Action.(spec.Crash); e.On != nil || crash.OnFsync > 0 {
			hasTriggers = true
		} else if isAimable(run, &e) {
			starts = append(starts, e.At)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(starts))), hasTriggers
}

func isAimable(run *spec.Run, e *spec.Entry) bool {
	return e.On == nil && e.Action.Kind() != "" && !spec.IsRepair(*e) && !isSetUp(run, e)
}

// keepsToTry returns what a crash after a step keeps of the unsynced writes, in place of a random number of them. With all,
// a record is on the disk that its node has not acted on.
func keepsToTry(probe *spec.Run, start time.Duration, s step) []spec.Keep {
	if s.isWriting && slices.ContainsFunc(probe.Timeline, func(e spec.Entry) bool { return e.At == start && keepsAtRandom(&e) }) {
		return []spec.Keep{spec.KeepAll, spec.KeepNone}
	}
	return []spec.Keep{spec.KeepNone}
}

func keepsAtRandom(e *spec.Entry) bool {
	crash, isCrash := e.Action.(spec.Crash)
	return isCrash && crash.Keep == spec.KeepRandom
}

// aimAt returns a copy of a probe whose failure, which is planned for the time start, comes right after a step.
func aimAt(probe spec.Run, start time.Duration, s step, keep spec.Keep) *spec.Run {
	probe.Timeline = slices.Clone(probe.Timeline)
	for i := range probe.Timeline {
		switch e := &probe.Timeline[i]; {
		case e.At == start && isAimable(&probe, e):
			if e.On, e.Within = &s.trigger, s.offset+probe.Deadline; keepsAtRandom(e) {
				crash := e.Action.(spec.Crash)
				crash.Keep = keep
				e.Action = crash
			}
		case e.At >= start:
			e.At += s.offset
		}
	}
	return &probe
}
