package main

import (
	"encoding/json"
	"errors"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"quorumlab/network/wasi/wasinet"
)

const (
	// dataFolder is the node's simulated disk.
	dataFolder = "/data"
	// electionTimeout is shorter than the library's default of 1 s, so that a run has many elections.
	electionTimeout = 300 * time.Millisecond
	// ioTimeout limits a dial, an RPC, and the wait for the library to accept a request.
	ioTimeout = time.Second
)

// startNode starts the library on the node's disk. init is the body of the lab's first message.
func startNode(name string, init body) *node {
	settings, err := parseSettings(init.Settings)
	exitOnError(err)
	n := &node{name: name, nodes: init.Nodes, settings: settings}
	n.fsm = &fsm{report: n.report, state: state{Values: map[string]json.RawMessage{}}}
	config := newConfig(name)

	files, err := raft.NewFileSnapshotStoreWithLogger(dataFolder, 2, config.Logger)
	exitOnError(err)
	disk, err := openStore(dataFolder)
	exitOnError(err)
	listener, err := wasinet.Listen(string(addressOf(name)))
	exitOnError(err)
	network := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream: streamLayer{listener}, Logger: config.Logger, MaxPool: 3, Timeout: ioTimeout, MaxRPCsInFlight: settings.maxRPCsInFlight(),
	})
	logs, snapshots, transport := settings.wrapLog(disk), settings.wrapSnapshots(files), settings.wrapTransport(network)
	if pick(false, true) {
		config.Logger.Info("using a LogCache")
		logs, err = raft.NewLogCache(8, logs)
		exitOnError(err)
	}

	// All voters bootstrap "with an identical configuration listing all Voter servers". After a
	// restart that gives "an error that can be safely ignored" (raft.BootstrapCluster).
	if slices.Contains(init.Members, name) {
		err := raft.BootstrapCluster(config, logs, disk, snapshots, transport, configurationOf(init.Members))
		if !errors.Is(err, raft.ErrCantBootstrap) {
			exitOnError(err)
		}
	}
	if settings["bug"] == "no-fsync" {
		disk.fsync = func(*os.File) error { return nil }
	}
	n.raft, err = raft.NewRaft(config, n.fsm, logs, disk, snapshots, transport)
	exitOnError(err)
	n.raft.RegisterObserver(raft.NewObserver(nil, false, n.reportLeadership))
	return n
}

// newConfig returns the library's configuration, with frequent snapshots. The options on which nodes
// need not agree are random, so that a sweep covers them. The run's seed determines them.
func newConfig(name string) *raft.Config {
	c := raft.DefaultConfig()
	c.LocalID = raft.ServerID(name)
	c.Logger = hclog.New(&hclog.LoggerOptions{Level: hclog.Info, DisableTime: true})
	c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLeaseTimeout = electionTimeout, electionTimeout, electionTimeout/pick[time.Duration](1, 2)
	c.CommitTimeout = 100 * time.Millisecond
	c.ShutdownOnRemove = false // The lab may add a removed node again.
	c.SnapshotInterval, c.SnapshotThreshold = 200*time.Millisecond, pick[uint64](4, 16)
	c.TrailingLogs, c.MaxAppendEntries = pick[uint64](2, 8, 32, c.TrailingLogs), pick(2, 4, 64)
	c.PreVoteDisabled, c.BatchApplyCh = pick(false, false, true), pick(false, true)
	c.Logger.Info("options", "SnapshotThreshold", c.SnapshotThreshold, "TrailingLogs", c.TrailingLogs,
		"MaxAppendEntries", c.MaxAppendEntries, "PreVoteDisabled", c.PreVoteDisabled,
		"BatchApplyCh", c.BatchApplyCh, "LeaderLeaseTimeout", c.LeaderLeaseTimeout)
	return c
}

// pick returns one of the values at random.
func pick[T any](values ...T) T { return values[rand.IntN(len(values))] }

// addressOf returns the address at which a node listens.
func addressOf(name string) raft.ServerAddress { return raft.ServerAddress(name + ":8300") }

// streamLayer implements raft.StreamLayer with simulated connections.
type streamLayer struct{ net.Listener }

// Dial connects to another node.
func (streamLayer) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	return wasinet.DialTimeout(string(address), timeout)
}
