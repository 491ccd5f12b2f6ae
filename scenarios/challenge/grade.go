package challenge

import (
	"fmt"
	"io"

	"quorumlab/scenarios"
)

// Grade is the result of checking one submission.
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
	// Err says why the submission is not a game of a challenge. It is nil for a valid game, even an
	// unfinished one.
	Err error
}

// Grader checks submissions. It is not safe for concurrent use.
type Grader struct {
	lab   *scenarios.Lab
	games map[string]*Game // a game for each challenge that has been graded, to reuse its model
}

// NewGrader returns a Grader for the built-in challenges.
func NewGrader(lab *scenarios.Lab) *Grader { return &Grader{lab: lab, games: map[string]*Game{}} }

// Grade reads a submission as ReadSubmission does, and plays its moves. It repeats a solution in the
// simulator, which must agree with the model checker after every step.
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

// gameOf returns a game of the named challenge, in any position.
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
