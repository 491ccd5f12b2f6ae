package history

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// This file interprets the function and values of events.

// kindOf returns the kind of operation for a function.
func (m Model) kindOf(f form) (Kind, error) {
	kind := Kind(f.text)
	switch kind {
	case "get":
		kind = Read
	case "put":
		kind = Write
	case "txn", "":
		kind = Txn
	case "add", Read:
		if m.singles() {
			kind = Txn
		}
	case "drain":
		return "", f.fault(":f :drain, many dequeues in one", "a :dequeue for each of its elements; write it out, one after another")
	}
	switch {
	case kind == "add":
		return "", f.fault(":f "+f.show(), expectedKinds+"; try the model set or counter")
	case !kind.exists():
		return "", f.fault(":f "+f.show(), expectedKinds)
	case !m.has(kind):
		return "", f.fault("the operation "+string(kind), m.expects(kind))
	}
	return kind, nil
}

// mean reads an operation's request and answer from its invocation and its completion; an
// unknown completion has no kind. The outcome is set. Either event may omit the value or
// repeat the other's.
func (p *pairing) mean(op *Operation, invoked, completed form) error {
	f := invoked.at("f")
	kind, err := p.reading.Model.kindOf(f)
	if err != nil {
		return err
	}
	op.Kind = kind
	in, out := p.distinguish(invoked.at("value")), p.distinguish(completed.at("value"))
	single := f.text == "add" || f.text == string(Read) // and not one of many in a transaction
	if kind != Txn || single {
		if in, out, err = p.unlock(op, invoked, in, out); err != nil {
			return err
		}
	}
	asked, answer := in, out
	if !in.given() {
		asked = out
	}
	if out.kind == noForm {
		answer = in
	}
	switch kind {
	case Txn:
		if single {
			op.Steps = singleStep(op.Key, f.text == "add", asked, answer, op.Outcome == OK)
			return nil
		}
		return p.steps(op, asked, answer)
	case Release:
		return nil
	case Read, Dequeue, Acquire:
		if op.Outcome != OK {
			return nil
		}
		if kind == Acquire && answer.given() && !isToken(answer.text) {
			return answer.fault("an acquire that returned "+answer.show(), "an integer, its fencing token, or nil")
		}
		op.Out = answer.value()
		if f.text == "get" && op.Out.Text == "" {
			op.Out = Value{} // a key-value store that has no absent values
		}
		return nil
	}
	if op.Outcome == OK && in.given() && out.given() && in.String() != out.String() {
		return out.fault("another value, "+quote(out.String()), fmt.Sprintf("that invoked in line %d, %s", invoked.line, quote(in.String())))
	}
	return op.change(f, asked, completed.at("refused").text == "true")
}

// distinguish tells strings from numbers and booleans that look alike: the kind that comes
// first in a history keeps the bare text, and the other is marked with its type. In maps
// they stay the same, as JSON keys are always strings.
func (p *pairing) distinguish(f form) form {
	switch f.kind {
	case vectorForm, setForm:
		f.items = slices.Clone(f.items)
		for i := range f.items {
			f.items[i] = p.distinguish(f.items[i])
		}
	case stringForm, intForm, floatForm, boolForm:
		kind := f.kind
		if kind != stringForm {
			kind = intForm
		}
		if f.text != "true" && f.text != "false" && strings.Trim(f.text, "+-0123456789.e/") != "" || f.text == "" {
			break
		}
		if p.digits == noForm {
			p.digits = kind
		}
		if p.digits != kind {
			f.text += " (" + string(f.kind) + ")"
		}
	}
	return f
}

// unlock takes the key out of values, which are [KEY VALUE] where many keys are tested
// (jepsen.independent), unless the invocation has a field for it.
func (p *pairing) unlock(op *Operation, invoked, in, out form) (form, form, error) {
	if key := invoked.at("key"); key.kind != noForm {
		op.Key = key.name()
		return in, out, nil
	}
	if op.Kind == Transfer { // it names its keys
		return in, out, nil
	}
	pair := func(value form) bool {
		return value.kind == vectorForm && len(value.items) == 2 && (op.Kind != CAS || value.items[1].kind == vectorForm)
	}
	if p.keys == 0 {
		p.keys, p.keyed = invoked.line, pair(in)
	}
	if !p.keyed {
		return in, out, nil
	}
	if !pair(in) || !in.items[0].given() {
		return in, out, in.fault("a value without a key, "+in.show(), fmt.Sprintf("[KEY VALUE], as in line %d", p.keys))
	}
	op.Key = in.items[0].name()
	if pair(out) && out.items[0].String() == in.items[0].String() {
		out = out.items[1]
	}
	return in.items[1], out, nil
}

// change reads the value of an operation that changes something. It was refused if its
// comparison failed, which is an answer too.
func (o *Operation) change(f, value form, refused bool) error {
	switch o.Kind {
	case CAS:
		if value.kind != vectorForm || len(value.items) != 2 {
			return value.fault("a cas of "+value.show(), "[EXPECTED NEW]")
		}
		o.Expected, o.In = value.items[0].value(), value.items[1].value()
	case Transfer:
		amount, err := strconv.ParseInt(value.at("amount").text, 10, 64)
		if value.kind != mapForm || err != nil || !value.at("from").given() || !value.at("to").given() {
			return value.fault("a transfer of "+value.show(), "a map, {:from KEY, :to KEY, :amount NUMBER}")
		}
		o.Key, o.To, o.Amount = value.at("from").name(), value.at("to").name(), amount
		if o.Look = value.at("look").text; o.Look != "" && o.Outcome == OK && !refused {
			o.Out = value.at("found").value()
		}
	default:
		o.In = value.value()
		if f.text == "put" && o.In.Text == "" {
			o.In = Value{}
		}
		if !o.In.Present && (o.Kind == Enqueue || o.Kind == Append) {
			return value.fault(o.Kind.named()+" of nil", "an element")
		}
		return nil
	}
	if refused && o.Outcome == Fail {
		o.Outcome = OK
	} else {
		o.Swapped = o.Outcome == OK
	}
	return nil
}

// steps reads what a transaction does: [:append KEY ELEMENT], [:w KEY VALUE] and [:r KEY
// ANSWER]. See Step.
func (p *pairing) steps(op *Operation, asked, answer form) error {
	known := op.Outcome == OK
	if known && asked.given() && answer.given() && !sameSteps(asked, answer) {
		return answer.fault("other operations", "those that were invoked, "+quote(asked.String()))
	}
	if known && answer.given() {
		asked = answer
	}
	if asked.kind != vectorForm {
		return asked.fault("a transaction of "+asked.show(), "a vector of [:append KEY ELEMENT], [:w KEY VALUE] and [:r KEY ANSWER]")
	}
	writes := p.reading.Model.writes()
	op.Steps = make([]Step, 0, len(asked.items))
	for _, item := range asked.items {
		if item.kind != vectorForm || len(item.items) != 3 {
			return item.fault(item.show(), "[:"+writes[0]+" KEY VALUE] or [:r KEY ANSWER]")
		}
		what, step := item.items[0], Step{Key: item.items[1].name()}
		switch value := item.items[2]; {
		case slices.Contains(writes, what.text) && !value.given():
			return value.fault("a write of nil", "a value; nil is what a key has before it is written")
		case slices.Contains(writes, what.text):
			step.In = value.value().Text
			p.report.Registers = p.report.Registers || what.text == "w"
		case what.text != "r":
			return what.fault(what.show(), ":"+strings.Join(writes, ", :")+" or :r")
		default:
			step.Read = true
			if known {
				step.Out = answers(value)
			}
		}
		op.Steps = append(op.Steps, step)
	}
	return nil
}

// singleStep reads an operation that is a transaction by itself: an add or a read, which
// for a bank returns a map of all accounts.
func singleStep(key string, add bool, asked, answer form, known bool) []Step {
	switch {
	case add:
		return []Step{{Key: key, In: asked.value().Text}}
	case !known:
		return []Step{{Key: key, Read: true}}
	case answer.kind != mapForm:
		return []Step{{Key: key, Read: true, Out: answers(answer)}}
	}
	var steps []Step
	for i := 0; i < len(answer.items); i += 2 {
		steps = append(steps, Step{Key: answer.items[i].name(), Read: true, Out: answers(answer.items[i+1])})
	}
	return steps
}

// answers lists what a read returned: the elements of a collection, or one value.
func answers(value form) []string {
	if value.kind != vectorForm && value.kind != setForm {
		value = form{items: []form{value}}
	}
	var texts []string
	for _, item := range value.items {
		if item.given() {
			texts = append(texts, item.value().Text)
		}
	}
	return texts
}

// sameSteps reports whether a completion is about the operations that were invoked.
func sameSteps(invoked, completed form) bool {
	return slices.EqualFunc(invoked.items, completed.items, func(a, b form) bool {
		return len(a.items) == 3 && len(b.items) == 3 && a.items[0].text == b.items[0].text &&
			a.items[1].String() == b.items[1].String() && (a.items[0].text == "r" || a.items[2].String() == b.items[2].String())
	})
}

// writes lists the names of the modifying steps in a model's transactions.
func (m Model) writes() []string {
	switch m.Name {
	case "append":
		return []string{"append"}
	case "rw-register":
		return []string{"w"}
	}
	return []string{"append", "w"}
}
