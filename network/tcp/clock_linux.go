package tcp

import (
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// BootTime returns the time since the machine booted, from CLOCK_BOOTTIME. Unlike Go's monotonic
// clock it keeps running while the machine sleeps, so a leader that slept cannot mistake an expired
// lease for a valid one.
func BootTime() time.Duration {
	var t unix.Timespec
	// The call never blocks, so it need not be announced to Go's scheduler (see package socketio).
	if _, _, errno := unix.RawSyscall(unix.SYS_CLOCK_GETTIME, unix.CLOCK_BOOTTIME, uintptr(unsafe.Pointer(&t)), 0); errno != 0 {
		panic("tcp: the machine's clock cannot be read: " + errno.Error())
	}
	return time.Duration(t.Nano())
}
