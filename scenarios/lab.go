package scenarios

import (
	"os"
	"path/filepath"

	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
)

// Scenario is a parsed scenario file. It describes one or more runs, each with a cluster, client
// operations, faults and expected results.
type Scenario = spec.Scenario

// RunOptions says how to execute a scenario: the random seed, a bug to plant, where to write the
// trace, and more.
type RunOptions = runner.Options

// Seed returns the options for a simulated run with the given seed.
func Seed(seed uint64) RunOptions { return RunOptions{Seed: seed} }

// Lab is the entry point for running scenarios with one seed or with many, and for model-checking
// them. It never changes after New, and is safe for concurrent use. The methods of the embedded
// Runner give finer control, such as executing one run step by step.
type Lab struct {
	// Runner executes single runs.
	*runner.Runner
}

// New returns a Lab with what the kits bring. It returns an error if a protocol's description is incomplete or its name is taken.
func New(kits ...runner.Kit) (*Lab, error) {
	r, err := runner.New(kits...)
	if err != nil {
		return nil, err
	}
	return &Lab{r}, nil
}

// With returns a Lab that has one more kit.
func (l *Lab) With(kit runner.Kit) (*Lab, error) {
	r, err := l.Runner.With(kit)
	return &Lab{r}, err
}

// Load reads a scenario. If name ends in ".yaml" or ".yml" it is the path of a file, and otherwise
// the name of a built-in scenario. Each override replaces one value of the scenario and has the
// form path=value, such as "cluster.nodes=5". An error in the scenario is reported with its line
// and column.
func (l *Lab) Load(name string, overrides ...string) (*Scenario, error) {
	if ext := filepath.Ext(name); ext != ".yaml" && ext != ".yml" {
		return l.LoadBuiltin(name, overrides...)
	}
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return l.Parse(name, file, overrides...)
}
