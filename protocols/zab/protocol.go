package zab

import (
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

// Protocol returns the description of Zab that the simulator, the model checker and the server run.
func Protocol() protocols.Protocol {
	return protocols.Protocol{
		Name:                "zab",
		Summary:             "ZooKeeper's atomic broadcast: elect, discover, synchronize, broadcast",
		Links:               protocols.Stream,
		SupportsLearners:    true,
		SupportsReconfigure: true,
		SupportsNewNodes:    true,
		Parameters:          parameters(),
		Types:               stableTypes(),
		New:                 newNode,
		Timeouts:            protocols.Timeouts{Failure: "syncLimit", Join: "initLimit", Latencies: latencies, CountsBytes: true},
		// Half a second is too short for a real node that writes a snapshot or megabytes of log. The
		// death of a leader's process is noticed at once, whatever the limit.
		ServerDefaults: protocols.ParseSettings("syncLimit=20 initLimit=40 snapChunk=65536"),
		Lab: protocols.Lab{
			OtherNotes:    []protocols.NoteKind{protocols.MembershipChanged, protocols.TransferringLeadership, LogRepaired, protocols.Diverged, grayfailure.DiskStalled, grayfailure.DiskRecovered, grayfailure.GivingWay},
			SummaryFields: []string{"role=Role", "epoch=CurrentEpoch", "committed=History.Committed()", "last zxid=History.Last()", "promised=AcceptedEpoch", "phase=Phase"},
			Milestones:    milestones(),
			Invariants: append(steprule.Invariants(
				steprule.Recovery, steprule.StaleMessage, steprule.Monotonic, steprule.Election, steprule.Membership,
				steprule.CommitQuorum, steprule.CommitProgress, steprule.ReadQuorum,
			), protocols.StandardInvariants(
				"zab-integrity", "zab-total-order", "zab-agreement", "local-primary-order", "global-primary-order",
				"primary-integrity", "prefix", "durability", "force-order", "one-leader-an-epoch", "epoch-established-once",
				"snapshot", "exactly-once",
			)...),
			// The general model covers two transactions, a crash with its restart, and a broken
			// connection. Two timers let an election end without the crashed node, whose log may
			// then end with a transaction that the others never had (TRUNC).
			CheckBounds:         protocols.ParseSettings("asks=writes operations=2 crashes=1 breaks=1 idle=2 losses=1 edits=1"),
			CheckModels:         checkModels(),
			DeepCheckModels:     deepCheckModels(),
			Settings:            []string{"reads"},
			SweepValues:         sweepValues(),
			SweepTransferValues: map[string]string{"snapChunk": "128", "counterMax": "4294967295"},
			Guarantees:          guarantees,
			Messages:            messages.Values(),
			Blackboard:          blackboard(),
			Mutants:             mutant.Of[mutantList](),
			Variants: []protocols.Variant{{
				ID: "zab", Title: "Zab", CAP: "CP",
				Description: "A quorum confirms each read (sync). ZooKeeper's own sync asks no quorum, so a read after it may be stale (ZOOKEEPER-1675).",
			}, {
				ID: "zab-local", Title: "Zab with local reads", Parameters: "reads: local",
				Description: "Each server answers reads from its own copy for as long as it has a leader, as ZooKeeper does by default.",
			}},
		},
	}
}

// checkModels lists the small models that `check zab` explores.
func checkModels() []protocols.CheckModel {
	const crashInFsync = "rules=on disks=any breaks=0 losses=0 edits=0 "
	newLeader := []string{string(protocols.Leading)}
	return []protocols.CheckModel{
		{Name: "crashes", Bounds: "rules=on disks=any breaks=0 losses=0 edits=0", Situations: newLeader},
		{Name: "broken-connections", Bounds: "rules=on operations=1 losses=0 edits=0", Situations: []string{"stream broke", "leading"}},
		{Name: "lost-disks", Bounds: "rules=on operations=1 breaks=0", Situations: []string{string(protocols.VotesLost)}},
		// The observer remembers the order in which votes arrived, which would multiply the states.
		{Name: "elections", Bounds: "start=boot hints=any clients=0 idle=0 fires=finalize timers=2 crashes=0 breaks=0 losses=0 edits=0", Situations: newLeader},
		{Name: "reads", Bounds: "rules=on asks=sides clients=2 operations=1 crashes=0 losses=0 edits=0", Situations: []string{"received zab.ReadIndexReply"}},
		{Name: "membership", Bounds: "rules=on operations=1 changes=1 crashes=0 losses=0 edits=0", Situations: []string{string(protocols.MembershipChanged)}},
		{Name: "snapshots", Bounds: "rules=on snapCount=1 commitLogCount=1 breaks=0 losses=0 edits=0", Situations: []string{"received zab.Snap"}},
		{Name: "rollover", Bounds: "rules=on counterMax=1 clients=2 operations=1 crashes=0 breaks=0 losses=0 edits=0", Situations: newLeader},
		{Name: "membership-and-snapshots", Bounds: "rules=on operations=1 changes=1 snapCount=1 commitLogCount=0 crashes=0 losses=0 edits=0", Situations: []string{string(protocols.MembershipChanged), "received zab.Snap"}},
		{Name: "damaged-logs", Bounds: "rules=on operations=1 damage=1 breaks=0 losses=0 edits=0", Situations: newLeader},
		{Name: "long-logs", Bounds: "rules=on operations=8 hints=all breaks=0 losses=0 edits=0", Situations: newLeader},
		// These have the other settings and sizes of a quorum, each with a crash during an fsync.
		{Name: "observer-crashes", Bounds: crashInFsync + "nodes=2 members=1 snapCount=1 commitLogCount=0", Situations: []string{"received zab.Inform", "received zab.Snap"}},
		{Name: "growth-crashes", Bounds: crashInFsync + "nodes=2 members=1 changes=1 operations=1", Situations: []string{string(protocols.MembershipChanged)}},
		{Name: "rollover-crashes", Bounds: crashInFsync + "nodes=2 counterMax=1", Situations: []string{"received zab.HandOver"}},
		// Local reads are linearizable only if there is one node.
		{Name: "local-reads", Bounds: crashInFsync + "nodes=1 reads=local asks=sides clients=2", Situations: newLeader},
	}
}

// deepCheckModels lists the larger models that `check zab --deep` adds.
func deepCheckModels() []protocols.CheckModel {
	newLeader := []string{string(protocols.Leading)}
	return []protocols.CheckModel{
		{Name: "membership-and-crashes", Bounds: "rules=on operations=1 changes=1 breaks=0 losses=0 edits=0", Situations: []string{string(protocols.MembershipChanged), "leading"}},
		{Name: "two-crashes", Bounds: "rules=on crashes=2 breaks=0 losses=0 edits=0", Situations: newLeader},
		{Name: "mixed-faults", Bounds: "rules=on", Situations: []string{"stream broke", string(protocols.VotesLost)}},
	}
}

// messages lists the types of message between nodes.
var messages = wire.Messages{
	{"zab.Notification", Notification{}},
	{"zab.FollowerInfo", FollowerInfo{}},
	{"zab.ObserverInfo", ObserverInfo{}},
	{"zab.LeaderInfo", LeaderInfo{}},
	{"zab.AckEpoch", AckEpoch{}},
	{"zab.Close", Close{}},
	{"zab.Diff", Diff{}},
	{"zab.Trunc", Trunc{}},
	{"zab.Snap", Snap{}},
	{"zab.SnapPart", SnapPart{}},
	{"zab.SnapNext", SnapNext{}},
	{"zab.NewLeader", NewLeader{}},
	{"zab.AckNewLeader", AckNewLeader{}},
	{"zab.UpToDate", UpToDate{}},
	{"zab.RepairRequest", RepairRequest{}},
	{"zab.RepairReply", RepairReply{}},
	{"zab.Propose", Propose{}},
	{"zab.Ack", Ack{}},
	{"zab.Commit", Commit{}},
	{"zab.CommitAndActivate", CommitAndActivate{}},
	{"zab.Inform", Inform{}},
	{"zab.InformAndActivate", InformAndActivate{}},
	{"zab.HandOver", HandOver{}},
	{"zab.Request", Request{}},
	{"zab.RequestRefused", RequestRefused{}},
	{"zab.Ping", Ping{}},
	{"zab.Pong", Pong{}},
	{"zab.Touch", Touch{}},
	{"zab.StillReceiving", StillReceiving{}},
	{"zab.ReadIndex", ReadIndex{}},
	{"zab.ReadIndexReply", ReadIndexReply{}},
}

// stableTypes returns the types that Zab sends or stores, by their names on the wire and on disk.
func stableTypes() protocols.Types {
	return kv.Types().With(messages.Types(), protocols.Types{
		"zab.Node":        (*Node)(nil),
		"zab.Transaction": Transaction{},
		"zab.Meta":        Meta{},
		"zab.Snapshot":    Snapshot{},
	})
}

// milestones returns the events that a batch of simulations with random faults should reach at
// least once, as a measure of coverage: each role, each synchronization mode and the reasons to
// start an election. It omits elections caused by a follower whose acceptedEpoch is above the
// leader's epoch. No simulation has reached those yet; this package's tests cover them.
func milestones() []protocols.Milestone {
	return slices.Concat(
		protocols.Milestones(Elected, protocols.Leading, protocols.Broadcast, protocols.Delivered, protocols.Restored, protocols.Halted, protocols.VotesLost),
		protocols.Role.Milestones(Looking.String(), FollowingLeader.String(), LeadingFollowers.String()),
		protocols.Synchronized.Milestones(syncDiff, syncTrunc, syncTruncDiff, syncSnap),
		RoleAbandoned.Milestones("no quorum has joined in time", "no contact to a quorum within syncLimit", "the leader was not heard in time",
			"the link to the leader broke", "the leader closed the connection", "too few followers are connected"),
	)
}

// parameters returns Zab's parameters. Where ZooKeeper has the same setting, the name is
// ZooKeeper's.
func parameters() []protocols.Parameter {
	return []protocols.Parameter{
		{
			Name: "reads", Default: "sync", Choices: []string{"sync", "local"},
			Help: "sync: linearizable, confirmed by a quorum; local: from the node's own state, may be stale",
		},
		{Name: "syncLimit", Default: "5", Help: "ticks without contact after which a leader or follower gives up"},
		{Name: "initLimit", Default: "10", Help: "ticks for which the synchronization of a follower may make no progress"},
		{
			Name: "finalizeWait", Default: "tick",
			Help: "how long a node with a quorum of votes waits for a better one: \"tick\" or a duration such as 20ms",
		},
		{Name: "counterMax", Default: "4294967295", SwarmValues: []string{"5"}, Help: "maximum number of transactions in an epoch; the leader then starts a new epoch"},
		{Name: "snapCount", Default: "10000", SwarmValues: []string{"3"}, Help: "maximum number of transactions between two snapshots of a node; 0: no snapshots"},
		{Name: "commitLogCount", Default: "500", SwarmValues: []string{"1"}, Help: "transactions before a snapshot that the log keeps for nodes that lag behind"},
		{Name: "sessionTimeout", Default: "600", SwarmValues: []string{"5"}, Help: "ticks after which the session of a silent client ends; 0: never"},
		{Name: "snapChunk", Default: "16384", SwarmValues: []string{"128"}, Help: "size in bytes of the parts in which a snapshot is sent (SNAP)"},
		{Name: "readWindow", Default: "16", Help: "maximum number of a follower's unanswered requests to confirm reads; further reads share one"},
	}
}

// latencies returns the lowest sensible value of each of Zab's timeout parameters, by name. The
// unit is the commit latency: a round trip plus two fsyncs. With shorter timeouts, even a healthy
// cluster may lose its leader or its sessions. For example, a ping must be answered
// within syncLimit, and discovery and synchronization need three disk writes in a row within
// initLimit.
func latencies(parameters map[string]string) map[string]int {
	all := map[string]int{"syncLimit": 1, "initLimit": 3}
	if parameters["sessionTimeout"] != "0" {
		all["sessionTimeout"] = 3
	}
	return all
}

// newNode creates a Zab node. It returns an error if config or a parameter is invalid.
func newNode(config protocols.Config) (protocols.Node, error) {
	r := config.ReadParameters(parameters())
	r.Require(r.Tick >= 2, "tick is %v, which cannot be halved", r.Tick)
	n := &Node{
		Self: r.Self, Nodes: slices.Clone(r.Nodes), Position: slices.Index(r.Nodes, r.Self), Options: parseOptions(r), Sessions: kv.SessionsFromConfig(r),
		Disks: slices.Repeat([]DiskID{unknownDisk}, len(r.Nodes)), EarlyFollowers: make([]FollowerInfo, len(r.Nodes)),
	}
	timeout := n.Options.syncTimeout()
	n.Writes = pending.Writes{Timeout: timeout, WaitMax: 8 * timeout, Nodes: len(n.Nodes)} // A handover takes several fsyncs.
	n.ActiveConfig = n.newQuorumVerifier(Configuration{Members: slices.Clone(r.Voters())})
	return r.Result(n)
}

// parseOptions reads Zab's parameters, and records any error in r.
func parseOptions(r *protocols.ParameterReader) Options {
	const maxValue = 1 << 30
	options := Options{
		Tick:           r.Tick,
		SyncLimit:      parseTicks(r, "syncLimit"),
		InitLimit:      parseTicks(r, "initLimit"),
		FinalizeWait:   r.Tick,
		LocalReads:     r.Parameters["reads"] == "local",
		CounterMax:     uint32(r.Between("counterMax", 1, math.MaxUint32)),
		SnapCount:      r.Between("snapCount", 0, maxValue),
		CommitLogCount: r.Between("commitLogCount", 0, maxValue),
		SnapChunk:      int(r.Between("snapChunk", 128, maxValue)),
		ReadWindow:     int(r.Between("readWindow", 1, maxValue)),
		SessionTimeout: r.Between("sessionTimeout", 0, maxValue),
	}
	if wait := r.Parameters["finalizeWait"]; wait != "tick" {
		var err error
		options.FinalizeWait, err = time.ParseDuration(wait)
		if err != nil || options.FinalizeWait < 0 {
			r.Fail("finalizeWait", "tick or a duration such as 20ms")
		}
	}
	return options
}

// parseTicks reads the named parameter as a number of ticks from 1 to 65535, and records any error
// in r.
func parseTicks(r *protocols.ParameterReader, name string) uint64 {
	ticks, err := strconv.ParseUint(r.Parameters[name], 10, 16)
	if err != nil || ticks == 0 {
		r.Fail(name, "a number of ticks from 1 to 65535")
	}
	return ticks
}
