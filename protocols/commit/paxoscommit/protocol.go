package paxoscommit

import (
	"fmt"
	"slices"
	"strconv"

	"quorumlab/protocols"
	"quorumlab/protocols/commit"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/mutant"
	"quorumlab/protocols/support/steprule"
)

// These are the values of the parameter "variant".
const (
	// variantPlain is the value of the parameter "variant" with which participants learn the
	// decision from the leader.
	variantPlain = "plain"
	// variantFaster is the value of the parameter "variant" with which participants learn the
	// decision directly from the acceptors, one message delay sooner (Faster Paxos Commit).
	variantFaster = "faster"
)

// Protocol returns the description of Paxos Commit that the simulator, the model checker and the
// server run.
func Protocol() protocols.Protocol {
	return protocols.Protocol{
		Name:                  "paxoscommit",
		Summary:               "Paxos Commit: each participant's vote is chosen by consensus, so no single failure blocks a transaction",
		Links:                 protocols.Datagram,
		Sharded:               true,
		SupportsRetries:       true,
		SupportsInitialValues: true,
		Parameters:            parameters(),
		Types: txnmanager.Types().With(protocols.Types{
			"paxoscommit.Node":            (*Node)(nil),
			"paxoscommit.Joined":          Joined{},
			"paxoscommit.BallotStarted":   BallotStarted{},
			"paxoscommit.Promised":        Promised{},
			"paxoscommit.Accepted":        Accepted{},
			"paxoscommit.Forgotten":       Forgotten{},
			"paxoscommit.Closed":          Closed{},
			"paxoscommit.Checkpoint":      Checkpoint{},
			"paxoscommit.Prepared":        Prepared,
			"paxoscommit.Prepare":         Prepare{},
			"paxoscommit.Vote":            Vote{},
			"paxoscommit.ProposePrepared": ProposePrepared{},
			"paxoscommit.Phase1a":         Phase1a{},
			"paxoscommit.Phase1b":         Phase1b{},
			"paxoscommit.Phase2a":         Phase2a{},
			"paxoscommit.Phase2b":         Phase2b{},
			"paxoscommit.Nack":            Nack{},
			"paxoscommit.Decide":          Decide{},
			"paxoscommit.Done":            Done{},
			"paxoscommit.AskFinished":     AskFinished{},
			"paxoscommit.Finished":        Finished{},
		}),
		New:      newNode,
		Timeouts: protocols.Timeouts{Latencies: txnmanager.Latencies},
		Lab: protocols.Lab{
			SettleTicks: txnmanager.SettleTicks,
			Invariants: slices.Concat(steprule.Invariants(
				steprule.Recovery, steprule.StaleMessage, steprule.Monotonic, steprule.CommitQuorum, steprule.CommitProgress,
			), protocols.StandardInvariants(
				"ac1", "ac2", "ac3", "ac4", "ac5", "in-doubt-locks", "conservation", "force-order",
				"agreement", "validity", "one-value-a-ballot", "p2c", "promise",
			), []protocols.Invariant{txnmanager.HeuristicDamageInvariant()}),
			OtherNotes:    []protocols.NoteKind{protocols.Halted, protocols.Heuristic, protocols.HeuristicDamage},
			SummaryFields: []string{"leads=Leaders", "undecided=Processes", "locks=Store.Locks"},
			Milestones: append(txnmanager.Milestones(), protocols.Milestones(
				protocols.Proposed, protocols.Accepted, protocols.Chosen, protocols.Promised, Recovering)...),
			CheckBounds: protocols.ParseSettings("ranges=nodes links=stream crashes=1 idle=1 losses=1 edits=1"),
			CheckModels: checkModels(),
			Resize:      resize,
			SweepValues: sweepValues(),
			Guarantees:  guarantees,
			Messages:    messages(),
			Blackboard: &protocols.Blackboard{
				Notation: protocols.TransactionStates, NodesMin: 3, Timeouts: []string{txnmanager.TimerTimeout, txnmanager.TimerRetry},
				Rules: []protocols.RuleChange{
					{Name: "abort whatever the acceptors hold", Mutant: "paxoscommit-aborts-unasked", Harm: protocols.HarmDisagreement},
				},
			},
			Mutants: mutant.Of[mutantSet](),
			Variants: []protocols.Variant{{
				ID: "paxos-commit", Title: "Paxos Commit", CAP: "CP",
				Description: "As two-phase commit, but the votes are chosen by consensus, so that a majority of the acceptors can finish a transaction.",
			}},
		},
	}
}

// checkModels returns the models of the default check.
func checkModels() []protocols.CheckModel {
	return []protocols.CheckModel{
		{Name: "crashes", Bounds: "losses=0 edits=0"},
		{Name: "lost-disks", Bounds: "contacts=own edits=0"},
		{Name: "early-timeouts", Bounds: "rules=on timers=1 contacts=own crashes=0 losses=0 edits=0"},
		{Name: "faster", Bounds: "variant=faster losses=0 edits=0"},
		{Name: "fsync", Bounds: "rules=on disks=any contacts=own idle=0 losses=0 edits=0"},
		{Name: "faster-fsync", Bounds: "rules=on variant=faster disks=any contacts=own idle=0 losses=0 edits=0"},
		{Name: "one-acceptor", Bounds: "rules=on nodes=2 faults=0 disks=any timers=1 losses=0 edits=0"},
		{Name: "five-acceptors", Bounds: "rules=on nodes=5 faults=2 ranges=k2,x,y,z contacts=own disks=any idle=0 losses=0 edits=0"},
		{Name: "conflicts", Bounds: "rules=on clients=2 asks=swaps contacts=own crashes=0 idle=0 losses=0 edits=0"},
	}
}

// parameters describes the parameters of Paxos Commit.
func parameters() []protocols.Parameter {
	return append([]protocols.Parameter{
		{
			Name: "faults", Default: "1", Fixed: true,
			Help: "F: how many of the 2F+1 acceptors (the first nodes) may fail; with 0 the coordinator is the only acceptor: two-phase commit",
		},
		{
			Name: "variant", Default: variantPlain, Choices: []string{variantPlain, variantFaster}, SwarmValues: []string{variantFaster},
			Help: "the participants learn the decision from the leader, or one message delay sooner from the acceptors (Faster Paxos Commit)",
		},
		{
			Name: "timeout", Default: "5",
			Help: "ticks of silence after which a leader is presumed to have failed, at least 2",
		},
	}, txnmanager.Parameters()...)
}

// resize gives every node a range of keys, and tolerates as many failed acceptors as the nodes allow.
func resize(parameters map[string]string, nodes int) {
	commit.AssignRanges(parameters, nodes)
	parameters["faults"] = strconv.Itoa((nodes - 1) / 2)
}

// maxNodeID is the highest allowed node ID. The trace identifies each instance of Paxos by one
// 64-bit number, which has 12 bits for a node ID.
const maxNodeID = 1<<12 - 1

// newNode returns a node that has not yet recovered from its disk, or an error if the configuration
// is invalid.
func newNode(config protocols.Config) (protocols.Node, error) {
	r := config.ReadParameters(parameters())
	settings := Settings{
		Nodes: slices.Clone(config.Nodes), Faults: int(r.Number("faults", 0)), Faster: config.Parameters["variant"] == variantFaster,
		Timing: txnmanager.ReadTiming(r),
	}
	nodes := len(config.Nodes)
	if acceptors := 2*settings.Faults + 1; settings.Faults > 0 && acceptors > nodes {
		r.Fail("faults", fmt.Sprintf("at most %d: this value needs %d acceptors, and there are only %d nodes", (nodes-1)/2, acceptors, nodes))
	}
	for _, id := range r.Nodes {
		r.Require(id <= maxNodeID, "node ID %d is above the maximum of %d", id, maxNodeID)
	}
	return r.Result(&Node{Site: txnmanager.NewSite(r, settings.Timeout()), Settings: settings})
}
