package refine

import (
	"slices"
	"sort"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/zab"
)

// Server is one server of the specification, in the state to which a node of the real
// protocol has brought it. It is plain data.
type Server struct {
	Self  protocols.NodeID
	Nodes []protocols.NodeID // all, in growing order; slices with one a node go by it
	State State

	// Accepted is the acceptedEpoch that the node may write to its disk; Written is what it
	// has handed to the disk, and Stable what is on it.
	Accepted        zab.Epoch
	Written, Stable Epochs
	// Adopting is an epoch that may become the current one: its initial history
	// has been given to the disk.
	Adopting zab.Epoch
	// Disk is the node's disk. Damaged: it has lost part of the history, and the node does
	// not count.
	Disk    zab.Disk
	Damaged bool

	// History is what the node has taken into its log, from the disk's index
	// First on; Base is the zxid before.
	History []Txn
	First   uint64
	Base    zab.Zxid
	// Saved is the snapshot that was given to the disk last.
	Saved, SavedBase zab.Zxid
	// Ops are the log changes not yet on disk; the first Handed of them were handed to it,
	// in batches delimited by Marks.
	Ops    []Op
	Handed int
	Marks  []Mark

	// Active is the last configuration that is known to be committed, Later has
	// those of the history that come after it.
	Active Txn
	Later  []Txn
	// Committed is lastCommitted: the last transaction delivered, or that of the
	// snapshot that took its place.
	Committed zab.Zxid

	Session Session
	Reign   Reign
	// Infos are the CEPOCHs in flight that no reign has taken yet, by sender; Attempt 0
	// stands for none.
	Infos []Info
}

// State is the variable state. Halted is ours: a server that has stopped.
type State uint8

// The states.
const (
	Looking State = iota
	Following
	Leading
	Halted
)

var stateNames = [...]string{Looking: "LOOKING", Following: "FOLLOWING", Leading: "LEADING", Halted: "halted"}

// Epochs is the metadata on a disk.
type Epochs struct{ Accepted, Current zab.Epoch }

// Txn is a transaction of a history. Client and Request stand for its value; Members are a
// configuration's members, and Disks the disks they vote with: nil for their initial ones.
type Txn struct {
	Zxid    zab.Zxid
	Client  protocols.ClientID
	Request uint64
	Members []protocols.NodeID
	Disks   []uint64
}

func (t *Txn) same(other *Txn) bool {
	return t.Zxid == other.Zxid && t.Client == other.Client && t.Request == other.Request &&
		slices.Equal(t.Members, other.Members)
}

func txnOf(record any) (Txn, bool) {
	made, ok := record.(zab.Transaction)
	if !ok {
		return Txn{}, false
	}
	t := Txn{Zxid: made.Zxid, Client: made.Client, Request: made.Request}
	if change, ok := made.Command.(protocols.Reconfigure); ok {
		t.Members, t.Disks = change.Members, change.Disks
	}
	return t, true
}

// Op is a change of the log.
type Op struct {
	Kind OpKind
	Txn  Txn
	// From is where a cut begins, Zxid what a snapshot stands for, Epoch what may
	// be adopted.
	From  uint64
	Zxid  zab.Zxid
	Epoch zab.Epoch
}

// OpKind is the kind of a change.
type OpKind uint8

// The kinds. Empties cuts off all that a snapshot stands for. Adopts writes nothing to
// disk: the initial history of an epoch ends here.
const (
	Appends OpKind = iota
	Cuts
	Installs
	Empties
	Adopts
)

// Mark says how many of Ops are on the disk once a Persist is done.
type Mark struct {
	Mark   uint64
	Ops    int
	Epochs Epochs
}

// Info is a CEPOCH.
type Info struct {
	Attempt  uint64
	Accepted zab.Epoch
	Disk     zab.Disk
}

// Session is a follower's progress with its leader.
type Session struct {
	Leader  protocols.NodeID // connectInfo, 0 if none
	Attempt uint64
	Stage   Stage
	Epoch   zab.Epoch
	// Counted: the epoch was accepted in this session.
	Counted bool
	// Snap is what the incoming snapshot stands for.
	Snap zab.Zxid
	// NewLeader is the end of the leader's history, Acked the last acknowledged.
	NewLeader, Acked zab.Zxid
}

// Stage orders the phases a follower goes through.
type Stage uint8

// The stages.
const (
	Connected    Stage = iota + 1 // CEPOCH sent
	Accepting                     // NEWEPOCH came
	Accepted                      // ACKEPOCH sent
	Loading                       // a snapshot comes in
	Receiving                     // the rest of NEWLEADER's history comes in
	Recording                     // NEWLEADER came whole
	Adopted                       // ACKLD sent
	Broadcasting                  // COMMITLD came: zabState is BROADCAST
)

// Reign is what a leader knows.
type Reign struct {
	// Epoch is the leader's acceptedEpoch, 0 before it is chosen.
	Epoch zab.Epoch
	// Seen is the highest f.p of cepochRecv.
	Seen zab.Epoch
	// Formed: ackeRecv is a quorum; Established: ackldRecv is one.
	Formed, Established bool
	Committed           zab.Zxid
	Peers               []Peer
}

// Peer is what a leader knows of a server.
type Peer struct {
	// Attempt names its connection, 0 if it is not among the learners.
	Attempt uint64
	Stage   PeerStage
	// Informed, Promised and Synced: it is in cepochRecv, ackeRecv and ackldRecv.
	Informed, Promised, Synced bool
	// Disk is the one that it has.
	Disk zab.Disk
	// Last is the end of the history that its ACKEPOCH reported, Sent the last transaction
	// sent to it, Acked the last that it has acknowledged.
	Last, Sent, Acked zab.Zxid
}

// PeerStage orders the phases a leader goes through with a server.
type PeerStage uint8

// The stages.
const (
	Joined  PeerStage = iota + 1 // CEPOCH came
	Invited                      // NEWEPOCH sent
	Ahead                        // ACKEPOCH waits: the epoch must form without its better history
	Told                         // ACKEPOCH came
	Syncing                      // NEWLEADER's history goes out
	Sent                         // NEWLEADER sent
	Serving                      // ACKLD came
)

// NewServer returns an unstarted server in a cluster of the given size. If members is nil, all vote.
func NewServer(self protocols.NodeID, nodes int, members []protocols.NodeID) *Server {
	s := &Server{Self: self, Infos: make([]Info, nodes)}
	for i := range nodes {
		s.Nodes = append(s.Nodes, protocols.NodeID(i+1))
	}
	if members == nil {
		members = s.Nodes
	}
	s.Active.Members = slices.Clone(members)
	return s
}

// Types returns what a codec must know to keep servers.
func Types() protocols.Types { return codec.ByGoName((*Server)(nil)) }

// position returns a node's index among all nodes.
func (s *Server) position(id protocols.NodeID) (int, bool) {
	return slices.BinarySearch(s.Nodes, id)
}

// last returns the zxid at the end of the history.
func (s *Server) last() zab.Zxid {
	if len(s.History) == 0 {
		return s.Base
	}
	return s.History[len(s.History)-1].Zxid
}

// next returns the disk's index of the transaction that comes next.
func (s *Server) next() uint64 { return s.First + uint64(len(s.History)) }

// upTo returns how many transactions of the history have a zxid of at most z.
func (s *Server) upTo(z zab.Zxid) int {
	return sort.Search(len(s.History), func(i int) bool { return s.History[i].Zxid > z })
}

// has reports whether the history contains a transaction, or begins after it.
func (s *Server) has(z zab.Zxid) bool {
	if n := s.upTo(z); n > 0 {
		return s.History[n-1].Zxid == z
	}
	return z == s.Base
}

// after returns the transaction that follows one in the history, nil if none does.
func (s *Server) after(z zab.Zxid) *Txn {
	if n := s.upTo(z); n < len(s.History) {
		return &s.History[n]
	}
	return nil
}

// follows reports whether a history that ends with last may go on with z.
func follows(z, last zab.Zxid) bool {
	if z.Epoch() == last.Epoch() {
		return z == last+1 && z.Counter() != 0
	}
	return z > last && z.Counter() == 1
}

// take adds a transaction to the history; it must also be written to disk.
func (s *Server) take(t Txn) {
	s.History = append(s.History, t)
	s.Ops = append(s.Ops, Op{Kind: Appends, Txn: t})
	s.configure(&t)
}

// cut truncates the history to its first count transactions.
func (s *Server) cut(count int) {
	clear(s.History[count:])
	s.History = s.History[:count]
	s.Ops = append(s.Ops, Op{Kind: Cuts, From: s.next()})
	last := s.last()
	s.Later = slices.DeleteFunc(s.Later, func(t Txn) bool { return t.Zxid > last })
}

// stable returns the end of the history's part that is on disk; false if the disk
// may still hold something else.
func (s *Server) stable() (zab.Zxid, bool) {
	appended := 0
	for i := range s.Ops {
		switch s.Ops[i].Kind {
		case Appends:
			appended++
		case Cuts, Installs, Empties:
			return 0, false
		}
	}
	if appended >= len(s.History) {
		return s.Base, true
	}
	return s.History[len(s.History)-appended-1].Zxid, true
}

// adopted reports whether an epoch is on disk as the current one, preceded by its initial
// history.
func (s *Server) adopted(epoch zab.Epoch) bool {
	return s.Stable.Current >= epoch && !slices.ContainsFunc(s.Ops, func(op Op) bool {
		return op.Kind == Adopts && op.Epoch == epoch
	})
}

// String returns the specification's word.
func (s State) String() string { return stateNames[s] }
