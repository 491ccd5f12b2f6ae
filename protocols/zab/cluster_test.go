package zab

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"sort"
	"testing"
	"time"

	"quorumlab/checker/clustertest"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/sim"
)

// testCluster is a simulated cluster of counters, in which the test schedules requests and faults of its own.
type testCluster struct {
	*clustertest.Cluster[*Node]
	random *rand.Rand
	// actions holds what the test has scheduled, earliest first.
	actions []action
	// notes counts the notes by kind and text.
	notes map[string]int
	// delivered holds the transactions that any node has delivered.
	delivered map[Zxid]Transaction
	// onReply and onSend, if set, are called with every reply to a client and every message.
	onReply func(at protocols.NodeID, reply protocols.Reply)
	onSend  func(from protocols.NodeID, send protocols.Send)
	// corruptsDisks is true if the random faults include damaged records and lost disks.
	corruptsDisks bool
	// crashed holds the last state of each node that the random faults have stopped.
	crashed map[protocols.NodeID]*Node
}

type action struct {
	at  time.Duration
	run func()
}

const testTick = 100 * time.Millisecond

// testConfig returns the configuration of a cluster of three. The map set overrides default parameters.
func testConfig(set map[string]string) protocols.Config {
	return clustertest.Config(Protocol(), 3, testTick, set)
}

// newTestCluster returns a cluster of size nodes, none of which is started. If no members are given, all nodes vote.
func newTestCluster(t *testing.T, seed uint64, size int, set map[string]string, members ...protocols.NodeID) *testCluster {
	return newClusterOf(t, Protocol(), seed, size, set, members...)
}

// newClusterOf is newTestCluster for a protocol that the test has changed.
func newClusterOf(t *testing.T, protocol protocols.Protocol, seed uint64, size int, set map[string]string, members ...protocols.NodeID) *testCluster {
	setup := sim.Setup{
		Protocol: protocol, Tick: testTick, Parameters: set, Members: members,
		NewStateMachine: func() protocols.StateMachine { return &counterMachine{} },
	}
	w := &testCluster{
		Cluster: clustertest.New[*Node](t, setup, size, seed),
		random:  rand.New(rand.NewPCG(seed, 1)), notes: map[string]int{}, delivered: map[Zxid]Transaction{}, crashed: map[protocols.NodeID]*Node{},
	}
	w.AfterStep(w.observe)
	return w
}

func (w *testCluster) observe(step *sim.Step) {
	for _, effect := range step.Effects {
		switch e := effect.(type) {
		case protocols.Send:
			if w.onSend != nil {
				w.onSend(step.Node, e)
			}
		case protocols.Reply:
			if w.onReply != nil {
				w.onReply(step.Node, e)
			}
		case protocols.Note:
			if w.notes[string(e.Kind)+" "+e.Text]++; e.Kind == protocols.Delivered {
				w.delivered[Zxid(e.Slot)] = e.Value.(Transaction)
			}
		}
	}
	if step.Node != 0 {
		checkStorage(w.Node(step.Node), &w.Machine(step.Node).Disk.Durable)
	}
}

// after schedules run to be called after the virtual time d.
func (w *testCluster) after(d time.Duration, run func()) {
	at := w.World.Now + d
	w.actions = slices.Insert(w.actions, sort.Search(len(w.actions), func(i int) bool { return w.actions[i].at > at }), action{at, run})
}

// randomDuration returns a duration from shortest to longest, inclusive.
func (w *testCluster) randomDuration(shortest, longest time.Duration) time.Duration {
	return shortest + time.Duration(w.random.Int64N(int64(longest-shortest)+1))
}

// run runs the cluster for the virtual time d.
func (w *testCluster) run(d time.Duration) { w.runUntil(d, func() bool { return false }) }

// runUntil runs the cluster until holds returns true or limit has passed, and returns the last
// result of holds.
func (w *testCluster) runUntil(limit time.Duration, holds func() bool) bool {
	for end := w.World.Now + limit; !holds(); {
		until, scheduled := end, len(w.actions)
		if scheduled > 0 {
			until = min(end, w.actions[0].at)
		}
		stopped, err := w.RunUntil(until, func() bool { return len(w.actions) > scheduled || holds() })
		switch {
		case err != nil:
			w.T.Fatalf("%v", err)
		case stopped:
		case scheduled == 0 || w.actions[0].at > end:
			return false
		default:
			next := w.actions[0]
			w.actions = w.actions[1:]
			next.run()
		}
	}
	return true
}

// corruptDisk damages a record or the snapshot of a stopped node, or replaces its disk by an empty
// one.
func (w *testCluster) corruptDisk(id protocols.NodeID) {
	disk := &w.Machine(id).Disk.Durable
	if w.random.IntN(2) == 0 {
		w.ReplaceDisk(id, protocols.Disk{})
		return
	}
	if disk.Snapshot != nil && w.random.IntN(4) == 0 {
		w.Inject(sim.Fault{Kind: sim.CorruptSnapshot, Node: id})
		return
	}
	if len(disk.Log) > 0 && len(disk.Damaged) == 0 {
		w.Inject(sim.Fault{Kind: sim.CorruptRecord, Node: id, Count: w.random.Uint64()})
	}
}

// corruptRepairableRecord damages a record of a stopped node, but only if every damaged record in
// the cluster can still be repaired from another disk.
func (w *testCluster) corruptRepairableRecord(id protocols.NodeID) {
	disk := &w.Machine(id).Disk.Durable
	if len(disk.Log) == 0 {
		return
	}
	index := disk.First + uint64(w.random.IntN(len(disk.Log)))
	before := disk.Damaged
	if at, known := slices.BinarySearch(before, index); !known {
		disk.Damaged = slices.Insert(slices.Clone(before), at, index)
	}
	for _, other := range w.IDs {
		for _, damaged := range w.Machine(other).Disk.Durable.Damaged {
			if !w.isRepairable(other, damaged) {
				disk.Damaged = before
				return
			}
		}
	}
}

// isRepairable reports whether another disk has an intact copy of node id's damaged record at
// index, and whether the neighbouring records identify that record.
func (w *testCluster) isRepairable(id protocols.NodeID, index uint64) bool {
	disk := &w.Machine(id).Disk.Durable
	at := int(index - disk.First)
	zxid := zxidOfRecord(disk.Log[at])
	if at+1 < len(disk.Log) {
		if zxidOfRecord(disk.Log[at+1]) != zxid+1 {
			return false
		}
	} else if zxid.Epoch() != metaOf(*disk).AcceptedEpoch || zxid.Counter() == 1 || len(disk.Damaged) > 1 {
		return false
	}
	return slices.ContainsFunc(w.IDs, func(other protocols.NodeID) bool {
		o := &w.Machine(other).Disk.Durable
		return other != id && slices.ContainsFunc(o.Log, func(record protocols.Record) bool { return zxidOfRecord(record) == zxid }) &&
			!slices.ContainsFunc(o.Damaged, func(i uint64) bool { return zxidOfRecord(o.Log[i-o.First]) == zxid })
	})
}

// crash stops node id. Of its writes in flight, the first keep reach the disk; a random number do
// if keep is negative. A random part of its messages in flight still arrives.
func (w *testCluster) crash(id protocols.NodeID, keep int) {
	if keep < 0 {
		keep = w.random.IntN(w.Machine(id).Disk.Unsynced() + 1)
	}
	for _, other := range w.IDs {
		w.breakLink(id, other)
	}
	w.Crash(id, keep)
}

// breakLink breaks the link between a and b, and drops a random suffix of the messages in flight in
// each direction.
func (w *testCluster) breakLink(a, b protocols.NodeID) {
	if a != b {
		there, back := w.World.Network.InFlight(a, b), w.World.Network.InFlight(b, a)
		w.Do(sim.Choice{Kind: sim.Break, Node: a, Peer: b, Keep: uint32(w.random.IntN(there + 1)), ID: uint64(w.random.IntN(back + 1))})
	}
}

// stall keeps the packets on the links in flight until resume.
func (w *testCluster) stall(links ...network.Pair) {
	w.Inject(sim.Fault{Kind: sim.HoldLinks, Pairs: links})
}

func (w *testCluster) resume(links ...network.Pair) {
	w.Inject(sim.Fault{Kind: sim.ReleaseLinks, Pairs: links})
}

func (w *testCluster) linksOf(id protocols.NodeID) []network.Pair {
	return network.Isolate(len(w.IDs), id)
}

func (w *testCluster) hangDisk(id protocols.NodeID, isHung bool) {
	w.Inject(sim.Fault{Kind: sim.HangDisk, Node: id, On: isHung})
}

// checkStorage panics if the node's belief about what is on its disk differs from the disk.
func checkStorage(n *Node, disk *protocols.Disk) {
	if n.Halted {
		return
	}
	s, log := &n.Storage, &n.History
	if s.DurableIndex >= log.nextIndex() || s.DurableIndex >= disk.NextIndex() {
		panic(fmt.Sprintf("node %d believes %d records on disk: the last there is before %d, its log has %d",
			n.Self, s.DurableIndex, disk.NextIndex(), log.nextIndex()-1))
	}
	if at := s.DurableIndex; len(disk.Damaged) == 0 && at >= max(log.First, disk.First, 1) &&
		!reflect.DeepEqual(disk.Log[at-disk.First], log.Entries[at-log.First].Transaction) {
		panic(fmt.Sprintf("node %d: record %d on disk is another than in memory", n.Self, s.DurableIndex))
	}
	if s.Durable >= s.MetaWrite && s.MetaWrite > 0 {
		want := Meta{
			AcceptedEpoch: n.AcceptedEpoch, CurrentEpoch: n.CurrentEpoch, Incarnation: n.Incarnation, Seal: n.Seal, Checkpoint: n.Checkpoint,
			LastZxidBeforeDamage: n.LastZxidBeforeDamage, ConfigVersion: metaOf(*disk).ConfigVersion, // A configuration learned from a vote is not written.
		}
		if disk.Meta != want {
			panic(fmt.Sprintf("node %d believes %v on disk: there is %v", n.Self, want, disk.Meta))
		}
	}
}

// applyWrite applies write to disk, and leaves earlier copies of the disk as they are.
func applyWrite(disk *protocols.Disk, write protocols.Write) {
	*disk = (&sim.Disk{Durable: *disk}).Copy()
	disk.Apply(write)
}

// copyDisk returns disk as a starting node reads it, with nil for each damaged record.
func copyDisk(disk protocols.Disk) protocols.Disk { return (&sim.Disk{Durable: disk}).Image() }

// heal ends all partitions and restarts all nodes.
func (w *testCluster) heal() {
	w.Inject(sim.Fault{Kind: sim.HealLinks})
	w.resume(network.All(len(w.IDs))...)
	for _, id := range w.IDs {
		w.hangDisk(id, false)
	}
	w.Boot(w.IDs...)
}

// leader returns the established leader of the highest epoch, or 0.
func (w *testCluster) leader() protocols.NodeID {
	var found protocols.NodeID
	var epoch Epoch
	for _, id := range w.IDs {
		if n := w.Node(id); n != nil && n.Role == LeadingFollowers && n.isServing() && n.Leading.Epoch > epoch {
			found, epoch = id, n.Leading.Epoch
		}
	}
	return found
}

// allServe reports whether all nodes serve in one epoch.
func (w *testCluster) allServe() bool {
	for _, id := range w.IDs {
		if n := w.Node(id); n == nil || !n.isServing() || n.CurrentEpoch != w.Node(1).CurrentEpoch {
			return false
		}
	}
	return true
}

// counterMachine is a state machine that counts writes. The command increment adds one and returns
// the count, and readCount returns the count.
type counterMachine struct{ Count int }

type (
	increment struct{}
	readCount struct{}
)

func (t *counterMachine) Apply(command protocols.Command) protocols.Result {
	if _, ok := command.(kv.Expire); !ok { // The checker's own copy of the machine gets those too.
		t.Count++
	}
	return t.Count
}

func (t *counterMachine) Query(command protocols.Command) (protocols.Result, bool) {
	if _, ok := command.(readCount); ok {
		return t.Count, true
	}
	return nil, false
}

func (t *counterMachine) Snapshot() protocols.Record { return t.Count }
func (t *counterMachine) Restore(s protocols.Record) { t.Count = s.(int) }
