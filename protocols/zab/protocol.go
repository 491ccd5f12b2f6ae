package zab

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/machine"
	"quorumlab/protocols/mutant"
)

// Protocol describes Zab to the drivers.
func Protocol() protocols.Protocol {
	return protocols.Protocol{
		Name:     "zab",
		Summary:  "ZooKeeper's atomic broadcast: elect, discover, synchronize, broadcast",
		Links:    protocols.Stream,
		Learners: true, Reconfigures: true,
		Parameters: parameters(),
		Types: append(machine.Types(),
			(*Node)(nil), Transaction{}, Meta{}, Snapshot{}, protocols.Reconfigure{}, protocols.TransferLeadership{}, []protocols.NodeID{},
			// In Stable.Waiting:
			protocols.Append{}, protocols.SetMeta{}, protocols.CutTail{}, protocols.SaveSnapshot{},
			Notification{}, FollowerInfo{}, ObserverInfo{}, LeaderInfo{}, AckEpoch{}, Close{},
			Diff{}, Trunc{}, Snap{}, SnapPart{}, SnapNext{}, NewLeader{}, AckNewLeader{}, Mend{}, Missing{}, RollCall{}, UpToDate{},
			Propose{}, Ack{}, Commit{}, CommitAndActivate{}, Inform{}, InformAndActivate{}, HandOver{},
			Request{}, Refused{}, Ping{}, Pong{}, Touch{}, ReadIndex{}, ReadIndexReply{}),
		New:        newNode,
		Rare:       []protocols.NoteKind{protocols.Configured, HandingOver, Mended, protocols.Resumed},
		Glance:     []string{"role=Role", "epoch=CurrentEpoch", "committed=History.Committed()", "last zxid=History.Last()", "promised=AcceptedEpoch", "phase=Phase"},
		Milestones: milestones(),
		Invariants: protocols.Shared(
			"zab-integrity", "zab-total-order", "zab-agreement", "local-primary-order", "global-primary-order",
			"primary-integrity", "prefix", "durability", "force-order", "one-leader-an-epoch", "epoch-established-once",
			"snapshot", "exactly-once",
		),
		// Two transactions, a crash with its restart, and a message lost by a break. Two timers
		// end an election without the node that is down, so its log may end with what the
		// others never had (TRUNC).
		World:   protocols.Settings("asks=writes operations=2 crashes=1 breaks=1 idle=2 losses=1 edits=1"),
		Mutants: mutant.Of[zoo](),
		Contenders: []protocols.Contender{{
			ID: "zab", Title: "Zab",
			About: "Reads are confirmed by a quorum (sync).",
		}},
		// A leader drops a follower that does not have its proposals on disk within syncLimit.
		// Half a second is too short for a real disk with a snapshot or megabytes to write. A
		// leader that is killed is missed at once, whatever the limit.
		Served: protocols.Settings("syncLimit=20 resume=off"),
	}
}

// milestones are the roles, the synchronization methods and the reasons to look again that
// faults alone lead to. Two reasons are left out because no sweep has reached them yet: a
// follower accepted a higher epoch than its leader's, or the leader's epoch is behind the
// one it accepted. This package's tests cover both.
func milestones() []protocols.Milestone {
	return slices.Concat(
		protocols.Milestones(Elected, protocols.Leading, protocols.Broadcast, protocols.Delivered, protocols.Restored, protocols.Halted, protocols.Lost),
		protocols.Role.With(Looking.String(), FollowingLeader.String(), LeadingFollowers.String()),
		protocols.Synchronized.With(howDiff, howTrunc, howTruncDiff, howSnap),
		Left.With("no quorum within initLimit", "no contact to a quorum within syncLimit", "the leader was not heard in time",
			"the link to the leader broke", "the leader closed the connection", "too few followers are connected"),
	)
}

func parameters() []protocols.Parameter {
	return []protocols.Parameter{
		{
			Name: "reads", Default: "sync", Choices: []string{"sync", "local"},
			Help: "sync: linearizable, confirmed by a quorum; local: from the node's own state, may be stale",
		},
		{Name: "syncLimit", Default: "5", Help: "ticks without contact after which a leader or follower gives up"},
		{Name: "initLimit", Default: "10", Help: "ticks that discovery and synchronization may take"},
		{
			Name: "finalizeWait", Default: "tick",
			Help: "how long a node with a quorum of votes waits for a better one: \"tick\" or a duration such as 20ms",
		},
		{Name: "counterMax", Default: "4294967295", Varied: []string{"5"}, Help: "transactions in an epoch before its leader hands over to the next epoch"},
		{Name: "snapCount", Default: "10000", Varied: []string{"3"}, Help: "maximum number of transactions between two snapshots of a node; 0: no snapshots"},
		{Name: "commitLogCount", Default: "500", Varied: []string{"1"}, Help: "transactions before a snapshot that the log keeps for nodes that lag behind"},
		{Name: "sessionTimeout", Default: "600", Varied: []string{"5"}, Help: "ticks after which the session of a silent client ends; 0: never"},
		{Name: "snapChunk", Default: "65536", Varied: []string{"128"}, Help: "size in bytes of the parts in which a snapshot is sent (SNAP)"},
		protocols.ResumeParameter(),
	}
}

func newNode(config protocols.Config) (protocols.Node, error) {
	options, err := optionsOf(config)
	switch {
	case err != nil:
		return nil, err
	case config.Tick < 2:
		return nil, fmt.Errorf("tick is %v, which cannot be halved", config.Tick)
	case config.Machine == nil:
		return nil, fmt.Errorf("a state machine is needed")
	}
	members := config.Voters()
	if why := wrongMembers(members, config.Nodes); why != "" {
		return nil, fmt.Errorf("the members %v %s", members, why)
	}
	n := &Node{
		Self: config.Self, Nodes: slices.Clone(config.Nodes), Position: slices.Index(config.Nodes, config.Self), Options: options,
		Disks: slices.Repeat([]Disk{unknownDisk}, len(config.Nodes)), Parked: make([]FollowerInfo, len(config.Nodes)),
		Sessions: *machine.New(config.Machine),
	}
	n.Active = n.electorate(Configuration{Members: slices.Clone(members)})
	return n, nil
}

// wrongMembers returns what is wrong with the members of a configuration, or "".
func wrongMembers(members, nodes []protocols.NodeID) string {
	switch {
	case len(members) == 0:
		return "are none"
	case !protocols.Growing(members):
		return "are not in increasing order"
	case slices.ContainsFunc(members, func(id protocols.NodeID) bool { return !slices.Contains(nodes, id) }):
		return "are not all among the nodes"
	}
	return ""
}

func optionsOf(config protocols.Config) (Options, error) {
	const most = 1 << 30
	r := config.Read(parameters())
	options := Options{
		Tick:           config.Tick,
		SyncLimit:      ticksOf(r, "syncLimit"),
		InitLimit:      ticksOf(r, "initLimit"),
		FinalizeWait:   config.Tick,
		LocalReads:     config.Parameters["reads"] == "local",
		Resume:         config.Parameters["resume"] == "on",
		CounterMax:     uint32(r.Between("counterMax", 1, math.MaxUint32)),
		SnapCount:      r.Between("snapCount", 0, most),
		CommitLogCount: r.Between("commitLogCount", 0, most),
		SnapChunk:      int(r.Between("snapChunk", 128, most)),
		SnapWindow:     snapWindow,
		SessionTimeout: r.Between("sessionTimeout", 0, most),
	}
	if wait := config.Parameters["finalizeWait"]; wait != "tick" {
		var err error
		options.FinalizeWait, err = time.ParseDuration(wait)
		if err != nil || options.FinalizeWait < 0 {
			r.Fail("finalizeWait", "tick or a duration such as 20ms")
		}
	}
	return options, r.Err
}

func ticksOf(r *protocols.Reader, name string) uint64 {
	ticks, err := strconv.ParseUint(r.Parameters[name], 10, 16)
	if err != nil || ticks == 0 {
		r.Fail(name, "a number of ticks from 1 to 65535")
	}
	return ticks
}
