package nemesis

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// A cluster whose servers are far apart or have slow disks is healthy, and must behave so. Random
// faults cannot show that it does, because they excuse every election and every lost connection.
// So for some seeds a sweep adds a run that is slow and, for most of its time, free of faults.

const (
	// slowSeeds says how often a seed has a slow run: one in so many.
	slowSeeds = 4
	// roundTripMax is the longest round trip between two nodes of a slow run.
	roundTripMax = 300 * time.Millisecond
	// fsyncMax is the longest fsync of a slow run.
	fsyncMax = time.Second
	// slowPhaseLatencies is the length of each half of a slow run, in commit latencies. With slow
	// disks nearly half of Raft's elections end in a split vote, and this leaves time for twenty.
	slowPhaseLatencies = 60
	// slowOperations is about how many operations each client starts in a slow run, at most.
	slowOperations = 40
)

// SlowSwarm returns a run on slow links and disks, if the seed draws one and the protocol states its
// timeouts (protocols.Timeouts.Latencies). Timeouts that are too short for these conditions are raised
// to the stated minimum, but the tick stays: anything else that counts ticks is a hidden assumption
// about speed. The first half of the run has no fault, and is checked for Stability. If the scenario
// allows crashes, the second half begins with one, and the cluster must recover at its slow pace.
func SlowSwarm(written spec.Run, protocol protocols.Protocol, seed uint64) (run spec.Run, drawn bool) {
	s := &swarm{run: &written, protocol: protocol, random: sim.Stream(seed, "slow", 0)}
	if s.below(slowSeeds) != 0 || s.protocol.Timeouts.Latencies == nil {
		return run, false
	}
	mayCrash := s.allows(spec.FaultCrash)
	run = Swarm(written, protocol, seed)
	s.run = &run
	parameters, err := catalog.Parameters(s.protocol, run.Parameters)
	timeouts := s.protocol.Timeouts.Latencies(parameters)
	if err != nil || timeouts == nil {
		return run, false
	}
	latency := s.slowDown()
	longest := s.raiseTimeouts(parameters, timeouts, latency)
	half := max(slowPhaseLatencies*(latency+run.Cluster.Tick), written.Until)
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

// slowDown draws the delays of links and disks, and returns the longest commit latency that they
// allow: one round trip, and an fsync that has to wait for the one before it.
func (s *swarm) slowDown() time.Duration {
	delay, fsync := s.slowDelay(roundTripMax/2), s.slowDelay(fsyncMax)
	links := &s.run.Links
	links.Default = network.Conditions{Delay: delay, ReorderDelay: links.Default.ReorderDelay}
	links.Between, links.ClientLoss = nil, 0
	s.run.Cluster.Disk.Latency = fsync
	return 2*delay.Max + 2*fsync.Max
}

// slowDelay draws a distribution of delays that do not exceed a limit. A quarter of the
// distributions reach the limit, and half of them are narrow.
func (s *swarm) slowDelay(limit time.Duration) network.Distribution {
	longest := limit
	if s.below(4) != 0 {
		longest = s.span(limit/32, limit)
	}
	if s.below(2) == 0 {
		return network.UniformDelay(s.between(longest*9/10, longest), longest)
	}
	return network.UniformDelay(s.between(longest/100, longest), longest)
}

// raiseTimeouts gives each timeout at least the length that the protocol needs at a commit latency.
// It returns the longest of those lengths.
func (s *swarm) raiseTimeouts(parameters map[string]string, timeouts map[string]int, latency time.Duration) (longest time.Duration) {
	tick := s.run.Cluster.Tick
	raised := map[string]string{}
	maps.Copy(raised, s.run.Parameters)
	for _, name := range slices.Sorted(maps.Keys(timeouts)) {
		needed := int((time.Duration(timeouts[name])*latency+tick-1)/tick) + 2
		if given, _ := strconv.Atoi(parameters[name]); given < needed {
			raised[name] = strconv.Itoa(needed)
		}
		longest = max(longest, time.Duration(needed)*tick)
	}
	s.run.Parameters = raised
	return longest
}

// stretchWorkload spreads the operations over a run of a new length, thins them out to what a slow
// cluster can do, and has the clients wait long enough.
func (s *swarm) stretchWorkload(until, timeout time.Duration) {
	run := s.run
	run.Until, run.Deadline = until, max(run.Deadline, timeout)
	run.Clients = slices.Clone(run.Clients)
	for i := range run.Clients {
		run.Clients[i].Timeout = max(run.Clients[i].Timeout, 2*timeout)
	}
	step := max(1, len(run.Script)/max(1, slowOperations*len(run.Clients)))
	var script []spec.Operation
	for i := 0; i < len(run.Script); i += step {
		operation := run.Script[i]
		operation.At = (until / time.Duration(len(run.Script)) * time.Duration(i)).Truncate(time.Microsecond)
		script = append(script, operation)
	}
	run.Script = script
}

// crashOnce draws the only fault of a slow run: the leader crashes, if the protocol can do without
// a node. For half of the seeds with applications all of those crash instead, and their sessions must expire.
func (s *swarm) crashOnce(at time.Duration) {
	run := s.run
	if s.protocol.Lab.Applications > 0 && s.below(2) == 0 {
		for _, node := range run.Cluster.Nodes[len(run.Servers()):] {
			s.add(at, spec.Crash{Node: spec.Target{Node: node.ID}, Power: s.below(2) == 0})
		}
		run.Liveness = 0
	} else if s.protocol.HasLeader() && s.spares(run.Cluster.Voters()[0]) {
		s.add(at, spec.Crash{Node: spec.Target{Role: spec.Leader}, Power: s.below(2) == 0})
	}
	run.Timeline = s.entries
}

// CrashesApplications reports whether a run that SlowSwarm returned crashes the applications, whose
// sessions must then expire.
func CrashesApplications(run *spec.Run) bool {
	return slices.ContainsFunc(run.Timeline, func(entry spec.Entry) bool {
		crash, ok := entry.Action.(spec.Crash)
		return ok && int(crash.Node.Node) > len(run.Servers())
	})
}
