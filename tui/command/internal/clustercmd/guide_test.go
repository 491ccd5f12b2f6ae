package clustercmd

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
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

// TestOperatorsGuide runs the guide's blocks of the kind "shell" as one script. It needs the guide's ports.
func TestOperatorsGuide(t *testing.T) {
	guide := readServerFile(t, "README.md", "bash", "openssl", "curl")
	script := `set -ex; trap 'jobs -p | xargs -r kill; tail -n 5 ./*.log' EXIT; trap exit TERM`
	for _, block := range regexp.MustCompile("(?s)```shell(\n.*?)\n```").FindAllStringSubmatch(guide, -1) {
		script += block[1]
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	session := exec.CommandContext(ctx, "bash", "-c", script)
	session.Dir, session.Env = t.TempDir(), append(os.Environ(), "no_proxy=localhost")
	session.Cancel, session.WaitDelay = func() error { return session.Process.Signal(syscall.SIGTERM) }, 10*time.Second
	output, err := session.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	for _, want := range []string{`\nquorumlab_certificate_expiry`, `cluster members\n[^+]*5`, `\nhello\n`} {
		if !regexp.MustCompile(want).Match(output) {
			t.Errorf("the output lacks %s:\n%s", want, output)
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
