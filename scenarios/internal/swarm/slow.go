package swarm

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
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

// DrawSlow returns a copy of original whose links and disks have high, random latencies, to expose
// code that assumes a fast network. It raises the protocol's timeouts to suit these latencies, but
// keeps the length of a tick. The only fault is a crash halfway through the run, if the scenario
// allows crashes.
//
// drawn is false for most seeds, which get no such run. It is also false if the protocol does not
// say how its timeouts depend on latency (protocols.Timeouts.Latencies), or if nodes have
// parameters of their own, which may be such timeouts.
func DrawSlow(original spec.Run, protocol protocols.Protocol, seed uint64) (run spec.Run, drawn bool) {
	s := &swarm{run: &original, protocol: protocol, random: streamOf(&original, seed, "slow")}
	if s.below(slowSeeds) != 0 || s.protocol.Timeouts.Latencies == nil || len(initialEdits(&original)) > 0 {
		return run, false
	}
	mayCrash := s.allows(sim.FaultCrash)
	run = Draw(original, protocol, seed)
	s.run = &run
	parameters, err := protocols.ParameterValues(s.protocol, run.Parameters)
	timeouts := s.protocol.Timeouts.Latencies(parameters)
	if err != nil || timeouts == nil {
		return run, false
	}
	latency := s.slowDown()
	longest := s.raiseTimeouts(parameters, timeouts, latency)
	half := max(slowPhaseLatencies*(latency+run.Cluster.Tick), slowPhaseTimeouts*longest, original.Until)
	s.stretchWorkload(2*half, longest)
	run.Timeline, run.Liveness = nil, 0
	if len(run.Script) > 0 {
		run.Liveness = half
	}
	if mayCrash {
		s.crashOnce(half)
	}
	return run, true
}

// slowDown gives the run random, long delays for its links and disks. It returns the longest commit
// latency that they allow: one round trip, and an fsync that has to wait for the one before it.
func (s *swarm) slowDown() time.Duration {
	delay, fsync := s.slowDelay(maxRoundTrip/2), s.slowDelay(maxFsync)
	links := &s.run.Links
	links.Default = network.Conditions{Delay: delay, ReorderDelay: links.Default.ReorderDelay}
	links.Between, links.ClientLoss = nil, 0
	s.run.Cluster.Disk.Latency = fsync
	return 2*delay.Max + 2*fsync.Max
}

// slowDelay returns a uniform distribution of delays whose range is chosen at random and does not
// exceed limit. In a quarter of the cases the range ends exactly at limit. In half of the cases it
// is narrow, with ends at most 10% apart.
func (s *swarm) slowDelay(limit time.Duration) network.Distribution {
	longest := limit
	if s.below(4) != 0 {
		longest = s.logUniform(limit/32, limit)
	}
	if s.below(2) == 0 {
		return network.UniformDelay(s.between(longest*9/10, longest), longest)
	}
	return network.UniformDelay(s.between(longest/100, longest), longest)
}

// raiseTimeouts lengthens the protocol's timeouts that are too short for a cluster in which a
// commit takes commitLatency. Both maps are keyed by parameter name: parameters gives the current
// timeouts in ticks, and minimums says how many commit latencies each must cover. It returns the
// longest of these minimum timeouts.
func (s *swarm) raiseTimeouts(parameters map[string]string, minimums map[string]int, commitLatency time.Duration) (longest time.Duration) {
	tick := s.run.Cluster.Tick
	raised := map[string]string{}
	maps.Copy(raised, s.run.Parameters)
	for _, name := range slices.Sorted(maps.Keys(minimums)) {
		needed := int((time.Duration(minimums[name])*commitLatency+tick-1)/tick) + 2
		if given, _ := strconv.Atoi(parameters[name]); given < needed {
			raised[name] = strconv.Itoa(needed)
		}
		longest = max(longest, time.Duration(needed)*tick)
	}
	s.run.Parameters = raised
	return longest
}

// stretchWorkload adapts a run's clients to slow links and disks. It makes the run end at newEnd,
// and spreads a subset of its operations evenly over that time. It also raises the clients'
// timeouts to at least twice protocolTimeout, the protocol's longest timeout.
func (s *swarm) stretchWorkload(newEnd, protocolTimeout time.Duration) {
	run := s.run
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
}

// crashOnce schedules the only fault of a run with slow links and disks, for time at. Normally that
// is a crash of the leader, if the protocol tolerates one. If the run has application nodes, such
// as users of a lock, half of the seeds crash all of those instead, to test that their sessions
// expire.
func (s *swarm) crashOnce(at time.Duration) {
	run := s.run
	if s.protocol.Lab.Applications > 0 && s.below(2) == 0 {
		for _, node := range run.Cluster.Nodes[len(run.Servers()):] {
			s.add(at, spec.Crash{Node: spec.Target{Node: node.ID}, Power: s.below(2) == 0})
		}
		run.Liveness = 0
	} else if s.protocol.HasLeader() && s.progressesWithout(run.Cluster.Voters()[0]) {
		s.add(at, spec.Crash{Node: spec.Target{Role: spec.Leader}, Power: s.below(2) == 0})
	}
	run.Timeline = s.entries
}

// CrashesApplications reports whether run schedules the crash of an application node, a client of
// the cluster such as the user of a lock. Callers use it to decide whether to expect that a session
// expires.
func CrashesApplications(run *spec.Run) bool {
	return slices.ContainsFunc(run.Timeline, func(entry spec.Entry) bool {
		crash, ok := entry.Action.(spec.Crash)
		return ok && int(crash.Node.Node) > len(run.Servers())
	})
}
