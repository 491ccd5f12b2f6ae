package invariant

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
)

// replay executes the sequences that nodes deliver, on state machines of its own, each
// request once, and forgets no client. Nodes must reach the same state as it does, whatever
// they were given instead of the sequence.
type replay struct {
	// tips holds the state at the end of each branch.
	tips []*replica
	// outcomes holds the outcome of each transaction; executed holds the first one executed
	// for each request, by the request's number in the history.
	outcomes []outcome
	executed []int32
	// blind: something was delivered whose command cannot be determined.
	blind   bool
	encoder codec.Encoder
	// wanted and got are the bytes compared last, wanted is the state of a place.
	wanted, got []byte
	place       place
	// behind holds, for a node not at a tip, the replica it was last compared with: it will continue from there.
	behind map[protocols.NodeID]*walker
}

// walker is a replica that has executed the sequence of a place.
type walker struct {
	*replica
	at place
}

// outcome is the result of a transaction that stands for a request.
type outcome struct {
	executed bool
	result   protocols.Result
	// next is another execution of the request, on another branch; 0 if none.
	next int32
}

// replica is a state machine and the last answer to each client.
type replica struct {
	machine protocols.StateMachine
	last    []lastAnswer // clients growing
	// executed counts the transactions, ordered is the last one that no client asked for: it may end sessions.
	executed, ordered int
}

type lastAnswer struct {
	client protocols.ClientID
	number uint64
	result protocols.Result
	at     int // the transaction, as counted by its replica
}

func newReplay() *replay {
	return &replay{place: place{branch: -1}} // nowhere
}

// able tells whether the sequences can be executed.
func (p *replay) able(s *Set) bool { return !p.blind && s.view.Setup().Machine != nil }

// fresh returns the replica before the first transaction.
func fresh(s *Set) *replica {
	return &replica{machine: s.view.Setup().Machine()}
}

// execute applies a delivered value to a replica, and reports whether a request was
// executed now. A value that is not a request changes nothing.
func (r *replica) execute(value any) (result protocols.Result, now bool) {
	carrier, ok := value.(protocols.CommandCarrier)
	if !ok {
		return nil, false
	}
	client, number := carrier.Origin()
	at, known := slices.BinarySearchFunc(r.last, client, func(a lastAnswer, client protocols.ClientID) int {
		return cmp.Compare(a.client, client)
	})
	if known && number <= r.last[at].number {
		return nil, false
	}
	command := carrier.ClientCommand()
	if _, members := command.(protocols.Reconfigure); !members { // the protocol's own, without a result
		result = r.machine.Apply(command)
	}
	r.executed++
	switch answer := (lastAnswer{client, number, result, r.executed}); {
	case client == 0:
		r.ordered = r.executed
	case known:
		r.last[at] = answer
	default:
		r.last = slices.Insert(r.last, at, answer)
	}
	return result, true
}

// grew executes a transaction delivered at its place for the first time.
func (p *replay) grew(s *Set, g growth) {
	t := &s.history.transactions[g.tx]
	value := t.value
	_, carries := value.(protocols.CommandCarrier)
	_, stands := value.(protocols.ClientRequest)
	p.blind = p.blind || stands && !carries
	if !p.able(s) {
		return
	}
	for len(p.tips) <= int(g.at.branch) {
		p.tips = append(p.tips, nil)
	}
	if p.tips[g.at.branch] == nil {
		p.tips[g.at.branch] = p.upTo(s, g.from)
	}
	if result, now := p.tips[g.at.branch].execute(value); now && t.request != 0 {
		p.outcomes, p.executed = reach(p.outcomes, g.tx), reach(p.executed, t.request)
		p.record(t.request, g.tx, result)
	}
}

// record records what executing a transaction gave, as the last for its request;
// one that was executed on several branches counts once.
func (p *replay) record(request, tx int32, result protocols.Result) {
	o := &p.outcomes[tx]
	if o.result = result; o.executed {
		return
	}
	o.executed = true
	last := &p.executed[request]
	for *last != 0 {
		last = &p.outcomes[*last].next
	}
	*last = tx
}

// first returns the transaction that was executed first for a request, by the
// request's number; 0 if none was.
func (p *replay) first(request int32) int32 {
	if int(request) < len(p.executed) {
		return p.executed[request]
	}
	return 0
}

// again tells whether the request of a transaction has been executed at another
// slot.
func (p *replay) again(s *Set, tx int32) bool {
	t := &s.history.transactions[tx]
	first := p.first(t.request)
	return first != 0 && s.history.transactions[first].slot != t.slot
}

// upTo executes the sequence of a place.
func (p *replay) upTo(s *Set, at place) *replica {
	w := walker{fresh(s), place{branch: at.branch}}
	w.walk(s, at)
	return w.replica
}

// walk executes what comes next in the sequence, up to a later place of it.
func (w *walker) walk(s *Set, to place) {
	for w.at.depth < to.depth {
		w.at.depth++
		w.execute(s.history.transactions[s.history.item(to, w.at.depth).tx].value)
	}
}

// follow returns the result of a lagging node's sequence. Without it, a life of a node that
// has much to redeliver would take quadratic time.
func (p *replay) follow(s *Set, node protocols.NodeID, at place) *replica {
	w := p.behind[node]
	if w == nil || w.at.branch != at.branch || w.at.depth > at.depth {
		w = &walker{fresh(s), place{branch: at.branch}}
		if p.behind == nil {
			p.behind = map[protocols.NodeID]*walker{}
		}
		p.behind[node] = w
	}
	w.walk(s, at)
	return w.replica
}

// differs describes how a node differs from the result of its sequence: in its state, or in
// an answer that it still knows; "" if it does not, or if that cannot be determined.
func (p *replay) differs(s *Set, node protocols.NodeID, at place) string {
	replicating, ok := protocols.As[protocols.Replica](s.view.Node(node))
	if !ok || replicating.StateMachine() == nil {
		return ""
	}
	var want *replica
	if b := int(at.branch); at == s.history.tip(b) && b < len(p.tips) && p.tips[b] != nil {
		want = p.tips[b]
	} else {
		want = p.follow(s, node, at)
	}
	got := replicating.StateMachine()
	if p.place != at { // mostly one node after the other comes there
		p.wanted, p.place = p.encoder.Append(p.wanted[:0], want.machine), at
	}
	p.got = p.encoder.Append(p.got[:0], got)
	// Anything a machine leaves out of its snapshot is not part of its state: a Journal
	// remembers changes for watchers.
	if !bytes.Equal(p.wanted, p.got) && len(codec.Diff(want.machine.Snapshot(), got.Snapshot())) > 0 {
		change := codec.Diff(want.machine, got)[0]
		return fmt.Sprintf("its %s is %s, not %s", cmp.Or(change.Path, "state"), orNothing(change.After), orNothing(change.Before))
	}
	answering, ok := protocols.As[protocols.ResultCache](replicating)
	if !ok {
		return ""
	}
	forgotten, kept := lastAnswer{}, lastAnswer{at: want.executed}
	for _, last := range want.last {
		client := last.client
		result, answered, over := answering.CachedResult(client, last.number)
		switch {
		case over: // the session has ended
			if last.at > max(forgotten.at, want.ordered) {
				forgotten = last
			}
		case !answered:
			return fmt.Sprintf("it does not know that request %d of %s was executed", last.number, s.client(client))
		case !equal(result, last.result):
			return fmt.Sprintf("its answer to request %d of %s is %+v, not %+v", last.number, s.client(client), result, last.result)
		case last.at < kept.at:
			kept = last
		}
	}
	if forgotten.at > kept.at {
		return fmt.Sprintf("it has forgotten %s, and not %s, which was served before", s.client(forgotten.client), s.client(kept.client))
	}
	return ""
}

// orNothing returns a JSON view, or a word for none.
func orNothing(view string) string { return cmp.Or(view, "nothing") }
