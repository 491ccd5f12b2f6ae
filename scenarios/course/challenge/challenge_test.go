package challenge

import (
	"io/fs"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/checker/explore"
	"quorumlab/scenarios"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/course"
	"quorumlab/scenarios/library"
)

// testLab returns the lab that all tests share.
var testLab = sync.OnceValues(func() (*scenarios.Lab, error) { return builtin.NewLab() })

// builtinSet holds the built-in challenges.
var builtinSet = must(Load(course.Builtin()))

// must returns value, and panics if err is not nil.
func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// play starts the named challenge and plays the moves with the given IDs.
func play(t *testing.T, name string, moves ...string) *Game {
	t.Helper()
	g := must(NewGame(must(testLab()), must(builtinSet.Find(name))))
	if err := g.Replay(Submission{Moves: moves}); err != nil {
		t.Fatal(err)
	}
	return g
}

// forEachChallenge runs a subtest for each built-in challenge.
func forEachChallenge(t *testing.T, test func(*testing.T, *Challenge)) {
	for _, c := range builtinSet.Challenges {
		t.Run(c.Name, func(t *testing.T) { test(t, c) })
	}
}

// skipUnlessEasy skips a costly test of a challenge in the normal test run, unless the challenge is one
// of the easiest.
func skipUnlessEasy(t *testing.T, c *Challenge) {
	if c.Par > 4 && !effort.Long() {
		t.Skip("set QUORUMLAB_LARGE=1 to test this challenge")
	}
}

// TestPar checks that the hints solve each challenge in exactly par moves, that every position on
// the way can be shown, and that a new process would accept the solution.
func TestPar(t *testing.T) {
	forEachChallenge(t, func(t *testing.T, c *Challenge) {
		g := play(t, c.Name)
		for left := c.Par; left > 0; left-- {
			hint, view := must(g.Hint(t.Context())), must(g.View(t.Context()))
			if hint.MovesLeft != left {
				t.Fatalf("after %v the shortest solution has %d more moves, but par is %d", g.Submission().Moves, hint.MovesLeft, c.Par)
			}
			for _, move := range view.Moves {
				isShown := false
				for _, m := range view.Scene.Messages {
					isShown = isShown || m.ID == move.Message && m.To.Node == move.Node && m.EndStep == 0
				}
				if isShown != (move.Kind == Deliver || move.Kind == Drop) {
					t.Errorf("the move %s refers to the message %q of the picture", move.ID, move.Message)
				}
			}
			if err := g.Play(hint.Move); err != nil {
				t.Fatal(err)
			}
		}
		view := must(g.View(t.Context()))
		if view.Violation.IsZero() || view.Moves != nil || slices.Max(append(view.Violation.Steps(), 0)) > uint64(c.Par) {
			t.Errorf("the solved game has the violation %v and the moves %v", view.Violation, view.Moves)
		}
		grade := NewGrader(must(testLab()), builtinSet).Grade(strings.NewReader(g.Submission().Link()))[0]
		if !grade.Solved || grade.Moves != c.Par || grade.Hints != c.Par {
			t.Errorf("the solution is graded as %+v", grade)
		}
	})
}

// TestUnsolvableWithoutTheBug checks, by a complete search, that each solution depends on the bug or
// weakness that its challenge is about.
func TestUnsolvableWithoutTheBug(t *testing.T) {
	forEachChallenge(t, func(t *testing.T, c *Challenge) {
		if (c.Mutant == "") == (c.Fix == nil) {
			t.Fatal("a challenge needs either a mutant or a fix")
		}
		g := must(newGame(must(testLab()), c, "", c.Fix))
		if solution, isComplete, err := g.solve(t.Context(), g.state()); solution != nil || !isComplete || err != nil {
			t.Errorf("the search found %d moves; complete: %v; error: %v", len(solution), isComplete, err)
		}
	})
}

// TestSize checks that each challenge has few enough positions for a quick and exact hint, and that
// no position has a panic or a long list of moves. A drop is not counted, because it shares a line
// with the delivery of its message.
func TestSize(t *testing.T) {
	const maxPositions, maxListed = maxSearchStates, 9
	forEachChallenge(t, func(t *testing.T, c *Challenge) {
		skipUnlessEasy(t, c)
		g, longest, panics := play(t, c.Name), 0, 0
		result := must(explore.Run(t.Context(), &moveModel{Model: g.model.nodes, game: g, start: g.state()}, explore.Options{
			Workers: 1, MaxStates: maxPositions,
			Visit: func(state []uint32) {
				listed := slices.DeleteFunc(g.model.options(state), func(o option) bool { return !o.isAllowed || o.kind == Drop })
				longest = max(longest, len(listed))
				if g.model.driver.Violates(state, "no-failure") {
					panics++
				}
			},
		}))
		t.Logf("%d positions, at most %d moves", result.Distinct, longest)
		if panics > 0 {
			t.Errorf("a node panics in %d positions, which cannot be shown", panics)
		}
		if result.Bound == explore.StatesBound || longest > maxListed || g.model.err != nil {
			t.Errorf("the limits are %d positions and %d moves; error: %v", maxPositions, maxListed, g.model.err)
		}
	})
}

// TestFiles checks what the decoder of challenges cannot: file names, translations, and that the
// rules name nodes and types of message that exist.
func TestFiles(t *testing.T) {
	forEachChallenge(t, func(t *testing.T, c *Challenge) {
		if _, err := fs.Stat(files, "library/"+c.Name+".yaml"); err != nil {
			t.Error(err)
		}
		r := &c.Rules
		for _, lang := range library.Languages() {
			if text, ok := c.Texts[lang]; !ok || !slices.Equal(slices.Sorted(maps.Keys(text.Timers)), slices.Sorted(maps.Keys(r.Timers))) {
				t.Errorf("the text in %q is missing, or does not describe exactly the timers of the rules", lang)
			}
		}
		setup := play(t, c.Name).model.setup
		for _, node := range slices.Concat(append(slices.Collect(maps.Values(r.Timers)), r.Crashable, r.ManualFsync, r.Disconnected)...) {
			if !slices.Contains(setup.Names, node) {
				t.Errorf("there is no node %q", node)
			}
		}
		types := slices.Collect(maps.Keys(setup.Protocol.Types))
		for _, name := range slices.Concat(r.Automatic, r.Withheld) {
			if !slices.ContainsFunc(types, func(known string) bool { return strings.HasSuffix(known, "."+name) }) {
				t.Errorf("there is no type of message %q", name)
			}
		}
	})
}

// TestRandomGames plays at random, and checks that the hint is right in the position reached, and
// that another game, whose model has numbered its values differently, reads the moves in the same way.
func TestRandomGames(t *testing.T) {
	forEachChallenge(t, func(t *testing.T, c *Challenge) {
		skipUnlessEasy(t, c)
		g, random := play(t, c.Name), rand.New(rand.NewPCG(1, 2))
		for range effort.Of(1, 5, 10) {
			g.Restart()
			for options := g.options(); len(options) > 0 && len(g.turns) < c.Par; options = g.options() {
				if err := g.Play(options[random.IntN(len(options))].id); err != nil {
					t.Fatal(err)
				}
			}
			for range must(g.Hint(t.Context())).Undo {
				g.Undo()
			}
			for !g.IsSolved() {
				if err := g.Play(must(g.Hint(t.Context())).Move); err != nil {
					t.Fatalf("after %v: %v", g.Submission().Moves, err)
				}
			}
			if other := play(t, c.Name, g.Submission().Moves...); !other.IsSolved() || !must(other.View(t.Context())).Violation.Equal(must(g.View(t.Context())).Violation) {
				t.Errorf("the moves %v have another result in a new game", g.Submission().Moves)
			}
		}
	})
}

func TestHintSaysHowFarToUndo(t *testing.T) {
	// bob has only one read, and spends it before the write has succeeded.
	g := play(t, "quorum-too-small", "request.alice", "request.bob", "deliver.n1.n2.Store", "deliver.n2.n1.StoreReply")
	if hint := must(g.Hint(t.Context())); hint.Undo != 3 || hint.Move != "" || !hint.Text.Has("challenge.hint.undo") {
		t.Errorf("the hint is %+v, but the second of four moves was the mistake", hint)
	}
	for range 3 {
		g.Undo()
	}
	if hint := must(g.Hint(t.Context())); hint.MovesLeft != 3 || g.Hints != 2 {
		t.Errorf("hint %d is %+v, but the goal is three moves away", g.Hints, hint)
	}
}

func TestRulesLimitTheMoves(t *testing.T) {
	g := play(t, "paxos-forgotten-promise", "request.alice", "crash.n2", "restart.n2")
	for _, id := range []string{"crash.n2", "crash.n1", "deliver.n1.n3.Prepare", "timeout.n1.tick", "request.alice", ""} {
		if err := g.Play(id); err == nil {
			t.Errorf("the move %q was accepted", id)
		}
	}
	if scene := must(g.View(t.Context())).Scene; len(scene.Cut) != 2 || len(g.turns) != 3 {
		t.Errorf("after %d moves the cut links are %v", len(g.turns), scene.Cut)
	}
}
