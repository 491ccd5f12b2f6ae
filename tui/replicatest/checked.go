package replicatest

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"reflect"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/support/statemachine"
)

// numbered is a command with a number that no other command of its run has.
type numbered[C any] struct {
	Number  int
	Command C
}

// newRequest returns a request whose time follows from its number. The gaps grow from milliseconds to minutes, so that short and long timeouts expire.
func newRequest[C any](number int, command C) protocols.Command {
	at := time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC).Add(time.Duration(number*number*number) * 10 * time.Millisecond)
	return statemachine.NewCommand(numbered[C]{number, command}, at.UnixNano())
}

// String returns the command, for the stepper.
func (n numbered[C]) String() string {
	return fmt.Sprintf("%s%+v", protocols.TypeName(reflect.TypeFor[C]()), n.Command)
}

// after returns the hash of a sequence of commands that ends with this one, given the hash of those before it.
func (n numbered[C]) after(history uint64) uint64 {
	encoder, hash := codec.Encoder{Anonymous: true}, fnv.New64a()
	defer encoder.Release()
	hash.Write(encoder.Append(binary.BigEndian.AppendUint64(nil, history), n))
	return hash.Sum64()
}

// checked is the state machine of a simulated node. It records the first violation, and copies snapshots, so that memory
// which the subject shares with them cannot confuse the simulator.
type checked[C, R, S any] struct {
	State statemachine.Interface[C, R, S]
	// History is a hash of the commands so far.
	History   uint64
	Violation violation
	Subject   codec.Handle
}

// checkedSnapshot is the snapshot of a checked.
type checkedSnapshot[S any] struct {
	State   S
	History uint64
}

func (s *subject[C, R, S]) newChecked() *checked[C, R, S] {
	c := &checked[C, R, S]{State: s.newMachine(), Subject: codec.HandleOf(s)}
	if text := describeDifference(c.State, s.newMachine()); text != "" {
		c.Violation = violation{determinism, "two new state machines differ: " + text}
	}
	return c
}

// Apply implements statemachine.Interface.
func (c *checked[C, R, S]) Apply(n numbered[C]) R {
	s := c.Subject.Value().(*subject[C, R, S])
	t := s.transitionOf(c.State, n.Command)
	h := s.extendHistory(c.History, n, t)
	c.State = s.clone(t.next)
	c.Violation = cmp.Or(c.Violation, t.violation, h.violation)
	c.History = n.after(c.History)
	return t.result
}

// Snapshot implements statemachine.Interface.
func (c *checked[C, R, S]) Snapshot() checkedSnapshot[S] {
	s := c.Subject.Value().(*subject[C, R, S])
	snapshot, _ := s.snapshots.LoadOrStore(string(s.codec.Canonical(c.State)), codec.Copy(s.clone(c.State).Snapshot()))
	return checkedSnapshot[S]{snapshot.(S), c.History}
}

// Restore implements statemachine.Interface.
func (c *checked[C, R, S]) Restore(snapshot checkedSnapshot[S]) {
	c.State.Restore(codec.Copy(snapshot.State))
	c.History = snapshot.History
}

// checks returns the invariants that report the violations of the nodes' state machines.
func (*subject[C, R, S]) checks() (all []protocols.Invariant) {
	for _, check := range []struct{ name, statement string }{
		{determinism, "A command always has the same result and effect in the same state."},
		{snapshotRestore, "Restore brings back the state of Snapshot, and neither shares memory with the state."},
		{invariant, "The invariants of the state machine hold."},
	} {
		always := func(cluster protocols.Cluster) (bool, string) {
			for name, node := range protocols.Running[protocols.Replica](cluster) {
				machine := node.StateMachine().(*statemachine.Machine[numbered[C], R, checkedSnapshot[S]])
				if v := machine.State.(*checked[C, R, S]).Violation; v.Check == check.name {
					return false, fmt.Sprintf("At %s, %s", name, v.Text)
				}
			}
			return true, ""
		}
		all = append(all, protocols.Invariant{Name: check.name, Statement: check.statement, Always: always})
	}
	return all
}

// model is a single copy of the state machine, as the specification for linearizability. It offers only the orders of commands
// that a node has applied. With all orders, a dozen commands without an answer would make the search endless for a queue.
type model[C, R, S any] struct {
	subject *subject[C, R, S]
	state   statemachine.Interface[C, R, S]
	history uint64
	now     int64
}

// Outcomes implements protocols.Model.
func (m model[C, R, S]) Outcomes(request protocols.Command) []protocols.Outcome {
	n, now := request.(statemachine.Command[numbered[C]]).Argument(m.now)
	history := n.after(m.history)
	if _, wasApplied := m.subject.histories.Load(history); !wasApplied {
		return nil
	}
	t := m.subject.transitionOf(m.state, n.Command)
	return []protocols.Outcome{{Result: statemachine.Result[R]{Value: t.result}, Next: model[C, R, S]{m.subject, t.next, history, now}}}
}

// GoString returns the text by which the search for a linearization tells states apart.
func (m model[C, R, S]) GoString() string { return fmt.Sprint(m.history) }
