package tcp

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/bootstrap"
)

// Package bootstrap decides what follows from the identities of clusters. This file collects them.

// errOtherCluster is the reason for which a connection with a node of another cluster ends.
var errOtherCluster = errors.New("the peer belongs to another cluster")

// otherClusterHint says what to do about a node of another cluster.
const otherClusterHint = "either an address has passed to a server of another cluster, or one of the two has a data folder from elsewhere"

// Identity returns the identity of the node's cluster. It is bootstrap.Unstated if the driver was
// created by Start. Any goroutine may call it.
func (d *Driver) Identity() bootstrap.Identity { return bootstrap.Identity(d.identity.Load()) }

// reportCall tells the bootstrap node of the first caller that it has not admitted.
func (d *Driver) reportCall(from protocols.NodeID) {
	if !d.hasReportedCall.Swap(true) {
		d.mailbox.post(mailboxEntry{event: protocols.Received{From: from, Message: bootstrap.Call{}}})
	}
}

// callAbsentPeers probes the peers that are not connected, until the driver stops. A peer that has lost its
// data, and whose configuration names no other node, can learn of its cluster in no other way.
func (d *Driver) callAbsentPeers() {
	for Sleep(d.ctx, bootstrap.CallInterval) {
		for _, peer := range d.Stats().Peers {
			if peer.Connected {
				continue
			}
			d.goroutines.Go(func() {
				ctx, cancel := context.WithTimeout(d.ctx, probeTimeout)
				defer cancel()
				d.probe(ctx, peer.ID, d.peerWithID(peer.ID).currentAddress()) // The answer does not matter.
			})
		}
	}
}

// describePeer returns a peer's ID, address and cluster, for the log.
func (d *Driver) describePeer(id protocols.NodeID, cluster bootstrap.Identity) string {
	return fmt.Sprintf("node %d at %s (cluster identity: %v)", id, d.peerWithID(id).currentAddress(), cluster)
}

// identity returns the identity of the peer's cluster, as stated in its handshake or its last Hello.
func (s *stream) identity() bootstrap.Identity { return bootstrap.Identity(s.peerIdentity.Load()) }

// linkedNodes returns the connected peers that have stated the identity of this node's cluster.
func (d *Driver) linkedNodes() (nodes []protocols.NodeID) {
	identity := d.Identity()
	for id, p := range d.currentPeers() {
		p.mu.Lock()
		if identity.IsFormed() && p.stream != nil && p.stream.identity() == identity {
			nodes = append(nodes, id)
		}
		p.mu.Unlock()
	}
	slices.Sort(nodes)
	return nodes
}

// onDuplicateID stops a running node if package bootstrap believes the peer's refusal, which says that
// another process has the node's ID. It returns the error of the dial.
func (p *peer) onDuplicateID(refused *refusal) error {
	d := p.driver
	if !d.Identity().Believes(bootstrap.IDReport{Cluster: refused.Identity, IsTaken: true}, nil) {
		return fmt.Errorf("%w; this node goes on, because that peer may belong to another cluster", refused)
	}
	d.fail(fmt.Errorf("%w, as node %d reports", ErrDuplicateID, p.id))
	return refused
}

// dropIfForeign breaks the connection with the peer if that is of another cluster. The handshake cannot
// prevent such a connection if one end had no cluster at the time.
func (p *peer) dropIfForeign() {
	p.mu.Lock()
	defer p.mu.Unlock()
	d, s := p.driver, p.stream
	if s == nil || !d.Identity().IsForeign(s.identity()) {
		return
	}
	d.foreignLog.Log("peer", p.id, "address", s.conn.RemoteAddr().String(), "identity", s.identity(), "own", d.Identity(), "hint", otherClusterHint)
	s.fail(errOtherCluster)
}
