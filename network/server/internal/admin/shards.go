package admin

import (
	"context"
	"fmt"
	"time"

	"quorumlab/network/internal/realnode"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// shardTimeout is how long a node gets to show that it runs, before the keys of all nodes are locked.
const shardTimeout = 2 * time.Second

// isSharded reports whether each node of the cluster owns some of the keys.
func (s *Service) isSharded() bool { return len(s.config.Shards) > 0 }

// copyShards is copyState for a sharded cluster. It has all keys before it returns, so a failure leaves no partial backup.
func (s *Service) copyShards(r *request, local bool) (adminapi.BackupHeader, protocols.StateMachine, error) {
	header := adminapi.BackupHeader{Schema: 1, Cluster: s.config.Cluster, Protocol: s.config.Protocol, Node: s.config.ID, Unranked: true, Time: time.Now().UTC()}
	if local {
		return header, nil, adminapi.NewError(protocols.Unsupported, "a node of "+s.config.Protocol+" has only its own keys, so it gives no local backup",
			"start all nodes and leave out --local, or stop them all and give their folders to quorumlab data backup")
	}
	if identity := r.driver.Identity(); identity.IsFormed() {
		header.Identity = identity.String()
	}
	journal := kv.NewJournal()
	reader := kv.ShardReader{Nodes: s.config.Shards}
	for !reader.IsDone() {
		result, err := s.executeNext(r, &reader)
		if err != nil {
			return header, nil, err
		}
		if header.LogEnds == nil {
			header.LogEnds = reader.LogEnds()
		}
		values, err := reader.Advance(result)
		if err != nil {
			return header, nil, adminapi.NewError(adminapi.Busy, err.Error(), "run the command again")
		}
		header.HasGuesses = header.HasGuesses || reader.HasGuesses()
		for key, value := range values {
			journal.Values.Set(key, value)
		}
	}
	header.Ancestors = adminapi.AncestorsOf(journal)
	return header, journal, nil
}

// executeNext returns the result of the reader's next command, within the timeout of r.
func (s *Service) executeNext(r *request, reader *kv.ShardReader) (protocols.Result, error) {
	ctx, cancel, err := r.withTimeout()
	if err != nil {
		return nil, err
	}
	defer cancel()
	command := reader.Command()
	if command.Op != kv.Mark {
		return s.askShard(ctx, reader.Nodes[0], command)
	}
	for {
		// Without this check, a node that is down would keep the keys of the others locked for a timeout.
		if err := s.checkShardsAnswer(r.Context()); err != nil {
			return nil, err
		}
		answer := s.submitWrite(ctx, command)
		if answerError(answer) == nil {
			return answer.Result, nil
		}
		if tcp.Sleep(ctx, shardTimeout/2) { // Writers get most of the time.
			continue
		}
		if answer.Refusal == protocols.Busy || answer.Refusal == protocols.NoQuorum || answer.Err != nil && ctx.Err() == nil {
			return nil, answerError(answer)
		}
		return nil, adminapi.NewError(protocols.Conflict, "the keys of all nodes could not be locked in time: a transaction is in doubt, or a node is too slow",
			"let the transactions in doubt finish, and run the command again")
	}
}

// checkShardsAnswer returns an error that names the first node which does not answer.
func (s *Service) checkShardsAnswer(ctx context.Context) error {
	for _, node := range s.config.Shards {
		nodeCtx, cancel := context.WithTimeout(ctx, shardTimeout)
		_, err := s.askShard(nodeCtx, node, kv.ReadCopyCommand(node, "", 0))
		cancel()
		if err != nil {
			return err
		}
	}
	return nil
}

// askShard submits a kv.ReadCopy for the given node until it has a result or ctx is canceled.
func (s *Service) askShard(ctx context.Context, node protocols.NodeID, command kv.Command) (protocols.Result, error) {
	for {
		answer := s.submitWrite(ctx, command)
		if answerError(answer) == nil {
			return answer.Result, nil
		}
		if !tcp.Sleep(ctx, realnode.MinBackoff) {
			return nil, adminapi.NewError(protocols.NoQuorum, fmt.Sprintf("node %d does not answer, and no other node has its keys", node),
				"start that node, or reduce its load; if it is lost, see network/server/runbooks/commit.md")
		}
	}
}
