package load

import (
	"os"
	"time"

	"github.com/prometheus/procfs"
)

// Processor returns the processor time that a process has used so far, its own and
// the kernel's on its behalf; 0 if it is not known.
func Processor(pid int) time.Duration {
	process, err := procfs.NewProc(pid)
	if err != nil {
		return 0
	}
	stat, _ := process.Stat() // zeros, if it has just ended
	return time.Duration(stat.CPUTime() * float64(time.Second))
}

// Resident returns the resident memory of a process in bytes; 0 if it is not known.
func Resident(pid int) int64 {
	process, err := procfs.NewProc(pid)
	if err != nil {
		return 0
	}
	status, _ := process.NewStatus()
	return int64(status.VmRSS)
}

// processor returns the total processor time of the service's processes and of this one.
func (r *run) processor() (service, own time.Duration) {
	for _, pid := range r.Processes {
		service += Processor(pid)
	}
	return service, Processor(os.Getpid())
}
