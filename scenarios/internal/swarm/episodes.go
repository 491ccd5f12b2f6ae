package swarm

import (
	"time"

	"quorumlab/scenarios/spec"
)

// A simulation can afford seeds whose faults never pause, because the next seed takes only
// milliseconds. A minute on real processes is too expensive for that, since a fault can lose
// nothing unless a write was acknowledged before it. Like Jepsen's nemesis, an episodic swarm
// therefore alternates between faults and recovery.

// drawEpisodes generates the random faults of a run on real processes. They come in episodes,
// between which all faults are repaired. Each episode starts with one maintenance job, such as a
// rolling restart. It returns the time at which the first episode ends.
func (s *swarm) drawEpisodes() (firstEnd time.Duration) {
	settings, rest := &s.run.Swarm, s.recoveryTime()
	period, total := max(rest, settings.Length.Max)+rest, settings.Until-settings.From+rest // The last episode needs no recovery time.
	count := max(1, (total+period/2)/period)
	length := (total/count - rest).Truncate(time.Microsecond)
	firstJob := s.Below(8)
	for i := range count {
		from := settings.From + i*(length+rest)
		s.until = from + length
		s.drawEpisode(from, firstJob+int(i))
		if i+1 < count {
			s.repairAll(s.until)
		}
	}
	return settings.From + length
}

// drawEpisode generates one episode, a short period of random faults that begins at the given time
// and ends at s.until. The episode starts with a maintenance job, such as a rolling restart.
// episodeNumber selects that job, so that consecutive episodes get different ones.
func (s *swarm) drawEpisode(from time.Duration, episodeNumber int) {
	settings := &s.run.Swarm
	s.victim, s.kinds = s.toServer(s.drawNode()), s.drawKinds(settings.Faults)
	if jobs := s.maintenanceJobs(); len(jobs) > 0 {
		// A rolling restart takes this long for each node.
		turn := min(s.Between(settings.Length.Min, settings.Length.Max), (s.until-from)/time.Duration(s.nodes+1))
		jobs[episodeNumber%len(jobs)](from, turn.Truncate(time.Microsecond))
	}
	if len(settings.Gray) > 0 && episodeNumber%2 == 0 { // It lasts for most of the episode, since nodes need time to notice it.
		affected, at := s.drawServer(), from+(s.until-from)/8
		if s.Below(2) == 0 {
			affected = spec.Target{Role: spec.Leader}
		}
		s.addGrayFailure(affected, at.Truncate(time.Microsecond), ((s.until - at) * 7 / 8).Truncate(time.Microsecond))
	}
	gapFactor := time.Duration(1 << s.Below(3)) // With few faults at a time, clients are served during them too.
	for at := from + s.drawGap(1); at+settings.Length.Min < s.until; at += gapFactor * s.drawGap(1) {
		if duration := s.Between(settings.Length.Min, min(settings.Length.Max, s.until-at)); at+duration < s.until {
			s.drawFault(s.Pick(s.kinds...), at, duration)
		}
	}
}
