// Package generate draws runs for a protocol, so that a sweep needs no scenario.
//
// A run is a pure function of the protocol, the seed and the user's overrides, and is an ordinary
// scenario. It has these periods:
//
//	faults and dense load | probes | quiet | sparse probes | quiet
//	                      └ the faults end ┘
//
// Most runs are short, because a bug that needs a few faults in the right order is found sooner by
// many short runs with different configurations than by one long run. All times are multiples of
// the protocol's failure timeout.
//
// The package knows no protocol by name. What it draws and expects comes from protocols.Lab, and
// from the optional interfaces that the protocol's nodes implement. A kit may draw runs of its own (plan.Generator).
package generate

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"quorumlab/protocols"
	"quorumlab/scenarios/internal/plan"
	"quorumlab/scenarios/runner"
)

// Generator draws the runs of one protocol. It is safe for concurrent use.
type Generator struct {
	runner   *runner.Runner
	protocol protocols.Protocol
	fixed    plan.Fixed
	// own is the zero value unless a kit draws all runs.
	own plan.Generator
}

// drawnPaths lists the paths of a scenario that cannot be overridden, with what to do instead. The
// rest of a run depends on their values, or the generator replaces them.
var drawnPaths = []struct{ path, hint string }{
	{"parameters", "set one parameter at a time, as in parameters.reads=local"},
	{"cluster", "set one value at a time, as in cluster.nodes=5"},
	{"swarm", "set one value at a time, as in swarm.down=1"},
	{"protocol", "name the other protocol instead"},
	{"timeline", "set swarm.faults, or write a scenario"},
	{"applications", "write a scenario"},
	{"runs", "set the value at the top level"},
	{"name", "write a scenario"},
}

// New returns a generator of runs for the named protocol. Each override has the form path=value, and
// fixes a value of the scenario in all runs. New returns an error if the protocol is unknown, or if
// an override names something that only the generator can choose.
func New(r *runner.Runner, protocolName string, overrides []string) (*Generator, error) {
	g := &Generator{runner: r, fixed: plan.Fix(overrides)}
	for _, generator := range r.Generators {
		if generator.Subject.Name == protocolName && protocolName != "" {
			g.own, g.protocol = generator, generator.Subject
			return g, checkOverrides(slices.DeleteFunc(slices.Clone(overrides), generator.Takes))
		}
	}
	var err error
	if g.protocol, err = r.Catalog.Lookup(protocolName); err != nil {
		return nil, err
	}
	if err := checkOverrides(overrides); err != nil {
		return nil, err
	}
	if g.fixed.IsFixed("initial") && !g.protocol.DefaultCapabilities().InitialValues {
		return nil, fmt.Errorf("--set initial: %s declares no initial values\n  hint: keep the data in Config.Machine, and set SupportsInitialValues", g.protocol.Name)
	}
	if g.fixed.IsFixed("swarm.nodes") && g.fixed.IsFixed("cluster.nodes") {
		return nil, fmt.Errorf("--set swarm.nodes=%s: the size of the cluster is fixed by cluster.nodes\n  hint: leave out one of the two", g.fixed.Values["swarm.nodes"])
	}
	return g, nil
}

// checkOverrides returns an error if an override names something that only the generator can choose.
func checkOverrides(overrides []string) error {
	for _, override := range overrides {
		path, _, _ := strings.Cut(override, "=")
		section, _, _ := strings.Cut(path, ".")
		for _, drawn := range drawnPaths {
			if path == drawn.path || section == drawn.path && section != "parameters" && section != "cluster" && section != "swarm" {
				return fmt.Errorf("--set %s: a generated run draws `%s` itself\n  hint: %s", override, section, drawn.hint)
			}
		}
	}
	return nil
}

// draft holds the choices that have been made so far for one run.
type draft struct {
	*Generator
	*plan.Draft
	// specialty is the rare situation that the run is about, if any.
	specialty specialty
	configuration
	schedule
}

// drawRun makes all choices of the draft, and returns its run. It returns an error if the run
// contradicts an override, or if the protocol accepts no configuration.
func (d *draft) drawRun() (*plan.Run, error) {
	if d.own.Draw != nil {
		return d.own.Draw(d.Draft)
	}
	for _, generator := range d.runner.Generators {
		if generator.Subject.Name != "" {
			continue
		} else if run, err := generator.Draw(d.Draft); run != nil || err != nil {
			return run, err
		}
	}
	d.drawSpecialty()
	configErr := d.drawConfiguration()
	d.drawSchedule()
	d.writeCluster()
	d.writeWorkload()
	d.writeLength()
	d.writeSwarm()
	scenario, err := d.Parse(d.Overrides)
	if err != nil {
		return nil, err // This error has a position and a hint, so it comes first.
	}
	if configErr != nil {
		return nil, fmt.Errorf("cannot generate a run of %s: %w", d.Protocol.Name, configErr)
	}
	scenario.Canonical = ""
	// So far the run expects only what the user has set.
	run := &plan.Run{Scenario: scenario, FaultKinds: scenario.Runs[0].Swarm.Faults, Required: slices.Sorted(maps.Keys(scenario.Runs[0].Expect.Properties))}
	runner.MarkRequired(scenario, nil, d.Overrides)
	d.expect(&scenario.Runs[0])
	isSlow := d.drawFaults(&scenario.Runs[0])
	if !isSlow && !d.IsFixed("until", "liveness", "swarm.until", "workload", "deadline", "expect") {
		run.EarlyLiveness, run.EarlyEnd = d.probesEnd-d.faultsEnd, d.quietEnd
		if d.hasGrayFailures || d.ownFaults == distantNode || d.hasAddedLoad {
			run.EarlyLiveness = grayLivenessTimeouts * d.timeout
			run.EarlyEnd = d.quietEnd + run.EarlyLiveness
		} else if tick := d.config.Tick; d.specialty == rollout {
			run.EarlyLiveness = max(run.EarlyLiveness, rolloutRecoveryTicks*tick)
			run.EarlyEnd = max(run.EarlyEnd, d.faultsEnd+rolloutSettleTicks*tick)
		}
	}
	if !d.IsFixed("max-steps") {
		scenario.Runs[0].MaxSteps = plan.MaxSteps(&scenario.Runs[0])
	}
	return run, nil
}
