package clustercmd

import (
	"archive/zip"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// keptProcedures holds what commit 6a54c6706 wrote, for each kind of cluster. PROTOCOL/backup.jsonl is a backup in two
// parts. PROTOCOL/HISTORY has the nodes' data folders, and in content.jsonl the last backup that the running cluster gave.
// Clients wrote after each history but the first, and each exists with and without snapshots:
//
//	interrupted  the server stopped after the first part of a restore
//	abandoned    nobody sent the second part
//	resumed      a second attempt completed the restore
//	restored     a restore succeeded, and a later one was refused
//	refused      a restore was refused, because a client had written and deleted
//	undone       a deleted subtree was restored over a newer one, which had a queue
const keptProcedures = keptData + "/procedures.zip"

// forEachKeptKind runs a test for each protocol in keptProcedures, with a copy of its files and the flags of its cluster.
func forEachKeptKind(t *testing.T, test func(t *testing.T, dir string, flags []string)) {
	archive, err := zip.OpenReader(keptProcedures)
	if err != nil {
		t.Fatal(err)
	}
	defer archive.Close()
	dir := t.TempDir()
	if err := os.CopyFS(dir, archive); err != nil {
		t.Fatal(err)
	}
	for protocol, nodes := range map[string]string{"zookeeper": "1", "raft": "1", "twopc": "2"} {
		t.Run(protocol, func(t *testing.T) {
			t.Parallel()
			test(t, filepath.Join(dir, protocol), []string{"--protocol", protocol, "--nodes", nodes})
		})
	}
}

// expectContent checks that a backup has the keys or znodes of the named one, with all their fields.
func expectContent(t *testing.T, what, backup, name string) {
	t.Helper()
	kept, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	entries := func(text string) []string {
		return slices.DeleteFunc(strings.Split(text, "\n"), func(line string) bool {
			return !strings.HasPrefix(line, `{"path"`) && !strings.HasPrefix(line, `{"key"`)
		})
	}
	if got, want := entries(backup), entries(string(kept)); len(want) == 0 || !slices.Equal(got, want) {
		t.Errorf("%s has\n%.250q\nwant\n%.250q", what, got, want)
	}
}

// readFiles returns the content of each file below dir.
func readFiles(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		files[path] = string(content)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// keptPaths returns the paths in dir that match a pattern, of which there must be some.
func keptPaths(t *testing.T, dir, pattern string) []string {
	t.Helper()
	paths, _ := filepath.Glob(filepath.Join(dir, pattern))
	if len(paths) == 0 {
		t.Fatalf("%s has no %s", dir, pattern)
	}
	return paths
}

func keptFolders(t *testing.T, history string) []string { return keptPaths(t, history, "n?") }

func keptHistories(t *testing.T, dir string) []string {
	return slices.DeleteFunc(keptPaths(t, dir, "*"), func(path string) bool { return filepath.Ext(path) == ".jsonl" })
}

func TestKeptProceduresAreReadWithoutAChange(t *testing.T) {
	t.Parallel()
	forEachKeptKind(t, func(t *testing.T, dir string, _ []string) {
		c, before := &testCluster{t: t, cache: t.TempDir()}, readFiles(t, dir)
		for _, history := range keptHistories(t, dir) {
			if strings.HasPrefix(filepath.Base(history), "interrupted") {
				continue
			}
			backup := c.mustRun(slices.Concat([]string{"data", "backup"}, keptFolders(t, history), []string{"-"})...)
			expectContent(t, history, backup, filepath.Join(history, "content.jsonl"))
			c.mustRun("data", "verify", filepath.Join(history, "n1"))
		}
		if !maps.Equal(readFiles(t, dir), before) {
			t.Error("the commands have changed a file")
		}
	})
}

func TestClusterServesKeptProcedures(t *testing.T) {
	t.Parallel()
	forEachKeptKind(t, func(t *testing.T, dir string, flags []string) {
		c, backup := startCluster(t, flags...), filepath.Join(dir, "backup.jsonl")
		c.mustRun("cluster", "restore", backup)
		expectContent(t, "the restored cluster", c.mustRun("cluster", "backup", "-"), backup)
		for _, history := range keptHistories(t, dir) {
			c.restartOn(keptFolders(t, history))
			want := filepath.Join(history, "content.jsonl")
			if strings.HasPrefix(filepath.Base(history), "interrupted") {
				c.mustRun("cluster", "restore", backup)
				want = backup
			}
			expectContent(t, history, c.mustRun("cluster", "backup", "-"), want)
			c.mustRun("kv", "put", "upgraded", "yes")
		}
	})
}

// restartOn restarts the cluster with a copy of a data folder for each node.
func (c *testCluster) restartOn(folders []string) {
	c.t.Helper()
	c.mustRun("cluster", "down")
	for i, folder := range folders {
		data := filepath.Join(c.dir, fmt.Sprint("n", i+1), "data")
		if err := os.RemoveAll(data); err != nil {
			c.t.Fatal(err)
		}
		if err := os.CopyFS(data, os.DirFS(folder)); err != nil {
			c.t.Fatal(err)
		}
	}
	c.mustRun("cluster", "up", "--dir", c.dir)
}
