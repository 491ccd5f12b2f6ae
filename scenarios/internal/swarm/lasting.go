package swarm

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// A fault that heals rescues a protocol that is stuck. The faults in this file never end, as in the liveness mode of
// TigerBeetle's simulator, or are repeated many times.

// partialRecoveryTimeouts is the time that a cluster may need to work around a partial partition, in failure timeouts.
const partialRecoveryTimeouts = 30

// declaredTimeout returns the failure timeout that the protocol declares.
func (s *swarm) declaredTimeout() time.Duration {
	parameters, _ := protocols.ParameterValues(s.protocol, s.run.Parameters) // The run reports an invalid one when it starts.
	return s.protocol.Timeouts.Unit(parameters, s.run.Cluster.Tick)
}

// mayEndInPartialPartition reports whether the run's faults end with drawLastingPartition. A third of the suitable runs do.
func (s *swarm) mayEndInPartialPartition() bool {
	if s.run.Episodic || s.victimStaysDown || s.victimLostData || s.run.Liveness < partialRecoveryTimeouts*s.declaredTimeout() {
		return false
	}
	return CheckPattern(lastingPartition, s.run, s.protocol) == nil && s.OneIn(3)
}

// drawLastingPartition keeps a bare majority of the voters connected, and cuts most other links between servers for good,
// some in one direction only. One of the other servers may stay down, and one may have been made the leader.
func (s *swarm) drawLastingPartition(at time.Duration) time.Duration {
	order := s.shuffleVoters()
	core, outside := order[:len(order)/2+1], spec.Targets(order[len(order)/2+1:])
	if before := at - s.declaredTimeout(); before > 0 && s.OneIn(2) {
		s.addInPeriod(spec.Entry{At: before, Action: spec.Handover{To: outside[0]}})
	}
	cut := spec.Cut{Shape: spec.ShapePairs}
	for a := protocols.NodeID(1); int(a) <= s.servers(); a++ {
		for b := a + 1; int(b) <= s.servers(); b++ {
			if slices.Contains(core, a) && slices.Contains(core, b) {
				continue
			}
			forth := spec.TargetPair{From: spec.Target{Node: a}, To: spec.Target{Node: b}}
			back := spec.TargetPair{From: forth.To, To: forth.From}
			choices := [][]spec.TargetPair{nil, nil, {forth}, {back}, {forth, back}, {forth, back}}
			cut.Pairs = append(cut.Pairs, s.Pick(choices...)...)
		}
	}
	if cut.Pairs == nil {
		cut.Pairs = []spec.TargetPair{{From: outside[0], To: spec.Target{Node: core[0]}}}
	}
	s.add(at, spec.Partition{Cut: cut})
	if len(outside) > 1 && s.allows(sim.FaultCrash) && s.OneIn(2) && s.reserveDowntime(outside[1].Node, at, s.run.Until) {
		s.add(at, spec.Crash{Node: outside[1], Keep: s.drawKeep()})
	}
	s.hasLastingFault = true
	return s.until
}

// strandedClients is the number of clients that wait for the locks of a stranded transaction.
const strandedClients = 12

// drawStrandedTransaction stops a coordinator for good, just after it has asked for votes. Many clients then want the
// keys that its transaction has locked, and a few others want keys that nobody has used.
func (s *swarm) drawStrandedTransaction(at time.Duration) time.Duration {
	timeout := s.timeoutWithin(s.from, 4)
	crash := spec.Crash{Node: thatNode, Keep: s.drawKeep()}
	if at+4*timeout > s.until || !s.reserveDowntime(s.drawNode(), at, s.run.Until) { // Any node stands in for the coordinator.
		return at
	}
	s.addEntry(spec.Entry{At: at, On: &spec.Event{Note: string(protocols.TxnStarted)}, Within: 4 * timeout, Action: crash})
	waiting := s.run.Random[0]
	waiting.From, waiting.Until, waiting.Interval = at+4*timeout, at+8*timeout, 2*timeout
	waiting.Clients = s.addClients("waiting", strandedClients, 2*timeout)
	s.bursts = append(s.bursts, waiting)
	for _, client := range s.addClients("bystander", 2*s.servers(), 4*timeout) {
		s.addWrites(client, "of-"+s.run.Clients[client-1].Name, at+4*timeout, 24*timeout, 4*timeout, 0)
	}
	s.hasLastingFault = true
	return s.until
}

// drawCrashLoop restarts one or two servers again and again, as a service manager does. Another may be down meanwhile.
func (s *swarm) drawCrashLoop(at time.Duration) time.Duration {
	timeout := s.failureTimeout()
	turn := s.Between(timeout/4, 2*timeout)
	turns := min(4<<s.Below(4), int((s.until-at)/turn)-1)
	end := at + time.Duration(turns)*turn
	for role := 0; role < 3 && turns > 0; role++ {
		node := s.drawServer()
		if !s.reserveDowntime(node.Node, at, end-at) {
			continue
		}
		if role == 1 {
			s.addInPeriod(spec.Entry{At: at, Action: spec.Crash{Node: node, Keep: spec.KeepAll, For: end - at}})
			continue
		}
		for crashAt := at + s.Between(0, turn/2); crashAt+turn/4 < end; crashAt += turn {
			s.addInPeriod(spec.Entry{At: crashAt, Action: spec.Crash{Node: node, Keep: s.drawKeep(), For: s.Between(turn/20, turn/4)}})
		}
	}
	return max(at, end)
}
