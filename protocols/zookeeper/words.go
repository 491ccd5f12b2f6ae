package zookeeper

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"quorumlab/protocols/zookeeper/tree"
)

// This file puts messages between clients and servers into words, without passwords.

// Describe says what a client wants.
func (h ConnectRequest) Describe() string {
	if h.Session == 0 {
		return "open a session of " + seconds(h.Timeout)
	}
	return fmt.Sprintf("go on with session %#x, after change %#x", h.Session, h.LastZxid)
}

// Describe says what became of a Hello.
func (w ConnectResponse) Describe() string {
	if w.Session == 0 {
		return "the session has expired"
	}
	return fmt.Sprintf("session %#x lasts %s without a sign of life", w.Session, seconds(w.Timeout))
}

func seconds(milliseconds int32) string {
	return (time.Duration(milliseconds) * time.Millisecond).String()
}

// Describe says that the connection ends.
func (CloseConnection) Describe() string { return "goodbye" }

// Describe says that the client is alive.
func (Backlogged) Describe() string { return "the client's requests wait for their turn" }

// Describe says what is asked.
func (c Request) Describe() string {
	switch c.Operation.Op {
	case Ping:
		return "ping"
	case SetWatches, SetWatches2:
		return "set all watches again"
	case AddWatch:
		return "watch " + c.WatchRequest.Path + " until further notice"
	case RemoveWatches:
		return "stop watching " + c.WatchRequest.Path
	case CheckWatches:
		return "is there a watch on " + c.WatchRequest.Path
	}
	text := describeOperation(&c.Operation)
	if c.Watch {
		text += ", and watch it"
	}
	return text
}

// Describe says what a follower hands on.
func (s ForwardEntries) Describe() string {
	parts := make([]string, len(s.Entries))
	for i := range s.Entries {
		parts[i] = describeOperation(&s.Entries[i].Operation)
	}
	return "replicate: " + strings.Join(parts, "; ")
}

// opNames say what operations do with a path.
var opNames = map[tree.Op]string{
	tree.Create: "create", tree.CreateStat: "create", tree.CreateContainer: "create", tree.CreateTTL: "create",
	tree.Delete: "delete", tree.Exists: "look for", tree.GetData: "read", tree.SetData: "write", tree.Sync: "sync",
	tree.GetACL: "read the ACL of", tree.SetACL: "change the ACL of", tree.Check: "check the version of",
	tree.GetChildren: "list", tree.GetChildrenStat: "list", tree.CountChildren: "count what is below",
	tree.GetEphemerals: "list the session's ephemeral nodes below", tree.Multi: "all or nothing:", tree.MultiRead: "at once:",
	tree.Reconfigure: "change the members", tree.Authenticate: "log in", tree.WhoAmI: "who am I", tree.CloseSession: "close the session",
	tree.CreateSession: "open a session", tree.ReopenSession: "move a session",
}

// flagNames say what is special about a node that is created.
var flagNames = map[tree.Flags]string{
	tree.Ephemeral: ", ephemeral", tree.PersistentSequential: ", numbered", tree.EphemeralSequential: ", ephemeral and numbered",
	tree.Container: ", a container", tree.WithTTL: ", for a time", tree.SequentialWithTTL: ", numbered, for a time",
}

func describeOperation(o *tree.Operation) string {
	var parts []string
	for i := range o.Parts {
		parts = append(parts, describeOperation(&o.Parts[i]))
	}
	text := cmp.Or(opNames[o.Op], fmt.Sprintf("operation %d", o.Op))
	text = strings.TrimSpace(text + " " + o.Path + strings.Join(parts, "; "))
	if opNames[o.Op] == "create" {
		text += flagNames[o.Flags]
	}
	return text
}

// Describe says what came of a call.
func (a Response) Describe() string { return describeResult(&a.Result) }

// codeNames say why an operation failed.
var codeNames = map[tree.Code]string{
	tree.NoNode: "no such node", tree.NoAuth: "not allowed", tree.BadVersion: "the node has another version",
	tree.NoChildrenForEphemerals: "ephemeral nodes have no children", tree.NodeExists: "the node exists already",
	tree.NotEmpty: "the node has children", tree.SessionExpired: "the session has expired", tree.SessionMoved: "the session is at another server",
	tree.RuntimeInconsistency: "not done, for another part failed", tree.QuotaExceeded: "the quota is exceeded",
}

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
		return "created " + r.Path
	case r.Op == tree.GetData:
		return fmt.Sprintf("%q, version %d", r.Data, r.Stat.Version)
	case opNames[r.Op] == "list":
		return fmt.Sprintf("children %q", r.Children)
	}
	return "ok"
}

// changeNames say what has happened to a node.
var changeNames = map[tree.ChangeKind]string{tree.Created: "was created", tree.Deleted: "was deleted", tree.ChildrenChanged: "has other children"}

// Describe says what has changed.
func (e WatchEvent) Describe() string {
	return e.Change.Path + " " + cmp.Or(changeNames[e.Change.Kind], "has changed")
}
