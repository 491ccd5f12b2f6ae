package stepper

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// Values is all that the level of values shows: one cluster or two, and what has been done to them.
type Values struct {
	// Time is the virtual time that is shown.
	Time time.Duration `json:"-"`
	// Key names the key whose values the nodes show. It is "" unless there is exactly one.
	Key string
	// Clusters holds the clusters from left to right.
	Clusters []Cluster
	// Actions lists the latest requests and faults, every lost write and, outside a lesson, a few that are to come.
	Actions []Action
	// Explanation says why the last request has gone wrong, or has different answers. It may be empty.
	Explanation i18n.Message
	// Hint suggests what to do next in a playground. It may be empty.
	Hint i18n.Message
}

// Cluster is one run in Values.
type Cluster struct {
	// Tree is a view of the run. It is valid until the next command.
	Tree *Tree `json:"-"`
	// Title names the design or the run. It may be empty.
	Title i18n.Message
	// Settings lists the settings of a playground's design.
	Settings i18n.Message
	// CAP is protocols.Variant.CAP, "ACID", "BASE" or "".
	CAP string
	// Sides holds the groups of nodes that a partition separates, or else one group.
	Sides []Side
	// Cuts lists the cut links that separate no groups. It may be empty.
	Cuts i18n.Message
	// Money gives the sum of the accounts in databases, and the amount that is in flight. It may be empty.
	Money i18n.Message
	// Verdict says what the cluster has given up so far.
	Verdict Verdict
}

// Side is a group of nodes that reach each other.
type Side struct {
	// Nodes holds them in the order of their IDs.
	Nodes []ValueNode
	// LacksLeader is true if the nodes elect a leader, and some of the nodes run, but none of them leads.
	LacksLeader bool
}

// ValueNode is a node in Values.
type ValueNode struct {
	// ID identifies the node.
	ID protocols.NodeID
	// Name is the name that the scenario gives to the node.
	Name string
	// Lines holds the value of Values.Key, or else a text such as "x=A" for each key or fact. It is nil if the node has none.
	Lines []i18n.Message
	// HasFacts is true if Lines has facts, and not just the value of Values.Key.
	HasFacts bool
	// Shade is the same for nodes with the same values: 0 for the initial ones, and otherwise positive.
	Shade int
	// Status is NodeDown, NodePaused, NodeLeader or "".
	Status NodeStatus
	// Note is the word for Status, such as "primary", or "in doubt". It may be empty.
	Note i18n.Message
	// Client names the client that has last sent a request to the node and is still there, or is "".
	Client string
	// Request is that request, if it is recent or lost. It may be empty.
	Request i18n.Message
	// Answer is the answer to Request.
	Answer Answer
	// IsLatest is true if Request is the last action that has happened.
	IsLatest bool
}

// Action is a request or a fault in Values.
type Action struct {
	// Time is when it happens.
	Time time.Duration
	// End is the time for the command GoToTime that shows its result.
	End time.Duration
	// Text says what happens.
	Text i18n.Message
	// Answers holds the result in each cluster, as far as it is known.
	Answers []Answer
	// IsOwn is true for a request of the user.
	IsOwn bool
	// IsCurrent is true for the last action that has happened.
	IsCurrent bool
	// IsLater is true if the action has not happened yet.
	IsLater bool
}

// IsLost reports whether a cluster has lost the write.
func (a *Action) IsLost() bool {
	return slices.ContainsFunc(a.Answers, func(answer Answer) bool { return answer.Outcome == Lost })
}

// Verdict is the worst that has happened in a run so far, in plain words.
type Verdict struct {
	// Outcome is Stale or Lost for what breaks a guarantee, Refused for requests that were not served, and otherwise Answered.
	Outcome Outcome
	// Text begins with a symbol.
	Text i18n.Message
}

// The limits on Values.Actions.
const maxPastActions, maxLaterActions = 40, 3

// RoundTime formats a time for the level of values, such as "15 s" or "0.25 s".
func RoundTime(d time.Duration) i18n.Message {
	return i18n.New("playground.seconds", "Seconds", strings.TrimSuffix(strings.TrimRight(seconds(d, 2), "0"), "."))
}

// HasValues reports whether the run has nodes. That of an abstract model has only variables.
func (t *Tree) HasValues() bool {
	_, isAbstract := t.World().Nodes[0].Node.(*abstractState)
	return !isAbstract
}

// Values returns the level of values for the moment being viewed. Tree.HasValues must be true.
// The caller must not modify the result.
func (c *Controller) Values() *Values {
	t := c.Tree.Started()
	now := t.Now()
	if stops, number := c.currentStop(); number > 0 && stops[number-1].Step == c.Tree.Step() && t == c.Tree {
		now = max(now, stops[number-1].At) // A lesson may speak of a time at which nothing happens.
	}
	return c.values.get(valuesKey{place{t.Position(), now}, t.Branch().result != nil}, func() *Values { return c.describeValues(t, now) })
}

// valuesKey is all on which Values depends.
type valuesKey struct {
	place
	isChecked bool
}

func (c *Controller) describeValues(t *Tree, now time.Duration) *Values {
	v := &Values{Time: now}
	views := []*Tree{viewOf(c.ownView, t.Position(), v.Time)}
	if c.ownView = views[0]; t.Branch().beside != nil {
		c.otherView = t.besideAt(c.otherView, now)
		views = append(views, c.otherView)
		slices.SortFunc(views, func(a, b *Tree) int { return cmp.Compare(a.RunIndex(), b.RunIndex()) })
	}
	if keys := t.shownKeys(); len(keys) == 1 {
		v.Key = keys[0]
	}
	for _, view := range views {
		v.Clusters = append(v.Clusters, view.describeCluster(v.Key))
	}
	shared := shareActions(views)
	past := len(shared)
	for past > 0 && !hasHappenedInAny(views, shared[past-1]) {
		past--
	}
	v.Actions = listActions(views, shared, past, c.Tree.Moments())
	if v.Explanation = explainTransfers(v.Clusters, shared[:past]); v.Explanation.IsZero() {
		v.Explanation = explain(v.Clusters, shared[:past])
	}
	if t.IsAboutTransfers() && past == len(shared) {
		v.Hint = views[0].suggestFailure()
	} else if t.IsPlayground() && past == len(shared) {
		v.Hint = views[0].suggestAction()
	}
	return v
}

func hasHappenedInAny(views []*Tree, s sharedAction) bool {
	for i, view := range views {
		if view.hasHappened(s[i]) {
			return true
		}
	}
	return false
}

// listActions returns Values.Actions. The first of the shared actions, up to the index past, have happened.
func listActions(views []*Tree, shared []sharedAction, past int, moments []time.Duration) (actions []Action) {
	end := past
	if !views[0].Branch().Run.HasNarration() { // What is to come would answer a lesson's questions.
		end = min(len(shared), past+maxLaterActions)
	}
	for i, s := range shared[:end] {
		isLost := slices.ContainsFunc(s, func(a *action) bool { return a != nil && a.request != nil && a.request.lostStep > 0 })
		if i < past-maxPastActions && !isLost {
			continue
		}
		first := s.first()
		action := Action{
			Time: cmp.Or(first.aimedAt, first.time), End: moveAlong(moments, first.time, 1), Text: first.text, IsOwn: first.isOwn,
			IsCurrent: i == past-1, IsLater: i >= past,
		}
		for k, view := range views {
			action.Answers = append(action.Answers, view.answerTo(s[k], action.End))
		}
		actions = append(actions, action)
	}
	return actions
}

// describeCluster returns the cluster at the step being viewed. key is Values.Key.
func (t *Tree) describeCluster(key string) Cluster {
	b, w := t.Branch(), t.World()
	c := Cluster{Tree: t, Title: i18n.Plain(b.Run.Title), Money: t.describeMoney(), Verdict: t.Verdict()}
	if t.IsPlayground() {
		d := &t.experiment.designs[b.runIndex]
		c.Title, c.Settings, c.CAP = d.title(), d.describeSettings(), d.class()
	} else if b.Run.Title == "" && len(t.Scenario.Runs) > 1 {
		c.Title = i18n.Plain(b.Run.Name)
	}
	// A lesson in which no leader is elected is not about leaders.
	isAboutLeaders := w.Setup().Protocol.HasLeader() && w.Setup().Servers() > 1 && (!b.Run.HasNarration() || b.lastElectionStep > b.openingStep)
	cut := b.FaultsAt(t.Step()).Cut
	c.Cuts = t.describeCuts(cutsWithinSides(t.Sides(), cut))
	for _, nodes := range groupBySide(t.Sides()) {
		side := Side{}
		for _, id := range nodes {
			side.Nodes = append(side.Nodes, t.describeValueNode(id, key))
		}
		isServer := func(n ValueNode) bool { return n.Status == "" && int(n.ID) <= w.Setup().Servers() }
		side.LacksLeader = isAboutLeaders && slices.ContainsFunc(side.Nodes, isServer) &&
			!slices.ContainsFunc(side.Nodes, func(n ValueNode) bool { return n.Status == NodeLeader })
		c.Sides = append(c.Sides, side)
	}
	return c
}

// describeCuts returns a text such as "cut n1 -> n2", or the zero Message if there are no links.
func (t *Tree) describeCuts(links []network.Pair) i18n.Message {
	const maxNamedLinks = 4
	switch names := t.linkNames(links); {
	case len(names) > maxNamedLinks:
		return i18n.New("playground.fault.cut-many", "Number", len(names))
	case len(names) > 0:
		return i18n.New("playground.fault.cut", "Links", i18n.List(names...))
	}
	return i18n.Message{}
}

func (t *Tree) describeValueNode(id protocols.NodeID, key string) ValueNode {
	w := t.World()
	narrator, machine := narrate.Of(w.Setup()), &w.Nodes[id-1]
	n, d := ValueNode{ID: id, Name: narrator.NodeName(id)}, narrator.DescribeNode(w, id)
	switch status, state := t.NodeStatus(id), transactionState(&d); {
	case status == NodeDown || status == NodePaused:
		n.Status, n.Note = status, status.Describe()
	case isInDoubt(state) && !d.Leads:
		n.Note = display.Word("in doubt")
	case (state == display.Committed || state == display.Aborted) && !d.Leads && t.Branch().Run.HasNarration():
		n.Note = display.Word(state)
	case t.IsAboutTransfers():
		if id == t.lastCoordinator() {
			n.Note = display.Word("coordinator")
		}
	case d.Leads && !d.IsEstablishing && w.Setup().Servers() > 1:
		n.Status, n.Note = NodeLeader, display.Word(d.Role)
	}
	if machine.Up {
		if t.addValues(&n, key, d.Facts); w.Setup().Protocol.Sharded && takesRequests(t.Branch().Run) && !n.HasFacts {
			t.addHolds(&n, d.Facts)
		} else if n.Lines == nil && takesRequests(t.Branch().Run) {
			n.Note = i18n.First(n.Note, i18n.New("playground.spare"))
		}
	}
	t.addRequest(&n)
	return n
}

// transactionState returns the state of a node in its latest transaction, such as display.VotedYes, or "".
func transactionState(d *display.Node) string {
	if d.Transaction == "" && len(d.Log) > 0 {
		return d.Log[len(d.Log)-1].Transaction
	}
	return d.Transaction
}

func isInDoubt(state string) bool { return state == display.VotedYes || state == display.Precommitted }

// findBlockedNode returns the name of a running node that has been in doubt about a transaction for a deadline, or "".
func (t *Tree) findBlockedNode() string {
	b := t.Branch()
	if !t.World().Setup().Protocol.Sharded || t.Now() < b.deadline() {
		return ""
	}
	now, then := t.World(), b.worldAt(b.StepAt(t.Now()-b.deadline()))
	for i := range now.Setup().Servers() {
		earlier := transactionsInDoubt(&then.Nodes[i])
		if slices.ContainsFunc(transactionsInDoubt(&now.Nodes[i]), func(id uint64) bool { return slices.Contains(earlier, id) }) {
			return t.NodeNames()[i]
		}
	}
	return ""
}

// transactionsInDoubt returns the transactions whose locks a running node holds until it learns their outcome.
func transactionsInDoubt(machine *sim.Machine) (ids []uint64) {
	if resolver, ok := protocols.As[protocols.Resolver](machine.Node); ok && machine.Up {
		for _, transaction := range resolver.ListInDoubt() {
			if transaction.Guess == "" {
				ids = append(ids, transaction.Transaction)
			}
		}
	}
	return ids
}

// addValues sets the lines and the shade of a running node. Outside a playground, one that holds none of the keys shows its facts.
func (t *Tree) addValues(n *ValueNode, onlyKey string, facts []display.Fact) {
	run := t.Branch().Run
	for i, key := range t.shownKeys() {
		value := heldValue(t.World(), n.ID, key)
		if value.IsZero() {
			continue
		}
		if value.Text != cmp.Or(run.Initial[key], narrate.None) {
			n.Shade += 1 + i + max(0, slices.IndexFunc(writtenValues(run), func(v string) bool { return v == value.Text }))
		}
		if onlyKey == "" {
			value = i18n.New("playground.key-and-value", "Key", key, "Value", value)
		}
		n.Lines = append(n.Lines, value)
	}
	if n.Lines != nil && takesRequests(run) || t.IsPlayground() {
		return
	}
	for _, fact := range facts {
		n.Lines = append(n.Lines, i18n.New("page.fact", "Name", fact.Name, "Value", fact.Value))
	}
	n.HasFacts = len(facts) > 0
}

// heldValue returns a running node's value of a key, or the zero Message if the node is no replica of the key.
func heldValue(w *sim.World, node protocols.NodeID, key string) i18n.Message {
	value := narrate.Of(w.Setup()).StoredValue(w.Nodes[node-1].Node, key)
	if w.Setup().Protocol.Sharded && value.Text == narrate.None {
		return i18n.Message{}
	}
	return value
}

// writtenValues returns the values of the first writes of a run.
func writtenValues(run *spec.Run) (values []string) {
	for i := range run.Script[:min(len(run.Script), maxTracedOperations)] {
		if value := run.Script[i].Value; value != "" {
			values = append(values, value)
		}
	}
	return values
}

// addRequest sets the client of a node, and its request if no fault has come since. A write that is lost or waits stays
// for longer, and a refused one until the next request.
func (t *Tree) addRequest(n *ValueNode) {
	var hasMoved []string
	actions := t.Branch().allActions()
	past, _ := slices.BinarySearchFunc(actions, t.Step()+1, func(a *action, step int) int { return cmp.Compare(a.step, step) })
	actions = actions[max(0, past-maxPastActions):past]
	isRecent := true
	for i, a := range slices.Backward(actions) {
		if a.request == nil {
			isRecent = false
			continue
		}
		isLastTransfer := a.request.operation.Kind == history.Transfer && t.accountsOf() != nil && n.Client == ""
		op, answer := a.request.operation, a.request.answerAt(t.Step())
		switch {
		case a.request.refusedBy == n.Name && answer.Outcome != Pending:
			answer = Answer{Refused, i18n.New("playground.answer.refused")}
		case op.Node != n.Name || t.Branch().firstContact(a.request) == "" && answer.Outcome == Pending:
			hasMoved = append(hasMoved, op.Client)
			continue
		case answer.Outcome == Answered && !a.request.isLate(t.Now()): // A node has little room.
			answer.Text = i18n.New("playground.answer.brief", "Value", op.DescribeResponse())
		}
		if n.Client == "" && !slices.Contains(hasMoved, op.Client) {
			n.Client = op.Client
		}
		isLastRefusal := answer.Outcome == Refused && op.Kind != history.Read && i == len(actions)-2
		if isRecent || isLastTransfer || isLastRefusal || answer.Outcome == Lost || answer.Outcome == Pending {
			if n.Request, n.Answer, n.IsLatest = op.DescribeRequest(), answer, i == len(actions)-1; op.Kind == history.Transfer {
				n.Request = abbreviateTransfer(op)
			}
			return
		}
	}
}

// Verdict returns the worst that has happened up to the step being viewed.
func (t *Tree) Verdict() Verdict {
	if t.Branch().Result() == nil {
		return Verdict{Pending, i18n.New("playground.verdict.checking")}
	}
	violated := map[bool][]string{} // by whether the requests say the same in plainer words
	for _, p := range t.Properties() {
		if p.State == Violated {
			isPlain := p.Property == property.Linearizable || p.Property == property.Availability || p.Property == property.Waits
			violated[isPlain] = append(violated[isPlain], p.Property)
		}
	}
	outcomes, unserved, cutOff := t.countOutcomes()
	transfers, hasTransfers := t.verdictOnTransfers()
	switch blocked := t.findBlockedNode(); {
	case hasTransfers && (transfers.Outcome == Lost || transfers.Outcome == Stale || len(violated[false])+outcomes[Lost]+outcomes[Stale] == 0):
		return transfers
	case outcomes[Lost] > 0:
		return Verdict{Lost, i18n.New("playground.verdict.lost")}
	case outcomes[Stale] > 0:
		return Verdict{Stale, i18n.New("playground.verdict.stale")}
	case slices.Contains(violated[false], "ac1"): // Condition 1 of atomic commitment: all decide alike.
		return Verdict{Lost, i18n.New("playground.verdict.split-decision")}
	case violated[false] != nil:
		return Verdict{Lost, i18n.New("playground.verdict.violated", "Property", verdict.PropertyName(violated[false][0]))}
	case slices.Contains(violated[true], property.Linearizable):
		return Verdict{Stale, i18n.New("playground.verdict.inconsistent")}
	case cutOff > 0:
		return Verdict{Refused, i18n.New("playground.verdict.unavailable")}
	case blocked != "":
		return Verdict{Refused, i18n.New("playground.verdict.blocked", "Node", blocked)}
	case unserved > 0:
		return Verdict{Refused, i18n.New("playground.verdict.unserved", "Count", unserved, "Deadline", RoundTime(t.Branch().deadline()))}
	case violated[true] != nil:
		return Verdict{Refused, i18n.New("playground.verdict.violated", "Property", verdict.PropertyName(violated[true][0]))}
	}
	return Verdict{Answered, i18n.New("playground.verdict.fine")}
}

// countOutcomes counts the outcomes of the requests so far. unserved counts those that a node has not served by the deadline, and
// cutOff those among them that went to a running node during a partition.
func (t *Tree) countOutcomes() (outcomes map[Outcome]int, unserved, cutOff int) {
	outcomes = map[Outcome]int{}
	for _, a := range t.Branch().allActions() {
		if a.request == nil || !t.hasHappened(a) {
			continue
		}
		outcome := a.request.outcomeAt(t.Step())
		outcomes[outcome]++
		isRetried := outcome != Pending && a.request.refusedBy != ""
		if outcome != Refused && outcome != Unanswered && !a.request.isLate(t.Now()) && !isRetried {
			continue
		}
		faults, node, reason := t.Branch().FaultsAt(a.step), t.nodeOf(a), a.request.operation.Error
		if faults.count() == 0 && outcome == Refused && reason == protocols.Conflict && !a.request.isLate(t.Now()) { // Another request has won, which is an answer.
			continue
		}
		unserved++
		if len(faults.Cut) > 0 && !slices.Contains(faults.Down, node) && !slices.Contains(faults.Paused, node) && reason != protocols.Unsupported {
			cutOff++
		}
	}
	return outcomes, unserved, cutOff
}

// nodeOf returns the node that has got the request of an action, or 0 if that is unknown.
func (t *Tree) nodeOf(a *action) protocols.NodeID {
	return protocols.NodeID(1 + slices.Index(t.NodeNames(), a.request.operation.Node))
}
