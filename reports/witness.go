package reports

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"quorumlab/checker/history"
	"quorumlab/checker/record"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/reports/site"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render"
)

// Create writes a file of a report by a function; the name is relative to the
// report's folder and uses slashes.
type Create func(name string, write func(io.Writer) error) error

// Write writes all files of a report, and the evidence beside them: runs with a violation
// are executed again. Each row gets its scenario and a history; each witness gets the
// trace, a page that opens at it, and porcupine's page for each non-linearizable key. It
// fills in where the witnesses can be viewed.
func (c *Measurements) Write(ctx context.Context, lab *scenarios.Lab, r *Report, create Create) error {
	for i := range r.Rows {
		if c.rows[i].Scenario == nil {
			continue
		}
		if err := c.evidence(ctx, lab, &c.rows[i], &r.Rows[i], r.Lang, create); err != nil {
			return fmt.Errorf("%s: %w", c.rows[i].ID, err)
		}
	}
	plots := c.Plots(r)
	files := map[string]func(io.Writer) error{
		"report.md":   func(w io.Writer) error { return r.Markdown(w, plots) },
		"report.html": func(w io.Writer) error { return r.HTML(w, plots) },
		"junit.xml":   r.JUnit,
		"report.json": func(w io.Writer) error { return WriteJSON(w, r) },
	}
	for _, plot := range plots {
		files[plot.File] = content(string(plot.SVG))
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if err := create(name, files[name]); err != nil {
			return err
		}
	}
	return nil
}

// WriteJSON writes a result as indented JSON, the form that all results have.
func WriteJSON(w io.Writer, result any) error {
	encoder := json.NewEncoder(w)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	return encoder.Encode(result)
}

// content returns the function that writes a text.
func content(text string) func(io.Writer) error {
	return func(w io.Writer) error {
		_, err := io.WriteString(w, text)
		return err
	}
}

func (c *Measurements) evidence(ctx context.Context, lab *scenarios.Lab, row *Row, report *RowReport, lang string, create Create) (err error) {
	report.File = path.Join(row.ID, "scenario.yaml")
	if err := create(report.File, content(row.Scenario.Text)); err != nil {
		return err
	}
	shown, first := row.Phases[0], c.seeds[0]
	done := map[string]*stepper.Tree{} // a run may be the witness of several verdicts
	replays := map[string]string{}     // and so may the same operations
	for v := range report.Verdicts {
		w := report.Verdicts[v].Witness
		if w == nil {
			continue
		}
		run := fmt.Sprintf("%s-seed%d", w.Phase, w.Seed)
		w.Trace = path.Join(row.ID, run+".trace.jsonl")
		if len(done) == 0 {
			shown, first = w.Phase, w.Seed
		}
		if done[run] == nil {
			if done[run], err = again(ctx, lab, row, w, create); err != nil {
				return err
			}
		}
		model, result := report.Verdicts[v].Model, done[run].Branch().Result()
		w.locate(result)
		if w.Replay = replays[run+w.Words]; w.Replay != "" {
			continue
		}
		w.Replay = path.Join(row.ID, "not-"+strings.ReplaceAll(model, " ", "-")+".html")
		replays[run+w.Words] = w.Replay
		cut := site.ExportOptions{From: max(1, int(w.Step)-stepsBefore), To: int(w.Step) + stepsAfter, At: int(w.Step), Reason: i18n.Plain(verdict.SymbolViolated + " " + w.Words), Lang: lang}
		if err := create(w.Replay, func(out io.Writer) error { return site.Formats()[0].Write(done[run], cut, out) }); err != nil {
			return err
		}
		if v == 0 {
			if w.Page, err = pages(ctx, row.ID, run, w.Key, result, create); err != nil {
				return err
			}
		}
	}
	result, err := lab.Execute(ctx, row.Scenario, row.run(shown), runner.Options{Seed: first, SkipHash: true})
	if err != nil {
		return err
	}
	return result.WriteHistory(create, path.Join(row.ID, "history.jsonl"), path.Join(row.ID, "transactions.jsonl"))
}

// locate finds the step by which the last operation of the witness was over.
func (w *Witness) locate(result *runner.Result) {
	for i := range result.History {
		if slices.Contains(w.Operations, result.History[i].ID) {
			w.Step = max(w.Step, result.OperationSteps[i].Return)
		}
	}
	w.Command = "quorumlab step " + w.Trace + " --at " + strconv.FormatUint(w.Step, 10)
}

// The page of a witness has this many steps before and after it.
const stepsBefore, stepsAfter = 40, 5

// again executes the run of a witness once more, for the stepper, and writes its trace.
func again(ctx context.Context, lab *scenarios.Lab, row *Row, w *Witness, create Create) (*stepper.Tree, error) {
	phase := slices.IndexFunc(row.Scenario.Runs, func(run spec.Run) bool { return run.Name == w.Phase })
	t, err := stepper.NewCheckedTree(ctx, &stepper.Source{Lab: lab, Scenario: row.Scenario, Seed: w.Seed}, phase)
	if err == nil {
		err = create(w.Trace, func(out io.Writer) error { return t.Save(ctx, t.Branch(), out) })
	}
	return t, err
}

// pages writes porcupine's page for each non-linearizable key of a run, and returns the
// page name for the given key.
func pages(ctx context.Context, folder, run, key string, result *runner.Result, create Create) (string, error) {
	single, _ := result.History.SplitTransactions()
	left := append(record.InitialWrites(result.Run.Initial), single...)
	wanted := ""
	for ctx.Err() == nil {
		found, err := history.Check(ctx, left, history.KV(), history.Options{MaxSteps: linearSteps})
		if err != nil || found.Status != verdict.Violated {
			return wanted, err
		}
		name := path.Join(folder, run+"-"+found.Key+".html")
		if wanted == "" || found.Key == key {
			wanted = name
		}
		err = create(name, func(w io.Writer) error {
			return history.Visualize(w, left, found, result.HistoryFaults(), render.English)
		})
		if err != nil {
			return wanted, err
		}
		left = left.WithoutKey(found.Key)
	}
	return wanted, ctx.Err()
}

// faultsWords names all faults of a run.
func faultsWords(faults []record.FaultSpan) string {
	var list []string
	for _, f := range faults {
		words := string(f.Kind)
		switch {
		case f.Node != "":
			words += " of " + f.Node
		case isCut(f):
			words = "cut: " + f.FormatGroups()
		case f.Kind == record.Links:
			words = "the links change"
		}
		if !slices.Contains(list, words) {
			list = append(list, words)
		}
	}
	return cmp.Or(strings.Join(list, ", "), "none")
}
