package sim_test

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// TestNothingCrossesACut: while a link is cut nothing that was sent over it is
// received, whatever befalls its ends, the connection and what is in flight.
func TestNothingCrossesACut(t *testing.T) {
	for _, kind := range []protocols.LinkKind{protocols.Stream, protocols.Datagram} {
		t.Run(string(kind), func(t *testing.T) {
			seen := map[string]int{}
			rapid.Check(t, func(t *rapid.T) { stormy(t, kind, seen) })
			for _, event := range []string{"received", "requested", "answered", "lost of a sender that is down"} {
				if seen[event] == 0 && !testing.Short() {
					t.Errorf("no run had a message %s", event)
				}
			}
		})
	}
}

// stormy runs three nodes that talk all the time, with a client beside each that
// asks the next one, through faults of all kinds.
func stormy(t *rapid.T, kind protocols.LinkKind, seen map[string]int) {
	const nodes, end = 3, 400
	s := newScene(t, nodes, kind)
	s.config.Seed = rapid.Uint64().Draw(t, "seed")
	s.config.StreamTimeout = 60 * ms
	s.config.ClientDelay = network.UniformDelay(0, 20*ms)
	s.config.Conditions = func(_, _ protocols.NodeID) network.Conditions {
		return network.Conditions{
			Delay: network.UniformDelay(0, 40*ms), Duplicate: 100_000, Reorder: 100_000, Corrupt: 10_000,
		}
	}
	for i := range nodes {
		id := protocols.NodeID(i + 1)
		next := id%nodes + 1
		for at := range time.Duration(end / 5) {
			s.do(5*at*ms, id, say(next, "a"), say(next%nodes+1, "b"))
		}
		client := sim.Client{
			ID: protocols.ClientID(nodes + i + 1), Place: id, Contacts: []protocols.NodeID{next}, Timeout: 50 * ms,
		}
		for at := range end / 5 {
			client.Script = append(client.Script, sim.Operation{
				Number: 10_000*(i+1) + at, At: time.Duration(5*at) * ms, Command: order{Word: "q", Silent: at%2 == 0},
			})
		}
		s.setup.Clients = append(s.setup.Clients, client)
	}
	s.boot()
	s.watched = func(*sim.Step) bool { return false }
	s.Watch(observer(func(step *sim.Step) {
		what, from, to := crossing(s.World, step)
		switch {
		case from == to:
		case s.World.Network.Reachable(from, to):
			seen[what]++
		default:
			t.Fatalf("%v: %s over the cut link from n%d to n%d: %+v", step.Time, what, from, to, step.Event)
		}
		if c := step.Choice; c.Kind == sim.Deliver && step.Lost > 0 && !s.World.Nodes[c.Node-1].Up {
			seen["lost of a sender that is down"]++
		}
	}))
	for at := time.Duration(0); at < end*ms; at += time.Duration(rapid.IntRange(0, 15).Draw(t, "pause")) * ms {
		s.until(at)
		disturb(t, s, protocols.NodeID(rapid.IntRange(1, nodes).Draw(t, "node")))
	}
}

// crossing tells what a step received, and over which link.
func crossing(w *sim.World, step *sim.Step) (what string, from, to protocols.NodeID) {
	switch e := step.Event.(type) {
	case protocols.Received:
		return "received", e.From, step.Node
	case protocols.Requested:
		return "requested", w.Clients[e.Client-1].Place, step.Node
	}
	if c := step.Client; step.Choice.Kind == sim.Arrive && c.Client != 0 {
		client := &w.Clients[c.Client-1]
		return "answered", client.Contacts[0], client.Place
	}
	return "", 0, 0
}

// disturb injects a fault into a node, or into the links between it and the next node.
func disturb(t *rapid.T, s *scene, node protocols.NodeID) {
	next := node%protocols.NodeID(len(s.World.Nodes)) + 1
	switch rapid.IntRange(0, 12).Draw(t, "fault") {
	case 0, 1:
		s.injectAt(0, cut("isolate", network.Isolate(len(s.World.Nodes), node)))
	case 2:
		s.injectAt(0, cut("one way", network.OneWay(node, next)))
	case 3, 4:
		s.injectAt(0, sim.Fault{Kind: sim.HealLinks})
	case 5, 6:
		power := rapid.Bool().Draw(t, "power")
		s.injectAt(0, sim.Fault{Kind: sim.CrashNode, Node: node, Power: power})
	case 7, 8:
		s.injectAt(0, sim.Fault{Kind: sim.RestartNode, Node: node})
	case 9:
		s.injectAt(0, pause(node))
	case 10:
		s.injectAt(0, resume(node))
	case 11:
		s.injectAt(0, sim.Fault{Kind: sim.BreakStream, Pairs: network.Split([]protocols.NodeID{node}, []protocols.NodeID{next})})
	case 12:
		if pairs := network.OneWay(node, next); s.Held(node, next) {
			s.injectAt(0, sim.Fault{Kind: sim.ReleaseLinks, Pairs: pairs})
		} else {
			s.injectAt(0, sim.Fault{Kind: sim.HoldLinks, Pairs: pairs})
		}
	}
}
