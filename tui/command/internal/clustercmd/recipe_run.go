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

// turn is a period during which this process holds a lock or runs a scheduled job. Its number is
// the fencing token of the lock, or the time at which the job was due.
type turn struct {
	ctx    context.Context // ctx is canceled when the turn ends.
	end    context.CancelFunc
	number uint64
}

// turns runs client, a ZooKeeper client that competes for a lock or a scheduled job, and iterates
// over its turns. A turn is a period in which the client holds the lock or runs the job. Each
// iteration yields a context that is canceled when the turn ends, and the turn's number: the lock's
// fencing token or the job's due time. The session is closed when the loop ends.
//
// turnNumber must return the number of the current turn, or 0 between turns. waitMessage returns
// the text to show the user if no turn has begun after two seconds.
func (a *app) turns(ctx context.Context, client *zkclient.Application, session *zookeeper.Session, waitMessage func() string, turnNumber func() uint64) iter.Seq2[context.Context, uint64] {
	return func(yield func(context.Context, uint64) bool) {
		current, next := turn{end: func() {}}, make(chan turn, 1)
		client.AfterStep = func() {
			now := turnNumber()
			if now == current.number {
				return
			}
			current.end()
			select {
			case <-next: // That turn ended before it was yielded.
			default:
			}
			current = turn{number: now}
			current.ctx, current.end = context.WithCancel(ctx)
			if now != 0 {
				next <- current
			}
		}
		runCtx, end := context.WithCancel(context.WithoutCancel(ctx))
		var running sync.WaitGroup
		running.Go(func() { client.Run(runCtx) })
		defer running.Wait()
		defer end()
		slowStart := time.After(2 * time.Second)
		for {
			select {
			case t := <-next:
				if slowStart = nil; !yield(t.ctx, t.number) {
					return
				}
			case <-slowStart:
				client.Do(func(time.Duration, *protocols.Effects) {
					if session.Connected {
						a.Hint("%s", waitMessage())
					} else {
						a.Hint("no server answers yet; still trying")
					}
				})
			case <-ctx.Done():
				return
			}
		}
	}
}

// runCommand runs the command in args to completion, with additional environment variables. When
// ctx is canceled, the command gets SIGTERM, and SIGKILL once the grace period is over. The error
// carries the command's exit code.
func (a *app) runCommand(ctx context.Context, args []string, grace time.Duration, in io.Reader, environment ...string) error {
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Env = append(os.Environ(), environment...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = in, a.Out, a.Err
	if to, ok := a.Out.(*cli.ErrorTrackingWriter); ok {
		cmd.Stdout = to.W // The command must see the terminal itself, if there is one.
	}
	// Its children get its signals too, unless it runs at a terminal: there it must be in
	// the foreground group, which may read and receives Ctrl-C and Ctrl-Z.
	hasOwnGroup := !cli.IsTerminal(os.Stdin)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: hasOwnGroup}
	signal := func(which syscall.Signal) error {
		if hasOwnGroup {
			return syscall.Kill(-cmd.Process.Pid, which)
		}
		return cmd.Process.Signal(which)
	}
	cmd.Cancel, cmd.WaitDelay = func() error { return signal(syscall.SIGTERM) }, grace
	err := cmd.Start()
	if err == nil {
		defer killIfOrphaned(cmd.Process.Pid, hasOwnGroup)()
		err = cmd.Wait()
	}
	if ctx.Err() != nil && cmd.Process != nil {
		_ = signal(syscall.SIGKILL) // This kills the rest of the process group.
	}
	if cmd.ProcessState == nil {
		return cli.UsageError("", "%s cannot be run: %v", args[0], errors.Unwrap(err))
	}
	status := cmd.ProcessState.Sys().(syscall.WaitStatus)
	if status.Signaled() {
		return cli.ExitWith(128 + int(status.Signal())) // Shells report a signal in this way.
	}
	return cli.ExitWith(status.ExitStatus())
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
	guard.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // The terminal's signals must not reach the guard.
	if _, err := guard.StdinPipe(); err != nil || guard.Start() != nil {
		return func() {}
	}
	return func() {
		_ = guard.Process.Kill()
		_ = guard.Wait()
	}
}

// newSession returns the client addresses of the cluster's servers, and a ZooKeeper session for
// them with the timeout of --session.
func (f *recipeFlags) newSession(ctx context.Context) ([]string, zookeeper.Session, error) {
	servers, err := f.addresses(ctx)
	return servers, zkclient.NewSession(len(servers), f.session), err
}
