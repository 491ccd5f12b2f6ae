package harness

import (
	"fmt"
	"runtime"
	"slices"
	"time"
)

// reported is what the node has told the lab.
type reported struct {
	role string
	term int
	// campaignTerm is the term in which the node asks for votes and has not heard of a leader, or 0.
	campaignTerm int
	// isAsking is true while the node waits for GetState.
	isAsking bool

	hasLog, isOutdated bool
	snapshot, commit   int
	log                []entry
	// read is the log as it was in memory when first was found to be the index of its first element. next is a spare buffer.
	read, next []entry
	first      int
}

// watchLog reports the log after each change, as soon as the solution has released its locks.
func (n *node) watchLog() {
	for range n.logMayDiffer {
		runtime.Gosched() // Let the solution finish what it is doing.
		for wait := time.Millisecond; ; wait = min(2*wait, 64*time.Millisecond) {
			n.mu.Lock()
			n.checkLateReplies()
			isDone := n.memory.log == nil || !n.memory.isLocked()
			if isDone {
				n.reportLog()
			}
			n.mu.Unlock()
			if isDone {
				break
			}
			time.Sleep(wait)
		}
	}
}

// reportLog reports how the log has changed, or that it cannot be read now. The caller holds n.mu.
func (n *node) reportLog() {
	r := &n.reported
	isRead := n.memory.log != nil && n.memory.tryLocked(func() { r.next = n.memory.appendLog(r.next[:0]) })
	isRead = isRead && !n.hasUnnumberedEntry(r.next)
	if isRead && (!r.hasLog || r.snapshot < n.service.savedSnapshot || !slices.Equal(r.next, r.read)) {
		r.read, r.next = r.next, r.read
		if r.first, isRead = n.findFirstIndex(r.read); !isRead {
			n.memory.log = nil
		}
	}
	if !isRead {
		if !r.isOutdated {
			r.isOutdated = true
			n.write("lab", []byte(`{"state":{"outdated":true}}`))
		}
		return
	}
	snapshot := max(n.service.savedSnapshot, r.first-1)
	if len(r.read) > 0 && !isCommand(r.read[0].command) && !n.hasNoOps() { // The element stands for the last entry of a snapshot.
		snapshot = max(snapshot, r.first)
	}
	log := r.read[min(len(r.read), snapshot+1-r.first):]
	n.reportChange(snapshot, log)
	n.checkPromiseIsKept(snapshot + len(log))
}

// reportChange reports a log that begins after the given index, unless it has been reported. The caller holds n.mu.
func (n *node) reportChange(snapshot int, log []entry) {
	r, applied := &n.reported, n.service.applied
	commit := min(len(applied), snapshot+len(log))
	if commit > snapshot && applied[commit-1] != log[commit-snapshot-1].command {
		commit = min(commit, r.commit) // The service has a snapshot that the log does not show yet.
	}
	same := 0
	if snapshot >= r.snapshot {
		for old := r.log[min(len(r.log), snapshot-r.snapshot):]; same < min(len(old), len(log)) && old[same] == log[same]; {
			same++
		}
	}
	if r.hasLog && !r.isOutdated && snapshot == r.snapshot && commit == r.commit && same == len(log) && same == len(r.log) {
		return
	}
	body := fmt.Appendf(nil, `{"state":{"outdated":false,"snapshot":%d,"commit":%d,"from":%d,"log":[`, snapshot, commit, snapshot+same+1)
	for i, e := range log[same:] {
		if i > 0 {
			body = append(body, ',')
		}
		if body = fmt.Appendf(body, `{"term":%d`, e.term); isCommand(e.command) {
			body = appendString(append(body, `,"value":`...), e.command)
		}
		body = append(body, '}')
	}
	n.write("lab", append(body, "]}}"...))
	r.hasLog, r.isOutdated, r.snapshot, r.commit = true, false, snapshot, commit
	r.log = append(r.log[:0], log...)
}

// hasUnnumberedEntry reports whether a log has an entry of the solution's own, such as a no-op, although the service has
// never been given one. Some solutions hide those, and the indexes in their logs are then not those of the service.
func (n *node) hasUnnumberedEntry(log []entry) bool {
	if len(log) > 0 && (log[0].term <= 0 || n.service.savedSnapshot > 0) {
		log = log[1:] // This may be a placeholder.
	}
	return slices.ContainsFunc(log, func(e entry) bool { return !isCommand(e.command) }) && !n.hasNoOps()
}

// hasNoOps reports whether the service has been given an entry that no client has sent.
func (n *node) hasNoOps() bool { return slices.Contains(n.service.applied, "") }

// findFirstIndex returns the index of the first element of the solution's log. It reports false if the elements are
// not what a log in order would hold, as in a ring buffer, or if the index is uncertain.
func (n *node) findFirstIndex(log []entry) (first int, ok bool) {
	const unknown = -1 << 30
	first = unknown
	for i, e := range log {
		if i > 0 && (e.term < log[i-1].term || e.term <= 0) {
			return 0, false
		}
		if index, isKnown := n.service.indexes[e.command]; isKnown && first != unknown && first != index-i {
			return 0, false
		} else if isKnown {
			first = index - i
		}
	}
	// Without a known command, the log is taken to follow the snapshot, perhaps after a placeholder.
	assumed := n.service.savedSnapshot + 1
	if len(log) > 0 && !isCommand(log[0].command) && (assumed > 1 || log[0].term <= 0) {
		assumed--
	}
	if first != unknown {
		// A placeholder may keep an old command. Any other that the snapshot covers is known.
		isUnknown := func(e entry) bool { return isCommand(e.command) && n.service.indexes[e.command] == 0 }
		if slices.ContainsFunc(log[:min(len(log), max(0, n.service.savedSnapshot+1-first))], isUnknown) {
			return 0, false
		}
		return first, first >= 0 && (first > 0 || !isCommand(log[0].command))
	}
	last := len(log) - 1
	if last >= 0 && log[last].index > 0 {
		return assumed, log[last].index == assumed+last
	}
	return assumed, !n.hasNoOps() || n.service.savedSnapshot == 0 // A no-op looks like a placeholder.
}

// watchRole reports the role and the term whenever they may have changed.
func (n *node) watchRole() {
	r := &n.reported
	for range n.roleMayDiffer {
		runtime.Gosched()
		n.mu.Lock()
		r.isAsking = true
		n.mu.Unlock()

		term, isLeader := n.raft.GetState()

		n.mu.Lock()
		role := "follower"
		if r.isAsking = false; isLeader {
			role, r.campaignTerm = "leader", 0
		} else if term == r.campaignTerm && term > 0 {
			role = "candidate"
		}
		if role != r.role || term != r.term {
			mayResume := r.role == "" && len(n.disk.state) > 0 // A leader may save its role, and go on after a restart.
			r.role, r.term = role, term
			n.send("lab", fmt.Appendf(nil, `{"state":{"role":%q,"term":%d}}`, role, max(term, 0)))
			if isLeader {
				n.castVote(term, n.self)
				n.checkElected(term, "leads")
			}
			if isLeader && !mayResume {
				n.checkHasHeard(term)
			}
		}
		n.mu.Unlock()
	}
}
