package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
	"quorumlab/scenarios/internal/nemesis"
	"quorumlab/scenarios/internal/search"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// ProtocolModels returns the model checker's model of each protocol, for `quorumlab check
// PROTOCOL`. If mutant is not "", it names a known bug to plant in all nodes, and the model of the
// bug's protocol gets the search bounds that expose it.
func (r *Runner) ProtocolModels(mutant string) ([]explore.Definition, error) {
	var m protocols.Mutant
	if mutant != "" {
		var err error
		if m, err = r.Catalog.Mutant(mutant); err != nil {
			return nil, err
		}
	}
	var entries []explore.Definition
	for _, protocol := range r.Catalog.Protocols {
		entry, err := r.protocolModel(protocol, m)
		if err != nil {
			return nil, err
		}
		entries = append(entries, *entry)
	}
	return entries, nil
}

// ColdModel returns the model of a protocol with a known bug planted in all nodes, and nothing else changed: it
// has none of the bounds or the start state that were made for that bug. It shows what a search would find
// if nobody knew of the bug. mutant may be "".
func (r *Runner) ColdModel(name, mutant string) (*explore.Definition, error) {
	protocol, err := r.Catalog.Lookup(name)
	if err != nil {
		return nil, err
	}
	m, err := r.findMutant(mutant, name)
	if err != nil {
		return nil, err
	}
	return r.protocolModel(protocol, protocols.Mutant{Name: m.Name, Wrap: m.Wrap, SkipConfigCheck: m.SkipConfigCheck})
}

// protocolModel returns the model with which the model checker explores a protocol. m is a known
// bug to plant in the nodes, or the zero value for none. If m is one of this protocol's own bugs,
// the model uses the default model, the scenario or the search bounds that are known to expose it. m.Wrap is the
// function that plants the bug. If it is nil, the model has those same bounds but correct nodes,
// and serves as a control.
func (r *Runner) protocolModel(protocol protocols.Protocol, m protocols.Mutant) (*explore.Definition, error) {
	if name := m.Check.DefaultModel; name != "" && m.CheckedProtocol() == protocol.Name {
		at := slices.IndexFunc(protocol.Lab.CheckModels, func(model protocols.CheckModel) bool { return model.Name == name })
		if at < 0 {
			return nil, fmt.Errorf("mutant %s: %s has no model %q", m.Name, protocol.Name, name)
		}
		m.Check.Bounds = protocols.ParseSettings(protocol.Lab.CheckModels[at].Bounds)
	}
	if m.Check.Scenario == "" || m.CheckedProtocol() != protocol.Name {
		codec, err := r.modelCodec()
		if err != nil {
			return nil, err
		}
		checks := func(config protocols.Config) *nodes.HistoryChecks { return r.protocolHistoryChecks(protocol, config) }
		return search.ProtocolModel(search.Subject{Protocol: r.withUsers(protocol), Mutant: m, Codec: codec, Specification: r.SpecificationOf(protocol.Name), History: checks}), nil
	}
	scenario, err := r.Parse(m.Name, strings.NewReader(fmt.Sprintf("name: %s\nprotocol: %s\n%s", m.Name, protocol.Name, m.Check.Scenario)))
	if err != nil {
		return nil, err
	}
	if m.Wrap == nil {
		m.Name = ""
	}
	entry, err := r.ScenarioModel(scenario, &scenario.Runs[0], m.Name)
	if err == nil {
		entry.Name = protocol.Name
	}
	return entry, err
}

// withUsers adds applications to a coordination service, which does nothing unless they use it. It returns any
// other protocol unchanged.
func (r *Runner) withUsers(protocol protocols.Protocol) protocols.Protocol {
	if protocol.NewMachine == nil || protocol.Lab.Service != nil || r.Applications == nil {
		return protocol
	}
	combined := r.Applications.Add(protocol, r.Applications.Users)
	combined.Name = protocol.Name
	return combined
}

// ErrSimulatorOnly is the error for an attempt to model-check an opaque subject, or to run it on a cluster of real processes.
var ErrSimulatorOnly = errors.New("the nodes are a program, which only the simulator can run\n  hint: use run, sweep or step")

// ModelConfig returns the part of a model's configuration that follows from a protocol and a known bug to plant
// in its nodes, which may be "". The history is checked for linearizability.
func (r *Runner) ModelConfig(name, mutant string) (config nodes.Config, err error) {
	if config.Protocol, err = r.Catalog.Lookup(name); err != nil {
		return config, err
	}
	m, err := r.findMutant(mutant, name)
	if err != nil {
		return config, err
	}
	config.Wrap, config.History, config.NewStateMachine = m.Wrap, historyChecks(&spec.Run{}), kv.Factory(config.Protocol, nil)
	config.Codec, err = r.modelCodec()
	return config, err
}

// ScenarioModel returns the model checker's model of one run of a scenario, for `quorumlab check
// SCENARIO`. The run is first simulated with seed 1 up to the time that the setting "from" gives,
// and the search starts from the resulting state. If mutant is not "", it names a known bug to
// plant in all nodes.
func (r *Runner) ScenarioModel(scenario *spec.Scenario, run *spec.Run, mutant string) (*explore.Definition, error) {
	if run.Capabilities().IsOpaque {
		return nil, ErrSimulatorOnly
	}
	m, err := r.findMutant(mutant, run.Protocol)
	if err != nil {
		return nil, err
	}
	codec, err := r.modelCodec()
	if err != nil {
		return nil, err
	}
	setup, err := r.newSetup(run)
	if err != nil {
		return nil, err
	}
	subject := search.Subject{
		Protocol: setup.Protocol, Mutant: m, Codec: codec, Specification: r.SpecificationOf(setup.Protocol.Name),
		History: func(protocols.Config) *nodes.HistoryChecks { return historyChecks(run) },
	}
	simulator := searchSimulator{r, Options{Seed: searchSeed, Mutant: mutant, SkipHash: true}, r.suffixProperties(run)}
	return search.ScenarioModel(subject, search.Scenario{
		Scenario: scenario, Run: run, Setup: setup, SuffixProperties: simulator.properties, Simulator: simulator,
	}), nil
}

// ParseScenarioModel returns the model checker's model of one run of a scenario. It takes the
// scenario's YAML text and the names of the run and of any planted bug, as a trace file records
// them.
func (r *Runner) ParseScenarioModel(document, run, mutant string) (*explore.Definition, error) {
	scenario, err := r.Parse("scenario", strings.NewReader(document))
	if err != nil {
		return nil, err
	}
	found, err := findRun(scenario, run)
	if err != nil {
		return nil, err
	}
	return r.ScenarioModel(scenario, found, mutant)
}

// CheckSettingNames returns the names of the settings for model-checking a scenario, such as "from"
// and "crashes".
func CheckSettingNames() (names []string) {
	for _, setting := range search.ScenarioSettings() {
		names = append(names, setting.Name)
	}
	return names
}

// UnexploredFaults describes the faults that the given run schedules but that the model checker
// does not inject. searchStart is the simulated time at which the model checker takes over, and
// must be a valid duration such as "2s".
func UnexploredFaults(run *spec.Run, searchStart string) []i18n.Message {
	start, _ := time.ParseDuration(searchStart)
	return nemesis.PlanSearch(run, start).Omitted
}

// searchSeed is the seed for the parts of a run that are simulated before and after the model
// checker's steps. It is the default seed of `quorumlab run`.
const searchSeed = 1

// searchSimulator simulates, for the model checker, the parts of a run before and after the steps
// that it explores.
type searchSimulator struct {
	runner  *Runner
	options Options
	// properties are those whose verdicts RunWithSteps returns.
	properties []explore.Property
}

// RunPrefix simulates a run up to the time at which the model checker takes over, and returns the
// cluster's state. It returns a *nodes.StartError if a scheduled fault is still waiting at that
// time, for example for a leader, because the search would never inject it.
func (s searchSimulator) RunPrefix(run *spec.Run, until time.Duration, observer sim.Observer) (*sim.World, error) {
	x, err := s.runner.Prepare(nil, run, s.options)
	if err != nil {
		return nil, err
	}
	x.Watch(observer)
	err = x.nemesis.RunUntil(context.Background(), until)
	if err == nil && len(x.nemesis.Skipped()) > 0 {
		err = &nodes.StartError{Reason: "an earlier entry of the timeline is still waiting for a leader or a message"}
	}
	return x.World(), err
}

// RunWithSteps simulates the given run from start to end. When the simulated time reaches `at`, it
// calls takeSteps, which executes a sequence of steps that the model checker found. It returns the
// verdicts on the properties being model-checked, and on whether a node panicked.
func (s searchSimulator) RunWithSteps(ctx context.Context, run *spec.Run, at time.Duration, takeSteps nodes.StepTaker) ([]verdict.Verdict, error) {
	x, err := s.runner.Prepare(nil, run, s.options)
	if err == nil {
		err = x.nemesis.RunUntil(ctx, at)
	}
	if err == nil {
		err = x.takeExploredSteps(takeSteps)
	}
	if err != nil {
		return nil, fmt.Errorf("the rest of the scenario cannot be simulated (--set endings=0 skips it): %w", err)
	}
	if err := x.Execute(ctx); err != nil {
		return nil, err
	}
	result, err := x.Check(ctx)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(result.Verdicts, func(v verdict.Verdict) bool {
		return v.Property != property.NoFailure && !slices.ContainsFunc(s.properties, func(p explore.Property) bool { return p.Name == v.Property })
	}), nil
}

// takeExploredSteps calls takeSteps, which yields a sequence of steps that the model checker found,
// and makes the simulator execute each of them. No virtual time passes during these steps.
func (x *Execution) takeExploredSteps(takeSteps nodes.StepTaker) (stepErr error) {
	stepsBefore := x.sim.Steps
	err := takeSteps(x.sim.World, func(c sim.Choice, f *sim.Fault) {
		if f != nil {
			stepErr = cmp.Or(stepErr, x.sim.InjectFault(*f))
		} else if done, err := x.sim.Choose(c); !done || err != nil {
			stepErr = cmp.Or(stepErr, err, fmt.Errorf("the simulator cannot make the choice %+v", c))
		}
	})
	x.recorder.MarkExplored(stepsBefore)
	return cmp.Or(err, stepErr)
}

// SettingToInclude suggests how to widen a model-checking search in which some kind of event never
// occurred. The parameter gap names that kind, and settings holds the values that the search used.
// The result is a new setting, such as "crashes=1". It is "" if no setting controls that kind of
// event, or if the value needed exceeds the setting's maximum.
func SettingToInclude(gap nodes.Gap, settings explore.Values) string {
	current, exists := settings[gap.Budget]
	if !exists {
		return ""
	}
	count, err := strconv.Atoi(current)
	if err != nil { // The setting is not a number. For a list of timer names, the empty value allows all.
		return gap.Budget + "=" + gap.Value
	}
	wanted, err := strconv.Atoi(gap.Value)
	if err != nil {
		wanted = count + 1
	}
	if slices.ContainsFunc(search.ScenarioSettings(), func(p explore.Parameter) bool { return p.Name == gap.Budget && wanted > p.Max }) {
		return ""
	}
	return gap.Budget + "=" + strconv.Itoa(wanted)
}
