package quorumstore_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"quorumlab/checker/clustertest"
	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/quorumstore"
	"quorumlab/sim"
	"quorumlab/sim/render"
)

// run is a simulated cluster that a test drives with random choices.
type run struct {
	*clustertest.Cluster[*quorumstore.Node]
	t       *rapid.T
	history history.History
	open    map[protocols.ClientID]int // place in history
}

func newRun(t *rapid.T, given map[string]string) *run {
	protocol := quorumstore.Protocol()
	nodes := rapid.IntRange(3, 4).Draw(t, "nodes")
	setup := sim.Setup{Protocol: protocol, Tick: 10 * time.Millisecond, Parameters: maps.Clone(given), NewStateMachine: kv.Factory(protocol, nil)}
	setup.Parameters["snapshot_every"] = rapid.SampledFrom([]string{"0", "1", "3"}).Draw(t, "snapshot_every")
	for id := protocols.ClientID(1); id <= 3; id++ {
		at := protocols.NodeID(rapid.IntRange(1, nodes).Draw(t, "at"))
		client := sim.Client{ID: id, Name: fmt.Sprint("c", id), Place: at, Contacts: []protocols.NodeID{at}}
		for i := range rapid.IntRange(1, 5).Draw(t, "operations") {
			client.Script = append(client.Script, sim.Operation{Number: len(client.Script) + 1, Command: draw(t, id, i)})
		}
		setup.Clients = append(setup.Clients, client)
	}
	r := &run{Cluster: clustertest.New[*quorumstore.Node](t, setup, nodes, 1), t: t, open: map[protocols.ClientID]int{}}
	r.AfterStep(r.record)
	r.Boot(r.IDs...)
	return r
}

func draw(t *rapid.T, client protocols.ClientID, number int) kv.Command {
	switch rapid.IntRange(0, 5).Draw(t, "operation") {
	case 0, 1, 2:
		return kv.Command{Op: kv.Get, Key: "x"}
	case 3:
		return kv.Command{Op: kv.Delete, Key: "x"}
	}
	return kv.Command{Op: kv.Put, Key: "x", Value: fmt.Sprint(client, ".", number)}
}

func (r *run) apply(c sim.Choice) {
	r.World.Now += time.Millisecond
	r.Do(c)
}

// record adds the clients' requests and replies to the history.
func (r *run) record(step *sim.Step) {
	c := step.Client
	switch {
	case c.Invoked:
		command := c.Command.(kv.Command)
		op := history.Operation{
			ID: len(r.history) + 1, Session: uint64(c.Client), Invoke: int64(r.World.Now),
			Return: history.Never, Outcome: history.Info, Kind: history.Read,
		}
		if command.Op != kv.Get {
			op.Kind, op.In = history.Write, history.Value{Text: command.Value, Present: command.Op == kv.Put}
		}
		r.open[c.Client] = len(r.history)
		r.history = append(r.history, op)
	case c.Returned:
		op := &r.history[r.open[c.Client]]
		op.Return, op.Outcome = int64(r.World.Now), history.Outcome(c.Outcome)
		if result, is := c.Result.(kv.Result); is && op.Kind == history.Read {
			op.Out = history.Value{Text: result.Value, Present: result.Found}
		}
	}
}

// act makes one random choice, which is occasionally a fault. A crash keeps all synced writes and a
// random part of the others.
func (r *run) act() {
	choices := slices.DeleteFunc(r.World.Choices(), func(c sim.Choice) bool {
		return c.Kind == sim.Corrupt || c.Kind == sim.Pause || c.Kind == sim.Expire || c.Kind == sim.FailSync
	})
	rare := func(c sim.Choice) bool {
		return c.Kind == sim.Crash || c.Kind == sim.Drop || c.Kind == sim.Duplicate
	}
	if rapid.IntRange(0, 9).Draw(r.t, "fault") > 0 {
		choices = slices.DeleteFunc(choices, rare)
	}
	if len(choices) > 0 {
		r.apply(choices[rapid.IntRange(0, len(choices)-1).Draw(r.t, "choice")])
	}
}

// recover restarts all nodes and runs the cluster, with its timers, long enough for anti-entropy to
// reach every pair of nodes.
func (r *run) recover() {
	for range 1000 {
		choices := slices.DeleteFunc(r.World.Choices(), func(c sim.Choice) bool {
			switch c.Kind {
			case sim.Deliver, sim.Sync, sim.Restart, sim.Arrive, sim.Fire:
				return false
			}
			return true
		})
		// What is under way first, so that it ends.
		slices.SortStableFunc(choices, func(a, b sim.Choice) int { return order(a) - order(b) })
		if order(choices[0]) == 1 { // a timer: the oldest
			choices[0] = slices.MinFunc(choices, func(a, b sim.Choice) int { return int(a.ID) - int(b.ID) })
		}
		r.apply(choices[0])
	}
}

func order(c sim.Choice) int {
	if c.Kind == sim.Fire {
		return 1
	}
	return 0
}

// wantConverged fails the test unless all owners of key x have the same versions.
func (r *run) wantConverged() {
	var first []quorumstore.Version
	seen := false
	for _, id := range r.IDs {
		node := r.Node(id)
		if len(node.Hints) > 0 {
			r.t.Fatalf("node %d still has the hints %+v", id, node.Hints)
		}
		if !node.OwnsKey("x") {
			continue
		}
		held := node.Cells["x"].Versions
		if seen && fmt.Sprint(held) != fmt.Sprint(first) {
			r.t.Fatalf("one owner holds %+v, node %d %+v", first, id, held)
		}
		first, seen = held, true
	}
}

// TestGuaranteesOfEachMode runs every mode with lost, duplicated and reordered messages and with
// crashes during fsync, and checks the guarantees that the package comment states for it.
func TestGuaranteesOfEachMode(t *testing.T) {
	for _, test := range []struct {
		mode         map[string]string
		linearizable bool
	}{
		{map[string]string{}, true},
		{map[string]string{"r": "1", "w": "3"}, true},
		{map[string]string{"r": "3", "w": "1"}, true},
		{map[string]string{"writeback": "off"}, false},
		{map[string]string{"r": "1", "w": "1", "writeback": "off"}, false},
		{map[string]string{"sloppy": "on"}, false},
		{map[string]string{"conflicts": "lww", "writeback": "off"}, false},
		{map[string]string{"conflicts": "siblings"}, false},
		{map[string]string{"conflicts": "siblings", "sloppy": "on", "r": "1", "w": "1"}, false},
	} {
		t.Run(fmt.Sprint(test.mode), rapid.MakeCheck(func(t *rapid.T) {
			r := newRun(t, test.mode)
			for range rapid.IntRange(0, 200).Draw(t, "steps") {
				r.act()
			}
			r.recover()
			r.wantConverged()
			if !test.linearizable {
				return
			}
			found, err := history.Check(context.Background(), r.history, history.KV(), history.Options{})
			if err != nil || found.Status != verdict.Holds {
				t.Fatal(found.Status, render.English(found.Explanation), err)
			}
		}))
	}
}
