package challenge

import (
	"fmt"
	"io"

	"quorumlab/scenarios"
)

// Grade is the result of checking a student's solution of a challenge: a list of moves that should
// make a protocol violate a given property.
type Grade struct {
	// Challenge is the built-in challenge that the submission names, or nil if it names none.
	Challenge *Challenge
	// Solved is true if all moves are possible, and the checker finds the challenge's property
	// violated after the last.
	Solved bool
	// Moves is the number of moves in the submission.
	Moves int
	// Hints is the number of hints that the submission reports, or UnknownHints.
	Hints int
	// Err says why the submission is invalid, for example because it cannot be parsed or has an
	// impossible move. It is nil for legal moves, even if they do not solve the challenge.
	Err error
}

// Grader checks the solutions that students hand in for challenges, by replaying their moves. It is
// not safe for concurrent use.
type Grader struct {
	lab   *scenarios.Lab
	games map[string]*Game // a game for each challenge that has been graded, to reuse its model
}

// NewGrader returns a Grader for the built-in challenges.
func NewGrader(lab *scenarios.Lab) *Grader { return &Grader{lab: lab, games: map[string]*Game{}} }

// Grade reads a student's submission from r (see ReadSubmission), and plays its moves to find out
// whether they solve the challenge. A solution counts only if a replay in the simulator agrees with
// the model checker after every step.
func (g *Grader) Grade(r io.Reader) Grade {
	s, err := ReadSubmission(r)
	grade := Grade{Moves: len(s.Moves), Hints: s.Hints, Err: err}
	if err != nil && s.Challenge == "" {
		return grade
	}
	game, err := g.gameOf(s.Challenge)
	if err != nil {
		grade.Err = err
		return grade
	}
	if grade.Challenge = game.Challenge; grade.Err == nil {
		grade.Err = game.Replay(s)
	}
	if grade.Err == nil && game.IsSolved() {
		if err := game.model.nodes.Replay(&game.path); err != nil {
			grade.Err = fmt.Errorf("the solution cannot be confirmed: %w", err)
		}
		grade.Solved = grade.Err == nil
	}
	return grade
}

// gameOf returns the Game on which students' solutions to the named challenge are replayed for
// grading. It is created on first use and then reused, so it may still hold the moves of the
// solution that was graded before.
func (g *Grader) gameOf(name string) (*Game, error) {
	if game := g.games[name]; game != nil {
		return game, nil
	}
	c, err := Find(name)
	if err != nil {
		return nil, err
	}
	game, err := NewGame(g.lab, c)
	if err == nil {
		g.games[name] = game
	}
	return game, err
}
