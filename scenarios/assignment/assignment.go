// Package assignment tests and marks programs that students hand in. An assignment is a list of stages, each of which
// is a scenario that the program must pass with many seeds. README.md is the guide.
package assignment

import (
	"cmp"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/scenarios"
	"quorumlab/scenarios/spec"
)

// File is the file that makes a folder an assignment.
const File = "assignment.yaml"

// These are the names of the built-in assignments.
const (
	// RaftLab is the Raft lab of MIT's 6.5840. It is also the value of Assignment.Interface for that lab.
	RaftLab = "6.5840"
	// KeyValueStore is a replicated store over Maelstrom's protocol, in any language.
	KeyValueStore = "kv"
)

// Assignment is the content of File.
type Assignment struct {
	// Title names the assignment.
	Title string `yaml:"title" jsonschema:"required"`
	// Interface is what a submission implements: Maelstrom's protocol, which is the default, or the Raft of 6.5840.
	Interface string `yaml:"interface,omitempty" as:"maelstrom|6.5840"`
	// TimeLimit is the time on the clock after which `grade` gives up a build or a stage, and leaves the mark empty. Default 30m.
	TimeLimit time.Duration `yaml:"time-limit,omitempty" above0:"a time limit"`
	// MemoryMiB limits the memory of each node, as the key memory-mib of a scenario's program does.
	MemoryMiB int `yaml:"memory-mib,omitempty" above0:"a size"`
	// Stages lists the stages in the order in which they are tested.
	Stages []Stage `yaml:"stages" jsonschema:"required"`

	// files is the assignment's folder.
	files fs.FS
}

// Stage is one part of an assignment. A submission gets all of its points or none.
type Stage struct {
	// Name identifies the stage.
	Name string `yaml:"name" as:"name" jsonschema:"required"`
	// Points is what the stage is worth.
	Points int `yaml:"points" jsonschema:"required"`
	// Scenario is the path of a scenario within the assignment's folder. The submission replaces its program.
	Scenario string `yaml:"scenario" jsonschema:"required"`
	// Mode is as for `sweep --mode`. Default both.
	Mode string `yaml:"mode,omitempty" as:"scripted|swarm|both"`
	// Seeds is the number of seeds.
	Seeds int `yaml:"seeds" jsonschema:"required" above0:"a number of seeds"`
	// NativeSeeds is their number for a program that runs in real time. Default 2, but at most Seeds.
	NativeSeeds int `yaml:"native-seeds,omitempty" above0:"a number of seeds"`
	// QuickSeeds is their number for `test`, which makes the first of the runs that `grade` makes. Default and at most: Seeds.
	QuickSeeds int `yaml:"quick-seeds,omitempty" above0:"a number of seeds"`
}

//go:embed builtin reference/node.go
var builtinFiles embed.FS

// Open returns the assignment in a folder, or else the built-in one with that name.
func Open(name string) (*Assignment, error) {
	if _, err := os.Stat(filepath.Join(name, File)); err != nil && (name == RaftLab || name == KeyValueStore) {
		files, _ := fs.Sub(builtinFiles, "builtin/"+name) // The path is valid.
		return read(files, File)
	}
	a, err := read(os.DirFS(name), filepath.Join(name, File))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s is not a folder with a file %s\n  hint: `quorumlab new assignment` writes one; the built-in ones are %s and %s", name, File, KeyValueStore, RaftLab)
	}
	return a, err
}

// read reads the assignment in a folder. Errors call its File by the given name.
func read(files fs.FS, name string) (*Assignment, error) {
	text, err := fs.ReadFile(files, File)
	if err != nil {
		return nil, err
	}
	a, err := spec.Decode[Assignment](name, text)
	if err != nil {
		return nil, err
	}
	if len(a.Stages) == 0 {
		return nil, fmt.Errorf("%s lists no stages", name)
	}
	for i, stage := range a.Stages {
		if slices.ContainsFunc(a.Stages[:i], func(s Stage) bool { return s.Name == stage.Name }) {
			return nil, fmt.Errorf("%s has two stages with the name %s", name, stage.Name)
		}
		if stage.QuickSeeds > stage.Seeds {
			return nil, fmt.Errorf("%s: the stage %s has more quick-seeds than seeds", name, stage.Name)
		}
		if _, err := fs.Stat(files, stage.Scenario); err != nil {
			return nil, fmt.Errorf("%s: the stage %s has the scenario %s, which is not in the assignment's folder", name, stage.Name, stage.Scenario)
		}
	}
	a.files, a.TimeLimit = files, cmp.Or(a.TimeLimit, 30*time.Minute)
	return &a, nil
}

// Validate returns an error if the scenario of a stage is invalid.
func (a *Assignment) Validate(lab *scenarios.Lab) error {
	for i := range a.Stages {
		if _, err := a.scenario(lab, &a.Stages[i], "node.wasm"); err != nil {
			return err
		}
	}
	return nil
}

// Points returns what all stages are worth.
func (a *Assignment) Points() (total int) {
	for _, stage := range a.Stages {
		total += stage.Points
	}
	return total
}

// scenario returns the scenario of a stage, for the program in a file and with further overrides.
func (a *Assignment) scenario(lab *scenarios.Lab, stage *Stage, program string, overrides ...string) (*spec.Scenario, error) {
	text, err := fs.ReadFile(a.files, stage.Scenario)
	if err != nil {
		return nil, err
	}
	own := []string{"protocol.program=" + strconv.Quote(program)}
	if a.MemoryMiB > 0 {
		own = append(own, fmt.Sprint("protocol.memory-mib=", a.MemoryMiB))
	}
	s, err := lab.Parse(filepath.Base(stage.Scenario), strings.NewReader(string(text)), append(own, overrides...)...)
	if err != nil {
		return nil, err
	}
	for _, run := range s.Runs {
		if run.Program == nil || run.Program.Path != program {
			return nil, fmt.Errorf("%s: the run %s does not run the submission\n  hint: name the program only at the top of the file", stage.Scenario, run.Name)
		}
		if stage.Mode == string(scenarios.Swarm) && !run.HasSwarm() {
			return nil, fmt.Errorf("%s: the run %s has no `swarm`, so the mode swarm would leave it out", stage.Scenario, run.Name)
		}
	}
	return s, nil
}

// ExampleFiles returns the files of the assignment KeyValueStore by their paths: its handout, its stages and its skeletons.
func ExampleFiles() map[string][]byte {
	const folder = "builtin/" + KeyValueStore
	files := map[string][]byte{}
	// Reading embedded files cannot fail. The skeleton's names end in .txt here, so that it is no package of this module.
	files["go/node.go"], _ = builtinFiles.ReadFile("reference/node.go")
	_ = fs.WalkDir(builtinFiles, folder, func(name string, entry fs.DirEntry, _ error) error {
		if !entry.IsDir() {
			files[strings.TrimSuffix(strings.TrimPrefix(name, folder+"/"), ".txt")], _ = builtinFiles.ReadFile(name)
		}
		return nil
	})
	return files
}
