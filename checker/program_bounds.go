package checker

import (
	"time"

	"quorumlab/checker/expect"
	"quorumlab/checker/history/workloads"
	"quorumlab/checker/property"
	"quorumlab/checker/stats"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// checkProgramStats measures a run of an external program, and adds a verdict for each expected
// range. It does nothing for other runs.
func (c *runChecker) checkProgramStats() {
	if c.expect.Workload == "" {
		return
	}
	c.Stats = stats.MeasureProgram(c.run, workloads.ByName(c.expect.Workload).StableLatencies(c.workloadRecording()))
	for _, e := range c.expect.Stats {
		name := property.Stats
		if e.Name == expect.OKFraction {
			name = property.Availability
		}
		c.addMeasurement(name, string(e.Name), compareStat(c.Stats, e))
	}
}

// compareStat returns the verdict on one expected range.
func compareStat(s *stats.ProgramStats, e expect.Stat) Verdict {
	unknown := func(id string) Verdict {
		return Verdict{Status: verdict.Unknown, Expected: e.Bound.Expected(), Detail: i18n.New(id)}
	}
	switch {
	case s.Operations == 0:
		return unknown("stats.no-operations")
	case e.Name == expect.OKFraction:
		return compareWithBound(e.Bound, int64(s.OK)*expect.FullShare/int64(s.Operations), s.DescribeOperations())
	case e.Name == expect.MessagesPerOperation:
		total := e.Bound // Comparing totals avoids rounding.
		total.Value, total.Tolerance = total.Value*int64(s.Operations), total.Tolerance*int64(s.Operations)
		description := i18n.New("stats.server-messages", "Servers", s.Servers.Format())
		v := compareWithBound(total, int64(s.Servers.Count), description)
		v.Measured, v.Bound = description, e.Bound.Describe()
		return v
	case s.StableLatencies == nil:
		return unknown("stats.no-stable-element")
	}
	l := s.StableLatencies
	milliseconds := map[expect.StatName]int64{
		expect.MedianStableLatency: l.Median, expect.P95StableLatency: l.P95, expect.P99StableLatency: l.P99, expect.MaxStableLatency: l.Max,
	}[e.Name]
	description := i18n.New("stats.latency", "Name", string(e.Name), "Value", milliseconds)
	return compareWithBound(e.Bound, milliseconds*int64(time.Millisecond), description)
}
