package schedpolicy

import (
	"os"
	"strconv"
	"strings"
	"syscall"
	"unsafe"
)

// Current returns the policy of the process's main thread. It returns Unavailable under a seccomp filter,
// because one such as systemd's SystemCallFilter=~@resources would kill the process for a call of Set.
func Current() Policy {
	if status, err := os.ReadFile("/proc/self/status"); err != nil || hasSeccompFilter(string(status)) {
		return Unavailable
	}
	return policyOf(os.Getpid())
}

// hasSeccompFilter reports whether the content of /proc/PID/status shows a restriction of system calls.
func hasSeccompFilter(status string) bool {
	_, mode, found := strings.Cut(status, "\nSeccomp:\t")
	return found && !strings.HasPrefix(mode, "0")
}

// Set puts all threads of the process under the policy Other or Batch. Their nice values stay the same. It
// returns an error if /proc is missing or the system refuses.
func Set(policy Policy) error {
	// A thread that starts meanwhile inherits the policy of its creator, which may still be the old one.
	for done := map[int]bool{}; ; {
		threads, err := listThreads()
		if err != nil {
			return err
		}
		doneBefore := len(done)
		for _, thread := range threads {
			if err := setPolicy(thread, policy); err != nil {
				return err
			}
			done[thread] = true
		}
		if len(done) == doneBefore {
			return nil
		}
	}
}

// listThreads returns the IDs of the process's threads.
func listThreads() (threads []int, err error) {
	entries, err := os.ReadDir("/proc/self/task")
	for _, entry := range entries {
		if thread, err := strconv.Atoi(entry.Name()); err == nil {
			threads = append(threads, thread)
		}
	}
	return threads, err
}

// policyOf returns the policy of a thread, or Unavailable.
func policyOf(thread int) Policy {
	policy, _, _ := syscall.RawSyscall(syscall.SYS_SCHED_GETSCHEDULER, uintptr(thread), 0, 0)
	return Policy(policy)
}

// setPolicy sets the policy of a thread. A thread that has ended is no error.
func setPolicy(thread int, policy Policy) error {
	var priority int32 // This is struct sched_param, which must be zero for both policies.
	_, _, errno := syscall.RawSyscall(syscall.SYS_SCHED_SETSCHEDULER, uintptr(thread), uintptr(policy), uintptr(unsafe.Pointer(&priority)))
	if errno != 0 && errno != syscall.ESRCH {
		return os.NewSyscallError("sched_setscheduler", errno)
	}
	return nil
}
