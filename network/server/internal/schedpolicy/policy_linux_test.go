package schedpolicy

import (
	"runtime"
	"testing"
)

func TestPolicyAppliesToAllThreads(t *testing.T) {
	if !IsDefault() {
		t.Skip("the test does not run under SCHED_OTHER")
	}
	defer SetBatch(false)
	runtime.GC() // This starts further threads.
	for _, want := range []int{policyBatch, policyOther} {
		if err := SetBatch(want == policyBatch); err != nil {
			t.Skip("the system refuses to change the policy:", err)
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
		if IsDefault() != (want == policyOther) {
			t.Errorf("IsDefault reports %v under the policy %d", IsDefault(), want)
		}
	}
}
