package zookeeper

import (
	"maps"
	"path"
	"slices"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
	"quorumlab/protocols/zookeeper/tree"
)

// This file says what a picture of a run shows of a server and of the messages of its clients.

// DescribeNode returns what a diagram of the cluster shows of this server: its role and log in the
// consensus protocol, and a summary of its znodes. It implements display.Describer.
func (s *Server) DescribeNode(disk display.DiskLog, f display.Formatter) (d display.Node) {
	if replicator, ok := protocols.As[display.Describer](s.Replicator); ok {
		d = replicator.DescribeNode(disk, f)
	}
	if replica, ok := protocols.As[protocols.Replica](s.Replicator); ok {
		if state, ok := replica.StateMachine().(*Replica); ok {
			d.Facts = append(d.Facts, znodeFacts(&state.Tree)...)
		}
	}
	return d
}

// maxZnodeFacts is the number of znodes whose details, such as the list of ephemeral children, the
// picture of the cluster shows for one server.
const maxZnodeFacts = 2

// znodeFacts returns up to maxZnodeFacts short labels that describe the znodes in t, to be drawn
// with a server in a diagram of the cluster. For a znode that has been rewritten but holds no data,
// the label gives the number of writes. For a znode with ephemeral children, the label lists them
// in the order of their creation, which for a lock is the order of its queue.
func znodeFacts(t *tree.Tree) (facts []display.Fact) {
	ephemerals := map[string][]tree.Znode{}
	for z := range t.Znodes() {
		stat, _ := t.Stat(z.Path)
		switch {
		case stat.EphemeralOwner > 0:
			ephemerals[path.Dir(z.Path)] = append(ephemerals[path.Dir(z.Path)], z)
		case z.Data == "" && z.Version > 0 && !strings.HasPrefix(z.Path, "/zookeeper/"):
			facts = append(facts, display.Fact{Name: i18n.Plain(z.Path), Value: describeWrites(z.Version)})
		}
	}
	for _, parent := range slices.Sorted(maps.Keys(ephemerals)) {
		slices.SortStableFunc(ephemerals[parent], func(a, b tree.Znode) int { return int(a.Czxid - b.Czxid) })
		names := display.List(ephemerals[parent], func(z tree.Znode) string { return tree.ShortName(z.Path) })
		facts = append(facts, display.Fact{Name: i18n.Plain(parent), Value: i18n.Plain(names)})
	}
	return facts[:min(len(facts), maxZnodeFacts)]
}

// describeWrites says how often a znode with the given version has been written, counting its creation.
func describeWrites(version int32) i18n.Message {
	return i18n.New("display.zookeeper.writes", "Count", int(version)+1)
}

// DescribeMessage returns the short text that labels a message between a client and a server in a
// diagram of a run. It implements display.MessageDescriber.
func (*Server) DescribeMessage(message protocols.Message, f display.Formatter) i18n.Message {
	switch m := message.(type) {
	case Request:
		if m.Operation.Op == tree.Create && m.Operation.Flags == tree.EphemeralSequential {
			m.Operation.Path += "N"
		}
		m.Operation.Path = shortPath(m.Operation.Path)
		return i18n.Plain(m.Describe())
	case Response:
		return m.label(f)
	case WatchEvent:
		m.Change.Path = shortPath(m.Change.Path)
		return i18n.Plain(m.Describe())
	}
	return i18n.Message{}
}

// label returns the short text that stands for this response to a ZooKeeper client in a diagram of
// the cluster's messages.
func (r Response) label(f display.Formatter) i18n.Message {
	result := &r.Result
	switch {
	case result.Code != tree.OK:
	case result.Op == tree.GetData && result.Data == "":
		return i18n.New("display.zookeeper.read", "Writes", describeWrites(result.Stat.Version))
	case opNames[result.Op] == "list":
		return i18n.Plain("children [" + display.List(result.Children, tree.ShortName) + "]")
	}
	r.Result.Path = shortPath(r.Result.Path)
	r.Result.Data = f.Value(r.Result.Data)
	r.Result.Parts = slices.Clone(r.Result.Parts)
	for i := range r.Result.Parts {
		r.Result.Parts[i].Data = f.Value(r.Result.Parts[i].Data)
	}
	return i18n.Plain(r.Describe())
}

// shortPath returns the text that pictures show for a znode. If tree.ShortName can shorten the last
// element of the path, as in "lock-7", the text is that short name. Otherwise it is the whole path.
func shortPath(znodePath string) string {
	if name := tree.ShortName(znodePath); name != path.Base(znodePath) {
		return name
	}
	return znodePath
}

// TermName returns the word to display for the Term field of a note, an event that a node reports.
// ZooKeeper's notes use that field for a session ID ("session") or for the number of a sequential
// znode ("number"). For other kinds of note the result is "". It implements display.TermNamer.
func (*Server) TermName(kind protocols.NoteKind) string {
	switch kind {
	case ResponseReceived, WatchTriggered, WatchMissed, RecursiveWatchSet, Connected, Suspended, ExpiryLearned, LockOwnerFound, SessionExpired:
		return "session"
	case SequentialCreated:
		return "number"
	}
	return ""
}

// IsRoutine returns true, so that diagrams of a run leave out this message, in which a follower
// periodically reports that its clients are alive.
func (TouchSessions) IsRoutine() bool { return true }
