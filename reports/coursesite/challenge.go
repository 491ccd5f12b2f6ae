package coursesite

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"strings"

	"quorumlab/protocols/i18n"
	"quorumlab/reports/site"
	"quorumlab/scenarios/course"
	"quorumlab/scenarios/course/challenge"
	"quorumlab/scenarios/library"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render"
)

// These are the requests that the web page sends while a student solves a challenge, a puzzle whose
// moves are message deliveries, crashes and the like. The page also uses stepper.Undo and
// site.GetActions.
const (
	// PlayMove plays the move whose ID is in the request's field Text.
	PlayMove stepper.CommandName = "move"
	// RestartChallenge takes back all moves.
	RestartChallenge stepper.CommandName = "start-over"
	// GetHint asks for a hint, which is included in the next state of the puzzle that is sent to
	// the page.
	GetHint stepper.CommandName = "hint"
)

// Challenge is what the web page shows beside the picture of the cluster during a challenge, in the
// reader's language. A challenge is a puzzle in which a student makes moves, such as delivering a
// message, to violate a safety property.
type Challenge struct {
	*challenge.View
	// Address is the fragment of the page's URL that holds the moves so far. It is also the solution that
	// a student hands in.
	Address string
	// Goal says what the student must achieve.
	Goal i18n.Message
	// Introduction explains the bug and the starting position.
	Introduction string
	// Hint is the advice that the student has just asked for, or the zero Hint.
	Hint challenge.Hint
	// Explanation says why the solution works. It is "" until the challenge is solved.
	Explanation string
}

// challengeEntry is one item in the home page's list of challenges, the puzzles in which a student
// tries to break a protocol.
type challengeEntry struct {
	// Name identifies the challenge in links.
	Name string
	// Title is the challenge's title.
	Title string
	// Par is a translated phrase that gives the number of moves in the shortest solution.
	Par string
}

// listChallenges returns the home page's list of challenges (puzzles about breaking a protocol), in
// the language with the given code.
func listChallenges(from *course.Course, lang string) (entries []challengeEntry, err error) {
	set, err := challenge.Load(from)
	if err != nil {
		return nil, err
	}
	for _, c := range set.Challenges {
		entries = append(entries, challengeEntry{c.Name, c.Text(lang).Title, render.In(lang, i18n.New("challenge.par", "Par", c.Par))})
	}
	return entries, err
}

func (p *pages) OpenChallenge(link *site.Link, lang string) (site.Game, error) {
	if other := (site.Link{Challenge: link.Challenge, Moves: link.Moves, Hints: link.Hints, Student: link.Student, Lang: link.Lang}); *link != other {
		return nil, site.Refuse(i18n.New("page.challenge.mixed-link"))
	}
	parts := url.Values{"challenge": {link.Challenge}, "student": {link.Student}, "moves": {link.Moves}, "hints": {cmp.Or(link.Hints, "0")}}
	saved, err := challenge.ReadSubmission(strings.NewReader(parts.Encode()))
	if err != nil {
		return nil, err
	}
	if p.challenges == nil {
		if p.challenges, err = challenge.Load(p.course); err != nil {
			return nil, err
		}
	}
	started, err := p.challenges.Start(p.lab, saved.Challenge, saved.Student)
	if errors.Is(err, challenge.ErrNoStudent) {
		return nil, site.Refuse(i18n.New("page.challenge.no-student"))
	} else if err != nil {
		return nil, err
	}
	started.Language = cmp.Or(lang, library.English)
	return &play{started, lang}, started.Replay(saved)
}

// play implements site.Game.
type play struct {
	game *challenge.Game
	lang string
}

func (s *play) View() (*site.View, error) { return s.challengeView(challenge.Hint{}) }

// Do executes a command from the web page while the student is playing a challenge, a
// puzzle about breaking a protocol. The command may, for example, play a move or ask for a hint.
// The result is the response for the page.
func (s *play) Do(command stepper.Command) (response any, err error) {
	var hint challenge.Hint
	switch command.Name {
	case PlayMove:
		err = s.game.Play(command.Text)
	case stepper.Undo:
		s.game.Undo()
	case RestartChallenge:
		s.game.Restart()
	case GetHint:
		hint, err = s.game.Hint(context.Background())
	case site.GetActions:
		return s.movesOf(command)
	default:
		err = site.Refuse(i18n.New("page.challenge.only-moves"))
	}
	if err != nil {
		return nil, err
	}
	return s.challengeView(hint)
}

// movesOf returns the menu that opens when a student selects a message or a node in a challenge:
// the possible moves that involve it. command.Text is the message's ID, or "" if the node
// command.Node was selected. If there is no such move, the error tells the student so.
func (s *play) movesOf(command stepper.Command) (menu []stepper.MenuEntry, err error) {
	position, err := s.game.View(context.Background())
	if err != nil {
		return nil, err
	}
	for _, move := range position.Moves {
		if move.Message == command.Text && (move.Message != "" || move.Node == command.Node || move.Peer == command.Node) {
			menu = append(menu, stepper.MenuEntry{Label: move.Text, Command: stepper.Command{Name: PlayMove, Text: move.ID}})
		}
	}
	switch {
	case menu != nil:
		return menu, nil
	case command.Text != "" && !position.IsSolved:
		return nil, site.Refuse(i18n.New("page.challenge.message-waits"))
	}
	return nil, site.Refuse(i18n.New("page.challenge.no-move-here"))
}

// challengeView returns what the web page shows of the challenge (a puzzle about breaking a
// protocol) that the student is playing, including the given hint.
func (s *play) challengeView(hint challenge.Hint) (*site.View, error) {
	position, err := s.game.View(context.Background())
	if err != nil {
		return nil, err
	}
	lang, saved, text := s.lang, s.game.Submission(), s.game.Challenge.Text(s.game.Language)
	c := &Challenge{View: position, Address: saved.Link(), Goal: i18n.New("challenge.goal", "Goal", text.Goal), Introduction: text.Introduction, Hint: hint}
	if lang != "" {
		c.Address += "&lang=" + lang
	}
	if c.IsSolved {
		c.Explanation = text.Explanation
	}
	return &site.View{Link: site.Link{Challenge: saved.Challenge, Student: saved.Student, Lang: lang}, Title: text.Title, Picture: site.PictureOf(position.Tree, position.Scene, lang), Challenge: c}, nil
}
