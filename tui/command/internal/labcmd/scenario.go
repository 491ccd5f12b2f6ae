package labcmd

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"quorumlab/protocols"
	"quorumlab/protocols/support/hint"
	"quorumlab/scenarios"
	"quorumlab/scenarios/library"
	"quorumlab/scenarios/spec"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
)

// scenarioFlags holds the flags that the commands which execute a scenario have in common.
type scenarioFlags struct {
	seed   uint64
	run    string   // The name of the only run to execute, or "" for all runs.
	sets   []string // The values of --set, each of the form path=value.
	mutant string
	mode   string // The value of --mode in a command with one seed, or "".
	// takesMode is true in such a command.
	takesMode bool
	refine    bool
}

// register adds two flags to a command: --set, which overrides a value in the scenario, and
// --mutant, which switches on a deliberate bug. It also makes the shell complete the names of
// scenarios.
func (p *scenarioFlags) register(l *lab, cmd *cobra.Command) {
	labcli.AddSetFlag(cmd, &p.sets)
	cmd.Flags().StringVar(&p.mutant, "mutant", "", "plant the known bug with this `name` in every node; see \"list mutants\"")
	cli.CompleteFlag(cmd, "mutant", l.mutantNames)
	cmd.ValidArgsFunction = cli.CompleteFrom(l.BuiltinNames)
}

// registerWithSeed adds the flags of a command that executes a scenario with a single seed: --set,
// --mutant, --seed and --run.
func (p *scenarioFlags) registerWithSeed(l *lab, cmd *cobra.Command) {
	p.register(l, cmd)
	labcli.AddSeedFlag(cmd, &p.seed)
	cmd.Flags().StringVar(&p.run, "run", "", "execute only the run with this `name`")
}

// registerMode adds the flag --mode, which selects one of the runs that a sweep makes of a scenario and a seed.
func (p *scenarioFlags) registerMode(cmd *cobra.Command) {
	p.takesMode = true
	cmd.Flags().StringVar(&p.mode, "mode", "", "which `faults` to inject: scripted, swarm (random ones) or slow (slow links and disks); default: scripted, or swarm for a program without a timeline")
	cli.RestrictFlag(cmd, "mode", "mode", func() []string {
		return []string{string(scenarios.Scripted), string(scenarios.Swarm), string(scenarios.Slow)}
	})
}

// modeFor returns the value of --mode, or its default for the scenario.
func (p *scenarioFlags) modeFor(scenario *spec.Scenario) scenarios.Mode {
	if p.mode == "" && p.takesMode {
		return labcli.DefaultMode(scenario)
	}
	return cmp.Or(scenarios.Mode(p.mode), scenarios.Scripted)
}

// refineHelp is the help text of the flag --refine, which checks that the Zab implementation
// refines its TLA+ specification.
const refineHelp = "check every step of Zab against the specification, zab-spec; --refine=false shows only a bug's later effects"

// checkRefineFlag returns an error if the user has explicitly asked for --refine, whose value is
// given, although none of the scenarios has a specification to check against.
func (l *lab) checkRefineFlag(refine bool, all ...*spec.Scenario) error {
	hasSpec := func(s *spec.Scenario) bool {
		return slices.ContainsFunc(s.Runs, func(run spec.Run) bool { return l.SpecificationOf(run.Protocol) != nil })
	}
	if !refine || !l.Command.Flags().Changed("refine") || len(all) == 0 || slices.ContainsFunc(all, hasSpec) {
		return nil
	}
	used := slices.Compact(slices.Sorted(slices.Values(cli.Map(all[0].Runs, func(run spec.Run) string { return run.Protocol }))))
	return fmt.Errorf("%s uses only %s, but only zab, also under zookeeper, has a specification to check against (zab-spec)\n  hint: try the scenario zab-leader-crash",
		all[0].Name, strings.Join(used, ", "))
}

// stepArguments returns the arguments with which `step` opens the given scenario and seed, including
// those flags of the current invocation that affect a run.
func (l *lab) stepArguments(scenario string, seed uint64) []string {
	if protocol, ok := l.generatedProtocol(scenario); ok { // To `step`, a protocol's name means its model.
		scenario = generatedPrefix + protocol
	}
	return slices.Concat([]string{scenario, "--seed", fmt.Sprint(seed)}, l.ChangedFlags("mode", "set", "mutant"))
}

// loadScenario returns the scenario that nameOrPath names. It loads any external programs that it uses as
// nodes, and translates the scenario's commentary into the language of --lang.
func (l *lab) loadScenario(nameOrPath string, p *scenarioFlags) (*spec.Scenario, error) {
	if scenario, err := l.Course.Lesson(nameOrPath, p.sets, p.mode); scenario != nil || err != nil {
		return scenario, err
	}
	scenario, err := l.readScenario(nameOrPath, p)
	if err == nil {
		err = l.Hosting.Admit(scenario)
	}
	if err != nil {
		return nil, err
	}
	if scenario.Seed != nil && !l.Command.Flags().Changed("seed") {
		p.seed = *scenario.Seed
	}
	l.MarkRequiredExpectations(scenario, p.sets)
	mode := p.modeFor(scenario)
	if scenario, err = l.Variant(scenario, mode, p.seed); err != nil {
		return nil, cli.UsageError("", "--mode %s: %w", mode, err)
	}
	return library.Translate(scenario, l.Lang)
}

// readScenario parses the scenario file at nameOrPath or, if nameOrPath does not look like a path,
// the built-in scenario of that name. A protocol stands for the run that --seed generates.
func (l *lab) readScenario(nameOrPath string, p *scenarioFlags) (*spec.Scenario, error) {
	if protocol, ok := l.generatedProtocol(nameOrPath); ok && l.Command.Flag("seed") != nil {
		return l.Generate(protocol, p.seed, p.sets...)
	}
	switch {
	case slices.Contains(l.BuiltinNames(), nameOrPath):
		return l.LoadBuiltin(nameOrPath, p.sets...)
	case l.isTraceFile(nameOrPath):
		return nil, cli.UsageError(fmt.Sprintf("`%s` repeats it, and `%s` opens it", cli.CommandLine("replay", nameOrPath), cli.CommandLine("step", nameOrPath)),
			"%s is a trace, not a scenario", nameOrPath)
	case !isPath(nameOrPath):
		return nil, l.explainUnknownScenario(nameOrPath)
	}
	file, err := cli.OpenFile(nameOrPath)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return l.Parse(nameOrPath, file, p.sets...)
}

// isTraceFile reports whether name is a regular file that begins like a trace. It leaves a pipe
// alone, which can be read only once.
func (l *lab) isTraceFile(name string) bool {
	if name == "-" || !cli.IsRegularFile(name) {
		return false
	}
	file, err := l.openTrace(name)
	if err != nil {
		return false
	}
	defer file.Close()
	return file.kind != unknownTrace
}

// explainUnknownScenario returns the error for a name that no built-in scenario has. If the current
// command also takes a protocol, the error suggests protocols too.
func (l *lab) explainUnknownScenario(name string) error {
	if _, err := os.Stat(name); err == nil {
		return cli.UsageError("to name the file, write ./"+name, "no scenario %q", name)
	}
	kind, known := "scenario", l.BuiltinNames()
	advice := fmt.Sprintf("`%s` shows the %d built-in scenarios", cli.CommandLine("list", "scenarios"), len(known))
	if l.Command.Name() == "sweep" || l.Command.Flag("seed") != nil {
		protocolNames := l.SubjectNames()
		kind, known = "protocol or scenario", slices.Concat(protocolNames, known)
		advice = "the protocols are " + strings.Join(protocolNames, ", ") + "; " + advice
	}
	if nearest := hint.Nearest(name, known); nearest != "" {
		return cli.UsageError("", "no %s %q; did you mean %q?", kind, name, nearest)
	}
	return cli.UsageError(advice, "no %s %q", kind, name)
}

// generatedPrefix begins an argument that stands for the runs generated for a protocol, such as
// "generated:raft".
const generatedPrefix = "generated:"

// generatedProtocol returns the protocol whose generated runs an argument stands for. The argument
// may lack generatedPrefix unless a scenario has the same name as the protocol.
func (l *lab) generatedProtocol(argument string) (protocol string, ok bool) {
	protocol, ok = strings.CutPrefix(argument, generatedPrefix)
	return protocol, ok || slices.Contains(l.SubjectNames(), argument) && !slices.Contains(l.BuiltinNames(), argument)
}

// runNames returns the names of a scenario's runs, the variants in which it is executed, for
// example with different protocols.
func runNames(scenario *spec.Scenario) []string {
	return cli.Map(scenario.Runs, func(r spec.Run) string { return r.Name })
}

// isPath reports whether an argument looks like the path of a file rather than the name of a
// built-in scenario.
func isPath(argument string) bool {
	return strings.ContainsAny(argument, `/\`) ||
		slices.Contains([]string{".yaml", ".yml", ".json"}, filepath.Ext(argument))
}

// mutantNames returns the names of all mutants, the deliberate bugs that can be switched on in the
// protocols.
func (l *lab) mutantNames() []string {
	return cli.Map(l.Catalog.Mutants(), func(m protocols.Mutant) string { return m.Name })
}
