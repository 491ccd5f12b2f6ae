package cli

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"quorumlab/protocols/hint"
)

// Group turns a command into a mere group of verbs. of, if not empty, names the group in
// the error for an unknown verb.
func Group(cmd *cobra.Command, of string, members ...*cobra.Command) *cobra.Command {
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 {
			return unknownCommand(cmd, of, args[0])
		}
		return nil
	}
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return cmd.Help() }
	cmd.AddCommand(members...)
	return cmd
}

func unknownCommand(cmd *cobra.Command, of, name string) error {
	shown := slices.DeleteFunc(slices.Clone(cmd.Commands()), func(c *cobra.Command) bool { return c.Hidden })
	return UsageError("", "no verb %q%s; %s", name, of, hint.For(name, Map(shown, (*cobra.Command).Name)))
}

// flagError reports a mistake in the flags, with the nearest existing flag. If the verb is
// unknown, that is the mistake: its flags were taken for the root's.
func FlagError(cmd *cobra.Command, err error) error {
	if refused, ok := errors.AsType[*ExitError](err); ok {
		return refused
	}
	if number, wrong := errors.AsType[*strconv.NumError](err); wrong {
		flag, _, _ := strings.Cut(err.Error(), ": strconv.")
		return UsageError(HelpHint(cmd), "%s: expected %s", flag, cmp.Or(parsedBy[number.Func], "a number"))
	}
	switch unknown, ok := strings.CutPrefix(err.Error(), "unknown flag: "); {
	case ok && !cmd.HasParent() && cmd.Flags().NArg() > 0:
		return unknownCommand(cmd, "", cmd.Flags().Arg(0))
	case ok:
		var known []string
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			if !f.Hidden {
				known = append(known, "--"+f.Name)
			}
		})
		return UsageError(HelpHint(cmd), "%s has no flag %s; %s", cmd.CommandPath(), unknown, hint.For(unknown, known))
	}
	return UsageError(HelpHint(cmd), "%v", err)
}

// parsedBy says in words what the functions of strconv read.
var parsedBy = map[string]string{"ParseUint": "a whole number from 0", "ParseInt": "a whole number", "ParseBool": "true or false"}

// RejectTogether refuses a flag together with any of the others, and says why if there is a reason. The
// flag's name may be followed by its value.
func RejectTogether(cmd *cobra.Command, flag, reason string, others ...string) error {
	if at := slices.IndexFunc(others, cmd.Flags().Changed); at >= 0 && cmd.Flags().Changed(strings.Fields(flag)[0]) {
		return UsageError("", "--%s cannot be combined with --%s%s", flag, others[at], reason)
	}
	return nil
}

// RequireFlag refuses any of the others without a flag, since they would have no effect.
func RequireFlag(cmd *cobra.Command, flag string, others ...string) error {
	if at := slices.IndexFunc(others, cmd.Flags().Changed); at >= 0 && !cmd.Flags().Changed(flag) {
		return UsageError(HelpHint(cmd), "--%s needs --%s", others[at], flag)
	}
	return nil
}

func HelpHint(cmd *cobra.Command) string {
	return fmt.Sprintf("see `%s --help`", cmd.CommandPath())
}

// MinArgs requires n or more arguments of a kind.
func MinArgs(n int, what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) < n {
			return UsageError(HelpHint(cmd), "%s needs %s", cmd.CommandPath(), what)
		}
		return nil
	}
}

// OneArg requires one argument of a kind.
func OneArg(what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) != 1 {
			return UsageError(HelpHint(cmd), "%s needs %s, found %d arguments", cmd.CommandPath(), what, len(args))
		}
		return nil
	}
}

// NoArgs allows none.
func NoArgs(cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		return UsageError(HelpHint(cmd), "%s takes no arguments, found %q", cmd.CommandPath(), args[0])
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

// RestrictFlag restricts a flag to some names, and completes them; what says what they name.
func RestrictFlag(cmd *cobra.Command, name, what string, names func() []string) {
	CompleteFlag(cmd, name, names)
	f := cmd.Flag(name)
	f.Value = checkedValue{f.Value, func(text string) error {
		words := []string{text}
		if f.Value.Type() == "stringSlice" {
			words = strings.Split(text, ",")
		}
		for _, word := range words {
			if !slices.Contains(names(), word) {
				return UsageError("", "--%s: no %s %q; %s", name, what, word, hint.For(word, names()))
			}
		}
		return nil
	}}
}

// countFlag adds a flag for a whole number from least to most.
func CountFlag(cmd *cobra.Command, into *int, name string, usual, least, most int, help string) {
	cmd.Flags().IntVar(into, name, usual, help)
	f := cmd.Flag(name)
	f.Value = checkedValue{f.Value, func(text string) error {
		switch {
		case *into < least && most == math.MaxInt:
			return UsageError("", "--%s %s: expected a number from %d", name, text, least)
		case *into < least || *into > most:
			return UsageError("", "--%s %s: expected %d to %d", name, text, least, most)
		}
		return nil
	}}
}

// completeFlag completes a flag's value from names.
func CompleteFlag(cmd *cobra.Command, flag string, names func() []string) {
	if err := cmd.RegisterFlagCompletionFunc(flag, CompleteFrom(names)); err != nil {
		panic(err) // the flag is defined a line above
	}
}

// CompleteFrom makes a completion for names that are computed on demand.
func CompleteFrom(names func() []string) cobra.CompletionFunc {
	return func(_ *cobra.Command, _ []string, begun string) ([]string, cobra.ShellCompDirective) {
		matching := slices.DeleteFunc(names(), func(name string) bool { return !strings.HasPrefix(name, begun) })
		return matching, cobra.ShellCompDirectiveDefault // files too
	}
}
