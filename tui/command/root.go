package command

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"quorumlab/network/program"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/hint"
	"quorumlab/scenarios"
)

// lab is what all verbs work with.
type lab struct {
	streams
	*scenarios.Lab
	programs *program.Host
	// native: some program of the command is not WebAssembly.
	native  bool
	phrases *scenarios.Phrasebook // of --lang; nil is English
}

// newRoot builds the tree of verbs.
func newRoot(s streams, own ...protocols.Protocol) (*cobra.Command, error) {
	made, err := scenarios.NewLab(append(catalog.All(), own...))
	if err != nil {
		return nil, err
	}
	host := newHost()
	l := &lab{streams: s, Lab: made.WithPrograms(host.Open), programs: host}
	root := &cobra.Command{
		Use:   programName,
		Short: "A lab for consensus protocols",
		Long: "Quorumlab runs consensus protocols in a simulated world of nodes, disks, links and\n" +
			"clocks, injects faults, and judges what their clients saw. The same seed gives the same\n" +
			"run on every machine.\n\n" + exitCodes,
		Version:       scenarios.CodeVersion(),
		SilenceErrors: true, SilenceUsage: true,
	}
	root.SetIn(s.in)
	root.SetOut(s.out)
	root.SetErr(s.err)
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error { return flagError(root, cmd, err) })
	family(root, "",
		newList(l), newRun(l), newStep(l), newSweep(l), newCheck(l), newReplay(l), newShrink(l), newLinearize(l), newBench(l), newReport(l), newExport(l), newSite(l),
		newServe(l), newCluster(l), newKV(l), newRecipe(l), newMan(l), newSchema(l),
		newTorture(l), newNew(l),
	)
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	return root, nil
}

// verbs returns the names of the verbs of a command.
func verbs(cmd *cobra.Command) []string {
	var names []string
	for _, c := range cmd.Commands() {
		if !c.Hidden {
			names = append(names, c.Name())
		}
	}
	return names
}

// family turns a command into a mere group of verbs. of, if not empty, names the group in
// the error for an unknown verb.
func family(cmd *cobra.Command, of string, members ...*cobra.Command) *cobra.Command {
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 {
			return unknownVerb(cmd, of, args[0])
		}
		return nil
	}
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return cmd.Help() }
	cmd.AddCommand(members...)
	return cmd
}

func unknownVerb(cmd *cobra.Command, of, name string) error {
	return usage("", "no verb %q%s; %s", name, of, hint.For(name, verbs(cmd)))
}

// flagError reports a mistake in the flags, with the nearest existing flag. If the verb is
// unknown, that is the mistake: its flags were taken for the root's.
func flagError(root, cmd *cobra.Command, err error) error {
	if refused, ok := errors.AsType[*exit](err); ok {
		return refused
	}
	unknown, ok := strings.CutPrefix(err.Error(), "unknown flag: --")
	if number, wrong := errors.AsType[*strconv.NumError](err); wrong {
		flag, _, _ := strings.Cut(err.Error(), ": strconv.")
		return usage(helpHint(cmd), "%s: expected %s", flag, numberOf(number.Func))
	}
	if !ok {
		return usage(helpHint(cmd), "%v", err)
	}
	if cmd == root {
		if args := root.Flags().Args(); len(args) > 0 {
			return unknownVerb(root, "", args[0])
		}
	}
	known := flagNames(cmd)
	return usage(helpHint(cmd), "%s has no flag --%s; %s", cmd.CommandPath(), unknown, hint.For("--"+unknown, known))
}

// numberOf says in words what a function of strconv reads.
func numberOf(function string) string {
	switch function {
	case "ParseUint":
		return "a whole number from 0"
	case "ParseInt", "Atoi":
		return "a whole number"
	case "ParseBool":
		return "true or false"
	}
	return "a number"
}

// flagNames returns the flags of a verb as its help shows them, one per line.
func flagNames(cmd *cobra.Command) []string {
	var names []string
	for line := range strings.Lines(cmd.Flags().FlagUsages()) {
		for word := range strings.FieldsSeq(line) {
			if strings.HasPrefix(word, "--") {
				names = append(names, word)
				break
			}
		}
	}
	return names
}

func helpHint(cmd *cobra.Command) string {
	return fmt.Sprintf("see `%s --help`", cmd.CommandPath())
}

// atLeast requires n or more arguments of a kind.
func atLeast(n int, what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) < n {
			return usage(helpHint(cmd), "%s needs %s", cmd.CommandPath(), what)
		}
		return nil
	}
}

// exactlyOne requires one argument of a kind.
func exactlyOne(what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) != 1 {
			return usage(helpHint(cmd), "%s needs %s, found %d arguments", cmd.CommandPath(), what, len(args))
		}
		return nil
	}
}

// apart refuses flags that do not go with another one, and says why if there is a reason.
func apart(cmd *cobra.Command, flag, reason string, others ...string) error {
	for _, name := range others {
		if cmd.Flags().Changed(name) {
			return usage("", "--%s cannot be combined with --%s%s", flag, name, reason)
		}
	}
	return nil
}

// noArguments allows none.
func noArguments(cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		return usage(helpHint(cmd), "%s takes no arguments, found %q", cmd.CommandPath(), args[0])
	}
	return nil
}

// typed is the value of a flag.
type typed interface {
	flag.Value
	Type() string
}

// checkedValue is a value that is checked as it is set, so no verb has to.
type checkedValue struct {
	typed
	check func(text string) error
}

// Set implements flag.Value.
func (v checkedValue) Set(text string) error { return cmp.Or(v.typed.Set(text), v.check(text)) }

// choices restricts a flag to some names, and completes them; what says what they name.
func choices(cmd *cobra.Command, name, what string, names func() []string) {
	completeFlag(cmd, name, names)
	f := cmd.Flag(name)
	f.Value = checkedValue{f.Value, func(text string) error {
		words := []string{text}
		if f.Value.Type() == "stringSlice" {
			words = strings.Split(text, ",")
		}
		for _, word := range words {
			if !slices.Contains(names(), word) {
				return usage("", "--%s: no %s %q; %s", name, what, word, hint.For(word, names()))
			}
		}
		return nil
	}}
}

// countFlag adds a flag for a whole number from least to most.
func countFlag(cmd *cobra.Command, into *int, name string, usual, least, most int, help string) {
	cmd.Flags().IntVar(into, name, usual, help)
	f := cmd.Flag(name)
	f.Value = checkedValue{f.Value, func(text string) error {
		switch {
		case *into < least && most == math.MaxInt:
			return usage("", "--%s %s: expected a number from %d", name, text, least)
		case *into < least || *into > most:
			return usage("", "--%s %s: expected %d to %d", name, text, least, most)
		}
		return nil
	}}
}

// completeFlag completes a flag's value from names.
func completeFlag(cmd *cobra.Command, flag string, names func() []string) {
	if err := cmd.RegisterFlagCompletionFunc(flag, complete(names)); err != nil {
		panic(err) // the flag is defined a line above
	}
}

// mapped applies a function to each element, to get its name, say.
func mapped[T, U any](all []T, of func(T) U) []U {
	made := make([]U, len(all))
	for i, one := range all {
		made[i] = of(one)
	}
	return made
}

// complete makes a completion for names that are computed on demand.
func complete(names func() []string) cobra.CompletionFunc {
	return func(_ *cobra.Command, _ []string, begun string) ([]string, cobra.ShellCompDirective) {
		matching := slices.DeleteFunc(names(), func(name string) bool { return !strings.HasPrefix(name, begun) })
		return matching, cobra.ShellCompDirectiveDefault // files too
	}
}

// sink remembers the first error of a writer, so that results cannot get lost
// unnoticed.
type sink struct {
	w   io.Writer
	err error
}

func (s *sink) Write(b []byte) (int, error) {
	n, err := s.w.Write(b)
	if s.err == nil {
		s.err = err
	}
	return n, err
}
