package site_test

import (
	"strings"
	"testing"

	"quorumlab/reports/site"
	"quorumlab/scenarios/stepper"
)

func TestChallengeLinks(t *testing.T) {
	s := newSession(t)
	v := mustSend(t, s, openRequest(site.Link{Challenge: "async-failover", Moves: "request.alice,timeout.n2.takeover", Hints: "2"}))
	if c := v.Challenge; len(c.Played) != 2 || c.IsSolved || c.Explanation != "" || len(v.Picture.Nodes) != 2 {
		t.Errorf("the link opens %+v", c)
	}
	for _, link := range []site.Link{
		{Challenge: "none"},
		{Moves: "request.alice"},
		{Challenge: "async-failover", Moves: "restart.n1"},
		{Challenge: "async-failover", Hints: "many"},
		{Challenge: "async-failover", Scenario: "cap-partition"},
	} {
		if _, problem := send(t, s, openRequest(link)); problem == "" {
			t.Errorf("the link %+v was accepted", link)
		}
	}
	if _, problem := send(t, s, request(stepper.Command{Name: stepper.Crash, Node: 1})); problem == "" {
		t.Error("a challenge accepted a command of the stepper")
	}
	c := mustSend(t, s, request(stepper.Command{Name: site.PlayMove, Text: "request.bob"})).Challenge
	if !c.IsSolved || c.Explanation == "" || !strings.Contains(c.Address, "hints=2") {
		t.Errorf("the failed links have changed the game to %+v", c)
	}
	if v := mustSend(t, s, openRequest(site.Link{Scenario: "cap-partition", Seed: 1})); v.Challenge != nil {
		t.Error("the challenge stays open in a lesson")
	}
}
