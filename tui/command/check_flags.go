package command

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"quorumlab/checker/explore"
)

// wrongModel is the error for a model that cannot be built: what was found and what is
// allowed, with a hint. where is the flag or file that the values come from.
func wrongModel(where string, err error) error {
	wrong, ok := errors.AsType[*explore.WrongParameter](err)
	switch {
	case !ok && strings.HasPrefix(where, "--"):
		return usage("", "%v", err)
	case !ok:
		return usage("", "%s %v", where, err)
	}
	return usage(wrong.Hint, "%s %s=%s: found %s, expected %s", where, wrong.Name, wrong.Value, wrong.Found, wrong.Expected)
}

// ofAnother returns an error if a mutant does not belong to a protocol, nil if it may.
func (l *lab) ofAnother(mutant, protocol string) error {
	m, err := l.Catalog.Mutant(mutant)
	if err != nil || m.Protocol == "" || m.Protocol == protocol {
		return nil
	}
	return usage("`quorumlab check "+m.Protocol+" --mutant "+mutant+"` explores a world that shows it",
		"mutant %s is one of %s, but the model is %s", mutant, m.Protocol, protocol)
}

// writes checks, before a long search, that a file can be written afterwards. It changes
// nothing.
func writes(name string) error {
	if name == "" {
		return nil
	}
	if file, err := os.OpenFile(name, os.O_WRONLY, 0); err == nil {
		return file.Close()
	} else if !errors.Is(err, os.ErrNotExist) {
		return fileError(name, err)
	}
	file, err := os.CreateTemp(filepath.Dir(name), filepath.Base(name)+".*")
	if err != nil {
		return fileError(name, err)
	}
	return errors.Join(file.Close(), os.Remove(file.Name()))
}

// heeded reports a flag that would have no effect.
func (f *checkFlags) heeded(cmd *cobra.Command, args []string) error {
	changed := cmd.Flags().Changed
	for _, flag := range [][2]string{{"walks", "walk"}, {"walk-steps", "walk"}, {"walk-depth", "walk"}, {"every", "checkpoint"}} {
		if changed(flag[0]) && !changed(flag[1]) {
			return usage("", "--%s needs --%s", flag[0], flag[1])
		}
	}
	for _, name := range []string{"symmetry", "wide", "audit", "max-states", "max-depth"} {
		if changed("walk") && changed(name) {
			return usage("limit it with --walks and --walk-steps", "--walk cannot be combined with --%s", name)
		}
	}
	if f.por == porBoth && len(args) > 1 && slices.Contains(porWays(), args[len(args)-1]) {
		return usage("write --por="+args[len(args)-1], "--por and %s: a way is not an argument of its own", args[len(args)-1])
	}
	return nil
}

// The modes of partial-order reduction.
const (
	porBoth       = "both"
	porPersistent = "persistent"
	porSleep      = "sleep"
)

func porWays() []string { return []string{porBoth, porPersistent, porSleep} }

// together checks which flags go together.
func (f *checkFlags) together() error {
	walks := f.scheduler != ""
	switch {
	case f.dfs && (f.Audit || walks):
		return usage("", "--dfs cannot be combined with --audit or --walk")
	case f.por != "" && (f.dfs || walks):
		return usage("", "--por cannot be combined with --dfs or --walk")
	case (f.checkpoint != "" || f.resume != "") && (f.dfs || walks || f.Audit):
		return usage("", "--checkpoint and --continue cannot be combined with --dfs, --walk or --audit")
	case f.trace != "" && (f.trace == f.checkpoint || f.trace == f.resume):
		return usage("", "--trace %s: that file holds the saved search", f.trace)
	case f.checkpoint != "" && !regular(f.checkpoint):
		return usage("", "--checkpoint %s: expected a file that can be replaced", f.checkpoint)
	case f.every <= 0:
		return usage("", "--every %s: expected a time greater than 0, as 60s", f.every)
	}
	return nil
}

// checkArguments takes one model; with --mutant all any number of protocols.
func checkArguments(flags *checkFlags) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if err := flags.heeded(cmd, args); err != nil {
			return err
		}
		if flags.mutant == zooAll {
			return apart(cmd, "mutant all", ": every mutant has its own world",
				"set", "symmetry", "por", "stop", "dfs", "audit", "max-depth", "trace", "walk", "coverage", "checkpoint", "continue")
		}
		return exactlyOne("a model")(cmd, args)
	}
}
