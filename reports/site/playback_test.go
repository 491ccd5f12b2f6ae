package site_test

import (
	"testing"

	"quorumlab/reports/site"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render/rendertest"
)

// TestPlaybackIsShort plays a stress test of thousands of steps. Playback must visit every stop, and need
// only a few rounds from one to the next.
func TestPlaybackIsShort(t *testing.T) {
	const maxRoundsPerStop = 30
	s := newSession(t)
	v := mustSend(t, s, openRequest(site.Link{Scenario: "raft-leader-crash", Seed: 1}))
	if v.StepCount < 2000 {
		t.Fatalf("the run has only %d steps", v.StepCount)
	}
	for _, stop := range v.Stops {
		for rounds := 0; v.Link.Step != stop; rounds++ {
			if v = mustSend(t, s, request(stepper.Command{Name: site.Advance})); v.Link.Step > stop || rounds > maxRoundsPerStop {
				t.Fatalf("on the way to step %d, round %d leads to step %d", stop, rounds, v.Link.Step)
			}
		}
	}
}

// TestPlaybackShowsRounds checks that the requests for votes of a candidate are shown in flight together,
// and then their replies, with no picture in between.
func TestPlaybackShowsRounds(t *testing.T) {
	s := newSession(t)
	count := func(v *site.View, pattern string) (n int) {
		for _, m := range v.Picture.Messages {
			if rendertest.Says(m.Label, pattern) {
				n++
			}
		}
		return n
	}
	playUntil(t, s, mustSend(t, s, openRequest(playground("raft", 5))), func(v *site.View) bool { return count(v, "^<display.raft.request-vote>$") == 4 })
	if v := mustSend(t, s, request(stepper.Command{Name: site.Advance})); count(v, "^<display.raft.vote>$") != 4 || len(v.Picture.Messages) != 4 {
		t.Errorf("the round after the requests for votes shows %+v", v.Picture.Messages)
	}
}
