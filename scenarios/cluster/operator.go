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

// SendAdminRequest sends command, a membership change or a leadership transfer, to the admin API of
// the nodes in contacts. It does not wait: the outcome is sent to b.adminResults.
func (b *backend) SendAdminRequest(client protocols.ClientID, contacts []protocols.NodeID, _ int, command protocols.Command) {
	layout := b.supervisor.Layout()
	var admins []string
	for _, id := range contacts {
		admins = append(admins, layout.Nodes[id-1].Admin)
	}
	timeout := b.config.Table.World.Setup().Clients[client-1].Timeout
	if _, isChange := command.(protocols.Reconfigure); b.foreign != nil && !isChange {
		b.refuse(i18n.New("cluster.skipped.foreign-transfer"))
		return
	} else if b.foreign != nil && b.foreign.Add == "" {
		b.refuse(i18n.New("cluster.skipped.foreign-members"))
		return
	}
	go func() {
		var err error
		switch c := command.(type) {
		case protocols.Reconfigure:
			if b.foreign != nil {
				err = b.changeForeignMembers(c.Members)
			} else {
				err = adminapi.Reconfigure(b.ctx, admins, c.Members, adminapi.RetryOptions{AttemptTimeout: timeout, SingleRound: true})
			}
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
// established, unless a server's command leader denies it.
func (b *backend) Leader() protocols.NodeID {
	const maxAge, timeout = 50 * time.Millisecond, 200 * time.Millisecond
	nodes := b.config.Table.World.Nodes
	switch l := &b.leader; {
	case time.Since(l.polledAt) <= maxAge:
	case b.foreign != nil && b.foreign.Leader != "":
		l.node, l.polledAt = b.foreign.latestLeader(nodes), time.Now()
	default:
		ctx, cancel := context.WithTimeout(b.ctx, timeout)
		defer cancel()
		statuses := make([]adminapi.Status, len(nodes))
		var all sync.WaitGroup
		for i, address := range b.supervisor.Layout().AdminAddresses() {
			switch {
			case !nodes[i].Up || nodes[i].Paused:
			case b.foreign != nil:
				all.Go(func() { statuses[i] = b.foreignStatus(nodes[i].ID) })
			default:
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
	// restarted holds the servers that the current rolling restart has covered so far, in order. A
	// restart counts only if all other servers were up at the time.
	restarted []protocols.NodeID
}

// countFault counts the injected fault f as a maintenance operation if it took effect, and either
// replaced a disk or completed a rolling restart. world is the state of the nodes after f.
func (m *maintenanceCounts) countFault(f sim.Fault, world *sim.World, tookEffect bool) {
	servers := world.Nodes[:world.Setup().Servers()]
	switch {
	case !tookEffect:
	case f.Kind == sim.LoseDisk && f.By > 0:
		m.rollbacks++
	case f.Kind == sim.LoseDisk:
		m.emptyDisks++
	case f.Kind != sim.RestartNode || world.Now == 0:
	case slices.ContainsFunc(servers, func(c sim.Machine) bool { return !c.Up }):
		m.restarted = nil
	default:
		m.restarted = append(m.restarted[slices.Index(m.restarted, f.Node)+1:], f.Node)
		if len(m.restarted) == len(servers) {
			m.rollingRestarts, m.restarted = m.rollingRestarts+1, nil
		}
	}
}

// countAdminResult counts a membership change or a leadership transfer, if it succeeded.
func (m *maintenanceCounts) countAdminResult(answer sim.ClientStep) {
	switch _, changes := answer.Command.(protocols.Reconfigure); {
	case answer.Outcome != sim.OK:
	case changes:
		m.memberChanges++
	default:
		m.transfers++
	}
}

// describe returns a sentence that says how many disk replacements, membership changes, leadership
// transfers and rolling restarts were carried out.
func (m *maintenanceCounts) describe() i18n.Message {
	return i18n.New("cluster.maintenance", "EmptyDisks", m.emptyDisks, "Rollbacks", m.rollbacks, "MemberChanges", m.memberChanges,
		"Transfers", m.transfers, "RollingRestarts", m.rollingRestarts)
}
