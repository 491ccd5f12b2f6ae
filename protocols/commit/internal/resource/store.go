package resource

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// Store is what one participant owns. It implements protocols.Resource.
type Store struct {
	// Committed holds the values of the keys that the node owns.
	Committed kv.KV
	// Locks holds the keys that are locked.
	Locks map[string]Lock
	// Branches holds the transactions that were executed and not decided.
	Branches map[ID]Branch
	// Waiting holds the requests that wait for locks, in order.
	Waiting []Request
	// Sessions holds the answer to each client's last request, for the kv.SessionLimit
	// most recent clients.
	Sessions map[protocols.ClientID]Session
	// Ended holds what is left of ended sessions, sorted by client.
	Ended []kv.Ended
	// Forgotten is the highest client whose ended session has left no trace.
	Forgotten protocols.ClientID
	// Over holds the decisions on finished transactions whose count is not below their
	// coordinator's watermark: all below it are over. A transaction in which the node only
	// read is Undecided.
	Over       map[ID]Decision
	Watermarks map[protocols.NodeID]uint64
}

// Lock is the lock of one key: Exclusive, or any number of Shared.
type Lock struct {
	Exclusive ID
	Shared    []ID // in growing order
}

// NewStore returns a store that holds a node's own share of a machine's values.
func NewStore(self protocols.NodeID, ownership Ownership, initial protocols.StateMachine) (Store, error) {
	store, ok := initial.(*kv.KV)
	if !ok {
		return Store{}, fmt.Errorf("a participant owns a part of a *kv.KV, given is a %T", initial)
	}
	s := Store{
		Committed: *kv.NewKV(), Locks: map[string]Lock{}, Branches: map[ID]Branch{},
		Sessions: map[protocols.ClientID]Session{}, Over: map[ID]Decision{}, Watermarks: map[protocols.NodeID]uint64{},
	}
	for _, key := range slices.Sorted(maps.Keys(store.Values)) {
		if ownership.Owner(key) == self {
			s.Committed.Values[key] = store.Values[key]
		}
	}
	return s, nil
}

// Outcome is the result of executing a request.
type Outcome struct {
	// Wait: it waits for locks. Resolve or Release will return it when they
	// may be free, to be executed again.
	Wait bool
	// Vote is what the participant would say now; Refusal is why not.
	Vote    Vote
	Refusal string
	// Results are those of the commands; of an Earlier request, the first ones.
	Results []kv.Result
	// Earlier: the client's request was already carried out, as another transaction; this
	// one must not be. Superseded: a later request of the client was carried out: nobody
	// waits for this one's answer.
	Earlier, Superseded bool
	// Blocker is a transaction in doubt whose lock was in the way, 0 if none.
	Blocker ID
}

// Execute executes a request tentatively. With Vote Yes or ReadOnly there is a branch,
// which holds its locks until it is resolved or released; otherwise there is none.
// Repeating an executed or waiting request gives the same outcome.
func (s *Store) Execute(r Request) Outcome {
	if branch, executed := s.Branches[r.Transaction]; executed {
		return Outcome{Vote: s.voteOf(&branch), Results: branch.Results}
	}
	if outcome, known := s.repeated(&r); known {
		return outcome
	}
	shared, exclusive := keysOf(r.Commands)
	waits, blocked, blocker := s.judge(&r, shared, exclusive)
	if blocked && waits {
		if !s.Waits(r.Transaction) {
			s.Waiting = append(s.Waiting, r)
		}
		return Outcome{Wait: true, Blocker: blocker}
	}
	s.Forget(r.Transaction)
	if blocked {
		return Outcome{Vote: No, Refusal: protocols.Conflict, Blocker: blocker}
	}
	branch := Branch{
		Transaction: r.Transaction, Begun: r.Begun, Client: r.Client, Number: r.Number,
		Participants: r.Participants, Voters: r.Voters, Shared: shared, Exclusive: exclusive,
	}
	if !s.perform(&r, &branch) {
		return Outcome{Vote: No, Refusal: protocols.Declined, Results: branch.Results}
	}
	s.lock(&branch)
	s.Branches[r.Transaction] = branch
	return Outcome{Vote: s.voteOf(&branch), Results: branch.Results}
}

// voteOf: a branch that locks nothing exclusively can change nothing. One that
// could, and did not, is remembered all the same: a retry must get its answer.
func (s *Store) voteOf(b *Branch) Vote {
	if len(b.Exclusive) == 0 {
		return ReadOnly
	}
	return Yes
}

// perform executes the commands on what they touch and keeps the images. It reports false
// if a failed condition aborts the transaction.
func (s *Store) perform(r *Request, branch *Branch) bool {
	tried := kv.KV{Values: map[string]string{}}
	for _, c := range r.Commands {
		if value, found := s.Committed.Values[c.Key]; found {
			tried.Values[c.Key] = value
		}
	}
	for _, c := range r.Commands {
		result := tried.Apply(c).(kv.Result)
		branch.Results = append(branch.Results, result)
		if r.Conditional && c.Refused(result) {
			return false
		}
	}
	for _, key := range branch.Exclusive {
		image := Image{Key: key, Before: valueIn(s.Committed.Values, key), After: valueIn(tried.Values, key)}
		if image.Before != image.After {
			branch.Images = append(branch.Images, image)
		}
	}
	return true
}

func valueIn(values map[string]string, key string) Value {
	text, present := values[key]
	return Value{Text: text, Present: present}
}

// Prepare binds the participant to a branch and returns the record that must be forced
// before it sends its YES.
func (s *Store) Prepare(id ID) Prepared {
	branch, executed := s.Branches[id]
	if !executed {
		panic(fmt.Sprintf("resource: transaction %v is prepared without being executed", id))
	}
	branch.Prepared = true
	s.Branches[id] = branch
	return Prepared{Branch: branch}
}

// Alone returns the record to be forced before a branch without other
// participants is committed.
func (s *Store) Alone(id ID) Finished {
	return Finished{Branch: s.Prepare(id).Branch}
}

// RefuseAlone returns the record to be forced before the client of a request
// without other participants is refused for good.
func RefuseAlone(r *Request, refusal string) Finished {
	return Finished{Refusal: refusal, Branch: Branch{
		Transaction: r.Transaction, Begun: r.Begun, Client: r.Client, Number: r.Number, Participants: r.Participants, Prepared: true,
	}}
}

// Resolve applies a decision and returns the requests that may now get their locks, to be
// executed again, oldest first. The participant needs no branch: the decision is
// remembered, so that a late request cannot begin one.
func (s *Store) Resolve(id ID, decision Decision) []Request {
	if decision != Commit && decision != Abort {
		panic(fmt.Sprintf("resource: transaction %v is resolved to %q", id, decision))
	}
	if branch, executed := s.Branches[id]; executed && decision == Commit {
		s.write(&branch)
	}
	return s.end(id, decision)
}

// write makes the images the committed values, and remembers the answer.
func (s *Store) write(branch *Branch) {
	for _, image := range branch.Images {
		if image.After.Present {
			s.Committed.Values[image.Key] = image.After.Text
		} else {
			delete(s.Committed.Values, image.Key)
		}
	}
	if len(branch.Exclusive) > 0 {
		s.remember(branch, "")
	}
}

// Finish carries out the commit or the refusal that a record has put on disk.
func (s *Store) Finish(record Finished) []Request {
	id := record.Branch.Transaction
	if record.Refusal != "" {
		s.remember(&record.Branch, record.Refusal)
		return s.Resolve(id, Abort)
	}
	s.Branches[id] = record.Branch // it is not there yet in recovery
	return s.Resolve(id, Commit)
}

// Release ends a branch without recording an outcome, and returns the requests that may now
// get their locks.
func (s *Store) Release(id ID) []Request {
	branch, executed := s.Branches[id]
	if !executed {
		return nil
	}
	s.unlock(&branch)
	delete(s.Branches, id)
	freed := func(c kv.Command) bool {
		return slices.Contains(branch.Exclusive, c.Key) || slices.Contains(branch.Shared, c.Key)
	}
	var free []Request
	for _, r := range s.Waiting {
		if slices.ContainsFunc(r.Commands, freed) {
			free = append(free, r)
		}
	}
	return free
}

// Leave ends the branch of a participant that has only read, and so need not know
// how the transaction is decided: it is over here, and undecided. It returns the
// requests that may now get their locks.
func (s *Store) Leave(id ID) []Request { return s.end(id, Undecided) }

func (s *Store) end(id ID, decision Decision) []Request {
	s.Forget(id)
	if id.Count() >= s.Watermarks[id.Coordinator()] {
		s.Over[id] = decision
	}
	return s.Release(id)
}

// IsOver reports whether a transaction is over at this participant, and how it
// was decided if that is still known.
func (s *Store) IsOver(id ID) (Decision, bool) {
	if _, executed := s.Branches[id]; executed {
		return Undecided, false
	}
	decision, known := s.Over[id]
	return decision, known || id.Count() < s.Watermarks[id.Coordinator()]
}

// Advance takes note that all transactions of a coordinator with counts below
// the watermark are over and need not be remembered one by one. What is under
// way here stays.
func (s *Store) Advance(coordinator protocols.NodeID, watermark uint64) {
	if watermark <= s.Watermarks[coordinator] {
		return
	}
	s.Watermarks[coordinator] = watermark
	maps.DeleteFunc(s.Over, func(id ID, _ Decision) bool {
		return id.Coordinator() == coordinator && id.Count() < watermark
	})
}

// Undecided returns the branches that are prepared, by ID.
func (s *Store) Undecided() []Branch {
	var undecided []Branch
	for _, id := range slices.Sorted(maps.Keys(s.Branches)) {
		if branch := s.Branches[id]; branch.Prepared {
			undecided = append(undecided, branch)
		}
	}
	return undecided
}

// Locked implements protocols.Resource: it looks into the lock table itself.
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

// Balance implements protocols.Resource.
func (s *Store) Balance() int64 {
	sum := int64(0)
	for _, key := range slices.Sorted(maps.Keys(s.Committed.Values)) {
		sum += number(s.Committed.Values[key])
	}
	return sum
}

// Pending implements protocols.Resource.
func (s *Store) Pending(transaction uint64) int64 {
	sum := int64(0)
	for _, image := range s.Branches[ID(transaction)].Images {
		sum += number(image.After.Text) - number(image.Before.Text)
	}
	return sum
}

// number is the whole number that a text holds, else 0.
func number(text string) int64 {
	value, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return 0
	}
	return value
}

// keysOf returns the keys of commands, each once: those that are only read, and
// the others.
func keysOf(commands []kv.Command) (shared, exclusive []string) {
	for _, c := range commands {
		if c.Op != kv.Get && !slices.Contains(exclusive, c.Key) {
			exclusive = append(exclusive, c.Key)
		}
	}
	for _, c := range commands {
		if c.Op == kv.Get && !slices.Contains(exclusive, c.Key) && !slices.Contains(shared, c.Key) {
			shared = append(shared, c.Key)
		}
	}
	return shared, exclusive
}

// judge reports whether other transactions' locks block a request, whether it may wait for
// them, and one blocker that is in doubt.
func (s *Store) judge(r *Request, shared, exclusive []string) (waits, blocked bool, blocker ID) {
	waits = true
	meet := func(holder ID) {
		if holder == 0 {
			return
		}
		branch := s.Branches[holder]
		blocked = true
		waits = waits && (r.alone() || before(r.Begun, r.Transaction, branch.Begun, branch.Transaction))
		if branch.Prepared {
			blocker = holder
		}
	}
	for _, key := range shared {
		meet(s.Locks[key].Exclusive)
	}
	for _, key := range exclusive {
		lock := s.Locks[key]
		meet(lock.Exclusive)
		for _, holder := range lock.Shared {
			meet(holder)
		}
	}
	return waits, blocked, blocker
}

// lock takes a branch's locks, which are free of conflicts.
func (s *Store) lock(b *Branch) {
	for _, key := range b.Exclusive {
		s.Locks[key] = Lock{Exclusive: b.Transaction}
	}
	for _, key := range b.Shared {
		holders := slices.Clone(s.Locks[key].Shared)
		at, _ := slices.BinarySearch(holders, b.Transaction)
		s.Locks[key] = Lock{Shared: slices.Insert(holders, at, b.Transaction)}
	}
}

func (s *Store) unlock(b *Branch) {
	for _, key := range b.Exclusive {
		delete(s.Locks, key)
	}
	for _, key := range b.Shared {
		holders := slices.DeleteFunc(slices.Clone(s.Locks[key].Shared), func(id ID) bool { return id == b.Transaction })
		if len(holders) == 0 {
			delete(s.Locks, key)
		} else {
			s.Locks[key] = Lock{Shared: holders}
		}
	}
}

// Waits reports whether a request waits for locks.
func (s *Store) Waits(id ID) bool {
	return slices.ContainsFunc(s.Waiting, func(r Request) bool { return r.Transaction == id })
}

// Forget removes a request from the waiting list.
func (s *Store) Forget(id ID) {
	s.Waiting = slices.DeleteFunc(s.Waiting, func(r Request) bool { return r.Transaction == id })
}
