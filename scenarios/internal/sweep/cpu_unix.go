//go:build unix

package sweep

import (
	"syscall"
	"time"
)

// processCPUTime returns the user and system time that this process has used.
func processCPUTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // Only invalid arguments make it fail.
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
