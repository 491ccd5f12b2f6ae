package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/reference"
	"quorumlab/checker/explore/world"
	"quorumlab/protocols/hint"
	"quorumlab/scenarios"
	"quorumlab/scenarios/language"
)

// checkFlags are the flags of `check`.
type checkFlags struct {
	explore.Options
	walk      explore.WalkOptions
	sets      []string
	run       string
	mutant    string
	por       string
	dfs       bool
	memory    string
	trace     string
	scheduler string
	coverage  bool
	json      bool

	checkpoint, resume string
	every              time.Duration
}

// newCheck makes `check`: a model explored exhaustively.
func newCheck(l *lab) *cobra.Command {
	var flags checkFlags
	cmd := &cobra.Command{
		Use:   "check MODEL|SCENARIO|FILE.yaml",
		Short: "Explore every reachable state of a model, or around a scenario, and judge its properties",
		Long: "Check explores a model breadth first: every state that can be reached within the bounds,\n" +
			"each once. It reports how many states were generated (including initial ones and\n" +
			"duplicates), how many are distinct, and how deep they lie (the initial ones at depth 1),\n" +
			"and gives a verdict for each property, with a shortest run that violates or reaches it.\n" +
			"What holds, holds for the printed parameters and no others. `list models` shows what\n" +
			"there is to check.\n\n" +
			"Given a scenario, check plays it as written up to the first fault (--set from=TIME).\n" +
			"From there on, each of its faults may come at any time and at any node, and the first\n" +
			"operations of its clients meet every order of events. The bounds are printed, and --set\n" +
			"changes them, or the scenario. The result is judged against what the scenario expects.\n" +
			"Convergence, lost writes, waits, availability and whatever else needs time are judged\n" +
			"on endings: from each quiet state, the rest of the scenario is simulated and judged as a run.\n\n" +
			"With --mutant all it looks for every mutant, or for those of the named protocols, each\n" +
			"in its own world, and also explores that world without the mutant.\n\n" + exitCodes,
		Example: "  quorumlab check twophase --set rms=7\n" +
			"  quorumlab check cap-partition --run figure-3-answer\n" +
			"  quorumlab check register-paxos --set clients=3 --workers 2 --json\n" +
			"  quorumlab check paxoscommit-spec --symmetry --coverage\n" +
			"  quorumlab check --mutant all paxos zab",
		Args:              checkArguments(&flags),
		ValidArgsFunction: complete(func() []string { return append(l.checkedNames(), l.Names()...) }),
		RunE: func(cmd *cobra.Command, args []string) error {
			if flags.mutant == zooAll {
				return l.zoo(cmd.Context(), args, flags)
			}
			return l.check(cmd.Context(), args[0], flags)
		},
	}
	f := cmd.Flags()
	f.StringArrayVar(&flags.sets, "set", nil, "set a `parameter=value` of the model, or a path=value of the scenario")
	f.StringVar(&flags.run, "run", "", "explore this `run` of the scenario instead of the first")
	f.StringVar(&flags.mutant, "mutant", "", "wrap all nodes in a `mutant`, and explore a world that shows it; all: each in turn")
	f.BoolVar(&flags.Symmetry, "symmetry", false, "treat states that differ only by swapping equivalent parts as one (symmetry reduction)")
	f.StringVar(&flags.por, "por", "", "skip orders of steps that make no difference (partial-order reduction), by persistent sets, sleep sets or, without a `way`, both; the runs shown may not be the shortest")
	f.Lookup("por").NoOptDefVal = porBoth
	f.BoolVar(&flags.Stop, "stop", false, "stop after the level, or the walk, that has the first violation")
	f.BoolVar(&flags.dfs, "dfs", false, "search depth first: needs less memory, but only one worker, and the runs shown are not the shortest")
	f.BoolVar(&flags.Wide, "wide", false, "use fingerprints of 128 bits instead of 64")
	f.BoolVar(&flags.Audit, "audit", false, "keep whole states and prove that no two share a fingerprint (for small models)")
	countFlag(cmd, &flags.Workers, "workers", runtime.GOMAXPROCS(0), 1, jobsMax, "number of cores to use")
	f.Uint64Var(&flags.StatesMax, "max-states", 0, "maximum number of distinct states; 0: unlimited")
	countFlag(cmd, &flags.DepthMax, "max-depth", 0, 0, math.MaxInt, "maximum depth; 0: unlimited")
	f.StringVar(&flags.memory, "memory", "", "maximum memory, a `size` such as 512MB or 4GB; without it, most of what is free")
	f.Uint64Var(&flags.Seed, "seed", 0, "selects the fingerprint function")
	f.BoolVar(&flags.coverage, "coverage", false, "report how often each kind of step was taken, and which never")
	f.StringVar(&flags.scheduler, "walk", "", "take random walks instead, with a `scheduler`: "+strings.Join(explore.Schedulers(), ", "))
	countFlag(cmd, &flags.walk.Walks, "walks", 1000, 1, math.MaxInt, "number of walks")
	countFlag(cmd, &flags.walk.StepsMax, "walk-steps", 200, 1, math.MaxInt, "maximum number of steps in a walk")
	countFlag(cmd, &flags.walk.Depth, "walk-depth", 3, 1, math.MaxInt, "depth of the bugs that pct looks for, or number of delays for delay")
	f.StringVar(&flags.trace, "trace", "", "write the first run that violates a property to a `file`, for replay")
	f.StringVar(&flags.checkpoint, "checkpoint", "", "save the search to a `file` regularly, and when it stops at a bound or is interrupted")
	f.DurationVar(&flags.every, "every", time.Minute, "how often --checkpoint saves it")
	f.StringVar(&flags.resume, "continue", "", "continue a search that --checkpoint saved in a `file`")
	f.BoolVar(&flags.json, "json", false, "print one JSON object")
	choices(cmd, "por", "way", porWays)
	completeFlag(cmd, "mutant", l.mutantNames)
	choices(cmd, "walk", "scheduler", explore.Schedulers)
	return cmd
}

// checked lists what there is to check: the protocols, perhaps as a mutant, and
// the reference models.
func (l *lab) checked(mutant string) ([]explore.Entry, error) {
	worlds, err := l.Worlds(mutant)
	if err != nil {
		return nil, err
	}
	if mutant != "" {
		return worlds, nil
	}
	return append(worlds, reference.All()...), nil
}

func (l *lab) checkedNames() []string {
	all, err := l.checked("")
	if err != nil {
		return nil
	}
	return mapped(all, func(e explore.Entry) string { return e.Name })
}

// checkedEntry finds one by name, nil if there is none.
func (l *lab) checkedEntry(name, mutant string) (*explore.Entry, error) {
	all, err := l.checked(mutant)
	if err != nil {
		return nil, usage("", "%v", err)
	}
	at := slices.IndexFunc(all, func(e explore.Entry) bool { return e.Name == name })
	switch {
	case at >= 0 && mutant != "":
		return &all[at], l.ofAnother(mutant, name)
	case at >= 0:
		return &all[at], nil
	case mutant != "" && slices.Contains(l.checkedNames(), name):
		return nil, usage("", "%s is not a protocol, so it has no mutants", name)
	}
	return nil, usage("see `quorumlab list models`", "no model %q; %s", name, hint.For(name, l.checkedNames()))
}

// subject returns what to explore: a model or, if no model has the name, the states around
// a run of a scenario. set holds the parameters that the flags set.
func (f *checkFlags) subject(l *lab, name string) (entry *explore.Entry, run *language.Run, set map[string]string, err error) {
	if set, err = parameters(f.sets); err != nil {
		return nil, nil, nil, err
	}
	if !isPath(name) && (slices.Contains(l.checkedNames(), name) || !slices.Contains(l.Names(), name)) {
		if f.run != "" {
			return nil, nil, nil, usage("", "--run %s: %s is not a scenario, so it has no runs", f.run, name)
		}
		entry, err = l.checkedEntry(name, f.mutant)
		return entry, nil, set, err
	}
	var paths []string // into the scenario
	for _, argument := range f.sets {
		if parameter, _, _ := strings.Cut(argument, "="); !scenarios.IsBound(parameter) {
			paths = append(paths, argument)
			delete(set, parameter)
		}
	}
	scenario, err := l.scenario(name, paths...)
	if err != nil {
		return nil, nil, nil, err
	}
	names := runNames(scenario)
	at, err := runIndex(scenario, f.run)
	if err != nil {
		return nil, nil, nil, err
	}
	if f.run == "" && len(names) > 1 {
		l.hint("this is the run %s, but --run names another: %s", names[0], strings.Join(names[1:], ", "))
	}
	if from, given := set["from"]; given { // of the faults before it no bound is made
		if scenario.Runs[at].Check == nil {
			scenario.Runs[at].Check = map[string]string{}
		}
		scenario.Runs[at].Check["from"] = from
	}
	entry, err = l.Around(scenario, &scenario.Runs[at], f.mutant)
	if err != nil {
		return nil, nil, nil, usage("", "%v", err)
	}
	return entry, &scenario.Runs[at], set, nil
}

// checking is a check at work.
type checking struct {
	lab    *scenarios.Lab
	name   string
	run    *language.Run // nil: it is no scenario that is explored around
	model  explore.Model
	values explore.Values
	flags  checkFlags
}

func (l *lab) check(ctx context.Context, name string, flags checkFlags) error {
	c, err := flags.parse(l, name)
	if err != nil {
		return err
	}
	options := c.flags.Options
	if flags.checkpoint != "" || flags.resume != "" {
		options.Checkpoint = c.checkpointing()
	}
	line := newProgress(l.streams)
	started := time.Now()
	line.last = started // what is quick needs no progress
	options.Progress = func(p explore.Progress) {
		line.update(func() string { return exploreProgress(p, time.Since(started)) })
	}
	flags.walk.Progress = func(walks int, steps uint64) {
		line.update(func() string { return fmt.Sprintf("%s walks, %s steps", grouped(uint64(walks)), grouped(steps)) })
	}
	var result *explore.Result
	switch {
	case flags.scheduler != "":
		flags.walk.Scheduler, flags.walk.Seed = explore.Scheduler(flags.scheduler), flags.Seed
		flags.walk.Stop, flags.walk.MemoryMax = flags.Stop, options.MemoryMax
		result, err = explore.Walk(ctx, c.model, flags.walk)
	case flags.dfs:
		c.flags.Workers = 1
		result, err = explore.RunDepthFirst(ctx, c.model, options)
	case flags.resume != "":
		result, err = c.goOn(ctx, options)
	default:
		result, err = explore.Run(ctx, c.model, options)
	}
	line.clear()
	switch {
	case errors.Is(err, explore.ErrIndivisible):
		return usage("what has steps has it", "--por: %s has no steps to put in order", name)
	case errors.Is(err, explore.ErrAsymmetric):
		return usage("possible for tcommit, twophase, paxos-spec, paxoscommit-spec and zab-spec", "--symmetry: %s has no equivalent parts to swap", name)
	case err != nil:
		return usage("", "%s: %v", name, err)
	}
	if err := scenarios.Remake(c.model, result); err != nil {
		return internal(err)
	}
	c.warnUnset(l)
	// Write the trace first: the reader of our output may exit, which ends this process.
	kept, err := c.keep(l, result)
	report := c.report(result)
	l.show(flags.json, report, func() { c.print(l, result, report) })
	switch {
	case err != nil:
		return err
	case kept && !flags.json:
		fmt.Fprintln(l.out, commandLine("replay", flags.trace))
	}
	if result.Bound == explore.Interrupted {
		return ctx.Err()
	}
	return finished(c.code(result))
}

// warnUnset warns that no timer has the name given for the timers allowed to fire.
func (c *checking) warnUnset(l *lab) {
	for only := range strings.SplitSeq(c.values["fires"], ",") {
		if w, ok := c.model.(*world.Model); ok && only != "" && !slices.Contains(w.Timers(), only) {
			l.hint("fires=%s: no timer with that name was set; %s", only, hint.For(only, w.Timers()))
		}
	}
}

// code returns the code to exit with.
func (c *checking) code(r *explore.Result) int {
	if c.run != nil {
		code := reportCode(&scenarios.Report{Verdicts: c.judge(r)})
		if code == exitHeld && scenarios.Unplayed(c.run, c.values["from"]) != nil {
			return exitInconclusive
		}
		return code
	}
	switch {
	case r.Broken():
		return exitViolated
	case !r.Complete():
		return exitInconclusive
	}
	return exitHeld
}

// exploreProgress is the progress line of a search. It fits on a terminal of 80 columns.
func exploreProgress(p explore.Progress, elapsed time.Duration) string {
	rate := uint64(float64(p.Generated) / max(elapsed.Seconds(), 1e-3))
	return fmt.Sprintf("%s states, %s distinct, depth %d, %s to expand, %s/s, %sB, %s",
		short(p.Generated), short(p.Distinct), p.Depth, short(p.Frontier), short(rate), short(p.Bytes), elapsed.Round(time.Second))
}

// short shows a number by its first two or three digits, as 1.2M.
func short(n uint64) string {
	x := float64(n)
	for _, unit := range []string{"", "k", "M", "G"} {
		switch {
		case x < 9.95 && unit != "":
			return fmt.Sprintf("%.1f%s", x, unit)
		case x < 999.5:
			return fmt.Sprintf("%.0f%s", x, unit)
		}
		x /= 1000
	}
	return fmt.Sprintf("%.0fT", x)
}

// parse checks the flags, completes the options, and makes the model.
func (f checkFlags) parse(l *lab, name string) (*checking, error) {
	entry, run, set, err := f.subject(l, name)
	if err != nil {
		return nil, err
	}
	f.PartialOrder, f.Awake, f.Insistent = f.por != "", f.por == porPersistent, f.por == porSleep
	if run != nil && f.StatesMax == 0 {
		f.StatesMax = aroundStatesMax
	}
	if err := cmp.Or(f.together(), f.limitMemory(), writes(f.trace), writes(f.checkpoint)); err != nil {
		return nil, err
	}
	model, values, err := entry.Make(set)
	if err != nil {
		return nil, wrongModel("--set", err)
	}
	return &checking{lab: l.Lab, name: entry.Name, run: run, model: model, values: values, flags: f}, nil
}

// aroundStatesMax bounds the states around a scenario, unless --max-states does: a
// scenario's bounds were not chosen to make the search end soon.
const aroundStatesMax = 5_000_000

// parameters reads values in the format of --set.
func parameters(sets []string) (map[string]string, error) {
	set := map[string]string{}
	for _, argument := range sets {
		parameter, value, ok := strings.Cut(argument, "=")
		if !ok {
			return nil, usage("for example --set rms=3", "--set %q: expected parameter=value", argument)
		}
		set[parameter] = value
	}
	return set, nil
}

// limitMemory sets the memory limit, and makes the garbage collector keep to it. Tables
// grow in place, so there is little garbage: collecting more often would take time and gain
// next to nothing.
func (f *checkFlags) limitMemory() (err error) {
	if f.MemoryMax = freeMemory() / 4 * 3; f.memory != "" {
		f.MemoryMax, err = parseSize(f.memory)
	}
	if f.MemoryMax > 0 && os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(int64(f.MemoryMax + f.MemoryMax/3))
	}
	return err
}

// freeMemory returns how much memory is available, 0 if the system does not say.
func freeMemory() uint64 {
	text, _ := os.ReadFile("/proc/meminfo")
	_, rest, _ := strings.Cut(string(text), "MemAvailable:")
	var kibibytes uint64
	fmt.Sscan(rest, &kibibytes)
	return kibibytes << 10
}

// parseSize reads a number of bytes, with a unit of 1000 (MB, M) or 1024 (MiB) or without.
func parseSize(text string) (uint64, error) {
	upper := strings.ToUpper(text)
	for power, letter := range []string{"", "K", "M", "G", "T"} {
		for suffix, unit := range map[string]float64{letter: 1000, letter + "B": 1000, letter + "IB": 1024} {
			number, has := strings.CutSuffix(upper, suffix)
			n, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
			if size := n * math.Pow(unit, float64(power)); has && err == nil && size >= 1 && size < 1e18 {
				return uint64(size), nil
			}
		}
	}
	return 0, usage("for example --memory 2GB", "--memory %q: expected a size", text)
}
