package runner

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"sync"

	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/invariant"
	"quorumlab/checker/monitors"
	"quorumlab/checker/property"
	"quorumlab/network/version"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/support/maelstrom"
	"quorumlab/protocols/support/registry"
	"quorumlab/protocols/support/steprule"
	"quorumlab/scenarios/internal/nemesis"
	"quorumlab/scenarios/internal/plan"
	"quorumlab/scenarios/internal/search"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// ErrNotRepeated is wrapped by the error for a failing run that passes when it is executed again
// with the same seed, which means that something is not deterministic.
var ErrNotRepeated = errors.New("does not fail again")

// Runner executes scenarios. It never changes after New, and is safe for concurrent use.
type Runner struct {
	// Kit is the sum of the kits, with the engine's own monitors.
	Kit
	*plan.Planner
	kits    []Kit
	builtin []protocols.Protocol
	// codec knows the types of all nodes, messages and records, and modelCodec those in the states of a model too.
	// They are made when a run needs them, which saves a quarter of the time in which a command starts.
	codec, modelCodec func() (*codec.Codec, error)
	// scenarioFolders maps the name of each built-in scenario to the folder that contains it.
	scenarioFolders map[string]fs.FS
	vocabulary      spec.Vocabulary
}

// New returns a Runner that can execute scenarios with what the kits bring. It returns an
// error if the description of a protocol is incomplete, or if two protocols or scenarios have the
// same name.
func New(kits ...Kit) (*Runner, error) {
	r := &Runner{kits: kits}
	needsValidation := false
	for _, kit := range kits {
		r.add(kit)
		needsValidation = needsValidation || !kit.IsBuiltin && len(kit.Catalog.Protocols) > 0
	}
	r.Monitors = append(r.Monitors, monitors.General()...)
	types := sync.OnceValue(r.Catalog.Types)
	r.codec = sync.OnceValues(func() (*codec.Codec, error) { return codec.NewCodec(types(), sim.Types()) })
	r.modelCodec = sync.OnceValues(func() (*codec.Codec, error) {
		return codec.NewCodec(types(), sim.Types(), nodes.Types(), cmp.Or(r.Specification, &search.Specification{}).Types)
	})
	if needsValidation {
		if err := r.Validate(); err != nil {
			return nil, err
		}
	}
	r.vocabulary = r.newVocabulary()
	r.Planner = plan.New(r, &r.Catalog, &r.vocabulary, r.Outliners)
	var err error
	r.scenarioFolders, err = indexScenarios(kits)
	return r, err
}

// With returns a Runner that has one more kit.
func (r *Runner) With(kit Kit) (*Runner, error) { return New(append(slices.Clip(r.kits), kit)...) }

// Only returns a copy of r that leaves out the runs of other protocols when it parses a scenario.
func (r *Runner) Only(protocol string) *Runner {
	only := *r
	only.vocabulary.OnlyProtocol = protocol
	return &only
}

func (r *Runner) add(kit Kit) {
	if kit.IsBuiltin {
		r.builtin = append(r.builtin, kit.Catalog.Protocols...)
	} else {
		kit.Catalog.Protocols = slices.Clone(kit.Catalog.Protocols)
		for i, protocol := range kit.Catalog.Protocols {
			kit.Catalog.Protocols[i].Lab.Invariants = slices.Concat(protocol.Lab.Invariants, invariant.NoteRules(&protocol))
		}
	}
	r.Catalog = r.Catalog.With(kit.Catalog)
	r.Monitors = append(r.Monitors, kit.Monitors...)
	r.Outliners = append(r.Outliners, kit.Outliners...)
	r.Specification = cmp.Or(kit.Specification, r.Specification)
	r.Applications = cmp.Or(kit.Applications, r.Applications)
	if kit.Programs != nil {
		r.Programs = kit.Programs
	}
}

// Validate returns an error if the description of a protocol is incomplete or wrong.
func (r *Runner) Validate() error {
	var declared registry.Catalog
	for _, kit := range r.kits {
		declared = declared.With(kit.Catalog)
	}
	if err := declared.Validate(); err != nil {
		return err
	}
	for _, protocol := range declared.Protocols {
		if err := cmp.Or(search.ValidateCheckBounds(protocol, r.SpecificationOf(protocol.Name)), validateGuarantees(protocol)); err != nil {
			return err
		}
	}
	if _, err := r.codec(); err != nil {
		return fmt.Errorf("scenarios: %w", err)
	}
	return nil
}

// ReliesOnStepRules reports whether a protocol's first wrong step is caught. Otherwise a run must go on until it does harm, and a
// client must see that. A user's rules may cover only some steps, and so never make the search weaker.
func (r *Runner) ReliesOnStepRules(protocol protocols.Protocol) bool {
	_, isBuiltin := protocols.Find(r.builtin, protocol.Name)
	return isBuiltin && slices.ContainsFunc(steprule.Invariants(), func(rule protocols.Invariant) bool { return protocol.HasInvariant(rule.Name) })
}

// SpecificationOf returns nil unless the named protocol has a specification.
func (r *Runner) SpecificationOf(protocol string) *search.Specification {
	if r.Specification == nil || !slices.Contains(r.Specification.Protocols, protocol) {
		return nil
	}
	return r.Specification
}

// NeedsRefine reports whether only a run with Options.Refine checks a property.
func (r *Runner) NeedsRefine(property string) bool {
	return r.Specification != nil && r.Specification.Property == property
}

// DefaultGuarantees returns what three nodes of a protocol promise with its default parameters.
func DefaultGuarantees(protocol protocols.Protocol) protocols.Guarantees {
	if protocol.Lab.Guarantees == nil {
		return protocols.Guarantees{}
	}
	return protocol.Lab.Guarantees(protocol.DefaultConfig())
}

// validateGuarantees returns an error for a misspelt promise or kind of fault, which the searches would otherwise leave out.
func validateGuarantees(protocol protocols.Protocol) error {
	guarantees := DefaultGuarantees(protocol)
	for _, name := range slices.Concat(guarantees.Waived, guarantees.Extra, guarantees.Conditional) {
		isNamed := func(d invariant.Description) bool { return d.Name == name }
		if !slices.ContainsFunc(append(invariant.All(protocol), property.All()...), isNamed) {
			return fmt.Errorf("protocol %s: its Guarantees name %q, but there is no such property\n  hint: `quorumlab list invariants` names them", protocol.Name, name)
		}
	}
	for _, name := range guarantees.ToleratedFaults {
		if !slices.Contains(sim.FaultClasses(), sim.FaultClass(name)) {
			return fmt.Errorf("protocol %s: its ToleratedFaults name %q, but the kinds of fault are %v", protocol.Name, name, sim.FaultClasses())
		}
	}
	return nil
}

// Options says how to execute a run. The zero value executes it in the simulator with seed 0.
type Options struct {
	// Seed determines all random choices: delays, losses, drawn operations and the targets of
	// faults.
	Seed uint64
	// Mutant is the name of a known bug to plant in all nodes, or "" for none.
	Mutant string
	// Trace, if not nil, receives the trace of the run, which Replay can execute again.
	Trace io.Writer
	// SkipHash makes the run faster by neither hashing nor writing its trace. Trace is then
	// ignored.
	SkipHash bool
	// SkipEvents makes the run faster by keeping no human-readable log. Result.Events is then empty.
	SkipEvents bool
	// HashSteps makes the runner fill in Result.StepHashes if the protocol is a user's (protocols.Lab.RunStep).
	HashSteps bool
	// Repeats, if not nil, holds the Result.StepHashes of an earlier execution of the same run with the same
	// options. The first step that differs is reported as the failure of a node that is not deterministic.
	Repeats []uint32
	// Cost makes the runner count the messages and fsyncs of each operation; see Result.Cost.
	Cost bool
	// Interventions lists, in order, the manual actions of a user in the interactive stepper, such
	// as crashing a node. The run repeats them.
	Interventions []trace.Intervention
	// Refine makes the runner compare each step with the protocol's specification, if it has one.
	Refine bool
	// GroundTruth makes the runner also record the internal state of the nodes, which clients
	// cannot see.
	GroundTruth bool
	// NewBackend, if not nil, creates what executes the run in place of the simulator, such as a
	// cluster of real processes. The run then has no trace and no hash.
	NewBackend func(BackendConfig) (Backend, error)
	// MaxSearchSteps bounds the search for a linearization. If it is 0,
	// checker.DefaultMaxSearchSteps applies.
	MaxSearchSteps int
	// Stderr, if not nil, receives what the nodes of an external program write on standard error.
	Stderr func(node, text string)
	// OnMessage, if not nil, is called whenever a message of an external program, or of its clients
	// and services, is sent, received or dropped.
	OnMessage func(*maelstrom.Event)
	// IgnoreExpectations makes every verdict acceptable, for a run that a user has changed by hand.
	IgnoreExpectations bool
}

// Run executes and checks all runs of a scenario. It returns an error if the options do not fit the
// scenario, the trace cannot be written, or ctx ends; the report then holds the runs completed so
// far. A run that misses its expectations is not an error.
func (r *Runner) Run(ctx context.Context, scenario *spec.Scenario, options Options) (*Report, error) {
	report := &Report{Schema: ReportVersion, Scenario: scenario.Name, Seed: options.Seed, Mutant: options.Mutant}
	for i := range scenario.Runs {
		result, err := r.Execute(ctx, scenario, &scenario.Runs[i], options)
		if err != nil {
			return report, err
		}
		report.add(*result)
	}
	return report, nil
}

// Execute executes one run of a scenario and checks its properties. It returns an error if the
// options do not fit the run, the trace cannot be written, or ctx ends. The run may be a modified
// copy of one in the scenario, for example with random faults, but its trace can be replayed only
// if the scenario itself contains the run.
func (r *Runner) Execute(ctx context.Context, scenario *spec.Scenario, run *spec.Run, options Options) (*Result, error) {
	execution, err := r.Prepare(scenario, run, options)
	if err != nil {
		return nil, err
	}
	if err := execution.Execute(ctx); err != nil {
		return nil, err
	}
	return execution.Check(ctx)
}

// findMutant returns the named known bug, or the zero value if the name is "". It returns an error
// if the bug is unknown or belongs to another protocol.
func (r *Runner) findMutant(name, protocol string) (protocols.Mutant, error) {
	if name == "" {
		return protocols.Mutant{}, nil
	}
	m, err := r.Catalog.Mutant(name)
	if err == nil && m.Protocol != "" && m.Protocol != protocol {
		err = fmt.Errorf("mutant %s is for the protocol %s, but this run uses %s\n  hint: try it with the scenario %s",
			m.Name, m.Protocol, protocol, m.Scenario)
	}
	return m, err
}

// traceHeader returns the first line of a run's trace, which holds all that is needed to repeat the
// run.
func (r *Runner) traceHeader(scenario *spec.Scenario, run *spec.Run, options Options) trace.Header {
	h := trace.Header{
		Trace: trace.Version, Scenario: scenario.Name, Run: run.Name, Seed: options.Seed, Mutant: options.Mutant, Interventions: options.Interventions,
		Refine:   options.Refine && r.SpecificationOf(run.Protocol) != nil,
		Document: json.RawMessage(scenario.Canonical), Code: version.Commit(), Nodes: NodeNames(run),
	}
	for _, client := range run.Clients {
		h.Clients = append(h.Clients, client.Name)
	}
	for range nemesis.OperatorClients(run) {
		h.Clients = append(h.Clients, spec.Operator)
	}
	return h
}
