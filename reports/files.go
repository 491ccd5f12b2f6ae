package reports

import (
	"context"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strings"

	"quorumlab/checker"
	"quorumlab/checker/history"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/reports/site"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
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
	for i := range r.Rows {
		if m.rows[i].Scenario == nil {
			continue
		}
		w := rowWriter{lab: lab, row: &m.rows[i], lang: r.Lang, create: create, runs: map[string]*stepper.Tree{}, replayPages: map[string]string{}}
		if err := w.writeFolder(ctx, &r.Rows[i], m.seeds[0]); err != nil {
			return fmt.Errorf("%s: %w", m.rows[i].ID, err)
		}
	}
	plots := m.drawPlots(r)
	sections := r.sections(plots)
	files := map[string]func(io.Writer) error{
		"report.md":   func(w io.Writer) error { return r.writeMarkdown(w, sections) },
		"report.html": func(w io.Writer) error { return r.writeHTML(w, sections) },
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
	// runs caches the runs that were simulated again to produce a trace, by the path of that trace.
	// One run may violate several consistency models.
	runs map[string]*stepper.Tree
	// replayPages holds the paths of the HTML pages written so far that replay a counterexample. It
	// is keyed by the run's trace and the explanation of the violation, so that consistency models
	// with the same counterexample share one page.
	replayPages map[string]string
}

// writeFolder writes the folder of a report that belongs to one protocol configuration. The folder
// gets the scenario file, the counterexamples, and the client history of one run. That is the run
// with the first counterexample or, if there is none, the scenario's first run with the seed
// firstSeed. The paths of the files are recorded in the argument report.
func (w *rowWriter) writeFolder(ctx context.Context, report *RowReport, firstSeed uint64) error {
	report.ScenarioFile = path.Join(w.row.ID, "scenario.yaml")
	if err := w.create(report.ScenarioFile, textWriter(w.row.Scenario.Text)); err != nil {
		return err
	}
	phase, seed := w.row.Phases[0], firstSeed
	for _, v := range report.Verdicts {
		if v.Counterexample == nil {
			continue
		}
		if len(w.runs) == 0 {
			phase, seed = v.Counterexample.Phase, v.Counterexample.Seed
		}
		if err := w.writeCounterexample(ctx, v.Model, v.Counterexample); err != nil {
			return err
		}
	}
	result, err := w.lab.Execute(ctx, w.row.Scenario, w.row.findRun(phase), runner.Options{Seed: seed, SkipHash: true})
	if err != nil {
		return err
	}
	return result.WriteHistory(w.create, path.Join(w.row.ID, "history.jsonl"), path.Join(w.row.ID, "transactions.jsonl"))
}

// These are the numbers of simulator steps that the web page for a counterexample shows before and
// after the violating step.
const replayStepsBefore, replayStepsAfter = 40, 5

// writeCounterexample writes the trace and the web pages for a violation of the named consistency
// model, unless they exist already. It records in c the violating step, the files' paths and a
// command that opens the trace.
func (w *rowWriter) writeCounterexample(ctx context.Context, model string, c *Counterexample) error {
	prefix := path.Join(w.row.ID, fmt.Sprintf("%s-seed%d", c.Phase, c.Seed))
	c.Trace = prefix + ".trace.jsonl"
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
	c.Command = fmt.Sprintf("quorumlab step %s --at %d", c.Trace, c.Step)
	key := c.Trace + c.Explanation.String()
	if c.ReplayPage = w.replayPages[key]; c.ReplayPage != "" {
		return nil
	}
	c.ReplayPage = path.Join(w.row.ID, "not-"+strings.ReplaceAll(model, " ", "-")+".html")
	w.replayPages[key] = c.ReplayPage
	options := site.ExportOptions{
		From: max(1, int(c.Step)-replayStepsBefore), To: int(c.Step) + replayStepsAfter, At: int(c.Step),
		Reason: verdictCell(verdict.Violated, c.Explanation), Lang: w.lang,
	}
	err = w.create(c.ReplayPage, func(out io.Writer) error { return site.Formats()[0].Write(tree, options, out) })
	if err == nil && model == property.Linearizable {
		c.HistoryPage, err = w.writeHistoryPages(ctx, prefix, c.Key, result)
	}
	return err
}

// repeatRun returns the run in which a counterexample occurred, in the form that the interactive
// debugger needs. The first call for a run simulates it again and writes its trace to the path
// c.Trace.
func (w *rowWriter) repeatRun(ctx context.Context, c *Counterexample) (*stepper.Tree, error) {
	if tree := w.runs[c.Trace]; tree != nil {
		return tree, nil
	}
	phase := slices.IndexFunc(w.row.Scenario.Runs, func(run spec.Run) bool { return run.Name == c.Phase })
	tree, err := stepper.NewCheckedTree(ctx, &stepper.Source{Lab: w.lab, Scenario: w.row.Scenario, Seed: c.Seed}, phase)
	if err != nil {
		return nil, err
	}
	w.runs[c.Trace] = tree
	return tree, w.create(c.Trace, func(out io.Writer) error { return tree.Save(ctx, tree.Branch(), out) })
}

// writeHistoryPages writes a web page for each key whose history in result is not linearizable,
// using the visualization of the checker Porcupine. The files' paths begin with pathPrefix. It
// returns the path of the page for preferredKey, or of the first page if that key has none.
func (w *rowWriter) writeHistoryPages(ctx context.Context, pathPrefix, preferredKey string, result *runner.Result) (page string, err error) {
	single, _ := result.History.SplitTransactions()
	remaining := append(checker.InitialWrites(result.Run.Initial), single...)
	translate := func(m i18n.Message) string { return render.In(w.lang, m) }
	for ctx.Err() == nil {
		violation, err := history.Check(ctx, remaining, history.KV(), history.Options{MaxSteps: maxLinearizableSteps})
		if err != nil || violation.Status != verdict.Violated {
			return page, err
		}
		name := path.Clean(pathPrefix + "-" + violation.Key + ".html")
		if page == "" || violation.Key == preferredKey {
			page = name
		}
		err = w.create(name, func(out io.Writer) error {
			return history.Visualize(ctx, out, remaining, violation, result.HistoryFaults(), translate)
		})
		if err != nil {
			return page, err
		}
		remaining = remaining.WithoutKey(violation.Key)
	}
	return page, ctx.Err()
}
