package reports

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
)

// headline is the table that answers the question of the report.
func (r *Report) headline() section {
	if r.Recorded {
		return r.headlineRecorded()
	}
	t := section{
		Level: 2, Title: "At a glance",
		Note: "Sides: the share of operations that succeeded within the deadline, among those due during the fault, over all runs. Latency: p50 / p99 from the intended start, before any fault. Fail-over: from the cut to the first write that succeeds. Recovery: from the heal until throughput is back at 95 %.",
		Columns: []string{
			"protocol", "linearizable", "minority side", "majority side", "others, while an owner of data is down", "read p50 / p99, ms", "write p50 / p99, ms",
			"fail-over, ms", "recovery, ms", "in doubt after a crash, lock-seconds", "PACELC",
		},
	}
	for i := range r.Rows {
		row := &r.Rows[i]
		cut := row.foremost()
		t.Rows = append(t.Rows, []string{
			row.Title, row.Verdicts[0].short(), kindsShort(cut.side(SideMinority)), kindsShort(cut.side(SideMajority)),
			kindsShort(row.named(PhaseOwner).side(SideOthers)), row.normal(history.Read), row.normal(history.Write),
			cut.Failover.orNever(cut.Broken), cut.Recovery.orNever(cut.Struck), row.crashDoubt().LockSeconds.short(), row.PACELC.Label,
		})
	}
	return t
}

// struck lists the faults of each row.
func (r *Report) struck() section {
	t := section{
		Title:   "Where the faults were",
		Note:    "The faults hit each protocol where it hurts: its leader or, if it has none, a coordinator is cut off together with another node, and crashes; so does another node that holds data. There is data on both sides of the partition.",
		Columns: []string{"protocol", "leader or coordinator", "data"},
	}
	if r.Rows[0].Struck == "" {
		t.Note, t.Columns = "The faults of each run.", t.Columns[:1]
	}
	t.Columns = append(t.Columns, "nodes hit with the first seed")
	for i := range r.Rows {
		cells := []string{r.Rows[i].Title, r.Rows[i].Struck, r.Rows[i].Data}[:len(t.Columns)-1]
		var phases []string
		for _, p := range r.Rows[i].Phases {
			phases = append(phases, p.Faults)
		}
		t.Rows = append(t.Rows, append(cells, strings.Join(phases, "\n")))
	}
	return t
}

// headlineRecorded is the headline for histories from elsewhere.
func (r *Report) headlineRecorded() section {
	t := section{
		Level: 2, Title: "What the histories show",
		Note:    "Answered: share of operations that succeeded, within a second if the history has times. Latency: p50 / p99 in ms, n operations. Stale reads: those that missed a write acknowledged before they began; k: how many at most.",
		Columns: []string{"history", "linearizable", "strongest that is not violated", "answered", "read p50 / p99, ms", "write p50 / p99, ms", "stale reads", "k, at most"},
	}
	for i := range r.Rows {
		row := &r.Rows[i]
		_, strongest := row.strongest()
		p := &row.Phases[0]
		t.Rows = append(t.Rows, []string{
			row.Title, row.Verdicts[0].short(), strongest, answeredByKind(p), row.normal(history.Read), row.normal(history.Write),
			fmt.Sprintf("%d of %d", p.Stale.Stale, p.Stale.Reads), fmt.Sprint(p.Stale.KMax),
		})
	}
	return t
}

// answeredByKind shows what was answered on all sides together.
func answeredByKind(p *PhaseReport) string {
	shares := map[history.Kind]measure.Share{}
	for _, side := range p.Sides {
		for _, k := range side.Kinds {
			sum := shares[k.Kind]
			sum.Add(k.Available.Share)
			shares[k.Kind] = sum
		}
	}
	var list []string
	for _, kind := range slices.Sorted(maps.Keys(shares)) {
		list = append(list, fmt.Sprintf("%ss %s", kind, Available{Share: shares[kind]}.words()))
	}
	return strings.Join(list, "\n")
}

// kindsShort shows what was answered of each kind.
func kindsShort(s *SideReport) string {
	if s == nil {
		return none
	}
	var lines []string
	for _, kind := range []history.Kind{history.Read, history.Write, history.Transfer, history.Txn, history.CAS, history.Append} {
		if k := s.of(kind); k != nil && k.Offered {
			lines = append(lines, string(kind)+"s "+percentOf(k.Available))
		} else if k != nil {
			lines = append(lines, string(kind)+"s not offered")
		}
	}
	return strings.Join(lines, "\n")
}

// normal shows the latency of a kind before any fault, in the first phase.
func (r *RowReport) normal(kind history.Kind) string {
	t := r.Normal[kind]
	if t.N == 0 {
		return none
	}
	return fmt.Sprintf("%s / %s\nn=%d", millisWords(t.P50), millisWords(t.P99), t.N)
}

// tables returns the tables of details: faults, phases, latency and cost.
func (r *Report) tables() []section {
	var tables []section
	if !r.Recorded {
		tables = append(tables, r.struck())
	}
	seen := map[string]bool{}
	for i := range r.Rows {
		for _, p := range r.Rows[i].Phases {
			if !seen[p.Name] {
				seen[p.Name] = true
				answered, data := r.phaseTable(p.Name), r.dataTable(p.Name)
				if len(seen) > 1 { // what the columns are is said once
					answered.Note, data.Note = "", ""
				}
				if p.Title != "" {
					answered.Note = strings.TrimSpace("In this phase " + p.Title + ". " + answered.Note)
				}
				tables = append(tables, answered, data)
			}
		}
	}
	return slices.DeleteFunc(append(tables, r.latencyTable(), r.doubtTable(), r.costTable()), func(t section) bool { return len(t.Rows) == 0 })
}

// phaseTable shows what was answered in a phase, and how soon.
func (r *Report) phaseTable(name string) section {
	t := section{
		Title: "Phase " + name + ": what was answered",
		Note:  "Answered: succeeded within the deadline, among the operations due during the fault [quartiles over the runs, in %]. Latency: p50 / p99 / p99.9 in ms from the intended start, of all that succeeded, however late [quartiles of the runs' medians]; p99.9 needs 1000 operations. CAP availability (Gilbert and Lynch): requests that reached a node which did not crash and eventually got an answer that is not an error.",
		Columns: []string{
			"protocol", "side", "kind", "answered", "latency during the fault", "CAP availability",
			"ok/s before → during → after", "errors (fail + unknown)",
		},
	}
	for i := range r.Rows {
		p := r.Rows[i].named(name)
		if p == nil {
			continue
		}
		ofPhase := []string{p.CAP.words(), fmt.Sprintf("%s → %s → %s", p.Goodput[0].short(), p.Goodput[1].short(), p.Goodput[2].short()), errorsShort(p)}
		for _, side := range p.Sides {
			for _, k := range side.Kinds {
				cells := []string{r.Rows[i].Title, side.Side, string(k.Kind), k.Available.words(), k.Latency.words()}
				if !k.Offered {
					cells[3], cells[4] = "not offered", none
				}
				t.Rows = append(t.Rows, append(cells, ofPhase...))
				clear(ofPhase) // they stand in its first line only
			}
		}
	}
	return t
}

func errorsShort(p *PhaseReport) string {
	var list []string
	for _, e := range p.Errors {
		list = append(list, fmt.Sprintf("%s %d + %d", e.Error, e.Fail, e.Info))
	}
	return cmp.Or(strings.Join(list, ", "), "none")
}

// dataTable shows what became of the data in a phase.
func (r *Report) dataTable(name string) section {
	t := section{
		Title: "Phase " + name + ": what happened to the data",
		Note:  "Fail-over: from the cut or crash to the first write or transfer answered on the majority side. Stale reads: according to the clients' history (in brackets: to the true order of versions). k: the most acknowledged versions that a read missed; t: how long ago the oldest of them was acknowledged. Divergence: the most distinct values of one key during the fault, minus one. Convergence: from the heal to the last instant at which copies differ, for keys that are no longer written. Lost: acknowledged, never overwritten, and gone at the end (outrun: a concurrent write won).",
		Columns: []string{
			"protocol", "fail-over, ms", "recovery, ms", "stale reads", "k, at most", "t p50 / p99 / max, ms",
			"divergence", "convergence, ms", "lost of acknowledged writes", "transactions with mixed outcome",
		},
	}
	for i := range r.Rows {
		p := r.Rows[i].named(name)
		if p == nil {
			continue
		}
		stale := fmt.Sprintf("%d of %d", p.Stale.Stale, p.Stale.Reads)
		if p.Stale.ByVersionOf > 0 {
			stale += fmt.Sprintf(" (%d of %d)", p.Stale.ByVersion, p.Stale.ByVersionOf)
		}
		ages := none
		if p.Stale.AgeP50 != nil {
			ages = fmt.Sprintf("%s / %s / %s", millisWords(p.Stale.AgeP50), millisWords(p.Stale.AgeP99), millisWords(p.Stale.AgeMax))
		}
		diverged, converged := "one copy per key", none
		if r.Recorded {
			diverged = "not known"
		}
		if p.Copies != nil {
			diverged, converged = p.Copies.Diverged.short(), p.Copies.Convergence.short()
		}
		mixed := none
		if p.Decided > 0 {
			mixed = fmt.Sprintf("%d of %d", p.Mixed, p.Decided)
		}
		t.Rows = append(t.Rows, []string{
			r.Rows[i].Title, p.Failover.orNever(p.Broken), p.Recovery.orNever(p.Struck), stale, fmt.Sprint(p.Stale.KMax), ages,
			diverged, converged, lostShort(p.Lost), mixed,
		})
	}
	return t
}

func lostShort(l LostReport) string {
	if l.Runs == 0 {
		return fmt.Sprintf("%d of %d that were read at the end", l.ByReads, l.ByReadsOf)
	}
	text := fmt.Sprintf("%d of %d", l.Lost, l.Acknowledged)
	if l.Outrun > 0 {
		text += fmt.Sprintf(" (outrun: %d)", l.Outrun)
	}
	return text
}

// latencyTable shows how latency grows with the delay.
func (r *Report) latencyTable() section {
	t := section{
		Title:   "Without a fault: latency and the delay of the network",
		Note:    "p50 / p99 / p99.9 in ms [quartiles of the runs' medians]. Sensitivity: by how much the median grows for each millisecond of one-way delay: the number of successive messages that half of the operations wait for.",
		Columns: []string{"protocol", "kind", "sensitivity, ms/ms"},
	}
	for i := range r.Rows {
		for _, s := range r.Rows[i].Steady {
			if len(t.Rows) == 0 {
				for _, d := range s.Delays {
					t.Columns = append(t.Columns, fmt.Sprintf("at %d ms one way", d.Millis))
				}
			}
			cells := []string{r.Rows[i].Title, string(s.Kind), s.Slope.short()}
			for _, d := range s.Delays {
				cells = append(cells, d.Latency.words())
			}
			t.Rows = append(t.Rows, cells)
		}
	}
	return t
}

// doubtTable shows the cost of being in doubt.
func (r *Report) doubtTable() section {
	t := section{
		Title:   "Blocking: the cost of having voted YES without knowing the outcome",
		Note:    "A run's figures, median [quartiles] over the runs. Longest: from a YES to the decision, of the branch that waited longest. Bystanders: requests of others that ran into a lock in doubt.",
		Columns: []string{"protocol", "phase", "longest, ms", "lock-seconds", "bystanders", "in doubt at the end, all runs"},
	}
	for i := range r.Rows {
		for _, p := range r.Rows[i].Phases {
			if d := p.InDoubt; d != nil {
				t.Rows = append(t.Rows, []string{
					r.Rows[i].Title, p.Name, d.Longest.short(), d.LockSeconds.short(), d.Bystanders.short(), fmt.Sprint(d.Open),
				})
			}
		}
	}
	return t
}

// costTable shows what an operation costs.
func (r *Report) costTable() section {
	t := section{
		Title:   "Cost of an operation",
		Note:    "Per answered operation, without faults, median [quartiles] over the runs; writes and transfers together. Upkeep: messages per second that belong to no request, in the whole cluster.",
		Columns: []string{"protocol", "kind", "n", "messages", "bytes", "forced writes", "message delays", "upkeep, messages/s"},
	}
	for i := range r.Rows {
		for _, c := range r.Rows[i].Cost {
			t.Rows = append(t.Rows, []string{
				r.Rows[i].Title, c.Kind, fmt.Sprint(c.Answered), c.Messages.short(), c.Bytes.short(), c.Forces.short(),
				c.Delays.short(), r.Rows[i].Upkeep.short(),
			})
		}
	}
	return t
}
