package admin

import (
	"context"
	"errors"
	"fmt"
	"time"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/tcp"
	"quorumlab/network/version"
	"quorumlab/protocols"
	"quorumlab/protocols/bootstrap"
	"quorumlab/protocols/commit"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/restore"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// serveStatus serves GET /v1/status: it reports the node's role, epoch, members, connections and
// amount of data.
func (s *Service) serveStatus(r *request) (any, error) {
	status := adminapi.Status{Schema: 1, ID: s.config.ID, Cluster: s.config.Cluster, Protocol: s.config.Protocol, Connected: []protocols.NodeID{}}
	status.Version = version.String()
	isRunning := r.driver.Inspect(r.Context(), func(node protocols.Node, _ time.Duration) {
		status.Recovering = isRecovering(node)
		status.Procedure = s.procedureOf(node)
		status.Doubts = s.doubts.summarize(node)
		machine := stateMachineOf(node)
		if shard, isShard := protocols.As[commit.Shard](node); isShard {
			machine = shard.CommittedKeys()
		}
		switch m := machine.(type) {
		case *kv.KV:
			status.Keys = countClientKeys(m, len(m.Values))
		case *tree.Tree:
			status.Revision, status.Keys = uint64(m.Zxid), m.Nodes.Count
			quota := quotaOf(node)
			status.Tree = adminapi.TreeUsage{Bytes: m.Bytes, Quota: quota.Bytes, LimitedBy: quota.Voter}
		case *kv.Journal:
			status.Revision, status.Keys = m.Revision, countClientKeys(m, m.Values.Count)
		}
	})
	if !isRunning {
		return nil, stoppedError()
	}
	role := s.node.Role()
	status.Role, status.Leading, status.Epoch, status.Members = role.Name, role.IsLeader, role.Epoch, role.Members
	if identity := r.driver.Identity(); identity != bootstrap.Unstated {
		status.Identity = identity.String()
	}
	status.HistorySince = s.oldestHistory()
	status.DiskStall = s.DiskStall()
	for _, peer := range r.driver.Stats().Peers {
		if peer.Connected {
			status.Connected = append(status.Connected, peer.ID)
		}
	}
	return status, nil
}

// countClientKeys leaves restore.AncestryKey out of the number of all keys of a store.
func countClientKeys(store protocols.StateMachine, all int) int {
	if result, _ := store.Query(kv.Command{Op: kv.Get, Key: restore.AncestryKey}); result.(kv.Result).Found {
		return all - 1
	}
	return all
}

// procedureOf returns the procedure that is in progress at a node.
func (s *Service) procedureOf(node protocols.Node) tree.Procedure {
	if server, ok := protocols.As[*zookeeper.Server](node); ok {
		return server.Procedure()
	} else if s.restoring.Load() {
		return tree.Restoring
	}
	return tree.NoProcedure
}

// isRecovering reports whether a node has yet to recover the data that its disk lost.
func isRecovering(node protocols.Node) bool {
	repairable, ok := protocols.As[protocols.Repairable](node)
	return ok && !repairable.Repaired()
}

// checkRunning implements GET /healthz. It returns an error unless the node's event loop is running.
func (s *Service) checkRunning(context.Context) error {
	driver := s.node.Driver()
	if driver == nil {
		return errors.New("the node is starting")
	}
	if tcp.IsClosed(driver.Done()) {
		return errors.New("the node has stopped")
	}
	return nil
}

// minProbeTimeout is the shortest time that a readiness probe allows an fsync or a read. It keeps a node
// with very short timeouts from flapping in and out of a load balancer.
const minProbeTimeout = time.Second

// checkReady implements GET /readyz. It returns an error unless the node's disk works and the node
// answers a read in time.
func (s *Service) checkReady(ctx context.Context) error {
	if stall := s.DiskStall(); stall != "" {
		return errors.New(stall)
	}
	if reason := s.startDelay.Load(); reason != nil && *reason != "" {
		return errors.New(*reason)
	}
	if s.node.Driver() == nil {
		return stoppedError()
	}
	if s.config.AwaitsRestore != nil && s.config.AwaitsRestore() {
		return errors.New("the node accepts no clients until a backup has been restored")
	}
	if tree.ExportStage(s.exportStage.Load()) == tree.Frozen {
		return errors.New("the data has been exported to ZooKeeper, and the node accepts no clients unless the export is canceled")
	}
	answer, ok := s.probes.GetUnless(ctx.Done(), func() tcp.Response { return s.probe(probeRead) })
	if !ok {
		return ctx.Err()
	}
	if answer.Refusal == protocols.NotLeader && s.config.Store == OpaqueStore { // In some protocols backups never serve.
		return nil
	}
	err := answerError(answer)
	if disk := s.config.Disk.Stats(); err != nil && disk.Stalled {
		return fmt.Errorf("%s; %w", disk.Describe(), err)
	}
	return err
}

// probeRead is the read of a readiness check.
var probeRead = kv.Command{Op: kv.Get, Key: adminapi.ProbeKey}

// probe submits a read that anybody may cause. It does not end when its caller disconnects: the node would keep
// the read, so anybody could pile up thousands of them.
func (s *Service) probe(read protocols.Command) tcp.Response {
	// Slow links need long timeouts between nodes, so the read's timeout grows with those.
	ctx, cancel := context.WithTimeout(tcp.AsOperator(context.Background()), max(minProbeTimeout, s.config.FailureTimeout/4))
	defer cancel()
	return s.submitOnce(ctx, read)
}

// DiskStall describes an fsync that has been outstanding for so long that the other nodes would
// take this node for failed. It returns "" if there is none.
func (s *Service) DiskStall() string {
	if stats := s.config.Disk.Stats(); stats.Outstanding >= max(minProbeTimeout, s.config.FailureTimeout) {
		return stats.Describe()
	}
	return ""
}
