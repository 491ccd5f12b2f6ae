// Package realnode opens a protocol's node on real sockets and a real disk, and submits requests to it. The server and package
// replica share it, so that there is one way to do either.
package realnode

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/protocols/bootstrap"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/kv"
)

// Identity says which node of which cluster runs, and with which settings.
type Identity struct {
	// Protocol is what the node runs.
	Protocol protocols.Protocol
	// Cluster is the name that the node shares with its peers.
	Cluster string
	// ID is the node's own.
	ID protocols.NodeID
	// Tick is the unit of the protocol's timeouts.
	Tick time.Duration
	// Parameters holds a value for each of the protocol's parameters.
	Parameters map[string]string
}

// format returns the name of the protocol followed by the settings on which its safety depends. The text is stored in the
// data folder and sent to peers, so that a node cannot start or connect with different settings.
func (i *Identity) format() string {
	return strings.TrimSpace(i.Protocol.Name + " " + i.Protocol.FixedSettings(i.Tick, i.Parameters))
}

// DiskOptions returns the options that decide whether the node may use a data folder, and the codec for all that it sends and stores.
func (i *Identity) DiskOptions() (wal.Options, error) {
	typeCodec, err := codec.NewCodec(kv.Types().With(bootstrap.Types(), i.Protocol.Types))
	if err != nil {
		return wal.Options{}, fmt.Errorf("the types of the protocol %s: %w", i.Protocol.Name, err)
	}
	return wal.Options{
		Codec: typeCodec, Identity: fmt.Sprintf("%s node %d, %s", i.Cluster, i.ID, i.format()),
		IsProvisional: func(record protocols.Record) bool {
			label, _ := record.(bootstrap.Label)
			return len(label.InitialDisks) == 0 // After a proposal, the peers may have formed a cluster with this disk.
		},
	}, nil
}

// Config describes one start of a node.
type Config struct {
	Identity
	// Dir is the data folder.
	Dir string
	// Disk is the result of DiskOptions, with any further options.
	Disk wal.Options
	// Driver has the peers, the listener, the observers and the limits. Open adds what follows from the other fields.
	Driver tcp.Config
	// Voters lists the members of a new cluster.
	Voters []protocols.NodeID
	// NewNode creates the protocol's node.
	NewNode tcp.NodeFactory
}

// Open recovers the data folder, and returns once the node belongs to a cluster and runs. ctx limits only that wait.
func Open(ctx context.Context, c Config) (*tcp.Driver, error) {
	config := c.Driver
	config.Cluster = c.Cluster
	config.Format = c.format()
	config.Self = c.ID
	config.Links = c.Protocol.Links
	config.ReceivingInterval = c.Protocol.Timeouts.ReceivingInterval(c.Parameters, c.Tick)
	config.HasFixedNodes = !c.Protocol.SupportsLearners
	config.Codec = c.Disk.Codec
	config.Limits = config.Limits.WithTimeouts(c.Protocol.Timeouts.Durations(c.Parameters, c.Tick))
	c.Disk.IsOnlyCopy = len(config.Peers) == 0
	config.Disk = wal.New(c.Dir, c.Disk)
	if config.Clock == nil {
		config.Clock = tcp.MachineClock
	}
	if c.Protocol.ComparesClocks {
		config.Clock = setToWallTime(config.Clock)
	}
	driver, err := tcp.Bootstrap(ctx, config, c.Voters, c.NewNode)
	if err != nil {
		config.Disk.Close()
	}
	return driver, err
}

// NeedsRestart reports whether a node that has stopped with the given error should be opened again.
func NeedsRestart(err error) bool {
	return errors.Is(err, tcp.ErrRolledBack) || errors.Is(err, tcp.ErrDuplicateID)
}

// setToWallTime returns a clock that advances like the given one, and now reads the time since 1970.
func setToWallTime(clock func() time.Duration) func() time.Duration {
	offset := time.Duration(time.Now().UnixNano()) - clock()
	return func() time.Duration { return clock() + offset }
}
