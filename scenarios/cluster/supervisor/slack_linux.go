package supervisor

import (
	"os/exec"
	"runtime"
	"syscall"
)

// timerSlack is how late a node's timers may be, in nanoseconds; the system default is 50
// µs. Go's runtime checks on threads in system calls, such as a node's fsync, every 20 µs
// while there are any: that would take a seventh of the node's processor time.
const timerSlack = 1_000_000

// startProcess starts a node's process. On Linux the process gets a timer slack of timerSlack.
func startProcess(command *exec.Cmd) error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if usual, _, errno := syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_GET_TIMERSLACK, 0, 0); errno == 0 {
		syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_SET_TIMERSLACK, timerSlack, 0)
		defer syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_SET_TIMERSLACK, usual, 0)
	}
	return command.Start()
}
