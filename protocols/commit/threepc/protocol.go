package threepc

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/mutant"
)

// The values of the parameter termination.
const (
	terminationSimple = "simple"
	terminationQuorum = "quorum"
	terminationE3PC   = "e3pc"
)

// Protocol describes three-phase commit to the drivers.
func Protocol() protocols.Protocol {
	return protocols.Protocol{
		Name:       "threepc",
		Summary:    "three-phase commit: no process blocks, as long as silent nodes really are dead",
		Links:      protocols.Datagram,
		Sharded:    true,
		Parameters: parameters(),
		Types: resource.Types().With(protocols.Types{
			"threepc.Node":      (*Node)(nil),
			"threepc.Enrolled":  Enrolled{},
			"threepc.Shift":     Shift{},
			"threepc.Ended":     Ended{},
			"threepc.Table":     Table{},
			"threepc.Perform":   Perform{},
			"threepc.Execute":   Execute{},
			"threepc.CanCommit": CanCommit{},
			"threepc.Performed": Performed{},
			"threepc.Executed":  Executed{},
			"threepc.Vote":      Vote{},
			"threepc.PreCommit": PreCommit{},
			"threepc.PreAbort":  PreAbort{},
			"threepc.Ack":       Ack{},
			"threepc.DoCommit":  DoCommit{},
			"threepc.DoAbort":   DoAbort{},
			"threepc.Done":      Done{},
			"threepc.Poll":      Poll{},
			"threepc.Report":    Report{},
		}),
		New: newFromConfig,
		Lab: protocols.Lab{
			SettleTicks: txnmanager.Settles,
			// With termination=simple, ac1 and conservation hold only as long as silent nodes
			// are dead: a scenario shows that a cut breaks them.
			Invariants:    protocols.StandardInvariants("ac1", "ac2", "ac3", "ac4", "ac5", "in-doubt-locks", "conservation", "force-order"),
			OtherNotes:    []protocols.NoteKind{protocols.Halted},
			SummaryFields: []string{"leads=Leads", "undecided=Processes", "locks=Store.Locks"},
			Milestones: slices.Concat(
				txnmanager.Milestones(), protocols.Milestones(Precommit, Preabort, Elected),
				Stuck.Milestones(noQuorum, lastIsAway), protocols.Milestones(Split),
			),
			// A cut, and enough time to presume the others dead: the decision splits. Letting a client turn to
			// another node multiplies the states by more than forty, and the split does not need it.
			CheckBounds: protocols.ParseSettings("ranges=nodes links=stream timeout=2 cuts=1 idle=5 contacts=own"),
			Mutants:     mutant.Of[zoo](),
			Variants: []protocols.Variant{{
				ID: "3pc-quorum", Title: "Three-phase commit, quorum termination",
				Parameters:  "termination: quorum",
				Description: "As two-phase commit, but a quorum of the participants can finish a transaction without its coordinator.",
			}},
		},
	}
}

func parameters() []protocols.Parameter {
	return append([]protocols.Parameter{
		{
			Name: "termination", Default: terminationSimple, Fixed: true, Choices: []string{terminationSimple, terminationQuorum, terminationE3PC},
			Help: "without the coordinator: decide with any reachable nodes, with a quorum whose members never change sides, or with any majority",
		},
		{
			Name: "timeout", Default: "5",
			Help: "ticks of silence after which a node is presumed dead, at least 2",
		},
		{
			Name: "commit_quorum", Default: "0", Fixed: true,
			Help: "processes of a transaction that must be ready before it is committed, 0 for a majority (termination=quorum)",
		},
	}, txnmanager.Parameters()...)
}

func newFromConfig(config protocols.Config) (protocols.Node, error) {
	r := config.ReadParameters(parameters())
	settings := Settings{
		Termination: config.Parameters["termination"], CommitQuorum: int(r.Number("commit_quorum", 0)),
		Patience: txnmanager.PatienceOf(r),
	}
	if settings.CommitQuorum > 0 && settings.Termination != terminationQuorum {
		r.Fail("commit_quorum", "0: only termination="+terminationQuorum+" has quorums to choose", "termination")
	}
	return r.Result(&Node{Settings: settings, Site: txnmanager.NewSite(r)})
}
