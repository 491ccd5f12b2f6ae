package sweep

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/scenarios/runner"
	"quorumlab/sim"
)

// maxFailuresPerCause is the number of failures with one cause that a report holds. It only counts
// the others, because each failure holds a whole scenario.
const maxFailuresPerCause = 10

// variableText matches what varies between seeds in the reason why an external program was halted:
// words with digits, and everything from the first quoted or bracketed value. A program has no stack
// that the simulator could see, so only the rest of that text tells its panics apart.
var variableText = regexp.MustCompile("(?s)\\w*\\d\\w*|[{[`\"].*")

// causeOf returns Failure.Cause for the unexpected verdict v of a run.
func causeOf(result *runner.Result, v verdict.Verdict) string {
	detail := v.Detail
	for detail.IsList() { // The first item says what happened, and the others add circumstances.
		detail = detail.Args[0].Message
	}
	kind := detail.ID
	if v.Property == property.NoFailure && result.Failure != nil {
		kind = nodeFailureKind(result.Failure)
	}
	for _, arg := range detail.Args {
		if detail.ID == "external.halted" && arg.Name == "Reason" {
			kind = variableText.ReplaceAllString(arg.Message.Text, "…")
		}
	}
	words := []string{result.Run.Protocol + ":", v.Property, v.Subject, kind}
	return strings.Join(slices.DeleteFunc(words, func(word string) bool { return word == "" }), " ")
}

// nodeFailureKind says how a node has ended a run, without the details that vary between seeds.
func nodeFailureKind(failure *sim.Failure) string {
	switch {
	case !failure.Deterministic:
		return "nondeterminism"
	case failure.IsStorm:
		return "message storm"
	}
	return panicLocation(failure.Stack)
}

// panicHelper matches the names of functions that panic on behalf of their callers, such as a
// logger's Panicf.
var panicHelper = regexp.MustCompile(`(?i)\.(panic|fatal|assert|must)(f|ln)?(\[\.\.\.\])?$`)

// panicLocation returns the place of a panic, as in "raft/log.go:42", or "" if stack is empty. It
// skips helpers, through which all panics of a library may pass.
func panicLocation(stack []sim.StackFrame) string {
	if len(stack) == 0 {
		return ""
	}
	frame := stack[max(0, slices.IndexFunc(stack, func(f sim.StackFrame) bool { return !panicHelper.MatchString(f.Function) }))]
	return fmt.Sprintf("%s/%s:%d", path.Base(path.Dir(frame.File)), path.Base(frame.File), frame.Line)
}

// compareFailures orders failures by seed, scenario, run and mode.
func compareFailures(a, b Failure) int {
	return cmp.Or(cmp.Compare(a.Seed, b.Seed), cmp.Compare(a.Scenario, b.Scenario), cmp.Compare(a.Run, b.Run), cmp.Compare(a.Mode, b.Mode))
}

// mergeFailures adds the failures of other to r. It keeps the lowest seeds of each cause, so the
// result does not depend on the order in which reports are merged.
func (r *Report) mergeFailures(other *Report) {
	if len(other.Failed) == 0 {
		return
	}
	for cause, count := range other.Causes {
		r.Causes[cause] += count
	}
	r.Failed = append(r.Failed, other.Failed...)
	slices.SortStableFunc(r.Failed, compareFailures)
	seen := map[string]int{}
	r.Failed = slices.DeleteFunc(r.Failed, func(f Failure) bool {
		seen[f.Cause]++
		return seen[f.Cause] > maxFailuresPerCause
	})
}

// FailureCount returns the number of failing runs, including those that r.Failed leaves out.
func (r *Report) FailureCount() int {
	total := 0
	for _, count := range r.Causes {
		total += count
	}
	return total
}

// GroupByCause returns, for each cause, the indices in r.Failed of its failures. The causes are in
// the order of their first seeds.
func (r *Report) GroupByCause() [][]int {
	var groups [][]int
	for i, f := range r.Failed {
		if at := slices.IndexFunc(groups, func(group []int) bool { return r.Failed[group[0]].Cause == f.Cause }); at >= 0 {
			groups[at] = append(groups[at], i)
		} else {
			groups = append(groups, []int{i})
		}
	}
	return groups
}
