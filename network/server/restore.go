package server

import (
	"os"
	"path/filepath"

	"quorumlab/network/tcp"
	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// awaitsRestoreFile returns the path of a marker file that exists while a new, empty node waits for
// a backup to be restored into it. During that time the node serves no clients. The file keeps that
// so across a restart, even if the setting awaitRestore, which began the wait, has been removed
// from the configuration.
func (s *server) awaitsRestoreFile() string { return filepath.Join(s.config.Data, "awaiting-restore") }

// awaitsBackupFile returns the path of a second marker, which says that the setting began the wait. Without it,
// a node whose setting is removed too early would take a stale copy of ZooKeeper's data in place of the backup.
func (s *server) awaitsBackupFile() string { return filepath.Join(s.config.Data, "awaiting-backup") }

// awaitsBackup reports whether a node that waits for data has been told that a backup will come.
func (s *server) awaitsBackup() bool {
	_, err := os.Stat(s.awaitsBackupFile())
	return err == nil || s.config.AwaitRestore
}

// beginAwaitingRestore makes the node reject clients until a backup has been restored into the
// cluster.
func (s *server) beginAwaitingRestore() error {
	s.log.Warn("the node accepts no clients until a backup has been restored", "hint", "if the cluster has its data already, wait for this node to catch up; "+
		"otherwise run quorumlab cluster restore FILE --servers ADMIN_ADDRESS; to serve an empty tree instead, on every server "+
		"remove "+s.config.SettingSyntax("awaitRestore", "true")+", delete "+s.awaitsRestoreFile()+" and restart the node")
	if err := s.rejectClientsUntilRestored(); err != nil || !s.config.AwaitRestore {
		return err
	}
	return failure(wal.CreateEmptyFile(s.files, s.awaitsBackupFile()))
}

// rejectClientsUntilRestored makes the node reject clients, also after a restart, until onRestored.
func (s *server) rejectClientsUntilRestored() error {
	s.awaitsRestore.Store(true)
	return failure(wal.CreateEmptyFile(s.files, s.awaitsRestoreFile()))
}

// observeTree ends the wait for data once the tree has any, because nothing can be loaded into it then. A node
// that still offers a copy of ZooKeeper's data keeps it until the protocol has withdrawn the offer.
func (s *server) observeTree(step tcp.Step) {
	if !s.awaitsRestore.Load() || s.takeover.Load() != nil {
		return
	}
	if replica, ok := protocols.As[protocols.Replica](step.Node); ok && !replica.StateMachine().(*tree.Tree).CanLoad() {
		s.onRestored()
	}
}

// onRestored makes the node accept clients. The node's event loop calls it when the tree of znodes has
// a complete backup, or other data.
func (s *server) onRestored() {
	if s.port != nil {
		s.port.ObserveRestore()
	}
	if !s.awaitsRestore.Swap(false) {
		return
	}
	s.takeover.Store(nil)
	file := s.awaitsRestoreFile()
	secondFile := s.awaitsBackupFile()
	go func() { // If the file stays, the next start finds the restored tree and removes it then.
		os.Remove(secondFile) // It means nothing without the first.
		if err := os.Remove(file); err != nil {
			s.log.Warn("a file cannot be removed", "error", err)
		}
	}()
}
