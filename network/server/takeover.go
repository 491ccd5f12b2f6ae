package server

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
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
	// sessions is the number of open sessions.
	sessions int
	parts    []tree.Load
}

// foundFiles describes the files of ZooKeeper that a new node has found in its folders.
type foundFiles struct {
	// Newest is the result of datadir.NewestFile.
	Newest int64 `json:"newest"`
	// AreTakenOver is false if the node was told to await a backup instead.
	AreTakenOver bool `json:"taken_over"`
}

// foundFilesPath returns the path of the file that holds foundFiles. It is missing if none were found.
func (s *server) foundFilesPath() string { return filepath.Join(s.config.Data, "zookeeper-files.json") }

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

// planTakeover looks for ZooKeeper's data. If the node is new, or was interrupted while it waited for a
// takeover, it sets plan.foundFiles and plan.takeover. It returns an error if ZooKeeper has written to
// these folders since the node's first start, because one of the two histories would be lost.
func (s *server) planTakeover(plan *startPlan) error {
	c := s.config
	snapshots, logs, err := s.zooKeeperFolders()
	if err != nil {
		return err
	}
	found := foundFiles{Newest: datadir.NewestFile(os.DirFS(snapshots), os.DirFS(logs)), AreTakenOver: !c.AwaitRestore}
	if found.Newest < 0 {
		return nil
	}
	if plan.hasLog {
		before := foundFiles{Newest: -1}
		text, _ := os.ReadFile(s.foundFilesPath())
		json.Unmarshal(text, &before) // Without a readable record, all files count as new.
		if found.Newest > before.Newest {
			return c.ErrorAt("$.data", "to take ZooKeeper's present data over, delete "+strings.TrimSuffix(c.Data+" and "+c.DataLog, " and ")+" on all servers; "+
				"to keep this server's data instead, move the folder version-2 away", "ZooKeeper has written to %s since this server first started", logs)
		}
		found.AreTakenOver = before.AreTakenOver && plan.awaitsRestore
	} else {
		plan.foundFiles = &found
	}
	if !found.AreTakenOver {
		return nil
	}
	if !nodeconfig.IsZooKeeper(c.Protocol) {
		return c.ErrorAt("$.data", "choose another folder, or the protocol zookeeper", "%s holds ZooKeeper's data, which the protocol %s cannot take over", snapshots, c.Protocol)
	}
	data, err := datadir.Read(os.DirFS(snapshots), os.DirFS(logs))
	// ZooKeeper has created the separate folder, so the logs are not missing because of a forgotten dataLogDir.
	if errors.Is(err, datadir.ErrNoLog) && logs != snapshots {
		data, err = datadir.ReadWithoutLog(os.DirFS(snapshots))
	}
	var parts []tree.Load
	if err == nil {
		parts, err = data.Takeover()
	}
	if err != nil {
		return c.ErrorAt("$.data", "check that "+c.SettingSyntax("dataLog", "FOLDER")+" is as it was for ZooKeeper. "+
			"If this server has never logged a transaction, or another has all the data, move its folder version-2 away",
			"ZooKeeper's data in %s cannot be taken over: %v", snapshots, err)
	}
	plan.takeover = &takeover{zxid: data.Zxid, sessions: len(data.Sessions), parts: parts}
	return nil
}

// awaitData makes the node reject clients if it is to take over ZooKeeper's data, or to get a backup. It
// records ZooKeeper's files before the node has a log.
func (s *server) awaitData(plan startPlan) (err error) {
	if t := plan.takeover; t != nil {
		s.log.Info("the node takes over ZooKeeper's data, and accepts clients once the most advanced copy is loaded",
			"zxid", fmt.Sprintf("%#x", t.zxid), "sessions", t.sessions)
		s.takeover.Store(t)
		err = s.rejectClientsUntilRestored()
	} else if plan.awaitsRestore {
		err = s.beginAwaitingRestore()
	}
	if err != nil || plan.foundFiles == nil {
		return err
	}
	return failure(writeFileAtomically(s.files, s.foundFilesPath(), func(w io.Writer) error { return json.NewEncoder(w).Encode(plan.foundFiles) }))
}

// loadTakeover loads this server's copy of ZooKeeper's data into the cluster.
func (s *server) loadTakeover(ctx context.Context) {
	t := s.takeover.Load()
	if t == nil {
		return
	}
	s.log.Info("this server has the most advanced copy of ZooKeeper's data, and loads it", "zxid", fmt.Sprintf("%#x", t.zxid))
	if err := s.admin.LoadTree(ctx, t.parts); err != nil && ctx.Err() == nil {
		s.log.Error("ZooKeeper's data cannot be loaded", "error", err)
	}
}
