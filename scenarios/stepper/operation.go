package stepper

import (
	"sort"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// Operation is a client's operation as the debugger draws it: a bar from its invocation to its
// return.
type Operation struct {
	// Client is the name of the client.
	Client string
	// Request describes what the client requested.
	Request i18n.Message
	// Response describes the outcome. It is empty while the operation is pending.
	Response i18n.Message
	// Invoke is the step at which the operation was invoked.
	Invoke int
	// Return is the step at which the operation returned, or 0 while it is pending.
	Return int
	// Point is the step of the operation's linearization point, or 0 if none is known.
	Point int
	// Failed is true if the operation certainly had no effect.
	Failed bool
	// Unknown is true if the client gave up without learning whether the operation had an effect.
	Unknown bool
	// Violates is the name of the property that the operation violates, or "".
	Violates string
}

// Operations returns the latest client operations of this run that were invoked at or before the
// given step, at most limit of them and oldest first. An operation that returns only after that
// step is shown as still in flight. The result is nil until the run's properties have been checked.
func (b *Branch) Operations(step, limit int) []Operation {
	if b.result == nil {
		return nil
	}
	n := sort.Search(len(b.result.OperationSteps), func(i int) bool { return int(b.result.OperationSteps[i].Invoke) > step })
	var all []Operation
	for i := max(0, n-limit); i < n; i++ {
		op, m := &b.result.History[i], b.result.OperationSteps[i]
		o := Operation{Client: op.Client, Request: op.DescribeRequest(), Invoke: int(m.Invoke)}
		if retries := sort.Search(len(m.Retries), func(k int) bool { return int(m.Retries[k].Step) > step }); retries > 0 {
			o.Request = i18n.New("stepper.operation.repeated", "Request", o.Request, "Number", retries+1)
		}
		if m.Return != 0 && int(m.Return) <= step {
			o.Return = int(m.Return)
			o.Response, o.Failed, o.Unknown = op.DescribeResponse(), op.Outcome == history.Fail, op.Outcome == history.Info
			o.Violates = b.propertyViolatedBy(op.ID)
		}
		if at, known := b.linearizationPoints[op.ID]; known {
			point := b.StepAt(time.Duration(at) + 1)
			if b.path != nil {
				point = b.simSteps[at/history.TicksPerStep]
			}
			if point = max(o.Invoke, point); o.Return > 0 {
				point = min(point, o.Return)
			}
			if point <= step {
				o.Point = point
			}
		}
		all = append(all, o)
	}
	return all
}

// propertyViolatedBy returns the property that the operation with the given ID violates, or "".
func (b *Branch) propertyViolatedBy(id int) string {
	for _, v := range b.result.Verdicts {
		if v.Operation == id && v.Status == verdict.Violated {
			return v.Property
		}
	}
	return ""
}
