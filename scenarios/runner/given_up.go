package runner

import (
	"fmt"
	"slices"
	"strings"

	"quorumlab/checker/measure"
	"quorumlab/checker/verdict"
	"quorumlab/sim/render"
)

// Side is what was answered to the clients of one side.
type Side struct {
	Name  string
	Kinds []Availability
	All   measure.Share
}

// Sides gathers the availability of a run by side, in the order of the figures.
func (r *Result) Sides() []Side {
	var sides []Side
	for _, a := range r.Availability {
		at := slices.IndexFunc(sides, func(s Side) bool { return s.Name == a.Side })
		if at < 0 {
			at, sides = len(sides), append(sides, Side{Name: a.Side})
		}
		side := &sides[at]
		side.Kinds = append(side.Kinds, a)
		side.All.Add(a.Share)
	}
	return sides
}

// DoubtLong is how many seconds locks must be in doubt to count as time given up.
const DoubtLong = 1

// forgone names what is given up when a property is violated, in the words of a textbook.
var forgone = map[string]string{
	"lock": "mutual exclusion", "fencing": "protection from an earlier owner", LockAvailable: "the use of the lock, which is never free again",
	"job": "running each job exactly once", "versions-all": "seeing every version", "versions-monotone": "never going back to an older version",
	"versions-fresh": "a bound on staleness", "versions-latest": "reaching the latest version", "conservation": "balances that always add up",
	"booked-once": "booking each transfer once", "settled": "atomicity in the end", "ac1": "one decision for all", Termination: "progress",
}

// Tradeoffs says what a run's protocol gave up: consistency, if its history is not linearizable,
// or not isolated; what applications rely on; durability; availability, where a side was answered
// less often than the scenario calls good enough; time, if locks stay in doubt. Where none of that was given
// up, it names long waits and the other promises that were broken. If sides is not 0, only that
// many sides are named, the worst ones.
func (r *Result) Tradeoffs(sides int) []string {
	var given []string
	for _, v := range r.Verdicts {
		switch {
		case v.Property == Strictest() && v.Status == verdict.Violated:
			given = append(given, "isolation (not "+v.Property+")")
		case forgone[v.Property] != "" && v.Status == verdict.Violated:
			given = append(given, forgone[v.Property]+" ("+v.Property+")")
		case v.Property == Workload && v.Status == verdict.Violated:
			given = append(given, "what the workload requires")
		case v.Property != Linearizable || v.Status == verdict.Holds, v.Status != verdict.Violated && v.IsVacuous():
		case v.Status == verdict.Violated:
			given = append(given, "consistency (not linearizable)")
		default:
			given = append(given, "perhaps consistency (not known to be linearizable)")
		}
	}
	for i, name := range ConditionNames(&r.Run)[:len(r.Run.Expect.Happens)] {
		if n := r.ConditionCounts[name]; r.Run.Expect.Happens[i].Lost && n > 0 {
			given = append(given, fmt.Sprintf("durability (acknowledged writes that are lost: %d)", n))
			break
		}
	}
	var unavailable []string
	short := slices.DeleteFunc(r.Sides(), func(s Side) bool { return s.All.Answered == s.All.Total || r.enough(s.Name) })
	if sides > 0 && len(short) > sides {
		slices.SortStableFunc(short, func(a, b Side) int { return a.All.Answered*b.All.Total - b.All.Answered*a.All.Total })
		short = short[:sides]
	}
	for _, side := range short {
		unavailable = append(unavailable, r.Answered(side.Name, "", side.All))
	}
	if len(unavailable) > 0 {
		given = append(given, "availability: "+strings.Join(unavailable, ", "))
	}
	if d := r.InDoubt; d != nil && d.LongestSeconds >= DoubtLong {
		given = append(given, fmt.Sprintf("time: locks stay in doubt for up to %.1f s", d.LongestSeconds))
	}
	if len(given) > 0 {
		return given
	}
	var broken []string
	for _, v := range r.Verdicts {
		if v.Status == verdict.Violated && v.Subject == "" {
			broken = append(broken, v.Property)
		}
		if fact, _, _ := strings.Cut(render.English(v.Measured), " (within "); v.Status == verdict.Violated && v.Property == WaitsAs {
			given = append(given, "time: "+fact)
		}
	}
	if len(broken) > 0 {
		given = append(given, "guarantees ("+strings.Join(broken, ", ")+")")
	}
	if given == nil {
		return []string{"nothing"}
	}
	return given
}

// enough reports whether the scenario says how much of a side's requests must be answered,
// and that many were.
func (r *Result) enough(side string) bool {
	return slices.ContainsFunc(r.Verdicts, func(v verdict.Verdict) bool {
		return v.Property == AvailableAs && v.Subject == sideInWords(side, "") && v.Status == verdict.Holds
	})
}
