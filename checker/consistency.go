package checker

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"quorumlab/checker/expect"
	"quorumlab/checker/history"
	"quorumlab/checker/history/workloads"
	"quorumlab/checker/property"
	"quorumlab/checker/record"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// DefaultMaxSearchSteps limits the search for a linearization to a few seconds, after which the
// verdict is unknown. About one run in ten thousand needs more than a tenth of this limit.
const DefaultMaxSearchSteps = 20_000_000

// KVHistory is a history of operations on a key-value store, without list-append transactions,
// together with the facts that are needed to check it against any consistency model.
type KVHistory struct {
	// History lists the operations.
	History history.History
	// Initial holds the values that the keys had before the first operation.
	Initial map[string]history.Value
	// Search holds the step limit of the search for a valid order of the operations, and the unit
	// of their timestamps.
	Search history.Options
	// FaultsEnd is the time at which the last fault ended. Only eventual consistency uses it.
	FaultsEnd int64
	// SettleTime is how long after FaultsEnd reads may still disagree under eventual consistency.
	SettleTime int64
}

// CheckModel checks the history against the named consistency model: property.Linearizable,
// Sequential, Causal, Eventual, or a history.Guarantee. It returns an error if the history is malformed.
func (h KVHistory) CheckModel(ctx context.Context, model string) (result history.Result, err error) {
	switch model {
	case property.Linearizable:
		all := h.History
		if len(h.Initial) > 0 { // Operations are large, so they are copied only if necessary.
			all = append(history.InitialWrites(h.Initial, all), all...)
		}
		result, err = history.Check(ctx, all, history.KV(), h.Search)
	case property.Sequential:
		result, err = history.CheckSequential(ctx, h.History, h.Initial, h.Search)
	case property.Causal:
		return history.CheckCausal(h.History, h.Initial, h.Search.Clock)
	case property.Eventual:
		return history.CheckEventual(h.History, history.EventualOptions{Initial: h.Initial, Clock: h.Search.Clock, FaultsEnd: h.FaultsEnd, SettleTime: h.SettleTime})
	default:
		return history.CheckSessions(h.History, history.Guarantee(model), h.Initial, h.Search.Clock)
	}
	result.Exercised = h.countObservations()
	return result, err
}

// countObservations counts the successful operations other than writes. Only those reveal data to
// a client, and so only they can contradict the rest of the history.
func (h KVHistory) countObservations() (count int) {
	for i := range h.History {
		if op := &h.History[i]; op.Outcome == history.OK && op.Kind != history.Write {
			count++
		}
	}
	return count
}

// CheckHistory returns the verdict on the linearizability of a key-value history, such as one that
// the clients of a real cluster have written. It returns an error if the history is malformed.
func CheckHistory(ctx context.Context, ops history.History) (Verdict, error) {
	result, err := KVHistory{History: ops, Search: history.Options{MaxSteps: DefaultMaxSearchSteps}}.CheckModel(ctx, property.Linearizable)
	v := verdictOf(property.Linearizable, result)
	v.Expect(expect.Holds)
	return v, err
}

// verdictOf converts the result of a history checker to a verdict on the named property.
func verdictOf(name string, result history.Result) Verdict {
	detail := i18n.Sentences(result.Explanation, result.Counterexample.DescribeRepeats())
	return Verdict{Property: name, Status: result.Status, Detail: detail, Exercised: uint64(result.Exercised), Operation: result.OffendingID}
}

// searchOptions returns the options for the consistency checkers, which limit how many steps they
// may spend searching for a valid order of the operations.
func (c *runChecker) searchOptions() history.Options {
	return history.Options{MaxSteps: cmp.Or(c.expect.MaxSearchSteps, DefaultMaxSearchSteps), LikelyOrder: c.run.CommitOrder}
}

// checkConsistency adds the verdicts on isolation levels and consistency models.
func (c *runChecker) checkConsistency(ctx context.Context) {
	single, transactions := c.run.History.SplitTransactions()
	h := KVHistory{
		History: single, Initial: record.InitialValues(c.run.Initial), Search: c.searchOptions(),
		FaultsEnd: c.run.FaultsEnd(), SettleTime: int64(c.run.SettleTime()),
	}
	var models []string
	if !c.run.Explored { // Otherwise the model checker has checked these in every state.
		c.checkIsolation(ctx, transactions, history.ListAppend())
		models = c.expect.SafetyModels()
	}
	if c.expect.Names(property.Eventual) {
		models = append(models, property.Eventual)
	}
	hasOnlyTransactions := len(single) == 0 && len(transactions) > 0 || c.expect.Workload != "" && workloads.ByName(c.expect.Workload).Model != nil
	if hasOnlyTransactions { // The name then means the isolation level.
		models = slices.DeleteFunc(models, func(model string) bool { return model == property.Causal })
	}
	isLinearizable := false
	for _, model := range models {
		result, err := h.CheckModel(ctx, model)
		mustBeWellFormed(err)
		if setup := c.run.World.Setup(); model == property.Linearizable && setup.Protocol.Lab.Service != nil {
			result = checkService(ctx, setup, c.run.History, h.Search)
		} else if model == property.Linearizable {
			isLinearizable = result.Status == verdict.Holds
		} else if isLinearizable && model != property.Eventual && result.Status == verdict.Unknown {
			result = history.Result{Status: verdict.Holds, Exercised: h.countObservations()} // Linearizability implies the weaker models.
		}
		v := verdictOf(model, result)
		if v.Operation != 0 {
			v.Step = c.run.ReturnStep(v.Operation)
		} else {
			v.Step, v.Operation = c.lastToReturn(result.Counterexample)
		}
		c.add(v)
	}
}

// checkIsolation adds the verdicts on the isolation levels, if there are any transactions.
func (c *runChecker) checkIsolation(ctx context.Context, transactions history.History, model history.Model) {
	if len(transactions) == 0 {
		return
	}
	result, err := history.Check(ctx, transactions, model, c.searchOptions())
	if err != nil && c.expect.Workload != "" { // A scenario may send malformed requests to an external program.
		c.add(Verdict{Property: property.StrictestIsolation(), Status: verdict.Unknown, Detail: i18n.Plain(err.Error())})
		return
	}
	mustBeWellFormed(err)
	levels := c.expect.IsolationLevels()
	for _, level := range result.Levels {
		if name := level.Level; slices.Contains(levels, name) {
			if len(c.expect.Allow)+len(c.expect.Forbid) > 0 && c.expect.Properties[name] != expect.Any {
				level = c.checkAdjustedLevel(ctx, transactions, model, name)
			}
			detail := i18n.Sentences(level.Explanation, level.Counterexample.DescribeRepeats())
			v := Verdict{Property: name, Status: level.Status, Detail: detail, Exercised: uint64(result.Exercised)}
			v.Step, v.Operation = c.lastToReturn(level.Counterexample)
			c.add(v)
		}
	}
}

// checkAdjustedLevel checks the named level with the anomalies that the run allows and forbids.
func (c *runChecker) checkAdjustedLevel(ctx context.Context, transactions history.History, model history.Model, name string) history.LevelResult {
	options := c.searchOptions()
	options.Level, options.Allow, options.Forbid = name, c.expect.Allow, c.expect.Forbid
	result, err := history.Check(ctx, transactions, model, options)
	if err != nil { // The level cannot be changed in this way.
		return history.LevelResult{Status: verdict.Unknown, Explanation: i18n.Plain(err.Error())}
	}
	return result.Levels[slices.IndexFunc(result.Levels, func(l history.LevelResult) bool { return l.Requested })]
}

// checkWorkload applies to nodes that are written for Maelstrom, Jepsen's workbench for distributed
// systems. It checks the clients' requests and replies by the rules of the nodes' Maelstrom
// workload, such as broadcast, and adds the verdicts. It does nothing for other nodes.
func (c *runChecker) checkWorkload(ctx context.Context) {
	if c.expect.Workload == "" {
		return
	}
	workload := workloads.ByName(c.expect.Workload)
	result, transactions := workload.Check(c.workloadRecording())
	if ignored := &c.run.IgnoredReplies; ignored.Timeouts > 0 {
		result.Explanation = i18n.Sentences(result.Explanation, ignored.Describe())
	}
	v := verdictOf(property.Workload, result)
	v.Step = c.run.ReturnStep(v.Operation)
	c.add(v)
	if workload.Model != nil {
		c.checkIsolation(ctx, transactions, workload.Model())
	}
}

// workloadRecording returns the run as the checkers of Maelstrom's workloads take it.
func (c *runChecker) workloadRecording() workloads.Recording {
	recording := workloads.Recording{History: c.run.History, FaultsEnd: time.Duration(c.run.FaultsEnd()), SettleTime: c.expect.WorkloadSettleTime}
	for i := range c.run.Faults {
		if f := &c.run.Faults[i]; f.Kind == sim.FaultCrash {
			recording.LastCrash = f.From
		}
	}
	return recording
}

// lastToReturn finds out when a consistency violation became visible. Of the client operations in
// counterexample, it takes the one that returned last. It returns the number of the simulator step
// in which that operation returned, and the operation's ID.
func (c *runChecker) lastToReturn(counterexample history.History) (step uint64, operation int) {
	for i := range counterexample {
		if s := c.run.ReturnStep(counterexample[i].ID); s > step {
			step, operation = s, counterexample[i].ID
		}
	}
	return step, operation
}

// mustBeWellFormed panics if err is not nil. err is the result of checking a history that this
// program recorded itself, so a malformed history is a bug.
func mustBeWellFormed(err error) {
	if err != nil {
		panic(fmt.Sprintf("checker: the recorded history is malformed: %v", err))
	}
}
