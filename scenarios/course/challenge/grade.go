package challenge

import (
	"fmt"
	"io"
	"slices"

	"quorumlab/scenarios"
)

// Grade is the result of checking a student's solution of a challenge: a list of moves that should
// make a protocol violate a given property.
type Grade struct {
	// Challenge is the challenge that the submission names, in the form for its student, or nil if it names none.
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
	lab *scenarios.Lab
	set *Set
	// games holds the latest game of each challenge, whose model is reused for the same student.
	games map[string]*Game
}

// NewGrader returns a Grader for a set of challenges.
func NewGrader(lab *scenarios.Lab, set *Set) *Grader {
	return &Grader{lab: lab, set: set, games: map[string]*Game{}}
}

// Grade reads a student's homework from r, and returns a grade for each challenge that its links name (see
// ReadSubmission), or a single one that says why it cannot be read. Of several attempts, the best counts.
func (g *Grader) Grade(r io.Reader) (grades []Grade) {
	links, err := readLinks(r)
	if err != nil {
		return []Grade{{Hints: UnknownHints, Err: err}}
	}
	for _, link := range links {
		grade := g.gradeLink(link)
		if at := slices.IndexFunc(grades, grade.isSameTask); at < 0 {
			grades = append(grades, grade)
		} else if grade.Solved && (!grades[at].Solved || grade.Moves < grades[at].Moves) {
			grades[at] = grade
		}
	}
	return grades
}

// isSameTask reports whether two grades are for the same challenge and student.
func (g *Grade) isSameTask(other Grade) bool {
	return g.Challenge != nil && other.Challenge != nil && g.Challenge.Name == other.Challenge.Name && g.Challenge.Student == other.Challenge.Student
}

// gradeLink plays the moves of one link to find out whether they solve the challenge. A solution counts only if a
// replay in the simulator agrees with the model checker after every step.
func (g *Grader) gradeLink(link string) Grade {
	s, err := parseLink(link)
	grade := Grade{Moves: len(s.Moves), Hints: s.Hints, Err: err}
	if err != nil && s.Challenge == "" {
		return grade
	}
	game, err := g.gameOf(&s)
	if err != nil {
		grade.Challenge, _ = g.set.Find(s.Challenge)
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

// gameOf returns the Game on which a submission is replayed. It may still hold the moves of an earlier one.
func (g *Grader) gameOf(s *Submission) (*Game, error) {
	if game := g.games[s.Challenge]; game != nil && game.Challenge.Student == s.Student {
		return game, nil
	}
	game, err := g.set.Start(g.lab, s.Challenge, s.Student)
	if err == nil {
		g.games[s.Challenge] = game
	}
	return game, err
}
