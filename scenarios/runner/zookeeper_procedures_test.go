package runner

import (
	"slices"
	"testing"
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/zab"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// damages holds a planted bug for each message of the invariants.
var damages = map[string]func(*zookeeper.Server, *tree.Tree){
	"replicas-differ":      func(s *zookeeper.Server, t *tree.Tree) { t.SessionsMax = 100 + int(s.Self) },
	"password-exposed":     func(s *zookeeper.Server, _ *tree.Tree) { s.ExposedSessions = nil },
	"procedure-unfinished": func(s *zookeeper.Server, _ *tree.Tree) { s.Options.OperatorTimeout = time.Hour },
	"subtree-partial": func(_ *zookeeper.Server, t *tree.Tree) {
		if t.Restoring.InProgress() {
			t.Nodes, t.Restoring.IsDone = t.Restoring.Staged, true
		}
	},
	"subtree-lost": func(_ *zookeeper.Server, t *tree.Tree) {
		if t.IsFrozen() {
			t.Nodes = tree.New().Nodes
		}
	},
	"frozen-tree-changed": func(_ *zookeeper.Server, t *tree.Tree) {
		if t.IsFrozen() {
			t.Zxid++
		}
	},
	"password-lost": func(_ *zookeeper.Server, t *tree.Tree) {
		for id, session := range t.Sessions {
			if t.HasDerivedPassword(id) { // An export replaces the password before the client knows of it.
				session.Password, session.FormerPassword = tree.DerivedPassword(id), ""
				t.Sessions[id] = session
			}
		}
	},
}

// DamagedServer is a server of the coordination service that suffers one of the damages, if any, after each step.
type DamagedServer struct {
	Server protocols.Node
	Damage string
}

func (d *DamagedServer) Unwrap() protocols.Node { return d.Server }

func (d *DamagedServer) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	s := d.Server.(*zookeeper.Server)
	s.Step(now, event, out)
	if d.Damage != "" {
		damages[d.Damage](s, s.StateMachine().(*tree.Tree))
	}
}

// newDamagedLab returns a runner whose servers of the protocol zookeeper suffer the given damage.
func newDamagedLab(t *testing.T, damage string) *Runner {
	p := zookeeper.Protocol("zookeeper", zab.Protocol())
	p.Types["test.DamagedServer"] = (*DamagedServer)(nil)
	newServer := p.New
	p.New = func(config protocols.Config) (protocols.Node, error) {
		node, err := newServer(config)
		return &DamagedServer{node, damage}, err
	}
	kits := BuiltinKits()
	kits[0].Catalog.Protocols = []protocols.Protocol{p}
	lab, err := New(kits...)
	if err != nil {
		t.Fatal(err)
	}
	return lab
}

// findProcedureViolation runs an operator against damaged servers, and reports whether a verdict is the wanted one.
func findProcedureViolation(t *testing.T, nodes, damage string, isWanted func(verdict.Verdict) bool) bool {
	lab := newDamagedLab(t, damage)
	text := "name: test\nprotocol: zookeeper\napplications: {operator: [ann]}\nuntil: 20s\ncluster: {tick: 100ms, nodes: " + nodes + "}"
	scenario := parseScenario(t, lab, text)
	seeds := uint64(20)
	if damage != "" {
		seeds = 100 // Only one run in seven abandons its last procedure, so twenty runs may well have none.
	}
	for seed := range seeds {
		report, err := lab.Run(t.Context(), scenario, Options{Seed: seed + 1, SkipHash: true})
		if err != nil {
			t.Fatal(err)
		}
		if slices.ContainsFunc(report.Runs[0].Verdicts, isWanted) {
			return true
		}
	}
	return false
}

func TestInvariantsOfProceduresFindPlantedBugs(t *testing.T) {
	for message := range damages {
		nodes := "1" // More would differ first.
		if message == "replicas-differ" {
			nodes = "3"
		}
		if !findProcedureViolation(t, nodes, message, func(v verdict.Verdict) bool { return v.Detail.Has("zookeeper." + message) }) {
			t.Errorf("no run reports %s", message)
		}
	}
	findProcedureViolation(t, "3", "", func(v verdict.Verdict) bool {
		if v.Status == verdict.Violated {
			t.Errorf("correct servers violate %s: %v", v.Property, v.Detail)
		}
		return false
	})
}
