package builtin

import (
	"slices"

	"quorumlab/checker"
	"quorumlab/checker/expect"
	"quorumlab/checker/property"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
)

// Row says which simulated run demonstrates a topic of the built-in course. A topic is a real
// system, such as etcd, or an idea, such as "at most two of three" in the CAP theorem. `quorumlab
// list rows` prints all rows.
type Row struct {
	// Topic is the name of the topic, one of spec.TopicNames.
	Topic string `json:"row"`
	// Scenario is the name of the scenario.
	Scenario string `json:"scenario"`
	// Run is the name of the run within the scenario.
	Run string `json:"run"`
	// Lesson says what the run teaches about the topic.
	Lesson string `json:"lesson"`
	// Expected maps everything that the run checks (properties, limits on measurements and required
	// events) to "holds" or "violated".
	Expected map[string]string `json:"expected"`
	// Conditions lists those keys of Expected that stand for events which must occur in the run, in
	// the order of the scenario file.
	Conditions []string `json:"-"`
	// Labels explains those keys of Expected whose names are not self-explanatory.
	Labels map[string]i18n.Message `json:"-"`
}

// Rows returns the rows of the course's index. Each row names a real system, or a common claim
// about distributed systems, and the built-in scenario runs that demonstrate it. The rows are
// ordered by topic, as in spec.TopicNames.
func Rows(lab *scenarios.Lab) ([]Row, error) {
	var rows []Row
	for _, name := range lab.BuiltinNames() {
		scenario, err := lab.LoadBuiltin(name)
		if err != nil {
			return nil, err
		}
		for i := range scenario.Runs {
			for topic, lesson := range scenario.Runs[i].Topics {
				row := rowOf(&scenario.Runs[i])
				row.Topic, row.Scenario, row.Lesson = topic, name, lesson
				rows = append(rows, row)
			}
		}
	}
	order := spec.TopicNames()
	slices.SortStableFunc(rows, func(a, b Row) int { return slices.Index(order, a.Topic) - slices.Index(order, b.Topic) })
	return rows, nil
}

// rowOf returns a table row that holds the name of a scenario's run and the results that the run is
// expected to have, such as "linearizability is violated". The course uses such rows to show which
// run demonstrates a statement about a real system.
func rowOf(run *spec.Run) Row {
	e := runner.Expectations(run)
	row := Row{Run: run.Name, Expected: map[string]string{}, Conditions: e.ConditionSubjects()[:len(e.Happens)], Labels: map[string]i18n.Message{}}
	for name, expected := range e.Properties {
		if expected != expect.Any {
			row.Expected[name], row.Labels[name] = expected, checker.Guarantee(name)
		}
	}
	for _, bound := range e.BoundProperties(run.Deadline) {
		if bound.Name != property.Lost { // Lost writes are among the conditions.
			row.Expected[bound.Name], row.Labels[bound.Name] = bound.Expected, bound.Label
		}
	}
	for _, subject := range row.Conditions {
		row.Expected[subject] = expect.Holds
	}
	return row
}
