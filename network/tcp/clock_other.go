//go:build !linux

package tcp

import "time"

// BootTime reads the process's monotonic clock. On some systems it stands still
// while the machine sleeps.
func BootTime() time.Duration { return time.Since(processStart) }

// processStart is the origin of the clock that BootTime reads.
var processStart = time.Now()
