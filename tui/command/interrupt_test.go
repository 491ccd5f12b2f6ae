package command

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"

	"quorumlab/checker/explore"
	"quorumlab/protocols"
	"quorumlab/protocols/skeleton"
	"quorumlab/scenarios"
	"quorumlab/sim/render/rendertest"
	"quorumlab/tui/command/internal/cli"
)

// process is a running instance of the program, with its output.
type process struct {
	*exec.Cmd
	out    bytes.Buffer
	stderr *bufio.Reader
}

func startProcess(t *testing.T, stdin io.Reader, args ...string) *process {
	t.Helper()
	p := &process{Cmd: exec.Command(cli.ProgramName, args...)}
	p.Stdin, p.Stdout = stdin, &p.out
	stderr, err := p.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	p.stderr = bufio.NewReader(stderr)
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	return p
}

// awaitHint reads the standard error of the process up to a line that matches a pattern of
// package rendertest.
func (p *process) awaitHint(t *testing.T, pattern string) {
	t.Helper()
	for {
		line, err := p.stderr.ReadString('\n')
		if rendertest.Says(line, pattern) {
			return
		}
		if err != nil {
			t.Fatalf("the process never says %q: %v", pattern, err)
		}
	}
}

func (p *process) interrupt(t *testing.T) {
	t.Helper()
	if err := p.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
}

// finish waits for the end and returns how the process ended.
func (p *process) finish(t *testing.T) syscall.WaitStatus {
	t.Helper()
	if _, err := io.Copy(io.Discard, p.stderr); err != nil {
		t.Fatal(err)
	}
	_ = p.Wait() // The caller examines the status.
	return p.ProcessState.Sys().(syscall.WaitStatus)
}

// TestInterrupt stops a sweep that would last for hours: what it has found is
// printed all the same.
func TestInterrupt(t *testing.T) {
	p := startProcess(t, nil, "sweep", "zab-partition", "--seeds", "1..1000000000", "--json")
	p.awaitHint(t, `<command.progress.sweep Scenarios=zab-partition.*>`)
	p.interrupt(t)
	if status := p.finish(t); status.ExitStatus() != cli.ExitInterrupted {
		t.Errorf("exit code %d, want %d", status.ExitStatus(), cli.ExitInterrupted)
	}
	var report scenarios.SweepReport
	if err := json.Unmarshal(p.out.Bytes(), &report); err != nil {
		t.Fatalf("%v in %s", err, p.out.String())
	}
	if report.Complete || report.Range.To != 1000000000 {
		t.Errorf("the report says complete: %v, seeds %+v", report.Complete, report.Range)
	}
}

// A node that never returns must not keep an interrupted sweep from printing its other seeds.
func TestInterruptWithABlockedNode(t *testing.T) {
	t.Parallel()
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	own, calls := skeleton.Protocol(), 0
	own.New = func(config protocols.Config) (protocols.Node, error) {
		if calls++; calls == 100 {
			interrupt()
			<-t.Context().Done()
		}
		return skeleton.Protocol().New(config)
	}
	var out bytes.Buffer
	code := execute(ctx, []string{"sweep", "skeleton", "--jobs", "1"}, cli.Streams{Out: &out, Err: io.Discard}, own)
	if said := out.String(); code != cli.ExitInterrupted || !rendertest.Says(said, "<command.sweep.stuck>") || !rendertest.Says(said, "<run.sweep.incomplete>") {
		t.Errorf("exit code %d\n%s", code, said)
	}
}

// Signals that arrive together, as those of timeout(1) do, count as one, so the partial result is printed.
func TestSimultaneousInterruptsCountOnce(t *testing.T) {
	p := startProcess(t, nil, "sweep", "zab-partition", "--seeds", "1..1000000000", "--json")
	p.awaitHint(t, `<command.progress.sweep Scenarios=zab-partition.*>`)
	for range 200 {
		p.interrupt(t)
	}
	if status := p.finish(t); status.ExitStatus() != cli.ExitInterrupted || p.out.Len() == 0 {
		t.Errorf("the process ended with %v, and printed %d bytes", status, p.out.Len())
	}
}

// ignoresInterrupts is true in a shell's background job. It is read at startup, because a test that
// runs a command in this process makes signal.Ignored report false from then on.
var ignoresInterrupts = signal.Ignored(os.Interrupt)

// The second interrupt kills a process that is blocked and cannot react to the first.
func TestInterruptTwice(t *testing.T) {
	if ignoresInterrupts {
		t.Skip("this process and its children ignore interrupts")
	}
	silent, never, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	defer never.Close()
	p := startProcess(t, silent, "replay", "-")
	p.awaitHint(t, "reading the standard input")
	p.interrupt(t)
	p.awaitHint(t, "interrupt again to kill")
	p.interrupt(t)
	if status := p.finish(t); !status.Signaled() || status.Signal() != syscall.SIGINT {
		t.Errorf("the process ended with %v", status)
	}
}

// A check that is killed, continued from its checkpoint, interrupted and continued again counts the
// same states as an undisturbed one.
func TestCheckKilled(t *testing.T) {
	folder := t.TempDir()
	kept := filepath.Join(folder, "kept")
	model := []string{"check", "register-paxos", "--set", "clients=3", "--json"}
	p := startProcess(t, nil, append(model, "--checkpoint", kept, "--every", "1ms")...)
	for !isFile(kept) && p.isRunning() {
		runtime.Gosched()
	}
	if err := p.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	p.finish(t)
	if p.out.Len() > 0 {
		t.Fatal("the check was over before it could be killed")
	}
	again := filepath.Join(folder, "again")
	q := startProcess(t, nil, append(model, "--continue", kept, "--checkpoint", again, "--every", "1ms")...)
	for !isFile(again) && q.isRunning() {
		runtime.Gosched()
	}
	q.interrupt(t)
	status := q.finish(t)
	var report struct {
		explore.Result
		Complete bool
	}
	if err := json.Unmarshal(q.out.Bytes(), &report); err != nil {
		t.Fatalf("%v in %s", err, q.out.String())
	}
	if status.ExitStatus() == cli.ExitInterrupted && (report.Complete || report.Bound != "interrupted" || report.Distinct == 0) {
		t.Errorf("interrupted: %+v", report)
	}
	r := startProcess(t, nil, append(model, "--continue", again)...)
	r.finish(t)
	if err := json.Unmarshal(r.out.Bytes(), &report); err != nil {
		t.Fatalf("%v in %s", err, r.out.String())
	}
	if report.Distinct != 1194428 || report.Generated != 2420477 || report.Depth != 28 || !report.Complete {
		t.Errorf("continued: %d / %d / %d, complete %t", report.Distinct, report.Generated, report.Depth, report.Complete)
	}
}

func isFile(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}

// isRunning reports whether the process has not ended.
func (p *process) isRunning() bool { return p.Process.Signal(syscall.Signal(0)) == nil }

// `check --trace` writes the trace even if the reader of its output, such as head(1), has exited.
func TestTraceIsWrittenIfTheReaderExits(t *testing.T) {
	file := filepath.Join(t.TempDir(), "trace")
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	reader.Close()
	p := exec.Command(cli.ProgramName, "check", "quorumstore", "--mutant", "quorumstore-no-write-back", "--stop", "--trace", file)
	p.Stdout = writer
	if err := p.Run(); err == nil {
		t.Error("the check succeeds")
	}
	writer.Close()
	if !isFile(file) {
		t.Errorf("there is no trace; the process ended with %v", p.ProcessState)
	}
}
