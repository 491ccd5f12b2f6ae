package historyfile

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
	"quorumlab/sim/render"
)

// porcupineTestData returns the folder of the histories that come with the porcupine module. It
// skips the test if the folder is missing, as it is when modules are vendored.
func porcupineTestData(tb testing.TB) string {
	tb.Helper()
	out, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}", "github.com/anishathalye/porcupine").Output()
	if err != nil {
		tb.Fatalf("go list: %v", err)
	}
	dir := filepath.Join(strings.TrimSpace(string(out)), "test_data")
	if _, err := os.Stat(dir); err != nil {
		tb.Skipf("porcupine's test data is not here: %v", err)
	}
	return dir
}

func decodeFile(tb testing.TB, path string) (history.History, Report) {
	tb.Helper()
	file, err := os.Open(path)
	if err != nil {
		tb.Fatal(err)
	}
	defer file.Close()
	ops, report, err := Decode(file, DecodeOptions{})
	if err != nil {
		tb.Fatalf("%s: %v", path, err)
	}
	return ops, report
}

// TestRecordedEtcd checks the 102 runs of a Jepsen test of etcd as porcupine's
// own tests do. In run 95 the cluster did not start; its file is empty.
func TestRecordedEtcd(t *testing.T) {
	linearizable := []int{2, 5, 7, 18, 25, 31, 38, 45, 48, 49, 51, 53, 56, 67, 75, 76, 80, 87, 92, 98, 100, 101, 102}
	dir := porcupineTestData(t)
	for run := range 103 {
		if run == 95 {
			continue
		}
		checkRecorded(t, filepath.Join(dir, "jepsen", fmt.Sprintf("etcd_%03d.log", run)), mustModel("cas"), slices.Contains(linearizable, run))
	}
}

func TestRecordedKV(t *testing.T) {
	dir := porcupineTestData(t)
	for _, name := range []string{"c01-ok", "c01-bad", "c10-ok", "c10-bad", "c50-ok", "c50-bad"} {
		checkRecorded(t, filepath.Join(dir, "kv", name+".txt"), history.KV(), strings.HasSuffix(name, "ok"))
	}
}

func checkRecorded(t *testing.T, path string, model history.Model, isLinearizable bool) {
	t.Helper()
	ops, report := decodeFile(t, path)
	if report.Clock != history.LineNumbers {
		t.Fatalf("%s: %+v", path, report)
	}
	want := verdict.Violated
	if isLinearizable {
		want = verdict.Holds
	}
	result, err := history.Check(t.Context(), ops, model, history.Options{Clock: report.Clock})
	if err != nil || result.Status != want {
		t.Errorf("%s: %s, %v, want %s: %s", path, result.Status, err, want, render.English(result.Explanation))
	} else if !isLinearizable {
		t.Logf("%s: %d operations: %s", filepath.Base(path), len(result.Counterexample), render.English(result.Explanation))
	}
}
