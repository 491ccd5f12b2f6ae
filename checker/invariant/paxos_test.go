package invariant_test

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"quorumlab/checker/invariant"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/sim"
)

func emitsNote(node protocols.NodeID, kind protocols.NoteKind, ballot, slot uint64, value any) testStep {
	return does(node, protocols.Note{Kind: kind, Term: ballot, Slot: slot, Value: value})
}

func promises(ballot uint64, nodes ...protocols.NodeID) []testStep {
	var acts []testStep
	for _, node := range nodes {
		acts = append(acts, emitsNote(node, protocols.Promised, ballot, 0, nil))
	}
	return acts
}

func accepts(ballot, slot uint64, value any, nodes ...protocols.NodeID) []testStep {
	var acts []testStep
	for _, node := range nodes {
		acts = append(acts, emitsNote(node, protocols.Accepted, ballot, slot, value))
	}
	return acts
}

func proposes(node protocols.NodeID, ballot, slot uint64, value any) []testStep {
	return []testStep{emitsNote(node, protocols.Proposed, ballot, slot, value)}
}

func chooses(node protocols.NodeID, ballot, slot uint64, value any) []testStep {
	return []testStep{emitsNote(node, protocols.Chosen, ballot, slot, value)}
}

func configures(node protocols.NodeID, decided, from uint64, members ...protocols.NodeID) []testStep {
	return []testStep{emitsNote(node, protocols.MembershipChanged, decided, from, protocols.Reconfigure{Members: members})}
}

// leases returns a step in which a node acquires the lease until its clock reads until
// milliseconds. Step i of a run happens at i milliseconds.
func leases(node protocols.NodeID, ballot uint64, until time.Duration) []testStep {
	return []testStep{emitsNote(node, protocols.LeaseAcquired, ballot, 0, int64(until*time.Millisecond))}
}

func lapses(node protocols.NodeID) []testStep {
	return []testStep{emitsNote(node, protocols.LeaseExpired, 0, 0, nil)}
}

func loses(node protocols.NodeID) []testStep {
	return []testStep{emitsNote(node, protocols.VotesLost, 0, 0, nil)}
}

func run(parts ...[]testStep) []testStep { return slices.Concat(parts...) }

// correctBallots returns a correct Paxos run with several leaders, a lost disk and a membership
// change.
func correctBallots() []testStep {
	return run(
		configures(1, 0, 1, 1, 2, 3),
		promises(10, 1, 2), proposes(1, 10, 1, "x"), accepts(10, 1, "x", 1),
		promises(11, 2, 3), proposes(2, 11, 1, "y"), accepts(11, 1, "y", 2, 3), chooses(2, 11, 1, "y"),
		accepts(11, 2, "lost with n1", 1), loses(1), promises(9, 1),
		promises(12, 3, 1), proposes(3, 12, 1, "y"), proposes(3, 12, 2, "z"), accepts(12, 2, "z", 3, 1), chooses(3, 12, 2, "z"),
		configures(3, 2, 3, 2, 3), configures(1, 2, 3, 2, 3),
		promises(12, 2), proposes(3, 12, 3, "w"), accepts(12, 3, "w", 1, 2, 3), chooses(3, 12, 3, "w"),
		leases(1, 1, 1), leases(2, 2, 1_000_000), lapses(2), leases(3, 3, 1_000_000), leases(3, 3, 2_000_000),
	)
}

func brokenBallots() []brokenRun {
	return slices.Concat(brokenChoices(), brokenVotes(), brokenInstances())
}

func brokenChoices() []brokenRun {
	return []brokenRun{
		{
			"two values are chosen",
			run(
				proposes(1, 0, 1, "x"), proposes(2, 0, 2, "x"), accepts(0, 1, "x", 1, 2),
				promises(2, 2, 3), proposes(2, 2, 1, "y"), accepts(2, 1, "y", 3, 2),
			),
			[]string{"agreement", "p2c"},
			9,
			"agreement.two-values(Slot=1, EarlierValue=x, EarlierBallot=0, Peer=n2, Step=4, Value=y, Ballot=2, Node=n2)",
		},
		{
			"two leaders each get a quorum for a different value",
			run(
				proposes(1, 0, 1, "x"), accepts(0, 1, "x", 1, 2), chooses(1, 0, 1, "x"),
				promises(2, 1, 3), proposes(2, 2, 1, "y"), accepts(2, 1, "y", 1, 3), chooses(2, 2, 1, "y"),
			),
			[]string{"agreement", "p2c"},
			9,
			"agreement.two-values(Slot=1, EarlierValue=x, EarlierBallot=0, Peer=n2, Step=3, Value=y, Ballot=2, Node=n3)",
		},
		{
			"chosen out of nowhere",
			run(accepts(0, 1, "x", 1, 2), chooses(1, 0, 1, "x")),
			[]string{"validity"},
			3,
			"validity.not-proposed(Node=n1, Slot=1, Value=x)",
		},
		{
			"a chosen request that no client sent",
			run(proposes(1, 0, 1, clientRequest(1, 7)), accepts(0, 1, clientRequest(1, 7), 1, 2), chooses(1, 0, 1, clientRequest(1, 7))),
			[]string{"validity"},
			4,
			"validity.not-requested(Node=n1, Slot=1, Value=request(Client=c1, Request=7))",
		},
		{
			"a ballot is used twice",
			run(proposes(1, 0, 1, "x"), proposes(2, 0, 1, []int{1})),
			[]string{"one-value-a-ballot"},
			2,
			"one-value.differs-from-proposal(Slot=1, Ballot=0, Node=n2, Value=[1], EarlierValue=x)",
		},
		{
			"two acceptors take two values in one ballot",
			run(accepts(0, 1, "x", 1), accepts(0, 1, "y", 2)),
			[]string{"one-value-a-ballot"},
			2,
			"one-value.differs-from-vote(Slot=1, Ballot=0, Node=n2, Value=y, Peer=n1, EarlierValue=x)",
		},
		{
			"proposed without a quorum of promises",
			run(promises(5, 1), proposes(1, 5, 1, "x")),
			[]string{"p2c"},
			2,
			"p2c.no-quorum(Node=n1, Value=x, Slot=1, Ballot=5, Promised=1, Members=node-set(Nodes=list.comma(n1, n2, n3)), Quorum=2)",
		},
		{
			"own value instead of the one accepted",
			run(accepts(1, 1, "x", 1, 2), promises(5, 1, 2), proposes(1, 5, 1, "y")),
			[]string{"p2c"},
			5,
			"p2c.wrong-value(Node=n1, Value=y, Slot=1, Ballot=5)",
		},
		{
			"an older value instead of the newest",
			run(accepts(1, 1, "x", 1), accepts(2, 1, "y", 2), promises(5, 1, 2), proposes(1, 5, 1, "x")),
			[]string{"p2c"},
			5,
			"p2c.wrong-value(Node=n1, Value=x, Slot=1, Ballot=5)",
		},
	}
}

func brokenVotes() []brokenRun {
	return []brokenRun{
		{
			"a promise is forgotten",
			run(promises(5, 1), []testStep{boots(1)}, promises(4, 1)),
			[]string{"promise"},
			3,
			"promise.promised-lower(Node=n1, Ballot=4, Promised=5)",
		},
		{
			"accepted below the promise",
			run(promises(1, 1), accepts(5, 1, "x", 1), accepts(4, 2, "y", 1)),
			[]string{"promise"},
			3,
			"promise.accepted-lower(Node=n1, Ballot=4, Promised=5)",
		},
		{
			"chosen by those who do not vote",
			run(configures(1, 0, 1, 1, 2), proposes(1, 0, 1, "x"), accepts(0, 1, "x", 1, 3), chooses(1, 0, 1, "x")),
			[]string{"configuration"},
			5,
			"configuration.no-quorum(Node=n1, Slot=1, Ballot=0, Members=node-set(Nodes=list.comma(n1, n2)), Voters=node-set(Nodes=n1), Quorum=2)",
		},
		{
			"two nodes use different members",
			run(configures(1, 3, 7, 1, 2), configures(2, 3, 7, 2, 3)),
			[]string{"configuration"},
			2,
			"configuration.conflict(Slot=7, Node=n2, Members=node-set(Nodes=list.comma(n2, n3)), Peer=n1, PeerMembers=node-set(Nodes=list.comma(n1, n2)), Step=1)",
		},
		{
			"a configuration comes too late",
			run(
				configures(1, 0, 1, 1, 2, 3), proposes(1, 0, 7, "x"), accepts(0, 7, "x", 1, 2), chooses(1, 0, 7, "x"),
				configures(1, 3, 6, 2, 3),
			),
			[]string{"configuration"},
			6,
			"configuration.too-late(Node=n1, Members=node-set(Nodes=list.comma(n2, n3)), Slot=6, ChosenSlot=7)",
		},
		{
			"two hold the lease",
			run(leases(1, 1, 5), leases(2, 2, 9)),
			[]string{"lease"},
			2,
			"lease.overlap(Peer=n1, PeerTerm=narrate.term(Name=term, Term=1), PeerStep=1, Node=n2, Term=narrate.term(Name=term, Term=2), Step=2)",
		},
		{
			"a clock is put back into a lease",
			run(
				leases(1, 1, 2), []testStep{boots(3)}, leases(2, 2, 9),
				[]testStep{{node: 3, event: protocols.TimerFired{}, prepare: func(w *sim.World) { w.Nodes[0].Clock.Jump(4*time.Millisecond, -4*time.Millisecond) }}},
				leases(2, 2, 10),
			),
			[]string{"lease"},
			5,
			"lease.overlap(Peer=n1, PeerTerm=narrate.term(Name=term, Term=1), PeerStep=1, Node=n2, Term=narrate.term(Name=term, Term=2), Step=3)",
		},
	}
}

// setsParameter returns a step before which the protocol's parameters are replaced by the given
// one.
func setsParameter(name, value string) []testStep {
	a := does(1)
	a.prepare = func(w *sim.World) { w.Setup().Parameters = map[string]string{name: value} }
	return []testStep{a}
}

// promisesIn returns steps in which nodes promise a ballot for a single slot, as in Paxos Commit.
func promisesIn(ballot, slot uint64, nodes ...protocols.NodeID) []testStep {
	var acts []testStep
	for _, node := range nodes {
		acts = append(acts, emitsNote(node, protocols.Promised, ballot, slot, nil))
	}
	return acts
}

// brokenInstances returns violations that depend on promises for single slots, or on the protocol's
// parameters.
func brokenInstances() []brokenRun {
	return []brokenRun{
		{
			"the promise of one instance is forgotten",
			run(promisesIn(5, 3, 1), promisesIn(4, 4, 1), []testStep{boots(1)}, promisesIn(4, 3, 1)),
			[]string{"promise"},
			4,
			"promise.promised-lower(Node=n1, Ballot=4, Promised=5)",
		},
		{
			"promises of another instance are counted",
			run(promisesIn(5, 1, 1, 2), proposes(1, 5, 2, "x")),
			[]string{"p2c"},
			3,
			"p2c.no-quorum(Node=n1, Value=x, Slot=2, Ballot=5, Promised=0, Members=node-set(Nodes=list.comma(n1, n2, n3)), Quorum=2)",
		},
		{
			"faults = 0 still needs one promise",
			run(setsParameter("faults", "0"), proposes(1, 5, 2, "x")),
			[]string{"p2c"},
			2,
			"p2c.no-quorum(Node=n1, Value=x, Slot=2, Ballot=5, Promised=0, Members=node-set(Nodes=list.comma(n1, n2, n3)), Quorum=1)",
		},
		{
			"a leader of an instance proposes what it likes",
			run(setsParameter("faults", "1"), proposes(3, 0, 1, "yes"), accepts(0, 1, "yes", 1, 2), promisesIn(5, 1, 1, 2), proposes(1, 5, 1, "no")),
			[]string{"p2c"},
			7,
			"p2c.wrong-value(Node=n1, Value=no, Slot=1, Ballot=5)",
		},
		{
			"a configuration comes into force too soon",
			run(setsParameter("alpha", "4"), configures(1, 0, 1, 1, 2, 3), configures(1, 3, 6, 2, 3)),
			[]string{"configuration"},
			3,
			"configuration.too-early(Node=n1, Members=node-set(Nodes=list.comma(n2, n3)), Slot=6, ChosenIn=3, Alpha=4)",
		},
	}
}

// A promise for one slot does not bind the acceptor in another slot.
func TestInstancesAreIndependent(t *testing.T) {
	verdicts := checkRun(t, run(
		promisesIn(5, 1, 1, 2), proposes(1, 5, 1, "x"), accepts(5, 1, "x", 1),
		promisesIn(4, 2, 1, 2), proposes(2, 4, 2, "y"), accepts(4, 2, "y", 1, 2), chooses(2, 4, 2, "y"),
	))
	for _, name := range []string{"p2c", "promise", "agreement"} {
		if f := verdicts[name]; f.Status != verdict.Holds || f.Exercised == 0 {
			t.Errorf("%s: %+v", name, f)
		}
	}
}

// A stopped node holds no lease, and a clock that a fault sets back is noticed in the same step.
func TestLeaseSeesFaultsAndCrashes(t *testing.T) {
	set, err := invariant.NewSet(protocols.StandardInvariants("lease")...)
	if err != nil {
		t.Fatal(err)
	}
	w := newWorld(t)
	note := func(number uint64, node protocols.NodeID, until time.Duration) sim.Step {
		return sim.Step{
			Number: number, Time: time.Duration(number) * time.Second, Node: node, Event: protocols.TimerFired{},
			Effects: protocols.Effects{protocols.Note{Kind: protocols.LeaseAcquired, Term: number, Value: int64(until)}},
		}
	}
	steps := []sim.Step{
		note(1, 1, 9*time.Second),
		{Number: 2, Time: 2 * time.Second, Stopped: 1},
		note(3, 2, 4*time.Second),
		note(5, 3, 9*time.Second),
	}
	for i := range steps {
		set.Observe(w, &steps[i])
	}
	if set.Verdicts()[0].Status != verdict.Holds {
		t.Fatal("a stopped node or an expired lease counted as a holder:", set.Verdicts())
	}
	w.Nodes[1].Clock.Jump(6*time.Second, -5*time.Second)
	set.Observe(w, &sim.Step{Number: 6, Time: 6 * time.Second, Fault: &sim.Fault{Kind: sim.JumpClock, Node: 2}})
	if f := set.Verdicts()[0]; f.Status != verdict.Violated || f.Step != 6 {
		t.Error(f)
	}
}

// synod draws the steps of correct Paxos acceptors in a few slots.
type synod struct {
	t        *rapid.T
	acts     []testStep
	ballot   uint64
	promised [4]uint64
	votes    [4]map[uint64][]ballotVote // All votes of each node, by slot.
	promises map[uint64][]protocols.NodeID
	proposed map[[2]uint64]string
	accepted map[[2]uint64]map[protocols.NodeID]bool
}

type ballotVote struct {
	ballot uint64
	value  string
}

func drawSynod(t *rapid.T) *synod {
	s := &synod{
		t: t, promises: map[uint64][]protocols.NodeID{}, proposed: map[[2]uint64]string{},
		accepted: map[[2]uint64]map[protocols.NodeID]bool{},
	}
	for i := range s.votes {
		s.votes[i] = map[uint64][]ballotVote{}
	}
	s.acts = configures(1, 0, 1, 1, 2, 3)
	for range rapid.IntRange(20, 100).Draw(t, "ballots") {
		switch what := rapid.IntRange(0, 19).Draw(t, "what"); {
		case what == 19 || s.ballot == 0:
			s.ballot++
		case what < 5:
			s.promise(s.node(), s.recentBallot())
		case what < 9:
			s.propose(s.recentBallot(), s.slot())
		default:
			s.accept(s.node(), s.recentBallot(), s.slot())
		}
	}
	return s
}

func (s *synod) node() protocols.NodeID {
	return protocols.NodeID(rapid.IntRange(1, 3).Draw(s.t, "acceptor"))
}
func (s *synod) slot() uint64 { return rapid.Uint64Range(1, 2).Draw(s.t, "slot") }

// recentBallot returns the latest ballot or, rarely, the previous one.
func (s *synod) recentBallot() uint64 {
	if rapid.IntRange(0, 9).Draw(s.t, "older") == 9 {
		return s.ballot - 1
	}
	return s.ballot
}

func (s *synod) promise(n protocols.NodeID, ballot uint64) {
	if ballot > s.promised[n] {
		s.promised[n] = ballot
		s.promises[ballot] = append(s.promises[ballot], n)
		s.acts = append(s.acts, promises(ballot, n)...)
	}
}

func (s *synod) propose(ballot, slot uint64) {
	at := [2]uint64{ballot, slot}
	if _, done := s.proposed[at]; done || len(s.promises[ballot]) < 2 {
		return
	}
	highest := ballotVote{value: "value " + string(rune('a'+ballot))}
	for _, n := range s.promises[ballot] {
		for _, v := range s.votes[n][slot] {
			if v.ballot > highest.ballot && v.ballot < ballot {
				highest = v
			}
		}
	}
	s.proposed[at] = highest.value
	s.acts = append(s.acts, proposes(1, ballot, slot, highest.value)...)
}

func (s *synod) accept(n protocols.NodeID, ballot, slot uint64) {
	at := [2]uint64{ballot, slot}
	value, proposed := s.proposed[at]
	if !proposed || ballot < s.promised[n] {
		return
	}
	s.promised[n] = ballot
	s.votes[n][slot] = append(s.votes[n][slot], ballotVote{ballot, value})
	s.acts = append(s.acts, accepts(ballot, slot, value, n)...)
	if s.accepted[at] == nil {
		s.accepted[at] = map[protocols.NodeID]bool{}
	}
	if s.accepted[at][n] = true; len(s.accepted[at]) == 2 {
		s.acts = append(s.acts, chooses(n, ballot, slot, value)...)
	}
}

// chosen returns a slot with the value chosen in it.
func (s *synod) chosen() (slot uint64, value any, ok bool) {
	for _, a := range s.acts {
		if n := a.effects[0].(protocols.Note); n.Kind == protocols.Chosen {
			return n.Slot, n.Value, true
		}
	}
	return 0, nil, false
}

// ballotCorruptions change a correct run so that it violates an invariant of Paxos.
var ballotCorruptions = []corruption{
	{"choose something else", "agreement", func(_ *rapid.T, g *broadcastGenerator) ([]testStep, bool) {
		slot, _, ok := g.synod.chosen()
		return append(g.acts, run(accepts(1000, slot, "else", 1, 2))...), ok
	}},
	{"choose what nobody proposed", "validity", func(t *rapid.T, g *broadcastGenerator) ([]testStep, bool) {
		return append(g.acts, chooses(1, 1000, 1, "else")...), true
	}},
	{"use a ballot twice", "one-value-a-ballot", func(t *rapid.T, g *broadcastGenerator) ([]testStep, bool) {
		for at := range g.synod.proposed {
			return append(g.acts, accepts(at[0], at[1], "else", 3)...), true
		}
		return nil, false
	}},
	{"ignore what was chosen", "p2c", func(t *rapid.T, g *broadcastGenerator) ([]testStep, bool) {
		slot, _, ok := g.synod.chosen()
		return append(g.acts, run(promises(1000, 1, 2, 3), proposes(1, 1000, slot, "else"))...), ok
	}},
	{"forget a promise", "promise", func(t *rapid.T, g *broadcastGenerator) ([]testStep, bool) {
		n := g.synod.node()
		return append(g.acts, run(promises(g.synod.promised[n]+1, n), []testStep{boots(n)}, promises(g.synod.promised[n], n))...), true
	}},
	{"let one node choose", "configuration", func(t *rapid.T, g *broadcastGenerator) ([]testStep, bool) {
		return append(g.acts, run(accepts(1000, 9, "x", 1), chooses(1, 1000, 9, "x"))...), true
	}},
	{"grant a lease twice", "lease", func(t *rapid.T, g *broadcastGenerator) ([]testStep, bool) {
		return append(g.acts, run(leases(2, 1, 1_000_000), leases(1, 2, 1_000_000))...), true
	}},
}

// drawLeases draws a run in which nodes hold the lease one after another. steps is the number of
// steps that precede it.
func drawLeases(t *rapid.T, steps int) []testStep {
	var acts []testStep
	for range rapid.IntRange(1, 4).Draw(t, "leases") {
		now := time.Duration(steps + len(acts) + 1)
		node := protocols.NodeID(rapid.IntRange(1, 3).Draw(t, "holder"))
		acts = append(acts, leases(node, uint64(now), now+1)...)
		if rapid.Bool().Draw(t, "lapses") {
			acts = append(acts, lapses(node)...)
		} else {
			acts = append(acts, does(1), does(1)) // it runs out
		}
	}
	return acts
}
