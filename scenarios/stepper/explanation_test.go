package stepper_test

import (
	"regexp"
	"strings"
	"testing"

	"quorumlab/protocols"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render"
)

// The test reads the hints as a student does, by their words.
func TestHintsLeadToAStaleReadBesideARefusal(t *testing.T) {
	for _, cut := range []stepper.Command{twoAgainstThree, partition(0, 0, 0, 1, 1), partition(0, 1, 1, 1, 1), partition(0, 1, 1, 1, 2)} {
		c := openPlayground(t, stepper.DefaultPlayground())
		if hint := render.English(c.Values().Hint); hint != "First, partition the network." {
			t.Fatalf("the first hint is %q", hint)
		}
		mustDo(t, c, cut)
		for range 2 {
			words := regexp.MustCompile(`^Next, (write|read) .*at n(\d)\.$`).FindStringSubmatch(render.English(c.Values().Hint))
			if words == nil {
				t.Fatalf("sides %v: the hint is %q", cut.Sides, render.English(c.Values().Hint))
			}
			mustDo(t, c, atNode(stepper.CommandName(words[1]), protocols.NodeID(words[2][0]-'0')))
		}
		if got := outcomes(c); got != "answered stale | answered refused" {
			t.Errorf("sides %v: the outcomes are %q", cut.Sides, got)
		}
	}
}

func TestVerdictsOfLessons(t *testing.T) {
	for _, test := range []struct {
		lesson string
		run    int
		want   string
	}{
		{"paxos-one-value", 0, "Nothing has gone wrong"}, // The second proposer is rightly refused.
		{"3pc-split", 1, "n3 was blocked"},
	} {
		c := openRunOf(t, test.lesson, test.run)
		mustDo(t, c, goToEnd)
		if got := render.English(c.Tree.Verdict().Text); !strings.Contains(got, test.want) {
			t.Errorf("%s ends with %q", test.lesson, got)
		}
	}
}
