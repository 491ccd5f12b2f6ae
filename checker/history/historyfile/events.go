package historyfile

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"quorumlab/checker/history"
)

// In every format, a history is a sequence of events with Jepsen's fields. This file pairs each
// invocation with its completion to form an operation. An event with the field "invoke", as
// Encode writes it, is both an invocation and a completion.

// decoder builds a history from the entries (events) of a Jepsen-style history file, such as
// invocations and completions.
type decoder struct {
	options DecodeOptions
	ops     history.History
	report  Report
	// open holds the operation that each client (in Jepsen, a process) has invoked and not yet
	// completed.
	open map[string]*openCall
	// spare holds the openCalls of completed operations, whose memory is reused.
	spare []*openCall
	// suggestion is the name of the only model that fits the beginning of the file, or "".
	suggestion string
	// longestList holds, for each key, the longest list that a transaction has read. Reads of a
	// prefix share its memory.
	longestList map[string][]string
	// unfinishedDrains holds the indices in ops of the drains that may have removed more elements
	// than the file says.
	unfinishedDrains []int
	// lastReturn holds the time of each session's latest completion. It is nil unless the file has
	// only the completions of transactions, as Elle's examples do.
	lastReturn map[uint64]int64
	// input counts the bytes that have been read.
	input *countingReader
	// sessionByName holds the session number that was assigned to each client that the file
	// identifies by a name instead of a number.
	sessionByName map[string]uint64
	// firstEvent is the first entry of the history file that concerns a client. All later entries
	// must give their times in the same field.
	firstEvent form
	// timeField is the field that holds each event's time: "time", "invoke", or "" if there is none.
	timeField string
	// independentKeys is true if the field "value" of the file's entries has the form [KEY VALUE],
	// as with jepsen.independent. The first such field in the file decides that.
	independentKeys bool
	// firstValueLine is the line of the file's first "value" field, which decides whether all such
	// fields have the form [KEY VALUE]. It is 0 until that field has been read.
	firstValueLine int
	// bareScalarKind is the type, string or number, that occurred first among the file's values.
	// Values of that type are stored as plain text, and those of the other type get the type's name
	// appended. That keeps the string "1" distinct from the number 1.
	bareScalarKind formKind
	// keyKinds says, for the name of each key, whether it first occurred as a keyword or as a string.
	keyKinds map[string]formKind
	// unused counts the occurrences of each unknown field.
	unused map[string]int
	faults faultTracker
	// clock is the time of the latest entry that was read from the history file.
	clock int64
	// declaredCount is the number of operations that the history file's header announces, or -1 if
	// there is no header.
	declaredCount int
}

// openCall is an operation that has been invoked and has not completed yet.
type openCall struct {
	index   int    // index is the position of the operation in decoder.ops.
	invoked form   // invoked is the invocation event.
	storage []form // storage holds the elements of invoked.
}

// addEvent processes the next entry of a history file. That is the header, an action of the fault
// injector (Jepsen's nemesis), or the invocation or completion of an operation.
func (d *decoder) addEvent(event form) error {
	switch {
	case event.kind != mapForm:
		return event.syntaxError(event.describe(), "a map, {:process …, :type …, :f …, :value …}")
	case event.field("format").isPresent() && !event.field("type").isPresent():
		return d.readHeader(event)
	case event.field("process").text == nemesis:
		return d.addNemesisEvent(event)
	}
	if d.firstEvent.kind == noForm {
		d.detectTimeField(event)
	}
	for i := 0; i < len(event.items); i += 2 {
		switch name := event.items[i].text; {
		case name == "value", name == "found":
			d.disambiguate(&event.items[i+1])
		case !affectsVerdict(name) && !isDescriptive(name):
			d.unused[name]++
		}
	}
	if err := d.advanceClock(event); err != nil {
		return err
	}
	kind := event.field("type")
	outcome := history.Outcome(kind.text)
	switch {
	case kind.text == "invoke" && d.lastReturn != nil:
		return event.syntaxError("an invocation", fmt.Sprintf("none, because the completion in line %d has none", d.firstEvent.line))
	case kind.text == "invoke":
		return d.addInvocation(event)
	case outcome != history.OK && outcome != history.Fail && outcome != history.Info:
		return kind.syntaxError(":type "+kind.describe(), ":invoke, :ok, :fail or :info")
	case d.timeField == "invoke":
		if err := d.addInvocation(event); err != nil {
			return err
		}
	case d.lastReturn != nil || len(d.ops) == 0:
		if err := d.inferInvocation(event); err != nil {
			return err
		}
	}
	return d.addCompletion(event, outcome)
}

// inferInvocation adds the invocation of a transaction in a file that has only completions. All that
// is known is that it followed the previous completion of its process.
func (d *decoder) inferInvocation(completed form) error {
	if d.lastReturn == nil {
		if value := completed.field("value"); !isTransaction(&value) {
			return nil // The caller reports the missing invocation.
		}
		d.lastReturn = map[uint64]int64{}
	}
	if err := d.addInvocation(completed); err != nil {
		return err
	}
	op := &d.ops[len(d.ops)-1]
	op.Invoke = d.ops[0].Invoke
	if previous, known := d.lastReturn[op.Session]; known {
		op.Invoke = previous + 1
	}
	d.lastReturn[op.Session] = d.clock
	return nil
}

// affectsVerdict reports whether a verdict can depend on the named field of an event.
func affectsVerdict(field string) bool {
	switch field {
	case "process", "type", "f", "value", "time", "key", "invoke", "return", "refused", "found":
		return true
	}
	return false
}

// isDescriptive reports whether the named field of an event only helps people to identify the
// operation. A field that neither does that nor affects a verdict is reported as unused.
func isDescriptive(field string) bool {
	switch field {
	case "error", "index", "client", "node", "tried", "side":
		return true
	}
	return false
}

// readHeader validates the first line of a history file in quorumlab's own format, and records the
// announced number of operations.
func (d *decoder) readHeader(event form) error {
	format, version, operations := event.field("format"), event.field("version"), event.field("operations")
	count, err := strconv.Atoi(operations.text)
	switch {
	case format.text != formatName:
		return format.syntaxError("the format "+quote(format.text), quote(formatName))
	case version.text != strconv.Itoa(formatVersion):
		return version.syntaxError("version "+version.describe(), fmt.Sprintf("%d, the only one that this program reads", formatVersion))
	case err != nil && operations.isPresent():
		return operations.syntaxError("operations "+operations.describe(), "a number")
	case operations.isPresent():
		d.declaredCount = count
	}
	return nil
}

// detectTimeField determines which field holds the time in the entries of a history file, given the
// first entry that concerns a client.
func (d *decoder) detectTimeField(event form) {
	d.firstEvent = event
	for _, name := range [...]string{"time", "invoke"} {
		if event.field(name).kind != noForm {
			d.timeField = name
		}
	}
	if d.timeField == "" || d.options.IgnoreTimes {
		d.report.Clock = history.LineNumbers
	}
}

// advanceClock sets the decoder's current time to the timestamp of the given entry of the history
// file. If that timestamp is not later than the previous entry's, a slightly later time is used
// instead. This preserves the order of the file: with equal times, two consecutive operations would
// look concurrent.
func (d *decoder) advanceClock(event form) error {
	if d.timeField != "" && event.field(d.timeField).kind == noForm || d.timeField == "" && event.field("time").isPresent() {
		return event.syntaxError("an event with other times", fmt.Sprintf("the same fields as in line %d", d.firstEvent.line))
	}
	if d.report.Clock == history.LineNumbers {
		d.clock = max(d.clock+1, int64(event.line))
		return nil
	}
	time, err := parseTime(event.field(d.timeField))
	if d.timeField == "time" && len(d.ops) > 0 && time <= d.clock {
		if d.report.Format != "text" { // A log has only milliseconds, so equal times are normal.
			d.report.Shifted++
		}
		time = d.clock + 1
	}
	d.clock = time
	return err
}

// parseTime parses a time in nanoseconds. It returns a *SyntaxError if the value is not an integer.
func parseTime(field form) (int64, error) {
	time, err := strconv.ParseInt(field.text, 10, 64)
	if err != nil || field.kind != intForm || time == history.Never {
		return 0, field.syntaxError("the time "+field.describe(), "an integer, in nanoseconds")
	}
	return time, nil
}

// addInvocation appends the operation that an invocation event starts. Its outcome stays unknown
// until its completion event is read.
func (d *decoder) addInvocation(event form) error {
	process := event.field("process")
	if earlier, open := d.open[process.text]; open {
		expected := fmt.Sprintf("a completion of its first, in line %d", earlier.invoked.line)
		if process.kind == noForm {
			expected = "a :process that tells it from the one in line " + strconv.Itoa(earlier.invoked.line)
		}
		return event.syntaxError("a second invocation by process "+cmp.Or(process.text, "0"), expected)
	}
	op := d.appendOperation(history.Operation{
		Client: event.field("client").text, Node: event.field("node").text, Side: event.field("side").text,
		Invoke: d.clock, Return: history.Never, Outcome: history.Info,
	}, placeOf(event))
	for _, node := range event.field("tried").items {
		op.Tried = append(op.Tried, node.text)
	}
	number, err := strconv.ParseUint(process.text, 10, 63)
	switch {
	case err == nil || process.kind == noForm:
	case process.kind != stringForm && process.kind != keywordForm && process.kind != symbolForm:
		return process.syntaxError(":process "+process.describe(), "an integer that is not negative, a name, or :nemesis")
	default:
		if _, known := d.sessionByName[process.text]; !known {
			d.sessionByName[process.text] = 1<<32 + uint64(len(d.sessionByName))
		}
		number, op.Client = d.sessionByName[process.text], cmp.Or(op.Client, process.text)
	}
	op.Session = number
	if err := d.interpret(op, event, form{line: event.line, column: event.column}); err != nil {
		return err
	}
	if len(d.spare) == 0 {
		d.spare = append(d.spare, &openCall{})
	}
	c := d.spare[len(d.spare)-1]
	d.spare = d.spare[:len(d.spare)-1]
	c.index, c.invoked = len(d.ops)-1, event
	c.storage = c.invoked.copyTo(c.storage[:0])
	d.open[process.text] = c
	if event.field("f").text == drain {
		d.unfinishedDrains = append(d.unfinishedDrains, c.index)
	}
	return nil
}

// appendOperation adds op to the history with the next ID, and returns a pointer to it. place says
// where it is in the file.
func (d *decoder) appendOperation(op history.Operation, place Place) *history.Operation {
	// Operations are large, so copying them at every step of append's growth would double the
	// memory that is needed. The size of the file tells how many will come.
	const sampleMin, growthMax = 10_000, 200
	if count := len(d.ops); count == cap(d.ops) && count >= sampleMin && d.options.Size > d.input.count {
		growth := min(1.05*float64(d.options.Size)/float64(d.input.count), growthMax)
		d.ops = append(make(history.History, 0, int(float64(count)*max(growth, 1.1))), d.ops...)
	}
	op.ID = len(d.ops) + 1
	d.ops, d.report.Places = append(d.ops, op), append(d.report.Places, place)
	return &d.ops[len(d.ops)-1]
}

// addCompletion handles an entry of the history file that completes a client's pending operation.
// It records the operation's outcome, return time and result.
func (d *decoder) addCompletion(event form, outcome history.Outcome) error {
	process, f := event.field("process"), event.field("f")
	c, open := d.open[process.text]
	if !open {
		return event.syntaxError(fmt.Sprintf("a completion (%s) by process %s", outcome, cmp.Or(process.text, "0")), "its invocation before it")
	}
	if invoked := c.invoked.field("f"); f.isPresent() && f.text != invoked.text {
		return f.syntaxError("the completion of a "+f.text, fmt.Sprintf("that of the %s invoked in line %d", invoked.text, c.invoked.line))
	}
	delete(d.open, process.text)
	d.spare = append(d.spare, c)
	op := &d.ops[c.index]
	op.Outcome, op.Return, d.report.Places[c.index] = outcome, d.clock, placeOf(event)
	op.Error = event.field("error").name()
	if d.timeField == "invoke" {
		if err := d.readReturnTime(op, event.field("return")); err != nil {
			return err
		}
	}
	if err := d.interpret(op, c.invoked, event); err != nil {
		return err
	}
	if err := op.Validate(); err != nil {
		return event.syntaxError("an impossible operation: "+err.Error(), "a possible one")
	}
	if c.invoked.field("f").text == drain {
		return d.expandDrain(c, event)
	}
	return nil
}

// readReturnTime sets op.Return from returnField, the field "return" of an entry that holds a whole
// operation. If the field is missing or null, the operation never returned. It is an error if op
// returns before it is invoked.
func (d *decoder) readReturnTime(op *history.Operation, returnField form) error {
	var err error
	switch {
	case !returnField.isPresent():
		op.Return = history.Never
		d.report.Open++
	case d.report.Clock == history.LineNumbers:
	default:
		op.Return, err = parseTime(returnField)
	}
	if err == nil && op.Return < op.Invoke {
		return returnField.syntaxError("a return before the invocation", "a later time; if the clocks were skewed, check the order of each session instead")
	}
	return err
}

// finish returns the history once the whole file has been read. Operations that never completed
// keep an unknown outcome. It returns an error if the file's header announced a different number of
// operations.
func (d *decoder) finish() (history.History, Report, error) {
	d.report.Open += len(d.open)
	d.report.Faults = d.faults.finish(d.clock)
	for _, field := range slices.Sorted(maps.Keys(d.unused)) {
		d.report.Unused = append(d.report.Unused, UnusedField{Field: field, Count: d.unused[field]})
	}
	if d.declaredCount >= 0 && d.declaredCount != len(d.ops) {
		return nil, d.report, &SyntaxError{
			Line: len(d.ops) + 1, Found: fmt.Sprintf("the end after %d operations", len(d.ops)),
			Expected: fmt.Sprintf("%d, as the header says; the file was cut or changed", d.declaredCount),
		}
	}
	d.expandUnfinishedDrains()
	return d.ops, d.report, nil
}
