package clustercmd

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"quorumlab/checker/effort"
	"quorumlab/tui/command/internal/cli"
)

// needNamespaces skips a test unless this machine can isolate a foreign server.
func needNamespaces(t *testing.T) {
	t.Helper()
	if exec.Command("sh", "-c", `PATH=$PATH:/usr/sbin:/sbin; unshare --user --map-root-user --net --pid --fork --mount-proc ip link add type veth`).Run() != nil {
		t.Skip("this machine lacks the programs unshare and ip, or allows no namespaces")
	}
}

// needClientPrograms is needNamespaces for a server whose workload is that of a program.
func needClientPrograms(t *testing.T) {
	t.Helper()
	needNamespaces(t)
	effort.SkipUnlessWhole(t, "../../../..")
}

// A server that is seen only from outside is caught with a stale read, and the report shows it.
func TestTortureOfAForeignServer(t *testing.T) {
	t.Parallel()
	needNamespaces(t)
	dir := filepath.Join(t.TempDir(), "torture")
	command := exec.Command(cli.ProgramName, "torture", "--server", "quorumlab", "--setting", "reads=local", "--dir", dir, "--mode", "scripted", "--duration", "6s",
		"--set", "timeline=[{at: 500ms, links: {delay: 100ms}}, {at: 4s, partition: [[n1], [n2, n3]]}]")
	out, _ := command.CombinedOutput()
	if command.ProcessState.ExitCode() != cli.ExitViolated || !strings.Contains(string(out), "linearizable: violated") {
		t.Fatalf("%v: %s", command.ProcessState, out)
	}
	page, _ := os.ReadFile(filepath.Join(dir, "main", "report.html"))
	for _, want := range []string{"linearizable: violated", "not checked", "violation.html", "<svg", "Completed work", "n2 n3 | n1", "n3/log"} {
		if !strings.Contains(string(page), want) {
			t.Errorf("the report lacks %q", want)
		}
	}
}

// A kill reaches a server that has left its process group, so its lock on a file is free at the restart.
func TestKillReachesADaemon(t *testing.T) {
	t.Parallel()
	needClientPrograms(t)
	dir := t.TempDir()
	file := filepath.Join(dir, "server.yaml")
	const text = `{name: x, port: 2181, client: zookeeper, files: {zoo.cfg: "dataDir=data\nclientPort=2181\nadmin.enableServer=false"},
  start: "flock -n held true || exit; setsid -f flock held {{.Lab}} serve --config zoo.cfg; exec tail -f /dev/null"}`
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	command := exec.Command(cli.ProgramName, "torture", "--server", file, "--dir", filepath.Join(dir, "torture"), "--duration", "4s",
		"--set", "cluster.nodes=1", "--set", "timeline=[{at: 1s, crash: n1, for: 100ms}]")
	if out, _ := command.CombinedOutput(); command.ProcessState.ExitCode() != cli.ExitOK || !strings.Contains(string(out), "n1 restarts") {
		t.Errorf("%v: %s", command.ProcessState, out)
	}
}

// Even a daemon that a node has started ends when torture is killed. It holds a named pipe open until then.
func TestKilledTortureLeavesNoProcess(t *testing.T) {
	t.Parallel()
	needClientPrograms(t)
	dir := t.TempDir()
	file, pipe := filepath.Join(dir, "server.yaml"), filepath.Join(dir, "pipe")
	text := fmt.Sprintf("{name: x, port: 1, client: cat, start: \"setsid sh -c 'echo up; exec tail -f /dev/null' >%s; exit\"}", pipe)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil || syscall.Mkfifo(pipe, 0o600) != nil {
		t.Fatal("the server's files cannot be written:", err)
	}
	command := exec.Command(cli.ProgramName, "torture", "--server", file, "--dir", filepath.Join(dir, "torture"))
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	output, err := os.Open(pipe)
	if err != nil {
		t.Fatal(err)
	}
	defer output.Close()
	output.SetDeadline(time.Now().Add(time.Minute))
	if _, err := bufio.NewReader(output).ReadString('\n'); err != nil {
		t.Error("no daemon has started:", err)
	}
	command.Process.Kill()
	command.Wait()
	if _, err := io.ReadAll(output); err != nil {
		t.Error("a daemon is left:", err)
	}
}
