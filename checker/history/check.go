package history

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/anishathalye/porcupine"

	"quorumlab/checker/history/elements"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// DefaultMaxSteps is the default limit on the steps of the search for a linearization of one key.
// In the worst case, that many steps take a few seconds and a gigabyte of memory.
const DefaultMaxSteps = 5_000_000

// firstPassDivisor sets the budget of a quick first pass of the linearizability check: the full
// limit on search steps, divided by this number. Every key of the history is checked with that
// small budget before any key gets the full one.
const firstPassDivisor = 50

// lazySearchDivisor sets the budget of a fast but incomplete search for a linearization, which is
// tried on histories of bank transfers before the complete search. The budget is the number of
// search steps still allowed, divided by this constant. The steps of the fast search do not count
// against the complete one.
const lazySearchDivisor = 4

// Options configures [Check], [CheckSequential] and [LinearizationPoints]. The zero value
// selects the defaults.
type Options struct {
	// MaxSteps limits the search for a valid order of the operations on each key. One step tests
	// whether one operation can come next. Unlike a timeout, the limit gives the same result on
	// every machine. 0 means DefaultMaxSteps.
	MaxSteps int
	// Clock is the unit of the history's times.
	Clock Clock
	// Locate, if not nil, says where the operation with the given ID is in the history's file, as in
	// "line 9". Explanations of transactions and of the elements of sets and queues include that.
	Locate func(id int) i18n.Message
	// SessionOrder leaves out the isolation levels that depend on real time. The strictest level is
	// then [SessionSerializable], which respects only the order within each client session.
	SessionOrder bool
	// Level names the isolation level that determines the overall status of the check. "" means the
	// strictest. The result reports on all levels regardless.
	Level string
	// Allow lists anomalies that do not violate that level; see [ParseAnomalies] for their names.
	// It allows what the level reports under these names. So allowing G-single allows neither
	// lost-update nor G-single-realtime, but it does allow a fractured read, for which a level that
	// forbids G-single has no name of its own; see Level.Forbids.
	Allow []Anomaly
	// Forbid lists further anomalies that violate that level.
	Forbid []Anomaly
	// CountsAnomalies makes a check of transactions fill in Result.Anomalies, which can take some seconds.
	CountsAnomalies bool
	// TotalAmount, if not nil, is the sum that the balances of a bank must have. Otherwise the first
	// read determines it.
	TotalAmount *int64
	// AllowNegativeBalances is true if an account of a bank may be overdrawn.
	AllowNegativeBalances bool
	// LikelyOrder lists operations by ID in the order in which they probably took effect, such as
	// that of the servers' log. Check tries this order first on keys that bank transfers connect,
	// where a search is slow. It is only a hint: a wrong order costs time, but is never believed.
	LikelyOrder []int
	// Progress, if not nil, is called from time to time with the name of the current phase of the
	// check, such as "search", and says that done of total units of that phase are finished. total
	// is 0 if it is not known. The calls never overlap, and they do not affect the result.
	Progress func(phase string, done, total int)
}

// reportProgress calls o.Progress if it is set.
func (o *Options) reportProgress(phase string, done, total int) {
	if o.Progress != nil {
		o.Progress(phase, done, total)
	}
}

// Result says whether a history satisfies a consistency model or isolation level. For a violation
// it includes a counterexample and an explanation.
type Result struct {
	// Status is Holds, Violated, or Unknown if the check could not decide.
	Status verdict.Status
	// Key is the key whose operations are not linearizable, or the counter whose value was out of
	// bounds. If there is no violation, it is the first key that the search could not decide. The
	// check stops at the first violation, so other keys may have violations too.
	Key string
	// OffendingID is the ID of the first operation whose response cannot be explained: the key's
	// history is valid until just before that response. It is 0 if the check blames no single
	// operation.
	OffendingID int
	// Counterexample is a small subset of the history that proves the violation. It is empty
	// unless Status is Violated.
	Counterexample History
	// Order lists the IDs of the operations in an order that proves the property. It leaves out those that
	// need not have taken effect. Only [CheckSequential] and [Classify] set it.
	Order []int
	// Cycle is the dependency cycle that violates the requested isolation level, if a cycle does.
	Cycle []Dependency
	// Undecided lists the keys for which the search for a linearization reached its step limit or
	// was cancelled.
	Undecided []string
	// Explanation describes the violation, or says why Status is Unknown. For a set or a queue
	// it ends with the counts in Elements. Otherwise it is empty if Status is Holds.
	Explanation i18n.Message
	// Elements counts the lost, stale, duplicated and unexpected elements of sets and queues. It is
	// nil for other models.
	Elements *elements.Report
	// Levels has the result for each isolation level, in the order of [Levels], and then for
	// the level that Options.Allow and Options.Forbid define. It is set only for transactions.
	Levels []LevelResult
	// Anomalies has each kind of anomaly that violates any level, if Options.CountsAnomalies is true.
	Anomalies []AnomalyCount
	// Exercised counts the reads or ordering constraints that could have revealed a violation. If
	// it is 0, the property holds vacuously. The checks of linearizability and of sequential
	// consistency do not set it.
	Exercised int
}

// Check checks a history against a model.
//
// For registers, queues and locks it checks linearizability: the operations on each object must
// have a total order that the model allows, in which an operation follows all operations that
// returned before it was invoked. For transactions it checks the isolation [Levels], and for
// counters and banks it checks the sums. For sets it checks that no element is lost, duplicated or
// unexpected, unless options selects an isolation level.
//
// If ctx is done or a search reaches options.MaxSteps before a violation is found, the status is
// Unknown. Check returns an error if the history is invalid or does not fit the model, or if
// options.Level is unknown.
func Check(ctx context.Context, history History, model Model, options Options) (Result, error) {
	switch model.Name {
	case "set":
		return checkSets(ctx, history, model, options)
	case "queue", "total-queue":
		return checkQueues(ctx, history, model, options)
	}
	return checkProperty(ctx, history, model, options)
}

// checkProperty checks the property that model.Property names, without counting elements.
func checkProperty(ctx context.Context, history History, model Model, options Options) (Result, error) {
	if model.ChecksIsolation() {
		return checkTransactions(ctx, history, model, options)
	} else if !model.ChecksLinearizability() {
		return checkTotals(ctx, history, model, options)
	}
	if err := cmp.Or(history.Validate(), model.validateHistory(history)); err != nil {
		return Result{}, err
	}
	history = history.withFoundValuesAsReads()
	result := Result{Status: verdict.Holds}
	total := newBudget(ctx, options)
	pending := withoutEasyKeys(history, total).splitByObject()
	for _, part := range pending {
		sortByInvocation(part)
	}
	// A key that is hard to decide must not hide an obvious violation on another key, so all keys
	// first get a short search.
	for _, steps := range [...]int{total.limit / firstPassDivisor, total.limit} {
		var undecided []History
		for i, part := range pending {
			options.reportProgress("search", i, len(pending))
			status := checkObject(part, total.withLimit(max(steps, 1)), options.LikelyOrder)
			violated := part
			if status == verdict.Unknown {
				undecided = append(undecided, part)
				violated = findViolatedSegment(part, total.withLimit(max(steps, 1)))
			}
			if status != verdict.Holds && violated != nil {
				options.reportProgress("shrink", 0, 0)
				return describeViolation(part, violated, spansKeys(history), options.Clock, total), nil
			}
		}
		pending = undecided
	}
	for _, part := range pending {
		result.Undecided = append(result.Undecided, part[0].Key)
	}
	if len(result.Undecided) > 0 {
		result.Status, result.Key = verdict.Unknown, result.Undecided[0]
		result.Explanation = total.explainUnknown(result.Undecided...)
	}
	return result, nil
}

// describeViolation returns the result for the operations on one object. violated is all of them, or a segment that is not linearizable.
func describeViolation(ops, violated History, namesKey bool, clock Clock, b *budget) Result {
	offender, counterexample := findCounterexample(violated, b)
	if len(violated) < len(ops) { // A segment has earlier swaps in the form of writes.
		isCited := counterexample.idSet()
		counterexample = ops.filter(func(op *Operation) bool { return isCited[op.ID] })
	}
	result := Result{Status: verdict.Violated, Key: ops[0].Key, Counterexample: counterexample}
	if b.ctx.Err() != nil { // The offender may not be the first, so an explanation could be false.
		result.Explanation = i18n.New("history.linearizable.not-shrunk", "Key", keyName(ops[0].Key), "Count", len(counterexample))
		return result
	}
	result.Key, result.OffendingID = offender.Key, offender.ID
	e := explainer{ops: ops, counterexample: counterexample, offender: &offender, clock: clock}
	if namesKey {
		e.key = offender.Key
	}
	result.Explanation = i18n.Sentences(e.explain(), explainOmittedReleases(ops, counterexample, &offender))
	return result
}

// checkObject checks whether the operations on one object (a key, or keys that bank transfers
// connect) are linearizable. It returns Unknown if the budget of search steps runs out first.
// likelyOrder is a hint as in Options.LikelyOrder, and may be nil.
func checkObject(ops History, b *budget, likelyOrder []int) verdict.Status {
	if b.exhausted() {
		return verdict.Unknown
	}
	if status := decideRegister(ops); status != verdict.Unknown {
		return status
	}
	c, prepared, operations := toPorcupineHistory(ops)
	if l, joined := c.(*accounts); joined &&
		(l.followsOrder(prepared, operations, likelyOrder) || l.searchLazily(prepared, operations, b.withLimit(b.remaining/lazySearchDivisor))) {
		return verdict.Holds
	}
	// Porcupine's own timeout is not used, because it depends on the wall clock and leaves a
	// goroutine running. The budget ends the search instead.
	found := porcupine.CheckOperations(b.limitModel(c.searchModel()), operations)
	switch {
	case b.exhausted():
		return verdict.Unknown
	case found:
		return verdict.Holds
	}
	return verdict.Violated
}

// toPorcupineHistory prepares the operations on one key, or on keys that bank transfers connect,
// for the linearizability checker Porcupine. It drops operations that cannot matter, such as failed
// ones, and adjusts the times of the rest to speed up the search. It returns the data type's
// sequential specification, the remaining operations, and the same operations in Porcupine's form.
func toPorcupineHistory(ops History) (specification, History, []porcupine.Operation) {
	prepared := sortByInvocation(prepare(ops))
	c := newSpecification(prepared)
	operations := make([]porcupine.Operation, len(prepared))
	for i := range prepared {
		operations[i] = toPorcupine(c, &prepared[i], &prepared[i], 0)
	}
	return c, prepared, operations
}

// sortByInvocation sorts ops in place by invocation time and returns them. Ties are broken by
// return time and ID, so that the result does not depend on the order of recording.
func sortByInvocation(ops History) History {
	for i := 1; i < len(ops); i++ { // Most histories are sorted, and SortFunc copies what it compares.
		if compareInvocations(&ops[i-1], &ops[i]) > 0 {
			slices.SortFunc(ops, func(a, b Operation) int { return compareInvocations(&a, &b) })
			break
		}
	}
	return ops
}

// compareInvocations orders operations by invocation time, then by return time, and then by ID.
func compareInvocations(a, b *Operation) int {
	if a.Invoke != b.Invoke {
		return cmp.Compare(a.Invoke, b.Invoke)
	}
	return compareReturns(a, b)
}

// LinearizationPoints returns, by operation ID, a time within each operation's interval at which it
// may have taken effect, such that all responses are explained. Several operations may share a
// time.
//
// On a key that is not linearizable, only the operations of the longest linearizable prefix get a
// point. On a key that is not decided within options.MaxSteps, none does. The error is ctx.Err(),
// or says that the history is invalid or does not fit the model.
func LinearizationPoints(ctx context.Context, history History, model Model, options Options) (map[int]int64, error) {
	order, err := linearize(ctx, history, model, options)
	points := make(map[int]int64, len(order))
	for _, p := range order {
		points[p.id] = p.at
	}
	return points, err
}

// linearizationPoint is the time at which the operation with the given ID takes effect.
type linearizationPoint struct {
	id int
	at int64
}

// linearize returns the points that LinearizationPoints describes, in the order in which the operations take effect.
func linearize(ctx context.Context, history History, model Model, options Options) (points []linearizationPoint, err error) {
	if err := cmp.Or(history.Validate(), model.validateHistory(history)); err != nil {
		return nil, err
	}
	for _, part := range history.splitByObject() {
		b := newBudget(ctx, options)
		c, prepared, operations := toPorcupineHistory(part)
		_, info := porcupine.CheckOperationsVerbose(b.limitModel(c.searchModel()), operations, 0)
		if b.exhausted() {
			continue
		}
		SortPartials(info)
		for _, partials := range info.PartialLinearizations() {
			if len(partials) == 0 {
				continue
			}
			at := int64(math.MinInt64)
			for _, i := range partials[0] {
				at = max(at, prepared[i].Invoke)
				points = append(points, linearizationPoint{prepared[i].ID, at})
			}
		}
	}
	slices.SortStableFunc(points, func(a, b linearizationPoint) int { return cmp.Compare(a.at, b.at) })
	return points, ctx.Err()
}

// budget limits the search for a valid order of operations to a number of steps, and ends the
// search when the context is done.
type budget struct {
	ctx       context.Context
	limit     int // limit is the total number of steps allowed.
	remaining int // remaining is the number of steps left. It is negative once the limit is exceeded.
}

// newBudget returns the limit for one search for a valid order of operations: options.MaxSteps
// steps, or DefaultMaxSteps if that is not set.
func newBudget(ctx context.Context, options Options) *budget {
	return (&budget{ctx: ctx}).withLimit(cmp.Or(max(options.MaxSteps, 0), DefaultMaxSteps))
}

// withLimit returns a new, independent budget with the given number of search steps. It shares b's
// context.
func (b *budget) withLimit(steps int) *budget {
	return &budget{ctx: b.ctx, limit: steps, remaining: steps}
}

// spend subtracts the given number of search steps from the budget, and reports whether the search
// may continue.
func (b *budget) spend(steps int) bool {
	b.remaining -= steps
	return !b.exhausted()
}

// exhausted reports whether the step limit has been exceeded or the context is done.
func (b *budget) exhausted() bool { return b.remaining < 0 || b.ctx.Err() != nil }

// limitModel wraps a porcupine model so that every call of Step spends one step of the budget.
// Once the budget is exhausted the model rejects every operation, which ends the search quickly.
func (b *budget) limitModel(model porcupine.Model) porcupine.Model {
	step := model.Step
	model.Step = func(state, input, output any) (bool, any) {
		if !b.spend(1) {
			return false, state
		}
		return step(state, input, output)
	}
	return model
}

// explainUnknown says why the search for a valid order of operations ended without a verdict: it
// reached its step limit or was cancelled. It names the first few of the given undecided keys.
func (b *budget) explainUnknown(keys ...string) i18n.Message {
	const maxNamed = 3
	var names []i18n.Message
	for _, key := range keys[:min(len(keys), maxNamed)] {
		names = append(names, keyName(key))
	}
	if len(keys) > maxNamed {
		names = append(names, i18n.New("history.more-keys", "Count", len(keys)-maxNamed))
	}
	if err := context.Cause(b.ctx); err != nil {
		return i18n.New("history.unknown.stopped", "Keys", i18n.And(names...), "Error", err.Error())
	}
	return i18n.New("history.unknown.step-limit", "Keys", i18n.And(names...), "Limit", b.limit)
}
