package reference

import (
	"encoding/binary"
	"slices"
	"unsafe"

	"quorumlab/checker/explore/intern"
)

// These are the roles of a Zab server: looking for a leader, following or leading.
const (
	zabLooking = iota
	zabFollowing
	zabLeading
)

// These are the phases of Zab that a server goes through, in order.
const (
	zabElection = iota
	zabDiscovery
	zabSynchronization
	zabBroadcast
)

// These are the largest number of servers and the highest epoch that the Zab model can encode.
const (
	maxZabServers = 5
	maxZabEpoch   = 10 // MAXEPOCH
)

// zxid identifies a transaction by its epoch and a counter within that epoch.
type zxid struct{ epoch, counter uint8 }

// after reports whether z is later than other, comparing first the epochs and then the counters.
func (z zxid) after(other zxid) bool {
	return z.epoch > other.epoch || z.epoch == other.epoch && z.counter > other.counter
}

// txn is a transaction in a server's history. ackSid is the set of servers that have acknowledged
// it.
type txn struct {
	zxid   zxid
	value  uint8
	ackSid uint8
	epoch  uint8
}

// equal reports whether two transactions have the same zxid and value, whoever has acknowledged
// them.
func (t txn) equal(other txn) bool { return t.zxid == other.zxid && t.value == other.value }

// zabMessage is a message between two servers in the Zab model. If it carries a transaction
// history, it refers to that history by its index in a table of distinct histories.
type zabMessage struct {
	kind    uint8
	epoch   uint8
	zxid    zxid
	value   uint8
	history uint32
}

// These are the types of Zab message, named as in the TLA+ specification.
const (
	zabCEPOCH = iota
	zabNEWEPOCH
	zabACKEPOCH
	zabNEWLEADER
	zabACKLD
	zabCOMMITLD
	zabPROPOSE
	zabACK
	zabCOMMIT
)

// peerRecord is what a leader remembers of one server's CEPOCH, ACKEPOCH or ACKLD message: whether
// it arrived, the epoch and history that it carried, and whether the server is still connected.
type peerRecord struct {
	isPresent, connected bool
	epoch                uint8
	history              uint32
}

// zabServer holds the variables that the TLA+ specification of Zab has for one server.
type zabServer struct {
	state, phase                uint8
	acceptedEpoch, currentEpoch uint8
	history                     uint32 // the ID of the interned transaction history
	committedIndex              uint8
	committed                   zxid
	learners                    uint8                     // a bit mask of a leader and its connected followers
	cepochRecv                  [maxZabServers]peerRecord // the CEPOCH messages received, with each sender's accepted epoch
	ackeRecv                    [maxZabServers]peerRecord // the ACKEPOCH messages received, with each sender's current epoch and history
	ackldRecv                   [maxZabServers]peerRecord // the ACKLD messages received
	// sendCounter is the counter of the last transaction that a leader has broadcast.
	sendCounter uint8
	// connectInfo is 1 plus the leader to which a follower is connected, or 0.
	connectInfo uint8
}

// zabGlobal holds the variables of Zab's TLA+ specification that belong to no server or channel.
// They are the outcome of the leader election, history that only the invariants read, and counters
// (of timeouts, restarts and so on) that keep the state space finite.
type zabGlobal struct {
	// leaderOracle is 1 plus the index of the server that the election has named as leader, or 0 if
	// there is none.
	leaderOracle uint8
	proposals    uint32                 // the ID of the interned set of all proposals ever made
	epochLeader  [maxZabEpoch + 1]uint8 // for each epoch, a bit mask of the servers that have led it
	// violatedInvariants encodes the record of the same name in the TLA+ specification, with one
	// bit for each of its boolean fields.
	violatedInvariants uint8
	timeouts           uint8
	txns               uint8
	epoch              uint8
	restarts           uint8
	requests           uint8
	// pc records the last action. It holds 1 plus the action's kind, followed by 1 plus the index
	// of each server involved.
	pc [3]uint8
}

// zabProposal records that a leader (source) proposed a transaction in an epoch. The model keeps
// the set of all proposals ever made, for checking the invariants.
type zabProposal struct {
	source, epoch uint8
	zxid          zxid
	data          uint8
}

// txn converts p, the record that a leader has proposed a transaction, to that transaction as it
// appears in a server's log.
func (p zabProposal) txn() txn { return txn{zxid: p.zxid, value: p.data} }

// zabState is a state of the Zab model, unpacked from its vector into servers, channels and global
// variables. Histories, channel contents and the set of proposals are still numbers of interned
// values.
type zabState struct {
	servers  [maxZabServers]zabServer
	channels [maxZabServers][maxZabServers]uint32 // from, to
	zabGlobal
}

// zabInterners holds the tables that assign a number to each distinct history, channel content,
// server state and so on, so that a state of the Zab model is a short vector of numbers.
type zabInterners struct {
	histories intern.Interner[string, []txn]
	channels  intern.Interner[string, []zabMessage]
	proposals intern.Interner[string, []zabProposal]
	servers   intern.Set[zabServer]
	globals   intern.Set[zabGlobal]
}

// bytes returns the memory that all the tables of interned values use.
func (t *zabInterners) bytes() uint64 {
	return t.histories.Bytes() + t.channels.Bytes() + t.proposals.Bytes() +
		t.servers.Bytes() + t.globals.Bytes()
}

// internSlice returns the ID that the interning table n assigns to the contents of the given slice.
// If the contents are new, the table stores a copy. The slice's raw bytes serve as the key, so T
// must have no pointers or padding.
func internSlice[T txn | zabProposal | envelope](n *intern.Interner[string, []T], items []T) uint32 {
	data := unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(items))), len(items)*int(unsafe.Sizeof(*new(T))))
	return intern.Bytes(n, data, len(data), func() []T { return slices.Clone(items) })
}

// internHistory returns the number that stands for a transaction history. Equal histories get the
// same number.
func (t *zabInterners) internHistory(h []txn) uint32 { return internSlice(&t.histories, h) }

// internProposals returns the number that stands for a sorted set of proposals. Equal sets get the
// same number.
func (t *zabInterners) internProposals(set []zabProposal) uint32 {
	return internSlice(&t.proposals, set)
}

// internChannel returns the number that stands for a sequence of messages in flight. Equal
// sequences get the same number.
func (t *zabInterners) internChannel(c []zabMessage) uint32 {
	var data []byte
	for _, m := range c {
		data = binary.LittleEndian.AppendUint32(append(data, m.kind, m.epoch, m.zxid.epoch, m.zxid.counter, m.value), m.history)
	}
	return intern.Bytes(&t.channels, data, 2*len(data), func() []zabMessage { return slices.Clone(c) })
}

// Archive saves to the checkpoint file a the tables of values to which the model's states refer by
// number. If a is open for reading, it loads the tables instead.
func (m *ZabSpec) Archive(a *intern.Archive) {
	m.histories.Archive(a)
	m.channels.Archive(a)
	m.proposals.Archive(a)
	m.servers.Archive(a)
	m.globals.Archive(a)
}

// Canonical replaces a state vector with its representative under symmetry reduction. The servers
// are interchangeable, because nothing in the specification orders them, so it tries all their
// permutations and keeps the smallest vector.
func (x *zabExpander) Canonical(words []uint32) {
	var bestBuffer, nowBuffer [maxZabServers*maxZabServers + 1]uint32
	best, now := bestBuffer[:len(words)], nowBuffer[:len(words)]
	for k := range x.ZabSpec.permutations {
		x.permuteState(k, words, now)
		if k == 0 || slices.Compare(now, best) < 0 {
			copy(best, now)
		}
	}
	copy(words, best)
}

// permuteState copies the state vector src to dst, and renames the servers by m.permutations[k].
// Symmetry reduction uses it.
func (m *ZabSpec) permuteState(k int, src, dst []uint32) {
	order := m.permutations[k]
	for i := range m.n {
		for j := range m.n {
			word := src[m.channelAt(i, j)]
			if i == j {
				word = m.permuteServer(k, word)
			} else {
				word = m.permuteChannel(k, word)
			}
			dst[m.channelAt(order[i], order[j])] = word
		}
	}
	dst[m.n*m.n] = m.permuteGlobal(k, src[m.n*m.n])
}

// permuteMask renames the servers in a bit mask by m.permutations[k], for symmetry reduction.
func (m *ZabSpec) permuteMask(k int, mask uint8) uint8 {
	var into uint8
	for i, to := range m.permutations[k] {
		into |= mask >> i & 1 << to
	}
	return into
}

// permuteServerRef renames one server by m.permutations[k]. serverRef and the result are 1 plus the
// server's index, or 0 for no server.
func (m *ZabSpec) permuteServerRef(k int, serverRef uint8) uint8 {
	if serverRef == 0 {
		return 0
	}
	return uint8(1 + m.permutations[k][serverRef-1])
}

// permuteHistory takes the ID of an interned transaction history, renames the acknowledging servers
// in it by m.permutations[k], and returns the ID of the result.
func (m *ZabSpec) permuteHistory(k int, id uint32) uint32 {
	return m.renamedHistories.GetOrCompute(id, uint32(k), func() uint32 {
		h := slices.Clone(m.histories.At(id))
		for i := range h {
			h[i].ackSid = m.permuteMask(k, h[i].ackSid)
		}
		return m.internHistory(h)
	})
}

// permuteChannel renames the servers in the messages of one network channel, for symmetry
// reduction. It applies the permutation m.permutations[k]. Each distinct sequence of messages is
// stored once under a number; id is the number of the original sequence, and the result is that of
// the renamed one.
func (m *ZabSpec) permuteChannel(k int, id uint32) uint32 {
	return m.renamedChannels.GetOrCompute(id, uint32(k), func() uint32 {
		c := slices.Clone(m.channels.At(id))
		for i := range c {
			c[i].history = m.permuteHistory(k, c[i].history)
		}
		return m.internChannel(c)
	})
}

// permuteServer renames servers for symmetry reduction. id is the number under which one server's
// variables are interned. Every server ID in those variables is replaced according to
// m.permutations[k], and the number of the resulting variables is returned.
func (m *ZabSpec) permuteServer(k int, id uint32) uint32 {
	return m.renamedServers.GetOrCompute(id, uint32(k), func() uint32 {
		s := m.servers.At(id)
		s.history = m.permuteHistory(k, s.history)
		s.learners = m.permuteMask(k, s.learners)
		s.connectInfo = m.permuteServerRef(k, s.connectInfo)
		for _, set := range []*[maxZabServers]peerRecord{&s.cepochRecv, &s.ackeRecv, &s.ackldRecv} {
			before := *set
			for sid, to := range m.permutations[k] {
				r := before[sid]
				r.history = m.permuteHistory(k, r.history)
				set[to] = r
			}
		}
		return m.servers.Intern(s)
	})
}

// permuteGlobal takes the ID of the model's interned global variables, renames the servers that
// they mention by m.permutations[k], and returns the ID of the result.
func (m *ZabSpec) permuteGlobal(k int, id uint32) uint32 {
	return m.renamedGlobals.GetOrCompute(id, uint32(k), func() uint32 {
		g := m.globals.At(id)
		g.leaderOracle = m.permuteServerRef(k, g.leaderOracle)
		g.pc[1], g.pc[2] = m.permuteServerRef(k, g.pc[1]), m.permuteServerRef(k, g.pc[2])
		for epoch := range g.epochLeader {
			g.epochLeader[epoch] = m.permuteMask(k, g.epochLeader[epoch])
		}
		set := slices.Clone(m.proposals.At(g.proposals))
		for i := range set {
			set[i].source = uint8(m.permutations[k][set[i].source])
		}
		slices.SortFunc(set, compareProposals)
		g.proposals = m.internProposals(set)
		return m.globals.Intern(g)
	})
}
