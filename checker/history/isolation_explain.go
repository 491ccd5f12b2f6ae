package history

import (
	"fmt"
	"slices"
	"strings"

	"quorumlab/checker/internal/depgraph"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// This file names and describes the anomalies in a history of transactions.

// explainedTxnsMax is the largest number of transactions in a counterexample that an explanation
// describes in full. A larger one gets a summary.
const explainedTxnsMax = 12

// explainedCyclesMax limits the cycles that an explanation lists for the other orders of the writes.
const explainedCyclesMax = 4

// txnName returns the short name, such as "T7", of a transaction.
func (t *isolationChecker) txnName(i int32) string { return fmt.Sprintf("T%d", t.txns[i].ID) }

// describeTxn names transaction i together with its client, as in "T7 (client 2)".
func (t *isolationChecker) describeTxn(i int32) i18n.Message {
	return t.txns[i].DescribeTxn(t.options.locate(t.txns[i]))
}

// locateTxns says where the first few of the given transactions are in the history's file. It returns
// the empty message if there are none, or there is no file.
func (t *isolationChecker) locateTxns(txns []int32) i18n.Message {
	if len(txns) == 0 || t.options.Locate == nil {
		return i18n.Message{}
	}
	var names []i18n.Message
	for _, i := range txns[:min(len(txns), explainedTxnsMax+1)] {
		names = append(names, t.describeTxn(i))
	}
	return i18n.New("history.isolation.places", "Txns", i18n.And(names...))
}

// describeRead returns a clause such as "transaction T7 (client 2) read x = [1 2]".
func (t *isolationChecker) describeRead(r *txnRead) i18n.Message {
	step := &t.txns[r.txn].MicroOps[r.index]
	return i18n.New("history.txn-read", "Txn", t.describeTxn(r.txn), "Result", t.model.describeRead(step.Key, step.Out))
}

// newFinding builds the report of an anomaly that exists in every order of the writes. Its
// explanation is the anomaly's name, followed by the text in detail.
func (t *isolationChecker) newFinding(anomaly Anomaly, detail i18n.Message, txns ...int32) *finding {
	heading := string(anomaly)
	if _, order := classOf(anomaly); order != 0 {
		heading = "ordered-cycle"
	}
	explanation := i18n.New("history.anomaly."+heading, "Name", anomaly, "Detail", detail)
	found := &finding{LevelResult{Status: verdict.Violated, Anomaly: anomaly, Explanation: withDistinctTimes(explanation)}, true}
	for _, i := range txns {
		found.Counterexample = append(found.Counterexample, *t.txns[i])
	}
	return found
}

// explainReorderedAppend reports a read that returned the append later without the append earlier
// of the same transaction before it.
func (t *isolationChecker) explainReorderedAppend(r *txnRead, earlier, later int32) *finding {
	writer := t.writes[later].txn
	return t.newFinding(incompatibleOrder, i18n.New("history.isolation.reordered", "Read", t.describeRead(r), "Writer", t.describeTxn(writer),
		"First", Some(t.valueOf(earlier)).describe(), "Second", Some(t.valueOf(later)).describe()), r.txn, writer)
}

// explainLostUpdate reports that the writers of the versions first and second both read the version read.
func (t *isolationChecker) explainLostUpdate(read, first, second *depgraph.Version) *finding {
	one, other, key := t.describeTxn(first.Writer), t.describeTxn(second.Writer), t.model.keyName(t.keys[read.Key].name)
	detail := i18n.New("history.isolation.lost-first-update", "First", one, "Second", other, "Key", key)
	if read.Write != noWrite {
		detail = i18n.New("history.isolation.lost-update", "First", one, "Second", other, "Key", key, "Value", Some(t.valueOf(read.Write)).describe())
	}
	found := t.newFinding(lostUpdate, detail, first.Writer, second.Writer)
	found.Cycle = t.exportCycle([]depgraph.Dependency{
		{From: first.Writer, To: second.Writer, Kind: depgraph.RW, Version: second},
		{From: second.Writer, To: first.Writer, Kind: depgraph.RW, Version: first},
	})
	return found
}

// kindsOf returns the kinds of all dependencies in the cycles.
func kindsOf(cycles ...[]depgraph.Dependency) (kinds depgraph.Kind) {
	for _, cycle := range cycles {
		for _, d := range cycle {
			kinds |= d.Kind
		}
	}
	return kinds
}

// classifyCycle returns the anomaly that a cycle represents. needed holds the kinds of dependency
// on which the cycle relies, and determines the suffix.
func classifyCycle(cycle []depgraph.Dependency, needed depgraph.Kind) Anomaly {
	var suffix Anomaly
	if needed&depgraph.Realtime != 0 {
		suffix = realtimeSuffix
	} else if needed&depgraph.Process != 0 {
		suffix = processSuffix
	}
	switch depgraph.ClassOf(cycle) {
	case depgraph.WriteCycles:
		return g0 + suffix
	case depgraph.FlowCycles:
		return g1c + suffix
	case depgraph.SingleCycles:
		if suffix == "" && depgraph.IsLostUpdate(cycle) {
			return lostUpdate
		}
		return gSingle + suffix
	case depgraph.NonadjacentCycles:
		return gNonadjacent + suffix
	}
	return g2Item + suffix
}

// nameViolation returns the name under which a level forbids the first of the cycles. The others are
// those to which the other orders of the writes lead.
func nameViolation(level Level, rule depgraph.Rule, cycles [][]depgraph.Dependency) Anomaly {
	// The violation needs the order in time if any of the cycles does.
	for _, needed := range []depgraph.Kind{kindsOf(cycles...), kindsOf(cycles[0])} {
		if anomaly := classifyCycle(cycles[0], needed); level.forbids(anomaly) {
			return anomaly
		}
	}
	isIndirect := func(cycle []depgraph.Dependency) bool { return len(cycle) > 2 && kindsOf(cycle)&depgraph.RW != 0 }
	switch needsSession := rule.SessionClass != depgraph.NoCycles && kindsOf(cycles...)&depgraph.Process != 0; {
	case needsSession && rule.SessionClass == depgraph.CausalCycles && slices.ContainsFunc(cycles, isIndirect):
		return causalityViolation + processSuffix
	case needsSession:
		return fracturedRead + processSuffix
	case rule.Class == depgraph.VanishedTxns:
		return observedTxnVanishes
	case rule.Class == depgraph.CausalCycles && slices.ContainsFunc(cycles, isIndirect):
		return causalityViolation
	case rule.Class == depgraph.FracturedReads || rule.Class == depgraph.CausalCycles:
		return fracturedRead
	}
	return classifyCycle(cycles[0], kindsOf(cycles...))
}

// explainCycle reports the cycle by which a history violates a rule of the given level.
func (t *isolationChecker) explainCycle(level Level, rule depgraph.Rule, result depgraph.Result) *finding {
	all := append([][]depgraph.Dependency{result.Cycle}, result.Others...)
	anomaly := nameViolation(level, rule, all)
	var txns []int32
	isListed := map[int32]bool{}
	for _, d := range slices.Concat(all...) {
		if !isListed[d.From] {
			isListed[d.From], txns = true, append(txns, d.From)
		}
	}
	detail := i18n.New("history.isolation.long-cycle", "Count", len(result.Cycle), "Start", t.formatCycle(result.Cycle))
	if len(result.Cycle) <= explainedTxnsMax {
		var names, reasons []i18n.Message
		for _, d := range result.Cycle {
			names, reasons = append(names, t.describeTxn(d.From)), append(reasons, t.explainDependency(d))
		}
		detail = i18n.New("history.isolation.cycle", "Txns", i18n.And(names...), "Reasons", i18n.Sentences(reasons...))
	}
	if len(result.Others) > explainedCyclesMax {
		detail = i18n.Sentences(detail, i18n.New("history.isolation.many-other-orders", "Cycles", len(result.Others), "Count", len(txns)))
	} else if len(result.Others) > 0 {
		var cycles []i18n.Message
		for _, cycle := range result.Others {
			cycles = append(cycles, i18n.Plain(t.formatCycle(cycle)))
		}
		detail = i18n.Sentences(detail, i18n.New("history.isolation.other-orders", "Cycles", i18n.Clauses(cycles...)))
	}
	if len(result.Cycle) > explainedTxnsMax {
		detail = i18n.Sentences(detail, t.locateTxns(txns))
	} else if len(result.Others) <= explainedCyclesMax {
		detail = i18n.Sentences(detail, t.locateTxns(txns[min(len(result.Cycle), len(txns)):]))
	}
	found := t.newFinding(anomaly, detail, txns...)
	found.Cycle, found.isCertain = t.exportCycle(result.Cycle), len(result.Others) == 0 && !level.isAdjusted
	return found
}

// kindName returns Elle's name for a kind of dependency.
func kindName(kind depgraph.Kind) string {
	switch kind {
	case depgraph.WW:
		return "ww"
	case depgraph.WR:
		return "wr"
	case depgraph.RW:
		return "rw"
	case depgraph.Process:
		return "process"
	}
	return "realtime"
}

// exportCycle converts a cycle to the form of LevelResult.Cycle.
func (t *isolationChecker) exportCycle(cycle []depgraph.Dependency) []Dependency {
	exported := make([]Dependency, len(cycle))
	for i, d := range cycle {
		exported[i] = Dependency{From: t.txns[d.From].ID, To: t.txns[d.To].ID, Kind: kindName(d.Kind)}
		if d.Version != nil {
			exported[i].Key, exported[i].Value = t.keys[d.Version.Key].name, t.valueOf(d.Version.Write)
		}
	}
	return exported
}

// formatCycle writes a cycle, or the start of a long one, as in "T1 -ww-> T2 -realtime-> T1".
func (t *isolationChecker) formatCycle(cycle []depgraph.Dependency) string {
	var text strings.Builder
	text.WriteString(t.txnName(cycle[0].From))
	for _, d := range cycle[:min(len(cycle), explainedTxnsMax)] {
		fmt.Fprintf(&text, " -%s-> %s", kindName(d.Kind), t.txnName(d.To))
	}
	if len(cycle) > explainedTxnsMax {
		text.WriteString(" …")
	}
	return text.String()
}

// explainDependency returns a sentence that says why one transaction must precede another.
func (t *isolationChecker) explainDependency(d depgraph.Dependency) i18n.Message {
	first, second := t.txnName(d.From), t.txnName(d.To)
	if d.Kind == depgraph.Process {
		return i18n.New("history.dependency.process", "First", first, "Second", second)
	} else if d.Version == nil {
		return i18n.New("history.dependency.rt", "First", first, "Second", second, "At", t.options.Clock.at(t.txns[d.To].Invoke))
	}
	value, key := Some(t.valueOf(d.Version.Write)).describe(), t.model.keyName(t.keys[d.Version.Key].name)
	return i18n.New("history.dependency."+kindName(d.Kind), "First", first, "Second", second, "Value", value, "Key", key)
}

// IsSummarized reports whether the counterexample to an isolation level has so many transactions
// that the explanation does not describe them all.
func (r *Result) IsSummarized() bool {
	return len(r.Cycle) > 0 && len(r.Counterexample) > explainedTxnsMax
}

// Excerpt returns a part of a history of transactions that shows the violation in r when it is
// checked by itself. It holds the counterexample, the writers of what that read, and readers that
// reveal its writes. Values that other transactions wrote are removed from the reads.
func (r *Result) Excerpt(history History) History {
	isKept, isValueKept := r.Counterexample.idSet(), r.valuesRead()
	for i := range history {
		for _, step := range history[i].MicroOps {
			if !step.Read && isValueKept[keyedValue{step.Key, step.In}] {
				isKept[history[i].ID] = true
			}
		}
	}
	for _, id := range revealingReaders(history, r.Counterexample) {
		isKept[id] = true
	}
	kept := history.filter(func(txn *Operation) bool { return isKept[txn.ID] })
	for i := range kept {
		for _, step := range kept[i].MicroOps {
			if !step.Read {
				isValueKept[keyedValue{step.Key, step.In}] = true
			}
		}
	}
	return withValues(kept, func(key, value string) bool { return isValueKept[keyedValue{key, value}] })
}

// keyedValue identifies a write, because each value is written to a key only once.
type keyedValue struct{ key, value string }

// valuesRead returns the values in the counterexample's reads on which the violation depends. For a
// cycle, that is only the last element of each list.
func (r *Result) valuesRead() map[keyedValue]bool {
	isRead := map[keyedValue]bool{}
	for i := range r.Counterexample {
		for _, step := range r.Counterexample[i].MicroOps {
			for at, value := range step.Out {
				if len(r.Cycle) == 0 || at == len(step.Out)-1 {
					isRead[keyedValue{step.Key, value}] = true
				}
			}
		}
	}
	return isRead
}

// revealingReaders returns the IDs of transactions in the history that read the writes of the given
// ones. For each write it picks the longest read, which shows the most about the order of the writes.
func revealingReaders(history, writers History) []int {
	var written []keyedValue
	isWritten, longest := map[keyedValue]bool{}, map[string]int{}
	for i := range writers {
		for _, step := range writers[i].MicroOps {
			if write := (keyedValue{step.Key, step.In}); !step.Read {
				written, isWritten[write], longest[step.Key] = append(written, write), true, 0
			}
		}
	}
	readerOf := map[keyedValue]int{}
	for i := range history {
		for _, step := range history[i].MicroOps {
			if length, isWanted := longest[step.Key]; !isWanted || len(step.Out) < length {
				continue
			}
			longest[step.Key] = len(step.Out)
			for _, value := range step.Out {
				if write := (keyedValue{step.Key, value}); isWritten[write] {
					readerOf[write] = history[i].ID
				}
			}
		}
	}
	var ids []int
	for _, write := range written {
		if id, isRead := readerOf[write]; isRead {
			ids = append(ids, id)
		}
	}
	return ids
}

// withValues removes the values that are not kept from the reads of the transactions. A read that
// loses all its values is removed, and so is a transaction that has nothing left.
func withValues(txns History, isKept func(key, value string) bool) History {
	for i := range txns {
		var steps []MicroOp
		for _, step := range txns[i].MicroOps {
			wasEmpty := len(step.Out) == 0
			step.Out = slices.DeleteFunc(slices.Clone(step.Out), func(value string) bool { return !isKept(step.Key, value) })
			if wasEmpty || len(step.Out) > 0 {
				steps = append(steps, step)
			}
		}
		txns[i].MicroOps = steps
	}
	return slices.DeleteFunc(txns, func(txn Operation) bool { return len(txn.MicroOps) == 0 })
}
