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

// pairing collects the operations of a history.
type pairing struct {
	reading Reading
	history History
	report  Report
	open    map[string]call // by process
	names   map[string]uint64
	first   form // the first event of a client
	clocked string
	// keyed: values are [KEY VALUE], as decided by the first value, in line keys.
	keyed  bool
	keys   int
	digits formKind // whether the first value of digits is a string or a number
	unused map[string]int
	faults faults
	clock  int64 // time of the last event
	count  int   // of the lines that the header promises, -1 if there is none
}

// call is an operation that was invoked and has not completed yet.
type call struct {
	at      int // in the history
	invoked form
}

// add takes the next event.
func (p *pairing) add(event form) error {
	switch {
	case event.kind != mapForm:
		return event.fault(event.show(), "a map, {:process …, :type …, :f …, :value …}")
	case event.at("format").given():
		return p.header(event)
	case event.at("process").text == nemesis:
		return p.fault(event)
	}
	if p.first.kind == noForm {
		p.begin(event)
	}
	for i := 0; i < len(event.items); i += 2 {
		if name := event.items[i].text; !slices.Contains(fields(), name) {
			p.unused[name]++
		}
	}
	if err := p.tick(event); err != nil {
		return err
	}
	kind := event.at("type")
	outcome := Outcome(kind.text)
	switch {
	case kind.text == "invoke":
		return p.invoke(event)
	case outcome != OK && outcome != Fail && outcome != Info:
		return kind.fault(":type "+kind.show(), ":invoke, :ok, :fail or :info")
	case p.clocked == "invoke":
		if err := p.invoke(event); err != nil {
			return err
		}
	}
	return p.complete(event, outcome)
}

// fields lists the event fields that have a meaning or repeat its position (index).
func fields() []string {
	return []string{
		"process", "type", "f", "value", "time", "error", "index",
		"key", "client", "node", "side", "invoke", "return", "refused",
	}
}

// header reads the first line of this program's own format.
func (p *pairing) header(event form) error {
	format, version, operations := event.at("format"), event.at("version"), event.at("operations")
	count, err := strconv.Atoi(operations.text)
	switch {
	case format.text != formatName:
		return format.fault("the format "+quote(format.text), quote(formatName))
	case version.text != strconv.Itoa(formatVersion):
		return version.fault("version "+version.show(), fmt.Sprintf("%d, the only one that this program reads", formatVersion))
	case err != nil && operations.given():
		return operations.fault("operations "+operations.show(), "a number")
	case operations.given():
		p.count = count
	}
	return nil
}

// begin learns from the first client event what the others must contain.
func (p *pairing) begin(event form) {
	p.first = event
	for _, name := range [...]string{"time", "invoke"} {
		if event.at(name).kind != noForm {
			p.clocked = name
		}
	}
	if p.clocked == "" || p.reading.Untimed {
		p.report.Clock = Lines
	}
}

// tick advances the clock. The recorded order of events decides: an event on a later line
// happened later, even if the times are equal or the clock was set back in between; equal
// times would make the two concurrent.
func (p *pairing) tick(event form) error {
	if p.clocked != "" && event.at(p.clocked).kind == noForm || p.clocked == "" && event.at("time").given() {
		return event.fault("an event with other times", fmt.Sprintf("the same fields as in line %d", p.first.line))
	}
	if p.report.Clock == Lines {
		p.clock = max(p.clock+1, int64(event.line))
		return nil
	}
	time, err := instant(event.at(p.clocked))
	if p.clocked == "time" && len(p.history) > 0 && time <= p.clock {
		p.report.Shifted++
		time = p.clock + 1
	}
	p.clock = time
	return err
}

// instant reads a time in nanoseconds.
func instant(at form) (int64, error) {
	time, err := strconv.ParseInt(at.text, 10, 64)
	if err != nil || at.kind != intForm || time == Never {
		return 0, at.fault("the time "+at.show(), "an integer, in nanoseconds")
	}
	return time, nil
}

func (p *pairing) invoke(event form) error {
	process := event.at("process")
	if earlier, open := p.open[process.text]; open {
		expected := fmt.Sprintf("a completion of its first, in line %d", earlier.invoked.line)
		if process.kind == noForm {
			expected = "a :process that tells it from the one in line " + strconv.Itoa(earlier.invoked.line)
		}
		return event.fault("a second invocation by process "+cmp.Or(process.text, "0"), expected)
	}
	op := Operation{
		ID: len(p.history) + 1, Client: event.at("client").text, Node: event.at("node").text, Side: event.at("side").text,
		Invoke: p.clock, Return: Never, Outcome: Info,
	}
	number, err := strconv.ParseUint(process.text, 10, 63)
	switch {
	case err == nil || process.kind == noForm:
	case process.kind != stringForm && process.kind != keywordForm && process.kind != symbolForm:
		return process.fault(":process "+process.show(), "an integer that is not negative, a name, or :nemesis")
	default:
		if _, known := p.names[process.text]; !known {
			p.names[process.text] = 1<<32 + uint64(len(p.names))
		}
		number, op.Client = p.names[process.text], cmp.Or(op.Client, process.text)
	}
	op.Session = number
	if err := p.mean(&op, event, form{line: event.line, column: event.column}); err != nil {
		return err
	}
	p.open[process.text] = call{len(p.history), event}
	p.history = append(p.history, op)
	return nil
}

func (p *pairing) complete(event form, outcome Outcome) error {
	process, f := event.at("process"), event.at("f")
	c, open := p.open[process.text]
	if !open {
		return event.fault(fmt.Sprintf("a completion (%s) by process %s", outcome, cmp.Or(process.text, "0")), "its invocation before it")
	}
	if invoked := c.invoked.at("f"); f.given() && f.text != invoked.text {
		return f.fault("the completion of a "+f.text, fmt.Sprintf("that of the %s invoked in line %d", invoked.text, c.invoked.line))
	}
	delete(p.open, process.text)
	op := &p.history[c.at]
	op.Outcome, op.Return = outcome, p.clock
	if reason := event.at("error"); reason.given() {
		op.Error = reason.name()
	}
	if p.clocked == "invoke" {
		if err := p.returned(op, event.at("return")); err != nil {
			return err
		}
	}
	if err := p.mean(op, c.invoked, event); err != nil {
		return err
	}
	if err := op.validate(); err != nil {
		return event.fault("an impossible operation: "+err.Error(), "a possible one")
	}
	return nil
}

// returned reads the return time of an operation given as a single event.
func (p *pairing) returned(op *Operation, at form) error {
	var err error
	switch {
	case !at.given():
		op.Return = Never
		p.report.Open++
	case p.report.Clock == Lines:
	default:
		op.Return, err = instant(at)
	}
	if err == nil && op.Return < op.Invoke {
		return at.fault("a return before the invocation", "one after it; if the clocks were wrong, the order of each session can still be judged")
	}
	return err
}

// done returns all operations; what is still open stays unknown.
func (p *pairing) done() (History, Report, error) {
	p.report.Open += len(p.open)
	p.report.Faults = p.faults.all(p.clock)
	for _, field := range slices.Sorted(maps.Keys(p.unused)) {
		p.report.Unused = append(p.report.Unused, Unused{Field: field, Count: p.unused[field]})
	}
	if p.count >= 0 && p.count != len(p.history) {
		return nil, p.report, &ReadError{
			Line: len(p.history) + 1, Found: fmt.Sprintf("the end after %d operations", len(p.history)),
			Expected: fmt.Sprintf("%d, as the header says; the file was cut or changed", p.count),
		}
	}
	return p.history, p.report, nil
}
