package history

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
)

// Whatever its form, a recorded history is a sequence of events: maps with a process, a
// type (invoke, ok, fail or info), a function f, a value, and perhaps a time and an error,
// as in Jepsen. This file combines each invocation and its completion into an operation. An
// event with the field invoke is both, lasting from that time to the time in return; this
// program writes events that way.

// decoder collects the operations of a history.
type decoder struct {
	options       DecodeOptions
	ops           History
	report        Report
	open          map[string]openCall // by process
	sessionByName map[string]uint64
	firstEvent    form // the first event of a client
	timeField     string
	// independentKeys: values are [KEY VALUE], as decided by the first value, in line keys.
	independentKeys bool
	firstValueLine  int
	bareScalarKind  formKind // whether the first value of digits is a string or a number
	unused          map[string]int
	faults          faultTracker
	clock           int64 // time of the last event
	declaredCount   int   // of the lines that the header promises, -1 if there is none
}

// openCall is an operation that was invoked and has not completed yet.
type openCall struct {
	index   int // in the history
	invoked form
}

// addEvent takes the next event.
func (p *decoder) addEvent(event form) error {
	switch {
	case event.kind != mapForm:
		return event.syntaxError(event.describe(), "a map, {:process …, :type …, :f …, :value …}")
	case event.field("format").isPresent():
		return p.readHeader(event)
	case event.field("process").text == nemesis:
		return p.addNemesisEvent(event)
	}
	if p.firstEvent.kind == noForm {
		p.detectTimeField(event)
	}
	for i := 0; i < len(event.items); i += 2 {
		if name := event.items[i].text; !slices.Contains(knownFields(), name) {
			p.unused[name]++
		}
	}
	if err := p.advanceClock(event); err != nil {
		return err
	}
	kind := event.field("type")
	outcome := Outcome(kind.text)
	switch {
	case kind.text == "invoke":
		return p.addInvocation(event)
	case outcome != OK && outcome != Fail && outcome != Info:
		return kind.syntaxError(":type "+kind.describe(), ":invoke, :ok, :fail or :info")
	case p.timeField == "invoke":
		if err := p.addInvocation(event); err != nil {
			return err
		}
	}
	return p.addCompletion(event, outcome)
}

// knownFields lists the event fields that have a meaning or repeat its position (index).
func knownFields() []string {
	return []string{
		"process", "type", "f", "value", "time", "error", "index",
		"key", "client", "node", "side", "invoke", "return", "refused",
	}
}

// readHeader reads the first line of this program's own format.
func (p *decoder) readHeader(event form) error {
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
		p.declaredCount = count
	}
	return nil
}

// detectTimeField learns from the first client event what the others must contain.
func (p *decoder) detectTimeField(event form) {
	p.firstEvent = event
	for _, name := range [...]string{"time", "invoke"} {
		if event.field(name).kind != noForm {
			p.timeField = name
		}
	}
	if p.timeField == "" || p.options.IgnoreTimes {
		p.report.Clock = LineNumbers
	}
}

// advanceClock advances the clock. The recorded order of events decides: an event on a later line
// happened later, even if the times are equal or the clock was set back in between; equal
// times would make the two concurrent.
func (p *decoder) advanceClock(event form) error {
	if p.timeField != "" && event.field(p.timeField).kind == noForm || p.timeField == "" && event.field("time").isPresent() {
		return event.syntaxError("an event with other times", fmt.Sprintf("the same fields as in line %d", p.firstEvent.line))
	}
	if p.report.Clock == LineNumbers {
		p.clock = max(p.clock+1, int64(event.line))
		return nil
	}
	time, err := parseTime(event.field(p.timeField))
	if p.timeField == "time" && len(p.ops) > 0 && time <= p.clock {
		p.report.Shifted++
		time = p.clock + 1
	}
	p.clock = time
	return err
}

// parseTime reads a time in nanoseconds.
func parseTime(at form) (int64, error) {
	time, err := strconv.ParseInt(at.text, 10, 64)
	if err != nil || at.kind != intForm || time == Never {
		return 0, at.syntaxError("the time "+at.describe(), "an integer, in nanoseconds")
	}
	return time, nil
}

func (p *decoder) addInvocation(event form) error {
	process := event.field("process")
	if earlier, open := p.open[process.text]; open {
		expected := fmt.Sprintf("a completion of its first, in line %d", earlier.invoked.line)
		if process.kind == noForm {
			expected = "a :process that tells it from the one in line " + strconv.Itoa(earlier.invoked.line)
		}
		return event.syntaxError("a second invocation by process "+cmp.Or(process.text, "0"), expected)
	}
	op := Operation{
		ID: len(p.ops) + 1, Client: event.field("client").text, Node: event.field("node").text, Side: event.field("side").text,
		Invoke: p.clock, Return: Never, Outcome: Info,
	}
	number, err := strconv.ParseUint(process.text, 10, 63)
	switch {
	case err == nil || process.kind == noForm:
	case process.kind != stringForm && process.kind != keywordForm && process.kind != symbolForm:
		return process.syntaxError(":process "+process.describe(), "an integer that is not negative, a name, or :nemesis")
	default:
		if _, known := p.sessionByName[process.text]; !known {
			p.sessionByName[process.text] = 1<<32 + uint64(len(p.sessionByName))
		}
		number, op.Client = p.sessionByName[process.text], cmp.Or(op.Client, process.text)
	}
	op.Session = number
	if err := p.interpret(&op, event, form{line: event.line, column: event.column}); err != nil {
		return err
	}
	p.open[process.text] = openCall{len(p.ops), event}
	p.ops = append(p.ops, op)
	return nil
}

func (p *decoder) addCompletion(event form, outcome Outcome) error {
	process, f := event.field("process"), event.field("f")
	c, open := p.open[process.text]
	if !open {
		return event.syntaxError(fmt.Sprintf("a completion (%s) by process %s", outcome, cmp.Or(process.text, "0")), "its invocation before it")
	}
	if invoked := c.invoked.field("f"); f.isPresent() && f.text != invoked.text {
		return f.syntaxError("the completion of a "+f.text, fmt.Sprintf("that of the %s invoked in line %d", invoked.text, c.invoked.line))
	}
	delete(p.open, process.text)
	op := &p.ops[c.index]
	op.Outcome, op.Return = outcome, p.clock
	if reason := event.field("error"); reason.isPresent() {
		op.Error = reason.name()
	}
	if p.timeField == "invoke" {
		if err := p.readReturnTime(op, event.field("return")); err != nil {
			return err
		}
	}
	if err := p.interpret(op, c.invoked, event); err != nil {
		return err
	}
	if err := op.Validate(); err != nil {
		return event.syntaxError("an impossible operation: "+err.Error(), "a possible one")
	}
	return nil
}

// readReturnTime reads the return time of an operation given as a single event.
func (p *decoder) readReturnTime(op *Operation, at form) error {
	var err error
	switch {
	case !at.isPresent():
		op.Return = Never
		p.report.Open++
	case p.report.Clock == LineNumbers:
	default:
		op.Return, err = parseTime(at)
	}
	if err == nil && op.Return < op.Invoke {
		return at.syntaxError("a return before the invocation", "one after it; if the clocks were wrong, the order of each session can still be judged")
	}
	return err
}

// finish returns all operations; what is still open stays unknown.
func (p *decoder) finish() (History, Report, error) {
	p.report.Open += len(p.open)
	p.report.Faults = p.faults.finish(p.clock)
	for _, field := range slices.Sorted(maps.Keys(p.unused)) {
		p.report.Unused = append(p.report.Unused, UnusedField{Field: field, Count: p.unused[field]})
	}
	if p.declaredCount >= 0 && p.declaredCount != len(p.ops) {
		return nil, p.report, &SyntaxError{
			Line: len(p.ops) + 1, Found: fmt.Sprintf("the end after %d operations", len(p.ops)),
			Expected: fmt.Sprintf("%d, as the header says; the file was cut or changed", p.declaredCount),
		}
	}
	return p.ops, p.report, nil
}
