package nodetrace

import (
	"testing"
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/sim"
)

func TestLostFsyncIsAViolation(t *testing.T) {
	for _, c := range []struct {
		name string
		// damage changes the disk of a crashed node. earlier is the same disk half a second before.
		damage func(disk *protocols.Disk, earlier protocols.Disk)
		// replaced is how often the disk was replaced on purpose.
		replaced int
		want     verdict.Status
	}{
		{"nothing", func(*protocols.Disk, protocols.Disk) {}, 0, verdict.Holds},
		{"the last record", func(d *protocols.Disk, _ protocols.Disk) { d.Log = d.Log[:len(d.Log)-1] }, 0, verdict.Violated},
		{"half a second", func(d *protocols.Disk, earlier protocols.Disk) { *d = earlier }, 1, verdict.Violated},
		{"the metadata", func(d *protocols.Disk, _ protocols.Disk) { d.Meta = nil }, 0, verdict.Violated},
		{"a rollback that peers detect", func(d *protocols.Disk, earlier protocols.Disk) { *d = earlier; d.Serial = 7 }, 0, verdict.Violated},
		{"everything", func(d *protocols.Disk, _ protocols.Disk) { *d = protocols.Disk{Serial: 7, First: 1} }, 0, verdict.Violated},
		{"an older copy, on purpose", func(d *protocols.Disk, earlier protocols.Disk) { *d = earlier; d.Serial = 7 }, 1, verdict.Holds},
	} {
		for _, protocol := range []string{"zab", "paxos"} {
			w := newTestCluster(t, protocol, "", 1, nil)
			for node := range protocols.NodeID(clusterSize) {
				w.injectFault(sim.Fault{Kind: sim.RestartNode, Node: node + 1})
			}
			w.wait(time.Second)
			disk := &w.sim.World.Nodes[2].Disk
			earlier := disk.Image()
			w.wait(500 * time.Millisecond)
			w.injectFault(sim.Fault{Kind: sim.CrashNode, Node: 3})
			c.damage(&disk.Durable, earlier)
			w.injectFault(sim.Fault{Kind: sim.RestartNode, Node: 3})

			report := checkTraces(t, w.traces())
			if got := report.FsyncVerdict(map[protocols.NodeID]int{3: c.replaced}); got.Status != c.want || !report.MissingRecords.IsZero() {
				t.Errorf("%s loses %s: %+v, want %s; %s", protocol, c.name, got, c.want, report.MissingRecords)
			}
		}
	}
}
