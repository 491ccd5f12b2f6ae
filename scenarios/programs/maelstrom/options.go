// Package maelstrom turns the options of `maelstrom test` into a scenario, whose nodes are an external
// program. Package protocols/support/maelstrom has the messages that such a program speaks.
package maelstrom

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/checker/history/workloads"
	"quorumlab/scenarios/runner"
	"quorumlab/sim"
)

// Options describes a test's workload, cluster and faults. The fields have the names and the units of
// Maelstrom's options, and errors call them by those names.
type Options struct {
	// Workload is one of workloads.Names.
	Workload string
	// Topology selects the neighbours in the workload broadcast.
	Topology string
	// Nodes names the nodes.
	Nodes []string
	// NodeCount is the number of nodes if Nodes is empty. They are named n0, n1 and so on.
	NodeCount int
	// Concurrency is the number of clients, such as "10", or "2n" for two at each node.
	Concurrency string
	// Rate is the number of requests per second, of all clients together.
	Rate float64
	// TimeLimit is how long requests and faults go on.
	TimeLimit time.Duration
	// Latency is the mean delay between nodes in milliseconds.
	Latency int
	// LatencyDist is "constant", "uniform" or "exponential".
	LatencyDist string
	// Nemesis holds some of FaultNames.
	Nemesis []string
	// NemesisInterval is the mean time until a partition begins or heals.
	NemesisInterval time.Duration
	// Availability is the fraction of requests that must succeed, or "total", or "".
	Availability string
	// ConsistencyModels names the isolation levels that transactions must satisfy.
	ConsistencyModels []string
	// Allow is as in spec.Program. Maelstrom does not have this option.
	Allow []string
	// Forbid is as in spec.Program. Maelstrom does not have this option.
	Forbid []string
	// KeyCount is the number of keys that are in use at a time.
	KeyCount int
	// MaxTxnLength is as in spec.Program.
	MaxTxnLength int
	// MaxWritesPerKey is as in spec.Program.
	MaxWritesPerKey int
	// Disk is as in spec.Program. Maelstrom does not have this option.
	Disk bool
	// Streams is as in spec.Program. Maelstrom does not have this option.
	Streams bool
	// NoServices is as in spec.Program. Maelstrom does not have this option.
	NoServices bool
	// IsPreempted adds the fault preempt to those of Nemesis.
	IsPreempted bool
}

// NoFaults is the value of --nemesis that injects no faults.
const NoFaults = "none"

// FaultNames returns the values that --nemesis accepts.
func FaultNames() []string {
	return []string{NoFaults, "partition", "links", "pause", "slow", "clock", "crash", "disk"}
}

// FormatSeconds formats d as Maelstrom's options give a time: as a number of seconds.
func FormatSeconds(d time.Duration) string { return strconv.FormatFloat(d.Seconds(), 'f', -1, 64) }

// Validate returns an error for an option that is out of range or would have no effect. given reports
// whether the user has set the option with a name such as "key-count".
func (o *Options) Validate(given func(option string) bool) error {
	return cmp.Or(o.validateValues(), o.validateCombination(given))
}

// errorWithHint returns an error that is followed by a line of advice.
func errorWithHint(hint, format string, args ...any) error {
	return fmt.Errorf("%s\n  hint: %s", fmt.Sprintf(format, args...), hint)
}

// validateValues returns an error for a flag whose value is out of range.
func (o *Options) validateValues() error {
	limit := o.TimeLimit
	_, isFraction := o.okFraction()
	switch {
	case limit < time.Second || limit > time.Hour:
		return fmt.Errorf("--time-limit %v: expected 1 to 3600 seconds", FormatSeconds(limit))
	case o.NemesisInterval < 10*time.Millisecond || o.NemesisInterval > time.Hour:
		return fmt.Errorf("--nemesis-interval %v: expected 0.01 to 3600 seconds", FormatSeconds(o.NemesisInterval))
	case !(o.Rate == 0 || o.Rate >= 0.1 && o.Rate*limit.Seconds() <= 200_000):
		return fmt.Errorf("--rate %v: expected 0, or from 0.1 up to 200000 requests within --time-limit", o.Rate)
	case slices.ContainsFunc(o.Nodes, func(name string) bool { return strings.Trim(name, "0123456789") == "" }):
		return errorWithHint("--node-count takes a number", "--nodes %s: expected names, such as n1,n2", strings.Join(o.Nodes, ","))
	case o.clientCount() < 1 || o.clientCount() > 2000:
		return fmt.Errorf("--concurrency %s: expected 1 to 2000 clients, as a number such as 10 or a multiple of the nodes such as 2n", o.Concurrency)
	case o.Availability != "" && !isFraction:
		return fmt.Errorf("--availability %s: expected total, or a number from 0 to 1", o.Availability)
	case len(o.ConsistencyModels) == 0:
		return errors.New("--consistency-models is empty")
	}
	return nil
}

// validateCombination returns an error for a flag that would have no effect.
func (o *Options) validateCombination(given func(option string) bool) error {
	w := workloads.ByName(o.Workload)
	for _, name := range []string{"consistency-models", "allow", "forbid", "max-txn-length", "max-writes-per-key"} {
		if given(name) && w.Model == nil {
			return errorWithHint("leave it out", "--%s applies to txn-list-append and txn-rw-register, not to %s", name, w.Name)
		}
	}
	switch {
	case given("key-count") && w.Model == nil && w.Name != workloads.Registers && w.Name != "kafka":
		return errorWithHint("leave it out", "--key-count: the workload %s has no keys", w.Name)
	case given("nodes") && given("node-count"):
		return errorWithHint("leave one out", "--nodes cannot be combined with --node-count")
	case given("topology") && w.Name != workloads.Broadcast:
		return errorWithHint("leave it out", "--topology applies to broadcast, not to %s", w.Name)
	case given("latency-dist") && o.LatencyDist != "constant" && o.Latency == 0:
		return errorWithHint("add --latency", "--latency-dist %s needs a mean latency", o.LatencyDist)
	case given("nemesis-interval") && !o.hasOnlyPartitions():
		return errorWithHint("for other faults, use --set swarm.every=10s", "--nemesis-interval needs --nemesis partition")
	case slices.Contains(o.Nemesis, "disk") && !o.Disk:
		return errorWithHint("add --disk", "--nemesis disk: the program has no disk")
	}
	return nil
}

// Remarks returns a sentence for each flag that has little or no effect on a single node. Maelstrom
// accepts these flags, so they are not refused.
func (o *Options) Remarks(given func(option string) bool) (remarks []string) {
	if len(o.nodeNames()) > 1 {
		return nil
	}
	for _, kind := range o.faultKinds() {
		if given("nemesis") && (kind == "partition" || kind == "links") {
			remarks = append(remarks, "--nemesis "+kind+" has no effect on a single node, because it never affects clients or services")
		}
	}
	if o.Latency > 0 {
		remarks = append(remarks, "with a single node, --latency delays only messages to and from services such as lin-kv")
	}
	if given("topology") {
		remarks = append(remarks, "--topology has no effect on a single node, which has no neighbours")
	}
	return remarks
}

// MissingFaults returns the kinds of fault that --nemesis asks for, but that never happened in a run.
// It leaves out those that have a remark because there is only one node.
func (o *Options) MissingFaults(result *runner.Result) []string {
	return slices.DeleteFunc(o.faultKinds(), func(kind string) bool {
		for i, entry := range result.Run.Timeline {
			if string(entry.Action.Kind()) == kind && result.Playback.Firings[i].HasFired {
				return true
			}
		}
		return len(o.nodeNames()) == 1 && (kind == "partition" || kind == "links")
	})
}

// nodeNames returns the names of the nodes.
func (o *Options) nodeNames() []string {
	if len(o.Nodes) > 0 {
		return o.Nodes
	}
	names := make([]string, o.NodeCount)
	for i := range names {
		names[i] = "n" + strconv.Itoa(i)
	}
	return names
}

// clientCount returns the number of clients that --concurrency asks for, or 0 if it is malformed.
func (o *Options) clientCount() int {
	digits, isPerNode := strings.CutSuffix(o.Concurrency, "n")
	count, _ := strconv.ParseUint(digits, 10, 16)
	if isPerNode {
		return int(count) * len(o.nodeNames())
	}
	return int(count)
}

// okFraction returns the fraction that --availability asks for, and whether it is valid.
func (o *Options) okFraction() (float64, bool) {
	if o.Availability == "total" {
		return 1, true
	}
	fraction, err := strconv.ParseFloat(o.Availability, 64)
	return fraction, err == nil && fraction >= 0 && fraction <= 1
}

// faultKinds returns the kinds of fault that --nemesis asks for, sorted and without repetitions.
func (o *Options) faultKinds() []string {
	return slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(o.Nemesis))), func(kind string) bool { return kind == NoFaults })
}

// hasOnlyPartitions reports whether --nemesis asks for Maelstrom's own nemesis.
func (o *Options) hasOnlyPartitions() bool {
	return slices.Equal(o.faultKinds(), []string{string(sim.FaultPartition)})
}
