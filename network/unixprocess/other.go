//go:build !unix

package unixprocess

import (
	"os"
	"syscall"
)

// IsSupported is false, because this system is no Unix.
const IsSupported = false

// No process can receive these signals.
const (
	SIGSTOP syscall.Signal = -1 - iota
	SIGCONT
)

// NewGroup returns nil, which stands for the default attributes.
func NewGroup() *syscall.SysProcAttr { return nil }

// NewSession returns nil, which stands for the default attributes.
func NewSession() *syscall.SysProcAttr { return nil }

// Kill can send only SIGKILL. Of a group, only its leader gets that.
func Kill(pid int, signal syscall.Signal) error {
	process, err := os.FindProcess(max(pid, -pid))
	if err != nil {
		return err
	}
	defer process.Release()
	return process.Signal(signal)
}

// Reap returns ErrUnsupported.
func Reap(int) error { return ErrUnsupported }

// Lock returns ErrUnsupported.
func Lock(*os.File) error { return ErrUnsupported }
