package reports

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/property"
	"quorumlab/checker/record"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/reports/site"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render"
)

// CreateFunc creates one file of a report and calls write to fill it. The name is relative to the
// report's folder, and uses forward slashes.
type CreateFunc func(name string, write func(io.Writer) error) error

// Write writes all files of the report r, which Summarize must have made from m. Besides the pages
// and plots, each simulated protocol configuration gets a folder with its scenario, a client
// history and the files of its counterexamples. Write simulates some runs again to produce those
// files, and records their paths in r.
func (m *Measurements) Write(ctx context.Context, lab *scenarios.Lab, r *Report, create CreateFunc) error {
	return m.write(ctx, lab, r, create, true)
}

// WritePages is like Write, for a web site. Each row gets only its scenario and one replay.
func (m *Measurements) WritePages(ctx context.Context, lab *scenarios.Lab, r *Report, create CreateFunc) error {
	return m.write(ctx, lab, r, create, false)
}

func (m *Measurements) write(ctx context.Context, lab *scenarios.Lab, r *Report, create CreateFunc, withEvidence bool) error {
	for i := range r.Rows {
		if m.rows[i].Scenario == nil {
			continue
		}
		w := rowWriter{
			lab: lab, row: &m.rows[i], lang: r.Lang, create: create, withEvidence: withEvidence,
			runs: map[string]*repeatedRun{}, replayPages: map[string]string{},
		}
		err := w.writeFolder(ctx, &r.Rows[i], m.seeds[0])
		if err == nil {
			err = errors.Join(m.writeReplay(ctx, &w, r.questionOf(&r.Rows[i]), &r.Rows[i]), w.writeOutcomes(ctx, &r.Rows[i]), w.writeMisses(ctx, &r.Rows[i]))
		}
		if err != nil {
			return fmt.Errorf("%s: %w", m.rows[i].ID, err)
		}
	}
	plots := r.drawPlots()
	sections := r.sections(plots)
	files := map[string]func(io.Writer) error{
		"report.md":   func(w io.Writer) error { return r.writeMarkdown(w, sections) },
		"report.html": func(w io.Writer) error { return r.writePage(w, sections) },
		"junit.xml":   r.writeJUnit,
		"report.json": func(w io.Writer) error { return render.WriteJSON(w, r) },
	}
	for _, p := range plots {
		files[p.File] = textWriter(string(p.Chart.Draw(r.translate(p.Title))))
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if err := create(name, files[name]); err != nil {
			return err
		}
	}
	return nil
}

// textWriter returns a function that writes the given text, for use with a CreateFunc.
func textWriter(text string) func(io.Writer) error {
	return func(w io.Writer) error {
		_, err := io.WriteString(w, text)
		return err
	}
}

// rowWriter writes the subfolder of a report that holds the evidence for one protocol
// configuration: its scenario, a client history, and the traces and pages of its counterexamples.
type rowWriter struct {
	lab    *scenarios.Lab
	row    *Row
	lang   string
	create CreateFunc
	// withEvidence is true if all counterexamples are written, with traces and histories.
	withEvidence bool
	// runs caches the runs that were simulated again, by the result of pathPrefix.
	// One run may violate several consistency models.
	runs map[string]*repeatedRun
	// replayPages holds the paths of the HTML pages written so far that replay a counterexample. It
	// is keyed by the run's trace and the explanation of the violation, so that consistency models
	// with the same counterexample share one page.
	replayPages map[string]string
}

// repeatedRun is a run in the form that the stepper needs, and its definition.
type repeatedRun struct {
	*stepper.Tree
	stream *streamedRun
}

// writeFolder writes the scenario of one design, its counterexamples, and the history of one run. That is the run with the
// first counterexample or, if there is none, the main phase with the seed firstSeed. It records the paths in report.
func (w *rowWriter) writeFolder(ctx context.Context, report *RowReport, firstSeed uint64) error {
	report.ScenarioFile = path.Join(w.row.ID, "scenario.yaml")
	if err := w.create(report.ScenarioFile, textWriter(w.row.Scenario.Text)); err != nil {
		return err
	}
	shown := &Counterexample{Seed: firstSeed, phase: find(w.row.Phases, func(p *Phase) bool { return p.Name == report.mainPhase().Name })}
	for _, v := range report.Verdicts {
		if v.Counterexample == nil || len(w.runs) > 0 && !w.withEvidence {
			continue
		}
		if len(w.runs) == 0 {
			shown = v.Counterexample
		}
		if err := w.writeCounterexample(ctx, v.Model, v.Counterexample); err != nil {
			return err
		}
	}
	if !w.withEvidence {
		return nil
	}
	tree, err := w.repeatRun(ctx, shown)
	if err != nil {
		return err
	}
	result := *tree.Branch().Result()
	result.History = tree.stream.joinSessions(result.History) // The file must give the same verdicts as the report.
	return WriteHistory(&result, w.create, path.Join(w.row.ID, "history.jsonl"), path.Join(w.row.ID, "transactions.jsonl"))
}

// writeMisses writes a page for each missed target, which opens at the moment of the miss, and records its path.
func (w *rowWriter) writeMisses(ctx context.Context, report *RowReport) error {
	for _, c := range pointersTo(report.Cells) {
		switch example := c.counterexample; {
		case !c.isMissed() || c.moment.phase == nil:
		case example != nil && example.ReplayPage != "":
			c.ReplayPage = example.ReplayPage
		case example != nil:
			if err := w.writeCounterexample(ctx, c.Measure, example); err != nil {
				return err
			}
			c.ReplayPage = example.ReplayPage
		default:
			s := c.moment.sample
			tree, err := w.repeatRun(ctx, &Counterexample{Seed: s.seed, Leader: s.placedLeader, phase: c.moment.phase})
			if err != nil {
				return err
			}
			tree.GoToTime(time.Duration(c.moment.at + 1))
			c.ReplayPage = path.Join(w.row.ID, "missed-"+c.Measure+".html")
			if err := w.writeViolation(c.ReplayPage, tree.Tree, max(1, tree.Position().Step), verdictCell(c.Status, c.describeFinding())); err != nil {
				return err
			}
		}
	}
	return nil
}

// These are the numbers of simulator steps that a replay shows before and after the step at which it opens.
const replayStepsBefore, replayStepsAfter = 20, 4

// writeViolation writes a page that opens a run at the given step. reason describes the violation there.
func (w *rowWriter) writeViolation(name string, tree *stepper.Tree, step int, reason i18n.Message) error {
	options := site.ExportOptions{From: max(1, step-replayStepsBefore), To: step + replayStepsAfter, At: step, Reason: reason, Lang: w.lang}
	return w.create(name, func(out io.Writer) error { return site.Formats()[0].Write(tree, options, out) })
}

// pathPrefix returns how the names of the files about a counterexample's run begin.
func (w *rowWriter) pathPrefix(c *Counterexample) string {
	name := fmt.Sprintf("%s-seed%d", strings.ReplaceAll(c.phase.Name, " ", "_"), c.Seed)
	if c.Leader != 0 {
		name += fmt.Sprint("-leader", int(c.Leader))
	}
	return path.Join(w.row.ID, name)
}

// writeCounterexample writes the trace and the web pages for a violation of the named consistency
// model, unless they exist already. It records in c the violating step, the files' paths and a
// command that opens the trace.
func (w *rowWriter) writeCounterexample(ctx context.Context, model string, c *Counterexample) error {
	prefix := w.pathPrefix(c)
	isNew := w.runs[prefix] == nil
	tree, err := w.repeatRun(ctx, c)
	if err != nil {
		return err
	}
	result := tree.Branch().Result()
	for i := range result.History {
		if slices.Contains(c.Operations, result.History[i].ID) {
			c.Step = max(c.Step, result.OperationSteps[i].Return)
		}
	}
	if w.withEvidence {
		c.Trace = prefix + ".trace.jsonl"
		c.Command = fmt.Sprintf("quorumlab step %s --at %d", c.Trace, c.Step)
	}
	if w.withEvidence && isNew {
		if err := w.create(c.Trace, func(out io.Writer) error { return tree.Save(ctx, tree.Branch(), out) }); err != nil {
			return err
		}
	}
	key := prefix + c.Explanation.String()
	if c.ReplayPage = w.replayPages[key]; c.ReplayPage != "" {
		return nil
	}
	c.ReplayPage = path.Join(w.row.ID, "not-"+strings.ReplaceAll(model, " ", "-")+".html")
	w.replayPages[key] = c.ReplayPage
	err = w.writeViolation(c.ReplayPage, tree.Tree, int(c.Step), verdictCell(verdict.Violated, c.Explanation))
	if err == nil && w.withEvidence && model == property.Linearizable {
		return w.writeHistoryPage(ctx, c, result)
	}
	return err
}

// repeatRun returns the run in which a counterexample occurred, in the form that the interactive debugger needs.
func (w *rowWriter) repeatRun(ctx context.Context, c *Counterexample) (*repeatedRun, error) {
	if tree := w.runs[w.pathPrefix(c)]; tree != nil {
		return tree, nil
	}
	run, err := job{w.row, c.phase, c.Leader}.newRun(ctx, w.lab, c.Seed)
	if err != nil {
		return nil, err
	}
	tree, err := stepper.NewCheckedTree(ctx, &stepper.Source{Lab: w.lab, Scenario: scenarioOf(w.row.Scenario.Heading, run.Run), Seed: c.Seed}, 0)
	w.runs[w.pathPrefix(c)] = &repeatedRun{tree, run}
	return w.runs[w.pathPrefix(c)], err
}

// writeHistoryPage writes the page on which the checker Porcupine draws a violation of linearizability.
func (w *rowWriter) writeHistoryPage(ctx context.Context, c *Counterexample, result *runner.Result) error {
	single, _ := result.History.SplitTransactions()
	ops := append(record.InitialWrites(result.Run.Initial), single...)
	violation, err := history.Check(ctx, ops, history.KV(), history.Options{MaxSteps: maxLinearizableSteps})
	if err != nil || violation.Status != verdict.Violated {
		return err
	}
	c.Key = violation.Key
	c.HistoryPage = w.pathPrefix(c) + "-history.html"
	return w.create(c.HistoryPage, func(out io.Writer) error {
		return history.Visualize(ctx, out, ops, violation, result.HistoryFaults(), func(m i18n.Message) string { return render.In(w.lang, m) })
	})
}
