package twopc

import (
	"slices"
	"strconv"

	"quorumlab/protocols"
	"quorumlab/protocols/commit"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/mutant"
	"quorumlab/protocols/support/steprule"
)

// These are the values of the parameters "presume", "inquiry" and "heuristic".
const (
	// presumeNothing selects basic two-phase commit, in which both commits and aborts are logged
	// and acknowledged.
	presumeNothing = "nothing"
	// presumeAbort selects presumed abort: a coordinator answers "abort" about a transaction that
	// it does not know.
	presumeAbort = "abort"
	// presumeCommit selects presumed commit: a coordinator answers "commit" about a transaction
	// that it does not know.
	presumeCommit = "commit"

	// inquiryCoordinator makes a participant in doubt ask only the coordinator for the decision.
	inquiryCoordinator = "coordinator"
	// inquiryCooperative makes a participant in doubt ask the other participants too (cooperative
	// termination).
	inquiryCooperative = "cooperative"

	// heuristicOff keeps a participant in doubt from ever deciding unilaterally.
	heuristicOff = "off"
)

// Protocol returns the description of two-phase commit that the simulator, the model checker and
// the server run.
func Protocol() protocols.Protocol {
	return protocols.Protocol{
		Name:       "twopc",
		Summary:    "two-phase commit: each node owns part of the keys, and a transaction commits at all of its nodes or at none",
		Links:      protocols.Datagram,
		Parameters: parameters(),
		Types: txnmanager.Types().With(protocols.Types{
			"twopc.Node":              (*Node)(nil),
			"twopc.Prepare":           Prepare{},
			"twopc.Vote":              Vote{},
			"twopc.Decide":            Decide{},
			"twopc.Ack":               Ack{},
			"twopc.Inquire":           Inquire{},
			"twopc.Collecting":        Collecting{},
			"twopc.Decision":          Decision{},
			"twopc.End":               End{},
			"twopc.HeuristicResolved": resource.HeuristicResolved{},
			"twopc.Checkpoint":        Checkpoint{},
		}),
		New:             newNode,
		Sharded:         true,
		SupportsRetries: true,
		Timeouts:        protocols.Timeouts{Latencies: latencies},
		Lab: protocols.Lab{
			SettleTicks: settleTicks,
			Invariants: slices.Concat(
				steprule.Invariants(steprule.Recovery, steprule.CommitProgress),
				protocols.StandardInvariants("ac1", "ac2", "ac3", "ac4", "ac5", "in-doubt-locks", "conservation", "force-order"),
				[]protocols.Invariant{txnmanager.HeuristicDamageInvariant()},
			),
			SummaryFields: []string{"coordinates=Transactions", "in doubt=InDoubt", "locks=Store.Locks"},
			Milestones: slices.Concat(
				protocols.Milestones(protocols.TxnStarted), protocols.Voted.Milestones(protocols.VoteYes, protocols.VoteReadOnly),
				protocols.Milestones(protocols.Heuristic, protocols.HeuristicDamage, protocols.Halted), protocols.Voted.Milestones(protocols.VoteNo),
				protocols.Decided.Milestones(protocols.Commit, protocols.Abort), protocols.Blocked.Milestones("waits", "refused"),
			),
			CheckBounds: protocols.ParseSettings("ranges=nodes crashes=1 idle=2 losses=1 edits=1"),
			CheckModels: []protocols.CheckModel{
				{Name: "crashes", Bounds: "rules=on losses=0 edits=0"},
				{Name: "lost-disks", Bounds: "rules=on nodes=2"},
				{Name: "conflicts", Bounds: "rules=on nodes=2 clients=2 asks=swaps losses=0 edits=0"},
				{Name: "presumed-commit", Bounds: "rules=on presume=commit inquiry=cooperative links=stream idle=1 losses=0 edits=0"},
				{Name: "duplicates", Bounds: "rules=on nodes=2 presume=nothing disks=any duplicates=1 losses=0 edits=0"},
				{Name: "fsync", Bounds: "rules=on inquiry=cooperative disks=any idle=1 links=stream contacts=own losses=0 edits=0"},
				{Name: "presumed-commit-fsync", Bounds: "rules=on nodes=2 presume=commit disks=any idle=1 contacts=own losses=0 edits=0"},
			},
			Settings:    []string{"inquiry"},
			Resize:      commit.AssignRanges,
			SweepValues: sweepValues(),
			Guarantees:  guarantees,
			Messages:    messages(),
			Blackboard:  blackboard(),
			Mutants:     mutant.Of[mutantSet](),
			Variants: []protocols.Variant{{
				ID: "2pc", Title: "Two-phase commit", CAP: "CP",
				Description: "A transaction commits if all owners of its keys vote YES; only its coordinator knows the outcome.",
			}},
		},
	}
}

// blackboard says how a student asks questions about two-phase commit, with the textbook's cooperative termination.
func blackboard() *protocols.Blackboard {
	restarts := []protocols.RunEvent{protocols.RestartEvents}
	return &protocols.Blackboard{
		Notation: protocols.TransactionStates, Parameters: "inquiry=cooperative presume=nothing", // A picture shows only an abort that is logged.
		Rules: []protocols.RuleChange{
			{Name: "ask only the coordinator", Parameters: "inquiry=coordinator"},
			{Name: "abort after a timeout in doubt", Mutant: "2pc-prepared-aborts", Harm: protocols.HarmDisagreement},
			{Name: "commit after a timeout in doubt", Parameters: "heuristic=commit", Harm: protocols.HarmDisagreement},
			{Name: "presume commit", Parameters: "presume=commit", Needs: restarts},
		},
	}
}

// settleTicks returns the number of ticks within which every transaction is expected to be decided,
// once no more crashes or network faults occur. It allows for several rounds of timeouts, inquiries
// and retries.
func settleTicks(parameters map[string]string) int {
	ticks := 0
	for _, name := range []string{"vote_timeout", "doubt_after", "retry"} {
		n, _ := strconv.Atoi(parameters[name]) // newNode has validated the value.
		ticks += n
	}
	return 5 * ticks
}

// parameters describes the parameters of two-phase commit.
func parameters() []protocols.Parameter {
	return append([]protocols.Parameter{
		{
			Name: "presume", Default: presumeAbort, Fixed: true, Choices: []string{presumeNothing, presumeAbort, presumeCommit},
			SwarmValues: []string{presumeNothing, presumeCommit},
			Help:        "what a coordinator answers about a transaction that it does not know; the presumed outcome is neither forced to disk nor acknowledged",
		},
		{
			Name: "inquiry", Default: inquiryCoordinator, Choices: []string{inquiryCoordinator, inquiryCooperative},
			SwarmValues: []string{inquiryCooperative},
			Help:        "whom a participant in doubt asks: only the coordinator, or the other participants as well",
		},
		{
			Name: "heuristic", Default: heuristicOff, Choices: []string{heuristicOff, string(resource.Commit), string(resource.Abort)},
			Help: "what a participant decides on its own after being in doubt for heuristic_after; it may be wrong",
		},
		{Name: "heuristic_after", Default: "50", Help: "ticks in doubt until a heuristic decision, at least 1"},
		{Name: "vote_timeout", Default: "5", Help: "ticks that a coordinator waits for votes before it aborts, at least 1"},
		{Name: "doubt_after", Default: "3", Help: "ticks in doubt until a participant asks, at least 1"},
		{Name: "retry", Default: "2", Help: "ticks until an unanswered message is sent again, at least 1"},
	}, txnmanager.Parameters()...)
}

// newNode returns a node that has not yet recovered from its disk, or an error if the configuration
// is invalid.
func newNode(config protocols.Config) (protocols.Node, error) {
	r := config.ReadParameters(parameters())
	settings := Settings{
		Presume: config.Parameters["presume"], Cooperative: config.Parameters["inquiry"] == inquiryCooperative,
		HeuristicAfter: r.Ticks("heuristic_after", 1), VoteTimeout: r.Ticks("vote_timeout", 1),
		Retry: r.Ticks("retry", 1), DoubtAfter: r.Ticks("doubt_after", 1),
	}
	if value := config.Parameters["heuristic"]; value != heuristicOff {
		settings.Heuristic = resource.Decision(value)
	}
	return r.Result(&Node{
		Settings: settings, Site: txnmanager.NewSite(r, settings.VoteTimeout),
		ActiveRequests: map[protocols.ClientID]ActiveRequest{}, Replies: kv.Sessions{Limit: kv.SessionLimit}, InDoubt: map[resource.ID]Doubt{},
		Rejected:    map[resource.ID]bool{},
		LockWaiters: map[resource.ID]protocols.Received{}, OnePhase: map[resource.ID]resource.OnePhase{},
		Inquirers: map[resource.ID][]protocols.NodeID{},
	})
}
