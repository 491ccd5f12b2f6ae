package labtest

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"quorumlab/protocols"
	"quorumlab/protocols/skeleton"
)

// fatalRecorder is a test that records the format string of Fatalf and then panics.
type fatalRecorder struct {
	rapid.TB
	format string
}

func (s *fatalRecorder) Fatalf(format string, _ ...any) {
	s.format = format
	panic(s)
}

func TestABrokenProtocolFails(t *testing.T) {
	broken := skeleton.Protocol()
	broken.New = func(config protocols.Config) (protocols.Node, error) {
		node, err := skeleton.Protocol().New(config)
		return broken.Lab.Mutants[0].Wrap(node), err
	}
	for hint, test := range map[string]func(rapid.TB){
		"sweep %s --seeds":        func(t rapid.TB) { Sweep(t, broken, "skeleton", 3) },
		"shortest counterexample": func(t rapid.TB) { Explore(t, broken, "clients=2", "operations=1") },
	} {
		s := &fatalRecorder{TB: t}
		func() {
			defer func() { _ = recover() }()
			test(s)
		}()
		if !strings.Contains(s.format, hint) {
			t.Errorf("it ended with %q, want %q", s.format, hint)
		}
	}
}
