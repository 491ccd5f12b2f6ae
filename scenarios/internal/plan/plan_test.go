package plan

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/paxos"
	"quorumlab/protocols/raft"
	"quorumlab/protocols/support/registry"
	"quorumlab/scenarios/internal/swarm"
	"quorumlab/scenarios/spec"
)

// plainLab adds no final reads.
type plainLab struct{}

func (plainLab) ReliesOnStepRules(protocols.Protocol) bool             { return true }
func (plainLab) WithFinalReads(run spec.Run, _ time.Duration) spec.Run { return run }

func newPlanner(all ...protocols.Protocol) *Planner {
	return New(plainLab{}, &registry.Catalog{Protocols: all}, &spec.Vocabulary{Protocols: all}, nil)
}

func (p *Planner) parse(t *testing.T, text string) spec.Run {
	t.Helper()
	scenario, err := spec.Parse("test", []byte(text), *p.vocabulary)
	if err != nil {
		t.Fatal(err)
	}
	return scenario.Runs[0]
}

func TestStagesKeepWhatTheOutlineFixes(t *testing.T) {
	p := newPlanner(raft.Protocol(), paxos.Protocol())
	for _, name := range p.SubjectNames() {
		g, _ := p.NewGenerator(name, nil)
		for seed := range uint64(300) {
			d := g.newDraft(seed)
			d.State = seed
			o, err := g.drawOutline(d)
			if err != nil {
				t.Fatal(err)
			}
			run := p.complete(*o, seed)
			if o.IsSlow {
				continue
			}
			run.Links.Default.Bandwidth = o.Run.Links.Default.Bandwidth // An overload limits it, if it is open.
			if !reflect.DeepEqual([]any{run.Cluster, run.Links, run.Parameters}, []any{o.Run.Cluster, o.Run.Links, o.Run.Parameters}) {
				t.Fatalf("%s, seed %d: the outline %+v has become %+v", name, seed, o.Run, run)
			}
			for _, own := range o.Run.Timeline {
				if !slices.ContainsFunc(run.Timeline, func(e spec.Entry) bool { return reflect.DeepEqual(e, own) }) {
					t.Fatalf("%s, seed %d: the run lacks %+v", name, seed, own)
				}
			}
		}
	}
}

// Progress is no longer expected only if the drawn parameters give it up, and the written ones do not.
func TestDrawnParametersMayGiveUpProgress(t *testing.T) {
	written := newPlanner(paxos.Protocol()).parse(t, "{name: drawn, protocol: paxos, liveness: {within: 5s}}")
	for _, test := range []struct {
		written, drawn  string
		expectsProgress bool
	}{
		{"", "backoff=off", false},
		{"", "batch=1", true},
		{"backoff=off", "backoff=off batch=1", true},
	} {
		run := written
		run.Parameters = protocols.ParseSettings(test.drawn)
		waiveUnderDrawnParameters(&run, paxos.Protocol(), protocols.ParseSettings(test.written))
		if (run.Liveness > 0) != test.expectsProgress || (len(run.Unchecked) == 0) != test.expectsProgress {
			t.Errorf("%q drawn for %q: liveness is %v, and %v is unchecked", test.drawn, test.written, run.Liveness, run.Unchecked)
		}
	}
}

type slowSubject struct{ spec.GoProtocol }

func (slowSubject) Capabilities(*spec.Run) spec.Capabilities { return spec.Capabilities{IsSlow: true} }

func TestOnlySlowSubjectsWithALeaderGetPatterns(t *testing.T) {
	p := newPlanner(raft.Protocol())
	run := p.parse(t, "{name: slow, protocol: raft, swarm: {faults: [crash]}}")
	for _, test := range []struct {
		subject  spec.Subject
		protocol protocols.Protocol
		want     bool
	}{{slowSubject{}, raft.Protocol(), true}, {slowSubject{}, protocols.Protocol{}, false}, {nil, raft.Protocol(), false}} {
		run.Subject = test.subject
		hasPatterns := false
		for seed := range uint64(20) {
			s := &stages{Random: swarm.StreamOf(&run, seed, ""), protocol: test.protocol, can: run.Capabilities(), seed: seed}
			hasPatterns = hasPatterns || s.withPatterns(run).Swarm.Patterns != nil
		}
		if hasPatterns != test.want {
			t.Errorf("%T with the protocol %q has patterns: %v", test.subject, test.protocol.Name, hasPatterns)
		}
	}
}
