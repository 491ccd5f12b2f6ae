package zookeeper

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// Server is one server of the service. It sits between its connected clients and the
// replicating node that it wraps.
type Server struct {
	Self protocols.NodeID
	// Servers lists all servers, in increasing order. Any other sender is a client.
	Servers    []protocols.NodeID
	Options    Options
	Replicator protocols.Replicator

	// Leader is the leader after the last step.
	Leader protocols.NodeID
	// LeaderLostAt is when there last was a leader; ReadOnly says that the server has since begun
	// serving read-only clients.
	LeaderLostAt time.Duration
	ReadOnly     bool
	// Probes are the unanswered probes of the leader, oldest first.
	Probes []SentProbe
	// LeaderConfirmedAt is when the server sent the latest probe that has been answered.
	LeaderConfirmedAt time.Duration
	// Restores is the Replica's, as of the last step.
	Restores        uint64
	WallClockOffset WallClock

	Connections map[protocols.NodeID]Connection
	// ConnectionBySession maps sessions to their connections; Greeting does so for secrets that await
	// an Enter or Attach.
	ConnectionBySession map[int64]protocols.NodeID
	ConnectionBySecret  map[string]protocols.NodeID
	// Queue holds, in order, the entries that local clients submitted and that have not been seen
	// executed. The first Handed of them are in the batch in flight.
	Queue    []tree.Entry
	InFlight int
	// ResubmitAt is when the batch in flight is presumed lost, and submitted again.
	ResubmitAt time.Duration
	// RequestCount numbers the requests to the Replicator.
	RequestCount uint64
	Watches      WatchManager
	// Deadlines, at the leader, are when sessions end, by its clock, if nothing is heard.
	Deadlines map[int64]time.Duration
	// Members are the voters, as far as this server knows; Changing is the change the
	// leader is making to them for a client, and ConfigWrittenAt when it last had them written.
	Members         []protocols.NodeID
	Reconfig        PendingReconfig
	ConfigWrittenAt time.Duration
	// DeletionCandidates are the nodes that the leader's last check found due for deletion; NextContainerCheck is the
	// time of its next check.
	DeletionCandidates []string
	NextContainerCheck time.Duration
	// Deletions are the containers and expired nodes whose deletion the leader has yet to request.
	Deletions []tree.Entry
	// DeletionRequest is the number of the request that deletes the previous batch of them, or
	// 0 if none is in flight.
	DeletionRequest uint64
}

// Options are the parameters of a Server.
type Options struct {
	Tick time.Duration
	// MinSessionTimeout and MaxSessionTimeout bound what clients ask for, in milliseconds.
	MinSessionTimeout, MaxSessionTimeout int32
	// ContainerInterval is how long an empty container or an expired node may remain.
	ContainerInterval time.Duration
	// MaxBatchLength is the maximum number of operations in one log entry.
	MaxBatchLength int
	// EnforceQuota enforces the hard limits of quotas.
	EnforceQuota bool
	// ReadOnly lets a server without a leader serve read-only clients.
	ReadOnly bool
	// Specs are the server addresses given to clients, if any. Reconfigure lets clients
	// change the members.
	Specs           []ServerSpec
	ReconfigEnabled bool
}

// Connection is that of a client.
type Connection struct {
	// Session is 0 until it is attached; Secret is then the connection's name.
	Session        int64
	Attachment     uint64
	Secret         string
	ConnectRequest ConnectRequest
	// Timeout is the session's, ConnectedAt when its Hello came, LastHeard when the client was heard last.
	Timeout, ConnectedAt, LastHeard time.Duration
	// Number is that of the last operation that was handed on.
	Number uint64
	// Pending are the calls that have no answer yet, in order.
	Pending []PendingRequest
	// ReadOnly: the server had no leader when it began. Identities are the client's then.
	ReadOnly   bool
	Identities []tree.Identity
}

// PendingRequest is an unanswered call. Number is that of its entry, or 0 if it was not forwarded:
// it is then a read, waiting for the calls before it.
type PendingRequest struct {
	Request protocols.Message // a Call, which would be large to move
	Op      tree.Op
	Number  uint64
}

// replica returns what the Replicator replicates.
func (s *Server) replica() *Replica { return s.Replicator.StateMachine().(*Replica) }

// tree returns the tree as this server has it.
func (s *Server) tree() *tree.Tree { return &s.replica().Tree }

// StateMachine implements protocols.Replica.
func (s *Server) StateMachine() protocols.StateMachine { return s.tree() }

// Unwrap returns the replicating node, for callers that need it.
func (s *Server) Unwrap() protocols.Node { return s.Replicator }
