package zookeeper

import "quorumlab/protocols/zookeeper/tree"

// What a client and a server send each other, on a stream. The client begins with a Hello.

// ConnectRequest opens or resumes a session.
type ConnectRequest struct {
	// LastZxid is the last zxid the client has seen; a server that is behind it must not
	// serve the client.
	LastZxid int64
	// Timeout, of the session, is in milliseconds; the server bounds it.
	Timeout int32
	// Session and Password are those that a Welcome gave, 0 and "" for a new one.
	Session  int64
	Password string
	// Secret is the password of a new session. On real connections the server draws it.
	Secret string
	// ReadOnly says that the client accepts a read-only server.
	ReadOnly bool
	// Identities are those that the connection itself proves.
	Identities []tree.Identity
}

// ConnectResponse answers a Hello. If the session is over or the password is wrong, Session is 0
// and the server ignores the client from then on.
type ConnectResponse struct {
	Secret   string // the Hello's
	Timeout  int32
	Session  int64
	Password string
	ReadOnly bool
}

// Request is a request. Answers come in the order of calls, but one with HeartbeatXid may come early.
type Request struct {
	// Xid is the client's number for it.
	Xid       int32
	Operation tree.Operation
	// Watch asks the server to notify the client of the next change to what was read.
	Watch bool
	// WatchRequest is the argument of a call whose Operation.Op is AddWatch, RemoveWatches,
	// CheckWatches or SetWatches.
	WatchRequest WatchRequest
	// Reconfig is the argument of a call whose Operation.Op is tree.Reconfigure.
	Reconfig ReconfigRequest
}

// The operations that are not about the tree, by ZooKeeper's numbers.
const (
	Ping          tree.Op = 11
	CheckWatches  tree.Op = 17
	RemoveWatches tree.Op = 18
	SetWatches    tree.Op = 101
	SetWatches2   tree.Op = 105
	AddWatch      tree.Op = 106
)

// HeartbeatXid is the Xid of the pings by which a client keeps its session. Clients recognize the
// answers by it, not by their position.
const HeartbeatXid = -2

// WatchRequest is a request about watches.
type WatchRequest struct {
	Path string
	// Kind is the mode of AddWatch (0 persistent, 1 persistent and recursive), and the type
	// of CheckWatches and RemoveWatches (1 children, 2 data, 3 any, 4 persistent, 5 recursive).
	Kind int32
	// RelativeZxid is the last zxid that the client has seen, and the others are the paths that it
	// watches: SetWatches has the server tell it of what it missed.
	RelativeZxid                                 int64
	Data, Exist, Children, Persistent, Recursive []string
}

// Response answers a Call.
type Response struct {
	Xid int32
	// Zxid is that of the last operation that the server had executed.
	Zxid   int64
	Result tree.Result
}

// WatchEvent tells a client of a change that it watches, before any Answer that shows it.
type WatchEvent struct {
	Zxid   int64
	Change tree.Change
}

// CloseConnection is the last message on a connection: the receiver closes it. When connections follow
// each other on the same stream, Secret names one that had no session yet.
type CloseConnection struct {
	Secret string
	// Reason is why a server ends the connection. A client gives none.
	Reason Reason
}

// Backlogged tells a server that the driver is holding back requests of a live client. The client's
// pings wait behind those requests, so this message keeps the session alive in their place. The
// driver sends it on the client's behalf, and it has no answer.
type Backlogged struct{}
