package scenarios_test

import (
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/support/registry"
	"quorumlab/scenarios"
	"quorumlab/scenarios/applications"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/internal/sweep"
	"quorumlab/scenarios/runner"
	"quorumlab/sim/render"
	"quorumlab/sim/watchdog"
)

// chordLookup asks for the node that owns a key.
type chordLookup struct{ Key int }

// chordOwners is the model of a ring with so many nodes.
type chordOwners int

func (c chordOwners) Outcomes(request protocols.Command) []protocols.Outcome {
	return []protocols.Outcome{{Result: protocols.NodeID(1 + request.(chordLookup).Key%int(c))}}
}

// chordNode answers a lookup, and logs it. With Size less than the number of nodes, its answers are wrong.
type chordNode struct {
	Size, Lookups int
	IsSyncing     bool
	First, Second []int
}

// chordHook, if not nil, is called at each request. It stands for code that looks outside the node.
var chordHook func(*chordNode)

func (n *chordNode) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Requested:
		if chordHook != nil {
			chordHook(n)
		}
		n.Lookups++
		n.IsSyncing = true
		out.Persist(uint64(n.Lookups), protocols.SetMeta{Meta: e.Command})
		out.Reply(e.Client, e.Request, protocols.NodeID(1+e.Command.(chordLookup).Key%n.Size))
	case protocols.Persisted:
		n.IsSyncing = false
	}
}

// syncing returns the predicate that exactly count nodes wait for an fsync.
func syncing(count int) protocols.Predicate {
	return func(cluster protocols.Cluster) (bool, string) {
		var names []string
		for _, state := range cluster {
			if state.Node != nil && state.Node.(*chordNode).IsSyncing {
				names = append(names, state.Name)
			}
		}
		return len(names) == count, strings.Join(names, " ")
	}
}

func not(p protocols.Predicate) protocols.Predicate {
	return func(cluster protocols.Cluster) (bool, string) {
		holds, explanation := p(cluster)
		return !holds, explanation
	}
}

// chordLab returns a lab with a ring whose nodes overlook some of their number, after change has been applied to it.
func chordLab(t *testing.T, overlooked int, change func(*protocols.Lab)) *scenarios.Lab {
	p := protocols.Protocol{
		Name: "chord", Links: protocols.Datagram,
		Types: protocols.Types{"chord.Node": (*chordNode)(nil), "chord.Lookup": chordLookup{}, "chord.Owner": protocols.NodeID(0)},
		New: func(c protocols.Config) (protocols.Node, error) {
			shared := []int{0}
			return &chordNode{Size: max(1, len(c.Nodes)-overlooked), First: shared, Second: shared}, nil
		},
	}
	p.Lab.Goals = []protocols.Goal{{Name: "two", Sometimes: syncing(2)}, {Name: "nine", Sometimes: syncing(9)}}
	p.Lab.Service = &protocols.Service{
		Requests: []protocols.Command{chordLookup{1}, chordLookup{2}},
		Draw:     func(_ int, below func(int) int) protocols.Command { return chordLookup{below(100)} },
		NewModel: func(c protocols.Config) protocols.Model { return chordOwners(len(c.Nodes)) },
	}
	if change != nil {
		change(&p.Lab)
	}
	r, err := runner.New(runner.Kit{Catalog: registry.Of(watchdog.Watched(p))}, applications.Kit())
	if err != nil {
		t.Fatal(err)
	}
	return &scenarios.Lab{Runner: r}
}

func withInvariant(p protocols.Predicate) func(*protocols.Lab) {
	return func(lab *protocols.Lab) { lab.Invariants = []protocols.Invariant{{Name: "own", Always: p}} }
}

// chordScenario returns a scenario in which two nodes wait for an fsync at 1 s.
func chordScenario(t *testing.T, lab *scenarios.Lab, overrides ...string) *scenarios.Scenario {
	const text = `{name: chord, protocol: chord, until: 2s, cluster: {disk: {latency: 50ms}}, workload: {script: [
  {at: 1s, client: c1, request: {type: chordLookup, key: 1}}, {at: 1s, client: c2, request: {type: chordLookup, key: 2}}]}}`
	return parseScenario(t, lab, text, overrides...)
}

// runChord returns the verdicts and goals of chordScenario by name.
func runChord(t *testing.T, lab *scenarios.Lab, mutant string, overrides ...string) map[string]verdict.Verdict {
	report, err := lab.Run(t.Context(), chordScenario(t, lab, overrides...), scenarios.RunOptions{Seed: 1, Mutant: mutant})
	if err != nil {
		t.Fatal(err)
	}
	verdicts := map[string]verdict.Verdict{}
	for _, v := range slices.Concat(report.Verdicts, report.Goals) {
		verdicts[v.Property] = v
	}
	return verdicts
}

// checkChord checks two clients.
func checkChord(t *testing.T, lab *scenarios.Lab, situations ...string) (*scenarios.CheckResult, error) {
	models, err := lab.ProtocolModels("")
	if err != nil {
		t.Fatal(err)
	}
	return lab.CheckModel(t.Context(), &models[0], scenarios.CheckOptions{
		Settings: map[string]string{"clients": "2"}, Situations: situations,
	})
}

func propertyOf(t *testing.T, result *scenarios.CheckResult, err error, name string) scenarios.PropertyResult {
	if err != nil {
		t.Fatal(err)
	}
	return result.Properties[slices.IndexFunc(result.Properties, func(p scenarios.PropertyResult) bool { return p.Property == name })]
}

func TestPredicatesInARun(t *testing.T) {
	lab := chordLab(t, 0, withInvariant(not(syncing(2))))
	got := runChord(t, lab, "members-from-file", "expect.all.happens=[{goal: two}]")
	if own, two := got["own"], got["goal two"]; own.Status != verdict.Violated || own.Detail.Text != "n1 n2" || two.Status != verdict.Reachable || two.Step != own.Step {
		t.Errorf("got the invariant %+v and the goal %+v", own, two)
	}
	if got["goal nine"].Status != verdict.Unreachable || !got["happens"].AsExpected || got["linearizable"].Status != verdict.Holds {
		t.Errorf("got %+v", got)
	}
	if v := runChord(t, lab, "", "expect.all.happens=[{goal: nine}]")["happens"]; !v.Fails() {
		t.Errorf("a missed goal gives %+v", v)
	}
	if why := builtin.WhyUnchecked(lab.Runner, "own"); why.RealCluster.IsZero() || !why.ModelChecker.IsZero() {
		t.Errorf("the reasons for not checking a predicate are %+v", why)
	}
}

// The reductions would hide each of these states: fsyncs complete at once, and the nodes' steps commute.
func TestCheckShowsEveryStateToPredicates(t *testing.T) {
	onlyN2 := func(c protocols.Cluster) (bool, string) { return c[0].Disk.Meta == nil && c[1].Disk.Meta != nil, "" }
	onlyN1 := func(c protocols.Cluster) (bool, string) { return c[0].Disk.Meta != nil && c[1].Disk.Meta == nil, "" }
	for i, p := range []protocols.Predicate{syncing(2), onlyN1, onlyN2} {
		result, err := checkChord(t, chordLab(t, 0, withInvariant(not(p))))
		if own := propertyOf(t, result, err, "own"); own.Status != verdict.Violated || own.Length != 2 {
			t.Errorf("predicate %d: %s in %d steps, want a violation in 2", i, own.Status, own.Length)
		}
	}
	lab := chordLab(t, 0, withInvariant(not(syncing(2))))
	result, err := lab.Check(t.Context(), chordScenario(t, lab), scenarios.CheckOptions{Settings: map[string]string{"from": "1500ms"}})
	if own := propertyOf(t, result, err, "own"); own.Status != verdict.Violated {
		t.Errorf("a violation before the search gives %+v", own)
	}
}

func TestGoalsInCheck(t *testing.T) {
	lab := chordLab(t, 0, nil)
	result, err := checkChord(t, lab, "goal two")
	two, nine := propertyOf(t, result, err, "goal two"), propertyOf(t, result, err, "goal nine")
	if two.Status != verdict.Reachable || two.Length != 2 || nine.Status != verdict.Unreachable || result.Status() != verdict.Holds {
		t.Errorf("got %s, with %+v and %+v", result.Status(), two, nine)
	}
	if result, err = checkChord(t, lab, "goal nine"); err != nil || result.Status() != verdict.Unknown {
		t.Errorf("a missed situation gives %+v, %v", result, err)
	}
	for goal, want := range map[string]verdict.Status{"two": verdict.Holds, "nine": verdict.Unknown} {
		result, err := lab.Check(t.Context(), chordScenario(t, lab, "expect.all.happens=[{goal: "+goal+"}]"), scenarios.CheckOptions{})
		if err != nil || result.Status() != want {
			t.Errorf("a scenario that expects the goal %s gives %+v, %v, want %s", goal, result, err, want)
		}
	}
}

func TestPanicOfAPredicateNamesItsLine(t *testing.T) {
	broken := func(c protocols.Cluster) (bool, string) { return c[len(c)].Node == nil, "" }
	lab := chordLab(t, 0, func(lab *protocols.Lab) {
		withInvariant(broken)(lab)
		lab.Goals[0].Sometimes = broken
	})
	run := runChord(t, lab, "")
	result, err := checkChord(t, lab)
	for i, text := range []string{
		render.English(run["own"].Detail), render.English(run["goal two"].Detail),
		render.English(propertyOf(t, result, err, "own").Detail), render.English(propertyOf(t, result, err, "no-failure").Detail),
	} {
		if !strings.Contains(text, "own_protocol_test.go:") {
			t.Errorf("explanation %d is %q", i, text)
		}
	}
}

func TestOwnRequestsInGeneratedRunsAndCheck(t *testing.T) {
	options := scenarios.SweepOptions{Protocols: []string{"chord"}, From: 1, To: 20}
	report, err := chordLab(t, 0, nil).Sweep(t.Context(), options)
	if err != nil || len(report.Failed) > 0 || !report.Inconclusive().IsZero() || report.Tested["chord: linearizable"] == 0 {
		t.Fatalf("the correct ring gives %+v, %v", report, err)
	}
	if two, nine := report.Goals["chord: goal two"], report.Goals["chord: goal nine"]; two.Reached == 0 || two.First.Seed == 0 || nine != (sweep.GoalCount{Runs: 20}) {
		t.Errorf("got the goals %+v", report.Goals)
	}
	lab := chordLab(t, 1, nil)
	if report, err = lab.Sweep(t.Context(), options); err != nil || len(report.Failed) == 0 || report.Failed[0].Property != "linearizable" {
		t.Fatalf("the wrong ring gives %+v, %v", report, err)
	}
	saved := parseScenario(t, lab, report.Failed[0].Document.YAML())
	if again, err := lab.Run(t.Context(), saved, scenarios.RunOptions{Seed: report.Failed[0].Seed}); err != nil || again.Passed() {
		t.Errorf("the saved scenario does not fail: %v", err)
	}
	result, err := checkChord(t, lab)
	if got := propertyOf(t, result, err, "linearizable"); got.Status != verdict.Violated {
		t.Errorf("check gives %+v", got)
	}
}

func TestScenarioThatDoesNotFitTheProtocolIsRefused(t *testing.T) {
	lab := chordLab(t, 0, nil)
	for _, section := range []string{
		"workload: {script: [{at: 1s, client: c1, read: x}]}",
		"workload: {script: [{at: 1s, client: c1, request: {type: Lookup}}]}",
		"workload: {script: [{at: 1s, client: c1, request: {type: chordLookup, kye: 1}}]}",
		"workload: {random: {rate: 1/s, keys: 2}}", "workload: {random: {rate: 1/s, mix: {read: 1}}}",
		"initial: {x: y}", "expect: {all: {happens: [{goal: three}]}}",
	} {
		if _, err := lab.Parse("chord.yaml", strings.NewReader("{name: chord, protocol: chord, "+section+"}")); err == nil {
			t.Errorf("%s is accepted", section)
		}
	}
}

func TestNondeterminismIsFoundBySweepAndCheck(t *testing.T) {
	t.Cleanup(func() { chordHook = nil })
	lab := chordLab(t, 0, nil)
	var calls atomic.Int64
	chordHook = func(n *chordNode) { n.Lookups += int(calls.Add(1)-1) / 4 } // Each of a run's two requests is executed twice.
	report, err := lab.Sweep(t.Context(), scenarios.SweepOptions{Scenarios: []*scenarios.Scenario{chordScenario(t, lab)}, From: 1, To: 1})
	if err != nil || len(report.Failed) != 1 || !report.Failed[0].IsNondeterministic || report.Failed[0].Step == 0 {
		t.Errorf("a slow counter gives %+v, %v", report, err)
	}
	chordHook = func(n *chordNode) { n.Lookups += int(calls.Add(1)) }
	if _, err := checkChord(t, lab); !errors.As(err, new(protocols.NondeterminismError)) {
		t.Errorf("check gives the error %v", err)
	}
	chordHook = func(n *chordNode) { n.First[0]++ }
	if text := render.English(runChord(t, lab, "")["no-failure"].Detail); !strings.Contains(text, "Second and First share memory") {
		t.Errorf("a shared slice gives %q", text)
	}
}
