package cluster

import (
	"context"
	"slices"
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// These constants limit the comparison of the replicas' data at the end of a run: how long the
// nodes may take to hash their data, and how often the comparison is tried. It may need several
// tries, because a run can end during an election or a node's recovery.
const (
	compareTimeout     = 5 * time.Second
	maxCompareAttempts = 4
)

// compareReplicas checks that all nodes that the leader can reach hold the same data at the same
// log position. If the scenario's faults leave nothing to compare, the result has the status
// "vacuous" and says why. If the comparison could not be completed, the status is "unknown".
func (b *backend) compareReplicas(ctx context.Context) verdict.Verdict {
	if !b.config.Service.SupportsReconfigure {
		return notCompared(verdict.Vacuous, i18n.New("cluster.copies.no-log"))
	}
	v := b.compareReplicasOnce(ctx)
	if v.Status == verdict.Unknown && !b.endsWithQuorum() {
		return notCompared(verdict.Vacuous, i18n.New("cluster.copies.no-majority"))
	}
	for try := 1; try < maxCompareAttempts && v.Status == verdict.Unknown && tcp.Sleep(ctx, time.Second); try++ {
		v = b.compareReplicasOnce(ctx)
	}
	return v
}

// endsWithQuorum reports whether, with the faults that remain at the end of the run, some node
// reaches enough peers to make progress.
func (b *backend) endsWithQuorum() bool {
	members := b.config.Run.Cluster.Voters()
	members = slices.DeleteFunc(slices.Clone(members), b.isApplication)
	return slices.ContainsFunc(members, func(id protocols.NodeID) bool {
		group := slices.DeleteFunc(slices.Clone(members), func(peer protocols.NodeID) bool { return !b.canCooperate(id, peer) })
		return b.config.Service.GuaranteesProgress(b.serverParameters(), members, group)
	})
}

// canCooperate reports whether nodes x and y can work together despite the faults now in effect.
// Neither may be down, paused or have a hung disk, and messages of any size must get through in
// both directions.
func (b *backend) canCooperate(x, y protocols.NodeID) bool {
	table := b.config.Table
	works := func(cell *sim.Machine) bool { return cell.Up && !cell.Paused && !cell.Disk.Hung }
	reaches := func(from, to protocols.NodeID) bool {
		return from == to || table.World.Network.Reachable(from, to) && table.Conditions(from, to).MTU == 0
	}
	return works(&table.World.Nodes[x-1]) && works(&table.World.Nodes[y-1]) && reaches(x, y) && reaches(y, x)
}

// compareReplicasOnce checks that the replicas hold the same data. It appends a special log entry
// at which each node hashes its data, and compares the hashes of the nodes that the leader can
// reach. The verdict is unknown if there is no leader, or if the entry cannot be appended.
func (b *backend) compareReplicasOnce(ctx context.Context) verdict.Verdict {
	leader, w := b.Leader(), b.config.Table.World
	if leader == 0 || !b.canCooperate(leader, leader) {
		return notCompared(verdict.Unknown, i18n.New("cluster.copies.no-leader"))
	}
	var admins []string
	var copies []replicaDigest
	for _, node := range b.supervisor.Layout().Nodes {
		if b.canCooperate(leader, node.ID) {
			admins, copies = append(admins, node.Admin), append(copies, replicaDigest{id: node.ID, name: w.Setup().Name(node.ID)})
		}
	}
	ctx, cancel := context.WithTimeout(ctx, compareTimeout)
	defer cancel()
	mark, err := adminapi.AppendMark(ctx, admins, time.Second)
	if err != nil {
		return notCompared(verdict.Unknown, i18n.New("cluster.copies.no-mark", "Error", err.Error()))
	}
	digests, errs := adminapi.GetDigests(ctx, admins, mark)
	for i := range copies {
		copies[i].digest, copies[i].err = digests[i], errs[i]
	}
	return compareDigests(copies, mark.Members)
}

// copiesEqual is the name of the property that all replicas hold the same data at the end of a run.
const copiesEqual = "copies-equal"

// notCompared returns the verdict on whether all replicas are equal, for the case that they could
// not be compared. reason says why not.
func notCompared(status verdict.Status, reason i18n.Message) verdict.Verdict {
	return verdict.Verdict{Property: copiesEqual, Status: status, Detail: reason}
}

// replicaDigest holds the hash of a node's data, or the error that the node returned instead.
type replicaDigest struct {
	id     protocols.NodeID
	name   string
	digest adminapi.Digest
	err    error
}

// compareDigests checks that the hashes of the data of all replicas are equal. If they are, but a
// node in voters returned no hash, the verdict is "unknown". Other nodes need not return one,
// because a node that was removed need not follow the log.
func compareDigests(replicas []replicaDigest, voters []protocols.NodeID) verdict.Verdict {
	v := verdict.Verdict{Property: copiesEqual, Status: verdict.Holds}
	var first *replicaDigest
	for _, c := range replicas {
		switch {
		case c.err != nil && slices.Contains(voters, c.id):
			v.Status, v.Detail = verdict.Unknown, i18n.New("cluster.copies.no-digest", "Node", c.name, "Error", c.err.Error())
		case c.err != nil:
		case first == nil:
			first = &c
		case c.digest.SHA256 == first.digest.SHA256:
			v.Exercised++
		default:
			v.Status, v.Exercised = verdict.Violated, v.Exercised+1
			v.Detail = i18n.New("cluster.copies.differ",
				"Node", first.name, "Revision", first.digest.Revision, "Peer", c.name, "PeerRevision", c.digest.Revision)
			return v
		}
	}
	if v.Status == verdict.Holds && v.IsVacuous() {
		return notCompared(verdict.Vacuous, i18n.New("cluster.copies.single"))
	}
	return v
}
