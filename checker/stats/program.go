package stats

import (
	"strconv"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/record"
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

// MeasureProgram returns the measurements of a run of an external program. sorted holds its stable latencies.
func MeasureProgram(r *record.Recording, sorted []time.Duration) *ProgramStats {
	s := &ProgramStats{Run: r.Name, Operations: len(r.History)}
	replies := 0
	for i := range r.History {
		op := &r.History[i]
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
	s.Servers = perOperation(r.ServerMessages)
	s.All = perOperation(r.ServerMessages + r.HandshakeMessages + s.Operations + replies)
	if len(sorted) > 0 {
		quantile := func(percent int) int64 { return sorted[min(len(sorted)-1, len(sorted)*percent/100)].Milliseconds() }
		s.StableLatencies = &StableLatencies{quantile(50), quantile(95), quantile(99), quantile(100)}
	}
	return s
}

// Format returns the messages per operation with two decimals.
func (m MessageStats) Format() string { return strconv.FormatFloat(m.PerOperation, 'f', 2, 64) }

// DescribeOperations says how many operations succeeded.
func (s *ProgramStats) DescribeOperations() i18n.Message {
	return i18n.New("stats.operations", "OK", s.OK, "Total", s.Operations)
}

// Describe returns the measurements as lines of a report.
func (s *ProgramStats) Describe() []i18n.Message {
	lines := []i18n.Message{s.DescribeOperations()}
	if s.Operations > 0 {
		lines = append(lines, i18n.New("stats.messages", "Servers", s.Servers.Format(), "All", s.All.Format()))
	}
	if l := s.StableLatencies; l != nil {
		lines = append(lines, i18n.New("stats.latencies", "Median", l.Median, "P95", l.P95, "P99", l.P99, "Max", l.Max))
	}
	return lines
}
