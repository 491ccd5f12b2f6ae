package challenge

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"quorumlab/protocols/support/hint"
	"quorumlab/scenarios"
	"quorumlab/sim/narrate"
)

// Check searches for a shortest solution of the challenge and of each variant. It returns an error if one cannot be
// played or solved, if its par is not the length of that solution, or if it can still be solved with its Fix.
func (c *Challenge) Check(ctx context.Context, lab *scenarios.Lab) error {
	for number := range len(c.Variants) + 1 {
		varied := c.variant(number)
		name := "the challenge " + c.Name
		if number > 0 {
			name = fmt.Sprintf("variant %d of %s", number, name)
		}
		if err := varied.checkPar(ctx, lab, name); err != nil {
			return err
		}
		if c.Fix == nil {
			continue
		}
		fixed, err := newGame(lab, varied, "", c.Fix)
		if err != nil {
			return fmt.Errorf("the `fix` of %s: %w", name, err)
		}
		if solution, isComplete, err := fixed.solve(ctx, fixed.state()); err != nil {
			return err
		} else if solution != nil || fixed.IsSolved() || !isComplete {
			return fmt.Errorf("the search does not show that the `fix` of %s makes it unsolvable; correct it, or leave it out", name)
		}
	}
	return nil
}

// checkPar returns an error unless the challenge's shortest solution has Par moves. name is used in that error.
func (c *Challenge) checkPar(ctx context.Context, lab *scenarios.Lab, name string) error {
	g, err := NewGame(lab, c)
	if err != nil {
		return err
	}
	if g.IsSolved() {
		return fmt.Errorf("%s is solved before the first move; change its goal or its start", name)
	}
	solution, isComplete, err := g.solve(ctx, g.state())
	var moves []string
	for _, move := range solution {
		moves = append(moves, move.id)
	}
	switch {
	case err != nil:
		return err
	case solution == nil && isComplete:
		return fmt.Errorf("%s has no solution; allow more moves in its `rules`, or check that its `mutant` or parameters break the goal in this `scenario`", name)
	case solution == nil:
		return fmt.Errorf("%s has no solution among its first %d positions, so its par and hints are unknown; list more messages in rules.automatic, or allow fewer moves",
			name, maxSearchStates)
	case len(solution) != c.Par:
		return fmt.Errorf("%s has par %d, but its shortest solution has %d moves: %s", name, c.Par, len(solution), strings.Join(moves, " "))
	case c.Student != "" && !slices.ContainsFunc(word().FindAllString(strings.Join(moves, " "), -1), g.model.hasNode):
		return fmt.Errorf("the solution of %s names no node, so it is the same for all students; list fewer messages in rules.automatic", name)
	}
	return nil
}

// hasNode reports whether one of the model's nodes has the given name.
func (m *model) hasNode(name string) bool { return slices.Contains(m.setup.Names, name) }

// checkNames returns an error if the rules of the model's challenge name a node or a type of message that it lacks.
func (m *model) checkNames() error {
	rules := &m.challenge.Rules
	nodes := slices.Concat(rules.Crashable, rules.ManualFsync, rules.Disconnected)
	for _, timer := range slices.Sorted(maps.Keys(rules.Timers)) {
		nodes = append(nodes, rules.Timers[timer]...)
	}
	var types []string
	for _, name := range slices.Sorted(maps.Keys(m.protocol.Types)) {
		types = append(types, narrate.TypeName(m.protocol.Types[name]))
	}
	check := func(what string, names, known []string) error {
		for _, name := range names {
			if !slices.Contains(known, name) {
				return fmt.Errorf("the rules of the challenge %s name the unknown %s %s; %s", m.challenge.Name, what, quote(name), hint.For(name, known))
			}
		}
		return nil
	}
	return cmp.Or(check("node", nodes, m.setup.Names), check("message", slices.Concat(rules.Automatic, rules.Withheld), types))
}
