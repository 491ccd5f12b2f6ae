package sweep

import (
	"context"
	"io"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/protocols"
)

// newTenSeedSweeper returns a sweeper with two jobs and the seeds 1 to 10, of which seed 3 calls thirdSeed.
func newTenSeedSweeper(budget time.Duration, thirdSeed func()) *sweeper {
	s := newSweeper(nil, &Options{From: 1, To: 10, Shard: Shard{1, 1}, Jobs: 2, Budget: budget})
	s.targets = []*target{{name: "fake", runSeed: func(_ context.Context, seed uint64, report *Report) error {
		if seed == 3 {
			thirdSeed()
		}
		report.Steps = 1
		return nil
	}}}
	return s
}

func TestASweepThatLosesASeedIsIncomplete(t *testing.T) {
	for _, budget := range []time.Duration{0, time.Hour} {
		report, err := newTenSeedSweeper(budget, runtime.Goexit).run(t.Context())
		if report == nil && err != nil {
			continue // The error came before any other seed had finished.
		}
		if report.Complete || report.Inconclusive().IsZero() || len(report.Stuck) > 0 {
			t.Errorf("with the budget %v: %+v", budget, report)
		}
	}
}

func TestABlockedSeedDoesNotLoseTheOthers(t *testing.T) {
	for _, test := range []struct {
		name                    string
		budget, interrupt, want time.Duration
	}{
		{"interrupt", 0, time.Hour, time.Hour + interruptTimeout},
		{"interrupt within the budget", 2 * time.Hour, time.Hour, time.Hour + interruptTimeout},
		{"budget", time.Minute, time.Hour, time.Minute + overtimePolls*time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), test.interrupt)
			defer cancel()
			release, progress := make(chan struct{}), 0
			s := newTenSeedSweeper(test.budget, func() { <-release })
			s.options.Progress = func(Progress) { progress++ }
			report, err := s.run(ctx)
			close(release) // The seed ends too late to count.
			synctest.Wait()
			if err != nil || report.Complete || report.Done != 9 || progress != 9 || report.Inconclusive().IsZero() {
				t.Fatalf("%s: %d calls of Progress, the error %v and the report %+v", test.name, progress, err, report)
			}
			if want := (AbandonedSeed{"fake", 3, test.want.Seconds()}); len(report.Stuck) != 1 || report.Stuck[0] != want {
				t.Errorf("%s: stuck are %v, want %v", test.name, report.Stuck, want)
			}
		})
	}
}

func TestASlowSeedIsNotStuck(t *testing.T) {
	for budget, duration := range map[time.Duration]time.Duration{0: 24 * time.Hour, time.Second: 30 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			report, err := newTenSeedSweeper(budget, func() { <-time.After(duration) }).run(t.Context())
			if err != nil || !report.Complete || report.Done != 10 {
				t.Errorf("with the budget %v: the error %v and the report %+v", budget, err, report)
			}
		})
	}
}

func TestAFailureIsSavedIfItsShrinkingIsStuck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, interrupt := context.WithCancel(t.Context())
		defer interrupt()
		isShrinking := false
		r := runnerWithZab(t, func(p *protocols.Protocol) {
			newNode := p.New
			p.New = func(config protocols.Config) (protocols.Node, error) {
				if isShrinking && ctx.Err() == nil {
					interrupt()
					<-t.Context().Done()
				}
				return newNode(config)
			}
		})
		scenarios := parseScenario(t, r, head("zab", 3)+"expect: {all: {happens: [{fault: crash}]}}}")
		failed := mustSweep(t, r, Options{Scenarios: scenarios, From: 1, To: 1}).Failed
		isShrinking = true
		discard := func(_ string, write func(io.Writer) error) error { return write(io.Discard) }
		if shrunk, err := SaveFailures(ctx, r, failed, SaveOptions{CreateFile: discard}); err != nil || len(shrunk) > 0 || failed[0].Trace == "" {
			t.Errorf("found the error %v, the shrunk runs %v and the trace %q", err, shrunk, failed[0].Trace)
		}
	})
}
