package swarm

import (
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
)

const percent = spec.OneMillion / 100

// drawLinks chooses at random the links whose delay or loss a fault changes: those from one node,
// those to one node, a single link, or all links (nil).
func (s *swarm) drawLinks() []spec.TargetPair {
	order, shape := s.shuffleNodes(), s.Below(4)
	if shape == 0 || s.nodes < 2 {
		return nil
	}
	outgoing, incoming := linksBetween(spec.Target{Node: order[0]}, order[1:])
	switch shape {
	case 1:
		return incoming
	case 2:
		return outgoing[:1]
	}
	return outgoing
}

// drawConditions returns a random change that makes network links worse: more delay, corrupted or
// lost messages, or less bandwidth. If it chooses a uniformly distributed delay, that delay is at
// most maxDelay.
func (s *swarm) drawConditions(maxDelay time.Duration) spec.ConditionsChange {
	share := func(high int) *network.Probability { return new(network.Probability(s.Below(high + 1))) }
	var c spec.ConditionsChange
	datagram := s.run.Links.Kind == protocols.Datagram
	switch s.Below(4) {
	case 0:
		low := s.LogUniform(100*time.Microsecond, maxDelay)
		c.Delay = new(network.UniformDelay(low, max(low, min(2*low, maxDelay))))
	case 1:
		c.Corrupt = share(20_000)
	case 2:
		c.Bandwidth = new(uint64(10_000 + s.Below(1_000_000)))
	default:
		if datagram {
			c.Loss, c.Duplicate, c.Reorder.Chance = share(300_000), share(200_000), share(300_000)
			return c
		}
		c.Delay = new(network.LogNormalDelay(s.Between(time.Millisecond, 50*time.Millisecond), 1000))
	}
	return c
}

// linksBetween returns the links from a node to each of the peers, and those in the opposite direction.
func linksBetween(node spec.Target, peers []protocols.NodeID) (outgoing, incoming []spec.TargetPair) {
	for _, peer := range spec.Targets(peers) {
		outgoing = append(outgoing, spec.TargetPair{From: node, To: peer})
		incoming = append(incoming, spec.TargetPair{From: peer, To: node})
	}
	return outgoing, incoming
}

// linksOf is linksBetween for a node and all other servers.
func (s *swarm) linksOf(node spec.Target) (outgoing, incoming []spec.TargetPair) {
	return linksBetween(node, without(s.run.Cluster.IDs()[:s.servers()], node.Node))
}
