package reports

import (
	"cmp"
	"math"
	"slices"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// ranking returns the rows from the best to the worst: by the targets that they miss or leave open, and then by their
// outage, lost writes and latency. Rows without targets follow, and last of them commit protocols and designs that met no fault.
func (r *Report) ranking() (rows []*RowReport) {
	for i := range r.Rows {
		rows = append(rows, &r.Rows[i])
	}
	score := func(row *RowReport) []float64 {
		figure := func(name string) float64 {
			return max(*cmp.Or(row.cell(name).Value, new(math.MaxFloat64)), row.cell(name).resolution)
		}
		group := 0.0
		if row.Targets == nil {
			group = 1
		}
		if row.Targets == nil && (row.IsCommitProtocol || row.mainPhase().RunsWithFault == 0) {
			group = 2
		}
		return []float64{
			group, float64(row.countCells(verdict.Violated)), float64(row.countCells(verdict.Unknown)),
			figure(measureOutage), figure(measureLost), figure(measureWrite),
		}
	}
	slices.SortStableFunc(rows, func(a, b *RowReport) int { return slices.Compare(score(a), score(b)) })
	return rows
}

// countCells returns the number of the row's targets that have the given status.
func (r *RowReport) countCells(status verdict.Status) int {
	return sumOf(r.Cells, func(c Cell) int {
		if c.Status == status {
			return 1
		}
		return 0
	})
}

// bestOther returns the design beside which a row is replayed, or nil. It is the best one that misses fewer targets. Otherwise
// an AP design stands beside one that is not, if there is such a pair, since two of the same class would show the same.
func (r *Report) bestOther(row *RowReport) *RowReport {
	others := slices.DeleteFunc(r.ranking(), func(other *RowReport) bool { return other == row })
	isSameJob := func(other **RowReport) bool { return (*other).IsCommitProtocol == row.IsCommitProtocol }
	differs := func(other **RowReport) bool { return isSameJob(other) && ((*other).CAP == capAP) != (row.CAP == capAP) }
	isBetter := func(other **RowReport) bool {
		return (*other).Targets != nil && (*other).countCells(verdict.Violated) < row.countCells(verdict.Violated)
	}
	return *cmp.Or(find(others, isBetter), find(others, differs), find(others, isSameJob), find(others, func(**RowReport) bool { return true }), new(*RowReport))
}

// namedDesignsMax is the number of designs that the answer names.
const namedDesignsMax = 3

// answer returns the values of Report.Answer and Report.Price.
func (r *Report) answer() (answer, price i18n.Message) {
	ranking := r.ranking()
	best := ranking[0]
	switch {
	case !slices.ContainsFunc(r.Rows, func(row RowReport) bool { return row.HasEvidence() }):
		return i18n.New("report.answer.no-requests"), price
	case r.Recorded:
		isViolated := func(row RowReport) bool { return *cmp.Or(row.cell(measureConsistency).Value, new(0.0)) > 0 }
		return i18n.New("report.answer.recorded", "Count", len(r.Rows)-len(slices.DeleteFunc(slices.Clone(r.Rows), isViolated)), "Total", len(r.Rows)), price
	case best.Targets == nil:
		return r.answerWithoutTargets(ranking)
	case best.Targets.Status == verdict.Unknown:
		return i18n.New("report.answer.undecided", "Design", best.Title), find(best.Cells, func(c *Cell) bool { return c.Status == verdict.Unknown }).DescribeFinding()
	case best.Targets.Status == verdict.Violated:
		return i18n.New("report.answer.missed"), price
	}
	winners := slices.DeleteFunc(ranking, func(row *RowReport) bool { return row.Targets == nil || row.Targets.Status != verdict.Holds })
	var names []i18n.Message
	for i := range r.Rows {
		if slices.Contains(winners, &r.Rows[i]) {
			names = append(names, r.Rows[i].Title)
		}
	}
	designs := i18n.And(names...)
	if len(names) > namedDesignsMax {
		designs = i18n.New("report.designs", "Design", best.Title, "Count", len(names)-1)
	}
	return i18n.New("report.answer.met", "Count", len(names), "Designs", designs), describePrices(winners)
}

// describePrices says what the given designs give up, once for each class of CAP among them.
func describePrices(rows []*RowReport) i18n.Message {
	var distinct []*RowReport
	for _, row := range rows {
		if row.CAP != "" {
			findOrAppend(&distinct, func(other **RowReport) bool { return (*other).CAP == row.CAP }, row)
		}
	}
	var prices []i18n.Message
	for _, row := range distinct {
		var design i18n.Message
		if len(distinct) > 1 {
			design = row.Title
		}
		prices = append(prices, i18n.New("report.price", "Design", design, "Price", i18n.New("report.price."+row.CAP)))
	}
	return i18n.Sentences(prices...)
}

// answerWithoutTargets says which classes of CAP the designs have, and names the best of each.
func (r *Report) answerWithoutTargets(ranking []*RowReport) (answer, price i18n.Message) {
	bestOf := func(class string) *RowReport {
		return *cmp.Or(find(ranking, func(row **RowReport) bool { return (*row).CAP == class }), new(*RowReport))
	}
	cp, ap := bestOf(capCP), bestOf(capAP)
	if cp != nil && ap != nil {
		return i18n.New("report.answer.both"), i18n.New("report.price.choice", "CP", cp.Title, "AP", ap.Title)
	}
	best := cmp.Or(cp, ap, bestOf(capNeither))
	if best == nil {
		return i18n.New("report.answer.unclassified"), price
	}
	return i18n.New("report.answer.class", "Design", best.Title, "Class", i18n.New("report.class."+best.CAP)), describePrices([]*RowReport{best})
}
