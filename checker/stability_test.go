package checker

import (
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/sim"
)

// A membership change may remove the leader, so it ends the check of stability. The report of the
// initial members does not.
func TestMembershipChangeEndsTheCheckOfStability(t *testing.T) {
	c := &stabilityChecker{faults: &FaultTracker{}, until: sim.Forever}
	change, later := &sim.Step{Time: time.Second}, &sim.Step{Time: 2 * time.Second}
	if c.observeNote(nil, change, &protocols.Note{Kind: protocols.MembershipChanged}); !c.shouldCheck(later) {
		t.Error("the initial members ended the check")
	}
	if c.observeNote(nil, change, &protocols.Note{Kind: protocols.MembershipChanged, Term: 1}); c.shouldCheck(later) {
		t.Error("the check goes on after a membership change")
	}
}
