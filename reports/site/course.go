package site

import (
	"context"
	"encoding/json"
	"errors"

	"quorumlab/scenarios/spec"
	"quorumlab/scenarios/stepper"
)

// A Course adds lessons, questions and challenges to the site. The argument lang is the code of the reader's
// language, or "" for English.
type Course interface {
	// Carried returns what the page must send with the request SetLanguage, or nil. Adopt gets that in the browser.
	Carried() any
	Adopt(carried json.RawMessage) error
	Lessons(lang string) ([]*spec.Scenario, error)
	Contents(lang string) (Contents, error)
	// Ask returns the response to the request Ask.
	Ask(text string) (any, error)
	// AnswerSource returns the run that a link selects from the answer to its question.
	AnswerSource(link *Link, lang string) (*stepper.Source, error)
	// OpenChallenge starts the challenge that a link names, and replays the moves in the link.
	OpenChallenge(link *Link, lang string) (Game, error)
}

// Contents is a course's part of the home page, in the form that the page's script expects.
type Contents struct {
	// Title and About introduce a lecturer's course, or are "".
	Title, About string
	// Chapters is a list, and never nil.
	Chapters                                        any
	Challenges, Blackboards, BoardTitles, Questions any
}

// A Game is an open challenge, which gets all commands in place of the stepper.
type Game interface {
	Do(stepper.Command) (response any, err error)
	View() (*View, error)
}

// NoCourse is the Course of a site that has only the playground, the built-in scenarios and the manual.
type NoCourse struct{}

var errNoCourse = errors.New("there are no questions or challenges without a course")

func (NoCourse) Carried() any                                        { return nil }
func (NoCourse) Adopt(json.RawMessage) error                         { return nil }
func (NoCourse) Lessons(string) ([]*spec.Scenario, error)            { return nil, nil }
func (NoCourse) Contents(string) (Contents, error)                   { return Contents{Chapters: []any{}}, nil }
func (NoCourse) Ask(string) (any, error)                             { return nil, errNoCourse }
func (NoCourse) AnswerSource(*Link, string) (*stepper.Source, error) { return nil, errNoCourse }
func (NoCourse) OpenChallenge(*Link, string) (Game, error)           { return nil, errNoCourse }

// PictureOf returns the drawing of a scene of a game.
func PictureOf(t *stepper.Tree, scene *stepper.Scene, lang string) Picture {
	b := &viewBuilder{lang: lang}
	b.controller = stepper.NewController(context.Background(), stepper.Config{Render: b.render})
	b.controller.OpenTree(t)
	return b.picture(scene, false)
}
