package clustercmd

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"quorumlab/tui/command/internal/cli"
)

// TestEditedQuorumsAreRefused: a node whose quorums were edited takes no part, neither with its own folder nor
// with an empty one, and says why. Its timeouts may be edited, and its members are ignored.
func TestEditedTerms(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "--protocol", "paxos")
	c.put("k", "1")
	c.mustRun("cluster", "stop", "2")
	file := filepath.Join(c.dir, "n2", "node.yaml")
	original, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	serve := func(edit, until string) {
		t.Helper()
		if err := os.WriteFile(file, fmt.Appendln(original, edit), 0o600); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
		defer cancel()
		node := exec.CommandContext(ctx, cli.ProgramName, "serve", "--config", file)
		log, err := node.StderrPipe()
		if err = errors.Join(err, node.Start()); err != nil {
			t.Fatal(err)
		}
		said := ""
		for lines := bufio.NewScanner(log); !strings.Contains(said, until) && lines.Scan(); {
			said += lines.Text() + "\n"
		}
		cancel()
		node.Wait()
		if !strings.Contains(said, until) {
			t.Errorf("with %s it does not say %q:\n%s", edit, until, said)
		}
	}
	serve("parameters: {electionTimeout: 9}", "msg=serving")
	serve("members: [2]", "the members in the configuration are ignored")
	serve("parameters: {q1: 3, q2: 1}", "fixed when a cluster first starts")
	if code, out, said := c.run("cluster", "restart", "2"); code != cli.ExitViolated || !strings.Contains(said, "q1=3 q2=1") {
		t.Errorf("restart does not tell why the node refuses: code %d, %s%s", code, out, said)
	}
	if err := os.RemoveAll(filepath.Join(c.dir, "n2", "data")); err != nil {
		t.Fatal(err)
	}
	serve("parameters: {q1: 3, q2: 1}", "the peer refuses")
	if got := c.get("k"); got != "1" {
		t.Errorf("k is %q", got)
	}
}
