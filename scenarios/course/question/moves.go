package question

import (
	"slices"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/history"
	"quorumlab/checker/predicate"
	"quorumlab/protocols"
)

// position is a state that a search has reached, with the way to it.
type position struct {
	state  []uint32
	parent *position
	// steps leads from the parent's state to this one.
	steps []explore.Label
	// events counts the timeouts, requests and faults since the start, and losses the other messages that were lost.
	events, losses int32
	// delayed is the message that is held back. Its field To is 0 if there is none.
	delayed nodes.Packet
	// sides is the current partition.
	sides partition
	// begins says which event the steps begin with, if any.
	begins eventKind
	// isStart is true if the state is the start of the question.
	isStart bool
	// crashesAreSilent is true if no node learns that a stream to a crashed node has broken, as after a loss of power.
	crashesAreSilent bool
}

// eventKind says how an event is told in the story of a run.
type eventKind uint8

// These are the kinds of event.
const (
	noEvent        eventKind = iota
	firstStep                // The first step is the event: a timeout, a request, a crash, a restart or a lost reply.
	rebootEvent              // A node crashes and restarts at once.
	delayEvent               // A message is held back.
	releaseEvent             // The message that was held back arrives. This does not count.
	partitionEvent           // A node is cut off.
	noticeEvent              // The streams from one side of the partition to the others time out.
	healEvent                // The partition ends.
)

// cluster generates the moves of a question's cluster. It is not safe for concurrent use.
type cluster struct {
	*Question
	board   *protocols.Blackboard
	model   *nodes.Model
	driver  *nodes.Driver
	clients []client
	// described holds what a picture shows of each state of a node, by Driver.NodeKey.
	described map[uint32]*describedNode
	// classes holds the class of each message, by Packet.ID.
	classes map[uint32]messageClass
	packets []nodes.Packet
	// seen is the state that view has described last.
	seen predicate.State
	// seenState is the encoding of that state.
	seenState []uint32
}

// describedNode is what a picture shows of a node.
type describedNode struct {
	sketch protocols.Sketch
	role   string
	// outline is a hash of both, without the values and without the proposers of ballots.
	outline uint64
}

// messageClass says what a search may do with a message.
type messageClass uint8

// These are the classes, in the order in which their messages are handled.
const (
	withheld messageClass = iota + 1 // The message is always lost.
	reply                            // Its loss is an event.
	advisory                         // It affects only who is elected.
	ordinary
)

// newCluster returns the cluster of a question.
func newCluster(q *Question) (*cluster, error) {
	c := &cluster{Question: q, board: q.context.Board, clients: q.clients(), described: map[uint32]*describedNode{}, classes: map[uint32]messageClass{}}
	c.seen = predicate.State{
		Nodes:      make([]*protocols.Sketch, len(q.context.Names)),
		IsViolated: func(property string) bool { return c.driver.Violates(c.seenState, property) },
	}
	var err error
	if c.model, err = q.newModel(c.clients); err != nil {
		return nil, err
	}
	c.driver, err = c.model.NewDriver()
	return c, err
}

// describe returns what a picture shows of a node.
func (c *cluster) describe(state []uint32, id protocols.NodeID) *describedNode {
	key := c.driver.NodeKey(state, id)
	if c.described[key] == nil {
		d := c.driver.DescribeNode(state, id)
		s := predicate.SketchOf(&d, c.driver.IsUp(state, id))
		c.described[key] = &describedNode{s, d.Role, c.outline(&s, d.Role)}
	}
	return c.described[key]
}

// outline returns the describedNode.outline of a node.
func (c *cluster) outline(s *protocols.Sketch, role string) uint64 {
	number := func(term uint64) uint64 {
		if c.board.Notation == protocols.BallotAndValue {
			return protocols.Ballot(term).Count()
		}
		return term
	}
	key := mix(number(s.Term), s.Committed<<1|bit(s.IsDown))
	for _, e := range s.Log {
		key = mix(key, number(e.Term))
	}
	if c.board.Notation == protocols.StoredValues {
		key = mix(key, uint64(len(s.Values)))
	}
	for _, letter := range role + s.State {
		key = mix(key, uint64(letter))
	}
	return key
}

// view returns what a predicate sees of a state. The result is valid until the next call.
func (c *cluster) view(state []uint32) *predicate.State {
	for _, id := range c.ids {
		if c.seenState == nil || c.driver.NodeKey(state, id) != c.driver.NodeKey(c.seenState, id) {
			c.seen.Nodes[id-1] = &c.describe(state, id).sketch
		}
	}
	if c.Goals[0].Requests != nil {
		c.seen.History = c.driver.History(state)
	}
	c.seenState = state
	return &c.seen
}

// classOf returns the class of a packet.
func (c *cluster) classOf(p nodes.Packet) messageClass {
	if class := c.classes[p.ID]; class != 0 {
		return class
	}
	message, class := c.driver.Message(p), ordinary
	_, isAdvisory := message.(protocols.Advisory)
	switch name := protocols.MessageType(message); {
	case slices.Contains(c.board.Withheld, name) && c.Goals[0].Requests == nil: // A read may need them.
		class = withheld
	case slices.Contains(c.board.Replies, name):
		class = reply
	case isAdvisory:
		class = advisory
	}
	c.classes[p.ID] = class
	return class
}

// hasStreams reports whether the links lose messages only when a node crashes.
func (c *cluster) hasStreams() bool { return c.Protocol.Links == protocols.Stream }

// nextPacket returns the packet whose turn it is. ok is false if the cluster is quiet.
func (c *cluster) nextPacket(p *position) (next nodes.Packet, class messageClass, ok bool) {
	c.packets = c.driver.AppendPackets(c.packets[:0], p.state)
	delayed := p.delayed
	for _, packet := range c.packets {
		own := c.classOf(packet)
		switch {
		case packet == delayed:
			delayed = nodes.Packet{}
			continue
		case c.hasStreams() && !c.driver.IsUp(p.state, packet.To):
			continue
		case c.hasStreams() && !c.driver.IsUp(p.state, packet.From) && (packet.ID != 0 || p.crashesAreSilent):
			continue
		case c.hasStreams() && p.sides.separates(packet.From, packet.To):
			continue
		case !c.driver.IsUp(p.state, packet.To) || p.sides.separates(packet.From, packet.To):
			own = withheld
		}
		if !ok || own < class {
			next, class, ok = packet, own, true
		}
	}
	return next, class, ok
}

// child returns a position after p that has taken no step yet.
func (p *position) child(begins eventKind) *position {
	child := &position{
		state: p.state, parent: p, events: p.events, losses: p.losses, delayed: p.delayed, sides: p.sides, begins: begins,
		crashesAreSilent: p.crashesAreSilent,
	}
	if begins != noEvent && begins != releaseEvent {
		child.events++
	}
	return child
}

// take adds a step to the way to p, and returns p.
func (p *position) take(step nodes.Step) *position {
	p.state, p.steps = step.State, append(p.steps, step.Label)
	return p
}

// lose makes p lose a datagram.
func (c *cluster) lose(p *position, packet nodes.Packet) *position {
	if !c.driver.IsUp(p.state, packet.To) {
		return p.take(c.driver.Deliver(p.state, packet))
	}
	return p.take(c.driver.Drop(p.state, packet))
}

// loseUpTo makes p lose all datagrams whose class is at most the given one, and returns p.
func (c *cluster) loseUpTo(p *position, most messageClass) *position {
	for packet, class, ok := c.nextPacket(p); ok && class <= most; packet, class, ok = c.nextPacket(p) {
		c.lose(p, packet)
	}
	return p
}

// continueQuietly yields the moves from a quiet position that are no events: the first prompt timer fires, or the
// message that was held back arrives.
func (c *cluster) continueQuietly(p *position, yield func(*position)) {
	if p.delayed.To != 0 && c.driver.IsUp(p.state, p.delayed.To) && !p.sides.separates(p.delayed.From, p.delayed.To) {
		next := p.child(releaseEvent).take(c.driver.Deliver(p.state, p.delayed))
		next.delayed = nodes.Packet{}
		yield(next)
	}
	if c.board.PromptTimers == nil {
		return
	}
	for _, id := range c.ids {
		for _, step := range c.driver.Fire(p.state, id) {
			if c.isPrompt(step.Label) {
				yield(p.child(noEvent).take(step))
				return
			}
		}
	}
}

// isPrompt reports whether a step fires one of the timers that need no event.
func (c *cluster) isPrompt(label explore.Label) bool {
	return c.board.PromptTimers != nil && slices.Contains(c.board.PromptTimers, c.model.Action(label).Timer.Name)
}

// hasEventsInFlight reports whether an event can happen while it is the turn of a message of the given class.
func (c *cluster) hasEventsInFlight(class messageClass) bool {
	return c.hasStreams() || class == reply || c.needs(protocols.LateMessageEvents)
}

// events yields the positions after each event that can happen at p in a search for the goal.
func (c *cluster) events(p *position, goal *predicate.Predicate, yield func(*position)) {
	packet, class, isBusy := c.nextPacket(p)
	switch {
	case c.hasStreams() && (!isBusy || class != advisory || c.isFresh(p)):
		for _, id := range c.ids {
			if c.driver.IsUp(p.state, id) {
				yield(c.crash(p, id))
			}
		}
	case class == reply:
		yield(c.lose(p.child(firstStep), packet))
	}
	if class == ordinary && packet.ID != 0 && p.delayed.To == 0 && c.needs(protocols.LateMessageEvents) {
		next := p.child(delayEvent)
		next.delayed = packet
		yield(next)
	}
	if isBusy {
		return
	}
	for _, id := range c.ids {
		c.eventsAt(p, id, goal, yield)
	}
	c.requests(p, yield)
	c.partitionEvents(p, goal, yield)
}

// crash returns the position after a node has crashed. That breaks its streams, so nothing is held back on them.
func (c *cluster) crash(p *position, id protocols.NodeID) *position {
	next := p.child(firstStep).take(c.driver.Crash(p.state, id))
	if p.delayed.From == id || p.delayed.To == id {
		next.delayed = nodes.Packet{}
	}
	return next
}

// countCrashed returns how many nodes are down that were up at the start.
func (c *cluster) countCrashed(p *position) (count int) {
	for _, id := range c.ids {
		if !c.driver.IsUp(p.state, id) && !c.context.Start[id-1].IsDown {
			count++
		}
	}
	return count
}

// isFresh reports whether no message has arrived since the start or since the last event.
func (c *cluster) isFresh(p *position) bool { return p.isStart || p.begins != noEvent }

// eventsAt yields the positions after each timeout and restart of one node of a quiet cluster.
func (c *cluster) eventsAt(p *position, id protocols.NodeID, goal *predicate.Predicate, yield func(*position)) {
	mayRestart := c.needs(protocols.RestartEvents)
	if !c.driver.IsUp(p.state, id) {
		if mayRestart || !c.context.Start[id-1].IsDown {
			yield(p.child(firstStep).take(c.driver.Restart(p.state, id)))
		}
		return
	}
	if goal.CrashesMax > 0 && c.countCrashed(p) < goal.CrashesMax {
		yield(c.crash(p, id))
	}
	isCandidate := goal.NextLeader == 0 || goal.NextLeader == id || c.hasStreams()
	if !c.hasStreams() && (mayRestart || isCandidate && c.mayRestartLeaders(goal) && slices.Contains(c.board.RestartedRoles, c.describe(p.state, id).role)) {
		next := p.child(rebootEvent).take(c.driver.Crash(p.state, id))
		yield(next.take(c.driver.Restart(next.state, id)))
	}
	if !isCandidate {
		return
	}
	for _, step := range c.driver.Fire(p.state, id) {
		if !c.isPrompt(step.Label) {
			yield(p.child(firstStep).take(step))
		}
	}
}

// mayRestartLeaders reports whether a leader or proposer may restart, so that it can campaign again. Elsewhere
// another node's campaign deposes it, which serves as well and makes fewer states.
func (c *cluster) mayRestartLeaders(goal *predicate.Predicate) bool {
	return c.board.RestartedRoles != nil && (goal.Picture != nil || goal.NextLeader != 0 || c.board.Notation == protocols.BallotAndValue)
}

// requests yields the positions after each request that a client may send to a quiet cluster. A write that is not
// among the Requests of the goal goes to a leader or, in Paxos, to a node that has no other client.
func (c *cluster) requests(p *position, yield func(*position)) {
	var usedGroups []string
	var busyNodes uint
	for i := range c.clients {
		invoked, isWaiting := c.driver.ClientProgress(p.state, i)
		if invoked > 0 && c.clients[i].isUnique {
			usedGroups = append(usedGroups, c.clients[i].group)
		}
		if isWaiting {
			busyNodes |= 1 << c.clients[i].node
		}
	}
	var last *client
	for i := range c.clients {
		client := &c.clients[i]
		if invoked, _ := c.driver.ClientProgress(p.state, i); invoked > 0 || last != nil && last.node == client.node && last.group == client.group {
			continue
		}
		last = client
		switch {
		case !c.driver.IsUp(p.state, client.node) || slices.Contains(usedGroups, client.group):
		case c.context.Quorums.OrdersByClock && c.wouldLoseTie(p, i):
		case client.request == 0 && c.board.Notation == protocols.BallotAndValue && busyNodes>>client.node&1 != 0:
		case client.request == 0 && c.board.Notation == protocols.LogOfTerms && !c.describe(p.state, client.node).sketch.Leads:
		default:
			yield(p.child(firstStep).take(c.driver.Invoke(p.state, i)))
		}
	}
}

// wouldLoseTie reports whether the client with the given index is a writer, and a higher one has written at its node. No time
// passes in a search, so the earlier write would win, which no real clock allows.
func (c *cluster) wouldLoseTie(p *position, index int) bool {
	writes := func(i int) bool {
		return c.clients[i].request > 0 && c.Goals[0].Requests[c.clients[i].request-1].Kind == history.Write
	}
	for i := index + 1; i < len(c.clients) && c.clients[i].node == c.clients[index].node; i++ {
		if invoked, _ := c.driver.ClientProgress(p.state, i); invoked > 0 && writes(i) && writes(index) {
			return true
		}
	}
	return false
}

// path returns the steps from the model's initial state to p, and the positions on the way, the earliest first.
func (p *position) path() (steps []explore.Label, positions []*position) {
	for ; p != nil; p = p.parent {
		positions = append(positions, p)
	}
	slices.Reverse(positions)
	for _, at := range positions {
		steps = append(steps, at.steps...)
	}
	return steps, positions
}
