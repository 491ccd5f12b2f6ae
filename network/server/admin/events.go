package admin

import (
	"encoding/json"
	"os"
	"slices"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/zookeeper/tree"
)

// Every node logs and counts a restore and a change of the members when it applies them, whoever
// asked for them and wherever. Only the node's loop calls the functions of this file.

// reported is the latest event of each kind that the node has logged. It is kept in
// Config.ReportedFile, because a node that restarts applies the end of its log again.
type reported struct {
	// MembersSlot is the place in the log of the latest change of the members.
	MembersSlot uint64 `json:"membersSlot"`
	// Restore identifies the latest restore that was completed.
	Restore string `json:"restore"`
}

// loadReported reads Config.ReportedFile. Without a readable file, old events are only logged again.
func (d *Door) loadReported() {
	if text, err := os.ReadFile(d.config.ReportedFile); err == nil && json.Unmarshal(text, &d.reported) != nil {
		d.reported = reported{}
	}
}

// saveReported writes Config.ReportedFile without an fsync, for which the loop must not wait.
func (d *Door) saveReported() {
	if d.config.ReportedFile == "" {
		return
	}
	text, _ := json.Marshal(d.reported) // It is plain data.
	if err := os.WriteFile(d.config.ReportedFile, text, 0o600); err != nil {
		d.config.Log.Warn("a restart may log the last restore or change of members again", "error", err)
	}
}

// reportMembers reports a note of the kind Configured, if it changes the members that the view has.
func (d *Door) reportMembers(note protocols.Note) {
	before, after := d.view.now().members, note.Value.(protocols.Reconfigure).Members
	if note.Slot <= d.reported.MembersSlot || slices.Equal(before, after) {
		return
	}
	d.metrics.memberChanges.count()
	d.config.Log.Info("the members have changed", "members", after, "before", before)
	d.reported.MembersSlot = note.Slot
	d.saveReported()
}

// restoreMarkPrefix begins the name of the mark that follows a restore of keys. Keys are restored by
// ordinary transactions, so other nodes could not recognize a restore without it.
const restoreMarkPrefix = "restore-"

// reportRestore reports the progress of a restore in the node's state machine. fromSnapshot says that
// a snapshot has just replaced that state.
func (d *Door) reportRestore(state protocols.StateMachine, fromSnapshot bool) {
	switch m := state.(type) {
	case *kv.Journal:
		if strings.HasPrefix(m.Marked.Name, restoreMarkPrefix) {
			d.reportRestored(m.Marked.Name, fromSnapshot, "revision", m.Marked.Revision)
		}
	case *tree.Tree:
		before := d.loaded
		if d.loaded = m.Loaded; before == m.Loaded {
			return
		}
		d.restoring.Store(m.Loaded.Unfinished())
		switch {
		case m.Loaded.Done:
			d.reportRestored(m.Loaded.Backup, fromSnapshot, "znodes", m.Nodes.Count)
			if d.config.OnRestored != nil {
				d.config.OnRestored()
			}
		case m.Loaded.Backup == d.reported.Restore && m.Loaded.Parts > 0: // The node applies it again.
		case m.Loaded.Unfinished() && before.Backup != m.Loaded.Backup:
			d.config.Log.Info("a restore has started; no client is accepted until it is complete", "backup", m.Loaded.Backup)
		case before.Unfinished() && m.Loaded.Parts == 0:
			d.config.Log.Warn("a restore has failed, and the tree is empty again", "backup", before.Backup)
		}
	}
}

// reportRestored reports a complete restore once. One that comes with a snapshot may be years old,
// so it is not counted.
func (d *Door) reportRestored(backup string, fromSnapshot bool, details ...any) {
	if backup == d.reported.Restore {
		return
	}
	if fromSnapshot {
		d.config.Log.Info("the snapshot includes an earlier restore", "backup", backup)
	} else {
		d.metrics.restores.count()
		d.config.Log.With("backup", backup).Info("a restore is complete", details...)
	}
	d.reported.Restore = backup
	d.saveReported()
}
