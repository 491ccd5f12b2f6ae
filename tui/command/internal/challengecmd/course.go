package challengecmd

import (
	"github.com/spf13/cobra"

	"quorumlab/scenarios/course/challenge"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
)

// newCourse returns the command `course`, which checks a lecturer's course.
func newCourse(e *labcli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "course FOLDER",
		Short: "Check every claim and every par of your own course",
		Long: "A course is a folder with a file course.yaml, which chooses and orders lessons, questions and\n" +
			"challenges: built-in ones by name, and your own by file. `new course` writes an example. The\n" +
			"commands step, challenge, site and grade take the folder with --course.\n\n" +
			"Course executes your lessons and compares them with their claims, answers your questions, and\n" +
			"searches for the shortest solutions of your challenges. It cannot check a sentence, only the\n" +
			"claims beside it. `site --course` makes the same check before it writes anything.\n\n" +
			"The exit code is 0 if all is true, 1 if something is false, and 2 if a file is invalid.",
		Example: "  quorumlab new course raft-week && quorumlab course raft-week",
		Args:    cli.OneArg("the folder of a course"),
		RunE: func(cmd *cobra.Command, args []string) error {
			e.CourseFolder = args[0]
			c, err := e.Course()
			if err != nil {
				return err
			}
			return e.CheckCourse(cmd.Context(), c)
		},
	}
	e.AddLanguageFlag(cmd)
	return e.WithJSONFlag(cmd)
}

// loadChallenges returns the challenges of the course that --course names, or else the built-in ones.
func loadChallenges(e *labcli.Env) (*challenge.Set, error) {
	c, err := e.Course()
	if err != nil {
		return nil, err
	}
	set, err := challenge.Load(c)
	return set, e.CourseError(err)
}
