package programcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/assignment"
	"quorumlab/scenarios/assignment/raftlab"
	"quorumlab/scenarios/runner"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
)

// submissionHelp is the part of the help of `test` about a folder.
const submissionHelp = "Given a folder, test builds the solution in it, and tests it in stages with many seeds. It stops\n" +
	"at the first failure, shrinks that, and saves it for the stepper. The folder holds either a Raft\n" +
	"for the lab of MIT's 6.5840 or 6.824, as it is, or a solution of an assignment that\n" +
	"`quorumlab new assignment` has written. --seed selects other runs, and --test-count sets the\n" +
	"number of seeds in each stage. The guide is scenarios/assignment/README.md.\n\n"

// submissionFlags holds the flags that `test` has for a folder.
type submissionFlags struct {
	assignment, keep string
	stages           []string
}

// submissionFlagNames lists those flags, and sharedFlagNames the others that apply to a folder too.
var (
	submissionFlagNames = []string{"assignment", "stage", "keep"}
	sharedFlagNames     = []string{"seed", "test-count", "set", "json", "lang", "verbose"}
)

func (f *submissionFlags) register(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.assignment, "assignment", "", "with a folder: the assignment's `folder`, or kv or 6.5840 (default: the one that it is in or looks like)")
	cmd.Flags().StringSliceVar(&f.stages, "stage", nil, "with a folder: test only the stages with these `names`")
	cmd.Flags().StringVar(&f.keep, "keep", filepath.Join("runs", "failures"), "with a folder: the `folder` in which a failure is saved")
}

// validateSubmissionFlags returns an error for a flag that does not apply to a folder.
func validateSubmissionFlags(cmd *cobra.Command) (err error) {
	cmd.Flags().Visit(func(f *pflag.Flag) {
		if !slices.Contains(submissionFlagNames, f.Name) && !slices.Contains(sharedFlagNames, f.Name) {
			err = cli.UsageError("the stages choose the cluster, the clients and the faults; --set changes them", "--%s needs --bin, and does not apply to a folder", f.Name)
		}
	})
	return err
}

// openAround opens a folder a few levels above a path, because a solution may import the packages beside it. It returns
// the path within that folder.
func openAround(path string) (root *os.Root, name string, err error) {
	const levels = 3
	if path, err = filepath.EvalSymlinks(path); err != nil {
		return nil, "", err
	}
	if path, err = filepath.Abs(path); err != nil {
		return nil, "", err
	}
	for level := levels; ; level-- {
		folder := filepath.Join(path, strings.Repeat("../", level))
		if root, err = os.OpenRoot(folder); err == nil || level == 0 {
			name, _ = filepath.Rel(folder, path) // Both are absolute.
			return root, filepath.ToSlash(name), err
		}
	}
}

// assignmentOf returns the name of the assignment that the submission at a path within root is in, or looks like.
func assignmentOf(root *os.Root, name string) (string, error) {
	for folder := name; folder != "."; {
		folder = filepath.Dir(folder)
		if _, err := root.Stat(filepath.Join(folder, assignment.File)); err == nil {
			return filepath.Join(root.Name(), folder), nil
		}
	}
	if _, err := root.Stat(filepath.Join(name, assignment.File)); err == nil {
		return "", cli.UsageError("name the folder of your solution, such as go or python in it", "that is the folder of an assignment")
	}
	if _, err := raftlab.Find(root.FS(), name); errors.Is(err, raftlab.ErrNotFound) {
		return "", cli.UsageError("for a replicated store over Maelstrom's protocol, add --assignment kv", "it is in no assignment's folder, and %w", err)
	}
	return assignment.RaftLab, nil
}

// testSubmission is the body of `test` with a folder.
func (l *lab) testSubmission(ctx context.Context, path string, flags submissionFlags, options assignment.Options) error {
	root, name, err := openAround(path)
	if err != nil {
		return cli.FileError(path, err)
	}
	defer root.Close()
	if flags.assignment == "" {
		if flags.assignment, err = assignmentOf(root, name); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
	}
	a, err := l.openAssignment(flags.assignment, flags.stages, options.Seed)
	if err != nil {
		return err
	}
	submission, err := a.Find(root, name)
	if err != nil {
		return cli.UsageError("", "%s: %w", path, err)
	}
	if !submission.IsSandboxed {
		l.Hint("note: %s runs in real time and on real files, so a seed does not repeat its run, and a missing fsync is not noticed", path)
	}
	options.Jobs, options.Folder, options.CreateFile, options.Progress = runtime.GOMAXPROCS(0), flags.keep, cli.CreateFile, l.UpdateProgress
	options.ShrinkRuns = assignment.DefaultShrinkRuns
	if !l.JSON {
		fmt.Fprintln(l.Out, l.Title(path, a.Title))
		options.OnResult = l.printStage
	}
	results, err := a.Test(ctx, l.Lab, submission, options)
	if l.Progress.Clear(); errors.As(err, new(*assignment.BuildError)) {
		return cli.UsageError("", "%s cannot be built for WASI:\n%w", path, err)
	} else if err != nil {
		return labcli.ExplainSaveError(err)
	}
	l.PrintResult(cli.JSONObject{"schema": 1, "assignment": a.Title, "stages": results}, func() { err = l.printLastStage(ctx, &results[len(results)-1], results) })
	return cmp.Or(err, cli.ExitWith(exitCodeOfStages(results)))
}

// exitCodeOfStages returns the exit code for the stages of a test, of which only the last can have failed.
func exitCodeOfStages(results []assignment.StageResult) int {
	switch last := results[len(results)-1].Status; {
	case last == verdict.Violated:
		return cli.ExitViolated
	case last == verdict.Unknown || !slices.ContainsFunc(results, func(r assignment.StageResult) bool { return r.Status == verdict.Holds }):
		return cli.ExitInconclusive
	}
	return cli.ExitOK
}

// printStage prints one line on a stage that has ended.
func (l *lab) printStage(r *assignment.StageResult) {
	l.Progress.Clear()
	runs := labcli.Count("command.count.runs", r.Runs)
	switch r.Status {
	case verdict.Holds:
		l.PrintWithSymbol(verdict.SymbolHolds, i18n.Plain(r.Stage), i18n.New("assignment.passed", "Title", r.Title, "Runs", runs))
		l.PrintDetail(r.Reason)
		if l.Verbose && len(r.Unexercised) > 0 {
			l.PrintDetail(i18n.New("assignment.unexercised", "Names", i18n.List(r.Unexercised...)))
		}
	case verdict.Violated:
		l.PrintWithSymbol(verdict.SymbolViolated, i18n.Plain(r.Stage), i18n.New("assignment.failed", "Title", r.Title))
	case verdict.Vacuous:
		l.PrintWithSymbol(verdict.SymbolVacuous, i18n.Plain(r.Stage), r.Reason)
	default:
		l.PrintWithSymbol(verdict.SymbolUnknown, i18n.Plain(r.Stage), r.Reason)
	}
}

// printLastStage ends the report on a test: with the story of its failure, or with what a pass means.
func (l *lab) printLastStage(ctx context.Context, last *assignment.StageResult, all []assignment.StageResult) error {
	f := last.Failure
	if f == nil {
		if last.Trace != "" {
			l.PrintRepeatCommand(cli.CommandLine("step", last.Trace))
		} else if exitCodeOfStages(all) == cli.ExitOK {
			l.printPass(all)
		}
		return nil
	}
	report, err := l.Run(ctx, f.Document, scenarios.Seed(f.Seed))
	if err != nil {
		return err
	}
	result := &report.Runs[0]
	events := slices.DeleteFunc(labcli.EventsWithClients(result), func(e runner.Event) bool {
		return e.Kind == runner.ClientEvent && len(result.History) > labcli.MaxListedOperations/2 && !slices.Contains(f.Steps(), e.Step)
	})
	if fmt.Fprintln(l.Out); !l.Verbose {
		events = labcli.MainEvents(events, nil)
	}
	events = slices.DeleteFunc(events, func(e runner.Event) bool { return f.Step > 0 && e.Step > f.Step })
	result.Verdicts = []verdict.Verdict{f.Verdict}
	l.PrintEvents(events, result)
	l.PrintVerdict(f.Verdict)
	if last.IsPartlyShrunk {
		l.PrintParagraph(i18n.New("assignment.partly-shrunk", "Command", cli.CommandLine("shrink", f.Trace)))
	}
	fmt.Fprintln(l.Out)
	l.PrintStepCommand(f.Verdict, f.Trace)
	return nil
}

// printPass says that all stages are passed, and whether one that has had entries could not read the log.
func (l *lab) printPass(results []assignment.StageResult) {
	lacksLog := func(r assignment.StageResult) bool {
		return slices.Contains(r.Unexercised, "log-matching") && !slices.Contains(r.Unexercised, "state-machine-safety")
	}
	if slices.ContainsFunc(results, lacksLog) {
		l.PrintParagraph(i18n.New("assignment.no-log"))
	}
	l.PrintConclusion(verdict.Holds, i18n.New("assignment.all-passed"))
}
