package zkrecipe

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync/atomic"
	"time"

	"quorumlab/network/privatefile"
	"quorumlab/network/server/zkclient"
	"quorumlab/network/unixprocess"
	"quorumlab/protocols/recipes"
)

// TokenVariable is the environment variable in which a program receives its fencing token.
const TokenVariable = "QUORUMLAB_TOKEN"

// ErrLockLost means that a program was stopped because its lock was lost.
var ErrLockLost = errors.New("the lock was lost")

// RunUnderLock waits for the lock at the znode /name, runs the program, releases the lock, and
// returns the program's exit code. If the lock is lost, it stops the program and returns
// ErrLockLost.
func (c Client) RunUnderLock(ctx context.Context, name string, program Program) (exitCode int, err error) {
	return c.runWhileHolding(ctx, "lock", name, program, func() error { return ErrLockLost })
}

// RunAsLeader waits until this process wins the election at the znode /name, runs the program,
// resigns, and returns the program's exit code. If the leadership is lost, it stops the program,
// and runs it again after the next victory.
func (c Client) RunAsLeader(ctx context.Context, name string, program Program) (exitCode int, err error) {
	return c.runWhileHolding(ctx, "latch", name, program, func() error {
		c.Logf("%s is no longer the leader, and stands for election again", program.Args[0])
		return nil
	})
}

// runWhileHolding runs the program while this process holds the lock at the znode /name. kind is
// "lock" for a mutex, or "latch" for a leader election. If the lock is lost, runWhileHolding stops
// the program and calls onLost. If onLost returns nil, it waits for the lock and runs the program
// again.
func (c Client) runWhileHolding(ctx context.Context, kind, name string, program Program, onLost func() error) (exitCode int, err error) {
	lock := &recipes.ZnodeLock{Session: c.newSession(), Path: "/" + name, Kind: kind, Wanted: true}
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	app := c.newApplication(lock, &lock.Session, fail)
	waitMessage := func() string { return lock.Path + " is held by another process; waiting" }
	var granted atomic.Int32 // This is the session timeout in milliseconds; servers may grant less than was requested.
	for turn, token := range c.turns(ctx, app, &lock.Session, waitMessage, func() uint64 {
		if !lock.HasLock {
			return 0
		}
		granted.Store(lock.Session.Timeout)
		return lock.Token
	}) {
		exitCode, err := program.Run(turn, time.Duration(granted.Load())*time.Millisecond/3, fmt.Sprint(TokenVariable, "=", token))
		if rejection, ok := errors.AsType[zkclient.Error](context.Cause(ctx)); ok {
			return 0, rejection
		}
		if turn.Err() == nil || ctx.Err() != nil {
			return exitCode, err
		}
		if err := onLost(); err != nil {
			return 0, err
		}
	}
	return 0, rejectionOrErr(ctx)
}

// A StaleTokenError reports that a file was not written, because a later holder of the lock has
// already written it.
type StaleTokenError struct {
	// File is the name of the file.
	File string
	// Token is the fencing token that was refused.
	Token uint64
	// Highest is the highest token with which the file has been written.
	Highest uint64
}

// Error names the file that could not be written, the fencing token that was refused, and the
// higher token with which the file has already been written.
func (e *StaleTokenError) Error() string {
	return fmt.Sprintf("%s refuses token %d: token %d has already written", e.File, e.Token, e.Highest)
}

// WriteFenced guards a file with a fencing token. It calls the function `write`, which must write
// the named file, unless a writer with a higher token has written that file before. In that case it
// returns a *StaleTokenError. The highest token is kept in a second file, with ".token" appended to
// the name, and is on disk before `write` is called. Concurrent writers take turns.
func WriteFenced(name string, token uint64, write func() error) error {
	file, err := lockOwnFile(name + ".token")
	if err != nil {
		return err
	}
	defer file.Close()
	highest := uint64(0)
	if _, err := fmt.Fscan(file, &highest); err != nil && !errors.Is(err, io.EOF) {
		return fmt.Errorf("%s does not hold a token: %w", file.Name(), err)
	}
	if highest > token {
		return &StaleTokenError{File: name, Token: token, Highest: highest}
	}
	_, err = file.WriteAt(fmt.Appendf(nil, "%20d\n", token), 0) // A write of so few bytes is atomic.
	if err = errors.Join(err, file.Sync()); err != nil {
		return err
	}
	return write()
}

// lockOwnFile opens and locks a file that has no other hard link. A lock belongs to the file and not to its name, so it
// begins again if it or another writer has put a copy in the file's place.
func lockOwnFile(name string) (*os.File, error) {
	for {
		file, err := os.OpenFile(name, os.O_CREATE|os.O_RDWR, 0o600)
		if err != nil {
			return nil, err
		}
		if err = unixprocess.Lock(file); err == nil {
			locked, _ := file.Stat()
			switch named, _ := os.Stat(name); {
			case !os.SameFile(locked, named):
			case privatefile.HasOtherLinks(locked):
				err = privatefile.Unshare(file)
			default:
				return file, nil
			}
		}
		if file.Close(); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
	}
}
