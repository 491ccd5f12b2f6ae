package zookeeper

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// Server is one server of the service. Around it are the clients that are connected to it,
// inside is the node that replicates.
type Server struct {
	Self protocols.NodeID
	// Servers are all of them, in growing order. Whoever else sends something is a client.
	Servers    []protocols.NodeID
	Options    Options
	Replicator protocols.Replicator

	// LedBy is who led after the last step.
	LedBy protocols.NodeID
	// LostAt is when there was a leader last; ReadOnly tells that since then the server serves those
	// who only read.
	LostAt   time.Duration
	ReadOnly bool
	// Probed is when this server last told the leader whom it has heard, and asked to be
	// answered by the request Probe; Confirmed is when it had last done what was answered.
	Probed, Confirmed time.Duration
	Probe             uint64
	// Restored is the Replica's, as of the last step.
	Restored uint64
	// Wall is the last time of the wall clock that this server heard of, in milliseconds
	// since 1970, and WallAt when that was by its own clock.
	Wall   int64
	WallAt time.Duration

	Connections map[protocols.NodeID]Connection
	// Attached are the connections of sessions, Greeting those of secrets that wait for an
	// Enter or Attach.
	Attached map[int64]protocols.NodeID
	Greeting map[string]protocols.NodeID
	// Queue holds what the clients here asked to be replicated and is not seen executed, in
	// order. The first Handed of it are in the batch that is under way since HandedAt.
	Queue    []tree.Entry
	Handed   int
	HandedAt time.Duration
	// Asked numbers what the Replicator was asked.
	Asked   uint64
	Watches Watches
	// Deadlines, at the leader, are when sessions end, by its clock, if nothing is heard.
	Deadlines map[int64]time.Duration
	// Members are who votes, as far as this server knows; Changing is what the leader changes of
	// it for a client, and RecordedAt when it last had that written.
	Members    []protocols.NodeID
	Changing   Changing
	RecordedAt time.Duration
	// Due are what the leader found the last time to be deleted, and DueAt is when it looks
	// the next time.
	Due   []string
	DueAt time.Duration
}

// Options are the parameters of a Server.
type Options struct {
	Tick time.Duration
	// TimeoutMin and TimeoutMax bound what clients ask for, in milliseconds.
	TimeoutMin, TimeoutMax int32
	// ContainerInterval is how often it is looked for containers to delete.
	ContainerInterval time.Duration
	// EnforceQuota has the hard limits of quotas hold.
	EnforceQuota bool
	// ReadOnly has a server without a leader serve those who only read.
	ReadOnly bool
	// Specs are where the servers are, as clients are told; none: nothing. Reconfigure lets clients
	// change the members.
	Specs       []Spec
	Reconfigure bool
}

// Connection is that of a client.
type Connection struct {
	// Session is 0 until it is attached; Secret is then the connection's name.
	Session    int64
	Attachment uint64
	Secret     string
	Hello      Hello
	// Timeout is the session's, Greeted when its Hello came, Heard when the client was heard last.
	Timeout, Greeted, Heard time.Duration
	// Number is that of the last operation that was handed on.
	Number uint64
	// Waiting are the calls that have no answer yet, in order.
	Waiting []Waiting
	// ReadOnly: the server had no leader when it began. Identities are the client's then.
	ReadOnly   bool
	Identities []tree.Identity
}

// Waiting is a call without an answer. Number is that of its entry, 0 if it was not handed
// on: it is a read then, and waits for what is before it.
type Waiting struct {
	Call   protocols.Message // a Call, which would be large to move
	Op     tree.Op
	Number uint64
}

// replica returns what the Replicator replicates.
func (s *Server) replica() *Replica { return s.Replicator.Replicated().(*Replica) }

// tree returns the tree as this server has it.
func (s *Server) tree() *tree.Tree { return &s.replica().Tree }

// Replicated implements protocols.Replica.
func (s *Server) Replicated() protocols.StateMachine { return s.tree() }

// Unwrap returns the node that replicates, for who looks for one.
func (s *Server) Unwrap() protocols.Node { return s.Replicator }
