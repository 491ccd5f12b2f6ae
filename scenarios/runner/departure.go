package runner

import (
	"cmp"
	"context"
	"time"

	"quorumlab/scenarios/internal/nemesis"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// Narration says more than its claims can check. If a run has a planted bug or an overridden setting, its
// narration is therefore trusted only as long as every step equals that of the run that the author described.

// stepHashes lists the rolling hash after each step of a run, and the time of that step.
type stepHashes struct {
	recorder *trace.Recorder
	hashes   []string
	times    []time.Duration
}

// Observe implements sim.Observer.
func (h *stepHashes) Observe(w *sim.World, step *sim.Step) {
	h.recorder.Observe(w, step)
	h.hashes = append(h.hashes, h.recorder.Hash())
	h.times = append(h.times, step.Time)
}

// departure compares a changed run with the one that its narration describes.
type departure struct {
	described       *Execution
	original, found *stepHashes
}

// hashSteps returns an observer that hashes the steps of x.
func hashSteps(x *Execution) (*stepHashes, error) {
	recorder, err := trace.NewRecorder(nil, x.World().Setup().Codec, trace.Header{})
	h := &stepHashes{recorder: recorder}
	x.Watch(h)
	return h, err
}

// watchDeparture prepares the comparison of x with the run that its narration describes, if the two may differ.
func (r *Runner) watchDeparture(x *Execution, scenario *spec.Scenario, run *spec.Run, options Options) (err error) {
	isChanged := options.Mutant != "" || run.Described != nil
	if !isChanged || options.SkipEvents || options.NewBackend != nil || run.Capabilities().IsSlow || !run.HasNarration() {
		return nil
	}
	d := &departure{}
	d.described, err = r.Prepare(scenario, cmp.Or(run.Described, run), Options{Seed: options.Seed, SkipHash: true, SkipEvents: true})
	if err != nil {
		return err
	}
	if d.original, err = hashSteps(d.described); err != nil {
		return err
	}
	d.found, err = hashSteps(x)
	x.departure = d
	return err
}

// execute executes the run that the narration describes. d may be nil.
func (d *departure) execute(ctx context.Context) error {
	if d == nil {
		return nil
	}
	return d.described.Execute(ctx)
}

// limit ends the narration in p before the first step in which the two runs differ. d may be nil.
func (d *departure) limit(p nemesis.Playback, run *spec.Run) nemesis.Playback {
	if d == nil {
		return p
	}
	for i := range min(len(d.original.hashes), len(d.found.hashes)) {
		if d.original.hashes[i] != d.found.hashes[i] {
			p.Depart(run, uint64(i+1), min(d.original.times[i], d.found.times[i]))
			return p
		}
	}
	if steps := len(d.found.hashes); steps < len(d.original.hashes) && steps > 0 {
		p.Depart(run, uint64(steps+1), d.original.times[steps])
	}
	return p
}

// rememberDescribed sets the field Described of each run of scenario whose narration comes from a run of original.
func rememberDescribed(scenario, original *spec.Scenario) {
	for i := range scenario.Runs {
		run := &scenario.Runs[i]
		if described, err := findRun(original, run.Name); err == nil && sharesNarration(run, described) {
			run.Described = described
		}
	}
}

// sharesNarration reports whether two runs have a line of narration in common.
func sharesNarration(a, b *spec.Run) bool {
	lines := map[string]bool{}
	for i := range a.Timeline {
		text, _, _ := a.Timeline[i].Narration()
		lines[text] = true
	}
	for i := range b.Timeline {
		if text, _, ok := b.Timeline[i].Narration(); ok && lines[text] {
			return true
		}
	}
	return false
}
