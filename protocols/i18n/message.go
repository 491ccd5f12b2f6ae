// Package i18n defines messages for people as data: an ID and named arguments. Checkers and
// the narrator create messages, and package sim/render turns them into English or Chinese just
// before they are shown. Code therefore never has to parse a sentence.
//
// A protocol outside this module needs no catalogue: it passes its English text to [Plain].
package i18n

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"
)

// Message is a translatable sentence or phrase: a key in the translation files, with the values for
// its placeholders. Package sim/render turns it into text in the user's language. A Message can be
// part of a node's state, because package codec can copy and encode it. The zero Message is
// rendered as "".
type Message struct {
	// ID is the key of the message in the translation catalogues, such as
	// "invariant.agreement.violated". The part before the first dot names the catalogue file. ID is
	// "" in a message that is never translated.
	ID string
	// Args holds the values for the placeholders in the translated text, or the items of a list.
	Args []Arg
	// Text is the English text that is shown if ID is empty or has no translation.
	Text string
}

// Arg is one named argument of a Message.
type Arg struct {
	// Name is the name of the placeholder: "Node" fills {{.Node}}. Items of a list have no name.
	Name string
	// Kind says whether Number or Message holds the value, and how it is formatted.
	Kind ArgKind
	// Number is the value if Kind is not MessageArg. A duration is in nanoseconds.
	Number int64
	// Message is the value if Kind is MessageArg. A string is stored as a plain message.
	Message Message
}

// ArgKind is the type of a value that fills a placeholder in a translatable message.
type ArgKind uint8

// The kinds of argument.
const (
	// MessageArg is a string or a nested message.
	MessageArg ArgKind = iota
	// NumberArg is an integer. If it is named "Count", it selects the plural form.
	NumberArg
	// DurationArg is a time or a duration, which the renderer rounds.
	DurationArg
	// StepArg is the number of a step in a run.
	StepArg
)

// Step is the number of a step in a simulation. Passing it to New with this type, instead of as a
// plain integer, lets [Message.Steps] find the steps that a message mentions.
type Step uint64

// These are the message IDs of the kinds of list. The translation of each says how two items are
// joined.
const (
	listID      = "list.comma"
	andID       = "list.and"
	orID        = "list.or"
	clausesID   = "list.clauses"
	sentencesID = "list.sentences"
)

// New returns the translatable message with the given ID. The further arguments fill the message's
// placeholders, and alternate between names and values, as in package log/slog. A value that is a
// Message, a duration, a Step or an integer is stored as such. Any other value is converted to text
// as by fmt.Sprint. New panics if a name is not a string or has no value.
func New(id string, namesAndValues ...any) Message {
	m := Message{ID: id}
	m.Args = slices.Grow(m.Args, len(namesAndValues)/2)
	for pair := range slices.Chunk(namesAndValues, 2) {
		name, ok := pair[0].(string)
		if !ok || len(pair) != 2 {
			panic("i18n: the arguments of " + id + " must alternate between names and values")
		}
		m.Args = append(m.Args, newArg(name, pair[1]))
	}
	return m
}

// newArg returns the message argument with the given name and value. It chooses the Kind from the
// type of value, and formats other types than messages, durations, step numbers and integers as
// text.
func newArg(name string, value any) Arg {
	switch v := value.(type) {
	case Message:
		return Arg{Name: name, Message: v}
	case string:
		return Arg{Name: name, Message: Plain(v)}
	case time.Duration:
		return Arg{Name: name, Kind: DurationArg, Number: int64(v)}
	case Step:
		return Arg{Name: name, Kind: StepArg, Number: int64(v)}
	case fmt.Stringer:
		return Arg{Name: name, Message: Plain(v.String())}
	}
	v := reflect.ValueOf(value)
	switch {
	case v.CanInt():
		return Arg{Name: name, Kind: NumberArg, Number: v.Int()}
	case v.CanUint() && int64(v.Uint()) >= 0:
		return Arg{Name: name, Kind: NumberArg, Number: int64(v.Uint())}
	}
	return Arg{Name: name, Message: Plain(fmt.Sprint(value))}
}

// Plain returns a message that is shown as the given text in every language.
func Plain(text string) Message { return Message{Text: text} }

// Lookup returns a message that is shown as the translation with the given ID. If there is no such
// translation, the text in the argument `english` is shown. Lookup is meant for texts that
// protocols define, including protocols outside this module.
func Lookup(id, english string) Message { return Message{ID: id, Text: english} }

// First returns the first of messages that is not empty, like cmp.Or.
func First(messages ...Message) Message {
	for _, m := range messages {
		if !m.IsZero() {
			return m
		}
	}
	return Message{}
}

// List joins items with commas: "a, b, c". Like the other functions that join items, it
// leaves out empty ones.
func List[T string | Message](items ...T) Message { return join(listID, items) }

// And joins items as "a, b and c".
func And[T string | Message](items ...T) Message { return join(andID, items) }

// Or joins items as "a, b or c".
func Or[T string | Message](items ...T) Message { return join(orID, items) }

// Clauses joins items with semicolons: "a; b; c".
func Clauses[T string | Message](items ...T) Message { return join(clausesID, items) }

// Sentences joins complete sentences into a paragraph.
func Sentences[T string | Message](items ...T) Message { return join(sentencesID, items) }

// join returns a message that lists the non-empty items. id is the translation key that says how to
// join them, such as "list.and". A single item is returned as it is.
func join[T string | Message](id string, items []T) Message {
	list := Message{ID: id}
	for _, item := range items {
		if arg := newArg("", item); !arg.Message.IsZero() {
			list.Args = append(list.Args, arg)
		}
	}
	switch len(list.Args) {
	case 0:
		return Message{}
	case 1:
		return list.Args[0].Message
	}
	return list
}

// IsZero reports whether m is the empty message.
func (m Message) IsZero() bool { return m.ID == "" && m.Text == "" }

// IsList reports whether m is a list that was built by a function such as List or And. The items
// are then in m.Args.
func (m Message) IsList() bool { return len(m.Args) > 0 && m.Args[0].Name == "" }

// Equal reports whether two messages have the same ID, text and arguments.
func (m Message) Equal(other Message) bool {
	return m.ID == other.ID && m.Text == other.Text && slices.EqualFunc(m.Args, other.Args, func(a, b Arg) bool {
		return a.Name == b.Name && a.Kind == b.Kind && a.Number == b.Number && a.Message.Equal(b.Message)
	})
}

// Has reports whether m, or a message nested in it, has the given ID.
func (m Message) Has(id string) bool {
	return m.ID == id || slices.ContainsFunc(m.Args, func(arg Arg) bool { return arg.Message.Has(id) })
}

// Steps returns the simulation step numbers among the arguments of m and of the messages nested in
// it.
func (m Message) Steps() []uint64 {
	var steps []uint64
	for _, arg := range m.Args {
		if arg.Kind == StepArg {
			steps = append(steps, uint64(arg.Number))
		}
		steps = append(steps, arg.Message.Steps()...)
	}
	return steps
}

// String returns the ID and the arguments, as in "verdict.at-step(Step=7)", or the text of a
// message that has one. It is meant for tests and logs. Package sim/render makes text for people.
func (m Message) String() string {
	if m.ID == "" || m.Text != "" {
		return m.Text
	}
	args := make([]string, len(m.Args))
	for i, arg := range m.Args {
		args[i] = fmt.Sprint(arg.value())
		if arg.Name != "" {
			args[i] = arg.Name + "=" + args[i]
		}
	}
	return m.ID + "(" + strings.Join(args, ", ") + ")"
}

// value returns the argument's value as an int64, a time.Duration, a Step or a Message, according
// to its Kind.
func (a Arg) value() any {
	switch a.Kind {
	case NumberArg:
		return a.Number
	case DurationArg:
		return time.Duration(a.Number)
	case StepArg:
		return Step(a.Number)
	}
	return a.Message
}
