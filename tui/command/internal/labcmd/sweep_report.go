package labcmd

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/checker/verdict"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/tui/command/internal/cli"
)

// listedMax is how many failures are listed individually, besides those whose traces are
// kept.
const listedMax = 20

// printSweep shows a sweep's report to people. kept holds the shrunk failures, by failure
// index.
func (l *lab) printSweep(report *scenarios.SweepReport, kept map[int]*scenarios.ShrinkResult) {
	fmt.Fprintf(l.Out, "%s: seeds %d..%d", l.Paint.Strong("sweep of "+strings.Join(report.Scenarios, ", ")),
		report.Range.From, report.Range.To)
	if report.Shard.Of > 1 {
		fmt.Fprintf(l.Out, ", shard %d/%d", report.Shard.Index, report.Shard.Of)
	}
	fmt.Fprintf(l.Out, ", mode %s", report.Mode)
	if report.Mutant != "" {
		fmt.Fprintf(l.Out, ", mutant %s", report.Mutant)
	}
	fmt.Fprintln(l.Out)
	l.printFailures(verdict.Violated, report.Failed, kept)
	l.printFailures(verdict.Unknown, report.Undecided, nil)
	if len(report.Unchecked) > 0 {
		fmt.Fprintln(l.Out, "  in swarm mode:")
		l.printUnchecked(report.Unchecked, true)
	}
	l.printNames("never reached:", report.NeverReached)
	l.printNames("never put to the test:", report.NeverTested)
	fmt.Fprintf(l.Out, "%s, %s steps, %.1f h of virtual time in %.1f s: %.0f seeds an hour\n", cli.Plural(report.Done, "seed"),
		cli.GroupDigits(report.Steps), report.VirtualSeconds/3600, report.Seconds, report.SeedsPerHour)
	l.printSweepVerdict(report)
}

func (l *lab) printFailures(judged verdict.Status, list []scenarios.Failure, kept map[int]*scenarios.ShrinkResult) {
	unlisted := 0
	for i, f := range list {
		if i >= listedMax && f.Trace == "" {
			unlisted++
			continue
		}
		l.printVerdict(f.Verdict)
		fmt.Fprintf(l.Out, "      in %s/%s, seed %d, %s\n", f.Scenario, f.Run, f.Seed, f.Mode)
		if kept[i] != nil {
			fmt.Fprintf(l.Out, "      %s\n", shrunkInWords(kept[i]))
		}
		if f.Trace != "" {
			fmt.Fprintf(l.Out, "      %s\n", f.Trace)
		}
	}
	if unlisted > 0 {
		fmt.Fprintf(l.Out, "  and %d more %s\n", unlisted, judged)
	}
}

// shrunkInWords says how far a failure was shrunk.
func shrunkInWords(s *scenarios.ShrinkResult) string {
	text := fmt.Sprintf("shrunk to %s and %s, from %d and %d, in %d runs",
		cli.Plural(s.Faults, "fault"), cli.Plural(s.Operations, "operation"), s.FaultsBefore, s.OperationsBefore, s.Tests)
	if s.Minimal {
		return text + "; without any one of them it does not fail"
	}
	return text + "; may not be minimal"
}

func (l *lab) printNames(title string, names []string) {
	if len(names) > 0 {
		fmt.Fprintln(l.Out, "  "+title)
	}
	for _, name := range names {
		cli.PrintParagraph(l.Out, "    ", "      ", name)
	}
}

func (l *lab) printSweepVerdict(report *scenarios.SweepReport) {
	judged, text := verdict.Holds, "nothing found"
	switch {
	case len(report.Failed) > 0:
		judged, text = verdict.Violated, cli.Plural(len(report.Failed), "failure")
	case false:
		judged, text = verdict.Unknown, ""
	case len(report.NeverReached)+len(report.NeverTested) > 0:
		text += ", but not everything was reached and put to the test"
	}
	if !report.Complete {
		text += "; the sweep is incomplete"
		if judged == verdict.Holds {
			judged = verdict.Unknown
		}
	}
	fmt.Fprintln(l.Out, l.Paint.ForStatus(judged, text))
}

// sweepProgress is the progress line of a sweep.
func sweepProgress(p scenarios.SweepProgress, elapsed time.Duration) string {
	left := "?"
	if p.Done > 0 {
		hours := elapsed.Hours() / float64(p.Done) * float64(p.Total-p.Done)
		left = fmt.Sprintf("%.0f h", hours)
		if hours < 10 {
			left = time.Duration(hours * float64(time.Hour)).Round(time.Second).String()
		}
	}
	rate := uint64(float64(p.Steps) / max(elapsed.Seconds(), 0.001))
	return fmt.Sprintf("%d of %d seeds, %s, %s steps/s, %v elapsed, about %s left",
		p.Done, p.Total, cli.Plural(p.Failed, "failure"), cli.GroupDigits(rate), elapsed.Round(time.Second), left)
}

// newMerge makes `sweep merge`: the reports of the shards of one sweep become
// one. All shards must be there, each once and complete.
func newMerge(l *lab) *cobra.Command {
	return l.WithJSONFlag(&cobra.Command{
		Use:   "merge FILE...",
		Short: "Join the --json output of a sweep's shards",
		Long: "Merge joins the reports of all shards of one sweep. They must have the same scenarios,\n" +
			"seeds, mode and mutant; every shard must be present, once, and complete.\n\n" + cli.ExitCodesHelp,
		Example: "  quorumlab sweep zab-partition --seeds 1..100 --shard 1/2 --json > 1.json\n" +
			"  quorumlab sweep zab-partition --seeds 1..100 --shard 2/2 --json > 2.json\n" +
			"  quorumlab sweep merge 1.json 2.json",
		Args: cli.MinArgs(1, "the files with the shards' output"),
		RunE: func(_ *cobra.Command, args []string) error { return l.merge(args) },
	})
}

func (l *lab) merge(names []string) error {
	var shards []*scenarios.SweepReport
	for _, name := range names {
		shard, err := cli.ReadFile(name, readShard)
		if err != nil {
			return err
		}
		shards = append(shards, shard)
	}
	report, err := scenarios.MergeSweepReports(shards)
	if err != nil {
		return cli.UsageError("the files are numbered in the given order", "%w", err)
	}
	l.showSweep(report, nil, nil)
	return cli.ExitWith(sweepExitCode(report, false))
}

// shardBytesMax bounds the file of one shard.
const shardBytesMax = 64 << 20

// readShard reads a report, and rejects anything else.
func readShard(r io.Reader) (*scenarios.SweepReport, error) {
	decoder := json.NewDecoder(io.LimitReader(r, shardBytesMax))
	decoder.DisallowUnknownFields()
	var report scenarios.SweepReport
	if err := decoder.Decode(&report); err != nil {
		if errors.Is(err, io.EOF) {
			err = errors.New("the file is empty")
		}
		return nil, cli.UsageError("merge takes the output of sweep --json", "at byte %d: %w", decoder.InputOffset(), err)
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
