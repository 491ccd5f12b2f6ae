package command

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"
	"github.com/spf13/pflag"

	"quorumlab/network/wasi"
	"quorumlab/protocols"
	"quorumlab/protocols/hint"
	"quorumlab/scenarios"
	"quorumlab/scenarios/course"
	"quorumlab/scenarios/runner"
)

// lab is what all verbs work with.
type lab struct {
	streams
	*scenarios.Lab
	programs *wasi.Host
	// native: some program of the command is not WebAssembly.
	native bool
	// verb is the one that runs; json and lang are its --json and --lang, if it has them.
	verb *cobra.Command
	json bool
	lang string
}

// newRoot builds the tree of verbs.
func newRoot(s streams, own ...protocols.Protocol) (*cobra.Command, error) {
	made, err := scenarios.NewLab(own...)
	if err != nil {
		return nil, usage("see `go doc quorumlab/protocols.Protocol`", "%w", err)
	}
	host := newHost()
	l := &lab{streams: s, Lab: made.WithPrograms(host.Open), programs: host, lang: course.English}
	root := &cobra.Command{
		Use:   programName,
		Short: "A lab for consensus protocols",
		Long: "Quorumlab runs consensus protocols in a simulated world of nodes, disks, links and\n" +
			"clocks, injects faults, and judges what their clients saw. The same seed gives the same\n" +
			"run on every machine.\n\n" + exitCodes,
		Version:       runner.CodeVersion(),
		SilenceErrors: true, SilenceUsage: true, DisableAutoGenTag: true,
		PersistentPreRun: func(cmd *cobra.Command, _ []string) { l.verb = cmd },
	}
	root.SetIn(s.in)
	root.SetOut(s.out)
	root.SetErr(s.err)
	root.SetFlagErrorFunc(flagError)
	family(root, "",
		newList(l), newRun(l), newStep(l), newSweep(l), newCheck(l), newReplay(l), newShrink(l), newLinearize(l), newBench(l), newReport(l), newExport(l), newSite(l),
		newServe(l), newCluster(l), newKV(l), newRecipe(l), newMan(l), newTorture(l), newNew(l),
	)
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	return root, nil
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
	shown := slices.DeleteFunc(slices.Clone(cmd.Commands()), func(c *cobra.Command) bool { return c.Hidden })
	return usage("", "no verb %q%s; %s", name, of, hint.For(name, mapped(shown, (*cobra.Command).Name)))
}

// flagError reports a mistake in the flags, with the nearest existing flag. If the verb is
// unknown, that is the mistake: its flags were taken for the root's.
func flagError(cmd *cobra.Command, err error) error {
	if refused, ok := errors.AsType[*exit](err); ok {
		return refused
	}
	if number, wrong := errors.AsType[*strconv.NumError](err); wrong {
		flag, _, _ := strings.Cut(err.Error(), ": strconv.")
		return usage(helpHint(cmd), "%s: expected %s", flag, cmp.Or(parsedBy[number.Func], "a number"))
	}
	switch unknown, ok := strings.CutPrefix(err.Error(), "unknown flag: "); {
	case ok && !cmd.HasParent() && cmd.Flags().NArg() > 0:
		return unknownVerb(cmd, "", cmd.Flags().Arg(0))
	case ok:
		var known []string
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			if !f.Hidden {
				known = append(known, "--"+f.Name)
			}
		})
		return usage(helpHint(cmd), "%s has no flag %s; %s", cmd.CommandPath(), unknown, hint.For(unknown, known))
	}
	return usage(helpHint(cmd), "%v", err)
}

// parsedBy says in words what the functions of strconv read.
var parsedBy = map[string]string{"ParseUint": "a whole number from 0", "ParseInt": "a whole number", "ParseBool": "true or false"}

// apart refuses a flag together with any of the others, and says why if there is a reason. The
// flag's name may be followed by its value.
func apart(cmd *cobra.Command, flag, reason string, others ...string) error {
	if at := slices.IndexFunc(others, cmd.Flags().Changed); at >= 0 && cmd.Flags().Changed(strings.Fields(flag)[0]) {
		return usage("", "--%s cannot be combined with --%s%s", flag, others[at], reason)
	}
	return nil
}

// needs refuses any of the others without a flag, since they would have no effect.
func needs(cmd *cobra.Command, flag string, others ...string) error {
	if at := slices.IndexFunc(others, cmd.Flags().Changed); at >= 0 && !cmd.Flags().Changed(flag) {
		return usage(helpHint(cmd), "--%s needs --%s", others[at], flag)
	}
	return nil
}

// given returns the arguments that set some flags of the verb as they are now. Flags that it
// does not have, or that have their default, are left out.
func (l *lab) given(names ...string) (args []string) {
	for _, name := range names {
		switch f := l.verb.Flag(name); {
		case f == nil || f.Value.String() == f.DefValue:
		case f.Value.Type() == "bool":
			args = append(args, "--"+name)
		case f.Value.Type() == "stringArray":
			for _, value := range f.Value.(pflag.SliceValue).GetSlice() {
				args = append(args, "--"+name, value)
			}
		case f.Value.Type() == "stringSlice":
			args = append(args, "--"+name, strings.Trim(f.Value.String(), "[]"))
		default:
			args = append(args, "--"+name, f.Value.String())
		}
	}
	return args
}

// withJSON gives a verb the flag --json: see show.
func (l *lab) withJSON(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().BoolVar(&l.json, "json", false, "print one JSON object")
	return cmd
}

// languageFlag adds the flag that says in which language a scenario tells its story.
func (l *lab) languageFlag(cmd *cobra.Command) {
	cmd.Flags().StringVar(&l.lang, "lang", course.English,
		"the `language` of narration, titles, verdicts and keys: "+strings.Join(course.Languages(), " or ")+"; what is not translated appears in English")
	choices(cmd, "lang", "language", course.Languages)
}

// say translates the program's own words into that language.
func (l *lab) say(text string) string { return scenarios.Phrases(l.lang).Say(text) }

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

// noArguments allows none.
func noArguments(cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		return usage(helpHint(cmd), "%s takes no arguments, found %q", cmd.CommandPath(), args[0])
	}
	return nil
}

// checkedValue is a value that is checked as it is set, so no verb has to.
type checkedValue struct {
	pflag.Value
	check func(text string) error
}

// Set implements pflag.Value.
func (v checkedValue) Set(text string) error { return cmp.Or(v.Value.Set(text), v.check(text)) }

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

// newMan makes `man`: the manual pages of all verbs.
func newMan(l *lab) *cobra.Command {
	return &cobra.Command{
		Use:     "man FOLDER",
		Short:   "Write the manual pages of all verbs to a folder",
		Long:    "Man writes one page per verb. The pages are dated SOURCE_DATE_EPOCH, if it is set.",
		Example: "  quorumlab man ~/.local/share/man/man1 && man quorumlab-run",
		Args:    exactlyOne("a folder"),
		RunE: func(cmd *cobra.Command, args []string) error {
			folder := args[0]
			header := &doc.GenManHeader{Section: "1", Source: programName, Manual: programName}
			if err := cmp.Or(os.MkdirAll(folder, 0o777), doc.GenManTree(cmd.Root(), header, folder)); err != nil {
				return fileError(folder, err)
			}
			l.hint("man -l %s", quoteArgument(folder+"/"+programName+".1"))
			return nil
		},
	}
}
