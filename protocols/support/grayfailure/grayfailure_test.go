package grayfailure_test

import (
	"slices"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/support/grayfailure"
)

func TestWatchdogIsNotFooledByTheClock(t *testing.T) {
	var w grayfailure.Watchdog
	for i, check := range []struct {
		now     time.Duration
		expired bool
	}{{time.Second, false}, {time.Hour, false}, {time.Minute, false}, {time.Minute + time.Second, false}, {time.Minute + 1001*time.Millisecond, true}} {
		if expired := w.Check(check.now, true, 2*time.Second); expired != check.expired {
			t.Errorf("check %d at %v: expired is %v after %v", i, check.now, expired, w.Waited)
		}
	}
}

func TestBackoffGrowsToABound(t *testing.T) {
	var c grayfailure.Candidacy
	var out protocols.Effects
	c.Fail(1, &out)
	c.OnLeaderWorks()
	var backoffs []time.Duration
	for range 6 {
		c.Fail(1, &out)
		backoffs = append(backoffs, c.Backoff(1))
	}
	c.OnLeaderWorks()
	backoffs = append(backoffs, c.Backoff(1))
	if want := []time.Duration{0, 1, 2, 4, 4, 4, 1}; !slices.Equal(backoffs, want) {
		t.Errorf("the back-offs are %v, want %v", backoffs, want)
	}
}

func TestStarvationOutlastsSmallWrites(t *testing.T) {
	var s grayfailure.Starvation
	for range 3 {
		s.OnTick(1, 2000)
		s.OnTick(1, 100)
		s.OnApplied(100)
	}
	if got := []int{s.Report(1, 2), s.Report(1, 3), s.Report(2, 2)}; !slices.Equal(got, []int{2000, 0, 0}) {
		t.Errorf("the reports are %v", got)
	}
	if s.OnApplied(2000); s != (grayfailure.Starvation{}) {
		t.Errorf("a large write came back, but the state is %+v", s)
	}
}
