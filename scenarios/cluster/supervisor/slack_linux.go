package supervisor

import (
	"os/exec"
	"runtime"
	"syscall"
)

// timerSlack is how late Linux may fire the timers of a node's process, in nanoseconds. The
// system's default is 50 µs. While any thread is in a system call such as fsync, Go's runtime wakes
// up every 20 µs to check on it. With the default slack, that would take a seventh of the node's
// processor time.
const timerSlack = 1_000_000

// startProcess starts a node's process. It lets Linux fire that process's timers up to a
// millisecond late, which saves processor time.
func startProcess(command *exec.Cmd) error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if usual, _, errno := syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_GET_TIMERSLACK, 0, 0); errno == 0 {
		syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_SET_TIMERSLACK, timerSlack, 0)
		defer syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_SET_TIMERSLACK, usual, 0)
	}
	return command.Start()
}
