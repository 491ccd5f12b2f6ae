package reports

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

	"quorumlab/checker/effort"
	"quorumlab/checker/history"
	"quorumlab/checker/history/historyfile"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/recipes"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/runner"
	"quorumlab/sim/render"
)

// These are further failures in comparison.yaml.tmpl.
const phaseCrash, phaseOwnerCrash = "crash", "owner"

// memoryFiles holds the files of a report in memory, by name.
type memoryFiles map[string][]byte

func (f memoryFiles) create(name string, write func(io.Writer) error) error {
	var b bytes.Buffer
	err := write(&b)
	f[name] = b.Bytes()
	return err
}

// writtenReport is a report together with its measurements and all its files.
type writtenReport struct {
	measurements *Measurements
	report       *Report
	files        memoryFiles
}

func makeReport(t *testing.T, names []string, seeds ...uint64) writtenReport {
	t.Helper()
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	rows, err := ComparisonRows(lab, names)
	if err != nil {
		t.Fatal(err)
	}
	measurements, err := Collect(context.Background(), lab, rows, seeds, nil)
	if err != nil {
		t.Fatal(err)
	}
	m := writtenReport{measurements, measurements.Summarize("quorumlab report", ""), memoryFiles{}}
	if err := measurements.Write(context.Background(), lab, m.report, m.files.create); err != nil {
		t.Fatal(err)
	}
	return m
}

// sharedComparison caches the comparison of all configurations, which several tests read. It has one
// seed, or two in the long form of the tests.
var sharedComparison struct {
	sync.Once
	writtenReport
}

func fullComparison(t *testing.T) writtenReport {
	seeds := []uint64{1}
	if effort.Long() {
		seeds = append(seeds, 2)
	}
	sharedComparison.Do(func() { sharedComparison.writtenReport = makeReport(t, nil, seeds...) })
	if sharedComparison.report == nil {
		t.Fatal("the comparison could not be made; see the first test that failed")
	}
	return sharedComparison.writtenReport
}

func mustFindRow(t *testing.T, r *Report, id string) *RowReport {
	t.Helper()
	at := slices.IndexFunc(r.Rows, func(row RowReport) bool { return row.ID == id })
	if at < 0 {
		t.Fatalf("no row %s", id)
	}
	return &r.Rows[at]
}

func mustFindPhase(t *testing.T, row *RowReport, name string) *PhaseReport {
	t.Helper()
	at := slices.IndexFunc(row.Phases, func(p PhaseReport) bool { return p.Name == name })
	if at < 0 {
		t.Fatalf("%s has no phase %s", row.ID, name)
	}
	return &row.Phases[at]
}

// strictestLevel returns the verdict on the strictest level of isolation.
func strictestLevel(t *testing.T, row *RowReport) *VerdictReport {
	t.Helper()
	at := slices.IndexFunc(row.Verdicts, func(v VerdictReport) bool { return v.Model == "strict-serializable" })
	if at < 0 {
		t.Fatalf("%s has no verdicts on isolation levels", row.ID)
	}
	return &row.Verdicts[at]
}

func successRatios(t *testing.T, p *PhaseReport, side string) map[history.Kind]float64 {
	t.Helper()
	shares := map[history.Kind]float64{}
	for _, s := range p.Sides {
		for _, k := range s.Kinds {
			if ratio, ok := k.Availability.Ratio(); ok && s.Side == side {
				shares[k.Kind] = ratio
			}
		}
	}
	if len(shares) == 0 {
		t.Fatalf("phase %s has no side %s", p.Name, side)
	}
	return shares
}

// The figures agree with the CAP theorem: two configurations give up consistency, and all others give
// up availability on the minority side.
func TestComparisonAgreesWithTheory(t *testing.T) {
	r := fullComparison(t).report
	variants := 0
	for _, protocol := range append(catalog.All().Protocols, recipes.Databases()) {
		variants += len(protocol.Lab.Variants)
	}
	if len(r.Rows) != variants || len(r.Bugs) != 0 {
		t.Fatalf("%d rows for %d variants, bugs %v", len(r.Rows), variants, r.Bugs)
	}
	for _, row := range pointersTo(r.Questions[0].rows) {
		partition := mustFindPhase(t, row, phasePartition)
		if partition.RunsWithFault != partition.Runs || partition.Runs != r.Seeds.N {
			t.Errorf("%s: the partition took effect in %d of %d runs", row.ID, partition.RunsWithFault, partition.Runs)
		}
		minority, majority := successRatios(t, partition, sideMinority), successRatios(t, partition, sideMajority)
		if row.ID == "async-primary-backup" || row.ID == "sloppy-quorum" {
			if row.Verdicts[0].Status != verdict.Violated || row.PACELC.Label != "PA/EL" {
				t.Errorf("%s is %s, %s", row.ID, row.Verdicts[0].Status, row.PACELC.Label)
			}
			if minority[history.Write] < 0.95 || majority[history.Write] < 0.95 || minority[history.Read] < 0.95 {
				t.Errorf("%s answers %v | %v, want all on both sides", row.ID, minority, majority)
			}
			continue
		}
		if row.ID == "zab-local" { // ZooKeeper is neither linearizable nor available in a minority (Kleppmann, 2015).
			if row.PACELC.Label != "P–/EL" || minority[history.Write] > 0 || partition.LostWrites.Lost > 0 {
				t.Errorf("%s is %s, and answers %v", row.ID, row.PACELC.Label, minority)
			}
			continue
		}
		if lost := row.cell(measureLost); *lost.Value > 0 || row.CAP != capCP {
			t.Errorf("%s is %s: %+v", row.ID, row.CAP, lost)
		}
		if row.Verdicts[0].Status != verdict.Holds || row.PACELC.Label != "PC/EC" {
			t.Errorf("%s is %s, %s: %s", row.ID, row.Verdicts[0].Status, row.PACELC.Label, row.Verdicts[0].UnknownReason)
		}
		if minority[history.Write] > 0.5 { // Two nodes are a strict quorum for some keys.
			t.Errorf("%s answers %v on the minority side", row.ID, minority)
		}
		if v := strictestLevel(t, row); v.Status != verdict.Unknown != (row.Protocol != "quorumstore") || row.Protocol != "quorumstore" && (v.Status != verdict.Holds || v.Exercised < 100) {
			t.Errorf("%s: its transactions: %s, %d dependencies checked", row.ID, v.Status, v.Exercised)
		}
		if row.ID == "paxos" || row.ID == "zab" {
			outage := findGroup(partition.Sides, sideMajority).Outage
			if majority[history.Write] < 0.8 || outage.Max > 2000 { // An election within the deadline is no outage.
				t.Errorf("%s: majority %v, outage %v", row.ID, majority, outage)
			}
		}
	}
	if v := strictestLevel(t, mustFindRow(t, r, "async-primary-backup")); v.Status != verdict.Violated || v.Counterexample == nil || !strings.HasPrefix(v.Counterexample.Command, "quorumlab step ") || v.Counterexample.Step == 0 {
		t.Errorf("async primary-backup's transactions: %+v", v)
	}
	if lost := mustFindPhase(t, mustFindRow(t, r, "async-primary-backup"), phasePartition).LostWrites; lost.LostByReads == 0 || lost.Lost <= lost.LostByReads {
		t.Errorf("async primary-backup lost %d acknowledged writes, %d by what was read", lost.Lost, lost.LostByReads)
	}
	if sloppy := mustFindRow(t, r, "sloppy-quorum"); sloppy.mainPhase().LostWrites.Lost == 0 {
		t.Errorf("the last writer wins, and yet: %+v", sloppy.mainPhase().LostWrites)
	}
	if lost := mustFindPhase(t, mustFindRow(t, r, "zab"), phasePartition).LostWrites; lost.Lost+lost.UnsettledRuns > 0 {
		t.Errorf("Zab is not known to have kept its writes: %+v", lost)
	}
	two, three := mustFindRow(t, r, "2pc"), mustFindRow(t, r, "3pc-quorum")
	blocked, short := mustFindPhase(t, two, phaseCrash).InDoubt, mustFindPhase(t, three, phaseCrash).InDoubt
	if blocked.Longest.Max < 9000 || short.Longest.Max > 5000 {
		t.Errorf("in doubt after a crash: two-phase commit %.0f ms, three-phase %.0f ms", blocked.Longest.Max, short.Longest.Max)
	}
	for _, id := range []string{"2pc", "3pc-quorum", "paxos-commit"} {
		row := mustFindRow(t, r, id)
		if p := mustFindPhase(t, row, phasePartition); p.DecidedTxns == 0 || p.MixedTxns != 0 || row.PACELC.Label != "PC/EC" || strictestLevel(t, row).Status != verdict.Holds {
			t.Errorf("%s is %s, and %d of %d transactions have mixed outcomes", id, row.PACELC.Label, p.MixedTxns, p.DecidedTxns)
		}
	}
}

func TestTheSameSeedsGiveTheSameBytes(t *testing.T) {
	names := []string{"sloppy-quorum"}
	if effort.Long() {
		names = append(names, "zab")
	}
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

// Every violated verdict has a counterexample whose trace replays, and a command that opens the trace
// at an existing step.
func TestCounterexamplesCanBeStepped(t *testing.T) {
	m := fullComparison(t)
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	command := regexp.MustCompile(`^quorumlab step (\S+\.trace\.jsonl) --at [1-9][0-9]*$`)
	replayed := map[string]uint64{}
	violated := 0
	for i := range m.report.Rows {
		if page := m.report.Rows[i].ReplayPage; m.files[page] == nil || !bytes.Contains(m.files["report.html"], []byte(page)) {
			t.Errorf("%s opens no replay", m.report.Rows[i].ID)
		}
		for _, v := range m.report.Rows[i].Verdicts {
			if v.Status != verdict.Violated {
				continue
			}
			violated++
			w := v.Counterexample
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
			if w.Step > replayed[w.Trace] || w.Explanation.IsZero() || len(w.Operations) == 0 {
				t.Errorf("%s: step %d of %d, %d operations: %q", w.Trace, w.Step, replayed[w.Trace], len(w.Operations), w.Explanation)
			}
			if !bytes.Contains(m.files[w.ReplayPage], fmt.Appendf(nil, `"At":%d,`, w.Step)) {
				t.Errorf("%s does not open at step %d", w.ReplayPage, w.Step)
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
		if strings.HasSuffix(name, "-history.html") {
			pages++
		}
	}
	if pages == 0 {
		t.Error("there is no page of porcupine")
	}
}

func TestFilesAreWellFormed(t *testing.T) {
	m := fullComparison(t)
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
	if strings.Count(page, ">"+render.English(i18n.New("report.violation.replay"))+"<") < 3 || !strings.Contains(page, "prefers-color-scheme: dark") {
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

// All protocols get equivalent faults. Both sides of the partition store data, and the leader or
// coordinator is on the minority side. That node crashes in one phase, and another that stores data in the next.
func TestAllProtocolsGetEquivalentFaults(t *testing.T) {
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	rows, err := ComparisonRows(lab, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range slices.DeleteFunc(rows, func(row Row) bool { return row.question != questionReplicas }) {
		for i := range row.Scenario.Runs {
			run := &row.Scenario.Runs[i]
			if run.Name != phasePartition && run.Name != phaseCrash && run.Name != phaseOwnerCrash {
				continue
			}
			result, err := lab.Execute(context.Background(), row.Scenario, run, runner.Options{Seed: 4, SkipHash: true, GroundTruth: true})
			if err != nil {
				t.Fatal(err)
			}
			fault, leader := result.Faults[0], "n1"
			for _, line := range result.Events {
				if line.Text.Has("narrate.note.leading") && line.At < fault.From {
					leader = regexp.MustCompile(`\bn\d\b`).FindString(render.English(line.Text))
				}
			}
			holders := map[string]bool{}
			for _, h := range result.GroundTruth.ReplicaValues {
				holders[h.Node] = holders[h.Node] || h.At < int64(fault.From)
			}
			switch run.Name {
			case phasePartition:
				if len(fault.Groups) != 2 || len(fault.Groups[1]) != 2 || !slices.Contains(fault.Groups[1], leader) {
					t.Errorf("%s: the partition leaves %v; %s leads", row.ID, fault.Groups, leader)
				}
				for _, node := range slices.Concat(fault.Groups...) {
					if !holders[node] {
						t.Errorf("%s: %s holds nothing when it is cut off", row.ID, node)
					}
				}
			default:
				if (fault.Node == leader) != (run.Name == phaseCrash) || !holders[fault.Node] {
					t.Errorf("%s, %s: %s crashes, which holds data: %v; %s leads", row.ID, run.Name, fault.Node, holders[fault.Node], leader)
				}
			}
		}
	}
}

// The Chinese report contains no English sentence, in its text or in its plots.
func TestChinese(t *testing.T) {
	full := fullComparison(t)
	r := *full.report
	r.Lang = "zh"
	plots := r.drawPlots()
	sections := r.sections(plots)
	var page strings.Builder
	if err := r.writeMarkdown(&page, sections); err != nil {
		t.Fatal(err)
	}
	for _, p := range plots {
		page.Write(bytes.Join(regexp.MustCompile(`>[^<]*</text>`).FindAll(p.Chart.Draw(r.translate(p.Title)), -1), []byte("\n")))
	}
	english := regexp.MustCompile(`(?i)(^|[^-\w])(the|of|is|are|and|in|not|that|ms)([^-\w]|$)|report\.[-a-z. ]+\(`)
	for line := range strings.Lines(page.String()) {
		if line = regexp.MustCompile(`[0-9] ms`).ReplaceAllString(line, ""); english.MatchString(line) {
			t.Errorf("not translated (sim/render/zh/report.yaml): %s", line)
		}
	}
}

// The catalogue takes precedence over the English that protocols define,
// so the two must not differ.
func TestCatalogueRepeatsDefinitions(t *testing.T) {
	for _, row := range fullComparison(t).report.Rows {
		messages := []i18n.Message{row.Title, row.Description, row.Placement}
		for _, m := range messages {
			if got := render.English(m); m.Text != "" && got != m.Text {
				t.Errorf("%s is %q in the catalogue, but is defined as %q", m.ID, got, m.Text)
			}
		}
	}
}
