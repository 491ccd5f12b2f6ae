package checker

import (
	"cmp"
	"slices"
	"time"

	"quorumlab/checker/expect"
	"quorumlab/checker/history"
	"quorumlab/checker/history/workloads"
	"quorumlab/checker/measure"
	"quorumlab/checker/property"
	"quorumlab/checker/record"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
)

// A history can satisfy a model although everything was lost: nothing may have been read after the loss, and even serializability
// lets a read see an empty database. So the final reads have a verdict of their own.

// FinalSettleTime returns the time after which a write must be visible at every healthy node, given the deadline of a request.
func FinalSettleTime(e *Expectations, deadline time.Duration) time.Duration {
	if e.IsStrict() {
		return 0
	}
	return cmp.Or(e.WorkloadSettleTime, (&record.Plan{Deadline: deadline}).SettleTime())
}

// acknowledgedWrite is one write of a successful operation.
type acknowledgedWrite struct {
	op         *history.Operation
	key, value string
	// mayBeUndone is true if the key is ever deleted or takes part in a transfer. It may then rightly be empty, or have an earlier
	// value again, and only the consistency model can check its final read.
	mayBeUndone bool
}

// finalView is what the final reads at one node have seen.
type finalView struct {
	node string
	// reads and values hold the successful read of each key, and what it has returned.
	reads  map[string]*history.Operation
	values map[string][]string
	// failed is the read that got no answer within the time for recovery, or nil.
	failed *history.Operation
}

// checkFinalReads adds the verdict on property.FinalReads, if the run has planned any. It is the worst of the nodes' verdicts.
func (c *runChecker) checkFinalReads() {
	if c.run.FinalReadsAt == 0 {
		return
	}
	unknown := func(why i18n.Message) Verdict {
		return Verdict{Property: property.FinalReads, Status: verdict.Unknown, Detail: why}
	}
	if c.run.Failure != nil {
		c.add(unknown(i18n.New("check.ended-early")))
		return
	}
	var all []Verdict
	writes := c.settledWrites()
	views := c.finalViews()
	hasAnswered := func(view finalView) bool { return view.failed == nil && len(view.reads) > 0 }
	mayRefuse := c.expect.Properties[property.Liveness] == expect.Any || c.expect.Liveness == 0 && slices.ContainsFunc(views, hasAnswered)
	mayRefuse = mayRefuse || c.run.HealthyCore(c.run.Duration).LacksShards
	for _, view := range views {
		all = append(all, c.checkFinalView(view, writes, mayRefuse))
	}
	if all == nil {
		all = append(all, unknown(i18n.New("check.final-reads.none")))
	}
	hasLastingFault, faultsEnd := c.run.HasLastingFault(), c.run.FaultsEnd() // A transfer of leadership, for example, does not last.
	isAtRisk := func(w acknowledgedWrite) bool { return !hasLastingFault || w.op.Return < faultsEnd }
	if !slices.ContainsFunc(writes, isAtRisk) && len(c.run.FuzzerWrites) == 0 {
		all = append(all, unknown(i18n.New("check.final-reads.no-write")))
	}
	severity := []verdict.Status{verdict.Holds, verdict.Unknown, verdict.Violated}
	c.add(slices.MaxFunc(all, func(a, b Verdict) int { return slices.Index(severity, a.Status) - slices.Index(severity, b.Status) }))
}

// settledWrites returns the writes that were acknowledged long enough before the final reads.
func (c *runChecker) settledWrites() (writes []acknowledgedWrite) {
	until := int64(c.run.FinalReadsAt - FinalSettleTime(c.expect, c.run.Deadline))
	mayRevert := map[string]bool{}
	for i := range c.run.History {
		op := &c.run.History[i]
		if record.KindOf(op) == record.Delete {
			mayRevert[op.Key] = true
		} else if op.Kind == history.Transfer {
			mayRevert[op.Key] = true
			mayRevert[op.To] = true
		}
		for _, access := range workloads.Accesses(op) {
			if !access.Read && op.Outcome == history.OK && op.Return <= until {
				writes = append(writes, acknowledgedWrite{op: op, key: access.Key, value: access.In})
			}
		}
	}
	for i := range writes {
		writes[i].mayBeUndone = mayRevert[writes[i].key]
	}
	return writes
}

// finalViews returns what the final readers have seen at each node that owes them an answer.
func (c *runChecker) finalViews() (views []finalView) {
	for _, id := range c.run.NodesThatOweFinalReads() {
		view := finalView{node: c.run.World.Setup().Name(id), reads: map[string]*history.Operation{}, values: map[string][]string{}}
		for i := range c.run.History {
			op := &c.run.History[i]
			switch {
			case !c.run.IsFinalRead(op.ID) || c.run.Clients[op.Session-1].Contacts[0] != id:
			case op.Outcome == history.OK:
				for _, access := range workloads.Accesses(op) {
					view.reads[access.Key] = op
					view.values[access.Key] = access.Out
				}
			case op.Error == kv.ResultTooLarge: // The network has duplicated the read. The node serves, but the key stays unread.
			case op.Error == protocols.Unsupported: // So does a node that lacks this kind of read.
			case op.Return != history.Never:
				view.failed = op
			}
		}
		views = append(views, view)
	}
	return views
}

// onlyWriters returns the operation that has written each final value of a view, by its key. It leaves out a value that
// several operations may have written.
func (c *runChecker) onlyWriters(view finalView) map[string]*history.Operation {
	writers := map[string]*history.Operation{}
	for i := range c.run.History {
		op := &c.run.History[i]
		for _, access := range workloads.Accesses(op) {
			if access.Read || op.Outcome == history.Fail || !slices.Contains(view.values[access.Key], access.In) {
				continue
			}
			if _, isSecond := writers[access.Key]; isSecond {
				writers[access.Key] = nil
			} else {
				writers[access.Key] = op
			}
		}
	}
	return writers
}

// missingFrom returns those of the writes that a view lacks. A list must have each element. A register must have a value, and not
// one that the same client had written before, at the same node. A weak model may order all other writes either way.
func (c *runChecker) missingFrom(view finalView, writes []acknowledgedWrite) (lost []acknowledgedWrite) {
	writers := c.onlyWriters(view)
	for _, w := range writes {
		values, writer := view.values[w.key], writers[w.key]
		var isLost bool
		switch {
		case view.reads[w.key] == nil, w.mayBeUndone:
		case c.expect.Workload == workloads.Lists || w.op.Kind == history.Txn:
			isLost = !slices.Contains(values, w.value)
		case writer != nil:
			isLost = writer.Outcome == history.OK && writer.Session == w.op.Session && writer.Node == w.op.Node && writer.Return < w.op.Invoke
		default:
			initial, hasInitial := c.run.Initial[w.key]
			_, isWritten := writers[w.key]
			isLost = len(values) == 0 || hasInitial && !isWritten && values[0] == initial
		}
		if isLost {
			lost = append(lost, w)
		}
	}
	return lost
}

// checkFinalView returns the verdict on the final reads at one node. mayRefuse says that the node's silence is only a lack of
// evidence: the run waives liveness, some keys are on a faulty node, or another node has answered and the run does not demand service at each.
func (c *runChecker) checkFinalView(view finalView, writes []acknowledgedWrite, mayRefuse bool) Verdict {
	v := Verdict{Property: property.FinalReads, Status: verdict.Holds, Exercised: uint64(len(writes) + len(c.run.FuzzerWrites))}
	unread := slices.IndexFunc(writes, func(w acknowledgedWrite) bool { return view.reads[w.key] == nil })
	lost := c.missingFrom(view, writes)
	switch {
	case lost != nil:
		first, last := lost[0], lost[len(lost)-1]
		v.Status, v.Operation = verdict.Violated, view.reads[last.key].ID
		v.Detail = i18n.New("check.final-reads.lost", "Node", view.node, "Lost", len(lost), "Total", len(writes), "Key", last.key, "Value", last.value,
			"Client", last.op.Client, "From", record.RoundTime(time.Duration(first.op.Return)), "To", record.RoundTime(time.Duration(last.op.Return)))
	case view.failed != nil && c.run.Health.LinksDegraded:
		v.Status, v.Detail = verdict.Unknown, i18n.New("check.liveness.links-degraded")
	case view.failed != nil:
		v.Status = verdict.Unknown
		v.Detail = i18n.New("check.final-reads.unanswered", "Node", view.node, "Error", view.failed.Error,
			"For", record.RoundTime(time.Duration(view.failed.Return-view.failed.Invoke)))
		if !mayRefuse && !(c.run.Real && view.failed.Error == measure.ClientStarting) {
			v.Status, v.Operation = verdict.Violated, view.failed.ID
		}
	case unread >= 0:
		v.Status, v.Detail = verdict.Unknown, i18n.New("check.final-reads.unread", "Node", view.node, "Key", writes[unread].key)
	}
	if v.Status == verdict.Unknown {
		v.Exercised = 0 // A sweep forgives that if other runs have the evidence.
	}
	v.Step = c.run.ReturnStep(v.Operation)
	return v
}
