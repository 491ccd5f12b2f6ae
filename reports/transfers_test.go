package reports

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"quorumlab/checker/effort"
	"quorumlab/checker/history"
	"quorumlab/checker/invariant"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/scenarios"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
)

var transferDesigns = map[string]string{
	"2pc": "protocol: twopc", "3pc": "protocol: threepc", "3pc-quorum": "protocol: threepc, parameters: {termination: quorum}",
	"paxos-commit": "protocol: paxoscommit", "tcc": "protocol: bank, parameters: {transfers: tcc}",
	"saga": "protocol: bank, parameters: {transfers: saga}", "outbox": "protocol: bank, parameters: {transfers: outbox}",
}

// The client waits for these one-way delays and fsyncs in a row. The commit protocols' are those of Gray and Lamport, "Consensus
// on Transaction Commit" (2006), and of Skeen, "Nonblocking Commit Protocols" (1981), up to the coordinator's decision.
func TestTransferLatencyAgreesWithThePapers(t *testing.T) {
	const delay, fsync = 30, 7
	for id, want := range map[string][2]float64{
		"2pc": {2, 2}, "3pc": {4, 3}, "3pc-quorum": {4, 3}, "paxos-commit": {3, 2}, "tcc": {2, 3}, "saga": {4, 4}, "outbox": {2, 1},
	} {
		row := summarizeScenario(t, fmt.Sprintf(`{name: papers, parameters: {ranges: "a,b,c,d"}, runs: {one: {%s}}, until: 30s,
			cluster: {nodes: 5, tick: 1s, disk: {latency: %dms}}, links: {delay: %dms, client-delay: 1us}, clients: [{at: n1}],
			initial: {c: 999, d: 999}, workload: {random: {from: 1s, rate: 30/m, keys: [c, d], mix: {transfer: 1}}}}`, transferDesigns[id], fsync, delay), 1).Rows[0]
		wantNear(t, id, *row.cell(measureTransfer).Value, want[0]*delay+want[1]*fsync, 1)
	}
}

// possibleEnds model-checks what the given nodes can make of an aimed transfer, if all others stay silent from its failure on.
// They "commit" or "abort" if none of their participants holds anything, and all of those have changed or none has.
func possibleEnds(t *testing.T, phase *Phase, side []protocols.NodeID) (ends []string) {
	t.Helper()
	const inFlight = 8 * time.Millisecond
	run, s := *phase.Run, &phase.samples[0]
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	result, err := lab.Execute(t.Context(), scenarioOf(spec.Heading{}), &run, runner.Options{Seed: s.seed, GroundTruth: true})
	if err != nil {
		t.Fatal(err)
	}
	transaction, at := result.GroundTruth.Transactions[0], time.Duration(s.during.From+1)
	run.Protocol, run.Script, run.Timeline = "watched", run.Script[:1], []spec.Entry{{At: at, Action: run.Timeline[0].Action}}
	for _, node := range run.Cluster.IDs() {
		// The search may heal the cut, so the coordinator must send nothing more. The others stop once the disks are idle.
		stop := at + inFlight - time.Millisecond
		if node == phase.aim.coordinator {
			stop = at
		}
		if _, isCut := run.Timeline[0].Action.(spec.Partition); isCut && !slices.Contains(side, node) {
			run.Timeline = append(run.Timeline, spec.Entry{At: stop, Action: spec.Crash{Node: spec.Target{Node: node}, Keep: spec.KeepAll}})
		}
	}
	endsWith := func(isChanged bool) protocols.Predicate {
		return func(c protocols.Cluster) (bool, string) {
			isMisplaced := func(node protocols.NodeID) bool { return slices.Contains(side, node) == (c[node-1].Node == nil) }
			hasVoted := func(node protocols.NodeID) bool { return len(c[node-1].Disk.Log) > 0 }
			return !slices.ContainsFunc(run.Cluster.IDs(), isMisplaced) && slices.ContainsFunc(transaction.Participants, hasVoted) &&
				!slices.ContainsFunc(transaction.Participants, func(node protocols.NodeID) bool {
					resource := invariant.ResourceOf(c[node-1].Node)
					return resource != nil && (resource.Locked(transaction.ID) > 0 || (resource.Balance() != 100) != isChanged)
				}), ""
		}
	}
	p, _ := lab.ProtocolOf(phase.Run)
	p.Name, p.Lab.Variants, p.Lab.Mutants = run.Protocol, nil, nil
	p.Lab.Goals = []protocols.Goal{{Name: "commit", Sometimes: endsWith(true)}, {Name: "abort", Sometimes: endsWith(false)}}
	if lab, err = builtin.NewLab(p); err != nil {
		t.Fatal(err)
	}
	bounds := map[string]string{"from": (at + inFlight).String(), "crashes": "0", "cuts": "0", "restarts": "never", "idle": "14", "endings": "0"}
	checked, err := lab.Check(t.Context(), scenarioOf(spec.Heading{Name: "cell"}, run), scenarios.CheckOptions{Settings: bounds})
	if err != nil || !checked.Search.IsComplete() {
		t.Fatalf("the search is incomplete: %v", err)
	}
	for _, p := range checked.Properties {
		if end, isGoal := strings.CutPrefix(p.Property, "goal "); isGoal && p.Status == verdict.Holds {
			ends = append(ends, end)
		}
	}
	return ends
}

// To one side of a partition the other is as good as dead, so a search of each side shows what a cell must say.
func TestOutcomesAgreeWithCheck(t *testing.T) {
	cells := 0
	for _, row := range fullComparison(t).report.Rows {
		for _, o := range row.Outcomes {
			cells++
			var ends []string
			for _, side := range map[string][][]protocols.NodeID{phaseCrash: {{2, 3, 4}}, phasePartition: {{1, 2, 4}, {3}}}[o.Failure] {
				if p := o.worst.aim.placement; slices.Contains(side, p.from.node) || slices.Contains(side, p.to.node) {
					possible := possibleEnds(t, o.worst, side)
					if row.ID == "saga" && len(possible) == 2 { // It compensates what it has committed.
						possible = []string{"abort"}
					}
					ends = append(ends, cmp.Or(strings.Join(possible, " or "), "wait"))
				}
			}
			slices.Sort(ends)
			got := strings.Join(slices.Compact(ends), ", ")
			if !slices.Contains(map[string][]string{
				outcomeCommits: {"commit"}, outcomeAborts: {"abort"}, outcomeUndone: {"abort"}, outcomeSplits: {"abort, commit"},
				outcomeBlocks: {"wait"}, outcomeOneBlocks: {"abort, wait", "commit, wait"}, outcomeReserves: {"wait", "abort, wait"},
				outcomeHalfThenWhole: {"commit, wait", "abort, commit"}, outcomeHalfThenUndone: {"wait", "abort, commit"},
			}[o.Result], got) {
				t.Errorf("%s, %s %s: the cell says %s, and the search %s", row.ID, o.Failure, o.Stage, o.Result, got)
			}
		}
	}
	if cells != len(transferDesigns)*2*len(stages) {
		t.Errorf("%d cells", cells)
	}
}

// transferQuestion is a drawn scenario with targets for transfers. Its failure lasts from 5 s to 11 s.
type transferQuestion struct {
	design, fault string
	rate          int
	// targets holds one or two of the keys of transferTargets.
	targets []string
}

const questionHolds = 3 * time.Second

var transferTargets = []string{
	"all-or-nothing: true", "half-visible: 0s", "half-visible: 3s", "locked: 3s", "served: 50%", "isolation: serializable", "transfer-latency: 70ms",
}

func drawTransferQuestion(t *rapid.T) transferQuestion {
	designs := []string{"protocol: bank, parameters: {transfers: steps}", "protocol: raft"}
	for _, id := range []string{"2pc", "3pc", "3pc-quorum", "paxos-commit", "tcc", "saga", "outbox"} {
		designs = append(designs, transferDesigns[id])
	}
	return transferQuestion{
		design: rapid.SampledFrom(designs).Draw(t, "design"), rate: rapid.IntRange(2, 4).Draw(t, "rate"),
		fault:   rapid.SampledFrom([]string{"crash: n1", "crash: n1, power: true", "crash: n3", "partition: {isolate: n3}", "pause: n1", "pause: n2"}).Draw(t, "fault"),
		targets: rapid.SliceOfNDistinct(rapid.SampledFrom(transferTargets), 1, 2, func(s string) byte { return s[0] }).Draw(t, "targets"),
	}
}

// scenario returns the file. With isProbed, it has a heavy load, and a reader at each account that asks all the time.
func (q transferQuestion) scenario(failureAt time.Duration, isProbed bool) string {
	design, rate, readers := strings.Replace(q.design, "parameters: {", `parameters: {ranges: "b,c", `, 1), q.rate, ""
	if !strings.Contains(design, "parameters") && !strings.Contains(design, "raft") {
		design += `, parameters: {ranges: "b,c"}`
	}
	script := ""
	if isProbed {
		rate, script = 0, "{at: 5s, client: t, transfer: {from: b, to: c, amount: 30}}"
		for at := 5 * time.Second; at < 20*time.Second; at += 250 * time.Millisecond {
			readers += fmt.Sprintf(", {at: %s, client: b, read: b}, {at: %s, client: c, read: c}, {at: %s, client: b, read: b}", at, at+80*time.Millisecond, at+160*time.Millisecond)
		}
	}
	workload := fmt.Sprintf("{random: {from: 2s, until: 13s, rate: %d/s, keys: [b, c], clients: t, mix: {transfer: 1}}}", rate)
	if isProbed {
		workload = "{script: [" + script + readers + "]}"
	}
	return fmt.Sprintf(`{name: drawn, %s, cluster: {nodes: 3, tick: 100ms}, links: {delay: {uniform: [8ms, 12ms]}}, initial: {b: 1000, c: 1000}, until: 22s,
		clients: [{name: t, at: n1}, {name: b, at: n2, timeout: 70ms}, {name: c, at: n3, timeout: 70ms}], workload: %s,
		failures: {one: {at: %s, %s, for: 6s}}, targets: {%s}}`, design, workload, failureAt, q.fault, strings.Join(q.targets, ", "))
}

// confirm checks the targets against what the readers of one transfer have seen, without the report's code.
func (q transferQuestion) confirm(t *rapid.T, ops history.History) {
	var halfSince, lockedSince [2]time.Duration
	last, acknowledged := map[string]int{}, false
	isDown := func(key string) bool {
		return strings.Contains(q.fault, map[string]string{"b": "n2", "c": "crash: n3"}[key])
	}
	for _, op := range ops {
		at, side := time.Duration(op.Invoke), strings.Index("bc", op.Key)
		switch {
		case op.Kind == history.Transfer:
			acknowledged = op.Outcome == history.OK
			continue
		case op.Outcome == history.OK:
			last[op.Key], _ = strconv.Atoi(op.Out.Text)
			lockedSince[side] = 0
		case isDown(op.Key) || strings.Contains(q.design, "raft"):
			delete(last, op.Key)
		case lockedSince[side] == 0:
			lockedSince[side] = at
			delete(last, op.Key)
		case at-lockedSince[side] > questionHolds && slices.Contains(q.targets, "locked: 3s"):
			t.Fatalf("%s was locked from %s to %s", op.Key, lockedSince[side], at)
		}
		if len(last) < 2 || last["b"]+last["c"] == 2000 {
			halfSince[0] = 0
		} else if halfSince[0] == 0 {
			halfSince[0] = at
		}
		// Two readers that take turns may see one account before the transfer, and the other after it.
		isStrict := slices.Contains(q.targets, "half-visible: 0s") || slices.Contains(q.targets, "isolation: serializable")
		if length := at - halfSince[0]; halfSince[0] > 0 && (isStrict && length > 250*time.Millisecond || slices.Contains(q.targets, "half-visible: 3s") && length > questionHolds+250*time.Millisecond) {
			t.Fatalf("half of the transfer was visible from %s to %s", halfSince[0], at)
		}
	}
	isWhole := last["b"] == 970 && last["c"] == 1030 || last["b"] == 1000 && last["c"] == 1000 && !acknowledged
	if !isWhole && slices.Contains(q.targets, "all-or-nothing: true") {
		t.Fatalf("the accounts end as %v", last)
	}
}

// What a design is said to meet must hold whenever the failure comes, also between the steps at which the report aims it.
func TestMeetsIsTrueOfTransfers(t *testing.T) {
	met := 0
	rapid.Check(t, func(rt *rapid.T) {
		q := drawTransferQuestion(rt)
		lab, m := collectScenario(t, q.scenario(5*time.Second, false), 1)
		r := m.Summarize("", "")
		if len(r.Bugs) > 0 {
			rt.Fatal(r.Bugs)
		}
		if r.Rows[0].Targets.Status != verdict.Holds {
			return
		}
		met++
		for offset := range effort.Of(12, 12, 60) {
			at := 5*time.Second + time.Duration(offset)*60*time.Millisecond/time.Duration(effort.Of(12, 12, 60))
			scenario, err := lab.Parse("probe.yaml", strings.NewReader(q.scenario(at, true)))
			if err != nil {
				rt.Fatal(err)
			}
			result, err := lab.Execute(t.Context(), scenario, &scenario.Runs[0], runner.Options{Seed: uint64(offset), SkipHash: true, SkipEvents: true})
			if err != nil {
				rt.Fatal(err)
			}
			q.confirm(rt, result.History)
		}
	})
	if met == 0 {
		t.Error("no design has met its targets")
	}
}

// Classic 3PC promises atomicity only while every silent node is dead. The window in which it splits is found at any load.
func TestVerdictFollowsFromPromiseAndRuns(t *testing.T) {
	for fault, want := range map[string]verdict.Status{
		"crash: n1, for: 5s": verdict.Holds, "partition: {isolate: n3}, for: 5s": verdict.Violated, "slow: n2, by: 1ms, for: 5s": verdict.Unknown,
	} {
		r := summarizeScenario(t, `{name: rare, protocol: threepc, parameters: {ranges: "b,c"}, clients: [{at: n1}], initial: {b: 99, c: 99}, until: 20s,
			workload: {random: {rate: 12/m, keys: [b, c], mix: {transfer: 1}}}, failures: {one: {at: 8s, `+fault+`}}, targets: {all-or-nothing: true}}`, 1)
		c := r.Rows[0].cell(measureAllOrNothing)
		if c.Status != want || len(r.Bugs) > 0 || r.Rows[0].CAP == capCP || c.isMissed() != c.Cause.Has("report.cause.split") {
			t.Errorf("%s: %s, %s, bugs %v", fault, r.Rows[0].CAP, c.describeFinding(), r.Bugs)
		}
	}
}

// A declined transfer is quick, but says nothing about one that moves money.
func TestTransfersWithoutFundsMeetNoTarget(t *testing.T) {
	row := summarizeScenario(t, `{name: poor, protocol: twopc, workload: {random: {rate: 2/s, keys: 9, mix: {transfer: 1}}}, until: 9s, targets: {transfer-latency: 1s}}`, 1).Rows[0]
	if !row.Targets.Describe().Has("report.doubt.transfers") {
		t.Errorf("%s: %s", row.Targets.Status, row.Targets.Describe())
	}
}

func TestBuiltInTransfers(t *testing.T) {
	q := fullComparison(t).report.Questions[1]
	for _, row := range q.rows {
		half, locked, isWhole := row.cell(measureHalfVisible), row.cell(measureLocked), row.cell(measureAllOrNothing).isClean()
		isRight := isWhole && (row.Family == familyACID && half.isClean() && *locked.Value > 9000 || row.Family == familyBASE && *half.Value > 9000 && locked.isClean())
		if row.ID == "3pc" {
			isRight = half.IsForEver && !isWhole && *locked.Value < 3000
		}
		// A transfer needs both of its accounts, of which eight in twelve are within reach. An outbox needs only the first.
		served := 100.0 * 8 / 12 * 7 / 11
		if row.ID == "outbox" {
			served = 100.0 * 8 / 12
		}
		if wantNear(t, row.ID+", served", *row.cell(measureServed).Value, served, 15); !isRight {
			t.Errorf("%s is %s: half %s, locked %s", row.ID, row.Family, half.describeValue(), locked.describeValue())
		}
	}
	if price := q.Price.String(); !q.Answer.Has("report.answer.families") || !strings.Contains(price, "choice.ACID(Design=Paxos Commit") || !q.Price.Has("report.variant.outbox.title") {
		t.Errorf("%s: %s", q.Answer, price)
	}
}

// Each missed target has a cause, and a page that exists.
func TestMissesLeadToTheirMoments(t *testing.T) {
	text, err := os.ReadFile("examples/payments.yaml")
	if err != nil {
		t.Fatal(err)
	}
	if lines := strings.Count(string(text), "\n"); lines > 16 {
		t.Errorf("the example has %d lines", lines)
	}
	for _, text := range []string{string(text), `{name: misses, workload: {random: {from: 3s, rate: 4/s}}, until: 16s, links: {delay: 20ms},
		failures: {cut: {at: 6s, partition: [[n1], [n2, n3]], for: 6s}}, targets: {write-latency: 30ms, outage: 2s, lost-writes: 0, consistency: causal, convergence: 1ms},
		runs: {raft: {protocol: raft}, async: {protocol: primarybackup, parameters: {replication: async, reads: local, takeover: timeout}}}}`} {
		lab, m := collectScenario(t, text, 1)
		r, files, misses := m.Summarize("", ""), memoryFiles{}, 0
		if err := m.Write(t.Context(), lab, r, files.create); err != nil {
			t.Fatal(err)
		}
		for _, row := range r.Rows {
			for _, c := range slices.DeleteFunc(slices.Clone(row.Cells), func(c Cell) bool { return !c.isMissed() }) {
				if misses++; c.Cause.IsZero() || files[c.ReplayPage] == nil || !strings.Contains(string(files["report.md"]), c.ReplayPage) {
					t.Errorf("%s: %+v", row.ID, c)
				}
			}
		}
		if misses == 0 {
			t.Errorf("%d targets are missed", misses)
		}
	}
}

// Each of these once met its targets.
func TestNothingHidesAMissOfTransfers(t *testing.T) {
	r := summarizeScenario(t, `{name: hidden, protocol: twopc, parameters: {ranges: "b,c"}, cluster: {tick: 100ms}, clients: [{at: n1}], until: 22s,
		initial: {b: 999, c: 999}, workload: {random: {rate: 1/s, keys: [b, c], mix: {transfer: 1}}}, targets: {locked: 5s}, runs: {
		harmless-fault-first: {timeline: [{at: 3s, crash: n2, for: 500ms}, {at: 10s, crash: n1, for: 10s}]},
		narrated: {timeline: [{at: 10s, crash: n1, for: 10s}, {say: The coordinator is down.}]},
		own-trigger: {targets: {locked: 1m}, timeline: [{at: 3s, on: {note: voted, count: 2}, crash: n1}]},
		payee-gone: {protocol: bank, parameters: {transfers: outbox}, targets: {all-or-nothing: true}, timeline: [{at: 3s, crash: n3}]}}}`, 1)
	replicated := summarizeScenario(t, `{name: loose, protocol: primarybackup, parameters: {replication: async, takeover: timeout}, until: 16s, initial: {b: 99, c: 99},
		workload: {random: {rate: 2/s, keys: [b, c], mix: {transfer: 1}}}, timeline: [{at: 3s, partition: {isolate: n1}, for: 8s}], targets: {all-or-nothing: true},
		runs: {undone: {}, left-behind: {timeline: [{at: 3s, partition: {isolate: n1}, for: 8s}, {at: 7s, crash: n1}]}}}`, 1)
	for _, row := range append(r.Rows, replicated.Rows...) {
		if row.Targets.Status != verdict.Violated {
			t.Errorf("%s: %s", row.ID, row.Targets.Describe())
		}
	}
}
