package tcp

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/bootstrap"
	"quorumlab/protocols/codec"
)

// ErrRolledBack means that the node's disk has gone back in time, for example because a backup was
// restored: a peer has seen a boot or a write of this node that the disk lacks. The node can be
// started again after this error. It is then treated like a node with a new disk, and may not vote
// until the other members give it its vote back.
var ErrRolledBack = errors.New("the data folder is an older copy: the node has forgotten later promises, and has no vote until the others readmit it")

// NodeFactory creates the consensus node once the cluster's membership is known. members lists the
// initial voters, and nodes lists all nodes that the cluster has ever had, both in increasing order
// of ID.
type NodeFactory func(members, nodes []protocols.NodeID) (protocols.Node, error)

// Bootstrap starts the event loop of a real server, and returns once the consensus node runs.
// Before that, the server agrees with its peers on the cluster's membership, and checks whether its
// own disk was wiped or rolled back (see package bootstrap). A new cluster starts only when all its
// initial members and its observers are up.
//
// The argument `members` lists the initial voters, and is ignored if the cluster already exists.
// The consensus node is created by newNode, so config.Node is ignored. The types in bootstrap.Types
// must be registered with config.Codec. ctx limits only the wait, not the lifetime of the returned
// Driver.
func Bootstrap(ctx context.Context, config Config, members []protocols.NodeID, newNode NodeFactory) (*Driver, error) {
	d, content, err := newDriver(config)
	if err != nil {
		return nil, err
	}
	nodes := slices.Sorted(slices.Values(append(slices.Collect(maps.Keys(config.Peers)), config.Self)))
	d.bootstrap = bootstrap.New(protocols.Config{Self: config.Self, Nodes: nodes, Members: members}, d.root)
	d.bootstrap.MayHaveGrown = config.AdmitsUnknown
	d.bootstrap.AwaitsData = config.AwaitsData
	d.bootstrap.HasFixedNodes = config.HasFixedNodes
	d.root, d.node, d.newNode = d.bootstrap, nil, newNode
	label, _ := content.Label.(bootstrap.Label)
	d.identity.Store(uint64(label.Identity()))
	content.Serial = randomID() // This is the bootstrap node's only source of randomness.
	go d.run(content)
	select {
	case <-d.started:
	case <-d.done:
	case <-ctx.Done():
	}
	if d.hasStarted() {
		return d, nil
	}
	return nil, cmp.Or(d.Close(), ctx.Err())
}

// Generation returns the node's latest durable bootstrap.Node.Generation, or 0 if the driver was created by Start.
func (d *Driver) Generation() uint64 { return d.generation.Load() }

// randomID returns a random number from 1 to math.MaxInt64.
func randomID() uint64 { return 1 + rand.Uint64N(math.MaxInt64) }

// createNode creates the consensus node, once the cluster's members are known. Former nodes of the
// cluster that are no longer configured become peers without an address, because the log may still
// make the node send to them.
func (d *Driver) createNode() (err error) {
	label := &d.bootstrap.Label
	d.log.Info("the node belongs to a cluster", "identity", label.Identity(), "firstMembers", label.Members())
	for _, id := range label.Nodes {
		if id != d.config.Self {
			d.peerWithID(id)
		}
	}
	if d.bootstrap.MayHaveGrown {
		d.goroutines.Go(d.callAbsentPeers)
	}
	d.node, err = d.newNode(label.Members(), label.Nodes)
	return err
}

// onBootstrapNote acts on a report that the node makes while it forms or joins its cluster, and logs it
// if an operator needs to see it. Such reports concern missing peers, a peer that disagrees about the
// cluster, or a rolled-back disk.
func (d *Driver) onBootstrapNote(note protocols.Note) {
	switch note.Kind {
	case bootstrap.Bootstrapped:
		d.identity.Store(uint64(d.bootstrap.Label.Identity()))
		if d.bootstrap.AwaitsData && d.config.OnAwaitsData != nil {
			d.config.OnAwaitsData()
		}
	case bootstrap.Waiting:
		d.log.Info("a new cluster starts when all its members are up, and its observers; an existing one is joined when enough peers answer", "missing", note.Value,
			"hint", "start them, or remove them from the configuration if they are gone for good; "+
				"a StatefulSet needs podManagementPolicy: Parallel, and its Service publishNotReadyAddresses: true")
		if d.config.OnWaiting != nil {
			d.config.OnWaiting(note.Value.([]protocols.NodeID))
		}
	case bootstrap.OtherMembers:
		d.log.Warn("the cluster cannot start, because a peer is configured with other members", "peer", note.Value, "members", d.bootstrap.Members)
	case bootstrap.OtherCluster:
		d.peerWithID(note.Value.([]protocols.NodeID)[0]).dropIfForeign()
	case bootstrap.Called:
		d.log.Error("this node has no data and no peers, but an existing cluster takes it for one of its nodes, so it forms no second cluster", "caller", note.Value,
			"hint", "add that cluster's nodes to the peers (server.N in a zoo.cfg) and restart this node; if the caller is a foreign node, correct its addresses first")
	case bootstrap.Disputed:
		var peers []string
		for _, claim := range note.Value.([]bootstrap.Claim) {
			peers = append(peers, d.describePeer(claim.Peer, claim.Cluster))
		}
		d.log.Warn("the peers belong to different clusters, and this node joins one only if most of them belong to it", "peers", peers,
			"hint", "correct the address of the peer that belongs to another cluster, or stop that peer")
	case bootstrap.RolledBack:
		if d.bootstrap.Phase == bootstrap.Starting {
			d.log.Warn(ErrRolledBack.Error())
			return
		}
		d.log.Error("this node has voted with an older copy of its disk: acknowledged writes may be lost, and a peer may have the only copy of them",
			"hint", "keep a copy of every node's data folder, and run quorumlab cluster compare")
	}
}

// maxLabelWait is how long a stopping node waits for its final disk write. That write saves the
// node's label, a record that includes how far each peer's disk had got, so that a later rollback
// of that disk can be detected.
const maxLabelWait = time.Second

// saveLabelBeforeStop makes a stopping node save what it knows about its peers' disks, in the disk
// record called its label. With that record, the node can later detect that a peer's disk was
// restored from a backup. The method triggers the write by reporting every peer as disconnected,
// and waits briefly for the write to finish. The consensus protocol gets no more events.
func (d *Driver) saveLabelBeforeStop() {
	if d.bootstrap == nil || d.err != nil || !d.hasStarted() {
		return
	}
	d.stopping = true
	for id := range d.currentPeers() {
		d.step(protocols.Disconnected{Peer: id})
	}
	timeout := time.NewTimer(maxLabelWait)
	defer timeout.Stop()
	for d.bootstrap.IsSavingLabel() {
		d.batch = d.mailbox.take(d.batch)
		for _, entry := range d.batch {
			if _, ok := entry.event.(protocols.Persisted); ok {
				d.step(entry.event)
			}
		}
		if len(d.batch) > 0 {
			continue
		}
		select {
		case <-d.mailbox.wake:
		case <-timeout.C:
			return
		}
	}
}

// isBootstrapMessage reports whether the message belongs to package bootstrap, whose handshake runs
// before the consensus protocol starts. Such messages are never retransmitted on the same
// connection, so the connection must deliver them in order or else break.
func isBootstrapMessage(message protocols.Message) bool {
	switch message.(type) {
	case bootstrap.Hello, bootstrap.Progress:
		return true
	}
	return false
}

// bootstrapCodec returns a codec that knows the messages of package bootstrap, but not those of any
// consensus protocol.
var bootstrapCodec = sync.OnceValue(func() *codec.Codec {
	c, err := codec.NewCodec(bootstrap.Types())
	if err != nil {
		panic(err) // The list of types is a constant.
	}
	return c
})

// SplitPayload is for a test proxy that loses, duplicates and reorders the messages between two
// peers. It divides the payload of a frame in two. bootstrapMessages holds the messages with which
// nodes form a cluster; they rely on TCP's guarantees, so the proxy must pass them on unchanged.
// others holds the rest, which the proxy may disturb.
func SplitPayload(payload []byte) (bootstrapMessages, others []byte) {
	for len(payload) >= lengthBytes {
		end := lengthBytes + uint64(binary.BigEndian.Uint32(payload))
		if end > uint64(len(payload)) {
			break
		}
		if message, err := bootstrapCodec().DecodeCompatible(payload[lengthBytes:end]); err == nil && isBootstrapMessage(message) {
			bootstrapMessages = append(bootstrapMessages, payload[:end]...)
		} else {
			others = append(others, payload[:end]...)
		}
		payload = payload[end:]
	}
	return bootstrapMessages, append(others, payload...)
}
