package coursecmd

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"quorumlab/checker/verdict"
	"quorumlab/scenarios/course"
	"quorumlab/scenarios/course/coursebuild"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
)

// addCourseFlag adds the flag --course, with which a lecturer's course takes the place of the built-in one.
func (e *env) addCourseFlag(cmd *cobra.Command) {
	cmd.Flags().StringVar(&e.folder, "course", "", "the `folder` of a course, in place of the built-in one; \"new course\" writes an example")
}

// addStudentFlag adds the flag --student, by which challenges are varied.
func (e *env) addStudentFlag(cmd *cobra.Command) {
	cmd.Flags().StringVar(&e.student, "student", "", "your `ID`, if the course gives each student a variant of its challenges")
}

// isCourse reports whether a path is that of a course's folder.
func isCourse(folder string) bool {
	_, err := os.Stat(filepath.Join(folder, course.OutlineFile))
	return err == nil
}

// Take makes an argument the value of --course if it is the folder of a course, and reports whether it did.
func (e *env) Take(argument string) bool {
	if e.folder != "" || argument == "" || !isCourse(argument) {
		return false
	}
	e.folder = argument
	return true
}

// readCourse returns the course that --course names, or else the built-in one.
func (e *env) readCourse() (*course.Course, error) {
	if e.folder == "" {
		return course.Builtin(), nil
	}
	if !isCourse(e.folder) {
		return nil, cli.UsageError("`"+cli.CommandLine("new", "course", "NAME")+"` writes an example", "%s is not a folder with a file %s", e.folder, course.OutlineFile)
	}
	folder, err := os.OpenRoot(e.folder) // It follows no link that leads outside, since a site publishes what is read.
	if err != nil {
		return nil, e.courseError(err)
	}
	defer folder.Close()
	c, err := course.Read(folder.FS())
	return c, e.courseError(err)
}

// courseError returns err, a mistake in the course, as a usage error that names the course's folder.
func (e *env) courseError(err error) error {
	if err == nil {
		return nil
	}
	return e.Explain(cmp.Or(e.folder, "the course"), err)
}

// checkCourse checks all claims of a course and prints the findings. It returns an error if one is false.
func (e *env) checkCourse(ctx context.Context, c *course.Course) error {
	e.Progress.Show("checking the course")
	findings, err := coursebuild.Check(ctx, e.Lab, c)
	if e.Progress.Clear(); err != nil {
		return cmp.Or(ctx.Err(), e.courseError(err))
	}
	for _, name := range c.Assignments {
		if e.Assignments == nil {
			return cli.UsageError("", "the course has the assignment %s, but this program tests no programs", name)
		}
		remark, err := e.Assignments.Summarize(e.folder, name)
		if err != nil {
			return err
		}
		findings = append(findings, coursebuild.Finding{Kind: coursebuild.Assignment, Name: name, Remark: remark})
	}
	isSound := !slices.ContainsFunc(findings, func(f coursebuild.Finding) bool { return f.Problems != nil })
	e.PrintResult(cli.JSONObject{"schema": 1, "findings": append([]coursebuild.Finding{}, findings...)}, func() {
		for _, f := range findings {
			status, lines := verdict.Violated, f.Problems
			if f.Problems == nil {
				status, lines = verdict.Holds, append(lines, f.Remark)
			}
			fmt.Fprintln(e.Out, e.Paint.ForStatus(status, fmt.Sprintf("%s %s", f.Kind, f.Name)))
			for _, line := range lines {
				labcli.PrintParagraph(e.Out, "    ", "    ", e.Text(line))
			}
		}
		if findings == nil {
			fmt.Fprintln(e.Out, "The course has only built-in parts, which are checked with quorumlab itself.")
		}
	})
	return cli.ViolatedUnless(isSound)
}
