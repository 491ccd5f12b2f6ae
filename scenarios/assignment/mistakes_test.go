package assignment_test

import (
	"cmp"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"quorumlab/checker/effort"
	"quorumlab/checker/verdict"
	"quorumlab/scenarios/assignment"
	"quorumlab/scenarios/builtin"
	"quorumlab/sim/render"
)

// mistake is a file of an archive in testdata. It has a line that describes it, a line with the stages that it fails, and edits.
type mistake struct {
	name   string
	stages []string
	// edits holds, for each edit, its whole text, the file, the old lines and the new ones.
	edits [][]string
}

var editPattern = regexp.MustCompile(`(?sm)^<<<< (\S+)\n(.*?)^====\n(.*?)^>>>>\n`)

// readMistakes returns the mistakes of an archive, after one with the name "correct" that changes nothing.
func readMistakes(t *testing.T, file string) []mistake {
	archive, err := txtar.ParseFile(filepath.Join("testdata", file))
	if err != nil {
		t.Fatal(err)
	}
	mistakes := []mistake{{name: "correct"}}
	for _, f := range archive.Files {
		text := string(f.Data)
		mistakes = append(mistakes, mistake{f.Name, strings.Fields(strings.Split(text, "\n")[1]), editPattern.FindAllStringSubmatch(text, -1)})
	}
	return mistakes
}

// plant returns a copy of a solution's folder that has the mistake.
func (m mistake) plant(t *testing.T, solution string) *os.Root {
	root, err := os.OpenRoot(t.TempDir())
	if err != nil || os.CopyFS(root.Name(), os.DirFS(solution)) != nil {
		t.Fatalf("%s cannot be copied: %v", solution, err)
	}
	t.Cleanup(func() { root.Close() })
	for _, edit := range m.edits {
		text, err := root.ReadFile(edit[1])
		if err != nil || strings.Count(string(text), edit[2]) != 1 {
			t.Fatalf("%s does not have these lines once:\n%s", edit[1], edit[2])
		}
		if err := root.WriteFile(edit[1], []byte(strings.Replace(string(text), edit[2], edit[3], 1)), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	return root
}

// expectLosses grades the solution in root, and checks that it loses exactly the mistake's stages, each with a trace.
func (m mistake) expectLosses(t *testing.T, a *assignment.Assignment, root *os.Root) {
	if !effort.Long() {
		t.Skip("set QUORUMLAB_LARGE=1")
	}
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	submission, err := a.Find(root, ".")
	if err != nil {
		t.Fatal(err)
	}
	a.Stages = slices.DeleteFunc(a.Stages, func(s assignment.Stage) bool { return slices.Contains(m.stages, s.Name+"?") })
	options := assignment.Options{Seed: 1, IsGrading: true, ShrinkRuns: 1, Jobs: runtime.GOMAXPROCS(0), Folder: t.TempDir(), CreateFile: createFile}
	results, err := a.Test(t.Context(), lab, submission, options)
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range results {
		t.Logf("%s after %d runs: %s", r.Stage, r.Runs, cmp.Or(render.English(r.Reason), "passed"))
		_, err := os.Stat(r.Trace)
		if isLost := slices.Contains(m.stages, r.Stage); isLost && (r.Status != verdict.Violated || err != nil) || !isLost && r.Status != verdict.Holds {
			t.Errorf("the stage %s is %s with the trace %q, but the lost stages should be %v", r.Stage, r.Status, r.Trace, m.stages)
		}
	}
}

func createFile(name string, write func(io.Writer) error) error {
	file, err := os.Create(name)
	if err != nil {
		return err
	}
	return cmp.Or(write(file), file.Close())
}

func open(t *testing.T, name string) *assignment.Assignment {
	a, err := assignment.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	return a
}

func TestRaftMistakes(t *testing.T) {
	for _, m := range readMistakes(t, "raft-mistakes.txtar") {
		t.Run(m.name, func(t *testing.T) {
			a := open(t, assignment.RaftLab)
			a.Stages = slices.DeleteFunc(a.Stages, func(s assignment.Stage) bool { return m.stages != nil && !slices.Contains(m.stages, s.Name) })
			m.expectLosses(t, a, m.plant(t, "testdata/raft1"))
		})
	}
}

func TestStoreMistakes(t *testing.T) {
	for _, m := range readMistakes(t, "kv-mistakes.txtar") {
		t.Run(m.name, func(t *testing.T) { m.expectLosses(t, open(t, assignment.KeyValueStore), m.plant(t, "reference")) })
	}
}

// Until 2024 the Persister was in the student's package, so a solution may read its fields after a restart.
func TestSolutionMayReadTheFieldsOfItsPersister(t *testing.T) {
	edit := func(old, replacement string) []string { return []string{"", "raft.go", old, replacement} }
	older := mistake{edits: [][]string{
		edit("\ttester \"6.5840/tester1\"\n", ""),
		edit("persister *tester.Persister\n", "persister *Persister\n"),
		edit("persister *tester.Persister,", "persister *Persister,"),
		{"", "persist.go", "rf.persister.ReadRaftState()", "rf.persister.raftstate"},
	}}
	root := older.plant(t, "testdata/raft1")
	if err := root.WriteFile("persister.go", []byte("package raft\n\ntype Persister struct{ raftstate, snapshot []byte }\n"), 0o666); err != nil {
		t.Fatal(err)
	}
	a := open(t, assignment.RaftLab)
	a.Stages = slices.DeleteFunc(a.Stages, func(s assignment.Stage) bool { return s.Name != "persistence" })
	a.Stages[0].Seeds = 5
	older.expectLosses(t, a, root)
}
