package runner

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"quorumlab/checker/history"
	"quorumlab/checker/invariant"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
	"quorumlab/scenarios/spec"
)


// transaction is what a client asks of the nodes for a transaction on lists.
func transaction(steps []spec.ListStep) kv.Transaction {
	var t kv.Transaction
	for _, step := range steps {
		c := kv.Command{Op: kv.Get, Key: step.Key}
		if step.Element != "" {
			c = kv.Command{Op: kv.Append, Key: step.Key, Value: step.Element}
		}
		t.Commands = append(t.Commands, c)
	}
	return t
}

// listOps returns the list operations that a client requests.
func listOps(t kv.Transaction) []history.MicroOp {
	ops := make([]history.MicroOp, len(t.Commands))
	for i, c := range t.Commands {
		switch ops[i].Key = c.Key; c.Op {
		case kv.Get:
			ops[i].Read = true
		case kv.Append:
			ops[i].In = c.Value
		default:
			panic(fmt.Sprintf("scenarios: no transaction on lists: %+v", t))
		}
	}
	return ops
}

// seen fills in what a transaction read, if it was executed. A faulty node may answer
// something that was never asked; the lists then stay empty.
func seen(op *history.Operation, answer *kv.TransactionResult) bool {
	if answer.Error != "" || answer.Aborted {
		return false
	}
	for i, r := range answer.Results {
		if i < len(op.MicroOps) && op.MicroOps[i].Read && r.Found {
			op.MicroOps[i].Out = strings.Split(r.Value, kv.Separator)
		}
	}
	return true
}

// HasTransactions reports whether a run's clients issue list transactions.
func HasTransactions(run *spec.Run) bool {
	return requests(run, func(kind spec.OperationKind) bool { return kind == spec.Transaction })
}

// requests reports whether a run's clients issue operations of certain kinds.
func requests(run *spec.Run, of func(spec.OperationKind) bool) bool {
	return slices.ContainsFunc(run.Script, func(o spec.Operation) bool { return of(o.Kind) }) ||
		slices.ContainsFunc(run.Random, func(g spec.Generator) bool {
			return slices.ContainsFunc(g.Mix, func(w spec.Weight) bool { return of(w.Kind) })
		})
}

// Strictest is the isolation level that is checked in every run with list transactions.
func Strictest() string {
	levels := history.Levels()
	return levels[len(levels)-1].Name
}

// isolationLevels returns the isolation levels against which a run's transactions are
// judged: those requested, and always the strictest.
func isolationLevels(run *spec.Run) []string {
	var levels []string
	for _, level := range history.Levels() {
		if _, asked := run.Expect.Properties[level.Name]; asked || level.Name == Strictest() {
			levels = append(levels, level.Name)
		}
	}
	return levels
}

// isolation judges transactions.
func (j *judgement) isolation(ctx context.Context, transactions history.History, model history.Model) {
	if len(transactions) == 0 {
		return
	}
	result, err := history.Check(ctx, transactions, model, j.x.search)
	if err != nil && j.x.run.Program != nil { // the language does not look into requests
		j.add(verdict.Verdict{Property: Strictest(), Status: verdict.Unknown, Detail: i18n.Plain(err.Error())})
		return
	}
	valid(err)
	for _, level := range result.Levels {
		if !slices.Contains(isolationLevels(j.x.run), level.Level) {
			continue
		}
		v := verdict.Verdict{Property: level.Level, Status: level.Status, Detail: level.Explanation, Exercised: uint64(result.Exercised)}
		j.add(j.evident(v, level.Counterexample))
	}
}

// levels describes the isolation levels, strictest first.
func levels() []invariant.Description {
	var all []invariant.Description
	for _, level := range history.Levels() {
		names := make([]string, len(level.Forbids))
		for i, anomaly := range level.Forbids {
			names[i] = string(anomaly)
		}
		all = append(all, invariant.Description{
			Name:      level.Name,
			Statement: "No list transaction shows any of the anomalies " + strings.Join(names, ", ") + ".",
			Source:    "Adya: Weak consistency, 1999; Kingsbury, Alvaro: Elle: inferring isolation anomalies from experimental observations, VLDB 2020",
		})
	}
	return all
}
