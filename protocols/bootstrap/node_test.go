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
	c.boot(1, 2)
	c.settle()
	c.fire(1, retryTimer)
	c.settle()
	c.expect(1, Starting, false)
	if missing := c.nodes[1].MissingMembers; !slices.Equal(missing, []protocols.NodeID{3}) {
		t.Errorf("node 1 waits for %v", missing)
	}
	c.boot(3)
	c.settle()
	for _, id := range c.ids {
		c.expect(id, Running, true)
	}
}

func TestWipedDiskIsNotInitial(t *testing.T) {
	c := newRunningCluster(t, 3)
	c.crash(1, 2, 3)
	c.replaceDisk(1, protocols.Disk{})
	c.replaceDisk(2, protocols.Disk{})
	c.boot(1, 2)
	c.settle()
	c.expect(1, Starting, false) // Two empty disks are a majority, but they start no new cluster.
	c.boot(3)
	c.settle()
	c.expect(1, Running, false)
	c.expect(2, Running, false)
	c.expect(3, Running, true)
}

func TestNodesOfAnotherBootstrapAreIgnored(t *testing.T) {
	c := newRunningCluster(t, 2)
	c.crash(1, 2)
	first := c.copyDisk(1)
	c.replaceDisk(1, protocols.Disk{})
	c.replaceDisk(2, protocols.Disk{})
	c.boot(1, 2)
	c.settle()
	c.crash(1)
	c.replaceDisk(1, first)
	c.boot(1)
	c.settle()
	c.promise(1, 2)
	c.settle()
	if got := c.inner(2).events; slices.Contains(got, "promise from 1") || !slices.Contains(c.notes[2], OtherCluster) {
		t.Errorf("node 2 got %v and noted %v", got, c.notes[2])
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
		"a later start":    {func(c *testCluster) { c.crash(1); c.boot(1) }, true},
		"an unrevealed write": {func(c *testCluster) {
			c.emit(1, protocols.Persist{Mark: 1, Writes: []protocols.Write{protocols.Append{Record: "secret"}}})
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := newRunningCluster(t, 3)
			older := cluster.copyDisk(1)
			c.afterCopy(cluster)
			cluster.settle()
			cluster.crash(1)
			cluster.settle()
			cluster.crash(2, 3) // The evidence survives a restart of the peers.
			cluster.replaceDisk(1, older)
			cluster.boot(1, 2, 3)
			cluster.settle()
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
	c.settle()
	c.crash(1)
	c.settle()
	c.replaceDisk(1, older)
	return c
}

func TestLateEvidenceHaltsTheNode(t *testing.T) {
	c := rollBackPromise(t)
	c.boot(1)
	c.settle(2)
	c.expect(1, Starting, false)
	c.fire(1, startTimer)
	c.expect(1, Running, true)
	c.promise(1, 2)
	c.settle()
	c.expect(1, Halted, true)
	if got := c.inner(2).events; !slices.Equal(got, []string{"promise from 1", "disconnected 1"}) || !slices.Contains(c.notes[1], protocols.Halted) {
		t.Errorf("node 2 got %v, and node 1 noted %v", got, c.notes[1])
	}
	c.crash(1)
	c.boot(1)
	c.settle()
	c.expect(1, Running, false)
}

// A peer that hears of a new incarnation must keep its evidence until the node has seen it.
func TestLostHelloDestroysNoEvidence(t *testing.T) {
	c := newRunningCluster(t, 2)
	older := c.copyDisk(1)
	c.crash(1)
	c.boot(1)
	c.settle()
	c.crash(1)
	c.replaceDisk(1, older)
	c.boot(1)
	c.sync(1)
	c.settle(1) // Node 2 answers, but the answer is lost.
	c.crash(1)
	c.boot(1)
	c.settle()
	c.expect(1, Running, false)
}

func TestSlowLinksGetALongerStartDelay(t *testing.T) {
	c := rollBackPromise(t)
	c.boot(1)
	if delay := c.timers[1][startTimer]; delay != maxStartDelay {
		t.Errorf("without an answer the node waits for %v", delay)
	}
	c.now += 700 * time.Millisecond
	c.settle(2)
	if delay := c.timers[1][startTimer]; delay != 1400*time.Millisecond {
		t.Errorf("after an answer that took 700 ms the node waits for %v", delay)
	}
	c.settle()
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
			c.boot(1)
			c.settle()
			c.crash(1)
			disk := c.copyDisk(1)
			damage(&disk)
			c.replaceDisk(1, disk)
			c.boot(1)
			c.settle()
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
	c.boot(1)
	c.sync(1)
	c.deliver(1, 2)
	c.emit(2, protocols.Send{To: 1, Message: "a"}, protocols.Send{To: 1, Message: "b"})
	for c.deliver(1, 2) || c.deliver(2, 1) {
	}
	if got := c.inner(1).events; !slices.Equal(got, []string{"a from 2", "b from 2"}) || !c.nodes[2].IsSavingLabel() {
		t.Errorf("node 1 got %v", got)
	}
}

func TestHeldMessagesAreBounded(t *testing.T) {
	c := newRunningCluster(t, 2)
	c.disconnect(1, 2)
	c.settle()
	for range maxHeldMessages + 1 {
		c.emit(1, protocols.Send{To: 2, Message: "a"})
	}
	if got := c.inner(1).events; len(c.nodes[1].Peers[0].Held) > 0 || !slices.Equal(got, []string{"disconnected 2", "disconnected 2"}) {
		t.Errorf("%d messages are held, and node 1 got %v", len(c.nodes[1].Peers[0].Held), got)
	}
}

func TestLinkOpensAfterHeldMessagesWereDropped(t *testing.T) {
	c := newRunningCluster(t, 2)
	c.disconnect(1, 2)
	c.settle()
	c.emit(1, slices.Repeat(protocols.Effects{protocols.Send{To: 2, Message: "dropped"}}, maxHeldMessages+2)...)
	c.emit(1, protocols.Send{To: 2, Message: "next"})
	c.settle()
	if got := c.inner(2).events; !slices.Equal(got, []string{"disconnected 1", "next from 1"}) {
		t.Errorf("node 2 got %v", got)
	}
}

func TestFormerNodesAreLearnedFromPeers(t *testing.T) {
	c := newRunningCluster(t, 3)
	c.crash(2, 3)
	c.replaceDisk(2, protocols.Disk{})
	c.settle()
	c.ids = c.ids[:2]
	c.boot(2)
	c.settle()
	if label := c.nodes[2].Label; len(label.Nodes) != 3 || len(label.Members()) != 3 {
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
			for _, id := range c.ids {
				if c.nodes[id] == nil {
					c.boot(id)
				}
			}
			for range 5 {
				c.settle()
				for _, id := range c.ids {
					if c.nodes[id].Phase == Halted { // A real server restarts by itself.
						c.crash(id)
						c.boot(id)
					}
					c.fire(id, retryTimer)
					c.fire(id, startTimer)
				}
			}
			for _, id := range c.ids {
				if c.nodes[id].Phase == Starting && !slices.Contains(c.notes[id], Disputed) {
					t.Errorf("node %d never starts: %+v", id, c.nodes[id])
				}
			}
		})
	}
}

// takeRandomStep makes one random thing happen. copies holds earlier contents of each node's disk.
func (c *testCluster) takeRandomStep(random *rand.Rand, copies map[protocols.NodeID][]protocols.Disk) {
	id, peer := c.ids[random.IntN(len(c.ids))], c.ids[random.IntN(len(c.ids))]
	switch draw := random.IntN(100); {
	case c.nodes[id] == nil:
		if draw < 40 && c.disks[id].Serial < maxDisksPerPeer/2-1 {
			earlier := append(copies[id], protocols.Disk{})
			c.replaceDisk(id, earlier[random.IntN(len(earlier))])
		}
		c.boot(id)
	case draw < 2 || c.nodes[id].Phase == Halted && draw < 20:
		c.crash(id)
	case draw < 4:
		c.disconnect(id, peer)
	case draw < 12:
		c.fire(id, []protocols.Timer{startTimer, retryTimer, saveTimer}[random.IntN(3)])
	case draw < 18 && id != peer:
		c.promise(id, peer)
	case draw < 40:
		copies[id] = append(copies[id], c.copyDisk(id))
		c.sync(id)
	default:
		c.deliver(peer, id)
	}
}

// BenchmarkSteadyState measures what the bootstrap node adds to a message in each direction.
func BenchmarkSteadyState(b *testing.B) {
	n := newRunningCluster(b, 3).nodes[1]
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
	c.boot(c.ids...)
	c.nodes[3].AwaitsData = true
	c.settle()
	c.crash(2, 3)
	c.replaceDisk(2, protocols.Disk{})
	c.boot(2, 3)
	c.nodes[3].AwaitsData = true
	c.settle()
	for _, id := range c.ids {
		if n := c.nodes[id]; !n.AwaitsData || n.Phase != Running {
			t.Errorf("node %d is %s, and awaits data: %t", id, n.Phase, n.AwaitsData)
		}
	}
}

func TestDataThatComesTooLateIsNotAwaited(t *testing.T) {
	c := newRunningCluster(t, 3)
	c.nodes[3].AwaitsData = true
	c.crash(2)
	c.replaceDisk(2, protocols.Disk{})
	c.boot(2)
	c.settle()
	if n := c.nodes[2]; n.AwaitsData || n.Phase != Running {
		t.Errorf("the new node is %s, and awaits data: %t", n.Phase, n.AwaitsData)
	}
}

// restartOften restarts node 1 until its label lists more incarnations than it must keep. Each makes a
// promise to node 3.
func (c *testCluster) restartOften() {
	for range defaultKeptIncarnations + 2 {
		c.crash(1)
		c.settle()
		c.boot(1)
		c.settle()
		c.promise(1, 3)
		c.settle()
	}
}

func TestCrashLoopCostsNoVote(t *testing.T) {
	c := newRunningCluster(t, 3)
	c.watchers = nil // They are slow with so many starts.
	c.crash(2)
	older := c.copyDisk(2)
	c.restartOften()
	c.boot(2)
	c.settle()
	c.expect(1, Running, true)
	if count := len(c.nodes[1].Label.Incarnations); count != defaultKeptIncarnations {
		t.Errorf("all peers are back, and the label lists %d incarnations", count)
	}
	c.crash(2)
	c.replaceDisk(2, older) // It has observed an incarnation that node 1 no longer lists.
	c.boot(2)
	c.settle()
	c.expect(1, Running, true)
}

func TestCrashLoopHidesNoRollback(t *testing.T) {
	c := rollBackPromise(t)
	c.watchers = nil
	c.crash(2)
	c.restartOften()
	c.boot(2)
	c.settle()
	c.expect(1, Halted, true)
}

func TestWitnessNeedNotBeInTheFile(t *testing.T) {
	c := rollBackPromise(t)
	c.watchers = nil
	c.files = map[protocols.NodeID]protocols.Config{1: {Nodes: []protocols.NodeID{1, 3}}}
	c.crash(2)
	c.restartOften()
	c.crash(3) // Node 1 saves its label when it sees the new incarnation.
	c.boot(3)
	c.settle()
	c.boot(2)
	c.settle()
	c.expect(1, Halted, true)
}

func TestCorrectedFileLeavesNoExtraPeer(t *testing.T) {
	wrong := map[protocols.NodeID]protocols.Config{1: {Nodes: []protocols.NodeID{1, 2, 3, 4}}}
	for name, test := range map[string]struct {
		prepare func(*testCluster)
		want    Phase
	}{
		"first start": {func(*testCluster) {}, Starting},
		"restart":     {func(c *testCluster) { c.settle() }, Refused},
		"new disk":    {func(c *testCluster) { c.settle(); c.replaceDisk(1, protocols.Disk{}) }, Refused},
		"recorded by an earlier version": {func(c *testCluster) {
			c.settle()
			label := c.nodes[1].Label
			label.Nodes = wrong[1].Nodes
			c.disks[1].Label = label
			c.watchers = nil
		}, Refused},
	} {
		c := newTestCluster(t, 3)
		c.hasFixedNodes = true
		c.boot(c.ids...)
		test.prepare(c)
		restart := func(files map[protocols.NodeID]protocols.Config) {
			c.files = files
			c.crash(1)
			c.boot(1)
			c.settle()
		}
		restart(wrong)
		if phase := c.nodes[1].Phase; phase != test.want {
			t.Errorf("%s: with the wrong file the node is %s", name, phase)
		}
		restart(nil)
		for id, n := range c.nodes {
			if n.Phase != Running || !slices.Equal(n.Label.Nodes, c.ids) {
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
		c.boot(c.ids...)
		c.settle()
		c.crash(1)
		original := c.copyDisk(1)
		c.replaceDisk(1, protocols.Disk{})
		c.boot(1)
		c.settle()
		if test.hasSpoken {
			c.emit(1, protocols.Send{To: 2, Message: "promise"})
			c.settle()
		}
		c.crash(c.ids...)
		c.replaceDisk(1, original)
		c.boot(c.ids...)
		c.settle()
		c.expect(1, Running, test.staysInitial)
	}
}

// TestLabelCostsNoFsyncOfItsOwn checks that the counts of a peer's writes are saved in time, and delay no write.
func TestLabelCostsNoFsyncOfItsOwn(t *testing.T) {
	c := newRunningCluster(t, 3)
	c.crash(3)
	c.settle()
	isSaved := func() bool { return c.disks[1].Label.(Label).Observations[0].Writes == c.disks[2].Writes }
	c.promise(2, 1)
	c.settle()
	c.emit(1, protocols.Send{To: 3, Message: "heartbeat"})
	c.deliver(3, 1) // The attempt to connect fails.
	if c.fire(1, saveTimer); len(c.unsynced[1]) > 0 {
		t.Fatalf("the node writes %+v", c.unsynced[1])
	}
	c.emit(1, protocols.Persist{Mark: 7, Writes: []protocols.Write{protocols.Append{Record: "entry"}}})
	if c.sync(1); !isSaved() || len(c.unsynced[1]) > 0 || !slices.Contains(c.inner(1).events, "persisted 7") {
		t.Errorf("one fsync has not completed both the label and the entry: %+v", c.disks[1])
	}
	c.promise(2, 1)
	c.settle()
	for waited := time.Duration(0); waited < saveDelay && c.timers[1][saveTimer] > 0; c.fire(1, saveTimer) {
		waited += c.timers[1][saveTimer]
	}
	if c.settle(); !isSaved() {
		t.Error("a node that writes nothing has not saved the label in time")
	}
}

func TestGenerationGrowsWhateverTheDisk(t *testing.T) {
	c := newRunningCluster(t, 4)
	restart := func(id protocols.NodeID, disk protocols.Disk) {
		c.crash(id)
		c.settle()
		c.replaceDisk(id, disk)
		c.boot(id)
		c.settle()
	}
	last := c.nodes[1].Generation
	check := func(what string, disk protocols.Disk) {
		t.Helper()
		restart(1, disk)
		n := c.nodes[1]
		if n.Phase != Running || n.Generation <= last || c.disks[1].Label.(Label).Generation < n.Generation {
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
	for _, id := range c.ids[1:] {
		restart(id, protocols.Disk{})
	}
	check("an empty disk, among peers that have never seen the node", protocols.Disk{})
}
