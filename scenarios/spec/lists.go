package spec

import (
	"slices"
	"strings"
)

// workload returns the value of a key of `workload`, nil if there is none.
func (d *decoder) workload(key string) *tree {
	if workload := child(d.document, "workload"); workload != nil {
		return child(workload, key)
	}
	return nil
}

// checkLists checks that nothing but transactions touches a list, and that each
// of its elements is appended once: else nobody could tell who appended it.
// Script is still in the order of the document.
func (d *decoder) checkLists() {
	lists := map[string]bool{} // by key: whether elements are drawn
	for _, o := range d.run.Script {
		for _, step := range o.Lists {
			lists[step.Key] = false
		}
	}
	for _, g := range d.run.Random {
		if slices.ContainsFunc(g.Mix, func(w Weight) bool { return w.Kind == Transaction }) {
			for _, key := range g.Keys {
				lists[key] = true
			}
		}
	}
	if len(lists) == 0 {
		return
	}
	d.onlyTransactions(lists)
	appended := map[ListStep]bool{}
	for i, o := range d.run.Script {
		for k, step := range o.Lists {
			if step.Element == "" {
				continue
			}
			where := child(d.workload("script").items[i], "transaction").items[k].at("element")
			switch {
			case appended[step]:
				d.fail(where, quote(step.Element)+" a second time in "+quote(step.Key), "each element of a list once", "")
			case lists[step.Key] && strings.Contains(step.Element, "."):
				d.fail(where, quote(step.Element)+" in a list of random transactions", "an element without a dot", "random elements look like 1.0.1")
			}
			appended[step] = true
		}
	}
}

// onlyTransactions checks that lists have no initial value, and that no other
// operation touches them.
func (d *decoder) onlyTransactions(lists map[string]bool) {
	const alone = "a key that only transactions touch"
	isList := func(key string) bool { _, is := lists[key]; return is }
	if initial := child(d.document, "initial"); initial != nil {
		for _, e := range initial.entries {
			if isList(e.key) {
				d.fail(e.place, "a value for "+quote(e.key)+", which transactions append to", "no value: a list is empty at the start", "")
			}
		}
	}
	for i, o := range d.run.Script {
		if o.Kind == Transaction {
			continue
		}
		touched := child(d.workload("script").items[i], string(o.Kind))
		if isList(o.Key) {
			d.fail(touched.at("from"), quote(o.Key)+", which transactions append to", alone, "")
		}
		if o.Kind == Transfer && isList(o.To) {
			d.fail(touched.at("to"), quote(o.To)+", which transactions append to", alone, "")
		}
	}
	for i, g := range d.run.Random {
		others := slices.ContainsFunc(g.Mix, func(w Weight) bool { return w.Kind != Transaction })
		if at := slices.IndexFunc(g.Keys, isList); others && at >= 0 {
			where := d.items(d.workload("random"), true)[i].place
			d.fail(where, "other operations on "+quote(g.Keys[at])+", which transactions append to", alone, "give them a generator and `keys` of their own")
		}
	}
}
