package reports_test

import (
	"bytes"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"quorumlab/checker/history"
	"quorumlab/checker/history/historyfile"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/catalog"
	"quorumlab/reports"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/sim/render"
)

// files are those of a report, in memory.
type files map[string][]byte

func (f files) create(name string, write func(io.Writer) error) error {
	var b bytes.Buffer
	err := write(&b)
	f[name] = b.Bytes()
	return err
}

// made is a report with all its files.
type made struct {
	report *reports.Report
	files  files
}

func makeReport(t *testing.T, names []string, seeds ...uint64) made {
	t.Helper()
	lab, err := scenarios.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	rows, err := reports.ComparisonRows(lab, names)
	if err != nil {
		t.Fatal(err)
	}
	collected, err := reports.Collect(context.Background(), lab, rows, seeds, nil)
	if err != nil {
		t.Fatal(err)
	}
	m := made{collected.Summarize("quorumlab report", ""), files{}}
	if err := collected.Write(context.Background(), lab, m.report, m.files.create); err != nil {
		t.Fatal(err)
	}
	return m
}

// whole is the contest with two seeds: made once, for several tests look at it.
var whole = struct {
	sync.Once
	made
}{}

func wholeContest(t *testing.T) made {
	whole.Do(func() { whole.made = makeReport(t, nil, 1, 2) })
	if whole.report == nil {
		t.Fatal("the contest could not be made; see the first test that failed")
	}
	return whole.made
}

func row(t *testing.T, r *reports.Report, id string) *reports.RowReport {
	t.Helper()
	at := slices.IndexFunc(r.Rows, func(row reports.RowReport) bool { return row.ID == id })
	if at < 0 {
		t.Fatalf("no row %s", id)
	}
	return &r.Rows[at]
}

func phase(t *testing.T, row *reports.RowReport, name string) *reports.PhaseReport {
	t.Helper()
	at := slices.IndexFunc(row.Phases, func(p reports.PhaseReport) bool { return p.Name == name })
	if at < 0 {
		t.Fatalf("%s has no phase %s", row.ID, name)
	}
	return &row.Phases[at]
}

// level returns the verdict on the strictest level of isolation.
func level(t *testing.T, row *reports.RowReport) *reports.VerdictReport {
	t.Helper()
	at := slices.IndexFunc(row.Verdicts, func(v reports.VerdictReport) bool { return v.Model == "strict-serializable" })
	if at < 0 {
		t.Fatalf("%s is not judged by levels of isolation", row.ID)
	}
	return &row.Verdicts[at]
}

func sideOf(t *testing.T, p *reports.PhaseReport, side string) map[history.Kind]float64 {
	t.Helper()
	shares := map[history.Kind]float64{}
	for _, s := range p.Sides {
		for _, k := range s.Kinds {
			if ratio, ok := k.Available.Ratio(); ok && s.Side == side && k.Offered {
				shares[k.Kind] = ratio
			}
		}
	}
	if len(shares) == 0 {
		t.Fatalf("phase %s has no side %s", p.Name, side)
	}
	return shares
}

// What the theory says comes out of the figures: two give up consistency, and the
// others the minority side.
func TestContestHasTheShapeOfTheory(t *testing.T) {
	r := wholeContest(t).report
	contenders := 0
	for _, protocol := range catalog.All() {
		contenders += len(protocol.Lab.Variants)
	}
	if len(r.Rows) != contenders || len(r.Bugs) != 0 {
		t.Fatalf("%d rows for %d contenders, bugs %v", len(r.Rows), contenders, r.Bugs)
	}
	for i := range r.Rows {
		row := &r.Rows[i]
		cut := phase(t, row, reports.PhasePartition)
		if cut.Struck != cut.Runs || cut.Runs != 2 {
			t.Errorf("%s: the cut struck in %d of %d runs", row.ID, cut.Struck, cut.Runs)
		}
		minority, majority := sideOf(t, cut, reports.SideMinority), sideOf(t, cut, reports.SideMajority)
		if row.ID == "async-primary-backup" || row.ID == "sloppy-quorum" {
			if row.Verdicts[0].Verdict != verdict.Violated || row.PACELC.P != "A" {
				t.Errorf("%s is %s, %s", row.ID, row.Verdicts[0].Verdict, row.PACELC.Label)
			}
			if minority[history.Write] < 0.95 || majority[history.Write] < 0.95 || minority[history.Read] < 0.95 {
				t.Errorf("%s answers %v | %v, want all on both sides", row.ID, minority, majority)
			}
			continue
		}
		if row.Verdicts[0].Verdict != verdict.Holds || row.PACELC.P != "C" {
			t.Errorf("%s is %s, %s: %s", row.ID, row.Verdicts[0].Verdict, row.PACELC.Label, row.Verdicts[0].Why)
		}
		if minority[history.Write] > 0.4 {
			t.Errorf("%s answers %v on the minority side", row.ID, minority)
		}
		if v := level(t, row); v.Verdict != verdict.Unknown != (row.Protocol != "quorumstore") || row.Protocol != "quorumstore" && (v.Verdict != verdict.Holds || v.Tested < 100) {
			t.Errorf("%s: its transactions: %s, %d links tested", row.ID, v.Verdict, v.Tested)
		}
		if row.ID == "paxos" || row.ID == "zab" {
			if majority[history.Write] < 0.8 || cut.Failover == nil || cut.Failover.Median < 100 || cut.Recovery == nil {
				t.Errorf("%s: majority %v, fail-over %v, recovery %v", row.ID, majority, cut.Failover, cut.Recovery)
			}
		}
	}
	if v := level(t, row(t, r, "async-primary-backup")); v.Verdict != verdict.Violated || v.Witness == nil || !strings.HasPrefix(v.Witness.Command, "quorumlab step ") || v.Witness.Step == 0 {
		t.Errorf("async primary-backup's transactions: %+v", v)
	}
	if lost := phase(t, row(t, r, "async-primary-backup"), reports.PhasePartition).Lost; lost.Lost == 0 || lost.Lost != lost.ByReads {
		t.Errorf("async primary-backup lost %d acknowledged writes, %d by what was read", lost.Lost, lost.ByReads)
	}
	two, three := row(t, r, "2pc"), row(t, r, "3pc-quorum")
	blocked, short := phase(t, two, reports.PhaseCrash).InDoubt, phase(t, three, reports.PhaseCrash).InDoubt
	if blocked.Longest.Median < 9000 || short.Longest.Median > 5000 {
		t.Errorf("in doubt after a crash: two-phase commit %.0f ms, three-phase %.0f ms", blocked.Longest.Median, short.Longest.Median)
	}
	for _, id := range []string{"2pc", "3pc-quorum", "paxos-commit"} {
		if p := phase(t, row(t, r, id), reports.PhasePartition); p.Decided == 0 || p.Mixed != 0 {
			t.Errorf("%s: %d of %d transactions have mixed outcomes", id, p.Mixed, p.Decided)
		}
	}
	// The least a write can wait for: itself and a majority and back, from a follower.
	for _, s := range row(t, r, "zab").Steady {
		if s.Kind == history.Write && (s.Slope.Median < 3.5 || s.Slope.Median > 4.5) {
			t.Errorf("zab's writes wait for %.2f message delays, want about 4", s.Slope.Median)
		}
	}
}

func TestTheSameSeedsGiveTheSameBytes(t *testing.T) {
	names := []string{"sloppy-quorum", "zab"}
	before := runtime.GOMAXPROCS(1)
	one := makeReport(t, names, 5, 6)
	runtime.GOMAXPROCS(4)
	four := makeReport(t, names, 5, 6)
	runtime.GOMAXPROCS(before)
	if len(one.files) != len(four.files) || len(one.files) < 12 {
		t.Fatalf("%d and %d files", len(one.files), len(four.files))
	}
	for name, data := range one.files {
		if !bytes.Equal(data, four.files[name]) {
			t.Errorf("%s differs", name)
		}
	}
}

// Every verdict "violated" has a witness with a trace that is there and replays,
// and a line that opens it at a step which it has.
func TestWitnessesCanBeStepped(t *testing.T) {
	m := wholeContest(t)
	lab, err := scenarios.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	command := regexp.MustCompile(`^quorumlab step (\S+\.trace\.jsonl) --at [1-9][0-9]*$`)
	replayed := map[string]uint64{}
	violated := 0
	for i := range m.report.Rows {
		for _, v := range m.report.Rows[i].Verdicts {
			if v.Verdict != verdict.Violated {
				continue
			}
			violated++
			w := v.Witness
			match := command.FindStringSubmatch(w.Command)
			if match == nil || match[1] != w.Trace {
				t.Errorf("%s, %s: the line is %q", m.report.Rows[i].ID, v.Model, w.Command)
				continue
			}
			if _, done := replayed[w.Trace]; !done {
				again, err := lab.Replay(context.Background(), bytes.NewReader(m.files[w.Trace]))
				if err != nil {
					t.Fatalf("%s: %v", w.Trace, err)
				}
				replayed[w.Trace] = again.Steps
			}
			if w.Step > replayed[w.Trace] || w.Words == "" || len(w.Operations) == 0 {
				t.Errorf("%s: step %d of %d, %d operations: %q", w.Trace, w.Step, replayed[w.Trace], len(w.Operations), w.Words)
			}
			if !bytes.Contains(m.files[w.Replay], fmt.Appendf(nil, `"at":%d,`, w.Step)) {
				t.Errorf("%s does not open at step %d", w.Replay, w.Step)
			}
			if !strings.Contains(string(m.files["report.html"]), w.Command) || !strings.Contains(string(m.files["report.md"]), w.Command) {
				t.Errorf("the line %q is not on the pages", w.Command)
			}
		}
	}
	if violated < 3 {
		t.Errorf("%d verdicts are violated", violated)
	}
	pages := 0
	for name := range m.files {
		if strings.HasSuffix(name, ".html") && name != "report.html" && !strings.Contains(name, "/not-") {
			pages++
		}
	}
	if pages == 0 {
		t.Error("there is no page of porcupine")
	}
}

func TestFilesAreWellFormed(t *testing.T) {
	m := wholeContest(t)
	for name, data := range m.files {
		if strings.HasSuffix(name, ".svg") || strings.HasSuffix(name, ".xml") {
			decoder := xml.NewDecoder(bytes.NewReader(data))
			for {
				if _, err := decoder.Token(); errors.Is(err, io.EOF) {
					break
				} else if err != nil {
					t.Errorf("%s: %v", name, err)
					break
				}
			}
		}
		if strings.HasSuffix(name, "history.jsonl") {
			if _, _, err := historyfile.Decode(bytes.NewReader(data), historyfile.DecodeOptions{}); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
	page := string(m.files["report.html"])
	for _, loads := range []string{`src="http`, `href="http`, "url(http", "@import", "<link"} {
		if strings.Contains(page, loads) {
			t.Errorf("report.html loads something: %s", loads)
		}
	}
	if strings.Count(page, `>Go to this moment<`) < 3 || !strings.Contains(page, "prefers-color-scheme: dark") {
		t.Error("report.html lacks the buttons that lead to violations, or a dark theme")
	}
	for _, bad := range []string{"NaN", "+Inf", "%!"} {
		for _, name := range []string{"report.md", "report.html", "report.json"} {
			if strings.Contains(string(m.files[name]), bad) {
				t.Errorf("%s has %q in it", name, bad)
			}
		}
	}
	if !strings.Contains(string(m.files["junit.xml"]), `name="linearizable"`) {
		t.Error("junit.xml has no case for linearizable")
	}
}

// Every protocol is struck alike: on both sides of the cut there is data, the
// leader or the coordinator is on the smaller one and crashes, and so does another
// node that holds data.
func TestFaultsStrikeWhereItHurts(t *testing.T) {
	lab, err := scenarios.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	rows, err := reports.ComparisonRows(lab, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range rows {
		for i := range row.Scenario.Runs {
			run := &row.Scenario.Runs[i]
			if run.Name != reports.PhasePartition && run.Name != reports.PhaseCrash && run.Name != reports.PhaseOwner {
				continue
			}
			result, err := lab.Execute(context.Background(), row.Scenario, run, runner.Options{Seed: 4, SkipHash: true, GroundTruth: true})
			if err != nil {
				t.Fatal(err)
			}
			fault, leader := result.Faults[0], "n1"
			for _, line := range result.Events {
				if name, leads := strings.CutSuffix(strings.Split(render.English(line.Text), ",")[0], " leads"); leads && line.At < fault.From {
					leader = name
				}
			}
			holders := map[string]bool{}
			if len(result.GroundTruth.ReplicaValues) == 0 { // its keys are spread as those of two-phase commit, which can be looked into
				for _, node := range run.Cluster.Nodes {
					holders[node.Name] = row.Data == rows[4].Data && run.Parameters["ranges"] == rows[4].Scenario.Runs[0].Parameters["ranges"]
				}
			}
			for _, h := range result.GroundTruth.ReplicaValues {
				holders[h.Node] = holders[h.Node] || h.At < int64(fault.From)
			}
			switch run.Name {
			case reports.PhasePartition:
				if len(fault.Groups) != 2 || len(fault.Groups[1]) != 2 || !slices.Contains(fault.Groups[1], leader) {
					t.Errorf("%s: the cut leaves %v; %s leads", row.ID, fault.Groups, leader)
				}
				for _, node := range slices.Concat(fault.Groups...) {
					if !holders[node] {
						t.Errorf("%s: %s holds nothing when it is cut off", row.ID, node)
					}
				}
			default:
				if (fault.Node == leader) != (run.Name == reports.PhaseCrash) || !holders[fault.Node] {
					t.Errorf("%s, %s: %s crashes, which holds data: %v; %s leads", row.ID, run.Name, fault.Node, holders[fault.Node], leader)
				}
			}
		}
	}
}

// TestChinese finds no English sentence in the Chinese report, apart from what a contender says
// about itself and what is quoted from witnesses.
func TestChinese(t *testing.T) {
	r := *wholeContest(t).report
	r.Lang, r.Rows = "zh", slices.Clone(r.Rows)
	r.Rows = slices.DeleteFunc(r.Rows, func(row reports.RowReport) bool {
		return !slices.Contains([]string{"async-primary-backup", "sync-primary-backup", "strict-quorum", "2pc", "3pc-quorum", "zab"}, row.ID)
	})
	var page strings.Builder
	if err := r.Markdown(&page, nil); err != nil {
		t.Fatal(err)
	}
	english := regexp.MustCompile(`(?i)(^|[^-\w])(the|of|is|are|and|in|not|that)([^-\w]|$)`)
	for line := range strings.Lines(page.String()) {
		if english.MatchString(line) && !strings.Contains(line, "发起") {
			t.Errorf("not translated (scenarios/phrases-zh.yaml): %s", line)
		}
	}
}
