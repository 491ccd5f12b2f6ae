package replicatest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/support/statemachine"
)

// These are the names of the checks on a state machine.
const (
	determinism     = "determinism"
	snapshotRestore = "snapshot-restore"
	invariant       = "invariant"
)

// subject is the state machine under test.
type subject[C, R, S any] struct {
	t          *testing.T
	newMachine func() statemachine.Interface[C, R, S]
	invariants []func(statemachine.Interface[C, R, S]) error
	types      protocols.Types
	codec      *codec.Codec
	// transitions maps the encodings of a state and a command to their transition. All nodes and all attempts at shrinking then see the
	// same, even if the state machine is not deterministic.
	transitions sync.Map
	// histories maps each value that checked.History has had at any node to its history.
	histories sync.Map
	// snapshots maps the encoding of a state to its first snapshot, because the order of that one's elements may be random.
	snapshots sync.Map
}

func newSubject[M statemachine.Interface[C, R, S], C, R, S any](t *testing.T, newMachine func() M, invariants []func(M) error) (*subject[C, R, S], error) {
	s := &subject[C, R, S]{t: t, newMachine: func() statemachine.Interface[C, R, S] { return newMachine() }}
	for _, check := range invariants {
		s.invariants = append(s.invariants, func(m statemachine.Interface[C, R, S]) error { return check(m.(M)) })
	}
	var none M
	s.types = protocols.Types{"replicatest.Checked": (*checked[C, R, S])(nil), "replicatest.State": none}
	var err error
	if s.codec, err = codec.NewCodec(s.types); err != nil || reflect.TypeFor[M]().Kind() != reflect.Pointer {
		return nil, fmt.Errorf("the simulator copies, compares and shows %T, so that must be a pointer to a struct of plain data with exported fields: %v", none, err)
	}
	if place := findClockRead(reflect.TypeFor[M]()); place != "" {
		return nil, fmt.Errorf("determinism is violated: Apply reads the clock, with %s\n  hint: give the command a field of the type replica.Now", place)
	}
	return s, nil
}

// transition is what a command does in a state. Its parts must not be modified.
type transition[C, R, S any] struct {
	next   statemachine.Interface[C, R, S]
	result R
	// violation is that of the first check that the transition fails.
	violation violation
}

// violation names a check that has failed, and says how. Both are "" if there is none.
type violation struct{ Check, Text string }

func (s *subject[C, R, S]) clone(m statemachine.Interface[C, R, S]) statemachine.Interface[C, R, S] {
	return s.codec.Clone(m).(statemachine.Interface[C, R, S])
}

// transitionOf returns the checked transition of a command in a state, which it does not change.
func (s *subject[C, R, S]) transitionOf(state statemachine.Interface[C, R, S], command C) transition[C, R, S] {
	encoder := codec.Encoder{Anonymous: true}
	defer encoder.Release()
	key := string(encoder.Append(s.codec.Canonical(state), statemachine.Command[C]{Value: command}))
	if known, ok := s.transitions.Load(key); ok {
		return known.(transition[C, R, S])
	}
	t := s.apply(state, command)
	if text := s.findNondeterminism(state, command, t); text != "" {
		t = transition[C, R, S]{next: s.clone(state), violation: violation{determinism, text}} // A replay must repeat this step.
	} else if text := s.findSnapshotFault(state, command, t); text != "" {
		t.violation = violation{snapshotRestore, text}
	} else if err := s.checkInvariants(t.next); err != nil {
		t.violation = violation{invariant, fmt.Sprintf("after the command %s: %v", describe(command), err)}
	}
	known, _ := s.transitions.LoadOrStore(key, t)
	return known.(transition[C, R, S])
}

func (s *subject[C, R, S]) apply(state statemachine.Interface[C, R, S], command C) transition[C, R, S] {
	next := s.clone(state)
	return transition[C, R, S]{next: next, result: codec.Copy(next.Apply(codec.Copy(command)))}
}

// repetitions is how often a command is tried in one state. A loop over a map with two keys has its rarer order one time in eight.
const repetitions = 64

// findNondeterminism says how a repetition of a command differs from the first, or returns "".
func (s *subject[C, R, S]) findNondeterminism(state statemachine.Interface[C, R, S], command C, first transition[C, R, S]) string {
	var differing []string
	compare := func(other transition[C, R, S]) {
		if !s.codec.Equal(first.next, other.next) {
			field, _, _ := strings.Cut(codec.Diff(first.next, other.next)[0].Path, "[")
			differing = append(differing, "value of the field "+field)
		} else if !reflect.DeepEqual(first.result, other.result) && codec.Diff(first.result, other.result) != nil {
			differing = append(differing, "result")
		}
	}
	for range repetitions {
		compare(s.apply(state, command))
	}
	if differing == nil {
		synctest.Test(s.t, func(*testing.T) { compare(s.apply(state, command)) }) // The clock shows the year 2000 there.
	}
	if differing == nil {
		return ""
	}
	return fmt.Sprintf("the command %s does not always give the same %s in the same state. Does Apply read a clock, a random "+
		"number or a global variable, or range over a map?", describe(command), slices.Max(differing))
}

// findSnapshotFault says how snapshots of the states before and after a command go wrong, or returns "".
func (s *subject[C, R, S]) findSnapshotFault(before statemachine.Interface[C, R, S], command C, t transition[C, R, S]) string {
	source := s.clone(before)
	taken := source.Snapshot()
	kept := codec.Copy(taken)
	if text := describeDifference(before, source); text != "" {
		return "Snapshot changes the state: " + text
	}
	source.Apply(codec.Copy(command))
	if text := describeDifference(kept, taken); text != "" {
		return fmt.Sprintf("the command %s changes an earlier snapshot, so Snapshot must copy more: %s", describe(command), text)
	}
	for _, restore := range []struct {
		from, into statemachine.Interface[C, R, S]
	}{
		{t.next, s.newMachine()}, {t.next, s.clone(before)}, {before, s.clone(t.next)},
	} {
		restore.into.Restore(codec.Copy(s.clone(restore.from).Snapshot()))
		if text := describeDifference(restore.from, restore.into); text != "" {
			return "Restore does not bring back the state of Snapshot: " + text
		}
	}
	restored, taken := s.newMachine(), codec.Copy(kept)
	restored.Restore(taken)
	restored.Apply(codec.Copy(command))
	if text := describeDifference(kept, taken); text != "" {
		return fmt.Sprintf("the command %s changes the snapshot that was restored, so Restore must copy more: %s", describe(command), text)
	}
	return ""
}

// history is a sequence of commands that a node has applied.
type history[C any] struct {
	commands []C
	// violation says how a replica that is restored before the last command differs from one that never is.
	violation violation
}

// extendHistory records that a node has applied a command, with the transition t, after the history with the given hash.
//
// The simulator copies states all the time. That would hide what a copy loses: that two fields share memory, or that a slice
// is empty and not nil. So the whole history is also applied to one state machine that is never copied.
func (s *subject[C, R, S]) extendHistory(hash uint64, n numbered[C], t transition[C, R, S]) history[C] {
	if known, ok := s.histories.Load(n.after(hash)); ok {
		return known.(history[C])
	}
	known, _ := s.histories.Load(hash)
	before, _ := known.(history[C])
	h := history[C]{commands: append(slices.Clip(before.commands), n.Command), violation: cmp.Or(before.violation, t.violation)}
	if h.violation == (violation{}) {
		running, restored := s.newMachine(), s.newMachine()
		for _, command := range before.commands {
			running.Apply(codec.Copy(command))
		}
		restored.Restore(codec.Copy(running.Snapshot()))
		text := describeDifference(running.Apply(codec.Copy(n.Command)), restored.Apply(codec.Copy(n.Command)))
		if text = cmp.Or(text, describeDifference(running, restored)); text != "" {
			h.violation = violation{snapshotRestore, fmt.Sprintf("the command %s has another result or effect after Restore: %s. "+
				"Do two parts of the state share memory, or does Apply tell nil from empty?", describe(n.Command), text)}
		}
	}
	s.histories.Store(n.after(hash), h)
	return h
}

// describe formats a command.
func describe(command any) string {
	text, _ := json.Marshal(command) // The scenario holds it in this form.
	return string(text)
}

// describeDifference describes the first difference between two values, or returns "".
func describeDifference(want, got any) string {
	changes := codec.Diff(want, got)
	if changes == nil {
		return ""
	}
	c := changes[0]
	return fmt.Sprintf("%s is %s, but should be %s", cmp.Or(c.Path, "it"), cmp.Or(c.After, "missing"), cmp.Or(c.Before, "missing"))
}

func (s *subject[C, R, S]) checkInvariants(state statemachine.Interface[C, R, S]) error {
	for _, check := range s.invariants {
		if err := check(s.clone(state)); err != nil {
			return err
		}
	}
	return nil
}
