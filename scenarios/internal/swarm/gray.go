package swarm

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
)

// A gray failure leaves a node running and reachable but unable to do its work, because its disk
// hangs or its links lose large messages.

// swarmMTU is the size in bytes above which a link with a gray failure loses messages. It is
// Ethernet's MTU.
const swarmMTU = 1500

// grayRecoveryTicks is the time, in ticks, that a cluster may need to recover from a permanent gray
// failure, such as a hung disk. Nodes need several timeouts in a row to detect such a failure. If a
// scenario demands that the cluster recover faster than this, its random faults include no gray
// failures that last.
const grayRecoveryTicks = 60

// drawTemporaryGrayFailure decides at random whether to add a gray failure of one server, such as a
// hung disk, to a schedule of random faults. The gray failure accompanies another fault, whose
// start and length are the arguments. It starts at the same time and lasts up to four times as
// long, so that nodes can detect it. It is left out if it would not end before s.until, the end of
// the period of faults.
func (s *swarm) drawTemporaryGrayFailure(at, duration time.Duration) {
	if len(s.run.Swarm.Gray) == 0 || at < s.grayUntil || s.Below(4) != 0 {
		return
	}
	if duration *= time.Duration(1 + s.Below(4)); at+duration < s.until {
		s.grayUntil = at + duration
		s.addGrayFailure(s.drawServer(), at, duration)
	}
}

// drawPermanentGrayFailure may give a minority of the servers a gray failure, such as a hung disk,
// that lasts until the run ends. It reports whether it did. It picks the first servers in
// shuffledNodes, and half of the time replaces one of them with the leader. The failure begins
// shortly before faultsEnd, the time at which all other faults end.
func (s *swarm) drawPermanentGrayFailure(shuffledNodes []protocols.NodeID, faultsEnd time.Duration) bool {
	settings := &s.run.Swarm
	minority := (len(s.run.Cluster.Voters()) - s.protocol.Lab.Applications - 1) / 2
	if s.run.Cluster.Members != nil {
		minority = (len(s.run.Cluster.Members) - 1) / 2
	}
	limitIsTooShort := s.run.Liveness > 0 && s.run.Liveness < grayRecoveryTicks*s.run.Cluster.Tick
	if len(settings.Gray) == 0 || limitIsTooShort || minority == 0 || s.victimStaysDown || s.victimLostData || s.Below(4) == 0 {
		return false
	}
	servers := slices.DeleteFunc(slices.Clone(shuffledNodes), func(id protocols.NodeID) bool { return s.toServer(id) != id })
	affected := spec.Targets(servers[:1+s.Below(minority)])
	if s.Below(2) == 0 {
		affected[0] = spec.Target{Role: spec.Leader}
	}
	for _, node := range affected {
		earliest := max(s.grayUntil, settings.From, faultsEnd-settings.Length.Max)
		s.addGrayFailure(node, s.Between(earliest, faultsEnd), 0)
	}
	return true
}

// addGrayFailure schedules a gray failure at one node: at random, either a hung disk or links that
// lose large messages. A duration of 0 means that it never ends.
func (s *swarm) addGrayFailure(node spec.Target, at, duration time.Duration) {
	if kinds := s.run.Swarm.Gray; s.Pick(kinds...) == spec.GrayHungDisk {
		s.add(at, spec.DiskFault{Node: node, Hung: true, For: duration})
		return
	}
	const outgoing, incoming = 1, 2
	directions := 1 + s.Below(outgoing|incoming)
	change := spec.LinksChange{Change: spec.ConditionsChange{MTU: new(uint64(swarmMTU))}, For: duration}
	for id := range protocols.NodeID(s.nodes - s.protocol.Lab.Applications) {
		peer := spec.Target{Node: id + 1}
		if peer != node && directions&outgoing != 0 {
			change.Pairs = append(change.Pairs, spec.TargetPair{From: node, To: peer})
		}
		if peer != node && directions&incoming != 0 {
			change.Pairs = append(change.Pairs, spec.TargetPair{From: peer, To: node})
		}
	}
	if change.Pairs != nil {
		s.add(at, change)
	}
}
