package simtest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// packet identifies a message in flight, or the notification that a connection has broken. The
// field kind is the name of the message's type, or "break" for such a notification.
type packet struct {
	from, to protocols.NodeID
	id       uint64
	kind     string
}

// breakKind is the name that test scripts use, in place of a message type, for the notification
// that a TCP-like connection has broken.
const breakKind = "break"

// packetsInFlight returns the packets on the given links, in the order in which they were sent.
func (p *player) packetsInFlight(pairs []network.Pair) (packets []packet) {
	for _, pair := range pairs {
		for _, q := range p.sim.World.Network.Link(pair.From, pair.To).Queue {
			kind := breakKind
			if !q.Break {
				kind = narrate.TypeName(q.Message)
			}
			packets = append(packets, packet{pair.From, pair.To, q.ID, kind})
		}
	}
	slices.SortFunc(packets, func(a, b packet) int { return cmp.Compare(a.id, b.id) })
	return packets
}

// selectPackets returns the packets in flight that a test script selects with words of the form
// "[next|last|all] [TYPE] [LINKS]". Its second result is true if the first word is "all".
// selectPackets aborts the script if no packet matches.
func (p *player) selectPackets(words []string) (picked []packet, all bool) {
	which := "next"
	if len(words) > 0 && slices.Contains([]string{"next", "last", "all"}, words[0]) {
		which, words = words[0], words[1:]
	}
	kind := ""
	if len(words) > 0 && !isLinks(words) {
		kind, words = words[0], words[1:]
	}
	var there []string
	for _, q := range p.packetsInFlight(p.parseLinks(words)) {
		if there = append(there, q.kind+" "+p.linkName(q)); kind == "" || q.kind == kind {
			picked = append(picked, q)
		}
	}
	switch {
	case len(picked) == 0:
		fail("no such packet is in flight: there is %s", cmp.Or(strings.Join(there, ", "), "nothing"))
	case which == "next":
		picked = picked[:1]
	case which == "last":
		picked = picked[len(picked)-1:]
	}
	return picked, which == "all"
}

// linkName returns the link of a packet in the form "n1→n2".
func (p *player) linkName(q packet) string { return p.name(q.from) + "→" + p.name(q.to) }

// isLinks reports whether the words of a script line begin with network links, such as "n1→n2" or
// "from n1", instead of a message type.
func isLinks(words []string) bool {
	return strings.ContainsAny(words[0], "→↔") ||
		len(words) > 1 && slices.Contains([]string{"from", "to", "around"}, words[0])
}

// parseLinks parses links such as "n1→n2", "n1↔n2", "from n1", "to n1" or "around n1". Without
// words it returns all links.
func (p *player) parseLinks(words []string) (pairs []network.Pair) {
	n := len(p.sim.World.Nodes)
	if len(words) == 0 {
		return network.All(n)
	}
	if len(words) == 2 && isLinks(words) {
		id := p.node(words[1])
		for _, pair := range network.Isolate(n, id) {
			if words[0] == "around" || (words[0] == "from") == (pair.From == id) {
				pairs = append(pairs, pair)
			}
		}
		return pairs
	}
	for _, word := range words {
		a, b, oneWay := strings.Cut(word, "→")
		if !oneWay {
			var both bool
			if a, b, both = strings.Cut(word, "↔"); !both {
				fail("%q is not a link: write n1→n2, n1↔n2, from n1, to n2 or around n1", word)
			}
		}
		one, other := p.node(a), p.node(b)
		if one == other {
			fail("a node has no link to itself")
		}
		pairs = append(pairs, network.Pair{From: one, To: other})
		if !oneWay {
			pairs = append(pairs, network.Pair{From: other, To: one})
		}
	}
	return pairs
}

// applyToPacket delivers, drops or duplicates a packet, depending on kind, and reports whether that
// was possible.
func (p *player) applyToPacket(kind sim.Kind, q packet) (done bool) {
	p.currentPacket = q
	defer func() { p.currentPacket = packet{} }()
	return p.choose(sim.Choice{Kind: kind, Node: q.from, Peer: q.to, ID: q.id})
}

// packetCommand returns the script command that delivers, drops or duplicates packets, depending on
// kind. The command's arguments select the packets.
func (p *player) packetCommand(kind sim.Kind) func([]string) {
	return func(words []string) {
		picked, all := p.selectPackets(words)
		moved := false
		for _, q := range picked {
			moved = !(all && p.sim.Held(q.from, q.to)) && p.applyToPacket(kind, q) || moved
		}
		if !moved {
			fail("%s", p.whyStuck(kind, picked[0]))
		}
	}
}

// whyStuck explains why a packet cannot be delivered, dropped or duplicated.
func (p *player) whyStuck(kind sim.Kind, q packet) string {
	link := p.sim.World.Network.Link(q.from, q.to)
	at, flying := link.Index(q.id)
	switch {
	case !flying:
		return "the packet is gone"
	case kind != sim.Deliver && link.Kind == protocols.Stream:
		return "a stream neither loses nor doubles a packet: break it"
	case p.sim.Held(q.from, q.to):
		return p.linkName(q) + " is held"
	case p.machine(q.to).Paused:
		return p.name(q.to) + " is paused"
	case at > 0 && link.Kind == protocols.Stream:
		return fmt.Sprintf("on the stream %s %s comes before it", p.linkName(q), p.packetsInFlight([]network.Pair{{From: q.from, To: q.to}})[0].kind)
	case !p.sim.World.Network.Reachable(q.from, q.to):
		return p.linkName(q) + " is cut"
	}
	return "that is not possible"
}

// hold executes the script command "hold LINKS", which delays all packets on those links until they
// are released.
func (p *player) hold(words []string) {
	must(p.sim.InjectFault(sim.Fault{Kind: sim.HoldLinks, Pairs: p.parseLinks(words)}))
}

// release executes the command "release LINKS" of a test script. It lets the packets flow again
// that an earlier command "hold" has kept back on those links.
func (p *player) release(words []string) {
	must(p.sim.InjectFault(sim.Fault{Kind: sim.ReleaseLinks, Pairs: p.parseLinks(words)}))
}

// cut executes the script command "cut LINKS", which starts a partition that cuts those network
// links.
func (p *player) cut(words []string) {
	if len(words) == 0 {
		fail("name the links to cut")
	}
	p.cutLinks(p.parseLinks(words))
}

// cutLinks injects a new partition of the given links.
func (p *player) cutLinks(pairs []network.Pair) {
	p.cuts++
	p.injectFault(sim.Fault{Kind: sim.CutLinks, Cut: fmt.Sprintf("cut %d", p.cuts), Pairs: pairs})
}

// split executes a script command such as "split n1 n2 | n3 n4 n5", which partitions the network
// into those groups of nodes.
func (p *player) split(words []string) {
	var groups [][]protocols.NodeID
	for names := range strings.SplitSeq(strings.Join(words, " "), "|") {
		groups = append(groups, p.nodes(strings.Fields(names)))
	}
	if len(groups) < 2 {
		fail("write the groups with | between them")
	}
	p.cutLinks(network.Split(groups...))
}

// heal executes the test script command "heal [LINKS]", which restores network links that a
// partition has cut. Without links it heals all partitions.
func (p *player) heal(words []string) {
	f := sim.Fault{Kind: sim.HealLinks}
	if len(words) > 0 {
		f.Pairs = p.parseLinks(words)
	}
	p.injectFault(f)
}

// breakStream executes the script command "break n1↔n2", which breaks the TCP-like connection
// between two nodes and loses the messages in flight on it.
func (p *player) breakStream(words []string) {
	if len(words) != 1 {
		fail(`write "break n1↔n2"`)
	}
	pair := p.parseLinks(words)[0]
	if !p.choose(sim.Choice{Kind: sim.Break, Node: pair.From, Peer: pair.To}) {
		fail("there is no stream between them")
	}
}
