package watchdog

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/skeleton"
)

// blockedNode is a node whose Step takes an hour.
type blockedNode struct{}

func (blockedNode) Step(time.Duration, protocols.Event, *protocols.Effects) { <-time.After(time.Hour) }

func TestEndlessStepIsGivenUpWithItsStack(t *testing.T) {
	for interruptAfter, want := range map[time.Duration]time.Duration{24 * time.Hour: endlessPolls * time.Second / pollsPerSecond, 0: interruptedPolls * time.Second / pollsPerSecond} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), interruptAfter)
			defer cancel()
			p, start := Watched(skeleton.Protocol()), time.Now()
			var after []time.Duration
			stop := WatchSteps(ctx, []protocols.Protocol{p}, Watchdog{Warn: func(string) {}, GiveUp: func(err error) {
				if after = append(after, time.Since(start)); !strings.Contains(err.Error(), "watchdog_test.go:") || !strings.Contains(err.Error(), "node 2") {
					t.Errorf("the error does not name the node and the place: %v", err)
				}
			}})
			p.Lab.Step(2, blockedNode{}, 0, protocols.TimerFired{}, nil)
			if stop(); len(after) != 1 || after[0] != want {
				t.Errorf("the watchdog gave up after %v, want once after %v", after, want)
			}
		})
	}
}

func TestStepIsGivenUpWhenTheHeapGrowsDuringIt(t *testing.T) {
	var step fmt.Stringer
	watched := []protocols.Protocol{{Lab: protocols.Lab{ActiveSteps: func() []fmt.Stringer { return []fmt.Stringer{step} }}}}
	var given error
	dog := Watchdog{GiveUp: func(err error) { given = err }}
	var sightings map[fmt.Stringer]sighting
	for i, gibibytes := range []uint64{1, 3, 4, 5} {
		step = time.Duration(min(i, 1)) // The first growth happens between two steps.
		sightings = dog.poll(watched, sightings, gibibytes<<30, false)
		if errors.Is(given, ErrMemory) != (i == 3) {
			t.Fatalf("with %d GiB, the watchdog has reported %v", gibibytes, given)
		}
	}
}
