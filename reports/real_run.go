package reports

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"time"

	"quorumlab/checker"
	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/checker/property"
	"quorumlab/checker/record"
	"quorumlab/checker/stats"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/reports/internal/charts"
	"quorumlab/scenarios/runner"
)

// These are the files that RealRun.Write writes.
const (
	// RunPage is the report.
	RunPage = "report.html"
	// violationPage shows the operations on a key that is not linearizable.
	violationPage = "violation.html"
)

// RealRun is a run of real processes.
type RealRun struct {
	// Name names what has been tested.
	Name string
	// Result is the checked run.
	Result *runner.Result
	// Folder is the run's folder, which has the logs.
	Folder fs.FS
}

// Write writes the report on the run into its folder: its verdicts, what was not checked, the completed work, its
// operations over time, the availability on each side of each partition, and the ends of the logs.
func (run *RealRun) Write(ctx context.Context, lang string, create CreateFunc) error {
	r, result := &Report{Lang: lang}, run.Result
	verdicts, err := run.verdictSection(ctx, r, create)
	if err != nil {
		return err
	}
	note := i18n.New("report.run.note", "Nodes", len(result.Run.Servers()), "Duration", result.Duration.Round(time.Second), "Operations", len(result.History), "Faults", len(result.Faults))
	sections := []section{{Level: 1, Title: i18n.New("report.run.title", "Name", run.Name), Note: note}, verdicts}
	sections = append(append(sections, run.workSections()...), run.errorTable())
	if ops := run.sentOperations(); len(ops) > 0 {
		plots := section{Level: 2, Title: i18n.New("report.heading.plots"), Class: "plots"}
		for _, p := range []*plot{run.throughputPlot(r, ops), run.availabilityPlot(r, ops), run.latencyPlot(r), run.timelinePlot(r)} {
			plots.Parts = append(plots.Parts, section{Plot: p, Note: p.Caption, Class: "plot"})
		}
		sections = append(sections, plots, run.partitionTable(ops))
	}
	sections = append(sections, section{Level: 2, Title: i18n.New("report.heading.details"), Parts: append([]section{run.faultSection()}, run.logSections()...)})
	sections = slices.DeleteFunc(sections, section.isEmptyTable)
	return create(RunPage, func(w io.Writer) error { return r.writeTemplate(w, sections[0].Title, "sections", sections) })
}

// verdictSection lists the verdicts, the unexpected ones first, and all that was not checked or not played.
func (run *RealRun) verdictSection(ctx context.Context, r *Report, create CreateFunc) (section, error) {
	s, result := section{Level: 2, Title: i18n.New("report.run.verdicts")}, run.Result
	for _, isExpected := range []bool{false, true} {
		for _, v := range result.Verdicts {
			if v.AsExpected == isExpected && (v.IsFeatured() || !v.IsVacuous()) {
				s.Items = append(s.Items, item{Text: v.Line()})
			}
		}
	}
	for _, u := range result.Unchecked {
		s.Items = append(s.Items, item{Text: i18n.New("command.not-checked", "Expectations", i18n.First(u.Description, i18n.Plain(u.Expectation)), "Reason", u.Reason)})
	}
	for _, remark := range result.Unplayed {
		s.Items = append(s.Items, item{Text: i18n.New("report.run.remark", "Text", remark)})
	}
	if !slices.ContainsFunc(result.Verdicts, func(v verdict.Verdict) bool {
		return v.Property == property.Linearizable && v.Status == verdict.Violated
	}) {
		return s, nil
	}
	single, _ := result.History.SplitTransactions()
	ops := append(record.InitialWrites(result.Run.Initial), single...)
	violation, err := history.Check(ctx, ops, history.KV(), history.Options{MaxSteps: checker.DefaultMaxSearchSteps})
	if err != nil || violation.Status != verdict.Violated {
		return s, err
	}
	s.Links = []link{{i18n.New("report.violation.history", "Key", violation.Key), violationPage}}
	return s, create(violationPage, func(w io.Writer) error {
		return history.Visualize(ctx, w, ops, violation, result.HistoryFaults(), r.translate)
	})
}

// sentOperations returns the requests that the clients have sent, in that order.
func (run *RealRun) sentOperations() []measure.Operation {
	ops := slices.Collect(measure.Sent(slices.Values(scheduledOperations(run.Result))))
	for i := range ops { // A partition may have begun or ended since the request was due.
		ops[i].Side = clientSide(run.Result, clientOf(&run.Result.Run, &ops[i].Operation), time.Duration(ops[i].Invoke))
	}
	measure.SortByIntendedStart(ops)
	return ops
}

// workSections returns a table of the completed work, or nil if the clients have sent nothing.
func (run *RealRun) workSections() []section {
	work := run.Result.Work
	if work == nil || work.Overall.Sent.Total == 0 {
		return nil
	}
	s := section{Level: 2, Title: i18n.New("report.run.work"), Class: "compact", Columns: []i18n.Message{
		i18n.New("report.run.period"), i18n.New("report.run.seconds"), i18n.New("report.run.completed"), i18n.New("report.run.per-second"),
		i18n.New("report.run.sent"), i18n.New("report.run.answered", "Deadline", run.Result.Run.Deadline),
	}}
	addRow := func(period string, t stats.Throughput) {
		s.Rows = append(s.Rows, []i18n.Message{
			i18n.New(period), i18n.Plain(formatSeconds(1000 * t.Seconds)), i18n.Plain(fmt.Sprint(t.Acknowledged)), i18n.Plain(fmt.Sprint(t.PerSecond())),
			i18n.Plain(fmt.Sprint(t.Sent.Total)), percentCell(t.Sent.Answered, t.Sent.Total),
		})
	}
	if work.Seconds > 0 {
		addRow("report.run.during-faults", work.Throughput)
	}
	addRow("report.run.overall", work.Overall)
	return []section{s}
}

// interval returns the time that one point of a rate or a share stands for.
func (run *RealRun) interval() time.Duration {
	const intervalsMax = 120
	return max(time.Second, (run.Result.Duration / intervalsMax).Round(time.Second))
}

// throughputPlot shows the completed operations over time. A share of the requests hides an outage, in which waiting clients send few.
func (run *RealRun) throughputPlot(r *Report, ops []measure.Operation) *plot {
	label, end := r.translate(i18n.New("report.run.throughput-axis")), run.Result.Duration
	series := charts.Series{Name: r.legend("ok")[0]}
	for from := time.Duration(0); from < end; from += run.interval() {
		to := min(from+run.interval(), end)
		rate, _ := measure.Goodput(ops, measure.Window{From: int64(from), To: int64(to)})
		series.Points = append(series.Points, charts.Point{X: (from + to).Seconds() / 2, Y: rate})
	}
	return &plot{
		Title: i18n.New("report.run.throughput"), Caption: i18n.New("report.run.throughput-caption"),
		Chart: run.timeChart(r, charts.Axis{Label: label}, []charts.Series{series}),
	}
}

// plottedPointsMax limits the points of one series, of which a plot then shows an even sample.
const plottedPointsMax = 2500

// operationChart returns a chart with a point for each operation that has ended, at the time of its start, and with the faults shaded.
func (run *RealRun) operationChart(r *Report, y charts.Axis, valueOf func(*history.Operation) float64) *charts.Lines {
	var all []charts.Series
	for i, outcome := range []history.Outcome{history.OK, history.Fail, history.Info} {
		var points []charts.Point
		for j := range run.Result.History {
			if op := &run.Result.History[j]; op.Outcome == outcome && op.Return != history.Never {
				points = append(points, charts.Point{X: float64(op.Invoke) / 1e9, Y: valueOf(op)})
			}
		}
		series := charts.Series{Name: r.legend("ok", "fail", "info")[i], IsScatter: true}
		for j := 0; j < len(points); j += 1 + len(points)/plottedPointsMax {
			series.Points = append(series.Points, points[j])
		}
		all = append(all, series)
	}
	return run.timeChart(r, y, all)
}

// timeChart returns a chart of series over the time of the run, with the faults shaded.
func (run *RealRun) timeChart(r *Report, y charts.Axis, series []charts.Series) *charts.Lines {
	panel := charts.Panel{Series: series}
	for _, f := range run.Result.Faults {
		label := string(f.Kind) + " " + f.Node
		if splitsCluster(f) && len(slices.Concat(f.Groups[1:]...)) == 1 {
			label += f.Groups[1][0]
		}
		panel.Bands = append(panel.Bands, charts.Band{From: f.From.Seconds(), To: f.To.Seconds(), Label: strings.TrimSpace(label)})
	}
	chart := &charts.Lines{X: r.axis("time"), Y: y, BandName: r.legend("fault")[0]}
	if panel.Marks = run.violationMarks(); panel.Marks != nil {
		chart.MarkName = r.legend("violation")[0]
	}
	chart.Panels = []charts.Panel{panel}
	return chart
}

// violationMarks returns the times, in seconds, of the responses that have shown an unexpected violation.
func (run *RealRun) violationMarks() (marks []charts.Mark) {
	result := run.Result
	for _, v := range result.Verdicts {
		if v.Status != verdict.Violated || v.AsExpected || v.Invariant || v.Step == 0 { // The steps of an invariant are those of the traces.
			continue
		}
		for i, steps := range result.OperationSteps {
			switch v.Step {
			case steps.Invoke:
				marks = append(marks, charts.Mark(time.Duration(result.History[i].Invoke).Seconds()))
			case steps.Return:
				marks = append(marks, charts.Mark(time.Duration(result.History[i].Return).Seconds()))
			}
		}
	}
	return marks
}

// errorTable lists the clients' most frequent errors.
func (run *RealRun) errorTable() section {
	const shownMax = 8
	s := section{Level: 2, Title: i18n.New("report.run.errors"), Columns: columns("error", "operations", "from", "to"), Class: "compact"}
	for _, e := range run.Result.FrequentErrors(shownMax) {
		s.Rows = append(s.Rows, []i18n.Message{i18n.Plain(e.Text), i18n.Plain(fmt.Sprint(e.Count)), timeCell(e.First), timeCell(e.Last)})
	}
	return s
}

// timelinePlot shows the history, with a row for each client.
func (run *RealRun) timelinePlot(r *Report) *plot {
	result, counts := run.Result, map[history.Outcome]int{}
	for i := range result.History {
		counts[result.History[i].Outcome]++
	}
	var clients []string
	for i, c := range result.Run.Clients {
		clients = append(clients, fmt.Sprintf("%d %s (%s)", i+1, c.Name, result.Run.Cluster.Nodes[c.Nodes[0]-1].Name))
	}
	return &plot{
		Title:   i18n.New("report.run.timeline", "OK", counts[history.OK], "Fail", counts[history.Fail], "Info", counts[history.Info]),
		Caption: i18n.New("report.run.timeline-caption", "Clients", i18n.List(clients...), "Max", plottedPointsMax),
		Chart:   run.operationChart(r, r.axis("client"), func(op *history.Operation) float64 { return float64(op.Session) }),
	}
}

// latencyPlot shows how long each operation has taken.
func (run *RealRun) latencyPlot(r *Report) *plot {
	var latencies []int64
	for i := range run.Result.History {
		if op := &run.Result.History[i]; op.Outcome == history.OK {
			latencies = append(latencies, op.Return-op.Invoke)
		}
	}
	slices.Sort(latencies)
	return &plot{
		Title:   i18n.New("report.run.latency", "Median", formatOptional(percentileMillis(latencies, 500)), "P99", formatOptional(percentileMillis(latencies, 990))),
		Caption: i18n.New("report.run.latency-caption"),
		Chart:   run.operationChart(r, r.logAxis("latency"), func(op *history.Operation) float64 { return max(toMillis(op.Return-op.Invoke), plottedMillisMin) }),
	}
}

// availabilityPlot shows the share of the sent requests that were answered, over time, for the clients of each node.
func (run *RealRun) availabilityPlot(r *Report, ops []measure.Operation) *plot {
	result, interval := run.Result, run.interval()
	ops = slices.Clone(ops)
	for i := range ops {
		ops[i].Side = result.Run.Cluster.Nodes[clientOf(&result.Run, &ops[i].Operation).Nodes[0]-1].Name
	}
	var all []charts.Series
	var total measure.Share
	for _, side := range measure.AvailabilityOverTime(ops, int64(interval), int64(result.Run.Deadline), int64(result.Duration)) {
		series := charts.Series{Name: r.translate(i18n.New("report.legend.side", "Side", side.Side))}
		for i, share := range side.Shares {
			if ratio, ok := share.Ratio(); ok {
				series.Points = append(series.Points, charts.Point{X: (float64(i) + 0.5) * interval.Seconds(), Y: 100 * ratio})
			}
			total.Add(share)
		}
		all = append(all, series)
	}
	slices.SortFunc(all, func(a, b charts.Series) int { return strings.Compare(a.Name, b.Name) })
	return &plot{
		Title:   i18n.New("report.run.availability", "Percent", percentCell(total.Answered, total.Total), "Deadline", result.Run.Deadline),
		Caption: i18n.New("report.run.availability-caption"), Chart: run.timeChart(r, r.percentAxis("answered"), all),
	}
}

// sideColumns lists the columns that sideCells fills.
var sideColumns = []string{"majority-reads", "majority-writes", "minority-reads", "minority-writes"}

// sideShares returns the shares of answered reads and writes, for sideColumns.
func sideShares(shares []measure.SideShare) (cells [4]measure.Share) {
	for _, s := range shares {
		side, kind := slices.Index([]string{sideMajority, sideMinority}, s.Side), 1
		if s.Kind == history.Read {
			kind = 0
		}
		if side >= 0 && s.Kind != history.Txn && s.Kind != history.Transfer {
			cells[2*side+kind].Add(s.Share)
		}
	}
	return cells
}

// sideCells returns the cells of sideColumns.
func sideCells(shares [4]measure.Share) []i18n.Message {
	return mapOf(shares[:], func(share measure.Share) i18n.Message { return percentCell(share.Answered, share.Total) })
}

// partitionTable has a row for each partition that has split the nodes.
func (run *RealRun) partitionTable(ops []measure.Operation) section {
	result := run.Result
	s := section{
		Level: 2, Title: i18n.New("report.run.partitions"), Note: i18n.New("report.run.partitions-note", "Deadline", result.Run.Deadline),
		Columns: columns(append([]string{"groups", "from", "to"}, sideColumns...)...), Class: "compact",
	}
	for _, f := range result.Faults {
		if splitsCluster(f) && f.To > f.From {
			shares := measure.Availability(slices.Values(ops), []measure.Window{windowOf(f)}, int64(result.Run.Deadline), int64(result.Duration))
			s.Rows = append(s.Rows, append([]i18n.Message{i18n.Plain(f.FormatGroups()), timeCell(f.From), timeCell(f.To)}, sideCells(sideShares(shares))...))
		}
	}
	return s
}

func timeCell(d time.Duration) i18n.Message { return i18n.Plain(formatSeconds(toMillis(int64(d)))) }

// faultSection lists the faults that have taken effect.
func (run *RealRun) faultSection() section {
	s := section{Title: i18n.New("report.run.faults"), IsFolded: true, Columns: columns("fault", "nodes", "from", "to")}
	for _, f := range run.Result.Faults {
		s.Rows = append(s.Rows, []i18n.Message{i18n.Plain(string(f.Kind)), i18n.Plain(f.Node + f.FormatGroups()), timeCell(f.From), timeCell(f.To)})
	}
	return s
}

// logBytesMax is how much of the end of a log the page shows.
const logBytesMax = 12 << 10

// logSections returns the end of each log in the run's folder, with a link to all of it.
func (run *RealRun) logSections() (all []section) {
	nodes, _ := fs.Glob(run.Folder, "n*/log") // The patterns are valid.
	others, _ := fs.Glob(run.Folder, "*.log")
	for _, name := range append(nodes, others...) {
		text, err := fs.ReadFile(run.Folder, name)
		if err != nil {
			text = []byte(err.Error())
		} else if len(text) > logBytesMax {
			_, text, _ = bytes.Cut(text[len(text)-logBytesMax:], []byte("\n"))
		}
		if len(text) > 0 {
			links := []link{{i18n.New("report.run.whole-log"), name}}
			all = append(all, section{Title: i18n.New("report.run.log", "Name", name), IsFolded: true, Links: links, Code: strings.ToValidUTF8(string(text), "\uFFFD")})
		}
	}
	return all
}
