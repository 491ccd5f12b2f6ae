package spec

import (
	"cmp"
	"errors"
	"reflect"
	"slices"
	"strconv"

	"quorumlab/protocols"
	"quorumlab/protocols/support/lazyregexp"
)

// actionForm is implemented by helper structs into which the YAML of a scheduled action, such as a
// flapping partition, is decoded first. They are needed where the YAML keys do not match the fields
// of the action's own type. The method action converts the helper to that type.
type actionForm interface{ action() Action }

// healForm holds the YAML key of a scheduled action that ends network partitions.
type healForm struct {
	// Heal selects the links to restore: `all`, the links among a list of nodes, or a list of
	// one-way links such as n1 -> n2.
	Heal Heal `yaml:"heal" jsonschema:"required"`
}

// reconfigureForm holds the YAML key of a scheduled membership change.
type reconfigureForm struct {
	// Reconfigure changes the voting members. An operator sends the request to one node after
	// another.
	Reconfigure Reconfigure `yaml:"reconfigure" jsonschema:"required"`
}

// askForm holds the YAML keys of a question.
type askForm struct {
	// Question is a question for the reader to answer before the run continues.
	Question string `yaml:"ask" jsonschema:"required"`
	// Choices lists the possible answers, of which exactly one is correct.
	Choices []Choice `yaml:"choices,omitempty"`
	// Answer is read so that older scenarios and traces stay valid. Write `choices` instead.
	Answer *string `yaml:"answer,omitempty"`
}

// maxChoices is the most answers that a multiple-choice question in a scenario may offer, because
// the reader selects an answer by typing a single digit.
const maxChoices = 9

// action converts the decoded YAML keys f to the entry of a scenario that asks the reader a
// multiple-choice question.
func (f *askForm) action() Action {
	if f.Answer != nil {
		return Ask{f.Question, []Choice{{Correct: true, Why: *f.Answer}}}
	}
	return Ask{f.Question, f.Choices}
}

// validate checks that the question in the YAML node t offers several answers, of which exactly one
// is correct.
func (f *askForm) validate(d *decoder, t *tree) {
	correct := len(slices.DeleteFunc(slices.Clone(f.Choices), func(c Choice) bool { return !c.Correct }))
	switch {
	case f.Answer != nil && f.Choices != nil:
		d.report(t.at("answer"), "a question with `choices` has no `answer`", "explain the right choice in its `why`")
	case f.Answer != nil:
	case f.Choices == nil:
		d.fail(t.position, "no `choices`", "the key \"choices\"", "each choice has `text` and `why`, and one has `correct: true`")
	case len(f.Choices) < 2 || len(f.Choices) > maxChoices:
		d.fail(t.at("choices"), plural(len(f.Choices), "choice"), "2 to "+strconv.Itoa(maxChoices), "")
	case correct != 1:
		d.fail(t.at("choices"), plural(correct, "correct choice"), "exactly one with `correct: true`", "")
	}
	for i, choice := range f.Choices[:min(len(f.Choices), maxChoices)] {
		if slices.ContainsFunc(f.Choices[:i], func(c Choice) bool { return c.Text == choice.Text }) {
			d.report(t.at("choices"), "two choices have the text "+quote(choice.Text), "")
			return
		}
	}
}

// action returns the flapping partition that the decoded YAML keys describe.
func (f *flap) action() Action { return Partition(*f) }

// action returns the scheduled action, decoded from a scenario file, that ends network partitions.
func (f *healForm) action() Action { return f.Heal }

// action returns the membership change that a scenario file gives under the key `reconfigure`.
func (f *reconfigureForm) action() Action { return f.Reconfigure }

// formOf returns a pointer to a struct whose tagged fields are the YAML keys of a scheduled action,
// such as a crash, ready for encoding. For most actions that is a copy of the action itself.
func formOf(action Action) any {
	switch a := action.(type) {
	case Partition:
		if a.Every > 0 {
			return (*flap)(&a)
		}
	case Ask:
		if len(a.Choices) == 1 {
			return &askForm{Question: a.Question, Answer: &a.Choices[0].Why}
		}
		return &askForm{Question: a.Question, Choices: a.Choices}
	case Heal:
		return &healForm{a}
	case Reconfigure:
		return &reconfigureForm{a}
	}
	return pointerTo(action)
}

// timeline decodes a scenario's section `timeline`, its schedule of faults and commentary, from the
// YAML list t. It returns the entries sorted by time. However, it keeps their listed order if some
// entry waits for the previous one or makes an assertion about the run (see Run.IsAnchored).
func (d *decoder) timeline(t *tree) []Entry {
	var entries []Entry
	var items []*tree // items[i] is the YAML of entries[i].
	for _, item := range d.items(t, false) {
		for _, entry := range d.decodeEntries(item) {
			entries, items = append(entries, entry), append(items, item)
		}
	}
	if slices.ContainsFunc(entries, isAnchored) {
		d.orderEntries(entries, items)
	} else {
		slices.SortStableFunc(entries, func(a, b Entry) int { return cmp.Compare(a.At, b.At) })
	}
	return entries
}

// validatable is implemented by the actions in a scenario file, such as a crash, whose YAML keys
// must be checked against each other. The decoder calls validate with the action's parsed YAML,
// after it has resolved the names of the cluster's nodes.
type validatable interface {
	validate(d *decoder, t *tree)
}

// decodeEntries decodes one item of a scenario's schedule of faults from the YAML node t. An item
// that names several nodes or links yields one Entry for each.
func (d *decoder) decodeEntries(t *tree) []Entry {
	f, ok := d.chooseForm(t, entryForms)
	if !ok {
		return nil
	}
	var e Entry
	written := f.new()
	parts := []any{&e, written}
	if f.key == "say" || f.key == "ask" {
		parts = append(parts, &e.Claims)
	}
	d.hasThatNode = t.entry("on") != nil && t.entry("within") != nil
	defer func() { d.hasThatNode = false }()
	if d.decodeStructs(t, parts...) {
		e.Claims.validate(d, t)
		e.validateWaiting(d, t, actionOf(written))
	}
	if check, is := written.(validatable); is && d.resolving {
		check.validate(d, t)
	}
	d.validateProgramFault(t, actionOf(written))
	// A crash that waits for an fsync counts fsyncs from the start, unless the timeline is anchored.
	e.FollowsPrevious = e.Within == 0 && (e.On != nil || t.entry("at") == nil && t.entry("on-fsync") == nil)
	var entries []Entry
	add := func() {
		e.Action = d.run.Program.EffectiveFault(actionOf(written)) // The default of `keep` would be refused once it is written out.
		entries = append(entries, e)
		if e.Within == 0 {
			e.On = nil // The entries for further nodes or links follow at once.
		}
	}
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

// validateWaiting checks the keys `within` and `distinct` of the entry in the YAML node t, whose
// action is given.
func (e *Entry) validateWaiting(d *decoder, t *tree, action Action) {
	isDistinct := func(e Event) bool { return e.Distinct }
	disk, _ := action.(DiskFault)
	switch {
	case e.Within == 0 && e.On != nil && e.On.Distinct, slices.ContainsFunc(slices.Concat(e.Claims.Shows, e.Claims.Never), isDistinct):
		d.report(t.position, "`distinct` is allowed only in `until`, and in `on` together with `within`", "")
	case e.Within == 0:
	case (&Entry{Action: action}).IsNarration() || e.On != nil && e.On.Violation != "":
		d.report(t.at("within"), "`within` is not allowed with narration or a violation", "")
	case disk.Older > 0:
		d.report(t.at("older"), "`older` needs a fixed time", "give this entry an `at` and no `within`")
	}
}

// encode returns a scheduled action of a scenario, such as a crash, and its time as a YAML mapping.
func (e *Entry) encode(en encoder) *tree { return en.encodeStructs(e, formOf(e.Action), &e.Claims) }

// actionOf converts a pointer to a struct that was decoded from YAML into the Action that it
// describes, such as a crash.
func actionOf(structPointer any) Action {
	if f, is := structPointer.(actionForm); is {
		return f.action()
	}
	return reflect.ValueOf(structPointer).Elem().Interface().(Action)
}

// validate checks the scheduled crash that the YAML node t describes. The key `when`, which puts
// the crash before or after an fsync, requires `on-fsync`.
func (c *Crash) validate(d *decoder, t *tree) {
	switch onFsync := t.entry("on-fsync"); {
	case onFsync == nil && t.entry("when") != nil:
		d.report(t.at("when"), "`when` requires `on-fsync`", "")
	case onFsync != nil && c.OnFsync == 0:
		d.fail(t.at("on-fsync"), "fsync 0", "a number from 1", "")
	}
}

// sourceLine matches a place at which a goroutine can pause.
var sourceLine = lazyregexp.New(`^[^/\n]+/[^/\n]+\.go:[1-9][0-9]*$`)

// validate checks that the nodes of the `preempt` entry in the YAML node t are a program, and that its lines are well formed.
func (p *Preempt) validate(d *decoder, t *tree) {
	if !d.run.Capabilities().IsPreemptible {
		d.report(t.position, onlyProgramsArePreempted, "")
	}
	if at := slices.IndexFunc(p.Lines, func(line string) bool { return !sourceLine().MatchString(line) }); at >= 0 {
		d.fail(t.at("lines"), quote(p.Lines[at]), "a folder, a file and a line, such as raft/log.go:42", "")
	}
}

// validate checks that the `clock` entry in the YAML node t has exactly one of `jump` and `drift`.
func (f *ClockFault) validate(d *decoder, t *tree) {
	if (f.Jump == nil) == (f.Drift == nil) {
		d.report(t.position, "`clock` needs exactly one of `jump` and `drift`", "")
	}
}

// validate checks that the `disk` entry in the YAML node t describes exactly one fault, and has
// only options that fit that fault.
func (f *DiskFault) validate(d *decoder, t *tree) {
	faults := 0
	for _, given := range []bool{f.Slow != nil, f.Hung, f.Full, f.FailFsync, f.Lost, f.Older > 0, f.Exchanged != Target{}, f.CorruptsData()} {
		if given {
			faults++
		}
	}
	if faults != 1 {
		d.fail(t.position, plural(faults, "fault")+" of the disk", "exactly one of slow, hung: true, full: true, fail-fsync: true, rot, lost: true, older, exchanged", "")
	} else if f.For > 0 && f.Slow == nil && !f.Hung && !f.Full {
		d.report(t.at("for"), "`for` requires `slow`, `hung` or `full`", "after any other disk fault, `restart` starts the node again")
	} else if f.IfRecoverable && !f.LosesData() {
		d.report(t.at("if-recoverable"), "`if-recoverable` requires `rot`, `lost` or `older`", "")
	} else if f.Unnoticed && f.Older == 0 {
		d.report(t.at("unnoticed"), "`unnoticed` requires `older`", "")
	} else if other := child(t, "exchanged"); f.Exchanged.Node != 0 && slices.ContainsFunc(d.items(child(t, "disk"), true), func(node *tree) bool { return node.text == other.text }) {
		d.report(other.position, "a node cannot exchange disks with itself", "")
	}
}

// validate checks the `edit` entry in the YAML node t, which changes a node's configuration file.
// The entry may set only parameters that the protocol has, to allowed values.
func (e *Edit) validate(d *decoder, t *tree) {
	given := child(t, "parameters")
	d.validateParameters(given)
	if given == nil {
		return
	}
	// Values that only contradict each other are a mistake that a run may be about. The node then does not start.
	err := d.tryConfig(d.protocol, d.protocolConfig(e.Parameters))
	if wrong, ok := errors.AsType[*protocols.ParameterError](err); ok && wrong.With == nil && given.entry(wrong.Name) != nil {
		d.reportConfigError(d.protocol, err, given)
	}
}

// validate checks that the `links` entry in the YAML node t changes at least one network condition,
// and only conditions that the kind of link can have.
func (c *LinksChange) validate(d *decoder, t *tree) {
	if c.Change == (ConditionsChange{}) {
		d.fail(t.position, "no conditions", "one of "+joinNames(keysOf(&c.Change)), "")
	}
	c.Change.validate(d, child(t, "links"))
}

// decode reads from the YAML node t how many unsynced writes survive a crash: a number, all, none
// or random.
func (k *Keep) decode(d *decoder, t *tree) {
	number, word := d.numberOrWord(t, 0, "a number of writes, all, none or random", []string{"all", "none", "random"})
	*k = map[string]Keep{"": Keep(number), "none": KeepNone, "all": KeepAll, "random": KeepRandom}[word]
}

// encode returns k, the number of unsynced writes that survive a crash, as a YAML node. The value
// is a number, "all" or "random".
func (k *Keep) encode(encoder) *tree {
	switch *k {
	case KeepAll:
		return newText("all")
	case KeepRandom:
		return newText("random")
	}
	return newInteger(int64(*k))
}

// decode reads from the YAML node t which data a simulated disk corruption (bit rot) damages. The
// value is a number of log records, "meta" for the node's metadata, or "snapshot".
func (r *Rot) decode(d *decoder, t *tree) {
	number, word := d.numberOrWord(t, 1, "a number of records from 1, meta or snapshot", toStrings(RotMeta, RotSnapshot))
	*r = Rot{int(number), word}
}

// encode returns a YAML node that says which data a simulated disk corruption (bit rot) damages.
// The value is a number of log records, "meta" for the node's metadata, or "snapshot".
func (r *Rot) encode(encoder) *tree {
	if r.Part == "" {
		return newInteger(int64(r.Records))
	}
	return newText(r.Part)
}

// numberOrWord decodes the YAML node t as either an integer that is not below the given minimum, or
// one of the given words. It returns (integer, "") or (0, word). For any other value it reports an
// error, in which expectedText describes the allowed values.
func (d *decoder) numberOrWord(t *tree, minimum int64, expectedText string, words []string) (int64, string) {
	if t.kind == kindText && slices.Contains(words, t.text) {
		return 0, t.text
	}
	n, ok := numberSyntaxes["whole"].read(t)
	if !ok || n < minimum {
		d.fail(t.position, t.describe(), expectedText, didYouMean(t.text, words))
	}
	return n, ""
}
