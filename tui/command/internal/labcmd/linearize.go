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
	"quorumlab/checker/verdict"
	"quorumlab/protocols/hint"
	"quorumlab/protocols/i18n"
	"quorumlab/sim/render"
	"quorumlab/tui/command/internal/cli"
)

// linearizeFlags are the flags of `linearize`.
type linearizeFlags struct {
	model   string
	initial string
	order   string
	html    string
	steps   int
	timeout time.Duration
	level   string
}

// The values of --order.
const (
	orderRealTime = "real-time"
	orderSession  = "session"
)

// judgedFile is what became of one history, as `linearize --json` lists it.
type judgedFile struct {
	File       string `json:"file"`
	Format     string `json:"format"`
	Order      string `json:"order"` // that was kept: real-time or session
	Operations int    `json:"operations"`
	Keys       int    `json:"keys"`
	// Open, Faults, Shifted and Unused report the parts of the file that needed special
	// handling: see linear.Report.
	Open        int                   `json:"open"`
	Faults      int                   `json:"faults"`
	Shifted     int                   `json:"shifted"`
	Unused      []history.UnusedField `json:"unused"`
	Verdict     verdict.Status        `json:"verdict"`
	Key         string                `json:"key"`
	Offender    int                   `json:"offender,omitempty"`
	Witness     []int                 `json:"witness"` // ids of operations
	Undecided   []string              `json:"undecided"`
	Explanation string                `json:"explanation"`
	Levels      []judgedLevel         `json:"levels,omitempty"` // of transactions
	Seconds     float64               `json:"seconds"`
	// Error says why the file could not be judged; Verdict is then "".
	Error string `json:"error,omitempty"`

	promise string // that the verdict is about
}

// judgedLevel is the verdict on one isolation level.
type judgedLevel struct {
	Level   string         `json:"level"`
	Verdict verdict.Status `json:"verdict"`
	// Anomaly is the worst anomaly found that the level forbids; Witness holds the ids of
	// the transactions that prove it.
	Anomaly     string `json:"anomaly,omitempty"`
	Witness     []int  `json:"witness,omitempty"`
	Explanation string `json:"explanation,omitempty"`
}

// newLinearize makes `linearize`, which judges recorded histories.
func newLinearize(l *lab) *cobra.Command {
	var flags linearizeFlags
	cmd := &cobra.Command{
		Use:   "linearize --model MODEL FILE...",
		Short: "Judge whether recorded histories are linearizable, or their transactions isolated",
		Long: "Linearize reads histories of what clients saw and judges each. It takes what `run --history`\n" +
			"writes, the history.edn, history.txt and jepsen.log of Jepsen, and the same events in JSON, as\n" +
			"elle-cli takes them; the content tells which it is:\n\n" +
			"  {\"process\":0,\"type\":\"invoke\",\"f\":\"write\",\"value\":1,\"time\":10}\n" +
			"  {\"process\":0,\"type\":\"ok\",\"f\":\"write\",\"value\":1,\"time\":20}\n\n" +
			"A type is invoke and then ok, fail (it surely did not happen) or info (nobody knows). Where many\n" +
			"keys are tested the value is [KEY,VALUE], or there is a field \"key\". Faults of the process\n" +
			"\"nemesis\" are drawn on the page of --html. A line that is not understood is bad input.\n\n" +
			"Models, and the values of f in them:\n" + modelTable() +
			"\nTransactions are judged by Adya's cycles (G0, G1c, G-single, G2), level by level.\n\n" +
			"If the recorder's clocks were skewed, --order session ignores real time: registers and keys then\n" +
			"have to be sequentially consistent, with the order of each client as in the file, and transactions\n" +
			"at best strong-session-serializable.\n\n" + cli.ExitCodesHelp,
		Example: "  quorumlab linearize --model cas --initial 0 store/latest/history.edn\n" +
			"  quorumlab linearize --model kv --timeout 1m --html page.html history.jsonl\n" +
			"  quorumlab linearize --model append --level serializable store/latest/history.edn",
		Args: cli.MinArgs(1, "a history"),
		RunE: func(cmd *cobra.Command, args []string) error { return l.linearize(cmd.Context(), args, flags) },
	}
	f := cmd.Flags()
	f.StringVar(&flags.model, "model", "", "what the operations mean: "+strings.Join(modelNames(), ", "))
	f.StringVar(&flags.initial, "initial", "", "the `value` that every key had at first, or KEY=VALUE,... for each its own")
	f.StringVar(&flags.order, "order", orderRealTime, "which `order` to trust: real-time, or session if clocks were skewed")
	f.StringVar(&flags.html, "html", "", "write porcupine's page for the violated key to a `file`")
	cli.CountFlag(cmd, &flags.steps, "steps", history.DefaultMaxSteps, 1, math.MaxInt, "limit of the search on each key, the same on every machine")
	f.DurationVar(&flags.timeout, "timeout", 0, "time limit for each file; 0: none")
	f.StringVar(&flags.level, "level", "", "the isolation `level` that transactions must have; default: the strictest")
	cli.RestrictFlag(cmd, "model", "model", modelNames)
	cli.RestrictFlag(cmd, "order", "order", func() []string { return []string{orderRealTime, orderSession} })
	cli.CompleteFlag(cmd, "level", levelNames)
	return l.WithJSONFlag(cmd)
}

func modelNames() []string {
	return cli.Map(history.Models(), func(m history.Model) string { return m.Name })
}

func levelNames() []string {
	return cli.Map(history.Levels(), func(l history.Level) string { return l.Name })
}

// modelTable lists the models for the help.
func modelTable() string {
	var table strings.Builder
	for _, m := range history.Models() {
		fmt.Fprintf(&table, "  %-12s %s\n", m.Name, m.Summary)
	}
	return table.String()
}

// check returns the model that the flags name.
func (f *linearizeFlags) check(files []string) (history.Model, error) {
	if f.model == "" {
		return history.Model{}, cli.UsageError("for example --model kv", "linearize needs a --model: %s", strings.Join(modelNames(), ", "))
	}
	model, _ := history.ModelByName(f.model) // the flag has checked it
	levels := levelNames()
	if f.order == orderSession {
		levels[len(levels)-1] = history.SessionSerializable // the others say nothing of time
	}
	switch {
	case f.html != "" && len(files) > 1:
		return model, cli.UsageError("judge them one by one", "--html is for one history, found %d", len(files))
	case f.html != "" && (!model.ChecksLinearizability() || f.order == orderSession):
		return model, cli.UsageError("", "--html shows one key in real time, so it cannot be combined with --model %s or --order session", f.model)
	case f.order == orderSession && !model.ChecksLinearizability() && !model.ChecksIsolation():
		return model, cli.UsageError("", "--order session does not apply to --model %s", f.model)
	case f.level != "" && !slices.Contains(levels, f.level):
		return model, cli.UsageError("", "no level %q; %s", f.level, hint.For(f.level, levels))
	case f.level != "" && !model.ChecksIsolation():
		return model, cli.UsageError("", "--level applies to transactions, not to --model %s", f.model)
	case f.timeout < 0:
		return model, cli.UsageError("", "--timeout %v: expected a time that is not negative", f.timeout)
	}
	return model, nil
}

func (l *lab) linearize(ctx context.Context, names []string, flags linearizeFlags) error {
	model, err := flags.check(names)
	if err != nil {
		return err
	}
	var files []judgedFile
	var bad error
	for _, name := range names {
		file, err := l.judgeFile(ctx, name, model, flags)
		if err != nil {
			bad, file.Error = cli.ExitWith(cli.ExitUsage), err.Error()
			cli.PrintError(l.Streams, err)
		} else if !l.JSON {
			l.printJudged(&file)
		}
		if files = append(files, file); ctx.Err() != nil {
			break
		}
	}
	l.PrintResult(cli.JSONObject{"schema": 1, "model": model.Name, "files": files}, func() {}) // each was printed in its turn
	return cmp.Or(ctx.Err(), bad, cli.ExitWith(cli.WorstExitCode(cli.Map(files, func(j judgedFile) verdict.Status { return j.Verdict }))))
}

// judgeFile reads a history and judges it.
func (l *lab) judgeFile(ctx context.Context, name string, model history.Model, flags linearizeFlags) (judgedFile, error) {
	judged := judgedFile{File: name, Order: flags.order, Unused: []history.UnusedField{}, Witness: []int{}, Undecided: []string{}}
	ops, report, err := cli.ReadHistory(name, history.DecodeOptions{Model: model, IgnoreTimes: flags.order == orderSession})
	if err != nil {
		return judged, err
	}
	judged.Operations, judged.Keys, judged.Format = len(ops), len(ops.Keys()), report.Format
	judged.Open, judged.Faults, judged.Shifted = report.Open, len(report.Faults), report.Shifted
	judged.Unused = append(judged.Unused, report.Unused...)
	if judged.promise = cmp.Or(model.Property, "linearizable"); flags.order == orderSession {
		judged.promise = "sequentially consistent"
	}
	initial := map[string]history.Value{}
	if flags.initial != "" {
		if initial, err = history.ParseInitial(flags.initial, model, ops); err != nil {
			return judged, cli.UsageError("", "--initial: %w", err)
		}
	}
	if flags.timeout > 0 {
		bounded, cancel := context.WithTimeout(ctx, flags.timeout)
		defer cancel()
		ctx = bounded
	}
	started := time.Now()
	options := history.Options{MaxSteps: flags.steps, Clock: report.Clock, Level: flags.level, SessionOrder: flags.order == orderSession}
	var result history.Result
	if flags.order == orderSession && !model.ChecksIsolation() {
		result, err = history.CheckSequential(ctx, ops, initial, options)
	} else {
		ops = append(history.InitialWrites(initial, ops), ops...)
		result, err = history.Check(ctx, ops, model, options)
	}
	judged.Seconds = time.Since(started).Seconds()
	if err != nil {
		return judged, cli.WithFileName(name, err)
	}
	if why := render.English(ops.WhyVacuous(model)); why != "" && result.Status == verdict.Holds {
		result.Status, result.Explanation = verdict.Unknown, i18n.Plain(why)
		for i := range result.Levels {
			result.Levels[i].Status = verdict.Unknown
		}
	}
	judged.Verdict, judged.Key, judged.Offender, judged.Explanation = result.Status, result.Key, result.OffendingID, render.English(result.Explanation)
	judged.Undecided, judged.Witness = append(judged.Undecided, result.Undecided...), result.Counterexample.IDs()
	for _, level := range result.Levels {
		judged.Levels = append(judged.Levels, judgedLevel{level.Level, level.Status, string(level.Anomaly), level.Counterexample.IDs(), render.English(level.Explanation)})
	}
	if flags.initial == "" && strings.HasSuffix(render.English(result.Explanation), "nobody wrote that") {
		l.Hint("%s: if the value was there before the history began, give it with --initial", name)
	}
	if flags.html == "" {
		return judged, nil
	}
	if result.Status != verdict.Violated {
		l.Hint("%s: no page is written, because no key is violated", name)
		return judged, nil
	}
	return judged, cli.CreateFile(flags.html, func(w io.Writer) error {
		return history.Visualize(w, ops, result, report.Faults)
	})
}

// printJudged shows the verdict on one file to people.
func (l *lab) printJudged(j *judgedFile) {
	fmt.Fprintf(l.Out, "%s: %s\n", l.Paint.ForStatus(j.Verdict, string(j.Verdict)), j.File)
	what := cli.Plural(j.Operations, "transaction")
	if len(j.Levels) == 0 {
		not := map[verdict.Status]string{verdict.Violated: "not ", verdict.Unknown: "not known to be "}
		what = not[j.Verdict] + j.promise + ", " + cli.Plural(j.Operations, "operation")
	}
	fmt.Fprintf(l.Out, "    %s on %s, format %s, judged in %.3f s\n", what, cli.Plural(j.Keys, "key"), j.Format, j.Seconds)
	for _, level := range j.Levels {
		if level.Anomaly != "" {
			level.Level += " (" + level.Anomaly + ")"
		}
		fmt.Fprintf(l.Out, "    %s: %s\n", l.Paint.ForStatus(level.Verdict, string(level.Verdict)), level.Level)
	}
	if j.Explanation != "" {
		cli.PrintParagraph(l.Out, "    ", "    ", j.Explanation)
	}
	if j.Open > 0 {
		l.Hint("%s: %d were invoked and never completed", j.File, j.Open)
	}
	if j.Shifted > 0 {
		l.Hint("%s: %d events had a time that did not increase; their order was kept", j.File, j.Shifted)
	}
	for _, u := range j.Unused {
		l.Hint("%s: the field %s has no meaning here, %d times", j.File, u.Field, u.Count)
	}
}
