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
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim"
	"quorumlab/sim/render"
	"quorumlab/sim/render/rendertest"
	"quorumlab/sim/trace"
)

// lab is shared by all tests, because creating it takes a while and nothing changes it.
var lab = sync.OnceValue(func() *scenarios.Lab {
	lab, err := builtin.NewLab()
	if err != nil {
		panic(err)
	}
	return lab
})

// openSource returns a tree at the start of a run of source, without verdicts.
func openSource(t rapid.TB, source *stepper.Source, run int) *stepper.Tree {
	t.Helper()
	tree, err := stepper.NewTree(context.Background(), source, run)
	if err != nil {
		t.Fatal(err)
	}
	return tree
}

// openUnchecked returns a tree at the start of a run of a built-in scenario, without verdicts.
func openUnchecked(t rapid.TB, scenario string, run int, sets ...string) *stepper.Tree {
	t.Helper()
	shipped, err := lab().LoadBuiltin(scenario, sets...)
	if err != nil {
		t.Fatal(err)
	}
	return openSource(t, &stepper.Source{Lab: lab(), Scenario: shipped, Seed: 1}, run)
}

// open is like openUnchecked, but also computes the verdicts.
func open(t testing.TB, scenario string, run int, sets ...string) *stepper.Tree {
	t.Helper()
	tree := openUnchecked(t, scenario, run, sets...)
	mustCheck(t, tree.Branch())
	return tree
}

func mustCheck(t testing.TB, b *stepper.Branch) {
	t.Helper()
	if err := b.Check(context.Background()); err != nil {
		t.Fatal(err)
	}
}

// intervene makes an intervention at the current position, and enters the resulting branch.
func intervene(tree *stepper.Tree, intervention trace.Intervention) error {
	b, err := tree.NewBranch(tree.Position(), intervention).Execute(context.Background())
	if err == nil {
		tree.Enter(b)
	}
	return err
}

// interventionFor returns the intervention for a command at the current position, or why it is impossible.
func interventionFor(tree *stepper.Tree, command stepper.Command) (trace.Intervention, i18n.Message) {
	_, interventions, refusal := tree.Translate(command)
	return append(interventions, trace.Intervention{})[0], refusal
}

func mustIntervene(t testing.TB, tree *stepper.Tree, intervention trace.Intervention) {
	t.Helper()
	if err := intervene(tree, intervention); err != nil {
		t.Fatal(err)
	}
	mustCheck(t, tree.Branch())
}

func propertyAt(t testing.TB, tree *stepper.Tree, property string) stepper.PropertyProgress {
	t.Helper()
	for _, p := range tree.Branch().Properties(tree.Step()) {
		if p.Property == property {
			return p
		}
	}
	t.Fatalf("there is no property %s", property)
	return stepper.PropertyProgress{}
}

// TestLesson goes to a violation, cancels the partition that caused it, and checks that the
// resulting branch violates nothing.
func TestLesson(t *testing.T) {
	tree := open(t, "cap-partition", 1)
	v := tree.Violations()[0]
	if v.Property != property.Linearizable {
		t.Fatalf("found %+v", v)
	}
	tree.GoToStep(v.ViolatedAt - 1)
	if p := propertyAt(t, tree, property.Linearizable); p.State != stepper.Holds {
		t.Errorf("a step before it is %s", p.State)
	}
	tree.GoToStep(tree.Step() + 1)
	if p := propertyAt(t, tree, property.Linearizable); p.State != stepper.Violated || p.Detail.IsZero() {
		t.Errorf("then it is %+v", p)
	}
	ops := tree.Branch().Operations(tree.Step(), 9)
	if last := ops[len(ops)-1]; last.Violates == "" && ops[len(ops)-2].Violates == "" {
		t.Errorf("no operation offends: %+v", ops)
	}
	cut := slices.IndexFunc(tree.Rows(1, tree.Branch().Len()), func(r stepper.Row) bool { return r.Label.Has("narrate.fault.cut") }) + 1
	p, intervention, fault := tree.Branch().PreventLastFault(cut)
	if fault != cut || p.Step != cut-1 {
		t.Fatalf("the cut of step %d cannot be prevented: %+v", cut, p)
	}
	tree.GoTo(p)
	planned := slices.IndexFunc(tree.Inbox(), func(i stepper.InboxItem) bool { return i.Kind == stepper.ItemPlanned })
	if item := tree.Inbox()[planned]; !rendertest.Says(item.Label, `^<stepper.inbox.planned Target=N1 \| N2>$`) || item.NextStep != cut {
		t.Errorf("planned is %+v", item)
	}
	mustIntervene(t, tree, intervention)
	tree.GoToStep(tree.Branch().Len())
	if p := propertyAt(t, tree, property.Linearizable); p.State != stepper.Holds || tree.Branch().Name != "branch 1" {
		t.Errorf("without the cut it is %+v, on %s", p, tree.Branch().Name)
	}
	if tree.Undo(); tree.Branch().Parent != nil || tree.Step() != cut-1 {
		t.Errorf("undone, the position is %+v", tree.Position())
	}
	if tree.Redo(); tree.Branch().Name != "branch 1" {
		t.Errorf("redone, the branch is %s", tree.Branch().Name)
	}
}

// TestFewStepsPerOperation checks that a step has the same world however it is reached.
func TestSteps(t *testing.T) {
	tree := open(t, "zab-partition", 0)
	branch := tree.Branch()
	var hashes []uint64
	for step := range 300 {
		tree.GoToStep(step)
		hashes = append(hashes, tree.Hash())
		if step > 0 && (tree.LastStep() == nil || tree.LastStep().Number != uint64(step)) {
			t.Fatalf("step %d was made by %+v", step, tree.LastStep())
		}
	}
	for _, step := range []int{299, 120, 121, 0, 64, 63, 65, 298} {
		if tree.GoToStep(step); tree.Hash() != hashes[step] {
			t.Errorf("step %d has another hash", step)
		}
	}
	tree.GoToStep(-5)
	if tree.Step() != 0 {
		t.Errorf("before the start is %d", tree.Step())
	}
	tree.GoToStep(branch.Len() + 7)
	if tree.Step() != branch.Len() || branch.Time(tree.Step()) > branch.EndTime() {
		t.Errorf("behind the end is %d", tree.Step())
	}
	rows := tree.Rows(5, 9)
	if len(rows) != 5 || rows[0].Step != 5 || rows[0].Text.IsZero() {
		t.Errorf("found rows %+v", rows)
	}
}

// TestBranches checks that consecutive interventions extend one branch, and that an intervention
// after looking ahead starts a new one.
func TestBranches(t *testing.T) {
	tree := open(t, "quorum-rw", 0)
	tree.GoToStep(tree.Branch().Len() / 2)
	crash, _ := interventionFor(tree, stepper.Command{Name: stepper.Crash, Node: 1})
	mustIntervene(t, tree, crash)
	first := tree.Branch()
	if _, refusal := interventionFor(tree, stepper.Command{Name: stepper.Crash, Node: 1}); refusal.IsZero() || first.Name != "branch 1" {
		t.Errorf("on %s a node that is down can be crashed", first.Name)
	}
	crash, _ = interventionFor(tree, stepper.Command{Name: stepper.Crash, Node: 2})
	mustIntervene(t, tree, crash)
	if tree.Branch().Name != "branch 1" || len(tree.Branches()) != 2 {
		t.Errorf("it goes on as %s, of %d", tree.Branch().Name, len(tree.Branches()))
	}
	at := tree.Position()
	tree.GoToStep(tree.Branch().Len())
	tree.GoTo(at)
	restart, _ := interventionFor(tree, stepper.Command{Name: stepper.Restart, Node: 1})
	mustIntervene(t, tree, restart)
	if tree.Branch().Name != "branch 2" || len(tree.Branches()) != 3 || tree.Branch().Parent != at.Branch {
		t.Errorf("a new one is %s, of %d", tree.Branch().Name, len(tree.Branches()))
	}
	if tree.Rename("branch 1") {
		t.Error("two branches have one name")
	}
	if !tree.Rename("all up") || tree.BranchByName("all up") != tree.Branch() {
		t.Error("the branch was not renamed")
	}
	if err := intervene(tree, restart); !errors.Is(err, stepper.ErrImpossible) {
		t.Errorf("a node that runs is restarted: %v", err)
	}
	tree.Undo()
	tree.Undo()
	if tree.Branch() != first || !slices.Contains(tree.Branches(), first) {
		t.Errorf("undone twice, the branch is %+v", tree.Branch())
	}
}

// TestSaveReplays checks that a saved trace contains the interventions, and opens as the same run.
func TestSaveReplays(t *testing.T) {
	tree := open(t, "cap-partition", 2)
	tree.GoToStep(40)
	cut, refusal := interventionFor(tree, stepper.Command{Name: stepper.Isolate, Node: 1})
	if !refusal.IsZero() {
		t.Fatal(refusal)
	}
	mustIntervene(t, tree, cut)
	tree.GoToStep(tree.Step() + 1)
	heal, refusal := interventionFor(tree, stepper.Command{Name: stepper.HealLinks})
	if !refusal.IsZero() {
		t.Fatal(refusal)
	}
	mustIntervene(t, tree, heal)
	tree.GoToStep(tree.Branch().Len())
	var file bytes.Buffer
	if err := tree.Save(context.Background(), tree.Branch(), &file); err != nil {
		t.Fatal(err)
	}
	if _, err := tree.Lab.Replay(context.Background(), bytes.NewReader(file.Bytes())); err != nil {
		t.Fatal(err)
	}
	source, err := stepper.NewTraceSource(tree.Lab, file.Bytes())
	if err != nil || !slices.Equal(source.TracedRuns, []string{"no-answer"}) {
		t.Fatalf("found %+v, %v", source, err)
	}
	again := openSource(t, source, 2)
	again.GoToStep(tree.Step())
	if again.Hash() != tree.Hash() {
		t.Error("opened again it is another run")
	}
}

// TestRefinedTrace checks that a trace that was recorded with refinement checking is opened with
// it, so that the deviating step is found.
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
	source, err := stepper.NewTraceSource(lab, file.Bytes())
	if err != nil {
		t.Fatal(err)
	}
	tree := openSource(t, source, 0)
	if err := tree.Branch().Check(context.Background()); err != nil {
		t.Fatal(err)
	}
	at := slices.IndexFunc(tree.Branch().Properties(400), func(p stepper.PropertyProgress) bool { return p.Property == "refines-zab-spec" })
	if at < 0 {
		t.Fatal("it is not held against the specification")
	}
	if p := tree.Branch().Properties(400)[at]; p.State != stepper.Violated || p.ViolatedAt == 0 || p.ViolatedAt > 400 {
		t.Errorf("%+v", p)
	}
}

// TestInboxRefusals checks that messages on a stream cannot be dropped, duplicated or reordered.
func TestInboxRefusals(t *testing.T) {
	tree := open(t, "zab-partition", 0)
	reasons := map[string]bool{}
	for tree.Step() < 400 {
		tree.GoToStep(tree.Step() + 1)
		for _, item := range tree.Inbox() {
			for _, command := range stepper.ItemCommands() {
				intervention, refusal := item.Intervention(command)
				if !refusal.IsZero() {
					reasons[refusal.ID] = true
				} else if err := intervention.Check(5, 9, 99); err != nil {
					t.Fatalf("%s %s: %v", command, item.Label, err)
				}
			}
		}
	}
	for _, want := range []string{"stepper.refusal.stream-no-loss", "stepper.refusal.stream-order", "stepper.refusal.not-a-message"} {
		if !reasons[want] {
			t.Errorf("no item is refused with %s", want)
		}
	}
}

// TestCausalPast checks that the causal past of a step contains the earlier steps of its node and
// the sending of its message.
func TestCausalPast(t *testing.T) {
	tree := open(t, "zab-partition", 0)
	rows := tree.Rows(1, 200)
	for _, r := range rows[150:] {
		past := tree.Branch().CausalPast(r.Step, 1, 200)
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
	tree := open(t, "cap-partition", 1)
	find := func(text string) []int {
		found, err := tree.Search(context.Background(), text, render.English)
		if err != nil {
			t.Fatal(err)
		}
		return found
	}
	cuts := find("type:fault N1↔N2")
	if len(cuts) != 1 || !tree.Row(cuts[0]).Text.Has("narrate.fault.cut") {
		t.Errorf("cuts are steps %v", cuts)
	}
	if all, n1, keyed := find(""), find("node:n1"), find("node:N1 key:v"); len(all) != tree.Branch().Len() || len(n1) == 0 || len(n1) >= len(all) || len(keyed) == 0 {
		t.Errorf("found %d, %d, %d", len(all), len(n1), len(keyed))
	}
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err := tree.Search(ctx, "", render.English); err == nil {
		t.Error("the search ignores its context")
	}
}

func TestDifference(t *testing.T) {
	tree := open(t, "cap-partition", 1)
	tree.GoToStep(30)
	if same := tree.Difference(tree.Position()); len(same) != 0 {
		t.Errorf("equal worlds differ: %v", same)
	}
	here := tree.Position()
	crash, _ := interventionFor(tree, stepper.Command{Name: stepper.Crash, Node: 2})
	mustIntervene(t, tree, crash)
	changes := tree.Difference(here)
	if len(changes) == 0 || changes[0].Path != "N2.Up" {
		t.Errorf("found %v", changes)
	}
}

func TestPresets(t *testing.T) {
	tree := open(t, "zab-partition", 0)
	tree.GoToStep(tree.Branch().Len())
	if tree.Leader() == 0 {
		t.Error("nobody leads at the end")
	}
	possible := 0
	for _, p := range tree.PartitionPresets(1) {
		if !p.Refusal.IsZero() {
			continue
		}
		possible++
		intervention, refusal := interventionFor(tree, p.Command)
		if !refusal.IsZero() || len(intervention.InjectFault.Pairs) == 0 {
			t.Errorf("%s: %s", p.Label, refusal)
		}
	}
	if possible < 5 {
		t.Errorf("only %d are possible", possible)
	}
	for _, p := range open(t, "cap-partition", 0).PartitionPresets(1) {
		if slices.Contains([]string{"stepper.partition.ring", "stepper.partition.bridge", "stepper.partition.leader"}, p.Label.ID) && p.Refusal.IsZero() {
			t.Errorf("of two nodes %s is possible", p.Label)
		}
	}
	if intervention, _ := interventionFor(tree, stepper.Command{Name: stepper.Isolate, Node: 1}); intervention.InjectFault.Kind != sim.CutLinks {
		t.Errorf("found %+v", intervention)
	}
}

// TestQuestionEndsAtNextKeyStep checks that a question is shown until the next key step, and no
// longer.
func TestQuestionEndsAtNextKeyStep(t *testing.T) {
	const text = `{name: question, protocol: zab, until: 3s, timeline: [{at: 1s, ask: "Which?", ` +
		`choices: [{text: A, correct: true, why: a}, {text: B, why: b}]}, {at: 2s, crash: n1}]}`
	tree := openText(t, text)
	branch := tree.Branch()
	stops := branch.Stops()
	question := stops[slices.IndexFunc(stops, stepper.Stop.IsQuestion)]
	crash := branch.KeySteps()[slices.Index(branch.KeySteps(), question.Step)+1]
	c := stepper.NewController(t.Context(), stepper.Config{})
	c.OpenTree(tree)
	for step, want := range map[int]string{crash - 1: question.Text, crash: ""} {
		if tree.GoToStep(step); c.Narration().Text != want {
			t.Errorf("at step %d the narration is %q, want %q", step, c.Narration().Text, want)
		}
	}
}

// TestHealListsItsLinks checks that the row of a heal names the healed links, since partitions may
// overlap.
func TestHealListsItsLinks(t *testing.T) {
	const text = `{name: two, protocol: zab, until: 5s, timeline: [
		{at: 1s, partition: {isolate: n1}, for: 2s}, {at: 2s, partition: {isolate: n2}, for: 2s}]}`
	tree := openText(t, strings.ReplaceAll(text, "\t", " "))
	var heals []string
	for row := range tree.Branch().AllRows() {
		if row.Text.Has("narrate.fault.heal") {
			heals = append(heals, render.English(row.Text))
		}
	}
	if !rendertest.Says(strings.Join(heals, "\n"), `\A<narrate.fault.heal Links=n1↔n2 n1↔n3>\n<narrate.fault.heal Links=n1↔n2 n2↔n3>\z`) {
		t.Errorf("found %q", heals)
	}
}
