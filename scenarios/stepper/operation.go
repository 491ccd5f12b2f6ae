package stepper

import (
	"sort"
	"time"

	"quorumlab/checker/history"
	"quorumlab/sim/render"
)

// Operation is a client's request, as a bar from its beginning to its end.
type Operation struct {
	Client string
	Text   string // what it wants
	// Outcome says how it ended, "" while it has not.
	Outcome string
	// Invoke and Return are steps; Return is 0 while it is open.
	Invoke, Return int
	// Point is its linearization point: the step after which it may have taken effect; 0 if
	// none is known.
	Point int
	// Its outcome, if it is not ok.
	Failed, Unknown bool
	// Violates names the property that it breaks, "" if none.
	Violates string
}

// Operations returns the clients' requests on a line up to a step, in the order in which
// they began; most limits them to the latest. It returns none until the line is judged.
func (l *Branch) Operations(step, most int) []Operation {
	if l.result == nil {
		return nil
	}
	n := sort.Search(len(l.result.OperationSteps), func(i int) bool { return int(l.result.OperationSteps[i].Invoke) > step })
	var all []Operation
	for i := max(0, n-most); i < n; i++ {
		op, m := &l.result.History[i], l.result.OperationSteps[i]
		o := Operation{Client: op.Client, Text: render.English(op.DescribeRequest()), Invoke: int(m.Invoke)}
		if m.Return != 0 && int(m.Return) <= step {
			o.Return = int(m.Return)
			o.Outcome, o.Failed, o.Unknown = render.English(op.DescribeResponse()), op.Outcome == history.Fail, op.Outcome == history.Info
			o.Violates = l.offends(op.ID)
		}
		if at, known := l.linearizationPoints[op.ID]; known {
			point := l.StepAt(time.Duration(at) + 1)
			if l.path != nil {
				point = l.simSteps[at/history.TicksPerStep]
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

func (l *Branch) offends(id int) string {
	for _, v := range l.result.Verdicts {
		if v.Operation == id && v.Status == "violated" {
			return v.Property
		}
	}
	return ""
}
