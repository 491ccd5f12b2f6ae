// Package coursecmd holds what the course adds to the command line: ask, challenge, grade, course and new course, and
// the lessons of step and site.
package coursecmd

import (
	"fmt"

	"github.com/spf13/cobra"

	"quorumlab/checker/explore"
	"quorumlab/reports/coursesite"
	"quorumlab/reports/site"
	"quorumlab/scenarios/course"
	"quorumlab/scenarios/course/challenge"
	"quorumlab/scenarios/course/question"
	"quorumlab/scenarios/spec"
	"quorumlab/tui"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
	"quorumlab/tui/coursescreen"
)

// env is what these commands share. It implements labcli.Course.
type env struct {
	*labcli.Env
	// folder is the value of --course, and student that of --student.
	folder, student string
	// shown holds the chapters that Furnish has loaded.
	shown []course.Chapter
}

// Product returns the course.
func Product() labcli.Product {
	return labcli.Product{Plug: func(lab *labcli.Env, root *cobra.Command) {
		e := &env{Env: lab}
		lab.Course = e
		root.AddCommand(newAsk(e), newChallenge(e), newGrade(e), newCourse(e))
		cli.Subcommand(root, "new").AddCommand(newCourseExample(e))
		step, site := cli.Subcommand(root, "step"), cli.Subcommand(root, "site")
		e.addCourseFlag(step)
		e.addStudentFlag(step)
		e.addCourseFlag(site)
		site.PreRunE = e.checkSite
	}}
}

// checkSite keeps `site` from writing into a course, and from publishing one with a false claim.
func (e *env) checkSite(cmd *cobra.Command, args []string) error {
	if len(args) > 0 && isCourse(args[0]) {
		return cli.UsageError("to build it: "+cli.CommandLine("site", "public", "--course", args[0]), "%s is a course, but the argument names the folder to write", args[0])
	}
	c, err := e.readCourse()
	if err != nil || e.folder == "" {
		return err
	}
	return e.checkCourse(cmd.Context(), c)
}

func (e *env) Site() (site.Course, error) {
	c, err := e.readCourse()
	if err != nil {
		return nil, err
	}
	pages := coursesite.New(e.Lab, c)
	_, err = pages.Lessons(e.Lang)
	return pages, e.courseError(err)
}

func (e *env) Furnish(options *tui.Options) error {
	chapters, challenges, err := e.loadCourse()
	if err != nil {
		return err
	}
	offered := &coursescreen.Course{Chapters: chapters, Challenges: challenges, Lang: e.Lang, Student: e.student}
	e.shown, options.Lessons, options.Contents = chapters, course.Scenarios(chapters), offered.Contents
	options.CompletedLessons, options.SaveProgress = loadProgress()
	return nil
}

func (e *env) Overrides(name string) []string {
	if lesson, _ := course.FindLesson(e.shown, name); lesson != nil && e.folder == "" {
		return lesson.Sets
	}
	return nil
}

func (*env) IsAnswer(t *explore.Trace) bool { return t.Parameters[question.TextParameter] != "" }

func (e *env) ModelOfAnswer(t *explore.Trace) (explore.Model, error) {
	return question.ModelOf(e.Lab, t)
}

// Lesson returns the named lesson as its course defines it, if --course is given or the flags repeat the
// overrides of the built-in course. It returns nil if the scenario is to be read as usual.
func (e *env) Lesson(name string, sets []string, mode string) (*spec.Scenario, error) {
	if e.folder == "" && (sets == nil || mode != "" || !course.Builtin().HasLesson(name, sets)) {
		return nil, nil
	}
	chapters, _, err := e.loadCourse()
	lesson, _ := course.FindLesson(chapters, name)
	switch {
	case lesson == nil:
		return nil, err
	case e.folder != "" && (sets != nil || mode != ""):
		return nil, cli.UsageError("name the lesson's file or built-in scenario, without --course", "--set and --mode do not apply to a lesson of a course")
	}
	return lesson.Scenario, nil
}

// loadCourse returns the lessons and challenges of the course that --course names, or else of the built-in one.
func (e *env) loadCourse() ([]course.Chapter, *challenge.Set, error) {
	c, err := e.readCourse()
	if err != nil {
		return nil, nil, err
	}
	chapters, err := c.Chapters(e.Lab, e.Lang)
	if err != nil {
		return nil, nil, e.courseError(err)
	}
	challenges, err := challenge.Load(c)
	return chapters, challenges, e.courseError(err)
}

// PrintContents prints the table of contents of the course, whose lessons are scenarios to step through.
func (e *env) PrintContents() error {
	chapters, _, err := e.loadCourse()
	if err != nil {
		return err
	}
	e.PrintResult(cli.JSONObject{"schema": 1, "chapters": chapters}, func() {
		for _, chapter := range chapters {
			if chapter.Track != "" {
				fmt.Fprintln(e.Out, e.Paint.Strong("== "+chapter.Track+" =="))
			}
			fmt.Fprintln(e.Out, chapter.Title)
			for _, lesson := range chapter.Lessons {
				fmt.Fprintf(e.Out, "  %-30s %s\n", lesson.Name, lesson.Title)
			}
		}
		if len(chapters) > 0 {
			e.Hint("on a terminal you can pick one; %s prints one", cli.CommandLine(append([]string{"step", chapters[0].Lessons[0].Name}, e.ChangedFlags("course")...)...))
		}
		e.Hint("%s lists the challenges", cli.CommandLine(append([]string{"challenge"}, e.ChangedFlags("course")...)...))
	})
	return nil
}
