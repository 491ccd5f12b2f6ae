package adapter_test

import (
	"regexp"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/external/adapter"
	"quorumlab/sim/watchdog"
)

// waitInLibrary is the innermost call of a Server that blocks.
func waitInLibrary(duration time.Duration) { <-time.After(duration) }

// slow is a Server whose Tick and Propose block for some time.
type slow struct {
	*replicatedLog
	duration time.Duration
}

func (s *slow) Tick() { waitInLibrary(s.duration) }

func (s *slow) Propose([]byte) error {
	waitInLibrary(s.duration)
	return nil
}

// warningsOf returns what the watchdog says while run uses p in virtual time, and for a minute after.
func warningsOf(t *testing.T, p protocols.Protocol, run func()) (warnings []string) {
	synctest.Test(t, func(t *testing.T) {
		warn := func(text string) { warnings = append(warnings, text) }
		defer watchdog.WatchSteps(t.Context(), []protocols.Protocol{{Name: "other"}, p}, watchdog.Watchdog{Warn: warn})()
		run()
		<-time.After(time.Minute)
	})
	return warnings
}

func TestEachBlockedCallIsReportedOnceWithItsOwnStack(t *testing.T) {
	p := adapt(func(l *replicatedLog) adapter.Server { return &slow{l, time.Minute} })
	warnings := warningsOf(t, p, func() {
		go step(startLeader(p), write("a"))
		step(startLeader(p), tick)
	})
	for _, method := range []string{"Tick", "Propose"} {
		want := regexp.MustCompile(`node 1, .* in \S+\(\*slow\)\.` + method + `\n\s+\S+waitInLibrary\n\s+\S+/active_steps_test.go:\d+\n`)
		if len(warnings) != 2 || !slices.ContainsFunc(warnings, want.MatchString) {
			t.Errorf("want two warnings, and one of them for %s: %q", method, warnings)
		}
	}
}

func TestBlockedNewServerIsReported(t *testing.T) {
	p := adapt(func(l *replicatedLog) adapter.Server { waitInLibrary(time.Minute); return l })
	warnings := warningsOf(t, p, func() { startLeader(p) })
	if !slices.ContainsFunc(warnings, regexp.MustCompile("waitInLibrary").MatchString) {
		t.Errorf("the warnings are %q", warnings)
	}
}

func TestCallsThatEndAreNotReported(t *testing.T) {
	p := adapt(func(l *replicatedLog) adapter.Server { return &slow{l, 5 * time.Second} })
	warnings := warningsOf(t, p, func() {
		node := startLeader(p)
		for range 10 {
			step(node, tick)
		}
		defer func() { _ = recover() }()
		step(node, protocols.TimerFired{}) // This panics, because the Server is no TimerHandler.
	})
	if warnings != nil {
		t.Errorf("the warnings are %q", warnings)
	}
}
