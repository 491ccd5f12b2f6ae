package reference

// head returns the first message in the channel from server j to server i, and whether there is
// one.
func (x *zabExpander) head(i, j int) (zabMessage, bool) {
	channel := x.channels.At(x.now.channels[j][i])
	if len(channel) == 0 {
		return zabMessage{}, false
	}
	return channel[0], true
}

// discard removes the oldest message that server j has sent to server i and that is still in
// flight.
func (x *zabExpander) discard(i, j int) {
	s := &x.next
	s.channels[j][i] = x.internChannel(x.channels.At(s.channels[j][i])[1:])
}

// send appends a message to the channel from server i to server j.
func (x *zabExpander) send(i, j int, m zabMessage) {
	s := &x.next
	before := x.channels.At(s.channels[i][j])
	s.channels[i][j] = x.internChannel(append(before[:len(before):len(before)], m))
}

// reply is the operator Reply of Zab's TLA+ specification: server i consumes the oldest message in
// flight from server j, and sends m back to j.
func (x *zabExpander) reply(i, j int, m zabMessage) {
	x.discard(i, j)
	x.send(i, j, m)
}

// sendAll sends m from leader i to each follower in the bit mask receivers that is connected to the
// leader.
func (x *zabExpander) sendAll(i int, receivers uint8, m zabMessage) {
	receivers &= x.now.servers[i].learners
	for j := range x.n {
		if j != i && receivers>>j&1 != 0 {
			x.send(i, j, m)
		}
	}
}

// cleanInputBuffers discards all messages in flight to the servers in the given bit mask.
func (x *zabExpander) cleanInputBuffers(receivers uint8) {
	for i := range x.n {
		for j := range x.n {
			if i != j && receivers>>j&1 != 0 {
				x.next.channels[i][j] = 0
			}
		}
	}
}

// followerShutdown makes follower i leave its leader and return to leader election.
func (x *zabExpander) followerShutdown(i int) {
	s := &x.next.servers[i]
	s.state, s.phase, s.connectInfo = zabLooking, zabElection, 0
}

// leaderShutdown sends leader i and its connected followers back to leader election, and discards
// the messages in flight to them.
func (x *zabExpander) leaderShutdown(i int) {
	learners := x.now.servers[i].learners
	for j := range x.n {
		if learners>>j&1 != 0 {
			x.followerShutdown(j)
		}
	}
	x.cleanInputBuffers(learners)
	x.next.servers[i].learners = 0
}

// removeLearner disconnects follower j from leader i, empties both their channels, and sends j back
// to the election.
func (x *zabExpander) removeLearner(i, j int) {
	x.followerShutdown(j)
	s := &x.next.servers[i]
	s.learners &^= 1 << j
	s.cepochRecv[j].connected, s.ackeRecv[j].connected, s.ackldRecv[j].connected = false, false, false
	x.next.channels[i][j], x.next.channels[j][i] = 0, 0
}

// updateLeader is the TLA+ action UpdateLeader. Server i, which is looking for a leader, is made
// the leader by the oracle that replaces leader election in the specification.
func (x *zabExpander) updateLeader(i int) {
	if x.now.servers[i].state != zabLooking || int(x.now.leaderOracle) == 1+i {
		return
	}
	x.begin().leaderOracle = uint8(1 + i)
	x.switchToLeader(i)
	x.finishStep(zabUpdateLeader, i, -1)
}

// followLeader is the TLA+ action FollowLeader. Server i, which is looking for a leader, adopts the
// one named by the oracle that replaces leader election in the specification.
func (x *zabExpander) followLeader(i int) {
	if x.now.servers[i].state != zabLooking || x.now.leaderOracle == 0 {
		return
	}
	s := x.begin()
	if int(x.now.leaderOracle) == 1+i {
		x.switchToLeader(i)
	} else {
		s.servers[i].state, s.servers[i].phase = zabFollowing, zabDiscovery
	}
	x.finishStep(zabFollowLeader, i, -1)
}

// switchToLeader makes server i a leader in the discovery phase, with no followers yet, in the
// successor state that is being built.
func (x *zabExpander) switchToLeader(i int) {
	s := &x.next.servers[i]
	s.state, s.phase, s.learners = zabLeading, zabDiscovery, 1<<i
	s.cepochRecv, s.ackeRecv, s.ackldRecv = [maxZabServers]peerRecord{}, [maxZabServers]peerRecord{}, [maxZabServers]peerRecord{}
	s.cepochRecv[i] = peerRecord{isPresent: true, connected: true, epoch: s.acceptedEpoch}
	s.ackeRecv[i] = peerRecord{isPresent: true, connected: true, epoch: s.currentEpoch, history: s.history}
	s.ackldRecv[i] = peerRecord{isPresent: true, connected: true}
	s.sendCounter = 0
}

// timeout implements the TLA+ action Timeout, which breaks the connection between leader i and
// follower j.
func (x *zabExpander) timeout(i, j int) {
	leader, follower := &x.now.servers[i], &x.now.servers[j]
	if x.now.timeouts >= x.maxTimeoutFailures || leader.state != zabLeading || leader.learners>>j&1 == 0 ||
		follower.state != zabFollowing || int(follower.connectInfo) != 1+i {
		return
	}
	x.begin()
	x.loseFollower(i, j)
	x.finishStep(zabTimeout, i, j)
}

// loseFollower disconnects follower j from leader i. If the leader and its remaining followers are
// not a quorum, they all return to leader election.
func (x *zabExpander) loseFollower(i, j int) {
	if x.isQuorum(x.now.servers[i].learners &^ (1 << j)) {
		x.removeLearner(i, j)
	} else {
		x.leaderShutdown(i)
	}
}

// restart implements the TLA+ action Restart, in which server i loses its connections and its
// commit index.
func (x *zabExpander) restart(i int) {
	if x.initialTxns == 0 && x.now.timeouts >= x.maxTimeoutFailures || x.now.restarts >= x.maxRestarts {
		return
	}
	s := x.begin()
	switch now := &x.now.servers[i]; {
	case now.state == zabLeading:
		x.leaderShutdown(i)
	case now.state == zabFollowing && now.connectInfo == 0:
		x.followerShutdown(i)
		x.cleanInputBuffers(1 << i)
	case now.state == zabFollowing:
		x.loseFollower(int(now.connectInfo)-1, i)
	}
	s.servers[i].committedIndex, s.servers[i].committed = 0, zxid{}
	x.finishStep(zabRestart, i, -1)
}

// connect implements the TLA+ action ConnectAndFollowerSendCEPOCH, in which follower j connects to
// leader i and sends it the last epoch that j has accepted.
func (x *zabExpander) connect(i, j int) {
	leader, follower := &x.now.servers[i], &x.now.servers[j]
	if leader.state != zabLeading || leader.learners>>j&1 != 0 || follower.state != zabFollowing ||
		follower.connectInfo != 0 || int(x.now.leaderOracle) != 1+i {
		return
	}
	s := x.begin()
	s.servers[i].learners |= 1 << j
	s.servers[j].connectInfo = uint8(1 + i)
	x.send(j, i, zabMessage{kind: zabCEPOCH, epoch: follower.acceptedEpoch})
	x.finishStep(zabConnect, i, j)
}

// zabHandlers maps each kind of message to the action with which server i processes it from server
// j.
var zabHandlers = [...]func(x *zabExpander, i, j int, m zabMessage){
	zabCEPOCH: (*zabExpander).onCEPOCH, zabNEWEPOCH: (*zabExpander).onNEWEPOCH, zabACKEPOCH: (*zabExpander).onACKEPOCH,
	zabNEWLEADER: (*zabExpander).onNEWLEADER, zabACKLD: (*zabExpander).onACKLD, zabCOMMITLD: (*zabExpander).onCOMMITLD,
	zabPROPOSE: (*zabExpander).onPROPOSE, zabACK: (*zabExpander).onACK, zabCOMMIT: (*zabExpander).onCOMMIT,
}

// receive lets server i process the first message from j.
func (x *zabExpander) receive(i, j int) {
	if m, ok := x.head(i, j); ok && x.expects(i, j, m.kind) {
		zabHandlers[m.kind](x, i, j, m)
	}
}

// expects reports whether server i accepts a message of the given kind from server j. A leader
// accepts messages from its connected followers, and a follower from its leader.
func (x *zabExpander) expects(i, j int, kind uint8) bool {
	server := &x.now.servers[i]
	switch kind {
	case zabCEPOCH, zabACKEPOCH, zabACKLD, zabACK:
		return server.state == zabLeading && server.learners>>j&1 != 0
	}
	return server.state == zabFollowing && int(server.connectInfo) == 1+j
}

// filterNonexistentMessage implements the TLA+ action that discards a message which server i does
// not expect, and records it as illegal.
func (x *zabExpander) filterNonexistentMessage(i int) {
	for j := range x.n {
		if m, ok := x.head(i, j); ok && !x.expects(i, j, m.kind) {
			x.begin().violatedInvariants |= zabMessageIllegal
			x.discard(i, j)
			x.finishStep(zabFilter, i, -1)
		}
	}
}
