package invariant

import (
	"slices"

	"quorumlab/protocols"
)

// deliveryTree records the transactions that were broadcast in a run, and a prefix tree of all
// sequences that nodes delivered. It stays exact however much the nodes disagree, and stays small
// as long as they agree. Transactions, primaries and the tree's branches are identified by their
// index.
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
	primaryIndex map[leadership]int32
	// latestPrimary is the index of the primary that broadcast most recently, or 0.
	latestPrimary int32
	// maxTerm is the highest epoch of any primary.
	maxTerm uint64
	// branches holds the linear pieces of the prefix tree of delivered sequences. Index 0 starts at
	// the root; another is added each time that a node diverges from all earlier sequences.
	branches []branch
	// laterPositions holds, for a transaction that was delivered after several different prefixes,
	// its places in the tree other than the first.
	laterPositions map[int32][]position
	// cursors[i] tracks which sequence of transactions node i+1 has delivered so far.
	cursors []cursor
}

// txnKey is the epoch and slot of a transaction. A faulty protocol can give the same key to
// transactions with different values; transaction.nextWithKey links them.
type txnKey struct{ term, slot uint64 }

// transaction is a value that was broadcast or delivered in some epoch and slot.
type transaction struct {
	txnKey
	value any
	// request identifies the client request that the transaction carries, by its number in
	// deliveryTree.requests. It is 0 if there is none.
	request int32
	// primary is the index of the primary that broadcast the transaction, or 0 if none has.
	primary int32
	// previous is the index of the transaction that the same primary broadcast just before this
	// one, or 0.
	previous int32
	// nextWithKey is the index of another transaction with the same epoch and slot but a different
	// value, or 0. Only a faulty protocol produces one.
	nextWithKey int32
	// firstPosition is the place in the prefix tree of delivered sequences at which the transaction
	// was first delivered. Its depth is 0 until then.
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
	// last is the index of the transaction that the primary broadcast most recently.
	last int32
	// start identifies the sequence of transactions that the primary had delivered when it first
	// broadcast in its epoch.
	start position
	// startKnown is false if it is unknown which transactions the primary had delivered when it
	// first broadcast in its epoch.
	startKnown bool
}

// position identifies a sequence of delivered transactions as a vertex in the prefix tree of all
// such sequences. The tree is stored as linear pieces called branches; a position gives the branch
// in which the sequence ends, and the length of the sequence. The vertex at which a branch forks
// off belongs to the parent branch.
type position struct{ branch, depth int32 }

// branch is a linear piece of the prefix tree of the transaction sequences that nodes have
// delivered. It begins where a sequence diverges from all that were delivered earlier.
type branch struct {
	// from is the point in the prefix tree of delivered transactions at which this branch forks
	// off: the prefix that it shares with an earlier sequence.
	from position
	// deliveries holds the transactions of this branch of the prefix tree, in the order in which
	// they were delivered.
	deliveries []delivery
}

// delivery is an entry in the prefix tree of the transaction sequences that nodes have delivered.
// It holds a transaction, and the node and step that first delivered it after this prefix.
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

func newDeliveryTree() deliveryTree {
	return deliveryTree{
		transactions: make([]transaction, 1), firstByKey: map[txnKey]int32{}, requests: map[requestKey]int32{},
		primaries: make([]primary, 1), primaryIndex: map[leadership]int32{},
		branches: make([]branch, 1), laterPositions: map[int32][]position{},
	}
}

// cursorOf returns the record of which transactions a node has delivered. It creates an empty one
// if the node has none yet.
func (h *deliveryTree) cursorOf(id protocols.NodeID) *cursor {
	for len(h.cursors) < int(id) {
		h.cursors = append(h.cursors, cursor{})
	}
	return &h.cursors[id-1]
}

// findOrAdd returns the index of the transaction that a node has reported as broadcast or
// delivered. The note gives its epoch, slot and value. The transaction is added if it is new.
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

// requestKey holds a client's ID and the sequence number of its request, for use as a map key.
// Unlike the struct requestID it has no padding, which makes hashing faster.
type requestKey [2]uint64

// requestNumber returns the small integer that stands for a client request in the recorded
// transactions. It returns 0 if no transaction contains the request.
func (h *deliveryTree) requestNumber(q requestID) int32 {
	return h.requests[requestKey{uint64(q.client), q.number}]
}

// addRequest returns the small integer that stands for a client request in the recorded
// transactions. A new request gets the next free one. It returns 0 if the request has no client.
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

// recordBroadcast records a node's report that it has broadcast a transaction. It returns the
// transaction's index, and whether this is its first broadcast.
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

// selectPrimary returns the record of what one node has broadcast in one epoch, and adds one if
// there is none. It also remembers that node as the primary that broadcast most recently.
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

// deliveryAfter takes a sequence of delivered transactions, and returns the first transaction that
// any node delivered directly after it. It reports false if no node has delivered anything after
// that sequence.
func (h *deliveryTree) deliveryAfter(p position) (delivery, bool) {
	b := &h.branches[p.branch]
	if i := int(p.depth - b.from.depth); i < len(b.deliveries) {
		return b.deliveries[i], true
	}
	return delivery{}, false
}

// deliveryAt returns one entry of the given sequence of delivered transactions. The second argument
// is the entry's index, counted from 1.
func (h *deliveryTree) deliveryAt(p position, depth int32) delivery {
	b := &h.branches[p.branch]
	for depth <= b.from.depth {
		b = &h.branches[b.from.branch]
	}
	return b.deliveries[depth-b.from.depth-1]
}

// tip returns the longest sequence of delivered transactions that ends on one branch of the prefix
// tree of all such sequences. The argument is the index of the branch.
func (h *deliveryTree) tip(number int) position {
	b := &h.branches[number]
	return position{int32(number), b.from.depth + int32(len(b.deliveries))}
}

// ancestor returns a prefix of a sequence of delivered transactions. The first argument is the
// branch of the prefix tree on which the sequence ends, and the second is the length of the prefix.
func (h *deliveryTree) ancestor(branch, depth int32) position {
	for depth <= h.branches[branch].from.depth && branch != 0 {
		branch = h.branches[branch].from.branch
	}
	return position{branch, depth}
}

// isPrefix reports whether the first sequence of delivered transactions is a prefix of the second.
func (h *deliveryTree) isPrefix(p, end position) bool {
	for p.branch < end.branch {
		end = h.branches[end.branch].from
	}
	return p.branch == end.branch && p.depth <= end.depth
}

// commonPrefixLen returns the length of the longest common prefix of two sequences of delivered
// transactions.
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

// contains reports whether the given sequence of delivered transactions contains the transaction
// with index tx.
func (h *deliveryTree) contains(end position, tx int32) bool {
	if at := h.transactions[tx].firstPosition; at.depth == 0 {
		return false
	} else if h.isPrefix(at, end) {
		return true
	}
	return slices.ContainsFunc(h.laterPositions[tx], func(p position) bool { return h.isPrefix(p, end) })
}

// firstMissing compares two sequences of delivered transactions, and returns the first entry of the
// first sequence that the second lacks. It reports false if there is none.
func (h *deliveryTree) firstMissing(has, hasNot position) (delivery, bool) {
	for depth := h.commonPrefixLen(has, hasNot) + 1; depth <= has.depth; depth++ {
		if it := h.deliveryAt(has, depth); !h.contains(hasNot, it.tx) {
			return it, true
		}
	}
	return delivery{}, false
}

// newDelivery describes the first time that any node delivered a transaction after a particular
// prefix. Only such deliveries can violate the ordering invariants; others repeat what was already
// checked.
type newDelivery struct {
	node protocols.NodeID
	tx   int32
	// from identifies the sequence of transactions that the node had delivered before this
	// delivery. The field `at` identifies the sequence after it.
	from, at position
	// forked is true if nodes now disagree: a different transaction had already been delivered
	// after the same prefix.
	forked bool
}

// occursElsewhere reports whether the transaction just delivered had already been delivered after a
// different prefix, by this node or another.
func (h *deliveryTree) occursElsewhere(g newDelivery) bool {
	return h.transactions[g.tx].firstPosition != g.at
}

// advance appends the transaction with index tx to the sequence that a node has delivered. It
// reports true if no node had delivered the resulting sequence before.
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

// resetCursor empties the delivered sequence of a node that restarts, and remembers the sequence
// that it had before.
func (h *deliveryTree) resetCursor(node protocols.NodeID) {
	n := h.cursorOf(node)
	if n.at.depth > 0 {
		n.previous = n.at
	}
	*n = cursor{previous: n.previous}
}

// restore updates which transactions a node counts as having delivered, after it loads a snapshot.
// The snapshot ends with the given slot, in the given term unless that is 0. Among the known
// sequences that end there, restore prefers one that agrees with what the node delivered before. If
// none fits, it marks the node's sequence as unknown and returns false.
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

// tipOf takes a sequence of delivered transactions, and extends it to the end of its branch in the
// prefix tree of all such sequences.
func (h *deliveryTree) tipOf(p position) position { return h.tip(int(p.branch)) }

// findSlot returns the longest prefix of the given sequence of delivered transactions that ends
// with the given slot. The term must match too, unless it is 0. It reports false if there is no
// such prefix.
func (h *deliveryTree) findSlot(end position, term, slot uint64) (position, bool) {
	for depth := end.depth; depth > 0; depth-- {
		p := h.ancestor(end.branch, depth)
		if t := &h.transactions[h.deliveryAt(p, p.depth).tx]; t.slot == slot && (term == 0 || t.term == term) {
			return p, true
		}
	}
	return position{}, false
}
