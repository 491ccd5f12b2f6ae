package nodes

import (
	"fmt"
	"strings"

	"quorumlab/protocols"
	"quorumlab/sim"
)

// A crash may take down the machine (Limits.Power). Then messages still in flight from the
// node on a stream may never have left: only a prefix of each stream arrives. Datagrams
// need no such choice, because they may stay in flight forever.

// losses says, for each node, how many of the last packets to it a crash loses.
type losses uint32

const (
	lossBits = 6 // five nodes, no more than a world has, fit
	lossMax  = 1<<lossBits - 1
)

func (l losses) with(peer protocols.NodeID, n int) losses { return l | losses(n)<<(lossBits*(peer-1)) }

func (l losses) of(peer protocols.NodeID) int { return int(l >> (lossBits * (peer - 1)) & lossMax) }

// unsaved is a flag in a crash label, next to the number of unforced writes kept.
const unsaved = 0x80

// expandCrashes adds the crashes of a node that keep the given number of unforced writes:
// one for each choice of how many packets in flight still reach its peers, from the given
// peer on.
func (x *expander) expandCrashes(id protocols.NodeID, keep int, peer protocols.NodeID, lost losses) {
	if int(peer) > x.nodes {
		x.crash(id, keep, lost)
		return
	}
	for n := range x.losable(id, peer) + 1 {
		x.expandCrashes(id, keep, peer+1, lost.with(peer, n))
	}
}

// losable returns how many packets under way from a node to a peer a crash may lose.
func (x *expander) losable(id, peer protocols.NodeID) int {
	if id == peer || !x.config.Limits.Power {
		return 0
	}
	a, b := min(id, peer), max(id, peer)
	p := x.pairOf(x.now[x.pairAt(a, b)])
	if !p.established || (&situation{m: x.Model, words: x.now}).cut(a, b) {
		return 0 // a cut holds all of it at the node anyway
	}
	return min(p.inFlight(towards(peer, id)), lossMax)
}

func (x *expander) crash(id protocols.NodeID, keep int, lost losses) {
	s := x.begin()
	for _, peer := range x.ids {
		if peer != id {
			a, b := min(id, peer), max(id, peer)
			v := move{kind: crashSide, at: uint8(lost.of(peer)), up: s.up(a, b), cut: s.cut(a, b)}
			if id == b {
				v.direction = 1
			}
			at := x.pairAt(a, b)
			s.words[at] = x.happen(s.words[at], v).pair
		}
	}
	s.words[id-1] = x.react(s.cell(id), act{kind: crash, keep: keep}).cell
	s.ups &^= 1 << (id - 1)
	s.stopped(id)
	x.hangUp(s, id)
	x.spend(usedCrashes)
	x.settle(s)
	x.done(kindCrash, int(id), keep, uint32(lost))
}

// losePower calls do to break the lossy streams of a node that is about to crash: the
// simulator's own crash lets all packets arrive.
func (m *Model) losePower(w *sim.World, id protocols.NodeID, lost losses, do func(sim.Choice, *sim.Fault)) {
	for _, peer := range m.ids {
		if n := lost.of(peer); n > 0 {
			keep := w.Network.InFlight(id, peer) - n
			do(sim.Choice{Kind: sim.Break, Node: id, Peer: peer, Keep: uint32(keep)}, nil)
		}
	}
}

// tellLosses describes the in-flight packets that a crash loses.
func (m *Model) tellLosses(lost losses) string {
	var words []string
	for i := range m.nodes {
		if n := lost.of(protocols.NodeID(i + 1)); n > 0 {
			words = append(words, fmt.Sprintf("%s to %s", counted(n, "packet"), m.config.Names[i]))
		}
	}
	if words == nil {
		return ""
	}
	return "; not sent any more: " + strings.Join(words, ", ")
}
