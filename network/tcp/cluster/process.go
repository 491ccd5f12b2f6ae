package cluster

import (
	"io"
	"os"
	"os/exec"
	"syscall"
)

// detach shields a process from the signals of this one's terminal: the supervisor decides
// when its nodes end.
func detach(command *exec.Cmd) { command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} }

// Background makes a process go on when the one that started it, and its terminal,
// are gone.
func Background(command *exec.Cmd) { command.SysProcAttr = &syscall.SysProcAttr{Setsid: true} }

// LockFile takes a lock that ends with the process. If another process holds it, LockFile waits or fails.
func LockFile(name string, wait bool) (io.Closer, error) {
	file, err := os.OpenFile(name, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	how := syscall.LOCK_EX | syscall.LOCK_NB
	if wait {
		how = syscall.LOCK_EX
	}
	if err := syscall.Flock(int(file.Fd()), how); err != nil {
		file.Close()
		return nil, err
	}
	return file, nil
}
