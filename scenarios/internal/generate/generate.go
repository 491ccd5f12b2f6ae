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
// from the optional interfaces that the protocol's nodes implement. The real server, which is no
// protocol, has runs of its own (server.go), and so have the example applications (recipes.go).
package generate

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/network"
	"quorumlab/network/server/simulated/realserver"
	"quorumlab/protocols"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// Generator draws the runs of one protocol. It is safe for concurrent use.
type Generator struct {
	runner   *runner.Runner
	protocol protocols.Protocol
	// overrides holds the user's settings, each of the form path=value.
	overrides []string
	// fixed maps the path of each override to its value.
	fixed map[string]string
	// serverProtocols holds the protocols from which the runs of the real server draw theirs. It is
	// nil for other runs.
	serverProtocols []string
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
	if protocolName == realserver.Name {
		return newServer(r, overrides)
	}
	protocol, err := r.Catalog.Lookup(protocolName)
	if err != nil {
		return nil, err
	}
	g := &Generator{runner: r, protocol: protocol, overrides: overrides, fixed: map[string]string{}}
	for _, override := range overrides {
		if err := checkOverride(override); err != nil {
			return nil, err
		}
		path, value, _ := strings.Cut(override, "=")
		g.fixed[path] = strings.Trim(value, `"'`)
	}
	if g.isFixed("initial") && !protocol.DefaultCapabilities().InitialValues {
		return nil, fmt.Errorf("--set initial: %s declares no initial values\n  hint: keep the data in Config.Machine, and set SupportsInitialValues", protocol.Name)
	}
	if g.isFixed("swarm.nodes") && g.isFixed("cluster.nodes") {
		return nil, fmt.Errorf("--set swarm.nodes=%s: the size of the cluster is fixed by cluster.nodes\n  hint: leave out one of the two", g.fixed["swarm.nodes"])
	}
	return g, nil
}

// checkOverride returns an error if an override names something that only the generator can choose.
func checkOverride(override string) error {
	path, _, _ := strings.Cut(override, "=")
	section, _, _ := strings.Cut(path, ".")
	for _, drawn := range drawnPaths {
		if path == drawn.path || section == drawn.path && section != "parameters" && section != "cluster" && section != "swarm" {
			return fmt.Errorf("--set %s: a generated run draws `%s` itself\n  hint: %s", override, section, drawn.hint)
		}
	}
	return nil
}

// Run is a generated run.
type Run struct {
	// Required names the properties that an override expects. A sweep must decide them in some run.
	Required []string
	// Scenario has one run, whose faults and operations are written out. Its field Canonical is
	// empty, because it is expensive; runner.SingleRun fills it in.
	Scenario *spec.Scenario
	// FaultKinds lists the kinds of fault from which the run's faults were drawn.
	FaultKinds []sim.FaultClass
	// earlyLiveness is the time after the faults within which a cluster usually serves again.
	earlyLiveness time.Duration
	// earlyEnd is the time by which a cluster has usually converged, or 0 if the run cannot be
	// checked before its end.
	earlyEnd time.Duration
	// earlyTick, if not 0, replaces the tick in a run that ends early. It is only for nodes that
	// ignore the tick, and shortens the time limits of their invariants.
	earlyTick time.Duration
}

// Attempts returns the forms in which a sweep executes the run, until one passes. The last is the
// run itself. One before it ends early and has tighter limits, so its failure proves nothing.
func (r *Run) Attempts() []spec.Run {
	full := r.Scenario.Runs[0]
	if r.earlyEnd == 0 {
		return []spec.Run{full}
	}
	early := full
	early.Until, early.Liveness = r.earlyEnd, min(full.Liveness, r.earlyLiveness)
	if r.earlyTick != 0 {
		early.Cluster.Tick = r.earlyTick
	}
	if late := slices.IndexFunc(full.Script, func(o spec.Operation) bool { return o.At >= r.earlyEnd }); late >= 0 {
		early.Script = full.Script[:late]
	}
	return []spec.Run{early, full}
}

// draft holds the choices that have been made so far for one run.
type draft struct {
	*Generator
	seed   uint64
	random sim.Random
	// attempt counts the drafts of this seed from 1. The earlier ones did not fit the overrides.
	attempt int
	// specialty is the rare situation that the run is about, if any.
	specialty specialty
	configuration
	schedule
	// document is the run as a scenario, before its faults and operations are drawn.
	document spec.Mapping
}

// drawRun makes all choices of the draft, and returns its run. It returns an error if the run
// contradicts an override, or if the protocol accepts no configuration.
func (d *draft) drawRun() (*Run, error) {
	g := d.Generator
	if g.serverProtocols != nil {
		return d.drawServerRun()
	}
	if run := d.newRecipeRun(); run != nil {
		return run.draw()
	}
	d.drawSpecialty()
	configErr := d.drawConfiguration()
	d.drawSchedule()
	d.writeCluster()
	d.writeWorkload()
	d.writeLength()
	d.writeSwarm()
	scenario, err := d.parse(g.overrides)
	if err != nil {
		return nil, err // This error has a position and a hint, so it comes first.
	}
	if configErr != nil {
		return nil, fmt.Errorf("cannot generate a run of %s: %w", g.protocol.Name, configErr)
	}
	scenario.Canonical = ""
	// So far the run expects only what the user has set.
	run := &Run{Scenario: scenario, FaultKinds: scenario.Runs[0].Swarm.Faults, Required: slices.Sorted(maps.Keys(scenario.Runs[0].Expect.Properties))}
	runner.MarkRequired(scenario, nil, g.overrides)
	d.expect(&scenario.Runs[0])
	isSlow := d.drawFaults(&scenario.Runs[0])
	if !isSlow && !d.isFixed("until", "liveness", "swarm.until", "workload", "deadline", "expect") {
		run.earlyLiveness, run.earlyEnd = d.probesEnd-d.faultsEnd, d.quietEnd
		if d.hasGrayFailures || d.ownFaults == distantNode || d.hasAddedLoad {
			run.earlyLiveness = grayLivenessTimeouts * d.timeout
			run.earlyEnd = d.quietEnd + run.earlyLiveness
		} else if tick := d.config.Tick; d.specialty == rollout {
			run.earlyLiveness = max(run.earlyLiveness, rolloutRecoveryTicks*tick)
			run.earlyEnd = max(run.earlyEnd, d.faultsEnd+rolloutSettleTicks*tick)
		}
	}
	if !d.isFixed("max-steps") {
		scenario.Runs[0].MaxSteps = maxSteps(&scenario.Runs[0])
	}
	return run, nil
}

// These constants set the limit on the steps of a run.
const (
	// stepsPerEvent is the number of steps that each node may take for a tick of any node, and for an
	// operation of any client.
	stepsPerEvent = 40
	// spareSteps is added to the limit, for the bursts of messages after faults.
	spareSteps = 100_000
)

// maxSteps returns a number of steps that only a message storm lets run reach.
func maxSteps(run *spec.Run) int {
	nodes := len(run.Cluster.Nodes)
	events := nodes*int(run.Until/run.Cluster.Tick) + len(run.Script)
	return spareSteps + stepsPerEvent*nodes*events
}

// isFixed reports whether an override sets one of the given paths, or a part of one.
func (g *Generator) isFixed(paths ...string) bool {
	return slices.ContainsFunc(g.overrides, func(override string) bool { return setsAny(override, paths...) })
}

// set adds keys and their values to the top level of the scenario.
func (d *draft) set(pairs ...any) { d.document = append(d.document, pairs...) }

// parse returns the scenario with the given overrides.
func (d *draft) parse(overrides []string) (*spec.Scenario, error) {
	return d.runner.Parse("generated:"+d.protocol.Name, strings.NewReader(d.document.YAML()), overrides...)
}

// percent returns a share in the scenario language.
func percent(n int) string { return strconv.Itoa(n) + "%" }

// uniform returns a uniform distribution in the scenario language.
func uniform(low, high time.Duration) spec.Mapping {
	return spec.Mapping{"uniform", []time.Duration{low, high}}
}

// below returns a random number from 0 to n-1.
func (d *draft) below(n int) int { return int(network.Below(&d.random, uint64(n))) }

// oneIn returns true with the probability 1/n.
func (d *draft) oneIn(n int) bool { return d.below(n) == 0 }

// between returns a random duration from low to high, in whole microseconds.
func (d *draft) between(low, high time.Duration) time.Duration {
	return network.Between(&d.random, low, high).Truncate(time.Microsecond)
}

// pick returns one of the given values at random.
func pick[T any](d *draft, values ...T) T { return values[d.below(len(values))] }
