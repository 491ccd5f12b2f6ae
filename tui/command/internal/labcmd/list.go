package labcmd

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"quorumlab/checker/explore"
	"quorumlab/checker/history"
	"quorumlab/checker/invariant"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/recipes"
	"quorumlab/protocols/support/hint"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/library"
	"quorumlab/sim/render"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
)

// listEntry is one item, such as a protocol or a scenario, in the output of the command `list`.
type listEntry struct {
	name string
	text string // The description that follows the name in the text output.
	json any    // The value that stands for the item in the JSON output.
}

// invariantSupport says whether one subcommand, such as `run` or `check`, can check a given
// invariant, and if not, why.
type invariantSupport struct {
	Command string `json:"command"`
	Checked bool   `json:"checked"`
	// Reason says why the command cannot check the invariant.
	Reason string `json:"reason,omitempty"`
}

// listKinds returns the kinds of built-in item that the command `list` can show, such as
// "protocols" and "scenarios", in the order of its output.
func listKinds() []string {
	return []string{"protocols", "applications", "scenarios", "models", "mutants", "invariants", "rows"}
}

// newList returns the command `list`, which prints the built-in protocols, scenarios and so on.
func newList(l *lab) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "list [" + strings.Join(listKinds(), "|") + "]...",
		Short: "List the protocols, scenarios, models, mutants and invariants",
		Long: "List prints the named lists, or all of them:\n\n" +
			"  protocols     the protocols that a scenario can run\n" +
			"  applications  clients of the coordination service, such as locks and job schedulers\n" +
			"  scenarios     the built-in scenarios, for run, step, sweep and check\n" +
			"  models        the models for linearize and for check\n" +
			"  mutants       known bugs that --mutant plants in a protocol, to test the checks\n" +
			"  invariants    the properties that are checked, and which commands check them\n" +
			"  rows          the topics of the course, each with the runs that demonstrate it and their\n" +
			"                expected verdicts (✓ holds, ✗ violated); with --json, an array",
		Example: "  quorumlab list\n" +
			"  quorumlab list protocols --json\n" +
			"  quorumlab list rows",
		ValidArgs: listKinds(),
		Args: func(_ *cobra.Command, args []string) error {
			for _, arg := range args {
				if !slices.Contains(listKinds(), arg) {
					return cli.UsageError("", "no list of %q; %s", arg, hint.For(arg, listKinds()))
				}
			}
			return nil
		},
		RunE: func(_ *cobra.Command, args []string) error { return l.list(args) },
	}
	l.AddLanguageFlag(cmd)
	return l.WithJSONFlag(cmd)
}

// list prints the built-in items of the given kinds, such as "protocols" or "scenarios", or of all
// kinds if none is given.
func (l *lab) list(kinds []string) error {
	all, sections := cli.JSONObject{"schema": 1}, []string{}
	for _, kind := range listKinds() {
		if len(kinds) > 0 && !slices.Contains(kinds, kind) {
			continue
		}
		entries, err := l.listEntries(kind)
		if err != nil {
			return cli.InternalError(err)
		}
		all[kind] = cli.Map(entries, func(e listEntry) any { return e.json })
		sections = append(sections, l.formatSections(kind, entries)...)
	}
	var shown any = all
	if slices.Equal(kinds, []string{"rows"}) {
		shown = all["rows"] // A plain array is easier to loop over in a script.
	}
	l.PrintResult(shown, func() { fmt.Fprint(l.Out, strings.Join(sections, "\n")) })
	return nil
}

// listEntries returns the items that the command `list` shows for one kind, such as "protocols" or
// "scenarios".
func (l *lab) listEntries(kind string) ([]listEntry, error) {
	switch kind {
	case "protocols":
		return cli.Map(l.Catalog.Protocols, func(p protocols.Protocol) listEntry {
			return listEntry{p.Name, p.Summary, cli.JSONObject{
				"name": p.Name, "summary": p.Summary, "links": p.Links, "learners": p.SupportsLearners, "reconfigures": p.SupportsReconfigure,
				"parameters": append([]protocols.Parameter{}, p.Parameters...),
				"invariants": cli.Map(p.Lab.Invariants, func(i protocols.Invariant) string { return i.Name }),
				"milestones": cli.Map(p.Lab.Milestones, protocols.Milestone.String),
			}}
		}), nil
	case "applications":
		return cli.Map(recipes.All(), func(r recipes.Recipe) listEntry {
			return listEntry{r.Name, r.Summary, cli.JSONObject{"name": r.Name, "summary": r.Summary, "parameters": append([]protocols.Parameter{}, r.Parameters...)}}
		}), nil
	case "scenarios":
		return l.scenarioEntries()
	case "models":
		checked, err := l.allModels()
		return append(cli.Map(history.Models(), func(m history.Model) listEntry {
			return listEntry{m.Name, m.Summary + " (linearize)", cli.JSONObject{"name": m.Name, "summary": m.Summary, "command": "linearize"}}
		}), cli.Map(checked, modelEntry)...), err
	case "mutants":
		return cli.Map(l.Catalog.Mutants(), func(m protocols.Mutant) listEntry {
			text := fmt.Sprintf("%s\n    violates %s in the scenario %s within %s\n    source: %s", m.Bug, m.Property, m.Scenario, cli.Plural(m.Seeds, "seed"), m.Source)
			form := cli.JSONObject{"name": m.Name, "bug": m.Bug, "source": m.Source, "property": m.Property, "scenario": m.Scenario, "seeds": m.Seeds}
			if m.Protocol != "" { // A mutant without a protocol fits all of them.
				form["protocol"] = m.Protocol
			}
			return listEntry{m.Name, text, form}
		}), nil
	case "invariants":
		return cli.Map(builtin.Invariants(l.Runner), func(d invariant.Description) listEntry {
			form := cli.JSONObject{"name": d.Name, "statement": d.Statement, "source": d.Source}
			form["commands"] = l.commandsChecking(d.Name, render.English)
			return listEntry{d.Name, d.Statement, form}
		}), nil
	}
	rows, err := builtin.Rows(l.Lab)
	return cli.Map(rows, func(r builtin.Row) listEntry { return listEntry{r.Topic, l.rowText(r), r} }), err
}

// scenarioEntries returns the items that the command `list` shows for the built-in scenarios. The
// titles in the text output are in the language of --lang.
func (l *lab) scenarioEntries() (entries []listEntry, err error) {
	all, err := l.Library()
	if err != nil {
		return nil, err
	}
	for _, e := range all {
		title, err := library.TranslateTitle(e.Name, e.Title, l.Lang)
		if err != nil {
			return nil, err
		}
		entries = append(entries, listEntry{e.Name, title, e})
	}
	return entries, nil
}

// modelEntry returns the item that the command `list` shows for one of the model checker's models,
// with the defaults of its parameters.
func modelEntry(entry explore.Definition) listEntry {
	text, parameters := entry.Summary+" (check", []protocols.Parameter{}
	for _, p := range entry.Parameters {
		if p.Choices == nil && !p.IsFreeForm {
			p.Help += fmt.Sprintf(" (%d to %d)", p.Min, p.Max)
		}
		text += " " + p.Name + "=" + p.Default
		parameters = append(parameters, protocols.Parameter{Name: p.Name, Default: p.Default, Help: p.Help, Choices: p.Choices})
	}
	return listEntry{entry.Name, text + ")", cli.JSONObject{"name": entry.Name, "summary": entry.Summary, "command": "check", "parameters": parameters}}
}

// rowText formats one demonstration from the built-in course on distributed systems, for the
// command `list`. A demonstration is a simulated run of a scenario. The text gives its command
// line, what it teaches, and which properties should hold or be violated.
func (l *lab) rowText(r builtin.Row) string {
	var w strings.Builder
	fmt.Fprintln(&w, "  "+cli.CommandLine("run", r.Scenario, "--run", r.Run))
	labcli.PrintParagraph(&w, "      ", "      ", r.Lesson)
	for _, expected := range []verdict.Status{verdict.Violated, verdict.Holds} {
		names := slices.DeleteFunc(slices.Sorted(maps.Keys(r.Expected)), func(of string) bool { return r.Expected[of] != string(expected) })
		slices.SortStableFunc(names, func(a, b string) int { return slices.Index(r.Conditions, a) - slices.Index(r.Conditions, b) })
		if len(names) > 0 {
			labcli.PrintParagraph(&w, "      "+l.Paint.ForStatus(expected, ""), "        ", strings.Join(cli.Map(names, func(of string) string { return cmp.Or(l.Text(r.Labels[of]), of) }), "; "))
		}
	}
	return w.String()
}

// formatSections formats the output of the command `list` for one kind of item, such as
// "protocols", as titled sections. Most kinds have one section. The kind "invariants" has a second,
// which says which subcommands can check each invariant. The kind "rows", which lists the scenarios
// of the built-in tutorial by the topic that they demonstrate, has one section for each topic.
func (l *lab) formatSections(kind string, entries []listEntry) (all []string) {
	table := func(title string, text func(listEntry) string) string {
		lines, widest := l.Paint.Strong(title)+"\n", slices.Max(cli.Map(entries, func(e listEntry) int { return len(e.name) }))
		for _, e := range entries {
			lines += fmt.Sprintf("  %-*s  %s\n", widest, e.name, text(e))
		}
		return lines
	}
	if kind != "rows" {
		if all = append(all, table(kind, func(e listEntry) string { return e.text })); kind == "invariants" {
			all = append(all, table("which commands check each invariant", func(e listEntry) string { return formatSupport(l.commandsChecking(e.name, l.Text)) }))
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

// commandsChecking returns whether the named invariant can be checked by each of the commands `run`
// (simulation), `check` (model checking) and `torture` (real processes). toText renders the reasons.
func (l *lab) commandsChecking(name string, toText func(i18n.Message) string) []invariantSupport {
	why := builtin.WhyUnchecked(l.Runner, name)
	entry := func(command string, reason i18n.Message) invariantSupport {
		return invariantSupport{command, reason.IsZero(), toText(reason)}
	}
	return []invariantSupport{entry("run", why.Simulator), entry("check", why.ModelChecker), entry("torture", why.RealCluster)}
}

// formatSupport returns one line that shows which commands can (✓) and cannot (–) check an
// invariant, followed by the reasons why not.
func formatSupport(commands []invariantSupport) string {
	var marks, reasons []string
	previous := ""
	for _, s := range commands {
		if s.Checked {
			marks = append(marks, s.Command+" ✓")
			continue
		}
		marks = append(marks, s.Command+" –")
		if s.Reason != previous {
			reasons = append(reasons, s.Command+": "+s.Reason)
		}
		previous = s.Reason
	}
	return strings.Join(append(marks, reasons...), "  ")
}
