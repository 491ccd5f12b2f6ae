package reports

import (
	"cmp"
	"math"
	"slices"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// ranking returns the rows from the best to the worst: by the targets that they miss or leave open, and then by their
// figures. Rows without targets follow those with some.
func (q *Question) ranking() []*RowReport {
	score := func(row *RowReport) []float64 {
		figure := func(name string) float64 {
			return max(*cmp.Or(row.cell(name).Value, new(math.MaxFloat64)), row.cell(name).resolution)
		}
		targets := []float64{oneIf(row.Targets == nil), float64(row.countCells(verdict.Violated)), float64(row.countCells(verdict.Unknown))}
		switch {
		case q.Name == questionReplicas:
			isOtherJob := row.Targets == nil && (row.IsCommitProtocol || row.mainPhase().RunsWithFault == 0)
			return append(targets, oneIf(isOtherJob), figure(measureOutage), figure(measureLost), figure(measureWrite))
		case row.Family == familyBASE:
			return append(targets, oneIf(!row.cell(measureAllOrNothing).isClean()), 1, -row.servedTenths(), figure(measureTransfer))
		}
		return append(targets, oneIf(!row.cell(measureAllOrNothing).isClean()), 0, float64(row.countOutcomes(outcomeOneBlocks)), figure(measureTransfer))
	}
	rows := pointersTo(q.rows)
	slices.SortStableFunc(rows, func(a, b *RowReport) int { return slices.Compare(score(a), score(b)) })
	return rows
}

func oneIf(condition bool) float64 {
	if condition {
		return 1
	}
	return 0
}

func pointersTo[T any](list []T) (pointers []*T) {
	for i := range list {
		pointers = append(pointers, &list[i])
	}
	return pointers
}

// firstRow returns the first of the rows that matches, or nil.
func firstRow(rows []*RowReport, matches func(*RowReport) bool) *RowReport {
	if i := slices.IndexFunc(rows, matches); i >= 0 {
		return rows[i]
	}
	return nil
}

// servedTenths rounds the share that is served in a partition, since chance moves it by a few percent.
func (r *RowReport) servedTenths() float64 {
	return math.Round(*cmp.Or(r.cell(measureServed).Value, new(0.0)) / 10)
}

// countCells returns the number of the row's targets that have the given status.
func (r *RowReport) countCells(status verdict.Status) int {
	return sumOf(r.Cells, func(c Cell) int { return int(oneIf(c.Status == status)) })
}

// bestOther returns the design beside which a row is replayed, or nil. It is the best one that misses fewer targets. Otherwise
// AP stands beside what is not, and BASE beside ACID, since two of the same class would show the same.
func (q *Question) bestOther(row *RowReport) *RowReport {
	others := slices.DeleteFunc(q.ranking(), func(other *RowReport) bool { return other == row })
	isSameJob := func(other *RowReport) bool { return other.IsCommitProtocol == row.IsCommitProtocol }
	differs := func(other *RowReport) bool {
		return isSameJob(other) && (other.Family != row.Family || row.Family == "" && (other.CAP == capAP) != (row.CAP == capAP))
	}
	isBetter := func(other *RowReport) bool {
		return other.Targets != nil && other.countCells(verdict.Violated) < row.countCells(verdict.Violated)
	}
	return cmp.Or(firstRow(others, isBetter), firstRow(others, differs), firstRow(others, isSameJob), firstRow(others, func(*RowReport) bool { return true }))
}

// answer returns the values of Conclusion.Answer and Conclusion.Price.
func (q *Question) answer() (answer, price i18n.Message) {
	ranking := q.ranking()
	best := ranking[0]
	switch {
	case !slices.ContainsFunc(ranking, (*RowReport).HasEvidence):
		return i18n.New("report.answer.no-requests"), price
	case q.Inputs == nil:
		violated := sumOf(q.rows, func(row RowReport) int { return int(oneIf(*cmp.Or(row.cell(measureConsistency).Value, new(0.0)) > 0)) })
		return i18n.New("report.answer.recorded", "Count", violated, "Total", len(q.rows)), price
	case best.Targets == nil && q.Name == questionTransfers:
		return chooseFamily(ranking)
	case best.Targets == nil:
		return chooseClass(ranking)
	case best.Targets.Status == verdict.Unknown:
		return i18n.New("report.answer.undecided", "Design", best.Title), find(best.Cells, func(c *Cell) bool { return c.Status == verdict.Unknown }).describeFinding()
	case best.Targets.Status == verdict.Violated:
		if len(ranking) > 1 && ranking[1].Targets != nil && best.countCells(verdict.Violated) < ranking[1].countCells(verdict.Violated) {
			price = i18n.New("report.closest", "Design", best.Title)
		}
		return i18n.New("report.answer.missed"), price
	}
	winners := q.winners()
	ranking = slices.DeleteFunc(ranking, func(row *RowReport) bool { return !slices.Contains(winners, row) })
	answer = i18n.New("report.answer.met", "Count", len(winners), "Designs", describeDesigns(winners, best))
	if len(bestOfEachClass(ranking)) > 1 { // Their prices say how they differ.
		return answer, describePrices(ranking)
	}
	return answer, i18n.Sentences(describePrices(ranking), q.describeDifferences())
}

// winners returns the rows that meet their targets, in the order of the table.
func (q *Question) winners() []*RowReport {
	return slices.DeleteFunc(pointersTo(q.rows), func(row *RowReport) bool { return row.Targets == nil || row.Targets.Status != verdict.Holds })
}

// namedDesignsMax is the number of designs that a sentence names.
const namedDesignsMax = 3

// describeDesigns names the rows, or only the best of them if they are many.
func describeDesigns(rows []*RowReport, best *RowReport) i18n.Message {
	if len(rows) > namedDesignsMax {
		return i18n.New("report.designs", "Design", best.Title, "Count", len(rows)-1)
	}
	return i18n.And(mapOf(rows, func(row *RowReport) i18n.Message { return row.Title })...)
}

// bestOfEachClass returns the first of the rows in each family, or else in each class of CAP.
func bestOfEachClass(rows []*RowReport) (distinct []*RowReport) {
	for _, row := range rows {
		if class := cmp.Or(row.Family, row.CAP); class != "" {
			findOrAppend(&distinct, func(other **RowReport) bool { return cmp.Or((*other).Family, (*other).CAP) == class }, row)
		}
	}
	return distinct
}

// describePrices says what the given designs give up, once for each class among them.
func describePrices(rows []*RowReport) i18n.Message {
	distinct := bestOfEachClass(rows)
	var prices []i18n.Message
	for _, row := range distinct {
		var design i18n.Message
		if len(distinct) > 1 || slices.ContainsFunc(rows, func(other *RowReport) bool { return !other.describePrice().Equal(row.describePrice()) }) {
			design = row.Title
		}
		if price := row.describePrice(); !price.IsZero() {
			prices = append(prices, i18n.New("report.price", "Design", design, "Price", price))
		}
	}
	return i18n.Sentences(prices...)
}

// servedPercentMin is the share of the requests below which a partition is said to harm clients that it has not cut off.
const servedPercentMin = 66

// describePrice says what a design gives up. It may return the zero Message.
func (r *RowReport) describePrice() i18n.Message {
	var prices []i18n.Message
	add := func(name string, isPaid func(value float64) bool) {
		if c := r.cell(name); c.Value != nil && (isPaid(*c.Value) || c.IsForEver) {
			prices = append(prices, i18n.New("report.price."+name, "Value", c.describeValue(), "IsForEver", int(oneIf(c.IsForEver))))
		}
	}
	if r.Family != "" {
		add(measureHalfVisible, func(millis float64) bool { return millis > 0 })
		add(measureLocked, func(millis float64) bool { return millis > 0 })
	}
	if r.IsCommitProtocol && r.Family != familyBASE {
		add(measureServed, func(percent float64) bool { return percent < servedPercentMin })
	}
	if prices == nil && r.CAP != "" && r.Family != familyBASE {
		return i18n.New("report.price." + r.CAP)
	}
	return i18n.And(prices...)
}

// A lead is a measure in which some of the designs that meet the targets are clearly ahead of the others.
type lead struct {
	measure string
	rows    []*RowReport
}

const (
	// leadFactor is the ratio of two figures above which they differ by more than chance.
	leadFactor = 1.2
	// leadsMax is the number of differences that the answer names.
	leadsMax = 3
)

// findLeads returns how the designs that meet the targets differ.
func (q *Question) findLeads() (leads []lead) {
	names := []string{measureWrite, measureRead, measureOutage, measureLost, measureSoftState, measureConvergence}
	if q.Name == questionTransfers {
		names = []string{measureTransfer, measureHalfVisible, measureLocked, measureServed}
	}
	for _, name := range names {
		rows := slices.DeleteFunc(q.winners(), func(row *RowReport) bool { return row.cell(name).Value == nil })
		isBehind := func(row *RowReport) bool {
			return slices.ContainsFunc(rows, func(other *RowReport) bool { return row.cell(name).isClearlyWorse(other.cell(name)) })
		}
		if ahead := slices.DeleteFunc(slices.Clone(rows), isBehind); len(ahead) < len(rows) && len(leads) < leadsMax {
			leads = append(leads, lead{name, ahead})
		}
	}
	return leads
}

// isClearlyWorse reports whether a reader can see that c is worse than other. Both must have values.
func (c *Cell) isClearlyWorse(other *Cell) bool {
	own, others := max(*cmp.Or(c.atBest, c.Value), c.resolution), max(*other.Value, other.resolution)
	return c.isWorse(own, others) && max(own, others) > leadFactor*min(own, others) && !c.describeValue().Equal(other.describeValue())
}

// describeDifferences says how the designs that meet the targets differ, if there are several.
func (q *Question) describeDifferences() i18n.Message {
	leads := q.findLeads()
	if leads == nil && len(q.winners()) > 1 {
		return i18n.New("report.lead.none")
	}
	return i18n.Sentences(mapOf(leads, func(l lead) i18n.Message {
		return i18n.New("report.lead", "Measure", i18n.New("report.lead."+l.measure), "Designs", describeDesigns(l.rows, l.rows[0]))
	})...)
}

// chooseClass says which classes of CAP the designs have, and names the best of each.
func chooseClass(ranking []*RowReport) (answer, price i18n.Message) {
	bestOf := func(class string) *RowReport {
		return firstRow(ranking, func(row *RowReport) bool { return row.CAP == class })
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

// chooseFamily names the best ACID and the best BASE design among those that end every transfer whole.
func chooseFamily(ranking []*RowReport) (answer, price i18n.Message) {
	var chosen []*RowReport
	var advice []i18n.Message
	for _, family := range []string{familyACID, familyBASE} {
		if row := firstRow(ranking, func(row *RowReport) bool { return row.Family == family && row.cell(measureAllOrNothing).isClean() }); row != nil {
			chosen, advice = append(chosen, row), append(advice, i18n.New("report.choice."+family, "Design", row.Title), describePrices([]*RowReport{row}))
		}
	}
	switch len(chosen) {
	case 0:
		return i18n.New("report.answer.no-atomicity"), price
	case 1:
		return i18n.New("report.answer.class", "Design", chosen[0].Title, "Class", i18n.New("report.class."+chosen[0].Family)), describePrices(chosen)
	}
	return i18n.New("report.answer.families"), i18n.New("report.lines", "First", i18n.Sentences(advice[:2]...), "Second", i18n.Sentences(advice[2:]...))
}
