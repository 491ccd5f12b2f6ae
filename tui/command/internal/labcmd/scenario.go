package labcmd

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"quorumlab/protocols"
	"quorumlab/protocols/hint"
	"quorumlab/scenarios/course"
	"quorumlab/scenarios/spec"
	"quorumlab/tui/command/internal/cli"
)

// played is how a scenario is played: the flags that several verbs have.
type played struct {
	seed    uint64
	run     string
	sets    []string
	mutant  string
	refine  bool
	foreign foreignFlags
}

// add adds the flags of every verb that plays scenarios.
func (p *played) add(l *lab, cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&p.sets, "set", nil, "set a value of the scenario, as `path=value`; may be repeated")
	cmd.Flags().StringVar(&p.mutant, "mutant", "", "run every node with a known `error`")
	cli.CompleteFlag(cmd, "mutant", l.mutantNames)
	cmd.ValidArgsFunction = cli.CompleteFrom(l.BuiltinNames)
}

// addOnce adds the flags of a verb that plays a scenario with one seed.
func (p *played) addOnce(l *lab, cmd *cobra.Command) {
	p.add(l, cmd)
	cmd.Flags().Uint64Var(&p.seed, "seed", 1, "the `seed` of everything random")
	cmd.Flags().StringVar(&p.run, "run", "", "take only this `run` of the scenario")
}

const refineHelp = "check every step of Zab against the specification, zab-spec"

// again returns a command that plays a scenario as the verb did: with some flags, followed by
// those of the verb that change a run. The scenario is "" if --node stands for it.
func (l *lab) again(verb, scenario string, flags ...string) string {
	if scenario != "" {
		flags = append([]string{scenario}, flags...)
	}
	return cli.CommandLine(slices.Concat([]string{verb}, flags, l.ChangedFlags(foreignNames...), l.ChangedFlags("set", "mutant", "refine", "lang"))...)
}

// scenario returns the scenario that an argument names, or the one around --node, in the language
// of --lang, and opens its programs.
func (l *lab) scenario(argument string, p *played) (*spec.Scenario, error) {
	scenario, err := l.readScenario(argument, p)
	if err == nil {
		err = l.admit(scenario)
	}
	if err != nil {
		return nil, err
	}
	l.requireExpectations(scenario, p)
	if p.foreign.node != "" && l.Command.Flag("seed") != nil && scenario.HasSwarm() {
		scenario = l.SwarmScenario(scenario, p.seed) // the faults of --faults; a sweep draws them for each seed
	}
	return course.Translate(scenario, l.Lang)
}

// readScenario reads a file if the argument looks like a path, else a scenario that is shipped.
func (l *lab) readScenario(argument string, p *played) (*spec.Scenario, error) {
	if p.foreign.node != "" {
		return l.Parse("--node", strings.NewReader(p.foreign.document()), p.sets...)
	}
	if !isPath(argument) {
		if _, err := os.Stat(argument); err == nil && !slices.Contains(l.BuiltinNames(), argument) {
			return nil, cli.UsageError("to name the file, write ./"+argument, "no scenario %q", argument)
		}
		return l.LoadBuiltin(argument, p.sets...)
	}
	file, err := cli.OpenFile(argument)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return l.Parse(argument, file, p.sets...)
}

func runNames(scenario *spec.Scenario) []string {
	return cli.Map(scenario.Runs, func(r spec.Run) string { return r.Name })
}

// runIndex returns the index of the run that --run names, 0 if it names none.
func runIndex(scenario *spec.Scenario, name string) (int, error) {
	names := runNames(scenario)
	at := slices.Index(names, name)
	if at < 0 && name != "" {
		return 0, cli.UsageError("", "%s has no run %q; %s", scenario.Name, name, hint.For(name, names))
	}
	return max(at, 0), nil
}

func isPath(argument string) bool {
	return strings.ContainsAny(argument, `/\`) ||
		slices.Contains([]string{".yaml", ".yml", ".json"}, filepath.Ext(argument))
}

// mutantNames are for completion.
func (l *lab) mutantNames() []string {
	return cli.Map(l.Catalog.Mutants(), func(m protocols.Mutant) string { return m.Name })
}
