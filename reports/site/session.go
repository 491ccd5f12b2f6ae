package site

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"quorumlab/scenarios"
	"quorumlab/scenarios/course"
	"quorumlab/scenarios/spec"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/trace"
)

// Link identifies one step of a run, with all that is needed to execute the run again. The web page
// keeps it in its URL, so that the URL can be shared.
type Link struct {
	// Scenario is the name of a built-in scenario.
	Scenario string `json:"scenario"`
	// Run is the name of one of the scenario's runs, or "" for the first.
	Run string `json:"run"`
	// Seed is the simulator's seed.
	Seed uint64 `json:"seed,string"`
	// Step is the number of the step to show, where 0 is the start of the run.
	Step int `json:"step,string"`
	// Branch holds the user's manual actions in the run, such as crashing a node, as JSON in
	// URL-safe base64. It is "" if there are none.
	Branch string `json:"branch"`
	// Lang is the code of the reader's language, or "" for English.
	Lang string `json:"lang"`
}

// These are the requests from the web page that a Session answers itself. It passes all others on
// to the debugger (stepper.Controller).
const (
	// GetLabels switches to the language in Request.Link.Lang. The response holds the texts of the
	// user interface in that language.
	GetLabels stepper.CommandName = "labels"
	// GetContents requests the list of chapters of the built-in course of lessons.
	GetContents stepper.CommandName = "contents"
	// GetLibrary is answered with the list of built-in scenarios.
	GetLibrary stepper.CommandName = "library"
	// OpenLink opens the run and the step that Request.Link identifies.
	OpenLink stepper.CommandName = "open"
	// ShowFullState makes later responses include the full state of the nodes, or turns that off if
	// Request.Number is 0.
	ShowFullState stepper.CommandName = "full-state"
)

// Request is a command that the web page's JavaScript sends to the simulator in WebAssembly. Most
// are commands of the interactive debugger (package stepper). A few, such as OpenLink, concern only
// the web page, and the page's Session handles them itself.
type Request struct {
	// Command is a command of the stepper, or names one of the requests that a Session answers itself.
	stepper.Command
	// Link holds what the page's URL selects, such as the scenario. Only the requests OpenLink and
	// GetLabels use it.
	Link Link `json:"link"`
}

// Session connects the web page in one browser tab to the interactive debugger
// (stepper.Controller). It decodes the page's requests, executes them synchronously, and encodes
// what the page must show next.
type Session struct {
	lab    *scenarios.Lab
	course []course.Chapter // course is nil until the first request.
	views  viewBuilder
}

// NewSession returns the debugger's state for one browser tab, with no scenario open yet.
func NewSession(lab *scenarios.Lab) *Session { return &Session{lab: lab} }

// Handle executes a Request from the debugger's web page and returns the response, both as JSON.
// The response is a View, which holds what the page must show, unless the documentation of the
// request says otherwise. If the request fails, the response is an object whose member "error"
// gives the reason.
func (s *Session) Handle(requestJSON []byte) []byte {
	var request Request
	var response any
	err := json.Unmarshal(requestJSON, &request)
	if err == nil {
		response, err = s.respond(&request)
	}
	if err != nil {
		response = map[string]string{"error": err.Error()}
	}
	data, _ := json.Marshal(response) // All responses are plain data, so this cannot fail.
	return data
}

// respond executes a decoded request from the debugger's web page, and returns the value to encode
// as the response.
func (s *Session) respond(request *Request) (response any, err error) {
	if request.Name == GetLabels || s.course == nil {
		if s.course, err = course.Chapters(s.lab, cmp.Or(request.Link.Lang, course.English)); err != nil {
			return nil, err
		}
		s.views.lang = request.Link.Lang
	}
	switch c := s.views.controller; {
	case request.Name == GetLabels:
		return newLabels(s.lab, s.views.lang), nil
	case request.Name == GetContents:
		return s.course, nil
	case request.Name == GetLibrary:
		return s.lab.Library()
	case request.Name == OpenLink:
		if c, err = s.openLink(&request.Link); err != nil {
			return nil, err
		}
		s.views.controller = c
	case c == nil || c.Tree == nil:
		return nil, errors.New("no scenario is open")
	case request.Name == ShowFullState:
		s.views.withFullState = request.Number != 0
	default:
		if stepper.RunTasks(c.Do(request.Command)); c.Tree == nil { // The next lesson failed to open.
			return nil, c.Err
		}
	}
	view, step := s.views.view(), s.views.controller.Tree.Step()
	view.Rows = s.views.rows(step-rowsBefore, step+rowsAfter)
	return view, nil
}

// openLink returns a new debugger, positioned at the step that a shared URL identifies. It executes
// the scenario's run, and then repeats each manual action that the URL records, such as a crash, so
// that the reader can undo them one by one.
func (s *Session) openLink(link *Link) (*stepper.Controller, error) {
	scenario, err := s.lab.LoadBuiltin(link.Scenario)
	if err != nil {
		return nil, err
	}
	if lesson, _ := course.FindLesson(s.course, link.Scenario); lesson != nil {
		scenario = lesson.Scenario // A lesson is translated, and may use fewer nodes.
	}
	run := slices.IndexFunc(scenario.Runs, func(r spec.Run) bool { return r.Name == link.Run })
	if run < 0 && link.Run != "" {
		return nil, fmt.Errorf("%s has no run %q", scenario.Name, link.Run)
	}
	interventions, err := decodeInterventions(link.Branch)
	if err != nil {
		return nil, fmt.Errorf("the branch in the link cannot be read: %w", err)
	}
	c := stepper.NewController(context.Background(), stepper.Config{
		Source: &stepper.Source{Lab: s.lab, Scenario: scenario, Seed: link.Seed},
		Course: s.course, Language: cmp.Or(s.views.lang, course.English), Render: s.views.render,
	})
	if stepper.RunTasks(c.Open(max(run, 0), 0)); c.Err != nil {
		return nil, c.Err
	}
	for _, intervention := range interventions {
		at := stepper.Position{Branch: c.Tree.Branch(), Step: min(int(intervention.After), c.Tree.StepCount())}
		if stepper.RunTasks(c.Intervene(at, intervention)); c.Err != nil {
			return nil, fmt.Errorf("the branch in the link does not fit this run: %w", c.Err)
		}
	}
	stepper.RunTasks(c.Do(stepper.Command{Name: stepper.GoToStep, Number: link.Step}))
	return c, nil
}

// encodeInterventions encodes the user's manual actions in a run for the page's URL, as JSON in
// URL-safe base64.
func encodeInterventions(interventions []trace.Intervention) string {
	if len(interventions) == 0 {
		return ""
	}
	data, _ := json.Marshal(interventions) // Interventions are plain data, so this cannot fail.
	return base64.RawURLEncoding.EncodeToString(data)
}

// decodeInterventions decodes the user's manual actions in a run from the form that they have in
// the page's URL, which is JSON in URL-safe base64.
func decodeInterventions(encoded string) (interventions []trace.Intervention, err error) {
	if encoded == "" {
		return nil, nil
	}
	data, err := base64.RawURLEncoding.DecodeString(encoded)
	if err == nil {
		err = json.Unmarshal(data, &interventions)
	}
	return interventions, err
}
