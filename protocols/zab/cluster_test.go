package zab

import (
	"container/heap"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"time"

	"quorumlab/protocols"
)

// testCluster is a small simulator with FIFO links that can break, virtual timers, and disks whose
// writes take time. A crash keeps a prefix of the writes in flight. All random draws come from one
// seed. A node that has not yet learned of a broken link may go on sending on the new link.
type testCluster struct {
	random  *rand.Rand
	now     time.Duration
	events  eventQueue
	count   int
	nodes   map[protocols.NodeID]*host
	ids     []protocols.NodeID
	links   map[[2]protocols.NodeID]*link
	checker *invariantChecker
	config  protocols.Config
	// onReply is called with every reply to a client.
	onReply func(at protocols.NodeID, reply protocols.Reply)
	// onSend, if set, is called with every message sent, and drops the message by returning true.
	onSend func(from protocols.NodeID, send protocols.Send) bool
	// corruptsDisks is true if the random faults include damaged records and lost disks.
	corruptsDisks bool
	// diskMax is the maximum duration of one write.
	diskMax time.Duration
}

// host is a node of a testCluster with its disk and timers.
type host struct {
	node        *Node
	alive       bool
	incarnation int
	disk        protocols.Disk
	writes      []protocols.Persist
	timers      map[protocols.Timer]int
	// diskStalled is true while the disk completes no writes.
	diskStalled bool
}

// link is one direction of the stream between two nodes.
type link struct {
	queue   []packet
	stalled bool // Nothing is delivered while the link is stalled.
	cut     bool // Messages are lost, and the sender is told so.
	busy    bool
}

// packet is a message in flight, or the news that the link broke.
type packet struct {
	message protocols.Message // Nil means that the link broke.
}

// scheduledEvent is a function to run at a virtual time. The field order breaks ties.
type scheduledEvent struct {
	at    time.Duration
	order int
	run   func()
}

// eventQueue is a heap of events, earliest first.
type eventQueue []scheduledEvent

func (a eventQueue) Len() int { return len(a) }
func (a eventQueue) Less(i, j int) bool {
	return a[i].at < a[j].at || a[i].at == a[j].at && a[i].order < a[j].order
}
func (a eventQueue) Swap(i, j int) { a[i], a[j] = a[j], a[i] }
func (a *eventQueue) Push(x any)   { *a = append(*a, x.(scheduledEvent)) }
func (a *eventQueue) Pop() any {
	last := (*a)[len(*a)-1]
	*a = (*a)[:len(*a)-1]
	return last
}

const testTick = 100 * time.Millisecond

// newTestCluster returns a cluster of size nodes, none of which is started. The map set overrides
// default parameters.
func newTestCluster(seed uint64, size int, set map[string]string) *testCluster {
	w := &testCluster{
		random: rand.New(rand.NewPCG(seed, 1)), nodes: map[protocols.NodeID]*host{},
		links: map[[2]protocols.NodeID]*link{}, diskMax: 10 * time.Millisecond,
	}
	parameters := map[string]string{}
	for _, p := range Protocol().Parameters {
		parameters[p.Name] = p.Default
	}
	for name, value := range set {
		parameters[name] = value
	}
	for i := range size {
		w.ids = append(w.ids, protocols.NodeID(i+1))
	}
	w.config = protocols.Config{Nodes: w.ids, Tick: testTick, Parameters: parameters}
	w.checker = newInvariantChecker()
	for _, id := range w.ids {
		w.nodes[id] = &host{}
		for _, other := range w.ids {
			w.links[[2]protocols.NodeID{id, other}] = &link{}
		}
	}
	return w
}

// after schedules run to be called after the virtual time d.
func (w *testCluster) after(d time.Duration, run func()) {
	w.count++
	heap.Push(&w.events, scheduledEvent{at: w.now + d, order: w.count, run: run})
}

// randomDuration returns a duration from shortest to longest, inclusive.
func (w *testCluster) randomDuration(shortest, longest time.Duration) time.Duration {
	return shortest + time.Duration(w.random.Int64N(int64(longest-shortest)+1))
}

// run runs the cluster for the virtual time d.
func (w *testCluster) run(d time.Duration) {
	end := w.now + d
	for len(w.events) > 0 && w.events[0].at <= end {
		next := heap.Pop(&w.events).(scheduledEvent)
		w.now = next.at
		next.run()
	}
	w.now = end
}

// runUntil runs the cluster until holds returns true or limit has passed, and returns the last
// result of holds.
func (w *testCluster) runUntil(limit time.Duration, holds func() bool) bool {
	for end := w.now + limit; w.now < end; {
		if holds() {
			return true
		}
		w.run(time.Millisecond)
	}
	return holds()
}

// boot starts node id from its disk.
func (w *testCluster) boot(id protocols.NodeID) {
	h := w.nodes[id]
	config := w.config
	config.Self = id
	config.Machine = &counterMachine{}
	node, err := Protocol().New(config)
	if err != nil {
		panic(err)
	}
	h.node, h.alive, h.timers = node.(*Node), true, map[protocols.Timer]int{}
	h.incarnation++
	w.step(id, protocols.Recovered{Disk: copyDisk(h.disk)})
}

// corruptDisk damages a record or the snapshot of a stopped node, or replaces its disk by an empty
// one.
func (w *testCluster) corruptDisk(id protocols.NodeID) {
	disk := &w.nodes[id].disk
	if w.random.IntN(2) == 0 {
		*disk = protocols.Disk{Serial: disk.Serial + 1}
		return
	}
	if disk.Snapshot != nil && w.random.IntN(4) == 0 {
		disk.Snapshot, disk.SnapshotDamaged = nil, true
		return
	}
	if len(disk.Log) > 0 && len(disk.Damaged) == 0 {
		disk.Damaged = []uint64{disk.First + uint64(w.random.IntN(len(disk.Log)))}
	}
}

// corruptRepairableRecord damages a record of a stopped node, but only if every damaged record in
// the cluster can still be repaired from another disk.
func (w *testCluster) corruptRepairableRecord(id protocols.NodeID) {
	disk := &w.nodes[id].disk
	if len(disk.Log) == 0 {
		return
	}
	index := disk.First + uint64(w.random.IntN(len(disk.Log)))
	before := disk.Damaged
	if at, known := slices.BinarySearch(before, index); !known {
		disk.Damaged = slices.Insert(slices.Clone(before), at, index)
	}
	for _, other := range w.ids {
		for _, damaged := range w.nodes[other].disk.Damaged {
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
	disk := &w.nodes[id].disk
	at := int(index - disk.First)
	zxid := zxidOfRecord(disk.Log[at])
	if at+1 < len(disk.Log) {
		if zxidOfRecord(disk.Log[at+1]) != zxid+1 {
			return false
		}
	} else if zxid.Epoch() != metaOf(*disk).AcceptedEpoch || zxid.Counter() == 1 || len(disk.Damaged) > 1 {
		return false
	}
	return slices.ContainsFunc(w.ids, func(other protocols.NodeID) bool {
		o := &w.nodes[other].disk
		return other != id && slices.ContainsFunc(o.Log, func(record protocols.Record) bool { return zxidOfRecord(record) == zxid }) &&
			!slices.ContainsFunc(o.Damaged, func(i uint64) bool { return zxidOfRecord(o.Log[i-o.First]) == zxid })
	})
}

// bootAll starts all stopped nodes.
func (w *testCluster) bootAll() {
	for _, id := range w.ids {
		if !w.nodes[id].alive {
			w.boot(id)
		}
	}
}

// crash stops node id. Of its writes in flight, the first keep reach the disk; a random number do
// if keep is negative.
func (w *testCluster) crash(id protocols.NodeID, keep int) {
	h := w.nodes[id]
	var writes []protocols.Write
	for _, p := range h.writes {
		writes = append(writes, p.Writes...)
	}
	if keep < 0 {
		keep = w.random.IntN(len(writes) + 1)
	}
	for _, write := range writes[:min(keep, len(writes))] {
		applyWrite(&h.disk, write)
	}
	h.writes, h.alive = nil, false
	h.incarnation++
	for _, other := range w.ids {
		if other != id {
			w.breakLink(id, other)
			w.links[[2]protocols.NodeID{other, id}].queue = nil
		}
	}
}

// breakLink breaks the link between a and b, and drops a random suffix of the messages in flight in
// each direction.
func (w *testCluster) breakLink(a, b protocols.NodeID) {
	for _, pair := range [][2]protocols.NodeID{{a, b}, {b, a}} {
		l := w.links[pair]
		l.queue = append(l.queue[:w.random.IntN(len(l.queue)+1)], packet{})
		w.scheduleDelivery(pair)
	}
}

// scheduleDelivery delivers the first messages in the queue of the link pair after a random delay.
func (w *testCluster) scheduleDelivery(pair [2]protocols.NodeID) {
	l := w.links[pair]
	if l.busy || l.stalled || len(l.queue) == 0 {
		return
	}
	l.busy = true
	w.after(w.randomDuration(time.Millisecond, 8*time.Millisecond), func() {
		l.busy = false
		if l.stalled {
			return
		}
		// Messages that arrive together are delivered together, in order.
		for n := 1 + w.random.IntN(8); n > 0 && len(l.queue) > 0; n-- {
			p := l.queue[0]
			l.queue = l.queue[1:]
			if p.message == nil {
				w.step(pair[1], protocols.Disconnected{Peer: pair[0]})
			} else {
				w.step(pair[1], protocols.Received{From: pair[0], Message: p.message})
			}
		}
		w.scheduleDelivery(pair)
	})
}

// step passes event to node id, executes the effects and checks the invariants.
func (w *testCluster) step(id protocols.NodeID, event protocols.Event) {
	h := w.nodes[id]
	if !h.alive {
		return
	}
	var out protocols.Effects
	h.node.Step(w.now, event, &out)
	w.checker.event(id, event)
	for _, effect := range out {
		w.applyEffect(id, effect)
	}
	w.checker.afterStep(id)
	w.checkStorage(h)
}

// checkStorage panics if the node's belief about what is on its disk differs from the disk.
func (w *testCluster) checkStorage(h *host) {
	if h.node.Halted {
		return
	}
	s, log := &h.node.Storage, &h.node.History
	if s.DurableIndex >= log.nextIndex() || s.DurableIndex >= h.disk.NextIndex() {
		panic(fmt.Sprintf("node %d believes %d records on disk: the last there is before %d, its log has %d",
			h.node.Self, s.DurableIndex, h.disk.NextIndex(), log.nextIndex()-1))
	}
	if at := s.DurableIndex; len(h.disk.Damaged) == 0 && at >= max(log.First, h.disk.First, 1) &&
		!reflect.DeepEqual(h.disk.Log[at-h.disk.First], log.Entries[at-log.First].Transaction) {
		panic(fmt.Sprintf("node %d: record %d on disk is another than in memory", h.node.Self, s.DurableIndex))
	}
	if s.Durable >= s.MetaWrite && s.MetaWrite > 0 {
		want := Meta{
			AcceptedEpoch: h.node.AcceptedEpoch, CurrentEpoch: h.node.CurrentEpoch, Incarnation: h.node.Incarnation, Seal: h.node.Seal, Checkpoint: h.node.Checkpoint,
			LastZxidBeforeDamage: h.node.LastZxidBeforeDamage, ConfigVersion: metaOf(h.disk).ConfigVersion, // A configuration learned from a vote is not written.
		}
		if h.disk.Meta != want {
			panic(fmt.Sprintf("node %d believes %v on disk: there is %v", h.node.Self, want, h.disk.Meta))
		}
	}
}

// applyEffect executes one effect of node id. It panics if a message claims something that is not
// on disk.
func (w *testCluster) applyEffect(id protocols.NodeID, effect protocols.Effect) {
	h := w.nodes[id]
	switch e := effect.(type) {
	case protocols.Send:
		if claim, ok := e.Message.(protocols.DurableClaim); ok {
			if missing := claim.CheckDurable(h.disk); !missing.IsZero() {
				panic(fmt.Sprintf("force order: node %d sends %#v: %s", id, e.Message, missing))
			}
		}
		if w.onSend != nil && w.onSend(id, e) {
			return
		}
		w.send(id, e)
	case protocols.SetTimer:
		h.timers[e.Timer]++
		incarnation, version := h.incarnation, h.timers[e.Timer]
		w.after(w.randomDuration(e.Min, e.Max), func() {
			if h.incarnation == incarnation && h.timers[e.Timer] == version {
				w.step(id, protocols.TimerFired{Timer: e.Timer})
			}
		})
	case protocols.CancelTimer:
		h.timers[e.Timer]++
	case protocols.Persist:
		h.writes = append(h.writes, e)
		w.scheduleWrite(id)
	case protocols.Reply:
		if w.onReply != nil {
			w.onReply(id, e)
		}
	case protocols.Note:
		w.checker.note(id, e)
	}
}

// send queues a message, or reports a broken link to the sender if the receiver is unreachable.
func (w *testCluster) send(id protocols.NodeID, e protocols.Send) {
	pair := [2]protocols.NodeID{id, e.To}
	l := w.links[pair]
	switch {
	case l.cut || !w.nodes[e.To].alive:
		back := w.links[[2]protocols.NodeID{e.To, id}]
		back.queue = append(back.queue, packet{})
		w.scheduleDelivery([2]protocols.NodeID{e.To, id})
	default:
		l.queue = append(l.queue, packet{message: e.Message})
		w.scheduleDelivery(pair)
	}
}

// scheduleWrite completes the oldest write of node id after a random delay.
func (w *testCluster) scheduleWrite(id protocols.NodeID) {
	h := w.nodes[id]
	incarnation := h.incarnation
	w.after(w.randomDuration(time.Millisecond/2, w.diskMax), func() {
		if h.incarnation != incarnation || h.diskStalled || len(h.writes) == 0 {
			return
		}
		done := h.writes[0]
		h.writes = h.writes[1:]
		for _, write := range done.Writes {
			applyWrite(&h.disk, write)
		}
		w.step(id, protocols.Persisted{Mark: done.Mark})
	})
}

// resumeDisk lets the stalled disk of node id complete its writes.
func (w *testCluster) resumeDisk(id protocols.NodeID) {
	w.nodes[id].diskStalled = false
	for range w.nodes[id].writes {
		w.scheduleWrite(id)
	}
}

// applyWrite applies write to disk.
func applyWrite(disk *protocols.Disk, write protocols.Write) {
	disk.First = max(disk.First, 1)
	switch x := write.(type) {
	case protocols.Append:
		disk.Log = append(disk.Log[:len(disk.Log):len(disk.Log)], x.Record)
	case protocols.SetMeta:
		disk.Meta = x.Meta
	case protocols.Truncate:
		disk.Log = disk.Log[:x.From-disk.First]
		disk.Damaged = slices.DeleteFunc(disk.Damaged, func(i uint64) bool { return i >= x.From })
	case protocols.SaveSnapshot:
		disk.Snapshot, disk.SnapshotDamaged = x.Snapshot, false
		before := max(disk.First, x.Before)
		disk.Log = disk.Log[before-disk.First:]
		disk.First = before
		disk.Damaged = slices.DeleteFunc(disk.Damaged, func(i uint64) bool { return i < before })
	default:
		panic(fmt.Sprintf("zab wrote a %T", write))
	}
}

// copyDisk returns disk as a starting node reads it, with nil for each damaged record.
func copyDisk(disk protocols.Disk) protocols.Disk {
	disk.Log = slices.Clone(disk.Log)
	for _, index := range disk.Damaged {
		disk.Log[index-disk.First] = nil
	}
	return disk
}

// heal ends all partitions and restarts all nodes.
func (w *testCluster) heal() {
	for _, a := range w.ids {
		for _, b := range w.ids {
			l := w.links[[2]protocols.NodeID{a, b}]
			l.cut, l.stalled = false, false
			w.scheduleDelivery([2]protocols.NodeID{a, b})
		}
		if w.nodes[a].diskStalled {
			w.resumeDisk(a)
		}
	}
	w.bootAll()
}

// leader returns the established leader of the highest epoch, or 0.
func (w *testCluster) leader() protocols.NodeID {
	var found protocols.NodeID
	var epoch Epoch
	for _, id := range w.ids {
		h := w.nodes[id]
		if h.alive && h.node.Role == LeadingFollowers && h.node.isServing() && h.node.Leading.Epoch > epoch {
			found, epoch = id, h.node.Leading.Epoch
		}
	}
	return found
}

// allServe reports whether all nodes serve in one epoch.
func (w *testCluster) allServe() bool {
	for _, id := range w.ids {
		h := w.nodes[id]
		if !h.alive || !h.node.isServing() || h.node.CurrentEpoch != w.nodes[1].node.CurrentEpoch {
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

func (t *counterMachine) Apply(protocols.Command) protocols.Result {
	t.Count++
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
