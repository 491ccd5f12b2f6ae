package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"quorumlab/checker"
	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
)

// availableFrom is the minimum share of operations answered within the deadline for a side
// to count as available.
const availableFrom = 0.8

// find returns the first element that satisfies a predicate, or nil if there is none.
func find[T any](all []T, is func(*T) bool) *T {
	for i := range all {
		if is(&all[i]) {
			return &all[i]
		}
	}
	return nil
}

// entry returns the element that satisfies a predicate, adding it if there is none.
func entry[T any](list *[]T, is func(*T) bool, added T) *T {
	if one := find(*list, is); one != nil {
		return one
	}
	*list = append(*list, added)
	return &(*list)[len(*list)-1]
}

// cut returns the phase that says most about a partition: the first in which something
// struck and there were two sides; nil if there is none.
func (r *RowReport) cut() *PhaseReport {
	return find(r.Phases, func(p *PhaseReport) bool { return p.side(SideMinority) != nil && p.Struck > 0 })
}

// foremost returns the phase that summarizes the row: the one with a cut, or else the first.
func (r *RowReport) foremost() *PhaseReport { return cmp.Or(r.cut(), &r.Phases[0]) }

// HasEvidence reports whether anything that clients asked shows what the row gives up.
func (r *RowReport) HasEvidence() bool {
	return slices.ContainsFunc(r.Verdicts, func(v VerdictReport) bool { return v.Runs > 0 }) ||
		slices.ContainsFunc(r.Phases, func(p PhaseReport) bool { return len(p.Sides) > 0 })
}

// named returns the phase with a given name, or nil.
func (r *RowReport) named(name string) *PhaseReport {
	return find(r.Phases, func(p *PhaseReport) bool { return p.Name == name })
}

// side returns what was answered on a side, or nil.
func (p *PhaseReport) side(name string) *SideReport {
	if p == nil {
		return nil
	}
	return find(p.Sides, func(s *SideReport) bool { return s.Side == name })
}

// of returns the report of a kind of operation, or nil.
func (s *SideReport) of(kind history.Kind) *KindReport {
	if s == nil {
		return nil
	}
	return find(s.Kinds, func(k *KindReport) bool { return k.Kind == kind })
}

// ratio returns the share of a kind that was answered on a side; ok is false if
// none was asked, or it is not offered.
func (s *SideReport) ratio(kind history.Kind) (float64, bool) {
	k := s.of(kind)
	if k == nil || !k.Offered {
		return 0, false
	}
	return k.Available.Ratio()
}

// available reports whether a side answers enough, of each kind that is offered.
func (s *SideReport) available() bool { return s.lacking() == nil }

// lacking returns the first offered kind of which a side answers too little, or nil.
func (s *SideReport) lacking() *KindReport {
	if s == nil {
		return nil // nobody was there to ask
	}
	return find(s.Kinds, func(k *KindReport) bool {
		ratio, ok := s.ratio(k.Kind)
		return ok && ratio < availableFrom
	})
}

// full reports whether it answered every request, and at least one.
func (s *SideReport) full() bool { return s != nil && s.All.AllAnswered() }

// explain derives a row's label and commentary from the figures.
func (r *Report) explain(row *RowReport) {
	row.PACELC, row.Tradeoff = r.label(row), r.gaveUp(row)
	r.explainFigures(row)
	r.Bugs = append(r.Bugs, r.impossible(row)...)
}

// label derives the PACELC label.
func (r *Report) label(row *RowReport) PACELC {
	l := PACELC{P: "?", Why: "it is not known how the minority side of a partition was served, so nothing is known about P"}
	if cut := row.cut(); cut != nil && cut.side(SideMinority).available() && cut.side(SideMajority).available() {
		l.P, l.Why = "A", fmt.Sprintf("during the partition, all sides that were asked answer (at least %.0f %% of each kind)", 100*availableFrom)
	} else if cut != nil {
		l.Why = "during the partition, one side leaves more than a fifth of some kind unanswered, and "
		switch cut.Verdicts[0] {
		case verdict.Violated:
			l.P, l.Why = "–", l.Why+"yet the history is not linearizable"
		case verdict.Unknown:
			l.Why += "it is not known whether the history is linearizable"
		default:
			l.P, l.Why = "C", l.Why+"no violation of linearizability was found"
		}
	}
	e, because := r.elseLabel(row)
	l.E, l.Label, l.Why = e, "P"+l.P+"/E"+e, l.Why+"; "+because
	return l
}

// elseLabel derives the second half: L if answers come before another node was
// heard from, or are not consistent even without a fault; else C.
func (r *Report) elseLabel(row *RowReport) (label, why string) {
	if len(row.Steady) == 0 {
		return "?", "latency without faults was not compared at several network delays, so nothing is known about E"
	}
	for _, s := range row.Steady {
		if s.Kind != history.Transfer && s.Slope != nil && s.Slope.Median < 1 {
			return "L", fmt.Sprintf("without faults, half of all %ss are answered before any other node has replied (%.2f message delays)", s.Kind, s.Slope.Median)
		}
	}
	if c := find(row.Verdicts[0].Where, func(c *PhaseCount) bool { return c.Phase == withoutFault }); c != nil {
		return "L", fmt.Sprintf("even without faults, %d of %d runs are not linearizable", c.Shown, c.Runs)
	}
	return "C", "without faults, answers wait for other nodes, and no violation was found"
}

// percentOf words a share.
func percentOf(a Available) string {
	ratio, ok := a.Ratio()
	if !ok {
		return "none asked"
	}
	return percentWords(ratio)
}

// percentWords rounds so that 100 % is all and 0 % is none.
func percentWords(ratio float64) string {
	switch {
	case ratio == 1:
		return "100 %"
	case ratio > 0.999:
		return "> 99.9 %"
	case ratio > 0 && ratio < 0.001:
		return "< 0.1 %"
	}
	return strings.TrimSuffix(fmt.Sprintf("%.1f", 100*ratio), ".0") + " %"
}

// gaveUp says in one sentence what a row gave up, from its figures.
func (r *Report) gaveUp(row *RowReport) string {
	lin := row.Verdicts[0]
	var gave []string
	if lin.Verdict == verdict.Violated {
		gave = append(gave, "consistency: not linearizable"+lin.where())
		var lost []string
		for _, p := range row.Phases {
			if n := max(p.Lost.Lost, p.Lost.ByReads); n > 0 {
				lost = append(lost, fmt.Sprintf("%d of %d in the %s runs", n, p.Lost.Acknowledged, p.Name))
			}
		}
		if len(lost) > 0 {
			gave = append(gave, "acknowledged writes that were lost: "+strings.Join(lost, ", "))
		}
	}
	for _, side := range row.foremost().Sides {
		if r.Recorded || side.All.Answered == side.All.Total {
			continue
		}
		what := "availability"
		if side.available() {
			what = "some availability"
		}
		gave = append(gave, fmt.Sprintf("%s %s (%s)", what, cmp.Or(places[side.Side], "on side "+side.Side), kindsInWords(&side)))
	}
	for _, p := range row.Phases {
		if d := p.InDoubt; d != nil && d.Longest.Median >= float64(checker.LongInDoubt.Milliseconds()) {
			gave = append(gave, fmt.Sprintf("time, in the %s phase: locks stay in doubt for %.1f s (median of the longest)", p.Name, d.Longest.Median/1000))
		}
	}
	for _, level := range history.Levels() { // the weakest first: violating it violates all stronger ones
		if v := find(row.Verdicts, func(v *VerdictReport) bool { return v.Model == level.Name && v.Verdict == verdict.Violated }); v != nil {
			gave = append(gave, "isolation: its transactions violate the level "+level.Name+v.where())
			break
		}
	}
	switch {
	case len(gave) > 0:
		return "Gave up " + strings.Join(gave, "; ") + "."
	case !row.HasEvidence():
		return "What it gave up is not known: no client request put anything to the test."
	case lin.Runs > 0 && lin.Verdict == verdict.Unknown:
		return "What it gave up is not known: it was not decided whether its histories are linearizable."
	case lin.Runs > 0 && r.Recorded:
		return "It gave up no consistency: its history is linearizable."
	}
	return "Among the properties judged, it gave up none."
}

// places says where a side is. Others have the names that their scenario gave them.
var places = map[string]string{
	SideMinority: "on the minority side of a cut", SideMajority: "on the majority side of a cut",
	SideStruck: "on the node with the fault", SideOthers: "on the other nodes", SideAll: "where clients asked",
}

// kindsInWords names the kinds of request that a side did not always answer.
func kindsInWords(s *SideReport) string {
	if s.All.Answered == 0 {
		return "nothing was answered in time"
	}
	var parts []string
	for _, k := range s.Kinds {
		if k.Offered && k.Available.Answered < k.Available.Total {
			parts = append(parts, fmt.Sprintf("%s of %ss", percentOf(k.Available), k.Kind))
		}
	}
	return "answered in time: only " + strings.Join(parts, ", ")
}

// impossible lists results that can only be errors in the lab: a model that cannot hold on
// both sides of a cut, although both answered everything; and violations of the protocol's
// own invariants.
func (r *Report) impossible(row *RowReport) []string {
	var bugs []string
	if cut := row.cut(); cut != nil && cut.Struck == cut.Runs && cut.side(SideMinority).fullyWritable() && cut.side(SideMajority).fullyWritable() {
		for i, m := range r.Models {
			if !m.Sticky && cut.Verdicts[i] == verdict.Holds {
				bugs = append(bugs, fmt.Sprintf("%s comes out as %s although both sides of the partition answered everything: a model stronger than sticky available cannot be fully available under a partition, so the lab is wrong (or asked too little to notice)", row.ID, m.Name))
			}
		}
	}
	for _, name := range row.Failing {
		bugs = append(bugs, fmt.Sprintf("%s violates the invariant %s of its own protocol", row.ID, name))
	}
	return bugs
}

// fullyWritable reports whether a side answered everything, and writes among it.
func (s *SideReport) fullyWritable() bool {
	writes, _ := s.ratio(history.Write)
	return s.full() && writes > 0
}
