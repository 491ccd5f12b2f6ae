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

// This file replaces disks with older copies. A node cannot tell that its disk is such a
// copy; a peer that has dealt with it since can (network/tcp, older_disk.go). If no such
// peer is up, data that only this node had is lost as surely as if most disks were, and a
// run showing that would reveal no bug. So the node returns when all others are up, and no
// fault strikes until they have connected.

// known reports whether all other servers are running and can reach the given one.
// Applications know nothing of disks.
func (s *stage) known(id protocols.NodeID) bool {
	w := s.play.Ledger.World
	for _, pair := range network.All(len(w.Nodes)) {
		if pair.From != id || s.uses(pair.To) {
			continue
		}
		peer := &w.Nodes[pair.To-1]
		if !peer.Up || peer.Paused || peer.Disk.Hung || !w.Network.Reachable(id, pair.To) || !w.Network.Reachable(pair.To, id) {
			return false
		}
	}
	return true
}

// introduce starts a node, and waits until it is connected to all others.
func (s *stage) introduce(id protocols.NodeID) error {
	if err := s.InjectFault(sim.Fault{Kind: sim.RestartNode, Node: id}); err != nil {
		return err
	}
	const within, glance = 3 * time.Second, 10 * time.Millisecond
	ctx, cancel := context.WithTimeout(s.ctx, within)
	defer cancel()
	address := s.cluster.Layout().Admins()[id-1]
	for {
		status, err := adminapi.GetStatus(ctx, address)
		if err == nil && len(status.Connected) == s.servers()-1 || !tcp.Rest(ctx, glance) {
			return s.ctx.Err()
		}
	}
}
