package invariant_test

import (
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"quorumlab/checker/invariant"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// broadcastGenerator draws runs of a correct primary-order broadcast. Epochs change, nodes crash,
// lag and restore snapshots, and some broadcast transactions are never committed.
type broadcastGenerator struct {
	t                *rapid.T
	acts             []testStep
	log              []tx   // The committed transactions.
	pending          []tx   // The transactions that are broadcast but not committed.
	at               [4]int // How much of log each node has delivered.
	synced           [4]int // How many records are durable on each node.
	leader           protocols.NodeID
	epoch            uint64
	counter          uint64
	number           uint64 // The number of client 1's latest request.
	lastAcknowledged uint64 // The number of its latest acknowledged request.
	synod            *synod // An independent Paxos run, whose steps are appended.
}

func drawCorrectRun(t *rapid.T) *broadcastGenerator {
	g := &broadcastGenerator{t: t}
	for range rapid.IntRange(20, 80).Draw(t, "acts") {
		g.drawStep()
	}
	g.acts = append(withCorrectReplicas(g.acts), drawCoordination(t)...)
	g.synod = drawSynod(t)
	g.acts = append(g.acts, g.synod.acts...)
	g.acts = append(g.acts, drawLeases(t, len(g.acts))...)
	return g
}

func (g *broadcastGenerator) drawStep() {
	n := protocols.NodeID(rapid.IntRange(1, 3).Draw(g.t, "node"))
	switch kind := rapid.IntRange(0, 19).Draw(g.t, "kind"); {
	case g.leader == 0 || kind == 0:
		g.establish(n)
	case kind == 1:
		g.crash(n)
	case kind <= 6:
		g.broadcast()
	case kind <= 10 && len(g.pending) > 0:
		g.commit()
	case kind == 11:
		g.acts = append(g.acts, syncsRecord(n))
		g.synced[n]++
	case kind == 12:
		g.acts = append(g.acts, sends(n, n%3+1, durableClaim{rapid.IntRange(0, g.synced[n]).Draw(g.t, "records")}))
	case kind == 13:
		g.acknowledgeLast()
	default:
		g.catchUp(n, rapid.IntRange(1, 3).Draw(g.t, "deliveries"))
	}
}

// establish makes a node the leader of a new epoch. It commits some pending transactions of earlier
// epochs, and drops the rest.
func (g *broadcastGenerator) establish(n protocols.NodeID) {
	kept := rapid.IntRange(0, len(g.pending)).Draw(g.t, "inherited")
	g.log = append(g.log, g.pending[:kept]...)
	g.pending = nil
	g.epoch += uint64(rapid.IntRange(1, 2).Draw(g.t, "epoch"))
	g.counter, g.leader = 0, n
	g.catchUp(n, len(g.log))
	g.acts = append(g.acts, leads(n, g.epoch))
}

func (g *broadcastGenerator) crash(n protocols.NodeID) {
	g.acts = append(g.acts, boots(n))
	g.at[n] = rapid.IntRange(0, len(g.log)).Draw(g.t, "restored")
	if g.maxDelivered() < g.at[n] {
		g.at[n] = 0 // nobody delivered as much
	}
	slot := uint64(0)
	if g.at[n] > 0 {
		slot = g.log[g.at[n]-1].slot
	}
	g.acts = append(g.acts, restores(n, slot))
	if n == g.leader {
		g.leader = 0
	}
}

// maxDelivered returns the length of the longest prefix of the log that a node has currently
// delivered.
func (g *broadcastGenerator) maxDelivered() int { return slices.Max(g.at[:]) }

func (g *broadcastGenerator) broadcast() {
	g.counter++
	if g.number == 0 || rapid.IntRange(0, 4).Draw(g.t, "retries") > 0 {
		g.number++
	}
	x := tx{g.epoch, g.epoch<<32 | g.counter, clientRequest(1, g.number)}
	g.pending = append(g.pending, x)
	g.acts = append(g.acts, broadcasts(g.leader, x))
}

func (g *broadcastGenerator) commit() {
	g.log = append(g.log, g.pending[0])
	g.pending = g.pending[1:]
	g.catchUp(g.leader, len(g.log))
}

func (g *broadcastGenerator) catchUp(n protocols.NodeID, most int) {
	for ; most > 0 && g.at[n] < len(g.log); most-- {
		g.acts = append(g.acts, delivers(n, g.log[g.at[n]]))
		g.at[n]++
	}
}

// acknowledgeLast appends a step in which the client learns that its latest committed request has
// succeeded.
func (g *broadcastGenerator) acknowledgeLast() {
	if len(g.log) == 0 {
		return
	}
	g.lastAcknowledged = g.log[len(g.log)-1].value.(protocols.Requested).Request
	g.acts = append(g.acts, acknowledges(1, int(g.lastAcknowledged), command{"x"}))
}

func TestRandomCorrectRunsHold(t *testing.T) {
	checked := map[string]uint64{}
	rapid.Check(t, func(t *rapid.T) {
		for name, f := range checkRun(t, append(drawCorrectRun(t).acts, drawTransfers(t).acts...)) {
			if f.Status != verdict.Holds {
				t.Fatalf("%+v", f)
			}
			checked[name] += f.Exercised
		}
	})
	for _, name := range names() {
		if !testing.Short() && checked[name] < 20 {
			t.Errorf("%s was exercised only %d times", name, checked[name])
		}
	}
}

// delivery returns the transaction that an act delivers.
func delivery(a testStep) (tx, bool) {
	if len(a.effects) == 0 {
		return tx{}, false
	}
	n, ok := a.effects[0].(protocols.Note)
	return tx{n.Term, n.Slot, n.Value}, ok && n.Kind == protocols.Delivered
}

// consecutiveDeliveries returns the indexes of pairs of consecutive deliveries by one incarnation
// of a node. sameEpoch selects pairs within one epoch or across two.
func consecutiveDeliveries(acts []testStep, sameEpoch bool) [][2]int {
	var found [][2]int
	last := map[protocols.NodeID]int{}
	for i, a := range acts {
		x, ok := delivery(a)
		if !ok {
			if len(a.effects) == 0 || isRestored(a) {
				delete(last, a.node)
			}
			continue
		}
		if before, follows := last[a.node]; follows {
			if y, _ := delivery(acts[before]); (y.term == x.term) == sameEpoch {
				found = append(found, [2]int{before, i})
			}
		}
		last[a.node] = i
	}
	return found
}

func isRestored(a testStep) bool {
	n, ok := a.effects[0].(protocols.Note)
	return ok && n.Kind == protocols.Restored
}

// corruption changes a correct run so that it violates one property. apply reports false if the run
// is unsuitable for the change.
type corruption struct {
	name     string
	property string
	apply    func(t *rapid.T, g *broadcastGenerator) ([]testStep, bool)
}

var corruptions = slices.Concat(orderCorruptions, ballotCorruptions, replayCorruptions, coordinationCorruptions)

var orderCorruptions = []corruption{
	{"swap two deliveries of an epoch", "local-primary-order", func(t *rapid.T, g *broadcastGenerator) ([]testStep, bool) {
		return swapDeliveries(t, g.acts, true)
	}},
	{"swap two deliveries of two epochs", "global-primary-order", func(t *rapid.T, g *broadcastGenerator) ([]testStep, bool) {
		return swapDeliveries(t, g.acts, false)
	}},
	{"swap two deliveries that others made", "prefix", func(t *rapid.T, g *broadcastGenerator) ([]testStep, bool) {
		x, y, ok := lastTwo(g)
		return append(g.acts, boots(1), delivers(1, g.log[:len(g.log)-2]...), delivers(1, y, x)), ok
	}},
	{"leave out a delivery", "local-primary-order", func(t *rapid.T, g *broadcastGenerator) ([]testStep, bool) {
		found := consecutiveDeliveries(g.acts, true)
		if len(found) == 0 {
			return nil, false
		}
		at := rapid.SampledFrom(found).Draw(t, "pair")[0]
		return slices.Delete(g.acts, at, at+1), true
	}},
	{"leave out what others delivered", "zab-total-order", func(t *rapid.T, g *broadcastGenerator) ([]testStep, bool) {
		_, y, ok := lastTwo(g)
		return append(g.acts, boots(2), delivers(2, g.log[:len(g.log)-2]...), delivers(2, y)), ok
	}},
	{"deliver again", "zab-total-order", func(t *rapid.T, g *broadcastGenerator) ([]testStep, bool) {
		at := deliveries(g.acts)
		if len(at) == 0 {
			return nil, false
		}
		i := rapid.SampledFrom(at).Draw(t, "which")
		return slices.Insert(g.acts, i, g.acts[i]), true
	}},
	{"change a value", "zab-integrity", func(t *rapid.T, g *broadcastGenerator) ([]testStep, bool) {
		at := deliveries(g.acts)
		if len(at) == 0 {
			return nil, false
		}
		i := rapid.SampledFrom(at).Draw(t, "which")
		x, _ := delivery(g.acts[i])
		x.value = clientRequest(2, x.value.(protocols.Requested).Request)
		g.acts[i] = delivers(g.acts[i].node, x)
		return g.acts, true
	}},
	{"deliver what only another epoch has", "zab-agreement", func(t *rapid.T, g *broadcastGenerator) ([]testStep, bool) {
		_, _, ok := lastTwo(g)
		x := tx{g.epoch, g.epoch<<32 | 1<<20, "x"}
		return append(g.acts, boots(3), broadcasts(3, x), delivers(3, x)), ok
	}},
	{"forge a leader", "one-leader-an-epoch", func(t *rapid.T, g *broadcastGenerator) ([]testStep, bool) {
		other := g.leader%3 + 1
		return append(g.acts, leads(other, g.epoch)), g.leader != 0
	}},
	{"lead again", "epoch-established-once", func(t *rapid.T, g *broadcastGenerator) ([]testStep, bool) {
		return append(g.acts, leads(g.leader, g.epoch)), g.leader != 0
	}},
	{"forge an answer", "durability", func(t *rapid.T, g *broadcastGenerator) ([]testStep, bool) {
		i := rapid.IntRange(0, len(g.acts)).Draw(t, "where")
		return slices.Insert(g.acts, i, acknowledges(1, int(g.number)+1, command{"x"})), true
	}},
	{"establish a leader that lags", "durability", func(t *rapid.T, g *broadcastGenerator) ([]testStep, bool) {
		at := slices.IndexFunc(g.log, func(x tx) bool { return x.value.(protocols.Requested).Request == g.lastAcknowledged })
		if g.lastAcknowledged == 0 {
			return nil, false
		}
		return append(g.acts, boots(2), delivers(2, g.log[:at]...), leads(2, g.epoch+1)), true
	}},
	{"let a primary that lags broadcast", "primary-integrity", func(t *rapid.T, g *broadcastGenerator) ([]testStep, bool) {
		if g.maxDelivered() == 0 {
			return nil, false
		}
		return append(g.acts, boots(2), broadcasts(2, tx{g.epoch + 1, (g.epoch+1)<<32 | 1, "x"})), true
	}},
	{"send before fsync", "force-order", func(t *rapid.T, g *broadcastGenerator) ([]testStep, bool) {
		n := protocols.NodeID(rapid.IntRange(1, 3).Draw(t, "node"))
		i := rapid.IntRange(0, len(g.acts)).Draw(t, "where")
		return slices.Insert(g.acts, i, sends(n, n%3+1, durableClaim{g.synced[n] + 1})), true
	}},
}

// lastTwo returns the last two transactions of the log. It reports false unless some node has
// delivered both.
func lastTwo(g *broadcastGenerator) (x, y tx, ok bool) {
	if n := len(g.log); n >= 2 && g.maxDelivered() == n {
		return g.log[n-2], g.log[n-1], true
	}
	g.log = make([]tx, 2)
	return tx{}, tx{}, false
}

// swapDeliveries delays a random delivery until after the node's next one. Moving the later
// delivery forward instead could place it before its broadcast.
func swapDeliveries(t *rapid.T, acts []testStep, sameEpoch bool) ([]testStep, bool) {
	found := consecutiveDeliveries(acts, sameEpoch)
	if len(found) == 0 {
		return nil, false
	}
	at := rapid.SampledFrom(found).Draw(t, "pair")
	acts = slices.Insert(acts, at[1]+1, acts[at[0]])
	return slices.Delete(acts, at[0], at[0]+1), true
}

func deliveries(acts []testStep) []int {
	var at []int
	for i, a := range acts {
		if _, ok := delivery(a); ok {
			at = append(at, i)
		}
	}
	return at
}

func TestCorruptRunsAreFound(t *testing.T) {
	for _, c := range corruptions {
		t.Run(c.name, func(t *testing.T) {
			corrupted := 0
			rapid.Check(t, func(t *rapid.T) {
				g := drawCorrectRun(t)
				acts, ok := c.apply(t, g)
				if !ok {
					return
				}
				corrupted++
				if f := checkRun(t, acts)[c.property]; f.Status != verdict.Violated || f.Detail.IsZero() {
					t.Fatalf("not found: %+v", f)
				}
			})
			if !testing.Short() && corrupted < 3 {
				t.Errorf("only %d runs could be corrupted in this way", corrupted)
			}
		})
	}
	for _, name := range names() {
		if !slices.ContainsFunc(corruptions, func(c corruption) bool { return c.property == name }) &&
			!slices.ContainsFunc(transferCorruptions(), func(c transferCorruption) bool { return c.property == name }) {
			t.Errorf("no corruption is aimed at %s", name)
		}
	}
}

// Two Sets reach the same verdicts on the same run.
func TestSetIsDeterministic(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		acts, _ := corruptions[rapid.IntRange(0, len(corruptions)-1).Draw(t, "corruption")].apply(t, drawCorrectRun(t))
		var before []verdict.Verdict
		for range 2 {
			set, err := invariant.NewSet(allInvariants()...)
			if err != nil {
				t.Fatal(err)
			}
			play(t, acts, sim.Observer(set))
			if now := set.Verdicts(); before == nil {
				before = now
			} else if !reflect.DeepEqual(before, now) {
				t.Fatalf("%+v\nand\n%+v", before, now)
			}
		}
	})
}
