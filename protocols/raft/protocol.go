package raft

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/pending"
	"quorumlab/protocols/internal/wire"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/mutant"
	"quorumlab/protocols/support/grayfailure"
	"quorumlab/protocols/support/steprule"
)

// Protocol returns the description of Raft that the simulator, the model checker and the server
// run.
func Protocol() protocols.Protocol {
	return protocols.Protocol{
		Name:                "raft",
		Summary:             "Raft: an elected leader replicates its log; snapshots, membership changes, linearizable reads",
		Links:               protocols.Datagram,
		Parameters:          parameters(),
		New:                 newNode,
		SupportsLearners:    true,
		SupportsReconfigure: true,
		Types: kv.Types().With(messages.Types(), protocols.Types{
			"raft.Node":          (*Node)(nil),
			"raft.Meta":          Meta{},
			"raft.Entry":         Entry{},
			"raft.Snapshot":      Snapshot{},
			"raft.Noop":          Noop{},
			"raft.Command":       Command{},
			"raft.Configuration": Configuration{},
			"raft.Position":      Position{},
		}),
		Timeouts: protocols.Timeouts{Failure: "electionTimeout", Latencies: latencies, CountsBytes: true},
		// Replies to heartbeats wait for the disk, and a real one can stall for half a second.
		ServerDefaults: protocols.ParseSettings("electionTimeout=10"),
		Lab: protocols.Lab{
			SummaryFields: []string{"role=Role", "term=Meta.Term", "log=Log.Entries", "commit=CommitIndex", "voted=Meta.VotedFor.Node"},
			Invariants: slices.Concat(steprule.Invariants(), invariants(), protocols.StandardInvariants(
				"prefix", "durability", "force-order", "snapshot", "exactly-once", "lease")),
			Milestones: slices.Concat(
				protocols.Role.Milestones(Follower.String(), PreCandidate.String(), Candidate.String(), Leader.String()),
				protocols.Milestones(Elected, Appended, Committed, protocols.Leading, protocols.Broadcast, protocols.Delivered),
				protocols.Milestones(protocols.Restored, protocols.MembershipChanged, protocols.VotesLost, protocols.LeaseAcquired, protocols.LeaseExpired),
				protocols.Synchronized.Milestones(syncedBySnapshot, syncedByRepair), SteppedDown.Milestones(reasonNoQuorum, reasonTransfer),
			),
			OtherNotes: []protocols.NoteKind{protocols.Halted, grayfailure.DiskStalled, grayfailure.DiskRecovered, grayfailure.GivingWay},
			// The general model covers a write and a read in a cluster with a leader, an election
			// at any moment, and a crash that may lose the disk.
			CheckBounds:         protocols.ParseSettings("start=leader links=stream prevote=off operations=2 fires=election timers=1 crashes=1 losses=1 edits=1"),
			CheckModels:         checkModels(),
			DeepCheckModels:     deepCheckModels(),
			Settings:            []string{"reads", "prevote"},
			SweepValues:         sweepValues(),
			SweepTransferValues: map[string]string{"chunk": "100 300"},
			Guarantees:          guarantees,
			Messages:            messages.Values(),
			Blackboard:          blackboard(),
			Mutants:             mutant.Of[mutantList](),
			Variants: []protocols.Variant{{
				ID: "raft", Title: "Raft", CAP: "CP", Description: "Reads are confirmed by a round of heartbeats (read index).",
			}},
		},
	}
}

// messages lists the types of message between nodes.
var messages = wire.Messages{
	{"raft.PreVote", PreVote{}},
	{"raft.PreVoteReply", PreVoteReply{}},
	{"raft.RequestVote", RequestVote{}},
	{"raft.Vote", Vote{}},
	{"raft.TimeoutNow", TimeoutNow{}},
	{"raft.AppendEntries", AppendEntries{}},
	{"raft.AppendReply", AppendReply{}},
	{"raft.Arrival", Arrival{}},
	{"raft.InstallSnapshot", InstallSnapshot{}},
	{"raft.SnapshotReply", SnapshotReply{}},
	{"raft.StaleTerm", StaleTerm{}},
	{"raft.Forward", Forward{}},
	{"raft.StillReceiving", StillReceiving{}},
	{"raft.ReadIndex", ReadIndex{}},
	{"raft.ReadIndexReply", ReadIndexReply{}},
	{"raft.RepairRequest", RepairRequest{}},
	{"raft.RepairReply", RepairReply{}},
	{"raft.RepairChunk", RepairChunk{}},
}

// checkModels lists the small models that `check raft` explores.
func checkModels() []protocols.CheckModel {
	const oneCrash = "rules=on losses=0 edits=0 "
	newMembers := []string{string(protocols.MembershipChanged)}
	newLeader := []string{string(protocols.Leading)}
	return []protocols.CheckModel{
		{Name: "crashes", Bounds: "rules=on losses=0 edits=0", Situations: newLeader},
		{Name: "lost-disks", Bounds: "rules=on operations=1 edits=0", Situations: newLeader},
		{Name: "elections", Bounds: "rules=on start=rest operations=1 asks=writes contacts=own timers=2 crashes=0 losses=0 edits=0 prevote=on", Situations: newLeader},
		{Name: "reads", Bounds: "rules=on clients=2 operations=1 asks=sides contacts=own crashes=0 losses=0 edits=0", Situations: newLeader},
		{Name: "reads-at-the-old-leader", Bounds: "rules=on clients=2 operations=1 asks=sides contacts=back crashes=0 losses=0 edits=0", Situations: newLeader},
		{
			Name:       "leases",
			Bounds:     "rules=on reads=lease electionTimeout=2 clients=2 operations=1 asks=parts contacts=back ticks=2 skew=1% crashes=0 losses=0 edits=0",
			Situations: newLeader,
		},
		{Name: "membership", Bounds: "rules=on operations=1 contacts=own changes=1 crashes=0 losses=0 edits=0", Situations: []string{string(protocols.MembershipChanged)}},
		{Name: "snapshots", Bounds: "rules=on asks=writes snapshot=1 retain=0 disks=any timers=0 losses=0 edits=1", Situations: []string{string(protocols.Restored)}},
		{Name: "small-batches", Bounds: "rules=on operations=1 batch=1 pipeline=1 timers=2 crashes=0 losses=0 edits=0", Situations: newLeader},
		{
			Name:       "single-server-changes",
			Bounds:     "rules=on start=rest membership=single clients=0 changes=2 crashes=0 losses=0 edits=0",
			Situations: []string{string(protocols.MembershipChanged)},
		},
		{Name: "damaged-logs", Bounds: "rules=on operations=1 damage=1 timers=0 idle=1 losses=0 edits=0", Situations: newLeader},
		{Name: "long-logs", Bounds: "rules=on asks=writes operations=8 hints=all timers=0 idle=1 losses=0 edits=0", Situations: newLeader},
		{Name: "pre-votes-and-crashes", Bounds: oneCrash + "start=rest prevote=on operations=1 asks=writes reads=local batch=1 pipeline=1", Situations: newLeader},
		{Name: "leases-and-crashes", Bounds: oneCrash + "reads=lease electionTimeout=2 operations=1 ticks=2 timers=0"},
		{Name: "joint-changes-and-crashes", Bounds: oneCrash + "clients=0 changes=1 timers=0", Situations: newMembers},
		{Name: "single-changes-and-crashes", Bounds: oneCrash + "clients=0 changes=1 timers=0 membership=single", Situations: newMembers},
	}
}

// deepCheckModels lists the larger models that `check raft --deep` adds.
func deepCheckModels() []protocols.CheckModel {
	newLeader := []string{string(protocols.Leading)}
	return []protocols.CheckModel{
		{Name: "three-elections", Bounds: "rules=on operations=1 batch=1 pipeline=1 timers=3 crashes=0 losses=0 edits=0", Situations: newLeader},
		{Name: "two-crashes", Bounds: "rules=on operations=1 crashes=2 losses=0 edits=0", Situations: newLeader},
		{Name: "membership-and-crashes", Bounds: "rules=on clients=0 changes=1 losses=0 edits=0", Situations: []string{string(protocols.MembershipChanged), "leading"}},
	}
}

// parameters returns Raft's parameters.
func parameters() []protocols.Parameter {
	return []protocols.Parameter{
		{
			Name: "reads", Default: "index", TimingDependency: map[string]string{"lease": "electionTimeout"}, Choices: []string{"index", "lease", "local"},
			Help: "index: confirmed by a round of heartbeats; lease: under the leader's lease; local: may be stale",
		},
		{Name: "drift", Default: "1%", Help: "maximum clock drift that leases tolerate"},
		{Name: "electionTimeout", Default: "5", Help: "minimum ticks without a leader before an election; the timeout is random, up to twice as long"},
		{
			Name: "prevote", Default: "on", Choices: []string{"on", "off"}, SwarmValues: []string{"off"},
			Help: "before starting an election, ask whether a quorum would vote",
		},
		{
			Name: "membership", Default: "joint", Choices: []string{"joint", "single"}, SwarmValues: []string{"single"},
			Help: "joint: every change of members goes through a joint configuration; single: adding or removing one server takes a single entry",
		},
		{Name: "batch", Default: "64", SwarmValues: []string{"1"}, Help: "maximum number of entries in a message"},
		{Name: "pipeline", Default: "8", SwarmValues: []string{"1"}, Help: "unacknowledged batches at which entries wait for a reply or for the next heartbeat"},
		{Name: "snapshot", Default: "10000", SwarmValues: []string{"3"}, Help: "entries between two snapshots; more if the data is large"},
		{Name: "retain", Default: "500", SwarmValues: []string{"0"}, Help: "entries before a snapshot that stay in memory, for followers that lag behind"},
		{Name: "chunk", Default: "65536", SwarmValues: []string{"100"}, Help: "size in bytes of the chunks in which a snapshot is sent"},
	}
}

// latencies returns the lowest workable value of the parameter "electionTimeout", in a map under
// that name. The unit is the commit latency (a round trip plus two fsyncs). With a shorter timeout,
// even a healthy cluster may lose its leader. An election needs two commit latencies, because the
// vote is written to the candidate's disk and then to the voters'.
func latencies(map[string]string) map[string]int { return map[string]int{"electionTimeout": 2} }

// Options holds the parsed protocol parameters of a Node.
type Options struct {
	// Tick is the time between two heartbeats.
	Tick time.Duration
	// ElectionTicks is the shortest election timeout, in ticks.
	ElectionTicks uint64
	// Lease is how long a leader may answer reads on its own after it has sent a heartbeat that a
	// quorum answers. Zero disables read leases.
	Lease time.Duration
	// PreVote makes a node check that it could win before it starts an election (Raft thesis,
	// section 9.6).
	PreVote bool
	// SingleChanges lets the leader add or remove one server without a joint configuration.
	SingleChanges bool
	// LocalReads makes the node answer reads from its own state, which may be stale.
	LocalReads bool
	// MaxBatchEntries is the maximum number of entries in one AppendEntries.
	MaxBatchEntries int
	// MaxInFlight is the maximum number of unacknowledged batches that a follower has been sent since the last heartbeat.
	MaxInFlight int
	// ChunkBytes is the size of the chunks in which a snapshot is sent.
	ChunkBytes int
	// SnapshotEntries is the number of entries between two snapshots.
	SnapshotEntries uint64
	// RetainEntries is the number of entries before a snapshot that stay in memory for lagging
	// followers.
	RetainEntries uint64
}

// electionTimeout returns the shortest election timeout as a duration.
func (o *Options) electionTimeout() time.Duration { return time.Duration(o.ElectionTicks) * o.Tick }

// parseOptions reads Raft's parameters, and records any error in r.
func parseOptions(r *protocols.ParameterReader) Options {
	value := r.Parameters
	o := Options{
		Tick: r.Tick, ElectionTicks: r.Between("electionTimeout", 2, 65535),
		PreVote: value["prevote"] == "on", SingleChanges: value["membership"] == "single", LocalReads: value["reads"] == "local",
		MaxBatchEntries: int(r.Between("batch", 1, 1<<15)), MaxInFlight: int(r.Between("pipeline", 1, 1<<15)), ChunkBytes: int(r.Number("chunk", 64)),
		SnapshotEntries: r.Number("snapshot", 1), RetainEntries: r.Number("retain", 0),
	}
	if drift := r.Percent("drift"); value["reads"] == "lease" {
		o.Lease = time.Duration(float64(o.electionTimeout()) * (100 - drift) / (100 + drift))
	}
	return o
}

// newNode creates a Raft node. It returns an error if config or a parameter is invalid.
func newNode(config protocols.Config) (protocols.Node, error) {
	r := config.ReadParameters(parameters())
	n := &Node{
		Self: Server{Node: r.Self}, Nodes: slices.Clone(r.Nodes), Options: parseOptions(r),
		Sessions: kv.SessionsFromConfig(r), Configurations: make([]Configuration, 1),
	}
	timeout := n.Options.electionTimeout()
	n.Writes = pending.Writes{Timeout: timeout, WaitMax: 2 * timeout, Nodes: len(n.Nodes)}
	for _, id := range r.Voters() {
		n.Configurations[0].Voters = append(n.Configurations[0].Voters, Server{Node: id})
	}
	return r.Result(n)
}
