package coursecmd

import (
	"github.com/spf13/cobra"

	"quorumlab/scenarios/course/challenge"
	"quorumlab/scenarios/course/coursebuild"
	"quorumlab/tui/command/internal/cli"
)

// newCourse returns the command `course`, which checks a lecturer's course.
func newCourse(e *env) *cobra.Command {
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
			e.folder = args[0]
			c, err := e.readCourse()
			if err != nil {
				return err
			}
			return e.checkCourse(cmd.Context(), c)
		},
	}
	e.AddLanguageFlag(cmd)
	return e.WithJSONFlag(cmd)
}

// loadChallenges returns the challenges of the course that --course names, or else the built-in ones.
func loadChallenges(e *env) (*challenge.Set, error) {
	c, err := e.readCourse()
	if err != nil {
		return nil, err
	}
	set, err := challenge.Load(c)
	return set, e.courseError(err)
}

// newCourseExample returns the command `new course`, which writes a small course for a lecturer to change.
func newCourseExample(e *env) *cobra.Command {
	return &cobra.Command{
		Use:   "course FOLDER",
		Short: "Write a course with one lesson, question and challenge of its own",
		Long: "It writes a new folder with a course.yaml, which chooses built-in lessons, questions and\n" +
			"challenges and adds one of each. The comments in the files explain them.\n\n" + cli.ExitCodesHelp,
		Example: "  quorumlab new course raft-week && quorumlab course raft-week && quorumlab step raft-week",
		Args:    cli.OneArg("a folder"),
		RunE: func(_ *cobra.Command, args []string) error {
			folder := args[0]
			if err := e.WriteNewFolder(folder, coursebuild.ExampleFiles()); err != nil {
				return err
			}
			e.Hint("try:\n  %s\n  %s\n  %s", cli.CommandLine("course", folder), cli.CommandLine("step", folder), cli.CommandLine("site", "--course", folder, "--open"))
			return nil
		},
	}
}
