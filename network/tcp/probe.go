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

// awaitUniqueID waits until no peer is connected to another process with this node's ID, or until
// the driver stops. Peers could not tell two such processes apart, and would count the votes of
// both. The node waits rather than fails, because the other process may be its own predecessor on a
// machine that has just crashed.
func (d *Driver) awaitUniqueID() {
	for warned := false; ; warned = true {
		replies := d.config.probePeers(d.ctx, d.config.Peers, probeTimeout)
		var reporters []protocols.NodeID
		for _, id := range slices.Sorted(maps.Keys(replies)) {
			if replies[id].DuplicateID {
				reporters = append(reporters, id)
			}
		}
		if len(reporters) == 0 {
			if nodes := d.config.unconfiguredNodes(replies); len(nodes) > 0 && !d.config.AdmitsUnknown {
				d.log.Warn("the peers have addresses for nodes that this node's configuration lacks, so it may not reach the leader", "nodes", nodes,
					"hint", "add them to the peers of this node (server.N in a zoo.cfg), or remove them from the other configurations")
			}
			return
		}
		if !warned {
			d.log.Warn(duplicateIDText(d.config.Self), "peers", reporters, "hint", "this process waits until the other one has ended")
		}
		if !Sleep(d.ctx, minStragglerWait) {
			return
		}
	}
}

// joinIfObserverIsInUse keeps a member of a new cluster from starting that cluster if a running observer
// refuses it as unknown. That observer belongs to an existing cluster, whose configuration is still to be
// edited. The members do not wait for observers, and would start a second, empty cluster beside it.
func (d *Driver) joinIfObserverIsInUse() {
	for _, id := range slices.Sorted(maps.Keys(d.config.Peers)) {
		if members := d.bootstrap.Members; slices.Contains(members, d.config.Self) && !slices.Contains(members, id) && d.isUnknownTo(id) {
			d.log.Warn("an observer is running and does not know this node, so the node waits to join that one's cluster", "peer", id,
				"hint", "add this node to the observer's peers (server.N in a zoo.cfg), and restart the observer; if the cluster is new, restart this node after that")
			d.bootstrap.Members = nil // A node that is no member only learns the outcome of the bootstrap.
		}
	}
}

// isUnknownTo reports whether a peer answers a probe by saying that this node is not of its cluster.
func (d *Driver) isUnknownTo(id protocols.NodeID) bool {
	ctx, cancel := context.WithTimeout(d.ctx, min(probeTimeout, d.config.Limits.HandshakeTimeout))
	defer cancel()
	_, err := d.config.probe(ctx, id, d.config.Peers[id])
	refused, ok := errors.AsType[*refusal](err)
	return ok && refused.Code == refuseNode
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
	replies := d.config.probePeers(ctx, d.addresses(), probeTimeout)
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

// probePeers asks the given peers in parallel which nodes they know, and whether another
// process uses this node's ID. It returns the replies that arrive within the timeout. After the
// first reply it waits only briefly for the rest, so that an unreachable peer does not delay a
// start.
func (c *Config) probePeers(ctx context.Context, peers map[protocols.NodeID]string, timeout time.Duration) map[protocols.NodeID]probeReply {
	ctx, cancel := context.WithTimeout(ctx, min(timeout, c.Limits.HandshakeTimeout))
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
			reply, err := c.probe(ctx, id, address)
			firstAttempts.Done()
			// While a silent peer holds up the round, a peer that was down may come up and end the wait.
			for err != nil && !errors.As(err, new(*refusal)) && Sleep(retryCtx, probeRetryInterval) {
				reply, err = c.probe(retryCtx, id, address)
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
func (c *Config) probe(ctx context.Context, id protocols.NodeID, address string) (probeReply, error) {
	conn, answer, err := c.dialAndGreet(ctx, id, address, hello{IsProbe: true})
	if err != nil {
		return probeReply{}, err
	}
	defer conn.Close()
	reply, ok := answer.(probeReply)
	if !ok {
		return probeReply{}, errNoHandshake
	}
	return reply, nil
}

// answerProbe answers a probe, a peer's one-off query; h is the peer's request. The answer lists
// the nodes in this node's configuration, and says whether another process is already connected
// under the asking peer's ID.
func (d *Driver) answerProbe(h hello) probeReply {
	return probeReply{
		DuplicateID: d.peerWithID(h.From).isConnectedToOtherProcess(h.ProcessID),
		Nodes:       d.reachableNodes(),
	}
}
