package nodes

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"quorumlab/checker/explore"
	"quorumlab/checker/history"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/support/steprule"
	"quorumlab/sim"
)

// Prefix describes a simulated run from whose final state the model checker starts its search. The
// search takes over the nodes, disks, clocks, packets in flight and unanswered requests. The
// invariants and the client history cover the simulated steps as well as the explored ones. A node
// that is paused when the simulation ends may resume at any point of the search.
type Prefix struct {
	// Simulate executes the run, passes each step to the observer, and returns the final world. The
	// model calls it several times, and each call must produce the same run in a new world. If a
	// node fails, Simulate returns the world together with the *sim.Failure.
	Simulate func(sim.Observer) (*sim.World, error)
	// MaxClients is how many clients may invoke further operations during the search. The first
	// clients that still have planned operations are chosen.
	MaxClients int
	// MaxOperations is how many further operations each of these clients may invoke.
	MaxOperations int
}

// StartError reports that the model checker cannot start its search from the last state of a
// simulated run, because it cannot represent that state.
type StartError struct {
	// Reason says which part of the state is the problem.
	Reason string
}

// Error says why the final state of a simulation cannot be used as the model checker's initial
// state.
func (e *StartError) Error() string { return e.Reason + ", which the model checker cannot represent" }

// startErrorf returns the error for a simulated run from whose final state the model checker cannot
// start. format and args describe, as for fmt.Sprintf, the part of that state that the model cannot
// represent.
func startErrorf(format string, args ...any) error { return &StartError{fmt.Sprintf(format, args...)} }

// prefixRecord holds what the model remembers of the prefix, the simulated run whose final state is
// the start of the search.
type prefixRecord struct {
	// prefixObservations summarize the simulated steps before the search. The invariants see them
	// before any explored step.
	prefixObservations []*observation
	// prefixHistory holds the operations that were invoked before the search began. Their
	// timestamps count the invocations and returns, and are all less than prefixEvents.
	prefixHistory history.History
	prefixEvents  int64
	// openOperations maps a client to the index in prefixHistory of its operation that has not returned.
	openOperations map[protocols.ClientID]int
	// prefixFailure is the panic of a node that ended the simulated run before the search could
	// begin, or nil.
	prefixFailure *sim.Failure
	prefixSteps   int           // the number of simulated steps before the search
	prefixEnd     time.Duration // the simulated time at which the search begins
	// omittedClients names the clients that have operations left, but may not invoke them because
	// of Prefix.MaxClients.
	omittedClients []string
	// hasOmittedOperations is true if a client that takes part in the search has more operations
	// left than Prefix.MaxOperations allows.
	hasOmittedOperations bool
	// pausedNodes lists the nodes that are paused when the search begins.
	pausedNodes []protocols.NodeID
	// slowNodes and slowDisks list the nodes whose steps, and whose fsyncs, are slowed down when the
	// search begins.
	slowNodes, slowDisks []protocols.NodeID
}

// simulatePrefix runs the simulation that leads to the model checker's start state, and returns the
// simulated cluster in that state. It calls `observe` for each step. If a node panics, the second
// result describes the panic; the third is for all other errors.
func (m *Model) simulatePrefix(observe sim.ObserverFunc) (*sim.World, *sim.Failure, error) {
	w, err := m.config.Prefix.Simulate(observe)
	if failure, ok := errors.AsType[*sim.Failure](err); ok {
		return w, failure, nil
	}
	return w, nil, err
}

// selectClients chooses which clients stay active when the model checker continues from the end of
// a simulated run. They are the clients with a request in flight, and the first Prefix.MaxClients
// clients that have operations left.
func (m *Model) selectClients() error {
	w, failure, err := m.simulatePrefix(ignoreStep)
	if err != nil {
		return err
	}
	m.prefixFailure, m.prefixEnd = failure, w.Now
	for i := range w.Nodes {
		if w.Nodes[i].Paused {
			m.pausedNodes = append(m.pausedNodes, w.Nodes[i].ID)
		}
	}
	m.setup.Clients = slices.Clone(w.Clients)
	clientsLeft := m.config.Prefix.MaxClients
	for i := range w.Clients {
		c := &w.Clients[i]
		first, end := c.Next, c.Next
		if c.Open {
			first--
		}
		for _, call := range lateCalls(w, c) {
			first = min(first, int(call.Request)-1)
		}
		if hasOperation := c.Next < len(c.Script) && !sim.IsAdminCommand(c.Script[c.Next].Command); hasOperation && clientsLeft > 0 {
			clientsLeft--
			end = min(c.Next+m.config.Prefix.MaxOperations, len(c.Script))
			m.hasOmittedOperations = m.hasOmittedOperations || end < len(c.Script) && !sim.IsAdminCommand(c.Script[end].Command)
		} else if hasOperation {
			m.omittedClients = append(m.omittedClients, c.Name)
		}
		if c.Pool != 0 && len(c.Contacts) > 1 {
			return startErrorf("the client %s has a pool, and the model's clients always begin at their first node", c.Name)
		}
		client := Client{Name: c.Name, Contacts: c.Contacts, id: c.ID, earlierRequests: first, invokedAtStart: c.Next - first}
		for _, operation := range c.Script[first:end] {
			if sim.IsAdminCommand(operation.Command) {
				return startErrorf("a membership change or leadership transfer is in progress")
			}
			client.Commands = append(client.Commands, operation.Command)
		}
		if len(client.Commands) > 0 {
			m.config.Clients = append(m.config.Clients, client)
		}
	}
	if m.nodeCount+len(m.config.Clients) > maxClusterSize && !m.config.Limits.Uncounted { // Only the reductions need the limit.
		return startErrorf("%d clients have requests in flight", len(m.config.Clients))
	}
	return nil
}

// lateCalls returns the requests of a simulator client that are still in flight although the client
// no longer waits for them.
func lateCalls(w *sim.World, client *sim.Client) (calls []sim.Call) {
	for _, call := range w.Calls {
		if call.Client == client.ID && !call.Answered && !(client.Open && call.ID == client.Call) {
			calls = append(calls, call)
		}
	}
	return calls
}

// finishPrefix runs at the end of the simulation that leads to the model checker's start state. It
// brings the simulated cluster w into a state that the model can represent: it resumes paused
// nodes, and completes the pending fsyncs and replies that the model treats as instantaneous. The
// callback `apply` must execute each such event or fault in w.
func (m *Model) finishPrefix(w *sim.World, apply func(sim.Choice, *sim.Fault)) {
	for i := range w.Nodes {
		if w.Nodes[i].Paused {
			apply(sim.Choice{Kind: sim.Resume, Node: w.Nodes[i].ID}, nil)
		}
	}
	m.replayInstantEvents(w, make([]uint32, m.Width()), apply)
}

// prefixImporter lets model checking start from the final state of a simulation. It observes the
// simulation's steps, and collects the facts that the model checker needs but the simulator's final
// state lacks.
type prefixImporter struct {
	*Model
	// tracked[i] holds three things about node i+1: the corresponding state of the protocol's formal
	// specification, that of its step rules, and the node's disk contents before its last fsync.
	tracked []nodeState
	// lastDurable[i] holds the disk contents of node i+1 after its latest fsync, boot or crash.
	lastDurable []protocols.Disk
	// violations collects the errors that can be seen in a single step of a node, without the rest
	// of the run.
	violations transition
	// members is the cluster membership after the latest confirmed membership change.
	members []protocols.NodeID
	// pendingCrashes has an entry for each node that is set to crash at a future fsync.
	pendingCrashes map[protocols.NodeID]bool
	editedNode     protocols.NodeID // the node whose configuration was edited last, or 0
}

// importPrefix executes the simulated run that precedes the search, and converts its final state
// into the model's start state.
func (m *Model) importPrefix() error {
	p := &prefixImporter{
		Model: m, tracked: make([]nodeState, m.nodeCount), lastDurable: make([]protocols.Disk, m.nodeCount),
		violations: transition{rareEffects: &rareEffects{}}, members: m.config.Members, pendingCrashes: map[protocols.NodeID]bool{},
	}
	m.openOperations = map[protocols.ClientID]int{}
	var w *sim.World
	var err error
	// The fsyncs that finishPrefix completes run outside the simulator, which would catch a panic.
	if failure := catchPanic(func() { w, err = m.buildStartWorld(p.observeStep) }); failure != nil {
		failure.Time, m.prefixFailure = m.prefixEnd, failure
		w, _, err = m.simulatePrefix(ignoreStep)
	}
	if err != nil {
		return err
	}
	s := &mutableState{m: m, words: make([]uint32, m.Width())}
	if err := errors.Join(p.importNodes(w, s), p.importLinks(w, s), p.importClients(w, s)); err != nil && m.prefixFailure == nil {
		return err
	}
	initial := &monitor{hits: p.violations.hits, violation: p.violations.violation}
	if m.prefixFailure != nil {
		initial.hits |= bitPanic
	}
	for _, o := range m.prefixObservations {
		initial.trackLeader(o)
	}
	*s.history(), *s.monitor() = m.internHistory(nil), m.internMonitor(m.rebuildSet(0), initial)
	m.warmUp = &explore.Path{States: [][]uint32{s.words}}
	return nil
}

// observeStep is called for each step of a simulation whose final state will be the model checker's
// initial state. It records the step for the invariant checkers and the client history, so that
// model checking can continue both.
func (p *prefixImporter) observeStep(w *sim.World, step *sim.Step) {
	p.prefixSteps++
	kind := step.Choice.Kind
	p.startsAfterFault = p.startsAfterFault || step.Fault != nil || step.Stopped != 0 || step.Lost > 0 && step.Time > 0 || kind == sim.Fire || kind == sim.Expire
	if step.Fault != nil {
		p.observeFault(step.Fault)
	}
	if id := step.Stopped; id != 0 {
		p.tracked[id-1].Spec = nil
		p.rememberCrashedNode(&p.tracked[id-1])
		delete(p.pendingCrashes, id)
		if p.emptySet.UsesNote(protocols.LockAcquired) {
			p.prefixObservations = append(p.prefixObservations, &observation{Stopped: id})
		}
	}
	if step.Node != 0 {
		p.observeNode(&w.Nodes[step.Node-1], step)
	}
	if step.Client.Invoked || step.Client.Returned {
		p.observeClient(w, &step.Client)
	}
}

// observeFault is called for each fault in the simulation that leads to the model checker's start
// state. It remembers the faults that cannot be inferred from the simulator's final state: a crash
// that will happen at a future fsync, an edited configuration, a lost disk, and slow nodes and
// disks.
func (p *prefixImporter) observeFault(f *sim.Fault) {
	switch f.Kind {
	case sim.CrashAtSync:
		p.pendingCrashes[f.Node] = true
	case sim.EditConfig:
		p.editedNode = f.Node
	case sim.LoseDisk:
		p.tracked[f.Node-1].OlderDisk = 0
	case sim.SlowNode:
		p.slowNodes = updateSlowNodes(p.slowNodes, f)
	case sim.SlowDisk:
		p.slowDisks = updateSlowNodes(p.slowDisks, f)
	}
}

// updateSlowNodes adds the node of a fault to a list if the fault slows the node or its disk down,
// and removes the node if the fault restores the normal speed. It returns the updated list.
func updateSlowNodes(slow []protocols.NodeID, f *sim.Fault) []protocols.NodeID {
	slow = slices.DeleteFunc(slow, func(id protocols.NodeID) bool { return id == f.Node })
	if f.By > 0 {
		slow = append(slow, f.Node)
	}
	return slow
}

// observeNode checks one step that a node took in a simulation whose final state will be the model
// checker's initial state. The step gets the same checks as those that the model checker explores
// itself. machine holds the simulated node.
func (p *prefixImporter) observeNode(machine *sim.Machine, step *sim.Step) {
	c := &p.tracked[machine.ID-1]
	c.ID, c.Node, c.Disk = machine.ID, machine.Node, machine.Disk
	if kind := step.Choice.Kind; p.config.Budgets.DiskLosses > 0 && (kind == sim.Sync || kind == sim.Restart) {
		if older := p.lastDurable[machine.ID-1]; kind == sim.Sync {
			c.OlderDisk = 1 + internEncoded(p.Model, &p.disks, older, func() protocols.Disk { return older })
		}
		p.lastDurable[machine.ID-1] = machine.Disk.Copy()
	}
	var emitted []protocols.Note
	var replies []reply
	for _, effect := range step.Effects {
		switch e := effect.(type) {
		case protocols.Send:
			p.checkDurableClaim(c, e.Message, &p.violations)
		case protocols.Note:
			emitted = append(emitted, e)
		case protocols.Reply:
			replies = append(replies, reply{e.Client, e.Request, p.internReply(e)})
		}
	}
	p.checkRefinement(c, step.Event, step.Effects, &p.violations)
	p.checkStepRules(c, &steprule.Step{Clock: step.Clock, Event: step.Event, Effects: step.Effects}, &p.violations)
	if o := p.newObservation(c, step.Event, emitted, replies); o != nil {
		p.prefixObservations = append(p.prefixObservations, p.codec.Clone(o).(*observation))
	}
}

// observeClient records that a client has invoked an operation or got its result. It observes the
// simulation that leads up to the model checker's initial state, and builds the history of client
// operations that the search continues.
func (p *prefixImporter) observeClient(w *sim.World, c *sim.ClientStep) {
	if change, ok := c.Command.(protocols.Reconfigure); ok && c.Outcome == sim.OK {
		p.members = change.Members
	}
	if sim.IsAdminCommand(c.Command) {
		return
	}
	client, now := &w.Clients[c.Client-1], p.prefixEvents
	p.prefixEvents++
	if c.Invoked {
		p.openOperations[c.Client] = len(p.prefixHistory)
		p.prefixHistory = append(p.prefixHistory, p.newOperation(len(p.prefixHistory)+1, c.Client, c.Command, now))
		return
	}
	op := &p.prefixHistory[p.openOperations[c.Client]]
	delete(p.openOperations, c.Client)
	op.Return, op.Outcome = now, history.Outcome(c.Outcome)
	if c.Outcome != sim.OK {
		return
	}
	p.fillOperation(op, c.Command, c.Result)
	if p.checksDurability && int(c.Node) <= p.setup.Servers() {
		p.prefixObservations = append(p.prefixObservations, newAcknowledgement(c.Client, uint64(client.Next), c.Command))
	}
}

// importNodes copies the state of each node of the simulated cluster w into s, the state from which
// the model checker will search. It returns an error for a condition that the model cannot
// represent, such as a hung disk.
func (p *prefixImporter) importNodes(w *sim.World, s *mutableState) (err error) {
	for i, id := range p.ids {
		cell := &w.Nodes[i]
		p.origins[i] = nodeOrigin{clock: cell.Clock.Read(w.Now), diskSerial: int(cell.Disk.Durable.Serial)}
		c := &nodeState{ID: id, Up: cell.Up, Node: cell.Node, Disk: cell.Disk, Spec: p.tracked[i].Spec, Rules: p.tracked[i].Rules, OlderDisk: p.tracked[i].OlderDisk}
		for _, armed := range cell.Timers {
			elapsed := p.origins[i].clock - armed.Set
			p.setTimer(c, &protocols.SetTimer{Timer: armed.Timer, Min: armed.Min - elapsed, Max: armed.Max - elapsed})
		}
		s.words[i] = p.internNode(c)
		switch name := p.name(id); {
		case cell.Disk.Hung || cell.Disk.Full || cell.Disk.Failing:
			err = startErrorf("the disk of %s is hung, full or about to fail", name)
		case cell.DiskOf != id:
			err = startErrorf("%s has the disk of another node", name)
		case p.pendingCrashes[id]:
			err = startErrorf("%s is set to crash at a later fsync", name)
		case p.editedNode == id:
			err = startErrorf("the configuration of %s has been edited", name)
		}
	}
	return err
}

// importLinks copies the network's state from the simulated cluster w into s, the state from which
// the model checker will search. It copies the packets in flight, and any partition that isolates a
// node.
func (p *prefixImporter) importLinks(w *sim.World, s *mutableState) (err error) {
	var cut []network.Pair
	for _, link := range network.All(p.nodeCount) {
		if link.From < link.To {
			s.words[p.linkIndex(link.From, link.To)] = p.internLink(extractLink(&w.Network, link.From, link.To, func(message protocols.Message) uint32 { return 1 + p.internMessage(message) }))
		}
		if !w.Network.Reachable(link.From, link.To) {
			cut = append(cut, link)
		}
		switch queue := w.Network.Link(link.From, link.To).Queue; {
		case len(queue) > math.MaxUint8:
			err = startErrorf("%d messages are in flight from %s to %s", len(queue), p.name(link.From), p.name(link.To))
		case slices.ContainsFunc(queue, func(packet network.Packet) bool { return packet.Corrupted }):
			err = startErrorf("a corrupted message is in flight from %s to %s", p.name(link.From), p.name(link.To))
		}
	}
	if cut == nil {
		return err
	}
	for _, id := range p.ids[:min(p.nodeCount, maxIsolatedNode)] {
		avoidsNode := func(link network.Pair) bool { return link.From != id && link.To != id }
		if len(cut) == 2*(p.nodeCount-1) && !slices.ContainsFunc(cut, avoidsNode) {
			*s.budgets() = uint32(id) << isolatedField
			return err
		}
	}
	return startErrorf("there is a partition other than one node cut off from all others")
}

// importClients copies the state of the simulated clients into s, the start state of the search.
func (p *prefixImporter) importClients(w *sim.World, s *mutableState) (err error) {
	for i, client := range p.config.Clients {
		if i == p.operator {
			s.setClient(i, p.clients.Intern(clientState{members: operatorView{current: p.memberBits(p.members)}}))
			continue
		}
		simulated := p.simClient(w, i)
		c := clientState{invoked: uint8(simulated.Next - client.earlierRequests)}
		if simulated.Open {
			c.isOpen, c.attempt, c.mayHaveExecuted = true, uint8(simulated.Attempt), simulated.Unknown
			p.importCall(&c, w, simulated.Call)
		}
		late := lateCalls(w, simulated)
		if len(late)+p.config.Budgets.ClientTimeouts > len(c.late) {
			err = startErrorf("%d requests of %s are in flight after their timeouts", len(late), client.Name)
			late = nil
		}
		for n, call := range late {
			c.late[n] = lateRequest{node: uint8(call.Node), request: uint8(int(call.Request) - client.earlierRequests)}
		}
		s.setClient(i, p.clients.Intern(c))
	}
	return err
}

// importCall copies the progress of one client request from the simulator w into c, the model
// checker's state of that client. id is the simulator's ID for the request. The request may be on
// its way to the node, being handled, answered or lost.
func (p *prefixImporter) importCall(c *clientState, w *sim.World, id uint64) {
	at := slices.IndexFunc(w.Calls, func(call sim.Call) bool { return call.ID == id })
	if at < 0 {
		c.phase = phaseLost
		return
	}
	switch call := &w.Calls[at]; {
	case call.Answered:
		c.phase, c.isDisconnected, c.refusal = phaseReplyInFlight, call.Broken, call.Refusal
		c.result = p.internReply(protocols.Reply{Result: call.Result, Refusal: call.Refusal})
	case call.Waiting:
		c.phase = phaseAwaitingReply
	default:
		c.phase = phaseRequestInFlight
	}
}
