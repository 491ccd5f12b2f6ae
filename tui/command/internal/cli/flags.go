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

// Group adds subcommands to cmd and returns cmd, which by itself then only prints its help. The
// string argument, such as " of cluster", follows the unknown name in the error for an unknown
// subcommand.
func Group(cmd *cobra.Command, errorSuffix string, members ...*cobra.Command) *cobra.Command {
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 {
			return unknownCommand(cmd, errorSuffix, args[0])
		}
		return nil
	}
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return cmd.Help() }
	cmd.AddCommand(members...)
	return cmd
}

// unknownCommand returns the usage error for a name that is not a subcommand of cmd. It suggests
// the most similar subcommand.
func unknownCommand(cmd *cobra.Command, errorSuffix, name string) error {
	shown := slices.DeleteFunc(slices.Clone(cmd.Commands()), func(c *cobra.Command) bool { return c.Hidden })
	return UsageError("", "no command %q%s; %s", name, errorSuffix, hint.For(name, Map(shown, (*cobra.Command).Name)))
}

// FlagError turns an error from parsing the flags of cmd into a usage error. For an unknown flag it
// suggests the most similar one. If the subcommand is unknown too, it reports that instead.
func FlagError(cmd *cobra.Command, err error) error {
	if usage, ok := errors.AsType[*ExitError](err); ok {
		return usage
	}
	invalid, isInvalid := errors.AsType[*pflag.InvalidValueError](err)
	if number, ok := errors.AsType[*strconv.NumError](err); ok && isInvalid {
		return UsageError(HelpHint(cmd), "invalid argument %q for \"--%s\" flag: expected %s",
			invalid.GetValue(), invalid.GetFlag().Name, cmp.Or(expectedInput[number.Func], "a number"))
	}
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	switch {
	case !ok || unknown.GetSpecifiedShortnames() != "":
		return UsageError(HelpHint(cmd), "%v", err)
	case !cmd.HasParent() && cmd.Flags().NArg() > 0:
		return unknownCommand(cmd, "", cmd.Flags().Arg(0))
	}
	var known []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			known = append(known, "--"+f.Name)
		}
	})
	name := "--" + unknown.GetSpecifiedName()
	return UsageError(HelpHint(cmd), "%s has no flag %s; %s", cmd.CommandPath(), name, hint.For(name, known))
}

// expectedInput maps the name of a function in package strconv to a description of the input that
// it accepts.
var expectedInput = map[string]string{"ParseUint": "a whole number from 0", "ParseInt": "a whole number", "ParseBool": "true or false"}

// RejectTogether returns a usage error if the user combined flags that exclude each other. The
// argument "flag" names one flag, and "others" those that it excludes. The given reason is appended
// to the error.
//
// The flag's name may be followed by a value, as in "mutant all". That value only appears in the
// error's text.
func RejectTogether(cmd *cobra.Command, flag, reason string, others ...string) error {
	if at := slices.IndexFunc(others, cmd.Flags().Changed); at >= 0 && cmd.Flags().Changed(strings.Fields(flag)[0]) {
		return UsageError("", "--%s cannot be combined with --%s%s", flag, others[at], reason)
	}
	return nil
}

// RequireFlag returns a usage error if the user gave a flag without another one that it needs. The
// second argument names the needed flag, and the remaining arguments name those that need it.
func RequireFlag(cmd *cobra.Command, flag string, others ...string) error {
	if at := slices.IndexFunc(others, cmd.Flags().Changed); at >= 0 && !cmd.Flags().Changed(flag) {
		return UsageError(HelpHint(cmd), "--%s needs --%s", others[at], flag)
	}
	return nil
}

// HelpHint returns a hint that points to the help of cmd.
func HelpHint(cmd *cobra.Command) string {
	return fmt.Sprintf("see `%s --help`", cmd.CommandPath())
}

// MinArgs returns a validator that requires at least n arguments. The last parameter describes the
// missing argument for the error message, as in "a scenario".
func MinArgs(n int, what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) < n {
			return UsageError(HelpHint(cmd), "%s needs %s", cmd.CommandPath(), what)
		}
		return nil
	}
}

// OneArg returns a validator that requires exactly one argument. The parameter describes that
// argument for the error message, as in "a trace".
func OneArg(what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) != 1 {
			return UsageError(HelpHint(cmd), "%s needs %s, found %d arguments", cmd.CommandPath(), what, len(args))
		}
		return nil
	}
}

// NoArgs is a validator that returns a usage error if the command has any arguments.
func NoArgs(cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		return UsageError(HelpHint(cmd), "%s takes no arguments, found %q", cmd.CommandPath(), args[0])
	}
	return nil
}

// checkedValue is a flag value that is validated whenever it is set.
type checkedValue struct {
	pflag.Value
	check func(text string) error
}

// Set stores the flag's value, and returns an error if the text cannot be parsed or fails
// validation.
func (v checkedValue) Set(text string) error { return cmp.Or(v.Value.Set(text), v.check(text)) }

// RestrictFlag makes the named flag accept only the values that the given function returns, and
// offers them for shell completion. The third argument is the noun for such a value in the error
// message, such as "language".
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

// CountFlag adds an integer flag that rejects values outside the range from minValue to maxValue,
// both included.
func CountFlag(cmd *cobra.Command, into *int, name string, defaultValue, minValue, maxValue int, help string) {
	cmd.Flags().IntVar(into, name, defaultValue, help)
	f := cmd.Flag(name)
	f.Value = checkedValue{f.Value, func(text string) error {
		switch {
		case *into < minValue && maxValue == math.MaxInt:
			return UsageError("", "--%s %s: expected a number from %d", name, text, minValue)
		case *into < minValue || *into > maxValue:
			return UsageError("", "--%s %s: expected %d to %d", name, text, minValue, maxValue)
		}
		return nil
	}}
}

// CompleteFlag makes the shell complete the value of a flag with the strings that the given
// function returns.
func CompleteFlag(cmd *cobra.Command, flag string, names func() []string) {
	if err := cmd.RegisterFlagCompletionFunc(flag, CompleteFrom(names)); err != nil {
		panic(err) // The caller has not defined the flag.
	}
}

// CompleteFrom returns a shell completion that offers file names, and those strings from the given
// function that begin with the typed text.
func CompleteFrom(names func() []string) cobra.CompletionFunc {
	return func(_ *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
		matching := slices.DeleteFunc(names(), func(name string) bool { return !strings.HasPrefix(name, prefix) })
		return matching, cobra.ShellCompDirectiveDefault
	}
}
