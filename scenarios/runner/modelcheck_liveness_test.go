package runner

import (
	"bytes"
	"maps"
	"strings"
	"testing"
	"time"

	"quorumlab/checker/effort"
	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/refine"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/codec"
	"quorumlab/scenarios/internal/search"
	"quorumlab/sim"
)

// TestModelLiveness checks the liveness verdicts. Two-phase commit blocks if its coordinator stays
// down or loses its disk, whereas three-phase commit and Paxos Commit do not. After the leader's
// crash, clients are served only if the protocol elects a new one.
func TestModelLiveness(t *testing.T) {
	for _, test := range []struct {
		protocol string
		set      map[string]string
		property string
		verdict  verdict.Status
	}{
		{"twopc", map[string]string{"contacts": "own", "restarts": "never"}, "ac5", verdict.Violated},
		{"twopc", map[string]string{"contacts": "own", "restarts": "never", "eventually": "turns"}, "ac5", verdict.Violated},
		{"twopc", map[string]string{"contacts": "own"}, "ac5", verdict.Violated}, // The coordinator may lose its disk.
		{"twopc", map[string]string{"contacts": "own", "losses": "0"}, "ac5", verdict.Holds},
		{"twopc", map[string]string{"nodes": "2", "crashes": "0", "drops": "2"}, "ac5", verdict.Holds},
		{"twopc", map[string]string{"nodes": "2", "crashes": "0", "cuts": "1"}, "ac5", verdict.Holds},
		{"threepc", map[string]string{"cuts": "0", "crashes": "1", "restarts": "never", "eventually": "turns"}, "ac5", verdict.Holds},
		{"threepc", map[string]string{"cuts": "0", "crashes": "1", "eventually": "turns"}, "ac5", verdict.Holds},
		{"paxoscommit", map[string]string{"contacts": "own", "restarts": "never"}, "ac5", verdict.Holds},
		{"paxos", map[string]string{"clients": "1", "contacts": "all", "proposers": "leader", "eventually": "turns"}, "served", verdict.Holds},
		{"zab", map[string]string{"breaks": "0", "operations": "1", "eventually": "turns"}, "served", verdict.Holds},
		{"primarybackup", map[string]string{"clients": "1", "operations": "1", "breaks": "0", "restarts": "never", "eventually": "turns"}, "served", verdict.Violated},
	} {
		set := map[string]string{"eventually": "on"}
		maps.Copy(set, test.set)
		model, values, err := definitionOf(t, test.protocol, "").Build(set)
		if err != nil {
			t.Fatal(err)
		}
		r := searchModel(t, model, explore.Options{Workers: 2, MaxStates: 300_000})
		f := r.Findings[explore.PropertyIndex(model, test.property)]
		t.Logf("%s %v: %s %s, %d states, %v", test.protocol, set, test.property, f.Verdict, r.Distinct, r.Elapsed)
		if f.Verdict != test.verdict {
			t.Errorf("%s %v: %s %s, want %s", test.protocol, set, test.property, f.Verdict, test.verdict)
		}
		if f.Path != nil {
			replayLiveness(t, test.protocol, model, values, f)
		}
		for _, other := range r.Findings {
			if other.Property.Expectation == explore.Always && !isClean(other) {
				t.Errorf("%s %v: %s %s", test.protocol, set, other.Property.Name, other.Verdict)
			}
		}
	}
}

// replayLiveness repeats a counterexample with a loop in the simulator, and checks that its trace
// can be written and read back.
func replayLiveness(t *testing.T, protocol string, model explore.Model, values explore.Values, f explore.Finding) {
	t.Helper()
	if f.Path.Loop == 0 {
		t.Errorf("%s: the run has no loop", protocol)
	}
	if err := model.(interface{ Replay(*explore.Path) error }).Replay(f.Path); err != nil {
		t.Errorf("%s: %v", protocol, err)
	}
	var file bytes.Buffer
	if err := explore.NewTrace(protocol, model, values, "", f.Property.Name, f.Path).Write(&file); err != nil {
		t.Fatal(err)
	}
	kept, err := explore.ReadTrace(&file)
	if err != nil {
		t.Fatal(err)
	}
	path, err := explore.ReplayTrace(model, kept)
	if err != nil {
		t.Fatalf("%s: %v", protocol, err)
	}
	number := explore.PropertyIndex(model, f.Property.Name)
	if !explore.Demonstrates(model, path, number) {
		t.Errorf("%s: the run that was kept does not break %s", protocol, f.Property.Name)
	}
	path.Loop = 0
	if explore.Demonstrates(model, path, number) {
		t.Errorf("%s: the run without its loop breaks %s", protocol, f.Property.Name)
	}
}

// FalseAborter is a mutant that reports an abort for each transaction that it commits.
type FalseAborter struct{ Inner protocols.Node }

// Step implements protocols.Node.
func (n *FalseAborter) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	n.Inner.Step(now, event, out)
	for i, effect := range *out {
		if note, ok := effect.(protocols.Note); ok && note.Kind == protocols.Decided && note.Text == protocols.Commit {
			note.Text = protocols.Abort
			(*out)[i] = note
		}
	}
}

// Unwrap returns the node that would commit.
func (n *FalseAborter) Unwrap() protocols.Node { return n.Inner }

// TestAbortNeedsAReason checks that the model finds a violation of ac4, which allows an abort after
// all have voted YES only if there was a fault or a timeout.
func TestAbortNeedsAReason(t *testing.T) {
	codec, err := codec.NewCodec(catalog.All().Types(), sim.Types(), nodes.Types(), refine.Types(), codec.ByGoName(&FalseAborter{}))
	if err != nil {
		t.Fatal(err)
	}
	wrap := func(n protocols.Node) protocols.Node { return &FalseAborter{n} }
	for _, test := range []struct {
		wrap    func(protocols.Node) protocols.Node
		set     map[string]string
		verdict verdict.Status
	}{
		{wrap, map[string]string{"crashes": "0", "idle": "0"}, verdict.Violated},
		{nil, map[string]string{"contacts": "own"}, verdict.Holds}, // with a crash and time-outs
		{nil, map[string]string{"nodes": "2", "crashes": "0", "drops": "1"}, verdict.Holds},
	} {
		for _, protocol := range []string{"twopc", "paxoscommit", "threepc"} {
			if _, drops := test.set["drops"]; protocol != "twopc" && (drops || !effort.Long()) || drops && testing.Short() {
				continue
			}
			p, err := catalog.All().Lookup(protocol)
			if err != nil {
				t.Fatal(err)
			}
			_, values, err := definitionOf(t, protocol, "").Build(test.set)
			if err != nil {
				t.Fatal(err)
			}
			model, err := search.ProtocolModel(search.Subject{Protocol: p, Codec: codec, Mutant: protocols.Mutant{Wrap: test.wrap}}).New(values)
			if err != nil {
				t.Fatal(err)
			}
			number := explore.PropertyIndex(model, "ac4")
			if number < 0 {
				t.Fatalf("%s %v: it is not asked", protocol, test.set)
			}
			r := searchModel(t, model, explore.Options{Workers: 1})
			if f := r.Findings[number]; f.Verdict != test.verdict {
				t.Errorf("%s %v: ac4 %s, want %s", protocol, test.set, f.Verdict, test.verdict)
			}
		}
	}
}

// TestLivenessNeedsClients checks that a liveness check without clients is refused.
func TestLivenessNeedsClients(t *testing.T) {
	entries, err := newTestLab(t).ProtocolModels("")
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		_, _, err := entry.Build(map[string]string{"eventually": "on", "clients": "0"})
		if err == nil || !strings.Contains(err.Error(), "eventually needs at least one client") {
			t.Errorf("%s: %v", entry.Name, err)
		}
	}
}
