package explore

import (
	"time"

	"quorumlab/checker/verdict"
)

// Options say how a model is explored, and within which bounds. 0 stands for
// no bound.
type Options struct {
	Workers   int    // at least 1
	MaxStates uint64 // distinct states
	MaxDepth  int    // levels; the initial states are level 1
	MaxMemory uint64 // bytes
	// Symmetry keeps one of each set of states that differ only by interchanging equal
	// parts. The model's expanders must be Symmetric.
	Symmetry bool
	// PartialOrder skips equivalent orders of steps, using persistent sets and sleep sets.
	// The expanders must be Divided. The runs found are valid, but may not be the shortest.
	PartialOrder bool
	// NoSleepSets leaves out the sleep sets, NoPersistentSets the persistent ones.
	NoSleepSets, NoPersistentSets bool
	// StopAtViolation ends the search at the level of the first violation; otherwise it continues, for
	// the counts and the other properties.
	StopAtViolation bool
	// WideFingerprints makes fingerprints of 128 bits.
	WideFingerprints bool
	// Audit keeps whole states and panics if two of them share a fingerprint.
	Audit bool
	// Seed selects the fingerprints: states that collide under one seed do not under
	// another.
	Seed uint64
	// Checkpoint, if not nil, saves the search periodically.
	Checkpoint *CheckpointOptions
	// Visit, if not nil, is called with every state that is judged, by all
	// workers at once.
	Visit func(state []uint32)
	// Progress, if not nil, is called now and then.
	Progress func(Progress)
}

// Progress tells how far a search is.
type Progress struct {
	Generated, Distinct uint64
	Depth               int
	Frontier            uint64 // states yet to be expanded
	Bytes               uint64
}

// Bound names what ended a search before all was explored.
type Bound string

// The bounds. Interrupted means the caller ended the context.
const (
	Unbounded          Bound = ""
	StatesBound        Bound = "states"
	DepthBound         Bound = "depth"
	MemoryBound        Bound = "memory"
	StoppedAtViolation Bound = "violation"
	Interrupted        Bound = "interrupted"
)

// Finding is the verdict on a property. "Holds" and "missed" are reported only after a
// complete exploration; the verdict is unknown if a bound was reached first.
type Finding struct {
	Property Property
	Verdict  verdict.Status
	// Path leads to the first state that hits the property, if one does. No
	// path that does is shorter.
	Path *Path
}

// hit returns the verdict on a property that a state has hit.
func (e Expectation) StatusOnMatch() verdict.Status {
	if e == Sometimes {
		return verdict.Reachable
	}
	return verdict.Violated
}

// Path is a run of a model: Steps[i] leads from States[i] to States[i+1].
type Path struct {
	States [][]uint32
	Steps  []Label
	// Loop, if not 0, means the run forever repeats the steps after the first Loop states:
	// its last state is States[Loop-1].
	Loop int
}

// Result is what a search found.
type Result struct {
	// Suffixes counts the runs that were played on to their end (Ending). SuffixesTruncated: a bound
	// left others out.
	Suffixes          int    `json:"suffixes,omitempty"`
	SuffixesTruncated bool   `json:"-"`
	Generated         uint64 `json:"generated"` // initial states and duplicates included
	Distinct          uint64 `json:"distinct"`
	Depth             int    `json:"depth"` // levels that have states
	// Bound is what ended the search early; it is Unbounded if every
	// reachable state was explored.
	Bound    Bound     `json:"bound,omitempty"`
	Frontier uint64    `json:"frontier"` // states that were reached and not expanded
	Findings []Finding `json:"-"`
	// StepsByKind counts the steps of each kind.
	StepsByKind []uint64 `json:"-"`
	// Terminal counts the states without a successor.
	Terminal uint64 `json:"terminal"`
	// CollisionBound is an upper bound on the probability that two distinct states shared a
	// fingerprint, so that one was mistaken for the other.
	CollisionBound float64 `json:"collision_bound"`
	// Bytes is the peak memory used by states, with traces.
	Bytes   uint64        `json:"bytes"`
	Elapsed time.Duration `json:"-"`
	// Walks counts the walks that Walk made, Actors the PCT actors that took a step in one.
	Walks  int `json:"walks,omitempty"`
	Actors int `json:"-"`
}

// IsComplete reports whether every reachable state was explored.
func (r *Result) IsComplete() bool { return r.Bound == Unbounded }

// HasFailure reports whether a property is known not to hold.
func (r *Result) HasFailure() bool { return len(r.FailedProperties()) > 0 }

// FailedProperties names the properties that are known not to hold; it is never nil.
func (r *Result) FailedProperties() []string {
	names := []string{}
	for _, f := range r.Findings {
		if f.Verdict == verdict.Violated || f.Verdict == verdict.Unreachable {
			names = append(names, f.Property.Name)
		}
	}
	return names
}
