package command

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/checker/workloads"
	"quorumlab/scenarios"
	"quorumlab/scenarios/language"
	"quorumlab/sim"
)

// played is how a scenario is played: the flags that several verbs have.
type played struct {
	seed    uint64
	sets    []string
	mutant  string
	refine  bool
	lang    string
	foreign foreignFlags
}

// add adds all but --refine.
func (p *played) add(l *lab, cmd *cobra.Command) {
	cmd.Flags().Uint64Var(&p.seed, "seed", 1, "the `seed` of everything random")
	cmd.Flags().StringArrayVar(&p.sets, "set", nil, "set a value of the scenario, as `path=value`; may be repeated")
	cmd.Flags().StringVar(&p.mutant, "mutant", "", "run every node with a known `error`")
	completeFlag(cmd, "mutant", l.mutantNames)
	languageFlag(cmd, &p.lang)
}

// arguments returns the arguments that play it the same way again, except for the seed.
func (p *played) arguments() []string {
	args := p.foreign.arguments()
	for _, set := range p.sets {
		args = append(args, "--set", set)
	}
	if p.mutant != "" {
		args = append(args, "--mutant", p.mutant)
	}
	if p.refine {
		args = append(args, "--refine")
	}
	if p.lang != "" && p.lang != scenarios.English { // verbs without the flag have ""
		args = append(args, "--lang", p.lang)
	}
	return args
}

// runFlags are the flags of `run`.
type runFlags struct {
	played
	run     string
	trace   string
	history string
	save    bool
	json    bool
}

// newRun makes `run`: one simulation, and its verdicts against what the
// scenario expects.
func newRun(l *lab) *cobra.Command {
	var flags runFlags
	cmd := &cobra.Command{
		Use:   "run SCENARIO|FILE.yaml",
		Short: "Run a scenario with one seed, and judge it against what it expects",
		Long: "Run executes all runs of a scenario with one seed, tells the story of each, and judges\n" +
			"it against the scenario's `expect`. The scenario is a shipped one (`quorumlab list\n" +
			"scenarios`) or a file.\n\n" + foreignHelp + exitCodes,
		Example: "  quorumlab run cap-partition\n" +
			"  quorumlab run paused-owners --run curator\n" +
			"  quorumlab run zab-partition --seed 7 --trace zab.trace.jsonl\n" +
			"  quorumlab run my.yaml --set cluster.nodes=5 --json\n" +
			"  quorumlab run --node node.wasm --workload broadcast --faults partition",
		Args:              flags.foreign.or(exactlyOne("a scenario")),
		ValidArgsFunction: complete(l.Names),
		RunE: func(cmd *cobra.Command, args []string) error {
			return l.run(cmd.Context(), strings.Join(args, ""), flags)
		},
	}
	flags.add(l, cmd)
	flags.foreign.add(cmd, noFaults)
	f := cmd.Flags()
	f.StringVar(&flags.run, "run", "", "execute only this `run` of the scenario")
	f.BoolVar(&flags.refine, "refine", false, "check every step of Zab against the specification, zab-spec")
	f.StringVar(&flags.trace, "trace", "", "write the trace to a `file`")
	f.StringVar(&flags.history, "history", "", "write what the clients saw to a `file`, for linearize")
	f.BoolVar(&flags.save, "save", false, "keep trace, histories and report in runs/SCENARIO/TIME-seedN, and point the link latest to it")
	f.BoolVar(&flags.json, "json", false, "print one JSON object")
	return cmd
}

func (l *lab) run(ctx context.Context, argument string, flags runFlags) error {
	scenario, err := l.single(argument, &flags.played)
	if err != nil {
		return err
	}
	if scenario, err = scenarios.Translate(scenario, flags.lang); err != nil {
		return err
	}
	last, folder := again(argument, &flags.played), ""
	if flags.run != "" {
		at, err := runIndex(scenario, flags.run)
		if err != nil {
			return err
		}
		one := *scenario
		one.Runs = one.Runs[at : at+1]
		scenario, last = &one, last+" --run "+flags.run
	}
	l.phrases = scenarios.Phrases(flags.lang)
	if flags.refine {
		if err := scenarios.Refinable(scenario); err != nil {
			return err
		}
	}
	if flags.save {
		if folder, err = saved(scenario.Name, &flags); err != nil {
			return err
		}
	}
	report, err := l.record(ctx, scenario, scenarios.Options{Seed: flags.seed, Mutant: flags.mutant, Cost: true, Refine: flags.refine}, flags.trace)
	if err != nil && (report == nil || ctx.Err() == nil) {
		return err
	}
	if flags.history != "" && ctx.Err() == nil {
		if err := writeHistories(flags.history, report); err != nil {
			return err
		}
		if p := scenario.Runs[0].Program; p != nil && p.Workload != workloads.Registers {
			l.hint("a history holds only the operations of lin-kv; the requests of %s are in the trace", p.Workload)
		}
	}
	if folder != "" {
		if err := saveReport(folder, report); err != nil {
			return err
		}
		l.hint("saved in %s", folder)
	}
	if flags.trace != "" && ctx.Err() == nil && !l.native {
		last = commandLine("replay", flags.trace)
	}
	l.show(flags.json, report, func() {
		l.printReport(scenario, report)
		fmt.Fprintln(l.out, last)
	})
	if flags.json && !report.Held() {
		l.hint("%s", last)
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return finished(reportCode(report))
}

// again returns the command that repeats the run.
func again(argument string, p *played) string {
	return commandLine(append(verbWith("run", argument, "--seed", strconv.FormatUint(p.seed, 10)), p.arguments()...)...)
}

// verbWith returns a verb with its scenario, unless --node stands for that, and some flags.
func verbWith(verb, scenario string, flags ...string) []string {
	if scenario == "" {
		return append([]string{verb}, flags...)
	}
	return append([]string{verb, scenario}, flags...)
}

// record runs a scenario and writes its trace to a file, if one is named.
func (l *lab) record(ctx context.Context, scenario *language.Scenario, options scenarios.Options, file string) (report *scenarios.Report, err error) {
	if file == "" {
		return l.Run(ctx, scenario, options)
	}
	err = create(file, func(w io.Writer) (err error) {
		options.Trace = w
		report, err = l.Run(ctx, scenario, options)
		return err
	})
	return report, err
}

// reportCode returns the code to exit with after a report.
func reportCode(report *scenarios.Report) int {
	for _, result := range report.Runs {
		if failure, ok := errors.AsType[*sim.Failure](result.Failure); ok && !failure.Deterministic {
			return exitInternal
		}
	}
	switch {
	case !report.Held():
		return exitViolated
	case report.Inconclusive():
		return exitInconclusive
	}
	return exitHeld
}

// writeHistories writes the history of each run: to the file itself if there is only one,
// else to one file per run, with its name before the extension.
func writeHistories(file string, report *scenarios.Report) error {
	for i := range report.Runs {
		name := file
		if len(report.Runs) > 1 {
			name = beside(file, "."+report.Runs[i].Run.Name)
		}
		if err := writeHistory(name, &report.Runs[i]); err != nil {
			return err
		}
	}
	return nil
}

func writeHistory(name string, result *scenarios.Result) error {
	return result.WriteHistory(create, name, beside(name, ".transactions"))
}

// languageFlag adds the flag that says in which language a scenario tells its story.
func languageFlag(cmd *cobra.Command, lang *string) {
	cmd.Flags().StringVar(lang, "lang", scenarios.English,
		"the `language` of narration, titles, verdicts and keys: "+strings.Join(scenarios.Languages(), " or ")+"; what is not translated appears in English")
	choices(cmd, "lang", "language", scenarios.Languages)
}

// translate translates a report's stories into a language.
func translate(report *scenarios.Report, lang string) error {
	t, err := scenarios.Translation(report.Scenario, lang)
	if err != nil {
		return err
	}
	for i := range report.Runs {
		story := report.Runs[i].Story
		for k := range story {
			if line := &story[k]; line.Kind == scenarios.Says || line.Kind == scenarios.Asks {
				line.Text, line.Answer = t.Line(line.Text), t.Line(line.Answer)
			}
		}
	}
	return nil
}

// saveRoot is the folder below which --save puts results.
const saveRoot = "runs"

// saved creates the folder runs/SCENARIO/TIME-seedN for what --save keeps, and points the
// file flags that are still unset at files in it.
func saved(scenario string, flags *runFlags) (folder string, err error) {
	stamp := fmt.Sprintf("%s-seed%d", time.Now().UTC().Format("20060102T150405.000Z"), flags.seed)
	folder = filepath.Join(saveRoot, scenario, stamp)
	if err := os.MkdirAll(folder, 0o777); err != nil {
		return "", fileError(folder, err)
	}
	if flags.trace == "" {
		flags.trace = filepath.Join(folder, "run"+traceExtension)
	}
	if flags.history == "" {
		flags.history = filepath.Join(folder, historyName)
	}
	return folder, nil
}

// saveReport writes the report next to the trace and the history, and points the link
// `latest` at the folder.
func saveReport(folder string, report *scenarios.Report) error {
	err := create(filepath.Join(folder, "report.json"), func(w io.Writer) error {
		encoder := json.NewEncoder(w)
		encoder.SetIndent("", "  ")
		return encoder.Encode(report)
	})
	if err != nil {
		return err
	}
	link := filepath.Join(filepath.Dir(folder), "latest")
	if err := os.Remove(link); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fileError(link, err)
	}
	if err := os.Symlink(filepath.Base(folder), link); err != nil {
		return fileError(link, err)
	}
	return nil
}
