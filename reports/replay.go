package reports

import (
	"cmp"
	"context"
	"io"
	"path"
	"slices"
	"time"

	"quorumlab/checker/expect"
	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/checker/property"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/reports/site"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render"
)

// A stream has too many requests to follow. So a row's replay puts the same design, failure and leader to a few: each
// place writes one key during the failure, and then reads it. A script is replayed as it stands, and of transfers one is.

// replayedPlacesMax limits the places that send requests in a replay.
const replayedPlacesMax = 3

// writeReplay writes the experiment that shows a row beside the best other one, and records the path of its page.
func (m *Measurements) writeReplay(ctx context.Context, w *rowWriter, q *Question, report *RowReport) (err error) {
	shown, stage := q.chooseReplay(report)
	worst := worstSample(w.row.Phases[shown].samples)
	var runs []spec.Run
	takesWrites := true
	for _, design := range slices.DeleteFunc([]*RowReport{report, q.bestOther(report)}, func(row *RowReport) bool { return row == nil }) {
		row := find(m.rows, func(row *Row) bool { return row.ID == design.ID })
		run := row.withNamedLeader(w.lab, *row.Phases[shown].Run, worst.leader)
		if o := design.outcome(row.Phases[shown].Name, stage); o != nil {
			run = *o.worst.Run
		} else if p, isKnown := row.somePlacement(); isKnown && len(run.Random) > 0 && q.Name == questionTransfers {
			run = newProbe(run, p, failureStart(&run))
		}
		run.Name, run.Title = row.ID, render.In(w.lang, row.Title)
		runs, takesWrites = append(runs, run), takesWrites && isKeyValue(&run) && !slices.Contains(design.Unsupported, history.Write) && design.Family != familyBASE
	}
	if len(runs[0].Random) > 0 && takesWrites {
		if err := replaceStreams(ctx, w.lab, runs, worst); err != nil {
			return err
		}
	}
	seed := worst.seed
	if stage != "" {
		seed = m.seeds[0]
	}
	_, report.ReplayPage, err = w.writeExperiment(ctx, "replay", q.Inputs.Title, seed, 0, runs...)
	return err
}

// chooseReplay returns the index of the phase that shows best what a design gives up. If failures were aimed at its
// transfers, it also returns the stage at which that one does the most harm.
func (q *Question) chooseReplay(report *RowReport) (phase int, stage string) {
	name := report.Phases[q.shownPhase()].Name
	if miss := find(report.Cells, func(c *Cell) bool { return c.isMissed() && c.moment.phase != nil && c.moment.phase.hasFaults() }); miss != nil {
		name = miss.Phase
	}
	if report.Outcomes != nil {
		worst := slices.MaxFunc(report.Outcomes, func(a, b Outcome) int { return cmp.Compare(gravity(a.Result), gravity(b.Result)) })
		name, stage = worst.Failure, worst.Stage
	}
	if phase = slices.IndexFunc(report.Phases, func(p PhaseReport) bool { return p.Name == name }); phase < 0 {
		return q.shownPhase(), stage
	}
	return phase, stage
}

// writeOutcomes writes the experiment for each cell of the table of outcomes, and records its paths.
func (w *rowWriter) writeOutcomes(ctx context.Context, report *RowReport) (err error) {
	for _, o := range pointersTo(report.Outcomes) {
		run, s := *o.worst.Run, &o.worst.samples[0]
		run.Name, run.Title = w.row.ID, render.In(w.lang, report.Title)
		title := i18n.New("report.finding.cause", "Where", i18n.List(w.row.describeFailure(o.Failure), i18n.New("report.stage."+o.Stage)), "Cause", o.tableCell().Text)
		if o.ScenarioFile, o.ReplayPage, err = w.writeExperiment(ctx, o.Failure+"-"+o.Stage, title, s.seed, time.Duration(s.metFault.From), run); err != nil {
			return err
		}
	}
	return nil
}

// writeExperiment writes one run, or two side by side, as a scenario and as a page with the given name, which opens as
// site.WriteReplay does with the time at. It returns their paths.
func (w *rowWriter) writeExperiment(ctx context.Context, name string, title i18n.Message, seed uint64, at time.Duration, runs ...spec.Run) (file, page string, err error) {
	for i := range runs {
		runs[i].Level, runs[i].Beside = spec.Values, ""
	}
	if len(runs) > 1 {
		runs[0].Beside = runs[1].Name
	}
	scenario := scenarioOf(spec.Heading{Name: w.row.Scenario.Name, Title: render.In(w.lang, title)}, runs...)
	scenario.Seed = &seed
	tree, err := stepper.NewCheckedTree(ctx, &stepper.Source{Lab: w.lab, Scenario: scenario, Seed: seed}, 0)
	if err != nil {
		return "", "", err
	}
	file, page = path.Join(w.row.ID, name+".yaml"), path.Join(w.row.ID, name+".html")
	if err := w.create(file, textWriter(scenario.YAML())); err != nil {
		return "", "", err
	}
	return file, page, w.create(page, func(out io.Writer) error { return site.WriteReplay(tree, at, w.lang, out) })
}

// withNamedLeader returns a copy of one of the row's runs in which the named node leads, if the report may choose that.
// In the built-in comparison it is the first node, so that the faults hit the same nodes of every design.
func (r *Row) withNamedLeader(lab *scenarios.Lab, run spec.Run, name string) spec.Run {
	protocol, _ := lab.ProtocolOf(&run)
	leader := protocols.NodeID(slices.Index(run.Cluster.Names(), name) + 1)
	if r.isInComparison() {
		leader = 1
	}
	if !slices.Contains(leadersToTry(&run, protocol), leader) {
		return run
	}
	return withLeader(run, leader)
}

// replaceStreams gives the runs a few requests in place of their workloads, from the places of the first. worst is
// the run of its stream that they are to show.
func replaceStreams(ctx context.Context, lab *scenarios.Lab, runs []spec.Run, worst *sample) error {
	for i := range runs {
		run := &runs[i]
		run.Workload, run.Expect, run.Sometimes, run.Targets = spec.Workload{}, spec.Expectation{}, nil, spec.ServiceTargets{}
		run.Expect.Properties = map[string]string{property.Linearizable: expect.Any}
		run.Initial, run.Liveness = map[string]string{"x": "old"}, 0
		run.Timeline = slices.DeleteFunc(slices.Clone(run.Timeline), func(e spec.Entry) bool { return e.IsNarration() && !run.IsAnchored() })
	}
	idle, err := lab.Execute(ctx, scenarioOf(spec.Heading{}), keepingNotes(runs[0]), runner.Options{Seed: worst.seed, SkipHash: true, SkipEvents: true})
	if err != nil {
		return err
	}
	failed, ready := withoutSetUp(idle)
	places, _ := findPlaces(failed)
	slices.SortStableFunc(places, func(a, b place) int { return cmp.Compare(len(b.givenUp), len(a.givenUp)) })
	isDown := func(p place) bool { return p.isGivenUp() && !slices.ContainsFunc(failed.Faults, splitsCluster) }
	if slices.ContainsFunc(places, func(p place) bool { return !isDown(p) }) { // No design can answer these.
		places = slices.DeleteFunc(places, isDown)
	}
	places = places[:min(len(places), replayedPlacesMax)]
	from, to := ready, idle.Duration
	if len(failed.Faults) > 0 {
		from, to = failed.Faults[0].From, time.Duration(failed.FaultsEnd())
	}
	if to == from { // The faults were instantaneous.
		to = idle.Duration
	}
	first := from + runs[0].Cluster.Tick
	if p := find(worst.places, func(p *place) bool { return !p.isGivenUp() && worst.outage(p) > 0 }); p != nil {
		outage := find(p.strip.Outages, func(w *measure.Window) bool { return w.To > worst.during.From })
		first = max(first, time.Duration(outage.From).Truncate(runs[0].Cluster.Tick)+runs[0].Cluster.Tick)
	}
	for i := range runs {
		addFewRequests(&runs[i], places, first, from, to)
	}
	return nil
}

// addFewRequests lets the last place write at the time first, when an outage begins. Then each place writes in the middle of the failure,
// reads towards its end, and reads again at the end of the run.
func addFewRequests(run *spec.Run, places []place, first, from, to time.Duration) {
	var clients []spec.Client
	step := roundTime((to - from) / time.Duration(4*len(places)+2))
	for i, p := range places {
		own := find(run.Clients, func(c *spec.Client) bool { return c.Name == p.client.Name })
		if own == nil {
			continue
		}
		client := *own
		client.ID, client.SameAs, client.Timeout = protocols.ClientID(len(clients)+1), "", min(client.Timeout, max(step, run.Deadline))
		clients = append(clients, client)
		if i == len(places)-1 {
			run.Script = append(run.Script, spec.Operation{At: min(first, from+step*time.Duration(len(places))), Client: client.ID, Kind: spec.Write, Key: "x", Value: "A"})
		}
		write := from + step*time.Duration(2*len(places)+i)
		run.Script = append(run.Script,
			spec.Operation{At: write, Client: client.ID, Kind: spec.Write, Key: "x", Value: string(rune('B' + i))},
			spec.Operation{At: write + step*time.Duration(len(places)), Client: client.ID, Kind: spec.Read, Key: "x"})
		if after := run.Until - time.Duration(len(places)-i+1)*run.Deadline; after > to {
			run.Script = append(run.Script, spec.Operation{At: after, Client: client.ID, Kind: spec.Read, Key: "x"})
		}
	}
	run.Clients = clients
	slices.SortStableFunc(run.Script, func(a, b spec.Operation) int { return cmp.Compare(a.At, b.At) })
}
