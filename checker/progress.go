package checker

import (
	"errors"
	"slices"
	"time"

	"quorumlab/checker/invariant"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/external"
	"quorumlab/protocols/external/maelstrom"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
	"quorumlab/sim"
)

// Termination asks for one success after the last fault. Progress asks more, and of each node: in every
// period in which no fault begins or ends, a node that is connected to a healthy quorum must find the
// leader, catch up, serve each kind of request, and fall quiet when there is no work. The time limit is the
// scenario's limit on recovery, because elections are random and snapshots take long.
//
// While some links are slow, a node may lack the throughput to catch up or to serve in time. It must still find
// the leader, and apply some of what it lacks.

// These constants set the limits of the property progress. Times are in failure timeouts.
const (
	// servingTimeouts is the time within which a node must serve a request once it follows a leader and has
	// caught up.
	servingTimeouts = 16
	// shortTransferTimeouts is the time within which a snapshot must arrive to bring a node up to date.
	shortTransferTimeouts = 4
	// floodTimeouts is the time for which a node without a healthy quorum may be busy.
	floodTimeouts = 48
	// A protocol without heartbeats must fall silent within the time limit divided by silenceShare.
	silenceShare = 3
	// A node has failed to serve once attemptsMin requests have failed, and one more for every
	// timeoutsPerAttempt of the time limit, up to attemptsMax. Fewer may fail by chance.
	attemptsMin, timeoutsPerAttempt, attemptsMax = 2, 4, 10
)

// requestKind distinguishes the requests that take different paths through a node, so that the success of
// one says nothing about another.
type requestKind int

const (
	readRequest requestKind = iota
	writeRequest
	connectRequest
	requestKinds
)

// unservedMessageIDs holds, by requestKind, the message that says that a node has served no such request.
var unservedMessageIDs = [requestKinds]string{"check.progress.no-read", "check.progress.no-write", "check.progress.no-connection"}

// attempts describes the requests of one kind since the last that succeeded.
type attempts struct {
	count       int
	first, last time.Duration
}

// add records a further request.
func (a *attempts) add(now time.Duration) {
	if a.count == 0 {
		a.first = now
	}
	a.count++
	a.last = now
}

// openRequest is a client's latest request at a server, which has not answered it.
type openRequest struct {
	client protocols.ClientID
	number uint64
	kind   requestKind
	attempts
	// isOvertaken is true once the server has served a request of the same kind that came later.
	isOvertaken bool
}

// nodeProgress is what the monitor knows of one server.
type nodeProgress struct {
	// applied is the last slot that the node has delivered or restored.
	applied uint64
	// appliedAt is when it did so.
	appliedAt time.Duration
	// restoredAt is when it last restored a snapshot.
	restoredAt time.Duration
	// target is the last slot that any node had applied at the time targetSetAt.
	target      uint64
	targetSetAt time.Duration
	// behindSince is the last time at which the node counted as having caught up.
	behindSince time.Duration
	// leader is the node's leader at the last check, and hadLeaderAt the last time at which it had one.
	leader      protocols.NodeID
	hadLeaderAt time.Duration
	// requests holds the unserved requests by their kind. readyRequests holds those of them since which the
	// node has had that leader, and has kept up with the log.
	requests, readyRequests [requestKinds]attempts
	// open holds the latest of readyRequests of each client, in the order of their arrival.
	open []openRequest
	// surplus holds, by their kind, how many more entries the node has applied since the first of readyRequests
	// than the cluster has received requests. If it is positive, the cluster is working off a backlog.
	surplus [requestKinds]int
	// sent counts, by the ID of the receiver less one, the messages since the last check.
	sent []int
	// quietAt is the last time at which the node was not busy.
	quietAt time.Duration
	// sentAt is the last time at which it sent a message to a server.
	sentAt time.Duration
}

// restartClocks forgets what the node has owed so far.
func (n *nodeProgress) restartClocks(now time.Duration) {
	*n = nodeProgress{applied: n.applied, sent: n.sent, targetSetAt: now, behindSince: now, hadLeaderAt: now, quietAt: now}
}

// renewTarget sets a new target for a node that has reached the old one. A snapshot that took long to arrive is
// out of date, so a node that gets nothing but such snapshots never catches up.
func (n *nodeProgress) renewTarget(target uint64, now, timeout time.Duration) {
	if n.restoredAt <= n.targetSetAt || now-n.targetSetAt <= shortTransferTimeouts*timeout || n.applied == target {
		n.behindSince = now
	}
	n.target, n.targetSetAt = target, now
}

// excuseSlowness forgives the node all that slow links may explain.
func (n *nodeProgress) excuseSlowness() {
	n.behindSince = max(n.behindSince, n.appliedAt)
	n.requests = [requestKinds]attempts{}
	n.excuseReadyRequests()
}

// excuseReadyRequests gives the requests so far the whole time limit.
func (n *nodeProgress) excuseReadyRequests() {
	n.readyRequests, n.open = [requestKinds]attempts{}, n.open[:0]
}

// recordAttempt records that a client has sent a request, or has repeated it.
func (n *nodeProgress) recordAttempt(e protocols.Requested, kind requestKind, now time.Duration) {
	at := slices.IndexFunc(n.open, func(r openRequest) bool { return r.client == e.Client })
	if at >= 0 && n.open[at].number == e.Request {
		n.open[at].add(now)
		return
	}
	if at >= 0 {
		n.open = slices.Delete(n.open, at, at+1)
	}
	n.open = append(n.open, openRequest{client: e.Client, number: e.Request, kind: kind, attempts: attempts{count: 1, first: now, last: now}})
}

// recordAnswer records that a request is served, ahead of those that came before it.
func (n *nodeProgress) recordAnswer(reply protocols.Reply) {
	if at := slices.IndexFunc(n.open, func(r openRequest) bool { return r.client == reply.Client && r.number == reply.Request }); at >= 0 {
		for i := range at {
			earlier := &n.open[i]
			earlier.isOvertaken = earlier.isOvertaken || earlier.kind == n.open[at].kind && isFinal(reply)
		}
		n.open = slices.Delete(n.open, at, at+1)
	}
}

// addSurplus counts an applied entry as 1, or a request as -1.
func (n *nodeProgress) addSurplus(change int) {
	for kind := range n.surplus {
		n.surplus[kind] += change
	}
}

// progressMonitor checks property.Progress.
type progressMonitor struct {
	run MonitoredRun
	// timeout is the failure timeout, and the time between two checks.
	timeout time.Duration
	// limit is the time within which a node must do what it owes.
	limit time.Duration
	// calmSince is the last time at which a fault began or ended.
	calmSince time.Duration
	// unhealthyAt is the last check that has found degraded links, or no healthy quorum.
	unhealthyAt time.Duration
	// checkedAt is the time of the last check.
	checkedAt time.Duration
	// newest is the last slot that any node had applied by then.
	newest uint64
	// nodes holds server i at index i-1.
	nodes []nodeProgress
	// isSilentWhenIdle is Guarantees.IsSilentWhenIdle.
	isSilentWhenIdle bool
	// servingTime is Guarantees.ServingTicks.
	servingTime time.Duration
	// requestedAt is the last time at which a server has heard from a client.
	requestedAt time.Duration
	// writtenAt holds, for each key, the last time at which a write of it has succeeded.
	writtenAt map[string]time.Duration
	// commands holds the latest command of each client.
	commands map[protocols.ClientID]protocols.Command
	// changes holds the requests to change the members, and wanted the members that the last one names.
	changes attempts
	wanted  []protocols.NodeID
	// events counts the requests and the applied entries since the last check.
	events int
	// isAnySupported and isAnyUnsupported say whether a server has known, and has not known, a client's command.
	isAnySupported, isAnyUnsupported bool
	// isUnchecked is true if links have been degraded for the whole time limit since the last period that was checked.
	isUnchecked bool
	// doubt describes requests that were overdue at the last check, but too few to rule out chance.
	doubt i18n.Message
	// earlierDoubt is the first doubt that a fault has kept from being resolved.
	earlierDoubt i18n.Message
	result       Verdict
}

// Progress defines the monitor of property.Progress, which watches the runs that expect that property and
// limit the time for recovery.
func Progress() MonitorDefinition {
	return MonitorDefinition{
		Property: property.Progress, Rank: RankTiming, Needs: []invariant.Evidence{invariant.Time, invariant.Faults, invariant.History},
		New: func(run MonitoredRun) Monitor {
			if !run.Expect.Names(property.Progress) {
				return nil
			}
			m := &progressMonitor{
				run: run, timeout: run.failureTimeout(), limit: run.Expect.Liveness, nodes: make([]nodeProgress, run.Setup.Servers()),
				commands: map[protocols.ClientID]protocols.Command{}, writtenAt: map[string]time.Duration{},
				result: Verdict{Property: property.Progress, Status: verdict.Holds},
			}
			guarantees := guaranteesOf(run.Setup, nil)
			m.isSilentWhenIdle, m.servingTime = guarantees.IsSilentWhenIdle, time.Duration(guarantees.ServingTicks)*run.Setup.Tick
			for i := range m.nodes {
				m.nodes[i].sent = make([]int, len(m.nodes))
			}
			return m
		},
	}
}

// CheckStep implements Monitor.
func (m *progressMonitor) CheckStep(view invariant.View, step *sim.Step) {
	if m.limit == 0 || m.result.Status == verdict.Violated {
		return
	}
	if changedAt := m.run.Faults.changedAt; changedAt > m.calmSince {
		m.calmSince, m.changes = changedAt, attempts{}
		m.earlierDoubt = i18n.First(m.earlierDoubt, m.doubt)
		for i := range m.nodes {
			m.nodes[i].restartClocks(changedAt)
		}
	}
	if step.Node != 0 && int(step.Node) <= len(m.nodes) {
		m.events += countWork(step, len(m.nodes))
		if e, _ := step.Event.(protocols.Requested); isRequest(step.Event, len(m.nodes)) && !m.givesUpWithin(e.Client, m.servingTime) {
			m.requestedAt = step.Time
		}
		m.observeEvent(step)
		m.observeEffects(step)
	}
	if step.Time-m.checkedAt >= m.timeout {
		m.sample(view, step.Time)
		if detail := m.check(step.Time); !detail.IsZero() {
			m.result.Status, m.result.Detail, m.result.Step = verdict.Violated, detail, step.Number
			m.result.Exercised++
		}
	}
}

// observeEvent records a request that a server receives.
func (m *progressMonitor) observeEvent(step *sim.Step) {
	kind := connectRequest
	switch e := step.Event.(type) {
	case protocols.Requested:
		m.commands[e.Client] = e.Command
		if change, ok := e.Command.(protocols.Reconfigure); ok {
			m.wanted = change.Members
			m.changes.add(step.Time)
		}
		var isData bool
		if kind, isData = kindOfCommand(e.Command); !isData || m.givesUpWithin(e.Client, m.servingTime) {
			return
		}
		m.nodes[step.Node-1].recordAttempt(e, kind, step.Time)
	case protocols.Received:
		if int(e.From) <= len(m.nodes) {
			return
		}
		if _, ok := e.Message.(protocols.Handshake); !ok {
			return
		}
	default:
		return
	}
	n := &m.nodes[step.Node-1]
	if n.readyRequests[kind].count == 0 {
		n.surplus[kind] = 0
	}
	for i := range m.nodes {
		m.nodes[i].addSurplus(-1)
	}
	n.requests[kind].add(step.Time)
	n.readyRequests[kind].add(step.Time)
}

// givesUpWithin reports whether a client waits for less than the given time.
func (m *progressMonitor) givesUpWithin(client protocols.ClientID, limit time.Duration) bool {
	clients := m.run.Setup.Clients
	return 0 < client && int(client) <= len(clients) && clients[client-1].Timeout < limit
}

// isAbandonedWrite reports whether an entry holds a write that the node n has received from a client which has since
// sent it another request, after less than a failure timeout. A busy cluster may always be a little too late for that client.
func (m *progressMonitor) isAbandonedWrite(n *nodeProgress, entry any) bool {
	request, ok := entry.(protocols.CommandCarrier)
	if !ok {
		return false
	}
	client, number := request.Origin()
	return m.givesUpWithin(client, m.timeout) && slices.ContainsFunc(n.open, func(r openRequest) bool { return r.client == client && r.number > number })
}

// kindOfCommand returns the kind of a client's command. isData is false for the commands of an operator.
func kindOfCommand(command protocols.Command) (kind requestKind, isData bool) {
	switch c := command.(type) {
	case protocols.Reconfigure, protocols.TransferLeadership:
		return 0, false
	case kv.Command:
		if c.Op == kv.Get {
			return readRequest, true
		}
	case external.Request:
		if maelstrom.ParseHeader(string(c)).Type == "read" {
			return readRequest, true
		}
	}
	return writeRequest, true
}

// recordWrite records that a command which writes has succeeded.
func (m *progressMonitor) recordWrite(command protocols.Command, now time.Duration) {
	for _, part := range partsOf(command) {
		m.writtenAt[part.Key] = now
	}
}

// isAnyKeyWrittenAfter reports whether a write of one of the command's keys has succeeded after the given time.
func (m *progressMonitor) isAnyKeyWrittenAfter(command protocols.Command, since time.Duration) bool {
	return slices.ContainsFunc(partsOf(command), func(part kv.Command) bool { return m.writtenAt[part.Key] > since })
}

// partsOf returns the commands on single keys of which a client's command consists.
func partsOf(command protocols.Command) []kv.Command {
	switch c := command.(type) {
	case kv.Command:
		return []kv.Command{c}
	case kv.Transaction:
		return c.Commands
	}
	return nil
}

// observeEffects records what a server has applied, sent and served.
func (m *progressMonitor) observeEffects(step *sim.Step) {
	n := &m.nodes[step.Node-1]
	serve := func(kind requestKind) { n.requests[kind], n.readyRequests[kind] = attempts{}, attempts{} }
	for _, effect := range step.Effects {
		switch e := effect.(type) {
		case protocols.Send:
			if int(e.To) <= len(n.sent) {
				n.sent[e.To-1]++
				n.sentAt = step.Time
			} else if _, ok := e.Message.(protocols.Handshake); ok {
				serve(connectRequest)
			}
		case protocols.Note:
			if e.Kind == protocols.Delivered || e.Kind == protocols.Restored {
				n.applied, n.appliedAt = e.Slot, step.Time
				n.addSurplus(1)
			}
			if e.Kind == protocols.Restored {
				n.restoredAt = step.Time
			} else if e.Kind == protocols.Delivered && m.isAbandonedWrite(n, e.Value) {
				serve(writeRequest)
			}
		case protocols.Reply:
			if e.Refusal == protocols.Unsupported {
				m.isAnyUnsupported = true
			} else {
				m.isAnySupported = true
			}
			command := m.commands[e.Client]
			if _, isChange := command.(protocols.Reconfigure); isChange && (isFinal(e) || e.Refusal == protocols.Aborted) {
				m.changes = attempts{} // Aborted says that the protocol's settings do not allow these members.
			} else if kind, isData := kindOfCommand(command); isData && (isFinal(e) || e.Refusal == protocols.NotLeader) {
				serve(kind) // A protocol need not forward requests.
				n.recordAnswer(e)
				if kind == writeRequest && e.Refusal == "" {
					m.recordWrite(command, step.Time)
				}
			} else if isData && e.Refusal == protocols.Conflict && m.isAnyKeyWrittenAfter(command, max(m.calmSince, step.Time-m.timeout)) {
				serve(kind) // It has lost to a transaction that has committed, which may happen often by chance.
			}
		}
	}
}

// isFinal reports whether a reply is all that a healthy cluster could give.
func isFinal(reply protocols.Reply) bool {
	return reply.Refusal == "" || reply.Refusal == protocols.Declined || reply.Refusal == protocols.Unsupported || reply.Refusal == protocols.SessionExpired
}

// sample notes which nodes have a leader, keep up with the log, and are quiet.
func (m *progressMonitor) sample(view invariant.View, now time.Duration) {
	var newest uint64
	for i := range m.nodes {
		newest = max(newest, m.nodes[i].applied)
	}
	usual := idleMessagesMax(m.run.Setup, now-m.checkedAt) + messagesPerEvent*m.events
	isAnyCatchingUp := false
	for i := range m.nodes {
		n, leader := &m.nodes[i], protocols.NodeID(i+1)
		if replicator, ok := protocols.As[protocols.Replicator](view.Node(leader)); ok && m.run.Setup.Protocol.HasLeader() {
			leader = replicator.CurrentLeader()
		}
		if leader == 0 || leader != n.leader || n.applied < n.target {
			n.excuseReadyRequests()
		}
		if n.leader = leader; leader != 0 {
			n.hadLeaderAt = now
		}
		if n.applied < n.target {
			isAnyCatchingUp = isAnyCatchingUp || leader != 0 && view.Node(protocols.NodeID(i+1)) != nil
		} else {
			n.renewTarget(newest, now, m.timeout)
		}
		if slices.Max(n.sent) <= usual {
			n.quietAt = now
		}
		clear(n.sent)
	}
	// If nothing is committed while a node catches up, the quorum may need that node. Requests then get the whole time limit.
	if isAnyCatchingUp && newest == m.newest {
		for i := range m.nodes {
			m.nodes[i].excuseReadyRequests()
		}
	}
	m.checkedAt, m.events, m.newest = now, 0, newest
}

// check describes what a healthy node has owed for too long, or returns the zero Message.
func (m *progressMonitor) check(now time.Duration) i18n.Message {
	if now-m.calmSince < min(m.limit, servingTimeouts*m.timeout) {
		return i18n.Message{}
	}
	state := m.run.State()
	var healthy []protocols.NodeID
	// Termination checks that the nodes work around links that lose large messages.
	if h := &state.Health; len(h.FaultyMTUs) == 0 && (!h.LinksDegraded || state.areLinksMerelySlow(m.calmSince, m.timeout)) {
		healthy = state.healthyNodes(m.calmSince)
	}
	var newest uint64
	for _, id := range healthy {
		newest = max(newest, m.nodes[id-1].applied)
	}
	var debt i18n.Message
	m.doubt = i18n.Message{}
	for i := range m.nodes {
		n, id := &m.nodes[i], protocols.NodeID(i+1)
		if quietAt := n.quietAt; !slices.Contains(healthy, id) { // Such a node owes nothing, except that it must not flood its peers.
			n.restartClocks(now)
			// Where large messages are lost, a transfer of the log fails and starts again for as long as that lasts.
			if n.quietAt = quietAt; now-quietAt >= floodTimeouts*m.timeout && len(state.Health.FaultyMTUs) == 0 {
				return i18n.Sentences(m.describeFlood(n, m.run.Setup.Name(id), now), state.describeNodes())
			}
			continue
		}
		n.target = min(n.target, newest) // A node that is cut off may have applied what the others have given up.
		if state.Health.LinksDegraded {
			n.excuseSlowness()
		}
		debt = i18n.First(debt, m.describeDebt(n, m.run.Setup.Name(id), now), m.describeStarvedRequest(n, m.run.Setup.Name(id), now))
	}
	switch {
	case state.Health.LinksDegraded || len(healthy) == 0:
		m.unhealthyAt = now
		m.isUnchecked = m.isUnchecked || (state.Health.LinksDegraded || len(state.Health.FaultyMTUs) > 0) && now-m.calmSince >= m.limit
	case now-max(m.calmSince, m.unhealthyAt) >= m.limit:
		if m.requestedAt > m.calmSince {
			m.result.Exercised++
			m.isUnchecked = false
		}
		debt = i18n.First(debt, m.describeUnfinishedChange(state, healthy, now), m.describeEndlessExchange(healthy))
	}
	if debt.IsZero() {
		return debt
	}
	return i18n.Sentences(debt, i18n.New("check.progress.calm", "Since", roundTime(m.calmSince)), state.describeNodes())
}

// describeDebt describes what a healthy node has failed to do in time, or returns the zero Message.
func (m *progressMonitor) describeDebt(n *nodeProgress, name string, now time.Duration) i18n.Message {
	switch {
	case now-n.hadLeaderAt >= m.limit:
		return i18n.New("check.progress.no-leader", "Node", name, "For", roundTime(now-n.hadLeaderAt))
	case n.applied < n.target && now-n.behindSince >= m.limit:
		return i18n.New("check.progress.behind", "Node", name, "For", roundTime(now-n.behindSince))
	case now-n.quietAt >= m.limit:
		return m.describeFlood(n, name, now)
	}
	for kind, id := range unservedMessageIDs {
		unserved := n.requests[kind]
		// Requests get the whole time limit if they wait behind a backlog, or are transactions over several
		// nodes, which may abort each other for a while.
		isSlow := n.surplus[kind] <= 0 && !m.run.Setup.Protocol.Sharded && m.haveFailed(n.readyRequests[kind], servingTimeouts*m.timeout, now)
		describe := func() i18n.Message {
			return i18n.New(id, "Node", name, "Count", unserved.count, "For", roundTime(now-unserved.first))
		}
		if isSlow || m.haveFailed(unserved, m.limit, now) {
			return describe()
		}
		if unserved.count >= attemptsMin && now-unserved.first >= m.limit {
			m.doubt = describe()
		}
	}
	return i18n.Message{}
}

// describeStarvedRequest describes a request that its client repeats in vain while the node serves others, or returns
// the zero Message. Transactions over several nodes are left out, because they may wait for each other's locks.
func (m *progressMonitor) describeStarvedRequest(n *nodeProgress, name string, now time.Duration) i18n.Message {
	for _, r := range n.open {
		if r.isOvertaken && !m.run.Setup.Protocol.Sharded && m.haveFailed(r.attempts, min(m.limit, servingTimeouts*m.timeout), now) {
			return i18n.New("check.progress.starved", "Node", name, "Count", r.count, "For", roundTime(now-r.first))
		}
	}
	return i18n.Message{}
}

// describeEndlessExchange describes a node that still sends messages although all nodes are healthy and have had no
// work for long, or returns the zero Message. It may be repeating one whose answer will never come.
func (m *progressMonitor) describeEndlessExchange(healthy []protocols.NodeID) i18n.Message {
	if !m.isSilentWhenIdle || len(healthy) < len(m.nodes) {
		return i18n.Message{}
	}
	for i := range m.nodes {
		if idle := m.nodes[i].sentAt - max(m.requestedAt, m.calmSince); idle >= m.limit/silenceShare {
			return i18n.New("check.progress.not-silent", "Node", m.run.Setup.Name(protocols.NodeID(i+1)), "For", roundTime(idle))
		}
	}
	return i18n.Message{}
}

// describeFlood says that a node has been sending too many messages.
func (m *progressMonitor) describeFlood(n *nodeProgress, name string, now time.Duration) i18n.Message {
	return i18n.New("check.progress.busy", "Node", name, "For", roundTime(now-n.quietAt), "Count", idleMessagesMax(m.run.Setup, m.run.Setup.Tick))
}

// haveFailed reports whether enough requests have failed, over enough of the given time limit, to rule out
// chance. The last of them may still succeed.
func (m *progressMonitor) haveFailed(a attempts, limit, now time.Duration) bool {
	enough := min(attemptsMin+int(limit/m.timeout)/timeoutsPerAttempt, attemptsMax)
	return a.count >= enough && now-a.first >= limit && a.last-a.first >= limit/2
}

// describeUnfinishedChange describes a change that the healthy nodes could have made within the time limit
// and have not, or returns the zero Message.
func (m *progressMonitor) describeUnfinishedChange(state *Recording, healthy []protocols.NodeID, now time.Duration) i18n.Message {
	isUnhealthy := func(id protocols.NodeID) bool { return !slices.Contains(healthy, id) }
	if m.haveFailed(m.changes, m.limit, now) && !slices.ContainsFunc(m.wanted, isUnhealthy) {
		return i18n.New("check.progress.no-change", "Members", nameNodes(m.run.Setup, m.wanted), "For", roundTime(now-m.changes.first))
	}
	wantedVoters := m.run.Setup.Protocol.Lab.WantedVoters
	if wantedVoters == nil {
		return i18n.Message{}
	}
	nodes := make([]protocols.Node, len(m.nodes))
	for i := range nodes {
		nodes[i] = state.World.Nodes[i].Node
	}
	wanted := wantedVoters(nodes, healthy, state.Membership.Latest)
	if wanted != nil && !slices.Equal(wanted, state.Membership.Latest) && acceptsVoters(m.run.Setup, wanted) {
		return i18n.New("check.progress.no-change", "Members", nameNodes(m.run.Setup, wanted), "For", roundTime(now-m.calmSince))
	}
	return i18n.Message{}
}

// acceptsVoters reports whether the protocol's parameters, such as the sizes of quorums, fit the given voters.
func acceptsVoters(setup *sim.Setup, voters []protocols.NodeID) bool {
	config := serverConfig(setup, nil)
	config.Members, config.Machine = voters, setup.NewStateMachine()
	_, err := setup.Protocol.New(config)
	_, isMisfit := errors.AsType[*protocols.ParameterError](err)
	return !isMisfit
}

// hasFinishedAllWork reports whether the nodes of a protocol without heartbeats have answered all requests since the
// last fault, and have been healthy for the whole time limit. They then take no step at which they could be checked.
func (m *progressMonitor) hasFinishedAllWork() bool {
	if !m.isSilentWhenIdle || m.requestedAt <= m.calmSince {
		return false
	}
	state := m.run.State()
	return state.Duration-m.calmSince >= m.limit && !state.Health.LinksDegraded && len(state.healthyNodes(m.calmSince)) == len(m.nodes) &&
		!slices.ContainsFunc(m.nodes, func(n nodeProgress) bool { return n.requests != [requestKinds]attempts{} })
}

// Verdicts implements Monitor. The verdict is unknown unless some node was healthy for the whole time limit, and had work.
func (m *progressMonitor) Verdicts() []Verdict {
	v, doubt := m.result, i18n.First(m.earlierDoubt, m.doubt)
	isFinished := m.hasFinishedAllWork()
	if isFinished {
		v.Exercised++
	}
	switch {
	case m.limit == 0:
		v.Status, v.Detail = verdict.Unknown, i18n.New("check.termination.no-limit")
	case v.Status == verdict.Holds && m.isAnyUnsupported && !m.isAnySupported:
		v.Status, v.Exercised, v.Detail = verdict.Unknown, 0, i18n.New("check.progress.unsupported")
	case v.Status == verdict.Holds && !doubt.IsZero():
		v.Status, v.Exercised, v.Detail = verdict.Unknown, 0, i18n.Sentences(doubt, i18n.New("check.progress.too-few"))
	case v.Status == verdict.Holds && m.isUnchecked && !isFinished:
		v.Status, v.Exercised, v.Detail = verdict.Unknown, 0, i18n.New("check.progress.degraded", "For", m.limit)
	case v.Exercised == 0:
		v.Status, v.Detail = verdict.Unknown, i18n.New("check.progress.never-calm", "For", m.limit)
	}
	return []Verdict{v}
}
