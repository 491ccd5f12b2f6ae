package clustercmd

import (
	"bufio"
	"io"
	"log"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"quorumlab/tui/command/internal/cli"
)

// recipeProcess is a running `recipe` command.
type recipeProcess struct {
	*exec.Cmd
	t  *testing.T
	in io.Writer
	// lines reads the standard output and the standard error of the process.
	lines *bufio.Scanner
}

// startRecipe starts a `recipe` command on the cluster, and stops it when the test ends.
func startRecipe(t *testing.T, c *testCluster, arguments ...string) *recipeProcess {
	t.Helper()
	w := &recipeProcess{t: t, Cmd: exec.Command(cli.ProgramName, append([]string{"recipe", arguments[0], "--dir", c.dir}, arguments[1:]...)...)}
	w.Env = append(os.Environ(), "XDG_CACHE_HOME="+c.cache)
	in, err := w.StdinPipe()
	out, made, piping := os.Pipe()
	w.in, w.Stdout, w.Stderr, w.lines = in, made, made, bufio.NewScanner(out)
	if err == nil && piping == nil {
		err = w.Start()
	}
	if err != nil || piping != nil {
		t.Fatal(err, piping)
	}
	made.Close()
	t.Cleanup(func() {
		w.Process.Signal(syscall.SIGTERM)
		w.Process.Signal(syscall.SIGCONT)
		io.Copy(io.Discard, out)
		w.Wait()
	})
	return w
}

// awaitLine returns the next line of output that contains the given text.
func (w *recipeProcess) awaitLine(what string) string {
	w.t.Helper()
	var all []string
	for w.lines.Scan() {
		if all = append(all, w.lines.Text()); strings.Contains(w.lines.Text(), what) {
			return w.lines.Text()
		}
	}
	w.t.Fatalf("it ends, and never says %q, but %q", what, all)
	return ""
}

// awaitExit waits until the process has ended, and checks its exit code.
func (w *recipeProcess) awaitExit(code int) {
	w.t.Helper()
	for w.lines.Scan() { // until nobody has it open
	}
	if w.Wait(); w.ProcessState.ExitCode() != code {
		w.t.Errorf("its code is %d and must be %d", w.ProcessState.ExitCode(), code)
	}
}

// TestPausedHolderIsFenced pauses the holder of a lock for longer than its session lasts. A second
// process gets the lock, and the resource rejects the first one's token.
func TestPausedHolderIsFenced(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	account := filepath.Join(t.TempDir(), "account")
	first := startRecipe(t, c, "lock", "--name", "jobs", "--session", "1s", "--", "sh", "-c",
		`echo has $QUORUMLAB_TOKEN; read x; date | quorumlab recipe write `+account+`; echo code $?; read x`)
	first.awaitLine("has")
	if err := first.Process.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	second := startRecipe(t, c, "lock", "--name", "jobs", "--", "sh", "-c", `echo two | quorumlab recipe write `+account+`; exit 7`)
	second.awaitExit(7)
	io.WriteString(first.in, "\n")
	first.awaitLine("refuses token")
	first.awaitLine("code 1")
	if got, err := os.ReadFile(account); string(got) != "two\n" {
		t.Errorf("the account has %q, %v", got, err)
	}
	if err := first.Process.Signal(syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
	first.awaitLine("was lost")
	first.awaitExit(cli.ExitViolated)
}

// TestHangupEndsTheCommand checks that closing the terminal ends the command and releases the lock.
func TestHangupEndsTheCommand(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "--nodes", "1")
	// If the tests run under nohup, a child would inherit the ignored SIGHUP. It does not inherit a handler.
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	defer signal.Stop(hangups)
	// The command has no handler for SIGTERM, because on a busy machine that might not run before SIGKILL follows.
	holder := startRecipe(t, c, "lock", "--name", "jobs", "--", "sh", "-c", `echo has it; read x`)
	holder.awaitLine("has it")
	if err := holder.Process.Signal(syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	holder.awaitExit(128 + int(syscall.SIGTERM))
	startRecipe(t, c, "lock", "--name", "jobs", "--", "true").awaitExit(cli.ExitOK)
}

// TestElectedAgain: a process whose leadership is taken away ends its command, and begins anew when it is
// elected again. Another client's lock (that of github.com/go-zookeeper/zk) keeps it out meanwhile.
func TestElectedAgain(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "--nodes", "1")
	w := startRecipe(t, c, "elect", "--name", "shop/boss", "--", "sh", "-c", `echo leads with $QUORUMLAB_TOKEN; read x`)
	before := w.awaitLine("leads with")
	z, _, err := zk.Connect([]string{c.status().Nodes[0].Clients}, 10*time.Second, zk.WithLogger(log.New(io.Discard, "", 0)))
	if err != nil {
		t.Fatal(err)
	}
	defer z.Close()
	names, _, err := z.Children("/shop/boss")
	if err != nil || len(names) != 1 || !strings.HasPrefix(names[0], "_c_") || !strings.Contains(names[0], "-latch-") {
		t.Fatalf("%q, %v", names, err)
	}
	other, err := z.CreateProtectedEphemeralSequential("/shop/boss/latch-", nil, zk.WorldACL(zk.PermAll))
	if err == nil {
		err = z.Delete("/shop/boss/"+names[0], -1)
	}
	if err != nil {
		t.Fatal(err)
	}
	w.awaitLine("no longer the leader")
	if err := z.Delete(other, -1); err != nil {
		t.Fatal(err)
	}
	if after := w.awaitLine("leads with"); after == before {
		t.Errorf("it %s again, with the same token", after)
	}
	io.WriteString(w.in, "\n")
	w.awaitExit(0)
}

// TestWatchSeesTheLatestValue checks that `recipe watch` runs its command with the last value,
// although it may skip earlier ones.
func TestWatchSeesTheLatestValue(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "--nodes", "1")
	w := startRecipe(t, c, "watch", "setting", "--", "sh", "-c", `read value; echo got $value; test $value != 3 || exit 5; quorumlab kv put setting 2; quorumlab kv put setting 3`)
	w.awaitLine("waiting for one")
	c.mustRun("kv", "put", "setting", "1")
	w.awaitLine("got 1")
	w.awaitLine("got 3")
	w.awaitExit(5)
}

// TestJobFailsOver kills the process that is running a job. Another process repeats the run, whose
// failure then causes an alert and appears in the history.
func TestJobFailsOver(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "--nodes", "1")
	c.mustRun("recipe", "lock", "--name", "backup", "--", "true") // leaves an empty node of the same name
	schedule := func(command string) *recipeProcess {
		return startRecipe(t, c, "schedule", "--name", "backup", "--at", "@every 1s", "--session", "1s", "--alert", "echo alert: $QUORUMLAB_ALERT", "--", "sh", "-c", command)
	}
	first := schedule(`echo begins $QUORUMLAB_DUE; tail -f /dev/null | cat`)
	begins := strings.Fields(first.awaitLine("begins"))
	second := schedule(`echo begins $QUORUMLAB_DUE; exit 3`)
	second.awaitLine("backup is due")
	first.Process.Kill()
	first.awaitExit(-1) // and so has its job, which holds the same output open
	if again := second.awaitLine("begins"); !strings.HasSuffix(again, begins[1]) {
		t.Errorf("the first %s, the second %s", begins, again)
	}
	second.awaitLine("alert: backup of")
	c.mustRun("recipe", "pause", "backup")
	code, history, _ := c.run("recipe", "history", "backup")
	if code != cli.ExitViolated || !strings.Contains(history, "the worker timed out") || !strings.Contains(history, "it failed with code 3") || !strings.HasSuffix(history, "paused") {
		t.Errorf("code %d, %s", code, history)
	}
	c.mustRun("recipe", "trigger", "backup")
	second.awaitLine("begins")
}
