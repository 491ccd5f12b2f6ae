package clustercmd

import (
	"bufio"
	"io"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"quorumlab/tui/command/internal/cli"
)

// worker is a verb of `recipe` as a process.
type worker struct {
	*exec.Cmd
	t     *testing.T
	in    io.Writer
	lines *bufio.Scanner // of its output and its errors
}

func startWorker(t *testing.T, c *town, arguments ...string) *worker {
	t.Helper()
	w := &worker{t: t, Cmd: exec.Command(cli.ProgramName, append([]string{"recipe", arguments[0], "--dir", c.dir}, arguments[1:]...)...)}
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

// says waits until the worker says something.
func (w *worker) says(what string) string {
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

// ends waits until the worker has ended, and compares its code.
func (w *worker) ends(code int) {
	w.t.Helper()
	for w.lines.Scan() { // until nobody has it open
	}
	if w.Wait(); w.ProcessState.ExitCode() != code {
		w.t.Errorf("its code is %d and must be %d", w.ProcessState.ExitCode(), code)
	}
}

// TestHolderStandsStill: of two processes that want a lock, the one that has it is stopped for longer than
// its session lasts. The other goes on, and what they write to refuses the first one's token.
func TestHolderStandsStill(t *testing.T) {
	t.Parallel()
	c := newTown(t)
	account := filepath.Join(t.TempDir(), "account")
	first := startWorker(t, c, "lock", "--name", "jobs", "--session", "1s", "--", "sh", "-c",
		`echo has $QUORUMLAB_TOKEN; read x; date | quorumlab recipe write `+account+`; echo code $?; read x`)
	first.says("has")
	if err := first.Process.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	second := startWorker(t, c, "lock", "--name", "jobs", "--", "sh", "-c", `echo two | quorumlab recipe write `+account+`; exit 7`)
	second.ends(7)
	io.WriteString(first.in, "\n")
	first.says("refuses token")
	first.says("code 1")
	if got, err := os.ReadFile(account); string(got) != "two\n" {
		t.Errorf("the account has %q, %v", got, err)
	}
	if err := first.Process.Signal(syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
	first.says("was lost")
	first.ends(cli.ExitViolated)
}

// TestHangupEndsTheCommand: who has a lock lets go of it when the terminal is closed, and its command ends.
func TestHangupEndsTheCommand(t *testing.T) {
	t.Parallel()
	c := newTown(t, "--nodes", "1")
	holder := startWorker(t, c, "lock", "--name", "jobs", "--", "sh", "-c", `trap "exit 9" TERM; echo has it; while :; do sleep 0.05; done`)
	holder.says("has it")
	if err := holder.Process.Signal(syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	holder.ends(9)
	startWorker(t, c, "lock", "--name", "jobs", "--", "true").ends(cli.ExitOK)
}

// TestElectedAgain: a process whose leadership is taken away ends its command, and begins anew when it is
// elected again. Another client's lock (that of github.com/go-zookeeper/zk) keeps it out meanwhile.
func TestElectedAgain(t *testing.T) {
	t.Parallel()
	c := newTown(t, "--nodes", "1")
	w := startWorker(t, c, "elect", "--name", "shop/boss", "--", "sh", "-c", `echo leads with $QUORUMLAB_TOKEN; read x`)
	before := w.says("leads with")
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
	w.says("no longer the leader")
	if err := z.Delete(other, -1); err != nil {
		t.Fatal(err)
	}
	if after := w.says("leads with"); after == before {
		t.Errorf("it %s again, with the same token", after)
	}
	io.WriteString(w.in, "\n")
	w.ends(0)
}

// TestWatchMissesNotTheLatest: values that are written while the command runs are not all seen, but the last is.
func TestWatchMissesNotTheLatest(t *testing.T) {
	t.Parallel()
	c := newTown(t, "--nodes", "1")
	w := startWorker(t, c, "watch", "setting", "--", "sh", "-c", `read value; echo got $value; test $value != 3 || exit 5; quorumlab kv put setting 2; quorumlab kv put setting 3`)
	w.says("waiting for one")
	c.must("kv", "put", "setting", "1")
	w.says("got 1")
	w.says("got 3")
	w.ends(5)
}

// TestJobGoesOnElsewhere: the process that does a job is killed in the middle of it, and another one does it
// again. That fails: an alarm, the history and an operator who has it done once more follow.
func TestJobGoesOnElsewhere(t *testing.T) {
	t.Parallel()
	c := newTown(t, "--nodes", "1")
	c.must("recipe", "lock", "--name", "backup", "--", "true") // leaves an empty node of the same name
	schedule := func(command string) *worker {
		return startWorker(t, c, "schedule", "--name", "backup", "--at", "@every 1s", "--session", "1s", "--alert", "echo alert: $QUORUMLAB_ALERT", "--", "sh", "-c", command)
	}
	first := schedule(`echo begins $QUORUMLAB_DUE; tail -f /dev/null | cat`)
	begins := strings.Fields(first.says("begins"))
	second := schedule(`echo begins $QUORUMLAB_DUE; exit 3`)
	second.says("backup is due")
	first.Process.Kill()
	first.ends(-1) // and so has its job, which holds the same output open
	if again := second.says("begins"); !strings.HasSuffix(again, begins[1]) {
		t.Errorf("the first %s, the second %s", begins, again)
	}
	second.says("alert: backup of")
	c.must("recipe", "pause", "backup")
	code, history, _ := c.run("recipe", "history", "backup")
	if code != cli.ExitViolated || !strings.Contains(history, "not heard of any more") || !strings.Contains(history, "it failed with code 3") || !strings.HasSuffix(history, "paused") {
		t.Errorf("code %d, %s", code, history)
	}
	c.must("recipe", "trigger", "backup")
	second.says("begins")
}

func TestTimesThatNeverCome(t *testing.T) {
	for _, at := range []string{"", "TZ=UTC", "CRON_TZ=Asia/Shanghai", "0 0 30 2 *", "61 * * * *"} {
		if _, err := parseTimes(at); err == nil {
			t.Errorf("%q is taken for a time", at)
		}
	}
	if _, err := parseTimes("CRON_TZ=UTC 0 3 29 2 *"); err != nil {
		t.Error(err)
	}
}
