package invariant

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
)

// replayer computes the state and the replies that a correct node must have, by executing the
// delivered transactions on state machines of its own. It executes each client request once, and
// never expires a client's session.
type replayer struct {
	// tips holds the checker's own state machines. If all nodes deliver the same sequence of
	// transactions, there is one. Each conflicting sequence adds another. Each state machine has
	// executed its whole sequence.
	tips []*replica
	// executions holds the result of executing each transaction. It is indexed by the number that
	// the checker gave the transaction when it first saw it.
	executions []execution
	// firstExecuted holds, for each client request, the number of the first transaction that
	// executed it, or 0. It is indexed by the number that the checker gave the request.
	firstExecuted []int32
	// sawOpaqueRequest is true once a node has delivered a client request whose command the checker
	// cannot extract. The expected state can then no longer be computed.
	sawOpaqueRequest bool
	encoder          codec.Encoder
	// wantBytes caches the encoded state that a correct node would have after delivering the
	// sequence of transactions that wantPosition identifies.
	wantBytes    []byte
	wantPosition position
	// gotBytes is a buffer for the encoded state machine of a node.
	gotBytes []byte
	// lagging holds a reference state machine for each node that was behind other nodes when its
	// state was last checked. The next check continues from there rather than from the start.
	lagging map[protocols.NodeID]*positionedReplica
}

// positionedReplica is the checker's own copy of the state machine, which it uses to compute the
// results that the nodes should return. The field `at` identifies the sequence of committed
// transactions that this copy has executed.
type positionedReplica struct {
	*replica
	at position
}

// execution holds the result that a client request should have. The checker computes it by
// executing the request's transaction on its own reference copy of the state machine.
type execution struct {
	// executed is true if the reference state machine has executed this transaction. It stays false
	// for a duplicate of an earlier client request.
	executed bool
	result   protocols.Result
	// next is the index of another transaction that executed the same client request, or 0. There
	// can be one only if nodes have delivered diverging sequences.
	next int32
}

// replica models a correct node, for comparison with the real ones. It has a state machine and the
// latest reply to each client.
type replica struct {
	machine protocols.StateMachine
	// lastReplies holds the latest reply to each client, sorted by client.
	lastReplies []lastReply
	// executed is the number of commands that the replica has executed.
	executed int
	// lastInternal is the position, among the executed commands, of the latest one that the
	// protocol itself issued rather than a client. Such a command may expire client sessions.
	lastInternal int
}

// lastReply holds the number and the result of a client's most recently executed request.
type lastReply struct {
	client protocols.ClientID
	number uint64
	result protocols.Result
	// at is the position of this request among all commands that the reference replica has
	// executed. It shows which client sessions were least recently used.
	at int
}

// newReplayer returns a replayer, which computes the state that a correct node must have by
// executing the delivered transactions. It has executed none yet.
func newReplayer() *replayer {
	return &replayer{wantPosition: position{branch: -1}} // No position is cached yet.
}

// canReplay reports whether the checker can compute the state that a replica should have, by
// executing the committed client requests on a state machine of its own. That requires that the
// simulated cluster has a state machine, and that the checker could extract the command from every
// such request so far.
func (r *replayer) canReplay(s *Set) bool {
	return !r.sawOpaqueRequest && s.view.Setup().NewStateMachine != nil
}

// newReplica returns a reference replica with an empty state machine. The checker executes the
// delivered transactions on it to learn what state a correct node would have.
func newReplica(s *Set) *replica {
	return &replica{machine: s.view.Setup().NewStateMachine()}
}

// execute applies the client command in a delivered transaction to this reference replica, and
// returns the result. It returns false, and changes nothing, if the transaction has no command or
// repeats a request that was already executed.
func (r *replica) execute(value any) (result protocols.Result, executed bool) {
	carrier, ok := value.(protocols.CommandCarrier)
	if !ok {
		return nil, false
	}
	client, number := carrier.Origin()
	at, known := slices.BinarySearchFunc(r.lastReplies, client, func(a lastReply, client protocols.ClientID) int {
		return cmp.Compare(a.client, client)
	})
	if known && number <= r.lastReplies[at].number {
		return nil, false
	}
	command := carrier.ClientCommand()
	if _, members := command.(protocols.Reconfigure); !members { // The protocol handles Reconfigure itself, and it has no result.
		result = r.machine.Apply(command)
	}
	r.executed++
	switch answer := (lastReply{client, number, result, r.executed}); {
	case client == 0:
		r.lastInternal = r.executed
	case known:
		r.lastReplies[at] = answer
	default:
		r.lastReplies = slices.Insert(r.lastReplies, at, answer)
	}
	return result, true
}

// executeNewDelivery executes a delivered transaction on a reference state machine, and records the
// expected result. It is called only for the first node that delivers the transaction after a
// particular sequence of earlier ones.
func (r *replayer) executeNewDelivery(s *Set, d newDelivery) {
	t := &s.tree.transactions[d.tx]
	value := t.value
	_, carries := value.(protocols.CommandCarrier)
	_, stands := value.(protocols.ClientRequest)
	r.sawOpaqueRequest = r.sawOpaqueRequest || stands && !carries
	if !r.canReplay(s) {
		return
	}
	r.tips = growTo(r.tips, d.at.branch)
	if r.tips[d.at.branch] == nil {
		r.tips[d.at.branch] = r.replayTo(s, d.from)
	}
	if result, now := r.tips[d.at.branch].execute(value); now && t.request != 0 {
		r.executions, r.firstExecuted = growTo(r.executions, d.tx), growTo(r.firstExecuted, t.request)
		r.recordResult(t.request, d.tx, result)
	}
}

// recordResult stores the result that a correct state machine gives for a delivered transaction, so
// that the reply to the client can be compared with it. The arguments `request` and `tx` identify
// the client's request and the transaction that executed it. Both are indices into the lists that
// deliveryTree keeps of all requests and transactions.
func (r *replayer) recordResult(request, tx int32, result protocols.Result) {
	o := &r.executions[tx]
	if o.result = result; o.executed {
		return
	}
	o.executed = true
	last := &r.firstExecuted[request]
	for *last != 0 {
		last = &r.executions[*last].next
	}
	*last = tx
}

// firstExecution returns the first delivered transaction that executed the given client request, or
// 0 if none has. A retried request can occur in several transactions. The argument and the result
// are numbers that the checker assigns internally to requests and transactions.
func (r *replayer) firstExecution(request int32) int32 {
	if int(request) < len(r.firstExecuted) {
		return r.firstExecuted[request]
	}
	return 0
}

// isRetry reports whether a transaction only repeats a client request that was first executed in a
// different slot of the log. tx is the number that the checker gave the transaction when it first
// saw it.
func (r *replayer) isRetry(s *Set, tx int32) bool {
	t := &s.tree.transactions[tx]
	first := r.firstExecution(t.request)
	return first != 0 && s.tree.transactions[first].slot != t.slot
}

// replayTo returns a new state machine that has executed seq, a sequence of delivered transactions.
// The checker compares a node's state with it.
func (r *replayer) replayTo(s *Set, seq position) *replica {
	w := positionedReplica{newReplica(s), position{branch: seq.branch}}
	w.advanceTo(s, seq)
	return w.replica
}

// advanceTo brings the checker's own copy of the state machine, which computes the expected results
// of commands, up to the end of seq. seq is a sequence of transactions that a node has delivered.
// What the copy has executed so far must be a prefix of seq.
func (r *positionedReplica) advanceTo(s *Set, seq position) {
	for r.at.depth < seq.depth {
		r.at.depth++
		r.execute(s.tree.transactions[s.tree.deliveryAt(seq, r.at.depth).tx].value)
	}
}

// replicaForLaggingNode returns a state machine with the state that a lagging node should have. The
// machine has executed seq, the sequence of transactions that the node has delivered. It is kept
// for the node's next check, because replaying from the start each time would take quadratic time
// while a restarted node catches up.
func (r *replayer) replicaForLaggingNode(s *Set, node protocols.NodeID, seq position) *replica {
	w := r.lagging[node]
	if w == nil || w.at.branch != seq.branch || w.at.depth > seq.depth {
		w = &positionedReplica{newReplica(s), position{branch: seq.branch}}
		if r.lagging == nil {
			r.lagging = map[protocols.NodeID]*positionedReplica{}
		}
		r.lagging[node] = w
	}
	w.advanceTo(s, seq)
	return w.replica
}

// describeDifference compares a node's state machine and cached replies with the result of
// executing seq, the transactions that the node has delivered. It returns the first difference, or
// an empty message if there is none or if the node does not expose its state.
func (r *replayer) describeDifference(s *Set, node protocols.NodeID, seq position) i18n.Message {
	nodeReplica, ok := protocols.As[protocols.Replica](s.view.Node(node))
	if !ok || nodeReplica.StateMachine() == nil {
		return i18n.Message{}
	}
	var want *replica
	if b := int(seq.branch); seq == s.tree.tip(b) && b < len(r.tips) && r.tips[b] != nil {
		want = r.tips[b]
	} else {
		want = r.replicaForLaggingNode(s, node, seq)
	}
	if got := nodeReplica.StateMachine(); !r.hasSameState(got, want.machine, seq) {
		change := codec.Diff(want.machine, got)[0]
		if change.Path == "" {
			return i18n.New("invariant.difference.state", "Got", describeJSON(change.After), "Want", describeJSON(change.Before))
		}
		return i18n.New("invariant.difference.field", "Field", change.Path, "Got", describeJSON(change.After), "Want", describeJSON(change.Before))
	}
	if cache, ok := protocols.As[protocols.ResultCache](nodeReplica); ok {
		return want.describeCacheDifference(s, cache)
	}
	return i18n.Message{}
}

// hasSameState reports whether a node's state machine, got, has the same replicated state as want,
// which has executed the transactions seq.
func (r *replayer) hasSameState(got, want protocols.StateMachine, seq position) bool {
	gotStore, _ := got.(*kv.KV)
	if wantStore, _ := want.(*kv.KV); gotStore != nil && wantStore != nil { // Encoding would sort the keys.
		return maps.Equal(gotStore.Values, wantStore.Values)
	}
	if r.wantPosition != seq { // Several nodes usually reach the same position in a row.
		r.wantBytes, r.wantPosition = r.encoder.Append(r.wantBytes[:0], want), seq
	}
	r.gotBytes = r.encoder.Append(r.gotBytes[:0], got)
	// Fields that a state machine omits from its snapshot, such as the changes that a Journal keeps
	// for watchers, are not part of the replicated state.
	return bytes.Equal(r.wantBytes, r.gotBytes) || len(codec.Diff(want.Snapshot(), got.Snapshot())) == 0
}

// describeCacheDifference compares the replies that a node has cached for its clients' retries with
// those that a correct node would have. It returns the first difference, or an empty message.
//
// A reply may be missing if the node has expired that client's session. Sessions must expire in
// least-recently-used order. However, a log entry that the protocol itself created, rather than a
// client, may expire any session. So the order is not checked for sessions that were last used
// before such an entry.
func (r *replica) describeCacheDifference(s *Set, cache protocols.ResultCache) i18n.Message {
	newestExpired, oldestKept := lastReply{}, lastReply{at: r.executed}
	for _, last := range r.lastReplies {
		result, cached, expired := cache.CachedResult(last.client, last.number)
		switch {
		case expired:
			if last.at > max(newestExpired.at, r.lastInternal) {
				newestExpired = last
			}
		case !cached:
			return i18n.New("invariant.difference.missing-reply", "Client", s.clientName(last.client), "Request", last.number)
		case !equal(result, last.result) && !replacesLargeResult(result, last.result):
			return i18n.New("invariant.difference.wrong-reply", "Client", s.clientName(last.client), "Request", last.number,
				"Got", formatValue(result), "Want", formatValue(last.result))
		case last.at < oldestKept.at:
			oldestKept = last
		}
	}
	if newestExpired.at > oldestKept.at {
		return i18n.New("invariant.difference.wrong-eviction", "Expired", s.clientName(newestExpired.client), "Kept", s.clientName(oldestKept.client))
	}
	return i18n.Message{}
}

// replacesLargeResult reports whether cached is the error that a session may keep in place of actual,
// because that result is too large to be kept.
func replacesLargeResult(cached, actual protocols.Result) bool {
	return cached == kv.Result{Error: kv.ResultTooLarge} && kv.SizeOf(actual) > kv.MaxCachedResult
}

// describeJSON returns text, the JSON of a field in a node's actual or expected state, as a
// message. If text is empty, the field does not exist, and the message is "absent".
func describeJSON(text string) i18n.Message {
	return i18n.First(i18n.Plain(text), i18n.New("invariant.absent"))
}
