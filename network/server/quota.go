package server

import (
	"cmp"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"quorumlab/network/server/internal/capacity"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/server/offline"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/datadir"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// treeLimits returns what this server can hold with the given parameters.
func (s *server) treeLimits(parameters map[string]string) capacity.Limits {
	quota, _ := strconv.ParseInt(parameters["treeQuota"], 10, 64) // Only ZooKeeper's service has it.
	return capacity.Limits{Quota: quota, ZnodeBytes: cmp.Or(s.config.ZooKeeper.Packet, jute.DefaultMaxPacketBytes)}
}

// checkCopyFits returns an error if this server could not hold a copy of ZooKeeper's data.
func (s *server) checkCopyFits(parameters map[string]string, size tree.Size) error {
	if problem, hint := s.treeLimits(parameters).Check(size); problem != "" {
		return s.config.ErrorAt("$.data", hint, "ZooKeeper's data cannot be taken over: %s", problem)
	}
	return nil
}

// checkTree reads the tree with which the server would start, and returns a row for the report of a configuration check. It
// returns an error if clients could take no locks. The server starts with such a folder nevertheless, so that they can delete.
func (s *server) checkTree(plan startPlan) (rows [][2]string, err error) {
	c, quota := s.config, s.treeLimits(plan.parameters).Quota
	if !nodeconfig.IsZooKeeper(c.Protocol) {
		return nil, nil
	}
	rows = [][2]string{{"tree quota", "none"}}
	if quota > 0 {
		rows[0][1] = capacity.Format(quota) + ", unless another voter has less"
	}
	var size tree.Size
	var readErr error
	switch {
	case plan.takeover != nil:
		size = plan.takeover.size
	case plan.zooKeeperRuns != nil:
		size, readErr = s.measureRunningZooKeeper()
		err = s.checkCopyFits(plan.parameters, size)
	case plan.hasLog:
		if size.Bytes, readErr = s.measureFolder(); quota > 0 && size.Bytes > quota+tree.LockReserve(quota) {
			problem, hint := capacity.Limits{Quota: quota}.Check(size)
			err = c.ErrorAt("$.data", hint, "the server would start, but %s, so clients could create no znodes", problem)
		}
	default:
		return rows, nil
	}
	if readErr != nil {
		return append(rows, [2]string{"tree", "not compared with the quota: " + readErr.Error()}), nil
	}
	return append(rows, [2]string{"tree", capacity.Format(size.Bytes) + "; " + capacity.Advice(size.Bytes)}), err
}

func (s *server) measureRunningZooKeeper() (tree.Size, error) {
	snapshots, logs, err := s.zooKeeperFolders()
	if err != nil {
		return tree.Size{}, err
	}
	preparation := datadir.NewPreparation(os.DirFS(snapshots), os.DirFS(logs))
	if _, err := preparation.Advance(); err != nil {
		return tree.Size{}, err
	}
	return preparation.Size(), nil
}

func (s *server) measureFolder() (treeBytes int64, err error) {
	folder, err := offline.OpenFolder(s.config.Data, s.config.DataLog)
	if err != nil {
		return 0, err
	}
	state, err := folder.StateAt(offline.Point{})
	if err != nil {
		return 0, err
	}
	return state.Tree.Bytes, nil
}

// quotaLog is what the log has said about the tree's quota since the node started.
type quotaLog struct {
	quota    zookeeper.Quota
	refusals int64
	fullAt   time.Time
}

// newQuotaObserver returns an observer that logs each change of the quota and, once a minute, that the tree is full.
func (s *server) newQuotaObserver() func(tcp.Step) {
	var logged quotaLog
	return func(step tcp.Step) {
		if _, isTimer := step.Event.(protocols.TimerFired); !isTimer {
			return
		}
		service, ok := protocols.As[*zookeeper.Server](step.Node)
		if !ok {
			return
		}
		quota, own, bytes := service.Quota(), service.Options.TreeQuota, service.StateMachine().(*tree.Tree).Bytes
		if quota != logged.quota {
			if quota.Bytes < logged.quota.Bytes {
				s.log.Warn("the tree's quota has fallen, because a voter has room for no more", describeQuota(quota, bytes)...)
			} else {
				s.log.Info("the tree has a new quota", describeQuota(quota, bytes)...)
			}
			logged.quota, logged.fullAt = quota, time.Time{}
		}
		if own > 0 && own < quota.Bytes && own < bytes { // An observer must hold a tree that it cannot limit.
			quota = zookeeper.Quota{Bytes: own, Voter: service.Self}
		}
		refused := service.QuotaRefusals - logged.refusals
		if (refused > 0 || 0 < quota.Bytes && quota.Bytes < bytes) && step.At.Sub(logged.fullAt) >= time.Minute {
			s.log.Error("the tree has reached its quota", append(describeQuota(quota, bytes), "refused_writes", refused, "most_refused", describeMostRefused(service),
				"hint", fmt.Sprintf("delete znodes (network/server/runbooks/tree-quota.md); otherwise %s", capacity.Advice(bytes)))...)
			logged.refusals, logged.fullAt = service.QuotaRefusals, step.At
		}
	}
}

// describeMostRefused names the likely cause of a full tree, which the history may no longer show.
func describeMostRefused(service *zookeeper.Server) string {
	if service.MostRefused == 0 {
		return "nobody"
	}
	words := []string{fmt.Sprintf("session %#x", service.MostRefused)}
	for _, identity := range service.StateMachine().(*tree.Tree).Sessions[service.MostRefused].Identities {
		words = append(words, fmt.Sprintf("%s:%.100s", identity.Scheme, identity.User()))
	}
	return strings.Join(words, " ")
}

func describeQuota(quota zookeeper.Quota, treeBytes int64) []any {
	return []any{"quota", capacity.Format(quota.Bytes), "limited_by", quota.Voter, "tree", capacity.Format(treeBytes)}
}
