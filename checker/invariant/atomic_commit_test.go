package invariant_test

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"quorumlab/checker/verdict"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/commit"
	"quorumlab/sim"
)

// fakeParticipant is a commit.Participant whose locks and balance the test sets directly.
type fakeParticipant struct {
	idleNode
	locks   map[uint64]int
	balance int64
	pending map[uint64]int64
}

func (v *fakeParticipant) Resource() commit.Resource { return v }
func (v *fakeParticipant) Locked(t uint64) int       { return v.locks[t] }
func (v *fakeParticipant) Balance() int64            { return v.balance }
func (v *fakeParticipant) Pending(t uint64) int64    { return v.pending[t] }

// withParticipant returns a step before which the node is up, is a fakeParticipant, and has been
// modified by change.
func withParticipant(node protocols.NodeID, a testStep, change func(v *fakeParticipant)) testStep {
	earlier := a.prepare
	a.prepare = func(w *sim.World) {
		if earlier != nil {
			earlier(w)
		}
		v, ok := w.Nodes[node-1].Node.(*fakeParticipant)
		if !ok {
			v = &fakeParticipant{locks: map[uint64]int{}, pending: map[uint64]int64{}, balance: 100}
			w.Nodes[node-1].Node = v
		}
		w.Nodes[node-1].Up = true
		change(v)
	}
	return a
}

func bootsParticipant(node protocols.NodeID) testStep {
	return withParticipant(node, boots(node), func(*fakeParticipant) {})
}

// decidesHeuristically returns a step in which a participant decides without the coordinator.
func decidesHeuristically(node protocols.NodeID, number uint64, text string) testStep {
	a := decides(node, number, text)
	a.effects = slices.Insert(a.effects, 0, protocols.Effect(protocols.Note{Kind: protocols.Heuristic, Slot: number, Text: text}))
	return a
}

// reportsDamage returns a step in which a node reports that a heuristic decision was wrong.
func reportsDamage(node protocols.NodeID, number uint64, text string) testStep {
	return does(node, protocols.Note{Kind: protocols.HeuristicDamage, Slot: number, Text: text})
}

func startsTxn(node protocols.NodeID, number uint64, participants ...protocols.NodeID) testStep {
	return does(node, protocols.Note{
		Kind: protocols.TxnStarted, Slot: number, Value: protocols.TxnInfo{Client: 1, Request: 1, Participants: participants},
	})
}

// votes returns a step in which a participant votes, holding the given number of locks for a
// transfer of the given amount.
func votes(node protocols.NodeID, number uint64, vote string, locks int, amount int64) testStep {
	a := does(node, protocols.Note{Kind: protocols.Voted, Slot: number, Text: vote})
	a.event = protocols.Persisted{}
	return withParticipant(node, a, func(v *fakeParticipant) {
		if locks > 0 {
			v.locks[number], v.pending[number] = locks, amount
		}
	})
}

// decides returns a step in which a participant decides, applies the outcome and releases its
// locks.
func decides(node protocols.NodeID, number uint64, decision string) testStep {
	a := announces(node, number, decision)
	return withParticipant(node, a, func(v *fakeParticipant) {
		if decision == protocols.Commit {
			v.balance += v.pending[number]
		}
		delete(v.locks, number)
		delete(v.pending, number)
	})
}

// announces returns a step in which a coordinator decides without touching any locks or balances.
func announces(node protocols.NodeID, number uint64, decision string) testStep {
	a := does(node, protocols.Note{Kind: protocols.Decided, Slot: number, Text: decision})
	a.event = protocols.Received{}
	return a
}

func timesOut(node protocols.NodeID, number uint64) testStep {
	a := does(node)
	a.event = protocols.TimerFired{Timer: protocols.Timer{Name: "vote", Key: number}}
	return a
}

func crashes(node protocols.NodeID) testStep {
	return testStep{prepare: func(w *sim.World) { w.Nodes[node-1].Up = false }, stopped: node}
}

// advanceTo returns a step that sets the time to the given number of milliseconds.
func advanceTo(ms int) testStep {
	return testStep{prepare: func(w *sim.World) { w.Now = time.Duration(ms) * time.Millisecond }}
}

func invokes(c protocols.Command) testStep {
	return testStep{client: sim.ClientStep{Client: 1, Command: c, Invoked: true}}
}

// transferCommand is a command that preserves the sum of all balances.
type transferCommand struct{}

func (transferCommand) PreservesBalance() bool { return true }

const (
	yes, no, reads    = protocols.VoteYes, protocols.VoteNo, protocols.VoteReadOnly
	commitText, abort = protocols.Commit, protocols.Abort
	tx1               = 1<<48 | 1
)

// preparedTransfer returns a run in which n1 coordinates a transfer between n1 and n2, up to both
// YES votes.
func preparedTransfer() []testStep {
	return []testStep{
		bootsParticipant(1), bootsParticipant(2), bootsParticipant(3), invokes(transferCommand{}), startsTxn(1, tx1, 1, 2),
		votes(1, tx1, yes, 1, -5), votes(2, tx1, yes, 2, 5),
	}
}

// correctCommitment returns a run that exercises and satisfies every invariant of atomic
// commitment.
func correctCommitment() []testStep {
	return append(
		preparedTransfer(), announces(1, tx1, commitText), decides(1, tx1, commitText), crashes(2), withParticipant(2, boots(2), func(*fakeParticipant) {}), decides(2, tx1, commitText),
		startsTxn(2, 7, 1, 3), votes(1, 7, reads, 0, 0), votes(3, 7, no, 0, 0), decides(2, 7, abort),
		startsTxn(3, 8, 2, 3), votes(3, 8, yes, 1, 3), timesOut(3, 8), votes(2, 8, yes, 1, -3), announces(3, 8, abort), decides(3, 8, abort),
		decides(2, 8, abort),
		// A NO that was never heard may become a YES.
		startsTxn(3, 6, 1, 3), votes(1, 6, yes, 1, 0), votes(3, 6, no, 0, 0), votes(3, 6, yes, 1, 0), announces(3, 6, commitText), decides(3, 6, commitText),
		decidesHeuristically(1, 6, commitText), advanceTo(5000),
	)
}

func brokenCommitments() []brokenRun {
	unlocked := func(v *fakeParticipant) { delete(v.locks, tx1) }
	return []brokenRun{
		{
			"two outcomes",
			append(preparedTransfer(), announces(1, tx1, commitText), crashes(1), decides(2, tx1, abort)),
			[]string{"ac1", "conservation"},
			10,
			"ac1.split(Txn=1.1, Node=n2, Outcome=abort, Peer=n1, PeerOutcome=commit, Step=8)",
		},
		{
			"a node that changes its mind",
			append(preparedTransfer(), crashes(2), withParticipant(2, boots(2), func(*fakeParticipant) {}), decides(2, tx1, abort), decides(2, tx1, commitText)),
			[]string{"ac2", "ac1", "conservation"},
			11,
			"ac2.reversed(Txn=1.1, Node=n2, Outcome=commit, EarlierOutcome=abort, Step=10)",
		},
		{
			"committed before all have voted",
			[]testStep{startsTxn(1, tx1, 1, 2), votes(1, tx1, yes, 1, 0), announces(1, tx1, commitText), votes(2, tx1, yes, 1, 0)},
			[]string{"ac3"},
			3,
			"ac3.missing-vote(Node=n1, Txn=1.1, Participant=n2)",
		},
		{
			"committed against a NO",
			[]testStep{startsTxn(1, 9, 1, 2), votes(1, 9, yes, 1, 0), votes(2, 9, no, 0, 0), announces(1, 9, commitText)},
			[]string{"ac3"},
			4,
			"ac3.voted-no(Node=n1, Txn=9, Participant=n2, Step=3)",
		},
		{
			"committed out of nowhere",
			[]testStep{announces(1, tx1, commitText)},
			[]string{"ac3"},
			1,
			"ac3.not-started(Node=n1, Txn=1.1)",
		},
		{
			"aborted for no reason",
			append(preparedTransfer(), announces(1, tx1, abort)),
			[]string{"ac4"},
			8,
			"ac4.needless-abort(Node=n1, Txn=1.1, Participants=node-set(Nodes=list.comma(n1, n2)))",
		},
		{
			"in doubt for ever",
			append(preparedTransfer(), announces(1, tx1, commitText), decides(1, tx1, commitText), crashes(3), bootsParticipant(3), advanceTo(5000)),
			[]string{"ac5"},
			12,
			"ac5.undecided(Node=n2, Txn=1.1, Step=7, Time=5s, FaultEnd=11ms)",
		},
		{
			"executed and forgotten",
			[]testStep{
				bootsParticipant(1), bootsParticipant(2), bootsParticipant(3), startsTxn(1, tx1, 1, 2), votes(1, tx1, no, 0, 0), decides(1, tx1, abort), crashes(3), bootsParticipant(3),
				withParticipant(2, advanceTo(5000), func(v *fakeParticipant) { v.locks[tx1] = 2 }),
			},
			[]string{"ac5"},
			9,
			"ac5.locks-held(Node=n2, Txn=1.1, Count=2, Time=5s, FaultEnd=8ms)",
		},
		{
			"unreported heuristic damage",
			append(preparedTransfer(), announces(1, tx1, commitText), decides(1, tx1, commitText), decidesHeuristically(2, tx1, abort), advanceTo(5000)),
			[]string{"heuristic-damage", "ac1", "conservation"},
			11,
			"still-pending(Time=5s, Pending=commit.damage.unreported(Node=n2, Transaction=1.1, Step=10, Heuristic=commit.decision.abort(), Decision=commit.decision.commit()))",
		},
		{
			"damage where there is none",
			append(preparedTransfer(), announces(1, tx1, commitText), decides(1, tx1, commitText), decidesHeuristically(2, tx1, commitText), reportsDamage(2, tx1, abort)),
			[]string{"heuristic-damage"},
			11,
			"commit.damage.wrong-decision(Node=n2, Transaction=1.1, Reported=commit.decision.abort(), Decision=commit.decision.commit())",
		},
		{
			"locks lost at a restart",
			append(preparedTransfer(), crashes(2), withParticipant(2, boots(2), unlocked)),
			[]string{"in-doubt-locks"},
			9,
			"in-doubt-locks.released(Node=n2, Txn=1.1, Held=0, Needed=2, Step=7)",
		},
		{
			"money made",
			append(preparedTransfer(), announces(1, tx1, commitText), decides(2, tx1, commitText), withParticipant(1, decides(1, tx1, commitText), func(v *fakeParticipant) { v.balance += 5 })),
			[]string{"conservation"},
			10,
			"conservation.changed(Sum=305, Initial=300)",
		},
		{
			"money made, where one node holds no accounts",
			append(slices.Delete(preparedTransfer(), 2, 3), announces(1, tx1, commitText), decides(2, tx1, commitText), withParticipant(1, decides(1, tx1, commitText), func(v *fakeParticipant) { v.balance += 5 })),
			[]string{"conservation"},
			9,
			"conservation.changed(Sum=205, Initial=200)",
		},
	}
}

// A heuristic decision is no violation if it is right, if its damage is reported, or if the report
// is not yet due.
func TestReportedDamageHolds(t *testing.T) {
	alike := append(preparedTransfer(), announces(1, tx1, commitText), decides(1, tx1, commitText))
	for name, acts := range map[string][]testStep{
		"reported":       append(slices.Clone(alike), decidesHeuristically(2, tx1, abort), reportsDamage(2, tx1, commitText), reportsDamage(1, tx1, commitText), advanceTo(5000)),
		"right":          append(slices.Clone(alike), decidesHeuristically(2, tx1, commitText), advanceTo(5000)),
		"still too soon": append(slices.Clone(alike), decidesHeuristically(2, tx1, abort), advanceTo(40)),
	} {
		want := map[string]uint64{"reported": 2, "right": 2}[name]
		if f := checkRun(t, acts)["heuristic-damage"]; f.Status != verdict.Holds || f.Exercised != want {
			t.Errorf("%s: %+v", name, f)
		}
	}
}

// A decision is not required while a node is down or halted, while a link is cut, or soon after a
// fault. While a fault lasts, a participant that waits leaves the property without evidence.
func TestTerminationIsNotDemandedTooEarly(t *testing.T) {
	stuck := append(preparedTransfer(), announces(1, tx1, commitText), decides(1, tx1, commitText), crashes(3))
	halts := does(3, protocols.Note{Kind: protocols.Halted, Text: "damaged"})
	cut := testStep{fault: &sim.Fault{Kind: sim.CutLinks, Cut: "p", Pairs: network.Isolate(3, 2)}}
	patient := testStep{prepare: func(w *sim.World) {
		w.Setup().Protocol.Lab.SettleTicks = func(map[string]string) int { return 100_000 }
	}}
	for name, acts := range map[string][]testStep{
		"a node is down":     append(slices.Clone(stuck), advanceTo(5000)),
		"too early":          append(slices.Clone(stuck), bootsParticipant(3), advanceTo(40)),
		"a node has halted":  append(slices.Clone(stuck), bootsParticipant(3), halts, advanceTo(5000)),
		"a link is cut":      append(slices.Clone(stuck), bootsParticipant(3), cut, advanceTo(5000)),
		"a long SettleTicks": append(slices.Clone(stuck), bootsParticipant(3), patient, advanceTo(5000)),
	} {
		isHealthy := name == "too early" || name == "a long SettleTicks"
		if f := checkRun(t, acts)["ac5"]; f.Status != verdict.Holds || f.IsVacuous() == isHealthy {
			t.Errorf("%s: %+v", name, f)
		}
	}
}

// A slow disk is an excuse until its last slow fsync has returned, and no longer.
func TestTerminationIsDemandedAfterASlowFsync(t *testing.T) {
	slows := testStep{
		fault:   &sim.Fault{Kind: sim.SlowDisk, Node: 1, By: time.Minute},
		prepare: func(w *sim.World) { w.Nodes[0].Disk.Syncing = 1 },
	}
	ends := testStep{fault: &sim.Fault{Kind: sim.SlowDisk, Node: 1}}
	returns := testStep{choice: sim.Choice{Kind: sim.Sync, Node: 1}}
	for name, test := range map[string]struct {
		acts []testStep
		want verdict.Status
	}{
		"the disk is slow":       {[]testStep{slows}, verdict.Holds},
		"the fsync is under way": {[]testStep{slows, ends}, verdict.Holds},
		"the fsync has returned": {[]testStep{slows, ends, returns}, verdict.Violated},
	} {
		if f := checkRun(t, append(slices.Concat(preparedTransfer(), test.acts), advanceTo(5000)))["ac5"]; f.Status != test.want {
			t.Errorf("%s: %+v", name, f)
		}
	}
}

// Any NO vote, missing vote, timeout or fault justifies an abort.
func TestReasonsToAbort(t *testing.T) {
	lost := testStep{lost: 1}
	for name, acts := range map[string][]testStep{
		"a NO":           {startsTxn(1, 9, 1, 2), votes(1, 9, yes, 1, 0), votes(2, 9, no, 0, 0), decides(1, 9, abort)},
		"a time-out":     append(preparedTransfer(), timesOut(1, tx1), decides(1, tx1, abort)),
		"a crash":        append(preparedTransfer(), crashes(3), decides(1, tx1, abort)),
		"a later NO":     append(preparedTransfer()[:6], votes(2, tx1, no, 0, 0), decides(1, tx1, abort)),
		"a lost message": append(preparedTransfer(), lost, decides(1, tx1, abort)),
		"no vote yet":    {startsTxn(1, 9, 1, 2), votes(1, 9, yes, 1, 0), decides(1, 9, abort)},
	} {
		if f := checkRun(t, acts)["ac4"]; f.Status != verdict.Holds || f.Exercised != 0 {
			t.Errorf("%s: %+v", name, f)
		}
	}
}

// Conservation is not checked after a request that may change the sum.
func TestConservationOfTransfersOnly(t *testing.T) {
	acts := append(preparedTransfer(), invokes(command{"x"}), announces(1, tx1, commitText), withParticipant(1, decides(1, tx1, commitText), func(v *fakeParticipant) { v.balance += 5 }))
	if f := checkRun(t, acts)["conservation"]; f.Status != verdict.Holds {
		t.Errorf("%+v", f)
	}
}

// transferGenerator draws runs of a correct commit protocol.
type transferGenerator struct {
	t      *rapid.T
	acts   []testStep
	number uint64
	// doubt holds the decisions that participants have not yet applied, and done holds the others.
	doubt, done []pendingDecision
}

type pendingDecision struct {
	node   protocols.NodeID
	number uint64
	text   string
}

func drawTransfers(t *rapid.T) *transferGenerator {
	g := &transferGenerator{t: t, acts: []testStep{bootsParticipant(1), bootsParticipant(2), bootsParticipant(3), invokes(transferCommand{})}}
	for range rapid.IntRange(5, 40).Draw(t, "transfers") {
		g.drawStep()
	}
	for len(g.doubt) > 0 {
		g.apply(0)
	}
	g.acts = append(g.acts, advanceTo(60_000))
	return g
}

func (g *transferGenerator) drawStep() {
	switch kind := rapid.IntRange(0, 5).Draw(g.t, "kind"); {
	case kind <= 2 || len(g.doubt) == 0:
		g.decide()
	case kind == 3:
		n := protocols.NodeID(rapid.IntRange(1, 3).Draw(g.t, "node"))
		g.acts = append(g.acts, crashes(n), withParticipant(n, boots(n), func(*fakeParticipant) {}))
	default:
		g.apply(rapid.IntRange(0, len(g.doubt)-1).Draw(g.t, "which"))
	}
}

// decide appends the steps of one transaction, from its start to the coordinator's decision.
func (g *transferGenerator) decide() {
	g.number++
	coordinator := protocols.NodeID(rapid.IntRange(1, 3).Draw(g.t, "coordinator"))
	number := uint64(coordinator)<<48 | g.number
	other := coordinator%3 + 1
	g.acts = append(g.acts, startsTxn(coordinator, number, coordinator, other), votes(coordinator, number, yes, 1, -1))
	vote, text := yes, commitText
	if rapid.IntRange(0, 3).Draw(g.t, "votes no") == 0 {
		vote, text = no, abort
		g.acts = append(g.acts, votes(other, number, vote, 0, 0))
	} else {
		g.acts = append(g.acts, votes(other, number, vote, 2, 1))
		g.doubt = append(g.doubt, pendingDecision{other, number, text})
	}
	g.doubt = append(g.doubt, pendingDecision{coordinator, number, text})
	g.acts = append(g.acts, announces(coordinator, number, text))
}

func (g *transferGenerator) apply(i int) {
	d := g.doubt[i]
	g.doubt = slices.Delete(g.doubt, i, i+1)
	g.done = append(g.done, d)
	if rapid.IntRange(0, 3).Draw(g.t, "by itself") == 0 {
		g.acts = append(g.acts, decidesHeuristically(d.node, d.number, d.text))
		return
	}
	g.acts = append(g.acts, decides(d.node, d.number, d.text))
}

// transferCorruption changes a correct run of transfers so that it violates one property.
type transferCorruption struct {
	name     string
	property string
	apply    func(t *rapid.T, g *transferGenerator) ([]testStep, bool)
}

func oppositeOutcome(text string) string {
	if text == commitText {
		return abort
	}
	return commitText
}

func transferCorruptions() []transferCorruption {
	fresh := func(g *transferGenerator, more ...testStep) []testStep {
		return slices.Concat([]testStep{bootsParticipant(1), bootsParticipant(2), bootsParticipant(3)}, []testStep{
			startsTxn(1, 1<<48|9999, 1, 2), votes(1, 1<<48|9999, yes, 1, 0), votes(2, 1<<48|9999, yes, 1, 0),
		}, more, g.acts)
	}
	ofDone := func(change func(d pendingDecision) testStep) func(t *rapid.T, g *transferGenerator) ([]testStep, bool) {
		return func(t *rapid.T, g *transferGenerator) ([]testStep, bool) {
			d := g.done[rapid.IntRange(0, len(g.done)-1).Draw(t, "which")]
			return append(g.acts, change(d)), true
		}
	}
	return []transferCorruption{
		{"another node decides otherwise", "ac1", ofDone(func(d pendingDecision) testStep { return decides(d.node%3+1, d.number, oppositeOutcome(d.text)) })},
		{"a node decides otherwise later", "ac2", ofDone(func(d pendingDecision) testStep { return decides(d.node, d.number, oppositeOutcome(d.text)) })},
		{"commit with a vote that is missing", "ac3", func(_ *rapid.T, g *transferGenerator) ([]testStep, bool) {
			return append(g.acts, startsTxn(1, 1<<48|9999, 1, 2), votes(1, 1<<48|9999, yes, 1, 0), announces(1, 1<<48|9999, commitText)), true
		}},
		{"abort for no reason", "ac4", func(_ *rapid.T, g *transferGenerator) ([]testStep, bool) {
			return fresh(g, decides(1, 1<<48|9999, abort)), true
		}},
		{"a participant never learns the decision", "ac5", func(_ *rapid.T, g *transferGenerator) ([]testStep, bool) {
			return fresh(g, decides(1, 1<<48|9999, commitText)), true
		}},
		{"heuristic damage is not reported", "heuristic-damage", func(_ *rapid.T, g *transferGenerator) ([]testStep, bool) {
			return fresh(g, announces(1, 1<<48|9999, commitText), decidesHeuristically(2, 1<<48|9999, abort)), true
		}},
		{"there is no damage", "heuristic-damage", ofDone(func(d pendingDecision) testStep { return reportsDamage(d.node, d.number, d.text) })},
		{"locks are lost", "in-doubt-locks", func(_ *rapid.T, g *transferGenerator) ([]testStep, bool) {
			return fresh(g, withParticipant(2, boots(2), func(v *fakeParticipant) { clear(v.locks) })), true
		}},
		{"an amount is lost", "conservation", ofDone(func(d pendingDecision) testStep {
			return withParticipant(d.node, decides(d.node, d.number, d.text), func(v *fakeParticipant) { v.balance-- })
		})},
	}
}

func TestCorruptTransfersAreFound(t *testing.T) {
	for _, c := range transferCorruptions() {
		t.Run(c.name, func(t *testing.T) {
			rapid.Check(t, func(t *rapid.T) {
				acts, ok := c.apply(t, drawTransfers(t))
				if f := checkRun(t, acts)[c.property]; ok && (f.Status != verdict.Violated || f.Detail.IsZero()) {
					t.Fatalf("not found: %+v", f)
				}
			})
		})
	}
}
