//go:build unix

package stepper_test

import (
	"syscall"
	"time"
)

// processorTime returns the CPU time that this process has used so far, summed over all processors.
func processorTime() time.Duration {
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		panic(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}
