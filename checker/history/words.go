package history

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"quorumlab/protocols/i18n"
	"quorumlab/sim/render"
)

// Clock says what the times of a history are.
type Clock int

// The clocks.
const (
	// Nanoseconds since the run began.
	Nanoseconds Clock = iota
	// LineNumbers: the history has no times, only an order; a time is the number
	// of the event's line (or form) in its file.
	LineNumbers
	// StepNumbers: the history is of an explored run, which has steps but no time; an event of step n has
	// a time from n*TicksPerStep on.
	StepNumbers
)

// TicksPerStep is the most events that a history on the clock Steps may have.
const TicksPerStep = 1 << 20

// at formats an instant to follow a verb.
func (c Clock) at(t int64) string {
	switch c {
	case LineNumbers:
		return fmt.Sprintf("in line %d", t)
	case StepNumbers:
		if t < TicksPerStep {
			return "before step 1"
		}
		return fmt.Sprintf("in step %d", t/TicksPerStep)
	}
	return "at " + time.Duration(t).String()
}

// instant tells an instant by itself.
func (c Clock) instant(t int64) string { return strings.TrimPrefix(c.at(t), "at ") }

// span tells an operation's interval.
func (c Clock) span(op *Operation) string {
	invoked, returned := c.instant(op.Invoke), c.instant(op.Return)
	switch {
	case op.ID < 0: // the writes that Initial makes
		return "(before the run)"
	case op.Return == Never:
		return fmt.Sprintf("(invoked %s, never returned)", invoked)
	case op.Outcome == Info:
		return fmt.Sprintf("(invoked %s, given up %s)", invoked, returned)
	}
	return fmt.Sprintf("(invoked %s, returned %s)", invoked, returned)
}

// nameOfKey names a key in a sentence.
func nameOfKey(key string) string {
	if key == "" {
		return "the register"
	}
	for _, r := range key {
		if r <= ' ' || r == '"' || r == ',' || !strconv.IsPrint(r) {
			return strconv.Quote(key)
		}
	}
	return key
}

// objectOf names what an operation is on.
func objectOf(op *Operation) string {
	switch {
	case op.Key == "" && (op.Kind == Acquire || op.Kind == Release):
		return "the lock"
	case op.Key == "" && (op.Kind == Enqueue || op.Kind == Dequeue):
		return "the queue"
	}
	return nameOfKey(op.Key)
}

// nameOf is nameOfKey, in the words of the model.
func (m Model) nameOf(key string) string {
	if key == "" && (m.Name == "set" || m.Name == "counter") {
		return "the " + m.Name
	}
	return nameOfKey(key)
}

// who names the client of an operation and the node that it asked.
func who(op *Operation) string {
	if op.Node == "" {
		return clientOf(op)
	}
	return clientOf(op) + " at " + op.Node
}

func clientOf(op *Operation) string {
	return cmp.Or(op.Client, fmt.Sprintf("client %d", op.Session))
}

// wayOf names the keys between which a transfer moves its amount, and the key it looks at.
func wayOf(op *Operation) string {
	way := fmt.Sprintf(" from %s to %s", nameOfKey(op.Key), nameOfKey(op.To))
	if op.ReadKey != "" {
		way += ", looking at " + nameOfKey(op.ReadKey)
	}
	return way
}

// labelOf names an operation and its answer in one short line.
func labelOf(op *Operation) string {
	return who(op) + ": " + render.English(op.DescribeRequest()) + " → " + render.English(op.DescribeResponse())
}

// plain shows a value that stands by itself: in quotes only where it needs them, and only
// its beginning if it is very long.
func (v Value) plain() string {
	const most, shown = 1000, 20 // bytes
	switch {
	case !v.Present:
		return "nothing"
	case len(v.Text) > most:
		return fmt.Sprintf("%s… (%d bytes)", Some(strings.ToValidUTF8(v.Text[:shown], "")).plain(), len(v.Text))
	case v.Text == "" || v.Text == "nothing" || strings.ContainsAny(v.Text, " \t\n\""):
		return strconv.Quote(v.Text)
	}
	return v.Text
}

// DescribeRequest says what the client asked for, worded as package narrate words commands.
func (o *Operation) DescribeRequest() i18n.Message { return i18n.Plain(o.tmpDescribeRequest()) }

func (o *Operation) tmpDescribeRequest() string {
	of, to, is := "", "", " " // of the one register, lock or queue that has no name
	if o.Key != "" {
		key := nameOfKey(o.Key)
		of, to, is = " "+key, " to "+key, " "+key+"="
	}
	switch o.Kind {
	case Request:
		return o.In.Text
	case Write:
		if !o.In.Present {
			return "delete" + of
		}
		return "write" + is + o.In.plain()
	case CAS:
		return fmt.Sprintf("cas%s from %s to %s", of, o.Expected.plain(), o.In.plain())
	case Append, Enqueue:
		return string(o.Kind) + " " + o.In.plain() + to
	case Transfer:
		return fmt.Sprintf("transfer %d%s", o.Amount, wayOf(o))
	case Txn:
		steps := make([]string, len(o.MicroOps))
		for i, step := range o.MicroOps {
			if steps[i] = "read " + step.Key; !step.Read {
				steps[i] = "append " + step.In + " to " + step.Key
			}
		}
		return strings.Join(steps, "; ")
	}
	return string(o.Kind) + of
}

// replyMost is how many bytes of the reply to a Request are shown.
const replyMost = 160

// DescribeResponse says what the client learned of it.
func (o *Operation) DescribeResponse() i18n.Message { return i18n.Plain(o.tmpDescribeResponse()) }

func (o *Operation) tmpDescribeResponse() string {
	switch {
	case o.Outcome == Fail:
		return strings.TrimSuffix("refused: "+o.Error, ": ")
	case o.Outcome == Info:
		return strings.TrimSuffix("unknown: "+o.Error, ": ")
	case o.Kind == Request && len(o.Out.Text) > replyMost:
		return strings.ToValidUTF8(o.Out.Text[:replyMost], "") + "…"
	case o.Kind == Request:
		return o.Out.Text
	case o.Kind == Read || o.Kind == Dequeue || o.Kind == Acquire && o.Out.Present:
		return o.Out.plain()
	case o.Kind == CAS && !o.Swapped || o.Kind == Transfer && !o.Swapped:
		return "not done"
	case o.hasReadThirdKey():
		return "ok; " + o.Out.plain()
	}
	var read []string
	for _, step := range o.MicroOps {
		if step.Read {
			read = append(read, Model{}.told(step.Key, step.Out))
		}
	}
	return cmp.Or(strings.Join(read, ", "), "ok")
}

// subject says who did what, when, and with what result.
func subject(op *Operation, clock Clock) string {
	what := render.English(op.DescribeRequest())
	if op.returnsValue() || op.Kind == Release {
		what = fmt.Sprintf("%s of %s", op.Kind, objectOf(op))
	}
	answer := "returned " + op.Out.String()
	switch {
	case !op.Out.Present && (op.Kind == Enqueue || op.Kind == Acquire || op.Kind == Release):
		answer = "was done"
	case op.Kind == Acquire:
		answer = "returned the token " + op.Out.Text
	case op.Kind == Dequeue && !op.Out.Present:
		answer = "found nothing"
	case op.hasReadThirdKey():
		answer = "was done and found " + op.Out.String()
	case op.Kind == Transfer && op.Swapped:
		answer = "was done"
	case op.Kind == Transfer:
		answer = "was not possible"
	case op.Kind == CAS && op.Swapped:
		answer = "found " + op.Expected.String()
	case op.Kind == CAS:
		answer = "did not find " + op.Expected.String()
	}
	return fmt.Sprintf("%s by %s %s %s", what, who(op), clock.span(op), answer)
}

// explain says in one sentence why the offender's answer is impossible. Everything it says
// about other operations is a fact of the history.
func explain(ops, counterexample History, offender Operation, clock Clock) string {
	why := ""
	seen, observes := offender.observedValue()
	switch {
	case offender.Kind == Dequeue && offender.Out.Present:
		why = dequeueReason(ops, &offender, clock)
	case offender.Kind == Acquire || offender.Kind == Release:
		why = lockReason(ops, counterexample, &offender, clock)
	case spansKeys(ops) || !observes: // the reasons below are about one key, which only they write
	case hasAppend(counterexample):
		why = lostAppend(counterexample, &offender, clock)
	default:
		s := scene{ops: ops, witness: counterexample, offender: &offender, seen: seen, clock: clock}
		why = cmp.Or(s.unwritten(), s.tooEarly(), s.overwritten(), s.newerSeen(), s.wentBack())
	}
	if left := others(counterexample, &offender, clock); why == "" && left != "" {
		why = "no order of it and the other operations allows that: " + left
	}
	return subject(&offender, clock) + ", but " + cmp.Or(why, "nothing before it allows that")
}

// others lists the last maxListed operations of the witness, without the offender.
func others(counterexample History, offender *Operation, clock Clock) string {
	const maxListed = 6
	var list []string
	for i := range counterexample {
		if counterexample[i].ID != offender.ID {
			list = append(list, labelOf(&counterexample[i])+" "+clock.span(&counterexample[i]))
		}
	}
	if earlier := len(list) - maxListed; earlier > 0 {
		list = append([]string{fmt.Sprintf("%d earlier ones", earlier)}, list[earlier:]...)
	}
	return strings.Join(list, "; ")
}

// scene is a violated key in which to look for a reason.
type scene struct {
	ops, witness History // all of the key, and the witness
	offender     *Operation
	seen         Value // what the offender observed
	clock        Clock
}

// writersOf returns the operations that may have written a value.
func writersOf(ops History, v Value) History {
	var writers History
	for i := range ops {
		if written, writes := ops[i].writtenValue(); writes && written == v {
			writers = append(writers, ops[i])
		}
	}
	return writers
}

// unwritten: nobody wrote what was seen.
func (s *scene) unwritten() string {
	if s.seen == (Value{}) || len(writersOf(s.ops, s.seen)) > 0 {
		return ""
	}
	for i := range s.ops {
		op := &s.ops[i]
		if op.Outcome == Fail && op.Kind != Read && op.In == s.seen {
			return fmt.Sprintf("the only %s by %s %s had failed%s",
				render.English(op.DescribeRequest()), who(op), s.clock.span(op), because(op))
		}
	}
	return "nobody wrote that"
}

func because(op *Operation) string {
	if op.Error == "" {
		return ""
	}
	return " (" + op.Error + ")"
}

// tooEarly: the write of the value seen had not begun yet.
func (s *scene) tooEarly() string {
	if s.seen == (Value{}) {
		return ""
	}
	var first *Operation
	for _, w := range writersOf(s.ops, s.seen) {
		if w.Invoke <= s.offender.Return && w.ID != s.offender.ID {
			return ""
		}
		if w.ID != s.offender.ID && (first == nil || w.Invoke < first.Invoke) {
			first = &w
		}
	}
	if first == nil {
		return ""
	}
	return fmt.Sprintf("%s by %s was invoked only %s", render.English(first.DescribeRequest()), who(first), s.clock.at(first.Invoke))
}

// olderThan reports whether every write from which the offender could have seen v (or v
// being the initial value) came before an operation was invoked.
func (s *scene) olderThan(v Value, op *Operation) bool {
	for _, w := range writersOf(s.ops, v) {
		if w.Invoke > s.offender.Return {
			continue
		}
		if w.Outcome != OK || w.Return >= op.Invoke {
			return false
		}
	}
	return true
}

// overwritten: another value had been written since.
func (s *scene) overwritten() string {
	for i := range s.witness {
		w := &s.witness[i]
		v, writes := w.writtenValue()
		if writes && v != s.seen && w.Outcome == OK && w.Return < s.offender.Invoke && s.olderThan(s.seen, w) {
			if w.ID < 0 { // the writes that Initial makes
				return fmt.Sprintf("the initial value was %v", v)
			}
			return fmt.Sprintf("%s by %s had returned %s", render.English(w.DescribeRequest()), who(w), s.clock.at(w.Return))
		}
	}
	return ""
}

// newerSeen: somebody had seen a newer value already.
func (s *scene) newerSeen() string {
	for i := range s.witness {
		r := &s.witness[i]
		v, observes := r.observedValue()
		if !observes || r.Outcome != OK || v == s.seen || r.Return >= s.offender.Invoke || v == (Value{}) {
			continue
		}
		writers := writersOf(s.ops, v)
		newer := len(writers) > 0
		for j := range writers {
			newer = newer && s.olderThan(s.seen, &writers[j])
		}
		if newer {
			return fmt.Sprintf("the newer %v had been seen by %s of %s, which returned %s",
				v, r.Kind, who(r), s.clock.at(r.Return))
		}
	}
	return ""
}

// wentBack: the value had been seen to give way to another one.
func (s *scene) wentBack() string {
	if len(writersOf(s.ops, s.seen)) > 1 {
		return "" // it may have been written again
	}
	for i := range s.witness {
		a := &s.witness[i]
		if v, observes := a.observedValue(); !observes || v != s.seen || a.Outcome != OK || a.ID == s.offender.ID {
			continue
		}
		for j := range s.witness {
			b := &s.witness[j]
			v, observes := b.observedValue()
			if observes && b.Outcome == OK && v != s.seen && a.Return < b.Invoke && b.Return < s.offender.Invoke {
				return fmt.Sprintf("after %s by %s had seen %v (returned %s), %s by %s had seen %v (returned %s)",
					render.English(a.DescribeRequest()), who(a), s.seen, s.clock.instant(a.Return), render.English(b.DescribeRequest()), who(b), v, s.clock.instant(b.Return))
			}
		}
	}
	return ""
}

// lostAppend: the read does not show an element appended before it, although nothing could
// have replaced the value since.
func lostAppend(counterexample History, offender *Operation, clock Clock) string {
	seen, _ := offender.observedValue()
	for i := range counterexample {
		a := &counterexample[i]
		if a.Kind != Append || a.Outcome != OK || a.Return >= offender.Invoke || strings.Contains(seen.Text, a.In.Text) {
			continue
		}
		replaced := false
		for j := range counterexample {
			w := &counterexample[j]
			_, writes := w.writtenValue()
			replaced = replaced || writes && (w.Outcome != OK || w.Return >= a.Invoke)
		}
		if !replaced {
			return fmt.Sprintf("%s by %s had returned %s", render.English(a.DescribeRequest()), who(a), clock.at(a.Return))
		}
	}
	return ""
}
