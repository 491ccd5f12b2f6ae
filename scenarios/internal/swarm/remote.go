package swarm

import (
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// A remote subject can be disturbed only from outside, and takes seconds to notice a fault or to start.

// remoteJobs returns the ways in which an episode of a remote subject may begin. Most of them depose its leader.
func (s *swarm) remoteJobs() (all []maintenanceJob) {
	target := spec.Target{Node: s.victim}
	if s.until-s.run.Swarm.From < time.Second {
		return nil
	}
	if s.can.FindsLeader {
		target = spec.Target{Role: spec.Leader}
	}
	add := func(kind sim.FaultClass, stopsNode bool, action func(length time.Duration) spec.Action) {
		if !s.allows(kind) || stopsNode && s.run.Swarm.MaxDown == 0 || !stopsNode && s.nodes < 2 {
			return
		}
		all = append(all, func(at, _ time.Duration) bool {
			length := s.Between((s.until-at)/2, s.until-at-time.Millisecond)
			s.add(at, action(length))
			for i := range s.downUntil { // The leader may be any node, so no other may stop meanwhile.
				if stopsNode {
					s.downUntil[i] = at + length
				}
			}
			return true
		})
	}
	isolate := func(length time.Duration) spec.Action {
		return spec.Partition{Cut: Isolate(target), For: length}
	}
	lagging := func() {
		if s.allows(sim.FaultPartition) && s.allows(sim.FaultLinks) && s.nodes >= 2 {
			all = append(all, func(at, _ time.Duration) bool { return s.isolateLate(target, at) })
		}
	}
	add(sim.FaultPartition, false, isolate)
	lagging()
	add(sim.FaultPause, true, func(length time.Duration) spec.Action { return spec.Pause{Node: target, For: length} })
	lagging()
	add(sim.FaultCrash, true, func(length time.Duration) spec.Action {
		return spec.Crash{Node: target, Keep: spec.KeepAll, For: length}
	})
	if s.allows(sim.FaultDisk) && s.progressesWithout(s.victim) {
		all = append(all, func(at, duration time.Duration) bool { return s.replaceDisk(at, duration, 0) })
	}
	if s.allows(sim.FaultMembership) {
		all = append(all, s.replaceMember)
	}
	return all
}

// outageLength is for how long all nodes of a remote subject are down.
const outageLength = 2 * time.Second

// drawEpisodesWithOutages draws episodes in which only a minority is down, so that there are writes to lose. After every few, and after the last,
// the cluster recovers, and then all its nodes are killed. In a short run the recovery is cut short, because
// nothing else shows that a store forgets.
func (s *swarm) drawEpisodesWithOutages() {
	const roundLength = time.Minute
	settings, all := &s.run.Swarm, s.run.Swarm
	settings.MaxDown = max(1, (s.nodes-1)/2)
	total := all.Until - all.From
	rest := min(s.recoveryTime(), ((total - outageLength) / 2).Truncate(time.Microsecond))
	defer func() { *settings = all }()
	if rest <= 0 || !s.allows(sim.FaultCrash) {
		s.drawEpisodes()
		return
	}
	rounds := max(1, total/roundLength)
	for round := range rounds {
		end := all.Until - (total * (rounds - 1 - round) / rounds).Truncate(time.Microsecond)
		outage := end - outageLength
		settings.Until = outage - rest
		firstEnd := s.drawEpisodes()
		s.repairAll(settings.Until)
		s.drawOutage(settings.Until, outage, end)
		// Only a second outage shows what a recovery has done to the disks. It fits into the rest after the first episode.
		if early := firstEnd + rest/20; rounds == 1 && (firstEnd+rest < settings.Until || rest > 2*outageLength) {
			s.drawOutage(early, early, early+rest/10)
		}
		settings.From = end + rest
	}
}

// drawOutage kills all servers between the times at and end. In half of the cases one goes down earlier, but not before the time calm,
// and returns first. It then lacks the last writes, and must not make the others forget them.
func (s *swarm) drawOutage(calm, at, end time.Duration) {
	var stale protocols.NodeID
	if s.OneIn(2) {
		stale = s.toServer(s.drawNode())
	}
	for id := protocols.NodeID(1); int(id) <= len(s.run.Servers()); id++ {
		from, until := at, end
		if id == stale {
			from, until = max(calm, at-outageLength), end-(end-at)/4
		}
		s.add(from, spec.Crash{Node: spec.Target{Node: id}, Keep: spec.KeepAll, For: until - from})
	}
}

// isolateLate delays what a node receives, and then cuts off what it sends. It hears the others for longer than they hear it, so
// a leader learns only late that it has been replaced.
func (s *swarm) isolateLate(node spec.Target, at time.Duration) bool {
	outbound, inbound := linksBetween(node, s.run.Cluster.IDs())
	length := s.until - at - time.Millisecond
	delay := s.Between(length/10, length/5)
	s.add(at, spec.LinksChange{Change: spec.ConditionsChange{Delay: new(network.ConstantDelay(delay))}, Pairs: inbound, For: length})
	s.add(at+delay+delay/2, spec.Partition{Shape: spec.ShapePairs, Pairs: outbound, For: length - delay - delay/2})
	return true
}
