package tcp

import (
	"time"

	"golang.org/x/sys/unix"
)

// BootTime returns the time since the machine booted, from CLOCK_BOOTTIME. Unlike Go's monotonic
// clock it keeps running while the machine sleeps, so a leader that slept cannot mistake an expired
// lease for a valid one.
func BootTime() time.Duration {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &t); err != nil {
		panic("tcp: the machine's clock cannot be read: " + err.Error())
	}
	return time.Duration(t.Nano())
}
