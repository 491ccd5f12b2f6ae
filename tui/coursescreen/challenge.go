package coursescreen

import (
	"cmp"
	"os"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/course/challenge"
	"quorumlab/tui"
)

// challengeScreen is the terminal screen on which a student plays a challenge, a puzzle whose goal
// is to make a protocol violate a property. It is an overlay that fills the whole terminal, because
// the debugger beneath it has no run open.
type challengeScreen struct {
	// from is the course to whose contents the student returns, or nil.
	from *Course
	game *challenge.Game
	view *challenge.View
	// showsIntroduction is true while the text that introduces the puzzle is shown in place of the
	// student's possible moves, such as delivering a message or crashing a node.
	showsIntroduction bool
	// cursor is the index of the selected move in listedMoves.
	cursor int
	// scroll is the first visible line of the text that introduces the puzzle or explains its
	// solution.
	scroll int
	// isSearching is true while another goroutine searches for a hint. The game must not be used then.
	isSearching bool
	hasLeft     bool
	// hint is the advice on what to do next, if the student has asked for it.
	hint i18n.Message
	// saved holds the student's moves up to the state that is on the screen.
	saved challenge.Submission
}

// progressName returns the key under which the user's saved progress records that the challenge c
// is solved. It is stored in the same list as the names of completed lessons.
func progressName(c *challenge.Challenge) string { return "challenge/" + c.Name }

// OpenChallenge switches the terminal to the screen on which a student plays a challenge, a puzzle
// about breaking a protocol. game may already have moves; if it has none, the screen starts with
// the introduction. If from is nil, leaving the challenge quits the program.
func OpenChallenge(m *tui.Model, game *challenge.Game, from *Course) tea.Cmd {
	s := &challengeScreen{from: from, game: game, showsIntroduction: len(game.Submission().Moves) == 0}
	m.Cover(s)
	return s.refresh(m)
}

// refresh updates the screen after a change, such as a move, in the puzzle (challenge) that the
// student is playing. If the puzzle is now solved, refresh adds it to the student's list of
// completed challenges.
func (s *challengeScreen) refresh(m *tui.Model) tea.Cmd {
	view, err := s.game.View(m.Context())
	if err != nil {
		m.Cover(nil)
		m.SetExitText("error: " + err.Error())
		return tea.Quit
	}
	s.view, s.saved, s.cursor, s.scroll, s.hint = view, s.game.Submission(), 0, 0, i18n.Message{}
	if len(s.saved.Moves) > 0 {
		m.SetExitText(render(m, i18n.New("challenge.link", "Link", s.saved.Link())))
	}
	if s.view.IsSolved {
		m.Controller().Complete(progressName(s.game.Challenge))
	}
	return nil
}

// listedMoves returns the moves that get a line in the menu from which a student picks the next
// move in a challenge. If a message can be either delivered or dropped, only the delivery is
// listed, and that line serves for both moves.
func (s *challengeScreen) listedMoves() []challenge.Move {
	return slices.DeleteFunc(slices.Clone(s.view.Moves), func(move challenge.Move) bool {
		return move.Kind == challenge.Drop && s.findMove(challenge.Deliver, move.Message) != ""
	})
}

// findMove searches the moves that the student can make next in a challenge (a puzzle) for one of
// the given kind, such as delivering or dropping, that acts on the given message. It returns the
// move's ID, or "" if there is none.
func (s *challengeScreen) findMove(kind challenge.MoveKind, message string) string {
	for _, move := range s.view.Moves {
		if move.Kind == kind && move.Message == message {
			return move.ID
		}
	}
	return ""
}

// HandleKey reacts to a key that the student presses during a challenge, for example by playing a
// move, taking one back or searching for a hint. It implements tui.Overlay.
func (s *challengeScreen) HandleKey(m *tui.Model, msg tea.KeyPressMsg) tea.Cmd {
	switch key := msg.String(); {
	case key == "q" || key == "esc" && !s.showsIntroduction:
		return s.leave(m)
	case s.isSearching:
	case key == "i" || key == "?" || s.showsIntroduction && (key == "enter" || key == "esc" || key == "space"):
		s.showsIntroduction, s.scroll = !s.showsIntroduction, 0
	case key == "down" || key == "j":
		s.moveCursor(1)
	case key == "up" || key == "k":
		s.moveCursor(-1)
	case s.showsIntroduction:
	case key == "u" || key == "backspace":
		s.game.Undo()
		return s.refresh(m)
	case key == "r":
		s.game.Restart()
		return s.refresh(m)
	case key == "s":
		m.Controller().Notice = s.save()
	case key == "h" && !s.view.IsSolved:
		return s.searchHint(m)
	default:
		return s.playKey(m, key)
	}
	return nil
}

// leave closes the challenge and shows the course's table of contents. If the program was started
// without a course, leave quits it.
func (s *challengeScreen) leave(m *tui.Model) tea.Cmd {
	if s.hasLeft = true; s.from == nil {
		return tea.Quit
	}
	entries, _ := s.from.Contents(m)
	title := s.game.Challenge.Text(s.game.Language).Title
	m.ShowContents(entries, slices.IndexFunc(entries, func(entry tui.Entry) bool { return strings.HasSuffix(entry.Text, title) }))
	return nil
}

// moveCursor moves the selection by the given number of entries in the list of moves that the
// student can play, such as crashing a node. If the screen shows a text instead of that list (the
// challenge's introduction, or its explanation once solved), moveCursor scrolls the text.
func (s *challengeScreen) moveCursor(by int) {
	if s.showsIntroduction || s.view.IsSolved {
		s.scroll = max(0, s.scroll+by)
	} else {
		s.cursor = max(0, min(s.cursor+by, len(s.listedMoves())-1))
	}
}

// playKey handles a key press in a challenge (an interactive puzzle). If the key selects one of the
// moves that the user can make, such as delivering a message, playKey makes that move.
func (s *challengeScreen) playKey(m *tui.Model, key string) tea.Cmd {
	moves, id := s.listedMoves(), ""
	switch {
	case len(moves) == 0:
		return nil
	case key == "enter":
		id = moves[s.cursor].ID
	case len(key) == 1 && key >= "1" && key <= "9" && int(key[0]-'0') <= len(moves):
		id = moves[key[0]-'1'].ID
	case key == "x":
		if id = s.findMove(challenge.Drop, moves[s.cursor].Message); id == "" {
			m.Controller().Notice = i18n.New("challenge.terminal.cannot-drop")
			return nil
		}
	default:
		return nil
	}
	if err := s.game.Play(id); err != nil {
		m.Controller().Notice = i18n.Plain(err.Error())
	}
	return s.refresh(m)
}

// searchHint returns the Bubble Tea command that searches in the background for a good next move in
// the student's puzzle (a challenge). The command then shows the hint, and puts the cursor on the
// suggested move.
func (s *challengeScreen) searchHint(m *tui.Model) tea.Cmd {
	s.isSearching, s.hint = true, i18n.New("challenge.hint.searching")
	return func() tea.Msg {
		hint, err := s.game.Hint(m.Context())
		return tui.Callback(func() tea.Cmd {
			if s.isSearching = false; s.hasLeft {
				return nil
			}
			cmd := s.refresh(m)
			if s.hint = hint.Text; err != nil {
				s.hint = i18n.Plain(err.Error())
			}
			if at := slices.IndexFunc(s.view.Moves, func(move challenge.Move) bool { return move.ID == hint.Move }); at >= 0 {
				id := cmp.Or(s.findMove(challenge.Deliver, s.view.Moves[at].Message), hint.Move)
				s.cursor = max(0, slices.IndexFunc(s.listedMoves(), func(move challenge.Move) bool { return move.ID == id }))
			}
			return cmd
		})
	}
}

// save stores a student's progress in a challenge (an interactive puzzle). It writes a link that
// encodes the moves made so far to a new file in the current folder. It returns a notice for the
// student that names the file or the error.
func (s *challengeScreen) save() i18n.Message {
	name := tui.UnusedFileName(s.saved.Challenge, ".txt")
	if err := os.WriteFile(name, []byte(s.saved.Link()+"\n"), 0o666); err != nil {
		return i18n.Plain(err.Error())
	}
	return i18n.New("challenge.terminal.saved", "File", name)
}
