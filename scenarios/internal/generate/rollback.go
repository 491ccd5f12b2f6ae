package generate

import (
	"slices"
	"time"

	"quorumlab/checker/property"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
)

// A node whose disk is rolled back without its knowledge may form a quorum with nodes that have been
// away, and decide the same log positions a second time. No protocol is safe then, but one that
// detects the divergence must serve again, and its replicas must converge. One that halts instead must
// at least do so without a panic or a storm of messages.

// rollbackTimeouts is the length of the period of faults in a run with rollbacks, in failure timeouts.
const rollbackTimeouts = 32

// mayRollBack reports whether the run may have unnoticed rollbacks in place of the usual faults.
func (d *draft) mayRollBack() bool {
	return d.applications == nil && len(d.config.Voters()) > 2 && d.mayChangeQuorums()
}

// drawRollback adds an unnoticed rollback to run. A minority is away while the others go on. Then
// these stop, and just enough of them to form a quorum with that minority return with older disks.
// The rest, which remember what has been forgotten, return last.
func (d *draft) drawRollback(run *spec.Run) {
	voters := slices.Clone(d.config.Voters())
	for i := range voters {
		j := d.below(i + 1)
		voters[i], voters[j] = voters[j], voters[i]
	}
	minority := (len(voters) - 1) / 2
	away, remembering, rolledBack := voters[:minority], voters[minority:2*minority], voters[2*minority:]
	backupAt := d.between(2*d.timeout, 5*d.timeout)
	rollbackAt := backupAt + d.between(2*d.timeout, 8*d.timeout)
	restartAt := rollbackAt + d.timeout/10
	add := func(at time.Duration, action spec.Action) {
		run.Timeline = append(run.Timeline, spec.Entry{At: at, Action: action})
	}
	stop := func(nodes []protocols.NodeID, from, until time.Duration) {
		for _, id := range nodes {
			add(from, spec.Crash{Node: spec.Target{Node: id}, Keep: spec.KeepAll})
			add(until, spec.Restart{Node: spec.Target{Node: id}})
		}
	}
	stop(away, backupAt, restartAt)
	if d.oneIn(2) { // The forgotten period then begins with an election.
		stop(voters[minority:], backupAt, backupAt+d.timeout/10)
	}
	stop(remembering, rollbackAt, restartAt+d.between(0, 10*d.timeout))
	for _, id := range rolledBack {
		add(rollbackAt, spec.DiskFault{Node: spec.Target{Node: id}, Older: rollbackAt - backupAt, Unnoticed: true})
		add(restartAt, spec.Restart{Node: spec.Target{Node: id}})
	}
	if d.guarantees.DetectsDivergence {
		d.disturbRepair(run, restartAt)
	}
}

// disturbRepair may add a fault that hits a node while it replaces its diverged log, from the given
// time on. The node is either cut off when it notices the divergence, or has links that lose messages.
func (d *draft) disturbRepair(run *spec.Run, from time.Duration) {
	switch length := d.between(d.timeout/2, 2*d.timeout); {
	case d.oneIn(3):
		run.Timeline = append(run.Timeline, spec.Entry{
			At: from, On: &spec.Event{Note: string(protocols.Diverged)}, Within: d.faultsEnd - from - length,
			Action: spec.Partition{Cut: d.drawMinority(spec.Target{Role: spec.ThatNode}), For: length},
		})
	case d.protocol.Links == protocols.Datagram && d.oneIn(2):
		lossy := spec.ConditionsChange{Loss: new(network.Probability(spec.OneMillion / 5))}
		run.Timeline = append(run.Timeline, spec.Entry{At: from, Action: spec.LinksChange{Change: lossy, For: d.faultsEnd - from}})
	}
}

// safetyProperties returns the properties that an unnoticed rollback may violate.
func (d *draft) safetyProperties() []string {
	names := []string{property.Linearizable, property.StrictestIsolation()}
	for _, invariant := range d.combined.Lab.Invariants {
		names = append(names, invariant.Name)
	}
	return names
}
