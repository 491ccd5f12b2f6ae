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
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/hint"
	"quorumlab/reports"
	"quorumlab/scenarios/cluster/foreign"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/render"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
)

// reportFlags holds the flags of `report`, the command that compares how protocols behave under the
// same faults.
type reportFlags struct {
	protocols []string
	scenario  string
	histories []string
	servers   []string
	initial   string
	seeds     string
	out       string
}

// newReport returns the command `report`, which runs protocols through the same faults and measures
// what each sacrifices, such as consistency or availability.
func newReport(l *lab) *cobra.Command {
	var flags reportFlags
	cmd := &cobra.Command{
		Use:   "report",
		Short: "Run every protocol through the same faults, and report what each gives up",
		Long: "Report runs every protocol through the same partition, crash and slow network, with the\n" +
			"same workload and seeds, and measures what each gives up. It asks two questions: of replicas\n" +
			"CAP, and of transfers between databases ACID or BASE. For those it also plays each failure\n" +
			"at each step of one transfer.\n\n" +
			"With --scenario it compares the runs of one scenario instead. That may have regions, several\n" +
			"failures, and targets such as latency, outage or isolation; see reports/examples in the source.\n" +
			"Every failure is then run with the leader at each voter, and the worst result counts.\n" +
			"With --history it measures recorded histories, in the formats\n" +
			"that linearize reads, including list transactions.\n\n" +
			"With --server it also plays the partition on real processes, with the first three seeds: on\n" +
			"quorumlab's own server, and on each that you name, as for torture. That takes about two minutes for each.\n\n" +
			"The folder gets report.html (self-contained), report.md with its plots, report.json and\n" +
			"junit.xml. Each row of the report comes with its scenario, a replay and a history, and each\n" +
			"violation with a trace and pages that show it. The same seeds give the same bytes.\n\n" + cli.ExitCodesHelp,
		Example: "  quorumlab report --out /tmp/report\n" +
			"  quorumlab report --protocols zab,2pc --seeds 1..100\n" +
			"  quorumlab report --scenario cap-partition\n" +
			"  quorumlab report --scenario reports/examples/three-regions.yaml\n" +
			"  quorumlab report --history jepsen/history.edn",
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 {
				return cli.UsageError("for a scenario, write --scenario "+args[0], "report takes no arguments, found %q", args[0])
			}
			return cli.NoArgs(cmd, args)
		},
		RunE: func(cmd *cobra.Command, _ []string) error { return l.report(cmd.Context(), flags) },
	}
	f := cmd.Flags()
	f.StringSliceVar(&flags.protocols, "protocols", nil, "compare only the protocols in this comma-separated list of `names`")
	f.StringVar(&flags.scenario, "scenario", "", "report on the runs of a `scenario`, from the library or a file")
	f.StringArrayVar(&flags.histories, "history", nil, "report on a recorded history in a `file`; may be repeated")
	f.StringSliceVar(&flags.servers, "server", nil, "also measure the real servers in these `files`, or "+strings.Join(foreign.Builtins(), ", "))
	f.StringVar(&flags.initial, "initial", "", "the initial `value` of every key of a history, or KEY=VALUE,... for each key")
	f.StringVar(&flags.seeds, "seeds", "1..6", "one seed, or the range `A..B` with both ends included")
	f.StringVar(&flags.out, "out", "report", "the `folder` to write to")
	l.AddLanguageFlag(cmd)
	cli.CompleteFlag(cmd, "protocols", func() []string { return reports.ConfigurationNames(l.Lab) })
	cli.CompleteFlag(cmd, "scenario", l.BuiltinNames)
	return l.WithJSONFlag(cmd)
}

// report measures the protocols, scenario runs or recorded histories that the flags select, writes
// the comparison into the output folder, and prints a summary. It is the body of the command
// `report`.
func (l *lab) report(ctx context.Context, flags reportFlags) error {
	if err := cli.RejectTogether(l.Command, "scenario", ": they make different reports", "history"); err != nil {
		return err
	}
	servers, err := l.openReportServers(flags.servers)
	if err != nil {
		return err
	} else if servers != nil {
		if isDone, err := isolate(ctx, flags.servers...); isDone {
			return err
		}
	}
	started := time.Now()
	undo, err := prepareReportFolder(flags.out)
	if err != nil {
		return err
	}
	defer undo()
	collected, err := l.collectReportData(ctx, flags)
	if err == nil && servers != nil {
		err = l.measureServers(ctx, collected, servers)
	}
	interrupted := err != nil && ctx.Err() != nil
	if err != nil && (!interrupted || collected == nil || len(collected.Seeds()) == 0) {
		return err
	}
	again := l.ChangedFlags("protocols", "scenario", "history", "server", "initial", "seeds", "lang") // --out is left out, so that the report does not depend on its folder.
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
	l.PrintResult(report, func() { l.printAnswer(report) })
	l.Hint("%s, %.0f s", filepath.Join(flags.out, "report.html"), time.Since(started).Seconds())
	if interrupted {
		return ctx.Err()
	}
	return reportError(report)
}

// reportError returns the error with which the command `report` ends after it has written a report.
func reportError(report *reports.Report) error {
	if report.Failure != nil && report.Failure.Deterministic { // A node panicked.
		return cli.ExitWith(cli.ExitViolated)
	}
	if report.Failure != nil {
		return cli.InternalError(report.Failure)
	}
	if len(report.Bugs) > 0 {
		return cli.InternalError(errors.New(render.English(i18n.Sentences(report.Bugs...))))
	}
	if slices.ContainsFunc(report.Rows, func(row reports.RowReport) bool { return !row.HasEvidence() }) ||
		slices.ContainsFunc(report.Partition, func(row reports.PartitionRow) bool { return !row.NotMeasured.IsZero() }) {
		return cli.ExitWith(cli.ExitInconclusive)
	}
	return nil
}

// collectReportData gathers the measurements for the command `report`, by reading the recorded
// histories or running the simulations that the flags select. After an interrupt it may return
// partial data together with the error.
func (l *lab) collectReportData(ctx context.Context, flags reportFlags) (*reports.Measurements, error) {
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
	from, to, err := parseSeeds(flags.seeds, maxReportSeeds)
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
	l.ShowProgress(i18n.New("command.progress.report", "Count", len(rows), "Seeds", labcli.Count("command.count.seeds", len(seeds))))
	started := time.Now()
	return reports.Collect(ctx, l.Lab, rows, seeds, func(done, of int) {
		l.UpdateProgress(i18n.New("command.progress.report-runs", "Done", done, "Total", of, "Percent", 100*done/of, "Seconds", int(time.Since(started).Seconds())))
	})
}

// openReportServers returns the servers that --server names.
func (l *lab) openReportServers(names []string) (servers []*foreign.Server, err error) {
	if err := cli.RejectTogether(l.Command, "server", ": real servers play the built-in comparison", "scenario", "history"); err != nil {
		return nil, err
	}
	for _, name := range names {
		server, err := foreign.Open(name, foreign.Selection{})
		if err != nil {
			return nil, err
		}
		servers = append(servers, server)
	}
	return servers, nil
}

// measureServers adds runs of real servers to m. A violation by quorumlab's own server is an error.
func (l *lab) measureServers(ctx context.Context, m *reports.Measurements, servers []*foreign.Server) error {
	_, run, err := m.RealScenario(l.Lab, m.Seeds()[0])
	if err != nil {
		return cli.UsageError("add it to --protocols", "%w", err)
	}
	err = m.MeasureServers(ctx, l.Lab, servers, reports.ServerOptions{
		ClusterOptions: l.clusterOptions,
		OnViolation: func(v *reports.ServerViolation) error {
			l.Hint("%s: %s; see %s", v.Server, l.Text(v.Verdict.Line()), v.Dir)
			return labcli.WriteHistory(filepath.Join(v.Dir, run, labcli.HistoryFileName), v.Result)
		},
	})
	if v, ok := errors.AsType[*reports.ServerViolation](err); ok {
		return &cli.ExitError{Code: cli.ExitViolated, Err: fmt.Errorf("bug in quorumlab's server: %s; see %s", l.Text(v.Verdict.Line()), v.Dir)}
	}
	return err
}

// maxReportSeeds limits --seeds of `report`, which keeps the results of all runs in memory.
const maxReportSeeds = 10_000

// reportRows returns the configurations that a report compares, one for each row of its tables.
// They are the runs of the scenario given by --scenario, or else the protocols.
func (l *lab) reportRows(flags reportFlags) ([]reports.Row, error) {
	if flags.scenario != "" {
		scenario, err := l.loadScenario(flags.scenario, &scenarioFlags{})
		if err != nil {
			return nil, err
		}
		for _, name := range flags.protocols {
			if reports.ScenarioRows(scenario, []string{name}) == nil {
				return nil, cli.UsageError("", "no run of %s is one of %s", scenario.Name, name)
			}
		}
		return reports.ScenarioRows(scenario, flags.protocols), nil
	}
	for _, name := range flags.protocols {
		if !slices.Contains(reports.ConfigurationNames(l.Lab), name) {
			return nil, cli.UsageError("", "no protocol %q in the report; %s", name, hint.For(name, reports.ConfigurationNames(l.Lab)))
		}
	}
	return reports.ComparisonRows(l.Lab, flags.protocols)
}

// readRecording reads the named file with a history of client operations, transactions or both, so
// that the command `report` can measure its consistency and availability. initial is the value of
// --initial, which gives the keys' initial values.
func readRecording(name, initial string) (reports.Recording, error) {
	ops, report, err := labcli.ReadHistory(name, historyfile.DecodeOptions{})
	if err != nil {
		return reports.Recording{}, err
	}
	if slices.ContainsFunc(ops, func(op history.Operation) bool {
		return op.Kind == history.Read && op.Key == "" && strings.HasPrefix(op.Out.Text, "{")
	}) {
		return reports.Recording{}, cli.UsageError("quorumlab linearize --model bank "+cli.QuoteArgument(name), "%s: its reads return all accounts, which a report cannot check", name)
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

// prepareReportFolder creates the output folder of the command `report`, and checks that it is
// writable before minutes are spent on simulations. The returned function removes the folder if it
// was new and is still empty.
func prepareReportFolder(folder string) (undo func(), err error) {
	folder = cmp.Or(folder, ".")
	undo = func() {}
	if _, err := os.Stat(folder); err != nil {
		undo = func() { _ = os.Remove(folder) } // Remove fails if the folder is not empty.
	}
	if err := os.MkdirAll(folder, 0o777); err != nil {
		return nil, cli.FileError(folder, err)
	}
	return undo, cli.CheckWritable(filepath.Join(folder, "report.html"))
}

// printAnswer prints the first screens of a report. It then prints any results that point to a bug in quorumlab, and
// the scenario's expected results that were not checked.
func (l *lab) printAnswer(report *reports.Report) {
	for i, question := range report.Questions {
		if i > 0 {
			fmt.Fprintln(l.Out)
		}
		l.printQuestion(question)
	}
	l.PrintWrapped("", "    ", report.Prediction())
	for _, row := range report.Partition {
		l.PrintWrapped(l.Text(i18n.List(row.Title, i18n.New("report.measured.nothing")))+": ", "    ", row.NotMeasured)
	}
	for _, bug := range report.Bugs {
		labcli.PrintParagraph(l.Out, l.Paint.Violated("✗ bug in quorumlab: "), "    ", l.Text(bug))
	}
	if report.Failure != nil {
		labcli.PrintParagraph(l.Out, l.Paint.Violated("✗ "), "    ", report.Failure.Error())
		labcli.PrintStack(l.Out, report.Failure.Stack)
	}
	l.PrintUnchecked(report.Unchecked, true)
	fmt.Fprintln(l.Out, report.Command)
}

// uncheckedByReport lists all expected results of the scenario given to `report --scenario`, so
// that the user can be told that they were not checked. That command only measures.
func (l *lab) uncheckedByReport(flags reportFlags) (unchecked []spec.Unchecked, err error) {
	if flags.scenario == "" {
		return nil, nil
	}
	scenario, err := l.loadScenario(flags.scenario, &scenarioFlags{})
	if err != nil {
		return nil, err
	}
	for _, run := range scenario.Runs {
		run.Unchecked = nil // That lists the targets, which a report does check.
		unchecked = append(unchecked, runner.AllUnchecked(run, i18n.New("command.report-only-measures"))...)
	}
	return unchecked, nil
}
