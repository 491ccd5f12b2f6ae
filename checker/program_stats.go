package checker

import (
	"strconv"
	"time"

	"quorumlab/checker/expect"
	"quorumlab/checker/history"
	"quorumlab/checker/history/workloads"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// ProgramStats holds the measurements that Maelstrom reports, for a run of an external program.
type ProgramStats struct {
	// Run is the name of the run.
	Run string `json:"run"`
	// Operations counts the operations that clients invoked.
	Operations int `json:"operations"`
	// OK counts the operations that succeeded.
	OK int `json:"ok"`
	// All counts all messages, including requests, replies, `init` and `topology`.
	All MessageStats `json:"all"`
	// Servers counts the messages that no client sent or received. Those of services are among them.
	Servers MessageStats `json:"servers"`
	// StableLatencies is nil unless the workload is a set, and some element is stable.
	StableLatencies *StableLatencies `json:"stable_latencies_ms,omitempty"`
}

// MessageStats counts messages that were sent, whether or not they arrived.
type MessageStats struct {
	// Count is the number of messages.
	Count int `json:"msg_count"`
	// PerOperation is Count divided by the number of operations, or 0 if there were none.
	PerOperation float64 `json:"msgs_per_op"`
}

// StableLatencies holds quantiles, in milliseconds, of the time after which all reads return an
// element; see workloads.Workload.StableLatencies.
type StableLatencies struct {
	// Median is the quantile 0.5.
	Median int64 `json:"median"`
	// P95 is the quantile 0.95.
	P95 int64 `json:"p95"`
	// P99 is the quantile 0.99.
	P99 int64 `json:"p99"`
	// Max is the longest latency.
	Max int64 `json:"max"`
}

// measureProgram returns the measurements of a run of an external program.
func (c *runChecker) measureProgram() *ProgramStats {
	s := &ProgramStats{Run: c.run.Name, Operations: len(c.run.History)}
	replies := 0
	for i := range c.run.History {
		op := &c.run.History[i]
		if op.Outcome == history.OK {
			s.OK++
		}
		if op.Return != history.Never && op.Error != sim.TimedOut {
			replies++
		}
	}
	perOperation := func(count int) MessageStats {
		if s.Operations == 0 {
			return MessageStats{Count: count}
		}
		return MessageStats{count, float64(count) / float64(s.Operations)}
	}
	s.Servers = perOperation(c.run.ServerMessages)
	s.All = perOperation(c.run.ServerMessages + c.run.HandshakeMessages + s.Operations + replies)
	if sorted := workloads.ByName(c.expect.Workload).StableLatencies(c.workloadRecording()); len(sorted) > 0 {
		quantile := func(percent int) int64 { return sorted[min(len(sorted)-1, len(sorted)*percent/100)].Milliseconds() }
		s.StableLatencies = &StableLatencies{quantile(50), quantile(95), quantile(99), quantile(100)}
	}
	return s
}

// checkProgramStats measures a run of an external program, and adds a verdict for each expected
// range. It does nothing for other runs.
func (c *runChecker) checkProgramStats() {
	if c.expect.Workload == "" {
		return
	}
	c.Stats = c.measureProgram()
	for _, e := range c.expect.Stats {
		name := property.Stats
		if e.Name == expect.OKFraction {
			name = property.Availability
		}
		c.addMeasurement(name, string(e.Name), c.Stats.compare(e))
	}
}

// compare returns the verdict on one expected range.
func (s *ProgramStats) compare(e expect.Stat) Verdict {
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
		description := i18n.New("stats.server-messages", "Servers", s.Servers.format())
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

// format returns the messages per operation with two decimals.
func (m MessageStats) format() string { return strconv.FormatFloat(m.PerOperation, 'f', 2, 64) }

// DescribeOperations says how many operations succeeded.
func (s *ProgramStats) DescribeOperations() i18n.Message {
	return i18n.New("stats.operations", "OK", s.OK, "Total", s.Operations)
}

// Describe returns the measurements as lines of a report.
func (s *ProgramStats) Describe() []i18n.Message {
	lines := []i18n.Message{s.DescribeOperations()}
	if s.Operations > 0 {
		lines = append(lines, i18n.New("stats.messages", "Servers", s.Servers.format(), "All", s.All.format()))
	}
	if l := s.StableLatencies; l != nil {
		lines = append(lines, i18n.New("stats.latencies", "Median", l.Median, "P95", l.P95, "P99", l.P99, "Max", l.Max))
	}
	return lines
}
