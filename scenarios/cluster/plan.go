package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"quorumlab/checker/history/workloads"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/registry"
	"quorumlab/scenarios/cluster/foreign"
	"quorumlab/scenarios/internal/nemesis"
	"quorumlab/scenarios/internal/sweep"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// TortureScenario names the scenario that is played on real processes by default.
const TortureScenario = "torture"

// MutantScenario names the default scenario for testing a deliberate bug (mutant) on real
// processes, if the bug's definition names none. Most of these bugs show when a leader dies with
// writes in flight.
const MutantScenario = "deposed-leaders"

// DefaultScenario returns the name of the built-in scenario that a fault-injection test on real
// processes runs by default. The choice depends on `mutant`, the name of a deliberately planted
// bug, or "" for none.
func DefaultScenario(known registry.Catalog, mutant string) string {
	if mutant == "" {
		return TortureScenario
	}
	m, _ := known.Mutant(mutant) // NewPlan reports an unknown name.
	return cmp.Or(m.TortureScenario, MutantScenario)
}

// WorkloadScenario returns the scenario for a foreign server's workload, with overrides of the form path=value. If that leaves
// time for recovery, all its nodes may be down at once, unless an override sets swarm.down.
func WorkloadScenario(r *runner.Runner, server *foreign.Server, overrides []string) (*spec.Scenario, error) {
	text, own := server.Scenario()
	parse := func(first ...string) (*spec.Scenario, error) {
		return r.Parse("the workload "+server.Workload, strings.NewReader(text), slices.Concat(first, own, overrides)...)
	}
	scenario, err := parse()
	if err != nil || scenario.Runs[0].Liveness == 0 {
		return scenario, err
	}
	return parse(fmt.Sprint("swarm.down=", len(scenario.Runs[0].Cluster.Nodes)))
}

// Selection says which runs of a scenario to play on real processes, and with which faults.
type Selection struct {
	// Run is the name of the only run to play, or "" for all that can be played.
	Run string
	// Mutant names a bug that is deliberately planted in all nodes, or is "" for none.
	Mutant string
	// Mode is "scripted" for the faults of the timeline, or "swarm" for random ones. With "", a run
	// gets random faults if it has a `swarm` section and its timeline has no faults.
	Mode sweep.Mode
	// Duration, if positive, replaces the length of each run.
	Duration time.Duration
	// Seed determines the random faults and operations.
	Seed uint64
	// Server, if not nil, replaces the nodes of the scenario's protocol. Its clients see all that is checked.
	Server *foreign.Server
	// SkipsFinalReads leaves the workload as it is, for a measurement.
	SkipsFinalReads bool
}

// Plan holds the runs of a scenario, selected and prepared for playing on real processes.
type Plan struct {
	// Scenario is a copy of the scenario that has only the selected runs. Their random faults have
	// already been generated.
	Scenario *spec.Scenario
	// Drawn lists the protocol parameters that were given random values for this seed, sorted by
	// run and then by name.
	Drawn []DrawnParameter

	runner    *runner.Runner
	selection Selection
	// originalRuns holds all runs of the scenario as its author wrote them, before random client
	// operations were added. A client that falls behind skips random operations, but never these.
	originalRuns []spec.Run
}

// DrawnParameter is a protocol parameter whose value in one run was chosen by the seed.
type DrawnParameter struct {
	// Run is the name of the run.
	Run string
	// Name is the name of the parameter.
	Name string
	// Value is the chosen value.
	Value string
}

// NewPlan prepares a scenario for execution on real processes. It selects the runs that are
// possible there, and applies the user's options s, which may change their duration and add random
// faults. It returns an error if s is invalid or no run remains. The error is runner.ErrSwarmless
// if s asks for random faults and no selected run allows them.
func NewPlan(r *runner.Runner, scenario *spec.Scenario, s Selection) (*Plan, error) {
	if s.Mode != "" && s.Mode != sweep.Scripted && s.Mode != sweep.Swarm {
		return nil, fmt.Errorf("no mode %q on real processes; use scripted or swarm", s.Mode)
	}
	if _, err := runner.RunIndex(scenario, s.Run); err != nil {
		return nil, err
	}
	playable, err := playableProtocols(r.Catalog, s.Mutant)
	if err != nil {
		return nil, err
	}
	selected := *scenario
	selected.Runs = nil
	p := &Plan{Scenario: &selected, runner: r, selection: s, originalRuns: scenario.Runs}
	var used []string
	lacksSwarm := false
	for _, run := range scenario.Runs {
		used = append(used, run.Protocol)
		switch {
		case s.Run != "" && s.Run != run.Name, s.Server == nil && !slices.Contains(playable, run.Protocol):
		case s.Server != nil && checkFits(s.Server, &run) != nil:
			return nil, fmt.Errorf("%s cannot play the run %s: %w", s.Server.Name, run.Name, checkFits(s.Server, &run))
		case s.Server != nil && s.drawsFaults(&run) && s.Duration > 0 && endOfForeignFaults(&run, s.Duration) < run.Swarm.From+minForeignFaults:
			return nil, fmt.Errorf("%v leave no time for faults and the recovery from them\n  hint: play for longer", s.Duration)
		case len(run.Applications["operator"]) > 0:
			return nil, fmt.Errorf("the run %s has the application operator, which only the simulator can play\n  hint: use run or sweep", run.Name)
		case s.Mode == sweep.Swarm && !run.HasSwarm():
			lacksSwarm = true
		case s.drawsFaults(&run) && len(run.Swarm.Patterns) > 0:
			return nil, fmt.Errorf("the run %s has `swarm.patterns`, which only the simulator can play\n  hint: remove that key, or use sweep", run.Name)
		default:
			p.addRun(run)
		}
	}
	switch {
	case len(selected.Runs) > 0:
		return p, nil
	case lacksSwarm:
		return nil, runner.ErrSwarmless
	case len(playable) == 0:
		return nil, fmt.Errorf("the mutant %s belongs to a protocol that cannot be served; there are: %s", s.Mutant, strings.Join(r.Catalog.ServableNames(), ", "))
	}
	return nil, fmt.Errorf("the scenario uses %s, but only %s can be played", strings.Join(slices.Compact(used), ", "), strings.Join(playable, ", "))
}

// playableProtocols returns the names of the protocols that can run on real processes with the
// named deliberate bug (mutant), which may be "". It returns an error if the bug is unknown.
func playableProtocols(known registry.Catalog, mutant string) ([]string, error) {
	if mutant == "" {
		return known.ServableNames(), nil
	}
	m, err := known.Mutant(mutant)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(known.ServableNames(), func(name string) bool { return m.Protocol != "" && name != m.Protocol }), nil
}

// drawsFaults reports whether run gets random faults in place of its own.
func (s *Selection) drawsFaults(run *spec.Run) bool {
	return s.Mode == sweep.Swarm || s.Mode == "" && run.HasSwarm() && !run.HasFaults()
}

// addRun adds one of a scenario's runs to those that will be played on real processes. It first
// applies the user's options (p.selection), which may change the run's duration and add random
// faults.
func (p *Plan) addRun(run spec.Run) {
	s := p.selection
	needsFinalReads := !s.SkipsFinalReads && (len(run.Random) > 0 || len(run.Applications["fuzzer"]) > 0)
	if s.Duration > 0 {
		original := run
		if run = runner.WithDuration(run, s.Duration); s.Server != nil && s.drawsFaults(&run) {
			run.Swarm.Until = endOfForeignFaults(&original, s.Duration)
		}
	}
	if s.Server != nil {
		drawsCrashes := s.drawsFaults(&run) && slices.Contains(run.Swarm.Faults, sim.FaultCrash)
		run.Subject = foreignSubject{runner.SubjectOf(&run), s.Server.KnowsLeader(), drawsCrashes}
		run.Links.Kind = protocols.Stream
	}
	if s.drawsFaults(&run) {
		original := run.Parameters
		run = p.runner.SwarmInEpisodes(run, s.Seed)
		for _, name := range slices.Sorted(maps.Keys(run.Parameters)) {
			if value := run.Parameters[name]; value != original[name] {
				p.Drawn = append(p.Drawn, DrawnParameter{run.Name, name, value})
			}
		}
	}
	if s.Server != nil {
		p.runner.WaiveForForeignServer(&run)
		for _, name := range slices.Sorted(maps.Keys(run.Parameters)) {
			if !strings.HasPrefix(name, "fuzz") && name != "hold" && name != "rest" { // Those belong to the applications.
				run.Unchecked = append(run.Unchecked, spec.Unchecked{Run: run.Name, Expectation: name + "=" + run.Parameters[name], Reason: i18n.New("cluster.foreign.parameter", "Name", name)})
			}
		}
	}
	if needsFinalReads {
		p.planFinalReads(&run)
	}
	p.Scenario.Runs = append(p.Scenario.Runs, run)
}

// minForeignFaults is the length below which a foreign server would hardly notice a period of drawn faults.
const minForeignFaults = 4 * time.Second

// endOfForeignFaults returns when the drawn faults of a run with a foreign server end, if the run lasts for the given time. A short run
// gives up most of its time for recovery, unless the workload needs that for its final reads.
func endOfForeignFaults(run *spec.Run, duration time.Duration) time.Duration {
	third := (duration / 3).Truncate(time.Millisecond)
	recovery := max(run.Until-run.Swarm.Until, min(run.Liveness, third))
	if run.Program == nil || workloads.ByName(run.Program.Workload).FinalRequests == nil {
		recovery = min(recovery, third)
	}
	return duration - recovery
}

// checkFits returns an error if a foreign server's client cannot do what a run asks.
func checkFits(server *foreign.Server, run *spec.Run) error {
	isZooKeeper := server.Client == foreign.ZooKeeper
	switch {
	case run.Service != nil || len(run.Servers()) == 0:
		return errors.New("it needs servers that store keys")
	case isZooKeeper && run.Program != nil:
		return errors.New("it has Maelstrom's requests, which need a client program")
	case !isZooKeeper && len(run.Applications) > 0:
		return errors.New("its applications speak ZooKeeper's protocol")
	case run.Program != nil && !slices.Contains(server.Workloads(), run.Program.Workload):
		return fmt.Errorf("a client program cannot have the workload %s", run.Program.Workload)
	case !isZooKeeper && slices.ContainsFunc(run.Clients, func(c spec.Client) bool { return len(c.Nodes) > 1 }):
		return errors.New("a client program has one node, so its clients cannot have `retry`")
	case server.Add == "" && slices.Contains(run.Swarm.Faults, sim.FaultMembership):
		return errors.New("the fault membership needs the commands add and remove in the server's file")
	case !server.KnowsLeader() && slices.ContainsFunc(run.Timeline, func(e spec.Entry) bool { return nemesis.NeedsLeader(e.Action) }):
		return errors.New("a fault that aims at the leader needs the command leader in the server's file")
	}
	return nil
}

// Play executes a scenario on real processes instead of the simulator, and checks the results. A
// scenario consists of several runs. If p skips some of them, the returned report lists their
// expected results as unchecked. If Play returns an error, the report holds the runs completed so
// far.
func (p *Plan) Play(ctx context.Context, options Options) (*runner.Report, error) {
	for _, run := range p.Scenario.Runs {
		if server := p.selection.Server; options.Hostile && (server == nil && !nodeconfig.IsZooKeeper(run.Protocol) || server != nil && server.Client != foreign.ZooKeeper) {
			return &runner.Report{}, fmt.Errorf("the hostile client speaks ZooKeeper's protocol, and the run %s uses %s\n"+
				"  hint: play the scenario zookeeper-torture", run.Name, run.Protocol)
		}
	}
	if server := p.selection.Server; server != nil {
		if err := server.Install(filepath.Join(options.Dir, "servers")); err != nil {
			return &runner.Report{}, err
		}
	}
	report, err := p.runner.Run(ctx, p.Scenario, runner.Options{Seed: p.selection.Seed, NewBackend: p.backendFactory(ctx, options)})
	report.Mutant = p.selection.Mutant
	report.Unchecked = append(report.Unchecked, p.unchecked()...)
	return report, err
}

// unchecked lists the expectations that will go unchecked when a scenario is executed on real
// processes, each with the reason. A scenario may have several variants (runs), and the plan leaves
// some out, such as those whose protocol exists only in the simulator. The list is empty if the
// user selected a single run by name.
func (p *Plan) unchecked() (unchecked []spec.Unchecked) {
	for _, run := range p.originalRuns {
		if p.selection.Run != "" || slices.ContainsFunc(p.Scenario.Runs, func(r spec.Run) bool { return r.Name == run.Name }) {
			continue
		}
		reason := i18n.New("cluster.unchecked.other-protocol")
		if !slices.Contains(p.runner.Catalog.ServableNames(), run.Protocol) {
			reason = i18n.New("cluster.unchecked.lab-only")
		} else if p.selection.Mode == sweep.Swarm && !run.HasSwarm() {
			reason = i18n.New("cluster.unchecked.no-swarm")
		}
		unchecked = append(unchecked, runner.AllUnchecked(run, reason)...)
	}
	return unchecked
}
