package reference

import (
	"math/bits"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/intern"
	"quorumlab/checker/explore/modeldef"
	"quorumlab/protocols/i18n"
)

// ZabSpec is the TLA+ specification of Zab in the ZooKeeper repository
// (zookeeper-specifications/protocol-spec/Zab.tla): the protocol of the 2011 paper, with an
// oracle in place of the election. All its variables are part of the state, including the
// recorder of the last action.
//
// Its authors have a second edition, high-level-spec/Zab.tla in the repository
// Disalg-ICS-NJU/zookeeper-tla-spec, which starts with a first transaction committed
// everywhere, and in which restarts are limited only by their own bound.
//
// A state has one word per server, one per ordered pair of servers for messages in flight,
// and one for the rest; each names an interned content.
type ZabSpec struct {
	zbTables
	n                                           int
	txnsMax, timeoutsMax, restartsMax, epochMax uint8 // epochMax 0: no bound
	settled                                     uint8 // how many transactions are committed from the start

	permutations [][]int // of the servers
	// renamed remembers, for each kind of word, what it becomes under a
	// permutation.
	renamedServers, renamedChannels, renamedGlobals, renamedHistories intern.Memo
}

// The actions, in the order of the specification's Next.
const (
	zbUpdateLeader = iota
	zbFollowLeader
	zbTimeout
	zbRestart
	zbConnect
	zbLeaderCEPOCH
	zbFollowerNEWEPOCH
	zbLeaderACKEPOCH
	zbFollowerNEWLEADER
	zbLeaderACKLD
	zbFollowerCOMMITLD
	zbLeaderRequest
	zbLeaderPROPOSE
	zbFollowerPROPOSE
	zbLeaderACK
	zbFollowerCOMMIT
	zbFilter
)

var zbActions = []string{
	zbUpdateLeader: "UpdateLeader", zbFollowLeader: "FollowLeader", zbTimeout: "Timeout", zbRestart: "Restart",
	zbConnect: "ConnectAndFollowerSendCEPOCH", zbLeaderCEPOCH: "LeaderProcessCEPOCH",
	zbFollowerNEWEPOCH: "FollowerProcessNEWEPOCH", zbLeaderACKEPOCH: "LeaderProcessACKEPOCH",
	zbFollowerNEWLEADER: "FollowerProcessNEWLEADER", zbLeaderACKLD: "LeaderProcessACKLD",
	zbFollowerCOMMITLD: "FollowerProcessCOMMITLD", zbLeaderRequest: "LeaderProcessRequest",
	zbLeaderPROPOSE: "LeaderBroadcastPROPOSE", zbFollowerPROPOSE: "FollowerProcessPROPOSE",
	zbLeaderACK: "LeaderProcessACK", zbFollowerCOMMIT: "FollowerProcessCOMMIT", zbFilter: "FilterNonexistentMessage",
}

var zbEditions = []string{"protocol-spec", "high-level-spec"}

func newZabSpec(p modeldef.Values) (explore.Model, error) {
	m := &ZabSpec{
		n: p.Int("servers"), txnsMax: uint8(p.Int("txns")), timeoutsMax: uint8(p.Int("timeouts")),
		restartsMax: uint8(p.Int("restarts")), epochMax: uint8(p.Int("epochs")),
	}
	if p["edition"] == zbEditions[1] {
		m.settled = 1
	}
	m.permutations = permutations(m.n)
	m.zbTables.history(nil) // number 0 of each is the empty one
	m.zbTables.channel(nil)
	m.zbTables.proposalSet(nil)
	return m, nil
}

// Width implements explore.Model.
func (m *ZabSpec) Width() int { return m.n*m.n + 1 }

// Bytes implements explore.Model.
func (m *ZabSpec) Bytes() uint64 {
	return m.bytes() + m.renamedServers.Bytes() + m.renamedChannels.Bytes() +
		m.renamedGlobals.Bytes() + m.renamedHistories.Bytes()
}

// Kinds implements explore.Model.
func (m *ZabSpec) Kinds() []string { return zbActions }

// WhyIrreducible implements explore.Irreducible.
func (m *ZabSpec) WhyIrreducible() i18n.Message {
	return i18n.New("explore.irreducible.recorder")
}

// Expander implements explore.Model.
func (m *ZabSpec) Expander() explore.Expander { return &zbExpander{ZabSpec: m} }

// zbExpander has room for a state and a successor of it.
type zbExpander struct {
	*ZabSpec
	words     []uint32 // of the state that is expanded
	now, next zbState
	batch     *explore.Batch
}

// channelAt returns the word of the channel from one server to another: the
// diagonal has the servers.
func (m *ZabSpec) channelAt(from, to int) int { return from*m.n + to }

// decode reads a state.
func (m *ZabSpec) decode(words []uint32, s *zbState) {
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
	s.zbGlobal = m.globals.At(words[m.n*m.n])
}

// encode writes a state. Unchanged parts keep their words.
func (m *ZabSpec) encode(s, before *zbState, beforeWords, words []uint32) {
	copy(words, beforeWords)
	for i := range m.n {
		for j := range m.n {
			if i != j {
				words[m.channelAt(i, j)] = s.channels[i][j]
			} else if s.servers[i] != before.servers[i] {
				words[m.channelAt(i, i)] = m.servers.Intern(s.servers[i])
			}
		}
	}
	words[m.n*m.n] = m.globals.Intern(s.zbGlobal)
}

// Initial implements explore.Expander.
func (x *zbExpander) Initial(b *explore.Batch) {
	var s zbState
	if x.settled > 0 {
		x.settle(&s)
	}
	words := b.Reserve()
	for i := range x.n {
		for j := range x.n {
			words[x.channelAt(i, j)] = 0
		}
		words[x.channelAt(i, i)] = x.servers.Intern(s.servers[i])
	}
	words[x.n*x.n] = x.globals.Intern(s.zbGlobal)
	b.Add(0)
}

// settle starts all servers with one committed transaction.
func (x *zbExpander) settle(s *zbState) {
	first := zxid{0, 1}
	history := x.history([]txn{{zxid: first, acks: 1<<x.n - 1}})
	var proposals []zbProposal
	for i := range x.n {
		s.servers[i].history, s.servers[i].committedIndex, s.servers[i].committed = history, 1, first
		proposals = append(proposals, zbProposal{source: uint8(i), zxid: first})
	}
	s.zbGlobal.proposals, s.requests = x.proposalSet(proposals), 1
}

// Expand implements explore.Expander.
func (x *zbExpander) Expand(words []uint32, b *explore.Batch) {
	x.batch, x.words = b, words
	x.decode(words, &x.now)
	x.each(x.updateLeader)
	x.each(x.followLeader)
	x.pairs(x.timeout)
	x.each(x.restart)
	x.pairs(x.connect)
	for i := range x.n {
		x.request(i)
		x.broadcast(i)
	}
	x.pairs(x.receive)
	x.each(x.filter)
}

func (x *zbExpander) each(do func(i int)) {
	for i := range x.n {
		do(i)
	}
}

func (x *zbExpander) pairs(do func(i, j int)) {
	for i := range x.n {
		for j := range x.n {
			if i != j {
				do(i, j)
			}
		}
	}
}

// begin makes the successor a copy of the state.
func (x *zbExpander) begin() *zbState {
	x.next = x.now
	return &x.next
}

// step completes the successor for an action of server i, and of j unless it is negative;
// the recorder logs the action.
func (x *zbExpander) step(action, i, j int) {
	s := &x.next
	switch action {
	case zbTimeout:
		s.timeouts++
	case zbRestart:
		s.timeouts++
		s.restarts++
	case zbLeaderRequest:
		s.requests++
		s.txns = 0
		for k := range x.n {
			s.txns = max(s.txns, uint8(len(x.histories.At(s.servers[k].history)))-x.settled)
		}
	case zbLeaderCEPOCH:
		s.epoch = 0
		for k := range x.n {
			s.epoch = max(s.epoch, s.servers[k].accepted)
		}
	}
	if action != zbFilter {
		s.pc = [3]uint8{uint8(1 + action), uint8(1 + i), uint8(1 + j)}
	}
	room := x.batch.Reserve()
	x.encode(s, &x.now, x.words, room)
	x.batch.Add(explore.Label(action) | explore.Label(i)<<8 | explore.Label(1+j)<<16)
}

func (m *ZabSpec) quorum(set uint8) bool { return 2*bits.OnesCount8(set) > m.n }

// sids returns the servers in a set of received messages.
func sids(set *[zbServersMax]zbReceived) uint8 {
	var mask uint8
	for sid, r := range set {
		if r.in {
			mask |= 1 << sid
		}
	}
	return mask
}

// linked returns those of them that are connected.
func linked(set *[zbServersMax]zbReceived) uint8 {
	var mask uint8
	for sid, r := range set {
		if r.in && r.connected {
			mask |= 1 << sid
		}
	}
	return mask
}

// The fields of violatedInvariants.
const (
	zbStateInconsistent = 1 << iota
	zbProposalInconsistent
	zbCommitInconsistent
	zbAckInconsistent
	zbMessageIllegal
)
