package tcp_test

import (
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/bootstrap"
	"quorumlab/protocols/codec"
)

// bootstrapCluster runs scripted nodes inside bootstrap nodes on real sockets. Its disks outlive the drivers.
type bootstrapCluster struct {
	t         *testing.T
	addresses map[protocols.NodeID]string
	disks     map[protocols.NodeID]*disk

	// mu guards the remaining fields.
	mu      sync.Mutex
	drivers map[protocols.NodeID]*tcp.Driver
	nodes   map[protocols.NodeID]*scriptedNode
	// serials holds the protocols.Disk.Serial with which each scripted node was last started.
	serials map[protocols.NodeID]uint64
}

// newBootstrapCluster returns a cluster of the given size with empty disks. No node is running.
func newBootstrapCluster(t *testing.T, size protocols.NodeID) *bootstrapCluster {
	c := &bootstrapCluster{
		t: t, addresses: map[protocols.NodeID]string{}, disks: map[protocols.NodeID]*disk{},
		drivers: map[protocols.NodeID]*tcp.Driver{}, nodes: map[protocols.NodeID]*scriptedNode{}, serials: map[protocols.NodeID]uint64{},
	}
	for id := protocols.NodeID(1); id <= size; id++ {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer listener.Close()
		c.addresses[id], c.disks[id] = listener.Addr().String(), &disk{}
	}
	return c
}

// start starts the given nodes in parallel, and returns when all are running or ctx has ended.
func (c *bootstrapCluster) start(ctx context.Context, ids ...protocols.NodeID) error {
	var all sync.WaitGroup
	errs := make([]error, len(ids))
	for i, id := range ids {
		all.Go(func() { errs[i] = c.startNode(ctx, id) })
	}
	all.Wait()
	return errors.Join(errs...)
}

// startNode starts one node, and returns when its scripted node is running or ctx has ended.
func (c *bootstrapCluster) startNode(ctx context.Context, id protocols.NodeID) error {
	typeCodec, codecErr := codec.NewCodec(bootstrap.Types())
	listener, err := net.Listen("tcp", c.addresses[id])
	if err = errors.Join(codecErr, err); err != nil {
		return err
	}
	peers, node := maps.Clone(c.addresses), newScriptedNode()
	delete(peers, id)
	var serial uint64
	config := tcp.Config{
		Cluster: "test", Self: id, Peers: peers, Links: protocols.Stream, Codec: typeCodec, Disk: c.disks[id], Listener: listener, Limits: fastLimits(),
		Observers: []func(tcp.Step){func(step tcp.Step) {
			if e, ok := step.Event.(protocols.Recovered); ok {
				serial = e.Disk.Serial
			}
		}},
	}
	driver, err := tcp.Bootstrap(ctx, config, slices.Sorted(maps.Keys(c.addresses)), func(_, _ []protocols.NodeID) (protocols.Node, error) { return node, nil })
	if err != nil {
		return err
	}
	c.t.Cleanup(func() { driver.Close() })
	c.mu.Lock()
	defer c.mu.Unlock()
	c.drivers[id], c.nodes[id], c.serials[id] = driver, node, serial
	return nil
}

// mustStart is like start, but fails the test if a node does not start.
func (c *bootstrapCluster) mustStart(ids ...protocols.NodeID) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), testTimeout)
	defer cancel()
	if err := c.start(ctx, ids...); err != nil {
		c.t.Fatal(err)
	}
}

// A cluster starts only when all its members are up, and a wiped disk is not one of its initial disks.
func TestBootstrapNeedsAllMembers(t *testing.T) {
	t.Parallel()
	c := newBootstrapCluster(t, 3)
	short, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
	defer cancel()
	if err := c.start(short, 1, 2); !errors.Is(err, context.DeadlineExceeded) || len(c.drivers) > 0 {
		t.Fatalf("without node 3, %d nodes started: %v", len(c.drivers), err)
	}
	c.mustStart(1, 2, 3)
	if want := map[protocols.NodeID]uint64{1: 0, 2: 0, 3: 0}; !maps.Equal(c.serials, want) {
		t.Errorf("the initial disks have the serials %v", c.serials)
	}
	c.drivers[2].Close()
	c.drivers[3].Close()
	c.disks[2] = &disk{}
	c.mustStart(2, 3)
	if c.serials[2] == 0 || c.serials[3] != 0 {
		t.Errorf("after node 2 lost its disk, the serials are %v", c.serials)
	}
}

// A node that was rolled back while its peer was down runs until the peer returns, and then stops. The
// peer knows of the lost write only because its driver saved the label when it was closed.
func TestRollbackStopsARunningNode(t *testing.T) {
	c := newBootstrapCluster(t, 2)
	c.mustStart(1, 2)
	requestEffects(c.drivers[1], 1, protocols.Send{To: 2, Message: "a"})
	c.nodes[2].until(t, "a", func(got []string) bool { return slices.Contains(got, "1:a") })
	var older protocols.Disk
	c.drivers[1].Inspect(t.Context(), func(protocols.Node, time.Duration) { older = c.disks[1].content })
	requestEffects(c.drivers[1], 2, persist(1, "promise"))
	c.nodes[1].until(t, "the fsync", func(got []string) bool { return slices.Contains(got, "mark 1") })
	requestEffects(c.drivers[1], 3, protocols.Send{To: 2, Message: "b"})
	c.nodes[2].until(t, "b", func(got []string) bool { return slices.Contains(got, "1:b") })
	c.drivers[2].Close()
	c.drivers[1].Close()

	c.disks[1] = &disk{content: older}
	if c.mustStart(1); c.serials[1] != 0 {
		t.Fatalf("alone, node 1 has the serial %d", c.serials[1])
	}
	c.mustStart(2)
	<-c.drivers[1].Done()
	if err := c.drivers[1].Close(); !errors.Is(err, tcp.ErrRolledBack) {
		t.Fatalf("node 1 stopped because of %v", err)
	}
	if c.mustStart(1); c.serials[1] == 0 {
		t.Error("after its restart node 1 still votes with the older copy")
	}
}
