package sweep

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"quorumlab/checker"
	"quorumlab/checker/expect"
	"quorumlab/checker/history/workloads"
	"quorumlab/checker/liveness"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// Failure is an unexpected verdict, together with the scenario and the seed that reproduce it.
type Failure struct {
	// Scenario is the name of the scenario.
	Scenario string `json:"scenario"`
	// Protocol is the protocol for which the run was generated, or "" if it comes from a scenario.
	Protocol string `json:"protocol,omitempty"`
	verdict.Verdict
	// Cause is equal in failures that probably come from the same bug. It consists of the protocol,
	// the property and the ID of the message that explains the violation, or the location of a panic.
	Cause string `json:"cause"`
	// Seed is the seed of the run.
	Seed uint64 `json:"seed"`
	// Mode says whether the run had the scenario's scripted faults or random ones, or was generated.
	Mode Mode `json:"mode"`
	// IsSlow is true if the run is the extra one with slow links and disks, which some seeds add to
	// the run with random faults.
	IsSlow bool `json:"slow,omitempty"`
	// Mutant is the name of the planted bug, or "" if there was none.
	Mutant string `json:"mutant,omitempty"`
	// Trace is the file in which the caller saved the run's trace, or "" if it did not.
	Trace string `json:"trace"`
	// ScenarioFile is the file that holds the scenario of the saved trace, or "" if there is none.
	ScenarioFile string `json:"scenario_file,omitempty"`
	// Stack holds the calls that led to a node's panic, innermost first. It is nil unless the verdict
	// reports a panic.
	Stack []sim.StackFrame `json:"stack,omitempty"`
	// IsNondeterministic is true if a node has ended the run because the same input gave it two results.
	IsNondeterministic bool `json:"nondeterministic,omitempty"`
	// Document is a scenario that contains only the failing run, with its random faults and
	// operations written out. It is nil in Report.Undecided.
	Document *spec.Scenario `json:"-"`
	// transcript is as in runner.Result.
	transcript any
	// missesNarration is true if the run has taken another course than its timeline describes.
	missesNarration bool
}

// newFailure packages an unexpected verdict of a run with the scenario, seed and options that
// reproduce it.
func newFailure(scenario *spec.Scenario, result *runner.Result, v verdict.Verdict, mode Mode, options runner.Options) Failure {
	failure := Failure{
		Scenario: scenario.Name, Verdict: v, Seed: options.Seed, Mode: mode, Mutant: options.Mutant, Document: runner.SingleRun(scenario, result.Run),
		Cause: causeOf(result, v), Stack: stackOf(result, v), transcript: result.Transcript,
		missesNarration: slices.ContainsFunc(result.Verdicts, func(v verdict.Verdict) bool { return v.Property == property.Timeline && !v.AsExpected }),
	}
	if mode == Generated {
		failure.Protocol = result.Run.Protocol
	}
	if result.Failure != nil {
		failure.IsNondeterministic = !result.Failure.Deterministic
	}
	return failure
}

// stackOf returns the stack of the panic that the verdict v reports, or nil if it reports something else.
func stackOf(result *runner.Result, v verdict.Verdict) []sim.StackFrame {
	if result.Failure == nil || v.Property != property.NoFailure {
		return nil
	}
	return result.Failure.Stack
}

// key returns a string that identifies which expectation of a scenario failed, so that the same
// failure with different seeds is counted together. It has the form "scenario/run: property
// subject". The subject, which may be absent, narrows down what the property was checked for.
func (f *Failure) key() string { return expectationKey(f.Scenario, f.Run, f.Property, f.Subject) }

// expectationKey returns the name under which a report counts one expected result of a run, in the
// form "scenario/run: property subject". subject says what was measured, such as a group of
// clients, and may be empty.
func expectationKey(scenario, run, propertyName, subject string) string {
	return scenario + "/" + run + ": " + strings.TrimSpace(propertyName+" "+subject)
}

// SeedRange is an interval of seeds.
type SeedRange struct {
	// From is the first seed.
	From uint64 `json:"from"`
	// To is the last seed, which is included.
	To uint64 `json:"to"`
}

// FirstFailure says which is the lowest failing seed of a sweep with a budget of time, and when it
// was found.
type FirstFailure struct {
	// Seed is the seed of the failing run.
	Seed uint64 `json:"seed"`
	// Seconds is the wall-clock time from the start of the sweep to the end of that run.
	Seconds float64 `json:"seconds"`
}

// AbandonedSeed is a seed that had been running for unusually long when a sweep ended. Its runs
// were not checked.
type AbandonedSeed struct {
	// Name is the name of the scenario, or "generated:" and the name of the protocol.
	Name string `json:"name"`
	// Seed is the seed.
	Seed uint64 `json:"seed"`
	// Seconds is the wall-clock time for which the seed had been running.
	Seconds float64 `json:"seconds"`
}

// Invocation says how a command has started a sweep, so that the reports of shards can be compared
// and their failures repeated. Run leaves it to the caller to fill it in.
type Invocation struct {
	// Build identifies the build of the program.
	Build string `json:"build,omitempty"`
	// Flags holds the command-line flags that affect a run, such as --set, and their values.
	Flags []string `json:"flags,omitempty"`
	// Arguments maps the name of each scenario to the command-line argument that selected it.
	Arguments map[string]string `json:"arguments,omitempty"`
}

// LivenessCount counts the runs of a sweep by their verdict on liveness. Each run is counted once.
type LivenessCount struct {
	// Held counts the runs in which it held.
	Held uint64 `json:"held"`
	// Violated counts those in which it was violated, even if the scenario expects that.
	Violated uint64 `json:"violated"`
	// Unknown counts those that could not decide it.
	Unknown uint64 `json:"unknown"`
	// FirstUnknown is the lowest seed of those runs, or 0.
	FirstUnknown uint64 `json:"first_unknown"`
	// NotRequired counts the runs that do not check liveness, or accept any verdict on it.
	NotRequired uint64 `json:"not_required"`
}

// addRun counts a run that has the given seed and verdicts.
func (c *LivenessCount) addRun(seed uint64, verdicts []verdict.Verdict) {
	i := slices.IndexFunc(verdicts, func(v verdict.Verdict) bool { return v.Property == property.Liveness })
	switch {
	case i < 0 || verdicts[i].Expected == expect.Any:
		c.NotRequired++
	case verdicts[i].Status == verdict.Holds:
		c.Held++
	case verdicts[i].Status == verdict.Violated:
		c.Violated++
	default:
		c.add(LivenessCount{Unknown: 1, FirstUnknown: seed})
	}
}

func (c *LivenessCount) add(other LivenessCount) {
	if other.Unknown > 0 && (c.Unknown == 0 || other.FirstUnknown < c.FirstUnknown) {
		c.FirstUnknown = other.FirstUnknown
	}
	c.Held += other.Held
	c.Violated += other.Violated
	c.Unknown += other.Unknown
	c.NotRequired += other.NotRequired
}

// Report is the outcome of a sweep, which executes scenarios with a range of seeds. `sweep --json`
// prints it.
type Report struct {
	// Schema is the version of the report's JSON format.
	Schema int `json:"schema"`
	// File is the file from which the caller has read the report, or "". The errors of merging name it.
	File string `json:"-"`
	// Scenarios lists the names of the scenarios.
	Scenarios []string `json:"scenario"`
	// Protocols lists the protocols for which runs were generated.
	Protocols []string `json:"protocols,omitempty"`
	Invocation
	// Checksums maps the name of each scenario to a checksum of its contents and of the programs that
	// are its nodes. Shards on different machines may have read different files under one name.
	Checksums map[string]string `json:"checksums,omitempty"`
	// SafetyOnlyOverride is the override because of which the generated runs required no progress, or
	// "" if there was none.
	SafetyOnlyOverride string `json:"safety_only_override,omitempty"`
	// Abandoned lists the unusually slow seeds that the end of the budget has cut off.
	Abandoned []AbandonedSeed `json:"abandoned,omitempty"`
	// Stuck lists the seeds that did not stop when the sweep was interrupted or its budget was spent,
	// probably because a node is blocked.
	Stuck []AbandonedSeed `json:"stuck,omitempty"`
	// BudgetSeconds is the limit on the sweep's wall-clock time, or 0 if there was none.
	BudgetSeconds float64 `json:"budget_seconds,omitempty"`
	// KeepGoing is true if a sweep with a budget was to continue after a failure.
	KeepGoing bool `json:"keep_going,omitempty"`
	// FirstFailure is nil unless the sweep had a budget and found a failure.
	FirstFailure *FirstFailure `json:"first_failure,omitempty"`
	// Range is the full range of seeds, even if this report covers only a part of it (see Shard).
	Range SeedRange `json:"range"`
	// Shard says which part of Range this report covers, if the seeds were divided among several
	// processes or machines.
	Shard Shard `json:"shard"`
	// Mode says whether the scenarios' scripted faults, random faults or both were injected.
	Mode Mode `json:"mode"`
	// Mutant is the name of the planted bug, or "" if there was none.
	Mutant string `json:"mutant,omitempty"`
	// Refine is true if each step of a node was checked against the protocol's formal
	// specification.
	Refine bool `json:"refine,omitempty"`
	// Done is the number of finished seeds. With a budget, each scenario and protocol has its own
	// seeds, and Done is their sum.
	Done uint64 `json:"seeds"`
	// Runs is the number of finished runs.
	Runs uint64 `json:"runs"`
	// Liveness divides Runs by their verdict on liveness.
	Liveness LivenessCount `json:"liveness"`
	// Complete is true if all seeds of the shard were finished, or if the sweep had a budget, was not
	// interrupted, and has no stuck or lost seed.
	Complete bool `json:"complete"`
	// Failed holds the first unexpected verdict of failing runs, sorted by seed, scenario, run and mode.
	// It has only the first ten runs of each cause.
	Failed []Failure `json:"failed"`
	// Causes counts all failing runs by their Failure.Cause.
	Causes map[string]int `json:"causes"`
	// Undecided lists the properties that a scenario expects a verdict on but that the checkers
	// could not decide, sorted like Failed. If the reason is that the run gave the check nothing to
	// examine, the property is listed only once, and only if that was so in every run.
	Undecided []Failure `json:"undecided"`
	// Unknown is the length of Undecided.
	Unknown int `json:"unknown"`
	// Steps is the total number of simulator steps.
	Steps uint64 `json:"steps"`
	// VirtualSeconds is the total simulated time. Each run's time is rounded to a millisecond.
	VirtualSeconds float64 `json:"virtual_seconds"`
	// Seconds is the wall-clock time of the sweep, or of its slowest shard.
	Seconds float64 `json:"seconds"`
	// SeedsPerHour is Done divided by the wall-clock time.
	SeedsPerHour float64 `json:"seeds_per_hour"`
	// NeverReached lists the keys of Reached whose count is 0.
	NeverReached []string `json:"never_reached"`
	// Reached counts the runs in which each event of interest occurred. These are the events that
	// the scenarios require, named "scenario/run: phrase", and the milestones that the protocols
	// declare, named "protocol: event". Generated runs add "protocol: message Name", "protocol:
	// note kind", "protocol: parameter name=value" and "protocol: fault kind".
	Reached map[string]uint64 `json:"reached"`
	// Goals counts the runs that have reached each goal, named "protocol: goal name".
	Goals map[string]GoalCount `json:"goals,omitempty"`
	// NeverTested lists the keys of Tested whose count is 0.
	NeverTested []string `json:"never_exercised"`
	// Tested counts the runs that could have violated each invariant, named "protocol: invariant",
	// and each other expectation, named "scenario/run: property".
	Tested map[string]uint64 `json:"exercised"`
	// Untested counts the runs of scenarios in which an expectation of Tested had nothing to examine.
	Untested map[string]uint64 `json:"not_exercised,omitempty"`
	// Unchecked lists the expectations that were not checked under random faults, and why.
	Unchecked []spec.Unchecked `json:"not_checked,omitempty"`
	// Hints says which checks a user's protocol does not get, and what it would have to add.
	Hints []i18n.Message `json:"hints,omitempty"`
}

// newReport returns an empty report on a sweep, the simulation of many random seeds. Its lists and
// maps are not nil, so that JSON shows them as empty.
func newReport() *Report {
	return &Report{
		Schema: runner.ReportVersion, Scenarios: []string{}, Failed: []Failure{}, Undecided: []Failure{},
		Causes: map[string]int{}, Reached: map[string]uint64{}, Tested: map[string]uint64{},
		Untested: map[string]uint64{}, Goals: map[string]GoalCount{},
	}
}

// addUndecided records that a run has left the expectation of the verdict v undecided.
func (r *Report) addUndecided(scenario *spec.Scenario, result *runner.Result, v verdict.Verdict, mode Mode, options runner.Options) {
	if v.IsVacuous() {
		r.Untested[expectationKey(scenario.Name, result.Run.Name, v.Property, v.Subject)]++
	}
	r.Undecided = append(r.Undecided, newFailure(scenario, result, v, mode, options))
}

// isUnaskedLiveness reports whether v says that a run had no occasion to show liveness, which the scenario does not ask
// of the named run. The slow variant adds that check, although it may end with the crash of all applications.
func isUnaskedLiveness(scenario *spec.Scenario, name string, v verdict.Verdict) bool {
	return v.Property == property.Liveness && !liveness.IsUnfinished(v) && slices.ContainsFunc(scenario.Runs, func(run spec.Run) bool {
		return run.Name == name && run.Liveness == 0 && run.Expect.Properties[property.Liveness] == ""
	})
}

// addResult adds one run to the report: its verdicts, and which properties and events of interest
// it exercised.
func (r *Report) addResult(scenario *spec.Scenario, result *runner.Result, mode Mode, options runner.Options) {
	run := &result.Run
	r.Runs++
	r.Liveness.addRun(options.Seed, result.Verdicts)
	r.Steps += result.Steps
	r.addVirtualSeconds(result.Duration.Seconds())
	r.addUnchecked(scenario.Name+"/", result.Unchecked)
	// Random faults may keep one seed from exercising anything. The sweep is inconclusive only if all do.
	if mode != Scripted && !isIdle(result) {
		r.Tested[expectationKey(scenario.Name, run.Name, property.Happens, checker.NoOperations)]++
	}
	for _, v := range result.Verdicts {
		if (v.Named || !v.Invariant) && (mode == Generated || !v.IsVacuous()) {
			countIf(r.Tested, expectationKey(scenario.Name, run.Name, v.Property, v.Subject), !v.IsVacuous())
		}
		if v.Status == verdict.Unknown && (mode == Generated || isUnaskedLiveness(scenario, run.Name, v)) {
			continue // Nobody promised that this run exercises the property. Tested shows if none does.
		}
		if !v.AsExpected && v.IsVacuous() && v.Status != verdict.Unknown {
			r.Untested[expectationKey(scenario.Name, run.Name, v.Property, v.Subject)]++
		}
		if !v.AsExpected && v.Status == verdict.Unknown {
			r.addUndecided(scenario, result, v, mode, options)
		} else if !v.AsExpected {
			failure := newFailure(scenario, result, v, mode, options)
			r.Failed = append(r.Failed, failure)
			r.Causes[failure.Cause]++
			break // Later unexpected verdicts are probably consequences of this one.
		}
	}
	for subject, occurrences := range result.ConditionCounts {
		countIf(r.Reached, scenario.Name+"/"+run.Name+": "+subject, occurrences > 0)
	}
	if run.Capabilities().HasOwnWorkload {
		for requestType, hasSucceeded := range workloads.SuccessByType(result.History) {
			countIf(r.Reached, scenario.Name+"/"+run.Name+requestSuccessInfix+requestType, hasSucceeded)
		}
	}
	for milestone, reached := range result.Milestones {
		countIf(r.Reached, run.Protocol+": "+milestone, reached)
	}
	for _, v := range result.Verdicts {
		if v.Invariant || v.Property == property.Linearizable {
			countIf(r.Tested, run.Protocol+": "+v.Property, !v.IsVacuous())
		}
	}
}

// requestSuccessInfix stands between a run and a type of request in the key that counts the runs in which one succeeded.
const requestSuccessInfix = ": a successful request of type "

// isIdle reports whether a run is inconclusive because it expects nothing, and no client request
// has exercised any property.
func isIdle(result *runner.Result) bool {
	return slices.ContainsFunc(result.Verdicts, func(v verdict.Verdict) bool {
		return v.Property == property.Happens && v.Subject == checker.NoOperations
	})
}

// countIf increments counts[key] if occurred is true. It creates the entry in either case, so that
// what never occurs is listed with the count 0.
func countIf(counts map[string]uint64, key string, occurred bool) {
	count := counts[key]
	if occurred {
		count++
	}
	counts[key] = count
}

// merge adds to r the failures and counts in other, a report on the same scenarios with different
// seeds.
func (r *Report) merge(other *Report) {
	r.Done += other.Done
	r.Runs += other.Runs
	r.Liveness.add(other.Liveness)
	if first := other.FirstFailure; first != nil && (r.FirstFailure == nil || first.Seed < r.FirstFailure.Seed) {
		r.FirstFailure = first
	}
	r.mergeFailures(other)
	r.Abandoned = append(r.Abandoned, other.Abandoned...)
	for _, f := range other.Undecided {
		f.Document = nil // There may be thousands of these runs, and they cannot be shrunk.
		i := slices.IndexFunc(r.Undecided, func(g Failure) bool { return f.IsVacuous() && g.IsVacuous() && f.key() == g.key() })
		if i < 0 {
			r.Undecided = append(r.Undecided, f)
		} else if f.Seed < r.Undecided[i].Seed {
			r.Undecided[i] = f
		}
	}
	r.addUnchecked("", other.Unchecked)
	for _, hint := range other.Hints {
		r.addHint(hint)
	}
	r.Steps += other.Steps
	r.addVirtualSeconds(other.VirtualSeconds)
	for key, count := range other.Reached {
		r.Reached[key] += count
	}
	for key, count := range other.Goals {
		r.addGoalCount(key, count)
	}
	for key, count := range other.Tested {
		r.Tested[key] += count
	}
	for key, count := range other.Untested {
		r.Untested[key] += count
	}
}

// RarelyTested returns the keys of r.Tested that some runs have exercised, but fewer than half. It sorts them.
func (r *Report) RarelyTested() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r.Untested)), func(key string) bool {
		return r.Tested[key] == 0 || r.Tested[key] >= r.Untested[key]
	})
}

// addVirtualSeconds adds seconds to r.VirtualSeconds. It adds whole milliseconds, which is exact,
// because a sum of fractions would depend on the order in which the runs finish.
func (r *Report) addVirtualSeconds(seconds float64) {
	const perSecond = 1000
	r.VirtualSeconds = (math.Round(r.VirtualSeconds*perSecond) + math.Round(seconds*perSecond)) / perSecond
}

// addUnchecked records in r.Unchecked that the given expected results of a scenario were not
// checked, skipping duplicates. runPrefix is prepended to the name of the run to which each of them
// belongs.
func (r *Report) addUnchecked(runPrefix string, unchecked []spec.Unchecked) {
	for _, u := range unchecked {
		u.Run = runPrefix + u.Run
		isSame := func(v spec.Unchecked) bool {
			return v.Run == u.Run && v.Expectation == u.Expectation && v.Reason.Equal(u.Reason)
		}
		if !slices.ContainsFunc(r.Unchecked, isSame) {
			r.Unchecked = append(r.Unchecked, u)
		}
	}
}

// finish sorts the lists and computes the derived fields, once all results have been merged.
func (r *Report) finish(elapsed time.Duration) {
	r.Seconds = elapsed.Seconds()
	if r.Seconds > 0 {
		r.SeedsPerHour = float64(r.Done) / r.Seconds * time.Hour.Seconds()
	}
	r.Undecided = slices.DeleteFunc(r.Undecided, func(f Failure) bool { return f.IsVacuous() && r.Tested[f.key()] > 0 })
	r.Unknown = len(r.Undecided)
	slices.SortStableFunc(r.Undecided, compareFailures)
	slices.SortFunc(r.Unchecked, func(a, b spec.Unchecked) int {
		return cmp.Or(cmp.Compare(a.Run, b.Run), cmp.Compare(a.Expectation, b.Expectation), cmp.Compare(a.Reason.ID, b.Reason.ID))
	})
	slices.SortFunc(r.Hints, func(a, b i18n.Message) int { return cmp.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
	r.NeverReached, r.NeverTested = keysWithZeroCount(r.Reached), keysWithZeroCount(r.Tested)
}

// checkAllSeedsDone returns an error if a seed is stuck or, in a sweep without a budget, if r.Done is
// not the number of seeds in the shard. r.Shard must be valid.
func (r *Report) checkAllSeedsDone() error {
	_, count := (&Options{From: r.Range.From, To: r.Range.To, Shard: r.Shard}).seeds()
	switch {
	case len(r.Stuck) > 0:
		return fmt.Errorf("seed %d of %s is stuck", r.Stuck[0].Seed, r.Stuck[0].Name)
	case r.BudgetSeconds == 0 && r.Done != count:
		return fmt.Errorf("it has run %d of its %d seeds", r.Done, count)
	}
	return nil
}

// keysWithZeroCount returns the sorted keys whose count is 0. The result is never nil.
func keysWithZeroCount(counts map[string]uint64) []string {
	keys := []string{}
	for _, key := range slices.Sorted(maps.Keys(counts)) {
		if counts[key] == 0 {
			keys = append(keys, key)
		}
	}
	return keys
}

// Inconclusive returns the reason why the absence of failures in the report proves little, such as
// "no seed was run". It returns the empty message if there is no such reason.
func (r *Report) Inconclusive() i18n.Message {
	switch {
	case !r.Complete:
		return i18n.New("run.sweep.incomplete")
	case r.Done == 0:
		return i18n.New("run.sweep.no-seeds")
	case r.Steps == 0:
		return i18n.New("run.sweep.no-steps")
	case slices.ContainsFunc(r.Protocols, func(name string) bool { return r.Reached[name+": "+successKey] == 0 }):
		return i18n.New("run.sweep.no-success")
	case slices.ContainsFunc(r.Protocols, func(name string) bool { return slices.Contains(r.NeverReached, name+": "+readSuccessKey) }):
		return i18n.New("run.sweep.no-read")
	case slices.ContainsFunc(r.Protocols, func(name string) bool { return slices.Contains(r.NeverReached, name+": "+livenessKey) }):
		return i18n.New("run.sweep.liveness-undecided")
	case r.Unknown > 0:
		return i18n.New("run.sweep.unknown-verdicts", "Count", r.Unknown)
	}
	// Each run may have had too few requests of a type to notice that all fail, or have been forgiven as idle.
	for _, key := range r.NeverReached {
		if _, requestType, isRequest := strings.Cut(key, requestSuccessInfix); isRequest {
			return i18n.New("run.sweep.no-success-of-type", "Type", requestType)
		}
	}
	return i18n.Message{}
}
