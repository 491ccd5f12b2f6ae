package expect

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"quorumlab/checker/history"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// AnyOperation is a wildcard for the kind of client operation: it matches reads, writes and all
// others.
const AnyOperation history.Kind = "any"

// Phase names a period of a run relative to its faults, such as "before" or "after". It may also be
// a kind of fault, such as "partition", and then means the time in which such a fault is active.
type Phase string

// The periods of a run that are defined relative to all its faults, whatever their kind.
const (
	// Always is the period that covers the entire run.
	Always Phase = ""
	// BeforeFaults is the period of a run before its first fault begins.
	BeforeFaults Phase = "before"
	// DuringFaults is the period of a run from the start of its first fault to the end of its last.
	DuringFaults Phase = "faults"
	// AfterFaults is the period of a run after its last fault has ended.
	AfterFaults Phase = "after"
)

// Condition is a scenario's expectation of how often an event occurs, such as "at least one write
// succeeds during the partition". Without it, a scenario could pass although the situation that it
// tests never arose. Exactly one of Note, Operation, Fault, Goal and Lost selects the kind of event. The
// fields from Text to During are optional filters.
type Condition struct {
	// Phrase is the scenario author's own wording of this expectation, such as "nothing is lost".
	// It may be "".
	Phrase string
	// Note, if set, makes the condition count the events of this kind that nodes report, such as
	// becoming leader.
	Note protocols.NoteKind
	// Operation, if set, makes the condition count client operations of this kind. AnyOperation
	// counts all kinds.
	Operation history.Kind
	// Fault, if set, makes the condition count the faults of this kind that took effect, such as
	// "crash".
	Fault string
	// Goal, if set, makes the condition count how often the predicate of the protocol's goal with this name
	// becomes true.
	Goal string
	// Lost makes the condition count lost writes: acknowledged writes that are missing at the end
	// of the run without having been overwritten.
	Lost bool
	// Text, if set, restricts the count to node-reported events whose text contains this string.
	Text string
	// Node, if set, restricts the count to events reported by the node with this name.
	Node string
	// Side, if set, restricts the count to operations of the named group of clients, such as those
	// on one side of a partition.
	Side string
	// Client, if set, restricts the count to operations of the client with this name.
	Client string
	// Outcome, if set, restricts the count to client operations with this outcome, such as "ok".
	Outcome history.Outcome
	// Value, if not nil, restricts the count to client operations that read or write this value.
	Value *string
	// During, if set, restricts the count to events that occur, or operations that start, in this
	// period of the run.
	During Phase
	// Count says how often the event is expected to occur, such as ">= 1".
	Count Bound
}

// DecidesLoss reports whether c is a yes-or-no expectation about lost writes: either that no
// acknowledged write is lost, or that some are. The result is false for "at most 3 are lost", which
// allows both cases. The model checker does not count events, so it can check only yes-or-no
// expectations.
func (c Condition) DecidesLoss() bool { return c.Lost && !(c.Count.Allows(0) && c.Count.Allows(1)) }

// RequiresGoal reports whether c demands only that a goal is reached at all, which the model checker can decide.
func (c Condition) RequiresGoal() bool {
	return c.Goal != "" && c.Count.Relation == AtLeast && c.Count.Value == 1
}

// RequiresProgress reports whether the condition only demands a minimum of activity over the entire
// run, such as "at least 10 successful writes" or "a leader is elected at least once". Unlike other
// conditions, such a demand still makes sense if random faults replace the planned ones.
func (c Condition) RequiresProgress() bool {
	isMinimum := c.Count.Relation == AtLeast || c.Count.Relation == Above
	return isMinimum && c.During == Always && (c.Note != "" || c.Operation != "" && c.Outcome == history.OK)
}

// Subject returns the name that identifies the condition in verdicts and reports: the scenario
// author's wording, or else a summary of the fields, such as "operation write with outcome ok".
func (c Condition) Subject() string {
	if c.Phrase != "" {
		return c.Phrase
	}
	var parts []string
	add := func(prefix, value string) {
		if value != "" {
			parts = append(parts, prefix+value)
		}
	}
	add("note ", string(c.Note))
	add("operation ", string(c.Operation))
	add("fault ", c.Fault)
	add("goal ", c.Goal)
	if c.Lost {
		add("", "acknowledged write lost")
	}
	if c.Text != "" {
		add("", strconv.Quote(c.Text))
	}
	add("at ", c.Node)
	add("on side ", c.Side)
	add("of ", c.Client)
	if c.Value != nil {
		add("of value ", strconv.Quote(*c.Value))
	}
	add("with outcome ", string(c.Outcome))
	add("during ", string(c.During))
	return strings.Join(parts, " ")
}

// DescribePhrase turns a scenario author's wording of an expectation, such as "nothing is lost",
// into a translatable message. The message ID is derived from the English text. Only the phrases of
// the built-in scenarios have translations; others are shown as they are.
func DescribePhrase(phrase string) i18n.Message {
	if phrase == "" {
		return i18n.Message{}
	}
	key := strings.Map(func(r rune) rune {
		if 'a' <= r && r <= 'z' || '0' <= r && r <= '9' {
			return r
		}
		return '-'
	}, strings.ToLower(phrase))
	return i18n.Lookup("phrase."+key, phrase)
}

// Describe returns a plural noun phrase for the events that the condition counts, such as
// "successful writes during a partition".
func (c Condition) Describe() i18n.Message {
	event := i18n.New("expect.event.lost-writes")
	switch {
	case c.Note != "":
		event = i18n.New("expect.event.notes", "Kind", c.Note)
	case c.Operation != "":
		event = DescribeOperations("", c.Operation)
	case c.Fault != "":
		event = i18n.New("expect.event.faults", "Kind", c.Fault)
	case c.Goal != "":
		event = i18n.New("state.goal-event", "Name", c.Goal)
	}
	if c.Outcome != "" {
		event = i18n.New("expect.outcome."+string(c.Outcome), "Event", event)
	}
	if c.Text != "" {
		event = i18n.New("expect.event.with-text", "Event", event, "Text", c.Text)
	}
	if c.Value != nil {
		event = i18n.New("expect.event.of-value", "Event", event, "Value", *c.Value)
	}
	if c.Client != "" {
		event = i18n.New("expect.event.by-client", "Event", event, "Client", c.Client)
	}
	if place := cmp.Or(c.Node, c.Side); place != "" {
		event = i18n.New("expect.event.at", "Event", event, "Place", place)
	}
	if c.During != Always {
		event = i18n.New("expect.event.during", "Event", event, "Phase", i18n.Lookup("expect.phase."+string(c.During), string(c.During)))
	}
	return event
}

// ConditionSubjects returns a unique display name for each expectation on how often an event
// occurs. The mandatory ones (Happens) come first, then the optional ones (Sometimes). A number is
// appended to a name that would otherwise occur twice.
func (e *Expectations) ConditionSubjects() []string {
	var subjects []string
	for _, c := range slices.Concat(e.Happens, e.Sometimes) {
		subject := c.Subject()
		for n := 2; slices.Contains(subjects, subject); n++ {
			subject = fmt.Sprintf("%s (%d)", c.Subject(), n)
		}
		subjects = append(subjects, subject)
	}
	return subjects
}
