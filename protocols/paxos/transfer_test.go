package paxos

import (
	"maps"
	"strings"
	"testing"
	"time"

	"quorumlab/checker/clustertest"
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
	config := clustertest.Config(Protocol(), 3, tick, map[string]string{"prevote": "off", "electionTimeout": "10"})
	var machines []protocols.StateMachine
	var state *texts // It ends as that of n3.
	for _, id := range config.Nodes {
		state = &texts{map[int]string{}}
		machines = append(machines, &statemachine.Machine[int, bool, map[int]string]{State: state, Nonce: uint64(id) << 32})
	}
	c := &cluster{}
	c.Boot(t, Protocol(), config, machines...)
	tickAll := func() {
		for _, id := range config.Nodes {
			c.tick(id)
		}
	}
	deliver := func(isLost func(*cluster, protocols.Message) bool) {
		queue := c.Queue
		c.Queue = nil
		var waiting []clustertest.Envelope // The link to n3 carries one part in each call.
		isLinkBusy := false
		for _, e := range queue {
			r, isMessage := e.Event.(protocols.Received)
			if isMessage && e.To == 3 && isLinkBusy {
				waiting = append(waiting, e)
				continue
			}
			_, isPart := r.Message.(SnapshotPart)
			isLinkBusy = isLinkBusy || isPart
			if !isMessage || e.To != 3 && r.From != 3 || !isLost(c, r.Message) {
				c.Step(e.To, e.Event)
			}
		}
		c.Queue = append(waiting, c.Queue...)
	}
	for i := 0; i < 100 && !c.Nodes[1].isLeader(); i++ {
		c.Drain()
		tickAll()
		c.Step(1, protocols.TimerFired{Timer: protocols.Timer{Name: timerElection}})
		c.Drain()
	}
	// A leader that has taken over by a transfer has never found its predecessor silent, and is not the first node.
	for range 3 {
		tickAll()
		c.Drain()
	}
	c.Step(1, protocols.Requested{Client: 9, Request: 1, Command: protocols.TransferLeadership{To: 2}})
	for i := 0; i < 20 && !c.Nodes[2].isLeader(); i++ {
		c.Drain()
		c.Step(2, protocols.TimerFired{Timer: protocols.Timer{Name: timerElection}})
		c.Drain()
		tickAll()
		c.Drain()
	}
	for i := range commands {
		c.Step(2, protocols.Requested{Client: 1, Request: uint64(i + 1), Command: statemachine.Command[int]{Value: i}})
		for len(c.Queue) > 0 {
			deliver(func(*cluster, protocols.Message) bool { return true })
		}
	}
	for ; c.Now < time.Minute && len(state.byNumber) < commands; c.Now += tick / 2 {
		tickAll()
		for range 2 {
			deliver(isLost)
		}
	}
	return c.Now
}

func TestTransferContinuesAfterAnOutage(t *testing.T) {
	const healthy, outage = 5 * time.Second, 1500 * time.Millisecond
	undisturbed := transferTime(t, func(*cluster, protocols.Message) bool { return false })
	if undisturbed <= healthy || undisturbed > 2*healthy {
		t.Fatalf("the transfer takes %v, but is meant to meet one outage", undisturbed)
	}
	took := transferTime(t, func(c *cluster, _ protocols.Message) bool { return c.Now%(healthy+outage) >= healthy })
	if took > undisturbed+2*outage {
		t.Errorf("the transfer takes %v, against %v without the outage", took, undisturbed)
	}
}

func TestReceiverAsksForTheFirstPartOfANewSeries(t *testing.T) {
	const forgetAt = 2 * time.Second
	undisturbed := transferTime(t, func(*cluster, protocols.Message) bool { return false })
	var hasForgotten, hasLost bool
	took := transferTime(t, func(c *cluster, m protocols.Message) bool {
		if c.Now >= forgetAt && !hasForgotten {
			c.Nodes[2].Outgoing, hasForgotten = OutgoingSnapshot{}, true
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
