package historyfile

import (
	"quorumlab/checker/history"
	"quorumlab/protocols/i18n"
)

// evidence counts what a history can show about the system that it was recorded from.
type evidence struct {
	// successes counts the successful operations.
	successes int
	// observations counts those of them whose response depends on the state.
	observations int
	// updates counts the attempts to change the state, by their outcome.
	updates map[history.Outcome]int
	// hasReadValue is true if some response shows a state that is not the empty one.
	hasReadValue bool
}

// add counts one operation.
func (e *evidence) add(op *history.Operation, model history.Model) {
	isUpdate := op.Kind != history.Read && op.Kind != history.Dequeue && op.Kind != history.Txn
	isObservation := op.Kind != history.Write && op.Kind != history.Append && op.Kind != history.Enqueue && op.Kind != history.Txn
	if model.Name == "bank" { // That check looks only at the reads.
		isObservation = op.Kind == history.Txn
	}
	for _, step := range op.MicroOps {
		isUpdate, isObservation = isUpdate || !step.Read, isObservation || step.Read
		e.hasReadValue = e.hasReadValue || len(step.Out) > 0 && (model.Name != "counter" || step.Out[0] != "0")
	}
	e.hasReadValue = e.hasReadValue || op.Out.Present
	isRefused := (op.Kind == history.CAS || op.Kind == history.Transfer) && op.Outcome == history.OK && !op.Swapped
	if isRefused {
		e.updates[history.Fail]++
	} else if isUpdate {
		e.updates[op.Outcome]++
	}
	if op.Outcome == history.OK {
		if e.successes++; isObservation {
			e.observations++
		}
	}
}

// whyVacuous explains why a history that passed its check is no evidence of correctness, or returns
// the empty message. A system that refuses every write passes every check. A history that never
// tries to write does show something if its reads were compared with an initial state.
func whyVacuous(ops history.History, model history.Model, options *CheckOptions) i18n.Message {
	e := evidence{updates: map[history.Outcome]int{}}
	for i := range ops {
		e.add(&ops[i], model)
	}
	hasChanged := e.updates[history.OK] > 0 || e.updates[history.Info] > 0 && e.hasReadValue
	switch {
	case len(ops) == 0:
		return i18n.New("history.vacuous.empty")
	case e.successes == 0:
		return i18n.New("history.vacuous.no-success")
	case e.observations == 0:
		return i18n.New("history.vacuous.no-read")
	case model.Name == "bank" && e.observations == 1 && options.TotalAmount == nil:
		return i18n.New("history.vacuous.single-total")
	case len(e.updates) > 0 && !hasChanged:
		return i18n.New("history.vacuous.no-successful-write")
	case len(e.updates) == 0 && !e.hasReadValue && !model.Supports(history.Write):
		return i18n.New("history.vacuous.no-write")
	}
	return i18n.Message{}
}
