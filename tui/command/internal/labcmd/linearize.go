package labcmd

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/checker/history"
	"quorumlab/checker/history/cyclesvg"
	"quorumlab/checker/history/elements"
	"quorumlab/checker/history/historyfile"
	"quorumlab/checker/verdict"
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
	memory  string
	level   string
	// allow and forbid name anomalies by which the level is changed.
	allow, forbid []string
	// picture and excerpt name the files for a counterexample to an isolation level.
	picture, excerpt string
	// totalAmount is the sum of a bank's balances, or nil if the first read determines it.
	totalAmount           *int64
	allowNegativeBalances bool
}

// These are the values of the flag --order, which says what ordering of a history's operations to
// trust: real time, or only the order within each client session.
const (
	orderRealTime = "real-time"
	orderSession  = "session"
)

// linearizable is a value of --level. For a set it is what Jepsen's option :linearizable? demands. For
// sets and transactions it means strict-serializable, and for other models it is the default.
const linearizable = "linearizable"

// fileSummary is the result for one history file, as "linearize --json" lists it.
type fileSummary struct {
	File   string `json:"file"`
	Format string `json:"format"`
	// Model is the model that the file was checked against. Guessed is true if --model was not given.
	Model   string `json:"model"`
	Guessed bool   `json:"guessed"`
	// Limit is "timeout" or "memory" if the limit that this flag sets was reached.
	Limit cli.LimitError `json:"limit,omitempty"`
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
	// Elements counts the lost, stale, duplicated and unexpected elements of a set or a queue.
	Elements *elements.Report `json:"elements,omitempty"`
	// Seconds is the time that reading and checking the file took.
	Seconds float64 `json:"seconds"`
	// Error says why the file could not be checked. Verdict is then "".
	Error string `json:"error,omitempty"`
}

// levelSummary is the result of checking a history against one isolation level, in the JSON output.
// Transactions are given by their IDs.
type levelSummary struct {
	Level          string               `json:"level"`
	Requested      bool                 `json:"requested,omitempty"`
	Verdict        verdict.Status       `json:"verdict"`
	Anomaly        history.Anomaly      `json:"anomaly,omitempty"`
	Counterexample []int                `json:"counterexample,omitempty"`
	Cycle          []history.Dependency `json:"cycle,omitempty"`
	Explanation    string               `json:"explanation,omitempty"`
}

// newLinearize returns the command `linearize`, which checks recorded histories of client
// operations for linearizability or transaction isolation.
func newLinearize(l *lab) *cobra.Command {
	var flags linearizeFlags
	cmd := &cobra.Command{
		Use:   "linearize [--model MODEL] FILE...",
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
			"\nWithout --model, the model is guessed from each file. The names of elle-cli work too: list-append,\n" +
			"set-full, cas-register (cas, for any number of keys) and mutex (a lock that anyone may release).\n" +
			"\nSets and queues get counts of their lost, stale, duplicated and unexpected elements. As in Jepsen, an\n" +
			"element of a set is lost if the last read lacks it. Stale reads alone are valid, unless you give a\n" +
			"--level that forbids them, such as linearizable, which is another name for strict-serializable.\n" +
			"A drain of a queue counts as concurrent dequeues, so the order of the elements within one drain is\n" +
			"not checked, even by the model queue.\n" +
			isolationHelp +
			"If the recording clocks were skewed, use --order session to ignore real time. Registers are then\n" +
			"checked for sequential consistency, and the strictest level is strong-session-serializable.\n\n" + cli.ExitCodesHelp,
		Example: "  quorumlab linearize --model cas --initial 0 store/latest/history.edn\n" +
			"  quorumlab linearize --model kv --timeout 1m --html page.html history.jsonl\n" +
			"  quorumlab linearize --model append --level serializable store/latest/history.edn",
		Args: cli.MinArgs(1, "a history"),
		RunE: func(cmd *cobra.Command, args []string) error { return l.linearize(cmd.Context(), args, flags) },
	}
	f := cmd.Flags()
	f.StringVarP(&flags.model, "model", "m", "", "the data type to check against: "+strings.Join(modelNames(), ", ")+"; default: a guess")
	f.StringVar(&flags.initial, "initial", "", "the initial `value` of all keys, or a list KEY=VALUE,...")
	f.StringVar(&flags.order, "order", orderRealTime, "which `order` to trust: real-time, or session if clocks were skewed")
	f.StringVar(&flags.html, "html", "", "write porcupine's page for the violated key to a `file`")
	cli.CountFlag(cmd, &flags.steps, "steps", history.DefaultMaxSteps, 1, math.MaxInt, "maximum number of search steps per key")
	f.DurationVar(&flags.timeout, "timeout", 0, "time limit for each file; 0: none")
	f.StringVar(&flags.memory, "memory", "", "maximum memory, a `size` such as 512MB or 4GB; without it, most of what is free")
	f.Func("level", "the isolation `level` that transactions must have; default: the strictest", flags.addLevels)
	cli.CompleteFlag(cmd, "model", historyfile.ModelNames)
	cli.RestrictFlag(cmd, "order", "order", func() []string { return []string{orderRealTime, orderSession} })
	cli.CompleteFlag(cmd, "level", levelNames)
	f.StringSliceVar(&flags.allow, "allow", nil, "`anomalies` that do not violate the level, such as G2-item")
	f.StringSliceVar(&flags.forbid, "forbid", nil, "further `anomalies` that violate the level, such as lost-update")
	f.StringVar(&flags.picture, "svg", "", "draw the cycle of transactions that violates the level in an .svg `file`")
	f.StringVar(&flags.excerpt, "counterexample", "", "write the transactions that violate the level to a `file`: .edn for Elle, or .jsonl")
	flags.addElleCLIFlags(cmd)
	l.AddLanguageFlag(cmd)
	return l.WithJSONFlag(cmd)
}

// addLevels adds a comma-separated list of isolation levels to those that must hold.
func (f *linearizeFlags) addLevels(names string) error {
	if names == "" {
		return errors.New("expected a level; the weakest is read-uncommitted")
	}
	f.level = strings.TrimPrefix(f.level+","+names, ",")
	return nil
}

// addElleCLIFlags adds those flags of elle-cli that have a meaning here, under their own names.
func (f *linearizeFlags) addElleCLIFlags(cmd *cobra.Command) {
	set := cmd.Flags()
	set.FuncP("consistency-models", "c", "elle-cli's name for --level; both take several `levels`, separated by commas", f.addLevels)
	cmd.MarkFlagsMutuallyExclusive("level", "consistency-models")
	set.StringSliceVarP(&f.forbid, "anomalies", "a", nil, "elle-cli's name for --forbid; both take several `anomalies`")
	cmd.MarkFlagsMutuallyExclusive("forbid", "anomalies")
	set.BoolVarP(&f.allowNegativeBalances, "allow-negative-balances", "n", false, "let the accounts of a bank be overdrawn")
	set.FuncP("total-amount", "o", "the `sum` of a bank's balances; default: that of the first read", func(text string) error {
		total, err := strconv.ParseInt(text, 10, 64)
		f.totalAmount = &total
		return err
	})
	set.FuncP("cycle-search-timeout", "s", "elle-cli's name for --timeout, in `milliseconds`", func(text string) error {
		milliseconds, err := strconv.ParseUint(text, 10, 32)
		f.timeout = time.Duration(milliseconds) * time.Millisecond
		return err
	})
	cmd.MarkFlagsMutuallyExclusive("timeout", "cycle-search-timeout")
	set.StringP("plot-format", "p", "svg", "the `format` of the picture that --svg writes; there is only svg")
	cli.RestrictFlag(cmd, "plot-format", "format", func() []string { return []string{"svg"} })
}

// modelNames returns the names of the data types, such as a key-value store, against which
// `linearize --model` can check a history.
func modelNames() []string {
	return cli.Map(history.Models(), func(m history.Model) string { return m.Name })
}

// levelNames returns the names of the isolation levels, each after those that it implies.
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
	options := historyfile.CheckOptions{
		Initial: f.initial, SessionOrder: f.order == orderSession, MaxSteps: f.steps,
		TotalAmount: f.totalAmount, AllowNegativeBalances: f.allowNegativeBalances,
	}
	if err := cmp.Or(f.setIsolationOptions(&options, files), f.validateExtensions()); err != nil {
		return options, err
	}
	switch {
	case f.html != "" && len(files) > 1:
		return options, cli.UsageError("check them one by one", "--html is for one history, found %d", len(files))
	case f.timeout < 0:
		return options, cli.UsageError("", "--timeout must not be negative, found %v", f.timeout)
	case f.model == "":
		options.AcceptModel = f.validateForModel
		return options, nil
	}
	var err error
	if options.Model, err = historyfile.ModelNamed(f.model); err != nil {
		return options, cli.UsageError("", "--model: %v", err)
	}
	return options, f.validateForModel(options.Model)
}

// validateExtensions returns a usage error if the name of an output file promises another format than
// it would get. A name without an extension, such as /dev/stdout, promises nothing.
func (f *linearizeFlags) validateExtensions() error {
	validate := func(flag, name string, extensions ...string) error {
		if extension := lowerExtension(name); extension != "" && !slices.Contains(extensions, extension) {
			return cli.UsageError("end the name with "+strings.Join(extensions, " or "), "%s cannot write a %s file", flag, extension)
		}
		return nil
	}
	return cmp.Or(validate("--svg", f.picture, ".svg"), validate("--html", f.html, ".html", ".htm"),
		validate("--counterexample", f.excerpt, ".edn", ".jsonl"))
}

// lowerExtension returns the extension of a file name in lower case, with its dot.
func lowerExtension(name string) string { return strings.ToLower(filepath.Ext(name)) }

// validateForModel returns a usage error if a flag does not apply to the given or guessed model.
func (f *linearizeFlags) validateForModel(model history.Model) error {
	sessionOrder := f.order == orderSession
	switch {
	case f.html != "" && model.ChecksIsolation():
		return cli.UsageError("--svg draws the cycle that violates an isolation level", "--html does not apply to the model %s", model.Name)
	case f.html != "" && !model.ChecksLinearizability():
		return cli.UsageError("it is for registers, locks and FIFO queues", "--html does not apply to the model %s", model.Name)
	case f.html != "" && sessionOrder:
		return cli.UsageError("", "--html shows one key in real time, which --order session ignores")
	case sessionOrder && !model.ChecksLinearizability() && !model.ChecksIsolation():
		return cli.UsageError("", "--order session does not apply to the model %s", model.Name)
	case (f.totalAmount != nil || f.allowNegativeBalances) && model.Name != "bank":
		return cli.UsageError("", "--total-amount and --allow-negative-balances apply to the model bank, not to the model %s", model.Name)
	case f.level != "" && !model.ChecksIsolation() && (f.level != linearizable || !model.ChecksLinearizability()):
		return cli.UsageError("", "--level applies to transactions, not to the model %s", model.Name)
	case (len(f.allow)+len(f.forbid) > 0 || f.picture != "" || f.excerpt != "") && !model.ChecksIsolation():
		return cli.UsageError("", "--allow, --forbid, --svg and --counterexample apply to transactions, not to the model %s", model.Name)
	}
	return nil
}

// linearize checks the histories in the named files for linearizability or transaction isolation,
// and prints each result. A file that cannot be read does not stop the others from being checked,
// but makes the command exit with the code for invalid input.
func (l *lab) linearize(ctx context.Context, names []string, flags linearizeFlags) error {
	options, err := flags.checkOptions(names)
	if err != nil {
		return err
	}
	limits := cli.Limits{Timeout: flags.timeout}
	if limits.MemoryMax, err = parseMemoryFlag(flags.memory); err != nil {
		return err
	}
	var files []fileSummary
	var inputErr error
	for _, name := range names {
		started := time.Now()
		result, limit, err := l.checkHistoryFile(ctx, name, options, limits)
		file := summarizeFile(name, flags.order, &result, time.Since(started))
		if file.Limit = limit; err == nil {
			l.reportHistoryResult(&file, &result, flags, limits)
			err = l.writeHistoryPage(ctx, &file, &result, flags.html, remainingLimits(limits, started))
			err = cmp.Or(err, l.drawCycle(name, &result, flags.picture), l.writeExcerpt(name, &result, flags.excerpt))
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

// summarizeFile converts the result of checking one history file to its JSON form, in which lists
// are never null.
func summarizeFile(name, order string, result *historyfile.FileResult, elapsed time.Duration) fileSummary {
	report := &result.Report
	return fileSummary{
		File: name, Format: report.Format, Order: order, Operations: len(result.History), Keys: len(result.History.Keys()),
		Model: result.Model.Name, Guessed: report.GuessedModel != "",
		Open: report.Open, Faults: len(report.Faults), Shifted: report.Shifted,
		Unused:  append([]historyfile.UnusedField{}, report.Unused...),
		Verdict: result.Status, Key: result.Key, Offender: result.OffendingID, Counterexample: result.Counterexample.IDs(),
		Undecided: append([]string{}, result.Undecided...), Explanation: render.English(result.Explanation),
		Levels: cli.Map(result.Levels, func(level history.LevelResult) levelSummary {
			return levelSummary{
				level.Level, level.Requested, level.Status, level.Anomaly, level.Counterexample.IDs(), level.Cycle, render.English(level.Explanation),
			}
		}),
		Elements: result.Elements, Seconds: elapsed.Seconds(),
	}
}

// reportHistoryResult prints the result of checking one history file, unless --json is set.
func (l *lab) reportHistoryResult(file *fileSummary, result *historyfile.FileResult, flags linearizeFlags, limits cli.Limits) {
	if !l.JSON {
		l.printFileSummary(file, result)
		l.printReachedLimit(file.Limit, limits)
	}
	if flags.initial == "" && result.Explanation.Has("history.unwritten-value") {
		l.Hint("%s: if the value was there before the history began, give it with --initial", file.File)
	}
}

// printFileSummary prints whether one history file has the checked property, such as
// linearizability, with an explanation and with hints about irregularities in the file.
func (l *lab) printFileSummary(file *fileSummary, result *historyfile.FileResult) {
	fmt.Fprintf(l.Out, "%s: %s\n", l.Paint.ForStatus(file.Verdict, l.Text(file.Verdict.Describe())), l.Text(describeSubject(file.File, result)))
	if file.Format == "" { // The file was not read to its end.
		cli.PrintParagraph(l.Out, "    ", "    ", l.Text(result.Explanation))
		return
	}
	if file.Guessed {
		fmt.Fprintln(l.Out, "    "+l.Text(i18n.New("command.linearize.guessed", "Model", file.Model)))
	}
	checked, claim := count("command.count.transactions", file.Operations), i18n.Message{}
	if len(file.Levels) == 0 && (!result.Model.ChecksIsolation() || result.Elements != nil) {
		checked = count("command.count.operations", file.Operations)
		claim = i18n.New("history.claim."+string(file.Verdict), "Property", i18n.New("history.property."+result.Property))
		if result.Property == "complete" {
			claim = i18n.New("history.claim.elements." + string(file.Verdict))
		}
	}
	keys := count("command.count.keys", file.Keys)
	if result.Model.Name == "bank" {
		keys = count("command.count.accounts", file.Keys)
	}
	fmt.Fprintln(l.Out, "    "+l.Text(i18n.New("command.linearize.summary", "Claim", claim, "Checked", checked,
		"Keys", keys, "Format", file.Format, "Seconds", fmt.Sprintf("%.3f", file.Seconds))))
	l.printLevels(result)
	if file.Explanation != "" {
		cli.PrintParagraph(l.Out, "    ", "    ", l.abbreviateExplanation(result.Explanation))
	}
	if lines := locateCounterexample(result); !lines.IsZero() {
		cli.PrintParagraph(l.Out, "    ", "    ", l.Text(lines))
	}
	if file.Open > 0 {
		l.Hint("%s: %s never completed", file.File, cli.Plural(file.Open, "operation"))
	}
	if file.Shifted > 0 {
		l.Hint("%s: the time did not increase at %s; the order in the file was used", file.File, cli.Plural(file.Shifted, "event"))
	}
	l.hintUnusedFields(file)
}

// isDecisive reports whether an isolation level was requested and gave the file its verdict. A set can
// lose an element although the requested level holds.
func isDecisive(level *history.LevelResult, result *historyfile.FileResult) bool {
	return level.Requested && level.Status == result.Status
}

// describeSubject says what a verdict is about: the named file, and the levels that decided, if any.
func describeSubject(name string, result *historyfile.FileResult) i18n.Message {
	var titles []i18n.Message
	for _, level := range result.Levels {
		if isDecisive(&level, result) {
			titles = append(titles, level.Title)
		}
	}
	if len(titles) == 0 {
		return i18n.Plain(name)
	}
	return i18n.New("command.linearize.at-level", "File", name, "Level", i18n.Clauses(titles...))
}

// printLevels prints the verdict of each isolation level, and then the violations that --allow covered.
func (l *lab) printLevels(result *historyfile.FileResult) {
	var allowed []i18n.Message
	for _, level := range result.Levels {
		title := l.Text(level.Title)
		if level.Anomaly != "" {
			title += " (" + string(level.Anomaly) + ")"
		}
		if isDecisive(&level, result) {
			title = l.Text(i18n.New("command.linearize.requested", "Level", title))
		}
		fmt.Fprintf(l.Out, "    %s: %s\n", l.Paint.ForStatus(level.Status, l.Text(level.Status.Describe())), title)
		if level.Status == verdict.Holds && !level.Explanation.IsZero() {
			allowed = append(allowed, level.Explanation)
		}
	}
	for _, explanation := range allowed {
		cli.PrintParagraph(l.Out, "    ", "    ", l.Text(explanation))
	}
}

// locateCounterexample lists the last lines of a counterexample whose explanation gives only times. It
// returns the empty message for any other result.
func locateCounterexample(result *historyfile.FileResult) i18n.Message {
	const linesMax = 20
	hasPlaces := result.Explanation.Has("history.place.line") || result.Explanation.Has("history.place.index")
	if hasPlaces || result.Report.Clock == history.LineNumbers {
		return i18n.Message{}
	}
	var lines []int
	for _, id := range result.Counterexample.IDs() {
		if place, isKnown := result.Report.Places.Of(id); isKnown {
			lines = append(lines, int(place.Line))
		}
	}
	if lines = slices.Compact(slices.Sorted(slices.Values(lines))); len(lines) == 0 {
		return i18n.Message{}
	}
	texts := cli.Map(lines[max(len(lines)-linesMax, 0):], strconv.Itoa)
	if len(lines) > linesMax {
		texts[0] = "…"
	}
	return i18n.New("command.linearize.lines", "Lines", i18n.And(texts...), "Count", len(lines))
}

// The rest of this file keeps `linearize` within its limits on time, memory and the length of its output.

// historyProgress passes the progress of a check from its goroutine to the one that shows it.
type historyProgress struct {
	file    string
	started time.Time
	latest  atomic.Pointer[historyPhase]
}

// historyPhase holds the arguments of one call of history.Options.Progress.
type historyPhase struct {
	name        string
	done, total int
}

// newHistoryProgress returns the progress of work on the named file, which begins with the given phase.
func newHistoryProgress(file, phase string) *historyProgress {
	p := &historyProgress{file: file, started: time.Now()}
	p.record(phase, 0, 0)
	return p
}

// record has the form of history.Options.Progress.
func (p *historyProgress) record(phase string, done, total int) {
	p.latest.Store(&historyPhase{phase, done, total})
}

// describe returns the progress line.
func (p *historyProgress) describe() i18n.Message {
	phase := p.latest.Load()
	return i18n.New("command.linearize.progress", "File", p.file, "Phase", i18n.New("command.linearize.phase."+phase.name),
		"Total", phase.total, "Percent", 100*phase.done/max(phase.total, 1), "Seconds", int(time.Since(p.started).Seconds()))
}

// progressTicker returns a function that shows p whenever the progress line is due.
func (l *lab) progressTicker(p *historyProgress) func() {
	return func() {
		if l.Progress.IsDue() {
			l.showProgress(p.describe())
		}
	}
}

// checkHistoryFile reads a history of client operations from the named file, and checks it. It also
// returns the limit that was reached, or "".
func (l *lab) checkHistoryFile(
	ctx context.Context, name string, options historyfile.CheckOptions, limits cli.Limits,
) (historyfile.FileResult, cli.LimitError, error) {
	type checked struct {
		result historyfile.FileResult
		err    error
	}
	progress := newHistoryProgress(name, "read")
	options.Progress = progress.record
	if info, err := os.Stat(name); err == nil {
		options.Size = info.Size()
	}
	defer l.Progress.Clear()
	c, cause := cli.RunWithLimits(ctx, limits, l.progressTicker(progress), func(ctx context.Context) *checked {
		result, err := cli.ReadFile(name, func(r io.Reader) (historyfile.FileResult, error) { return historyfile.Check(ctx, r, options) })
		return &checked{result, err}
	})
	if c == nil {
		c = &checked{result: historyfile.FileResult{Model: options.Model}}
		c.result.Status, c.result.Explanation = verdict.Unknown, i18n.New("history.unknown.stopped", "Keys", "", "Error", cause.Error())
	}
	if _, isGuess := errors.AsType[*historyfile.GuessError](c.err); isGuess {
		c.err = cli.UsageError("name it with --model; `quorumlab linearize --help` lists the models", "%v", c.err)
	}
	limit, _ := errors.AsType[cli.LimitError](cause)
	if c.result.Status == verdict.Holds {
		limit = "" // The check had finished.
	}
	return c.result, limit, c.err
}

// remainingLimits returns what is left of limits for work that began at the given time.
func remainingLimits(limits cli.Limits, started time.Time) cli.Limits {
	if limits.Timeout > 0 {
		limits.Timeout = max(limits.Timeout-time.Since(started), time.Nanosecond)
	}
	return limits
}

// writeHistoryPage writes a web page that visualizes a violation to the named file, unless the name
// is "". If there is no violation or a limit is reached, it prints a hint instead.
func (l *lab) writeHistoryPage(ctx context.Context, file *fileSummary, result *historyfile.FileResult, name string, limits cli.Limits) error {
	if name == "" {
		return nil
	}
	if result.Status != verdict.Violated {
		l.Hint("%s: no page is written, because no key is violated", file.File)
		return nil
	}
	var page bytes.Buffer // The page is built in memory, so that abandoned work leaves no file.
	defer l.Progress.Clear()
	err, cause := cli.RunWithLimits(ctx, limits, l.progressTicker(newHistoryProgress(file.File, "page")), func(ctx context.Context) error {
		return history.Visualize(ctx, &page, result.CheckedHistory(), result.Result, result.Report.Faults, l.Text)
	})
	if cause != nil {
		file.Limit, _ = errors.AsType[cli.LimitError](cause)
		l.Hint("%s: no page is written, because drawing it was stopped (%v)", file.File, cause)
		return nil
	} else if err != nil {
		return err
	}
	return cli.CreateFile(name, func(w io.Writer) error {
		_, err := page.WriteTo(w)
		return err
	})
}

// printReachedLimit says which of the limits was reached, unless limit is "".
func (l *lab) printReachedLimit(limit cli.LimitError, limits cli.Limits) {
	switch limit {
	case cli.TimeLimit:
		fmt.Fprintln(l.Out, "    "+l.Text(i18n.New("command.linearize.limit.timeout", "Timeout", limits.Timeout.String())))
	case cli.MemoryLimit:
		fmt.Fprintln(l.Out, "    "+l.Text(i18n.New("command.linearize.limit.memory", "Megabytes", int(limits.MemoryMax/1e6))))
	}
}

// abbreviateExplanation returns the text of an explanation, cut off after about two screens.
func (l *lab) abbreviateExplanation(explanation i18n.Message) string {
	const runesMax = 5000
	text := []rune(l.Text(explanation))
	if len(text) <= runesMax {
		return string(text)
	}
	return l.Text(i18n.New("command.linearize.abbreviated", "Text", string(text[:runesMax])))
}

// hintUnusedFields names the first few fields of a history file that were ignored.
func (l *lab) hintUnusedFields(file *fileSummary) {
	const namedMax = 5
	for _, unused := range file.Unused[:min(len(file.Unused), namedMax)] {
		l.Hint("%s: the field %s was ignored in %s", file.File, unused.Field, cli.Plural(unused.Count, "event"))
	}
	if others := len(file.Unused) - namedMax; others > 0 {
		l.Hint("%s: --json lists %s that no check uses", file.File, cli.Plural(others, "more field"))
	}
}

// isolationHelp is the part of the help text of `linearize` about isolation levels.
const isolationHelp = `
Transactions are checked at these of Elle's isolation levels, and --level selects the one that decides:
  read-uncommitted, read-committed   forbid G0 and internal, and then G1a, G1b and G1c
  cursor-stability                   read-committed that also forbids lost-update
  monotonic-atomic-view              read-committed that also forbids OTV (observed transaction vanishes)
  read-atomic, causal-cerone         also forbid fractured-read, and then causality-violation
  consistent-view, parallel-snapshot-isolation   also forbid lost-update and G-single
  snapshot-isolation                 also forbids G-nonadjacent, such as a long fork
  repeatable-read, serializable      also forbid G2-item, such as write skew
  strong-session-snapshot-isolation, strong-session-serializable   also keep each session's order
  strong-snapshot-isolation, strict-serializable                   also keep the order in real time
A cycle that needs one of these orders has a name such as G-single-process or G-single-realtime.

--allow and --forbid change the level by single anomalies. --allow NAME allows exactly what the selected
level reports as NAME. A level has no separate names for these special cases of what it forbids:
  read-atomic and causal-cerone      report OTV as fractured-read
  consistent-view and all after it   report OTV, fractured-read and causality-violation as G-single
  the two levels with real time      report G-single-process as G-single-realtime, and so on
All other anomalies keep their names, so --allow G-single allows a fractured read but no lost-update.
The output says which violations of weaker levels were allowed; --forbid OTV would keep OTV forbidden.
At causal-cerone, fractured-read can be allowed only together with causality-violation.
--forbid NAME includes the special cases: G2-item includes G-nonadjacent, which includes G-single, which
includes lost-update. write-skew names G2-item without them, and long-fork names G-nonadjacent without them.

In a counterexample, client N is :process N, and T1 is the transaction that was invoked first. A line or
:index is that of the completion, if there is one. A counterexample that is too large to print is written
to a temporary file, unless --counterexample names one.

`

// setIsolationOptions validates the flags that concern isolation levels, and copies them to options.
func (f *linearizeFlags) setIsolationOptions(options *historyfile.CheckOptions, files []string) error {
	names := strings.Split(f.level, ",")
	for i, name := range names {
		if name == linearizable {
			names[i] = "strict-serializable"
		}
		if level, err := history.LevelByName(names[i]); f.level != "" && err != nil {
			return cli.UsageError("", "%v", err)
		} else if options.SessionOrder && level.NeedsRealTime() {
			return cli.UsageError("try --level "+history.SessionSerializable, "%s depends on real time, which --order session ignores", name)
		}
	}
	options.Level = strings.Join(names, ",")
	var err error
	if options.Allow, err = history.ParseAnomalies(f.allow); err != nil {
		return cli.UsageError("", "--allow: %v", err)
	}
	if options.Forbid, err = history.ParseAnomalies(f.forbid); err != nil {
		return cli.UsageError("", "--forbid: %v", err)
	}
	if (f.picture != "" || f.excerpt != "") && len(files) > 1 {
		return cli.UsageError("check them one by one", "--svg and --counterexample are for one history, found %d", len(files))
	}
	return nil
}

// drawCycle writes a picture of the cycle that violates the isolation level to the file name, unless
// name is "". source is the name of the history's file.
func (l *lab) drawCycle(source string, result *historyfile.FileResult, name string) error {
	if name == "" {
		return nil
	}
	if len(result.Cycle) == 0 {
		l.Hint("%s: no picture is written, because no cycle violates the level", source)
		return nil
	}
	return cli.CreateFile(name, func(w io.Writer) error {
		return cyclesvg.Write(w, &result.Result, result.Model, result.Report.Places.Describe, l.Text)
	})
}

// writeExcerpt writes the transactions that violate the isolation level to the history file name. If
// name is "", it writes them to a temporary file, and only if the explanation left some of them out.
// source is the name of the history's file.
func (l *lab) writeExcerpt(source string, result *historyfile.FileResult, name string) error {
	switch {
	case name == "" && !result.IsSummarized():
		return nil
	case result.Status != verdict.Violated || len(result.Levels) == 0:
		l.Hint("%s: no counterexample is written, because the isolation level is not violated", source)
		return nil
	case name == "":
		file, err := os.CreateTemp("", "counterexample-*.jsonl")
		if err != nil {
			l.Hint("%s: the counterexample is not written (%v); name a file with --counterexample", source, err)
			return nil
		}
		name = file.Name()
		if err := file.Close(); err != nil {
			return cli.FileError(name, err)
		}
	}
	excerpt, encode := result.Excerpt(result.History), historyfile.EncodeTransactions
	if lowerExtension(name) == ".edn" {
		encode = historyfile.EncodeTransactionsEDN
	}
	err := cli.CreateFile(name, func(w io.Writer) error { return encode(w, excerpt, result.Model) })
	if err == nil {
		l.Hint("%s: the counterexample is in %s (%s), which linearize can check with the same flags", source, name, cli.Plural(len(excerpt), "transaction"))
	}
	return err
}
