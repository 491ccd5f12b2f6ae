package tcp_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
)

// linkUnderTest is two nodes and the stream link between them: either the simulated link of package
// network, or drivers on real sockets. The same cases run against both. A node that is held gets no
// events, but can still send.
type linkUnderTest interface {
	send(from protocols.NodeID, words ...string)
	// breakConnection breaks the connection after all messages that no cut blocks have reached the
	// other machine.
	breakConnection()
	// sendCorrupted makes a node send a message that is corrupted in transit.
	sendCorrupted(from protocols.NodeID)
	cut(pairs ...network.Pair)
	heal()
	crash(node protocols.NodeID)
	restart(node protocols.NodeID)
	hold(node protocols.NodeID)
	release(node protocols.NodeID)
	// expectEvents checks that a node has got exactly the given events since the last call. An
	// event is the text of a message, or "-" for a disconnection.
	expectEvents(node protocols.NodeID, want ...string)
}

// conformance holds the cases that both implementations of a stream link must pass.
var conformance = map[string]func(f linkUnderTest){
	"the first send opens the link, for both": func(f linkUnderTest) {
		f.send(1, "a", "b")
		f.expectEvents(2, "a", "b")
		f.send(2, "x")
		f.expectEvents(1, "x")
	},
	"a break is reported to both ends, once": func(f linkUnderTest) {
		f.send(1, "a")
		f.expectEvents(2, "a")
		f.breakConnection()
		f.expectEvents(1, "-")
		f.expectEvents(2, "-")
		f.send(2, "x")
		f.expectEvents(1, "x")
		f.send(1, "b")
		f.expectEvents(2, "b")
	},
	"who has not heard of the break sends in vain, even if the other is on the next connection": func(f linkUnderTest) {
		f.send(1, "a")
		f.expectEvents(2, "a")
		f.hold(1)
		f.breakConnection()
		f.expectEvents(2, "-")
		f.send(2, "x", "y")
		f.send(1, "lost", "lost too")
		f.release(1)
		f.expectEvents(1, "-", "x", "y")
		f.send(1, "b")
		f.expectEvents(2, "b")
	},
	"what arrived before the break comes before the news of it": func(f linkUnderTest) {
		f.send(1, "a")
		f.expectEvents(2, "a")
		f.hold(2)
		f.send(1, "b", "c")
		f.breakConnection()
		f.expectEvents(1, "-")
		f.release(2)
		f.expectEvents(2, "b", "c", "-")
	},
	"each connection that brought something ends with news of its own": func(f linkUnderTest) {
		f.send(1, "a")
		f.expectEvents(2, "a")
		f.hold(2)
		f.breakConnection()
		f.expectEvents(1, "-")
		f.send(1, "b")
		f.breakConnection()
		f.expectEvents(1, "-")
		f.send(1, "c")
		f.release(2)
		f.expectEvents(2, "-", "b", "-", "c")
	},
	"a peer that is down costs each first send": func(f linkUnderTest) {
		f.crash(2)
		f.send(1, "lost", "lost too")
		f.expectEvents(1, "-")
		f.send(1, "lost again")
		f.expectEvents(1, "-")
		f.restart(2)
		f.send(1, "heard")
		f.expectEvents(2, "heard")
	},
	"a peer behind a cut is out of reach": func(f linkUnderTest) {
		f.cut(network.Isolate(2, 2)...)
		f.send(1, "lost")
		f.expectEvents(1, "-")
		f.heal()
		f.send(1, "heard")
		f.expectEvents(2, "heard")
	},
	"so it is behind a cut of the way back": func(f linkUnderTest) {
		f.cut(network.OneWay(2, 1)...)
		f.send(1, "lost")
		f.expectEvents(1, "-")
		f.heal()
		f.send(2, "x")
		f.expectEvents(1, "x")
	},
	"a cut holds what is under way": func(f linkUnderTest) {
		f.send(1, "a")
		f.expectEvents(2, "a")
		f.cut(network.OneWay(1, 2)...)
		f.send(1, "b")
		f.send(2, "x")
		f.expectEvents(1, "x") // the other direction works
		f.expectEvents(2)
		f.heal()
		f.expectEvents(2, "b")
	},
	"what a cut holds is lost with the connection": func(f linkUnderTest) {
		f.send(1, "a")
		f.expectEvents(2, "a")
		f.cut(network.OneWay(1, 2)...)
		f.send(1, "lost")
		f.breakConnection()
		f.expectEvents(1, "-")
		f.expectEvents(2, "-")
		f.heal()
		f.send(1, "b")
		f.expectEvents(2, "b")
	},
	"a new incarnation receives nothing sent to the old one": func(f linkUnderTest) {
		f.send(1, "a")
		f.expectEvents(2, "a")
		f.crash(2)
		f.expectEvents(1, "-")
		f.restart(2)
		f.expectEvents(2)
		f.send(2, "x")
		f.expectEvents(1, "x")
		f.send(1, "b")
		f.expectEvents(2, "b")
	},
	"damage breaks the connection": func(f linkUnderTest) {
		f.send(1, "a")
		f.expectEvents(2, "a")
		f.sendCorrupted(1)
		f.expectEvents(1, "-")
		f.expectEvents(2, "-")
		f.send(1, "b")
		f.expectEvents(2, "b")
	},
}

func TestConformance(t *testing.T) {
	t.Parallel()
	for name, play := range conformance {
		t.Run(name, func(t *testing.T) {
			t.Run("virtual", func(t *testing.T) { play(newSimulatedLink(t)) })
			t.Run("tcp", func(t *testing.T) {
				t.Parallel()
				play(newSocketLink(t))
			})
		})
	}
}

// simulatedLink is the linkUnderTest of package network.
type simulatedLink struct {
	t    *testing.T
	n    *network.Network
	held map[protocols.NodeID]bool
	got  map[protocols.NodeID][]string
}

func newSimulatedLink(t *testing.T) *simulatedLink {
	v := &simulatedLink{
		t: t, n: network.New(2, protocols.Stream), held: map[protocols.NodeID]bool{}, got: map[protocols.NodeID][]string{},
	}
	v.n.Restart(1)
	v.n.Restart(2)
	return v
}

func (v *simulatedLink) send(from protocols.NodeID, words ...string) {
	for _, word := range words {
		v.n.Send(from, 3-from, word, 0)
	}
}

func (v *simulatedLink) breakConnection() {
	v.n.Break(1, 2, v.n.InFlight(1, 2), v.n.InFlight(2, 1))
}

func (v *simulatedLink) sendCorrupted(from protocols.NodeID) {
	v.send(from, "damaged")
	queue := v.n.Link(from, 3-from).Queue
	v.n.Corrupt(from, 3-from, queue[len(queue)-1].ID)
}

func (v *simulatedLink) cut(pairs ...network.Pair) {
	if err := v.n.Cut("cut", pairs); err != nil {
		v.t.Fatal(err)
	}
}

func (v *simulatedLink) heal() { v.n.HealAll() }
func (v *simulatedLink) crash(node protocols.NodeID) {
	v.settle()
	v.n.Crash(node, nil)
	v.got[node] = nil
}
func (v *simulatedLink) restart(node protocols.NodeID) { v.n.Restart(node) }
func (v *simulatedLink) hold(node protocols.NodeID)    { v.held[node] = true }
func (v *simulatedLink) release(node protocols.NodeID) { v.held[node] = false }

// settle delivers every message that can be delivered.
func (v *simulatedLink) settle() {
	for _, node := range []protocols.NodeID{1, 2, 1} { // A corrupted message at node 2 disconnects node 1 too.
		link := v.n.Link(3-node, node)
		for !v.held[node] && len(link.Queue) > 0 {
			d := v.n.Deliver(3-node, node, link.Queue[0].ID)
			if d.Outcome == network.Held {
				break
			}
			if d.Outcome == network.Broken {
				v.got[node] = append(v.got[node], "-")
			} else if d.Outcome == network.Delivered {
				v.got[node] = append(v.got[node], d.Packet.Message.(string))
			}
		}
	}
}

func (v *simulatedLink) expectEvents(node protocols.NodeID, want ...string) {
	v.t.Helper()
	v.settle()
	if !slices.Equal(v.got[node], want) {
		v.t.Fatalf("node %d got %q, want %q", node, v.got[node], want)
	}
	v.got[node] = nil
}

// socketLink is the linkUnderTest that consists of two drivers and real connections.
type socketLink struct {
	*testCluster
	read map[protocols.NodeID]int
	// held holds the nodes that currently get no events.
	held map[protocols.NodeID]*heldNode
}

// heldNode describes a node that socketLink.hold has blocked. sends are the messages that it sends
// when it is released, before it gets any event.
type heldNode struct {
	release func()
	sends   []protocols.Effect
	begin   chan struct{}
	done    chan struct{}
}

func newSocketLink(t *testing.T) *socketLink {
	l := newTestCluster(t, 2, protocols.Stream, nil)
	return &socketLink{testCluster: l, read: map[protocols.NodeID]int{}, held: map[protocols.NodeID]*heldNode{}}
}

func (s *socketLink) send(from protocols.NodeID, words ...string) {
	s.t.Helper()
	var effects []protocols.Effect
	for _, word := range words {
		effects = append(effects, protocols.Send{To: 3 - from, Message: word})
	}
	if h := s.held[from]; h != nil {
		h.sends = append(h.sends, effects...)
		return
	}
	s.emit(from, effects...)
	s.awaitMailbox(3 - from)
}

// awaitMailbox waits until all messages for a held node are in its mailbox. It does nothing for
// other nodes.
func (s *socketLink) awaitMailbox(node protocols.NodeID) {
	if s.held[node] == nil {
		return
	}
	s.waitUntil("the messages are in the mailbox", func() bool {
		return s.drivers[node].Stats().Peers[0].Received == s.drivers[3-node].Stats().Peers[0].Sent
	})
}

func (s *socketLink) breakConnection() {
	s.t.Helper()
	breaks := func(node protocols.NodeID) uint64 { return s.drivers[node].Stats().Peers[0].Breaks }
	one, two := breaks(1), breaks(2)
	s.waitUntil("there is a connection", func() bool {
		return s.drivers[1].Stats().Peers[0].Connected && s.drivers[2].Stats().Peers[0].Connected
	})
	if s.mesh.Break(1, 2) == 0 {
		s.t.Fatal("there is no connection to break")
	}
	s.waitUntil("both know", func() bool { return breaks(1) > one && breaks(2) > two })
}

func (s *socketLink) sendCorrupted(from protocols.NodeID) {
	s.mesh.Corrupt(network.Pair{From: from, To: 3 - from})
	s.send(from, "damaged")
}

func (s *socketLink) cut(pairs ...network.Pair) { s.mesh.Cut(pairs...) }

func (s *socketLink) heal() { s.mesh.Heal() }

func (s *socketLink) crash(node protocols.NodeID) {
	s.testCluster.crash(node)
	s.read[node] = 0
}

// hold blocks a node inside a step. The messages that it is to send meanwhile become effects of
// that step.
func (s *socketLink) hold(node protocols.NodeID) {
	s.t.Helper()
	h := &heldNode{begin: make(chan struct{}), done: make(chan struct{})}
	s.held[node] = h
	// Inspect blocks the event loop until the request below is the next entry in its mailbox.
	go s.drivers[node].Inspect(context.Background(), func(protocols.Node, time.Duration) {
		close(h.begin)
		<-h.done
	})
	<-h.begin
	h.release = s.nodes[node].hold()
	s.request++
	request := s.request
	ordered := make(chan struct{})
	go func() {
		defer close(ordered)
		s.drivers[node].Request(context.Background(), 2, request, effectsCommand{nil})
	}()
	s.waitUntil("the order is next", func() bool { return s.drivers[node].Stats().Mailbox > 0 })
	release := h.release
	h.release = func() { release(); <-ordered }
	s.nodes[node].mu.Lock()
	s.nodes[node].late = &h.sends
	s.nodes[node].mu.Unlock()
	close(h.done)
}

func (s *socketLink) release(node protocols.NodeID) {
	h := s.held[node]
	s.held[node] = nil
	h.release()
}

func (s *socketLink) expectEvents(node protocols.NodeID, want ...string) {
	s.t.Helper()
	peer := fmt.Sprint(3-node) + ":"
	for i, word := range want {
		want[i] = peer + word
	}
	from := s.read[node]
	got := s.nodes[node].until(s.t, fmt.Sprint(want), func(got []string) bool { return len(got) >= from+len(want) })
	if !slices.Equal(got[from:], want) {
		s.t.Fatalf("node %d got %q, want %q", node, got[from:], want)
	}
	s.read[node] = len(got)
}
