package runner

import (
	"fmt"
	"reflect"
	"strconv"

	"quorumlab/checker/history"
	"quorumlab/checker/history/workloads"
	"quorumlab/protocols"
	"quorumlab/protocols/external"
	"quorumlab/protocols/kv"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// recorder is an observer that writes down what the clients see.
type recorder struct {
	history history.History // of operations begun, in that order
	moments []StepRange     // of the same places in history
	at      []int           // position in history, by the operation's number
	lost    map[int]bool    // operations, by number, of which the links lost a call
	clients int             // those of the run; the operator comes after them
}

func newRecorder(run *spec.Run) *recorder {
	return &recorder{
		history: make(history.History, 0, len(run.Script)), moments: make([]StepRange, 0, len(run.Script)),
		at: make([]int, len(run.Script)+1), lost: map[int]bool{}, clients: len(run.Clients),
	}
}

// Observe implements sim.Observer.
func (r *recorder) Observe(w *sim.World, step *sim.Step) {
	if step.Choice.Kind == sim.Lose && step.Done {
		r.lose(w, step.Choice.ID)
	}
	c := &step.Client
	if c.Client == 0 || int(c.Client) > r.clients {
		return
	}
	if c.Invoked {
		r.at[c.Operation] = len(r.history)
		r.history = append(r.history, begun(w, step))
		r.moments = append(r.moments, StepRange{Invoke: step.Number})
		return
	}
	op := &r.history[r.at[c.Operation]]
	op.Node = w.Setup().Name(c.Node)
	if !c.Returned {
		return
	}
	r.moments[r.at[c.Operation]].Return = step.Number
	op.Return, op.Outcome, op.Error = int64(step.Time), history.Outcome(c.Outcome), c.Reason
	if c.Outcome != sim.OK {
		return
	}
	if !came(op, c.Result) {
		panic(protocols.ContractError(fmt.Sprintf("%s answers %+v with %#v; reply with what the state machine returns for the command", op.Node, c.Command, c.Result)))
	}
}

// lose takes note that a call was lost, if its client still waits for it.
func (r *recorder) lose(w *sim.World, call uint64) {
	for i := range w.Clients {
		if client := &w.Clients[i]; client.Open && client.Call == call {
			r.lost[client.Script[client.Next-1].Number] = true
		}
	}
}

// came fills in what a client got; ok is false if no machine gives that answer.
func came(op *history.Operation, got protocols.Result) (ok bool) {
	switch result := got.(type) {
	case external.Answer:
		workloads.SetResponse(op, result)
		return true
	case kv.TransactionResult:
		if op.Kind == history.Txn {
			return seen(op, &result)
		}
		if op.Kind == history.Transfer && result.Error == "" {
			moves(op, result)
			return true
		}
	case kv.Result:
		// A faulty node may answer what was never asked: only what the client would look at
		// counts.
		if op.Kind == history.Read && result.Found {
			op.Out = history.Some(result.Value)
		}
		op.Swapped = op.Kind == history.CAS && result.Swapped
		return result.Error == ""
	}
	return false
}

func begun(w *sim.World, step *sim.Step) history.Operation {
	c := &step.Client
	op := history.Operation{
		ID: c.Operation, Session: uint64(c.Client), Client: w.Clients[c.Client-1].Name,
		Node: w.Setup().Name(c.Node), Side: w.Clients[c.Client-1].Side,
		Invoke: int64(step.Time), Return: history.Never, Outcome: history.Info, Error: sim.TimedOut,
	}
	wanted(&op, c.Command)
	return op
}

// wanted fills in what a client asks.
func wanted(op *history.Operation, asked protocols.Command) {
	if request, ok := asked.(external.Request); ok {
		workloads.SetRequest(op, request)
		return
	}
	if t, ok := asked.(kv.Transaction); ok {
		if isTransfer(t) {
			transferred(op, t)
		} else {
			op.Kind, op.MicroOps = history.Txn, listOps(t)
		}
		return
	}
	command := asked.(kv.Command)
	op.Key = command.Key
	switch command.Op {
	case kv.Get:
		op.Kind = history.Read
	case kv.Put:
		op.Kind, op.In = history.Write, history.Some(command.Value)
	case kv.Delete:
		op.Kind = history.Write // of the absent value
	case kv.CAS:
		op.Kind, op.In = history.CAS, history.Some(command.Value)
		if !command.Absent {
			op.Expected = history.Some(command.Expect)
		}
	default:
		panic("scenarios: no operation " + string(command.Op))
	}
}

// moves fills in a transfer's result. (A faulty node may return another transfer's answer,
// without the values this one read.)
func moves(op *history.Operation, done kv.TransactionResult) {
	op.Swapped = !done.Aborted
	if op.Swapped && op.ReadKey != "" && len(done.Results) == 3 && done.Results[2].Found {
		op.Out = history.Some(done.Results[2].Value)
	}
}

// isTransfer tells transfers from transactions on lists.
func isTransfer(t kv.Transaction) bool {
	return len(t.Commands) > 0 && t.Commands[0].Op == kv.Add
}

// transferred fills in what a transfer moves.
func transferred(op *history.Operation, t kv.Transaction) {
	amount, err := strconv.ParseInt(t.Commands[1].Value, 10, 64)
	op.Kind, op.Key, op.To, op.Amount = history.Transfer, t.Commands[0].Key, t.Commands[1].Key, amount
	made := kv.Transfer(op.Key, op.To, amount)
	if len(t.Commands) == 3 {
		op.ReadKey = t.Commands[2].Key
		made = made.WithRead(op.ReadKey)
	}
	if err != nil || !reflect.DeepEqual(t, made) {
		panic(fmt.Sprintf("scenarios: no transfer: %+v", t))
	}
}

// kindOf returns the scenario's name for an operation: a history represents a delete as a
// write of the absent value.
func kindOf(op *history.Operation) spec.OperationKind {
	if op.Kind == history.Write && !op.In.Present {
		return spec.Delete
	}
	return spec.OperationKind(op.Kind)
}
