package reports

import (
	"slices"

	"quorumlab/checker/faultlog"
	"quorumlab/checker/measure"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// Outcome is the worst that has happened to one transfer when a failure came at any step of one of its stages.
type Outcome struct {
	// Failure names the phase.
	Failure string `json:"failure"`
	// Stage is "before-votes", "after-votes" or "after-decision".
	Stage string `json:"stage"`
	// Result is "splits", "stays-half", "blocks", "one-blocks", "half-then-undone", "half-then-whole", "undone", "reserves", "aborts" or "commits".
	Result string `json:"result"`
	// Steps counts the runs, one for each step and each part that the failed nodes can have.
	Steps int `json:"steps"`
	// ScenarioFile is the path of the worst run as a scenario.
	ScenarioFile string `json:"scenario_file,omitempty"`
	// ReplayPage is the path of a page that plays that run.
	ReplayPage string `json:"replay_page,omitempty"`

	worst *Phase
}

// These are the values of Outcome.Result. Waiting means to wait for the end of the failure.
const (
	outcomeCommits        = "commits"
	outcomeAborts         = "aborts"
	outcomeReserves       = "reserves"         // An amount stays reserved, and nothing else waits.
	outcomeUndone         = "undone"           // Clients could read a change that is undone later.
	outcomeHalfThenWhole  = "half-then-whole"  // One account has changed, and the other waits.
	outcomeHalfThenUndone = "half-then-undone" // One account has changed, and waits to be changed back.
	outcomeOneBlocks      = "one-blocks"       // A participant waits with its locks, while another has finished.
	outcomeBlocks         = "blocks"           // All running participants wait with their locks.
	outcomeStaysHalf      = "stays-half"
	outcomeSplits         = "splits" // One node commits and another aborts.
)

// outcomesByGravity lists the outcomes from the best to the worst.
var outcomesByGravity = []string{
	outcomeCommits, outcomeAborts, outcomeReserves, outcomeUndone, outcomeHalfThenWhole, outcomeHalfThenUndone,
	outcomeOneBlocks, outcomeBlocks, outcomeStaysHalf, outcomeSplits,
}

func gravity(outcome string) int { return slices.Index(outcomesByGravity, outcome) }

// outcomeOf classifies the only transaction of the run of s, whose figures are f, by its state at the end of the
// fault that meets it. names holds those of the nodes.
func (s *sample) outcomeOf(t *measure.Transaction, f *transferFigures, names []string) string {
	end := min(max(f.metFault.To, f.metFault.From+s.deadline), s.end) - 1
	blocked := measure.HoldersAt(t.Locks, end, 0)
	hasFinished := func(node protocols.NodeID) bool {
		return !slices.Contains(blocked, node) && !slices.ContainsFunc(s.faults, func(f faultlog.FaultSpan) bool {
			return f.Node == names[node-1] && separatesReplicas(f) && windowOf(f).Contains(end)
		})
	}
	switch {
	case f.isSplit:
		return outcomeSplits
	case f.brokenAt > 0:
		return outcomeStaysHalf
	case blocked != nil && slices.ContainsFunc(t.Participants, hasFinished):
		return outcomeOneBlocks
	case blocked != nil:
		return outcomeBlocks
	case t.IsHalfAt(end) && t.Applied != nil:
		return outcomeHalfThenWhole
	case t.IsHalfAt(end):
		return outcomeHalfThenUndone
	case t.UndoneAt > 0:
		return outcomeUndone
	case measure.HoldersAt(t.Reservations, end, 0) != nil:
		return outcomeReserves
	case t.Applied != nil:
		return outcomeCommits
	}
	return outcomeAborts
}

// summarizeOutcomes returns the outcome for each failure and stage that the row's aimed runs have met, in their order.
func (r *Row) summarizeOutcomes() (outcomes []Outcome) {
	for _, phase := range r.Phases {
		var longest float64
		for _, s := range r.aimedSamples(phase.Name) {
			longest = max(longest, s.metFault.Seconds())
		}
		// Any design may wait out a brief fault. That says nothing beside a long one.
		isTelling := func(s *sample) bool {
			return s.outcome != "" && (2*s.metFault.Seconds() >= longest || gravity(s.outcome) >= gravity(outcomeStaysHalf))
		}
		for _, stage := range stages {
			o := Outcome{Failure: phase.Name, Stage: stage}
			for i := range r.aimed {
				run := &r.aimed[i]
				if run.aim.failure != phase.Name || run.aim.stage != stage || !isTelling(&run.samples[0]) {
					continue
				}
				// The last of equally bad steps of one transfer shows best what the stage means.
				if o.Steps++; o.worst == nil || gravity(run.samples[0].outcome) > gravity(o.Result) ||
					run.samples[0].outcome == o.Result && run.aim.placement == o.worst.aim.placement && stage != stageAfterDecision {
					o.Result, o.worst = run.samples[0].outcome, run
				}
			}
			if o.Result != "" {
				outcomes = append(outcomes, o)
			}
		}
	}
	return outcomes
}

// outcome returns the row's outcome for a failure and a stage, or nil.
func (r *RowReport) outcome(failure, stage string) *Outcome {
	return find(r.Outcomes, func(o *Outcome) bool { return o.Failure == failure && o.Stage == stage })
}

// countOutcomes returns the number of the row's outcomes that are at least as bad as the given one.
func (r *RowReport) countOutcomes(least string) int {
	return len(slices.DeleteFunc(slices.Clone(r.Outcomes), func(o Outcome) bool { return gravity(o.Result) < gravity(least) }))
}

// OutcomeTable returns the table of what happens to one transfer, or nil if no failure was aimed at one.
func (q *Question) OutcomeTable() *Table {
	t := &Table{Note: i18n.New("report.note.outcomes"), Columns: []Column{{Title: i18n.New("report.heading.outcomes")}}}
	var rows []*RowReport
	for i := range q.rows {
		if row := &q.rows[i]; row.Outcomes != nil {
			rows, t.Rows = append(rows, row), append(t.Rows, []TableCell{{Text: row.Title}})
		}
	}
	for _, phase := range q.rows[0].Phases {
		title := q.rows[0].describeFailure(phase.Name)
		for _, stage := range stages {
			if !slices.ContainsFunc(rows, func(row *RowReport) bool { return row.outcome(phase.Name, stage) != nil }) {
				continue
			}
			t.Columns = append(t.Columns, Column{Title: title, Note: i18n.New("report.stage." + stage)})
			for i, row := range rows {
				t.Rows[i] = append(t.Rows[i], row.outcome(phase.Name, stage).tableCell())
			}
		}
	}
	if rows == nil {
		return nil
	}
	return t
}

// describeFailure names one of a design's failures. Of the built-in ones it says what they do.
func (c *Configuration) describeFailure(phase string) i18n.Message {
	if c.isInComparison() {
		return i18n.New("report.outcomes.failure." + phase)
	}
	return describeFailure(phase)
}

// tableCell returns o, which may be nil, as a cell.
func (o *Outcome) tableCell() TableCell {
	if o == nil {
		return TableCell{Text: noValue}
	}
	c := TableCell{Text: i18n.New("report.outcome." + o.Result), Link: o.ReplayPage}
	if gravity(o.Result) >= gravity(outcomeStaysHalf) {
		c.class = "harm"
	} else if gravity(o.Result) > gravity(outcomeAborts) {
		c.class = "costly"
	}
	return c
}

// columnGroup is a run of columns with the same title.
type columnGroup struct {
	Title i18n.Message
	Span  int
}

func (t *Table) groups() (groups []columnGroup) {
	for i, c := range t.Columns {
		if i == 0 || !c.Title.Equal(t.Columns[i-1].Title) {
			groups = append(groups, columnGroup{Title: c.Title})
		}
		groups[len(groups)-1].Span++
	}
	return groups
}
