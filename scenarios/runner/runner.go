package runner

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"hash/fnv"
	"io"
	"io/fs"
	"runtime/debug"
	"slices"
	"sync"

	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/history"
	"quorumlab/checker/invariant"
	"quorumlab/checker/measure/cost"
	"quorumlab/checker/refine"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/external"
	"quorumlab/scenarios/internal/nemesis"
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
	// worldCodec knows what is in the worlds of all protocols.
	worldCodec func() (*codec.Codec, error)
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
		if err := checkWorld(protocol); err != nil {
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
	return &Runner{Catalog: known, codec: c, worldCodec: worldCodec, shelves: shelves, vocabulary: vocabulary(known), mutant: known.Mutant}, err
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

func (r *Report) add(result Result) {
	if len(r.Runs) == 0 || result.Hash == "" {
		r.Hash = result.Hash
	} else {
		hash := fnv.New64a()
		fmt.Fprint(hash, r.Hash, result.Hash)
		r.Hash = fmt.Sprintf("%016x", hash.Sum64())
	}
	r.Runs = append(r.Runs, result)
	r.Steps += result.Steps
	r.VirtualSeconds += result.Duration.Seconds()
	r.Verdicts = append(r.Verdicts, result.Verdicts...)
	r.Availability = append(r.Availability, result.Availability...)
	for _, what := range result.Unplayed {
		if !slices.Contains(r.Unplayed, what) {
			r.Unplayed = append(r.Unplayed, what)
		}
	}
	r.Unchecked = append(r.Unchecked, result.Unchecked...)
	if result.Work != nil {
		r.Work = append(r.Work, *result.Work)
	}
	if result.InDoubt != nil {
		r.InDoubt = append(r.InDoubt, *result.InDoubt)
	}
	if result.Cost != nil {
		r.Cost = append(r.Cost, RunCost{Run: result.Run.Name, Cost: *result.Cost})
	}
}

// Execution is a run under way. It is executed in stages, so that callers can inspect it in
// between: Begin, Watch, Execute, Judge.
type Execution struct {
	run        *spec.Run
	stage      Stage
	sim        *sim.Simulator    // the stage itself, or the ledger of another
	conclusion Conclusion        // of another
	programs   *external.Cluster // nil if the nodes run none
	nemesis    *nemesis.Nemesis
	leaders    Leaders
	members    *nemesis.Membership
	phases     phases
	clients    *recorder
	tally      *tally
	doubts     *doubts
	usage      *usage
	stability  *stabilityChecker // nil unless the run expects that property
	expiry     *expiryChecker    // nil unless the run expects that property
	invariants *invariant.Set
	trace      *trace.Recorder     // nil: no hash is wanted
	cost       *cost.Meter         // nil: it is not wanted
	truth      *omniscientObserver // nil: likewise
	refinement *refine.Checker     // nil: likewise, or there is no specification
	explored   bool                // it is an ending: exploration has judged what clients see
	failure    error               // of a node
	search     history.Options     // for an order of what clients saw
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

// prepare makes a simulator and all that watches it.
func (l *Runner) prepare(scenario *spec.Scenario, run *spec.Run, options Options) (*Execution, error) {
	wrap, err := l.wrapper(options.Mutant, run.Protocol)
	if err != nil {
		return nil, err
	}
	setup, err := l.setup(run, wrap)
	if err != nil {
		return nil, err
	}
	if wrap != nil {
		m, _ := l.mutant(options.Mutant)
		setup.Trusting = m.SkipConfigCheck
	}
	x := &Execution{
		run: run, phases: phases{normal: conditions(run)}, clients: newRecorder(run),
		search: history.Options{MaxSteps: cmp.Or(options.MaxSearchSteps, LinearSteps)},
	}
	if x.programs, err = l.host(run, setup, options); err != nil {
		return nil, err
	}
	invariants := setup.Protocol.Lab.Invariants
	if options.Stage != nil {
		invariants = nil // another stage has them judged: see Conclusion
	}
	if x.invariants, err = invariant.NewSet(invariants...); err != nil {
		return nil, fmt.Errorf("scenarios: %w", err)
	}
	service, _ := l.Catalog.Lookup(run.Protocol) // applications may have none
	if err := x.takeStage(setup, service, options); err != nil {
		return nil, err
	}
	x.addObservers(setup, options)
	if options.Cost {
		x.cost = cost.NewMeter(l.codec)
		x.sim.Watch(x.cost)
	}
	if options.GroundTruth {
		x.truth = newTruth(run)
		x.sim.Watch(x.truth)
	}
	if options.Refine && refine.HasSpec(setup.Protocol.Name) {
		x.refinement = refine.NewChecker()
		x.sim.Watch(x.refinement)
	}
	if !options.SkipHash && options.Stage == nil {
		x.trace, err = trace.NewRecorder(options.Trace, l.codec, header(scenario, run, options))
		if err != nil {
			return nil, err
		}
		x.sim.Watch(x.trace)
	}
	return x, x.startNemesis(options)
}

// addObservers adds the observers on which the verdicts are based.
func (x *Execution) addObservers(setup *sim.Setup, options Options) {
	run := x.run
	x.tally = newTally(run, &x.phases, setup)
	x.doubts, x.usage = newDoubts(), newUsage()
	x.members = nemesis.NewMembership(run)
	heard := &noteWatcher{listeners: []listener{&x.leaders, &x.phases, x.members, x.tally, x.doubts}}
	for _, o := range []sim.Observer{&x.leaders, &x.phases, x.clients, x.tally, heard, x.invariants} {
		x.sim.Watch(o)
	}
	if len(run.Applications) > 0 {
		heard.listeners = append(heard.listeners, x.usage)
		x.sim.Watch(x.usage)
	}
	if options.Stage == nil { // The checks of timing look into the nodes, which only the simulator has.
		x.watchTiming(heard)
	}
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
