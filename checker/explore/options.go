package explore

import (
	"time"

	"quorumlab/checker/verdict"
)

// Options configures a search of a model's state space: its parallelism, reductions and resource
// limits. A limit of 0 means that there is no limit.
type Options struct {
	// Workers is the number of goroutines that search. It must be at least 1.
	Workers int
	// MaxStates limits the number of distinct states. The search tests the limit only
	// between rounds, in each of which it expands up to 3,072 states, so that its result is the same
	// for any number of workers. It may exceed the limit by the new successors of one round.
	MaxStates uint64
	// MaxDepth limits the depth of the search. The initial states have depth 1.
	MaxDepth int
	// MaxMemory limits the memory of the search and the model, in bytes.
	MaxMemory uint64
	// Symmetry turns on symmetry reduction: of the states that differ only by a renaming of
	// interchangeable parts, such as nodes, only one is explored. The model's generators of
	// successor states must implement the interface Symmetric.
	Symmetry bool
	// StopAtViolation ends the search once it has finished the depth at which it found the first
	// violation.
	StopAtViolation bool
	// Seed selects the fingerprint function. States that collide under one seed are unlikely to
	// collide under another.
	Seed uint64
	// Checkpoint, if not nil, saves the search periodically.
	Checkpoint *CheckpointOptions
	// Visit is called, if not nil, with every state whose properties are checked. All workers call
	// it concurrently.
	Visit func(state []uint32)
	// Progress is called, if not nil, whenever the search checks its limits.
	Progress func(Progress)
}

// Progress is a snapshot of the counters of a running search.
type Progress struct {
	// Generated is the number of states generated so far, including duplicates.
	Generated uint64
	// Distinct is the number of distinct states found so far.
	Distinct uint64
	// Depth is the depth of the states that are being expanded. The initial states have depth 1.
	Depth int
	// Frontier is the number of states that wait to be expanded.
	Frontier uint64
	// Bytes is the memory that the search and the model use.
	Bytes uint64
}

// Bound is the reason why a search ended before it had explored every reachable state.
type Bound string

// The reasons for which a search ends. Unbounded means that the search is complete, and Interrupted
// that its context was canceled. The others mean that Options.MaxStates, MaxDepth, MaxMemory or
// StopAtViolation ended it.
const (
	Unbounded          Bound = ""
	StatesBound        Bound = "states"
	DepthBound         Bound = "depth"
	MemoryBound        Bound = "memory"
	StoppedAtViolation Bound = "violation"
	Interrupted        Bound = "interrupted"
)

// Finding is the model checker's result for one property: a verdict, and the counterexample or
// example if there is one.
type Finding struct {
	// Property is the property that was checked.
	Property Property
	// Verdict is the property's status. Only a complete search gives Holds or Unreachable; a search
	// that ends at a bound gives Unknown instead.
	Verdict verdict.Status
	// Path is the counterexample, or the example of a Sometimes property. It is nil if the search
	// found neither.
	Path *Path
}

// StatusOnMatch returns the status that a property of kind e gets when the model checker finds a
// state that settles it. A reachability goal (Sometimes) becomes Reachable when a state satisfies
// it. An invariant (Always) becomes Violated when a state breaks it.
func (e Expectation) StatusOnMatch() verdict.Status {
	if e == Sometimes {
		return verdict.Reachable
	}
	return verdict.Violated
}

// Path is a behavior of a model: a sequence of states and the steps between them.
type Path struct {
	// States holds the states, beginning with an initial state.
	States [][]uint32
	// Steps identifies the steps. Steps[i] leads from States[i] to States[i+1].
	Steps []Label
	// Loop is nonzero if the path ends in a cycle. The last state then equals States[Loop-1], and
	// the steps between the two repeat forever.
	Loop int
}

// Extend appends a step, and the state to which it leads.
func (p *Path) Extend(step Label, state []uint32) {
	p.States, p.Steps = append(p.States, state), append(p.Steps, step)
}

// Result holds the outcome of a search: a verdict for each property, any counterexamples, and
// statistics such as the number of states.
type Result struct {
	// Suffixes is the number of simulations that were started from states that the search had
	// reached, to look beyond the search's bounds (see SuffixSimulator).
	Suffixes int `json:"suffixes,omitempty"`
	// SuffixesTruncated is true if a limit kept some of those simulations from being run.
	SuffixesTruncated bool `json:"-"`
	// Generated is the number of states generated, including initial states and duplicates.
	Generated uint64 `json:"generated"`
	// Distinct is the number of distinct states.
	Distinct uint64 `json:"distinct"`
	// Depth is the greatest depth that the search reached. The initial states have depth 1.
	Depth int `json:"depth"`
	// Bound is the reason why the search ended early, or Unbounded if it explored every reachable
	// state.
	Bound Bound `json:"bound,omitempty"`
	// Frontier is the number of states that were reached but not expanded.
	Frontier uint64 `json:"frontier"`
	// Findings has one entry for each property, in the order of Model.Properties.
	Findings []Finding `json:"-"`
	// StepsByKind counts the generated transitions for each kind of action that the model defines.
	StepsByKind []uint64 `json:"-"`
	// Terminal counts the states without a successor.
	Terminal uint64 `json:"terminal"`
	// CollisionBound is an upper bound on the probability that two distinct states shared a
	// fingerprint, so that one was mistaken for the other.
	CollisionBound float64 `json:"collision_bound"`
	// Bytes is the peak memory use of the search and the model.
	Bytes uint64 `json:"bytes"`
	// Elapsed is the wall-clock time of the search, including the time before a checkpoint from
	// which it resumed.
	Elapsed time.Duration `json:"-"`
	// Walks is the number of random walks. Only Walk and ContinueWithWalks set it.
	Walks int `json:"walks,omitempty"`
	// WalkStates is the number of states that the random walks visited, including repeats.
	WalkStates uint64 `json:"-"`
	// WalkBound is the reason why the walks of ContinueWithWalks ended. StatesBound means that all were taken.
	WalkBound Bound `json:"-"`
	// Actors is the largest number of processes that got a priority in one random walk under
	// probabilistic concurrency testing (PCT).
	Actors int `json:"-"`
}

// IsComplete reports whether every reachable state was explored.
func (r *Result) IsComplete() bool { return r.Bound == Unbounded }

// HasFailure reports whether some property is violated, or some condition that should be reachable
// is not.
func (r *Result) HasFailure() bool { return len(r.FailedProperties()) > 0 }

// FailedProperties returns the names of the properties that are violated, and of the conditions
// that should be reachable but are not. The slice is never nil.
func (r *Result) FailedProperties() []string {
	names := []string{}
	for _, f := range r.Findings {
		if f.Verdict == verdict.Violated || f.Verdict == verdict.Unreachable && !f.Property.IsOptional {
			names = append(names, f.Property.Name)
		}
	}
	return names
}
