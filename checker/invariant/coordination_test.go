package invariant_test

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/sim"
)

func acquires(node protocols.NodeID, session, token uint64) testStep {
	return does(node, protocols.Note{Kind: protocols.LockAcquired, Slot: session, Term: token, Text: "l"})
}

func releases(node protocols.NodeID, session uint64) testStep {
	return does(node, protocols.Note{Kind: protocols.LockReleased, Slot: session, Text: "l"})
}

func acceptsToken(node protocols.NodeID, token uint64) testStep {
	return does(node, protocols.Note{Kind: protocols.TokenAccepted, Term: token, Text: "r"})
}

func due(instant uint64) testStep {
	return does(1, protocols.Note{Kind: protocols.JobDue, Slot: instant, Text: "backup"})
}

func performs(node protocols.NodeID, instant uint64) testStep {
	return does(node, protocols.Note{Kind: protocols.JobDone, Slot: instant, Text: "backup"})
}

// withAllNodesUp returns a step before which all nodes are running and the time is set to now.
func withAllNodesUp(a testStep, now time.Duration) testStep {
	a.prepare = func(w *sim.World) {
		w.Now = now
		for i := range w.Nodes {
			w.Nodes[i].Up = true
			if w.Nodes[i].Node == nil {
				w.Nodes[i].Node = &idleNode{}
			}
		}
		w.Network.Restart(1)
		w.Network.Restart(2)
		w.Network.Restart(3)
	}
	return a
}

func correctCoordination() []testStep {
	return []testStep{
		acquires(1, 7, 1), acquires(1, 7, 1), releases(1, 8), releases(1, 7), acquires(2, 9, 2), releases(2, 9),
		acquires(1, 0, 3), crashes(1), boots(1), acquires(2, 0, 4), releases(2, 0), // n1 forgets its lock in the crash.
		acquires(3, 0, 5), releases(3, 0), acceptsToken(1, 3), acceptsToken(2, 3), acceptsToken(1, 5),
		due(1), performs(2, 1), due(2), performs(1, 3), due(3), performs(1, 2),
		withAllNodesUp(does(1), time.Hour),
	}
}

func brokenCoordination() []brokenRun {
	return []brokenRun{
		{
			"two sessions with one lock",
			[]testStep{acquires(1, 7, 1), acquires(2, 9, 2)},
			[]string{"lock"},
			2,
			`lock.two-holders(Holder=session(Session=9, Node=n2), Lock=named-object(Kind=kind.lock(), Name="l"), Earlier=session(Session=7, Node=n1), Step=1)`,
		},
		{
			"two nodes with one lock",
			[]testStep{withAllNodesUp(acquires(1, 0, 0), 0), acquires(2, 0, 0)},
			[]string{"lock"},
			2,
			`lock.two-holders(Holder=n2, Lock=named-object(Kind=kind.lock(), Name="l"), Earlier=n1, Step=1)`,
		},
		{
			"a token that was overtaken",
			[]testStep{acceptsToken(1, 4), acceptsToken(2, 5), acceptsToken(1, 4)},
			[]string{"fencing"},
			3,
			`fencing.stale-token(Node=n1, Resource=named-object(Kind=kind.resource(), Name="r"), Token=4, NewerToken=5, Step=2)`,
		},
		{
			"a token that is granted twice",
			[]testStep{acquires(1, 7, 1), releases(1, 7), acquires(2, 9, 1)},
			[]string{"fencing"},
			3,
			`fencing.token-reused(Holder=session(Session=9, Node=n2), Lock=named-object(Kind=kind.lock(), Name="l"), Token=1, Earlier=session(Session=7, Node=n1), Step=1)`,
		},
		{
			"a job done twice",
			[]testStep{due(1), performs(1, 1), performs(2, 1)},
			[]string{"job"},
			3,
			`job.ran-twice(Job=named-object(Kind=kind.job(), Name="backup"), Due=1ms, Node=n2, Step=2)`,
		},
		{
			"a job never done",
			[]testStep{due(1), due(2), performs(1, 1), withAllNodesUp(does(1), time.Hour)},
			[]string{"job"},
			4,
			`still-pending(Time=1h0m0s, Pending=job.not-run(Job=named-object(Kind=kind.job(), Name="backup"), Due=2ms))`,
		},
	}
}

var coordinationCorruptions = []corruption{
	{"get a lock that is taken", "lock", func(_ *rapid.T, g *broadcastGenerator) ([]testStep, bool) {
		return append(g.acts, acquires(1, 100, 1), acquires(2, 101, 1)), true
	}},
	{"let an old token in", "fencing", func(_ *rapid.T, g *broadcastGenerator) ([]testStep, bool) {
		return append(g.acts, acceptsToken(1, 100), acceptsToken(2, 1)), true
	}},
	{"do a job again", "job", func(_ *rapid.T, g *broadcastGenerator) ([]testStep, bool) {
		return append(g.acts, performs(1, 0)), true
	}},
}

// A job that has not run is no violation until the cluster has settled.
func TestJobWaitsForTheRepair(t *testing.T) {
	f := checkRun(t, []testStep{due(1), withAllNodesUp(does(1), 20*time.Millisecond)})["job"]
	if f.Status != verdict.Holds {
		t.Errorf("%+v", f)
	}
}

// drawCoordination draws a correct run with locks, fencing tokens and jobs.
func drawCoordination(t *rapid.T) []testStep {
	var acts []testStep
	for token := range uint64(rapid.IntRange(1, 5).Draw(t, "locks")) {
		node := protocols.NodeID(rapid.IntRange(1, 3).Draw(t, "holder"))
		acts = append(acts,
			acquires(node, token+1, token+1), acceptsToken(node%3+1, token+1), due(token), releases(node, token+1), performs(node, token))
	}
	return acts
}
