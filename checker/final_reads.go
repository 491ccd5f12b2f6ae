package checker

import (
	"cmp"
	"slices"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/history/workloads"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// A history can satisfy a model although everything was lost: nothing may have been read after the loss, and even serializability
// lets a read see an empty database. So the final reads have a verdict of their own.

// FinalSettleTime returns the time after which a write must be visible at every healthy node, given the deadline of a request.
func FinalSettleTime(e *Expectations, deadline time.Duration) time.Duration {
	return cmp.Or(e.WorkloadSettleTime, (&Plan{Deadline: deadline}).SettleTime())
}

// acknowledgedWrite is one write of a successful operation.
type acknowledgedWrite struct {
	op         *history.Operation
	key, value string
}

// finalView is what the final reads at one node have seen.
type finalView struct {
	// reads and values hold the successful read of each key, and what it has returned.
	reads  map[string]*history.Operation
	values map[string][]string
	// failed is the read that got no answer within the time for recovery, or nil.
	failed *history.Operation
}

// isFinalRead reports whether the operation with the given ID is one of those at Plan.FinalReadsAt.
func (r *Recording) isFinalRead(id int) bool {
	return r.FinalReadsAt > 0 && r.Schedule[id-1].At == r.FinalReadsAt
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
	for _, node := range c.nodesThatOweFinalReads() {
		all = append(all, c.checkFinalView(node, writes))
	}
	if all == nil {
		all = append(all, unknown(i18n.New("check.final-reads.none")))
	}
	isAtRisk := func(w acknowledgedWrite) bool { return len(c.run.Faults) == 0 || w.op.Return < c.run.FaultsEnd() }
	if !slices.ContainsFunc(writes, isAtRisk) {
		all = append(all, unknown(i18n.New("check.final-reads.no-write")))
	}
	severity := []verdict.Status{verdict.Holds, verdict.Unknown, verdict.Violated}
	c.add(slices.MaxFunc(all, func(a, b Verdict) int { return slices.Index(severity, a.Status) - slices.Index(severity, b.Status) }))
}

// nodesThatOweFinalReads names the members in the healthy core. Nothing tells when a foreign server has repaired a disk, but the
// final reads leave it the time for recovery.
func (c *runChecker) nodesThatOweFinalReads() (names []string) {
	repaired := *c.run
	repaired.Health.DiskLosses = nil
	for _, id := range repaired.healthyCore(c.run.Duration).nodes {
		isMember := true
		for _, voters := range c.run.Membership.Possible {
			isMember = isMember && slices.Contains(voters, id)
		}
		if isMember {
			names = append(names, c.run.World.Setup().Name(id))
		}
	}
	return names
}

// settledWrites returns the writes that were acknowledged long enough before the final reads, except to keys that are ever deleted.
func (c *runChecker) settledWrites() (writes []acknowledgedWrite) {
	until := int64(c.run.FinalReadsAt - FinalSettleTime(c.expect, c.run.Deadline))
	isDeleted := map[string]bool{}
	for i := range c.run.History {
		op := &c.run.History[i]
		if KindOf(op) == Delete {
			isDeleted[op.Key] = true
		}
		for _, access := range workloads.Accesses(op) {
			if !access.Read && op.Outcome == history.OK && op.Return <= until {
				writes = append(writes, acknowledgedWrite{op, access.Key, access.In})
			}
		}
	}
	return slices.DeleteFunc(writes, func(w acknowledgedWrite) bool { return isDeleted[w.key] })
}

func (c *runChecker) finalViewOf(node string) finalView {
	view := finalView{reads: map[string]*history.Operation{}, values: map[string][]string{}}
	for i := range c.run.History {
		op := &c.run.History[i]
		switch {
		case op.Node != node || !c.run.isFinalRead(op.ID):
		case op.Outcome == history.OK:
			for _, access := range workloads.Accesses(op) {
				view.reads[access.Key] = op
				view.values[access.Key] = access.Out
			}
		case op.Return != history.Never:
			view.failed = op
		}
	}
	return view
}

// checkFinalView returns the verdict on the final reads at one node. A list must have each acknowledged element. A register need only
// have some value, because which one it must have depends on the model.
func (c *runChecker) checkFinalView(node string, writes []acknowledgedWrite) Verdict {
	v := Verdict{Property: property.FinalReads, Status: verdict.Holds, Exercised: uint64(len(writes))}
	view := c.finalViewOf(node)
	var lost []acknowledgedWrite
	for _, w := range writes {
		values := view.values[w.key]
		if view.reads[w.key] == nil {
			v.Status, v.Detail = verdict.Unknown, i18n.New("check.final-reads.unread", "Node", node, "Key", w.key)
		} else if len(values) == 0 || c.expect.Workload == workloads.Lists && !slices.Contains(values, w.value) {
			lost = append(lost, w)
		}
	}
	switch {
	case lost != nil:
		first, last := lost[0], lost[len(lost)-1]
		v.Status, v.Operation = verdict.Violated, view.reads[last.key].ID
		v.Detail = i18n.New("check.final-reads.lost", "Node", node, "Lost", len(lost), "Total", len(writes), "Key", last.key, "Value", last.value,
			"Client", last.op.Client, "From", roundTime(time.Duration(first.op.Return)), "To", roundTime(time.Duration(last.op.Return)))
	case view.failed != nil && c.run.Health.LinksDegraded:
		v.Status, v.Detail = verdict.Unknown, i18n.New("check.liveness.links-degraded")
	case view.failed != nil:
		v.Status, v.Operation = verdict.Violated, view.failed.ID
		v.Detail = i18n.New("check.final-reads.unanswered", "Node", node, "Error", view.failed.Error,
			"For", roundTime(time.Duration(view.failed.Return-view.failed.Invoke)))
	}
	v.Step = c.run.ReturnStep(v.Operation)
	return v
}
