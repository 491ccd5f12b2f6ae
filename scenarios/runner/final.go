package runner

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/sim"
)

// replica is a node still running at the end, and what it holds.
type replica struct {
	id      protocols.NodeID
	name    string
	machine protocols.StateMachine
	// keeps reports whether the node is responsible for a key; nil means all keys.
	keeps func(key string) bool
}

func (r *replica) mustHold(key string) bool { return r.keeps == nil || r.keeps(key) }

// replicas returns the nodes that run at the end, and did not halt, with what they hold.
func (x *Execution) replicas() []replica {
	var running []replica
	w := x.sim.World
	for i := range w.Nodes {
		node, ok := protocols.As[protocols.Replica](w.Nodes[i].Node)
		if !ok || node.StateMachine() == nil || x.phases.down(w.Nodes[i].ID) {
			continue
		}
		r := replica{id: w.Nodes[i].ID, name: w.Setup().Name(w.Nodes[i].ID), machine: node.StateMachine()}
		if partial, ok := protocols.As[protocols.ShardReplica](node); ok {
			r.keeps = partial.OwnsKey
		}
		running = append(running, r)
	}
	return running
}

// converged judges whether all running nodes hold the same data at the end or, if each
// keeps only some keys, whether the keepers of each key agree on it. Nodes still cut off or
// impaired do not count, as long as a majority is not.
func (x *Execution) converged() (verdict.Status, string) {
	if x.sim.World.Setup().Protocol.Sharded {
		return verdict.Unknown, "no key has more than one copy"
	}
	whole := x.whole()
	if op := x.restless(whole); op != nil {
		return verdict.Unknown, fmt.Sprintf("the run does not end quietly: %s changed something as late as %v", op.Client, time.Duration(op.Invoke))
	}
	running := slices.DeleteFunc(x.replicas(), func(r replica) bool { return !slices.Contains(whole, r.id) })
	if len(running) < 2 {
		return verdict.Unknown, "at the end, fewer than two healthy nodes are up and connected"
	}
	written := func(op history.Operation) bool { return changes(&op) && op.Outcome != history.Fail }
	if len(x.run.Initial) == 0 && !slices.ContainsFunc(x.clients.history, written) {
		return verdict.Unknown, "nothing was ever written"
	}
	return x.equal(running)
}

// changes reports whether an operation may change something.
func changes(op *history.Operation) bool {
	return op.MayWrite() || op.Kind == history.Transfer || slices.ContainsFunc(op.MicroOps, func(s history.MicroOp) bool { return !s.Read })
}

// quietFor is how many deadlines must pass without a write for a run to be quiet.
const quietFor = 3

// restless returns a change near the given nodes that began too late for the run to end
// quietly, or nil if there is none.
func (x *Execution) restless(nodes []protocols.NodeID) *history.Operation {
	for i := range x.clients.history {
		op := &x.clients.history[i]
		late := time.Duration(op.Invoke) > x.sim.World.Now-quietFor*x.run.Deadline
		if late && changes(op) && x.asks(op, nodes) {
			return op
		}
	}
	return nil
}

// whole returns the nodes running at the end that belong to a fully connected group: a
// majority, or all running nodes.
func (x *Execution) whole() []protocols.NodeID {
	w := x.sim.World
	var running []protocols.NodeID
	for i := range w.Nodes {
		if id := w.Nodes[i].ID; w.Nodes[i].Up {
			apart := func(other protocols.NodeID) bool { return !x.wellConnected(id, other) }
			if x.phases.impaired(id) || slices.ContainsFunc(running, apart) {
				return x.core(x.phases.settled())
			}
			running = append(running, id)
		}
	}
	return running
}

// equal judges whether replicas hold the same.
func (x *Execution) equal(running []replica) (verdict.Status, string) {
	if running[0].keeps != nil {
		return keysEqual(running)
	}
	codec := x.sim.World.Setup().Codec
	first := codec.Canonical(running[0].machine)
	for _, r := range running[1:] {
		if !bytes.Equal(first, codec.Canonical(r.machine)) {
			return verdict.Violated, fmt.Sprintf("at the end %s holds %s, but %s holds %s", running[0].name,
				codec.AppendJSON(nil, running[0].machine), r.name, codec.AppendJSON(nil, r.machine))
		}
	}
	return verdict.Holds, ""
}

// keysEqual compares key by key.
func keysEqual(running []replica) (verdict.Status, string) {
	keys := map[string]bool{}
	for _, r := range running {
		for key := range r.machine.(*kv.KV).Values {
			keys[key] = true
		}
	}
	for _, key := range sortedKeys(keys) {
		var first *replica
		for i := range running {
			r := &running[i]
			if !r.mustHold(key) {
				continue
			}
			if first == nil {
				first = r
			}
			if a, b := valueAt(first, key), valueAt(r, key); a != b {
				return verdict.Violated, fmt.Sprintf("at the end %s holds %v of key %s, but %s holds %v", first.name, a, key, r.name, b)
			}
		}
	}
	return verdict.Holds, ""
}

// valueAt returns a node's value for a key.
func valueAt(r *replica, key string) history.Value {
	answer, _ := r.machine.Query(kv.Command{Op: kv.Get, Key: key})
	if result, ok := answer.(kv.Result); ok && result.Found {
		return history.Some(result.Value)
	}
	return history.Value{}
}

// lost counts the acknowledged writes that are gone at the end: no running node has the
// value, and no other write can have replaced it, because all were certainly over before it
// began. List elements are never replaced, and balances do not reveal lost transfers. idle
// says why no loss could have been detected, or is "" if one could.
func (x *Execution) lost() (n int64, idle string) {
	running, written, transferred := x.replicas(), false, false
	if len(running) == 0 {
		return 0, "no node runs at the end"
	}
	writes := writesOf(x.clients.history)
	idle = "no write was acknowledged"
	for i := range x.clients.history {
		op := &x.clients.history[i]
		gone := false
		switch {
		case op.Outcome != history.OK || !changes(op):
			continue
		case op.Kind == history.Transfer:
			transferred = transferred || op.Swapped
			continue
		case op.Kind == history.Txn:
			gone = slices.ContainsFunc(op.MicroOps, func(s history.MicroOp) bool {
				return !s.Read && !slices.ContainsFunc(running, func(r replica) bool {
					return slices.Contains(strings.Split(valueAt(&r, s.Key).Text, kv.Separator), s.In)
				})
			})
		default:
			gone = writes.last(op) && !present(running, op.Key, op.In)
		}
		if gone && x.awayWithAll() {
			return n, "a node is down, and no other node has its data"
		}
		if gone && x.stalled() {
			return n, "no leader can take over, and the nodes that are up may have the write in their logs"
		}
		if gone {
			n++
		}
		written = true
	}
	switch {
	case transferred:
		idle = "the balances do not show whether a transfer is lost"
	case written:
		idle = ""
	}
	return n, idle
}

// stalled reports whether the leader is gone, and the others are too few to go on: then they
// do not apply what they have logged.
func (x *Execution) stalled() bool {
	return x.leaders.term > 0 && x.leaders.Leader() == 0 && len(x.core(x.phases.settled())) == 0
}

// awayWithAll reports whether the sole keeper of some keys is down.
func (x *Execution) awayWithAll() bool {
	w := x.sim.World
	return w.Setup().Protocol.Sharded && slices.ContainsFunc(w.Nodes, func(c sim.Cell) bool { return !c.Up })
}

// written returns the keys that an operation changed, or may have.
func written(op *history.Operation) []string {
	switch {
	case op.MayWrite():
		return []string{op.Key}
	case op.Kind == history.Transfer && (op.Swapped || op.Outcome == history.Info):
		return []string{op.Key, op.To}
	}
	return nil
}

// writes are the operations that may have changed each key, in the order in which they began.
type writes map[string][]*history.Operation

func writesOf(history history.History) writes {
	all := writes{}
	for i := range history {
		for _, key := range written(&history[i]) {
			all[key] = append(all[key], &history[i])
		}
	}
	return all
}

// last reports whether all other writes of a write's key were certainly over before it began. One
// with an unknown outcome may take effect at any time.
func (w writes) last(op *history.Operation) bool {
	for _, other := range slices.Backward(w[op.Key]) { // the latest nearly always decides
		if other.ID != op.ID && (other.Outcome == history.Info || other.Return >= op.Invoke) {
			return false
		}
	}
	return true
}

// present reports whether some node holds a value of a key, alone or beside
// siblings.
func present(running []replica, key string, value history.Value) bool {
	return slices.ContainsFunc(running, func(r replica) bool {
		held := valueAt(&r, key)
		if !held.Present || !value.Present {
			return held == value && r.mustHold(key)
		}
		return slices.Contains(strings.Split(held.Text, kv.SiblingSeparator), value.Text)
	})
}
