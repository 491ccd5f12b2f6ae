package nodes

import (
	"quorumlab/protocols"
	"quorumlab/sim"
)

// With Limits.PowerLoss a crash may take down the whole machine. The last messages that the node
// sent on a stream may then never leave it, so only a prefix of each stream arrives. Datagrams need
// no such choice, because they may stay in flight forever.

// lostPackets says, for each peer of a crashing node, how many of the last packets sent to that
// peer are lost. The counts are packed into lossBits bits per peer.
type lostPackets uint32

// When a node crashes, the model checker records for each peer how many packets in flight are lost.
// lossBits is the number of bits for one such count, and maxLoss is the largest count.
const (
	lossBits = 6
	maxLoss  = 1<<lossBits - 1
)

// maxLossyPeer limits which packets a crash can lose during model checking: only those sent to
// nodes whose ID is at most maxLossyPeer. The reason is that the type lostPackets has only 32 bits
// for counting the lost packets of all receivers. The model checker's output mentions this
// limitation.
const maxLossyPeer = 32 / lossBits

// with returns a copy of these per-peer counts of packets lost in a crash, with the given peer's
// count set to n. That count must have been 0.
func (l lostPackets) with(peer protocols.NodeID, n int) lostPackets {
	return l | lostPackets(n)<<(lossBits*(peer-1))
}

// of returns how many of the packets that a crashing node sent to the given peer are lost.
func (l lostPackets) of(peer protocols.NodeID) int {
	return int(l >> (lossBits * (peer - 1)) & maxLoss)
}

// snapshotLost is a flag bit which says that a crashing node loses the snapshot that it was writing
// to disk. A crash is encoded as the number of unsynced writes that survive, ORed with this flag if
// it applies.
const snapshotLost = 0x80

// expandCrashes adds a successor state for each way in which a crash of node id can lose packets in
// flight. keptWrites is the number of unsynced disk writes that survive the crash, possibly with
// the flag snapshotLost. The function recurses over the node's peers: peer is the next to consider,
// and lost holds the losses chosen so far.
func (x *expander) expandCrashes(id protocols.NodeID, keptWrites int, peer protocols.NodeID, lost lostPackets) {
	if int(peer) > x.nodeCount {
		x.crash(id, keptWrites, lost)
		return
	}
	for n := range x.maxLostPackets(id, peer) + 1 {
		x.expandCrashes(id, keptWrites, peer+1, lost.with(peer, n))
	}
}

// maxLostPackets returns how many packets in flight from a node to a peer can be lost when the node
// crashes.
func (x *expander) maxLostPackets(id, peer protocols.NodeID) int {
	if id == peer || peer > maxLossyPeer || !x.config.Limits.PowerLoss {
		return 0
	}
	a, b := min(id, peer), max(id, peer)
	p := x.linkOf(x.current[x.linkIndex(a, b)])
	if !p.established || (&mutableState{m: x.Model, words: x.current}).isCut(a, b) {
		return 0 // A partition holds back all packets anyway.
	}
	return min(p.inFlight(directionTo(peer, id)), maxLoss)
}

// crash adds the successor state in which the given node has crashed. keptWrites is the number of
// its unsynced disk writes that survive. That number may be combined with the flag snapshotLost,
// which means that a snapshot being written in the background does not survive. The argument lost
// says how many of the node's packets to each peer never arrive.
func (x *expander) crash(id protocols.NodeID, keptWrites int, lost lostPackets) {
	s := x.beginStep()
	for _, peer := range x.ids {
		if peer != id {
			a, b := min(id, peer), max(id, peer)
			v := linkEvent{kind: crashSender, direction: uint8(directionTo(peer, id)), at: uint8(lost.of(peer)), up: s.upPair(a, b), cut: s.isCut(a, b)}
			at := x.linkIndex(a, b)
			s.words[at] = x.linkTransitionOf(s.words[at], v).link
		}
	}
	s.words[id-1] = x.transitionOf(s.nodeWord(id), inputEvent{Kind: inputCrash, Variant: keptWrites}).node
	s.upNodes &^= 1 << (id - 1)
	s.observeCrash(id)
	x.disconnectClients(s, id)
	x.useBudget(usedCrashes)
	x.completeFsyncs(s)
	x.finishStep(kindCrash, int(id), keptWrites, uint32(lost))
}

// replayPowerLoss reproduces, in the simulator, a crash from the model checker in which the last
// packets that node id sent were lost. A crash in the simulator lets all sent packets arrive, so
// replayPowerLoss breaks the node's connection to each peer that loses packets. The argument lost
// gives the number of lost packets per peer, and apply executes one simulator event.
func (m *Model) replayPowerLoss(w *sim.World, id protocols.NodeID, lost lostPackets, apply func(sim.Choice, *sim.Fault)) {
	for _, peer := range m.ids {
		if n := lost.of(peer); n > 0 {
			keep := w.Network.InFlight(id, peer) - n
			apply(sim.Choice{Kind: sim.Break, Node: id, Peer: peer, Keep: uint32(keep)}, nil)
		}
	}
}
