package stepper

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/checker/record"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/trace"
)

// Outcome says what has become of a request.
type Outcome string

// These are the outcomes of a request.
const (
	Pending    Outcome = "pending"    // The client still waits.
	Answered   Outcome = "answered"   // The request has succeeded.
	Stale      Outcome = "stale"      // A read has missed a write that was acknowledged or read before it began.
	Refused    Outcome = "refused"    // The request has certainly had no effect.
	Unanswered Outcome = "unanswered" // The client has given up, and the request may still take effect.
	Lost       Outcome = "lost"       // A write was acknowledged, and then thrown away; see record.GroundTruth.
)

// Answer is what one cluster has made of a request or a fault.
type Answer struct {
	// Outcome classifies the result of a request. It is "" for a fault, and for a request that the cluster has not got.
	Outcome Outcome
	// Text gives the outcome with its symbol, and the value or the reason. For a fault it names a new leader.
	Text i18n.Message
}

// operationID returns the ID that the history gives to the user's request.
func (b *Branch) operationID(intervention *trace.Intervention) int {
	return 1 + slices.IndexFunc(b.Run.Script, func(o spec.Operation) bool {
		client := &b.Run.Clients[o.Client-1]
		return o.At == intervention.At && cmp.Or(client.SameAs, client.Name) == intervention.Request.Client
	})
}

// finalOutcome is what becomes of an operation in a whole run. Its steps are 0 for what does not happen.
type finalOutcome struct {
	operation  *history.Operation
	invokeStep int
	returnStep int
	lostStep   int
	// appliedStep is the step in which a replica first takes the value of a write.
	appliedStep int
	isStale     bool
	// isSplit is true for a transaction that is lost because one node has committed it, and another aborted it.
	isSplit bool
	// refusedBy names a node that refused the request before another one answered it, or is "".
	refusedBy string
	// deadline is the time after which an answer is late.
	deadline time.Duration
}

// isLate reports whether the client has waited beyond the run's deadline by the given time.
func (f *finalOutcome) isLate(now time.Duration) bool {
	return time.Duration(min(int64(now), f.operation.Return)-f.operation.Invoke) > f.deadline
}

// outcomeAt returns what is known after the given step.
func (f *finalOutcome) outcomeAt(step int) Outcome {
	switch {
	case f.returnStep == 0 || step < f.returnStep:
		return Pending
	case f.operation.Outcome == history.Fail:
		return Refused
	case f.operation.Outcome == history.Info:
		return Unanswered
	case f.isStale:
		return Stale
	case f.lostStep > 0 && step >= f.lostStep:
		return Lost
	}
	return Answered
}

// answerAt is like outcomeAt, with words.
func (f *finalOutcome) answerAt(step int) Answer {
	op, outcome := f.operation, f.outcomeAt(step)
	if outcome == Answered && f.isLate(time.Duration(op.Return)) {
		wait := time.Duration(op.Return - op.Invoke).Round(100 * time.Millisecond)
		return Answer{outcome, i18n.New("playground.answer.late", "Value", op.DescribeResponse(), "Wait", wait)}
	}
	if outcome == Answered && f.refusedBy != "" {
		return Answer{outcome, i18n.New("playground.answer.retried", "Value", op.DescribeResponse(), "Node", f.refusedBy)}
	}
	if outcome == Lost && f.isSplit {
		return Answer{outcome, i18n.New("playground.answer.split")}
	}
	if outcome == Refused && op.Error == protocols.Aborted {
		return Answer{outcome, i18n.New("playground.answer.aborted")}
	}
	if outcome == Unanswered && f.appliedStep > 0 && step >= f.appliedStep {
		return Answer{outcome, i18n.New("playground.answer.applied")}
	}
	return Answer{outcome, i18n.New("playground.answer."+string(outcome), "Value", op.DescribeResponse())}
}

// requestIDs returns the IDs in the history of the user's requests.
func (b *Branch) requestIDs() (ids []int) {
	for _, intervention := range b.Interventions {
		if intervention.Request != nil {
			ids = append(ids, b.operationID(&intervention))
		}
	}
	return ids
}

// outcomeOf returns the outcome of the operation with the given ID, or nil if it has not begun or the run has not been checked.
func (b *Branch) outcomeOf(id int) *finalOutcome {
	if b.outcomes == nil && b.result != nil {
		b.outcomes = b.findOutcomes()
	}
	return b.outcomes[id]
}

// deadline returns the time after which an answer is late.
func (b *Branch) deadline() time.Duration { return cmp.Or(b.Run.Deadline, time.Second) }

// findOutcomes returns the outcomes of the operations of a checked run.
func (b *Branch) findOutcomes() map[int]*finalOutcome {
	outcomes, ops := map[int]*finalOutcome{}, b.result.History
	for i, steps := range b.result.OperationSteps {
		outcomes[ops[i].ID] = &finalOutcome{
			operation: &ops[i], invokeStep: int(steps.Invoke), returnStep: int(steps.Return), deadline: b.deadline(),
			isStale: len(ops) <= maxLinearizedOperations && b.missesTransfer(&ops[i]),
		}
	}
	for _, read := range measure.Staleness(append(record.InitialWrites(b.Run.Initial), ops...)) {
		if f := outcomes[read.ID]; f != nil {
			f.isStale = read.K > 0 || len(ops) <= maxLinearizedOperations && b.goesBack(f.operation)
		}
	}
	if truth := b.result.GroundTruth; truth != nil {
		for _, f := range outcomes {
			f.refusedBy = b.findRefusal(f.operation)
			isApplied := func(v measure.ReplicaValue) bool {
				return v.Key == f.operation.Key && v.At >= f.operation.Invoke && v.Value == f.operation.In
			}
			if f.operation.Outcome != history.Info || !f.operation.MayWrite() {
				continue
			}
			if at := slices.IndexFunc(truth.ReplicaValues, isApplied); at >= 0 {
				f.appliedStep = b.StepAt(time.Duration(truth.ReplicaValues[at].At + 1))
			}
		}
		for _, id := range truth.Lost {
			if f := outcomes[id]; f != nil {
				f.lostStep = cmp.Or(b.findLoss(f), b.findMissingRead(f, outcomes))
			}
		}
		for _, x := range truth.Transactions {
			if f := outcomes[x.Operation]; f != nil && x.SplitAt > 0 {
				f.isSplit, f.lostStep = true, b.StepAt(time.Duration(x.SplitAt+1))
			}
		}
	}
	return outcomes
}

// findRefusal returns the name of a node that refused an operation which another node then answered, or "".
func (b *Branch) findRefusal(op *history.Operation) string {
	if op.Outcome != history.OK || len(b.result.History) > maxLinearizedOperations {
		return ""
	}
	for _, r := range b.result.GroundTruth.Requests {
		isAttempt := b.Run.Clients[r.Client-1].Name == op.Client && op.Invoke <= r.At && r.At < op.Return
		if name := b.Run.Cluster.Names()[r.Node-1]; isAttempt && r.Refusal != "" && name != op.Node {
			return name
		}
	}
	return ""
}

// goesBack reports whether a read has returned the initial value, although an earlier read had returned another.
// The write of that one need not have been acknowledged yet.
func (b *Branch) goesBack(read *history.Operation) bool {
	initial, ops := history.Some(b.Run.Initial[read.Key]), b.result.History
	hasSeenMore := func(op history.Operation) bool {
		return op.Key == read.Key && op.Kind == history.Read && op.Outcome == history.OK && op.Return < read.Invoke && op.Out != initial
	}
	mayRestore := func(op history.Operation) bool { return op.Key == read.Key && op.MayWrite() && op.In == initial }
	return read.Out == initial && slices.ContainsFunc(ops, hasSeenMore) && !slices.ContainsFunc(ops, mayRestore)
}

// missesTransfer reports whether a read has returned a balance that lacks an acknowledged transfer. The balance
// must lie between the extremes that the other transfers allow, each of which may or may not have happened.
func (b *Branch) missesTransfer(read *history.Operation) bool {
	balance, err := strconv.ParseInt(read.Out.Text, 10, 64)
	if err != nil || read.Kind != history.Read {
		return false
	}
	lowest, _ := strconv.ParseInt(b.Run.Initial[read.Key], 10, 64)
	highest := lowest
	for _, op := range b.result.History {
		change := op.Amount
		if op.Key == read.Key {
			change = -change
		}
		switch x := b.transactionFor(op.ID); {
		case op.Kind == history.Read || op.Key != read.Key && op.To != read.Key || op.Invoke > read.Return:
		case op.Kind != history.Transfer:
			return false
		case x != nil && x.Applied == nil && (x.UndoneAt < read.Invoke && !x.IsHalfAt(read.Invoke)):
		case op.Swapped && op.Return < read.Invoke, x != nil && x.SplitAt == 0 && x.UndoneAt == 0 && 0 < x.SettledAt && x.SettledAt < read.Invoke:
			lowest += change
			highest += change
		default:
			lowest += min(change, 0)
			highest += max(change, 0)
		}
	}
	return balance < lowest || balance > highest
}

// findMissingRead returns the step of the first read that misses a write which only a node that stays down has. It
// returns 0 in a playground, where the user may yet restart that node.
func (b *Branch) findMissingRead(write *finalOutcome, outcomes map[int]*finalOutcome) (step int) {
	for _, read := range outcomes {
		if read.isStale && read.operation.Key == write.operation.Key && read.invokeStep > write.returnStep && !b.source.IsPlayground() {
			step = min(read.returnStep, cmp.Or(step, read.returnStep))
		}
	}
	return step
}

// findLoss returns the step in which the last node drops a lost write, or a later one that is lost with it. It returns 0 if
// a node that is down still has it.
func (b *Branch) findLoss(f *finalOutcome) int {
	truth, write := b.result.GroundTruth, f.operation
	if at, isUndone := truth.UndoneAt[write.ID]; isUndone {
		return b.StepAt(at + 1)
	}
	holders := map[string]bool{}
	droppedAt := write.Return
	for _, update := range truth.ReplicaValues {
		isLostToo := func(op history.Operation) bool {
			return op.Key == write.Key && op.In == update.Value && slices.Contains(truth.Lost, op.ID)
		}
		switch {
		case update.Key != write.Key:
		case slices.Contains(update.Value.Siblings(), write.In):
			holders[update.Node] = true
		case holders[update.Node] && !slices.ContainsFunc(b.result.History, isLostToo):
			delete(holders, update.Node)
			droppedAt = max(droppedAt, update.At)
		}
	}
	if len(holders) > 0 {
		return 0
	}
	return b.StepAt(time.Duration(droppedAt + 1))
}

// Gravity orders outcomes from the best to the worst.
func (o Outcome) Gravity() int {
	return slices.Index([]Outcome{Answered, Pending, Unanswered, Refused, Stale, Lost}, o)
}
