package bootstrap

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/mutant"
)

// Protocol returns the protocol "bootstrap", which tests this package in the simulator and the
// model checker. Each of its nodes is a node of the consensus protocol inner, wrapped in a Node
// that forms the cluster and detects wiped or rolled-back disks. As on a real server, nobody tells
// a node that its disk was replaced. The default bounds of the model checker assume that inner is
// Raft.
func Protocol(inner protocols.Protocol) protocols.Protocol {
	p := inner
	p.Name = "bootstrap"
	p.Summary = "the first start of a cluster and the detection of rolled-back disks, around " + inner.Name
	p.Links = protocols.Stream
	p.LabOnly = "every real server runs the bootstrap node already; serve " + inner.Name + " instead"
	p.Types = inner.Types.With(Types())
	p.New = func(config protocols.Config) (protocols.Node, error) {
		node, err := inner.New(config)
		if err != nil {
			return nil, err
		}
		return New(config, node), nil
	}
	p.Lab.Invariants = slices.Concat(invariants(), inner.Lab.Invariants)
	p.Lab.Milestones = slices.Concat(
		protocols.Milestones(Booted, Waiting, Bootstrapped, Linked, Observed, protocols.Leading, protocols.Delivered),
		RolledBack.Milestones(BeforeStart, WhileRunning),
	)
	if inner.Lab.Messages != nil {
		p.Lab.Messages = append(slices.Clone(inner.Lab.Messages), Hello{}, Progress{})
	}
	p.Lab.OtherNotes = append(inner.Notes(), OtherMembers, OtherCluster)
	p.Lab.Mutants, p.Lab.Variants, p.Lab.Scenarios = mutant.Of[mutantList](), nil, nil
	// A member that stays down from the beginning prevents the bootstrap, so a majority is not enough.
	p.Lab.CanProgress = func(_ map[string]string, members, healthy []protocols.NodeID) bool {
		return len(healthy) == len(members)
	}
	p.Lab.Guarantees = func(config protocols.Config) (g protocols.Guarantees) {
		if inner.Lab.Guarantees != nil {
			g = inner.Lab.Guarantees(config)
		}
		g.ToleratesGrayFailures = false // The first start needs every member.
		// A node that reaches no peer with evidence of its rollback votes as if its disk were intact. The
		// invariants of this package say what is guaranteed nevertheless.
		g.WaivedAfterRollback = []string{"linearizable", "strict-serializable", "convergence"}
		for _, invariant := range inner.Lab.Invariants {
			g.WaivedAfterRollback = append(g.WaivedAfterRollback, invariant.Name)
		}
		return g
	}
	p.Lab.CanRepair = inner.GuaranteesRepair
	// Two nodes start for the first time, elect a leader and replicate one write. At any moment one of
	// them crashes, and may come back with an empty disk or an older copy.
	// It may then start before its peer has answered.
	p.Lab.CheckBounds = protocols.ParseSettings("nodes=2 start=boot clients=1 operations=1 timers=2 fires=election,bootstrap-start prevote=off crashes=1 losses=1")
	p.Lab.CheckModels = []protocols.CheckModel{{Name: "lost-disks"}, {Name: "three-nodes", Bounds: "nodes=3 clients=0 timers=0 losses=0"}}
	return p
}
