// Package statemachine puts a state machine with commands of its own on top of a replicated log. It is what network/replica
// runs on real machines, and what tui/replicatest runs in the simulator. Applications use those two packages.
package statemachine

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/kv"
)

// Interface is a state machine with commands of the type C, results of the type R and snapshots of the type S.
// replica.StateMachine describes it.
type Interface[C, R, S any] interface {
	Apply(command C) R
	Snapshot() S
	Restore(snapshot S)
}

// Replicate returns a copy of protocol whose nodes hold the results of newMachine, each inside a Machine. It returns an
// error if C, R or S is not plain data without interfaces.
func Replicate[M Interface[C, R, S], C, R, S any](protocol protocols.Protocol, newMachine func() M) (protocols.Protocol, error) {
	if err := cmp.Or(codec.CheckConcrete[C](), codec.CheckConcrete[R](), codec.CheckConcrete[S]()); err != nil {
		return protocol, fmt.Errorf("the commands, results and snapshots of %v must be plain data: %w\n  hint: use exported fields that hold "+
			"booleans, integers, strings, slices, maps and structs; a time or an amount can be an integer", reflect.TypeFor[M](), err)
	}
	if hidesNow(reflect.TypeFor[C](), false, map[reflect.Type]bool{}) {
		return protocol, fmt.Errorf("the command %v has a Now in a slice, an array or a map, where it would stay zero\n  hint: move it to the command's own struct", reflect.TypeFor[C]())
	}
	protocol.NewMachine = func(map[string]string) protocols.StateMachine { return &Machine[C, R, S]{State: newMachine()} }
	protocol.Types = protocol.Types.With(protocols.Types{
		"statemachine.Machine":  (*Machine[C, R, S])(nil),
		"statemachine.Command":  Command[C]{},
		"statemachine.Result":   Result[R]{},
		"statemachine.Barrier":  Barrier{},
		"statemachine.Load":     Load[S]{},
		"statemachine.Snapshot": snapshot[S]{},
		"statemachine.Part":     codec.Part[snapshot[S]]{},
	})
	return protocol, nil
}

// Command is a command of the application.
type Command[C any] struct {
	// Value is the argument of Apply.
	Value C
	// Time is the clock of the replica that has submitted it, in nanoseconds since 1970.
	Time int64
}

// String returns the application's command, for the stepper.
func (c Command[C]) String() string { return fmt.Sprint(c.Value) }

// Size implements protocols.Sized.
func (c Command[C]) Size() int { return codec.Size(c.Value) }

// Result is the answer to a Command.
type Result[R any] struct {
	// Value is what Apply has returned.
	Value R
}

// String returns the application's result, for the stepper.
func (r Result[R]) String() string { return fmt.Sprintf("result %+v", r.Value) }

// Size implements protocols.Sized.
func (r Result[R]) Size() int { return codec.Size(r.Value) }

// Barrier is a read that returns nothing. A node that answers it has applied all commands that were acknowledged before.
type Barrier struct{}

// Load is the command that carries one part of a backup. Its result is a string, which says why the part is refused, or is "".
type Load[S any] struct {
	// Attempt is the same for all parts of one restore.
	Attempt uint64
	// Index numbers the parts from 0.
	Index int
	// Part is the content.
	Part codec.Part[S]
	// IsLast makes the state machine take the state of all parts.
	IsLast bool
	// Time is the agreed time when the backup was taken.
	Time int64
}

// Size implements protocols.Sized.
func (l Load[S]) Size() int { return codec.Size(l.Part) }

// Machine is a protocols.StateMachine that holds an application's. It copies commands and results, because the log and the
// sessions keep them, while the application may keep and change them too.
type Machine[C, R, S any] struct {
	// State is the application's state machine.
	State Interface[C, R, S]
	// IsUsed is true once State has had a command or a backup.
	IsUsed bool
	// Attempt identifies the restore in progress.
	Attempt uint64
	// Loading holds its parts so far.
	Loading []codec.Part[S] `cost:"data"`
	// Version counts the commands and the parts of backups that have been applied.
	Version uint64
	// Nonce, unless it is 0, is different for each transfer of a snapshot. Two transfers of equal states may list their elements
	// in different orders, so their parts must never be mixed. A real node begins with a random number.
	Nonce uint64
	// Time is the agreed time: the highest Time of a command so far.
	Time int64
	// RestoredTime is the agreed time of the backup with which State has begun, or 0.
	RestoredTime int64
	// KeepAt is the Version at which Apply puts a snapshot of State into Kept, since one step may apply many commands.
	KeepAt uint64
	// Kept is nil or an S.
	Kept any
}

// Apply implements protocols.StateMachine.
func (m *Machine[C, R, S]) Apply(command protocols.Command) (result protocols.Result) {
	switch c := command.(type) {
	case Command[C]:
		var argument C
		argument, m.Time = c.Argument(m.Time)
		m.IsUsed = true
		m.Loading = nil
		result = Result[R]{Value: codec.Copy(m.State.Apply(argument))}
	case Load[S]:
		result = m.load(c)
	default:
		result, _ = m.Query(command)
		return result
	}
	m.Version++
	if m.Version == m.KeepAt {
		m.Kept = m.State.Snapshot()
	}
	return result
}

func (m *Machine[C, R, S]) load(l Load[S]) (refusal string) {
	switch {
	case m.IsUsed:
		return "the cluster has had commands or a backup already"
	case l.Index == 0:
		m.Attempt = l.Attempt
		m.Loading = nil
	case l.Attempt != m.Attempt || l.Index != len(m.Loading):
		return "another restore has interfered"
	}
	m.Loading = append(m.Loading, l.Part)
	if !l.IsLast {
		return ""
	}
	state, err := codec.Join(m.Loading)
	m.Loading = nil
	if err != nil {
		return err.Error()
	}
	m.IsUsed = true
	m.Time, m.RestoredTime = l.Time, l.Time
	m.State.Restore(state)
	return ""
}

// Query implements protocols.StateMachine.
func (m *Machine[C, R, S]) Query(command protocols.Command) (protocols.Result, bool) {
	if barrier, isBarrier := command.(Barrier); isBarrier {
		return barrier, true
	}
	return nil, false
}

// snapshot is the snapshot of a Machine.
type snapshot[S any] struct {
	State   S
	IsUsed  bool
	Attempt uint64
	Loading []codec.Part[S]
	// Bytes is the size of State and Loading.
	Bytes int
	// Version and Nonce must be in the last part, which identifies a large snapshot (see kv.SnapshotSplitter).
	Version, Nonce uint64
	Time           int64
	RestoredTime   int64
}

// Size implements protocols.Sized.
func (s snapshot[S]) Size() int { return s.Bytes }

// Snapshot implements protocols.StateMachine.
func (m *Machine[C, R, S]) Snapshot() protocols.Record {
	s := snapshot[S]{
		State: m.State.Snapshot(), IsUsed: m.IsUsed, Attempt: m.Attempt, Loading: slices.Clone(m.Loading), Version: m.Version,
		Time: m.Time, RestoredTime: m.RestoredTime,
	}
	s.Bytes = codec.Size(s)
	return s
}

// Restore implements protocols.StateMachine.
func (m *Machine[C, R, S]) Restore(record protocols.Record) {
	s := record.(snapshot[S])
	m.State.Restore(s.State)
	m.IsUsed = s.IsUsed
	m.Attempt = s.Attempt
	m.Loading = slices.Clone(s.Loading)
	m.Version = s.Version
	m.Time, m.RestoredTime = s.Time, s.RestoredTime
}

// SplitSnapshot implements kv.SnapshotSplitter.
func (m *Machine[C, R, S]) SplitSnapshot(record protocols.Record, size int) (records []protocols.Record) {
	s := record.(snapshot[S])
	if s.Time != 0 { // It must not be alone in the last part.
		records = append(records, codec.Part[snapshot[S]]{Value: snapshot[S]{Time: s.Time, RestoredTime: s.RestoredTime}})
		s.Time, s.RestoredTime = 0, 0
	}
	if m.Nonce == 0 { // A simulated node must give the same parts in each run.
		for _, part := range codec.Split(s, size) {
			records = append(records, part)
		}
		return records
	}
	m.Nonce++
	s.Nonce = m.Nonce
	for _, build := range codec.SplitLazily(s, size) {
		records = append(records, kv.Defer(func() protocols.Record { return build() }))
	}
	return records
}

// JoinSnapshot implements kv.SnapshotSplitter.
func (m *Machine[C, R, S]) JoinSnapshot(records []protocols.Record) (protocols.Record, error) {
	parts := make([]codec.Part[snapshot[S]], len(records))
	for i, record := range records {
		var ok bool
		parts[i], ok = record.(codec.Part[snapshot[S]])
		if !ok {
			return nil, fmt.Errorf("a part of the state machine's snapshot is a %T", record)
		}
	}
	return codec.Join(parts)
}
