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

// parseKind returns the kind of operation that the fields "f" and "value" of an invocation stand
// for. That can depend on the model. It returns a *SyntaxError if the name is unknown or the model
// does not support the operation.
func (d *decoder) parseKind(f, value form) (history.Kind, error) {
	m, kind := &d.options.Model, kindNamed(f.text)
	switch {
	case isTransaction(&value): // Some tests label transactions by what they do, such as :read.
		kind = history.Txn
	case (kind == add || kind == history.Read) && m.HasSingleOpTxns():
		kind = history.Txn
	case kind == history.Read && !value.isPresent() && m.ChecksIsolation():
		kind = history.Txn
	}
	switch {
	case !kind.IsValid():
		return "", f.syntaxError(":f "+f.describe(), expectedKinds+d.suggestModel())
	case !m.Supports(kind):
		names := make([]string, len(m.Kinds))
		for i, supported := range m.Kinds {
			names[i] = string(supported)
		}
		return "", f.syntaxError("the operation "+string(kind),
			fmt.Sprintf("an operation of the model %s: %s%s", m.Name, strings.Join(names, ", "), d.suggestModel()))
	}
	return kind, nil
}

// add is the function that adds to a set or a counter. In a history it becomes a transaction.
const add history.Kind = "add"

// kindNamed returns the kind of operation that a value of the field "f" names. It may be invalid.
func kindNamed(f string) history.Kind {
	switch f {
	case "get":
		return history.Read
	case "put":
		return history.Write
	case "txn", "":
		return history.Txn
	case "broadcast": // Maelstrom checks its broadcast workload as a set.
		return add
	case drain:
		return history.Dequeue
	}
	return history.Kind(f)
}

// isTransaction reports whether value begins like a vector of micro-operations.
func isTransaction(value *form) bool {
	if value.kind != vectorForm || len(value.items) == 0 || value.items[0].kind != vectorForm || len(value.items[0].items) != 3 {
		return false
	}
	function := value.items[0].items[0].text
	return function == "r" || function == "w" || function == "append"
}

// suggestModel returns the end of an error message that names the model that fits the file. It
// returns "" unless exactly one does, because a wrong model could give a false verdict.
func (d *decoder) suggestModel() string {
	if d.suggestion == "" || d.suggestion == d.options.Model.Name {
		return ""
	}
	return "; try the model " + d.suggestion
}

// interpret fills in op's kind, key, argument and result from its invocation and completion events.
// The caller has set op.Outcome. If the operation has not completed yet, the completion event is an
// empty placeholder. Either event may omit the value or repeat that of the other.
func (d *decoder) interpret(op *history.Operation, invoked, completed form) error {
	f, in, out := invoked.field("f"), invoked.field("value"), completed.field("value")
	kind, err := d.parseKind(f, in)
	if err != nil {
		return err
	}
	op.Kind = kind
	isAdd := kindNamed(f.text) == add
	// For a Txn, single means that it is a lone add or read.
	single := d.options.Model.HasSingleOpTxns() && (isAdd || kindNamed(f.text) == history.Read) && !isTransaction(&in)
	if f.text == drain {
		return d.extractDrainKey(op, invoked)
	}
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
			op.MicroOps = d.singleMicroOps(op, isAdd, argument, result)
			return d.validateSingleRead(op, result)
		}
		if kindNamed(f.text) == history.Read && !argument.isPresent() {
			return nil // Only the completion says which keys were read.
		}
		return d.readMicroOps(op, argument, result)
	case history.Release:
		return nil
	case history.Read, history.Dequeue, history.Acquire:
		if op.Outcome != history.OK {
			return nil
		}
		if kind == history.Acquire && result.isPresent() && !history.IsFencingToken(result.text) {
			return result.syntaxError("an acquire that returned "+result.describe(), "an integer, its fencing token, or nil")
		}
		op.Out = result.value()
		if f.text == "get" && op.Out.Text == "" {
			op.Out = history.Value{} // Porcupine's key-value histories use "" for an absent key.
		}
		return nil
	}
	if op.Outcome == history.OK && in.isPresent() && out.isPresent() && !in.equals(&out) {
		return out.syntaxError("another value, "+quote(out.String()), fmt.Sprintf("that invoked in line %d, %s", invoked.line, quote(in.String())))
	}
	refused := completed.field("refused").text == "true"
	if err := d.readUpdate(op, f, argument, refused); err != nil {
		return err
	}
	// A client may log the previous value of every cas. If that is the expected one, it says nothing new.
	found := completed.field("found").value()
	if op.Kind == history.CAS && op.Outcome != history.Info && found.Present && (refused || found != op.Expected) {
		op.Found, op.Outcome = found, history.OK
	}
	return nil
}

// disambiguate changes the parsed value f so that a string such as "1" stays distinct from
// the number or boolean with the same text. Values of the type that occurred first in the history
// file keep their plain text, and the others get their type's name appended. Maps are left
// unchanged, because their keys are always strings in JSON.
func (d *decoder) disambiguate(f *form) {
	switch f.kind {
	case vectorForm, setForm:
		for i := range f.items {
			if f.items[i].kind != d.bareScalarKind {
				d.disambiguate(&f.items[i])
			}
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
			f.text += " (" + f.kind.String() + ")"
		}
	}
}

// keyName returns the name of a key. If a file has both the keyword :x and the string "x", they are
// two keys: the first to occur is named x, and the other keeps its colon or its quotes.
func (d *decoder) keyName(key *form) string {
	if key.kind != keywordForm && key.kind != stringForm {
		return key.name()
	}
	if first, isKnown := d.keyKinds[key.text]; !isKnown {
		d.keyKinds[key.text] = key.kind
	} else if first != key.kind {
		return key.String()
	}
	return key.text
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
		op.Key = d.keyName(&key)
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
	op.Key = d.keyName(&in.items[0])
	if pair(out) && out.items[0].String() == in.items[0].String() {
		out = out.items[1]
	}
	return in.items[1], out, nil
}

// readUpdate fills in the arguments of o, which is a write, CAS, append, enqueue or bank transfer.
// f and value are the function name and the arguments from o's entry in a history file. refused is
// true if a CAS or transfer was executed but its condition was false. If the file lists such an
// operation as failed, o instead gets the outcome OK, with o.Swapped false.
func (d *decoder) readUpdate(o *history.Operation, f, value form, refused bool) error {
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
		from, to := value.field("from"), value.field("to")
		o.Key, o.To, o.Amount = d.keyName(&from), d.keyName(&to), amount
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
	if refused && o.Outcome != history.Info {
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
	writes := writeFunctions(d.options.Model.Name)
	if op.MicroOps = op.MicroOps[:0]; op.MicroOps == nil {
		op.MicroOps = make([]history.MicroOp, 0, len(argument.items))
	}
	for i := range argument.items {
		item := &argument.items[i]
		if item.kind != vectorForm || len(item.items) != 3 {
			return item.syntaxError(item.describe(), "[:"+writes[0]+" KEY VALUE] or [:r KEY ANSWER]")
		}
		what, step := item.items[0], history.MicroOp{Key: d.keyName(&item.items[1])}
		switch value := item.items[2]; {
		case slices.Contains(writes, what.text) && !value.isPresent():
			return value.syntaxError("a write of nil", "a value; nil is what a key has before it is written")
		case slices.Contains(writes, what.text):
			step.In = value.value().Text
			d.report.HasRegisterTxns = d.report.HasRegisterTxns || what.text == "w"
		case what.text != "r":
			return what.syntaxError(what.describe(), ":"+strings.Join(writes, ", :")+" or :r"+d.suggestModel())
		default:
			step.Read = true
			if known && d.options.Model.Name == "rw-register" {
				step.Out = readValue(value)
			} else if known {
				step.Out = d.readList(step.Key, value)
			}
		}
		op.MicroOps = append(op.MicroOps, step)
	}
	return nil
}

// readList returns the elements that a transaction read from key. In a correct database, all lists
// that are read from a key are prefixes of one list, so they can share its memory.
func (d *decoder) readList(key string, value form) []string {
	if value.kind != vectorForm || len(value.items) == 0 {
		return readElements(value)
	}
	longest := d.longestList[key]
	known := len(longest)
	for i := range value.items {
		switch item := &value.items[i]; {
		case item.kind != intForm && item.kind != stringForm, i < known && longest[i] != item.text:
			return readElements(value)
		case i >= known:
			longest = append(longest, item.text)
		}
	}
	if len(longest) > known {
		d.longestList[key] = longest
	}
	return slices.Clip(longest[:len(value.items)])
}

// validateSingleRead returns an error if op is a successful read of a set, counter or bank, and its
// result cannot be one of that model. Checking it anyway would give a false verdict.
func (d *decoder) validateSingleRead(op *history.Operation, result form) error {
	if op.Outcome != history.OK || !result.isPresent() || len(op.MicroOps) > 0 && !op.MicroOps[0].Read {
		return nil
	}
	expected := ""
	switch name := d.options.Model.Name; {
	case name == "counter" && result.isCollection():
		expected = "a number"
	case name == "bank" && result.kind != mapForm:
		expected = "a map from accounts to balances"
	case name != "counter" && name != "bank" && result.kind != vectorForm && result.kind != setForm:
		expected = "the elements of a set"
	default:
		return nil
	}
	return result.syntaxError("a read of "+result.describe(), expected+d.suggestModel())
}

// singleMicroOps converts an operation on a set, counter or bank to the reads and writes of a
// transaction. If isAdd is true, op adds the value argument to its key. Otherwise it is a read, and
// returned result if it succeeded. A read of a bank becomes one read for each account that it returned.
func (d *decoder) singleMicroOps(op *history.Operation, isAdd bool, argument, result form) []history.MicroOp {
	switch {
	case isAdd && d.options.Model.Name == "set":
		return []history.MicroOp{{Key: op.Key, In: argument.element()}}
	case isAdd:
		return []history.MicroOp{{Key: op.Key, In: argument.value().Text}}
	case d.options.Model.Name == "bank" && (op.Outcome != history.OK || result.kind != mapForm):
		return nil
	case op.Outcome != history.OK:
		return []history.MicroOp{{Key: op.Key, Read: true}}
	case result.kind != mapForm:
		return []history.MicroOp{{Key: op.Key, Read: true, Out: readElements(result)}}
	}
	var steps []history.MicroOp
	for i := 0; i < len(result.items); i += 2 {
		steps = append(steps, history.MicroOp{Key: d.keyName(&result.items[i]), Read: true, Out: readValue(result.items[i+1])})
	}
	return steps
}

// readElements returns the texts in the result of a read: the elements of a collection, or a single
// value. A result of nil has no elements, but a nil within a collection is an element.
func readElements(value form) []string {
	if value.kind != vectorForm && value.kind != setForm {
		return readValue(value)
	}
	texts := slices.Grow([]string(nil), len(value.items))
	for i := range value.items {
		texts = append(texts, value.items[i].element())
	}
	return texts
}

// readValue returns the text of the one value that a read returned, even if that is a collection. It
// returns no text for nil.
func readValue(value form) []string {
	if !value.isPresent() {
		return nil
	}
	return []string{value.value().Text}
}

// sameMicroOps reports whether the completion of a transaction has the same micro-operations as its
// invocation, apart from the results of reads.
func sameMicroOps(invoked, completed form) bool {
	return slices.EqualFunc(invoked.items, completed.items, func(a, b form) bool {
		return len(a.items) == 3 && len(b.items) == 3 && a.items[0].text == b.items[0].text &&
			a.items[1].equals(&b.items[1]) && (a.items[0].text == "r" || a.items[2].equals(&b.items[2]))
	})
}

// writeFunctions returns the names, such as "append" or "w", that a history file may use for a
// write within a transaction on the named model.
func writeFunctions(model string) []string {
	switch model {
	case "append":
		return []string{"append"}
	case "rw-register":
		return []string{"w"}
	}
	return []string{"append", "w"}
}
