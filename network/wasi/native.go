package wasi

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"

	"github.com/prometheus/procfs"

	"quorumlab/protocols/external"
)

// native is the path of an executable.
type native string

// process is a running executable. Nobody can tell when it waits, so it is given a moment to
// react to each line, and is looked at again at intervals.
type process struct {
	command *exec.Cmd
	stdin   *os.File
	started time.Time
	wrote   chan struct{} // has an element if it wrote since the last step
	exited  chan struct{}

	lock    sync.Mutex // of the following
	written streams
	failure string
}

const (
	reaction = 2 * time.Millisecond
	interval = 10 * time.Millisecond
	// deafAfter is how long a full pipe may stay full.
	deafAfter = 5 * time.Second
	// residentMost leaves room for a virtual machine such as Java's.
	residentMost = 4 * external.MemoryMost
)

// writer is a function as an io.Writer.
type writer func([]byte)

func (w writer) Write(text []byte) (int, error) {
	w(text)
	return len(text), nil
}

// Start implements maelstrom.Program.
func (n native) Start(uint64) external.Process {
	p := &process{command: exec.Command(string(n)), started: time.Now(), wrote: make(chan struct{}, 1), exited: make(chan struct{})}
	p.command.Stdout, p.command.Stderr, p.command.WaitDelay = writer(p.print), writer(p.log), time.Second
	p.command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // so that Stop ends its children, too
	theirs, ours, err := os.Pipe()
	if err == nil {
		p.command.Stdin, p.stdin = theirs, ours
		err = p.command.Start()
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

// fail records a failure, unless there was one before.
func (p *process) fail(failure string) {
	p.lock.Lock()
	defer p.lock.Unlock()
	if p.failure == "" {
		p.failure = failure
	}
}

func (p *process) print(text []byte) {
	p.lock.Lock()
	fits := p.written.print(text)
	p.lock.Unlock()
	if !fits {
		p.fail(external.TooMuchOutput)
	}
	select {
	case p.wrote <- struct{}{}:
	default:
	}
}

func (p *process) log(text []byte) {
	p.lock.Lock()
	defer p.lock.Unlock()
	p.written.log(text)
}

// Step implements maelstrom.Process. It first waits until real time has caught up with the run.
func (p *process) Step(in external.Input) external.Output {
	time.Sleep(time.Until(p.started.Add(in.Uptime)))
	switch {
	case p.command.Process == nil:
	case in.Stdin != "":
		p.give(in.Stdin)
	case p.resident() > residentMost:
		p.fail(fmt.Sprintf("grows without bound: it holds more than %d MiB of memory", residentMost>>20))
	}
	p.lock.Lock()
	defer p.lock.Unlock()
	return p.written.take(in.Uptime.Truncate(interval)+interval, p.failure)
}

func (p *process) give(line string) {
	select {
	case <-p.wrote:
	default:
	}
	_ = p.stdin.SetWriteDeadline(time.Now().Add(deafAfter)) // not every system has deadlines for pipes
	if _, err := p.stdin.WriteString(line); errors.Is(err, os.ErrDeadlineExceeded) {
		p.fail(fmt.Sprintf("has not read its input for %v", deafAfter))
	}
	select {
	case <-p.wrote:
	case <-time.After(reaction):
	}
}

// resident returns how many bytes of memory the process holds; 0 where that is not known.
func (p *process) resident() int {
	proc, err := procfs.NewProc(p.command.Process.Pid)
	if err != nil {
		return 0
	}
	stat, _ := proc.Stat()
	return stat.ResidentMemory()
}

// Stop implements maelstrom.Process.
func (p *process) Stop() {
	p.stdin.Close()
	if p.command.Process != nil {
		_ = syscall.Kill(-p.command.Process.Pid, syscall.SIGKILL) // it may have exited
	}
	<-p.exited
}
