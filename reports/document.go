package reports

import (
	"fmt"
	"slices"

	"quorumlab/checker/history"
)

// section is a part of a report. Markdown and HTML both render the same list of sections; each
// shows the fields that are set, in this order.
type section struct {
	Level       int // of the heading
	Title, Text string
	// Columns and Rows are a table; Note then says what the columns are.
	Columns []string
	Rows    [][]string
	Plot    *Plot
	Note    string
	Items   []string
	Code    string
	Links   []link
	// Class is violation, bug, ladder or detail; detail marks long tables omitted in print.
	Class string
}

type link struct{ Text, To string }

// sections returns the report in its language: the answer first, then the evidence, then the details.
func (r *Report) sections(plots []Plot) []section {
	all := []section{r.heading()}
	for _, bug := range r.Bugs {
		all = append(all, section{Text: "✗ Bug in the lab: " + bug + ".", Class: "bug"})
	}
	sentences := section{Level: 2, Title: "In one sentence"}
	why := []section{{Level: 2, Title: "Why"}}
	for i := range r.Rows {
		row := &r.Rows[i]
		sentences.Items = append(sentences.Items, fmt.Sprintf("%s (%s): %s", row.Title, row.PACELC.Label, row.Tradeoff))
		why = append(why, section{Level: 3, Title: row.Title, Text: row.About, Items: append([]string{row.PACELC.Label + ": " + row.PACELC.Why + "."}, row.Why...)})
	}
	all = append(all, r.headline(), section{Note: legend}, sentences)
	all = append(append(all, r.violations()...), why...)
	if len(plots) > 0 {
		all = append(all, section{Level: 2, Title: "Plots"})
	}
	for i, p := range plots {
		all = append(all, section{Level: 3, Title: p.Title, Plot: &plots[i], Note: p.Note})
	}
	all = append(all, r.ladder(), section{Level: 2, Title: "Phase by phase", Note: "These tables are not printed; report.html and report.md have them."})
	again := section{Level: 2, Title: "How to reproduce it", Text: "Version of the program: " + r.Code + ".", Code: r.Command}
	if !r.Recorded {
		again.Note = fmt.Sprintf("%d steps were simulated. The same seeds give the same bytes. Run the `quorumlab step` commands in the folder of this report.", r.Steps)
		again.Columns = []string{"row", "protocol", "parameters", "scenario"}
		for i := range r.Rows {
			again.Rows = append(again.Rows, []string{r.Rows[i].Title, r.Rows[i].Protocol, r.Rows[i].Parameters, r.Rows[i].File})
		}
	}
	for _, t := range r.tables() {
		t.Level, t.Class = 3, "detail"
		all = append(all, t)
	}
	all = append(all, again, section{Level: 2, Title: "Limits", Items: r.limits()})
	return all
}

const legend = "Signs: ✓ no run violates it; ✗ violated; ? not decided; – no figure, or not put to the test; [a–b] quartiles; n operations. " +
	"PACELC: under a Partition it keeps Availability or Consistency; Else it prefers low Latency or Consistency."

// violations lists each witness with its reason, and the page that opens at it.
func (r *Report) violations() (all []section) {
	for i := range r.Rows {
		for _, v := range r.Rows[i].Verdicts {
			w := v.Witness
			if w == nil {
				continue
			}
			not, nor := " is not ", ", nor "
			if slices.ContainsFunc(history.Levels(), func(l history.Level) bool { return l.Name == v.Model }) { // "is not read-uncommitted" would be praise
				not, nor = " violates the level ", ", and also "
			}
			if last := len(all) - 1; last >= 0 && w.Command != "" && all[last].Code == w.Command && all[last].Text == w.Words+"." { // one witness of several models
				all[last].Title += nor + v.Model
				continue
			}
			s := section{Level: 3, Title: "✗ " + r.Rows[i].Title + not + v.Model, Text: w.Words + ".", Code: w.Command, Class: "violation"}
			if s.Note = fmt.Sprintf("The evidence is %d operations.", len(w.Operations)); w.Replay != "" {
				s.Note = fmt.Sprintf("Phase %s, seed %d. ", w.Phase, w.Seed) + s.Note
				s.Links = append(s.Links, link{"Go to this moment", w.Replay})
			}
			if w.Command != "" {
				s.Note += " Run the command in the folder of this report."
			}
			if w.Page != "" {
				s.Links = append(s.Links, link{"porcupine's page of key " + w.Key, w.Page})
			}
			all = append(all, s)
		}
	}
	if len(all) == 0 {
		return nil
	}
	return append([]section{{Level: 2, Title: "Violations"}}, all...)
}

func (s *section) translate(say func(string) string) {
	s.Title, s.Text, s.Note = say(s.Title), say(s.Text), say(s.Note)
	for _, texts := range append([][]string{s.Items, s.Columns}, s.Rows...) {
		for i := range texts {
			texts[i] = say(texts[i])
		}
	}
	for i := range s.Links {
		s.Links[i].Text = say(s.Links[i].Text)
	}
}

func (r *Report) heading() section {
	if r.Recorded {
		return section{Level: 1, Title: "What recorded histories show", Note: "Recorded histories. What only an observer of all nodes would know (copies, faults, costs) is not known here."}
	}
	note := fmt.Sprintf("%d runs: each phase is run with the seeds %d to %d. Unless stated otherwise, a figure is the median of the runs.", r.Runs, r.Seeds.First, r.Seeds.Last)
	if r.Seeds.N == 1 {
		note = fmt.Sprintf("%d runs: each phase is run once, with seed %d.", r.Runs, r.Seeds.First)
	}
	if find(r.Rows, func(row *RowReport) bool { return len(row.Steady) > 0 }) != nil {
		note += " Without faults, each network delay is a phase of its own."
	}
	return section{Level: 1, Title: "What each protocol gives up under the same faults", Note: note}
}

// ladder is the table of verdicts.
func (r *Report) ladder() section {
	t := section{
		Level: 2, Class: "ladder",
		Title:   "The ladder of verdicts",
		Note:    "For all runs together, the strongest model first. ✓ means that no run violates it, which is not a proof (chances: operations, or statements that could have been untrue); each ✗ has a witness under Violations. Weaker models are judged on all keys except those of transfers.",
		Columns: []string{"protocol"},
	}
	for _, m := range r.Models {
		t.Columns, t.Items = append(t.Columns, m.Name), append(t.Items, m.Name+": "+m.Meaning)
	}
	for i := range r.Rows {
		cells := []string{r.Rows[i].Title}
		for _, v := range r.Rows[i].Verdicts {
			cells = append(cells, v.Verdict.Symbol()+" "+v.words())
		}
		t.Rows = append(t.Rows, cells)
	}
	return t
}

// limits says what the report cannot show.
func (r *Report) limits() []string {
	tested := total(r.Rows, func(row RowReport) int { return row.Verdicts[0].Tested })
	limits := []string{
		fmt.Sprintf("Finding no violation in %d operations does not prove that there is none: a ✓ says what was examined. For proofs within bounds use `quorumlab check`.", tested),
		fmt.Sprintf("A search stops after %d steps (linearizable) or %d (sequential), and the verdict is then unknown.", linearSteps, sequentialSteps),
	}
	if !r.Recorded {
		limits = append(limits,
			"Times are virtual: computation takes none, and disks take what the scenario says. They compare protocols with each other, not with machines.",
			"A client asks only the node next to it; one that could ask others would notice less of the partition.",
			"Quartiles show the spread over seeds, not the effect of other workloads or faults.")
	}
	return limits
}
