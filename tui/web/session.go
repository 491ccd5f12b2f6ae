package web

import (
	"context"
	"embed"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/scenarios"
	"quorumlab/scenarios/language"
	"quorumlab/scenarios/timeline"
	"quorumlab/sim/trace"
)

// Page has index.html and what it loads, but for the simulator.
//
//go:embed index.html style.css script.js
var Page embed.FS

// Link says where somebody stands. It is what the address of the page carries.
type Link struct {
	Scenario string `json:"scenario"`
	Run      string `json:"run"` // "": the first
	Seed     uint64 `json:"seed,string"`
	Step     int    `json:"step,string"`
	// Branch is what was done by hand: the interventions of the line, as base64 of their JSON.
	Branch string `json:"branch,omitempty"`
}

// Command is what somebody wants. Do names it; the other fields are what it is about.
type Command struct {
	Do     string           `json:"do"`
	Link   Link             `json:"link"`   // open
	Number int              `json:"number"` // of a step, a line, or an item of the inbox
	Node   protocols.NodeID `json:"node"`
	Peer   protocols.NodeID `json:"peer"`
}

// Session is one person's walk through the runs of a scenario.
type Session struct {
	lab     *scenarios.Lab
	course  []scenarios.Chapter
	t       *timeline.Timeline // nil until something is open
	items   []timeline.Item    // the inbox that was shown last
	message string
}

// NewSession returns a session in which nothing is open. The error is that of a lab whose
// course is not sound.
func NewSession() (*Session, error) {
	lab, err := scenarios.NewLab(catalog.All())
	if err != nil {
		return nil, err
	}
	course, err := lab.Course(scenarios.English)
	return &Session{lab: lab, course: course}, err
}

// Answer executes a command and returns a View; or the chapters of the course, while nothing is
// open; or an object with an error, if the command is none that anybody can give here.
func (s *Session) Answer(command []byte) []byte {
	var c Command
	err := json.Unmarshal(command, &c)
	if err == nil {
		s.message = ""
		err = s.do(&c)
	}
	var answer any
	switch {
	case err != nil:
		answer = map[string]string{"error": err.Error()}
	case s.t == nil:
		answer = s.course
	default:
		answer = s.view()
	}
	data, err := json.Marshal(answer)
	if err != nil {
		panic(fmt.Sprintf("web: %v", err)) // plain data all of it
	}
	return data
}

func (s *Session) do(c *Command) error {
	if c.Do == "contents" {
		s.t = nil
		return nil
	}
	if c.Do == "open" {
		return s.open(&c.Link)
	}
	if s.t == nil {
		return errors.New("nothing is open yet")
	}
	if s.walk(c) {
		return nil
	}
	if c.Do == "line" {
		return s.line(c.Number)
	}
	if n := protocols.NodeID(len(s.t.World().Nodes)); c.Node > n || c.Peer > n {
		return fmt.Errorf("there is no node %d", max(c.Node, c.Peer))
	}
	p, intervention, why := s.intervention(c)
	if why != "" {
		s.message = "Not possible: " + why
		return nil
	}
	return s.act(p, intervention)
}

// open opens what a link says: the run as planned, and on it what was done by hand, one branch
// after the other, so that there is a way back as for the one who made the link.
func (s *Session) open(link *Link) error {
	scenario, err := s.lab.Shipped(link.Scenario)
	if err != nil {
		return err
	}
	if lesson, _ := scenarios.FindLesson(s.course, link.Scenario); lesson != nil {
		scenario = lesson.Scenario // which may have fewer machines
	}
	run := slices.IndexFunc(scenario.Runs, func(r language.Run) bool { return r.Name == link.Run })
	if run < 0 && link.Run != "" {
		return fmt.Errorf("%s has no run %q", scenario.Name, link.Run)
	}
	var interventions []trace.Intervention
	if link.Branch != "" {
		data, err := base64.RawURLEncoding.DecodeString(link.Branch)
		if err == nil {
			err = json.Unmarshal(data, &interventions)
		}
		if err != nil {
			return fmt.Errorf("the branch of the link cannot be read: %w", err)
		}
	}
	t, err := timeline.New(context.Background(), &timeline.Subject{Lab: s.lab, Scenario: scenario, Seed: link.Seed}, max(run, 0))
	if err != nil {
		return err
	}
	before := *s
	s.t = t
	for _, intervention := range interventions {
		p := timeline.Position{Line: s.t.Line(), Step: min(int(intervention.After), s.t.Last())}
		if err := s.act(p, intervention); err != nil || s.t.Line() == p.Line {
			*s = before
			return errors.Join(errors.New("the branch of the link is not one of this run"), err)
		}
	}
	s.t.Go(link.Step)
	s.message = ""
	return s.judge()
}

// line goes to one of View.Lines: a run from its start, a branch where one stands.
func (s *Session) line(number int) error {
	runs := len(s.t.Runs())
	if number >= 0 && number < runs {
		line, err := s.t.DraftRun(context.Background(), number)
		return s.adopt(line, err)
	}
	all := branches(s.t)
	if number -= runs; number < 0 || number >= len(all) {
		return errors.New("there is no such branch")
	}
	s.t.GoTo(timeline.Position{Line: all[number], Step: s.t.Step()})
	return nil
}

func (s *Session) judge() error { return s.t.Line().Judge(context.Background()) }

// adopt goes to a line that was executed.
func (s *Session) adopt(line *timeline.Line, err error) error {
	if err != nil {
		return err
	}
	s.t.Adopt(line)
	return s.judge()
}

// act does something, and tells what it changed.
func (s *Session) act(p timeline.Position, intervention trace.Intervention) error {
	line, err := s.t.Draft(p, intervention).Execute(context.Background())
	if errors.Is(err, timeline.ErrImpossible) {
		s.message = "Nothing happens: " + err.Error()
		return nil
	}
	if err := s.adopt(line, err); err != nil {
		return err
	}
	s.message = fmt.Sprintf("This is %s, made after step %d.", line.Name, line.Fork)
	was, is := line.Parent.Violations(), line.Violations()
	switch {
	case len(is) > 0:
		s.message += fmt.Sprintf(" %s is violated at step %d.", is[0].Property, is[0].First)
	case len(was) > 0:
		s.message += fmt.Sprintf(" Nothing is violated any more; before, %s was.", was[0].Property)
	}
	return nil
}

// walk does what only moves.
func (s *Session) walk(c *Command) bool {
	t := s.t
	switch c.Do {
	case "go":
		t.Go(c.Number)
	case "violation":
		violations := t.Violations()
		v, ok := timeline.NextViolation(violations, t.Step(), true)
		if !ok && len(violations) > 0 {
			v, ok = violations[0], true
		}
		if ok {
			t.Go(v.First)
		} else {
			s.message = "Nothing is violated in this run."
		}
	case "undo", "redo":
		move := map[string]func() bool{"undo": t.Undo, "redo": t.Redo}[c.Do]
		if !move() {
			s.message = "There is nothing to " + c.Do + "."
		}
	default:
		return false
	}
	return true
}

// intervention returns what a command does to the run, and where, or why it cannot.
func (s *Session) intervention(c *Command) (p timeline.Position, intervention trace.Intervention, why string) {
	t := s.t
	p = t.At()
	pairs := []network.Pair{{From: c.Node, To: c.Peer}, {From: c.Peer, To: c.Node}}
	switch {
	case slices.Contains(timeline.Verbs(), timeline.Verb(c.Do)) && c.Number >= 0 && c.Number < len(s.items):
		intervention, why = s.items[c.Number].Intervention(timeline.Verb(c.Do))
	case c.Do == "crash" && c.Node > 0:
		intervention, why = t.Crash(c.Node)
	case c.Do == "restart" && c.Node > 0:
		intervention, why = t.Restart(c.Node)
	case c.Do == "cut" && c.Node > 0 && c.Peer > 0:
		intervention, why = t.Cut(pairs)
	case c.Do == "mend" && c.Node > 0 && c.Peer > 0:
		intervention, why = t.Heal(pairs...)
	case c.Do == "heal":
		intervention, why = t.Heal()
	case c.Do == "prevent":
		fault := 0
		if p, intervention, fault = t.Line().Prevent(t.Step()); fault == 0 {
			why = "no planned fault has struck yet"
		}
	default:
		why = "there is nothing like that here"
	}
	return p, intervention, why
}
