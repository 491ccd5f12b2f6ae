package harness

import (
	"bytes"
	"cmp"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
)

// service is the state machine above the solution: the list of all commands that it has applied.
type service struct {
	// applied holds the command of index i at i-1, with "" for one that no client has sent.
	applied []string
	// indexes holds the index of each command, as far as this node has learned it from Start or the apply channel.
	indexes map[string]int
	// waiting holds the request of each command that this node has accepted and not applied.
	waiting map[string]message
	// snapshotEvery is the number of entries between two snapshots.
	snapshotEvery int
	// savedSnapshot is the last index of the newest snapshot that the Persister has had.
	savedSnapshot int
	// overtaken is the index up to which CondInstallSnapshot has installed a snapshot ahead of the apply channel.
	overtaken int
}

// startService loads the snapshot on the disk, as the course's services do.
func (n *node) startService() {
	n.service = service{indexes: map[string]int{}, waiting: map[string]message{}, snapshotEvery: 2 + rand.N(7)}
	if commands, ok := parseSnapshot(n.disk.snapshot); ok {
		n.service.savedSnapshot = len(commands)
		n.restore(commands, "disk")
	}
}

// isCommand reports whether a text is a client's command, such as "c3.17", and not a value of the solution's own.
func isCommand(text string) bool {
	client, request, _ := strings.Cut(strings.TrimPrefix(text, "c"), ".")
	return client != "" && request != "" && strings.Trim(client+request, "0123456789") == "" && text[0] == 'c'
}

// serveClient starts the command for a client's write. The client gets its reply when this node has applied that.
func (n *node) serveClient(m message) {
	command := fmt.Sprint(m.Src, ".", m.Body["msg_id"])
	n.mu.Lock()
	if m.Body["type"] != "write" {
		n.send(m.Src, fmt.Appendf(nil, `{"type":"error","code":10,"text":"the service takes only writes","in_reply_to":%v}`, m.Body["msg_id"]))
		n.mu.Unlock()
		return
	}
	n.service.waiting[command] = m
	n.mu.Unlock()

	index, term, isLeader := n.raft.Start(command)

	n.mu.Lock()
	defer n.mu.Unlock()
	if !isLeader {
		delete(n.service.waiting, command)
		n.write(m.Src, fmt.Appendf(nil, `{"type":"error","code":11,"text":"not the leader","in_reply_to":%v}`, m.Body["msg_id"]))
		return
	}
	n.checkElected(term, "accepts a command in Start as the leader of")
	if applied, isApplied := n.service.indexes[command]; isApplied && applied != index {
		n.breakRule("returns the index %d from Start(%s), but has applied that command at index %d.", index, command, applied)
	}
	n.service.indexes[command] = index
	n.touch()
}

// readApplyChannel takes the solution's messages. As in the course, the same goroutine calls Snapshot.
func (n *node) readApplyChannel(applyCh reflect.Value) {
	for {
		m, isOpen := applyCh.Recv()
		if !isOpen {
			return
		}
		switch isValid := fieldNamed(m, "commandvalid"); {
		case isTrue(fieldNamed(m, "snapshotvalid")):
			n.installSnapshot(intOf(fieldNamed(m, "snapshotterm")), intOf(fieldNamed(m, "snapshotindex")), fieldNamed(m, "snapshot").Bytes())
		case isTrue(isValid):
			n.takeSnapshot(n.apply(intOf(fieldNamed(m, "commandindex")), fieldNamed(m, "command").Interface()))
		case !isValid.IsValid(): // This is the message of 2017 and before.
			n.apply(intOf(fieldNamed(m, "index")), fieldNamed(m, "command").Interface())
		}
	}
}

// apply applies a command. If a snapshot is due, it returns that with its last index.
func (n *node) apply(index int, value any) (snapshotIndex int, snapshot []byte) {
	n.mu.Lock()
	defer n.mu.Unlock()
	defer n.touch()
	s := &n.service
	command, _ := value.(string)
	if !isCommand(command) {
		command = ""
	}
	const inOrder = "Each index is applied once and in order, from 1, also if it holds a no-op or a snapshot arrives meanwhile (figures 2 and 13)."
	switch promised, isKnown := s.indexes[command]; {
	case index > 0 && index <= s.overtaken:
		return 0, nil
	case index != len(s.applied)+1:
		n.breakRule("sends the command of index %d on the apply channel, but the service is at index %d. %s", index, len(s.applied), inOrder)
		return 0, nil
	case isKnown && promised != index:
		n.breakRule("applies %s at index %d, but Start or the apply channel has given it the index %d before.", command, index, promised)
	}
	if s.applied = append(s.applied, command); command != "" {
		s.indexes[command] = index
	}
	n.note(`"kind":"delivered","slot":%d,"value":%q`, index, command)
	if m, waits := s.waiting[command]; waits {
		delete(s.waiting, command)
		n.write(m.Src, fmt.Appendf(nil, `{"type":"write_ok","in_reply_to":%v}`, m.Body["msg_id"]))
	}
	if n.hasSnapshots && index%s.snapshotEvery == 0 {
		return index, []byte(snapshotPrefix + strings.Join(s.applied, " ") + "}")
	}
	return 0, nil
}

// snapshotPrefix begins a snapshot, which lists all commands so far.
const snapshotPrefix = "commands{"

// parseSnapshot returns the commands of a snapshot, which the solution may have wrapped in data of its own.
func parseSnapshot(data []byte) (commands []string, ok bool) {
	_, rest, ok := bytes.Cut(data, []byte(snapshotPrefix))
	list, _, isComplete := bytes.Cut(rest, []byte("}"))
	return strings.Split(string(list), " "), ok && isComplete
}

// takeSnapshot gives a snapshot to the solution, unless it is nil.
func (n *node) takeSnapshot(index int, snapshot []byte) {
	if snapshot == nil {
		return
	}
	<-n.made
	if raft, ok := n.raft.(interface{ Snapshot(int, []byte) }); ok {
		raft.Snapshot(index, snapshot)
	}
}

// installSnapshot handles a snapshot on the apply channel.
func (n *node) installSnapshot(term, index int, data []byte) {
	<-n.made
	n.mu.Lock()
	savedBefore := n.service.savedSnapshot
	n.mu.Unlock()
	raft, asks := n.raft.(interface{ CondInstallSnapshot(int, int, []byte) bool })
	if asks && !raft.CondInstallSnapshot(term, index, data) {
		return
	}

	n.mu.Lock()
	defer n.mu.Unlock()
	defer n.touch()
	s := &n.service
	switch commands, ok := parseSnapshot(data); {
	case !ok && index <= 0 && len(s.applied) == 0: // Some solutions announce at their start that they have no snapshot.
	case !ok:
		n.breakRule("sends a snapshot for index %d on the apply channel whose %d bytes no service has given to Snapshot.", index, len(data))
	case len(commands) != index:
		n.breakRule("sends a snapshot on the apply channel with the SnapshotIndex %d, but that snapshot was taken at index %d.", index, len(commands))
	case index < len(s.applied):
		n.breakRule("sends a snapshot up to index %d on the apply channel, but the service is already at index %d. "+
			"A snapshot must not take the service back, so it must not be overtaken by later entries (figure 13).", index, len(s.applied))
	default:
		if asks && savedBefore < index && s.savedSnapshot >= index { // In 2021, entries that were in flight could still follow.
			s.overtaken = index
		}
		n.restore(commands, "leader")
	}
}

// restore replaces the state machine by a snapshot from the given source. The caller holds n.mu.
func (n *node) restore(commands []string, source string) {
	n.service.applied = commands
	n.learnIndexes(commands)
	n.note(`"kind":"restored","slot":%d,"text":"from the %s"`, len(commands), source)
}

// learnIndexes records the indexes of the commands in a snapshot.
func (n *node) learnIndexes(commands []string) {
	for i, command := range commands {
		if command != "" {
			n.service.indexes[command] = i + 1
		}
	}
}

// checkAppliedEntriesAreKept is called when the Persister has replaced the given state. It looks for commands in the
// bytes, whatever their format. The caller holds n.mu.
func (n *node) checkAppliedEntriesAreKept(before []byte) {
	s := &n.service
	if s.savedSnapshot >= len(s.applied) || s.savedSnapshot == 0 && len(n.disk.snapshot) > 0 { // The snapshot may be compressed.
		return
	}
	command := []byte(s.applied[s.savedSnapshot])
	if bytes.Contains(n.disk.state, command) {
		return
	}
	if _, rest, ok := bytes.Cut(before, command); ok && (len(rest) == 0 || rest[0] < '0' || rest[0] > '9') {
		n.breakRule("saves a state that no longer has the applied entry %d, with a snapshot that ends at index %d. A crash now would lose that entry. "+
			"The shortened log and its snapshot must be saved in one call (section 7).", s.savedSnapshot+1, s.savedSnapshot)
	}
}

// observeSavedSnapshot checks the snapshot that the Persister has just been given. The caller holds n.mu.
func (n *node) observeSavedSnapshot() {
	commands, ok := parseSnapshot(n.disk.snapshot)
	switch saved := n.service.savedSnapshot; {
	case !ok && saved > 0:
		n.breakRule("saves %d bytes that are no snapshot in place of its snapshot up to index %d. Save replaces both the state and "+
			"the snapshot, so it needs the current snapshot each time, also after a restart.", len(n.disk.snapshot), saved)
	case !ok:
	case len(commands) < saved:
		n.breakRule("saves a snapshot up to index %d in place of one up to index %d. An old snapshot must be ignored (figure 13).", len(commands), saved)
	default:
		n.service.savedSnapshot = len(commands)
		n.learnIndexes(commands)
		first := cmp.Or(commands...)
		if len(commands) > 2 && !bytes.Contains(n.disk.state, []byte(first)) { // This is no message, so it needs no report of the log.
			n.write("lab", fmt.Appendf(nil, `{"notes":[{"kind":"compacted","slot":%d}]}`, len(commands)))
		}
	}
}
