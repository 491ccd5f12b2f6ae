package liveness

import (
	"errors"
	"slices"
	"time"

	"quorumlab/checker/boundedcost"
	"quorumlab/checker/invariant"
	"quorumlab/checker/record"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/maelstrom"
	"quorumlab/sim"
)

const (
	// leaderTimeouts is the number of failure timeouts for which a leader without requests must stay in office.
	leaderTimeouts = 4
	// noLeaderNeeded stands for the leader of a node that has none by design, or does not tell.
	noLeaderNeeded = protocols.MaxNodeID + 1
)

// watchedNode is what the monitor of liveness knows of one server.
type watchedNode struct {
	// deliveredAt is when the node last applied an entry.
	deliveredAt time.Duration
	// leader is the node that it has followed since the time leaderSince, or 0.
	leader      protocols.NodeID
	leaderSince time.Duration
	// role and term are what it last reported. They are used if it is no protocols.Replicator.
	role string
	term uint64
	// applied is the last slot that it has delivered or restored, and appliedAt when it did.
	applied   uint64
	appliedAt time.Duration
	// restoredAt is when it last restored a snapshot.
	restoredAt time.Duration
	// target is the last slot that the core had applied at the time targetAt.
	target   uint64
	targetAt time.Duration
}

// nodeTracker is what the monitor of liveness knows of the servers.
type nodeTracker struct {
	// nodes holds server i at index i-1.
	nodes []watchedNode
	// handshakes holds the latest request for a connection of each application, until it is accepted.
	handshakes map[protocols.NodeID]handshake
	// dialed holds the server to which each application has last sent such a request. It has given up those to other servers.
	dialed map[protocols.NodeID]protocols.NodeID
	// sent counts the messages since the last sample, in a row for each sender.
	sent []int
	// sentAt is the time of the last of them.
	sentAt time.Duration
	// work counts the requests and the applied entries since the last sample.
	work int
	// agreedAt is when all servers first followed one leader, or sim.Forever.
	agreedAt time.Duration
	// lastServedAt is the last time at which the core has served a request.
	lastServedAt time.Duration
	// reportsRoles is true if the nodes report their roles with their terms.
	reportsRoles bool
	hasLeader    bool
}

func newNodeTracker(setup *sim.Setup) nodeTracker {
	servers := setup.Servers()
	return nodeTracker{
		nodes: make([]watchedNode, servers), sent: make([]int, servers*servers), agreedAt: sim.Forever,
		reportsRoles: setup.Protocol.HasInvariant("election-safety") && setup.Protocol.HasLeader(), hasLeader: setup.Protocol.HasLeader(),
		handshakes: map[protocols.NodeID]handshake{}, dialed: map[protocols.NodeID]protocols.NodeID{},
	}
}

// observeNode records what a node has done in a step.
func (m *monitor) observeNode(view invariant.View, step *sim.Step) {
	servers := len(m.nodes)
	isServer := int(step.Node) <= servers
	if e, ok := step.Event.(protocols.Received); ok && isServer && int(e.From) > servers {
		if _, ok := e.Message.(protocols.Handshake); ok && m.dialed[e.From] == step.Node {
			m.beginHandshake(e.From, step.Node, step.Time)
		}
	}
	for _, effect := range step.Effects {
		switch e := effect.(type) {
		case protocols.Note:
			if isServer && e.Kind == protocols.Delivered {
				m.nodes[step.Node-1].deliveredAt = step.Time
			}
			m.checkCause(step, &e)
			if isServer {
				m.observeNote(step, &e)
			}
		case protocols.Reply:
			if 0 < e.Client && int(e.Client) <= len(m.attempts) && len(step.Calls) > 0 && m.attempts[e.Client-1].node == step.Node {
				m.attempts[e.Client-1].refusal = e.Refusal
			}
		case protocols.Send:
			if isServer && int(e.To) <= servers {
				m.sent[int(step.Node-1)*servers+int(e.To-1)]++
				m.sentAt = step.Time
			} else if isServer {
				m.observeAnswer(step, &e)
			} else if _, ok := e.Message.(protocols.Handshake); ok {
				m.dialed[step.Node] = e.To
			}
		}
	}
	if isServer {
		m.work += boundedcost.CountWork(step, servers)
		m.observeLeader(step, m.leaderOf(view, step.Node))
	}
}

// handshake is an application's request for a connection that has not been accepted.
type handshake struct {
	server protocols.NodeID
	start  time.Duration
	// isRefused is true if the server has sent something else.
	isRefused bool
}

// beginHandshake records an application's request for a connection. Its previous one has failed if it is still open,
// unless the application has given up too soon.
func (m *monitor) beginHandshake(application, server protocols.NodeID, now time.Duration) {
	previous, isOpen := m.handshakes[application]
	m.handshakes[application] = handshake{server: server, start: now}
	hasFailed := previous.isRefused || now-previous.start >= latenciesPerRequest*m.timing.usualResponse
	if isOpen && hasFailed && previous.start >= m.start && m.isWatched(previous.server) && !m.isNodeExcused(unsettled, previous.server, now) {
		m.fail(obligation{duty: serveConnection, node: previous.server}, &attempt{node: previous.server, start: previous.start}, previous.start, now)
	}
}

// sampleHandshakes is like checkWait, for the applications that have got no answer at all and have not asked again.
func (m *monitor) sampleHandshakes(now time.Duration) {
	for application := protocols.NodeID(len(m.nodes) + 1); int(application) <= len(m.state.World.Nodes); application++ {
		h, isOpen := m.handshakes[application]
		if !isOpen || h.isRefused || h.start < m.start || now-h.start < m.recovery.limit {
			continue
		}
		if !m.mustServe(h.server) || m.isNodeExcused(unsettled, h.server, now) || !m.state.IsRunning(application) || !m.state.AreConnected(application, h.server) {
			continue
		}
		late := debt{duty: answerInTime, node: h.server, since: h.start}
		if late.excuse = m.findExcuse(lateConnection, &attempt{node: h.server, start: h.start}, now); late.excuse != "" {
			m.doubt = m.describeExcused(late, now)
		} else {
			m.recovery.owe(late.obligation, h.start, now)
		}
	}
}

// observeAnswer records a server's message to an application.
func (m *monitor) observeAnswer(step *sim.Step, send *protocols.Send) {
	_, isAccepted := send.Message.(protocols.Handshake)
	if isAccepted {
		m.serve(obligation{duty: serveConnection, node: step.Node}, step.Time)
	}
	switch h := m.handshakes[send.To]; {
	case h.server != step.Node:
	case isAccepted:
		delete(m.handshakes, send.To)
	default:
		h.isRefused = true
		m.handshakes[send.To] = h
	}
}

// forgetNode discards what a server that has crashed had in its memory. One that reports its role also reports again
// what it recovers from its disk.
func (t *nodeTracker) forgetNode(id protocols.NodeID) {
	applied := t.nodes[id-1].applied
	if t.reportsRoles {
		applied = 0
	}
	t.nodes[id-1] = watchedNode{applied: applied}
}

// checkCause records a violation if a note says that a node has given up, and nothing explains that.
func (m *monitor) checkCause(step *sim.Step, note *protocols.Note) {
	switch note.Kind {
	case protocols.Halted:
		if int(step.Node) <= len(m.nodes) && !m.isNodeExcused(halt, step.Node, step.Time) {
			m.violate(step, i18n.New("check.liveness.halted", "Node", m.run.Setup.Name(step.Node), "At", record.RoundTime(step.Time), "Reason", note.Text))
		}
	case protocols.Suspended, protocols.ExpiryLearned:
		if m.hasBeenFaultless(step.Time) && !m.isNodeExcused(lostSession, step.Node, step.Time) && len(m.currentCore().Nodes) > 0 {
			m.violate(step, i18n.New("check.liveness.disconnected", "Node", m.run.Setup.Name(step.Node), "At", record.RoundTime(step.Time)))
		}
	}
}

// hasBeenFaultless is like isUndisturbed, for a run in which nothing has failed so far. Only the last messages of the
// first election may then make a node doubt its leader.
func (m *monitor) hasBeenFaultless(now time.Duration) bool {
	return !m.run.Faults.HasAny() && m.lossAt == 0 && now-m.timing.commitLatency-m.run.Setup.Tick > m.agreedAt
}

// observeNote records what a server reports.
func (m *monitor) observeNote(step *sim.Step, note *protocols.Note) {
	n := &m.nodes[step.Node-1]
	switch note.Kind {
	case protocols.Role:
		n.role, n.term = note.Text, note.Term
	case protocols.Restored:
		n.restoredAt = step.Time
		n.applied, n.appliedAt = note.Slot, step.Time
	case protocols.Delivered:
		n.applied, n.appliedAt = note.Slot, step.Time
		if _, isRequest := note.Value.(protocols.CommandCarrier); isRequest && len(m.recovery.debts) > 0 && m.isNodeExcused(noWrites, step.Node, step.Time) {
			m.recovery.cancel(func(d debt) bool { return d.node == anyNode && (d.duty == serveWrite || d.duty == serveSwap) })
		}
	case protocols.MembershipChanged, protocols.TransferringLeadership:
		// Applications ask for changes, too. Zab and Paxos report their initial members with Term 0.
		if m.run.Setup.Protocol.Lab.Applications > 0 && (note.Term != 0 || note.Kind == protocols.TransferringLeadership) {
			m.lossAt = step.Time
		}
	}
	if late, ok := note.Value.(maelstrom.IgnoredReply); ok && m.can.SilentReferrals && m.isWatched(step.Node) && maelstrom.ParseHeader(late.Message.Body).Type != "error" {
		m.serve(obligation{duty: serveWrite, node: step.Node}, step.Time)
	}
}

// leaderOf returns the leader that a server follows, or 0, or noLeaderNeeded.
func (m *monitor) leaderOf(view invariant.View, id protocols.NodeID) protocols.NodeID {
	if replicator, ok := protocols.As[protocols.Replicator](view.Node(id)); ok && m.hasLeader {
		return replicator.CurrentLeader()
	}
	if !m.reportsRoles {
		return noLeaderNeeded
	}
	return protocols.NodeID(1 + slices.IndexFunc(m.nodes, func(n watchedNode) bool { return n.role == "leader" && n.term == m.nodes[id-1].term }))
}

// observeLeader records whom the server of a step follows.
func (m *monitor) observeLeader(step *sim.Step, leader protocols.NodeID) {
	n := &m.nodes[step.Node-1]
	if leader == n.leader {
		return
	}
	if slices.Contains(m.currentCore().Nodes, step.Node) {
		hasStarted := n.leader != noLeaderNeeded && leader != noLeaderNeeded // A bootstrap node hides its replicator until then.
		isCalm := m.hasBeenFaultless(step.Time) || m.isUndisturbed(step.Time)
		if hasStarted && isCalm && !m.isNodeExcused(lostLeader, step.Node, step.Time) {
			name := m.run.Setup.Name
			m.violate(step, i18n.New("check.liveness.leader-lost", "Node", name(step.Node), "Leader", name(n.leader), "At", record.RoundTime(step.Time)))
		}
		m.setSteady(false, step.Time)
	}
	n.leader, n.leaderSince = leader, step.Time
	if leader == 0 || leader == noLeaderNeeded && m.hasLeader || slices.ContainsFunc(m.nodes, func(other watchedNode) bool { return other.leader != leader }) {
		m.agreedAt = sim.Forever
	} else {
		m.agreedAt = step.Time
	}
}

// hasKeptLeader reports whether a node follows a leader. If the protocol declares no timeouts, by which its elections
// could be checked, that leader must serve or stay in office for a while.
func (m *monitor) hasKeptLeader(n *watchedNode, now time.Duration) bool {
	if n.leader == noLeaderNeeded || m.run.Real {
		return true
	}
	since := max(n.leaderSince, m.start)
	hasRival := slices.ContainsFunc(m.core.Nodes, func(id protocols.NodeID) bool { return id != n.leader && m.nodes[id-1].leader == id })
	hasLasted := m.lastServedAt > m.sampledAt || now-since >= min(leaderTimeouts*m.timing.timeout, m.recovery.limit/4)
	return n.leader != 0 && (!hasRival || m.run.Setup.Protocol.Lab.LeadsWithoutQuorum) && m.state.IsRunning(n.leader) && (hasLasted || m.timing.isDeclared)
}

func (m *monitor) setSteady(isSteady bool, now time.Duration) {
	if isSteady && m.timing.isDeclared {
		m.steadySince = min(m.steadySince, now)
	} else {
		m.steadySince = sim.Forever
		m.steady.debts = nil
	}
}

// newestSlot returns the last slot that a node of the core has applied. Any other may have applied what the core has given up.
func (m *monitor) newestSlot() (newest uint64) {
	for _, id := range m.currentCore().Quorum {
		newest = max(newest, m.nodes[id-1].applied)
	}
	return newest
}

// sample updates the debts that need no request.
func (m *monitor) sample(now time.Duration) {
	before, quorumBefore := m.core.Nodes, m.core.Quorum
	m.state = nil // The members may have changed.
	c := m.currentCore()
	if !slices.Equal(quorumBefore, c.Quorum) {
		m.recovery.cancel(func(d debt) bool { return slices.Contains(quorumBefore, d.node) && !m.isWatched(d.node) })
	}
	if !slices.Equal(before, c.Nodes) {
		m.recovery.cancel(func(d debt) bool {
			return len(c.Quorum) == 0 || slices.Contains(before, d.node) && !m.isWatched(d.node)
		})
		m.setSteady(false, now)
	}
	isSteady := len(c.Nodes) > 0 && !m.isNodeExcused(unsettled, anyNode, now)
	for id := protocols.NodeID(1); int(id) <= len(m.nodes); id++ {
		isUpToDate := m.sampleNode(id, now)
		if leader := m.nodes[id-1].leader; slices.Contains(c.Nodes, id) {
			hasHealthyLeader := leader == noLeaderNeeded || slices.Contains(c.Nodes, leader) && m.nodes[leader-1].leader == leader
			isSteady = isSteady && isUpToDate && hasHealthyLeader
		}
	}
	m.setSteady(isSteady && len(m.state.Membership.Possible) == 1, now)
	for i := range m.attempts {
		if a := &m.attempts[i]; a.isOpen {
			m.checkWait(a, false, now)
		}
	}
	if !m.run.Real {
		m.sampleHandshakes(now)
		m.sampleTransactions(now)
		m.sampleTraffic(now)
		m.recovery.update(obligation{duty: adoptVoters}, m.isNodeExcused(unsettled, anyNode, now) || m.hasWantedVoters(), now, now)
	}
	m.sampledAt = now
}

// startOfDebt returns the time from which a debt counts that a sample finds. The first of a period finds what the fault has left.
func (m *monitor) startOfDebt(now time.Duration) time.Duration {
	if m.sampledAt == m.start {
		return m.start
	}
	return now
}

// sampleNode updates the debts of one server, and reports whether it has all the data that it should have.
func (m *monitor) sampleNode(id protocols.NodeID, now time.Duration) bool {
	n, health, newest := &m.nodes[id-1], &m.state.Health, m.newestSlot()
	since := m.startOfDebt(now)
	isExempt := !m.isWatched(id) || m.isNodeExcused(lag, id, now)
	mayBeSlow := m.isNodeExcused(slowRecovery, id, now)
	m.recovery.update(obligation{duty: findLeader, node: id}, isExempt || m.hasKeptLeader(n, now), since, now)
	isRepaired := !health.NeedsRepair(id, now) || !m.state.MayVote(id)
	m.recovery.update(obligation{duty: repairDisk, node: id}, isExempt || isRepaired || mayBeSlow, since, now)
	lacksVote := slices.Contains(m.state.Membership.Unadmitted, id) || slices.Contains(m.state.Membership.Dropped, id)
	m.recovery.update(obligation{duty: becomeVoter, node: id}, isExempt || !lacksVote || mayBeSlow, since, now)

	hasReachedTarget := n.applied >= min(n.target, newest)
	// A snapshot that took long to arrive is out of date, so a node that gets nothing else never catches up.
	isOutdated := n.restoredAt > n.targetAt && now-n.targetAt > usualTimeouts*m.timing.timeout && n.applied < newest
	isAdvancing := mayBeSlow && n.appliedAt > m.sampledAt
	mayLag := isExempt || !m.can.Convergence && !m.can.Emits(protocols.Leading) // In a chain, only the tail need apply entries.
	m.recovery.update(obligation{duty: catchUp, node: id}, mayLag || isAdvancing || hasReachedTarget && !isOutdated, now, now)
	if hasReachedTarget {
		n.target, n.targetAt = newest, now
	}
	m.servedSlot = min(m.servedSlot, newest)
	return isRepaired && hasReachedTarget
}

// sampleTransactions updates the debts of the participants that are in doubt.
func (m *monitor) sampleTransactions(now time.Duration) {
	canDecide := m.guarantees.CanDecide
	if !m.isNodeExcused(unsettled, anyNode, now) && (!m.core.LacksShards || canDecide != nil && canDecide(m.core.Nodes)) {
		for _, b := range m.run.InDoubt(m.state.World) {
			if o := (obligation{duty: learnOutcome, node: b.Node, subject: b.Transaction}); m.isWatched(b.Node) {
				m.recovery.owe(o, m.startOfDebt(now), now)
				backoff := m.start - b.VotedAt // A timeout that has doubled during the faults may be as long as they were.
				if m.steadySince != sim.Forever && now >= m.start+backoff {
					m.steady.owe(o, now, now)
				}
			}
		}
	}
	isDecided := func(d debt) bool { return d.duty == learnOutcome && d.lastSeen < now }
	m.recovery.cancel(isDecided)
	m.steady.cancel(isDecided)
	if !m.core.LacksShards && now-m.steady.limit >= m.steadySince {
		for _, use := range m.keys {
			use.mayBeBlocked = false
		}
	}
}

// sampleTraffic updates the debts of the servers that send more than their work explains. They need not be in the core.
func (m *monitor) sampleTraffic(now time.Duration) {
	servers := len(m.nodes)
	usual := boundedcost.IdleMessagesMax(m.run.Setup, max(now-m.sampledAt, m.timing.timeout)) + boundedcost.MessagesPerEvent*m.work
	mayFlood := m.isNodeExcused(flood, anyNode, now)
	for i := range servers {
		isQuiet := slices.Max(m.sent[i*servers:(i+1)*servers]) <= usual || mayFlood || !m.timing.isDeclared
		o := obligation{duty: stopFlooding, node: protocols.NodeID(i + 1)}
		mayTakeLonger := m.isWatched(o.node) && m.recovery.limit > m.traffic.limit // A snapshot may take many messages.
		m.recovery.update(o, isQuiet || !mayTakeLonger, now, now)
		m.traffic.update(o, isQuiet || mayTakeLonger, now, now)
	}
	clear(m.sent)
	m.work = 0
	mustBeSilent := m.guarantees.IsSilentWhenIdle && len(m.core.Nodes) == servers && !m.isNodeExcused(unsettled, anyNode, now)
	m.traffic.settle(obligation{duty: fallSilent})
	if mustBeSilent && m.sentAt > now-m.timing.timeout {
		m.traffic.owe(obligation{duty: fallSilent}, max(m.requestedAt, m.start), now)
	}
}

// hasWantedVoters reports whether the voters are those that the nodes' own parameters call for, or cannot become them.
func (m *monitor) hasWantedVoters() bool {
	setup := m.run.Setup
	if setup.Protocol.Lab.WantedVoters == nil || len(m.core.Nodes) == 0 {
		return true
	}
	nodes := make([]protocols.Node, len(m.nodes))
	for i := range nodes {
		nodes[i] = m.state.World.Nodes[i].Node
	}
	config := setup.ServerConfig(nil)
	config.Members = setup.Protocol.Lab.WantedVoters(nodes, m.core.Nodes, m.state.Membership.Latest)
	if config.Members == nil || slices.Equal(config.Members, m.state.Membership.Latest) {
		return true
	}
	config.Machine = setup.NewStateMachine()
	_, err := setup.Protocol.New(config)
	_, isMisfit := errors.AsType[*protocols.ParameterError](err) // The sizes of quorums may not fit those voters.
	return isMisfit
}
