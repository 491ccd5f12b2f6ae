package nodes

import (
	"cmp"
	"slices"
	"sync"

	"quorumlab/checker/explore/intern"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/steprule"
	"quorumlab/sim"
)

// nodeState is the part of a model state that belongs to one node.
type nodeState struct {
	ID     protocols.NodeID
	Up     bool
	Node   protocols.Node // nil while the node is down
	Disk   sim.Disk
	Timers []protocols.Timer // the timers that are set, sorted by compareTimers
	// TimerTicks[i] is the number of ticks until Timers[i] fires. It is nil unless
	// Config.RoundRobinClocks is set.
	TimerTicks []uint32
	// Spec is the node's state in the protocol's formal specification, against which each step is
	// checked. It is nil while the node is down, if there is no specification, and after the node
	// has deviated from it.
	Spec Spec
	// Rules is 1 plus the ID in Model.values of the node's encoded ruleState, or 0 if it has none.
	Rules uint32
	// Ticks counts the ticks of this node's clock since the start of the search.
	Ticks uint32
	// SlowTicks counts the ticks during which this node's clock ran slow.
	SlowTicks uint32
	// OlderDisk is 1 plus the ID of the disk's contents before the last fsync, to which a fault may
	// roll the disk back. It is 0 if the disk cannot be rolled back.
	OlderDisk uint32
	// DamagedRecords counts the records of the node's log that the search has made unreadable.
	DamagedRecords uint8
	// Edited is true if a fault has changed the node's configuration and upgraded the node to a
	// newer version of the software.
	Edited bool
}

// transition is the cached result of giving one input to a node in one state: the node's next state
// and its output. The search is bound by memory latency, so a transition takes half a cache line
// and keeps rarely used fields behind a pointer.
type transition struct {
	node uint32 // the ID of the node's state afterwards
	// observation identifies what the invariant checkers must be told about this step. It is the
	// number under which that summary is stored, plus 1, or 0 if the step does not matter to them.
	observation uint32
	// sends holds the first messages that the node sent, padded with zeros.
	sends [4]packedSend
	// rareEffects is nil if all of its fields are empty, which is the usual case.
	*rareEffects
}

// rareEffects holds the results that most steps of a node do not have, such as replies and
// violations. Keeping them apart keeps the cached result of a typical step small.
type rareEffects struct {
	// sends holds the outgoing messages beyond the few that a transition stores inline.
	sends   []packedSend
	replies []reply
	// violation describes a failure in this step: the node panicked, acknowledged data that it had
	// not fsynced, or deviated from the protocol's specification.
	violation i18n.Message
	// hits is a bit set of the properties that this failure violates.
	hits uint64
	// timers has a bit for each timer that fired, was set or was canceled, for the fairness
	// constraints of the liveness check.
	timers uint64
	// nodeSteps holds the calls of Node.Step until they have been counted for the coverage report.
	nodeSteps []nodeStep
}

// isEmpty reports whether none of these uncommon results of a node's transition, such as replies
// and violations, is present.
func (r *rareEffects) isEmpty() bool {
	return len(r.sends) == 0 && len(r.replies) == 0 && r.violation.IsZero() && r.hits == 0 && r.timers == 0
}

// packedSend is an outgoing message in one uint32. The low detailBits bits hold the ID of
// the message, and the bits above them hold the receiver.
type packedSend uint32

// packSend packs the receiver of an outgoing message and the message's ID into one uint32.
func (m *Model) packSend(e protocols.Send) packedSend {
	return packedSend(e.To)<<detailBits | packedSend(mustFitDetail(m.internMessage(e.Message)))
}

// to returns the receiver of the message.
func (s packedSend) to() protocols.NodeID { return protocols.NodeID(s >> detailBits) }

// message returns the ID of the message that s sends. The model checker stores each distinct
// message once, and refers to it by this ID.
func (s packedSend) message() uint32 { return uint32(s) & (1<<detailBits - 1) }

// send returns the i-th message, counted from 0, that a node sent while it handled one event. It
// returns 0 if the node sent no more than i messages.
func (o *transition) send(i int) packedSend {
	switch {
	case i < len(o.sends):
		return o.sends[i]
	case o.rareEffects == nil || i-len(o.sends) >= len(o.rareEffects.sends):
		return 0
	}
	return o.rareEffects.sends[i-len(o.sends)]
}

// addSend adds s to the messages that a node sends while it handles one event. o is the model
// checker's record of that step of the node.
func (o *transition) addSend(s packedSend) {
	for i := range o.sends {
		if o.sends[i] == 0 {
			o.sends[i] = s
			return
		}
	}
	o.rareEffects.sends = append(o.rareEffects.sends, s)
}

// reply is a node's reply to a client request.
type reply struct {
	client  protocols.ClientID
	request uint64
	result  uint32 // the ID of the protocols.Reply in Model.replies
}

// A model state stores each node as one uint32, with the ID of the node's state in the high bits
// and two flags in the low bits: whether the node is up, and whether its fsync is running. The
// flags are there because loading the node's state would cost about as much as the rest of a step.
const (
	nodeUp uint32 = 1 << iota
	nodeSyncing
	nodeFlagBits = iota
)

// internNode returns the uint32 that stands for a node's state in model states, which is the same
// for equal node states. The caller must not change c afterwards.
func (m *Model) internNode(c *nodeState) uint32 {
	updateFingerprint(c.Node)
	word := shiftNumber(internEncoded(m, &m.nodeStates, c, func() *nodeState { return c }), nodeFlagBits)
	if c.Up {
		word |= nodeUp
	}
	if c.Disk.Syncing > 0 {
		word |= nodeSyncing
	}
	return word
}

// updateFingerprint makes the encoding of a node reflect any state that it keeps behind a codec.Handle.
func updateFingerprint(node protocols.Node) {
	if opaque, ok := protocols.As[protocols.OpaqueNode](node); ok {
		opaque.UpdateFingerprint()
	}
}

// hasOpaqueNodes reports whether the protocol's nodes have such state.
func (m *Model) hasOpaqueNodes() bool {
	_, isOpaque := protocols.As[protocols.OpaqueNode](m.newNode(&nodeState{ID: 1}))
	return isOpaque
}

// nodeOf returns the state of one node. A model state is a slice of uint32 with one element for
// each node, which refers to that node's separately stored state. The argument is such an element.
func (m *Model) nodeOf(word uint32) *nodeState { return m.nodeStates.At(word >> nodeFlagBits) }

// shiftNumber shifts an ID left to make room for the given number of flag bits. It panics if the
// result does not fit into 32 bits.
func shiftNumber(number uint32, bits int) uint32 {
	if number >= 1<<(32-bits) {
		panic("nodes: too many distinct values for a state word")
	}
	return number << bits
}

// transitionOf returns a node's next state and output when it handles nodeInput, such as a message
// or a timer. nodeStateID identifies the node's interned state before. The node's code runs only
// the first time, and the result is cached.
func (m *Model) transitionOf(nodeStateID uint32, nodeInput inputEvent) *transition {
	what := nodeInput.Key()
	if known, ok := m.transitionCache.Get(nodeStateID, what); ok {
		return m.transitions.At(known)
	}
	o := m.computeTransition(m.nodeOf(nodeStateID), nodeInput)
	m.arenaMu.Lock()
	defer m.arenaMu.Unlock()
	if known, ok := m.transitionCache.Get(nodeStateID, what); ok {
		return m.transitions.At(known)
	}
	m.recordCoverage(o)
	id, item := m.transitions.Add()
	*item = *o
	m.transitionCache.Put(nodeStateID, what, id)
	return item
}

// computeTransition applies an input to a copy of a node's state, and returns the next state and
// the node's output. It bypasses the cache of such results.
func (m *Model) computeTransition(before *nodeState, a inputEvent) *transition {
	c := m.codec.Clone(before).(*nodeState)
	var event protocols.Event
	switch a.Kind {
	case inputMessage:
		event = protocols.Received{From: a.Peer, Message: m.messages.At(a.Message)}
	case inputDisconnect:
		event = protocols.Disconnected{Peer: a.Peer}
	case inputTimer:
		timer := m.timers.At(a.Timer)
		c.cancelTimer(timer)
		event = protocols.TimerFired{Timer: timer}
	case inputFsync:
		event = m.completeFsync(c)
	case inputRequest:
		client := &m.config.Clients[a.Client-1]
		event = protocols.Requested{Client: client.id, Request: client.requestNumber(int(a.Request)), Command: m.command(a)}
	case inputRestart:
		m.prepareRestart(c, a.Variant)
		c.Up, c.Node = true, m.newNode(c)
		event = protocols.Recovered{Disk: c.Disk.Image()}
	case inputCrash:
		m.rememberCrashedNode(c)
		c.Disk.Crash(a.Variant&^snapshotLost, a.Variant&snapshotLost == 0)
		c.Up, c.Node, c.Timers, c.TimerTicks, c.Spec = false, nil, nil, nil, nil
		m.forgetCrashedNode(c)
		return &transition{node: m.internNode(c)}
	}
	o := &transition{rareEffects: &rareEffects{}}
	var emitted []protocols.Note
	switch a.Kind {
	case inputTick:
		emitted = m.tickClock(c, o)
	case inputTimer:
		o.timers = m.timerClass(c.ID, m.timers.At(a.Timer))
		fallthrough
	default:
		emitted = m.stepNode(c, event, o, nil)
	}
	for a.InstantFsync && c.Up && c.Disk.Syncing > 0 {
		emitted = m.stepNode(c, m.completeFsync(c), o, emitted)
	}
	if len(c.Timers) == 0 {
		c.Timers, c.TimerTicks = nil, nil
	}
	if observed := m.newObservation(c, event, emitted, o.replies); observed != nil {
		o.observation = m.internObservation(observed)
	}
	o.node = m.internNode(c)
	return o
}

// completeFsync completes the fsync in progress at node c, and starts the next one if writes are
// pending. It returns the Persisted event that tells the node of the completion.
func (m *Model) completeFsync(c *nodeState) protocols.Event {
	if m.config.Budgets.DiskLosses > m.diskLosses(c) {
		disk := c.Disk.Copy()
		c.OlderDisk = 1 + internEncoded(m, &m.disks, disk, func() protocols.Disk { return disk })
	}
	mark := c.Disk.CompleteSync()
	c.Disk.StartSync()
	return protocols.Persisted{Mark: mark}
}

// diskLosses returns how often the node's disk has been replaced since the start of the search.
func (m *Model) diskLosses(c *nodeState) int {
	return int(c.Disk.Durable.Serial) - m.origins[c.ID-1].diskSerial
}

// The ways in which a crashed node can restart.
const (
	restartIntact    = iota // The node finds its disk as it left it.
	restartEmptyDisk        // The node finds an empty disk.
	restartOlderDisk        // The node finds its disk as it was before the last fsync.
	restartUpgraded         // The node runs a newer version with an edited configuration.
	restartDamaged          // The node cannot read the first record of its log. Higher numbers stand for later records.
)

// maxDamagedPosition is the last position in a log at which a step can name a damaged record.
const maxDamagedPosition = 0xff - restartDamaged

// allowedRestarts says which faults may accompany a restart with the same disk.
type allowedRestarts struct{ isEdited, isDamaged bool }

// appendRestarts appends the ways in which the crashed node c can restart with its own disk.
func appendRestarts(variants []int, c *nodeState, allowed allowedRestarts) []int {
	variants = append(variants, restartIntact)
	if allowed.isEdited && !c.Edited {
		variants = append(variants, restartUpgraded)
	}
	disk := &c.Disk.Durable
	for position := 0; allowed.isDamaged && position < len(disk.Log) && position <= maxDamagedPosition; position++ {
		if !slices.Contains(disk.Damaged, disk.First+uint64(position)) {
			variants = append(variants, restartDamaged+position)
		}
	}
	return variants
}

// prepareRestart applies the fault that accompanies a restart, if any, to the crashed node c.
func (m *Model) prepareRestart(c *nodeState, variant int) {
	switch {
	case variant >= restartDamaged:
		c.Disk.CorruptRecord(uint64(variant - restartDamaged))
		c.DamagedRecords++
	case variant == restartUpgraded:
		c.Edited = true
	case variant != restartIntact:
		c.Disk.Replace(m.replacementDisk(c, variant))
		c.OlderDisk = 0
	}
}

// replacementDisk returns the contents of the disk with which node c restarts after losing its own.
// If variant is restartOlderDisk, that is the old disk as it was before the last fsync. Otherwise
// the disk is empty.
func (m *Model) replacementDisk(c *nodeState, variant int) protocols.Disk {
	if variant == restartOlderDisk {
		return m.disks.At(c.OlderDisk - 1)
	}
	return protocols.Disk{}
}

// stepNode lets a node handle one event, and updates the node's state c, including its timers and
// disk. The messages and replies that the node sends are recorded in o. The notes with which it
// reports milestones, such as winning an election, are appended to the slice emitted, and the
// extended slice is returned.
func (m *Model) stepNode(c *nodeState, event protocols.Event, o *transition, emitted []protocols.Note) []protocols.Note {
	var effects protocols.Effects
	var failure string
	panicked := m.callStep(c, event, &effects)
	sent := effects
	if panicked == nil && c.Edited {
		panicked = catchPanic(func() { sent = m.setup.FromNewer(event, effects) })
	}
	if panicked != nil {
		failure, panicked.Node = panicked.What, m.name(c.ID)
		if !m.nodeFailure.CompareAndSwap(nil, panicked) && !panicked.Deterministic {
			m.nodeFailure.Store(panicked)
		}
	}
	for _, effect := range effects {
		if e, sends := effect.(protocols.Send); sends && failure == "" {
			failure = e.CheckAddress(c.ID, len(m.config.Names))
		}
	}
	o.rareEffects.nodeSteps = append(o.rareEffects.nodeSteps, nodeStep{event, effects})
	if failure != "" {
		o.violation, o.hits = i18n.New("model.violation.panic", "Node", m.name(c.ID), "Value", failure), bitPanic
		c.Up, c.Node, c.Timers, c.TimerTicks, c.Spec = false, nil, nil, nil, nil
		return emitted
	}
	for _, effect := range sent.AsIssued() {
		if e, sends := effect.(protocols.Send); sends {
			m.checkDurableClaim(c, e.Message, o)
		}
	}
	for _, effect := range sent {
		switch e := effect.(type) {
		case protocols.Send:
			o.addSend(m.packSend(e))
		case protocols.SetTimer:
			o.timers |= m.timerClass(c.ID, e.Timer)
			m.setTimer(c, &e)
		case protocols.CancelTimer:
			o.timers |= m.timerClass(c.ID, e.Timer)
			c.cancelTimer(e.Timer)
		case protocols.Persist:
			c.Disk.Pending = append(c.Disk.Pending, e)
			c.Disk.StartSync()
		case protocols.Reply:
			o.replies = append(o.replies, reply{e.Client, e.Request, m.internReply(e)})
		case protocols.Note:
			emitted = append(emitted, e)
		}
	}
	m.checkRefinement(c, event, effects, o)
	m.checkStepRules(c, &steprule.Step{Clock: m.clock(c), Event: event, Effects: effects}, o)
	return emitted
}

// checkDurableClaim checks a message that a node sends, such as a vote or an acknowledgement. If
// the message claims something that the node has not yet synced to disk, a violation is recorded. c
// is the node's state, and the violation is stored in o, the result of the node's step.
func (m *Model) checkDurableClaim(c *nodeState, message protocols.Message, o *transition) {
	claim, ok := message.(protocols.DurableClaim)
	if !ok || !o.violation.IsZero() {
		return
	}
	if missing := claim.CheckDurable(c.Disk.Durable); !missing.IsZero() {
		o.violation = i18n.New("model.violation.not-durable", "Node", m.name(c.ID), "Missing", missing)
		o.hits |= bitFsyncOrder
	}
}

// compareTimers orders timers by name and then by key.
func compareTimers(a, b protocols.Timer) int {
	return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Key, b.Key))
}

// newNode creates the protocol instance for a node that boots or restarts. If the search has
// injected a change to that node's configuration, the instance gets the changed one.
func (m *Model) newNode(c *nodeState) protocols.Node {
	var edit sim.Edit
	if c.Edited {
		edit = m.configEdit(c.ID)
	}
	node, err := m.setup.NewNode(c.ID, edit)
	if err != nil {
		panic("nodes: the protocol rejects a configuration that it accepted before: " + err.Error())
	}
	return node
}

// internMessage returns the ID by which model states and steps refer to a message. Equal messages
// get the same ID.
func (m *Model) internMessage(message protocols.Message) uint32 {
	return internEncoded(m, &m.messages, message, func() protocols.Message { return message })
}

// internReply returns the number that stands for the contents of a node's reply to a client: its
// result, or its reason for refusing. Replies with the same contents get the same number, whichever
// client and request they are for.
func (m *Model) internReply(e protocols.Reply) uint32 {
	e.Client, e.Request = 0, 0
	return internEncoded(m, &m.replies, e, func() protocols.Reply { return e })
}

// keyBuffers is a pool of scratch buffers for encoding values, such as node states, into lookup
// keys. Most keys are discarded after one lookup.
var keyBuffers = sync.Pool{New: func() any { return new([]byte) }}

// memoryPerKeyByte estimates how many bytes of memory a stored value, such as a node's state, takes
// for each byte of its binary encoding. That encoding is the key under which the model checker
// looks the value up.
const memoryPerKeyByte = 7

// internEncoded returns the ID under which the given table, `interner`, knows the value. The lookup
// uses the value's canonical encoding. If the value is new, it gets a new ID, and the table stores
// the result of calling newStored under that ID.
func internEncoded[T any](m *Model, interner *intern.Interner[string, T], value any, newStored func() T) uint32 {
	buffer := keyBuffers.Get().(*[]byte)
	defer keyBuffers.Put(buffer)
	key, err := m.codec.AppendCanonical((*buffer)[:0], value)
	if err != nil {
		panic(err)
	}
	*buffer = key
	return intern.Bytes(interner, key, memoryPerKeyByte*len(key), newStored)
}
