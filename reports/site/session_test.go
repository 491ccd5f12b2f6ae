package site_test

import (
	"encoding/base64"
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"quorumlab/reports/site"
	"quorumlab/scenarios"
	"quorumlab/scenarios/stepper"
)

func newSession(t testing.TB) *site.Session {
	t.Helper()
	lab, err := scenarios.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	return site.NewSession(lab)
}

// say gives a command, which must be answered by a view.
func say(t testing.TB, s *site.Session, c site.Command) *site.View {
	t.Helper()
	v, problem := try(t, s, c)
	if problem != "" {
		t.Fatalf("%+v: %s", c, problem)
	}
	return v
}

func try(t testing.TB, s *site.Session, c site.Command) (v *site.View, problem string) {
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

// TestLesson: somebody comes to a violation, prevents it, crashes a node, and sends the link.
func TestLesson(t *testing.T) {
	s := newSession(t)
	v := say(t, s, site.Command{Do: "open", Link: site.Link{Scenario: "cap-partition", Run: "figure-3-answer", Seed: 1}})
	if v.Link.Step != 0 || len(v.Lines) != 3 || v.Line != 1 || len(v.Nodes) != 2 || v.Reasons != nil {
		t.Fatalf("at the start one sees %+v", v)
	}
	v = say(t, s, site.Command{Do: "go", Number: v.Signs[len(v.Signs)-1].Step})
	if len(v.Reasons) != 1 || !strings.Contains(v.Reasons[0], `returned "V0", but write V=V1`) || len(v.Cut) != 2 {
		t.Fatalf("at the violation one sees %+v", v)
	}
	violation := v.Link.Step
	v = say(t, s, site.Command{Do: "prevent"})
	if !strings.Contains(v.Message, "nothing is violated any more") || v.Line != 3 {
		t.Errorf("once prevented: %q, lines %v", v.Message, v.Lines)
	}
	if v = say(t, s, site.Command{Do: "go", Number: v.Last}); v.Reasons != nil {
		t.Errorf("once prevented, the end violates %q", v.Reasons)
	}
	say(t, s, site.Command{Do: "go", Number: 20})
	if v = say(t, s, site.Command{Do: "crash", Node: 2}); v.Nodes[1].State != "down" {
		t.Errorf("N2 has crashed and is %q", v.Nodes[1].State)
	}
	v.Message = ""
	other := newSession(t)
	if opened := say(t, other, site.Command{Do: "open", Link: v.Link}); !reflect.DeepEqual(opened, v) {
		t.Errorf("the link opens\n%+v\nand was made at\n%+v", opened, v)
	}
	if v = say(t, s, site.Command{Do: "line", Number: 1}); v.Link.Branch != "" || v.Link.Step != 0 {
		t.Errorf("the run as planned is at %+v", v.Link)
	}
	if v = say(t, s, site.Command{Do: "go", Number: violation}); len(v.Reasons) != 1 {
		t.Errorf("step %d violated the run as planned, and now violates %q", violation, v.Reasons)
	}
}

// TestLinksThatAreCut: a link is cut and healed alone, and a message on it waits.
func TestLinksThatAreCut(t *testing.T) {
	s := newSession(t)
	say(t, s, site.Command{Do: "open", Link: site.Link{Scenario: "zab-partition", Seed: 1}})
	say(t, s, site.Command{Do: "go", Number: 12})
	v := say(t, s, site.Command{Do: "cut", Node: 1, Peer: 2})
	if len(v.Cut) != 2 {
		t.Fatalf("cut are %v", v.Cut)
	}
	if v = say(t, s, site.Command{Do: "cut", Node: 1, Peer: 3}); len(v.Cut) != 4 {
		t.Fatalf("cut are %v", v.Cut)
	}
	if v = say(t, s, site.Command{Do: "mend", Node: 2, Peer: 1}); len(v.Cut) != 2 || v.Cut[0].From+v.Cut[0].To != 4 {
		t.Errorf("after one is healed cut are %v", v.Cut)
	}
	for number, item := range v.Inbox {
		if item.Kind == stepper.ItemMessage && len(item.Verbs) > 0 && item.Verbs[0] == stepper.Deliver {
			next := say(t, s, site.Command{Do: "deliver", Number: number})
			if next.Link.Step != v.Link.Step+1 || !strings.Contains(next.Happened, item.Detail) {
				t.Errorf("the message %s comes, and one is told %q", item.Name, next.Happened)
			}
			return
		}
	}
	t.Errorf("no message can be delivered: %+v", v.Inbox)
}

// TestWrongCommands: what nobody can do here is answered by a reason, and changes nothing.
func TestWrongCommands(t *testing.T) {
	s := newSession(t)
	cap := site.Link{Scenario: "cap-partition", Seed: 1}
	for _, c := range []struct {
		command site.Command
		says    string
	}{
		{site.Command{Do: "go"}, "nothing is open"},
		{site.Command{Do: "open", Link: site.Link{Scenario: "no-such"}}, "no-such"},
		{site.Command{Do: "open", Link: site.Link{Scenario: "cap-partition", Run: "x"}}, `no run "x"`},
		{site.Command{Do: "open", Link: site.Link{Scenario: "cap-partition", Branch: "!"}}, "cannot be read"},
		{site.Command{Do: "open", Link: site.Link{Scenario: "cap-partition", Branch: branch(`[{"after":3}]`)}}, "one of choose, fault"},
		{site.Command{Do: "open", Link: site.Link{Scenario: "cap-partition", Branch: branch(`[{"choose":{"kind":"deliver","node":1,"peer":2,"id":999}}]`)}}, "does not fit this run"},
		{site.Command{Do: "open", Link: cap}, ""},
		{site.Command{Do: "crash", Node: 3}, "no node 3"},
		{site.Command{Do: "line", Number: 9}, "no such branch"},
	} {
		if _, problem := try(t, s, c.command); !strings.Contains(problem, c.says) || (c.says == "") != (problem == "") {
			t.Errorf("%+v is answered by %q, want %q", c.command, problem, c.says)
		}
	}
	for _, c := range []site.Command{{Do: "prevent"}, {Do: "heal"}, {Do: "deliver", Number: 99}, {Do: "dance"}, {Do: "crash"}, {Do: "undo"}} {
		if v := say(t, s, c); v.Message == "" || v.Link.Branch != "" {
			t.Errorf("%+v is answered by %q at %+v", c, v.Message, v.Link)
		}
	}
}

func branch(interventions string) string {
	return base64.RawURLEncoding.EncodeToString([]byte(interventions))
}

// FuzzBranch: a link may come from anybody. What it opens is where its own link leads.
func FuzzBranch(f *testing.F) {
	f.Add(`[{"after":12,"cancel":4},{"after":12,"fault":{"kind":"cut","pairs":[{"From":1,"To":2}],"cut":"by hand"}}]`)
	f.Add(`[{"after":20,"fault":{"kind":"crash","node":2}},{"after":21,"fault":{"kind":"restart","node":2}}]`)
	s := newSession(f)
	f.Fuzz(func(t *testing.T, interventions string) {
		link := site.Link{Scenario: "cap-partition", Run: "figure-3-answer", Seed: 1, Branch: branch(interventions), Step: 30}
		v, problem := try(t, s, site.Command{Do: "open", Link: link})
		if problem != "" {
			return
		}
		if again := say(t, s, site.Command{Do: "open", Link: v.Link}); again.Hash != v.Hash || again.Link != v.Link {
			t.Errorf("%+v leads to %+v", v.Link, again.Link)
		}
	})
}
