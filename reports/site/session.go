package site

import (
	"encoding/json"
	"errors"

	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/spec"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render"
)

// These are the requests from the web page that a Session answers itself. It passes all others on
// to the debugger (stepper.Controller). Number, Node and Text refer to the fields of
// Request.Command. The playground is the page on which the user experiments freely with a cluster.
const (
	// SetLanguage switches to the language in Request.Link.Lang. The response is an empty object.
	SetLanguage stepper.CommandName = "language"
	// OpenLink opens the run and the step that Request.Link identifies.
	OpenLink stepper.CommandName = "open"
	// SetDetail sets how much detail about each step later responses include: none if Number is 0,
	// everything except the nodes' full state if it is 1, and everything if it is 2.
	SetDetail stepper.CommandName = "details"
	// ShowRoutine makes pictures and playback include routine steps, such as heartbeats, or turns that
	// off if Number is 0.
	ShowRoutine stepper.CommandName = "routine"
	// Advance moves to the next step that playback shows.
	Advance stepper.CommandName = "advance"
	// GetActions is answered with a list of MenuEntry: what the user can do to Node, or else to the
	// message with the ID Text, or else to the network.
	GetActions stepper.CommandName = "actions"
	// OpenFile opens the scenario file whose content is Text.
	OpenFile stepper.CommandName = "open-file"
	// Ask is answered by the Course, for the question in Text.
	Ask stepper.CommandName = "ask"
	// GetExperiment is answered with a string: the playground's run as a scenario file.
	GetExperiment stepper.CommandName = "experiment"
)

// Request is a command that the web page's JavaScript sends to the simulator in WebAssembly. Most
// are commands of the interactive debugger (package stepper). A few, such as OpenLink, concern only
// the web page, and the page's Session handles them itself.
type Request struct {
	// Command is a command of the stepper, or names one of the requests that a Session answers itself.
	stepper.Command
	// Link holds what the page's URL selects, such as the scenario. Only the requests OpenLink and
	// SetLanguage use it.
	Link Link `json:"link"`
	// Level is the level of detail that the reader has chosen, or "" for that of the run. If it is nil, the choice stays.
	Level *spec.Level `json:"level"`
	// Course is the result of Course.Carried, or nil. Only SetLanguage uses it.
	Course json.RawMessage `json:"course,omitempty"`
}

// Session connects the web page in one browser tab to the interactive debugger
// (stepper.Controller). It decodes the page's requests, executes them synchronously, and encodes
// what the page must show next.
type Session struct {
	// Course must not change after the first request.
	Course  Course
	lab     *scenarios.Lab
	lessons []*spec.Scenario // lessons is nil until the language is set.
	views   viewBuilder
	game    Game // game is nil unless a challenge is open.
}

// NewSession returns the debugger's state for one browser tab, with no course and no open scenario.
func NewSession(lab *scenarios.Lab) *Session { return &Session{Course: NoCourse{}, lab: lab} }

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
	if refused := (refusal{}); errors.As(err, &refused) {
		response = map[string]string{"error": s.views.render(refused.reason)}
	} else if err != nil {
		response = map[string]string{"error": err.Error()}
	}
	return marshalIn(s.views.lang, response)
}

// refusal is an error that the web page shows in the reader's language.
type refusal struct{ reason i18n.Message }

// Error returns, in English, the reason why the user's request was refused.
func (r refusal) Error() string { return render.English(r.reason) }

// Refuse returns reason as an error that the page translates, or nil if it is empty.
func Refuse(reason i18n.Message) error {
	if reason.IsZero() {
		return nil
	}
	return refusal{reason}
}

// setLanguage loads the lessons of the course that the page carries, in the given language.
func (s *Session) setLanguage(carried json.RawMessage, lang string) (err error) {
	s.views.lang = lang
	if err := s.Course.Adopt(carried); err != nil {
		return err
	}
	s.lessons, err = s.Course.Lessons(lang)
	return err
}

// respond executes a decoded request from the debugger's web page, and returns the value to encode
// as the response.
func (s *Session) respond(request *Request) (response any, err error) {
	c := s.views.controller
	if c != nil && request.Level != nil {
		c.ChosenLevel = *request.Level
	}
	switch {
	case request.Name == SetLanguage:
		return struct{}{}, s.setLanguage(request.Course, request.Link.Lang)
	case request.Name == OpenLink:
		err = s.openLink(&request.Link)
	case request.Name == OpenFile:
		err = s.openLink(&Link{File: pack([]byte(request.Text)), Seed: 1, Lang: request.Link.Lang})
	case request.Name == Ask:
		return s.Course.Ask(request.Text)
	case request.Name == Classify:
		return s.classify(request.Text)
	case s.game != nil:
		return s.game.Do(request.Command)
	case c == nil || c.Tree == nil:
		err = refusal{i18n.New("page.error.nothing-open")}
	case request.Name == GetActions:
		return s.views.actions(request.Command), nil
	case request.Name == SetDetail:
		s.views.detail = min(max(request.Number, noDetails), withFullState)
	case request.Name == ShowRoutine:
		s.views.playback.showsRoutine = request.Number != 0
	case request.Name == GetExperiment:
		file, reason := c.Tree.Experiment()
		return file, Refuse(reason)
	default:
		if stepper.RunTasks(c.Do(s.views.playback.resolve(c, request.Command))); c.Tree == nil { // The next lesson failed to open.
			err = c.Err
		}
	}
	if err != nil {
		return nil, err
	}
	if s.game != nil {
		return s.game.View()
	}
	return s.views.view(), nil
}
