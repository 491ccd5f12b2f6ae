package quorumstore

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/mutant"
	"quorumlab/protocols/support/steprule"
)

// These are the allowed values of the parameter "conflicts", which says how concurrent writes are
// resolved, and of the on/off parameters.
const (
	conflictsLogical  = "logical"  // The higher logical timestamp wins.
	conflictsLWW      = "lww"      // The later wall-clock time wins (last writer wins).
	conflictsSiblings = "siblings" // Concurrent versions are all kept.

	on  = "on"
	off = "off"
)

// Protocol returns the description of the quorum store that the simulator, the model checker and
// the server use.
func Protocol() protocols.Protocol {
	return protocols.Protocol{
		Name:       "quorumstore",
		Summary:    "Dynamo-style store: N replicas per key, R answer a read, W store a write",
		Links:      protocols.Datagram,
		Parameters: parameters(),
		Timeouts:   protocols.Timeouts{Latencies: latencies},
		Types: kv.Types().With(protocols.Types{
			"quorumstore.Node":         (*Node)(nil),
			"quorumstore.KeyRecord":    KeyRecord{},
			"quorumstore.HintDeletion": HintDeletion{},
			"quorumstore.Meta":         Meta{},
			"quorumstore.Snapshot":     Snapshot{},
			"quorumstore.Fetch":        Fetch{},
			"quorumstore.FetchReply":   FetchReply{},
			"quorumstore.Store":        Store{},
			"quorumstore.StoreReply":   StoreReply{},
			"quorumstore.Digest":       Digest{},
			"quorumstore.TreesEqual":   TreesEqual{},
			"quorumstore.LeafContents": LeafContents{},
			"quorumstore.LeafRange":    LeafRange{},
		}),
		New: newFromConfig,
		// Last-writer-wins and the age of a tombstone rest on the coordinator's clock.
		ComparesClocks: true,
		Lab: protocols.Lab{
			CanProgress: canProgress,
			CanRepair:   canRepair,
			// The consistency guarantees depend on the parameters, so each scenario names its own.
			// The store has no log order, so the invariants about logs do not apply.
			Invariants: append(steprule.Invariants(
				steprule.Recovery, steprule.CommitQuorum, steprule.CommitProgress, steprule.ReadQuorum,
			), protocols.StandardInvariants("force-order")...),
			SummaryFields: []string{"coordinates=Operations", "hints=Hints"},
			Milestones: append(protocols.Milestones(HintStored, HintDelivered, ReadRepaired, SiblingsRead, protocols.VotesLost),
				protocols.Synchronized.Milestones(textAntiEntropy, textDataRestored)...),
			// The model checker runs a write and two successive reads that overlap it. With --set
			// writeback=off the second read can return an older value than the first.
			CheckBounds: protocols.ParseSettings("asks=sides contacts=own clients=2 operations=2 read_repair=off"),
			CheckModels: []protocols.CheckModel{
				{Name: "concurrent-reads", Bounds: "rules=on"},
				{Name: "crashes", Bounds: "rules=on operations=1 crashes=1"},
				{Name: "read-repair", Bounds: "rules=on clients=1 asks=turns read_repair=on crashes=1 disks=any"},
			},
			Settings:       []string{"n", "r", "w", "writeback", "sloppy"},
			Resize:         resize,
			LacksTransfers: true,
			SweepValues:    sweepValues(),
			Guarantees:     guarantees,
			Messages:       messages(),
			Blackboard:     blackboard(),
			Mutants:        mutant.Of[mutantList](),
			Variants: []protocols.Variant{{
				ID: "sloppy-quorum", Title: "Sloppy quorums", CAP: "AP",
				Parameters:  "n: 3, r: 2, w: 2, sloppy: on, conflicts: lww, writeback: off",
				Placement:   "three of the five nodes hold a key",
				Description: "Two answers are enough, and those of fallback nodes count; of two writes, the one with the later wall-clock time wins. Transfers and transactions are not offered.",
			}, {
				ID: "strict-quorum", Title: "Strict quorums", CAP: "CP",
				Parameters:  "n: 3, r: 2, w: 2, sloppy: off, conflicts: logical, writeback: on",
				Placement:   "three of the five nodes hold a key",
				Description: "Two owners of a key must answer, and reads write back what they found (ABD). Transfers and transactions are not offered.",
			}},
		},
	}
}

// latencies returns the lowest safe value of the protocol's parameter "timeout", in a map keyed by
// that name. The unit is the time for one network round trip plus two fsyncs. An operation needs
// several such units: it has two phases, and the coordinator may write to its own disk between
// them. With a shorter timeout, requests may fail even in a healthy cluster.
func latencies(map[string]string) map[string]int { return map[string]int{"timeout": 3} }

// parameters returns the parameters of the quorum store with their defaults and help texts.
func parameters() []protocols.Parameter {
	switches := []string{on, off}
	return []protocols.Parameter{
		{Name: "n", Default: "3", Fixed: true, Help: `how many nodes own each key: a number, or one for each region, such as "east:2,west:1"`},
		{Name: "r", Default: "2", Fixed: true, Help: "owners that must answer a read: at most n, or a majority in the coordinator's region (local_quorum) or in every region (each_quorum)"},
		{Name: "w", Default: "2", Fixed: true, Help: "owners that must have a write on disk before it is acknowledged: at most n, local_quorum or each_quorum"},
		{
			Name: protocols.RegionsParameter, Default: noRegions, Fixed: true, OmitsDefault: true,
			Help: `the region of each node, such as "east,east,west", if n names regions; a scenario that has regions supplies it`,
		},
		{
			Name: "conflicts", Default: conflictsLogical, Fixed: true, Choices: []string{conflictsLogical, conflictsLWW, conflictsSiblings},
			Help: "of two writes, the one with the higher logical timestamp wins, or the one with the later wall-clock time, or both stay if neither has seen the other",
		},
		{
			Name: "writeback", Default: on, Choices: switches,
			Help: "before a read answers, it stores its result on w owners (ABD)",
		},
		{
			Name: "read_repair", Default: on, SwarmValues: []string{off}, Choices: switches,
			Help: "after a read has answered, it sends its result to owners that lack it",
		},
		{
			Name: "sloppy", Default: off, Fixed: true, Choices: switches,
			Help: "fallback nodes count towards r and w when owners do not answer; off: they keep hints, which do not count",
		},
		{Name: "handoff_after", Default: "1", SwarmValues: []string{"5"}, Help: "ticks after which fallback nodes are asked instead of owners, at least 1"},
		{Name: "handoff_every", Default: "10", Help: "ticks between two attempts to hand hints over, at least 1"},
		{Name: "timeout", Default: "10", Help: "ticks after which an operation times out, more than handoff_after"},
		{Name: "sync_every", Default: "20", SwarmValues: []string{"5"}, Help: "ticks between two comparisons of Merkle trees, 0 for never"},
		{Name: "snapshot_every", Default: "1000", SwarmValues: []string{"0", "3"}, Help: "records after which a snapshot replaces the log (more if the data is large), 0 for never"},
		{Name: "tombstone_age", Default: "36000", Help: "ticks after which a deleted key's tombstone is dropped by the next snapshot"},
	}
}

// newFromConfig returns a quorum store node for config. It returns an error if a parameter is
// invalid or the state machine is not a kv.KV.
func newFromConfig(config protocols.Config) (protocols.Node, error) {
	r := config.ReadParameters(parameters())
	settings := readSettings(r, slices.Clone(r.Voters()))
	kv, ok := r.Machine.(*kv.KV)
	r.Require(ok, "the quorum store versions each key, so the state machine must be a kv.KV, not a %T", r.Machine)
	if r.Err != nil {
		return nil, r.Err
	}
	return &Node{Settings: settings, Initial: maps.Clone(kv.Values)}, nil
}

// readSettings parses and validates the parameters for a ring of the given members. Errors are
// recorded in r.
func readSettings(r *protocols.ParameterReader, members []protocols.NodeID) Settings {
	value := r.Parameters
	s := Settings{
		Self: r.Self, Members: members, Ring: newRing(members), Tick: r.Tick,
		Conflicts: value["conflicts"], WriteBack: value["writeback"] == on, ReadRepair: value["read_repair"] == on, Sloppy: value["sloppy"] == on,
		HandoffAfter: r.Number("handoff_after", 1), Timeout: r.Number("timeout", 1), HandoffEvery: r.Ticks("handoff_every", 1),
		SyncEvery: r.Ticks("sync_every", 0), SnapshotEvery: r.Number("snapshot_every", 0), TombstoneAge: r.Ticks("tombstone_age", 0),
	}
	s.readReplication(r)
	if s.Timeout <= s.HandoffAfter {
		r.Fail("timeout", fmt.Sprintf("more than handoff_after, which is %d", s.HandoffAfter), "handoff_after")
	}
	return s
}

// canProgress reports whether a cluster with these parameters is expected to keep completing
// requests. That is so if every key has enough healthy replicas for both a read quorum and a write
// quorum of every healthy coordinator. With sloppy quorums, any healthy nodes count.
func canProgress(parameters map[string]string, members, healthy []protocols.NodeID) bool {
	s := Settings{Members: members}
	s.readReplication(&protocols.ParameterReader{Parameters: parameters})
	regions := s.Regions
	if regions == nil {
		regions = []Region{{Nodes: members, N: s.N}}
	}
	usable := healthy
	if parameters["sloppy"] != on {
		usable = nil
		for _, region := range regions { // At worst, all failed nodes of a region own the same key.
			failed := len(region.Nodes) - region.count(healthy)
			usable = append(usable, region.Nodes[:max(0, min(region.N, len(region.Nodes))-failed)]...)
		}
	}
	return len(healthy) > 0 && !slices.ContainsFunc(healthy, func(coordinator protocols.NodeID) bool {
		return !s.readQuorum(coordinator).isMetBy(usable) || !s.writeQuorum(coordinator).isMetBy(usable)
	})
}

// canRepair reports whether a replica that has lost data is expected to get it back. It must hear
// from every member, so all members must be up. It does not matter how many are intact: if no
// copy of a write is left, the replica serves without it (see protocols.Guarantees.CopiesMin).
func canRepair(_ map[string]string, members, up, _ []protocols.NodeID) bool {
	return len(up) == len(members)
}

// resize makes every node a replica, and both quorums majorities. A sloppy quorum has at most three replicas,
// because it needs other nodes to fall back on.
func resize(parameters map[string]string, nodes int) {
	replicas := nodes
	if parameters["sloppy"] == on {
		replicas = min(nodes, 3)
	}
	parameters["n"] = strconv.Itoa(replicas)
	parameters["r"] = strconv.Itoa(replicas/2 + 1)
	parameters["w"] = parameters["r"]
}
