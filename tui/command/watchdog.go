package command

import (
	"cmp"
	"context"
	"errors"
	"os"
	"time"

	"quorumlab/protocols"
	"quorumlab/sim/watchdog"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
)

// These are the times that a command gets to print what it knows and to return.
const (
	// reportTimeout begins when a step has proved endless.
	reportTimeout = 4 * time.Second
	// interruptTimeout begins with a signal. A user's code may block where no watchdog sees it, as in an invariant.
	interruptTimeout = 15 * time.Second
)

// watchUserCode warns of steps of the given protocols that do not return. If mayExit is true, an endless step
// cancels the command, and the process ends if a cancelled command does not return. finish must be called with the
// command's exit code, and returns the one to use.
func watchUserCode(ctx context.Context, cancel func(), s cli.Streams, own []protocols.Protocol, mayExit bool) (finish func(code int) int) {
	dog := watchdog.Watchdog{Warn: func(text string) { s.Hint("%s", text) }}
	endless, returned, result := make(chan error, 1), make(chan int), make(chan int)
	if mayExit {
		dog.GiveUp = func(err error) { endless <- err }
	}
	stop := watchdog.WatchSteps(ctx, own, dog)
	go func() {
		var cause error
		var deadline <-chan time.Time
		ended, causeCode := ctx.Done(), cli.ExitInterrupted
		for {
			select {
			case <-ended:
				if ended = nil; mayExit {
					deadline = time.After(interruptTimeout)
				}
			case cause = <-endless:
				if ctx.Err() == nil {
					causeCode = cli.ExitViolated
				}
				ended, deadline = nil, time.After(reportTimeout)
				if errors.Is(cause, watchdog.ErrMemory) {
					deadline = time.After(0)
				}
				cancel()
			case <-deadline:
				labcli.PrintError(s, cmp.Or(cause, errors.New("the command has not stopped; SIGQUIT shows where a program hangs")))
				os.Exit(causeCode)
			case code := <-returned:
				if cause != nil {
					labcli.PrintError(s, cause)
					code = causeCode
				}
				result <- code
				return
			}
		}
	}()
	return func(code int) int {
		stop()
		returned <- code
		return <-result
	}
}
