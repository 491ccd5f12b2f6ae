package nodes

import (
	"slices"

	"quorumlab/checker/explore"
	"quorumlab/network"
	"quorumlab/protocols"
)

// The last uint32 of a model state counts the faults and timeouts of each kind that have occurred
// in the run, so that the search can limit them. Each count has budgetBits bits, and the other
// constants are the bit offsets of the counts.
const (
	budgetBits         = 4
	usedTimers         = 0
	usedCrashes        = budgetBits
	usedDrops          = 2 * budgetBits
	usedBreaks         = usedDrops // Drops apply to datagrams and breaks to streams, so they share a field.
	usedDuplicates     = 3 * budgetBits
	usedIdle           = 4 * budgetBits
	usedClientTimeouts = 5 * budgetBits
	usedPartitions     = 6 * budgetBits
	// isolatedField is the offset of the ID of the node that is cut off from all others. The ID is
	// 0 if there is no partition.
	isolatedField = 7 * budgetBits
)

// mutableState wraps the uint32 vector that encodes a model state, with methods to read it and to
// modify it into a successor state.
type mutableState struct {
	m     *Model
	words []uint32
	// instantFsync makes fsyncs complete within the step that starts them.
	instantFsync bool
	// upNodes has bit i set if node i+1 is up.
	upNodes uint32
	// timerClasses is a bit set of the timers that fired, were set or were canceled in this step.
	// The liveness check uses it to rule out unfair runs, in which a timer that stays set never
	// fires.
	timerClasses uint64
}

// isUp reports whether a node is running.
func (s *mutableState) isUp(node protocols.NodeID) bool { return s.upNodes>>(node-1)&1 != 0 }

// transitionOf returns what node would do if it handled the input a, such as a message or a timer,
// in the model state s: its next state and its output. It does not change s.
func (s *mutableState) transitionOf(node protocols.NodeID, a inputEvent) *transition {
	a.InstantFsync = s.instantFsync
	return s.m.transitionOf(s.nodeWord(node), a)
}

// nodeWord returns a node's entry in the vector that encodes a model state. The entry packs the ID
// of the node's own state with two flags, which say whether the node is up (nodeUp) and whether an
// fsync is in progress (nodeSyncing).
func (s *mutableState) nodeWord(node protocols.NodeID) uint32 { return s.words[node-1] }

// linkIndex returns the position, in the vector that encodes a model state, of the link between the
// nodes a and b, where a < b.
func (m *Model) linkIndex(a, b protocols.NodeID) int {
	return m.nodeCount + (int(b)-1)*(int(b)-2)/2 + int(a) - 1
}

// clientWordIndex returns the position of a client's entry in the vector that encodes a model
// state.
func (m *Model) clientWordIndex(client int) int { return m.nodeCount + m.pairCount() + client }

// client returns the number that stands for one client's current state in this state of the model.
// The argument is the client's index in Config.Clients.
func (s *mutableState) client(client int) uint32 { return s.words[s.m.clientWordIndex(client)] }

// setClient stores stateID, the ID of an interned clientState, as the new state of the client with
// index clientIndex.
func (s *mutableState) setClient(clientIndex int, stateID uint32) {
	s.words[s.m.clientWordIndex(clientIndex)] = stateID
}

// history returns a pointer to the entry of the state vector that identifies the client history.
func (s *mutableState) history() *uint32 { return &s.words[len(s.words)-3] }

// monitor returns a pointer to the uint32 in the encoded model state that identifies the state of
// the invariant checkers. Their state itself is stored in a separate table, under that number.
func (s *mutableState) monitor() *uint32 { return &s.words[len(s.words)-2] }

// budgets returns a pointer to the element of the encoded model state that counts how many faults
// and timeouts have occurred on the way to this state. The search allows only a limited number (a
// budget) of each.
func (s *mutableState) budgets() *uint32 { return &s.words[len(s.words)-1] }

// recordEntry appends the invocation or the return of a client's operation to the history of
// operations that this state holds. Requests for membership changes are not recorded.
func (s *mutableState) recordEntry(e historyEntry) {
	if int(e.client) == s.m.operator {
		return
	}
	before := *s.history()
	*s.history() = s.m.historyCache.GetOrCompute(before, s.m.entries.Intern(e), func() uint32 { return s.m.appendEntry(before, e) })
}

// upPair reports for each of two nodes whether it is running.
func (s *mutableState) upPair(a, b protocols.NodeID) [2]bool {
	return [2]bool{s.isUp(a), s.isUp(b)}
}

// apply updates the model state with o, the result of a node handling one input, such as a message.
// It stores the node's new state, puts its messages and replies in flight, and lets the invariant
// checkers see what happened.
func (s *mutableState) apply(node protocols.NodeID, o *transition) {
	s.words[node-1] = o.node
	s.upNodes |= 1 << (node - 1) // The node counts as up while it sends, even if it then panics.
	for i := 0; o.send(i) != 0; i++ {
		to := o.send(i).to()
		a, b := min(node, to), max(node, to)
		at := s.m.linkIndex(a, b)
		s.words[at] = s.m.linkAfterSend(s.words[at], linkEvent{
			kind: sendMessage, direction: uint8(directionTo(to, node)), message: o.send(i).message(), up: s.upPair(a, b), cut: s.isCut(a, b),
		})
	}
	s.updateMonitor(o) // The notes come before the replies, so that a new leader is known when it answers.
	if o.rareEffects == nil {
		return
	}
	for _, r := range o.replies {
		s.m.reply(s, node, r)
	}
	s.timerClasses |= o.timers
	if o.hits&bitPanic != 0 {
		s.upNodes &^= 1 << (node - 1)
	}
}

// updateMonitor lets the invariant checkers see o, the result of a node handling one input, and
// stores their new state. It also records any violation that was detected during the handling
// itself, such as a panic.
func (s *mutableState) updateMonitor(o *transition) {
	*s.monitor() = s.m.advanceMonitor(*s.monitor(), o.observation)
	if o.rareEffects != nil && !o.violation.IsZero() {
		*s.monitor() = s.m.addViolation(*s.monitor(), o.hits, o.violation)
	}
}

// isCut reports whether a network partition currently separates the nodes a and b.
func (s *mutableState) isCut(a, b protocols.NodeID) bool {
	isolatedNode := protocols.NodeID(*s.budgets() >> isolatedField)
	return isolatedNode == a || isolatedNode == b
}

// expander computes the successors of model states. Each worker goroutine of the search has its
// own.
type expander struct {
	*Model
	properties []checkedProperty
	batch      *explore.Batch
	current    []uint32     // the state that is being expanded
	next       mutableState // the successor that is being built
	// upNodes is the set of running nodes, and blockedNodes the set of those that get no input until
	// their fsync completes. Node i+1 is bit i.
	upNodes, blockedNodes uint32
	// inWarmUp is true while the model runs the cluster from boot to the state where the search
	// starts. The limits on faults and timers (budgets) do not apply then.
	inWarmUp bool
	budgets  Budgets
	// skipNoOps is true if the search does not explore the delivery of a datagram that would change
	// nothing. The datagram then stays in flight.
	skipNoOps bool
	// advisoryFirst is true if a message with priority, such as an election vote, is in flight and
	// must arrive before any other.
	advisoryFirst bool
	// hasRoutineStep is true if the state allows a step other than a fault, a restart or a timer.
	hasRoutineStep bool
	// variants is scratch space for the ways in which a node can restart.
	variants []int
	// cluster is scratch space for the argument of the predicates.
	cluster protocols.Cluster
}

// Matches evaluates the model's properties in a state, and returns a bit mask. Bit i is set if
// property i is an invariant that the state violates, or a reachability goal that the state
// satisfies.
func (x *expander) Matches(state []uint32) uint64 {
	n := len(state)
	checked := x.monitors.At(state[n-2])
	found := x.histories.At(state[n-3]).hits | checked.hits
	if (checked.pending|checked.watching&^x.exercised.Load())&^found != 0 && x.isFinal(state) {
		found |= checked.pending
		x.exercised.Or(checked.watching)
	}
	if x.checksLocks || x.checksBalances {
		found |= x.resourceHits(state)
	}
	if x.config.CheckLiveness {
		found |= x.livenessHits(state)
	}
	var hits uint64
	if len(x.predicates) > 0 {
		hits = x.matchPredicates(state)
	}
	if found == 0 {
		return hits
	}
	disturbed := state[n-1] != 0 // A fault has occurred or a timer has fired.
	for i := range x.properties {
		if found&x.properties[i].bit != 0 && !(disturbed && x.properties[i].Name == faultFreeInvariant) {
			hits |= 1 << i
		}
	}
	return hits
}

// beginStep starts a new successor as a copy of the state that is being expanded. It returns the
// copy, for the caller to modify.
func (x *expander) beginStep() *mutableState {
	x.next = mutableState{m: x.Model, words: x.batch.Reserve(), instantFsync: x.fsyncsAreInstant(), upNodes: x.upNodes}
	copy(x.next.words, x.current)
	return &x.next
}

// finishStep emits the successor state that is being built. The transition that leads to it is
// identified by kind, such as kindDeliver, and by the operands a, b and c. For a delivery these are
// the sender, the receiver and the message ID.
func (x *expander) finishStep(kind, a, b int, c uint32) {
	x.hasRoutineStep = x.hasRoutineStep || kinds[kind].isRoutine
	if x.config.CheckLiveness {
		x.batch.SetDischarged(x.next.timerClasses | x.classOf(kind, a, b))
	}
	x.batch.Add(explore.Label(kind) | explore.Label(a)<<8 | explore.Label(b)<<16 | explore.Label(c)<<24)
}

// hasBudget reports whether fewer than limit faults or timeouts of one kind have occurred in the
// run so far. counterShift selects the kind: it is the bit offset of that kind's counter in the
// model state, such as usedCrashes.
func (x *expander) hasBudget(counterShift, limit int) bool {
	return budgetUsed(x.current[len(x.current)-1], counterShift) < limit
}

// budgetUsed returns how often one kind of fault or timeout has occurred in a run. faultCounts
// packs one small counter for each kind, and counterShift is the bit offset of the counter to read,
// such as usedCrashes.
func budgetUsed(faultCounts uint32, counterShift int) int {
	return int(faultCounts >> counterShift & (1<<budgetBits - 1))
}

// useBudget counts one more fault or timeout in the successor state that is being built, so that
// the model checker can limit their number. The state packs a counter for each kind of fault into
// one uint32. counterShift is the bit offset of the counter to increment, such as usedCrashes.
func (x *expander) useBudget(counterShift int) {
	if !x.config.Limits.Uncounted {
		*x.next.budgets() += 1 << counterShift
	}
}

// load prepares x to compute the successors of state and to add them to the buffer b.
func (x *expander) load(state []uint32, b *explore.Batch) {
	x.batch, x.current, x.upNodes, x.blockedNodes = b, state, 0, 0
	for i, word := range state[:x.nodeCount] {
		x.upNodes |= word & nodeUp << i
		x.blockedNodes |= word & nodeSyncing / nodeSyncing << i
	}
	if x.inWarmUp || !x.config.Limits.BlockOnFsync {
		x.blockedNodes = 0
	}
}

// node returns the given node's part of the model state whose successors are being computed.
func (x *expander) node(id protocols.NodeID) *nodeState { return x.nodeOf(x.current[id-1]) }

// Expand adds all successors of state to the buffer b.
func (x *expander) Expand(state []uint32, b *explore.Batch) {
	x.load(state, b)
	x.hasRoutineStep = false
	if x.monitors.At(state[len(state)-2]).hits&bitPanic != 0 {
		return // A run ends when a node panics.
	}
	if x.checksService && !x.inWarmUp && x.allClientsServed(state) {
		return // The liveness property is satisfied, and later steps do not matter.
	}
	x.advisoryFirst = x.config.Limits.AdvisoryFirst && !x.inWarmUp && x.deliverFirstAdvisory()
	for i := range x.nodeCount {
		x.expandNode(protocols.NodeID(i + 1))
		for j := range i {
			x.expandLink(protocols.NodeID(j+1), protocols.NodeID(i+1))
		}
	}
	for client := range x.config.Clients {
		if !x.advisoryFirst {
			x.expandClient(client)
		}
	}
	x.expandTimers()
	x.expandPartitions()
	x.expandTimePassing()
}

// expandPartitions adds the successor state in which the network partition has healed. If there is
// no partition, it adds one successor for each node, in which that node is isolated.
func (x *expander) expandPartitions() {
	now := x.current[len(x.current)-1]
	if isolatedNode := now >> isolatedField; isolatedNode != 0 {
		*x.beginStep().budgets() = now & (1<<isolatedField - 1)
		x.finishStep(kindHeal, int(isolatedNode), 0, 0)
		return
	}
	if !x.hasBudget(usedPartitions, x.budgets.Partitions) {
		return
	}
	for i := range x.nodeCount {
		*x.beginStep().budgets() = now | uint32(i+1)<<isolatedField
		x.useBudget(usedPartitions)
		x.finishStep(kindCut, i+1, 0, 0)
	}
}

// expandNode adds the successor states in which a node restarts, if it is down, or completes its
// fsync or crashes, if it is up.
func (x *expander) expandNode(id protocols.NodeID) {
	word := x.current[id-1]
	if word&nodeUp == 0 {
		x.expandRestarts(id)
		return
	}
	if word&nodeSyncing != 0 && !x.advisoryFirst {
		s := x.beginStep()
		s.apply(id, s.transitionOf(id, inputEvent{Kind: inputFsync}))
		x.finishStep(kindSync, int(id), 0, 0)
	}
	if x.hasBudget(usedCrashes, x.budgets.Crashes) {
		for keep := range x.node(id).Disk.Unsynced() + 1 {
			if x.node(id).Disk.SavesSnapshot(keep) {
				x.expandCrashes(id, keep|snapshotLost, 1, 0)
			}
			x.expandCrashes(id, keep, 1, 0)
		}
	}
}

// expandRestarts adds a successor state for each way in which the crashed node with the given ID can restart.
func (x *expander) expandRestarts(id protocols.NodeID) {
	if x.config.Limits.NoRestarts && !x.inWarmUp {
		return
	}
	c, used := x.node(id), x.countRestartFaults()
	x.variants = appendRestarts(x.variants[:0], c, allowedRestarts{
		isEdited: used.Edits < x.budgets.Edits && int(id) <= x.setup.Servers(), isDamaged: used.DamagedRecords < x.budgets.DamagedRecords,
	})
	if used.DiskLosses < x.budgets.DiskLosses {
		x.variants = slices.Insert(x.variants, 1, restartEmptyDisk)
		if c.OlderDisk != 0 && !x.disks.At(c.OlderDisk-1).IsEmpty() {
			x.variants = slices.Insert(x.variants, 2, restartOlderDisk)
		}
	}
	for _, variant := range x.variants {
		s := x.beginStep()
		s.apply(id, s.transitionOf(id, inputEvent{Kind: inputRestart, Variant: variant}))
		x.finishStep(kindRestart, int(id), variant, 0)
	}
}

// countRestartFaults returns how many disks have been replaced, records damaged and configurations
// edited on the way to the state that is being expanded.
func (x *expander) countRestartFaults() (used Budgets) {
	for _, id := range x.ids {
		c := x.node(id)
		used.DiskLosses += x.diskLosses(c)
		used.DamagedRecords += int(c.DamagedRecords)
		if c.Edited {
			used.Edits++
		}
	}
	return used
}

// expandLink adds a successor state for each possible delivery and network fault on the link
// between the nodes a and b, where a < b.
func (x *expander) expandLink(a, b protocols.NodeID) {
	at := x.linkIndex(a, b)
	word := x.current[at]
	datagrams := x.config.Protocol.Links == protocols.Datagram
	for direction := range 2 {
		from, to := a, b
		if direction == 1 {
			from, to = b, a
		}
		if word&(linkInFlight<<direction) == 0 {
			continue
		}
		if x.upNodes>>(to-1)&1 == 0 && !x.dropsForCrashedNodes() {
			continue // A datagram can wait for the restart, and a stream to a crashed node is empty.
		}
		if x.isBlocked(to) {
			continue
		}
		if !x.advisoryFirst {
			x.deliver(at, from, to, direction, 0)
		}
		if datagrams {
			x.expandDatagrams(at, from, to, direction)
		}
	}
	if word&linkEstablished != 0 && x.hasBudget(usedBreaks, x.budgets.Breaks) {
		x.expandBreaks(at, a, b)
	}
}

// expandDatagrams adds the successor states in which a datagram in flight from sender to receiver
// is delivered, lost or duplicated. It leaves the delivery of the first datagram to its caller.
// linkAt is the index of the nodes' link in the state vector, and direction is 0 if sender has the
// lower ID and 1 otherwise.
func (x *expander) expandDatagrams(linkAt int, sender, receiver protocols.NodeID, direction int) {
	queue := x.linkOf(x.current[linkAt]).queues[direction]
	for i, item := range queue {
		if i > 0 && queue[i-1] == item {
			continue
		}
		if i > 0 && !x.advisoryFirst {
			x.deliver(linkAt, sender, receiver, direction, i)
		}
		x.expandDatagramFaults(linkAt, sender, receiver, direction, i)
	}
}

// expandBreaks adds the successor states in which the connection between the nodes a and b breaks,
// one for each choice of how many packets still arrive in each direction. linkAt is the index of
// the nodes' link in the state vector.
func (x *expander) expandBreaks(linkAt int, a, b protocols.NodeID) {
	p := x.linkOf(x.current[linkAt])
	forward, backward := p.inFlight(0), p.inFlight(1)
	if (&mutableState{m: x.Model, words: x.current}).isCut(a, b) {
		forward, backward = 0, 0 // Packets that the partition holds back have not reached the other machine.
	}
	for there := range forward + 1 {
		for back := range backward + 1 {
			s := x.beginStep()
			s.words[linkAt] = x.linkTransitionOf(s.words[linkAt], linkEvent{
				kind: breakStream, at: uint8(there), back: uint8(back), up: s.upPair(a, b), cut: s.isCut(a, b),
			}).link
			x.useBudget(usedBreaks)
			x.finishStep(kindBreak, int(a), int(b), uint32(there)|uint32(back)<<8)
		}
	}
}

// deliver adds the successor state in which packet number i on the link from sender to receiver has
// arrived. It adds nothing and returns false if the packet cannot arrive now, or if the packet
// would have no effect and the search skips such deliveries.
//
// linkAt is the position in the state vector of the link between the two nodes. The parameter
// direction is 0 if the sender has the lower ID, and 1 otherwise.
func (x *expander) deliver(linkAt int, sender, receiver protocols.NodeID, direction, i int) bool {
	s := x.beginStep()
	d := x.linkTransitionOf(s.words[linkAt], linkEvent{
		kind: deliverPacket, direction: uint8(direction), at: uint8(i), up: s.upPair(min(sender, receiver), max(sender, receiver)), cut: s.isCut(sender, receiver),
	})
	s.words[linkAt] = d.link
	switch d.outcome {
	case network.Held:
		return false
	case network.Delivered:
		o := s.transitionOf(receiver, inputEvent{Kind: inputMessage, Peer: sender, Message: d.message})
		if x.skipNoOps && o.node == s.nodeWord(receiver) && o.isSilent() {
			return false // Leaving the datagram in flight covers this case.
		}
		s.apply(receiver, o)
		x.finishStep(kindDeliver, int(sender), int(receiver), d.message)
	case network.Broken:
		s.apply(receiver, s.transitionOf(receiver, inputEvent{Kind: inputDisconnect, Peer: sender}))
		x.finishStep(kindDisconnect, int(sender), int(receiver), 0)
	case network.Dropped:
		if x.skipNoOps {
			return false
		}
		kind := kindLostToPartition
		if !s.isUp(receiver) {
			kind = kindLostToCrash
		}
		x.finishStep(kind, int(sender), int(receiver), d.message)
	}
	return true
}

// expandDatagramFaults adds the successor states in which the i'th datagram in flight from sender
// to receiver is lost or duplicated, unless the limit on such faults has been reached. A model
// state is a slice of numbers, and linkAt is the index of the one for the link between the two
// nodes. direction is 0 if the sender has the lower ID, and 1 otherwise.
func (x *expander) expandDatagramFaults(linkAt int, sender, receiver protocols.NodeID, direction, i int) {
	message := x.linkOf(x.current[linkAt]).queues[direction][i] - 1
	v := linkEvent{direction: uint8(direction), at: uint8(i)}
	if x.hasBudget(usedDrops, x.budgets.Drops) && !x.dropsAreRedundant() {
		s := x.beginStep()
		v.kind, v.up = dropPacket, s.upPair(min(sender, receiver), max(sender, receiver))
		s.words[linkAt] = x.linkTransitionOf(s.words[linkAt], v).link
		x.useBudget(usedDrops)
		x.finishStep(kindDrop, int(sender), int(receiver), message)
	}
	if x.hasBudget(usedDuplicates, x.budgets.Duplicates) {
		s := x.beginStep()
		v.kind, v.up = duplicatePacket, s.upPair(min(sender, receiver), max(sender, receiver))
		s.words[linkAt] = x.linkTransitionOf(s.words[linkAt], v).link
		x.useBudget(usedDuplicates)
		x.finishStep(kindDuplicate, int(sender), int(receiver), message)
	}
}
