package labcmd

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"quorumlab/checker/explore/modeldef"
	"quorumlab/checker/explore/reference"
	"quorumlab/protocols/hint"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/render"
	"quorumlab/tui/command/internal/cli"
)

// together checks that the flags make sense together, and that the arguments are one model; with
// --mutant all they are any number of protocols.
func (f *checkFlags) together(cmd *cobra.Command, args []string) error {
	switch {
	case f.por == porBoth && len(args) > 1 && slices.Contains(porWays(), args[len(args)-1]):
		return cli.UsageError("write --por="+args[len(args)-1], "--por and %s: a way is not an argument of its own", args[len(args)-1])
	case f.trace != "" && (f.trace == f.checkpoint || f.trace == f.resume):
		return cli.UsageError("", "--trace %s: that file holds the saved search", f.trace)
	case f.checkpoint != "" && !cli.IsRegularFile(f.checkpoint):
		return cli.UsageError("", "--checkpoint %s: expected a file that can be replaced", f.checkpoint)
	case f.every <= 0:
		return cli.UsageError("", "--every %s: expected a time greater than 0, as 60s", f.every)
	}
	others := cli.OneArg("a model")(cmd, args)
	if f.mutant == zooAll {
		others = cli.RejectTogether(cmd, "mutant all", ": every mutant has its own world",
			"set", "symmetry", "por", "stop", "dfs", "audit", "max-depth", "trace", "walk", "coverage", "checkpoint", "continue")
	}
	return cmp.Or(
		cli.RequireFlag(cmd, "walk", "walks", "walk-steps", "walk-depth"), cli.RequireFlag(cmd, "checkpoint", "every"),
		cli.RejectTogether(cmd, "walk", ": limit it with --walks and --walk-steps", "max-states", "max-depth"),
		cli.RejectTogether(cmd, "walk", "", "symmetry", "wide", "audit", "dfs", "por", "checkpoint", "continue"),
		cli.RejectTogether(cmd, "dfs", "", "audit", "por", "checkpoint", "continue"), cli.RejectTogether(cmd, "audit", "", "checkpoint", "continue"),
		others,
	)
}

func porWays() []string { return []string{porBoth, porPersistent, porSleep} }

// checked lists what there is to check: the protocols and the reference models.
func (l *lab) checked() ([]modeldef.Definition, error) {
	worlds, err := l.ProtocolModels("")
	return append(worlds, reference.All()...), err
}

func (l *lab) checkedNames() []string {
	all, _ := l.checked() // whoever looks one up is told the error
	return cli.Map(all, func(e modeldef.Definition) string { return e.Name })
}

// checkedEntry finds one by name, perhaps with a mutant.
func (l *lab) checkedEntry(name, mutant string) (*modeldef.Definition, error) {
	all, err := l.checked()
	if mutant != "" {
		all, err = l.ProtocolModels(mutant)
	}
	at := slices.IndexFunc(all, func(e modeldef.Definition) bool { return e.Name == name })
	switch m, _ := l.Catalog.Mutant(mutant); {
	case err != nil:
		return nil, err
	case at >= 0 && m.Protocol != "" && m.Protocol != name:
		return nil, cli.UsageError("`quorumlab check "+m.Protocol+" --mutant "+mutant+"` explores a world that shows it",
			"mutant %s is one of %s, but the model is %s", mutant, m.Protocol, name)
	case at >= 0:
		return &all[at], nil
	case slices.Contains(l.checkedNames(), name):
		return nil, cli.UsageError("", "%s is not a protocol, so it has no mutants", name)
	}
	return nil, cli.UsageError("see `quorumlab list models`", "no model %q; %s", name, hint.For(name, l.checkedNames()))
}

// wrongModel adds to the error of a model's parameter what was found and what is allowed, and a
// hint. It begins with the flag that the value comes from, if any. Other errors stay as they are.
func wrongModel(flag string, err error) error {
	if wrong, ok := errors.AsType[*modeldef.ParameterError](err); ok {
		return cli.UsageError(wrong.Hint, "%s%s=%s: found %s, expected %s", flag, wrong.Name, wrong.Value, wrong.Found, wrong.Expected)
	}
	return err
}

// The modes of partial-order reduction.
const (
	porBoth       = "both"
	porPersistent = "persistent"
	porSleep      = "sleep"
)

// subject returns what to explore: a model or, if no model has the name, the states around
// a run of a scenario. It leaves in set the parameters of the model, and takes out the paths
// into the scenario.
func (c *checking) subject(name string, set map[string]string) (*modeldef.Definition, error) {
	l, f := c.lab, &c.flags
	if !isPath(name) && (slices.Contains(l.checkedNames(), name) || !slices.Contains(l.BuiltinNames(), name)) {
		if f.run != "" {
			return nil, cli.UsageError("", "--run %s: %s is not a scenario, so it has no runs", f.run, name)
		}
		return l.checkedEntry(name, f.mutant)
	}
	var paths played
	for _, argument := range f.sets {
		if parameter, _, _ := strings.Cut(argument, "="); !runner.IsCheckSetting(parameter) {
			paths.sets = append(paths.sets, argument)
			delete(set, parameter)
		}
	}
	scenario, err := l.scenario(name, &paths)
	if err != nil {
		return nil, err
	}
	at, err := runIndex(scenario, f.run)
	if err != nil {
		return nil, err
	}
	if names := runNames(scenario); f.run == "" && len(names) > 1 {
		l.Hint("this is the run %s, but --run names another: %s", names[0], strings.Join(names[1:], ", "))
	}
	c.run, f.MaxStates = &scenario.Runs[at], cmp.Or(f.MaxStates, aroundStatesMax)
	if err := refuseUnplayedExpectations(scenario.Runs, []spec.Run{*c.run}); err != nil {
		return nil, err
	}
	for _, unchecked := range runner.UncheckedByExploration(*c.run) {
		if slices.Contains(c.run.Required, unchecked.Expectation) {
			return nil, cli.UsageError(render.English(unchecked.Reason), "--set expects %q, which check cannot demand", unchecked.Expectation)
		}
	}
	if from, given := set["from"]; given { // of the faults before it no bound is made
		if c.run.Check == nil {
			c.run.Check = map[string]string{}
		}
		c.run.Check["from"] = from
	}
	return l.ScenarioModel(scenario, c.run, f.mutant)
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
			return nil, cli.UsageError("for example --set rms=3", "--set %q: expected parameter=value", argument)
		}
		set[parameter] = value
	}
	return set, nil
}

// limitMemory sets the memory limit, and makes the garbage collector keep to it. Tables
// grow in place, so there is little garbage: collecting more often would take time and gain
// next to nothing.
func (f *checkFlags) limitMemory() (err error) {
	if f.MaxMemory = freeMemory() / 4 * 3; f.memory != "" {
		f.MaxMemory, err = parseSize(f.memory)
	}
	if f.MaxMemory > 0 && os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(int64(f.MaxMemory + f.MaxMemory/3))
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
	return 0, cli.UsageError("for example --memory 2GB", "--memory %q: expected a size", text)
}
