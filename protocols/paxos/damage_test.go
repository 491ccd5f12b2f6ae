package paxos

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// TestRandomDiskDamage crashes nodes, corrupts records and replaces disks at random, and checks
// that no executed command is ever contradicted. On half of the seeds every vote stays intact on
// some disk, and then the cluster must also recover once all nodes are up.
func TestRandomDiskDamage(t *testing.T) {
	var seen struct{ rots, most, snapshots, losses int }
	for seed := range uint64(effort.Of(100, 400, 10_000)) {
		w := newDamagedCluster(t, seed)
		for range 1500 {
			w.randomStep()
		}
		w.healAndCheck()
		seen.rots, seen.most, seen.snapshots = seen.rots+w.rots, seen.most+w.most, seen.snapshots+w.snapshots
		seen.losses += w.losses
	}
	t.Logf("%+v", seen)
}

// damagedCluster is a Paxos cluster whose disks the test corrupts and replaces.
type damagedCluster struct {
	diskCluster
	asked uint64
	// careless: what is damaged or lost may be nowhere else.
	careless bool
	// executed is what any node executed, by slot.
	executed map[uint64]protocols.Record

	rots, most, snapshots, losses int
}

func newDamagedCluster(t *testing.T, seed uint64) *damagedCluster {
	w := &damagedCluster{t: t, seed: seed, random: rand.New(rand.NewPCG(seed, 2)), executed: map[uint64]protocols.Record{}}
	w.careless, w.check = seed%2 == 1, w.checkDelivery
	w.configure(3+2*w.random.IntN(2), map[string]string{
		"prevote":  []string{"on", "off"}[w.random.IntN(2)],
		"alpha":    []string{"1", "5", "64"}[w.random.IntN(3)],
		"snapshot": []string{"3", "10", "1000"}[w.random.IntN(3)],
		"retain":   []string{"0", "4", "200"}[w.random.IntN(3)],
	})
	for p := range w.nodes {
		w.boot(p)
	}
	return w
}

// checkDelivery fails the test if a node executes a value that differs from the one that any node
// executed in that slot.
func (w *damagedCluster) checkDelivery(n *Node, effect protocols.Effect) {
	if note, ok := effect.(protocols.Note); ok && note.Kind == protocols.Delivered {
		if before, known := w.executed[note.Slot]; known && !equal(before, note.Value) {
			w.t.Fatalf("seed %d: in slot %d node %d executes %v, and before %v was", w.seed, note.Slot, n.Self, note.Value, before)
		}
		w.executed[note.Slot] = note.Value
	}
}

func equal(a, b protocols.Record) bool { return fmt.Sprintf("%+v", a) == fmt.Sprintf("%+v", b) }

// randomStep lets one thing happen.
func (w *damagedCluster) randomStep() {
	p := w.random.IntN(len(w.nodes))
	switch w.random.IntN(60) {
	case 0:
		w.crash(p)
	case 1, 2:
		if w.nodes[p] == nil {
			w.boot(p)
		}
	case 3:
		if w.nodes[p] == nil {
			w.corruptRecord(p)
		}
	case 4:
		w.loseDisk(p)
	case 5, 6, 7:
		w.sendRequest(p)
	case 8, 9, 10, 11:
		w.tick(p)
	case 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23:
		w.sync(p)
	default:
		w.deliver(w.random.IntN(20) > 0, w.random.IntN(20) == 0)
	}
}

func (w *damagedCluster) sendRequest(p int) {
	w.asked++
	w.step(p, protocols.Requested{Client: 1, Request: w.asked, Command: kv.Command{Op: kv.Put, Key: "k", Value: strconv.FormatUint(w.asked, 10)}})
}

func (w *damagedCluster) crash(p int) {
	if w.nodes[p] != nil {
		w.nodes[p] = nil
		w.disks[p].Crash(w.random.IntN(w.disks[p].Unsynced()+1), w.random.IntN(2) == 0)
	}
}

// corruptRecord damages a log record or the snapshot of a crashed node. Unless the cluster is
// careless, another disk must have the same data.
func (w *damagedCluster) corruptRecord(p int) {
	disk := &w.disks[p]
	if s, ok := disk.Durable.Snapshot.(Snapshot); ok && w.random.IntN(4) == 0 {
		if !disk.Durable.SnapshotDamaged && w.hasCopyElsewhere(p, s.Slot, maxBallot) && disk.CorruptSnapshot() {
			if disk.Durable.SnapshotDamaged = w.hasUsableQuorum(-1); disk.Durable.SnapshotDamaged {
				w.snapshots++
			}
		}
		return
	}
	if len(disk.Durable.Log) == 0 {
		return
	}
	// The last ones are those of which least is known.
	position := uint64(len(disk.Durable.Log) - 1 - w.random.IntN(min(len(disk.Durable.Log), 1+w.random.IntN(20))))
	vote := disk.Durable.Log[position].(Vote)
	before := slices.Clone(disk.Durable.Damaged)
	if !w.hasCopyElsewhere(p, vote.Slot, vote.Ballot) || disk.CorruptRecord(position) == 0 {
		return
	}
	if !w.hasUsableQuorum(-1) {
		disk.Durable.Damaged = before
		return
	}
	w.rots++
	damaged := 0
	for i := range w.disks {
		damaged += min(len(w.disks[i].Durable.Damaged), 1)
	}
	if damaged > len(w.disks)/2 {
		w.most++
	}
}

// hasUsableQuorum reports whether, without the given node, a majority has its voting disks and has
// lost only votes that cannot matter: votes for slots that some node knows to be chosen, or has
// voted for in a ballot at least as high.
func (w *damagedCluster) hasUsableQuorum(without int) bool {
	if w.careless {
		return true
	}
	restarted := make([]*Node, len(w.disks))
	best := 0
	for p := range w.disks {
		restarted[p] = w.newNode(p)
		restarted[p].Step(0, protocols.Recovered{Disk: w.disks[p].Image()}, &protocols.Effects{})
		if p != without && (best == without || restarted[p].Chosen > restarted[best].Chosen) {
			best = p
		}
	}
	now, later := 0, 0
	for p, n := range restarted {
		known := restarted[best].Chosen
		for q := 0; q < len(restarted); q++ {
			if e := restarted[q].Log.entryAt(known + 1); q != without && e != nil && e.Ballot >= n.LostVotes.Ballot {
				known, q = known+1, -1
			}
		}
		if b := restarted[best]; p != without && n.LostVotes.Slot <= known {
			if b.configurationAt(b.Chosen+1).hasAcceptor(n.Self, n.Incarnation.Disk) {
				now++
			}
			if b.latestConfiguration().hasAcceptor(n.Self, n.Incarnation.Disk) {
				later++
			}
		}
	}
	return min(now, later) > len(restarted)/2
}

// maxBallot is higher than any ballot that a node uses.
const maxBallot = Ballot(1<<64 - 1)

// hasCopyElsewhere reports whether the disk of a node other than p has a vote for slot in a ballot
// at least as high, or a snapshot that covers the slot.
func (w *damagedCluster) hasCopyElsewhere(p int, slot uint64, ballot Ballot) bool {
	if w.careless {
		return true
	}
	for q := range w.disks {
		d := &w.disks[q].Durable
		if q == p {
			continue
		}
		if s, ok := d.Snapshot.(Snapshot); ok && !d.SnapshotDamaged && s.Slot >= slot {
			return true
		}
		for i, record := range d.Log {
			vote := record.(Vote)
			if vote.Slot == slot && vote.Ballot >= ballot && !slices.Contains(d.Damaged, d.First+uint64(i)) {
				return true
			}
		}
	}
	return false
}

// loseDisk replaces the disk of node p, provided that the other disks are intact and all earlier
// replacements have been readmitted.
func (w *damagedCluster) loseDisk(p int) {
	var latest *Node
	for q, n := range w.nodes {
		if q == p {
			continue
		}
		if n == nil {
			return
		}
		if latest == nil || n.Chosen > latest.Chosen {
			latest = n
		}
	}
	if len(latest.Configurations) > 1 && latest.latestConfiguration().From > latest.Chosen {
		return
	}
	for q, id := range w.config.Nodes {
		if !latest.latestConfiguration().hasAcceptor(id, w.disks[q].Durable.Serial) {
			return
		}
	}
	if !w.hasUsableQuorum(p) {
		return // others are sure of their votes, but their disks do not say so yet
	}
	w.crash(p)
	w.disks[p].Replace(protocols.Disk{})
	w.losses++
}

func (w *damagedCluster) sync(p int) {
	if w.nodes[p] != nil && w.disks[p].StartSync() {
		w.step(p, protocols.Persisted{Mark: w.disks[p].CompleteSync()})
	}
}

func (w *damagedCluster) tick(p int) {
	w.step(p, protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
	if n := w.nodes[p]; n != nil && n.ElectionTimerSet && w.random.IntN(3) == 0 {
		w.step(p, protocols.TimerFired{Timer: protocols.Timer{Name: timerElection}})
	}
}

func (w *damagedCluster) deliver(arrives, again bool) {
	if len(w.flying) == 0 {
		return
	}
	at := w.random.IntN(min(len(w.flying), 20)) // the oldest ones
	l := w.flying[at]
	if !again {
		w.flying = slices.Delete(w.flying, at, at+1)
	}
	if arrives {
		w.step(int(l.To)-1, l.Event)
	}
}

// healAndCheck restarts and reconnects all nodes, and runs them until they have executed every
// earlier command and a new one.
func (w *damagedCluster) healAndCheck() {
	for p := range w.nodes {
		if w.nodes[p] == nil {
			w.boot(p)
		}
	}
	last := uint64(0)
	for slot := range w.executed {
		last = max(last, slot)
	}
	for round := 0; ; round++ {
		behind := 0
		for p, n := range w.nodes {
			if n.Chosen <= last {
				behind++
			}
			w.sync(p)
			w.tick(p)
		}
		if behind == 0 {
			w.checkRepaired()
			return
		}
		if w.careless && round == 300 {
			return
		}
		if round == 3000 {
			for _, n := range w.nodes {
				w.t.Logf("node %d: chosen %d, unsure %d, settled %d, doubt %d, log from %d to %d, %v %v, incarnation %v, disks %v", n.Self, n.Chosen, n.LostVotes, n.DurableChosen, n.LastDamagedSlot,
					n.Log.First, n.Log.nextSlot(), n.Proposer.Stage, n.Proposer.Ballot, n.Incarnation, n.Disks)
			}
			w.t.Fatalf("seed %d: %d nodes do not get beyond slot %d", w.seed, behind, last)
		}
		if round%20 == 0 {
			w.sendRequest(w.random.IntN(len(w.nodes)))
		}
		for range len(w.flying) {
			w.deliver(true, false)
		}
	}
}

// checkRepaired checks that each disk has recovered its damaged data, unless lost votes may still
// matter, so that the next start finds no damage.
func (w *damagedCluster) checkRepaired() {
	for p, n := range w.nodes {
		for range 3 { // a write that waits goes with the next
			w.sync(p)
		}
		if damage := w.disks[p].Image().DescribeDamage(); damage != "" && n.openLostVotes() == (VoteBound{}) {
			w.t.Errorf("seed %d: node %d goes on, and on its disk %s", w.seed, n.Self, damage)
		}
	}
}
