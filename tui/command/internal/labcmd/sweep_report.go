package labcmd

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/checker/verdict"
	"quorumlab/network/version"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
	"quorumlab/tui/command/internal/scheduler"
)

// maxListedUndecided is the number of undecided runs that the report of a sweep lists one by one.
const maxListedUndecided = 20

// maxListedSeeds is the number of seeds that the report of a sweep lists for each cause of failure.
const maxListedSeeds = 5

// addSweepOutputFlags adds --lang and --verbose to a command that prints the report on simulating
// many seeds (a sweep).
func (l *lab) addSweepOutputFlags(cmd *cobra.Command) {
	l.AddLanguageFlag(cmd)
	l.AddVerboseFlag(cmd, "which events never occurred, and which checks were skipped or never exercised")
}

// describeMode says whether a test with many seeds injects the scenario's scripted faults, random
// faults or both.
func describeMode(mode scenarios.Mode) i18n.Message { return i18n.New("command.mode." + string(mode)) }

// printSweep prints the report on simulating many seeds (a sweep). shrunk holds minimized versions
// of the failing runs, by their index in report.Failed.
func (l *lab) printSweep(report *scenarios.SweepReport, shrunk map[int]*scenarios.ShrinkResult) {
	faults := describeMode(report.Mode)
	if report.Mode == scenarios.Scripted && len(report.Protocols) > 0 {
		faults = i18n.New("command.mode.scripted-and-generated")
	}
	seeds := i18n.New("command.sweep.seeds", "From", report.Range.From, "To", report.Range.To, "Faults", faults)
	if report.BudgetSeconds > 0 {
		seeds = i18n.New("command.sweep.budget", "From", report.Range.From, "Budget", labcli.FromSeconds(report.BudgetSeconds).String(), "Faults", faults)
	}
	if report.Shard.Of > 1 {
		seeds = i18n.List(seeds, i18n.New("command.sweep.shard", "Index", report.Shard.Index, "Of", report.Shard.Of))
	}
	fmt.Fprintln(l.Out, l.Title(strings.Join(sweptNames(report.Scenarios, report.Protocols), ", "), l.Text(seeds)))
	if report.Mutant != "" {
		l.PrintLine(i18n.New("command.mutant-planted", "Mutant", report.Mutant))
	}
	for _, group := range report.GroupByCause() {
		l.printCause(report, group, shrunk)
	}
	for _, f := range report.Undecided[:min(len(report.Undecided), maxListedUndecided)] {
		l.printFailure(&f)
	}
	if unlisted := len(report.Undecided) - maxListedUndecided; unlisted > 0 {
		l.PrintParagraph(i18n.New("command.sweep.more", "Count", unlisted, "Status", verdict.Unknown.Describe()))
	}
	l.printSweepGoals(report)
	l.printSweepGaps(report)
	l.PrintParagraph(i18n.New("command.sweep.liveness", "Runs", labcli.Count("command.count.runs", report.Runs), "Held", cli.GroupDigits(report.Liveness.Held),
		"Violated", report.Liveness.Violated, "Seed", report.Liveness.FirstUnknown,
		"Unknown", cli.GroupDigits(report.Liveness.Unknown), "NotRequired", cli.GroupDigits(report.Liveness.NotRequired)))
	if report.SafetyOnlyOverride != "" {
		l.PrintParagraph(i18n.New("command.sweep.safety-only", "Setting", report.SafetyOnlyOverride))
	}
	for _, a := range report.Abandoned {
		l.PrintParagraph(i18n.New("command.sweep.abandoned", "Seed", a.Seed, "Name", a.Name, "Duration", labcli.FromSeconds(a.Seconds).Round(time.Second)))
	}
	for _, s := range report.Stuck {
		l.PrintParagraph(i18n.New("command.sweep.stuck", "Seed", s.Seed, "Name", s.Name, "Duration", labcli.FromSeconds(s.Seconds).Round(time.Second)))
	}
	if first := report.FirstFailure; first != nil {
		l.PrintLine(i18n.New("command.sweep.first-failure", "Seed", first.Seed, "Duration", labcli.FromSeconds(first.Seconds).Round(10*time.Millisecond)))
	}
	l.PrintLine(i18n.New("command.sweep.totals", "Seeds", labcli.Count("command.count.seeds", report.Done), "Steps", labcli.Count("command.count.steps", report.Steps),
		"Hours", fmt.Sprintf("%.1f", report.VirtualSeconds/3600), "Duration", labcli.FromSeconds(report.Seconds).Round(10*time.Millisecond),
		"Rate", cli.GroupDigits(uint64(report.SeedsPerHour))))
	l.printSweepOutcome(report)
}

// sweptNames returns the names of the scenarios and protocols of a sweep, as commands accept them.
func sweptNames(scenarioNames, protocolNames []string) []string {
	return slices.Concat(scenarioNames, cli.Map(protocolNames, func(name string) string { return generatedPrefix + name }))
}

// printCause prints the first of the failures that have one cause, their number and their saved
// traces. The elements of group and the keys of shrunk are indices in report.Failed.
func (l *lab) printCause(report *scenarios.SweepReport, group []int, shrunk map[int]*scenarios.ShrinkResult) {
	first := &report.Failed[group[0]]
	l.printFailure(first)
	for _, i := range group[1:] { // The list of seeds below does not show that a seed has several runs.
		if f := &report.Failed[i]; f.Seed == first.Seed {
			l.printFailedRun(f)
		}
	}
	if runs := report.Causes[first.Cause]; runs > 1 {
		seeds := slices.Compact(cli.Map(group, func(i int) string { return fmt.Sprint(report.Failed[i].Seed) }))
		l.PrintDetail(i18n.New("command.sweep.same-cause", "Runs", labcli.Count("command.count.runs", runs), "Seeds", i18n.List(seeds[:min(len(seeds), maxListedSeeds)]...)))
	}
	for _, i := range group {
		if shrunk[i] != nil {
			l.PrintDetail(describeShrinking(shrunk[i]))
		}
		if trace := report.Failed[i].Trace; trace != "" {
			fmt.Fprintln(l.Out, labcli.ContinuationIndent+trace)
		}
	}
	if len(report.Causes) > 1 { // The command for a single cause is the last line of the output.
		command, stepArguments := l.reproduction(report, first)
		if stepArguments != nil && first.Status == verdict.Violated && !l.IsUnrepeatable {
			fmt.Fprintln(l.Out, labcli.ContinuationIndent+l.StepCommand(first.Verdict, stepArguments...))
		}
		fmt.Fprintln(l.Out, labcli.ContinuationIndent+command)
	}
}

// printFailure prints the unexpected verdict of a run, the stack of its panic if any, and its seed.
func (l *lab) printFailure(f *scenarios.Failure) {
	l.PrintVerdict(f.Verdict)
	labcli.PrintStack(l.Out, f.Stack)
	l.printFailedRun(f)
}

// printFailedRun prints the scenario, the seed and the kind of faults of a failure.
func (l *lab) printFailedRun(f *scenarios.Failure) {
	faults := describeMode(f.Mode)
	if f.IsSlow {
		faults = i18n.New("command.mode.slow")
	}
	if f.Protocol != "" {
		l.PrintDetail(i18n.New("command.sweep.failed-in-generated", "Name", generatedPrefix+f.Protocol, "Seed", f.Seed))
	} else {
		l.PrintDetail(i18n.New("command.sweep.failed-in", "Scenario", f.Scenario, "Run", f.Run, "Seed", f.Seed, "Faults", faults))
	}
}

// describeShrinking tells the user how much smaller a failing run has become by the removal of
// faults and operations that the failure does not need, and whether the result is minimal.
func describeShrinking(s *scenarios.ShrinkResult) i18n.Message {
	size := i18n.New("command.shrink.size", "Faults", labcli.Count("command.count.faults", s.Faults), "Operations", labcli.Count("command.count.operations", s.Operations),
		"FaultsBefore", s.FaultsBefore, "OperationsBefore", s.OperationsBefore, "Runs", labcli.Count("command.count.runs", s.Tests))
	switch left := s.Faults + s.Operations; {
	case left > 0 && s.Minimal:
		size = i18n.Sentences(size, i18n.New("command.shrink.minimal", "Count", left))
	case left > 0:
		size = i18n.Sentences(size, i18n.New("command.shrink.not-minimal"))
	}
	if len(s.Failure.Document.Runs[0].Applications) > 0 {
		return i18n.Sentences(size, i18n.New("command.shrink.applications"))
	}
	return size
}

// printSweepGaps prints what a test with many seeds did not cover. That is the expected results
// that were not checked, the protocol's milestones (such as an election) that never occurred, and
// the checks that never had anything to check. Without --verbose it only counts them.
func (l *lab) printSweepGaps(report *scenarios.SweepReport) {
	if unchecked := i18n.New("command.sweep.unchecked", "Count", len(report.Unchecked)); len(report.Unchecked) > 0 && l.Verbose {
		l.PrintParagraph(i18n.New("command.sweep.gap-list", "Text", unchecked))
		l.PrintUnchecked(report.Unchecked, true)
	} else if len(report.Unchecked) > 0 {
		l.PrintParagraph(i18n.New("command.sweep.gap-count", "Text", unchecked))
	}
	printGaps := func(heading i18n.Message, names []string) {
		switch {
		case len(names) == 0:
		case !l.Verbose:
			l.PrintParagraph(i18n.New("command.sweep.gap-count", "Text", heading))
		default:
			l.PrintParagraph(i18n.New("command.sweep.gap-list", "Text", heading))
			for _, name := range names {
				l.PrintDetail(i18n.Plain(name))
			}
		}
	}
	printGaps(i18n.New("command.sweep.never-occurred", "Count", len(report.NeverReached)), report.NeverReached)
	printGaps(i18n.New("command.sweep.never-exercised", "Count", len(report.NeverTested)), report.NeverTested)
	for _, hint := range report.Hints {
		l.PrintParagraph(hint)
	}
	for _, key := range report.RarelyTested() {
		l.PrintParagraph(i18n.New("command.sweep.rarely-exercised", "Name", key, "Exercised", report.Tested[key], "Runs", report.Tested[key]+report.Untested[key]))
	}
}

// printSweepOutcome prints one line that says whether simulating many seeds (a sweep) found
// failures. If the sweep has missed a planted bug, it first says how to find that bug.
func (l *lab) printSweepOutcome(report *scenarios.SweepReport) {
	status, text := verdict.Holds, i18n.New("command.sweep.passed")
	if len(report.Failed) > 0 {
		status, text = verdict.Violated, labcli.Count("command.sweep.failures", report.FailureCount())
		if len(report.Causes) > 1 {
			text = i18n.Sentences(text, i18n.New("command.sweep.causes", "Number", len(report.Causes)))
		}
		if !report.Complete {
			text = i18n.Sentences(text, i18n.New("command.sweep.incomplete"))
		}
	} else if reason := report.Inconclusive(); !reason.IsZero() {
		status, text = verdict.Unknown, reason
	}
	if m, err := l.Catalog.Mutant(report.Mutant); err == nil && len(report.Failed) == 0 {
		labcli.PrintParagraph(l.Out, "", "", l.Text(i18n.New("command.sweep.mutant-missed", "Scenario", m.Scenario)))
		fmt.Fprintln(l.Out, labcli.ItemIndent+cli.CommandLine("sweep", "--mutants", m.Name))
	}
	l.PrintConclusion(status, text)
}

// newMerge returns the command `sweep merge`. When a range of seeds was split into parts (shards)
// that were simulated separately, it combines their reports.
func newMerge(l *lab) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "merge FILE|FOLDER...",
		Short: "Join the reports of a sweep's shards",
		Long: "Merge joins the reports of all shards of one sweep. They must have the same scenarios,\n" +
			"seeds, mode, mutant and settings, and come from the same build of this program. Every shard\n" +
			"must be present, once, and complete. A file is the output of --json, and a folder that of\n" +
			"--results. Failures are grouped by cause.\n\n" + cli.ExitCodesHelp,
		Example: "  quorumlab sweep zab-partition --seeds 1..100 --shard 1/2 --json > 1.json\n" +
			"  quorumlab sweep zab-partition --seeds 1..100 --shard 2/2 --json > 2.json\n" +
			"  quorumlab sweep merge 1.json 2.json",
		Args: cli.MinArgs(1, "the files with the shards' output"),
		RunE: func(_ *cobra.Command, args []string) error { return l.merge(args) },
	}
	l.addSweepOutputFlags(cmd)
	return l.WithJSONFlag(cmd)
}

// merge reads the JSON reports on separately simulated parts of a range of seeds from the named
// files, and prints the combined report. It is the body of `sweep merge`.
func (l *lab) merge(names []string) error {
	names, err := scheduler.ResultFiles(names)
	if err != nil {
		return cli.UsageError("", "%w", err)
	}
	var shards []*scenarios.SweepReport
	var problems []error
	for _, name := range names {
		shard, err := cli.ReadFile(name, readShard)
		if err != nil {
			problems = append(problems, err) // The other files show which shards are missing as well.
			continue
		}
		shard.File = name
		shards = append(shards, shard)
	}
	report, err := scenarios.MergeSweepReports(shards)
	if err != nil && len(shards) > 0 {
		problems = append(problems, cli.UsageError("give each shard once; run those that are missing, incomplete or different again, with the same program and flags as the others", "%w", err))
	}
	if len(problems) > 0 {
		return errors.Join(problems...)
	}
	if len(report.Failed) > 0 && report.Build != buildID() {
		l.Hint("warning: the shards come from another build of the program (%s); replay their failures with that one", report.Build)
	}
	l.showSweep(report, nil)
	return cli.ExitWith(sweepExitCode(report, false))
}

// buildID identifies this build of the program: by its VCS revision if it is quorumlab's unmodified
// source, or else by a checksum of the executable. The revision of another module would not cover the
// modules that it replaces with folders. It returns "" if neither is available.
func buildID() string {
	info, ok := debug.ReadBuildInfo()
	if ok && info.Main.Path == cli.ModulePath() && slices.Contains(info.Settings, debug.BuildSetting{Key: "vcs.modified", Value: "false"}) {
		return version.Commit()
	}
	name, err := os.Executable()
	if err != nil {
		return ""
	}
	file, err := os.Open(name)
	if err != nil {
		return ""
	}
	defer file.Close()
	sum := crc32.NewIEEE()
	if _, err := io.Copy(sum, file); err != nil {
		return ""
	}
	return fmt.Sprintf("crc32:%08x", sum.Sum32())
}

// maxShardBytes limits the size of each JSON file that `sweep merge` reads when it combines the
// reports on parts of a range of seeds.
const maxShardBytes = 64 << 20

// readShard decodes the JSON report on one part of a range of simulated seeds, as `sweep --json`
// writes it. It returns a usage error for any other input.
func readShard(r io.Reader) (*scenarios.SweepReport, error) {
	data, err := io.ReadAll(io.LimitReader(r, maxShardBytes+1))
	if err != nil {
		return nil, err
	}
	if len(data) > maxShardBytes {
		return nil, cli.UsageError("divide the sweep into more shards", "the file is larger than %d MiB", maxShardBytes>>20)
	}
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.DisallowUnknownFields()
	var report scenarios.SweepReport
	if err := decoder.Decode(&report); err != nil {
		return nil, cli.UsageError("merge takes the output of sweep --json", "%w", locateJSONError(err, len(data)))
	}
	if _, err := decoder.Token(); !errors.Is(err, io.EOF) {
		return nil, cli.UsageError("give each shard a file of its own", "at byte %d: found more than one object", decoder.InputOffset())
	}
	switch {
	case report.Schema != runner.ReportVersion:
		return nil, cli.UsageError("merge takes the output of sweep --json of this version", "found schema %d, expected %d", report.Schema, runner.ReportVersion)
	case report.Shard.Of < 1 || report.Shard.Of > maxShards:
		return nil, cli.UsageError("", "found a shard of %d, expected 1 to %d", report.Shard.Of, maxShards)
	}
	return &report, nil
}

// locateJSONError adds the position, if it is known, to an error from decoding a file of the given size.
// Decoder.InputOffset would not do, because it stays at the start of a value that cannot be parsed.
func locateJSONError(err error, size int) error {
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		return fmt.Errorf("at byte %d: %w", syntax.Offset, err)
	}
	if mismatch, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return fmt.Errorf("at byte %d: %w", mismatch.Offset, err)
	}
	switch {
	case errors.Is(err, io.EOF):
		return errors.New("the file is empty")
	case errors.Is(err, io.ErrUnexpectedEOF):
		return fmt.Errorf("at byte %d: the file ends in the middle of the report", size)
	}
	return err
}
