package plan

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// An Outliner draws the outlines of a product's runs.
type Outliner struct {
	// Subject, if it has a name, is no protocol of the catalogue, and gets all its outlines from Draw. Without one,
	// Draw is offered each seed of every protocol.
	Subject protocols.Protocol
	// Draw returns nil if it leaves the seed to the planner.
	Draw func(*Draft) (*Outline, error)
	// Takes reports whether an override sets something of the Subject that the planner would refuse for a protocol.
	Takes func(override string) bool
	// MaySlow reports whether one of the overrides may keep the Subject from recovering in time.
	MaySlow func(fixed Fixed, override string) bool
}

// Fixed holds what a user has set.
type Fixed struct {
	// Overrides have the form path=value.
	Overrides []string
	// Values maps the path of each to its value.
	Values map[string]string
}

// fix returns what the overrides set.
func fix(overrides []string) Fixed {
	f := Fixed{overrides, map[string]string{}}
	for _, override := range overrides {
		path, value, _ := strings.Cut(override, "=")
		f.Values[path] = strings.Trim(value, `"'`)
	}
	return f
}

// IsFixed reports whether an override sets one of the given paths, or a part of one.
func (f Fixed) IsFixed(paths ...string) bool {
	return slices.ContainsFunc(f.Overrides, func(override string) bool { return SetsAny(override, paths...) })
}

// SetsAny reports whether an override sets one of the given paths, or a part of one.
func SetsAny(override string, paths ...string) bool {
	return slices.ContainsFunc(paths, func(path string) bool {
		return strings.HasPrefix(override, path+"=") || strings.HasPrefix(override, path+".")
	})
}

// A Draft is an outline that is being drawn.
type Draft struct {
	Fixed
	Protocol protocols.Protocol
	Seed     uint64
	// Attempt counts the drafts of this seed from 1. The earlier ones did not fit the overrides.
	Attempt int
	// IsSafetyOnly is true if a correct cluster may make no progress under the overrides.
	IsSafetyOnly bool
	sim.Random
	planner *Planner
	// document has the keys of a scenario, so that the user's overrides and all defaults apply to it.
	document spec.Mapping
}

// Set adds keys and their values to the top level of the scenario.
func (d *Draft) Set(pairs ...any) { d.document = append(d.document, pairs...) }

// SetProtocol writes the protocol, the applications and their parameters.
func (d *Draft) SetProtocol(parameters map[string]string, applications spec.Applications) {
	d.Set("name", "generated-"+d.Protocol.Name, "protocol", d.Protocol.Name, "parameters", parameters)
	if len(applications) > 0 {
		d.Set("applications", map[string][]string(applications))
	}
}

// Build returns the outline of what has been set, with the overrides. So far it expects only what the user has.
func (d *Draft) Build() (*Outline, error) {
	scenario, err := spec.Build(d.document, *d.planner.vocabulary, d.Overrides...)
	if err != nil {
		return nil, err
	}
	spec.MarkRequired(scenario, nil, d.Overrides)
	o := &Outline{Run: scenario.Runs[0], KeepsParameters: true, HasFinalReads: true, heading: scenario.Heading}
	o.FaultKinds, o.Required = o.Run.Swarm.Faults, slices.Sorted(maps.Keys(o.Run.Expect.Properties))
	return o, nil
}

// DrawLatency returns a distribution of latencies up to longest. Most are wide, because that reorders events.
func (d *Draft) DrawLatency(longest time.Duration) spec.Mapping {
	shortest := longest / d.Pick[time.Duration](2, 10, 30, 30)
	return Uniform(shortest.Truncate(time.Microsecond), longest.Truncate(time.Microsecond))
}

// CommitLatency returns the longest time that a round trip and two fsyncs take without faults.
func CommitLatency(delayMax, fsyncMax time.Duration) time.Duration { return 2 * (delayMax + fsyncMax) }

// Percent returns a share in the scenario language.
func Percent(n int) string { return strconv.Itoa(n) + "%" }

// Uniform returns a uniform distribution in the scenario language.
func Uniform(low, high time.Duration) spec.Mapping {
	return spec.Mapping{"uniform", []time.Duration{low, high}}
}

// NumberedKeys returns the section `initial` for count keys with the same value. Each name is the prefix and a number from 1.
func NumberedKeys(prefix string, count int, value any) (section spec.Mapping) {
	for i := range count {
		section = append(section, prefix+strconv.Itoa(i+1), value)
	}
	return section
}
