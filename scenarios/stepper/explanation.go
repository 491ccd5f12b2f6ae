package stepper

import (
	"cmp"
	"slices"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// This file says why a request has gone wrong, or why two designs have answered it differently. Every cause that it
// names is read from the faults and the history of the run.

// explain returns Values.Explanation. past holds the actions that have happened.
func explain(clusters []Cluster, past []sharedAction) i18n.Message {
	request := findRequestToExplain(clusters, past)
	if request == nil {
		return i18n.Message{}
	}
	var outcomes []Outcome
	var clauses []i18n.Message
	worst := 0
	for i, c := range clusters {
		outcomes = append(outcomes, request[i].request.outcomeAt(c.Tree.Step()))
		clauses = append(clauses, describeResult(c.name(len(clusters)), request[i], outcomes[i]))
		if outcomes[i].Gravity() > outcomes[worst].Gravity() {
			worst = i
		}
	}
	other := len(clusters) - 1 - worst // It is the same cluster if there is only one.
	a := request[worst].request
	cause, remark := clusters[worst].Tree.findCause(request[worst], outcomes[worst])
	switch outcome := outcomes[worst]; {
	case outcome != Answered && outcome != Lost && clusters[worst].Tree.wasDownFor(request[worst]):
		return i18n.New("playground.why.down", "Node", a.operation.Node)
	case outcome == Pending && !a.isLate(clusters[worst].Tree.Now()), outcome == Answered && a.operation.Out == request[other].request.operation.Out:
		return i18n.Message{}
	case outcome == Answered:
		cause = explainDifferentValues(clusters, past)
	case outcomes[other] != Answered && outcomes[other] != Pending && (outcome == outcomes[other] || outcome.Gravity() < Stale.Gravity()):
		if second, _ := clusters[other].Tree.findCause(request[other], outcomes[other]); !second.Equal(cause) {
			return i18n.Sentences(because(cause, clauses[worst]), because(second, clauses[other]))
		}
		return i18n.Sentences(because(cause, i18n.And(clauses...)), remark)
	case outcomes[other] == Answered && clusters[worst].Tree.accountsOf() != nil: // The cause is only that of one design.
		return i18n.Sentences(because(cause, clauses[worst]), i18n.New("playground.sentence", "Clause", clauses[other]))
	case outcomes[other] == Answered && outcome.Gravity() >= Stale.Gravity():
		if outcome == Lost {
			clauses[other] = i18n.New("playground.result.kept", "Design", clusters[other].name(2))
		}
		if write := writeOfOnlyOne(clusters, past, a.operation.Key); write != nil && !clusters[other].Tree.isAcknowledged(write[other]) {
			unaccepted := i18n.New("playground.remark.unaccepted", "Design", clusters[other].name(2), "Write", write.first().request.operation.DescribeRequest())
			remark = i18n.Sentences(unaccepted, remark)
		}
	}
	if other == worst {
		return i18n.Sentences(because(cause, clauses[0]), remark)
	}
	return i18n.Sentences(i18n.New("playground.why.two", "Cause", cause, "First", clauses[0], "Second", clauses[1]), remark)
}

func because(cause, result i18n.Message) i18n.Message {
	return i18n.New("playground.why.one", "Cause", cause, "Result", result)
}

// findCause returns why a request has the given outcome, and a further sentence. Either may be empty.
func (t *Tree) findCause(a *action, outcome Outcome) (cause, remark i18n.Message) {
	switch outcome {
	case Lost:
		return t.explainLoss(a), remark
	case Stale:
		return t.explainStaleRead(a)
	case Refused, Unanswered, Pending:
		return t.explainRefusal(a), remark
	}
	return cause, remark
}

// findRequestToExplain returns the write that has been lost since the last action, or else that action, if it is a request
// that all clusters have got. Otherwise it returns nil.
func findRequestToExplain(clusters []Cluster, past []sharedAction) sharedAction {
	isEverywhere := func(s sharedAction) bool {
		for i, c := range clusters {
			if !c.Tree.hasHappened(s[i]) || s[i].request == nil {
				return false
			}
		}
		return true
	}
	if len(past) == 0 {
		return nil
	}
	last := past[len(past)-1]
	for _, s := range slices.Backward(past[max(0, len(past)-maxPastActions):]) {
		for i, c := range clusters {
			if isEverywhere(s) && last[i] != nil && s[i].request.lostStep >= last[i].step && s[i].request.lostStep <= c.Tree.Step() {
				return s
			}
		}
	}
	if isEverywhere(last) {
		return last
	}
	return nil
}

// name returns the subject of a clause about the cluster, which is one of count.
func (c *Cluster) name(count int) i18n.Message {
	switch {
	case c.Tree.IsPlayground():
		return c.Title
	case count == 1:
		return i18n.New("playground.the-cluster")
	}
	return i18n.New("playground.run", "Title", c.Title)
}

// describeResult returns a clause such as "Zab refused".
func describeResult(name i18n.Message, a *action, outcome Outcome) i18n.Message {
	op := a.request.operation
	if outcome == Answered && op.Kind != history.Read {
		return i18n.New("playground.result.accepted", "Design", name, "Request", op.DescribeRequest())
	}
	return i18n.New("playground.result."+string(outcome), "Design", name, "Request", op.DescribeRequest(), "Value", op.DescribeResponse())
}

// areSeparated reports whether a partition separated two nodes at all steps from one to the other.
func (t *Tree) areSeparated(a, b protocols.NodeID, oneStep, otherStep int) bool {
	for step := max(oneStep, otherStep); step >= min(oneStep, otherStep); {
		faults := t.Branch().FaultsAt(step)
		if sides := numberSides(len(t.NodeNames()), faults.Cut); a == 0 || b == 0 || sides[a-1] == sides[b-1] {
			return false
		}
		step = faults.Step - 1
	}
	return true
}

// isAcknowledged reports whether an action, which may be nil, has changed a key and got an answer so far.
func (t *Tree) isAcknowledged(a *action) bool {
	if a == nil || a.request == nil || a.request.returnStep == 0 || a.request.returnStep > t.Step() {
		return false
	}
	op := a.request.operation
	return op.Outcome == history.OK && (op.Kind == history.Write || op.Swapped)
}

// acknowledgedChanges returns the actions so far that have changed the key and got an answer, the latest first.
func (t *Tree) acknowledgedChanges(key string) (changes []*action) {
	for _, a := range slices.Backward(t.Branch().allActions()) {
		if t.isAcknowledged(a) && (a.request.operation.Key == key || a.request.operation.To == key) {
			changes = append(changes, a)
		}
	}
	return changes
}

// wasDownFor reports whether the node to which a request went was down.
func (t *Tree) wasDownFor(a *action) bool {
	return slices.Contains(t.Branch().FaultsAt(a.step).Down, t.nodeOf(a))
}

// explainLoss names the write that has replaced a lost one across a partition, and the leader that never had it.
func (t *Tree) explainLoss(write *action) i18n.Message {
	b, op, leader := t.Branch(), write.request.operation, ""
	for _, name := range leadersOf(b.worldAt(write.request.lostStep)) {
		hasHeld := func(v measure.ReplicaValue) bool { return v.Node == name && v.Key == op.Key && v.Value == op.In }
		id, step := protocols.NodeID(1+slices.Index(t.NodeNames(), name)), write.request.lostStep
		if name != op.Node && !t.areSeparated(t.nodeOf(write), id, step, step) && !slices.ContainsFunc(b.result.GroundTruth.ReplicaValues, hasHeld) {
			leader = name
		}
	}
	for _, rival := range t.acknowledgedChanges(op.Key) {
		if rival.request.outcomeAt(t.Step()) != Lost && t.areSeparated(t.nodeOf(write), t.nodeOf(rival), write.step, rival.step) {
			return i18n.New("playground.cause.both-sides", "Key", op.Key, "Leader", leader)
		}
	}
	if leader != "" {
		return i18n.New("playground.cause.leader-lacks", "Node", leader)
	}
	return i18n.Message{}
}

// explainStaleRead names the write that a read has missed. remark names the guarantee for a session that this breaks, if any.
func (t *Tree) explainStaleRead(read *action) (cause, remark i18n.Message) {
	op := read.request.operation
	changes := t.acknowledgedChanges(op.Key)
	at := slices.IndexFunc(changes, func(a *action) bool { return a.request.returnStep < read.step })
	if at < 0 {
		return cause, remark
	}
	isLost := func(a *action) bool { return a.request.outcomeAt(read.step) == Lost }
	if lost := slices.IndexFunc(changes[at:], isLost); lost > 0 && changes[at].request.operation.Kind == history.Transfer {
		at += lost // A transfer does not replace the ones before it.
	}
	missed := changes[at].request.operation
	id := "playground.cause.not-yet"
	if isLost(changes[at]) {
		id = "playground.cause.discarded"
	} else if t.areSeparated(t.nodeOf(read), t.nodeOf(changes[at]), changes[at].step, read.step) {
		id = "playground.cause.cut-off"
	}
	cause = i18n.New(id, "Node", op.Node, "Write", missed.DescribeRequest(), "Writer", missed.Node)
	// A value is as new as the write that has made it. The initial one is older than all.
	age := func(value history.Value) int {
		return slices.IndexFunc(append(changes, nil), func(a *action) bool { return a == nil || a.request.operation.In == value })
	}
	for _, a := range t.Branch().allActions() {
		if a.request == nil || a.request.returnStep == 0 || a.request.returnStep > read.step || op.Key != a.request.operation.Key {
			continue
		}
		switch earlier := a.request.operation; {
		case earlier.Session != op.Session || earlier.Outcome != history.OK:
		case earlier.Kind == history.Write && age(earlier.In) < age(op.Out):
			return cause, t.withSessionNote(i18n.New("playground.remark.own-write", "Client", op.Client, "Write", earlier.DescribeRequest()))
		case earlier.Kind == history.Read && age(earlier.Out) < age(op.Out):
			remark = t.withSessionNote(i18n.New("playground.remark.monotonic", "Client", op.Client, "Value", earlier.DescribeResponse()))
		}
	}
	return cause, remark
}

// withSessionNote adds to remark that the protocol's real servers would prevent it, if they would.
func (t *Tree) withSessionNote(remark i18n.Message) i18n.Message {
	if t.quorums().RefusesNewerClients {
		return i18n.Sentences(remark, i18n.New("playground.remark.session"))
	}
	return remark
}

// quorums returns the quorums of the run's protocol, or the zero value if it declares none.
func (t *Tree) quorums() protocols.Quorums {
	setup, settings := t.World().Setup(), map[string]string{}
	if board := setup.Protocol.Lab.Blackboard; board != nil && board.Configure != nil {
		for _, parameter := range setup.Protocol.Parameters {
			settings[parameter.Name] = cmp.Or(t.Branch().Run.Parameters[parameter.Name], parameter.Default)
		}
		return board.Configure(settings, setup.Servers())
	}
	return protocols.Quorums{}
}

// explainRefusal says which of the nodes that store a request's key its node could not reach.
func (t *Tree) explainRefusal(a *action) i18n.Message {
	b, op, node := t.Branch(), a.request.operation, t.nodeOf(a)
	faults := b.FaultsAt(a.step)
	stopped := slices.Concat(faults.Down, faults.Paused)
	switch {
	case node == 0 || op.Error == protocols.Unsupported:
		return i18n.Message{}
	case slices.Contains(faults.Paused, node):
		return i18n.New("playground.cause.paused", "Node", op.Node)
	}
	holders, quorums, few := t.holdersOf(op.Key, op.To), t.quorums(), "playground.cause.few"
	if quorums.IsSloppy {
		holders, few = nil, "playground.cause.few-nodes"
		for i := range t.World().Setup().Servers() {
			holders = append(holders, protocols.NodeID(i+1))
		}
	}
	missing := slices.DeleteFunc(slices.Clone(holders), func(holder protocols.NodeID) bool {
		isCut := slices.Contains(faults.Cut, network.Pair{From: node, To: holder}) || slices.Contains(faults.Cut, network.Pair{From: holder, To: node})
		return !slices.Contains(stopped, holder) && !isCut
	})
	needed := quorums.Write
	if op.Kind == history.Read {
		if needed = quorums.Read; quorums.JoinsBeforeReading {
			needed = max(needed, quorums.Election)
		}
	}
	switch reached, locker := len(holders)-len(missing), t.findLocker(a, op.Key, op.To); {
	case len(missing) == 0 && locker != "":
		return i18n.New("playground.cause.locked", "Node", locker)
	case len(missing) == 0 && len(faults.Down) > 0:
		return i18n.New("playground.cause.down", "Nodes", i18n.And(namesOf(t.NodeNames(), faults.Down)...), "Count", len(faults.Down))
	case len(missing) == 0:
		return i18n.Message{}
	case t.World().Setup().Protocol.Sharded:
		return i18n.New("playground.cause.owner", "Node", op.Node, "Owner", t.NodeNames()[missing[0]-1])
	case reached < needed:
		return i18n.New(few, "Node", op.Node, "Needed", needed, "Reached", reached, "Total", len(holders), "Key", op.Key)
	case !slices.ContainsFunc(leadersOf(b.worldAt(a.step)), func(name string) bool { return !slices.Contains(namesOf(t.NodeNames(), missing), name) }) && t.World().Setup().Protocol.HasLeader():
		return i18n.New("playground.cause.no-leader", "Node", op.Node)
	}
	return i18n.Message{}
}

// holdersOf returns the nodes that store one of the keys.
func (t *Tree) holdersOf(keys ...string) (holders []protocols.NodeID) {
	w := t.Branch().worldAt(t.Branch().openingStep)
	for i := range w.Nodes {
		isHeld := func(key string) bool { return key != "" && !heldValue(w, w.Nodes[i].ID, key).IsZero() }
		if w.Nodes[i].Up && slices.ContainsFunc(keys, isHeld) {
			holders = append(holders, w.Nodes[i].ID)
		}
	}
	return holders
}

// writeOfOnlyOne returns the last write of a key that only one of two clusters has acknowledged. It returns nil if
// there is none, or if both have acknowledged a later one.
func writeOfOnlyOne(clusters []Cluster, past []sharedAction, key string) sharedAction {
	for _, s := range slices.Backward(past) {
		request := s.first().request
		if request == nil || request.operation.Key != key && request.operation.To != key {
			continue
		}
		switch left, right := clusters[0].Tree.isAcknowledged(s[0]), clusters[1].Tree.isAcknowledged(s[1]); {
		case left != right:
			return s
		case left && request.operation.Kind == history.Write:
			return nil
		}
	}
	return nil
}

// explainDifferentValues names the write that makes two clusters give different answers to the last request, both of which are right.
func explainDifferentValues(clusters []Cluster, past []sharedAction) i18n.Message {
	last := past[len(past)-1]
	write := writeOfOnlyOne(clusters, past, last.first().request.operation.Key)
	for i, c := range clusters {
		read := last[i].request.operation
		for _, a := range c.Tree.Branch().allActions() {
			if a.request == nil || a.request.appliedStep == 0 || write != nil && a.request.operation.Invoke < write.first().request.operation.Invoke {
				continue
			}
			if late := a.request.operation; late.Key == read.Key && late.In == read.Out {
				return i18n.New("playground.cause.late-effect", "Design", c.name(2), "Write", late.DescribeRequest())
			}
		}
	}
	if write != nil {
		return i18n.New("playground.cause.one-design", "Write", write.first().request.operation.DescribeRequest())
	}
	return i18n.Message{}
}

// suggestAction returns Values.Hint. It leads through the proof of the CAP theorem, and then falls silent.
func (t *Tree) suggestAction() i18n.Message {
	actions, sides := t.Branch().allActions(), t.Sides()
	if len(actions) == 0 {
		return i18n.New("playground.hint.cut")
	}
	if slices.Max(sides) == 0 || slices.ContainsFunc(actions[1:], func(a *action) bool { return a.request == nil }) {
		return i18n.Message{}
	}
	writerSide, isRead, isWritten := -1, false, false
	for _, a := range actions[1:] {
		side, kind := sides[t.nodeOf(a)-1], a.request.operation.Kind
		if writerSide < 0 && kind == history.Write {
			writerSide = side
		}
		isRead = isRead || writerSide >= 0 && side != writerSide && kind == history.Read
		isWritten = isWritten || side != writerSide && kind == history.Write
	}
	// Both designs accept a write on the largest side, and differ on the smallest.
	groups := groupBySide(sides)
	slices.SortStableFunc(groups, func(a, b []protocols.NodeID) int { return len(b) - len(a) })
	other := ""
	for _, group := range groups {
		if last := group[len(group)-1]; sides[last-1] != writerSide {
			other = t.NodeNames()[last-1]
		}
	}
	switch {
	case writerSide < 0:
		return i18n.New("playground.hint.write", "Node", t.NodeNames()[groups[0][0]-1])
	case isWritten:
		return i18n.New("playground.hint.heal")
	case isRead:
		return i18n.New("playground.hint.write-again", "Node", other)
	}
	return i18n.New("playground.hint.read", "Node", other)
}
