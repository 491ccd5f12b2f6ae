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
	"quorumlab/scenarios/builtin"
	"quorumlab/sim"
)

// untunedLab has the skeleton without its bounds, and with the given tolerated faults.
func untunedLab(t *testing.T, tolerated ...string) *scenarios.Lab {
	t.Helper()
	protocol := skeleton.Protocol()
	protocol.Lab.CheckBounds = nil
	protocol.Lab.Guarantees = func(protocols.Config) protocols.Guarantees { return protocols.Guarantees{ToleratedFaults: tolerated} }
	return newLab(t, protocol)
}

func TestCheckRaisesEachToleratedBound(t *testing.T) {
	for tolerated, hasCrashes := range map[string]bool{"crash": true, "partition": false} {
		result := checkGrowing(t, untunedLab(t, tolerated), "skeleton", 5000)
		complete := strings.Fields(strings.Join(result.Growth.Complete, " "))
		has := func(bound string) bool { return slices.Contains(complete, bound) }
		if result.Status() != verdict.Holds || !has("clients=2") || !has("operations=2") || has("crashes=1") != hasCrashes || has("cuts=1") == hasCrashes {
			t.Errorf("%s: %s after %+v", tolerated, result.Status(), result.Growth)
		}
	}
}

func TestGrowingCheckThatCannotAffordACrashOrAReadIsUnknown(t *testing.T) {
	for tolerated, tooLarge := range map[string]string{"crash": "crashes=1", "partition": "operations=2"} {
		result := checkGrowing(t, untunedLab(t, tolerated), "skeleton", 30)
		if !result.Search.IsComplete() || !slices.Contains(result.Growth.Undecided, tooLarge) || result.Status() != verdict.Unknown {
			t.Errorf("%s: %s after %+v", tolerated, result.Status(), result.Growth)
		}
	}
}

func checkGrowing(t *testing.T, lab *scenarios.Lab, protocol string, maxStates uint64) *scenarios.CheckResult {
	t.Helper()
	model, err := lab.ColdModel(protocol, "")
	if err != nil {
		t.Fatal(err)
	}
	result, err := lab.CheckGrowing(t.Context(), model, scenarios.CheckOptions{Search: explore.Options{MaxStates: maxStates}})
	if err != nil {
		t.Fatal(err)
	}
	return result
}

// sleeper is a node that keeps its data in memory and ignores requests until it is awake.
type sleeper struct {
	IsAwake, HasAlarm bool
	Sessions          kv.Sessions
}

// Step implements protocols.Node.
func (n *sleeper) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Recovered:
		if n.HasAlarm {
			out.SetTimer(protocols.Timer{Name: "election"}, time.Second, time.Second)
		}
	case protocols.TimerFired:
		n.IsAwake = true
	case protocols.Requested:
		if n.IsAwake {
			result, _ := n.Sessions.Apply(e.Client, e.Request, e.Command)
			out.Reply(e.Client, e.Request, result)
		}
	}
}

func TestGrowingCheckFitsTheProtocol(t *testing.T) {
	noCrashes := []string{"partition"}
	for name, test := range map[string]struct {
		// awake serves from the start, and alarmed once its timer has fired.
		awake, alarmed []protocols.NodeID
		guarantees     protocols.Guarantees
		want           verdict.Status
	}{
		"an election":           {nil, []protocols.NodeID{1}, protocols.Guarantees{ToleratedFaults: noCrashes}, verdict.Holds},
		"silent followers":      {[]protocols.NodeID{3}, nil, protocols.Guarantees{ToleratedFaults: noCrashes}, verdict.Holds},
		"no server":             {nil, nil, protocols.Guarantees{}, verdict.Unknown},
		"two servers":           {[]protocols.NodeID{1, 2}, nil, protocols.Guarantees{}, verdict.Violated},
		"no promise":            {[]protocols.NodeID{1, 2}, nil, protocols.Guarantees{Waived: []string{"linearizable"}}, verdict.Holds},
		"a weaker promise":      {[]protocols.NodeID{1}, nil, protocols.Guarantees{Waived: []string{"linearizable"}, Extra: []string{"read-your-writes"}}, verdict.Violated},
		"an early takeover":     {[]protocols.NodeID{1}, []protocols.NodeID{2}, protocols.Guarantees{ToleratedFaults: noCrashes}, verdict.Violated},
		"trusted timers":        {[]protocols.NodeID{1}, []protocols.NodeID{2}, protocols.Guarantees{ToleratedFaults: noCrashes, NeedsClocks: true}, verdict.Unknown},
		"clocks without timers": {[]protocols.NodeID{1}, nil, protocols.Guarantees{ToleratedFaults: noCrashes, NeedsClocks: true}, verdict.Unknown},
		"no late messages":      {nil, []protocols.NodeID{1, 2}, protocols.Guarantees{ToleratedFaults: []string{"disk"}}, verdict.Unknown},
		"a lease before it all": {nil, []protocols.NodeID{1}, protocols.Guarantees{NeedsClocks: true}, verdict.Unknown},
	} {
		lab := newLab(t, protocols.Protocol{
			Name: "sleeper", Links: protocols.Stream, Types: protocols.Types{"sleeper.Node": (*sleeper)(nil)},
			New: func(c protocols.Config) (protocols.Node, error) {
				read := c.ReadParameters(nil)
				return read.Result(&sleeper{slices.Contains(test.awake, c.Self), slices.Contains(test.alarmed, c.Self), kv.SessionsFromConfig(read)})
			},
			Lab: protocols.Lab{Guarantees: func(protocols.Config) protocols.Guarantees { return test.guarantees }},
		})
		if result := checkGrowing(t, lab, "sleeper", 500); result.Status() != test.want {
			t.Errorf("%s: %s with %s", name, result.Status(), result.FormatSettings())
		}
	}
}

func TestModelChecksWhatItsParametersPromise(t *testing.T) {
	protocol := skeleton.Protocol()
	protocol.Parameters = append(protocol.Parameters, protocols.Parameter{Name: "waives", Default: "linearizable", Choices: []string{"linearizable", "liveness"}, Help: "a property"})
	protocol.Lab.Guarantees = func(c protocols.Config) protocols.Guarantees {
		return protocols.Guarantees{Waived: []string{c.Parameters["waives"]}}
	}
	lab := newLab(t, protocol)
	definition, err := lab.ColdModel(protocol.Name, "")
	if err != nil {
		t.Fatal(err)
	}
	for waived, isChecked := range map[string]bool{"linearizable": false, "liveness": true} {
		model, _, err := definition.Build(map[string]string{"waives": waived})
		if err != nil || explore.PropertyIndex(model, "linearizable") >= 0 != isChecked {
			t.Errorf("with waives=%s, linearizable must be checked: %v; error: %v", waived, isChecked, err)
		}
	}
}

func TestModelChecksWhatItsClusterPromises(t *testing.T) {
	protocol := skeleton.Protocol()
	protocol.Lab.Guarantees = func(c protocols.Config) protocols.Guarantees {
		if len(c.Nodes) < 5 {
			return protocols.Guarantees{Waived: []string{"linearizable"}}
		}
		return protocols.Guarantees{Extra: []string{"monotonic-reads", "serializable"}}
	}
	lab := newLab(t, protocol)
	definition, err := lab.ColdModel(protocol.Name, "")
	if err != nil {
		t.Fatal(err)
	}
	result, err := lab.CheckModel(t.Context(), definition, scenarios.CheckOptions{Settings: map[string]string{"nodes": "5"}, Search: explore.Options{MaxStates: 10}})
	if err != nil {
		t.Fatal(err)
	}
	if explore.PropertyIndex(result.Model, "linearizable") < 0 {
		t.Error("linearizable is not checked")
	}
	if len(result.Unchecked) != 1 || result.Unchecked[0].Expectation != "serializable" {
		t.Errorf("listed as not checked: %v", result.Unchecked)
	}
}

func TestMisspeltGuaranteeIsRefused(t *testing.T) {
	for name, guarantees := range map[string]protocols.Guarantees{
		`"crashes"`: {ToleratedFaults: []string{"crashes"}}, `"read-your-write"`: {Extra: []string{"read-your-write"}},
		`"livenes"`: {Waived: []string{"livenes"}},
	} {
		protocol := skeleton.Protocol()
		protocol.Lab.Guarantees = func(protocols.Config) protocols.Guarantees { return guarantees }
		if _, err := builtin.NewLab(protocol); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("with %s, the error is %v", name, err)
		}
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
