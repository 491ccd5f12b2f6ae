package nodetrace

import (
	"testing"

	"quorumlab/protocols"
)

// The first snapshot is needed, and the others are redundant. Every other one leaves the log empty.
func TestRestartMayLackOnlyRedundantSnapshots(t *testing.T) {
	const snapshots = 7
	for kept := range snapshots + 1 {
		n := &node{disk: newDiskModel(protocols.Disk{})}
		var found protocols.Disk
		for i := 1; i <= snapshots; i++ {
			record := protocols.Append{Record: i}
			save := protocols.SaveSnapshot{Snapshot: i, Before: uint64(2*i + i%2), Redundant: i > 1}
			n.disk.Pending = append(n.disk.Pending, protocols.Persist{Mark: uint64(i), Writes: []protocols.Write{record, record, save}})
			found.Apply(record)
			found.Apply(record)
			if i <= kept {
				found.Apply(save)
			}
		}
		n.disk.completeWrites(snapshots - 1)
		if n.classifyDisk(&found); n.hasUnexplainedDisk != (kept == 0) {
			t.Errorf("with %d of %d snapshots, the disk is unexplained: %t", kept, snapshots, n.hasUnexplainedDisk)
		}
	}
}
