package spec

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// override is a parsed `--set path=value` argument, which replaces one value in a scenario file.
type override struct {
	// path holds the keys and list indexes that lead to the value to replace.
	path     []string
	value    *tree
	position position // of the override's text
}

// parseOverride parses the argument of `--set`, which has the form path=value and replaces one
// value in a scenario file. A value that begins with [, {, " or ' is parsed as YAML. Any other
// value is a plain scalar, so that `>= 99%` needs no quotes.
func parseOverride(argument string) (override, *Problem) {
	src := newSource("--set "+argument, argument)
	o := override{position: position{source: src, line: 1, column: 1}}
	path, value, ok := strings.Cut(argument, "=")
	if !ok || len(src.lines) > 1 {
		return o, o.position.newProblem("an override must be one line of the form path=value", "for example cluster.nodes=5")
	}
	o.path = strings.Split(path, ".")
	if slices.Contains(o.path, "") || strings.ContainsAny(path, " \t[]") {
		return o, o.position.problem("the path "+quote(path), "keys and list positions joined by dots", "for example timeline.0.at=3s")
	}
	if len(o.path) > maxDepth {
		return o, o.position.problem("a path of more than "+strconv.Itoa(maxDepth)+" steps", "a path into the scenario", "")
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
	o.value = &tree{kind: classify(value), text: value, position: o.position}
	o.value.position.column += len([]rune(path)) + 1
	return o, nil
}

// clone returns a deep copy of this YAML node.
func (t *tree) clone() *tree {
	c := *t
	c.items = make([]*tree, len(t.items))
	for i, item := range t.items {
		c.items[i] = item.clone()
	}
	c.entries = make([]*entry, len(t.entries))
	for i, e := range t.entries {
		c.entries[i] = &entry{e.key, e.position, e.value.clone()}
	}
	return &c
}

// apply changes root, the YAML document of a scenario, as the `--set path=value` argument o says.
// If the path refers to all runs of the scenario, apply also changes each run that has its own
// value for that path.
func (o override) apply(root *tree) *Problem {
	o = o.forDocument(root)
	var runs []*entry // the sections that take precedence over the path
	path := o.path    // the path relative to each of those sections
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
	case !slices.Contains(scenarioKeys(), o.path[0]) && child(root, "runs") != nil:
		runs = child(root, "runs").entries
	}
	hidden := len(runs) > 0 // whether every run sets the path itself
	for _, run := range runs {
		if !run.value.overrides(path) {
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

// checkRun returns an error if o, a `--set runs.NAME…` override, names a run that does not exist,
// because `--set` never creates a run. runs is the YAML node of the scenario's section `runs`, or
// nil if there is none.
func (o override) checkRun(runs *tree) *Problem {
	if runs == nil || runs.kind != kindMapping {
		return o.position.problem("a path into `runs`", "a scenario with runs", "set "+quote(strings.Join(o.path[min(2, len(o.path)-1):], "."))+" at the top level")
	}
	if runs.entry(o.path[1]) == nil {
		known := namesOf(runs.entries, func(e *entry) string { return e.key })
		return o.position.problem("the unknown run "+quote(o.path[1]), "one of "+joinNames(known), didYouMean(o.path[1], known))
	}
	return nil
}

// child returns the value of the given key in the YAML mapping t, or nil if the key is absent.
func child(t *tree, key string) *tree {
	if e := t.entry(key); e != nil {
		return e.value
	}
	return nil
}

// overrides reports whether t, the YAML section of one run, sets its own value for the given path
// of keys, so that the scenario's top-level value does not apply to that run.
func (t *tree) overrides(path []string) bool {
	section := child(t, path[0])
	if section == nil {
		return false
	}
	return section.kind != kindMapping || len(path) == 1 || section.entry(path[1]) != nil
}

// set stores a copy of o's value in the YAML node t, at the place to which the keys in path lead.
// It creates missing keys. If the scenario language has no such key, the decoder reports that
// later.
func (o override) set(t *tree, path []string) *Problem {
	for i, step := range path {
		last := i == len(path)-1
		if t.kind != kindNull && t.kind < kindSequence {
			return o.noFieldsProblem(o.path[:len(o.path)-len(path)+i], step)
		}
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

// noFieldsProblem returns the error for a `--set` path that continues below a scalar value.
// scalarPath is the path to that scalar, and key is the element that follows it.
func (o override) noFieldsProblem(scalarPath []string, key string) *Problem {
	hint := ""
	if slices.Equal(scalarPath, []string{"protocol"}) {
		hint = "did you mean parameters." + key + "?"
	}
	return o.position.newProblem(quote(strings.Join(scalarPath, "."))+" has no fields", hint)
}

// slot takes one step along the path of a `--set path=value` argument. It returns a pointer to the
// child of the YAML node t that pathElement names, so that the caller can replace that child. If t
// is a list, pathElement must be an index. Otherwise it is a key, which slot creates if it is
// missing.
func (o override) slot(t *tree, pathElement string) (**tree, *Problem) {
	if t.kind == kindSequence {
		n, err := strconv.Atoi(pathElement)
		if err != nil || n < 0 || n >= len(t.items) || pathElement != strconv.Itoa(n) {
			return nil, o.position.problem("the list position "+quote(pathElement), fmt.Sprintf("a number from 0 to %d", len(t.items)-1), "")
		}
		return &t.items[n], nil
	}
	t.kind, t.text = kindMapping, ""
	e := t.entry(pathElement)
	if e == nil {
		e = &entry{key: pathElement, position: o.position, value: &tree{position: o.position}}
		t.entries = append(t.entries, e)
	}
	return &e.value, nil
}

// scenarioKeys returns the top-level YAML keys that describe a scenario file as a whole. The runs
// listed in the file inherit all other top-level keys, but not these.
func scenarioKeys() []string {
	return []string{"name", "title", "about", "conclusion", "source", "code", "seed", "moment", "runs", "failures", "expect"}
}

// merge combines two YAML mappings. The result has the entries of both; if both have a key, the
// second mapping wins.
//
// If isTopLevel is true, the first mapping is a whole scenario file and the second is the section
// for one of its runs. Keys that describe the whole scenario, such as `name`, are then left out,
// and sections that both have, such as `cluster`, are merged key by key. Deeper values are replaced
// whole, because half of a partition or of a delay distribution would be meaningless.
func merge(base, override *tree, isTopLevel bool) *tree {
	merged := &tree{kind: kindMapping, position: override.position}
	replaced := make(map[string]bool, len(override.entries))
	for _, e := range override.entries {
		if replaced[e.key] = true; isTopLevel && e.value.kind == kindMapping {
			if old := child(base, e.key); old != nil && old.kind == kindMapping {
				e = &entry{e.key, e.position, merge(old, e.value, false)}
			}
		}
		merged.entries = append(merged.entries, e)
	}
	for _, e := range base.entries {
		if !replaced[e.key] && !(isTopLevel && slices.Contains(scenarioKeys(), e.key)) {
			merged.entries = append(merged.entries, e)
		}
	}
	return merged
}

// Overlay returns a new map with the entries of all layers, such as parameters. Later layers win. The result is never nil.
func Overlay(layers ...map[string]string) map[string]string {
	all := map[string]string{}
	for _, layer := range layers {
		maps.Copy(all, layer)
	}
	return all
}
