package stepper

import (
	"context"
	"iter"
	"slices"
	"strings"
	"unicode"

	"quorumlab/protocols"
	"quorumlab/sim"
)

// rowsMax is how many rows a Timeline remembers, rowsBlock how many it makes at a
// time.
const (
	rowsMax   = 4096
	rowsBlock = 64
)

// Rows returns the current line's steps from first to last, as far as they exist.
func (t *Tree) Rows(first, last int) (rows []Row) {
	for step := max(first, 1); step <= min(last, t.StepCount()); step++ {
		rows = append(rows, t.Row(step))
	}
	return rows
}

// Row returns a step of the current line.
func (t *Tree) Row(step int) Row {
	if _, known := t.rowCache[Position{t.at.Branch, step}]; !known {
		if t.rowCache == nil || len(t.rowCache) > rowsMax {
			t.rowCache = map[Position]Row{}
		}
		first := step - (step-1)%rowsBlock
		for row := range t.at.Branch.replay(t.worlds.worldAt(t.at.Branch, first-1), first, first+rowsBlock-1) {
			t.rowCache[Position{t.at.Branch, row.Step}] = row
		}
	}
	return t.rowCache[Position{t.at.Branch, step}]
}

// AllRows yields the rows of the whole line.
func (l *Branch) AllRows() iter.Seq[Row] { return l.replay(l.worldAt(0), 1, l.Len()) }

// replay advances the world before a step up to another step, and yields their rows.
func (l *Branch) replay(w *sim.World, first, last int) iter.Seq[Row] {
	return func(yield func(Row) bool) {
		for step := first; step <= min(last, l.Len()); step++ {
			var result sim.Step
			if l.replayStep(w, step, &result); !yield(l.row(w, &result, step)) {
				return
			}
		}
	}
}

// CausalPast returns which of the steps from first to last are in the causal past of a
// step: what its node did before, what was sent to it, and so on.
func (l *Branch) CausalPast(of, first, last int) map[int]bool {
	past := map[int]bool{}
	if of < 1 || of > l.Len() {
		return past
	}
	// caused are steps included for what they caused; upTo is each node's last step in the causal past.
	upTo := map[protocols.NodeID]int{}
	caused := map[int]bool{of: true}
	for step := of; step >= max(first, 1); step-- {
		o := l.outline(step)
		if !caused[step] && (o.Node == 0 || upTo[o.Node] < step) {
			continue
		}
		if step <= last {
			past[step] = true
		}
		if o.Node != 0 && o.Kind != StepLoss {
			upTo[o.Node] = max(upTo[o.Node], step)
		}
		if o.Cause > 0 {
			caused[o.Cause] = true
		}
	}
	return past
}

// matches reports whether a step has all the lower-case search words: node:NAME, type:NAME
// (of a message, a timer, a kind of step), key:NAME, and other words that occur in the
// step's sentence. name names nodes.
func (r *Row) matches(name func(protocols.NodeID) string, words []string) bool {
	text := strings.ToLower(r.Text)
	return !slices.ContainsFunc(words, func(word string) bool {
		if node, is := strings.CutPrefix(word, "node:"); is {
			return strings.ToLower(name(r.Node)) != node && strings.ToLower(name(r.From)) != node
		}
		if kind, is := strings.CutPrefix(word, "type:"); is {
			return !strings.Contains(strings.ToLower(r.Label), kind) && !strings.Contains(string(r.Kind), kind)
		}
		if key, is := strings.CutPrefix(word, "key:"); is {
			return !slices.Contains(strings.FieldsFunc(text, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) && r != '/' }), key)
		}
		return !strings.Contains(text, word)
	})
}

// apart returns a copy of the line that another goroutine may read.
func (l *Branch) apart() *Branch {
	apart := *l
	apart.snapshots.worlds = slices.Clone(l.snapshots.worlds)
	return &apart
}

// CloneCurrent returns a timeline that has only the current line, for use by another goroutine.
func (t *Tree) CloneCurrent() *Tree {
	l := t.at.Branch.apart()
	if l.Parent != nil {
		l.Parent = l.Parent.apart()
	}
	return &Tree{Source: t.Source, at: Position{l, t.at.Step}}
}

// Search returns the steps of the current line that have all words of a text (see matches), in
// ascending order. Case does not matter. The error is the context's.
func (t *Tree) Search(ctx context.Context, text string) (found []int, err error) {
	words, name := strings.Fields(strings.ToLower(text)), t.World().Setup().Name
	for row := range t.at.Branch.AllRows() {
		if ctx.Err() != nil {
			break
		}
		if row.matches(name, words) {
			found = append(found, row.Step)
		}
	}
	return found, ctx.Err()
}
