package challenge

import (
	"cmp"
	"fmt"
	"slices"

	"quorumlab/checker/explore"
	"quorumlab/scenarios"
)

// Game is one student's attempt at a challenge: a puzzle in which the student makes moves, such as
// delivering a message or crashing a node, to violate a safety property. It is not safe for
// concurrent use.
type Game struct {
	// Challenge is the challenge that is played.
	Challenge *Challenge
	// Hints counts the hints that the student has asked for. Undo and Restart do not change it.
	Hints int
	// Language is the code of the language for the texts that come from the challenge's file. The
	// default is English.
	Language string

	lab   *scenarios.Lab
	model *model
	// path holds all of the model checker's steps so far: those that set up the starting position,
	// the student's moves, and the steps that followed each move automatically.
	path  explore.Path
	turns []turn // the student's moves so far
	// hopeless holds the states from which a search for a hint has shown that the challenge cannot
	// be solved. Its keys come from stateKey.
	hopeless map[string]bool
}

// turn is a move, such as the delivery of a message, that has been played in a challenge (a puzzle
// for students).
type turn struct {
	option
	// stepsBefore is the number of model checker steps in Game.path before the move.
	stepsBefore int
}

// maxMoves limits how many moves, such as delivering a message or crashing a node, a student may
// make in a challenge. That bounds the work of checking a submitted solution.
const maxMoves = 200

// NewGame starts an attempt at the challenge c, a puzzle in which a student makes a protocol
// violate a property. lab supplies the protocol.
func NewGame(lab *scenarios.Lab, c *Challenge) (*Game, error) { return newGame(lab, c, c.Mutant, nil) }

// newGame starts a game of the challenge c, an exercise in which a student chooses what happens
// next in a cluster. It plays the predefined first moves, c.Opening. mutant names a bug to plant in
// the protocol, or is "". overrides lists changes to the challenge's scenario, each of the form
// path=value.
func newGame(lab *scenarios.Lab, c *Challenge, mutant string, overrides []string) (*Game, error) {
	g, err := newGameWith(lab, c, mutant, overrides, []string{c.Violate})
	if err == nil && g.model.reach != nil && g.model.reach.Properties != nil {
		// Only the start has let the goal be parsed, and so revealed which invariants it needs.
		return newGameWith(lab, c, mutant, overrides, g.model.reach.Properties)
	}
	return g, err
}

// newGameWith is newGame with a model that checks only the named invariants.
func newGameWith(lab *scenarios.Lab, c *Challenge, mutant string, overrides, invariants []string) (*Game, error) {
	m, err := newModel(lab, c, mutant, overrides, invariants)
	if err != nil {
		return nil, err
	}
	g := &Game{Challenge: c, lab: lab, model: m, path: explore.Path{States: [][]uint32{m.driver.Initial()}}, hopeless: map[string]bool{}}
	m.settle(g.state(), &g.path)
	for _, id := range c.Opening {
		if err := g.playOneOf(m.options(g.state()), id); err != nil {
			return nil, fmt.Errorf("the opening of the challenge %s: %w", c.Name, err)
		}
	}
	g.turns = nil
	if c.Reach != "" {
		m.reach, err = m.newReachGoal(g.state())
	}
	return g, cmp.Or(err, m.err)
}

// state returns the model checker's state of the cluster after the moves that the student has
// played so far.
func (g *Game) state() []uint32 { return g.path.States[len(g.path.Steps)] }

// stateAfter returns the encoded state of the cluster after the student's first moveCount moves in
// this challenge.
func (g *Game) stateAfter(moveCount int) []uint32 {
	if moveCount == len(g.turns) {
		return g.state()
	}
	return g.path.States[g.turns[moveCount].stepsBefore]
}

// IsSolved reports whether the student has won the challenge: the property that the student must
// break is violated in the game's current state.
func (g *Game) IsSolved() bool { return g.model.isSolved(g.state()) }

// options returns the moves, such as delivering a message, that the student can play next in this
// puzzle. There are none once the puzzle is solved, or after maxMoves moves.
func (g *Game) options() []option {
	if g.IsSolved() || len(g.turns) >= maxMoves {
		return nil
	}
	return slices.DeleteFunc(g.model.options(g.state()), func(o option) bool { return !o.isAllowed })
}

// Play plays the student's move with the given ID, such as delivering a message or crashing a node.
// It returns an error, and changes nothing, if that move is not available in the game's current
// state.
func (g *Game) Play(id string) error {
	if g.IsSolved() {
		return fmt.Errorf("move %d, %s, comes after the goal was reached", len(g.turns)+1, quote(id))
	}
	return g.playOneOf(g.options(), id)
}

// playOneOf plays the student's move with the given ID, such as a crash. It returns an error unless
// the move is in options, the list of allowed moves. It then takes the steps that the challenge's
// rules make automatic, such as the delivery of certain messages.
func (g *Game) playOneOf(options []option, id string) error {
	at := slices.IndexFunc(options, func(o option) bool { return o.id == id })
	if at < 0 {
		return fmt.Errorf("move %d, %s, is not possible in its position", len(g.turns)+1, quote(id))
	}
	move := options[at]
	g.turns = append(g.turns, turn{move, len(g.path.Steps)})
	g.path.States, g.path.Steps = append(g.path.States, move.next), append(g.path.Steps, move.label)
	g.model.settle(move.next, &g.path)
	return g.model.err
}

// Undo takes back the student's last move in the challenge, such as crashing a node, if there is
// one.
func (g *Game) Undo() { g.keepMoves(max(len(g.turns)-1, 0)) }

// Restart returns a challenge (an interactive puzzle) to its start, by undoing every move that the
// student has made, such as delivering a message or crashing a node.
func (g *Game) Restart() { g.keepMoves(0) }

// keepMoves takes back all but the first moveCount moves.
func (g *Game) keepMoves(moveCount int) {
	if moveCount < len(g.turns) {
		steps := g.turns[moveCount].stepsBefore
		g.path.States, g.path.Steps, g.turns = g.path.States[:steps+1], g.path.Steps[:steps], g.turns[:moveCount]
	}
}

// Submission returns the moves that the student has made so far in a challenge (an interactive
// puzzle), in the form that is handed in for grading.
func (g *Game) Submission() Submission {
	s := Submission{Challenge: g.Challenge.Name, Student: g.Challenge.Student, Hints: g.Hints}
	for _, t := range g.turns {
		s.Moves = append(s.Moves, t.id)
	}
	return s
}

// Replay restarts the challenge and plays the moves in s, a solution that a student has submitted.
// It stops at the first move that is not possible, and returns an error that names that move.
func (g *Game) Replay(s Submission) error {
	g.Restart()
	g.Hints = max(s.Hints, 0)
	for _, id := range s.Moves {
		if err := g.Play(id); err != nil {
			return err
		}
	}
	return nil
}
