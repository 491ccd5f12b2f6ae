package load

import (
	"time"

	"github.com/prometheus/procfs"
)

// CPUTime returns the user and system processor time that the processes have used so far, or 0 if
// that is unknown.
func CPUTime(pids ...int) (used time.Duration) {
	for _, pid := range pids {
		if process, err := procfs.NewProc(pid); err == nil {
			stat, _ := process.Stat() // A process that has just ended counts as 0.
			used += time.Duration(stat.CPUTime() * float64(time.Second))
		}
	}
	return used
}

// MaxResident returns the resident memory of the largest of the processes, in bytes, or 0 if that
// is unknown.
func MaxResident(pids ...int) (maxBytes int64) {
	for _, pid := range pids {
		if process, err := procfs.NewProc(pid); err == nil {
			status, _ := process.NewStatus()
			maxBytes = max(maxBytes, int64(status.VmRSS))
		}
	}
	return maxBytes
}
