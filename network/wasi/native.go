package wasi

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"github.com/prometheus/procfs"

	"quorumlab/network/unixprocess"
	"quorumlab/protocols/external"
	"quorumlab/protocols/support/guest"
)

// nativeProgram is the path of an executable that runs as a simulated node, in an ordinary
// operating system process.
type nativeProgram string

// nativeProcess is a running native executable that acts as a simulated node. There is no way to
// tell when it is waiting, so it gets a short time to react to each input, and it is polled at
// regular intervals.
type nativeProcess struct {
	command *exec.Cmd
	stdin   *os.File
	started time.Time
	// replyDeadline is the uptime until which the process is polled quickly, because the simulator has
	// not waited for its reaction to an input.
	replyDeadline time.Duration
	// nextMemoryCheck is the uptime at which the process's memory is next compared with the limit.
	nextMemoryCheck time.Duration
	// memoryMax is that limit in bytes.
	memoryMax int
	// isSuspended is true if the process has got SIGSTOP since its last step.
	isSuspended bool
	// wrote holds a token if the process has written to standard output since its last input.
	wrote  chan struct{}
	exited chan struct{}

	lock    sync.Mutex // guards the fields below
	written outputBuffers
	failure string
}

// These constants apply to a user's node program that runs as a native process, rather than as
// WebAssembly inside the simulator.
const (
	// reactionTime is how long the simulator waits for a native process's output after writing a
	// line of input to it.
	reactionTime = 2 * time.Millisecond
	// lagMax is how far the simulation may be behind real time and still wait for a reaction. A
	// process's timers run in real time. If the lag kept growing, its requests would time out, and its
	// retries would look like a message storm.
	lagMax = 50 * time.Millisecond
	// quickPollInterval is the time between two checks for a reaction that the simulator has not
	// waited for.
	quickPollInterval = time.Millisecond
	// memoryCheckInterval is the time between two readings of a process's memory, which are slow.
	memoryCheckInterval = 200 * time.Millisecond
	// pollInterval is the time between two checks for output of a native process while it gets no
	// input.
	pollInterval = 10 * time.Millisecond
	// stdinTimeout is how long a write to the standard input of a native process may block when the
	// pipe is full.
	stdinTimeout = 5 * time.Second
	// maxResidentMemory is the default limit of the process's memory in bytes. It allows for a runtime such as the JVM.
	maxResidentMemory = 4 * guest.MaxMemory
)

// writerFunc adapts a function to io.Writer.
type writerFunc func([]byte)

// Write implements io.Writer by calling the function w with text. It always succeeds.
func (w writerFunc) Write(text []byte) (int, error) {
	w(text)
	return len(text), nil
}

// IsNative implements external.NativeProgram.
func (nativeProgram) IsNative() {}

// Start runs the executable in a new process group, connected by pipes. In place of the simulated disk, it
// gets the machine's folder as its working directory, with a real folder "data" in it.
func (n nativeProgram) Start(machine external.Machine) external.Process {
	p := &nativeProcess{command: exec.Command(string(n)), started: time.Now(), wrote: make(chan struct{}, 1), exited: make(chan struct{})}
	p.command.Stdout, p.command.Stderr, p.command.WaitDelay = writerFunc(p.print), writerFunc(p.log), time.Second
	p.command.SysProcAttr = unixprocess.NewGroup() // A process group lets Stop kill child processes too.
	p.command.Dir, p.memoryMax = machine.Folder, cmp.Or(machine.MemoryMax, maxResidentMemory)
	if machine.Folder != "" {
		_ = os.MkdirAll(filepath.Join(machine.Folder, external.DataFolder), 0o777) // Without it, the start fails.
	}
	theirs, ours, err := os.Pipe()
	if !unixprocess.IsSupported {
		err = fmt.Errorf("a program that is not compiled to WASI cannot be paused: %w", unixprocess.ErrUnsupported)
	}
	if err == nil {
		p.command.Stdin, p.stdin = theirs, ours
		if machine.IsConfined && canConfine() {
			err = startConfined(p.command)
		} else {
			err = p.command.Start()
		}
		theirs.Close()
	}
	if err != nil {
		p.fail(fmt.Sprintf("cannot be started (%v)", err))
		close(p.exited)
		return p
	}
	go func() {
		defer close(p.exited)
		if err := p.command.Wait(); p.command.ProcessState.ExitCode() < 0 {
			p.fail(fmt.Sprintf("is ended (%v)", err))
		}
		p.fail(fmt.Sprintf("exits with code %d", p.command.ProcessState.ExitCode()))
	}()
	return p
}

// fail records why the external program has failed. Only the first reason is kept.
func (p *nativeProcess) fail(failure string) {
	p.lock.Lock()
	defer p.lock.Unlock()
	if p.failure == "" {
		p.failure = failure
	}
}

// print collects the process's standard output, and wakes the goroutine that waits for it.
func (p *nativeProcess) print(text []byte) {
	p.lock.Lock()
	fits := p.written.print(text)
	p.lock.Unlock()
	if !fits {
		p.fail(tooMuchOutput)
	}
	select {
	case p.wrote <- struct{}{}:
	default:
	}
}

// log stores text that the user's program, running as a native process, has written to its standard
// error.
func (p *nativeProcess) log(text []byte) {
	p.lock.Lock()
	defer p.lock.Unlock()
	p.written.log(text)
}

// Step writes any input to the process, and returns what the process has written since the last
// call. It first waits until real time has caught up with the simulated time in.Uptime.
func (p *nativeProcess) Step(in external.Input) external.Output {
	lag := time.Since(p.started) - in.Uptime
	time.Sleep(-lag)
	if p.isSuspended {
		p.isSuspended = false
		p.signal(unixprocess.SIGCONT)
	}
	if p.command.Process != nil && in.Stdin != "" {
		p.writeInput(in.Stdin)
		if lag <= lagMax {
			p.awaitReaction()
		} else {
			p.replyDeadline = in.Uptime + reactionTime
		}
	}
	if p.command.Process != nil && in.Uptime >= p.nextMemoryCheck {
		p.nextMemoryCheck = in.Uptime + memoryCheckInterval
		if p.residentMemory() > p.memoryMax {
			p.fail(fmt.Sprintf("grows without bound: it holds more than %d MiB of memory", p.memoryMax>>20))
		}
	}
	interval := pollInterval
	if in.Uptime < p.replyDeadline {
		interval = quickPollInterval
	}
	p.lock.Lock()
	defer p.lock.Unlock()
	return p.written.takeOutput(in.Uptime.Truncate(interval)+interval, p.failure)
}

// writeInput writes a line to the process's standard input.
func (p *nativeProcess) writeInput(line string) {
	select {
	case <-p.wrote:
	default:
	}
	_ = p.stdin.SetWriteDeadline(time.Now().Add(stdinTimeout)) // Not every system supports deadlines on pipes.
	if _, err := p.stdin.WriteString(line); errors.Is(err, os.ErrDeadlineExceeded) {
		p.fail(fmt.Sprintf("has not read its input for %v", stdinTimeout))
	}
}

// awaitReaction waits briefly for the process to write some output after its latest input.
func (p *nativeProcess) awaitReaction() {
	select {
	case <-p.wrote:
	case <-time.After(reactionTime):
	}
}

// residentMemory returns the process's resident memory in bytes, or 0 on systems without /proc.
func (p *nativeProcess) residentMemory() int {
	proc, err := procfs.NewProc(p.command.Process.Pid)
	if err != nil {
		return 0
	}
	stat, _ := proc.Stat()
	return stat.ResidentMemory()
}

// Stop kills the process and its children, and waits until it has exited.
func (p *nativeProcess) Stop() {
	p.stdin.Close()
	p.signal(syscall.SIGKILL)
	<-p.exited
}

// Suspend keeps the process from running until its next Step; see [external.Cluster.Suspend].
func (p *nativeProcess) Suspend() {
	p.isSuspended = true
	p.signal(unixprocess.SIGSTOP)
}

// signal sends a signal to the process and its children.
func (p *nativeProcess) signal(signal syscall.Signal) {
	if p.command.Process != nil {
		_ = unixprocess.Kill(-p.command.Process.Pid, signal) // The process may have exited already.
	}
}
