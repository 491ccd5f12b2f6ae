package sweep

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"quorumlab/scenarios/spec"
)

// merge adds the findings of a report on other seeds.
func (r *Report) merge(other *Report) {
	r.Done += other.Done
	r.Failed = append(r.Failed, other.Failed...)
	for _, f := range other.Undecided {
		at := slices.IndexFunc(r.Undecided, func(g Failure) bool {
			return f.IsVacuous() && g.IsVacuous() && f.expectation() == g.expectation()
		})
		if at < 0 {
			r.Undecided = append(r.Undecided, f)
		} else if f.Seed < r.Undecided[at].Seed {
			r.Undecided[at] = f
		}
	}
	r.addUnchecked("", other.Unchecked)
	r.Steps += other.Steps
	r.VirtualSeconds += other.VirtualSeconds
	for _, name := range slices.Sorted(maps.Keys(other.Reached)) {
		r.Reached[name] += other.Reached[name]
	}
	for _, name := range slices.Sorted(maps.Keys(other.Tested)) {
		r.Tested[name] += other.Tested[name]
	}
}

// addUnchecked adds the expectations that are not listed yet, with a prefix before the names of their runs.
func (r *Report) addUnchecked(prefix string, unchecked []spec.Unchecked) {
	for _, u := range unchecked {
		if u.Run = prefix + u.Run; !slices.Contains(r.Unchecked, u) {
			r.Unchecked = append(r.Unchecked, u)
		}
	}
}

// expectation names what a scenario expects, as "scenario/run: property".
func expectation(scenario, run, property, subject string) string {
	return scenario + "/" + run + ": " + strings.TrimSpace(property+" "+subject)
}

func (f *Failure) expectation() string { return expectation(f.Scenario, f.Run, f.Property, f.Subject) }

// never lists what was counted never.
func never(counts map[string]uint64) []string {
	names := []string{}
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		if counts[name] == 0 {
			names = append(names, name)
		}
	}
	return names
}

// Inconclusive says why a sweep without failures shows nothing, or only part of what its
// scenarios are about; "" if it is conclusive.
func (r *Report) Inconclusive() string {
	switch {
	case r.Done == 0:
		return "no seed was run"
	case r.Steps == 0:
		return "nothing ran"
	case r.Unknown == 1:
		return "1 verdict unknown"
	case r.Unknown > 0:
		return fmt.Sprintf("%d verdicts unknown", r.Unknown)
	}
	return ""
}

// finish puts the report in order.
func (r *Report) finish(took time.Duration) {
	r.Seconds = took.Seconds()
	if r.Seconds > 0 {
		r.SeedsPerHour = float64(r.Done) / r.Seconds * time.Hour.Seconds()
	}
	r.Undecided = slices.DeleteFunc(r.Undecided, func(f Failure) bool { return f.IsVacuous() && r.Tested[f.expectation()] > 0 })
	r.Unknown = len(r.Undecided)
	for _, list := range [][]Failure{r.Failed, r.Undecided} {
		slices.SortStableFunc(list, func(a, b Failure) int {
			return cmp.Or(cmp.Compare(a.Seed, b.Seed), cmp.Compare(a.Scenario, b.Scenario),
				cmp.Compare(a.Run, b.Run), cmp.Compare(a.Mode, b.Mode))
		})
	}
	r.NeverReached, r.NeverTested = never(r.Reached), never(r.Tested)
}

// Merge joins the reports of the shards of one sweep. It is an error if they come from
// different sweeps, or if one is duplicated, missing or incomplete.
func Merge(shards []*Report) (*Report, error) {
	if len(shards) == 0 {
		return nil, fmt.Errorf("no reports to merge")
	}
	first := shards[0]
	merged := &Report{
		Schema: first.Schema, Scenarios: first.Scenarios, Range: first.Range, Shard: Shard{Index: 1, Of: 1},
		Mode: first.Mode, Mutant: first.Mutant, Refine: first.Refine, Failed: []Failure{}, Undecided: []Failure{}, Reached: map[string]uint64{},
		Tested: map[string]uint64{}, Complete: true,
	}
	seen := make([]bool, first.Shard.Of)
	seconds := 0.0
	for i, shard := range shards {
		if err := first.fits(shard); err != nil {
			return nil, fmt.Errorf("report %d: %w", i+1, err)
		}
		if seen[shard.Shard.Index-1] {
			return nil, fmt.Errorf("report %d: shard %d/%d is there twice", i+1, shard.Shard.Index, shard.Shard.Of)
		}
		seen[shard.Shard.Index-1] = true
		merged.merge(shard)
		seconds = max(seconds, shard.Seconds)
	}
	if missing := slices.Index(seen, false); missing >= 0 {
		return nil, fmt.Errorf("shard %d/%d is missing", missing+1, len(seen))
	}
	merged.finish(time.Duration(seconds * float64(time.Second)))
	return merged, nil
}

// fits reports why another report is not a shard of the same sweep.
func (r *Report) fits(other *Report) error {
	switch {
	case other.Schema != r.Schema:
		return fmt.Errorf("schema %d, expected %d", other.Schema, r.Schema)
	case !slices.Equal(other.Scenarios, r.Scenarios), other.Range != r.Range, other.Mode != r.Mode, other.Mutant != r.Mutant, other.Refine != r.Refine:
		return fmt.Errorf("it belongs to another sweep: scenarios, seeds, mode, mutant or --refine differ")
	case other.Shard.Of != r.Shard.Of || other.Shard.Index < 1 || other.Shard.Index > other.Shard.Of:
		return fmt.Errorf("shard %d/%d, expected one of %d", other.Shard.Index, other.Shard.Of, r.Shard.Of)
	case !other.Complete:
		return fmt.Errorf("shard %d/%d is not complete: %d seeds done", other.Shard.Index, other.Shard.Of, other.Done)
	}
	return nil
}
