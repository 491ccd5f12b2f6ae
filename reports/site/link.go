package site

import (
	"bytes"
	"cmp"
	"compress/zlib"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/library"
	"quorumlab/scenarios/spec"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/trace"
)

// Link identifies one step of a run, with all that is needed to execute the run again. The web page
// keeps it in its URL, so that the URL can be shared.
type Link struct {
	// Scenario is the name of a built-in scenario. It is "" in the playground, where the user
	// experiments freely with a cluster.
	Scenario string `json:"scenario"`
	// Playground holds the playground's settings. It is the zero value if Scenario is set.
	stepper.Playground
	// File is a scenario file that is not built in, packed like Branch, or "". It takes the place of Scenario.
	File string `json:"file"`
	// Beside is the name of the run that is shown beside Run, "-" for none, or "" for the scenario's choice.
	Beside string `json:"beside"`
	// Level is the level of detail, or "" for that of the run.
	Level spec.Level `json:"level"`
	// Time, if it is not "", is the time up to which the run is shown, such as "15s". It takes the place of Step.
	Time string `json:"time"`
	// Run is the name of one of the scenario's runs, or "" for the first.
	Run string `json:"run"`
	// Seed is the simulator's seed.
	Seed uint64 `json:"seed,string"`
	// Step is the number of the step to show, where 0 is the start of the run.
	Step int `json:"step,string"`
	// Stop selects one of the comments and questions that the scenario shows to the reader, since a
	// step can have several. They are numbered from 1 through the run. 0 selects the first one at
	// Step.
	Stop int `json:"stop,string"`
	// Branch holds the user's manual actions in the run, such as crashing a node, as JSON that
	// is compressed by zlib and then in URL-safe base64. It is "" if there are none.
	Branch string `json:"branch"`
	// Challenge is the name of the challenge (a puzzle about breaking a protocol) that is being
	// played, or "". If it is set, Moves and Hints describe the game, and the fields above are not
	// used.
	Challenge string `json:"challenge"`
	// Moves holds the IDs of the moves, such as message deliveries, that the student has played in
	// the challenge, separated by commas.
	Moves string `json:"moves"`
	// Hints is the number of hints that the student has asked for, or "".
	Hints string `json:"hints"`
	// Student is the ID by which the challenge is varied, or "".
	Student string `json:"student"`
	// Ask is the text of a question, or "". If it is set, Run is the number of one of its results, from 1.
	Ask string `json:"ask"`
	// Lang is the code of the reader's language, or "" for English.
	Lang string `json:"lang"`
}

// UnmarshalJSON decodes a shareable link to a simulated run. The JSON is an object that maps the
// names of the URL's parameters, such as "seed" and "step", to strings. The error names the
// parameter that is unknown or malformed.
func (l *Link) UnmarshalJSON(data []byte) error {
	var parts map[string]string
	if err := json.Unmarshal(data, &parts); err != nil {
		return err
	}
	return l.setParts(parts)
}

// setParts sets the fields of l from the URL's parameters.
func (l *Link) setParts(parts map[string]string) error {
	type plainLink Link // This type has no UnmarshalJSON method.
	for _, name := range slices.Sorted(maps.Keys(parts)) {
		if strings.ContainsFunc(name+parts[name], func(r rune) bool { return unicode.IsControl(r) && r != '\n' && r != '\t' }) {
			return MalformedLink(url.QueryEscape(name), url.QueryEscape(parts[name])) // A terminal would obey them in an error.
		}
		part, _ := json.Marshal(map[string]string{name: parts[name]}) // Encoding strings cannot fail.
		decoder := json.NewDecoder(bytes.NewReader(part))
		if decoder.DisallowUnknownFields(); decoder.Decode((*plainLink)(l)) != nil {
			return MalformedLink(name, parts[name])
		}
	}
	if l.Lang != "" && !slices.Contains(library.Languages(), l.Lang) {
		return MalformedLink("lang", l.Lang)
	}
	return nil
}

func (l *Link) isChallenge() bool { return l.Challenge+l.Moves+l.Hints+l.Student != "" }

// MalformedLink returns the error for an invalid parameter, with the given name and value, in a URL
// of the web debugger.
func MalformedLink(name string, value any) error {
	return refusal{i18n.New("page.link.malformed", "Name", name, "Value", value)}
}

// openLink shows the step that a shared URL identifies. If it fails, the session stays as it was.
func (s *Session) openLink(link *Link) error {
	if link.isChallenge() {
		game, err := s.Course.OpenChallenge(link, s.views.lang)
		if err == nil {
			s.game = game
		}
		return err
	}
	c, err := s.openScenario(link)
	if err != nil {
		return err
	}
	s.views.controller, s.game = c, nil
	s.views.question, s.views.result = link.Ask, link.Run
	s.views.file, s.views.fileScenario = link.File, c.Tree.Scenario
	s.views.playback.showsRoutine = s.views.playback.showsRoutine && link.Protocol != ""
	return nil
}

// Follow returns a debugger at the moment that an address of the site, or its part from "#" on, refers to, in
// the language lang. The error says what is wrong with the address.
func Follow(lab *scenarios.Lab, course Course, address, lang string) (*stepper.Controller, error) {
	_, fragment, _ := strings.Cut(address, "#")
	query, err := url.ParseQuery(strings.TrimSpace(fragment))
	if err != nil {
		return nil, refusal{i18n.New("page.link.unreadable")}
	}
	parts := map[string]string{}
	for name := range query {
		parts[name] = query.Get(name)
	}
	var link Link
	if err := link.setParts(parts); err != nil {
		return nil, err
	}
	if link.isChallenge() {
		return nil, MalformedLink("challenge", link.Challenge)
	}
	lessons, err := course.Lessons(lang)
	if err != nil {
		return nil, err
	}
	return (&Session{Course: course, lab: lab, lessons: lessons, views: viewBuilder{lang: lang}}).openScenario(&link)
}

// maxLinkedSteps limits the runs of a link, which may come from anybody.
const maxLinkedSteps = 150_000

// openScenario returns a new debugger at the moment of the run that a link names.
func (s *Session) openScenario(link *Link) (*stepper.Controller, error) {
	var interventions []trace.Intervention
	if data, err := unpack(link.Branch); link.Branch != "" && (err != nil || json.Unmarshal(data, &interventions) != nil) {
		return nil, refusal{i18n.New("page.link.unreadable")}
	}
	if link.Level != "" && link.Level != spec.Values && link.Level != spec.Messages {
		return nil, MalformedLink("level", string(link.Level))
	}
	source, run, err := s.sourceOf(link, interventions)
	if err != nil {
		return nil, err
	}
	source.MaxSteps = maxLinkedSteps
	c := stepper.NewController(context.Background(), stepper.Config{Source: source, Lessons: s.lessons, Render: s.views.render, ChosenLevel: link.Level})
	if stepper.RunTasks(c.Open(run, 0)); c.Err != nil && link.Branch != "" && !errors.Is(c.Err, stepper.ErrTooLong) {
		return nil, refusal{i18n.New("page.link.misfit")}
	} else if c.Err != nil {
		return nil, c.Err
	}
	if link.Protocol == "" {
		if err := repeatChanges(c, link.Beside, interventions); err != nil {
			return nil, err
		}
	}
	c.Notice = i18n.Message{}
	return c, goToMoment(c, link)
}

// repeatChanges chooses the run beside the open one, and repeats each of the user's manual actions, so that the
// reader can undo them one by one.
func repeatChanges(c *stepper.Controller, beside string, interventions []trace.Intervention) error {
	if beside != "" {
		stepper.RunTasks(c.Do(stepper.Command{Name: stepper.ShowBeside, Text: strings.TrimPrefix(beside, nothingBeside)}))
		if !c.Notice.IsZero() {
			return MalformedLink("beside", beside)
		}
	}
	for _, intervention := range interventions {
		at := stepper.Position{Branch: c.Tree.Branch(), Step: int(min(intervention.After, uint64(c.Tree.StepCount())))}
		if intervention.At > 0 { // It may share its step with the one before.
			at.Step = c.Tree.Branch().StepAt(intervention.At + 1)
		}
		c.Tree.GoTo(at) // Undo and the way back to the lesson lead there.
		if stepper.RunTasks(c.Intervene(at, intervention)); c.Err != nil {
			return refusal{i18n.New("page.link.misfit")}
		}
	}
	return nil
}

// goToMoment moves to the time or the step of a link. A playground or a saved experiment without either stays where it has opened.
func goToMoment(c *stepper.Controller, link *Link) error {
	t := c.Tree
	if link.Time != "" {
		until, err := time.ParseDuration(link.Time)
		if err != nil || until <= 0 || until > t.Branch().EndTime() {
			return MalformedLink("time", link.Time)
		}
		t.GoToTime(until)
		return nil
	}
	if link.Step == 0 && (t.IsPlayground() || t.Scenario.Moment > 0) {
		return nil
	}
	t.GoToStep(link.Step)
	if stops := t.Branch().Stops(); link.Stop > 0 && link.Stop <= len(stops) && stops[link.Stop-1].Step == link.Step {
		stepper.RunTasks(c.Do(stepper.Command{Name: stepper.GoToStop, Number: link.Stop}))
	}
	if t.Step() != link.Step {
		c.Notice = i18n.New("page.link.no-step", "Step", link.Step, "Last", t.StepCount())
	}
	return nil
}

// sourceOf returns the playground, the scenario or the answer that a link names, and the index of the run that it selects.
// A playground begins with the given interventions.
func (s *Session) sourceOf(link *Link, interventions []trace.Intervention) (source *stepper.Source, run int, err error) {
	if link.Playground != (stepper.Playground{}) {
		if link.Ask+link.Scenario+link.File+link.Beside+link.Run != "" {
			return nil, 0, MalformedLink("protocol", link.Protocol)
		}
		source, reason := link.Source(s.lab, link.Seed, interventions...)
		return source, 0, Refuse(reason)
	}
	if link.Ask != "" {
		source, err = s.Course.AnswerSource(link, s.views.lang)
		return source, 0, err
	}
	scenario, err := s.loadScenario(link)
	if err != nil {
		return nil, 0, err
	}
	seed := link.Seed
	if link.File != "" && scenario.Seed != nil && seed <= 1 { // The seed 1 is the default.
		seed = *scenario.Seed
	}
	if link.File != "" && link.Run+link.Branch == "" {
		if source := stepper.OpenExperiment(s.lab, scenario, seed); source != nil {
			return source, 0, nil
		}
	}
	run = scenario.RunIndex(link.Run)
	if run < 0 && link.Run != "" {
		return nil, 0, refusal{i18n.New("page.link.no-run", "Scenario", scenario.Name, "Run", link.Run)}
	}
	return &stepper.Source{Lab: s.lab, Scenario: scenario, Seed: seed}, max(run, 0), nil
}

// loadScenario returns the file in a link, or else the built-in scenario that it names, in the reader's language.
func (s *Session) loadScenario(link *Link) (*spec.Scenario, error) {
	if link.File != "" {
		return s.parseFile(link.File)
	}
	name := link.Scenario
	if at := slices.IndexFunc(s.lessons, func(lesson *spec.Scenario) bool { return lesson.Name == name }); at >= 0 {
		return s.lessons[at], nil // A lesson may use fewer nodes than the scenario's file.
	}
	if !slices.Contains(s.lab.BuiltinNames(), name) {
		return nil, refusal{i18n.New("page.link.no-scenario", "Scenario", name)}
	}
	scenario, err := s.lab.LoadBuiltin(name)
	if err != nil {
		return nil, err
	}
	return library.Translate(scenario, cmp.Or(s.views.lang, library.English))
}

// parseFile returns the scenario in Link.File. A link may come from anybody, so it must not start a program.
func (s *Session) parseFile(packed string) (*spec.Scenario, error) {
	text, err := unpack(packed)
	if err != nil {
		return nil, refusal{i18n.New("page.link.unreadable")}
	}
	scenario, err := s.lab.Parse("the file", bytes.NewReader(text))
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(scenario.Runs, func(r spec.Run) bool { return r.Capabilities().IsOpaque }) {
		return nil, refusal{i18n.New("page.link.program")}
	}
	return scenario, nil
}

// pack encodes data for a URL. The checksum of zlib shows whether a link is damaged.
func pack(data []byte) string {
	var packed bytes.Buffer
	packer := zlib.NewWriter(&packed)
	packer.Write(data) // Writing to memory cannot fail.
	packer.Close()
	return base64.RawURLEncoding.EncodeToString(packed.Bytes())
}

// unpack reverses pack.
func unpack(packed string) ([]byte, error) {
	const maxBytes = 1 << 20
	reader, err := zlib.NewReader(base64.NewDecoder(base64.RawURLEncoding, strings.NewReader(packed)))
	if err != nil {
		return nil, err
	}
	data, err := io.ReadAll(io.LimitReader(reader, maxBytes+1))
	if len(data) > maxBytes {
		return nil, errors.New("it is too long")
	}
	return data, err
}

// packInterventions returns Link.Branch for the run b, which may be nil.
func packInterventions(b *stepper.Branch) string {
	if b == nil || len(b.Interventions) == 0 {
		return ""
	}
	data, _ := json.Marshal(b.Interventions) // Interventions are plain data, so this cannot fail.
	return pack(data)
}

// identifyWork returns View.Work.
func identifyWork(t *stepper.Tree) string {
	b := cmp.Or(t.Work(), t.Branch())
	if len(b.Interventions) == 0 {
		return ""
	}
	return fmt.Sprint(packInterventions(b), b.Playground())
}

// nothingBeside is the value of Link.Beside for a run that is shown alone. It cannot begin the name of a run.
const nothingBeside = "-"

// linkTo returns the Link to the moment of a playground or a scenario that is being viewed.
func linkTo(t *stepper.Tree) Link {
	b := t.Branch()
	link := Link{Seed: t.Seed, Step: t.Step(), Playground: t.Playground(), Branch: packInterventions(b)}
	if t.Now() > b.Time(t.Step())+time.Nanosecond {
		link.Time = t.Now().String()
	}
	if t.IsPlayground() {
		return link
	}
	link.Scenario, link.Run = t.Scenario.Name, b.Run.Name
	if other := t.Beside(); other == nil && b.Run.Beside != "" {
		link.Beside = nothingBeside
	} else if other != nil && other.Branch().Run.Name != b.Run.Beside {
		link.Beside = other.Branch().Run.Name
	}
	return link
}

// PlaygroundAddress returns the fragment of the site's address, from "#" on, that opens a playground at the moment being viewed.
func PlaygroundAddress(t *stepper.Tree) string {
	link := linkTo(t)
	var parts []string
	for pair := range slices.Chunk([]string{
		"question", link.Question, "nodes", strconv.Itoa(link.Nodes), "protocol", link.Protocol, "settings", link.Settings,
		"versus", link.Versus, "versus-settings", link.VersusSettings, "time", link.Time,
		"seed", strconv.FormatUint(link.Seed, 10), "step", strconv.Itoa(link.Step), "branch", link.Branch,
	}, 2) {
		if pair[1] != "" {
			parts = append(parts, pair[0]+"="+url.QueryEscape(pair[1]))
		}
	}
	return "#" + strings.Join(parts, "&")
}
