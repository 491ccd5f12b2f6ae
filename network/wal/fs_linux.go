package wal

import (
	"io/fs"
	"syscall"
	_ "unsafe" // go:linkname requires this import.
)

// Sync makes the file's content durable. It uses fdatasync, which does not write the file's
// timestamps.
func (f osFile) Sync() error {
	for {
		switch err := blockingCall(syscall.SYS_FDATASYNC, f.Fd()); err {
		case 0:
			return nil
		case syscall.EINTR:
		default:
			return &fs.PathError{Op: "sync", Path: f.Name(), Err: err}
		}
	}
}

// blockingCall makes a system call with one argument, which is not a pointer, and lets other
// goroutines use the caller's processor meanwhile. syscall.Syscall keeps the processor until the
// runtime's monitor thread notices, which takes up to 20 ms and stops a node that runs on one.
//
// This is safe because it is what syscall.Syscall does, except for the first call, and Go keeps both
// functions for this use (go.dev/issue/67401). The stack must not grow between them, which the
// directives here and on RawSyscall6 ensure.
//
//go:nosplit
//go:norace
func blockingCall(number, argument uintptr) syscall.Errno {
	entersyscallblock()
	_, _, errno := syscall.RawSyscall6(number, argument, 0, 0, 0, 0, 0)
	exitsyscall()
	return errno
}

// entersyscallblock tells the scheduler that the goroutine's thread is about to block.
//
//go:linkname entersyscallblock runtime.entersyscallblock
func entersyscallblock()

// exitsyscall waits until the goroutine has a processor again.
//
//go:linkname exitsyscall runtime.exitsyscall
func exitsyscall()
