package cost

import (
	"reflect"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/sim"
)

// Meter observes a simulated run and measures what reads and writes cost in messages, bytes, fsyncs
// and message delays. It implements sim.Observer.
type Meter struct {
	// codec measures the size of messages. If it is nil, sizes are not measured.
	codec *codec.Codec
	// accounts holds the costs so far of background work, of reads and of writes. For background
	// work only messages and fsyncs are counted.
	accounts [accountCount]Operations
	// open holds the requests that have reached a node and have not been answered.
	open map[requestID]openRequest
	// nodes[i] holds the role of node i+1, and which client requests caused its pending disk writes
	// and timers.
	nodes []nodeState
	// packets records which client requests caused each packet in flight, by packet ID. Packets
	// unrelated to any request have no entry.
	packets map[uint64]attribution
	// pruneAt is the size that the map `packets` may reach before the entries of lost packets are
	// next removed.
	pruneAt int
	// machine is a spare state machine that is used only to tell read-only commands from writes.
	machine protocols.StateMachine
	setup   *sim.Setup
	// buffer is scratch space for encoding messages.
	buffer []byte
	// current says which client requests caused the simulator step that is being observed.
	current attribution
}

// The categories to which costs are charged: background work, reads and writes. They serve as array
// indexes and as bit numbers.
const (
	backgroundAccount = iota
	readAccount
	writeAccount
	accountCount
)

// openRequest describes a request that a node has received and not yet answered.
type openRequest struct {
	// account says whether the request's costs are charged to reads or to writes: it is readAccount
	// or writeAccount.
	account int
	// role is the role of the node that received the request most recently.
	role string
}

// nodeState is what the cost measurement tracks about one node, so that it can attribute messages
// and fsyncs to the client requests that caused them. It is reset when the node restarts.
type nodeState struct {
	role string
	// known holds the unanswered client requests that have reached this node, directly or through a
	// chain of messages. Each entry also says after how many message hops the request first got
	// here.
	known []chain
	// writes holds the node's unfinished disk writes that are connected with client requests.
	writes []pendingWrite
	// timers records which client requests caused each running timer. Timers unrelated to any
	// request have no entry.
	timers map[protocols.Timer]attribution
}

// pendingWrite is an unfinished disk write, identified by its sequence number (mark), together with
// the client requests that caused it.
type pendingWrite struct {
	mark uint64
	attribution
}

// NewMeter returns a Meter, which counts the messages and fsyncs of a simulated run. If a codec is
// given, the Meter also measures the size of messages; the codec must then know all their types.
func NewMeter(codec *codec.Codec) *Meter {
	return &Meter{codec: codec, open: map[requestID]openRequest{}, packets: map[uint64]attribution{}, pruneAt: minPruneSize}
}

// Cost returns what the simulated run has cost so far in messages, bytes, fsyncs and message
// delays.
func (m *Meter) Cost() Cost {
	c := Cost{Operations: []Operations{}, Background: Usage{Messages: []Messages{}, Fsyncs: []Fsyncs{}}}
	if m.setup == nil {
		return c
	}
	for kind, name := range [...]string{readAccount: Read, writeAccount: Write} {
		o := m.accounts[kind].sortedCopy(m.setup.Names)
		if o.Kind = name; name != "" && (o.Answered > 0 || o.MessageCount() > 0 || len(o.Fsyncs) > 0) {
			c.Operations = append(c.Operations, o)
		}
	}
	c.Background = m.accounts[backgroundAccount].sortedCopy(m.setup.Names).Usage
	return c
}

// Observe charges the messages and fsyncs of a simulator step to the reads or writes that caused
// them, or else to background work.
func (m *Meter) Observe(w *sim.World, step *sim.Step) {
	if m.setup == nil {
		m.setup, m.nodes = w.Setup(), make([]nodeState, len(w.Nodes))
	}
	if step.Stopped != 0 {
		m.nodes[step.Stopped-1] = nodeState{}
	}
	switch {
	case step.Choice.Kind == sim.Drop:
		delete(m.packets, step.Choice.ID)
	case step.Choice.Kind == sim.Duplicate && len(step.Sent) > 0:
		if original := m.packets[step.Choice.ID]; !original.isEmpty() {
			m.packets[step.Sent[0].ID] = original
		}
	}
	if step.Node != 0 {
		m.attributeStep(step)
		m.chargeEffects(step)
		m.prune(w)
	}
	// A request that arrives after its client has given up would otherwise be tracked for ever.
	if e, ok := step.Event.(protocols.Requested); ok && e.Client != 0 {
		if client := &w.Clients[e.Client-1]; !client.Open || uint64(client.Next) != e.Request {
			delete(m.open, requestID{e.Client, e.Request})
		}
	}
	if c := &step.Client; c.Returned {
		delete(m.open, requestID{c.Client, uint64(w.Clients[c.Client-1].Next)})
	}
}

// attributeStep works out which client requests caused a simulator step, from the request, message,
// disk write or timer that triggered it. It stores the result in m.current.
func (m *Meter) attributeStep(step *sim.Step) {
	n := &m.nodes[step.Node-1]
	m.current = attribution{chains: m.current.chains[:0]}
	switch e := step.Event.(type) {
	case protocols.Requested:
		r := requestID{e.Client, e.Request}
		kind := m.accountOf(e.Command)
		m.open[r] = openRequest{account: kind, role: n.role}
		m.current.merge(attribution{1 << kind, []chain{{r, 0}}})
		if at := indexOfChain(n.known, r); at >= 0 {
			n.known[at].delays = 0
		}
	case protocols.Received:
		m.current.merge(m.packets[step.Choice.ID])
		delete(m.packets, step.Choice.ID)
	case protocols.Persisted:
		ended := 0
		for ended < len(n.writes) && n.writes[ended].mark <= e.Mark {
			m.current.merge(n.writes[ended].attribution)
			ended++
		}
		n.writes = slices.Delete(n.writes, 0, ended)
	case protocols.TimerFired:
		if set := n.timers[e.Timer]; slices.ContainsFunc(set.chains, m.isOpen) {
			m.current.merge(set)
		}
		delete(n.timers, e.Timer)
	case protocols.Recovered:
		*n = nodeState{}
	}
	m.mergeKnownRequests(n)
}

// mergeKnownRequests helps to count each client request's latency in message delays, by tracking
// which requests causally precede what a node does. The event that node n is handling was caused by
// the requests in m.current.chains, and the node's earlier events by those in n.known.
// mergeKnownRequests sets both lists to their union, without the requests that have been answered.
func (m *Meter) mergeKnownRequests(n *nodeState) {
	closed := func(d chain) bool { return !m.isOpen(d) }
	m.current.chains = slices.DeleteFunc(m.current.chains, closed)
	n.known = slices.DeleteFunc(n.known, closed)
	carried := len(m.current.chains)
	for _, d := range n.known {
		if indexOfChain(m.current.chains[:carried], d.requestID) < 0 {
			m.current.chains = append(m.current.chains, d)
		}
	}
	for _, d := range m.current.chains[:carried] {
		if indexOfChain(n.known, d.requestID) < 0 {
			n.known = append(n.known, d)
		}
	}
}

// isOpen reports whether the client request that c identifies is still unanswered.
func (m *Meter) isOpen(c chain) bool {
	_, open := m.open[c.requestID]
	return open
}

// chargeEffects counts the fsync, messages and replies of a simulator step. It also tags the new
// packets, disk writes and timers with the client requests that caused the step. Whatever they
// trigger later is then charged to the same requests.
func (m *Meter) chargeEffects(step *sim.Step) {
	n := &m.nodes[step.Node-1]
	if _, ended := step.Event.(protocols.Persisted); ended {
		name := m.setup.Name(step.Node)
		m.forEachAccount(func(o *Operations) {
			findOrAppend(&o.Fsyncs, func(f *Fsyncs) bool { return f.Node == name && f.Role == n.role }, Fsyncs{Node: name, Role: n.role}).Count++
		})
	}
	sent := m.current.afterMessages(1)
	here := m.current.afterMessages(0)
	for _, flight := range step.Sent {
		if !flight.Marker && !sent.isEmpty() {
			m.packets[flight.ID] = sent
		}
	}
	for i := range step.Effects {
		switch e := step.Effects[i].(type) {
		case protocols.Send:
			m.countMessage(e.Message)
		case protocols.Persist:
			if !here.isEmpty() {
				n.writes = append(n.writes, pendingWrite{e.Mark, here})
			}
		case protocols.SetTimer:
			n.setTimer(e.Timer, here)
		case protocols.CancelTimer:
			delete(n.timers, e.Timer)
		case protocols.Reply:
			m.countReply(&e)
		case protocols.Note:
			if e.Kind == protocols.Role {
				n.role = e.Text
			}
		}
	}
}

// setTimer records which client requests caused the node to set a timer.
func (n *nodeState) setTimer(timer protocols.Timer, causes attribution) {
	if causes.isEmpty() {
		delete(n.timers, timer)
		return
	}
	if n.timers == nil {
		n.timers = map[protocols.Timer]attribution{}
	}
	n.timers[timer] = causes
}

// forEachAccount calls the given function for each cost total that the current simulator step
// should be added to. There are three totals: for reads, for writes and for background work. A step
// that serves clients counts toward reads, writes or both, and any other step toward background
// work.
func (m *Meter) forEachAccount(count func(*Operations)) {
	if m.current.accounts == 0 {
		count(&m.accounts[backgroundAccount])
		return
	}
	for kind := range m.accounts {
		if m.current.accounts&(1<<kind) != 0 {
			count(&m.accounts[kind])
		}
	}
}

// countMessage adds one sent message and its size to the cost of whatever caused it: reads, writes
// or background work.
func (m *Meter) countMessage(message protocols.Message) {
	bytes := 0
	if m.codec != nil {
		var err error
		if m.buffer, err = m.codec.AppendCanonical(m.buffer[:0], message); err != nil {
			panic(err) // The codec must know every message type.
		}
		bytes = len(m.buffer)
	}
	typeName := reflect.TypeOf(message).String()
	if opaque, ok := message.(protocols.OpaqueMessage); ok {
		typeName = opaque.MessageType()
	}
	m.forEachAccount(func(o *Operations) {
		messages := findOrAppend(&o.Messages, func(m *Messages) bool { return m.Type == typeName }, Messages{Type: typeName})
		messages.Count, messages.Bytes = messages.Count+1, messages.Bytes+int64(bytes)
	})
}

// countReply counts a client request as answered, and records how many message delays it took. If
// the reply is a refusal, the request stays unanswered, because the client may try another node.
func (m *Meter) countReply(e *protocols.Reply) {
	r := requestID{e.Client, e.Request}
	pending, open := m.open[r]
	if e.Refusal != "" || !open {
		return
	}
	account := &m.accounts[pending.account]
	account.Answered++
	if at := indexOfChain(m.current.chains, r); at >= 0 {
		took := m.current.chains[at].delays
		findOrAppend(&account.Delays, func(d *Delays) bool { return d.Role == pending.role && d.Delays == took }, Delays{Role: pending.role, Delays: took}).Operations++
	}
	delete(m.open, r)
}

// accountOf returns the category to which a command's costs are charged: readAccount if the state
// machine treats it as read-only, and writeAccount otherwise.
func (m *Meter) accountOf(command protocols.Command) int {
	if m.machine == nil && m.setup.NewStateMachine != nil {
		m.machine = m.setup.NewStateMachine()
	}
	if m.machine != nil {
		if _, query := m.machine.Query(command); query {
			return readAccount
		}
	}
	return writeAccount
}

// minPruneSize is how many packets in flight the cost meter must be tracking before it starts to
// discard the entries of lost ones.
const minPruneSize = 4096

// prune forgets tracked packets that are no longer in the network, once their number has reached a
// threshold. This is needed because broken connections, crashes and partitions lose packets without
// a simulator step for each.
func (m *Meter) prune(w *sim.World) {
	if len(m.packets) < m.pruneAt {
		return
	}
	left := map[uint64]attribution{}
	for i := range w.Network.Links {
		for _, packet := range w.Network.Links[i].Queue {
			if s, tracked := m.packets[packet.ID]; tracked {
				left[packet.ID] = s
			}
		}
	}
	m.packets = left
	m.pruneAt = max(minPruneSize, 2*len(left))
}

// attribution says which client requests caused a simulator step, so that the step's cost can be
// charged to them. The attribution is inherited along causal chains: a step that is triggered by a
// message, disk write or timer gets that of the step that issued it.
type attribution struct {
	// accounts is a bit set that says whether costs are charged to reads, to writes or to both. If
	// it is 0, they are charged to background work.
	accounts uint8
	// chains holds the unanswered client requests that causally precede the simulator step. Each
	// has the number of message delays since it reached the cluster.
	chains []chain
}

// chain measures the latency of one client request in message delays. delays is the length of a
// chain of messages, each caused by the one before, that began when the request reached the
// cluster.
type chain struct {
	requestID
	delays int
}

// requestID identifies a client's request by the client and its sequence number.
type requestID struct {
	client protocols.ClientID
	number uint64
}

// indexOfChain returns the index in chains of the entry that counts the message delays of request,
// or -1 if there is none.
func indexOfChain(chains []chain, request requestID) int {
	return slices.IndexFunc(chains, func(d chain) bool { return d.requestID == request })
}

// afterMessages returns a deep copy of a, which lists the client requests that caused an event and
// how many message delays each has taken so far. In the copy, n is added to each of those numbers,
// so it applies to an event that follows n messages later in the causal chain.
func (a attribution) afterMessages(n int) attribution {
	if len(a.chains) == 0 {
		return attribution{accounts: a.accounts}
	}
	chains := slices.Clone(a.chains)
	for i := range chains {
		chains[i].delays += n
	}
	return attribution{accounts: a.accounts, chains: chains}
}

// isEmpty reports whether the simulator step that a describes was caused by no client request, so
// that its cost counts as background work.
func (a attribution) isEmpty() bool { return a.accounts == 0 && len(a.chains) == 0 }

// merge adds other's record of which client requests caused a simulator step to a. It also merges
// whether the step's cost is charged to reads or to writes. If both list a request, the larger
// count of message delays is kept.
func (a *attribution) merge(other attribution) {
	a.accounts |= other.accounts
	for _, d := range other.chains {
		if at := indexOfChain(a.chains, d.requestID); at >= 0 {
			a.chains[at].delays = max(a.chains[at].delays, d.delays)
		} else {
			a.chains = append(a.chains, d)
		}
	}
}
