package coursesite

import (
	"context"
	"errors"
	"strconv"
	"strings"

	"quorumlab/checker/predicate"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/reports/site"
	"quorumlab/scenarios"
	"quorumlab/scenarios/course"
	"quorumlab/scenarios/course/question"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render"
)

// Answer is what the page shows below a question, in the reader's language.
type Answer struct {
	// Setting names the protocol and the changed rule, and gives the state of each node at the start.
	Setting []i18n.Message
	// Results holds the answer for each goal. Link.Run counts them from 1.
	Results []Result
}

// Result is the answer for one goal of a question.
type Result struct {
	question.Result
	// Headline repeats the goal with the verdict.
	Headline i18n.Message
	// Summary says how long the run is that reaches the goal. It is empty if there is none.
	Summary i18n.Message
	// Story holds each event of that run, followed by the states that it changes.
	Story [][]i18n.Message
	// Numbers holds the question.Episode.Number of each element of Story.
	Numbers []int
}

// blackboard is what the page needs to offer questions about one protocol.
type blackboard struct {
	// Protocol is the protocol's name.
	Protocol string
	// Notation says how nodes, settings and faults are written.
	Notation string
	// HasLogs is true if a node is written as a log of terms, which the reader can draw in a grid.
	HasLogs bool
	// Rules holds the name of each rule that can be changed, followed by its translation.
	Rules [][2]string
	// Goals holds an example of each form of goal.
	Goals []string
}

// exampleEntry is a well-known question on the home page.
type exampleEntry struct {
	// Title asks the question in words.
	Title string
	// Protocol is the name of the protocol that it is about.
	Protocol string
	// Text is the question without its answer.
	Text string
}

// listQuestions returns the protocols about which a reader can ask, and the examples, in the given language.
func listQuestions(lab *scenarios.Lab, from *course.Course, lang string) (boards []blackboard, examples []exampleEntry, err error) {
	for _, p := range question.Protocols(lab) {
		c := predicate.Context{Board: p.Lab.Blackboard}
		board := blackboard{
			Protocol: p.Name, Notation: render.In(lang, i18n.Sentences(c.DescribeNotation(), question.DescribeSettings(&p), i18n.New("question.faults"))),
			HasLogs: c.Board.Notation == protocols.LogOfTerms,
			Goals:   question.ExampleGoals(&p),
		}
		for i, rule := range c.Board.Rules {
			board.Rules = append(board.Rules, [2]string{rule.Name, render.In(lang, question.DescribeRule(&c.Board.Rules[i]))})
		}
		boards = append(boards, board)
	}
	listed, err := question.Examples(lab, from)
	for _, example := range listed {
		q := example.Question
		examples = append(examples, exampleEntry{render.In(lang, example.Title), q.Protocol.Name, q.WithoutClaims()})
	}
	return boards, examples, err
}

// search returns the answer to a question. It remembers the last one, so that playing a run needs no second search.
func (p *pages) search(text string) (*question.Answer, error) {
	if p.answer != nil && p.asked == text {
		return p.answer, nil
	}
	q, err := question.Parse(p.lab, text)
	if invalid := (*question.Error)(nil); errors.As(err, &invalid) {
		return nil, site.Refuse(invalid.Describe())
	} else if err != nil {
		return nil, err
	}
	p.asked = text
	p.answer, err = q.Ask(context.Background())
	return p.answer, err
}

func (p *pages) Ask(text string) (any, error) {
	found, err := p.search(text)
	if err != nil {
		return nil, err
	}
	answer := &Answer{Setting: found.Setting}
	for i, r := range found.Results {
		result := Result{Result: r, Headline: r.Headline()}
		if found.RepeatsBounds(i) {
			result.Bounds = []i18n.Message{i18n.New("question.same-bounds")}
		}
		if r.Run != nil {
			result.Summary = r.Run.Summary()
			for _, e := range r.Run.Story {
				result.Numbers = append(result.Numbers, e.Number)
				result.Story = append(result.Story, append([]i18n.Message{i18n.Sentences(e.Event, e.Sentence())}, e.Changes...))
			}
		}
		answer.Results = append(answer.Results, result)
	}
	return answer, nil
}

func (p *pages) AnswerSource(link *site.Link, lang string) (*stepper.Source, error) {
	if link.Scenario != "" {
		return nil, site.MalformedLink("scenario", link.Scenario)
	}
	answer, err := p.search(link.Ask)
	if err != nil {
		return nil, err
	}
	number, err := strconv.Atoi(link.Run)
	if err != nil || number < 1 || number > len(answer.Results) || answer.Results[number-1].Run == nil {
		return nil, site.MalformedLink("run", link.Run)
	}
	return answer.Results[number-1].Source(func(m i18n.Message) string { return render.In(lang, m) })
}

// translateBoards translates the protocols and goals of boards, which a question gives in English.
func translateBoards(boards []blackboard, lang string) map[string]string {
	titles := map[string]string{}
	for _, board := range boards {
		titles[board.Protocol] = render.In(lang, i18n.Lookup("playground.protocol."+board.Protocol, board.Protocol))
		for _, goal := range board.Goals {
			titles[goal] = render.In(lang, i18n.Lookup("page.goal."+strings.ToLower(strings.ReplaceAll(goal, " ", "-")), goal))
		}
	}
	return titles
}
