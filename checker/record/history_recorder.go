package record

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"quorumlab/checker/history"
	"quorumlab/checker/history/workloads"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/guest"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// Delete is the operation kind that scenarios and measurements use for deleting a key. Histories
// have no such kind: they record a delete as a write of "no value".
const Delete history.Kind = "delete"

// KindOf returns the kind of an operation as scenarios name it, which distinguishes deletes from writes.
func KindOf(op *history.Operation) history.Kind {
	if op.Kind == history.Write && !op.In.Present {
		return Delete
	}
	return op.Kind
}

// historyRecorder builds the history of client operations by observing the simulator's steps.
type historyRecorder struct {
	history history.History
	// steps[i] holds the numbers of the simulator steps in which history[i] was invoked and
	// returned.
	steps []StepRange
	// indexByID maps the ID of a started operation to its index in history.
	indexByID []int
	// clients is the highest ID of a client whose operations are recorded. Higher IDs belong to
	// special clients, such as an operator who changes the membership.
	clients int
}

// newHistoryRecorder returns an empty recorder of client operations, for a run with the given
// numbers of clients and of planned operations.
func newHistoryRecorder(clients, operations int) historyRecorder {
	return historyRecorder{
		history: make(history.History, 0, operations), steps: make([]StepRange, 0, operations),
		indexByID: make([]int, operations+1), clients: clients,
	}
}

// Observe records the invocation or completion of a client operation, if the simulator step
// contains one. It panics with a protocols.ContractError if a node replies with a value that no
// state machine returns.
func (r *historyRecorder) observe(w *sim.World, step *sim.Step) {
	c := &step.Client
	if c.Client == 0 || int(c.Client) > r.clients {
		return
	}
	if c.Invoked {
		r.indexByID[c.Operation] = len(r.history)
		r.history = append(r.history, history.Operation{})
		startOperation(&r.history[len(r.history)-1], w, step)
		r.steps = append(r.steps, StepRange{Invoke: step.Number})
		return
	}
	i := r.indexByID[c.Operation]
	op := &r.history[i]
	if !c.Returned { // The client retries.
		op.Tried, op.Node = append(op.Tried, op.Node), w.Setup().Name(c.Node)
		r.steps[i].Retries = append(r.steps[i].Retries, Retry{Step: step.Number, At: step.Time})
		return
	}
	op.Node = w.Setup().Name(c.Node)
	r.steps[i].Return = step.Number
	op.Return, op.Outcome, op.Error = int64(step.Time), history.Outcome(c.Outcome), c.Reason
	if c.Result == (kv.Result{Error: kv.ResultTooLarge}) { // A retry was answered without the result.
		op.Outcome, op.Error = history.Info, kv.ResultTooLarge
	} else if c.Outcome == sim.OK && !SetResponse(op, c.Result) {
		panic(protocols.ContractError(fmt.Sprintf("%s answers %+v with %#v; reply with what the state machine returns for the command", op.Node, c.Command, c.Result)))
	}
}

// startOperation fills in op, an empty history entry, for the operation that a client starts in the
// given simulator step. Its outcome is unknown until it returns.
func startOperation(op *history.Operation, w *sim.World, step *sim.Step) {
	c, client := &step.Client, &w.Clients[step.Client.Client-1]
	op.ID, op.Side, op.Node = c.Operation, client.Side, w.Setup().Name(c.Node)
	op.Session, op.Client = uint64(client.Session()), w.Clients[client.Session()-1].Name
	op.Invoke, op.Return, op.Outcome, op.Error = int64(step.Time), history.Never, history.Info, sim.TimedOut
	SetRequest(op, c.Command)
}

// SetRequest fills in the kind, key and arguments of op from a client's command. A command that is neither
// for the key-value store nor an guest.Request is taken to be for the protocol's Service.
func SetRequest(op *history.Operation, command protocols.Command) {
	switch c := command.(type) {
	case guest.Request:
		workloads.SetRequest(op, c)
	case kv.Transaction:
		if isTransfer(c) {
			setTransferRequest(op, c)
		} else {
			op.Kind, op.MicroOps = history.Txn, microOpsOf(c)
		}
	case kv.Command:
		setRegisterRequest(op, c)
	default:
		op.Kind, op.In, op.Call = history.Request, history.Some(DescribeValue(c)), &history.Call{Request: c}
	}
}

// setRegisterRequest fills in the kind, key and arguments of op from a client's command on a single
// key, such as a read or a write.
func setRegisterRequest(op *history.Operation, command kv.Command) {
	op.Key = command.Key
	switch command.Op {
	case kv.Get:
		op.Kind = history.Read
	case kv.Put:
		op.Kind, op.In = history.Write, history.Some(command.Value)
	case kv.Delete:
		op.Kind = history.Write // op.In stays the absent value.
	case kv.CAS:
		op.Kind, op.In = history.CAS, history.Some(command.Value)
		if !command.Absent {
			op.Expected = history.Some(command.Expect)
		}
	default:
		panic("checker: unknown operation " + string(command.Op))
	}
}

// isTransfer reports whether a transaction is a bank transfer rather than a list-append transaction.
func isTransfer(t kv.Transaction) bool {
	return len(t.Commands) > 0 && t.Commands[0].Op == kv.Add
}

// setTransferRequest fills in the accounts and the amount of op from a bank transfer. It panics if
// the transaction was not made by kv.Transfer.
func setTransferRequest(op *history.Operation, t kv.Transaction) {
	amount, err := strconv.ParseInt(t.Commands[1].Value, 10, 64)
	op.Kind, op.Key, op.To, op.Amount = history.Transfer, t.Commands[0].Key, t.Commands[1].Key, amount
	rebuilt := kv.Transfer(op.Key, op.To, amount)
	if len(t.Commands) == 3 {
		op.ReadKey = t.Commands[2].Key
		rebuilt = rebuilt.WithRead(op.ReadKey)
	}
	if err != nil || !slices.Equal(t.Commands, rebuilt.Commands) {
		panic(fmt.Sprintf("checker: not a transfer: %+v", t))
	}
}

// microOpsOf returns the reads and appends of a list-append transaction. It panics on other commands.
func microOpsOf(t kv.Transaction) []history.MicroOp {
	ops := make([]history.MicroOp, len(t.Commands))
	for i, c := range t.Commands {
		switch ops[i].Key = c.Key; c.Op {
		case kv.Get:
			ops[i].Read = true
		case kv.Append:
			ops[i].In = c.Value
		default:
			panic(fmt.Sprintf("checker: not a list-append transaction: %+v", t))
		}
	}
	return ops
}

// SetResponse fills in the results of op from a node's successful reply. It returns false if no
// state machine could have given that reply. Only the parts of the reply that fit op's kind are
// recorded, because a faulty node may send the reply to a different request.
func SetResponse(op *history.Operation, reply protocols.Result) (ok bool) {
	if op.Call != nil {
		op.Call = &history.Call{Request: op.Call.Request, Result: reply} // Copies of op share the old one.
		if reply != nil {
			op.Out = history.Some(DescribeValue(reply))
		}
		return true
	}
	switch result := reply.(type) {
	case guest.Answer:
		workloads.SetResponse(op, result)
		return true
	case kv.TransactionResult:
		if op.Kind == history.Txn && result.Error == "" && !result.Aborted {
			setListResponse(op, result)
			return true
		}
		if op.Kind == history.Transfer && result.Error == "" {
			setTransferResponse(op, result)
			return true
		}
	case kv.Result:
		if op.Kind == history.Read && result.Found {
			op.Out = history.Some(result.Value)
		}
		op.Swapped = op.Kind == history.CAS && result.Swapped
		if op.Kind == history.CAS && !op.Swapped && result.Found {
			op.Found = history.Some(result.Value)
		}
		return result.Error == "" && (!op.Found.Present || op.Found != op.Expected)
	}
	return false
}

// setTransferResponse records in op whether a bank transfer succeeded in moving the money, and the
// account balance that it read, if any.
func setTransferResponse(op *history.Operation, result kv.TransactionResult) {
	op.Swapped = !result.Aborted
	if op.Swapped && op.ReadKey != "" && len(result.Results) == 3 && result.Results[2].Found {
		op.Out = history.Some(result.Results[2].Value)
	}
}

// setListResponse records the lists that a committed list-append transaction read.
func setListResponse(op *history.Operation, result kv.TransactionResult) {
	for i, r := range result.Results {
		if i < len(op.MicroOps) && op.MicroOps[i].Read && r.Found {
			op.MicroOps[i].Out = strings.Split(r.Value, kv.Separator)
		}
	}
}

// DescribeValue formats a request to a protocols.Service, or its result. Nodes and clients have their default names.
func DescribeValue(value any) string {
	narrator := narrate.Narrator{
		NodeName:   func(id protocols.NodeID) string { return fmt.Sprint("n", id) },
		ClientName: func(id protocols.ClientID) string { return fmt.Sprint("c", id) },
	}
	return narrator.Value(value)
}
