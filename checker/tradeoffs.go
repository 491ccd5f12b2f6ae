package checker

import (
	"slices"
	"time"

	"quorumlab/checker/expect"
	"quorumlab/checker/measure"
	"quorumlab/checker/property"
	"quorumlab/checker/record"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// LongInDoubt is how long a participant in an atomic commit must have waited for the decision
// before reports list blocking as a drawback of the protocol.
const LongInDoubt = time.Second

// SideAvailability is the availability that one group of clients experienced.
type SideAvailability struct {
	// Name is the name of the group of clients, such as those on one side of a partition.
	Name string
	// Kinds holds the share of successful operations for each kind of operation.
	Kinds []measure.SideShare
	// All is the share of successful operations of all kinds together.
	All measure.Share
}

// Sides returns the measured availability of each group of clients, in the order in which the
// groups first appear in a.Availability.
func (a *Assessment) Sides() []SideAvailability {
	var sides []SideAvailability
	for _, share := range a.Availability {
		i := slices.IndexFunc(sides, func(s SideAvailability) bool { return s.Name == share.Side })
		if i < 0 {
			i, sides = len(sides), append(sides, SideAvailability{Name: share.Side})
		}
		sides[i].Kinds = append(sides[i].Kinds, share)
		sides[i].All.Add(share.Share)
	}
	return sides
}

// Guarantee returns the textbook term for a checked property, followed by the property's name. For
// example, for "lock" it returns "mutual exclusion (lock)". It returns an empty message if the
// property has no such term.
func Guarantee(name string) i18n.Message {
	switch name {
	case "lock", "fencing", "job", "versions-all", "versions-monotone", "versions-fresh", "versions-latest",
		"conservation", "booked-once", "settled", "ac1", property.LockAvailable, property.Liveness:
		return i18n.Lookup("check.guarantee."+name, name)
	}
	return i18n.Message{}
}

// Tradeoffs lists what the protocol gave up in a checked run, in the spirit of the CAP theorem: for
// example consistency, durability, or availability for some group of clients. If the protocol gave
// up no such guarantee, the list names long latencies and other violated properties instead, or
// says "nothing". If maxSides is positive, at most that many groups of clients are named: those
// with the lowest availability.
func Tradeoffs(run *record.Recording, assessment *Assessment, maxSides int) []i18n.Message {
	var tradeoffs []i18n.Message
	for _, v := range assessment.Verdicts {
		if guarantee := brokenGuarantee(v); !guarantee.IsZero() {
			tradeoffs = append(tradeoffs, guarantee)
		}
	}
	if assessment.lostWrites > 0 {
		tradeoffs = append(tradeoffs, i18n.New("check.tradeoff.durability", "Count", assessment.lostWrites))
	}
	var unavailable []i18n.Message
	for _, side := range assessment.unavailableSides(maxSides) {
		unavailable = append(unavailable, describeAvailability(run, run.ReportedOperations(), side.Name, "", side.All))
	}
	if unavailable != nil {
		tradeoffs = append(tradeoffs, i18n.New("check.tradeoff.availability", "Sides", i18n.List(unavailable...)))
	}
	if run.InDoubt != nil && run.InDoubt.Longest() >= LongInDoubt {
		tradeoffs = append(tradeoffs, i18n.New("check.tradeoff.in-doubt", "Longest", run.InDoubt.Longest()))
	}
	if tradeoffs == nil {
		return assessment.minorTradeoffs()
	}
	return tradeoffs
}

// brokenGuarantee returns the name of the guarantee whose violation the verdict v reports. The
// guarantee is a consistency model, an isolation level, or a property of an example program, such
// as a lock's mutual exclusion. For any other verdict it returns the empty message.
func brokenGuarantee(v Verdict) i18n.Message {
	switch {
	case v.Property == property.Linearizable && v.Status == verdict.Unknown && !v.IsVacuous():
		return i18n.New("check.tradeoff.maybe-consistency")
	case v.Status != verdict.Violated:
		return i18n.Message{}
	case v.Property == property.Linearizable:
		return i18n.New("check.tradeoff.consistency")
	case v.Property == property.StrictestIsolation():
		return i18n.New("check.tradeoff.isolation", "Level", v.Property)
	case v.Property == property.Workload:
		return i18n.New("check.tradeoff.workload")
	}
	return Guarantee(v.Property)
}

// unavailableSides returns the groups of clients, such as the sides of a partition, that lost
// availability. A group did if one of its operations failed, unless it still met the scenario's
// target for availability. If limit is positive, at most that many groups are returned: those with
// the lowest availability.
func (a *Assessment) unavailableSides(limit int) []SideAvailability {
	sides := slices.DeleteFunc(a.Sides(), func(side SideAvailability) bool {
		subject := expect.Availability{Side: side.Name}.Subject()
		return side.All.Answered == side.All.Total || slices.ContainsFunc(a.Verdicts, func(v Verdict) bool {
			return v.Property == property.Availability && v.Subject == subject && v.Status == verdict.Holds
		})
	})
	if limit > 0 && len(sides) > limit {
		slices.SortStableFunc(sides, func(a, b SideAvailability) int { return a.All.Answered*b.All.Total - b.All.Answered*a.All.Total })
		return sides[:limit]
	}
	return sides
}

// minorTradeoffs lists the long latencies and the violated properties of a run, for a summary of
// what the protocol gave up. If there are none, it returns the message "nothing".
func (a *Assessment) minorTradeoffs() []i18n.Message {
	var tradeoffs []i18n.Message
	for _, wait := range a.longWaits {
		tradeoffs = append(tradeoffs, i18n.New("check.tradeoff.time", "Wait", wait))
	}
	var violated []string
	for _, v := range a.Verdicts {
		if v.Status == verdict.Violated && v.Property != property.Timeline && v.Subject == "" {
			violated = append(violated, v.Property)
		}
	}
	if violated != nil {
		tradeoffs = append(tradeoffs, i18n.New("check.tradeoff.properties", "Properties", i18n.List(violated...)))
	}
	if tradeoffs == nil {
		return []i18n.Message{i18n.New("check.tradeoff.nothing")}
	}
	return tradeoffs
}
