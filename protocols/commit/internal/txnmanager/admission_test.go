package txnmanager

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/kv"
)

// idleProtocol has no undecided transactions, and the given number of overdue decisions.
type idleProtocol struct {
	Protocol
	overdue int
}

func (idleProtocol) HandleDuplicate(protocols.Requested, *protocols.Effects) bool { return false }

func (idleProtocol) VisitUndecided(func(resource.ID, *ClientRequest)) {}

func (p idleProtocol) CountOverdue(protocols.NodeID) int { return p.overdue }

// deferRequest returns a site with a full link, and the request that waits for that link.
func deferRequest() (*Site, protocols.Requested) {
	s := &Site{
		Self: 1, Ownership: resource.Ownership{Nodes: []protocols.NodeID{1, 2}, Bounds: []string{"h"}},
		Limits: Limits{Timeout: time.Second, Window: 2048}, Links: map[protocols.NodeID]Link{2: {ProbedLoad: 2048, Silence: 2 * time.Second}},
	}
	r := protocols.Requested{Client: 1, Request: 1, Command: kv.Transfer("a", "z", 1)}
	s.Step(idleProtocol{}, 0, r, new(protocols.Effects))
	return s, r
}

func TestRetryOfDeferredRequestIsNotRefused(t *testing.T) {
	s, r := deferRequest()
	var out protocols.Effects
	s.Step(idleProtocol{overdue: overdueMax}, 0, r, &out)
	if len(out) > 0 || len(s.Deferred) != 1 {
		t.Errorf("the retry causes %v, and %d requests wait", out, len(s.Deferred))
	}
}

func TestSilentParticipantIsNoOverload(t *testing.T) {
	s, _ := deferRequest()
	var out protocols.Effects
	s.admit(idleProtocol{}, 2*time.Second, &out)
	if len(out) != 1 || out[0].(protocols.Reply).Refusal != protocols.NoQuorum {
		t.Errorf("the timeout causes %v", out)
	}
}

func TestFewRequestsWaitForASilentParticipant(t *testing.T) {
	s, r := deferRequest()
	for r.Client = 2; r.Client < 200; r.Client++ {
		s.Step(idleProtocol{}, 0, r, new(protocols.Effects))
	}
	if len(s.Deferred) != silentWaitersMax {
		t.Errorf("%d requests wait", len(s.Deferred))
	}
}

// coordinator is the node n1, whose transactions stay undecided until a timer with their ID fires. It owns the keys
// below "h", and n2 the others. Its window holds four writes or two transfers.
type coordinator struct {
	idleProtocol
	site      *Site
	now       time.Duration
	clients   protocols.ClientID
	undecided Table[LeaderState]
	probes    []Probe
	refusals  []string
	hasTimer  bool
}

const tick = 100 * time.Millisecond

func newCoordinator() *coordinator {
	return &coordinator{site: &Site{
		Self: 1, Ownership: resource.Ownership{Nodes: []protocols.NodeID{1, 2}, Bounds: []string{"h"}},
		Limits: Limits{Timeout: 5 * tick, Tick: tick, Window: 1024}, IDs: resource.IDAllocator{Next: 1, Reserved: 9000},
		Links: map[protocols.NodeID]Link{}, Priorities: map[string]int{},
	}}
}

func (c *coordinator) Begin(id resource.ID, r ClientRequest, _ *protocols.Effects) {
	c.undecided.Add(LeaderState{Transaction: id, ClientRequest: r})
}

func (c *coordinator) VisitUndecided(visit func(resource.ID, *ClientRequest)) {
	for i := range c.undecided {
		visit(c.undecided[i].Transaction, &c.undecided[i].ClientRequest)
	}
}

func (c *coordinator) OnTimer(timer protocols.Timer, _ time.Duration, _ *protocols.Effects) {
	c.undecided.Remove(resource.ID(timer.Key))
}

func (*coordinator) Receive(protocols.NodeID, protocols.Message, *protocols.Effects) {}

func (*coordinator) OnForced(resource.ID, string, *protocols.Effects) {}

func (c *coordinator) step(event protocols.Event) {
	var out protocols.Effects
	c.site.Step(c, c.now, event, &out)
	c.record(out)
}

func (c *coordinator) record(out protocols.Effects) {
	for _, effect := range out {
		switch e := effect.(type) {
		case protocols.Send:
			c.probes = append(c.probes, e.Message.(Probe))
		case protocols.Reply:
			c.refusals = append(c.refusals, e.Refusal)
		case protocols.SetTimer:
			protocols.Assert(!c.hasTimer, "requests do not postpone the running timer")
			c.hasTimer = true
		}
	}
}

func (c *coordinator) ask(commands ...protocols.Command) {
	for _, command := range commands {
		c.clients++
		c.step(protocols.Requested{Client: c.clients, Request: 1, Command: command})
	}
}

func (c *coordinator) decideOldest() {
	c.step(protocols.TimerFired{Timer: TimerOf("decide", c.undecided[0].Transaction)})
}

func (c *coordinator) wait(ticks int) {
	for range ticks {
		c.now += tick
		if c.hasTimer {
			c.hasTimer = false
			c.step(protocols.TimerFired{Timer: protocols.Timer{Name: timerAdmission}})
		}
	}
}

func (c *coordinator) expect(t *testing.T, undecided, deferred int, refusals ...string) {
	t.Helper()
	if len(c.undecided) != undecided || len(c.site.Deferred) != deferred || !slices.Equal(c.refusals, refusals) {
		t.Fatalf("%d transactions are undecided, %d requests wait, and the refusals are %v", len(c.undecided), len(c.site.Deferred), c.refusals)
	}
}

func TestConflictingRequestsWaitInOrderForATimeout(t *testing.T) {
	c := newCoordinator()
	c.ask(kv.Transfer("a", "z", 1), kv.Transfer("b", "z", 1), kv.Transfer("b", "y", 1))
	c.expect(t, 1, 2)
	c.decideOldest()
	c.expect(t, 1, 1)
	c.ask(kv.Command{Op: kv.Put, Key: "b"}) // It can wait at its only participant.
	c.wait(5)
	c.expect(t, 2, 1)
	c.wait(1)
	c.expect(t, 2, 0, protocols.Conflict)
}

func TestStalledDiskIsNoConflict(t *testing.T) {
	c := newCoordinator()
	c.site.Journal.Force("decision", 0, "", new(protocols.Effects))
	c.ask(kv.Transfer("a", "z", 1))
	for range 4 {
		c.ask(kv.Transfer("a", "z", 1))
		c.wait(6)
	}
	c.step(protocols.Persisted{Mark: 1})
	c.ask(kv.Transfer("a", "z", 1))
	c.wait(6)
	c.expect(t, 1, 0, protocols.Conflict, protocols.Conflict, protocols.Conflict, protocols.NoQuorum, protocols.Conflict)
}

func TestNewRequestReplacesTheDeferredOneOfItsClient(t *testing.T) {
	c := newCoordinator()
	c.ask(kv.Transfer("a", "z", 1), kv.Transfer("a", "z", 1))
	c.step(protocols.Requested{Client: 2, Request: 2, Command: kv.Transfer("b", "y", 1)})
	c.expect(t, 2, 0)
}

func TestRequestWaitsForTheNextBlockOfIDs(t *testing.T) {
	c := newCoordinator()
	c.site.IDs.Reserved = 3
	c.ask(writes(3, 1)...)
	c.expect(t, 2, 1)
	c.step(protocols.Persisted{Mark: 1})
	c.expect(t, 3, 0)
	if len(c.site.Journal.Forcing) > 0 {
		t.Error("a second reservation counts before it is durable")
	}
}

func TestPriorityCountsTheConflictsLostInARow(t *testing.T) {
	c := newCoordinator()
	finish := func(key, refusal string) int {
		c.ask(kv.Transfer("a", key, 1))
		r := c.undecided[0].ClientRequest
		r.Refusal = refusal
		c.site.Reply(&r, resource.Abort, new(protocols.Effects))
		c.decideOldest()
		return r.RequestFor(0, 2).Priority
	}
	got := []int{finish("z", protocols.Conflict), finish("z", protocols.Conflict), finish("z", protocols.Declined), finish("z", "")}
	if !slices.Equal(got, []int{0, 1, 2, 0}) {
		t.Errorf("the priorities are %v", got)
	}
	for i := range 2 * prioritiesMax {
		finish("z"+strconv.Itoa(i), protocols.Conflict)
	}
	if len(c.site.Priorities) > prioritiesMax {
		t.Errorf("%d priorities are kept", len(c.site.Priorities))
	}
}
