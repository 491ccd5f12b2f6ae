package reports

import (
	"fmt"
	"slices"

	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// columns returns the translatable column titles for a table of a report. Each of names is looked
// up in the translation catalog as "report.column.<name>".
func columns(names ...string) []i18n.Message {
	headers := make([]i18n.Message, len(names))
	for i, name := range names {
		headers[i] = i18n.New("report.column." + name)
	}
	return headers
}

// verdictCell returns a table cell with the symbol for a check's result, such as ✓ or ✗, followed
// by the given text.
func verdictCell(status verdict.Status, text i18n.Message) i18n.Message {
	return i18n.New("report.verdict.cell", "Symbol", status.Symbol(), "Text", text)
}

// modelTable returns the table of which consistency models each compared protocol configuration
// satisfied, followed by the definitions of the models.
func (r *Report) modelTable() section {
	t := section{Class: "models", Title: i18n.New("report.heading.models"), Note: i18n.New("report.note.models"), Columns: columns("protocol")}
	for _, m := range r.Models {
		t.Columns = append(t.Columns, modelName(m.Name))
		statement := definitionOf(m.Name).Describe()
		t.Items = append(t.Items, item{Term: modelName(m.Name), Text: statement})
	}
	for i := range r.Rows {
		cells := []i18n.Message{r.Rows[i].Title}
		for _, v := range r.Rows[i].Verdicts {
			cells = append(cells, verdictCell(v.Status, v.describe()))
		}
		t.Rows = append(t.Rows, cells)
	}
	return t
}

// detailTables returns the tables at the end of a report: the injected faults, the results in each
// simulated situation (such as a partition), blocked transactions, and
// cost per operation. It omits empty tables.
func (r *Report) detailTables() []section {
	var tables []section
	if !r.Recorded {
		tables = append(tables, r.faultTable())
	}
	for i, p := range r.Rows[0].Phases {
		availability, data := r.availabilityTable(i), r.dataTable(i)
		if i == 0 { // Only the tables of the first phase explain the columns.
			availability.Note, data.Note = i18n.New("report.note.availability"), i18n.New("report.note.data")
		}
		if !p.Title.IsZero() {
			availability.Note = i18n.Sentences(i18n.New("report.note.phase", "Title", p.Title), availability.Note)
		}
		tables = append(tables, availability, data)
	}
	tables = append(tables, r.inDoubtTable(), r.costTable())
	return slices.DeleteFunc(tables, func(t section) bool { return len(t.Rows) == 0 })
}

// faultTable returns the report's table of the faults that each compared protocol configuration
// suffered. It shows the runs with the first random seed as examples.
func (r *Report) faultTable() section {
	t := section{Title: i18n.New("report.heading.faults"), Columns: columns("protocol", "faults")}
	if r.Rows[0].isInComparison() {
		t.Note, t.Columns = i18n.New("report.note.faults"), columns("protocol", "target", "placement", "faults")
	}
	for i := range r.Rows {
		row := &r.Rows[i]
		cells := []i18n.Message{row.Title}
		if row.isInComparison() {
			cells = append(cells, row.describeFaultTarget(), row.Placement)
		}
		var faults []i18n.Message
		for _, p := range row.Phases {
			faults = append(faults, p.Faults)
		}
		t.Rows = append(t.Rows, append(cells, joinLines(faults)))
	}
	return t
}

// availabilityTable returns the report's table of availability, latency and errors in the simulated
// situation with the index phase. The table has a line for each protocol configuration,
// group of clients and kind of operation.
func (r *Report) availabilityTable(phase int) section {
	t := section{
		Title:   i18n.New("report.heading.phase-availability", "Phase", phaseName(r.Rows[0].Phases[phase].Name)),
		Columns: columns("protocol", "side", "kind", "succeeded", "fault-latency", "cap-availability", "goodput", "errors"),
	}
	for i := range r.Rows {
		p := &r.Rows[i].Phases[phase]
		goodput := i18n.New("report.goodput", "Before", p.Goodput[0].describe(), "During", p.Goodput[1].describe(), "After", p.Goodput[2].describe())
		phaseCells := []i18n.Message{p.CAPAvailability.describe(), goodput, p.describeErrors()}
		for _, side := range slices.Concat(p.Sides, p.Regions) {
			for _, k := range side.Kinds {
				availability, latency := k.Availability.describe(), k.Latency.describe()
				t.Rows = append(t.Rows, append([]i18n.Message{r.Rows[i].Title, sideName(side.Side), kindName(k.Kind), availability, latency}, phaseCells...))
				clear(phaseCells) // Figures of the whole phase appear only in the first line of each protocol.
			}
		}
	}
	return t
}

// describeErrors lists the error codes that clients got while faults lasted. For each code it gives
// the number of operations that failed, and the number whose outcome is unknown.
func (p *PhaseReport) describeErrors() i18n.Message {
	var counts []string
	for _, e := range p.Errors {
		counts = append(counts, fmt.Sprintf("%s %d + %d", e.Error, e.Fail, e.Info))
	}
	return i18n.First(i18n.List(counts...), i18n.New("report.none"))
}

// dataTable returns the report's table of each protocol configuration's stale reads,
// replica divergence and lost writes in the simulated situation with the index phase.
func (r *Report) dataTable(phase int) section {
	t := section{
		Title:   i18n.New("report.heading.phase-data", "Phase", phaseName(r.Rows[0].Phases[phase].Name)),
		Columns: columns("protocol", "stale-reads", "max-missed", "age", "divergence", "convergence", "lost-writes", "mixed"),
	}
	for i := range r.Rows {
		p := &r.Rows[i].Phases[phase]
		s := &p.Staleness
		stale, ages, mixed := describeFraction(s.Stale, s.Reads), noValue, noValue
		if s.AgeP50 != nil {
			ages = i18n.Plain(fmt.Sprintf("%s / %s / %s", formatOptional(s.AgeP50), formatOptional(s.AgeP99), formatOptional(s.AgeMax)))
		}
		if p.DecidedTxns > 0 {
			mixed = describeFraction(p.MixedTxns, p.DecidedTxns)
		}
		t.Rows = append(t.Rows, []i18n.Message{
			r.Rows[i].Title, stale, describeCount(s.MaxMissedWrites), ages,
			p.Replicas.describeDivergence(), p.Replicas.describeConvergence(), p.LostWrites.describe(), mixed,
		})
	}
	return t
}

// describe formats how many acknowledged writes were lost, out of how many. The counts normally
// come from inspecting the nodes' state at the end of each run. If that was possible in no run,
// they come from the clients' final reads.
func (l *LostWritesReport) describe() i18n.Message {
	if l.InspectedRuns == 0 {
		return i18n.New("report.lost.by-reads", "Lost", l.LostByReads, "Total", l.CheckedByReads)
	}
	return describeFraction(l.Lost, l.Acknowledged)
}

// inDoubtTable returns the report's table of how long prepared participants were blocked waiting
// for a transaction's outcome. It covers each atomic commit protocol in each simulated situation,
// such as a crash of the coordinator.
func (r *Report) inDoubtTable() section {
	t := section{
		Title: i18n.New("report.heading.in-doubt"), Note: i18n.New("report.note.in-doubt"),
		Columns: columns("protocol", "phase", "longest", "worst", "lock-seconds", "blocked", "unresolved"),
	}
	for i := range r.Rows {
		for _, p := range r.Rows[i].Phases {
			if d := p.InDoubt; d != nil {
				t.Rows = append(t.Rows, []i18n.Message{
					r.Rows[i].Title, phaseName(p.Name), d.Longest.describe(), i18n.Plain(formatNumber(d.WorstMillis)),
					d.LockSeconds.describe(), d.BlockedRequests.describe(), describeCount(d.Unresolved),
				})
			}
		}
	}
	return t
}

// costTable returns the table of messages, bytes and fsyncs per operation.
func (r *Report) costTable() section {
	t := section{
		Title: i18n.New("report.heading.cost"), Note: i18n.New("report.note.cost"),
		Columns: columns("protocol", "kind", "operations", "messages", "bytes", "fsyncs", "message-delays", "background"),
	}
	for i := range r.Rows {
		for _, c := range r.Rows[i].Cost {
			t.Rows = append(t.Rows, []i18n.Message{
				r.Rows[i].Title, kindName(history.Kind(c.Kind)), describeCount(c.Answered), c.Messages.describe(), c.Bytes.describe(),
				c.Fsyncs.describe(), c.MessageDelays.describe(), r.Rows[i].BackgroundMessages.describe(),
			})
		}
	}
	return t
}
