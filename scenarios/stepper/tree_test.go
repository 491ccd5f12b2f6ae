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
	made, err := stepper.NewTree(context.Background(), &stepper.Source{Lab: lab, Scenario: shipped, Seed: 1}, run)
	if err != nil {
		t.Fatal(err)
	}
	return made
}

// open is began, and judged.
func open(t testing.TB, scenario string, run int, sets ...string) *stepper.Tree {
	t.Helper()
	made := began(t, scenario, run, sets...)
	judge(t, made.Branch())
	return made
}

func judge(t testing.TB, l *stepper.Branch) {
	t.Helper()
	if err := l.Check(context.Background()); err != nil {
		t.Fatal(err)
	}
}

// try does something where one stands.
func try(made *stepper.Tree, intervention trace.Intervention) error {
	l, err := made.NewBranch(made.Position(), intervention).Execute(context.Background())
	if err == nil {
		made.Enter(l)
	}
	return err
}

func act(t testing.TB, made *stepper.Tree, intervention trace.Intervention) {
	t.Helper()
	if err := try(made, intervention); err != nil {
		t.Fatal(err)
	}
	judge(t, made.Branch())
}

func state(t testing.TB, made *stepper.Tree, property string) stepper.PropertyProgress {
	t.Helper()
	for _, p := range made.Branch().Properties(made.Step()) {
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
	made := open(t, "cap-partition", 1)
	v := made.Violations()[0]
	if v.Property != runner.Linearizable {
		t.Fatalf("found %+v", v)
	}
	made.GoToStep(v.ViolatedAt - 1)
	if p := state(t, made, runner.Linearizable); p.State != stepper.Holds {
		t.Errorf("a step before it is %s", p.State)
	}
	made.GoToStep(made.Step() + 1)
	if p := state(t, made, runner.Linearizable); p.State != stepper.Violated || p.Detail.IsZero() {
		t.Errorf("then it is %+v", p)
	}
	ops := made.Branch().Operations(made.Step(), 9)
	if last := ops[len(ops)-1]; last.Violates == "" && ops[len(ops)-2].Violates == "" {
		t.Errorf("no operation offends: %+v", ops)
	}
	cut := slices.IndexFunc(made.Rows(1, made.Branch().Len()), func(r stepper.Row) bool { return strings.HasPrefix(r.Label, "cut") }) + 1
	p, intervention, fault := made.Branch().PreventLastFault(cut)
	if fault != cut || p.Step != cut-1 {
		t.Fatalf("the cut of step %d cannot be prevented: %+v", cut, p)
	}
	made.GoTo(p)
	planned := slices.IndexFunc(made.Inbox(), func(i stepper.InboxItem) bool { return i.Kind == stepper.ItemPlanned })
	if item := made.Inbox()[planned]; item.Label != "partition: N1 | N2" || item.NextStep != cut {
		t.Errorf("planned is %+v", item)
	}
	act(t, made, intervention)
	made.GoToStep(made.Branch().Len())
	if p := state(t, made, runner.Linearizable); p.State != stepper.Holds || made.Branch().Name != "branch 1" {
		t.Errorf("without the cut it is %+v, on %s", p, made.Branch().Name)
	}
	if made.Undo(); made.Branch().Parent != nil || made.Step() != cut-1 {
		t.Errorf("undone, one stands at %+v", made.Position())
	}
	if made.Redo(); made.Branch().Name != "branch 1" {
		t.Errorf("redone, one stands on %s", made.Branch().Name)
	}
}

// TestSteps goes on and back, and compares worlds with those that were recorded.
func TestSteps(t *testing.T) {
	made := open(t, "zab-partition", 0)
	line := made.Branch()
	var hashes []uint64
	for step := range 300 {
		made.GoToStep(step)
		hashes = append(hashes, made.Hash())
		if step > 0 && (made.LastStep() == nil || made.LastStep().Number != uint64(step)) {
			t.Fatalf("step %d was made by %+v", step, made.LastStep())
		}
	}
	for _, step := range []int{299, 120, 121, 0, 64, 63, 65, 298} {
		if made.GoToStep(step); made.Hash() != hashes[step] {
			t.Errorf("step %d has another hash", step)
		}
	}
	made.GoToStep(-5)
	if made.Step() != 0 {
		t.Errorf("before the start is %d", made.Step())
	}
	made.GoToStep(line.Len() + 7)
	if made.Step() != line.Len() || line.Time(made.Step()) > line.EndTime() {
		t.Errorf("behind the end is %d", made.Step())
	}
	rows := made.Rows(5, 9)
	if len(rows) != 5 || rows[0].Step != 5 || rows[0].Text == "" {
		t.Errorf("found rows %+v", rows)
	}
}

// TestBranches: who goes on acting stays on a branch, who looked at what comes of
// it and acts before that begins a new one.
func TestBranches(t *testing.T) {
	made := open(t, "quorum-rw", 0)
	made.GoToStep(made.Branch().Len() / 2)
	crash, _ := made.Crash(1)
	act(t, made, crash)
	first := made.Branch()
	if _, why := made.Crash(1); why == "" || first.Name != "branch 1" {
		t.Errorf("on %s a node that is down can be crashed", first.Name)
	}
	crash, _ = made.Crash(2)
	act(t, made, crash)
	if made.Branch().Name != "branch 1" || len(made.Branches()) != 2 {
		t.Errorf("it goes on as %s, of %d", made.Branch().Name, len(made.Branches()))
	}
	at := made.Position()
	made.GoToStep(made.Branch().Len())
	made.GoTo(at)
	restart, _ := made.Restart(1)
	act(t, made, restart)
	if made.Branch().Name != "branch 2" || len(made.Branches()) != 3 || made.Branch().Parent != at.Branch {
		t.Errorf("a new one is %s, of %d", made.Branch().Name, len(made.Branches()))
	}
	if err := made.Rename("branch 1"); err == nil {
		t.Error("two branches have one name")
	}
	if err := made.Rename("all up"); err != nil || made.BranchByName("all up") != made.Branch() {
		t.Errorf("renamed: %v", err)
	}
	if err := try(made, restart); !errors.Is(err, stepper.ErrImpossible) {
		t.Errorf("a node that runs is restarted: %v", err)
	}
	made.Undo()
	made.Undo()
	if made.Branch() != first || !slices.Contains(made.Branches(), first) {
		t.Errorf("undone twice, one stands on %+v", made.Branch())
	}
}

// TestSaveReplays: what was done by hand stands in the trace, and is read back.
func TestSaveReplays(t *testing.T) {
	made := open(t, "cap-partition", 2)
	made.GoToStep(40)
	cut, why := made.Split([]int{0, 1})
	if why != "" {
		t.Fatal(why)
	}
	act(t, made, cut)
	made.GoToStep(made.Step() + 1)
	heal, why := made.Heal()
	if why != "" {
		t.Fatal(why)
	}
	act(t, made, heal)
	made.GoToStep(made.Branch().Len())
	var file bytes.Buffer
	if err := made.Save(context.Background(), made.Branch(), &file); err != nil {
		t.Fatal(err)
	}
	if _, err := made.Lab.Replay(context.Background(), bytes.NewReader(file.Bytes())); err != nil {
		t.Fatal(err)
	}
	subject, runs, err := stepper.NewTraceSource(made.Lab, bytes.NewReader(file.Bytes()))
	if err != nil || !slices.Equal(runs, []string{"figure-3-block"}) {
		t.Fatalf("found %v, %v", runs, err)
	}
	again, err := stepper.NewTree(context.Background(), subject, 2)
	if err != nil {
		t.Fatal(err)
	}
	again.GoToStep(made.Step())
	if again.Hash() != made.Hash() {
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
	subject, _, err := stepper.NewTraceSource(lab, bytes.NewReader(file.Bytes()))
	if err != nil {
		t.Fatal(err)
	}
	made, err := stepper.NewTree(context.Background(), subject, 0)
	if err != nil {
		t.Fatal(err)
	}
	if err := made.Branch().Check(context.Background()); err != nil {
		t.Fatal(err)
	}
	at := slices.IndexFunc(made.Branch().Properties(400), func(p stepper.PropertyProgress) bool { return p.Property == "refines-zab-spec" })
	if at < 0 {
		t.Fatal("it is not held against the specification")
	}
	if p := made.Branch().Properties(400)[at]; p.State != stepper.Violated || p.ViolatedAt == 0 || p.ViolatedAt > 400 {
		t.Errorf("%+v", p)
	}
}

// TestInboxTellsWhyNot: on a stream nothing is lost, doubled or overtaken.
func TestInboxTellsWhyNot(t *testing.T) {
	made := open(t, "zab-partition", 0)
	reasons := map[string]bool{}
	for made.Step() < 400 {
		made.GoToStep(made.Step() + 1)
		for _, item := range made.Inbox() {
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
	made := open(t, "zab-partition", 0)
	rows := made.Rows(1, 200)
	for _, r := range rows[150:] {
		past := made.Branch().CausalPast(r.Step, 1, 200)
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
	made := open(t, "cap-partition", 1)
	find := func(text string) []int {
		found, err := made.Search(context.Background(), text)
		if err != nil {
			t.Fatal(err)
		}
		return found
	}
	cuts := find("type:fault cut")
	if len(cuts) != 1 || !strings.HasPrefix(made.Rows(cuts[0], cuts[0])[0].Text, "cut: ") {
		t.Errorf("cuts are steps %v", cuts)
	}
	if all, n1, keyed := find(""), find("node:n1"), find("node:N1 key:v"); len(all) != made.Branch().Len() || len(n1) == 0 || len(n1) >= len(all) || len(keyed) == 0 {
		t.Errorf("found %d, %d, %d", len(all), len(n1), len(keyed))
	}
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err := made.Search(ctx, ""); err == nil {
		t.Error("who searches is not stopped")
	}
}

func TestDifference(t *testing.T) {
	made := open(t, "cap-partition", 1)
	made.GoToStep(30)
	if same := made.Difference(made.Position()); len(same) != 0 {
		t.Errorf("equal worlds differ: %v", same)
	}
	here := made.Position()
	crash, _ := made.Crash(2)
	act(t, made, crash)
	changes := made.Difference(here)
	if len(changes) == 0 || changes[0].Path != "N2.Up" {
		t.Errorf("found %v", changes)
	}
}

func TestPresets(t *testing.T) {
	made := open(t, "zab-partition", 0)
	made.GoToStep(made.Branch().Len())
	if made.Leader() == 0 {
		t.Error("nobody leads at the end")
	}
	possible := 0
	for _, p := range made.PartitionPresets(1) {
		if p.Refusal != "" {
			continue
		}
		possible++
		intervention, why := made.Cut(p.Pairs)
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
	if intervention, _ := made.Cut(network.Isolate(3, 1)); intervention.InjectFault.Kind != sim.CutLinks {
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
	made := open(t, "cap-partition", 0)
	scenario, err := made.Lab.Parse("two.yaml", strings.NewReader(strings.ReplaceAll(text, "\t", " ")))
	if err != nil {
		t.Fatal(err)
	}
	if made, err = stepper.NewTree(t.Context(), &stepper.Source{Lab: made.Lab, Scenario: scenario, Seed: 1}, 0); err != nil {
		t.Fatal(err)
	}
	var heals []string
	for row := range made.Branch().AllRows() {
		if strings.HasPrefix(row.Text, "healed") {
			heals = append(heals, row.Text)
		}
	}
	if !slices.Equal(heals, []string{"healed: n1↔n2 n1↔n3", "healed: n1↔n2 n2↔n3"}) {
		t.Errorf("found %q", heals)
	}
}
