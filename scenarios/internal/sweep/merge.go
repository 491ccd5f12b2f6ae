package sweep

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"quorumlab/scenarios/spec"
)

// Merge combines the reports of machines that each ran a part (a shard) of one range of seeds. It
// returns an error if they come from different sweeps, or if a shard is duplicated, missing or
// incomplete.
func Merge(shards []*Report) (*Report, error) {
	if len(shards) == 0 {
		return nil, errors.New("no reports to merge")
	}
	first, merged := shards[0], newReport()
	merged.Schema, merged.Scenarios, merged.Range, merged.Shard = first.Schema, first.Scenarios, first.Range, Shard{Index: 1, Of: 1}
	merged.Mode, merged.Mutant, merged.Refine, merged.Complete = first.Mode, first.Mutant, first.Refine, true
	merged.Protocols, merged.BudgetSeconds = first.Protocols, first.BudgetSeconds
	merged.Invocation, merged.SafetyOnlyOverride = first.Invocation, first.SafetyOnlyOverride
	merged.KeepGoing, merged.Checksums = first.KeepGoing, first.Checksums
	present := make([]bool, first.Shard.Of)
	seconds := 0.0
	for _, shard := range shards {
		if err := first.checkSameSweep(shard); err != nil {
			return nil, fmt.Errorf("shard %d/%d: %w", shard.Shard.Index, shard.Shard.Of, err)
		}
		if present[shard.Shard.Index-1] {
			return nil, fmt.Errorf("shard %d/%d is there twice", shard.Shard.Index, shard.Shard.Of)
		}
		present[shard.Shard.Index-1] = true
		merged.merge(shard)
		seconds = max(seconds, shard.Seconds)
	}
	if err := checkAllPresent(present); err != nil {
		return nil, err
	}
	merged.finish(time.Duration(seconds * float64(time.Second)))
	return merged, nil
}

// checkSameSweep returns an error unless other can be merged with r. For that, other must be
// complete, and have the same scenarios, range of seeds, options and build.
func (r *Report) checkSameSweep(other *Report) error {
	switch {
	case other.Schema != r.Schema:
		return fmt.Errorf("schema %d, expected %d", other.Schema, r.Schema)
	case !slices.Equal(other.Protocols, r.Protocols), other.BudgetSeconds != r.BudgetSeconds, other.KeepGoing != r.KeepGoing:
		return errors.New("it belongs to another sweep: the protocols, --for or --keep-going differ")
	case !slices.Equal(other.Scenarios, r.Scenarios), other.Range != r.Range, other.Mode != r.Mode, other.Mutant != r.Mutant, other.Refine != r.Refine:
		return errors.New("it belongs to another sweep: scenarios, seeds, mode, mutant or --refine differ")
	case !slices.Equal(other.Flags, r.Flags):
		return fmt.Errorf("it belongs to another sweep: its flags are %q, expected %q", strings.Join(other.Flags, " "), strings.Join(r.Flags, " "))
	case other.Build != r.Build:
		return fmt.Errorf("it comes from another build of the program: %q, expected %q", other.Build, r.Build)
	case !maps.Equal(other.Checksums, r.Checksums):
		return errors.New("it belongs to another sweep: the contents of a scenario or of the nodes' program differ")
	case other.Shard.Of != r.Shard.Of || other.Shard.Index < 1 || other.Shard.Index > other.Shard.Of:
		return fmt.Errorf("expected one of %d shards", r.Shard.Of)
	case !other.Complete:
		return fmt.Errorf("it is not complete: %d seeds done", other.Done)
	}
	return nil
}

// checkAllPresent returns an error that names every shard i for which present[i-1] is false. It
// lists them as Slurm's --array does, as in "2,5-7".
func checkAllPresent(present []bool) error {
	var ranges []string
	missing := 0
	for i := 0; i < len(present); i++ {
		start := i
		for i < len(present) && !present[i] {
			i++
		}
		if missing += i - start; i-start == 1 {
			ranges = append(ranges, fmt.Sprint(i))
		} else if i > start {
			ranges = append(ranges, fmt.Sprintf("%d-%d", start+1, i))
		}
	}
	switch missing {
	case 0:
		return nil
	case 1:
		return fmt.Errorf("shard %s/%d is missing", ranges[0], len(present))
	}
	return fmt.Errorf("%d of %d shards are missing: %s", missing, len(present), strings.Join(ranges, ","))
}

// checksums returns Report.Checksums for the given scenarios.
func checksums(scenarios []*spec.Scenario) map[string]string {
	sums := map[string]string{}
	for _, scenario := range scenarios {
		sum := sha256.New()
		sum.Write([]byte(scenario.Canonical))
		for _, run := range scenario.Runs {
			if run.Program != nil {
				// The real server has no file. Any other program that cannot be read fails when it is run.
				code, _ := os.ReadFile(run.Program.Path)
				sum.Write(code)
			}
		}
		sums[scenario.Name] = fmt.Sprintf("%.8x", sum.Sum(nil))
	}
	return sums
}
