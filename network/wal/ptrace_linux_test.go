//go:build amd64 || arm64

package wal_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// errCannotTrace means that the system does not let a process trace its child.
var errCannotTrace = errors.New("this system forbids ptrace")

// systemCall is a system call that a traced thread is about to make.
type systemCall struct {
	thread    int
	number    uint64
	arguments [3]uint64
}

// isRename reports whether the call renames a file. Its second argument is then the old path.
func (c systemCall) isRename() bool {
	return c.number == unix.SYS_RENAMEAT || c.number == unix.SYS_RENAMEAT2
}

// exitHandler is called with the result of a system call, and returns the result that the thread
// will see. An error is a negative errno.
type exitHandler func(result int64) int64

// traceSystemCalls runs a command to its end, and calls onEntry before each system call of any of
// its threads. The thread waits meanwhile.
func traceSystemCalls(command *exec.Cmd, onEntry func(systemCall) exitHandler) error {
	runtime.LockOSThread() // Only the thread that has started the child may trace it.
	defer runtime.UnlockOSThread()
	command.SysProcAttr, command.Stderr = &syscall.SysProcAttr{Ptrace: true, Setpgid: true}, os.Stderr
	if err := command.Start(); errors.Is(err, syscall.EPERM) || errors.Is(err, syscall.ENOSYS) {
		return fmt.Errorf("%w: %v", errCannotTrace, err)
	} else if err != nil {
		return err
	}
	defer command.Process.Release()
	pid := command.Process.Pid
	inCall := map[int]exitHandler{} // This has an entry for each thread that is within a system call.
	for isFirst := true; ; isFirst = false {
		var status syscall.WaitStatus
		thread, err := syscall.Wait4(-pid, &status, syscall.WALL, nil)
		signal := 0
		switch {
		case errors.Is(err, syscall.EINTR):
			continue
		case err != nil:
			return err
		case !status.Stopped() && thread != pid:
			continue
		case !status.Stopped() && status.ExitStatus() != 0:
			return fmt.Errorf("the traced process has ended with the status %#x", status)
		case !status.Stopped():
			return nil
		case isFirst:
			if err := syscall.PtraceSetOptions(pid, unix.PTRACE_O_TRACESYSGOOD|unix.PTRACE_O_TRACECLONE|unix.PTRACE_O_EXITKILL); err != nil {
				return errors.Join(err, command.Process.Kill())
			}
		case status.StopSignal() == syscall.SIGTRAP|0x80:
			onSystemCallStop(thread, inCall, onEntry)
		case status.StopSignal() != syscall.SIGTRAP && status.StopSignal() != syscall.SIGSTOP: // These two accompany a new thread.
			signal = int(status.StopSignal())
		}
		syscall.PtraceSyscall(thread, signal) // This fails only if the process is exiting.
	}
}

// onSystemCallStop handles a thread that has stopped at the beginning or the end of a system call.
func onSystemCallStop(thread int, inCall map[int]exitHandler, onEntry func(systemCall) exitHandler) {
	// These are the positions of the registers in the kernel's struct user_regs_struct.
	number, result, arguments := 15, 10, [3]int{14, 13, 12}
	if runtime.GOARCH == "arm64" {
		number, result, arguments = 8, 0, [3]int{0, 1, 2}
	}
	var registers [34]uint64
	transferRegisters(unix.PTRACE_GETREGSET, thread, &registers)
	onExit, isExit := inCall[thread]
	if !isExit {
		inCall[thread] = onEntry(systemCall{thread, registers[number], [3]uint64{registers[arguments[0]], registers[arguments[1]], registers[arguments[2]]}})
		return
	}
	if delete(inCall, thread); onExit != nil {
		registers[result] = uint64(onExit(int64(registers[result])))
		transferRegisters(unix.PTRACE_SETREGSET, thread, &registers)
	}
}

// transferRegisters reads or writes the general registers of a stopped thread, as request says.
func transferRegisters(request uintptr, thread int, registers *[34]uint64) {
	vector := syscall.Iovec{Base: (*byte)(unsafe.Pointer(registers)), Len: uint64(unsafe.Sizeof(*registers))}
	syscall.Syscall6(syscall.SYS_PTRACE, request, uintptr(thread), unix.NT_PRSTATUS, uintptr(unsafe.Pointer(&vector)), 0, 0)
}
