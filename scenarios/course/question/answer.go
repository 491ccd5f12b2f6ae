package question

import (
	"cmp"
	"context"
	"slices"

	"quorumlab/checker/history"
	"quorumlab/checker/predicate"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
)

// Verdict is the short answer to a question.
type Verdict string

// These are the verdicts.
const (
	// Yes means that a run reaches the goal.
	Yes Verdict = "yes"
	// Impossible means that the start or the goal contradicts a rule of the protocol.
	Impossible Verdict = "no"
	// NoWithinBounds means that no run within Result.Bounds reaches the goal.
	NoWithinBounds Verdict = "no-within-bounds"
	// Undecided means that the search found no run, but has tried too few to say no.
	Undecided Verdict = "undecided"
)

// Answer is the answer to a question.
type Answer struct {
	// Setting says what is asked about: the protocol, the changed rule, and the state of each node at the start.
	Setting []i18n.Message
	// Results holds the answer for each of Question.Goals.
	Results []Result
}

// RepeatsBounds reports whether the result with the given index has the same bounds as the last before it that has any.
func (a *Answer) RepeatsBounds(index int) bool {
	for _, earlier := range slices.Backward(a.Results[:index]) {
		if earlier.Bounds != nil {
			return slices.EqualFunc(earlier.Bounds, a.Results[index].Bounds, i18n.Message.Equal)
		}
	}
	return false
}

// Result is the answer for one goal.
type Result struct {
	// Goal says exactly what was asked.
	Goal i18n.Message
	// Verdict is the short answer.
	Verdict Verdict
	// Reason says how the goal is reached, or which rule forbids it. It may be empty.
	Reason i18n.Message
	// Bounds says which runs were tried, and on which settings and faults a "no" depends.
	Bounds []i18n.Message
	// Run is a run that reaches the goal, or nil.
	Run *Run `json:"-"`
}

// Headline returns the verdict in a sentence that repeats the goal.
func (r *Result) Headline() i18n.Message {
	return i18n.New("question.verdict."+string(r.Verdict), "Goal", r.Goal)
}

// These limit the states of the exhaustive and of the two guided searches for one question, so that they take a few
// seconds together. The goals of "who" and "which" share them, but each gets at least a part of 1/maxShares.
const (
	exhaustiveStates = 250_000
	guidedStates     = 200_000
	hastyStates      = 100_000
	maxShares        = 10
)

// spareEvents is the number of events that the exhaustive search adds to those that a goal plausibly needs.
const spareEvents = 3

// Ask answers the question. It returns an error only if ctx ends, or if the model checker and the simulator disagree.
func (q *Question) Ask(ctx context.Context) (*Answer, error) {
	answer := &Answer{Setting: q.describeSetting()}
	var c *cluster
	var starts startSet
	for _, goal := range q.Goals {
		result := q.refute(goal)
		var err error
		if result.Reason.IsZero() && c == nil {
			if c, err = newCluster(q); err == nil {
				starts, err = c.findStarts(ctx)
			}
		}
		if result.Reason.IsZero() && err == nil {
			result, err = c.answer(ctx, goal, starts)
		}
		if err != nil {
			return nil, err
		}
		answer.Results = append(answer.Results, result)
	}
	return answer, nil
}

// FalseClaims describes each of the question's claims that the answer does not confirm.
func (q *Question) FalseClaims(answer *Answer) (failures []i18n.Message) {
	for i, isYes := range q.Claims {
		if r := &answer.Results[i]; r.Verdict == Undecided || isYes != (r.Verdict == Yes) {
			failures = append(failures, i18n.New("question.false-claim", "Headline", r.Headline()))
		}
	}
	return failures
}

// startContradiction says which rule forbids the start as it was written, or returns the zero Message.
func (q *Question) startContradiction() i18n.Message {
	if q.Rule.Name != "" {
		return q.context.Malformation(q.context.Start)
	}
	return i18n.First(q.context.Contradiction(q.given), q.context.Malformation(q.context.Start))
}

// refute answers without a search, if a rule forbids the start or a goal. Otherwise the result has no Reason.
func (q *Question) refute(goal *predicate.Predicate) Result {
	result := Result{Goal: goal.Text, Verdict: Impossible}
	why := q.startContradiction()
	whyNotCompleted := q.context.Contradiction(q.context.Start)
	switch {
	case q.Rule.Name != "": // No rule is then known to hold.
		if !why.IsZero() {
			result.Verdict = Undecided
			result.Reason = i18n.New("question.unusable-start", "Reason", why)
		}
	case !why.IsZero():
		result.Reason = i18n.New("question.impossible-start", "Reason", why)
	case !whyNotCompleted.IsZero() && goal.NextLeader == 0: // Who gets the votes does not depend on how the logs arose.
		return refuteCompletedStart(goal, whyNotCompleted)
	case !goal.Refutation().IsZero():
		result.Reason = goal.Refutation()
		result.Bounds = q.describePremises(goal)
	case goal.Picture != nil:
		result.Reason = q.context.Contradiction(goal.Picture.Nodes)
	}
	return result
}

// refuteCompletedStart returns the result for a start that cannot occur with the terms and votes that completeStart
// has added. It might with others, so only a goal that contradicts an invariant is then impossible.
func refuteCompletedStart(goal *predicate.Predicate, why i18n.Message) Result {
	result := Result{Goal: goal.Text, Verdict: Undecided, Reason: i18n.New("question.refuted-start", "Reason", why)}
	if !goal.Invariant.IsZero() {
		result.Verdict = Impossible
		result.Reason = i18n.Sentences(i18n.New("question.forbidden", "Invariant", goal.Invariant), result.Reason)
	}
	return result
}

// findViolation says which invariant of the unchanged protocol is violated at p, if p follows an assumed start.
func (c *cluster) findViolation(p *position) i18n.Message {
	if c.Rule.Name != "" || !c.assumesStates() {
		return i18n.Message{}
	}
	for _, violation := range c.context.Violations() {
		if holds, detail := violation.Holds(c.view(p.state)); holds {
			return i18n.Sentences(i18n.New("question.start-breaks", "Violation", violation.Text), detail)
		}
	}
	return i18n.Message{}
}

// startSet holds the positions from which a question's runs begin.
type startSet struct {
	positions []*position
	// isComplete is false if there may be further ones.
	isComplete bool
}

// maxLeadUpEvents is the most events, the client's request among them, that lead up to the start of a transaction.
const maxLeadUpEvents = 3

// findStarts returns the positions in which the nodes have the states that the question gives. Those of a
// transaction are found by running it, with as few timeouts as possible.
func (c *cluster) findStarts(ctx context.Context) (starts startSet, err error) {
	initial := &position{state: c.driver.Initial()}
	if c.startsInService || c.mayWriteBeforeFaults() {
		settled := c.settle(initial)
		for i, node := range c.view(settled.state).Nodes {
			c.context.Start[i].Term = node.Term // A leader that cannot resume its term has begun the next.
		}
		positions := append([]*position{c.startAt(settled)}, c.startsAfterWrite(settled)...)
		return startSet{append(positions, c.silentStarts(positions)...), true}, nil
	}
	if !c.hasLeadUp() {
		initial.sides = c.sides
		initial.isStart = true
		return startSet{[]*position{initial}, true}, nil
	}
	for events := 1; events <= maxLeadUpEvents && starts.positions == nil; events++ {
		s := search{cluster: c, goal: &predicate.Predicate{}, eventsMax: events, statesMax: exhaustiveStates / 2}
		s.collect = func(p *position) bool {
			matches, mayMatchLater := c.compareWithStart(p.state)
			if _, _, isBusy := c.nextPacket(p); matches && !isBusy && p.events > 0 {
				starts.positions = append(starts.positions, c.startAt(p))
			}
			return mayMatchLater
		}
		complete, err := s.run(ctx, []*position{{state: initial.state}})
		if starts.isComplete = complete >= events; err != nil || !starts.isComplete {
			return starts, err
		}
	}
	return starts, nil
}

// startsAfterWrite returns the starts in which a write was acknowledged just before the faults, with one for each set of
// nodes that it has not reached yet.
func (c *cluster) startsAfterWrite(settled *position) (starts []*position) {
	if !c.mayWriteBeforeFaults() {
		return nil
	}
	request := 1 + slices.IndexFunc(c.Goals[0].Requests, func(r predicate.Request) bool { return r.MayPrecedeFaults })
	for i, client := range c.clients {
		if client.request != request || c.startsInService && !c.context.Start[client.node-1].Leads {
			continue
		}
		for unreached := range 1 << len(c.context.Names) {
			if unreached>>(client.node-1)&1 != 0 {
				continue
			}
			p := settled.child(firstStep).take(c.driver.Invoke(settled.state, i))
			for _, id := range c.ids {
				p.sides[id] = uint8(unreached >> (id - 1) & 1)
			}
			if p = c.settle(p); c.driver.History(p.state)[0].Outcome == history.OK {
				start := c.startAt(p)
				start.events, start.losses = 1, int32(len(c.context.Names)) // A search thus prefers a write during the faults.
				starts = append(starts, start)
			}
		}
	}
	return starts
}

// silentStarts returns a copy of each start in which the given crashes go unnoticed. A node may answer reads until it
// notices them, and with streams it would otherwise do that before any request.
func (c *cluster) silentStarts(starts []*position) []*position {
	if !c.hasStreams() || !c.isAnyDown() || c.Goals[0].CountRequests(history.Read) == 0 {
		return nil
	}
	starts = clonePositions(starts)
	for _, start := range starts {
		start.crashesAreSilent = true
		start.losses++ // A search thus prefers a run in which they are noticed.
	}
	return starts
}

// settle returns the position after all messages have arrived and all prompt timers have fired.
func (c *cluster) settle(p *position) *position {
	for {
		before := p
		if packet, _, isBusy := c.nextPacket(p); isBusy && p.sides.separates(packet.From, packet.To) {
			p = c.lose(p.child(noEvent), packet)
		} else if isBusy {
			p = p.child(noEvent).take(c.driver.Deliver(p.state, packet))
		} else {
			c.continueQuietly(p, func(next *position) { p = next })
		}
		if p == before {
			return p
		}
	}
}

// compareWithStart reports whether the nodes of a transaction are in the states of the start, and whether none of
// them is beyond its state.
func (c *cluster) compareWithStart(state []uint32) (matches, mayMatchLater bool) {
	matches = true
	for i, node := range c.view(state).Nodes {
		wanted := c.context.Start[i].State
		if predicate.MatchesState(wanted, node.State) {
			continue
		}
		if matches = false; node.State == display.Committed || node.State == display.Aborted || wanted == display.NotVoted {
			return false, false
		}
	}
	return matches, true
}

// startAt returns the start that follows from p when the question's partition and crashes have happened.
func (c *cluster) startAt(p *position) *position {
	start := &position{state: p.state, parent: p, sides: c.sides, isStart: true}
	for _, id := range c.ids {
		if c.context.Start[id-1].IsDown {
			start.take(c.driver.Crash(start.state, id))
		}
	}
	return start
}

// answer searches for one goal.
func (c *cluster) answer(ctx context.Context, goal *predicate.Predicate, starts startSet) (Result, error) {
	result := Result{Goal: goal.Text, Verdict: Undecided}
	if starts.positions == nil {
		if result.Reason = i18n.New("question.start-not-reached", "Count", maxLeadUpEvents); starts.isComplete {
			result.Verdict = NoWithinBounds
		}
		return result, nil
	}
	shares := min(len(c.Goals), maxShares)
	s := &search{cluster: c, goal: goal, eventsMax: cmp.Or(c.eventsMax, goal.EventsMin+spareEvents), statesMax: exhaustiveStates / shares}
	complete, err := s.run(ctx, clonePositions(starts.positions))
	hasPanics, isShortest := s.hasPanics, s.found != nil
	for _, states := range []int{hastyStates, guidedStates} {
		if s.found != nil || err != nil || complete >= cmp.Or(c.eventsMax, anyNumber) {
			break
		}
		s = &search{
			cluster: c, goal: goal, isGuided: true, shunsAllRepetition: states == hastyStates,
			eventsMax: cmp.Or(c.eventsMax, maxEvents), statesMax: states / shares,
		}
		_, err = s.run(ctx, clonePositions(starts.positions))
		hasPanics = hasPanics || s.hasPanics
	}
	switch {
	case err != nil:
		return result, err
	case s.found != nil:
		if why := c.findViolation(s.found); !why.IsZero() {
			return refuteCompletedStart(goal, why), nil
		}
		result.Verdict = Yes
		result.Run, err = c.newRun(goal, s.found, isShortest || int(s.found.events) <= complete+1)
		result.Reason = i18n.First(s.detail, result.Run.describeViolation(goal))
		return result, err
	case hasPanics:
		result.Reason = i18n.New("question.panics")
	case (goal.IsAboutService || c.startsInService) && c.eventsMax == 0: // Nothing says how long such a run may need to be.
		result.Reason = i18n.New("question.no-argument")
	case complete >= c.eventsNeeded(goal) && starts.isComplete:
		if result.Verdict = NoWithinBounds; c.Rule.Name == "" && !goal.Invariant.IsZero() {
			result.Reason = i18n.New("question.forbidden", "Invariant", goal.Invariant)
		} else if c.hasStart() && slices.Contains(c.allowed, protocols.LateMessageEvents) {
			result.Reason = i18n.New("question.older-messages")
		} else if goal.NextLeader != 0 && c.Rule.Name == "" {
			result.Reason = i18n.New("question.outvoted")
		}
	default:
		result.Reason = i18n.New("question.too-many-runs")
	}
	result.Bounds = append(c.describeBounds(goal, complete), c.describePremises(goal)...)
	return result, nil
}

// eventsNeeded returns up to how many events a search must have been exhaustive to answer no. A changed rule is known
// to do its harm in some run from the empty state, however long.
func (c *cluster) eventsNeeded(goal *predicate.Predicate) int {
	switch {
	case c.eventsMax > 0:
		return c.eventsMax
	case c.Rule.Harm != "" && (!c.hasStart() || c.Rule.Start != "") && goal.NextLeader == 0:
		return anyNumber
	}
	events := goal.EventsMin + len(c.Rule.Needs) + len(c.allowed)
	if !c.sides.isWhole() && c.needs(protocols.HealEvents) {
		events += 2 // The partition heals, and a timeout makes the sides talk again.
	}
	return events
}

// clonePositions returns copies of the positions, because a search changes those that it is given.
func clonePositions(positions []*position) (copies []*position) {
	for _, p := range positions {
		clone := *p
		clone.steps = slices.Clone(p.steps)
		copies = append(copies, &clone)
	}
	return copies
}
