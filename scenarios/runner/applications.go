package runner

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/notes"
	"quorumlab/protocols/recipes"
	"quorumlab/sim"
)

// usage is an observer that measures how applications share a lock or a job, follow a configuration
// and complete transfers.
type usage struct {
	lock, jobs sharing
	// runs counts, by worker, the runs of jobs that it has finished; ran holds who finished which.
	runs map[protocols.NodeID]int
	ran  map[recipes.Do][]protocols.NodeID
	// repeated tells of each run that a second worker has finished.
	repeated []Event
	// known is the version that each subscriber uses; missed counts the versions that they have skipped.
	known  map[protocols.NodeID]uint64
	missed uint64
	// booked is when the first half of each transfer was booked, apart the longest time until a later booking.
	booked map[recipes.TransferID]time.Duration
	apart  time.Duration
}

// sharing measures who holds what: a run of a job's shard or, as the zero value, the lock.
type sharing struct {
	holders map[protocols.NodeID]recipes.Do
	// changed is when the holders last changed, held the last instant at which there was one,
	// and overlap the time for which several held the same thing.
	changed, held, overlap time.Duration
}

func newUsage() *usage {
	return &usage{
		lock: sharing{holders: map[protocols.NodeID]recipes.Do{}}, jobs: sharing{holders: map[protocols.NodeID]recipes.Do{}},
		runs: map[protocols.NodeID]int{}, ran: map[recipes.Do][]protocols.NodeID{},
		known: map[protocols.NodeID]uint64{}, booked: map[recipes.TransferID]time.Duration{},
	}
}

// Observe implements sim.Observer.
func (u *usage) Observe(w *sim.World, step *sim.Step) {
	if step.Stopped != 0 {
		u.lock.hold(step.Time, step.Stopped, recipes.Do{}, false)
		u.jobs.hold(step.Time, step.Stopped, recipes.Do{}, false)
	} else if step.Node != 0 {
		if worker, is := protocols.As[*recipes.Worker](w.Nodes[step.Node-1].Node); is {
			u.jobs.hold(step.Time, step.Node, recipes.Do{Shard: worker.Shard, Instant: worker.Doing}, worker.Doing != 0)
		}
	}
	e, _ := step.Event.(protocols.Received)
	if do, is := e.Message.(recipes.Do); is && !slices.Contains(u.ran[do], e.From) {
		if earlier := u.ran[do]; earlier != nil {
			u.repeated = append(u.repeated, Event{At: step.Time, Kind: NoteEvent, Text: fmt.Sprintf(
				"%s finishes job %d, due at %v, which %s has already run", w.Setup().Name(e.From), do.Shard+1, do.Instant, w.Setup().Name(earlier[0]))})
		}
		u.ran[do] = append(u.ran[do], e.From)
		u.runs[e.From]++
	}
}

// Heard implements listener.
func (u *usage) Heard(w *sim.World, step *sim.Step, note *protocols.Note) {
	_, again := step.Event.(protocols.Recovered) // a bank repeats the last line of its journal
	switch posting, _ := note.Value.(recipes.Posting); {
	case note.Kind == notes.LockAcquired || note.Kind == notes.LockReleased:
		u.lock.hold(step.Time, step.Node, recipes.Do{}, note.Kind == notes.LockAcquired)
	case note.Kind == notes.ConfigLearned && w.Setup().Protocol.HasInvariant("versions-all"):
		if known := u.known[step.Node]; known > 0 && note.Slot > known {
			u.missed += note.Slot - known - 1
		}
		u.known[step.Node] = note.Slot
	case note.Kind == notes.Decided && posting.State == recipes.Booked && !again:
		u.booked[posting.Transfer] = cmp.Or(u.booked[posting.Transfer], step.Time)
		u.apart = max(u.apart, step.Time-u.booked[posting.Transfer])
	}
}

// hold records whether a node holds something from now on.
func (s *sharing) hold(now time.Duration, node protocols.NodeID, what recipes.Do, holds bool) {
	shared := false
	for a, mine := range s.holders {
		for b, theirs := range s.holders {
			s.held, shared = now, shared || a != b && mine == theirs
		}
	}
	if shared {
		s.overlap += now - s.changed
	}
	s.changed = now
	delete(s.holders, node)
	if holds {
		s.holders[node] = what
	}
}

// figures returns what was measured up to the end, as lines of the story.
func (u *usage) figures(end time.Duration) []Event {
	lines := slices.Clone(u.repeated)
	tell := func(format string, args ...any) {
		lines = append(lines, Event{At: end, Kind: NoteEvent, Text: fmt.Sprintf(format, args...)})
	}
	if u.lock.hold(end, 0, recipes.Do{}, false); u.lock.overlap > 0 {
		tell("several owners held the lock at once for %v in all", rounded(u.lock.overlap))
	}
	if u.jobs.hold(end, 0, recipes.Do{}, false); u.jobs.overlap > 0 {
		tell("overlap: for %v in all, several workers each took the same run to be theirs", rounded(u.jobs.overlap))
	}
	if u.missed > 0 {
		tell("versions that subscribers skipped, in all: %d", u.missed)
	}
	if u.apart >= time.Second {
		tell("the last booking of a transfer came up to %v after its first", rounded(u.apart))
	}
	if runs := slices.Sorted(maps.Values(u.runs)); len(runs) > 1 {
		tell("of %d runs, another worker repeated %d; the busiest worker did %d, the least busy %d", len(u.ran), len(u.repeated), runs[len(runs)-1], runs[0])
	}
	return lines
}

// stuckTicks is how long after the last fault a lock must be without a holder to count as stuck.
const stuckTicks = 50

// lockAvailable judges whether somebody holds the lock after the last fault.
func (x *Execution) lockAvailable() (verdict.Status, string) {
	w, since := x.sim.World, x.phases.settled()
	_, over, _ := x.phases.faults()
	_, heard := x.stage.(simulated) // another stage may play applications that make no notes
	switch x.usage.lock.hold(w.Now, 0, recipes.Do{}, false); {
	case !w.Setup().Protocol.HasInvariant("lock"), x.usage.lock.held == 0 && !heard:
		return verdict.Unknown, "no application was seen to want a lock"
	case x.usage.lock.held > since:
		return verdict.Holds, ""
	case over == sim.Forever || w.Now < since+stuckTicks*x.run.Cluster.Tick:
		return verdict.Unknown, fmt.Sprintf("the run does not end with %d ticks without a fault", stuckTicks)
	}
	return verdict.Violated, fmt.Sprintf("nobody got the lock between %v, when the last fault was over, and %v", since, w.Now)
}
