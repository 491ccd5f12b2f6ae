package clustercmd

import (
	"context"
	"errors"
	"io"
	"iter"
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"sync"
	"syscall"
	"time"

	"quorumlab/network/server/zkclient"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
	"quorumlab/tui/command/internal/cli"
)

// untilHangup returns a context that also ends when the terminal hangs up, unless nohup(1) prevents that.
func untilHangup(ctx context.Context) (context.Context, context.CancelFunc) {
	if signal.Ignored(syscall.SIGHUP) {
		return context.WithCancel(ctx)
	}
	return signal.NotifyContext(ctx, syscall.SIGHUP)
}

// turn is a period during which an application holds something: a lock, or a job to do.
type turn struct {
	ctx    context.Context // ends with it
	end    context.CancelFunc
	number uint64
}

// turns runs an application, and yields each of its turns with a context that ends with the turn.
// Number returns the application's current turn, 0 for none. Its session is closed when the loop
// ends or is interrupted. If the first turn is slow to come, the user is told why it waits.
func (l *app) turns(ctx context.Context, app *zkclient.Application, session *zookeeper.Session, waits func() string, number func() uint64) iter.Seq2[context.Context, uint64] {
	return func(yield func(context.Context, uint64) bool) {
		present, next := turn{end: func() {}}, make(chan turn, 1)
		app.AfterStep = func() {
			now := number()
			if now == present.number {
				return
			}
			present.end()
			select {
			case <-next: // it was over before anybody took it
			default:
			}
			present = turn{number: now}
			present.ctx, present.end = context.WithCancel(ctx)
			if now != 0 {
				next <- present
			}
		}
		life, end := context.WithCancel(context.WithoutCancel(ctx))
		var running sync.WaitGroup
		running.Go(func() { app.Run(life) })
		defer running.Wait()
		defer end()
		long := time.After(2 * time.Second)
		for {
			select {
			case t := <-next:
				if long = nil; !yield(t.ctx, t.number) {
					return
				}
			case <-long:
				app.Do(func(time.Duration, *protocols.Effects) {
					if session.Connected {
						l.Hint("%s", waits())
					} else {
						l.Hint("no server answers yet; still trying")
					}
				})
			case <-ctx.Done():
				return
			}
		}
	}
}

// command runs a command to completion, with extra environment variables. When the context ends,
// the command is told to exit, and killed after a while. The error carries its exit code.
func (l *app) command(ctx context.Context, args []string, grace time.Duration, in io.Reader, environment ...string) error {
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Env = append(os.Environ(), environment...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = in, l.Out, l.Err
	if to, ok := l.Out.(*cli.ErrorTrackingWriter); ok {
		cmd.Stdout = to.W // the terminal itself, if it is one
	}
	// Its children get its signals too, unless it runs at a terminal: there it must be in
	// the foreground group, which may read and receives Ctrl-C and Ctrl-Z.
	own := !cli.IsTerminal(os.Stdin)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: own}
	signal := func(which syscall.Signal) error {
		if own {
			return syscall.Kill(-cmd.Process.Pid, which)
		}
		return cmd.Process.Signal(which)
	}
	cmd.Cancel, cmd.WaitDelay = func() error { return signal(syscall.SIGTERM) }, grace
	err := cmd.Start()
	if err == nil {
		defer killIfOrphaned(cmd.Process.Pid, own)()
		err = cmd.Wait()
	}
	if ctx.Err() != nil && cmd.Process != nil {
		_ = signal(syscall.SIGKILL) // whatever is left of the group
	}
	if cmd.ProcessState == nil {
		return cli.UsageError("", "%s cannot be run: %v", args[0], errors.Unwrap(err))
	}
	status := cmd.ProcessState.Sys().(syscall.WaitStatus)
	if status.Signaled() {
		return cli.ExitWith(128 + int(status.Signal())) // as shells count
	}
	return cli.ExitWith(status.ExitStatus())
}

// killIfOrphaned has a process, or its group, killed if this process dies before it calls release,
// say by SIGKILL: the lock is then about to pass to someone else. A shell waits for that on a pipe,
// which closes however its writer exits. Without a shell, the fencing token is the only protection.
func killIfOrphaned(pid int, group bool) (release func()) {
	if group {
		pid = -pid
	}
	guard := exec.Command("sh", "-c", `read -r never || kill -s KILL -- "$0"`, strconv.Itoa(pid))
	guard.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // out of reach of the terminal's signals
	if _, err := guard.StdinPipe(); err != nil || guard.Start() != nil {
		return func() {}
	}
	return func() {
		_ = guard.Process.Kill()
		_ = guard.Wait()
	}
}

// newSession returns the client addresses of the cluster's servers, and a session with them that lasts
// as long as --session says.
func (f *recipeFlags) newSession(ctx context.Context) ([]string, zookeeper.Session, error) {
	servers, err := f.addresses(ctx)
	return servers, zkclient.NewSession(len(servers), f.session), err
}
