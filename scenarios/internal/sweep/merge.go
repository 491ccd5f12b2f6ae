package sweep

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"quorumlab/scenarios/spec"
)

// maxListedShards is the number of unusable shards that the error of Merge lists one by one.
const maxListedShards = 10

// Merge combines the reports of machines that each ran a part (a shard) of one range of seeds. It
// returns an error if they come from different sweeps, or if a shard is duplicated, missing or
// incomplete. The error has a line for each such problem.
func Merge(shards []*Report) (*Report, error) {
	if len(shards) == 0 {
		return nil, errors.New("no reports to merge")
	}
	if err := checkShards(shards); err != nil {
		return nil, err
	}
	first, merged := shards[0], newReport()
	merged.Schema, merged.Scenarios, merged.Range, merged.Shard = first.Schema, first.Scenarios, first.Range, Shard{Index: 1, Of: 1}
	merged.Mode, merged.Mutant, merged.Refine, merged.Complete = first.Mode, first.Mutant, first.Refine, true
	merged.Protocols, merged.BudgetSeconds = first.Protocols, first.BudgetSeconds
	merged.Invocation, merged.SafetyOnlyOverride = first.Invocation, first.SafetyOnlyOverride
	merged.KeepGoing, merged.Checksums = first.KeepGoing, first.Checksums
	seconds := 0.0
	for _, shard := range shards {
		merged.merge(shard)
		seconds = max(seconds, shard.Seconds)
	}
	merged.finish(time.Duration(seconds * float64(time.Second)))
	return merged, nil
}

// checkShards returns an error unless shards holds each shard of one sweep once, and all are complete.
// It reports all problems together, so that the user needs to run shards again only once.
func checkShards(shards []*Report) error {
	majority := largestSweep(shards)
	present := make([]bool, max(0, majority[0].Shard.Of))
	seen := map[Shard]*Report{}
	var problems []error
	for _, shard := range shards {
		index, earlier := shard.Shard.Index, seen[shard.Shard]
		if index < 1 || index > shard.Shard.Of {
			problems = append(problems, fmt.Errorf("%s: expected i/n with 1 ≤ i ≤ n", shard.describeShard()))
			continue
		}
		if seen[shard.Shard] = shard; shard.Shard.Of == len(present) {
			present[index-1] = true
		}
		if earlier != nil {
			problems = append(problems, fmt.Errorf("%s is there twice%s", shard.Shard.describe(), describeFiles(earlier, shard)))
		}
		if err := cmp.Or(shard.checkSameSweep(majority), shard.checkComplete()); err != nil {
			problems = append(problems, err)
		}
	}
	if unlisted := len(problems) - maxListedShards; unlisted > 0 {
		problems = append(problems[:maxListedShards], fmt.Errorf("and %d more", unlisted))
	}
	return errors.Join(append(problems, checkAllPresent(present))...)
}

// setting is a value on which all shards of a sweep must agree.
type setting struct {
	// name describes the setting in an error.
	name  string
	value string
}

// settings returns all that identifies the sweep to which r belongs. The list of scenarios precedes
// their checksums, so two results of different lengths differ before the shorter one ends.
func (r *Report) settings() []setting {
	settings := []setting{
		{"its schema", fmt.Sprint(r.Schema)},
		{"its number of shards", fmt.Sprint(r.Shard.Of)},
		{"its protocols", fmt.Sprintf("%q", r.Protocols)},
		{"its scenarios", fmt.Sprintf("%q", r.Scenarios)},
		{"--for", time.Duration(r.BudgetSeconds * float64(time.Second)).String()},
		{"--keep-going", fmt.Sprint(r.KeepGoing)},
		{"its seeds", fmt.Sprintf("%d..%d", r.Range.From, r.Range.To)},
		{"its mode", string(r.Mode)},
		{"its mutant", strconv.Quote(r.Mutant)},
		{"--refine", fmt.Sprint(r.Refine)},
		{"its flags", fmt.Sprintf("%q", r.Flags)},
		{"the build of the program", strconv.Quote(r.Build)},
	}
	for _, name := range r.Scenarios {
		settings = append(settings, setting{"the contents of the scenario " + name + " or of its nodes' program", "checksum " + r.Checksums[name]})
	}
	return settings
}

// largestSweep returns the largest group of shards that have equal settings. The others are more
// likely to be the mistake.
func largestSweep(shards []*Report) (largest []*Report) {
	groups := map[string][]*Report{}
	for _, shard := range shards {
		key := fmt.Sprint(shard.settings())
		if groups[key] = append(groups[key], shard); len(groups[key]) > len(largest) {
			largest = groups[key]
		}
	}
	return largest
}

// checkSameSweep returns an error that names both sides, unless r has the same settings as others,
// which agree with each other.
func (r *Report) checkSameSweep(others []*Report) error {
	expected := others[0].settings()
	for i, found := range r.settings() {
		if found == expected[i] {
			continue
		}
		otherSide := others[0].describeShard()
		if len(others) > 1 {
			otherSide = fmt.Sprintf("%d shards, such as %s,", len(others), otherSide)
		}
		return fmt.Errorf("%s differs from %s in %s: %s instead of %s", r.describeShard(), otherSide, found.name, found.value, expected[i].value)
	}
	return nil
}

// checkComplete returns an error unless r has all the seeds of its shard, which must be valid. It does
// not rely on r.Complete alone, because the report comes from a file.
func (r *Report) checkComplete() error {
	err := r.checkAllSeedsDone()
	if err == nil && !r.Complete {
		err = fmt.Errorf("it stopped after %d seeds", r.Done)
	}
	if err != nil {
		return fmt.Errorf("%s is not complete: %w", r.describeShard(), err)
	}
	return nil
}

// describe returns a text such as "shard 1/2".
func (s Shard) describe() string { return fmt.Sprintf("shard %d/%d", s.Index, s.Of) }

// describeShard returns a text such as "shard 1/2 (results/shard-1.json)".
func (r *Report) describeShard() string { return r.Shard.describe() + describeFiles(r) }

// describeFiles returns a text such as " (1.json and 2.json)", or "" if the reports have no files.
func describeFiles(reports ...*Report) string {
	var files []string
	for _, r := range reports {
		if r.File != "" {
			files = append(files, r.File)
		}
	}
	if len(files) == 0 {
		return ""
	}
	return " (" + strings.Join(files, " and ") + ")"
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
			if file := run.Capabilities().File; file != "" {
				code, _ := os.ReadFile(file) // If it cannot be read, the run fails.
				sum.Write(code)
			}
		}
		sums[scenario.Name] = fmt.Sprintf("%.8x", sum.Sum(nil))
	}
	return sums
}
