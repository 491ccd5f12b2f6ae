package load

import (
	"time"

	"github.com/prometheus/procfs"
)

// Processor returns the processor time that some processes have used so far, their own and
// the kernel's on their behalf; 0 if it is not known.
func Processor(pids ...int) (used time.Duration) {
	for _, pid := range pids {
		if process, err := procfs.NewProc(pid); err == nil {
			stat, _ := process.Stat() // zeros, if it has just ended
			used += time.Duration(stat.CPUTime() * float64(time.Second))
		}
	}
	return used
}

// Resident returns the resident memory of the largest of some processes, in bytes; 0 if it is not known.
func Resident(pids ...int) (most int64) {
	for _, pid := range pids {
		if process, err := procfs.NewProc(pid); err == nil {
			status, _ := process.NewStatus()
			most = max(most, int64(status.VmRSS))
		}
	}
	return most
}
