package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"quorumlab/checker/history"
	"quorumlab/checker/history/workloads"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/render"
)

// The properties that are judged beside a protocol's invariants.
const (
	Linearizable  = "linearizable"   // of what the clients saw
	Sequential    = "sequential"     // likewise, without regard to real time
	Causal        = "causal"         // likewise, but for what does not depend on each other
	Eventual      = "eventual"       // in the end all clients read the same
	Convergence   = "convergence"    // at the end all nodes that run agree
	Termination   = "termination"    // after the faults requests are answered again
	LockAvailable = "lock-available" // after the faults somebody holds the lock again
	Stability     = "stability"      // without a fault the leader stays, and so do clients' connections
	SessionExpiry = "session-expiry" // the sessions of crashed clients end in time
	NoFailure     = "no-failure"     // no node panics or is not deterministic
	AvailableAs   = "availability"   // the figures that `expect` bounds
	WaitsAs       = "waits"
	InDoubtAs     = "in-doubt"
	Happens       = "happens"
)

// LinearSteps bounds the search for an order, to some seconds; beyond it the verdict is
// unknown. One run in ten thousand needs more than a tenth of it.
const LinearSteps = 20_000_000

// judge adds all verdicts to a result, and the availability. The verdict that
// says most comes first: a sweep reports the first that is not as expected.
func (x *Execution) judge(ctx context.Context, result *Result) {
	j := judgement{x: x, result: result}
	j.refinement()
	j.failure()
	single, transactions := result.History.SplitTransactions()
	j.seen = Seen{
		History: single, Initial: Before(x.run), Search: x.search, Quiet: result.FaultsEnd(), Settle: Settle(x.run),
	}
	if !x.explored {
		j.isolation(ctx, transactions, history.ListAppend())
		for _, model := range historyModels(x.run) {
			j.history(ctx, model)
		}
	}
	if j.asked(Eventual) {
		j.history(ctx, Eventual)
	}
	for _, v := range slices.Concat(x.invariants.Verdicts(), x.conclusion.Findings) {
		v.Invariant = true
		j.add(v)
	}
	j.workload(ctx)
	if x.run.Liveness > 0 || j.asked(Termination) {
		j.whole(Termination, j.termination)
	}
	if j.asked(Convergence) {
		j.whole(Convergence, x.converged)
	}
	if j.asked(LockAvailable) {
		j.whole(LockAvailable, x.lockAvailable)
	}
	if x.stability != nil {
		j.add(x.stability.verdict())
	}
	if x.expiry != nil {
		j.add(x.expiry.verdict())
	}
	j.unjudged()
	result.Availability = result.availability()
	result.InDoubt = x.doubts.measured(x.run.Name, x.sim.World.Now)
	j.figures()
	if _, inSimulator := x.stage.(simulated); !inSimulator {
		j.checkWork()
	}
}

// historyModels returns the models by which the clients' history is judged as it stands,
// however the run goes on. They always include linearizability if there are registers.
func historyModels(run *spec.Run) []string {
	if run.Program != nil && run.Program.Workload != workloads.Registers {
		return nil
	}
	models := []string{Linearizable}
	for _, d := range guarantees() {
		models = append(models, d.Name)
	}
	return slices.DeleteFunc(append(models, Sequential, Causal), func(model string) bool {
		_, asked := run.Expect.Properties[model]
		return !asked && model != Linearizable
	})
}

// judgement collects verdicts.
type judgement struct {
	x      *Execution
	result *Result
	seen   Seen
	// linearizable: what clients saw is.
	linearizable bool
}

func (j *judgement) asked(property string) bool {
	_, asked := j.x.run.Expect.Properties[property]
	return asked
}

// add adds a verdict, and fills in the expectation: bounds on figures, and anything the
// scenario does not mention, are expected to hold. A property that the scenario mentions
// cannot hold merely because nothing happened.
func (j *judgement) add(v verdict.Verdict) {
	expected := spec.Holds
	if e, asked := j.x.run.Expect.Properties[v.Property]; asked {
		expected = e
		if v.Status == verdict.Holds && v.IsVacuous() && expected != spec.Any {
			v.Status, v.Detail = verdict.Unknown, i18n.Plain(cmp.Or(render.English(v.Detail), "nothing in the run could have violated it"))
		}
	}
	v.Run = j.x.run.Name
	v.Expect(string(expected))
	j.result.Verdicts = append(j.result.Verdicts, v)
}

// unjudged adds an unknown verdict for each property that the scenario mentions and nothing
// in the run tests, such as a level of isolation where no client did a transaction.
func (j *judgement) unjudged() {
	for _, property := range slices.Sorted(maps.Keys(j.x.run.Expect.Properties)) {
		about := func(v verdict.Verdict) bool { return v.Property == property }
		if j.x.run.Expect.Properties[property] != spec.Any && !slices.ContainsFunc(j.result.Verdicts, about) {
			j.add(verdict.Verdict{Property: property, Status: verdict.Unknown, Detail: i18n.Plain("nothing in the run tests it")})
		}
	}
}

// whole judges what only a run that went on to its end can show.
func (j *judgement) whole(property string, judge func() (verdict.Status, string)) {
	v := verdict.Verdict{Property: property, Status: verdict.Unknown, Detail: i18n.Plain("a failure ended the run early")}
	if j.result.Failure == nil {
		status, detail := judge()
		v.Status, v.Detail = status, i18n.Plain(detail)
	}
	if v.Status != verdict.Unknown {
		v.Exercised = 1
	}
	j.add(v)
}

func (j *judgement) failure() {
	failure, failed := errors.AsType[*sim.Failure](j.result.Failure)
	switch {
	case failed:
		j.add(verdict.Verdict{Property: NoFailure, Status: verdict.Violated, Detail: i18n.Plain(failure.Error()), Step: failure.Step, Exercised: j.result.Steps})
	case j.asked(NoFailure):
		j.add(verdict.Verdict{Property: NoFailure, Status: verdict.Holds, Exercised: j.result.Steps})
	}
}

// history judges what the clients saw by a consistency model.
func (j *judgement) history(ctx context.Context, model string) {
	found, err := j.seen.Judge(ctx, model)
	valid(err)
	if model == Linearizable {
		j.linearizable = found.Status == verdict.Holds
	} else if j.linearizable && model != Eventual && found.Status == verdict.Unknown { // what is weaker follows
		found = history.Result{Status: verdict.Holds, Exercised: j.seen.observed()}
	}
	v := verdict.Verdict{Property: model, Status: found.Status, Detail: found.Explanation, Exercised: uint64(found.Exercised)}
	if v.Operation = found.OffendingID; v.Operation != 0 {
		v.Step = j.over(v.Operation)
	} else {
		v = j.evident(v, found.Counterexample)
	}
	j.add(v)
}

// valid panics if a history is invalid, since it was recorded here.
func valid(err error) {
	if err != nil {
		panic(fmt.Sprintf("scenarios: a history that was recorded is not valid: %v", err))
	}
}

// over returns the step by which an operation was over; 0 if it never was.
func (j *judgement) over(operation int) uint64 {
	at := j.x.clients.at
	if operation < 1 || operation >= len(at) {
		return 0 // it stands for a value before the run
	}
	return j.x.clients.moments[at[operation]].Return
}

// evident fills in the operation at which a client history becomes evidently wrong: the
// last one in a witness to finish.
func (j *judgement) evident(v verdict.Verdict, witness history.History) verdict.Verdict {
	for i := range witness {
		if step := j.over(witness[i].ID); step > v.Step {
			v.Step, v.Operation = step, witness[i].ID
		}
	}
	return v
}
