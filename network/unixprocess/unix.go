//go:build unix

package unixprocess

import (
	"os"
	"syscall"
)

// IsSupported is true on Unix.
const IsSupported = true

// These signals pause a process, and resume it.
const (
	SIGSTOP = syscall.SIGSTOP
	SIGCONT = syscall.SIGCONT
)

// NewGroup returns the attributes of a process that leads a new group.
func NewGroup() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

// NewSession returns the attributes of a process that leads a new session.
func NewSession() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setsid: true} }

// Kill sends a signal to a process, or to the group -pid.
func Kill(pid int, signal syscall.Signal) error { return syscall.Kill(pid, signal) }

// Reap waits for the end of a child process, or of one in the group -pid.
func Reap(pid int) error {
	for {
		if _, err := syscall.Wait4(pid, nil, 0, nil); err != syscall.EINTR {
			return err
		}
	}
}

// Lock waits until no other process has locked a file, and locks it until it is closed.
func Lock(file *os.File) error { return syscall.Flock(int(file.Fd()), syscall.LOCK_EX) }
