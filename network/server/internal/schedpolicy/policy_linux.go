package schedpolicy

import (
	"os"
	"strconv"
	"syscall"
	"unsafe"
)

// These are Linux's numbers of SCHED_OTHER and SCHED_BATCH.
const (
	policyOther = 0
	policyBatch = 3
)

// IsDefault reports whether the process runs under SCHED_OTHER, which it does unless an operator has
// chosen another policy.
func IsDefault() bool { return policyOf(os.Getpid()) == policyOther }

// SetBatch puts all threads of the process under SCHED_BATCH, or under SCHED_OTHER if isBatch is false.
// Their nice values stay the same. It returns an error if /proc is missing or the system refuses.
func SetBatch(isBatch bool) error {
	policy := policyOther
	if isBatch {
		policy = policyBatch
	}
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

// policyOf returns the policy of a thread, or -1 if it is unknown.
func policyOf(thread int) int {
	policy, _, _ := syscall.RawSyscall(syscall.SYS_SCHED_GETSCHEDULER, uintptr(thread), 0, 0)
	return int(policy)
}

// setPolicy sets the policy of a thread. A thread that has ended is no error.
func setPolicy(thread, policy int) error {
	var priority int32 // This is struct sched_param, which must be zero for both policies.
	_, _, errno := syscall.RawSyscall(syscall.SYS_SCHED_SETSCHEDULER, uintptr(thread), uintptr(policy), uintptr(unsafe.Pointer(&priority)))
	if errno != 0 && errno != syscall.ESRCH {
		return os.NewSyscallError("sched_setscheduler", errno)
	}
	return nil
}
