package txnmanager

import (
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// writes returns count writes of the given size to a key of n2.
func writes(count, size int) []protocols.Command {
	return slices.Repeat([]protocols.Command{kv.Command{Op: kv.Put, Key: "z", Value: strings.Repeat("v", size)}}, count)
}

func (c *coordinator) answerLastProbe() {
	c.step(protocols.Received{From: 2, Message: ProbeReply(c.probes[len(c.probes)-1])})
}

func TestProbeEmptiesTheWindowThoughNoRequestIsAnswered(t *testing.T) {
	c := newCoordinator()
	c.ask(writes(13, 1)...)
	c.expect(t, 4, 9)
	c.probes = nil // The first probe is lost.
	c.wait(3)
	c.answerLastProbe()
	c.expect(t, 12, 1)
	c.step(protocols.Received{From: 2, Message: ProbeReply(c.probes[0])})
	if c.site.Links[2].ProbedLoad == 0 {
		t.Error("a duplicate reply ends the next round")
	}
}

func TestTransfersFillACongestedLinkUntilTheyAreDecided(t *testing.T) {
	c := newCoordinator()
	c.ask(kv.Transfer("a", "x", 1), kv.Transfer("b", "y", 1), kv.Transfer("c", "z", 1))
	c.now += 3 * tick
	c.answerLastProbe()
	c.expect(t, 2, 1)
	for range 3 {
		c.decideOldest()
	}
	c.wait(5*congestionTimeouts - 1)
	if !c.site.IsCongested() {
		t.Error("a short lull ends the congestion")
	}
	c.wait(3)
	if c.site.IsCongested() || c.hasTimer || c.site.Links[2].Window != 1024 {
		t.Errorf("the idle link is %+v", c.site.Links[2])
	}
}

func TestSilentLinkIsFullButNotCongested(t *testing.T) {
	c := newCoordinator()
	c.ask(writes(4, 1)...)
	wasCongested := c.site.IsCongested()
	c.wait(6)
	if !wasCongested || c.site.IsCongested() {
		t.Error("an unanswered probe must count as queued for one timeout")
	}
	c.decideOldest()
	c.ask(writes(1, 1)...)
	c.wait(5)
	c.expect(t, 3, 1)
	if len(c.probes) != 4 {
		t.Errorf("%d probes are sent in two timeouts", len(c.probes))
	}
	c.answerLastProbe()
	c.expect(t, 4, 0)
}

func TestLargeResultsCountUntilTheyAreSmallAgain(t *testing.T) {
	c := newCoordinator()
	large := Answer{Results: []kv.Result{{Value: strings.Repeat("v", 4000)}}}
	c.step(protocols.Received{From: 2, Message: Performed{Answer: large}})
	c.ask(writes(2, 1)...)
	c.expect(t, 1, 1)
	for range 10 {
		c.step(protocols.Received{From: 2, Message: Executed{}})
	}
	c.wait(1)
	c.expect(t, 2, 0)
}

func TestLargeRequestIsRepeatedOnceForEachAnsweredProbe(t *testing.T) {
	c := newCoordinator()
	c.ask(writes(1, 2000)...)
	for i, want := range []bool{false, true, false, true, false} {
		if want {
			c.answerLastProbe()
		}
		var out protocols.Effects
		l := &c.undecided[0]
		if c.site.AllowResend(c, l.Transaction, &l.ClientRequest, 2, c.now, &out) != want {
			t.Fatalf("attempt %d: want %v", i, want)
		}
		c.record(out)
	}
}

func TestWindowFollowsTheDelayOfProbes(t *testing.T) {
	for name, test := range map[string]struct {
		base, delay, wantBase time.Duration
		window, wantWindow    int
		isCongested           bool
	}{
		"the first probe may have queued": {0, 500, 500, 1000, 500, true},
		"so may a much faster one":        {900, 500, 500, 1000, 500, true},
		"a prompt reply":                  {20, 10, 10, 1000, 2000, false},
		"jitter":                          {10, 250, 10, 1000, 1000, true},
		"a queue":                         {10, 500, 10, 1000, 500, true},
		"a long link":                     {500, 500, 500, 1000, 1100, false},
		"a link that has become longer":   {10, 810, 110, 256, 256, true},
	} {
		l := Link{BaseDelay: test.base, Window: test.window, ProbedLoad: test.window}
		if l.adaptWindow(test.delay, 50, 250) != test.isCongested || l.Window != test.wantWindow || l.BaseDelay != test.wantBase {
			t.Errorf("%s: %+v", name, l)
		}
	}
}
