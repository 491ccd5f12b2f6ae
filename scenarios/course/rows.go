package course

import (
	"slices"

	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
)

// Row is what a library run teaches about a system or claim in the project's source.
type Row struct {
	Row      string `json:"row"`
	Scenario string `json:"scenario"`
	Run      string `json:"run"`
	Lesson   string `json:"lesson"`
	// Expected has the verdicts it must reach, holds or violated, keyed by subject: a
	// property, a figure, or a required event.
	Expected map[string]string `json:"expected"`
	// Story lists the required events among them, in the order in which the scenario tells them.
	Story []string `json:"-"`
	// Words explain those subjects whose names do not speak for themselves.
	Words map[string]string `json:"-"`
}

// Rows lists the lessons of the library in the order of the source.
func Rows(l *scenarios.Lab) ([]Row, error) {
	var rows []Row
	for _, name := range l.BuiltinNames() {
		scenario, err := l.LoadBuiltin(name)
		if err != nil {
			return nil, err
		}
		for i := range scenario.Runs {
			run := &scenario.Runs[i]
			for row, lesson := range run.Lessons {
				rows = append(rows, Row{row, name, run.Name, lesson, runner.Demanded(run), runner.ConditionNames(run)[:len(run.Expect.Happens)], runner.Subjects(run)})
			}
		}
	}
	order := spec.Rows()
	slices.SortStableFunc(rows, func(a, b Row) int { return slices.Index(order, a.Row) - slices.Index(order, b.Row) })
	return rows, nil
}
