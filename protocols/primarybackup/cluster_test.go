package primarybackup

import (
	"fmt"
	"slices"
	"time"

	"quorumlab/checker/clustertest"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/kv"
	"quorumlab/sim"
)

// cluster is a simulated cluster in which only the test causes events.
type cluster struct{ *clustertest.Cluster[*Node] }

// newCluster starts the nodes. They must keep the invariants of all modes, and the further standard ones that are named.
func newCluster(t clustertest.TB, nodes int, parameters set, invariants ...string) *cluster {
	protocol := Protocol()
	protocol.Lab.Invariants = append(protocol.Lab.Invariants, protocols.StandardInvariants(invariants...)...)
	types, err := codec.NewCodec(protocol.Types, sim.Types())
	if err != nil {
		t.Fatalf("%v", err)
	}
	setup := sim.Setup{Protocol: protocol, Tick: time.Second, Parameters: parameters, NewStateMachine: initialState, Codec: types}
	c := &cluster{clustertest.New[*Node](t, setup, nodes, 1)}
	c.AfterStep(func(step *sim.Step) {
		if step.Node == 0 {
			return
		}
		n := c.Node(step.Node)
		if durable := max(n.Durable, n.Snapshot.Last.Index); n.Applied > min(n.Commit, durable) {
			t.Fatalf("node %d applied %d, committed are %d, durable %d", step.Node, n.Applied, n.Commit, durable)
		}
	})
	c.Boot(c.IDs...)
	return c
}

// initialState returns the state with which every state machine starts. Its key must survive every
// fault.
func initialState() protocols.StateMachine { return &kv.KV{Values: map[string]string{"given": "kept"}} }

// loseDisk restarts a node with an empty disk.
func (c *cluster) loseDisk(id protocols.NodeID) {
	c.Crash(id, 0)
	c.ReplaceDisk(id, protocols.Disk{})
	c.Boot(id)
}

// damageLog stops a node, and makes its first record unreadable.
func (c *cluster) damageLog(id protocols.NodeID) {
	c.Crash(id, 0)
	c.Inject(sim.Fault{Kind: sim.CorruptRecord, Node: id})
}

// cut breaks the link between two nodes until it is healed.
func (c *cluster) cut(a, b protocols.NodeID) {
	c.Break(a, b)
	c.Inject(sim.Fault{Kind: sim.CutLinks, Cut: fmt.Sprint(a, "-", b), Pairs: []network.Pair{{From: a, To: b}, {From: b, To: a}}})
}

func (c *cluster) heal() { c.Inject(sim.Fault{Kind: sim.HealLinks}) }

func (c *cluster) request(id protocols.NodeID, client protocols.ClientID, request uint64, command protocols.Command) {
	c.Step(id, protocols.Requested{Client: client, Request: request, Command: command})
}

// fireAll fires all timers of a name that are set, at all nodes.
func (c *cluster) fireAll(name string) {
	for _, id := range c.IDs {
		for _, pending := range slices.Clone(c.Machine(id).Timers) {
			if pending.Timer.Name == name {
				c.Fire(id, pending.Timer)
			}
		}
	}
}

// healAndRestart heals all links, restarts all crashed nodes and lets the cluster settle.
func (c *cluster) healAndRestart() {
	c.heal()
	c.Boot(c.IDs...)
	for range 6 {
		c.Settle()
		c.fireAll(timerHeartbeat)
		c.fireAll(timerRetry)
		if !slices.ContainsFunc(c.IDs, func(id protocols.NodeID) bool { return c.Node(id).leads() }) {
			c.fireAll(timerTakeover)
		}
	}
	c.Settle()
}

// reply returns the answers to one request.
func (c *cluster) reply(client protocols.ClientID, request uint64) []protocols.Reply {
	var found []protocols.Reply
	for _, reply := range c.Replies {
		if reply.Client == client && reply.Request == request {
			found = append(found, reply)
		}
	}
	return found
}

func put(value string) kv.Command {
	return kv.Command{Op: kv.Put, Key: "v", Value: value}
}

func get() kv.Command { return kv.Command{Op: kv.Get, Key: "v"} }

// wantRead fails the test unless a request got exactly one reply, with the given value.
func (c *cluster) wantRead(client protocols.ClientID, request uint64, value string) {
	c.T.Helper()
	want := kv.Result{Value: value, Found: value != ""}
	if got := c.reply(client, request); len(got) != 1 || got[0].Result != want {
		c.T.Fatalf("client %d request %d: got %+v, want one answer %q", client, request, got, value)
	}
}

func (c *cluster) wantWritten(client protocols.ClientID, request uint64) {
	c.T.Helper()
	if got := c.reply(client, request); len(got) != 1 || got[0].Result != (kv.Result{}) {
		c.T.Fatalf("client %d request %d: got %+v, want one answer", client, request, got)
	}
}

func (c *cluster) wantNoAnswer(client protocols.ClientID, request uint64) {
	c.T.Helper()
	if got := c.reply(client, request); len(got) != 0 {
		c.T.Fatalf("client %d request %d was answered: %+v", client, request, got)
	}
}

func (c *cluster) wantRole(id protocols.NodeID, role Role, term uint64) {
	c.T.Helper()
	if n := c.Node(id); n.Role != role || n.Term != term {
		c.T.Fatalf("node %d is %s of term %d, want %s of %d", id, n.Role, n.Term, role, term)
	}
}

// wantNote fails the test unless the node has emitted a note of the given kind and text.
func (c *cluster) wantNote(id protocols.NodeID, kind protocols.NoteKind, text string) {
	c.T.Helper()
	for _, note := range c.Notes[id] {
		if note.Kind == kind && note.Text == text {
			return
		}
	}
	c.T.Fatalf("node %d gave no note %s %q", id, kind, text)
}

// wantConverged fails the test unless all nodes hold the same state.
func (c *cluster) wantConverged() {
	c.T.Helper()
	first := c.Node(1)
	if kept := first.Sessions.Machine.(*kv.KV).Values["given"]; kept != "kept" {
		c.T.Fatalf("the state that the machine was given with is lost")
	}
	for _, id := range c.IDs[1:] {
		if changes := codec.Diff(first.Sessions, c.Node(id).Sessions); len(changes) > 0 {
			c.T.Fatalf("node %d differs from node %d: %+v", id, first.Settings.Self, changes)
		}
	}
}
