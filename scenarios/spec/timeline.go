package spec

import (
	"reflect"
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/sim"
)

// Entry is one item of a scenario's timeline, its schedule of faults and commentary. It holds an
// action, such as a crash, and says when that action takes place.
type Entry struct {
	// At is the virtual time of the action or, together with `on`, its earliest time. An entry with
	// neither `at` nor `on` takes place right after the previous entry of the list.
	At time.Duration `yaml:"at" as:"instant"`
	// On makes the action wait for the first such event after the previous entry of the list.
	On *Event `yaml:"on,omitempty"`
	// Within limits how long after `at` a fault waits for its event (`on`) or for a leader. If that
	// comes later, the fault is skipped. Such an entry does not wait for the previous one, and may
	// refer to the node of its event as `that-node`.
	Within time.Duration `yaml:"within,omitempty" above0:"a length"`
	// FollowsPrevious is true if the entry waits for the previous one, because it has `on` or lacks
	// `at`, and has no `within`. At is then the earliest time at which it can take place.
	FollowsPrevious bool
	// Claims holds what narration says about the run. It is zero for other actions.
	Claims Claims
	// Action is the fault, repair or narration that takes place.
	Action Action
}

// writesKey reports whether the given YAML key is written when e, a scheduled action of a scenario,
// is encoded. The key `at`, which gives the time, is omitted if the action takes place right after
// the previous one.
func (e *Entry) writesKey(key string) bool { return key != "at" || !e.FollowsPrevious || e.On != nil }

// Action is something that a scenario schedules for a certain time: a fault, a repair, a line of
// commentary, or the forced delivery of a message, timer or fsync. Only types of this package
// implement it.
type Action interface {
	// Kind returns the action's kind of fault, or "" if the action is not a fault.
	Kind() sim.FaultClass
}

// Say is a scheduled action in a scenario that shows the reader a line of commentary on the run.
type Say struct {
	// Text is a line of narration for the reader.
	Text string `yaml:"say" jsonschema:"required"`
}

// Ask is a scheduled action in a scenario that asks the reader to predict what the run does next.
type Ask struct {
	// Question is a question for the reader to answer before the run continues.
	Question string
	// Choices holds the possible answers, of which exactly one is correct. A question that a file
	// gives with `answer` has only the correct one, without a Text.
	Choices []Choice
}

// Choice is one of the possible answers to a question.
type Choice struct {
	// Text is the answer.
	Text string `yaml:"text" jsonschema:"required"`
	// Correct marks the right answer.
	Correct bool `yaml:"correct,omitempty"`
	// Why explains why the answer is right or wrong.
	Why string `yaml:"why" jsonschema:"required"`
}

// Narration returns the text that this item of a scenario's schedule shows to the reader: a line of
// commentary, or a question and its possible answers. For other items, such as faults, it returns
// false.
func (e *Entry) Narration() (text string, choices []Choice, ok bool) {
	say, says := e.Action.(Say)
	ask, asks := e.Action.(Ask)
	return say.Text + ask.Question, ask.Choices, says || asks
}

// IsNarration reports whether this item of a scenario's schedule only shows text to the reader: a
// line of commentary, or a question.
func (e *Entry) IsNarration() bool {
	_, _, ok := e.Narration()
	return ok
}

// IsRepair reports whether an entry of a timeline restarts a node or heals links.
func IsRepair(entry Entry) bool {
	switch entry.Action.(type) {
	case Restart, Heal:
		return true
	}
	return false
}

// LengthOf returns the value of an action's key `for`, or 0 if it has none.
func LengthOf(action Action) time.Duration {
	if field := reflect.ValueOf(action).FieldByName("For"); field.IsValid() {
		return time.Duration(field.Int())
	}
	return 0
}

// Texts returns all texts that the entry can show to the reader: its commentary, or its question
// with each answer and explanation.
func (e *Entry) Texts() []string {
	text, choices, _ := e.Narration()
	texts := []string{text}
	for _, choice := range choices {
		texts = append(texts, choice.Text, choice.Why)
	}
	return slices.DeleteFunc(texts, func(text string) bool { return text == "" })
}

// Crash is a scheduled fault that stops a node. The node's disk keeps a prefix of the unsynced
// writes. The files of an external program lose writes only with Power, and Torn then keeps, loses
// or tears each write after that prefix at random. Without Power, they keep all writes.
type Crash struct {
	// Node selects the nodes that crash: a name, a list, `all`, `leader`, `a-follower` or `any`.
	Node Target `yaml:"crash" jsonschema:"required" as:"each"`
	// Keep is how many unsynced writes survive: a number, all, none or random. Default random.
	Keep Keep `yaml:"keep"`
	// Torn leaves the first lost write partly written. Default false.
	Torn bool `yaml:"torn"`
	// Power makes the whole machine lose power, so that neither peers nor clients are notified. Default false.
	Power bool `yaml:"power"`
	// OnFsync delays the crash until the node's nth fsync, counted from 1.
	OnFsync int `yaml:"on-fsync,omitempty"`
	// AfterFsync selects whether the crash comes just before or just after that fsync completes.
	// Default before.
	AfterFsync bool `yaml:"when" as:"before|after"`
	// For is the time after which the node restarts. Default: it stays down until a `restart`.
	For time.Duration `yaml:"for,omitempty" above0:"a length"`
}

// writesKey reports whether a YAML key is written when the crash is encoded. The key `when` is
// omitted unless the crash waits for an fsync.
func (c *Crash) writesKey(key string) bool { return key != "when" || c.OnFsync > 0 }

// Keep is the number of unsynced writes that survive a crash, or KeepAll or KeepRandom.
type Keep int

// These are the special values for how many unsynced writes survive a crash. A scenario file writes
// them as none, all and random.
const (
	KeepNone   Keep = 0
	KeepAll    Keep = -1
	KeepRandom Keep = -2
)

// Restart is a scheduled action in a scenario that boots a node that is down. It has no effect on a
// running node.
type Restart struct {
	// Node selects the nodes that restart: a name, a list, or `all` nodes that are down.
	Node Target `yaml:"restart" jsonschema:"required" as:"each"`
}

// Pause is a scheduled fault that suspends a node and queues its input, like a long garbage
// collection.
type Pause struct {
	// Node selects the nodes that pause: a name, a list or a role.
	Node Target `yaml:"pause" jsonschema:"required" as:"each"`
	// For is the length of the pause. Default: until the run ends.
	For time.Duration `yaml:"for,omitempty" above0:"a length"`
}

// Slow is a scheduled fault that makes a node take longer to handle every event, such as a message
// or a timer.
type Slow struct {
	// Node selects the nodes that become slow: a name, a list or a role.
	Node Target `yaml:"slow" jsonschema:"required" as:"each"`
	// By is the time that is added to every step.
	By time.Duration `yaml:"by" jsonschema:"required"`
	// For is how long the node stays slow. Default: until the run ends.
	For time.Duration `yaml:"for,omitempty" above0:"a length"`
}

// Preempt is a scheduled fault that makes the goroutines of a program pause at locks, channel operations and their
// start, while the others go on. The program must have been compiled by `quorumlab build`.
type Preempt struct {
	// Node selects the nodes whose goroutines pause: a name, a list or a role.
	Node Target `yaml:"preempt" jsonschema:"required" as:"each"`
	// Lines lists the only places to pause at, each with its last folder, as in raft/log.go:42. Default: all.
	Lines []string `yaml:"lines,omitempty" as:"several"`
	// Share is the share of those places that the seed selects. Default 100%.
	Share network.Probability `yaml:"share" above0:"a share"`
	// Chance is the probability of a pause each time that a goroutine comes to a selected place. Default 10%.
	Chance network.Probability `yaml:"chance" above0:"a chance"`
	// By is the length of the longest pause. The shortest is 1ms. Default 32ms.
	By time.Duration `yaml:"by" above0:"a length"`
	// For is how long goroutines go on pausing. Default: until the run ends.
	For time.Duration `yaml:"for,omitempty" above0:"a length"`
}

// ClockFault is a scheduled fault that makes a node's clock jump or changes its drift. Exactly one
// of Jump and Drift is set. Drift is stored in parts per million.
type ClockFault struct {
	// Node selects the nodes whose clocks change: a name, a list or a role.
	Node Target `yaml:"clock" jsonschema:"required" as:"each"`
	// Jump is the amount by which the clock jumps. A negative amount sets it back.
	Jump *time.Duration `yaml:"jump,omitempty" as:"jump"`
	// Drift is the rate at which the clock runs fast from now on, such as 500ppm, or slow, such as
	// -1%.
	Drift *int64 `yaml:"drift,omitempty" as:"drift"`
}

// DiskFault is a scheduled fault of a node's disk, which may for example become slow, fill up, or
// lose data. Exactly one of Slow, Hung, Full, FailFsync, Rot, Lost, Older and Exchanged is set.
type DiskFault struct {
	// Node selects the nodes whose disks fail: a name, a list or a role.
	Node Target `yaml:"disk" jsonschema:"required" as:"each"`
	// Slow is the time that is added to every fsync.
	Slow *time.Duration `yaml:"slow,omitempty"`
	// Hung blocks every fsync while the fault lasts, even after a restart. The node keeps running.
	Hung bool `yaml:"hung,omitempty"`
	// Full fills the disk, so that the next fsync fails and the node stops.
	Full bool `yaml:"full,omitempty"`
	// FailFsync makes the next fsync fail, which stops the node.
	FailFsync bool `yaml:"fail-fsync,omitempty"`
	// Rot makes data unreadable: a number of log records, `meta` or `snapshot`.
	Rot Rot `yaml:"rot,omitempty"`
	// Lost stops the node and replaces its disk by an empty one.
	Lost bool `yaml:"lost,omitempty"`
	// Older stops the node and rolls its disk back by the given time, as restoring a backup or a
	// virtual machine's snapshot does.
	Older time.Duration `yaml:"older,omitempty" above0:"an age"`
	// Unnoticed hides from the node that its disk was rolled back. No protocol is safe then.
	Unnoticed bool `yaml:"unnoticed,omitempty"`
	// Exchanged names another node with which this node swaps disks. Both nodes stop and refuse to
	// boot from the wrong disk. A second swap undoes the first.
	Exchanged Target `yaml:"exchanged,omitempty"`
	// IfRecoverable skips the damage or loss unless the other nodes can tolerate it, that is,
	// unless enough of them have recovered from their own earlier disk faults.
	IfRecoverable bool `yaml:"if-recoverable,omitempty"`
	// For is how long the disk stays slow, hung or full. Default: until the run ends.
	For time.Duration `yaml:"for,omitempty" above0:"a length"`
}

// ReplacesDisk reports whether the fault replaces the disk by an empty one or by an older copy.
func (f DiskFault) ReplacesDisk() bool { return f.Lost || f.Older > 0 }

// CorruptsData reports whether the fault makes data on the disk unreadable.
func (f DiskFault) CorruptsData() bool { return f.Rot != Rot{} }

// LosesData reports whether the fault does either.
func (f DiskFault) LosesData() bool { return f.ReplacesDisk() || f.CorruptsData() }

// Edit is a scheduled fault that changes a node's configuration file, as an operator would by hand.
// The node reads the file at its next boot, and refuses to start if a setting that all nodes must
// share differs from the cluster's. An edit replaces all earlier edits of that node, so an edit
// without settings undoes them.
type Edit struct {
	// Node selects the nodes whose configuration is edited: a name, a list or a role. The edit
	// takes effect at the next restart. Edits that open a timeline at 0s precede the first start,
	// unless the timeline waits for events.
	Node Target `yaml:"edit" jsonschema:"required" as:"each"`
	// Tick is the node's new tick. Default: the cluster's tick.
	Tick time.Duration `yaml:"tick,omitempty" above0:"a length"`
	// Parameters lists the protocol parameters in which the node differs from the cluster. Default:
	// none.
	Parameters map[string]string `yaml:"parameters,omitempty"`
	// Peers lists the nodes that the edited file names. The links to all other nodes are cut at
	// once, as after a reload. The voters do not change. Default: all nodes.
	Peers []Target `yaml:"peers,omitempty" as:"several"`
	// Newer makes the node run a newer version of the software, with one more message field and one
	// more message type. Default false.
	Newer bool `yaml:"newer,omitempty"`
}

// Deliver is a scheduled action in a scenario that immediately delivers the oldest message on a
// link. It has no effect if no message is in flight.
type Deliver struct {
	// Link selects one-way links such as n1 -> n3. On each link the oldest message in flight
	// arrives now.
	Link TargetPair `yaml:"deliver" jsonschema:"required" as:"each"`
}

// Fire is a scheduled action in a scenario that immediately fires one of a node's timers. It has no
// effect if the timer is not set.
type Fire struct {
	// Node selects the nodes whose timer fires now: a name, a list or a role.
	Node Target `yaml:"fire" jsonschema:"required" as:"each"`
	// Timer is the name of one of the protocol's timers, such as tick, or `any` for a random one that is set.
	Timer string `yaml:"timer" jsonschema:"required"`
}

// Fsync is a scheduled action in a scenario that immediately completes a node's pending fsync. It
// has no effect if none is pending.
type Fsync struct {
	// Node selects the nodes whose pending fsync completes now: a name, a list or a role.
	Node Target `yaml:"fsync" jsonschema:"required" as:"each"`
}

// Rot selects the data that bit rot makes unreadable. At most one field is set.
type Rot struct {
	// Records is the number of log records to corrupt. The seed selects the records.
	Records int
	// Part is RotMeta, RotSnapshot or "".
	Part string
}

// These name the parts of a node's disk, besides log records, that bit rot can make unreadable: its
// metadata and its snapshot.
const (
	RotMeta     = "meta"
	RotSnapshot = "snapshot"
)

// LinksChange is a scheduled action in a scenario that changes the delay, loss or other conditions
// of network links. When the change ends, the links return to their initial conditions.
type LinksChange struct {
	// Change lists the conditions that change. The entry counts as a fault while any condition is
	// worse than at the start.
	Change ConditionsChange `yaml:"links" jsonschema:"required"`
	// Pairs lists the one-way links that change, such as n1 -> n2. Default: all links.
	Pairs []TargetPair `yaml:"between,omitempty"`
	// For is how long the change lasts. Default: until the run ends.
	For time.Duration `yaml:"for,omitempty" above0:"a length"`
}

// Kind returns "", because a line of commentary is not a fault.
func (Say) Kind() sim.FaultClass { return "" }

// Kind returns the kind of fault that this action of a scenario injects. That is "", because Ask
// only puts a quiz question to the user.
func (Ask) Kind() sim.FaultClass { return "" }

// Kind returns "", because ending a network partition is not a fault.
func (Heal) Kind() sim.FaultClass { return "" }

// Kind returns "", because restarting a node is not a fault.
func (Restart) Kind() sim.FaultClass { return "" }

// Kind returns "", because delivering a message early is not a fault.
func (Deliver) Kind() sim.FaultClass { return "" }

// Kind returns "", because firing a timer early is not a fault.
func (Fire) Kind() sim.FaultClass { return "" }

// Kind returns "", because completing an fsync early is not a fault.
func (Fsync) Kind() sim.FaultClass { return "" }

// Kind returns FaultPartition. It implements Action.
func (Partition) Kind() sim.FaultClass { return sim.FaultPartition }

// Kind returns FaultHold. It implements Action.
func (Hold) Kind() sim.FaultClass { return sim.FaultHold }

// Kind returns FaultCrash. It implements Action.
func (Crash) Kind() sim.FaultClass { return sim.FaultCrash }

// Kind returns FaultPause. It implements Action.
func (Pause) Kind() sim.FaultClass { return sim.FaultPause }

// Kind returns FaultSlow. It implements Action.
func (Slow) Kind() sim.FaultClass { return sim.FaultSlow }

// Kind returns FaultPreempt. It implements Action.
func (Preempt) Kind() sim.FaultClass { return sim.FaultPreempt }

// Kind returns FaultClock. It implements Action.
func (ClockFault) Kind() sim.FaultClass { return sim.FaultClock }

// Kind returns FaultDisk. It implements Action.
func (DiskFault) Kind() sim.FaultClass { return sim.FaultDisk }

// Kind returns FaultLinks. It implements Action.
func (LinksChange) Kind() sim.FaultClass { return sim.FaultLinks }

// Kind returns FaultEdit, the kind of fault that changes a node's configuration file. It implements
// Action.
func (Edit) Kind() sim.FaultClass { return sim.FaultEdit }

// Kind returns FaultMembership, because scenarios count a membership change as a fault.
func (Reconfigure) Kind() sim.FaultClass { return sim.FaultMembership }

// Kind returns FaultHandover, because scenarios count a leadership transfer as a fault.
func (Handover) Kind() sim.FaultClass { return sim.FaultHandover }

// Kind implements Action. A Core is a fault that keeps a majority of the nodes healthy and disables
// the rest. Kind returns FaultCrash if the rest are crashed, and FaultPartition if they are cut
// off.
func (c Core) Kind() sim.FaultClass {
	if c.Crash {
		return sim.FaultCrash
	}
	return sim.FaultPartition
}

// entryForms lists each kind of action that a scenario can schedule, such as a crash, with the YAML
// key that identifies it and its default values. The first kind whose key occurs in a YAML mapping
// is chosen. Therefore `disk` must precede `slow`, which is also an option of a disk fault.
var entryForms = []form{
	{"say", Say{}},
	{"ask", askForm{}},
	{"partition", Partition{}},
	{"flap", flap{}},
	{"hold", Hold{}},
	{"heal", healForm{}},
	{"crash", Crash{Keep: KeepRandom}},
	{"restart", Restart{}},
	{"pause", Pause{}},
	{"preempt", Preempt{Share: OneMillion, Chance: OneMillion / 10, By: 32 * time.Millisecond}},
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
