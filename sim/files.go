package sim

import "quorumlab/protocols"

// This file handles the crashes of nodes that have a file system (protocols.FileSystemNode). Such a
// node works out by itself what survives, and its Disk only times its fsyncs and stores the result.

// Files returns the machine's node if it is up and has a file system, and otherwise nil.
func (m *Machine) Files() protocols.FileSystemNode {
	if node, is := m.Node.(protocols.FileSystemNode); is && node.HasFiles() {
		return node
	}
	return nil
}

// crashOfFiles returns the event by which the fault f crashes a node that has a file system.
func crashOfFiles(node protocols.FileSystemNode, f *Fault) Choice {
	c := Choice{Kind: Crash, Node: f.Node}
	if f.Kind == CrashAtSync && !f.Before {
		c.ID = SyncCompleted
	}
	if !f.Power {
		return c
	}
	if c.ID, c.Keep = c.ID+PowerLost, uint32(node.UnsyncedChanges()); f.Keep >= 0 && f.Keep < int(c.Keep) {
		if c.Keep = uint32(f.Keep); f.Torn {
			c.ID += Torn
		}
	}
	return c
}

// syncingMark returns the mark of the last batch that the fsync in progress covers, or 0 if there
// is no such fsync.
func (d *Disk) syncingMark() uint64 {
	if d.Syncing == 0 {
		return 0
	}
	return d.Pending[d.Syncing-1].Mark
}

// crashFiles stores on the disk what the crash c leaves of a node's files.
func (d *Disk) crashFiles(node protocols.FileSystemNode, c Choice) {
	var synced uint64
	if c.ID&SyncCompleted != 0 {
		synced = d.syncingMark()
	}
	d.Crash(0, false)
	d.Durable.Apply(protocols.SetMeta{Meta: node.FilesAfterCrash(synced, c.ID&PowerLost != 0, int(c.Keep), c.ID&Torn != 0)})
}
