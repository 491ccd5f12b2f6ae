package sim

import (
	"maps"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
)

// Fault starts or ends one disturbance of a run, such as a crash or a partition. The documentation
// of each FaultKind names the fields that it uses.
type Fault struct {
	// Kind says what happens.
	Kind FaultKind `json:"kind"`
	// Node is the affected node.
	Node protocols.NodeID `json:"node,omitzero"`
	// Peer is the node with which Node exchanges disks.
	Peer protocols.NodeID `json:"peer,omitzero"`
	// Pairs holds the affected links. For HealLinks and SetLinks, nil means all links.
	Pairs []network.Pair `json:"pairs,omitempty"`
	// Cut names the partition that CutLinks starts and HealLinks ends. If it is "", HealLinks heals
	// Pairs in every partition.
	Cut string `json:"cut,omitzero"`
	// By is an added delay, the size of a clock's jump, or the age of a restored disk.
	By time.Duration `json:"by,omitzero"`
	// Drift is a clock's new drift in parts per million.
	Drift int64 `json:"drift,omitzero"`
	// Keep is the number of unsynced writes that survive a crash. With -1 all survive, and so does a
	// snapshot in progress.
	Keep int `json:"keep,omitzero"`
	// Torn is true if the first write that does not survive a crash was partly written.
	Torn bool `json:"torn,omitzero"`
	// Before makes CrashAtSync crash the node before the fsync completes, instead of just after.
	Before bool `json:"before,omitzero"`
	// Power is true if a crash is a power loss of the whole machine, and false if only the process
	// dies.
	Power bool `json:"power,omitzero"`
	// Count is the number of the fsync at which CrashAtSync crashes the node, where 1 is the next. For
	// CorruptRecord it is the offset of the record in the log.
	Count uint64 `json:"count,omitzero"`
	// On is true to start FillDisk or HangDisk, and false to end it.
	On bool `json:"on,omitzero"`
	// Conditions are the new conditions for SetLinks.
	Conditions network.Conditions `json:"conditions,omitzero"`
	// Disk is the content of the disk after LoseDisk: empty, or a copy that is By old.
	Disk protocols.Disk `json:"disk,omitzero"`
	// Edit is the change that EditConfig makes.
	Edit Edit `json:"edit,omitzero"`
}

// Edit describes how a node's configuration differs from the one with which its cluster was
// bootstrapped.
type Edit struct {
	// Tick is the new length of a tick, or 0 if that is unchanged.
	Tick time.Duration `json:"tick,omitzero"`
	// Parameters holds the changed parameters of the protocol.
	Parameters map[string]string `json:"parameters,omitempty"`
	// Peers holds the nodes that the configuration lists, including the node itself, or is nil if the
	// list is unchanged. It does not change who votes, unless Setup.SkipConfigCheck is set.
	Peers []protocols.NodeID `json:"peers,omitempty"`
	// Newer makes the node behave like a newer version of the program; see Setup.FromNewer.
	Newer bool `json:"newer,omitzero"`
}

// FaultKind is the type of a Fault. Its value is the name that traces use.
type FaultKind string

// These are the kinds of fault.
const (
	// CutLinks starts the partition named Cut, which cuts Pairs.
	CutLinks FaultKind = "cut"
	// HealLinks ends the partition named Cut, or heals Pairs.
	HealLinks FaultKind = "heal"
	// SetLinks gives Pairs new Conditions.
	SetLinks FaultKind = "links"
	// BreakStream breaks the connections of Pairs, and loses all messages in flight on them.
	BreakStream FaultKind = "break"
	// CrashNode stops Node, as Keep, Torn and Power describe.
	//
	// When only the process dies, its machine closes the connections. Its messages still arrive, and
	// its peers learn of the crash after Config.DialTimeout, or Config.StreamTimeout later if a
	// partition is in the way.
	//
	// After a power loss, a suffix of its messages is lost and the connections are half open. A peer
	// finds out only when it sends and gets no answer for Config.StreamTimeout, when the restarted
	// machine resets the connection, or when the node reconnects.
	CrashNode FaultKind = "crash"
	// CrashAtSync is a CrashNode that waits for the fsync selected by Count and Before.
	CrashAtSync FaultKind = "crash-at-sync"
	// RestartNode starts Node, and cancels any CrashAtSync or FailFsync that is waiting for it.
	RestartNode FaultKind = "restart"
	// PauseNode stops Node from handling events.
	PauseNode FaultKind = "pause"
	// ResumeNode ends a pause of Node.
	ResumeNode FaultKind = "resume"
	// SlowNode makes every step of Node take the time By. A By of 0 ends the fault.
	SlowNode FaultKind = "slow"
	// JumpClock moves Node's clock by By.
	JumpClock FaultKind = "clock-jump"
	// DriftClock sets the Drift of Node's clock.
	DriftClock FaultKind = "clock-drift"
	// SlowDisk adds By to every fsync of Node. A By of 0 ends the fault.
	SlowDisk FaultKind = "disk-slow"
	// HangDisk keeps Node's fsyncs from returning while On is true, even across restarts.
	HangDisk FaultKind = "disk-hung"
	// FillDisk makes Node's fsyncs fail while On is true.
	FillDisk FaultKind = "disk-full"
	// FailFsync makes Node's next fsync fail.
	FailFsync FaultKind = "disk-eio"
	// CorruptRecord makes the log record of Node that Count selects unreadable (bit rot).
	CorruptRecord FaultKind = "disk-rot"
	// CorruptMeta makes Node's metadata unreadable.
	CorruptMeta FaultKind = "disk-rot-meta"
	// CorruptSnapshot makes Node's snapshot unreadable.
	CorruptSnapshot FaultKind = "disk-rot-snapshot"
	// LoseDisk replaces the disk of Node, which must be down, with Disk.
	LoseDisk FaultKind = "disk-lost"
	// ExchangeDisks swaps the disks of Node and Peer, which must both be down. Neither node starts
	// until it gets its own disk back, or a new one.
	ExchangeDisks FaultKind = "disks-exchanged"
	// EditConfig applies Edit to the configuration of Node from its next start on. The node refuses to
	// start if the result is invalid or changes a fixed setting (protocols.Protocol.FixedSettings).
	EditConfig FaultKind = "edit"
)

// injectFault applies the part of a fault that changes the world's state. The Simulator handles the
// part that affects scheduling.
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
		w.machine(f.Node).Clock.Jump(w.Now, f.By)
	case DriftClock:
		w.machine(f.Node).Clock.SetDrift(w.Now, f.Drift)
	case HangDisk:
		w.machine(f.Node).Disk.Hung = f.On
	case FillDisk:
		w.machine(f.Node).Disk.Full = f.On
	case FailFsync:
		w.machine(f.Node).Disk.Failing = true
	case CorruptRecord:
		step.Done = w.machine(f.Node).Disk.CorruptRecord(f.Count) != 0
	case CorruptMeta:
		step.Done = w.machine(f.Node).Disk.CorruptMeta()
	case CorruptSnapshot:
		step.Done = w.machine(f.Node).Disk.CorruptSnapshot()
	case LoseDisk:
		machine := w.machine(f.Node)
		if step.Done = !machine.Up; step.Done {
			machine.Disk.Replace(f.Disk)
			machine.DiskOf = machine.ID
		}
	case ExchangeDisks:
		a, b := w.machine(f.Node), w.machine(f.Peer)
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

// heal ends the partition that the fault names, or heals the links that it lists, or else heals all
// links.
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
