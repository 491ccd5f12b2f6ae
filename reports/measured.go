package reports

import (
	"context"
	"errors"
	"slices"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
)

// This file puts real servers beside the simulated protocols, under the comparison's partition.

// predictedID is the configuration that is both simulated and measured on real processes.
const predictedID = "zab"

// predictedRow returns the row that real servers are compared with.
func (m *Measurements) predictedRow() (*Row, error) {
	row := find(m.rows, func(r *Row) bool { return r.ID == predictedID && r.isInComparison() })
	if row == nil {
		return nil, errors.New("real servers are compared with the simulation of " + predictedID + ", which the report must include")
	}
	return row, nil
}

// RealScenario returns the scenario that real servers must play for AddRealRuns, with the stream of one seed, and the
// name of its run. Without a foreign server, it runs the same protocol as a simulated row, which must be there.
func (m *Measurements) RealScenario(lab *scenarios.Lab, seed uint64) (*spec.Scenario, string, error) {
	row, err := m.predictedRow()
	if err != nil {
		return nil, "", err
	}
	phase := find(row.Phases, func(p *Phase) bool { return p.Name == phasePartition })
	return scenarioOf(row.Scenario.Heading, withStream(lab, *phase.Run, seed).Run), phasePartition, nil
}

// realRow holds the runs of one real server.
type realRow struct {
	// name is "" for quorumlab's own server.
	name    string
	samples []sample
	// problem is the error that has kept the server from playing the scenario, or nil.
	problem error
}

// AddRealRuns adds a server's runs of RealScenario. name is "" for quorumlab's own server, which must be added first.
// If problem is not nil, the row gives it in place of figures.
func (m *Measurements) AddRealRuns(ctx context.Context, name string, results []*runner.Result, problem error) {
	row := realRow{name: name, problem: problem}
	for _, result := range results {
		s := measureRun(result, 0)
		s.check(ctx, result, result.History, m.models[:1], 0)
		row.samples = append(row.samples, *s)
	}
	m.realRows = append(m.realRows, row)
}

// PartitionRow says what a simulated protocol or a real server has done in the comparison's partition.
type PartitionRow struct {
	// Title names the protocol or the server.
	Title i18n.Message `json:"title"`
	// IsReal is true if the row was measured on real processes.
	IsReal bool `json:"real"`
	// NotMeasured says why the row has no figures, or is empty.
	NotMeasured i18n.Message `json:"not_measured,omitzero"`
	// Runs is the number of its runs.
	Runs int `json:"runs"`
	// Answered holds the answered reads and writes of the majority, and then those of the minority.
	Answered [4]measure.Share `json:"answered"`
	// WriteLatency is the median latency of a write before the partition, or nil.
	WriteLatency *Figure `json:"write_latency"`
	// Failover is the time until the majority has taken a write again, or nil.
	Failover *Figure `json:"failover"`
	// StaleReads counts the reads that have missed an acknowledged write.
	StaleReads int `json:"stale_reads"`
	// Linearizable is the worst verdict of any run.
	Linearizable verdict.Status `json:"linearizable"`
}

// newPartitionRow summarizes the runs of the partition.
func newPartitionRow(title i18n.Message, isReal bool, samples []sample) PartitionRow {
	row := PartitionRow{Title: title, IsReal: isReal, Runs: len(samples), Linearizable: verdict.Holds}
	var shares []measure.SideShare
	for _, s := range samples {
		if why := s.whyPartitionIsUnmeasured(); isReal && !why.IsZero() {
			return unmeasuredRow(title, why)
		}
		for _, p := range s.places {
			shares = append(shares, p.shares...)
		}
		for _, read := range s.reads {
			row.StaleReads += min(1, read.K)
		}
		if status := s.modelResults[0].Status; status != verdict.Holds && row.Linearizable != verdict.Violated {
			row.Linearizable = status
		}
	}
	row.Answered = sideShares(shares)
	row.Failover = newFigure(samples, "ms", len(samples), func(s *sample) *float64 { return s.failoverMillis })
	row.WriteLatency = newFigure(samples, "ms", len(samples), func(s *sample) *float64 {
		var latencies []int64
		for _, p := range s.places {
			latencies = append(latencies, p.waits[waitKey{period: beforeFault, kind: history.Write}]...)
		}
		return percentileMillis(slices.Sorted(slices.Values(latencies)), 500)
	})
	return row
}

// minAvailability is the share of the requests that a real server must answer before the partition.
const minAvailability = 0.8

// whyPartitionIsUnmeasured says why a real run shows nothing about a partition, or returns the zero Message.
func (s *sample) whyPartitionIsUnmeasured() i18n.Message {
	if !slices.ContainsFunc(s.faults, splitsCluster) {
		return i18n.New("report.measured.no-partition")
	}
	for _, share := range sideShares(measure.Availability(slices.Values(s.ops), []measure.Window{s.before}, int64(time.Second), s.end)) {
		if ratio, _ := share.Ratio(); ratio < minAvailability {
			return i18n.New("report.measured.unhealthy")
		}
	}
	return i18n.Message{}
}

func unmeasuredRow(title, why i18n.Message) PartitionRow {
	return PartitionRow{Title: title, IsReal: true, NotMeasured: why, Linearizable: verdict.Unknown}
}

// partitionRows returns the predicted row, the real ones with quorumlab's own first, and the other simulated stores. It returns
// nil if there are no real rows.
func (m *Measurements) partitionRows() (rows []PartitionRow) {
	if m.realRows == nil {
		return nil
	}
	for _, real := range m.realRows {
		title := i18n.First(i18n.Plain(real.name), i18n.New("report.measured.own"))
		if real.problem != nil {
			rows = append(rows, unmeasuredRow(title, i18n.Plain(real.problem.Error())))
		} else {
			rows = append(rows, newPartitionRow(title, true, real.samples))
		}
	}
	for _, r := range m.rows {
		if r.question != questionReplicas {
			continue
		}
		row := newPartitionRow(r.Title, false, find(r.Phases, func(p *Phase) bool { return p.Name == phasePartition }).samples)
		if r.ID == predictedID {
			rows = slices.Insert(rows, 0, row)
		} else if !r.IsCommitProtocol {
			rows = append(rows, row)
		}
	}
	return rows
}

// measuredSection returns the table of r.Partition, which must not be empty.
func (r *Report) measuredSection() section {
	s := section{
		Level: 2, Title: i18n.New("report.measured.title"), Text: r.Prediction(), Note: i18n.New("report.measured.note"), Class: "compact",
		Columns: columns(slices.Concat([]string{"configuration", "source"}, sideColumns, []string{"write-latency", "failover", "stale-reads", "linearizable"})...),
	}
	for _, row := range r.Partition {
		if !row.NotMeasured.IsZero() {
			s.Rows = append(s.Rows, append([]i18n.Message{row.Title, i18n.New("report.measured.nothing")}, slices.Repeat([]i18n.Message{noValue}, len(s.Columns)-2)...))
			s.Items = append(s.Items, item{Term: row.Title, Text: row.NotMeasured})
			continue
		}
		source := i18n.New("report.measured.simulated", "Count", row.Runs)
		if row.IsReal {
			source = i18n.New("report.measured.real", "Count", row.Runs)
		}
		s.Rows = append(s.Rows, slices.Concat([]i18n.Message{row.Title, source}, sideCells(row.Answered), []i18n.Message{
			row.WriteLatency.describeTime(), row.Failover.describeTime(), i18n.Plain(formatNumber(float64(row.StaleReads))), i18n.Plain(row.Linearizable.Symbol()),
		}))
	}
	return s
}

// Prediction compares quorumlab's real server with its simulation. It is empty unless real servers were measured.
func (r *Report) Prediction() i18n.Message {
	if len(r.Partition) < 2 || !r.Partition[1].NotMeasured.IsZero() {
		return i18n.Message{}
	}
	var clauses []i18n.Message
	for _, row := range r.Partition[:2] {
		cells := sideCells(row.Answered)
		clauses = append(clauses, i18n.New("report.measured.figures", "Majority", cells[1], "Minority", cells[3], "Failover", row.Failover.describeTime(), "Latency", row.WriteLatency.describeTime()))
	}
	return i18n.New("report.measured.prediction", "Simulated", clauses[0], "Real", clauses[1])
}
