// Package schedpolicy switches the process between two of Linux's scheduling policies (see sched(7)).
//
// Under SCHED_OTHER, the default, a thread that wakes up often preempts the running one. Under
// SCHED_BATCH it waits for the end of that thread's time slice, unless a core is idle. Both policies
// give the process the same share of processor time, and neither needs a privilege.
package schedpolicy

// Policy is a scheduling policy, by its number in Linux.
type Policy int

// These are the policies that matter here. An operator may have chosen yet another.
const (
	// Unavailable stands for any policy of a process that cannot safely change it.
	Unavailable Policy = -1
	// Other is SCHED_OTHER.
	Other Policy = 0
	// Batch is SCHED_BATCH.
	Batch Policy = 3
)
