package primarybackup

import (
	"fmt"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/mutant"
)

// The values of the parameters.
const (
	replicationAsync = "async"
	replicationSync  = "sync"
	replicationNone  = "none"

	waitAll   = "all"
	waitAlive = "alive"

	readsLocal     = "local"
	readsConfirmed = "confirmed"

	takeoverOff     = "off"
	takeoverTimeout = "timeout"

	emptyAsk = "ask"
	emptyNew = "new"
)

// Protocol describes primary-backup to the drivers.
func Protocol() protocols.Protocol {
	return protocols.Protocol{
		Name:       "primarybackup",
		Summary:    "primary-backup: one log, shipped before (sync) or after (async) the answer",
		Links:      protocols.Stream,
		Parameters: parameters(),
		Timeouts:   protocols.Timeouts{Latencies: latencies},
		Types: kv.Types().With(protocols.Types{
			"primarybackup.Node":             (*Node)(nil),
			"primarybackup.Snapshot":         Snapshot{},
			"primarybackup.Entry":            Entry{},
			"primarybackup.Meta":             Meta{},
			"primarybackup.Follow":           Follow{},
			"primarybackup.Sync":             Sync{},
			"primarybackup.SnapshotPart":     SnapshotPart{},
			"primarybackup.Append":           Append{},
			"primarybackup.Heartbeat":        Heartbeat{},
			"primarybackup.Ack":              Ack{},
			"primarybackup.NewerTerm":        NewerTerm{},
			"primarybackup.Forward":          Forward{},
			"primarybackup.ReadIndexRequest": ReadIndexRequest{},
			"primarybackup.ReadIndexReply":   ReadIndexReply{},
			"primarybackup.IncompleteLog":    IncompleteLog{},
		}),
		New: newFromConfig,
		Lab: protocols.Lab{
			CanProgress:   suffices,
			CanRepair:     restores,
			SummaryFields: []string{"role=Role", "term=Term", "committed=Commit", "log=Log"},
			Milestones:    milestones(),
			// These hold in all modes. Prefix, total order and durability do not: some modes
			// exist to show what a takeover loses.
			Invariants: protocols.StandardInvariants(
				"zab-integrity", "local-primary-order", "global-primary-order",
				"force-order", "one-leader-an-epoch", "epoch-established-once",
				"snapshot", "exactly-once",
			),
			CheckBounds: protocols.ParseSettings("clients=2 operations=2 crashes=1 breaks=1 losses=1 edits=1"),
			Mutants:     mutant.Of[zoo](),
			Variants: []protocols.Variant{{
				ID: "async-primary-backup", Title: "Primary-backup, asynchronous",
				Parameters:  "replication: async, reads: local, takeover: timeout, takeover_after: 5",
				Description: "Writes are acknowledged before they are shipped, every node answers reads from its own state, and a backup takes over when it has not heard from the primary for half a second.",
			}, {
				ID: "sync-primary-backup", Title: "Primary-backup, synchronous",
				Parameters:  "replication: sync, wait: all, reads: confirmed, takeover: timeout, takeover_after: 5",
				Description: "Writes are acknowledged once all backups have them on disk; the primary confirms what backups read.",
			}},
		},
	}
}

// milestones are the roles, the ways of synchronization, and what take-overs and
// damage do to a log.
func milestones() []protocols.Milestone {
	return slices.Concat(
		protocols.Milestones(protocols.Leading, protocols.Broadcast, protocols.Delivered, protocols.Halted, protocols.VotesLost, Discarded),
		protocols.Restored.Milestones("recovered", "rolled back", "snapshot received"),
		protocols.Role.Milestones(string(RoleBackup), string(RoleClaiming), string(RoleRecovering), string(RolePrimary), string(RoleHalted)),
		protocols.Synchronized.Milestones("DIFF", "TRUNC", "SNAP"),
	)
}

// latencies implements protocols.Timeouts.Latencies. A term is written to the primary's disk before
// the backups hear of it. Without replication the backups follow nobody.
func latencies(parameters map[string]string) map[string]int {
	if parameters["replication"] == replicationNone {
		return nil
	}
	return map[string]int{"takeover_after": 1}
}

func parameters() []protocols.Parameter {
	return []protocols.Parameter{
		{
			Name: "replication", Default: replicationSync, Fixed: true, Choices: []string{replicationAsync, replicationSync, replicationNone},
			Help: "acknowledge a write before it is shipped to the backups, after they have it on disk, or never ship it",
		},
		{
			Name: "wait", Default: waitAll, Fixed: true, Choices: []string{waitAll, waitAlive},
			Help: "sync replication waits for all backups, or only for those heard from within takeover_after",
		},
		{
			Name: "reads", Default: readsConfirmed, Choices: []string{readsLocal, readsConfirmed},
			Help: "a backup answers reads from its own state at once, or once it has caught up with the position that the primary reports",
		},
		{
			Name: "takeover", Default: takeoverOff, Fixed: true, Choices: []string{takeoverOff, takeoverTimeout},
			Help: "a backup never takes over, or when it has not heard from the primary for takeover_after",
		},
		{
			Name: "takeover_after", Default: "10",
			Help: "ticks of silence after which a node is presumed dead, at least 2",
		},
		{
			Name: "empty_disk", Default: emptyAsk, Choices: []string{emptyAsk, emptyNew},
			Help: "a node whose disk was lost must first recover its log, or assumes that the cluster is new",
		},
		{
			Name: "snapshot_every", Default: "1000", SwarmValues: []string{"0", "3"},
			Help: "entries after which a snapshot replaces the log, 0 for never",
		},
	}
}

// suffices reports whether all nodes that a write waits for are intact: every node if
// silent ones are waited for too, otherwise the primary, which without takeover is always
// the first node.
func suffices(parameters map[string]string, members, whole []protocols.NodeID) bool {
	if parameters["replication"] == replicationSync && parameters["wait"] == waitAll {
		return len(whole) == len(members)
	}
	return parameters["takeover"] == takeoverTimeout || slices.Contains(whole, members[0])
}

// restores reports whether there is a leader with a log to give: the primary, or a node that takes over.
func restores(parameters map[string]string, members, up, whole []protocols.NodeID) bool {
	switch {
	case parameters["replication"] == replicationNone:
		return false
	case parameters["takeover"] == takeoverOff:
		return slices.Contains(whole, members[0])
	}
	return len(whole) > 0 || len(up) == len(members)
}

func newFromConfig(config protocols.Config) (protocols.Node, error) {
	r := config.ReadParameters(parameters())
	value := config.Parameters
	settings := Settings{
		Self: config.Self, Nodes: slices.Clone(config.Nodes), Tick: config.Tick,
		Replication: value["replication"], Wait: value["wait"], Reads: value["reads"], Takeover: value["takeover"],
		TakeoverAfter: r.Ticks("takeover_after", 2), TakesForNew: value["empty_disk"] == emptyNew, SnapshotEvery: r.Number("snapshot_every", 0),
	}
	if settings.Replication == replicationNone && settings.Reads == readsConfirmed {
		r.Fail("reads", fmt.Sprintf("%q: without replication a backup never gets as far", readsLocal), "replication")
	}
	return r.Result(&Node{Settings: settings, Sessions: kv.SessionsFromConfig(r)})
}
