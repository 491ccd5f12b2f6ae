package runner

import (
	"slices"
	"time"

	"quorumlab/checker/history"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// recordMTUs keeps track of the links whose MTU is a fault. Unlike other changes of links, such a
// fault does not excuse a lack of progress: it only counts like a cut of those links.
func (p *phases) recordMTUs(f *sim.Fault, now time.Duration) {
	before := len(p.mtus)
	for _, pair := range f.Pairs {
		delete(p.mtus, pair)
		if mtu := f.Conditions.MTU; mtu > 0 && mtu != p.normal(pair.From, pair.To).MTU {
			if p.mtus == nil {
				p.mtus = map[network.Pair]uint64{}
			}
			p.mtus[pair] = mtu
		}
	}
	if before+len(p.mtus) > 0 {
		p.linksChanged = now
	}
}

// grayFailureLasts reports whether a disk still hangs or a link still loses large messages.
func (p *phases) grayFailureLasts() bool {
	return len(p.mtus) > 0 || slices.ContainsFunc(p.spans, func(s span) bool { return s.to == sim.Forever && s.place.fault == sim.HangDisk })
}

// wellConnected reports whether messages of any size get through between two nodes, both ways.
func (x *Execution) wellConnected(a, b protocols.NodeID) bool {
	return bothWays(x.sim.World, a, b) && x.sim.Conditions(a, b).MTU == 0 && x.sim.Conditions(b, a).MTU == 0
}

// probesGrayFailure reports whether an operation's success shows that the healthy nodes serve
// during a gray failure. Reads, small writes and requests to the sick node may succeed although
// they do not. So it must be a write above every MTU, at a healthy node.
func (x *Execution) probesGrayFailure(op *history.Operation, healthy []protocols.NodeID) bool {
	if op.Kind != history.Write {
		return false
	}
	for _, pair := range network.All(len(x.run.Cluster.Nodes)) {
		if x.phases.mtus[pair] > uint64(len(op.In.Text)) {
			return false
		}
	}
	servers := x.run.Cluster.Nodes[:x.sim.World.Setup().Servers()]
	return !slices.ContainsFunc(servers, func(n spec.Node) bool { return n.Name == op.Node && !slices.Contains(healthy, n.ID) })
}
