package command

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"quorumlab/checker"
	"quorumlab/checker/explore"
	"quorumlab/checker/explore/world"
	"quorumlab/checker/linear"
	"quorumlab/checker/live"
	"quorumlab/checker/refine"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/hint"
	"quorumlab/protocols/recipes"
	"quorumlab/scenarios"
)

// inventory is what the lab offers. Its JSON form is that of `list --json`; what was not
// asked for is left out.
type inventory struct {
	Schema       int                 `json:"schema"`
	Protocols    []listedProtocol    `json:"protocols,omitempty"`
	Applications []listedApplication `json:"applications,omitempty"`
	Scenarios    []scenarios.Entry   `json:"scenarios,omitempty"`
	Models       []listedModel       `json:"models,omitempty"`
	Mutants      []listedMutant      `json:"mutants,omitempty"`
	Invariants   []listedInvariant   `json:"invariants,omitempty"`
	Rows         []scenarios.Row     `json:"rows,omitempty"`
}

type listedProtocol struct {
	Name    string `json:"name"`
	Summary string `json:"summary"`
	Links   string `json:"links"`
	// Learners: nodes need not all vote. Reconfigures: the voters can change.
	Learners     bool                  `json:"learners"`
	Reconfigures bool                  `json:"reconfigures"`
	Parameters   []protocols.Parameter `json:"parameters"`
	Invariants   []string              `json:"invariants"`
	Milestones   []string              `json:"milestones"`
}

type listedApplication struct {
	Name       string                `json:"name"`
	Summary    string                `json:"summary"`
	Parameters []protocols.Parameter `json:"parameters"`
}

// listedModel is a model of histories, for `linearize`, or of a system, for
// `check`; only the latter have parameters.
type listedModel struct {
	Name       string                `json:"name"`
	Summary    string                `json:"summary"`
	Verb       string                `json:"verb"`
	Parameters []protocols.Parameter `json:"parameters,omitempty"`
}

type listedMutant struct {
	Name     string `json:"name"`
	Error    string `json:"error"`
	Source   string `json:"source"`
	Property string `json:"property"`
	Protocol string `json:"protocol,omitempty"`
	Scenario string `json:"scenario"`
	Seeds    int    `json:"seeds"`
}

type listedInvariant struct {
	Name     string `json:"name"`
	Sentence string `json:"sentence"`
	Source   string `json:"source"`
	// Stages is nil for a whole-run property, as opposed to an invariant.
	Stages []listedStage `json:"stages,omitempty"`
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
	cmd := &cobra.Command{
		Use:   "list [" + strings.Join(kindsListed(), "|") + "]...",
		Short: "Show what there is, a line each",
		Long: "Show what there is, a line each. Rows are the systems and claims of the lecture notes that this\n" +
			"project started from, with the runs that demonstrate them and their expected verdicts: ✓ holds,\n" +
			"✗ is violated. Each run is shown as the command that plays it; step, sweep and check take it, too.",
		Example: "  quorumlab list\n" +
			"  quorumlab list protocols --json\n" +
			"  quorumlab list rows",
		ValidArgs: kindsListed(),
		Args: func(_ *cobra.Command, args []string) error {
			for _, arg := range args {
				if !slices.Contains(kindsListed(), arg) {
					return usage("", "no list of %q; %s", arg, hint.For(arg, kindsListed()))
				}
			}
			return nil
		},
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				args = kindsListed()
			}
			found, err := l.inventory(args)
			if err != nil {
				return internal(err)
			}
			var shown any = found
			if slices.Equal(args, []string{"rows"}) {
				shown = found.Rows // a table, for who goes through it run by run
			}
			l.show(shown, func() { found.print(l.out, l.paint) })
			return nil
		},
	}
	return l.withJSON(cmd)
}

func (l *lab) inventory(kinds []string) (*inventory, error) {
	found := &inventory{Schema: 1}
	for _, kind := range kinds {
		switch kind {
		case "protocols":
			found.Protocols = l.listProtocols()
		case "applications":
			for _, r := range recipes.All() {
				found.Applications = append(found.Applications, listedApplication{r.Name, r.Summary, append([]protocols.Parameter{}, r.Parameters...)})
			}
		case "scenarios":
			entries, err := l.Library()
			if err != nil {
				return nil, err
			}
			found.Scenarios = entries
		case "models":
			for _, m := range linear.Models() {
				found.Models = append(found.Models, listedModel{Name: m.Name, Summary: m.Summary, Verb: "linearize"})
			}
			entries, err := l.checked()
			if err != nil {
				return nil, err
			}
			for _, entry := range entries {
				found.Models = append(found.Models, listChecked(entry))
			}
		case "mutants":
			for _, m := range l.Catalog.Mutants() {
				found.Mutants = append(found.Mutants,
					listedMutant{m.Name, m.Error, m.Source, m.Property, m.Protocol, m.Scenario, m.Seeds})
			}
		case "invariants":
			for _, d := range slices.Concat(checker.All(l.promising()...), []checker.Description{refine.Description()}, scenarios.Properties()) {
				found.Invariants = append(found.Invariants, listedInvariant{d.Name, d.Sentence, d.Source, l.stages(d.Name)})
			}
		case "rows":
			rows, err := l.Rows()
			if err != nil {
				return nil, err
			}
			found.Rows = rows
		}
	}
	return found, nil
}

// promising returns all protocols, followed by an entry for the applications around them.
func (l *lab) promising() []protocols.Protocol {
	applications := protocols.Protocol{Name: "applications"}
	for _, r := range recipes.All() {
		applications.Invariants = append(applications.Invariants, r.Invariants...)
	}
	return append(slices.Clone(l.Catalog), applications)
}

// stages reports where an invariant is judged.
func (l *lab) stages(name string) (all []listedStage) {
	invariant := protocols.Invariant{Name: name}
	for _, p := range l.promising() {
		if at := protocols.Named(p.Invariants, name); at >= 0 {
			invariant = p.Invariants[at]
		}
	}
	if _, err := checker.Missing(invariant, checker.Lacks{}); err != nil { // it is no protocol's
		return []listedStage{{"run", true, ""}, {"check", true, ""}, {"torture", true, ""}}
	}
	for _, stage := range []struct {
		verb  string
		lacks checker.Lacks
		runs  func(protocol string) bool
	}{
		{"run", checker.Lacks{}, func(string) bool { return true }},
		{"check", world.Lacks(), func(string) bool { return true }},
		{"torture", live.Lacks(), l.tortures},
	} {
		why, _ := checker.Missing(invariant, stage.lacks)
		promise := func(p protocols.Protocol) bool { return p.Promises(name) }
		switch {
		case stage.verb == "check" && checker.AtEnd(invariant):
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
	return err == nil && p.Machine == nil && p.LabOnly == ""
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

func (l *lab) listProtocols() []listedProtocol {
	return mapped(l.Catalog, func(p protocols.Protocol) listedProtocol {
		return listedProtocol{
			Name: p.Name, Summary: p.Summary, Links: string(p.Links), Learners: p.Learners, Reconfigures: p.Reconfigures,
			Parameters: append([]protocols.Parameter{}, p.Parameters...),
			Invariants: mapped(p.Invariants, func(i protocols.Invariant) string { return i.Name }),
			Milestones: mapped(p.Milestones, protocols.Milestone.String),
		}
	})
}

func listChecked(entry explore.Entry) listedModel {
	listed := listedModel{Name: entry.Name, Summary: entry.Summary, Verb: "check"}
	for _, p := range entry.Parameters {
		help := p.Help
		if p.Choices == nil && !p.Free {
			help = fmt.Sprintf("%s (%d to %d)", p.Help, p.Min, p.Max)
		}
		listed.Parameters = append(listed.Parameters,
			protocols.Parameter{Name: p.Name, Default: p.Default, Help: help, Choices: p.Choices})
	}
	return listed
}

// modelText is what the list says of a model.
func modelText(m listedModel) string {
	text := m.Summary + " (" + m.Verb
	for _, p := range m.Parameters {
		text += fmt.Sprintf(" %s=%s", p.Name, p.Default)
	}
	return text + ")"
}

// print shows a section a kind.
func (i *inventory) print(w io.Writer, paint paint) {
	sections := 0
	heading := func(title string) {
		if sections++; sections > 1 {
			fmt.Fprintln(w)
		}
		fmt.Fprintln(w, paint.strong(title))
	}
	section := func(title string, rows [][2]string) {
		if len(rows) == 0 {
			return
		}
		heading(title)
		widest := 0
		for _, row := range rows {
			widest = max(widest, len(row[0]))
		}
		for _, row := range rows {
			fmt.Fprintf(w, "  %-*s  %s\n", widest, row[0], row[1])
		}
	}
	section("protocols", mapped(i.Protocols, func(p listedProtocol) [2]string { return [2]string{p.Name, p.Summary} }))
	section("applications", mapped(i.Applications, func(a listedApplication) [2]string { return [2]string{a.Name, a.Summary} }))
	section("scenarios", mapped(i.Scenarios, func(e scenarios.Entry) [2]string { return [2]string{e.Name, e.Title} }))
	section("models", mapped(i.Models, func(m listedModel) [2]string { return [2]string{m.Name, modelText(m)} }))
	section("mutants", mapped(i.Mutants, func(m listedMutant) [2]string {
		return [2]string{m.Name, fmt.Sprintf("%s\n    breaks %s in %s, within %s\n    from %s",
			m.Error, m.Property, m.Scenario, plural(m.Seeds, "seed"), m.Source)}
	}))
	section("invariants", mapped(i.Invariants, func(d listedInvariant) [2]string { return [2]string{d.Name, d.Sentence} }))
	section("where invariants are judged", mapped(i.Invariants, func(d listedInvariant) [2]string { return [2]string{d.Name, stagesText(d.Stages)} }))
	for at, r := range i.Rows {
		if at == 0 || r.Row != i.Rows[at-1].Row {
			heading(r.Row)
		}
		fmt.Fprintln(w, "  "+commandLine("run", r.Scenario, "--run", r.Run))
		paragraph(w, "      ", "      ", r.Lesson)
		for _, expected := range []verdict.Judgement{verdict.Violated, verdict.Holds} {
			names := slices.DeleteFunc(slices.Sorted(maps.Keys(r.Expected)), func(of string) bool { return r.Expected[of] != string(expected) })
			slices.SortStableFunc(names, func(a, b string) int { return slices.Index(r.Story, a) - slices.Index(r.Story, b) })
			if len(names) > 0 {
				paragraph(w, "      "+paint.judged(expected, ""), "        ", strings.Join(names, "; "))
			}
		}
	}
}
