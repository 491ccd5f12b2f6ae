package zkmodel

import (
	"slices"
	"strconv"

	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zookeeper/tree"
)

// The model cannot say exactly where a budget ends, so it takes that from a tree of its own, which executes
// the whole log and never loads a snapshot. Every server must then agree with the model, and so refuse the
// same requests without a trace. The model checks the work that this tree counts against the configured
// budget, and against the least that the operation's effect must have cost.

// costMeter counts the work of the committed log.
type costMeter struct {
	// budget is the configured budget of a request, or 0 for none.
	budget tree.Work
	tree   *tree.Tree
}

// newCostMeter returns a meter that starts with the given tree, and changes it.
func newCostMeter(initial *tree.Tree, parameters map[string]string) costMeter {
	microseconds, _ := strconv.Atoi(parameters["requestBudget"])
	return costMeter{budget: tree.Work(microseconds) * 1000, tree: initial}
}

// bill is the cost of one batch.
type bill struct {
	// begun is the number of operations at the start of the batch that were not postponed.
	begun    int
	outcomes tree.Outcomes
	// spent is the work of the operations that have been checked.
	spent tree.Work
}

// execute executes a batch, and returns its cost.
func (m *costMeter) execute(batch *tree.BudgetedBatch) bill {
	b := bill{begun: len(batch.Entries)}
	if outcomes := m.tree.Execute(*batch, nil); len(outcomes) > 0 {
		b.outcomes = outcomes
		b.begun -= outcomes[len(outcomes)-1].Postponed
	}
	return b
}

// outcome returns the outcome of the operation with the given zxid, or nil.
func (b *bill) outcome(zxid int64) *tree.Outcome {
	if at := slices.IndexFunc(b.outcomes, func(o tree.Outcome) bool { return o.Zxid == zxid }); at >= 0 {
		return &b.outcomes[at]
	}
	return nil
}

// isDeferred reports whether a client's request has exceeded its allowance, and so must have no effect.
func (b *bill) isDeferred(e *tree.Entry) bool {
	return slices.ContainsFunc(b.outcomes, func(o tree.Outcome) bool {
		return o.Needs > 0 && o.Session == e.Session && o.Attachment == e.Attachment && o.Number == e.Number
	})
}

// refusedPart returns the number, from 1, of the part at which the client's request with the given zxid
// was refused for its cost, or 0. A request that is not a multi is its own first part.
func (b *bill) refusedPart(zxid int64) int {
	if o := b.outcome(zxid); o != nil && o.Session != 0 {
		return throttledPart(&o.Result)
	}
	return 0
}

// throttledPart is like refusedPart, for a request with the given result.
func throttledPart(result *tree.Result) int {
	if result.Code == tree.Throttled {
		return 1
	}
	return 1 + slices.IndexFunc(result.Parts, func(part tree.Result) bool { return part.Code == tree.Throttled })
}

// executeWithinBudget is like execute, except that a write that would succeed fails if it is refused.
func (t *transaction) executeWithinBudget(o *tree.Operation) tree.Result {
	before := *t
	result := t.execute(o)
	if o.Op != tree.Reconfigure && o.Op != tree.Multi && t.exceedsTreeQuota(o, &before.state) {
		*t = before
		return tree.Result{Op: o.Op, Code: tree.QuotaExceeded}
	}
	if t.refusedAt > 0 && o.Op != tree.Multi && result.Code == tree.OK && !isRead(o.Op) {
		*t = before
		return tree.Result{Op: o.Op, Code: tree.Throttled}
	}
	return result
}

// tryWrite returns the result of a write in the state at the given zxid, and reports whether it changes nothing. got is a
// server's result, which says where the budget ends.
func (c *Checker) tryWrite(client *session, o *tree.Operation, zxid int64, got *tree.Result) (result tree.Result, changesNothing bool) {
	t := transaction{state: *c.stateAt(zxid), zxid: zxid + 1, client: client, enforcesQuotas: c.setup.Parameters["enforceQuota"] == "yes"}
	t.limitTree(c.setup.Parameters)
	if c.meter.budget > 0 {
		t.refusedAt = throttledPart(got)
	}
	result = t.executeWithinBudget(o)
	return result, result.Failed() || o.Op == tree.Sync || o.Op == tree.Multi && len(t.changes) == 0
}

// checkCost checks the cost of an operation that t has executed.
func (c *Checker) checkCost(b *bill, t *transaction, o *tree.Operation) {
	outcome := b.outcome(t.zxid)
	if outcome == nil || c.meter.budget == 0 {
		return
	}
	budget, spentBefore := c.meter.budget, b.spent
	b.spent += outcome.Work
	if outcome.Session == 0 || o.Op == tree.CloseSession || o.Op == tree.Reconfigure { // These cannot be refused.
		return
	}
	least := leastWork(c.stateAt(t.zxid-1), &t.state)
	switch {
	case spentBefore > budget:
		c.violate(i18n.New("zkmodel.batch-over-budget", "Zxid", t.zxid, "Work", int64(spentBefore), "Budget", int64(budget)))
	case least > outcome.Work:
		c.violate(i18n.New("zkmodel.work-not-counted", "Request", describeOperation(o), "Zxid", t.zxid, "Work", int64(outcome.Work), "Least", int64(least)))
	case least > 0 && outcome.Work > budget:
		c.violate(i18n.New("zkmodel.over-budget", "Request", describeOperation(o), "Zxid", t.zxid, "Work", int64(outcome.Work), "Budget", int64(budget)))
	case t.refusedAt > 0 && outcome.Work <= budget && !createsEphemeral(*o):
		c.violate(i18n.New("zkmodel.wrongly-refused", "Request", describeOperation(o), "Zxid", t.zxid, "Work", int64(outcome.Work), "Budget", int64(budget)))
	}
}

// leastWork returns a lower bound on the work of writing the znodes that differ between two states.
func leastWork(before, after *state) (work tree.Work) {
	const perZnode, perByte = 1000, 3
	for _, n := range after.znodes {
		if old := before.get(n.path); old == nil || old.stat != n.stat {
			work += tree.Work(perZnode + perByte*len(n.path))
			if old != nil && old.stat.Mzxid == n.stat.Mzxid { // The data is copied, and is not from the request.
				work += tree.Work(perByte * min(len(old.data), len(n.data)))
			}
		}
	}
	for _, n := range before.znodes {
		if after.get(n.path) == nil {
			work += perZnode
		}
	}
	return work
}

// createsEphemeral reports whether a request may be refused for what it adds to the end of its session.
func createsEphemeral(o tree.Operation) bool {
	return o.Flags == tree.Ephemeral || o.Flags == tree.EphemeralSequential || slices.ContainsFunc(o.Parts, createsEphemeral)
}
