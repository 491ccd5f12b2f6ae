package zookeeper

import (
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// This file defines the messages between a client and a server, which travel on a stream.

// ConnectRequest is a client's first message on a connection. It opens or resumes a session.
type ConnectRequest struct {
	// LastZxid is the last zxid that the client has seen. A server with a lower zxid refuses it.
	LastZxid int64
	// Timeout is the requested session timeout in milliseconds. The server may adjust it.
	Timeout int32
	// Session is the ID of the session to resume, or 0 to open a new session.
	Session int64
	// Password is the password of the session to resume.
	Password string
	// Secret identifies the connection, and becomes the password of a new session. No two
	// connections may have the same. On real connections the server generates it at random.
	Secret string
	// ReadOnly is true if the client accepts a read-only server.
	ReadOnly bool
	// Identities are the client's identities for ACL checks that follow from the connection itself,
	// such as its IP address.
	Identities []tree.Identity
	// NeedsLogin is true if nothing may be replicated for the client until it has logged in. Its
	// first Authenticate with an identity is the login.
	NeedsLogin bool
}

// ConnectResponse is a server's response to a ConnectRequest.
type ConnectResponse struct {
	// Secret repeats the random string from the ConnectRequest, so that the response can be matched
	// to its connection.
	Secret string
	// Timeout is the negotiated session timeout in milliseconds.
	Timeout int32
	// Session is the session ID. It is 0 if the session has expired or the password is wrong; the
	// server then closes the connection.
	Session int64
	// Password is the password with which the client can resume the session.
	Password string
	// ReadOnly is true if the server is in read-only mode.
	ReadOnly bool
}

// Request is a client's request within a session. Responses arrive in the order of the requests,
// except that the response to a ping with HeartbeatXid may arrive early.
type Request struct {
	// Xid is the number that the client gave the request.
	Xid int32
	// Operation is the requested operation.
	Operation tree.Operation
	// Watch is true if a read also sets a one-time watch on its path.
	Watch bool
	// WatchRequest holds the arguments if Operation.Op is AddWatch, RemoveWatches, CheckWatches,
	// SetWatches or SetWatches2.
	WatchRequest WatchRequest
	// Reconfig holds the arguments if Operation.Op is tree.Reconfigure.
	Reconfig ReconfigRequest
}

// Size returns the approximate memory that the request uses, in bytes.
func (r Request) Size() int {
	w := &r.WatchRequest
	bytes := r.Operation.Size() + len(w.Path) + len(r.Reconfig.Joining) + len(r.Reconfig.Leaving) + len(r.Reconfig.Members)
	for _, paths := range [...][]string{w.Data, w.Exist, w.Children, w.Persistent, w.Recursive} {
		for _, path := range paths {
			bytes += 16 + len(path)
		}
	}
	return bytes
}

// These are ZooKeeper's opcodes for pings and for managing watches. A server handles them itself,
// without passing them to the replicated tree of znodes.
const (
	Ping          tree.Op = 11
	CheckWatches  tree.Op = 17
	RemoveWatches tree.Op = 18
	SetWatches    tree.Op = 101
	SetWatches2   tree.Op = 105
	AddWatch      tree.Op = 106
)

// HeartbeatXid is the Xid of the pings that keep a session alive. Clients recognize the responses
// to pings by this Xid, not by their position.
const HeartbeatXid = -2

// WatchRequest holds the arguments of a request that adds, checks, removes or restores watches.
type WatchRequest struct {
	// Path is the watched path for AddWatch, CheckWatches and RemoveWatches.
	Path string
	// Kind is the mode for AddWatch (0 persistent, 1 persistent and recursive), or the watcher type
	// for CheckWatches and RemoveWatches (1 children, 2 data, 3 any, 4 persistent, 5 recursive).
	Kind int32
	// RelativeZxid is the last zxid that the client has seen. SetWatches triggers the one-time
	// watches on znodes that have changed since then.
	RelativeZxid int64
	// Data lists the paths of the data watches that SetWatches restores.
	Data []string
	// Exist lists the paths of missing znodes whose creation the client watches.
	Exist []string
	// Children lists the paths of the child watches that SetWatches restores.
	Children []string
	// Persistent lists the paths of the persistent watches that SetWatches2 restores.
	Persistent []string
	// Recursive lists the paths of the recursive watches that SetWatches2 restores.
	Recursive []string
}

// Response is a server's response to a Request.
type Response struct {
	// Xid repeats the Xid of the Request.
	Xid int32
	// Zxid is the zxid of the last operation that the server had executed.
	Zxid int64
	// Result is the result of the operation.
	Result tree.Result
}

// WatchEvent notifies a client of a change to a watched znode. It is sent before any Response that
// shows the change.
type WatchEvent struct {
	// Zxid is the zxid of the change, or -1 if it happened while the client was disconnected.
	Zxid int64
	// Change gives the path and the kind of change.
	Change tree.Change
}

// CloseConnection is the last message on a connection between a client and a server. Either of them
// may send it.
type CloseConnection struct {
	// Secret is the random string from the client's ConnectRequest. It says which connection is
	// meant if there is no session yet, because a client may make several connections in a row over
	// the same link.
	Secret string
	// Reason says why a server closes the connection. It is empty in a client's message.
	Reason Reason
}

// Refusal implements protocols.Refusable.
func (m ConnectRequest) Refusal() protocols.Message {
	return CloseConnection{Secret: m.Secret, Reason: ReasonNoLeader}
}

// Backlogged tells a server that a client is alive although its requests are being throttled. The
// client's pings wait behind those requests, so the code that reads the client's socket sends this
// message in their place to keep the session alive. It has no response.
type Backlogged struct{}

// IsHandshake implements protocols.Handshake.
func (ConnectRequest) IsHandshake() {}

// IsHandshake implements protocols.Handshake.
func (ConnectResponse) IsHandshake() {}
