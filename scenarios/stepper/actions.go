package stepper

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"quorumlab/checker/history"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// action is a request, or the faults and repairs of one instant, in one run.
type action struct {
	// key is the same for this action and its counterpart in another run.
	key  string
	step int
	time time.Duration
	text i18n.Message
	// request is nil for a fault.
	request *finalOutcome
	isOwn   bool // isOwn is true if the user has done it.
	// aimedAt is the time of the user's transfer that a fault is aimed at, or 0.
	aimedAt time.Duration
	// consequence caches Branch.describeNewLeaders.
	consequence *i18n.Message
}

// allActions returns the requests and faults of a run in order, or nil if it has not been checked.
func (b *Branch) allActions() []*action {
	if b.actions != nil || b.result == nil {
		return b.actions
	}
	t, own := viewOf(nil, Position{b, 0}, 0), b.requestIDs()
	b.actions = append(t.faultActions(), t.choiceActions()...)
	for i := range b.result.OperationSteps {
		op := &b.result.History[i]
		f, request := b.outcomeOf(op.ID), op.DescribeRequest()
		if op.Kind == history.Transfer && (t.IsAboutTransfers() || b.Run.HasNarration()) {
			request = i18n.New("playground.amount", "Amount", op.Amount, "From", op.Key, "To", op.To)
		}
		text := i18n.New("playground.request", "Client", op.Client, "Request", request, "Node", b.firstContact(f))
		b.actions = append(b.actions, &action{step: f.invokeStep, time: b.Time(f.invokeStep), text: text, request: f, isOwn: slices.Contains(own, op.ID)})
	}
	slices.SortStableFunc(b.actions, func(x, y *action) int { return cmp.Compare(x.step, y.step) })
	occurrences := map[string]int{}
	for _, a := range b.actions {
		text := a.text.String()
		occurrences[text]++
		a.key = fmt.Sprint(text, occurrences[text])
	}
	return b.actions
}

// firstContact returns the name of the node to which a request went, or "" if its client may try several.
func (b *Branch) firstContact(f *finalOutcome) string {
	if id := f.operation.ID; id >= 1 && id <= len(b.Run.Script) && len(b.Run.Clients[b.Run.Script[id-1].Client-1].Nodes) > 1 {
		return ""
	}
	return f.operation.Node
}

// faultActions returns an action for each instant at which links are cut or healed, or nodes stop or start.
func (t *Tree) faultActions() []*action {
	b, actions := t.Branch(), []*action{}
	for i := 0; i < len(b.faultStates); i++ {
		first := b.faultStates[i].Step
		for i+1 < len(b.faultStates) && b.Time(b.faultStates[i+1].Step) == b.Time(first) {
			i++
		}
		before := b.FaultsAt(first - 1)
		if b.Time(first) == 0 { // The nodes start.
			before = FaultState{Down: b.faultStates[i].Down}
		}
		if text := t.describeFaults(before, b.faultStates[i]); !text.IsZero() {
			actions = append(actions, &action{step: first, time: b.Time(first), text: text})
			b.markAimedFault(actions[len(actions)-1])
		}
	}
	return actions
}

// describeFaults says in a few words how the faults in effect have changed, or returns the zero Message.
func (t *Tree) describeFaults(before, after FaultState) i18n.Message {
	var parts []i18n.Message
	add := func(id string, nodes []protocols.NodeID, except ...[]protocols.NodeID) {
		nodes = slices.DeleteFunc(slices.Clone(nodes), func(n protocols.NodeID) bool { return slices.Contains(slices.Concat(except...), n) })
		if len(nodes) > 0 {
			parts = append(parts, i18n.New(id, "Nodes", i18n.List(namesOf(t.NodeNames(), nodes)...)))
		}
	}
	add("playground.fault.crash", after.Down, before.Down)
	add("playground.fault.restart", before.Down, after.Down)
	add("playground.fault.pause", after.Paused, before.Paused)
	add("playground.fault.resume", before.Paused, after.Paused, after.Down)
	switch sides := numberSides(len(t.NodeNames()), after.Cut); {
	case slices.Equal(before.Cut, after.Cut):
	case len(after.Cut) == 0:
		parts = append(parts, i18n.New("playground.fault.heal"))
	default:
		if slices.Max(sides) > 0 {
			parts = append(parts, i18n.New("playground.partition", "Sides", NameSides(t.NodeNames(), sides)))
		}
		parts = append(parts, t.describeCuts(cutsWithinSides(sides, after.Cut)))
	}
	return i18n.Clauses(parts...)
}

// choiceActions returns an action for each event, such as a timeout, that the user has made happen in a playground.
func (t *Tree) choiceActions() (actions []*action) {
	b := t.Branch()
	for _, intervention := range b.Interventions {
		step := b.stepOf(&intervention)
		if intervention.Choose == nil || step == 0 || !t.IsPlayground() {
			continue
		}
		row := t.Row(step)
		if intervention.Choose.Kind == sim.Fire {
			row.Label = i18n.New("stepper.fire-timer", "Node", t.NodeNames()[row.Node-1], "Timer", TimerName(protocols.Timer{Name: row.Type}))
		}
		actions = append(actions, &action{step: step, time: b.Time(step), text: row.Label})
	}
	return actions
}

// describeNewLeaders names the nodes that lead at the time end, and did not before the action.
func (b *Branch) describeNewLeaders(a *action, end time.Duration) i18n.Message {
	if a.consequence != nil {
		return *a.consequence
	}
	before, after := leadersOf(b.worldAt(a.step-1)), leadersOf(b.worldAt(b.StepAt(end)))
	added := slices.DeleteFunc(slices.Clone(after), func(name string) bool { return slices.Contains(before, name) })
	a.consequence = &i18n.Message{}
	switch {
	case len(added) > 0 && len(added) < len(after):
		*a.consequence = i18n.New("playground.consequence.leads-too", "Nodes", i18n.And(added...), "Count", len(added))
	case len(added) > 0:
		*a.consequence = i18n.New("playground.consequence.leads", "Nodes", i18n.And(added...), "Count", len(added))
	case len(before) > 0 && len(after) == 0:
		*a.consequence = i18n.New("playground.no-leader")
	}
	return *a.consequence
}

// leadersOf returns the names of the running nodes that act as the leader of their cluster.
func leadersOf(w *sim.World) (names []string) {
	narrator := narrate.Of(w.Setup())
	for i := range w.Nodes {
		node := &w.Nodes[i]
		if !node.Up || node.Paused || !w.Setup().Protocol.HasLeader() {
			continue
		}
		if d := narrator.DescribeNode(w, node.ID); d.Leads && !d.IsEstablishing {
			names = append(names, narrator.NodeName(node.ID))
		}
	}
	return names
}

// sharedAction holds an action of each cluster, in their order on the screen. One is nil if its run lacks the action.
type sharedAction []*action

// first returns the action of the first cluster that has it.
func (s sharedAction) first() *action { return cmp.Or(s...) }

// shareActions pairs the actions of the clusters, in the order of their times.
func shareActions(clusters []*Tree) (shared []sharedAction) {
	byKey := map[string]sharedAction{}
	for i, t := range clusters {
		for _, a := range t.Branch().allActions() {
			if byKey[a.key] == nil {
				byKey[a.key] = make(sharedAction, len(clusters))
				shared = append(shared, byKey[a.key])
			}
			byKey[a.key][i] = a
		}
	}
	slices.SortStableFunc(shared, func(x, y sharedAction) int { return cmp.Compare(x.first().time, y.first().time) })
	return shared
}

// hasHappened reports whether the action a, which may be nil, has happened by the step being viewed.
func (t *Tree) hasHappened(a *action) bool { return a != nil && a.step <= t.Step() }

// answerTo returns what has come of an action by the step being viewed. end is the time of the next action.
func (t *Tree) answerTo(a *action, end time.Duration) Answer {
	switch {
	case !t.hasHappened(a):
	case a.request != nil:
		return a.request.answerAt(t.Step())
	case t.Now() >= end && t.IsSimulated():
		return Answer{Text: t.Branch().describeNewLeaders(a, end)}
	}
	return Answer{}
}
