package admin

import (
	"context"
	"fmt"
	"slices"
	"time"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// An Exporter writes a tree where Apache ZooKeeper will look for its data.
type Exporter interface {
	// Check returns the folder that Export would fill. It returns an error if it could not, or if ZooKeeper
	// would not serve the tree with the server's configuration and the given voters.
	Check(t *tree.Tree, voters []protocols.NodeID) (folder string, err error)
	// RefusesTTLs reports whether that is so for any tree with a time to live.
	RefusesTTLs() bool
	// Export writes the tree unless it has done so already, and returns when it is durable.
	Export(*tree.Tree) error
}

// serveExportCheck serves GET /export: it tells whether the node could write an export, and where.
func (s *Service) serveExportCheck(r *request) (any, error) {
	t, err := s.copyTree(r)
	if err != nil {
		return nil, err
	}
	return s.describeExport(t)
}

// describeExport describes the export of a tree. It fails if that could not be written.
func (s *Service) describeExport(t *tree.Tree) (adminapi.ExportFiles, error) {
	if err := t.CheckExportable(); err != nil {
		return adminapi.ExportFiles{}, adminapi.NewError(protocols.Conflict, err.Error(), "delete it first")
	}
	folder, err := s.config.Exporter.Check(t, s.node.Role().Members)
	if err != nil {
		return adminapi.ExportFiles{}, adminapi.NewError(protocols.Conflict, err.Error(), "")
	}
	return adminapi.ExportFiles{Folder: folder, Zxid: t.Zxid, Znodes: t.Nodes.Count, Sessions: len(t.Sessions), HasTTLs: t.HasTTLs()}, nil
}

// serveExportStage serves PUT /export: it moves the cluster's export to another stage.
func (s *Service) serveExportStage(r *request) (any, error) {
	var wanted adminapi.ExportStage
	if err := r.decodeBody(&wanted); err != nil {
		return nil, err
	}
	stages := []string{tree.NotExporting: adminapi.NotExporting, tree.Preparing: adminapi.Preparing, tree.Frozen: adminapi.Frozen}
	stage := slices.Index(stages, wanted.Stage)
	if stage < 0 {
		return nil, fmt.Errorf("the stage is %q: use one of %q", wanted.Stage, stages)
	}
	if s.config.AwaitsRestore != nil && s.config.AwaitsRestore() {
		return nil, adminapi.NewError(protocols.Conflict, "the cluster waits for a backup or for ZooKeeper's data", "complete the restore or the migration first")
	}
	command := tree.Export{Stage: tree.ExportStage(stage), Force: wanted.Force, ChecksPaths: true, RefusesTTLs: s.config.Exporter.RefusesTTLs()}
	answer, err := s.execute(r, "export", s.submitOnce, command)
	status, _ := answer.(tree.ExportStatus)
	return adminapi.ExportStage{Stage: stages[status.Stage], Unprepared: status.Unprepared}, err
}

// serveExportFiles serves POST /export: it writes the frozen tree for ZooKeeper.
func (s *Service) serveExportFiles(r *request) (any, error) {
	t, err := s.copyTree(r)
	if err != nil {
		return nil, err
	}
	return s.writeExport(t)
}

// writeExport writes a current copy of the tree, if that is frozen.
func (s *Service) writeExport(t *tree.Tree) (adminapi.ExportFiles, error) {
	files, err := s.describeExport(t)
	if err != nil {
		return files, err
	} else if !t.IsFrozen() {
		return files, adminapi.NewError(protocols.Conflict, "the cluster is not frozen, so later writes would be lost", "use quorumlab cluster export")
	}
	if err := s.config.Exporter.Export(t); err != nil {
		return files, adminapi.NewError(protocols.Conflict, "the export cannot be written: "+err.Error(), "")
	}
	return files, nil
}

// CompleteExports writes the tree whenever it is frozen, until ctx is canceled. The operator's command may have ended
// before it asked for that, or this node may have been down.
func (s *Service) CompleteExports(ctx context.Context) {
	const retryInterval = time.Minute
	for s.config.Store == TreeStore && tcp.Sleep(ctx, time.Second) {
		// A node that replays its log passes through exports that were canceled long ago. The probe ends that.
		if !s.isExportDue.Load() || answerError(s.probe(probeRead)) != nil || !s.isExportDue.Swap(false) {
			continue
		}
		t, err := copyLocalTree(ctx, s.node.Driver())
		if err == nil && t.IsFrozen() {
			_, err = s.writeExport(t)
		}
		if err != nil {
			s.config.Log.Error("the node has not written its export", "error", err, "hint", "do not start ZooKeeper; correct this, or run quorumlab cluster export --cancel")
			s.isExportDue.Store(true)
			tcp.Sleep(ctx, retryInterval)
		}
	}
}

// reportExport logs each stage of an export. The node's event loop calls it after each event.
func (s *Service) reportExport(stage tree.ExportStage) {
	if uint32(stage) == s.exportStage.Load() {
		return
	}
	s.exportStage.Store(uint32(stage))
	s.isExportDue.Store(stage == tree.Frozen)
	const cancel = "quorumlab cluster export --cancel ends the export"
	switch stage {
	case tree.Preparing:
		s.config.Log.Warn("an export has begun: clients reconnect, and get the passwords that ZooKeeper derives from their sessions' IDs", "hint", cancel)
	case tree.Frozen:
		s.config.Log.Warn("the cluster is frozen for an export, and accepts no clients", "hint", "once quorumlab cluster export has succeeded, stop all servers and start ZooKeeper; "+cancel)
	default:
		s.config.Log.Info("the export has been canceled")
	}
}
