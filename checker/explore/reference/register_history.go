package reference

// operation is one read or write by a client of the register model, as recorded for the
// linearizability check. A write stores no value here, because each client always writes the same
// one.
type operation struct {
	isRead bool
	// result is 0 while the operation is pending, writeOK for a completed write, and readOK+v for a
	// read that returned v.
	result uint8
	// completedBefore holds, for every other client, how many operations it had completed when this
	// operation was invoked.
	completedBefore [maxClients]uint8
}

// These encode the result of a client's operation: writeOK for a completed write, and readOK+v for
// a read that returned the value v.
const (
	writeOK = 1
	readOK  = 2
)

// history records the reads and writes of each client of the register model, for checking
// linearizability in the same way as the Stateright model checker. A client invokes at most two
// operations.
type history struct {
	// invalid is true once a client has received a response without a pending operation, or has
	// invoked two operations at once. Nothing is recorded afterwards.
	invalid bool
	// completed counts each client's completed operations.
	completed  [maxClients]uint8
	isPending  [maxClients]bool
	operations [maxClients][2]operation
}

// invoke records that a client begins an operation.
func (h *history) invoke(client int, read bool) {
	switch {
	case h.invalid:
		return
	case h.isPending[client]:
		h.invalid = true
		return
	}
	now := operation{isRead: read}
	for other, n := range h.completed {
		if other != client {
			now.completedBefore[other] = n
		}
	}
	h.operations[client][h.completed[client]] = now
	h.isPending[client] = true
}

// complete records the result of a client's pending operation.
func (h *history) complete(client int, answer uint8) {
	switch {
	case h.invalid:
		return
	case !h.isPending[client]:
		h.invalid = true
		return
	}
	h.operations[client][h.completed[client]].result = answer
	h.completed[client]++
	h.isPending[client] = false
}

// isLinearizable reports whether the operations have an order that respects real time, and in which
// every read returns the last value written, or 0 before the first write. Pending operations may or
// may not take effect.
func (h *history) isLinearizable() bool {
	return !h.invalid && h.linearize([maxClients]uint8{}, 0)
}

// linearize reports whether a partial linearization can be completed. The partial linearization
// contains the first done[c] operations of each client c. The argument `value` is the register's
// content after those operations.
func (h *history) linearize(done [maxClients]uint8, value uint8) bool {
	finished := true
	for client, n := range done {
		finished = finished && n >= h.completed[client]
	}
	if finished {
		return true
	}
	for client, n := range done {
		known := h.completed[client]
		if h.isPending[client] {
			known++
		}
		if n >= known {
			continue
		}
		op := &h.operations[client][n]
		if !areAllLinearized(&op.completedBefore, &done) {
			continue
		}
		after := value
		if n < h.completed[client] {
			expected := uint8(writeOK)
			if op.isRead {
				expected = readOK + value
			}
			if op.result != expected {
				continue
			}
		}
		if !op.isRead {
			after = uint8(client) + 1
		}
		next := done
		next[client]++
		if h.linearize(next, after) {
			return true
		}
	}
	return false
}

// areAllLinearized reports whether all operations that must precede some operation have already
// been placed in the linearization. For each client c, required[c] of its operations must precede,
// and done[c] have been placed.
func areAllLinearized(required, done *[maxClients]uint8) bool {
	for client, n := range required {
		if done[client] < n {
			return false
		}
	}
	return true
}
