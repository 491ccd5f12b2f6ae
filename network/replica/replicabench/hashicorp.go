package main

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
)

type hashicorpNode struct {
	raft  *raft.Raft
	log   *wal.WAL
	store *store
}

func openHashicorp(dir string, addresses []string, index int) (node, error) {
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(addresses[index])
	config.Logger = hclog.NewNullLogger() // It logs an error for each peer that has not started yet, or has stopped.
	config.BatchApplyCh = true
	config.MaxAppendEntries = 256
	log, err := wal.Open(dir, wal.WithLogger(config.Logger))
	if err != nil {
		return nil, err
	}
	cache, err := raft.NewLogCache(4096, log)
	if err != nil {
		return nil, err
	}
	transport, err := raft.NewTCPTransportWithLogger(addresses[index], nil, 3, 10*time.Second, config.Logger)
	if err != nil {
		return nil, err
	}
	n := hashicorpNode{log: log, store: newStore()}
	n.raft, err = raft.NewRaft(config, hashicorpMachine{n.store}, cache, log, raft.NewDiscardSnapshotStore(), transport)
	if err != nil {
		return nil, err
	}
	var members raft.Configuration
	for _, address := range addresses {
		members.Servers = append(members.Servers, raft.Server{ID: raft.ServerID(address), Address: raft.ServerAddress(address)})
	}
	if index == len(addresses)-1 { // One node is enough, and the last finds its peers listening.
		err = n.raft.BootstrapCluster(members).Error()
	}
	return n, err
}

func (n hashicorpNode) isLeader() bool { return n.raft.State() == raft.Leader }

func (n hashicorpNode) write(_ context.Context, command []byte) error {
	return n.raft.Apply(command, 0).Error()
}

func (n hashicorpNode) applied(_ context.Context, writer int) (uint64, error) {
	return n.store.lastNumber(writer), nil
}

func (n hashicorpNode) Close() error { return errors.Join(n.raft.Shutdown().Error(), n.log.Close()) }

// hashicorpMachine adapts a store to raft.BatchingFSM.
type hashicorpMachine struct{ store *store }

func (m hashicorpMachine) Apply(entry *raft.Log) any { return m.store.Apply(entry.Data) }

func (m hashicorpMachine) ApplyBatch(entries []*raft.Log) []any {
	results := make([]any, len(entries))
	for i, entry := range entries {
		if entry.Type == raft.LogCommand {
			results[i] = m.Apply(entry)
		}
	}
	return results
}

func (hashicorpMachine) Snapshot() (raft.FSMSnapshot, error) { return nil, errors.ErrUnsupported }

func (hashicorpMachine) Restore(io.ReadCloser) error { return errors.ErrUnsupported }
