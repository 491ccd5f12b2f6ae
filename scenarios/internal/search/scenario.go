package search

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/scenarios/internal/nemesis"
	"quorumlab/scenarios/internal/workload"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// Simulator executes the parts of a run that come before and after the steps that the model checker
// explores.
type Simulator interface {
	// RunPrefix simulates the beginning of run, up to and including the virtual time until. It
	// passes each step to observer, and returns the cluster's state. If a node fails, it also
	// returns a *sim.Failure.
	RunPrefix(run *spec.Run, until time.Duration, observer sim.Observer) (*sim.World, error)
	// RunWithSteps simulates all of run and returns its verdicts. When the virtual time equals at,
	// it calls takeSteps, which inserts the steps that the model checker chose.
	RunWithSteps(ctx context.Context, run *spec.Run, at time.Duration, takeSteps nodes.StepTaker) ([]verdict.Verdict, error)
}

// Scenario is the run of a scenario that is to be model-checked, together with the means to
// simulate it.
type Scenario struct {
	// Scenario is the scenario that Run belongs to.
	Scenario *spec.Scenario
	// Run is the run to explore.
	Run *spec.Run
	// Setup is the simulator's configuration of the nodes and clients of Run.
	Setup *sim.Setup
	// SuffixProperties lists the properties, such as availability, that depend on elapsed time or
	// on how the run ends. They are checked by simulating the rest of the run (a suffix) from
	// explored states.
	SuffixProperties []explore.Property
	// Simulator executes the run, with the same planted bug as the model, if there is one.
	Simulator Simulator
}

// ScenarioModel returns a model with which the model checker explores one run of a scenario. The
// run is first simulated up to a start time, which the user may set with the model's parameter
// "from". From that state on, the model checker tries every order of events, and may inject each of
// the scenario's later faults at any time and at any node.
func ScenarioModel(subject Subject, s Scenario) *explore.Definition {
	run, protocol := s.Run, &subject.Protocol
	protocol.Links = run.Links.Kind
	if len(run.Applications) > 0 {
		protocol.Lab.CheckBounds = nil // They suit the service alone, and are far too wide with applications.
	}
	from := nemesis.DefaultSearchStart(run)
	if given, err := time.ParseDuration(run.Check["from"]); err == nil {
		from = given
	}
	overridden := slices.DeleteFunc(protocolSettings(*protocol), func(p explore.Parameter) bool { return run.Check[p.Name] == "" })
	settings := slices.Concat([]explore.Parameter{
		{Name: "scenario", IsFreeForm: true, Default: s.Scenario.Canonical, Help: "the scenario, which is given in place of a model"},
		{Name: "run", IsFreeForm: true, Default: run.Name, Help: "the run of the scenario, which --run selects"},
	}, scenarioSettings(from), boundSettings(*protocol, subject.Specification), overridden)
	return &explore.Definition{
		Name: s.Scenario.Name, Summary: cmp.Or(run.Title, s.Scenario.Title),
		Parameters: withDefaults(settings, defaultLimits, map[string]string{"idle": "1", "endings": strconv.Itoa(defaultSuffixCount(run))},
			protocol.Lab.CheckBounds, subject.mutantDefaults(), timelineDefaults(run, from), run.Check),
		New: func(values explore.Values) (explore.Model, error) {
			if values["scenario"] != s.Scenario.Canonical || values["run"] != run.Name {
				return nil, errors.New("to check another scenario or run, name it instead of using --set")
			}
			config := subject.config()
			config.History = subject.History(protocols.Config{}) // The scenario says what it expects.
			config.Parameters = maps.Clone(s.Setup.Parameters)
			for _, p := range overridden {
				config.Parameters[p.Name] = values[p.Name]
			}
			return s.newModel(config, values, subject.Specification)
		},
	}
}

// newModel builds a model for the model checker from the scenario's run s.Run and the model
// parameters in values. It fills in the rest of config: the scenario's cluster, and functions that
// use the simulator to reach the search's initial state and to continue from explored states.
func (s *Scenario) newModel(config nodes.Config, values explore.Values, specification *Specification) (explore.Model, error) {
	from, err := time.ParseDuration(values["from"])
	if err != nil || from < 0 || from > s.Run.Until {
		return nil, &protocols.ParameterError{Name: "from", Value: values["from"], Must: "a time in the run, from 0s to " + s.Run.Until.String()}
	}
	run := *s.Run
	run.Parameters = config.Parameters
	if run.Timeline, err = nemesis.PrefixTimeline(s.Run, from); err != nil {
		return nil, fmt.Errorf("the search cannot start at from=%v: %w; choose another time with --set from=TIME", from, err)
	}
	config.Tick, config.Names, config.Members, config.NewStateMachine = s.Setup.Tick, s.Setup.Names, s.Setup.Members, s.Setup.NewStateMachine
	config.Prefix = &nodes.Prefix{
		MaxClients: values.Int("clients"), MaxOperations: values.Int("operations"),
		Simulate: func(observer sim.Observer) (*sim.World, error) { return s.Simulator.RunPrefix(&run, from, observer) },
	}
	if count := values.Int("endings"); s.SuffixProperties != nil && count > 0 && values["eventually"] == "off" && cmp.Or(values["changes"], "0") == "0" {
		withSteps := run
		withSteps.Timeline = nemesis.PlanSearch(s.Run, from).Timeline
		config.Suffixes = nodes.Suffixes{
			Properties: s.SuffixProperties, MaxCount: count,
			Simulate: func(ctx context.Context, takeSteps nodes.StepTaker) ([]verdict.Verdict, error) {
				return s.Simulator.RunWithSteps(ctx, &withSteps, from, takeSteps)
			},
		}
	}
	model, err := newBoundedModel(config, values, specification)
	if _, ok := errors.AsType[*nodes.StartError](err); ok {
		err = fmt.Errorf("the search cannot start at from=%v: %w; choose another time with --set from=TIME", from, err)
	}
	return model, err
}

// timelineDefaults derives the model checker's default settings, such as the maximum number of
// crashes, from the faults that the given run schedules. The search starts at the simulated time
// `from`; faults that are over by then do not count.
func timelineDefaults(run *spec.Run, from time.Duration) map[string]string {
	plan, defaults := nemesis.PlanSearch(run, from), map[string]string{"clients": "2", "operations": "1"}
	// Without faults, the search starts just before the first request, so it must include that client.
	if !run.HasFaults() && len(run.Script) > 0 {
		first := slices.MinFunc(run.Script, func(a, b spec.Operation) int { return cmp.Compare(a.At, b.At) })
		if first.At > from && first.Client > 2 && first.Client <= maxClients {
			defaults["clients"] = strconv.Itoa(int(first.Client))
		}
	}
	for name, count := range plan.Budgets {
		defaults[name] = strconv.Itoa(min(count, nodes.MaxBudget))
	}
	if plan.MaxDrift > 0 {
		defaults["ticks"], defaults["skew"] = "2", strconv.FormatInt(plan.MaxDrift, 10)+"ppm"
	}
	return defaults
}

// defaultSuffixCount returns how many simulations the model checker may run by default. Each such
// simulation starts from an explored state and continues to the end of the scenario. The number is
// chosen so that all of them together take a few seconds. The estimate assumes one simulator step
// per node and tick, and ten per client operation.
func defaultSuffixCount(run *spec.Run) int {
	const totalSteps, minSuffixes = 5_000_000, 100
	steps := len(run.Cluster.Nodes)*int(run.Until/run.Cluster.Tick) + 10*(len(run.Script)+workload.EstimateOperations(run.Random))
	return min(max(minSuffixes, totalSteps/(1+steps)), maxSuffixes)
}
