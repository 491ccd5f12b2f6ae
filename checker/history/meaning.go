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
		if m.HasSingleOpTxns() {
			kind = Txn
		}
	case "drain":
		return "", f.syntaxError(":f :drain, many dequeues in one", "a :dequeue for each of its elements; write it out, one after another")
	}
	switch {
	case kind == "add":
		return "", f.syntaxError(":f "+f.describe(), expectedKinds+"; try the model set or counter")
	case !kind.IsValid():
		return "", f.syntaxError(":f "+f.describe(), expectedKinds)
	case !m.Supports(kind):
		return "", f.syntaxError("the operation "+string(kind), m.expects(kind))
	}
	return kind, nil
}

// interpret reads an operation's request and answer from its invocation and its completion; an
// unknown completion has no kind. The outcome is set. Either event may omit the value or
// repeat the other's.
func (p *decoder) interpret(op *Operation, invoked, completed form) error {
	f := invoked.field("f")
	kind, err := p.options.Model.kindOf(f)
	if err != nil {
		return err
	}
	op.Kind = kind
	in, out := p.disambiguate(invoked.field("value")), p.disambiguate(completed.field("value"))
	single := f.text == "add" || f.text == string(Read) // and not one of many in a transaction
	if kind != Txn || single {
		if in, out, err = p.extractKey(op, invoked, in, out); err != nil {
			return err
		}
	}
	argument, result := in, out
	if !in.isPresent() {
		argument = out
	}
	if out.kind == noForm {
		result = in
	}
	switch kind {
	case Txn:
		if single {
			op.MicroOps = singleMicroOps(op.Key, f.text == "add", argument, result, op.Outcome == OK)
			return nil
		}
		return p.readMicroOps(op, argument, result)
	case Release:
		return nil
	case Read, Dequeue, Acquire:
		if op.Outcome != OK {
			return nil
		}
		if kind == Acquire && result.isPresent() && !isToken(result.text) {
			return result.syntaxError("an acquire that returned "+result.describe(), "an integer, its fencing token, or nil")
		}
		op.Out = result.value()
		if f.text == "get" && op.Out.Text == "" {
			op.Out = Value{} // a key-value store that has no absent values
		}
		return nil
	}
	if op.Outcome == OK && in.isPresent() && out.isPresent() && in.String() != out.String() {
		return out.syntaxError("another value, "+quote(out.String()), fmt.Sprintf("that invoked in line %d, %s", invoked.line, quote(in.String())))
	}
	return op.change(f, argument, completed.field("refused").text == "true")
}

// disambiguate tells strings from numbers and booleans that look alike: the kind that comes
// first in a history keeps the bare text, and the other is marked with its type. In maps
// they stay the same, as JSON keys are always strings.
func (p *decoder) disambiguate(f form) form {
	switch f.kind {
	case vectorForm, setForm:
		f.items = slices.Clone(f.items)
		for i := range f.items {
			f.items[i] = p.disambiguate(f.items[i])
		}
	case stringForm, intForm, floatForm, boolForm:
		kind := f.kind
		if kind != stringForm {
			kind = intForm
		}
		if f.text != "true" && f.text != "false" && strings.Trim(f.text, "+-0123456789.e/") != "" || f.text == "" {
			break
		}
		if p.bareScalarKind == noForm {
			p.bareScalarKind = kind
		}
		if p.bareScalarKind != kind {
			f.text += " (" + string(f.kind) + ")"
		}
	}
	return f
}

// extractKey takes the key out of values, which are [KEY VALUE] where many keys are tested
// (jepsen.independent), unless the invocation has a field for it.
func (p *decoder) extractKey(op *Operation, invoked, in, out form) (form, form, error) {
	if key := invoked.field("key"); key.kind != noForm {
		op.Key = key.name()
		return in, out, nil
	}
	if op.Kind == Transfer { // it names its keys
		return in, out, nil
	}
	pair := func(value form) bool {
		return value.kind == vectorForm && len(value.items) == 2 && (op.Kind != CAS || value.items[1].kind == vectorForm)
	}
	if p.firstValueLine == 0 {
		p.firstValueLine, p.independentKeys = invoked.line, pair(in)
	}
	if !p.independentKeys {
		return in, out, nil
	}
	if !pair(in) || !in.items[0].isPresent() {
		return in, out, in.syntaxError("a value without a key, "+in.describe(), fmt.Sprintf("[KEY VALUE], as in line %d", p.firstValueLine))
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
			return value.syntaxError("a cas of "+value.describe(), "[EXPECTED NEW]")
		}
		o.Expected, o.In = value.items[0].value(), value.items[1].value()
	case Transfer:
		amount, err := strconv.ParseInt(value.field("amount").text, 10, 64)
		if value.kind != mapForm || err != nil || !value.field("from").isPresent() || !value.field("to").isPresent() {
			return value.syntaxError("a transfer of "+value.describe(), "a map, {:from KEY, :to KEY, :amount NUMBER}")
		}
		o.Key, o.To, o.Amount = value.field("from").name(), value.field("to").name(), amount
		if o.ReadKey = value.field("look").text; o.ReadKey != "" && o.Outcome == OK && !refused {
			o.Out = value.field("found").value()
		}
	default:
		o.In = value.value()
		if f.text == "put" && o.In.Text == "" {
			o.In = Value{}
		}
		if !o.In.Present && (o.Kind == Enqueue || o.Kind == Append) {
			return value.syntaxError(o.Kind.withArticle()+" of nil", "an element")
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

// readMicroOps reads what a transaction does: [:append KEY ELEMENT], [:w KEY VALUE] and [:r KEY
// ANSWER]. See Step.
func (p *decoder) readMicroOps(op *Operation, argument, result form) error {
	known := op.Outcome == OK
	if known && argument.isPresent() && result.isPresent() && !sameMicroOps(argument, result) {
		return result.syntaxError("other operations", "those that were invoked, "+quote(argument.String()))
	}
	if known && result.isPresent() {
		argument = result
	}
	if argument.kind != vectorForm {
		return argument.syntaxError("a transaction of "+argument.describe(), "a vector of [:append KEY ELEMENT], [:w KEY VALUE] and [:r KEY ANSWER]")
	}
	writes := p.options.Model.writes()
	op.MicroOps = make([]MicroOp, 0, len(argument.items))
	for _, item := range argument.items {
		if item.kind != vectorForm || len(item.items) != 3 {
			return item.syntaxError(item.describe(), "[:"+writes[0]+" KEY VALUE] or [:r KEY ANSWER]")
		}
		what, step := item.items[0], MicroOp{Key: item.items[1].name()}
		switch value := item.items[2]; {
		case slices.Contains(writes, what.text) && !value.isPresent():
			return value.syntaxError("a write of nil", "a value; nil is what a key has before it is written")
		case slices.Contains(writes, what.text):
			step.In = value.value().Text
			p.report.HasRegisterTxns = p.report.HasRegisterTxns || what.text == "w"
		case what.text != "r":
			return what.syntaxError(what.describe(), ":"+strings.Join(writes, ", :")+" or :r")
		default:
			step.Read = true
			if known {
				step.Out = readElements(value)
			}
		}
		op.MicroOps = append(op.MicroOps, step)
	}
	return nil
}

// singleMicroOps reads an operation that is a transaction by itself: an add or a read, which
// for a bank returns a map of all accounts.
func singleMicroOps(key string, add bool, argument, result form, known bool) []MicroOp {
	switch {
	case add:
		return []MicroOp{{Key: key, In: argument.value().Text}}
	case !known:
		return []MicroOp{{Key: key, Read: true}}
	case result.kind != mapForm:
		return []MicroOp{{Key: key, Read: true, Out: readElements(result)}}
	}
	var steps []MicroOp
	for i := 0; i < len(result.items); i += 2 {
		steps = append(steps, MicroOp{Key: result.items[i].name(), Read: true, Out: readElements(result.items[i+1])})
	}
	return steps
}

// readElements lists what a read returned: the elements of a collection, or one value.
func readElements(value form) []string {
	if value.kind != vectorForm && value.kind != setForm {
		value = form{items: []form{value}}
	}
	var texts []string
	for _, item := range value.items {
		if item.isPresent() {
			texts = append(texts, item.value().Text)
		}
	}
	return texts
}

// sameMicroOps reports whether a completion is about the operations that were invoked.
func sameMicroOps(invoked, completed form) bool {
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
