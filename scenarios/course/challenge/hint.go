package challenge

import (
	"cmp"
	"context"
	"encoding/binary"
	"slices"

	"quorumlab/checker/explore"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// Hint is advice on the next move in a challenge, a puzzle in which the student steers a cluster to
// a goal. The model checker computes it by searching from the puzzle's current position.
type Hint struct {
	// Move is the ID of the first move of a shortest solution from the position. It is "" if the
	// search has found none.
	Move string
	// MovesLeft is the length of that solution.
	MovesLeft int
	// Undo is how many moves the student must take back before the goal can be reached again. It is
	// 0 unless the goal is out of reach.
	Undo int
	// Text gives the advice in words.
	Text i18n.Message
}

// maxSearchStates limits how many states are searched to find a hint for a student who is solving a
// challenge, so that the student never waits long. A test checks that every built-in challenge has
// fewer states.
const maxSearchStates = 30_000

// Hint helps a student with a challenge, a puzzle about breaking a protocol. It suggests the first
// move of a shortest solution from the game's current state, and increments g.Hints. If the
// challenge can no longer be solved, the hint says how many moves to take back. Hint returns the
// zero Hint if the challenge is already solved.
func (g *Game) Hint(ctx context.Context) (Hint, error) {
	if g.IsSolved() {
		return Hint{}, nil
	}
	g.Hints++
	for undo := 0; undo <= len(g.turns); undo++ {
		solution, isComplete, err := g.solve(ctx, g.stateAfter(len(g.turns)-undo))
		switch {
		case err != nil:
			return Hint{}, err
		case solution != nil && undo > 0:
			return Hint{Undo: undo, Text: i18n.New("challenge.hint.undo", "Count", undo)}, nil
		case solution != nil:
			move := solution[0]
			return Hint{Move: move.id, MovesLeft: len(solution), Text: i18n.New("challenge.hint.move", "Move", g.describe(move.step), "Count", len(solution))}, nil
		case !isComplete:
			return Hint{Text: i18n.New("challenge.hint.unknown")}, nil
		}
	}
	return Hint{Text: i18n.New("challenge.hint.unsolvable")}, nil
}

// solve uses the model checker to find a shortest list of moves that solves the challenge from the
// state start. solution is nil if it finds none. isComplete is then true if no solution exists, and
// false if the search stopped at its limit.
func (g *Game) solve(ctx context.Context, start []uint32) (solution []option, isComplete bool, err error) {
	var visited []string
	result, err := explore.Run(ctx, &moveModel{Model: g.model.nodes, game: g, start: start}, explore.Options{
		Workers: 1, StopAtViolation: true, MaxStates: maxSearchStates,
		Visit: func(state []uint32) { visited = append(visited, stateKey(state)) },
	})
	if err = cmp.Or(err, ctx.Err(), g.model.err); err != nil {
		return nil, false, err
	}
	if path := result.Findings[0].Path; path != nil {
		for i, label := range path.Steps {
			options := g.model.options(path.States[i])
			solution = append(solution, options[slices.IndexFunc(options, func(o option) bool { return o.label == label })])
		}
		return solution, false, nil
	}
	if result.IsComplete() {
		for _, key := range visited {
			g.hopeless[key] = true
		}
	}
	return nil, result.IsComplete(), nil
}

// stateKey encodes a state vector of the model checker as a string, for use as a map key.
func stateKey(state []uint32) string {
	key, _ := binary.Append(nil, binary.LittleEndian, state) // Words can always be encoded.
	return string(key)
}

// moveModel lets the model checker search for a solution of a challenge, to give the student a
// hint. Each transition is one move that the student could play. moveModel computes successor
// states itself (it is its own explore.Expander), so a search must use a single worker.
type moveModel struct {
	explore.Model
	game  *Game
	start []uint32 // the state in which the search starts
}

// Expander returns the object that generates the successors of a state for the model checker, which
// is m itself. It implements explore.Model.
func (m *moveModel) Expander() explore.Expander { return m }

// Properties returns the only property that the search for a hint checks: the invariant that the
// student must violate to solve the challenge.
func (m *moveModel) Properties() []explore.Property {
	return []explore.Property{{Name: "goal", Expectation: explore.Always}}
}

// Initial adds to batch the state from which the model checker searches for a hint for the student.
// It implements explore.Model.
func (m *moveModel) Initial(batch *explore.Batch) {
	copy(batch.Reserve(), m.start)
	batch.Add(0)
}

// Expand lets the model checker search for the solution of a challenge, a puzzle in which a student
// breaks a protocol by moves such as dropping a message. It adds to batch the state after each move
// that is allowed in `state`. It skips a move that only removes a datagram from the network,
// because leaving the datagram in flight has the same effect and saves a move. Such moves are kept
// if the challenge's rules allow timeouts only when the network is idle.
func (m *moveModel) Expand(state []uint32, batch *explore.Batch) {
	model := m.game.model
	if model.isSolved(state) || m.game.hopeless[stateKey(state)] {
		return
	}
	removalIsUseless := model.links == protocols.Datagram && !model.challenge.Rules.TimeoutsWhenIdle
	for _, o := range model.options(state) {
		if o.isAllowed && !(removalIsUseless && model.nodes.OnlyRemovesMessage(state, o.label)) {
			copy(batch.Reserve(), model.settle(o.next, nil))
			batch.Add(o.label)
		}
	}
}

// Matches returns the bit mask of the properties that a state violates. This model describes a
// challenge, a puzzle in which a student must violate one property. The result is therefore 1 if
// the state solves the puzzle, and otherwise 0.
func (m *moveModel) Matches(state []uint32) uint64 {
	if m.game.model.isSolved(state) {
		return 1
	}
	return 0
}
