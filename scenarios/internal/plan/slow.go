package plan

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"quorumlab/checker/expect"
	"quorumlab/checker/property"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/internal/swarm"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// A cluster whose servers are far apart or have slow disks is still healthy, and must keep its
// leader and its sessions. Runs with random faults cannot show that, because a fault excuses every
// election and every lost connection. For some seeds a sweep therefore adds a run that is slow and
// mostly free of faults.

// The parameters of a slow run, the variant of a run whose links and disks have high latencies.
const (
	// One seed in slowSeeds, on average, also gets a run with slow links and disks.
	slowSeeds = 4
	// maxRoundTrip is the longest round trip between two nodes in a run with slow links.
	maxRoundTrip = 300 * time.Millisecond
	// maxFsync is the longest fsync in a run with slow disks.
	maxFsync = time.Second
	// slowPhaseLatencies sets the length of a run with slow links and disks: half of the run lasts
	// at least this many times as long as one commit takes. With slow disks nearly half of Raft's
	// elections end in a split vote, and this leaves time for twenty elections.
	slowPhaseLatencies = 60
	// slowPhaseTimeouts is the least length of that half in the longest timeout, because a recovery may wait for several.
	slowPhaseTimeouts = 5
	// slowOperations is roughly the most operations that each client starts in a run with slow
	// links and disks.
	slowOperations = 40
)

// SlowSwarm returns a variant of a run whose links and disks have high, random latencies, to expose code that assumes a fast
// network. It reports false for most seeds. It also does if the protocol does not say how its timeouts depend on latency
// (protocols.Timeouts.Latencies), or if nodes have parameters of their own, which may be such timeouts.
func (p *Planner) SlowSwarm(original spec.Run, seed uint64) (spec.Run, bool) {
	random := swarm.StreamOf(&original, seed, "slow")
	if !random.OneIn(slowSeeds) || len(swarm.InitialEdits(&original)) > 0 {
		return spec.Run{}, false
	}
	original.Required = nil // The seed's ordinary swarm already checks or reports each expectation.
	s, run := p.settle(outlineOf(original), seed)
	run.Unchecked = nil
	if minimumTimeouts(s.protocol, run.Parameters) == nil {
		return spec.Run{}, false
	}
	s.Random = random
	return s.slow(run), true
}

// minimumTimeouts returns how many commit latencies each of a protocol's timeouts must cover, or nil if that is unknown.
func minimumTimeouts(protocol protocols.Protocol, given map[string]string) map[string]int {
	parameters, err := protocols.ParameterValues(protocol, given)
	if err != nil || protocol.Timeouts.Latencies == nil {
		return nil
	}
	return protocol.Timeouts.Latencies(parameters)
}

// slow completes a run with high latencies. It raises the protocol's timeouts to suit them, but keeps the length of a tick. The only
// fault is a crash halfway through, if the run allows crashes.
func (s *stages) slow(run spec.Run) spec.Run {
	delay, fsync := s.slowDelay(maxRoundTrip/2), s.slowDelay(maxFsync)
	run.Links.Default = network.Conditions{Delay: delay, ReorderDelay: run.Links.Default.ReorderDelay}
	run.Links.Between, run.Links.ClientLoss, run.Cluster.Disk.Latency = nil, 0, fsync
	latency := CommitLatency(delay.Max, fsync.Max)
	var longest time.Duration
	run.Parameters, longest = RaiseTimeouts(s.protocol, run.Parameters, run.Cluster.Tick, latency)
	half := max(slowPhaseLatencies*(latency+run.Cluster.Tick), slowPhaseTimeouts*longest, run.Until)
	run = stretched(s.withOperations(run), 2*half, longest)
	run.Liveness = 0
	if len(run.Script) > 0 {
		run.Liveness = half
	}
	expected := spec.Overlay(run.Expect.Properties)
	maps.DeleteFunc(expected, func(name, _ string) bool { return property.NeedsEnd(name) || name == property.SessionExpiry }) // The clients are busy until the end.
	if s.protocol.HasLeader() {
		expected[property.Liveness] = expect.Holds
	}
	switch {
	case !slices.Contains(run.Swarm.Faults, sim.FaultCrash):
	case s.protocol.Lab.Applications > 0 && s.OneIn(2):
		for _, node := range run.Cluster.Nodes[len(run.Servers()):] {
			run.Timeline = append(run.Timeline, spec.Entry{At: half, Action: spec.Crash{Node: spec.Target{Node: node.ID}, Power: s.OneIn(2)}})
		}
		run.Liveness, expected[property.SessionExpiry] = 0, expect.Holds
	case s.protocol.HasLeader() && swarm.ProgressesWithout(&run, s.protocol, run.Cluster.Voters()[0]):
		run.Timeline = []spec.Entry{{At: half, Action: spec.Crash{Node: spec.Target{Role: spec.Leader}, Power: s.OneIn(2)}}}
	}
	run.Expect.Properties, run.Swarm = expected, spec.Swarm{}
	return run
}

// slowDelay returns a uniform distribution of delays whose range is chosen at random and does not
// exceed limit. In a quarter of the cases the range ends exactly at limit. In half of the cases it
// is narrow, with ends at most 10% apart.
func (s *stages) slowDelay(limit time.Duration) network.Distribution {
	longest := limit
	if s.Below(4) != 0 {
		longest = s.LogUniform(limit/32, limit)
	}
	if s.Below(2) == 0 {
		return network.UniformDelay(s.Between(longest*9/10, longest), longest)
	}
	return network.UniformDelay(s.Between(longest/100, longest), longest)
}

// RaiseTimeouts returns the given parameters, with longer values for the timeouts that are too short if a commit takes
// commitLatency. It also returns the longest of those minimums.
func RaiseTimeouts(protocol protocols.Protocol, given map[string]string, tick, commitLatency time.Duration) (raised map[string]string, longest time.Duration) {
	values, _ := protocols.ParameterValues(protocol, given) // If one is invalid, there are no minimums.
	minimums, raised := minimumTimeouts(protocol, given), spec.Overlay(given)
	for _, name := range slices.Sorted(maps.Keys(minimums)) {
		needed := int((time.Duration(minimums[name])*commitLatency+tick-1)/tick) + 2 // A timer that counts ticks may fire up to a tick early.
		if value, _ := strconv.Atoi(values[name]); value < needed {
			raised[name] = strconv.Itoa(needed)
		}
		longest = max(longest, time.Duration(needed)*tick)
	}
	return raised, longest
}

// stretched returns a run that ends at newEnd, with some of its operations spread evenly over that time. Its clients wait at least
// twice as long as the protocol's longest timeout.
func stretched(run spec.Run, newEnd, protocolTimeout time.Duration) spec.Run {
	run.Until, run.Deadline = newEnd, max(run.Deadline, protocolTimeout)
	run.Clients = slices.Clone(run.Clients)
	for i := range run.Clients {
		run.Clients[i].Timeout = max(run.Clients[i].Timeout, 2*protocolTimeout)
	}
	step := max(1, len(run.Script)/max(1, slowOperations*len(run.Clients)))
	var script []spec.Operation
	for i := 0; i < len(run.Script); i += step {
		operation := run.Script[i]
		operation.At = (newEnd / time.Duration(len(run.Script)) * time.Duration(i)).Truncate(time.Microsecond)
		script = append(script, operation)
	}
	run.Script = script
	return run
}
