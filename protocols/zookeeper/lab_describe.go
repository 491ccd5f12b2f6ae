package zookeeper

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"quorumlab/protocols/zookeeper/tree"
)

// This file describes the messages between clients and servers for the narration of a run. The
// descriptions never contain passwords.

// Describe returns a short description of the session that the client requests.
func (r ConnectRequest) Describe() string {
	if r.Session == 0 {
		return "open a session with timeout " + formatMillis(r.Timeout)
	}
	return fmt.Sprintf("resume session %#x, last zxid %#x", r.Session, r.LastZxid)
}

// Describe returns the session ID and timeout, or says that the session has expired.
func (r ConnectResponse) Describe() string {
	if r.Session == 0 {
		return "the session has expired"
	}
	return fmt.Sprintf("session %#x, timeout %s", r.Session, formatMillis(r.Timeout))
}

// formatMillis formats a number of milliseconds as a duration, such as "1.5s".
func formatMillis(milliseconds int32) string {
	return (time.Duration(milliseconds) * time.Millisecond).String()
}

// Describe returns the text that is shown to the user for a message that closes a client's
// connection.
func (CloseConnection) Describe() string { return "close the connection" }

// Describe returns the text by which the debugger and the logs show a Backlogged message. Such a
// message says that a client is alive, although its requests are being throttled.
func (Backlogged) Describe() string { return "the client's requests are being throttled" }

// Describe summarizes a ZooKeeper client's request in a few words, for display to the user.
func (r Request) Describe() string {
	switch r.Operation.Op {
	case Ping:
		return "ping"
	case SetWatches, SetWatches2:
		return "restore all watches"
	case AddWatch:
		return "add a persistent watch on " + describePath(r.WatchRequest.Path)
	case RemoveWatches:
		return "stop watching " + describePath(r.WatchRequest.Path)
	case CheckWatches:
		return "check for a watch on " + describePath(r.WatchRequest.Path)
	}
	text := describeOperation(&r.Operation)
	if r.Watch {
		text += ", and watch it"
	}
	return text
}

// Describe returns a short description of the client operations that a follower forwards to the
// leader in this message.
func (s ForwardEntries) Describe() string {
	parts := make([]string, len(s.Entries))
	for i := range s.Entries {
		parts[i] = describeOperation(&s.Entries[i].Operation)
	}
	return "replicate: " + strings.Join(parts, "; ")
}

// opNames maps each opcode to the phrase that describes it to a user, such as "read the ACL of".
// The znode's path is appended to the phrase.
var opNames = map[tree.Op]string{
	tree.Create: "create", tree.CreateStat: "create", tree.CreateContainer: "create", tree.CreateTTL: "create",
	tree.Delete: "delete", tree.Exists: "stat", tree.GetData: "read", tree.SetData: "write", tree.Sync: "sync",
	tree.GetACL: "read the ACL of", tree.SetACL: "change the ACL of", tree.Check: "check the version of",
	tree.GetChildren: "list", tree.GetChildrenStat: "list", tree.CountChildren: "count the descendants of",
	tree.GetEphemerals: "list the session's ephemeral znodes below", tree.Multi: "multi:", tree.MultiRead: "multi-read:",
	tree.Reconfigure: "change the members", tree.Authenticate: "log in", tree.WhoAmI: "who am I", tree.CloseSession: "close the session",
	tree.CreateSession: "open a session", tree.ReopenSession: "resume a session", tree.RetirePassword: "retire a password",
}

// flagNames holds the words that describe each create mode other than persistent.
var flagNames = map[tree.Flags]string{
	tree.Ephemeral: ", ephemeral", tree.PersistentSequential: ", sequential", tree.EphemeralSequential: ", ephemeral and sequential",
	tree.Container: ", container", tree.WithTTL: ", with TTL", tree.SequentialWithTTL: ", sequential, with TTL",
}

// describeOperation returns a short description of an operation and its parts, such as "create /a,
// ephemeral".
func describeOperation(o *tree.Operation) string {
	var parts []string
	for i := range o.Parts {
		parts = append(parts, describeOperation(&o.Parts[i]))
	}
	text := cmp.Or(opNames[o.Op], fmt.Sprintf("operation %d", o.Op))
	text = strings.TrimSpace(text + " " + describePath(o.Path) + strings.Join(parts, "; "))
	if opNames[o.Op] == "create" {
		text += flagNames[o.Flags]
	}
	return text
}

// describePath quotes a path that could begin a line or control a terminal. A client may send any bytes.
func describePath(path string) string {
	if quoted := strconv.Quote(path); quoted[1:len(quoted)-1] != path {
		return quoted
	}
	return path
}

// Describe summarizes a ZooKeeper server's response to a client in a few words, for display to the
// user.
func (r Response) Describe() string { return describeResult(&r.Result) }

// codeNames holds readable descriptions of ZooKeeper's common error codes.
var codeNames = map[tree.Code]string{
	tree.NoNode: "no such znode", tree.NoAuth: "permission denied", tree.BadVersion: "version mismatch",
	tree.NoChildrenForEphemerals: "ephemeral znodes cannot have children", tree.NodeExists: "the znode already exists",
	tree.NotEmpty: "the znode has children", tree.SessionExpired: "the session has expired", tree.SessionMoved: "the session has moved to another server",
	tree.RuntimeInconsistency: "skipped because an earlier part failed", tree.QuotaExceeded: "the quota is exceeded",
}

// describeResult returns a short description of an operation's result or error.
func describeResult(r *tree.Result) string {
	if r.Code != tree.OK {
		return cmp.Or(codeNames[r.Code], fmt.Sprintf("error %d", r.Code))
	}
	var parts []string
	for i := range r.Parts {
		parts = append(parts, describeResult(&r.Parts[i]))
	}
	switch {
	case len(parts) > 0:
		return strings.Join(parts, "; ")
	case opNames[r.Op] == "create":
		return "created " + describePath(r.Path)
	case r.Op == tree.GetData:
		return fmt.Sprintf("%q, version %d", r.Data, r.Stat.Version)
	case opNames[r.Op] == "list":
		return fmt.Sprintf("children %q", r.Children)
	}
	return "ok"
}

// changeNames holds the words that follow the path in the description of a watch event.
var changeNames = map[tree.ChangeKind]string{tree.Created: "was created", tree.Deleted: "was deleted", tree.ChildrenChanged: "has a new list of children"}

// Describe returns the path of the watched znode and how it changed.
func (e WatchEvent) Describe() string {
	return describePath(e.Change.Path) + " " + cmp.Or(changeNames[e.Change.Kind], "has changed")
}

// IsRoutine reports whether the request is a ping. Diagrams of a run leave out such routine
// messages.
func (r Request) IsRoutine() bool { return r.Operation.Op == Ping }

// IsRoutine reports whether the response answers a ping. Diagrams of a run hide such a response.
func (r Response) IsRoutine() bool { return r.Xid == HeartbeatXid }
