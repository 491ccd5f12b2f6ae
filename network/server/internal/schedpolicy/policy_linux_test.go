package schedpolicy

import (
	"errors"
	"runtime"
	"syscall"
	"testing"
)

func TestPolicyAppliesToAllThreads(t *testing.T) {
	if Current() != Other {
		t.Skip("the test does not run under SCHED_OTHER, or has a seccomp filter")
	}
	defer Set(Other)
	runtime.GC() // This starts further threads.
	for _, want := range []Policy{Batch, Other} {
		if err := Set(want); errors.Is(err, syscall.EPERM) || errors.Is(err, syscall.ENOSYS) {
			t.Skip("the system refuses to change the policy:", err)
		} else if err != nil {
			t.Fatal(err)
		}
		threads, err := listThreads()
		if err != nil || len(threads) < 2 {
			t.Fatalf("the threads are %v: %v", threads, err)
		}
		for _, thread := range threads {
			if got := policyOf(thread); got != want {
				t.Errorf("thread %d has the policy %d, want %d", thread, got, want)
			}
		}
		if Current() != want {
			t.Errorf("the current policy is %d, want %d", Current(), want)
		}
	}
}

func TestSeccompFilterIsNoticed(t *testing.T) {
	for status, want := range map[string]bool{
		"Name:\tx\nSeccomp:\t2\nSeccomp_filters:\t1\n": true,
		"Name:\tx\nSeccomp:\t0\nSeccomp_filters:\t0\n": false,
		"Name:\tx\n": false,
	} {
		if hasSeccompFilter(status) != want {
			t.Errorf("for %q, want %v", status, want)
		}
	}
}
