package clustercmd

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"quorumlab/tui/command/internal/cli"
)

// commitRunbook is the page about commit protocols, in serverFolder.
const commitRunbook = "runbooks/commit.md"

// backupHeading begins the part of that page which TestCommitBackupPage runs.
const backupHeading = "## Back up and restore"

// awaitMatch waits until the text that get returns matches a regular expression.
func (c *testCluster) awaitMatch(pattern string, get func() string) {
	c.t.Helper()
	ticker := time.NewTicker(pollInterval)
	defer ticker.Stop()
	for limit := time.Now().Add(30 * time.Second); ; <-ticker.C {
		if text := get(); regexp.MustCompile(pattern).MatchString(text) {
			return
		} else if time.Now().After(limit) {
			c.t.Fatalf("want %s in:\n%s", pattern, text)
		}
	}
}

// scrape returns the metrics at an admin address, or the error.
func scrape(address string) string {
	response, err := http.Get("http://" + address + "/metrics")
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	page, _ := io.ReadAll(response.Body)
	return string(page)
}

// TestCommitRunbook frees the keys of a 2PC cluster without its coordinator, with the commands of the runbook.
func TestCommitRunbook(t *testing.T) {
	page, _, _ := strings.Cut(readServerFile(t, commitRunbook, "bash"), backupHeading)
	blocks := regexp.MustCompile("(?s)```shell\n(.*?)```").FindAllStringSubmatch(page, -1)
	t.Parallel()
	c := startCluster(t, "--protocol", "twopc", "--set", "ranges=h,p", "--tick", "100ms", "--set", "vote_timeout=50")
	nodes := c.status().Nodes
	variables := strings.Replace(blocks[0][1], "db1:8080,db2:8080,db3:8080", nodes[0].Admin+","+nodes[1].Admin+","+nodes[2].Admin, 1)
	runNextBlock := func(wantCode int, pattern string) {
		t.Helper()
		blocks = blocks[1:]
		shell := exec.Command("bash", "-c", variables+blocks[0][1])
		shell.Env = append(os.Environ(), "XDG_CACHE_HOME="+t.TempDir()) // The block must not find the local cluster.
		output, _ := shell.CombinedOutput()
		t.Logf("%s%s", blocks[0][1], output)
		if code := shell.ProcessState.ExitCode(); code != wantCode || !regexp.MustCompile(pattern).Match(output) {
			t.Fatalf("code %d, want %d and %s", code, wantCode, pattern)
		}
	}
	list := func() string { return c.mustRun("cluster", "in-doubt") }
	metrics := func() string { return scrape(nodes[0].Admin) }

	// The coordinator gets no votes, and dies before it times out.
	c.mustRun("cluster", "cut", "1-3")
	c.mustRun("cluster", "cut", "2-3")
	for _, keys := range [][2]string{{"a", "i"}, {`b\u001b`, "j"}} {
		body := fmt.Sprintf(`{"commands": [{"op": "put", "key": "%s", "value": "1"}, {"op": "put", "key": "%s", "value": "1"}]}`, keys[0], keys[1])
		response, err := http.Post("http://"+nodes[2].Clients+"/v1/command?timeout=200ms", "application/json", strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
	}
	c.awaitMatch(`(?s)"a".*"b.*"i".*"j"`, list)
	c.mustRun("cluster", "crash", "3")
	first := strings.Fields(list())[1]
	c.mustRun("cluster", "heal")
	c.mustRun("cluster", "crash", "2")
	c.mustRun("cluster", "restart", "2")
	c.awaitMatch(`in_doubt_keys\S* 2\n(.*\n)*.*in_doubt_oldest_seconds\S* [1-9]`, metrics)

	runNextBlock(0, `n1  3\.\d+  in doubt for \w+  waits for 3 \(no connection to 3\)  keys \["b\\x1b"\]\nn2  3\.\d+  in doubt since before the restart`)
	runNextBlock(cli.ExitInconclusive, `n2  3\.\d+  still in doubt: .* no answer from 3\n`)
	c.mustRun("cluster", "resolve", first, "--guess", "commit")
	runNextBlock(0, `n1  3\.\d+  guessed abort.*\nn2  3\.\d+  guessed abort`)
	c.awaitMatch(`in_doubt_keys\S* 0\n`, metrics)
	c.mustRun("kv", "txn", "cas a 1 2", "cas i 1 2", "absent j 2")

	// The coordinator returns after all. It has not decided, so both transactions have aborted.
	c.mustRun("cluster", "restart", "3")
	const damage = `^n1  3\.\d+  WRONG GUESS: guessed commit, but the outcome is abort  keys \["a"\]\nn2  3\.\d+  WRONG.*\nn3  has nothing`
	c.awaitMatch(damage, list)
	c.mustRun("cluster", "crash", "1")
	c.mustRun("cluster", "restart", "1")
	c.awaitMatch(damage, list)
	c.awaitMatch(`heuristic_damage_transactions\S* 1\n`, metrics)
	c.awaitMatch(`wrong guesses: 1`, func() string { return c.mustRun("cluster", "status") })
	if code, _, errText := c.run("cluster", "backup", filepath.Join(t.TempDir(), "backup")); code != cli.ExitInconclusive || !strings.Contains(errText, "guess") {
		t.Errorf("a backup with a wrong guess: code %d, %s", code, errText)
	}
	runNextBlock(0, `n2  3\.\d+  the wrong guess is dismissed`)
	c.awaitMatch(`heuristic_damage_transactions\S* 0\n`, metrics)
	if len(blocks) > 1 {
		t.Errorf("%d blocks have not been run", len(blocks)-1)
	}
}

func TestThreePhaseCommitIsServedWithSafeTermination(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "--protocol", "threepc", "--nodes", "1", "--set", "termination=simple")
	c.mustRun("cluster", "down")
	code, _, errText := c.run("cluster", "up", "--dir", c.dir)
	if code == 0 || !strings.Contains(errText, "termination=e3pc") || !strings.Contains(errText, "--set termination=simple") {
		t.Errorf("a folder with the earlier default: code %d, %s", code, errText)
	}
}
