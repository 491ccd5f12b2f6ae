package zookeeper

import "quorumlab/protocols/zookeeper/tree"

// What a client and a server send each other, on a stream. The client begins with a Hello.

// Hello opens or resumes a session.
type Hello struct {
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

// Welcome answers a Hello. If the session is over or the password is wrong, Session is 0
// and the server ignores the client from then on.
type Welcome struct {
	Secret   string // the Hello's
	Timeout  int32
	Session  int64
	Password string
	ReadOnly bool
}

// Call is a request. Answers come in the order of calls, but one with HeartbeatXid may come early.
type Call struct {
	// Xid is the client's number for it.
	Xid       int32
	Operation tree.Operation
	// Watch asks the server to notify the client of the next change to what was read.
	Watch bool
	// Watching is the argument of a call whose Operation.Op is AddWatch, RemoveWatches,
	// CheckWatches or SetWatches.
	Watching Watching
	// Change is the argument of a call whose Operation.Op is tree.Reconfigure.
	Change MemberChange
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

// Watching is a request about watches.
type Watching struct {
	Path string
	// Kind is the mode of AddWatch (0 persistent, 1 persistent and recursive), and the type
	// of CheckWatches and RemoveWatches (1 children, 2 data, 3 any, 4 persistent, 5 recursive).
	Kind int32
	// Since is the last zxid that the client has seen, and the others are the paths that it
	// watches: SetWatches has the server tell it of what it missed.
	Since                                        int64
	Data, Exist, Children, Persistent, Recursive []string
}

// Answer answers a Call.
type Answer struct {
	Xid int32
	// Zxid is that of the last operation that the server had executed.
	Zxid   int64
	Result tree.Result
}

// Event tells a client of a change that it watches, before any Answer that shows it.
type Event struct {
	Zxid   int64
	Change tree.Change
}

// Bye is the last message on a connection: the receiver closes it. When connections follow
// each other on the same stream, Secret names one that had no session yet.
type Bye struct {
	Secret string
	// Reason is why a server ends the connection. A client gives none.
	Reason Reason
}

// Backlogged tells a server that the driver is holding back requests of a live client. The client's
// pings wait behind those requests, so this message keeps the session alive in their place. The
// driver sends it on the client's behalf, and it has no answer.
type Backlogged struct{}
