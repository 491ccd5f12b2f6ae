package tree

import (
	"path"
	"regexp"
	"slices"

	"quorumlab/protocols/support/display"
)

// Op is the opcode of an Operation. The numbers are ZooKeeper's, except for ReopenSession,
// ExpireSession and RetirePassword, which ZooKeeper does not have.
type Op int32

// These are the opcodes that clients can request.
const (
	Create          Op = 1
	Delete          Op = 2
	Exists          Op = 3
	GetData         Op = 4
	SetData         Op = 5
	GetACL          Op = 6
	SetACL          Op = 7
	GetChildren     Op = 8
	Sync            Op = 9 // Sync changes nothing, but goes through the log like a write.
	GetChildrenStat Op = 12
	Check           Op = 13
	Multi           Op = 14
	CreateStat      Op = 15
	Reconfigure     Op = 16 // In the log, Operation.Data holds the new configuration.
	CreateContainer Op = 19
	CreateTTL       Op = 21
	MultiRead       Op = 22
	Authenticate    Op = 100
	GetEphemerals   Op = 103
	CountChildren   Op = 104 // CountChildren counts all descendants.
	WhoAmI          Op = 107
	CloseSession    Op = -11
)

// These are the opcodes that only servers propose.
const (
	// DeleteContainer deletes an empty container that has had children, or an expired TTL znode.
	DeleteContainer Op = 20
	// CreateSession opens a session. The Result holds its ID and password.
	CreateSession Op = -10
	// ReopenSession moves a session to a new connection, unless another connection has taken over
	// the session since the operation was proposed.
	ReopenSession Op = -20
	// ExpireSession ends a session, unless it has moved to a new connection since the operation was
	// proposed.
	ExpireSession Op = -21
	// RetirePassword ends the validity of a session's former password.
	RetirePassword Op = -22
)

// Operation is one request to the tree of znodes, such as a create, a read or the opening of a
// session. Op determines which of the other fields are used.
type Operation struct {
	// Op is the opcode.
	Op Op
	// Path is the path of the znode.
	Path string
	// Data is the data to store in the znode.
	Data string
	// NoData is true if the data is null, which ZooKeeper distinguishes from empty data.
	NoData bool
	// Version is the version that the znode must have, or -1 for any.
	Version int32
	// Flags is the create mode.
	Flags Flags
	// TTL is the time to live in milliseconds, for CreateTTL.
	TTL int64
	// ACL is the znode's new access control list, for SetACL and the opcodes that create a znode.
	ACL []ACL
	// Parts are the operations of a Multi or MultiRead.
	Parts []Operation
	// Session is the ID of the session to reopen or expire, or whose password to retire.
	Session int64
	// Password is the password of the session to reopen.
	Password string
	// Attachment is the sequence number of the session's latest client connection, as far as the
	// sender knows, when a session is reopened or expired. The operation fails if the session has
	// since moved to a newer connection. For a Reconfigure, see ReplaceConfiguration.
	Attachment uint64
	// Timeout is the session timeout in milliseconds, for CreateSession and ReopenSession.
	Timeout int32
	// Secret identifies the connection that requests a CreateSession or ReopenSession. For
	// CreateSession it also becomes the session's password.
	Secret string
	// Identities are the authenticated users that ACLs are checked against: those with which a
	// connection starts, or those that an Authenticate operation adds.
	Identities []Identity
}

// IsWrite reports whether an operation with this opcode must go through the log.
func (o Op) IsWrite() bool {
	switch o {
	case Exists, GetData, GetACL, GetChildren, GetChildrenStat, MultiRead, GetEphemerals, CountChildren, WhoAmI:
		return false
	}
	return true
}

// IsListing reports whether the opcode is a read that returns or counts a list, and so may take
// much time and memory however small the request is.
func (o Op) IsListing() bool {
	switch o {
	case GetACL, GetChildren, GetChildrenStat, MultiRead, GetEphemerals, CountChildren:
		return true
	}
	return false
}

// Flags is the create mode of a znode, with the numbers of ZooKeeper's CreateMode.
type Flags int32

// These are ZooKeeper's create modes.
const (
	Persistent           Flags = 0
	Ephemeral            Flags = 1
	PersistentSequential Flags = 2
	EphemeralSequential  Flags = 3
	Container            Flags = 4
	WithTTL              Flags = 5
	SequentialWithTTL    Flags = 6
)

// These are the permission bits of an ACL entry. All is their union.
const (
	Read Permissions = 1 << iota
	Write
	CreateChildren
	DeleteChildren
	Admin
	All Permissions = 1<<iota - 1
)

// Permissions is a bit set of the operations that an ACL entry allows.
type Permissions int32

// ACL is one entry of a znode's access control list.
type ACL struct {
	// Permissions is the set of permissions that the entry grants.
	Permissions Permissions
	// Identity selects the clients that get the permissions.
	Identity Identity
}

// Identity identifies a client, or a group of clients, under an authentication scheme.
type Identity struct {
	// Scheme is world, digest, ip, x509, sasl or super. In a requested ACL, the scheme auth stands
	// for all authenticated identities of the requesting client.
	Scheme string
	// ID is the name within the scheme, such as "user:hash" or an IP address.
	ID string
}

// Code is one of ZooKeeper's error codes, or OK.
type Code int32

// These are the error codes, with the numbers of ZooKeeper's KeeperException.Code.
const (
	OK                      Code = 0
	RuntimeInconsistency    Code = -2
	ConnectionLoss          Code = -4
	MarshallingError        Code = -5
	Unimplemented           Code = -6
	BadArguments            Code = -8
	NewConfigNoQuorum       Code = -13
	ReconfigInProgress      Code = -14
	NoNode                  Code = -101
	NoAuth                  Code = -102
	BadVersion              Code = -103
	NoChildrenForEphemerals Code = -108
	NodeExists              Code = -110
	NotEmpty                Code = -111
	SessionExpired          Code = -112
	InvalidACL              Code = -114
	AuthFailed              Code = -115
	SessionMoved            Code = -118
	NotReadOnly             Code = -119
	NoWatcher               Code = -121
	ReconfigDisabled        Code = -123
	AuthRequired            Code = -124
	QuotaExceeded           Code = -125
	Throttled               Code = -127
)

// Result is the result of an Operation. Op determines which of the other fields are used.
type Result struct {
	// Op is the opcode of the operation.
	Op Op
	// Code is the error code, or OK.
	Code Code
	// Path is the path of the created znode, including any sequence number.
	Path string
	// Data is the znode's data.
	Data string
	// NoData is true if the znode's data is null.
	NoData bool
	// Stat is the znode's metadata.
	Stat Stat
	// ACL is the znode's access control list, for GetACL.
	ACL []ACL
	// Children holds the sorted names of the children, or the paths for GetEphemerals.
	Children []string
	// Count is the number of descendants, for CountChildren.
	Count int32
	// Identities are the client's identities, for WhoAmI.
	Identities []Identity
	// Parts are the results of the operations of a Multi or MultiRead.
	Parts []Result
	// Session is the ID of the session that was created or reopened.
	Session int64
	// Password is the password of the session that was created or reopened.
	Password string
	// Timeout is the session timeout in milliseconds.
	Timeout int32
	// Attachment is the number of the session's current connection. Each reconnection increments
	// it.
	Attachment uint64
}

// Failed reports whether the result has an error code or, for a Multi, whether the result of any of
// its operations has one.
func (r *Result) Failed() bool {
	return r.Code != OK || slices.ContainsFunc(r.Parts, func(part Result) bool { return part.Code != OK })
}

// Stat is the metadata of a znode, as ZooKeeper defines it.
type Stat struct {
	// Czxid is the zxid of the operation that created the znode.
	Czxid int64
	// Mzxid is the zxid of the operation that last wrote the data.
	Mzxid int64
	// Ctime is when the znode was created, in Unix milliseconds.
	Ctime int64
	// Mtime is when the data was last written, in Unix milliseconds.
	Mtime int64
	// Version counts the changes to the data.
	Version int32
	// Cversion counts the creations and deletions of children.
	Cversion int32
	// Aversion counts the changes to the ACL.
	Aversion int32
	// EphemeralOwner is the session ID of an ephemeral znode's owner, and 0 for other znodes.
	EphemeralOwner int64
	// DataLength is the length of the data in bytes.
	DataLength int32
	// NumChildren is the number of children.
	NumChildren int32
	// Pzxid is the zxid of the operation that last created or deleted a child.
	Pzxid int64
}

// Change describes a change to one znode, for triggering watches.
type Change struct {
	// Kind says how the znode changed.
	Kind ChangeKind
	// Path is the path of the znode.
	Path string
	// ACL is the znode's access control list, for a model of the service. It is nil in a watch event.
	ACL []ACL
}

// AppliedChange is a change that an operation has made to one znode.
type AppliedChange struct {
	// Kind says how the znode changed.
	Kind ChangeKind
	// Path is the path of the znode.
	Path string
	// ACL is the znode's access control list. Only a watcher that may read the znode learns of the change.
	ACL PackedACL
}

// ChangeKind is the type of a watch event, with the numbers of ZooKeeper's EventType.
type ChangeKind int32

// These are the kinds of change. ChildrenChanged means that a child was created or deleted.
const (
	Created ChangeKind = 1 + iota
	Deleted
	DataChanged
	ChildrenChanged
)

// Batch is a sequence of ZooKeeper operations from one server, which the consensus protocol
// replicates as one log entry.
type Batch struct {
	// Time is the leader's wall clock in Unix milliseconds.
	Time int64
	// Entries are the operations, in order.
	Entries []Entry
	// EnforceQuotas is true if writes beyond the hard limit of a quota fail. It is in the log
	// because servers may be configured differently.
	EnforceQuotas bool
	// InheritsBudget is true if the batch is limited by Tree.Budget. No server sets it, but logs of format 7 have it.
	InheritsBudget bool
}

// Probe is a linearizable read that returns no data. It serves as a health check: a reply proves
// that there is a leader with a quorum.
type Probe struct{}

// Entry is one ZooKeeper operation in a replicated batch, with the session, connection and sequence
// number that identify it. A client's operation takes effect at most once, however often it is in
// the log. It is executed only if its connection is the session's current one, and its sequence
// number is the next on that connection.
type Entry struct {
	// Session is the ID of the requesting session, or 0 for an operation that a server proposes.
	Session int64
	// Attachment is the number of the connection on which the request arrived. A session's
	// successive connections are numbered from 1.
	Attachment uint64
	// Number is the operation's sequence number among the replicated operations of its connection,
	// starting at 1.
	Number uint64
	// Operation is the operation to execute.
	Operation Operation
	// Allowance is 0 at first, and then the Outcome.Needs of an attempt that was deferred.
	Allowance Work
}

// Outcomes lists the results and changes of the operations of a replicated Batch, in order.
type Outcomes []Outcome

// Outcome is what one replicated operation did: its result and its changes to znodes and sessions.
// Every server triggers watches from it, and the server that submitted the operation responds to
// the client. An operation that is skipped as a duplicate has no Outcome.
type Outcome struct {
	// Session is the ID of the requesting session, or 0 for an operation that a server proposed.
	Session int64
	// Attachment is the number of the session's connection on which the request arrived.
	Attachment uint64
	// Number is the request's sequence number within its connection.
	Number uint64
	// Secret identifies the connection that requested a CreateSession or ReopenSession.
	Secret string
	// Zxid is the zxid that the operation got.
	Zxid int64
	// Result is the result for the client.
	Result Result
	// Changes lists the changes to znodes, in order.
	Changes []AppliedChange
	// ClosedSessions lists the IDs of the sessions that the operation closed or expired.
	ClosedSessions []int64
	// ReopenedSession is the ID of the session that moved to a new connection, or 0.
	ReopenedSession int64
	// Work is what the operation cost.
	Work Work
	// Postponed is the number of operations after this one that were skipped because the budget of
	// their batch was spent. They have no Outcome and no zxid, and must be submitted again.
	Postponed int
	// Needs is 0 unless the operation was deferred, because it exceeded its allowance or must wait for an undo. It has then
	// changed nothing, has no zxid and no result, and must be submitted again with this Entry.Allowance.
	Needs Work
	// ExceedsTreeQuota is true if the operation has failed because of BudgetedBatch.TreeQuota.
	ExceedsTreeQuota bool
}

// Abbreviate describes a batch of operations in a few characters, for the debugger's picture of a
// node's log. For example, "+lock" means that the znode /a/lock is created, "-lock" that it is
// deleted, and "lock=A" that it is written. In "+lock-N", N stands for a sequence number, which is
// assigned only when the batch is executed.
func (b Batch) Abbreviate() string {
	if len(b.Entries) == 0 {
		return display.NoOp
	}
	return display.List(b.Entries, func(e Entry) string {
		o := &e.Operation
		switch o.Op {
		case Create, CreateStat, CreateContainer, CreateTTL:
			if o.Flags == EphemeralSequential || o.Flags == PersistentSequential || o.Flags == SequentialWithTTL {
				return "+" + ShortName(o.Path+"N")
			}
			return "+" + ShortName(o.Path)
		case Delete, DeleteContainer:
			return "-" + ShortName(o.Path)
		case SetData:
			if o.Data == "" {
				return "write " + ShortName(o.Path)
			}
			return ShortName(o.Path) + "=" + o.Data
		case CreateSession, ReopenSession:
			return "+session"
		case CloseSession, ExpireSession:
			return "-session"
		case Sync:
			return "sync"
		case SetACL:
			return "setAcl"
		case Multi:
			return "multi"
		case Reconfigure:
			return display.Members
		}
		return "read"
	})
}

// nameClutter matches the parts of a znode's name that pictures omit: the session ID with which a
// client marks its znode as its own, and the zeros before a sequence number.
var nameClutter = regexp.MustCompile(`^_c_[0-9a-f-]{16,}-|-[0-9a-f]{16}$|0{5,9}([0-9]+)$`)

// ShortName abbreviates a znode's path for diagrams of the cluster, such as "lock-7" for
// "/a/_c_0000000000000001-lock-0000000007". It keeps only a shortened form of the path's last
// element.
func ShortName(znodePath string) string {
	return nameClutter.ReplaceAllString(path.Base(znodePath), "$1")
}
