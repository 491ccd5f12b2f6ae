package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// This file does what an operator does, at the nodes' admin addresses.

// leader is the leader as of the last time the nodes were asked.
type leader struct {
	node  protocols.NodeID
	epoch uint64
	asked time.Time
}

// SendAdminRequest implements runner.Stage: it asks at the operators' addresses.
func (s *stage) SendAdminRequest(client protocols.ClientID, contacts []protocols.NodeID, _ int, command protocols.Command) {
	layout := s.cluster.Layout()
	var admins []string
	for _, id := range contacts {
		admins = append(admins, layout.Nodes[id-1].Admin)
	}
	patience := s.play.Ledger.World.Setup().Clients[client-1].Timeout
	go func() {
		var err error
		switch c := command.(type) {
		case protocols.Reconfigure:
			err = adminapi.Reconfigure(s.ctx, admins, c.Members, adminapi.RetryOptions{AttemptTimeout: patience, SingleRound: true})
		case protocols.TransferLeadership:
			ctx, cancel := context.WithTimeout(s.ctx, patience)
			defer cancel()
			err = adminapi.TransferLeadership(ctx, admins[0], c.To)
		}
		answer := sim.ClientStep{Client: client, Command: command, Returned: true, Outcome: sim.Info, Reason: "timeout"}
		if err == nil {
			answer.Outcome, answer.Reason = sim.OK, ""
		} else if refusal, told := errors.AsType[*adminapi.Error](err); told {
			answer.Reason = refusal.Kind
		}
		select {
		case s.answers <- answer:
		case <-s.ctx.Done():
		}
	}()
}

// Leader implements runner.Stage: it asks the nodes. A former leader that is up and
// knows of no successor still counts as the leader, as in a simulation.
func (s *stage) Leader() protocols.NodeID {
	const fresh, patience = 50 * time.Millisecond, 200 * time.Millisecond
	nodes := s.play.Ledger.World.Nodes
	if l := &s.leader; time.Since(l.asked) > fresh {
		ctx, cancel := context.WithTimeout(s.ctx, patience)
		defer cancel()
		said := make([]adminapi.Status, len(nodes))
		var all sync.WaitGroup
		for i, address := range s.cluster.Layout().Admins() {
			if nodes[i].Up && !nodes[i].Paused {
				all.Go(func() { said[i], _ = adminapi.GetStatus(ctx, address) })
			}
		}
		all.Wait()
		for i := range said {
			if said[i].Leading && said[i].Epoch >= l.epoch {
				l.node, l.epoch = said[i].ID, said[i].Epoch
			}
		}
		l.asked = time.Now()
	}
	if s.leader.node != 0 && !nodes[s.leader.node-1].Up {
		return 0
	}
	return s.leader.node
}

// compareWithin is how long the nodes may take to compute their digests. A run may end during an
// election or a node's recovery, so the comparison is tried several times.
const (
	compareWithin = 5 * time.Second
	compareTries  = 4
)

// compare checks whether the nodes that the leader reaches hold the same data at the same place in
// the log. The verdict is untested, with the reason, if the scenario leaves nothing to compare, and
// unknown if the comparison failed.
func (s *stage) compare(ctx context.Context) verdict.Verdict {
	if !s.play.Service.SupportsReconfigure {
		return uncompared(verdict.Vacuous, "the protocol has no single log at which copies could be compared")
	}
	v := s.compareOnce(ctx)
	if v.Status == verdict.Unknown && !s.endsWithQuorum() {
		return uncompared(verdict.Vacuous, "the run ends without a healthy majority")
	}
	for try := 1; try < compareTries && v.Status == verdict.Unknown && tcp.Rest(ctx, time.Second); try++ {
		v = s.compareOnce(ctx)
	}
	return v
}

// endsWithQuorum reports whether the faults leave some node enough peers to make progress.
func (s *stage) endsWithQuorum() bool {
	members := s.play.Run.Cluster.Voters()
	members = slices.DeleteFunc(slices.Clone(members), s.uses)
	return slices.ContainsFunc(members, func(id protocols.NodeID) bool {
		group := slices.DeleteFunc(slices.Clone(members), func(peer protocols.NodeID) bool { return !s.canCooperate(id, peer) })
		return s.play.Service.GuaranteesProgress(s.parameters(), members, group)
	})
}

// canCooperate reports whether two nodes work, and messages of any size get through between them.
func (s *stage) canCooperate(a, b protocols.NodeID) bool {
	ledger := s.play.Ledger
	works := func(cell *sim.Machine) bool { return cell.Up && !cell.Paused && !cell.Disk.Hung }
	reaches := func(from, to protocols.NodeID) bool {
		return from == to || ledger.World.Network.Reachable(from, to) && ledger.Conditions(from, to).MTU == 0
	}
	return works(&ledger.World.Nodes[a-1]) && works(&ledger.World.Nodes[b-1]) && reaches(a, b) && reaches(b, a)
}

// compareOnce makes one attempt. The verdict is unknown if no leader puts a mark in the log.
func (s *stage) compareOnce(ctx context.Context) verdict.Verdict {
	leader, w := s.Leader(), s.play.Ledger.World
	if leader == 0 || !s.canCooperate(leader, leader) {
		return uncompared(verdict.Unknown, "the copies could not be compared: there is no leader at the end")
	}
	var admins []string
	var copies []nodeCopy
	for _, node := range s.cluster.Layout().Nodes {
		if s.canCooperate(leader, node.ID) {
			admins, copies = append(admins, node.Admin), append(copies, nodeCopy{id: node.ID, name: w.Setup().Name(node.ID)})
		}
	}
	ctx, cancel := context.WithTimeout(ctx, compareWithin)
	defer cancel()
	marked, err := adminapi.AppendMark(ctx, admins, time.Second)
	if err != nil {
		return uncompared(verdict.Unknown, "the copies could not be compared: "+err.Error())
	}
	digests, errs := adminapi.GetDigests(ctx, admins, marked)
	for i := range copies {
		copies[i].digest, copies[i].err = digests[i], errs[i]
	}
	return equalCopies(copies, marked.Members)
}

// copiesEqual is the property that compare judges.
const copiesEqual = "copies-equal"

func uncompared(result verdict.Status, why string) verdict.Verdict {
	return verdict.Verdict{Property: copiesEqual, Status: result, Detail: i18n.Plain(why)}
}

// nodeCopy is a node's digest, or the reason why it gave none.
type nodeCopy struct {
	id     protocols.NodeID
	name   string
	digest adminapi.Digest
	err    error
}

// equalCopies compares the digests with the first of them. The verdict is unknown if they agree but a
// member gave none; a node that was removed need not follow the log.
func equalCopies(copies []nodeCopy, members []protocols.NodeID) verdict.Verdict {
	v := verdict.Verdict{Property: copiesEqual, Status: verdict.Holds}
	var first *nodeCopy
	for _, c := range copies {
		switch {
		case c.err != nil && slices.Contains(members, c.id):
			v.Status, v.Detail = verdict.Unknown, i18n.Plain(fmt.Sprintf("%s gave no digest: %v", c.name, c.err))
		case c.err != nil:
		case first == nil:
			first = &c
		case c.digest.SHA256 == first.digest.SHA256:
			v.Exercised++
		default:
			v.Status, v.Exercised = verdict.Violated, v.Exercised+1
			v.Detail = i18n.Plain(fmt.Sprintf("at the same place in the log, %s (revision %d) and %s (revision %d) hold different data",
				first.name, first.digest.Revision, c.name, c.digest.Revision))
			return v
		}
	}
	if v.Status == verdict.Holds && v.IsVacuous() {
		return uncompared(verdict.Vacuous, "only one node has a copy at the end")
	}
	return v
}

// jobs counts the maintenance that a run has really played.
type jobs struct {
	empty, older, changes, handovers, rolling int
	// restarted are the servers that were last restarted, each while all others were up.
	restarted []protocols.NodeID
}

// count counts a fault that the ledger w has just taken, if it has struck.
func (j *jobs) count(f sim.Fault, w *sim.World, struck bool) {
	servers := w.Nodes[:w.Setup().Servers()]
	switch {
	case !struck:
	case f.Kind == sim.LoseDisk && f.By > 0:
		j.older++
	case f.Kind == sim.LoseDisk:
		j.empty++
	case f.Kind != sim.RestartNode || w.Now == 0:
	case slices.ContainsFunc(servers, func(c sim.Machine) bool { return !c.Up }):
		j.restarted = nil
	default:
		j.restarted = append(j.restarted[slices.Index(j.restarted, f.Node)+1:], f.Node)
		if len(j.restarted) == len(servers) {
			j.rolling, j.restarted = j.rolling+1, nil
		}
	}
}

// answered counts a change of members or a handover, if it was confirmed.
func (j *jobs) answered(answer sim.ClientStep) {
	switch _, changes := answer.Command.(protocols.Reconfigure); {
	case answer.Outcome != sim.OK:
	case changes:
		j.changes++
	default:
		j.handovers++
	}
}

// String lists the counts.
func (j *jobs) String() string {
	return fmt.Sprintf("empty disks %d, older copies of disks %d, changes of members %d, handovers %d, rolling restarts of all nodes %d",
		j.empty, j.older, j.changes, j.handovers, j.rolling)
}
