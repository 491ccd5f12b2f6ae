// Package replicatest tests a state machine for package quorumlab/network/replica in the simulator, from `go test`.
// It lives beside the stepper, because it opens its failures there. The tutorial is protocols/tutorial/9-replica.md.
package replicatest

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"quorumlab/network/replica"
	"quorumlab/protocols"
	"quorumlab/protocols/support/statemachine"
	"quorumlab/scenarios/labtest"
	"quorumlab/tui/command"
)

// stepVariable is the environment variable that makes Check open a trace instead of testing.
const stepVariable = "QUORUMLAB_STEP"

// Check replicates the results of newMachine with Raft, Zab and Paxos, each in a subtest of 100 random runs (-rapid.checks). The clients
// send commands while nodes crash, pause and lose their disks, the network splits and delays, and leaders and members change.
// The test fails unless
//
//   - determinism: a command always has the same result and effect in the same state, and Apply does not read the clock;
//   - snapshot-restore: Restore brings back the state of Snapshot, and neither shares memory with the state;
//   - invariant: each of the invariants returns nil in every state;
//   - linearizable: the clients' results are those of a single copy of the state machine;
//   - nothing panics, the protocol's own invariants hold, and the cluster serves again after the faults.
//
// The state machine must be a pointer to a struct of plain data, and encoding/json must be able to restore a command. A run
// has some dozen commands, so let them draw from few keys, which then meet. A failure is shrunk and saved in testdata/rapid,
// and the last line of the message is the command that opens it in the stepper.
//
//	func TestQueues(t *testing.T) { replicatest.Check(t, NewQueues, operations, countsItsItems) }
func Check[M replica.StateMachine[C, R, S], C, R, S any](t *testing.T, newMachine func() M, commands *rapid.Generator[C], invariants ...func(M) error) {
	t.Helper()
	subject, err := newSubject(t, newMachine, invariants)
	if err != nil {
		t.Fatal(err)
	}
	var all []protocols.Protocol
	for _, name := range []replica.Protocol{replica.Raft, replica.Zab, replica.Paxos} {
		protocol, err := subject.replicate(name.Description(), commands)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, protocol)
	}
	if trace := os.Getenv(stepVariable); trace != "" {
		step(t, trace, all)
		return
	}
	for _, protocol := range all {
		var trace string
		passed := t.Run(strings.TrimPrefix(protocol.Name, namePrefix), func(t *testing.T) {
			trace = labtest.TraceFile(t.Name())
			os.Remove(trace) // It would be that of an earlier version.
			labtest.Check(t, labtest.Space{Protocol: protocol})
		})
		if _, err := os.Stat(trace); !passed && err == nil {
			pattern := "^" + strings.ReplaceAll(regexp.QuoteMeta(t.Name()), "/", "$/^") + "$"
			t.Fatalf("To step through the failure, run this in the package's folder:\n%s=%s go test -timeout 0 -run '%s'", stepVariable, trace, pattern)
		} else if !passed {
			t.FailNow()
		}
	}
}

// namePrefix sets the protocols with a user's state machine apart from the built-in ones.
const namePrefix = "replica-"

// replicate returns the protocol with the subject as its state machine, and without what refers to the key-value store.
func (s *subject[C, R, S]) replicate(base protocols.Protocol, commands *rapid.Generator[C]) (protocols.Protocol, error) {
	p, err := statemachine.Replicate(base, s.newChecked)
	if err != nil {
		return p, err
	}
	p.Name = namePrefix + base.Name
	p.Types = p.Types.With(s.types)
	p.Lab.Invariants = slices.Concat(s.checks(), base.Lab.Invariants)
	p.Lab.SummaryFields = append(slices.Clone(base.Lab.SummaryFields), "state=Sessions.Machine.State.State")
	p.Lab.Mutants, p.Lab.Variants, p.Lab.Blackboard = nil, nil, nil
	p.Lab.CheckBounds, p.Lab.CheckModels, p.Lab.DeepCheckModels = nil, nil, nil
	p.Lab.Service = &protocols.Service{
		Requests: []protocols.Command{statemachine.Command[numbered[C]]{}},
		Draw: func(number int, below func(int) int) protocols.Command {
			return newRequest(number, commands.Example(below(1<<30)))
		},
		NewModel: func(protocols.Config) protocols.Model { return model[C, R, S]{subject: s, state: s.newMachine()} },
		MaxLoad:  40, // Each is followed by a copy of the whole state.
	}
	return p, nil
}

// step opens a trace at its violation. `go test` gives a test no standard input, so that is taken from the terminal.
func step(t *testing.T, trace string, all []protocols.Protocol) {
	if terminal, err := os.Open("/dev/tty"); err == nil {
		defer terminal.Close()
		defer func(before *os.File) { os.Stdin = before }(os.Stdin)
		os.Stdin = terminal
	}
	command.Run(t.Context(), []string{"step", trace, "--at", "violation"}, all...)
	t.Fatalf("nothing was tested, because %s is set", stepVariable)
}
