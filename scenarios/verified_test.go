package scenarios_test

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/protocols"
	"quorumlab/scenarios"
)

// A page has its generated part between these two lines.
const (
	figuresBegin = "<!-- The test TestVerifiedPage writes what follows. -->\n"
	figuresEnd   = "<!-- The test TestVerifiedPage has written what precedes. -->\n"
)

func TestVerifiedPage(t *testing.T) {
	summary, models := describeProtocols(t, newLab(t))
	compareFigures(t, "../checker/verified.md", summary)
	compareFigures(t, "../checker/models.md", models)
}

func compareFigures(t *testing.T, file, figures string) {
	page, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, hasBegin := strings.Cut(string(page), figuresBegin)
	_, after, hasEnd := strings.Cut(rest, figuresEnd)
	if !hasBegin || !hasEnd {
		t.Fatalf("%s lacks the lines that enclose its figures", file)
	}
	want := before + figuresBegin + figures + "\n" + figuresEnd + after
	if *update {
		if err := os.WriteFile(file, []byte(want), 0o666); err != nil {
			t.Fatal(err)
		}
	} else if string(page) != want {
		t.Errorf("%s is out of date; run this test with -update", file)
	}
}

// describeProtocols returns a table of all protocols, and the details of each.
func describeProtocols(t *testing.T, lab *scenarios.Lab) (summary, models string) {
	var table, details strings.Builder
	table.WriteString("\n| Protocol | Models | Planted bugs | Found by the default `check` | With bounds of their own | Only by sweeps |\n|---|--:|--:|--:|--:|--:|\n")
	for _, protocol := range lab.Catalog.Protocols {
		mutants := lab.MutantsOf(protocol.Name)
		rows, properties := describeModels(t, lab, protocol)
		var withOwnBounds, skipped []string
		for _, m := range mutants {
			if m.Check.SkipReason != "" {
				skipped = append(skipped, m.Name)
			} else if m.Check.DefaultModel == "" {
				withOwnBounds = append(withOwnBounds, m.Name)
			}
		}
		found := strconv.Itoa(len(mutants) - len(withOwnBounds) - len(skipped))
		if found == "0" && len(mutants) > 0 {
			found = "not tried"
		}
		fmt.Fprintf(&table, "| %s | %d | %d | %s | %d | %d |\n", protocol.Name, len(protocol.Lab.CheckModels), len(mutants), found, len(withOwnBounds), len(skipped))
		searched, swept := propertiesOf(t, lab, protocol, properties)
		fmt.Fprintf(&details, "\n## %s\n\n", protocol.Name)
		writeNames(&details, "Exercised in some model", searched)
		writeNames(&details, "Left to sweeps", swept)
		writeNames(&details, "Bugs that `check --mutant` finds within bounds chosen for them", withOwnBounds)
		writeNames(&details, "Bugs that only sweeps find", skipped)
		details.WriteString("\n| Model | Bounds |\n|---|---|\n" + rows)
	}
	var others []string
	for _, m := range lab.Catalog.Mutants() {
		if m.CheckedProtocol() == "" {
			others = append(others, m.Name)
		}
	}
	fmt.Fprintf(&table, "| applications of ZooKeeper | 0 | %d | 0 | 0 | %[1]d |\n", len(others))
	details.WriteString("\n## applications of ZooKeeper\n\n")
	writeNames(&details, "Bugs that only sweeps find", others)
	return table.String(), details.String()
}

// describeModels builds every model of a protocol, and returns the rows and the properties of those in the default check.
func describeModels(t *testing.T, lab *scenarios.Lab, protocol protocols.Protocol) (rows string, properties []explore.Property) {
	definition, err := lab.ColdModel(protocol.Name, "")
	if err != nil {
		t.Fatal(err)
	}
	for i, planned := range protocol.Lab.AllCheckModels() {
		model, settings, err := definition.Build(protocols.ParseSettings(planned.Bounds))
		if err != nil {
			t.Fatal(err)
		}
		if len(model.(*nodes.Model).Bounds()) == 0 {
			t.Errorf("%s: the model %s is not described", protocol.Name, planned.Name)
		}
		if i < len(protocol.Lab.CheckModels) {
			rows += fmt.Sprintf("| %s | %s |\n", planned.Name, describeBounds(protocol, planned, settings))
			properties = append(properties, model.Properties()...)
		}
	}
	return rows, properties
}

// propertiesOf returns the properties that some model of the default check exercises, and the others that generated runs have.
func propertiesOf(t *testing.T, lab *scenarios.Lab, protocol protocols.Protocol, properties []explore.Property) (searched, swept []string) {
	unexercised, err := os.ReadFile("testdata/unexercised.txt") // The check `check` of .ci/run verifies it.
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range properties {
		if !slices.Contains(strings.Split(string(unexercised), "\n"), protocol.Name+" "+p.Name) {
			searched = append(searched, p.Name)
		}
	}
	for _, invariant := range protocol.Lab.Invariants {
		swept = append(swept, invariant.Name)
	}
	const seeds = 256 // Few runs are calm enough for some properties.
	generator, err := lab.NewGenerator(protocol.Name, nil)
	if err != nil {
		t.Fatal(err)
	}
	for seed := range uint64(seeds) {
		drawn, err := generator.Draw(1 + seed)
		if err != nil {
			t.Fatal(err)
		}
		scenario := drawn.Scenario
		if scenario.Runs[0].Liveness > 0 {
			swept = append(swept, "liveness")
		}
		for name, expected := range scenario.Runs[0].Expect.Properties {
			if expected == "holds" && (len(scenario.Runs[0].Applications) == 0 || protocol.Lab.SweepApplications != nil) {
				swept = append(swept, name)
			}
		}
	}
	return searched, slices.DeleteFunc(swept, func(name string) bool { return slices.Contains(searched, name) })
}

// writeNames writes an item of a list, unless there are no names.
func writeNames(w *strings.Builder, title string, names []string) {
	if len(names) > 0 {
		fmt.Fprintf(w, "- %s: %s.\n", title, strings.Join(slices.Compact(slices.Sorted(slices.Values(names))), ", "))
	}
}

// describeBounds returns the size of a model, its budgets, and the settings that it or its protocol changes.
func describeBounds(protocol protocols.Protocol, model protocols.CheckModel, settings explore.Values) string {
	budgets := strings.Fields("nodes clients operations timers idle ticks crashes losses damage edits cuts breaks drops duplicates changes expirations")
	own := protocols.ParseSettings(model.Bounds)
	maps.Copy(own, protocol.Lab.CheckBounds)
	others := slices.DeleteFunc(slices.Sorted(maps.Keys(own)), func(name string) bool { return slices.Contains(budgets, name) })
	var words []string
	for _, name := range slices.Concat(budgets, others) {
		if value := settings[name]; value != "" && (value != "0" || !slices.Contains(budgets, name)) {
			words = append(words, name+"="+value)
		}
	}
	return "`" + strings.Join(words, " ") + "`"
}
