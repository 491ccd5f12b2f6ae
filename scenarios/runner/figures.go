package runner

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/recipes"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/render"
)

// figures compares availability, waiting times and what must happen with what
// is expected.
func (j *judgement) figures() {
	for _, e := range j.x.run.Expect.Availability {
		j.figure(AvailableAs, sideInWords(e.Side, e.Kind), j.available(e))
	}
	for _, e := range j.x.run.Expect.Waits {
		j.figure(WaitsAs, waitInWords(e), j.waits(e))
	}
	for figure, bound := range j.x.run.Expect.InDoubt.All() {
		j.figure(InDoubtAs, figure, j.inDoubt(figure, bound))
	}
	j.result.ConditionCounts = map[string]int64{}
	names := ConditionNames(j.x.run)
	for i, c := range j.x.run.Sometimes {
		if n, _ := j.x.count(c); !c.Count.Met(0) {
			j.result.ConditionCounts[names[len(j.x.run.Expect.Happens)+i]] = n
		}
	}
	j.result.Verdicts = append(j.result.Verdicts, idle(j.x.run, len(j.result.History) > 0, j.result.Verdicts)...)
	for i, c := range j.x.run.Expect.Happens {
		n, idle := j.x.count(c)
		if !c.Count.Met(0) { // else its not happening is what is wanted
			j.result.ConditionCounts[names[i]] = n
		}
		v := verdict.Verdict{Status: verdict.Unknown, Detail: i18n.Plain(names[i] + ": " + idle)}
		if idle == "" || !c.Count.Met(0) {
			v = happened(c, n, names[i], conditionInWords(c, j.x.run))
		}
		if j.x.run.Episodic && demandsWork(c) && !v.AsExpected { // The drawn faults may be the cause.
			v = verdict.Verdict{Status: verdict.Unknown, Detail: i18n.Plain(fmt.Sprintf("too little work was done: %s: %s, but %s was expected", names[i], times(n), boundInWords(c.Count, "")))}
		}
		j.figure(Happens, names[i], v)
	}
}

// IdleSubject is the subject of the verdict that idle returns.
const IdleSubject = "operations"

// idle returns an unknown verdict if a run has no expectations and no client request was put to the test.
func idle(run *spec.Run, asked bool, verdicts []verdict.Verdict) []verdict.Verdict {
	for _, expected := range run.Expect.Properties {
		if expected != spec.Any {
			return nil
		}
	}
	tested := slices.ContainsFunc(verdicts, func(v verdict.Verdict) bool { return !v.IsVacuous() })
	if tested && asked || run.Expect.Figures() || len(run.Applications) > 0 && slices.ContainsFunc(verdicts, ofApplication) {
		return nil
	}
	return []verdict.Verdict{{
		Run: run.Name, Property: Happens, Subject: IdleSubject, Status: verdict.Unknown, Expected: string(verdict.Holds),
		Detail: i18n.Plain("no client request put anything to the test, and the scenario expects nothing else"),
	}}
}

// ofApplication reports whether a verdict is on what applications did: they need no clients to be put to the test.
func ofApplication(v verdict.Verdict) bool {
	return !v.IsVacuous() && slices.ContainsFunc(recipes.All(), func(r recipes.Recipe) bool { return protocols.IndexOfInvariant(r.Invariants, v.Property) >= 0 })
}

// figure adds the verdict on a figure, which only a run that went on to its end has.
func (j *judgement) figure(property, subject string, v verdict.Verdict) {
	if j.result.Failure != nil {
		v = verdict.Verdict{Status: verdict.Unknown, Detail: i18n.Plain("a failure ended the run early")}
	}
	v.Run, v.Property, v.Subject, v.Expected = j.x.run.Name, property, subject, cmp.Or(v.Expected, string(verdict.Holds))
	j.result.Verdicts = append(j.result.Verdicts, v)
}

// measured judges a figure. Its property is the ideal (all are answered, nobody waits): a
// bound that the ideal does not meet expects a violation.
func measured(bound spec.Bound, unit string, figure, best int64, fact string) verdict.Verdict {
	v := verdict.Verdict{
		Status: verdict.Holds, Expected: wants(bound, best), AsExpected: bound.Met(figure),
		Measured: i18n.Plain(fact + within(bound, unit, figure)), Bound: i18n.Plain(boundInWords(bound, unit)), Exercised: 1,
	}
	if figure != best && !(v.AsExpected && bound.Met(best)) {
		v.Status = verdict.Violated
	}
	return v
}

// within says that a figure is within its tolerance, if it has one and is.
func within(bound spec.Bound, unit string, figure int64) string {
	if bound.Tolerance == 0 || !bound.Met(figure) {
		return ""
	}
	return " (within " + boundInWords(bound, unit) + ")"
}

// wants says whether a bound expects the best figure to be met or not.
func wants(bound spec.Bound, best int64) string {
	if bound.Met(best) {
		return string(verdict.Holds)
	}
	return string(verdict.Violated)
}

// happened judges how often something happened. The phrase says what is true if
// that is as expected.
func happened(c spec.Condition, n int64, phrase, condition string) verdict.Verdict {
	v := verdict.Verdict{
		Status: verdict.Holds, AsExpected: c.Count.Met(n), Measured: i18n.Plain(phrase + ": " + times(n) + within(c.Count, "", n)),
		Bound: i18n.Plain(boundInWords(c.Count, "")), Exercised: 1,
	}
	if !v.AsExpected {
		v.Status = verdict.Violated
	}
	switch never := c.Phrase != "" && c.Count.Met(0); {
	case never && v.AsExpected:
		v.Measured = i18n.Plain(phrase)
	case never:
		v.Measured = i18n.Plain(fmt.Sprintf("not so: %s (%s: %s)", phrase, condition, times(n)))
	}
	return v
}

// phrases returns a distinct name for each condition of a run: those that are expected to
// happen or, in a swarm, that may.
func ConditionNames(run *spec.Run) []string {
	var names []string
	for _, c := range slices.Concat(run.Expect.Happens, run.Sometimes) {
		phrase := cmp.Or(c.Phrase, conditionInWords(c, run))
		unique := phrase
		for n := 2; slices.Contains(names, unique); n++ {
			unique = fmt.Sprintf("%s (%d)", phrase, n)
		}
		names = append(names, unique)
	}
	return names
}

func (j *judgement) available(e spec.AvailabilityExpectation) verdict.Verdict {
	var share measure.Share
	for _, a := range j.result.Availability {
		if a.Side == e.Side && (e.Kind == "" || string(e.Kind) == string(a.Kind)) {
			share.Add(a.Share)
		}
	}
	if share.Total == 0 {
		return verdict.Verdict{
			Status: verdict.Unknown, Expected: wants(e.Bound, spec.Whole),
			Detail: i18n.Plain(fmt.Sprintf("no %s at %s shows how it was served%s", cmp.Or(e.Kind, "operation"), e.Side, j.result.meanwhile(e.Side))),
		}
	}
	millionths := int64(share.Answered) * spec.Whole / int64(share.Total)
	v := measured(e.Bound, "%", millionths, spec.Whole, j.result.Answered(e.Side, e.Kind, share))
	if v.Status == verdict.Violated {
		v.Measured = i18n.Plain(render.English(v.Measured) + map[bool]string{true: ": given up", false: ": partly given up"}[share.Answered == 0])
	}
	return v
}

func (j *judgement) waits(e spec.WaitExpectation) verdict.Verdict {
	var all []time.Duration
	for op := range j.result.ScheduledOperations() {
		if e.Since == "" && op.Outcome == history.OK && (e.Side == "" || e.Side == op.Side) && (e.Kind == "" || string(e.Kind) == string(op.Kind)) {
			all = append(all, time.Duration(op.Return-op.Intended))
		}
	}
	waited, found := e.Kind.Plural(), "answered"
	if e.Side != "" {
		waited += " at " + e.Side
	}
	if e.Since != "" {
		all = j.x.tally.spread(e.Since, e.Until, j.result.Duration)
		waited, found = "notes "+string(e.Until)+" after "+string(e.Since), "made"
	}
	if len(all) == 0 {
		return verdict.Verdict{Status: verdict.Unknown, Expected: wants(e.Bound, 0), Detail: i18n.Plain("none of the " + waited + " was " + found)}
	}
	slices.Sort(all)
	counted := (int64(len(all))*cmp.Or(e.Of, spec.Whole) + spec.Whole - 1) / spec.Whole
	longest := all[max(counted, 1)-1]
	if e.Of != 0 {
		waited = percent(e.Of) + " of the " + waited
	}
	fact := fmt.Sprintf("the longest wait of %s was %v", waited, rounded(longest))
	if e.Since != "" {
		fact = fmt.Sprintf("from %s to %s it took %s of the nodes up to %v", e.Since, e.Until, percent(cmp.Or(e.Of, spec.Whole)), rounded(longest))
	}
	return measured(e.Bound, "ns", int64(longest), 0, fact)
}

// Answered says how many operations of a side were answered; "" is every kind. A side is
// named after the node that answers, or after the clients that ask.
func (r *Result) Answered(side string, kind spec.OperationKind, share measure.Share) string {
	count := fmt.Sprintf("%d of %d", share.Answered, share.Total)
	words, what := side+" got answers to "+count, " requests"
	if slices.Contains(NodeNames(&r.Run), side) {
		words, what = side+" answered "+count, ""
	}
	if kind != "" {
		what = " " + kind.Plural()
	}
	if share.Total >= 10 { // of fewer a percentage says nothing
		what += strings.TrimPrefix(share.String(), fmt.Sprintf("%d/%d", share.Answered, share.Total))
	}
	if r.answeredLate(side) {
		what += fmt.Sprint(" within ", r.Run.Deadline)
	}
	return words + what + r.meanwhile(side)
}

// answeredLate reports whether a side got an answer while availability was measured, but after
// the deadline. To call that request unanswered would contradict the story.
func (r *Result) answeredLate(side string) bool {
	struck := r.FaultWindows()
	for op := range r.ScheduledOperations() {
		late := op.Side == side && op.Outcome == history.OK && r.Run.Deadline > 0 && op.Return-op.Intended > int64(r.Run.Deadline)
		if late && (!r.HasLastingFault() || slices.ContainsFunc(struck, func(w measure.Window) bool { return w.From <= op.Return && op.Return < w.To })) {
			return true
		}
	}
	return false
}

// HasLastingFault reports whether any fault lasted. Otherwise availability is measured from the
// first fault on (measure.FaultWindows).
func (r *Result) HasLastingFault() bool {
	return slices.ContainsFunc(r.Faults, func(f FaultSpan) bool { return f.To > f.From })
}

// meanwhile says when a side's availability was measured, in terms of the faults.
func (r *Result) meanwhile(side string) string {
	if len(r.Faults) == 0 {
		return ""
	}
	first := r.Faults[0]
	if !r.HasLastingFault() {
		return " from the first fault on"
	}
	if slices.ContainsFunc(r.Faults, func(f FaultSpan) bool { return f.Kind != first.Kind || f.Node != first.Node }) {
		return " while faults lasted"
	}
	switch {
	case first.Kind == spec.FaultCrash && first.Node == side:
		return " while it was down"
	case first.Kind == spec.FaultCrash:
		return " while " + first.Node + " was down"
	case first.Kind != spec.FaultPartition:
		return " while faults lasted"
	case slices.ContainsFunc(r.Faults, func(f FaultSpan) bool { return !r.cutOff(side, f.Groups) }):
		return " during the partition"
	}
	return " while it was cut off"
}

// cutOff reports whether every home node of a side's clients is in a group that is not
// larger than all the others.
func (r *Result) cutOff(side string, groups [][]string) bool {
	if len(groups) < 2 {
		return false
	}
	for _, c := range r.Run.Clients {
		if c.Side == side && (c.Outside || len(groups[0]) > len(groups[1]) && slices.Contains(groups[0], r.Run.Cluster.Nodes[c.Nodes[0]-1].Name)) {
			return false
		}
	}
	return true
}

// FaultWindows returns the windows in which availability is measured.
func (r *Result) FaultWindows() []measure.Window {
	faults := make([]measure.Window, len(r.Faults))
	for i, f := range r.Faults {
		faults[i] = measure.Window{From: int64(f.From), To: int64(f.To)}
	}
	return measure.FaultWindows(faults, int64(r.Run.Deadline), int64(r.Duration))
}

// availability returns what was answered in them, by side and kind.
func (r *Result) availability() []Availability {
	var figures []Availability
	for _, share := range measure.Availability(r.ScheduledOperations(), r.FaultWindows(), int64(r.Run.Deadline), int64(r.Duration)) {
		figures = append(figures, Availability{r.Run.Name, share})
	}
	return figures
}

// ScheduledOperations returns all operations that the clients were to do, starting with those they got to.
// A delete is a kind of its own.
func (r *Result) ScheduledOperations() iter.Seq[measure.Operation] {
	return func(yield func(measure.Operation) bool) {
		begun := make([]bool, len(r.Run.Script))
		for i := range r.History {
			op := measure.Operation{Operation: r.History[i], Started: true}
			begun[op.ID-1] = true
			op.Intended, op.Kind = int64(r.Run.Script[op.ID-1].At), history.Kind(kindOf(&op.Operation))
			if !yield(op) {
				return
			}
		}
		for i := range r.Run.Script {
			o := &r.Run.Script[i]
			if !begun[i] && !yield(measure.Operation{Intended: int64(o.At), Operation: history.Operation{
				ID: i + 1, Session: uint64(o.Client), Side: r.Run.Clients[o.Client-1].Side, Kind: history.Kind(o.Kind), Key: o.Key, Return: history.Never,
			}}) {
				return
			}
		}
	}
}
