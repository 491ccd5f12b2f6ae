package cluster

import (
	"context"
	"time"

	"quorumlab/network"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// A node cannot tell that its disk was rolled back to an older copy; only a peer that has dealt with it
// since can. If no such peer is up, data is lost as surely as if most disks were, and a run that showed
// this would reveal no bug. So a disk is rolled back only while all other servers are reachable, and no
// further fault is injected until they have connected to the node.

// reachesAllPeers reports whether all other servers are working and can exchange messages with
// server id.
func (b *backend) reachesAllPeers(id protocols.NodeID) bool {
	w := b.config.Table.World
	for _, pair := range network.All(len(w.Nodes)) {
		if pair.From != id || b.isApplication(pair.To) {
			continue
		}
		peer := &w.Nodes[pair.To-1]
		if !peer.Up || peer.Paused || peer.Disk.Hung || !w.Network.Reachable(id, pair.To) || !w.Network.Reachable(pair.To, id) {
			return false
		}
	}
	return true
}

// restartAndAwaitPeers restarts a node, and waits up to three seconds until it is connected to all
// other servers.
func (b *backend) restartAndAwaitPeers(id protocols.NodeID) error {
	if err := b.InjectFault(sim.Fault{Kind: sim.RestartNode, Node: id}); err != nil {
		return err
	}
	const timeout, pollInterval = 3 * time.Second, 10 * time.Millisecond
	ctx, cancel := context.WithTimeout(b.ctx, timeout)
	defer cancel()
	address := b.supervisor.Layout().AdminAddresses()[id-1]
	for {
		status, err := adminapi.GetStatus(ctx, address)
		if err == nil && len(status.Connected) == b.serverCount()-1 || !tcp.Sleep(ctx, pollInterval) {
			return b.ctx.Err()
		}
	}
}
