package scenarios_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/checker/explore"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/skeleton"
	"quorumlab/scenarios"
	"quorumlab/sim"
)

// untunedLab has the skeleton without its bounds, and with the given tolerated faults.
func untunedLab(t *testing.T, tolerated ...string) *scenarios.Lab {
	t.Helper()
	protocol := skeleton.Protocol()
	protocol.Lab.CheckBounds = nil
	protocol.Lab.Guarantees = func(protocols.Config) protocols.Guarantees { return protocols.Guarantees{ToleratedFaults: tolerated} }
	lab, err := scenarios.NewLab(protocol)
	if err != nil {
		t.Fatal(err)
	}
	return lab
}

func TestCheckRaisesEachToleratedBound(t *testing.T) {
	for tolerated, hasCrashes := range map[string]bool{"crash": true, "partition": false} {
		lab := untunedLab(t, tolerated)
		models, err := lab.ProtocolModels("")
		if err != nil {
			t.Fatal(err)
		}
		model := &models[slices.IndexFunc(models, func(d explore.Definition) bool { return d.Name == "skeleton" })]
		result, err := lab.CheckGrowing(t.Context(), model, scenarios.CheckOptions{Search: explore.Options{MaxStates: 5000}})
		if err != nil {
			t.Fatal(err)
		}
		complete := strings.Fields(strings.Join(result.Growth.Complete, " "))
		has := func(bound string) bool { return slices.Contains(complete, bound) }
		if result.Status() != verdict.Holds || !has("clients=2") || !has("operations=2") || has("crashes=1") != hasCrashes || has("cuts=1") == hasCrashes {
			t.Errorf("%s: %s after %+v", tolerated, result.Status(), result.Growth)
		}
	}
}

func TestGrowingCheckThatCannotAffordACrashIsUnknown(t *testing.T) {
	lab := untunedLab(t, "crash")
	model, err := lab.ColdModel("skeleton", "")
	if err != nil {
		t.Fatal(err)
	}
	result, err := lab.CheckGrowing(t.Context(), model, scenarios.CheckOptions{Search: explore.Options{MaxStates: 100}})
	if err != nil || !result.Search.IsComplete() || !slices.Contains(result.Growth.Undecided, "crashes=1") || result.Status() != verdict.Unknown {
		t.Errorf("%s after %+v; error: %v", result.Status(), result.Growth, err)
	}
}

// sleeper is a node that serves only once its timer has fired, like one that must first be elected.
type sleeper struct {
	IsAwake  bool
	Sessions kv.Sessions
}

// Step implements protocols.Node. It answers only writes, which no history can contradict.
func (n *sleeper) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Recovered:
		out.SetTimer(protocols.Timer{Name: "election"}, time.Second, time.Second)
	case protocols.TimerFired:
		n.IsAwake = true
	case protocols.Requested:
		if command, _ := e.Command.(kv.Command); n.IsAwake && command.Op == kv.Put {
			result, _ := n.Sessions.Apply(e.Client, e.Request, e.Command)
			out.Reply(e.Client, e.Request, result)
		}
	}
}

func TestCheckRaisesTheBoundsUntilARequestIsAnswered(t *testing.T) {
	lab, err := scenarios.NewLab(protocols.Protocol{
		Name: "sleeper", Links: protocols.Stream, Types: protocols.Types{"sleeper.Node": (*sleeper)(nil)},
		New: func(c protocols.Config) (protocols.Node, error) {
			read := c.ReadParameters(nil)
			return read.Result(&sleeper{Sessions: kv.SessionsFromConfig(read)})
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	model, err := lab.ColdModel("sleeper", "")
	if err != nil {
		t.Fatal(err)
	}
	result, err := lab.CheckGrowing(t.Context(), model, scenarios.CheckOptions{Search: explore.Options{MaxStates: 500}})
	if err != nil || result.Status() != verdict.Holds || result.Settings.Int("timers") == 0 {
		t.Errorf("%s with %s: %v", result.Status(), result.FormatSettings(), err)
	}
}

func TestMisspeltToleratedFaultIsRefused(t *testing.T) {
	protocol := skeleton.Protocol()
	protocol.Lab.Guarantees = func(protocols.Config) protocols.Guarantees {
		return protocols.Guarantees{ToleratedFaults: []string{"crashes"}}
	}
	if _, err := scenarios.NewLab(protocol); err == nil || !strings.Contains(err.Error(), `"crashes"`) {
		t.Errorf("the error is %v", err)
	}
}

func TestSweepsDrawOnlyToleratedFaults(t *testing.T) {
	lab, drawn := untunedLab(t, "partition", "hold"), map[sim.FaultClass]int{}
	for seed := range uint64(200) {
		scenario, err := lab.Generate("skeleton", seed)
		if err != nil {
			t.Fatal(err)
		}
		for _, entry := range scenario.Runs[0].Timeline {
			drawn[entry.Action.Kind()]++
		}
	}
	if delete(drawn, ""); len(drawn) != 2 || drawn[sim.FaultPartition] == 0 || drawn[sim.FaultHold] == 0 {
		t.Errorf("the runs have %v", drawn)
	}
}
