package tcp

import (
	"time"

	"golang.org/x/sys/unix"
)

// BootTime reads the machine clock that cannot be set and keeps running while the machine
// sleeps (CLOCK_MONOTONIC, which Go reads, stops then: a leader that slept would mistake an
// old lease for a valid one).
func BootTime() time.Duration {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &t); err != nil {
		panic("tcp: the machine's clock cannot be read: " + err.Error())
	}
	return time.Duration(t.Nano())
}
