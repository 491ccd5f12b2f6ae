package nemesis

import (
	"context"
	"slices"
	"sort"
	"time"

	"quorumlab/checker/faultlog"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// Backend executes faults. The simulator is one backend, and a cluster of real processes is
// another.
type Backend interface {
	// InjectFault starts or ends a fault now. If the backend does not support the fault, it
	// returns nil and lists the fault, with the reason, in the result of the run.
	InjectFault(sim.Fault) error
	// RunUntil advances the run to the given time. It polls stop, and returns true early if stop
	// returns true.
	RunUntil(until time.Duration, stop func() bool) (stopped bool, err error)
	// SendAdminRequest makes client send command, a membership change or a leadership transfer.
	// contacts lists the nodes that the client tries, in order, and number identifies the request
	// among the run's client operations. The backend reports the outcome to the observers of the
	// run.
	SendAdminRequest(client protocols.ClientID, contacts []protocols.NodeID, number int, command protocols.Command)
	// Leader returns the current leader, or 0 if there is none.
	Leader() protocols.NodeID
	// Conditions returns the current delay, loss and other conditions of a directed link.
	Conditions(from, to protocols.NodeID) network.Conditions
}

// Config holds everything that the fault injector (Nemesis) needs for one run of a scenario.
type Config struct {
	// Run holds the timeline, the schedule of faults to inject. Its random operations must already
	// have been generated.
	Run *spec.Run
	// Seed determines the choices that the timeline leaves open, such as which follower crashes.
	Seed uint64
	// Backend executes the faults.
	Backend Backend
	// World is the backend's record of the current time, the running nodes and the cut links. The
	// nemesis only reads it.
	World *sim.World
	// Simulator is the simulator behind Backend, or nil for real processes. Interventions, and
	// timeline entries that control single messages, timers or fsyncs, need a simulator.
	Simulator *sim.Simulator
	// Membership tracks which nodes vote. The caller must keep it up to date, by passing it the
	// events (notes) that the nodes report.
	Membership *Membership
	// Faults records the faults that took effect. The nemesis consults it so that a disk fault marked
	// `if-recoverable` does not destroy the last intact copies of the data.
	Faults *faultlog.FaultTracker
	// Interventions are actions that a user made by hand in the debugger, such as crashing a node.
	// They are sorted by the step after which they apply.
	Interventions []trace.Intervention
	// Log adds the request of a membership change or a leadership transfer, or else its outcome, to the event log.
	Log func(step *sim.Step, isRequest bool, text i18n.Message)
}

// Nemesis injects the scheduled faults of one run into the simulator or into a cluster of real
// processes, like the nemesis of Jepsen. It is not safe for concurrent use.
type Nemesis struct {
	config  Config
	run     *spec.Run
	backend Backend
	world   *sim.World
	// random makes the choices that the scenario leaves to chance.
	random sim.Random
	// operator requests membership changes and leadership transfers. It is nil if the run has
	// neither.
	operator *operator
	// sequence injects the scenario's faults in their listed order, if they are tied to events,
	// such as a message's arrival, and not only to fixed times. It is nil otherwise, and on real
	// processes.
	sequence *sequence
	// firings says when each entry of the timeline, the scenario's list of faults and commentary,
	// took place.
	firings []Firing
	// tasks holds the work that is still to do, in the order in which it falls due.
	tasks []task
	// lastID is the latest ID given to a partition, a link change or a temporary fault.
	lastID int
	// hasBooted is true once the nodes have been started for the first time.
	hasBooted bool

	flappingCuts []*flappingCut
	// holds lists the holds that are still in effect on some link, oldest first.
	holds []*activeHold
	// triggers waits for the events that start or end single faults.
	triggers triggerSet
	// cause is the event that has triggered the fault that is being injected.
	cause       cause
	linkChanges []linkChange
	// activeFaults holds the temporary faults of each kind at each node, oldest first.
	activeFaults map[faultSite][]activeFault

	// interventions holds the user's manual actions that are not yet due.
	interventions []trace.Intervention
	results       []InterventionResult
	// unsupported describes the scheduled faults that were left out because they need a simulator.
	unsupported []i18n.Message
	// lastEntry is the field entry of the task that was begun last, and refused holds its values when Refuse was called.
	lastEntry int
	refused   []int
}

// task is work that the fault injector has scheduled, such as the start or the end of a fault.
type task struct {
	at time.Duration
	do func() error
	// needsLeader delays the task until the cluster has a leader.
	needsLeader bool
	// endsFault is true if the task ends a temporary fault.
	endsFault bool
	// entry is the position, from 1, in the scenario's list of scheduled faults of the fault that
	// this task starts. It is 0 if the task starts none of them.
	entry int
}

// New returns a fault injector that has scheduled all faults of config.Run. It returns an error if
// config.Interventions is not sorted by step, or refers to a node, client or fault that the run
// lacks.
func New(config Config) (*Nemesis, error) {
	n := &Nemesis{
		config: config, run: config.Run, backend: config.Backend, world: config.World,
		random: sim.Stream(config.Seed, "faults", 0), activeFaults: map[faultSite][]activeFault{},
		interventions: config.Interventions, firings: make([]Firing, len(config.Run.Timeline)),
	}
	n.triggers.nemesis = n
	if countOperatorSessions(n.run) > 0 {
		n.operator = &operator{nemesis: n, client: protocols.ClientID(len(n.run.Clients) + 1)}
	}
	if config.Simulator != nil && n.run.IsAnchored() {
		n.sequence = newSequence(n)
		return n, n.validateInterventions()
	}
	needsEvent := dependsOnEvent(n.run.Timeline)
	for i, entry := range n.run.Timeline {
		switch {
		case needsEvent[i] && entry.IsNarration():
		case needsEvent[i] && config.Simulator != nil: // The timeline is not anchored, so the entry has `within`.
			n.scheduleTrigger(i)
		case needsEvent[i]:
			n.unsupported = append(n.unsupported, i18n.New("timeline.skipped.needs-simulator", "Entry", entry.Notation(n.run)))
		case entry.IsNarration():
			n.firings[i] = Firing{HasFired: true, Time: entry.At}
		case config.Simulator == nil && NeedsSimulator(entry):
			n.unsupported = append(n.unsupported, i18n.New("nemesis.skipped.needs-simulator", "Entry", entry.Notation(n.run), "Time", entry.At))
		default:
			n.scheduleFault(i, entry.At)
		}
	}
	return n, n.validateInterventions()
}

// scheduleFault schedules entry i of the scenario's timeline for the time `at`. The entry must be
// an action, such as a crash, and not commentary.
func (n *Nemesis) scheduleFault(i int, at time.Duration) { n.schedule(n.faultTask(i, at)) }

// faultTask returns a task that is due at the time `at`. The task injects the fault in entry i of
// the scenario's timeline, and records the actual time and step of the injection in n.firings.
func (n *Nemesis) faultTask(i int, at time.Duration) task {
	action := n.run.Timeline[i].Action
	inject := func() error { return n.perform(action) }
	if disk, _ := action.(spec.DiskFault); disk.ReplacesDisk() {
		inject = n.prepareDiskReplacement(at, disk)
	}
	return task{at: at, needsLeader: NeedsLeader(action), entry: i + 1, do: func() error {
		if entry := &n.run.Timeline[i]; entry.Within > 0 && n.world.Now > entry.At+entry.Within {
			return nil
		}
		n.firings[i] = Firing{HasFired: true, Time: n.world.Now}
		if n.run.Timeline[i].On != nil {
			n.firings[i].Node, n.firings[i].Name = n.cause.node, n.cause.name
		}
		if n.config.Simulator != nil {
			n.firings[i].Step = n.config.Simulator.Steps
		}
		if n.sequence != nil {
			return n.sequence.injectFault(i, inject)
		}
		return inject()
	}}
}

// NeedsSimulator reports whether a timeline entry controls a single message, timer
// or fsync, which is not possible with real processes.
func NeedsSimulator(entry spec.Entry) bool {
	switch entry.Action.(type) {
	case spec.Deliver, spec.Fire, spec.Fsync, spec.Hold:
		return true
	}
	return false
}

// Observers returns the observers that the caller must attach to the simulation so that faults can
// be triggered by its events, such as a partition that starts when a certain message arrives. Most
// runs need none.
func (n *Nemesis) Observers() []sim.Observer {
	var observers []sim.Observer
	if n.config.Simulator != nil && slices.ContainsFunc(n.run.Timeline, needsTrigger) {
		observers = append(observers, &n.triggers)
	}
	if n.sequence != nil {
		observers = append(observers, n.sequence)
	}
	if n.operator != nil {
		observers = append(observers, n.operator)
	}
	return observers
}

// schedule adds a task, such as the start or the end of a fault, to the fault injector's queue,
// which is sorted by time. Among tasks at the same time, those that end a fault come first, because
// a fault that starts at 1s and lasts 2s is over at 3s. The other tasks keep the order in which
// they were scheduled.
func (n *Nemesis) schedule(t task) {
	precedes := func(other task) bool { return t.at < other.at || t.at == other.at && t.endsFault && !other.endsFault }
	i := sort.Search(len(n.tasks), func(i int) bool { return precedes(n.tasks[i]) })
	n.tasks = slices.Insert(n.tasks, i, t)
}

// takeTask removes the task with index i from the queue, and returns it. It moves the tasks before
// that one, which are far fewer than those after it.
func (n *Nemesis) takeTask(i int) task {
	t := n.tasks[i]
	copy(n.tasks[1:], n.tasks[:i])
	n.tasks, n.lastEntry = n.tasks[1:], t.entry
	return t
}

// scheduleEnd arranges for endFault to be called after duration, to end a fault that starts now. If
// duration is 0, the fault never ends.
func (n *Nemesis) scheduleEnd(duration time.Duration, endFault func() error) {
	if duration > 0 {
		n.schedule(task{at: n.world.Now + duration, do: endFault, endsFault: true})
	}
}

// nextID returns a number that no other partition, link change or temporary fault of the run has.
func (n *Nemesis) nextID() int {
	n.lastID++
	return n.lastID
}

// RunUntil advances the run up to and including the given time, and injects the faults that fall
// due on the way. The first call boots the nodes, and a later call continues the run. The error is
// a *sim.Failure if a node failed, or else the backend's or the context's error.
func (n *Nemesis) RunUntil(ctx context.Context, until time.Duration) error {
	if err := n.bootNodes(); err != nil {
		return err
	}
	for ctx.Err() == nil {
		if err := n.applyInterventions(); err != nil {
			return err
		}
		if n.faultIsDue() {
			if err := n.sequence.injectDueFault(); err != nil {
				return err
			}
			continue
		}
		if n.operator != nil {
			n.operator.continueWork()
		}
		i := slices.IndexFunc(n.tasks, func(t task) bool { return !n.isWaitingForLeader(t) })
		pauseAt := until
		if i >= 0 {
			pauseAt = min(until, max(n.tasks[i].at, n.world.Now))
		}
		stopped, err := n.backend.RunUntil(pauseAt, n.stopCondition(ctx))
		switch {
		case err != nil:
			return err
		case stopped:
			continue
		case i < 0 || n.tasks[i].at > until:
			return nil
		case n.isWaitingForLeader(n.tasks[i]):
			continue
		}
		if err := n.takeTask(i).do(); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// bootNodes starts all nodes in order, unless an earlier call has done so. Each boot is a separate
// simulator step, so a manual action from the debugger, such as a delay, may come between two
// boots. A fault waits for the last boot, because the debugger shows all nodes as running from the start.
func (n *Nemesis) bootNodes() error {
	if n.hasBooted {
		return nil
	}
	defer func() { n.hasBooted = true }()
	if err := n.editInitialConfigs(); err != nil {
		return err
	}
	for i := range n.world.Nodes {
		if err := n.applyInterventions(); err != nil {
			return err
		}
		if err := n.backend.InjectFault(sim.Fault{Kind: sim.RestartNode, Node: protocols.NodeID(i + 1)}); err != nil {
			return err
		}
	}
	return nil
}

// editInitialConfigs makes the edits with which the timeline begins at time 0, so that the nodes first start with them.
func (n *Nemesis) editInitialConfigs() error {
	for len(n.tasks) > 0 && n.tasks[0].at == 0 && n.tasks[0].entry > 0 && !n.tasks[0].needsLeader {
		if n.run.Timeline[n.tasks[0].entry-1].Action.Kind() != sim.FaultEdit {
			break
		}
		if err := n.takeTask(0).do(); err != nil {
			return err
		}
	}
	return nil
}

// contextCheckInterval is the number of simulator steps between two checks for a canceled context.
const contextCheckInterval = 4096

// stopCondition returns a function that the simulator or real cluster polls while it runs. The
// function returns true when the fault injector must act before the next scheduled fault: an
// awaited leader or message has appeared, a membership request must be sent, a manual action from
// the debugger is due, or ctx is canceled.
func (n *Nemesis) stopCondition(ctx context.Context) func() bool {
	wantsLeader := false
	for i := 0; i < len(n.tasks) && n.tasks[i].at <= n.world.Now && !wantsLeader; i++ { // Later tasks are not due.
		wantsLeader = n.isWaitingForLeader(n.tasks[i])
	}
	steps := 0
	n.triggers.hasFired = false
	return func() bool {
		steps++
		return wantsLeader && n.backend.Leader() != 0 || n.operator != nil && n.operator.hasWork ||
			n.triggers.hasFired || n.faultIsDue() || n.interventionIsDue() || steps%contextCheckInterval == 0 && ctx.Err() != nil
	}
}

// faultIsDue reports whether a fault must be injected before the next step, because the event that
// it was waiting for, such as the arrival of a certain message, has happened.
func (n *Nemesis) faultIsDue() bool { return n.sequence != nil && len(n.sequence.dueFaults) > 0 }

// isWaitingForLeader reports whether a scheduled fault is due but cannot be injected yet, because
// it needs a leader and there is none.
func (n *Nemesis) isWaitingForLeader(t task) bool {
	return t.needsLeader && t.at <= n.world.Now && n.backend.Leader() == 0
}

// Skipped describes the scheduled faults that were due but have not been injected, each with the
// reason: there was no leader, the triggering message or event did not arrive, or the fault needs a
// simulator.
func (n *Nemesis) Skipped() []i18n.Message {
	skipped := slices.Clone(n.unsupported)
	for _, t := range n.tasks {
		if t.entry > 0 && t.needsLeader && t.at <= n.world.Now && n.run.Timeline[t.entry-1].Within == 0 {
			entry := &n.run.Timeline[t.entry-1]
			skipped = append(skipped, i18n.New("nemesis.skipped.no-leader", "Entry", entry.Notation(n.run), "Time", t.at))
		}
	}
	for i, needsEvent := range dependsOnEvent(n.run.Timeline) {
		entry := &n.run.Timeline[i]
		if needsEvent && n.sequence != nil && !entry.IsNarration() && !n.firings[i].HasFired && !n.sequence.hasCome(i) {
			skipped = append(skipped, i18n.New("timeline.skipped.no-event", "Entry", entry.Notation(n.run)))
		}
	}
	return append(skipped, n.expiredEntries()...)
}

// Refuse records that the backend has left out the fault that it is being asked to inject.
func (n *Nemesis) Refuse() { n.refused = append(n.refused, n.lastEntry) }

// WasPlayed reports whether entry i of the timeline has come due, has found its leader if it needs one, and was not refused.
func (n *Nemesis) WasPlayed(i int) bool {
	return n.firings[i].HasFired && !slices.Contains(n.refused, i+1)
}

// LeaderAwaitedUntil returns until when entry i of the timeline has waited in vain for a leader, or 0 if it has not.
func (n *Nemesis) LeaderAwaitedUntil(i int) time.Duration {
	entry := &n.run.Timeline[i]
	switch {
	case n.firings[i].HasFired || !NeedsLeader(entry.Action) || entry.At > n.world.Now:
		return 0
	case NeedsSimulator(*entry) || dependsOnEvent(n.run.Timeline)[i]: // Real processes have never begun to wait.
		return 0
	case entry.Within > 0:
		return min(n.world.Now, entry.At+entry.Within)
	}
	return n.world.Now
}
