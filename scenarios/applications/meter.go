package applications

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/recipes"
	"quorumlab/protocols/support/display"
	"quorumlab/scenarios/runner"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// meter observes a run of the example applications (a distributed lock, a job scheduler,
// configuration updates and bank transfers). It measures anomalies for the run's event log, such as
// how long two nodes held the lock at once.
type meter struct {
	lock, jobs overlapMeter
	// runsByWorker counts the job runs that each worker has finished.
	runsByWorker map[protocols.NodeID]int
	// workersByRun lists the workers that have finished each job run. There should be only one.
	workersByRun map[recipes.RunRequest][]protocols.NodeID
	// repeatedRuns has an event for each job run that a second worker has finished.
	repeatedRuns []runner.Event
	// versions holds the version of the configuration that each subscriber uses.
	versions map[protocols.NodeID]uint64
	// skippedVersions counts the versions that subscribers never saw.
	skippedVersions uint64
	// firstBookings holds, for each money transfer between two banks, the time at which the first
	// bank applied its half.
	firstBookings map[recipes.TransferID]time.Duration
	// maxBookingDelay is the longest time between the two banks of a money transfer applying their
	// halves of it.
	maxBookingDelay time.Duration
}

// overlapMeter measures for how long several nodes believed that they held the same resource.
type overlapMeter struct {
	// holders maps each node that believes it holds something to what it holds. In the job
	// scheduler example, that is one execution of a job. In the lock example there is only one
	// lock, so the value is zero.
	holders map[protocols.NodeID]recipes.RunRequest
	// updatedAt is the time up to which overlap has been summed.
	updatedAt time.Duration
	// overlap is the total time until updatedAt during which two nodes held the same resource.
	overlap time.Duration
}

// newMeter returns an empty collector of statistics on simulated client applications,
// such as how often two of them hold the same lock.
func newMeter() runner.ApplicationMeter {
	return &meter{
		lock: overlapMeter{holders: map[protocols.NodeID]recipes.RunRequest{}}, jobs: overlapMeter{holders: map[protocols.NodeID]recipes.RunRequest{}},
		runsByWorker: map[protocols.NodeID]int{}, workersByRun: map[recipes.RunRequest][]protocols.NodeID{},
		versions: map[protocols.NodeID]uint64{}, firstBookings: map[recipes.TransferID]time.Duration{},
	}
}

// Observe implements sim.Observer. From each step of the example job scheduler, it records which
// workers are running which jobs, and which jobs they have finished.
func (m *meter) Observe(w *sim.World, step *sim.Step) {
	if step.Stopped != 0 {
		m.lock.set(step.Time, step.Stopped, recipes.RunRequest{}, false)
		m.jobs.set(step.Time, step.Stopped, recipes.RunRequest{}, false)
	} else if step.Node != 0 {
		if worker, ok := protocols.As[*recipes.Worker](w.Nodes[step.Node-1].Node); ok {
			m.jobs.set(step.Time, step.Node, recipes.RunRequest{Shard: worker.Shard, Instant: worker.Running}, worker.Running != 0)
		}
	}
	e, _ := step.Event.(protocols.Received)
	if run, ok := e.Message.(recipes.RunRequest); ok && !slices.Contains(m.workersByRun[run], e.From) {
		if earlier := m.workersByRun[run]; earlier != nil {
			m.repeatedRuns = append(m.repeatedRuns, runner.Event{At: step.Time, Kind: runner.NoteEvent, Text: i18n.New("run.event.job-repeated",
				"Node", w.Setup().Name(e.From), "Job", run.Shard+1, "Due", run.Instant, "Earlier", w.Setup().Name(earlier[0]))})
		}
		m.workersByRun[run] = append(m.workersByRun[run], e.From)
		m.runsByWorker[e.From]++
	}
}

// ObserveNote updates the measurements from a note, a milestone that a node reports. The relevant
// milestones are acquiring or releasing the distributed lock, learning a configuration version, and
// applying one half of a money transfer.
func (m *meter) ObserveNote(w *sim.World, step *sim.Step, note *protocols.Note) i18n.Message {
	_, isRecovering := step.Event.(protocols.Recovered) // A bank that restarts repeats its last booking's note.
	switch posting, _ := note.Value.(recipes.Posting); {
	case note.Kind == protocols.LockAcquired || note.Kind == protocols.LockReleased:
		m.lock.set(step.Time, step.Node, recipes.RunRequest{}, note.Kind == protocols.LockAcquired)
	case note.Kind == protocols.ConfigLearned && w.Setup().Protocol.HasInvariant("versions-all"):
		if previous := m.versions[step.Node]; previous > 0 && note.Slot > previous {
			m.skippedVersions += note.Slot - previous - 1
		}
		m.versions[step.Node] = note.Slot
	case note.Kind == protocols.Decided && posting.State == recipes.Booked && !isRecovering:
		m.firstBookings[posting.Transfer] = cmp.Or(m.firstBookings[posting.Transfer], step.Time)
		m.maxBookingDelay = max(m.maxBookingDelay, step.Time-m.firstBookings[posting.Transfer])
	}
	return describeNote(w.Setup().Name(step.Node), note)
}

// describeNote returns the zero Message for a note that is no line of the log.
func describeNote(name string, note *protocols.Note) i18n.Message {
	switch note.Kind {
	case recipes.TokenRejected:
		return i18n.New("run.event.token-refused", "Node", name, "Token", note.Term)
	case recipes.MissingPostingFound:
		return i18n.New("run.event.half-transfer", "Node", name, "Transfer", display.Slot(note.Slot))
	case recipes.Alerted:
		due := time.Duration(note.Slot) * time.Millisecond
		return i18n.New("run.event.job-alert", "Node", name, "Job", note.Term, "Due", due, "Text", narrate.Phrase(note.Text))
	case recipes.CommandApplied:
		return i18n.New("run.event.job-row", "Job", note.Term, "Text", narrate.Phrase(note.Text))
	}
	return i18n.Message{}
}

// set records that a node has acquired (holds is true) or released a resource at the given time. A
// resource is one run of a scheduled job, or the zero value for the distributed lock.
func (m *overlapMeter) set(now time.Duration, node protocols.NodeID, resource recipes.RunRequest, holds bool) {
	m.overlap, m.updatedAt = m.total(now), now
	delete(m.holders, node)
	if holds {
		m.holders[node] = resource
	}
}

// total returns for how long, up to the given time, two nodes have held the same lock or job at
// once.
func (m *overlapMeter) total(now time.Duration) time.Duration {
	for a, first := range m.holders {
		for b, second := range m.holders {
			if a != b && first == second {
				return m.overlap + now - m.updatedAt
			}
		}
	}
	return m.overlap
}

// Summary returns lines about the example applications for the human-readable log of a run. There
// is one line for each job that ran twice, and one for each notable measurement, such as how long
// two nodes held a lock at once. endTime is when the run ended, and is the timestamp of the
// measurements.
func (m *meter) Summary(endTime time.Duration) []runner.Event {
	events := slices.Clone(m.repeatedRuns)
	add := func(text i18n.Message) {
		events = append(events, runner.Event{At: endTime, Kind: runner.NoteEvent, Text: text})
	}
	if overlap := m.lock.total(endTime); overlap > 0 {
		add(i18n.New("run.summary.lock-overlap", "Duration", overlap))
	}
	if overlap := m.jobs.total(endTime); overlap > 0 {
		add(i18n.New("run.summary.job-overlap", "Duration", overlap))
	}
	if m.skippedVersions > 0 {
		add(i18n.New("run.summary.versions-skipped", "Count", m.skippedVersions))
	}
	if m.maxBookingDelay >= time.Second {
		add(i18n.New("run.summary.booking-delay", "Duration", m.maxBookingDelay))
	}
	if runs := slices.Sorted(maps.Values(m.runsByWorker)); len(runs) > 1 {
		add(i18n.New("run.summary.job-runs", "Runs", len(m.workersByRun), "Repeated", len(m.repeatedRuns), "Most", runs[len(runs)-1], "Fewest", runs[0]))
	}
	return events
}
