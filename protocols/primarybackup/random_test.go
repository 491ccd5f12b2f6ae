package primarybackup

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/sim"
)

// TestGuaranteesOfEachMode checks what the package comment says of each mode's logs. Unlike in a sweep, a timer may fire at any
// moment. Linearizability is left to TestProperties in package labtest.
func TestGuaranteesOfEachMode(t *testing.T) {
	for _, test := range []struct {
		mode                   set
		keepsWrites, converges bool
	}{
		{set{"replication": "async"}, true, true},
		{set{"replication": "async", "reads": "local"}, true, true},
		{set{"replication": "none", "reads": "local"}, false, false},
		{set{"replication": "none", "reads": "local", "takeover": "timeout"}, false, false},
		{set{}, true, true},
		{set{"reads": "local"}, true, true},
		{set{"wait": "alive"}, true, true},
		{set{"takeover": "timeout"}, true, true},
		{set{"takeover": "timeout", "reads": "local"}, true, true},
		{set{"takeover": "timeout", "wait": "alive"}, false, true},
		{set{"wait": "1"}, true, true},
		{set{"takeover": "timeout", "wait": "1"}, true, true},
		{set{"takeover": "timeout", "wait": "2"}, true, true},
		{set{"replication": "async", "takeover": "timeout"}, false, true},
	} {
		var invariants []string
		if test.keepsWrites {
			invariants = []string{"prefix"}
		}
		t.Run(fmt.Sprint(test.mode), rapid.MakeCheck(func(t *rapid.T) {
			parameters := maps.Clone(test.mode)
			parameters["snapshot_every"] = rapid.SampledFrom([]string{"0", "1", "3"}).Draw(t, "snapshot_every")
			c := newCluster(t, waitCount(parameters)+rapid.IntRange(2, 3).Draw(t, "nodes"), parameters, invariants...)
			for range rapid.IntRange(0, 150).Draw(t, "actions") {
				c.takeRandomStep(t)
			}
			c.healAndRestart()
			if test.converges {
				c.wantConverged()
				c.wantRetriesAnswered()
			}
			if test.keepsWrites {
				c.wantNothingLost()
			}
		}))
	}
}

const clients = 3

func (c *cluster) takeRandomStep(t *rapid.T) {
	id, peer := rapid.SampledFrom(c.IDs).Draw(t, "node"), rapid.SampledFrom(c.IDs).Draw(t, "peer")
	choose := func(kind sim.Kind) {
		if choices := slices.DeleteFunc(c.World.Choices(), func(choice sim.Choice) bool { return choice.Kind != kind }); len(choices) > 0 {
			c.Do(rapid.SampledFrom(choices).Draw(t, "choice"))
		}
	}
	switch rapid.SampledFrom([]string{
		"deliver", "deliver", "deliver", "deliver", "deliver", "deliver", "sync", "sync", "sync",
		"request", "request", "request", "timer", "timer", "retry", "break", "cut", "heal", "heal", "crash", "restart", "replace",
	}).Draw(t, "action") {
	case "deliver":
		choose(sim.Deliver)
	case "sync":
		choose(sim.Sync)
	case "request":
		c.Step(id, c.openRequest(protocols.ClientID(rapid.IntRange(1, clients).Draw(t, "client"))))
	case "timer":
		choose(sim.Fire)
	case "retry":
		c.fireAll(timerRetry)
	case "break":
		choose(sim.Break)
	case "cut":
		if peer != id {
			c.cut(id, peer)
		}
	case "heal":
		c.heal()
	case "crash":
		choose(sim.Crash)
	case "restart":
		choose(sim.Restart)
	case "replace": // Without a takeover nobody gives the primary its log back.
		if p := c.World.Setup().Parameters; p["takeover"] == takeoverTimeout && p["replication"] == replicationSync && c.allRepaired() {
			c.loseDisk(id)
		}
	}
}

// allRepaired reports whether every node has recovered the entries that its disk lost.
func (c *cluster) allRepaired() bool {
	return !slices.ContainsFunc(c.World.Nodes, func(m sim.Machine) bool {
		disk := m.Disk.Durable
		return disk.Serial != 0 && (disk.Meta == nil || metaOf(disk).LostUpTo > 0)
	})
}

// commandOf returns the command of a request. A client alternates between reads, and writes that each have their own key.
func commandOf(client protocols.ClientID, request uint64) kv.Command {
	if (uint64(client)+request)%2 == 1 {
		return get()
	}
	return kv.Command{Op: kv.Put, Key: fmt.Sprint(client, ".", request), Value: "written"}
}

// openRequest returns a client's first request that has no reply.
func (c *cluster) openRequest(client protocols.ClientID) protocols.Requested {
	request := uint64(1)
	for len(c.reply(client, request)) > 0 {
		request++
	}
	return protocols.Requested{Client: client, Request: request, Command: commandOf(client, request)}
}

func (c *cluster) wantRetriesAnswered() {
	var open []protocols.Requested
	for client := range protocols.ClientID(clients) {
		open = append(open, c.openRequest(client+1))
		c.Step(slices.Max(c.IDs), open[client])
	}
	c.healAndRestart()
	for _, r := range open {
		if len(c.reply(r.Client, r.Request)) == 0 {
			c.T.Fatalf("after all faults are repaired, %+v waits for ever", r)
		}
	}
	c.wantConverged()
}

func (c *cluster) wantNothingLost() {
	for _, reply := range c.Replies {
		command := commandOf(reply.Client, reply.Request)
		for _, id := range c.IDs {
			if command.Op == kv.Put && reply.Refusal == "" && c.Node(id).Sessions.Machine.(*kv.KV).Values[command.Key] != command.Value {
				c.T.Fatalf("node %d does not have the acknowledged %+v", id, command)
			}
		}
	}
}
