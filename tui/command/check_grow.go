package command

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"

	"quorumlab/checker/explore"
	"quorumlab/checker/verdict"
)

// growReport is the JSON form of `check --grow`.
type growReport struct {
	Schema     int               `json:"schema"`
	Model      string            `json:"model"`
	Parameters map[string]string `json:"parameters"` // but for those that grow
	Mutant     string            `json:"mutant,omitempty"`
	Workers    int               `json:"workers"`
	Grown      []*explore.Growth `json:"grown"`
}

// growing is a parameter that takes one value after the other.
type growing struct {
	name   string
	values []string
}

// growMost is how many values a range may have.
const growMost = 100

// growings reads --grow: parameters with ranges or lists, as crashes=0..2.
func growings(flags []string) ([]growing, error) {
	var all []growing
	for _, text := range flags {
		name, values, ok := strings.Cut(text, "=")
		if !ok || name == "" || values == "" {
			return nil, usage("for example --grow crashes=0..2 or --grow disks=prompt,any", "--grow %q: expected parameter=values", text)
		}
		first, last, ranges := strings.Cut(values, "..")
		if !ranges {
			all = append(all, growing{name, strings.Split(values, ",")})
			continue
		}
		from, err := strconv.Atoi(first)
		to, err2 := strconv.Atoi(last)
		if err != nil || err2 != nil || from > to || to-from >= growMost {
			return nil, usage("for example --grow crashes=0..2", "--grow %q: expected a range of whole numbers, lowest first, of up to %d", text, growMost)
		}
		g := growing{name: name}
		for n := from; n <= to; n++ {
			g.values = append(g.values, strconv.Itoa(n))
		}
		all = append(all, g)
	}
	return all, nil
}

// combined returns all combinations of values, the first parameter slowest.
func combined(all []growing) []map[string]string {
	sets := []map[string]string{{}}
	for _, g := range all {
		var longer []map[string]string
		for _, set := range sets {
			for _, value := range g.values {
				next := maps.Clone(set)
				next[g.name] = value
				longer = append(longer, next)
			}
		}
		sets = longer
	}
	return sets
}

// grow does `check MODEL --grow`.
func (l *lab) grow(ctx context.Context, name string, flags checkFlags) error {
	all, err := growings(flags.grow)
	if err != nil {
		return err
	}
	entry, run, set, err := flags.subject(l, name)
	if err != nil {
		return err
	}
	if err := checkGrown(entry, all, set); err != nil {
		return err
	}
	options, err := flags.options(run != nil)
	if err != nil {
		return err
	}
	report := growReport{Schema: 1, Model: name, Mutant: flags.mutant, Workers: flags.workers, Grown: []*explore.Growth{}}
	if run != nil {
		flags.run = run.Name // what was said of it is said
	}
	stopped := l.growAll(ctx, all, flags, options, &report)
	if stopped != nil && (ctx.Err() == nil || len(report.Grown) == 0) {
		return stopped
	}
	l.show(flags.json, report, func() { l.printGrowth(all, &report) })
	var judged []verdict.Judgement
	for _, g := range report.Grown {
		switch {
		case len(g.Broken) > 0:
			judged = append(judged, verdict.Violated)
		case !g.Complete:
			judged = append(judged, verdict.Unknown)
		}
	}
	return cmp.Or(stopped, finished(worst(judged))) // of an interruption what is known is printed
}

// growAll explores each combination of values in turn, with each reduction.
func (l *lab) growAll(ctx context.Context, all []growing, flags checkFlags, options explore.Options, report *growReport) error {
	line := newProgress(l.streams)
	defer line.clear()
	sets := flags.sets
	for _, grown := range combined(all) {
		flags.sets = slices.Clone(sets)
		for parameter, value := range grown {
			flags.sets = append(flags.sets, parameter+"="+value)
		}
		entry, _, set, err := flags.subject(l, report.Model) // what is around a scenario depends on them
		if err != nil {
			return err
		}
		for _, by := range explore.Reductions() {
			line.show("%s %s, %s", report.Model, told(all, grown), by.Name)
			model, values, err := entry.Make(set)
			if err != nil {
				return wrongModel("--grow", err)
			}
			g, err := explore.Grow(ctx, model, by, options)
			if err != nil {
				return cmp.Or(ctx.Err(), usage("", "%s: %v", report.Model, err))
			}
			if g == nil {
				continue
			}
			g.Parameters = grown
			report.Grown = append(report.Grown, g)
			maps.DeleteFunc(values, func(name, _ string) bool { _, grows := grown[name]; return grows })
			report.Parameters = values
		}
	}
	return nil
}

// told names the values of the parameters that grow, in the order of the flags.
func told(all []growing, set map[string]string) string {
	var words []string
	for _, g := range all {
		words = append(words, g.name+"="+set[g.name])
	}
	return strings.Join(words, " ")
}

func (l *lab) printGrowth(all []growing, report *growReport) {
	fmt.Fprintf(l.out, "%s: %s\n", l.paint.strong(report.Model), settings(report.Parameters))
	w := tabwriter.NewWriter(l.out, 0, 0, 2, ' ', 0)
	for _, g := range all {
		fmt.Fprintf(w, "%s\t", g.name)
	}
	fmt.Fprintln(w, "reductions\tstates\tgenerated\tdepth\ttime\t")
	for _, g := range report.Grown {
		for _, grows := range all {
			fmt.Fprintf(w, "%s\t", g.Parameters[grows.name])
		}
		rest := ""
		if !g.Complete {
			rest = "bound reached: " + string(g.Bound)
		}
		if len(g.Broken) > 0 {
			rest = strings.Join(append(strings.Fields(rest), "broken: "+strings.Join(g.Broken, ", ")), "; ")
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%d\t%s\t%s\n", g.Reductions, grouped(g.Distinct), grouped(g.Generated), g.Depth, brief(g.Seconds), rest)
	}
	w.Flush()
}

// checkGrown validates the growing parameters before anything is explored.
func checkGrown(entry *explore.Entry, all []growing, set map[string]string) error {
	grown := map[string]bool{}
	for _, g := range all {
		if _, fixed := set[g.name]; fixed || grown[g.name] {
			return usage("a parameter either has one value or grows", "--grow %s=%s: %s is given twice", g.name, strings.Join(g.values, ","), g.name)
		}
		grown[g.name] = true
		for _, value := range g.values {
			if err := entry.Check(map[string]string{g.name: value}); err != nil {
				return wrongModel("--grow", err)
			}
		}
	}
	for _, values := range combined(all) {
		where := "--grow " + told(all, values) + ":"
		maps.Copy(values, set)
		if _, _, err := entry.Make(values); err != nil {
			return wrongModel(where, err)
		}
	}
	return nil
}
