package liveness

import (
	"cmp"
	"slices"
	"time"

	"quorumlab/checker/faultlog"
	"quorumlab/checker/record"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/guest"
	"quorumlab/protocols/support/maelstrom"
	"quorumlab/sim"
)

// latenciesPerRequest is the number of commit latencies that a request may take in an idle cluster.
const latenciesPerRequest = 4

// attempt is a client's request at one node.
type attempt struct {
	client    protocols.ClientID
	operation int
	command   protocols.Command
	// bytes is the approximate size of the command and its result.
	bytes int
	// keys holds the keys that the command locks. It is nil unless the protocol is sharded.
	keys  []string
	node  protocols.NodeID
	start time.Duration
	// overtakenAt is when its node last served another request of its kind, or 0 if it has not since the start.
	overtakenAt time.Duration
	// restartedAt is the last time at which a served write may have made this one start over, or else its start.
	restartedAt time.Duration
	// backlog is the result of monitor.backlog at its start.
	backlog time.Duration
	// refusal is the node's reason, or "" if it has given none.
	refusal string
	// isOwed is true if the core must serve the request.
	isOwed bool
	// isContended is true if another request may hold one of its locks, or may make an application start over.
	isContended bool
	// mayBeVotedTwice is true if the network has duplicated a message to a participant that checks one of its conditions.
	mayBeVotedTwice bool
	isRetry         bool
	isOpen          bool
}

// keyUse describes the requests that have locked a key.
type keyUse struct {
	// operation is the last of them that has ended, and lockedUntil the time by which they must have released the key.
	operation   int
	lockedUntil time.Duration
	// othersUntil is that time for the requests before operation, which its retries may still meet.
	othersUntil time.Duration
	// mayBeBlocked is true if one of them may wait for a node outside the core.
	mayBeBlocked bool
}

// requestTracker is what the monitor of liveness knows of the clients.
type requestTracker struct {
	// attempts holds the latest attempt of client i at index i-1.
	attempts []attempt
	keys     map[string]*keyUse
	// valueBytes holds the size of the largest write to each key, if that is large.
	valueBytes map[string]int
	// isEverServed holds the results of kindOf for the requests that the cluster has served.
	isEverServed map[obligation]bool
	// neverServed holds the other kinds of request, if one has failed. Liveness is unknown until they are served.
	neverServed ledger
	// busyUntil is when the links and disks would have carried all requests so far, one after another.
	busyUntil time.Duration
	// abandonedUntil is when the requests that clients have given up would be done, one after another.
	abandonedUntil time.Duration
	// openWork is the sum of workOf over the open requests.
	openWork time.Duration
	// requestedAt is the time of the last request, and largestRequest the size of the largest, in bytes.
	requestedAt    time.Duration
	largestRequest int
	// hasClients is true if any operation is planned.
	hasClients bool
}

func newRequestTracker(setup *sim.Setup) requestTracker {
	return requestTracker{
		attempts: make([]attempt, len(setup.Clients)), keys: map[string]*keyUse{}, valueBytes: map[string]int{}, isEverServed: map[obligation]bool{},
		hasClients: slices.ContainsFunc(setup.Clients, func(c sim.Client) bool { return len(c.Script) > 0 }),
	}
}

// observeClient records that a client has begun, repeated or ended an operation.
func (m *monitor) observeClient(c *sim.ClientStep, now time.Duration) {
	if int(c.Client) > len(m.attempts) {
		return
	}
	a := &m.attempts[c.Client-1]
	if a.isOpen {
		if (c.Returned || m.run.Real) && c.Reason != sim.TimedOut {
			a.refusal = c.Reason
		}
		m.checkSupport(a)
		m.endAttempt(a, c.Outcome == sim.OK || isAnswer(a), now)
	}
	if c.Returned {
		m.settle(obligation{duty: serveRetry, subject: uint64(c.Client)})
	} else {
		m.beginAttempt(c, now)
	}
}

// checkSupport makes it an ordinary failure if a cluster calls a kind of request unsupported that it has served before. A
// store may support only some of the commands that write, and a server none of those that its applications take.
func (m *monitor) checkSupport(a *attempt) {
	if _, isForProgram := a.command.(guest.Request); !isForProgram && (!isPlain(a.command) || m.run.Setup.Protocol.Lab.Applications > 0) {
		return
	}
	if a.refusal == protocols.Unsupported && m.isEverServed[m.kindOf(a.command)] {
		a.refusal = protocols.Aborted
	}
}

// kindOf returns the obligation to serve some request like command, at some time. A store that deletes has not shown that it writes.
func (m *monitor) kindOf(command protocols.Command) obligation {
	o := obligation{duty: m.dutyOf(command), node: anyNode, isPlain: isPlain(command)}
	if o.duty == serveLargeWrite { // That duty ends with the fault, so no later write could meet it.
		o.duty = serveWrite
	}
	return o
}

// updateNeverServed records the end of an attempt in isEverServed and neverServed.
func (m *monitor) updateNeverServed(a *attempt, isServed bool, now time.Duration) {
	_, isTransfer := a.command.(protocols.TransferLeadership)
	switch kind := m.kindOf(a.command); {
	case m.isEverServed[kind], isTransfer, kind.duty == serveChange, m.isUnsupported(a, now):
	case isServed:
		m.isEverServed[kind] = true
		m.neverServed.settle(kind)
	case m.isDeclined(a, now) || !m.isOutsideCore(a, now):
		m.neverServed.owe(kind, a.start, now).failures++
	}
}

// isAnswer reports whether the refusal of an attempt is all that a healthy cluster could say.
func isAnswer(a *attempt) bool {
	_, isChange := a.command.(protocols.Reconfigure) // Aborted then says that the settings do not allow these members.
	return a.refusal == protocols.Declined && !isPlain(a.command) || isChange && a.refusal == protocols.Aborted
}

// isPlain reports whether a command reads or writes one key without a condition, which every store can do.
func isPlain(command protocols.Command) bool {
	c, ok := command.(kv.Command)
	return ok && (c.Op == kv.Get || c.Op == kv.Put)
}

func (m *monitor) beginAttempt(c *sim.ClientStep, now time.Duration) {
	a := &m.attempts[c.Client-1]
	*a = attempt{client: c.Client, operation: c.Operation, command: c.Command, node: c.Node, start: now, backlog: m.backlog(now), isRetry: !c.Invoked}
	a.restartedAt = now
	a.bytes = m.measureCommand(c.Command)
	if m.run.Setup.Protocol.Sharded {
		a.keys = keysOf(c.Command)
	}
	for _, key := range a.keys {
		if m.keys[key] == nil {
			m.keys[key] = &keyUse{}
		}
		use := m.keys[key]
		a.isContended = a.isContended || now < use.othersUntil || now < use.lockedUntil && use.operation != a.operation
		for i := range m.attempts {
			if other := &m.attempts[i]; other.isOpen && slices.Contains(other.keys, key) {
				a.isContended, other.isContended = true, true
			}
		}
	}
	for i := range m.attempts {
		if other := &m.attempts[i]; other.isOpen && m.isOptimisticWrite(a) && m.isOptimisticWrite(other) {
			a.isContended, other.isContended = true, true
		}
	}
	a.isOpen = true
	a.isOwed = now >= m.start && m.isOwed(a, now)
	for _, key := range a.keys {
		m.keys[key].mayBeBlocked = m.keys[key].mayBeBlocked || !a.isOwed
	}
	m.busyUntil = min(max(m.busyUntil, now)+m.timing.occupancyOf(a.bytes), now+m.recovery.limit/2)
	m.openWork += m.workOf(a)
	m.requestedAt = now
	m.largestRequest = max(m.largestRequest, a.bytes)
}

// workOf returns for how long an attempt occupies a cluster that works on one request at a time. An application makes a sync
// and a write of it, and its server must forward each to the leader.
func (m *monitor) workOf(a *attempt) time.Duration {
	const latenciesAtApplication = 4
	if int(a.node) > len(m.nodes) {
		return latenciesAtApplication * m.timing.latencyOf(a.bytes)
	}
	return m.timing.latencyOf(a.bytes)
}

// isOptimisticWrite reports whether an attempt is a write at an application. That reads, writes if nothing has changed,
// and otherwise starts over without telling its client. Any two can conflict, because all check one counter of deletions.
func (m *monitor) isOptimisticWrite(a *attempt) bool {
	return int(a.node) > len(m.nodes) && m.dutyOf(a.command) != serveRead
}

// measureCommand returns the size of a command, with that of the value that it may read.
func (t *requestTracker) measureCommand(command protocols.Command) int {
	bytes := kv.SizeOf(command)
	if c, ok := command.(kv.Command); ok && c.Op == kv.Get {
		bytes += t.valueBytes[c.Key]
	} else if ok && bytes > envelopeBytes {
		t.valueBytes[c.Key] = max(t.valueBytes[c.Key], bytes)
	}
	return bytes
}

// backlog returns for how long a new request may have to wait behind others. Either the links and disks are full, or
// the protocol works on one request at a time. The speed of real links and disks is not known.
func (m *monitor) backlog(now time.Duration) time.Duration {
	if m.run.Real {
		return 0
	}
	return max(m.busyUntil-now, m.openWork+max(0, m.abandonedUntil-now))
}

// isOwed reports whether the core must serve an attempt.
func (m *monitor) isOwed(a *attempt, now time.Duration) bool {
	c, setup := m.currentCore(), m.run.Setup
	client := &setup.Clients[a.client-1]
	isInCore := func(id protocols.NodeID) bool { return slices.Contains(c.Nodes, id) }
	switch command := a.command.(type) {
	case protocols.TransferLeadership:
		return false
	case protocols.Reconfigure:
		return isInCore(a.node) && len(faultlog.SelectNodes(command.Members, isInCore)) == len(command.Members)
	}
	switch {
	case a.node == 0, client.Place != 0 && !record.ReachEachOther(m.state.World, client.Place, a.node):
		return false
	case m.isExcused(owed, a, now):
		return false
	case int(a.node) > setup.Servers(): // An application chooses its server.
		return len(c.Nodes) > 0 && m.state.IsRunning(a.node) && !m.state.IsImpaired(a.node) && m.state.IsConnectedToAll(a.node, c.Nodes)
	case c.LacksShards:
		isOutOfReach := func(key string) bool { return m.keys[key].mayBeBlocked || !isInCore(m.guarantees.Owner(key)) }
		canDecide := m.guarantees.CanDecide == nil || m.guarantees.CanDecide(c.Nodes)
		return isInCore(a.node) && canDecide && !slices.ContainsFunc(a.keys, isOutOfReach)
	}
	return m.isWatched(a.node)
}

// observeLostCall records that the network has lost a client's request or its reply.
func (m *monitor) observeLostCall(call uint64) {
	m.currentCore()
	for i := range m.attempts {
		if m.state.World.Clients[i].Call == call {
			m.attempts[i].isOwed = false
		}
	}
}

func (m *monitor) endAttempt(a *attempt, isServed bool, now time.Duration) {
	a.isOpen = false
	latency := m.timing.latencyOf(a.bytes)
	m.openWork -= m.workOf(a)
	lockedUntil := now + m.timing.timeout + latenciesPerRequest*latency
	if !isServed && a.refusal == "" {
		lockedUntil = now + m.steady.limit
		m.abandonedUntil = min(max(m.abandonedUntil, now)+m.workOf(a), now+m.recovery.limit/2)
	}
	for _, key := range a.keys {
		use := m.keys[key]
		if use.operation != a.operation {
			use.othersUntil = use.lockedUntil
		}
		use.operation = a.operation
		use.lockedUntil = max(use.lockedUntil, lockedUntil)
	}
	m.updateUnserved(a, isServed, now)
	m.updateNeverServed(a, isServed, now)
	if isServed && m.isOptimisticWrite(a) {
		m.restartOptimisticWrites(now)
	}
	isFinalAnswer := !isServed && m.isExcused(unanswered, a, now)
	if isFinalAnswer && m.isDeclined(a, now) { // No success could settle earlier failures. They stay in the ledger unserved.
		m.recovery.settle(obligation{duty: m.dutyOf(a.command), node: anyNode})
	}
	if (isServed || isFinalAnswer) && !m.can.Forwarding { // The leader has answered, even if it is outside the core.
		m.recovery.cancel(func(d debt) bool { return d.isReferral && d.duty == m.dutyOf(a.command) })
	}
	if a.start < m.start || isFinalAnswer {
		return
	}
	m.checkWait(a, isServed, now)
	_, isTransfer := a.command.(protocols.TransferLeadership)
	if isServed && !isTransfer && (a.isOwed || m.isWatched(a.node)) {
		m.serve(m.obligationOf(a), now)
		for i := range m.attempts {
			if other := &m.attempts[i]; other.isOpen && other.node == a.node && m.obligationOf(other) == m.obligationOf(a) {
				other.overtakenAt = now
			}
		}
	} else if !isServed {
		m.blame(a, now)
	}
}

// restartOptimisticWrites records that a write has won against the open ones. That is no cause for one that is late already.
func (m *monitor) restartOptimisticWrites(now time.Duration) {
	for i := range m.attempts {
		if a := &m.attempts[i]; a.isOpen && now-a.restartedAt < m.recovery.limit {
			a.restartedAt = now
		}
	}
}

// updateUnserved records the end of an attempt in the ledger unserved, whatever the cause of a failure.
func (m *monitor) updateUnserved(a *attempt, isServed bool, now time.Duration) {
	if isServed {
		m.unserved.settle(m.obligationOf(a))
		return
	}
	couldServe := a.isOwed && m.mustServe(a.node) || m.reachesLeaderOfCore(a)
	if !couldServe || m.isReferral(a) || m.isExcused(unserved, a, now) {
		return
	}
	d := m.unserved.owe(m.obligationOf(a), max(a.start, a.overtakenAt), now)
	d.failures++
	d.excuse = cmp.Or(m.findExcuse(unanswered|failure|nodeFailure, a, now), d.excuse)
	if m.unserved.isOverdue(*d, now, false) {
		m.doubt = m.describeExcused(*d, now)
	}
}

// reachesLeaderOfCore reports whether a plain request has gone to a healthy voter outside the core, which is connected
// to the node that happens to lead.
func (m *monitor) reachesLeaderOfCore(a *attempt) bool {
	nodes, place := m.currentCore().Nodes, m.run.Setup.Clients[a.client-1].Place
	if len(nodes) == 0 || m.mustServe(a.node) || !isPlain(a.command) || !m.state.MayVote(a.node) || place != 0 && place != a.node {
		return false
	}
	leader := m.nodes[nodes[0]-1].leader
	isHealthy := m.state.IsRunning(a.node) && !m.state.IsImpaired(a.node) && !m.state.Health.NeedsRepair(a.node, m.start)
	return isHealthy && slices.Contains(nodes, leader) && m.state.AreConnected(a.node, leader)
}

// checkWait checks a client that is more patient than the time limit, and so causes no series of failures. One request that is
// never answered may have been lost in an election, so it proves nothing if the core serves others.
func (m *monitor) checkWait(a *attempt, isServed bool, now time.Duration) {
	since, limit := m.startOfOutage(a.start), m.recovery.limit
	if !a.isOwed || a.start < m.start || now-since < limit || now-a.start < limit/2+latenciesPerRequest*a.backlog {
		return
	}
	if !m.mustServe(a.node) || m.isNodeExcused(slowRecovery, a.node, now) {
		return
	}
	if excuse := m.findExcuse(lateAnswer, a, now); isServed && m.hasServed && excuse != "" {
		if now-a.restartedAt >= limit { // A write whose client has given up may have won, too.
			m.doubt = m.describeExcused(debt{duty: answerInTime, node: a.node, since: a.restartedAt, excuse: excuse}, now)
		}
		return
	}
	if isServed || !m.hasServed {
		m.recovery.owe(obligation{duty: answerInTime, node: a.node}, since, now)
	} else {
		d := m.recovery.owe(m.obligationOf(a), since, now)
		d.failures = max(d.failures, 1)
	}
}

// mustServe reports whether a node that gets an owed request must serve it itself: it is in the core, or is an application.
func (m *monitor) mustServe(id protocols.NodeID) bool {
	return slices.Contains(m.currentCore().Nodes, id) || int(id) > m.run.Setup.Servers()
}

// isReferral reports whether a node that has not served an attempt may have left it to the leader.
func (m *monitor) isReferral(a *attempt) bool {
	if m.can.Forwarding || a.node == 0 || int(a.node) > len(m.nodes) {
		return false
	}
	isLeader := m.nodes[a.node-1].leader == a.node && m.nodes[a.node-1].leaderSince < a.start
	return !isLeader && (a.refusal == protocols.NotLeader || m.can.SilentReferrals)
}

// blame records a failed attempt. If its node has an excuse, the core must still serve some request of its kind.
func (m *monitor) blame(a *attempt, now time.Duration) {
	duty, isInCore := m.dutyOf(a.command), slices.Contains(m.currentCore().Nodes, a.node)
	if m.isExcused(failure, a, now) {
		return
	}
	if m.isReferral(a) {
		m.recovery.owe(obligation{duty: duty, node: a.node, isReferral: true}, m.startOfOutage(a.start), now).failures++
		return
	}
	if !m.isExcused(nodeFailure, a, now) {
		m.fail(m.obligationOf(a), a, max(a.start, a.overtakenAt), now)
		if isInCore {
			m.fail(obligation{duty: serveRetry, subject: uint64(a.client)}, a, a.start, now)
			if m.isUndisturbed(a.start) && !m.isExcused(singleFailure, a, now) {
				m.steady.owe(obligation{duty: explainFailure, node: a.node}, a.start, now)
			}
		}
	}
	if m.mustServe(a.node) {
		m.isRequested = true
		if !m.isExcused(coreFailure, a, now) {
			m.recovery.owe(obligation{duty: duty, node: anyNode}, m.startOfOutage(a.start), now).failures++
		}
	}
}

// observeDuplicate records that the network has duplicated a message between two servers.
func (m *monitor) observeDuplicate(from, to protocols.NodeID) {
	if m.guarantees.Owner == nil {
		return
	}
	isConditionAtReceiver := func(c kv.Command) bool { return c.Failed(kv.Result{}) && m.guarantees.Owner(c.Key) == to }
	for i := range m.attempts {
		a := &m.attempts[i]
		transaction, _ := a.command.(kv.Transaction)
		if a.isOpen && a.node == from && slices.ContainsFunc(transaction.Commands, isConditionAtReceiver) {
			a.mayBeVotedTwice = true
		}
	}
}

// startOfOutage returns the time from which a failure of a request that began at the given time counts. One soon after a
// fault continues that fault's outage, unless the core has served since.
func (m *monitor) startOfOutage(start time.Duration) time.Duration {
	if !m.hasServed && start < m.start+m.recovery.limit/2 {
		return m.start
	}
	return start
}

// fail records an attempt that has not been served, and counts from the time start. Only the long limit applies unless
// the core has been steady since then, and has lost no message.
func (m *monitor) fail(o obligation, a *attempt, start, now time.Duration) {
	m.recovery.owe(o, m.startOfOutage(start), now).failures++
	if start >= max(m.steadySince, m.lossAt) && !m.isExcused(steadyFailure, a, now) {
		m.steady.owe(o, start, now).failures++
	}
}

// serve records that a node has served a request.
func (m *monitor) serve(o obligation, now time.Duration) {
	m.settle(o)
	m.settle(obligation{duty: o.duty, node: anyNode})
	if o.duty == serveConnection || o.duty == serveChange {
		return
	}
	m.isRequested = true
	m.lastServedAt = now
	if !m.hasServed {
		m.hasServed = true
		m.servedAt = now
		m.servedSlot = m.newestSlot()
	}
}

func (m *monitor) settle(o obligation) {
	m.recovery.settle(o)
	m.steady.settle(o)
}

// dutyOf returns the duty to serve a command.
func (m *monitor) dutyOf(command protocols.Command) duty {
	switch c := command.(type) {
	case protocols.Reconfigure:
		return serveChange
	case kv.Command:
		if c.Op == kv.Get {
			return serveRead
		} else if c.Op == kv.CAS {
			return serveSwap
		}
	case kv.Transaction:
		owner := m.guarantees.Owner
		if owner != nil && slices.ContainsFunc(c.Commands, func(part kv.Command) bool { return owner(part.Key) != owner(c.Commands[0].Key) }) {
			return serveTransaction
		}
		if !slices.ContainsFunc(c.Commands, func(part kv.Command) bool { return part.Op != kv.Get }) {
			return serveRead
		}
	case guest.Request:
		switch maelstrom.ParseHeader(string(c)).Type {
		case "read":
			return serveRead
		case "cas":
			return serveSwap
		}
	}
	for _, mtu := range m.run.Faults.FaultyMTUs() {
		if uint64(kv.SizeOf(command)) > mtu {
			return serveLargeWrite
		}
	}
	return serveWrite
}

// keysOf returns the keys that a command reads or writes.
func keysOf(command protocols.Command) (keys []string) {
	switch c := command.(type) {
	case kv.Command:
		keys = append(keys, c.Key)
	case kv.Transaction:
		for _, part := range c.Commands {
			keys = append(keys, part.Key)
		}
	}
	return keys
}

// blockKeys records that a fault may have interrupted the transactions that held locks at the given time.
func (t *requestTracker) blockKeys(now time.Duration) {
	for _, use := range t.keys {
		use.mayBeBlocked = use.mayBeBlocked || now < use.lockedUntil
	}
	for i := range t.attempts {
		for _, key := range t.attempts[i].keys {
			t.keys[key].mayBeBlocked = t.keys[key].mayBeBlocked || t.attempts[i].isOpen
		}
	}
}
