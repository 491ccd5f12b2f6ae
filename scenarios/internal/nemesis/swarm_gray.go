package nemesis

import (
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
)

// A gray failure leaves a node running and reachable, but unable to do its work: its disk hangs, or
// its links lose large messages. This file draws such failures for swarms, and says what progress
// means while one lasts.

// swarmMTU is the MTU of links that lose large messages in a swarm: that of Ethernet.
const swarmMTU = 1500

// grayRecoveryTicks is the shortest `liveness` under which a gray failure may last for good. Nodes
// need several timeouts in a row to tell such a failure from an ordinary one.
const grayRecoveryTicks = 60

func (s *swarm) grayBelow(n int) int { return int(network.Below(&s.grays, uint64(n))) }

// passingGrayFailure sometimes adds a gray failure of one server to another fault. It lasts long
// enough to be detected, and ends before the phase of faults does.
func (s *swarm) passingGrayFailure(at, lasts time.Duration) {
	if len(s.run.Swarm.Gray) == 0 || at < s.grayUntil || s.grayBelow(4) != 0 {
		return
	}
	if lasts *= time.Duration(1 + s.grayBelow(4)); at+lasts < s.until {
		s.grayUntil = at + lasts
		s.grayFailure(spec.Target{Node: s.server(protocols.NodeID(1 + s.grayBelow(s.nodes)))}, at, lasts)
	}
}

// lastingGrayFailure makes a minority of the servers sick for the rest of the run, for three seeds
// in four, and reports whether it did. The failure begins while other faults still cause elections.
// Half of the time it includes the leader, where it does most harm.
func (s *swarm) lastingGrayFailure(order []protocols.NodeID, until time.Duration) bool {
	w := &s.run.Swarm
	minority := (len(s.run.Cluster.Voters()) - s.protocol.Lab.Applications - 1) / 2
	if s.run.Cluster.Members != nil {
		minority = (len(s.run.Cluster.Members) - 1) / 2
	}
	hurried := s.run.Liveness > 0 && s.run.Liveness < grayRecoveryTicks*s.run.Cluster.Tick
	if len(w.Gray) == 0 || hurried || minority == 0 || s.gone || s.rotted || s.grayBelow(4) == 0 {
		return false
	}
	servers := slices.DeleteFunc(slices.Clone(order), func(id protocols.NodeID) bool { return s.server(id) != id })
	sick := known(servers[:1+s.grayBelow(minority)])
	if s.grayBelow(2) == 0 {
		sick[0] = spec.Target{Role: spec.Leader}
	}
	for _, node := range sick {
		earliest := max(s.grayUntil, w.From, until-w.Length.Max)
		s.grayFailure(node, network.Between(&s.grays, earliest, until).Truncate(time.Microsecond), 0)
	}
	return true
}

// grayFailure draws the kind of a node's gray failure. A duration of 0 lasts for ever.
func (s *swarm) grayFailure(node spec.Target, at, lasts time.Duration) {
	if kinds := s.run.Swarm.Gray; kinds[s.grayBelow(len(kinds))] == spec.GrayHungDisk {
		s.add(at, spec.DiskFault{Node: node, Hung: true, For: lasts})
		return
	}
	const outgoing, incoming = 1, 2
	directions := 1 + s.grayBelow(outgoing|incoming)
	change := spec.LinksChange{Change: spec.ConditionsChange{MTU: new(uint64(swarmMTU))}, For: lasts}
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
