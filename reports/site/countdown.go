package site

import (
	"slices"
	"strconv"
	"time"

	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim"
)

// electionTimer is the name of the timer whose expiry makes a node start an election.
const electionTimer = "election"

// Countdown tells the web page when a node's election timer will expire, unless the node resets or
// cancels it first. The timeout is random, and a run records its exact length only if the timer
// does expire. Otherwise the countdown gives the range from which the timeout is drawn. All times
// are virtual, in milliseconds.
type Countdown struct {
	// Set is the time at which the node set the timer.
	Set int64
	// Earliest is the earliest time at which the timer can expire.
	Earliest int64
	// Latest is the latest time at which the timer can expire. It equals Earliest if the time is known.
	Latest int64
	// Longest is the longest duration that the timer could have had.
	Longest int64
	// Text gives the time that is left, in the reader's language.
	Text string
}

// addCountdowns adds to p, the picture of the current step, the time that is left on each node's
// election timer. It skips leaders, and nodes that are down or paused. Only the free-form
// playground shows countdowns, because in a lesson they could give away the answer to a question.
func (b *viewBuilder) addCountdowns(p *Picture) {
	now, inbox := b.controller.Scene().Time, b.controller.Inbox()
	p.Time = now.Milliseconds()
	for i := range p.Nodes {
		machine := &b.controller.Tree.World().Nodes[i]
		at := slices.IndexFunc(machine.Timers, func(t sim.PendingTimer) bool { return t.Timer.Name == electionTimer })
		if at < 0 || p.Nodes[i].Leads || p.Nodes[i].Status != "" {
			continue
		}
		timer := machine.Timers[at]
		set := now - (machine.Clock.Read(now) - timer.Set)
		earliest, latest := max(now, set+timer.Min), max(now, set+timer.Max)
		text := i18n.New("page.countdown.range", "Min", seconds(earliest-now, 1), "Max", seconds(latest-now, 1))
		for _, item := range inbox {
			if item.Kind == stepper.ItemTimer && item.Node == machine.ID && item.Label.Has("stepper.timer."+electionTimer) && item.NextStep > 0 {
				earliest, latest, text = item.At, item.At, i18n.New("page.countdown.exact", "Seconds", seconds(item.At-now, 2))
			}
		}
		p.Nodes[i].Countdown = &Countdown{
			Set: set.Milliseconds(), Earliest: earliest.Milliseconds(), Latest: latest.Milliseconds(),
			Longest: timer.Max.Milliseconds(), Text: b.render(text),
		}
	}
}

// seconds returns a duration as a number of seconds with the given number of decimal places.
func seconds(d time.Duration, places int) string {
	return strconv.FormatFloat(d.Seconds(), 'f', places, 64)
}
