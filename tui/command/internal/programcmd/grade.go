package programcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/assignment"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
)

// assignmentHelp is the part of the help of `grade` about programs.
const assignmentHelp = "With --assignment it marks programs. FOLDER then has one file or subfolder for each student. Each\n" +
	"stage gives all its points or none, and each lost stage leaves a trace for `quorumlab step`.\n" +
	"Go source and WebAssembly run in a sandbox, where they reach nothing but their simulated disk and\n" +
	"links. Python and other executables have no sandbox, and can do all that you can. They are run\n" +
	"only with --run-native, which belongs in a virtual machine. See scenarios/assignment/README.md.\n\n"

// assignmentFlags holds the flags with which `grade` marks programs.
type assignmentFlags struct {
	name, keep string
	seed       uint64
	runsNative bool
	// student, if not "", is the only submission to mark. That is done in this process.
	student string
}

func (l *lab) ExtendGrade(cmd *cobra.Command) {
	cli.InsertIntoHelp(cmd, assignmentHelp)
	cmd.Example = strings.Replace(cmd.Example, "\n", "\n  quorumlab grade submissions --assignment kv-store --csv > marks.csv\n", 1)
	f := &l.grading
	cmd.Flags().StringVar(&f.name, "assignment", "", "mark programs for the assignment in this `folder`, or for kv or 6.5840")
	cmd.Flags().StringVar(&f.keep, "keep", "failures", "with --assignment: the `folder` in which each student's failures are saved")
	cmd.Flags().Uint64Var(&f.seed, "seed", 1, "with --assignment: the `number` of the set of runs, as for test")
	cmd.Flags().BoolVar(&f.runsNative, "run-native", false, "with --assignment: also run the submissions that have no sandbox")
	cmd.Flags().StringVar(&f.student, "student", "", "")
	cmd.Flags().Lookup("student").Hidden = true
}

// marks is the result of one student.
type marks struct {
	// Student is the name of the student's file or folder.
	Student string `json:"student"`
	// Sandbox is "wasi", "none", or "" if no program was found.
	Sandbox string `json:"sandbox"`
	// Points is the sum of all stages. It is nil if the submission was not found or not run, or if its test could not be finished.
	Points *int `json:"points"`
	// Stages is empty if the submission has not been run.
	Stages []stageMarks `json:"stages"`
	// Error says why it has not.
	Error string `json:"error,omitempty"`
}

// stageMarks is the part of an assignment.StageResult that is printed.
type stageMarks struct {
	// Stage is the stage's name.
	Stage string `json:"stage"`
	// Points is what the student gets for it.
	Points int `json:"points"`
	// Reason says why the stage is not passed, or what its pass leaves unchecked.
	Reason string `json:"reason,omitempty"`
	// Trace is the file of its failure.
	Trace string `json:"trace,omitempty"`
}

// Grade is the body of `grade --assignment`.
func (l *lab) Grade(ctx context.Context, course, folder string, asCSV bool) error {
	e, flags := l.Env, l.grading
	a, err := l.openAssignment(courseAssignment(course, flags.name), nil, flags.seed)
	if err != nil {
		return err
	}
	if flags.student != "" {
		m, err := gradeProgram(ctx, e, a, filepath.Join(folder, flags.student), flags)
		if err != nil {
			m.Points, m.Error = nil, err.Error()
		}
		return json.NewEncoder(e.Out).Encode(m)
	}
	entries, err := os.ReadDir(folder)
	if err != nil {
		return cli.FileError(folder, err)
	}
	if entries = slices.DeleteFunc(entries, func(entry os.DirEntry) bool { return strings.HasPrefix(entry.Name(), ".") }); len(entries) == 0 {
		return cli.UsageError("", "%s contains no submissions", folder)
	}
	all := []marks{}
	for _, entry := range entries {
		flags.student = entry.Name()
		e.Progress.Update(fmt.Sprintf("%s (%d of %d)", labcli.FormatCell(flags.student), len(all)+1, len(entries)))
		m := gradeInAProcess(ctx, a, course, folder, flags)
		if ctx.Err() != nil {
			break // The marks so far are printed.
		}
		all = append(all, m)
	}
	e.Progress.Clear()
	e.PrintResult(cli.JSONObject{"schema": 1, "assignment": a.Title, "points": a.Points(), "students": all}, func() { printMarks(e, a, all, asCSV) })
	if slices.ContainsFunc(all, func(m marks) bool { return m.Points == nil }) {
		e.Hint("some submissions have no marks, and the column `error` says why; use --run-native only in a virtual machine")
	}
	return cmp.Or(ctx.Err(), cli.ViolatedUnless(!slices.ContainsFunc(all, func(m marks) bool { return m.Points == nil || *m.Points < a.Points() })))
}

// These limit the process that marks one submission, beyond the limits on its nodes and stages.
const (
	gradingKibibytesMax = 4 << 20
	// gradingJobsMax is how many runs of five large nodes fit into that.
	gradingJobsMax = 2
	// gradingOverhead is the time that a stage may take besides its runs, and that the process has to end after a signal.
	gradingOverhead = 40 * time.Second
)

// gradeInAProcess has another process mark the submission flags.student. If that finds a way to exhaust the memory or
// to loop forever, it costs no other student's marks.
func gradeInAProcess(ctx context.Context, a *assignment.Assignment, course, folder string, flags assignmentFlags) marks {
	m := marks{Student: flags.student, Stages: []stageMarks{}}
	ctx, cancel := context.WithTimeout(ctx, time.Duration(1+2*len(a.Stages))*(a.TimeLimit+gradingOverhead)) // Shrinking has the same limit.
	defer cancel()
	program, err := os.Executable()
	arguments := []string{
		"-c", fmt.Sprintf(`ulimit -d %d 2>/dev/null; exec "$@"`, gradingKibibytesMax), "sh", program, "grade", "--assignment=" + flags.name,
		"--student=" + flags.student, "--keep=" + flags.keep, fmt.Sprint("--seed=", flags.seed), fmt.Sprint("--run-native=", flags.runsNative),
	}
	if course != "" {
		arguments = append(arguments, "--course="+course)
	}
	command := exec.CommandContext(ctx, "sh", append(arguments, "--", folder)...)
	command.Cancel, command.WaitDelay = func() error { return command.Process.Signal(os.Interrupt) }, gradingOverhead
	output, failure := command.Output()
	if exit, ok := errors.AsType[*exec.ExitError](failure); ok {
		first, _, _ := strings.Cut(string(exit.Stderr), "\n")
		failure = fmt.Errorf("%w: %s", failure, first)
	}
	if err = cmp.Or(err, ctx.Err(), failure, json.Unmarshal(output, &m)); err != nil {
		m.Points, m.Error = nil, "the test did not end properly: "+err.Error()
	}
	return m
}

// gradeProgram marks the submission at a path. An error need not be the student's fault.
func gradeProgram(ctx context.Context, e *labcli.Env, a *assignment.Assignment, path string, flags assignmentFlags) (marks, error) {
	m := marks{Student: strings.ToValidUTF8(flags.student, "_"), Points: new(0), Stages: []stageMarks{}}
	entry, err := os.Lstat(path)
	if err != nil {
		return m, err
	}
	folder, name := path, "."
	if !entry.IsDir() {
		if folder, name = filepath.Split(path); name != m.Student {
			return m, errors.New("the file's name is not UTF-8; rename it")
		}
	}
	if entry.Mode()&os.ModeSymlink != 0 {
		return m, errors.New("the submission is a symbolic link, which might lead to another's")
	}
	root, err := os.OpenRoot(cmp.Or(folder, "."))
	if err != nil {
		return m, cli.FileError(folder, err)
	}
	defer root.Close()
	submission, err := a.Find(root, name)
	if err != nil {
		return m, err
	}
	if m.Sandbox = "wasi"; !submission.IsSandboxed {
		if m.Sandbox = "none"; !flags.runsNative {
			m.Points, m.Error = nil, "not run without --run-native"
			return m, nil
		}
	}
	stages, err := a.Test(ctx, e.Lab, submission, assignment.Options{
		Seed: flags.seed, IsGrading: true, Jobs: min(runtime.GOMAXPROCS(0), gradingJobsMax), Folder: filepath.Join(flags.keep, m.Student), CreateFile: cli.CreateFile,
		ShrinkRuns: assignment.DefaultShrinkRuns,
	})
	if errors.As(err, new(*assignment.BuildError)) {
		m.Error, err = err.Error(), nil
	}
	for _, stage := range stages {
		if stage.IsPartlyShrunk {
			stage.Reason = i18n.Sentences(stage.Reason, i18n.New("assignment.cut-short"))
		}
		m.Stages = append(m.Stages, stageMarks{stage.Stage, stage.Points, e.Text(stage.Reason), stage.Trace})
		*m.Points += stage.Points
	}
	return m, err
}

// errorBytesMax is the length to which a table cuts the output of a compiler.
const errorBytesMax = 300

// printMarks prints one row for each student. In CSV each stage has two more columns, for the reason and the trace of
// its failure. Otherwise those follow the table.
func printMarks(e *labcli.Env, a *assignment.Assignment, all []marks, asCSV bool) {
	header := []string{"student", "sandbox", "total"}
	for _, stage := range a.Stages {
		if header = append(header, stage.Name); asCSV {
			header = append(header, stage.Name+" reason", stage.Name+" trace")
		}
	}
	table := [][]string{append(header, "error")}
	for _, m := range all {
		row := []any{m.Student, m.Sandbox, nil}
		if m.Points != nil {
			row[2] = *m.Points
		}
		for _, stage := range m.Stages {
			if row = append(row, stage.Points); asCSV {
				row = append(row, stage.Reason, stage.Trace)
			}
		}
		problem := strings.Join(strings.Fields(m.Error), " ")
		row = append(append(row, make([]any, len(header)-len(row))...), problem[:min(len(problem), errorBytesMax)])
		table = append(table, cli.Map(row, labcli.FormatCell))
	}
	if asCSV {
		e.WriteCSV(table)
		return
	}
	labcli.PrintColumns(e.Out, table)
	for _, m := range all {
		for _, stage := range slices.DeleteFunc(slices.Clone(m.Stages), func(s stageMarks) bool { return s.Reason == "" }) {
			labcli.PrintParagraph(e.Out, labcli.FormatCell(m.Student+", "+stage.Stage+": "), "    ", labcli.FormatCell(stage.Reason))
			if stage.Trace != "" {
				fmt.Fprintln(e.Out, "    "+labcli.FormatCell(cli.CommandLine("step", stage.Trace)))
			}
		}
	}
}
