package sim

import (
	"maps"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
)

// Fault is one change of the environment, or its end. Everything that strikes
// a run is one of these, at an instant that the caller chooses.
type Fault struct {
	Kind FaultKind        `json:"kind"`
	Node protocols.NodeID `json:"node,omitzero"`
	// Peer is the node that Node swaps disks with.
	Peer protocols.NodeID `json:"peer,omitzero"`
	// Pairs are the ordered pairs that CutLinks, HealLinks and SetLinks affect; nil means
	// all, but for a cut it means none.
	Pairs []network.Pair `json:"pairs,omitempty"`
	// Cut names what CutLinks cuts, so that HealLinks heals just that. ""
	// in HealLinks heals whatever cuts the pairs.
	Cut string `json:"cut,omitzero"`
	// By is a delay, a jump or an age, Drift a clock's new rate (parts per million).
	By    time.Duration `json:"by,omitzero"`
	Drift int64         `json:"drift,omitzero"`
	// Keep is how many unforced writes a crash keeps; -1: all, and a redundant snapshot, too.
	Keep int `json:"keep,omitzero"`
	// Torn: the write after them is torn. Before applies to CrashAtSync.
	Torn   bool `json:"torn,omitzero"`
	Before bool `json:"before,omitzero"`
	// Power: the node has lost power; see CrashNode.
	Power bool `json:"power,omitzero"`
	// Count is the number of forces until CrashAtSync (1: the next), or the
	// position of RotRecord.
	Count uint64 `json:"count,omitzero"`
	// On switches FillDisk and HangDisk.
	On bool `json:"on,omitzero"`
	// Conditions are what SetLinks sets.
	Conditions network.Conditions `json:"conditions,omitzero"`
	// Disk replaces the disk that LoseDisk removes: it is empty, or holds what the disk
	// held By ago.
	Disk protocols.Disk `json:"disk,omitzero"`
	// Edit is what EditConfig changes.
	Edit Edit `json:"edit,omitzero"`
}

// Edit is how a node's configuration differs from the one with which its cluster began.
type Edit struct {
	// Tick is 0 if it is unchanged.
	Tick       time.Duration     `json:"tick,omitzero"`
	Parameters map[string]string `json:"parameters,omitempty"`
	// Peers are the nodes that its file names, itself included; nil if that is unchanged. They
	// do not change who votes, except with Setup.Trusting.
	Peers []protocols.NodeID `json:"peers,omitempty"`
	// Newer runs a newer version of the program: see Setup.FromNewer.
	Newer bool `json:"newer,omitzero"`
}

// FaultKind names a Fault in traces.
type FaultKind string

// The kinds of fault. Each lists the fields that it uses.
//
// When a process crashes, its machine closes its connections: what it had sent still
// arrives, and its peers learn of the crash after Config.DialTimeout, or
// Config.StreamTimeout later if a cut blocks the notice. When the machine loses power, a
// suffix of what the process had sent is lost, and its peers are not notified: the
// connection is half open. A peer finds out only when it sends and gets no answer for
// Config.StreamTimeout, when the rebooted machine tells it that there is no such
// connection, or when the node reconnects.
const (
	CutLinks    FaultKind = "cut"           // Pairs, Cut
	HealLinks   FaultKind = "heal"          // Pairs, Cut
	SetLinks    FaultKind = "links"         // Pairs, Conditions
	BreakStream FaultKind = "break"         // Pairs; all in flight is lost
	CrashNode   FaultKind = "crash"         // Node, Keep, Torn, Power
	CrashAtSync FaultKind = "crash-at-sync" // Node, Count, Before, Keep, Torn, Power
	RestartNode FaultKind = "restart"       // Node; no CrashAtSync or FailForce waits any more
	PauseNode   FaultKind = "pause"         // Node
	ResumeNode  FaultKind = "resume"        // Node
	SlowNode    FaultKind = "slow"          // Node, By a step; 0 ends it
	JumpClock   FaultKind = "clock-jump"    // Node, By
	DriftClock  FaultKind = "clock-drift"   // Node, Drift
	SlowDisk    FaultKind = "disk-slow"     // Node, By a force; 0 ends it
	HangDisk    FaultKind = "disk-hung"     // Node, On; it outlasts restarts
	FillDisk    FaultKind = "disk-full"     // Node, On
	FailForce   FaultKind = "disk-eio"      // Node: the next force fails
	RotRecord   FaultKind = "disk-rot"      // Node, Count
	RotMeta     FaultKind = "disk-rot-meta"
	RotSnapshot FaultKind = "disk-rot-snapshot"
	LoseDisk    FaultKind = "disk-lost" // Node, if it is down: it will boot with an empty disk, or By and Disk
	// ExchangeDisks swaps the disks of Node and Peer, if both are down: neither boots until
	// it has its own disk back, or another one.
	ExchangeDisks FaultKind = "disks-exchanged"
	// EditConfig gives Node the configuration that Edit describes, from its next boot on. It does not
	// boot with one that is invalid or has other terms (protocols.Protocol.FixedSettings).
	EditConfig FaultKind = "edit"
)

// injectFault applies the part of a fault that changes the world.
func (w *World) injectFault(f *Fault, step *Step) {
	step.reset()
	step.Choice, step.Fault, step.Done = Choice{}, f, true
	switch f.Kind {
	case CutLinks:
		if err := w.Network.Cut(f.Cut, f.Pairs); err != nil {
			panic("sim: " + err.Error())
		}
	case HealLinks:
		w.heal(f)
	case JumpClock:
		w.cell(f.Node).Clock.Jump(w.Now, f.By)
	case DriftClock:
		w.cell(f.Node).Clock.SetDrift(w.Now, f.Drift)
	case HangDisk:
		w.cell(f.Node).Disk.Hung = f.On
	case FillDisk:
		w.cell(f.Node).Disk.Full = f.On
	case FailForce:
		w.cell(f.Node).Disk.Failing = true
	case RotRecord:
		step.Done = w.cell(f.Node).Disk.Rot(f.Count) != 0
	case RotMeta:
		step.Done = w.cell(f.Node).Disk.RotMeta()
	case RotSnapshot:
		step.Done = w.cell(f.Node).Disk.RotSnapshot()
	case LoseDisk:
		cell := w.cell(f.Node)
		if step.Done = !cell.Up; step.Done {
			cell.Disk.Replace(f.Disk)
			cell.DiskOf = cell.ID
		}
	case ExchangeDisks:
		a, b := w.cell(f.Node), w.cell(f.Peer)
		if step.Done = !a.Up && !b.Up; step.Done {
			a.Disk.Durable, a.DiskOf, b.Disk.Durable, b.DiskOf = b.Disk.Durable, b.DiskOf, a.Disk.Durable, a.DiskOf
		}
	case EditConfig:
		edits := map[protocols.NodeID]Edit{}
		maps.Copy(edits, w.edits)
		edits[f.Node] = f.Edit
		w.edits = edits
	}
}

// heal restores links: those of one cut, of some pairs, or all.
func (w *World) heal(f *Fault) {
	switch {
	case f.Cut != "":
		w.Network.Heal(f.Cut)
	case f.Pairs != nil:
		w.Network.HealLinks(f.Pairs)
	default:
		w.Network.HealAll()
	}
}
