package timeline

import (
	"context"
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

// rowCache remembers the rows of one line.
type rowCache struct {
	line *Line
	rows map[int]Row
}

// Rows returns the current line's steps from first to last, as far as they exist.
func (t *Timeline) Rows(first, last int) []Row {
	l := t.at.Line
	if t.rows.line != l || len(t.rows.rows) > rowsMax {
		t.rows = rowCache{line: l, rows: map[int]Row{}}
	}
	first, last = max(first, 1), min(last, l.Len())
	rows := make([]Row, 0, max(0, last-first+1))
	for step := first; step <= last; step++ {
		row, known := t.rows.rows[step]
		if !known {
			t.makeRows(max(1, step-step%rowsBlock), min(step-step%rowsBlock+rowsBlock-1, l.Len()))
			row = t.rows.rows[step]
		}
		rows = append(rows, row)
	}
	return rows
}

// Row returns a step of the current line.
func (t *Timeline) Row(step int) Row { return t.Rows(step, step)[0] }

// makeRows replays the steps from first to last, and caches their rows.
func (t *Timeline) makeRows(first, last int) {
	l := t.at.Line
	w := t.view.worldAt(l, first-1)
	for step := first; step <= last; step++ {
		var made sim.Step
		l.redo(w, step, &made)
		t.rows.rows[step] = l.row(w, &made, step)
	}
}

// Past returns which of the steps from first to last are in the causal past of a
// step: what its node did before, what was sent to it, and so on.
func (l *Line) Past(of, first, last int) map[int]bool {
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
		if o.Node != 0 && o.Mark != Loses {
			upTo[o.Node] = max(upTo[o.Node], step)
		}
		if o.Cause > 0 {
			caused[o.Cause] = true
		}
	}
	return past
}

// Matches reports whether a step has all the lower-case search words: node:NAME, type:NAME
// (of a message, a timer, a kind of step), key:NAME, and other words that occur in the
// step's sentence. name names nodes.
func (r *Row) Matches(name func(protocols.NodeID) string, words []string) bool {
	text := strings.ToLower(r.Text)
	return !slices.ContainsFunc(words, func(word string) bool {
		if node, is := strings.CutPrefix(word, "node:"); is {
			return strings.ToLower(name(r.Node)) != node && strings.ToLower(name(r.From)) != node
		}
		if kind, is := strings.CutPrefix(word, "type:"); is {
			return !strings.Contains(strings.ToLower(r.Name), kind) && !strings.Contains(string(r.Mark), kind)
		}
		if key, is := strings.CutPrefix(word, "key:"); is {
			return !slices.Contains(strings.FieldsFunc(text, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) && r != '/' }), key)
		}
		return !strings.Contains(text, word)
	})
}

// Search looks for steps of a line. It may be used from a goroutine other than the
// Timeline's.
type Search struct {
	line  *Line // a copy, of which nothing changes
	words []string
}

// Search returns a search of the current line for steps that have all words
// of a text. Case does not matter.
func (t *Timeline) Search(text string) *Search {
	return &Search{words: strings.Fields(strings.ToLower(text)), line: t.at.Line.apart()}
}

// apart returns a copy of the line that another goroutine may read.
func (l *Line) apart() *Line {
	apart := *l
	apart.snapshots = snapshots{kept: slices.Clone(l.snapshots.kept), spacing: l.Len() + 1}
	return &apart
}

// Apart returns a timeline that has only the current line, for use by another goroutine.
func (t *Timeline) Apart() *Timeline {
	l := t.at.Line.apart()
	if l.Parent != nil {
		l.Parent = l.Parent.apart()
	}
	return &Timeline{Subject: t.Subject, at: Position{l, t.at.Step}}
}

// Run returns the steps found, in ascending order. The error is the context's.
func (s *Search) Run(ctx context.Context) ([]int, error) {
	var found []int
	w := s.line.worldAt(0)
	for step := 1; step <= s.line.Len(); step++ {
		if step%chunkSize == 0 && ctx.Err() != nil {
			return nil, ctx.Err()
		}
		var made sim.Step
		s.line.redo(w, step, &made)
		r := s.line.row(w, &made, step)
		if r.Matches(w.Setup().Name, s.words) {
			found = append(found, step)
		}
	}
	return found, ctx.Err()
}
