package primarybackup

import (
	"fmt"
	"slices"
	"strconv"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/mutant"
	"quorumlab/protocols/support/steprule"
)

// These are the allowed values of the parameters "replication", "wait", "reads", "takeover" and
// "empty_disk", in that order. "wait" may also be a number.
const (
	replicationAsync = "async" // Acknowledge a write before the backups have it.
	replicationSync  = "sync"  // Acknowledge a write once the backups have it on disk.
	replicationNone  = "none"  // Never send writes to the backups.

	waitAll   = "all"   // Synchronous replication waits for every backup.
	waitAlive = "alive" // Synchronous replication skips backups that have timed out.

	readsLocal     = "local"     // Every node answers reads from its own state at once.
	readsConfirmed = "confirmed" // A backup first catches up with the primary's commit index.

	takeoverOff     = "off"     // The primary never changes.
	takeoverTimeout = "timeout" // A backup takes over when the primary has been silent.
	takeoverPromote = "promote" // It does so even if it may lack acknowledged writes, and gives up the nodes that do not follow it.

	emptyAsk = "ask" // A node that lost its disk first recovers its log from a primary.
	emptyNew = "new" // A node that lost its disk acts as if the cluster were new.
)

// Protocol returns the description of primary-backup replication that the simulator, the model
// checker and the server use.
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
			"primarybackup.Recovery":         Recovery{},
			"primarybackup.RecoveryResponse": RecoveryResponse{},
			"primarybackup.IncompleteLog":    IncompleteLog{},
			"primarybackup.Claim":            Claim{},
			"primarybackup.Promise":          Promise{},
		}),
		New: newFromConfig,
		Lab: protocols.Lab{
			CanProgress:        canProgress,
			CanRepair:          canRepair,
			LeadsWithoutQuorum: true,
			SummaryFields:      []string{"role=Role", "term=Term", "committed=Commit", "log=Log"},
			Milestones:         milestones(),
			NeverGenerated:     neverGenerated(),
			// These hold in all modes. Prefix, total order and durability do not: some modes
			// exist to show what a takeover loses.
			Invariants: append(steprule.Invariants(
				steprule.Recovery, steprule.StaleMessage, steprule.Monotonic, steprule.CommitQuorum, steprule.CommitProgress, steprule.ReadQuorum,
			), protocols.StandardInvariants(
				"zab-integrity", "local-primary-order", "global-primary-order",
				"force-order", "one-leader-an-epoch", "epoch-established-once",
				"snapshot", "exactly-once",
			)...),
			CheckBounds: protocols.ParseSettings("clients=2 operations=2 crashes=1 breaks=1 losses=1 edits=1"),
			CheckModels: []protocols.CheckModel{
				{Name: "crashes", Bounds: "rules=on losses=0 edits=0"},
				{Name: "lost-disks", Bounds: "rules=on clients=1"},
				{Name: "snapshots", Bounds: "rules=on clients=1 snapshot_every=1 disks=any idle=1 losses=0 edits=0"},
			},
			Settings:    []string{"replication", "reads", "takeover"},
			SweepValues: sweepValues(),
			Guarantees:  guarantees,
			Messages:    messages(),
			Blackboard:  blackboard(),
			Mutants:     mutant.Of[mutantList](),
			Variants: []protocols.Variant{{
				ID: "async-primary-backup", Title: "Asynchronous backups", CAP: "AP",
				Parameters:  "replication: async, reads: local, takeover: timeout, takeover_after: 5",
				Description: "Writes are acknowledged before they are shipped, every node answers reads from its own state, and a backup takes over when it has not heard from the primary for half a second.",
			}, {
				ID: "sync-primary-backup", Title: "Synchronous backups", CAP: "CP",
				Parameters:  "replication: sync, wait: all, reads: confirmed, takeover: timeout, takeover_after: 5",
				Description: "Writes are acknowledged once all backups have them on disk; the primary confirms what backups read.",
			}},
		},
	}
}

// milestones returns the events that a batch of simulations with random faults should reach at
// least once, as a measure of coverage: every role, every way to synchronize a backup, and the
// effects of takeovers and disk damage on a log.
func milestones() []protocols.Milestone {
	return slices.Concat(
		protocols.Milestones(protocols.Leading, protocols.Broadcast, protocols.Delivered, protocols.Halted, protocols.VotesLost, protocols.Discarded),
		protocols.Restored.Milestones("recovered", "rolled back", "snapshot received"),
		protocols.Role.Milestones(string(RoleBackup), string(RoleClaiming), string(RoleRecovering), string(RolePrimary), string(RoleHalted)),
		protocols.Synchronized.Milestones("DIFF", "TRUNC", "SNAP"),
	)
}

// latencies returns the lowest safe value of the timeout parameter "takeover_after", in a map keyed
// by that name. The unit is the time for one network round trip plus two fsyncs. With a shorter
// timeout, even a healthy cluster may lose its primary, because a primary must write its term to
// disk before it contacts the backups. The result is nil if replication is off.
func latencies(parameters map[string]string) map[string]int {
	if parameters["replication"] == replicationNone {
		return nil
	}
	return map[string]int{"takeover_after": 1}
}

// parameters returns the parameters of primary-backup with their defaults and help texts.
func parameters() []protocols.Parameter {
	return []protocols.Parameter{
		{
			Name: "replication", Default: replicationSync, Fixed: true, Choices: []string{replicationAsync, replicationSync, replicationNone},
			Help: "acknowledge a write before it is shipped to the backups, after they have it on disk, or never ship it",
		},
		{
			Name: "wait", Default: waitAll, Fixed: true,
			Help: "sync replication waits for all backups (all), for those heard from within takeover_after (alive), or for any k of them (a number)",
		},
		{
			Name: "reads", Default: readsConfirmed, Choices: []string{readsLocal, readsConfirmed},
			Help: "a backup answers reads from its own state at once, or once it has caught up with the position that the primary reports",
		},
		{
			Name: "takeover", Default: takeoverOff, Fixed: true, Choices: []string{takeoverOff, takeoverTimeout, takeoverPromote},
			Help: "a backup never takes over, or when it has not heard from the primary for takeover_after, or then even if it lags and no other node answers (promote)",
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
			Help: "entries after which a snapshot replaces the log (more if the data is large), 0 for never",
		},
	}
}

// canProgress reports whether a cluster with these parameters is expected to keep completing
// writes, given which members are healthy. With replication=sync and wait=all every node must be
// healthy. With wait=k a write needs k+1 nodes, and a takeover all but k. Otherwise one healthy node that
// can be the primary is enough. If backups never take over, that must be the first node.
func canProgress(parameters map[string]string, members, healthy []protocols.NodeID) bool {
	if parameters["replication"] == replicationSync && parameters["wait"] == waitAll {
		return len(healthy) == len(members)
	}
	takesOver := parameters["takeover"] != takeoverOff
	if k := waitCount(parameters); k > 0 && (len(healthy) <= k || takesOver && len(healthy) < len(members)-k) {
		return false
	}
	return takesOver || slices.Contains(healthy, members[0])
}

// canRepair reports whether nodes that have lost their logs can be expected to get them back. That
// is so if some node can become the primary and send them its log. up lists the members that are
// running and connected, and healthy lists those that have lost no data.
func canRepair(parameters map[string]string, members, up, healthy []protocols.NodeID) bool {
	switch {
	case parameters["replication"] == replicationNone:
		return false
	case parameters["takeover"] == takeoverOff:
		return slices.Contains(healthy, members[0])
	case parameters["replication"] == replicationSync && parameters["wait"] != waitAlive:
		return len(up) == len(members) // See announceRecovery.
	}
	return len(healthy) > 0 || len(up) == len(members)
}

// waitCount returns the parameter "wait" as a number, or 0 if it is none.
func waitCount(parameters map[string]string) int {
	k, _ := strconv.Atoi(parameters["wait"]) // readSettings reports a bad value.
	return k
}

// newFromConfig returns a primary-backup node for config, or an error if a parameter is invalid.
func newFromConfig(config protocols.Config) (protocols.Node, error) {
	r := config.ReadParameters(parameters())
	settings := readSettings(r)
	return r.Result(&Node{Settings: settings, Sessions: kv.SessionsFromConfig(r)})
}

// readSettings parses and validates the parameters. Errors are recorded in r.
func readSettings(r *protocols.ParameterReader) Settings {
	value := r.Parameters
	settings := Settings{
		Self: r.Self, Nodes: slices.Clone(r.Nodes), Tick: r.Tick, WaitCount: waitCount(value),
		Replication: value["replication"], Wait: value["wait"], Reads: value["reads"], Takeover: value["takeover"],
		TakeoverAfter: r.Ticks("takeover_after", 2), IgnoreDiskLoss: value["empty_disk"] == emptyNew, SnapshotEvery: r.Number("snapshot_every", 0),
	}
	if settings.Replication == replicationNone && settings.Reads == readsConfirmed {
		r.Fail("reads", fmt.Sprintf("%q: without replication a backup never catches up with the primary", readsLocal), "replication")
	}
	switch backups := len(r.Nodes) - 1; {
	case settings.Wait == waitAll || settings.Wait == waitAlive:
	case settings.WaitCount < 1 || settings.WaitCount > backups:
		r.Fail("wait", fmt.Sprintf("%s, %s or a number of backups from 1, of which the cluster has %d", waitAll, waitAlive, backups))
	case settings.Replication != replicationSync:
		r.Fail("wait", "left out: only replication=sync waits for backups", "replication")
	}
	return settings
}
