package resource_test

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/kv"
)

var (
	here  = protocols.NodeID(1)
	alone = []protocols.NodeID{1}
	both  = []protocols.NodeID{1, 2}
)

func get(key string) kv.Command { return kv.Command{Op: kv.Get, Key: key} }
func put(key, value string) kv.Command {
	return kv.Command{Op: kv.Put, Key: key, Value: value}
}

func add(key, amount string) kv.Command {
	return kv.Command{Op: kv.Add, Key: key, Value: amount}
}

// request makes request n of a client, begun at n milliseconds.
func request(n uint64, client protocols.ClientID, participants []protocols.NodeID, commands ...kv.Command) resource.Request {
	return resource.Request{
		Transaction: resource.NewID(2, n), StartTime: time.Duration(n) * time.Millisecond, Client: client, RequestNumber: n,
		Participants: participants, Commands: commands, Conditional: len(participants) > 1 || len(commands) > 1,
	}
}

func newStore(t testing.TB, values map[string]string) resource.Store {
	t.Helper()
	s, err := resource.NewStore(here, resource.Ownership{Nodes: alone}, &kv.KV{Values: values})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func expectVote(t *testing.T, o resource.ExecResult, vote resource.Vote, refusal string) {
	t.Helper()
	if o.Vote != vote || o.Refusal != refusal || o.Wait {
		t.Errorf("outcome %+v, want vote %q, refusal %q", o, vote, refusal)
	}
}

func TestExecuteIsTentative(t *testing.T) {
	s := newStore(t, map[string]string{"a": "10"})
	r := request(1, 1, both, add("a", "-3"), put("b", "x"), get("a"))
	o := s.Execute(r)
	expectVote(t, o, resource.Yes, "")
	if o.Results[2].Value != "7" {
		t.Errorf("the transaction does not see its own write: %+v", o.Results)
	}
	if s.Committed.Values["a"] != "10" || len(s.Committed.Values) != 1 {
		t.Errorf("committed too early: %v", s.Committed.Values)
	}
	record := s.Prepare(r.Transaction)
	want := []resource.Image{
		{Key: "a", Before: resource.Value{Text: "10", Present: true}, After: resource.Value{Text: "7", Present: true}},
		{Key: "b", After: resource.Value{Text: "x", Present: true}},
	}
	if !reflect.DeepEqual(record.Branch.Images, want) || !record.Branch.Prepared {
		t.Errorf("record %+v", record)
	}
	if s.Locked(uint64(r.Transaction)) != 2 || s.Pending(uint64(r.Transaction)) != -3 || s.Balance() != 10 {
		t.Errorf("%d locks, %d pending, balance %d", s.Locked(uint64(r.Transaction)), s.Pending(uint64(r.Transaction)), s.Balance())
	}
	again := s.Execute(r)
	expectVote(t, again, resource.Yes, "")
	if !reflect.DeepEqual(again.Results, o.Results) {
		t.Errorf("a repetition has other results: %+v", again)
	}
	s.Resolve(r.Transaction, resource.Commit)
	if s.Committed.Values["a"] != "7" || s.Committed.Values["b"] != "x" || len(s.Locks) != 0 || s.Balance() != 7 {
		t.Errorf("after commit: %+v", s)
	}
}

func TestAbortLeavesNothing(t *testing.T) {
	s := newStore(t, map[string]string{"a": "10"})
	r := request(1, 1, both, add("a", "-3"))
	s.Execute(r)
	s.Prepare(r.Transaction)
	s.Resolve(r.Transaction, resource.Abort)
	if s.Committed.Values["a"] != "10" || len(s.Locks) != 0 || len(s.Branches) != 0 {
		t.Errorf("%+v", s)
	}
	if decision, over := s.IsFinished(r.Transaction); !over || decision != resource.Abort {
		t.Error("the decision is forgotten")
	}
}

func TestConditionsAbortTransactionsOnly(t *testing.T) {
	s := newStore(t, map[string]string{"a": "1"})
	expectVote(t, s.Execute(request(1, 1, both, get("a"), add("a", "-2"))), resource.No, protocols.Declined)
	if len(s.Locks) != 0 || len(s.Branches) != 0 {
		t.Errorf("a NO leaves something: %+v", s)
	}
	o := s.Execute(request(2, 1, alone, add("a", "-2")))
	expectVote(t, o, resource.Yes, "") // to be remembered: a retry must not add
	if o.Results[0].Swapped || o.Results[0].Value != "1" {
		t.Errorf("%+v", o)
	}
}

func TestReadsShareLocks(t *testing.T) {
	s := newStore(t, map[string]string{"a": "1"})
	first, second := request(1, 1, both, get("a")), request(2, 2, both, get("a"))
	expectVote(t, s.Execute(first), resource.ReadOnly, "")
	expectVote(t, s.Execute(second), resource.ReadOnly, "")
	younger := request(3, 3, both, put("a", "2"))
	younger.Transaction = resource.NewID(3, 3)
	expectVote(t, s.Execute(younger), resource.No, protocols.Conflict)
	older := request(1, 4, both, put("a", "3"))
	older.StartTime, older.Transaction = 0, resource.NewID(3, 1)
	if o := s.Execute(older); !o.Wait {
		t.Errorf("the older one must wait: %+v", o)
	}
	s.Release(first.Transaction)
	if free := wake(&s); len(free) != 0 {
		t.Errorf("one reader is left: %+v", free)
	}
	s.Release(second.Transaction)
	free := wake(&s)
	if len(free) != 1 {
		t.Fatalf("no waiting request was resumed: %+v", s)
	}
	expectVote(t, s.Execute(free[0]), resource.Yes, "")
	if len(s.Waiting) != 0 {
		t.Errorf("still waiting: %+v", s.Waiting)
	}
}

func TestWaitDie(t *testing.T) {
	s := newStore(t, nil)
	holder := request(5, 1, both, put("a", "1"))
	s.Execute(holder)
	younger, older := request(6, 2, both, put("a", "2")), request(4, 3, both, put("a", "3"))
	younger.Transaction = resource.NewID(3, 6) // It would wait for a predecessor from its own coordinator.
	single := request(7, 4, alone, get("a"))
	o := s.Execute(younger)
	expectVote(t, o, resource.No, protocols.Conflict)
	if o.Blocker != 0 {
		t.Errorf("the holder is not in doubt: %+v", o)
	}
	s.Prepare(holder.Transaction)
	if o := s.Execute(younger); o.Blocker != holder.Transaction {
		t.Errorf("the holder is in doubt: %+v", o)
	}
	for _, r := range []resource.Request{older, single, older} {
		if o := s.Execute(r); !o.Wait || o.Blocker != holder.Transaction {
			t.Errorf("%v: %+v", r.Transaction, o)
		}
	}
	if len(s.Waiting) != 2 {
		t.Errorf("waiting: %+v", s.Waiting)
	}
	s.Resolve(holder.Transaction, resource.Commit)
	if free := wake(&s); len(free) != 1 || free[0].Transaction != older.Transaction {
		t.Errorf("let in: %+v", free)
	}
	s.Resolve(single.Transaction, resource.Abort)
	if len(s.Waiting) != 1 {
		t.Errorf("an aborted request waits on: %+v", s.Waiting)
	}
}

func TestRetriesAreExecutedOnce(t *testing.T) {
	s := newStore(t, map[string]string{"a": "1"})
	first := request(1, 7, alone, add("a", "1"))
	s.Execute(first)
	record := s.PrepareOnePhase(first.Transaction)
	s.Resolve(first.Transaction, resource.Commit)
	retry := first
	retry.Transaction = resource.NewID(3, 9)
	o := s.Execute(retry)
	if !o.Duplicate || !reflect.DeepEqual(o.Results, record.Branch.Results) || s.Committed.Values["a"] != "2" {
		t.Errorf("retry: %+v", o)
	}
	s.Execute(request(2, 7, alone, put("a", "9")))
	s.Resolve(resource.NewID(2, 2), resource.Commit)
	if o := s.Execute(retry); !o.Superseded {
		t.Errorf("late retry: %+v", o)
	}
	old := request(1, 7, alone, get("a"))
	old.Transaction = resource.NewID(3, 10)
	expectVote(t, s.Execute(old), resource.ReadOnly, "")
	refused := request(3, 7, alone, add("a", "x"))
	s.ApplyOnePhase(resource.RefuseOnePhase(&refused, protocols.Aborted))
	refused.Transaction = resource.NewID(3, 11)
	if o := s.Execute(refused); !o.Duplicate || o.Refusal != protocols.Aborted {
		t.Errorf("retry of a refused request: %+v", o)
	}
}

func TestWatermarkDropsOldDecisions(t *testing.T) {
	s := newStore(t, nil)
	for n := uint64(1); n <= 3; n++ {
		s.Resolve(resource.NewID(2, n), resource.Abort)
	}
	s.Resolve(resource.NewID(3, 1), resource.Abort)
	open := request(2, 1, both, put("a", "1"))
	open.Transaction = resource.NewID(4, 1)
	s.Execute(open)
	s.AdvanceWatermark(2, resource.Watermark{Below: 3})
	s.AdvanceWatermark(2, resource.Watermark{Below: 2}) // an old message
	s.AdvanceWatermark(4, resource.Watermark{Below: 9})
	if len(s.Finished) != 2 {
		t.Errorf("finished: %v", s.Finished)
	}
	for id, want := range map[resource.ID]bool{
		resource.NewID(2, 1): true, resource.NewID(2, 3): true, resource.NewID(2, 4): false, resource.NewID(3, 1): true,
		open.Transaction: false, resource.NewID(4, 8): true,
	} {
		if _, over := s.IsFinished(id); over != want {
			t.Errorf("%v finished: %v, want %v", id, over, want)
		}
	}
	s.Resolve(resource.NewID(2, 2), resource.Abort)
	if len(s.Finished) != 2 {
		t.Errorf("remembered below the watermark: %v", s.Finished)
	}
}

func TestSupersededRequestStopsWaiting(t *testing.T) {
	s := newStore(t, nil)
	holder, waiter, next := request(5, 1, both, put("a", "1")), request(6, 2, alone, put("a", "2")), request(7, 2, alone, put("b", "3"))
	s.Execute(holder)
	s.Execute(waiter)
	s.Execute(next)
	s.Resolve(next.Transaction, resource.Commit)
	s.Resolve(holder.Transaction, resource.Commit)
	for _, r := range wake(&s) {
		s.Execute(r)
	}
	if len(s.Waiting) != 0 {
		t.Errorf("waiting: %+v", s.Waiting)
	}
}

func TestResultsAreLimited(t *testing.T) {
	s := newStore(t, map[string]string{"a": strings.Repeat("x", 3<<20)})
	for i, r := range []resource.Request{
		request(1, 1, alone, get("a"), get("a"), get("a")),
		request(2, 2, both, get("a"), get("a"), put("b", "1")),
		request(3, 3, both, get("a"), get("a"), add("b", "-1")), // A failed condition has results too.
	} {
		if o := s.Execute(r); o.Refusal != protocols.Unsupported || o.Results != nil || len(s.Locks) > 0 {
			t.Errorf("request %d: refusal %q, %d results, %d locks", i+1, o.Refusal, len(o.Results), len(s.Locks))
		}
	}
	if o := s.Execute(request(4, 4, both, get("a"))); o.Vote != resource.ReadOnly {
		t.Errorf("results within the limit were refused: %q", o.Refusal)
	}
}

func wake(s *resource.Store) []resource.Request { return s.Wake(time.Second, time.Second, 2) }

func TestWaiterIsOvertakenOnlyBehindStalledHolder(t *testing.T) {
	for _, later := range []kv.Command{get("a"), put("b", "1")} {
		s := newStore(t, nil)
		holder := request(1, 1, both, get("a"))
		s.Execute(holder)
		s.Execute(request(2, 2, alone, put("a", "1"), get("b")))
		if !s.Execute(request(3, 3, alone, later)).Wait || len(wake(&s)) > 0 {
			t.Errorf("%v overtook a waiter", later)
		}
		s.MarkStalled(holder.Transaction)
		if woken := wake(&s); len(woken) != 1 || s.Execute(woken[0]).Wait {
			t.Errorf("%v waits for a stalled transaction with which it has no conflict", later)
		}
	}
}

func TestYoungerWaitsUnlessThatMayDeadlock(t *testing.T) {
	for _, participants := range [][]protocols.NodeID{alone, both} {
		s := newStore(t, nil)
		holder := request(1, 1, participants, put("a", "1"))
		holder.Transaction = resource.NewID(3, 1)
		s.Execute(holder)
		s.Execute(request(2, 2, alone, put("a", "2"), put("b", "2")))
		if o := s.Execute(request(3, 3, both, put("b", "3"))); o.Wait != (len(participants) == 1) || o.Vote == resource.Yes {
			t.Errorf("behind a waiter for a transaction at %v: %+v", participants, o)
		}
	}
}

func TestLongSlowQueueIsCutShort(t *testing.T) {
	s := newStore(t, nil)
	for n := range uint64(4) {
		s.Execute(request(n+1, 0, alone, put("a", "1")))
	}
	if woken := wake(&s); len(woken) > 0 {
		t.Errorf("refused at once: %+v", woken)
	}
	s.Execute(request(5, 0, alone, get("a")))
	woken := s.Wake(4*time.Second, time.Second, 2)
	if len(woken) != 1 || woken[0].RequestNumber != 4 {
		t.Fatalf("woken: %+v, want the third waiter", woken)
	}
	expectVote(t, s.Execute(woken[0]), resource.No, protocols.Conflict)
}

func TestFewRequestsWaitForStalledTransactions(t *testing.T) {
	s := newStore(t, nil)
	for n, key := range []string{"a", "b", "c", "d"} {
		holder := request(uint64(n+1), 0, both, put(key, "1"))
		s.Execute(holder)
		s.Execute(request(uint64(n+11), 0, alone, get(key)))
		s.MarkStalled(holder.Transaction)
	}
	for _, r := range wake(&s) {
		expectVote(t, s.Execute(r), resource.No, protocols.Conflict)
	}
	if len(s.Waiting) != 2 {
		t.Errorf("%d requests wait", len(s.Waiting))
	}
}

func TestRetryWaitsForItsEarlierAttempt(t *testing.T) {
	s := newStore(t, nil)
	for n := range uint64(4) {
		r := request(n+1, 1, alone, put("a", "1"))
		r.RequestNumber = 1
		s.Execute(r)
	}
	wake(&s)
	s.MarkStalled(resource.NewID(2, 1))
	if woken := s.Wake(time.Minute, time.Second, 2); len(woken) != 1 || !s.Execute(woken[0]).Wait {
		t.Errorf("a request that is being committed was refused: %+v", woken)
	}
}

func TestHigherPriorityWaitsUnlessTheHolderIsStalled(t *testing.T) {
	s := newStore(t, nil)
	holder := request(1, 1, both, put("a", "1"))
	holder.Transaction = resource.NewID(3, 1)
	holder.Priority = 1
	s.Execute(holder)
	r := request(2, 2, both, put("a", "2"))
	r.Priority = 1
	expectVote(t, s.Execute(r), resource.No, protocols.Conflict)
	r.Priority = 2
	if o := s.Execute(r); !o.Wait {
		t.Errorf("with a higher priority: %+v", o)
	}
	s.MarkStalled(holder.Transaction)
	expectVote(t, s.Execute(r), resource.No, protocols.Conflict)
}

func TestRequestDiesIfAnyoneAheadOfItIsOlder(t *testing.T) {
	for _, participants := range [][]protocols.NodeID{alone, both} {
		s := newStore(t, nil)
		s.Execute(request(1, 1, both, put("a", "1")))
		s.Execute(request(3, 3, alone, put("b", "1")))
		s.Execute(request(4, 4, participants, put("b", "2")))
		r := request(2, 2, both, put("a", "2"), put("b", "3"))
		r.Transaction = resource.NewID(3, 2)
		expectVote(t, s.Execute(r), resource.No, protocols.Conflict)
	}
}

func TestMovingQueueIsCutShortAfterOneTimeout(t *testing.T) {
	s := newStore(t, nil)
	for n := range uint64(4) {
		s.Execute(request(n+1, 0, alone, put("a", "1")))
	}
	wake(&s)
	s.Resolve(resource.NewID(2, 1), resource.Commit)
	if woken := s.Wake(2500*time.Millisecond, time.Second, 2); len(woken) != 2 {
		t.Errorf("woken: %+v, want the first waiter and the third", woken)
	}
}

func TestTwoAttemptsDoNotWaitForEachOther(t *testing.T) {
	var attempts [2]resource.Request
	for i := range attempts {
		attempts[i] = request(uint64(i+1), 1, []protocols.NodeID{1, 2}, put("a", "1"))
		attempts[i].RequestNumber = 1
		attempts[i].StartTime = time.Duration(i)
	}
	for holder := range attempts {
		s := newStore(t, nil)
		s.Execute(attempts[holder])
		if got := s.Execute(attempts[1-holder]); got.Wait != (holder == 0) {
			t.Errorf("while attempt %d holds the lock, the other gets %+v", holder+1, got)
		}
	}
}
