package labcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/checker/history"
	"quorumlab/checker/history/historyfile"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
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

// newLinearize returns the command `linearize`, which checks recorded histories of client
// operations for linearizability or transaction isolation.
func newLinearize(l *lab) *cobra.Command {
	var flags linearizeFlags
	cmd := &cobra.Command{
		Use:   "linearize [--model MODEL] FILE... | LINE...",
		Short: "Check recorded histories for linearizability or transaction isolation",
		Long: "Linearize checks histories of client operations.\n\n" + notationHelp +
			"Linearize also reads the output of `run --history`,\n" +
			"Jepsen's history.edn, history.txt and jepsen.log, and the same events in elle-cli's JSON.\n" +
			"It recognizes the format by the content, which gzip or bzip2 may have compressed:\n\n" +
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
		Example: "  quorumlab linearize 'C1: |--Wx1--|' 'C2:           |--Rx0--|'\n" +
			"  quorumlab linearize --model cas --initial 0 store/latest/history.edn\n" +
			"  quorumlab linearize --model kv --timeout 1m --html page.html history.jsonl\n" +
			"  quorumlab linearize --model append --level serializable store/latest/history.edn",
		Args: cli.MinArgs(1, "a history"),
		RunE: func(cmd *cobra.Command, args []string) error { return l.linearize(cmd.Context(), args, flags) },
	}
	f := cmd.Flags()
	f.StringVarP(&flags.model, "model", "m", "", "the data type to check against: "+strings.Join(modelNames(), ", ")+"; default: a guess")
	f.StringVar(&flags.initial, "initial", "", "the initial `value` of all keys, or a list KEY=VALUE,...")
	f.StringVar(&flags.order, "order", orderRealTime, "which `order` to trust: real-time, or session if clocks were skewed")
	f.StringVar(&flags.html, "html", "", "write a page with the short history, or with the violated key of a long one, opened at the violation, to a `file`")
	cli.CountFlag(cmd, &flags.steps, "steps", history.DefaultMaxSteps, 1, math.MaxInt, "maximum number of search steps per key")
	f.DurationVar(&flags.timeout, "timeout", 0, "time limit for each file; 0: none")
	f.StringVar(&flags.memory, "memory", "", "maximum memory, a `size` such as 512MB or 4GB; without it, most of what is free")
	f.Func("level", "the isolation `level` that transactions must have; default: the strictest", flags.addLevels)
	cli.CompleteFlag(cmd, "model", historyfile.ModelNames)
	cli.RestrictFlag(cmd, "order", "order", func() []string { return []string{orderRealTime, orderSession} })
	cli.CompleteFlag(cmd, "level", labcli.LevelNames)
	f.StringSliceVar(&flags.allow, "allow", nil, "`anomalies` that do not violate the level, such as G2-item")
	f.StringSliceVar(&flags.forbid, "forbid", nil, "further `anomalies` that violate the level, such as lost-update")
	f.StringVar(&flags.picture, "svg", "", "draw a short history of registers, or the cycle of transactions that violates the level, in an .svg `file`")
	f.StringVar(&flags.excerpt, "counterexample", "", "write the transactions that violate the level to a `file`: .edn for Elle, or .jsonl")
	f.BoolVar(&l.Verbose, "verbose", false, "list the verdict on every isolation level")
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
	set.FuncP("consistency-models", "c", "elle-cli's name for --level; both take several `levels`, separated by commas", func(names string) error {
		return f.addLevels(strings.Join(cli.Map(strings.Split(names, ","), history.ElleLevelName), ","))
	})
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
	case (len(f.allow)+len(f.forbid) > 0 || f.excerpt != "") && !model.ChecksIsolation():
		return cli.UsageError("", "--allow, --forbid and --counterexample apply to transactions, not to the model %s", model.Name)
	case f.picture != "" && !model.ChecksIsolation() && (!model.ChecksLinearizability() || sessionOrder):
		return cli.UsageError("", "--svg draws transactions, or registers in real time; it does not apply to the model %s here", model.Name)
	}
	return nil
}

// linearize checks the histories in the named files for linearizability or transaction isolation,
// and prints each result. A file that cannot be read does not stop the others from being checked,
// but makes the command exit with the code for invalid input.
func (l *lab) linearize(ctx context.Context, names []string, flags linearizeFlags) error {
	typed, err := typedHistory(names)
	if err != nil {
		return err
	} else if typed != "" {
		names = []string{l.Text(i18n.New("command.linearize.typed"))}
	}
	options, err := flags.checkOptions(names)
	if err != nil {
		return err
	}
	limits := labcli.Limits{Timeout: flags.timeout}
	if limits.MemoryMax, err = parseMemoryFlag(flags.memory); err != nil {
		return err
	}
	var files []fileSummary
	var inputErr error
	for _, name := range names {
		started := time.Now()
		result, limit, err := l.checkHistoryFile(ctx, name, typed, options, limits)
		file := summarizeFile(name, flags.order, &result, time.Since(started))
		if file.Limit = limit; err == nil {
			l.reportHistoryResult(&file, &result, flags, limits)
			err = l.writePictures(ctx, &file, &result, &flags, remainingLimits(limits, started))
			err = cmp.Or(err, l.writeExcerpt(name, &result, flags.excerpt))
		}
		if err != nil {
			inputErr, file.Error = cli.ExitWith(cli.ExitUsage), err.Error()
			labcli.PrintError(l.Streams, err)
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
