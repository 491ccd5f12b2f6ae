package reference

// head returns the first message under way from j to i.
func (x *zbExpander) head(i, j int) (zbMessage, bool) {
	channel := x.channels.At(x.now.channels[j][i])
	if len(channel) == 0 {
		return zbMessage{}, false
	}
	return channel[0], true
}

// discard takes the first message from j to i out.
func (x *zbExpander) discard(i, j int) {
	s := &x.next
	s.channels[j][i] = x.channel(x.channels.At(s.channels[j][i])[1:])
}

// send appends a message from i to j.
func (x *zbExpander) send(i, j int, m zbMessage) {
	s := &x.next
	before := x.channels.At(s.channels[i][j])
	s.channels[i][j] = x.channel(append(before[:len(before):len(before)], m))
}

// reply takes the first message from j to i out and sends one back.
func (x *zbExpander) reply(i, j int, m zbMessage) {
	x.discard(i, j)
	x.send(i, j, m)
}

// sendAll sends a message from i to those of its learners that are in a set.
func (x *zbExpander) sendAll(i int, to uint8, m zbMessage) {
	to &= x.now.servers[i].learners
	for j := range x.n {
		if j != i && to>>j&1 != 0 {
			x.send(i, j, m)
		}
	}
}

// cleanInput empties the channels to a set of servers.
func (x *zbExpander) cleanInput(to uint8) {
	for i := range x.n {
		for j := range x.n {
			if i != j && to>>j&1 != 0 {
				x.next.channels[i][j] = 0
			}
		}
	}
}

// followerShutdown sends a follower back to the election.
func (x *zbExpander) followerShutdown(i int) {
	s := &x.next.servers[i]
	s.state, s.phase, s.leader = zbLooking, zbElection, 0
}

// leaderShutdown sends a leader and its learners back to the election.
func (x *zbExpander) leaderShutdown(i int) {
	learners := x.now.servers[i].learners
	for j := range x.n {
		if learners>>j&1 != 0 {
			x.followerShutdown(j)
		}
	}
	x.cleanInput(learners)
	x.next.servers[i].learners = 0
}

// part sends follower j back to the election: leader i counts it as disconnected, and both
// of their channels are emptied.
func (x *zbExpander) part(i, j int) {
	x.followerShutdown(j)
	s := &x.next.servers[i]
	s.learners &^= 1 << j
	s.cepoch[j].connected, s.acke[j].connected, s.ackld[j].connected = false, false, false
	x.next.channels[i][j], x.next.channels[j][i] = 0, 0
}

// updateLeader lets the oracle name a server that is looking.
func (x *zbExpander) updateLeader(i int) {
	if x.now.servers[i].state != zbLooking || int(x.now.oracle) == 1+i {
		return
	}
	x.begin().oracle = uint8(1 + i)
	x.switchToLeader(i)
	x.step(zbUpdateLeader, i, -1)
}

func (x *zbExpander) followLeader(i int) {
	if x.now.servers[i].state != zbLooking || x.now.oracle == 0 {
		return
	}
	s := x.begin()
	if int(x.now.oracle) == 1+i {
		x.switchToLeader(i)
	} else {
		s.servers[i].state, s.servers[i].phase = zbFollowing, zbDiscovery
	}
	x.step(zbFollowLeader, i, -1)
}

func (x *zbExpander) switchToLeader(i int) {
	s := &x.next.servers[i]
	s.state, s.phase, s.learners = zbLeading, zbDiscovery, 1<<i
	s.cepoch, s.acke, s.ackld = [zbServersMax]zbReceived{}, [zbServersMax]zbReceived{}, [zbServersMax]zbReceived{}
	s.cepoch[i] = zbReceived{in: true, connected: true, epoch: s.accepted}
	s.acke[i] = zbReceived{in: true, connected: true, epoch: s.current, history: s.history}
	s.ackld[i] = zbReceived{in: true, connected: true}
	s.sent = 0
}

// timeout breaks the connection of leader i and follower j.
func (x *zbExpander) timeout(i, j int) {
	leader, follower := &x.now.servers[i], &x.now.servers[j]
	if x.now.timeouts >= x.timeoutsMax || leader.state != zbLeading || leader.learners>>j&1 == 0 ||
		follower.state != zbFollowing || int(follower.leader) != 1+i {
		return
	}
	x.begin()
	x.lose(i, j)
	x.step(zbTimeout, i, j)
}

// lose has leader i lose follower j, and give up if it then has no quorum.
func (x *zbExpander) lose(i, j int) {
	if x.quorum(x.now.servers[i].learners &^ (1 << j)) {
		x.part(i, j)
	} else {
		x.leaderShutdown(i)
	}
}

func (x *zbExpander) restart(i int) {
	if x.settled == 0 && x.now.timeouts >= x.timeoutsMax || x.now.restarts >= x.restartsMax {
		return
	}
	s := x.begin()
	switch now := &x.now.servers[i]; {
	case now.state == zbLeading:
		x.leaderShutdown(i)
	case now.state == zbFollowing && now.leader == 0:
		x.followerShutdown(i)
		x.cleanInput(1 << i)
	case now.state == zbFollowing:
		x.lose(int(now.leader)-1, i)
	}
	s.servers[i].committedIndex, s.servers[i].committed = 0, zxid{}
	x.step(zbRestart, i, -1)
}

// connect has follower j connect with leader i and send CEPOCH.
func (x *zbExpander) connect(i, j int) {
	leader, follower := &x.now.servers[i], &x.now.servers[j]
	if leader.state != zbLeading || leader.learners>>j&1 != 0 || follower.state != zbFollowing ||
		follower.leader != 0 || int(x.now.oracle) != 1+i {
		return
	}
	s := x.begin()
	s.servers[i].learners |= 1 << j
	s.servers[j].leader = uint8(1 + i)
	x.send(j, i, zbMessage{kind: zbCEPOCH, epoch: follower.accepted})
	x.step(zbConnect, i, j)
}

// zbHandlers has, for each kind of message, what its receiver does.
var zbHandlers = [...]func(x *zbExpander, i, j int, m zbMessage){
	zbCEPOCH: (*zbExpander).onCEPOCH, zbNEWEPOCH: (*zbExpander).onNEWEPOCH, zbACKEPOCH: (*zbExpander).onACKEPOCH,
	zbNEWLEADER: (*zbExpander).onNEWLEADER, zbACKLD: (*zbExpander).onACKLD, zbCOMMITLD: (*zbExpander).onCOMMITLD,
	zbPROPOSE: (*zbExpander).onPROPOSE, zbACK: (*zbExpander).onACK, zbCOMMIT: (*zbExpander).onCOMMIT,
}

// receive lets server i process the first message from j.
func (x *zbExpander) receive(i, j int) {
	if m, ok := x.head(i, j); ok && x.expects(i, j, m.kind) {
		zbHandlers[m.kind](x, i, j, m)
	}
}

// expects reports whether server i can get such a message from j: a leader expects its
// learners' messages, a follower its leader's.
func (x *zbExpander) expects(i, j int, kind uint8) bool {
	server := &x.now.servers[i]
	switch kind {
	case zbCEPOCH, zbACKEPOCH, zbACKLD, zbACK:
		return server.state == zbLeading && server.learners>>j&1 != 0
	}
	return server.state == zbFollowing && int(server.leader) == 1+j
}

// filter discards messages that should not be in flight to a server.
func (x *zbExpander) filter(i int) {
	for j := range x.n {
		if m, ok := x.head(i, j); ok && !x.expects(i, j, m.kind) {
			x.begin().violated |= zbMessageIllegal
			x.discard(i, j)
			x.step(zbFilter, i, -1)
		}
	}
}
