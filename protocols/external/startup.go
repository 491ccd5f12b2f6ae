package external

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/support/maelstrom"
)

// This file starts the programs before the run begins, as Maelstrom does: all nodes get `init`, and
// when all have answered, all get `topology`. The startup has its own clock and no faults. The
// run's time 0 is its end, so a slow start takes nothing from the time limit.

const (
	// holdTimeout is how long messages between nodes are held during the startup. A node that still
	// has not answered may be waiting for a peer, which Maelstrom allows.
	holdTimeout = initTimeout / 2
	// startupDelay is the delay of a message during the startup. It is positive so that an endless
	// exchange of messages ends with the timeout of `init`.
	startupDelay = time.Millisecond
	// launchInterval is the least time between the starts of two processes; up to as much again is
	// added at random. Many programs seed their random numbers with the time, and would all draw the
	// same ones if they started at the same instant.
	launchInterval = time.Millisecond
)

// startup simulates a cluster until all nodes have answered `init` and `topology`, or have halted.
// Afterwards it never changes.
type startup struct {
	cluster *Cluster
	now     time.Duration
	// isOver is true once the run has begun. now is then the duration of the startup.
	isOver bool
	nodes  []programNode
	// effects holds, for each node, the effects that it emits at the start of the run.
	effects []protocols.Effects
	// isAsking is true for a node that has sent a request to a peer, and owes an answer to `init` or
	// `topology`. Messages from and to such a node are not held.
	isAsking []bool
	// pending holds the timers and the messages in flight, sorted by time.
	pending []startupEvent
	// held holds the messages between nodes that wait for the start of the run.
	held []startupEvent
	// services is the node of the built-in services, and serviceRequests what it has received.
	services        *servicesNode
	serviceRequests []protocols.Received
	// delivered counts the messages that nodes and services have received from each other.
	delivered int
}

// startupEvent is a timer of a node, or a message from it.
type startupEvent struct {
	at    time.Duration
	node  protocols.NodeID
	timer protocols.Timer
	// send is zero for a timer.
	send protocols.Send
}

// startUp runs the startup, unless the cluster has none or it has run already.
func (c *Cluster) startUp() {
	if !c.StartTogether || c.startup != nil {
		return
	}
	count := len(c.Names)
	s := &startup{cluster: c, services: newServices(c.Seed), effects: make([]protocols.Effects, count), isAsking: make([]bool, count)}
	c.startup = s
	for i := range count {
		s.nodes = append(s.nodes, c.newNode(protocols.NodeID(i+1)))
	}
	random := newRandom(c.Seed)
	for i := range s.nodes {
		if i > 0 {
			s.now += launchInterval + time.Duration(random(int(launchInterval)))
		}
		s.nodes[i].Clock = s.now // The process's uptime begins now.
		s.step(s.nodes[i].Self, (*programNode).sendInit)
	}
	s.runWhile(initializing)
	for i := range s.nodes {
		if s.nodes[i].Phase == configuring {
			s.step(s.nodes[i].Self, func(n *programNode, out *protocols.Effects) {
				out.SetTimer(initTimer, initTimeout, initTimeout)
				n.sendTopology(out)
			})
		}
	}
	s.runWhile(configuring)
	s.finish()
}

// runWhile executes events as long as some node is in the given phase. Each such node has a timer,
// which halts it after initTimeout.
func (s *startup) runWhile(phase string) {
	releaseAt := s.now + holdTimeout
	for slices.ContainsFunc(s.nodes, func(n programNode) bool { return n.Phase == phase }) {
		if len(s.held) > 0 && s.pending[0].at >= releaseAt {
			s.now = max(s.now, releaseAt)
			for _, e := range s.held {
				s.deliver(e)
			}
			s.held = nil
			continue
		}
		e := s.pending[0]
		s.pending, s.now = s.pending[1:], max(s.now, e.at) // An event may have become due while processes were started.
		to := e.send.To
		switch {
		case to == 0:
			s.step(e.node, func(n *programNode, out *protocols.Effects) { n.onTimer(e.timer, out) })
		case int(to) > len(s.nodes) || s.isAsking[e.node-1] || s.isAsking[to-1] || s.now >= releaseAt:
			s.deliver(e)
		default:
			s.held = append(s.held, e)
		}
	}
}

// deliver gives a message to its receiver. The reply of a service arrives at once.
func (s *startup) deliver(e startupEvent) {
	s.delivered++
	if int(e.send.To) <= len(s.nodes) {
		s.step(e.send.To, func(n *programNode, out *protocols.Effects) { n.onMessage(e.send.Message.(maelstrom.Message), out) })
		return
	}
	request := protocols.Received{From: e.node, Message: e.send.Message}
	s.serviceRequests = append(s.serviceRequests, request)
	var replies protocols.Effects
	s.services.Step(s.now, request, &replies)
	for _, effect := range replies {
		if reply, is := effect.(protocols.Send); is {
			s.deliver(startupEvent{send: reply})
		}
	}
}

// step advances a node's clock, lets it act, and carries out its effects.
func (s *startup) step(id protocols.NodeID, act func(*programNode, *protocols.Effects)) {
	n := &s.nodes[id-1]
	n.Uptime, n.Clock = n.Uptime+s.now-n.Clock, s.now
	var out protocols.Effects
	act(n, &out)
	var synced uint64
	for _, effect := range out {
		switch e := effect.(type) {
		case protocols.Send:
			s.isAsking[id-1] = s.isAsking[id-1] || int(e.To) <= len(s.nodes) && expectsReply(e.Message.(maelstrom.Message))
			s.schedule(startupEvent{at: s.now + startupDelay, node: id, send: e})
		case protocols.SetTimer:
			s.cancel(id, e.Timer)
			s.schedule(startupEvent{at: s.now + e.Min, node: id, timer: e.Timer})
		case protocols.CancelTimer:
			s.cancel(id, e.Timer)
		case protocols.Persist:
			synced = e.Mark
		default:
			s.effects[id-1] = append(s.effects[id-1], effect)
		}
	}
	if synced != 0 {
		s.step(id, func(n *programNode, out *protocols.Effects) { n.run(machineEvent{synced: synced}, nil, out) })
	}
	owesAnswer := slices.ContainsFunc(s.pending, func(e startupEvent) bool { return e.node == id && e.timer == initTimer })
	s.isAsking[id-1] = s.isAsking[id-1] && owesAnswer
}

// expectsReply reports whether a message has a msg_id, to which a reply can refer.
func expectsReply(m maelstrom.Message) bool { return strings.Contains(m.Body, `"msg_id"`) }

// schedule inserts an event after all that are not later.
func (s *startup) schedule(event startupEvent) {
	at, _ := slices.BinarySearchFunc(s.pending, event.at+1, func(e startupEvent, at time.Duration) int { return cmp.Compare(e.at, at) })
	s.pending = slices.Insert(s.pending, at, event)
}

// cancel removes a timer of a node.
func (s *startup) cancel(id protocols.NodeID, timer protocols.Timer) {
	s.pending = slices.DeleteFunc(s.pending, func(e startupEvent) bool { return e.node == id && e.timer == timer })
}

// finish turns the undelivered messages and the running timers into effects for the start of the run.
func (s *startup) finish() {
	for _, e := range slices.Concat(s.held, s.pending) {
		if out := &s.effects[e.node-1]; e.send.To != 0 {
			out.Send(e.send.To, e.send.Message)
		} else {
			wait := max(0, e.at-s.now)
			out.SetTimer(e.timer, wait, wait)
		}
	}
	for i := range s.nodes {
		s.nodes[i].Uptime += s.now - s.nodes[i].Clock
	}
	s.held = nil
	s.pending = nil
	s.isOver = true
}

// isStarting reports whether the startup of the whole cluster is being simulated.
func (c *Cluster) isStarting() bool { return c.startup != nil && !c.startup.isOver }

// wallClockOffset returns what the programs' wall clocks are ahead of their nodes' clocks: the
// duration of the startup, once it is over.
func (c *Cluster) wallClockOffset() time.Duration {
	if c.startup == nil || !c.startup.isOver {
		return 0
	}
	return c.startup.now
}

// newNode returns a node whose program has not been started.
func (c *Cluster) newNode(id protocols.NodeID) programNode {
	return programNode{Self: id, Phase: starting, Position: codec.HandleOf(treePosition{c, &c.trees[id-1].root})}
}

// newStartedServices returns the node of the built-in services as the startup has left it.
func (c *Cluster) newStartedServices() *servicesNode {
	services := newServices(c.Seed)
	if c.startup != nil {
		for _, request := range c.startup.serviceRequests {
			services.Step(0, request, new(protocols.Effects))
		}
	}
	return services
}

// adoptStartup gives a node that boots at the start of the run the process that the startup has
// prepared. It does nothing at a later boot.
func (n *programNode) adoptStartup(disk protocols.Disk) {
	c, now := n.cluster(), n.Clock
	if c.startup == nil || now != c.BootClocks[n.Self] || disk.Meta != nil {
		return
	}
	*n = c.startup.nodes[n.Self-1]
	n.ReportedLog.Entries = slices.Clone(n.ReportedLog.Entries)
	n.Phase = starting
	n.Clock = now
	n.IsPrepared = true
	n.Loopback = slices.Clone(n.Loopback)
}

// joinRun emits the effects that the node's startup has left, once all nodes have booted.
func (n *programNode) joinRun(out *protocols.Effects) {
	s := n.cluster().startup
	n.Phase = s.nodes[n.Self-1].Phase
	*out = append(*out, s.effects[n.Self-1]...)
	n.deliverQueued(out)
}

// holdsMessage reports whether a node that has restarted must keep m from its program, which has not
// answered `init` and `topology` yet.
func (n *programNode) holdsMessage(m maelstrom.Message) bool {
	c := n.cluster()
	return c.StartTogether && !c.isStarting() && n.Phase != ready && !n.NeedsPeers && !maelstrom.IsService(m.Src)
}

// releasePeerMessages stops holding messages from peers, and delivers those that were held. Client
// requests stay queued.
func (n *programNode) releasePeerMessages(out *protocols.Effects) {
	queued := n.Queued
	n.Queued, n.NeedsPeers = nil, true
	for _, m := range queued {
		if n.Phase != ready && maelstrom.ClientNumber(m.Src) >= 0 {
			n.Queued = append(n.Queued, m)
		} else {
			n.deliver(m, out)
		}
	}
}

// StartupMessages returns how many messages were delivered before the run began: between clients
// and nodes, and between nodes or services.
func (c *Cluster) StartupMessages() (withClients, betweenServers int) {
	if c.startup == nil {
		return 0, 0
	}
	withClients = 2 * len(c.Names)
	if c.Topology != "" {
		withClients *= 2
	}
	return withClients, c.startup.delivered
}

// MessagesToSelf returns how many messages the program of a node has sent to itself since it
// started. They never reach the simulated network.
func MessagesToSelf(node protocols.Node) int {
	if n, is := node.(*programNode); is {
		return n.SentToSelf
	}
	return 0
}
