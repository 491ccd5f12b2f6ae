package timerslack

import (
	"os"
	"runtime"
	"syscall"
	"time"
)

const (
	// defaultSlack is Linux's default for how late it may end a thread's sleep.
	defaultSlack = 50 * time.Microsecond
	// raisedSlack is short compared with the protocols' timeouts. No safety property depends on when
	// a timer fires.
	raisedSlack = 4 * time.Millisecond
	// raisedVariable marks the environment of a program that has been executed again, so that a
	// system that forgets the setting cannot cause an endless loop.
	raisedVariable = "_QUORUMLAB_TIMER_SLACK_RAISED"
)

// Raise raises the timer slack and executes the program again, with the same process ID, arguments
// and inherited files. Call it first in main. It returns without effect if the slack is not Linux's
// default, or cannot be changed.
func Raise() {
	runtime.LockOSThread() // The slack belongs to a thread.
	defer runtime.UnlockOSThread()
	// An exec from another thread would lose the main thread's settings, such as its parent-death signal.
	if !isMainThread() || os.Getenv(raisedVariable) != "" || currentSlack() != defaultSlack {
		return
	}
	program, err := os.Executable()
	if err != nil || !setSlack(raisedSlack) {
		return
	}
	// Exec returns only if it fails, and the server works without it.
	_ = syscall.Exec(program, os.Args, append(os.Environ(), raisedVariable+"=1"))
	setSlack(defaultSlack)
}

// isMainThread reports whether the caller runs on the first thread of the process.
func isMainThread() bool { return syscall.Gettid() == syscall.Getpid() }

// currentSlack returns the slack of the calling thread, or 0 if the system has none.
func currentSlack() time.Duration {
	slack, _, errno := syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_GET_TIMERSLACK, 0, 0)
	if errno != 0 {
		return 0
	}
	return time.Duration(slack)
}

// setSlack sets the slack of the calling thread, and reports whether it could.
func setSlack(slack time.Duration) bool {
	_, _, errno := syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_SET_TIMERSLACK, uintptr(slack), 0)
	return errno == 0
}
