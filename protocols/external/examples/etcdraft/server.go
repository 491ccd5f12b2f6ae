package main

import (
	"math"
	"quorumlab/protocols"
	"quorumlab/protocols/external/adapter"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

// server is the application around one raft.RawNode. "Usage" is that section of the library's doc.go.
type server struct {
	env     *adapter.Env
	config  raft.Config
	node    *raft.RawNode
	storage *raft.MemoryStorage
	// electionTimeout is the library's current timeout in ticks, which it draws from crypto/rand.
	electionTimeout *int
	// members is the configuration as of the last applied entry.
	members *pb.ConfState
	// A snapshot is due at snapshotIndex + snapshotEntries. It leaves retainedEntries in the log.
	snapshotIndex, snapshotEntries, retainedEntries uint64
	// writes holds the writes that wait for the disk, and applies the queue of the apply thread.
	writes  []write
	applies []message
	// snapshotReceivers lists the nodes to which a snapshot was sent since the last tick.
	snapshotReceivers []uint64
}

func newServer(env *adapter.Env) adapter.Server {
	c := env.Config
	s := &server{env: env, storage: raft.NewMemoryStorage(), snapshotEntries: c.Number("snapshot", 1), retainedEntries: c.Number("retain", 0)}
	s.config = raft.Config{
		ID: uint64(c.Self), Storage: s.storage, Logger: env.Logger(),
		HeartbeatTick: 1, ElectionTick: int(c.Number("electionTick", 2)),
		MaxSizePerMsg: c.Number("messageBytes", 1), MaxInflightMsgs: int(c.Number("inflight", 1)),
		MaxInflightBytes: c.Number("inflightSize", 0) * c.Number("messageBytes", 1), MaxUncommittedEntriesSize: c.Number("uncommittedBytes", 0),
		PreVote: s.isOn("preVote"), CheckQuorum: s.isOn("checkQuorum"),
		StepDownOnRemoval: s.isOn("stepDown"), AsyncStorageWrites: s.isOn("async"),
	}
	if c.Parameters["reads"] == "lease" {
		if s.config.ReadOnlyOption = raft.ReadOnlyLeaseBased; !s.config.CheckQuorum {
			c.Fail("checkQuorum", "on with leases", "reads")
		}
	}
	return s
}

func (s *server) isOn(parameter string) bool { return s.env.Config.Parameters[parameter] == "on" }

// Start rebuilds the storage from the disk, and starts the library on it.
func (s *server) Start(records [][]byte) {
	s.store(s.initialRecord())
	for _, record := range records {
		s.store(decode(record, &pb.Message{}))
	}
	s.restore(ptr(must(s.storage.Snapshot())))
	s.config.Applied = s.snapshotIndex
	s.node = must(raft.NewRawNode(&s.config))
	s.electionTimeout = adapter.Field[int](s.node, "raft.randomizedElectionTimeout")
	s.reportLog()
	s.reportRole()
	s.handleReady()
}

// Tick advances the library's clock, with an election timeout from the range that it would use itself.
func (s *server) Tick() {
	for _, id := range s.snapshotReceivers { // Usage, step 2. If the snapshot was lost, the next probe fails.
		s.node.ReportSnapshot(id, raft.SnapshotFinish)
	}
	s.snapshotReceivers = nil
	*s.electionTimeout = s.config.ElectionTick + s.env.IntN(s.config.ElectionTick)
	s.node.Tick()
	s.handleReady()
}

// Receive passes on a message even while a Ready is being written, as the library's own raft.Node does.
func (s *server) Receive(_ protocols.NodeID, data []byte) {
	m := decode(data, &pb.Message{})
	hasCommitted := func(w write) bool { return len(w.ready.CommittedEntries) > 0 }
	if get(m.Type) == pb.MsgSnap && s.isOn("deferSnapshots") && (len(s.applies) > 0 || slices.ContainsFunc(s.writes, hasCommitted)) {
		return
	}
	_ = s.node.Step(arg(m)) // An error means that the library has dropped the message.
	s.handleReady()
}

// Propose implements adapter.Server.
func (s *server) Propose(request []byte) error {
	err := s.node.Propose(request)
	s.handleReady()
	return err
}

// ReadIndex implements adapter.ReadIndexer.
func (s *server) ReadIndex(id []byte) {
	s.node.ReadIndex(id)
	s.handleReady()
}

// TransferLeadership implements adapter.Reconfigurer.
func (s *server) TransferLeadership(to protocols.NodeID) {
	s.node.TransferLeader(uint64(to))
	s.handleReady()
}

// TimerFired lets the apply thread work off its queue.
func (s *server) TimerFired(string) {
	for _, m := range s.applies {
		s.apply(m.Entries)
		s.send(m.Responses)
	}
	s.applies = nil
	if s.handleReady(); len(s.applies) > 0 { // A thread that has a backlog goes on without a pause.
		s.env.SetTimer("apply", 0, s.env.Config.Tick/50)
	}
}

// reportRole reports the library's role and term to the lab.
func (s *server) reportRole() {
	status := s.node.BasicStatus()
	s.env.SetRole([]string{"follower", "candidate", adapter.Leader, "pre-candidate"}[status.RaftState], get(status.Term))
}

// reportLog reports the library's log to the lab: the stored entries, and after them those that are still being written.
func (s *server) reportLog() {
	entries := *adapter.Field[[]entry](s.node, "raft.raftLog.unstable.entries")
	first := *adapter.Field[uint64](s.node, "raft.raftLog.unstable.offset")
	if stored := must(s.storage.FirstIndex()); stored < first && *adapter.Field[*pb.Snapshot](s.node, "raft.raftLog.unstable.snapshot") == nil {
		entries, first = slices.Concat(must(s.storage.Entries(stored, first, math.MaxUint64)), entries), stored
	}
	log := make([]adapter.LogEntry, len(entries))
	for i, e := range entries {
		if log[i].Term = get(e.Term); get(e.Type) == pb.EntryNormal {
			log[i].Request = e.Data
		}
	}
	s.env.SetLog(first, log, get(s.node.BasicStatus().Commit))
}

// handleReady handles the library's output. With synchronous writes, one Ready is handled at a time.
func (s *server) handleReady() {
	for (s.config.AsyncStorageWrites || len(s.writes) == 0) && s.node.HasReady() {
		ready := s.node.Ready()
		s.reportLog()
		if ready.SoftState != nil || !raft.IsEmptyHardState(ready.HardState) {
			s.reportRole()
		}
		for _, read := range ready.ReadStates {
			s.env.ConfirmRead(read.RequestCtx, read.Index)
		}
		if s.config.AsyncStorageWrites {
			s.send(ready.Messages)
		} else {
			s.writeReady(ready)
		}
	}
}

// send passes messages to other nodes, to the storage threads, or back to the library.
func (s *server) send(messages []message) {
	for _, m := range messages {
		switch to := get(m.To); to {
		case s.config.ID:
			_ = s.node.Step(m) // A removed node drops its own acknowledgements.
		case raft.LocalAppendThread:
			s.writes = append(s.writes, write{number: s.env.AppendAsync(encode(ptr(m))), record: ptr(m)})
		case raft.LocalApplyThread:
			if s.applies = append(s.applies, m); len(s.applies) == 1 {
				s.env.SetTimer("apply", 0, s.env.Config.Tick/2)
			}
		default:
			if get(m.Type) == pb.MsgSnap {
				s.snapshotReceivers = append(s.snapshotReceivers, to)
			}
			s.env.Send(protocols.NodeID(to), pb.MessageType_name[int32(get(m.Type))], encode(ptr(m)))
		}
	}
}

// apply applies committed entries (Usage, step 3).
func (s *server) apply(entries []entry) {
	for _, e := range entries {
		switch {
		case get(e.Index) <= s.env.AppliedIndex(): // A snapshot has overtaken the apply thread.
		case get(e.Type) == pb.EntryNormal:
			s.env.Apply(get(e.Index), get(e.Term), e.Data)
		default:
			s.applyChange(e)
		}
	}
	s.takeSnapshotIfDue()
}
