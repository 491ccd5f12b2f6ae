package labtest

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"quorumlab/protocols"
	"quorumlab/protocols/skeleton"
)

// fatalRecorder is a test that records the message of Fatalf and then panics.
type fatalRecorder struct {
	rapid.TB
	message string
}

func (s *fatalRecorder) Fatalf(format string, args ...any) {
	s.message = fmt.Sprintf(format, args...)
	panic(s)
}

// fatalMessage returns the message with which test fails, or "" if it passes.
func fatalMessage(t *testing.T, test func(rapid.TB)) (message string) {
	recorder := &fatalRecorder{TB: t}
	defer func() {
		if r := recover(); r != nil && r != recorder {
			panic(r)
		}
		message = recorder.message
	}()
	test(recorder)
	return ""
}

// brokenSkeleton returns the protocol skeleton with its first mutant planted.
func brokenSkeleton() protocols.Protocol {
	broken := skeleton.Protocol()
	broken.New = func(config protocols.Config) (protocols.Node, error) {
		node, err := skeleton.Protocol().New(config)
		return broken.Lab.Mutants[0].Wrap(node), err
	}
	return broken
}

func TestExploreFailsOnABrokenProtocol(t *testing.T) {
	message := fatalMessage(t, func(t rapid.TB) { Explore(t, brokenSkeleton(), "clients=2", "operations=1") })
	if !strings.Contains(message, "shortest counterexample") {
		t.Errorf("it ended with %q", message)
	}
}

func TestSweepShrinksSavesAndReplaysAFailure(t *testing.T) {
	for name, scenario := range map[string]string{"generated": "", "scenario": "skeleton"} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			options := SweepOptions{Scenario: scenario, Budget: time.Minute, FirstSeed: 700, Overrides: []string{"links.delay=7ms"}}
			sweep := func(t rapid.TB) { Sweep(t, brokenSkeleton(), options) }
			message := fatalMessage(t, sweep)
			line := regexp.MustCompile(`\nQUORUMLAB_SEED=(7\d\d) go test -C '.*' -run '\^TestSweep\w+\$/\^` + name + `\$'$`).FindStringSubmatch(message)
			saved, _ := filepath.Glob("testdata/sweep/*/*.scenario.yaml")
			if line == nil || len(saved) != 1 || !strings.Contains(message, "Shrunk to") {
				t.Fatalf("it saved %v and ended with %q", saved, message)
			}
			if text, _ := os.ReadFile(saved[0]); !strings.Contains(string(text), "# failed: ") {
				t.Errorf("the saved scenario is %q", text)
			}
			t.Setenv(seedVariable, line[1])
			options.FirstSeed, options.Budget = 1, time.Nanosecond
			if replayed := fatalMessage(t, sweep); replayed != message {
				t.Errorf("the replay ended with %q, want %q", replayed, message)
			}
			Sweep(t, skeleton.Protocol(), options)
		})
	}
}

func TestSweepRefusesAScenarioOfAnotherProtocol(t *testing.T) {
	message := fatalMessage(t, func(t rapid.TB) { Sweep(t, brokenSkeleton(), SweepOptions{Scenario: "zab-leader-crash", Seeds: 1}) })
	if !strings.Contains(message, "protocol=skeleton") {
		t.Errorf("it ended with %q", message)
	}
}
