package runner

import (
	"context"
	"errors"
	"slices"
	"time"

	"quorumlab/checker"
	"quorumlab/checker/measure/cost"
	"quorumlab/checker/property"
	"quorumlab/checker/record"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/guest"
	"quorumlab/scenarios/internal/nemesis"
	"quorumlab/scenarios/internal/workload"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
	"quorumlab/sim/trace"
)

// Execution is one run of a scenario in progress. Runner.Prepare creates it; the caller may then add
// observers with Watch, and must call Execute and Check in that order.
type Execution struct {
	run     *spec.Run
	expect  checker.Expectations
	backend Backend
	// sim is the simulator, and table records the faults of a run on real processes. Exactly one of
	// them is nil.
	sim     *sim.Simulator
	table   *FaultTable
	nemesis *nemesis.Nemesis
	host    Host
	// presumedLeader is the node of the last note guest.PresumedLeader, or 0.
	presumedLeader protocols.NodeID
	// pauses lists the pauses of goroutines so far.
	pauses []Pause
	// stepNodes is nil unless the run has a log, and its subject can be preempted.
	stepNodes stepNodes

	members  *nemesis.Membership
	recorder *record.Recorder
	// The following observers are nil unless the run or the options call for them.
	log          *eventLog
	applications ApplicationMeter
	trace        *trace.Recorder
	cost         *cost.Meter
	hasher       *stepHasher

	departure *departure
	changes   *changeMeter

	// isQuiet is true if the run went on after its planned end until nothing changed any more.
	isQuiet bool
	// failure is the panic or nondeterminism of a node that ended the run early, or nil.
	failure *sim.Failure
	// backendReport is what a backend other than the simulator reported when the run ended.
	backendReport BackendReport
}

// Prepare generates the random client operations for one run of a scenario and sets up its cluster,
// but does not start it. It returns an error if the options do not fit the run, or if Options.Trace
// cannot be written.
func (r *Runner) Prepare(scenario *spec.Scenario, run *spec.Run, options Options) (*Execution, error) {
	x, err := r.prepare(scenario, new(r.generateOperations(run, options)), options)
	if err != nil {
		return nil, err
	}
	return x, r.watchDeparture(x, scenario, run, options)
}

// GenerateOperations returns a copy of a simulated run whose random operations and final reads are written out.
func (r *Runner) GenerateOperations(run *spec.Run, seed uint64) spec.Run {
	return r.generateOperations(run, Options{Seed: seed})
}

// generateOperations returns a copy of run whose random operations are written out. The plan of a real cluster adds its own final reads.
func (r *Runner) generateOperations(run *spec.Run, options Options) spec.Run {
	generated := workload.Generate(*run, options.Seed)
	if len(run.Random) > 0 && options.NewBackend == nil {
		return r.WithFinalReads(generated, 0)
	}
	return generated
}

// prepare sets up the cluster and the observers of a run, without executing a step. The run's
// random operations must already have been generated.
func (r *Runner) prepare(scenario *spec.Scenario, run *spec.Run, options Options) (*Execution, error) {
	mutant, err := r.findMutant(options.Mutant, run.Protocol)
	if err != nil {
		return nil, err
	}
	if err := planInterventions(run, options.Interventions); err != nil {
		return nil, err
	}
	setup, err := r.newSetup(run)
	if err != nil {
		return nil, err
	}
	setup.Wrap, setup.SkipConfigCheck = mutant.Wrap, mutant.SkipConfigCheck
	waiveChangedTimeline(run, options)
	x := &Execution{run: run, expect: Expectations(run), members: nemesis.NewMembership(run)}
	x.expect.MaxSearchSteps, x.expect.Waived = options.MaxSearchSteps, options.IgnoreExpectations
	if x.host, err = SubjectOf(run).Host(run, setup, options); err != nil {
		return nil, err
	}
	clients := setup.Clients[:len(run.Clients)]
	service, _ := r.Catalog.Lookup(run.Protocol) // A run with only applications has no such protocol.
	if err := x.createBackend(setup, service, options); err != nil {
		return nil, err
	}
	if err := x.addObservers(r, clients, options); err != nil {
		return nil, err
	}
	if x.sim != nil {
		x.host.Watch(x.sim)
	}
	if options.Cost {
		x.cost = cost.NewMeter(setup.Codec)
		x.Watch(x.cost)
	}
	if options.HashSteps && setup.Protocol.Lab.RunStep != nil || options.Repeats != nil {
		x.hasher = &stepHasher{earlier: options.Repeats}
		x.Watch(x.hasher)
	}
	if !options.SkipHash && options.NewBackend == nil {
		if x.trace, err = trace.NewRecorder(options.Trace, setup.Codec, r.traceHeader(scenario, run, options)); err != nil {
			return nil, err
		}
		x.Watch(x.trace)
	}
	if len(options.Interventions) > 0 && run.HasNarration() {
		x.changes = &changeMeter{last: lastDeadline(options.Interventions)}
		x.Watch(x.changes)
	}
	return x, x.startNemesis(options)
}

// addObservers registers the observers that are called after each step of the run. Some record the
// run, including the operations of the given clients, so that its properties can be checked. Others
// write the run's human-readable log.
func (x *Execution) addObservers(r *Runner, clients []sim.Client, options Options) (err error) {
	plan := r.planOf(x.run)
	plan.Clients, plan.Real = clients, options.NewBackend != nil
	config := record.RecorderConfig{
		Plan: plan, Expect: x.expect, Monitors: r.Monitors, Links: initialLinks(x.run),
		Fsync: x.run.Cluster.Disk.Latency, ClientDelay: x.run.Links.ClientDelay,
		Refine: options.Refine, GroundTruth: options.GroundTruth, OnNote: x.observeNote, Membership: x.membership,
	}
	if x.sim != nil {
		config.HasHeldMessage = x.sim.HasHeldMessage
	}
	if x.recorder, err = record.NewRecorder(x.World(), config); err != nil {
		return err
	}
	if !options.SkipEvents {
		x.log = &eventLog{narrator: narrate.Of(x.World().Setup())}
		x.Watch(x.log) // It comes first, so that a restart is logged before the node's notes.
	}
	x.Watch(x.recorder)
	if plan.HasApplications && !options.SkipEvents {
		x.applications = r.Applications.NewMeter()
		x.Watch(x.applications)
	}
	if !options.SkipEvents && x.run.Capabilities().IsPreemptible {
		x.stepNodes = stepNodes{}
		x.Watch(x.stepNodes)
	}
	return nil
}

// membership returns the sets of voters that may be in force now.
func (x *Execution) membership() record.Membership {
	return record.Membership{
		Latest: x.members.Latest(), Possible: x.members.Possible(), Requested: x.members.Unconfirmed(),
		Unadmitted: x.members.Unadmitted(), Dropped: x.members.Dropped(),
	}
}

// observeNote passes a note, a milestone that a node reports, such as winning an election, to the
// observers that track notes.
func (x *Execution) observeNote(w *sim.World, step *sim.Step, note *protocols.Note) {
	x.members.Heard(w, step, note)
	if note.Kind == guest.PresumedLeader {
		x.presumedLeader = step.Node
	}
	if note.Kind == guest.Preempted {
		x.pauses = append(x.pauses, Pause{Pause: note.Value.(guest.Pause), Node: step.Node, At: step.Time, Step: step.Number})
	}
	if x.log != nil {
		x.log.observeNote(w, step, note)
	}
	if x.applications != nil {
		if line := x.applications.ObserveNote(w, step, note); !line.IsZero() {
			x.log.add(step, NoteEvent, line)
		}
	}
}

// planOf returns the settings of run that the property checker needs before the run starts, such as
// its length and the keys' initial values. The caller must fill in the clients.
func (r *Runner) planOf(run *spec.Run) record.Plan {
	can := run.Capabilities()
	plan := record.Plan{
		Name: run.Name, Until: run.Until, Deadline: run.Deadline, Initial: run.Initial,
		HasApplications: len(run.Applications) > 0, Episodic: run.Episodic, IsForeign: can.IsRemote, DrawsCrashes: can.DrawsCrashes,
		FinalReadsAt: finalReadsAt(run),
	}
	if plan.HasApplications {
		plan.ApplicationProperties = r.Applications.Properties
	}
	return plan
}

// Run returns the definition of the run that is being executed: its cluster, faults and client
// operations, including the randomly generated ones.
func (x *Execution) Run() *spec.Run { return x.run }

// Unseen returns, in order, the changes to the simulated cluster that happened between two
// simulator steps, such as an operation being handed to a client. Observers see only steps, but a
// replay must repeat these changes too.
func (x *Execution) Unseen() []sim.ExternalChange { return x.sim.ExternalChanges() }

// Interventions returns, in order, the result of each intervention that the run has reached. An
// intervention is an action that a user made by hand in the interactive debugger, such as crashing
// a node.
func (x *Execution) Interventions() []nemesis.InterventionResult {
	return x.nemesis.InterventionResults()
}

// Playback says when each of the scenario's faults and lines of commentary took place in this run.
// It leaves out what depends on a violation of a property, which only Check can find.
func (x *Execution) Playback() nemesis.Playback {
	return x.departure.limit(x.nemesis.Playback(), x.run)
}

// Execute executes the run to its end. If a node panics, the run ends early, but Execute does not
// return an error: Check reports the failure as a verdict. A narrated run in which the user has
// intervened goes on after its planned end, until the cluster is quiet or stuck.
func (x *Execution) Execute(ctx context.Context) error {
	err := x.runToEnd(ctx)
	if err == nil {
		err = x.awaitFinalReads(ctx)
	}
	if err == nil && x.changes != nil {
		err = x.continueUntilQuiet(ctx)
	}
	if failure, ok := errors.AsType[*sim.Failure](err); ok {
		x.failure, err = failure, nil
	}
	if x.hasher != nil {
		x.failure = x.hasher.failureOf(x.failure)
	}
	x.host.Stop()
	var stopErr error
	x.backendReport, stopErr = x.backend.Finish(ctx)
	return errors.Join(err, stopErr, x.departure.execute(ctx))
}

// finalReplyInterval is the time between two checks whether the final requests have been answered.
const finalReplyInterval = 10 * time.Millisecond

// runToEnd executes the run until its last moment, unless its subject lets it end earlier.
func (x *Execution) runToEnd(ctx context.Context) error {
	at, can := x.run.Until, x.run.Capabilities()
	isBusy := func() bool {
		return slices.ContainsFunc(x.World().Clients, func(c sim.Client) bool { return c.Open || c.Next < len(c.Script) })
	}
	if can.EndsAtRecovery && x.expect.Names(property.Liveness) && !x.run.IsAnchored() {
		at = min(at, LastFaultEnd(x.run))
		isBusy = func() bool { return !x.recorder.HasRecovered() }
	}
	if can.FinalRequestLead > 0 {
		final := max(0, at-can.FinalRequestLead)
		if !slices.ContainsFunc(x.run.Timeline, func(e spec.Entry) bool { return e.At >= final }) {
			at = final
		}
	}
	for {
		if err := x.nemesis.RunUntil(ctx, at); err != nil || at == x.run.Until || !isBusy() {
			return err
		}
		at = min(at+finalReplyInterval, x.run.Until)
	}
}

// Check checks the properties of the executed run, such as linearizability, and appends the
// verdicts to its trace. It returns an error if ctx has ended or the trace cannot be written.
func (x *Execution) Check(ctx context.Context) (*Result, error) {
	recording := x.recorder.Finish(x.stepCount(), x.failure)
	if x.changes != nil {
		recording.Until = max(recording.Until, recording.Duration)
	}
	recording.Invariants = append(recording.Invariants, x.backendReport.Verdicts...)
	recording.SkippedOperations = x.backendReport.SkippedOperations
	recording.FuzzerWrites = x.backendReport.FuzzerWrites
	recording.InjectedAt = x.backendReport.InjectedAt
	if recording.Real && x.failure == nil {
		recording.PlannedFaults = x.plannedFaults()
	}
	transcript := x.host.Report(recording)
	result := &Result{
		Recording: *recording, Assessment: checker.Check(ctx, recording, x.expect), Run: *x.run, Pauses: x.pauses, Transcript: transcript,
		Unplayed: x.nemesis.Skipped(), Unchecked: slices.Concat(x.run.Unchecked, x.backendReport.Unchecked), Maintenance: x.backendReport.Maintenance,
	}
	if recording.IsForeign {
		result.Unchecked = append(result.Unchecked, uncheckedFailover(x.run, recording)...)
	}
	if err := ctx.Err(); err != nil {
		return nil, err // Some verdicts may be unknown only because their search was canceled.
	}
	result.Unplayed = append(result.Unplayed, x.backendReport.UnsupportedFaults...)
	result.Unplayed = append(result.Unplayed, recording.DescribeLateFaults()...)
	propertyVerdicts := result.Verdicts
	result.Playback = x.departure.limit(x.nemesis.CheckedPlayback(propertyVerdicts), x.run)
	if x.changes != nil && x.failure == nil {
		result.FinalState = result.DescribeFinalState(x.isQuiet)
	}
	if x.run.IsAnchored() && !x.run.IsTimelineWaived {
		result.CheckTimeline(x.run.Name, len(x.run.Timeline), result.Playback.Failure, result.Playback.FailureStep)
	}
	if x.log != nil {
		result.Events = x.events(&result.Playback, result.CitedSteps(), result.listedPauses(x.pauses, x.stepNodes))
	}
	if x.cost != nil {
		result.Cost = new(x.cost.Cost())
	}
	if x.hasher != nil {
		result.StepHashes = x.hasher.hashes
	}
	if x.trace == nil {
		return result, nil
	}
	result.Hash = x.trace.Hash()
	for _, v := range propertyVerdicts { // The verdict on the timeline is left out, because a replay waives it.
		// A replay compares these lines, so they hold no messages: a later build may reword those.
		v.Measured, v.Bound, v.Detail = i18n.Message{}, i18n.Message{}, i18n.Message{}
		x.trace.Verdict(v)
	}
	return result, x.trace.Close()
}
