package main

import (
	"context"
	"errors"
	"io"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/client"
	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/logger"
	"github.com/lni/dragonboat/v4/statemachine"
)

// shard is the ID of the only Raft group.
const shard = 1

type dragonboatNode struct {
	id      uint64
	host    *dragonboat.NodeHost
	session *client.Session
	store   *store
}

// dragonboatWith uses Pebble if logStore is nil.
func dragonboatWith(logStore config.LogDBFactory) openFunc {
	return func(dir string, addresses []string, index int) (node, error) {
		for _, name := range []string{"config", "dragonboat", "logdb", "pebblekv", "raft", "rsm", "tan", "transport"} {
			logger.GetLogger(name).SetLevel(logger.CRITICAL) // It logs an error for each peer that has stopped.
		}
		expert := config.GetDefaultExpertConfig()
		expert.LogDBFactory = logStore
		expert.LogDB.Shards = 1 // One group uses one Pebble database, and each of the other 15 would reserve disk space.
		// RTTMillisecond is only the tick of the timeouts. Those of the other systems are as long, and a shorter tick costs CPU time.
		host, err := dragonboat.NewNodeHost(config.NodeHostConfig{NodeHostDir: dir, RaftAddress: addresses[index], RTTMillisecond: 100, Expert: expert})
		if err != nil {
			return nil, err
		}
		members := map[uint64]dragonboat.Target{}
		for i, address := range addresses {
			members[uint64(i+1)] = address
		}
		n := dragonboatNode{id: uint64(index + 1), host: host, session: host.GetNoOPSession(shard), store: newStore()}
		newMachine := func(_, _ uint64) statemachine.IStateMachine { return dragonboatMachine{n.store} }
		group := config.Config{ShardID: shard, ReplicaID: n.id, HeartbeatRTT: 1, ElectionRTT: 10, CheckQuorum: true}
		return n, host.StartReplica(members, false, newMachine, group)
	}
}

func (n dragonboatNode) isLeader() bool {
	leader, _, isKnown, err := n.host.GetLeaderID(shard)
	return err == nil && isKnown && leader == n.id
}

func (n dragonboatNode) write(ctx context.Context, command []byte) error {
	_, err := n.host.SyncPropose(ctx, n.session, command)
	return err
}

func (n dragonboatNode) applied(_ context.Context, writer int) (uint64, error) {
	return n.store.lastNumber(writer), nil
}

func (n dragonboatNode) Close() error {
	n.host.Close()
	return nil
}

// dragonboatMachine adapts a store to statemachine.IStateMachine.
type dragonboatMachine struct{ store *store }

func (m dragonboatMachine) Update(entry statemachine.Entry) (statemachine.Result, error) {
	m.store.Apply(entry.Cmd)
	return statemachine.Result{}, nil
}

func (dragonboatMachine) Lookup(any) (any, error) { return nil, errors.ErrUnsupported }

func (dragonboatMachine) SaveSnapshot(io.Writer, statemachine.ISnapshotFileCollection, <-chan struct{}) error {
	return errors.ErrUnsupported
}

func (dragonboatMachine) RecoverFromSnapshot(io.Reader, []statemachine.SnapshotFile, <-chan struct{}) error {
	return errors.ErrUnsupported
}

func (dragonboatMachine) Close() error { return nil }
