package clustercmd

import (
	"encoding/json"
	"strings"
	"testing"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
	"quorumlab/sim/render"
)

// TestServiceReplays: what ZooKeeper's clients did at a real cluster is output in words, and what
// they saw is checked, though one of the servers was killed.
func TestServiceReplays(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "--trace")
	k := c.openSession(0)
	k.create("/jobs", tree.Persistent)
	lock := k.create("/jobs/lock-", tree.EphemeralSequential)
	k.exchange(jute.AppendRequest(nil, &zookeeper.Request{Xid: 2, Operation: tree.Operation{Op: tree.GetData, Path: lock}, Watch: true}))
	c.mustRun("cluster", "crash", "2")
	c.mustRun("kv", "put", lock, "mine") // another client
	if _, err := jute.ReadPacket(k.in, 1<<20); err != nil {
		t.Fatal(err) // the event
	}
	c.mustRun("cluster", "restart", "2")
	for c.status().Nodes[1].Report == nil { // it has yet to boot
	}
	c.mustRun("cluster", "down")

	var replayed struct{ Verdicts []verdict.Verdict }
	if err := json.Unmarshal([]byte(c.mustRun("replay", c.dir, "--json")), &replayed); err != nil {
		t.Fatal(err)
	}
	tested := map[string]bool{}
	for _, v := range replayed.Verdicts {
		if v.Status != verdict.Holds && v.Status != verdict.Vacuous {
			t.Errorf("%s: %s %s", v.Property, v.Status, render.English(v.Detail))
		}
		tested[v.Property] = v.Exercised > 0
	}
	for _, property := range []string{"single-system-image", "watch-first", "zab-total-order"} {
		if !tested[property] {
			t.Errorf("nothing put %s to the test", property)
		}
	}
	output := c.mustRun("step", c.dir)
	for _, words := range []string{
		"n2 crashes",
		"receives from client 1: create /jobs/lock-, ephemeral and sequential", "sends to client 1: created " + lock,
		"receives from client 1: read " + lock + ", and watch it", "sends to client 1: " + lock + " has changed",
	} {
		if !strings.Contains(output, words) {
			t.Errorf("step does not say %q", words)
		}
	}
}
