package site

import (
	"cmp"
	jsonv1 "encoding/json"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render"
)

// View is everything that the debugger's web page shows at one step of a run, in the form in which
// the page's script receives it from marshalIn.
type View struct {
	// Link identifies the run and the step being viewed, for the page's URL.
	Link Link
	// Title is the title of the scenario.
	Title string
	// About is the scenario's introduction. It is "" in all runs but the first.
	About string
	// RunTitle is the title of the current run, or "".
	RunTitle string
	// Source gives the seed, or the parameters of the model.
	Source string
	// Branches lists the scenario's runs, followed by the variations that the user has created by
	// intervening.
	Branches []stepper.MenuEntry
	// Notice is the status message of the last command, or "".
	Notice string

	// StepCount is the number of steps in the current run.
	StepCount int
	// Time is the simulated time of the step being viewed.
	Time string
	// Landmarks lists the symbols that mark notable steps on the progress bar.
	Landmarks []stepper.Symbol
	// Stops lists the steps at which the commands Next and Previous stop, in ascending order.
	Stops []int
	// IsStop is true if the command Next stops at this step.
	IsStop bool
	// IsIdle is true in the playground if nothing more will happen unless the user acts.
	IsIdle bool
	// AimedFailures lists the failures that can meet a transfer in the playground.
	AimedFailures []stepper.AimedFailures
	// ShowsRoutine is true if the picture includes routine messages, such as heartbeats.
	ShowsRoutine bool
	// StopsPlayback is true if automatic playback pauses at this step.
	StopsPlayback bool
	// CanPreventFault is true if a planned fault has happened that the user can cancel.
	CanPreventFault bool

	// Event says in a short sentence what happened in the step being viewed.
	Event string
	// LastStep describes in full the step being viewed, which is the last one executed.
	LastStep string
	// Violations describes the properties that the last step violated.
	Violations []i18n.Message
	// Narration is the scenario's commentary on the step being viewed.
	Narration stepper.Narration
	// Summary says, at the end of a run, what it has shown; see stepper.Branch.Summary.
	Summary string
	// Suggestions lists, at the end of a run, what the user could do next.
	Suggestions []stepper.MenuEntry
	// IsFinished is true at the end of the scenario's last run.
	IsFinished bool
	// Work identifies the user's requests and faults together with their designs. It is "" if there are none.
	Work string `json:",omitempty"`
	// OffersUndo is true if Notice is about an action that the user has just taken.
	OffersUndo bool `json:",omitempty"`
	// CanReturnToLesson is true in a lesson's run that the user has changed.
	CanReturnToLesson bool `json:",omitempty"`
	// NextLeavesLesson is true if the command Next opens the following lesson.
	NextLeavesLesson bool `json:",omitempty"`

	// Code lists, at the end of a lesson, the functions that it has shown.
	Code []CodeLink

	// Settings lists what the reader can choose about the clusters.
	Settings []stepper.Setting
	// Level is the level of detail that the page shows unless the reader has chosen one.
	Level spec.Level
	// Values is the level of values. It is nil if the run has no nodes.
	Values *Values `json:",omitempty"`

	// Picture is the drawing of the cluster.
	Picture Picture
	// Challenge holds the goal and the moves. It is nil unless a challenge is open, in which case only
	// Link, Title and Picture are set besides.
	Challenge any `json:",omitempty"`
	// Details holds the tables and the diagram. It is nil unless the page has asked for them.
	Details *Details `json:",omitempty"`
}

// CodeLink leads to a function of the source.
type CodeLink struct {
	// Text is the function's name.
	Text string
	// File is the path of its file.
	File string
	// URL is relative to the site's folder.
	URL string
}

// viewBuilder converts the state of the interactive debugger into the data that the web page shows.
type viewBuilder struct {
	controller *stepper.Controller
	lang       string
	detail     int // detail is noDetails, withDetails or withFullState.
	playback   playback
	// question is "" unless the run answers one. It is then Link.Ask, and result is Link.Run.
	question, result string
	// file is Link.File for fileScenario.
	file         string
	fileScenario *spec.Scenario
	// factRoom is Picture.Room for the run roomOf and its branches.
	factRoom [2][]string
	roomOf   *stepper.Branch
	// isExport is true if a run is being exported to a standalone page, for which the data of its
	// steps is built in order.
	isExport bool
	// previous is the data built for the previous step during an export. The formatted state of
	// nodes that have not changed is copied from it.
	previous *View
}

// marshalIn encodes a value for the page. Each i18n.Message in it becomes its text in the language lang.
func marshalIn(lang string, value any) jsontext.Value {
	translate := json.MarshalToFunc(func(e *jsontext.Encoder, m i18n.Message) error {
		return e.WriteToken(jsontext.String(render.In(lang, m)))
	})
	data, _ := json.Marshal(value, jsonv1.DefaultOptionsV1(), json.WithMarshalers(translate)) // Plain data cannot fail.
	return data
}

// render returns the text of a message in the reader's language.
func (b *viewBuilder) render(message i18n.Message) string { return render.In(b.lang, message) }

// view returns what the debugger's web page shows for the step of the run that the user is viewing.
func (b *viewBuilder) view() *View {
	c, t := b.controller, b.controller.Tree
	branch, step := t.Branch(), t.Step()
	summary, suggestions := c.Ending()
	violations := c.NewViolations()
	if b.isExport {
		violations = t.NewViolations()
	}
	v := &View{
		Link: b.link(), Title: b.render(t.Title()), RunTitle: branch.Run.Title, Source: b.render(t.Describe()),
		Branches: c.BranchMenu(), Notice: b.render(c.Notice), Landmarks: t.Landmarks(),
		StepCount: t.StepCount(), Time: stepper.FormatTime(branch.Time(step)), Stops: branch.KeySteps(),
		ShowsRoutine: b.playback.showsRoutine, CanPreventFault: c.CanPreventFault(),
		Event: b.render(b.event()), LastStep: b.render(t.DescribeLastStep()),
		Violations: violations, Narration: c.Narration(),
		Summary: b.render(summary), Suggestions: suggestions, IsFinished: t.IsFinished(),
		Work: identifyWork(t), NextLeavesLesson: c.NextLeavesLesson(),
		OffersUndo: c.HasJustIntervened() && !c.Notice.IsZero(), CanReturnToLesson: c.CanReturnToLesson(),
	}
	if t.IsPlayground() {
		v.RunTitle = ""
	} else if t.RunIndex() == 0 {
		v.About = t.Scenario.About
	}
	v.IsStop = slices.Contains(v.Stops, step)
	v.StopsPlayback = v.Narration.AwaitsPrediction || v.Violations != nil || step == v.StepCount && v.Narration.Number == v.Narration.Count
	if b.isPlayground() {
		v.Stops, v.Violations = nil, nil // The answers say it in plainer words.
		for _, moment := range t.Moments() {
			v.Stops = append(v.Stops, branch.StepAt(moment))
		}
		v.IsIdle, v.AimedFailures = isIdle(t), t.AimedFailures()
		v.IsStop = v.IsIdle || slices.Contains(t.Moments(), t.Now())
		v.StopsPlayback = v.IsIdle
	}
	v.Picture = b.picture(c.Scene(), v.Narration.IsAtStop || v.Violations != nil)
	if v.Level = spec.Messages; t.HasValues() {
		values := c.Values()
		v.Level, v.Values, v.Time = cmp.Or(branch.Run.Level, spec.Messages), newValues(values), stepper.FormatTime(values.Time)
	}
	if !b.isExport { // Such a page has no simulator, and no pages of the source beside it.
		v.Settings = c.Settings()
		for _, f := range c.Code() {
			v.Code = append(v.Code, CodeLink{f.Function, f.File, CodeURL(f)})
		}
	}
	if b.detail >= withDetails {
		v.Details = b.details()
	}
	for i := len(t.Runs()); i < len(v.Branches); i++ {
		v.Branches[i].Label = i18n.Plain("↳ " + b.render(v.Branches[i].Label))
	}
	return v
}

// event returns a sentence on what happened in the step being viewed. The picture does not show a
// completed fsync or an expired timer. For these, the sentence explains what the event means, and
// names the first message that the node sends as a result.
func (b *viewBuilder) event() i18n.Message {
	t, scene := b.controller.Tree, b.controller.Scene()
	if scene.Step == 0 || len(scene.Nodes) == 0 {
		return scene.Event
	}
	step, event := t.LastStep(), scene.Event
	switch e := step.Event.(type) {
	case protocols.Persisted:
		event = i18n.New("page.event.saved", "Node", scene.Nodes[step.Node-1].Name)
	case protocols.TimerFired:
		if slices.Contains(explainedTimers, e.Timer.Name) {
			event = i18n.New("page.event.timer."+e.Timer.Name, "Node", scene.Nodes[step.Node-1].Name)
		}
	default:
		return event
	}
	if at := slices.IndexFunc(scene.Messages, func(m stepper.SceneMessage) bool { return m.SentStep == scene.Step }); at >= 0 {
		return i18n.New("page.event.sends", "Event", event, "Label", scene.Messages[at].Label)
	}
	return event
}

// explainedTimers lists the timers for which the web page has a specific sentence to show when they
// fire.
var explainedTimers = []string{"election", "heartbeat", "tick", "notification", "finalize", "sessions"}

// link returns the Link to the run and step being viewed.
func (b *viewBuilder) link() Link {
	t := b.controller.Tree
	link := linkTo(t)
	if t.Scenario == b.fileScenario && !t.IsPlayground() { // A playground's link says it more briefly.
		link.File = b.file
	}
	if link.Lang = b.lang; b.question != "" && t.Model != nil {
		link.Scenario, link.Ask, link.Run = "", b.question, b.result
	} else if b.isExport {
		link.Playground, link.Scenario, link.Run = stepper.Playground{}, t.Scenario.Name, t.Branch().Run.Name
	}
	if narration := b.controller.Narration(); narration.IsAtStop {
		link.Stop = narration.Number
	}
	return link
}
