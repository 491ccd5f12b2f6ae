package checker

import (
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// stuckLockTicks is used to check that a distributed lock becomes available again after the last
// fault. The lock counts as stuck if it has had no holder for this many ticks of the protocol's
// timer.
const stuckLockTicks = 50

// lockAvailable is the liveness check for a run in which clients compete for a distributed lock:
// some client must hold the lock after the last fault.
func (c *runChecker) lockAvailable() (verdict.Status, i18n.Message) {
	setup, from := c.run.World.Setup(), c.run.LastFaultChange()
	_, faultsEnd := c.run.FaultInterval()
	switch {
	case !setup.Protocol.HasInvariant("lock"), c.run.Real && c.run.LockLastHeld == 0: // Real applications may not report their locks.
		return verdict.Unknown, i18n.New("check.lock.unused")
	case c.run.LockLastHeld > from:
		return verdict.Holds, i18n.Message{}
	case faultsEnd == sim.Forever || c.run.Duration < from+stuckLockTicks*setup.Tick:
		return verdict.Unknown, i18n.New("check.lock.run-too-short", "Ticks", stuckLockTicks)
	}
	return verdict.Violated, i18n.New("check.lock.stuck", "From", from, "End", c.run.Duration)
}
