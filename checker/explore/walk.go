package explore

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"quorumlab/checker/explore/internal/fingerprint"
	"quorumlab/checker/verdict"
)

// Scheduler is a strategy for choosing the next step of a random walk.
type Scheduler string

// These are the strategies for choosing the next step of a random walk.
const (
	// Uniform picks any of the steps with equal chance.
	Uniform Scheduler = "uniform"
	// PCT is probabilistic concurrency testing (Burckhardt et al., ASPLOS 2010). The processes get
	// random priorities, and the highest one that can take a step does so. At Depth-1 random points
	// of the walk, where Depth is an option, the running process drops to the lowest priority. With
	// n processes and k steps, a walk finds a bug that needs Depth ordering constraints with
	// probability at least 1/(n·k^(Depth-1)), if a process never has more than one step to choose
	// from.
	PCT Scheduler = "pct"
	// Delay is delay bounding (Emmi, Qadeer and Rakamaric, POPL 2011). The processes run round
	// robin. At a few random steps, as many as the option Depth says, the next process is skipped.
	Delay Scheduler = "delay"
	// Mixed uses the other three in turn, one for each walk.
	Mixed Scheduler = "mixed"
)

// Schedulers returns the names of all strategies for choosing the next step of a random walk.
func Schedulers() []string {
	return []string{string(Uniform), string(PCT), string(Delay), string(Mixed)}
}

// WalkOptions configures a series of random walks.
type WalkOptions struct {
	// Scheduler chooses the steps.
	Scheduler Scheduler
	// Depth is the parameter of the scheduler, and must be at least 1. For PCT (probabilistic
	// concurrency testing) it is the bug depth, the number of ordering constraints that a bug
	// needs. For Delay (delay-bounded scheduling) it is the number of delays in a walk.
	Depth int
	// Walks is the number of walks.
	Walks int
	// MaxSteps limits the length of each walk.
	MaxSteps int
	// Seed determines all random choices.
	Seed uint64
	// StopAtViolation ends the series after the first walk that violates a property.
	StopAtViolation bool
	// MaxMemory limits the memory, in bytes, of the tables in which the model stores the parts of
	// its states. 0 means no limit.
	MaxMemory uint64
	// Progress, if not nil, is called after each walk.
	Progress func(walks int, steps uint64)
}

// Walk takes random walks through a model's state space. Walks can find violations but prove
// nothing, so a property for which no walk finds a counterexample or example is Unknown.
// A counterexample is shortened, but need not be a shortest one. Result.Distinct is 0, because no states are stored.
func Walk(ctx context.Context, model Model, o WalkOptions) (*Result, error) {
	started := time.Now()
	w := walker{options: o, model: model, stepper: NewStepper(model), expander: model.Expander()}
	if o.Walks < 1 || o.MaxSteps < 1 || o.Depth < 1 {
		return nil, fmt.Errorf("explore: walks (%d), steps (%d) and depth (%d) must all be at least 1", o.Walks, o.MaxSteps, o.Depth)
	}
	r := &Result{Bound: StatesBound, StepsByKind: make([]uint64, len(model.Kinds()))}
	for _, p := range model.Properties() {
		r.Findings = append(r.Findings, Finding{Property: p, Verdict: verdict.Unknown})
	}
	for r.Bound == StatesBound && r.Walks < o.Walks {
		w.random = fingerprint.Mix(o.Seed) + fingerprint.Mix(uint64(r.Walks)+fingerprint.KeyA)
		if o.Scheduler == Mixed {
			w.options.Scheduler = [...]Scheduler{Uniform, PCT, Delay}[r.Walks%3]
		}
		w.walk(r)
		r.Walks++
		r.Actors = max(r.Actors, len(w.priorities))
		r.Bytes = model.Bytes()
		switch {
		case ctx.Err() != nil:
			r.Bound = Interrupted
		case o.StopAtViolation && r.HasFailure():
			r.Bound = StoppedAtViolation
		case o.MaxMemory > 0 && r.Bytes > o.MaxMemory:
			r.Bound = MemoryBound
		}
		if o.Progress != nil {
			o.Progress(r.Walks, r.Generated)
		}
	}
	for i, f := range r.Findings {
		if f.Verdict == verdict.Violated {
			r.Findings[i].Path = shorten(model, f.Path, i)
		}
	}
	r.WalkStates, r.Elapsed = r.Generated, time.Since(started)
	return r, nil
}

// ContinueWithWalks takes random walks if r, the result of a search of model, has ended at its limit on
// states or memory without a violation. A search sees only short paths before such a limit, and walks
// reach the deep states. r gets the counterexamples and examples that they find, and stays incomplete.
func (r *Result) ContinueWithWalks(ctx context.Context, model Model, o WalkOptions) error {
	if r.Bound != StatesBound && r.Bound != MemoryBound || r.HasFailure() {
		return nil
	}
	walks, err := Walk(ctx, model, o)
	if err != nil {
		return err
	}
	r.Walks, r.WalkStates, r.WalkBound = walks.Walks, walks.WalkStates, walks.Bound
	if walks.Bound == Interrupted {
		r.Bound = Interrupted
	}
	for i, f := range walks.Findings {
		if f.Path != nil && r.Findings[i].Path == nil {
			r.Findings[i] = f
		}
	}
	return nil
}

// walker takes random walks through a model's state space. It holds the random generator, and the
// priorities and positions by which the current walk chooses its next transition.
type walker struct {
	options  WalkOptions
	stepper  *Stepper
	expander Expander
	model    Model
	// random is the state of the pseudorandom generator.
	random uint64

	// priorities holds the priority of each actor (process) under the scheduler PCT, probabilistic
	// concurrency testing. The enabled actor with the highest priority runs.
	priorities []int
	// lowest is the priority of the actor that PCT demoted last.
	lowest int
	// nextActor is the process whose turn it is under the scheduler Delay, which runs the processes
	// round-robin and occasionally skips one.
	nextActor int
	// changePoints holds the steps at which the scheduler demotes or skips the actor that would
	// run.
	changePoints map[int]bool
}

// randomInt returns a pseudorandom number from 0 to n-1.
func (w *walker) randomInt(n int) int {
	w.random += fingerprint.KeyB
	return int(fingerprint.Mix(w.random) % uint64(n))
}

// walk takes one random walk from an initial state. It adds the number of steps, and any
// counterexamples or examples that it finds, to r.
func (w *walker) walk(r *Result) {
	initial := w.stepper.Initial()
	path := &Path{States: initial[w.randomInt(len(initial)):][:1]}
	w.priorities, w.lowest, w.nextActor, w.changePoints = nil, 0, 0, map[int]bool{}
	places := w.options.Depth
	if w.options.Scheduler == PCT {
		places--
	}
	for range places {
		w.changePoints[w.randomInt(w.options.MaxSteps)] = true
	}
	for step := 0; ; step++ {
		now := path.States[len(path.States)-1]
		r.Generated++
		w.checkState(r, path, now)
		if step == w.options.MaxSteps {
			return
		}
		states, labels := w.stepper.Successors(now)
		if len(states) == 0 {
			r.Terminal++
			return
		}
		at := w.pickStep(labels, w.changePoints[step])
		r.StepsByKind[labels[at].Kind()]++
		path.Extend(labels[at], states[at])
		r.Depth = max(r.Depth, len(path.States))
	}
}

// checkState evaluates the model's properties in lastState, the state at the end of the given path.
// If that state violates an invariant, the path is stored in r as a counterexample. If it satisfies
// a reachability property, the path is stored as an example. An earlier path for the same property
// is kept if it is at least as short.
func (w *walker) checkState(r *Result, path *Path, lastState []uint32) {
	hits := w.expander.Matches(lastState)
	for i := range r.Findings {
		f := &r.Findings[i]
		if hits>>i&1 == 0 || f.Property.Expectation == Eventually || f.Path != nil && len(f.Path.Steps) <= len(path.Steps) {
			continue
		}
		f.Verdict = f.Property.Expectation.StatusOnMatch()
		f.Path = &Path{States: slices.Clone(path.States), Steps: slices.Clone(path.Steps)}
	}
}

// pickStep chooses the next transition of a random walk through the model's states, and returns its
// index in enabledSteps. Some strategies keep running one process until they are told to switch. If
// demote is true, they switch now: the process that would have run gets the lowest priority, or is
// skipped.
func (w *walker) pickStep(enabledSteps []Label, demote bool) int {
	if w.options.Scheduler == Uniform {
		return w.randomInt(len(enabledSteps))
	}
	actor := w.topActor(enabledSteps)
	if demote { // Demote or skip the actor.
		if w.options.Scheduler == PCT {
			w.lowest--
			w.priorities[actor] = w.lowest
		}
		w.nextActor = actor + 1
		actor = w.topActor(enabledSteps)
	}
	w.nextActor = actor + 1
	var of []int
	for i, label := range enabledSteps {
		if w.model.Actor(label) == actor {
			of = append(of, i)
		}
	}
	return of[w.randomInt(len(of))]
}

// topActor returns the process with the highest scheduling priority among those that take one of
// the given enabled steps.
func (w *walker) topActor(enabledSteps []Label) int {
	first, highest := -1, math.MinInt
	for _, label := range enabledSteps {
		actor := w.model.Actor(label)
		if rank := w.rank(actor); rank > highest {
			first, highest = actor, rank
		}
	}
	return first
}

// rank returns the scheduling priority of the process with the given number in a random walk. With
// the scheduler PCT (probabilistic concurrency testing), the priority is drawn at random on first
// use. With the scheduler Delay (delay bounding), the process that is next in round-robin order has
// the highest priority.
func (w *walker) rank(actor int) int {
	if w.options.Scheduler == Delay {
		if actor < w.nextActor {
			return -actor - math.MaxInt32 // after all others
		}
		return -actor
	}
	for len(w.priorities) <= actor {
		w.priorities = append(w.priorities, 1+w.randomInt(1<<30))
	}
	return w.priorities[actor]
}
