package coursesite_test

import (
	"encoding/json"
	"strings"
	"testing"

	"quorumlab/reports/coursesite"
	"quorumlab/reports/site"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/course"
	"quorumlab/scenarios/stepper"
)

// response is the part of a session's response that these tests read.
type response struct {
	Challenge *coursesite.Challenge
	Picture   struct{ Nodes []any }
	Error     string
}

// newSession returns a function that sends a request to a session with the built-in course.
func newSession(t *testing.T) func(site.Request) response {
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	s := site.NewSession(lab)
	s.Course = coursesite.New(lab, course.Builtin())
	return func(request site.Request) (r response) {
		data, err := json.Marshal(request)
		if err == nil {
			err = json.Unmarshal(s.Handle(data), &r)
		}
		if err != nil {
			t.Fatal(err)
		}
		return r
	}
}

func TestChallengeLinks(t *testing.T) {
	send := newSession(t)
	open := func(link site.Link) response { return send(site.Request{Name: site.OpenLink, Link: link}) }
	v := open(site.Link{Challenge: "async-failover", Moves: "request.alice,timeout.n2.takeover", Hints: "2"})
	if c := v.Challenge; c == nil || len(c.Played) != 2 || c.IsSolved || c.Explanation != "" || len(v.Picture.Nodes) != 2 {
		t.Fatalf("the link opens %+v: %s", c, v.Error)
	}
	for _, link := range []site.Link{
		{Challenge: "none"},
		{Moves: "request.alice"},
		{Challenge: "async-failover", Moves: "restart.n1"},
		{Challenge: "async-failover", Hints: "many"},
		{Challenge: "async-failover", Scenario: "cap-partition"},
	} {
		if open(link).Error == "" {
			t.Errorf("the link %+v was accepted", link)
		}
	}
	if send(site.Request{Name: stepper.Crash, Node: 1}).Error == "" {
		t.Error("a challenge accepted a command of the stepper")
	}
	c := send(site.Request{Name: coursesite.PlayMove, Text: "request.bob"}).Challenge
	if c == nil || !c.IsSolved || c.Explanation == "" || !strings.Contains(c.Address, "hints=2") {
		t.Errorf("the failed links have changed the game to %+v", c)
	}
	if v := open(site.Link{Scenario: "cap-partition", Seed: 1}); v.Challenge != nil || v.Error != "" {
		t.Errorf("the challenge stays open in a lesson: %s", v.Error)
	}
}

// A page carries a lecturer's course, which replaces the built-in one.
func TestCarriedCourse(t *testing.T) {
	send := newSession(t)
	own := &course.Course{Challenges: []string{"async-failover"}}
	carried, err := json.Marshal(coursesite.New(nil, own).Carried())
	if problem := send(site.Request{Name: site.SetLanguage, Course: carried}).Error; err != nil || problem != "" {
		t.Fatal(err, problem)
	}
	for name, isOffered := range map[string]bool{"async-failover": true, "quorum-too-small": false} {
		if v := send(site.Request{Name: site.OpenLink, Link: site.Link{Challenge: name}}); (v.Challenge != nil) != isOffered {
			t.Errorf("%s opens %+v", name, v)
		}
	}
}

func TestFilesOfACourse(t *testing.T) {
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	own := &course.Course{Outline: course.Outline{
		Title: "One week", Chapters: []course.ChapterOutline{{Title: "CAP", Lessons: []string{"cap-partition"}}}, Challenges: []string{"async-failover"},
	}}
	files, err := site.Files(lab, coursesite.New(lab, own), 0)
	if err != nil || files["lessons/zh/cap-partition.js"] == nil {
		t.Fatalf("the lesson is not recorded: %v", err)
	}
	for _, want := range []string{`"Course":{"title":"One week"`, `"Title":"One week"`, `"Chapters":[{"title":"CAP"`, `"Challenges":[{"Name":"async-failover"`, `"Blackboards":[{`} {
		if !strings.Contains(string(files["index.html"]), want) {
			t.Errorf("the home page lacks %s", want)
		}
	}
}
