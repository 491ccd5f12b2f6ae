package runner

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"runtime/debug"
	"sync"

	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/refine"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/external"
	"quorumlab/scenarios/internal/nemesis"
	"quorumlab/scenarios/internal/search"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// Runner runs scenarios. It never changes once made and may be used by many
// goroutines at once.
type Runner struct {
	// Catalog has the protocols that it knows.
	Catalog catalog.Catalog
	codec   *codec.Codec
	shelves map[string]fs.FS // see shelve
	// modelCodec knows what is in the worlds of all protocols.
	modelCodec func() (*codec.Codec, error)
	vocabulary spec.Vocabulary // with all protocols
	mutant     func(name string) (protocols.Mutant, error)
	open       func(path string) (external.Program, error) // nil: see WithPrograms
}

// New returns a lab that knows the protocols of a catalog. The error says what is wrong
// with the description of one.
func New(known catalog.Catalog) (*Runner, error) {
	if err := known.Validate(); err != nil {
		return nil, err
	}
	for _, protocol := range known {
		if err := search.ValidateCheckBounds(protocol); err != nil {
			return nil, err
		}
	}
	c, err := codec.NewCodec(known.Types(), external.Description().Types, sim.Types())
	if err != nil {
		return nil, fmt.Errorf("scenarios: %w", err)
	}
	worldCodec := sync.OnceValues(func() (*codec.Codec, error) {
		return codec.NewCodec(known.Types(), sim.Types(), nodes.Types(), refine.Types())
	})
	shelves, err := shelve(known)
	return &Runner{Catalog: known, codec: c, modelCodec: worldCodec, shelves: shelves, vocabulary: vocabulary(known), mutant: known.Mutant}, err
}

// Options is how a scenario is run.
type Options struct {
	Seed uint64
	// Mutant names the mutant that all nodes are wrapped in; "": none.
	Mutant string
	// Trace, if not nil, gets the trace.
	Trace io.Writer
	// SkipHash leaves the hash out, which makes runs faster; Trace is nil.
	SkipHash bool
	// Cost enables measuring what operations cost.
	Cost bool
	// Interventions are the manual actions during the run, in order.
	Interventions []trace.Intervention
	// Refine checks the run step by step against its protocol's specification, if there is
	// one.
	Refine bool
	// GroundTruth enables gathering what an observer of all nodes knows.
	GroundTruth bool
	// Stage, if not nil, makes the stage that replaces the simulator for the run. There is
	// then no Trace and no hash.
	Stage func(Play) (Stage, error)
	// MaxSearchSteps bounds the search for an order of what clients saw; 0: LinearSteps.
	MaxSearchSteps int
	// IgnoreExpectations makes every verdict acceptable, for a run that a user has changed by hand.
	IgnoreExpectations bool
}

// Run executes all runs of a scenario. The error is a usage error, the Trace writer's or
// the context's, and the report has the runs before it. A run that misses its expectations
// is not an error.
func (l *Runner) Run(ctx context.Context, scenario *spec.Scenario, options Options) (*Report, error) {
	report := &Report{Schema: ReportVersion, Scenario: scenario.Name, Seed: options.Seed, Mutant: options.Mutant}
	for i := range scenario.Runs {
		result, err := l.Execute(ctx, scenario, &scenario.Runs[i], options)
		if err != nil {
			return report, err
		}
		report.add(*result)
	}
	return report, nil
}

// Execute executes one run of a scenario, and judges it. The run need not be the scenario's
// own (it may be a Swarm's, or a smaller one), but then its trace does not replay:
// replaying takes the run from the scenario. The error is a usage error, the Trace writer's
// or the context's.
func (l *Runner) Execute(ctx context.Context, scenario *spec.Scenario, run *spec.Run, options Options) (*Result, error) {
	running, err := l.Prepare(scenario, run, options)
	if err != nil {
		return nil, err
	}
	if err := running.Execute(ctx); err != nil {
		return nil, err
	}
	return running.Check(ctx)
}

// wrapper returns a function that turns nodes into mutants, or nil if none are wanted.
func (l *Runner) wrapper(mutant, protocol string) (func(protocols.Node) protocols.Node, error) {
	if mutant == "" {
		return nil, nil
	}
	m, err := l.mutant(mutant)
	if err != nil {
		return nil, err
	}
	if m.Protocol != "" && m.Protocol != protocol {
		return nil, fmt.Errorf("mutant %s is one of %s, but the run is one of %s\n  hint: the scenario %s shows it",
			m.Name, m.Protocol, protocol, m.Scenario)
	}
	return m.Wrap, nil
}

// header tells what a run is one of.
func header(scenario *spec.Scenario, run *spec.Run, options Options) trace.Header {
	h := trace.Header{
		Trace: trace.Version, Scenario: scenario.Name, Run: run.Name, Seed: options.Seed, Mutant: options.Mutant, Interventions: options.Interventions,
		Refine:   options.Refine,
		Document: json.RawMessage(scenario.Canonical), Code: CodeVersion(), Nodes: NodeNames(run),
	}
	for _, client := range run.Clients {
		h.Clients = append(h.Clients, client.Name)
	}
	for range nemesis.OperatorClients(run) {
		h.Clients = append(h.Clients, spec.Operator)
	}
	return h
}

// CodeVersion returns the revision that the program was built from or, if that
// is not known, the module's version; "(devel)" if neither is.
func CodeVersion() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "(devel)"
	}
	for _, s := range info.Settings {
		if s.Key == "vcs.revision" {
			return s.Value
		}
	}
	return cmp.Or(info.Main.Version, "(devel)")
}
