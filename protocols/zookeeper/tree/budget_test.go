package tree

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// within executes an operation with a budget.
func (c *client) within(budget Work, o Operation) Outcome {
	batch := BudgetedBatch{Time: c.tree.Time, Entries: []Entry{c.entry(o)}, Budget: budget}
	batch.Entries[0].Allowance = budget
	return c.tree.Apply(batch).(Outcomes)[0]
}

// TestBudgetIsExact checks that a request fails without a trace if it lacks one unit of work, and that the
// work is the same in a tree whose pages are laid out differently.
func TestBudgetIsExact(t *testing.T) {
	build := func(order func([]int)) *client {
		c := openSession(New())
		numbers := make([]int, 200)
		for i := range numbers {
			numbers[i] = i
		}
		order(numbers)
		parts := []Operation{create("/a", 0), create(quotaRoot+"/a", 0), create(quotaRoot+"/a"+limitsNode, 0)}
		for _, i := range numbers {
			parts = append(parts, create(fmt.Sprint("/a/", i), 0))
		}
		c.do(multi(parts...))
		return c
	}
	request := multi(at(Delete, "/a/7"), create(quotaRoot+"/a"+statsNode, 0), create("/a/new", 0))
	work := build(slices.Sort).do(request).Work
	c := build(slices.Reverse)
	before := maps.Collect(c.tree.Nodes.All())
	refused := c.within(work-1, request)
	if got := formatOutcome(refused); got != "[] [] [-127]" || !maps.Equal(maps.Collect(c.tree.Nodes.All()), before) {
		t.Errorf("with too small a budget: %s", got)
	}
	if accepted := c.within(work, request); accepted.Result.Failed() || accepted.Work != work {
		t.Errorf("with a budget of %d: %+v", work, accepted)
	}
}

// TestEphemeralsAreLimited checks that a session cannot own more than its end may cost, also after a
// snapshot, and that deleting makes room.
func TestEphemeralsAreLimited(t *testing.T) {
	const budget = 200_000
	c := openSession(New())
	c.do(create("/a", 0))
	count := 0
	for ; count < 1000 && c.within(budget, create(fmt.Sprint("/a/", count), Ephemeral)).Result.Code == OK; count++ {
	}
	if count < 50 || Work(count)*ephemeralWork > budget || c.tree.EphemeralCount() != count {
		t.Fatalf("the session owns %d znodes", count)
	}
	restored := New()
	restored.Restore(c.tree.Snapshot())
	if !reflect.DeepEqual(restored.Ephemerals, c.tree.Ephemerals) {
		t.Errorf("the index is %+v, and after a snapshot %+v", c.tree.Ephemerals, restored.Ephemerals)
	}
	if done := c.within(budget, multi(at(Delete, "/a/10"), create("/persistent", 0))); done.Result.Failed() {
		t.Errorf("other writes fail: %+v", done.Result)
	}
	if code := c.within(budget, create("/a/10", Ephemeral)).Result.Code; code != OK {
		t.Errorf("after a deletion: %d", code)
	}
	c.within(1, Operation{Op: CloseSession})
	if x := c.tree.Ephemerals; c.tree.Owned.Count+x.Count+len(x.ClosingWork)+len(x.Siblings) > 0 {
		t.Errorf("after the session the index is %+v", x)
	}
}

// TestWritesBelowQuotaAreServed checks that the budget admits a megabyte of writes below an enforced quota,
// which are 32,000 with these paths. The test has a hundredth of both.
func TestWritesBelowQuotaAreServed(t *testing.T) {
	c := openSession(New())
	limits := Operation{Op: Create, Path: quotaRoot + "/m" + limitsNode, Data: "count=-1,bytes=-1=;countHardLimit=9000000", ACL: everybody}
	c.do(multi(create("/m", 0), create(quotaRoot+"/m", 0), limits, create(quotaRoot+"/m"+statsNode, 0)))
	var writes []Operation
	for i := range 320 {
		path := fmt.Sprintf("/m/n%07d", i)
		c.do(Operation{Op: Create, Path: path, Data: strings.Repeat("x", 1000), ACL: everybody})
		writes = append(writes, at(SetData, path))
	}
	batch := Batch{Entries: []Entry{c.entry(multi(writes...))}, EnforceQuotas: true}
	if outcome := c.tree.Execute(BudgetedBatch{Batch: batch, Budget: DefaultBudget / 100}, nil)[0]; outcome.Result.Failed() {
		t.Errorf("the multi fails after %d units of work", outcome.Work)
	}
}

// TestOldPoisonIsCheap checks that a multi which exhausted earlier versions succeeds in a log without
// budgets, as it did for a replica with enough memory.
func TestOldPoisonIsCheap(t *testing.T) {
	const size = 1 << 20
	c := openSession(New())
	c.do(Operation{Op: Create, Path: "/b", Data: strings.Repeat("x", size), ACL: everybody})
	c.do(create(quotaRoot+"/b", 0))
	usage := quotaRoot + "/b" + statsNode
	round := []Operation{create("/b/x", 0), create(usage, 0), at(Delete, usage), at(Delete, "/b/x")}
	request := multi(slices.Repeat(round, 200)...)
	var outcome Outcome
	if bytes := allocated(func() { outcome = c.do(request) }); bytes > 5*size || outcome.Result.Failed() {
		t.Errorf("the Multi allocates %d bytes, and has failed: %v", bytes, outcome.Result.Failed())
	}
}

// TestDeletionSearchHasParts checks that a long search for expired znodes is divided, and misses none.
func TestDeletionSearchHasParts(t *testing.T) {
	const count = 100
	c := openSession(New())
	for i := range count {
		c.do(Operation{Op: CreateTTL, Flags: WithTTL, TTL: 1, Path: fmt.Sprint("/", i, strings.Repeat("x", 50_000)), ACL: everybody})
	}
	first, next := c.tree.DueForDeletion(1<<60, "")
	second, end := c.tree.DueForDeletion(1<<60, next)
	if next == "" || end != "" || len(first)+len(second) != count {
		t.Errorf("the parts find %d and %d znodes", len(first), len(second))
	}
}

func TestQuotaValue(t *testing.T) {
	for text, want := range map[string]int64{
		"count=1,bytes=2": 1, "bytes=2=;count=3=": 3, "countHardLimit=4;count=5": 5, "count=x,count,count=6": 6,
		"": -1, "count": -1, "discount=7": -1, "bytes=count=8": -1, "count=9=9": -1,
	} {
		if got := new(txn).quotaValue(text, "count"); got != want {
			t.Errorf("the count in %q is %d, want %d", text, got, want)
		}
	}
}

// TestDeferredRequestsLeaveNoTrace checks for each kind of small but expensive request that it changes nothing
// until its allowance suffices, and that the attempts before cost less than the last.
func TestDeferredRequestsLeaveNoTrace(t *testing.T) {
	many := func(flags Flags) []Operation { return slices.Repeat([]Operation{create("/n-", flags)}, 5000) }
	large := Operation{Op: Create, Path: "/large", ACL: everybody, Data: strings.Repeat("x", 200_000)}
	for name, test := range map[string]struct {
		before  []Operation
		request Operation
	}{
		"a create below much data":       {[]Operation{large}, create("/large/child", 0)},
		"a recount":                      {many(PersistentSequential), create(quotaRoot+statsNode, 0)},
		"the end of many ephemerals":     {many(EphemeralSequential), Operation{Op: CloseSession}},
		"the end of one below much data": {[]Operation{large, create("/large/own", Ephemeral)}, Operation{Op: CloseSession}},
	} {
		c := openSession(New())
		c.within(DefaultBudget, multi(test.before...))
		before := c.tree.Snapshot()
		batch := BudgetedBatch{Time: c.tree.Time, Entries: []Entry{c.entry(test.request)}, Budget: DefaultBudget}
		var wasted Work
		outcome := c.tree.Execute(batch, nil)[0]
		for outcome.Needs > 0 {
			if !reflect.DeepEqual(c.tree.Snapshot(), before) || outcome.Needs <= batch.Entries[0].Allowance {
				t.Fatalf("%s changes the tree or gets no further: %+v", name, outcome)
			}
			wasted += outcome.Work
			batch.Entries[0].Allowance = outcome.Needs
			outcome = c.tree.Execute(batch, nil)[0]
		}
		if outcome.Result.Failed() || wasted == 0 || wasted > outcome.Work {
			t.Errorf("%s has the code %d and costs %d, after attempts for %d", name, outcome.Result.Code, outcome.Work, wasted)
		}
	}
}

// TestDeferredAttemptsStopAtTheirAllowance checks the steps that can cost far more than the allowance, which is
// all that a batch counts for a deferred attempt.
func TestDeferredAttemptsStopAtTheirAllowance(t *testing.T) {
	attempt := func(c *client, o Operation) Outcome {
		entry := Entry{Session: c.session, Attachment: c.attachment, Number: c.number + 1, Operation: o}
		return c.tree.Execute(BudgetedBatch{Entries: []Entry{entry}, Budget: DefaultBudget}, nil)[0]
	}
	c := openSession(New())
	garbage := Operation{Op: SetData, Path: quotaRoot + "/q" + statsNode, Version: -1, Data: strings.Repeat("count=,bytes=,", 70_000)}
	c.within(DefaultBudget, multi(
		create("/q", 0), create(quotaRoot+"/q", 0), create(quotaRoot+"/q"+limitsNode, 0), create(garbage.Path, 0), garbage,
	))
	var outcome Outcome
	// Each number that cannot be parsed allocates an error.
	if count := testing.AllocsPerRun(1, func() { outcome = attempt(c, create("/q/child", 0)) }); count > 1000 || outcome.Needs == 0 {
		t.Errorf("the attempt below a garbled quota allocates %v times, and needs %d", count, outcome.Needs)
	}

	c = openSession(New())
	guarded, login := create("/guarded", 0), Operation{Op: Authenticate}
	guarded.ACL = nil
	for i := range 1600 {
		guarded.ACL = append(guarded.ACL, ACL{Permissions: All, Identity: Identity{Scheme: "sasl", ID: fmt.Sprint(i)}})
	}
	for i := range 100 {
		login.Identities = append(login.Identities, Identity{Scheme: "sasl", ID: fmt.Sprint("u", i)})
	}
	c.within(DefaultBudget, guarded)
	c.within(DefaultBudget, login)
	if outcome = attempt(c, Operation{Op: SetData, Path: guarded.Path}); outcome.Needs != allowanceGrowth*outcome.Work {
		t.Errorf("the attempt at a long ACL counts as %d, but has cost %d", outcome.Work, outcome.Needs/2)
	}
}

func TestListingOfHugeNamesIsRefused(t *testing.T) {
	const nameBytes = 4 << 20
	ann := openSession(New())
	ann.do(create("/p", 0))
	for i := range maxListBytes/nameBytes + 1 {
		ann.do(create(fmt.Sprint("/p/", i, strings.Repeat("x", nameBytes)), 0))
	}
	parts := ann.tree.Read(ann.session, Operation{Op: MultiRead, Parts: []Operation{at(GetChildren, "/p"), at(GetData, "/p")}}).Parts
	if parts[0].Code != Throttled || parts[1].Code != Throttled {
		t.Errorf("the listing has the code %d, and the next read %d", parts[0].Code, parts[1].Code)
	}
}
