package tcp

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/bootstrap"
)

// A probe is a handshake that asks a peer about its connections and its configuration, and then
// ends. It never reaches the peer's node, so it leaves no trace there.

const (
	// probeTimeout is the longest that a node waits for its peers to answer a probe, a one-off
	// query for their configuration and for duplicate node IDs. Limits.HandshakeTimeout applies
	// instead if it is shorter.
	probeTimeout = 4 * time.Second
	// minStragglerWait is the least time that a node waits for the remaining peers after one peer
	// has answered a probe (a one-off query for a peer's configuration). On slow links the node
	// waits twice as long as that first answer took.
	minStragglerWait = 500 * time.Millisecond
	// probeRetryInterval is the pause before a node repeats a probe (a one-off query for a peer's
	// configuration) of a peer that is down.
	probeRetryInterval = 50 * time.Millisecond
)

// probeUntilIDIsFree waits until package bootstrap believes no peer that is connected to another process
// with this node's ID, or until the driver stops. The node waits rather than fails, because the other
// process may be its own predecessor on a machine that has just crashed.
func (d *Driver) probeUntilIDIsFree() {
	for warned := false; ; warned = true {
		replies := d.probePeers(d.ctx, d.config.Peers)
		var known []bootstrap.Identity
		for _, reply := range replies {
			known = append(known, reply.Identity)
		}
		var reporters []string
		for _, id := range slices.Sorted(maps.Keys(replies)) {
			report := bootstrap.IDReport{Cluster: replies[id].Identity, IsTaken: replies[id].DuplicateID}
			if d.Identity().Believes(report, known) {
				reporters = append(reporters, d.describePeer(id, report.Cluster))
			}
		}
		impostors := d.findImpostors(replies)
		if len(reporters) == 0 && len(impostors) == 0 {
			d.logUnconfiguredNodes(replies)
			return
		}
		if !warned && len(reporters) == 0 {
			d.log.Warn("this node joins no cluster, because a peer's cluster has other nodes under the ids of its empty peers", "peers", impostors,
				"hint", "an address in this node's configuration probably leads to a server of another cluster")
		} else if !warned {
			d.log.Warn(duplicateIDText(d.config.Self), "peers", reporters, "hint", "this process waits until the other one has ended")
		}
		if !Sleep(d.ctx, minStragglerWait) {
			return
		}
	}
}

// findImpostors describes the peers whose IDs another peer knows as those of different nodes, if package
// bootstrap takes that as a reason not to start.
func (d *Driver) findImpostors(replies map[protocols.NodeID]probeReply) (impostors []string) {
	var linked []protocols.NodeID
	for _, reply := range replies {
		linked = append(linked, reply.Linked...)
	}
	for _, id := range slices.Sorted(maps.Keys(replies)) {
		if stated := replies[id].Identity; slices.Contains(linked, id) && d.Identity().IsImpostor(stated) {
			impostors = append(impostors, d.describePeer(id, stated))
		}
	}
	return impostors
}

// logUnconfiguredNodes warns if the peers' replies name nodes that this node cannot reach.
func (d *Driver) logUnconfiguredNodes(replies map[protocols.NodeID]probeReply) {
	if nodes := d.config.unconfiguredNodes(replies); len(nodes) > 0 && !d.config.AdmitsUnknown {
		d.log.Warn("the peers have addresses for nodes that this node's configuration lacks, so it may not reach the leader", "nodes", nodes,
			"hint", "add them to the peers of this node (server.N in a zoo.cfg), or remove them from the other configurations")
	}
}

// duplicateIDText returns the log message for two processes that use the same node ID.
func duplicateIDText(id protocols.NodeID) string {
	return fmt.Sprintf("another process is connected as node %d, and no two may have one id", id)
}

// reachableNodes returns the IDs of the peers that have an address, followed by this node's own.
func (d *Driver) reachableNodes() []protocols.NodeID {
	return append(slices.Sorted(maps.Keys(d.addresses())), d.config.Self)
}

// unconfiguredNodes returns, in increasing order, the nodes that are missing from this node's
// configuration c although some peer has an address for them. The argument `replies` holds the
// peers' answers to a query about their configuration.
func (c *Config) unconfiguredNodes(replies map[protocols.NodeID]probeReply) []protocols.NodeID {
	var nodes []protocols.NodeID
	for _, reply := range replies {
		for _, id := range reply.Nodes {
			if _, configured := c.Peers[id]; !configured && id != c.Self {
				nodes = append(nodes, id)
			}
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// FindMissingAddress asks the peers for their configurations, to check that each of nodes has the
// addresses of all the others, as members must. If one does not, it returns that node and the ID
// whose address is missing. It checks this node's own configuration too, but not that of a peer
// that does not answer. It returns 0, 0 if it finds no address missing.
func (d *Driver) FindMissingAddress(ctx context.Context, nodes []protocols.NodeID) (node, missing protocols.NodeID) {
	if len(nodes) == 0 {
		return 0, 0
	}
	replies := d.probePeers(ctx, d.addresses())
	replies[d.config.Self] = probeReply{Nodes: d.reachableNodes()}
	for _, id := range nodes {
		for _, other := range nodes {
			if reply, answered := replies[id]; answered && !slices.Contains(reply.Nodes, other) {
				return id, other
			}
		}
	}
	return 0, 0
}

// CheckAddresses returns an error if a peer is connected now, and does not answer at another address that next gives it.
func (d *Driver) CheckAddresses(ctx context.Context, next map[protocols.NodeID]string) error {
	ctx, cancel := context.WithTimeout(ctx, d.config.Limits.HandshakeTimeout)
	defer cancel()
	for _, id := range d.linkedNodes() {
		if address := next[id]; address != "" && address != d.config.Peers[id] {
			if _, err := d.probe(ctx, id, address); err != nil {
				return fmt.Errorf("node %d is connected, but does not answer at its new address %s: %w; correct that, or move the node first", id, address, err)
			}
		}
	}
	return nil
}

// probePeers asks the given peers in parallel which nodes they know, and whether another
// process uses this node's ID. It returns the replies that arrive within probeTimeout. After the
// first reply it waits only briefly for the rest, so that an unreachable peer does not delay a
// start.
func (d *Driver) probePeers(ctx context.Context, peers map[protocols.NodeID]string) map[protocols.NodeID]probeReply {
	ctx, cancel := context.WithTimeout(ctx, min(probeTimeout, d.config.Limits.HandshakeTimeout))
	defer cancel()
	var (
		all, firstAttempts sync.WaitGroup
		mu                 sync.Mutex
		replies            = map[protocols.NodeID]probeReply{}
		start              = time.Now()
	)
	firstAttempts.Add(len(peers))
	retryCtx, stopRetries := context.WithCancel(ctx)
	all.Go(func() {
		firstAttempts.Wait()
		stopRetries()
	})
	for id, address := range peers {
		all.Go(func() {
			reply, err := d.probe(ctx, id, address)
			firstAttempts.Done()
			// While a silent peer holds up the round, a peer that was down may come up and end the wait.
			for err != nil && !errors.As(err, new(*refusal)) && Sleep(retryCtx, probeRetryInterval) {
				reply, err = d.probe(retryCtx, id, address)
			}
			if err != nil {
				return
			}
			time.AfterFunc(max(minStragglerWait, 2*time.Since(start)), cancel)
			mu.Lock()
			defer mu.Unlock()
			replies[id] = reply
		})
	}
	all.Wait()
	return replies
}

// probe asks one peer which nodes it knows, and whether another process is connected to it under
// this node's ID.
func (d *Driver) probe(ctx context.Context, id protocols.NodeID, address string) (probeReply, error) {
	reply, err := ask[probeReply](ctx, &d.config, id, address, hello{IsProbe: true, Identity: d.Identity()})
	if refused, ok := errors.AsType[*refusal](err); ok && refused.Code == refuseDuplicateID {
		return probeReply{DuplicateID: true, Identity: refused.Identity}, nil
	}
	return reply, err
}

// answerProbe answers a probe, a peer's one-off query; h is the peer's request. The answer lists
// the nodes in this node's configuration, and says whether another process is already connected
// under the asking peer's ID.
func (d *Driver) answerProbe(h hello) probeReply {
	return probeReply{
		DuplicateID: d.peerWithID(h.From).isHeldByOtherProcess(h),
		Nodes:       d.reachableNodes(),
		Identity:    d.Identity(),
		Linked:      d.linkedNodes(),
		Named:       d.config.NamedPeers(),
	}
}

// FindOtherVersions returns the nodes among c.Peers that run now and have no version of the wire format in common
// with this program, in increasing order. It needs no driver, and uses only Cluster, Peers, Dial and TLS.
func FindOtherVersions(ctx context.Context, c Config) (nodes []protocols.NodeID) {
	c = c.withDefaults()
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	var (
		all sync.WaitGroup
		mu  sync.Mutex
	)
	for id, address := range c.Peers {
		all.Go(func() {
			_, err := ask[any](ctx, &c, id, address, hello{IsProbe: true})
			if refused, ok := errors.AsType[*refusal](err); ok && refused.Code == refuseVersion {
				mu.Lock()
				defer mu.Unlock()
				nodes = append(nodes, id)
			}
		})
	}
	all.Wait()
	slices.Sort(nodes)
	return nodes
}

// ask sends a probe or a callback on a connection of its own, and returns the answer, which must be a Reply.
func ask[Reply any](ctx context.Context, c *Config, id protocols.NodeID, addresses string, h hello) (reply Reply, err error) {
	conn, answer, err := c.dialAndGreet(ctx, id, addresses, h)
	if err != nil {
		return reply, err
	}
	defer conn.Close()
	reply, ok := answer.(Reply)
	if !ok {
		return reply, errNoHandshake
	}
	return reply, nil
}
