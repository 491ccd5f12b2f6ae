package labtest

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/paxos"
	"quorumlab/protocols/skeleton"
	"quorumlab/protocols/zab"
	"quorumlab/scenarios/runner"
	"quorumlab/sim"
)

// fakeTest records its log and its failure without failing the enclosing test.
type fakeTest struct {
	*testing.T
	log    []string
	failed bool
}

func (t *fakeTest) Name() string { return "TestTrial" }
func (t *fakeTest) Logf(format string, args ...any) {
	t.log = append(t.log, fmt.Sprintf(format, args...))
}
func (t *fakeTest) Log(args ...any)                   { t.log = append(t.log, fmt.Sprint(args...)) }
func (t *fakeTest) Errorf(format string, args ...any) { t.Logf(format, args...); t.failed = true }
func (t *fakeTest) Error(args ...any)                 { t.Log(args...); t.failed = true }
func (t *fakeTest) Fatalf(format string, args ...any) { t.Errorf(format, args...); runtime.Goexit() }
func (t *fakeTest) Fatal(args ...any)                 { t.Error(args...); runtime.Goexit() }
func (t *fakeTest) Fail()                             { t.failed = true }
func (t *fakeTest) FailNow()                          { t.failed = true; runtime.Goexit() }
func (t *fakeTest) Failed() bool                      { return t.failed }

// runCheck calls Check with a fake test and the given number of checks, in a temporary folder.
func runCheck(t *testing.T, checks int, space Space) *fakeTest {
	t.Helper()
	t.Chdir(t.TempDir())
	for name, value := range map[string]string{"checks": strconv.Itoa(checks), "seed": "1", "shrinktime": "500ms"} {
		name = "rapid." + name
		defer flag.Set(name, flag.Lookup(name).Value.String())
		if err := flag.Set(name, value); err != nil {
			t.Fatal(err)
		}
	}
	fake := &fakeTest{T: t}
	done := make(chan struct{})
	go func() {
		defer close(done)
		Check(fake, space)
	}()
	<-done
	return fake
}

// With a mutant, Check fails and saves a small scenario. The saved files name each other and
// reproduce the failure.
func TestMutantIsFoundAndMadeSmall(t *testing.T) {
	fake := runCheck(t, 10_000, Space{
		Protocol: zab.Protocol(), Nodes: []int{3}, Mutant: "zab-ack-before-durable",
		Faults:        []sim.FaultClass{sim.FaultCrash, sim.FaultDisk},
		DrawOverrides: func(*rapid.T, int) []string { return []string{"expect.all.force-order=any"} },
	})
	if !fake.failed {
		t.Fatalf("the mutant was not found: %q", fake.log)
	}
	folder := filepath.Join("testdata", "rapid", "TestTrial")
	if !strings.Contains(strings.Join(fake.log, "\n"), filepath.Join(folder, "smallest.trace.jsonl")) {
		t.Errorf("rapid's words do not name the trace: %q", fake.log)
	}
	text, err := os.ReadFile(filepath.Join(folder, "smallest.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	fails, err := filepath.Glob(filepath.Join(folder, "*.fail"))
	if err != nil || len(fails) != 1 || !bytes.Contains(text, []byte(fails[0])) {
		t.Errorf("rapid's file is %v (%v), the scenario's head is %.600s", fails, err, text)
	}
	failed, seed := "", uint64(0)
	for line := range strings.Lines(string(text)) {
		if property, ok := strings.CutPrefix(line, "# failed: "); ok {
			failed = strings.TrimSpace(property)
		}
		if number, ok := strings.CutPrefix(line, "# seed: "); ok {
			if seed, err = strconv.ParseUint(strings.TrimSpace(number), 10, 64); err != nil {
				t.Error(err)
			}
		}
	}
	lab := newLab(t, zab.Protocol())
	scenario, err := lab.Parse("smallest.yaml", bytes.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	run := scenario.Runs[0]
	if len(run.Script) > 3 || len(run.Timeline) > 12 {
		t.Errorf("it is still large: %d operations, %d faults\n%s", len(run.Script), len(run.Timeline), text)
	}
	report, err := lab.Run(context.Background(), scenario, runner.Options{Seed: seed, Mutant: "zab-ack-before-durable"})
	if err != nil {
		t.Fatal(err)
	}
	saved, err := os.ReadFile(filepath.Join(folder, "smallest.trace.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	replayed, err := lab.Replay(context.Background(), bytes.NewReader(saved))
	if err != nil || replayed.Hash != report.Hash {
		t.Fatalf("the trace replays to %+v (%v), the scenario runs to %s", replayed, err, report.Hash)
	}
	violated := false
	for _, v := range replayed.Verdicts {
		violated = violated || v.Property == failed && v.Status == verdict.Violated
	}
	if !violated {
		t.Errorf("%q is not violated in the replay: %+v", failed, replayed.Verdicts)
	}
}

// A test in which no operation succeeds shows nothing.
func TestEmptyChecksFail(t *testing.T) {
	protocol := skeleton.Protocol()
	protocol.Types = protocols.Types{"test.Idle": (*idleNode)(nil)}
	protocol.New = func(protocols.Config) (protocols.Node, error) { return &idleNode{}, nil }
	protocol.Lab = protocols.Lab{Guarantees: func(protocols.Config) protocols.Guarantees { return protocols.Guarantees{Waived: []string{"liveness"}} }}
	if fake := runCheck(t, 5, Space{Protocol: protocol}); !fake.failed || !strings.Contains(strings.Join(fake.log, " "), "inconclusive") {
		t.Errorf("failed: %t, %q", fake.failed, fake.log)
	}
}

type idleNode struct{}

func (*idleNode) Step(time.Duration, protocols.Event, *protocols.Effects) {}

func TestFaultsAreLimitedToThoseTolerated(t *testing.T) {
	for _, test := range []struct {
		faults  []sim.FaultClass
		want    []string
		isWrong bool
	}{
		{nil, nil, false},
		{sim.FaultClasses(), nil, false},
		{[]sim.FaultClass{sim.FaultCrash, sim.FaultMembership}, []string{"swarm.faults=[crash]"}, false},
		{[]sim.FaultClass{sim.FaultMembership}, nil, true},
		{[]sim.FaultClass{sim.FaultCrash, "crashes"}, nil, true},
	} {
		space := Space{Protocol: skeleton.Protocol(), Faults: test.faults}
		if got, err := space.faultOverrides(); !slices.Equal(got, test.want) || (err != nil) != test.isWrong {
			t.Errorf("%v: %v, %v", test.faults, got, err)
		}
	}
}

// Check finds a bug that needs a membership change only if the space includes such changes.
func TestMembershipsAreDrawn(t *testing.T) {
	space := Space{
		Protocol: paxos.Protocol(), Parameters: map[string][]string{"alpha": {"5"}}, Nodes: []int{4},
		Mutant: "paxos-reconfigure-unprepared",
		Faults: []sim.FaultClass{sim.FaultMembership, sim.FaultCrash, sim.FaultPartition},
	}
	if fake := runCheck(t, 10_000, space); !fake.failed {
		t.Errorf("the mutant was not found: %q", fake.log)
	}
	space.Faults = []sim.FaultClass{sim.FaultCrash, sim.FaultPartition}
	if fake := runCheck(t, 100, space); fake.failed {
		t.Errorf("without a change it was: %q", fake.log)
	}
}
