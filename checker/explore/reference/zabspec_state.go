package reference

import (
	"encoding/binary"
	"slices"
	"unsafe"

	"quorumlab/checker/explore/intern"
)

// These are the values of the specification's variable state, followed by those of zabState.
const (
	zabLooking = iota
	zabFollowing
	zabLeading
)

const (
	zabElection = iota
	zabDiscovery
	zabSynchronization
	zabBroadcast
)

const (
	maxZabServers = 5
	maxZabEpoch   = 10 // MAXEPOCH
)

// zxid identifies a transaction by its epoch and a counter within that epoch.
type zxid struct{ epoch, counter uint8 }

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

func (t txn) equal(other txn) bool { return t.zxid == other.zxid && t.value == other.value }

// zabMessage is a message in a channel of ZabSpec. Its history field is the number of an interned
// history.
type zabMessage struct {
	kind    uint8
	epoch   uint8
	zxid    zxid
	value   uint8
	history uint32
}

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

// peerRecord is a leader's record about one server in cepochRecv, ackeRecv or ackldRecv.
type peerRecord struct {
	isPresent, connected bool
	epoch                uint8
	history              uint32
}

// zabServer holds the specification's variables for one server.
type zabServer struct {
	state, phase                uint8
	acceptedEpoch, currentEpoch uint8
	history                     uint32
	committedIndex              uint8
	committed                   zxid
	learners                    uint8
	cepochRecv                  [maxZabServers]peerRecord // epoch: f.p
	ackeRecv                    [maxZabServers]peerRecord // epoch: f.a; history: h(f)
	ackldRecv                   [maxZabServers]peerRecord
	// sendCounter is the counter of the last transaction that a leader has broadcast.
	sendCounter uint8
	// connectInfo is 1 plus the leader to which a follower is connected, or 0.
	connectInfo uint8
}

// zabGlobal holds all variables that belong to no server or channel.
type zabGlobal struct {
	leaderOracle uint8 // 1 + the server, 0 if none
	proposals    uint32
	epochLeader  [maxZabEpoch + 1]uint8
	// violatedInvariants has one bit for each field of the specification's variable of that name.
	violatedInvariants uint8
	timeouts           uint8
	txns               uint8
	epoch              uint8
	restarts           uint8
	requests           uint8
	pc                 [3]uint8 // the action, 1 + each of its servers
}

// zabProposal is an element of proposalMsgsLog.
type zabProposal struct {
	source, epoch uint8
	zxid          zxid
	data          uint8
}

func (p zabProposal) txn() txn { return txn{zxid: p.zxid, value: p.data} }

// zabState is a decoded state of ZabSpec. Its histories, channels and proposals remain interned.
type zabState struct {
	servers  [maxZabServers]zabServer
	channels [maxZabServers][maxZabServers]uint32 // from, to
	zabGlobal
}

// zabInterners interns the parts of ZabSpec states.
type zabInterners struct {
	histories intern.Interner[string, []txn]
	channels  intern.Interner[string, []zabMessage]
	proposals intern.Interner[string, []zabProposal]
	servers   intern.Set[zabServer]
	globals   intern.Set[zabGlobal]
}

func (t *zabInterners) bytes() uint64 {
	return t.histories.Bytes() + t.channels.Bytes() + t.proposals.Bytes() +
		t.servers.Bytes() + t.globals.Bytes()
}

// internSlice returns the number of a slice, using its bytes in memory as the key. T must have no
// pointers or padding.
func internSlice[T txn | zabProposal | envelope](n *intern.Interner[string, []T], items []T) uint32 {
	data := unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(items))), len(items)*int(unsafe.Sizeof(*new(T))))
	return intern.Bytes(n, data, len(data), func() []T { return slices.Clone(items) })
}

func (t *zabInterners) internHistory(h []txn) uint32 { return internSlice(&t.histories, h) }

func (t *zabInterners) internProposals(set []zabProposal) uint32 {
	return internSlice(&t.proposals, set)
}

func (t *zabInterners) internChannel(c []zabMessage) uint32 {
	var data []byte
	for _, m := range c {
		data = binary.LittleEndian.AppendUint32(append(data, m.kind, m.epoch, m.zxid.epoch, m.zxid.counter, m.value), m.history)
	}
	return intern.Bytes(&t.channels, data, 2*len(data), func() []zabMessage { return slices.Clone(c) })
}

// Archive writes the interned values to a checkpoint, or reads them from one.
func (m *ZabSpec) Archive(a *intern.Archive) {
	m.histories.Archive(a)
	m.channels.Archive(a)
	m.proposals.Archive(a)
	m.servers.Archive(a)
	m.globals.Archive(a)
}

// Canonical implements explore.Symmetric: the servers are interchangeable, because nothing
// in the specification orders them. It takes the permutation with the smallest words.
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

// permuteState writes to into a copy of a state in which the servers are renamed by permutation k.
func (m *ZabSpec) permuteState(k int, words, into []uint32) {
	order := m.permutations[k]
	for i := range m.n {
		for j := range m.n {
			word := words[m.channelAt(i, j)]
			if i == j {
				word = m.permuteServer(k, word)
			} else {
				word = m.permuteChannel(k, word)
			}
			into[m.channelAt(order[i], order[j])] = word
		}
	}
	into[m.n*m.n] = m.permuteGlobal(k, words[m.n*m.n])
}

func (m *ZabSpec) permuteMask(k int, mask uint8) uint8 {
	var into uint8
	for i, to := range m.permutations[k] {
		into |= mask >> i & 1 << to
	}
	return into
}

// permuteServerRef applies permutation k to a server reference, which is 1 plus the server's index,
// or 0 for no server.
func (m *ZabSpec) permuteServerRef(k int, name uint8) uint8 {
	if name == 0 {
		return 0
	}
	return uint8(1 + m.permutations[k][name-1])
}

func (m *ZabSpec) permuteHistory(k int, id uint32) uint32 {
	return m.renamedHistories.GetOrCompute(id, uint32(k), func() uint32 {
		h := slices.Clone(m.histories.At(id))
		for i := range h {
			h[i].ackSid = m.permuteMask(k, h[i].ackSid)
		}
		return m.internHistory(h)
	})
}

func (m *ZabSpec) permuteChannel(k int, id uint32) uint32 {
	return m.renamedChannels.GetOrCompute(id, uint32(k), func() uint32 {
		c := slices.Clone(m.channels.At(id))
		for i := range c {
			c[i].history = m.permuteHistory(k, c[i].history)
		}
		return m.internChannel(c)
	})
}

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
