package admin

import (
	"encoding/json"
	"os"
	"slices"

	"quorumlab/network/privatefile"
	"quorumlab/protocols"
	"quorumlab/protocols/commit"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/restore"
	"quorumlab/protocols/zookeeper/tree"
)

// Every node logs and counts a restore and a change of the members when it applies them, whichever
// node received the request. Only the node's event loop calls the functions of this file.

// reportedEvents records the last membership change and the last restore of a backup that the
// server has logged for its operator. It is saved in a file to avoid duplicate log lines, because a
// restarted node applies recent entries of the replicated log again.
type reportedEvents struct {
	// MembersSlot is the position in the replicated log of the latest membership change.
	MembersSlot uint64 `json:"membersSlot"`
	// Restore identifies the backup whose restore was most recently logged as complete.
	Restore string `json:"restore"`
}

// loadReported reads the file that remembers the last membership change and the last restore from
// backup that this server has logged, so that a restart does not log them again. If the file is
// unreadable, the only harm is a repeated log line.
func (s *Service) loadReported() {
	if text, err := os.ReadFile(s.config.ReportedFile); err == nil && json.Unmarshal(text, &s.reported) != nil {
		s.reported = reportedEvents{}
	}
}

// saveReported writes the file that remembers the last membership change and the last restore from
// backup that this server has logged, so that a restart does not log them again. It does not fsync,
// because the event loop must not block.
func (s *Service) saveReported() {
	if s.config.ReportedFile == "" {
		return
	}
	text, _ := json.Marshal(s.reported) // It is plain data.
	if err := privatefile.WriteFile(s.config.ReportedFile, text); err != nil {
		s.config.Log.Warn("a restart may log the last restore or change of members again", "error", err)
	}
}

// reportMembers logs and counts a membership change that the consensus node has reported. It does
// nothing if the members stay the same or the change was logged before.
func (s *Service) reportMembers(note protocols.Note) {
	before, after := s.node.Role().Members, note.Value.(protocols.Reconfigure).Members
	if note.Slot <= s.reported.MembersSlot || slices.Equal(before, after) {
		return
	}
	s.metrics.memberChanges.increment()
	s.config.Log.Info("the members have changed", "members", after, "before", before)
	s.reported.MembersSlot = note.Slot
	s.saveReported()
}

// restoreProgress says how far a restore has got.
type restoreProgress struct {
	// id is restore.Head.ID.
	id               string
	isStaged, isDone bool
}

// restoreProgressOf returns the progress of the latest restore at a node of any protocol.
func restoreProgressOf(node protocols.Node) restoreProgress {
	var state *restore.State
	switch m := stateMachineOf(node).(type) {
	case *tree.Tree:
		id, isDone := m.Restored()
		return restoreProgress{id, m.Restoring.InProgress(), isDone}
	case *kv.Journal:
		state = &m.Restoring
	default:
		shard, isShard := protocols.As[commit.Shard](node)
		if !isShard {
			return restoreProgress{}
		}
		state = shard.Restoring()
	}
	return restoreProgress{state.ID, state.InProgress(), state.IsDone}
}

// reportRestore logs when the restore of a backup starts, fails or completes. It is called after each event.
// fromSnapshot is true if the event replaced the state machine by a snapshot.
func (s *Service) reportRestore(node protocols.Node, fromSnapshot bool) {
	before, now := s.restoreProgress, restoreProgressOf(node)
	if before == now {
		return
	}
	s.restoreProgress = now
	s.restoring.Store(now.isStaged)
	switch {
	case now.isDone:
		s.reportRestored(now.id, fromSnapshot)
		if s.config.OnRestored != nil {
			s.config.OnRestored()
		}
	case now.isStaged && now.id == s.reported.Restore: // The node is replaying a restore that it has reported.
	case now.isStaged:
		s.config.Log.Info("a restore has started; clients see none of it until it is complete", "backup", now.id)
	case before.isStaged:
		s.config.Log.Warn("a restore has failed or was abandoned, and has changed nothing", "backup", before.id)
	}
}

// reportRestored logs and counts the completed restore of the backup backupID, unless it has done
// so before. If fromSnapshot is true, the node learned of the restore from a snapshot. The restore
// may then be years old, so it is logged but not counted.
func (s *Service) reportRestored(backupID string, fromSnapshot bool) {
	if backupID == s.reported.Restore {
		return
	}
	if fromSnapshot {
		s.config.Log.Info("the snapshot includes an earlier restore", "backup", backupID)
	} else {
		s.metrics.restores.increment()
		s.config.Log.Info("a restore is complete", "backup", backupID)
	}
	s.reported.Restore = backupID
	s.saveReported()
}
