package invariant

import (
	"slices"

	"quorumlab/protocols"
)

// deliveryTree records the transactions that were broadcast in a run, and a prefix tree of all
// sequences that nodes delivered. It is exact however much the nodes disagree, and small as long
// as they agree. Transactions, primaries and branches are identified by their index.
type deliveryTree struct {
	// transactions holds every transaction that was broadcast or delivered. Index 0 is unused.
	transactions []transaction
	// firstByKey maps an epoch and slot to the first transaction that had them.
	firstByKey map[txnKey]int32
	// requests assigns a number, starting at 1, to each client request found in a transaction.
	requests map[requestKey]int32
	// primaries holds every node and epoch that broadcast something. Index 0 is unused.
	primaries []primary
	// primaryIndex maps a node and epoch to its index in primaries.
	primaryIndex map[leadership]int32
	// latestPrimary is the index of the primary that broadcast most recently, or 0.
	latestPrimary int32
	// maxTerm is the highest epoch of any primary.
	maxTerm uint64
	// branches holds the branches of the tree. Index 0 is the trunk.
	branches []branch
	// laterPositions maps a transaction that occurs more than once in the tree to its positions
	// other than the first.
	laterPositions map[int32][]position
	// cursors holds the cursor of node i+1 at index i.
	cursors []cursor
}

// txnKey is the epoch and slot of a transaction. A faulty protocol can give the same key to
// transactions with different values; transaction.nextWithKey links them.
type txnKey struct{ term, slot uint64 }

// transaction is a value that was broadcast or delivered in some epoch and slot.
type transaction struct {
	txnKey
	value any
	// request is the number in deliveryTree.requests of the client request in value, or 0.
	request int32
	// primary is the index of the primary that broadcast the transaction, or 0 if none has.
	primary int32
	// previous is the transaction that the same primary broadcast just before, or 0.
	previous int32
	// nextWithKey is another transaction with the same epoch and slot, or 0.
	nextWithKey int32
	// firstPosition is where the transaction was first delivered. Its depth is 0 until then.
	firstPosition position
}

// leadership identifies a node as the leader or primary of one term (in Zab, an epoch).
type leadership struct {
	node protocols.NodeID
	term uint64
}

// primary records the broadcasts of one node in one epoch.
type primary struct {
	leadership
	// last is the transaction that the primary broadcast most recently.
	last int32
	// start is the primary's position in the delivery tree at its first broadcast.
	start position
	// startKnown is false if the node's position was unknown at that time.
	startKnown bool
}

// position is a vertex of the delivery tree. It stands for the sequence of the first depth
// transactions on the path from the root to the end of a branch. Depth 0 is the empty sequence.
// The vertex at which a branch forks off belongs to the parent branch.
type position struct{ branch, depth int32 }

// branch is the part of a delivered sequence after the position where it diverges from all
// sequences that were delivered earlier.
type branch struct {
	// from is the position in the parent branch at which this branch forks off.
	from position
	// deliveries holds the transactions of the branch, in order.
	deliveries []delivery
}

// delivery is an entry of the delivery tree: a transaction, and the node and step that first
// delivered the transaction at this position.
type delivery struct {
	tx   int32
	node protocols.NodeID
	step uint64
}

// cursor tracks one node's position in the delivery tree.
type cursor struct {
	// at is the sequence that the node has delivered or restored since it started.
	at position
	// previous is the node's position before its latest restart or snapshot restore.
	previous position
	// unknown is true if the node restored a state that no node was seen to reach. Then at is
	// meaningless.
	unknown bool
}

func newDeliveryTree() deliveryTree {
	return deliveryTree{
		transactions: make([]transaction, 1), firstByKey: map[txnKey]int32{}, requests: map[requestKey]int32{},
		primaries: make([]primary, 1), primaryIndex: map[leadership]int32{},
		branches: make([]branch, 1), laterPositions: map[int32][]position{},
	}
}

// cursorOf returns the cursor of a node, and creates it at the root if the node has none yet.
func (h *deliveryTree) cursorOf(id protocols.NodeID) *cursor {
	for len(h.cursors) < int(id) {
		h.cursors = append(h.cursors, cursor{})
	}
	return &h.cursors[id-1]
}

// findOrAdd returns the index of the transaction with a note's term, slot and value. It adds the
// transaction if it is new.
func (h *deliveryTree) findOrAdd(note *protocols.Note) int32 {
	k := txnKey{note.Term, note.Slot}
	first, found := h.firstByKey[k]
	for tx := first; tx != 0; tx = h.transactions[tx].nextWithKey {
		if equal(h.transactions[tx].value, note.Value) {
			return tx
		}
	}
	tx := int32(len(h.transactions))
	h.transactions = append(h.transactions, transaction{txnKey: k, value: note.Value, request: h.addRequest(requestOf(note.Value))})
	if !found {
		h.firstByKey[k] = tx
	} else {
		h.transactions[tx].nextWithKey = h.transactions[first].nextWithKey
		h.transactions[first].nextWithKey = tx
	}
	return tx
}

// requestKey holds the client and number of a request for use as a map key. Unlike requestID it has
// no padding, which makes hashing faster.
type requestKey [2]uint64

// requestNumber returns the number assigned to a client request, or 0 if no transaction contains
// the request.
func (h *deliveryTree) requestNumber(q requestID) int32 {
	return h.requests[requestKey{uint64(q.client), q.number}]
}

// addRequest returns the number assigned to a client request, and assigns the next free number to a
// new request. It returns 0 if q.client is 0.
func (h *deliveryTree) addRequest(q requestID) int32 {
	if q.client == 0 {
		return 0
	}
	k := requestKey{uint64(q.client), q.number}
	n, known := h.requests[k]
	if !known {
		n = int32(len(h.requests) + 1)
		h.requests[k] = n
	}
	return n
}

// recordBroadcast records a node's Broadcast note. It returns the transaction, and whether this is
// the transaction's first broadcast.
func (h *deliveryTree) recordBroadcast(node protocols.NodeID, note *protocols.Note) (int32, bool) {
	tx := h.findOrAdd(note)
	t := &h.transactions[tx]
	if t.primary != 0 {
		return tx, false
	}
	p := &h.primaries[h.latestPrimary]
	if own := (leadership{node, note.Term}); h.latestPrimary == 0 || p.leadership != own {
		p = h.selectPrimary(own)
	}
	t.primary, t.previous, p.last = h.latestPrimary, p.last, tx
	return tx, true
}

// selectPrimary returns the primary for a node and epoch, adding it if it is new, and makes it the
// latest primary.
func (h *deliveryTree) selectPrimary(r leadership) *primary {
	number, known := h.primaryIndex[r]
	if !known {
		number = int32(len(h.primaries))
		at := h.cursorOf(r.node)
		h.primaries = append(h.primaries, primary{leadership: r, start: at.at, startKnown: !at.unknown})
		h.primaryIndex[r] = number
		h.maxTerm = max(h.maxTerm, r.term)
	}
	h.latestPrimary = number
	return &h.primaries[number]
}

// deliveryAfter returns the delivery that follows p in p's own branch. It reports false if p is the
// end of the branch.
func (h *deliveryTree) deliveryAfter(p position) (delivery, bool) {
	b := &h.branches[p.branch]
	if i := int(p.depth - b.from.depth); i < len(b.deliveries) {
		return b.deliveries[i], true
	}
	return delivery{}, false
}

// deliveryAt returns the delivery at the given depth, counted from 1, on the path from the root to
// p.
func (h *deliveryTree) deliveryAt(p position, depth int32) delivery {
	b := &h.branches[p.branch]
	for depth <= b.from.depth {
		b = &h.branches[b.from.branch]
	}
	return b.deliveries[depth-b.from.depth-1]
}

// tip returns the position at the end of the branch with the given index.
func (h *deliveryTree) tip(number int) position {
	b := &h.branches[number]
	return position{int32(number), b.from.depth + int32(len(b.deliveries))}
}

// ancestor returns the position at the given depth on the path from the root to the end of a
// branch.
func (h *deliveryTree) ancestor(branch, depth int32) position {
	for depth <= h.branches[branch].from.depth && branch != 0 {
		branch = h.branches[branch].from.branch
	}
	return position{branch, depth}
}

// isPrefix reports whether the sequence at p is a prefix of the sequence at end.
func (h *deliveryTree) isPrefix(p, end position) bool {
	for p.branch < end.branch {
		end = h.branches[end.branch].from
	}
	return p.branch == end.branch && p.depth <= end.depth
}

// commonPrefixLen returns the length of the longest common prefix of the sequences at a and b.
func (h *deliveryTree) commonPrefixLen(a, b position) int32 {
	for a.branch != b.branch {
		if a.branch > b.branch {
			a = h.branches[a.branch].from
		} else {
			b = h.branches[b.branch].from
		}
	}
	return min(a.depth, b.depth)
}

// contains reports whether the sequence at end contains the transaction tx.
func (h *deliveryTree) contains(end position, tx int32) bool {
	if at := h.transactions[tx].firstPosition; at.depth == 0 {
		return false
	} else if h.isPrefix(at, end) {
		return true
	}
	return slices.ContainsFunc(h.laterPositions[tx], func(p position) bool { return h.isPrefix(p, end) })
}

// firstMissing returns the first delivery in the sequence at has whose transaction is not in the
// sequence at hasNot. It reports false if there is none.
func (h *deliveryTree) firstMissing(has, hasNot position) (delivery, bool) {
	for depth := h.commonPrefixLen(has, hasNot) + 1; depth <= has.depth; depth++ {
		if it := h.deliveryAt(has, depth); !h.contains(hasNot, it.tx) {
			return it, true
		}
	}
	return delivery{}, false
}

// newDelivery describes a delivery that added an entry to the delivery tree, because no node had
// delivered the transaction tx at that position before.
type newDelivery struct {
	node protocols.NodeID
	tx   int32
	// from and at are the node's positions before and after the delivery.
	from, at position
	// forked is true if the delivery started a new branch, because a different transaction had
	// already been delivered after the same prefix.
	forked bool
}

// occursElsewhere reports whether the transaction of a new delivery already occurs at another
// position in the tree.
func (h *deliveryTree) occursElsewhere(g newDelivery) bool {
	return h.transactions[g.tx].firstPosition != g.at
}

// advance moves a node's cursor past the delivery of tx. It reports true if that added an entry to
// the tree.
func (h *deliveryTree) advance(node protocols.NodeID, step uint64, tx int32) (newDelivery, bool) {
	n := h.cursorOf(node)
	g := newDelivery{node: node, tx: tx, from: n.at}
	next, taken := h.deliveryAfter(n.at)
	if taken && next.tx == tx {
		n.at.depth++
		return g, false
	}
	g.forked = taken
	if taken {
		for i := range h.branches {
			if i > 0 && h.branches[i].from == n.at && h.branches[i].deliveries[0].tx == tx {
				n.at = position{int32(i), n.at.depth + 1}
				return g, false
			}
		}
		h.branches = append(h.branches, branch{from: n.at})
		n.at.branch = int32(len(h.branches) - 1)
	}
	n.at.depth++
	g.at = n.at
	b := &h.branches[n.at.branch]
	b.deliveries = append(b.deliveries, delivery{tx: tx, node: node, step: step})
	if t := &h.transactions[tx]; t.firstPosition.depth == 0 {
		t.firstPosition = n.at
	} else {
		h.laterPositions[tx] = append(h.laterPositions[tx], n.at)
	}
	return g, true
}

// resetCursor moves a restarting node to the root of the tree, and remembers its previous position.
func (h *deliveryTree) resetCursor(node protocols.NodeID) {
	n := h.cursorOf(node)
	if n.at.depth > 0 {
		n.previous = n.at
	}
	*n = cursor{previous: n.previous}
}

// restore moves a node's cursor to the position just after the given slot, because the node has
// loaded a snapshot. If term is not 0, the slot must be of that term. restore searches the node's
// own branch first, and then all branches. If it finds no such position, it marks the cursor as
// unknown and returns false.
func (h *deliveryTree) restore(node protocols.NodeID, term, slot uint64) bool {
	n := h.cursorOf(node)
	own := n.at
	if own.depth == 0 {
		own = n.previous
	}
	*n = cursor{previous: own}
	if slot == 0 {
		return true
	}
	if p, ok := h.findSlot(h.tipOf(own), term, slot); ok {
		n.at = p
		return true
	}
	for i := range h.branches {
		if p, ok := h.findSlot(h.tip(i), term, slot); ok {
			n.at = p
			return true
		}
	}
	n.unknown = true
	return false
}

// tipOf returns the position at the end of the branch that contains p.
func (h *deliveryTree) tipOf(p position) position { return h.tip(int(p.branch)) }

// findSlot returns the deepest position on the path to end whose transaction has the given slot
// and, unless term is 0, the given term. It reports false if there is none.
func (h *deliveryTree) findSlot(end position, term, slot uint64) (position, bool) {
	for depth := end.depth; depth > 0; depth-- {
		p := h.ancestor(end.branch, depth)
		if t := &h.transactions[h.deliveryAt(p, p.depth).tx]; t.slot == slot && (term == 0 || t.term == term) {
			return p, true
		}
	}
	return position{}, false
}
