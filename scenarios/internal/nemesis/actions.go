package nemesis

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// perform carries out a scheduled action of the scenario that is due, such as a crash or a partition.
func (n *Nemesis) perform(action spec.Action) error {
	switch a := action.(type) {
	case spec.Partition:
		return n.partition(a)
	case spec.Hold:
		return n.hold(a)
	case spec.Heal:
		return n.heal(a)
	case spec.LinksChange:
		return n.changeLinks(a)
	case spec.Crash:
		return n.crash(a)
	case spec.NodeFault:
		i := a.Injection()
		if i.End.Kind == "" {
			return n.injectAt(i.Node, i.Start)
		}
		return n.injectTemporary(i.Node, i.For, i.Start, i.End)
	case spec.DiskFault:
		return n.injectDiskFault(a)
	case spec.Edit:
		return n.editConfig(a)
	case spec.Reconfigure:
		n.reconfigure(a)
		return nil
	case spec.Handover:
		n.operator.transferLeadership(a.To)
		return nil
	case spec.Core:
		return n.keepOnlyCore(a)
	case spec.Deliver:
		return n.deliverOldestMessage(a)
	case spec.Fire:
		return n.fireTimer(a)
	case spec.Fsync:
		return n.completeFsync(a)
	}
	panic(fmt.Sprintf("nemesis: unknown action %T", action))
}

// injectAt injects a fault at the target, which is a node or a role such as "leader". It does
// nothing if no node has that role.
func (n *Nemesis) injectAt(target spec.Target, fault sim.Fault) error {
	if fault.Node = n.resolve(target); fault.Node == 0 {
		return nil
	}
	return n.backend.InjectFault(fault)
}

// injectAll injects the faults in order, and stops at the first error.
func (n *Nemesis) injectAll(faults ...sim.Fault) error {
	for _, fault := range faults {
		if err := n.backend.InjectFault(fault); err != nil {
			return err
		}
	}
	return nil
}

// faultSite identifies the temporary faults that override each other, namely those of the same
// kind at the same node.
type faultSite struct {
	kind sim.FaultKind
	node protocols.NodeID
}

// activeFault is a temporary fault that has started and not yet ended.
type activeFault struct {
	id    int
	fault sim.Fault
}

// injectTemporary injects startFault at the target node now. It schedules endFault, which undoes
// startFault, to follow after the given duration. If several faults of one kind overlap at a node,
// the latest applies. When the latest ends, the previous one applies again.
func (n *Nemesis) injectTemporary(target spec.Target, duration time.Duration, startFault, endFault sim.Fault) error {
	node := n.resolve(target)
	if node == 0 {
		return nil
	}
	startFault.Node, endFault.Node = node, node
	site, id := faultSite{startFault.Kind, node}, n.nextID()
	n.activeFaults[site] = append(n.activeFaults[site], activeFault{id, startFault})
	n.scheduleEnd(duration, func() error {
		active := n.activeFaults[site]
		isLatest := active[len(active)-1].id == id
		active = slices.DeleteFunc(active, func(f activeFault) bool { return f.id == id })
		n.activeFaults[site] = active
		switch {
		case !isLatest:
			return nil
		case len(active) > 0:
			return n.backend.InjectFault(active[len(active)-1].fault)
		}
		return n.backend.InjectFault(endFault)
	})
	return n.backend.InjectFault(startFault)
}

// crash stops a node now, or arranges for it to stop at one of its next fsyncs.
func (n *Nemesis) crash(c spec.Crash) error {
	node := n.resolve(c.Node)
	if node == 0 {
		return nil
	}
	fault := sim.Fault{Kind: sim.CrashNode, Node: node, Keep: int(c.Keep), Torn: c.Torn, Power: c.Power}
	if c.OnFsync > 0 {
		fault.Kind, fault.Count, fault.Before = sim.CrashAtSync, uint64(c.OnFsync), !c.AfterFsync
	}
	if c.Keep == spec.KeepRandom {
		fault.Keep = n.drawSurvivingWrites(node, c.OnFsync > 0)
	}
	if n.world.Nodes[node-1].Up { // Another fault is responsible for a node that is already down.
		n.scheduleEnd(c.For, func() error { return n.backend.InjectFault(sim.Fault{Kind: sim.RestartNode, Node: node}) })
	}
	return n.backend.InjectFault(fault)
}

// drawSurvivingWrites chooses at random how many of a node's unsynced disk writes survive its
// crash. A snapshot that is being written counts as one write. isDelayed is true if the crash will
// happen only at a later fsync. The result may then exceed the current number of unsynced writes,
// because the node may issue more before it crashes.
func (n *Nemesis) drawSurvivingWrites(node protocols.NodeID, isDelayed bool) int {
	const typicalUnsynced = 3 // A node rarely has more unsynced writes than this.
	disk := &n.world.Nodes[node-1].Disk
	unsynced := disk.Unsynced()
	if disk.SavesSnapshot(unsynced) {
		unsynced++
	}
	if files := n.world.Nodes[node-1].Files(); files != nil {
		unsynced = files.UnsyncedChanges()
	}
	if isDelayed {
		unsynced = max(unsynced, typicalUnsynced)
	}
	return int(network.Below(&n.random, uint64(unsynced)+1))
}

// injectDiskFault injects any disk fault except the replacement of a disk, which
// prepareDiskReplacement handles.
func (n *Nemesis) injectDiskFault(f spec.DiskFault) error {
	switch {
	case f.Slow != nil:
		return n.injectTemporary(f.Node, f.For, sim.Fault{Kind: sim.SlowDisk, By: *f.Slow}, sim.Fault{Kind: sim.SlowDisk})
	case f.Hung:
		return n.injectTemporary(f.Node, f.For, sim.Fault{Kind: sim.HangDisk, On: true}, sim.Fault{Kind: sim.HangDisk})
	case f.Full:
		return n.injectTemporary(f.Node, f.For, sim.Fault{Kind: sim.FillDisk, On: true}, sim.Fault{Kind: sim.FillDisk})
	case f.FailFsync:
		return n.injectAt(f.Node, sim.Fault{Kind: sim.FailFsync})
	case f.CorruptsData():
		return n.corruptDisk(f)
	}
	return n.swapDisks(f)
}

// corruptDisk makes a node's metadata, its snapshot or some random log records unreadable.
func (n *Nemesis) corruptDisk(f spec.DiskFault) error {
	node := spec.Target{Node: n.resolve(f.Node)}
	switch {
	case f.IfRecoverable && !n.canLoseDisk(node.Node):
		return nil
	case f.Rot.Part == spec.RotMeta:
		return n.injectAt(node, sim.Fault{Kind: sim.CorruptMeta})
	case f.Rot.Part == spec.RotSnapshot:
		return n.injectAt(node, sim.Fault{Kind: sim.CorruptSnapshot})
	}
	var err error
	for range f.Rot.Records {
		err = cmp.Or(err, n.injectAt(node, sim.Fault{Kind: sim.CorruptRecord, Count: n.random.Uint64()}))
	}
	return err
}

// prepareDiskReplacement returns a function that stops a node and replaces its disk, by an empty one
// or by an older copy. The function is to be called at the given time.
//
// If f needs a backup, the disks of all nodes are copied ahead of time; f.Older says how long
// before the fault. All are copied because f may name a role such as "leader", whose node is not
// known until f is due.
func (n *Nemesis) prepareDiskReplacement(at time.Duration, f spec.DiskFault) func() error {
	backups := make([]protocols.Disk, len(n.world.Nodes))
	if f.Older > 0 {
		n.schedule(task{at: max(0, at-f.Older), do: func() error {
			for i := range backups {
				cell := &n.world.Nodes[i]
				backups[cell.DiskOf-1] = cell.Disk.Copy()
				if files := cell.Files(); files != nil { // The copy holds what the end of the process would leave.
					backups[cell.DiskOf-1].Meta = files.FilesAfterCrash(0, false, 0, false)
				}
			}
			return nil
		}})
	}
	return func() error {
		node := n.resolve(f.Node)
		if node == 0 || f.IfRecoverable && !n.canLoseDisk(node) {
			return nil
		}
		return n.injectAll(
			sim.Fault{Kind: sim.CrashNode, Node: node},
			sim.Fault{Kind: sim.LoseDisk, Node: node, By: f.Older, Disk: backups[node-1], Unnoticed: f.Unnoticed},
		)
	}
}

// swapDisks stops two nodes and gives each the disk of the other.
func (n *Nemesis) swapDisks(f spec.DiskFault) error {
	node, peer := n.resolve(f.Node), n.resolve(f.Exchanged)
	if node == 0 || peer == 0 || node == peer {
		return nil
	}
	return n.injectAll(
		sim.Fault{Kind: sim.CrashNode, Node: node},
		sim.Fault{Kind: sim.CrashNode, Node: peer},
		sim.Fault{Kind: sim.ExchangeDisks, Node: node, Peer: peer},
	)
}

// canLoseDisk reports whether enough other nodes have intact disks for the protocol to restore
// node's data if its disk is lost.
func (n *Nemesis) canLoseDisk(node protocols.NodeID) bool {
	var intact []protocols.NodeID
	for i := range n.world.Nodes {
		cell := &n.world.Nodes[i]
		isHalted := cell.Up && n.config.Faults.IsDown(cell.ID)
		isDamaged := cell.Disk.Durable.DescribeDamage() != "" || n.config.Faults.NeedsRepair(cell.ID, n.world.Now)
		if cell.ID != node && !isHalted && !isDamaged {
			intact = append(intact, cell.ID)
		}
	}
	setup, all := n.world.Setup(), append(slices.Clone(intact), node)
	return !slices.ContainsFunc(n.config.Membership.Possible(), func(members []protocols.NodeID) bool {
		return !setup.Protocol.GuaranteesRepair(setup.Parameters, members, all, intact)
	})
}

// editConfig simulates an operator who edits a node's configuration file. The node reads the new
// configuration at its next start. If the edit omits some peers, the node's links to them are cut
// at once.
func (n *Nemesis) editConfig(e spec.Edit) error {
	node := n.resolve(e.Node)
	if node == 0 {
		return nil
	}
	edit := sim.Fault{Kind: sim.EditConfig, Node: node, Edit: sim.Edit{Tick: e.Tick, Parameters: e.Parameters, Newer: e.Newer}}
	cut := sim.Fault{Kind: sim.CutLinks, Cut: fmt.Sprintf("peers of %d", node)}
	if e.Peers != nil {
		peers := n.resolveAll(e.Peers)
		for id := protocols.NodeID(1); int(id) <= n.world.Setup().Servers(); id++ {
			if id == node || slices.Contains(peers, id) {
				edit.Edit.Peers = append(edit.Edit.Peers, id)
			} else {
				cut.Pairs = append(cut.Pairs, pairsAmong([]protocols.NodeID{node, id})...)
			}
		}
	}
	if err := errors.Join(n.healCut(cut.Cut), n.backend.InjectFault(edit)); err != nil || cut.Pairs == nil {
		return err
	}
	return n.backend.InjectFault(cut)
}

// deliverOldestMessage delivers the oldest message in flight on a link now, if there is one.
func (n *Nemesis) deliverOldestMessage(d spec.Deliver) error {
	from, to := n.resolve(d.Link.From), n.resolve(d.Link.To)
	if from == 0 || to == 0 || from == to {
		return nil
	}
	queue := n.world.Network.Link(from, to).Queue
	if len(queue) == 0 {
		return nil
	}
	_, err := n.config.Simulator.Choose(sim.Choice{Kind: sim.Deliver, Node: from, Peer: to, ID: queue[0].ID})
	return err
}

// fireTimer fires the named timer of a node now, if that timer is set.
func (n *Nemesis) fireTimer(f spec.Fire) error {
	node := n.resolve(f.Node)
	if node == 0 {
		return nil
	}
	timers := n.world.Nodes[node-1].Timers
	if f.Timer == spec.AnyName && len(timers) > 0 {
		f.Timer = timers[network.Below(&n.random, uint64(len(timers)))].Timer.Name
	}
	for _, armed := range timers {
		if armed.Timer.Name == f.Timer {
			_, err := n.config.Simulator.Choose(sim.Choice{Kind: sim.Fire, Node: node, ID: armed.ID})
			return err
		}
	}
	return nil
}

// completeFsync completes the running fsync of a node now, if there is one.
func (n *Nemesis) completeFsync(f spec.Fsync) error {
	node := n.resolve(f.Node)
	if node == 0 {
		return nil
	}
	_, err := n.config.Simulator.Choose(sim.Choice{Kind: sim.Sync, Node: node})
	return err
}
