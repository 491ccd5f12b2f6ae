package maelstrom

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"quorumlab/checker/expect"
	"quorumlab/checker/history"
	"quorumlab/checker/history/workloads"
	"quorumlab/checker/property"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// minLatency replaces a latency of 0. Computation takes no virtual time, so a node that polls a
// service would otherwise keep time from advancing.
const minLatency = 500 * time.Microsecond

// Scenario returns the scenario that tests the program in the file bin. o must be valid.
// Each override has the form path=value.
func (o *Options) Scenario(r *runner.Runner, bin string, overrides ...string) (*spec.Scenario, error) {
	text := o.document(bin).YAML()
	scenario, err := r.Parse("--bin", strings.NewReader(text), overrides...)
	if err != nil || !scenario.HasSwarm() || !o.fixesTiming(overrides) {
		return scenario, err
	}
	return r.Parse("--bin", strings.NewReader(text), append(slices.Clone(overrides), "swarm.fixed-timing=true")...)
}

// fixesTiming reports whether the user has chosen latencies, which random faults must then not replace, and has not said otherwise.
func (o *Options) fixesTiming(overrides []string) bool {
	sets := func(path string) bool {
		return slices.ContainsFunc(overrides, func(override string) bool { return strings.HasPrefix(override, path) })
	}
	return (o.Latency > 0 || sets("links") || sets("cluster.disk") || sets("cluster=")) && !sets("swarm.fixed-timing")
}

// SaveScenario writes a result of Options.Scenario to the named file, and creates its folder.
func SaveScenario(scenario *spec.Scenario, file string) error {
	folder := filepath.Dir(file)
	if err := os.MkdirAll(folder, 0o777); err != nil {
		return err
	}
	saved, err := scenario.WithAbsolutePaths()
	if err != nil {
		return err
	}
	return os.WriteFile(file, []byte(saved.YAML()), 0o666)
}

// document has only the keys that the options determine. The decoder derives the rest, such as the
// node of each client, after the overrides have been applied.
func (o *Options) document(bin string) spec.Mapping {
	w, names, limit := workloads.ByName(o.Workload), o.nodeNames(), o.TimeLimit
	timeout, mix := 5*time.Second, spec.Mapping{"read", 1, "write", 1}
	if w.Name == workloads.Registers {
		timeout, mix = max(time.Second, 10*time.Duration(o.Latency)*time.Millisecond), spec.Mapping{"read", 2, "write", 1, "cas", 1}
	}
	until := limit + timeout + time.Second // The last request may take its whole timeout.
	if w.FinalRequests != nil {
		program := spec.Program{TimeLimit: limit}
		until = limit + 11*time.Second + program.FinalRequestLead() // The nodes get 10 s to converge, as in Maelstrom.
	}
	title := fmt.Sprintf("%s on %d node", filepath.Base(bin), len(names))
	if len(names) > 1 {
		title += "s"
	}
	document := spec.Mapping{
		"name", w.Name,
		"title", title,
		"protocol",
		spec.Mapping{
			"program", bin, "workload", w.Name, "topology", o.Topology, "time-limit", limit,
			"max-txn-length", o.MaxTxnLength, "max-writes-per-key", o.MaxWritesPerKey,
			"disk", o.Disk, "streams", o.Streams, "no-services", o.NoServices,
			"allow", o.Allow, "forbid", o.Forbid,
		},
		"cluster",
		spec.Mapping{"nodes", names},
		"links",
		spec.Mapping{"delay", o.delay()},
		"clients",
		[]spec.Mapping{{"count", o.clientCount(), "timeout", timeout}},
		"until", until,
		"workload", o.requests(mix),
	}
	if len(o.faultKinds()) > 0 || o.IsPreempted {
		document = append(document, "swarm", o.swarm())
	}
	if expected := o.expectations(o.isolationLevels()); len(expected) > 0 {
		document = append(document, "expect", spec.Mapping{"all", expected})
	}
	return document
}

// delay returns the distribution of the delay between nodes.
func (o *Options) delay() spec.Mapping {
	mean := max(minLatency, time.Duration(o.Latency)*time.Millisecond)
	if o.LatencyDist == "uniform" {
		return spec.Mapping{"uniform", []time.Duration{0, 2 * mean}}
	}
	return spec.Mapping{o.LatencyDist, mean}
}

// requests returns the section `workload`.
func (o *Options) requests(mix spec.Mapping) spec.Mapping {
	if o.Rate == 0 {
		return spec.Mapping{"script", []spec.Mapping{}}
	}
	interval := time.Duration(float64(o.clientCount()) * float64(time.Second) / o.Rate)
	return spec.Mapping{"random", spec.Mapping{"rate", "1/" + interval.String(), "until", o.TimeLimit, "keys", o.KeyCount, "mix", mix}}
}

// swarm returns the section `swarm`.
func (o *Options) swarm() spec.Mapping {
	kinds, limit := o.faultKinds(), o.TimeLimit
	if o.IsPreempted {
		kinds = append(kinds, string(sim.FaultPreempt))
	}
	if len(o.faultKinds()) == 0 {
		return spec.Mapping{"faults", kinds, "from", time.Duration(0), "until", limit, "fixed-timing", true}
	}
	if o.hasOnlyPartitions() {
		return spec.Mapping{"faults", kinds, "from", time.Duration(0), "until", limit, "interval", o.NemesisInterval, "fixed-timing", true}
	}
	down := max(1, (len(o.nodeNames())-1)/2) // One or two nodes have no minority, but must have crashes and pauses too.
	if o.Disk {
		down = len(o.nodeNames()) // Without a disk, no program could survive that.
	}
	return spec.Mapping{"faults", kinds, "from", min(time.Second, limit/2), "until", limit, "down", down}
}

// isolationLevels returns our names for ConsistencyModels, which has Elle's.
func (o *Options) isolationLevels() (names []string) {
	for _, name := range o.ConsistencyModels {
		level, _ := history.LevelByName(history.ElleLevelName(name)) // The flag accepts no other name.
		names = append(names, level.Name)
	}
	return names
}

// expectations returns the section `expect.all`, with the given isolation levels.
func (o *Options) expectations(levels []string) (entries spec.Mapping) {
	if strictest := property.StrictestIsolation(); !slices.Equal(levels, []string{strictest}) {
		for _, level := range history.Levels() {
			if slices.Contains(levels, level.Name) {
				entries = append(entries, level.Name, expect.Holds)
			} else if level.Name == strictest {
				entries = append(entries, level.Name, expect.Any)
			}
		}
	}
	if fraction, isGiven := o.okFraction(); isGiven {
		entries = append(entries, "stats", spec.Mapping{string(expect.OKFraction), fmt.Sprintf(">= %.4f%%", 100*fraction)})
	}
	return entries
}
