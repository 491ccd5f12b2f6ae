package site_test

import (
	"bytes"
	"compress/zlib"
	"encoding/base64"
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/reports/site"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render/rendertest"
)

func newSession(t testing.TB) *site.Session {
	t.Helper()
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	s := site.NewSession(lab)
	mustSend(t, s, request(stepper.Command{Name: site.SetLanguage}))
	return s
}

// mustSend sends a request that must be answered with a view.
func mustSend(t testing.TB, s *site.Session, c site.Request) *site.View {
	t.Helper()
	v, problem := send(t, s, c)
	if problem != "" {
		t.Fatalf("%+v: %s", c, problem)
	}
	return v
}

func request(command stepper.Command) site.Request { return site.Request{Command: command} }

func openRequest(link site.Link) site.Request {
	return site.Request{Name: site.OpenLink, Link: link}
}

func bothWays(a, b protocols.NodeID) []network.Pair {
	return []network.Pair{{From: a, To: b}, {From: b, To: a}}
}

// send sends a request, and returns the view or the error in the response.
func send(t testing.TB, s *site.Session, c site.Request) (v *site.View, problem string) {
	t.Helper()
	command, err := json.Marshal(c)
	if err != nil {
		t.Fatal(err)
	}
	var answer struct {
		site.View
		Error string `json:"error"`
	}
	if err := json.Unmarshal(s.Handle(command), &answer); err != nil {
		t.Fatal(err)
	}
	return &answer.View, answer.Error
}

// TestLesson goes to a violation, prevents it, crashes a node, and checks that the link opens the
// same view in another session.
func TestLesson(t *testing.T) {
	s := newSession(t)
	v := mustSend(t, s, openRequest(site.Link{Scenario: "cap-partition", Run: "stale-answer", Seed: 1}))
	if v.Link.Step != 0 || len(v.Branches) != 3 || !v.Branches[1].IsCurrent || len(v.Picture.Nodes) != 2 || v.Violations != nil {
		t.Fatalf("at the start one sees %+v", v)
	}
	v = mustSend(t, s, request(stepper.Command{Name: stepper.NextViolation}))
	if len(v.Violations) != 1 || !strings.Contains(v.Violations[0].Text, "V0") || len(v.Picture.Cut) != 2 {
		t.Fatalf("at the violation one sees %+v", v)
	}
	violation := v.Link.Step
	v = mustSend(t, s, request(stepper.Command{Name: "prevent"}))
	if !rendertest.Says(v.Notice, "<stepper.notice.no-longer-violated>") || !v.Branches[3].IsCurrent {
		t.Errorf("once prevented: %q, lines %v", v.Notice, v.Branches)
	}
	if v = mustSend(t, s, request(stepper.Command{Name: "go", Number: v.StepCount})); v.Violations != nil {
		t.Errorf("once prevented, the end violates %q", v.Violations)
	}
	mustSend(t, s, request(stepper.Command{Name: "go", Number: 20}))
	if v = mustSend(t, s, request(stepper.Command{Name: "crash", Node: 2})); v.Picture.Nodes[1].Status != "down" {
		t.Errorf("N2 has crashed and is %q", v.Picture.Nodes[1].Status)
	}
	v.Notice = ""
	other := newSession(t)
	if opened := mustSend(t, other, openRequest(v.Link)); !reflect.DeepEqual(opened, v) {
		t.Errorf("the link opens\n%+v\nand was made at\n%+v", opened, v)
	}
	if v = mustSend(t, s, request(stepper.Command{Name: "run", Number: 1})); v.Link.Branch != "" || v.Link.Step != 0 {
		t.Errorf("the run as planned is at %+v", v.Link)
	}
	if v = mustSend(t, s, request(stepper.Command{Name: "go", Number: violation})); len(v.Violations) != 1 {
		t.Errorf("step %d violated the run as planned, and now violates %q", violation, v.Violations)
	}
}

// TestLinksThatAreCut cuts and heals single links, and delivers a message.
func TestLinksThatAreCut(t *testing.T) {
	s := newSession(t)
	mustSend(t, s, openRequest(site.Link{Scenario: "zab-partition", Seed: 1}))
	mustSend(t, s, request(stepper.Command{Name: "go", Number: 12}))
	mustSend(t, s, request(stepper.Command{Name: site.SetDetail, Number: 1}))
	v := mustSend(t, s, request(stepper.Command{Name: "cut", Links: bothWays(1, 2)}))
	if len(v.Picture.Cut) != 2 {
		t.Fatalf("cut are %v", v.Picture.Cut)
	}
	if v = mustSend(t, s, request(stepper.Command{Name: "cut", Links: bothWays(1, 3)})); len(v.Picture.Cut) != 4 {
		t.Fatalf("cut are %v", v.Picture.Cut)
	}
	if v = mustSend(t, s, request(stepper.Command{Name: "heal", Links: bothWays(2, 1)})); len(v.Picture.Cut) != 2 || v.Picture.Cut[0].From+v.Picture.Cut[0].To != 4 {
		t.Errorf("after one is healed cut are %v", v.Picture.Cut)
	}
	for number, item := range v.Details.Inbox {
		if item.Kind == stepper.ItemMessage && len(item.Commands) > 0 && item.Commands[0] == stepper.Deliver {
			next := mustSend(t, s, request(stepper.Command{Name: "deliver", Number: number}))
			if next.Link.Step != v.Link.Step+1 || !strings.Contains(next.LastStep, item.Detail.Text) {
				t.Errorf("delivering the message %s is described as %q", item.Label, next.LastStep)
			}
			return
		}
	}
	t.Errorf("no message can be delivered: %+v", v.Details.Inbox)
}

// TestWrongCommands checks that an impossible request is answered with a reason and changes
// nothing.
func TestWrongCommands(t *testing.T) {
	s := newSession(t)
	cap := site.Link{Scenario: "cap-partition", Seed: 1}
	for _, c := range []struct {
		command site.Request
		says    string
	}{
		{request(stepper.Command{Name: "go"}), "<page.error.nothing-open>"},
		{openRequest(site.Link{Scenario: "no-such"}), "<page.link.no-scenario Scenario=no-such>"},
		{openRequest(site.Link{Scenario: "cap-partition", Run: "x"}), "<page.link.no-run Run=x>"},
		{openRequest(site.Link{Scenario: "cap-partition", Branch: "!"}), "<page.link.unreadable>"},
		{openRequest(site.Link{Scenario: "cap-partition", Branch: branch(`[{"after":3}]`)}), "<page.link.misfit>"},
		{openRequest(site.Link{Scenario: "cap-partition", Branch: branch(`[{"choose":{"kind":"deliver","node":1,"peer":2,"id":999}}]`)}), "<page.link.misfit>"},
		{openRequest(site.Link{Scenario: "cap-partition", Lang: "xx"}), "<page.link.malformed Name=lang>"},
		{openRequest(playground("gossip", 3)), "<playground.no-protocol Protocol=gossip>"},
		{openRequest(playground("raft", 99)), "<playground.size>"},
		{openRequest(site.Link{Protocol: "raft", Nodes: 3, Run: "raft"}), "<page.link.malformed Name=protocol>"},
		{openRequest(cap), ""},
	} {
		if _, problem := send(t, s, c.command); !rendertest.Says(problem, c.says) || (c.says == "") != (problem == "") {
			t.Errorf("%+v is answered by %q, want %q", c.command, problem, c.says)
		}
	}
	for _, command := range []stepper.Command{
		{Name: "prevent"},
		{Name: "heal"},
		{Name: "deliver", Number: 99},
		{Name: "dance"},
		{Name: "crash"},
		{Name: "undo"},
		{Name: "crash", Node: 3},
		{Name: "run", Number: 9},
		{Name: "branch", Number: 9},
		{Name: "cut", Links: bothWays(1, 3)},
	} {
		c := request(command)
		if v := mustSend(t, s, c); v.Notice == "" || v.Link.Branch != "" {
			t.Errorf("%+v is answered by %q at %+v", c, v.Notice, v.Link)
		}
	}
}

// TestMalformedLinks checks that the error for a link names the part that is wrong, and that a link to a
// step which the run lacks says so.
func TestMalformedLinks(t *testing.T) {
	s := newSession(t)
	for name, value := range map[string]string{"seed": "-1", "step": "ten", "colour": "red"} {
		var response struct{ Error string }
		data := s.Handle([]byte(`{"do":"open","link":{"scenario":"cap-partition","` + name + `":"` + value + `"}}`))
		if err := json.Unmarshal(data, &response); err != nil || !rendertest.Says(response.Error, "<page.link.malformed Name="+name+" Value="+value+">") {
			t.Errorf("%s=%s is answered by %s", name, value, data)
		}
	}
	if v := mustSend(t, s, openRequest(site.Link{Scenario: "cap-partition", Step: 1 << 20})); v.Link.Step != v.StepCount || !rendertest.Says(v.Notice, "<page.link.no-step>") {
		t.Errorf("a link beyond the end opens step %d of %d with the notice %q", v.Link.Step, v.StepCount, v.Notice)
	}
}

func branch(interventions string) string {
	var packed bytes.Buffer
	packer := zlib.NewWriter(&packed)
	packer.Write([]byte(interventions))
	packer.Close()
	return base64.RawURLEncoding.EncodeToString(packed.Bytes())
}

// FuzzBranch opens links with arbitrary interventions, since a link may come from anyone. If a link
// opens, the link of the resulting view must lead to the same position.
func FuzzBranch(f *testing.F) {
	f.Add(`[{"after":12,"cancel":4},{"after":12,"fault":{"kind":"cut","pairs":[{"From":1,"To":2}],"cut":"by hand"}}]`)
	f.Add(`[{"after":20,"fault":{"kind":"crash","node":2}},{"after":21,"fault":{"kind":"restart","node":2}}]`)
	s := newSession(f)
	mustSend(f, s, openRequest(site.Link{Scenario: "cap-partition"}))
	mustSend(f, s, request(stepper.Command{Name: site.SetDetail, Number: 1}))
	f.Fuzz(func(t *testing.T, interventions string) {
		link := site.Link{Scenario: "cap-partition", Run: "stale-answer", Seed: 1, Branch: branch(interventions), Step: 30}
		v, problem := send(t, s, openRequest(link))
		if problem != "" {
			return
		}
		if again := mustSend(t, s, openRequest(v.Link)); again.Details.Hash != v.Details.Hash || again.Link != v.Link {
			t.Errorf("%+v leads to %+v", v.Link, again.Link)
		}
	})
}

func TestErrorsRepeatNoControlCharacters(t *testing.T) {
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	for _, part := range []string{"scenario=%1B]0%07", "protocol=raft&settings=%1B]0%07", "%1B=1"} {
		if _, err := site.Follow(lab, site.NoCourse{}, "#"+part, "en"); err == nil || strings.ContainsAny(err.Error(), "\x1b\a") {
			t.Errorf("%s: %q", part, err)
		}
	}
}
