package invariant

import (
	"slices"

	"quorumlab/protocols"
)

// deliveryTree records which transactions each node has delivered in an atomic broadcast, such as
// Zab, and in which order. It stores the nodes' sequences in one prefix tree. While all nodes
// agree, the tree is a single path; it forks where two nodes deliver different transactions. It
// also records which primary broadcast each transaction.
type deliveryTree struct {
	// transactions holds every transaction that was broadcast or delivered. Index 0 is unused.
	transactions []transaction
	// firstByKey maps an epoch and slot to the index of the first transaction that was seen with
	// them.
	firstByKey map[txnKey]int32
	// requests assigns a number, starting at 1, to each client request found in a transaction.
	requests map[requestKey]int32
	// primaries has an entry for each pair of a node and an epoch in which that node broadcast a
	// transaction. Index 0 is unused.
	primaries []primary
	// primaryIndex maps a node and epoch to its index in primaries.
	primaryIndex map[nodeTerm]int32
	// latestPrimary is the index of the primary that broadcast most recently, or 0.
	latestPrimary int32
	// maxTerm is the highest epoch of any primary.
	maxTerm uint64
	// branches holds the unbranched paths of which the prefix tree consists. branches[0] starts at
	// the root. A new path is added whenever a node's sequence diverges from all earlier ones.
	branches []branch
	// laterPositions maps an index in `transactions` to that transaction's second and further
	// places in the prefix tree. A transaction has several places only if nodes delivered it after
	// different sequences.
	laterPositions map[int32][]position
	// cursors[i] tracks which sequence of transactions node i+1 has delivered so far.
	cursors []cursor
}

// txnKey is the epoch and slot of a transaction. A faulty protocol can give the same key to
// transactions with different values.
type txnKey struct{ term, slot uint64 }

// transaction is a value that was broadcast or delivered in some epoch and slot.
type transaction struct {
	txnKey
	value any
	// request identifies the client request that the transaction carries, by its number in
	// deliveryTree.requests. It is 0 if there is none.
	request int32
	// primary is the index in deliveryTree.primaries of the leader that broadcast the transaction,
	// or 0 if none has.
	primary int32
	// previous is the index of the transaction that the same primary broadcast just before this
	// one, or 0.
	previous int32
	// nextWithKey is the index of another transaction with the same epoch and slot but a different
	// value, or 0. Only a faulty protocol produces one.
	nextWithKey int32
	// firstPosition says where the transaction was first delivered, in the prefix tree that stores
	// all nodes' sequences of deliveries. firstPosition.depth is 0 if no node has delivered it.
	firstPosition position
}

// nodeTerm identifies a node as the leader, the primary or a voter of one term (in Zab, an epoch).
type nodeTerm struct {
	node protocols.NodeID
	term uint64
}

// primary records the broadcasts of one node in one epoch.
type primary struct {
	nodeTerm
	// last is the index in deliveryTree.transactions of the primary's most recent broadcast.
	last int32
	// start identifies the sequence of transactions that the primary had delivered when it first
	// broadcast in its epoch.
	start position
	// startKnown is false if it is unknown which transactions the primary had delivered when it
	// first broadcast in its epoch.
	startKnown bool
}

// position identifies a sequence of transactions that some node has delivered. All such sequences
// are stored in a prefix tree, as a list of linear pieces (deliveryTree.branches). branch is the
// index of the piece that holds the sequence's last transaction, and depth is the length of the
// whole sequence.
type position struct{ branch, depth int32 }

// branch is an unbranched path in a prefix tree (trie) that stores the sequence of transactions
// that each node has delivered. While all nodes agree, the tree is a single branch. A new branch
// begins where a node's sequence diverges from all earlier ones.
type branch struct {
	// from is the vertex at which this branch forks off in the prefix tree of delivered
	// transactions.
	from position
	// deliveries holds the transactions of this branch of the prefix tree, in the order in which
	// they were delivered.
	deliveries []delivery
}

// delivery is an entry in the prefix tree of the transaction sequences that nodes have delivered.
// tx is the number under which the tree has interned the transaction. The other fields say which
// node first delivered the transaction at this place in the tree, and in which simulator step.
type delivery struct {
	tx   int32
	node protocols.NodeID
	step uint64
}

// cursor tracks which sequence of transactions one node has delivered, as a vertex in the prefix
// tree of all delivered sequences.
type cursor struct {
	// at identifies the sequence of transactions that the node has delivered, or restored from a
	// snapshot, since it started.
	at position
	// previous identifies the sequence of transactions that the node had delivered before its
	// latest restart or snapshot restore.
	previous position
	// unknown is true if the node restored a snapshot of a state that no node was seen to reach, so
	// that its delivered sequence cannot be determined.
	unknown bool
}

// newDeliveryTree returns an empty record of the transactions that nodes broadcast and deliver.
func newDeliveryTree() deliveryTree {
	return deliveryTree{
		transactions: make([]transaction, 1), firstByKey: map[txnKey]int32{}, requests: map[requestKey]int32{},
		primaries: make([]primary, 1), primaryIndex: map[nodeTerm]int32{},
		branches: make([]branch, 1), laterPositions: map[int32][]position{},
	}
}

// cursorOf returns the record of which transactions a node has delivered. It creates an empty one
// if the node has none yet.
func (dt *deliveryTree) cursorOf(id protocols.NodeID) *cursor {
	for len(dt.cursors) < int(id) {
		dt.cursors = append(dt.cursors, cursor{})
	}
	return &dt.cursors[id-1]
}

// findOrAdd returns the index of a transaction in dt.transactions, and adds the transaction if it
// is new. The argument is a node's report that it broadcast or delivered the transaction. The
// epoch, slot and value in that report identify the transaction.
func (dt *deliveryTree) findOrAdd(note *protocols.Note) int32 {
	k := txnKey{note.Term, note.Slot}
	first, found := dt.firstByKey[k]
	for tx := first; tx != 0; tx = dt.transactions[tx].nextWithKey {
		if equal(dt.transactions[tx].value, note.Value) {
			return tx
		}
	}
	tx := int32(len(dt.transactions))
	dt.transactions = append(dt.transactions, transaction{txnKey: k, value: note.Value, request: dt.addRequest(requestOf(note.Value))})
	if !found {
		dt.firstByKey[k] = tx
	} else {
		dt.transactions[tx].nextWithKey = dt.transactions[first].nextWithKey
		dt.transactions[first].nextWithKey = tx
	}
	return tx
}

// requestKey holds a client's ID and the sequence number of its request, for use as a map key.
// Unlike the struct requestID it has no padding, which makes hashing faster.
type requestKey [2]uint64

// requestNumber returns the small integer that stands for a client request in the recorded
// transactions. It returns 0 if no transaction contains the request.
func (dt *deliveryTree) requestNumber(id requestID) int32 {
	return dt.requests[requestKey{uint64(id.client), id.number}]
}

// addRequest returns the small integer that stands for a client request in the recorded
// transactions. A new request gets the next free one. It returns 0 if the request has no client.
func (dt *deliveryTree) addRequest(id requestID) int32 {
	if id.client == 0 {
		return 0
	}
	k := requestKey{uint64(id.client), id.number}
	n, known := dt.requests[k]
	if !known {
		n = int32(len(dt.requests) + 1)
		dt.requests[k] = n
	}
	return n
}

// recordBroadcast records a node's report that it has broadcast a transaction. It returns the
// number under which the tree has interned the transaction, and whether this is the transaction's
// first broadcast.
func (dt *deliveryTree) recordBroadcast(node protocols.NodeID, note *protocols.Note) (int32, bool) {
	tx := dt.findOrAdd(note)
	t := &dt.transactions[tx]
	if t.primary != 0 {
		return tx, false
	}
	p := &dt.primaries[dt.latestPrimary]
	if own := (nodeTerm{node, note.Term}); dt.latestPrimary == 0 || p.nodeTerm != own {
		p = dt.selectPrimary(own)
	}
	t.primary, t.previous, p.last = dt.latestPrimary, p.last, tx
	return tx, true
}

// selectPrimary returns the record of what one node has broadcast in one epoch, and adds one if
// there is none. It also remembers that node as the primary that broadcast most recently.
func (dt *deliveryTree) selectPrimary(leader nodeTerm) *primary {
	number, known := dt.primaryIndex[leader]
	if !known {
		number = int32(len(dt.primaries))
		at := dt.cursorOf(leader.node)
		dt.primaries = append(dt.primaries, primary{nodeTerm: leader, start: at.at, startKnown: !at.unknown})
		dt.primaryIndex[leader] = number
		dt.maxTerm = max(dt.maxTerm, leader.term)
	}
	dt.latestPrimary = number
	return &dt.primaries[number]
}

// deliveryAfter returns the first transaction that any node delivered directly after seq, a
// sequence of delivered transactions. It reports false if no node has delivered anything after seq.
func (dt *deliveryTree) deliveryAfter(seq position) (delivery, bool) {
	b := &dt.branches[seq.branch]
	if i := int(seq.depth - b.from.depth); i < len(b.deliveries) {
		return b.deliveries[i], true
	}
	return delivery{}, false
}

// deliveryAt returns the n-th transaction, counted from 1, in a sequence of transactions that a
// node has delivered. The sequences are stored as paths in a tree, and seq identifies the end of
// the path.
func (dt *deliveryTree) deliveryAt(seq position, n int32) delivery {
	b := &dt.branches[seq.branch]
	for n <= b.from.depth {
		b = &dt.branches[b.from.branch]
	}
	return b.deliveries[n-b.from.depth-1]
}

// tip returns the position at the end of one branch of the tree; index is the branch's number. The
// tree merges the sequences of transactions that the nodes have delivered. If all nodes agree, it
// has only branch 0. A new branch starts wherever a node delivers a different transaction.
func (dt *deliveryTree) tip(index int) position {
	b := &dt.branches[index]
	return position{int32(index), b.from.depth + int32(len(b.deliveries))}
}

// ancestor returns a prefix of a sequence of transactions that some node has delivered. All
// delivered sequences are stored in a prefix tree, which is divided into numbered branches. The
// first argument is the number of the branch in which the sequence ends. The second is the number
// of transactions in the prefix.
func (dt *deliveryTree) ancestor(branch, length int32) position {
	for length <= dt.branches[branch].from.depth && branch != 0 {
		branch = dt.branches[branch].from.branch
	}
	return position{branch, length}
}

// isPrefix reports whether a is a prefix of b. Both are sequences of delivered transactions.
func (dt *deliveryTree) isPrefix(a, b position) bool {
	for a.branch < b.branch {
		b = dt.branches[b.branch].from
	}
	return a.branch == b.branch && a.depth <= b.depth
}

// commonPrefixLen returns the length of the longest common prefix of two sequences of delivered
// transactions.
func (dt *deliveryTree) commonPrefixLen(a, b position) int32 {
	for a.branch != b.branch {
		if a.branch > b.branch {
			a = dt.branches[a.branch].from
		} else {
			b = dt.branches[b.branch].from
		}
	}
	return min(a.depth, b.depth)
}

// contains reports whether seq, a sequence of delivered transactions, contains a given transaction.
// tx is the number that dt gave the transaction when it first recorded it.
func (dt *deliveryTree) contains(seq position, tx int32) bool {
	if at := dt.transactions[tx].firstPosition; at.depth == 0 {
		return false
	} else if dt.isPrefix(at, seq) {
		return true
	}
	return slices.ContainsFunc(dt.laterPositions[tx], func(p position) bool { return dt.isPrefix(p, seq) })
}

// firstMissing compares two sequences of delivered transactions, `a` and `b`. It returns the first
// transaction that is in `a` but not in `b`, and false if there is none.
func (dt *deliveryTree) firstMissing(a, b position) (delivery, bool) {
	for depth := dt.commonPrefixLen(a, b) + 1; depth <= a.depth; depth++ {
		if it := dt.deliveryAt(a, depth); !dt.contains(b, it.tx) {
			return it, true
		}
	}
	return delivery{}, false
}

// newDelivery describes the event that a node delivers a transaction and thereby reaches a sequence
// of delivered transactions that no node has had before. Only such an event can violate the
// ordering invariants. Any other delivery repeats a sequence that was already checked.
type newDelivery struct {
	node protocols.NodeID
	// tx is the index of the delivered transaction in deliveryTree.transactions.
	tx int32
	// from identifies the sequence of transactions that the node had delivered before this
	// delivery. The field at identifies the sequence after it.
	from, at position
	// forked is true if nodes now disagree: after the same sequence of earlier transactions, some
	// node has already delivered a different one.
	forked bool
}

// occursElsewhere reports whether the transaction that was just delivered (d) had been delivered
// before, by any node, after a different sequence of earlier transactions.
func (dt *deliveryTree) occursElsewhere(d newDelivery) bool {
	return dt.transactions[d.tx].firstPosition != d.at
}

// advance records that a node has delivered the transaction dt.transactions[tx], in the simulator
// step with the given number. If no node had delivered the resulting sequence of transactions
// before, it returns a description of this delivery and true.
func (dt *deliveryTree) advance(node protocols.NodeID, step uint64, tx int32) (newDelivery, bool) {
	n := dt.cursorOf(node)
	d := newDelivery{node: node, tx: tx, from: n.at}
	next, taken := dt.deliveryAfter(n.at)
	if taken && next.tx == tx {
		n.at.depth++
		return d, false
	}
	d.forked = taken
	if taken {
		for i := range dt.branches {
			if i > 0 && dt.branches[i].from == n.at && dt.branches[i].deliveries[0].tx == tx {
				n.at = position{int32(i), n.at.depth + 1}
				return d, false
			}
		}
		dt.branches = append(dt.branches, branch{from: n.at})
		n.at.branch = int32(len(dt.branches) - 1)
	}
	n.at.depth++
	d.at = n.at
	b := &dt.branches[n.at.branch]
	b.deliveries = append(b.deliveries, delivery{tx: tx, node: node, step: step})
	if t := &dt.transactions[tx]; t.firstPosition.depth == 0 {
		t.firstPosition = n.at
	} else {
		dt.laterPositions[tx] = append(dt.laterPositions[tx], n.at)
	}
	return d, true
}

// resetCursor empties the delivered sequence of a node that restarts, and remembers the sequence
// that it had before.
func (dt *deliveryTree) resetCursor(node protocols.NodeID) {
	n := dt.cursorOf(node)
	if n.at.depth > 0 {
		n.previous = n.at
	}
	*n = cursor{previous: n.previous}
}

// restore records that a node has loaded a snapshot, and so counts as having delivered the
// transactions that the snapshot covers. term and slot identify the last of these transactions; a
// term of 0 matches any. restore looks for that transaction in the sequences that the nodes have
// delivered so far, beginning with this node's. If there is no such transaction, it marks what this
// node has delivered as unknown, and returns false.
func (dt *deliveryTree) restore(node protocols.NodeID, term, slot uint64) bool {
	n := dt.cursorOf(node)
	own := n.at
	if own.depth == 0 {
		own = n.previous
	}
	*n = cursor{previous: own}
	if slot == 0 {
		return true
	}
	if p, ok := dt.findSlot(dt.tip(int(own.branch)), term, slot); ok {
		n.at = p
		return true
	}
	for i := range dt.branches {
		if p, ok := dt.findSlot(dt.tip(i), term, slot); ok {
			n.at = p
			return true
		}
	}
	n.unknown = true
	return false
}

// findSlot returns the longest prefix of seq, a sequence of delivered transactions, whose last
// transaction has the given slot. The term must match too, unless it is 0. It reports false if
// there is no such prefix.
func (dt *deliveryTree) findSlot(seq position, term, slot uint64) (position, bool) {
	for depth := seq.depth; depth > 0; depth-- {
		p := dt.ancestor(seq.branch, depth)
		if t := &dt.transactions[dt.deliveryAt(p, p.depth).tx]; t.slot == slot && (term == 0 || t.term == term) {
			return p, true
		}
	}
	return position{}, false
}
