package scenarios

import (
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/external"
	"quorumlab/scenarios/runner"
)

// Lab runs, sweeps and model-checks scenarios. It never changes after NewLab, and is safe for
// concurrent use. The methods of the embedded Runner give finer control, such as executing one
// run step by step.
type Lab struct {
	*runner.Runner
}

// NewLab returns a lab that knows the built-in protocols and the given ones. It returns an error
// if a protocol's description is incomplete or its name is taken.
func NewLab(more ...protocols.Protocol) (*Lab, error) {
	r, err := runner.New(append(catalog.All(), more...))
	if err != nil {
		return nil, err
	}
	return &Lab{r}, nil
}

// WithPrograms returns a copy of the lab that can run scenarios whose nodes are an external
// program. The function open loads the program at a path.
func (l *Lab) WithPrograms(open func(path string) (external.Program, error)) *Lab {
	return &Lab{l.Runner.WithPrograms(open)}
}
