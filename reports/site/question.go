package site

import (
	"context"
	"errors"
	"strconv"

	"quorumlab/checker/predicate"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/course"
	"quorumlab/scenarios/course/question"
	"quorumlab/scenarios/stepper"
)

// Ask is answered with the Answer to the question in the request's field Text.
const Ask stepper.CommandName = "ask"

// Answer is what the page shows below a question, in the reader's language.
type Answer struct {
	// Setting names the protocol and the changed rule, and gives the state of each node at the start.
	Setting []string
	// Results holds the answer for each goal. Link.Run counts them from 1.
	Results []Result
}

// Result is the answer for one goal of a question.
type Result struct {
	// Verdict is the short answer.
	Verdict question.Verdict
	// Headline repeats the goal with the verdict.
	Headline string
	// Reason says how the goal is reached, or which rule forbids it. It may be "".
	Reason string
	// Bounds says which runs were tried, if none reaches the goal.
	Bounds []string
	// Summary says how long the run is that reaches the goal. It is "" if there is none.
	Summary string
	// Story holds each event of that run, followed by the states that it changes.
	Story [][]string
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
	b := viewBuilder{lang: lang}
	for _, p := range question.Protocols(lab) {
		c := predicate.Context{Board: p.Lab.Blackboard}
		board := blackboard{
			Protocol: p.Name, Notation: b.render(i18n.Sentences(c.DescribeNotation(), question.DescribeSettings(&p), i18n.New("question.faults"))),
			HasLogs: c.Board.Notation == protocols.LogOfTerms,
			Goals:   question.ExampleGoals(&p),
		}
		for i, rule := range c.Board.Rules {
			board.Rules = append(board.Rules, [2]string{rule.Name, b.render(question.DescribeRule(&c.Board.Rules[i]))})
		}
		boards = append(boards, board)
	}
	listed, err := question.Examples(lab, from)
	for _, example := range listed {
		q := example.Question
		examples = append(examples, exampleEntry{b.render(example.Title), q.Protocol.Name, q.WithoutClaims()})
	}
	return boards, examples, err
}

// search returns the answer to a question. It remembers the last one, so that playing a run needs no second search.
func (s *Session) search(text string) (*question.Answer, error) {
	if s.answer != nil && s.asked == text {
		return s.answer, nil
	}
	q, err := question.Parse(s.lab, text)
	if invalid := (*question.Error)(nil); errors.As(err, &invalid) {
		return nil, refusal{invalid.Describe()}
	} else if err != nil {
		return nil, err
	}
	s.asked = text
	s.answer, err = q.Ask(context.Background())
	return s.answer, err
}

// ask answers a question.
func (s *Session) ask(text string) (*Answer, error) {
	found, err := s.search(text)
	if err != nil {
		return nil, err
	}
	b := &s.views
	answer := &Answer{Setting: b.renderAll(found.Setting)}
	for i, r := range found.Results {
		result := Result{Verdict: r.Verdict, Headline: b.render(r.Headline()), Reason: b.render(r.Reason), Bounds: b.renderAll(r.Bounds)}
		if found.RepeatsBounds(i) {
			result.Bounds = []string{b.render(i18n.New("question.same-bounds"))}
		}
		if r.Run != nil {
			result.Summary = b.render(r.Run.Summary())
			for _, e := range r.Run.Story {
				result.Numbers = append(result.Numbers, e.Number)
				result.Story = append(result.Story, b.renderAll(append([]i18n.Message{i18n.Sentences(e.Event, e.Sentence())}, e.Changes...)))
			}
		}
		answer.Results = append(answer.Results, result)
	}
	return answer, nil
}

// answerSource returns the run that a link selects from the answer to its question.
func (s *Session) answerSource(link *Link) (*stepper.Source, error) {
	if link.Scenario != "" {
		return nil, malformedLink("scenario", link.Scenario)
	}
	answer, err := s.search(link.Ask)
	if err != nil {
		return nil, err
	}
	number, err := strconv.Atoi(link.Run)
	if err != nil || number < 1 || number > len(answer.Results) || answer.Results[number-1].Run == nil {
		return nil, malformedLink("run", link.Run)
	}
	return answer.Results[number-1].Source(s.views.render)
}
