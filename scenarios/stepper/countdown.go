package stepper

import (
	"slices"
	"strconv"
	"time"

	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// electionTimers names the timers that start an election, or end the wait for better votes.
var electionTimers = []string{"election", "finalize"}

// Countdown says when a node's timeout in an election will expire, unless the node resets or cancels it first. The timeout
// is random, and a run records its exact length only if it does expire. Otherwise the countdown gives the range from
// which it is drawn.
type Countdown struct {
	// Set is the time at which the node set the timer.
	Set time.Duration
	// Earliest is the earliest time at which the timer can expire.
	Earliest time.Duration
	// Latest is the latest time at which the timer can expire. It equals Earliest if the time is known.
	Latest time.Duration
	// Longest is the longest duration that the timer could have had.
	Longest time.Duration
	// Text gives the time that is left.
	Text i18n.Message
}

// countdownOf returns the countdown of a running node, or nil. Only a playground and a lesson with an election have any.
func (t *Tree) countdownOf(node *SceneNode) *Countdown {
	b, machine := t.Branch(), &t.World().Nodes[node.ID-1]
	at := slices.IndexFunc(machine.Timers, func(p sim.PendingTimer) bool { return slices.Contains(electionTimers, p.Timer.Name) })
	if at < 0 || node.Leads || machine.Paused || !t.IsPlayground() && (!b.Run.HasNarration() || b.lastElectionStep <= b.openingStep) {
		return nil
	}
	now, timer := b.Time(t.Step()), machine.Timers[at]
	c := &Countdown{Set: now - (machine.Clock.Read(now) - timer.Set), Longest: timer.Max}
	c.Earliest, c.Latest = max(now, c.Set+timer.Min), max(now, c.Set+timer.Max)
	expiry := sim.Choice{Kind: sim.Fire, Node: node.ID, ID: timer.ID}
	for step := t.Step() + 1; step <= min(b.Len(), t.Step()+maxLookahead); step++ {
		if b.steps.at(step).choice == expiry {
			c.Earliest, c.Latest, c.Longest = b.Time(step), b.Time(step), max(b.Time(step)-c.Set, time.Nanosecond)
		}
	}
	c.Text = i18n.New("stepper.countdown.range", "Min", seconds(c.Earliest-now, 1), "Max", seconds(c.Latest-now, 1))
	if c.Earliest == c.Latest {
		c.Text = i18n.New("stepper.countdown.exact", "Seconds", seconds(c.Latest-now, 2))
	}
	return c
}

// seconds returns a duration as a number of seconds with the given number of decimal places.
func seconds(d time.Duration, places int) string {
	return strconv.FormatFloat(d.Seconds(), 'f', places, 64)
}
