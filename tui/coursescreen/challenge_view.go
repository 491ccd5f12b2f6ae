package coursescreen

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/course/challenge"
	"quorumlab/tui"
)

// Lines implements tui.Overlay. It draws the screen of a challenge, a puzzle in which a student tries
// to break a protocol. The puzzle's goal and the cluster are at the top. Below them is the
// introduction, the list of moves that the student can play, or the explanation once the puzzle is
// solved.
func (s *challengeScreen) Lines(m *tui.Model, width, height int) []string {
	text := s.game.Challenge.Text(s.game.Language)
	top := slices.Concat(s.headingLines(m, width), s.clusterLines(m, width))
	var page []string
	switch {
	case s.showsIntroduction:
		page = slices.Concat([]string{ruleLine(m, i18n.New("challenge.introduction"), width)}, tui.WrapStyled(text.Introduction, width))
	case s.view.IsSolved:
		page = slices.Concat([]string{ruleLine(m, s.view.Score, width)}, s.solvedLines(m, width),
			tui.WrapStyled(render(m, i18n.New("challenge.terminal.hand-in")), width))
	default:
		return append(top, s.moveLines(m, width, height-len(top))...)
	}
	room := max(1, height-len(top))
	s.scroll = max(0, min(s.scroll, len(page)-room))
	if page = page[s.scroll:]; len(page) > room {
		page[room-1] = m.Styles().Faint.Render(render(m, i18n.New("challenge.terminal.more")))
	}
	return append(top, page...)
}

// ruleLine draws a horizontal line with a title.
func ruleLine(m *tui.Model, title i18n.Message, width int) string {
	text := "─ " + render(m, title) + " "
	return m.Styles().Faint.Render(text + strings.Repeat("─", max(0, width-tui.Columns(text))))
}

// headingLines draws the title and the goal of the challenge, a puzzle that a student is solving.
// Beside the title it shows the student's score, or a check mark once the challenge is solved.
func (s *challengeScreen) headingLines(m *tui.Model, width int) []string {
	text, score := s.game.Challenge.Text(s.game.Language), " "+render(m, s.view.Score)
	if s.view.IsSolved {
		score = " " + verdict.SymbolHolds
	}
	title := tui.Fit(m.Styles().Strong.Render(text.Title), width-tui.Columns(score)) + score
	return append([]string{title}, tui.WrapStyled(render(m, i18n.New("challenge.goal", "Goal", text.Goal)), width)...)
}

// clusterLines draws the nodes and clients, and the messages in flight that cannot arrive yet.
func (s *challengeScreen) clusterLines(m *tui.Model, width int) []string {
	scene := s.view.Scene
	lines, legend := m.SceneLines(scene, width)
	title := i18n.Plain(strings.TrimSpace(render(m, i18n.New("challenge.terminal.cluster")) + "   " + legend))
	lines = slices.Insert(lines, 0, ruleLine(m, title, width))
	var waiting []string
	for _, message := range scene.Messages {
		if message.EndStep == 0 && !s.view.IsSolved && s.findMove(challenge.Deliver, message.ID) == "" {
			waiting = append(waiting, scene.Name(message.From)+"→"+scene.Name(message.To)+" "+message.Type)
		}
	}
	if waiting != nil {
		lines = append(lines, m.Styles().Faint.Render(" "+render(m, i18n.New("challenge.terminal.waiting", "Messages", i18n.List(waiting...)))))
	}
	return lines
}

// playedLines draws one move that the student has played in a challenge, and below it the events
// that the move caused. index counts the played moves from 0.
func (s *challengeScreen) playedLines(m *tui.Model, index, width int) []string {
	move := s.view.Played[index]
	lines := tui.WrapIndented(fmt.Sprintf("%d. %s", index+1, render(m, move.Text)), width, 3)
	for _, event := range move.Consequences {
		lines = append(lines, "      "+render(m, event))
	}
	return lines
}

// moveLines draws the list of moves in a challenge, a puzzle in which the student steers a cluster.
// In at most height lines, it shows the possible next moves, the hint if there is one, and the
// moves already played. If space is short, the oldest played moves are left out first.
func (s *challengeScreen) moveLines(m *tui.Model, width, height int) []string {
	var list, hint, played []string
	for i, move := range s.listedMoves() {
		list = append(list, m.ListLine(fmt.Sprintf("%d %s", i+1, render(m, move.Text)), i == s.cursor, false, width))
	}
	if list == nil {
		list = tui.WrapStyled(render(m, i18n.New("challenge.no-moves")), width)
	}
	if !s.hint.IsZero() {
		hint = tui.ApplyStyle(m.Styles().Key, tui.WrapStyled(render(m, s.hint), width))
	}
	if room := max(1, height-1-len(hint)); len(list) > room {
		list = list[max(0, s.cursor+1-room):][:room]
	}
	lines := slices.Concat([]string{ruleLine(m, i18n.Sentences(i18n.New("challenge.your-move"), s.view.Limits), width)}, list, hint)
	for i := range s.view.Played {
		played = append(played, s.playedLines(m, i, width)...)
	}
	if room := height - len(lines) - 1; room > 0 && played != nil {
		lines = slices.Concat(lines, []string{ruleLine(m, i18n.New("challenge.played"), width)}, played[max(0, len(played)-room):])
	}
	return lines
}

// solvedLines draws the text that a student sees after solving a challenge: how the moves violated
// the safety property, and why the solution works.
func (s *challengeScreen) solvedLines(m *tui.Model, width int) []string {
	return slices.Concat(tui.ApplyStyle(m.Styles().Violated, tui.WrapStyled(render(m, s.view.Violation), width)), []string{""},
		tui.WrapStyled(s.game.Challenge.Text(s.game.Language).Explanation, width), []string{""})
}

// Footer returns the bottom line of the challenge screen, which lists the keys that the student can
// press now. It implements tui.Overlay.
func (s *challengeScreen) Footer(m *tui.Model) string {
	id := "challenge.terminal.keys.playing"
	switch {
	case s.showsIntroduction:
		id = "challenge.terminal.keys.introduction"
	case s.view.IsSolved:
		id = "challenge.terminal.keys.solved"
	case slices.ContainsFunc(s.view.Moves, func(move challenge.Move) bool { return move.Kind == challenge.Drop }):
		id = "challenge.terminal.keys.playing-with-drop"
	}
	return m.Styles().Faint.Render(render(m, i18n.New(id)))
}

// WritePosition prints the state of a challenge, a puzzle in which the student steers a cluster
// move by move, as plain text. It prints the goal, the moves played (or an introduction if there
// are none), the cluster, and an explanation if the puzzle is solved. view must describe the
// current state of game.
func WritePosition(ctx context.Context, w io.Writer, game *challenge.Game, view *challenge.View) {
	const width = 100
	m, s := tui.NewModel(ctx, tui.Options{Lang: game.Language}), &challengeScreen{game: game, view: view}
	lines := append(s.headingLines(m, width), "")
	if len(view.Played) == 0 {
		lines = append(lines, tui.WrapStyled(game.Challenge.Text(game.Language).Introduction, width)...)
	}
	for i := range view.Played {
		lines = append(lines, s.playedLines(m, i, width)...)
	}
	lines = slices.Concat(lines, []string{""}, s.clusterLines(m, width), []string{""})
	switch {
	case view.IsSolved:
		lines = slices.Concat(lines, []string{render(m, view.Score)}, s.solvedLines(m, width))
	case len(view.Moves) == 0:
		lines = append(lines, render(m, i18n.New("challenge.no-moves")))
	default:
		lines = append(lines, render(m, i18n.Sentences(i18n.New("challenge.your-move"), view.Limits)))
	}
	for _, line := range lines {
		fmt.Fprintln(w, strings.TrimRight(tui.StripColours(line), " "))
	}
}
