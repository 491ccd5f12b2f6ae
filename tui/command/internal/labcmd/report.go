package labcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/checker/history"
	"quorumlab/checker/history/historyfile"
	"quorumlab/protocols/hint"
	"quorumlab/reports"
	"quorumlab/tui/command/internal/cli"
)

// reportFlags are the flags of `report`.
type reportFlags struct {
	protocols []string
	scenario  string
	histories []string
	initial   string
	seeds     string
	out       string
}

// newReport makes `report`: what each protocol gives up, measured.
func newReport(l *lab) *cobra.Command {
	var flags reportFlags
	cmd := &cobra.Command{
		Use:   "report",
		Short: "Run every protocol through the same faults, and report what each gives up",
		Long: "Report runs every protocol through the same partition, crash and slow network, with the\n" +
			"same work and the same seeds, and measures what each gives up. With --scenario it does\n" +
			"so with the runs of one scenario; with --history it measures recorded histories, in the\n" +
			"formats that linearize reads, including list transactions. The folder will contain\n" +
			"report.html (a single self-contained file), report.md with its plots, report.json and\n" +
			"junit.xml, and for each row its scenario, a history, and for each violation its\n" +
			"trace, a page that opens at it, and porcupine's page. The same seeds give the same bytes.\n\n" + cli.ExitCodesHelp,
		Example: "  quorumlab report --out /tmp/report\n" +
			"  quorumlab report --protocols zab,2pc --seeds 1..100\n" +
			"  quorumlab report --scenario cap-partition\n" +
			"  quorumlab report --history jepsen/history.edn",
		Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return l.report(cmd.Context(), flags) },
	}
	f := cmd.Flags()
	f.StringSliceVar(&flags.protocols, "protocols", nil, "only these, a comma-separated list of `names`")
	f.StringVar(&flags.scenario, "scenario", "", "report on the runs of a `scenario`, from the library or a file")
	f.StringArrayVar(&flags.histories, "history", nil, "report on a recorded history in a `file`; may be repeated")
	f.StringVar(&flags.initial, "initial", "", "the `value` that every key of a history had at first, or KEY=VALUE,... for each its own")
	f.StringVar(&flags.seeds, "seeds", "1..30", "the seeds, as `A..B`, both included, or one")
	f.StringVar(&flags.out, "out", "report", "the `folder` to write to")
	l.AddLanguageFlag(cmd)
	cli.CompleteFlag(cmd, "protocols", func() []string { return reports.ConfigurationNames(l.Lab) })
	cli.CompleteFlag(cmd, "scenario", l.BuiltinNames)
	return l.WithJSONFlag(cmd)
}

func (l *lab) report(ctx context.Context, flags reportFlags) error {
	if err := cli.RejectTogether(l.Command, "scenario", ": they make different reports", "history"); err != nil {
		return err
	}
	started := time.Now()
	undo, err := writable(flags.out)
	if err != nil {
		return err
	}
	defer undo()
	collected, err := l.collect(ctx, flags)
	interrupted := err != nil && ctx.Err() != nil
	if err != nil && (!interrupted || collected == nil || len(collected.Seeds()) == 0) {
		return err
	}
	again := l.ChangedFlags("protocols", "scenario", "history", "initial", "seeds", "lang") // without the folder
	report := collected.Summarize(cli.CommandLine(append([]string{"report"}, again...)...), l.Lang)
	if report.Unchecked, err = l.uncheckedByReport(flags); err != nil {
		return err
	}
	// An interrupted report is still written: that takes only a moment.
	err = collected.Write(context.WithoutCancel(ctx), l.Lab, report, func(name string, write func(io.Writer) error) error {
		name = filepath.Join(flags.out, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(name), 0o777); err != nil {
			return cli.FileError(flags.out, err)
		}
		return cli.CreateFile(name, write)
	})
	if err != nil {
		return err
	}
	l.PrintResult(report, func() { l.printSummaryOf(report) })
	l.Hint("%s, %.0f s", filepath.Join(flags.out, "report.html"), time.Since(started).Seconds())
	if interrupted {
		return ctx.Err()
	}
	if len(report.Bugs) > 0 {
		return cli.InternalError(errors.New(strings.Join(report.Bugs, "; ")))
	}
	if slices.ContainsFunc(report.Rows, func(row reports.RowReport) bool { return !row.HasEvidence() }) {
		return cli.ExitWith(cli.ExitInconclusive)
	}
	return nil
}

func (l *lab) collect(ctx context.Context, flags reportFlags) (*reports.Measurements, error) {
	if len(flags.histories) > 0 {
		var recordings []reports.Recording
		for _, name := range flags.histories {
			recording, err := readRecording(name, flags.initial)
			if err != nil {
				return nil, err
			}
			recordings = append(recordings, recording)
		}
		return reports.MeasureRecordings(ctx, recordings)
	}
	from, to, err := parseSeeds(flags.seeds, reportSeedsMax)
	if err != nil {
		return nil, err
	}
	var seeds []uint64
	for seed := from; seed <= to; seed++ {
		seeds = append(seeds, seed)
	}
	rows, err := l.reportRows(flags)
	if err != nil {
		return nil, err
	}
	l.Progress.Show("report: %s, %s", cli.Plural(len(rows), "row"), cli.Plural(len(seeds), "seed"))
	started := time.Now()
	return reports.Collect(ctx, l.Lab, rows, seeds, func(done, of int) {
		l.Progress.Update("report: %d of %d runs (%d %%), %.0f s", done, of, 100*done/of, time.Since(started).Seconds())
	})
}

// reportSeedsMax bounds the memory held for all runs.
const reportSeedsMax = 10_000

// reportRows returns what is to be run.
func (l *lab) reportRows(flags reportFlags) ([]reports.Row, error) {
	if flags.scenario != "" {
		scenario, err := l.scenario(flags.scenario, &played{})
		if err != nil {
			return nil, err
		}
		rows := reports.ScenarioRows(scenario, flags.protocols)
		if len(rows) == 0 {
			return nil, cli.UsageError("", "no run of %s is one of %s", scenario.Name, strings.Join(flags.protocols, ", "))
		}
		return rows, nil
	}
	for _, name := range flags.protocols {
		if !slices.Contains(reports.ConfigurationNames(l.Lab), name) {
			return nil, cli.UsageError("", "no protocol %q in the report; %s", name, hint.For(name, reports.ConfigurationNames(l.Lab)))
		}
	}
	return reports.ComparisonRows(l.Lab, flags.protocols)
}

// readRecording reads a history of operations, transactions or both.
func readRecording(name, initial string) (reports.Recording, error) {
	ops, report, err := cli.ReadHistory(name, historyfile.DecodeOptions{})
	if err != nil {
		return reports.Recording{}, err
	}
	if slices.ContainsFunc(ops, func(op history.Operation) bool {
		return op.Kind == history.Read && op.Key == "" && strings.HasPrefix(op.Out.Text, "{")
	}) {
		return reports.Recording{}, cli.UsageError("quorumlab linearize --model bank "+cli.QuoteArgument(name), "%s: its reads return all accounts, which a report cannot judge", name)
	}
	r := reports.Recording{Name: filepath.Base(name), HasRegisterTxns: report.HasRegisterTxns, Clock: report.Clock, Faults: report.Faults}
	r.History, r.Transactions = ops.SplitTransactions()
	if initial != "" {
		if r.Initial, err = historyfile.ParseInitial(initial, history.KV(), ops); err != nil {
			return r, cli.UsageError("", "--initial: %w", err)
		}
	}
	return r, nil
}

// writable checks that a folder is writable, before minutes are spent on its contents. undo
// removes it again if it is new and nothing was written.
func writable(folder string) (undo func(), err error) {
	folder = cmp.Or(folder, ".")
	undo = func() {}
	if _, err := os.Stat(folder); err != nil {
		undo = func() { _ = os.Remove(folder) } // fails if there is anything in it
	}
	if err := os.MkdirAll(folder, 0o777); err != nil {
		return nil, cli.FileError(folder, err)
	}
	return undo, cli.CheckWritable(filepath.Join(folder, "report.html"))
}

// printSummaryOf prints what each row gave up, a line each.
func (l *lab) printSummaryOf(report *reports.Report) {
	for i := range report.Rows {
		row := &report.Rows[i]
		cli.PrintParagraph(l.Out, l.Paint.Strong(l.Say(row.Title))+" ("+row.PACELC.Label+"): ", "    ", l.Say(row.Tradeoff))
	}
	for _, bug := range report.Bugs {
		cli.PrintParagraph(l.Out, l.Paint.Violated("✗ bug of the lab: "), "    ", bug)
	}
	l.printUnchecked(report.Unchecked, true)
	fmt.Fprintln(l.Out, report.Command)
}
