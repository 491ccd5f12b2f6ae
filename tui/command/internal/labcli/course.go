package labcli

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/course"
	"quorumlab/scenarios/course/coursebuild"
	"quorumlab/tui/command/internal/cli"
)

// AddCourseFlag adds the flag --course, with which a lecturer's course takes the place of the built-in one.
func (e *Env) AddCourseFlag(cmd *cobra.Command) {
	cmd.Flags().StringVar(&e.CourseFolder, "course", "", "the `folder` of a course, in place of the built-in one; \"new course\" writes an example")
}

// AddStudentFlag adds the flag --student, by which challenges are varied.
func (e *Env) AddStudentFlag(cmd *cobra.Command) {
	cmd.Flags().StringVar(&e.Student, "student", "", "your `ID`, if the course gives each student a variant of its challenges")
}

// IsCourse reports whether a path is that of a course's folder.
func IsCourse(folder string) bool {
	_, err := os.Stat(filepath.Join(folder, course.OutlineFile))
	return err == nil
}

// TakeCourse makes an argument the value of --course if it is the folder of a course, and reports whether it did.
func (e *Env) TakeCourse(argument string) bool {
	if e.CourseFolder != "" || argument == "" || !IsCourse(argument) {
		return false
	}
	e.CourseFolder = argument
	return true
}

// Course returns the course that --course names, or else the built-in one.
func (e *Env) Course() (*course.Course, error) {
	if e.CourseFolder == "" {
		return course.Builtin(), nil
	}
	if !IsCourse(e.CourseFolder) {
		return nil, cli.UsageError("`"+cli.CommandLine("new", "course", "NAME")+"` writes an example", "%s is not a folder with a file %s", e.CourseFolder, course.OutlineFile)
	}
	folder, err := os.OpenRoot(e.CourseFolder) // It follows no link that leads outside, since a site publishes what is read.
	if err != nil {
		return nil, e.CourseError(err)
	}
	defer folder.Close()
	c, err := course.Read(folder.FS())
	return c, e.CourseError(err)
}

// CourseError returns err, a mistake in the course, as a usage error that names the course's folder.
func (e *Env) CourseError(err error) error {
	if err == nil {
		return nil
	}
	return e.Explain(cmp.Or(e.CourseFolder, "the course"), err)
}

// CheckCourse checks all claims of a course and prints the findings. It returns an error if one is false.
func (e *Env) CheckCourse(ctx context.Context, c *course.Course) error {
	e.Progress.Show("checking the course")
	findings, err := coursebuild.Check(ctx, e.Lab, c)
	if e.Progress.Clear(); err != nil {
		return cmp.Or(ctx.Err(), e.CourseError(err))
	}
	for _, name := range c.Assignments {
		a, err := e.OpenAssignment(name, nil, 1)
		if err != nil {
			return err
		}
		findings = append(findings, coursebuild.Finding{Kind: coursebuild.Assignment, Name: name, Remark: i18n.New("assignment.valid", "Stages", len(a.Stages), "Points", a.Points())})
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
				PrintParagraph(e.Out, "    ", "    ", e.Text(line))
			}
		}
		if findings == nil {
			fmt.Fprintln(e.Out, "The course has only built-in parts, which are checked with quorumlab itself.")
		}
	})
	return cli.ViolatedUnless(isSound)
}
