package resource

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/ordered"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/restore"
)

// Store holds the keys that one participant owns, their locks, and the transactions in progress on
// them. It implements commit.Resource.
type Store struct {
	// Committed holds the committed values of the keys that the node owns.
	Committed kv.KV
	// HasDeleted is true once a transaction has deleted a key, which a restore could bring back.
	HasDeleted bool
	// Restoring is the restore that is in progress, or the one that has given the node its keys.
	Restoring restore.State
	// Locks holds the lock of each key that is locked.
	Locks map[string]Lock
	// Branches holds this node's part of each transaction that it has executed and that is not yet
	// decided.
	Branches map[ID]Branch
	// Waiting holds the requests that wait for locks, in order of arrival.
	Waiting []Waiter
	// Sessions holds the answer to each client's last request, for the kv.SessionLimit
	// most recent clients.
	Sessions map[protocols.ClientID]Session
	// ExpiredSessions holds the last request number of each client whose session has expired,
	// sorted by client.
	ExpiredSessions []kv.EndedSession
	// MaxForgottenClient is the highest client ID whose expired session has been forgotten
	// completely. Writes from unknown clients up to this ID are refused, because they may be
	// retries.
	MaxForgottenClient protocols.ClientID
	// Finished holds the decision on each transaction that has finished here, until its coordinator
	// reports that it may be forgotten. The decision is Undecided if the node only read. Many transactions may
	// abort before their coordinator notices that another participant is away, and they stay until that returns.
	Finished map[ID]Decision `cost:"128"`
	// Watermarks holds, for each coordinator, the transactions that it has reported as finished. This
	// node treats them as finished too, except for those that are still in progress here.
	Watermarks map[protocols.NodeID]Watermark
	// Stalled holds the transactions that have held their locks for longer than a timeout, in increasing order.
	Stalled []ID
	// ShouldWake is true if the locks or the waiters have changed since the last call of Wake.
	ShouldWake bool
	// LastSerial is the highest Session.Serial.
	LastSerial uint64
	// Heuristics holds this participant's guesses, until the outcome confirms them or an operator has seen that they were wrong.
	Heuristics map[ID]Heuristic `cost:"1024"`
	// Copies holds the copies that the latest backups have made, oldest first.
	Copies []Copy
	// CopyCount is the number of copies since the node has started.
	CopyCount uint64
	// Incarnation tells this start of the node from all earlier ones, for the names of Copies.
	Incarnation uint64
	// LogEnd is the index after the last record that is known to be durable, for the same purpose. A crash may give later
	// indices to other records.
	LogEnd uint64
}

// Lock lists the transactions that have locked one key. At most one of its fields is set.
type Lock struct {
	// Exclusive is the transaction that holds the write lock, or 0.
	Exclusive ID
	// Shared lists the transactions that hold read locks, in increasing order.
	Shared []ID
}

// NewStore returns a store for the given node. It holds those keys of the initial state that the
// node owns. It returns an error if the initial state is not a *kv.KV.
func NewStore(self protocols.NodeID, ownership Ownership, initial protocols.StateMachine) (Store, error) {
	store, ok := initial.(*kv.KV)
	if !ok {
		return Store{}, fmt.Errorf("the commit protocols need a *kv.KV as their state machine, not a %T", initial)
	}
	s := Store{
		Committed: *kv.NewKV(), Locks: map[string]Lock{}, Branches: map[ID]Branch{},
		Sessions: map[protocols.ClientID]Session{}, Finished: map[ID]Decision{}, Watermarks: map[protocols.NodeID]Watermark{},
		Heuristics: map[ID]Heuristic{},
	}
	for _, key := range slices.Sorted(maps.Keys(store.Values)) {
		if ownership.Owner(key) == self {
			s.Committed.Values[key] = store.Values[key]
		}
	}
	return s, nil
}

// ExecResult is the outcome of trying to lock and tentatively execute a participant's part of a
// transaction.
type ExecResult struct {
	// Wait is true if the request has to wait for locks. When its turn has come,
	// Store.Wake returns the request, and the caller must execute it again.
	Wait bool
	// Vote is the vote that the participant can give. It is empty if Wait is true.
	Vote Vote
	// Refusal is the reason why the participant votes NO, such as a lock conflict.
	Refusal string
	// Results holds the result of each command. For a duplicate, it holds the original results.
	Results []kv.Result
	// Duplicate is true if another transaction has already executed the same client request.
	Duplicate bool
	// Superseded is true if a later request of the same client has been executed, so that the client
	// no longer waits for this one.
	Superseded bool
	// Blocker is a prepared transaction that holds a lock which the request needs, or 0 if there is
	// none.
	Blocker ID
	// Reply is the Request.Reply of the original for a duplicate, and the client's result for a kv.ReadCopy.
	Reply protocols.Result
}

// resultBytesMax limits the results of a transaction, so that they fit into one message with the smallest frame that
// a server allows. Each participant has an equal share, because an acceptor of Paxos Commit sends them all together.
const resultBytesMax = 8 << 20

// rewrittenBytes returns a bound on the size of the values that the commands replace or append to. The log gets a
// copy of each, so a short request could otherwise cost gigabytes, or build a value that no result has room for.
func (s *Store) rewrittenBytes(commands []kv.Command) (bytes int) {
	if len(commands) == 1 && commands[0].Op != kv.Append {
		return 0 // A value of any size can be replaced or deleted.
	}
	for i, c := range commands {
		if isWrite(c) {
			bytes += len(s.Committed.Values[c.Key])
		}
		for j := 0; j <= i && c.Op == kv.Append; j++ {
			if commands[j].Key == c.Key {
				bytes += len(kv.Separator) + len(commands[j].Value)
			}
		}
	}
	return bytes
}

// Execute locks the keys of r, this node's part of a transaction, and executes its commands
// tentatively. The result includes this node's vote. If the vote is Yes or ReadOnly, the
// transaction keeps its locks until it is committed, aborted or released. A duplicate of a request
// that was executed, or that is waiting for locks, gets the same result as the original.
func (s *Store) Execute(r Request) ExecResult {
	if branch, executed := s.Branches[r.Transaction]; executed {
		if r.Reply != nil {
			branch.Reply = r.Reply
			s.Branches[r.Transaction] = branch
		}
		return ExecResult{Vote: s.voteOf(&branch), Results: branch.Results}
	}
	if len(r.Commands) == 1 && r.Commands[0].Op == kv.ReadCopy {
		return ExecResult{Vote: ReadOnly, Reply: s.readCopy(r.Commands[0])}
	}
	if outcome, known := s.CheckDuplicate(&r); known {
		s.CancelWait(r.Transaction) // Its client may have moved on while it waited.
		return outcome
	}
	mayWait, blocked, blocker := s.findConflicts(&r)
	if blocked && mayWait {
		if !s.IsWaiting(r.Transaction) {
			s.Waiting = append(s.Waiting, Waiter{Request: r})
			s.ShouldWake = true
		}
		return ExecResult{Wait: true, Blocker: blocker}
	}
	s.CancelWait(r.Transaction)
	if blocked {
		return ExecResult{Vote: No, Refusal: protocols.Conflict, Blocker: blocker}
	}
	if part, isPart := r.Restore.(restore.Part); isPart {
		if refusal := s.Restoring.Check(part, s.isUsed()); refusal != "" {
			return ExecResult{Vote: No, Refusal: refusal}
		}
	}
	if s.rewrittenBytes(r.Commands) > resultBytesMax {
		return ExecResult{Vote: No, Refusal: protocols.Unsupported}
	}
	shared, exclusive := keysOf(r.Commands)
	branch := Branch{
		Transaction: r.Transaction, StartTime: r.StartTime, Client: r.Client, RequestNumber: r.RequestNumber,
		Participants: r.Participants, Writers: r.Writers, Shared: shared, Exclusive: exclusive, Priority: r.Priority, Restore: r.Restore,
	}
	succeeded := s.applyTentatively(&r, &branch)
	if (kv.TransactionResult{Results: branch.Results}).Size()*len(r.Participants) > resultBytesMax {
		return ExecResult{Vote: No, Refusal: protocols.Unsupported}
	}
	if !succeeded {
		return ExecResult{Vote: No, Refusal: protocols.Declined, Results: branch.Results}
	}
	s.lock(&branch)
	s.Branches[r.Transaction] = branch
	return ExecResult{Vote: s.voteOf(&branch), Results: branch.Results}
}

// voteOf returns this node's vote on b, its executed part of a transaction: ReadOnly if b holds no
// write lock, and Yes otherwise. The vote is Yes even if b changed none of the keys that it locked
// for writing, because its results must be logged to answer a retry.
func (s *Store) voteOf(b *Branch) Vote {
	if len(b.Exclusive) == 0 {
		return ReadOnly
	}
	return Yes
}

// applyTentatively executes the commands of r and undoes them, leaving the store unchanged.
// It saves the results, and the old and new values of the changed keys, in the argument `branch`,
// this participant's state for the transaction. It returns false if a command's condition, such as
// an expected value, fails and so aborts the transaction.
func (s *Store) applyTentatively(r *Request, branch *Branch) bool {
	if IsMark(r.Commands) {
		branch.Results = []kv.Result{s.keepCopy()}
		return true
	} else if r.Restore != nil {
		branch.Results = []kv.Result{{}}
		return true
	}
	images := make([]Image, 0, 4) // With a constant capacity, the slice needs no allocation.
	for _, key := range branch.Exclusive {
		images = append(images, Image{Key: key, Before: valueIn(s.Committed.Values, key)})
	}
	succeeded := true
	branch.Results = slices.Grow(branch.Results, len(r.Commands))
	for _, c := range r.Commands {
		result := s.Committed.Execute(c)
		branch.Results = append(branch.Results, result)
		if r.Conditional && c.Failed(result) {
			succeeded = false
			break
		}
	}
	for _, image := range images {
		image.After = valueIn(s.Committed.Values, image.Key)
		if image.Before != image.After {
			s.setValue(image.Key, image.Before)
			branch.Images = append(branch.Images, image)
		}
	}
	return succeeded
}

// setValue sets the committed value of a key, or removes the key if the value is not present.
func (s *Store) setValue(key string, value Value) {
	if value.Present {
		s.Committed.Values[key] = value.Text
	} else {
		delete(s.Committed.Values, key)
	}
}

// valueIn looks up key in the map values. The result's field Present is false if the key is absent.
func valueIn(values map[string]string, key string) Value {
	text, present := values[key]
	return Value{Text: text, Present: present}
}

// Prepare marks a transaction as prepared at this node, and returns the log record that must be on
// disk before the participant votes YES. It panics if the transaction has not been executed here.
func (s *Store) Prepare(id ID) Prepared {
	branch, executed := s.Branches[id]
	protocols.Assert(executed, "a transaction is executed before it is prepared")
	branch.Prepared = true
	s.Branches[id] = branch
	return Prepared{Branch: branch}
}

// PrepareOnePhase returns the log record that commits a transaction with a single participant. The
// caller force-writes (fsyncs) the record and then passes it to ApplyOnePhase.
func (s *Store) PrepareOnePhase(id ID) OnePhase {
	return OnePhase{Branch: s.Prepare(id).Branch}
}

// RefuseOnePhase returns the log record that aborts r, a transaction with a single participant. The
// argument `refusal` is the reason to give the client. The record must be fsynced before the client
// is told, so that a retry gets the same answer.
func RefuseOnePhase(r *Request, refusal string) OnePhase {
	return OnePhase{Refusal: refusal, Branch: Branch{
		Transaction: r.Transaction, StartTime: r.StartTime, Client: r.Client, RequestNumber: r.RequestNumber, Participants: r.Participants, Prepared: true,
	}}
}

// Resolve commits or aborts a transaction and releases its locks. The decision is remembered even if the
// transaction never ran here, so that a late request cannot start it.
func (s *Store) Resolve(id ID, decision Decision) {
	protocols.Assert(decision.IsFinal(), "a transaction either commits or aborts")
	if branch, executed := s.Branches[id]; executed && decision == Commit {
		s.commitBranch(&branch)
	}
	s.compareGuess(id, decision)
	s.finish(id, decision)
}

// commitBranch commits this node's part (branch) of a transaction. It makes the new values the
// committed ones, and stores the results so that a retry by the client can be answered.
func (s *Store) commitBranch(branch *Branch) {
	for _, image := range branch.Images {
		s.setValue(image.Key, image.After)
		s.HasDeleted = s.HasDeleted || !image.After.Present
		s.Restoring.Abandon()
	}
	if part, isPart := branch.Restore.(restore.Part); isPart {
		s.commitRestore(part)
	}
	if len(branch.Exclusive) > 0 {
		s.updateSession(branch, "")
	}
}

// ApplyOnePhase commits or aborts a transaction in which this node is the only participant. The
// decision is taken from record, which is already on disk.
func (s *Store) ApplyOnePhase(record OnePhase) {
	id := record.Branch.Transaction
	if record.Refusal != "" {
		s.updateSession(&record.Branch, record.Refusal)
		s.Resolve(id, Abort)
		return
	}
	s.Branches[id] = record.Branch // During recovery the branch does not exist yet.
	s.Resolve(id, Commit)
}

// Release discards this node's part of a transaction and frees its locks, or its place among the
// waiters, without recording a commit or an abort.
func (s *Store) Release(id ID) {
	s.CancelWait(id)
	if branch, executed := s.Branches[id]; executed {
		s.unlock(&branch)
		delete(s.Branches, id)
		s.Stalled = slices.DeleteFunc(s.Stalled, func(other ID) bool { return other == id })
		s.ShouldWake = true
	}
}

// ReleaseReadOnly frees the locks of a transaction on which this participant votes read-only, and
// marks it as finished with an unknown decision.
func (s *Store) ReleaseReadOnly(id ID) { s.finish(id, Undecided) }

// finish marks a transaction as finished with the given decision and releases its locks.
func (s *Store) finish(id ID, decision Decision) {
	if !s.Watermarks[id.Coordinator()].Covers(id.Seq()) {
		s.Finished[id] = decision
	}
	s.Release(id)
}

// IsFinished reports whether a transaction has finished at this participant. It also returns the
// decision, or Undecided if the participant never knew it or has forgotten it.
func (s *Store) IsFinished(id ID) (Decision, bool) {
	if _, executed := s.Branches[id]; executed {
		return Undecided, false
	}
	decision, known := s.Finished[id]
	return decision, known || s.Watermarks[id.Coordinator()].Covers(id.Seq())
}

// AdvanceWatermark lets this participant forget old decisions. The given coordinator has finished
// the transactions that watermark covers, so their decisions are dropped. Transactions that are still
// in progress at this participant are not affected.
func (s *Store) AdvanceWatermark(coordinator protocols.NodeID, watermark Watermark) {
	s.Watermarks[coordinator] = s.Watermarks[coordinator].Union(watermark)
	maps.DeleteFunc(s.Finished, func(id ID, _ Decision) bool {
		return id.Coordinator() == coordinator && watermark.Covers(id.Seq())
	})
}

// PreparedBranches returns this node's part of each transaction that is prepared but not yet
// committed or aborted, sorted by ID.
func (s *Store) PreparedBranches() []Branch {
	var prepared []Branch
	for _, id := range slices.Sorted(maps.Keys(s.Branches)) {
		if branch := s.Branches[id]; branch.Prepared {
			prepared = append(prepared, branch)
		}
	}
	return prepared
}

// Locked returns the number of locks that the transaction with the given ID holds at this node. It
// implements commit.Resource.
func (s *Store) Locked(transaction uint64) int {
	branch := s.Branches[ID(transaction)]
	held := 0
	for _, key := range branch.Exclusive {
		if s.Locks[key].Exclusive == ID(transaction) {
			held++
		}
	}
	for _, key := range branch.Shared {
		if slices.Contains(s.Locks[key].Shared, ID(transaction)) {
			held++
		}
	}
	return held
}

// Balance returns the sum of this node's committed values that are integers. Checkers treat these
// as account balances, whose total a transfer must preserve. It implements commit.Resource.
func (s *Store) Balance() int64 {
	return ordered.Sum(s.Committed.Values, parseAmount)
}

// Pending returns the amount by which the sum of this node's integer values will change if the
// transaction commits. Checkers use it to verify that transfers conserve that sum.
func (s *Store) Pending(transaction uint64) int64 {
	sum := int64(0)
	for _, image := range s.Branches[ID(transaction)].Images {
		sum += parseAmount(image.After.Text) - parseAmount(image.Before.Text)
	}
	return sum
}

// parseAmount returns the decimal integer in text, or 0 if text is not an integer.
func parseAmount(text string) int64 {
	// Other values are frequent and may be long, and ParseInt would copy them into an error.
	if text == "" || strings.ContainsFunc(text[1:], func(r rune) bool { return r < '0' || r > '9' }) {
		return 0
	}
	value, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return 0
	}
	return value
}
