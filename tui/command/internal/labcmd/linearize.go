package labcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/checker/history"
	"quorumlab/checker/history/historyfile"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/hint"
	"quorumlab/protocols/i18n"
	"quorumlab/sim/render"
	"quorumlab/tui/command/internal/cli"
)

// linearizeFlags holds the flags of `linearize`, the command that checks recorded histories of
// client operations for linearizability or transaction isolation.
type linearizeFlags struct {
	model   string
	initial string
	// order is the order of operations to trust: "real-time", or "session" if clocks were skewed.
	order   string
	html    string
	steps   int
	timeout time.Duration
	level   string
}

// These are the values of the flag --order, which says what ordering of a history's operations to
// trust: real time, or only the order within each client session.
const (
	orderRealTime = "real-time"
	orderSession  = "session"
)

// fileSummary is the result for one history file, as "linearize --json" lists it.
type fileSummary struct {
	File   string `json:"file"`
	Format string `json:"format"`
	// Order is the value of --order: "real-time" if the timestamps were trusted, or "session" if
	// only each client's own order was.
	Order      string `json:"order"`
	Operations int    `json:"operations"`
	Keys       int    `json:"keys"`
	// Open counts the operations that never completed, Faults the recorded faults, and Shifted the
	// events whose timestamp was not later than the previous one. Unused lists the fields of the
	// history file that were ignored.
	Open    int                       `json:"open"`
	Faults  int                       `json:"faults"`
	Shifted int                       `json:"shifted"`
	Unused  []historyfile.UnusedField `json:"unused"`
	// The fields from Verdict to Levels come from history.Result. Operations are given by their IDs.
	Verdict        verdict.Status `json:"verdict"`
	Key            string         `json:"key"`
	Offender       int            `json:"offender,omitempty"`
	Counterexample []int          `json:"counterexample"`
	Undecided      []string       `json:"undecided"`
	Explanation    string         `json:"explanation"`
	Levels         []levelSummary `json:"levels,omitempty"`
	// Seconds is the time that reading and checking the file took.
	Seconds float64 `json:"seconds"`
	// Error says why the file could not be checked. Verdict is then "".
	Error string `json:"error,omitempty"`
}

// levelSummary is the result of checking a history against one isolation level, in the JSON output.
// Transactions are given by their IDs.
type levelSummary struct {
	Level          string          `json:"level"`
	Verdict        verdict.Status  `json:"verdict"`
	Anomaly        history.Anomaly `json:"anomaly,omitempty"`
	Counterexample []int           `json:"counterexample,omitempty"`
	Explanation    string          `json:"explanation,omitempty"`
}

// newLinearize returns the command `linearize`, which checks recorded histories of client
// operations for linearizability or transaction isolation.
func newLinearize(l *lab) *cobra.Command {
	var flags linearizeFlags
	cmd := &cobra.Command{
		Use:   "linearize --model MODEL FILE...",
		Short: "Check recorded histories for linearizability or transaction isolation",
		Long: "Linearize checks histories of client operations. It reads the output of `run --history`,\n" +
			"Jepsen's history.edn, history.txt and jepsen.log, and the same events in elle-cli's JSON.\n" +
			"It recognizes the format by the content:\n\n" +
			"  {\"process\":0,\"type\":\"invoke\",\"f\":\"write\",\"value\":1,\"time\":10}\n" +
			"  {\"process\":0,\"type\":\"ok\",\"f\":\"write\",\"value\":1,\"time\":20}\n\n" +
			"An operation's type is invoke, and later ok, fail (had no effect) or info (unknown). With several\n" +
			"keys, either the value is [KEY,VALUE] or there is a field \"key\". Faults of the process \"nemesis\"\n" +
			"are drawn on the page that --html writes. A line that cannot be parsed is an error.\n\n" +
			"The models, with the values of f that each accepts:\n" + modelTable() +
			"\nTransactions are checked for Adya's anomalies (G0, G1, G-single, G2) at each isolation level.\n\n" +
			"If the recording clocks were skewed, use --order session to ignore real time. Registers are then\n" +
			"checked for sequential consistency, and the strictest level is strong-session-serializable.\n\n" + cli.ExitCodesHelp,
		Example: "  quorumlab linearize --model cas --initial 0 store/latest/history.edn\n" +
			"  quorumlab linearize --model kv --timeout 1m --html page.html history.jsonl\n" +
			"  quorumlab linearize --model append --level serializable store/latest/history.edn",
		Args: cli.MinArgs(1, "a history"),
		RunE: func(cmd *cobra.Command, args []string) error { return l.linearize(cmd.Context(), args, flags) },
	}
	f := cmd.Flags()
	f.StringVar(&flags.model, "model", "", "the data type to check against: "+strings.Join(modelNames(), ", "))
	f.StringVar(&flags.initial, "initial", "", "the initial `value` of all keys, or a list KEY=VALUE,...")
	f.StringVar(&flags.order, "order", orderRealTime, "which `order` to trust: real-time, or session if clocks were skewed")
	f.StringVar(&flags.html, "html", "", "write porcupine's page for the violated key to a `file`")
	cli.CountFlag(cmd, &flags.steps, "steps", history.DefaultMaxSteps, 1, math.MaxInt, "maximum number of search steps per key")
	f.DurationVar(&flags.timeout, "timeout", 0, "time limit for each file; 0: none")
	f.StringVar(&flags.level, "level", "", "the isolation `level` that transactions must have; default: the strictest")
	cli.RestrictFlag(cmd, "model", "model", modelNames)
	cli.RestrictFlag(cmd, "order", "order", func() []string { return []string{orderRealTime, orderSession} })
	cli.CompleteFlag(cmd, "level", levelNames)
	l.AddLanguageFlag(cmd)
	return l.WithJSONFlag(cmd)
}

// modelNames returns the names of the data types, such as a key-value store, against which
// `linearize --model` can check a history.
func modelNames() []string {
	return cli.Map(history.Models(), func(m history.Model) string { return m.Name })
}

// levelNames returns the names of the isolation levels, from the weakest to the strictest.
func levelNames() []string {
	return cli.Map(history.Levels(), func(l history.Level) string { return l.Name })
}

// modelTable formats, for the help text, the data types against which a history can be checked,
// each with a summary.
func modelTable() string {
	var table strings.Builder
	for _, m := range history.Models() {
		fmt.Fprintf(&table, "  %-12s %s\n", m.Name, m.Summary)
	}
	return table.String()
}

// checkOptions converts the flags of `linearize` to the options for checking the given history
// files. It returns a usage error if the flags do not fit together.
func (f *linearizeFlags) checkOptions(files []string) (historyfile.CheckOptions, error) {
	options := historyfile.CheckOptions{Initial: f.initial, SessionOrder: f.order == orderSession, Level: f.level, MaxSteps: f.steps}
	if f.model == "" {
		return options, cli.UsageError("for example --model kv", "linearize needs a --model: %s", strings.Join(modelNames(), ", "))
	}
	model := history.Models()[slices.Index(modelNames(), f.model)] // The flag accepts only these names.
	options.Model = model
	levels := levelNames()
	if options.SessionOrder {
		levels[len(levels)-1] = history.SessionSerializable // The weaker levels ignore time anyway.
	}
	switch {
	case f.html != "" && len(files) > 1:
		return options, cli.UsageError("check them one by one", "--html is for one history, found %d", len(files))
	case f.html != "" && (!model.ChecksLinearizability() || options.SessionOrder):
		return options, cli.UsageError("", "--html shows one key in real time, so it cannot be combined with --model %s or --order session", f.model)
	case options.SessionOrder && !model.ChecksLinearizability() && !model.ChecksIsolation():
		return options, cli.UsageError("", "--order session does not apply to --model %s", f.model)
	case f.level != "" && !slices.Contains(levels, f.level):
		return options, cli.UsageError("", "no level %q; %s", f.level, hint.For(f.level, levels))
	case f.level != "" && !model.ChecksIsolation():
		return options, cli.UsageError("", "--level applies to transactions, not to --model %s", f.model)
	case f.timeout < 0:
		return options, cli.UsageError("", "--timeout must not be negative, found %v", f.timeout)
	}
	return options, nil
}

// linearize checks the histories in the named files for linearizability or transaction isolation,
// and prints each result. A file that cannot be read does not stop the others from being checked,
// but makes the command exit with the code for invalid input.
func (l *lab) linearize(ctx context.Context, names []string, flags linearizeFlags) error {
	options, err := flags.checkOptions(names)
	if err != nil {
		return err
	}
	var files []fileSummary
	var inputErr error
	for _, name := range names {
		started := time.Now()
		result, err := checkHistoryFile(ctx, name, options, flags.timeout)
		file := summarizeFile(name, flags.order, &result, time.Since(started))
		if err == nil {
			err = l.reportHistoryResult(&file, &result, flags)
		}
		if err != nil {
			inputErr, file.Error = cli.ExitWith(cli.ExitUsage), err.Error()
			cli.PrintError(l.Streams, err)
		}
		if files = append(files, file); ctx.Err() != nil {
			break
		}
	}
	// The text for each file has been printed already.
	l.PrintResult(cli.JSONObject{"schema": 1, "model": options.Model.Name, "files": files}, func() {})
	statuses := cli.Map(files, func(file fileSummary) verdict.Status { return file.Verdict })
	return cmp.Or(ctx.Err(), inputErr, cli.ExitWith(cli.WorstExitCode(statuses)))
}

// checkHistoryFile reads a history of client operations from the named file, and checks it for
// linearizability or transaction isolation. A timeout of 0 means no time limit.
func checkHistoryFile(ctx context.Context, name string, options historyfile.CheckOptions, timeout time.Duration) (historyfile.FileResult, error) {
	if timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, timeout)
		defer cancel()
	}
	return cli.ReadFile(name, func(r io.Reader) (historyfile.FileResult, error) { return historyfile.Check(ctx, r, options) })
}

// summarizeFile converts the result of checking one history file to its JSON form, in which lists
// are never null.
func summarizeFile(name, order string, result *historyfile.FileResult, elapsed time.Duration) fileSummary {
	report := &result.Report
	return fileSummary{
		File: name, Format: report.Format, Order: order, Operations: len(result.History), Keys: len(result.History.Keys()),
		Open: report.Open, Faults: len(report.Faults), Shifted: report.Shifted,
		Unused:  append([]historyfile.UnusedField{}, report.Unused...),
		Verdict: result.Status, Key: result.Key, Offender: result.OffendingID, Counterexample: result.Counterexample.IDs(),
		Undecided: append([]string{}, result.Undecided...), Explanation: render.English(result.Explanation),
		Levels: cli.Map(result.Levels, func(level history.LevelResult) levelSummary {
			return levelSummary{level.Level, level.Status, level.Anomaly, level.Counterexample.IDs(), render.English(level.Explanation)}
		}),
		Seconds: elapsed.Seconds(),
	}
}

// reportHistoryResult prints the result of checking one history file, unless --json is set. If
// --html is set and the history has a violation, it also writes a web page that visualizes it.
func (l *lab) reportHistoryResult(file *fileSummary, result *historyfile.FileResult, flags linearizeFlags) error {
	if !l.JSON {
		l.printFileSummary(file, result)
	}
	if flags.initial == "" && result.Explanation.Has("history.unwritten-value") {
		l.Hint("%s: if the value was there before the history began, give it with --initial", file.File)
	}
	if flags.html == "" {
		return nil
	}
	if result.Status != verdict.Violated {
		l.Hint("%s: no page is written, because no key is violated", file.File)
		return nil
	}
	return cli.CreateFile(flags.html, func(w io.Writer) error {
		ops := slices.Concat(result.InitialWrites, result.History)
		return history.Visualize(w, ops, result.Result, result.Report.Faults, l.Text)
	})
}

// printFileSummary prints whether one history file has the checked property, such as
// linearizability, with an explanation and with hints about irregularities in the file.
func (l *lab) printFileSummary(file *fileSummary, result *historyfile.FileResult) {
	fmt.Fprintf(l.Out, "%s: %s\n", l.Paint.ForStatus(file.Verdict, l.Text(file.Verdict.Describe())), file.File)
	checked, claim := count("command.count.transactions", file.Operations), i18n.Message{}
	if len(file.Levels) == 0 {
		checked = count("command.count.operations", file.Operations)
		claim = i18n.New("history.claim."+string(file.Verdict), "Property", i18n.New("history.property."+result.Property))
	}
	fmt.Fprintln(l.Out, "    "+l.Text(i18n.New("command.linearize.summary", "Claim", claim, "Checked", checked,
		"Keys", count("command.count.keys", file.Keys), "Format", file.Format, "Seconds", fmt.Sprintf("%.3f", file.Seconds))))
	for _, level := range file.Levels {
		if level.Anomaly != "" {
			level.Level += " (" + string(level.Anomaly) + ")"
		}
		fmt.Fprintf(l.Out, "    %s: %s\n", l.Paint.ForStatus(level.Verdict, l.Text(level.Verdict.Describe())), level.Level)
	}
	if file.Explanation != "" {
		cli.PrintParagraph(l.Out, "    ", "    ", l.Text(result.Explanation))
	}
	if file.Open > 0 {
		l.Hint("%s: %s never completed", file.File, cli.Plural(file.Open, "operation"))
	}
	if file.Shifted > 0 {
		l.Hint("%s: the time did not increase at %s; the order in the file was used", file.File, cli.Plural(file.Shifted, "event"))
	}
	for _, unused := range file.Unused {
		l.Hint("%s: the field %s was ignored in %s", file.File, unused.Field, cli.Plural(unused.Count, "event"))
	}
}
