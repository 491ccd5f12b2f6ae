package bootstrap

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"quorumlab/protocols"
)

func TestClusterStartsWhenAllMembersAreUp(t *testing.T) {
	c := newTestCluster(t, 3)
	c.Boot(1, 2)
	c.Settle()
	c.Fire(1, retryTimer)
	c.Settle()
	c.expect(1, Starting, false)
	if missing := c.Node(1).MissingMembers; !slices.Equal(missing, []protocols.NodeID{3}) {
		t.Errorf("node 1 waits for %v", missing)
	}
	c.Boot(3)
	c.Settle()
	for _, id := range c.IDs {
		c.expect(id, Running, true)
	}
}

func TestWipedDiskIsNotInitial(t *testing.T) {
	c := newRunningCluster(t, 3)
	c.crash(1, 2, 3)
	c.ReplaceDisk(1, protocols.Disk{})
	c.ReplaceDisk(2, protocols.Disk{})
	c.Boot(1, 2)
	c.Settle()
	c.expect(1, Starting, false) // Two empty disks are a majority, but they start no new cluster.
	c.Boot(3)
	c.Settle()
	c.expect(1, Running, false)
	c.expect(2, Running, false)
	c.expect(3, Running, true)
}

func TestNodesOfAnotherBootstrapAreIgnored(t *testing.T) {
	c := newRunningCluster(t, 2)
	c.crash(1, 2)
	first := c.copyDisk(1)
	c.ReplaceDisk(1, protocols.Disk{})
	c.ReplaceDisk(2, protocols.Disk{})
	c.Boot(1, 2)
	c.Settle()
	c.crash(1)
	c.ReplaceDisk(1, first)
	c.Boot(1)
	c.Settle()
	c.promise(1, 2)
	c.Settle()
	if got := c.inner(2).events; slices.Contains(got, "promise from 1") || !c.hasNoted(2, OtherCluster) {
		t.Errorf("node 2 got %v and noted %v", got, c.Notes[2])
	}
}

func TestRollbackIsFoundAtTheStart(t *testing.T) {
	for name, c := range map[string]struct {
		// afterCopy is what happens between the copy of node 1's disk and the rollback.
		afterCopy func(*testCluster)
		detected  bool
	}{
		"nothing":          {func(*testCluster) {}, false},
		"a revealed write": {func(c *testCluster) { c.promise(1, 2) }, true},
		"a later start":    {func(c *testCluster) { c.crash(1); c.Boot(1) }, true},
		"an unrevealed write": {func(c *testCluster) {
			c.emit(1, protocols.Persist{Mark: 1, Writes: []protocols.Write{protocols.Append{Record: "secret"}}})
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := newRunningCluster(t, 3)
			older := cluster.copyDisk(1)
			c.afterCopy(cluster)
			cluster.Settle()
			cluster.crash(1)
			cluster.Settle()
			cluster.crash(2, 3) // The evidence survives a restart of the peers.
			cluster.ReplaceDisk(1, older)
			cluster.Boot(1, 2, 3)
			cluster.Settle()
			cluster.expect(1, Running, !c.detected)
		})
	}
}

// rollBackPromise returns a cluster of three in which node 1 is down, and its disk has forgotten a
// promise that only node 2 has seen.
func rollBackPromise(t *testing.T) *testCluster {
	c := newRunningCluster(t, 3)
	older := c.copyDisk(1)
	c.promise(1, 2)
	c.Settle()
	c.crash(1)
	c.Settle()
	c.ReplaceDisk(1, older)
	return c
}

func TestLateEvidenceHaltsTheNode(t *testing.T) {
	c := rollBackPromise(t)
	c.Boot(1)
	c.Settle(2)
	c.expect(1, Starting, false)
	c.Fire(1, startTimer)
	c.expect(1, Running, true)
	c.promise(1, 2)
	c.Settle()
	c.expect(1, Halted, true)
	if got := c.inner(2).events; !slices.Equal(got, []string{"promise from 1", "disconnected 1"}) || !c.hasNoted(1, protocols.Halted) {
		t.Errorf("node 2 got %v, and node 1 noted %v", got, c.Notes[1])
	}
	c.crash(1)
	c.Boot(1)
	c.Settle()
	c.expect(1, Running, false)
}

// A peer that hears of a new incarnation must keep its evidence until the node has seen it.
func TestLostHelloDestroysNoEvidence(t *testing.T) {
	c := newRunningCluster(t, 2)
	older := c.copyDisk(1)
	c.crash(1)
	c.Boot(1)
	c.Settle()
	c.crash(1)
	c.ReplaceDisk(1, older)
	c.Boot(1)
	c.Sync(1)
	c.Settle(1) // Node 2 answers, but the answer is lost.
	c.crash(1)
	c.Boot(1)
	c.Settle()
	c.expect(1, Running, false)
}

func TestSlowLinksGetALongerStartDelay(t *testing.T) {
	c := rollBackPromise(t)
	c.Boot(1)
	if delay := c.Timer(1, startTimer).Min; delay != maxStartDelay {
		t.Errorf("without an answer the node waits for %v", delay)
	}
	c.World.Now += 700 * time.Millisecond
	c.Settle(2)
	if delay := c.Timer(1, startTimer).Min; delay != 1400*time.Millisecond {
		t.Errorf("after an answer that took 700 ms the node waits for %v", delay)
	}
	c.Settle()
	c.expect(1, Running, false)
}

func TestDiskRevealsItsOwnDamage(t *testing.T) {
	for name, damage := range map[string]func(*protocols.Disk){
		"the log is older than the label": func(d *protocols.Disk) { d.Log, d.Writes = nil, 0 },
		"the metadata is unreadable":      func(d *protocols.Disk) { d.MetaDamaged = true },
	} {
		t.Run(name, func(t *testing.T) {
			c := newRunningCluster(t, 2)
			c.promise(1, 2)
			c.crash(1, 2)
			c.Boot(1)
			c.Settle()
			c.crash(1)
			disk := c.copyDisk(1)
			damage(&disk)
			c.ReplaceDisk(1, disk)
			c.Boot(1)
			c.Settle()
			c.expect(1, Running, false)
		})
	}
}

func TestIsBehind(t *testing.T) {
	const serial = 5
	label := Label{Serial: serial, Incarnations: []Incarnation{{1, 0}, {2, 100}, {3, 200}}}
	for name, c := range map[string]struct {
		serial, incarnation, writes uint64
		want                        bool
	}{
		"all writes of this incarnation":       {serial, 3, 250, false},
		"more writes than the disk has":        {serial, 3, 251, true},
		"all writes of the previous one":       {serial, 2, 200, false},
		"more writes of the previous one":      {serial, 2, 201, true},
		"more writes of the first one":         {serial, 1, 101, true},
		"an unknown incarnation":               {serial, 4, 0, true},
		"an unknown incarnation, another disk": {serial + 1, 4, 900, false},
	} {
		if got := label.isBehind(Observation{Serial: c.serial, Incarnation: c.incarnation, Writes: c.writes}, 250); got != c.want {
			t.Errorf("%s: isBehind is %v", name, got)
		}
	}
}

func TestLinksOpenWhileADiskHangs(t *testing.T) {
	c := newRunningCluster(t, 2)
	c.crash(1)
	c.Boot(1)
	c.Sync(1)
	c.Deliver(1, 2)
	c.emit(2, protocols.Send{To: 1, Message: "a"}, protocols.Send{To: 1, Message: "b"})
	for c.Deliver(1, 2) || c.Deliver(2, 1) {
	}
	if got := c.inner(1).events; !slices.Equal(got, []string{"a from 2", "b from 2"}) || !c.Node(2).IsSavingLabel() {
		t.Errorf("node 1 got %v", got)
	}
}

func TestHeldMessagesAreBounded(t *testing.T) {
	c := newRunningCluster(t, 2)
	c.Break(1, 2)
	c.Settle()
	for range maxHeldMessages + 1 {
		c.emit(1, protocols.Send{To: 2, Message: "a"})
	}
	if got := c.inner(1).events; len(c.Node(1).Peers[0].Held) > 0 || !slices.Equal(got, []string{"disconnected 2", "disconnected 2"}) {
		t.Errorf("%d messages are held, and node 1 got %v", len(c.Node(1).Peers[0].Held), got)
	}
}

func TestLinkOpensAfterHeldMessagesWereDropped(t *testing.T) {
	c := newRunningCluster(t, 2)
	c.Break(1, 2)
	c.Settle()
	c.emit(1, slices.Repeat(protocols.Effects{protocols.Send{To: 2, Message: "dropped"}}, maxHeldMessages+2)...)
	c.emit(1, protocols.Send{To: 2, Message: "next"})
	c.Settle()
	if got := c.inner(2).events; !slices.Equal(got, []string{"disconnected 1", "next from 1"}) {
		t.Errorf("node 2 got %v", got)
	}
}

func TestFormerNodesAreLearnedFromPeers(t *testing.T) {
	c := newRunningCluster(t, 3)
	c.crash(2, 3)
	c.ReplaceDisk(2, protocols.Disk{})
	c.Settle()
	c.IDs = c.IDs[:2]
	c.Boot(2)
	c.Settle()
	if label := c.Node(2).Label; len(label.Nodes) != 3 || len(label.Members()) != 3 {
		t.Errorf("node 2 knows the nodes %v and the initial members %v", label.Nodes, label.Members())
	}
}

// TestRandomSchedules checks the invariants under random orders of events, with crashes, broken
// connections, and disks that are wiped or replaced by any earlier copy. Once the faults end, every
// node must start, unless its peers have formed different clusters.
func TestRandomSchedules(t *testing.T) {
	for seed := range uint64(3000) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			c := newTestCluster(t, protocols.NodeID(2+random.IntN(3)))
			c.keptIncarnations = int(seed % 3)
			copies := map[protocols.NodeID][]protocols.Disk{}
			for range 600 {
				c.takeRandomStep(random, copies)
			}
			c.Boot(c.IDs...)
			for range 5 {
				c.Settle()
				for _, id := range c.IDs {
					if c.Node(id).Phase == Halted { // A real server restarts by itself.
						c.crash(id)
						c.Boot(id)
					}
					c.Fire(id, retryTimer)
					c.Fire(id, startTimer)
				}
			}
			for _, id := range c.IDs {
				if c.Node(id).Phase == Starting && !c.hasNoted(id, Disputed) {
					t.Errorf("node %d never starts: %+v", id, c.Node(id))
				}
			}
		})
	}
}

// takeRandomStep makes one random thing happen. copies holds earlier contents of each node's disk.
func (c *testCluster) takeRandomStep(random *rand.Rand, copies map[protocols.NodeID][]protocols.Disk) {
	id, peer := c.IDs[random.IntN(len(c.IDs))], c.IDs[random.IntN(len(c.IDs))]
	switch draw := random.IntN(100); {
	case c.Node(id) == nil:
		if draw < 40 && c.disk(id).Serial < maxDisksPerPeer/2-1 {
			earlier := append(copies[id], protocols.Disk{})
			c.ReplaceDisk(id, earlier[random.IntN(len(earlier))])
		}
		c.Boot(id)
	case draw < 2 || c.Node(id).Phase == Halted && draw < 20:
		c.crash(id)
	case draw < 4:
		c.Break(id, peer)
	case draw < 12:
		c.Fire(id, []protocols.Timer{startTimer, retryTimer, saveTimer}[random.IntN(3)])
	case draw < 18 && id != peer:
		c.promise(id, peer)
	case draw < 40:
		copies[id] = append(copies[id], c.copyDisk(id))
		c.Sync(id)
	default:
		c.Deliver(peer, id)
	}
}

// BenchmarkSteadyState measures what the bootstrap node adds to a message in each direction.
func BenchmarkSteadyState(b *testing.B) {
	n := newRunningCluster(b, 3).Node(1)
	n.Inner = echo{protocols.Send{To: 2, Message: "answer"}}
	var event protocols.Event = protocols.Received{From: 2, Message: "request"}
	var effects protocols.Effects
	b.ReportAllocs()
	for b.Loop() {
		effects = effects[:0]
		n.Step(0, event, &effects)
	}
}

// echo is a wrapped node that answers every event with the same effect.
type echo struct{ effect protocols.Effect }

// Step implements protocols.Node.
func (e echo) Step(_ time.Duration, _ protocols.Event, out *protocols.Effects) {
	*out = append(*out, e.effect)
}

func TestNewClusterAwaitsTheDataOfOneNode(t *testing.T) {
	c := newTestCluster(t, 3)
	c.Boot(c.IDs...)
	c.Node(3).AwaitsData = true
	c.Settle()
	c.crash(2, 3)
	c.ReplaceDisk(2, protocols.Disk{})
	c.Boot(2, 3)
	c.Node(3).AwaitsData = true
	c.Settle()
	for _, id := range c.IDs {
		if n := c.Node(id); !n.AwaitsData || n.Phase != Running {
			t.Errorf("node %d is %s, and awaits data: %t", id, n.Phase, n.AwaitsData)
		}
	}
}

func TestDataThatComesTooLateIsNotAwaited(t *testing.T) {
	c := newRunningCluster(t, 3)
	c.Node(3).AwaitsData = true
	c.crash(2)
	c.ReplaceDisk(2, protocols.Disk{})
	c.Boot(2)
	c.Settle()
	if n := c.Node(2); n.AwaitsData || n.Phase != Running {
		t.Errorf("the new node is %s, and awaits data: %t", n.Phase, n.AwaitsData)
	}
}

// restartOften restarts node 1 until its label lists more incarnations than it must keep. Each makes a
// promise to node 3.
func (c *testCluster) restartOften() {
	for range defaultKeptIncarnations + 2 {
		c.crash(1)
		c.Settle()
		c.Boot(1)
		c.Settle()
		c.promise(1, 3)
		c.Settle()
	}
}

func TestCrashLoopCostsNoVote(t *testing.T) {
	c := newRunningCluster(t, 3)
	c.watchers = nil // They are slow with so many starts.
	c.crash(2)
	older := c.copyDisk(2)
	c.restartOften()
	c.Boot(2)
	c.Settle()
	c.expect(1, Running, true)
	if count := len(c.Node(1).Label.Incarnations); count != defaultKeptIncarnations {
		t.Errorf("all peers are back, and the label lists %d incarnations", count)
	}
	c.crash(2)
	c.ReplaceDisk(2, older) // It has observed an incarnation that node 1 no longer lists.
	c.Boot(2)
	c.Settle()
	c.expect(1, Running, true)
}

func TestCrashLoopHidesNoRollback(t *testing.T) {
	c := rollBackPromise(t)
	c.watchers = nil
	c.crash(2)
	c.restartOften()
	c.Boot(2)
	c.Settle()
	c.expect(1, Halted, true)
}

func TestWitnessNeedNotBeInTheFile(t *testing.T) {
	c := rollBackPromise(t)
	c.watchers = nil
	c.files = map[protocols.NodeID]protocols.Config{1: {Nodes: []protocols.NodeID{1, 3}}}
	c.crash(2)
	c.restartOften()
	c.crash(3) // Node 1 saves its label when it sees the new incarnation.
	c.Boot(3)
	c.Settle()
	c.Boot(2)
	c.Settle()
	c.expect(1, Halted, true)
}

func TestCorrectedFileLeavesNoExtraPeer(t *testing.T) {
	wrong := map[protocols.NodeID]protocols.Config{1: {Nodes: []protocols.NodeID{1, 2, 3, 4}}}
	for name, test := range map[string]struct {
		prepare func(*testCluster)
		want    Phase
	}{
		"first start": {func(*testCluster) {}, Starting},
		"restart":     {func(c *testCluster) { c.Settle() }, Refused},
		"new disk":    {func(c *testCluster) { c.Settle(); c.crash(1); c.ReplaceDisk(1, protocols.Disk{}) }, Refused},
		"recorded by an earlier version": {func(c *testCluster) {
			c.Settle()
			label := c.Node(1).Label
			label.Nodes = wrong[1].Nodes
			c.disk(1).Label = label
			c.watchers = nil
		}, Refused},
	} {
		c := newTestCluster(t, 3)
		c.hasFixedNodes = true
		c.Boot(c.IDs...)
		test.prepare(c)
		restart := func(files map[protocols.NodeID]protocols.Config) {
			c.files = files
			c.crash(1)
			c.Boot(1)
			c.Settle()
		}
		restart(wrong)
		if phase := c.Node(1).Phase; phase != test.want {
			t.Errorf("%s: with the wrong file the node is %s", name, phase)
		}
		restart(nil)
		for _, id := range c.IDs {
			if n := c.Node(id); n.Phase != Running || !slices.Equal(n.Label.Nodes, c.IDs) {
				t.Errorf("%s: node %d is %s with the nodes %v", name, id, n.Phase, n.Label.Nodes)
			}
		}
	}
}

func TestDiskIsOutOfDateOnceAnotherHasSpokenForItsNode(t *testing.T) {
	for _, test := range []struct{ hasFixedNodes, hasSpoken, staysInitial bool }{
		{true, true, false}, {true, false, true}, {false, true, true},
	} {
		c := newTestCluster(t, 3)
		c.hasFixedNodes = test.hasFixedNodes
		c.Boot(c.IDs...)
		c.Settle()
		c.crash(1)
		original := c.copyDisk(1)
		c.ReplaceDisk(1, protocols.Disk{})
		c.Boot(1)
		c.Settle()
		if test.hasSpoken {
			c.emit(1, protocols.Send{To: 2, Message: "promise"})
			c.Settle()
		}
		c.crash(c.IDs...)
		c.ReplaceDisk(1, original)
		c.Boot(c.IDs...)
		c.Settle()
		c.expect(1, Running, test.staysInitial)
	}
}

// TestLabelCostsNoFsyncOfItsOwn checks that the counts of a peer's writes are saved in time, and delay no write.
func TestLabelCostsNoFsyncOfItsOwn(t *testing.T) {
	c := newRunningCluster(t, 3)
	c.crash(3)
	c.Settle()
	isSaved := func() bool { return c.disk(1).Label.(Label).Observations[0].Writes == c.disk(2).Writes }
	c.promise(2, 1)
	c.Settle()
	c.emit(1, protocols.Send{To: 3, Message: "heartbeat"})
	c.Deliver(3, 1) // The attempt to connect fails.
	if c.Fire(1, saveTimer); len(c.Machine(1).Disk.Pending) > 0 {
		t.Fatalf("the node writes %+v", c.Machine(1).Disk.Pending)
	}
	c.emit(1, protocols.Persist{Mark: 7, Writes: []protocols.Write{protocols.Append{Record: "entry"}}})
	if c.Sync(1); !isSaved() || len(c.Machine(1).Disk.Pending) > 0 || !slices.Contains(c.inner(1).events, "persisted 7") {
		t.Errorf("one fsync has not completed both the label and the entry: %+v", c.disk(1))
	}
	c.promise(2, 1)
	c.Settle()
	for waited := time.Duration(0); waited < saveDelay && c.Timer(1, saveTimer).Min > 0; c.Fire(1, saveTimer) {
		waited += c.Timer(1, saveTimer).Min
	}
	if c.Settle(); !isSaved() {
		t.Error("a node that writes nothing has not saved the label in time")
	}
}

func TestGenerationGrowsWhateverTheDisk(t *testing.T) {
	c := newRunningCluster(t, 4)
	restart := func(id protocols.NodeID, disk protocols.Disk) {
		c.crash(id)
		c.Settle()
		c.ReplaceDisk(id, disk)
		c.Boot(id)
		c.Settle()
	}
	last := c.Node(1).Generation
	check := func(what string, disk protocols.Disk) {
		t.Helper()
		restart(1, disk)
		n := c.Node(1)
		if n.Phase != Running || n.Generation <= last || c.disk(1).Label.(Label).Generation < n.Generation {
			t.Errorf("with %s, the node is %s in generation %d, after %d", what, n.Phase, n.Generation, last)
		}
		last = n.Generation
	}
	old := c.copyDisk(1)
	check("the same disk", old)
	check("an older copy", old)
	replaced := c.copyDisk(1)
	check("an empty disk", protocols.Disk{})
	check("the disk that was replaced", replaced)
	c.crash(1)
	for _, id := range c.IDs[1:] {
		restart(id, protocols.Disk{})
	}
	check("an empty disk, among peers that have never seen the node", protocols.Disk{})
}
