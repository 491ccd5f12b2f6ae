package stepper_test

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"

	"pgregory.net/rapid"

	"quorumlab/checker/property"
	"quorumlab/network"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// lab is made once: it takes a while, and nothing changes it.
var lab = sync.OnceValues(func() (*scenarios.Lab, error) { return scenarios.NewLab() })

// began returns a timeline at the start of a run of a shipped scenario.
func began(t rapid.TB, scenario string, run int, sets ...string) *stepper.Tree {
	t.Helper()
	lab, err := lab()
	if err != nil {
		t.Fatal(err)
	}
	shipped, err := lab.LoadBuiltin(scenario, sets...)
	if err != nil {
		t.Fatal(err)
	}
	result, err := stepper.NewTree(context.Background(), &stepper.Source{Lab: lab, Scenario: shipped, Seed: 1}, run)
	if err != nil {
		t.Fatal(err)
	}
	return result
}

// open is began, and judged.
func open(t testing.TB, scenario string, run int, sets ...string) *stepper.Tree {
	t.Helper()
	result := began(t, scenario, run, sets...)
	judge(t, result.Branch())
	return result
}

func judge(t testing.TB, l *stepper.Branch) {
	t.Helper()
	if err := l.Check(context.Background()); err != nil {
		t.Fatal(err)
	}
}

// try does something where one stands.
func try(result *stepper.Tree, intervention trace.Intervention) error {
	l, err := result.NewBranch(result.Position(), intervention).Execute(context.Background())
	if err == nil {
		result.Enter(l)
	}
	return err
}

func act(t testing.TB, result *stepper.Tree, intervention trace.Intervention) {
	t.Helper()
	if err := try(result, intervention); err != nil {
		t.Fatal(err)
	}
	judge(t, result.Branch())
}

func state(t testing.TB, result *stepper.Tree, property string) stepper.PropertyProgress {
	t.Helper()
	for _, p := range result.Branch().Properties(result.Step()) {
		if p.Property == property {
			return p
		}
	}
	t.Fatalf("there is no property %s", property)
	return stepper.PropertyProgress{}
}

// TestLesson is the way of a newcomer: to the violation, back before the cut,
// which is kept from happening, and to the end, where all is well.
func TestLesson(t *testing.T) {
	result := open(t, "cap-partition", 1)
	v := result.Violations()[0]
	if v.Property != property.Linearizable {
		t.Fatalf("found %+v", v)
	}
	result.GoToStep(v.ViolatedAt - 1)
	if p := state(t, result, property.Linearizable); p.State != stepper.Holds {
		t.Errorf("a step before it is %s", p.State)
	}
	result.GoToStep(result.Step() + 1)
	if p := state(t, result, property.Linearizable); p.State != stepper.Violated || p.Detail.IsZero() {
		t.Errorf("then it is %+v", p)
	}
	ops := result.Branch().Operations(result.Step(), 9)
	if last := ops[len(ops)-1]; last.Violates == "" && ops[len(ops)-2].Violates == "" {
		t.Errorf("no operation offends: %+v", ops)
	}
	cut := slices.IndexFunc(result.Rows(1, result.Branch().Len()), func(r stepper.Row) bool { return strings.HasPrefix(r.Label, "cut") }) + 1
	p, intervention, fault := result.Branch().PreventLastFault(cut)
	if fault != cut || p.Step != cut-1 {
		t.Fatalf("the cut of step %d cannot be prevented: %+v", cut, p)
	}
	result.GoTo(p)
	planned := slices.IndexFunc(result.Inbox(), func(i stepper.InboxItem) bool { return i.Kind == stepper.ItemPlanned })
	if item := result.Inbox()[planned]; item.Label != "partition: N1 | N2" || item.NextStep != cut {
		t.Errorf("planned is %+v", item)
	}
	act(t, result, intervention)
	result.GoToStep(result.Branch().Len())
	if p := state(t, result, property.Linearizable); p.State != stepper.Holds || result.Branch().Name != "branch 1" {
		t.Errorf("without the cut it is %+v, on %s", p, result.Branch().Name)
	}
	if result.Undo(); result.Branch().Parent != nil || result.Step() != cut-1 {
		t.Errorf("undone, one stands at %+v", result.Position())
	}
	if result.Redo(); result.Branch().Name != "branch 1" {
		t.Errorf("redone, one stands on %s", result.Branch().Name)
	}
}

// TestFewStepsPerOperation goes on and back, and compares worlds with those that were recorded.
func TestSteps(t *testing.T) {
	result := open(t, "zab-partition", 0)
	line := result.Branch()
	var hashes []uint64
	for step := range 300 {
		result.GoToStep(step)
		hashes = append(hashes, result.Hash())
		if step > 0 && (result.LastStep() == nil || result.LastStep().Number != uint64(step)) {
			t.Fatalf("step %d was made by %+v", step, result.LastStep())
		}
	}
	for _, step := range []int{299, 120, 121, 0, 64, 63, 65, 298} {
		if result.GoToStep(step); result.Hash() != hashes[step] {
			t.Errorf("step %d has another hash", step)
		}
	}
	result.GoToStep(-5)
	if result.Step() != 0 {
		t.Errorf("before the start is %d", result.Step())
	}
	result.GoToStep(line.Len() + 7)
	if result.Step() != line.Len() || line.Time(result.Step()) > line.EndTime() {
		t.Errorf("behind the end is %d", result.Step())
	}
	rows := result.Rows(5, 9)
	if len(rows) != 5 || rows[0].Step != 5 || rows[0].Text == "" {
		t.Errorf("found rows %+v", rows)
	}
}

// TestBranches: who goes on acting stays on a branch, who looked at what comes of
// it and acts before that begins a new one.
func TestBranches(t *testing.T) {
	result := open(t, "quorum-rw", 0)
	result.GoToStep(result.Branch().Len() / 2)
	crash, _ := result.Crash(1)
	act(t, result, crash)
	first := result.Branch()
	if _, why := result.Crash(1); why == "" || first.Name != "branch 1" {
		t.Errorf("on %s a node that is down can be crashed", first.Name)
	}
	crash, _ = result.Crash(2)
	act(t, result, crash)
	if result.Branch().Name != "branch 1" || len(result.Branches()) != 2 {
		t.Errorf("it goes on as %s, of %d", result.Branch().Name, len(result.Branches()))
	}
	at := result.Position()
	result.GoToStep(result.Branch().Len())
	result.GoTo(at)
	restart, _ := result.Restart(1)
	act(t, result, restart)
	if result.Branch().Name != "branch 2" || len(result.Branches()) != 3 || result.Branch().Parent != at.Branch {
		t.Errorf("a new one is %s, of %d", result.Branch().Name, len(result.Branches()))
	}
	if result.Rename("branch 1") {
		t.Error("two branches have one name")
	}
	if !result.Rename("all up") || result.BranchByName("all up") != result.Branch() {
		t.Error("the branch was not renamed")
	}
	if err := try(result, restart); !errors.Is(err, stepper.ErrImpossible) {
		t.Errorf("a node that runs is restarted: %v", err)
	}
	result.Undo()
	result.Undo()
	if result.Branch() != first || !slices.Contains(result.Branches(), first) {
		t.Errorf("undone twice, one stands on %+v", result.Branch())
	}
}

// TestSaveReplays: what was done by hand stands in the trace, and is read back.
func TestSaveReplays(t *testing.T) {
	result := open(t, "cap-partition", 2)
	result.GoToStep(40)
	cut, why := result.Split([]int{0, 1})
	if why != "" {
		t.Fatal(why)
	}
	act(t, result, cut)
	result.GoToStep(result.Step() + 1)
	heal, why := result.Heal()
	if why != "" {
		t.Fatal(why)
	}
	act(t, result, heal)
	result.GoToStep(result.Branch().Len())
	var file bytes.Buffer
	if err := result.Save(context.Background(), result.Branch(), &file); err != nil {
		t.Fatal(err)
	}
	if _, err := result.Lab.Replay(context.Background(), bytes.NewReader(file.Bytes())); err != nil {
		t.Fatal(err)
	}
	source, runs, err := stepper.NewTraceSource(result.Lab, bytes.NewReader(file.Bytes()))
	if err != nil || !slices.Equal(runs, []string{"figure-3-block"}) {
		t.Fatalf("found %v, %v", runs, err)
	}
	again, err := stepper.NewTree(context.Background(), source, 2)
	if err != nil {
		t.Fatal(err)
	}
	again.GoToStep(result.Step())
	if again.Hash() != result.Hash() {
		t.Error("opened again it is another run")
	}
}

// TestRefinedTrace: a trace that is held against the specification is so here, and
// the step that parts from it is found.
func TestRefinedTrace(t *testing.T) {
	lab := open(t, "zab-leader-crash", 0).Lab
	scenario, err := lab.LoadBuiltin("zab-leader-crash")
	if err != nil {
		t.Fatal(err)
	}
	var file bytes.Buffer
	options := runner.Options{Seed: 1, Mutant: "zab-commit-too-far", Refine: true, Trace: &file}
	if _, err := lab.Run(context.Background(), scenario, options); err != nil {
		t.Fatal(err)
	}
	source, _, err := stepper.NewTraceSource(lab, bytes.NewReader(file.Bytes()))
	if err != nil {
		t.Fatal(err)
	}
	result, err := stepper.NewTree(context.Background(), source, 0)
	if err != nil {
		t.Fatal(err)
	}
	if err := result.Branch().Check(context.Background()); err != nil {
		t.Fatal(err)
	}
	at := slices.IndexFunc(result.Branch().Properties(400), func(p stepper.PropertyProgress) bool { return p.Property == "refines-zab-spec" })
	if at < 0 {
		t.Fatal("it is not held against the specification")
	}
	if p := result.Branch().Properties(400)[at]; p.State != stepper.Violated || p.ViolatedAt == 0 || p.ViolatedAt > 400 {
		t.Errorf("%+v", p)
	}
}

// TestInboxTellsWhyNot: on a stream nothing is lost, doubled or overtaken.
func TestInboxTellsWhyNot(t *testing.T) {
	result := open(t, "zab-partition", 0)
	reasons := map[string]bool{}
	for result.Step() < 400 {
		result.GoToStep(result.Step() + 1)
		for _, item := range result.Inbox() {
			for _, verb := range stepper.Actions() {
				intervention, why := item.Intervention(verb)
				if why != "" {
					reasons[why] = true
				} else if err := intervention.Check(5, 9, 99); err != nil {
					t.Fatalf("%s %s: %v", verb, item.Label, err)
				}
			}
		}
	}
	for _, want := range []string{"a stream loses nothing: cut the link (P)", "a stream keeps its order: other messages come first", "it happens once"} {
		if !reasons[want] {
			t.Errorf("nobody says %q", want)
		}
	}
}

// TestPast: what a node did before is in the causal past of what it does, and so
// is what was sent to it.
func TestPast(t *testing.T) {
	result := open(t, "zab-partition", 0)
	rows := result.Rows(1, 200)
	for _, r := range rows[150:] {
		past := result.Branch().CausalPast(r.Step, 1, 200)
		if !past[r.Step] {
			t.Fatalf("step %d is not in its own past", r.Step)
		}
		for _, before := range rows[:r.Step-1] {
			if before.Node == r.Node && before.Node != 0 && before.Kind == stepper.StepTimer && !past[before.Step] {
				t.Fatalf("step %d of the same node is not in the past of %d", before.Step, r.Step)
			}
		}
		if r.Kind == stepper.StepReceive && !past[r.Cause] {
			t.Fatalf("the sending %d is not in the past of %d", r.Cause, r.Step)
		}
	}
}

func TestSearch(t *testing.T) {
	result := open(t, "cap-partition", 1)
	find := func(text string) []int {
		found, err := result.Search(context.Background(), text)
		if err != nil {
			t.Fatal(err)
		}
		return found
	}
	cuts := find("type:fault cut")
	if len(cuts) != 1 || !strings.HasPrefix(result.Rows(cuts[0], cuts[0])[0].Text, "cut: ") {
		t.Errorf("cuts are steps %v", cuts)
	}
	if all, n1, keyed := find(""), find("node:n1"), find("node:N1 key:v"); len(all) != result.Branch().Len() || len(n1) == 0 || len(n1) >= len(all) || len(keyed) == 0 {
		t.Errorf("found %d, %d, %d", len(all), len(n1), len(keyed))
	}
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err := result.Search(ctx, ""); err == nil {
		t.Error("who searches is not stopped")
	}
}

func TestDifference(t *testing.T) {
	result := open(t, "cap-partition", 1)
	result.GoToStep(30)
	if same := result.Difference(result.Position()); len(same) != 0 {
		t.Errorf("equal worlds differ: %v", same)
	}
	here := result.Position()
	crash, _ := result.Crash(2)
	act(t, result, crash)
	changes := result.Difference(here)
	if len(changes) == 0 || changes[0].Path != "N2.Up" {
		t.Errorf("found %v", changes)
	}
}

func TestPresets(t *testing.T) {
	result := open(t, "zab-partition", 0)
	result.GoToStep(result.Branch().Len())
	if result.Leader() == 0 {
		t.Error("nobody leads at the end")
	}
	possible := 0
	for _, p := range result.PartitionPresets(1) {
		if p.Refusal != "" {
			continue
		}
		possible++
		intervention, why := result.Cut(p.Pairs)
		if why != "" || len(intervention.InjectFault.Pairs) == 0 {
			t.Errorf("%s: %s", p.Name, why)
		}
	}
	if possible < 5 {
		t.Errorf("only %d are possible", possible)
	}
	for _, p := range open(t, "cap-partition", 0).PartitionPresets(1) {
		if none := p.Name == "ring" || strings.HasPrefix(p.Name, "bridge") || strings.HasPrefix(p.Name, "isolate the"); none && p.Refusal == "" {
			t.Errorf("of two nodes %s is possible", p.Name)
		}
	}
	if intervention, _ := result.Cut(network.Isolate(3, 1)); intervention.InjectFault.Kind != sim.CutLinks {
		t.Errorf("found %+v", intervention)
	}
}

// TestAnswersDoNotLinger: a question is on display until the next moment that matters, and no longer.
func TestAnswersDoNotLinger(t *testing.T) {
	line := open(t, "one-application", 0).Branch()
	question := line.Cues()[1]
	crash := line.KeySteps()[slices.Index(line.KeySteps(), question.Step)+1]
	if cue, _ := line.CueAt(crash - 1); cue != question || cue.Answer == "" {
		t.Errorf("before the crash the cue is %+v", cue)
	}
	if cue, ok := line.CueAt(crash); ok {
		t.Errorf("at the crash the cue is %+v", cue)
	}
}

// TestHealsNameTheirCut, since cuts may overlap.
func TestHealsNameTheirCut(t *testing.T) {
	const text = `{name: two, protocol: zab, until: 5s, timeline: [
		{at: 1s, partition: {isolate: n1}, for: 2s}, {at: 2s, partition: {isolate: n2}, for: 2s}]}`
	result := open(t, "cap-partition", 0)
	scenario, err := result.Lab.Parse("two.yaml", strings.NewReader(strings.ReplaceAll(text, "\t", " ")))
	if err != nil {
		t.Fatal(err)
	}
	if result, err = stepper.NewTree(t.Context(), &stepper.Source{Lab: result.Lab, Scenario: scenario, Seed: 1}, 0); err != nil {
		t.Fatal(err)
	}
	var heals []string
	for row := range result.Branch().AllRows() {
		if strings.HasPrefix(row.Text, "healed") {
			heals = append(heals, row.Text)
		}
	}
	if !slices.Equal(heals, []string{"healed: n1↔n2 n1↔n3", "healed: n1↔n2 n2↔n3"}) {
		t.Errorf("found %q", heals)
	}
}
