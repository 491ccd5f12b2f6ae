package invariant

import (
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// durabilityMonitor checks "durability": once a write has been acknowledged to a client, every
// later leader must have delivered it. If the client's retries put the write into several
// transactions, one of them is enough.
//
// A leader counts as later if its term is higher than every term that, at the time of the
// acknowledgement, had a leader or a chosen value. After disk losses, however, term numbers can
// start again from the beginning. A leader therefore also counts as later if its term number has
// been used before, or if it lacks transactions that it had delivered before losing its disk.
type durabilityMonitor struct {
	baseMonitor
	// firstTxn maps the internal number of a client request to the index of the first transaction
	// that contained it, or 0.
	firstTxn []int32
	// nextTxn links the transactions that contain the same client request, as happens after
	// retries. It maps the index of one to that of the next.
	nextTxn map[int32]int32
	// acks holds the writes that have been acknowledged to clients, in order.
	acks []ack
	// ackedDepth is the length of a prefix of the reference log that contains all acknowledged
	// writes except those in offTrunk. The reference log has, at each position, the transaction
	// that any node delivered there first. A new leader that has delivered this prefix need not be
	// checked for each write separately.
	ackedDepth int32
	// offTrunk holds the indexes in acks of the acknowledged writes that are not in the reference
	// log. Each new leader is checked for these writes one by one.
	offTrunk []int
	// maxTerm is the highest term so far that had a leader or a chosen value.
	maxTerm uint64
	// terms is the set of terms that have had a leader.
	terms map[uint64]bool
	// newLeaders holds the leaders that were established in the simulator step being checked.
	newLeaders []nodeTerm
	// positionAtDiskLoss holds the sequence of transactions that each node had delivered when it
	// lost its disk.
	positionAtDiskLoss map[protocols.NodeID]position
	// machine is a spare state machine that is used only to tell read-only commands from writes.
	machine protocols.StateMachine
}

// ack records that a client's write was acknowledged, and in which simulator step.
type ack struct {
	requestID
	// requestNumber is the small integer by which recorded transactions refer to this request (see
	// deliveryTree.requests).
	requestNumber int32
	step          uint64
	// term is the highest term in which, at the time of the acknowledgement, a leader had been
	// elected or a value had been chosen.
	term uint64
}

// newDurabilityMonitor returns a checker for the invariant that new leaders have all acknowledged
// writes.
func newDurabilityMonitor() *durabilityMonitor {
	return &durabilityMonitor{nextTxn: map[int32]int32{}, terms: map[uint64]bool{}, positionAtDiskLoss: map[protocols.NodeID]position{}}
}

// onBroadcast is called when a leader proposes a transaction. If the transaction contains a client
// request, the monitor remembers which one, so that it can find the transaction when the request is
// acknowledged. tx is the number by which s identifies the transaction.
func (m *durabilityMonitor) onBroadcast(s *Set, tx int32) {
	number := s.tree.transactions[tx].request
	if number == 0 {
		return
	}
	m.firstTxn = growTo(m.firstTxn, number)
	for known := m.firstTxn[number]; known != 0; known = m.nextTxn[known] {
		if known == tx {
			return
		}
	}
	if first := m.firstTxn[number]; first != 0 {
		m.nextTxn[tx] = m.nextTxn[first]
		m.nextTxn[first] = tx
		return
	}
	m.firstTxn[number] = tx
}

// onUnknownDelivery treats the delivery of a transaction as its broadcast, if none was reported. A
// library shows only what it has committed. The transaction's term has had a leader, although that
// leader may be slower to deliver it, and to announce itself, than a follower that answers a client.
func (m *durabilityMonitor) onUnknownDelivery(s *Set, _ protocols.NodeID, tx int32) {
	m.onBroadcast(s, tx)
	m.maxTerm = max(m.maxTerm, s.tree.transactions[tx].term)
}

// onAcknowledged records that a client has just received a successful reply. It reports a violation
// if the request is a write that no leader has ever proposed for replication.
func (m *durabilityMonitor) onAcknowledged(s *Set) {
	c := &s.step.Client
	if int(c.Node) > s.view.Setup().Servers() {
		return // An application node has replied; its writes are separate requests to the servers.
	}
	q := requestID{c.Client, s.view.LastRequest(c.Client)}
	number, first := s.tree.requestNumber(q), int32(0)
	if int(number) < len(m.firstTxn) {
		first = m.firstTxn[number]
	}
	if first == 0 {
		if m.isWrite(s, c.Command) {
			m.violate(s, i18n.New("invariant.durability.not-broadcast",
				"Client", s.clientName(q.client), "Request", q.number, "Command", formatValue(c.Command)))
		}
		return
	}
	m.acks = append(m.acks, ack{q, number, s.step.Number, m.maxTerm})
	for tx := first; tx != 0; tx = m.nextTxn[tx] {
		if at := s.tree.transactions[tx].firstPosition; at.depth > 0 && at.branch == 0 {
			m.ackedDepth = max(m.ackedDepth, at.depth)
			return
		}
	}
	m.offTrunk = append(m.offTrunk, len(m.acks)-1)
}

// isWrite reports whether a command must be written to the log. Queries and leadership transfers
// need not be.
func (m *durabilityMonitor) isWrite(s *Set, command protocols.Command) bool {
	if _, handover := command.(protocols.TransferLeadership); handover {
		return false
	}
	if m.machine == nil {
		if s.view.Setup().NewStateMachine == nil {
			return false
		}
		m.machine = s.view.Setup().NewStateMachine()
	}
	_, query := m.machine.Query(command)
	return !query
}

// onNote remembers a newly established leader. At the end of the current simulator step, that
// leader is checked for having all acknowledged writes.
//
// It also tracks the highest Paxos ballot in which a value was chosen. Tracking leaders'
// announcements is not enough, because a Paxos leader may reply to clients before it has finished
// recovery and announced itself.
func (m *durabilityMonitor) onNote(_ *Set, node protocols.NodeID, note *protocols.Note) {
	switch note.Kind {
	case protocols.Leading:
		m.newLeaders = append(m.newLeaders, nodeTerm{node, note.Term})
	case protocols.Chosen:
		m.maxTerm = max(m.maxTerm, note.Term)
	}
}

// onStepEnd checks that each leader established in this step has delivered all acknowledged writes.
// The check waits for the end of the step, because a leader may deliver the transactions of earlier
// terms in that same step.
func (m *durabilityMonitor) onStepEnd(s *Set, _ protocols.NodeID) {
	for _, leader := range m.newLeaders {
		n := s.tree.cursorOf(leader.node)
		positionAtLoss, lostDisk := m.positionAtDiskLoss[leader.node]
		termsRestarted := m.terms[leader.term] || lostDisk && !s.tree.isPrefix(positionAtLoss, n.at)
		m.maxTerm, m.terms[leader.term] = max(m.maxTerm, leader.term), true
		if n.unknown {
			continue
		}
		if trunk := s.tree.commonPrefixLen(n.at, s.tree.tip(0)); trunk < m.ackedDepth {
			for i := range m.acks {
				m.checkDelivered(s, leader, termsRestarted, i)
			}
			continue
		}
		if len(m.acks) > len(m.offTrunk) {
			m.beginCheck() // The comparison with ackedDepth has checked all writes on the trunk.
		}
		for _, i := range m.offTrunk {
			m.checkDelivered(s, leader, termsRestarted, i)
		}
	}
	m.newLeaders = m.newLeaders[:0]
}

// onBoot detects a node that had delivered transactions and now starts with an empty disk, and
// remembers which transactions those were.
func (m *durabilityMonitor) onBoot(s *Set, node protocols.NodeID, disk *protocols.Disk) {
	if positionAtLoss := s.tree.cursorOf(node).previous; positionAtLoss.depth > 0 && disk.IsEmpty() {
		m.positionAtDiskLoss[node] = positionAtLoss
	}
}

// checkDelivered reports a violation if a new leader has not delivered the acknowledged write
// m.acks[i]. A leader may already be deposed, and is therefore exempt, if its term is no higher
// than the highest term that existed when the write was acknowledged. No leader is exempt if
// termsRestarted is true, which means that the cluster has reused term numbers after losing disks.
func (m *durabilityMonitor) checkDelivered(s *Set, leader nodeTerm, termsRestarted bool, i int) {
	a := &m.acks[i]
	if leader.term <= a.term && !termsRestarted || !m.beginCheck() {
		return
	}
	at := s.tree.cursorOf(leader.node).at
	first := m.firstTxn[a.requestNumber]
	for tx := first; tx != 0; tx = m.nextTxn[tx] {
		if s.tree.contains(at, tx) {
			return
		}
	}
	m.violate(s, i18n.New("invariant.durability.lost-write", "Leader", s.nodeName(leader.node), "Term", s.narrator().Term(leader.term),
		"Txn", s.describeTxn(first), "Client", s.clientName(a.client), "Step", i18n.Step(a.step)))
}
