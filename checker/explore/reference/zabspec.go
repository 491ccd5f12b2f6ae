package reference

import (
	"math/bits"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/intern"
)

// ZabSpec is a model of the TLA+ specification of Zab in the ZooKeeper repository
// (zookeeper-specifications/protocol-spec/Zab.tla). It describes the protocol of the 2011 paper,
// with an oracle in place of leader election. The state includes all the specification's variables,
// even the one that records the last action.
//
// The parameter "edition" selects the authors' variant, high-level-spec/Zab.tla in
// Disalg-ICS-NJU/zookeeper-tla-spec. That variant starts with one transaction committed everywhere,
// and limits restarts only by their own bound.
//
// A state is a vector with one element for each server, one for each message channel, and one for
// the global variables. Each element is the number of an interned value.
type ZabSpec struct {
	zabInterners
	n                  int // the number of servers
	maxTransactionNum  uint8
	maxTimeoutFailures uint8
	maxRestarts        uint8
	// maxEpoch is the specification's MaxEpoch, or 0 for no limit.
	maxEpoch uint8
	// initialTxns is the number of transactions that are committed in the initial state.
	initialTxns uint8

	permutations [][]int // of the servers
	// These caches map an interned value and the index of a permutation to the permuted value.
	renamedServers, renamedChannels, renamedGlobals, renamedHistories intern.Memo
}

// These are the actions of Zab.tla, in the order of its Next formula.
const (
	zabUpdateLeader = iota
	zabFollowLeader
	zabTimeout
	zabRestart
	zabConnect
	zabLeaderCEPOCH
	zabFollowerNEWEPOCH
	zabLeaderACKEPOCH
	zabFollowerNEWLEADER
	zabLeaderACKLD
	zabFollowerCOMMITLD
	zabLeaderRequest
	zabLeaderPROPOSE
	zabFollowerPROPOSE
	zabLeaderACK
	zabFollowerCOMMIT
	zabFilter
)

// zabActions gives each kind of step its name in the TLA+ specification of Zab.
var zabActions = []string{
	zabUpdateLeader: "UpdateLeader", zabFollowLeader: "FollowLeader", zabTimeout: "Timeout", zabRestart: "Restart",
	zabConnect: "ConnectAndFollowerSendCEPOCH", zabLeaderCEPOCH: "LeaderProcessCEPOCH",
	zabFollowerNEWEPOCH: "FollowerProcessNEWEPOCH", zabLeaderACKEPOCH: "LeaderProcessACKEPOCH",
	zabFollowerNEWLEADER: "FollowerProcessNEWLEADER", zabLeaderACKLD: "LeaderProcessACKLD",
	zabFollowerCOMMITLD: "FollowerProcessCOMMITLD", zabLeaderRequest: "LeaderProcessRequest",
	zabLeaderPROPOSE: "LeaderBroadcastPROPOSE", zabFollowerPROPOSE: "FollowerProcessPROPOSE",
	zabLeaderACK: "LeaderProcessACK", zabFollowerCOMMIT: "FollowerProcessCOMMIT", zabFilter: "FilterNonexistentMessage",
}

// zabEditions names the two published variants of the TLA+ specification of Zab: ZooKeeper's own,
// and one that starts with a committed transaction.
var zabEditions = []string{"protocol-spec", "high-level-spec"}

// newZabSpec returns the model of Zab's TLA+ specification, with the number of servers and the
// bounds that p specifies.
func newZabSpec(p explore.Values) (explore.Model, error) {
	m := &ZabSpec{
		n: p.Int("servers"), maxTransactionNum: uint8(p.Int("txns")), maxTimeoutFailures: uint8(p.Int("timeouts")),
		maxRestarts: uint8(p.Int("restarts")), maxEpoch: uint8(p.Int("epochs")),
	}
	if p["edition"] == zabEditions[1] {
		m.initialTxns = 1
	}
	m.permutations = permutations(m.n)
	m.zabInterners.internHistory(nil) // The empty value of each kind gets the number 0.
	m.zabInterners.internChannel(nil)
	m.zabInterners.internProposals(nil)
	return m, nil
}

// Width returns the length of the uint32 vector that encodes one state of the model.
func (m *ZabSpec) Width() int { return m.n*m.n + 1 }

// Bytes returns the memory used by the tables of values to which the model's states refer by
// number, and by its caches.
func (m *ZabSpec) Bytes() uint64 {
	return m.bytes() + m.renamedServers.Bytes() + m.renamedChannels.Bytes() +
		m.renamedGlobals.Bytes() + m.renamedHistories.Bytes()
}

// Kinds returns the names of the model's kinds of step, which TLA+ calls actions.
func (m *ZabSpec) Kinds() []string { return zabActions }

// Expander returns a new generator of successor states, for the use of one search worker.
func (m *ZabSpec) Expander() explore.Expander { return &zabExpander{ZabSpec: m} }

// zabExpander generates the successors of the Zab model's states for one search goroutine. It holds
// two unpacked states: the one that is being expanded, and the successor that is being built.
type zabExpander struct {
	*ZabSpec
	words     []uint32 // of the state that is expanded
	now, next zabState
	batch     *explore.Batch
}

// channelAt returns the index in the state vector of the message channel from one server to
// another. If the two servers are the same, that element holds the server's own variables.
func (m *ZabSpec) channelAt(from, to int) int { return from*m.n + to }

// decode unpacks a state vector (words) into the servers, channels and global variables of s.
func (m *ZabSpec) decode(words []uint32, s *zabState) {
	for i := range m.n {
		for j := range m.n {
			word := words[m.channelAt(i, j)]
			if i == j {
				s.servers[i] = m.servers.At(word)
			} else {
				s.channels[i][j] = word
			}
		}
	}
	s.zabGlobal = m.globals.At(words[m.n*m.n])
}

// encode packs the state s into the state vector dst. predecessor is the state from which s was
// derived, and predecessorVector is its packed form, from which the elements for unchanged servers
// are copied.
func (m *ZabSpec) encode(s, predecessor *zabState, predecessorVector, dst []uint32) {
	copy(dst, predecessorVector)
	for i := range m.n {
		for j := range m.n {
			if i != j {
				dst[m.channelAt(i, j)] = s.channels[i][j]
			} else if s.servers[i] != predecessor.servers[i] {
				dst[m.channelAt(i, i)] = m.servers.Intern(s.servers[i])
			}
		}
	}
	dst[m.n*m.n] = m.globals.Intern(s.zabGlobal)
}

// Initial adds the initial states to the buffer b.
func (x *zabExpander) Initial(b *explore.Batch) {
	var s zabState
	if x.initialTxns > 0 {
		x.commitInitialTxn(&s)
	}
	words := b.Reserve()
	for i := range x.n {
		for j := range x.n {
			words[x.channelAt(i, j)] = 0
		}
		words[x.channelAt(i, i)] = x.servers.Intern(s.servers[i])
	}
	words[x.n*x.n] = x.globals.Intern(s.zabGlobal)
	b.Add(0)
}

// commitInitialTxn gives every server in s a history with one committed transaction. One of the two
// published variants of the Zab specification starts in this state.
func (x *zabExpander) commitInitialTxn(s *zabState) {
	first := zxid{0, 1}
	history := x.internHistory([]txn{{zxid: first, ackSid: 1<<x.n - 1}})
	var proposals []zabProposal
	for i := range x.n {
		s.servers[i].history, s.servers[i].committedIndex, s.servers[i].committed = history, 1, first
		proposals = append(proposals, zabProposal{source: uint8(i), zxid: first})
	}
	s.zabGlobal.proposals, s.requests = x.internProposals(proposals), 1
}

// Expand adds all successors of a state to the buffer b.
func (x *zabExpander) Expand(words []uint32, b *explore.Batch) {
	x.batch, x.words = b, words
	x.decode(words, &x.now)
	x.forEachServer(x.updateLeader)
	x.forEachServer(x.followLeader)
	x.forEachPair(x.timeout)
	x.forEachServer(x.restart)
	x.forEachPair(x.connect)
	for i := range x.n {
		x.processRequest(i)
		x.broadcast(i)
	}
	x.forEachPair(x.receive)
	x.forEachServer(x.filterNonexistentMessage)
}

// forEachServer calls the given function with the index of each server.
func (x *zabExpander) forEachServer(do func(i int)) {
	for i := range x.n {
		do(i)
	}
}

// forEachPair calls the given function for each ordered pair of different servers.
func (x *zabExpander) forEachPair(do func(i, j int)) {
	for i := range x.n {
		for j := range x.n {
			if i != j {
				do(i, j)
			}
		}
	}
}

// begin starts building a successor of the state that is being expanded. It returns a copy of that
// state, for the caller to modify.
func (x *zabExpander) begin() *zabState {
	x.next = x.now
	return &x.next
}

// finishStep adds the successor state that has been built to the buffer of generated states. It
// first updates the specification's bookkeeping: the counters that bound the model, and the record
// of the last action. Server i takes the action, and j is the other server involved, or -1.
func (x *zabExpander) finishStep(action, i, j int) {
	s := &x.next
	switch action {
	case zabTimeout:
		s.timeouts++
	case zabRestart:
		s.timeouts++
		s.restarts++
	case zabLeaderRequest:
		s.requests++
		s.txns = 0
		for k := range x.n {
			s.txns = max(s.txns, uint8(len(x.histories.At(s.servers[k].history)))-x.initialTxns)
		}
	case zabLeaderCEPOCH:
		s.epoch = 0
		for k := range x.n {
			s.epoch = max(s.epoch, s.servers[k].acceptedEpoch)
		}
	}
	if action != zabFilter {
		s.pc = [3]uint8{uint8(1 + action), uint8(1 + i), uint8(1 + j)}
	}
	successor := x.batch.Reserve()
	x.encode(s, &x.now, x.words, successor)
	x.batch.Add(explore.Label(action) | explore.Label(i)<<8 | explore.Label(1+j)<<16)
}

// isQuorum reports whether the servers in a bit mask are a majority.
func (m *ZabSpec) isQuorum(set uint8) bool { return 2*bits.OnesCount8(set) > m.n }

// sids returns a bit mask of the servers from which a leader has received one kind of message, such
// as CEPOCH. records holds the leader's record of that message for each server.
func sids(records *[maxZabServers]peerRecord) uint8 {
	var mask uint8
	for sid, r := range records {
		if r.isPresent {
			mask |= 1 << sid
		}
	}
	return mask
}

// connectedSids returns a bit mask of the servers from which a leader has received one kind of
// message, such as CEPOCH, and which are still connected to it. records holds the leader's record
// of that message for each server.
func connectedSids(records *[maxZabServers]peerRecord) uint8 {
	var mask uint8
	for sid, r := range records {
		if r.isPresent && r.connected {
			mask |= 1 << sid
		}
	}
	return mask
}

// These flags record that a server met a situation that should be impossible, such as a message in
// the wrong phase. They are the fields of the variable violatedInvariants in the TLA+ specification
// of Zab.
const (
	zabStateInconsistent = 1 << iota
	zabProposalInconsistent
	zabCommitInconsistent
	zabAckInconsistent
	zabMessageIllegal
)

// Processes returns the names of the servers.
func (m *ZabSpec) Processes() []string { return numberedNames("s", m.n) }

// Actor returns which process takes the transition that label identifies, as an index into the
// model's list of process names.
func (m *ZabSpec) Actor(label explore.Label) int { return int(label >> 8 & 0xff) }
