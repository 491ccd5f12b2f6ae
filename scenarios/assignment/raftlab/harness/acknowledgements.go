package harness

import (
	"bytes"
	"reflect"
	"slices"
)

// An entry that a follower has acknowledged and then lost does harm only if the leader has needed that copy. This
// file checks each acknowledgement instead.

// promise holds the last index that the node has acknowledged to the leader of a term.
type promise struct {
	term, index int
	// isDiskLegible is true once a command has been seen in the bytes that the solution has saved.
	isDiskLegible bool
}

// commandOf returns the string in the field Command of an entry, or "".
func commandOf(entry reflect.Value) string {
	if command := fieldNamed(reflect.Indirect(entry), "command"); command.Kind() == reflect.Interface && command.Elem().Kind() == reflect.String {
		return command.Elem().String()
	}
	return ""
}

// acknowledge is called when the node answers an AppendEntries with success. The caller holds n.mu.
func (n *node) acknowledge(r request) {
	n.reportLog()
	at := slices.IndexFunc(n.reported.log, func(e entry) bool { return e.command == r.lastCommand })
	if at < 0 || n.reported.isOutdated || n.voteInMemory().term != r.term {
		return
	}
	p, index := &n.promise, n.reported.snapshot+at+1
	if p.term < r.term || p.index < index {
		p.term, p.index = r.term, index
	}
	if command := []byte(r.lastCommand); bytes.Contains(n.disk.state, command) {
		p.isDiskLegible = true
	} else if n.checksPersistence && p.isDiskLegible && !bytes.Contains(n.disk.snapshot, command) {
		n.breakRule("acknowledges entry %d to the leader of term %d, but has not saved it. The log is persistent state, which is saved "+
			"before an RPC is answered (figure 2).", index, r.term)
	}
}

// checkPromiseIsKept is called with the last index of the log, whenever that has been read. The caller holds n.mu.
func (n *node) checkPromiseIsKept(last int) {
	if p := &n.promise; last < p.index && n.voteInMemory().term == p.term {
		n.breakRule("has acknowledged entry %d to the leader of term %d, but its log now ends at index %d, in the same term. The leader counts on "+
			"that entry. A late AppendEntries or InstallSnapshot removes entries only if they conflict with it (figures 2 and 13).", p.index, p.term, last)
	}
}
