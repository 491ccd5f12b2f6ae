package reports

import (
	"cmp"
	"slices"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// isComparison reports whether the report is the built-in comparison of protocols, as opposed to a
// report on a user's scenario or on recorded histories.
func (r *Report) isComparison() bool { return len(r.Rows) > 0 && r.Rows[0].isInComparison() }

// groups returns the rows of the replicated stores and those of the commit protocols. The two do
// different jobs, so the overview and the plots never rank one against the other. The stores that
// were not found to be linearizable come first.
func (r *Report) groups() (stores, commit []*RowReport) {
	var linearizable []*RowReport
	for i := range r.Rows {
		switch row := &r.Rows[i]; {
		case row.IsCommitProtocol:
			commit = append(commit, row)
		case row.linearizability().Status == verdict.Holds:
			linearizable = append(linearizable, row)
		default:
			stores = append(stores, row)
		}
	}
	return append(stores, linearizable...), commit
}

// service counts the requests that some clients made during a fault, by what became of them.
type service struct {
	// Share counts all requests, and those that were answered in time.
	measure.Share
	// anomalies counts the answered requests that were stale reads or lost writes.
	anomalies int
}

// overviewKinds returns the kinds of operation that the report's overview counts for this protocol
// configuration, or nil for all kinds. Only the built-in comparison of all protocols restricts
// them, so that similar protocols are compared on the same work: reads and writes for a store, and
// transfers between two nodes for a commit protocol.
func (r *RowReport) overviewKinds() []history.Kind {
	switch {
	case !r.isInComparison():
		return nil
	case r.IsCommitProtocol && r.BaselineLatency[history.Transfer].N > 0:
		return []history.Kind{history.Transfer}
	}
	return []history.Kind{history.Read, history.Write}
}

// service counts how many requests this protocol configuration received and answered during the
// partition, or during its first simulated fault if there is no partition. side selects a group of
// clients, such as "minority", or all clients if it is "". kinds selects the operations; if it is
// empty, all supported ones count.
func (r *RowReport) service(side string, kinds ...history.Kind) (sum service) {
	for _, s := range r.mainPhase().Sides {
		for _, k := range s.Kinds {
			if (side == "" || s.Side == side) && k.Supported && (len(kinds) == 0 || slices.Contains(kinds, k.Kind)) {
				sum.Add(k.Availability.Share)
				sum.anomalies += k.Anomalies
			}
		}
	}
	return sum
}

// percentCell returns part/total as a table cell, or a dash if total is 0.
func percentCell(part, total int) i18n.Message {
	if total == 0 {
		return noValue
	}
	return i18n.Plain(formatWholePercent(float64(part) / float64(total)))
}

// overviewCells maps the name of each column of the overview's tables to the function that returns
// its cell for a row. Each cell holds a single value.
var overviewCells = map[string]func(*RowReport) i18n.Message{
	"pacelc": func(r *RowReport) i18n.Message {
		if r.PACELC.Partition == "?" && r.PACELC.Else == "?" {
			return noValue
		}
		return i18n.Plain(r.PACELC.Label)
	},
	"linearizable":        func(r *RowReport) i18n.Message { return r.linearizability().describeAsCell() },
	"strict-serializable": func(r *RowReport) i18n.Message { return r.findVerdict("strict-serializable").describeAsCell() },
	"minority":            func(r *RowReport) i18n.Message { return r.answeredCell(sideMinority) },
	"majority":            func(r *RowReport) i18n.Message { return r.answeredCell(sideMajority) },
	"answered":            func(r *RowReport) i18n.Message { return r.answeredCell("") },
	"stale-reads": func(r *RowReport) i18n.Message {
		reads := r.service("", history.Read)
		return percentCell(reads.anomalies, reads.Answered)
	},
	"writes-lost":      func(r *RowReport) i18n.Message { return describeCount(r.lostWrites()) },
	"read-latency":     func(r *RowReport) i18n.Message { return r.latencyCell(history.Read) },
	"write-latency":    func(r *RowReport) i18n.Message { return r.latencyCell(history.Write) },
	"transfer-latency": func(r *RowReport) i18n.Message { return r.latencyCell(history.Transfer) },
	"crash-in-doubt":   func(r *RowReport) i18n.Message { return secondsCell(r.inDoubt(phaseCrash).Longest) },
	"in-doubt":         func(r *RowReport) i18n.Message { return secondsCell(r.inDoubt(r.mainPhase().Name).Longest) },
	"strongest":        (*RowReport).strongestModel,
}

// findVerdict returns the result of checking this protocol configuration against the named
// consistency model, such as linearizability, or nil if it was not checked.
func (r *RowReport) findVerdict(model string) *VerdictReport {
	return find(r.Verdicts, func(v *VerdictReport) bool { return v.Model == model })
}

// describeAsCell returns a one-word table cell that says whether the consistency model that v is
// about held. It returns a dash if v is nil or no run exercised the model.
func (v *VerdictReport) describeAsCell() i18n.Message {
	switch {
	case v == nil || v.Runs == 0:
		return noValue
	case v.Status == verdict.Holds:
		return i18n.New("report.cell.holds")
	case v.Status == verdict.Violated:
		return i18n.New("report.cell.violated")
	}
	return i18n.New("report.unknown")
}

// answeredCell returns a table cell with the percentage of requests that were answered in time.
// side names a group of clients, such as the minority side of a partition, or is "" for all
// clients.
func (r *RowReport) answeredCell(side string) i18n.Message {
	s := r.service(side, r.overviewKinds()...)
	return percentCell(s.Answered, s.Total)
}

// latencyCell returns the text for a cell of the report's overview table: the median latency of the
// given kind of operation before any fault, in milliseconds.
func (r *RowReport) latencyCell(kind history.Kind) i18n.Message {
	if median := r.BaselineLatency[kind].P50; median != nil {
		return i18n.Plain(formatBriefly(*median))
	}
	return noValue
}

// secondsCell returns the text for a table cell: the median of a duration that was measured in
// milliseconds, shown in seconds. It returns a dash if millis is nil.
func secondsCell(millis *Figure) i18n.Message {
	if millis == nil {
		return noValue
	}
	return i18n.Plain(formatSeconds(millis.Median))
}

// overviewTables returns the summary tables at the top of the report, one for the replicated stores
// and one for the commit protocols, followed by a note that explains their columns. Empty tables
// are omitted.
func (r *Report) overviewTables() (tables []section) {
	add := func(rows []*RowReport, heading string, names ...string) {
		if len(rows) > 0 {
			tables = append(tables, overviewTable(rows, heading, names))
		}
	}
	stores, commit := r.groups()
	note := i18n.New("report.note.overview")
	switch {
	case r.Recorded:
		note = i18n.New("report.note.recorded-overview")
		add(stores, "history", "linearizable", "strongest", "answered", "stale-reads", "read-latency", "write-latency")
	case r.isComparison():
		note = i18n.Sentences(i18n.New("report.note.overview-comparison"), note)
		add(stores, "stores", "pacelc", "linearizable", "minority", "majority", "stale-reads", "writes-lost", "read-latency", "write-latency")
		add(commit, "commit", "pacelc", "strict-serializable", "minority", "majority", "transfer-latency", "crash-in-doubt")
	default:
		note = i18n.Sentences(i18n.New("report.note.overview-scenario"), note)
		add(stores, "run", "pacelc", "linearizable", "strict-serializable", "answered", "stale-reads", "writes-lost", "read-latency", "write-latency")
		add(commit, "commit", "pacelc", "linearizable", "strict-serializable", "answered", "transfer-latency", "in-doubt")
	}
	if len(commit) > 0 {
		note = i18n.Sentences(note, i18n.New("report.note.overview-in-doubt"))
	}
	return append(tables, section{Note: note})
}

// overviewTable returns a summary table with one line for each protocol configuration in rows. The
// first column holds the configuration's name, and `heading` selects its title. `names` lists the
// other columns, as keys of overviewCells. A column without any value is omitted.
func overviewTable(rows []*RowReport, heading string, names []string) section {
	names = slices.DeleteFunc(names, func(name string) bool {
		return !slices.ContainsFunc(rows, func(row *RowReport) bool { return !overviewCells[name](row).Equal(noValue) })
	})
	t := section{Columns: columns(append([]string{heading}, names...)...)}
	for _, row := range rows {
		cells := []i18n.Message{row.shortName()}
		for _, name := range names {
			cells = append(cells, overviewCells[name](row))
		}
		t.Rows = append(t.Rows, cells)
	}
	return t
}

// sentenceSection returns a list with one sentence for each protocol configuration, which says what
// it gave up, such as consistency or availability. If a configuration violated linearizability, its
// entry links to a replay of the violation.
func (r *Report) sentenceSection() section {
	s := section{Class: "sentences"}
	if len(r.Rows) > 2*unfoldedRowsMax {
		s.Title, s.IsFolded = i18n.New("report.heading.tradeoffs"), true
	}
	for _, row := range slices.Concat(r.groups()) {
		entry := item{Term: row.shortName(), Text: row.Tradeoff}
		if !row.Title.Equal(entry.Term) {
			entry.Text = i18n.New("report.titled-tradeoff", "Title", row.Title, "Tradeoff", row.Tradeoff)
		}
		page := cmp.Or(row.linearizability().Counterexample, &Counterexample{}).ReplayPage
		entry.Link = link{i18n.New("report.violation.see"), page}
		s.Items = append(s.Items, entry)
	}
	return s
}
