package nodes

import (
	"encoding/binary"
	"slices"
	"time"
	"unsafe"

	"quorumlab/checker/explore/intern"
	"quorumlab/checker/invariant"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/commit"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// The nodes' notes and replies are checked by an invariant.Set, as in a simulated run. A model
// state cannot contain a Set, so it refers to a monitor, which is interned by the Set's state. When
// a monitor meets a new observation, the model rebuilds the Set by repeating the observations that
// first led to that monitor. The result is cached, and there are few monitors compared with states.

// monitor is the part of a model state that belongs to the invariant checkers. It summarizes what
// they have concluded from the run so far, such as which invariants are violated.
type monitor struct {
	// parent is the ID of the monitor that preceded this one when it was first reached. via is 1
	// plus the ID of the step between the two, or 0 if this monitor only adds a violation to its
	// parent. The invariant checkers can be rebuilt by replaying this chain of steps.
	parent, via uint32
	// hits has a bit set for each violated property.
	hits uint64
	// watching has a bit set for each liveness invariant that has applied at some point in the run.
	// pending has a bit set for each one that would be violated if the run ended here.
	watching, pending uint64
	// violation describes a failure that belongs to no invariant: a node panicked, acknowledged
	// data that it had not fsynced, or deviated from the protocol's specification.
	violation i18n.Message
	// leader is the node that announced itself as leader in the highest term, or 0.
	leader protocols.NodeID
	term   uint64 // the term of that leader
	// yesVotes lists the participants' YES votes, and committed the committed transactions. They
	// are compared with the nodes' locks and account balances in every state.
	yesVotes  []invariant.YesVote
	committed []uint64
}

// observation summarizes one step of the model checker for the invariant checkers. The step is one
// of these: a node boots or crashes, a node handles an event, or a client's request returns
// successfully.
type observation struct {
	Stopped protocols.NodeID // the node that crashed, or 0
	Node    protocols.NodeID // the node that took the step, or 0
	Event   protocols.Event  // its boot or a request for other members, and nil otherwise
	// Effects holds the node's replies to clients and the events that it reported, such as winning
	// an election.
	Effects protocols.Effects
	View    nodeView       // what the invariants may query about the node
	Client  sim.ClientStep // the return of a client's request
	Request uint64         // the number of that request
}

// checkObservation runs a set of invariant checkers on one step of a node. o holds the parts of
// that step that matter to them. scratch is overwritten; the caller provides it to avoid an
// allocation.
func (m *Model) checkObservation(set *invariant.Set, o *observation, scratch *sim.Step) {
	scratch.Stopped, scratch.Node, scratch.Event, scratch.Effects, scratch.Client = o.Stopped, o.Node, o.Event, o.Effects, o.Client
	set.CheckStep(view{m, o}, scratch)
}

// MissingEvidence lists the information that the model checker, unlike the simulator, cannot give
// to invariant checkers, with the reason. That is real time and each node's history. The model
// checker skips the invariants that need them.
func MissingEvidence() invariant.MissingEvidence {
	return invariant.MissingEvidence{invariant.Time: i18n.New("model.no-real-time"), invariant.History: i18n.New("model.no-history")}
}

// prepareInvariants selects the protocol's invariants that can be checked step by step during a
// search, and creates their checkers. It leaves out those that need real time, and those that the
// model checks directly on states.
func (m *Model) prepareInvariants() error {
	for _, i := range m.config.Protocol.Lab.Invariants {
		why, err := invariant.WhyUnknown(i, MissingEvidence())
		if err != nil {
			return err
		}
		if _, otherwise := directChecks[i.Name]; why.IsZero() && !otherwise && i.Always == nil {
			m.invariants = append(m.invariants, i)
		}
	}
	set, err := invariant.NewSet(m.invariants...)
	if err != nil {
		return err
	}
	set.CheckStep(view{m: m}, &sim.Step{})
	m.emptySet = set
	return nil
}

// view is what the invariants see of the cluster while they check one explored step. It implements
// invariant.View, but offers neither time nor disk contents.
type view struct {
	m *Model
	o *observation
}

// Setup returns the fixed configuration of the model-checked cluster's nodes and clients.
func (v view) Setup() *sim.Setup { return v.m.setup }

// MissingEvidence tells the invariant checkers which information is unavailable during model
// checking.
func (v view) MissingEvidence() invariant.MissingEvidence { return MissingEvidence() }

// Node returns a read-only stand-in for the node that took the step being checked, and nil for any
// other node.
func (v view) Node(id protocols.NodeID) protocols.Node {
	if v.o.Node == id {
		return &v.o.View
	}
	return nil
}

// Durable returns an empty disk, because the model checker shows no disk contents to invariants.
func (v view) Durable(protocols.NodeID) protocols.Disk { return protocols.Disk{} }

// LastRequest tells the invariant checkers the number of a client's latest request. The number is
// exact only if the client received a reply in the step being checked. For any other client, the
// result is an upper bound: the highest request number that the client can ever use.
func (v view) LastRequest(id protocols.ClientID) uint64 {
	if v.o.Client.Client == id {
		return v.o.Request
	}
	if i := v.m.clientIndex(id); i >= 0 {
		client := &v.m.config.Clients[i]
		return client.requestNumber(len(client.Commands))
	}
	if id == 0 || int(id) > len(v.m.setup.Clients) {
		return 0
	}
	return uint64(len(v.m.setup.Clients[id-1].Script))
}

// Now gives the invariant checkers the current time. It is always 0, because the model checker's
// states have no time.
func (v view) Now() time.Duration { return 0 }

// Clock returns 0 as the reading of any node's clock, because explored states have no time.
func (v view) Clock(protocols.NodeID, time.Duration) time.Duration { return 0 }

// HealthySince returns sim.Forever, because a fault may follow any explored state.
func (v view) HealthySince() time.Duration { return sim.Forever }

// newObservation summarizes, for the invariant checkers, what the node c did in response to one
// event. The summary includes the node's replies to clients and its notes (reports of actions such
// as winning an election). The result is nil if none of this matters to the checkers. Otherwise it
// may share memory with the node's state.
func (m *Model) newObservation(c *nodeState, event protocols.Event, notes []protocols.Note, replies []reply) *observation {
	o := &observation{Node: c.ID}
	if e, boots := event.(protocols.Recovered); boots {
		var disk protocols.Disk
		if !e.Disk.IsEmpty() {
			disk.First = 2 // The invariants only ask whether the disk is empty.
		}
		o.Event = protocols.Recovered{Disk: disk}
	}
	if e, isRequest := event.(protocols.Requested); isRequest && m.emptySet.UsesRequests() {
		if _, isChange := e.Command.(protocols.Reconfigure); isChange {
			o.Event = protocols.Requested{Command: protocols.Reconfigure{}} // The invariants only ask whether there was one.
		}
	}
	for _, note := range notes {
		if note.Kind == protocols.Leading || m.emptySet.UsesNote(note.Kind) {
			o.Effects = append(o.Effects, note)
		}
	}
	for _, r := range replies {
		if stored := m.replies.At(r.result); m.checksExecution && stored.Refusal == "" {
			o.Effects = append(o.Effects, protocols.Reply{Client: r.client, Request: r.request, Result: stored.Result})
		}
	}
	if len(o.Effects) == 0 && o.Event == nil {
		return nil
	}
	o.View = m.newNodeView(c.Node, notes)
	return o
}

// internObservation adds o, the summary of a step that the invariant checkers will read, to the
// table m.observations unless an equal summary is already there. It returns 1 plus the summary's
// index in the table.
func (m *Model) internObservation(o *observation) uint32 {
	return 1 + internEncoded(m, &m.observations, o, func() *observation { return o })
}

// advanceMonitor runs the invariant checkers on one more step of the model. The checkers' states
// are stored in m.monitors: monitorID is the ID of their state before the step, and the result is
// the ID of their state after it. observationRef identifies what the step did: it is 1 plus an
// index into m.observations, or 0 if the step did nothing that matters to the checkers.
func (m *Model) advanceMonitor(monitorID, observationRef uint32) uint32 {
	if observationRef == 0 {
		return monitorID
	}
	if known, ok := m.monitorCache.Get(monitorID, observationRef); ok {
		return known
	}
	set, o := m.rebuildSet(monitorID), m.observations.At(observationRef-1)
	m.checkObservation(set, o, new(sim.Step))
	before := m.monitors.At(monitorID)
	after := &monitor{
		parent: monitorID, via: observationRef, hits: before.hits & stepViolationBits, violation: before.violation, leader: before.leader, term: before.term,
	}
	after.trackLeader(o)
	number := m.internMonitor(set, after)
	m.monitorCache.Put(monitorID, observationRef, number)
	return number
}

// trackLeader keeps mon.leader and mon.term up to date. o holds the outputs of one step of a node.
// If the node announces there that it leads, in a term of at least mon.term, it is recorded as the
// leader.
func (mon *monitor) trackLeader(o *observation) {
	for _, effect := range o.Effects {
		if note, ok := effect.(protocols.Note); ok && note.Kind == protocols.Leading && note.Term >= mon.term {
			mon.leader, mon.term = o.Node, note.Term
		}
	}
}

// rebuildSet returns a new set of invariant checkers in the state that has the given ID. It starts
// from fresh checkers, and feeds them the steps that first led to that state.
func (m *Model) rebuildSet(monitorID uint32) *invariant.Set {
	set, step := m.emptySet.NewEmpty(), new(sim.Step)
	for _, o := range slices.Concat(m.prefixObservations, m.observationsTo(monitorID)) {
		m.checkObservation(set, o, step)
	}
	return set
}

// observationsTo returns summaries of the steps that first led the invariant checkers to the state
// with the given ID, oldest first.
func (m *Model) observationsTo(monitorID uint32) (all []*observation) {
	for monitorID != 0 {
		o := m.monitors.At(monitorID)
		if o.via != 0 {
			all = append(all, m.observations.At(o.via-1))
		}
		monitorID = o.parent
	}
	slices.Reverse(all)
	return all
}

// internMonitor returns a number that identifies the current state of the invariant checkers in
// set, so that a model state can store the number instead. Equal checker states get the same
// number. If the state is new, summary is stored as its description. The caller must have recorded
// in summary how the state was reached; internMonitor adds which invariants are violated.
func (m *Model) internMonitor(set *invariant.Set, summary *monitor) uint32 {
	tested := uint64(0)
	for i, f := range set.Verdicts() {
		if f.Status == verdict.Violated {
			summary.hits |= bitFirstInvariant << i
		}
		if !f.IsVacuous() {
			tested |= bitFirstInvariant << i
		}
	}
	if tested&^m.exercised.Load() != 0 {
		m.exercised.Or(tested)
	}
	buffer := keyBuffers.Get().(*[]byte)
	defer keyBuffers.Put(buffer)
	key := binary.LittleEndian.AppendUint64((*buffer)[:0], summary.hits)
	key = binary.AppendUvarint(append(key, byte(summary.leader)), summary.term)
	key = set.AppendState(key, m.appendInterned)
	*buffer = key
	size := int(unsafe.Sizeof(*summary)) + 2*len(key) // A vote takes about twice as much memory as its encoding.
	return intern.Bytes(&m.monitors, key, size, func() *monitor {
		summary.yesVotes, summary.committed = set.YesVotes(), set.CommittedTxns()
		for i := range m.invariants {
			waits, missing := set.Pending(i)
			if waits {
				summary.watching |= bitFirstInvariant << i
			}
			if !missing.IsZero() {
				summary.pending |= bitFirstInvariant << i
			}
		}
		return summary
	})
}

// IsVacuous reports whether the search has met no state that could have violated the property. Call
// it after the search.
func (m *Model) IsVacuous(property string) bool {
	if slices.ContainsFunc(m.predicates, func(p statePredicate) bool { return p.Name == property }) {
		return false
	}
	query := m.checkedProperties()
	bit := query[slices.IndexFunc(query, func(q checkedProperty) bool { return q.Name == property })].bit
	return bit == 0 || bit >= bitFirstInvariant && m.exercised.Load()&bit == 0
}

// WhyVacuous explains to the user why model checking never tested the named property, if that
// property can be checked only at the end of a run, like a liveness invariant. It returns the zero
// Message for any other property.
func (m *Model) WhyVacuous(property string) i18n.Message {
	if m.isCheckedOnSuffixes(property) {
		return i18n.New("model.vacuous.suffixes")
	}
	if at := protocols.IndexOfInvariant(m.invariants, property); at < 0 || !m.emptySet.IsLiveness(at) {
		return i18n.Message{}
	}
	return i18n.New("model.vacuous.no-end")
}

// appendInterned appends a short ID for a value to a byte slice, in place of the value's full
// encoding. This keeps the encoded states of the invariant checkers small.
func (m *Model) appendInterned(dst []byte, value any) []byte {
	return binary.AppendUvarint(dst, uint64(internEncoded(m, &m.values, value, func() struct{} { return struct{}{} })))
}

// addViolation records a violation in the invariant checkers' part of a model state. That part is
// immutable and is referred to by an ID. monitorID is its ID before the violation, and the result
// is its ID afterwards. violatedBits has a bit set for each violated property, and the argument
// `violation` describes what happened.
func (m *Model) addViolation(monitorID uint32, violatedBits uint64, violation i18n.Message) uint32 {
	o := *m.monitors.At(monitorID)
	o.parent, o.via, o.hits, o.violation = monitorID, 0, o.hits|violatedBits, violation
	return m.internMonitor(m.rebuildSet(monitorID), &o)
}

// observeCrash tells the invariant checkers that a node has crashed, so that they no longer count
// it as the holder of a distributed lock. It does nothing if no invariant tracks such locks.
func (s *mutableState) observeCrash(node protocols.NodeID) {
	if s.m.emptySet.UsesNote(protocols.LockAcquired) {
		*s.monitor() = s.m.advanceMonitor(*s.monitor(), s.m.internObservation(&observation{Stopped: node}))
	}
}

// observeAcknowledgement tells the invariant checkers that a client's request has succeeded.
func (s *mutableState) observeAcknowledgement(client int, request uint8) {
	c := &s.m.config.Clients[client]
	o := newAcknowledgement(c.id, c.requestNumber(int(request)), c.Commands[request-1])
	*s.monitor() = s.m.advanceMonitor(*s.monitor(), s.m.internObservation(o))
}

// newAcknowledgement returns the event that tells the invariant checkers that a client's request
// has succeeded. The argument `request` is the client's sequence number for that request.
func newAcknowledgement(client protocols.ClientID, request uint64, command protocols.Command) *observation {
	return &observation{Request: request, Client: sim.ClientStep{Client: client, Returned: true, Outcome: sim.OK, Command: command}}
}

// Spec checks that one node's behavior refines an abstract specification of its protocol, by
// tracking the node's state in that specification. An implementation must be a pointer to a struct
// of exported plain data, because it is copied and encoded as part of the model state.
type Spec interface {
	// Follow advances the specification by one step of the node. It returns a description of how
	// the step deviates from the specification, or the zero Message if the step conforms.
	Follow(event protocols.Event, effects protocols.Effects) (deviation i18n.Message)
}

// checkRefinement checks a step of the node c against the abstract specification of its protocol.
// In the step, the node handled `event` and produced the outputs in `effects`. Any deviation is
// recorded in o, the step's result. After a deviation the node is not checked again until it
// restarts.
func (m *Model) checkRefinement(c *nodeState, event protocols.Event, effects protocols.Effects, o *transition) {
	if _, boots := event.(protocols.Recovered); boots && m.config.NewSpec != nil {
		c.Spec = m.config.NewSpec(c.ID)
	}
	if c.Spec == nil {
		return
	}
	if deviation := c.Spec.Follow(event, effects); !deviation.IsZero() {
		c.Spec = nil
		o.violation = i18n.Sentences(o.violation, i18n.New("model.violation.deviates", "Node", m.name(c.ID), "Deviation", deviation))
		o.hits |= bitRefinement
	}
}

// isFinal reports whether nothing more can happen without a fault or a new request. All nodes are
// up and connected, none has a timer or an fsync pending, and the messages in flight would change
// nothing. A liveness invariant that is still pending in such a state is violated.
func (x *expander) isFinal(state []uint32) bool {
	if state[len(state)-1]>>isolatedField != 0 {
		return false
	}
	for i, to := range x.ids {
		if c := x.nodeOf(state[i]); !c.Up || c.Disk.Syncing > 0 || len(c.Timers) > 0 {
			return false
		}
		for _, from := range x.ids {
			if from == to {
				continue
			}
			at, direction := x.linkIndex(min(from, to), max(from, to)), directionTo(to, from)
			for _, item := range x.linkOf(state[at]).queues[direction] {
				if item == 0 {
					return false
				}
				if o := x.transitionOf(state[i], inputEvent{Kind: inputMessage, Peer: from, Message: item - 1}); o.node != state[i] || !o.isSilent() {
					return false
				}
			}
		}
	}
	for client := range x.config.Clients {
		if phase := x.clients.At(state[x.clientWordIndex(client)]).phase; phase == phaseRequestInFlight || phase == phaseReplyInFlight {
			return false
		}
	}
	return true
}

// nodeView is a read-only stand-in for a node, which the invariant checkers query in place of the
// real one. It holds only what they may ask for, so that nodes which differ in other respects are
// checked only once.
type nodeView struct {
	// Machine is the state machine of a replica.
	Machine protocols.StateMachine
	// CachedReplies holds what the replica would answer to each request of the model's clients.
	CachedReplies []cachedReply
	// Locks says how many locks the node holds for each transaction on which it reported in this
	// step.
	Locks []lockCount
}

// cachedReply is what a replica's cache of results, which deduplicates retries, holds for one
// client request.
type cachedReply struct {
	Client  protocols.ClientID
	Request uint64
	Result  protocols.Result
	// Answered is true if the cache has the request's result. Over is true if the client can no
	// longer get a result, because the request will never be executed or the result has been
	// discarded.
	Answered, Over bool
}

// lockCount is the number of locks that a transaction holds at one node.
type lockCount struct {
	Transaction uint64
	Count       int
}

// newNodeView copies the parts of a node's state that the invariant checkers may query after the
// node has handled an event. Which parts are needed depends on what the node has just reported,
// such as the decision on a transaction. The last parameter lists those reports.
func (m *Model) newNodeView(node protocols.Node, emitted []protocols.Note) (h nodeView) {
	if participant, ok := protocols.As[commit.Participant](node); ok && m.isCommitProtocol {
		owned := participant.Resource()
		for _, note := range emitted {
			if owned != nil && (note.Kind == protocols.Voted || note.Kind == protocols.Decided) {
				h.Locks = append(h.Locks, lockCount{note.Slot, owned.Locked(note.Slot)})
			}
		}
	}
	replica, ok := protocols.As[protocols.Replica](node)
	if !ok || !m.checksExecution || !slices.ContainsFunc(emitted, func(note protocols.Note) bool {
		return note.Kind == protocols.Delivered || note.Kind == protocols.Restored
	}) {
		return h
	}
	h.Machine = replica.StateMachine()
	if knows, ok := protocols.As[protocols.ResultCache](node); ok {
		// The operator's session counts too. If it seemed to have expired, an older session that is
		// still open would look like an eviction out of order.
		for client := range m.config.Clients {
			client := &m.config.Clients[client]
			for request := range client.Commands {
				a := cachedReply{Client: client.id, Request: client.requestNumber(request + 1)}
				a.Result, a.Answered, a.Over = knows.CachedResult(a.Client, a.Request)
				h.CachedReplies = append(h.CachedReplies, a)
			}
		}
	}
	return h
}

// Step panics. This type is a read-only stand-in for a node, which only answers the invariant
// checkers' queries and handles no events. The method exists to satisfy protocols.Node.
func (*nodeView) Step(time.Duration, protocols.Event, *protocols.Effects) {
	panic("nodes: a nodeView cannot take steps")
}

// StateMachine returns this node's replicated state machine, so that the invariant checkers can
// inspect it.
func (h *nodeView) StateMachine() protocols.StateMachine { return h.Machine }

// CachedResult looks up a client's request in the node's cache of results, which serves to answer
// retries. It returns the result, whether the result is in the cache, and whether the request is
// too old to be still cached.
func (h *nodeView) CachedResult(client protocols.ClientID, request uint64) (protocols.Result, bool, bool) {
	for _, a := range h.CachedReplies {
		if a.Client == client && a.Request == request {
			return a.Result, a.Answered, a.Over
		}
	}
	return nil, false, true // The request was made before the start.
}

// Resource lets the invariant checkers ask how many locks a transaction holds at this node, a
// participant in a commit protocol. It returns h itself, which has a copy of these counts. It
// returns nil unless the node voted on or decided a transaction in the step being checked.
func (h *nodeView) Resource() commit.Resource {
	if h.Locks == nil {
		return nil
	}
	return h
}

// Locked returns the number of locks that a transaction holds. It implements commit.Resource.
func (h *nodeView) Locked(transaction uint64) int {
	if at := slices.IndexFunc(h.Locks, func(l lockCount) bool { return l.Transaction == transaction }); at >= 0 {
		return h.Locks[at].Count
	}
	return 0
}

// Balance always returns 0. It exists only so that nodeView satisfies the interface
// commit.Resource, where Balance is the sum of the bank accounts that a participant stores. The
// model checker reads the real sum directly from the protocol's node.
func (*nodeView) Balance() int64 { return 0 }

// Pending is a stub that returns 0. It exists only so that nodeView satisfies the interface
// commit.Resource. The model checker gets the actual value, the amount of money that a transaction
// has yet to add to a participant's accounts, from the protocol's node itself.
func (*nodeView) Pending(uint64) int64 { return 0 }
