package scenarios_test

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"quorumlab/checker/verdict"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
)

// parseHeader returns the `# key: value` lines at the top of a file as a map.
func parseHeader(text []byte) map[string]string {
	head := map[string]string{}
	for line := range strings.Lines(string(text)) {
		key, value, found := strings.Cut(strings.TrimPrefix(strings.TrimSpace(line), "# "), ": ")
		if !found {
			break
		}
		head[key] = value
	}
	return head
}

// Every scenario in the folder regressions must now pass. If it names a mutant, it must still fail
// with that mutant.
func TestRegressions(t *testing.T) {
	lab := newLab(t)
	files, _ := filepath.Glob("regressions/*.yaml") // The patterns are valid.
	ofMutants, _ := filepath.Glob("regressions/mutants/*.yaml")
	for _, m := range lab.Catalog.Mutants() {
		if !slices.Contains(ofMutants, "regressions/mutants/"+m.Name+".yaml") {
			t.Errorf("no failure of %s is kept; run quorumlab sweep --mutants %[1]s --keep scenarios/regressions/mutants", m.Name)
		}
	}
	for _, file := range slices.Concat(files, ofMutants) {
		name := strings.TrimSuffix(filepath.Base(file), ".yaml")
		t.Run(name, func(t *testing.T) {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			scenario, err := lab.Parse(file, bytes.NewReader(text))
			if err != nil {
				t.Fatal(err)
			}
			if scenario.Name != name {
				t.Errorf("its name is %s", scenario.Name)
			}
			head := parseHeader(text)
			seed, err := strconv.ParseUint(head["seed"], 10, 64)
			if err != nil {
				t.Fatal(err)
			}
			if head["mutant"] != "" {
				seed = findFailingSeed(t, lab, scenario, runner.Options{Seed: seed, Mutant: head["mutant"]}, head["failed"])
			}
			for _, v := range verdictsOf(t, lab, scenario, runner.Options{Seed: seed}) {
				// Where the mutant errs, a correct node may rightly do nothing.
				if v.Fails() || !v.AsExpected && head["mutant"] == "" {
					t.Errorf("seed %d: %+v", seed, v)
				}
			}
		})
	}
}

// otherSeeds is the number of seeds that findFailingSeed tries. A kept failure fixes the faults and the
// operations, but any new message shifts the random delays of all later ones.
const otherSeeds = 2000

// findFailingSeed returns the first seed, from options.Seed on, with which options.Mutant violates a property.
func findFailingSeed(t *testing.T, lab *scenarios.Lab, scenario *scenarios.Scenario, options runner.Options, property string) uint64 {
	t.Helper()
	first := options.Seed
	for ; options.Seed <= first+otherSeeds; options.Seed++ {
		verdicts := verdictsOf(t, lab, scenario, options)
		if slices.ContainsFunc(verdicts, func(v verdict.Verdict) bool { return v.Property == property && v.Fails() }) {
			return options.Seed
		}
	}
	t.Fatalf("%s no longer violates %s, with seed %d or the next %d", options.Mutant, property, first, otherSeeds)
	return 0
}

func verdictsOf(t *testing.T, lab *scenarios.Lab, scenario *scenarios.Scenario, options runner.Options) []verdict.Verdict {
	t.Helper()
	options.SkipHash = true
	options.SkipEvents = true
	report, err := lab.Run(t.Context(), scenario, options)
	if err != nil {
		t.Fatal(err)
	}
	return report.Verdicts
}

// A monitor that no planted bug violates might check nothing.
func TestEveryMonitorFindsAMutant(t *testing.T) {
	lab := newLab(t)
	for _, monitor := range lab.Monitors {
		mutant := "zab-ack-before-durable" // Mutants name the harm that they do, and not the specification.
		for _, m := range lab.Catalog.Mutants() {
			if m.Property == monitor.Property {
				mutant = m.Name
			}
		}
		scenario, err := lab.Load("regressions/mutants/" + mutant + ".yaml")
		if err != nil {
			t.Fatal(err)
		}
		findFailingSeed(t, lab, scenario, runner.Options{Seed: 1, Mutant: mutant, Refine: true}, monitor.Property)
	}
}

// A failure can be kept only if the file that is written for it can be read again.
func TestGeneratedRunsCanBeKept(t *testing.T) {
	lab := newLab(t)
	for protocol, seeds := range map[string]uint64{"raft": 30, "twopc": 30, "zookeeper": 200} { // The last has applications.
		for seed := range seeds {
			scenario, err := lab.Generate(protocol, 1+seed)
			if err != nil {
				t.Fatal(err)
			}
			scenario.Runs[0].Script = nil // Thousands of operations would take most of the time.
			if _, err := lab.Parse("kept.yaml", strings.NewReader(scenario.YAML())); err != nil {
				t.Errorf("%s, seed %d: %v", protocol, 1+seed, err)
			}
		}
	}
}
