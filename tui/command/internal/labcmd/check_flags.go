package labcmd

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/reference"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/hint"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/render"
	"quorumlab/tui/command/internal/cli"
)

// validateArgs returns a usage error if the flags of the model-checking command conflict, or if
// there is not exactly one argument. With --mutant all, which looks for every known deliberate bug,
// any number of protocols may be named.
func (f *checkFlags) validateArgs(cmd *cobra.Command, args []string) error {
	switch {
	case f.trace != "" && (f.trace == f.checkpoint || f.trace == f.resume):
		return cli.UsageError("", "--trace %s: that file holds the saved search", f.trace)
	case f.checkpoint != "" && !cli.IsRegularFile(f.checkpoint):
		return cli.UsageError("", "--checkpoint %s: expected a file that can be replaced", f.checkpoint)
	case f.scheduler != "" && f.walk.Walks == 0:
		return cli.UsageError("", "--walks 0: --walk needs at least one")
	case f.every <= 0:
		return cli.UsageError("", "--every %s: expected a time greater than 0, as 60s", f.every)
	}
	others := cli.OneArg("a model")(cmd, args)
	if f.mutant == allMutants {
		others = cli.RejectTogether(cmd, "mutant all", ": every mutant has its own bounds",
			"run", "set", "symmetry", "stop", "max-depth", "trace", "walk", "walks", "walk-steps", "walk-depth", "coverage", "checkpoint", "continue")
	}
	return cmp.Or(
		cli.RequireFlag(cmd, "checkpoint", "every"),
		cli.RejectTogether(cmd, "deep", ": select one model with --run instead", "run", "set", "mutant", "walk", "coverage", "checkpoint", "continue"),
		cli.RejectTogether(cmd, "walk", ": limit it with --walks and --walk-steps", "max-states", "max-depth"),
		cli.RejectTogether(cmd, "walk", "", "symmetry", "checkpoint", "continue"),
		others,
	)
}

// allModels returns the models that the model checker knows by name: one for each protocol
// implementation, and the built-in transcriptions of published specifications.
func (l *lab) allModels() ([]explore.Definition, error) {
	protocolModels, err := l.ProtocolModels("")
	return append(protocolModels, reference.All()...), err
}

// modelNames returns the names of all models that the model checker can be run on.
func (l *lab) modelNames() []string {
	all, _ := l.allModels() // findModel reports the error.
	return cli.Map(all, func(e explore.Definition) string { return e.Name })
}

// findModel returns the model checker's model with the given name. If mutant is not "", it names a
// deliberate bug to switch on in all nodes. findModel returns a usage error if there is no such
// model, or if the bug does not apply to it.
func (l *lab) findModel(name, mutant string) (*explore.Definition, error) {
	all, err := l.allModels()
	if mutant != "" {
		all, err = l.ProtocolModels(mutant)
	}
	at := slices.IndexFunc(all, func(e explore.Definition) bool { return e.Name == name })
	switch m, _ := l.Catalog.Mutant(mutant); {
	case err != nil:
		return nil, err
	case at >= 0 && m.Protocol != "" && m.Protocol != name:
		return nil, cli.UsageError("try `quorumlab check "+m.Protocol+" --mutant "+mutant+"`",
			"mutant %s belongs to %s, but the model is %s", mutant, m.Protocol, name)
	case at >= 0:
		if m.Check.SkipReason != "" {
			l.Hint("no model is known to reveal %s; `%s` finds it", mutant, cli.CommandLine("sweep", "--mutants", mutant))
		}
		return &all[at], nil
	case slices.Contains(l.modelNames(), name):
		return nil, cli.UsageError("", "%s is not a protocol, so it has no mutants", name)
	}
	return nil, cli.UsageError("see `quorumlab list models`", "no model %q; %s", name, hint.For(name, l.modelNames()))
}

// selectModels returns the models that `check` explores for the protocol with the given name, or nil if
// there is no such protocol or it has none. isDeep adds the larger ones, and is refused if there are none.
func (l *lab) selectModels(name string, isDeep bool) ([]protocols.CheckModel, error) {
	protocol, _ := l.Catalog.Lookup(name) // The name may be that of a scenario or a specification.
	switch {
	case !isDeep:
		return protocol.Lab.CheckModels, nil
	case len(protocol.Lab.DeepCheckModels) == 0:
		return nil, cli.UsageError("raise its bounds with --set", "--deep: %s has no larger models", name)
	}
	return protocol.Lab.AllCheckModels(), nil
}

// selectModel returns the model of a protocol, with options.Mutant planted. It gives options the situations
// and the settings of the model that options.Run names, with the values of --set laid over them.
func (l *lab) selectModel(protocol string, options *scenarios.CheckOptions) (*explore.Definition, error) {
	found, _ := l.Catalog.Lookup(protocol) // The name may be that of a specification.
	models, run := found.Lab.AllCheckModels(), options.Run
	if len(models) == 0 {
		return nil, cli.UsageError("", "--run %s: %s is not a scenario, and has no small models to choose from", run, protocol)
	}
	names := cli.Map(models, func(m protocols.CheckModel) string { return m.Name })
	at := slices.Index(names, run)
	if at < 0 {
		return nil, cli.UsageError(hint.For(run, names), "--run %s: %s has no model with that name", run, protocol)
	}
	settings := protocols.ParseSettings(models[at].Bounds)
	maps.Copy(settings, options.Settings)
	options.Settings, options.Situations = settings, models[at].Situations
	return l.ColdModel(protocol, options.Mutant)
}

// describesOneSearch reports whether a flag is set that makes sense only for a single model.
func (f *checkFlags) describesOneSearch() bool {
	return len(f.sets) > 0 || f.coverage || cmp.Or(f.run, f.mutant, f.scheduler, f.checkpoint, f.resume) != ""
}

// explainParameterError turns a *explore.ParameterError, which reports an invalid setting of a
// model, into a usage error that says what is allowed. The message begins with prefix, such as
// "--set ". Any other error is returned unchanged.
func explainParameterError(prefix string, err error) error {
	if wrong, ok := errors.AsType[*explore.ParameterError](err); ok {
		return cli.UsageError(wrong.Hint, "%s%s=%s: found %s, expected %s", prefix, wrong.Name, wrong.Value, wrong.Found, wrong.Expected)
	}
	return err
}

// options converts the flags of the command `check` into options for the model checker, except that
// it does not load a saved search to continue. It also sets the process's memory limit. It returns
// an error if a flag is invalid or an output file cannot be written.
func (f *checkFlags) options() (scenarios.CheckOptions, error) {
	f.walk.Scheduler = explore.Scheduler(f.scheduler)
	settings, err := parseSettings(f.sets)
	err = cmp.Or(err, f.limitMemory(), cli.CheckWritable(f.trace), cli.CheckWritable(f.checkpoint))
	options := scenarios.CheckOptions{
		Run: f.run, Mutant: f.mutant, Settings: settings, Search: f.Options, Walk: f.walk, CheckpointInterval: f.every,
	}
	if f.checkpoint != "" {
		options.SaveCheckpoint = func(write func(io.Writer) error) error { return cli.ReplaceFile(f.checkpoint, write) }
	}
	return options, err
}

// isModelName reports whether name, the argument of the command `check`, is to be treated as the
// name of a model and not of a scenario. A file path is always a scenario. A name that both a model
// and a built-in scenario have, or that neither has, counts as a model.
func (l *lab) isModelName(name string) bool {
	return !isPath(name) && (slices.Contains(l.modelNames(), name) || !slices.Contains(l.BuiltinNames(), name))
}

// loadCheckedScenario loads the named scenario for the command `check`. settings holds the values of
// --set. Those that override fields of the scenario, rather than bounds of the search, are applied
// and deleted from settings.
func (l *lab) loadCheckedScenario(name string, f *checkFlags, settings map[string]string) (*spec.Scenario, error) {
	var paths scenarioFlags
	var misspelled error // It replaces the parser's error, which knows only the keys of a scenario.
	names := runner.CheckSettingNames()
	for _, argument := range f.sets {
		if parameter, _, _ := strings.Cut(argument, "="); !slices.Contains(names, parameter) {
			if nearest := hint.Nearest(parameter, names); nearest != "" {
				misspelled = cli.UsageError(fmt.Sprintf("did you mean %q?", nearest), "--set %s: %q is neither a bound of the search nor a key of the scenario", argument, parameter)
			}
			paths.sets = append(paths.sets, argument)
			delete(settings, parameter)
		}
	}
	scenario, err := l.loadScenario(name, &paths)
	if err != nil {
		return nil, cmp.Or(misspelled, err)
	}
	at, err := runner.RunIndex(scenario, f.run)
	if err != nil {
		return nil, err
	}
	if names := runNames(scenario); f.run == "" && len(names) > 1 {
		l.Hint("%s", l.Text(i18n.New("command.check.selected-run", "Run", strconv.Quote(names[0]), "Others", i18n.Or(cli.Map(names[1:], strconv.Quote)...))))
	}
	run := scenario.Runs[at]
	if err := refuseUnplayedExpectations(scenario.Runs, []spec.Run{run}); err != nil {
		return nil, err
	}
	for _, unchecked := range l.UncheckedByExploration(run) {
		if slices.Contains(run.Required, unchecked.Expectation) {
			return nil, cli.UsageError(render.English(unchecked.Reason), "--set expects %q, which the model checker cannot check", unchecked.Expectation)
		}
	}
	return scenario, nil
}

// parseSettings parses the values of --set, each of the form name=value, into a map.
func parseSettings(sets []string) (map[string]string, error) {
	set := map[string]string{}
	for _, argument := range sets {
		parameter, value, ok := strings.Cut(argument, "=")
		if !ok {
			return nil, cli.UsageError("for example --set rms=3", "--set %q: expected parameter=value", argument)
		}
		set[parameter] = value
	}
	return set, nil
}

// The memory that `check` needs apart from the tables of a search, in bytes, as measured on Linux.
const (
	// programMemory is the resident part of the executable, which the Go runtime does not count.
	programMemory = 48e6
	// baseMemory also includes the runtime's own data, the catalogue and the translations.
	baseMemory = 72e6
)

// limitMemory keeps the process within the value of --memory, or by default within the free memory. Of
// what the program does not need itself, the search's tables get two thirds. The rest is for
// fragmentation, for the copy of a table that grows, and for garbage, which Go's soft limit bounds.
func (f *checkFlags) limitMemory() (err error) {
	limit := freeMemory()
	if f.memory != "" {
		if limit, err = parseSize(f.memory); err != nil {
			return err
		}
		if limit <= baseMemory {
			return cli.UsageError("", "--memory %s: expected more than the %.0fMB that the program needs without a search", f.memory, baseMemory/1e6)
		}
	}
	if limit == 0 {
		return nil
	}
	limit = max(limit, baseMemory)
	f.MaxMemory = 1 + (limit-baseMemory)/3*2
	if f.memory != "" || os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(int64(limit - programMemory))
	}
	return nil
}

// parseMemoryFlag returns the number of bytes that the flag --memory allows. Without the flag, that
// is three quarters of the free memory.
func parseMemoryFlag(text string) (uint64, error) {
	if text == "" {
		return freeMemory() / 4 * 3, nil
	}
	return parseSize(text)
}

// freeMemory returns the available memory in bytes, or 0 if the system has no /proc/meminfo.
func freeMemory() uint64 {
	text, _ := os.ReadFile("/proc/meminfo")
	_, rest, _ := strings.Cut(string(text), "MemAvailable:")
	var kibibytes uint64
	fmt.Sscan(rest, &kibibytes)
	return kibibytes << 10
}

// parseSize parses a number of bytes with an optional unit. Units such as M and MB are powers of
// 1000, and those such as MiB are powers of 1024.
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
	return 0, cli.UsageError("for example --memory 2GB", "--memory %q: expected a size", text)
}
