package historyfile

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"quorumlab/checker/history"
)

// This file interprets the fields "f" and "value" of events.

// expectedKinds lists the valid kinds of operation in a history file (Jepsen's field "f"), for
// error messages.
const expectedKinds = "read, write, cas, append, transfer, enqueue, dequeue, acquire, release or txn"

// parseKind returns the kind of operation that the field "f" of a history entry names. Its meaning
// can depend on the data type m. It returns a *SyntaxError if the name is unknown or the data type
// does not support it.
func parseKind(m history.Model, f form) (history.Kind, error) {
	kind := history.Kind(f.text)
	switch kind {
	case "get":
		kind = history.Read
	case "put":
		kind = history.Write
	case "txn", "":
		kind = history.Txn
	case "add", history.Read:
		if m.HasSingleOpTxns() {
			kind = history.Txn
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
		names := make([]string, len(m.Kinds))
		for i, supported := range m.Kinds {
			names[i] = string(supported)
		}
		return "", f.syntaxError("the operation "+string(kind), fmt.Sprintf("an operation of the model %s: %s; try the model %s",
			m.Name, strings.Join(names, ", "), strings.Join(kind.ModelNames(), " or ")))
	}
	return kind, nil
}

// interpret fills in op's kind, key, argument and result from its invocation and completion events.
// The caller has set op.Outcome. If the operation has not completed yet, the completion event is an
// empty placeholder. Either event may omit the value or repeat that of the other.
func (d *decoder) interpret(op *history.Operation, invoked, completed form) error {
	f := invoked.field("f")
	kind, err := parseKind(d.options.Model, f)
	if err != nil {
		return err
	}
	op.Kind = kind
	in, out := d.disambiguate(invoked.field("value")), d.disambiguate(completed.field("value"))
	single := f.text == "add" || f.text == string(history.Read) // For a Txn, this means that it is a lone add or read.
	if kind != history.Txn || single {
		if in, out, err = d.extractKey(op, invoked, in, out); err != nil {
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
	case history.Txn:
		if single {
			op.MicroOps = singleMicroOps(op.Key, f.text == "add", argument, result, op.Outcome == history.OK)
			return nil
		}
		return d.readMicroOps(op, argument, result)
	case history.Release:
		return nil
	case history.Read, history.Dequeue, history.Acquire:
		if op.Outcome != history.OK {
			return nil
		}
		if kind == history.Acquire && result.isPresent() && !isFencingToken(result.text) {
			return result.syntaxError("an acquire that returned "+result.describe(), "an integer, its fencing token, or nil")
		}
		op.Out = result.value()
		if f.text == "get" && op.Out.Text == "" {
			op.Out = history.Value{} // Porcupine's key-value histories use "" for an absent key.
		}
		return nil
	}
	if op.Outcome == history.OK && in.isPresent() && out.isPresent() && in.String() != out.String() {
		return out.syntaxError("another value, "+quote(out.String()), fmt.Sprintf("that invoked in line %d, %s", invoked.line, quote(in.String())))
	}
	return readUpdate(op, f, argument, completed.field("refused").text == "true")
}

// isFencingToken reports whether text is a 64-bit decimal integer without a plus sign.
func isFencingToken(text string) bool {
	_, err := strconv.ParseInt(text, 10, 64)
	return err == nil && !strings.HasPrefix(text, "+")
}

// disambiguate returns the parsed value f in a form that keeps a string such as "1" distinct from
// the number or boolean with the same text. Values of the type that occurred first in the history
// file keep their plain text, and the others get their type's name appended. Maps are left
// unchanged, because their keys are always strings in JSON.
func (d *decoder) disambiguate(f form) form {
	switch f.kind {
	case vectorForm, setForm:
		f.items = slices.Clone(f.items)
		for i := range f.items {
			f.items[i] = d.disambiguate(f.items[i])
		}
	case stringForm, intForm, floatForm, boolForm:
		kind := f.kind
		if kind != stringForm {
			kind = intForm
		}
		if f.text != "true" && f.text != "false" && strings.Trim(f.text, "+-0123456789.e/") != "" || f.text == "" {
			break
		}
		if d.bareScalarKind == noForm {
			d.bareScalarKind = kind
		}
		if d.bareScalarKind != kind {
			f.text += " (" + string(f.kind) + ")"
		}
	}
	return f
}

// extractKey sets op.Key while a history file is decoded. The parameter invoked is the file's entry
// for the operation's invocation. The parameters in and out are the "value" fields of the
// invocation and of the completion.
//
// The key comes from the entry's field "key", or else from values of the form [KEY VALUE], as
// jepsen.independent writes them. The results are the two values, each reduced to VALUE if it had
// that form.
func (d *decoder) extractKey(op *history.Operation, invoked, in, out form) (form, form, error) {
	if key := invoked.field("key"); key.kind != noForm {
		op.Key = key.name()
		return in, out, nil
	}
	if op.Kind == history.Transfer { // A transfer names its keys in its value.
		return in, out, nil
	}
	pair := func(value form) bool {
		return value.kind == vectorForm && len(value.items) == 2 && (op.Kind != history.CAS || value.items[1].kind == vectorForm)
	}
	if d.firstValueLine == 0 {
		d.firstValueLine, d.independentKeys = invoked.line, pair(in)
	}
	if !d.independentKeys {
		return in, out, nil
	}
	if !pair(in) || !in.items[0].isPresent() {
		return in, out, in.syntaxError("a value without a key, "+in.describe(), fmt.Sprintf("[KEY VALUE], as in line %d", d.firstValueLine))
	}
	op.Key = in.items[0].name()
	if pair(out) && out.items[0].String() == in.items[0].String() {
		out = out.items[1]
	}
	return in.items[1], out, nil
}

// readUpdate fills in the arguments of o, which is a write, CAS, append, enqueue or bank transfer.
// f and value are the function name and the arguments from o's entry in a history file. refused is
// true if a CAS or transfer was executed but its condition was false. If the file lists such an
// operation as failed, o instead gets the outcome OK, with o.Swapped false.
func readUpdate(o *history.Operation, f, value form, refused bool) error {
	switch o.Kind {
	case history.CAS:
		if value.kind != vectorForm || len(value.items) != 2 {
			return value.syntaxError("a cas of "+value.describe(), "[EXPECTED NEW]")
		}
		o.Expected, o.In = value.items[0].value(), value.items[1].value()
	case history.Transfer:
		amount, err := strconv.ParseInt(value.field("amount").text, 10, 64)
		if value.kind != mapForm || err != nil || !value.field("from").isPresent() || !value.field("to").isPresent() {
			return value.syntaxError("a transfer of "+value.describe(), "a map, {:from KEY, :to KEY, :amount NUMBER}")
		}
		o.Key, o.To, o.Amount = value.field("from").name(), value.field("to").name(), amount
		if o.ReadKey = value.field("look").text; o.ReadKey != "" && o.Outcome == history.OK && !refused {
			o.Out = value.field("found").value()
		}
	default:
		o.In = value.value()
		if f.text == "put" && o.In.Text == "" {
			o.In = history.Value{}
		}
		if !o.In.Present && (o.Kind == history.Enqueue || o.Kind == history.Append) {
			return value.syntaxError("an "+string(o.Kind)+" of nil", "an element")
		}
		return nil
	}
	if refused && o.Outcome == history.Fail {
		o.Outcome = history.OK
	} else {
		o.Swapped = o.Outcome == history.OK
	}
	return nil
}

// readMicroOps fills in op.MicroOps, the reads and writes of a transaction. argument and result are
// the "value" fields of its invocation and completion in a history file. Each is a vector of
// [:append KEY ELEMENT], [:w KEY VALUE] and [:r KEY ANSWER].
func (d *decoder) readMicroOps(op *history.Operation, argument, result form) error {
	known := op.Outcome == history.OK
	if known && argument.isPresent() && result.isPresent() && !sameMicroOps(argument, result) {
		return result.syntaxError("other operations", "those that were invoked, "+quote(argument.String()))
	}
	if known && result.isPresent() {
		argument = result
	}
	if argument.kind != vectorForm {
		return argument.syntaxError("a transaction of "+argument.describe(), "a vector of [:append KEY ELEMENT], [:w KEY VALUE] and [:r KEY ANSWER]")
	}
	writes := writeFunctions(d.options.Model)
	op.MicroOps = make([]history.MicroOp, 0, len(argument.items))
	for _, item := range argument.items {
		if item.kind != vectorForm || len(item.items) != 3 {
			return item.syntaxError(item.describe(), "[:"+writes[0]+" KEY VALUE] or [:r KEY ANSWER]")
		}
		what, step := item.items[0], history.MicroOp{Key: item.items[1].name()}
		switch value := item.items[2]; {
		case slices.Contains(writes, what.text) && !value.isPresent():
			return value.syntaxError("a write of nil", "a value; nil is what a key has before it is written")
		case slices.Contains(writes, what.text):
			step.In = value.value().Text
			d.report.HasRegisterTxns = d.report.HasRegisterTxns || what.text == "w"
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

// singleMicroOps converts one operation of a Jepsen history on a set, counter or bank to a list of
// micro-operations, the reads and writes of a transaction. If isAdd is true, the operation adds the
// value `argument` to the given key. Otherwise it is a read that returned `result`, which is
// ignored unless `succeeded` is true. A read of a bank returns a map of balances, which becomes one
// read per account.
func singleMicroOps(key string, isAdd bool, argument, result form, succeeded bool) []history.MicroOp {
	switch {
	case isAdd:
		return []history.MicroOp{{Key: key, In: argument.value().Text}}
	case !succeeded:
		return []history.MicroOp{{Key: key, Read: true}}
	case result.kind != mapForm:
		return []history.MicroOp{{Key: key, Read: true, Out: readElements(result)}}
	}
	var steps []history.MicroOp
	for i := 0; i < len(result.items); i += 2 {
		steps = append(steps, history.MicroOp{Key: result.items[i].name(), Read: true, Out: readElements(result.items[i+1])})
	}
	return steps
}

// readElements returns the texts in the result of a read: the elements of a collection, or a single
// value. It omits nil.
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

// sameMicroOps reports whether the completion of a transaction has the same micro-operations as its
// invocation, apart from the results of reads.
func sameMicroOps(invoked, completed form) bool {
	return slices.EqualFunc(invoked.items, completed.items, func(a, b form) bool {
		return len(a.items) == 3 && len(b.items) == 3 && a.items[0].text == b.items[0].text &&
			a.items[1].String() == b.items[1].String() && (a.items[0].text == "r" || a.items[2].String() == b.items[2].String())
	})
}

// writeFunctions returns the names, such as "append" or "w", that a history file may use for a
// write within a transaction on the given data type.
func writeFunctions(m history.Model) []string {
	switch m.Name {
	case "append":
		return []string{"append"}
	case "rw-register":
		return []string{"w"}
	}
	return []string{"append", "w"}
}
