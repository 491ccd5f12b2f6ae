package zookeeper

import (
	"fmt"
	"slices"
	"strings"

	"quorumlab/protocols"
)

// This file plays the operator in generated runs. It draws the servers' own files and copies.

// sweepRollouts returns the rollouts that the given consensus protocol (replicator) allows.
func sweepRollouts(replicator protocols.Protocol) []protocols.DrawRollout {
	all := []protocols.DrawRollout{drawTakeover, drawTakeover}
	if replicator.SupportsReconfigure {
		all = append(all, drawResize, drawResize, drawResize)
	}
	if replicator.SupportsNewNodes {
		all = append(all, drawUnlistedServers)
	}
	return all
}

// formatFile returns the parameter "servers" for a file that lists the given servers.
func formatFile(servers, participants []protocols.NodeID) string {
	var lines []string
	for _, id := range servers {
		spec := ServerSpec{ID: id, Address: fmt.Sprintf("s%d:2888:3888", id), Client: fmt.Sprintf("s%d:2181", id)}
		spec.Observer = !slices.Contains(participants, id)
		lines = append(lines, spec.String())
	}
	return strings.Join(lines, ",")
}

// drawResize draws up to three edits of the participants in the servers' files. A few files also lose the
// servers that no longer vote.
func drawResize(config protocols.Config, below func(int) int) protocols.Rollout {
	rollout := protocols.Rollout{
		Shared:   map[string]string{"resize": "yes", "reconfigure": "no", "addServers": "no", "servers": formatFile(config.Nodes, config.Voters())},
		Versions: make([][]map[string]string, 1),
	}
	if below(2) == 0 { // The voters' first files do not know of the servers that will join.
		for _, self := range config.Nodes {
			var own map[string]string
			if slices.Contains(config.Voters(), self) {
				own = map[string]string{"servers": formatFile(config.Voters(), config.Voters())}
			}
			rollout.Versions[0] = append(rollout.Versions[0], own)
		}
	}
	if voters := config.Voters(); len(voters) >= 3 && below(3) != 0 {
		rollout.Replaced = voters[below(len(voters))]
	}
	for range 1 + below(3) {
		participants := slices.DeleteFunc(slices.Clone(config.Nodes), func(id protocols.NodeID) bool { return below(4) == 0 || id == rollout.Replaced })
		if len(participants) == 0 {
			participants = config.Nodes
		}
		var version []map[string]string
		for _, self := range config.Nodes {
			servers := config.Nodes
			if below(8) == 0 && slices.Contains(participants, self) {
				servers = participants
			}
			version = append(version, map[string]string{"servers": formatFile(servers, participants)})
		}
		rollout.Versions = append(rollout.Versions, version)
	}
	return rollout
}

// drawUnlistedServers lets clients add and remove servers that no file names.
func drawUnlistedServers(config protocols.Config, _ func(int) int) protocols.Rollout {
	return protocols.Rollout{Shared: map[string]string{
		"resize": "no", "reconfigure": "yes", "addServers": "yes", "servers": formatFile(config.Voters(), config.Voters()),
	}}
}

// drawCommittedZxids draws the history of a ZooKeeper ensemble, with up to three epochs.
func drawCommittedZxids(below func(int) int) (zxids []int64) {
	for epoch := range int64(1 + below(3)) {
		for counter := range int64(1 + below(4)) {
			zxids = append(zxids, (epoch+1)<<32+counter)
		}
	}
	return zxids
}

// drawCopyZxids draws what one server has of a history. It may lag, end with a transaction that was never
// committed, or lack the last one of an epoch.
func drawCopyZxids(committed []int64, below func(int) int) []int64 {
	zxids := slices.Clone(committed[:max(1, len(committed)-below(4))])
	last := zxids[len(zxids)-1]
	start := slices.Index(zxids, epochStart(last))
	switch {
	case below(4) == 0:
		return append(zxids, last+1)
	case below(8) == 0 && start > 1:
		return slices.Delete(zxids, start-1, start)
	}
	return zxids
}

// drawCopy draws a copy that has passed through the given zxids. It may have diverged on the way.
func drawCopy(zxids []int64, below func(int) int) TakeoverOffer {
	offer := TakeoverOffer{Zxid: zxids[len(zxids)-1]}
	divergesAt, digest := below(6*len(zxids)), uint64(0)
	for i, zxid := range zxids {
		if i == divergesAt {
			digest = uint64(below(1 << 20))
		} else if zxid != epochStart(zxid) {
			digest = 31*digest + uint64(zxid)
		}
		offer.States = append(offer.States, CopyState{Zxid: zxid, Digest: digest})
	}
	return offer
}

// drawTakeover draws a copy of ZooKeeper's data for most servers. In one rollout of four the copies come too
// late. The chosen copy is loaded only in a run with an operator, so clients may wait for good.
func drawTakeover(config protocols.Config, below func(int) int) protocols.Rollout {
	isLate, committed := below(4) == 0, drawCommittedZxids(below)
	var version []map[string]string
	for range config.Nodes {
		switch {
		case below(4) == 0:
			version = append(version, map[string]string{"copyAwaited": []string{"yes", "yes", "no"}[below(3)]})
		case isLate: // The choice relies on offers that do not change, so none may become newer than another.
			version = append(version, drawCopy(committed, below).Parameters())
		default:
			version = append(version, drawCopy(drawCopyZxids(committed, below), below).Parameters())
		}
	}
	rollout := protocols.Rollout{
		Shared:   map[string]string{"reconfigure": "no", "addServers": "no", "servers": formatFile(config.Nodes, config.Voters())},
		Versions: [][]map[string]string{version}, Waived: []string{"liveness", "convergence"},
	}
	if isLate {
		rollout.Versions = [][]map[string]string{nil, version}
	} else if below(2) == 0 { // A rolling restart makes each server forget the offers that the others remember.
		rollout.Versions = append(rollout.Versions, version)
	}
	return rollout
}

// wantedVoters returns the participants on which the files of all healthy servers agree, if resize.go promises
// that they become the voters. It reads only the servers' options, so that a mistake there does not hide itself.
func wantedVoters(nodes []protocols.Node, healthy, voters []protocols.NodeID) (wanted []protocols.NodeID) {
	var running []*Server
	for _, node := range nodes {
		s, ok := protocols.As[*Server](node)
		if !ok {
			continue
		}
		running = append(running, s)
		if !slices.Contains(healthy, s.Self) {
			continue
		}
		if !s.followsFile() || wanted != nil && !slices.Equal(wanted, VotersOf(s.Options.Specs)) {
			return nil
		}
		wanted = VotersOf(s.Options.Specs)
	}
	isUnhealthy := func(id protocols.NodeID) bool { return !slices.Contains(healthy, id) }
	lacksAddress := func(s *Server) bool { return !protocols.ValidMembers(wanted, s.staticConfig().Servers) }
	if unhealthy := len(voters) - len(slices.DeleteFunc(slices.Clone(voters), isUnhealthy)); 2*unhealthy >= len(voters) ||
		slices.ContainsFunc(wanted, isUnhealthy) || slices.ContainsFunc(running, lacksAddress) {
		return nil
	}
	return wanted
}
