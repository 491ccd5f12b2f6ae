// Package plan holds what all generators of runs share: the draft with its random stream and the user's overrides, and the result.
package plan

import (
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// A Generator draws the runs of a product.
type Generator struct {
	// Subject, if it has a name, is no protocol of the catalogue, and gets all its runs from this generator. Without one,
	// Draw is offered each seed of every protocol.
	Subject protocols.Protocol
	// Draw returns nil if it leaves the seed to the general planner.
	Draw func(*Draft) (*Run, error)
	// Takes reports whether an override sets something of the Subject that the general planner would refuse.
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

// Fix returns what the overrides set.
func Fix(overrides []string) Fixed {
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

// Lab is the part of a runner.Runner that a draft uses.
type Lab interface {
	Parse(file string, reader io.Reader, overrides ...string) (*spec.Scenario, error)
	Swarm(run spec.Run, seed uint64) spec.Run
}

// A Draft is the beginning of one run.
type Draft struct {
	Fixed
	Lab      Lab
	Protocol protocols.Protocol
	Seed     uint64
	// Attempt counts the drafts of this seed from 1. The earlier ones did not fit the overrides.
	Attempt int
	// IsSafetyOnly is true if a correct cluster may make no progress under the overrides.
	IsSafetyOnly bool
	Random       sim.Random
	// document is the run as a scenario, before its faults and operations are drawn.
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

// Parse returns the scenario with the given overrides.
func (d *Draft) Parse(overrides []string) (*spec.Scenario, error) {
	return d.Lab.Parse("generated:"+d.Protocol.Name, strings.NewReader(d.document.YAML()), overrides...)
}

// Below returns a random number from 0 to n-1.
func (d *Draft) Below(n int) int { return int(network.Below(&d.Random, uint64(n))) }

// OneIn returns true with the probability 1/n.
func (d *Draft) OneIn(n int) bool { return d.Below(n) == 0 }

// Between returns a random duration from low to high, in whole microseconds.
func (d *Draft) Between(low, high time.Duration) time.Duration {
	return network.Between(&d.Random, low, high).Truncate(time.Microsecond)
}

// Pick returns one of the given values at random.
func (d *Draft) Pick[T any](values ...T) T { return values[d.Below(len(values))] }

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
