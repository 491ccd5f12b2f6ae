package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"
	"time"

	"quorumlab/checker/effort"
	"quorumlab/tui/command/internal/cli"
)

// serverFolder is the folder of the operator's guide.
const serverFolder = "../../../../network/server"

// readServerFile returns a file of serverFolder. It skips the test unless the long form was asked for and
// all the programs are installed.
func readServerFile(t *testing.T, name string, programs ...string) string {
	if !effort.Long() {
		t.Skip("set QUORUMLAB_LARGE=1")
	}
	for _, program := range programs {
		if _, err := exec.LookPath(program); err != nil {
			t.Skip(err)
		}
	}
	text, err := os.ReadFile(filepath.Join(serverFolder, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// writeBlocks puts each block of commands or settings in the runbooks into a file of the folder blocks in dir.
func writeBlocks(t *testing.T, dir string) {
	blocks := fstest.MapFS{}
	pages, _ := fs.Glob(os.DirFS(serverFolder), "runbooks/*.md")
	pages = slices.DeleteFunc(pages, func(page string) bool { return page == commitRunbook }) // It has its own test.
	for _, page := range append(pages, "README.md") {
		text := readServerFile(t, page, "bash", "openssl", "curl")
		for i, block := range regexp.MustCompile("(?s)```(?:shell|properties|jaas)\n(.*?)```").FindAllStringSubmatch(text, -1) {
			blocks[fmt.Sprint("blocks/", strings.TrimSuffix(filepath.Base(page), "md"), i+1)] = &fstest.MapFile{Data: []byte(block[1])}
		}
	}
	if err := os.CopyFS(dir, blocks); err != nil {
		t.Fatal(err)
	}
}

func TestRunbooks(t *testing.T) { followRunbooks(t, "testdata/runbooks.sh") }

// TestRehearsal limits the memory of its servers if the check rehearsal of .ci/run has made cgroups for them.
func TestRehearsal(t *testing.T) {
	readServerFile(t, "deploy/alerts.yaml", "prometheus", "promtool")
	followRunbooks(t, "testdata/rehearsal.sh")
}

// followRunbooks runs a script that uses the blocks of the runbooks. It needs the ports 228N, 288N and 808N.
func followRunbooks(t *testing.T, script string) {
	dir := t.TempDir()
	writeBlocks(t, dir)
	script, err := filepath.Abs(script)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	session := exec.CommandContext(ctx, "bash", script)
	session.Dir, session.Env = dir, append(os.Environ(), "no_proxy=localhost")
	session.Cancel, session.WaitDelay = func() error { return session.Process.Signal(syscall.SIGTERM) }, 10*time.Second
	output, err := session.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
}

// alertTests is the file with promtool's tests of the alert rules.
const alertTests = serverFolder + "/testdata/alerts_test.yaml"

func TestAlertsFire(t *testing.T) {
	readServerFile(t, "deploy/alerts.yaml", "promtool")
	if output, err := exec.Command("promtool", "test", "rules", alertTests).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
}

func TestEachAlertHasARunbookAndATest(t *testing.T) {
	rules, err := os.ReadFile(filepath.Join(serverFolder, "deploy/alerts.yaml"))
	tests, errOfTests := os.ReadFile(alertTests)
	if err := errors.Join(err, errOfTests); err != nil {
		t.Fatal(err)
	}
	for _, rule := range strings.Split(string(rules), "- alert: ")[1:] {
		name, _, _ := strings.Cut(rule, "\n")
		if !strings.Contains(string(tests), `{labels: '{alertname="`+name+`"`) {
			t.Errorf("no test in %s makes %s fire", alertTests, name)
		}
		if strings.Contains(rule, " for: ") {
			t.Errorf("%s would overlook a fault that comes and goes; see the top of alerts.yaml", name)
		}
		_, page, _ := strings.Cut(rule, "runbook: ")
		page, _, _ = strings.Cut(page, "\n")
		if _, err := os.ReadFile(filepath.Join(moduleRoot, strings.TrimSpace(page))); err != nil {
			t.Errorf("%s%v", rule, err)
		}
	}
}

func TestDeploymentFiles(t *testing.T) {
	t.Run("systemd", func(t *testing.T) {
		unit, s := readServerFile(t, "deploy/quorumlab.service", "systemd-analyze"), newZooServer(t, 1)
		program, _ := exec.LookPath(cli.ProgramName)
		s.write("quorumlab.service", strings.Replace(unit, "/usr/local/bin/quorumlab", program, 1))
		if code, output := s.runShell("systemd-analyze verify ./quorumlab.service"); code != 0 || strings.Contains(output, "quorumlab.service") {
			t.Errorf("code %d, %s", code, output)
		}
	})
	t.Run("StatefulSet", func(t *testing.T) {
		_, config, _ := strings.Cut(readServerFile(t, "deploy/statefulset.yaml"), "zoo.cfg: |\n")
		config, _, _ = strings.Cut(config, "---")
		s := newZooServer(t, 1)
		s.write("zoo.cfg", strings.Replace(config, "/data", s.dir, 1))
		if code, output := s.runShell("SERVER_JVMFLAGS=-Dzookeeper.quorumlab.http.login=ops:secret quorumlab serve --config zoo.cfg --check"); code != 0 ||
			!strings.Contains(output, "zk-2.zk-peers:2888") || !strings.Contains(output, "quorumlab.http.login") {
			t.Errorf("code %d, %s", code, output)
		}
	})
}
