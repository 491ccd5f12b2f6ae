package spec

import (
	"time"
)

// Entry is one line of the timeline.
type Entry struct {
	// When it happens.
	At     time.Duration `yaml:"at" jsonschema:"required" as:"instant"`
	Action Action
}

// Action is what an Entry does: one of the types of this package that have a method Kind.
type Action interface {
	// Kind returns the kind of fault that the action is, "" if it is none.
	Kind() FaultKind
}

// Say is narration.
type Say struct {
	// Narration.
	Text string `yaml:"say" jsonschema:"required"`
}

// Ask is a question to the learner and what happens then.
type Ask struct {
	// A question for the learner to answer before going on.
	Question string `yaml:"ask" jsonschema:"required"`
	// What actually happens, and why.
	Answer string `yaml:"answer" jsonschema:"required"`
}

// Narration returns what an entry says or asks, and the answer; ok is false if it does something.
func (e *Entry) Narration() (text, answer string, ok bool) {
	say, says := e.Action.(Say)
	ask, asks := e.Action.(Ask)
	return say.Text + ask.Question, ask.Answer, says || asks
}

// IsNarration reports whether an entry only says or asks something.
func (e *Entry) IsNarration() bool {
	_, _, ok := e.Narration()
	return ok
}

// Crash stops a node; its disk keeps a prefix of the unsynced writes.
type Crash struct {
	// The node that crashes, a list, `all`, `leader`, `a-follower` or `any`.
	Node Target `yaml:"crash" jsonschema:"required" as:"each"`
	// How many of the writes that were not yet forced survive: a number, all, none or random. Default random.
	Keep Keep `yaml:"keep"`
	// Whether the write after them is left half written. Default false.
	Torn bool `yaml:"torn"`
	// Whether the whole machine loses power: its peers are not notified. Default false.
	Power bool `yaml:"power"`
	// Crash at this fsync of the node, counted from 1.
	OnFsync int `yaml:"on-fsync,omitempty"`
	// Just before the fsync completes, or just after. Default before.
	AfterFsync bool `yaml:"when" as:"before|after"`
}

// has leaves out `when` if the crash waits for no fsync.
func (c *Crash) has(key string) bool { return key != "when" || c.OnFsync > 0 }

// Keep is how many unsynced writes a crash keeps: a non-negative number, or one of the
// constants.
type Keep int

// Values of Keep beside numbers.
const (
	KeepNone   Keep = 0
	KeepAll    Keep = -1
	KeepRandom Keep = -2
)

// Restart boots a node that is down; a node that is up is left alone.
type Restart struct {
	// The node that boots again, a list, or `all` that are down.
	Node Target `yaml:"restart" jsonschema:"required" as:"each"`
}

// Pause stops a node and holds its input; For 0: until the run ends.
type Pause struct {
	// The node that pauses, a list, or a role.
	Node Target `yaml:"pause" jsonschema:"required" as:"each"`
	// How long. Default: to the end.
	For time.Duration `yaml:"for,omitempty" above0:"a length"`
}

// Slow delays every step of a node by By; For 0: until the run ends.
type Slow struct {
	// The node that becomes slow, a list, or a role.
	Node Target `yaml:"slow" jsonschema:"required" as:"each"`
	// Additional time for every step.
	By time.Duration `yaml:"by" jsonschema:"required"`
	// How long. Default: to the end.
	For time.Duration `yaml:"for,omitempty" above0:"a length"`
}

// ClockFault makes a clock jump or changes its drift (parts per million); the other is nil.
type ClockFault struct {
	// The node whose clock goes wrong, a list, or a role.
	Node Target `yaml:"clock" jsonschema:"required" as:"each"`
	// By how much the clock jumps.
	Jump *time.Duration `yaml:"jump,omitempty" as:"jump"`
	// By how much it runs too fast from now on, such as 500ppm or -1%.
	Drift *int64 `yaml:"drift,omitempty" as:"drift"`
}

// DiskFault is exactly one of the faults of a disk. Other nodes notice that an older copy has
// forgotten something (protocols.Disk.Serial).
type DiskFault struct {
	// The node whose disk goes wrong, a list, or a role.
	Node Target `yaml:"disk" jsonschema:"required" as:"each"`
	// Additional time for every fsync.
	Slow *time.Duration `yaml:"slow,omitempty"`
	// No fsync returns while the fault lasts, even after a restart. The node keeps running.
	Hung bool `yaml:"hung,omitempty"`
	// No space is left: the next fsync fails, and the node stops.
	Full bool `yaml:"full,omitempty"`
	// The next fsync fails, and the node stops.
	FailFsync bool `yaml:"fail-fsync,omitempty"`
	// What becomes unreadable: a number of log records, `meta` or `snapshot`.
	Rot Rot `yaml:"rot,omitempty"`
	// The disk breaks and is replaced: the node stops, and will boot with an
	// empty disk.
	Lost bool `yaml:"lost,omitempty"`
	// The disk is replaced by an older copy of the given age, such as a backup or the
	// snapshot of a virtual machine: the node stops, and will boot with that.
	Older time.Duration `yaml:"older,omitempty" above0:"an age"`
	// The node whose disk is swapped with this one's: both stop, and neither boots with
	// the other's disk. Swapped again, each has its own back.
	Exchanged Target `yaml:"exchanged,omitempty"`
	// The disk is damaged or lost only if the other nodes can do without it: enough of
	// them have recovered what their disks lost earlier.
	IfRecoverable bool `yaml:"if-recoverable,omitempty"`
	// How long it stays slow, hung or full. Default: to the end.
	For time.Duration `yaml:"for,omitempty" above0:"a length"`
}

// ReplacesDisk reports whether the disk is replaced, by an empty one or an older copy.
func (f DiskFault) ReplacesDisk() bool { return f.Lost || f.Older > 0 }

// CorruptsData reports whether something on the disk becomes unreadable.
func (f DiskFault) CorruptsData() bool { return f.Rot != Rot{} }

// Edit changes a node's configuration, as an operator does by hand. The node reads it at its next
// boot, and refuses to boot if it disagrees with its cluster about a fixed setting. An edit
// replaces all earlier ones of the node, so one without settings undoes them.
type Edit struct {
	// The node whose configuration is edited, a list, or a role. It takes effect at the next restart.
	Node Target `yaml:"edit" jsonschema:"required" as:"each"`
	// The node's new tick. Default: the cluster's.
	Tick time.Duration `yaml:"tick,omitempty" above0:"a length"`
	// Parameters that differ from the cluster's from now on. Default: none.
	Parameters map[string]string `yaml:"parameters,omitempty"`
	// The nodes that its file names from now on. Its links to all others are cut at once, as after a reload; who votes does not change. Default: all.
	Peers []Target `yaml:"peers,omitempty" as:"several"`
	// Whether it runs a newer version of the program, whose messages have one more field and one more kind. Default false.
	Newer bool `yaml:"newer,omitempty"`
}

// Deliver, Fire and Fsync make a pending event happen now. If no such event is pending,
// they do nothing.
type Deliver struct {
	// Ordered pairs such as n1 -> n3: on each, the oldest message in flight arrives now.
	Link TargetPair `yaml:"deliver" jsonschema:"required" as:"each"`
}

// Fire has a timer run out.
type Fire struct {
	// The node whose timer fires now, a list, or a role.
	Node Target `yaml:"fire" jsonschema:"required" as:"each"`
	// The timer's name, such as tick; each protocol has its own.
	Timer string `yaml:"timer" jsonschema:"required"`
}

// Fsync completes the fsync that is under way.
type Fsync struct {
	// The node whose current fsync completes now, a list, or a role.
	Node Target `yaml:"fsync" jsonschema:"required" as:"each"`
}

// Rot is what rots: a number of records of the log, drawn by the seed, or else Part.
type Rot struct {
	Records int
	Part    string
}

// The parts of a disk besides its log.
const (
	RotMeta     = "meta"
	RotSnapshot = "snapshot"
)

// LinksChange changes link conditions; For 0: until the run ends. Afterwards the links
// return to the conditions they had before any change.
type LinksChange struct {
	// Conditions that change; others stay as they are. While any are worse than at first,
	// it is a fault.
	Change ConditionsChange `yaml:"links" jsonschema:"required"`
	// Ordered pairs such as n1 -> n2. Default: all links.
	Pairs []TargetPair `yaml:"between,omitempty"`
	// How long. Default: to the end.
	For time.Duration `yaml:"for,omitempty" above0:"a length"`
}

// FaultKind names a kind of fault in `swarm`, in conditions and in reports.
type FaultKind string

// The kinds of fault.
const (
	FaultPartition  FaultKind = "partition"
	FaultCrash      FaultKind = "crash"
	FaultPause      FaultKind = "pause"
	FaultSlow       FaultKind = "slow"
	FaultClock      FaultKind = "clock"
	FaultDisk       FaultKind = "disk"
	FaultMembership FaultKind = "membership"
	FaultLinks      FaultKind = "links"
	FaultEdit       FaultKind = "edit"
	FaultHandover   FaultKind = "handover"
)

// FaultKinds lists all kinds of fault.
func FaultKinds() []FaultKind {
	return []FaultKind{
		FaultPartition, FaultCrash, FaultPause, FaultSlow, FaultClock, FaultDisk, FaultLinks,
		FaultMembership, FaultEdit, FaultHandover,
	}
}

func (k FaultKind) choices() []string { return texts(FaultKinds()...) }

func (Say) Kind() FaultKind         { return "" }
func (Ask) Kind() FaultKind         { return "" }
func (Heal) Kind() FaultKind        { return "" }
func (Restart) Kind() FaultKind     { return "" }
func (Deliver) Kind() FaultKind     { return "" }
func (Fire) Kind() FaultKind        { return "" }
func (Fsync) Kind() FaultKind       { return "" }
func (Partition) Kind() FaultKind   { return FaultPartition }
func (Crash) Kind() FaultKind       { return FaultCrash }
func (Pause) Kind() FaultKind       { return FaultPause }
func (Slow) Kind() FaultKind        { return FaultSlow }
func (ClockFault) Kind() FaultKind  { return FaultClock }
func (DiskFault) Kind() FaultKind   { return FaultDisk }
func (LinksChange) Kind() FaultKind { return FaultLinks }
func (Edit) Kind() FaultKind        { return FaultEdit }
func (Reconfigure) Kind() FaultKind { return FaultMembership }
func (Handover) Kind() FaultKind    { return FaultHandover }

// Kind returns the kind of fault that the nodes outside the core suffer.
func (c Core) Kind() FaultKind {
	if c.Crash {
		return FaultCrash
	}
	return FaultPartition
}

// entryForms are the keys of each action, with their defaults. `disk` comes before
// `slow`, which is a key of it too. An action has a form of its own below where its fields
// are not what the document says.
var entryForms = []form{
	{"say", Say{}},
	{"ask", Ask{}},
	{"partition", Partition{}},
	{"flap", flap{}},
	{"heal", healForm{}},
	{"crash", Crash{Keep: KeepRandom}},
	{"restart", Restart{}},
	{"pause", Pause{}},
	{"clock", ClockFault{}},
	{"disk", DiskFault{}},
	{"slow", Slow{}},
	{"links", LinksChange{}},
	{"reconfigure", reconfigureForm{Reconfigure{MinMembers: 1}}},
	{"lead", Handover{}},
	{"edit", Edit{}},
	{"core", Core{Size: 1, Keep: KeepRandom}},
	{"deliver", Deliver{}},
	{"fire", Fire{}},
	{"fsync", Fsync{}},
}

