package admin

import (
	"cmp"
	"fmt"
	"slices"

	"quorumlab/network/server/adminapi"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/datadir"
	"quorumlab/protocols/zookeeper/tree"
)

// An Exporter writes a tree where Apache ZooKeeper will look for its data.
type Exporter interface {
	// Check returns the folder that Export would fill, and an error if it could not.
	Check() (folder string, err error)
	// Export writes the tree, and returns when it is durable.
	Export(*tree.Tree) error
}

// serveExportCheck serves GET /export: it tells whether the node could write an export, and where.
func (s *Service) serveExportCheck(r *request) (any, error) {
	_, files, err := s.prepareExport(r)
	return files, cmp.Or(err, checkPeersAreUpgraded(r.driver, operatorCommandsVersion))
}

// prepareExport returns a copy of the tree, and describes its export. It fails if that could not be written.
func (s *Service) prepareExport(r *request) (*tree.Tree, adminapi.ExportFiles, error) {
	t, err := s.copyTree(r)
	if err != nil {
		return nil, adminapi.ExportFiles{}, err
	}
	if err := datadir.CheckLoadable(t); err != nil {
		return nil, adminapi.ExportFiles{}, adminapi.NewError(protocols.Conflict, err.Error(), "delete it first")
	}
	folder, err := s.config.Exporter.Check()
	if err != nil {
		return nil, adminapi.ExportFiles{}, adminapi.NewError(protocols.Conflict, err.Error(), "")
	}
	return t, adminapi.ExportFiles{Folder: folder, Zxid: t.Zxid, Znodes: t.Nodes.Count, Sessions: len(t.Sessions), HasTTLs: t.HasTTLs()}, nil
}

// serveExportStage serves PUT /export: it moves the cluster's export to another stage.
func (s *Service) serveExportStage(r *request) (any, error) {
	var wanted adminapi.ExportStage
	if err := cmp.Or(r.decodeBody(&wanted), checkPeersAreUpgraded(r.driver, operatorCommandsVersion)); err != nil {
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
	answer, err := s.execute(r, "export", s.submitOnce, tree.Export{Stage: tree.ExportStage(stage), Force: wanted.Force})
	status, _ := answer.(tree.ExportStatus)
	return adminapi.ExportStage{Stage: stages[status.Stage], Unprepared: status.Unprepared}, err
}

// serveExportFiles serves POST /export: it writes the frozen tree for ZooKeeper.
func (s *Service) serveExportFiles(r *request) (any, error) {
	t, files, err := s.prepareExport(r)
	if err != nil {
		return nil, err
	} else if !t.IsFrozen() {
		return nil, adminapi.NewError(protocols.Conflict, "the cluster is not frozen, so later writes would be lost", "use quorumlab cluster export")
	}
	if err := s.config.Exporter.Export(t); err != nil {
		return nil, adminapi.NewError(protocols.Conflict, "the export cannot be written: "+err.Error(), "")
	}
	s.config.Log.Info("the data has been exported for ZooKeeper", "folder", files.Folder, "zxid", fmt.Sprintf("%#x", t.Zxid))
	return files, nil
}

// reportExport logs each stage of an export. The node's event loop calls it after each event.
func (s *Service) reportExport(stage tree.ExportStage) {
	if uint32(stage) == s.exportStage.Load() {
		return
	}
	s.exportStage.Store(uint32(stage))
	const cancel = "quorumlab cluster export --cancel ends the export"
	switch stage {
	case tree.Preparing:
		s.config.Log.Warn("an export has begun: clients reconnect, and get the passwords that ZooKeeper derives from their sessions' IDs", "hint", cancel)
	case tree.Frozen:
		s.config.Log.Warn("the cluster is frozen for an export, and accepts no clients", "hint", "stop all servers and start ZooKeeper; "+cancel)
	default:
		s.config.Log.Info("the export has been canceled")
	}
}
