package admin

import (
	"encoding/json"
	"os"
	"slices"
	"strings"

	"quorumlab/network/privatefile"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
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

// restoreMarkPrefix is the prefix of the name of a marker entry, which is appended to the log when
// a key-value backup has been restored. The keys are restored by ordinary transactions, so without
// the marker the other nodes could not tell that a restore took place.
const restoreMarkPrefix = "restore-"

// reportRestore logs when the restore of a backup starts, fails or completes. It is called with the
// node's state machine after each event. fromSnapshot is true if the event replaced the state
// machine by a snapshot.
func (s *Service) reportRestore(state protocols.StateMachine, fromSnapshot bool) {
	switch m := state.(type) {
	case *kv.Journal:
		if strings.HasPrefix(m.Marked.Name, restoreMarkPrefix) {
			s.reportRestored(m.Marked.Name, fromSnapshot, "revision", m.Marked.Revision)
		}
	case *tree.Tree:
		s.reportExport(m.ExportStage)
		before := s.restoreProgress
		if s.restoreProgress = m.LoadStatus; before == m.LoadStatus {
			return
		}
		s.restoring.Store(m.LoadStatus.InProgress())
		switch {
		case m.LoadStatus.Done:
			s.reportRestored(m.LoadStatus.Backup, fromSnapshot, "znodes", m.Nodes.Count)
			if s.config.OnRestored != nil {
				s.config.OnRestored()
			}
		case m.LoadStatus.Backup == s.reported.Restore && m.LoadStatus.Parts > 0: // The node is replaying a restore that it has reported.
		case m.LoadStatus.InProgress() && before.Backup != m.LoadStatus.Backup:
			s.config.Log.Info("a restore has started; no client is accepted until it is complete", "backup", m.LoadStatus.Backup)
		case before.InProgress() && m.LoadStatus.Parts == 0:
			s.config.Log.Warn("a restore has failed or was abandoned, and the tree is empty again", "backup", before.Backup)
		}
	}
}

// reportRestored logs and counts the completed restore of the backup backupID, unless it has done
// so before. If fromSnapshot is true, the node learned of the restore from a snapshot. The restore
// may then be years old, so it is logged but not counted. logAttrs are further slog attributes.
func (s *Service) reportRestored(backupID string, fromSnapshot bool, logAttrs ...any) {
	if backupID == s.reported.Restore {
		return
	}
	if fromSnapshot {
		s.config.Log.Info("the snapshot includes an earlier restore", "backup", backupID)
	} else {
		s.metrics.restores.increment()
		s.config.Log.With("backup", backupID).Info("a restore is complete", logAttrs...)
	}
	s.reported.Restore = backupID
	s.saveReported()
}
