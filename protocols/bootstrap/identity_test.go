package bootstrap

import (
	"slices"
	"testing"

	"quorumlab/protocols"
)

// These are the identities of two clusters.
const ours, theirs Identity = 10, 20

// Nodes of different versions compare identities, and operators write them down.
func TestIdentityIsStable(t *testing.T) {
	label := Label{InitialDisks: []InitialDisk{{1, 7}, {2, 1 << 60}}}
	if got := label.Identity(); got != Unformed {
		t.Errorf("a proposal has the identity %v", got)
	}
	label.Complete = true
	if got := label.Identity().String(); got != "428578c5c7007f11" {
		t.Errorf("the identity is %s", got)
	}
}

func TestAdmits(t *testing.T) {
	for own, want := range map[Identity][]Identity{ours: {Unstated, Unformed, ours}, Unformed: {Unformed}} {
		for _, caller := range []Identity{Unstated, Unformed, ours, theirs} {
			if got := own.Admits(caller); got != slices.Contains(want, caller) {
				t.Errorf("%v admits %v: %v", own, caller, got)
			}
		}
	}
}

func TestKeeps(t *testing.T) {
	for name, c := range map[string]struct {
		own, holder, caller Identity
		want                bool
	}{
		"a copy of a member":                    {ours, ours, ours, true},
		"an empty node against a member":        {ours, ours, Unformed, true},
		"an old version against a member":       {ours, ours, Unstated, true},
		"two empty nodes":                       {ours, Unformed, Unformed, true},
		"a member against an empty node":        {ours, Unformed, ours, false},
		"a member against a foreign node":       {ours, theirs, ours, false},
		"an old version against a foreign node": {ours, theirs, Unstated, false},
		"an empty node at one that is empty":    {Unformed, theirs, Unformed, true},
	} {
		if got := c.own.Keeps(c.holder, c.caller); got != c.want {
			t.Errorf("%s: Keeps is %v", name, got)
		}
	}
}

func TestBelieves(t *testing.T) {
	for name, c := range map[string]struct {
		own, reporter Identity
		known         []Identity
		want          bool
	}{
		"a member":                             {ours, ours, nil, true},
		"a foreign node":                       {ours, theirs, nil, false},
		"an empty node":                        {ours, Unformed, nil, false},
		"an empty node hears of one cluster":   {Unformed, theirs, []Identity{theirs}, true},
		"an empty node hears of two":           {Unformed, theirs, []Identity{theirs, ours}, true},
		"an empty node hears an outvoted peer": {Unformed, theirs, []Identity{theirs, ours, ours}, false},
	} {
		if got := c.own.Believes(IDReport{Cluster: c.reporter, IsTaken: true}, c.known); got != c.want {
			t.Errorf("%s: Believes is %v", name, got)
		}
		if c.own.Believes(IDReport{Cluster: c.reporter}, c.known) {
			t.Errorf("%s: a free ID counts as taken", name)
		}
	}
}

// newRivalClusters returns a running cluster of the given size, whose first node has then lost its disk
// and formed a cluster by itself. The last node is down and has an empty disk.
func newRivalClusters(t *testing.T, size protocols.NodeID) *testCluster {
	c := newRunningCluster(t, size)
	c.watchers = c.watchers[1:] // The first node breaks "bootstrap-once", and cannot know better.
	c.crash(1, size)
	c.ReplaceDisk(1, protocols.Disk{})
	c.ReplaceDisk(size, protocols.Disk{})
	c.files = map[protocols.NodeID]protocols.Config{1: {Nodes: []protocols.NodeID{1}}}
	c.Boot(1)
	c.Settle()
	return c
}

func TestEmptyNodeJoinsTheMajorityAlthoughAForeignNodeAnswersFirst(t *testing.T) {
	c := newRivalClusters(t, 4)
	c.Boot(4)
	c.Settle(2, 3)
	c.Settle(3)
	c.expect(4, Starting, false)
	c.Settle()
	if got, want := c.Node(4).Label.Identity(), c.Node(2).Label.Identity(); got != want || !c.hasNoted(4, OtherCluster) {
		t.Errorf("node 4 has joined %v instead of %v, and noted %v", got, want, c.Notes[4])
	}
	if start, end := c.Node(4).Label.observationsOf(1); start != end {
		t.Error("node 4 has recorded the foreign node's disk")
	}
}

func TestEmptyNodeAsksAgainAfterAnOutage(t *testing.T) {
	c := newRivalClusters(t, 3)
	c.crash(1, 2)
	c.Boot(3)
	c.Settle() // Both peers are unreachable.
	c.Boot(1, 2)
	c.Settle(2)
	c.Fire(3, retryTimer)
	c.Settle(2)
	c.expect(3, Starting, false)
}

func TestReplacedDiskDoesNotFollowALonePeer(t *testing.T) {
	c := newRunningCluster(t, 3)
	c.crash(2, 3)
	c.ReplaceDisk(3, protocols.Disk{})
	c.Boot(3)
	c.Settle()
	c.expect(3, Starting, false)
	c.Boot(2)
	c.Settle()
	c.expect(3, Running, false)
}

// The pods of a StatefulSet may start one at a time, each when the previous one is ready.
func TestNewNodeFollowsALonePeer(t *testing.T) {
	c := newTestCluster(t, 3)
	c.files = map[protocols.NodeID]protocols.Config{1: {Nodes: []protocols.NodeID{1}}}
	c.Boot(1, 2)
	c.Settle()
	c.expect(2, Running, false)
}

func TestMembersWaitForTheirObservers(t *testing.T) {
	c := newTestCluster(t, 3)
	file := protocols.Config{Nodes: c.IDs, Members: []protocols.NodeID{1, 2}}
	c.files = map[protocols.NodeID]protocols.Config{1: file, 2: file, 3: file}
	c.Boot(1, 2)
	c.Settle()
	c.Fire(1, retryTimer)
	c.expect(1, Starting, false)
	if missing := c.Node(1).MissingMembers; !slices.Equal(missing, []protocols.NodeID{3}) {
		t.Errorf("node 1 waits for %v", missing)
	}
	c.Boot(3)
	c.Settle()
	c.expect(1, Running, true)
	c.expect(3, Running, false)
}

func TestLoneMemberThatMayHaveGrownListensFirst(t *testing.T) {
	for _, isCalled := range []bool{false, true} {
		c := newTestCluster(t, 1)
		c.mayHaveGrown = true
		c.Boot(1)
		c.Settle()
		c.expect(1, Starting, false)
		want := Running
		if isCalled {
			c.Step(1, protocols.Received{From: 2, Message: Call{}})
			want = Starting
		}
		c.Fire(1, startTimer)
		c.Settle()
		c.expect(1, want, true)
	}
}

func TestEmptyForeignNodeLeavesNoTrace(t *testing.T) {
	c := newRunningCluster(t, 2)
	c.Step(1, protocols.Received{From: outsider, Message: Hello{Round: 1, Echo: 1, Serial: 5, Nodes: []protocols.NodeID{outsider - 1, outsider}}})
	if label := c.Node(1).Label; len(label.Nodes) != 2 || len(label.Observations) != 1 {
		t.Errorf("node 1 has recorded the nodes %v and the disks %v", label.Nodes, label.Observations)
	}
}
