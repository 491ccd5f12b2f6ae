package nemesis

import (
	"fmt"
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
)

// SearchPlan divides the scheduled faults of a run between the simulator, which executes the
// beginning of the run, and the model checker, which searches from there. The simulator injects the
// faults before the start of the search as written. Later faults, and recurring ones such as
// message loss, are only counted by kind. The model checker injects up to that many of each kind,
// at any time and at any node.
type SearchPlan struct {
	// Budgets says how many faults of each kind, such as "crashes", the model checker may inject.
	// It has an entry for each of budgetNames.
	Budgets map[string]int
	// MaxDrift is the largest error in the rate of any clock, in parts per million.
	MaxDrift int64
	// Omitted describes the faults that the model checker does not inject.
	Omitted []i18n.Message
	// Timeline is the schedule of faults for simulating the whole run when a sequence of steps that
	// the model checker found is inserted into it. The schedule omits the faults that the model
	// checker injects itself. At the time of the original schedule's last repair, it heals all
	// links and restarts the nodes, except those that the original leaves down.
	Timeline []spec.Entry
}

// budgetNames lists the model checker's settings that limit how many faults of one kind it injects.
// Each defaults to the number of such faults in the scenario.
var budgetNames = []string{"crashes", "losses", "edits", "cuts", "breaks", "drops", "duplicates", "changes"}

// DefaultSearchStart returns the time in a run at which model checking starts by default. That is
// just before the first fault or, if there are no faults, just before the first operation.
func DefaultSearchStart(run *spec.Run) time.Duration {
	first := run.Until
	for _, entry := range run.Timeline {
		if entry.Action.Kind() != "" {
			first = min(first, entry.At)
		}
	}
	if first == run.Until {
		for _, operation := range run.Script {
			first = min(first, operation.At)
		}
		for _, generator := range run.Random {
			first = min(first, generator.From)
		}
	}
	return max(0, first-time.Millisecond)
}

// PlanSearch prepares to model-check a scenario's run from the given time on. It decides which
// scheduled faults the simulator injects before that time, and how many of each kind the model
// checker may inject afterwards.
func PlanSearch(run *spec.Run, start time.Duration) *SearchPlan {
	p := &SearchPlan{Budgets: map[string]int{}}
	for _, name := range budgetNames {
		p.Budgets[name] = 0
	}
	for _, clock := range run.Cluster.Clocks {
		p.MaxDrift = max(p.MaxDrift, clock.Drift, -clock.Drift)
	}
	initial := []network.Conditions{run.Links.Default}
	for _, link := range run.Links.Between {
		initial = append(initial, link.Conditions)
	}
	var worst network.Conditions
	for _, c := range initial {
		worst.Loss, worst.Duplicate = max(worst.Loss, c.Loss), max(worst.Duplicate, c.Duplicate)
		worst.Corrupt, worst.MTU = max(worst.Corrupt, c.Corrupt), max(worst.MTU, c.MTU)
	}
	p.addLinkFaults(run, 0, spec.ConditionsChange{Loss: &worst.Loss, Duplicate: &worst.Duplicate, Corrupt: &worst.Corrupt, MTU: &worst.MTU})
	for i, needsEvent := range dependsOnEvent(run.Timeline) {
		entry := spec.Entry{At: run.Timeline[i].At, Action: run.Timeline[i].Action}
		if needsEvent {
			p.addAwaitingEntry(run, entry)
			continue
		}
		entry.Within = run.Timeline[i].Within
		isSimulated := entry.At <= start
		if entry.At > start || recursAfter(entry, start) {
			isSimulated = p.addLaterEntry(run, entry) || isSimulated
		}
		if isSimulated {
			p.Timeline = append(p.Timeline, entry)
		}
	}
	p.addRepairs(run, start)
	return p
}

// addAwaitingEntry adds to the model checker's plan a fault that the scenario triggers by an event,
// such as the arrival of a message. The model checker ignores the trigger, and tries the fault at
// any time. If it cannot model the fault, the entry is listed in p.Omitted.
func (p *SearchPlan) addAwaitingEntry(run *spec.Run, entry spec.Entry) {
	omitted := p.Omitted
	if p.addLaterEntry(run, entry) || len(p.Omitted) > len(omitted) {
		p.Omitted = append(omitted, i18n.New("timeline.omitted", "Entry", entry.Notation(run)))
	}
}

// PrefixTimeline returns the faults and commentary for the simulated first part of a run, which
// ends at the time start, when the model checker takes over. Entries that wait for an event instead
// of a fixed time are left out, because the model checker injects such faults itself.
// PrefixTimeline returns an error if such a fault could take place before start.
func PrefixTimeline(run *spec.Run, start time.Duration) ([]spec.Entry, error) {
	var timeline []spec.Entry
	for i, needsEvent := range dependsOnEvent(run.Timeline) {
		switch entry := run.Timeline[i]; {
		case !needsEvent:
			timeline = append(timeline, spec.Entry{At: entry.At, Within: entry.Within, Action: entry.Action})
		case !entry.IsNarration() && entry.At < start:
			return nil, fmt.Errorf("`%s` waits for an event from %v on, and the search must begin before that", entry.Notation(run), entry.At)
		}
	}
	return timeline, nil
}

// recursAfter reports whether a fault that began earlier keeps causing new events after the given
// time. Lossy links, flapping partitions and drifting clocks do, so the cluster's state at that
// time does not capture them.
func recursAfter(entry spec.Entry, at time.Duration) bool {
	switch a := entry.Action.(type) {
	case spec.LinksChange:
		return a.For == 0 || entry.At+a.For > at
	case spec.Hold:
		return a.Copy && (a.For == 0 || entry.At+a.For > at)
	case spec.Partition:
		return a.Every > 0 && entry.At+a.For > at
	case spec.ClockFault:
		return a.Drift != nil
	}
	return false
}

// addLaterEntry adds one of a scenario's scheduled faults to the plan for a model-checking search.
// The search starts partway through the simulated run, and the fault begins or recurs after that
// point. A scheduled crash, for example, allows the search one more crash. A fault that the search
// cannot cover is listed in p.Omitted.
//
// The result is true if the simulator must still inject the fault when it later continues the run
// from a state that the search reached.
func (p *SearchPlan) addLaterEntry(run *spec.Run, entry spec.Entry) (isSimulated bool) {
	isOmitted := false
	switch a := entry.Action.(type) {
	case spec.Crash:
		p.Budgets["crashes"]++
	case spec.Edit:
		p.Budgets["edits"]++
	case spec.Reconfigure:
		p.Budgets["changes"]++
	case spec.Partition:
		p.Budgets["cuts"]++
		isOmitted = !isolatesOneNode(a, len(run.Cluster.Nodes))
		isSimulated = isOmitted
	case spec.DiskFault:
		if a.Full || a.FailFsync || a.ReplacesDisk() { // Each of these stops the node.
			p.Budgets["crashes"]++
		}
		if a.ReplacesDisk() {
			p.Budgets["losses"]++
		}
		isOmitted, isSimulated = a.CorruptsData() || a.Hung || a.Exchanged != spec.Target{}, a.Slow != nil || a.Hung
	case spec.LinksChange:
		p.addLinkFaults(run, entry.At, a.Change)
		isSimulated = true
	case spec.ClockFault:
		if isOmitted = a.Drift == nil; !isOmitted {
			p.MaxDrift = max(p.MaxDrift, *a.Drift, -*a.Drift)
		}
	case spec.Pause: // The search covers any delay, but not the time that applications see pass.
		isOmitted, isSimulated = len(run.Applications) > 0, true
	case spec.Hold: // The search covers any delay.
		if isSimulated = true; a.Copy {
			p.Budgets["duplicates"]++
		}
	case spec.Slow:
		isSimulated = true
	default:
		isOmitted = a.Kind() != ""
		isSimulated = isOmitted
	}
	if isOmitted {
		p.Omitted = append(p.Omitted, i18n.New("nemesis.omitted.entry", "Entry", entry.Notation(run), "Time", entry.At))
	}
	return isSimulated
}

// addLinkFaults translates a scenario's unreliable links into faults for the model checker. For
// each kind of fault that the link conditions c can cause (a lost message, a duplicate or a broken
// connection), it raises the model checker's limit by one. The model checker cannot imitate an MTU,
// so if c sets one, a remark is added to p.Omitted. startTime, the time from which c applies,
// appears in that remark.
func (p *SearchPlan) addLinkFaults(run *spec.Run, startTime time.Duration, c spec.ConditionsChange) {
	countIfPossible := func(budget string, chances ...*network.Probability) {
		if slices.ContainsFunc(chances, func(chance *network.Probability) bool { return chance != nil && *chance > 0 }) {
			p.Budgets[budget]++
		}
	}
	if run.Links.Kind == protocols.Stream {
		countIfPossible("breaks", c.Corrupt)
	} else {
		countIfPossible("drops", c.Loss, c.Corrupt)
		countIfPossible("duplicates", c.Duplicate)
	}
	if c.MTU != nil && *c.MTU > 0 {
		p.Omitted = append(p.Omitted, i18n.New("nemesis.omitted.mtu", "Time", startTime))
	}
}

// addRepairs schedules the end of any faults that the model checker may inject, by appending node
// restarts and the healing of links to p.Timeline. These repairs get the time of the last heal or
// restart that the given run schedules. searchStart is the simulated time at which the model
// checker takes over the run; nothing is appended unless the repairs would come later.
func (p *SearchPlan) addRepairs(run *spec.Run, searchStart time.Duration) {
	var lastRepair time.Duration
	staysDown := map[spec.Target]bool{}
	for _, entry := range run.Timeline {
		switch a := entry.Action.(type) {
		case spec.Crash:
			if staysDown[a.Node] = a.For == 0; a.For > 0 {
				lastRepair = max(lastRepair, entry.At+a.For)
			}
		case spec.Restart:
			lastRepair, staysDown[a.Node] = max(lastRepair, entry.At), false
		case spec.Heal:
			lastRepair = max(lastRepair, entry.At)
		case spec.Partition:
			if a.For > 0 {
				lastRepair = max(lastRepair, entry.At+a.For)
			}
		}
	}
	if lastRepair <= searchStart {
		return
	}
	p.Timeline = append(p.Timeline, spec.Entry{At: lastRepair, Action: spec.Heal{All: true}})
	for _, node := range run.Cluster.Nodes {
		if target := (spec.Target{Node: node.ID}); !staysDown[target] {
			p.Timeline = append(p.Timeline, spec.Entry{At: lastRepair, Action: spec.Restart{Node: target}})
		}
	}
}

// isolatesOneNode reports whether p cuts off exactly one of nodeCount nodes from all others, in
// both directions. Only the shape matters, so a role such as "leader" is taken to be node 1.
func isolatesOneNode(p spec.Partition, nodeCount int) bool {
	pairs := p.Cuts(nodeCount, func(t spec.Target) protocols.NodeID { return max(t.Node, 1) })
	for id := protocols.NodeID(1); int(id) <= nodeCount; id++ {
		if slices.Equal(pairs, network.Isolate(nodeCount, id)) {
			return true
		}
	}
	return false
}
