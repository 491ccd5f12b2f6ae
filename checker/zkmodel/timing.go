package zkmodel

import (
	"fmt"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zookeeper"
)

// That nothing happens too early is checked on the clock of the server that acts, from the messages
// that have reached that server. These checks therefore hold under any fault. That something happens
// at all is checked only in calm periods.

const (
	// tickTimer is the name of the timer at which a server maintains its sessions.
	tickTimer = "sessions"
	// commitTicks is the longest time, in ticks, that a commit may take in a calm period, and also the
	// longest time between two commits.
	commitTicks = 5
	// slackTicks is the time, in ticks, that a calm ensemble gets in addition to each deadline.
	slackTicks = 3 * commitTicks
	// changeTimeouts is the longest time, in failure timeouts, for which a calm ensemble may leave a change of
	// members unanswered. Paxos waits for up to eight before it refuses a change that needs an absent member.
	changeTimeouts = 12
)

// serverClock holds what the checker knows about a server's past, as readings of that server's clock.
type serverClock struct {
	// clock is the reading in the server's latest step.
	clock time.Duration
	// hasGoneBack is true if the clock has been set back, so that durations on it mean nothing.
	hasGoneBack bool
	// leader is the server's leader before the current step, or 0. It has been so since leaderSince.
	leader      protocols.NodeID
	leaderSince time.Duration
	// lastContact is when the server last led or heard from another server.
	lastContact time.Duration
	// renewed holds, at a leader, when it last learned that the client of each session was alive.
	renewed map[int64]time.Duration
	// lastForward is when the server last forwarded operations to its leader, or learned that a long message occupies their link.
	lastForward time.Duration
	// hasUndeliveredForward is true if the server has forwarded operations to its leader at
	// undeliveredSince, and neither that message nor a later one of its kind has arrived.
	hasUndeliveredForward bool
	undeliveredSince      time.Duration
	// oldestQueued identifies the first of the server's operations that wait for the log.
	oldestQueued queuedOperation
	// stall measures for how long that operation has waited.
	stall stall
	// awaitedChange is the ID of the change of members that a leader has awaited since the calm time awaitedSince, or 0.
	awaitedChange uint64
	awaitedSince  time.Duration
}

// queuedOperation identifies a client's request or, by its secret, a request for a session.
type queuedOperation struct {
	from   attachment
	number uint64
	secret string
}

// stall measures for how long something has made no progress in a calm period. It also counts the
// ticks of the waiting server, whose clock may be slower than the leader's.
type stall struct {
	// since is the calm time (see calmPeriod) of the last progress or disturbance.
	since time.Duration
	ticks int
}

// calmPeriod tracks for how long the ensemble has had no fault, one leader, and prompt commits.
type calmPeriod struct {
	// calmTime is the sum of the ticks of all leaders. The other times here are values of it.
	calmTime time.Duration
	// calmSince is when the current calm period began.
	calmSince time.Duration
	// lastCommit is when the latest batch of operations was committed.
	lastCommit time.Duration
	// lastFullExpiry is when the latest batch of expiries was committed that had no room for more.
	lastFullExpiry time.Duration
	// heard holds when any server last received a sign of life for each session.
	heard map[int64]time.Duration
	// dueSince holds since when the leader has been allowed to delete each container or TTL znode.
	dueSince map[*znode]time.Duration
	// configSince is when /zookeeper/config last listed the leader's voters.
	configSince time.Duration

	// overdue holds the connections whose sessions some leader has been allowed to expire.
	overdue map[attachment]bool
	// expired holds the sessions whose expiry has been committed in the current step.
	expired []*session
}

// newServerClock returns the record for a server that boots when its clock has the given reading.
func newServerClock(now time.Duration) serverClock {
	return serverClock{clock: now, leaderSince: now, lastContact: now, renewed: map[int64]time.Duration{}}
}

// advanceClock records the reading of the server's clock in a new step.
func (s *serverClock) advanceClock(now time.Duration) {
	s.clock, s.hasGoneBack = now, s.hasGoneBack || now < s.clock
}

// disturb ends the current calm period.
func (p *calmPeriod) disturb() { p.calmSince = p.calmTime }

// calmFor returns for how long it has been calm since the given calm time.
func (p *calmPeriod) calmFor(since time.Duration) time.Duration {
	return p.calmTime - max(since, p.calmSince)
}

// hear records a sign of life from the client of a session.
func (p *calmPeriod) hear(id int64) { p.heard[id] = p.calmTime }

// onCommit records that a batch with the given timestamp in milliseconds has been committed.
func (c *Checker) onCommit(stamp int64) {
	c.lastCommit = c.calmTime
	for i := range c.servers {
		if s := &c.servers[i]; s.isLeader() && s.clock-time.Duration(stamp)*time.Millisecond > commitTicks*s.node.Options.Tick {
			c.disturb()
		}
	}
}

// isLeader reports whether the server is up and believed that it led before the current step.
func (s *server) isLeader() bool { return s.id != 0 && s.leader == s.id }

// onForward records that the server has forwarded operations to another one.
func (s *server) onForward(to protocols.NodeID) {
	s.lastForward = s.clock
	if to == s.node.Leader && !s.hasUndeliveredForward {
		s.hasUndeliveredForward, s.undeliveredSince = true, s.clock
	}
}

// isForwardOverdue reports whether the network has lost the operations that the server forwarded to
// its leader, or delayed them for longer than a commit may take. Heartbeats do not show this, because
// a faulty link may affect only large messages or only one type of message.
func (s *server) isForwardOverdue() bool {
	return s.hasUndeliveredForward && s.clock-s.undeliveredSince > commitTicks*s.node.Options.Tick
}

// onMessageFromServer records a message that a server has received from another one.
func (c *Checker) onMessageFromServer(s *server, from protocols.NodeID, message protocols.Message) {
	s.lastContact = s.clock
	if from == s.node.Leader && protocols.MessageType(message) == "StillReceiving" {
		s.lastForward = s.clock
	}
	if _, isForward := message.(zookeeper.ForwardEntries); isForward {
		c.servers[from-1].hasUndeliveredForward = false
	}
	if forward, ok := message.(zookeeper.ForwardReconfig); ok {
		if r := c.forwardedReconfig(&forward.Entry); r != nil {
			r.lastSeen = c.calmTime
		}
	}
	if touch, ok := message.(zookeeper.TouchSessions); ok {
		for _, id := range touch.Sessions {
			c.hear(id)
			if s.isLeader() && c.stateAt(s.zxid).session(id) != nil {
				s.renewed[id] = s.clock
			}
		}
	}
}

// checkTiming makes the checks that involve time at the end of a server's step. before is the
// server's zxid at the beginning of the step.
func (c *Checker) checkTiming(s *server, before int64) {
	if s.isLeader() {
		s.lastContact = s.clock
	}
	if partial, ok := c.step.Event.(protocols.Receiving); ok && partial.From == s.node.Leader {
		s.lastForward = s.clock
	}
	if fired, ok := c.step.Event.(protocols.TimerFired); ok && fired.Timer.Name == tickTimer {
		c.checkTick(s, before)
	}
	for _, open := range c.expired {
		if !c.overdue[attachment{open.id, open.attachment}] {
			c.violate(i18n.New("zkmodel.expired-early", "Session", open.id, "Timeout", milliseconds(open.timeout)))
		}
	}
	c.expired = nil
	for zxid := before + 1; zxid <= s.zxid && s.isLeader(); zxid++ {
		s.renewed[c.history[zxid].opened] = s.clock
	}
	if s.leader != s.node.Leader {
		s.leader, s.leaderSince = s.node.Leader, s.clock
		clear(s.renewed)
		c.disturb()
	}
	if len(s.node.Queue) > 0 {
		first := &s.node.Queue[0]
		if oldest := (queuedOperation{attachment{first.Session, first.Attachment}, first.Number, first.Operation.Secret}); oldest != s.oldestQueued {
			s.oldestQueued, s.stall = oldest, stall{since: c.calmTime}
		}
	}
}

// checkTick checks what a server has done at a tick.
func (c *Checker) checkTick(s *server, before int64) {
	if !s.hasGoneBack {
		c.checkTouches(s)
		s.findTimedOutConnections()
		c.checkStalls(s)
	}
	for _, conn := range s.connections {
		if r := conn.pendingReconfig(); r != nil {
			r.lastSeen = c.calmTime
		}
	}
	if !s.isLeader() {
		return
	}
	for _, open := range c.stateAt(before).sessions {
		since, isRenewed := s.renewed[open.id]
		if !isRenewed {
			since = s.leaderSince
		}
		if s.hasGoneBack || s.clock-since >= milliseconds(open.timeout) {
			c.overdue[attachment{open.id, open.attachment}] = true
		}
	}
	tick := s.node.Options.Tick
	c.calmTime += tick
	hasRival := slices.ContainsFunc(c.servers, func(other server) bool { return other.isLeader() && other.id != s.id })
	if hasRival || s.hasGoneBack || c.calmTime-c.lastCommit > commitTicks*tick {
		c.disturb()
	}
	c.checkExpiryIsTimely(s)
	c.checkDeletionsAreTimely(s)
	c.checkChangeIsTimely(s)
	c.checkConfigIsTimely(s)
}

// checkTouches checks that a server tells its leader at a tick of each client that has sent a request
// since the last one, and of no client that has been silent for its whole session timeout.
func (c *Checker) checkTouches(s *server) {
	var touched []int64
	for _, effect := range c.step.Effects.AsIssued() {
		if send, ok := effect.(protocols.Send); ok {
			if touch, ok := send.Message.(zookeeper.TouchSessions); ok && send.To == s.leader {
				touched = touch.Sessions
			}
		}
	}
	for _, conn := range s.connections {
		silence, timeout := s.clock-conn.lastHeard, milliseconds(s.timeoutFor(conn))
		if conn.isOnlyPromised() && silence <= timeout/3 { // Another connection may have shortened the session's timeout.
			c.hear(conn.promised)
		}
		isDue := conn.isTouchDue && conn.number != 0 && s.leader != 0 && silence <= timeout/3
		switch conn.isTouchDue = false; {
		case isDue && s.isLeader():
			s.renewed[conn.session] = max(conn.lastHeard, s.leaderSince)
		case isDue && !slices.Contains(touched, conn.session):
			c.violate(i18n.New("zkmodel.not-touched", "Server", c.name(s.id), "Client", c.name(conn.client)))
		case silence > timeout && slices.Contains(touched, conn.session):
			c.violate(i18n.New("zkmodel.wrongly-touched", "Server", c.name(s.id), "Client", c.name(conn.client), "Silence", silence))
		}
	}
}

// findTimedOutConnections marks the connections that a server should have closed at this tick. A server
// that is cut off must disconnect a client before the client's session can expire.
func (s *server) findTimedOutConnections() {
	for _, conn := range s.connections {
		switch timeout := milliseconds(s.timeoutFor(conn)); {
		case conn.readOnly != nil && s.clock-conn.lastHeard > timeout:
			conn.closeReason = zookeeper.ReasonReadOnlyTimeout
		case conn.readOnly == nil && s.clock-max(s.lastContact, conn.openedAt) > timeout/3:
			conn.closeReason = zookeeper.ReasonNoLeader
		}
	}
}

// checkStalls checks at a tick that a follower repeats operations that may be lost, that a server that is
// up to date gets its operations committed in a calm period, and that no request has been forgotten.
func (c *Checker) checkStalls(s *server) {
	isFollower := s.node.Leader != 0 && s.node.Leader != s.id
	if wait := s.clock - s.lastForward; isFollower && len(s.node.Queue) > 0 && wait > s.resubmitTimeout() {
		c.violate(i18n.New("zkmodel.not-resubmitted", "Server", c.name(s.id), "Duration", wait))
	}
	isCurrent := s.leader != 0 && s.zxid == c.lastZxid()
	isNear := s.clock-s.node.LeaderConfirmedAt <= commitTicks*s.node.Options.Tick // The link to the leader is fast.
	reachesLeader := isNear && (!isFollower || !s.isForwardOverdue())
	isStalled := c.extendStall(s, &s.stall, reachesLeader && len(s.node.Queue) > 0, 0)
	for _, conn := range s.connections {
		isWaiting := conn.session == 0 && conn.promised == 0 || len(conn.pending) > 0
		isForgotten := c.extendStall(s, &conn.stall, isWaiting && isNear && len(s.node.Queue) == 0, milliseconds(s.timeoutFor(conn)))
		if isCurrent && (isForgotten || isStalled && isWaiting) {
			c.violate(i18n.New("zkmodel.stalled", "Server", c.name(s.id), "Client", c.name(conn.client), "Duration", c.calmFor(min(s.stall.since, conn.stall.since))))
		}
	}
}

// extendStall counts a tick of a server that may be waiting, and reports whether it has waited for too
// long: more than retryLimit and the given extra time.
func (c *Checker) extendStall(s *server, wait *stall, isWaiting bool, extra time.Duration) bool {
	if !isWaiting || wait.since < c.calmSince {
		*wait = stall{since: c.calmTime}
	}
	wait.ticks++
	options := &s.node.Options
	return min(c.calmFor(wait.since), time.Duration(wait.ticks)*options.Tick) > s.retryLimit()+extra
}

// resubmitTimeout returns how long a server waits for its operations before it submits them again.
func (s *server) resubmitTimeout() time.Duration {
	return max(2*s.node.FailureTimeout(), 10*s.node.Options.Tick)
}

// retryLimit returns the time within which a server gets an operation committed in a calm period, even
// if its first attempt is lost.
func (s *server) retryLimit() time.Duration {
	return s.resubmitTimeout() + slackTicks*s.node.Options.Tick
}

// checkExpiryIsTimely checks that no session outlives its silent client in a calm period. A server
// reports a client as alive for a third of the timeout, and the first attempt to expire it may be lost. A batch of
// expiries waits for the previous one.
func (c *Checker) checkExpiryIsTimely(leader *server) {
	if c.calmTime-c.lastFullExpiry <= commitTicks*leader.node.Options.Tick {
		return
	}
	for _, open := range c.stateAt(c.lastZxid()).sessions {
		timeout := milliseconds(open.timeout)
		if silence := c.calmFor(c.heard[open.id]); silence > timeout*7/3+commitTicks*leader.node.Options.Tick {
			c.violate(i18n.New("zkmodel.not-expired", "Session", open.id, "Timeout", timeout, "Duration", silence))
		}
	}
}

// checkDeletionsAreTimely checks that empty containers and expired TTL znodes are deleted in a calm
// period.
func (c *Checker) checkDeletionsAreTimely(leader *server) {
	options := &leader.node.Options
	for _, n := range c.stateAt(c.lastZxid()).znodes {
		if !n.isDue(leader.clock.Milliseconds()) {
			delete(c.dueSince, n) // It may have been due for an earlier leader, whose clock was ahead.
			continue
		}
		if since, known := c.dueSince[n]; !known {
			c.dueSince[n] = c.calmTime
		} else if c.calmFor(since) > options.ContainerInterval*3/2+leader.retryLimit() {
			c.violate(i18n.New("zkmodel.not-deleted", "Path", n.path, "Duration", c.calmFor(since)))
		}
	}
}

// checkConfigIsTimely checks that /zookeeper/config comes to list the voters in a calm period.
func (c *Checker) checkConfigIsTimely(leader *server) {
	options := &leader.node.Options
	if c.calmFor(c.configSince) <= slackTicks*options.Tick || len(options.Specs) < len(c.servers) || leader.node.Reconfig.Request != 0 {
		return
	}
	servers, ok := parseConfiguration(c.stateAt(c.lastZxid()).get(configPath).data)
	if voters, want := servers.voters(), c.voters[len(c.voters)-1]; !ok || slices.Equal(voters, want) {
		c.configSince = c.calmTime
	} else if c.calmFor(c.configSince) > 2*slackTicks*options.Tick {
		c.violate(i18n.New("zkmodel.wrong-voters", "Got", fmt.Sprint(voters), "Want", fmt.Sprint(want), "Duration", c.calmFor(c.configSince)))
	}
}
