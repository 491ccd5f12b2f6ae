package reference

import (
	"encoding/binary"
	"slices"
	"unsafe"

	"quorumlab/checker/explore/intern"
)

// The states and phases of a server.
const (
	zbLooking = iota
	zbFollowing
	zbLeading
)

const (
	zbElection = iota
	zbDiscovery
	zbSynchronization
	zbBroadcast
)

const (
	zbServersMax = 5
	zbEpochMax   = 10 // MAXEPOCH
)

// zxid is (epoch, counter).
type zxid struct{ epoch, counter uint8 }

func (z zxid) after(other zxid) bool {
	return z.epoch > other.epoch || z.epoch == other.epoch && z.counter > other.counter
}

// txn is a transaction of a history; acks has the servers that acknowledged it.
type txn struct {
	zxid  zxid
	value uint8
	acks  uint8
	epoch uint8
}

func (t txn) equal(other txn) bool { return t.zxid == other.zxid && t.value == other.value }

// zbMessage is a message under way. A history is interned.
type zbMessage struct {
	kind    uint8
	epoch   uint8
	zxid    zxid
	value   uint8
	history uint32
}

const (
	zbCEPOCH = iota
	zbNEWEPOCH
	zbACKEPOCH
	zbNEWLEADER
	zbACKLD
	zbCOMMITLD
	zbPROPOSE
	zbACK
	zbCOMMIT
)

// zbReceived is what a leader knows about a server from its message.
type zbReceived struct {
	in, connected bool
	epoch         uint8
	history       uint32
}

// zbServer is all variables of one server.
type zbServer struct {
	state, phase      uint8
	accepted, current uint8
	history           uint32
	committedIndex    uint8
	committed         zxid
	learners          uint8
	cepoch            [zbServersMax]zbReceived // epoch: f.p
	acke              [zbServersMax]zbReceived // epoch: f.a; history: h(f)
	ackld             [zbServersMax]zbReceived
	sent              uint8 // sendCounter
	leader            uint8 // connectInfo: 1 + the server, 0 if none
}

// zbGlobal holds all variables that belong to no server or channel.
type zbGlobal struct {
	oracle      uint8 // 1 + the server, 0 if none
	proposals   uint32
	epochLeader [zbEpochMax + 1]uint8
	violated    uint8 // a bit a field of violatedInvariants
	timeouts    uint8
	txns        uint8
	epoch       uint8
	restarts    uint8
	requests    uint8
	pc          [3]uint8 // the action, 1 + each of its servers
}

// zbProposal is an element of proposalMsgsLog.
type zbProposal struct {
	source, epoch uint8
	zxid          zxid
	data          uint8
}

func (p zbProposal) txn() txn { return txn{zxid: p.zxid, value: p.data} }

// zbState is a whole state, its histories, channels and proposals interned.
type zbState struct {
	servers  [zbServersMax]zbServer
	channels [zbServersMax][zbServersMax]uint32 // from, to
	zbGlobal
}

// zbTables holds the components of ZabSpec states.
type zbTables struct {
	histories intern.Interner[string, []txn]
	channels  intern.Interner[string, []zbMessage]
	proposals intern.Interner[string, []zbProposal]
	servers   intern.Set[zbServer]
	globals   intern.Set[zbGlobal]
}

func (t *zbTables) bytes() uint64 {
	return t.histories.Bytes() + t.channels.Bytes() + t.proposals.Bytes() +
		t.servers.Bytes() + t.globals.Bytes()
}

// number interns items that are plain bytes without padding; the bytes are the key.
func number[T txn | zbProposal | envelope](n *intern.Interner[string, []T], items []T) uint32 {
	data := unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(items))), len(items)*int(unsafe.Sizeof(*new(T))))
	return intern.Bytes(n, data, len(data), func() []T { return slices.Clone(items) })
}

func (t *zbTables) history(h []txn) uint32 { return number(&t.histories, h) }

func (t *zbTables) proposalSet(set []zbProposal) uint32 { return number(&t.proposals, set) }

func (t *zbTables) channel(c []zbMessage) uint32 {
	var data []byte
	for _, m := range c {
		data = binary.LittleEndian.AppendUint32(append(data, m.kind, m.epoch, m.zxid.epoch, m.zxid.counter, m.value), m.history)
	}
	return intern.Bytes(&t.channels, data, 2*len(data), func() []zbMessage { return slices.Clone(c) })
}

// Archive implements explore.Archivable.
func (m *ZabSpec) Archive(a *intern.Archive) {
	m.histories.Archive(a)
	m.channels.Archive(a)
	m.proposals.Archive(a)
	m.servers.Archive(a)
	m.globals.Archive(a)
}
