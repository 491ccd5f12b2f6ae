package command

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/hint"
	"quorumlab/scenarios/language"
	"quorumlab/sim/trace"
)

// scenario returns the scenario that an argument means, and opens its programs.
func (l *lab) scenario(argument string, sets ...string) (*language.Scenario, error) {
	scenario, err := l.readScenario(argument, sets)
	if err != nil {
		return nil, err
	}
	return scenario, l.admit(scenario)
}

// readScenario reads a file if the argument looks like a path, else a scenario that is shipped.
func (l *lab) readScenario(argument string, sets []string) (*language.Scenario, error) {
	if !isPath(argument) {
		if _, err := os.Stat(argument); err == nil && !slices.Contains(l.Names(), argument) {
			return nil, usage("to name the file, write ./"+argument, "no scenario %q", argument)
		}
		return l.Shipped(argument, sets...)
	}
	file, err := openFile(argument)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return l.Parse(argument, file, sets...)
}

func runNames(scenario *language.Scenario) []string {
	return mapped(scenario.Runs, func(r language.Run) string { return r.Name })
}

// runIndex returns the index of the run that --run names, 0 if it names none.
func runIndex(scenario *language.Scenario, name string) (int, error) {
	names := runNames(scenario)
	at := slices.Index(names, name)
	if at < 0 && name != "" {
		return 0, usage("", "%s has no run %q; %s", scenario.Name, name, hint.For(name, names))
	}
	return max(at, 0), nil
}

func isPath(argument string) bool {
	return strings.ContainsAny(argument, `/\`) ||
		slices.Contains([]string{".yaml", ".yml", ".json"}, filepath.Ext(argument))
}

// mutantNames are for completion.
func (l *lab) mutantNames() []string {
	return mapped(l.Catalog.Mutants(), func(m protocols.Mutant) string { return m.Name })
}

// openFile opens a file to read. A folder is an error.
func openFile(name string) (*os.File, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, fileError(name, err)
	}
	info, err := file.Stat()
	if err == nil && info.IsDir() {
		err = errors.New("is a folder, not a file")
	}
	if err != nil {
		file.Close()
		return nil, fileError(name, err)
	}
	return file, nil
}

// fileError is an error that begins with the file's name, once.
func fileError(name string, err error) error {
	if path, ok := errors.AsType[*fs.PathError](err); ok {
		err = path.Err
	}
	return usage("", "%s: %w", name, err)
}

// create writes a file using a function; on failure the file is removed, unless it is a device.
func create(name string, write func(io.Writer) error) error {
	file, err := os.Create(name)
	if err != nil {
		return fileError(name, err)
	}
	err = write(file)
	if closing := file.Close(); err == nil {
		err = closing
	}
	if err != nil {
		if regular(name) {
			os.Remove(name)
		}
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}

// replace writes a file atomically: the old contents stay until the new ones are complete and on
// disk, and the permissions are kept. A link is followed. A device is written to directly.
func replace(name string, write func(io.Writer) error) error {
	if !regular(name) {
		return create(name, write)
	}
	if err := writes(name); err != nil {
		return err
	}
	if behind, err := filepath.EvalSymlinks(name); err == nil {
		name = behind
	}
	before, missing := os.Stat(name)
	err := create(name+".new", func(w io.Writer) error {
		file := w.(*os.File)
		if missing == nil {
			if err := file.Chmod(before.Mode().Perm()); err != nil {
				return err
			}
		}
		return errors.Join(write(w), file.Sync())
	})
	if err != nil {
		return err
	}
	return os.Rename(name+".new", name)
}

// regular reports whether a file can be removed or replaced, or does not exist yet: it is
// not a device or a pipe.
func regular(name string) bool {
	info, err := os.Stat(name)
	return err != nil || info.Mode().IsRegular()
}

// diverged reports whether an error means that a valid trace was not reproduced.
func diverged(err error) bool {
	problem, ok := errors.AsType[*trace.Problem](err)
	return ok && problem.Diverged
}
