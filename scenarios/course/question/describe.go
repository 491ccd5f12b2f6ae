package question

import (
	"slices"

	"quorumlab/checker/history"
	"quorumlab/checker/predicate"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// This file says what an answer is about, and on what it depends.

// describeSetting says which protocol a question is about, and in which state its nodes start.
func (q *Question) describeSetting() (setting []i18n.Message) {
	c := &q.context
	setting = append(setting, DescribeProtocol(&q.Protocol))
	if q.Rule.Name != "" {
		setting = append(setting, i18n.New("question.changed-rule", "Rule", DescribeRule(&q.Rule)))
	}
	setting = append(setting, q.describeCluster()...)
	shown := c.Start
	switch picture := q.Goals[0].Picture; {
	case q.startsInService:
		return append(setting, q.describeService()...)
	case q.hasStart():
	case picture == nil:
		return append(setting, i18n.New("question.empty-start", "Count", len(c.Names)))
	default:
		setting, shown = append(setting, i18n.New("question.wanted-state", "Count", len(c.Names))), picture.Nodes
	}
	for i, name := range c.Names {
		setting = append(setting, i18n.New("question.node", "Node", name, "State", i18n.First(c.Describe(&shown[i]), i18n.New("question.any-state"))))
	}
	if slices.ContainsFunc(shown, func(s protocols.Sketch) bool { return s.OmitsEarlierTerms }) {
		setting = append(setting, i18n.New("question.assumed-history"))
	}
	isAnsweredAnyway := q.Rule.Name == "" && q.Goals[0].NextLeader != 0 && q.startContradiction().IsZero()
	if why := c.Contradiction(c.Start); isAnsweredAnyway && !why.IsZero() {
		setting = append(setting, i18n.New("question.refuted-start", "Reason", why))
	} else if q.assumesStates() {
		setting = append(setting, i18n.New("question.assumed-start"))
	}
	return setting
}

// describeCluster gives the settings, the replicas, the clocks and the partition, as far as they matter.
func (q *Question) describeCluster() (lines []i18n.Message) {
	c, goal := &q.context, q.Goals[0]
	if q.dependsOnSettings(goal) {
		lines = append(lines, i18n.New("question.chosen-settings", "Settings", q.listSettings()))
	}
	if goal.Requests != nil && c.Quorums.Replicas < len(c.Names) {
		lines = append(lines, i18n.New("question.replicas", "Key", q.key, "Nodes", i18n.And(c.Names[:c.Quorums.Replicas]...)))
	}
	if c.Quorums.OrdersByClock && goal.CountRequests(history.Write) > 1 {
		lines = append(lines, i18n.New("question.clocks"))
	}
	if !q.sides.isWhole() {
		lines = append(lines, i18n.New("question.partition", "Sides", q.describePartition(q.sides)))
	}
	return lines
}

// dependsOnSettings reports whether the settings matter for a goal. Those of a consensus protocol affect only reads.
func (q *Question) dependsOnSettings(goal *predicate.Predicate) bool {
	return q.context.Board.Notation == protocols.StoredValues || goal.CountRequests(history.Read) > 0
}

// describeService describes the start of a cluster that is in service.
func (q *Question) describeService() []i18n.Message {
	c := &q.context
	leader := slices.IndexFunc(c.Start, func(s protocols.Sketch) bool { return s.Leads })
	lines := []i18n.Message{i18n.New("question.in-service", "Count", len(c.Names), "Node", c.Names[leader])}
	for i, name := range c.Names {
		if c.Start[i].IsDown {
			lines = append(lines, i18n.New("question.node", "Node", name, "State", i18n.New("stepper.status.down")))
		}
	}
	if len(lines) > 1 || !q.sides.isWhole() {
		lines = append(lines, i18n.New("question.fresh-faults"))
	}
	return lines
}

// describePremises says on which settings and kinds of fault a "no" to a goal depends.
func (q *Question) describePremises(goal *predicate.Predicate) (premises []i18n.Message) {
	add := func(applies bool, id string, args ...any) {
		if applies {
			premises = append(premises, i18n.New(id, args...))
		}
	}
	c := &q.context
	hasLeader := slices.ContainsFunc(c.Start, func(s protocols.Sketch) bool { return s.Leads })
	add(q.dependsOnSettings(goal), "question.bound.settings", "Settings", q.listSettings(), "Choices", DescribeSettings(&q.Protocol))
	add(c.Quorums.OrdersByClock && goal.CountRequests(history.Write) == 1, "question.bound.one-write")
	add(!q.sides.isWhole() && !q.needs(protocols.HealEvents), "question.bound.stay-apart")
	add(!q.sides.isWhole() && c.Board.Notation == protocols.LogOfTerms && !hasLeader, "question.bound.no-old-leader")
	add(q.assumesStates() && goal.MayWriteBeforeFaults(), "question.bound.given-entries")
	add(q.isAnyDown() && !q.needs(protocols.RestartEvents), "question.bound.stay-down")
	return append(premises, i18n.New("question.bound.faults"))
}

// describeBounds says which runs an exhaustive search for a goal has tried, if it was complete up to the given number
// of events.
func (c *cluster) describeBounds(goal *predicate.Predicate, events int) []i18n.Message {
	kinds := []i18n.Message{i18n.New("question.event.timeout")}
	if goal.NextLeader != 0 && !c.hasStreams() {
		kinds[0] = i18n.New("question.event.own-timeout")
	}
	add := func(applies bool, id string) {
		if applies {
			kinds = append(kinds, i18n.New(id))
		}
	}
	add(c.needs(protocols.HeartbeatEvents) && c.board.Heartbeat != "", "question.event.heartbeat")
	add(c.clients != nil && (c.board.Notation != protocols.TransactionStates || !c.hasLeadUp()), "question.event.request")
	add(c.hasStreams() || goal.CrashesMax > 0, "question.event.crash")
	add(c.mayIsolate(goal), "question.event.isolation")
	add(!c.sides.isWhole() && c.needs(protocols.HealEvents), "question.event.heal")
	add(c.hasStreams() || c.needs(protocols.RestartEvents), "question.event.restart")
	add(!c.needs(protocols.RestartEvents) && c.mayRestartLeaders(goal), "question.event.leader-restart")
	add(c.board.Replies != nil, "question.event.lost-reply")
	add(c.needs(protocols.LateMessageEvents), "question.event.late-message")
	bounds := []i18n.Message{i18n.New("question.bound.events", "Count", max(events, 0), "Kinds", i18n.Or(kinds...)), i18n.New("question.bound.datagrams")}
	if events == anyNumber {
		bounds[0] = i18n.New("question.bound.any-events", "Kinds", i18n.Or(kinds...))
	}
	if c.hasStreams() {
		bounds[1] = i18n.New("question.bound.streams")
	}
	if goal.Picture != nil && goal.Picture.IsComplete() {
		bounds = append(bounds, i18n.New("question.bound.picture."+string(c.board.Notation)))
	}
	if c.Rule.Name != "" && c.board.Notation == protocols.LogOfTerms {
		bounds = append(bounds, i18n.New("question.bound.keeps-committed"))
	}
	if c.mayWriteBeforeFaults() {
		bounds = append(bounds, i18n.New("question.bound.earlier-write"))
	}
	if c.hasStart() {
		bounds = append(bounds, i18n.New("question.bound.quiet-start"))
	}
	return bounds
}
