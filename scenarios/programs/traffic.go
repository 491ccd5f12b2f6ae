package programs

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/external"
	"quorumlab/protocols/support/maelstrom"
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
	// loopCopies is how often a relayed message must have crossed one link to count as looping. Gossip
	// protocols that forward a duplicate at all do so only a few times.
	loopCopies = 16
)

// cascade counts the messages that one message has caused, directly or through others. The first
// message of a cascade is sent for a client's request or a timer.
type cascade struct{ size int }

// relay follows a message that nodes forward unchanged as soon as they receive it. A node that does
// not recognize duplicates causes the commonest storm, and a relay shows that long before the limits
// on all messages are reached. That matters because each delivery costs the program's CPU time.
type relay struct {
	// payload is the body of the message, with its msg_id cleared.
	payload string
	// copies counts the copies that were sent, by sender and receiver.
	copies map[[2]string]int
	// inFlight counts the copies that have not been received.
	inFlight int
}

// origin says what caused a message.
type origin struct {
	cascade *cascade
	relay   *relay
}

// trafficMeter counts the messages between the nodes of a program, and ends the run at a storm.
type trafficMeter struct {
	simulator *sim.Simulator
	// floodSize is 2n² for n nodes.
	floodSize int
	// total counts the messages that nodes and services have sent to each other and to themselves.
	total int
	// toSelf holds, by node, the latest value of external.MessagesToSelf.
	toSelf map[protocols.NodeID]int
	// origins maps each message in flight to the origins of its copies, the oldest first.
	origins map[maelstrom.Message][]origin

	// windowStart is the start of the second that the fields below describe.
	windowStart time.Duration
	// requests counts the requests of clients.
	requests int
	// runaways counts the messages of cascades that have grown beyond their allowance.
	runaways int
	// sent holds the messages that nodes and services have sent.
	sent []maelstrom.Message
}

// newTrafficMeter returns a meter for a simulation of the given number of programs.
func newTrafficMeter(simulator *sim.Simulator, nodes int) *trafficMeter {
	return &trafficMeter{
		simulator: simulator, floodSize: 2 * nodes * nodes,
		toSelf: map[protocols.NodeID]int{}, origins: map[maelstrom.Message][]origin{},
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
	var cause origin
	switch e := step.Event.(type) {
	case protocols.Requested:
		t.requests++
	case protocols.Received:
		if m, is := e.Message.(maelstrom.Message); is {
			cause = t.countReceived(m)
		}
	}
	for _, effect := range step.Effects {
		if send, is := effect.(protocols.Send); is {
			if m, is := send.Message.(maelstrom.Message); is {
				t.countSent(m, cause)
			}
		}
	}
	toSelf := external.MessagesToSelf(w.Nodes[step.Node-1].Node)
	t.total += max(0, toSelf-t.toSelf[step.Node])
	t.toSelf[step.Node] = toSelf
	if t.runaways > stormRunaways || len(t.sent) > stormMessages+t.floodSize*t.requests {
		t.reportStorm(step)
	} else if cause.relay != nil {
		t.checkRelay(cause.relay, w.Setup().Name(step.Node))
	}
}

// countReceived records that a message has arrived, and returns its origin. That is zero if the message
// was sent before the run, or if the network has duplicated it.
func (t *trafficMeter) countReceived(m maelstrom.Message) origin {
	origins := t.origins[m]
	if len(origins) == 0 {
		return origin{}
	}
	if t.origins[m] = origins[1:]; len(origins) == 1 {
		delete(t.origins, m)
	}
	origins[0].relay.inFlight--
	return origins[0]
}

// countSent records a sent message. cause is the origin of the message that its sender has just
// received, or zero if the sender acts on a request or a timer.
func (t *trafficMeter) countSent(m maelstrom.Message, cause origin) {
	if cause.cascade == nil {
		cause.cascade = &cascade{}
	}
	if cause.cascade.size++; cause.cascade.size > 2*t.floodSize+cascadeAllowance {
		t.runaways++
	}
	switch payload := clearMessageID(m.Body); {
	case cause.relay == nil || cause.relay.payload != payload:
		cause.relay = &relay{payload: payload}
	case cause.relay.copies == nil: // Most messages are never relayed, and need no map.
		cause.relay.copies = map[[2]string]int{{m.Src, m.Dest}: 1}
	default:
		cause.relay.copies[[2]string{m.Src, m.Dest}]++
	}
	cause.relay.inFlight++
	t.origins[m], t.sent = append(t.origins[m], cause), append(t.sent, m)
	if maelstrom.ClientNumber(m.Src) < 0 && maelstrom.ClientNumber(m.Dest) < 0 {
		t.total++
	}
}

// clearMessageID returns the body of a message with 0 as its msg_id, if it has one.
func clearMessageID(body string) string {
	const field = `"msg_id":`
	before, after, found := strings.Cut(body, field)
	if !found {
		return body
	}
	return before + field + "0" + strings.TrimLeft(after, " 0123456789")
}

// checkRelay ends the run if the given node keeps forwarding a message whose copies multiply. A token
// that circles is no storm, so there must be more copies in flight than twice the links that they use.
func (t *trafficMeter) checkRelay(r *relay, node string) {
	if r.inFlight <= 2*len(r.copies) {
		return
	}
	for _, receiver := range t.simulator.World.Setup().Names {
		if copies := r.copies[[2]string{node, receiver}]; copies >= loopCopies {
			kind := maelstrom.ParseHeader(r.payload).Type
			t.simulator.ReportStorm(node, fmt.Sprintf("it has forwarded the same message of type %q to %s %d times, and %d copies are in flight; "+
				"a node must not forward a message that it has seen before", maelstrom.Abridge(kind, 40), receiver, copies, r.inFlight))
			return
		}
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
