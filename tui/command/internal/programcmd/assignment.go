package programcmd

import (
	"path/filepath"
	"slices"

	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/hint"
	"quorumlab/scenarios/assignment"
	"quorumlab/tui/command/internal/cli"
)

// seedSetsMax is the highest value of --seed for an assignment.
const seedSetsMax = 1_000_000

// openAssignment returns a valid assignment with only the named stages, or with all if none is named. seed is the value of --seed.
func (l *lab) openAssignment(name string, stages []string, seed uint64) (*assignment.Assignment, error) {
	if seed < 1 || seed > seedSetsMax {
		return nil, cli.UsageError("", "--seed %d: expected 1 to %d", seed, seedSetsMax)
	}
	a, err := assignment.Open(name)
	if err == nil {
		err = a.Validate(l.Lab)
	}
	if err != nil {
		return nil, cli.UsageError("", "%w", err)
	}
	known := cli.Map(a.Stages, func(s assignment.Stage) string { return s.Name })
	for _, stage := range stages {
		if !slices.Contains(known, stage) {
			return nil, cli.UsageError(hint.For(stage, known), "the assignment has no stage %q", stage)
		}
	}
	a.Stages = slices.DeleteFunc(a.Stages, func(s assignment.Stage) bool { return len(stages) > 0 && !slices.Contains(stages, s.Name) })
	return a, nil
}

// courseAssignment returns the argument of assignment.Open for an item of the outline of the course in a folder. A folder
// of the course comes before a built-in assignment. If course is "", it returns item.
func courseAssignment(course, item string) string {
	if course == "" {
		return item
	}
	if folder := filepath.Join(course, item); cli.IsRegularFile(filepath.Join(folder, assignment.File)) || item != assignment.RaftLab && item != assignment.KeyValueStore {
		return folder + string(filepath.Separator)
	}
	return item
}

func (l *lab) Summarize(course, name string) (i18n.Message, error) {
	a, err := l.openAssignment(courseAssignment(course, name), nil, 1)
	if err != nil {
		return i18n.Message{}, err
	}
	return i18n.New("assignment.valid", "Stages", len(a.Stages), "Points", a.Points()), nil
}
