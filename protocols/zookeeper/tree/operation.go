package tree

import "slices"

// Op is what an Operation does. The numbers are ZooKeeper's, except for Enter, Attach and
// Expire, for which it has no message.
type Op int32

// The operations of clients.
const (
	Create          Op = 1
	Delete          Op = 2
	Exists          Op = 3
	GetData         Op = 4
	SetData         Op = 5
	GetACL          Op = 6
	SetACL          Op = 7
	GetChildren     Op = 8
	Sync            Op = 9 // it changes nothing, and is a write: it goes through the log
	GetChildrenStat Op = 12
	Check           Op = 13
	Multi           Op = 14
	CreateStat      Op = 15
	Reconfigure     Op = 16 // clients ask servers for it, and these write what came of it: Data
	CreateContainer Op = 19
	CreateTTL       Op = 21
	MultiRead       Op = 22
	Authenticate    Op = 100
	GetEphemerals   Op = 103
	CountChildren   Op = 104 // of all generations
	WhoAmI          Op = 107
	CloseSession    Op = -11
)

// The operations of servers.
const (
	// DeleteContainer deletes a container that is empty and once was not, or a node
	// whose time to live is over.
	DeleteContainer Op = 20
	// CreateSession opens a session, whose number and password are in the Result.
	CreateSession Op = -10
	// ReopenSession gives a session to another connection, if Attachment is still the present one.
	ReopenSession Op = -20
	// ExpireSession ends a session if Attachment is still the present one.
	ExpireSession Op = -21
)

// Operation is one request on the tree. Which fields count depends on the Op.
type Operation struct {
	Op   Op
	Path string
	// Data is a node's data; NoData distinguishes null from empty, as ZooKeeper does.
	Data   string
	NoData bool
	// Version is the one that the node must have; -1 stands for any.
	Version int32
	// Flags are those of a Create.
	Flags Flags
	// TTL is in milliseconds.
	TTL int64
	ACL []ACL
	// Parts are those of a Multi or MultiRead.
	Parts []Operation
	// Session, Password and Attachment (the current one) are for Attach and Expire.
	// Timeout, in milliseconds, is for Enter and Attach, and Secret uniquely names their
	// connection. The Secret of an Enter becomes the session's password.
	Session    int64
	Password   string
	Attachment uint64
	Timeout    int32
	Secret     string
	// Identities are those that the connection has from its beginning, or that Authenticate
	// adds.
	Identities []Identity
}

// IsWrite reports whether an operation has to go through the log.
func (o Op) IsWrite() bool {
	switch o {
	case Exists, GetData, GetACL, GetChildren, GetChildrenStat, MultiRead, GetEphemerals, CountChildren, WhoAmI:
		return false
	}
	return true
}

// IsListing reports whether an operation is a read that may take much time and memory, however small
// the request is.
func (o Op) IsListing() bool {
	switch o {
	case GetACL, GetChildren, GetChildrenStat, MultiRead, GetEphemerals, CountChildren:
		return true
	}
	return false
}

// Flags say how a node is created, by ZooKeeper's numbers.
type Flags int32

// The kinds of node.
const (
	Persistent           Flags = 0
	Ephemeral            Flags = 1
	PersistentSequential Flags = 2
	EphemeralSequential  Flags = 3
	Container            Flags = 4
	WithTTL              Flags = 5
	SequentialWithTTL    Flags = 6
)

// Permissions of an ACL, as bits.
const (
	Read Permissions = 1 << iota
	Write
	CreateChildren
	DeleteChildren
	Admin
	All Permissions = 1<<iota - 1
)

// Permissions is a set of permissions.
type Permissions int32

// ACL grants permissions to an identity.
type ACL struct {
	Permissions Permissions
	Identity    Identity
}

// Identity identifies somebody under a scheme: world, digest, ip, x509, super, or auth for
// all of the caller's identities.
type Identity struct{ Scheme, ID string }

// Code is an error of ZooKeeper, 0 if there is none.
type Code int32

// The errors.
const (
	OK                      Code = 0
	RuntimeInconsistency    Code = -2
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

// Result is the result of an Operation with the same Op, which determines the fields that count.
type Result struct {
	Op   Op
	Code Code
	// Path is that of a node created, its number included.
	Path   string
	Data   string
	NoData bool
	Stat   Stat
	ACL    []ACL
	// Children are names, in order; those of GetEphemerals are paths.
	Children   []string
	Count      int32
	Identities []Identity
	Parts      []Result
	// Session, Password and Timeout are those of a session entered or attached.
	Session    int64
	Password   string
	Timeout    int32
	Attachment uint64
}

// Failed reports whether the operation changed nothing because of an error, even one in a part.
func (r *Result) Failed() bool {
	return r.Code != OK || slices.ContainsFunc(r.Parts, func(part Result) bool { return part.Code != OK })
}

// Stat is a node's metadata. Times are in milliseconds since 1970.
type Stat struct {
	Czxid, Mzxid, Ctime, Mtime  int64
	Version, Cversion, Aversion int32
	EphemeralOwner              int64
	DataLength, NumChildren     int32
	Pzxid                       int64
}

// Change is what happened to a node, as watchers are told.
type Change struct {
	Kind ChangeKind
	Path string
	// ACL is the node's, nil if everybody may see it. It is for Tree.MaySee, and not for
	// clients.
	ACL []ACL
}

// ChangeKind is the type of a watch's event, by ZooKeeper's numbers.
type ChangeKind int32

// The kinds of change. The children of a node change when one is created or deleted.
const (
	Created ChangeKind = 1 + iota
	Deleted
	DataChanged
	ChildrenChanged
)

// Batch is the command that is replicated: what clients of one server asked, in order.
type Batch struct {
	// Time is that of the leader's wall clock, in milliseconds since 1970.
	Time    int64
	Entries []Entry
	// EnforceQuotas says that the hard limits of quotas hold. Servers may be configured
	// differently, so it has to be in the log.
	EnforceQuotas bool
}

// Probe is a command that reads nothing: an answer proves contact with the leader.
type Probe struct{}

// Entry is one operation of a Batch. It takes effect at most once, however often it is in
// the log: only if its Attachment is the session's current one and its Number is the next
// in that attachment, from 1. Enter, Attach, Expire and DeleteContainer have no session.
type Entry struct {
	Session    int64
	Attachment uint64
	Number     uint64
	Operation  Operation
}

// Outcomes are the result of a Batch, in the order of its entries.
type Outcomes []Outcome

// Outcome is the result of an Entry: the waiting server passes it on, and all servers
// notify watchers. An entry executed before has none.
type Outcome struct {
	// Session, Attachment and Number are the Entry's; an Enter or Attach has Secret
	// instead.
	Session    int64
	Attachment uint64
	Number     uint64
	Secret     string
	Zxid       int64
	Result     Result
	// Changes are what watchers are to be told, in order.
	Changes []Change
	// ClosedSessions are sessions that ended with it, Moved is one that was attached anew.
	ClosedSessions  []int64
	ReopenedSession int64
}
