package site

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios"
	"quorumlab/scenarios/course"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render"
)

// View is everything that the page shows at one step, in the reader's language.
type View struct {
	Link Link
	// Title and About introduce the scenario, Run the run; Source is its seed or its model.
	Title, About, Run, Source string
	// Lines are the runs of the scenario, then the branches; Line is the index of the current one.
	Lines   []string
	Line    int
	Message string // the outcome of the last command

	Last       int
	Time, Hash string
	Signs      []Sign // on the scrubber
	Moments    []int  // see timeline.Line.KeySteps

	// Happened describes the last step, and Reasons what it violates. Cue is the narration on
	// display; its Text is "" if there is none.
	Happened string
	Reasons  []string
	Cue      stepper.Cue
	// GivenUp and Try are set at the end of a run, Finished and Next at the end of a lesson.
	Finished bool
	GivenUp  string
	Try      []stepper.Suggestion
	Next     *course.Lesson

	Nodes      []Node
	Facts      []stepper.SummaryRow
	Cut        []network.Pair
	Inbox      []Item
	Verdicts   []Verdict
	Operations []stepper.Operation
	Changes    []string // by the last step
	// Rows are the steps around this one, and Past those in its causal past.
	Rows []Row
	Past []int
}

// Sign marks a step on the scrubber, or explains a glyph in the legend.
type Sign struct {
	Step        int
	Glyph, Text string
}

// Node is a node in the picture. Fields is its whole state, if that was asked for.
type Node struct {
	Name   string
	State  string // down, paused, leader or ""
	Label  string // State in the reader's language
	Fields []string
}

// Item is an event that may happen next. Verbs are what can be done with it.
type Item struct {
	Kind                      stepper.ItemKind
	Node, From                protocols.NodeID
	Glyph, Name, Detail, When string
	Verbs                     []stepper.Action
}

// Row is a step in the space-time diagram. Cut says whether any link is cut; Down are the nodes that are down.
type Row struct {
	Step int
	stepper.Outline
	Time, Glyph, Name string
	Cut               bool
	Down              []protocols.NodeID
}

// Verdict is the state of a property. First is the step that violates it, if any does.
type Verdict struct {
	State stepper.PropertyState
	Text  string
	First int
}

// Words is what the page needs once: translations of its own labels, the glossary, and the legend.
type Words struct {
	Labels map[string]string
	Terms  []course.Term
	Legend []Sign
}

// How much a view shows: rows before and after the current step, operations, changes, events.
const rowsBefore, rowsAfter, operationsMost, changesMost, itemsMost = 40, 30, 8, 30, 40

func (s *Session) words() Words {
	var w Words
	w.Terms, _ = course.Glossary(s.lab, cmp.Or(s.lang, course.English)) // it is embedded for each language
	if book := scenarios.Phrases(s.lang); book != nil {
		w.Labels = maps.Clone(book.Exact)
		maps.DeleteFunc(w.Labels, func(english, _ string) bool {
			return !strings.Contains(stepperScript, english) && !strings.Contains(stepperBody, english)
		})
	}
	for _, sign := range stepper.Legend() {
		w.Legend = append(w.Legend, Sign{Glyph: string(sign.Glyph), Text: s.say(sign.Meaning)})
	}
	return w
}

// view returns the view of the current step, except for Rows.
func (s *Session) view() *View {
	t := s.t
	line, step := t.Branch(), t.Step()
	v := &View{
		Title: cmp.Or(t.Scenario.Title, t.Scenario.Name), About: t.Scenario.About, Run: line.Run.Title, Source: render.In(s.lang, t.Describe()), Message: s.say(s.message),
		Last: t.StepCount(), Time: stepper.FormatTime(line.Time(step)),
		Signs: s.signs(), Moments: line.KeySteps(), Cut: line.FaultsAt(step).Cut, Operations: line.Operations(step, operationsMost),
		Link: Link{Scenario: t.Scenario.Name, Run: line.Run.Name, Seed: t.Seed, Step: step, Branch: branch(line), Lang: s.lang},
		Past: slices.Sorted(maps.Keys(line.CausalPast(step, step-rowsBefore, step))),
	}
	if _, cheap := t.CachedHash(); cheap || s.course != nil { // a recording does without the hashes of large worlds
		v.Hash = fmt.Sprintf("#%08x", uint32(t.Hash()>>32))
	}
	for i, o := range v.Operations {
		v.Operations[i].Text, v.Operations[i].Outcome = s.say(o.Text), s.say(o.Outcome)
	}
	for _, run := range t.Scenario.Runs {
		v.Lines = append(v.Lines, run.Name)
	}
	v.Line = slices.Index(v.Lines, line.Run.Name)
	for _, l := range branches(t) {
		if v.Lines = append(v.Lines, "↳ "+s.say(l.Name)); l == line {
			v.Line = len(v.Lines) - 1
		}
	}
	v.Cue, _ = line.CueAt(step)
	if v.Happened = s.say(t.DescribeLastStep()); step > 0 {
		changes := t.Difference(stepper.Position{Branch: line, Step: step - 1})
		for _, c := range changes[:min(len(changes), changesMost)] {
			v.Changes = append(v.Changes, fmt.Sprintf("%.200s", stepper.FormatChange(c)))
		}
	}
	for _, p := range t.Properties() {
		v.Verdicts = append(v.Verdicts, Verdict{p.State, s.say(p.Line()), p.ViolatedAt})
		if p.ViolatedAt == step && p.State == stepper.Violated {
			v.Reasons = append(v.Reasons, s.say(p.Line()))
		}
	}
	if step == t.StepCount() {
		v.GivenUp, v.Try = t.Ending()
		v.GivenUp = s.say(v.GivenUp)
		for i := range v.Try {
			v.Try[i].Text = s.say(v.Try[i].Text)
		}
		if v.Finished = t.IsFinished(); v.Finished {
			_, v.Next = course.FindLesson(s.course, t.Scenario.Name)
		}
	}
	s.showNodes(v)
	s.items = t.Inbox()
	for i := range s.items[:min(len(s.items), itemsMost)] {
		v.Inbox = append(v.Inbox, s.item(&s.items[i], line.Time(step)))
	}
	return v
}

func (s *Session) showNodes(v *View) {
	for i, name := range s.t.NodeNames() {
		cell, node := &s.t.World().Nodes[i], Node{Name: name}
		switch {
		case s.t.IsCrashed(cell.ID):
			node.State = "down"
		case cell.Paused:
			node.State = "paused"
		case s.t.Leader() == cell.ID:
			node.State = "leader"
		}
		node.Label = s.say(node.State)
		if s.before != nil && s.t.IsSimulated() && !s.t.MayHaveChanged(cell.ID) {
			node.Fields = s.before.Nodes[i].Fields
		} else if s.whole {
			node.Fields = s.t.NodeState(cell.ID)
		}
		v.Nodes = append(v.Nodes, node)
	}
	for _, f := range s.t.Summary() {
		for i := range f.Values {
			f.Values[i] = s.say(f.Values[i])
		}
		f.Name = s.say(f.Name)
		v.Facts = append(v.Facts, f)
	}
}

// branches returns the lines that have interventions.
func branches(t *stepper.Tree) []*stepper.Branch {
	return slices.DeleteFunc(t.Branches(), func(l *stepper.Branch) bool { return l.Parent == nil })
}

// branch encodes the interventions of a line for a link.
func branch(line *stepper.Branch) string {
	if len(line.Interventions) == 0 {
		return ""
	}
	data, _ := json.Marshal(line.Interventions) // plain data, which traces contain too
	return base64.RawURLEncoding.EncodeToString(data)
}

func (s *Session) signs() (all []Sign) {
	for _, l := range s.t.Landmarks() {
		all = append(all, Sign{l.Step, string(l.Glyph), render.In(s.lang, l.Meaning)})
	}
	return all
}

func (s *Session) item(i *stepper.InboxItem, now time.Duration) Item {
	item := Item{Kind: i.Kind, Glyph: i.Kind.Glyph(), Node: i.Node, From: i.From, Name: s.say(i.Label), Detail: s.say(i.Detail), When: s.say(i.In(now))}
	for _, verb := range stepper.Actions() {
		if _, why := i.Intervention(verb); why == "" {
			item.Verbs = append(item.Verbs, verb)
		}
	}
	return item
}

func (s *Session) rows(first, last int) (all []Row) {
	line := s.t.Branch()
	for _, r := range s.t.Rows(first, last) {
		band := line.FaultsAt(r.Step)
		if r.Step < len(s.t.NodeNames()) { // the others are about to start
			band.Down = nil
		}
		all = append(all, Row{r.Step, r.Outline, stepper.FormatTime(line.Time(r.Step)), string(r.Kind.Glyph()), s.say(r.Label), len(band.Cut) > 0, band.Down})
	}
	return all
}
