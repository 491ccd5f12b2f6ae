package randomwalk

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/internal/fingerprint"
	"quorumlab/checker/verdict"
)

// Scheduler is how a walk picks the next step.
type Scheduler string

// The schedulers.
const (
	// Uniform picks any of the steps with equal chance.
	Uniform Scheduler = "uniform"
	// PCT is probabilistic concurrency testing (Burckhardt et al., ASPLOS 2010): actors
	// have random priorities, the highest enabled one steps, and at Depth-1 random points
	// of the walk the running actor drops to the lowest priority. With n actors and k
	// steps, a walk finds a bug of that depth with probability at least 1/(n·k^(Depth-1)),
	// if an actor never has more than one step to choose from.
	PCT Scheduler = "pct"
	// Delay is delay bounding (Emmi, Qadeer, Rakamaric, POPL 2011): the actors
	// take turns, and at Depth random places one loses its turn.
	Delay Scheduler = "delay"
)

// Schedulers lists them.
func Schedulers() []string { return []string{string(Uniform), string(PCT), string(Delay)} }

// Options say how a model is walked.
type Options struct {
	Scheduler Scheduler
	Depth     int
	Walks     int
	MaxSteps  int // of a walk
	Seed      uint64
	// StopAtViolation ends with the first walk that breaks a property.
	StopAtViolation bool
	// MaxMemory bounds what the model interns, in bytes; 0: no bound.
	MaxMemory uint64
	// Progress, if not nil, is called after each walk.
	Progress func(walks int, steps uint64)
}

// Run walks a model at random. Random walks find violations but prove nothing,
// so a property that no walk hits is Unknown. Distinct is 0, since nothing is
// remembered.
func Run(ctx context.Context, model explore.Model, o Options) (*explore.Result, error) {
	started := time.Now()
	w := walker{options: o, model: model, stepper: explore.NewStepper(model), hits: model.Expander()}
	if o.Walks < 1 || o.MaxSteps < 1 || o.Depth < 1 {
		return nil, fmt.Errorf("explore: %d walks of %d steps, depth %d", o.Walks, o.MaxSteps, o.Depth)
	}
	r := &explore.Result{Bound: explore.StatesBound, StepsByKind: make([]uint64, len(model.Kinds()))}
	for _, p := range model.Properties() {
		r.Findings = append(r.Findings, explore.Finding{Property: p, Verdict: verdict.Unknown})
	}
	for r.Bound == explore.StatesBound && r.Walks < o.Walks {
		w.random = fingerprint.Mix(o.Seed) + fingerprint.Mix(uint64(r.Walks)+fingerprint.KeyA)
		w.walk(r)
		r.Walks++
		r.Actors = max(r.Actors, len(w.priorities))
		r.Bytes = model.Bytes()
		switch {
		case ctx.Err() != nil:
			r.Bound = explore.Interrupted
		case o.StopAtViolation && r.HasFailure():
			r.Bound = explore.StoppedAtViolation
		case o.MaxMemory > 0 && r.Bytes > o.MaxMemory:
			r.Bound = explore.MemoryBound
		}
		if o.Progress != nil {
			o.Progress(r.Walks, r.Generated)
		}
	}
	r.Elapsed = time.Since(started)
	return r, nil
}

// walker is at work on walks.
type walker struct {
	options Options
	stepper *explore.Stepper
	hits    explore.Expander
	model   explore.Model
	random  uint64

	priorities []int // of the actors; the highest steps
	lowest     int
	turn       int
	changes    map[int]bool // the steps at which an actor falls back
}

// below returns a number from 0 to n-1.
func (w *walker) below(n int) int {
	w.random += fingerprint.KeyB
	return int(fingerprint.Mix(w.random) % uint64(n))
}

// walk makes one walk and records what it finds for the first time.
func (w *walker) walk(r *explore.Result) {
	initial := w.stepper.Initial()
	path := &explore.Path{States: initial[w.below(len(initial)):][:1]}
	w.priorities, w.lowest, w.turn, w.changes = nil, 0, 0, map[int]bool{}
	places := w.options.Depth
	if w.options.Scheduler == PCT {
		places--
	}
	for range places {
		w.changes[w.below(w.options.MaxSteps)] = true
	}
	for step := 0; ; step++ {
		now := path.States[len(path.States)-1]
		r.Generated++
		w.judge(r, path, now)
		if step == w.options.MaxSteps {
			return
		}
		states, labels := w.stepper.Successors(now)
		if len(states) == 0 {
			r.Terminal++
			return
		}
		at := w.pick(labels, w.changes[step])
		r.StepsByKind[labels[at].Kind()]++
		path.States, path.Steps = append(path.States, states[at]), append(path.Steps, labels[at])
		r.Depth = max(r.Depth, len(path.States))
	}
}

// judge records the properties that a state hits for the first time, or by a shorter walk.
func (w *walker) judge(r *explore.Result, path *explore.Path, now []uint32) {
	hits := w.hits.Matches(now)
	for i := range r.Findings {
		f := &r.Findings[i]
		if hits>>i&1 == 0 || f.Property.Expectation == explore.Eventually || f.Path != nil && len(f.Path.Steps) <= len(path.Steps) {
			continue
		}
		f.Verdict = f.Property.Expectation.StatusOnMatch()
		f.Path = &explore.Path{States: slices.Clone(path.States), Steps: slices.Clone(path.Steps)}
	}
}

// pick picks one of the steps: any, or any of the actor that comes first.
func (w *walker) pick(labels []explore.Label, change bool) int {
	if w.options.Scheduler == Uniform {
		return w.below(len(labels))
	}
	actor := w.first(labels)
	if change { // it falls back
		if w.options.Scheduler == PCT {
			w.lowest--
			w.priorities[actor] = w.lowest
		}
		w.turn = actor + 1
		actor = w.first(labels)
	}
	w.turn = actor + 1
	var of []int
	for i, label := range labels {
		if w.model.Actor(label) == actor {
			of = append(of, i)
		}
	}
	return of[w.below(len(of))]
}

// first returns the actor of the highest rank that has a step.
func (w *walker) first(labels []explore.Label) int {
	first, highest := -1, math.MinInt
	for _, label := range labels {
		actor := w.model.Actor(label)
		if rank := w.rank(actor); rank > highest {
			first, highest = actor, rank
		}
	}
	return first
}

// rank returns the priority of an actor, which is drawn when it is first asked for. With
// Delay the next in turn has the highest.
func (w *walker) rank(actor int) int {
	if w.options.Scheduler == Delay {
		if actor < w.turn {
			return -actor - math.MaxInt32 // after all others
		}
		return -actor
	}
	for len(w.priorities) <= actor {
		w.priorities = append(w.priorities, 1+w.below(1<<30))
	}
	return w.priorities[actor]
}
