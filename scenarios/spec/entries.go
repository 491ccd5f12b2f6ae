package spec

import (
	"cmp"
	"reflect"
	"slices"
	"time"
)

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

func (f *flap) action() Action            { return Partition(*f) }
func (f *healForm) action() Action        { return f.Heal }
func (f *reconfigureForm) action() Action { return f.Reconfigure }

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

func (f *ClockFault) check(d *decoder, t *tree) {
	if (f.Jump == nil) == (f.Drift == nil) {
		d.fail(t.place, "both or neither of `jump` and `drift`", "one of them", "")
	}
}

func (f *DiskFault) check(d *decoder, t *tree) {
	faults := 0
	for _, given := range []bool{f.Slow != nil, f.Hung, f.Full, f.FailFsync, f.Lost, f.Older > 0, f.Exchanged != Target{}, f.CorruptsData()} {
		if given {
			faults++
		}
	}
	if faults != 1 {
		d.fail(t.place, plural(faults, "fault")+" of the disk", "exactly one of slow, hung: true, full: true, fail-fsync: true, rot, lost: true, older, exchanged", "")
	} else if f.For > 0 && f.Slow == nil && !f.Hung && !f.Full {
		d.fail(t.at("for"), "`for`", "it only together with slow, hung or full", "after the other faults of a disk, `restart` starts the node again")
	} else if f.IfRecoverable && !f.ReplacesDisk() && !f.CorruptsData() {
		d.fail(t.at("if-recoverable"), "`if-recoverable`", "it only together with rot, lost or older", "")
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

func (r *Rot) decode(d *decoder, t *tree) {
	number, word := d.numberOrWord(t, 1, "a number of records from 1, meta or snapshot", texts(RotMeta, RotSnapshot))
	*r = Rot{int(number), word}
}

func (r *Rot) encode(encoder) *tree {
	if r.Part == "" {
		return number(int64(r.Records))
	}
	return textual(r.Part)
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
