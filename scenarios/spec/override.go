package spec

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// override is one `--set path=value`, taken apart.
type override struct {
	path  []string
	value *tree
	place place // of the override's text
}

// parseOverride takes `path=value` apart. A value that begins with [, {, " or
// ' is YAML, everything else a plain scalar, so that `>= 99%` needs no quotes.
func parseOverride(argument string) (override, *Problem) {
	src := newSource("--set "+argument, argument)
	o := override{place: place{source: src, line: 1, column: 1}}
	path, value, ok := strings.Cut(argument, "=")
	if !ok || len(src.lines) > 1 {
		return o, o.place.problem("no `=` in one line", "path=value", "for example cluster.nodes=5")
	}
	o.path = strings.Split(path, ".")
	if slices.Contains(o.path, "") || strings.ContainsAny(path, " \t[]") {
		return o, o.place.problem("the path "+quote(path), "keys and list positions joined by dots", "for example timeline.0.at=3s")
	}
	if len(o.path) > depthMax {
		return o, o.place.problem("a path of more than "+strconv.Itoa(depthMax)+" steps", "a path into the scenario", "")
	}
	if value != "" && strings.ContainsRune(`[{"'`, rune(value[0])) {
		indent := strings.Repeat(" ", len([]rune(path))+1) // keeps the columns
		t, p := src.parse(indent + value)
		o.value = t
		return o, p
	}
	if p := checkCharacters(src); p != nil {
		return o, p
	}
	o.value = &tree{kind: classify(value), text: value, place: o.place}
	o.value.place.column += len([]rune(path)) + 1
	return o, nil
}

// clone returns a deep copy.
func (t *tree) clone() *tree {
	c := *t
	c.items = make([]*tree, len(t.items))
	for i, item := range t.items {
		c.items[i] = item.clone()
	}
	c.entries = make([]*entry, len(t.entries))
	for i, e := range t.entries {
		c.entries[i] = &entry{e.key, e.place, e.value.clone()}
	}
	return &c
}

// apply changes the document. A value at the top level (or in expect.all) applies to every
// run: a run's own value that would hide the new one is changed too.
func (o override) apply(root *tree) *Problem {
	var runs []*entry // what lies over the value
	path := o.path    // of the value in a run
	switch section := child(root, o.path[0]); {
	case o.path[0] == "runs" && len(o.path) > 1:
		if p := o.checkRun(section); p != nil {
			return p
		}
	case slices.Equal(o.path, []string{"expect", "all"}) && section != nil:
		for _, run := range section.entries {
			run.value.entries = slices.DeleteFunc(run.value.entries, func(e *entry) bool { return o.value.entry(e.key) != nil })
		}
	case o.path[0] == "expect" && section != nil && len(o.path) > 2 && o.path[1] == "all":
		path = o.path[2:]
		runs = slices.DeleteFunc(slices.Clone(section.entries), func(e *entry) bool { return e.key == "all" })
	case !slices.Contains(headings(), o.path[0]) && child(root, "runs") != nil:
		runs = child(root, "runs").entries
	}
	hidden := len(runs) > 0 // by every run
	for _, run := range runs {
		if !run.value.hides(path) {
			hidden = false
		} else if p := o.set(run.value, path); p != nil {
			return p
		}
	}
	if hidden && child(root, o.path[0]) == nil {
		return nil
	}
	return o.set(root, o.path)
}

// checkRun checks that the run named in the path exists; it is never created.
func (o override) checkRun(runs *tree) *Problem {
	if runs == nil || runs.kind != kindMapping {
		return o.place.problem("a path into `runs`", "a scenario with runs", "set "+quote(strings.Join(o.path[min(2, len(o.path)-1):], "."))+" at the top level")
	}
	if runs.entry(o.path[1]) == nil {
		known := namesOf(runs.entries, func(e *entry) string { return e.key })
		return o.place.problem("the unknown run "+quote(o.path[1]), "one of "+list(known), nearest(o.path[1], known))
	}
	return nil
}

// child returns the value of a key of a mapping, nil if there is none.
func child(t *tree, key string) *tree {
	if e := t.entry(key); e != nil {
		return e.value
	}
	return nil
}

// hides reports whether merge would prefer this overlay's value at a path to
// that of the top level.
func (t *tree) hides(path []string) bool {
	section := child(t, path[0])
	if section == nil {
		return false
	}
	return section.kind != kindMapping || len(path) == 1 || section.entry(path[1]) != nil
}

// set puts a copy of the value at a path below t. Missing keys are created; unknown ones
// are found when the document is decoded, and reported at the override's place.
func (o override) set(t *tree, path []string) *Problem {
	for i, step := range path {
		last := i == len(path)-1
		slot, p := o.slot(t, step)
		if p != nil {
			return p
		}
		if last {
			*slot = o.value.clone()
			return nil
		}
		t = *slot
	}
	return nil
}

// slot returns the location of the value for one step of the path.
func (o override) slot(t *tree, step string) (**tree, *Problem) {
	if t.kind == kindNull {
		t.kind, t.text = kindMapping, ""
	}
	switch t.kind {
	case kindMapping:
		e := t.entry(step)
		if e == nil {
			e = &entry{key: step, place: o.place, value: &tree{place: o.place}}
			t.entries = append(t.entries, e)
		}
		return &e.value, nil
	case kindSequence:
		n, err := strconv.Atoi(step)
		if err != nil || n < 0 || n >= len(t.items) || step != strconv.Itoa(n) {
			return nil, o.place.problem("the list position "+quote(step), fmt.Sprintf("a number from 0 to %d", len(t.items)-1), "")
		}
		return &t.items[n], nil
	default:
		return nil, o.place.problem("the step "+quote(step)+" into "+t.describe(), "a path that ends there", "")
	}
}

// headings are the keys of the top level that no run has.
func headings() []string { return []string{"name", "title", "about", "source", "runs", "expect"} }

// merge lays a run's section over the top level: a section that is a mapping
// in both merges key by key, any other is replaced as a whole. It goes no
// deeper, because a half-replaced distribution or partition means nothing.
func merge(base, over *tree, top bool) *tree {
	merged := &tree{kind: kindMapping, place: over.place}
	replaced := make(map[string]bool, len(over.entries))
	for _, e := range over.entries {
		if replaced[e.key] = true; top && e.value.kind == kindMapping {
			if old := child(base, e.key); old != nil && old.kind == kindMapping {
				e = &entry{e.key, e.place, merge(old, e.value, false)}
			}
		}
		merged.entries = append(merged.entries, e)
	}
	for _, e := range base.entries {
		if !replaced[e.key] && !(top && slices.Contains(headings(), e.key)) {
			merged.entries = append(merged.entries, e)
		}
	}
	return merged
}
