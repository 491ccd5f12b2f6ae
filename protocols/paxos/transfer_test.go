package paxos

import (
	"maps"
	"strings"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/support/statemachine"
)

// texts is a state machine that gains 20 kB with each command.
type texts struct{ byNumber map[int]string }

var longText = strings.Repeat("x", 20_000)

func (m *texts) Apply(number int) bool {
	m.byNumber[number] = longText
	return true
}
func (m *texts) Snapshot() map[int]string { return maps.Clone(m.byNumber) }
func (m *texts) Restore(s map[int]string) { m.byNumber = maps.Clone(s) }

// transferTime returns how long n3 needs to fetch a snapshot of some hundred parts, or a minute if it needs longer. The parts
// differ in each transfer, as on a real node. isLost says which messages from and to n3 are lost.
func transferTime(t *testing.T, isLost func(*cluster, protocols.Message) bool) time.Duration {
	const commands, tick = 1500, 100 * time.Millisecond
	parameters, _ := protocols.ParameterValues(Protocol(), map[string]string{"prevote": "off", "electionTimeout": "10"})
	c := &cluster{}
	all := []protocols.NodeID{1, 2, 3}
	var state *texts // It ends as that of n3.
	for _, id := range all {
		state = &texts{map[int]string{}}
		machine := &statemachine.Machine[int, bool, map[int]string]{State: state, Nonce: uint64(id) << 32}
		node, err := Protocol().New(protocols.Config{Self: id, Nodes: all, Tick: tick, Parameters: parameters, Machine: machine})
		if err != nil {
			t.Fatal(err)
		}
		c.nodes[id] = node.(*Node)
		c.step(id, protocols.Recovered{})
	}
	tickAll := func() {
		for _, id := range all {
			c.step(id, protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
		}
	}
	deliver := func(isLost func(*cluster, protocols.Message) bool) {
		queue := c.queue
		c.queue = nil
		var waiting []envelope // The link to n3 carries one part in each call.
		isLinkBusy := false
		for _, e := range queue {
			r, isMessage := e.event.(protocols.Received)
			if isMessage && e.to == 3 && isLinkBusy {
				waiting = append(waiting, e)
				continue
			}
			_, isPart := r.Message.(SnapshotPart)
			isLinkBusy = isLinkBusy || isPart
			if !isMessage || e.to != 3 && r.From != 3 || !isLost(c, r.Message) {
				c.step(e.to, e.event)
			}
		}
		c.queue = append(waiting, c.queue...)
	}
	for i := 0; i < 100 && !c.nodes[1].isLeader(); i++ {
		c.drain()
		tickAll()
		c.step(1, protocols.TimerFired{Timer: protocols.Timer{Name: timerElection}})
		c.drain()
	}
	// A leader that has taken over by a transfer has never found its predecessor silent, and is not the first node.
	for range 3 {
		tickAll()
		c.drain()
	}
	c.step(1, protocols.Requested{Client: 9, Request: 1, Command: protocols.TransferLeadership{To: 2}})
	for i := 0; i < 20 && !c.nodes[2].isLeader(); i++ {
		c.drain()
		c.step(2, protocols.TimerFired{Timer: protocols.Timer{Name: timerElection}})
		c.drain()
		tickAll()
		c.drain()
	}
	for i := range commands {
		c.step(2, protocols.Requested{Client: 1, Request: uint64(i + 1), Command: statemachine.Command[int]{Value: i}})
		for len(c.queue) > 0 {
			deliver(func(*cluster, protocols.Message) bool { return true })
		}
	}
	for ; c.now < time.Minute && len(state.byNumber) < commands; c.now += tick / 2 {
		tickAll()
		for range 2 {
			deliver(isLost)
		}
	}
	return c.now
}

func TestTransferContinuesAfterAnOutage(t *testing.T) {
	const healthy, outage = 5 * time.Second, 1500 * time.Millisecond
	undisturbed := transferTime(t, func(*cluster, protocols.Message) bool { return false })
	if undisturbed <= healthy || undisturbed > 2*healthy {
		t.Fatalf("the transfer takes %v, but is meant to meet one outage", undisturbed)
	}
	took := transferTime(t, func(c *cluster, _ protocols.Message) bool { return c.now%(healthy+outage) >= healthy })
	if took > undisturbed+2*outage {
		t.Errorf("the transfer takes %v, against %v without the outage", took, undisturbed)
	}
}

func TestReceiverAsksForTheFirstPartOfANewSeries(t *testing.T) {
	const forgetAt = 2 * time.Second
	undisturbed := transferTime(t, func(*cluster, protocols.Message) bool { return false })
	var hasForgotten, hasLost bool
	took := transferTime(t, func(c *cluster, m protocols.Message) bool {
		if c.now >= forgetAt && !hasForgotten {
			c.nodes[2].Outgoing, hasForgotten = OutgoingSnapshot{}, true
		}
		if part, ok := m.(SnapshotPart); ok && part.Chunk.Position == 1 && hasForgotten && !hasLost {
			hasLost = true
			return true
		}
		return false
	})
	const wasted = 2 * time.Second // The link still carries the windows that answer earlier requests.
	if !hasLost || took > forgetAt+undisturbed+wasted {
		t.Errorf("a first part was lost: %t; the transfer takes %v, against %v without that", hasLost, took, undisturbed)
	}
}
