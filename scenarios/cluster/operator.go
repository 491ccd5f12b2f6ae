package cluster

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"quorumlab/network/server/adminapi"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// leaderCache holds the leader that the nodes reported when they were last polled.
type leaderCache struct {
	node  protocols.NodeID
	epoch uint64
	// polledAt is when the nodes were last polled.
	polledAt time.Time
}

// SendAdminRequest sends a membership change or a leadership transfer to the admin API of the given
// nodes, without waiting for the result.
func (b *backend) SendAdminRequest(client protocols.ClientID, contacts []protocols.NodeID, _ int, command protocols.Command) {
	layout := b.supervisor.Layout()
	var admins []string
	for _, id := range contacts {
		admins = append(admins, layout.Nodes[id-1].Admin)
	}
	timeout := b.config.Table.World.Setup().Clients[client-1].Timeout
	go func() {
		var err error
		switch c := command.(type) {
		case protocols.Reconfigure:
			err = adminapi.Reconfigure(b.ctx, admins, c.Members, adminapi.RetryOptions{AttemptTimeout: timeout, SingleRound: true})
		case protocols.TransferLeadership:
			ctx, cancel := context.WithTimeout(b.ctx, timeout)
			defer cancel()
			err = adminapi.TransferLeadership(ctx, admins[0], c.To)
		}
		answer := sim.ClientStep{Client: client, Command: command, Returned: true, Outcome: sim.Info, Reason: "timeout"}
		if err == nil {
			answer.Outcome, answer.Reason = sim.OK, ""
		} else if refusal, ok := errors.AsType[*adminapi.Error](err); ok {
			answer.Reason = refusal.Kind
		}
		select {
		case b.adminResults <- answer:
		case <-b.ctx.Done():
		}
	}()
}

// Leader returns the cluster's leader, which it finds by polling the nodes, or 0 if there is none.
// As in a simulation, a former leader that is up still counts as the leader until a successor is
// established.
func (b *backend) Leader() protocols.NodeID {
	const maxAge, timeout = 50 * time.Millisecond, 200 * time.Millisecond
	nodes := b.config.Table.World.Nodes
	if l := &b.leader; time.Since(l.polledAt) > maxAge {
		ctx, cancel := context.WithTimeout(b.ctx, timeout)
		defer cancel()
		statuses := make([]adminapi.Status, len(nodes))
		var all sync.WaitGroup
		for i, address := range b.supervisor.Layout().AdminAddresses() {
			if nodes[i].Up && !nodes[i].Paused {
				all.Go(func() { statuses[i], _ = adminapi.GetStatus(ctx, address) })
			}
		}
		all.Wait()
		for i := range statuses {
			if statuses[i].Leading && statuses[i].Epoch >= l.epoch {
				l.node, l.epoch = statuses[i].ID, statuses[i].Epoch
			}
		}
		l.polledAt = time.Now()
	}
	if b.leader.node != 0 && !nodes[b.leader.node-1].Up {
		return 0
	}
	return b.leader.node
}

// maintenanceCounts counts the maintenance operations that were really carried out in a run.
type maintenanceCounts struct {
	emptyDisks, rollbacks, memberChanges, transfers, rollingRestarts int
	// restarted holds the servers that a rolling restart in progress has covered so far. They are
	// the most recently restarted ones, each of which was restarted while all others were up.
	restarted []protocols.NodeID
}

// countFault counts an injected fault as a maintenance operation if it replaces a disk or completes
// a rolling restart, unless it had no effect. The argument w is the state of the nodes after the
// fault.
func (j *maintenanceCounts) countFault(f sim.Fault, w *sim.World, tookEffect bool) {
	servers := w.Nodes[:w.Setup().Servers()]
	switch {
	case !tookEffect:
	case f.Kind == sim.LoseDisk && f.By > 0:
		j.rollbacks++
	case f.Kind == sim.LoseDisk:
		j.emptyDisks++
	case f.Kind != sim.RestartNode || w.Now == 0:
	case slices.ContainsFunc(servers, func(c sim.Machine) bool { return !c.Up }):
		j.restarted = nil
	default:
		j.restarted = append(j.restarted[slices.Index(j.restarted, f.Node)+1:], f.Node)
		if len(j.restarted) == len(servers) {
			j.rollingRestarts, j.restarted = j.rollingRestarts+1, nil
		}
	}
}

// countAdminResult counts a membership change or a leadership transfer, if it succeeded.
func (j *maintenanceCounts) countAdminResult(answer sim.ClientStep) {
	switch _, changes := answer.Command.(protocols.Reconfigure); {
	case answer.Outcome != sim.OK:
	case changes:
		j.memberChanges++
	default:
		j.transfers++
	}
}

// describe returns a sentence that says how many disk replacements, membership changes, leadership
// transfers and rolling restarts were carried out.
func (j *maintenanceCounts) describe() i18n.Message {
	return i18n.New("cluster.maintenance", "EmptyDisks", j.emptyDisks, "Rollbacks", j.rollbacks, "MemberChanges", j.memberChanges,
		"Transfers", j.transfers, "RollingRestarts", j.rollingRestarts)
}
