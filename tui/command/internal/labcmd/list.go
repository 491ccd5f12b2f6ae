package labcmd

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"quorumlab/checker/explore/modeldef"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/history"
	"quorumlab/checker/invariant"
	"quorumlab/checker/property"
	"quorumlab/checker/recorded"
	"quorumlab/checker/refine"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/hint"
	"quorumlab/protocols/recipes"
	"quorumlab/scenarios/course"
	"quorumlab/scenarios/runner"
	"quorumlab/sim/render"
	"quorumlab/tui/command/internal/cli"
)

// listed is an entry of a list: its line for people, and its JSON form.
type listed struct {
	name, text string
	json       any
}

// listedStage says whether an invariant is judged in a verb's runs, or why not.
type listedStage struct {
	Verb   string `json:"verb"`
	Judged bool   `json:"judged"`
	Why    string `json:"why,omitempty"`
}

// kindsListed are the arguments of `list`, in the order of its output.
func kindsListed() []string {
	return []string{"protocols", "applications", "scenarios", "models", "mutants", "invariants", "rows"}
}

// newList makes `list`: what the lab offers, one per line.
func newList(l *lab) *cobra.Command {
	return l.WithJSONFlag(&cobra.Command{
		Use:   "list [" + strings.Join(kindsListed(), "|") + "]...",
		Short: "Show what there is, a line each",
		Long: "Show what there is, a line each. Rows are the systems and claims of the lecture notes that this\n" +
			"project started from, with the runs that demonstrate them and their expected verdicts: ✓ holds,\n" +
			"✗ is violated. Each run is shown as the command that plays it; step, sweep and check take it, too.\n" +
			"With --json, rows alone are printed as an array.",
		Example: "  quorumlab list\n" +
			"  quorumlab list protocols --json\n" +
			"  quorumlab list rows",
		ValidArgs: kindsListed(),
		Args: func(_ *cobra.Command, args []string) error {
			for _, arg := range args {
				if !slices.Contains(kindsListed(), arg) {
					return cli.UsageError("", "no list of %q; %s", arg, hint.For(arg, kindsListed()))
				}
			}
			return nil
		},
		RunE: func(_ *cobra.Command, args []string) error { return l.list(args) },
	})
}

// list prints the lists of some kinds; of all, if none is named.
func (l *lab) list(kinds []string) error {
	all, sections := cli.JSONObject{"schema": 1}, []string{}
	for _, kind := range kindsListed() {
		if len(kinds) > 0 && !slices.Contains(kinds, kind) {
			continue
		}
		entries, err := l.entries(kind)
		if err != nil {
			return cli.InternalError(err)
		}
		all[kind] = cli.Map(entries, func(e listed) any { return e.json })
		sections = append(sections, l.sections(kind, entries)...)
	}
	var shown any = all
	if slices.Equal(kinds, []string{"rows"}) {
		shown = all["rows"] // a table, for who goes through it run by run
	}
	l.PrintResult(shown, func() { fmt.Fprint(l.Out, strings.Join(sections, "\n")) })
	return nil
}

// entries returns what there is of a kind.
func (l *lab) entries(kind string) ([]listed, error) {
	switch kind {
	case "protocols":
		return cli.Map(l.Catalog, func(p protocols.Protocol) listed {
			return listed{p.Name, p.Summary, cli.JSONObject{
				"name": p.Name, "summary": p.Summary, "links": p.Links, "learners": p.SupportsLearners, "reconfigures": p.SupportsReconfigure,
				"parameters": append([]protocols.Parameter{}, p.Parameters...),
				"invariants": cli.Map(p.Lab.Invariants, func(i protocols.Invariant) string { return i.Name }),
				"milestones": cli.Map(p.Lab.Milestones, protocols.Milestone.String),
			}}
		}), nil
	case "applications":
		return cli.Map(recipes.All(), func(r recipes.Recipe) listed {
			return listed{r.Name, r.Summary, cli.JSONObject{"name": r.Name, "summary": r.Summary, "parameters": append([]protocols.Parameter{}, r.Parameters...)}}
		}), nil
	case "scenarios":
		library, err := l.Library()
		return cli.Map(library, func(e runner.LibraryEntry) listed { return listed{e.Name, e.Title, e} }), err
	case "models":
		checked, err := l.allModels()
		return append(cli.Map(history.Models(), func(m history.Model) listed {
			return listed{m.Name, m.Summary + " (linearize)", cli.JSONObject{"name": m.Name, "summary": m.Summary, "verb": "linearize"}}
		}), cli.Map(checked, listChecked)...), err
	case "mutants":
		return cli.Map(l.Catalog.Mutants(), func(m protocols.Mutant) listed {
			text := fmt.Sprintf("%s\n    breaks %s in %s, within %s\n    from %s", m.Bug, m.Property, m.Scenario, cli.Plural(m.Seeds, "seed"), m.Source)
			form := cli.JSONObject{"name": m.Name, "error": m.Bug, "source": m.Source, "property": m.Property, "scenario": m.Scenario, "seeds": m.Seeds}
			if m.Protocol != "" { // else it fits any
				form["protocol"] = m.Protocol
			}
			return listed{m.Name, text, form}
		}), nil
	case "invariants":
		all := slices.Concat(invariant.All(l.promising()...), []invariant.Description{refine.Description()}, property.All())
		return cli.Map(all, func(d invariant.Description) listed {
			form := cli.JSONObject{"name": d.Name, "sentence": d.Statement, "source": d.Source}
			if stages := l.stages(d.Name); stages != nil { // else it is a property of whole runs
				form["stages"] = stages
			}
			return listed{d.Name, d.Statement, form}
		}), nil
	}
	rows, err := course.Rows(l.Lab)
	return cli.Map(rows, func(r course.Row) listed { return listed{r.Topic, l.rowText(r), r} }), err
}

func listChecked(entry modeldef.Definition) listed {
	text, parameters := entry.Summary+" (check", []protocols.Parameter{}
	for _, p := range entry.Parameters {
		if p.Choices == nil && !p.IsFreeForm {
			p.Help += fmt.Sprintf(" (%d to %d)", p.Min, p.Max)
		}
		text += " " + p.Name + "=" + p.Default
		parameters = append(parameters, protocols.Parameter{Name: p.Name, Default: p.Default, Help: p.Help, Choices: p.Choices})
	}
	return listed{entry.Name, text + ")", cli.JSONObject{"name": entry.Name, "summary": entry.Summary, "verb": "check", "parameters": parameters}}
}

// rowText shows a run of a row: its command, its lesson, and the verdicts that it expects.
func (l *lab) rowText(r course.Row) string {
	var w strings.Builder
	fmt.Fprintln(&w, "  "+cli.CommandLine("run", r.Scenario, "--run", r.Run))
	cli.PrintParagraph(&w, "      ", "      ", r.Lesson)
	for _, expected := range []verdict.Status{verdict.Violated, verdict.Holds} {
		names := slices.DeleteFunc(slices.Sorted(maps.Keys(r.Expected)), func(of string) bool { return r.Expected[of] != string(expected) })
		slices.SortStableFunc(names, func(a, b string) int { return slices.Index(r.Conditions, a) - slices.Index(r.Conditions, b) })
		if len(names) > 0 {
			cli.PrintParagraph(&w, "      "+l.Paint.ForStatus(expected, ""), "        ", strings.Join(cli.Map(names, func(of string) string { return cmp.Or(render.English(r.Labels[of]), of) }), "; "))
		}
	}
	return w.String()
}

// sections shows the entries of a kind below its title. Each row has a section of its own.
func (l *lab) sections(kind string, entries []listed) (all []string) {
	table := func(title string, text func(listed) string) string {
		lines, widest := l.Paint.Strong(title)+"\n", slices.Max(cli.Map(entries, func(e listed) int { return len(e.name) }))
		for _, e := range entries {
			lines += fmt.Sprintf("  %-*s  %s\n", widest, e.name, text(e))
		}
		return lines
	}
	if kind != "rows" {
		if all = append(all, table(kind, func(e listed) string { return e.text })); kind == "invariants" {
			all = append(all, table("where invariants are judged", func(e listed) string { return stagesText(l.stages(e.name)) }))
		}
		return all
	}
	for i, e := range entries {
		if i == 0 || e.name != entries[i-1].name {
			all = append(all, l.Paint.Strong(e.name)+"\n")
		}
		all[len(all)-1] += e.text
	}
	return all
}

// promising returns all protocols, followed by an entry for the applications around them.
func (l *lab) promising() []protocols.Protocol {
	applications := protocols.Protocol{Name: "applications"}
	for _, r := range recipes.All() {
		applications.Lab.Invariants = append(applications.Lab.Invariants, r.Invariants...)
	}
	return append(slices.Clone(l.Catalog), applications)
}

// stages reports where an invariant is judged.
func (l *lab) stages(name string) (all []listedStage) {
	property := protocols.Invariant{Name: name}
	for _, p := range l.promising() {
		if at := protocols.IndexOfInvariant(p.Lab.Invariants, name); at >= 0 {
			property = p.Lab.Invariants[at]
		}
	}
	if _, err := invariant.WhyUnknown(property, invariant.MissingEvidence{}); err != nil { // it is no protocol's
		return []listedStage{{"run", true, ""}, {"check", true, ""}, {"torture", true, ""}}
	}
	for _, stage := range []struct {
		verb  string
		lacks invariant.MissingEvidence
		runs  func(protocol string) bool
	}{
		{"run", invariant.MissingEvidence{}, func(string) bool { return true }},
		{"check", nodes.MissingEvidence(), func(string) bool { return true }},
		{"torture", recorded.MissingEvidence(), l.tortures},
	} {
		reason, _ := invariant.WhyUnknown(property, stage.lacks)
		why := render.English(reason)
		promise := func(p protocols.Protocol) bool { return p.HasInvariant(name) }
		switch {
		case stage.verb == "check" && invariant.IsCheckedAtEnd(property):
			why = "" // it is judged on endings
		case !slices.ContainsFunc(l.promising(), promise):
			why = "no protocol has it yet"
		case !slices.ContainsFunc(l.promising(), func(p protocols.Protocol) bool { return promise(p) && stage.runs(p.Name) }):
			why = "no protocol that runs there has it"
		}
		all = append(all, listedStage{stage.verb, why == "", why})
	}
	return all
}

// tortures reports whether torture judges a protocol's invariants. The coordination service's invariants
// concern what applications note, and torture replaces those with clients that note nothing.
func (l *lab) tortures(protocol string) bool {
	p, err := l.Catalog.Lookup(protocol)
	return err == nil && p.NewMachine == nil && p.LabOnly == ""
}

// stagesText is a row of the table of all invariants and stages.
func stagesText(stages []listedStage) string {
	var marks, reasons []string
	before := ""
	for _, s := range stages {
		if s.Judged {
			marks = append(marks, s.Verb+" ✓")
			continue
		}
		marks = append(marks, s.Verb+" –")
		if s.Why != before {
			reasons = append(reasons, s.Verb+": "+s.Why)
		}
		before = s.Why
	}
	return strings.Join(append(marks, reasons...), "  ")
}
