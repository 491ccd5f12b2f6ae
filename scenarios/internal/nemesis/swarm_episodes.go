package nemesis

import (
	"time"

	"quorumlab/scenarios/spec"
)

// A simulation can afford seeds whose faults never let up, because the next seed is milliseconds away.
// A minute on real processes cannot: if no write is acknowledged between two faults, the second has
// nothing to lose. So, like Jepsen's nemesis, these schedules alternate between faults and recovery.

// drawEpisodes draws the faults of a run, and one job of an operator at the start of each episode.
func (s *swarm) drawEpisodes() {
	w, rest := &s.run.Swarm, s.rest()
	period, total := max(rest, w.Length.Max)+rest, w.Until-w.From+rest // The last episode needs no rest of its own.
	count := max(1, (total+period/2)/period)
	length := (total/count - rest).Truncate(time.Microsecond)
	firstJob := s.below(8)
	for i := range count {
		from := w.From + i*(length+rest)
		s.until = from + length
		s.drawEpisode(from, firstJob+int(i))
		if i+1 < count {
			s.repair(s.until)
		}
	}
}

// drawEpisode draws the faults from an instant until s.until. The number selects the operator's job.
func (s *swarm) drawEpisode(from time.Duration, number int) {
	w := &s.run.Swarm
	s.rotten, s.kinds = s.server(s.node()), s.subset(w.Faults)
	if jobs := s.jobs(); len(jobs) > 0 {
		// A rolling restart takes one such turn for each node.
		turn := min(s.between(w.Length.Min, w.Length.Max), (s.until-from)/time.Duration(s.nodes+1))
		jobs[number%len(jobs)](from, turn.Truncate(time.Microsecond))
	}
	if len(w.Gray) > 0 && number%2 == 0 { // It lasts for most of the episode, since nodes need time to notice it.
		sick, at := spec.Target{Node: s.server(s.node())}, from+(s.until-from)/8
		if s.below(2) == 0 {
			sick = spec.Target{Role: spec.Leader}
		}
		s.grayFailure(sick, at.Truncate(time.Microsecond), ((s.until - at) * 7 / 8).Truncate(time.Microsecond))
	}
	calm := time.Duration(1 << s.below(3)) // With few faults at a time, clients are served during them too.
	for at := from + s.gap(1); at+w.Length.Min < s.until; at += calm * s.gap(1) {
		if lasts := s.between(w.Length.Min, min(w.Length.Max, s.until-at)); at+lasts < s.until {
			s.fault(s.kinds[s.below(len(s.kinds))], at, lasts)
		}
	}
}

// isSimulatorOnly reports whether a drawn timeline entry must be left out on real processes. Their
// supervisor cannot edit configurations or see single messages. Swapped disks are left out because
// a real disk gets its identity when its node first meets a peer, at an unpredictable time.
func isSimulatorOnly(entry spec.Entry) bool {
	disk, _ := entry.Action.(spec.DiskFault)
	return disk.Exchanged != spec.Target{} || needsSimulator(entry) || entry.Action.Kind() == spec.FaultEdit
}
