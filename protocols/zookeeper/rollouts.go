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

// drawTakeover draws a copy of ZooKeeper's data for most servers. Some copies lag, and some have diverged. In
// one rollout of four the copies come too late. No host loads the chosen copy, so clients may wait for good.
func drawTakeover(config protocols.Config, below func(int) int) protocols.Rollout {
	const first = 1<<32 + 1
	isLate, lengthMax := below(4) == 0, 4
	if isLate { // The choice relies on offers that do not change, so none may become newer than another.
		lengthMax = 1
	}
	var version []map[string]string
	for range config.Nodes {
		if below(4) == 0 {
			version = append(version, map[string]string{"copyAwaited": []string{"yes", "yes", "no"}[below(3)]})
			continue
		}
		offer, divergesAt := TakeoverOffer{Zxid: first + int64(below(lengthMax))}, first+int64(below(6*lengthMax))
		for zxid := int64(first); zxid <= offer.Zxid; zxid++ {
			state := CopyState{Zxid: zxid, Digest: uint64(zxid)}
			if zxid >= divergesAt {
				state.Digest = uint64(below(1 << 20))
			}
			offer.States = append(offer.States, state)
		}
		version = append(version, offer.Parameters())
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
