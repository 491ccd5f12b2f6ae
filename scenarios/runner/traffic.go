package runner

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/external"
	"quorumlab/protocols/external/maelstrom"
	"quorumlab/sim"
)

// A message storm is recognized within one second of simulated time. Flooding a value to n nodes
// takes up to 2n² messages with their acknowledgements, so the limits grow with that number.
const (
	// stormMessages is the number of messages per second, beyond one flood for each request, that
	// makes a storm. It is about what Maelstrom can deliver.
	stormMessages = 60_000
	// stormRunaways is the number of runaway messages per second that makes a storm. It leaves room
	// for a few nodes that pass a token or poll a service without a pause.
	stormRunaways = 15_000
	// cascadeAllowance is how many messages a cascade may have beyond two floods, before the others
	// count as runaways.
	cascadeAllowance = 200
)

// cascade counts the messages that one message has caused, directly or through others. The first
// message of a cascade is sent for a client's request or a timer.
type cascade struct{ size int }

// trafficMeter counts the messages between the nodes of a program, and ends the run at a storm.
type trafficMeter struct {
	simulator *sim.Simulator
	// floodSize is 2n² for n nodes.
	floodSize int
	// total counts the messages that nodes and services have sent to each other and to themselves.
	total int
	// toSelf holds, by node, the latest value of external.MessagesToSelf.
	toSelf map[protocols.NodeID]int
	// cascades maps each message in flight to its cascade.
	cascades map[maelstrom.Message]*cascade

	// windowStart is the start of the second that the fields below describe.
	windowStart        time.Duration
	requests, runaways int
	sent               []maelstrom.Message
}

// newTrafficMeter returns a meter for a simulation of the given number of programs.
func newTrafficMeter(simulator *sim.Simulator, nodes int) *trafficMeter {
	return &trafficMeter{
		simulator: simulator, floodSize: 2 * nodes * nodes,
		toSelf: map[protocols.NodeID]int{}, cascades: map[maelstrom.Message]*cascade{},
	}
}

// Observe implements sim.Observer.
func (t *trafficMeter) Observe(w *sim.World, step *sim.Step) {
	if step.Node == 0 {
		return
	}
	if step.Time-t.windowStart >= time.Second {
		t.windowStart, t.requests, t.runaways, t.sent = step.Time, 0, 0, t.sent[:0]
	}
	var cause *cascade
	switch e := step.Event.(type) {
	case protocols.Requested:
		t.requests++
	case protocols.Received:
		if m, is := e.Message.(maelstrom.Message); is {
			cause = t.cascades[m]
			delete(t.cascades, m)
		}
	}
	for _, effect := range step.Effects {
		if send, is := effect.(protocols.Send); is {
			if m, is := send.Message.(maelstrom.Message); is {
				t.count(m, cause)
			}
		}
	}
	toSelf := external.MessagesToSelf(w.Nodes[step.Node-1].Node)
	t.total += max(0, toSelf-t.toSelf[step.Node])
	t.toSelf[step.Node] = toSelf
	if t.runaways > stormRunaways || len(t.sent) > stormMessages+t.floodSize*t.requests {
		t.reportStorm(step)
	}
}

// count records a sent message. cause is nil if the message begins a cascade.
func (t *trafficMeter) count(m maelstrom.Message, cause *cascade) {
	if cause == nil {
		cause = &cascade{}
	}
	if cause.size++; cause.size > 2*t.floodSize+cascadeAllowance {
		t.runaways++
	}
	t.cascades[m], t.sent = cause, append(t.sent, m)
	if maelstrom.ClientNumber(m.Src) < 0 && maelstrom.ClientNumber(m.Dest) < 0 {
		t.total++
	}
}

// reportStorm ends the run, and names the most frequent type of message and its busiest sender.
func (t *trafficMeter) reportStorm(step *sim.Step) {
	types, senders := map[string]int{}, map[string]map[string]int{}
	for _, m := range t.sent {
		header := maelstrom.ParseHeader(m.Body)
		if senders[header.Type] == nil {
			senders[header.Type] = map[string]int{}
		}
		types[header.Type]++
		senders[header.Type][m.Src]++
	}
	kind := mostFrequent(types)
	node := mostFrequent(senders[kind])
	t.simulator.ReportStorm(node, fmt.Sprintf("it has sent %d messages of type %q within %v, and all nodes together %d messages for %d requests",
		senders[kind][node], maelstrom.Abridge(kind, 40), (step.Time-t.windowStart).Round(time.Millisecond), len(t.sent), t.requests))
}

// mostFrequent returns the key with the highest count, and the first in alphabetical order of equals.
func mostFrequent(counts map[string]int) string {
	return slices.MaxFunc(slices.Sorted(maps.Keys(counts)), func(a, b string) int { return counts[a] - counts[b] })
}
