package recipes

import (
	"fmt"
	"hash/fnv"
	"path"
	"slices"
	"strconv"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/internal/ordered"
	"quorumlab/protocols/support/restore"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

const (
	// treeReported is the note of a Host whose server has applied the log up to Slot. Its Value is a TreeReport.
	treeReported protocols.NoteKind = "tree-reported"
	// passwordReceived is the note of a client that has got a password, quoted in Text, for the session in Term.
	passwordReceived protocols.NoteKind = "password-received"
)

// procedureInvariants returns what the coordination service promises about the procedures of an Operator.
func procedureInvariants() []protocols.Invariant {
	const source = "this project: network/server/runbooks/procedures.md"
	return []protocols.Invariant{{
		Name:       "procedure-atomic",
		Statement:  "A procedure leaves all servers in the old state or in the new one, and neither invalidates nor exposes a session's password.",
		Source:     source,
		Notes:      []protocols.NoteKind{treeReported, passwordReceived, protocols.Delivered},
		NewWatcher: func() protocols.Watcher { return &ProcedureWatcher{} },
	}, {
		Name:      "procedure-ends",
		Statement: "Healthy servers complete or withdraw each procedure, even if its operator is gone.",
		Source:    source,
		Notes: []protocols.NoteKind{
			treeReported, protocols.Delivered, protocols.Halted, protocols.VotesLost, zookeeper.TakeoverChosen, zookeeper.TakeoverRefused,
		},
		NewWatcher: func() protocols.Watcher { return &ProcedureEndWatcher{} },
	}}
}

// TreeReport describes the tree of one server.
type TreeReport struct {
	// Digest is a hash of the replicated state.
	Digest uint64
	// Zxid is the tree's zxid.
	Zxid int64
	// Procedure is what the server shows to operators.
	Procedure tree.Procedure
	// IsFrozen is true if an export has stopped the service.
	IsFrozen bool
	// Whole lists the roots of the operators' subtrees that are complete, and of one version.
	Whole []string
	// Partial lists those that are neither that nor absent, and a queue that has a job twice.
	Partial []string
	// Jobs holds the data of the entries of undoneQueue, sorted.
	Jobs []string
	// Passwords holds the valid passwords of each session, quoted.
	Passwords map[int64][]string
}

func newTreeReport(server *zookeeper.Server) TreeReport {
	t := server.StateMachine().(*tree.Tree)
	hash := fnv.New64a()
	fmt.Fprint(hash, t.Zxid, t.Nodes.Count, tree.SumChanges(t.Znodes()), t.Sessions, t.Bytes, t.ExportStage, t.SessionsMax)
	fmt.Fprint(hash, t.Staged.GraftStatus, t.Staged.Nodes.Count, t.Logins.Recorded, t.Logins.Entries.Count)
	fmt.Fprint(hash, t.Restoring.Head, t.Restoring.Parts, t.Restoring.IsDone, t.Restoring.Staged.Count)
	r := TreeReport{Digest: hash.Sum64(), Zxid: t.Zxid, Procedure: server.Procedure(), IsFrozen: t.IsFrozen()}
	for _, root := range []string{loadedRoot, undoneRoot} {
		top, exists := t.Znode(root)
		differs := func(want tree.Znode) bool {
			got, _ := t.Znode(want.Path)
			return got.Data != want.Data
		}
		if slices.ContainsFunc(subtree(root, top.Data), differs) {
			r.Partial = append(r.Partial, root)
		} else if exists {
			r.Whole = append(r.Whole, root)
		}
	}
	for z := range t.Znodes() {
		if path.Dir(z.Path) == undoneQueue {
			r.Jobs = append(r.Jobs, z.Data)
		}
	}
	if slices.Sort(r.Jobs); len(slices.Compact(slices.Clone(r.Jobs))) < len(r.Jobs) {
		r.Partial = append(r.Partial, undoneQueue)
	}
	for _, id := range ordered.Keys(t.Sessions) {
		put(&r.Passwords, id, []string{strconv.Quote(t.Sessions[id].Password), strconv.Quote(t.Sessions[id].FormerPassword)})
	}
	return r
}

// deliveredCommand returns the command in the note of a delivery, or nil.
func deliveredCommand(note *protocols.NoteEvent) protocols.Command {
	if carrier, ok := note.Value.(protocols.CommandCarrier); ok {
		return carrier.ClientCommand()
	}
	return nil
}

// ProcedureWatcher checks the invariant procedure-atomic.
type ProcedureWatcher struct {
	// Digests holds the first digest that was reported for each slot.
	Digests map[uint64]uint64
	// Latest is the report with the highest slot.
	Latest TreeReport
	// LatestSlot is that slot.
	LatestSlot uint64
	// CancelSlot is the highest slot with a command that cancels an export.
	CancelSlot uint64
	// Passwords holds the password that the client of each session has, if it has told.
	Passwords map[int64]string
}

// Observe implements protocols.Watcher.
func (w *ProcedureWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	if note.Kind == passwordReceived {
		put(&w.Passwords, int64(note.Term), note.Text)
	}
	if export, ok := deliveredCommand(&note).(tree.Export); ok && export.Stage == tree.NotExporting {
		w.CancelSlot = max(w.CancelSlot, note.Slot)
	}
	report, isReport := note.Value.(TreeReport)
	if !isReport {
		return false, violation
	}
	if digest, isKnown := w.Digests[note.Slot]; isKnown && digest != report.Digest {
		return true, i18n.New("zookeeper.replicas-differ", "Node", note.Name, "Slot", note.Slot)
	}
	put(&w.Digests, note.Slot, report.Digest)
	violation = report.check(note.Name)
	if violation.IsZero() && note.Slot > w.LatestSlot {
		violation = w.checkChange(note.Name, &report)
		w.Latest = report
		w.LatestSlot = note.Slot
	}
	return report.Procedure != tree.NoProcedure || !violation.IsZero(), violation
}

// check returns what is wrong with the tree of a server that reports no procedure.
func (r *TreeReport) check(server string) (violation i18n.Message) {
	if r.Procedure != tree.NoProcedure {
		return violation
	}
	if len(r.Partial) > 0 {
		return i18n.New("zookeeper.subtree-partial", "Node", server, "Path", r.Partial[0])
	}
	for _, id := range ordered.Keys(r.Passwords) {
		if slices.Contains(r.Passwords[id], strconv.Quote(tree.DerivedPassword(id))) {
			return i18n.New("zookeeper.password-exposed", "Node", server, "Session", zookeeper.SessionID(id))
		}
	}
	return violation
}

// checkChange returns what is wrong with a tree that is newer than w.Latest.
func (w *ProcedureWatcher) checkChange(server string, next *TreeReport) (violation i18n.Message) {
	if w.Latest.IsFrozen && w.CancelSlot <= w.LatestSlot && (!next.IsFrozen || next.Zxid != w.Latest.Zxid) {
		return i18n.New("zookeeper.frozen-tree-changed", "Node", server)
	}
	for _, root := range w.Latest.Whole {
		if !slices.Contains(next.Whole, root) && !slices.Contains(next.Partial, root) {
			return i18n.New("zookeeper.subtree-lost", "Node", server, "Path", root)
		}
	}
	if slices.ContainsFunc(w.Latest.Jobs, func(job string) bool { return !slices.Contains(next.Jobs, job) }) {
		return i18n.New("zookeeper.subtree-lost", "Node", server, "Path", undoneQueue)
	}
	for _, id := range ordered.Keys(next.Passwords) {
		if held, isKnown := w.Passwords[id]; isKnown && !slices.Contains(next.Passwords[id], held) {
			return i18n.New("zookeeper.password-lost", "Node", server, "Session", zookeeper.SessionID(id))
		}
	}
	return violation
}

// ProcedureEndWatcher checks the invariant procedure-ends. An export is complete once the tree is frozen.
type ProcedureEndWatcher struct {
	// Procedure is what the server with the newest tree reports.
	Procedure tree.Procedure
	// Slot is the slot of that tree.
	Slot uint64
	// Since is when the procedure began, or an operator last sent a command that may prolong it.
	Since time.Duration
	// HasLostData is true once a server has halted or lost data, which may leave the others without a quorum for good.
	HasLostData bool
	// AreCopiesRefused is true if the last decision on a takeover has left the choice of a copy to an operator.
	AreCopiesRefused bool
}

// Observe implements protocols.Watcher.
func (w *ProcedureEndWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	w.HasLostData = w.HasLostData || note.Kind == protocols.Halted || note.Kind == protocols.VotesLost
	if note.Kind == zookeeper.TakeoverChosen || note.Kind == zookeeper.TakeoverRefused {
		w.AreCopiesRefused = note.Kind == zookeeper.TakeoverRefused
		w.Since = note.Time
	}
	switch deliveredCommand(&note).(type) {
	case restore.Part, tree.StageGraft, tree.Export:
		w.Since = note.Time
	}
	report, isReport := note.Value.(TreeReport)
	if !isReport || note.Slot < w.Slot {
		return false, violation
	}
	if report.IsFrozen {
		report.Procedure = tree.NoProcedure
	}
	exercised = report.Procedure != w.Procedure
	if exercised {
		w.Since = note.Time
	}
	w.Procedure = report.Procedure
	w.Slot = note.Slot
	return exercised, violation
}

// Pending implements protocols.LivenessWatcher.
func (w *ProcedureEndWatcher) Pending() (missing i18n.Message, since time.Duration) {
	if w.Procedure != tree.NoProcedure {
		missing = i18n.New("zookeeper.procedure-unfinished", "Procedure", string(w.Procedure))
	}
	if w.HasLostData || w.Procedure == tree.TakingOver && w.AreCopiesRefused {
		return missing, protocols.NeverDue
	}
	return missing, w.Since
}
