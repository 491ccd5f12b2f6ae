package cli

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"quorumlab/protocols/support/hint"
)

// Group adds subcommands to cmd and returns cmd, which by itself then only prints its help.
// errorSuffix, such as " of cluster", follows the name in the error for an unknown subcommand.
func Group(cmd *cobra.Command, errorSuffix string, subcommands ...*cobra.Command) *cobra.Command {
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 {
			return unknownCommand(cmd, errorSuffix, args[0])
		}
		return nil
	}
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return cmd.Help() }
	cmd.AddCommand(subcommands...)
	return cmd
}

// unknownCommand returns the usage error for a name that is not a subcommand of cmd. The message
// reads `no command "NAME"`, followed by errorSuffix and a suggestion of the most similar
// subcommand.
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

// withPlainBooleans makes a usage function print --json in place of --json[=true|false]. Package pflag adds
// that suffix if the value has the method IsBoolFlag.
func withPlainBooleans(usage func(*cobra.Command) error) func(*cobra.Command) error {
	return func(cmd *cobra.Command) error {
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			if f.Value.Type() == "bool" {
				f.Value = struct{ pflag.Value }{f.Value}
			}
		})
		return usage(cmd)
	}
}

// RejectTogether returns a usage error if the user combined the given flag with one of
// excludedFlags. The argument `reason` is appended to the error. The argument `flag` is the flag's
// name, optionally followed by a value, as in "mutant all". That value is used only in the error's
// text.
func RejectTogether(cmd *cobra.Command, flag, reason string, excludedFlags ...string) error {
	if at := slices.IndexFunc(excludedFlags, cmd.Flags().Changed); at >= 0 && cmd.Flags().Changed(strings.Fields(flag)[0]) {
		return UsageError("", "--%s cannot be combined with --%s%s", flag, excludedFlags[at], reason)
	}
	return nil
}

// RequireFlag returns a usage error if the user gave one of dependentFlags without requiredFlag.
func RequireFlag(cmd *cobra.Command, requiredFlag string, dependentFlags ...string) error {
	if at := slices.IndexFunc(dependentFlags, cmd.Flags().Changed); at >= 0 && !cmd.Flags().Changed(requiredFlag) {
		return UsageError(HelpHint(cmd), "--%s needs --%s", dependentFlags[at], requiredFlag)
	}
	return nil
}

// HelpHint returns a hint that points to the help of cmd.
func HelpHint(cmd *cobra.Command) string {
	return fmt.Sprintf("see `%s --help`", cmd.CommandPath())
}

// MinArgs returns a validator that requires at least n command-line arguments. description names
// the missing argument in the error message, as in "a scenario".
func MinArgs(n int, description string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) < n {
			return UsageError(HelpHint(cmd), "%s needs %s", cmd.CommandPath(), description)
		}
		return nil
	}
}

// OneArg returns a validator that requires exactly one command-line argument. description names
// that argument in the error message, as in "a trace".
func OneArg(description string) cobra.PositionalArgs { return RangeArgs(1, 1, description) }

// RangeArgs is like OneArg, for minCount to maxCount arguments.
func RangeArgs(minCount, maxCount int, description string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) < minCount || len(args) > maxCount {
			return UsageError(HelpHint(cmd), "%s needs %s, found %d arguments", cmd.CommandPath(), description, len(args))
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

// RestrictFlag makes the named flag accept only the values that choices returns, and offers them
// for shell completion. noun is what the error message calls such a value, such as "language".
func RestrictFlag(cmd *cobra.Command, name, noun string, choices func() []string) {
	CompleteFlag(cmd, name, choices)
	f := cmd.Flag(name)
	f.Value = checkedValue{f.Value, func(text string) error {
		words := []string{text}
		if f.Value.Type() == "stringSlice" {
			words = strings.Split(text, ",")
		}
		for _, word := range words {
			if !slices.Contains(choices(), word) {
				return UsageError("", "--%s: no %s %q; %s", name, noun, word, hint.For(word, choices()))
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

// CompleteFlag makes the shell complete the value of flag with the strings that choices returns.
func CompleteFlag(cmd *cobra.Command, flag string, choices func() []string) {
	if err := cmd.RegisterFlagCompletionFunc(flag, CompleteFrom(choices)); err != nil {
		panic(err) // The caller has not defined the flag.
	}
}

// CompleteFrom returns a function for shell completion. That function calls choices for a list of
// words, and offers those that begin with the typed text. It also offers file names.
func CompleteFrom(choices func() []string) cobra.CompletionFunc {
	return func(_ *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
		matching := slices.DeleteFunc(choices(), func(name string) bool { return !strings.HasPrefix(name, prefix) })
		return matching, cobra.ShellCompDirectiveDefault
	}
}

// RejectEmptyFlags returns a usage error if the user has given a flag an empty value, which would
// otherwise count as leaving the flag out.
func RejectEmptyFlags(cmd *cobra.Command) (err error) {
	cmd.Flags().Visit(func(f *pflag.Flag) {
		list, isList := f.Value.(pflag.SliceValue)
		if f.Value.String() == "" || isList && (len(list.GetSlice()) == 0 || slices.Contains(list.GetSlice(), "")) {
			err = UsageError("give a value or leave the flag out; is a shell variable unset?", "--%s is empty", f.Name)
		}
	})
	return err
}

// Subcommand returns the subcommand with the given name, or nil.
func Subcommand(parent *cobra.Command, name string) *cobra.Command {
	for _, cmd := range parent.Commands() {
		if cmd.Name() == name {
			return cmd
		}
	}
	return nil
}
