package checker

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/checker/expect"
	"quorumlab/checker/history"
	"quorumlab/checker/property"
	"quorumlab/checker/record"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// checkConditions checks the scenario's expectations on how often events occur, such as "at least
// one write succeeds". It counts the events for all of them, but adds a verdict only for those that
// every run must meet (Expectations.Happens).
func (c *runChecker) checkConditions() {
	c.ConditionCounts = map[string]int64{}
	subjects := c.expect.ConditionSubjects()
	for i, condition := range slices.Concat(c.expect.Happens, c.expect.Sometimes) {
		count, whyImpossible := c.countEvents(condition)
		requiresEvent := !condition.Count.Allows(0)
		if requiresEvent {
			c.ConditionCounts[subjects[i]] = count
		}
		if i >= len(c.expect.Happens) {
			continue
		}
		if condition.Lost && requiresEvent {
			c.lostWrites = count
		}
		v := conditionVerdict(condition, count)
		switch {
		case condition.Goal != "" && c.run.Real:
			v = Verdict{Status: verdict.Unknown, Detail: i18n.New("state.not-on-real-nodes")}
		case !requiresEvent && !whyImpossible.IsZero(): // The absence of an impossible event shows nothing.
			v = Verdict{Status: verdict.Unknown, Detail: i18n.New("check.happens.impossible", "Event", describeCondition(condition), "Reason", whyImpossible)}
		case c.run.Episodic && condition.RequiresProgress() && !v.AsExpected: // The random faults may be the cause.
			v = Verdict{Status: verdict.Unknown, Detail: i18n.New("check.happens.too-little-work", "Measured", v.Measured, "Bound", v.Bound)}
		}
		c.addMeasurement(property.Happens, subjects[i], v)
	}
}

// describeCondition returns the wording of an expectation on an event count: the scenario author's
// own if there is one, or else a generated one such as "successful writes".
func describeCondition(condition expect.Condition) i18n.Message {
	return i18n.First(expect.DescribePhrase(condition.Phrase), condition.Describe())
}

// conditionVerdict returns the verdict on condition, a scenario's expectation of how often some
// event occurs. count is how often the event did occur.
func conditionVerdict(condition expect.Condition, count int64) Verdict {
	v := Verdict{Status: verdict.Holds, AsExpected: condition.Count.Allows(count), Bound: condition.Count.Describe(), Exercised: 1}
	if !v.AsExpected {
		v.Status = verdict.Violated
	}
	switch phrase := expect.DescribePhrase(condition.Phrase); {
	case phrase.IsZero():
		v.Measured = withTolerance(describeCount(condition, count), condition.Count, count)
	case condition.Count.Allows(0) && v.AsExpected: // The phrase denies the event, as in "nothing is lost".
		v.Measured = phrase
	case condition.Count.Allows(0):
		v.Measured = i18n.New("check.happens.refuted", "Phrase", phrase, "Counted", describeCount(condition, count))
	case count == 0:
		v.Measured = i18n.New("check.happens.never", "Phrase", phrase)
	default:
		v.Measured = withTolerance(i18n.New("check.happens.times", "Phrase", phrase, "Count", count), condition.Count, count)
	}
	return v
}

// describeCount takes a scenario's expectation on how often an event occurs, and the actual count.
// It returns a phrase with the event and the count, as in "successful writes: 3".
func describeCount(condition expect.Condition, count int64) i18n.Message {
	if count == 0 {
		return i18n.New("check.happens.none", "Event", condition.Describe())
	}
	return i18n.New("check.happens.counted", "Event", condition.Describe(), "Number", count)
}

// countEvents returns how often an event that the scenario asks about, such as a successful write
// or a crash, occurred in the run. If the event had no chance to occur, whyImpossible gives the
// reason; otherwise it is empty.
func (c *runChecker) countEvents(condition expect.Condition) (count int64, whyImpossible i18n.Message) {
	switch {
	case condition.Note != "":
		count = c.countNotes(condition)
	case condition.Operation != "":
		count = c.countOperations(condition)
	case condition.Goal != "":
		return c.run.CountGoal(condition.Goal), i18n.Message{}
	case condition.Fault != "":
		return c.run.CountFaults(sim.FaultClass(condition.Fault)), i18n.Message{}
	default:
		return c.countLostWrites()
	}
	anyResult := condition
	anyResult.Outcome, anyResult.Value = "", nil
	switch {
	case count > 0:
	case !c.run.HadPhase(condition.During):
		whyImpossible = i18n.New("check.happens.no-phase")
	case condition.Operation != "" && (condition.Outcome != "" || condition.Value != nil) && c.countOperations(anyResult) == 0:
		whyImpossible = i18n.New("check.happens.no-operation")
	}
	return count, whyImpossible
}

// countNotes counts the events that nodes reported during the run (notes), such as becoming leader,
// and that match condition's filters on kind, text, node and period of the run.
func (c *runChecker) countNotes(condition expect.Condition) (count int64) {
	for i := range c.run.Notes {
		note := &c.run.Notes[i]
		if note.Kind == condition.Note && (condition.Node == "" || condition.Node == note.Node) &&
			strings.Contains(note.Text, condition.Text) && c.run.InPhase(condition.During, note.At) {
			count++
		}
	}
	return count
}

// countOperations counts the client operations that match the given condition's filters on kind,
// client, outcome, value and period of the run.
func (c *runChecker) countOperations(condition expect.Condition) (count int64) {
	for i := range c.run.History {
		op := &c.run.History[i]
		if (condition.Operation == expect.AnyOperation || condition.Operation == record.KindOf(op)) &&
			(condition.Side == "" || condition.Side == op.Side) &&
			(condition.Client == "" || condition.Client == op.Client) &&
			(condition.Outcome == "" || condition.Outcome == op.Outcome) &&
			(condition.Value == nil || usesValue(op, history.Some(*condition.Value))) &&
			c.run.InPhase(condition.During, time.Duration(op.Invoke)) {
			count++
		}
	}
	return count
}

// usesValue reports whether op reads or writes the given value, possibly as one of several
// concurrent versions or list elements. For a bank transfer, the amount is compared.
func usesValue(op *history.Operation, value history.Value) bool {
	switch op.Kind {
	case history.Read:
		return op.Out == value || slices.Contains(op.Out.Siblings(), value)
	case history.Transfer:
		return strconv.FormatInt(op.Amount, 10) == value.Text
	case history.Txn:
		return slices.ContainsFunc(op.MicroOps, func(m history.MicroOp) bool {
			return !m.Read && m.In == value.Text || slices.Contains(m.Out, value.Text)
		})
	}
	return op.In == value
}
