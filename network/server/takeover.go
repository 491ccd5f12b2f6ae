package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"quorumlab/network/server/nodeconfig"
	"quorumlab/protocols/zookeeper/datadir"
	"quorumlab/protocols/zookeeper/tree"
)

// A takeover is this server's copy of the data of Apache ZooKeeper, which a new ensemble has yet to load.
// The nodes decide whose copy that is (protocols/zookeeper/takeover.go). ZooKeeper's files are only read.
type takeover struct {
	// zxid is the zxid of the copy's last transaction.
	zxid int64
	// newestFile is the result of datadir.NewestFile.
	newestFile int64
	// sessions is the number of open sessions.
	sessions int
	parts    []tree.Load
}

// takeoverFile returns the path of the file that records the newest of ZooKeeper's files at the takeover.
func (s *server) takeoverFile() string { return filepath.Join(s.config.Data, "taken-over") }

// zooKeeperFolders returns the folders in which ZooKeeper would keep its snapshots and its logs.
func (s *server) zooKeeperFolders() (snapshots, logs string, err error) {
	c := s.config
	snapshots, logs = c.Data, cmp.Or(c.DataLog, c.Data)
	if c.ZooCfg != nil {
		snapshots, logs = c.ZooCfg.DataDir, c.ZooCfg.DataLogDir
	}
	snapshots, logs = filepath.Join(snapshots, "version-2"), filepath.Join(logs, "version-2")
	_, errSnapshots := os.ReadDir(snapshots)
	_, errLogs := os.ReadDir(logs)
	if errors.Is(errLogs, fs.ErrNotExist) { // The folder of the log is new, so ZooKeeper kept its log beside its snapshots.
		logs = snapshots
	}
	for _, err := range []error{errSnapshots, errLogs} {
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return "", "", c.ErrorAt("$.data", "make it readable, or move it away if it is no longer needed", "a folder that may hold ZooKeeper's data cannot be read: %v", err)
		}
	}
	return snapshots, logs, nil
}

// planTakeover reads ZooKeeper's data if the node is new and its folders have some, or if it was
// interrupted while it waited for a takeover. Otherwise it returns nil. It returns an error if ZooKeeper
// has run on these folders since the takeover, because one of the two histories would be lost.
func (s *server) planTakeover(plan startPlan) (*takeover, error) {
	c := s.config
	recorded, err := os.ReadFile(s.takeoverFile())
	hasBegun, isNew := err == nil, !plan.hasLog && !c.AwaitRestore
	if !hasBegun && !isNew {
		return nil, nil
	}
	snapshots, logs, err := s.zooKeeperFolders()
	if err != nil {
		return nil, err
	}
	newest := datadir.NewestFile(os.DirFS(snapshots), os.DirFS(logs))
	before, _ := strconv.ParseInt(strings.TrimSpace(string(recorded)), 16, 64) // The file is written atomically.
	switch {
	case plan.hasLog && newest > before:
		return nil, c.ErrorAt("$.data", "to take ZooKeeper's present data over, delete "+strings.TrimSuffix(c.Data+" and "+c.DataLog, " and ")+" on all servers; "+
			"to keep this server's data instead, move the folder version-2 away", "ZooKeeper has written to %s since its data was taken over", logs)
	case newest < 0, plan.hasLog && !plan.awaitsRestore:
		return nil, nil
	case !nodeconfig.IsZooKeeper(c.Protocol):
		return nil, c.ErrorAt("$.data", "choose another folder, or the protocol zookeeper", "%s holds ZooKeeper's data, which the protocol %s cannot take over", snapshots, c.Protocol)
	}
	data, err := datadir.Read(os.DirFS(snapshots), os.DirFS(logs))
	var parts []tree.Load
	if err == nil {
		parts, err = data.Takeover()
	}
	if err != nil {
		return nil, c.ErrorAt("$.data", "check that "+c.SettingSyntax("dataLog", "FOLDER")+" is as it was for ZooKeeper. If another server has all the data, move this folder version-2 away",
			"ZooKeeper's data in %s cannot be taken over: %v", snapshots, err)
	}
	return &takeover{zxid: data.Zxid, newestFile: newest, sessions: len(data.Sessions), parts: parts}, nil
}

// beginTakeover makes the node offer its copy of ZooKeeper's data, and reject clients until one is loaded.
func (s *server) beginTakeover(t *takeover) error {
	s.log.Info("the node takes over ZooKeeper's data, and accepts clients once the most advanced copy of all voters is loaded",
		"zxid", fmt.Sprintf("%#x", t.zxid), "sessions", t.sessions)
	if err := s.rejectClientsUntilRestored(); err != nil {
		return err
	}
	s.takeover.Store(t)
	return failure(writeFileAtomically(s.files, s.takeoverFile(), func(w io.Writer) error {
		_, err := fmt.Fprintf(w, "%x\n", t.newestFile)
		return err
	}))
}

// loadTakeover loads this server's copy of ZooKeeper's data into the cluster.
func (s *server) loadTakeover(ctx context.Context) {
	t := s.takeover.Load()
	if t == nil {
		return
	}
	s.log.Info("this server has the most advanced copy of ZooKeeper's data, and loads it", "zxid", fmt.Sprintf("%#x", t.zxid))
	if err := s.admin.LoadTree(ctx, t.parts); err != nil && ctx.Err() == nil {
		s.log.Error("ZooKeeper's data cannot be loaded", "error", err,
			"hint", "if the cluster is in use without that data, move the folder version-2 away, delete "+s.awaitsRestoreFile()+" and restart the node")
	}
}
