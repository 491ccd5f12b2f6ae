package scenarios

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/recipes"
	"quorumlab/sim"
)

// usage is an observer that measures how applications share a lock or a job.
type usage struct {
	holders map[protocols.NodeID]bool
	taken   bool // there has been one
	// changed is when the holders last changed, held the last instant at which there was one,
	// and overlap the time for which there were several.
	changed, held, overlap time.Duration
	// runs counts, by worker, the runs of jobs that it has finished; ran holds who finished which.
	runs map[protocols.NodeID]int
	ran  map[recipes.Do][]protocols.NodeID
}

func newUsage() *usage {
	return &usage{holders: map[protocols.NodeID]bool{}, runs: map[protocols.NodeID]int{}, ran: map[recipes.Do][]protocols.NodeID{}}
}

// Observe implements sim.Observer.
func (u *usage) Observe(_ *sim.World, step *sim.Step) {
	if step.Stopped != 0 {
		u.hold(step.Time, step.Stopped, false)
	}
	e, _ := step.Event.(protocols.Received)
	if do, is := e.Message.(recipes.Do); is && !slices.Contains(u.ran[do], e.From) {
		u.ran[do] = append(u.ran[do], e.From)
		u.runs[e.From]++
	}
}

// heard implements listener.
func (u *usage) heard(_ *sim.World, step *sim.Step, note *protocols.Note) {
	if note.Kind == protocols.Acquired || note.Kind == protocols.Released {
		u.hold(step.Time, step.Node, note.Kind == protocols.Acquired)
	}
}

// hold records whether a node holds the lock from now on.
func (u *usage) hold(now time.Duration, node protocols.NodeID, holds bool) {
	if len(u.holders) > 0 {
		u.held = now
	}
	if len(u.holders) > 1 {
		u.overlap += now - u.changed
	}
	u.changed, u.taken = now, u.taken || holds
	if u.holders[node] = true; !holds {
		delete(u.holders, node)
	}
}

// figures returns what was measured up to the end, as lines of the story.
func (u *usage) figures(end time.Duration) (lines []Line) {
	if u.hold(end, 0, false); u.overlap > 0 {
		lines = append(lines, Line{At: end, Kind: Shows, Text: fmt.Sprintf("several owners held the lock at once for %v in all", rounded(u.overlap))})
	}
	if runs := slices.Sorted(maps.Values(u.runs)); len(runs) > 1 {
		repeated := -len(u.ran)
		for _, n := range runs {
			repeated += n
		}
		lines = append(lines, Line{At: end, Kind: Shows, Text: fmt.Sprintf(
			"of %d runs, %d were repeated by another worker; the busiest worker did %d, the least busy %d", len(u.ran), repeated, runs[len(runs)-1], runs[0])})
	}
	return lines
}

// stuckTicks is how long after the last fault a lock must be without a holder to count as stuck.
const stuckTicks = 50

// lockAvailable judges whether somebody holds the lock after the last fault.
func (x *execution) lockAvailable() (verdict.Judgement, string) {
	w, since := x.sim.World, x.phases.settled()
	_, over, _ := x.phases.faults()
	_, heard := x.stage.(simulated) // another stage may play applications that make no notes
	switch x.usage.hold(w.Now, 0, false); {
	case !w.Setup().Protocol.Promises("lock"), !x.usage.taken && !heard:
		return verdict.Unknown, "no application was seen to want a lock"
	case x.usage.held > since:
		return verdict.Holds, ""
	case over == sim.Forever || w.Now < since+stuckTicks*x.run.Cluster.Tick:
		return verdict.Unknown, fmt.Sprintf("the run does not end with %d ticks without a fault", stuckTicks)
	}
	return verdict.Violated, fmt.Sprintf("nobody got the lock between %v, when the last fault was over, and %v", since, w.Now)
}
