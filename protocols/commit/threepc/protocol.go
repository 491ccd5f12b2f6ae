package threepc

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/mutant"
	"quorumlab/protocols/support/steprule"
)

// These are the values of the parameter "termination", which selects how participants decide a
// transaction whose coordinator is silent.
const (
	terminationSimple = "simple" // The reachable participants decide; unsafe in a partition.
	terminationQuorum = "quorum" // A commit quorum or an abort quorum decides (Skeen, 1982).
	terminationE3PC   = "e3pc"   // Any majority decides (Keidar and Dolev, 1998).
)

// Protocol returns the description of three-phase commit that the simulator, the model checker and
// the server run.
func Protocol() protocols.Protocol {
	return protocols.Protocol{
		Name:                  "threepc",
		Summary:               "three-phase commit: the survivors of a crash decide, provided that every silent node has really crashed",
		Links:                 protocols.Datagram,
		Sharded:               true,
		SupportsRetries:       true,
		SupportsInitialValues: true,
		Parameters:            parameters(),
		Types: txnmanager.Types().With(protocols.Types{
			"threepc.Node":        (*Node)(nil),
			"threepc.Joined":      Joined{},
			"threepc.StateChange": StateChange{},
			"threepc.End":         End{},
			"threepc.Checkpoint":  Checkpoint{},
			"threepc.CanCommit":   CanCommit{},
			"threepc.Vote":        Vote{},
			"threepc.PreCommit":   PreCommit{},
			"threepc.PreAbort":    PreAbort{},
			"threepc.Ack":         Ack{},
			"threepc.DoCommit":    DoCommit{},
			"threepc.DoAbort":     DoAbort{},
			"threepc.Done":        Done{},
			"threepc.Poll":        Poll{},
			"threepc.Report":      Report{},
		}),
		New:      newNode,
		Timeouts: protocols.Timeouts{Latencies: txnmanager.Latencies},
		// A real network can be partitioned, in which case termination=simple breaks atomicity.
		ServerDefaults: map[string]string{"termination": terminationE3PC},
		Lab: protocols.Lab{
			SettleTicks: txnmanager.SettleTicks,
			// With termination=simple, ac1 and conservation hold only while every silent node has
			// failed. The scenario 3pc-partition shows a violation.
			Invariants: slices.Concat(steprule.Invariants(
				steprule.Recovery, steprule.StaleMessage, steprule.Monotonic, steprule.CommitProgress,
			), protocols.StandardInvariants("ac1", "ac2", "ac3", "ac4", "ac5", "in-doubt-locks", "conservation", "force-order"), []protocols.Invariant{txnmanager.HeuristicDamageInvariant()}),
			OtherNotes:    []protocols.NoteKind{protocols.Halted, protocols.Heuristic, protocols.HeuristicDamage},
			SummaryFields: []string{"leads=Leaders", "undecided=Processes", "locks=Store.Locks"},
			Milestones: slices.Concat(
				txnmanager.Milestones(), protocols.Milestones(Precommit, Preabort, Elected),
				Stuck.Milestones(noQuorum, lastToFailIsDown), protocols.Milestones(Split),
			),
			// One cut link and enough time for the timeouts lead to inconsistent decisions. Letting
			// clients contact other nodes is not needed for that, and multiplies the states by more
			// than forty.
			CheckBounds: protocols.ParseSettings("ranges=nodes links=stream timeout=2 cuts=1 idle=5 contacts=own"),
			CheckModels: checkModels(),
			Settings:    []string{"termination"},
			Resize:      commit.AssignRanges,
			SweepValues: sweepValues(),
			Guarantees:  guarantees,
			Messages:    messages(),
			Blackboard: &protocols.Blackboard{
				Notation: protocols.TransactionStates, Parameters: "timeout=2", MayDisagree: true,
				Rules: []protocols.RuleChange{
					{Name: "terminate only with a quorum", Parameters: "termination=quorum"},
				},
			},
			Mutants:  mutant.Of[mutantSet](),
			Variants: variants(),
		},
	}
}

// checkModels returns the models of the default check.
func checkModels() []protocols.CheckModel {
	return []protocols.CheckModel{
		{Name: "crashes", Bounds: "rules=on cuts=0 crashes=1 idle=3"},
		{Name: "quorum-termination", Bounds: "rules=on termination=quorum idle=4"},
		{Name: "e3pc", Bounds: "rules=on termination=e3pc cuts=0 timers=2 idle=0"},
		{Name: "fsync", Bounds: "rules=on cuts=0 crashes=1 disks=any idle=2"},
		{Name: "quorum-fsync", Bounds: "rules=on nodes=2 cuts=0 crashes=1 disks=any idle=2 timers=1 termination=quorum"},
		{Name: "commit-quorum", Bounds: "rules=on nodes=2 cuts=0 crashes=1 disks=any idle=2 timers=1 termination=quorum commit_quorum=1"},
		{Name: "e3pc-fsync", Bounds: "rules=on nodes=2 cuts=0 crashes=1 disks=any idle=2 timers=1 termination=e3pc"},
		{Name: "quorum-fsync-3", Bounds: "rules=on cuts=0 crashes=1 disks=any idle=1 termination=quorum"},
		{Name: "e3pc-fsync-3", Bounds: "rules=on cuts=0 crashes=1 disks=any idle=1 termination=e3pc"},
		{Name: "conflicts", Bounds: "rules=on nodes=2 clients=2 asks=swaps cuts=0 crashes=1 idle=1"},
		{Name: "partition", Bounds: "rules=on"}, // It comes last, because it finds the known violation of ac1.
	}
}

func variants() []protocols.Variant {
	return []protocols.Variant{{
		ID: "3pc", Title: "Classic 3PC",
		Parameters:  "termination: simple",
		Description: "Three-phase commit: a further round lets the nodes finish a transaction without its coordinator. They take every silent node for dead.",
	}, {
		ID: "3pc-quorum", Title: "3PC with quorums", CAP: "CP",
		Parameters:  "termination: quorum",
		Description: "Three-phase commit in which only a majority of a transaction's nodes may finish it.",
	}}
}

// parameters describes the parameters of three-phase commit.
func parameters() []protocols.Parameter {
	return append([]protocols.Parameter{
		{
			Name: "termination", Default: terminationSimple, Fixed: true, Choices: []string{terminationSimple, terminationQuorum, terminationE3PC},
			Help: "which nodes may decide without the coordinator: any reachable ones (simple), a quorum whose members never change sides (quorum), or any majority (e3pc)",
		},
		{
			Name: "timeout", Default: "5",
			Help: "ticks of silence after which a node is presumed dead, at least 2",
		},
		{
			Name: "commit_quorum", Default: "0", Fixed: true,
			Help: "number of processes that must precommit before a commit, or 0 for a majority (termination=quorum)",
		},
	}, txnmanager.Parameters()...)
}

// newNode returns a node that has not yet recovered from its disk, or an error if the configuration
// is invalid.
func newNode(config protocols.Config) (protocols.Node, error) {
	r := config.ReadParameters(parameters())
	settings := Settings{
		Termination: config.Parameters["termination"], CommitQuorum: int(r.Number("commit_quorum", 0)),
		Timing: txnmanager.ReadTiming(r),
	}
	if settings.CommitQuorum > 0 && settings.Termination != terminationQuorum {
		r.Fail("commit_quorum", "0 unless termination="+terminationQuorum, "termination")
	}
	return r.Result(&Node{Settings: settings, Site: txnmanager.NewSite(r, settings.Timeout())})
}
