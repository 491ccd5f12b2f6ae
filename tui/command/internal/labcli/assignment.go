package labcli

import (
	"path/filepath"
	"slices"

	"quorumlab/protocols/support/hint"
	"quorumlab/scenarios/assignment"
	"quorumlab/tui/command/internal/cli"
)

// seedSetsMax is the highest value of --seed for an assignment.
const seedSetsMax = 1_000_000

// OpenAssignment returns a valid assignment with only the named stages, or with all if none is named. With --course,
// its name is that of one of the course's assignments. seed is the value of --seed.
func (e *Env) OpenAssignment(name string, stages []string, seed uint64) (*assignment.Assignment, error) {
	if seed < 1 || seed > seedSetsMax {
		return nil, cli.UsageError("", "--seed %d: expected 1 to %d", seed, seedSetsMax)
	}
	if e.CourseFolder != "" {
		c, err := e.Course()
		if err != nil {
			return nil, err
		}
		if !slices.Contains(c.Assignments, name) {
			return nil, cli.UsageError(hint.For(name, c.Assignments), "the course has no assignment %q", name)
		}
		name = e.courseAssignment(name)
	}
	a, err := assignment.Open(name)
	if err == nil {
		err = a.Validate(e.Lab)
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

// courseAssignment returns the argument of assignment.Open for an item of the course's outline. A folder of the course
// comes before a built-in assignment.
func (e *Env) courseAssignment(item string) string {
	if folder := filepath.Join(e.CourseFolder, item); cli.IsRegularFile(filepath.Join(folder, assignment.File)) || item != assignment.RaftLab && item != assignment.KeyValueStore {
		return folder + string(filepath.Separator)
	}
	return item
}
