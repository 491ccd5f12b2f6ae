package sim

import (
	"maps"
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
)

// Fault starts or ends one disturbance of a simulation, such as a crash or a partition. The
// documentation of each FaultKind names the fields that it uses.
type Fault struct {
	// Kind says what happens.
	Kind FaultKind `json:"kind"`
	// Node is the affected node.
	Node protocols.NodeID `json:"node,omitzero"`
	// Peer is the second node, if the fault swaps the disks of two nodes.
	Peer protocols.NodeID `json:"peer,omitzero"`
	// Pairs holds the affected network links, as pairs of nodes. For HealLinks and SetLinks, nil
	// means all links.
	Pairs []network.Pair `json:"pairs,omitempty"`
	// Cut names the partition that CutLinks starts and HealLinks ends. If it is "", HealLinks heals
	// Pairs in every partition. Cut also names the hold that HoldLinks starts and ReleaseLinks ends.
	Cut string `json:"cut,omitzero"`
	// By is an added delay, the size of a clock's jump, or the age of a restored disk.
	By time.Duration `json:"by,omitzero"`
	// Drift is a clock's new drift in parts per million.
	Drift int64 `json:"drift,omitzero"`
	// Keep is the number of unsynced writes that survive a crash. With -1 all survive, and so does
	// a snapshot that is being written in the background.
	Keep int `json:"keep,omitzero"`
	// Torn is true if the first write that does not survive a crash was partly written.
	Torn bool `json:"torn,omitzero"`
	// Before makes CrashAtSync crash the node before the fsync completes, instead of just after.
	Before bool `json:"before,omitzero"`
	// Power is true if a crash is a power loss of the whole machine, and false if only the process
	// dies.
	Power bool `json:"power,omitzero"`
	// Count is, for CrashAtSync, the number of the fsync at which the node crashes, where 1 is the
	// next. For CorruptRecord it is the position of the record in the log, from 0. For HoldLinks it
	// is the most messages that are held on each link, or 0 for no limit.
	Count uint64 `json:"count,omitzero"`
	// Message is the name of the only type of message that HoldLinks holds, or "" for all types.
	Message string `json:"message,omitzero"`
	// Copy makes HoldLinks hold a duplicate of each datagram, and let the original pass.
	Copy bool `json:"copy,omitzero"`
	// On is true to start a full or hung disk (FillDisk, HangDisk), and false to end it.
	On bool `json:"on,omitzero"`
	// Conditions holds the delay, loss and other properties that a SetLinks fault gives to links.
	Conditions network.Conditions `json:"conditions,omitzero"`
	// Disk is the content of the node's disk after a LoseDisk fault: empty, or an old backup.
	Disk protocols.Disk `json:"disk,omitzero"`
	// Unnoticed makes LoseDisk keep the disk's serial number, so that the node does not learn of it.
	Unnoticed bool `json:"unnoticed,omitzero"`
	// Edit is the change that an EditConfig fault makes to the node's configuration.
	Edit Edit `json:"edit,omitzero"`
	// Preemption says how a PreemptNode fault makes goroutines pause.
	Preemption protocols.Preemption `json:"preemption,omitzero"`
}

// Edit describes how a node's configuration differs from the one with which its cluster was
// bootstrapped.
type Edit struct {
	// Tick is the node's new unit of time for the protocol's timeouts, or 0 if that is unchanged.
	Tick time.Duration `json:"tick,omitzero"`
	// Parameters holds the changed parameters of the protocol.
	Parameters map[string]string `json:"parameters,omitempty"`
	// Peers holds the nodes that the edited configuration lists, including the node itself, or is
	// nil if the list is unchanged. The list does not change who votes, unless
	// Setup.SkipConfigCheck turns off the safeguard against mismatched configurations.
	Peers []protocols.NodeID `json:"peers,omitempty"`
	// Newer makes the node behave like a newer version of the software, whose messages have a field
	// and a type that its peers do not know (see Setup.FromNewer).
	Newer bool `json:"newer,omitzero"`
}

// FaultKind is the type of a Fault. Its value is the name that traces use.
type FaultKind string

// These are the kinds of fault.
const (
	// CutLinks starts a network partition that cuts the links Fault.Pairs. Fault.Cut names it.
	CutLinks FaultKind = "cut"
	// HealLinks ends the partition named Fault.Cut or, if that is empty, heals the links
	// Fault.Pairs.
	HealLinks FaultKind = "heal"
	// SetLinks gives the links Fault.Pairs the delay, loss and other properties in
	// Fault.Conditions.
	SetLinks FaultKind = "links"
	// HoldLinks keeps the messages on the links Fault.Pairs in flight until ReleaseLinks. Unlike a
	// partition, it loses nothing and breaks no connection. Fault.Cut names the hold, and
	// Fault.Message, Fault.Count and Fault.Copy narrow it down.
	HoldLinks FaultKind = "hold"
	// ReleaseLinks ends the hold named Fault.Cut on the links Fault.Pairs. Its messages arrive at
	// once.
	ReleaseLinks FaultKind = "release"
	// BreakStream breaks the TCP-like connections between Fault.Pairs, and loses all messages in
	// flight on them.
	BreakStream FaultKind = "break"
	// CrashNode crashes a node. Fault.Keep and Fault.Torn say what happens to its unsynced writes.
	//
	// If Fault.Power is false, only the process dies, and its machine closes the connections. Its
	// messages still arrive, and its peers learn of the crash after Config.DialTimeout, or
	// Config.StreamTimeout later if a partition is in the way.
	//
	// After a power loss, its latest messages may be lost and the connections are half open. A peer
	// finds out only when it sends and gets no answer for Config.StreamTimeout, when the restarted
	// machine resets the connection, or when the node reconnects. A client waits for its timeout.
	CrashNode FaultKind = "crash"
	// CrashAtSync crashes a node at a future fsync, which Fault.Count selects.
	CrashAtSync FaultKind = "crash-at-sync"
	// RestartNode starts a node that is down. It cancels any crash or I/O error that was set for
	// one of the node's future fsyncs.
	RestartNode FaultKind = "restart"
	// PauseNode stops a node from handling events, like SIGSTOP.
	PauseNode FaultKind = "pause"
	// ResumeNode lets a paused node handle events again.
	ResumeNode FaultKind = "resume"
	// SlowNode makes a node take the duration Fault.By to handle each event. A duration of 0 ends
	// the fault.
	SlowNode FaultKind = "slow"
	// PreemptNode makes the goroutines of a protocols.Preemptible pause as Fault.Preemption says. Its zero value
	// ends the fault.
	PreemptNode FaultKind = "preempt"
	// JumpClock moves a node's clock by the duration Fault.By.
	JumpClock FaultKind = "clock-jump"
	// DriftClock makes a node's clock run fast or slow by Fault.Drift.
	DriftClock FaultKind = "clock-drift"
	// SlowDisk adds the duration Fault.By to every fsync of a node. A duration of 0 ends the fault.
	SlowDisk FaultKind = "disk-slow"
	// HangDisk keeps a node's fsyncs from returning, even across restarts. Fault.On starts or ends
	// it.
	HangDisk FaultKind = "disk-hung"
	// FillDisk makes a node's fsyncs fail because the disk is full. Fault.On starts or ends it.
	FillDisk FaultKind = "disk-full"
	// FailFsync makes a node's next fsync fail.
	FailFsync FaultKind = "disk-eio"
	// CorruptRecord makes one record of a node's log unreadable (bit rot). Fault.Count selects it.
	CorruptRecord FaultKind = "disk-rot"
	// CorruptMeta makes the metadata on a node's disk, such as its term and vote, unreadable.
	CorruptMeta FaultKind = "disk-rot-meta"
	// CorruptSnapshot makes the snapshot on a node's disk unreadable.
	CorruptSnapshot FaultKind = "disk-rot-snapshot"
	// LoseDisk replaces the disk of a node, which must be down, with Fault.Disk.
	LoseDisk FaultKind = "disk-lost"
	// ExchangeDisks swaps the disks of Fault.Node and Fault.Peer, which must both be down. Neither
	// node starts until it gets its own disk back, or a new one.
	ExchangeDisks FaultKind = "disks-exchanged"
	// EditConfig applies Fault.Edit to a node's configuration from its next start on. The node
	// refuses to start if the result is invalid or changes a setting on which all nodes must agree.
	EditConfig FaultKind = "edit"
)

// FaultClass is the name by which scenarios and reports allow, require and count faults. A class
// comprises several kinds, such as all that can go wrong with a disk.
type FaultClass string

// These are the classes of fault.
const (
	// FaultPartition cuts links.
	FaultPartition FaultClass = "partition"
	// FaultCrash stops a node and restarts it.
	FaultCrash FaultClass = "crash"
	// FaultPause keeps a node from running for a while.
	FaultPause FaultClass = "pause"
	// FaultSlow makes a node run more slowly.
	FaultSlow FaultClass = "slow"
	// FaultPreempt makes the goroutines of an external program pause.
	FaultPreempt FaultClass = "preempt"
	// FaultClock makes a clock jump or drift.
	FaultClock FaultClass = "clock"
	// FaultDisk makes a disk slow, hang, fail or lose data.
	FaultDisk FaultClass = "disk"
	// FaultLinks changes the delay, the loss or the MTU of links.
	FaultLinks FaultClass = "links"
	// FaultHold keeps messages in flight, to arrive later.
	FaultHold FaultClass = "hold"
	// FaultEdit changes a node's configuration from its next start on.
	FaultEdit FaultClass = "edit"
	// FaultMembership is an operator's request to change the members. It has no FaultKind.
	FaultMembership FaultClass = "membership"
	// FaultHandover is an operator's request to transfer the leadership. It has no FaultKind.
	FaultHandover FaultClass = "handover"
)

// FaultClasses lists the classes of fault that apply to any node, which are all but FaultPreempt.
func FaultClasses() []FaultClass {
	return []FaultClass{
		FaultPartition, FaultCrash, FaultPause, FaultSlow, FaultClock, FaultDisk, FaultLinks, FaultHold,
		FaultMembership, FaultEdit, FaultHandover,
	}
}

// FaultTraits holds the properties of a kind of fault, such as whether it affects links or loses
// data. Code outside the simulator consults them, and so needs no list of the kinds.
type FaultTraits struct {
	// Class is the name under which scenarios and reports count the fault.
	Class FaultClass
	// IsOnLinks is true if the fault affects network links, and false if it affects a node.
	IsOnLinks bool
	// IsInterval is true if the fault stays in effect until it is explicitly ended, as a partition
	// does. The ending is expressed as a second Fault of the same kind; Fault.Starts tells the two
	// apart.
	IsInterval bool
	// OutlastsRestart is true if the fault is a setting of the machine, which a restarted node has too.
	OutlastsRestart bool
	// LosesData is true if the node must get data back from other nodes afterwards.
	LosesData bool
	// IsManual is true if a user may inject the fault while stepping through a run.
	IsManual bool
}

// faultTraits gives the properties of every kind of fault, such as whether it affects links or
// loses data.
var faultTraits = map[FaultKind]FaultTraits{
	CutLinks:        {Class: FaultPartition, IsOnLinks: true, IsManual: true},
	HealLinks:       {Class: FaultPartition, IsOnLinks: true, IsManual: true},
	SetLinks:        {Class: FaultLinks, IsOnLinks: true},
	HoldLinks:       {Class: FaultHold, IsOnLinks: true},
	ReleaseLinks:    {Class: FaultHold, IsOnLinks: true},
	BreakStream:     {Class: FaultLinks, IsOnLinks: true, IsManual: true},
	CrashNode:       {Class: FaultCrash, IsManual: true},
	CrashAtSync:     {Class: FaultCrash},
	RestartNode:     {Class: FaultCrash, IsManual: true},
	PauseNode:       {Class: FaultPause, IsManual: true},
	ResumeNode:      {Class: FaultPause, IsManual: true},
	SlowNode:        {Class: FaultSlow, IsInterval: true, OutlastsRestart: true, IsManual: true},
	PreemptNode:     {Class: FaultPreempt, IsInterval: true, OutlastsRestart: true},
	JumpClock:       {Class: FaultClock, IsManual: true},
	DriftClock:      {Class: FaultClock, OutlastsRestart: true},
	SlowDisk:        {Class: FaultDisk, IsInterval: true, OutlastsRestart: true, IsManual: true},
	HangDisk:        {Class: FaultDisk, IsInterval: true, OutlastsRestart: true, IsManual: true},
	FillDisk:        {Class: FaultDisk, IsInterval: true, OutlastsRestart: true, IsManual: true},
	FailFsync:       {Class: FaultDisk, IsManual: true},
	CorruptRecord:   {Class: FaultDisk, LosesData: true, IsManual: true},
	CorruptMeta:     {Class: FaultDisk, LosesData: true, IsManual: true},
	CorruptSnapshot: {Class: FaultDisk, LosesData: true, IsManual: true},
	LoseDisk:        {Class: FaultDisk, LosesData: true},
	ExchangeDisks:   {Class: FaultDisk},
	EditConfig:      {Class: FaultEdit},
}

// Traits returns the properties of a kind of fault, such as whether it affects links or loses data.
// They are all zero for an unknown kind.
func (k FaultKind) Traits() FaultTraits { return faultTraits[k] }

// Starts reports whether f begins a lasting condition, such as a slow node or a full disk, rather
// than ends it. It is meaningful only for kinds of fault that are switched on and off.
func (f *Fault) Starts() bool { return f.On || f.By > 0 || f.Preemption.Longest > 0 }

// injectFault applies a fault to the state of the simulated network, disks, clocks or
// configurations. Any effect of the fault on the timing of future events is left to the Simulator.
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
			serial := machine.Disk.Durable.Serial
			machine.Disk.Replace(f.Disk)
			if f.Unnoticed {
				machine.Disk.Durable.Serial = serial
			}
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
	case PreemptNode:
		preemptions := map[protocols.NodeID]protocols.Preemption{}
		maps.Copy(preemptions, w.preemptions)
		preemptions[f.Node] = f.Preemption
		w.preemptions = preemptions
		w.preempt(w.machine(f.Node))
	}
}

// preempt tells the node that runs on a machine how its goroutines are to pause.
func (w *World) preempt(machine *Machine) {
	if p, isSet := w.preemptions[machine.ID]; isSet {
		if node, ok := protocols.As[protocols.Preemptible](machine.Node); ok {
			node.Preempt(p)
		}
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

// InjectFault starts or ends a fault, such as a crash or a partition, at the current simulated
// time. The simulation's observers are notified, as for any other event. If the fault restarts a
// node and the node panics, the error is a *Failure.
func (s *Simulator) InjectFault(f Fault) (err error) {
	defer s.recoverPanic(&err)
	switch f.Kind {
	case CrashNode:
		s.crash(&f)
	case RestartNode:
		// Faults that were waiting for an fsync of the previous incarnation are cancelled.
		s.nodes[f.Node-1].pendingCrashes, s.nodes[f.Node-1].hasNoPower = nil, false
		if disk := &s.World.machine(f.Node).Disk; disk.Failing {
			disk.Failing = false
			s.externalChanges = append(s.externalChanges, ExternalChange{After: s.Steps, FailureCancelled: f.Node})
		}
		s.choose(Choice{Kind: Restart, Node: f.Node})
	case PauseNode:
		s.choose(Choice{Kind: Pause, Node: f.Node})
	case ResumeNode:
		s.beginStormPeriod(2 * s.Steps) // The node receives and answers at once what all earlier steps may have sent it.
		s.choose(Choice{Kind: Resume, Node: f.Node})
		s.requeueDeferred(f.Node)
	case BreakStream:
		for _, pair := range f.Pairs {
			s.choose(Choice{Kind: Break, Node: pair.From, Peer: pair.To})
		}
	default:
		s.injectFault(f)
	}
	return s.auditor.failure
}

// injectFault applies a fault: it adjusts the timing of future events, changes the simulated state,
// and tells the simulation's observers. It is not used for crashes, restarts, pauses, resumptions
// or broken connections, which are handled like scheduled events.
func (s *Simulator) injectFault(f Fault) {
	released := 0
	switch f.Kind {
	case CrashAtSync:
		host := &s.nodes[f.Node-1]
		host.pendingCrashes = append(host.pendingCrashes, pendingCrash{fault: f, left: f.Count})
	case SlowNode:
		s.nodes[f.Node-1].slow = f.By
	case SlowDisk:
		s.nodes[f.Node-1].diskSlow = f.By
	case HangDisk:
		if disk := &s.World.machine(f.Node).Disk; disk.Hung && !f.On && disk.Syncing > 0 {
			s.scheduleSync(f.Node)
		}
	case SetLinks:
		s.setLinks(f.Pairs, f.Conditions)
	case HoldLinks:
		s.holdLinks(f)
	case ReleaseLinks:
		released = s.releaseLinks(f.Cut, f.Pairs)
	case DriftClock:
		s.rescheduleTimers(f.Node, f.Drift)
	}
	s.step.Number, s.step.Time = s.Steps+1, s.World.Now
	s.World.injectFault(&f, &s.step)
	s.step.Released = released
	s.finish()
	if f.Kind == HealLinks || f.Kind == CutLinks { // A partition replaces one with the same name, which may heal links.
		s.resumeStreams()
	}
}

// setLinks gives network links new conditions, such as delay and loss. Each pair of nodes names one
// link, and nil means all links.
func (s *Simulator) setLinks(pairs []network.Pair, c network.Conditions) {
	for i := range s.links {
		pair := network.Pair{From: protocols.NodeID(i/len(s.nodes) + 1), To: protocols.NodeID(i%len(s.nodes) + 1)}
		if pair.From != pair.To && (pairs == nil || slices.Contains(pairs, pair)) {
			s.rescheduleBacklog(pair, c)
			s.link(pair.From, pair.To).conditions = c
			s.retransmit(pair.From, pair.To)
		}
	}
}

// Conditions returns the current delay, loss and other properties of the link from one node to
// another.
func (s *Simulator) Conditions(from, to protocols.NodeID) network.Conditions {
	return s.link(from, to).conditions
}

// crash stops a node as the fault f, a CrashNode or CrashAtSync, says, and decides which of its
// unsynced disk writes survive. If f.Keep is negative or exceeds the number of unsynced writes,
// nothing is lost. With any other value, a snapshot that is being written in the background may be
// lost too.
func (s *Simulator) crash(f *Fault) {
	node, keep := f.Node, f.Keep
	if f.Power {
		s.nodes[node-1].hasNoPower = true
		s.cutPower(node)
	}
	if files := s.World.machine(node).Files(); files != nil {
		s.choose(crashOfFiles(files, f))
		return
	}
	disk := &s.World.machine(node).Disk
	if f.Kind == CrashAtSync && !f.Before && keep >= 0 {
		keep = max(keep, disk.WritesInSync())
	}
	unsynced := disk.Unsynced()
	c := Choice{Kind: Crash, Node: node, Keep: uint32(unsynced)}
	switch {
	case keep < 0 || keep > unsynced:
	case unsynced > 0:
		c.Keep = uint32(keep)
		c = s.drawSnapshotLoss(c)
	case disk.Saving != nil:
		c.ID = SnapshotLost
	}
	if f.Torn && int(c.Keep) < unsynced {
		c.ID += Torn
	}
	s.choose(c)
}

// drawSnapshotLoss decides at random whether the crash c loses a snapshot that is being written in
// the background, if there is one. It returns c with the decision recorded in it.
func (s *Simulator) drawSnapshotLoss(c Choice) Choice {
	if s.World.machine(c.Node).Disk.SavesSnapshot(int(c.Keep)) {
		c.ID += SnapshotLost * network.Below(&s.nodes[c.Node-1].disk, 2)
	}
	return c
}

// requeueDeferred schedules the events that became due while a node was paused. It is called when
// the node resumes or crashes.
func (s *Simulator) requeueDeferred(node protocols.NodeID) {
	host := &s.nodes[node-1]
	for _, d := range host.deferred {
		s.schedule(s.World.Now, d.choice)
	}
	host.deferred = nil
}

// triggerCrashAtSync is called when c, the completion of an fsync, is due. If an injected fault has
// scheduled the node to crash at this fsync, it crashes the node and returns true. Depending on the
// fault, the crash comes just before the data is durable, or just after that but before the node is
// notified.
func (s *Simulator) triggerCrashAtSync(c Choice) bool {
	machine, host := s.World.machine(c.Node), &s.nodes[c.Node-1]
	if len(host.pendingCrashes) == 0 || !machine.Up || machine.Disk.Syncing == 0 {
		return false
	}
	for i := range host.pendingCrashes {
		host.pendingCrashes[i].left--
	}
	at := slices.IndexFunc(host.pendingCrashes, func(t pendingCrash) bool { return t.left == 0 })
	if at < 0 {
		return false
	}
	f := host.pendingCrashes[at].fault
	host.pendingCrashes = slices.DeleteFunc(host.pendingCrashes, func(t pendingCrash) bool { return t.left == 0 })
	s.crash(&f)
	return true
}

// syncOutcome returns c, the completion of an fsync, unchanged if the disk is healthy. If the disk
// is full or failing, it returns a failed fsync instead, in which a random prefix of the writes
// reaches the disk.
func (s *Simulator) syncOutcome(c Choice) Choice {
	machine := s.World.machine(c.Node)
	if !machine.Up || machine.Disk.Syncing == 0 || !(machine.Disk.Full || machine.Disk.Failing) {
		return c
	}
	host := &s.nodes[c.Node-1]
	c.Kind, c.ID = FailSync, 0
	c.Keep = uint32(network.Below(&host.disk, uint64(machine.Disk.Unsynced())+1))
	return s.drawSnapshotLoss(c)
}
