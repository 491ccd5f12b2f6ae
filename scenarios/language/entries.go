package language

import (
	"cmp"
	"reflect"
	"slices"
	"time"
)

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
	{"clock", clockForm{}},
	{"disk", diskForm{}},
	{"slow", Slow{}},
	{"links", LinksChange{}},
	{"reconfigure", reconfigureForm{Reconfigure{Least: 1}}},
	{"edit", Edit{}},
	{"core", Core{Size: 1, Keep: KeepRandom}},
	{"deliver", Deliver{}},
	{"fire", Fire{}},
	{"fsync", Fsync{}},
}

// actionForm is a form that is not the action itself.
type actionForm interface{ action() Action }

type healForm struct {
	// `all`, or a list of nodes whose links with each other are healed, or a list of ordered pairs such as n1 -> n2.
	Heal Heal `yaml:"heal" jsonschema:"required"`
}

type reconfigureForm struct {
	// Who votes from now on; an operator asks the nodes in turn to change it.
	Reconfigure Reconfigure `yaml:"reconfigure" jsonschema:"required"`
}

// clockForm is a ClockJump or a ClockDrift.
type clockForm struct {
	// The node whose clock goes wrong, a list, or a role.
	Node Target `yaml:"clock" jsonschema:"required" as:"each"`
	// By how much the clock jumps.
	Jump *time.Duration `yaml:"jump,omitempty" as:"jump"`
	// By how much it runs too fast from now on, such as 500ppm or -1%.
	Drift *int64 `yaml:"drift,omitempty" as:"drift"`
}

// diskForm is one of the faults of a disk.
type diskForm struct {
	// The node whose disk goes wrong, a list, or a role.
	Node Target `yaml:"disk" jsonschema:"required" as:"each"`
	// Additional time for every fsync.
	Slow *time.Duration `yaml:"slow,omitempty"`
	// No space is left: the next fsync fails, and the node stops.
	Full bool `yaml:"full,omitempty"`
	// The next fsync fails, and the node stops.
	FailFsync bool `yaml:"fail-fsync,omitempty"`
	// What becomes unreadable: a number of log records, `meta` or `snapshot`.
	Rot rotForm `yaml:"rot,omitempty"`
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
	Spared bool `yaml:"spared,omitempty"`
	// How long it stays slow or full. Default: to the end.
	For time.Duration `yaml:"for,omitempty" above0:"a length"`
}

// rotForm is a number of records or a word.
type rotForm struct {
	what    Rot
	records int
}

func (f *flap) action() Action            { return Partition(*f) }
func (f *healForm) action() Action        { return f.Heal }
func (f *reconfigureForm) action() Action { return f.Reconfigure }

func (f *clockForm) action() Action {
	switch {
	case f.Jump != nil:
		return ClockJump{f.Node, *f.Jump}
	case f.Drift != nil:
		return ClockDrift{f.Node, *f.Drift}
	}
	return nil // see check
}

func (f *diskForm) action() Action {
	switch {
	case f.Slow != nil:
		return DiskSlow{f.Node, *f.Slow, f.For}
	case f.Full:
		return DiskFull{f.Node, f.For}
	case f.FailFsync:
		return DiskFsyncFails{f.Node}
	case f.Lost, f.Older > 0:
		return DiskLost{f.Node, f.Older, f.Spared}
	case f.Exchanged != Target{}:
		return DisksExchanged{f.Node, f.Exchanged}
	}
	return DiskRot{f.Node, f.Rot.what, f.Rot.records, f.Spared}
}

// formOf returns the form in which an action is written: the inverse of action.
func formOf(action Action) any {
	switch a := action.(type) {
	case Partition:
		if a.Every > 0 {
			return (*flap)(&a)
		}
	case Heal:
		return &healForm{a}
	case Reconfigure:
		return &reconfigureForm{a}
	case ClockJump:
		return &clockForm{Node: a.Node, Jump: &a.Jump}
	case ClockDrift:
		return &clockForm{Node: a.Node, Drift: &a.Drift}
	case DiskSlow:
		return &diskForm{Node: a.Node, Slow: &a.By, For: a.For}
	case DiskFull:
		return &diskForm{Node: a.Node, Full: true, For: a.For}
	case DiskFsyncFails:
		return &diskForm{Node: a.Node, FailFsync: true}
	case DiskLost:
		return &diskForm{Node: a.Node, Lost: a.Older == 0, Older: a.Older, Spared: a.Spared}
	case DisksExchanged:
		return &diskForm{Node: a.Node, Exchanged: a.With}
	case DiskRot:
		return &diskForm{Node: a.Node, Rot: rotForm{a.What, a.Records}, Spared: a.Spared}
	}
	return pointerTo(action)
}

// timeline reads entries, and sorts them by time.
func (d *decoder) timeline(t *tree) []Entry {
	var entries []Entry
	for _, item := range d.items(t, false) {
		entries = append(entries, d.entries(item)...)
	}
	slices.SortStableFunc(entries, func(a, b Entry) int { return cmp.Compare(a.At, b.At) })
	return entries
}

// laterEntry is an Entry that may be without a time of its own.
type laterEntry struct {
	// When it happens; with on-fsync, when counting begins. Default 0s.
	At     time.Duration `yaml:"at" as:"instant"`
	Action Action
}

// checked is a form whose fields are checked together.
type checked interface {
	check(d *decoder, t *tree)
}

// entries reads one entry, which stands for several if it names several nodes.
func (d *decoder) entries(t *tree) []Entry {
	f, ok := d.choose(t, entryForms)
	if !ok {
		return nil
	}
	var e Entry
	var when any = &e
	if f.key == "crash" {
		when = (*laterEntry)(&e)
	}
	written := f.new()
	d.structure(t, when, written)
	if check, is := written.(checked); is && d.meaning {
		check.check(d, t)
	}
	var entries []Entry
	add := func() { entries = append(entries, Entry{e.At, actionOf(written)}) }
	switch first := reflect.ValueOf(written).Elem().Field(0).Addr().Interface().(type) {
	case *Target:
		for _, *first = range d.targets(child(t, f.key), true, f.key != "restart") {
			add()
		}
	case *TargetPair:
		for _, *first = range d.pairs(child(t, f.key), true) {
			add()
		}
	default:
		add()
	}
	return entries
}

func (e *Entry) encode(en encoder) *tree { return en.structure(e, formOf(e.Action)) }

func actionOf(written any) Action {
	if f, is := written.(actionForm); is {
		return f.action()
	}
	return reflect.ValueOf(written).Elem().Interface().(Action)
}

func (c *Crash) check(d *decoder, t *tree) {
	switch onFsync := t.entry("on-fsync"); {
	case onFsync == nil && t.entry("at") == nil:
		d.fail(t.place, "no `at`", "the key \"at\" (or \"on-fsync\")", "")
	case onFsync == nil && t.entry("when") != nil:
		d.fail(t.at("when"), "`when`", "it only together with `on-fsync`", "")
	case onFsync != nil && c.OnFsync == 0:
		d.fail(t.at("on-fsync"), "fsync 0", "a number from 1", "")
	}
}

func (f *clockForm) check(d *decoder, t *tree) {
	if (f.Jump == nil) == (f.Drift == nil) {
		d.fail(t.place, "both or neither of `jump` and `drift`", "one of them", "")
	}
}

func (f *diskForm) check(d *decoder, t *tree) {
	faults := 0
	for _, given := range []bool{f.Slow != nil, f.Full, f.FailFsync, f.Lost, f.Older > 0, f.Exchanged != Target{}, f.Rot != rotForm{}} {
		if given {
			faults++
		}
	}
	if faults != 1 {
		d.fail(t.place, plural(faults, "fault")+" of the disk", "exactly one of slow, full: true, fail-fsync: true, rot, lost: true, older, exchanged", "")
	} else if f.For > 0 && f.Slow == nil && !f.Full {
		d.fail(t.at("for"), "`for`", "it only together with slow or full", "")
	} else if f.Spared && !f.Lost && f.Older == 0 && f.Rot == (rotForm{}) {
		d.fail(t.at("spared"), "`spared`", "it only together with rot, lost or older", "")
	} else if other := child(t, "exchanged"); f.Exchanged.Node != 0 && slices.ContainsFunc(d.items(child(t, "disk"), true), func(node *tree) bool { return node.text == other.text }) {
		d.fail(other.place, "the node itself", "another node", "")
	}
}

func (*Edit) check(d *decoder, t *tree) { d.checkParameters(child(t, "parameters")) }

func (c *LinksChange) check(d *decoder, t *tree) {
	if c.Change == (ConditionsChange{}) {
		d.fail(t.place, "no conditions", "one of "+list(d.keys(&c.Change)), "")
	}
	c.Change.check(d, child(t, "links"))
}

func (k *Keep) decode(d *decoder, t *tree) {
	number, word := d.numberOrWord(t, 0, "a number of writes, all, none or random", []string{"all", "none", "random"})
	*k = map[string]Keep{"": Keep(number), "none": KeepNone, "all": KeepAll, "random": KeepRandom}[word]
}

func (k *Keep) encode(encoder) *tree {
	switch *k {
	case KeepAll:
		return textual("all")
	case KeepRandom:
		return textual("random")
	}
	return number(int64(*k))
}

func (r *rotForm) decode(d *decoder, t *tree) {
	number, word := d.numberOrWord(t, 1, "a number of records from 1, meta or snapshot", texts(RotMeta, RotSnapshot))
	*r = rotForm{Rot(word), int(number)}
}

func (r *rotForm) encode(encoder) *tree {
	if r.what == RotRecords {
		return number(int64(r.records))
	}
	return textual(string(r.what))
}

// numberOrWord reads a whole number, or one of a few words.
func (d *decoder) numberOrWord(t *tree, least int64, expected string, words []string) (int64, string) {
	if t.kind == kindText && slices.Contains(words, t.text) {
		return 0, t.text
	}
	n, ok := numbers["whole"].read(t)
	if !ok || n < least {
		d.fail(t.place, t.describe(), expected, nearest(t.text, words))
	}
	return n, ""
}
