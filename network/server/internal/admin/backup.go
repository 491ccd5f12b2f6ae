package admin

import (
	"io"
	"net/http"
	"time"

	"quorumlab/network/internal/realnode"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/zookeeper/tree"
)

// serveBackup serves GET /backup: it streams a copy of all the node's data. By default the copy has
// every acknowledged write, which needs a quorum. With the URL parameter local=yes no quorum is
// needed, but the copy may be stale.
func (s *Service) serveBackup(r *request) (any, error) {
	local := r.URL.Query().Get("local") == "yes"
	if !local && !s.isSharded() {
		// Once the node has applied a new mark, it has applied every write that was acknowledged before.
		if _, err := s.serveMark(r); err != nil {
			return nil, err
		}
	}
	r.setReadDeadline(time.Time{})
	awaitsData := s.awaitsData() // The restore may end after the copy.
	header, machine, err := s.copyState(r, local)
	if err != nil {
		return nil, err
	}
	if header.PartlyRestored && !local {
		return nil, adminapi.NewError(protocols.Conflict, "the cluster has only a part of the backup that was restored last", "complete that restore first")
	} else if awaitsData && isNew(machine) && !header.PartlyRestored { // A scheduled job would replace the last good backup with an empty one.
		return nil, adminapi.NewError(protocols.Conflict, "the cluster is empty, and waits for a backup or for ZooKeeper's data", "complete the restore or the migration first")
	}
	if err := adminapi.WriteBackup(deadlineWriter{r.w}, header, machine); err != nil {
		s.config.Log.Warn("the download of a backup was interrupted", "error", err)
	}
	return responseWritten{}, nil
}

// awaitsData reports whether the node waits for a backup or for ZooKeeper's data, or has staged a part of either.
func (s *Service) awaitsData() bool {
	return s.restoring.Load() || s.config.AwaitsRestore != nil && s.config.AwaitsRestore()
}

// isNew reports whether a state has no data from clients or from a backup.
func isNew(machine protocols.StateMachine) bool {
	if znodes, isTree := machine.(*tree.Tree); isTree {
		return znodes.CanLoad()
	}
	keys := machine.(*kv.Journal)
	return keys.Revision == 0 && keys.Values.Count == 0
}

// deadlineWriter writes a long HTTP response, and renews the write deadline before each Write.
type deadlineWriter struct{ w http.ResponseWriter }

// Write renews the write deadline of an HTTP response, and then writes b to that response. It
// implements io.Writer.
func (d deadlineWriter) Write(b []byte) (int, error) {
	http.NewResponseController(d.w).SetWriteDeadline(time.Now().Add(ioTimeout)) // Not every writer supports deadlines.
	return d.w.Write(b)
}

// CaptureLocalBackup captures a node's data, including uncommitted log entries, and returns a
// function that writes it as a backup. CaptureLocalBackup must be called while the node is not
// handling an event. The function that it returns may run at any time.
func (s *Service) CaptureLocalBackup(node protocols.Node) (write func(io.Writer) error) {
	materialize := s.captureState(node, true)
	return func(w io.Writer) error {
		header, machine := materialize()
		return adminapi.WriteBackup(w, header, machine)
	}
}

// copyState returns a copy of the node's state machine, and the header for a backup of that copy.
// If the argument `local` is true, the backup is taken without a quorum, and the copy also includes
// the uncommitted entries of the node's log.
func (s *Service) copyState(r *request, local bool) (header adminapi.BackupHeader, machine protocols.StateMachine, err error) {
	if s.isSharded() {
		return s.copyShards(r, local)
	}
	var materialize func() (adminapi.BackupHeader, protocols.StateMachine)
	if !r.driver.Inspect(r.Context(), func(node protocols.Node, _ time.Duration) { materialize = s.captureState(node, local) }) {
		return header, nil, stoppedError()
	}
	header, machine = materialize()
	if identity := r.driver.Identity(); identity.IsFormed() {
		header.Identity = identity.String()
	}
	return header, machine, nil
}

// captureState takes a cheap snapshot of the given node for a backup. The node must not be handling
// an event. The returned function builds the backup's header and a state machine from the snapshot,
// and may run outside the event loop. The argument `local` is true for a backup taken without a
// quorum; the state machine then also includes the node's uncommitted log entries, as far as they
// are readable.
func (s *Service) captureState(node protocols.Node, local bool) func() (adminapi.BackupHeader, protocols.StateMachine) {
	header := adminapi.BackupHeader{Schema: 1, Cluster: s.config.Cluster, Protocol: s.config.Protocol, Node: s.config.ID, Time: time.Now().UTC(), Local: local}
	c := realnode.Capture(node)
	if !local {
		c = realnode.Copy{Snapshot: c.Snapshot, Epoch: c.Epoch, Applied: c.Applied}
	}
	return func() (adminapi.BackupHeader, protocols.StateMachine) {
		var machine protocols.StateMachine = kv.NewJournal()
		if s.config.Store == TreeStore {
			machine = tree.New()
		}
		Rebuild(machine, &header, &c, tree.Forecast{})
		if !local && c.Applied.Index > 0 {
			header.Position = adminapi.Position{Epoch: c.Applied.Epoch, Index: c.Applied.Index, Revision: header.Revision}
		}
		if znodes, isTree := machine.(*tree.Tree); isTree {
			znodes.PrepareBackup()
			header.Revision = uint64(znodes.Zxid)
		}
		return header, machine
	}
}

// Rebuild gives an empty state machine the state of a copy, and records in header how recent and complete that is.
// forecast and the result are as for tree.ApplyWithGaps.
func Rebuild(machine protocols.StateMachine, header *adminapi.BackupHeader, c *realnode.Copy, forecast tree.Forecast) tree.Doubts {
	header.Epoch, header.Missing = c.Epoch, c.Missing
	header.Damaged, header.Unverified, header.Unranked = c.IsDamaged, c.IsUnverified, c.IsUnranked
	defer func() { header.Ancestors = adminapi.AncestorsOf(machine) }()
	if znodes, isTree := machine.(*tree.Tree); isTree {
		znodes.Restore(c.Snapshot)
		doubts := znodes.ApplyWithGaps(commandsOf(c.Uncommitted), forecast)
		header.LeftOut, header.PartlyRestored, header.Revision = doubts.LeftOut, znodes.LoadStatus.InProgress(), uint64(znodes.Zxid)
		return doubts
	}
	c.CopyTo(machine)
	if journal, isJournal := machine.(*kv.Journal); isJournal {
		header.Revision = journal.Revision
	}
	return tree.Doubts{}
}

// Forecast returns the results of the requests in a copy of a tree.
func Forecast(c *realnode.Copy) tree.Forecast {
	znodes := tree.New()
	znodes.Restore(c.Snapshot)
	return znodes.Forecast(commandsOf(c.Uncommitted))
}

// NeedsJournal reports whether the nodes of a protocol replicate a kv.Journal, which backups and comparisons
// of replicas need, and not a plain kv.KV. trial is any node of the protocol.
func NeedsJournal(protocol protocols.Protocol, trial protocols.Node) bool {
	_, exposesLog := protocols.As[protocols.UncommittedLog](trial)
	return nodeconfig.IsZooKeeper(protocol.Name) || exposesLog && protocol.NewMachine == nil
}

// commandsOf returns the commands of those entries that have one, and nil for each entry that is nil.
func commandsOf(entries []protocols.CommandCarrier) (commands []protocols.Command) {
	for _, entry := range entries {
		if entry == nil {
			commands = append(commands, nil)
		} else if command := entry.ClientCommand(); command != nil {
			commands = append(commands, command)
		}
	}
	return commands
}
