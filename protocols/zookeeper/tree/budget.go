package tree

import (
	"math"
	"strings"

	"quorumlab/protocols"
)

// Work measures the cost of operations. A unit is at most about a nanosecond of processor time, or a
// fifth of a byte of memory. It depends only on the znodes, the session and the request, never on the
// layout of a replica's memory.
type Work int64

// These are the costs of an operation's steps. They decide which requests fail, so they are part of the
// format of the log: other values need a new command in the place of BudgetedBatch.
const (
	// partWork is the cost of a request or of one part of it, with its result.
	partWork Work = 1000
	// lookupWork and storeWork are the costs of finding and of writing a small znode.
	lookupWork Work = 600
	storeWork  Work = 1200
	// byteWork is the cost of a byte that is copied or parsed.
	byteWork Work = 5
	// descendantWork is the cost of counting one small znode.
	descendantWork Work = 150
	// maxFirstCountWork is the most that a request pays for its first count, which is one pass over the tree.
	maxFirstCountWork = 1_000_000 * descendantWork
	// entryWork is the cost of decoding an entry of an ACL, comparisonWork that of comparing it with an
	// identity, and addressWork that of parsing its network.
	entryWork      Work = 15
	comparisonWork Work = 16
	addressWork    Work = 200
	// requestedEntryWork is the cost of validating an entry of a requested ACL.
	requestedEntryWork Work = 300
	// ephemeralWork is the cost of deleting a small znode at the end of its session, and parentWork is
	// added for each parent of those znodes.
	ephemeralWork Work = 1750
	parentWork    Work = 3500
	// closingReserve is what the end of a session may cost beyond the budget, before it leaves the rest of
	// its ephemeral znodes to another operation.
	closingReserve Work = 50_000_000
	// quotaSearchReserve is what the search for a path's quota may cost even if the budget is spent.
	quotaSearchReserve Work = 10_000_000
	// allowancePerByte of Operation.Size, and allowancePerPart, cover what a large request usually costs.
	allowancePerByte Work = 6
	allowancePerPart Work = 5000
	// allowanceGrowth is the factor by which an allowance grows from one attempt to the next.
	allowanceGrowth = 8
)

// usualPathBytes is the length of a path up to which ephemeralWork covers all but one of its three copies.
const usualPathBytes = 128

// DefaultBudget is the budget of a request on a real server. It suffices for a multi of a megabyte that
// creates or deletes small znodes, and lets a session own 100,000 ephemeral znodes with paths of 35 bytes.
const DefaultBudget Work = 200_000_000

// changeWork returns the cost of looking for the watches on all ancestors of a path.
func changeWork(path string) Work {
	return Work(strings.Count(path, "/")) * Work(20+len(path)/16)
}

// BudgetedBatch is a Batch whose cost is limited. Servers propose no other, but a log of format 7 may hold
// a plain Batch.
type BudgetedBatch struct {
	Batch
	// Budget limits the work of each request. One that needs more fails with Throttled and changes
	// nothing. 0 means no limit.
	Budget Work
	// TreeQuota limits Tree.Bytes. A request that would enlarge the tree beyond it fails with QuotaExceeded.
	// 0 means no limit.
	TreeQuota int64
	// LockReserve is how far the znodes of locks and elections may take the tree beyond TreeQuota. Older logs have 0.
	LockReserve int64
}

// BatchOf returns the batch that a command is, and reports whether it is one. A plain Batch has no budget of its own.
func BatchOf(command protocols.Command) (BudgetedBatch, bool) {
	if plain, ok := command.(Batch); ok {
		return BudgetedBatch{Batch: plain}, true
	}
	batch, ok := command.(BudgetedBatch)
	return batch, ok
}

// BatchShare returns the work after which a batch with this budget begins no further request. The rest
// is postponed, so no request fails for what others have cost.
func (budget Work) BatchShare() Work { return budget / 8 }

// BaseAllowance returns the work that any request may cost at its first attempt: that of a hundred ordinary
// writes, with the default budget.
func (budget Work) BaseAllowance() Work { return budget / 400 }

// Allowance returns the work after which an attempt to execute a client's request is given up, unless it is the
// whole budget. The cost of a small request is not known in advance. This bound on it is, so a server can let
// cheap requests pass expensive ones.
func (budget Work) Allowance(e *Entry) Work {
	allowance := max(e.Allowance, budget.usualWork(&e.Operation))
	if allowance > budget/16 { // An attempt in vain would add too much to the request's cost.
		return budget
	}
	return allowance
}

// usualWork returns the most that a request of this size costs on an ordinary tree.
func (budget Work) usualWork(o *Operation) Work {
	return budget.BaseAllowance() + Work(o.Size())*allowancePerByte + Work(1+len(o.Parts))*allowancePerPart
}

// endsAfter reports whether the batch postpones its remaining operations once it has cost spent.
func (b *BudgetedBatch) endsAfter(spent Work) bool {
	return b.Budget > 0 && spent > b.Budget.BatchShare()
}

// isOverBudget reports whether the operation costs too much, or makes the end of its session cost too
// much. The end of a session cannot be refused.
func (c *txn) isOverBudget() bool {
	if c.budget == 0 {
		return false
	}
	return c.work > c.budget || c.exceedsAllowance() || c.addedClosingWork > 0 && c.Ephemerals.ClosingWork[c.session]+c.addedClosingWork > c.budget
}

// exceedsAllowance reports whether the operation must be deferred.
func (c *txn) exceedsAllowance() bool { return c.allowance < c.budget && c.work > c.allowance }

// workUntilDeferral returns how much more the operation may cost without being deferred.
func (c *txn) workUntilDeferral() Work {
	if c.allowance < c.budget {
		return c.allowance - c.work
	}
	return math.MaxInt64
}

// deferral returns the outcome of an operation that must be submitted again. If that has exceeded its allowance, the outcome has
// only that much work, so every step whose cost depends on the tree must stop at the allowance, or be counted before it is done.
func (c *txn) deferral(e *Entry) Outcome {
	deferred := Outcome{Session: e.Session, Attachment: e.Attachment, Number: e.Number, Work: c.work, Needs: max(1, e.Allowance)}
	if c.exceedsAllowance() {
		deferred.Work, deferred.Needs = c.allowance, min(c.budget, max(allowanceGrowth*c.allowance, 2*c.work))
	}
	return deferred
}
