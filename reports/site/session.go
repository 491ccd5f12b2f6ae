package site

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios"
	"quorumlab/scenarios/course"
	"quorumlab/scenarios/spec"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/trace"
)

// Link identifies a moment in a run. The address of the page carries it.
type Link struct {
	Scenario string `json:"scenario"`
	Run      string `json:"run"` // "": the first
	Seed     uint64 `json:"seed,string"`
	Step     int    `json:"step,string"`
	// Branch holds the interventions of the line, as base64 of their JSON.
	Branch string `json:"branch"`
	Lang   string `json:"lang"` // "": English
}

// Command is a request from the page. Do names it; the other fields are its arguments.
type Command struct {
	Do     string           `json:"do"`
	Link   Link             `json:"link"`   // open, words
	Number int              `json:"number"` // of a step, a line, or an item of the inbox
	Node   protocols.NodeID `json:"node"`
	Peer   protocols.NodeID `json:"peer"`
}

// Session is one person's walk through the runs of a scenario.
type Session struct {
	lab     *scenarios.Lab
	lang    string
	say     func(string) string
	course  []course.Chapter    // in lang
	whole   bool                // views have the whole state of the nodes
	t       *stepper.Tree       // nil until something is open
	before  *View               // of the previous step, while a page is recorded
	items   []stepper.InboxItem // the inbox that was shown last
	message string
}

// NewSession returns a session in which nothing is open.
func NewSession(lab *scenarios.Lab) *Session {
	return &Session{lab: lab, say: scenarios.Phrases(course.English).Say}
}

// Handle executes a command, and returns JSON: Words for "words", which also selects the language;
// the chapters for "contents"; all scenarios for "library"; otherwise a View. A command that makes
// no sense is answered by an object with an error.
func (s *Session) Handle(command []byte) []byte {
	var c Command
	var answer any
	err := json.Unmarshal(command, &c)
	if err == nil {
		answer, err = s.answer(&c)
	}
	if err != nil {
		answer = map[string]string{"error": err.Error()}
	}
	data, _ := json.Marshal(answer) // all of it is plain data
	return data
}

func (s *Session) answer(c *Command) (_ any, err error) {
	if c.Do == "words" || s.course == nil {
		if s.course, err = course.Chapters(s.lab, cmp.Or(c.Link.Lang, course.English)); err != nil {
			return nil, err
		}
		s.lang, s.say = c.Link.Lang, scenarios.Phrases(c.Link.Lang).Say
	}
	switch c.Do {
	case "words":
		return s.words(), nil
	case "contents":
		return s.course, nil
	case "library":
		return s.lab.Library()
	}
	s.message = ""
	if err := s.do(c); err != nil {
		return nil, err
	}
	v := s.view()
	v.Rows = s.rows(s.t.Step()-rowsBefore, s.t.Step()+rowsAfter)
	return v, nil
}

func (s *Session) do(c *Command) error {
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
		s.message = "not possible: " + why
		return nil
	}
	return s.act(p, intervention)
}

// open follows a link: it executes the run as planned and then each intervention in turn, so
// that the reader can undo them just as the author of the link could.
func (s *Session) open(link *Link) error {
	scenario, err := s.lab.LoadBuiltin(link.Scenario)
	if err != nil {
		return err
	}
	if lesson, _ := course.FindLesson(s.course, link.Scenario); lesson != nil {
		scenario = lesson.Scenario // which may have fewer machines
	}
	run := slices.IndexFunc(scenario.Runs, func(r spec.Run) bool { return r.Name == link.Run })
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
	t, err := stepper.NewTree(context.Background(), &stepper.Source{Lab: s.lab, Scenario: scenario, Seed: link.Seed}, max(run, 0))
	if err != nil {
		return err
	}
	before := *s
	s.t = t
	for _, intervention := range interventions {
		p := stepper.Position{Branch: s.t.Branch(), Step: min(int(intervention.After), s.t.StepCount())}
		if err := s.act(p, intervention); err != nil || s.t.Branch() == p.Branch {
			*s = before
			return errors.Join(errors.New("the branch of the link does not fit this run"), err)
		}
	}
	s.t.GoToStep(link.Step)
	s.message = ""
	return s.judge()
}

// line goes to one of View.Lines: a run from its start, a branch at the current step.
func (s *Session) line(number int) error {
	runs := len(s.t.Runs())
	if number >= 0 && number < runs {
		line, err := s.t.ExecuteRun(context.Background(), number)
		return s.adopt(line, err)
	}
	all := branches(s.t)
	if number -= runs; number < 0 || number >= len(all) {
		return errors.New("there is no such branch")
	}
	s.t.GoTo(stepper.Position{Branch: all[number], Step: s.t.Step()})
	return nil
}

func (s *Session) judge() error { return s.t.Branch().Check(context.Background()) }

// adopt goes to a line that was executed.
func (s *Session) adopt(line *stepper.Branch, err error) error {
	if err != nil {
		return err
	}
	s.t.Enter(line)
	return s.judge()
}

// act applies an intervention, and reports what it changed.
func (s *Session) act(p stepper.Position, intervention trace.Intervention) error {
	line, err := s.t.NewBranch(p, intervention).Execute(context.Background())
	if errors.Is(err, stepper.ErrImpossible) {
		s.message = "nothing happens: " + err.Error()
		return nil
	}
	if err := s.adopt(line, err); err != nil {
		return err
	}
	s.message = cmp.Or(line.Consequence(), fmt.Sprintf("%s leaves %s after step %d", line.Name, line.Parent.Name, line.Fork))
	return nil
}

// walk handles the commands that do not intervene.
func (s *Session) walk(c *Command) bool {
	t := s.t
	switch c.Do {
	case "go":
		t.GoToStep(c.Number)
	case "whole":
		s.whole = c.Number != 0
	case "undo", "redo":
		move := map[string]func() bool{"undo": t.Undo, "redo": t.Redo}[c.Do]
		if !move() {
			s.message = "there is nothing to undo or redo"
		}
	default:
		return false
	}
	return true
}

// intervention returns what a command does to the run, and where, or why it cannot.
func (s *Session) intervention(c *Command) (p stepper.Position, intervention trace.Intervention, why string) {
	t := s.t
	p = t.Position()
	pairs := []network.Pair{{From: c.Node, To: c.Peer}, {From: c.Peer, To: c.Node}}
	switch {
	case slices.Contains(stepper.Actions(), stepper.Action(c.Do)) && c.Number >= 0 && c.Number < len(s.items):
		intervention, why = s.items[c.Number].Intervention(stepper.Action(c.Do))
	case c.Do == "crash" && c.Node > 0:
		intervention, why = t.Crash(c.Node)
	case c.Do == "restart" && c.Node > 0:
		intervention, why = t.Restart(c.Node)
	case c.Do == "cut" && c.Node > 0 && c.Peer > 0:
		intervention, why = t.Cut(pairs)
	case c.Do == "isolate" && c.Node > 0:
		intervention, why = t.Cut(network.Isolate(len(t.NodeNames()), c.Node))
	case c.Do == "mend" && c.Node > 0 && c.Peer > 0:
		intervention, why = t.Heal(pairs...)
	case c.Do == "heal":
		intervention, why = t.Heal()
	case c.Do == "prevent":
		fault := 0
		if p, intervention, fault = t.Branch().PreventLastFault(t.Step()); fault == 0 {
			why = "no planned fault has struck yet"
		}
	default:
		why = "there is no such command"
	}
	return p, intervention, why
}
