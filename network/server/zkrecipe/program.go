package zkrecipe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"time"

	"quorumlab/network/unixprocess"
)

// A Program is a command line to execute, with its standard streams.
type Program struct {
	// Args holds the name of the executable, followed by its arguments.
	Args []string
	// Stdin is the program's standard input, or nil for an empty one.
	Stdin io.Reader
	// Stdout receives the program's standard output.
	Stdout io.Writer
	// Stderr receives the program's standard error.
	Stderr io.Writer
	// AtTerminal is true if this process reads from a terminal.
	AtTerminal bool
}

// Run runs the program to completion, with additional environment variables (NAME=VALUE), and
// returns its exit code. When ctx is canceled, the program gets SIGTERM, and SIGKILL once the grace
// period is over. The error says why the program could not be started.
func (p Program) Run(ctx context.Context, grace time.Duration, environment ...string) (exitCode int, err error) {
	cmd := exec.CommandContext(ctx, p.Args[0], p.Args[1:]...)
	cmd.Env = append(os.Environ(), environment...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = p.Stdin, p.Stdout, p.Stderr
	// The program's children get its signals too, unless it runs at a terminal: there it must be in
	// the foreground group, which may read and receives Ctrl-C and Ctrl-Z.
	hasOwnGroup := !p.AtTerminal
	if hasOwnGroup {
		cmd.SysProcAttr = unixprocess.NewGroup()
	}
	signal := func(which syscall.Signal) error {
		if hasOwnGroup {
			return unixprocess.Kill(-cmd.Process.Pid, which)
		}
		return cmd.Process.Signal(which)
	}
	cmd.Cancel, cmd.WaitDelay = func() error { return signal(syscall.SIGTERM) }, grace
	err = cmd.Start()
	if err == nil {
		defer killIfOrphaned(cmd.Process.Pid, hasOwnGroup)()
		err = cmd.Wait()
	}
	if ctx.Err() != nil && cmd.Process != nil {
		_ = signal(syscall.SIGKILL) // This kills the rest of the process group.
	}
	if cmd.ProcessState == nil {
		return 0, fmt.Errorf("%s cannot be run: %v", p.Args[0], cmp.Or(errors.Unwrap(err), err))
	}
	status := cmd.ProcessState.Sys().(syscall.WaitStatus)
	if status.Signaled() {
		return 128 + int(status.Signal()), nil // Shells report a signal in this way.
	}
	return status.ExitStatus(), nil
}

// killIfOrphaned arranges for the child process pid to be killed if this process dies, even by
// SIGKILL. Otherwise the child would keep working after this process's ZooKeeper lock has passed to
// someone else. If wholeGroup is true, the child's whole process group is killed. Calling release
// cancels the arrangement.
//
// A helper shell does the killing when its pipe from this process closes. If no shell can be
// started, killIfOrphaned does nothing.
func killIfOrphaned(pid int, wholeGroup bool) (release func()) {
	if wholeGroup {
		pid = -pid
	}
	guard := exec.Command("sh", "-c", `read -r never || kill -s KILL -- "$0"`, strconv.Itoa(pid))
	guard.SysProcAttr = unixprocess.NewGroup() // The terminal's signals must not reach the guard.
	if _, err := guard.StdinPipe(); err != nil || guard.Start() != nil {
		return func() {}
	}
	return func() {
		_ = guard.Process.Kill()
		_ = guard.Wait()
	}
}
