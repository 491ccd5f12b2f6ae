package paxos

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/pending"
	"quorumlab/protocols/internal/wire"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/mutant"
	"quorumlab/protocols/support/grayfailure"
	"quorumlab/protocols/support/steprule"
)

// Protocol returns the description of Multi-Paxos that the simulator, the model checker and the
// server use.
func Protocol() protocols.Protocol {
	return protocols.Protocol{
		Name:                "paxos",
		Summary:             "Multi-Paxos: a leader's ballot, a log of slots, each chosen by a quorum; changeable members",
		Links:               protocols.Datagram,
		Parameters:          parameters(),
		Types:               types(),
		New:                 newNode,
		SupportsLearners:    true,
		SupportsReconfigure: true,
		Timeouts:            protocols.Timeouts{Failure: "electionTimeout", Latencies: latencies, CountsBytes: true},
		// Phase 1 waits for two fsyncs in a row, and a real one can take half a second.
		ServerDefaults: protocols.ParseSettings("electionTimeout=10"),
		Lab: protocols.Lab{
			CanProgress: canProgress,
			Invariants: append(steprule.Invariants(), protocols.StandardInvariants(
				"agreement", "validity", "one-value-a-ballot", "p2c", "promise", "configuration", "lease",
				"prefix", "durability", "force-order", "one-leader-an-epoch", "epoch-established-once",
				"snapshot", "exactly-once",
			)...),
			OtherNotes:    []protocols.NoteKind{protocols.Broadcast, protocols.Halted, protocols.Diverged, grayfailure.DiskStalled, grayfailure.DiskRecovered, grayfailure.GivingWay},
			SummaryFields: []string{"leader=Leader", "promised=Promised", "chosen=Chosen", "log=Log.Entries"},
			Milestones:    milestones(),
			// Two proposers, a command each, and a crash of any acceptor, which may lose its disk or be upgraded.
			CheckBounds:         protocols.ParseSettings("proposers=all links=stream asks=writes contacts=own clients=2 crashes=1 losses=1 edits=1"),
			CheckModels:         checkModels(),
			DeepCheckModels:     deepCheckModels(),
			Settings:            []string{"reads", "prevote", "proposers"},
			SweepValues:         sweepValues(),
			SweepTransferValues: map[string]string{"part": "100 300"},
			Guarantees:          guarantees,
			Messages:            messages.Values(),
			NeverGenerated:      map[string]string{"note halted": "every node knows the addresses of all others"},
			Blackboard:          blackboard(),
			Mutants:             mutant.Of[mutantList](),
			Variants: []protocols.Variant{{
				ID: "paxos", Title: "Multi-Paxos", CAP: "CP",
				Description: "Reads are confirmed by a round of heartbeats (read index).",
			}},
		},
	}
}

// checkModels lists the small models that `check paxos` explores. Those without rules=on have competing
// ballots in any order, and what the observers remember of them would more than double the states.
func checkModels() []protocols.CheckModel {
	const noFaults = " crashes=0 losses=0 edits=0"
	const oneCrash = "rules=on clients=1 operations=2 losses=0 edits=0 "
	const leases = "rules=on reads=lease start=leader asks=parts contacts=back "
	newLeader := []string{string(protocols.Leading)}
	return []protocols.CheckModel{
		{Name: "competing-proposers", Bounds: noFaults, Situations: []string{"proposed " + textReproposed}},
		{
			Name:       "crashes",
			Bounds:     "rules=on proposers=leader start=leader clients=1 operations=1 contacts=all electionTimeout=2 idle=5 timers=1 losses=0 edits=0",
			Situations: []string{string(protocols.Leading), "proposed " + textReproposed},
		},
		{Name: "lost-disks", Bounds: "rules=on clients=1 operations=2", Situations: []string{string(protocols.VotesLost)}},
		{Name: "reads", Bounds: "rules=on start=leader asks=parts contacts=back timers=1" + noFaults, Situations: newLeader},
		{Name: "late-reads", Bounds: "rules=on proposers=leader start=leader asks=parts operations=2 expirations=1" + noFaults, Situations: []string{"received paxos.ReadIndexReply"}},
		{Name: "retries", Bounds: "rules=on proposers=leader start=leader asks=swaps contacts=back clients=1 expirations=2 timers=1" + noFaults},
		{Name: "leases", Bounds: leases + "ticks=2 skew=1%" + noFaults, Situations: newLeader},
		{Name: "leases-and-crashes", Bounds: leases + "crashes=2 timers=1 losses=0 edits=0"},
		{Name: "reordering", Bounds: "rules=on clients=1 links=datagram duplicates=1" + noFaults},
		{Name: "membership", Bounds: "rules=on proposers=leader start=leader clients=1 changes=1 alpha=1 timers=1" + noFaults, Situations: []string{string(protocols.MembershipChanged)}},
		{Name: "growth", Bounds: "rules=on start=leader members=1 clients=1 changes=1 alpha=1" + noFaults, Situations: []string{string(protocols.MembershipChanged)}},
		{Name: "snapshots", Bounds: "rules=on proposers=leader start=leader clients=1 operations=2 snapshot=1 retain=0 disks=any idle=1 losses=0 edits=0"},
		{Name: "restarting-acceptors", Bounds: "start=leader losses=0 edits=0", Situations: newLeader},
		{Name: "partitions", Bounds: "rules=on start=leader clients=3 hints=all cuts=2" + noFaults, Situations: []string{"proposed " + textReproposed}},
		{Name: "damaged-logs", Bounds: "rules=on clients=1 operations=2 damage=1 losses=0 edits=0", Situations: newLeader},
		{Name: "long-logs", Bounds: "rules=on proposers=leader start=leader clients=1 contacts=all operations=8 hints=all losses=0 edits=0"},
		{Name: "growth-and-crashes", Bounds: "rules=on members=1 clients=1 changes=1 alpha=1 losses=0 edits=0", Situations: []string{string(protocols.MembershipChanged)}},
		{Name: "small-phase-1-quorum", Bounds: oneCrash + "q1=1 q2=3 reads=log asks=turns", Situations: newLeader},
		{Name: "small-phase-2-quorum", Bounds: oneCrash + "q1=3 q2=1 batch=1 pipeline=1", Situations: newLeader},
		{Name: "four-acceptors", Bounds: "rules=on nodes=4 q1=3 q2=2 start=leader clients=2 hints=all cuts=1" + noFaults, Situations: []string{"proposed " + textReproposed}},
		{Name: "single-decree", Bounds: oneCrash + "slots=1 backoff=off reads=local", Situations: newLeader},
		{
			Name:       "no-pre-vote",
			Bounds:     "rules=on proposers=leader prevote=off session=1 start=leader clients=1 electionTimeout=1 idle=3 losses=0 edits=0",
			Situations: newLeader,
		},
	}
}

// deepCheckModels lists the larger models that `check paxos --deep` adds.
func deepCheckModels() []protocols.CheckModel {
	reproposed := []string{"proposed " + textReproposed}
	return []protocols.CheckModel{
		{Name: "two-crashes", Bounds: "rules=on clients=1 operations=2 crashes=2 losses=0 edits=0", Situations: reproposed},
		{Name: "three-proposers", Bounds: "start=leader clients=3 slots=1 crashes=0 losses=0 edits=0", Situations: reproposed},
		{Name: "competing-proposers-and-lost-disks", Bounds: "edits=0", Situations: append(reproposed, string(protocols.VotesLost))},
	}
}

// milestones lists the events that a batch of simulations with random faults should cover at least
// once. They are the phases of a ballot, the ways to catch up and recover, and the reasons for a
// leader to step down. One reason is left out because no simulation has produced it yet: the leader
// learns that a value was chosen in a higher ballot.
func milestones() []protocols.Milestone {
	return slices.Concat(
		protocols.Milestones(protocols.Promised), protocols.Role.Milestones("leading", "following"), protocols.Proposed.Milestones(textReproposed, textNoop),
		protocols.Milestones(protocols.Leading, protocols.Accepted, protocols.Chosen, protocols.Delivered),
		protocols.Synchronized.Milestones(textFromLog, textFromSnapshot),
		protocols.Milestones(protocols.Restored, protocols.VotesLost, protocols.MembershipChanged, protocols.LeaseAcquired, protocols.LeaseExpired),
		Deposed.Milestones("heard another leader", "was rejected", "promised a higher ballot", "no quorum answered in time",
			"no contact with a quorum", "is no longer a member"),
	)
}

// parameters returns the parameters of Paxos with their defaults and help texts.
func parameters() []protocols.Parameter {
	onOff := []string{"on", "off"}
	return []protocols.Parameter{
		{
			Name: "reads", Default: "index", TimingDependency: map[string]string{"lease": "lease"}, Choices: []string{"index", "lease", "log", "local"},
			Help: "index: confirmed by a round of heartbeats; lease: under the leader's lease; log: through the log, like a write; local: may be stale",
		},
		{Name: "lease", Default: "2", Help: "ticks for which a lease is granted"},
		{Name: "drift", Default: "1%", Help: "how much the rate of any clock may be off without breaking a lease, such as 1% or 200ppm"},
		{Name: "electionTimeout", Default: "5", Help: "ticks of silence after which a leader is presumed dead"},
		{Name: "prevote", Default: "on", SwarmValues: []string{"off"}, Choices: onOff, Help: "before trying to lead, ask whether a quorum has lost its leader, too"},
		{Name: "backoff", Default: "on", SwarmValues: []string{"off"}, Choices: onOff, Help: "wait longer after each failed attempt to lead"},
		{
			Name: "proposers", Default: "leader", Choices: []string{"leader", "all"},
			Help: "all: a node that receives a command tries to lead, as in the Synod protocol; leader: it forwards the command to the leader",
		},
		{Name: "slots", Default: "0", Fixed: true, Help: "the last slot; 1 is single-decree Paxos, 0 means no limit"},
		{Name: "alpha", Default: "64", Fixed: true, SwarmValues: []string{"1", "5"}, Help: "slots between a change of members and its effect; also how many may be in progress"},
		{Name: "batch", Default: "64", SwarmValues: []string{"1"}, Help: "maximum number of commands in a message"},
		{Name: "pipeline", Default: "8", SwarmValues: []string{"1"}, Help: "batches in progress at which commands wait for a reply or for the next heartbeat"},
		{Name: "q1", Default: "majority", Fixed: true, Help: "promises that make a quorum: majority or a number"},
		{Name: "q2", Default: "majority", Fixed: true, Help: "votes that choose a value: majority or a number; q1 + q2 > members"},
		{Name: "snapshot", Default: "1000", SwarmValues: []string{"3"}, Help: "slots between two snapshots; more if the data is large"},
		{Name: "retain", Default: "200", SwarmValues: []string{"0"}, Help: "slots that the log keeps before a snapshot, for nodes that lag behind"},
		{Name: "part", Default: "65536", SwarmValues: []string{"100"}, Help: "size in bytes of the parts in which a snapshot is sent"},
		{Name: "session", Default: "0", SwarmValues: []string{"5"}, Help: "ticks after which the session of a silent client ends; 0: never"},
	}
}

// canProgress reports whether a cluster with these parameters is expected to keep choosing values.
// That is so if the healthy members form a quorum for both phases and the number of slots is
// unlimited.
func canProgress(parameters map[string]string, members, healthy []protocols.NodeID) bool {
	r := &protocols.ParameterReader{Parameters: parameters}
	n := len(members)
	return parameters["slots"] == "0" && len(healthy) >= max(quorumSize(readQuorumSize(r, "q1"), n), quorumSize(readQuorumSize(r, "q2"), n))
}

// latencies returns the minimum of each timeout parameter, by name, as a multiple of the commit
// latency (a round trip plus two fsyncs). With shorter timeouts, even a healthy cluster may lose
// its leader or its sessions. An election needs two commit latencies, because the ballot is written
// to the candidate's disk and then to the acceptors'. The result is nil if the parameters let every
// node propose or turn backoff off, because no timeout then keeps the leader stable.
func latencies(parameters map[string]string) map[string]int {
	if parameters["proposers"] == "all" || parameters["backoff"] == "off" {
		return nil
	}
	all := map[string]int{"electionTimeout": 2}
	if parameters["session"] != "0" {
		all["session"] = 3
	}
	return all
}

// maxNodes is the largest cluster size, because sets of nodes are 64-bit bit sets.
const maxNodes = 64

// newNode returns a Paxos node for config, or an error if a parameter is invalid.
func newNode(config protocols.Config) (protocols.Node, error) {
	r := config.ReadParameters(parameters())
	r.Require(r.Tick >= 2, "tick is %v, which cannot be halved", r.Tick)
	r.Require(len(r.Nodes) <= maxNodes, "%d nodes are more than %d", len(r.Nodes), maxNodes)
	n := &Node{
		Self: r.Self, Nodes: slices.Clone(r.Nodes), Position: slices.Index(r.Nodes, r.Self), Options: readOptions(r),
		Disks: make([]uint64, len(r.Nodes)), Sessions: kv.SessionsFromConfig(r),
	}
	if problem := n.Options.quorumProblem(len(r.Voters())); problem != "" {
		name := "q1"
		other := "q2"
		if n.Options.Q1 == 0 { // a majority alone fits
			name, other = other, name
		}
		r.Fail(name, fmt.Sprintf("a size that fits %s=%s and the members %v: %s", other, r.Parameters[other], r.Voters(), problem), other)
	}
	if r.Err != nil {
		return nil, r.Err
	}
	n.Writes = pending.Writes{Timeout: n.Options.electionTimeout(), WaitMax: n.Options.electionTimeout(), Nodes: len(n.Nodes)}
	n.Configurations = []Configuration{n.newConfiguration(1, 0, r.Voters())}
	return n, nil
}

// readQuorumSize parses the named parameter, which sets the quorum size of phase 1 ("q1") or phase
// 2 ("q2"). It returns 0 for the value "majority".
func readQuorumSize(r *protocols.ParameterReader, name string) int {
	if r.Parameters[name] == "majority" {
		return 0
	}
	value, err := strconv.ParseUint(r.Parameters[name], 10, 8)
	if err != nil || value == 0 {
		r.Fail(name, "majority or a number of members from 1")
	}
	return int(value)
}

// readOptions parses the parameters into Options. Errors are recorded in r.
func readOptions(r *protocols.ParameterReader) Options {
	value := r.Parameters
	const many = 1 << 30
	o := Options{
		Tick:               r.Tick,
		ElectionTimeout:    2 * r.Between("electionTimeout", 1, 65535),
		PreVote:            value["prevote"] == "on",
		Backoff:            value["backoff"] == "on",
		AllPropose:         value["proposers"] == "all",
		MaxSlot:            r.Between("slots", 0, many),
		Alpha:              r.Between("alpha", 1, many),
		MaxBatchSize:       int(r.Between("batch", 1, many)),
		MaxBatchesInFlight: int(r.Between("pipeline", 1, many)),
		Q1:                 readQuorumSize(r, "q1"),
		Q2:                 readQuorumSize(r, "q2"),
		Reads:              map[string]ReadMode{"log": ReadLog, "index": ReadByIndex, "lease": ReadLease, "local": ReadLocal}[value["reads"]],
		GranterLease:       r.Tick * time.Duration(r.Between("lease", 1, 65535)),
		SnapshotInterval:   r.Between("snapshot", 1, many),
		RetainedSlots:      r.Between("retain", 0, many),
		SnapshotPartBytes:  int(r.Between("part", 64, many)),
		SessionTimeout:     2 * r.Between("session", 0, many),
	}
	const million = 1_000_000
	driftPPM := time.Duration(math.Round(float64(r.Percent("drift") * 10_000)))
	o.HolderLease = o.GranterLease / (million + driftPPM) * (million - driftPPM)
	o.GrantDurationMax = o.GranterLease / max(million-driftPPM, 1) * (million + driftPPM)
	return o
}

// messages lists the types of message between nodes.
var messages = wire.Messages{
	{"paxos.Forward", Forward{}},
	{"paxos.Handover", Handover{}},
	{"paxos.Prepare", Prepare{}},
	{"paxos.Promise", Promise{}},
	{"paxos.Reject", Reject{}},
	{"paxos.Accept", Accept{}},
	{"paxos.Accepted", Accepted{}},
	{"paxos.Commit", Commit{}},
	{"paxos.Heartbeat", Heartbeat{}},
	{"paxos.HeartbeatReply", HeartbeatReply{}},
	{"paxos.PreVote", PreVote{}},
	{"paxos.PreVoteReply", PreVoteReply{}},
	{"paxos.LearnRequest", LearnRequest{}},
	{"paxos.Learn", Learn{}},
	{"paxos.SnapshotRequest", SnapshotRequest{}},
	{"paxos.SnapshotPart", SnapshotPart{}},
	{"paxos.Probe", Probe{}},
	{"paxos.ProbeReply", ProbeReply{}},
	{"paxos.StillReceiving", StillReceiving{}},
	{"paxos.ReadIndex", ReadIndex{}},
	{"paxos.ReadIndexReply", ReadIndexReply{}},
}

// types returns the types of the messages and records, by their names on the wire.
func types() protocols.Types {
	return kv.Types().With(messages.Types(), protocols.Types{
		"paxos.Node":        (*Node)(nil),
		"paxos.Command":     Command{},
		"paxos.Noop":        Noop{},
		"paxos.Readmission": Readmission{},
		"paxos.Vote":        Vote{},
		"paxos.Meta":        Meta{},
		"paxos.Snapshot":    Snapshot{},
	})
}
