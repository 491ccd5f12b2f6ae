package main

import (
	"slices"
	"time"

	"quorumlab/network/server/simulated/realserver"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// timerChecker checks that the driver fires a node's timers as the node has set them.
type timerChecker struct {
	machine *machine
	pending []pendingTimer
	// alarm fires shortly after the earliest time by which a timer must have fired. It is nil until
	// a timer is set.
	alarm *time.Timer
	// suspect is the timer that was overdue when the alarm last fired.
	suspect pendingTimer
	// late describes a timer that has not fired in time, or is empty. It is reported at the node's
	// next event, because a driver that is stopping need not fire timers any more.
	late i18n.Message
}

// pendingTimer is a timer that must fire from earliest to latest on the node's clock.
type pendingTimer struct {
	timer            protocols.Timer
	earliest, latest time.Duration
}

// timerSlack is how late a timer may be.
const timerSlack = 20 * time.Millisecond

// observe checks an event if it is a timer, and records the timers that the node sets and cancels.
func (c *timerChecker) observe(now time.Duration, event protocols.Event, effects protocols.Effects) {
	if !c.late.IsZero() {
		c.machine.reportCheck(realserver.Timers, c.late)
		c.late = i18n.Message{}
	}
	hasChanged := false
	remove := func(timer protocols.Timer) (removed pendingTimer, wasSet bool) {
		hasChanged = true
		if at := slices.IndexFunc(c.pending, func(p pendingTimer) bool { return p.timer == timer }); at >= 0 {
			removed, wasSet = c.pending[at], true
			c.pending = slices.Delete(c.pending, at, at+1)
		}
		return removed, wasSet
	}
	if e, ok := event.(protocols.TimerFired); ok {
		var violation i18n.Message
		if p, wasSet := remove(e.Timer); !wasSet {
			violation = i18n.New("realserver.timer.not-set", "Timer", e.Timer.Name)
		} else if now < p.earliest {
			violation = i18n.New("realserver.timer.early", "Timer", e.Timer.Name, "By", p.earliest-now)
		}
		c.machine.reportCheck(realserver.Timers, violation)
	}
	for _, effect := range effects {
		switch e := effect.(type) {
		case protocols.SetTimer:
			remove(e.Timer)
			c.pending = append(c.pending, pendingTimer{e.Timer, now + e.Min, now + e.Max})
		case protocols.CancelTimer:
			remove(e.Timer)
		}
	}
	if hasChanged {
		c.setAlarm()
	}
}

// first returns the timer that must fire first. There must be one.
func (c *timerChecker) first() pendingTimer {
	return slices.MinFunc(c.pending, func(a, b pendingTimer) int { return int(a.latest - b.latest) })
}

// setAlarm makes the alarm fire when the first timer is overdue, but not at once.
func (c *timerChecker) setAlarm() {
	if c.stop(); len(c.pending) > 0 {
		c.alarm = time.AfterFunc(max(c.first().latest-tcp.BootTime(), 0)+timerSlack, func() { locked(c.onAlarm) })
	}
}

// onAlarm records a timer that is overdue for the second time. The first time proves nothing: the
// process may have been paused, and the driver may be about to fire the timer.
func (c *timerChecker) onAlarm() {
	if len(c.pending) == 0 || c.first().latest >= tcp.BootTime() { // The timers have changed while the alarm waited for mu.
		return
	}
	if first := c.first(); first != c.suspect {
		c.suspect = first
		c.setAlarm()
	} else {
		c.late = i18n.New("realserver.timer.late", "Timer", first.timer.Name)
	}
}

// stop cancels the alarm.
func (c *timerChecker) stop() {
	if c.alarm != nil {
		c.alarm.Stop()
	}
}
