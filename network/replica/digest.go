package replica

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/support/statemachine"
)

// The replicas compare their states in rounds, outside the log. The leader names the number of commands that it has applied, ahead of
// the messages that let the others apply more. Each replica takes a snapshot at that position, hashes it in the background, and
// sends the digest to its peers. One that has passed the position, or is still hashing, sits the round out.
type (
	// digestRequest begins a round. Version is a statemachine.Machine.Version.
	digestRequest struct{ Version uint64 }
	// digest is the codec.Hash of a replica's snapshot.
	digest struct {
		Version   uint64
		IsOrdered bool
		Sum       uint64
	}
)

func digestTypes() protocols.Types {
	return protocols.Types{"replica.DigestRequest": digestRequest{}, "replica.Digest": digest{}}
}

const (
	// pausePerCost is the least ratio of the time between two rounds to the time that a digest takes.
	pausePerCost = 100
	// keptRounds is the number of rounds by which a replica may lag behind, and still be compared.
	keptRounds = 16
)

// guardedNode adds to a protocol's node what only real replicas need, since only they can run different programs: it compares
// digests, and refuses commands that a peer is too old for.
type guardedNode[C, R, S any] struct {
	protocols.Node
	host    *host
	nodes   []ID
	machine *statemachine.Machine[C, R, S]
	// isOrdered is false if Snapshot may list the entries of a map in a slice, in any order.
	isOrdered bool

	nextRound time.Duration
	// hashing, unless it is nil, delivers the digest that is being computed.
	hashing chan timedDigest
	// digests holds the latest digests of each replica, including this one.
	digests map[ID][]digest
}

type timedDigest struct {
	digest
	cost time.Duration
}

// Unwrap lets protocols.As find the node's other methods.
func (n *guardedNode[C, R, S]) Unwrap() protocols.Node { return n.Node }

// Step implements protocols.Node.
func (n *guardedNode[C, R, S]) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	n.finishRound(now, out)
	if now >= n.nextRound && n.hashing == nil && ID(n.host.leader.Load()) == n.host.config.ID {
		n.nextRound = now + n.host.failureTimeout
		if n.broadcast(digestRequest{n.machine.Version}, out) {
			n.startHashing(n.machine.Version, n.machine.State.Snapshot)
		}
	}
	if !n.intercept(event, out) {
		n.Node.Step(now, event, out)
	}
	if kept := n.machine.Kept; kept != nil {
		n.machine.Kept = nil
		n.startHashing(n.machine.KeepAt, func() S { return kept.(S) })
	}
}

// intercept handles an event that must not reach the protocol, and reports whether it was one.
func (n *guardedNode[C, R, S]) intercept(event protocols.Event, out *protocols.Effects) bool {
	switch e := event.(type) {
	case protocols.Requested:
		if command, ok := e.Command.(statemachine.Command[C]); ok {
			if refusal := describeEarlyField(n.host, command.Value); refusal != "" {
				out.Refuse(e.Client, e.Request, refusal)
				return true
			}
		}
	case protocols.Received:
		switch message := e.Message.(type) {
		case digestRequest:
			n.onRequest(message.Version)
			return true
		case digest:
			n.record(e.From, message)
			n.compare(e.From, message.Version)
			return true
		}
	}
	return false
}

func (n *guardedNode[C, R, S]) onRequest(version uint64) {
	switch m := n.machine; {
	case version == m.Version:
		n.startHashing(version, m.State.Snapshot)
	case m.KeepAt <= m.Version: // A replica that lags would never reach a position that moved with each round.
		m.KeepAt = version
	}
}

func (n *guardedNode[C, R, S]) startHashing(version uint64, takeSnapshot func() S) {
	if n.hashing != nil {
		return
	}
	began, done := time.Now(), make(chan timedDigest, 1)
	snapshot := takeSnapshot()
	pause := time.Since(began)
	n.hashing = done
	go func() {
		began := time.Now()
		sum := codec.Hash(snapshot, n.isOrdered)
		done <- timedDigest{digest{version, n.isOrdered, sum}, pause + time.Since(began)}
	}()
}

// finishRound sends and compares this replica's digest, if that is ready.
func (n *guardedNode[C, R, S]) finishRound(now time.Duration, out *protocols.Effects) {
	select {
	case own := <-n.hashing:
		n.hashing = nil
		n.nextRound = max(n.nextRound, now+pausePerCost*own.cost)
		n.broadcast(own.digest, out)
		n.record(n.host.config.ID, own.digest)
		for _, peer := range n.nodes {
			n.compare(peer, own.Version)
		}
	default:
	}
}

// broadcast sends a message to the connected peers, and reports whether there are any.
func (n *guardedNode[C, R, S]) broadcast(message protocols.Message, out *protocols.Effects) bool {
	peers := slices.DeleteFunc(n.host.connectedPeers(), func(id ID) bool { return !slices.Contains(n.nodes, id) })
	out.SendOthers(n.host.config.ID, peers, message)
	return len(peers) > 0
}

func (n *guardedNode[C, R, S]) record(from ID, d digest) {
	others := slices.DeleteFunc(n.digests[from], func(kept digest) bool { return kept.Version == d.Version })
	n.digests[from] = append(others[max(0, len(others)-keptRounds):], d)
}

// compare reports to the host whether a peer has had this replica's state at a position, if both digests are known.
func (n *guardedNode[C, R, S]) compare(peer ID, version uint64) {
	find := func(id ID) (digest, bool) {
		at := slices.IndexFunc(n.digests[id], func(d digest) bool { return d.Version == version && d.IsOrdered == n.isOrdered })
		if at < 0 {
			return digest{}, false
		}
		return n.digests[id][at], true
	}
	own, hasOwn := find(n.host.config.ID)
	if their, hasTheirs := find(peer); hasOwn && hasTheirs {
		n.host.setDiffering(peer, own != their, version)
	}
}

func (h *host) setDiffering(peer ID, differs bool, version uint64) {
	h.mu.Lock()
	differed := h.differing[peer]
	if h.differing[peer] = true; !differs {
		delete(h.differing, peer)
	}
	h.mu.Unlock()
	switch {
	case differs && !differed:
		h.config.Log.Error("the states of two replicas differ after the same commands", "peer", peer, "commands", version,
			"hint", "Apply is not deterministic, or two versions of it disagree; correct it, and take a Backup at the replica that is right; "+
				"to replace a wrong state, Restore that into a new cluster")
	case differed && !differs:
		h.config.Log.Info("the states of two replicas are equal again", "peer", peer, "commands", version)
	}
}
