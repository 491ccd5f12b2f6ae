// Package coursescreen holds the course's part of the terminal: its entries in the table of contents, and the screen of a challenge.
package coursescreen

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	tea "charm.land/bubbletea/v2"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/course"
	"quorumlab/scenarios/course/challenge"
	"quorumlab/tui"
)

// A Course is what the table of contents offers.
type Course struct {
	// Chapters is in the language Lang.
	Chapters   []course.Chapter
	Challenges *challenge.Set
	Lang       string
	// Student is the ID by which the challenges are varied, or "".
	Student string
}

// Contents is tui.Options.Contents. The cursor is on the lesson that the user has just left unfinished, or else on the
// next lesson to do.
func (c *Course) Contents(m *tui.Model) (entries []tui.Entry, cursor int) {
	controller, track := m.Controller(), ""
	cursor, resumeAt := -1, -1
	for _, chapter := range c.Chapters {
		heading := chapter.Title
		if track = cmp.Or(chapter.Track, track); track != "" {
			heading = track + " › " + heading
		}
		for _, lesson := range chapter.Lessons {
			isCompleted, tick, title := slices.Contains(controller.CompletedLessons, lesson.Name), " ", i18n.Plain(lesson.Title)
			switch {
			case isCompleted:
				tick = verdict.SymbolHolds
			case cursor < 0 && len(controller.CompletedLessons) == 0:
				cursor, title = len(entries), i18n.New("terminal.contents.start-here", "Title", title)
			case cursor < 0:
				cursor, title = len(entries), i18n.New("terminal.contents.next", "Title", title)
			}
			if last := controller.Source.Scenario; last != nil && last.Name == lesson.Name {
				resumeAt = len(entries)
				if isCompleted {
					resumeAt++
				}
			}
			minutes := render(m, i18n.New("terminal.contents.minutes", "Minutes", fmt.Sprintf("%2d", lesson.Minutes)))
			entries = append(entries, tui.Entry{
				Text: tick + " " + minutes + "  " + render(m, title), Heading: heading,
				Choose: func() tea.Cmd { return tui.RunTasks(controller.OpenScenario(lesson.Scenario)) },
			})
		}
	}
	if entries = append(entries, c.challengeEntries(m)...); resumeAt >= 0 {
		cursor = min(resumeAt, len(entries)-1)
	}
	return entries, cursor
}

func (c *Course) challengeEntries(m *tui.Model) (entries []tui.Entry) {
	for _, offered := range c.Challenges.Challenges {
		tick := " "
		if slices.Contains(m.Controller().CompletedLessons, progressName(offered)) {
			tick = verdict.SymbolHolds
		}
		entries = append(entries, tui.Entry{
			Text:    tick + "  " + render(m, i18n.New("challenge.par", "Par", offered.Par)) + "  " + offered.Text(c.Lang).Title,
			Heading: render(m, i18n.New("challenge.heading")),
			Choose: func() tea.Cmd {
				game, err := c.Challenges.Start(m.Controller().Source.Lab, offered.Name, c.Student)
				if errors.Is(err, challenge.ErrNoStudent) {
					err = fmt.Errorf("%w; start again with --student ID", err)
				}
				if err != nil {
					m.ShowContents(c.Contents(m))
					m.Controller().Notice = i18n.Plain(err.Error())
					return nil
				}
				game.Language = c.Lang
				return OpenChallenge(m, game, c)
			},
		})
	}
	return entries
}

// render returns the text of a message in the user's language.
func render(m *tui.Model, message i18n.Message) string { return m.Controller().Render(message) }
