package bootstrap

import (
	"maps"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/mutant"
)

// SessionsPerNode is the number of client sessions with which a real node submits the requests of its callers. Each
// carries one at a time. The replicas keep the last results of 1,024 sessions, so that is the share of each of eight nodes.
const SessionsPerNode = 128

// Protocol returns the protocol "bootstrap", which tests this package in the simulator and the
// model checker. Each of its nodes is a node of the consensus protocol inner, wrapped in a Node
// that forms the cluster and detects wiped or rolled-back disks. As on a real server, nobody tells
// a node that its disk was replaced. The default bounds of the model checker assume that inner is
// Raft. Each of the others gets a combination, such as "bootstrap-zab".
func Protocol(inner protocols.Protocol, others ...protocols.Protocol) protocols.Protocol {
	p := wrap("bootstrap", inner)
	p.Lab.Mutants = mutant.Of[mutantList]()
	for _, other := range others {
		p.Lab.Combinations = append(p.Lab.Combinations, wrap("bootstrap-"+other.Name, other))
	}
	// Two nodes start for the first time, elect a leader and replicate one write. At any moment one of
	// them crashes, and may come back with an empty disk or an older copy.
	// It may then start before its peer has answered.
	p.Lab.CheckBounds = protocols.ParseSettings("nodes=2 start=boot clients=1 operations=1 timers=2 fires=election,bootstrap-start prevote=off crashes=1 losses=1")
	p.Lab.CheckModels = []protocols.CheckModel{
		{Name: "lost-disks"},
		{Name: "three-nodes", Bounds: "nodes=3 clients=0 timers=0 losses=0"},
		{Name: "new-servers", Bounds: newServersBounds},
		{Name: "second-cluster", Bounds: secondClusterBounds},
	}
	return p
}

// wrap returns a protocol whose nodes are those of inner, each inside a Node. It has no mutants and no models.
func wrap(name string, inner protocols.Protocol) protocols.Protocol {
	p := inner
	p.Name = name
	p.Summary = "the first start of a cluster and the detection of rolled-back disks, around " + inner.Name
	p.Links = protocols.Stream
	p.LabOnly = "every real server runs the bootstrap node already; serve " + inner.Name + " instead"
	p.Types = inner.Types.With(Types(), protocols.Types{"bootstrap.AbsentPeerFilter": (*absentPeerFilter)(nil)})
	p.New = func(config protocols.Config) (protocols.Node, error) { return newSimulatedNode(inner, config) }
	p.Parameters = slices.Concat(inner.Parameters, parameters(inner))
	p.Lab.SweepValues = map[string]string{"keptStarts": "1 1 2 1000"}
	maps.Copy(p.Lab.SweepValues, inner.Lab.SweepValues)
	p.Lab.Invariants = slices.Concat(invariants(!inner.SupportsLearners), inner.Lab.Invariants)
	p.Lab.Milestones = slices.Concat(
		protocols.Milestones(Booted, Waiting, Bootstrapped, protocols.Started, Linked, Observed),
		RolledBack.Milestones(BeforeStart, WhileRunning),
	)
	if inner.HasLeader() {
		p.Lab.Milestones = append(p.Lab.Milestones, protocols.Milestones(protocols.Leading, protocols.Delivered)...)
	}
	if inner.Lab.Messages != nil {
		p.Lab.Messages = append(slices.Clone(inner.Lab.Messages), Hello{}, Progress{})
	}
	p.Lab.OtherNotes = append(inner.Notes(), OtherMembers, OtherCluster, Disputed, Unreachable, protocols.SendDeferred, protocols.SendReleased)
	if !slices.Contains(p.Lab.OtherNotes, protocols.Halted) {
		p.Lab.OtherNotes = append(p.Lab.OtherNotes, protocols.Halted)
	}
	p.Lab.NeverGenerated = neverGenerated()
	maps.Copy(p.Lab.NeverGenerated, inner.Lab.NeverGenerated)
	p.Lab.Mutants = nil
	p.Lab.Variants = nil
	p.Lab.Scenarios = nil
	p.Lab.DeepCheckModels = nil
	p.Lab.CheckModels = nil
	p.Lab.Blackboard = nil
	// A node that stays down from the beginning prevents the bootstrap, so a majority is not enough.
	p.Lab.NeedsAllToStart = true
	p.Lab.MaxWaitingRequests = SessionsPerNode
	p.Lab.Guarantees = func(config protocols.Config) (g protocols.Guarantees) {
		if inner.Lab.Guarantees != nil {
			g = inner.Lab.Guarantees(config)
		}
		g.ToleratesGrayFailures = false // The first start needs every member.
		// A node that reaches no peer with evidence of its rollback votes as if its disk were intact. The
		// invariants of this package say what is guaranteed nevertheless.
		for _, invariant := range invariants(!inner.SupportsLearners) {
			g.KeptAfterRollback = append(g.KeptAfterRollback, invariant.Name)
		}
		return g
	}
	// With an outdated file, a new leader may never have heard of a former member.
	p.Lab.MayDropNonVoters = func(parameters map[string]string) bool { return parameters["files"] == "moving" }
	p.Lab.CanRepair = func(parameters map[string]string, members, running, intact []protocols.NodeID) bool {
		// With an outdated file, members that have lost their disks cannot find the nodes that have the data.
		return parameters["files"] != "moving" && inner.GuaranteesRepair(parameters, members, running, intact)
	}
	return p
}

// neverGenerated says why generated runs lack some of what the protocol declares.
func neverGenerated() map[string]string {
	const (
		noGrayFailures = "no disk hangs, because the first start needs every member"
		oneCluster     = "too few disks are lost for a second cluster to form; a model of `check` has one"
	)
	return map[string]string{
		"note diverged":     "the bootstrap node usually notices an older disk first",
		"note disk-stalled": noGrayFailures, "note disk-recovered": noGrayFailures,
		"note " + string(OtherCluster): oneCluster, "note " + string(Disputed): oneCluster,
	}
}

// These are the bounds of two models in which a cluster of one is moving to two new nodes. In the first,
// all nodes start for the first time. In the second, two disks are lost: the first node then forms a
// second cluster, because its file names nobody else, and another node has to choose.
const (
	newServersBounds    = "nodes=3 members=1 files=moving clients=0 timers=0 losses=0"
	secondClusterBounds = "nodes=3 members=1 files=moving clients=0 timers=0 start=leader crashes=2 losses=2"
)
