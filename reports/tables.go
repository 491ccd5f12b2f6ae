package reports

import (
	"cmp"

	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// columns returns the translatable column titles for a table of a report. Each of names is looked
// up in the translation catalog as "report.column.<name>".
func columns(names ...string) []i18n.Message {
	return mapOf(names, func(name string) i18n.Message { return i18n.New("report.column." + name) })
}

// verdictCell returns a table cell with the symbol for a check's result, such as ✓ or ✗, followed
// by the given text.
func verdictCell(status verdict.Status, text i18n.Message) i18n.Message {
	return i18n.New("report.verdict.cell", "Symbol", status.Symbol(), "Text", text)
}

// modelTable returns the table of which consistency models each compared protocol configuration
// satisfied, followed by the definitions of the models.
func (r *Report) modelTable() section {
	t := section{Level: 3, Class: "models", Title: i18n.New("report.heading.models"), Columns: columns("design")}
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

// placeTables returns a table for each phase, with the worst figures of each design at each place.
func (q *Question) placeTables() (tables []section) {
	write, writeColumn := history.Write, "write-before-during"
	if q.Name == questionTransfers {
		write, writeColumn = history.Transfer, "transfer-before-during"
	}
	for i, phase := range q.rows[0].Phases {
		t := section{Level: 3, Text: phase.Title, Class: "compact"}
		t.Columns = columns("design", "clients", "answered", "outage", "read-before-during", writeColumn, "lost-per-run")
		if phase.Name != phaseMain {
			t.Title = phaseName(phase.Name)
		}
		for _, row := range q.rows {
			name := row.Title
			for _, side := range row.Phases[i].Sides {
				answered := noValue
				if side.Total.Percent != nil {
					answered = i18n.Plain(formatWholePercent(side.Total.Percent.Min / 100))
				}
				t.Rows = append(t.Rows, []i18n.Message{
					name, sideName(side.Side), answered, side.Outage.describeTime(),
					side.findKind(history.Read).describeLatencies(), side.findKind(write).describeLatencies(), side.LostWrites.describe(),
				})
				name = i18n.Message{}
			}
		}
		tables = append(tables, t)
	}
	return tables
}

func (k *KindReport) describeLatencies() i18n.Message {
	if k == nil {
		return noValue
	}
	return i18n.New("report.before-during", "Before", k.LatencyBefore.Median.describeTime(), "During", k.Latency.Median.describeTime())
}

// dataTable returns the table of the stale reads and the lost writes in all runs of each design and phase.
func (r *Report) dataTable() section {
	t := section{
		Level: 3, Title: i18n.New("report.heading.data"), Class: "compact",
		Columns: columns("design", "failure", "stale-reads", "max-missed", "age", "divergence", "convergence", "lost-writes", "mixed"),
	}
	for _, row := range r.Rows {
		name := row.Title
		for _, p := range row.Phases {
			s, replicas := &p.Staleness, cmp.Or(p.Replicas, &ReplicaReport{})
			age, mixed := noValue, noValue
			if s.AgeMax != nil {
				age = describeMillis(*s.AgeMax)
			}
			if p.DecidedTxns > 0 {
				mixed = describeFraction(p.MixedTxns, p.DecidedTxns)
			}
			t.Rows = append(t.Rows, []i18n.Message{
				name, phaseName(p.Name), describeFraction(s.Stale, s.Reads), describeCount(s.MaxMissedWrites), age,
				replicas.Divergence.describeTime(), replicas.Convergence.describeTime(), p.LostWrites.describe(), mixed,
			})
			name = i18n.Message{}
		}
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
		Note: i18n.New("report.note.in-doubt"), Class: "compact",
		Columns: columns("design", "failure", "longest", "lock-seconds", "blocked", "unresolved"),
	}
	for i := range r.Rows {
		for _, p := range r.Rows[i].Phases {
			if d := p.InDoubt; d != nil {
				t.Rows = append(t.Rows, []i18n.Message{
					r.Rows[i].Title, phaseName(p.Name), d.Longest.describeTime(),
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
		Level: 3, Title: i18n.New("report.heading.cost"), Note: i18n.New("report.note.cost"), Class: "compact",
		Columns: columns("design", "kind", "operations", "messages", "bytes", "fsyncs", "message-delays", "background"),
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
