package history

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/protocols/i18n"
)

// This file turns times, keys, values and single operations into messages, from which the
// checkers build their explanations.

// Clock is the unit of the times in a history. It affects only how explanations state times.
type Clock int

// The units in which the times of a history can be given.
const (
	// Nanoseconds means that times are nanoseconds since the start of the run.
	Nanoseconds Clock = iota
	// LineNumbers means that the history has an order but no times, so that the time of an event
	// is its line number in the file.
	LineNumbers
	// StepNumbers means that the history comes from the model checker, which has steps but no
	// time. An event of step n has a time of at least n*TicksPerStep and below (n+1)*TicksPerStep.
	StepNumbers
	// Columns means that the history was drawn as text, in which time runs to the right. An event in
	// column n has a time of at least n*TicksPerColumn and below (n+1)*TicksPerColumn.
	Columns
)

// TicksPerColumn is how many units of history time one column of a drawn history spans.
const TicksPerColumn = 4

// TicksPerStep is how many units of history time one step of the model checker spans. The model
// checker has no clock, so its histories use step numbers scaled by this factor as times.
const TicksPerStep = 1 << 20

// at returns a phrase for the time t, such as "at 7.0 s", "in line 12" or "in step 3".
func (c Clock) at(t int64) i18n.Message {
	switch {
	case c == LineNumbers:
		return i18n.New("history.time.line", "Line", t)
	case c == Columns:
		return i18n.New("history.time.column", "Column", max(t, 0)/TicksPerColumn)
	case c == StepNumbers && t < TicksPerStep:
		return i18n.New("history.time.before-steps")
	case c == StepNumbers:
		return i18n.New("history.time.step", "Step", i18n.Step(t/TicksPerStep))
	}
	return i18n.New("history.time.at", "Time", time.Duration(t))
}

// interval returns a phrase for the interval in which op may have taken effect, such as
// "between 12 ms and 14 ms".
func (c Clock) interval(op *Operation) i18n.Message {
	firstStep, lastStep := i18n.Step(op.Invoke/TicksPerStep), i18n.Step(op.Return/TicksPerStep)
	switch {
	case op.isInitialWrite():
		return i18n.New("history.time.before-run")
	case op.Outcome == Info:
		return i18n.New("history.time.or-later", "At", c.at(op.Invoke))
	case op.Invoke == op.Return, c == StepNumbers && (firstStep == lastStep || op.Invoke < TicksPerStep):
		return c.at(op.Return)
	case c == Columns:
		return i18n.New("history.time.columns", "From", op.Invoke/TicksPerColumn, "To", op.Return/TicksPerColumn)
	case c == LineNumbers:
		return i18n.New("history.time.lines", "From", op.Invoke, "To", op.Return)
	case c == StepNumbers:
		return i18n.New("history.time.steps", "From", firstStep, "To", lastStep)
	}
	return i18n.New("history.time.between", "From", time.Duration(op.Invoke), "To", time.Duration(op.Return))
}

// when returns a phrase for when op happened, such as "between 12 ms and 14 ms". For a successful
// operation that was so short that its two times differ by less than 1%, it gives only the
// invocation time.
func (c Clock) when(op *Operation) i18n.Message {
	if c == Nanoseconds && op.Outcome == OK && op.Return-op.Invoke < op.Invoke/100 {
		return c.at(op.Invoke)
	}
	return c.interval(op)
}

// withDistinctTimes returns the message with more digits in its times, if the usual rounding could
// make two different times look equal. An explanation often rests on which of two events came
// first, and "at 7.0 s, although it finished at 7.0 s" would look wrong.
func withDistinctTimes(m i18n.Message) i18n.Message {
	times := slices.Compact(slices.Sorted(slices.Values(timesIn(m))))
	collideAt := func(resolution time.Duration) bool {
		return len(slices.CompactFunc(slices.Clone(times), func(a, b time.Duration) bool {
			return a.Round(resolution) == b.Round(resolution)
		})) < len(times)
	}
	// These are the resolutions to which the renderer rounds, depending on the size of a time.
	if !slices.ContainsFunc([]time.Duration{time.Millisecond, 100 * time.Microsecond, time.Microsecond}, collideAt) {
		return m
	}
	resolution := time.Millisecond
	for collideAt(resolution) || resolution > 1 && resolution*10 > times[len(times)-1].Abs() {
		resolution /= 10
	}
	return formatTimes(m, resolution)
}

// timesIn returns the durations among the arguments of m and of the messages nested in it.
func timesIn(m i18n.Message) []time.Duration {
	var times []time.Duration
	for _, arg := range m.Args {
		if arg.Kind == i18n.DurationArg {
			times = append(times, time.Duration(arg.Number))
		}
		times = append(times, timesIn(arg.Message)...)
	}
	return times
}

// formatTimes returns a copy of the message in which every duration is replaced by its text,
// rounded to the given resolution. That keeps the times from being rounded further when the message
// is displayed.
func formatTimes(m i18n.Message, resolution time.Duration) i18n.Message {
	m.Args = slices.Clone(m.Args)
	for i, arg := range m.Args {
		if arg.Kind == i18n.DurationArg {
			text := formatTime(time.Duration(arg.Number).Round(resolution))
			m.Args[i] = i18n.Arg{Name: arg.Name, Message: i18n.Plain(text)}
		} else {
			m.Args[i].Message = formatTimes(arg.Message, resolution)
		}
	}
	return m
}

// formatTime formats t without rounding, in the largest unit that fits: "7.0002 s", "40 ns".
func formatTime(t time.Duration) string {
	switch {
	case t < 0:
		return "-" + formatTime(t.Abs())
	case t == 0:
		return "0 s"
	case t >= time.Second:
		fraction := strings.TrimRight(fmt.Sprintf("%09d", int64(t%time.Second)), "0")
		return fmt.Sprintf("%d.%s s", int64(t/time.Second), cmp.Or(fraction, "0"))
	}
	text := t.String()
	number := strings.TrimRight(text, "mµns")
	return number + " " + text[len(number):]
}

// quoteKey returns the key, in quotes if it contains a space, a comma or an unusual character.
func quoteKey(key string) string {
	if strings.ContainsFunc(key, func(r rune) bool { return r <= ' ' || r == '"' || r == ',' || !strconv.IsPrint(r) }) {
		return strconv.Quote(key)
	}
	return key
}

// keyName returns the name of a key for use in a sentence. For the empty key it returns "the
// register".
func keyName(key string) i18n.Message {
	if key == "" {
		return i18n.New("history.unnamed.register")
	}
	return i18n.Plain(quoteKey(key))
}

// keyName returns the name of a key for use in a sentence. The empty key is named after the data
// type: "the set", "the counter" or "the register".
func (m Model) keyName(key string) i18n.Message {
	if key == "" && (m.Name == "set" || m.Name == "counter") {
		return i18n.New("history.unnamed." + m.Name)
	}
	return keyName(key)
}

// describeRead describes the result of a read within a transaction, as in "x = [1 2]" for a list
// and "x = nil" for a register.
func (m Model) describeRead(key string, elements []string) i18n.Message {
	if m.Name == "rw-register" && len(elements) <= 1 {
		value := i18n.Plain("nil")
		if len(elements) == 1 {
			value = Some(elements[0]).describe()
		}
		return i18n.New("history.response.register", "Key", m.keyName(key), "Value", value)
	}
	return i18n.New("history.response.list", "Key", m.keyName(key), "Elements", strings.Join(elements, " "))
}

// ClientName returns the name of the operation's client, or "client 3" if it has only a session number.
func (o *Operation) ClientName() i18n.Message {
	if o.ID < 0 && o.Client == initialClient {
		return i18n.New("history.initial-client")
	}
	if o.Client != "" {
		return i18n.Plain(o.Client)
	}
	return i18n.New("history.client", "Session", o.Session)
}

// describe returns the value for use in a sentence. It adds quotes only where they are needed,
// and abbreviates a very long value.
func (v Value) describe() i18n.Message {
	const maxBytes, prefixBytes = 1000, 20
	switch {
	case !v.Present:
		return i18n.New("history.value.absent")
	case len(v.Text) > maxBytes:
		prefix := Some(strings.ToValidUTF8(v.Text[:prefixBytes], ""))
		return i18n.New("history.value.abbreviated", "Prefix", prefix.describe(), "Bytes", len(v.Text))
	case v.Text == "" || v.Text == "nothing" || strings.ContainsAny(v.Text, " \t\n\""):
		return i18n.Plain(strconv.Quote(v.Text))
	}
	return i18n.Plain(v.Text)
}

// describeState formats v for a sentence that says which of two values of a key is newer. It calls
// an absent value "the empty state" instead of "nothing", because "nothing must be newer than 1"
// would be misread.
func (v Value) describeState() i18n.Message {
	if !v.Present {
		return i18n.New("history.value.empty-state")
	}
	return v.describe()
}

// DescribeRequest returns a short description of what the client requested, such as "write x=1".
func (o *Operation) DescribeRequest() i18n.Message {
	key := quoteKey(o.Key)
	switch o.Kind {
	case Request:
		return i18n.Plain(o.In.Text)
	case Read:
		if o.Found.Present {
			return i18n.New("history.request.read-by-cas", "Key", key)
		}
	case Write:
		if !o.In.Present {
			return i18n.New("history.request.delete", "Key", key)
		}
	case CAS:
		return i18n.New("history.request.cas", "Key", key, "Expected", o.Expected.describe(), "Value", o.In.describe())
	case Transfer:
		return i18n.New("history.request.transfer", "Amount", o.Amount, "From", keyName(o.Key), "To", keyName(o.To),
			"ReadKey", quoteKey(o.ReadKey))
	case Txn:
		parts := make([]i18n.Message, len(o.MicroOps))
		for i, micro := range o.MicroOps {
			if micro.Read {
				parts[i] = i18n.New("history.request.read", "Key", micro.Key)
			} else {
				parts[i] = i18n.New("history.request.append", "Key", micro.Key, "Value", micro.In)
			}
		}
		return i18n.Clauses(parts...)
	}
	return i18n.New("history.request."+string(o.Kind), "Key", key, "Value", o.In.describe())
}

// maxShownReplyBytes is the length at which the JSON reply of an external program is cut off when
// an operation is described to the user.
const maxShownReplyBytes = 160

// DescribeResponse returns a short description of the response that the client received, such as
// "ok", the value that was read, or "unknown: timeout".
func (o *Operation) DescribeResponse() i18n.Message {
	switch {
	case o.Outcome == Fail:
		return i18n.New("history.response.fail", "Error", o.describeError())
	case o.Outcome == Info:
		return i18n.New("history.response.info", "Error", o.describeError())
	case o.Kind == Request && len(o.Out.Text) > maxShownReplyBytes:
		return i18n.Plain(strings.ToValidUTF8(o.Out.Text[:maxShownReplyBytes], "") + "…")
	case o.Kind == Request && o.Out.Present:
		return i18n.Plain(o.Out.Text)
	case o.IsCASOnMissingKey():
		return i18n.New("history.response.cas-missing-key")
	case o.Kind == Read || o.Kind == Dequeue || o.Kind == Acquire && o.Out.Present:
		return o.Out.describe()
	case o.Found.Present:
		return i18n.New("history.response.found-other", "Value", o.Found.describe())
	case (o.Kind == CAS || o.Kind == Transfer) && !o.Swapped:
		return i18n.New("history.response.not-done")
	case o.hasReadThirdKey():
		return i18n.Clauses(i18n.New("history.response.ok"), o.Out.describe())
	}
	var reads []i18n.Message
	for _, micro := range o.MicroOps {
		if micro.Read {
			reads = append(reads, Model{}.describeRead(micro.Key, micro.Out))
		}
	}
	return i18n.First(i18n.List(reads...), i18n.New("history.response.ok"))
}

// describeError returns the reason for which the operation failed or is indeterminate, translated if it is one of the
// simulator's.
func (o *Operation) describeError() i18n.Message {
	if o.Error == "" {
		return i18n.Message{}
	}
	return i18n.Lookup("narrate.reason."+o.Error, o.Error)
}

// label returns one short line with op's client, node, request and response, such as
// "A at N1: read x → 1".
func label(op *Operation) i18n.Message {
	return i18n.New("history.label", "Client", op.ClientName(), "Node", op.DescribeNodes(),
		"Request", op.DescribeRequest(), "Response", op.DescribeResponse())
}

// DescribeNodes names the node of each attempt, as in "n1, then n2".
func (o *Operation) DescribeNodes() i18n.Message {
	if len(o.Tried) == 0 {
		return i18n.Plain(o.Node)
	}
	return i18n.New("history.attempts", "Tried", i18n.List(o.Tried...), "Node", o.Node)
}

// DescribeRepeats returns a sentence for each of the first few updates that were sent more than once, and so may have
// taken effect more than once.
func (h History) DescribeRepeats() i18n.Message {
	const sentencesMax = 3
	var repeats []i18n.Message
	for i := range h {
		if op := &h[i]; len(op.Tried) > 0 && op.Kind != Read && len(repeats) < sentencesMax {
			repeats = append(repeats, i18n.New("history.repeated", "Client", op.ClientName(), "Request", op.DescribeRequest(), "Nodes", op.DescribeNodes()))
		}
	}
	return i18n.Sentences(repeats...)
}

// describeEvent returns a clause that says what op did and when, such as "B got 1 for x at 7.0 s".
// The clause names key, unless that is "". when is the phrase for the time, such as "at 7.0 s".
func describeEvent(op *Operation, key string, when i18n.Message) i18n.Message {
	event, value := string(op.Kind), op.In
	if op.returnsValue() || op.Kind == Transfer {
		value = op.Out
	}
	switch {
	case op.Kind == CAS && op.Outcome == OK && !op.Swapped && !op.Expected.Present:
		event = "cas-absent-refused"
	case (op.Kind == CAS || op.Kind == Transfer) && op.Outcome == OK && !op.Swapped:
		event += "-refused"
	case op.IsCASOnMissingKey():
		event = "cas-missing-key"
	case op.Kind == Read && !op.Out.Present:
		event = "read-absent"
	case op.Kind == Write && !op.In.Present:
		event = "delete"
	case op.Kind == CAS && !op.Expected.Present:
		event = "cas-absent"
	case op.Kind == Dequeue && !op.Out.Present:
		event = "dequeue-empty"
	case op.Kind == Acquire && op.Out.Present:
		event = "acquire-token"
	}
	return i18n.New("history.event."+event, "Client", op.ClientName(), "When", when, "Key", quoteKey(key),
		"Value", value.describe(), "Expected", op.Expected.describe(),
		"Amount", op.Amount, "From", keyName(op.Key), "To", keyName(op.To), "ReadKey", quoteKey(op.ReadKey))
}

// describe returns a clause that says what op did, to which key, and when it was invoked and
// returned. Both times are given because, with only one, an explanation that involves overlapping
// operations could seem to go back in time.
func (c Clock) describe(op *Operation) i18n.Message { return describeEvent(op, op.Key, c.interval(op)) }

// inSequence joins one or more clauses as "a, then b, then c".
func inSequence(clauses []i18n.Message) i18n.Message {
	joined := clauses[0]
	for _, clause := range clauses[1:] {
		joined = i18n.New("history.then", "First", joined, "Second", clause)
	}
	return joined
}

// locate returns the result of o.Locate for op, or the empty message if that is not set.
func (o *Options) locate(op *Operation) i18n.Message {
	if o.Locate == nil {
		return i18n.Message{}
	}
	return o.Locate(op.ID)
}

// describeSource says whose operation op is and where to find it, as in "client 2, line 9". Without a
// place in a file it gives the operation's ID.
func (o *Options) describeSource(op *Operation) i18n.Message {
	return i18n.List(op.ClientName(), i18n.First(o.locate(op), i18n.New("history.place.id", "ID", op.ID)))
}

// DescribeTxn names a transaction with its client and its place in a file, as in "T7 (client 2, line 9)".
// place may be the empty message.
func (o *Operation) DescribeTxn(place i18n.Message) i18n.Message {
	source := o.ClientName()
	if !place.IsZero() {
		source = i18n.List(source, place)
	}
	return i18n.New("history.txn", "Name", fmt.Sprint("T", o.ID), "Client", source)
}
