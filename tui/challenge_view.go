package tui

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/course/challenge"
)

// lines implements overlay. It draws the screen of a challenge, a puzzle in which a student tries
// to break a protocol. The puzzle's goal and the cluster are at the top. Below them is the
// introduction, the list of moves that the student can play, or the explanation once the puzzle is
// solved.
func (s *challengeScreen) lines(m *Model, width, height int) []string {
	text := s.game.Challenge.Text(m.options.Lang)
	top := slices.Concat(s.headingLines(m, width), s.clusterLines(m, width))
	var page []string
	switch {
	case s.showsIntroduction:
		page = slices.Concat([]string{m.ruleLine(i18n.New("challenge.introduction"), width)}, wrapStyled(text.Introduction, width))
	case s.view.IsSolved:
		page = slices.Concat([]string{m.ruleLine(s.view.Score, width)}, s.solvedLines(m, width),
			wrapStyled(m.render(i18n.New("challenge.terminal.hand-in")), width))
	default:
		return append(top, s.moveLines(m, width, height-len(top))...)
	}
	room := max(1, height-len(top))
	s.scroll = max(0, min(s.scroll, len(page)-room))
	if page = page[s.scroll:]; len(page) > room {
		page[room-1] = m.theme.faint.Render(m.render(i18n.New("challenge.terminal.more")))
	}
	return append(top, page...)
}

// ruleLine draws a horizontal line with a title.
func (m *Model) ruleLine(title i18n.Message, width int) string {
	text := "─ " + m.render(title) + " "
	return m.theme.faint.Render(text + strings.Repeat("─", max(0, width-Columns(text))))
}

// headingLines draws the title and the goal of the challenge, a puzzle that a student is solving.
// Beside the title it shows the student's score, or a check mark once the challenge is solved.
func (s *challengeScreen) headingLines(m *Model, width int) []string {
	text, score := s.game.Challenge.Text(m.options.Lang), " "+m.render(s.view.Score)
	if s.view.IsSolved {
		score = " " + glyphHolds
	}
	title := fit(m.theme.strong.Render(text.Title), width-Columns(score)) + score
	return append([]string{title}, wrapStyled(m.render(i18n.New("challenge.goal", "Goal", text.Goal)), width)...)
}

// clusterLines draws the nodes and clients, and the messages in flight that cannot arrive yet.
func (s *challengeScreen) clusterLines(m *Model, width int) []string {
	scene := s.view.Scene
	title := i18n.Plain(strings.TrimSpace(m.render(i18n.New("challenge.terminal.cluster")) + "   " + m.pictureLegend(scene)))
	lines := slices.Concat([]string{m.ruleLine(title, width)}, m.nodeLines(scene, width, true), m.clientLines(scene, width))
	var waiting []string
	for _, message := range scene.Messages {
		if message.EndStep == 0 && !s.view.IsSolved && s.findMove(challenge.Deliver, message.ID) == "" {
			waiting = append(waiting, scene.Name(message.From)+"→"+scene.Name(message.To)+" "+message.Type)
		}
	}
	if waiting != nil {
		lines = append(lines, m.theme.faint.Render(" "+m.render(i18n.New("challenge.terminal.waiting", "Messages", i18n.List(waiting...)))))
	}
	return lines
}

// playedLines draws one move that the student has played in a challenge, and below it the events
// that the move caused. index counts the played moves from 0.
func (s *challengeScreen) playedLines(m *Model, index, width int) []string {
	move := s.view.Played[index]
	lines := wrapIndented(fmt.Sprintf("%d. %s", index+1, m.render(move.Text)), width, 3)
	for _, event := range move.Consequences {
		lines = append(lines, "      "+m.render(event))
	}
	return lines
}

// moveLines draws the list of moves in a challenge, a puzzle in which the student steers a cluster.
// In at most height lines, it shows the possible next moves, the hint if there is one, and the
// moves already played. If space is short, the oldest played moves are left out first.
func (s *challengeScreen) moveLines(m *Model, width, height int) []string {
	var list, hint, played []string
	for i, move := range s.listedMoves() {
		list = append(list, m.listLine(fmt.Sprintf("%d %s", i+1, m.render(move.Text)), i == s.cursor, false, width))
	}
	if list == nil {
		list = wrapStyled(m.render(i18n.New("challenge.no-moves")), width)
	}
	if !s.hint.IsZero() {
		hint = applyStyle(m.theme.key, wrapStyled(m.render(s.hint), width))
	}
	if room := max(1, height-1-len(hint)); len(list) > room {
		list = list[max(0, s.cursor+1-room):][:room]
	}
	lines := slices.Concat([]string{m.ruleLine(i18n.Sentences(i18n.New("challenge.your-move"), s.view.Limits), width)}, list, hint)
	for i := range s.view.Played {
		played = append(played, s.playedLines(m, i, width)...)
	}
	if room := height - len(lines) - 1; room > 0 && played != nil {
		lines = slices.Concat(lines, []string{m.ruleLine(i18n.New("challenge.played"), width)}, played[max(0, len(played)-room):])
	}
	return lines
}

// solvedLines draws the text that a student sees after solving a challenge: how the moves violated
// the safety property, and why the solution works.
func (s *challengeScreen) solvedLines(m *Model, width int) []string {
	return slices.Concat(applyStyle(m.theme.violated, wrapStyled(m.render(s.view.Violation), width)), []string{""},
		wrapStyled(s.game.Challenge.Text(m.options.Lang).Explanation, width), []string{""})
}

// footer returns the bottom line of the challenge screen, which lists the keys that the student can
// press now. It implements overlay.
func (s *challengeScreen) footer(m *Model) string {
	id := "challenge.terminal.keys.playing"
	switch {
	case s.showsIntroduction:
		id = "challenge.terminal.keys.introduction"
	case s.view.IsSolved:
		id = "challenge.terminal.keys.solved"
	case slices.ContainsFunc(s.view.Moves, func(move challenge.Move) bool { return move.Kind == challenge.Drop }):
		id = "challenge.terminal.keys.playing-with-drop"
	}
	return m.theme.faint.Render(m.render(i18n.New(id)))
}

// WritePosition prints the state of a challenge, a puzzle in which the student steers a cluster
// move by move, as plain text. It prints the goal, the moves played (or an introduction if there
// are none), the cluster, and an explanation if the puzzle is solved. view must describe the
// current state of game.
func WritePosition(ctx context.Context, w io.Writer, game *challenge.Game, view *challenge.View) {
	const width = 100
	m, s := NewModel(ctx, Options{Lang: game.Language}), &challengeScreen{game: game, view: view}
	lines := append(s.headingLines(m, width), "")
	if len(view.Played) == 0 {
		lines = append(lines, wrapStyled(game.Challenge.Text(game.Language).Introduction, width)...)
	}
	for i := range view.Played {
		lines = append(lines, s.playedLines(m, i, width)...)
	}
	lines = slices.Concat(lines, []string{""}, s.clusterLines(m, width), []string{""})
	switch {
	case view.IsSolved:
		lines = slices.Concat(lines, []string{m.render(view.Score)}, s.solvedLines(m, width))
	case len(view.Moves) == 0:
		lines = append(lines, m.render(i18n.New("challenge.no-moves")))
	default:
		lines = append(lines, m.render(i18n.Sentences(i18n.New("challenge.your-move"), view.Limits)))
	}
	for _, line := range lines {
		fmt.Fprintln(w, strings.TrimRight(colourCodes.ReplaceAllString(line, ""), " "))
	}
}
