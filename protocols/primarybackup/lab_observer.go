package primarybackup

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/support/steprule"
)

// observer checks each step of one incarnation of a node against the rules of package steprule. It
// takes no part in the protocol. The quorum of this protocol is the primary and, with synchronous
// replication, as many backups as it waits for.
type observer struct {
	// before is the state of the node before the step.
	before observedState
	// acked holds, by node, the highest index that it has acknowledged in the current term.
	acked map[protocols.NodeID]uint64
	// announced is the highest commit index that the primary of the current term has sent.
	announced uint64
	// reads holds the unanswered reads.
	reads steprule.Reads
}

// observedState is the part of a node's state that the observer compares across a step.
type observedState struct {
	term, commit, acked uint64
	last                EntryID
	synced              bool
}

// NewObserver returns a checker of the node's steps. It implements steprule.Observable.
func (*Node) NewObserver() steprule.Observer { return &observer{acked: map[protocols.NodeID]uint64{}} }

// Observe checks one step of the node.
func (o *observer) Observe(s *steprule.Step) {
	n := s.Node.(*Node)
	after := observedState{term: n.Term, commit: n.Commit, last: n.lastEntry(), synced: n.Synced}
	for _, backup := range n.Backups {
		after.acked += backup.Acked
	}
	if s.Boot != nil {
		checkRecovery(s, n)
	} else if n.Role != RoleHalted {
		o.checkMessage(s, n, &after)
		o.checkLog(s, n, &after)
		o.checkReads(s, n)
	}
	o.before = after
}

// checkRecovery compares a node that has just started with its disk, and with its state before the crash.
func checkRecovery(s *steprule.Step, n *Node) {
	disk := &s.Boot.Disk
	last := n.lastEntry()
	meta, _ := disk.Meta.(Meta)
	snapshot, _ := disk.Snapshot.(Snapshot)
	end := snapshot.Last.Index + uint64(len(disk.Log))
	if previous, ok := steprule.PreviousNode[*Node](s); ok {
		meta = Meta{Term: previous.Term, LostUpTo: previous.LostUpTo}
		end = previous.lastEntry().Index
	}
	steprule.RequireRecovered(s, n.Term >= meta.Term, "Term", n.Term, meta.Term)
	steprule.RequireRecovered(s, n.LostUpTo >= meta.LostUpTo, "LostUpTo", n.LostUpTo, meta.LostUpTo)
	if disk.DescribeDamage() != "" {
		steprule.RequireRecovered(s, max(last.Index, n.LostUpTo) >= end, "LostUpTo", n.LostUpTo, end)
	} else if s.Boot.Previous != nil || n.LostUpTo == 0 {
		steprule.RequireRecovered(s, last.Index == end, "lastEntry.Index", last.Index, end)
	}
}

// checkMessage records the step's message if it is of the current term, and checks that it has
// changed nothing if it is of an earlier one.
func (o *observer) checkMessage(s *steprule.Step, n *Node, after *observedState) {
	b := &o.before
	if n.Term != b.term {
		steprule.RequireMonotonic(s, n.Term > b.term, "Term", n.Term, b.term)
		clear(o.acked)
		o.announced = 0
	}
	from, received := s.Received()
	m, known := received.(message)
	if !known {
		return
	}
	if m.term() < b.term {
		steprule.RequireUnchanged(s, "Commit", after.commit, b.commit)
		steprule.RequireUnchanged(s, "lastEntry.Index", after.last.Index, b.last.Index)
		steprule.RequireUnchanged(s, "sum(Backups.Acked)", after.acked, b.acked)
		steprule.RequireUnchanged(s, "Synced", after.synced, b.synced)
		steprule.Require(s, steprule.StaleMessage, !s.SetsTimer(protocols.Timer{Name: timerTakeover}), "steprule.stale-timer", n.Term, 0)
		return
	}
	switch m := received.(type) {
	case Ack:
		o.acked[from] = max(o.acked[from], m.Last.Index)
	case Append:
		o.announced = max(o.announced, m.Commit)
	case Heartbeat:
		o.announced = max(o.announced, m.Commit)
	case Sync:
		o.announced = max(o.announced, m.Commit)
	case SnapshotPart:
		o.announced = max(o.announced, m.Sync.Commit)
	case ReadIndexReply:
		o.reads.OnClientIndex(m.Client, m.Request, m.Index)
	}
}

// checkLog checks the changes of the log and of the commit index.
func (o *observer) checkLog(s *steprule.Step, n *Node, after *observedState) {
	b := &o.before
	if after.term == b.term && (b.synced || n.leads()) { // Only a new primary's log may replace entries.
		steprule.RequireMonotonic(s, after.last.Index >= b.last.Index, "lastEntry.Index", after.last.Index, b.last.Index)
		steprule.RequireMonotonic(s, after.commit >= b.commit, "Commit", after.commit, b.commit)
	}
	if after.term != 1 && s.ShouldCheckDisk(after.term != b.term) { // An empty disk stands for term 1.
		disk := s.Durable()
		if meta, _ := disk.Meta.(Meta); !disk.MetaDamaged {
			steprule.RequireWritten(s, "Term", n.Term, meta.Term)
		}
	}
	if !n.leads() {
		if after.commit > b.commit {
			steprule.Require(s, steprule.CommitQuorum, after.commit <= o.announced, "steprule.commit.follower", after.commit, o.announced)
		}
		return
	}
	acknowledged := quorumIndex(n, after.last.Index, func(b Backup) uint64 { return o.acked[b.Node] })
	counted := quorumIndex(n, n.Durable, func(b Backup) uint64 { return b.Acked })
	if after.commit > b.commit {
		disk := s.Durable()
		snapshot, _ := disk.Snapshot.(Snapshot)
		acknowledged = min(acknowledged, snapshot.Last.Index+uint64(len(disk.Log)))
		steprule.Require(s, steprule.CommitQuorum, after.commit <= acknowledged, "steprule.commit.no-quorum", after.commit, n.Term)
	}
	steprule.Require(s, steprule.CommitProgress, after.commit >= counted, "steprule.progress.commit", after.commit, counted)
}

// quorumIndex returns the highest index up to limit that all awaited backups have reached, or with wait=k any k.
func quorumIndex(n *Node, limit uint64, indexOf func(Backup) uint64) uint64 {
	var reached []uint64
	for _, backup := range n.Backups {
		if n.Settings.Replication == replicationSync && (!backup.Silent || n.Settings.keepsWrites()) {
			reached = append(reached, indexOf(backup))
		}
	}
	if k := min(n.Settings.WaitCount, len(reached)); k > 0 {
		slices.Sort(reached)
		reached = reached[len(reached)-k:]
	}
	return slices.Min(append(reached, limit))
}

// checkReads checks confirmed reads. A primary that serves clients needs no confirmation.
func (o *observer) checkReads(s *steprule.Step, n *Node) {
	if n.Settings.Reads == readsLocal {
		return
	}
	o.reads.OnRequested(s, &n.Sessions)
	if n.Role == RolePrimary {
		o.reads.Confirm(0, o.before.commit, func(_, _ uint64) bool { return true })
	} else {
		o.reads.OnNotLeading()
	}
	for _, effect := range s.Effects {
		switch e := effect.(type) {
		case protocols.Reply:
			o.reads.CheckReply(s, e, n.Applied)
		case protocols.Send:
			if m, ok := e.Message.(ReadIndexReply); ok {
				needed := max(o.before.commit, n.LastInherited)
				steprule.Require(s, steprule.ReadQuorum, m.Index >= needed, "steprule.read.index", m.Index, needed)
			}
		}
	}
}
