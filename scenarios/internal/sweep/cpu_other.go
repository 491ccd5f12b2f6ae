//go:build !unix

package sweep

import "time"

// processStart is the approximate time at which this process started.
var processStart = time.Now()

// processCPUTime returns the age of this process. On this system that stands for its CPU time, to
// which it is proportional as long as the machine's load is constant.
func processCPUTime() time.Duration { return time.Since(processStart) }
