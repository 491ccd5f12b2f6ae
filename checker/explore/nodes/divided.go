package nodes

import (
	"quorumlab/checker/explore"
	"quorumlab/protocols"
)

// A world's steps are made by nodes and clients (explore.Divided). A node's pending steps
// may be explored ahead of all others if no other actor can first give it a new
// head-of-queue packet or a request. Otherwise, steps of two nodes are independent:
//
//   - on a stream, what one end sends goes behind what the other receives;
//   - what nodes note is joined, in whatever order;
//   - a send to a node that is down depends on its restart: such steps are not
//     explored ahead, nor is what a node that is down can do;
//   - what spends a budget depends on all that spends from it, and a cut on all:
//     they are not explored ahead;
//   - when time can pass it does for all, and each step may read the clock.
//
// What clients see depends on the order of invocations and returns. So a client is explored
// ahead only when all others are done; the same goes for a node's step in which an
// operation begins or ends, as with prompt calls.

// Inseparable implements explore.Inseparable.
func (m *Model) Inseparable() string {
	if m.config.Limits.PromptHints {
		return "what only hints (votes of elections) arrives before all else, so that every step may depend on any other; hints=any lets it leave something out"
	}
	return ""
}

// Actors implements explore.Divided: the nodes, then the clients.
func (x *expander) Actors() int { return x.nodes + len(x.config.Clients) }

// Pending implements explore.Divided.
func (x *expander) Pending(words []uint32, actor int, b *explore.Batch) bool {
	x.look(words, b)
	x.touched = false
	n := len(words)
	if x.monitors.At(words[n-2]).hits&hitsPanic != 0 || words[n-1]>>isolated != 0 || !x.settled() {
		return false
	}
	if actor >= x.nodes {
		if client := actor - x.nodes; x.turnsTo(client, words[x.clientAt(client)]) == 0 { // else it is the node's turn
			x.ahead = true
			x.expandClient(client)
			x.ahead = false
		}
		return !x.touched
	}
	id := protocols.NodeID(actor + 1)
	if x.ups>>actor&1 == 0 || x.spending(id) {
		return false
	}
	x.only, x.ahead = id, true
	x.expandNode(id)
	for _, peer := range x.ids {
		if peer != id {
			x.expandPair(min(id, peer), max(id, peer))
		}
	}
	for client := range x.config.Clients {
		if x.turnsTo(client, words[x.clientAt(client)]) == id {
			x.expandClient(client)
		}
	}
	x.only, x.ahead = 0, false
	return !x.touched
}

// settled reports whether no more cuts can begin, no time can pass, no client can give up,
// and no abandoned request is still in flight.
func (x *expander) settled() bool {
	if x.spends(usedCuts, x.budgets.Cuts) || x.passes(x.now) {
		return false
	}
	if len(x.config.Clients) > 0 && x.spends(usedExpired, x.budgets.Expirations) {
		return false
	}
	for client := range x.config.Clients {
		if x.clients.At(x.now[x.clientAt(client)]).late[0].node != 0 {
			return false
		}
	}
	return true
}

// spending reports whether a budgeted event can happen at a running node.
func (x *expander) spending(id protocols.NodeID) bool {
	b := &x.budgets
	if x.spends(usedCrashes, b.Crashes) || len(x.content(id).Timers) > 0 && x.spends(usedTimers, b.Timers) {
		return true
	}
	disturbed := x.spends(usedDrops, b.Drops) || x.spends(usedDoubles, b.Duplicates)
	breaks := x.spends(usedBreaks, b.Breaks)
	if !disturbed && !breaks {
		return false
	}
	for _, peer := range x.ids {
		if peer == id {
			continue
		}
		p := x.pairOf(x.now[x.pairAt(min(id, peer), max(id, peer))])
		if breaks && p.established || disturbed && len(p.queues[towards(id, peer)]) > 0 {
			return true
		}
	}
	return false
}

// towards returns the direction of messages from a peer to a node.
func towards(node, peer protocols.NodeID) int {
	if node > peer {
		return 0
	}
	return 1
}

// Aside implements explore.Divided: other actors' steps do not depend on the idle node's
// content, on what is queued behind the first packet to it, or on what was seen and noted.
func (x *expander) Aside(words []uint32, actor int) {
	if actor >= x.nodes { // only what the clients are at matters
		clear(words[:x.clientAt(0)])
		clear(words[x.clientAt(len(x.config.Clients)):])
		return
	}
	s := &situation{m: x.Model, words: words}
	id := protocols.NodeID(actor + 1)
	words[actor] = x.Model.cellWord(&content{ID: id, Up: true})
	*s.history(), *s.monitor() = 0, 0
	for _, peer := range x.ids {
		if peer != id {
			x.blur(words, id, peer)
		}
	}
}

// blur reduces the messages in flight from a peer to a node to whether there are any.
func (x *expander) blur(words []uint32, id, peer protocols.NodeID) {
	at, direction := x.pairAt(min(id, peer), max(id, peer)), towards(id, peer)
	words[at] = x.blurred.Of(words[at], uint32(direction), func() uint32 {
		blurred := *x.pairOf(words[at])
		if len(blurred.queues[direction]) > 0 {
			blurred.queues[direction] = []uint32{1}
		}
		return x.pairWord(&blurred)
	})
}

// Meanwhile implements explore.Divided.
func (x *expander) Meanwhile(words []uint32, actor int, b *explore.Batch) (touched bool) {
	x.look(words, b)
	x.touched = false
	if actor >= x.nodes {
		return x.othersSee(actor - x.nodes)
	}
	x.without = protocols.NodeID(actor + 1)
	for i, id := range x.ids {
		if id != x.without {
			x.expandNode(id)
		}
		for j := range i {
			x.expandPair(protocols.NodeID(j+1), protocols.NodeID(i+1))
		}
	}
	for client := range x.config.Clients {
		if x.turnsTo(client, words[x.clientAt(client)]) != x.without {
			x.expandClient(client)
		}
	}
	x.busy = true // the actor has something to do: it is not the time of idle timers
	x.expandTimers()
	x.without = 0
	return x.touched
}

// turnsTo returns the node at which a client's next step happens: the one its request is in
// flight to, or goes to as soon as it begins; 0 if there is none.
func (x *expander) turnsTo(client int, state uint32) protocols.NodeID {
	switch c := x.clients.At(state); {
	case c.phase == asking:
		return x.contact(client, &c)
	case !c.open && int(c.next) < len(x.config.Clients[client].Commands) && x.meets(x.now[len(x.now)-1]):
		return x.config.Clients[client].Contacts[0]
	}
	return 0
}

// othersSee reports whether another client is not done.
func (x *expander) othersSee(client int) bool {
	for other := range x.config.Clients {
		c := x.clients.At(x.now[x.clientAt(other)])
		if other != client && (c.open || int(c.next) < len(x.config.Clients[other].Commands)) {
			return true
		}
	}
	return false
}

// heed checks whether another actor's step touches the idle node, and drops what does not
// matter.
func (x *expander) heed() {
	id, next := x.without, x.next.words
	for _, peer := range x.ids {
		if peer == id {
			continue
		}
		at, direction := x.pairAt(min(id, peer), max(id, peer)), towards(id, peer)
		if next[at] == x.now[at] {
			continue
		}
		was, is := x.pairOf(x.now[at]).queues[direction], x.pairOf(next[at]).queues[direction]
		datagrams := x.config.Protocol.Links == protocols.Datagram
		if len(is) > len(was) && (datagrams || len(was) == 0) || len(is) < len(was) {
			x.touched = true
		}
		x.blur(next, id, peer)
	}
	for client := range x.config.Clients {
		at := x.clientAt(client)
		if next[at] == x.now[at] {
			continue
		}
		if x.turnsTo(client, next[at]) == id {
			x.touched = true
		}
	}
	*x.next.history(), *x.next.monitor() = 0, 0
}
