package zab

import (
	"cmp"
	"flag"
	"fmt"
	"testing"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/sim"
)

var seeds = flag.Int("seeds", 400, "random schedules of 3 and of 5 nodes each; other sizes get fewer")

// testClient sends one request at a time, retries it at random nodes, and gives up after four
// tries. Its results must be linearizable: the count never falls from one operation to a later one,
// and never exceeds the number of writes sent.
type testClient struct {
	w            *testCluster
	id           protocols.ClientID
	request      uint64
	command      protocols.Command
	countAtStart int // The highest count that any client had seen when the request began.
	tries        int
	open         bool
}

// clientGroup is a set of concurrent clients whose results are checked against one another.
type clientGroup struct {
	clients     []*testClient
	maxCount    int // The highest count that any client has seen.
	writesBegun int // The number of writes begun.
	answers     map[protocols.ClientID]map[uint64]int
	reads       int
	writes      int
	stopped     bool
}

func newClientGroup(w *testCluster, size int) *clientGroup {
	c := &clientGroup{answers: map[protocols.ClientID]map[uint64]int{}}
	w.onReply = func(_ protocols.NodeID, reply protocols.Reply) { c.reply(w, reply) }
	for i := range size {
		p := &testClient{w: w, id: protocols.ClientID(i + 1)}
		c.clients = append(c.clients, p)
		c.answers[p.id] = map[uint64]int{}
		w.after(w.randomDuration(0, time.Second), func() { c.next(p) })
	}
	return c
}

func (c *clientGroup) next(p *testClient) {
	if c.stopped {
		return
	}
	p.request++
	p.command = protocols.Command(increment{})
	if p.w.random.IntN(3) == 0 {
		p.command = readCount{}
	} else {
		c.writesBegun++
	}
	p.countAtStart, p.tries, p.open = c.maxCount, 0, true
	c.try(p, p.request)
}

func (c *clientGroup) try(p *testClient, request uint64) {
	if !p.open || p.request != request {
		return
	}
	if p.tries++; p.tries > 4 {
		p.open = false // The request's outcome stays unknown.
		c.next(p)
		return
	}
	at := p.w.IDs[p.w.random.IntN(len(p.w.IDs))]
	p.w.Step(at, protocols.Requested{Client: p.id, Request: request, Command: p.command})
	p.w.after(p.w.randomDuration(100*time.Millisecond, 600*time.Millisecond), func() { c.try(p, request) })
}

func (c *clientGroup) reply(w *testCluster, reply protocols.Reply) {
	if reply.Refusal != "" || reply.Client == operator {
		return // The client retries after its timeout.
	}
	p := c.clients[reply.Client-1]
	count := reply.Result.(int)
	if first, ok := c.answers[p.id][reply.Request]; ok && p.command != any(readCount{}) && p.request == reply.Request && first != count {
		panic(fmt.Sprintf("exactly once: client %d request %d got %d, then %d", p.id, reply.Request, first, count))
	}
	if !p.open || p.request != reply.Request {
		return
	}
	c.answers[p.id][reply.Request] = count
	p.open = false
	if p.command == any(readCount{}) {
		c.reads++
		if count < p.countAtStart {
			panic(fmt.Sprintf("stale read: client %d got %d, %d was seen before it asked", p.id, count, p.countAtStart))
		}
	} else {
		c.writes++
		if count <= p.countAtStart {
			panic(fmt.Sprintf("write of client %d took effect as %d, before it was asked at %d", p.id, count, p.countAtStart))
		}
	}
	if count > c.writesBegun {
		panic(fmt.Sprintf("exactly once: count %d of %d writes", count, c.writesBegun))
	}
	c.maxCount = max(c.maxCount, count)
	w.after(w.randomDuration(0, 50*time.Millisecond), func() { c.next(p) })
}

// injectFaults injects a random fault, and schedules more until the time end.
func injectFaults(w *testCluster, end time.Duration) {
	if w.World.Now >= end {
		return
	}
	a := w.IDs[w.random.IntN(len(w.IDs))]
	b := w.IDs[w.random.IntN(len(w.IDs))]
	if l := w.leader(); l != 0 && w.random.IntN(2) == 0 {
		a = l // Faults hit the leader more often.
	}
	pause := w.randomDuration(20*time.Millisecond, 2*time.Second)
	switch w.random.IntN(7) {
	case 0, 1:
		if w.Machine(a).Up {
			w.crashed[a] = w.Node(a)
			w.crash(a, -1)
			switch {
			case !w.corruptsDisks || w.random.IntN(8) > 0:
			case w.hasDamage():
				w.corruptRepairableRecord(a)
			default:
				w.corruptDisk(a)
			}
			w.after(pause, func() { w.Boot(a) })
		}
	case 2:
		w.breakLink(a, b)
	case 3:
		w.isolate(a, pause)
	case 4:
		if a != b {
			w.stallFor(pause, network.Pair{From: a, To: b})
		}
	case 5:
		w.breakLinksSilently(a, pause)
	case 6:
		w.hangDisk(a, true)
		w.after(pause, func() { w.hangDisk(a, false) })
	}
	w.after(w.randomDuration(0, 600*time.Millisecond), func() { injectFaults(w, end) })
}

// hasDamage reports whether a disk is damaged or lost, or its node has not yet regained its vote.
// Losing another disk could then destroy the quorum.
func (w *testCluster) hasDamage() bool {
	var latest QuorumVerifier
	for _, id := range w.IDs {
		n := cmp.Or(w.Node(id), w.crashed[id])
		if n.PendingConfig.Quorum > 0 {
			return true // The set of voters is in doubt.
		}
		if latest.Quorum == 0 || n.ActiveConfig.Configuration.Version > latest.Configuration.Version {
			latest = n.ActiveConfig
		}
	}
	for p, id := range w.IDs {
		n, disk := w.Node(id), &w.Machine(id).Disk.Durable
		meta, _ := disk.Meta.(Meta)
		if len(disk.Damaged) > 0 || disk.SnapshotDamaged || meta.LastZxidBeforeDamage != 0 || n != nil && n.LastZxidBeforeDamage != 0 ||
			latest.Voters[p] != noDisk && latest.Voters[p] != DiskID(disk.Serial) {
			return true
		}
	}
	return len(latest.Configuration.Members) < 3
}

func (w *testCluster) stallFor(pause time.Duration, links ...network.Pair) {
	w.stall(links...)
	w.after(pause, func() { w.resume(links...) })
}

// isolate cuts or stalls most links of node a for the duration pause.
func (w *testCluster) isolate(a protocols.NodeID, pause time.Duration) {
	stall := w.random.IntN(2) == 0
	for _, b := range w.IDs {
		switch links := []network.Pair{{From: a, To: b}, {From: b, To: a}}; {
		case a == b || w.random.IntN(4) == 0:
		case stall:
			w.stallFor(pause, links...)
		default:
			w.breakLink(a, b)
			w.Inject(sim.Fault{Kind: sim.CutLinks, Cut: fmt.Sprint(links), Pairs: links})
			w.after(pause, func() { w.Inject(sim.Fault{Kind: sim.HealLinks, Pairs: links}) })
		}
	}
}

// breakLinksSilently breaks all links of node a, which learns of it only after pause. Meanwhile a
// leader believes that it still leads.
func (w *testCluster) breakLinksSilently(a protocols.NodeID, pause time.Duration) {
	for _, b := range w.IDs {
		if a != b {
			w.stallFor(pause, network.Pair{From: b, To: a})
			w.breakLink(a, b)
		}
	}
}

// operator is the client that changes the members.
const operator = 50

// reconfigureRandomly requests a random set of members at a random node, and schedules more such
// requests until the time end.
func reconfigureRandomly(w *testCluster, request uint64, end time.Duration) {
	if w.World.Now >= end {
		return
	}
	var members []protocols.NodeID
	for _, id := range w.IDs {
		if w.random.IntN(3) > 0 || w.corruptsDisks && len(w.IDs)-int(id) < 3-len(members) {
			members = append(members, id)
		}
	}
	at := w.IDs[w.random.IntN(len(w.IDs))]
	w.Step(at, protocols.Requested{
		Client: operator, Request: request, Command: protocols.Reconfigure{Members: members},
	})
	w.after(w.randomDuration(0, 800*time.Millisecond), func() { reconfigureRandomly(w, request+1, end) })
}

// forgeVotes makes random looking nodes believe that the others have elected a random leader, until
// the time end. Safety must not depend on the result of an election.
func forgeVotes(w *testCluster, end time.Duration) {
	if w.World.Now >= end {
		return
	}
	victim := w.IDs[w.random.IntN(len(w.IDs))]
	leader := w.IDs[w.random.IntN(len(w.IDs))]
	for _, id := range w.IDs {
		if id == victim || !w.Machine(victim).Up {
			continue
		}
		state := FollowingLeader
		if id == leader {
			state = LeadingFollowers
		}
		w.Step(victim, protocols.Received{From: id, Message: Notification{
			State: state, Vote: Vote{Leader: leader, Round: w.Node(victim).Election.Round},
		}})
	}
	w.after(w.randomDuration(0, 30*time.Millisecond), func() { forgeVotes(w, end) })
}

// runSchedule runs one random schedule: faults under load, and then a period without faults in
// which the ensemble must recover, agree and serve.
func runSchedule(t *testing.T, seed uint64, size int) *testCluster {
	defer func() {
		if r := recover(); r != nil {
			t.Fatal(r)
		}
	}()
	var members []protocols.NodeID
	if size > 3 && seed%2 == 0 {
		members = []protocols.NodeID{1, 3, 4} // the others observe
	}
	w := newTestCluster(t, seed, size, map[string]string{
		"finalizeWait": "20ms", "initLimit": "5", "syncLimit": "3",
		"snapCount": []string{"0", "4", "20"}[seed%3], "commitLogCount": []string{"0", "3", "9"}[seed/3%3],
		"snapChunk": "128", "counterMax": []string{"4294967295", "4294967295", "3", "25"}[seed/5%4],
		"sessionTimeout": []string{"0", "6"}[seed/9%2],
	}, members...)
	if w.random.IntN(3) == 0 {
		for _, id := range w.IDs {
			w.Inject(sim.Fault{Kind: sim.SlowDisk, Node: id, By: w.randomDuration(0, 100*time.Millisecond)})
		}
	}
	w.corruptsDisks = size >= 3
	w.Boot(w.IDs...)
	c := newClientGroup(w, 4)
	end := 6 * time.Second
	w.after(w.randomDuration(0, time.Second), func() { injectFaults(w, end) })
	if w.random.IntN(2) == 0 {
		w.after(w.randomDuration(0, 3*time.Second), func() { forgeVotes(w, end) })
	}
	if seed/2%3 == 0 {
		w.corruptsDisks = size > 3
		w.after(w.randomDuration(0, time.Second), func() { reconfigureRandomly(w, 1, end) })
	}
	w.run(end)
	w.heal()
	if !w.runUntil(10*time.Second, w.allServe) {
		t.Fatalf("seed %d, %d nodes: no epoch with all nodes 10 s after the last fault", seed, size)
	}
	w.run(time.Second)
	c.stopped = true
	done := c.writes
	w.run(3 * time.Second)
	checkRecovered(t, w, seed, done)
	return w
}

// checkRecovered checks that, without faults, the cluster answers a write and all nodes deliver the
// same transactions.
func checkRecovered(t *testing.T, w *testCluster, seed uint64, writes int) {
	t.Helper()
	if !w.runUntil(time.Second, w.allServe) { // The leader may be in a handover because its zxids are used up.
		t.Fatalf("seed %d: the epoch does not last after the faults", seed)
	}
	var answered bool
	w.onReply = func(_ protocols.NodeID, reply protocols.Reply) {
		answered = answered || reply.Client == 99 && reply.Refusal == ""
	}
	w.Step(w.IDs[len(w.IDs)-1], protocols.Requested{Client: 99, Request: 1, Command: increment{}})
	if !w.runUntil(time.Second, func() bool { return answered }) {
		t.Fatalf("seed %d: a write after the faults is not answered", seed)
	}
	w.run(time.Second)
	type asked struct {
		client  protocols.ClientID
		request uint64
	}
	distinct := map[asked]bool{}
	var last Zxid
	for zxid, transaction := range w.delivered {
		last = max(last, zxid)
		distinct[asked{transaction.Client, transaction.Request}] = true
	}
	for _, id := range w.IDs {
		if got := w.Node(id).History.Committed(); got != last {
			t.Fatalf("seed %d: node %d delivered up to %v, and another %v", seed, id, got, last)
		}
		if count := w.Node(id).Sessions.Machine.(*counterMachine).Count; count > len(distinct) || count <= writes {
			t.Fatalf("seed %d: node %d counts %d of %d requests, %d answered", seed, id, count, len(distinct), writes)
		}
		if n := w.Node(id); n.Writes.Len()+len(n.Reads.List)+len(n.Leading.Reads) != 0 {
			t.Fatalf("seed %d: node %d still waits for %v %v", seed, id, n.Writes, n.Reads)
		}
	}
}

func TestRandomSchedules(t *testing.T) {
	reached := map[string]int{}
	count := *seeds
	if testing.Short() {
		count /= 10
	}
	for _, run := range []struct{ size, share int }{{1, 20}, {2, 10}, {3, 1}, {4, 10}, {5, 1}} {
		for seed := range uint64(count / run.share) {
			t.Run(fmt.Sprintf("%d nodes, seed %d", run.size, seed), func(t *testing.T) {
				for note, times := range runSchedule(t, seed, run.size).notes {
					reached[note] += times
				}
			})
		}
	}
	for _, note := range []string{
		"synchronized DIFF", "synchronized TRUNC", "synchronized TRUNC+DIFF", "synchronized SNAP", "leading ",
		"role observing", "configured ", "handing-over the epoch's zxids are used up",
		"handing-over the leader is no longer a member", "elected by handover",
		"left no contact to a quorum within syncLimit", "left the leader was not heard in time",
		"left the leader closed the connection", "left the link to the leader broke",
		"left too few followers are connected", "left no quorum has joined in time",
		"left a follower accepted a higher epoch", "lost the disk is not the one that had a vote: no vote until the others accept it", "log-repaired ",
	} {
		if !testing.Short() && reached[note] == 0 {
			t.Errorf("no schedule reached %q", note)
		}
	}
	t.Log(reached)
}
