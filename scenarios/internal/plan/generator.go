package plan

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// A Generator draws the runs of one subject, so that a sweep needs no scenario. A run is a pure function of the subject, the seed and
// the user's overrides, and is an ordinary scenario. It is safe for concurrent use.
type Generator struct {
	planner  *Planner
	protocol protocols.Protocol
	fixed    Fixed
	// own is the zero value unless a kit draws all outlines.
	own Outliner
}

// SubjectNames returns the names for which runs can be generated: those of the protocols, and those that a kit adds.
func (p *Planner) SubjectNames() []string {
	names := p.catalog.Names()
	for _, outliner := range p.outliners {
		if outliner.Subject.Name != "" {
			names = append(names, outliner.Subject.Name)
		}
	}
	return names
}

// drawnPaths lists the paths of a scenario that cannot be overridden, with what to do instead. The
// rest of a run depends on their values, or the generator replaces them.
var drawnPaths = []struct{ path, hint string }{
	{"parameters", "set one parameter at a time, as in parameters.reads=local"},
	{"cluster", "set one value at a time, as in cluster.nodes=5"},
	{"swarm", "set one value at a time, as in swarm.down=1"},
	{"swarm.fixed-timing=false", "set links.delay or cluster.disk.latency"},
	{"protocol", "name the other protocol instead"},
	{"timeline", "set swarm.faults, or write a scenario"},
	{"applications", "write a scenario"},
	{"runs", "set the value at the top level"},
	{"name", "write a scenario"},
}

// NewGenerator returns a generator of runs for the named protocol. Each override has the form path=value, and
// fixes a value of the scenario in all runs. It returns an error if the protocol is unknown, or if
// an override names something that only the generator can choose.
func (p *Planner) NewGenerator(protocolName string, overrides []string) (*Generator, error) {
	g := &Generator{planner: p, fixed: fix(overrides)}
	for _, outliner := range p.outliners {
		if outliner.Subject.Name == protocolName && protocolName != "" {
			g.own, g.protocol = outliner, outliner.Subject
			return g, checkOverrides(slices.DeleteFunc(slices.Clone(overrides), outliner.Takes))
		}
	}
	var err error
	if g.protocol, err = p.catalog.Lookup(protocolName); err != nil {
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
			if override == drawn.path || path == drawn.path || section == drawn.path && section != "parameters" && section != "cluster" && section != "swarm" {
				return fmt.Errorf("--set %s: a generated run draws `%s` itself\n  hint: %s", override, section, drawn.hint)
			}
		}
	}
	return nil
}

// These constants limit how often a run is drawn again because it does not fit the overrides.
const (
	// maxRunDraws is enough to find the rarest size of a cluster.
	maxRunDraws = 1000
	// maxEqualErrors is the number of draws after which an error that has never varied is taken to
	// be independent of them.
	maxEqualErrors = 30
)

// Draw returns the run of a seed, which must be executed with the same seed. If the run contradicts
// an override, for example because it lacks a node that the override names, it is drawn again. Draw
// returns an error if an override is invalid or no run fits it, or if the protocol accepts no
// configuration.
func (g *Generator) Draw(seed uint64) (*Run, error) {
	random := sim.Stream(seed, "generate "+g.protocol.Name, 0)
	var firstProblem *spec.Problem
	hasVaried := false
	for attempt := 1; ; attempt++ {
		d := g.newDraft(seed)
		d.Attempt, d.Random = attempt, random
		outline, err := g.drawOutline(d)
		if err == nil {
			return g.finish(outline, seed), nil
		}
		problem, isProblem := errors.AsType[*spec.Problem](err)
		if !isProblem {
			return nil, err
		}
		if firstProblem == nil {
			firstProblem = problem
		}
		hasVaried = hasVaried || problem.Message != firstProblem.Message
		if len(g.fixed.Overrides) == 0 || attempt == maxRunDraws || attempt == maxEqualErrors && !hasVaried {
			return nil, d.explain(problem)
		}
		random = d.Random
	}
}

func (g *Generator) newDraft(seed uint64) *Draft {
	return &Draft{Fixed: g.fixed, Protocol: g.protocol, Seed: seed, IsSafetyOnly: g.SafetyOnlyOverride() != "", planner: g.planner}
}

func (g *Generator) drawOutline(d *Draft) (*Outline, error) {
	if g.own.Draw != nil {
		return g.own.Draw(d)
	}
	for _, outliner := range g.planner.outliners {
		if outliner.Subject.Name != "" {
			continue
		} else if outline, err := outliner.Draw(d); outline != nil || err != nil {
			return outline, err
		}
	}
	return (&protocolDraft{Draft: d}).drawOutline()
}

func (g *Generator) finish(o *Outline, seed uint64) *Run {
	run := g.planner.complete(*o, seed)
	run.Unchecked = nil // What has been waived was the planner's expectation, not the user's.
	run.MaxSteps = cmp.Or(run.MaxSteps, maxSteps(&run, o.StepsPerSecond))
	return &Run{&spec.Scenario{Heading: o.heading, Runs: []spec.Run{run}}, o.Sweep}
}
